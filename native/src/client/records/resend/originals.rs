//! Reads the record that a dead letter stands for, and decides which of the two is sent.
//!
//! A letter need not have that record's bytes. Kafka Streams frees them at its first send (`RecordCollectorImpl`), Spring
//! serializes the listener's object again (`DeadLetterPublishingRecoverer`), and a share group copies none (KIP-1191).

use std::{
    collections::{HashMap, HashSet},
    ops::Range,
    time::Instant,
};

use lab_browse::{
    dead_letter::DeadLetter,
    records::Seek,
    resend::{Choice, Contents, Difference},
};
use lab_protocol::wire::error::ErrorCode;

use super::{PATIENCE, route::Unsent};
use crate::{
    base::failure::{Failure, Outcome},
    client::{
        admin::Connections,
        records::{Decoder, Entry, Query, Record, Scan, Step, text_of},
    },
};

/// The most records and bytes that one lookup reads, since the next letter's original is usually near.
const READ_AHEAD: (u64, usize) = (500, 1 << 20);
const MAX_CACHED_BYTES: usize = 32 << 20;
/// The number of characters that a [`Difference`] shows on each side of the first one that differs.
const CONTEXT: usize = 100;

#[derive(Default)]
pub(super) struct Originals {
    /// For each partition, some offsets and all the records that they have.
    cached: HashMap<(String, i32), (Range<i64>, Vec<Entry>)>,
    bytes: usize,
    /// The topics that the login may not read.
    denied: HashSet<String>,
}

pub(super) enum Original<'a> {
    Found(&'a Entry),
    /// It is gone, or the letter does not name its position.
    Missing,
    /// The login may not read it.
    Denied,
}

impl Originals {
    /// Returns the record at the position that `letter` names.
    pub(super) fn find(&mut self, cluster: &mut Connections, letter: &DeadLetter) -> Outcome<Original<'_>> {
        let (Some(partition), Some(offset)) = (letter.partition, letter.offset) else { return Ok(Original::Missing) };
        let name = (letter.topic.clone(), partition);

        if self.cached.get(&name).is_none_or(|(offsets, _)| !offsets.contains(&offset)) {
            if self.bytes > MAX_CACHED_BYTES {
                *self = Self::default();
            }
            let (end, entries) = match read(cluster, &letter.topic, partition, offset) {
                Err(failure) if is_unreadable(&failure) => {
                    if failure.kafka_error == Some(ErrorCode::TopicAuthorizationFailed) {
                        self.denied.insert(letter.topic.clone());
                    }
                    (i64::MAX, Vec::new())
                }
                result => result?,
            };
            self.bytes += entries.iter().map(|entry| entry.size() + size_of::<Entry>()).sum::<usize>();
            self.cached.insert(name.clone(), (offset..end, entries));
        }

        let entries = &self.cached[&name].1;
        Ok(match entries.binary_search_by_key(&offset, |entry| entry.offset) {
            Ok(index) => Original::Found(&entries[index]),
            Err(_) if self.denied.contains(&letter.topic) => Original::Denied,
            Err(_) => Original::Missing,
        })
    }
}

/// Whether a partition does not exist or may not be read, so that waiting would not help.
pub(super) fn is_unreadable(failure: &Failure) -> bool {
    let is_final = |error| matches!(error, ErrorCode::TopicAuthorizationFailed | ErrorCode::UnknownTopicOrPartition);
    failure.is_usage() || failure.kafka_error.is_some_and(is_final)
}

/// Returns some records from `offset` on, after the offset up to which there are no others.
fn read(cluster: &mut Connections, topic: &str, partition: i32, offset: i64) -> Outcome<(i64, Vec<Entry>)> {
    let (max_records, max_bytes) = READ_AHEAD;
    let query = Query { skips_markers: true, ..Query::new(topic, Some(partition), &Seek::Offset(offset), "")? };
    let decoder = Decoder::default();
    let mut scan = Scan::start(cluster, &query, &decoder, max_records, PATIENCE)?;

    let mut entries = Vec::new();
    let mut bytes = 0;
    while bytes < max_bytes {
        match scan.next(Instant::now() + PATIENCE)? {
            Step::Match(entry) => {
                bytes += entry.size();
                entries.push(entry);
            }
            Step::Paused => {}
            Step::End => break,
        }
    }

    match scan.problems.pop() {
        Some((_, failure)) => Err(failure),
        None => Ok((entries.last().map_or(i64::MAX, |entry| entry.offset + 1), entries)),
    }
}

pub(super) fn contents<'a>(record: &Record<'a>) -> [Option<&'a [u8]>; 2] {
    [record.key.bytes, record.value.bytes]
}

/// Whether `found` can be the original of `letter`. In a topic that was created again, the offset has a newer record.
pub(super) fn is_plausible(letter: &Record<'_>, found: &Record<'_>) -> bool {
    contents(letter) == contents(found) || found.timestamp <= letter.timestamp
}

/// Decides whose key and value are sent. `chosen` is the user's choice for a letter that differs.
pub(super) fn choose(
    letter: &Record<'_>,
    found: Option<&Record<'_>>,
    chosen: Option<Contents>,
) -> Result<Contents, Unsent> {
    let is_empty = contents(letter) == [None, None];
    let undecided = |reason: &str| Err(Unsent::Obstacle(reason.into(), Some(Choice::Contents)));

    match (found, chosen) {
        (None, _) if is_empty => Err("it has neither key nor value, and its original record cannot be read".into()),
        (None, Some(Contents::Original)) => undecided("its original record cannot be read"),
        (None, _) => Ok(Contents::Letter),
        (Some(found), _) if contents(found) == contents(letter) => Ok(Contents::Letter),
        (Some(_), Some(Contents::Original)) => Ok(Contents::Original),
        (Some(found), _) if is_empty && is_plausible(letter, found) => Ok(Contents::Original),
        (Some(_), _) if is_empty => {
            undecided("it has neither key nor value, and its original offset has a newer record")
        }
        (Some(_), Some(Contents::Letter)) => Ok(Contents::Letter),
        (Some(found), None) if is_plausible(letter, found) => undecided("it differs from its original record"),
        (Some(_), None) => undecided("its original offset has a newer record, as if the topic was created again"),
    }
}

/// Describes both records around the first place in which they differ.
pub(super) fn difference(letter: &Record<'_>, original: &Record<'_>) -> Difference {
    let show = |bytes: Option<&[u8]>| match bytes {
        Some(bytes) => text_of(bytes).map_or_else(|| format!("0x{}", hex::encode(bytes)), String::from),
        None => "(null)".into(),
    };
    let texts = [letter, original].map(|it| format!("key {}, value {}", show(it.key.bytes), show(it.value.bytes)));

    let common = texts[0].chars().zip(texts[1].chars()).take_while(|(a, b)| a == b).count();
    let skipped = common.saturating_sub(CONTEXT);
    let [letter, original] = texts.map(|text| {
        let mut rest = text.chars().skip(skipped);
        let shown: String = rest.by_ref().take(2 * CONTEXT).collect();
        format!("{}{shown}{}", if skipped > 0 { "…" } else { "" }, if rest.next().is_some() { "…" } else { "" })
    });
    Difference { letter, original }
}
