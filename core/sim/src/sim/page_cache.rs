//! A simulated node's page cache: which records are only there, and its write-back to the disk.

use bytes::Bytes;
use lab_common::id::{NodeId, TopicPartition};
use lab_protocol::wire::batch::batches;
use lab_runtime::view::RecordView;
use lab_storage::disk::{Disk, SyncTarget};

use super::World;

/// A record in a broker's segment files.
#[derive(Clone, Debug, PartialEq)]
pub struct StoredRecord {
    pub record: RecordView,
    /// Whether it is certain to survive a power loss. Otherwise it is only in the page cache.
    pub is_durable: bool,
}

impl World {
    /// Returns the records in the files of `broker`'s replica of `partition`. A view has what a broker knew when it last
    /// ran, whereas this has what a crash, a power loss or a disk failure has left since.
    pub fn stored_records(&self, broker: NodeId, partition: &TopicPartition) -> Vec<StoredRecord> {
        let node = self.index(broker).map(|ix| &self.nodes[ix]);
        let Some(disk) = node.filter(|node| !node.has_failed_disk).map(|node| &node.disk) else { return Vec::new() };
        let directory = format!("{partition}/");
        let is_segment = |path: &&str| {
            let within_mount = if path.starts_with('@') { path.split_once('/').unwrap_or_default().1 } else { path };
            within_mount.starts_with(&directory) && path.ends_with(".log")
        };

        let mut records = Vec::new();
        let mut durable = 0;
        for path in disk.files().map(|(path, _)| path).filter(is_segment) {
            durable += intact_records(&disk.durable(path).unwrap_or_default()).len();
            records.extend(intact_records(&disk.read(path).unwrap_or_default()));
        }
        RecordView::resolve_transactions(&mut records);
        records
            .into_iter()
            .enumerate()
            .map(|(index, record)| StoredRecord { record, is_durable: index < durable })
            .collect()
    }

    /// Makes every file of node `id` durable. The operating system does this without the process, so a broker's recovery
    /// point stays where it is.
    pub(super) fn flush(&mut self, id: NodeId) -> Result<(), String> {
        let ix = self.server(id)?;
        let disk = &mut self.nodes[ix].disk;
        for path in Vec::from_iter(disk.files().map(|(path, _)| path.to_owned())) {
            disk.sync(&SyncTarget::Path(path)).map_err(|error| error.to_string())?;
        }
        Ok(())
    }
}

/// Returns the records before the first torn batch, which are those that recovery keeps (`LogSegment.recover`).
fn intact_records(segment: &Bytes) -> Vec<RecordView> {
    let whole = batches(segment).map_while(Result::ok);
    let intact = whole.take_while(|batch| batch.header.check_crc(&batch.bytes).is_ok());
    intact.flat_map(|batch| Vec::from_iter(RecordView::of(&batch))).collect()
}
