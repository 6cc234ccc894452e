//! `up --fresh`: removes the cluster in a directory. It never follows a stored path or a symbolic link, and it works when
//! `cluster.json` is damaged or missing.

use std::{
    fs,
    path::{Path, PathBuf},
};

use super::{
    configs, credentials,
    files::read_properties,
    layout::{self, CLUSTER_FILE, CONFIG_FILE, Layout},
    tiered,
};
use crate::{
    base::failure::{Outcome, While},
    server::node::{
        DirLock,
        config::{DATA, is_made_by_up, node_id_of},
    },
};

/// The files of an existing cluster, which `kafka-lab up --fresh` deletes before it creates a new one.
#[derive(Debug)]
pub(crate) struct OldCluster {
    dir: PathBuf,
    /// The cluster ID, or `None` if `cluster.json` cannot be read.
    pub(crate) cluster_id: Option<String>,
    /// Whether the cluster was created with `--secure`.
    pub(crate) is_secured: bool,
    node_dirs: Vec<PathBuf>,
}

impl OldCluster {
    /// Finds the files of the cluster in `dir`. Returns `None` if the directory holds no cluster.
    pub(crate) fn find(dir: &Path) -> Option<Self> {
        if let Ok(Some(file)) = layout::read(dir) {
            let ids = file.nodes.iter().map(|node| node.id).chain(file.removed);
            let node_dirs = ids.map(|id| layout::node_dir(dir, id)).collect();
            return Some(Self {
                dir: dir.to_owned(),
                cluster_id: Some(file.cluster_id),
                is_secured: file.secure,
                node_dirs,
            });
        }
        let has_file = dir.join(CLUSTER_FILE).symlink_metadata().is_ok();
        // Without a list of nodes, a name alone is not enough evidence to delete a directory.
        let is_node_dir = |path: &PathBuf| match read_properties(&path.join(CONFIG_FILE)) {
            Ok(text) if is_made_by_up(&text) => true,
            config => has_file && config.is_ok() && path.join(DATA).exists(),
        };
        let paths = fs::read_dir(dir).ok()?.flatten().map(|entry| entry.path());
        let node_dirs: Vec<_> = paths.filter(|path| node_id_of(path).is_some()).filter(is_node_dir).collect();
        let is_secured = credentials::is_generated(&dir.join(credentials::DIRECTORY));
        (has_file || !node_dirs.is_empty()).then(|| Self {
            dir: dir.to_owned(),
            cluster_id: None,
            is_secured,
            node_dirs,
        })
    }

    /// Deletes the node directories, the remote tier, the generated credentials and `cluster.json`. Fails without
    /// deleting anything if the cluster or one of its nodes is running.
    pub(crate) fn remove(self) -> Outcome {
        let _cluster_lock = Layout::lock_for_removal(&self.dir)?;
        let mut node_locks = Vec::new();
        for node_dir in &self.node_dirs {
            // The target of a link is not removed, so it does not matter whether it is in use.
            let (data, lock) = (node_dir.join(DATA), node_dir.join(DATA).join(".lock"));
            if ![node_dir, &data, &lock].iter().any(|path| path.is_symlink()) {
                node_locks.push(DirLock::take_existing(&data)?);
            }
        }
        tiered::remove_store(&self.dir).doing(|| format!("cannot remove the remote tier in {}", self.dir.display()))?;
        // `cluster.json` goes last, so that an interrupted removal can be repeated.
        let credentials = Some(self.dir.join(credentials::DIRECTORY)).filter(|dir| credentials::is_generated(dir));
        let copies: Vec<_> = self.node_dirs.iter().map(|dir| configs::copy_path(dir)).collect();
        for path in copies.iter().chain(&self.node_dirs).chain(&credentials).chain([&self.dir.join(CLUSTER_FILE)]) {
            let removed = match path.symlink_metadata() {
                Ok(found) if found.is_dir() => fs::remove_dir_all(path),
                Ok(_) => fs::remove_file(path),
                Err(_) => Ok(()),
            };
            removed.doing(|| format!("cannot remove {}", path.display()))?;
        }
        Ok(())
    }
}
