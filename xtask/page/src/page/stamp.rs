//! Tells whether the built page is up to date. Its stamp has the hashes of its sources, and then the kind of its module
//! and its compression.

use std::{
    fs::{self, File, TryLockError},
    path::Path,
    sync::OnceLock,
};

use anyhow::Result;

use crate::{sources, tools::print_status};

/// The file beside the page that has the stamp, and then a line for each file of the page.
pub(super) const FILE: &str = "page.sources";

/// Waits until no other process builds the page in `target`. Others then wait until the returned file is closed.
pub(super) fn lock(target: &Path) -> Result<File> {
    fs::create_dir_all(target)?;
    let file = File::create(target.join("page.lock"))?;

    // Like Cargo, continue on a file system that has no locks.
    if let Err(TryLockError::WouldBlock) = file.try_lock() {
        print_status("waiting for another build of the page");
        file.lock()?;
    }
    Ok(file)
}

/// Returns the start of the stamp of a page whose module's sources have the hash `code`.
pub(super) fn hashes(code: &str) -> Result<String> {
    // A running launcher keeps the code with which it started, even if its sources are edited.
    static LAUNCHER: OnceLock<String> = OnceLock::new();

    let root = crate::root();
    let launcher = sources::launcher_hash(&root)?;
    Ok(format!("{code} {} {}", sources::content_hash(&root)?, LAUNCHER.get_or_init(|| launcher)))
}

/// Records that the page in `target` is complete.
pub(super) fn write(target: &Path, stamp: &str) -> Result<()> {
    let files = fs::read_dir(target.join("page"))?.map(|file| Ok(file?.file_name().to_string_lossy().into_owned()));
    let files = files.collect::<Result<Vec<_>>>()?.join("\n");
    Ok(fs::write(target.join(FILE), format!("{stamp}\n{files}"))?)
}

/// Returns the stamp of the page in `target`, or an empty string if that page is incomplete.
pub(super) fn read(target: &Path) -> String {
    let text = fs::read_to_string(target.join(FILE)).unwrap_or_default();
    let (stamp, files) = text.split_once('\n').unwrap_or_default();
    let is_complete = files.lines().all(|file| target.join("page").join(file).is_file());
    if is_complete { stamp.into() } else { String::new() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_that_lacks_a_file_has_no_stamp() {
        let target = tempfile::tempdir().unwrap();
        let page = target.path().join("page");
        fs::create_dir(&page).unwrap();
        for file in ["index.html", "a.wasm"] {
            fs::write(page.join(file), "").unwrap();
        }

        write(target.path(), "hashes").unwrap();
        assert_eq!(read(target.path()), "hashes");
        fs::remove_file(page.join("a.wasm")).unwrap();
        assert_eq!(read(target.path()), "");
    }

    #[test]
    fn a_build_locks_out_others() {
        let target = tempfile::tempdir().unwrap();
        let _first = lock(target.path()).unwrap();
        assert!(File::open(target.path().join("page.lock")).unwrap().try_lock().is_err());
    }
}
