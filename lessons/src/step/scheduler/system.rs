//! The flights in the row `system`. Each runs between an actor and a data store, on the wire that joins them.

use std::ops::RangeInclusive;

use lab_common::id::{NodeId, TopicPartition};
use lab_diagnosis::status::application::topologies;
use lab_picture::{
    activity::{Channel, Content, Transfer},
    frame::Flight,
    place::{Place, Spot},
    system::{ROW, System},
};
use lab_runtime::trace::{EventKind, GroupEvent, MessageChange, PipelineEvent, RecordPreview, ShareOutcome};

use super::{
    PendingFlight,
    ends::{ScheduleInput, tile_of},
    records::carrying,
    trace::Entry,
};
use crate::step::{
    MAX_COLUMNS,
    picture::{Body, Tile, TileKind, Tone},
};

/// One event, with the system as it is drawn afterwards.
struct EventInSystem<'a> {
    cx: &'a ScheduleInput<'a>,
    entry: &'a Entry<'a>,
    system: &'a System,
}

impl ScheduleInput<'_> {
    pub(super) fn add_system(&self, entry: &Entry<'_>, pending_flights: &mut Vec<PendingFlight>) {
        for row in &self.after(entry.event.at).picture.rows {
            let Body::System(system) = &row.body else { continue };
            let in_system = EventInSystem { cx: self, entry, system };
            let own = match &entry.event.kind {
                EventKind::Group(change) => in_system.share_group(change),
                EventKind::Pipeline(change) => in_system.external(change).map(|pending| vec![pending]),
                kind => in_system.log(kind).or_else(|| in_system.dead_letter(kind)).map(|pending| vec![pending]),
            };
            pending_flights.extend(own.into_iter().flatten());
        }
    }
}

impl EventInSystem<'_> {
    fn actor(&self, client: NodeId) -> Option<&str> {
        self.system.actor_of(client).map(|actor| actor.name.as_str())
    }

    fn actor_named(&self, client: &str) -> Option<&str> {
        let mut actors = self.system.actors.iter();
        actors.find(|actor| actor.clients.iter().any(|(_, name)| name == client)).map(|actor| actor.name.as_str())
    }

    fn flight(&self, transfer: Transfer, from: &str, to: &str) -> Option<Flight> {
        self.system.wire_between(from, to)?;
        let [from, to] = [from, to].map(|name| Place::Row(ROW.into(), Spot::Item(name.into())));
        Some(Flight::new(transfer, from, to))
    }

    /// Returns the pending flight of a transfer that takes effect with the event.
    fn arrival(&self, transfer: Transfer, from: &str, to: &str) -> Option<PendingFlight> {
        Some(PendingFlight::before(self.entry.event.at, self.flight(transfer, from, to)?))
    }

    /// Returns the pending flight of a record that the event hands out.
    fn departure(&self, tile: Tile, from: &str, to: &str) -> Option<PendingFlight> {
        Some(PendingFlight::at(self.entry.event.at, self.flight(self.handover(tile), from, to)?))
    }

    fn handover(&self, tile: Tile) -> Transfer {
        carrying(&Transfer::of_event(self.entry.event, Channel::Handover, Content::Partition), tile)
    }

    /// Returns the request that has caused the event, as an acknowledgement of the record at `offset`.
    fn acknowledgement(&self, content: Content, offset: i64, data_store: &str) -> Option<PendingFlight> {
        let request = self.entry.received.clone()?;
        let actor = self.actor(request.sender)?;
        self.arrival(
            Transfer { channel: Channel::Commit, content, offsets: offset..offset + 1, ..request },
            actor,
            data_store,
        )
    }

    /// Returns the first records that `broker` has at `offsets`. Transaction markers are not drawn.
    fn tiles(&self, partition: &TopicPartition, broker: NodeId, offsets: RangeInclusive<i64>) -> Vec<Tile> {
        let tiles = offsets.filter_map(|offset| self.cx.stored(self.entry.event.at, partition, broker, offset));
        tiles.filter(|tile| tile.kind != TileKind::Marker).take(MAX_COLUMNS as usize).collect()
    }

    fn log(&self, kind: &EventKind) -> Option<PendingFlight> {
        let frame = self.entry.received.as_ref()?;
        let partition = kind.partition()?;
        let data_store = partition.to_string();
        let (tiles, from, to) = match *kind {
            EventKind::Appended { base_offset, last_offset, .. } if frame.channel == Channel::Write => (
                self.tiles(partition, frame.receiver, base_offset..=last_offset),
                self.actor(frame.sender)?,
                &*data_store,
            ),
            EventKind::RecordsRead { from, to, .. } if !self.is_reading_back() && !self.is_share_consumer() => {
                (self.tiles(partition, frame.sender, from..=to), &*data_store, self.actor(frame.receiver)?)
            }
            _ => return None,
        };

        // A batch travels as one stack, with its first record on top.
        let offsets = tiles.first()?.offset..tiles.last()?.offset + 1;
        self.arrival(Transfer { offsets, ..carrying(frame, tiles[0].clone()) }, from, to)
    }

    /// Whether a running source task reads the position that it has just stored, which changes nothing.
    fn is_reading_back(&self) -> bool {
        let event = self.entry.event;
        topologies(&self.cx.before(event.at).view)
            .any(|(it, topology)| it.consumer.id == event.node && topology.position.is_some())
    }

    /// Whether the event is a share group member's, whose records have already flown when they were acquired.
    fn is_share_consumer(&self) -> bool {
        let event = self.entry.event;
        self.cx.before(event.at).view.consumers().any(|it| it.id == event.node && it.share.is_some())
    }

    /// Returns the record that a leader appends to a share group's dead-letter topic (KIP-1191).
    fn dead_letter(&self, kind: &EventKind) -> Option<PendingFlight> {
        let EventKind::Appended { partition: topic, base_offset, as_leader: true, .. } = kind else { return None };
        self.cx.entries.iter().find_map(|later| match &later.event.kind {
            EventKind::Group(GroupEvent::DeadLettered { partition, first, to, offset, .. })
                if (to, offset) == (topic, base_offset) =>
            {
                let tile = self.tiles(partition, later.event.node, *first..=*first).pop()?;
                self.arrival(self.handover(tile), &partition.to_string(), &to.to_string())
            }
            _ => None,
        })
    }

    /// Returns the records that a leader locks for a member, or a member's acknowledgement (KIP-932).
    fn share_group(&self, change: &GroupEvent) -> Option<Vec<PendingFlight>> {
        let leader = self.entry.event.node;
        match change {
            GroupEvent::Acquired { records, .. } => {
                let tiles = self.tiles(&records.partition, leader, records.first..=records.last).into_iter();
                let member = self.actor_named(&records.client)?;
                tiles.map(|tile| self.departure(tile, &records.partition.to_string(), member)).collect()
            }
            GroupEvent::Settled { records, outcome, .. } => {
                let content = match outcome {
                    ShareOutcome::Accepted => Content::message("Accept", Tone::Good),
                    ShareOutcome::Released => Content::message("Release", Tone::Bad),
                    ShareOutcome::Rejected => Content::message("Reject", Tone::Bad),
                    ShareOutcome::Renewed => Content::message("Renew", Tone::Leader),
                    ShareOutcome::Gap | ShareOutcome::LockExpired | ShareOutcome::SessionClosed => return None,
                };
                Some(vec![self.acknowledgement(content, records.first, &records.partition.to_string())?])
            }
            _ => None,
        }
    }

    /// Returns a row or a message on its way to or from a system outside Kafka.
    fn external(&self, change: &PipelineEvent) -> Option<PendingFlight> {
        let frame = self.entry.received.as_ref();
        let tile = |key: &String, value: &String| {
            tile_of(&RecordPreview { key: Some(key.clone()), value: Some(value.clone()) })
        };
        let call = |tile| Some(Transfer { channel: Channel::External, ..carrying(frame?, tile) });
        match change {
            PipelineEvent::Inserted { table: data_store, key, value, .. }
            | PipelineEvent::Queued { queue: data_store, key, value, change: MessageChange::Published, .. } => {
                self.arrival(call(tile(key, value))?, self.actor(frame?.sender)?, data_store)
            }
            PipelineEvent::RowRead { table, record } => {
                self.arrival(call(tile_of(record))?, table, self.actor(self.entry.event.node)?)
            }
            PipelineEvent::Queued { queue, number, key, value, change: MessageChange::Delivered, consumer } => {
                self.departure(Tile { offset: *number, ..tile(key, value) }, queue, self.actor_named(consumer)?)
            }
            PipelineEvent::Queued { queue, number, change: MessageChange::Acked, .. } => {
                self.acknowledgement(Content::message("Ack", Tone::Good), *number, queue)
            }
            _ => None,
        }
    }
}
