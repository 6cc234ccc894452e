//! Cluster metadata: the records of the metadata log, and the image that results from replaying them.
//!
//! The active controller writes records and every node replays them. The image at an offset is a pure function of the
//! log up to that offset (KIP-631). Controllers and brokers share this module, so they interpret every record
//! identically.

pub mod record;

pub mod image;
pub mod registration;
mod replay;

pub mod acls;
pub mod alter_configs;
pub(crate) mod client_metrics;
pub mod configs;
pub mod describe_configs;
pub mod dynamic_config;
mod dynamic_listeners;
pub mod features;
pub(crate) mod loggers;
pub mod quotas;
pub mod scram;
pub mod topic_name;
