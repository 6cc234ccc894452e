//! The topic and broker settings that apply to a log.

use lab_protocol::{config::NodeConfig, wire::batch::Compression};

/// The settings of one partition log, mostly named after Kafka's topic configs. A change takes effect when the setting
/// is next used, such as at the next append, segment roll or retention check.
#[derive(Clone, Debug, PartialEq)]
pub struct LogConfig {
    pub segment_bytes: u32,
    /// `segment.ms`: a segment older than this is rolled at the next append.
    pub segment_ms: u64,
    /// Maximum random jitter subtracted from `segment_ms` for each segment, so that partitions do not all roll at once.
    pub segment_jitter_ms: u64,
    /// `retention.ms`: the age after which a segment may be deleted, or -1 for no limit.
    pub retention_ms: i64,
    /// `retention.bytes`: the log size beyond which old segments may be deleted, or -1 for no limit.
    pub retention_bytes: i64,
    pub index_interval_bytes: u32,
    pub segment_index_bytes: u32,
    /// Whether to preallocate `segment_bytes` for the active segment's file at its first append (KIP-20).
    pub preallocate: bool,
    pub max_message_bytes: u32,
    /// The maximum size of one record of a compressed batch, after decompression.
    pub max_decompressed_message_bytes: u32,
    pub file_delete_delay_ms: u64,
    pub producer_id_expiration_ms: u64,
    /// Whether the log is compacted, retaining the latest value of each key. Records must have keys.
    pub compacted: bool,
    /// `min.cleanable.dirty.ratio`: the fraction of the log's bytes, from 0 to 1, that may be uncompacted before
    /// compaction starts.
    pub min_cleanable_dirty_ratio: f64,
    /// `min.compaction.lag.ms`: the minimum age that a record must reach before compaction may remove it.
    pub min_compaction_lag_ms: u64,
    /// `max.compaction.lag.ms`: the age at which an uncompacted record triggers compaction, even if
    /// `min.cleanable.dirty.ratio` has not been reached.
    pub max_compaction_lag_ms: u64,
    /// `delete.retention.ms`: the time for which a tombstone stays readable after the first compaction pass that
    /// processes it.
    pub delete_retention_ms: u64,
    /// The codec and level from `compression.type`. `None` means `producer`: batches keep the producer's codec.
    pub compression: Option<Compression>,
    /// Whether `message.timestamp.type` is `LogAppendTime`, so that the broker replaces the producer's timestamps with
    /// the time of the append.
    pub log_append_time: bool,
    pub message_timestamp_before_max_ms: i64,
    pub message_timestamp_after_max_ms: i64,
    /// Set if the topic has `remote.storage.enable`.
    pub tiering: Option<Tiering>,
}

/// The effective settings of a tiered topic (KIP-405). A value of -1 means no limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tiering {
    pub local_retention_ms: i64,
    pub local_retention_bytes: i64,
    /// `remote.log.copy.disable`: remote segments stay readable, but no more are added (KIP-950).
    pub is_copy_disabled: bool,
    /// `remote.copy.lag.ms`: the age at which a closed segment is copied.
    pub copy_lag_ms: i64,
    /// `remote.copy.lag.bytes`: the size of the newer segments at which a segment is copied, whatever its age.
    pub copy_lag_bytes: i64,
}

impl LogConfig {
    /// Returns the age in milliseconds and the size in bytes beyond which local segments are deleted.
    pub fn local_retention(&self) -> (i64, i64) {
        match self.tiering.filter(|tiering| !tiering.is_copy_disabled) {
            Some(tiering) => (tiering.local_retention_ms, tiering.local_retention_bytes),
            None => (self.retention_ms, self.retention_bytes),
        }
    }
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
            max_decompressed_message_bytes: i32::MAX as u32 - 8,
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
            tiering: None,
        }
    }
}

impl Default for LogConfig {
    fn default() -> Self {
        Self::from(&NodeConfig::default())
    }
}
