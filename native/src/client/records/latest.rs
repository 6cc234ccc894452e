//! Finds the last committed record of each key, as the log cleaner does before it compacts (`SkimpyOffsetMap`).

use std::{
    collections::HashMap,
    hash::{BuildHasher, RandomState},
    sync::Arc,
    time::Instant,
};

use lab_browse::records::{Cursor, Seek};

use super::{Decoder, Query, Scan, Step};
use crate::{
    base::failure::{Failure, Outcome},
    client::admin::Connections,
};

/// The most keys of an index, at which it takes about 100 MiB.
const MAX_KEYS: usize = 3_000_000;

/// The offset of each key's last record, up to a position.
#[derive(Clone, Debug, Default)]
pub(crate) struct Latest {
    /// The offsets by a 128-bit hash of partition and key, so that memory does not depend on the size of the keys.
    offsets: HashMap<[u64; 2], i64>,
    hashers: [RandomState; 2],
    /// The position up to which the keys have been read.
    end: Cursor,
    scanned: u64,
    /// Whether the keys have been read up to the last stable offsets of some moment.
    pub(crate) is_complete: bool,
    /// The number of offsets beyond the last stable ones, which may hold later records.
    pub(crate) held_back: u64,
}

impl Latest {
    /// Reads further keys of the partitions of `query`, for some time. Returns the numbers of offsets that have been
    /// read and that are left, or `None` at the last stable offsets. It fails if a partition is unavailable, since the
    /// keys that it has read may be out of date.
    pub(crate) fn extend(
        &mut self,
        cluster: &mut Connections,
        query: &Query,
        patience: std::time::Duration,
        until: Instant,
    ) -> Outcome<Option<(u64, u64)>> {
        let keys = Query {
            partitions: query.partitions.clone(),
            skips_markers: true,
            is_read_committed: true,
            ..Query::new(&query.topic, None, &Seek::After(self.end.clone()), "")?
        };
        let decoder = Decoder::default();
        let mut scan = Scan::start(cluster, &keys, &decoder, u64::MAX, patience)?;
        // After an unclean election, the offsets beyond the log's end belong to records that no longer exist.
        let ends = scan.ends();
        if self.end.iter().any(|(partition, end)| ends.iter().any(|it| it.0 == *partition && it.1 < *end)) {
            *self = Self::default();
            return Ok(Some((0, 0)));
        }
        while let Step::Match(entry) = scan.next(until)? {
            if let Some(key) = entry.record(&decoder).key.bytes {
                self.offsets.insert(self.hash(entry.partition, key), entry.offset);
            }
            if self.offsets.len() > MAX_KEYS {
                let cause = format!("{} has more than {MAX_KEYS} keys, which is the limit of this view", query.topic);
                return Err(
                    Failure::usage(cause).next("Choose one partition, or read all records with a filter on the key.")
                );
            }
        }
        if let Some((_, failure)) = scan.problems.pop() {
            return Err(failure);
        }
        self.end = scan.later().0;
        self.held_back = scan.held_back();
        self.is_complete = scan.remaining() == 0;
        self.scanned += scan.scanned();
        Ok(Some((self.scanned, scan.remaining())).filter(|(_, remaining)| *remaining > 0))
    }

    /// Whether the partition has a later record with this key. A record without a key is never superseded.
    pub(super) fn is_superseded(&self, partition: i32, key: Option<&[u8]>, offset: i64) -> bool {
        key.and_then(|key| self.offsets.get(&self.hash(partition, key))).is_some_and(|last| *last > offset)
    }

    fn hash(&self, partition: i32, key: &[u8]) -> [u64; 2] {
        self.hashers.each_ref().map(|hasher| hasher.hash_one((partition, key)))
    }
}

impl Query {
    /// Returns the query that selects only the records which `latest` has as the last of their keys.
    pub(crate) fn only_latest(self, latest: Arc<Latest>) -> Self {
        // A record beyond the index could share its key with another one there.
        let end = |(partition, end): &(i32, i64)| match &self.until {
            Some(until) => until.iter().find(|it| it.0 == *partition).map(|it| (*partition, it.1.min(*end))),
            None => Some((*partition, *end)),
        };
        let until = Some(latest.end.iter().filter_map(end).collect());
        Self { until, latest: Some(latest), skips_markers: true, is_read_committed: true, ..self }
    }
}
