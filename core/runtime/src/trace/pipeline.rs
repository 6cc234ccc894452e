//! The events of applications that are built from processors, and of the systems outside Kafka that they use.

use lab_common::id::TopicPartition;
use serde::{Deserialize, Serialize};
use strum::IntoStaticStr;

use super::RecordPreview;

/// A trace event from a simulated data pipeline. It is emitted by an application that processes records, or by the
/// database, the queue broker or the schema registry.
// In JSON these fields stand beside those of `Event`, so none may be named `id` there.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "what", rename_all = "snake_case")]
pub enum PipelineEvent {
    /// An attempt to process a record ended with an exception.
    Failed { partition: TopicPartition, offset: i64, key: String, attempt: u32, exception: String, then: Recovery },
    /// One of an application's processing steps discarded an input record. This does not count as a failure.
    Dropped { partition: TopicPartition, offset: i64, key: String, why: DropReason },
    /// An application finished restoring a state store from the changelog `partition`. `records` is the number of
    /// changelog records that it read.
    Restored { partition: TopicPartition, records: u64 },
    /// A setting of an application or of the schema registry was changed.
    Configured { key: String, value: String },
    /// The simulated database committed a row to `table`.
    Inserted {
        table: String,
        #[serde(rename = "row_id")]
        id: String,
        key: String,
        value: String,
    },
    /// The database rolled back a transaction, because a row violated a unique constraint.
    InsertRejected {
        table: String,
        #[serde(rename = "row_id")]
        id: String,
        key: String,
    },
    /// A message in a simulated non-Kafka queue was published, delivered, acknowledged or requeued. `consumer` is the
    /// application that received it, or empty for a newly published message.
    Queued { queue: String, number: i64, key: String, value: String, change: MessageChange, consumer: String },
    /// The schema registry accepted a schema as a new `version` of `subject`.
    SchemaRegistered {
        subject: String,
        version: u32,
        #[serde(rename = "schema_id")]
        id: u32,
    },
    /// The schema registry rejected a new schema for `subject`, because it is incompatible with the subject's latest
    /// version.
    SchemaRejected { subject: String, why: String },
    /// A join emitted a result with these values. `right` is `None` if a left join found no match.
    Joined { key: String, left: String, right: Option<String> },
    /// A source connector began or completed its initial snapshot of `table`, which has `rows` rows to copy.
    Snapshot { table: String, rows: usize, is_done: bool },
    /// A member of a streams group now runs these tasks (KIP-1071).
    TasksAssigned { group: String, active: Vec<String>, standby: Vec<String> },
    /// An application is about to write `record` to the topic or table `target`, because of the record at `offset` of
    /// `input`.
    Emitted { input: TopicPartition, offset: i64, target: String, record: RecordPreview },
    /// An application took a row from its source `table`, as a change or as part of a snapshot.
    RowRead { table: String, record: RecordPreview },
}

/// The action that an application takes after an attempt to process a record has failed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum Recovery {
    /// The application processes the failed record again after a back-off. This is a blocking retry: later records wait
    /// too.
    Retry,
    /// The application returns the failed message to its source queue, so that the queue broker delivers the message
    /// again.
    Requeue,
    /// Forwards the record to this retry topic.
    RetryTopic(String),
    /// Forwards the record to this dead-letter topic.
    DeadLetter(String),
    Skip,
    /// The application stops without committing the failed record's offset.
    Stop,
}

/// The reason why a processor discarded a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum DropReason {
    Filtered,
    /// The record arrived too late for a windowed aggregation: its time window and that window's grace period had
    /// already ended.
    Late,
    /// A `join` processor found no entry for the record's key in the table that it joins with.
    Unmatched,
    /// The database rejected the record's row as a duplicate, because the row violated a unique constraint.
    Duplicate,
    /// An aggregation or a join needs a key, and the record had none.
    NoKey,
}

/// A change in the state of a queue's message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum MessageChange {
    Published,
    Delivered,
    Acked,
    Requeued,
}

impl PipelineEvent {
    /// Describes the event in one sentence. `who` is the display name of the node on which it happened.
    pub(super) fn text(&self, who: &str) -> String {
        match self {
            Self::Failed { partition, offset, attempt, exception, then, .. } => {
                let then = match then {
                    Recovery::Retry => "will retry it".into(),
                    Recovery::Requeue => "returns it to the queue".into(),
                    Recovery::RetryTopic(topic) | Recovery::DeadLetter(topic) => format!("forwards it to {topic}"),
                    Recovery::Skip => "skips it".into(),
                    Recovery::Stop => "stops".into(),
                };
                format!("{who} failed attempt {attempt} at offset {offset} of {partition} with {exception}, and {then}")
            }
            Self::Dropped { partition, offset, why, .. } => {
                let why = match why {
                    DropReason::Filtered => "it does not pass the filter",
                    DropReason::Late => "its window has closed",
                    DropReason::Unmatched => "the joined table has no entry for its key",
                    DropReason::Duplicate => "the database already has it",
                    DropReason::NoKey => "it has no key",
                };
                format!("{who} dropped offset {offset} of {partition}, because {why}")
            }
            Self::Restored { partition, records } => {
                format!("{who} restored its state from {partition}, reading {records} of its records")
            }
            Self::Configured { key, value } => format!("{who} was configured with {key}={value}"),
            Self::Inserted { table, key, .. } => format!("{who} committed a row for {key} in table {table}"),
            Self::InsertRejected { table, key, .. } => {
                format!("{who} rejected a duplicate row for {key} in table {table}")
            }
            Self::Queued { queue, value, change, consumer, .. } => match change {
                MessageChange::Published => format!("{who} added {value} to queue {queue}"),
                MessageChange::Delivered => format!("{who} pushed {value} to {consumer}"),
                MessageChange::Acked => format!("{who} deleted {value}, which {consumer} acknowledged"),
                MessageChange::Requeued => format!("{who} requeued {value}, which {consumer} did not acknowledge"),
            },
            Self::SchemaRegistered { subject, version, id } => {
                format!("{who} registered version {version} of {subject} with schema id {id}")
            }
            Self::SchemaRejected { subject, why } => format!("{who} rejected a new version of {subject}: {why}"),
            Self::Joined { key, left, right: Some(right) } => format!("{who} joined {left} with {right} for key {key}"),
            Self::Joined { key, left, right: None } => format!("{who} emitted {left} with null for key {key}"),
            Self::TasksAssigned { group, active, standby } => {
                let list = |tasks: &[String], role: &str| match tasks {
                    [] => format!("no {role} task"),
                    [task] => format!("the {role} task {task}"),
                    _ => format!("the {role} tasks {}", tasks.join(", ")),
                };
                format!("{who} now runs {} and {} of group {group}", list(active, "active"), list(standby, "standby"))
            }
            Self::Emitted { input, offset, target, .. } => {
                format!("{who} writes to {target} because of offset {offset} of {input}")
            }
            Self::RowRead { table, .. } => format!("{who} read a row of table {table}"),
            Self::Snapshot { table, rows, is_done } => {
                format!(
                    "{who} {} its snapshot of the {rows} rows of {table}",
                    if *is_done { "completed" } else { "began" }
                )
            }
        }
    }

    /// Names the real-world counterpart whose behavior this event models, such as Kafka's `KStreamWindowAggregate`
    /// class or a RabbitMQ queue.
    pub(super) fn rule(&self) -> &'static str {
        match self {
            Self::Failed { .. } => "the application's error handler, as in Spring Kafka",
            Self::Dropped { why: DropReason::Late, .. } => "KStreamWindowAggregate (KIP-328)",
            Self::Dropped { .. } | Self::Configured { .. } | Self::Emitted { .. } => "the application",
            Self::RowRead { .. } => "SourceTask.poll",
            Self::Restored { .. } => "StoreChangelogReader; for a source task, KafkaOffsetBackingStore",
            Self::Inserted { .. } | Self::InsertRejected { .. } => "a model of a relational database",
            Self::Queued { .. } => "a model of a RabbitMQ queue",
            Self::SchemaRegistered { .. } | Self::SchemaRejected { .. } => "a model of a schema registry for Avro",
            Self::Joined { .. } => "KStreamKStreamJoin, or KStreamKTableJoinProcessor for a table",
            Self::Snapshot { .. } => "a model of Debezium's initial snapshot",
            Self::TasksAssigned { .. } => "StreamsMembershipManager (KIP-1071)",
        }
    }

    /// Whether this event is notable enough for the web page's playback to pause at it. Routine events, such as a
    /// filtered record or an inserted row, are not.
    pub(super) fn is_interesting(&self) -> bool {
        match self {
            Self::Dropped { why, .. } => *why != DropReason::Filtered,
            Self::Failed { then, attempt, .. } => *then != Recovery::Retry || *attempt == 1,
            Self::Queued { change, .. } => *change == MessageChange::Requeued,
            Self::Inserted { .. } | Self::Emitted { .. } | Self::RowRead { .. } => false,
            _ => true,
        }
    }
}
