//! The dead-letter queue of a share group: which topic may serve as one, and the records that are written to it
//! (KIP-1191; `ShareGroupDLQStateManager`, `ShareGroupDLQRecordFetcher`).
//!
//! The topic's name must start with the brokers' `errors.deadletterqueue.topic.name.prefix`, which is `dlq.` by
//! default, and a missing topic is created only with `errors.deadletterqueue.auto.create.topics.enable`. A dead letter
//! has the original key and value only with `errors.deadletterqueue.copy.record.enable`, and never the original
//! headers.
//!
//! A dead letter goes to the original partition's number, modulo the partition count. Its headers are
//! `__dlq.errors.topic`, `.partition`, `.offset`, `.group`, `.delivery.count` and `.message`. It has no key and value
//! if the original is too large for the topic, or has been deleted. An original in remote storage is read from there.
//!
//! Until its dead letter is acknowledged, a record is *archiving*: it is not delivered, and holds back the start
//! offset. That state is stored, so a new leader writes the dead letter again, which can duplicate it. A dead letter
//! can also be lost. As in Kafka, the record is archived without one in these cases, and the broker logs the reason:
//!
//! - The topic is missing, is not enabled or lacks the prefix. Setting the group's config does not check this.
//! - The partition has no reachable leader in five attempts, which take about 30 s.
//! - The write fails with an error other than `NOT_LEADER_OR_FOLLOWER`, such as `NOT_ENOUGH_REPLICAS`.

use bytes::Bytes;
use lab_common::{
    bug,
    id::{EventId, TopicPartition},
};
use lab_protocol::{
    config::NodeConfig,
    wire::batch::{Batch, BatchBuilder, Record},
};
use lab_storage::{disk::Disk, log::Log};

use crate::metadata::{
    configs::{self, Layers, SHARE_VERSION},
    features::DEAD_LETTERS_SINCE,
    image::{ConfigResource, MetadataImage},
};

/// The group config that names the dead-letter topic.
pub(crate) const TOPIC_NAME: &str = "errors.deadletterqueue.topic.name";
/// The topic config that allows share groups to write to a topic.
pub(crate) const GROUP_ENABLE: &str = "errors.deadletterqueue.group.enable";

/// An upper bound for the bytes that a record needs besides its key, value and header texts.
const RECORD_OVERHEAD: usize = 64;
/// The number of bytes of original records after which a batch of dead letters ends, so that reading them is brief.
pub(crate) const READ_MAX_BYTES: usize = 4 << 20;

/// Consecutive records in the state `Archiving`, whose dead letters have not been written yet.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Archiving {
    pub first: i64,
    pub last: i64,
    pub delivery_count: i16,
    /// Whether a member rejected the records. The reason is not stored, so a new leader has `None`.
    pub is_rejected: Option<bool>,
    pub cause: Option<EventId>,
}

/// Returns the dead-letter topic of `group`, if it has one and `share.version` allows that.
pub(crate) fn topic_of<'a>(image: &'a MetadataImage, group: &str) -> Option<&'a str> {
    let name = image.config(&ConfigResource::group(group), TOPIC_NAME)?.trim();
    (!name.is_empty() && image.feature_level(SHARE_VERSION) >= DEAD_LETTERS_SINCE).then_some(name)
}

/// Returns the topic to which `group` may write dead letters, which may have to be created first. Fails with the reason
/// if there is none (`validateDlqTopic`). Kafka checks this only when a record is due, not when the config is set.
pub(crate) fn check_topic<'a>(image: &'a MetadataImage, node: &NodeConfig, group: &str) -> Result<&'a str, String> {
    const AUTO_CREATE: &str = "errors.deadletterqueue.auto.create.topics.enable";
    const PREFIX: &str = "errors.deadletterqueue.topic.name.prefix";
    let topic = topic_of(image, group).ok_or("the group no longer has a dead-letter topic")?;
    let layers = Layers::of(image, node);
    let exists = image.topic(topic).is_some();
    let prefix = layers.value(PREFIX).unwrap_or_default();
    if exists && !is_true(image.config(&ConfigResource::topic(topic), GROUP_ENABLE)) {
        Err(format!("topic {topic} does not have {GROUP_ENABLE}=true"))
    } else if !exists && !is_true(layers.value(AUTO_CREATE).as_deref()) {
        Err(format!("topic {topic} does not exist, and {AUTO_CREATE} is false"))
    } else if !topic.starts_with(prefix.trim()) {
        Err(format!("the name {topic} does not start with {prefix} ({PREFIX})"))
    } else {
        Ok(topic)
    }
}

/// Whether the dead letters of `group` carry the key and the value of their records.
pub(crate) fn copies_records(image: &MetadataImage, group: &str) -> bool {
    is_true(image.config(&ConfigResource::group(group), "errors.deadletterqueue.copy.record.enable"))
}

/// Whether the record at `offset` of `log` is only in remote storage.
pub(crate) fn is_remote(log: &Log, offset: i64) -> bool {
    (log.log_start_offset()..log.local_log_start_offset()).contains(&offset)
}

fn is_true(value: Option<&str>) -> bool {
    value.is_some_and(|value| value.trim().eq_ignore_ascii_case("true"))
}

/// The share-partition whose dead letters are being built.
pub(crate) struct Source<'a> {
    pub group: &'a str,
    pub name: &'a TopicPartition,
    pub log: &'a Log,
    pub disk: &'a dyn Disk,
    /// The batches from the first offset to archive, if they had to be read from remote storage.
    pub remote: &'a [Batch],
    pub delivery_limit: i16,
}

impl Source<'_> {
    /// Returns a batch with one dead letter for each of the first offsets of `ranges`, and their number. The batch is
    /// as large as `max.message.bytes` of the dead-letter `topic` allows.
    pub(crate) fn batch(
        &self,
        (image, node): (&MetadataImage, &NodeConfig),
        topic: &str,
        ranges: &[Archiving],
        now_ms: i64,
    ) -> (Bytes, i64) {
        let max_bytes = configs::topic_value(image, topic, "max.message.bytes", node);
        let max_bytes = max_bytes.and_then(|bytes| bytes.parse().ok()).unwrap_or(usize::MAX);
        let copies = copies_records(image, self.group);
        let read_to = self.remote.last().map_or(0, |batch| batch.header.next_offset());
        let mut batch = BatchBuilder::new();
        let mut originals = Originals::default();
        for (range, offset) in ranges.iter().flat_map(|range| (range.first..=range.last).map(move |it| (range, it))) {
            if originals.bytes > READ_MAX_BYTES && offset >= originals.end {
                break;
            }
            // The next batch of dead letters starts with another read of remote storage.
            if copies && is_remote(self.log, offset) && offset >= read_to && !batch.is_empty() {
                break;
            }
            let original = copies.then(|| originals.get(self, offset, max_bytes)).flatten();
            let mut content = original.map_or([None, None], |it| [it.key.as_deref(), it.value.as_deref()]);
            let headers = self.headers(range, offset);
            let texts: usize = headers.iter().map(|(name, value)| name.len() + value.len()).sum();
            let copied: usize = content.iter().flatten().map(|bytes| bytes.len()).sum();
            if batch.size() + RECORD_OVERHEAD + texts + copied > max_bytes {
                if !batch.is_empty() {
                    break;
                }
                // The headers still locate a record that is too large to copy.
                content = [None, None];
            }
            let headers = headers.each_ref().map(|(name, value)| (*name, Some(value.as_bytes())));
            batch.push(now_ms, content[0], content[1], &headers);
        }
        let count = batch.record_count().into();
        (batch.build(), count)
    }

    fn headers(&self, range: &Archiving, offset: i64) -> [(&'static str, String); 6] {
        let message = match range.is_rejected.unwrap_or(range.delivery_count < self.delivery_limit) {
            true => "Offset rejected by client.",
            false => "Offset delivery count exceeded the threshold.",
        };
        [
            ("__dlq.errors.topic", self.name.topic.clone()),
            ("__dlq.errors.partition", self.name.partition.to_string()),
            ("__dlq.errors.offset", offset.to_string()),
            ("__dlq.errors.group", self.group.to_owned()),
            ("__dlq.errors.delivery.count", range.delivery_count.to_string()),
            ("__dlq.errors.message", message.to_owned()),
        ]
    }
}

/// Reads original records in ascending order of offset, one batch at a time.
#[derive(Default)]
struct Originals {
    records: Vec<Record>,
    /// The offset after the batch that `records` are from.
    end: i64,
    /// The size of all batches so far, estimated for compressed ones.
    bytes: usize,
}

impl Originals {
    /// Returns the record at `offset`, unless it was deleted, cannot be read, or is in a compressed batch of more than
    /// `max_bytes` after decompression.
    fn get(&mut self, source: &Source<'_>, offset: i64, max_bytes: usize) -> Option<&Record> {
        if offset < source.log.log_start_offset() {
            return None;
        }
        if offset >= self.end {
            let batch = match is_remote(source.log, offset) {
                true => source.remote.iter().find(|batch| batch.header.last_offset() >= offset).cloned(),
                false => source.log.read_batches(source.disk, offset, 1).unwrap_or_default().into_iter().next(),
            };
            self.end = batch.as_ref().map_or(offset + 1, |batch| batch.header.next_offset());
            self.records.clear();
            if let Some(batch) = batch {
                let is_compressed = batch.header.is_compressed();
                self.bytes += if is_compressed { batch.bytes.len().saturating_mul(8) } else { batch.bytes.len() };
                self.records.extend(batch.records_within(if is_compressed { max_bytes } else { usize::MAX }).flatten());
            }
        }
        let index = self.records.binary_search_by_key(&offset, |record| record.offset).ok()?;
        bug!(ShareDeadLetterCopiesWrongRecord => index = 0);
        self.records.get(index)
    }
}
