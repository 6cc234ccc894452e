//! The directories in which a cluster keeps records that it no longer serves: those that a node has set aside, and the
//! contents of failed disks.

use std::{
    fmt, fs,
    path::{Path, PathBuf},
};

use lab_common::printable::printable;
use lab_server::set_aside::{NOTE_FILE, Note};
use lab_storage::disposal::STRAY_SUFFIX;
use serde::Serialize;

use crate::server::node::config::{is_data_name, node_id_of};

#[derive(Debug, Serialize)]
pub(crate) struct SetAside {
    node: u32,
    path: String,
    bytes: u64,
    /// Why the node set it aside, if it has left a note.
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<String>,
}

impl SetAside {
    fn at(node: u32, path: &Path) -> Self {
        let note = fs::read(path.join(NOTE_FILE)).ok().and_then(|json| serde_json::from_slice::<Note>(&json).ok());
        Self { node, path: path.display().to_string(), bytes: size(path), reason: note.map(|note| note.reason) }
    }

    /// Whether a broker compares its records with the topics'. It cannot read a failed disk.
    pub(crate) fn is_counted(&self) -> bool {
        self.path.ends_with(STRAY_SUFFIX)
    }
}

impl fmt::Display for SetAside {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "set aside: {} ({})", printable(&self.path), indicatif::HumanBytes(self.bytes))
    }
}

/// Returns what is set aside in the cluster directory `dir`, whether the cluster is running or not.
pub(crate) fn find(dir: &Path) -> Vec<SetAside> {
    let mut found = Vec::new();
    for node_dir in entries(dir) {
        let Some(node) = node_id_of(&node_dir) else { continue };
        let mut paths = Vec::new();
        for disk in entries(&node_dir).into_iter().filter(|path| path.file_stem().is_some_and(is_data_name)) {
            match disk.extension() {
                None => {
                    paths.extend(entries(&disk).into_iter().filter(|it| it.to_string_lossy().ends_with(STRAY_SUFFIX)))
                }
                Some(ending) if ending.to_string_lossy().starts_with("failed-") => paths.push(disk),
                Some(_) => {}
            }
        }
        found.extend(paths.iter().map(|path| SetAside::at(node, path)));
    }
    found
}

fn entries(dir: &Path) -> Vec<PathBuf> {
    let mut paths: Vec<_> = fs::read_dir(dir).into_iter().flatten().flatten().map(|entry| entry.path()).collect();
    paths.sort();
    paths
}

fn size(path: &Path) -> u64 {
    match path.symlink_metadata() {
        Ok(found) if found.is_dir() => entries(path).iter().map(|path| size(path)).sum(),
        found => found.map_or(0, |file| file.len()),
    }
}
