//! The places in a step's rows at which a record leaves its sender and reaches its receiver.
//!
//! A record always travels between the two processes of its event. If the rows draw neither a process nor anything that
//! it holds, the record leaves or reaches it in the line above the rows.

use lab_common::id::{NodeId, TopicPartition};
use lab_picture::{
    activity::Transfer,
    place::{Place, Spot},
};
use lab_runtime::{
    machine::Time,
    trace::{EventKind, PipelineEvent, RecordPreview},
};

use super::{PendingFlight, samples::Sample, trace::Entry};
use crate::{
    format::model::Lesson,
    step::{
        StepRun, marks,
        participants::ShelfOwner,
        picture::{Axis, Body, Heading, Hop, Row, Tile, TileKind, Tone},
        places,
        plan::Source,
    },
};

/// The most arrivals on a shelf that are drawn as flights. With more, all become pulses.
const MAX_SHELF_TRANSFERS: usize = 14;

pub(super) struct ScheduleInput<'a> {
    pub lesson: &'a Lesson,
    pub run: &'a StepRun,
    pub entries: &'a [Entry<'a>],
    pub samples: &'a [Sample],
    /// The partition that a scene shows.
    pub about: TopicPartition,
}

impl<'a> ScheduleInput<'a> {
    pub(super) fn new(lesson: &'a Lesson, run: &'a StepRun, entries: &'a [Entry<'a>], samples: &'a [Sample]) -> Self {
        let about = run.premise.progress.about(lesson).unwrap_or_default();
        Self { lesson, run, entries, samples, about }
    }

    /// Returns every flight that the step's picture can draw.
    pub(crate) fn pending_flights(&self) -> Vec<PendingFlight> {
        let mut pending_flights = self.hops();
        self.add_between_nodes(&mut pending_flights);
        for entry in self.entries {
            self.add_records(entry, &mut pending_flights);
            self.add_messages(entry, &mut pending_flights);
            self.add_scene(entry, &mut pending_flights);
            self.add_system(entry, &mut pending_flights);
            self.add_tiers(entry, &mut pending_flights);
        }
        pending_flights.retain(|pending| (self.run.starts_at()..=self.run.ends_at()).contains(&pending.at));

        for (row, _) in
            self.run.plan.rows.iter().zip(&self.run.plan.participants.holders).filter(|(_, holder)| holder.is_some())
        {
            let mut landing: Vec<&mut PendingFlight> =
                pending_flights.iter_mut().filter(|it| it.flight.to.spot_in(&row.id).is_some()).collect();
            if landing.chunk_by(|a, b| a.at == b.at).count() > MAX_SHELF_TRANSFERS {
                landing.iter_mut().for_each(|pending| pending.flight.is_pulse = true);
            }
        }
        self.add_routine(&mut pending_flights);
        pending_flights
    }

    /// Returns the last sample before the instant `at`.
    pub(crate) fn before(&self, at: Time) -> &'a Sample {
        &self.samples[self.samples.partition_point(|sample| sample.at < at).max(1) - 1]
    }

    /// Returns the first sample that has the events of the instant `at`.
    pub(super) fn after(&self, at: Time) -> &'a Sample {
        &self.samples[self.samples.partition_point(|sample| sample.at < at).clamp(1, self.samples.len() - 1)]
    }

    pub(super) fn place(&self, row: usize, spot: Spot) -> Place {
        Place::Row(self.run.plan.rows[row].id.clone(), spot)
    }

    /// Returns the place of a node or client just before the instant `at`.
    pub(super) fn process(&self, at: Time, id: NodeId) -> Place {
        places::of(&self.before(at).picture, &self.after(at).view, id)
    }

    /// Returns the index, the source and the columns of each row about the records of `partition`.
    pub(crate) fn rows_of(&self, partition: &TopicPartition) -> impl Iterator<Item = (usize, &'a Source, Axis)> {
        let rows = self.run.plan.rows.iter().enumerate();
        rows.filter_map(move |(index, row)| {
            Some((index, &row.source, row.columns.as_ref().filter(|it| it.0 == *partition)?.1))
        })
    }

    /// Returns the row that draws the log of `partition` on `broker` at the instant `at`.
    pub(super) fn log(&self, at: Time, partition: &TopicPartition, broker: NodeId) -> Option<(usize, Axis)> {
        let leads = || self.after(at).view.replica(broker, partition).is_some_and(|log| log.is_leader);
        let mut rows = self.rows_of(partition);
        let (index, _, axis) =
            rows.find(|(_, it, _)| **it == Source::Replica(broker) || **it == Source::Log && leads())?;
        Some((index, axis))
    }

    /// Returns the place of a broker's record, if it has a column.
    pub(super) fn column(&self, at: Time, partition: &TopicPartition, broker: NodeId, offset: i64) -> Option<Place> {
        let (row, axis) = self.log(at, partition, broker)?;
        (axis.first..axis.end).contains(&offset).then(|| self.place(row, Spot::Column(offset)))
    }

    /// Returns the record that `broker` has at `offset` around the instant `at`.
    pub(super) fn stored(&self, at: Time, partition: &TopicPartition, broker: NodeId, offset: i64) -> Option<Tile> {
        let logs = [self.after(at), self.before(at)].into_iter().filter_map(|it| it.view.replica(broker, partition));
        logs.filter_map(|log| marks::tile(log, None, offset)).find(|tile| tile.kind != TileKind::Removed)
    }

    /// Returns the index of the lane in which the consumer `reader` handles `partition` just before the instant `at`.
    pub(super) fn lane(&self, at: Time, partition: &TopicPartition, reader: NodeId) -> Option<(usize, Axis)> {
        let lanes = self.rows_of(partition).filter(|(_, source, _)| matches!(source, Source::Lane { .. }));
        lanes.map(|(index, _, axis)| (index, axis)).find(|(index, _)| {
            let participant = &self.before(at).picture.rows[*index].participant;
            let is_current_run = !matches!(participant.tone, Tone::Down | Tone::Absent);
            is_current_run && places::process(&self.after(at).view, &participant.part) == Some(reader)
        })
    }

    pub(super) fn shelf(&self, holder: &ShelfOwner) -> Option<usize> {
        self.run.plan.participants.shelf(holder)
    }

    /// Returns the place on a shelf at which `tile` lands at the instant `at`: its own, its key's, or the next free one.
    pub(super) fn landing(&self, at: Time, row: usize, tile: &Tile) -> Place {
        let [before, after, ending] =
            [self.before(at), self.after(at), self.after(Time::MAX)].map(|it| tiles(&it.picture.rows[row]));
        let column = match self.run.plan.participants.holders[row] {
            // A log grows only at its end.
            Some(ShelfOwner::Partition(_)) => {
                after.iter().skip(before.len()).find(|it| it.key == tile.key).map(|it| it.offset - after[0].offset)
            }
            _ => position(after, tile).or_else(|| position(ending, tile)),
        };
        // A sorted shelf makes space for a new key only once that has arrived.
        let is_taken =
            |column: &i64| before.get(*column as usize).is_some_and(|it| it.key.is_some() && it.key != tile.key);
        self.place(row, Spot::Column(column.filter(|column| !is_taken(column)).unwrap_or(before.len() as i64)))
    }

    /// Returns the place from which `tile` leaves a shelf at the instant `at`.
    pub(crate) fn taken_from(&self, at: Time, row: usize, tile: &Tile) -> Place {
        let column = position(tiles(&self.before(at).picture.rows[row]), tile);
        self.place(row, column.map_or(Spot::Head, Spot::Column))
    }

    /// Returns the place from which the sender of `request` has written `tile` to the topic or table `target`.
    pub(super) fn writer(&self, at: Time, request: &Transfer, target: &str, tile: &Tile) -> Place {
        let sender = request.sender;
        let input = || {
            let (partition, offset) = self.input_of(request, target, tile)?;
            let (lane, axis) = self.lane(at, partition, sender)?;
            (axis.first..axis.end).contains(&offset).then(|| self.place(lane, Spot::Column(offset)))
        };

        let Sample { picture, view, .. } = self.before(at);
        let outlet = places::outlet(&self.run.plan, picture, view, sender, Some(request.receiver), target);
        let mut rows = self.after(at).picture.rows.iter().enumerate();
        let Some((index, row)) = rows.find(|(_, row)| outlet.spot_in(&row.id).is_some()) else { return outlet };

        let has_arrived = |hop: &Hop| hop.at < at || hop.at == at && hop.heading == Heading::Right;
        match &row.body {
            Body::Messages(messages) if outlet == row.place(Spot::Right) && messages.hops.iter().any(has_arrived) => {
                row.place(Spot::Inbox)
            }
            Body::Lane(_) => input().filter(|it| it.spot_in(&row.id).is_some()).unwrap_or(outlet),
            Body::Shelf(_) => self.taken_from(at, index, tile),
            _ => outlet,
        }
    }

    /// Returns the input record because of which an application has sent `tile` to `target`.
    fn input_of(&self, request: &Transfer, target: &str, tile: &Tile) -> Option<(&'a TopicPartition, i64)> {
        let earlier = &self.entries[..self.entries.partition_point(|entry| entry.event.at <= request.sent_at)];
        let mut own = earlier.iter().rev().filter(|entry| entry.event.node == request.sender);
        own.find_map(|entry| match &entry.event.kind {
            EventKind::Pipeline(PipelineEvent::Emitted { input, offset, target: to, record }) if to == target => {
                is_same(&tile_of(record), tile).then_some((input, *offset))
            }
            _ => None,
        })
    }

    /// Whether the application `reader` turns this input record into an output that the rows draw.
    pub(crate) fn has_drawn_output(&self, reader: NodeId, partition: &TopicPartition, offset: i64) -> bool {
        let is_drawn = |target: &String| {
            self.run.plan.rows.iter().any(|row| row.columns.as_ref().is_some_and(|(it, _)| it.topic == *target))
                || self.shelf(&ShelfOwner::Table(target.clone())).is_some()
        };
        self.entries.iter().filter(|entry| entry.event.node == reader).any(|entry| {
            matches!(&entry.event.kind, EventKind::Pipeline(PipelineEvent::Emitted { input, offset: of, target, .. })
                if input == partition && *of == offset && is_drawn(target))
        })
    }
}

fn tiles(row: &Row) -> &[Tile] {
    if let Body::Shelf(shelf) = &row.body { &shelf.tiles } else { &[] }
}

/// Returns the column of `tile` among `tiles`. A shelf may show another value for its key, such as a running total.
fn position(tiles: &[Tile], tile: &Tile) -> Option<i64> {
    let is_alike = |other: &Tile| if other.key.is_some() { other.key == tile.key } else { other.value == tile.value };
    let index = tiles.iter().rposition(|other| is_same(other, tile)).or_else(|| tiles.iter().rposition(is_alike))?;
    Some(index as i64)
}

fn is_same(a: &Tile, b: &Tile) -> bool {
    a.key == b.key && a.value == b.value
}

/// Returns a record that has no offset as a tile.
pub(super) fn tile_of(record: &RecordPreview) -> Tile {
    let (value, kind) =
        record.value.as_deref().map_or(("null", TileKind::Tombstone), |value| (value, TileKind::Record));
    Tile { offset: -1, key: record.key.clone().filter(|key| !key.is_empty()), value: marks::shortened(value), kind }
}
