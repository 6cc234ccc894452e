//! The flights in a system in tiers: records, markers and acknowledgements, direct calls, and requests to the registry.

use lab_common::id::NodeId;
use lab_picture::{
    activity::{Channel, Content, Transfer},
    frame::Flight,
    place::{Place, Spot},
    system::ROW,
    tiers::{COORDINATOR, REGISTRY, RecordSource, Tiers},
};
use lab_runtime::{
    trace::{EventKind, FrameDetail, FrameFacts, PipelineEvent, RecordPreview},
    view::{ClusterView, ExternalKind, SchemaView, TopologyView, TransactionPhase},
};

use super::{
    PendingFlight,
    ends::{ScheduleInput, tile_of},
    records::carrying,
    trace::Entry,
};
use crate::step::{
    picture::{Body, TileKind, Tone},
    places,
};

/// One event, with the tiers and the cluster as they are afterwards.
struct EventInTiers<'a> {
    cx: &'a ScheduleInput<'a>,
    entry: &'a Entry<'a>,
    tiers: &'a Tiers,
    view: &'a ClusterView,
}

impl ScheduleInput<'_> {
    pub(super) fn add_tiers(&self, entry: &Entry<'_>, pending_flights: &mut Vec<PendingFlight>) {
        let sample = self.after(entry.event.at);
        for row in &sample.picture.rows {
            let Body::Tiers(tiers) = &row.body else { continue };
            let in_tiers = EventInTiers { cx: self, entry, tiers, view: &sample.view };
            match &entry.event.kind {
                EventKind::Sent(frame) => pending_flights.extend(in_tiers.message(frame)),
                EventKind::RecordProcessed { .. } => pending_flights.extend(in_tiers.call()),
                EventKind::BatchAcked { .. } => pending_flights.extend(in_tiers.acknowledgement()),
                kind => pending_flights.extend(in_tiers.records(kind).into_iter().flatten()),
            }
        }
    }
}

impl EventInTiers<'_> {
    fn actor(&self, client: NodeId) -> Option<&str> {
        let mut actors = self.tiers.actors();
        actors.find(|it| places::process(self.view, &it.participant.part) == Some(client)).map(|it| it.name.as_str())
    }

    fn writer(&self, client: NodeId) -> Option<&str> {
        self.actor(client).filter(|name| *name == self.tiers.writer.name)
    }

    fn reader(&self, client: NodeId) -> Option<&str> {
        self.actor(client).filter(|name| self.tiers.reader(name).is_some())
    }

    fn callee(&self, client: NodeId) -> Option<&str> {
        let reader = &self.tiers.readers[self.tiers.reader(self.actor(client)?)?];
        matches!(reader.record_source, RecordSource::Call { .. }).then_some(&reader.name)
    }

    fn topology(&self, client: NodeId) -> Option<&TopologyView> {
        self.view.applications().find(|it| it.consumer.id == client)?.topology.as_deref()
    }

    /// Returns the pending flight of a transfer that takes effect with the event.
    fn arrival(&self, transfer: Transfer, from: &str, to: &str) -> PendingFlight {
        PendingFlight::before(self.entry.event.at, flight(transfer, from, to))
    }

    /// Returns the records or the marker that a leader appends, or the records that a consumer receives.
    fn records(&self, kind: &EventKind) -> Option<Vec<PendingFlight>> {
        let frame = self.entry.received.as_ref()?;
        let partition = kind.partition()?;
        let log = &self.tiers.logs[self.tiers.log(&partition.to_string())?];
        let (broker, offsets, from, to) = match *kind {
            EventKind::Appended { base_offset, last_offset, as_leader: true, .. } => {
                let from = match frame.channel {
                    Channel::Marker => self.tiers.coordinator.as_ref().map(|_| COORDINATOR)?,
                    _ => self.writer(frame.sender)?,
                };
                (frame.receiver, base_offset..=last_offset, from, log.name.as_str())
            }
            EventKind::RecordsRead { from, to, .. } => {
                (frame.sender, from..=to, log.name.as_str(), self.reader(frame.receiver)?)
            }
            _ => return None,
        };

        // An application never receives a marker, and with `read_committed` no aborted record either.
        let reads_committed = self.view.consumers().any(|it| it.id == frame.receiver && it.reads_committed);
        let is_delivered = |kind| kind != TileKind::Marker && !(kind == TileKind::Aborted && reads_committed);
        let drawn = (log.first..log.first + log.slots as i64).filter(|offset| offsets.contains(offset));
        let tiles = drawn.filter_map(|offset| self.cx.stored(self.entry.event.at, partition, broker, offset));
        let tiles = tiles.filter(|tile| to == log.name || is_delivered(tile.kind));
        let transfer = |tile| Transfer { partition: Some(partition.clone()), ..carrying(frame, tile) };
        Some(tiles.map(|tile| self.arrival(transfer(tile), from, to)).collect())
    }

    /// Returns the response of the only log's leader. With several logs, the subject is where records go.
    fn acknowledgement(&self) -> Option<PendingFlight> {
        let [log] = &self.tiers.logs[..] else { return None };
        let frame = self.entry.received.as_ref().filter(|frame| frame.channel == Channel::Acknowledge)?;
        self.tiers.log(&frame.partition.as_ref()?.to_string())?;
        let transfer = Transfer { content: Content::message("Ack", Tone::Good), ..frame.clone() };

        // At its arrival, it would part the records that several readers receive together.
        Some(PendingFlight::at(frame.sent_at, flight(transfer, &log.name, self.writer(frame.receiver)?)))
    }

    /// Returns the direct call that a service has now handled.
    fn call(&self) -> Option<PendingFlight> {
        let event = self.entry.event;
        let callee = self.callee(event.node)?;
        let earlier = self.cx.entries.iter().rev().map(|entry| entry.event).filter(|it| it.at < event.at);
        let mut calls = earlier.filter_map(|it| match &it.kind {
            EventKind::Sent(frame)
                if frame.to == event.node && matches!(frame.detail, Some(FrameDetail::Call { .. })) =>
            {
                Some(Transfer { channel: Channel::External, ..Transfer::of_frame(it.id, it.at, frame) })
            }
            _ => None,
        });
        let call = calls.next()?;

        let row = self.topology(event.node)?.service.as_ref()?.latest.last()?;
        let tile = tile_of(&RecordPreview { key: Some(row.key.clone()), value: Some(row.value.clone()) });
        Some(self.arrival(carrying(&call, tile), self.writer(call.sender)?, callee))
    }

    /// Returns a frame without records: the end of a transaction, a callee's response, or a message about a schema.
    fn message(&self, frame: &FrameFacts) -> Option<PendingFlight> {
        let event = self.entry.event;
        let registry = self.tiers.registry.as_ref().map(|_| ExternalKind::SchemaRegistry.id());
        let ends_transaction = self.entry.effects.transfers.iter().any(|it| it.channel == Channel::EndTransaction);
        let (content, from, to) = match () {
            () if ends_transaction && self.tiers.coordinator.is_some() => {
                (self.decision(frame.from), self.writer(frame.from)?, COORDINATOR)
            }
            () if registry == Some(frame.to) => (self.schema_request(frame)?, self.actor(frame.from)?, REGISTRY),
            () if registry == Some(frame.from) => (self.schema_response(frame)?, REGISTRY, self.actor(frame.to)?),
            () if frame.detail == Some(FrameDetail::Done) => {
                (Content::message("OK", Tone::Good), self.callee(frame.from)?, self.writer(frame.to)?)
            }
            () => return None,
        };

        let transfer = Transfer { content, ..Transfer::of_frame(event.id, event.at, frame) };
        Some(PendingFlight::at(self.cx.last_on_wire(&transfer), flight(transfer, from, to)))
    }

    fn decision(&self, producer: NodeId) -> Content {
        match self.view.producers().find(|it| it.id == producer).map(|it| it.transaction) {
            Some(TransactionPhase::Committing) => Content::message("Commit", Tone::Leader),
            Some(TransactionPhase::Aborting) => Content::message("Abort", Tone::Bad),
            _ => Content::message("End transaction", Tone::Leader),
        }
    }

    /// Returns the schema that a serializer registers, or the ID that a deserializer looks up.
    fn schema_request(&self, frame: &FrameFacts) -> Option<Content> {
        let text = match self.writer(frame.from) {
            Some(_) => self.written_fields(frame.from)?.to_owned(),
            None => format!("ID {}?", self.read_schema(frame.from)?.id),
        };
        Some(Content::message(text, Tone::Leader))
    }

    fn schema_response(&self, frame: &FrameFacts) -> Option<Content> {
        if frame.detail == Some(FrameDetail::Exception) {
            return Some(Content::message("Incompatible", Tone::Bad));
        }

        let text = match self.writer(frame.to) {
            Some(_) => {
                format!("ID {}", self.schemas().find(|it| Some(&*it.fields) == self.written_fields(frame.to))?.id)
            }
            None => self.read_schema(frame.to)?.fields.clone(),
        };
        Some(Content::message(text, Tone::Leader))
    }

    fn schemas(&self) -> impl Iterator<Item = &SchemaView> {
        self.view.externals.iter().flat_map(|it| &it.schemas)
    }

    fn written_fields(&self, writer: NodeId) -> Option<&str> {
        self.topology(writer)?.steps.iter().find_map(|step| step.strip_prefix("encode "))
    }

    /// Returns the schema of the record that `reader` is decoding, which is the next that it finishes or fails on.
    fn read_schema(&self, reader: NodeId) -> Option<&SchemaView> {
        let events = self.cx.entries.iter().map(|entry| entry.event);
        let mut later = events.filter(|it| it.node == reader && it.at >= self.entry.event.at);
        let offset = later.find_map(|it| match it.kind {
            EventKind::RecordProcessed { offset, .. } | EventKind::Pipeline(PipelineEvent::Failed { offset, .. }) => {
                Some(offset)
            }
            _ => None,
        })?;

        let tile = self.tiers.logs.first()?.tiles.iter().find(|tile| tile.offset == offset)?;
        self.schemas().find(|schema| tile.value == format!("ID {}", schema.id))
    }
}

fn flight(transfer: Transfer, from: &str, to: &str) -> Flight {
    let [from, to] = [from, to].map(|name| Place::Row(ROW.into(), Spot::Item(name.into())));
    Flight::new(transfer, from, to)
}
