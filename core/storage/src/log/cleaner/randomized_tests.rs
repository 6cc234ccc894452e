//! Randomized tests that compact transactional logs with small offset maps and disks that fill up. From any start
//! offset, a `read_committed` fetch must return no aborted records and the latest committed value of each key.

use lab_common::sorted::{SortedMap, SortedSet};
use lab_protocol::wire::batch::{BatchBuilder, ControlType};

use super::{
    OffsetMap,
    tests::{CrashingDisk, clean},
};
use crate::{
    disk::{DiskError, MemDisk},
    log::{Log, LogConfig},
};

const NOW_MS: i64 = 1_000_000;
const PRODUCERS: usize = 3;

#[test]
fn cleaning_changes_nothing_of_what_counts() {
    let mut rejected = 0;
    for seed in 0..30 {
        let mut drawn = RandomLog::new(seed);
        for _ in 0..4 {
            (0..20).for_each(|_| drawn.write());
            rejected += usize::from(drawn.clean());
            let stable = drawn.stable();
            for from in 0..stable {
                let (read, to) = drawn.fetch(from);
                let counts = |offset| drawn.committed.contains_key(offset);
                assert!(read.iter().all(counts), "seed {seed}: from {from} comes {read:?}");
                assert!(drawn.newest().range(from..to).all(|offset| read.contains(offset)), "seed {seed}, from {from}");
            }
        }
    }
    assert!(rejected > 5, "the disk was full only {rejected} times");
}

struct RandomLog {
    rng: fastrand::Rng,
    disk: CrashingDisk,
    log: Log,
    sequences: [i32; PRODUCERS],
    /// For each producer, the records of its open transaction, as a map from offset to key.
    open: [SortedMap<i64, u8>; PRODUCERS],
    committed: SortedMap<i64, u8>,
}

impl RandomLog {
    fn new(seed: u64) -> Self {
        let mut rng = fastrand::Rng::with_seed(seed);
        let segment_bytes = rng.u32(150..1600);
        let config =
            LogConfig { compacted: true, segment_bytes, min_cleanable_dirty_ratio: 0.0, ..LogConfig::default() };
        let mut disk = CrashingDisk { disk: MemDisk::new(), left: usize::MAX };
        let (log, _) = Log::open(&mut disk, "t-0", config, false).unwrap();
        Self { rng, disk, log, sequences: [0; PRODUCERS], open: Default::default(), committed: SortedMap::new() }
    }

    /// Makes a random producer either append a transactional record, or commit or abort its open transaction.
    fn write(&mut self) {
        let producer = lab_common::random::index(&mut self.rng, PRODUCERS);
        let batch = BatchBuilder::new().transactional();
        if self.open[producer].is_empty() || self.rng.bool() {
            let (mut batch, key) = (batch.producer(producer as i64, 0, self.sequences[producer]), self.rng.u8(..6));
            batch.push(NOW_MS, Some(&[key]), Some(b"value"), &[]);
            self.sequences[producer] += 1;
            self.open[producer].insert(self.log.log_end_offset(), key);
            self.log.validate_and_append(&mut self.disk, &batch.build(), 0, NOW_MS).unwrap();
            return;
        }
        let (commits, records) = (self.rng.bool(), std::mem::take(&mut self.open[producer]));
        self.committed.extend(records.into_iter().filter(|_| commits));
        let kind = if commits { ControlType::Commit } else { ControlType::Abort };
        let mut marker = batch.control().producer(producer as i64, 0, -1);
        marker.push(NOW_MS, Some(&kind.key()), Some(&[0; 6]), &[]);
        self.log.append_internal(&mut self.disk, &marker.build(), 0).unwrap();
    }

    /// Runs one compaction pass with a random limit on disk space and a small key-to-offset map. Returns whether the
    /// pass failed because the disk was full.
    fn clean(&mut self) -> bool {
        let capacity = self.disk.disk.used() + self.rng.u64(..5000);
        self.disk.disk.set_capacity(Some(capacity));
        let (stable, map) = (self.stable(), OffsetMap::new(self.rng.u64(24..150), 1.0));
        let cleaned = clean(&mut self.log, &mut self.disk, stable, map, NOW_MS);
        self.disk.disk.set_capacity(None);
        cleaned.inspect_err(|error| assert_eq!(*error, DiskError::Full)).is_err()
    }

    fn stable(&self) -> i64 {
        self.log.last_stable_offset(self.log.log_end_offset())
    }

    fn newest(&self) -> SortedSet<i64> {
        let by_key: SortedMap<u8, i64> = self.committed.iter().map(|(&offset, &key)| (key, offset)).collect();
        by_key.into_values().collect()
    }

    /// Simulates one fetch by a `read_committed` consumer from offset `from`. Returns (offsets of the records
    /// delivered, offset of the next fetch).
    fn fetch(&self, from: i64) -> (Vec<i64>, i64) {
        let fetched = self.log.read(&self.disk, from, usize::MAX, self.stable(), true).unwrap();
        let aborted = self.log.aborted_transactions(&self.disk, from, &fetched).unwrap();
        let mut read = Vec::new();
        for batch in self.log.read_batches(&self.disk, from, fetched.bytes).unwrap() {
            let (header, at) = (batch.header, batch.header.base_offset);
            let mut of_it = aborted.iter().filter(|aborted| aborted.producer_id == header.producer_id);
            let is_aborted = of_it.any(|aborted| (aborted.first_offset..aborted.last_offset).contains(&at));
            if at < fetched.next_offset && header.record_count > 0 && !header.is_control() && !is_aborted {
                read.push(at);
            }
        }
        (read, fetched.next_offset)
    }
}
