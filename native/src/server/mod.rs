//! Kafka servers.

pub mod node;
