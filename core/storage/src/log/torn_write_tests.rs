//! Torn write tests. A power loss can truncate any auxiliary file at any unsynced byte, yet no data is lost, because
//! indexes, snapshots, epochs and aborted transactions can be rebuilt. The property tests cover the `.log` files.

use bytes::Bytes;
use lab_common::{id::Uuid, sorted::SortedSet};
use lab_protocol::wire::batch::{BatchBuilder, ControlType};

use super::{Log, LogConfig, OpenFrom, aborted::AbortedTxn};
use crate::disk::{Disk, MemDisk};

const DIR: &str = "t-0";
const TOPIC: Uuid = Uuid([7; 16]);

fn config() -> LogConfig {
    LogConfig { segment_bytes: 1200, index_interval_bytes: 200, ..LogConfig::default() }
}

/// Everything that a reader can observe of a log, such as its batches and aborted transactions. The tests compare this
/// state before and after damaging the log's files.
#[derive(Debug, PartialEq)]
struct ObservedState {
    batches: Vec<Bytes>,
    aborted: Vec<AbortedTxn>,
    /// The last sequence number of each producer, indexed by producer ID. `None` for a producer that the log does not
    /// know.
    sequences: Vec<Option<i32>>,
    epochs: Vec<(i32, i64)>,
    last_stable_offset: i64,
    by_time: Vec<Option<i64>>,
}

fn observe(log: &Log, disk: &MemDisk) -> ObservedState {
    let end = log.log_end_offset();
    let batches = log.read_batches(disk, 0, usize::MAX).unwrap();
    ObservedState {
        batches: batches.into_iter().map(|batch| batch.bytes).collect(),
        aborted: log.aborted_between(0, end),
        sequences: (0..4).map(|id| log.producers().get(id).map(|entry| entry.last_sequence())).collect(),
        epochs: log.epochs().entries().to_vec(),
        last_stable_offset: log.last_stable_offset(end),
        by_time: (0..60).map(|ms| log.offset_for_timestamp(disk, ms).unwrap().map(|found| found.offset)).collect(),
    }
}

/// Builds a test log that two idempotent producers and a transactional one have written to. Every second transaction is
/// aborted, and the last is left open. Returns the disk, the log, and the offset up to which the log was flushed.
fn build_log() -> (MemDisk, Log, i64) {
    let (mut disk, mut log) = (MemDisk::new(), Log::of_new_partition(DIR, config(), TOPIC));
    let (mut sequences, mut flushed) = ([0; 3], 0);
    for round in 0..24 {
        let producer = round % 3;
        let mut batch = BatchBuilder::new().producer(producer as i64, 0, sequences[producer]);
        if producer == 2 {
            batch = batch.transactional();
        }
        batch.push(round as i64 * 2, Some(b"key"), Some(&vec![b'x'; 20 + round]), &[]);
        sequences[producer] += 1;
        log.validate_and_append(&mut disk, &batch.build(), round as i32 / 10, 0).unwrap();
        if producer == 2 && round < 22 {
            let kind = if round % 2 == 0 { ControlType::Abort } else { ControlType::Commit };
            let mut marker = BatchBuilder::new().control().transactional().producer(2, 0, -1);
            marker.push(round as i64 * 2, Some(&kind.key()), Some(&[0; 6]), &[]);
            log.append_internal(&mut disk, &marker.build(), round as i32 / 10).unwrap();
        }
        if round == 12 {
            let flush = log.flush();
            flush.targets.iter().for_each(|target| disk.sync(target).unwrap());
            log.flushed(&flush);
            flushed = flush.up_to;
        }
    }
    (disk, log, flushed)
}

#[test]
fn a_file_that_ends_at_any_byte_is_made_anew() {
    let (mut disk, log, flushed) = build_log();
    let expected = observe(&log, &disk);
    assert!(expected.aborted.len() > 2 && expected.last_stable_offset < log.log_end_offset());
    let files: Vec<(String, u64)> = disk.files().map(|(path, len)| (path.into(), len)).collect();
    disk.process_crash();
    let mut kinds = SortedSet::new();
    for (path, len) in files.iter().filter(|(path, _)| !path.ends_with(".log")) {
        // Earlier releases did not sync `aborted-checkpoint`, so their file may end anywhere.
        let synced = disk.synced(path, 0).filter(|_| !path.ends_with("aborted-checkpoint"));
        let durable = synced.map_or(0, |(_, bytes)| bytes.len() as u64);
        for (cut, recovery_point) in (durable..*len).flat_map(|cut| [(cut, 0), (cut, flushed)]) {
            let mut disk = disk.clone();
            let file = disk.open(path).unwrap();
            disk.truncate(file, cut).unwrap();
            disk.close(file);
            let from = OpenFrom { recovery_point, topic_id: Some(TOPIC), ..OpenFrom::default() };
            let (log, _) = Log::open_from(&mut disk, DIR, config(), from).unwrap();
            assert_eq!(observe(&log, &disk), expected, "{path} ends at {cut} of {len}");
            kinds.insert(path.rsplit(['.', '/']).next().unwrap().to_owned());
        }
        // The file is missing entirely, as `.txnindex` is in logs written by the first release.
        let mut disk = disk.clone();
        disk.remove(path).unwrap();
        let (log, _) = Log::open_from(&mut disk, DIR, config(), OpenFrom::default()).unwrap();
        assert_eq!(observe(&log, &disk), expected, "{path} is gone");
    }
    assert_eq!(
        kinds.into_iter().collect::<Vec<_>>(),
        ["aborted-checkpoint", "index", "leader-epoch-checkpoint", "snapshot", "timeindex", "txnindex"]
    );
}

/// Deletes combinations of a log's index files, producer snapshots and aborted transaction checkpoints. Checks that
/// opening the log rebuilds them.
///
/// Operators often try `rm *index` as a repair, and Kafka 4.3.1 then rebuilds all three indexes. It does not notice if
/// only `.txnindex` is lost.
#[test]
fn whatever_kinds_of_files_are_taken_away_they_are_made_anew() {
    const KINDS: [&str; 5] = [".index", ".timeindex", ".snapshot", ".txnindex", "aborted-checkpoint"];
    // If only the last two kinds are removed, the loss cannot be detected.
    for (taken, clean_shutdown) in
        (0..32).filter(|&taken| taken != 0b11000).flat_map(|taken| [(taken, true), (taken, false)])
    {
        let (mut disk, mut log, _) = build_log();
        let (expected, recovery_point) = (observe(&log, &disk), log.log_end_offset());
        log.close(&mut disk).unwrap();
        let index = super::files::path(DIR, 0, "index");
        let indexed = disk.read(&index).unwrap();
        let is_taken = |path: &str| (0..5).any(|kind| taken >> kind & 1 == 1 && path.ends_with(KINDS[kind]));
        disk.image().iter().filter(|(path, _)| is_taken(path)).for_each(|(path, _)| disk.remove(path).unwrap());
        let from = OpenFrom { clean_shutdown, recovery_point, ..OpenFrom::default() };
        let (log, _) = Log::open_from(&mut disk, DIR, config(), from).unwrap();
        assert_eq!(
            (observe(&log, &disk), disk.read(&index).unwrap()),
            (expected, indexed),
            "{taken:05b}, {clean_shutdown}"
        );
    }
}
