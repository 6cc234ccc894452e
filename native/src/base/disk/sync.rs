//! The fsyncs that a state machine requests, which run on other threads.

use std::{
    fs::File,
    io::{self, ErrorKind},
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use lab_storage::disk::{DiskError, DiskResult, SyncTarget};

use super::{FileDisk, disk_error, lacks_descriptors, replacements::Replacements};

/// The number of attempts, 10 ms apart, to open a file while the process is out of descriptors.
const OPEN_ATTEMPTS: u32 = 1000;

/// A pending fsync that can run on any thread.
#[derive(Debug)]
pub(crate) struct SyncHandle(SyncWork);

#[derive(Debug)]
enum SyncWork {
    File(Arc<File>),
    Path(PathBuf, Replacements),
    Failed(DiskError),
}

impl SyncHandle {
    /// Performs the fsync, and blocks until the file or directory entry is durable.
    pub(crate) fn run(self) -> DiskResult<()> {
        match self.0 {
            SyncWork::File(file) => file.sync_data().map_err(disk_error),
            SyncWork::Path(path, replacements) => {
                replacements.finish(&path).map_err(disk_error)?;
                match retry_for_descriptors(|| File::open(&path)) {
                    Ok(file) => file.sync_all().map_err(disk_error)?,
                    // The file was renamed or removed. Syncing the directory makes that durable.
                    Err(error) if error.kind() == ErrorKind::NotFound => {}
                    Err(error) => return Err(disk_error(error)),
                }
                sync_directory(&path).map_err(disk_error)
            }
            SyncWork::Failed(error) => Err(error),
        }
    }
}

impl FileDisk {
    /// Returns a handle that fsyncs `target` when it is run. The fsync blocks, so run the handle on another thread. The
    /// driver uses this to perform a state machine's [`lab_runtime::machine::Output::Sync`] request.
    pub(crate) fn sync_handle(&self, target: &SyncTarget) -> SyncHandle {
        let work = match target {
            SyncTarget::File(id) => self.opened(*id).map(|(_, file)| SyncWork::File(file)),
            SyncTarget::Path(path) => self.path(path).map(|path| SyncWork::Path(path, self.replacements.clone())),
        };
        SyncHandle(work.unwrap_or_else(SyncWork::Failed))
    }
}

/// Fsyncs the parent directory of `path`, so that the file's creation, renaming or removal is durable.
fn sync_directory(path: &Path) -> io::Result<()> {
    match retry_for_descriptors(|| File::open(path.parent().unwrap_or(Path::new(".")))) {
        Ok(dir) => dir.sync_all(),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        Err(error) => Err(error),
    }
}

/// Calls `open`, retrying while descriptors are exhausted. Blocks, so call it only on a thread that may wait.
pub(super) fn retry_for_descriptors<T>(open: impl Fn() -> io::Result<T>) -> io::Result<T> {
    for _ in 0..OPEN_ATTEMPTS {
        match open() {
            Err(error) if lacks_descriptors(&error) => std::thread::sleep(Duration::from_millis(10)),
            opened => return opened,
        }
    }
    open()
}
