//! Tests that recovery and truncation keep every intact batch on a disk with safeguards, and nothing else.

use bytes::Bytes;
use lab_common::id::Uuid;
use lab_protocol::wire::batch::{BatchBuilder, batches};

use super::{Log, LogConfig, OpenFrom, files};
use crate::{
    disk::{Disk, MemDisk},
    disposal::Evidence,
};

pub(super) const DIR: &str = "orders-0";
pub(super) const TOPIC: Uuid = Uuid([7; 16]);

pub(super) fn config() -> LogConfig {
    LogConfig { segment_bytes: 230, index_interval_bytes: 0, retention_ms: -1, ..LogConfig::default() }
}

pub(super) fn batch(number: u8) -> Bytes {
    let mut batch = BatchBuilder::new();
    batch.push(number.into(), None, Some(&[number; 4]), &[]);
    batch.build()
}

/// Returns a disk with a closed log of nine batches, in the segments 0, 3 and 6.
fn written() -> MemDisk {
    let mut disk = MemDisk::new();
    disk.set_safeguards(true);
    let mut log = Log::of_new_partition(DIR, config(), TOPIC);
    for number in 0..9 {
        log.validate_and_append(&mut disk, &batch(number), 0, 0).unwrap();
    }
    assert!(log.segment_base_offsets().eq([0, 3, 6]));
    log.close(&mut disk).unwrap();
    disk
}

fn open(disk: &mut MemDisk, clean_shutdown: bool) -> Log {
    let from = OpenFrom { clean_shutdown, topic_id: Some(TOPIC), ..OpenFrom::default() };
    Log::open_from(disk, DIR, config(), from).unwrap().0
}

/// Returns the numbers of the batches that a plain reader finds in the segments whose paths contain `part`.
fn readable(disk: &MemDisk, part: &str) -> Vec<i64> {
    let mut numbers = Vec::new();
    for (_, bytes) in disk.image().iter().filter(|(path, _)| path.contains(part) && path.ends_with(".log")) {
        let intact = batches(bytes).map_while(|batch| batch.ok().filter(|it| it.check_crc().is_ok()));
        numbers.extend(intact.map(|batch| batch.header.max_timestamp));
    }
    numbers.sort_unstable();
    numbers
}

#[test]
fn a_flipped_bit_costs_at_most_its_own_batch() {
    let intact = written();
    let path = files::path(DIR, 3, files::LOG);
    for (at, byte) in intact.read(&path).unwrap().iter().enumerate() {
        for bit in [1, 0x80] {
            let mut disk = intact.clone();
            disk.corrupt(&path, at as u64, byte ^ bit);
            open(&mut disk, false);

            let damaged = 3 + (at / batch(0).len()) as i64;
            let found = readable(&disk, DIR);
            assert!((0..9).all(|number| number == damaged || found.contains(&number)), "byte {at}: {found:?}");
        }
    }
}

#[test]
fn a_torn_write_and_preallocated_zeros_leave_nothing_behind() {
    let path = files::path(DIR, 6, files::LOG);
    for tail in [&batch(9)[..20], &batch(9)[..65], &[0; 5000]] {
        let mut disk = written();
        disk.damage(&path, Some(&[&disk.read(&path).unwrap(), tail].concat()));
        assert_eq!(open(&mut disk, false).log_end_offset(), 9);
        assert_eq!(disk.list("").unwrap(), [DIR]);
    }
}

#[test]
fn a_truncation_without_evidence_sets_its_batches_aside_or_fails() {
    for (evidence, kept) in [(None, vec![4, 5, 6, 7, 8]), (Some(Evidence::Diverged), vec![])] {
        let mut disk = written();
        open(&mut disk, true).truncate_with(&mut disk, 4, evidence).unwrap();
        assert_eq!(readable(&disk, "orders-0/"), [0, 1, 2, 3]);
        assert_eq!(readable(&disk, "-stray/"), kept);
    }

    let mut disk = written();
    let mut log = open(&mut disk, true);
    disk.set_full(true);
    assert!(log.truncate_to(&mut disk, 4).is_err());
    assert_eq!(readable(&disk, "orders-0/").len(), 9);
    disk.set_full(false);
    log.truncate_to(&mut disk, 4).unwrap();
    assert_eq!(readable(&disk, "-stray/"), [4, 5, 6, 7, 8]);
}

#[test]
fn a_last_batch_with_a_wrong_length_is_no_torn_write() {
    let mut disk = written();
    disk.corrupt(&files::path(DIR, 6, files::LOG), 2 * batch(0).len() as u64 + 10, 1);
    assert_eq!(open(&mut disk, false).log_end_offset(), 8);
    assert!(disk.files().any(|(path, len)| path.ends_with(".damaged") && len == batch(8).len() as u64));
}

#[test]
fn a_missing_first_segment_does_not_move_the_log_start_offset() {
    let mut disk = written();
    disk.damage(&files::path(DIR, 0, files::LOG), None);
    let log = open(&mut disk, true);
    assert_eq!(log.log_start_offset(), 0);
    assert_eq!(log.gaps().next(), Some(0..3));
    assert_eq!(log.read_batches(&disk, 0, 1).unwrap()[0].header.base_offset, 3);
}

#[test]
fn a_wrong_checkpoint_alone_deletes_no_record() {
    let mut disk = written();
    let from = OpenFrom { log_start_offset: 8, topic_id: Some(TOPIC), ..OpenFrom::default() };
    let (mut log, _) = Log::open_from(&mut disk, DIR, config(), from).unwrap();
    assert_eq!(log.delete_old_segments(&mut disk, 9, 0), Ok(0));
}

#[test]
fn retention_passes_a_segment_that_is_already_gone() {
    let mut disk = written();
    let mut log = open(&mut disk, true);
    disk.damage(&files::path(DIR, 0, files::LOG), None);
    log.increment_log_start_offset(&mut disk, 6).unwrap();
    assert_eq!(log.delete_old_segments(&mut disk, 9, 0), Ok(2));
}

#[test]
fn a_new_log_never_replaces_the_files_of_another() {
    for topic_id in [Uuid([8; 16]), TOPIC] {
        let mut disk = written();
        let before = disk.image();
        let mut log = Log::of_new_partition(DIR, config(), topic_id);
        assert!(log.validate_and_append(&mut disk, &batch(0), 0, 0).is_err());
        assert_eq!(disk.image(), before);
    }
}

#[test]
fn retention_on_a_full_disk_is_no_loss_after_a_crash() {
    let mut disk = written();
    let mut log = open(&mut disk, true);
    log.set_config(LogConfig { retention_bytes: 1, ..config() });
    disk.set_full(true);
    assert_eq!(log.delete_old_segments(&mut disk, 9, 0), Ok(2));
    log.remove_deleted(&mut disk, i64::MAX).unwrap();

    disk.process_crash();
    disk.set_full(false);
    assert_eq!(open(&mut disk, false).log_start_offset(), 6);
}
