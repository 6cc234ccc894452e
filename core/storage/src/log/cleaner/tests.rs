//! Tests of the cleaner without a broker, including a crash at every step.

use bytes::Bytes;
use lab_common::{sorted::SortedMap, work::measure};
use lab_protocol::wire::batch::{BatchBuilder, Codecs};

use super::{
    Cleaned, Cleaning, OffsetMap, Step,
    work::{Work, WorkResult, run_work},
};
use crate::{
    disk::{Disk, DiskError, DiskResult, FileId, MemDisk, SyncTarget},
    log::{Log, LogConfig, OpenFrom},
};

/// A disk wrapper that simulates a process crash. The field `left` counts the modifying calls that may still succeed,
/// and all later ones fail.
pub(crate) struct CrashingDisk {
    pub disk: MemDisk,
    pub left: usize,
}

impl CrashingDisk {
    fn change(&mut self) -> DiskResult<&mut MemDisk> {
        self.left = self.left.checked_sub(1).ok_or_else(|| DiskError::Broken("the process is dead".into()))?;
        Ok(&mut self.disk)
    }

    fn sync(&mut self, target: &SyncTarget) -> DiskResult<()> {
        self.change()?.sync(target)
    }
}

impl Disk for CrashingDisk {
    fn open(&mut self, path: &str) -> DiskResult<FileId> {
        self.change()?.open(path)
    }

    fn close(&mut self, file: FileId) {
        self.disk.close(file);
    }

    fn len(&self, file: FileId) -> DiskResult<u64> {
        self.disk.len(file)
    }

    fn append(&mut self, file: FileId, parts: &[&[u8]]) -> DiskResult<u64> {
        self.change()?.append(file, parts)
    }

    fn read_at(&self, file: FileId, position: u64, len: usize) -> DiskResult<Bytes> {
        self.disk.read_at(file, position, len)
    }

    fn truncate(&mut self, file: FileId, len: u64) -> DiskResult<()> {
        self.change()?.truncate(file, len)
    }

    fn generation(&self, file: FileId) -> u32 {
        self.disk.generation(file)
    }

    fn modified_ms(&self, file: FileId) -> Option<i64> {
        self.disk.modified_ms(file)
    }

    fn set_modified_ms(&mut self, file: FileId, ms: i64) {
        self.disk.set_modified_ms(file, ms);
    }

    fn read(&self, path: &str) -> DiskResult<Bytes> {
        self.disk.read(path)
    }

    fn replace(&mut self, path: &str, bytes: &[u8], durable: bool) -> DiskResult<()> {
        self.change()?.replace(path, bytes, durable)
    }

    fn rename(&mut self, from: &str, to: &str) -> DiskResult<()> {
        self.change()?.rename(from, to)
    }

    fn remove(&mut self, path: &str) -> DiskResult<()> {
        self.change()?.remove(path)
    }

    fn list(&self, dir: &str) -> DiskResult<Vec<String>> {
        self.disk.list(dir)
    }
}

/// Runs one whole compaction pass on `log`, performing its jobs and syncs as a broker would. Returns the statistics of
/// the pass, or `None` if the log is not dirty enough or the pass was aborted.
pub(crate) fn clean(
    log: &mut Log,
    disk: &mut CrashingDisk,
    last_stable_offset: i64,
    map: OffsetMap,
    now_ms: i64,
) -> DiskResult<Option<Cleaned>> {
    let Some(cleanable) = log.cleanable_range(disk, last_stable_offset, now_ms) else { return Ok(None) };
    let mut cleaning = Cleaning::new(log, cleanable, map, now_ms);
    loop {
        match cleaning.step(log, disk)? {
            Step::Work(work) => cleaning.handle_work_result(log, disk, &work.run().unwrap())?,
            Step::Sync(targets) => {
                targets.iter().try_for_each(|target| disk.sync(target))?;
                cleaning.synced(log, disk, now_ms)?;
            }
            Step::Done => return Ok(Some(cleaning.outcome())),
            Step::GivenUp => return Ok(None),
        }
    }
}

const DIR: &str = "t-0";
const NOW_MS: i64 = 1_000_000;

/// Builds a log that is ready for compaction, and returns it with its disk and config. Its older segments were
/// compacted once already, so they are small enough for the next pass to merge.
fn dirty() -> (MemDisk, Log, LogConfig) {
    let config = LogConfig { compacted: true, segment_bytes: 300, delete_retention_ms: 0, ..LogConfig::default() };
    let mut disk = MemDisk::new();
    let (mut log, _) = Log::open(&mut disk, DIR, config.clone(), false).unwrap();
    write(&mut log, &mut disk, 0..12);
    let mut disk = CrashingDisk { disk, left: usize::MAX };
    let end = log.log_end_offset();
    clean(&mut log, &mut disk, end, OffsetMap::new(1 << 20, 0.9), NOW_MS).unwrap().expect("it is dirty");
    let mut disk = disk.disk;
    write(&mut log, &mut disk, 12..24);
    (disk, log, config)
}

/// Appends one batch for each number in `rounds`, then syncs the log. Each batch has records with the keys `a`, `b` and
/// `c`; for numbers from 9 onwards, the record for `b` is a tombstone. Every third batch also has a record with a
/// unique key.
fn write(log: &mut Log, disk: &mut MemDisk, rounds: std::ops::Range<i32>) {
    for round in rounds {
        let mut batch = BatchBuilder::new();
        for key in ["a", "b", "c"] {
            let value = round.to_string();
            let is_deleted = key == "b" && round >= 9;
            batch.push(NOW_MS, Some(key.as_bytes()), (!is_deleted).then_some(value.as_bytes()), &[]);
        }
        if round % 3 == 0 {
            // A unique key, so that part of each segment survives compaction.
            batch.push(NOW_MS, Some(&[round as u8]), Some(b""), &[]);
        }
        log.validate_and_append(disk, &batch.build(), 0, NOW_MS).unwrap();
    }
    let flush = log.flush();
    flush.targets.iter().for_each(|target| disk.sync(target).unwrap());
    log.flushed(&flush);
}

/// Returns the latest value of each key, and the offsets of all records in the log.
fn content(log: &Log, disk: &MemDisk) -> (SortedMap<Bytes, Bytes>, Vec<i64>) {
    let (mut values, mut offsets) = (SortedMap::new(), Vec::new());
    for record in log.read_batches(disk, 0, usize::MAX).unwrap().iter().flat_map(|batch| batch.records()) {
        let record = record.unwrap();
        offsets.push(record.offset);
        match record.value {
            Some(value) => values.insert(record.key.unwrap(), value),
            None => values.remove(&record.key.unwrap()),
        };
    }
    (values, offsets)
}

#[test]
fn a_crash_at_any_step_costs_nothing() {
    let map = || OffsetMap::new(1 << 20, 0.9);
    for power_fails in [false, true] {
        for steps in 0.. {
            let (disk, mut log, config) = dirty();
            let (values, offsets) = content(&log, &disk);
            let (end, recovery_point) = (log.log_end_offset(), log.recovery_point());
            let mut dying = CrashingDisk { disk, left: steps };
            let is_done = clean(&mut log, &mut dying, end, map(), NOW_MS).is_ok();
            let mut disk = dying.disk;
            if power_fails {
                disk.power_loss(&mut fastrand::Rng::with_seed(steps as u64));
            } else {
                disk.process_crash();
            }
            // The recovery point is current, stale or unknown.
            let from = OpenFrom { recovery_point: recovery_point * (steps as i64 % 3) / 2, ..OpenFrom::default() };
            let (mut log, recovery) = Log::open_from(&mut disk, DIR, config, from).unwrap();
            let (values_after, offsets_after) = content(&log, &disk);
            assert_eq!(values_after, values, "after {steps} steps");
            assert_eq!((log.log_end_offset(), recovery.cut_bytes), (end, 0), "after {steps} steps");
            assert!(offsets_after.is_sorted() && offsets_after.iter().all(|offset| offsets.contains(offset)));
            let names = disk.list(DIR).unwrap();
            let is_left_over = |name: &String| [".cleaned", ".swap", ".deleted"].iter().any(|end| name.ends_with(end));
            assert!(!names.iter().any(is_left_over), "after {steps} steps: {names:?}");
            // The recovered log can be cleaned again.
            let mut disk = CrashingDisk { disk, left: usize::MAX };
            clean(&mut log, &mut disk, end, map(), NOW_MS).unwrap();
            assert_eq!(content(&log, &disk.disk).0, values);
            if is_done {
                assert!(steps > 20, "{steps} steps");
                break;
            }
        }
    }
}

/// Compacts `keys` keys in 15 segments, half of them written twice. Returns the outcome, and the work outside `run_job`.
fn clean_keys(keys: u32, map: OffsetMap, mut run_job: impl FnMut(Work) -> WorkResult) -> (Cleaned, u64) {
    let config = LogConfig { compacted: true, segment_bytes: 2 * keys, ..LogConfig::default() };
    let mut disk = MemDisk::new();
    let (mut log, _) = Log::open(&mut disk, DIR, config, false).unwrap();
    for segment in 0..16 {
        let mut batch = BatchBuilder::new();
        for key in (segment % 10..keys).step_by(10) {
            batch.push(NOW_MS, Some(&key.to_be_bytes()), Some(b""), &[]);
        }
        log.validate_and_append(&mut disk, &batch.build(), 0, NOW_MS).unwrap();
    }

    let cleanable = log.cleanable_range(&disk, log.log_end_offset(), NOW_MS).unwrap();
    let mut cleaning = Cleaning::new(&log, cleanable, map, NOW_MS);
    let mut in_jobs = 0;
    let total = measure(|| {
        loop {
            match cleaning.step(&mut log, &mut disk).unwrap() {
                Step::Work(work) => {
                    let mut result = None;
                    in_jobs += measure(|| result = Some(run_job(work)));
                    cleaning.handle_work_result(&log, &mut disk, &result.unwrap()).unwrap();
                }
                Step::Sync(_) => cleaning.synced(&mut log, &mut disk, NOW_MS).unwrap(),
                Step::Done | Step::GivenUp => break,
            }
        }
    });
    (cleaning.outcome(), total - in_jobs)
}

#[test]
fn the_work_for_keys_is_linear_and_is_done_in_jobs() {
    let [small, large] = [1000, 16_000].map(|keys| {
        let mut in_jobs = 0;
        let (cleaned, outside) = clean_keys(keys, OffsetMap::new(128 << 20, 0.9), |work| {
            let mut result = None;
            in_jobs += measure(|| result = run_work(work, Codecs::PORTABLE).ok());
            result.unwrap()
        });
        assert_eq!(cleaned.records_after, u64::from(keys));
        (in_jobs, outside)
    });
    assert!(large.0 <= small.0 * 19, "{small:?} {large:?}");
    assert!(large.1 <= small.1 * 11 / 10, "{small:?} {large:?}");
}

#[test]
fn the_keys_in_an_old_recording_fill_the_map_at_the_same_offset() {
    let map = OffsetMap::new(450 * 24, 1.0);
    let (current, _) = clean_keys(1000, map.clone(), |work| work.run().unwrap());
    let (replayed, _) = clean_keys(1000, map, |work| match work {
        Work::MapKeys { batches, from, .. } => Work::FindKeys { batches, from }.run().unwrap(),
        work => work.run().unwrap(),
    });
    assert_eq!(current.to, 450);
    assert_eq!(replayed, current);
}
