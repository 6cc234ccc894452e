//! The events that the Raft client reports to the controller or broker that embeds it.

use bytes::Bytes;
use lab_common::id::{Endpoint, NodeId};
use thiserror::Error;

/// An event that the Raft client reports to its controller or broker. After every call into the client, the owner must
/// collect the events with [`super::Raft::take_events`] and handle them in order.
#[derive(Clone, Debug, PartialEq)]
pub enum RaftEvent {
    /// This node has become the leader of `epoch`, and all records of earlier epochs have been delivered as committed
    /// (Kafka's `RaftClient.Listener.handleLeaderChange`). The controller's metadata is therefore up to date, and it
    /// may now serve requests and append records.
    BecameLeader { epoch: i32 },
    /// This node is no longer the leader of `epoch`. Records that it appended but has not yet reported as `Committed`
    /// may be lost. Only follows a [`Self::BecameLeader`].
    LostLeadership { epoch: i32 },
    /// The quorum's leader has changed. `leader` is `None` if no leader is known. When this node is elected, this event
    /// precedes [`Self::BecameLeader`].
    LeaderChanged { leader: Option<(NodeId, Endpoint)>, epoch: i32 },
    /// A record batch in the metadata log was committed. For a control batch, `records` is empty and only the offset
    /// advances.
    Committed {
        base_offset: i64,
        last_offset: i64,
        epoch: i32,
        /// The time at which the batch was appended to the log, in Unix milliseconds.
        timestamp: i64,
        /// The batch's records, each an encoded `MetadataRecord`.
        records: Vec<Bytes>,
    },
    /// A metadata snapshot was loaded. The receiver must discard its state and rebuild it from `records`, which replace
    /// the log below `end_offset`.
    Snapshot { end_offset: i64, epoch: i32, records: Vec<Bytes> },
}

/// An append to the metadata log failed, because this node is not the leader in the given epoch, or because it resigned
/// after a disk error. Holds the leader and epoch that the node knew at the time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[error("not the quorum leader (epoch {epoch}, leader {leader:?})")]
pub struct NotLeader {
    pub leader: Option<NodeId>,
    pub epoch: i32,
}
