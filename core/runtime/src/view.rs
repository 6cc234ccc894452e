//! What people read ([`ClusterView`]) and what they may do ([`Action`]). The page knows nothing else of a cluster.
//!
//! Beliefs are kept apart: each node says what *it* believes. Two brokers that both think they lead can be drawn.
//! [`ClusterView::headline`] is the one shared reducer that says what to print in large letters.

mod action;
mod clients;
mod records;
mod reduce;
mod typed;

pub use self::{
    action::Action,
    clients::{
        ApplicationPhase, ApplicationView, ClientView, ConnectedClient, ConsumerView, PoolView, ProducerView,
        TransactionPhase, Who,
    },
    records::PendingBatch,
    reduce::Headline,
    typed::Typed,
};
pub use crate::trace::{Payload, RecordPreview};

use std::collections::BTreeMap;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use strum::{EnumString, IntoStaticStr};

use crate::trace::QuorumRole;
use lab_common::{
    id::{NodeId, NodeKind, TopicPartition},
    time::Time,
};
use lab_protocol::wire::batch::{Batch, EndMarker};

/// The cluster at one instant.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ClusterView {
    pub at: Time,
    /// Number of events recorded so far.
    pub events: u64,
    pub nodes: Vec<NodeView>,
    /// In JSON each kind has a list of its own: `producers`, `consumers`.
    #[serde(flatten, with = "clients::by_kind")]
    pub clients: Vec<ClientView>,
    pub links: Vec<LinkView>,
    /// Frames that have been sent and not arrived.
    pub in_flight: Vec<FrameView>,
    /// Values that differ from Kafka's defaults so that the lab is usable.
    pub presets: Vec<Preset>,
    /// Promises the checkers found broken. Empty, or there is a bug.
    pub violations: Vec<String>,
}

/// State of a process, known to the world and not to the node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum ProcessState {
    #[default]
    Alive,
    Down,
    Paused,
    /// Asked to stop, still handing over.
    Stopping,
}

impl ProcessState {
    pub fn name(self) -> &'static str {
        self.into()
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct NodeView {
    pub id: NodeId,
    pub kind: NodeKind,
    pub process: ProcessState,
    /// When the beliefs below were read; older than `ClusterView::at` for a node that is down or paused.
    pub as_of: Time,
    pub address: String,
    pub pid: Option<u32>,
    pub rack: Option<String>,
    pub controller: Option<ControllerView>,
    pub broker: Option<BrokerView>,
}

/// What a quorum voter believes.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ControllerView {
    pub role: QuorumRole,
    pub epoch: i32,
    pub leader: Option<NodeId>,
    pub voted_for: Option<NodeId>,
    /// Candidates: who granted so far.
    pub votes: Vec<NodeId>,
    pub voters: Vec<NodeId>,
    /// When a voter that is not the leader starts an election, unless it hears from a leader first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub election_at: Option<Time>,
    pub log_end_offset: i64,
    pub high_watermark: i64,
    /// The reason why the metadata log cannot be written, if there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub storage_error: Option<String>,
    /// The newest records of the metadata log: offset, epoch, short name ("PartitionChange orders-0 leader 2").
    pub tail: Vec<MetadataRecordView>,
    /// Filled by the active controller only.
    pub active: Option<ActiveView>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct MetadataRecordView {
    pub offset: i64,
    pub epoch: i32,
    /// Two letters for the cell: PC, BR, TO, ...
    pub mark: String,
    pub text: String,
}

/// What the active controller holds true.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ActiveView {
    pub brokers: Vec<RegistrationView>,
    pub partitions: Vec<PartitionView>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RegistrationView {
    pub id: NodeId,
    pub broker_epoch: i64,
    pub fenced: bool,
    pub in_controlled_shutdown: bool,
    pub last_heartbeat: Time,
    /// When the session ends if no heartbeat comes: the countdown of a dead broker.
    pub session_ends: Time,
    /// The controller's first session check after `session_ends`, which is when it would fence the broker.
    #[serde(default)]
    pub fences_at: Time,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PartitionView {
    #[serde(flatten)]
    pub name: TopicPartition,
    pub replicas: Vec<NodeId>,
    pub isr: Vec<NodeId>,
    pub elr: Vec<NodeId>,
    /// While a reassignment is under way: which of `replicas` are on their way in, and which on their way out.
    pub adding: Vec<NodeId>,
    pub removing: Vec<NodeId>,
    /// -1: nobody.
    pub leader: i32,
    pub leader_epoch: i32,
    pub partition_epoch: i32,
    /// What the leader goes by: never more than there are replicas (`Partition.effectiveMinIsr`).
    pub min_insync_replicas: i32,
}

/// What a broker believes.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct BrokerView {
    pub broker_epoch: i64,
    pub fenced: bool,
    /// How far it has replayed the metadata log.
    pub metadata_offset: i64,
    pub controller: Option<NodeId>,
    /// The reason why some or all replicas cannot be written, if there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub storage_error: Option<String>,
    pub replicas: Vec<ReplicaView>,
    /// The groups that it coordinates.
    pub groups: Vec<GroupView>,
    /// The transactional ids that it coordinates.
    pub transactions: Vec<TransactionView>,
    /// Requests waiting in purgatory: "Produce from 1001, until orders-0 HW 44".
    pub parked: Vec<String>,
    /// Open connections of clients.
    pub clients: Vec<ConnectionView>,
}

impl BrokerView {
    pub fn replica(&self, partition: &TopicPartition) -> Option<&ReplicaView> {
        self.replicas.iter().find(|replica| replica.name == *partition)
    }
}

/// A connection of a client, as the broker at its other end sees it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ConnectionView {
    /// `client.id`; clients choose it.
    pub client_id: String,
    /// `HOST:PORT` that it connects from.
    pub address: String,
    /// "librdkafka 2.3.0", if it said so.
    pub software: String,
    /// APIs it has used, each with the version it last spoke.
    pub versions: Vec<(String, i16)>,
    pub requests: u64,
    /// "Fetch"
    pub last_request: String,
    pub last_at: Time,
    /// Consumers: where the last fetch began.
    pub positions: Vec<PositionView>,
}

/// Kafka's `GroupState`, and its words. `Assigning` and `Reconciling` are those of groups of the new protocol (KIP-848).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, EnumString, IntoStaticStr)]
pub enum GroupState {
    #[default]
    Unknown,
    Empty,
    PreparingRebalance,
    CompletingRebalance,
    Assigning,
    Reconciling,
    Stable,
    Dead,
}

impl GroupState {
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// A group as its coordinator has it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct GroupView {
    pub id: String,
    pub state: GroupState,
    pub generation: i32,
    /// How it shares out; empty while it has no members.
    pub protocol: String,
    /// Member id.
    pub leader: Option<String>,
    pub coordinator: NodeId,
    pub members: Vec<MemberView>,
    /// What it committed, whoever reads it now.
    pub committed: Vec<(TopicPartition, i64)>,
    /// Records of the partitions it has committed or reads that it has not committed yet. Known only where all brokers
    /// are looked at together ([`ClusterView::groups`]), otherwise 0.
    pub lag: i64,
}

/// A transactional id as its coordinator has it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct TransactionView {
    pub transactional_id: String,
    /// In Kafka's words: `Ongoing`, `PrepareCommit`, `CompleteCommit`, ...
    pub state: String,
    pub producer_id: i64,
    pub producer_epoch: i16,
    /// Which the transaction has reached, or which have not heard yet how it ended.
    pub partitions: Vec<TopicPartition>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct MemberView {
    pub id: String,
    pub instance_id: Option<String>,
    pub client_id: String,
    /// As Kafka writes it: `/127.0.0.1`.
    #[serde(default)]
    pub host: String,
    /// It has joined the rebalance and waits for the others.
    pub awaiting_join: bool,
    /// It waits for its assignment.
    pub awaiting_sync: bool,
    /// When its session ends if nothing is heard of it.
    pub session_ends: Option<Time>,
    pub partitions: Vec<PositionView>,
}

/// One replica of a partition, as the broker that holds it sees it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ReplicaView {
    #[serde(flatten)]
    pub name: TopicPartition,
    /// This broker believes that it leads.
    pub is_leader: bool,
    pub leader: i32,
    pub leader_epoch: i32,
    /// Leaders: the in-sync set as acknowledged by the controller.
    pub isr: Vec<NodeId>,
    /// Leaders: a set asked for and not yet answered.
    pub pending_isr: Option<Vec<NodeId>>,
    pub log_start_offset: i64,
    pub high_watermark: i64,
    /// Where the first open transaction begins, or the high watermark: who reads only what is committed comes so far.
    pub last_stable_offset: i64,
    pub log_end_offset: i64,
    /// Followers: the number of records by which the log ends before the high watermark that the leader last reported.
    #[serde(default)]
    pub lag: i64,
    /// Leader epochs and where each starts. -1: it is older than what is known of the log.
    pub epochs: Vec<(i32, i64)>,
    /// First offset of each segment, oldest first. The last one is being written.
    pub segments: Vec<i64>,
    /// Up to where the log was compacted: an offset before it that no record has held an older value. `None`: never.
    pub cleaned_to: Option<i64>,
    /// Whether `cleanup.policy` includes `compact`.
    #[serde(default)]
    pub compacts: bool,
    /// `retention.ms`, if the log deletes segments by age.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retention_ms: Option<u64>,
    /// The newest records (at most 64): offset, epoch, key. Of a small log that was compacted, however far they lie apart.
    pub tail: Vec<RecordView>,
    /// Records that were cut off lately, newest last (at most 16).
    pub cut: Vec<RecordView>,
    /// Leaders: what each follower has confirmed.
    pub followers: Vec<FollowerView>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RecordView {
    pub offset: i64,
    pub epoch: i32,
    pub key: Option<String>,
    /// -1: not idempotent.
    pub producer_id: i64,
    /// Since 1970; -1: none. Its producer's clock, or with `message.timestamp.type=LogAppendTime` the leader's.
    pub timestamp_ms: i64,
    pub value: String,
    /// Whether the value is null, as opposed to empty.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub tombstone: bool,
    /// The first headers, with their values as text.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub headers: Vec<(String, String)>,
    pub transaction: InTransaction,
}

/// What a record has to do with a transaction.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum InTransaction {
    #[default]
    None,
    /// Its transaction has not ended as far as this log says.
    Open,
    Committed,
    Aborted,
    /// It is the marker that ends one.
    CommitMarker,
    AbortMarker,
}

impl InTransaction {
    pub const fn is_marker(self) -> bool {
        matches!(self, Self::CommitMarker | Self::AbortMarker)
    }
}

impl RecordView {
    /// So many of a replica's newest are told.
    pub const KEPT: usize = 64;
    /// So many that it cut off are told.
    pub const CUT: usize = 16;
    /// Headers listed per record.
    const HEADERS: usize = 8;

    /// The records of a batch, as people see them. What cannot be read is left out; markers say what they mean.
    pub fn of(batch: &Batch) -> impl Iterator<Item = Self> {
        let (epoch, producer_id) = (batch.header.partition_leader_epoch, batch.header.producer_id);
        let (is_control, is_transactional) = (batch.header.is_control(), batch.header.is_transactional());
        let marker = is_control.then(|| EndMarker::read(&batch.header, &batch.records_bytes())).flatten();
        let verdict =
            marker.map(|marker| if marker.committed { "transaction committed" } else { "transaction aborted" });
        batch.records().flatten().map(move |record| {
            let text = |bytes: &Bytes| String::from_utf8_lossy(bytes).into_owned();
            let transaction = match marker {
                Some(EndMarker { committed: true, .. }) => InTransaction::CommitMarker,
                Some(_) => InTransaction::AbortMarker,
                None if is_transactional => InTransaction::Open,
                None => InTransaction::None,
            };
            let headers = record.headers.iter().take(Self::HEADERS);
            let headers = headers.map(|h| (h.key.clone(), h.value.as_ref().map(text).unwrap_or_default())).collect();
            Self {
                offset: record.offset,
                epoch,
                key: record.key.as_ref().filter(|_| verdict.is_none()).map(text),
                producer_id,
                timestamp_ms: record.timestamp,
                value: verdict.map_or_else(|| record.value.as_ref().map(text).unwrap_or_default(), str::to_owned),
                tombstone: record.value.is_none(),
                headers,
                transaction,
            }
        })
    }

    /// Tells each of the newest records of a log how its transaction ended: as the next marker of its producer says.
    pub fn settle(tail: &mut [Self]) {
        let mut ends: BTreeMap<i64, InTransaction> = BTreeMap::new();
        for record in tail.iter_mut().rev() {
            match record.transaction {
                InTransaction::CommitMarker => _ = ends.insert(record.producer_id, InTransaction::Committed),
                InTransaction::AbortMarker => _ = ends.insert(record.producer_id, InTransaction::Aborted),
                InTransaction::None => {}
                _ => record.transaction = ends.get(&record.producer_id).copied().unwrap_or(InTransaction::Open),
            }
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct FollowerView {
    pub id: NodeId,
    pub end_offset: i64,
    pub in_sync: bool,
    /// Milliseconds since it was last caught up.
    pub lag_ms: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PositionView {
    #[serde(flatten)]
    pub name: TopicPartition,
    pub position: i64,
    /// The high watermark in the last answer.
    pub high_watermark: i64,
    /// As far as this member knows; -1: it has committed nothing, or has no group.
    pub committed: i64,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LinkView {
    pub a: NodeId,
    pub b: NodeId,
    pub cut: bool,
    /// With `cut`: only frames from `a` to `b` are stopped.
    pub one_way: bool,
    pub extra_ms: u64,
}

/// A frame on its way. `event` is the id of its `Sent` event, which fetches its bytes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FrameView {
    pub event: lab_common::id::EventId,
    pub sent_at: Time,
    #[serde(flatten)]
    pub facts: crate::trace::FrameFacts,
}

/// A value that is not Kafka's default, and why.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Preset {
    pub key: String,
    pub value: String,
    pub kafka_default: String,
}
