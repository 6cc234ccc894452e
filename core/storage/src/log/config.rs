//! What a log needs to know of the configuration of its topic and broker.

use lab_protocol::{config::NodeConfig, wire::batch::Compression};

/// Settings of one log, by Kafka's topic-level names. A change takes effect at the next append, roll or check.
#[derive(Clone, Debug, PartialEq)]
pub struct LogConfig {
    pub segment_bytes: u32,
    /// `segment.ms`: a segment older than this is rolled at the next append.
    pub segment_ms: u64,
    /// Up to so much is taken off that, for each segment another time, so that partitions do not all roll at once.
    pub segment_jitter_ms: u64,
    /// -1: no limit.
    pub retention_ms: i64,
    /// -1: no limit.
    pub retention_bytes: i64,
    pub index_interval_bytes: u32,
    pub segment_index_bytes: u32,
    /// The file of the active segment is `segment_bytes` long from its first batch on (KIP-20).
    pub preallocate: bool,
    pub max_message_bytes: u32,
    pub file_delete_delay_ms: u64,
    pub producer_id_expiration_ms: u64,
    /// Of each key the newest value stays. Records need keys.
    pub compacted: bool,
    /// How much of a log has to be dirty before it is cleaned, 0 to 1.
    pub min_cleanable_dirty_ratio: f64,
    /// Younger records are not cleaned.
    pub min_compaction_lag_ms: u64,
    /// Older ones are, however clean the log is.
    pub max_compaction_lag_ms: u64,
    /// So long a tombstone can be read after the first cleaning that met it.
    pub delete_retention_ms: u64,
    /// `compression.type`, with its level; `None` is `producer`.
    pub compression: Option<Compression>,
    /// `message.timestamp.type=LogAppendTime`.
    pub log_append_time: bool,
    pub message_timestamp_before_max_ms: i64,
    pub message_timestamp_after_max_ms: i64,
}

impl From<&NodeConfig> for LogConfig {
    fn from(node: &NodeConfig) -> Self {
        Self {
            segment_bytes: node.log_segment_bytes,
            segment_ms: node.log_roll_ms,
            segment_jitter_ms: 0,
            retention_ms: node.log_retention_ms,
            retention_bytes: node.log_retention_bytes,
            index_interval_bytes: node.log_index_interval_bytes,
            segment_index_bytes: node.log_index_size_max_bytes,
            max_message_bytes: node.message_max_bytes,
            file_delete_delay_ms: node.log_segment_delete_delay_ms,
            producer_id_expiration_ms: node.producer_id_expiration_ms,
            preallocate: false,
            compacted: false,
            min_cleanable_dirty_ratio: node.log_cleaner_min_cleanable_ratio,
            min_compaction_lag_ms: node.log_cleaner_min_compaction_lag_ms,
            max_compaction_lag_ms: node.log_cleaner_max_compaction_lag_ms,
            delete_retention_ms: node.log_cleaner_delete_retention_ms,
            compression: None,
            log_append_time: false,
            message_timestamp_before_max_ms: i64::MAX,
            message_timestamp_after_max_ms: 3_600_000,
        }
    }
}

impl Default for LogConfig {
    fn default() -> Self {
        Self::from(&NodeConfig::default())
    }
}
