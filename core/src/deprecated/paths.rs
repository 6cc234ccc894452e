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

pub mod group {
    pub use lab_server::group::*;

    pub use crate::deprecated::group::{client_error, coordinator, member, placement, timers};

    pub mod shard {
        pub use lab_server::group::shard::*;

        pub use crate::deprecated::group::Loading;
    }
}

pub mod id {
    pub use lab_common::id::*;

    pub use crate::deprecated::Command;
}

pub mod metadata {
    pub use lab_server::metadata::*;

    pub mod configs {
        pub use lab_server::metadata::configs::*;

        pub use crate::deprecated::configs::{
            BROKER_KEYS, BrokerKey, Keys, TOPIC_KEYS, TopicKey, Update, broker_key, topic_key,
        };
    }
}

pub mod replica {
    pub use lab_server::replica::*;

    pub use crate::deprecated::validate;
    #[deprecated(since = "0.2.0", note = "the replica manager sends AlterPartition requests itself")]
    pub type IsrQuestions = alter_partition::AlterPartitionManager;
}

pub mod sim {
    pub use lab_sim::sim::*;

    pub use crate::deprecated::SCENARIOS;
}

pub mod trace {
    pub use lab_runtime::trace::*;

    pub use crate::deprecated::node_name;
}

pub mod wire {
    pub use lab_protocol::wire::*;

    pub mod batch {
        pub use lab_protocol::wire::batch::*;

        pub use crate::deprecated::batch::{stamp, validate_client_batch, validate_records};
    }
}
