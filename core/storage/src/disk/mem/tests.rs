//! Tests of which data `MemDisk` keeps, loses and tears, and of clone independence.

use lab_common::sorted::SortedSet;

use super::*;
use crate::disk::suite;

fn written(disk: &mut MemDisk, path: &str, bytes: &[u8]) -> FileId {
    let file = disk.open(path).unwrap();
    disk.append(file, &[bytes]).unwrap();
    file
}

#[test]
fn behaves_like_every_disk() {
    suite::check(&mut MemDisk::new());
}

#[test]
fn a_process_crash_loses_nothing_written() {
    let mut disk = MemDisk::new();
    let file = written(&mut disk, "a", b"hello");
    disk.replace("b", b"1", false).unwrap();
    disk.process_crash();
    assert!(disk.len(file).is_err(), "its files are closed");
    assert_eq!(disk.read("a").unwrap(), "hello");
    assert_eq!(disk.read("b").unwrap(), "1");
}

#[test]
fn a_power_loss_keeps_what_was_synced() {
    for seed in 0..200 {
        let mut disk = MemDisk::new();
        let file = written(&mut disk, "d/a", b"hello");
        disk.sync(&SyncTarget::Path("d/a".into())).unwrap();
        disk.append(file, &[b", world"]).unwrap();
        disk.sync(&SyncTarget::File(file)).unwrap();
        disk.append(file, &[&[b'x'; 1000]]).unwrap();
        disk.power_loss(&mut fastrand::Rng::with_seed(seed));
        let found = disk.read("d/a").unwrap();
        assert!(found.starts_with(b"hello, world") && found.len() <= 1012);
    }
}

#[test]
fn a_power_loss_does_not_split_a_renamed_directory() {
    // The larger directory overflows the journal.
    for (seed, files) in (0..100).zip([5, 90].into_iter().cycle()) {
        let mut disk = MemDisk::new();
        for file in 0..files {
            written(&mut disk, &format!("old/{file}"), b"x");
        }
        disk.sync(&SyncTarget::Path("old/0".into())).unwrap();
        disk.rename("old", "new").unwrap();
        disk.power_loss(&mut fastrand::Rng::with_seed(seed));
        let found = ["old", "new"].map(|dir| disk.list(dir).unwrap().len());
        assert!(found == [files, 0] || found == [0, files], "{found:?}");
    }
}

/// Checks that a power loss can leave unsynced data in each possible state: lost, torn, partly zeroed or intact. It
/// must also be able to undo an unsynced replacement or truncation. Each outcome must occur for at least one seed.
#[test]
fn a_power_loss_takes_what_was_not_synced() {
    let (mut lost, mut torn, mut kept, mut zeros) = (0, 0, 0, 0);
    let (mut old, mut new) = (0, 0);
    let mut revived = 0;
    for seed in 0..400 {
        let mut disk = MemDisk::new();
        disk.replace("vote", b"old", true).unwrap();
        disk.sync(&SyncTarget::Path("vote".into())).unwrap();
        let cut = written(&mut disk, "e/cut", b"0123456789");
        disk.sync(&SyncTarget::Path("e/cut".into())).unwrap();
        written(&mut disk, "d/a", &[b'x'; 20]);
        disk.replace("vote", b"new", true).unwrap();
        disk.truncate(cut, 2).unwrap();
        disk.append(cut, &[b"ab"]).unwrap();
        disk.power_loss(&mut fastrand::Rng::with_seed(seed));
        match disk.read("d/a") {
            Err(_) => lost += 1,
            Ok(found) if found.contains(&0) => zeros += 1,
            Ok(found) if found.len() < 20 => torn += 1,
            Ok(_) => kept += 1,
        }
        match &disk.read("vote").unwrap()[..] {
            b"old" => old += 1,
            b"new" => new += 1,
            other => panic!("a durable replace leaves old or new, not {other:?}"),
        }
        let cut = disk.read("e/cut").unwrap();
        assert!(cut.starts_with(b"01"));
        revived += u32::from(cut.len() == 10);
    }
    assert!(lost > 0 && torn > 0 && kept > 0 && zeros > 0 && old > 0 && new > 0 && revived > 0);
}

#[test]
fn a_later_sync_does_not_write_the_bytes_of_a_failed_one() {
    let mut disk = MemDisk::new();
    let (file, other) = (written(&mut disk, "d/a.log", b"one "), written(&mut disk, "d/a.index", b"x"));
    disk.sync(&SyncTarget::Path("d/a.log".into())).unwrap();
    disk.append(file, &[b"two"]).unwrap();
    disk.fail_next_sync(".log");
    assert_eq!(disk.sync(&SyncTarget::File(other)), Ok(()));
    assert!(matches!(disk.sync(&SyncTarget::File(file)), Err(DiskError::Broken(_))));
    disk.append(file, &[b" three"]).unwrap();
    assert_eq!(disk.sync(&SyncTarget::File(file)), Ok(()));
    assert_eq!(disk.failed_syncs(), ["d/a.log"]);
    assert_eq!(disk.read("d/a.log").unwrap(), "one two three");
    assert_eq!(disk.durable("d/a.log").unwrap(), "one ");
    assert_eq!(disk.synced("d/a.log", 0).unwrap().1, "one ");

    let mut powered_off = disk.clone();
    powered_off.power_loss(&mut fastrand::Rng::with_seed(1));
    disk.process_crash();
    for disk in [disk, powered_off] {
        assert_eq!(disk.read("d/a.log").unwrap(), "one \0\0\0 three");
        assert!(!disk.has_sync_fault());
    }
}

#[test]
fn a_failed_sync_leaves_a_replacement_undecided() {
    let mut disk = MemDisk::with_files([("vote".to_owned(), "old".into())]);
    let vote = SyncTarget::Path("vote".into());
    disk.fail_next_sync("vote");
    disk.replace("vote", b"new", true).unwrap();
    assert!(disk.sync(&vote).is_err());
    assert_eq!(disk.durable("vote").unwrap(), "old");
    disk.replace("vote", b"new", true).unwrap();
    assert_eq!((disk.sync(&vote), disk.durable("vote")), (Ok(()), Some("new".into())));
}

#[test]
fn clones_part_ways() {
    let mut disk = MemDisk::new();
    let file = written(&mut disk, "a", &[1; 40_000]);
    let mut fork = disk.clone();
    fork.append(file, &[&[2; 10]]).unwrap();
    disk.truncate(file, 3).unwrap();
    assert_eq!((disk.len(file), fork.len(file)), (Ok(3), Ok(40_010)));
    assert_eq!(fork.read_at(file, 39_999, 3).unwrap(), [1, 2, 2][..]);
    assert_eq!((disk.used(), fork.used()), (3, 40_010));
}

#[test]
fn faults_are_errors_and_change_nothing() {
    let mut disk = MemDisk::new();
    let file = written(&mut disk, "d/a", b"hello");
    disk.set_full(true);
    assert_eq!(disk.append(file, &[b"x"]), Err(DiskError::Full));
    assert_eq!(disk.replace("d/b", b"x", false), Err(DiskError::Full));
    disk.set_full(false);
    disk.set_capacity(Some(7));
    assert_eq!(disk.append(file, &[b"xyz"]), Err(DiskError::Full));
    assert_eq!(disk.append(file, &[b"xy"]), Ok(5));
    disk.break_file("d", Some("bad sector"));
    assert_eq!(disk.read_at(file, 0, 1), Err(DiskError::Broken("bad sector".into())));
    assert_eq!(disk.sync(&SyncTarget::File(file)), Err(DiskError::Broken("bad sector".into())));
    disk.break_file("d", None);
    assert_eq!(disk.read("d/a").unwrap(), "helloxy");
}

/// Truncates one file, then creates another. Checks that a power loss never keeps the new file but undoes the
/// truncation. Otherwise a log could recover with both its truncated records and their replacements.
#[test]
fn a_file_made_after_a_truncation_does_not_survive_without_it() {
    let outcomes = (0..100).map(|seed| {
        let mut disk = MemDisk::new();
        let file = written(&mut disk, "a", b"hello");
        disk.sync(&SyncTarget::Path("a".into())).unwrap();
        disk.truncate(file, 2).unwrap();
        written(&mut disk, "b", b"y");
        disk.power_loss(&mut fastrand::Rng::with_seed(seed));
        (disk.read("a").unwrap().len(), disk.read("b").is_ok())
    });
    assert_eq!(outcomes.collect::<SortedSet<_>>(), [(2, false), (2, true), (5, false)].into());
}

#[test]
fn replicas_share_what_is_equal_and_nothing_else() {
    let contents = [vec![1; 5000], vec![1; 20_000], vec![1; 17_000], vec![2; 20_000]];
    let mut disks = contents.clone().map(|bytes| MemDisk::with_files([("a".to_owned(), bytes.into())]));
    MemDisk::share(disks.iter_mut());
    let mut place = |disk: usize, position| {
        let file = disks[disk].open("a").unwrap();
        disks[disk].read_at(file, position, 1).unwrap().as_ptr()
    };
    assert_eq!(place(0, 0), place(2, 0));
    assert_eq!(place(1, 16_000), place(2, 16_000), "one that lags keeps nobody from sharing");
    disks[1].corrupt("a", 0, 9);
    for at in [0, 2, 3] {
        assert_eq!(disks[at].read("a").unwrap(), contents[at]);
    }
}

#[test]
fn a_crash_loses_only_the_deferred_replacements_that_no_worker_has_finished() {
    let mut disk = MemDisk::new();
    disk.set_workers(true);
    suite::check(&mut disk);

    disk.set_clock(0);
    disk.replace_with("w/early", b"", Durability::Deferred).unwrap();
    disk.set_clock(60_000);
    disk.replace_with("w/lost", b"", Durability::Deferred).unwrap();
    disk.replace_with("w/ordered", b"", Durability::Ordered).unwrap();
    disk.replace_with("w/synced", b"", Durability::Deferred).unwrap();
    disk.sync(&SyncTarget::Path("w/synced".into())).unwrap();
    disk.process_crash();
    assert_eq!(disk.list("w").unwrap(), ["early", "ordered", "synced"]);
}
