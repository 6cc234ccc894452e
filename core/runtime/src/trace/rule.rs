//! Maps each event kind to the Kafka code that implements it.

use crate::trace::EventKind;

impl EventKind {
    /// Returns the name of the Apache Kafka 4.4 class that implements the behavior this event reports, followed by the
    /// relevant KIP if there is one. Returns an empty string for most user actions and for sent frames.
    pub fn rule(&self) -> &'static str {
        match self {
            Self::Killed
            | Self::PowerLost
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
            | Self::Sent(_) => "",
            Self::StopAsked | Self::Stopped | Self::BrokerShuttingDown { .. } => "BrokerLifecycleManager, KIP-631",
            Self::ConfigChanged { .. } => "ConfigurationControlManager",
            Self::RaftRole { .. } => "QuorumState, KIP-595",
            Self::VoteGranted { pre_vote: true, .. } | Self::VoteRefused { pre_vote: true, .. } => {
                "KafkaRaftClient, KIP-996"
            }
            Self::VoteGranted { .. } | Self::VoteRefused { .. } => "KafkaRaftClient, KIP-595",
            Self::QuorumLeaderElected { .. } => "CandidateState, KIP-595",
            Self::MetadataAppended { .. } => "QuorumController, KIP-631",
            Self::MetadataHighWatermark { .. } => "LeaderState, KIP-595",
            Self::MetadataTruncated { .. } => "KafkaRaftClient, KIP-595",
            Self::MetadataReplayed { .. } => "MetadataLoader, KIP-631",
            Self::RegistrationTimedOut { .. } => "BrokerLifecycleManager",
            Self::TurnedAway { .. } => "ClusterControlManager, KIP-631",
            Self::BrokerRegistered { .. } => "ClusterControlManager, KIP-631",
            Self::BrokerFenced { .. } => "BrokerHeartbeatManager, KIP-631",
            Self::BrokerUnfenced { .. } | Self::TopicCreated { .. } | Self::TopicDeleted { .. } => {
                "ReplicationControlManager, KIP-631"
            }
            Self::BrokerUnregistered { .. } => "ReplicationControlManager, KIP-746",
            Self::FeatureChanged { .. } => "FeatureControlManager, KIP-584",
            Self::AssignmentChanged { .. } => "PartitionReassignmentReplicas, KIP-455",
            Self::PartitionChanged { .. } => "PartitionChangeBuilder, KIP-631",
            Self::BecameLeader { .. } => "Partition.makeLeader, KIP-101",
            Self::BecameFollower { .. } => "Partition.makeFollower, KIP-101",
            Self::Appended { as_leader: true, .. } | Self::AppendRefused { .. } => "Partition.appendRecordsToLeader",
            Self::Appended { as_leader: false, .. } | Self::HighWatermark { as_leader: false, .. } => {
                "ReplicaFetcherThread"
            }
            Self::DuplicateRecognized { .. } => "ProducerStateManager, KIP-98",
            Self::ProduceParked { .. } => "DelayedProduce",
            Self::ProduceAnswered { .. } => "ReplicaManager",
            Self::HighWatermark { as_leader: true, .. } => "Partition.maybeIncrementLeaderHW",
            Self::FollowerCaughtUp { .. } => "Replica.updateFetchStateOrThrow",
            Self::IsrShrinkAsked { .. } => "Partition.maybeShrinkIsr, KIP-497",
            Self::IsrExpandAsked { .. } => "Partition.maybeExpandIsr, KIP-497",
            Self::LogRestarted { .. } => "AbstractFetcherThread.fetchOffsetAndTruncate",
            Self::Truncated { .. } => "AbstractFetcherThread, KIP-101",
            Self::Recovered { .. } => "LogLoader",
            Self::LogCleaned { .. } => "LogCleaner, KIP-534",
            Self::RetentionApplied { .. } => "UnifiedLog.deleteOldSegments",
            Self::OffsetReset { .. } => "OffsetFetcher.resetPositionsIfNeeded",
            Self::ProducerIdsAllocated { .. } => "ProducerIdControlManager, KIP-730",
            Self::CoordinatorLoaded { .. } => "CoordinatorRuntime",
            Self::PartitionsAssigned { .. } | Self::PartitionsRevoked { .. } => "ConsumerCoordinator, KIP-429",
            Self::MemberIdGiven { .. } => "GroupMetadataManager, KIP-394",
            Self::StaticMemberReturned { .. } => "GroupMetadataManager, KIP-345",
            Self::RebalanceStarted { .. } => "GroupMetadataManager.prepareRebalance",
            Self::MemberJoined { .. }
            | Self::MemberLeft { .. }
            | Self::GenerationBegan { .. }
            | Self::AssignmentGiven { .. }
            | Self::GroupStable { .. } => "GroupMetadataManager",
            Self::OffsetCommitted { .. } | Self::OffsetCommitRefused { .. } => "OffsetMetadataManager",
            Self::RecordBuffered { .. } => "RecordAccumulator",
            Self::BatchSent { .. } | Self::BatchAcked { .. } => "Sender",
            Self::BatchRetried { .. } => "Sender.reenqueueBatch",
            Self::BatchFailed { .. } => "Sender.failBatch, KIP-91",
            Self::TransactionEnded { .. } => "TransactionManager, KIP-98",
            Self::ProducerFenced { .. } => "ProducerFencedException, KIP-98",
            Self::ConnectRefused { .. } => "NetworkClient",
            Self::LeaderLearned { .. } => "Metadata",
            Self::RecordsRead { .. } => "Fetcher",
            Self::Pipeline(event) => event.rule(),
            Self::Group(event) => event.rule(),
            Self::Directory(event) => event.rule(),
            Self::Security(event) => event.rule(),
            Self::Tiered(event) => event.rule(),
            Self::Transaction(event) => event.rule(),
            Self::ProducerFailed(_) => "KafkaProducer",
            Self::RecordProcessed { .. } => "the application",
            Self::RecordsLost { .. } => "PartitionChangeBuilder",
            Self::PromiseBroken { .. } => "the lab's invariant checks",
            Self::OutOfSpace { .. } => "LogDirFailureChannel, KIP-858",
            Self::FetchFailed { .. } => "AbstractFetcherThread",
            Self::ConnectionRejected { .. } => "SocketServer",
        }
    }
}
