//! Kafka clients, which work with any cluster.

pub mod admin;
pub mod clients;
pub(crate) mod groups;
pub(crate) mod records;
pub(crate) mod terminal;
pub(crate) mod workload;
