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
    /// The largest record timestamp that a windowed aggregation has seen, in milliseconds.
    pub stream_time: Option<i64>,
    /// The latest records that a windowed aggregation has counted or dropped, oldest first (at most 16).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub windowed: Vec<WindowedRecord>,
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
