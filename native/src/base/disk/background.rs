//! The operations that a node's [`FileDisk`] leaves to its workers, so that the event loop does not wait for them. A disk
//! without workers, such as that of a command, performs them before it returns.

use std::{
    fs::{self, File},
    io::{self, ErrorKind, Write},
    path::{Path, PathBuf},
    sync::{Arc, mpsc::Sender},
};

use bytes::Bytes;
use lab_storage::disk::{Durability, mount_of};

use super::{
    FileDisk, lacks_descriptors,
    removals::{self, Removals},
    replacements::temporary,
};

/// The queues of a disk's two threads. A long deletion must not delay a checkpoint.
#[derive(Debug)]
pub(super) struct Workers {
    pub(super) removals: Removals,
    pub(super) replacements: Sender<PathBuf>,
}

impl FileDisk {
    /// Starts the workers, which end with this disk.
    pub(crate) fn with_workers(mut self) -> Self {
        let log_dirs = self.mounts.iter().map(|(_, dir)| dir).chain([&self.root]).cloned().collect();
        self.workers = Some(Workers { removals: Removals::start(log_dirs), replacements: self.replacements.start() });
        self
    }

    /// Replaces the content of the file at the valid `path`.
    pub(super) fn write(&self, path: &str, bytes: &[u8], durability: Durability) -> io::Result<()> {
        let full = self.locate(path);
        let workers = match (durability, &self.workers) {
            (Durability::None, _) => return self.write_now(path, bytes, false),
            (Durability::Blocking, _) | (_, None) => {
                // A file such as the clean shutdown marker vouches for those that were written before it.
                self.replacements.finish_under(&self.locate(mount_of(path)))?;
                return self.write_now(path, bytes, true);
            }
            (Durability::Ordered | Durability::Deferred, Some(workers)) => workers,
        };

        let content = Bytes::copy_from_slice(bytes);
        if durability == Durability::Ordered {
            self.write_now(path, bytes, false)?;
            self.replacements.lock().insert(full.clone(), content, false);
        } else {
            self.write_later(&full, content)?;
        }
        workers.replacements.send(full).expect("the thread runs until its queue is dropped");
        Ok(())
    }

    /// Removes the file or directory at the valid `path`, with its unfinished replacements.
    pub(super) fn discard(&self, path: &str) -> io::Result<()> {
        let full = self.locate(path);
        let mut unfinished = self.replacements.lock();
        if let Some(replacement) = unfinished.get(&full) {
            replacement.staged = None;
            self.free_name(&temporary(&full), mount_of(path))?;
        }

        self.free_name(&full, mount_of(path))?;
        unfinished.cancel_under(&full);
        Ok(())
    }

    /// Renames `from` to `to`, and leaves it to a worker to free the space of a file that this overwrites.
    pub(super) fn move_over(&self, from: &Path, to: &Path) -> io::Result<()> {
        // The checkpoints of a deleted partition are not worth an fsync.
        if to.to_string_lossy().ends_with(removals::SUFFIX) {
            let mut unfinished = self.replacements.lock();
            fs::rename(from, to)?;
            unfinished.cancel_under(from);
            return Ok(());
        }

        self.replacements.finish_under(from)?;
        self.replacements.finish_under(to)?;

        let overwritten = if to.is_file() { File::open(to).ok() } else { None };
        fs::rename(from, to)?;
        if let Some(file) = overwritten {
            self.release(Arc::new(file), true);
        }
        Ok(())
    }

    /// Closes `file`, on a worker if that may free its space: it is deleted, or may be before its other users are done.
    pub(super) fn release(&self, file: Arc<File>, is_deleted: bool) {
        if let Some(workers) = self.workers.as_ref().filter(|_| is_deleted || Arc::strong_count(&file) > 1) {
            workers.removals.close(file);
        }
    }

    /// Calls `operation`, and once more after the queued removals if it lacks space or descriptors. The state machine
    /// counts on having freed those, and would take a full disk for a failed one.
    pub(super) fn with_freed_resources<T>(&self, operation: impl Fn() -> io::Result<T>) -> io::Result<T> {
        let lacks_space = |error: &io::Error| matches!(error.kind(), ErrorKind::StorageFull | ErrorKind::QuotaExceeded);
        match (operation(), &self.workers) {
            (Err(error), Some(workers)) if lacks_space(&error) || lacks_descriptors(&error) => {
                workers.removals.wait();
                operation()
            }
            (result, _) => result,
        }
    }

    fn write_now(&self, path: &str, bytes: &[u8], is_synced: bool) -> io::Result<()> {
        let full = self.locate(path);
        let mut unfinished = self.replacements.lock();
        if let Some(replacement) = unfinished.get(&full) {
            // A worker may be syncing the temporary file, and a write to it would wait for that.
            replacement.staged = None;
            self.free_name(&temporary(&full), mount_of(path))?;
        }

        self.write_temporary(&full, bytes, |file| {
            if is_synced {
                file.sync_data()?;
            }
            fs::rename(temporary(&full), &full)
        })?;
        unfinished.cancel_under(&full);
        Ok(())
    }

    fn write_later(&self, path: &Path, content: Bytes) -> io::Result<()> {
        let mut unfinished = self.replacements.lock();
        if let Some(replacement) = unfinished.get(path).filter(|it| it.staged.is_some()) {
            // The running fsync continues, or else a file that changes often would never become durable.
            replacement.content = content;
            return Ok(());
        }

        // Writing here lets the caller learn of a full disk.
        self.write_temporary(path, &content, |_| Ok(()))?;
        match unfinished.get(path) {
            // The file does not count as staged, because a worker may still be syncing an earlier one of that name.
            Some(replacement) => replacement.content = content,
            None => unfinished.insert(path.into(), content, true),
        }
        Ok(())
    }

    /// Writes the temporary file of `path`, and passes it to `then`. Removes it after any failure.
    fn write_temporary(&self, path: &Path, bytes: &[u8], then: impl Fn(File) -> io::Result<()>) -> io::Result<()> {
        let aside = temporary(path);
        let written = self.with_descriptor_retry(|| {
            let mut file = match File::create(&aside) {
                Err(error) if error.kind() == ErrorKind::NotFound => {
                    fs::create_dir_all(path.parent().unwrap_or(&self.root))?;
                    File::create(&aside)?
                }
                file => file?,
            };
            file.write_all(bytes)?;
            then(file)
        });

        if written.is_err() {
            let _ = removals::delete(&aside);
        }
        written
    }

    fn free_name(&self, path: &Path, mount: &str) -> io::Result<()> {
        match &self.workers {
            Some(workers) => workers.removals.remove(path, &self.locate(mount)),
            None => removals::delete(path),
        }
    }
}

impl Drop for FileDisk {
    fn drop(&mut self) {
        // A node can restart within this process, and a late rename would overwrite the files of that incarnation.
        self.replacements.lock().cancel_all();
        if let Some(workers) = &self.workers {
            workers.removals.wait();
        }
    }
}
