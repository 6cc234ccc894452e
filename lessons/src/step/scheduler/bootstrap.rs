//! The flights with which a producer in a row of nodes finds its leaders, or fails to.

use lab_common::id::NodeId;
use lab_picture::{
    activity::{Channel, Content, Transfer},
    frame::Flight,
    nodes::{Contents, Nodes, ProducerKnowledge, WireState},
    place::Spot,
};
use lab_protocol::wire::api::ApiKey;
use lab_runtime::trace::EventKind;

use super::{PendingFlight, ends::ScheduleInput, samples::Sample, trace::Entry};
use crate::step::picture::{Body, Tone};

impl ScheduleInput<'_> {
    /// Returns the frame of `entry`, if it is a Metadata request or response of a producer that knows no leader yet.
    /// Later ones only refresh what the picture already shows.
    pub(super) fn first_metadata(&self, row: usize, entry: &Entry<'_>) -> Option<Transfer> {
        let event = entry.event;
        let EventKind::Sent(frame) = &event.kind else { return None };
        let client = if frame.response { frame.to } else { frame.from };
        let is_metadata = ApiKey::from_code(frame.api_key) == Some(ApiKey::Metadata);
        if !is_metadata || discovery(self.before(event.at), row, client)?.has_metadata() {
            return None;
        }

        let content = match frame.response {
            true => {
                let lines = discovery(self.after(frame.arrives_at), row, client)?.lines();
                Content::message(format!("Metadata\n{}", lines.join("\n")), Tone::Leader)
            }
            false => Content::message("Metadata request", Tone::Leader),
        };
        Some(Transfer { content, ..Transfer::of_frame(event.id, event.at, frame) })
    }

    /// Returns one lost flight for all of a producer's attempts to connect, when its send fails without metadata.
    pub(super) fn failed_connection(&self, row: usize, Entry { event, .. }: &Entry<'_>) -> Option<PendingFlight> {
        let EventKind::ProducerFailed(_) = event.kind else { return None };
        let drawn = nodes(self.after(event.at), row)?;
        let mut refused = drawn.wires.iter().filter(|it| it.channel == Channel::Other);
        let wire = refused.find(|it| it.state == WireState::Unreachable && drawn.nodes[it.from].id == event.node)?;

        let [from, to] = [wire.from, wire.to].map(|at| self.place(row, Spot::Item(drawn.nodes[at].card.name.clone())));
        let attempt = Transfer::of_event(event, Channel::Other, Content::message("Connect", Tone::Bad));
        Some(PendingFlight::before(event.at, Flight::new(Transfer { is_lost: true, ..attempt }, from, to)))
    }
}

fn nodes(sample: &Sample, row: usize) -> Option<&Nodes> {
    if let Body::Nodes(drawn) = &sample.picture.rows[row].body { Some(drawn) } else { None }
}

fn discovery(sample: &Sample, row: usize, producer: NodeId) -> Option<&ProducerKnowledge> {
    let node = nodes(sample, row)?.nodes.iter().find(|node| node.id == producer)?;
    if let Contents::Discovery(discovery) = &node.contents { Some(discovery) } else { None }
}
