//! Finds what a destination has received since a record failed: newer values of its key, and records equal to it.
//!
//! Only the keys of the selected records are indexed, so memory does not depend on the size of the destination.

use std::{
    collections::{HashMap, HashSet},
    hash::{BuildHasher, Hash, RandomState},
    ops::Range,
    time::Instant,
};

use lab_browse::records::{Seek, State};

use super::{
    PATIENCE,
    originals::{contents, is_unreadable},
    route::Unsent,
};
use crate::client::{
    admin::Connections,
    records::{Decoder, Entry, Query, Scan, Start, Step, user_clock},
};

/// The most selected records that are looked for. For the others, a search is incomplete.
const MAX_RECORDS: usize = 2_000_000;

/// Makes 128-bit hashes, so that memory does not depend on the size of the records.
#[derive(Default)]
pub(super) struct Hasher([RandomState; 2]);

impl Hasher {
    pub(super) fn hash(&self, value: impl Hash) -> [u64; 2] {
        self.0.each_ref().map(|hasher| hasher.hash_one(&value))
    }
}

/// The highest offset and the highest timestamp of some records, or -1 if there are none.
#[derive(Clone, Copy)]
pub(super) struct Last {
    pub(super) offset: i64,
    pub(super) timestamp: i64,
}

const NONE: Last = Last { offset: -1, timestamp: -1 };

/// A record with the key and value of a selected one, from a producer of the kind that `resend` uses: idempotent, but
/// not transactional.
#[derive(Clone, Copy)]
pub(super) struct Lookalike {
    pub(super) offset: i64,
    pub(super) timestamp: i64,
    pub(super) producer_id: i64,
    /// Whether it is one of the first two records of its producer in the partition.
    is_opening: bool,
}

#[derive(Clone, Copy)]
pub(super) struct Lookup<'a> {
    pub(super) topic: &'a str,
    pub(super) partition: i32,
    /// The first offset that matters.
    pub(super) from: i64,
    /// The number of offsets before the end beyond which the search need not go back.
    pub(super) depth: i64,
    /// The key and the value to look for.
    pub(super) contents: [Option<&'a [u8]>; 2],
}

pub(super) struct Found {
    pub(super) key: Last,
    pub(super) copy: Last,
    pub(super) lookalike: Option<Lookalike>,
    /// Whether every record from [`Lookup::from`] on has been examined.
    pub(super) is_complete: bool,
    pub(super) is_unreadable: bool,
    /// Whether the partition has never had a record.
    pub(super) is_blank: bool,
    /// The time since which all records that matter have been examined, and none was deleted before that.
    examined_since_ms: i64,
}

impl Found {
    /// Whether the search would have found a record that was written after the Unix time `at_ms`.
    pub(super) fn reaches(&self, at_ms: i64) -> bool {
        self.examined_since_ms <= at_ms
    }
}

#[derive(Default)]
pub(super) struct Later {
    /// The Unix time from which a record may be one of this run's own.
    pub(super) began_ms: i64,
    pub(super) scanned: u64,
    partitions: HashMap<(String, i32), Index>,
    hasher: Hasher,
    /// The hashes of the selected records.
    wanted: HashSet<[u64; 2]>,
    wanted_records: usize,
    /// The number of each producer's lookalikes that are [opening](Lookalike::is_opening).
    openings: HashMap<i64, u32>,
}

#[derive(Default)]
struct Index {
    /// The records of each key, and those of each key and value.
    last: HashMap<[u64; 2], Last>,
    /// The last one for each key and value.
    lookalikes: HashMap<[u64; 2], Lookalike>,
    /// The offset and the timestamp of the first record that has been read.
    first: Option<(i64, i64)>,
    /// The offsets that have been read. It is `None` until the end is known.
    read: Option<Range<i64>>,
    is_stale: bool,
    is_unreadable: bool,
}

impl Later {
    /// Adds a record to those that are looked for. All must be added before a destination's records are read.
    pub(super) fn want(&mut self, contents: [Option<&[u8]>; 2]) {
        if self.wanted_records < MAX_RECORDS {
            self.wanted.extend(hashes(&self.hasher, contents));
            self.wanted_records += 1;
        }
    }

    /// Makes the lookups in a partition ignore the records from the offset `end` on.
    pub(super) fn end_at(&mut self, topic: &str, partition: i32, end: i64) {
        self.partitions.insert((topic.to_owned(), partition), Index { read: Some(end..end), ..Index::default() });
    }

    /// Whether the producer of `lookalike` began with two different selected records. A run does, and an application
    /// hardly ever.
    pub(super) fn is_run(&self, lookalike: &Lookalike) -> bool {
        self.openings.get(&lookalike.producer_id).is_some_and(|count| *count >= 2)
    }

    /// Makes the next lookups in `topic` read what it has received meanwhile.
    pub(super) fn expire(&mut self, topic: &str) {
        for ((name, _), index) in &mut self.partitions {
            index.is_stale |= name == topic;
        }
    }

    /// Fails with [`Unsent::Paused`] at the time `until`. The next call then continues.
    pub(super) fn find(
        &mut self,
        cluster: &mut Connections,
        lookup: &Lookup<'_>,
        until: Instant,
    ) -> Result<Found, Unsent> {
        let name = (lookup.topic.to_owned(), lookup.partition);
        let mut index = self.partitions.remove(&name).unwrap_or_default();
        let result = self.extend(&mut index, cluster, lookup, until);
        let index = self.partitions.entry(name).or_insert(index);
        match result {
            Err(Unsent::Failed(failure)) if is_unreadable(&failure) => index.is_unreadable = true,
            result => result?,
        }

        let hashes = hashes(&self.hasher, lookup.contents);
        let [key, copy] = hashes.map(|it| index.last.get(&it).copied().unwrap_or(NONE));
        let is_blank = index.read == Some(0..0);
        let is_examined = !index.is_unreadable && (is_blank || self.wanted.contains(&hashes[1]));
        let examined_since_ms = match index.first {
            _ if !is_examined => i64::MAX,
            Some((offset, timestamp)) if offset > lookup.from => timestamp,
            None if !is_blank => i64::MAX,
            Some(_) | None => i64::MIN,
        };

        Ok(Found {
            key,
            copy,
            lookalike: index.lookalikes.get(&hashes[1]).copied(),
            is_complete: is_examined && index.read.as_ref().is_some_and(|read| read.start <= lookup.from),
            is_unreadable: index.is_unreadable,
            is_blank,
            examined_since_ms,
        })
    }

    /// Reads the offsets that `lookup` needs and `index` lacks: backward from its start, and forward from its end.
    fn extend(
        &mut self,
        index: &mut Index,
        cluster: &mut Connections,
        lookup: &Lookup<'_>,
        until: Instant,
    ) -> Result<(), Unsent> {
        let decoder = Decoder::default();
        let at = |offset| vec![(lookup.partition, offset)];
        let floor = |read: &Range<i64>| lookup.from.max(read.end.saturating_sub(lookup.depth));

        while !index.is_unreadable {
            let seek = match &index.read {
                None => Seek::Offset(i64::MAX),
                Some(read) if read.start > floor(read) => Seek::Before(at(read.start)),
                Some(read) if index.is_stale => Seek::After(at(read.end)),
                Some(_) => break,
            };
            let mut query =
                Query { skips_markers: true, ..Query::new(lookup.topic, Some(lookup.partition), &seek, "")? };
            if let Some(read) = index.read.as_ref().filter(|_| query.is_backward) {
                query.from = Start::Offset(floor(read));
            }

            let mut scan = Scan::start(cluster, &query, &decoder, u64::MAX, PATIENCE)?;
            self.add(index, &mut scan, until)?;

            let is_done = scan.remaining() == 0;
            let [start, end] = [scan.earlier().0, scan.later().0].map(|cursor| cursor.first().map_or(0, |it| it.1));
            let read = index.read.get_or_insert(end..end);
            if query.is_backward {
                // The log may start after the floor.
                read.start = if is_done { floor(read) } else { start };
            } else {
                read.end = end;
                index.is_stale = !is_done;
            }
            if !is_done {
                return Err(Unsent::Paused);
            }
        }
        Ok(())
    }

    fn add(&mut self, index: &mut Index, scan: &mut Scan<'_>, until: Instant) -> Result<(), Unsent> {
        let decoder = Decoder::default();
        let own_times = self.began_ms..=user_clock().now_ms;

        while !index.is_unreadable
            && let Step::Match(entry) = scan.next(until)?
        {
            self.scanned += 1;
            index.is_unreadable = entry.state == State::Corrupt;
            if index.first.is_none_or(|(offset, _)| entry.offset < offset) {
                index.first = Some((entry.offset, entry.timestamp));
            }
            if entry.state == State::Aborted {
                continue;
            }

            let hashes = hashes(&self.hasher, contents(&entry.record(&decoder)));
            let is_own = own_times.contains(&entry.timestamp);
            for hash in hashes.into_iter().filter(|hash| self.wanted.contains(hash)) {
                let last = index.last.entry(hash).or_insert(NONE);
                last.offset = last.offset.max(entry.offset);
                if !is_own {
                    last.timestamp = last.timestamp.max(entry.timestamp);
                }
            }
            if !is_own && self.wanted.contains(&hashes[1]) {
                self.add_lookalike(index, hashes[1], &entry);
            }
        }
        scan.problems.pop().map_or(Ok(()), |(_, failure)| Err(failure.into()))
    }

    fn add_lookalike(&mut self, index: &mut Index, hash: [u64; 2], entry: &Entry) {
        let Entry { offset, timestamp, ref batch, .. } = *entry;
        let producer_id = batch.producer_id;
        if producer_id < 0
            || batch.is_transactional()
            || index.lookalikes.get(&hash).is_some_and(|it| it.offset > offset)
        {
            return;
        }

        let is_opening = i64::from(batch.base_sequence) + (offset - batch.base_offset) < 2;
        if is_opening {
            *self.openings.entry(producer_id).or_default() += 1;
        }
        let replaced = index.lookalikes.insert(hash, Lookalike { offset, timestamp, producer_id, is_opening });
        if let Some(replaced) = replaced.filter(|it| it.is_opening) {
            *self.openings.entry(replaced.producer_id).or_default() -= 1;
        }
    }
}

/// Returns the hashes of the key, and of the key with the value.
fn hashes(hasher: &Hasher, contents: [Option<&[u8]>; 2]) -> [[u64; 2]; 2] {
    [hasher.hash(&contents[..1]), hasher.hash(&contents[..])]
}
