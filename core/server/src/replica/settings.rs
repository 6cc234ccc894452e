//! The effective configuration of a partition: the topic's value, else the broker's, else Kafka's default.

use lab_protocol::{
    config::NodeConfig,
    wire::batch::{Codec, Compression},
};
use lab_storage::log::{LogConfig, Tiering};

use crate::metadata::{configs, image::MetadataImage};

/// A partition's settings for record validation, replication and retention (Kafka: `LogConfig`).
#[derive(Clone, Debug, PartialEq)]
pub struct Settings {
    pub min_insync_replicas: usize,
    /// Whether `cleanup.policy` contains `delete`, so that `retention.ms` and `retention.bytes` apply.
    pub deletes: bool,
    pub log: LogConfig,
    pub flush_messages: i64,
    pub flush_ms: u64,
}

impl Settings {
    pub fn of_topic(topic: &str, image: &MetadataImage, node: &NodeConfig) -> Self {
        let text = |key: &str| configs::topic_value(image, topic, key, node).unwrap_or_default();
        // The controller rejects non-numeric values, so the fallback is never used.
        let number = |key: &str, fallback: i64| text(key).trim().parse::<i64>().unwrap_or(fallback);
        // `internal.segment.bytes` may be negative, and then no batch fits in a segment (`LogConfig.segmentSize`).
        let size =
            |key: &str, fallback: u32| u32::try_from(number(key, i64::from(fallback)).max(0)).unwrap_or(fallback);
        let time = |key: &str, fallback: u64| u64::try_from(number(key, fallback as i64)).unwrap_or(fallback);
        let policies = text("cleanup.policy");
        let deletes = policies.split(',').any(|p| p.trim() == "delete");
        let base = LogConfig::from(node);
        // A topic that is only compacted keeps its old segments.
        let retention_ms = if deletes { number("retention.ms", base.retention_ms) } else { -1 };
        let retention_bytes = if deletes { number("retention.bytes", base.retention_bytes) } else { -1 };
        let tiering = tiering(topic, &text, retention_ms, retention_bytes);
        Self {
            min_insync_replicas: number(configs::MIN_INSYNC_REPLICAS, 1).max(1) as usize,
            deletes,
            flush_messages: number("flush.messages", i64::MAX).max(1),
            flush_ms: number("flush.ms", i64::MAX).max(0) as u64,
            log: LogConfig {
                compacted: tiering.is_none() && policies.split(',').any(|p| p.trim() == "compact"),
                min_cleanable_dirty_ratio: text("min.cleanable.dirty.ratio")
                    .trim()
                    .parse()
                    .unwrap_or(base.min_cleanable_dirty_ratio),
                min_compaction_lag_ms: time("min.compaction.lag.ms", base.min_compaction_lag_ms),
                max_compaction_lag_ms: time("max.compaction.lag.ms", base.max_compaction_lag_ms),
                delete_retention_ms: time("delete.retention.ms", base.delete_retention_ms),
                compression: compression(&text("compression.type"), |codec| {
                    number(&format!("compression.{}.level", codec.name()), -1) as i32
                }),
                segment_bytes: size("internal.segment.bytes", size("segment.bytes", base.segment_bytes)),
                segment_ms: time("segment.ms", base.segment_ms),
                segment_jitter_ms: time("segment.jitter.ms", 0),
                retention_ms,
                retention_bytes,
                index_interval_bytes: size("index.interval.bytes", base.index_interval_bytes),
                segment_index_bytes: size("segment.index.bytes", base.segment_index_bytes),
                preallocate: text("preallocate").trim().eq_ignore_ascii_case("true"),
                max_message_bytes: size("max.message.bytes", base.max_message_bytes),
                max_decompressed_message_bytes: size(
                    "max.decompressed.message.bytes",
                    base.max_decompressed_message_bytes,
                ),
                file_delete_delay_ms: time("file.delete.delay.ms", base.file_delete_delay_ms),
                producer_id_expiration_ms: configs::Layers::of(image, node)
                    .number("producer.id.expiration.ms")
                    .and_then(|ms| u64::try_from(ms).ok())
                    .unwrap_or(base.producer_id_expiration_ms),
                log_append_time: text("message.timestamp.type") == "LogAppendTime",
                message_timestamp_before_max_ms: number("message.timestamp.before.max.ms", i64::MAX),
                message_timestamp_after_max_ms: number("message.timestamp.after.max.ms", 3_600_000),
                tiering,
            },
        }
    }

    /// `min.insync.replicas`, capped at the number of replicas.
    pub(crate) fn effective_min_isr(&self, replicas: usize) -> usize {
        self.min_insync_replicas.min(replicas)
    }
}

/// Returns the settings of a tiered topic, whose configs `text` supplies (`UnifiedLog.isRemoteLogEnabled`).
///
/// Unlike in Kafka, a topic stays tiered if the brokers' default policy becomes `compact`, or on a broker without remote
/// storage. Otherwise its log would start at the first local segment, and the remote records would be lost.
fn tiering(topic: &str, text: &dyn Fn(&str) -> String, retention_ms: i64, retention_bytes: i64) -> Option<Tiering> {
    let is_internal = ["__consumer_offsets", "__transaction_state", "__share_group_state", "__remote_log_metadata"];
    if text("remote.storage.enable") != "true" || is_internal.contains(&topic) {
        return None;
    }
    // Each key has a special value that stands for a wider limit.
    let limit = |key: &str, special: i64, wider: i64| text(key).parse().ok().filter(|n| *n != special).unwrap_or(wider);
    let local_retention_ms = limit("local.retention.ms", -2, retention_ms);
    let local_retention_bytes = limit("local.retention.bytes", -2, retention_bytes);
    Some(Tiering {
        local_retention_ms,
        local_retention_bytes,
        is_copy_disabled: text("remote.log.copy.disable") == "true",
        copy_lag_ms: limit("remote.copy.lag.ms", -1, local_retention_ms),
        copy_lag_bytes: limit("remote.copy.lag.bytes", -1, local_retention_bytes),
    })
}

/// Parses `name`, a value of `compression.type` (`BrokerCompressionType`). Returns `None` if batches keep the
/// producer's codec. The `level` callback supplies the configured compression level of a codec.
fn compression(name: &str, level: impl Fn(Codec) -> i32) -> Option<Compression> {
    if name == "uncompressed" {
        return Some(Compression { codec: Codec::None, level: -1 });
    }
    let codec = Codec::from_name(name).filter(|&codec| codec != Codec::None)?;
    Some(Compression { codec, level: level(codec) })
}
