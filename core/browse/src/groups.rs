//! The calls that describe groups, and the rules that diagnose them.

mod diagnosis;
mod evidence;
mod history;
mod reset;
mod suspects;
#[cfg(test)]
mod tests;

use lab_runtime::{metrics::LagStatus, view::Tasks};
use serde::{Deserialize, Serialize};

pub use self::{
    evidence::Evidence,
    history::History,
    reset::{
        CancelReset, Change, ExportOffsets, Method, MovingTarget, Plan, PreviewReset, ResetOffsets, ResetState, Target,
    },
};
use crate::{
    Command, Connection, Done,
    api::call,
    records::{Export, Seek},
};

/// The most groups in a list, and the most members and partitions in a group's description.
pub const MAX_ROWS: usize = 200;

/// Lists the groups whose ID contains `search`, ignoring case.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ListGroups {
    pub search: String,
}
call!(ListGroups, "groups/list", reads, GroupList);

impl ListGroups {
    pub fn command(&self, connection: &Connection) -> String {
        Command::new("groups list").line(connection)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupList {
    /// The first [`MAX_ROWS`] matches, those with a problem first.
    pub groups: Vec<Summary>,
    pub matches: usize,
    /// A message for each broker whose groups are missing or out of date.
    pub problems: Vec<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Summary {
    pub name: String,
    pub kind: Kind,
    /// The coordinator's name for the state, such as `Stable`.
    pub state: String,
    /// The number of members, if the cluster reports them.
    pub member_count: Option<usize>,
    /// The sum over the partitions whose lag is known.
    pub lag: Option<i64>,
    pub status: Option<Status>,
    /// Samples of the lag, oldest first.
    pub trend: Vec<i64>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Kind {
    #[default]
    Classic,
    /// A group of the consumer protocol (KIP-848).
    Consumer,
    /// A share group (KIP-932).
    Share,
    /// A streams group (KIP-1071).
    Streams,
    /// Offsets that were committed without joining the group, by an admin client or by consumers that call `assign`.
    OffsetsOnly,
    /// The workers of Kafka Connect.
    Connect,
    /// A group of another protocol, such as the one with which Schema Registry elects its leader.
    Other,
}

impl Kind {
    /// Returns the kind of a group in a ListGroups response. Brokers before Kafka 3.8 report no `group_type`.
    pub fn of(group_type: &str, protocol_type: &str) -> Self {
        match (group_type.to_ascii_lowercase().as_str(), protocol_type) {
            ("consumer", _) => Self::Consumer,
            ("share", _) => Self::Share,
            ("streams", _) => Self::Streams,
            ("classic" | "", "consumer") => Self::Classic,
            ("classic" | "", "") => Self::OffsetsOnly,
            (_, "connect") => Self::Connect,
            _ => Self::Other,
        }
    }

    pub fn label(self) -> &'static str {
        match self {
            Self::Classic => "classic",
            Self::Consumer => "consumer",
            Self::Share => "share",
            Self::Streams => "streams",
            Self::OffsetsOnly => "offsets-only",
            Self::Connect => "Connect",
            Self::Other => "non-consumer",
        }
    }

    pub fn has_offsets(self) -> bool {
        !matches!(self, Self::Connect | Self::Other)
    }
}

/// A [`LagStatus`] in the API, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Status {
    Ok,
    Warning,
    Stalled,
    Stopped,
}

impl Status {
    pub fn label(self) -> &'static str {
        match self {
            Self::Ok => "OK",
            Self::Warning => "Warning",
            Self::Stalled => "Stalled",
            Self::Stopped => "Stopped",
        }
    }
}

impl From<LagStatus> for Status {
    fn from(status: LagStatus) -> Self {
        match status {
            LagStatus::Ok => Self::Ok,
            LagStatus::Warning => Self::Warning,
            LagStatus::Stalled => Self::Stalled,
            LagStatus::Stopped => Self::Stopped,
        }
    }
}

/// Describes and diagnoses a group. The response is `None` if the cluster lists no such group.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DescribeGroup {
    pub group: String,
}
call!(DescribeGroup, "groups/describe", reads, Option<Group>);

impl DescribeGroup {
    pub fn command(&self, kind: Kind, connection: &Connection) -> String {
        let window = (kind.has_offsets() && kind != Kind::Share).then_some(LagStatus::WINDOW_SECONDS);
        Command::new("groups describe").operand(&self.group).options("--trend", window).line(connection)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Group {
    pub summary: Summary,
    pub coordinator: i32,
    /// The group epoch. No API reports the generation of a classic group.
    pub epoch: Option<i32>,
    /// The name of the assignor, or empty if the group has none now.
    pub assignor: String,
    pub members: Vec<Member>,
    /// The partitions that are assigned or have an offset. Of more than [`MAX_ROWS`], these are the worst.
    pub partitions: Vec<Partition>,
    pub partition_count: usize,
    pub topics: Vec<String>,
    /// The diagnosis, most important first.
    pub findings: Vec<Finding>,
    /// The reason why the description is incomplete or out of date.
    pub problem: Option<String>,
    /// The latest reset that this server was asked to make, until it is dismissed.
    pub reset: Option<ResetState>,
}

impl Group {
    /// Whether the coordinator would reject a reset because of the group's members.
    pub fn is_active(&self) -> bool {
        !matches!(self.summary.state.as_str(), "Empty" | "Dead")
    }

    fn is_not_ready(&self) -> bool {
        self.summary.state == "NotReady"
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    pub id: String,
    pub client_id: String,
    /// The `group.instance.id` of a static member.
    pub instance_id: Option<String>,
    pub host: String,
    /// The assigned partitions of each topic.
    pub assignment: Vec<(String, Vec<i32>)>,
    /// The tasks of a member of a streams group. `assignment` is the input of the active ones.
    #[serde(default, skip_serializing_if = "Tasks::is_empty")]
    pub tasks: Tasks,
}

impl Member {
    /// Returns the name by which the member's application knows it.
    pub fn name(&self) -> &str {
        self.instance_id.as_deref().unwrap_or(if self.client_id.is_empty() { &self.id } else { &self.client_id })
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Partition {
    pub topic: String,
    pub partition: i32,
    /// The owner's index among the group's members. A share group's partitions have no single owner.
    pub owner: Option<usize>,
    /// The committed offset, or a share group's start offset.
    pub offset: Option<i64>,
    /// The log's offsets, if its leader reported them.
    pub log: Option<Log>,
    pub lag: Option<i64>,
    pub status: Option<Status>,
    /// Samples of the lag, oldest first.
    pub trend: Vec<i64>,
    /// The time since the offset changed, or since the first sample.
    pub unchanged_ms: i64,
}

impl Partition {
    pub fn name(&self) -> String {
        format!("{}-{}", self.topic, self.partition)
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Log {
    pub start: i64,
    /// The last stable offset.
    pub stable: i64,
    /// The high watermark.
    pub end: i64,
}

/// One statement of a diagnosis.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    pub level: Level,
    /// The conclusion, such as `billing is stalled on orders-1`.
    pub title: String,
    /// The observation that supports it.
    pub observation: String,
    /// The possible causes, and the next step. It may be empty.
    pub advice: String,
    /// The topic and the partition that the finding is about.
    pub partition: Option<(String, i32)>,
    /// The offset of the record to look at in that partition.
    pub record: Option<i64>,
    /// Whether skipping that record may help, and passes no other record.
    pub can_skip: bool,
    /// The other records that skipping it would pass, if skipping may help and there are any.
    #[serde(default)]
    pub others: Option<Others>,
    /// The name of the lesson that explains the finding.
    pub lesson: String,
}

/// The records between a group's offset and a record that may block it. It is unknown whether they were processed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Others {
    /// The offset of the first.
    pub from: i64,
    pub count: usize,
}

impl Finding {
    /// Returns the export of the record and the others that skipping it would pass.
    pub fn export(&self) -> Option<Export> {
        let (topic, partition) = self.partition.clone()?;
        let Others { from, count } = self.others?;
        let delivered = "state != aborted and state != commit_marker and state != abort_marker";
        Some(Export {
            topic,
            partition: Some(partition),
            seek: Seek::Offset(from),
            filter: format!("offset <= {} and {delivered}", self.record?),
            limit: Some(count as u64 + 1),
            ..Export::default()
        })
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Level {
    Problem,
    #[default]
    Note,
    Good,
}

/// Returns the samples of a group's offset in one partition, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct GetSamples {
    pub group: String,
    pub topic: String,
    pub partition: i32,
}
call!(GetSamples, "groups/samples", reads, Vec<Sample>);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sample {
    /// The time in Unix milliseconds.
    pub at_ms: i64,
    pub offset: i64,
    pub end: i64,
    pub lag: i64,
}

/// Returns the groups that have offsets in a topic, those with a problem first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TopicGroups {
    pub topic: String,
}
call!(TopicGroups, "groups/of-topic", reads, Vec<TopicGroup>);

/// A group's progress in one topic.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TopicGroup {
    pub group: String,
    pub status: Option<Status>,
    pub lag: i64,
    pub positions: Vec<Position>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Position {
    pub partition: i32,
    pub offset: i64,
    pub lag: i64,
    pub status: Option<Status>,
}

/// Deletes a group that has no members, with its offsets.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DeleteGroup {
    pub group: String,
}
call!(DeleteGroup, "groups/delete", writes, Done);

impl DeleteGroup {
    pub fn command(&self, connection: &Connection) -> String {
        Command::new("groups delete").operand(&self.group).line(connection)
    }
}
