//! A read-only summary of the cluster metadata in a data directory: the bootstrap checkpoint, or the latest snapshot and
//! the log after it. Opening the log as a node does would repair it, which is a write.

use std::{
    collections::BTreeMap,
    fs::{self, File},
    io::{BufReader, Read},
    path::{Path, PathBuf},
};

use bytes::Bytes;
use lab_common::{
    id::{NodeId, Uuid},
    sorted::SortedMap,
};
use lab_protocol::wire::{
    batch::{Batch, BatchHeader, ControlType, HEADER_LEN, batches},
    control_records::{KRaftVersionRecord, VotersRecord},
    message::Message,
    metadata_records::RegisterBrokerRecord,
};
use lab_server::{
    controller::METADATA_DIR,
    metadata::{configs, image::ResourceType, record::MetadataRecord},
    node::BOOTSTRAP_CHECKPOINT,
    raft::snapshot::{self, SnapshotKey},
};

/// The parts of the cluster metadata on disk that determine whether Kafka Lab can start a node on that data directory.
#[derive(Debug, Default)]
pub(super) struct StoredMetadata {
    /// The level of each finalized feature (KIP-584), by feature name. Includes `kraft.version` (KIP-853).
    pub(super) features: BTreeMap<String, i16>,
    /// The values of dynamic broker configs, keyed by (broker ID, config name).
    pub(super) broker_configs: SortedMap<(String, String), String>,
    /// The decoding error of the first record that Kafka Lab cannot read.
    pub(super) unreadable: Option<String>,
    /// Whether the metadata log has a snapshot or any batch, that is, whether a node has run on the directory.
    pub(super) has_log: bool,
    /// The latest registration of each broker.
    registrations: SortedMap<NodeId, RegisterBrokerRecord>,
}

/// Returns the latest registration of broker `id` in the metadata log of the controller that uses `data_dir`.
pub(crate) fn registration(data_dir: &Path, id: NodeId) -> Option<RegisterBrokerRecord> {
    StoredMetadata::read(data_dir, false).registrations.remove(&id)
}

/// The voters of a dynamic quorum (KIP-853), as one controller's metadata log has them.
#[derive(Debug, Default)]
pub(crate) struct StoredVoters {
    /// The epoch and the end offset of the log, by which Raft decides which log is the most recent.
    pub(crate) log_end: (i32, i64),
    /// The directory ID of each voter. It is empty for a static quorum.
    pub(crate) directories: SortedMap<NodeId, Uuid>,
}

impl StoredVoters {
    /// Reads the latest snapshot in `data_dir` and the log after it. The controller may be running.
    pub(crate) fn read(data_dir: &Path) -> Self {
        let mut stored = Self::default();
        let log_dir = data_dir.join(METADATA_DIR);
        if let Some((end_offset, path)) = files(&log_dir, "checkpoint").pop() {
            read_segment(&path, 0, |batch| stored.apply(batch));
            stored.log_end.1 = end_offset;
        }

        let start = stored.log_end.1;
        files(&log_dir, "log").iter().try_for_each(|(_, path)| read_segment(path, start, |batch| stored.apply(batch)));
        stored
    }

    fn apply(&mut self, batch: &Batch) {
        self.log_end = (batch.header.partition_leader_epoch, batch.header.last_offset() + 1);
        if !batch.header.is_control() {
            return;
        }

        for record in batch.records().map_while(Result::ok) {
            if record.key.as_deref().and_then(ControlType::from_key) == Some(ControlType::KRaftVoters)
                && let Ok(set) = VotersRecord::from_bytes(0, &record.value.unwrap_or_default())
            {
                self.directories = set.voters.iter().map(|it| (NodeId(it.voter_id), it.voter_directory_id)).collect();
            }
        }
    }
}

impl StoredMetadata {
    /// Returns a summary of the cluster metadata in `data_dir`, from the latest snapshot and the log after it. Reading
    /// stops at the first corrupt batch, which the node's own recovery repairs or reports.
    ///
    /// If `is_controller` is true and the log has no `metadata.version` yet, the summary also includes the bootstrap
    /// records that formatting wrote (Kafka: `ActivationRecordsGenerator`).
    pub(super) fn read(data_dir: &Path, is_controller: bool) -> Self {
        let mut stored = Self::default();
        let log_dir = data_dir.join(METADATA_DIR);
        let complete = |(end_offset, path): &(i64, PathBuf)| {
            let file = Bytes::from(fs::read(path).ok()?);
            snapshot::decode(&file).ok().map(|_| (*end_offset, file))
        };
        let (start, file) = files(&log_dir, "checkpoint").iter().rev().find_map(complete).unwrap_or_default();
        batches(&file).map_while(Result::ok).for_each(|batch| stored.apply(&batch));
        stored.has_log = start > SnapshotKey::BOOTSTRAP.end_offset;
        files(&log_dir, "log").iter().try_for_each(|(_, path)| {
            // Even a damaged batch shows that a node has run on the directory.
            stored.has_log |= fs::metadata(path).is_ok_and(|file| file.len() >= HEADER_LEN as u64);
            read_segment(path, start, |batch| stored.apply(batch))
        });
        if is_controller && !stored.features.contains_key(configs::METADATA_VERSION) {
            let file = Bytes::from(fs::read(data_dir.join(BOOTSTRAP_CHECKPOINT)).unwrap_or_default());
            let intact = batches(&file).map_while(|batch| batch.ok().filter(|batch| batch.check_crc().is_ok()));
            intact.for_each(|batch| stored.apply(&batch));
        }
        stored
    }

    fn apply(&mut self, batch: &Batch) {
        for record in batch.records().map_while(Result::ok) {
            let value = record.value.unwrap_or_default();
            if batch.header.is_control() {
                if record.key.as_deref().and_then(ControlType::from_key) == Some(ControlType::KRaftVersion)
                    && let Ok(version) = KRaftVersionRecord::from_bytes(0, &value)
                {
                    self.features.insert(configs::KRAFT_VERSION.into(), version.k_raft_version);
                }
                continue;
            }
            match MetadataRecord::decode(&value) {
                Ok(MetadataRecord::FeatureLevel(feature)) => {
                    self.features.insert(feature.name, feature.feature_level);
                }
                Ok(MetadataRecord::Config(config)) if config.resource_type == ResourceType::Broker as i8 => {
                    let key = (config.resource_name, config.name);
                    match config.value {
                        Some(value) => self.broker_configs.insert(key, value),
                        None => self.broker_configs.remove(&key),
                    };
                }
                Ok(MetadataRecord::RegisterBroker(broker)) => {
                    self.registrations.insert(NodeId(broker.broker_id), broker);
                }
                Ok(_) => {}
                Err(error) => self.unreadable = self.unreadable.take().or(Some(error.to_string())),
            }
        }
    }
}

/// Passes each batch of the log segment at `path` to `each`, except those that end before offset `start`. Returns
/// `None` if the file cannot be read or a batch is damaged.
pub(super) fn read_segment(path: &Path, start: i64, mut each: impl FnMut(&Batch)) -> Option<()> {
    let file = File::open(path).ok()?;
    let mut left = usize::try_from(file.metadata().ok()?.len()).ok()?;
    let mut reader = BufReader::new(file);
    while left > 0 {
        let mut bytes = vec![0; HEADER_LEN];
        reader.read_exact(&mut bytes).ok()?;
        let header = BatchHeader::parse(&bytes).ok()?;
        left = left.checked_sub(header.total_len())?;
        if header.last_offset() < start {
            reader.seek_relative(header.total_len().checked_sub(HEADER_LEN)? as i64).ok()?;
            continue;
        }
        bytes.resize(header.total_len(), 0);
        reader.read_exact(bytes.get_mut(HEADER_LEN..)?).ok()?;
        let batch = Batch::parse(&bytes.into()).ok()?;
        batch.check_crc().ok()?;
        each(&batch);
    }
    Some(())
}

/// Returns (offset, path) for each file in `dir` with this `extension`, sorted by offset. The offset is parsed from the
/// first 20 digits of the file's name.
pub(super) fn files(dir: &Path, extension: &str) -> Vec<(i64, PathBuf)> {
    let paths = fs::read_dir(dir).into_iter().flatten().flatten().map(|entry| entry.path());
    let with_offset = |path: PathBuf| Some((path.file_name()?.to_str()?.get(..20)?.parse().ok()?, path));
    let mut files: Vec<_> =
        paths.filter(|path| path.extension().is_some_and(|found| found == extension)).filter_map(with_offset).collect();
    files.sort();
    files
}
