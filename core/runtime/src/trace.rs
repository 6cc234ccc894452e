//! The event log, from which everything that users see is derived: the animation, the timeline, the "Why?"
//! explanations, announcements, goals and golden traces. Each event kind has a description ([`EventKind::text`]) and a
//! reference to the Kafka code behind it ([`EventKind::rule`]).

mod classify;
mod directory;
mod election;
mod frame;
mod group;
mod leaders;
mod level;
mod names;
mod payload;
mod pipeline;
mod rule;
mod security;
mod settings;
mod text;
mod tiered;
mod transaction;

pub use directory::{DirectoryChange, DirectoryEvent};
pub use election::{Elected, ElectionBasis, ElectionTrigger, QuorumRole};
pub use frame::{FrameDetail, FrameFacts};
pub use group::{GroupEvent, ShareOutcome, ShareRecords};
use lab_common::{
    id::{EventId, NodeId, TopicPartition},
    time::Time,
};
pub use leaders::{Leading, leaders};
pub use level::LogLevel;
pub use names::Names;
pub use payload::{Payload, RecordPreview};
pub use pipeline::{DropReason, MessageChange, PipelineEvent, Recovery};
pub use security::SecurityEvent;
use serde::{Deserialize, Serialize};
pub use tiered::{TieredChange, TieredEvent};
pub use transaction::TransactionEvent;

use crate::view::ProducerFailure;

/// A trace event: something that happened on one node or client at one time, with a link to the event that caused it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Event {
    pub id: EventId,
    pub at: Time,
    pub node: NodeId,
    /// The earlier event that caused this one.
    pub cause: Option<EventId>,
    #[serde(flatten)]
    pub kind: EventKind,
}

/// The type of a trace event, with its details. Offsets, epochs and error codes have the same values as in Kafka.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum EventKind {
    // User actions and network frames, recorded by the driver.
    Killed,
    PowerLost,
    StopAsked,
    Stopped,
    Started,
    Paused,
    Resumed,
    LinkCut {
        a: NodeId,
        b: NodeId,
        one_way: bool,
    },
    LinkSlowed {
        a: NodeId,
        b: NodeId,
        ms: u64,
    },
    LinksHealed,
    LinkReset {
        a: NodeId,
        b: NodeId,
    },
    /// A user filled the node's disk as an injected fault, or freed it again if `full` is false.
    DiskFull {
        full: bool,
    },
    DiskFailed,
    DiskReplaced,
    /// A user ran one of Kafka's CLI tools.
    Typed {
        line: String,
    },
    /// A user sent an admin request to the node. `line` is the command as text: `config orders min.insync.replicas 1`
    /// sets a config of the topic `orders`.
    AdminAsked {
        line: String,
    },
    ConfigChanged {
        resource: String,
        /// The topic whose config changed, if `resource` is a topic.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        topic: Option<String>,
        /// Whether `resource` is one broker or all brokers.
        #[serde(default)]
        of_brokers: bool,
        key: String,
        /// The config's new value, or `None` if it was reset to its default.
        value: Option<String>,
        /// The reason why the configured value has no effect in Kafka Lab, or `None` if it takes effect.
        without_effect: Option<String>,
    },
    /// A node sent a request or response. For routine traffic (heartbeats, empty fetches and metadata polls), the
    /// `background` flag is set and the event is hidden by default.
    Sent(Box<FrameFacts>),

    // The quorum (KIP-595, KIP-996).
    RaftRole {
        role: QuorumRole,
        epoch: i32,
        leader: Option<NodeId>,
    },
    VoteGranted {
        to: NodeId,
        epoch: i32,
        pre_vote: bool,
    },
    VoteRefused {
        to: NodeId,
        epoch: i32,
        pre_vote: bool,
        reason: String,
    },
    QuorumLeaderElected {
        epoch: i32,
        votes: Vec<NodeId>,
    },
    MetadataAppended {
        base_offset: i64,
        last_offset: i64,
        records: Vec<String>,
        /// The kind of each of `records`.
        #[serde(default)]
        kinds: Vec<MetadataKind>,
    },
    MetadataHighWatermark {
        offset: i64,
    },
    MetadataTruncated {
        to: i64,
        from: i64,
    },
    MetadataReplayed {
        offset: i64,
    },
    /// A controller rejected this node's request with a non-retriable error. `by` is the controller's ID, and `error`
    /// is the Kafka error code.
    TurnedAway {
        by: NodeId,
        error: i16,
    },

    // The controller.
    BrokerRegistered {
        broker: NodeId,
        broker_epoch: i64,
    },
    BrokerFenced {
        broker: NodeId,
        silent_ms: u64,
        session_ms: u64,
    },
    BrokerUnfenced {
        broker: NodeId,
    },
    BrokerShuttingDown {
        broker: NodeId,
    },
    /// An administrator unregistered the broker (KIP-746).
    BrokerUnregistered {
        broker: NodeId,
    },
    /// A new feature level was finalized. Level 0 disables the feature.
    FeatureChanged {
        feature: String,
        level: i16,
    },
    TopicCreated {
        topic: String,
        partitions: i32,
    },
    /// The replica set changed, or a reassignment started or ended (KIP-455). Any resulting leader or ISR change
    /// follows as [`Self::PartitionChanged`].
    AssignmentChanged {
        partition: TopicPartition,
        replicas: Vec<NodeId>,
        adding: Vec<NodeId>,
        removing: Vec<NodeId>,
        previous_replicas: Vec<NodeId>,
    },
    TopicDeleted {
        topic: String,
    },
    /// The controller changed a partition's leader or ISR. `leader` is -1 if there is none.
    PartitionChanged {
        partition: TopicPartition,
        leader: i32,
        /// The trigger of the election, and the reason why the new leader qualified. Set only if a new leader was
        /// elected, and only on the controller that ran the election.
        elected: Option<Elected>,
        leader_epoch: i32,
        partition_epoch: i32,
        isr: Vec<NodeId>,
        previous_leader: i32,
        previous_isr: Vec<NodeId>,
        why: String,
    },

    // A broker's partitions.
    BecameLeader {
        partition: TopicPartition,
        leader_epoch: i32,
        start_offset: i64,
    },
    BecameFollower {
        partition: TopicPartition,
        leader: i32,
        leader_epoch: i32,
    },
    Appended {
        partition: TopicPartition,
        base_offset: i64,
        last_offset: i64,
        leader_epoch: i32,
        as_leader: bool,
    },
    /// The leader recognized a batch from an idempotent producer as a duplicate, and did not append it again (KIP-98).
    /// The original batch is at `base_offset`.
    DuplicateRecognized {
        partition: TopicPartition,
        producer_id: i64,
        base_sequence: i32,
        base_offset: i64,
    },
    AppendRefused {
        partition: TopicPartition,
        error: i16,
        why: String,
    },
    /// The leader delayed its response to an acks=all Produce request until the high watermark reaches
    /// `required_offset`.
    ProduceParked {
        partition: TopicPartition,
        required_offset: i64,
    },
    ProduceAnswered {
        partition: TopicPartition,
        base_offset: i64,
        error: i16,
    },
    HighWatermark {
        partition: TopicPartition,
        from: i64,
        to: i64,
        as_leader: bool,
    },
    FollowerCaughtUp {
        partition: TopicPartition,
        follower: NodeId,
        end_offset: i64,
    },
    IsrShrinkAsked {
        partition: TopicPartition,
        out: Vec<NodeId>,
        lag_ms: u64,
    },
    IsrExpandAsked {
        partition: TopicPartition,
        joining: NodeId,
    },
    Truncated {
        partition: TopicPartition,
        from: i64,
        to: i64,
        why: String,
    },
    /// A follower emptied its log, which ended at `end_offset`, because its leader has deleted all those records.
    LogRestarted {
        partition: TopicPartition,
        end_offset: i64,
        start_offset: i64,
        why: String,
    },
    Recovered {
        partition: TopicPartition,
        end_offset: i64,
        cut_bytes: u64,
    },
    /// The log cleaner compacted the partition's records between the offsets `from` and `to`.
    LogCleaned {
        partition: TopicPartition,
        from: i64,
        to: i64,
        /// The number of records that the log cleaner examined, including those that it removed.
        records: u64,
        removed: u64,
    },
    ProducerIdsAllocated {
        first: i64,
        count: i32,
    },

    // Group coordinator events.
    /// This broker finished loading the given `partition` of `__consumer_offsets`, and is now the coordinator for that
    /// partition's groups. `groups` and `records` count what the broker loaded.
    CoordinatorLoaded {
        partition: i32,
        groups: u32,
        records: u64,
    },
    /// The coordinator assigned a member ID, with which the new member must rejoin (KIP-394).
    MemberIdGiven {
        group: String,
        member: String,
    },
    MemberJoined {
        group: String,
        member: String,
        client: String,
        instance_id: Option<String>,
    },
    /// A static member rejoined under a new member ID, without a rebalance (KIP-345).
    StaticMemberReturned {
        group: String,
        instance_id: String,
        old_member: String,
        member: String,
    },
    MemberLeft {
        group: String,
        member: String,
        why: String,
    },
    RebalanceStarted {
        group: String,
        generation: i32,
        members: u32,
        why: String,
    },
    /// The join phase of a rebalance completed, which starts a new group generation. The group leader must now assign
    /// the partitions, using the assignor named in `protocol`.
    GenerationBegan {
        group: String,
        generation: i32,
        protocol: String,
        leader: String,
        members: Vec<String>,
    },
    /// The group leader submitted the partition assignment.
    AssignmentGiven {
        group: String,
        generation: i32,
        leader: String,
    },
    GroupStable {
        group: String,
        generation: i32,
    },
    OffsetCommitted {
        group: String,
        member: String,
        generation: i32,
        partition: TopicPartition,
        offset: i64,
    },
    OffsetCommitRefused {
        group: String,
        member: String,
        error: i16,
    },

    // Clients.
    /// A consumer received its assignment for this generation.
    PartitionsAssigned {
        group: String,
        generation: i32,
        member: String,
        partitions: Vec<TopicPartition>,
        /// Whether `generation` is a member epoch, as with the consumer protocol and in a share group.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        is_member_epoch: bool,
    },
    /// A consumer stopped reading these partitions. `lost` is true if it had been removed from the group, and false if
    /// it revoked them for a rebalance.
    PartitionsRevoked {
        group: String,
        generation: i32,
        partitions: Vec<TopicPartition>,
        lost: bool,
    },
    RecordBuffered {
        partition: TopicPartition,
        key: Option<String>,
        /// The first bytes of the value, as in a [`RecordPreview`], or `None` for a tombstone.
        #[serde(default)]
        value: Option<String>,
    },
    BatchSent {
        partition: TopicPartition,
        base_sequence: i32,
        records: i32,
        attempt: u32,
    },
    BatchAcked {
        partition: TopicPartition,
        /// The broker that acknowledged the batch.
        leader: i32,
        base_offset: i64,
        records: i32,
    },
    BatchRetried {
        partition: TopicPartition,
        error: i16,
        why: String,
    },
    BatchFailed {
        partition: TopicPartition,
        error: i16,
        why: String,
    },
    /// A producer received confirmation that its transaction was committed or aborted.
    TransactionEnded {
        transactional_id: String,
        committed: bool,
    },
    /// Another producer took over this producer's transactional ID.
    ProducerFenced {
        transactional_id: String,
    },
    ConnectRefused {
        to: NodeId,
    },
    LeaderLearned {
        partition: TopicPartition,
        leader: i32,
        leader_epoch: i32,
    },
    /// A consumer's `poll()` returned the records of `partition` with offsets from `from` to `to`, inclusive.
    RecordsRead {
        partition: TopicPartition,
        from: i64,
        to: i64,
    },
    /// A simulated application finished processing the record at `offset`. A plain simulated consumer emits this event
    /// only if its processing time per record is above zero.
    RecordProcessed {
        partition: TopicPartition,
        offset: i64,
    },

    // Checkers.
    /// An unclean leader election lost committed records, because the new `leader` does not have them. The lost offsets
    /// start at `from` and end before `to`.
    RecordsLost {
        partition: TopicPartition,
        from: i64,
        to: i64,
        leader: i32,
        leader_epoch: i32,
    },
    PromiseBroken {
        promise: String,
        detail: String,
    },

    // Failures that only a node's log can report.
    /// A node detected that its disk is full (`full` is true), or that it can write again (`full` is false). The
    /// injection of the fault that fills the disk is a separate event, `DiskFull`.
    OutOfSpace {
        full: bool,
    },
    /// A follower failed to replicate the partition from `leader` at `offset`, for the reason in `why`.
    FetchFailed {
        partition: TopicPartition,
        leader: NodeId,
        offset: i64,
        why: String,
    },
    /// A server closed a client's connection without a response, for example because of a malformed request or a
    /// connection limit. `remote` is the client's address, and `why` is the reason.
    ConnectionRejected {
        remote: String,
        why: String,
    },

    /// An event from one of an application's record-processing steps, or from a system outside Kafka, such as a
    /// database.
    Pipeline(PipelineEvent),
    /// An event of a consumer group (KIP-848) or a share group (KIP-932).
    Group(GroupEvent),
    /// An event of encryption, authentication, authorization or quotas.
    Security(Box<SecurityEvent>),
    /// A broker stops, because it has not registered within `initial.broker.registration.timeout.ms`.
    RegistrationTimedOut {
        timeout_ms: u64,
    },
    /// An event of a transaction coordinator, or of a marker.
    Transaction(TransactionEvent),
    /// A simulated producer's application received an exception.
    ProducerFailed(Box<ProducerFailure>),
    /// The fault between the brokers and the object store of the remote tier changed.
    RemoteStorageFault {
        fault: crate::view::RemoteStorageFault,
    },
    /// An event of a broker with several log directories.
    Directory(Box<DirectoryEvent>),
    /// An event of tiered storage (KIP-405).
    Tiered(Box<TieredEvent>),
    /// The faults of the link between two nodes were removed.
    LinkHealed {
        a: NodeId,
        b: NodeId,
    },
    /// Retention moved a replica's log start offset.
    RetentionApplied {
        partition: TopicPartition,
        from: i64,
        to: i64,
    },
    /// A consumer applied `auto.offset.reset`, because its position `from` was out of range.
    OffsetReset {
        partition: TopicPartition,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        from: Option<i64>,
        to: i64,
    },
}

impl From<PipelineEvent> for EventKind {
    fn from(event: PipelineEvent) -> Self {
        Self::Pipeline(event)
    }
}

/// The kind of a record in the metadata log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum MetadataKind {
    /// A record that an idle quorum writes (KIP-835).
    NoOp,
    /// The control record with which a quorum leader begins its epoch.
    LeaderChange,
    #[default]
    Other,
}
