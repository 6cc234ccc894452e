//! Views of an application's topology, and of the systems outside Kafka that applications use.

use lab_common::id::{NodeId, TopicPartition};
use serde::{Deserialize, Serialize};
use strum::IntoStaticStr;

use super::ProcessState;

/// The definition and progress of an application that is built as a chain of processors, for display. The counters are
/// reset when the application restarts.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct TopologyView {
    pub source: SourceKind,
    /// The names of the application's inputs: Kafka topics, a database table, or a queue in a message broker outside
    /// Kafka. Retry topics are not included.
    pub inputs: Vec<String>,
    /// The application's processing steps in order, each as written in the scenario, such as `filter value>0`.
    pub steps: Vec<String>,
    /// For each of `steps`, a sentence that says what it does, such as "Keep it if its value is over 0".
    #[serde(default)]
    pub step_labels: Vec<String>,
    /// For each of `steps`, the database tables or the queue that it writes to.
    #[serde(default)]
    pub step_targets: Vec<Vec<String>>,
    /// The topics that the processors join.
    #[serde(default)]
    pub joined: Vec<String>,
    /// The size of the windows, if the application has a windowed aggregation.
    pub window_ms: Option<i64>,
    /// The grace period of those windows.
    #[serde(default)]
    pub grace_ms: i64,
    /// The topics that the processors write to.
    pub outputs: Vec<String>,
    /// The database tables that the processors write to.
    pub tables: Vec<String>,
    /// The queues that the processors publish to.
    pub queues: Vec<String>,
    pub uses_registry: bool,
    /// Each retry topic in order, with its delay in milliseconds.
    pub retry_topics: Vec<(String, u64)>,
    pub dead_letter: Option<String>,
    /// The changelog topic from which the application restores its state store after a restart. An application that
    /// reads a database table keeps its read position in this topic instead.
    pub changelog: Option<String>,
    /// The input record that the application is processing. If there is none, the record that the application processed
    /// last.
    pub record: Option<RecordInProgress>,
    /// The number of successful and failed attempts to process a record, per input or retry topic. Topics with no
    /// attempts are omitted.
    pub attempts: Vec<AttemptCounts>,
    /// The state stores of this application instance, one for each task (input partition) that the instance owns. Empty
    /// for a stateless application.
    pub stores: Vec<StoreView>,
    /// The number of changes that the application has copied from its source database table to Kafka. `None` if it has
    /// no source table, or if this instance is not the one reading it.
    pub position: Option<i64>,
    /// The exception that stopped the application.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub join: Option<JoinView>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub connector: Option<ConnectorView>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service: Option<ServiceView>,
}

/// The definition of an application's join, and what it has done since the application started.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct JoinView {
    pub kind: JoinKind,
    /// Whether a left record without a match gives a result with null.
    pub is_left: bool,
    /// The topics of the left side.
    pub left: Vec<String>,
    pub right: String,
    /// The largest time difference between records that a windowed join matches.
    pub window_ms: i64,
    pub grace_ms: i64,
    /// The latest records that reached the join, oldest first. The records of a table are not included.
    pub inputs: Vec<JoinInput>,
    /// The latest results, oldest first, including the misses of an inner join with a table.
    pub results: Vec<JoinResult>,
    /// The number of results with a match.
    pub joined: u64,
    /// The number of results without one.
    pub unmatched: u64,
    /// The number of records that a windowed left join holds until they match or their windows close.
    pub pending: usize,
    /// The first entries of a global table, as (key, value).
    pub global_table: Vec<(String, String)>,
}

/// The right side of a join.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum JoinKind {
    /// A table, of which each task holds one partition (`KTable`).
    #[default]
    Table,
    /// A table, all of which each instance holds (`GlobalKTable`).
    GlobalTable,
    /// A stream, whose records match within a time window (`KStream`).
    Windowed,
}

/// A record that reached a join.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct JoinInput {
    pub task: i32,
    pub is_left: bool,
    /// The record's event ID.
    pub id: String,
    pub key: String,
    pub value: String,
    pub timestamp: i64,
    /// Whether a left join will emit the record with null, unless a match arrives first.
    pub is_pending: bool,
    /// Whether the record came from the changelog, so that its earlier results are unknown.
    pub is_restored: bool,
}

/// A left record with its match, or without one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct JoinResult {
    pub task: i32,
    pub key: String,
    pub left_id: String,
    pub left: String,
    /// The event ID of the match, which is empty for the row of a table.
    pub right_id: Option<String>,
    pub right: Option<String>,
    /// The task's stream time when a windowed join emitted the result.
    pub stream_time: Option<i64>,
}

/// The settings of a connector, and the progress of one of its tasks since the task started.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ConnectorView {
    pub name: String,
    /// The index of the converter in `TopologyView::steps`.
    pub converter: usize,
    /// The number of leading steps that are the converter or a transformation.
    pub stages: usize,
    /// Whether `errors.tolerance` is `all`.
    pub tolerates_errors: bool,
    pub tasks_max: usize,
    /// Whether the task has been started with the connector's current settings.
    pub is_deployed: bool,
    /// Whether the task has no partition or table to read.
    pub is_idle: bool,
    /// The number of records whose errors were tolerated, whether or not they were dead-lettered.
    pub skipped: u64,
    pub dead_lettered: u64,
    /// The numbers of copied rows and of all rows, if the task has begun a snapshot.
    pub snapshot: Option<(usize, usize)>,
    /// The last record's value as it arrived, and after each stage that it passed.
    pub trail: Vec<String>,
}

/// The way in which services exchange events.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum Wiring {
    /// Each source calls each destination.
    #[default]
    Direct,
    /// Sources produce to a topic, and destinations consume it.
    Topic,
}

impl Wiring {
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// The state of a service. Its counts survive a restart, and each wiring has its own.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ServiceView {
    pub wiring: Wiring,
    /// Whether the service creates events. Otherwise it is a destination.
    pub is_source: bool,
    /// The topics that it writes or reads when it is wired through topics.
    pub topics: Vec<String>,
    /// The applications that it calls when it is wired directly.
    pub calls: Vec<String>,
    /// Whether the service has been started in this wiring.
    pub is_deployed: bool,
    /// The number of events that a source has created.
    pub accepted: u64,
    /// The number of events that a source has sent, or that a destination has received.
    pub processed: u64,
    /// The latest of those events, oldest first.
    pub latest: Vec<Row>,
    /// The number of events that wait in a source, because a call is slow or has failed.
    pub blocked: usize,
    /// The application whose response they wait for.
    pub blocked_by: Option<String>,
}

impl ServiceView {
    /// Returns the number of dependencies that the service adds: one for each service that it calls, or for each topic
    /// that it uses.
    pub fn connections(&self) -> usize {
        match self.wiring {
            _ if !self.is_deployed => 0,
            Wiring::Direct => self.calls.len(),
            Wiring::Topic => self.topics.len(),
        }
    }
}

impl super::ApplicationView {
    pub fn connector(&self) -> Option<&ConnectorView> {
        self.topology.as_ref()?.connector.as_ref()
    }

    pub fn service(&self) -> Option<&ServiceView> {
        self.topology.as_ref()?.service.as_ref()
    }

    /// Returns the state of a connector's task as Connect's REST API names it, or `None` for any other application.
    pub fn task_status(&self) -> Option<&'static str> {
        let topology = self.topology.as_ref().filter(|it| it.connector.is_some())?;
        Some(match self.consumer.process {
            _ if topology.error.is_some() => "FAILED",
            ProcessState::Down => "UNASSIGNED",
            _ => "RUNNING",
        })
    }
}

/// Where an application gets its input: from Kafka topics, a database table, a queue or direct requests.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SourceKind {
    #[default]
    Topics,
    /// The application reads the committed changes of a database table, as in change data capture.
    Table,
    Queue,
    /// Requests that a user or scenario sends straight to the application, bypassing Kafka. They are not stored, so a
    /// crash loses them.
    Requests,
}

/// The input record that an application is processing or last processed, with the progress and outcome of the attempt.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RecordInProgress {
    /// The topic and partition that the record was read from. Input from outside Kafka is shown as partition 0 of a
    /// placeholder topic. That topic has the name of the source table or queue, or `requests` for direct requests.
    pub partition: TopicPartition,
    pub offset: i64,
    pub key: Option<String>,
    /// A prefix of the record's value, for display. A text value is shown as text, and a binary value in hexadecimal.
    pub value: String,
    /// Whether `value` is binary, and so given in hexadecimal.
    #[serde(default)]
    pub is_binary: bool,
    pub headers: Vec<(String, String)>,
    /// The number of this attempt to process the record, starting at 1. The count continues when the record moves to a
    /// retry topic.
    pub attempt: u32,
    /// The index, in `TopologyView::steps`, of the step that is processing the record or that failed on it. `None` once
    /// the record has been processed successfully.
    pub step: Option<usize>,
    /// The exception, if this attempt failed.
    pub exception: Option<String>,
}

/// The outcomes of an application's attempts to process the records of one topic.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct AttemptCounts {
    pub topic: String,
    pub succeeded: u64,
    pub failed: u64,
}

/// The displayed contents of one task's key-value state store. A task is the part of an application that processes one
/// input partition.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct StoreView {
    /// The stream task that owns this state store, identified by the number of the input partition that it processes.
    pub task: i32,
    /// The store's first entries in key order, as (key, value). In a windowed store, a key is written `KEY@START`,
    /// where `START` is the window's start time in milliseconds.
    pub entries: Vec<(String, String)>,
    /// The number of entries in the state store, including those omitted from `entries`.
    pub size: usize,
    /// The largest record timestamp that a windowed aggregation or join has seen, in milliseconds.
    pub stream_time: Option<i64>,
    /// The latest records that a windowed aggregation has counted or dropped, oldest first (at most 16).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub windowed: Vec<WindowedRecord>,
}

/// An application instance as a member of a streams group (KIP-1071).
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct StreamsView {
    /// The tasks that the instance runs, active ones first.
    pub tasks: Vec<TaskView>,
    /// The coordinator's reasons why the group is not ready, such as missing topics.
    pub statuses: Vec<String>,
}

/// One partition of a subtopology, on the instance that runs it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct TaskView {
    /// The subtopology and the partition, as in `1_0`.
    pub id: String,
    /// Whether the instance only keeps a replica of the task's state store, instead of processing its input.
    pub is_standby: bool,
    /// The task's input.
    pub partitions: Vec<TopicPartition>,
    /// A standby task's replica of the store. The store of an active task is in [`TopologyView::stores`].
    pub replica: Option<StoreView>,
    /// The number of changelog offsets that a standby task has not read.
    pub lag: i64,
}

/// An input record of a windowed aggregation. Times are in milliseconds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WindowedRecord {
    pub offset: i64,
    pub key: String,
    pub timestamp: i64,
    /// The task's stream time after this record.
    pub stream_time: i64,
    /// Whether the record was dropped, because its window had closed.
    pub is_late: bool,
}

/// The kind of a simulated system outside Kafka. Each is a small model, not an implementation of a real product.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr)]
#[serde(rename_all = "snake_case")]
pub enum ExternalKind {
    #[default]
    #[strum(serialize = "database")]
    Database,
    #[strum(serialize = "queue broker")]
    QueueBroker,
    #[strum(serialize = "schema registry")]
    SchemaRegistry,
}

impl ExternalKind {
    pub const ALL: [Self; 3] = [Self::Database, Self::QueueBroker, Self::SchemaRegistry];

    /// Returns the display name, such as "queue broker".
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// Returns the node ID of this external system. Scenario actions use the ID to name their target: for example,
    /// `kill 1301` kills the database.
    pub const fn id(self) -> NodeId {
        NodeId(1301 + self as i32)
    }
}

/// The displayed state of a simulated database, queue broker or schema registry. Fields that do not apply to the
/// system's `kind` are empty.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ExternalView {
    pub id: NodeId,
    pub kind: ExternalKind,
    pub process: ProcessState,
    pub tables: Vec<TableView>,
    pub queues: Vec<QueueView>,
    /// The registered schemas, oldest first.
    pub schemas: Vec<SchemaView>,
    /// The schema registry's compatibility mode, such as `backward`.
    pub compatibility: String,
}

/// The displayed state of one table in the simulated database.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct TableView {
    pub name: String,
    /// The name of the column that has a unique constraint (`id` or `key`), or `off` if the table has no such
    /// constraint.
    pub unique: String,
    /// The rows most recently added to the table, listed in insertion order.
    pub tail: Vec<Row>,
    /// The number of rows in the table, including those omitted from `tail`.
    pub rows: usize,
    /// The number of rows that were written while the table already had a row with the same event ID. Each such row
    /// shows that an event was processed more than once.
    pub duplicates: usize,
    /// The number of inserts that the unique constraint has rejected since the database started.
    pub rejected: u64,
}

/// A row of a database table.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Row {
    /// The ID of the input event that caused this row to be written. A redelivered event has the same ID, so a repeated
    /// ID reveals a duplicate row.
    pub id: String,
    pub key: String,
    pub value: String,
}

/// The displayed state of one queue in the simulated queue broker, a traditional message broker outside Kafka.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct QueueView {
    pub name: String,
    /// A sample of the queue's unacknowledged messages: the oldest ones, in order of publication.
    pub messages: Vec<MessageView>,
    /// The number of messages that wait for a consumer.
    pub ready: usize,
    /// The number of messages that were delivered and not yet acknowledged.
    pub unacked: usize,
    /// The number of messages that were acknowledged, and therefore deleted.
    pub acked: u64,
}

/// A message in a queue.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct MessageView {
    /// The position of the message in the order of publication, from 0.
    pub number: i64,
    pub key: String,
    pub value: String,
    /// The name of the application that has received the message but not yet acknowledged it. `None` if the message is
    /// waiting for delivery.
    pub holder: Option<String>,
    /// The number of times that the message has been delivered.
    pub deliveries: u32,
}

/// A schema in the schema registry.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SchemaView {
    /// The schema's ID in the registry. Each record serialized with the schema contains this ID.
    pub id: u32,
    /// The name under which the versions of a schema are grouped, such as `orders-value`.
    pub subject: String,
    pub version: u32,
    /// The schema's fields, separated by spaces. Each is written `name:type` or `name:type=default`, as in `amount:int
    /// currency:string=EUR`.
    pub fields: String,
}
