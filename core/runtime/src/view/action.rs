//! What people may do to a cluster.

use serde::{Deserialize, Serialize};

use crate::command::{AdminCommand, ConsumerCommand};
use lab_common::id::NodeId;

/// What a person may do. The simulator carries all of it out; a backend that cannot says so in the returned text.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "action", rename_all = "snake_case")]
pub enum Action {
    /// SIGKILL.
    Kill {
        node: NodeId,
    },
    /// SIGTERM.
    Stop {
        node: NodeId,
    },
    Start {
        node: NodeId,
    },
    /// SIGSTOP.
    Pause {
        node: NodeId,
    },
    /// SIGCONT.
    Resume {
        node: NodeId,
    },
    /// Kill, and lose what was not synced.
    PowerLoss {
        node: NodeId,
    },
    /// The power of a whole rack fails: of every broker and controller in it, at one instant.
    LoseRack {
        rack: String,
    },
    /// Starts a new broker with the next ID and an empty disk. Without `rack` it joins the rack with the fewest brokers.
    AddBroker {
        rack: Option<String>,
    },
    Cut {
        a: NodeId,
        b: NodeId,
        one_way: bool,
    },
    Slow {
        a: NodeId,
        b: NodeId,
        ms: u64,
    },
    /// Heals every link: nothing is cut or slow any more.
    Heal,
    /// Breaks the connections between two nodes at once; they may connect again.
    Reset {
        a: NodeId,
        b: NodeId,
    },
    /// Fills the node's disk, so that every append fails, or frees it again.
    DiskFull {
        node: NodeId,
        full: bool,
    },
    /// What the node syncs takes so much longer, until it is told otherwise.
    SlowDisk {
        node: NodeId,
        ms: u64,
    },
    /// A request that the node was sent comes once more, as from a client that was cut off and is back: of the last ones of
    /// that API (its key) the `back`th.
    Repeat {
        node: NodeId,
        api_key: i16,
        back: usize,
    },
    /// `producer` missing: the first one.
    Produce {
        producer: Option<NodeId>,
        topic: String,
        partition: Option<i32>,
        key: Option<String>,
        value: String,
    },
    Load {
        producer: Option<NodeId>,
        topic: String,
        records_per_second: u32,
        size_bytes: u32,
        keys: u32,
    },
    /// Starts another member of a group. `consumer` missing: the first that does not run.
    AddConsumer {
        consumer: Option<NodeId>,
    },
    /// Starts a consumer that was not there before, with the settings of another one.
    AnotherConsumer {
        like: NodeId,
    },
    /// Lets a consumer commit, leave its group and end. To crash it is to kill it.
    RemoveConsumer {
        consumer: NodeId,
    },
    /// Tells the application of a consumer something: to take its time, to seek, to pause a partition.
    TellConsumer {
        consumer: NodeId,
        command: ConsumerCommand,
    },
    Admin {
        command: AdminCommand,
    },
    /// Types a line into the terminal: a command of a tool of Kafka's, or something for the one that runs there.
    Type {
        line: String,
    },
    CreateTopic {
        topic: String,
        partitions: i32,
        replication_factor: i16,
        configs: Vec<(String, String)>,
    },
}
