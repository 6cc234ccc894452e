//! `log.dirs`, `log.dir` and `metadata.log.dir`.

use std::path::{Path, PathBuf};

use lab_protocol::config::{NodeConfig, value};
use lab_server::{broker, controller};

use super::ServerConfig;

/// The default of `log.dir`.
pub(super) const DEFAULT: &str = "/tmp/kafka-logs";

/// Returns the directory of the metadata log and the log directories, as the settings have them. `get` looks up a key.
pub(super) fn written<'a>(get: impl Fn(&str) -> Option<&'a str>) -> (PathBuf, Vec<PathBuf>) {
    let listed = value::items(get("log.dirs").or_else(|| get("log.dir")).unwrap_or_default());
    let mut dirs: Vec<PathBuf> = listed.into_iter().filter(|dir| !dir.is_empty()).map(PathBuf::from).collect();
    if dirs.is_empty() {
        dirs.push(DEFAULT.into());
    }
    let metadata = get("metadata.log.dir").map(str::trim).filter(|dir| !dir.is_empty());
    (metadata.map_or_else(|| dirs[0].clone(), PathBuf::from), dirs)
}

/// Stores the directories in `node` as absolute paths, without repetitions.
pub(super) fn set(node: &mut NodeConfig, metadata: &Path, dirs: &[PathBuf]) {
    let absolute = |dir: &Path| {
        let dir = std::path::absolute(dir).unwrap_or_else(|_| dir.into());
        dir.components().collect::<PathBuf>().display().to_string()
    };
    node.log_dir = absolute(metadata);
    node.log_dirs.clear();
    for dir in dirs.iter().map(|dir| absolute(dir)) {
        if !node.log_dirs.contains(&dir) {
            node.log_dirs.push(dir);
        }
    }
    if node.log_dirs == [node.log_dir.clone()] {
        node.log_dirs.clear();
    }
}

impl ServerConfig {
    /// Returns the directory of the metadata log, followed by the other log directories.
    pub(crate) fn all_dirs(&self) -> Vec<PathBuf> {
        let others = self.node.log_dirs.iter().filter(|dir| **dir != self.node.log_dir).map(PathBuf::from);
        std::iter::once(self.data_dir.clone()).chain(others).collect()
    }

    /// Resolves relative directories against `base` instead of the working directory.
    pub(crate) fn resolve_dirs(&mut self, base: &Path) {
        let (metadata, dirs) = written(|key| self.node.properties.get(key).map(String::as_str));
        self.data_dir = base.join(metadata);
        set(&mut self.node, &self.data_dir, &dirs.iter().map(|dir| base.join(dir)).collect::<Vec<_>>());
    }

    /// Keeps using a metadata log in the only log directory, where releases that ignored `metadata.log.dir` put it.
    pub(crate) fn keep_old_metadata_dir(&mut self) {
        let [only] = self.node.log_dirs.as_slice() else { return };
        let name = if self.controller { controller::METADATA_DIR } else { broker::METADATA_DIR };
        let only = PathBuf::from(only);
        if only.join(name).exists() && !self.data_dir.join(name).exists() {
            let dir = only.display();
            self.warnings.push(format!("metadata.log.dir is ignored, because the metadata log is in {dir}"));
            set(&mut self.node, &only, std::slice::from_ref(&only));
            self.data_dir = only;
        }
    }
}
