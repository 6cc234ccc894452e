//! Kafka clients, which work with any cluster.

pub mod admin;
pub mod clients;
pub mod terminal;
pub mod workload;
