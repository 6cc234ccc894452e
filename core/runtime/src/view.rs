//! The cluster state shown to users ([`ClusterView`]) and the actions they can take ([`Action`]). The page knows
//! nothing else about a cluster.
//!
//! Each node reports its own local view, so the page can show two brokers that both consider themselves leader.
//! [`ClusterView::headline`] is the one shared reducer that derives the headline from these views.

mod action;
mod clients;
mod deadlines;
mod directories;
mod failures;
mod groups;
mod mirror;
mod pipeline;
mod records;
mod reduce;
mod remote_storage;
mod replicas;
mod security;
mod state;
mod tasks;
mod terminal;
mod tiered;
mod transactions;
mod unserved;

use lab_common::{
    id::{NodeId, NodeKind, TopicPartition},
    time::Time,
};
use serde::{Deserialize, Serialize};
use strum::{EnumString, IntoStaticStr};

pub use self::{
    action::Action,
    clients::{
        ApplicationPhase, ApplicationView, ClientIdentity, ClientView, ConnectedClient, ConsumerView, HeldRecord,
        PoolView, ProducerView, ShareConsumerView, TransactionPhase,
    },
    deadlines::{Deadline, DeadlineKind, TimerView},
    directories::{DirectoryFault, DirectoryView, FileDamage, FutureView, PathChange},
    failures::{CallbackView, ErrorClass, FailureChannel, ProducerCall, ProducerFailure},
    groups::{DeliveryState, GroupType, Reconciliation, SharePartitionView, ShareRangeView},
    mirror::{Failover, MirrorView, MirroredPartition, OffsetPair},
    pipeline::*,
    records::{PendingBatch, StoredBatch},
    reduce::Headline,
    remote_storage::{RemoteObject, RemoteOperation, RemoteOperationView, RemoteStorageFault, RemoteStorageView},
    replicas::{FollowerView, InTransaction, RecordView, ReplicaView},
    security::{AccessView, AclView, ListenerView, QuotaView, SecurityView},
    state::{BrokerState, NodeState, replication_factor},
    tasks::{MemberTasks, TaskId, Tasks},
    terminal::TerminalCommand,
    tiered::{RemoteSegmentState, RemoteSegmentView, TieredView},
    transactions::TransactionRecordView,
    unserved::{UnservedRecords, UnservedView},
};
pub use crate::trace::{Payload, RecordPreview};
use crate::{
    stats::{BrokerStats, ControllerStats},
    trace::{MetadataKind, QuorumRole},
};

/// A snapshot of the cluster's nodes, clients and network at one instant, as the web page displays it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ClusterView {
    pub at: Time,
    /// The number of trace events recorded so far.
    pub events: u64,
    pub nodes: Vec<NodeView>,
    /// The clients. In JSON they form one list per kind: `producers`, `consumers` and `applications`.
    #[serde(flatten, with = "clients::by_kind")]
    pub clients: Vec<ClientView>,
    /// The simulated systems outside Kafka that the scenario uses.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub externals: Vec<ExternalView>,
    pub links: Vec<LinkView>,
    /// Frames that have been sent but have not arrived.
    pub in_flight: Vec<FrameView>,
    /// The settings that differ from Kafka's defaults in this cluster, listed for display.
    pub presets: Vec<Preset>,
    /// A message for each invariant violation that the simulator has detected in this run. Any entry indicates a bug.
    pub violations: Vec<String>,
    /// `None` for a real cluster, and for a simulated one that has no listeners of its own and no quotas.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub security: Option<Box<SecurityView>>,
    /// `None` unless the scenario mirrors topics to a second cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mirror: Option<Box<MirrorView>>,
    /// Empty unless the scenario limits the brokers' `bandwidth`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub network: Vec<NetworkUse>,
    /// `None` unless tiered storage is enabled.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub remote_storage: Option<Box<RemoteStorageView>>,
}

/// The run state of a node's or client's process: alive, down, paused or shutting down.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum ProcessState {
    #[default]
    Alive,
    Down,
    Paused,
    /// The process is shutting down gracefully, and is still handing over leadership to other nodes.
    Stopping,
}

impl ProcessState {
    /// Whether the process handles inputs and timers.
    fn runs(self) -> bool {
        matches!(self, Self::Alive | Self::Stopping)
    }

    pub fn name(self) -> &'static str {
        self.into()
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct NodeView {
    pub id: NodeId,
    pub kind: NodeKind,
    pub process: ProcessState,
    /// When the node's state was read. Older than `ClusterView::at` for a node that is down or paused.
    pub as_of: Time,
    /// Whether a real node that should be running has stopped reporting, so that its state here is out of date.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_stale: bool,
    pub address: String,
    pub pid: Option<u32>,
    pub rack: Option<String>,
    /// The address that a simulated broker advertises, if it is not the one on which it listens. Neither clients
    /// nor followers can then reach it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wrong_address: Option<String>,
    /// The cluster ID with which a simulated node was formatted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster_id: Option<String>,
    pub controller: Option<ControllerView>,
    pub broker: Option<BrokerView>,
}

/// One controller's own view of the metadata quorum and of its replica of the metadata log, for display.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ControllerView {
    pub role: QuorumRole,
    pub epoch: i32,
    pub leader: Option<NodeId>,
    pub voted_for: Option<NodeId>,
    /// For a candidate, the voters that have granted their vote so far.
    pub votes: Vec<NodeId>,
    pub voters: Vec<NodeId>,
    /// Whether this controller is not a voter of a dynamic quorum. After a disk replacement, that can be so although
    /// `voters` has its node ID, because a voter also has a directory ID (KIP-853).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_observer: bool,
    /// The time at which this voter will start an election, unless it hears from a quorum leader first. `None` on the
    /// quorum leader.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub election_at: Option<Time>,
    /// The time at which `election_at` was set. `None` if this controller cannot start an election.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub election_since: Option<Time>,
    pub log_end_offset: i64,
    pub high_watermark: i64,
    /// The reason why the metadata log cannot be written, if there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub storage_error: Option<String>,
    /// The newest records of the metadata log, each with its offset, its epoch and a summary such as "PartitionChange
    /// orders-0 leader 2".
    pub tail: Vec<MetadataRecordView>,
    /// The state that only the active controller has. `None` on other voters.
    pub active: Option<ActiveView>,
    /// The counters behind the metrics. `None` for an attached cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stats: Option<ControllerStats>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct MetadataRecordView {
    pub offset: i64,
    pub epoch: i32,
    /// A two-letter label with which the web page marks the record's type, such as `PC` for a PartitionChangeRecord.
    pub mark: String,
    /// `name` and `detail` as one line.
    pub text: String,
    pub kind: MetadataKind,
    /// The name of the record's type, such as `PartitionChange`.
    pub name: String,
    pub detail: String,
}

/// The active controller's view of brokers and partitions.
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
    /// When the broker session expires unless a heartbeat arrives.
    pub session_ends: Time,
    /// The time at which the controller will fence the broker unless a heartbeat arrives. Sessions are checked
    /// periodically, so this can be later than `session_ends`.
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
    /// The replicas that an ongoing reassignment is adding to the partition.
    pub adding: Vec<NodeId>,
    pub removing: Vec<NodeId>,
    /// The leader's broker ID, or -1 if there is none.
    pub leader: i32,
    pub leader_epoch: i32,
    pub partition_epoch: i32,
    /// The effective `min.insync.replicas`, capped at the number of replicas (`Partition.effectiveMinIsr`).
    pub min_insync_replicas: i32,
    /// The broker that led when the ISR became empty. It is elected once the ELR is empty too (KIP-966).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_known_leader: Option<NodeId>,
    /// The topic's `unclean.leader.election.enable`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allows_unclean_election: bool,
}

/// One broker's replicas, groups, transactions and clients as that broker sees them, for display. The controller may
/// have newer information.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct BrokerView {
    #[serde(default)]
    pub state: BrokerState,
    pub broker_epoch: i64,
    pub fenced: bool,
    /// The offset up to which the broker has replayed the metadata log.
    pub metadata_offset: i64,
    pub controller: Option<NodeId>,
    /// The storage error that currently prevents this broker from writing to some or all of its replicas, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub storage_error: Option<String>,
    pub replicas: Vec<ReplicaView>,
    /// The groups that this broker coordinates.
    pub groups: Vec<GroupView>,
    /// The share-partitions that this broker leads, and those whose state it stores as a share coordinator.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub share_partitions: Vec<SharePartitionView>,
    /// The transactional IDs that this broker coordinates.
    pub transactions: Vec<TransactionView>,
    /// One line of text for each delayed request in the broker's purgatory. For example, "Produce from 1001, until
    /// orders-0 HW 44" means that client 1001 waits for that partition's high watermark to reach 44.
    pub parked: Vec<String>,
    /// The number of Produce requests in `parked`, where they come first.
    #[serde(default)]
    pub delayed_produces: usize,
    /// Open client connections.
    pub clients: Vec<ConnectionView>,
    /// The counters behind the metrics. `None` for an attached cluster, and on the live page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stats: Option<Box<BrokerStats>>,
    /// The log directories. Empty if the broker has only one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub directories: Vec<DirectoryView>,
    /// The records that the topics lack, as far as this broker knows.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unserved: Vec<UnservedView>,
    /// The timers of the replicas: those of lagging followers, and the next retention check.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub deadlines: Vec<Deadline>,
}

/// A simulated broker's network traffic over the last three whole seconds, in bytes per second.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NetworkUse {
    pub node: NodeId,
    pub sent: u64,
    pub received: u64,
    /// The limit on `sent`.
    pub bandwidth: u64,
}

impl BrokerView {
    pub fn replica(&self, partition: &TopicPartition) -> Option<&ReplicaView> {
        self.replicas.iter().find(|replica| replica.name == *partition)
    }

    /// Returns the total size of the broker's partition logs.
    pub fn disk_bytes(&self) -> u64 {
        self.replicas.iter().map(|replica| replica.size_bytes).sum()
    }
}

/// A client connection, as seen by the broker.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ConnectionView {
    /// The `client.id`, chosen by the client.
    pub client_id: String,
    /// The client's `HOST:PORT`.
    pub address: String,
    /// The client software, such as "librdkafka 2.3.0", if the client reported it.
    pub software: String,
    /// The APIs that the client has used, each with the last version used.
    pub versions: Vec<(String, i16)>,
    pub requests: u64,
    /// The API name of the last request, such as "Fetch".
    pub last_request: String,
    pub last_at: Time,
    /// For a consumer, the offset that it last requested in each partition.
    pub positions: Vec<PositionView>,
}

/// Kafka's `GroupState`. `Assigning` and `Reconciling` apply only to the new consumer protocol (KIP-848).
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
    /// The topics of a streams group are missing or wrongly partitioned (KIP-1071).
    NotReady,
}

impl GroupState {
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// A group, as seen by its coordinator.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct GroupView {
    pub id: String,
    pub state: GroupState,
    pub generation: i32,
    /// The name of the group's partition assignor, such as `range`. Empty if the group has no members.
    pub protocol: String,
    /// The group leader's member ID.
    pub leader: Option<String>,
    pub coordinator: NodeId,
    pub members: Vec<MemberView>,
    /// All of the group's committed offsets, including those of partitions that no member is assigned now.
    pub committed: Vec<(TopicPartition, i64)>,
    /// The group's total lag, summed over every partition that is assigned to it or has a committed offset. A single
    /// broker reports 0 here. [`ClusterView::groups`] computes the real value from the reports of all brokers.
    pub lag: i64,
    /// The group's type. For a consumer group or a share group, `generation` is the group epoch.
    #[serde(default, skip_serializing_if = "GroupType::is_classic")]
    pub group_type: GroupType,
    /// The group epoch for which the target assignment was computed. `None` for a classic group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub assignment_epoch: Option<i32>,
    /// A share group's progress in each partition. Only [`ClusterView::groups`] fills it in.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub share_partitions: Vec<SharePartitionView>,
    /// The offsets that open transactions have committed, which take effect with their commit markers.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pending: Vec<(TopicPartition, i64)>,
    /// The reason why a streams group is `NotReady`, as its members receive it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub not_ready: Option<String>,
    /// The group's partition of `__consumer_offsets`. `None` for an attached cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stored_in: Option<TopicPartition>,
    /// The leader epoch of `stored_in` in which the broker is the coordinator.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub coordinator_epoch: Option<i32>,
    /// The timer that ends a classic group's initial delay or join phase.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub join_timer: Option<TimerView>,
}

/// A transactional ID, as seen by its coordinator.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct TransactionView {
    pub transactional_id: String,
    /// Kafka's name for the state: `Ongoing`, `PrepareCommit`, `CompleteCommit`, ...
    pub state: String,
    /// Whether the outcome is decided and the markers are still being written.
    #[serde(default)]
    pub is_ending: bool,
    pub producer_id: i64,
    pub producer_epoch: i16,
    /// The partitions that belong to the current transaction. While the transaction is committing or aborting, this
    /// lists only the partitions whose marker has not been written yet.
    pub partitions: Vec<TopicPartition>,
    /// The ID's partition of `__transaction_state`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stored_in: Option<TopicPartition>,
    /// The `partitions` whose markers an injected fault holds back.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub held: Vec<TopicPartition>,
    /// The leader epoch of `stored_in` in which the broker is the coordinator.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub coordinator_epoch: Option<i32>,
    /// The start of an ongoing transaction, and the periodic check that will abort it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub abort_timer: Option<TimerView>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct MemberView {
    pub id: String,
    pub instance_id: Option<String>,
    pub client_id: String,
    /// The member's IP address with a leading slash, as Kafka reports it, such as `/127.0.0.1`.
    #[serde(default)]
    pub host: String,
    /// Whether the member has sent JoinGroup for the current rebalance, and is waiting for the other members to join.
    pub awaiting_join: bool,
    /// Whether the member has sent SyncGroup, and is waiting for the coordinator to respond with its assignment.
    pub awaiting_sync: bool,
    /// When the member's session expires unless a heartbeat arrives.
    pub session_ends: Option<Time>,
    /// The time at which `session_ends` was set. `None` while the member waits for the coordinator's response.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub session_since: Option<Time>,
    pub partitions: Vec<PositionView>,
    /// The member's progress toward its target assignment. `None` in a classic group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reconciliation: Option<Reconciliation>,
    /// The member's tasks in a streams group. `partitions` then lists the input of its active tasks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tasks: Option<Box<MemberTasks>>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PositionView {
    #[serde(flatten)]
    pub name: TopicPartition,
    pub position: i64,
    /// The partition's high watermark, as reported in the last Fetch response that the consumer received.
    pub high_watermark: i64,
    /// The consumer's last known committed offset for this partition. -1 if it knows of none or has no group.
    pub committed: i64,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LinkView {
    pub a: NodeId,
    pub b: NodeId,
    pub cut: bool,
    /// Whether the link, if it is cut, blocks only the frames from node `a` to node `b`. Otherwise a cut blocks both
    /// directions.
    pub one_way: bool,
    pub extra_ms: u64,
}

/// A frame in flight. `event` is the ID of its `Sent` event, by which its bytes can be looked up.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FrameView {
    pub event: lab_common::id::EventId,
    pub sent_at: Time,
    #[serde(flatten)]
    pub facts: crate::trace::FrameFacts,
}

/// A config key whose value in this cluster differs from Kafka's default. Holds both values, for display.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Preset {
    pub key: String,
    pub value: String,
    pub kafka_default: String,
}
