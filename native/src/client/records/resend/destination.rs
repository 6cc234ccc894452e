//! Looks up the topics that records are sent to, and finds what their brokers would reject.

use bytes::Bytes;
use lab_client::{
    client::Record as NewRecord,
    tool::admin::{TOPIC, Transport, describe_configs},
};
use lab_common::sorted::SortedMap;
use lab_protocol::wire::error::ErrorCode;

use crate::{
    base::failure::Outcome,
    client::{admin::Connections, records::offsets},
};

/// The most names that are looked up without being a destination. Headers come from any producer, and each new name
/// costs a request.
const MAX_UNUSABLE_TOPICS: usize = 100;
/// `DefaultRecordBatch.RECORD_BATCH_OVERHEAD`
const BATCH_HEADER_BYTES: usize = 61;

#[derive(Clone, Copy)]
pub(super) struct Destination {
    pub(super) partitions: usize,
    /// The topic's `max.message.bytes`, if the login may read its settings. Otherwise only the broker checks it.
    max_bytes: Option<usize>,
    /// `None` if the login may not read the topic's settings.
    pub(super) is_compacted: Option<bool>,
}

impl Destination {
    pub(super) fn may_be_compacted(self) -> bool {
        self.is_compacted != Some(false)
    }

    /// Finds what the broker would reject. In a run, later records could overtake the rejected one.
    pub(super) fn check(self, topic: &str, record: &NewRecord) -> Result<(), String> {
        match (record.partition, self.max_bytes) {
            (Some(missing), _) if missing as usize >= self.partitions => {
                Err(format!("the topic {topic} has no partition {missing}"))
            }
            (_, Some(max)) if batch_size(record) > max => {
                Err(format!("it is larger than max.message.bytes={max} of {topic}"))
            }
            // `LogValidator.validateKey`
            _ if self.is_compacted == Some(true) && record.key.is_none() => {
                Err(format!("it has no key, and {topic} is compacted"))
            }
            _ => Ok(()),
        }
    }
}

#[derive(Default)]
pub(super) struct Destinations {
    /// Each topic that has been named as a destination, or the reason why it cannot be one.
    topics: SortedMap<String, Result<Destination, String>>,
}

impl Destinations {
    pub(super) fn usable(&self) -> impl Iterator<Item = (&str, Destination)> {
        self.topics.iter().filter_map(|(name, found)| Some((name.as_str(), *found.as_ref().ok()?)))
    }

    /// Returns the topic `name`, or a clause that says why no record can be sent to it.
    pub(super) fn find(&mut self, cluster: &mut Connections, name: &str) -> Outcome<Result<Destination, String>> {
        if let Some(known) = self.topics.get(name) {
            return Ok(known.clone());
        }
        if self.topics.values().filter(|known| known.is_err()).count() >= MAX_UNUSABLE_TOPICS {
            return Ok(Err(format!("the records name more than {MAX_UNUSABLE_TOPICS} topics that cannot be used")));
        }
        let destination = match offsets::topic(cluster, name) {
            Ok(topic) if offsets::is_internal(&topic) => Err(format!("{name} is an internal topic")),
            Ok(topic) => {
                let settings = cluster.retrying(|cluster| describe_configs(cluster, TOPIC, name, false)).ok();
                let setting = |name: &str| settings.as_ref()?.iter().find(|it| it.name == name)?.value.as_deref();
                Ok(Destination {
                    partitions: topic.partitions.len(),
                    max_bytes: setting("max.message.bytes").and_then(|bytes| bytes.parse().ok()),
                    is_compacted: setting("cleanup.policy").map(|policy| policy.contains("compact")),
                })
            }
            Err(failure) if failure.kafka_error == Some(ErrorCode::UnknownTopicOrPartition) => {
                Err(format!("the topic {name} does not exist"))
            }
            Err(failure) if failure.kafka_error.is_some() => Err(failure.cause().to_owned()),
            Err(failure) => return Err(failure),
        };
        self.topics.insert(name.into(), destination.clone());
        Ok(destination)
    }
}

/// Returns the size of an uncompressed batch that has only `record` (`DefaultRecord.sizeInBytes`).
fn batch_size(record: &NewRecord) -> usize {
    // A length is a zigzag varint, with seven bits in each byte.
    let varint = |length: usize| (2 * length).max(1).ilog2() as usize / 7 + 1;
    let field = |length: usize| varint(length) + length;
    let optional = |bytes: &Option<Bytes>| field(bytes.as_ref().map_or(0, Bytes::len));
    let headers: usize = record.headers.iter().map(|(name, value)| field(name.len()) + optional(value)).sum();
    // The attributes, and the deltas of timestamp and offset.
    let fixed = 3;
    BATCH_HEADER_BYTES
        + field(fixed + optional(&record.key) + optional(&record.value) + varint(record.headers.len()) + headers)
}
