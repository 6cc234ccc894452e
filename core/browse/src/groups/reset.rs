//! The calls that preview, apply and export a group's offsets.
//!
//! A reset may be applied minutes after it was computed. The latest offset and a time are then looked up again, and the
//! page and the command report the offsets that were really replaced. Nothing is committed in these cases:
//!
//! - A new offset has left the log.
//! - The group has moved from the offset that a skip or a shift started from.
//! - The group would move backward in a partition although the preview did not, or forward to a fixed offset although
//!   the preview did not.

use serde::{Deserialize, Serialize};

use crate::{Command, Connection, Done, api::call, command::quote};

/// Computes a reset without applying it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct PreviewReset {
    pub group: String,
    /// The topic to reset, or `None` for every partition in which the group has an offset.
    pub topic: Option<String>,
    /// The partition of that topic, or `None` for all.
    pub partition: Option<i32>,
    pub to: Target,
}
call!(PreviewReset, "groups/preview", reads, Plan);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Target {
    #[default]
    Earliest,
    Latest,
    Offset(i64),
    /// The first record at or after this time, in Unix milliseconds.
    Time(i64),
    Shift(i64),
    /// Just past one record of one partition, which must be the next that the group would read. The offset, if it is
    /// given, must be that record's.
    Skip(Option<i64>),
    /// Just past the record at the offset `record`, provided that exactly `others` records wait before it.
    SkipWithOthers {
        record: i64,
        others: usize,
    },
    /// The offsets in a file of Kafka's CSV format, whichever topic is selected.
    File(String),
}

/// The offsets that a reset commits.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Plan {
    pub group: String,
    pub changes: Vec<Change>,
    /// Whether the new offsets depend on the old ones, so that the plan is void once the group commits others.
    pub is_relative: bool,
    /// A message for each way in which the plan differs from the request.
    pub notes: Vec<String>,
    /// The target, if it must be resolved again when the plan is applied.
    #[serde(default)]
    pub moving: Option<MovingTarget>,
}

/// A target whose offset grows with the log: the end, or a time that no record has reached yet.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MovingTarget {
    /// The time in Unix milliseconds, or `None` for the end.
    pub time: Option<i64>,
    /// The topic and the partition that were requested, for the equivalent command.
    pub topic: Option<String>,
    pub partition: Option<i32>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    pub topic: String,
    pub partition: i32,
    pub from: Option<i64>,
    pub to: i64,
    /// The partition's end offset at the time of the preview.
    pub end: Option<i64>,
}

/// Applies a previewed plan.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ResetOffsets {
    pub plan: Plan,
    pub method: Method,
}
call!(ResetOffsets, "groups/reset", writes, Done);

/// The treatment of a group's members, because of which Kafka rejects a reset.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Method {
    /// Fails if the group has members.
    #[default]
    Now,
    /// Applies the plan as soon as the group is empty, within [`Self::WAIT_MINUTES`].
    WhenEmpty,
    /// Removes the members from the group, and applies the plan before they join again.
    RemoveMembers,
}

impl Method {
    pub const WAIT_MINUTES: u64 = 10;
}

impl ResetOffsets {
    /// Returns the command that commits the same offsets.
    pub fn command(&self, connection: &Connection) -> String {
        let line = |command: Command| {
            let command = command.flag("--wait", self.method == Method::WhenEmpty);
            command.flag("--remove-members", self.method == Method::RemoveMembers).line(connection)
        };
        let reset = Command::new("groups reset-offsets").operand(&self.plan.group);
        if let Some(MovingTarget { time, topic, partition }) = &self.plan.moving {
            let to = time.map_or("latest".into(), |time| format!("@{time}"));
            return line(reset.options("--topic", topic).options("--partition", partition).option("--to", to));
        }
        if let [Change { topic, partition, to, .. }] = &self.plan.changes[..] {
            return line(reset.option("--topic", topic).option("--partition", partition).option("--to", to));
        }
        let rows = self.plan.changes.iter().map(|it| quote(&format!("{},{},{}", it.topic, it.partition, it.to)));
        let restore = Command::new("groups restore-offsets").operand(&self.plan.group).option("--from-file", "-");
        format!("printf '%s\\n' {} | {}", rows.collect::<Vec<_>>().join(" "), line(restore))
    }
}

/// The progress of a reset that the server has accepted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ResetState {
    /// The server waits for the group to be empty. The text describes the plan.
    Waiting(String),
    /// The offsets were committed. The text describes them, and those that they replaced.
    Applied(String),
    /// The server has stopped waiting, for this reason.
    Failed(String),
}

/// Cancels a waiting reset, or dismisses a finished one. The response is the state that the reset was in.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CancelReset {
    pub group: String,
}
call!(CancelReset, "groups/cancel-reset", writes, Option<ResetState>);

/// Returns a group's offsets in the CSV format of `kafka-consumer-groups --export`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ExportOffsets {
    pub group: String,
}
call!(ExportOffsets, "groups/export", reads, String);

impl ExportOffsets {
    pub fn file_name(&self) -> String {
        let safe = |c: char| if c.is_ascii_alphanumeric() || "._-".contains(c) { c } else { '_' };
        format!("offsets-{}.csv", self.group.chars().take(100).map(safe).collect::<String>())
    }

    pub fn command(&self, connection: &Connection) -> String {
        let line = Command::new("groups export-offsets").operand(&self.group).line(connection);
        format!("{line} > {}", self.file_name())
    }
}
