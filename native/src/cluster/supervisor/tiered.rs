//! The settings of `--tiered`, which gives a local cluster a remote tier in its own directory (KIP-405).

use std::{fs, io, path::Path};

use super::{
    configs,
    layout::{self, ClusterFile},
};
use crate::base::{
    properties,
    remote::{CLASS, ENABLE, LOCAL_CLASS, LOCAL_ROOT},
};

/// The directory of the store, within the cluster's directory.
const DIRECTORY: &str = "remote-storage";

/// Returns the settings that enable tiered storage, followed by the user's `config`. A key that
/// `config` or the cluster in `existing` already sets keeps its value.
pub(crate) fn settings(config: &[(String, String)], existing: Option<&Path>) -> Vec<(String, String)> {
    let stored = existing.and_then(|dir| stored_settings(&layout::read(dir).ok()??)).unwrap_or_default();
    let is_set = |key: &str| config.iter().chain(&stored).any(|(set, _)| set == key);
    let mut settings = vec![
        // With Kafka's intervals of 30 s and 5 min, an experiment would seem to do nothing.
        ("remote.log.manager.task.interval.ms", "1000".to_owned()),
        ("log.retention.check.interval.ms", "1000".to_owned()),
        ("rlmm.config.remote.log.metadata.topic.num.partitions", "1".to_owned()),
    ];
    if !is_set(CLASS) {
        // The path is relative to a node's directory, so that the cluster can be copied or moved.
        settings.extend([(CLASS, LOCAL_CLASS.to_owned()), ("rsm.config.dir", format!("../{DIRECTORY}"))]);
    }
    settings.retain(|(key, _)| !is_set(key));
    settings.push((ENABLE, "true".to_owned()));
    settings.into_iter().map(|(key, value)| (key.to_owned(), value)).chain(config.iter().cloned()).collect()
}

/// Whether the brokers of `cluster` have tiered storage.
pub(super) fn is_enabled(cluster: &ClusterFile) -> bool {
    let enables = |(key, value): &(String, String)| key == ENABLE && value.trim().eq_ignore_ascii_case("true");
    stored_settings(cluster).is_some_and(|settings| settings.iter().any(enables))
}

/// Returns the `server.properties` of the first broker of `cluster` that has one, or else of a controller.
fn stored_settings(cluster: &ClusterFile) -> Option<Vec<(String, String)>> {
    let text = cluster.brokers().chain(&cluster.nodes).find_map(|entry| configs::stored_text(entry).ok())?;
    properties::load(&text).ok()
}

/// Deletes the store that `--tiered` created in the cluster directory `dir`, if any. Follows no symbolic link.
pub(super) fn remove_store(dir: &Path) -> io::Result<()> {
    let (store, objects) = (dir.join(DIRECTORY), dir.join(DIRECTORY).join(LOCAL_ROOT));
    if [&store, &objects].iter().all(|path| path.symlink_metadata().is_ok_and(|found| found.is_dir())) {
        fs::remove_dir_all(objects)?;
        // It stays if the user has put anything else there.
        let _ = fs::remove_dir(store);
    }
    Ok(())
}
