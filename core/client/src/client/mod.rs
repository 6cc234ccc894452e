//! Producer, consumer and admin as machines over real frames. The page's simulator and the command line drive the same
//! ones: a driver hands them [`crate::seam::Input`]s and collects results from their pull queues.

mod config;
mod settings;

mod links;
mod metadata;

mod accumulator;
mod partitioner;
mod producer;

mod group;

mod consumer;

mod application;

mod admin;

mod registry;

pub use admin::Admin;
pub use application::{APPLICATION_SETTINGS, Application, ApplicationConfig, source_of};
pub use config::{Acks, AdminConfig, ConsumerConfig, ProducerConfig};
pub use consumer::{Consumer, FetchedRecord, OffsetCommits, PollingConfig};
pub use group::OffsetCommitCounts;
pub(crate) use links::Links;
pub use partitioner::{murmur2, partition_for_key};
pub use producer::{Delivery, Producer, Record, SendError};
pub use registry::{Client, ClientConfig, Results, client_settings};
pub use settings::{CONSUMER_SETTINGS, PRODUCER_SETTINGS};

/// How far a partition was read, and the epoch of the last record: -1 when nobody knows it (`OffsetAndMetadata`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct OffsetAndEpoch {
    offset: i64,
    leader_epoch: i32,
}
