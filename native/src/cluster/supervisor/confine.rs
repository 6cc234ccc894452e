//! Keeps a cluster inside its directory: a copy must never write to the files of the original.
//!
//! The one exception is `node-ID/data`, which may be a symbolic link to another disk. The target then records which node
//! directory it belongs to, so that a copy of the link is detected.

use std::{
    ffi::OsString,
    fs,
    os::unix::{ffi::OsStringExt, fs::MetadataExt},
    path::{Path, PathBuf},
};

use super::{files::replace_file, layout::CLUSTER_FILE};
use crate::{
    base::{
        failure::{Failure, Outcome, While},
        properties::ServerConfig,
    },
    server::node::{
        config::{DATA, is_data_name, recorded_dir},
        meta_properties,
    },
};

/// The name of the marker file that records which node owns a data directory reached through a symbolic link. The file
/// is stored in the link's target, and contains the path of the owning node's directory.
const OWNER_FILE: &str = ".kafka-lab-owner";

/// Fails if `path` is a symbolic link. Call it before creating a file there, because opening a dangling link would
/// create the link's target, possibly outside the cluster directory.
pub(super) fn reject_link(path: &Path) -> Outcome {
    let Ok(target) = fs::read_link(path) else { return Ok(()) };
    Err(Failure::new(format!("{} is a symbolic link to {}", path.display(), target.display())).next(
        "A cluster writes only inside its own directory. Replace the link with a copy of its target, or remove it.",
    ))
}

/// Fails unless the node's log directories are `data`, and possibly `data-2` and so on, inside `node_dir`.
pub(super) fn check_log_dirs(node_dir: &Path, config: &ServerConfig) -> Outcome {
    let own = node_dir.join(DATA);
    let is_own = config.data_dir == own
        || config.data_dir.canonicalize().is_ok_and(|dir| own.canonicalize().is_ok_and(|own| own == dir));
    let parent = std::path::absolute(node_dir).ok();
    let is_foreign = |dir: &PathBuf| dir.parent() != parent.as_deref() || !dir.file_name().is_some_and(is_data_name);
    let other = config.all_dirs().into_iter().skip(1).find(is_foreign);
    let Some(dir) = (!is_own).then(|| config.data_dir.clone()).or(other) else { return Ok(()) };
    let (id, dir, own) = (config.node.node_id, dir.display(), own.display());
    Err(Failure::new(format!("log.dirs of node {id} is {dir}, but a cluster keeps the data of that node in {own}"))
        .next(format!(
            "Set log.dirs={DATA}, and move any existing data there. It may be a symbolic link to another disk."
        )))
}

/// Checks that no link in the node's directory, `node_dir`, lets the node modify files outside it. Fails if the
/// directory contains a hard-linked log segment or a symbolic link.
///
/// Two symbolic links are allowed. One is `server.properties`. The other is `data`, provided that no other node uses
/// its target and that the target is empty or formatted for `cluster_id`.
pub(super) fn check_links(node_dir: &Path, cluster_id: &str) -> Outcome {
    reject_link(node_dir)?;
    let data = node_dir.join(DATA);
    if data.is_symlink() {
        check_linked_data(node_dir, cluster_id)?;
    }
    let mut dirs = vec![node_dir.to_owned()];
    while let Some(dir) = dirs.pop() {
        for path in fs::read_dir(&dir).into_iter().flatten().flatten().map(|entry| entry.path()) {
            // The configuration file is only read, or replaced by a rename.
            if path != data && path != node_dir.join(super::layout::CONFIG_FILE) {
                reject_link(&path)?;
            }
            let Ok(metadata) = path.metadata() else { continue };
            if metadata.is_dir() {
                dirs.push(path);
            } else if metadata.nlink() > 1 && path.extension().is_some_and(|extension| extension == "log") {
                return Err(Failure::new(format!(
                    "{} is a hard link, so appending to it changes another file",
                    path.display()
                ))
                .next("Copy the cluster directory with `cp -r`, and start that copy."));
            }
        }
    }
    Ok(())
}

/// If the node's `data` directory is a symbolic link, marks the link's target as owned by this node. This stops a copy
/// of the cluster from using the same data. Call this after [`check_links`].
pub(super) fn claim_linked_data(node_dir: &Path) -> Outcome {
    let data = node_dir.join(DATA);
    if data.is_symlink() && owner(&data).as_deref() != Some(node_dir) {
        replace_file(&data.join(OWNER_FILE), node_dir.as_os_str().as_encoded_bytes())?;
    }
    Ok(())
}

/// Checks that a node can safely use the target of the symbolic link `node_dir/data` as its data directory. The target
/// must be empty or formatted for `cluster_id`, and no other node may use it.
fn check_linked_data(node_dir: &Path, cluster_id: &str) -> Outcome {
    let link = node_dir.join(DATA);
    let target = link.canonicalize().map_err(|error| {
        Failure::new(format!("cannot follow the symbolic link {}: {error}", link.display()))
            .next("Mount its target, or remove the link to start the node with an empty directory.")
    })?;
    let fail = |problem: String| {
        Err(Failure::new(format!("{} is a symbolic link to {}, which {problem}", link.display(), target.display()))
            .next("Replace the link with a copy of its target, or point it to an empty directory."))
    };
    let containing = target.parent().filter(|dir| dir.with_file_name(CLUSTER_FILE).exists()).map(Path::to_owned);
    let recorded = recorded_dir(node_dir).filter(|dir| dir.is_absolute());
    for other in [containing, owner(&target), recorded].into_iter().flatten() {
        let is_other = other.canonicalize().is_ok_and(|other| other != node_dir);
        if is_other && other.join(DATA).canonicalize().is_ok_and(|data| data == target) {
            return fail(format!("is the data directory of {}", other.display()));
        }
    }
    let entries = fs::read_dir(&target).doing(|| format!("cannot read {}", target.display()))?;
    let is_empty = entries.flatten().all(|entry| entry.file_name() == OWNER_FILE || entry.file_name() == "lost+found");
    if !is_empty && meta_properties(&target).is_none_or(|meta| meta.cluster_id != cluster_id) {
        return fail(format!("is neither empty nor a data directory of cluster {cluster_id}"));
    }
    Ok(())
}

fn owner(data_dir: &Path) -> Option<PathBuf> {
    fs::read(data_dir.join(OWNER_FILE)).ok().map(|path| OsString::from_vec(path).into())
}
