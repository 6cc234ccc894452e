//! The checker's own replay of the committed records of `__share_group_state`. It shares none of the share coordinator's
//! logic. The stored state never goes back, and completes only records whose delivery has ended.

use bytes::Bytes;
use lab_common::sorted::SortedMap;
use lab_protocol::wire::{
    message::Message,
    read_share_group_state::StateBatch,
    share_state_records::{ShareSnapshotKey, ShareSnapshotValue, ShareUpdateValue},
};
use lab_runtime::view::{DeliveryState, SharePartitionView, ShareRangeView};
use lab_server::replica::{PartitionKey, partition::Partition};
use lab_storage::disk::MemDisk;

use super::{
    Findings, ShareKey,
    evidence::Evidence,
    records::{Record, between, changes},
};

/// The key type of a snapshot. An update has the other type, with the same fields.
const SNAPSHOT: [u8; 2] = [0, 0];
const UPDATE: [u8; 2] = [0, 1];

#[derive(Clone, Debug, Default)]
pub(super) struct Stored {
    /// The replay of each partition of `__share_group_state`.
    logs: SortedMap<i32, Replay>,
    /// The changes that have been replayed and not checked yet.
    pub(super) changes: Vec<Change>,
}

#[derive(Clone, Debug, Default)]
struct Replay {
    entries: SortedMap<ShareKey, Entry>,
    next_offset: i64,
    /// The leader epoch of the last unclean election. Since then, only leaders are known to have the committed records.
    unclean_epoch: Option<i32>,
}

#[derive(Clone, Debug)]
struct Entry {
    /// The state, with the highest leader epoch that has read it.
    state: SharePartitionView,
    state_epoch: i32,
    snapshot_offset: i64,
}

/// The effect of one record on a share-partition's stored state.
#[derive(Clone, Debug)]
pub(super) struct Change {
    pub(super) key: ShareKey,
    pub(super) old_state_epoch: i32,
    new_state_epoch: i32,
    old: SharePartitionView,
    new: SharePartitionView,
}

impl Stored {
    pub(super) fn get(&self, key: &ShareKey) -> Option<&SharePartitionView> {
        self.logs.values().find_map(|log| log.entries.get(key)).map(|entry| &entry.state)
    }

    /// Replays the newly committed records of `replica`. Returns the offset below which none is needed: that of the
    /// oldest record that is still the last snapshot of a share-partition.
    pub(super) fn read(&mut self, replica: &Partition, disk: &MemDisk) -> i64 {
        let log = self.logs.entry(replica.name.partition).or_default();
        let is_leader_since = |epoch| replica.leadership().is_some() && replica.leader_epoch() >= epoch;
        let end = if log.unclean_epoch.is_none_or(is_leader_since) { replica.high_watermark() } else { 0 };
        while let from = log.next_offset.max(replica.log.log_start_offset())
            && from < end
            && let Ok(batches) = replica.log.read_batches(disk, from, 1 << 20)
            && let Some(last) = batches.last()
        {
            for record in batches.iter().flat_map(|batch| batch.records().flatten()) {
                if let Some(key) = record.key.filter(|_| (from..end).contains(&record.offset)) {
                    self.changes.extend(log.replay(record.offset, &key, record.value));
                }
            }
            log.next_offset = last.header.next_offset().min(end);
        }
        log.entries.values().map(|entry| entry.snapshot_offset).min().unwrap_or(log.next_offset)
    }

    /// Starts again from the log of `leader`, which has won an unclean election.
    pub(super) fn restart(&mut self, leader: &Partition, disk: &MemDisk) {
        let replay = Replay { unclean_epoch: Some(leader.leader_epoch()), ..Replay::default() };
        self.logs.insert(leader.name.partition, replay);
        self.read(leader, disk);
    }
}

impl Replay {
    fn replay(&mut self, offset: i64, key: &Bytes, value: Option<Bytes>) -> Option<Change> {
        // A key starts with its type, and a value with its version.
        let payload = |bytes: &Bytes| bytes.slice(bytes.len().min(2)..);
        let ShareSnapshotKey { group_id, topic_id, partition } = Message::from_bytes(0, &payload(key)).ok()?;
        let share_key = (group_id, PartitionKey { topic_id, partition });
        let old = self.entries.get(&share_key).cloned();
        let new = match value {
            Some(value) if key.starts_with(&SNAPSHOT) => {
                let it = ShareSnapshotValue::from_bytes(0, &payload(&value)).ok()?;
                let leader_epoch = old.as_ref().map_or(-1, |old| old.state.leader_epoch);
                let empty = SharePartitionView { leader_epoch, start_offset: -1, ..Default::default() };
                let state = merge(&empty, it.leader_epoch, it.start_offset, &it.state_batches);
                Entry { state, state_epoch: it.state_epoch, snapshot_offset: offset }
            }
            Some(value) if key.starts_with(&UPDATE) => {
                let (it, old) = (ShareUpdateValue::from_bytes(0, &payload(&value)).ok()?, old.as_ref()?);
                Entry { state: merge(&old.state, it.leader_epoch, it.start_offset, &it.state_batches), ..*old }
            }
            _ => return self.entries.remove(&share_key).and(None),
        };
        self.entries.insert(share_key.clone(), new.clone());
        old.map(|old| Change {
            key: share_key,
            old_state_epoch: old.state_epoch,
            new_state_epoch: new.state_epoch,
            old: old.state,
            new: new.state,
        })
    }
}

/// Returns the state after a write. A start offset of -1 leaves it unchanged.
fn merge(old: &SharePartitionView, leader_epoch: i32, start_offset: i64, batches: &[StateBatch]) -> SharePartitionView {
    let start_offset = if start_offset == -1 { old.start_offset } else { start_offset };
    let bounds = old.ranges.iter().map(|it| (it.first, it.last));
    let bounds = bounds.chain(batches.iter().map(|it| (it.first_offset, it.last_offset)));
    let edges = bounds.flat_map(|(first, last)| [first, last.saturating_add(1)]).map(|edge| edge.max(start_offset));
    let mut ranges: Vec<ShareRangeView> = Vec::new();
    for offsets in between(edges.collect()) {
        let written = batches.iter().filter(|it| (it.first_offset..=it.last_offset).contains(&offsets.start));
        let written = written.map(|it| {
            let mut complete =
                [DeliveryState::Acknowledged, DeliveryState::Archiving, DeliveryState::Archived].into_iter();
            let state = complete.find(|state| *state as i8 == it.delivery_state).unwrap_or_default();
            Record { state, count: it.delivery_count, holder: None }
        });
        let before = Record::at(old, offsets.start.max(old.start_offset));
        let Record { state, count, .. } = written.fold(before, |a, b| if b.rank() > a.rank() { b } else { a });
        let (first, last) = (offsets.start, offsets.end - 1);
        match ranges.last_mut().filter(|it| (it.state, it.delivery_count) == (state, count)) {
            Some(previous) => previous.last = last,
            None => ranges.push(ShareRangeView { first, last, state, delivery_count: count, ..Default::default() }),
        }
    }
    SharePartitionView { leader_epoch: leader_epoch.max(old.leader_epoch), start_offset, ranges, ..Default::default() }
}

impl Change {
    /// Whether the group coordinator has initialized the share-partition again, which discards its progress.
    pub(super) fn is_initialization(&self) -> bool {
        self.old_state_epoch != self.new_state_epoch && self.new.start_offset <= 0
    }

    pub(super) fn check(&self, evidence: &Evidence, found: &mut Findings) {
        for (offsets, old, new) in changes(&self.old, &self.new) {
            let what = |offset| format!("{} was stored as {old}, and then as {new}", evidence.describe(offset));
            if new.rank() < old.rank() {
                if let Some(offset) = evidence.violation(offsets, found, |from| from) {
                    found.add("stored share state never goes back", what(offset));
                }
            } else if new.is_complete() && !old.is_complete() {
                // The first write stores the start offset that the leader chose.
                let first = if self.old.start_offset < 0 { self.new.start_offset } else { 0 };
                let unfinished = |from: i64| evidence.next_required(from.max(first), offsets.end, true, |_| true);
                if let Some(offset) = evidence.violation(offsets.clone(), found, unfinished) {
                    found.add("only a finished delivery is stored as complete", what(offset));
                }
            }
        }
    }
}
