//! The modules that have deprecated names. Each one re-exports the current module and adds its aliases.

pub mod authorize {
    pub use lab_protocol::authorize::*;

    pub use crate::deprecated::authorize;
}

pub mod broker {
    pub use lab_server::broker::*;

    pub use crate::deprecated::{HEARTBEAT_VERSION, REGISTRATION_VERSION};
}

pub mod client {
    pub use lab_client::client::*;

    pub use crate::deprecated::{ConsumerCommand, OffsetReset};
}

pub mod command {
    pub use lab_runtime::command::*;

    #[deprecated(since = "0.3.0", note = "renamed to `AdminOutcome`")]
    pub use lab_runtime::command::AdminOutcome as Told;
    #[deprecated(since = "0.3.0", note = "renamed to `AdminSender`")]
    pub use lab_runtime::command::AdminSender as Ask;

    pub mod admin {
        pub use lab_runtime::command::admin::*;

        #[deprecated(since = "0.3.0", note = "renamed to `AdminOutcome`")]
        pub use lab_runtime::command::admin::AdminOutcome as Told;
        #[deprecated(since = "0.3.0", note = "renamed to `AdminSender`")]
        pub use lab_runtime::command::admin::AdminSender as Ask;
    }
}

pub mod controller {
    pub use lab_server::controller::*;

    #[deprecated(since = "0.3.0", note = "renamed to `error_response`")]
    pub use lab_server::controller::error_response as refusal;
}

pub mod coordinator {
    pub use lab_server::coordinator::*;

    #[deprecated(since = "0.3.0", note = "renamed to `WriteKind`")]
    pub use lab_server::coordinator::WriteKind as Within;

    pub mod env {
        pub use lab_server::coordinator::env::*;

        #[deprecated(since = "0.3.0", note = "renamed to `WriteKind`")]
        pub use lab_server::coordinator::env::WriteKind as Within;
    }
}

pub mod goal {
    pub use lab_sim::goal::*;

    #[deprecated(since = "0.3.0", note = "renamed to `ProcessingAnomaly`")]
    pub type Mishap = ProcessingAnomaly;
}

pub mod group {
    pub use lab_server::group::*;

    #[deprecated(since = "0.3.0", note = "renamed to `multi_group`")]
    pub use self::multi_group as several;
    pub use crate::deprecated::group::{client_error, coordinator, member, placement, timers};
    #[deprecated(since = "0.3.0", note = "renamed to `Continuation`")]
    pub use lab_server::group::Continuation as Then;
    #[deprecated(since = "0.3.0", note = "renamed to `GroupResponse`")]
    pub use lab_server::group::GroupResponse as Answer;

    pub mod effect {
        pub use lab_server::group::effect::*;

        #[deprecated(since = "0.3.0", note = "renamed to `Continuation`")]
        pub use lab_server::group::effect::Continuation as Then;
        #[deprecated(since = "0.3.0", note = "renamed to `GroupResponse`")]
        pub use lab_server::group::effect::GroupResponse as Answer;
    }

    pub mod shard {
        pub use lab_server::group::shard::*;

        pub use crate::deprecated::group::Loading;
    }

    pub mod timer {
        pub use lab_server::group::timer::*;

        #[deprecated(since = "0.3.0", note = "renamed to `GroupTimerKind`")]
        pub use lab_server::group::timer::GroupTimerKind as What;
    }
}

pub mod id {
    pub use lab_common::id::*;

    pub use crate::deprecated::Command;
}

pub mod live {
    pub use lab_runtime::live::*;

    #[deprecated(since = "0.3.0", note = "renamed to `UnsupportedFeature`")]
    pub type Cannot = UnsupportedFeature;
    #[deprecated(since = "0.3.0", note = "renamed to `LiveRequest`")]
    pub use lab_runtime::live::LiveRequest as Ask;
}

pub mod log {
    pub use lab_storage::log::*;

    #[deprecated(since = "0.3.0", note = "renamed to `rejection`")]
    pub use self::rejection as refusal;

    pub mod cleaner {
        pub use lab_storage::log::cleaner::*;

        pub mod work {
            pub use lab_storage::log::cleaner::work::*;

            #[deprecated(since = "0.3.0", note = "renamed to `WorkResult`")]
            pub use lab_storage::log::cleaner::work::WorkResult as Worked;
            #[deprecated(since = "0.3.0", note = "renamed to `ClassifiedBatch`")]
            pub type Judged = ClassifiedBatch;
        }
    }

    pub mod rejection {
        pub use lab_storage::log::rejection::*;

        #[deprecated(since = "0.3.0", note = "renamed to `Rejection`")]
        pub type Refusal = Rejection;
        #[deprecated(since = "0.3.0", note = "renamed to `request_level_rejection`")]
        pub use lab_storage::log::rejection::request_level_rejection as throws_early;
        #[deprecated(since = "0.3.0", note = "renamed to `single_batch`")]
        pub use lab_storage::log::rejection::single_batch as the_batch;
    }
}

pub mod metadata {
    pub use lab_server::metadata::*;

    pub mod alter_configs {
        pub use lab_server::metadata::alter_configs::*;

        #[deprecated(since = "0.3.0", note = "renamed to `Rejection`")]
        pub use lab_server::metadata::alter_configs::Rejection as Refusal;
        #[deprecated(since = "0.3.0", note = "renamed to `is_message_too_long`")]
        pub use lab_server::metadata::alter_configs::is_message_too_long as is_unspeakable;
    }

    pub mod configs {
        pub use lab_server::metadata::configs::*;

        pub use crate::deprecated::configs::{
            BROKER_KEYS, BrokerKey, Keys, TOPIC_KEYS, TopicKey, Update, broker_key, topic_key,
        };
    }

    pub mod describe_configs {
        pub use lab_server::metadata::describe_configs::*;

        #[deprecated(since = "0.3.0", note = "renamed to `DescribeContext`")]
        pub use lab_server::metadata::describe_configs::DescribeContext as Asked;
    }

    pub mod scram {
        pub use lab_server::metadata::scram::*;

        #[deprecated(since = "0.3.0", note = "renamed to `error_response`")]
        pub use lab_server::metadata::scram::error_response as refuse_all;
    }
}

pub mod replica {
    pub use lab_server::replica::*;

    pub use crate::deprecated::validate;
    #[deprecated(since = "0.2.0", note = "the replica manager sends AlterPartition requests itself")]
    pub type IsrQuestions = alter_partition::AlterPartitionManager;

    pub mod manager {
        pub use lab_server::replica::manager::*;

        #[deprecated(since = "0.3.0", note = "renamed to `CompletedResponse`")]
        pub use lab_server::replica::manager::CompletedResponse as Answer;
    }

    pub mod partitions {
        pub use lab_server::replica::partitions::*;

        #[cfg(debug_assertions)]
        #[deprecated(since = "0.3.0", note = "renamed to `access_count`")]
        pub use lab_server::replica::partitions::access_count as looks;
        #[cfg(debug_assertions)]
        #[deprecated(since = "0.3.0", note = "renamed to `count_access`")]
        pub use lab_server::replica::partitions::count_access as looked;
        #[cfg(debug_assertions)]
        #[deprecated(since = "0.3.0", note = "renamed to `uncounted`")]
        pub use lab_server::replica::partitions::uncounted as unseen;
    }

    pub mod produce {
        pub use lab_server::replica::produce::*;

        #[deprecated(since = "0.3.0", note = "renamed to `ProduceOutcome`")]
        pub use lab_server::replica::produce::ProduceOutcome as Produced;
    }

    pub mod session {
        pub use lab_server::replica::session::*;

        #[deprecated(since = "0.3.0", note = "renamed to `SessionContext`")]
        pub type SessionAnswer = SessionContext;
        #[deprecated(since = "0.3.0", note = "renamed to `Requester`")]
        pub type Asker = Requester;
        #[deprecated(since = "0.3.0", note = "renamed to `CaughtUp`")]
        pub type Level = CaughtUp;
    }
}

pub mod security {
    pub use lab_protocol::security::*;
    pub use lab_server::security::*;

    #[deprecated(since = "0.3.0", note = "renamed to `SecurityContext`")]
    pub use lab_server::security::SecurityContext as Asked;
    #[deprecated(since = "0.3.0", note = "renamed to `respond`")]
    pub use lab_server::security::respond as answer;
}

pub mod sim {
    #[doc(hidden)]
    pub use lab_sim::sim::*;
    #[doc(inline)]
    pub use lab_sim::sim::{LinkError, Scenario, ScenarioError, Session, World};

    #[doc(hidden)]
    pub use crate::deprecated::SCENARIOS;
    #[deprecated(since = "0.3.0", note = "renamed to `ScenarioError`")]
    pub type Mistake = ScenarioError;
    #[deprecated(since = "0.3.0", note = "renamed to `ExternalResponse`")]
    #[doc(hidden)]
    pub use lab_sim::sim::ExternalResponse as Answer;
}

pub mod tool {
    pub use lab_client::tool::*;

    #[deprecated(since = "0.3.0", note = "renamed to `is_inspection`")]
    pub use lab_client::tool::is_inspection as only_looks;

    #[deprecated(since = "0.5.0", note = "renamed to `is_inspection`; a command's text does not show what it sends")]
    pub fn is_read_only(line: &str) -> bool {
        is_inspection(line)
    }
}

pub mod trace {
    pub use lab_runtime::trace::*;

    pub use crate::deprecated::node_name;
    #[deprecated(since = "0.3.0", note = "renamed to `ElectionBasis`")]
    pub use lab_runtime::trace::ElectionBasis as Claim;
    #[deprecated(since = "0.3.0", note = "renamed to `ElectionTrigger`")]
    pub use lab_runtime::trace::ElectionTrigger as Occasion;
}

pub mod transaction {
    pub use lab_server::transaction::*;

    #[deprecated(since = "0.3.0", note = "renamed to `Requester`")]
    pub use lab_server::transaction::Requester as Asker;

    pub mod shard {
        pub use lab_server::transaction::shard::*;

        #[deprecated(since = "0.3.0", note = "renamed to `PendingOperation`")]
        pub use lab_server::transaction::shard::PendingOperation as Then;
    }
}

pub mod view {
    pub use lab_runtime::view::*;

    #[deprecated(since = "0.3.0", note = "renamed to `ClientIdentity`")]
    pub use lab_runtime::view::ClientIdentity as Who;
    #[deprecated(since = "0.3.0", note = "renamed to `TerminalCommand`")]
    pub type Typed = TerminalCommand;
}

pub mod wire {
    pub use lab_protocol::wire::*;

    pub mod annotate {
        pub use lab_protocol::wire::annotate::*;

        #[deprecated(since = "0.3.0", note = "renamed to `FrameKind`")]
        pub use lab_protocol::wire::annotate::FrameKind as What;
    }

    pub mod batch {
        pub use lab_protocol::wire::batch::*;

        pub use crate::deprecated::batch::{stamp, validate_client_batch, validate_records};
        #[deprecated(since = "0.3.0", note = "renamed to `RetainedRecord`")]
        pub use lab_protocol::wire::batch::RetainedRecord as Kept;
    }
}

pub mod zoo {
    pub use lab_common::zoo::*;

    #[deprecated(since = "0.3.0", note = "renamed to `IS_ENABLED`")]
    pub use lab_common::zoo::IS_ENABLED as IS_OPEN;
}
