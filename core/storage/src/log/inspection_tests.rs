//! Tests that damage costs only the batches that it hits, and that filling the holes restores the log.

use lab_protocol::wire::batch::{Batch, BatchBuilder, ControlType};

use super::{
    AbortedTxn, Inspection, Log, LogConfig, OpenFrom, files, marker,
    salvage_tests::{DIR, TOPIC, batch, config},
};
use crate::{
    disk::{Disk, MemDisk},
    disposal::Evidence,
};

/// Returns a disk with a closed log of `batches`. The leader epoch changes at offset 4.
fn written(config: LogConfig, batches: impl Iterator<Item = bytes::Bytes>) -> MemDisk {
    let mut disk = MemDisk::new();
    disk.set_safeguards(true);
    disk.set_clock(1);
    let mut log = Log::of_new_partition(DIR, config, TOPIC);
    for batch in batches {
        log.append_internal(&mut disk, &batch, if log.log_end_offset() < 4 { 2 } else { 5 }).unwrap();
    }
    log.close(&mut disk).unwrap();
    disk
}

/// Nine batches, in the segments 0, 3 and 6.
fn plain() -> MemDisk {
    written(config(), (0..9).map(batch))
}

/// One producer aborts the offsets 0 to 3, commits 5, and aborts 7.
fn transactional() -> MemDisk {
    let batch = |(offset, sequence): (usize, i32)| {
        let builder = BatchBuilder::new().transactional().producer(5, 0, sequence);
        let mut builder = if sequence < 0 { builder.control() } else { builder };
        let marker = if offset == 6 { ControlType::Commit } else { ControlType::Abort };
        builder.push(offset as i64, Some(&marker.key()), Some(&[0; 6]), &[]);
        builder.build()
    };
    written(
        LogConfig { segment_bytes: 250, ..config() },
        [0, 1, 2, 3, -1, 4, -1, 5, -1].into_iter().enumerate().map(batch),
    )
}

fn open(disk: &mut MemDisk, clean_shutdown: bool) -> (Log, Vec<String>) {
    let from = OpenFrom { clean_shutdown, topic_id: Some(TOPIC), ..OpenFrom::default() };
    let mut inspection = Inspection::new(Some(9), None, 0);
    let (log, _) = inspection.open(disk, DIR, config(), from, &mut (1 << 30)).unwrap();
    (log, inspection.losses)
}

fn all(log: &Log, disk: &MemDisk) -> Vec<Batch> {
    log.read_batches(disk, 0, usize::MAX).unwrap()
}

fn offsets(log: &Log, disk: &MemDisk) -> Vec<i64> {
    all(log, disk).iter().map(|batch| batch.header.base_offset).collect()
}

fn holes(log: &Log) -> Vec<(i64, i64)> {
    log.holes().map(|hole| (hole.start, hole.end)).collect()
}

fn contents(disk: &MemDisk) -> (Vec<Batch>, Vec<AbortedTxn>) {
    let mut disk = disk.clone();
    let (log, _) = open(&mut disk, true);
    (all(&log, &disk), log.aborted_between(0, 9))
}

fn flip(disk: &mut MemDisk, path: &str, at: usize, bit: u8) {
    disk.corrupt(path, at as u64, disk.read(path).unwrap()[at] ^ bit);
}

#[test]
fn a_flipped_bit_anywhere_costs_at_most_its_batch_until_the_hole_is_filled() {
    let intact = plain();
    let (batches, _) = contents(&intact);
    let len = batch(0).len();
    for at in 0..9 * len {
        for (bit, is_clean) in [(1, true), (1, false), (0x40, true), (0x80, false)] {
            let mut disk = intact.clone();
            let damaged = (at / len) as i64;
            flip(&mut disk, &files::path(DIR, damaged / 3 * 3, files::LOG), at % (3 * len), bit);
            let case = format!("bit {bit} of byte {} at offset {damaged}, clean: {is_clean}", at % len);

            let (mut log, losses) = open(&mut disk, is_clean);
            let found = offsets(&log, &disk);
            // Kafka serves a batch with a wrong leader epoch.
            let is_kept = (12..16).contains(&(at % len));
            assert_eq!(found, Vec::from_iter((0..9).filter(|offset| is_kept || *offset != damaged)), "{case}");
            assert_eq!(losses.is_empty(), is_kept, "{case}: {losses:?}");
            assert!(log.log_end_offset() == 9 || !is_clean, "{case}");

            log.fill_hole(&mut disk, damaged, &batches[damaged as usize..]).unwrap();
            log.close(&mut disk).unwrap();
            let (log, _) = open(&mut disk, true);
            assert!(offsets(&log, &disk).starts_with(&[0, 1, 2, 3, 4, 5, 6, 7]) && holes(&log).is_empty(), "{case}");
        }
    }
}

#[test]
fn only_a_power_loss_ends_the_log_at_a_short_unflushed_segment() {
    for kept_bytes in [batch(0).len(), batch(0).len() + 9] {
        let mut disk = plain();
        let path = files::path(DIR, 3, files::LOG);
        disk.damage(&path, Some(&disk.read(&path).unwrap()[..kept_bytes]));
        // These files have no time, so they may be from before a power loss.
        let mut rebooted = MemDisk::with_files(disk.image());
        rebooted.set_safeguards(true);

        assert_eq!(offsets(&open(&mut disk, false).0, &disk), [0, 1, 2, 3, 6, 7, 8]);
        assert_eq!(offsets(&open(&mut rebooted, false).0, &rebooted), [0, 1, 2, 3]);
    }
}

#[test]
fn a_repair_within_one_large_segment_needs_little_space() {
    let large = |number| {
        let mut batch = BatchBuilder::new();
        batch.push(number, None, Some(&[1; 20_000]), &[]);
        batch.build()
    };
    let mut disk = written(LogConfig::default(), (0..200).map(large));
    let used: u64 = disk.files().map(|(_, len)| len).sum();
    flip(&mut disk, &files::path(DIR, 0, files::LOG), 30_000, 1);

    // Without any space, the log opens as it does in Kafka.
    disk.set_capacity(Some(used + 1000));
    for is_clean in [true, false] {
        let (mut log, losses) = open(&mut disk, is_clean);
        assert_eq!(offsets(&log, &disk).len(), 200, "{losses:?}");
        log.close_files(&mut disk);
    }

    disk.set_capacity(Some(used + used / 10));
    let (log, _) = open(&mut disk, true);
    assert_eq!((holes(&log), offsets(&log, &disk).len()), (vec![(1, 2)], 199));
}

#[test]
fn a_hole_outlasts_a_restart_and_takes_only_batches_of_its_own_history() {
    let mut disk = plain();
    let (batches, _) = contents(&disk);
    disk.damage(&files::path(DIR, 3, files::LOG), None);
    let (mut log, losses) = open(&mut disk, true);
    assert_eq!(losses, ["no segment has the offsets 3 to 5"]);

    let mut diverged = batches[4].clone();
    diverged.header.partition_leader_epoch = 2;
    assert!(log.fill_hole(&mut disk, 4, &[diverged]).unwrap().is_empty());
    assert_eq!(log.fill_hole(&mut disk, 4, &batches[4..5]), Ok(4..5));

    let (mut log, losses) = open(&mut disk, false);
    assert_eq!((holes(&log), losses), (vec![(3, 4), (5, 6)], vec![]));
    log.truncate_to(&mut disk, 6).unwrap();
    assert_eq!((holes(&log), log.log_end_offset()), (vec![(3, 4), (5, 6)], 6));
    log.truncate_to(&mut disk, 5).unwrap();
    assert_eq!((holes(&log), log.log_end_offset()), (vec![(3, 4)], 5));
}

#[test]
fn a_segment_that_returns_after_its_repair_costs_nothing() {
    let path = files::path(DIR, 3, files::LOG);
    for is_intact in [true, false] {
        let mut disk = plain();
        let intact = disk.read(&path).unwrap();
        flip(&mut disk, &path, 65, 1);
        let damaged = disk.read(&path).unwrap();
        open(&mut disk, true).0.close(&mut disk).unwrap();

        // An interrupted repair leaves the damaged file beside the new one too.
        disk.damage(&path, Some(if is_intact { &intact } else { &damaged }));
        let (log, _) = open(&mut disk, true);
        assert_eq!(offsets(&log, &disk), Vec::from_iter((0..9).filter(|offset| is_intact || *offset != 3)));
    }
}

#[test]
fn a_damaged_batch_or_marker_changes_the_outcome_of_no_transaction() {
    let intact = transactional();
    let (batches, aborted) = contents(&intact);
    assert_eq!(aborted.iter().map(|txn| (txn.first_offset, txn.last_offset)).collect::<Vec<_>>(), [(0, 4), (7, 8)]);
    for offset in 0..9 {
        for is_clean in [true, false] {
            let mut disk = intact.clone();
            let at = offset % 3 * batches[0].bytes.len() + 65;
            flip(&mut disk, &files::path(DIR, offset as i64 / 3 * 3, files::LOG), at, 1);

            let (mut log, _) = open(&mut disk, is_clean);
            assert_eq!((&log.aborted_between(0, 9), log.last_stable_offset(9)), (&aborted, 9), "offset {offset}");
            log.fill_hole(&mut disk, offset as i64, &batches[offset..]).unwrap();
            assert_eq!((&log.aborted_between(0, 9), holes(&log)), (&aborted, vec![]), "offset {offset}");
        }
    }
}

#[test]
fn a_marker_with_any_changed_byte_is_restored_even_without_a_snapshot() {
    let mut intact = transactional();
    let (batches, aborted) = contents(&intact);
    // A wrong leader epoch stays if its neighbours allow it.
    let without_epochs =
        |batches: &[Batch]| Vec::from_iter(batches.iter().map(|it| (it.header.base_offset, it.bytes.slice(16..))));
    for (path, _) in intact.image().iter().filter(|(path, _)| path.ends_with(".snapshot")) {
        intact.damage(path, None);
    }

    // These are in the middle of a segment, at its start, and at the end of the log.
    for offset in [4, 6, 8] {
        for at in 0..marker::LEN {
            for (bits, is_clean) in [(1, true), (0xff, false)] {
                let mut disk = intact.clone();
                let path = files::path(DIR, offset as i64 / 3 * 3, files::LOG);
                flip(&mut disk, &path, offset % 3 * marker::LEN + at, bits);

                let (log, losses) = open(&mut disk, is_clean);
                let case = format!("byte {at} at offset {offset}, clean: {is_clean}, losses: {losses:?}");
                assert_eq!(without_epochs(&all(&log, &disk)), without_epochs(&batches), "{case}");
                assert_eq!(log.aborted_between(0, 9), aborted, "{case}");
                assert_eq!((log.last_stable_offset(9), losses.len()), (9, 0), "{case}");
            }
        }
    }
}

#[test]
fn after_a_clean_shutdown_a_lost_end_keeps_its_offsets_and_its_outcomes() {
    let intact = transactional();
    let (batches, aborted) = contents(&intact);
    let path = files::path(DIR, 6, files::LOG);
    let bytes = intact.read(&path).unwrap();
    for kept in (0..bytes.len()).step_by(13).map(Some).chain([None]) {
        let mut disk = intact.clone();
        disk.damage(&path, kept.map(|len| &bytes[..len]));
        let first_lost = 6 + kept.unwrap_or(0) / marker::LEN;

        // The second start follows a crash.
        open(&mut disk, true).0.close_files(&mut disk);
        let (mut log, _) = open(&mut disk, false);
        assert_eq!(holes(&log), [(first_lost as i64, 9)], "{kept:?} bytes");
        assert_eq!((&log.aborted_between(0, 9), log.last_stable_offset(9)), (&aborted, 9), "{kept:?} bytes");

        log.fill_hole(&mut disk, first_lost as i64, &batches[first_lost..]).unwrap();
        assert_eq!((&all(&log, &disk), &log.aborted_between(0, 9)), (&batches, &aborted), "{kept:?} bytes");
    }
}

#[test]
fn emptied_segments_keep_their_offsets() {
    for (is_clean, end) in [(true, 9), (false, 6)] {
        let mut disk = plain();
        for base_offset in [0, 3, 6] {
            disk.damage(&files::path(DIR, base_offset, files::LOG), Some(&[]));
        }
        let (log, _) = open(&mut disk, is_clean);
        assert_eq!((log.log_end_offset(), log.start_of_holes_before(end)), (end, 0));
    }
}

#[test]
fn a_transaction_whose_outcome_is_lost_with_the_end_of_the_log_is_not_taken_for_committed() {
    let mut disk = transactional();
    remove_with_all_files(&mut disk, 3);
    remove_with_all_files(&mut disk, 6);

    let (log, _) = open(&mut disk, true);
    assert_eq!((log.log_end_offset(), log.last_stable_offset(9)), (9, 0));
}

#[test]
fn a_checkpoint_alone_adds_no_offsets() {
    let mut disk = written(config(), (0..5).map(batch));
    let (log, losses) = open(&mut disk, true);
    assert_eq!((log.log_end_offset(), holes(&log)), (5, vec![]));
    assert_eq!(losses, ["it ends at offset 5, but its checkpoints show 9"]);
}

#[test]
fn a_filled_hole_gets_its_aborted_transactions_back() {
    let mut disk = transactional();
    let (batches, aborted) = contents(&disk);
    disk.damage(&files::path(DIR, 3, files::LOG), None);

    let (mut log, _) = open(&mut disk, true);
    log.fill_hole(&mut disk, 3, &batches[3..5]).unwrap();
    assert_eq!(log.aborted_between(0, 9), aborted);
}

#[test]
fn a_flipped_bit_in_a_transaction_index_changes_the_outcome_of_no_transaction() {
    let intact = transactional();
    let path = files::path(DIR, 6, files::ABORTED);
    for at in 0..intact.read(&path).unwrap().len() {
        for bit in [1, 4, 0x80] {
            let mut disk = intact.clone();
            flip(&mut disk, &path, at, bit);

            let (_, aborted) = contents(&disk);
            let found: Vec<_> =
                aborted.iter().map(|txn| (txn.producer_id, txn.first_offset, txn.last_offset)).collect();
            assert_eq!(found, [(5, 0, 4), (5, 7, 8)], "bit {bit} of byte {at}");
            assert!(aborted[1].last_stable_offset <= 9, "bit {bit} of byte {at}");
        }
    }
}

fn remove_with_all_files(disk: &mut MemDisk, base_offset: i64) {
    for (path, _) in disk.image().iter().filter(|(path, _)| path.starts_with(&files::path(DIR, base_offset, ""))) {
        disk.damage(path, None);
    }
}

#[test]
fn after_a_crash_only_its_own_deletion_explains_a_missing_first_segment() {
    let holes_with_deleted = |base_offset| {
        let mut disk = plain();
        files::mark_deleted(&mut disk, DIR, base_offset, Evidence::Retention).unwrap();
        if base_offset > 0 {
            remove_with_all_files(&mut disk, 0);
        }
        holes(&open(&mut disk, false).0)
    };
    assert_eq!(holes_with_deleted(0), [], "retention was deleting it");
    assert_eq!(holes_with_deleted(3), [(0, 6)], "compaction had merged the next segment into it");
}

#[test]
fn a_marker_that_is_gone_without_a_trace_leaves_no_transaction_open() {
    let mut disk = transactional();
    let (mut log, _) = open(&mut disk, true);
    log.append_internal(&mut disk, &batch(9), 5).unwrap();
    remove_with_all_files(&mut disk, 6);

    assert_eq!(open(&mut disk, false).0.last_stable_offset(10), 10);
}

#[test]
fn a_smaller_size_shows_a_lost_segment_but_makes_no_hole_of_a_compacted_range() {
    let holes_with = |mut disk: MemDisk, cleaned_to| {
        let from = OpenFrom { clean_shutdown: true, topic_id: Some(TOPIC), ..OpenFrom::default() };
        let mut inspection = Inspection::new(Some(15), Some(15 * batch(0).len() as u64), cleaned_to);
        holes(&inspection.open(&mut disk, DIR, config(), from, &mut 0).unwrap().0)
    };
    let mut disk = written(config(), (0..15).map(batch));
    remove_with_all_files(&mut disk, 3);
    remove_with_all_files(&mut disk, 9);
    assert_eq!(holes_with(disk.clone(), 9), [(9, 12)]);

    remove_with_all_files(&mut disk, 0);
    disk.damage(&format!("{DIR}/leader-epoch-checkpoint"), None);
    assert_eq!(holes_with(disk, 0), [(0, 6), (9, 12)]);
}

#[test]
fn an_older_copy_of_a_compacted_segment_leaves_a_hole_although_the_log_has_not_shrunk() {
    // The segment ends at offset 2, and its time index at 5.
    let mut disk = written(LogConfig { segment_bytes: 2 * config().segment_bytes, ..config() }, (0..9).map(batch));
    let path = files::path(DIR, 0, files::LOG);
    disk.damage(&path, Some(&plain().read(&path).unwrap()));

    let holes_with = |batches_at_shutdown: u64, cleaned_to| {
        let from = OpenFrom { clean_shutdown: true, topic_id: Some(TOPIC), ..OpenFrom::default() };
        let mut inspection = Inspection::new(Some(9), Some(batches_at_shutdown * batch(0).len() as u64), cleaned_to);
        holes(&inspection.open(&mut disk.clone(), DIR, config(), from, &mut 0).unwrap().0)
    };
    assert_eq!(holes_with(5, 9), [(3, 6)], "the log has grown");
    assert_eq!(holes_with(6, 6), [(3, 6)], "the cleaner's last batch is missing");
    assert_eq!(holes_with(6, 9), [], "compaction and an older index explain the gap");
}
