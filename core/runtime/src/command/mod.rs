//! The commands that users and scripts send to clients. The set is closed, so that links, recordings and scenarios can
//! store them.

pub mod admin;
mod consumer;

use serde::{Deserialize, Serialize};

pub use self::{
    admin::{AdminCommand, AdminOutcome, AdminSender},
    consumer::{ConsumerCommand, OffsetReset},
};

/// A command from a user or script to a simulated client.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Command {
    /// Producer: send one record. A missing `partition` is chosen by the partitioner.
    Produce { topic: String, partition: Option<i32>, key: Option<String>, value: String },
    /// Makes a producer send records of `size_bytes` bytes to `topic` at a steady rate. `keys` is the number of
    /// distinct keys (`k0`, `k1`, ...), or 0 for records without a key.
    Load { topic: String, records_per_second: u32, size_bytes: u32, keys: u32 },
    /// Producer: send all buffered records now.
    Flush,
    /// Admin: create a topic, retrying until it succeeds or fails permanently.
    CreateTopic { topic: String, partitions: i32, replication_factor: i16, configs: Vec<(String, String)> },
    /// Consumer: control the simulated application, for example by seeking or pausing a partition.
    Consumer(ConsumerCommand),
    /// CLI tool: a line of text that the user typed.
    Type(String),
}
