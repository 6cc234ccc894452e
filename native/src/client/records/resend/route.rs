//! Decides the topic, partition and headers with which a stored record is sent again.

use bytes::Bytes;
use lab_browse::{
    Filter,
    dead_letter::{DeadLetter, Source},
    resend::Resend,
};
use lab_client::{
    client::{Record as NewRecord, partition_for_key},
    tool::admin::{TOPIC, describe_configs},
};
use lab_common::sorted::SortedMap;
use lab_protocol::wire::error::ErrorCode;

use super::PATIENCE;
use crate::{
    base::failure::{Failure, Outcome},
    client::{
        admin::{Connections, Target},
        records::{Decoder, Record, entry_at, offsets},
    },
};

/// The most names that are looked up without being a destination. Headers come from any producer, and each new name
/// costs a request.
const MAX_UNUSABLE_TOPICS: usize = 100;
/// `DefaultRecordBatch.RECORD_BATCH_OVERHEAD`
const BATCH_HEADER_BYTES: usize = 61;

/// A value, or a clause that says why a record cannot be sent. The outer error ends the preview or the run.
type Routing<T> = Outcome<Result<T, String>>;

pub(super) struct Router<'a> {
    request: &'a Resend,
    cluster: Connections,
    /// Each topic that has been named as a destination, or the reason why it cannot be one.
    topics: SortedMap<String, Result<Destination, String>>,
}

#[derive(Clone, Copy)]
struct Destination {
    partitions: usize,
    /// The topic's `max.message.bytes`, if the login may read its settings. Otherwise only the broker checks it.
    max_bytes: Option<usize>,
    is_compacted: bool,
}

impl Destination {
    /// Finds what the broker would reject. In a run, later records could overtake the rejected one.
    fn check(self, topic: &str, record: &NewRecord) -> Result<(), String> {
        match (record.partition, self.max_bytes) {
            (Some(missing), _) if missing as usize >= self.partitions => {
                Err(format!("the topic {topic} has no partition {missing}"))
            }
            (_, Some(max)) if batch_size(record) > max => {
                Err(format!("it is larger than max.message.bytes={max} of {topic}"))
            }
            // `LogValidator.validateKey`
            _ if self.is_compacted && record.key.is_none() => Err(format!("it has no key, and {topic} is compacted")),
            _ => Ok(()),
        }
    }
}

pub(super) struct Routed {
    pub(super) record: NewRecord,
    /// Whether it is a dead letter that goes to its original topic.
    pub(super) is_returning: bool,
    /// Whether its contents come from the original record.
    pub(super) is_restored: bool,
}

impl<'a> Router<'a> {
    pub(super) fn new(target: &Target, request: &'a Resend) -> Outcome<Self> {
        let mut router = Self { request, cluster: Connections::new(target), topics: SortedMap::new() };
        if let Some(topic) = &request.to {
            router.destination(topic)?.map_err(Failure::usage)?;
        }
        Ok(router)
    }

    /// Returns the ID of the topic that is read. Fails if that is no longer the one that was previewed.
    pub(super) fn check_source(&mut self) -> Outcome<String> {
        let Resend { topic, topic_id, .. } = self.request;
        let id = offsets::topic(&mut self.cluster, topic)?.topic_id.to_string();
        if topic_id.as_ref().is_some_and(|previewed| *previewed != id) {
            return Err(Failure::usage(format!(
                "{topic} was deleted and created again, so its offsets hold other records"
            )));
        }
        Ok(id)
    }

    /// Returns what to send for a record that has passed `filter`.
    pub(super) fn route(&mut self, stored: &Record<'_>, filter: &Filter) -> Routing<Routed> {
        // A scan also returns the records that it could not test.
        if stored.problem.is_some() {
            return Ok(Err("its batch is corrupt".into()));
        }
        if let Some(why) = stored.doubt(filter) {
            return Ok(Err(format!("the filter cannot tell whether it matches: {why}")));
        }
        let letter = stored.dead_letter();
        let Some(topic) = self.request.to.clone().or_else(|| Some(letter.as_ref()?.topic.clone())) else {
            return Ok(Err("no header names its original topic".into()));
        };
        let origin = letter.filter(|letter| letter.topic == topic);
        let destination = match self.destination(&topic)? {
            Ok(destination) => destination,
            Err(why) => return Ok(Err(why)),
        };
        let shared = origin.as_ref().filter(|origin| origin.source == Source::ShareGroup);
        let original = shared.map(|origin| self.original(origin, stored)).transpose()?.flatten();
        let is_restored = original.is_some();
        if shared.is_some() && !is_restored && stored.key.bytes.is_none() && stored.value.bytes.is_none() {
            return Ok(Err(
                "it has neither key nor value, and its original offset has no record that is older than it".into(),
            ));
        }
        Ok(copy(stored).and_then(|mut record| {
            if let Some(origin) = origin.as_ref().filter(|_| !self.request.keeps_headers) {
                record.headers.retain(|(name, _)| !origin.has_added(name));
            }
            if let Some(original) = original {
                record = NewRecord { headers: [original.headers, record.headers].concat(), ..original };
            }
            record.partition = match (&origin, self.request.by_key) {
                (_, true) => record.key.as_ref().map(|key| partition_for_key(key, destination.partitions) as i32),
                (Some(origin), false) => Some(origin.partition.ok_or("no header names its original partition")?),
                (None, false) => Some(stored.partition),
            };
            destination.check(&topic, &record)?;
            Ok(Routed { record: NewRecord { topic, ..record }, is_returning: origin.is_some(), is_restored })
        }))
    }

    /// Returns the record that a share group's dead `letter` points to, if it still exists. Such a letter lacks the
    /// record's headers, and by default also its key and value (KIP-1191).
    fn original(&mut self, origin: &DeadLetter, letter: &Record<'_>) -> Outcome<Option<NewRecord>> {
        let (Some(partition), Some(offset)) = (origin.partition, origin.offset) else { return Ok(None) };
        let entry = match entry_at(&mut self.cluster, &origin.topic, partition, offset, PATIENCE) {
            Err(failure) if failure.is_usage() => return Ok(None),
            entry => entry?,
        };
        let decoder = Decoder::default();
        let found = entry.record(&decoder);
        let copied = [letter.key.bytes, letter.value.bytes];
        // In a topic that was created again, the offset is that of another record.
        let is_same = match copied {
            [None, None] => found.timestamp <= letter.timestamp,
            _ => copied == [found.key.bytes, found.value.bytes],
        };
        Ok(copy(&found).ok().filter(|_| is_same && found.problem.is_none() && !found.state.is_marker()))
    }

    fn destination(&mut self, name: &str) -> Routing<Destination> {
        if let Some(known) = self.topics.get(name) {
            return Ok(known.clone());
        }
        if self.topics.values().filter(|known| known.is_err()).count() >= MAX_UNUSABLE_TOPICS {
            return Ok(Err(format!("the records name more than {MAX_UNUSABLE_TOPICS} topics that cannot be used")));
        }
        let destination = match offsets::topic(&mut self.cluster, name) {
            Ok(topic) if offsets::is_internal(&topic) => Err(format!("{name} is an internal topic")),
            Ok(topic) => {
                let settings = describe_configs(&mut self.cluster, TOPIC, name, false).unwrap_or_default();
                let setting = |name: &str| settings.iter().find(|it| it.name == name)?.value.as_deref();
                Ok(Destination {
                    partitions: topic.partitions.len(),
                    max_bytes: setting("max.message.bytes").and_then(|bytes| bytes.parse().ok()),
                    is_compacted: setting("cleanup.policy").is_some_and(|policy| policy.contains("compact")),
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

/// Returns a record with the same key, value and headers. It gets a new timestamp, because retention could delete a
/// record with an old one before it is processed.
fn copy(stored: &Record<'_>) -> Result<NewRecord, String> {
    let header = |(name, value): (&[u8], Option<&[u8]>)| match str::from_utf8(name) {
        Ok(name) => Ok((name.to_owned(), value.map(Bytes::copy_from_slice))),
        Err(_) => Err("the name of a header is not UTF-8, so a producer cannot write it".to_owned()),
    };
    Ok(NewRecord {
        key: stored.key.bytes.map(Bytes::copy_from_slice),
        value: stored.value.bytes.map(Bytes::copy_from_slice),
        headers: stored.headers().map(header).collect::<Result<_, _>>()?,
        ..NewRecord::default()
    })
}
