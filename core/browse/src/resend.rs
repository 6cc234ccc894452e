//! The calls that send stored records again: dead letters back to their original topic, or any records to another.

use std::{fmt, ops::RangeInclusive};

use serde::{Deserialize, Serialize};

use crate::{
    Command, Connection,
    api::call,
    formats::Formats,
    records::{Cursor, Schemas, cursor_text, held_back_note},
};

/// The most different obstacles that a preview lists.
pub const MAX_OBSTACLES: usize = 10;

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
        let command = command
            .options("--except", Some(self.except.to_string()).filter(|text| !text.is_empty()))
            .options("--to", &self.to)
            .flag("--keep-headers", self.keeps_headers)
            .flag("--by-key", self.by_key);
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

/// Examines the records without sending any. A call scans for a fraction of a second, and [`Preview::add`] combines the
/// responses.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PreviewResend(pub Resend);
call!(PreviewResend, "resend/preview", reads, Preview);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Preview {
    pub routes: Routes,
    /// The reasons why selected records cannot be sent. A run starts only without any.
    pub obstacles: Vec<Obstacle>,
    /// The number of records that lose the headers which describe their failure.
    pub stripped: u64,
    /// The number of records whose contents are read from the original record.
    pub restored: u64,
    /// The number of dead letters that go to their original topic.
    pub returning: u64,
    /// The reason why the filter saw only the stored bytes of a record that it left out.
    pub untested: Option<String>,
    pub scanned: u64,
    /// The number of offsets that are left.
    pub remaining: u64,
    /// The position after the examined records.
    pub next: Cursor,
    /// The number of offsets that are left out because they follow an open transaction.
    pub held_back: u64,
    pub topic_id: String,
    /// The end of the range.
    pub until: Cursor,
}

/// The destinations of some records, sorted by topic and partition.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Routes(pub Vec<Route>);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Route {
    pub topic: String,
    /// The partition, or `None` if the producer is free to choose.
    pub partition: Option<i32>,
    pub records: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Obstacle {
    /// A clause about each such record, such as "it names no original topic".
    pub reason: String,
    pub records: u64,
    /// The partition and offset of the first one.
    pub first: (i32, i64),
}

impl Routes {
    pub fn add(&mut self, topic: &str, partition: Option<i32>, records: u64) {
        match self.0.binary_search_by(|route| (route.topic.as_str(), route.partition).cmp(&(topic, partition))) {
            Ok(index) => self.0[index].records += records,
            Err(index) => self.0.insert(index, Route { topic: topic.into(), partition, records }),
        }
    }

    pub fn records(&self) -> u64 {
        self.0.iter().map(|route| route.records).sum()
    }
}

impl Route {
    /// Returns a name such as `orders-2`.
    pub fn name(&self) -> String {
        match self.partition {
            Some(partition) => format!("{}-{partition}", self.topic),
            None => format!("{}, any partition", self.topic),
        }
    }
}

impl Preview {
    /// Adds the preview of the records that follow.
    pub fn add(&mut self, later: Self) {
        for route in later.routes.0 {
            self.routes.add(&route.topic, route.partition, route.records);
        }
        for obstacle in later.obstacles {
            self.add_obstacle(obstacle);
        }
        self.stripped += later.stripped;
        self.restored += later.restored;
        self.returning += later.returning;
        self.untested = self.untested.take().or(later.untested);
        self.scanned += later.scanned;
        self.remaining = later.remaining;
        self.next = later.next;
        self.held_back = self.held_back.max(later.held_back);
        self.topic_id = later.topic_id;
        self.until = later.until;
    }

    pub fn add_obstacle(&mut self, mut obstacle: Obstacle) {
        let is_listed = self.obstacles.iter().any(|known| known.reason == obstacle.reason);
        if !is_listed && self.obstacles.len() >= MAX_OBSTACLES {
            obstacle.reason = "it has yet another problem".into();
        }
        match self.obstacles.iter_mut().find(|known| known.reason == obstacle.reason) {
            Some(known) => known.records += obstacle.records,
            None => self.obstacles.push(obstacle),
        }
    }

    /// Returns the request that continues the preview of `request`, or `None` if this one is complete.
    pub fn continuation(&self, request: &Resend) -> Option<Resend> {
        (self.remaining > 0).then(|| Resend { from: self.next.clone(), ..self.fixed(request) })
    }

    /// Returns `request` with the end that this preview found, so that a run selects the same records.
    pub fn fixed(&self, request: &Resend) -> Resend {
        Resend { topic_id: Some(self.topic_id.clone()), until: Some(self.until.clone()), ..request.clone() }
    }

    /// Returns a sentence for each effect that the routes do not show.
    pub fn notes(&self) -> Vec<String> {
        let mut notes = Vec::from_iter(held_back_note(self.held_back));
        if self.restored > 0 {
            notes.push(format!(
                "For {} of a share group, the key, value and headers are read from the original record.",
                crate::groups::counted(self.restored as i64, "dead letter")
            ));
        }
        if self.stripped > 0 {
            notes.push("The headers that describe the failure are removed, and other headers are kept.".into());
        }
        notes.extend(self.untested.as_ref().map(|why| format!("The filter could not see the fields of {why}.")));
        notes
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
        let count = |records: u64| crate::groups::counted(records as i64, "record");
        let sent = self.sent.records();
        let part = format!("{} of {}", crate::groups::number(sent as i64), count(self.planned));
        let summary = match self.state {
            RunState::Running => format!("Sent {part} so far."),
            RunState::Finished if sent == self.planned => format!("Sent {}.", count(sent)),
            RunState::Finished => format!("Sent {part}. The others were no longer in the topic."),
            RunState::Stopped => format!("Stopped after sending {part}."),
            RunState::Failed(_) => format!("Failed after sending {part}."),
        };
        match self.unconfirmed {
            0 => summary,
            unconfirmed => format!("{summary} {} got no response, and may be stored in addition.", count(unconfirmed)),
        }
    }
}
