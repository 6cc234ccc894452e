//! Atomic writes of the files in a cluster directory.

use std::{
    fs::{self, File},
    io::{self, Write},
    os::unix::fs::OpenOptionsExt,
    path::Path,
};

use crate::base::{
    failure::{Outcome, While},
    text::decode,
};

/// Reads a properties file for `properties::load`, which rejects an entry with a byte that is not text.
pub(super) fn read_properties(path: &Path) -> io::Result<String> {
    Ok(decode(&fs::read(path)?).unchecked())
}

/// Replaces a file atomically and durably. If `path` is a symbolic link, the link is replaced and its target is not.
pub(super) fn replace_file(path: &Path, bytes: &[u8]) -> Outcome {
    replace(path, bytes, false)
}

/// Like [`replace_file`], but the file is accessible only to its owner from the moment it is created. A file that
/// already has this content is left alone.
pub(super) fn replace_private_file(path: &Path, bytes: &[u8]) -> Outcome {
    if fs::read(path).is_ok_and(|old| old == bytes) { Ok(()) } else { replace(path, bytes, true) }
}

/// Replaces a file atomically, without waiting for the disk.
pub(super) fn replace_temporary_file(path: &Path, bytes: &[u8]) -> Outcome {
    let temporary = path.with_extension("tmp");
    fs::write(&temporary, bytes)
        .and_then(|()| fs::rename(&temporary, path))
        .doing(|| format!("cannot write {}", path.display()))
}

/// Writes a file that is accessible only to its owner, without waiting for the disk.
pub(super) fn write_private_temporary_file(path: &Path, bytes: &[u8]) -> Outcome {
    let file = File::options().write(true).create(true).truncate(true).mode(0o600).open(path);
    file.and_then(|mut file| file.write_all(bytes)).doing(|| format!("cannot write {}", path.display()))
}

fn replace(path: &Path, bytes: &[u8], is_private: bool) -> Outcome {
    let mode = if is_private { 0o600 } else { 0o666 };
    let mut temporary = path.as_os_str().to_owned();
    temporary.push(".tmp");
    let write = || {
        let _ = fs::remove_file(&temporary);
        let mut file = File::options().write(true).create_new(true).mode(mode).open(&temporary)?;
        // Its owner may have restricted access to the file.
        if !is_private && let Ok(old) = path.metadata() {
            file.set_permissions(old.permissions())?;
        }
        file.write_all(bytes)?;
        file.sync_all()?;
        fs::rename(&temporary, path)?;
        File::open(path.with_file_name("."))?.sync_all()
    };
    write().doing(|| format!("cannot write {}", path.display()))
}
