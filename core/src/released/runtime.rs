//! The released names of `lab-runtime`.

pub mod command {
    pub use lab_runtime::command::{
        AdminCommand, AdminOutcome, AdminSender, Command, ConsumerCommand, OffsetReset, ProducerCommand, RecordsToSend,
    };

    #[deprecated(since = "0.3.0", note = "renamed to `AdminOutcome`")]
    pub use lab_runtime::command::AdminOutcome as Told;
    #[deprecated(since = "0.3.0", note = "renamed to `AdminSender`")]
    pub use lab_runtime::command::AdminSender as Ask;

    pub mod admin {
        pub use lab_runtime::command::admin::{
            AdminCommand, AdminOutcome, AdminSender, configure_group, configure_topic, delete_records, delete_topic,
            elect, move_replicas, reassign,
        };

        #[deprecated(since = "0.3.0", note = "renamed to `AdminOutcome`")]
        pub use lab_runtime::command::admin::AdminOutcome as Told;
        #[deprecated(since = "0.3.0", note = "renamed to `AdminSender`")]
        pub use lab_runtime::command::admin::AdminSender as Ask;
    }
}

pub mod job {
    pub use lab_runtime::job::{Job, JobResult};
}

pub mod live {
    pub use lab_runtime::live::{
        Assembly, Changes, ClientMessage, LiveRequest, Section, ServerMessage, SessionInfo, UnsupportedFeature, Update,
        add_clients, from_hex, to_hex,
    };

    #[deprecated(since = "0.3.0", note = "renamed to `UnsupportedFeature`")]
    pub type Cannot = UnsupportedFeature;
    #[deprecated(since = "0.3.0", note = "renamed to `LiveRequest`")]
    pub use lab_runtime::live::LiveRequest as Ask;
}

pub mod metrics {
    pub use lab_runtime::metrics::{
        ConsumerMetrics, Labels, LagHistory, LagSample, LagStatus, MAX_SERIES, METRICS, Metric, ProducerMetrics,
        Source, write_text,
    };
}

pub mod net {
    pub use lab_runtime::net::{
        CLIENT_SOFTWARE_VERSION, ClientRequest, Connections, Limits, LoginError, NetworkClient, NetworkEvent,
        NetworkSettings, Session, Throttling, assumed_version, backoff_ms,
    };
}

pub mod quota {
    pub use lab_runtime::quota::{Name, QuotaManager, Window};
}

pub mod remote {
    pub use lab_runtime::remote::{RemoteError, RemoteRequest, RemoteResult};
}

pub mod reply {
    pub use lab_runtime::reply::Reply;
}

/// The released name of [`machine`].
pub use self::machine as seam;

pub mod machine {
    pub use lab_runtime::machine::{Ctx, Input, Listener, Machine, Now, Numbering, Outbox, Output, Part, Time};
}

pub mod stats {
    pub use lab_runtime::stats::{
        BrokerStats, ChannelStats, ControllerStats, ReplicationStats, TopicStats, TopicTraffic,
    };
}

pub mod trace {
    pub use lab_runtime::trace::{
        DirectoryChange, DirectoryEvent, DropReason, Elected, ElectionBasis, ElectionTrigger, Event, EventKind,
        FrameDetail, FrameFacts, GroupEvent, Leading, LogLevel, MessageChange, MetadataKind, Names, Payload,
        PipelineEvent, QuorumRole, RecordPreview, Recovery, SecurityEvent, ShareOutcome, ShareRecords, TieredChange,
        TieredEvent, TransactionEvent, leaders,
    };

    pub use crate::deprecated::node_name;
    #[deprecated(since = "0.3.0", note = "renamed to `ElectionBasis`")]
    pub use lab_runtime::trace::ElectionBasis as Claim;
    #[deprecated(since = "0.3.0", note = "renamed to `ElectionTrigger`")]
    pub use lab_runtime::trace::ElectionTrigger as Occasion;
}

pub mod view {
    pub use lab_runtime::view::{
        AccessView, AclView, Action, ActiveView, ApplicationPhase, ApplicationView, AttemptCounts, BrokerState,
        BrokerView, CallbackView, ClientIdentity, ClientView, ClusterView, ConnectedClient, ConnectionView,
        ConnectorView, ConsumerView, ControllerView, Deadline, DeadlineKind, DeliveryState, DirectoryFault,
        DirectoryView, ErrorClass, ExternalKind, ExternalView, Failover, FailureChannel, FileDamage, FollowerView,
        FrameView, FutureView, GroupState, GroupType, GroupView, Headline, HeldRecord, InTransaction, JoinInput,
        JoinKind, JoinResult, JoinView, LinkView, ListenerView, MemberTasks, MemberView, MessageView,
        MetadataRecordView, MirrorView, MirroredPartition, NetworkUse, NodeState, NodeView, OffsetPair, PartitionView,
        PathChange, Payload, PendingBatch, PoolView, PositionView, Preset, ProcessState, ProducerCall, ProducerFailure,
        ProducerView, QueueView, QuotaView, Reconciliation, RecordInProgress, RecordPreview, RecordView,
        RegistrationView, RemoteObject, RemoteOperation, RemoteOperationView, RemoteSegmentState, RemoteSegmentView,
        RemoteStorageFault, RemoteStorageView, ReplicaView, Row, SchemaView, SecurityView, ServiceView,
        ShareConsumerView, SharePartitionView, ShareRangeView, SourceKind, StoreView, StoredBatch, StreamsView,
        TableView, TaskId, TaskView, Tasks, TerminalCommand, TieredView, TimerView, TopologyView, TransactionPhase,
        TransactionRecordView, TransactionView, UnservedRecords, UnservedView, WindowedRecord, Wiring,
        replication_factor,
    };

    #[deprecated(since = "0.3.0", note = "renamed to `ClientIdentity`")]
    pub use lab_runtime::view::ClientIdentity as Who;
    #[deprecated(since = "0.3.0", note = "renamed to `TerminalCommand`")]
    pub type Typed = TerminalCommand;
}
