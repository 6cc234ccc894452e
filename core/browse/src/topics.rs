//! The calls that list, describe, create, change and delete topics.

use serde::{Deserialize, Serialize};

use crate::{Command, Connection, Done, api::call, records::SchemaRef};

/// The maximum number of topics in one response.
pub const MAX_TOPICS: usize = 200;
/// The internal topics whose records are decoded.
pub(crate) const INTERNAL_FORMATS: [&str; 3] = ["__consumer_offsets", "__transaction_state", "__share_group_state"];

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ListTopics {
    /// Text that the name must contain, in any case.
    pub search: String,
    /// Whether to include internal topics: Kafka's own, and `_schemas`.
    pub include_internal: bool,
    pub order: TopicOrder,
    /// The number of matching topics to skip.
    pub skip: usize,
    /// The number of topics to return. 0 means [`MAX_TOPICS`].
    pub limit: usize,
}
call!(ListTopics, "topics/list", reads, TopicList);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TopicOrder {
    #[default]
    Name,
    /// The topic with the most records first.
    Records,
    /// The largest topic first.
    Size,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct TopicList {
    pub topics: Vec<TopicSummary>,
    /// The number of topics that match the search.
    pub matching: usize,
    pub command: String,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct TopicSummary {
    pub name: String,
    pub is_internal: bool,
    pub partitions: usize,
    pub replication_factor: usize,
    pub under_replicated_partitions: usize,
    pub offline_partitions: usize,
    /// The sum of end offset minus start offset, which also counts markers and records that compaction has removed.
    /// `None` if a leader did not respond.
    pub records: Option<i64>,
    /// The size of the leaders' logs. `None` if one is unknown, as it is without `DESCRIBE` on the cluster.
    pub size_bytes: Option<i64>,
    /// The topic's `cleanup.policy`.
    pub cleanup_policy: Option<String>,
    /// The topic's `retention.ms`, where -1 means no limit.
    pub retention_ms: Option<i64>,
    /// Records per second between the recent calls that returned this topic, oldest first. Empty at the first call.
    pub rates: Vec<f32>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DescribeTopic {
    pub topic: String,
}
call!(DescribeTopic, "topics/describe", reads, Topic);

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Topic {
    pub summary: TopicSummary,
    pub partitions: Vec<Partition>,
    pub min_insync_replicas: Option<i32>,
    /// The latest version of the subject `TOPIC-key`, if there is one.
    pub key_schema: Option<SchemaRef>,
    /// The latest version of the subject `TOPIC-value`, if there is one.
    pub value_schema: Option<SchemaRef>,
    pub command: String,
}

/// A partition. Its offsets and size are `None` if its leader did not report them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Partition {
    pub partition: i32,
    pub leader: Option<i32>,
    pub replicas: Vec<i32>,
    pub isr: Vec<i32>,
    pub start_offset: Option<i64>,
    /// The high watermark.
    pub end_offset: Option<i64>,
    /// The last stable offset, which is below the end offset while a transaction is open.
    pub last_stable_offset: Option<i64>,
    pub size_bytes: Option<i64>,
}

/// Creates a topic. `None` stands for the cluster's default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct CreateTopic {
    pub topic: String,
    pub partitions: Option<i32>,
    pub replication_factor: Option<i16>,
    pub settings: Vec<(String, String)>,
}
call!(CreateTopic, "topics/create", writes, Done);

impl CreateTopic {
    pub fn command(&self, connection: &Connection) -> String {
        Command::new("topics create")
            .operand(&self.topic)
            .options("--partitions", self.partitions)
            .options("--replication-factor", self.replication_factor)
            .options("--config", self.settings.iter().map(|(name, value)| format!("{name}={value}")))
            .line(connection)
    }
}

/// Changes a topic's settings together. A value of `None` resets the setting to its default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangeSettings {
    pub topic: String,
    pub changes: Vec<(String, Option<String>)>,
}
call!(ChangeSettings, "topics/change-settings", writes, Done);

impl ChangeSettings {
    pub fn command(&self, connection: &Connection) -> String {
        let unset = self.changes.iter().filter(|(_, value)| value.is_none()).map(|(name, _)| name);
        let set = self.changes.iter().filter_map(|(name, value)| Some(format!("{name}={}", value.as_ref()?)));
        let command = if self.changes.iter().any(|(_, value)| value.is_some()) {
            set.fold(Command::new("configs set"), Command::operand).options("--unset", unset)
        } else {
            unset.fold(Command::new("configs unset"), Command::operand)
        };
        command.option("--topic", &self.topic).line(connection)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddPartitions {
    pub topic: String,
    /// The new total, which must be larger than the current one.
    pub partitions: i32,
}
call!(AddPartitions, "topics/add-partitions", writes, Done);

impl AddPartitions {
    pub fn command(&self, connection: &Connection) -> String {
        Command::new("topics alter").operand(&self.topic).option("--partitions", self.partitions).line(connection)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeleteTopic {
    pub topic: String,
}
call!(DeleteTopic, "topics/delete", writes, Done);

impl DeleteTopic {
    pub fn command(&self, connection: &Connection) -> String {
        Command::new("topics delete").operand(&self.topic).line(connection)
    }
}

/// Deletes every record up to the high watermarks. The topic, its settings and its offsets remain.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct EmptyTopic {
    pub topic: String,
    /// The partition, or `None` for all.
    pub partition: Option<i32>,
}
call!(EmptyTopic, "topics/empty", writes, Done);

impl EmptyTopic {
    pub fn command(&self, connection: &Connection) -> String {
        Command::new("topics empty").operand(&self.topic).options("--partition", self.partition).line(connection)
    }
}
