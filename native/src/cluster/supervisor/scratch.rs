//! The temporary directory of a test's or a lesson's cluster. A killed process leaves its directory behind, so each new cluster removes
//! abandoned directories.

use std::{
    fs::{self, File},
    os::unix::fs::{MetadataExt, PermissionsExt},
    path::{Path, PathBuf},
};

use rustix::process::geteuid;
use tempfile::TempDir;

use crate::base::failure::{Failure, Outcome};

const PREFIX: &str = "kafka-lab-dev-";
/// The name of the lock file in a test cluster's temporary directory. It stays locked while the cluster runs, so an
/// unlocked file marks the directory as abandoned.
const LOCK_FILE: &str = "kafka-lab-dev.lock";

pub(crate) struct Directory {
    dir: TempDir,
    _lock: File,
}

impl Directory {
    pub(crate) fn create() -> Outcome<Self> {
        let parent = std::env::temp_dir();
        remove_abandoned();
        let create = || -> std::io::Result<Self> {
            let private = fs::Permissions::from_mode(0o700);
            let dir = tempfile::Builder::new().prefix(PREFIX).permissions(private).tempdir_in(&parent)?;
            // The file gets its name only once it is locked, so that no other process finds it unlocked.
            let unnamed = dir.path().join("new.lock");
            let lock = File::create_new(&unnamed)?;
            lock.lock()?;
            fs::rename(unnamed, dir.path().join(LOCK_FILE))?;
            Ok(Self { dir, _lock: lock })
        };
        create().map_err(|error| {
            Failure::new(format!("cannot create a temporary directory in {}: {error}", parent.display()))
                .next("Set TMPDIR to a writable directory.")
        })
    }

    pub(crate) fn path(&self) -> &Path {
        self.dir.path()
    }
}

/// Returns the directories of the current user's test clusters, whether or not they still run.
pub(crate) fn own_directories() -> Vec<PathBuf> {
    let is_ours = |entry: &fs::DirEntry| {
        entry.file_name().to_string_lossy().starts_with(PREFIX)
            && entry.metadata().is_ok_and(|found| found.is_dir() && found.uid() == geteuid().as_raw())
    };
    let entries = fs::read_dir(std::env::temp_dir()).into_iter().flatten().flatten();
    entries.filter(is_ours).map(|entry| entry.path()).collect()
}

/// Deletes the current user's test cluster directories that were left behind by a process that has ended.
fn remove_abandoned() {
    for dir in own_directories() {
        if let Ok(lock) = File::open(dir.join(LOCK_FILE))
            && lock.try_lock().is_ok()
        {
            let _ = fs::remove_dir_all(dir);
        }
    }
}
