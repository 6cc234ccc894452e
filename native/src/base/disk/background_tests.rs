//! Tests of what `FileDisk` leaves to its workers. Most hold the queues themselves, and so decide when the work happens.

use std::{
    cell::Cell,
    fs, io,
    sync::mpsc::{self, Receiver},
    thread,
};

use lab_storage::disk::{Disk, Durability, SyncTarget, suite};
use tempfile::TempDir;

use super::{
    FileDisk, PathBuf,
    background::Workers,
    removals::{Removals, Task},
};

/// A disk whose workers never run.
struct Stalled {
    disk: FileDisk,
    removals: Receiver<Task>,
    _replacements: Receiver<PathBuf>,
    dir: TempDir,
}

impl Stalled {
    /// Returns a disk on which the file `d/f` has the content `old`.
    fn new() -> Self {
        let dir = tempfile::tempdir().unwrap();
        let mut disk = FileDisk::new(dir.path()).unwrap();
        disk.replace("d/f", b"old", false).unwrap();

        let (remove, removals) = mpsc::channel();
        let (replace, replacements) = mpsc::channel();
        disk.workers = Some(Workers { removals: Removals::new(remove), replacements: replace });
        Self { disk, removals, _replacements: replacements, dir }
    }

    fn write(&mut self, text: &str, durability: Durability) {
        self.disk.replace_with("d/f", text.as_bytes(), durability).unwrap();
    }

    /// Returns the content that `d/f` would have after a crash.
    fn stored(&self) -> Option<String> {
        fs::read_to_string(self.dir.path().join("d/f")).ok()
    }

    fn sync(&self) {
        self.disk.sync_handle(&SyncTarget::Path("d/f".into())).run().unwrap();
    }

    /// Finishes the replacement of `d/f`, with `sync` in place of its fsync.
    fn finish_with(&mut self, mut sync: impl FnMut(&mut Self) -> io::Result<()>) -> io::Result<()> {
        self.disk.replacements.clone().finish_with(&self.dir.path().join("d/f"), |_| sync(self))
    }
}

impl Drop for Stalled {
    fn drop(&mut self) {
        self.disk.workers = None;
    }
}

#[test]
fn a_disk_with_workers_behaves_like_every_disk() {
    let dir = tempfile::tempdir().unwrap();
    suite::check(&mut FileDisk::new(dir.path()).unwrap().with_workers());

    let mut stalled = Stalled::new();
    stalled.disk.remove("d").unwrap();
    suite::check(&mut stalled.disk);
}

#[test]
fn the_next_start_deletes_what_was_removed_and_nothing_else() {
    let mut it = Stalled::new();
    it.disk.replace("__removed-0/f", b"a topic", false).unwrap();
    it.disk.remove("d").unwrap();
    let entries = || fs::read_dir(it.dir.path()).unwrap().count();
    assert_eq!(entries(), 2);
    assert_eq!(it.disk.list("").unwrap(), ["__removed-0"]);
    assert_eq!(it.disk.image().unwrap().len(), 1);

    let next = FileDisk::new(it.dir.path()).unwrap().with_workers();
    let (sender, done) = mpsc::channel();
    next.workers.as_ref().unwrap().removals.send(Task::Notify(sender));
    done.recv().unwrap();
    assert_eq!(entries(), 1);
    assert_eq!(next.read("__removed-0/f").unwrap(), "a topic");
}

#[test]
fn a_close_that_may_free_space_is_left_to_the_worker() {
    let mut it = Stalled::new();
    let closes = || it.removals.try_iter().filter(|task| matches!(task, Task::Close(_))).count();
    let [plain, removed, shared] = ["a", "b", "c"].map(|path| it.disk.open(path).unwrap());
    it.disk.close(plain);
    assert_eq!(closes(), 0);

    it.disk.remove("b").unwrap();
    it.disk.close(removed);
    assert_eq!(closes(), 1);

    let _sync = it.disk.sync_handle(&SyncTarget::File(shared));
    it.disk.close(shared);
    assert_eq!(closes(), 1);

    it.disk.rename("a", "c").unwrap();
    assert_eq!(closes(), 1);
}

#[test]
fn a_write_to_a_full_disk_is_retried_after_the_removals() {
    let mut it = Stalled::new();
    let tasks = std::mem::replace(&mut it.removals, mpsc::channel().1);
    let worker = thread::spawn(move || matches!(tasks.recv(), Ok(Task::Notify(_))));
    let is_full = Cell::new(true);
    let write = || if is_full.take() { Err(io::ErrorKind::StorageFull.into()) } else { Ok(()) };
    it.disk.with_freed_resources(write).unwrap();
    drop(it);
    assert!(worker.join().unwrap());
}

#[test]
fn a_slow_removal_delays_only_one_write_to_a_full_disk() {
    let it = Stalled::new();
    for _ in 0..3 {
        it.disk.with_freed_resources(|| Err::<(), _>(io::ErrorKind::StorageFull.into())).unwrap_err();
    }
    assert_eq!(it.removals.try_iter().filter(|task| matches!(task, Task::Notify(_))).count(), 1);
}

#[test]
fn deleting_a_partition_does_not_wait_for_its_checkpoints() {
    let mut it = Stalled::new();
    it.write("new", Durability::Deferred);
    it.disk.rename("d", "d.1-delete").unwrap();
    assert_eq!(fs::read_to_string(it.dir.path().join("d.1-delete/f")).unwrap(), "old");
    assert!(it.disk.read("d/f").is_err());
}

#[test]
fn a_deferred_replacement_is_stored_by_its_sync_or_by_a_blocking_one() {
    let mut it = Stalled::new();
    it.write("first", Durability::Deferred);
    assert_eq!(it.stored().unwrap(), "old");
    it.sync();
    assert_eq!(it.stored().unwrap(), "first");

    it.write("second", Durability::Deferred);
    it.disk.replace("marker", b"", true).unwrap();
    assert_eq!(it.stored().unwrap(), "second");
}

#[test]
fn a_slow_fsync_never_undoes_a_later_change() {
    // Each case has the change, and the stored content after the fsync and after another sync.
    for (change, after_fsync, at_last) in [
        (Some(Durability::None), Some("second"), Some("second")),
        (Some(Durability::Ordered), Some("second"), Some("second")),
        (Some(Durability::Deferred), Some("first"), Some("second")),
        (None, None, None),
    ] {
        let mut it = Stalled::new();
        it.write("first", Durability::Deferred);
        let finished = it.finish_with(|it| {
            match change {
                Some(durability) => it.write("second", durability),
                None => it.disk.remove("d/f").unwrap(),
            }
            Ok(())
        });
        finished.unwrap();
        assert_eq!(it.stored().as_deref(), after_fsync, "{change:?}");

        it.sync();
        assert_eq!(it.stored().as_deref(), at_last, "{change:?}");
        assert!(!it.dir.path().join("d/f.tmp").exists());
    }
}

#[test]
fn a_failed_fsync_keeps_the_old_file_and_is_retried_with_a_new_write() {
    let mut it = Stalled::new();
    it.write("new", Durability::Deferred);
    let failed = it.finish_with(|it| {
        fs::write(it.dir.path().join("d/f.tmp"), [0; 3])?;
        Err(io::Error::other("input/output error"))
    });
    assert!(failed.is_err());
    assert_eq!(it.stored().unwrap(), "old");

    it.sync();
    assert_eq!(it.stored().unwrap(), "new");
}

#[test]
fn a_dropped_disk_renames_nothing() {
    let mut it = Stalled::new();
    it.write("new", Durability::Deferred);
    let finished = it.finish_with(|it| {
        it.disk.workers = None;
        it.disk = FileDisk::new(it.dir.path()).unwrap();
        Ok(())
    });
    finished.unwrap();
    assert_eq!(it.stored().unwrap(), "old");
}
