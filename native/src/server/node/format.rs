//! Formats a node's directories durably.

use std::{collections::BTreeMap, fs, path::Path};

use lab_common::id::Uuid;
use lab_protocol::{config::NodeConfig, wire::metadata_records::UserScramCredentialRecord};
use lab_server::node;
use lab_storage::disk::SyncTarget;

use super::restrict_to_owner;
use crate::base::{
    disk::FileDisk,
    failure::{Outcome, While},
    properties::ServerConfig,
    random::random_u64,
};

/// Writes `meta.properties` and the bootstrap metadata records into the node's metadata directory, and formats those of
/// its other log directories that are not formatted yet.
///
/// The levels in `features` replace the default levels of those features, and the
/// cluster starts with the SCRAM `credentials`.
pub(crate) fn format_with(
    config: &ServerConfig,
    cluster_id: &str,
    features: &BTreeMap<String, i16>,
    credentials: &[UserScramCredentialRecord],
) -> Outcome<node::MetaProperties> {
    format_with_voters(config, cluster_id, features, credentials, &[])
}

/// Like [`format_with`]. Unless `voters` is empty, they are the initial voters of a dynamic quorum (KIP-853).
pub(crate) fn format_with_voters(
    config: &ServerConfig,
    cluster_id: &str,
    features: &BTreeMap<String, i16>,
    credentials: &[UserScramCredentialRecord],
    voters: &[lab_server::raft::VoterNode],
) -> Outcome<node::MetaProperties> {
    let mut disk = open_checked(config)?;
    // A formatted directory is rejected below, and must stay unchanged.
    if !credentials.is_empty() && !config.data_dir.join(node::META_PROPERTIES).exists() {
        restrict_to_owner(&config.data_dir);
    }
    let node = for_cluster(config, cluster_id);
    let records = credentials.iter().cloned().map(Into::into).collect();
    let meta = node::format_with_voters(&mut disk, &node, features, records, voters);
    let meta = meta.doing(|| config.data_dir.display().to_string())?;
    if !voters.is_empty() {
        let synced = disk.sync_handle(&SyncTarget::Path(node::initial_voters_path())).run();
        synced.doing(|| format!("cannot sync {}", config.data_dir.display()))?;
    }
    config.all_dirs().iter().filter(|dir| dir.is_dir()).try_for_each(|dir| sync(dir))?;
    Ok(meta)
}

/// Formats the log directories that were added to a formatted node, or replaced. Returns their paths and IDs.
pub(crate) fn format_new_dirs(config: &ServerConfig, cluster_id: &str) -> Outcome<Vec<(String, Uuid)>> {
    let formatted = node::format_log_dirs(&mut open_checked(config)?, &for_cluster(config, cluster_id));
    let formatted = formatted.doing(|| format!("cannot format node {}", config.node.node_id))?;
    formatted.iter().try_for_each(|(dir, _)| sync(dir.as_ref()))?;
    Ok(formatted)
}

/// Opens the node's disk for a format, unless that would start the cluster without its metadata.
fn open_checked(config: &ServerConfig) -> Outcome<FileDisk> {
    if config.all_dirs().iter().any(|dir| !dir.join(node::META_PROPERTIES).exists()) {
        super::check_quorum(std::slice::from_ref(config))?;
    }
    open_disk(config)
}

pub(super) fn open_disk(config: &ServerConfig) -> Outcome<FileDisk> {
    let root = &config.data_dir;
    fs::create_dir_all(root).doing(|| format!("cannot use the data directory {}", root.display()))?;
    Ok(FileDisk::of_node(root, &config.node))
}

fn for_cluster(config: &ServerConfig, cluster_id: &str) -> NodeConfig {
    NodeConfig { cluster_id: cluster_id.to_owned(), seed: random_u64(), ..config.node.clone() }
}

/// Syncs `dir`, so that the renames in it survive a power loss, and its ancestors, because it may be new itself.
fn sync(dir: &Path) -> Outcome {
    let syncing = || format!("cannot sync {}", dir.display());
    fs::File::open(dir).and_then(|dir| dir.sync_all()).doing(syncing)?;
    for parent in dir.canonicalize().doing(syncing)?.ancestors().skip(1) {
        // An ancestor that cannot be opened or synced was not created by this process.
        let _ = fs::File::open(parent).and_then(|dir| dir.sync_all());
    }
    Ok(())
}
