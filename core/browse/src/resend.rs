//! The calls that send stored records again: dead letters back to their original topic, or any records to another.

mod preview;

use std::{fmt, ops::RangeInclusive};

use lab_common::text::{counted, number};
use serde::{Deserialize, Serialize};

pub use self::preview::{Choice, Difference, Obstacle, Preview, PreviewResend, Readers, Route, Routes};
use crate::{
    Command, Connection,
    api::call,
    formats::Formats,
    records::{Cursor, Schemas, cursor_text},
};

/// The committed records to send again, and their destination. Keys and values are sent as they are stored.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Resend {
    pub topic: String,
    /// The ID that the topic had in the preview.
    pub topic_id: Option<String>,
    /// The partition to read, or `None` for all.
    pub partition: Option<i32>,
    /// The start. A partition that is not listed is read from its start.
    pub from: Cursor,
    /// The end, or `None` for the present one. A run requires it, so that it never reads the records that it causes.
    pub until: Option<Cursor>,
    /// The records to leave out, for example because an earlier run has sent them.
    pub except: Places,
    pub filter: String,
    /// The formats in which the filter sees keys and values.
    pub formats: Formats,
    pub schemas: Schemas,
    /// The destination, or `None` to send each dead letter back to the topic that its headers name.
    pub to: Option<String>,
    /// Whether a dead letter that goes back keeps the headers that describe its failure.
    pub keeps_headers: bool,
    /// Whether the key's murmur2 hash chooses the partition, instead of the record keeping its partition number.
    pub by_key: bool,
    /// Whether a record keeps its partition number although its key belongs to another partition.
    pub keeps_partitions: bool,
    pub keeps_timestamps: bool,
    /// What to send for a dead letter that differs from its original record.
    pub if_different: Option<Contents>,
    /// What to do with a record whose key has a newer value.
    pub if_superseded: Option<Treatment>,
    /// What to do with a record that has been sent before.
    pub if_sent: Option<Treatment>,
    /// The Unix time and the position at which the preview or run began that this request continues.
    pub began: Option<(i64, Cursor)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Contents {
    Original,
    Letter,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Treatment {
    Skip,
    Send,
}

impl Contents {
    pub const ALL: [Self; 2] = [Self::Original, Self::Letter];
    pub const NAMES: [&str; 2] = ["original", "letter"];
}

impl Treatment {
    pub const ALL: [Self; 2] = [Self::Skip, Self::Send];
    pub const NAMES: [&str; 2] = ["skip", "send"];
}

impl Resend {
    /// Selects one record.
    pub fn record(topic: &str, partition: i32, offset: i64) -> Self {
        Self {
            topic: topic.into(),
            partition: Some(partition),
            from: vec![(partition, offset)],
            until: Some(vec![(partition, offset.saturating_add(1))]),
            ..Self::default()
        }
    }

    /// Returns the partition and offset of the only record in the range, if it has only one.
    pub fn only_record(&self) -> Option<(i32, i64)> {
        match (&self.from[..], self.until.as_deref()?) {
            (&[(partition, offset)], &[end]) if end == (partition, offset.saturating_add(1)) => {
                Some((partition, offset))
            }
            _ => None,
        }
    }

    /// Whether all of a topic is sent to itself.
    pub fn doubles_topic(&self) -> bool {
        let from = self.began.as_ref().map_or(&self.from, |(_, from)| from);
        self.to.as_ref() == Some(&self.topic) && from.is_empty() && self.partition.is_none() && self.filter.is_empty()
    }

    pub fn command(&self, connection: &Connection) -> String {
        let list = |cursor: &Cursor| Some(cursor_text(cursor)).filter(|text| !text.is_empty());
        let command = Command::new("resend").operand(&self.topic);
        let command = match self.only_record() {
            Some(_) => command.options("--record", list(&self.from)),
            None => command
                .options("--partition", self.partition)
                .options("--from-offsets", list(&self.from))
                .options("--until-offsets", self.until.as_ref().map(|until| cursor_text(until))),
        };
        let began = self.began.as_ref().filter(|(_, from)| *from != self.from);
        let command = command
            .options("--except", Some(self.except.to_string()).filter(|text| !text.is_empty()))
            .options("--to", &self.to)
            .flag("--keep-headers", self.keeps_headers)
            .flag("--by-key", self.by_key)
            .flag("--keep-partitions", self.keeps_partitions)
            .flag("--keep-timestamps", self.keeps_timestamps)
            .options("--if-different", self.if_different.map(|it| Contents::NAMES[it as usize]))
            .options("--if-superseded", self.if_superseded.map(|it| Treatment::NAMES[it as usize]))
            .options("--if-sent", self.if_sent.map(|it| Treatment::NAMES[it as usize]))
            .options("--began", began.map(|(at_ms, from)| format!("{at_ms}/{}", cursor_text(from))));
        match self.filter.trim() {
            "" => command.line(connection),
            filter => command.option("--filter", filter).formats(&self.formats).decoding_line(connection, self.schemas),
        }
    }
}

/// Offsets in partitions, written as `0:5,1:20-29`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Places(pub Vec<(i32, RangeInclusive<i64>)>);

impl Places {
    pub fn parse(text: &str) -> Option<Self> {
        let range = |text: &str| {
            let (partition, offsets) = text.trim().split_once(':')?;
            let (first, last) = offsets.split_once('-').unwrap_or((offsets, offsets));
            Some((partition.parse().ok()?, first.parse().ok()?..=last.parse().ok()?)).filter(|(_, it)| !it.is_empty())
        };
        text.split_terminator(',').map(range).collect::<Option<_>>().map(Self)
    }

    pub fn contains(&self, partition: i32, offset: i64) -> bool {
        self.0.iter().any(|(it, offsets)| *it == partition && offsets.contains(&offset))
    }

    pub fn add(&mut self, partition: i32, offset: i64) {
        match self.0.iter_mut().rfind(|(it, offsets)| *it == partition && *offsets.end() == offset - 1) {
            Some((_, offsets)) => *offsets = *offsets.start()..=offset,
            None => self.0.push((partition, offset..=offset)),
        }
    }
}

impl fmt::Display for Places {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = |(partition, offsets): &(i32, RangeInclusive<i64>)| match offsets.clone().into_inner() {
            (first, last) if first == last => format!("{partition}:{first}"),
            (first, last) => format!("{partition}:{first}-{last}"),
        };
        out.write_str(&self.0.iter().map(text).collect::<Vec<_>>().join(","))
    }
}

/// Starts to send the records of a preview, in the background. A topic has at most one run at a time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct StartResend {
    pub request: Resend,
    /// The number of records that the preview found. The run fails rather than send more.
    pub planned: u64,
}
call!(StartResend, "resend/start", writes, Run);

/// Returns the latest run that read this topic, until it is dismissed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DescribeResend {
    pub topic: String,
}
call!(DescribeResend, "resend/describe", reads, Option<Run>);

/// Changes a run. It is rejected if the topic has another run by now, as it may in a second tab.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ControlResend {
    pub topic: String,
    /// See [`Run::id`].
    pub run: u64,
    pub control: Control,
}
call!(ControlResend, "resend/control", writes, ());

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Control {
    /// Ends the run after the records in flight.
    Stop,
    /// Sends the rest of a run that has ended early. Its counts continue.
    Resume,
    /// Removes a run that has ended.
    Dismiss,
}

/// The progress or the result of sending.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Run {
    /// A number that differs for each start and each resumption on one server.
    pub id: u64,
    pub state: RunState,
    pub planned: u64,
    /// The records that the brokers have acknowledged.
    pub sent: Routes,
    /// The number of records that got no response. They may have been stored, and `rest` sends them again.
    pub unconfirmed: u64,
    /// The number of records that were sent although an earlier run had sent them.
    #[serde(default)]
    pub sent_before: u64,
    /// Whether it waits for the end of another run that reads the same topic.
    #[serde(default)]
    pub is_waiting: bool,
    /// The destination's topic, partition and offset of the last acknowledged record.
    pub last: Option<(String, i32, i64)>,
    /// The request that sends exactly the other records. It is `None` once the run has finished.
    pub rest: Option<Resend>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RunState {
    #[default]
    Running,
    Finished,
    Stopped,
    /// The run has ended early, for this reason.
    Failed(String),
}

impl Run {
    /// Returns a run that is about to send the `planned` records of `request`.
    pub fn new(request: Resend, planned: u64) -> Self {
        Self { planned, rest: Some(request), ..Self::default() }
    }

    /// Returns sentences that say how many records were sent.
    pub fn summary(&self) -> String {
        let count = |records: u64| counted(records as i64, "record");
        let sent = self.sent.records();
        let part = format!("{} of {}", number(sent as i64), count(self.planned));
        let summary = match self.state {
            RunState::Running if self.is_waiting => "Waiting for another run that reads this topic.".into(),
            RunState::Running => format!("Sent {part} so far."),
            RunState::Finished if sent == self.planned => format!("Sent {}.", count(sent)),
            RunState::Finished => {
                format!("Sent {part}. The others were no longer in the topic, or were superseded or sent meanwhile.")
            }
            RunState::Stopped => format!("Stopped after sending {part}."),
            RunState::Failed(_) => format!("Failed after sending {part}."),
        };
        match self.unconfirmed {
            0 => summary,
            unconfirmed => format!("{summary} {} got no response, and may be stored in addition.", count(unconfirmed)),
        }
    }
}
