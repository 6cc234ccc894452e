//! Invariants of a dynamic quorum (KIP-853). A removed voter never counts, toward an election or a commit. The quorums
//! of successive voter sets overlap, from the last committed set to the newest one.
//!
//! The checker reads the voter sets from the leaders' logs, and does not use the replicas' own history of them.

use lab_common::{
    id::NodeId,
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::wire::{
    batch::{Batch, ControlType},
    control_records::{LeaderChangeMessage, VotersRecord, VotersRecordVoter},
    message::Message,
};
use lab_server::{
    controller::Controller,
    raft::{Raft, ReplicaKey},
};
use lab_storage::disk::MemDisk;

use super::{Checks, Findings};
use crate::sim::quorum::replica_key;

const REMOVED: &str = "a removed voter never counts";

type Voters = SortedSet<ReplicaKey>;

#[derive(Clone, Debug, Default)]
pub(super) struct VoterSets {
    /// The committed voter sets, with their offsets.
    committed: Vec<(i64, Voters)>,
    /// The log of each controller as of its latest leadership.
    leaders: SortedMap<NodeId, LeaderLog>,
    /// The durable log end offset of each disk that was replaced. Its acknowledgements until then are valid.
    replaced: SortedMap<ReplicaKey, i64>,
}

#[derive(Clone, Debug, Default)]
struct LeaderLog {
    epoch: i32,
    read_to: i64,
    sets: Vec<(i64, Voters)>,
}

/// Whether every majority of `a` shares a voter with every majority of `b`.
fn quorums_overlap(a: &Voters, b: &Voters) -> bool {
    let shared = a.intersection(b).count();
    let needs_shared = |set: &Voters| (set.len() / 2 + 1).saturating_sub(set.len() - shared);
    needs_shared(a) + needs_shared(b) > shared
}

impl LeaderLog {
    /// Reads the new part of the log of leader `id`. `committed` is the highest offset known to be committed.
    fn read(&mut self, id: NodeId, raft: &Raft, disk: &MemDisk, committed: i64, found: &mut Findings) {
        while self.read_to < raft.log_end_offset() {
            let batches = raft.batches(disk, self.read_to, 1 << 20);
            let Some(last) = batches.last() else { return };
            self.read_to = last.header.next_offset();
            for batch in batches.iter().filter(|batch| batch.header.is_control()) {
                self.read_control(id, batch, committed, found);
            }
        }
    }

    fn read_control(&mut self, id: NodeId, batch: &Batch, committed: i64, found: &mut Findings) {
        let is_own = batch.header.partition_leader_epoch == self.epoch;
        for record in batch.records().map_while(Result::ok) {
            let (kind, value) =
                (record.key.as_deref().and_then(ControlType::from_key), record.value.unwrap_or_default());
            if kind == Some(ControlType::LeaderChange)
                && let (true, Some((_, voters))) = (is_own, self.sets.last())
                && let Ok(change) = LeaderChangeMessage::from_bytes(0, &value)
            {
                let votes: Vec<i32> = change.granting_voters.iter().map(|voter| voter.voter_id).collect();
                if voters.iter().filter(|key| votes.contains(&key.id.0)).count() <= voters.len() / 2 {
                    found.add(REMOVED, format!("{id} won epoch {} with {votes:?} of {:?}", self.epoch, ids(voters)));
                }
            }
            if kind == Some(ControlType::KRaftVoters)
                && let Ok(record) = VotersRecord::from_bytes(0, &value)
            {
                let key = |it: &VotersRecordVoter| ReplicaKey {
                    id: NodeId(it.voter_id),
                    directory_id: it.voter_directory_id,
                };
                let new: Voters = record.voters.iter().map(key).collect();
                let from = self.sets.partition_point(|(offset, _)| *offset < committed).saturating_sub(1);
                if let Some((_, old)) = self.sets[from..].iter().find(|(_, old)| is_own && !quorums_overlap(old, &new))
                {
                    let detail = format!("{id} appended {:?} while {:?} could still decide", ids(&new), ids(old));
                    found.add("quorums of successive voter sets overlap", detail);
                }
                self.sets.push((batch.header.last_offset(), new));
            }
        }
    }
}

fn ids(voters: &Voters) -> Vec<i32> {
    voters.iter().map(|key| key.id.0).collect()
}

impl Checks {
    /// Checks controller `id` of a quorum whose voters can change, after it has handled an input. `disks` yields the
    /// disk of every controller.
    pub(in crate::sim) fn voter_sets<'a>(
        &mut self,
        (id, controller, disk): (NodeId, &Controller, &MemDisk),
        disks: impl Iterator<Item = (NodeId, &'a MemDisk)>,
        found: &mut Findings,
    ) {
        let (raft, state) = (controller.raft(), &mut self.voter_sets);
        let log = state.leaders.entry(id).or_default();
        if raft.is_leader() && log.epoch != raft.epoch() {
            let read_to = raft.log_start_offset();
            let sets = state.committed.iter().filter(|(offset, _)| *offset < read_to).cloned().collect();
            *log = LeaderLog { epoch: raft.epoch(), read_to, sets };
        }
        // A leader that commits its own removal resigns in the same step, so it is checked until the epoch ends.
        if log.epoch != raft.epoch() {
            return;
        }
        let (high_watermark, known_sets) = (raft.high_watermark().unwrap_or(0), log.sets.len());
        log.read_to = log.read_to.max(raft.log_start_offset());
        log.read(id, raft, disk, high_watermark.max(self.durability.committed), found);
        if !self.durability.is_new(high_watermark) {
            return;
        }
        state.committed = log.sets.iter().filter(|(offset, _)| *offset < high_watermark).cloned().collect();
        if log.sets.is_empty() {
            let is_voter =
                |(id, _): &(NodeId, &MemDisk)| controller.config().voters.iter().any(|voter| voter.id == *id);
            return self.durability.check(high_watermark, disks.filter(is_voter), found);
        }
        self.durability.committed = high_watermark;
        let mut ends = state.replaced.clone();
        ends.extend(disks.map(|(id, disk)| (replica_key(id, disk), self.durability.synced_end(id, disk))));
        let has_it = |key: &&ReplicaKey| ends.get(*key).is_some_and(|end| *end >= high_watermark);
        // The high watermark may have advanced before a set that was appended in the same step.
        let sets = &log.sets[known_sets.saturating_sub(1)..];
        if !sets.iter().any(|(_, voters)| voters.iter().filter(has_it).count() > voters.len() / 2) {
            let (voters, holders) = (&sets[0].1, ends.keys().filter(has_it).copied().collect::<Voters>());
            let is_outvoted = holders.len() > voters.len() / 2;
            let invariant = if is_outvoted { REMOVED } else { "the quorum commits what a majority has on disk" };
            found.add(invariant, format!("{high_watermark} was committed by {:?} of {:?}", ids(&holders), ids(voters)));
        }
    }

    /// Tells the checkers that controller `id` has a new disk in place of `old`, and is therefore another replica.
    pub(in crate::sim) fn controller_formatted(&mut self, id: NodeId, old: &MemDisk) {
        self.voter_sets.replaced.insert(replica_key(id, old), self.durability.synced_end(id, old));
        self.voter_sets.leaders.remove(&id);
        self.durability.voters.remove(&id);
        self.quorum.formatted(id);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quorums_overlap_after_one_change_but_not_after_two() {
        let set = |ids: &[i32]| {
            ids.iter().map(|&id| ReplicaKey { id: NodeId(id), directory_id: Default::default() }).collect()
        };
        let overlap = |a: &[i32], b: &[i32]| quorums_overlap(&set(a), &set(b));
        assert!(overlap(&[1], &[1, 2]) && overlap(&[1, 2, 3], &[1, 2]) && overlap(&[1, 2, 3], &[1, 2, 3, 4]));
        assert!(!overlap(&[1, 2, 3], &[1]) && !overlap(&[1, 2, 3], &[1, 2, 4]) && !overlap(&[1], &[1, 2, 3]));
    }
}
