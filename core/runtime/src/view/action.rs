//! User actions on a cluster.

use lab_common::id::{NodeId, TopicPartition};
use serde::{Deserialize, Serialize};

use super::RemoteStorageFault;
use crate::command::{AdminCommand, ConsumerCommand, ProducerCommand};

/// An action that a user can take on a cluster, such as injecting a fault or producing a record. The simulator supports
/// all of them; other backends return an error message for those that they cannot perform.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "action", rename_all = "snake_case")]
pub enum Action {
    /// Kills the node, as with SIGKILL.
    Kill {
        node: NodeId,
    },
    /// Shuts the node down gracefully, as with SIGTERM.
    Stop {
        node: NodeId,
    },
    Start {
        node: NodeId,
    },
    /// Freezes the node, as with SIGSTOP.
    Pause {
        node: NodeId,
    },
    /// Resumes a paused node, as with SIGCONT.
    Resume {
        node: NodeId,
    },
    /// Kills the node and discards its unsynced data.
    PowerLoss {
        node: NodeId,
    },
    /// Cuts the power of every broker and controller in a rack at the same instant.
    LoseRack {
        rack: String,
    },
    /// Starts a new broker with the next ID and an empty disk. Without `rack` it joins the rack with the fewest brokers.
    AddBroker {
        rack: Option<String>,
    },
    /// Starts a new controller with the next ID, as an observer of the quorum (KIP-853).
    NewController,
    /// Adds a controller to the voters of a dynamic quorum.
    AddController {
        node: NodeId,
    },
    /// Removes a controller from the voters of a dynamic quorum. It keeps running as an observer.
    RemoveController {
        node: NodeId,
    },
    /// Gives a controller that is down an empty disk, and so a new directory ID.
    FormatController {
        node: NodeId,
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
    /// Removes all link cuts and added latency, and the fault of remote storage.
    Heal,
    /// Resets the connections between two nodes, which may then reconnect.
    Reset {
        a: NodeId,
        b: NodeId,
    },
    /// Fills the node's disk, so that every append fails, or frees it again.
    DiskFull {
        node: NodeId,
        full: bool,
    },
    /// Fails all of a broker's disks. The broker halts, and cannot start until the disk is replaced.
    DiskFail {
        node: NodeId,
    },
    /// Gives a broker that is down an empty, formatted disk.
    DiskReplace {
        node: NodeId,
    },
    /// Adds `ms` of latency to each of the node's fsyncs, until changed again.
    SlowDisk {
        node: NodeId,
        ms: u64,
    },
    /// Resends an earlier request to `node`, as a client might after reconnecting. `api_key` selects the type of
    /// request. `back` selects among the earlier requests of that type: 0 is the newest, 1 the one before it, and so
    /// on.
    Repeat {
        node: NodeId,
        api_key: i16,
        back: usize,
    },
    /// Produces one record. Uses the first producer if `producer` is `None`.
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
    /// Starts the stopped consumer `consumer`, which then joins its group. If `consumer` is `None`, starts the first
    /// stopped consumer.
    AddConsumer {
        consumer: Option<NodeId>,
    },
    /// Starts a new consumer with the same settings as the existing consumer `like`.
    AnotherConsumer {
        like: NodeId,
    },
    /// Closes a consumer gracefully: it commits its offsets and leaves its group. Use `Kill` to crash it.
    RemoveConsumer {
        consumer: NodeId,
    },
    /// Sends `command` to the simulated application of `consumer`. The command changes the processing time per record,
    /// seeks, or pauses or resumes a partition.
    TellConsumer {
        consumer: NodeId,
        command: ConsumerCommand,
    },
    /// Changes the setting `key` of `node`, which must be a client or the schema registry. A client uses the new value
    /// from its next start.
    Configure {
        node: NodeId,
        key: String,
        value: String,
    },
    Admin {
        command: AdminCommand,
    },
    /// Types a line into the terminal: a Kafka CLI command, or input for the running tool.
    Type {
        line: String,
    },
    CreateTopic {
        topic: String,
        partitions: i32,
        replication_factor: i16,
        configs: Vec<(String, String)>,
    },
    /// Fails the node's next fsync of a file whose path contains `pattern`, so that the file's unsynced bytes never
    /// reach the disk. The fault ends with the process.
    FailSync {
        node: NodeId,
        pattern: String,
    },
    /// Opens a connection to the broker `node` that logs in as `user` with SASL/PLAIN, re-authenticates as
    /// `next_user`, and requests metadata. A client whose credentials were replaced does the same.
    Reauthenticate {
        node: NodeId,
        user: String,
        next_user: String,
    },
    /// Delivers a request to `broker` from a client outside the simulator, such as a challenge's program. `frame` is in
    /// hexadecimal, without its length prefix. The first frame opens `connection`, and an empty one closes it.
    Wire {
        connection: u32,
        broker: NodeId,
        frame: String,
    },
    /// Makes the simulated application of `producer` send records, end its transaction or change its clock.
    TellProducer {
        producer: NodeId,
        command: ProducerCommand,
    },
    /// Makes a transaction coordinator hold back the markers for the named topics and partitions, or for all if the
    /// list is empty. `None` releases them. The fault ends with the process.
    HoldMarkers {
        node: NodeId,
        names: Option<Vec<String>>,
    },
    /// Replaces the fault between the brokers and the object store of the remote tier.
    RemoteStorage {
        fault: RemoteStorageFault,
    },
    /// Injects or undoes a fault in one of a broker's log directories, which are numbered from 1.
    Directory {
        node: NodeId,
        directory: usize,
        fault: super::DirectoryFault,
    },
    /// Asks a broker to move its replica to another of its log directories, with AlterReplicaLogDirs (KIP-113).
    MoveReplica {
        node: NodeId,
        partition: TopicPartition,
        directory: usize,
    },
    /// Damages each checkpoint or index file whose path contains `pattern`, on a node that is down.
    DamageFiles {
        node: NodeId,
        pattern: String,
        damage: super::FileDamage,
    },
    /// Removes the log of `partition` from one log directory of a broker that is down.
    RemoveLog {
        node: NodeId,
        partition: TopicPartition,
        directory: usize,
    },
    /// Shows a broker an empty object store in place of the real one, as if that were not mounted. The fault ends with
    /// the broker's process (the next one, if it is down), or with `Heal`.
    WithholdStore {
        node: NodeId,
    },
    /// Changes the file or directory `path` of a node, where `.` is its first log directory. Except for a backup, the
    /// node must be down, and the invariant checkers are turned off, because they assume intact batches.
    ChangePath {
        node: NodeId,
        path: String,
        change: super::PathChange,
    },
    /// Removes the cut and the added latency between two nodes, in both directions.
    HealLink {
        a: NodeId,
        b: NodeId,
    },
    /// Closes a producer and starts it again, so that it uses the settings of `Configure`. Its buffered records are
    /// delivered or reported as failed first, and its traffic continues.
    RestartProducer {
        producer: NodeId,
    },
    /// Writes a node's page cache to its disk, as the operating system does after a while.
    Flush {
        node: NodeId,
    },
}
