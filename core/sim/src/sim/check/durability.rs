//! Invariant: committed metadata is synced to disk on a majority of voters, so it survives a power loss (KIP-595: a
//! leader counts only what it has flushed, and followers flush before their next fetch).

use lab_common::{id::NodeId, sorted::SortedMap};
use lab_protocol::wire::batch::batches;
use lab_storage::disk::MemDisk;

use super::Findings;

const DIR: &str = "__cluster_metadata-0";

#[derive(Clone, Debug, Default)]
pub(super) struct Durability {
    pub(super) committed: i64,
    pub(super) voters: SortedMap<NodeId, Synced>,
}

/// How far the durability checker has read the fsynced part of one voter's metadata log. The next check reads only the
/// bytes after this position.
#[derive(Clone, Debug, Default)]
pub(super) struct Synced {
    segment: String,
    generation: u32,
    position: usize,
    end: i64,
}

impl Durability {
    pub(super) fn is_new(&self, offset: i64) -> bool {
        offset > self.committed
    }

    /// Returns the end offset of the durable part of the metadata log on the `disk` of controller `id`.
    pub(super) fn synced_end(&mut self, id: NodeId, disk: &MemDisk) -> i64 {
        self.voters.entry(id).or_default().read(disk)
    }

    pub(super) fn check<'a>(
        &mut self,
        offset: i64,
        voters: impl Iterator<Item = (NodeId, &'a MemDisk)>,
        found: &mut Findings,
    ) {
        self.committed = offset;
        let ends: SortedMap<NodeId, i64> = voters.map(|(id, disk)| (id, self.synced_end(id, disk))).collect();
        if ends.values().filter(|&&end| end >= offset).count() <= ends.len() / 2 {
            let detail = format!("{offset} was committed, the disks hold {ends:?}");
            found.add("the quorum commits what a majority has on disk", detail);
        }
    }
}

impl Synced {
    /// Reads the newly fsynced batches of the metadata log on `disk`, and returns the end offset of the log's durable
    /// part.
    fn read(&mut self, disk: &MemDisk) -> i64 {
        let segment = disk.files().map(|(path, _)| path).filter(|path| path.starts_with(DIR) && path.ends_with(".log"));
        let Some(segment) = segment.last() else { return 0 };
        let read = |position| disk.synced(segment, position).expect("its name was just listed");
        let (generation, mut bytes) = read(self.position);
        if self.segment != segment || self.generation != generation {
            let name = segment.rsplit('/').next().and_then(|name| name.strip_suffix(".log"));
            let end = name.and_then(|base| base.parse().ok()).unwrap_or(0);
            *self = Self { segment: segment.into(), generation, position: 0, end };
            bytes = read(0).1;
        }
        for header in batches(&bytes).map_while(Result::ok).map(|batch| batch.header) {
            self.position += header.total_len();
            self.end = header.next_offset();
        }
        self.end
    }
}
