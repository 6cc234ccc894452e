//! The level at which a node logs each event. No match here has a default arm, so a new event must declare its level.

use super::{DirectoryChange, ElectionBasis, EventKind, GroupEvent, SecurityEvent, TieredChange, TransactionEvent};

/// The severity of a line in a node's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogLevel {
    /// Normal operation, or a client's own mistake.
    Info,
    /// Something failed or was discarded, and the cluster may recover by itself.
    Warn,
    /// Data is lost or unavailable, or an operator must act.
    Error,
}

impl LogLevel {
    fn warn_if(is_warning: bool) -> Self {
        if is_warning { Self::Warn } else { Self::Info }
    }
}

impl EventKind {
    /// Returns the level of this event in a node's log. Only events that a machine notes are logged at all.
    pub fn level(&self) -> LogLevel {
        match self {
            Self::Directory(event) => event.change.level(),
            Self::Tiered(event) => event.change.level(),
            Self::Group(event) => event.level(),
            Self::Security(event) => event.level(),
            Self::Transaction(event) => event.level(),
            Self::RecordsLost { .. } | Self::PromiseBroken { .. } | Self::RegistrationTimedOut { .. } => {
                LogLevel::Error
            }
            Self::TurnedAway { .. }
            | Self::MetadataTruncated { .. }
            | Self::AppendRefused { .. }
            | Self::IsrShrinkAsked { .. }
            | Self::Truncated { .. }
            | Self::FetchFailed { .. }
            | Self::ConnectionRejected { .. }
            | Self::BatchRetried { .. }
            | Self::BatchFailed { .. }
            | Self::ProducerFenced { .. }
            | Self::ProducerFailed(_)
            | Self::ConnectRefused { .. } => LogLevel::Warn,
            // In a controlled shutdown the broker asks to be fenced, so `silent_ms` is 0.
            Self::BrokerFenced { silent_ms, .. } => LogLevel::warn_if(*silent_ms > 0),
            Self::Recovered { cut_bytes, .. } => LogLevel::warn_if(*cut_bytes > 0),
            Self::ConfigChanged { without_effect, .. } => LogLevel::warn_if(without_effect.is_some()),
            Self::PartitionChanged { elected, .. } => {
                LogLevel::warn_if(elected.is_some_and(|it| it.claim == ElectionBasis::Unclean))
            }
            Self::OutOfSpace { full } => LogLevel::warn_if(*full),
            Self::Killed
            | Self::PowerLost
            | Self::StopAsked
            | Self::Stopped
            | Self::Started
            | Self::Paused
            | Self::Resumed
            | Self::LinkCut { .. }
            | Self::LinkSlowed { .. }
            | Self::LinkHealed { .. }
            | Self::LinksHealed
            | Self::LinkReset { .. }
            | Self::DiskFull { .. }
            | Self::DiskFailed
            | Self::DiskReplaced
            | Self::Typed { .. }
            | Self::AdminAsked { .. }
            | Self::Sent(_)
            | Self::RaftRole { .. }
            | Self::VoteGranted { .. }
            | Self::VoteRefused { .. }
            | Self::QuorumLeaderElected { .. }
            | Self::MetadataAppended { .. }
            | Self::MetadataHighWatermark { .. }
            | Self::MetadataReplayed { .. }
            | Self::BrokerRegistered { .. }
            | Self::BrokerUnfenced { .. }
            | Self::BrokerShuttingDown { .. }
            | Self::BrokerUnregistered { .. }
            | Self::FeatureChanged { .. }
            | Self::TopicCreated { .. }
            | Self::AssignmentChanged { .. }
            | Self::TopicDeleted { .. }
            | Self::LogRestarted { .. }
            | Self::BecameLeader { .. }
            | Self::BecameFollower { .. }
            | Self::Appended { .. }
            | Self::DuplicateRecognized { .. }
            | Self::ProduceParked { .. }
            | Self::ProduceAnswered { .. }
            | Self::HighWatermark { .. }
            | Self::FollowerCaughtUp { .. }
            | Self::IsrExpandAsked { .. }
            | Self::LogCleaned { .. }
            | Self::RetentionApplied { .. }
            | Self::OffsetReset { .. }
            | Self::ProducerIdsAllocated { .. }
            | Self::CoordinatorLoaded { .. }
            | Self::MemberIdGiven { .. }
            | Self::MemberJoined { .. }
            | Self::StaticMemberReturned { .. }
            | Self::MemberLeft { .. }
            | Self::RebalanceStarted { .. }
            | Self::GenerationBegan { .. }
            | Self::AssignmentGiven { .. }
            | Self::GroupStable { .. }
            | Self::OffsetCommitted { .. }
            | Self::OffsetCommitRefused { .. }
            | Self::PartitionsAssigned { .. }
            | Self::PartitionsRevoked { .. }
            | Self::RecordBuffered { .. }
            | Self::BatchSent { .. }
            | Self::BatchAcked { .. }
            | Self::TransactionEnded { .. }
            | Self::LeaderLearned { .. }
            | Self::RecordsRead { .. }
            | Self::RecordProcessed { .. }
            | Self::Pipeline(_)
            | Self::RemoteStorageFault { .. } => LogLevel::Info,
        }
    }
}

impl DirectoryChange {
    fn level(&self) -> LogLevel {
        match self {
            Self::Failed { .. } | Self::Halted { .. } | Self::ReplicaDamaged { .. } | Self::MetadataLost { .. } => {
                LogLevel::Error
            }
            Self::Recreated
            | Self::SetAside
            | Self::CheckpointIgnored { .. }
            | Self::UnknownSetAside { .. }
            | Self::DamagedSetAside
            | Self::RecordsSetAside { .. }
            | Self::Incomplete { .. }
            | Self::NotCompared { .. }
            | Self::NotRestored { .. }
            | Self::CompactionStopped { .. }
            | Self::MoveFailed { .. } => LogLevel::Warn,
            Self::Injected { .. }
            | Self::Placed
            | Self::TakenBack { .. }
            | Self::Comparing
            | Self::Restored { .. }
            | Self::SetAsideDeleted { .. }
            | Self::MoveStarted { .. }
            | Self::Moved { .. }
            | Self::MoveCancelled => LogLevel::Info,
        }
    }
}

impl TieredChange {
    fn level(&self) -> LogLevel {
        match self {
            Self::Failed { .. } => LogLevel::Error,
            Self::Unaccounted { .. } => LogLevel::Warn,
            Self::CopyStarted { .. }
            | Self::CopyFinished { .. }
            | Self::RemoteDeleted { .. }
            | Self::LocalDeleted { .. }
            | Self::Read { .. }
            | Self::Rebuilt { .. } => LogLevel::Info,
        }
    }
}

impl GroupEvent {
    fn level(&self) -> LogLevel {
        match self {
            Self::DeadLetterFailed { .. } => LogLevel::Error,
            Self::NotReady { .. } => LogLevel::Warn,
            Self::EpochBumped { .. }
            | Self::TargetComputed { .. }
            | Self::MemberReconciled { .. }
            | Self::Stable { .. }
            | Self::Converted { .. }
            | Self::ShareLoaded { .. }
            | Self::Acquired { .. }
            | Self::Settled { .. }
            | Self::DeadLettered { .. }
            | Self::TasksReconciled { .. } => LogLevel::Info,
        }
    }
}

impl SecurityEvent {
    fn level(&self) -> LogLevel {
        match self {
            // These are failures of the node's own connections.
            Self::LoginFailed { .. } | Self::NotAuthorized { .. } => LogLevel::Warn,
            // Any client can cause the first three, which Kafka logs at this level too.
            Self::TlsFailed { .. }
            | Self::AuthenticationFailed { .. }
            | Self::Denied { .. }
            | Self::Authenticated { .. }
            | Self::AclChanged { .. }
            | Self::Throttled { .. } => LogLevel::Info,
        }
    }
}

impl TransactionEvent {
    fn level(&self) -> LogLevel {
        match self {
            Self::Logged { .. } | Self::MarkerWritten { .. } | Self::Loaded { .. } | Self::MarkersHeld { .. } => {
                LogLevel::Info
            }
        }
    }
}
