//! Views of an application's topology, and of the systems outside Kafka that applications use.

use lab_common::id::{NodeId, TopicPartition};
use serde::{Deserialize, Serialize};
use strum::IntoStaticStr;

use super::ProcessState;

/// The definition and the progress of an application that a scenario builds from processors. Its counters restart with
/// the application.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct TopologyView {
    pub source: SourceKind,
    /// The names of the topics, the table or the queue that the application reads. Excludes retry topics.
    pub inputs: Vec<String>,
    /// The text of each processor, in order, such as `filter value>0`.
    pub steps: Vec<String>,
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
    /// The topic that backs up the state store or, for a table source, the position in the table.
    pub changelog: Option<String>,
    /// The record being processed, or else the one that was processed last.
    pub record: Option<RecordInProgress>,
    /// The number of successful and failed attempts for each input or retry topic that has had any.
    pub attempts: Vec<AttemptCounts>,
    /// One state store for each task that this instance owns. Empty for a stateless application.
    pub stores: Vec<StoreView>,
    /// The number of table changes that a table source has passed to Kafka. `None` unless it runs the source task.
    pub position: Option<i64>,
}

/// The kind of input that an application processes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SourceKind {
    #[default]
    Topics,
    /// The committed changes of a database table, as in change data capture.
    Table,
    Queue,
    /// Requests sent directly to the application. They are not stored, so a crash loses them.
    Requests,
}

/// An input record, and how far an application has got with it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RecordInProgress {
    /// The record's partition. For other sources, partition 0 of a topic named after the table, queue or `requests`.
    pub partition: TopicPartition,
    pub offset: i64,
    pub key: Option<String>,
    /// The start of the value as text. If the value is binary, its first bytes in hexadecimal.
    pub value: String,
    pub headers: Vec<(String, String)>,
    /// The number of this attempt, from 1. It includes attempts on earlier retry topics.
    pub attempt: u32,
    /// The index of the processor that is running, or of the one that failed. `None` once the record has succeeded.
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

/// The state store of one task.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct StoreView {
    /// The number of the input partition that the task processes.
    pub task: i32,
    /// The first entries in key order, as (key, value). A windowed key is written `KEY@START`, in milliseconds.
    pub entries: Vec<(String, String)>,
    /// The total number of entries.
    pub size: usize,
    /// The largest record timestamp that a windowed aggregation has seen, in milliseconds.
    pub stream_time: Option<i64>,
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

    /// Returns the node id by which actions such as `kill 1301` refer to this system.
    pub const fn id(self) -> NodeId {
        NodeId(1301 + self as i32)
    }
}

/// The state of a system outside Kafka. Only the fields of its kind are filled in.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ExternalView {
    pub id: NodeId,
    pub kind: ExternalKind,
    pub process: ProcessState,
    pub tables: Vec<TableView>,
    pub queues: Vec<QueueView>,
    /// The registered schemas, oldest first.
    pub schemas: Vec<SchemaView>,
    /// The registry's compatibility mode, such as `backward`.
    pub compatibility: String,
}

/// A database table.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct TableView {
    pub name: String,
    /// The column with a unique constraint: `id`, `key` or `off`.
    pub unique: String,
    /// The newest rows, oldest first.
    pub tail: Vec<Row>,
    /// The total number of rows.
    pub rows: usize,
    /// The number of rows that have the same id as an earlier row.
    pub duplicates: usize,
    /// The number of inserts that the unique constraint has rejected since the database started.
    pub rejected: u64,
}

/// A row of a database table.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Row {
    /// The id of the event that the row came from. It stays the same when the event is delivered again.
    pub id: String,
    pub key: String,
    pub value: String,
}

/// A queue of the queue broker.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct QueueView {
    pub name: String,
    /// The oldest messages that have not been acknowledged, in order of publication.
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
    /// The name of the application that holds the message, or `None` if it waits for a consumer.
    pub holder: Option<String>,
    /// The number of times that the message has been delivered.
    pub deliveries: u32,
}

/// A schema in the schema registry.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SchemaView {
    /// The id that serialized records carry.
    pub id: u32,
    /// The name under which the versions of a schema are grouped, such as `orders-value`.
    pub subject: String,
    pub version: u32,
    /// The fields, such as `amount:int currency:string=EUR`.
    pub fields: String,
}
