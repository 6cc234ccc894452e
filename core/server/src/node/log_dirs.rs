//! Formats and checks the log directories besides the one that holds the metadata log (KIP-858; Kafka:
//! `KafkaRaftServer.initializeLogDirs`, `MetaPropertiesEnsemble.verify`).

use lab_common::{hash::child_seed, id::Uuid};
use lab_protocol::config::NodeConfig;
use lab_storage::{
    disk::{Disk, DiskError, mount},
    disposal,
};

use super::{META_PROPERTIES, MetaProperties, StartError};
use crate::{broker, controller};

/// Returns the path prefix on the node's disk and the absolute path of each entry of `log.dirs`.
pub fn log_dirs(config: &NodeConfig) -> Vec<(String, &str)> {
    if config.log_dirs.is_empty() {
        return vec![(String::new(), &config.log_dir)];
    }
    let prefix = |at, path: &String| if *path == config.log_dir { String::new() } else { mount(at + 1) };
    config.log_dirs.iter().enumerate().map(|(at, path)| (prefix(at, path), path.as_str())).collect()
}

fn mounted(config: &NodeConfig) -> impl Iterator<Item = (String, &str)> {
    log_dirs(config).into_iter().filter(|(mount, _)| !mount.is_empty())
}

/// Formats the mounted log directories that have no `meta.properties`, with IDs generated from `config.seed`. Returns
/// their paths and IDs. Writes nothing if a directory belongs to another node.
pub fn format_log_dirs(disk: &mut dyn Disk, config: &NodeConfig) -> Result<Vec<(String, Uuid)>, StartError> {
    let mut unformatted = Vec::new();
    for (at, (mount, path)) in mounted(config).enumerate() {
        match read_identity(disk, &mount) {
            Ok(meta) => check_owner(&meta, path, config)?,
            Err(DiskError::NotFound(_)) => unformatted.push((at, mount, path)),
            // As in Kafka, the node starts with this directory offline.
            Err(_) => {}
        }
    }
    let format = |(at, mount, path): (usize, String, &str)| {
        let seed = child_seed(child_seed(config.seed, config.node_id.0 as u64), at as u64);
        let directory_id = Uuid::random(&mut fastrand::Rng::with_seed(seed));
        let meta =
            MetaProperties { cluster_id: config.cluster_id.clone(), node_id: config.node_id.to_string(), directory_id };
        let written = disposal::write_file(disk, &format!("{mount}{META_PROPERTIES}"), meta.text().as_bytes(), true);
        written.or_else(|error| rejected(path, format!("cannot be formatted: {error}")))?;
        Ok((path.to_owned(), directory_id))
    };
    unformatted.into_iter().map(format).collect()
}

/// Checks that each mounted log directory is formatted for this node, or else cannot be read and will be offline.
pub(super) fn check(disk: &dyn Disk, config: &NodeConfig) -> Result<(), StartError> {
    let mut seen = vec![(config.directory_id, config.log_dir.as_str())];
    for (mount, path) in mounted(config) {
        let meta = match read_identity(disk, &mount) {
            Ok(meta) => meta,
            Err(DiskError::NotFound(_)) => {
                let why = "is not formatted (it has no meta.properties). If its disk is not mounted, mount it. If it \
                           is new, run `kafka-lab format --config FILE --ignore-formatted`";
                return rejected(path, why.into());
            }
            Err(_) => continue,
        };
        check_owner(&meta, path, config)?;
        if let Some((id, other)) = seen.iter().find(|(id, _)| *id == meta.directory_id) {
            return rejected(path, format!("has the same directory.id {id} as {other}. Remove one from log.dirs"));
        }
        seen.push((meta.directory_id, path));
        // Starting with an empty metadata log would make a controller forget its votes and records.
        let has_log = |name: &&str| disk.list(&format!("{mount}{name}")).is_ok_and(|files| !files.is_empty());
        if let Some(name) = [controller::METADATA_DIR, broker::METADATA_DIR].into_iter().find(has_log) {
            let why = format!(
                "holds the metadata log {name}, which is configured to be in {}. List that directory first in \
                 log.dirs, or set metadata.log.dir to it",
                config.log_dir
            );
            return rejected(path, why);
        }
    }
    Ok(())
}

/// Reads the `meta.properties` of the directory at `mount`.
pub(crate) fn read_identity(disk: &dyn Disk, mount: &str) -> Result<MetaProperties, DiskError> {
    let bytes = disk.read(&format!("{mount}{META_PROPERTIES}"))?;
    MetaProperties::parse(&String::from_utf8_lossy(&bytes))
        .map_err(|what| DiskError::Broken(format!("{META_PROPERTIES} cannot be read: {what}")))
}

fn check_owner(meta: &MetaProperties, path: &str, config: &NodeConfig) -> Result<(), StartError> {
    let MetaProperties { cluster_id, node_id, .. } = meta;
    if *cluster_id == config.cluster_id && *node_id == config.node_id.to_string() {
        return Ok(());
    }
    let why = format!(
        "belongs to node {node_id} of cluster {cluster_id}, but this is node {} of cluster {}. Remove it from log.dirs",
        config.node_id, config.cluster_id
    );
    rejected(path, why)
}

fn rejected(path: &str, why: String) -> Result<(), StartError> {
    Err(StartError::LogDir { path: path.into(), why })
}
