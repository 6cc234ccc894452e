//! The kinds of problem that a diagnosis can name, each with the rule of Kafka behind it.

use crate::narrative::HarmKind;

/// The kind of problem that the status line reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Problem {
    None,
    LostMajority,
    Unavailable,
    StaleReport,
    WrongAddress,
    FullDisk,
    UnderMinIsr,
    WaitingForFollower,
    NoActiveController,
    StalledGroup,
    Application,
    NetworkFault,
    FailedDirectory,
    RemoteStorage,
    UnderReplicated,
    Reassignment,
    NodeDown,
    UnknownBroker,
    DirectoryMove,
    Rebalance,
    ClientRejected,
    ProducerFailing,
    ProducerWaiting,
    HangingTransaction,
    Lag,
    NotConnected,
    PrimaryDown,
    SlowConsumer,
    Overtaken,
    ProducerDown,
    ConsumerDown,
    /// The application was harmed recently, and no other problem remains.
    Harm(HarmKind),
}

impl Problem {
    /// Returns the rule of Kafka by which the problem's cause leads to its symptom.
    pub fn rule(self) -> &'static str {
        match self {
            Self::LostMajority => LOST_MAJORITY,
            Self::Unavailable => UNAVAILABLE,
            Self::StaleReport => STALE_REPORT,
            Self::WrongAddress => WRONG_ADDRESS,
            Self::FullDisk => FULL_DISK,
            Self::UnderMinIsr => UNDER_MIN_ISR,
            Self::WaitingForFollower => WAITING_FOR_FOLLOWER,
            Self::NoActiveController => NO_ACTIVE_CONTROLLER,
            Self::StalledGroup => STALLED_GROUP,
            Self::Application => APPLICATION,
            Self::NetworkFault => NETWORK_FAULT,
            Self::FailedDirectory => FAILED_DIRECTORY,
            Self::RemoteStorage => REMOTE_STORAGE,
            Self::UnderReplicated => UNDER_REPLICATED,
            Self::Reassignment => REASSIGNMENT,
            Self::NodeDown => NODE_DOWN,
            Self::UnknownBroker => UNKNOWN_BROKER,
            Self::DirectoryMove => DIRECTORY_MOVE,
            Self::Rebalance => REBALANCE,
            Self::ClientRejected => CLIENT_REJECTED,
            Self::ProducerFailing => PRODUCER_FAILING,
            Self::HangingTransaction => HANGING_TRANSACTION,
            Self::Lag => LAG,
            Self::NotConnected => NOT_CONNECTED,
            Self::PrimaryDown => PRIMARY_DOWN,
            Self::None => NONE,
            Self::SlowConsumer => SLOW_CONSUMER,
            Self::ProducerDown => PRODUCER_DOWN,
            Self::ConsumerDown => CONSUMER_DOWN,
            Self::Overtaken | Self::Harm(HarmKind::Skipped) => OVERTAKEN,
            Self::ProducerWaiting | Self::Harm(HarmKind::Blocked) => PRODUCER_WAITING,
            Self::Harm(HarmKind::Lost) => LOST,
            Self::Harm(HarmKind::ReadTwice) => READ_TWICE,
            Self::Harm(HarmKind::Aborted) => ABORTED,
        }
    }
}

// KIP-595
const LOST_MAJORITY: &str = "\
    Every metadata change needs a majority of the controllers, so no leader can be elected and no ISR can change \
    until a majority is connected again.";
// KIP-631
const UNAVAILABLE: &str = "\
    Only a partition's leader accepts writes, so clients wait until the leader returns or the controller can elect \
    another replica.";
const STALE_REPORT: &str = "\
    The page shows what each node last reported, and this node may have changed since.";
// KIP-103
const WRONG_ADDRESS: &str = "\
    Clients connect to the address that a partition's leader advertises, whichever address they used to bootstrap.";
const FULL_DISK: &str = "\
    A node must append a record to its log before it can acknowledge or replicate it, and that write has failed.";
// `Partition.appendRecordsToLeader`
const UNDER_MIN_ISR: &str = "\
    The leader rejects a write with acks=all while the ISR has fewer replicas than min.insync.replicas, because too \
    few brokers would store the record.";
// `Partition.checkEnoughReplicasReachOffset`
const WAITING_FOR_FOLLOWER: &str = "\
    With acks=all, the leader waits for every replica in the ISR, so writes resume only when this follower catches \
    up or is removed from the ISR.";
// KIP-631
const NO_ACTIVE_CONTROLLER: &str = "\
    Only the active controller changes metadata, so leader elections wait while brokers serve clients with the \
    metadata that they have.";
// `GroupMetadataManager`
const STALLED_GROUP: &str = "\
    A partition or a locked record stays with its member until the group reassigns it, and the coordinator detects a \
    failed member only by a timeout.";
const APPLICATION: &str = "\
    Work waits until the application, and every system that it calls, can process it.";
const NETWORK_FAULT: &str = "\
    Every request between these two crosses the faulty link, so it arrives late, or not at all if the link is cut.";
// KIP-858
const FAILED_DIRECTORY: &str = "\
    A broker takes the replicas in a failed log directory offline, and keeps serving those in its other directories.";
// KIP-405
const REMOTE_STORAGE: &str = "\
    Old segments are read from remote storage, and a local segment cannot be deleted until it has been uploaded.";
// `Partition.maybeExpandIsr`
const UNDER_REPLICATED: &str = "\
    A replica is outside the ISR until it has caught up with the leader, so the partition can survive fewer further \
    failures.";
// KIP-455
const REASSIGNMENT: &str = "\
    A reassignment completes only when every new replica has copied the leader's log and joined the ISR.";
const NODE_DOWN: &str = "\
    The other nodes can serve every partition, but the cluster can survive fewer further failures.";
// KIP-631
const UNKNOWN_BROKER: &str = "\
    A broker gets no partitions until the active controller accepts its registration.";
// KIP-113
const DIRECTORY_MOVE: &str = "\
    The broker copies the log to the other directory, and switches to it once it has caught up.";
// KIP-429, KIP-848
const REBALANCE: &str = "\
    In a rebalance, the group reassigns its partitions, and a partition is not read between its revocation and its \
    next assignment.";
const CLIENT_REJECTED: &str = "\
    A broker serves a client only after it has authenticated, and only the requests that it is authorized to make.";
const PRODUCER_FAILING: &str = "\
    The producer's records are not being acknowledged, so the application cannot assume that Kafka has stored them.";
// KIP-98
const HANGING_TRANSACTION: &str = "\
    A read_committed consumer cannot read past the first record of an open transaction, so it waits until that \
    transaction ends.";
const LAG: &str = "\
    Lag is the number of records between a group's committed offset and the end of the log. It grows whenever \
    records arrive faster than the group processes and commits them.";
const NOT_CONNECTED: &str = "\
    The page shows only what the nodes report, so it needs a connection to a running cluster.";
// KIP-382
const PRIMARY_DOWN: &str = "\
    Mirroring is asynchronous, so the backup has only the records that were copied before the primary cluster \
    failed.";
const NONE: &str = "\
    No partition lacks a leader or an in-sync replica, and no node or client reports a problem.";
const SLOW_CONSUMER: &str = "\
    A producer does not wait for consumers, so a consumer's lag grows whenever records arrive faster than it \
    processes them.";
// `RecordAccumulator`
const PRODUCER_DOWN: &str = "\
    A producer buffers records only in its own memory, so nothing that it has not sent reaches Kafka while it is not \
    running.";
const CONSUMER_DOWN: &str = "\
    Only a group reassigns the partitions of a failed consumer, so the records for a consumer without one wait in \
    the log.";
// `UnifiedLog.deleteOldSegments`
const OVERTAKEN: &str = "\
    Retention deletes old segments whether or not they have been read, and auto.offset.reset decides where a \
    consumer resumes.";
// KIP-91
const PRODUCER_WAITING: &str = "\
    A producer holds each record in its buffer until the leader acknowledges it or the delivery times out.";
// KIP-101
const LOST: &str = "\
    A replica became leader without records that the previous leader had acknowledged, and every other replica \
    follows the new leader's log.";
// `ConsumerCoordinator`
const READ_TWICE: &str = "\
    A consumer resumes from the last committed offset, so it receives again what was processed after that offset \
    commit.";
// `TransactionCoordinator`
const ABORTED: &str = "\
    The coordinator aborts an open transaction after transaction.timeout.ms, or when a new producer takes over its \
    transactional.id.";
