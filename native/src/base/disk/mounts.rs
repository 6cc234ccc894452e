//! The further log directories of a node, which appear in its [`FileDisk`] under path prefixes.

use std::{
    fs,
    io::{self, ErrorKind},
    path::{Path, PathBuf},
};

use bytes::Bytes;
use lab_protocol::config::NodeConfig;
use lab_server::node::log_dirs;
use lab_storage::disk::{DiskResult, mount_of};

use super::{FileDisk, disk_error, removals::is_removed};

impl FileDisk {
    /// Returns the disk of a node whose metadata log is in `root`. Creates no directory.
    pub(crate) fn of_node(root: &Path, config: &NodeConfig) -> Self {
        let mounts = log_dirs(config).into_iter().filter(|(mount, _)| !mount.is_empty());
        Self::with_mounts(root.into(), mounts.map(|(mount, path)| (mount, path.into())).collect())
    }

    /// Returns the relative path and content of every file on the disk, sorted by path. A node's recording stores this
    /// snapshot as the initial state for replay.
    pub(crate) fn image(&self) -> DiskResult<Vec<(String, Bytes)>> {
        let mut image = files_in(&self.root, "").map_err(disk_error)?;
        for (mount, dir) in &self.mounts {
            // A directory that cannot be read goes offline, and the recording has its errors.
            image.extend(files_in(dir, mount).unwrap_or_default());
        }
        image.sort();
        Ok(image)
    }

    /// Returns where `path` is in the file system.
    pub(super) fn locate(&self, path: &str) -> PathBuf {
        match self.mounts.iter().find(|(mount, _)| mount == mount_of(path)) {
            Some((mount, dir)) => dir.join(&path[mount.len()..]),
            None => self.root.join(path),
        }
    }
}

fn files_in(root: &Path, mount: &str) -> io::Result<Vec<(String, Bytes)>> {
    let (mut files, mut dirs) = (Vec::new(), vec![root.to_owned()]);
    while let Some(dir) = dirs.pop() {
        for entry in fs::read_dir(dir)? {
            let path = entry?.path();
            if is_removed(&path.file_name().unwrap_or_default().to_string_lossy()) {
                continue;
            }
            if path.is_dir() {
                dirs.push(path);
                continue;
            }
            let name = path.strip_prefix(root).expect("the path is under the root");
            match fs::read(&path) {
                // The other state machine of a combined node has just removed the file.
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                content => files.push((format!("{mount}{}", name.display()), content?.into())),
            }
        }
    }
    Ok(files)
}
