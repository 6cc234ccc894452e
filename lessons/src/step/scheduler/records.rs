//! The flights of records. Each shows the request or response that delivered a record to an append, a poll or an insert.

use std::ops::RangeInclusive;

use lab_common::{id::TopicPartition, sorted::SortedSet};
use lab_picture::{
    activity::{Channel, Content, Transfer},
    frame::Flight,
    place::{Place, Spot},
};
use lab_runtime::trace::{Event, EventKind, GroupEvent, PipelineEvent, RecordPreview, ShareRecords};

use super::{
    PendingFlight, Reveal,
    ends::{ScheduleInput, tile_of},
    trace::Entry,
};
use crate::step::{
    MAX_COLUMNS, marks,
    participants::ShelfOwner,
    picture::{Body, Tile, TileKind},
    places,
    plan::Source,
};

impl ScheduleInput<'_> {
    pub(super) fn add_records(&self, entry: &Entry<'_>, pending_flights: &mut Vec<PendingFlight>) {
        let event = entry.event;
        let flights = match (&event.kind, &entry.received) {
            (EventKind::Appended { partition, base_offset, last_offset, as_leader, .. }, Some(frame)) => {
                let offsets = self.drawable(partition, *base_offset..=*last_offset);
                offsets.filter_map(|offset| self.append(event, frame, offset, *as_leader)).collect()
            }
            (EventKind::RecordsRead { partition, from, to }, Some(frame)) => {
                self.drawable(partition, *from..=*to).filter_map(|offset| self.read(event, frame, offset)).collect()
            }
            (EventKind::Group(GroupEvent::Acquired { records, .. }), _) => {
                let offsets = self.drawable(&records.partition, records.first..=records.last);
                return pending_flights.extend(offsets.filter_map(|offset| self.acquisition(event, records, offset)));
            }
            (EventKind::RecordProcessed { offset, .. }, _) => {
                return pending_flights.extend(self.processing(event, *offset));
            }
            (EventKind::Pipeline(change), Some(frame)) => Vec::from_iter(self.table_row(event, change, frame)),
            _ => return,
        };
        pending_flights.extend(flights.into_iter().map(|flight| PendingFlight::before(event.at, flight)));
    }

    /// Returns those of `offsets` that have a column or, for a partition without any, as many as a shelf holds.
    fn drawable(&self, partition: &TopicPartition, offsets: RangeInclusive<i64>) -> RangeInclusive<i64> {
        let (first, last) = offsets.into_inner();
        match self.rows_of(partition).next() {
            Some((.., axis)) => first.max(axis.first)..=last.min(axis.end - 1),
            None => first.max(last + 1 - MAX_COLUMNS)..=last,
        }
    }

    fn append(&self, event: &Event, frame: &Transfer, offset: i64, as_leader: bool) -> Option<Flight> {
        let at = event.at;
        let partition = event.kind.partition()?;
        let column = self.column(at, partition, event.node, offset);
        let shelf = self.shelf(&ShelfOwner::Partition(partition.to_string())).filter(|_| as_leader);
        if column.is_none() && shelf.is_none() {
            return None;
        }

        let tile = self.stored(at, partition, event.node, offset)?;
        let to = column.or_else(|| Some(self.landing(at, shelf?, &tile)))?;
        let mut via = None;
        let (channel, from) = match frame.channel {
            _ if !as_leader => (
                Channel::Replicate,
                self.column(at, partition, frame.sender, offset).unwrap_or_else(|| self.process(at, frame.sender)),
            ),
            Channel::Marker => (Channel::Marker, places::transaction_coordinator(&self.before(at).picture)),
            Channel::Write => {
                let cards = ["partitioner".to_owned(), format!("key:{}", tile.key.as_deref().unwrap_or_default())];
                via = cards.iter().find_map(|card| places::of_part(&self.before(at).picture, card));
                (Channel::Write, self.writer(at, frame, &partition.topic, &tile))
            }
            // The coordinator appends one record for each offset of the request (`OffsetMetadataManager`).
            Channel::Commit => (Channel::Commit, self.writer(at, frame, &partition.topic, &tile)),
            // The broker has made this record itself, as a coordinator does.
            _ => return None,
        };
        let transfer = Transfer { channel, partition: Some(partition.clone()), ..carrying(frame, tile) };
        Some(Flight { via, ..Flight::new(transfer, from, to) })
    }

    fn read(&self, event: &Event, frame: &Transfer, offset: i64) -> Option<Flight> {
        let Event { at, node: reader, .. } = *event;
        let partition = event.kind.partition()?;
        let tile = || self.stored(at, partition, frame.sender, offset).filter(|tile| tile.kind != TileKind::Marker);
        let shelved =
            || Some(self.taken_from(at, self.shelf(&ShelfOwner::Partition(partition.to_string()))?, &tile()?));
        let source = self.column(at, partition, frame.sender, offset).or_else(shelved);

        let consumer = self.after(at).view.consumers().find(|consumer| consumer.id == reader)?;
        let shelf = self.run.plan.participants.shelf_of(reader, consumer.group_id.as_ref());
        let to = match (self.lane(at, partition, reader), shelf) {
            // A consumer drops an aborted record by itself, so that one travels too (`CompletedFetch`).
            (Some((lane, _)), _) => self.place(lane, Spot::Column(offset)),
            _ if source.is_none() || tile()?.kind == TileKind::Aborted && consumer.reads_committed => return None,
            (_, Some(shelf)) => self.landing(at, shelf, &tile()?),
            _ if self.has_drawn_output(reader, partition, offset) => self.process(at, reader),
            _ => return None,
        };
        Some(Flight::new(carrying(frame, tile()?), source.unwrap_or(Place::Node(frame.sender)), to))
    }

    /// Returns a record that a leader locks for a share group's member (KIP-932).
    fn acquisition(&self, event: &Event, records: &ShareRecords, offset: i64) -> Option<PendingFlight> {
        let partition = &records.partition;
        let mut rows = self.rows_of(partition);
        let (lane, ..) = rows.find(|(_, it, _)| matches!(it, Source::Shares { group } if *group == records.group))?;

        let tile = self.stored(event.at, partition, event.node, offset)?;
        let transfer = carrying(&Transfer::of_event(event, Channel::Handover, Content::Partition), tile);
        let from = self.column(event.at, partition, event.node, offset)?;
        let flight = Flight::new(transfer, from, self.place(lane, Spot::Column(offset)));

        // Without followers, a leader can append and lock a record in the same instant.
        Some(match self.before(event.at).view.replica(event.node, partition) {
            Some(log) if offset < log.log_end_offset => PendingFlight::before(event.at, flight),
            _ => PendingFlight { reveals: Some(Reveal::Delivery), ..PendingFlight::at(event.at, flight) },
        })
    }

    /// Returns the pulse with which a member takes a record off its partition's pile. It has fetched that long before.
    fn processing(&self, event: &Event, offset: i64) -> Option<PendingFlight> {
        let mut transfer = Transfer::of_event(event, Channel::Handover, Content::Records { count: 1, first: None });
        let [from, to] = self.group_wire(&transfer)?;

        let log = self.after(event.at).view.furthest_replica(event.kind.partition()?)?;
        transfer.content = Content::Records { count: 1, first: marks::tile(log, None, offset).map(preview) };
        Some(PendingFlight::at(event.at, Flight { is_pulse: true, ..Flight::new(transfer, from, to) }))
    }

    /// Returns a row on its way into a database's table, or out of it.
    fn table_row(&self, event: &Event, change: &PipelineEvent, frame: &Transfer) -> Option<Flight> {
        let at = event.at;
        let (tile, from, to) = match change {
            PipelineEvent::Inserted { table, key, value, .. } => {
                let shelf = self.shelf(&ShelfOwner::Table(table.clone()))?;
                let tile = tile_of(&RecordPreview { key: Some(key.clone()), value: Some(value.clone()) });
                (tile.clone(), self.writer(at, frame, table, &tile), self.landing(at, shelf, &tile))
            }
            PipelineEvent::RowRead { table, record } => {
                let shelf = self.shelf(&ShelfOwner::Table(table.clone()))?;
                let tile = tile_of(record);
                (tile.clone(), self.taken_from(at, shelf, &tile), self.process(at, event.node))
            }
            _ => return None,
        };
        Some(Flight::new(Transfer { channel: Channel::External, ..carrying(frame, tile) }, from, to))
    }

    /// Adds a pulse for each write and read that `pending_flights` lack, if a group's row has its wire.
    pub(super) fn add_routine(&self, pending_flights: &mut Vec<PendingFlight>) {
        let drawn: SortedSet<_> = pending_flights.iter().map(|pending| pending.flight.transfer.event).collect();
        let sent = self.entries.iter().flat_map(|entry| &entry.effects.transfers);
        let routine = sent.filter(|it| matches!(it.channel, Channel::Write | Channel::Read) && !it.is_lost);
        for transfer in routine.filter(|transfer| !drawn.contains(&transfer.event)) {
            if let Some([from, to]) = self.group_wire(transfer) {
                pending_flights.push(PendingFlight::at(
                    transfer.sent_at,
                    Flight { is_pulse: true, ..Flight::new(self.with_preview(transfer), from, to) },
                ));
            }
        }
    }

    /// Returns `transfer` with the key of its first record, by which it is coloured.
    fn with_preview(&self, transfer: &Transfer) -> Transfer {
        let mut transfer = transfer.clone();
        if let (Content::Records { first, .. }, Channel::Read, Some(partition)) =
            (&mut transfer.content, transfer.channel, &transfer.partition)
        {
            let stored = self.stored(transfer.sent_at, partition, transfer.sender, transfer.offsets.start);
            *first = stored.map(preview);
        }
        transfer
    }

    /// Returns the ends of the wire of `transfer` in a group's row: its partition, and its producer or its reader.
    fn group_wire(&self, transfer: &Transfer) -> Option<[Place; 2]> {
        let sample = self.before(transfer.sent_at);
        sample.picture.rows.iter().find_map(|row| {
            let Body::Group(group) = &row.body else { return None };
            let partition = transfer.partition.as_ref().filter(|partition| partition.topic == group.topic)?;
            let queue = group.queues.get(usize::try_from(partition.partition).ok()?)?;
            let [pile, member] = [&queue.name, &queue.reader.part].map(|item| row.place(Spot::Item(item.clone())));
            if transfer.channel == Channel::Write {
                let has_log =
                    self.run.plan.rows.iter().flat_map(|row| &row.columns).any(|it| it.0.topic == group.topic);
                return (!has_log).then(|| [self.process(transfer.sent_at, transfer.sender), pile]);
            }

            let is_reader = places::process(&sample.view, &queue.reader.part) == Some(transfer.receiver);
            is_reader.then_some([pile, member])
        })
    }
}

/// Returns `frame`, reduced to one of its records.
pub(super) fn carrying(frame: &Transfer, tile: Tile) -> Transfer {
    let offsets = if tile.offset < 0 { 0..0 } else { tile.offset..tile.offset + 1 };
    Transfer { offsets, content: Content::Tile(tile), ..frame.clone() }
}

fn preview(tile: Tile) -> RecordPreview {
    RecordPreview { key: tile.key, value: Some(tile.value) }
}
