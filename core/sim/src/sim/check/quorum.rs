//! Quorum election invariants, which `kafka-reference` takes from the TLA+ specifications of KIP-595 and KIP-996. Each
//! epoch has at most one leader. A voter votes for only one candidate per epoch, even across restarts, and only for one
//! whose log is at least as up to date as its own. A voter's epoch never decreases, and the high watermark never
//! exceeds the log end offset.

use lab_common::{id::NodeId, sorted::SortedMap};
use lab_protocol::wire::vote::PartitionData;
use lab_server::{controller::Controller, raft::Raft};
use lab_storage::disk::MemDisk;

use super::{Findings, failed_syncs::check_vote};

#[derive(Clone, Debug, Default)]
pub(super) struct Quorum {
    leaders: SortedMap<i32, NodeId>,
    votes: SortedMap<(NodeId, i32), i32>,
    /// Each voter's quorum epoch and vote, as last seen on its disk. Both must survive a restart or power loss.
    held: SortedMap<NodeId, (i32, Option<NodeId>)>,
}

impl Quorum {
    pub(super) fn check(&mut self, id: NodeId, controller: &Controller, found: &mut Findings) {
        let raft = controller.raft();
        // The file does not store the candidate's directory id.
        if let Some(now) = raft.durable_vote().map(|(epoch, voted)| (epoch, voted.map(|key| key.id)))
            && let Some(before) = self.held.insert(id, now)
            && (now.0 < before.0 || (now.0 == before.0 && before.1.is_some() && now.1 != before.1))
        {
            found.add("epoch and vote are kept", format!("{id} went from {before:?} to {now:?}"));
        }
        if raft.is_leader() {
            let leader = *self.leaders.entry(raft.epoch()).or_insert(id);
            if leader != id {
                let detail = format!("both {leader} and {id} led quorum epoch {}", raft.epoch());
                found.add("election safety", detail);
            }
        }
        if let Some(high_watermark) = raft.high_watermark()
            && high_watermark > raft.log_end_offset()
        {
            let end = raft.log_end_offset();
            found
                .add("quorum high watermark", format!("{id}: high watermark {high_watermark} is beyond log end {end}"));
        }
    }

    /// Drops the epoch and the votes of `voter`, whose disk was replaced.
    pub(super) fn formatted(&mut self, voter: NodeId) {
        self.held.remove(&voter);
        self.votes.retain(|(id, _), _| *id != voter);
    }

    pub(super) fn vote_once(&mut self, voter: NodeId, epoch: i32, candidate: i32, found: &mut Findings) {
        let first = *self.votes.entry((voter, epoch)).or_insert(candidate);
        if first != candidate {
            found.add("vote once", format!("{voter} voted for {first} and for {candidate} in epoch {epoch}"));
        }
    }

    /// Checks that `voter` was allowed to grant the Vote `request`: it votes once per epoch, and only for a
    /// candidate whose log is at least as up to date as its own. Logs are compared by last epoch, then by end offset
    /// (Raft 5.4.1).
    pub(super) fn vote_granted(
        &mut self,
        voter: NodeId,
        request: &PartitionData,
        raft: &Raft,
        disk: &MemDisk,
        found: &mut Findings,
    ) {
        let (epoch, candidate) = (request.replica_epoch, request.replica_id);
        if !request.pre_vote {
            self.vote_once(voter, epoch, candidate, found);
            if !disk.failed_syncs().is_empty() {
                check_vote((voter, disk), epoch, Some(candidate), found);
            }
        }
        // Before its response was sent, the voter may have fetched from a leader that won without its vote.
        let batches = raft.batches(disk, raft.log_start_offset(), usize::MAX);
        let own = batches.iter().map(|b| &b.header).rfind(|h| request.pre_vote || h.partition_leader_epoch < epoch);
        let own = own.map_or((-1, -1), |last| (last.partition_leader_epoch, last.next_offset()));
        let theirs = (request.last_offset_epoch, request.last_offset);
        if own.1 > theirs.1 {
            found.cover("a vote for a shorter log of a later epoch");
        }
        if theirs < own {
            let detail =
                format!("{voter}, whose log ends at {own:?}, voted for {candidate}, whose log ends at {theirs:?}");
            found.add("votes go to logs that are as up to date", detail);
        }
    }
}
