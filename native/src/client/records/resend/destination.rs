//! Looks up the topics that records are sent to, and finds what their brokers would reject, delete or replace.

use bytes::Bytes;
use lab_browse::resend::{Choice, Treatment};
use lab_client::{
    client::{Record as NewRecord, partition_for_key},
    tool::admin::{TOPIC, Transport, describe_configs},
};
use lab_common::sorted::SortedMap;
use lab_protocol::wire::{error::ErrorCode, metadata::MetadataResponseTopic};

use super::{
    later::Found,
    route::{Unsent, treat},
};
use crate::{
    base::failure::Outcome,
    client::{
        admin::{self, Connections},
        records::{offsets, user_clock},
    },
};

/// The most names that are looked up without being a destination. Headers come from any producer, and each new name
/// costs a request.
const MAX_UNUSABLE_TOPICS: usize = 100;
/// `DefaultRecordBatch.RECORD_BATCH_OVERHEAD`
const BATCH_HEADER_BYTES: usize = 61;

/// The default of `log.retention.hours`, which is assumed if the login may not read a topic's settings.
const DEFAULT_RETENTION_MS: i64 = 168 * 3_600_000;

#[derive(Clone, Copy)]
pub(super) struct Destination {
    pub(super) partitions: usize,
    /// The topic's `max.message.bytes`, if the login may read its settings. Otherwise only the broker checks it.
    pub(super) max_bytes: Option<usize>,
    /// `None` if the login may not read the topic's settings.
    pub(super) is_compacted: Option<bool>,
    /// The age at which a record with its producer's timestamp is deleted, if there is one.
    retention_ms: Option<i64>,
    /// How far a producer's timestamp may be in the past, and in the future (KIP-937).
    tolerance_ms: [Option<i64>; 2],
}

impl Destination {
    pub(super) fn of(cluster: &mut Connections, name: &str, topic: &MetadataResponseTopic) -> Self {
        let settings = cluster.retrying(|cluster| describe_configs(cluster, TOPIC, name, false)).unwrap_or_default();
        Self::new(topic.partitions.len(), |name| settings.iter().find(|it| it.name == name)?.value.as_deref())
    }

    /// Returns what the missing topic `name` will be if a producer's first record creates it.
    pub(super) fn planned(cluster: &mut Connections, name: &str) -> Outcome<Self> {
        let planned = admin::validate_topic(cluster, admin::new_topic(name, -1, -1, &[]))?;
        let settings = planned.configs.unwrap_or_default();
        let partitions = planned.num_partitions.max(1) as usize;
        Ok(Self::new(partitions, |name| settings.iter().find(|it| it.name == name)?.value.as_deref()))
    }

    fn new<'a>(partitions: usize, setting: impl Fn(&str) -> Option<&'a str>) -> Self {
        let policy = setting("cleanup.policy");
        let keeps_timestamps = setting("message.timestamp.type") != Some("LogAppendTime");
        let duration = |name: &str| setting(name)?.parse::<i64>().ok();
        let deletes = policy.is_none_or(|policy| policy.contains("delete"));
        let retention_ms = duration("retention.ms").unwrap_or(DEFAULT_RETENTION_MS);
        let tolerances = ["message.timestamp.before.max.ms", "message.timestamp.after.max.ms"];
        Self {
            partitions,
            max_bytes: setting("max.message.bytes").and_then(|bytes| bytes.parse().ok()),
            is_compacted: policy.map(|policy| policy.contains("compact")),
            retention_ms: (deletes && keeps_timestamps && retention_ms >= 0).then_some(retention_ms),
            tolerance_ms: tolerances.map(|name| duration(name).filter(|_| keeps_timestamps)),
        }
    }

    /// Returns the partition that Java's producer chooses for a record, if it has a key.
    pub(super) fn partition_of_key(self, record: &NewRecord) -> Option<i32> {
        record.key.as_ref().map(|key| partition_for_key(key, self.partitions) as i32)
    }

    /// Whether compaction may keep `record` instead of another value of its key.
    pub(super) fn may_replace(self, record: &NewRecord) -> bool {
        record.key.is_some() && self.may_be_compacted()
    }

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
            _ => record.timestamp.map_or(Ok(()), |timestamp| self.check_timestamp(topic, timestamp)),
        }
    }

    /// `LogValidator.validateTimestamp`
    fn check_timestamp(self, topic: &str, timestamp: i64) -> Result<(), String> {
        let age_ms = user_clock().now_ms.saturating_sub(timestamp);
        match self.tolerance_ms {
            [Some(max), _] if age_ms > max => {
                Err(format!("its timestamp is older than message.timestamp.before.max.ms={max} of {topic} allows"))
            }
            [_, Some(max)] if age_ms.saturating_neg() > max => {
                Err(format!("its timestamp is later than message.timestamp.after.max.ms={max} of {topic} allows"))
            }
            _ => Ok(()),
        }
    }

    /// Returns a clause if retention may delete a record with this `timestamp` as soon as it is stored
    /// (`UnifiedLog.deleteRetentionMsBreachedSegments`).
    pub(super) fn expiry(self, topic: &str, timestamp: i64, now_ms: i64) -> Option<String> {
        let retention_ms = self.retention_ms.filter(|it| now_ms.saturating_sub(timestamp) > *it)?;
        Some(match self.is_compacted {
            Some(_) => format!("it is older than retention.ms={retention_ms} of {topic}, which would soon delete it"),
            None => format!("it is over a week old, and reading the retention.ms of {topic} needs DescribeConfigs"),
        })
    }

    /// Decides on a record that [may replace](Self::may_replace) a value of its key, after a search has `found` that key.
    pub(super) fn check_replacement(
        self,
        topic: &str,
        found: &Found,
        is_superseded: bool,
        if_superseded: Option<Treatment>,
    ) -> Result<(), Unsent> {
        let table = || match self.is_compacted {
            Some(_) => format!("the compacted topic {topic}"),
            None => format!("{topic}, which may be compacted (reading its cleanup.policy needs DescribeConfigs)"),
        };
        if is_superseded {
            let reason = format!("it would replace a newer value of its key in {}", table());
            return treat(if_superseded, Choice::Superseded, reason);
        }
        if !found.is_complete && if_superseded != Some(Treatment::Send) {
            let why = if found.is_unreadable { "the topic cannot be read" } else { "too many records are selected" };
            let reason = format!("it is unknown whether its key has a newer value in {}, because {why}", table());
            return Err(Unsent::Obstacle(reason, Some(Choice::Superseded)));
        }
        Ok(())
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
            Ok(topic) => Ok(Destination::of(cluster, name, &topic)),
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
