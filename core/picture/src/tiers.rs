//! A system in three tiers: one writer, the logs to which it writes, and their readers.
//!
//! Without logs, the writer calls the readers directly. The page derives every position from the number of parts.

use std::ops::RangeInclusive;

use crate::rows::{Participant, Tile, Tone};

/// The names of the parts that are neither a client nor a log.
pub const REGISTRY: &str = "registry";
pub const COORDINATOR: &str = "coordinator";
pub const PARTITIONER: &str = "partitioner";
pub const TRANSACTION: &str = "transaction";

#[derive(Clone, Debug, PartialEq)]
pub struct Tiers {
    pub writer: Actor,
    /// The lanes of the writer's partitioner. It has some if the logs are the partitions of one topic.
    pub lanes: Vec<Lane>,
    /// The title of the area that holds the logs.
    pub kafka: Participant,
    pub logs: Vec<Log>,
    pub registry: Option<Registry>,
    pub coordinator: Option<Participant>,
    pub transaction: Option<Transaction>,
    pub readers: Vec<Actor>,
    /// Whether the course has introduced keys, and offsets.
    pub has_keys: bool,
    pub has_offsets: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Actor {
    /// The name of its client, such as `T1`.
    pub name: String,
    pub participant: Participant,
    /// Its state where there is little space.
    pub brief: String,
    /// The term for it, in the step that introduces that term.
    pub role: Option<&'static str>,
    /// The newest records that it has to send, or has received. There are at most `slots`.
    pub tray: Vec<Tile>,
    pub slots: usize,
    /// The number of records at the start of `tray` that it has sent.
    pub sent: usize,
    pub record_source: RecordSource,
}

/// How records reach an actor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RecordSource {
    None,
    /// The writer calls it as the one with this index.
    Call {
        turn: usize,
        is_failing: bool,
    },
    /// It reads the only log, and continues at this offset.
    Position(i64),
    /// It reads several logs.
    Subscription,
}

/// The way of one key, or of records without a key, through the partitioner.
#[derive(Clone, Debug, PartialEq)]
pub struct Lane {
    pub key: Option<String>,
    /// The key's partition, once it has had a record. The hash comes with it if it is what chose that partition.
    pub choice: Option<(Option<i32>, usize)>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Log {
    /// The name of its partition, such as `orders-0`.
    pub name: String,
    pub participant: Participant,
    /// The offset of the first slot.
    pub first: i64,
    pub slots: usize,
    pub tiles: Vec<Tile>,
    /// The offset at which the writer's wire ends.
    pub next: i64,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Registry {
    pub participant: Participant,
    /// The ID and the fields of each of the newest schemas.
    pub schemas: Vec<(u32, String)>,
}

/// The writer's latest transaction.
#[derive(Clone, Debug, PartialEq)]
pub struct Transaction {
    pub text: &'static str,
    pub tone: Tone,
    /// The index of each of its logs, with the offsets of its records and its marker there.
    pub spans: Vec<(usize, RangeInclusive<i64>)>,
}

impl Tiers {
    pub fn actors(&self) -> impl Iterator<Item = &Actor> {
        [&self.writer].into_iter().chain(&self.readers)
    }

    pub fn log(&self, name: &str) -> Option<usize> {
        self.logs.iter().position(|log| log.name == name)
    }

    pub fn reader(&self, name: &str) -> Option<usize> {
        self.readers.iter().position(|reader| reader.name == name)
    }

    /// Returns the names of everything that a callout can point to.
    pub fn subjects(&self) -> Vec<String> {
        let mut names = Vec::from_iter(self.actors().map(|actor| actor.name.clone()));
        names.extend(self.logs.iter().map(|log| log.name.clone()));
        names.extend(self.lanes.iter().map(Lane::name));

        let others = [
            (PARTITIONER, !self.lanes.is_empty()),
            (REGISTRY, self.registry.is_some()),
            (COORDINATOR, self.coordinator.is_some()),
            (TRANSACTION, self.transaction.is_some()),
        ];
        names.extend(others.into_iter().filter(|(_, is_drawn)| *is_drawn).map(|(name, _)| name.to_owned()));
        names
    }

    /// Returns the names by which a lesson's text can link to the parts, such as `partition:orders-0`.
    pub fn parts(&self) -> Vec<String> {
        let mut parts = self.subjects().split_off(self.actors().count() + self.logs.len());
        parts.extend(self.actors().flat_map(Actor::parts));
        parts.extend(self.logs.iter().map(|log| log.participant.part.clone()));
        parts
    }

    /// Describes each part, for screen readers and for the lesson check.
    pub fn marks(&self) -> Vec<String> {
        let mut marks = vec![self.list(&self.writer.participant, &self.writer.tray)];
        marks.extend(self.lanes.iter().map(|lane| match (&lane.key, lane.choice) {
            (None, _) => "A record without a key may go to any partition".into(),
            (Some(key), None) => format!("The key {key} is not hashed yet"),
            (Some(key), Some((None, partition))) => format!("The key {key} went to partition {partition}"),
            (Some(key), Some((Some(hash), partition))) => {
                format!("The key {key} has the hash {hash}: partition {partition}")
            }
        }));
        marks.extend(self.logs.iter().map(|log| self.list(&log.participant, &log.tiles)));
        marks.extend(self.transaction.iter().map(|it| it.text.to_owned()));
        marks.extend(self.coordinator.iter().map(ToString::to_string));
        if let Some(Registry { participant, schemas }) = &self.registry {
            marks.push(participant.to_string());
            marks.extend(schemas.iter().map(|(id, fields)| format!("ID {id} is {fields}")));
        }

        for reader in &self.readers {
            let name = &reader.participant.name;
            marks.push(self.list(&reader.participant, &reader.tray));
            marks.extend(match reader.record_source {
                RecordSource::Call { is_failing: true, .. } => Some(format!("The call to {name} fails")),
                RecordSource::Call { turn, .. } => Some(format!("Call {} goes to {name}", turn + 1)),
                RecordSource::Position(offset) => Some(format!("{name} has passed {offset} of the records")),
                RecordSource::None | RecordSource::Subscription => None,
            });
        }
        marks
    }

    fn list(&self, participant: &Participant, tiles: &[Tile]) -> String {
        let texts =
            Vec::from_iter(tiles.iter().map(|it| if self.has_keys { it.to_string() } else { it.value.clone() }));
        if texts.is_empty() {
            format!("{participant} has no records")
        } else {
            format!("{participant} has {}", texts.join("; "))
        }
    }
}

impl Actor {
    /// Returns the names by which a lesson's text can link to it.
    pub fn parts(&self) -> [String; 3] {
        ["application", "consumer", "producer"].map(|kind| format!("{kind}:{}", self.name))
    }
}

impl Lane {
    pub fn name(&self) -> String {
        self.key.as_ref().map_or("no-key".into(), |key| format!("key:{key}"))
    }
}
