//! Formats a node's data directory, and prevents startup on a directory that belongs to another node or cluster (Kafka:
//! `StorageTool`, `Formatter`, `MetaPropertiesEnsemble`, `BootstrapDirectory`).

mod log_dirs;

use std::{collections::BTreeMap, fmt::Write};

use bytes::Bytes;
use lab_common::id::{NodeId, Uuid};
use lab_protocol::{
    config::NodeConfig,
    features::default_levels,
    wire::{
        batch::{BatchBuilder, ControlType, batches},
        control_records::{SnapshotFooterRecord, SnapshotHeaderRecord},
        message::Message,
        metadata_records::{FeatureLevelRecord, UserScramCredentialRecord},
    },
};
use lab_storage::{
    disk::{Disk, DiskError},
    disposal,
};
use thiserror::Error;

pub(crate) use self::log_dirs::read_identity;
pub use self::log_dirs::{format_log_dirs, log_dirs};
use crate::{
    controller::METADATA_DIR,
    metadata::{configs, record::MetadataRecord},
    raft::{
        VoterNode,
        snapshot::{self, SnapshotKey},
    },
};
pub use crate::{metadata::features::METADATA_VERSION_LEVEL, security::validate as validate_security};

pub const META_PROPERTIES: &str = "meta.properties";
pub const BOOTSTRAP_CHECKPOINT: &str = "bootstrap.checkpoint";

/// The reason that a node cannot start. Each message names the cause and the next step.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum StartError {
    #[error(
        "the data directory is not formatted (it has no {META_PROPERTIES}). Run `kafka-lab format --config FILE` on it \
         first, with the --cluster-id of the other nodes if there are any"
    )]
    NotFormatted,
    #[error(
        "the data directory is already formatted for node {node} of cluster {cluster_id}. \
         Start the node as it is, or choose an empty directory"
    )]
    AlreadyFormatted { node: String, cluster_id: String },
    #[error(
        "the data directory belongs to cluster {found}, but this node is configured for cluster {wanted}. \
         Use a directory of this node's cluster, or set the cluster id to {found}"
    )]
    WrongCluster { found: String, wanted: String },
    #[error(
        "the data directory belongs to node {found}, but this node is configured as node.id={wanted}. \
         Use this node's own directory, or set node.id={found}"
    )]
    WrongNode { found: String, wanted: NodeId },
    #[error(
        "{META_PROPERTIES} cannot be read: {what}. Restore the file, or format an empty directory and let the node replicate"
    )]
    BadMetaProperties { what: String },
    #[error("configuration {key}={value} is not allowed: {why}")]
    BadConfig { key: String, value: String, why: String },
    #[error("{file} is damaged: {what}. Restore it from a backup. {}", without_backup(.file))]
    Damaged { file: String, what: String },
    #[error("disk: {0}. Free or repair the disk and start again")]
    Disk(#[from] DiskError),
    /// The only voter lacks metadata that it has committed. The message names the remedies.
    #[error("{0}")]
    MetadataLost(String),
    /// The security settings are invalid. The message holds no secret.
    #[error("{0}")]
    Security(String),
    /// One of several log directories prevents the start.
    #[error("log directory {path} {why}")]
    LogDir { path: String, why: String },
}

/// Returns the remedy for a damaged `file` that has no backup.
fn without_backup(file: &str) -> &'static str {
    if file == BOOTSTRAP_CHECKPOINT {
        "If the cluster has run before, you can instead move the file away"
    } else {
        "If the other controllers are intact, you can instead move this node's metadata log directory away, and the \
         node fetches it from them"
    }
}

/// The contents of the `meta.properties` file, which records the cluster and node that a data directory belongs to, and
/// the directory's own id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MetaProperties {
    pub cluster_id: String,
    pub node_id: String,
    pub directory_id: Uuid,
}

impl MetaProperties {
    /// Parses the text of a `meta.properties` file, with its keys in any order. Returns an error message if a key is
    /// missing or invalid, or if the file's version is not 1 (KRaft).
    pub fn parse(text: &str) -> Result<Self, String> {
        let value = |key: &str| {
            let lines = text.lines().map(str::trim).filter(|l| !l.starts_with(['#', '!']));
            let mut pairs = lines.filter_map(|l| l.split_once('='));
            pairs.find(|(k, _)| k.trim() == key).map(|(_, v)| v.trim().replace('\\', ""))
        };
        let need = |key: &str| value(key).ok_or_else(|| format!("it has no {key}"));
        let version = need("version")?;
        if version != "1" {
            return Err(format!("it has version {version}, and only version 1 (KRaft) is supported"));
        }
        let directory = need("directory.id")?;
        let directory_id =
            Uuid::parse(&directory).ok_or_else(|| format!("directory.id {directory} is not a Kafka UUID"))?;
        Ok(Self { cluster_id: need("cluster.id")?, node_id: need("node.id")?, directory_id })
    }

    pub fn text(&self) -> String {
        let mut text = String::from("#\n");
        let _ = writeln!(text, "node.id={}", self.node_id);
        let _ = writeln!(text, "directory.id={}", self.directory_id);
        let _ = writeln!(text, "version=1");
        let _ = writeln!(text, "cluster.id={}", self.cluster_id);
        text
    }

    /// Reads `meta.properties`. Returns `None` if the directory is not formatted.
    pub fn read(disk: &dyn Disk) -> Result<Option<Self>, StartError> {
        let bytes = match disk.read(META_PROPERTIES) {
            Ok(bytes) => bytes,
            Err(DiskError::NotFound(_)) => return Ok(None),
            Err(error) => return Err(error.into()),
        };
        let bad = |what: String| StartError::BadMetaProperties { what };
        let text = std::str::from_utf8(&bytes).map_err(|_| bad("it is not text".into()))?;
        Self::parse(text).map(Some).map_err(bad)
    }
}

/// Formats a node's data directory: writes the bootstrap checkpoint (the initial feature levels) and then
/// `meta.properties`, whose contents it returns. Fails if the directory is already formatted.
///
/// If `config` has no directory id, one is generated from `config.seed`.
pub fn format(disk: &mut dyn Disk, config: &NodeConfig) -> Result<MetaProperties, StartError> {
    format_with(disk, config, &BTreeMap::new())
}

/// Like [`format()`], but the levels in `features` replace the default levels of those features. A feature at level 0
/// has no record (Kafka: `BootstrapMetadata.fromVersions`).
pub(crate) fn format_with(
    disk: &mut dyn Disk,
    config: &NodeConfig,
    features: &BTreeMap<String, i16>,
) -> Result<MetaProperties, StartError> {
    format_with_credentials(disk, config, features, &[])
}

/// Like [`format_with`], and the new cluster starts with these SCRAM credentials (KIP-900).
pub fn format_with_credentials(
    disk: &mut dyn Disk,
    config: &NodeConfig,
    features: &BTreeMap<String, i16>,
    credentials: &[UserScramCredentialRecord],
) -> Result<MetaProperties, StartError> {
    let records = credentials.iter().cloned().map(MetadataRecord::from).collect();
    format_with_records(disk, config, features, records)
}

/// Like [`format_with`], and the new cluster starts with the `initial` records, such as credentials, ACLs and quotas.
pub fn format_with_records(
    disk: &mut dyn Disk,
    config: &NodeConfig,
    features: &BTreeMap<String, i16>,
    initial: Vec<MetadataRecord>,
) -> Result<MetaProperties, StartError> {
    format_with_voters(disk, config, features, initial, &[])
}

/// Like [`format_with_records`]. Unless `voters` is empty, the new cluster has a dynamic quorum with these initial
/// voters (KIP-853). If this node is one of them, its directory gets the id that is listed for it.
pub fn format_with_voters(
    disk: &mut dyn Disk,
    config: &NodeConfig,
    features: &BTreeMap<String, i16>,
    initial: Vec<MetadataRecord>,
    voters: &[VoterNode],
) -> Result<MetaProperties, StartError> {
    if let Some(there) = MetaProperties::read(disk)? {
        return Err(StartError::AlreadyFormatted { node: there.node_id, cluster_id: there.cluster_id });
    }
    check_config(config)?;
    let mut rng = fastrand::Rng::with_seed(config.seed ^ (config.node_id.0 as u64).rotate_left(32));
    let directory_id = if config.directory_id.is_zero() { Uuid::random(&mut rng) } else { config.directory_id };
    let listed = voters.iter().find(|voter| voter.key.id == config.node_id);
    let directory_id = listed.map_or(directory_id, |voter| voter.key.directory_id);
    let meta =
        MetaProperties { cluster_id: config.cluster_id.clone(), node_id: config.node_id.to_string(), directory_id };
    let mut records =
        default_features(features.get(configs::METADATA_VERSION).copied().unwrap_or(METADATA_VERSION_LEVEL));
    // `metadata.version` stays first. `kraft.version` is stored with the voters.
    let has_record = |name: &str| name != configs::METADATA_VERSION && name != configs::KRAFT_VERSION;
    for (name, &feature_level) in features.iter().filter(|(name, _)| has_record(name)) {
        records.retain(|record| !matches!(record, MetadataRecord::FeatureLevel(default) if default.name == *name));
        records.extend((feature_level > 0).then(|| FeatureLevelRecord { name: name.clone(), feature_level }.into()));
    }
    records.extend(initial);
    format_log_dirs(disk, config)?;
    disposal::write_file(disk, BOOTSTRAP_CHECKPOINT, &bootstrap_checkpoint(&records), true)?;
    if !voters.is_empty() {
        disposal::write_file(disk, &initial_voters_path(), &snapshot::encode_with_voters(0, 0, voters, &[]), true)?;
    }
    disposal::write_file(disk, META_PROPERTIES, meta.text().as_bytes(), true)?;
    Ok(meta)
}

/// Returns the path of the checkpoint that holds the initial voters of a dynamic quorum.
pub fn initial_voters_path() -> String {
    format!("{METADATA_DIR}/{}", SnapshotKey::BOOTSTRAP.file_name())
}

/// Checks that the data directory is formatted for this node and cluster. Copies the directory id from
/// `meta.properties` into `config`, and also the cluster id if `config` has none.
pub fn check_formatted(disk: &dyn Disk, config: &mut NodeConfig) -> Result<(), StartError> {
    let meta = MetaProperties::read(disk)?.ok_or(StartError::NotFormatted)?;
    if config.cluster_id.is_empty() {
        config.cluster_id.clone_from(&meta.cluster_id);
    }
    if meta.cluster_id != config.cluster_id {
        return Err(StartError::WrongCluster { found: meta.cluster_id, wanted: config.cluster_id.clone() });
    }
    if meta.node_id != config.node_id.to_string() {
        return Err(StartError::WrongNode { found: meta.node_id, wanted: config.node_id });
    }
    config.directory_id = meta.directory_id;
    log_dirs::check(disk, config)
}

fn check_config(config: &NodeConfig) -> Result<(), StartError> {
    let bad =
        |key: &str, value: String, why: &str| Err(StartError::BadConfig { key: key.into(), value, why: why.into() });
    if config.cluster_id.is_empty() {
        return bad("cluster.id", String::new(), "a cluster needs an id; any text of letters, digits, - and _ will do");
    }
    if config.node_id.0 < 0 {
        return bad("node.id", config.node_id.to_string(), "it must be 0 or more");
    }
    Ok(())
}

/// Returns the `FeatureLevelRecord`s with which a new cluster starts, at Kafka 4.4's levels.
pub(crate) fn bootstrap_records() -> Vec<MetadataRecord> {
    default_features(METADATA_VERSION_LEVEL)
}

/// Returns the records for this level of `metadata.version`, and for the levels of the other features that go with it.
fn default_features(metadata_version: i16) -> Vec<MetadataRecord> {
    let others = default_levels(metadata_version).into_iter().filter(|(name, _)| *name != configs::KRAFT_VERSION);
    let record = |(name, feature_level): (&str, i16)| FeatureLevelRecord { name: name.into(), feature_level }.into();
    [(configs::METADATA_VERSION, metadata_version)].into_iter().chain(others).map(record).collect()
}

/// Encodes the bootstrap checkpoint in snapshot format: a header, `records` and a footer (Kafka: `BatchFileWriter`).
fn bootstrap_checkpoint(records: &[MetadataRecord]) -> Bytes {
    let control = |kind: ControlType, value: Bytes, offset: i64| {
        let mut batch = BatchBuilder::new().control().at(offset, 0);
        batch.push(0, Some(&kind.key()), Some(&value), &[]);
        batch.build()
    };
    let encoded = "both records are at their only version";
    let header = SnapshotHeaderRecord::default().to_bytes(0).expect(encoded);
    let footer = SnapshotFooterRecord::default().to_bytes(0).expect(encoded);
    let mut data = BatchBuilder::new().at(1, 0);
    for record in records {
        data.push(0, None, Some(&record.encode()), &[]);
    }
    let mut file = control(ControlType::SnapshotHeader, header, 0).to_vec();
    file.extend_from_slice(&data.build());
    file.extend_from_slice(&control(ControlType::SnapshotFooter, footer, 1 + records.len() as i64));
    file.into()
}

/// Returns the metadata records that initialize a new cluster. They are in `bootstrap.checkpoint`, or, if Kafka 4.4
/// formatted the directory, in the checkpoint at offset 0. With neither, returns the defaults from
/// [`bootstrap_records`], as Kafka does (`BootstrapMetadata.fromDirectory`).
pub(crate) fn read_bootstrap(disk: &dyn Disk) -> Result<Vec<MetadataRecord>, StartError> {
    for file in [BOOTSTRAP_CHECKPOINT, &initial_voters_path()] {
        match disk.read(file) {
            Ok(bytes) => {
                let records = decode_bootstrap(file, &bytes)?;
                if !records.is_empty() {
                    return Ok(records);
                }
            }
            Err(DiskError::NotFound(_)) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(bootstrap_records())
}

fn decode_bootstrap(file: &str, bytes: &Bytes) -> Result<Vec<MetadataRecord>, StartError> {
    let damaged = |what: String| StartError::Damaged { file: file.into(), what };
    let mut records = Vec::new();
    for batch in batches(bytes) {
        let batch = batch.map_err(|e| damaged(e.to_string()))?;
        batch.check_crc().map_err(|e| damaged(e.to_string()))?;
        if batch.header.is_control() {
            continue;
        }
        for record in batch.records() {
            let record = record.map_err(|e| damaged(e.to_string()))?;
            let value = record.value.ok_or_else(|| damaged("a record has no value".into()))?;
            records.push(MetadataRecord::decode(&value).map_err(|e| damaged(e.to_string()))?);
        }
    }
    Ok(records)
}

#[cfg(test)]
mod tests {
    use lab_storage::disk::MemDisk;

    use super::*;

    fn config() -> NodeConfig {
        NodeConfig { cluster_id: "lab".into(), node_id: NodeId(101), seed: 5, ..Default::default() }
    }

    #[test]
    fn a_formatted_folder_knows_its_owner() {
        let mut disk = MemDisk::default();
        let mut mine = config();
        assert_eq!(check_formatted(&disk, &mut mine), Err(StartError::NotFormatted));
        let meta = format(&mut disk, &mine).unwrap();
        assert_eq!(check_formatted(&disk, &mut mine), Ok(()));
        assert_eq!(mine.directory_id, meta.directory_id);
        assert!(!meta.directory_id.is_zero());
        assert!(matches!(format(&mut disk, &mine), Err(StartError::AlreadyFormatted { .. })));

        let mut other = NodeConfig { cluster_id: "other".into(), ..config() };
        let error = check_formatted(&disk, &mut other).unwrap_err().to_string();
        assert!(error.contains("cluster lab") && error.contains("cluster other"), "{error}");
        let mut other = NodeConfig { node_id: NodeId(102), ..config() };
        let error = check_formatted(&disk, &mut other).unwrap_err().to_string();
        assert!(error.contains("node 101") && error.contains("node.id=102"), "{error}");

        assert_eq!(read_bootstrap(&disk), Ok(bootstrap_records()));
        disk.replace(META_PROPERTIES, b"version=0\n", false).unwrap();
        assert!(matches!(check_formatted(&disk, &mut mine), Err(StartError::BadMetaProperties { .. })));
        disk.replace(BOOTSTRAP_CHECKPOINT, &[7; 80], false).unwrap();
        assert!(matches!(read_bootstrap(&disk), Err(StartError::Damaged { .. })));
    }

    /// Checks that a `meta.properties` file written by `kafka-storage format` of Kafka 4.3.1 can be parsed.
    #[test]
    fn kafkas_own_file_is_read() {
        let text = "#\n#Sat Nov 21 08:52:35 UTC 2026\nnode.id=1\ndirectory.id=T8NU0swS8KGDkArwk9_g0Q\nversion=1\n\
                    cluster.id=6o5GeV_nRLmwA5jC7qxJ5g\n";
        let meta = MetaProperties::parse(text).unwrap();
        assert_eq!((meta.node_id.as_str(), meta.cluster_id.as_str()), ("1", "6o5GeV_nRLmwA5jC7qxJ5g"));
        assert_eq!(meta.directory_id.to_string(), "T8NU0swS8KGDkArwk9_g0Q");
        assert_eq!(MetaProperties::parse(&meta.text()), Ok(meta));
    }
}
