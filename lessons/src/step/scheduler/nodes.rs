//! The flights in a row of nodes. Each is a frame on one of that row's wires.

use lab_common::id::NodeId;
use lab_picture::{
    activity::{Channel, Content, Transfer},
    frame::Flight,
    nodes::{Control, Selection, Tier},
    place::Spot,
};
use lab_runtime::trace::EventKind;

use super::{
    PendingFlight,
    ends::{ScheduleInput, tile_of},
    records::carrying,
    trace::Entry,
};
use crate::step::{
    marks,
    picture::{Body, Tone},
    plan::Source,
};

/// A channel with its sender and receiver, and whether the frame causes or reports an error.
type Kind = (Channel, NodeId, NodeId, bool);

impl ScheduleInput<'_> {
    pub(super) fn add_between_nodes(&self, pending_flights: &mut Vec<PendingFlight>) {
        for (row, planned) in self.run.plan.rows.iter().enumerate() {
            let Source::Nodes(selection) = &planned.source else { continue };
            let mut seen = Vec::new();
            for entry in self.entries {
                // After an action, the same wire can tell something new.
                if entry.event.kind.is_action() {
                    seen.clear();
                }

                let sent = entry.effects.transfers.iter().filter_map(|it| self.as_drawn(selection, it));
                let transfers = sent.chain(self.metadata_records(selection, entry)).chain(watermark(selection, entry));
                let transfers = transfers.chain(self.first_metadata(row, entry));
                for flight in transfers.filter_map(|transfer| self.on_node_wire(row, transfer)) {
                    pending_flights.extend(self.node_flight(selection, flight, &mut seen));
                }
                pending_flights.extend(self.failed_connection(row, entry));
            }
        }
    }

    /// Lets the first traffic of each kind travel, and adds its kind to `seen`. Later records only flash.
    fn node_flight(&self, selection: &Selection, flight: Flight, seen: &mut Vec<Kind>) -> Option<PendingFlight> {
        let transfer = &flight.transfer;
        let is_error = match transfer.channel {
            Channel::Write => self.is_rejected(transfer),
            _ => matches!(transfer.content, Content::Message { tone: Tone::Bad, .. }),
        };
        let kind = (transfer.channel, transfer.sender, transfer.receiver, is_error);
        let is_traffic =
            matches!(transfer.channel, Channel::Write | Channel::Acknowledge | Channel::Replicate | Channel::Read);
        // A producer's way to any leader is the subject of a row that shows what it knows.
        let is_subject = selection.has_bootstrap || transfer.partition.as_ref() == Some(&self.about);
        if !is_traffic || is_subject && !seen.contains(&kind) {
            seen.push(kind);
            return Some(PendingFlight::at(self.last_on_wire(transfer), flight));
        }

        let at = transfer.sent_at;
        matches!(transfer.channel, Channel::Write | Channel::Read)
            .then(|| PendingFlight::at(at, Flight { is_pulse: true, ..flight }))
    }

    fn is_rejected(&self, write: &Transfer) -> bool {
        let rejections = self.entries.iter().filter(|it| matches!(it.event.kind, EventKind::AppendRefused { .. }));
        rejections.filter_map(|it| it.received.as_ref()).any(|request| request.event == write.event)
    }

    /// Returns `transfer` with the label that the row gives it, if it belongs to the `selection`.
    fn as_drawn(&self, selection: &Selection, transfer: &Transfer) -> Option<Transfer> {
        let Some(partition) = &transfer.partition else {
            let is_vote = transfer.channel == Channel::Quorum && selection.control == Some(Control::Election);
            return is_vote.then(|| transfer.clone());
        };
        match (transfer.channel, &transfer.content) {
            (Channel::Quorum, Content::Message { tone: Tone::Good, .. })
                if selection.control == Some(Control::Logs) =>
            {
                Some(transfer.clone())
            }
            _ if !selection.partitions.contains(partition) => None,
            (Channel::Write, Content::Records { first, .. }) => Some(carrying(transfer, tile_of(first.as_ref()?))),
            (Channel::Replicate | Channel::Read, _) => Some(carrying(
                transfer,
                self.stored(transfer.sent_at, partition, transfer.sender, transfer.offsets.start)?,
            )),
            // The same frame travels as its metadata record.
            (Channel::FromController, _) if selection.control == Some(Control::Observers) => None,
            (Channel::Acknowledge | Channel::FromController, _) => Some(transfer.clone()),
            _ => None,
        }
    }

    /// Returns a controller's Fetch response as the newest drawn metadata record that it carries.
    fn metadata_records(&self, selection: &Selection, entry: &Entry<'_>) -> Option<Transfer> {
        let event = entry.event;
        let EventKind::Sent(frame) = &event.kind else { return None };
        let channel = match selection.control? {
            Control::Logs => Channel::Quorum,
            Control::Observers => Channel::FromController,
            Control::Roles | Control::Election => return None,
        };

        let payload = frame.payloads.iter().find(|it| it.name.topic == "__cluster_metadata")?;
        let offsets = payload.base_offset..payload.base_offset + i64::from(payload.count);
        let controller = self.after(event.at).view.node(frame.from)?;
        let tile = marks::metadata_tiles(controller, selection.first_metadata, &offsets).pop()?;
        Some(Transfer { channel, content: Content::Tile(tile), ..Transfer::of_frame(event.id, event.at, frame) })
    }

    /// Returns the flight of `transfer`, if the row has a wire for it that delivers.
    fn on_node_wire(&self, row: usize, transfer: Transfer) -> Option<Flight> {
        let Body::Nodes(drawn) = &self.after(transfer.sent_at).picture.rows[row].body else { return None };
        let index = |id: NodeId, is_controller: bool| {
            drawn.nodes.iter().position(|node| node.id == id && (node.tier() == Tier::Controllers) == is_controller)
        };
        let from = index(transfer.sender, matches!(transfer.channel, Channel::Quorum | Channel::FromController))?;
        let to = index(transfer.receiver, transfer.channel == Channel::Quorum)?;

        let wire = drawn.wires.iter().find(|wire| [(from, to), (to, from)].contains(&(wire.from, wire.to)))?;
        let [from, to] = [from, to].map(|index| self.place(row, Spot::Item(drawn.nodes[index].card.name.clone())));
        (wire.state.delivers() && !transfer.is_lost).then(|| Flight::new(transfer, from, to))
    }
}

/// Returns the Fetch response from which a follower learns of a new high watermark (`ReplicaFetcherThread`).
fn watermark(selection: &Selection, entry: &Entry<'_>) -> Option<Transfer> {
    let EventKind::HighWatermark { partition, to, as_leader: false, .. } = &entry.event.kind else { return None };
    let response =
        entry.received.clone().filter(|_| selection.has_watermarks && selection.partitions.contains(partition))?;
    Some(Transfer {
        channel: Channel::Confirm,
        content: Content::message(format!("High watermark {to}"), Tone::Good),
        ..response
    })
}
