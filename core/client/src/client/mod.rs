//! The producer, consumer and admin clients, as state machines that exchange real protocol frames. The simulator and
//! the CLI run the same clients: a driver feeds them [`lab_runtime::machine::Input`]s and pulls the results from their queues.

mod config;
mod security;
mod settings;

mod last_error;
mod links;
mod metadata;
mod sensor;

mod accumulator;
mod partitioner;
mod producer;

mod group;

mod consumer;
mod share;

mod application;

mod admin;

mod mirror;

mod registry;

pub use admin::Admin;
pub use application::{
    APPLICATION_SETTINGS, Application, ApplicationConfig, Edge, TOPOLOGY_SETTINGS, Topology, TopologyConfig, event_id,
    source_of,
};
pub use config::{Acks, AdminConfig, ConsumerConfig, GroupProtocol, ProducerConfig};
pub use consumer::{Consumer, FetchedRecord, OffsetCommits, PollingConfig};
pub use group::OffsetCommitCounts;
pub(crate) use links::Links;
pub use mirror::{Mirror, MirrorConfig, SyncStore, SyncWriter};
pub use partitioner::{Partitioner, partition_for_key};
pub use producer::{Delivery, Producer, Record, SendError, exception_name};
pub use registry::{Client, ClientConfig, Results, client_settings};
pub use security::{SECURITY_SETTINGS, is_secret_setting};
pub(crate) use security::{scram_code, upsertion};
pub use settings::{CONSUMER_SETTINGS, PRODUCER_SETTINGS};
pub(crate) use settings::{Origin, Setting};
pub use share::{AcknowledgeType, RecordFilter, ShareConfig, ShareConsumer, ShareRecord};

/// The offset of the next record to consume, with the leader epoch of the last consumed record (`OffsetAndMetadata`).
/// The epoch is -1 if unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct OffsetAndEpoch {
    offset: i64,
    leader_epoch: i32,
}
