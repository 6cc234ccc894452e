//! Classifies events for display, and by partition.

use lab_common::id::TopicPartition;

use crate::{
    trace::{EventKind, MetadataKind, PipelineEvent, TransactionEvent},
    view::FailureChannel,
};

impl EventKind {
    /// Whether the event records something that a user did, such as killing a node, cutting a link or running a CLI
    /// tool.
    pub fn is_action(&self) -> bool {
        matches!(
            self,
            Self::Killed
                | Self::PowerLost
                | Self::StopAsked
                | Self::Started
                | Self::Paused
                | Self::Resumed
                | Self::LinkCut { .. }
                | Self::LinkSlowed { .. }
                | Self::LinkHealed { .. }
                | Self::LinksHealed
                | Self::RemoteStorageFault { .. }
                | Self::LinkReset { .. }
                | Self::DiskFull { .. }
                | Self::DiskFailed
                | Self::DiskReplaced
                | Self::Typed { .. }
                | Self::AdminAsked { .. }
                | Self::Pipeline(PipelineEvent::Configured { .. })
                | Self::Transaction(TransactionEvent::MarkersHeld { .. })
        ) || matches!(self, Self::Directory(event) if event.is_action())
    }

    /// Whether the event is notable enough to pause playback at: a user action, an election, an ISR change, a
    /// rebalance, or lost or rejected records.
    pub fn is_interesting(&self) -> bool {
        self.is_action()
            || matches!(self, Self::Pipeline(event) if event.is_interesting())
            || matches!(self, Self::Group(event) if event.is_interesting())
            || matches!(self, Self::Directory(event) if !event.is_routine())
            || matches!(self, Self::Security(event) if event.is_interesting())
            || matches!(self, Self::Tiered(event) if event.is_interesting())
            // A callback on the sender thread follows a `BatchFailed`.
            || matches!(self, Self::ProducerFailed(failure) if failure.channel != FailureChannel::SenderCallback)
            || matches!(
                self,
                Self::Stopped
                    | Self::ConfigChanged { .. }
                    | Self::QuorumLeaderElected { .. }
                    | Self::MetadataTruncated { .. }
                    | Self::BrokerFenced { .. }
                    | Self::BrokerUnfenced { .. }
                    | Self::BrokerShuttingDown { .. }
                    | Self::BrokerUnregistered { .. }
                    | Self::RegistrationTimedOut { .. }
                    | Self::FeatureChanged { .. }
                    | Self::AssignmentChanged { .. }
                    | Self::TopicCreated { .. }
                    | Self::TopicDeleted { .. }
                    | Self::PartitionChanged { .. }
                    | Self::BecameLeader { .. }
                    | Self::DuplicateRecognized { .. }
                    | Self::AppendRefused { .. }
                    | Self::OutOfSpace { .. }
                    | Self::Truncated { .. }
 | Self::LogRestarted { .. }
                    | Self::MemberLeft { .. }
                    | Self::RebalanceStarted { .. }
                    | Self::GroupStable { .. }
                    | Self::BatchRetried { .. }
                    | Self::BatchFailed { .. }
                    | Self::ProducerFenced { .. }
                    | Self::RecordsLost { .. }
                    | Self::PromiseBroken { .. }
            )
    }

    /// Whether the event is routine and hidden by default, such as a heartbeat, an empty fetch or the metadata log's
    /// periodic activity. A hidden event can still be the cause of other events.
    pub fn is_background(&self) -> bool {
        match self {
            Self::Sent(frame) => frame.background,
            Self::MetadataAppended { kinds, .. } => kinds.iter().all(|kind| *kind == MetadataKind::NoOp),
            Self::MetadataReplayed { .. }
            | Self::MetadataHighWatermark { .. }
            | Self::Pipeline(PipelineEvent::Emitted { .. } | PipelineEvent::RowRead { .. }) => true,
            _ => false,
        }
    }

    /// Returns the partition that the event concerns.
    pub fn partition(&self) -> Option<&TopicPartition> {
        match self {
            Self::PartitionChanged { partition, .. }
            | Self::AssignmentChanged { partition, .. }
            | Self::BecameLeader { partition, .. }
            | Self::BecameFollower { partition, .. }
            | Self::Appended { partition, .. }
            | Self::DuplicateRecognized { partition, .. }
            | Self::AppendRefused { partition, .. }
            | Self::ProduceParked { partition, .. }
            | Self::ProduceAnswered { partition, .. }
            | Self::HighWatermark { partition, .. }
            | Self::FollowerCaughtUp { partition, .. }
            | Self::IsrShrinkAsked { partition, .. }
            | Self::IsrExpandAsked { partition, .. }
            | Self::Truncated { partition, .. }
            | Self::LogRestarted { partition, .. }
            | Self::Recovered { partition, .. }
            | Self::FetchFailed { partition, .. }
            | Self::LogCleaned { partition, .. }
            | Self::RetentionApplied { partition, .. }
            | Self::OffsetReset { partition, .. }
            | Self::RecordBuffered { partition, .. }
            | Self::BatchSent { partition, .. }
            | Self::BatchAcked { partition, .. }
            | Self::BatchRetried { partition, .. }
            | Self::BatchFailed { partition, .. }
            | Self::LeaderLearned { partition, .. }
            | Self::OffsetCommitted { partition, .. }
            | Self::RecordsRead { partition, .. }
            | Self::Transaction(TransactionEvent::MarkerWritten { partition, .. })
            | Self::RecordProcessed { partition, .. } => Some(partition),
            Self::Directory(event) => event.partition.as_ref(),
            Self::Tiered(event) => Some(&event.partition),
            Self::Group(event) => event.records().map(|records| &records.partition),
            _ => None,
        }
    }
}
