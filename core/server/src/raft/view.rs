//! A view of this replica's state for display, and the delivery of committed records.

use bytes::Bytes;
use lab_common::{bug, id::NodeId};
use lab_protocol::wire::batch::{Batch, ControlType, Record};
use lab_runtime::{
    machine::{Ctx, Time},
    trace::{MetadataKind, QuorumRole},
    view::TimerView,
};
use lab_storage::disk::Disk;

use super::{Raft, RaftEvent, Role};
use crate::metadata::record::MetadataRecord;

/// The approximate maximum number of bytes of committed records that the Raft client delivers to its broker or
/// controller at a time. The limit keeps the replay of a long log from stalling the node.
const DELIVER_BYTES: usize = 1 << 20;

/// A snapshot of one replica's Raft state, such as its role, epoch and offsets. It is used to build the
/// `ControllerView` for display.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct RaftView {
    pub role: QuorumRole,
    pub epoch: i32,
    pub leader: Option<NodeId>,
    pub voted_for: Option<NodeId>,
    /// During an election, the voters that have granted their vote so far.
    pub votes: Vec<NodeId>,
    pub voters: Vec<NodeId>,
    pub is_observer: bool,
    /// The time at which this replica's election timer expires, unless a leader contacts it first. `None` if it is the
    /// leader or has no timer running.
    pub election_at: Option<Time>,
    pub log_start_offset: i64,
    pub log_end_offset: i64,
    /// The high watermark, or -1 if it is not known.
    pub high_watermark: i64,
}

impl Raft {
    pub(crate) fn channel_stats(&self) -> lab_runtime::stats::ChannelStats {
        self.network.stats()
    }

    /// Notes the time if the current input has restarted the role's timer.
    pub(super) fn note_role_timer(&mut self) {
        let at = self.role.deadline(self.now);
        if at != self.role_timer.at {
            self.role_timer = TimerView { since: self.now, at };
        }
    }

    /// Returns the time at which the election timer was started, or `None` if this replica cannot start an election.
    pub(crate) fn election_since(&self) -> Option<Time> {
        let can_stand = self.is_voter && !self.is_leader() && self.shutdown.is_none() && self.failure.is_none();
        let is_noted = self.role_timer.at == self.role.deadline(self.now);
        can_stand.then_some(if is_noted { self.role_timer.since } else { self.now })
    }

    pub(crate) fn view(&self) -> RaftView {
        let votes = match &self.role {
            Role::Prospective { ballots, .. } | Role::Candidate { ballots, .. } => {
                ballots.granted.iter().copied().collect()
            }
            _ => Vec::new(),
        };
        RaftView {
            role: self.role.quorum_role(),
            epoch: self.election.epoch,
            leader: self.election.leader,
            voted_for: self.election.voted.map(|vote| vote.id),
            votes,
            voters: self.voters.latest().ids().collect(),
            is_observer: !self.is_voter,
            election_at: Some(self.role.deadline(self.now)).filter(|at| *at < Time::MAX && !self.is_leader()),
            log_start_offset: self.log.start_offset(),
            log_end_offset: self.log.end_offset(),
            high_watermark: self.high_watermark.unwrap_or(-1),
        }
    }

    /// Reads about `max_bytes` of whole record batches from the metadata log, starting with the batch that contains
    /// `offset`. Control batches are included. An `offset` below the log start offset reads from the start of the log.
    pub(crate) fn read_batches(&self, disk: &dyn Disk, offset: i64, max_bytes: usize) -> Vec<Batch> {
        self.log.batches(disk, offset.max(self.log.start_offset()), max_bytes)
    }

    /// Returns the offset below which this replica's metadata log is synced to disk. Only those records count toward
    /// the majority that commits a record.
    #[cfg(test)]
    pub(crate) fn durable_end_offset(&self) -> i64 {
        self.log.durable_end()
    }

    /// Returns the first offset of the metadata log that this Raft client has not yet delivered to its controller or
    /// broker. Records are delivered in a [`RaftEvent::Committed`] or in a snapshot.
    #[cfg(test)]
    pub(crate) fn delivered_offset(&self) -> i64 {
        self.delivered
    }

    /// Emits `RaftEvent::Committed` for the next batches below the high watermark. A new leader also emits
    /// `RaftEvent::BecameLeader` once it has delivered all records of earlier epochs.
    pub(super) fn deliver(&mut self, ctx: &mut Ctx<'_>) {
        self.has_more_to_deliver = false;
        if let Some(committed) = self.high_watermark
            && self.delivered < committed
        {
            let before = self.delivered;
            for batch in self.log.batches(ctx.disk, self.delivered, DELIVER_BYTES) {
                let header = &batch.header;
                if header.last_offset() >= committed {
                    break;
                }
                if header.last_offset() < self.delivered {
                    continue;
                }
                let records = if header.is_control() {
                    Vec::new()
                } else {
                    batch.records().filter_map(|record| record.ok()?.value).collect()
                };
                self.delivered = header.next_offset();
                self.delivered_timestamp = header.max_timestamp;
                self.events.push(RaftEvent::Committed {
                    base_offset: header.base_offset,
                    last_offset: header.last_offset(),
                    epoch: header.partition_leader_epoch,
                    timestamp: header.max_timestamp,
                    records,
                });
            }
            // No progress means that the disk cannot be read, so waking again would not help.
            self.has_more_to_deliver = before < self.delivered && self.delivered < committed;
        }
        if let Role::Leader(leader) = &self.role
            && !self.announced
        {
            let has_replayed = leader.high_watermark.is_some() && self.delivered > leader.epoch_start_offset;
            bug!(ActiveBeforeReplay => has_replayed = true);
            if has_replayed {
                self.announced = true;
                self.events.push(RaftEvent::BecameLeader { epoch: self.election.epoch });
            }
        }
    }
}

impl MetadataRecord {
    pub(crate) fn kind(&self) -> MetadataKind {
        if matches!(self, Self::NoOp(_)) { MetadataKind::NoOp } else { MetadataKind::Other }
    }
}

/// Returns the type name and the kind of a serialized metadata record.
pub(super) fn record_type(value: &Bytes) -> (String, MetadataKind) {
    match MetadataRecord::decode(value) {
        Ok(record) => (record.name().into(), record.kind()),
        Err(error) => (format!("unreadable: {error}"), MetadataKind::Other),
    }
}

pub(super) fn record_types(batch: &Batch) -> Vec<(String, MetadataKind)> {
    let of = |record: Record| match record.key.as_deref().and_then(ControlType::from_key) {
        _ if !batch.header.is_control() => record_type(&record.value.unwrap_or_default()),
        Some(ControlType::LeaderChange) => ("LeaderChange".into(), MetadataKind::LeaderChange),
        kind => (kind.map_or_else(|| "a control record".into(), |kind| format!("{kind:?}")), MetadataKind::Other),
    };
    batch.records().filter_map(Result::ok).map(of).collect()
}
