//! The released names of `lab-server`.

pub mod broker {
    pub use lab_server::broker::{Broker, METADATA_DIR, Reply};

    pub use crate::deprecated::{HEARTBEAT_VERSION, REGISTRATION_VERSION};
}

pub mod controller {
    pub use lab_server::controller::{Controller, METADATA_DIR, error_response};

    #[deprecated(since = "0.3.0", note = "renamed to `error_response`")]
    pub use lab_server::controller::error_response as refusal;

    pub mod api_versions {
        pub use lab_server::controller::api_versions::{describe, unsupported};
    }
}

pub mod coordinator {
    pub use lab_server::coordinator::{
        Append, CoordinatorContext, CoordinatorRecord, CoordinatorRuntime, CoordinatorShard, Effect, Env, WriteKind,
    };

    #[deprecated(since = "0.3.0", note = "renamed to `WriteKind`")]
    pub use lab_server::coordinator::WriteKind as Within;

    pub mod context {
        pub use lab_server::coordinator::context::{CoordinatorContext, Loading, of_log};
    }

    pub mod env {
        pub use lab_server::coordinator::env::{Append, Effect, Env, WriteKind};

        #[deprecated(since = "0.3.0", note = "renamed to `WriteKind`")]
        pub use lab_server::coordinator::env::WriteKind as Within;
    }

    pub mod error {
        pub use lab_server::coordinator::error::client_error;
    }

    pub mod placement {
        pub use lab_server::coordinator::placement::partition_for;
    }

    pub mod runtime {
        pub use lab_server::coordinator::runtime::CoordinatorRuntime;
    }

    pub mod shard {
        pub use lab_server::coordinator::shard::{CoordinatorRecord, CoordinatorShard};
    }

    pub mod timers {
        pub use lab_server::coordinator::timers::Timers;
    }
}

pub mod group {
    pub use lab_server::group::{
        Caller, Continuation, Effect, GroupCoordinator, GroupResponse, MarkerPart, OFFSETS_TOPIC, Part, Shard,
        UNKNOWN_MEMBER_ID,
    };

    #[deprecated(since = "0.3.0", note = "renamed to `multi_group`")]
    pub use self::multi_group as several;
    pub use crate::deprecated::group::{client_error, coordinator, member, placement, timers};
    #[deprecated(since = "0.3.0", note = "renamed to `Continuation`")]
    pub use lab_server::group::Continuation as Then;
    #[deprecated(since = "0.3.0", note = "renamed to `GroupResponse`")]
    pub use lab_server::group::GroupResponse as Answer;

    pub mod classic {
        pub use lab_server::group::classic::{CONSUMER, ClassicGroup, State};

        pub mod member {
            pub use lab_server::group::classic::member::Member;
        }
    }

    pub mod effect {
        pub use lab_server::group::effect::{Continuation, Effect, GroupResponse, Part, StateCall, StaticRejoin};

        #[deprecated(since = "0.3.0", note = "renamed to `Continuation`")]
        pub use lab_server::group::effect::Continuation as Then;
        #[deprecated(since = "0.3.0", note = "renamed to `GroupResponse`")]
        pub use lab_server::group::effect::GroupResponse as Answer;
    }

    pub mod multi_group {
        pub use lab_server::group::multi_group::Gathered;
    }

    pub mod offsets {
        pub use lab_server::group::offsets::{OffsetAndMetadata, Offsets};
    }

    pub mod record {
        pub use lab_server::group::record::{GroupRecord, ModernRecord};
    }

    pub mod service {
        pub use lab_server::group::service::GroupCoordinator;
    }

    pub mod shard {
        pub use lab_server::group::shard::Shard;

        pub use crate::deprecated::group::Loading;
    }

    pub mod timer {
        pub use lab_server::group::timer::{GroupTimer, GroupTimerKind};

        #[deprecated(since = "0.3.0", note = "renamed to `GroupTimerKind`")]
        pub use lab_server::group::timer::GroupTimerKind as What;
    }
}

pub mod metadata {
    pub mod acls {
        pub use lab_server::metadata::acls::{Acls, records};
    }

    pub mod alter_configs {
        pub use lab_server::metadata::alter_configs::{
            APPEND, AlterRequest, DELETE, KeyChange, Rejection, ResourceChange, ResourceResult, SET, SUBTRACT,
            changed_list, check_keys, is_message_too_long, repeated,
        };

        #[deprecated(since = "0.3.0", note = "renamed to `Rejection`")]
        pub use lab_server::metadata::alter_configs::Rejection as Refusal;
        #[deprecated(since = "0.3.0", note = "renamed to `is_message_too_long`")]
        pub use lab_server::metadata::alter_configs::is_message_too_long as is_unspeakable;
    }

    pub mod client_metrics {
        pub use lab_server::metadata::client_metrics::check;
    }

    pub mod configs {
        pub use lab_server::metadata::configs::{
            Candidate, ELR_VERSION, GROUP_VERSION, KRAFT_VERSION, Kind, Layers, METADATA_VERSION, MIN_INSYNC_REPLICAS,
            SHARE_VERSION, STREAMS_VERSION, Source, TRANSACTION_VERSION, UNCLEAN_LEADER_ELECTION_ENABLE, Value,
            default_value, describe_client_metrics, describe_group, describe_topic, inherited, inherited_raw,
            is_sensitive, topic_value, without_effect,
        };

        pub use crate::deprecated::configs::{
            BROKER_KEYS, BrokerKey, Keys, TOPIC_KEYS, TopicKey, Update, broker_key, topic_key,
        };
    }

    pub mod describe_configs {
        pub use lab_server::metadata::describe_configs::{DescribeContext, describe, list};

        #[deprecated(since = "0.3.0", note = "renamed to `DescribeContext`")]
        pub use lab_server::metadata::describe_configs::DescribeContext as Asked;
    }

    pub mod dynamic_config {
        pub use lab_server::metadata::dynamic_config::{check, check_together, list_before};
    }

    pub mod features {
        pub use lab_server::metadata::features::{
            KAFKA_FEATURES, METADATA_VERSION_LEVEL, SUPPORTED, TRANSACTION_VERSION_LEVEL, level_name,
            metadata_version_level,
        };
    }

    pub mod image {
        pub use lab_server::metadata::image::{
            Change, ConfigResource, MetadataImage, ReplayError, ResourceType, TopicImage,
        };
    }

    pub mod loggers {
        pub use lab_server::metadata::loggers::{Loggers, ROOT};
    }

    pub mod quotas {
        pub use lab_server::metadata::quotas::{EntityType, QuotaEntity, Quotas, describe};
    }

    pub mod record {
        pub use lab_server::metadata::record::{MetadataRecord, RecordError};
    }

    pub mod registration {
        pub use lab_server::metadata::registration::{
            BrokerRegistration, ControllerRegistration, NO_LEADER, NO_LEADER_CHANGE, NamedEndpoint,
            PartitionRegistration, RECOVERED, RECOVERING, SupportedFeature, nodes, numbers,
        };
    }

    pub mod scram {
        pub use lab_server::metadata::scram::{ScramCredential, ScramCredentials, describe, error_response};

        #[deprecated(since = "0.3.0", note = "renamed to `error_response`")]
        pub use lab_server::metadata::scram::error_response as refuse_all;
    }

    pub mod topic_name {
        pub use lab_server::metadata::topic_name::{collide, invalid};
    }
}

pub mod node {
    pub use lab_server::node::{
        BOOTSTRAP_CHECKPOINT, META_PROPERTIES, METADATA_VERSION_LEVEL, MetaProperties, StartError, bootstrap_records,
        check_formatted, format, format_log_dirs, format_with, format_with_credentials, format_with_records,
        format_with_voters, initial_voters_path, log_dirs, read_bootstrap, validate_security,
    };
}

pub mod raft {
    pub use lab_server::raft::{
        DYNAMIC_KRAFT_VERSION, NotLeader, Raft, RaftEvent, RaftView, ReplicaKey, VoterChangeError, VoterNode, refusal,
    };

    pub mod snapshot {
        pub use lab_server::raft::snapshot::{Snapshot, SnapshotKey, decode, encode};
    }
}

pub mod replica {
    pub use lab_server::replica::{LISTENER, PartitionKey, node_endpoints};

    pub use crate::deprecated::validate;
    #[deprecated(since = "0.2.0", note = "the replica manager sends AlterPartition requests itself")]
    pub type IsrQuestions = alter_partition::AlterPartitionManager;

    pub mod alter_partition {
        pub use lab_server::replica::alter_partition::AlterPartitionManager;
    }

    pub mod delete_records {
        pub use lab_server::replica::delete_records::PlannedDeletion;
    }

    pub mod fetch {
        pub use lab_server::replica::fetch::{FetchPlan, PlannedPartition, Replica};
    }

    pub mod leader {
        pub use lab_server::replica::leader::{
            ActiveEpoch, Follower, FollowerFetch, IsrChange, Leadership, PendingIsr,
        };
    }

    pub mod manager {
        pub use lab_server::replica::manager::{CompletedResponse, ReplicaManager};

        #[deprecated(since = "0.3.0", note = "renamed to `CompletedResponse`")]
        pub use lab_server::replica::manager::CompletedResponse as Answer;
    }

    pub mod partition {
        pub use lab_server::replica::partition::{Partition, Role, Transition};
    }

    pub mod partitions {
        pub use lab_server::replica::partitions::Partitions;
        pub use lab_server::replica::partitions::{access_count, count_access, uncounted};

        #[deprecated(since = "0.3.0", note = "renamed to `access_count`")]
        pub use lab_server::replica::partitions::access_count as looks;
        #[deprecated(since = "0.3.0", note = "renamed to `count_access`")]
        pub use lab_server::replica::partitions::count_access as looked;
        #[deprecated(since = "0.3.0", note = "renamed to `uncounted`")]
        pub use lab_server::replica::partitions::uncounted as unseen;
    }

    pub mod produce {
        pub use lab_server::replica::produce::{
            ACKS_ALL, PlannedAppend, PlannedBatch, PlannedTopic, ProduceOutcome, ProducePlan,
        };

        #[deprecated(since = "0.3.0", note = "renamed to `ProduceOutcome`")]
        pub use lab_server::replica::produce::ProduceOutcome as Produced;
    }

    pub mod purgatory {
        pub use lab_server::replica::purgatory::{
            Expired, ParkedDeletion, ParkedFetch, ParkedProduce, Purgatory, WaitingDeletion, WaitingPartition,
        };
    }

    pub mod selector {
        pub use lab_server::replica::selector::ClientLocation;
    }

    pub mod session {
        pub use lab_server::replica::session::{CaughtUp, Requester, SessionContext, Sessions, has_shard};

        #[deprecated(since = "0.3.0", note = "renamed to `SessionContext`")]
        pub type SessionAnswer = SessionContext;
        #[deprecated(since = "0.3.0", note = "renamed to `Requester`")]
        pub type Asker = Requester;
        #[deprecated(since = "0.3.0", note = "renamed to `CaughtUp`")]
        pub type Level = CaughtUp;
    }

    pub mod settings {
        pub use lab_server::replica::settings::Settings;
    }
}

pub mod transaction {
    pub use lab_server::transaction::{
        EPOCH_BUMP, Effect, Markers, Producer, ProducerIds, Requester, Shard, TRANSACTION_STATE_TOPIC, Transaction,
        TransactionCoordinator, TransactionState,
    };

    #[deprecated(since = "0.3.0", note = "renamed to `Requester`")]
    pub use lab_server::transaction::Requester as Asker;

    pub mod add_partitions {
        pub use lab_server::transaction::add_partitions::Add;
    }

    pub mod end {
        pub use lab_server::transaction::end::End;
    }

    pub mod init_producer_id {
        pub use lab_server::transaction::init_producer_id::Init;
    }

    pub mod record {
        pub use lab_server::transaction::record::TransactionRecord;
    }

    pub mod service {
        pub use lab_server::transaction::service::TransactionCoordinator;
    }

    pub mod shard {
        pub use lab_server::transaction::shard::{Entry, PendingOperation, Shard, Transition};

        #[deprecated(since = "0.3.0", note = "renamed to `PendingOperation`")]
        pub use lab_server::transaction::shard::PendingOperation as Then;
    }

    pub mod state {
        pub use lab_server::transaction::state::{Transaction, TransactionState, TransactionStateIter};
    }
}
