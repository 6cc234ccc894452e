//! The wired picture of a system: its actors, the topics, tables and queues in which they meet, and the wires between them.
//!
//! Everything is derived from the cluster's view and events. The page puts the actors in one line and the data stores in
//! another, and lays every wire in the space between the two, so that no wire can cross a part.

mod actors;
mod data_stores;
mod text;
mod wiring;
mod work;

use std::collections::BTreeMap;

use lab_common::id::NodeId;
use lab_runtime::{
    trace::{Event, EventKind, GroupEvent},
    view::ClusterView,
};

use crate::{
    activity::Channel,
    frame::Flight,
    place::Spot,
    rows::{Participant, Pin, Tile, Tone},
};

/// The ID of the row that draws a system.
pub const ROW: &str = "system";

#[derive(Clone, Debug, Default, PartialEq)]
pub struct System {
    pub actors: Vec<Actor>,
    pub data_stores: Vec<DataStore>,
    pub wires: Vec<Wire>,
}

/// One client, or several that have the same label.
#[derive(Clone, Debug, PartialEq)]
pub struct Actor {
    /// The name of its first client, such as `T1`.
    pub name: String,
    pub participant: Participant,
    /// The ID and the name of each client.
    pub clients: Vec<(NodeId, String)>,
    pub work: Option<Work>,
    pub stages: Vec<ConnectorStage>,
    /// Its state stores, and the tables that no other actor uses.
    pub tables: Vec<Table>,
}

/// A connector's converter, or one of its transformations.
#[derive(Clone, Debug, PartialEq)]
pub struct ConnectorStage {
    pub name: String,
    /// The value that it has made of the actor's record.
    pub value: Option<String>,
    pub has_failed: bool,
}

/// The record that an actor is processing, or has processed last.
#[derive(Clone, Debug, PartialEq)]
pub struct Work {
    pub input: Tile,
    pub is_done: bool,
    /// The progress or the result, such as `2 + 1 = 3`.
    pub text: String,
    pub tone: Tone,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Table {
    pub name: String,
    pub participant: Participant,
    pub rows: Vec<TableRow>,
    /// The number of rows, including those that the view leaves out.
    pub size: usize,
}

#[derive(Clone, Debug, PartialEq)]
pub struct TableRow {
    pub key: String,
    pub value: String,
    /// Whether an earlier row was written for the same event.
    pub is_duplicate: bool,
    pub is_latest: bool,
}

/// A partition, a queue or a shared table.
#[derive(Clone, Debug, PartialEq)]
pub struct DataStore {
    /// Its name, such as `orders-0`.
    pub name: String,
    pub participant: Participant,
    pub area: Area,
    /// Whether it is one of several tables that a database transaction writes together.
    pub is_atomic: bool,
    /// Whether it is a log beside the flow, such as a dead-letter topic that has no reader.
    pub is_minor: bool,
    pub contents: Contents,
    /// The offsets that a step marks in a partition.
    pub pins: Vec<Pin>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Area {
    Database,
    QueueBroker,
    Kafka,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Contents {
    /// The newest records, without transaction markers. The flag says whether there are earlier ones.
    Records(Vec<Stored>, bool),
    Rows(Table),
}

/// A record with a word on its delivery, such as "waits".
#[derive(Clone, Debug, PartialEq)]
pub struct Stored {
    pub tile: Tile,
    pub remark: String,
    pub tone: Tone,
}

/// The way that records take from one part to another, by their names.
#[derive(Clone, Debug, PartialEq)]
pub struct Wire {
    pub from: String,
    pub to: String,
    /// The offset that its reader is at. Without one, the wire meets a log at its end.
    pub offset: Option<i64>,
    /// Whether nothing can pass now, for example because a process is down.
    pub is_idle: bool,
}

/// The input from which a system is derived.
pub struct Source<'a> {
    pub view: &'a ClusterView,
    /// The events up to the time of the view. Those that [`is_relevant`] rejects may be left out.
    pub events: &'a [&'a Event],
    /// The names that a lesson gives to clients and processors.
    pub labels: &'a BTreeMap<String, String>,
    /// The clients, topics, partitions, tables and queues to draw, in their order. If it has no client, all clients
    /// are drawn. If it has only clients, so is everything that they use.
    pub chosen: &'a [String],
    /// The topics to which producers are about to write, by the producer's name. The view has only past writes.
    pub planned_writes: &'a [(String, String)],
}

/// Whether a system's picture depends on events of this kind.
pub fn is_relevant(kind: &EventKind) -> bool {
    matches!(
        kind,
        EventKind::Pipeline(_)
            | EventKind::Group(GroupEvent::Settled { .. })
            | EventKind::RecordsRead { .. }
            | EventKind::Killed
            | EventKind::Stopped
    )
}

impl System {
    pub fn of(source: &Source<'_>) -> Self {
        let mut actors = source.actors();
        let mut wires = source.wires(&actors);
        let data_stores = source.data_stores(&mut actors, &wires);

        let mut system = Self { actors, data_stores, wires: Vec::new() };
        wires.retain(|wire| system.index_of(&wire.from).is_some() && system.index_of(&wire.to).is_some());
        system.wires = wires;
        system
    }

    /// Returns the position of a part among the actors followed by the data stores.
    pub fn index_of(&self, name: &str) -> Option<usize> {
        let actors = self.actors.iter().map(|actor| &actor.name);
        actors.chain(self.data_stores.iter().map(|data_store| &data_store.name)).position(|it| it == name)
    }

    pub fn actor_of(&self, client: NodeId) -> Option<&Actor> {
        self.actors.iter().find(|actor| actor.clients.iter().any(|(id, _)| *id == client))
    }

    /// Returns the index of the wire between two parts, and whether it points the other way.
    pub fn wire_between(&self, from: &str, to: &str) -> Option<(usize, bool)> {
        let find = |from: &str, to: &str| self.wires.iter().position(|wire| wire.from == from && wire.to == to);
        find(from, to).map(|index| (index, false)).or_else(|| Some((find(to, from)?, true)))
    }

    /// Returns the wire of a step's or the map's `flight`, as [`Self::wire_between`] does. Without one, nothing flies.
    pub fn wire_of(&self, flight: &Flight) -> Option<(usize, bool)> {
        if let (Some(Spot::Item(from)), Some(Spot::Item(to))) = (flight.from.spot_in(ROW), flight.to.spot_in(ROW)) {
            return self.wire_between(from, to);
        }

        let transfer = &flight.transfer;
        let partition = transfer.partition.as_ref()?.to_string();
        match transfer.channel {
            _ if *flight != (Flight { is_pulse: flight.is_pulse, ..Flight::on_map(transfer.clone()) }) => None,
            Channel::Write => self.wire_between(&self.actor_of(transfer.sender)?.name, &partition),
            Channel::Read => self.wire_between(&partition, &self.actor_of(transfer.receiver)?.name),
            _ => None,
        }
    }
}

impl Area {
    pub fn name(self) -> &'static str {
        match self {
            Self::Database => "Database",
            Self::QueueBroker => "Queue broker",
            Self::Kafka => "Kafka",
        }
    }
}
