//! The frames that a scene draws on its wires, and the progress of each.
//!
//! In the simulator, time is slowed while such a frame is on the network, so its position follows from the clock. A
//! live cluster cannot be slowed, and a consumer group has too much traffic for it. In those cases each frame is shown
//! for one hop's duration after it was sent, and the hops of one record follow each other.

use lab_common::id::NodeId;
use lab_runtime::{
    trace::{Event, EventKind, FrameFacts},
    view::{ClusterView, Payload},
};

use crate::{
    state::model::subject::{Hop, Subject},
    views::widgets::flight::{MAX_FLIGHTS, progress},
};

/// How long a sent message stays eligible for animation, in multiples of one animation's duration. This leaves time for
/// three in a row, such as produce, replicate and acknowledge.
const MAX_HOPS: f64 = 3.0;

/// A protocol message that is being animated between two nodes. A message with data for several partitions has one
/// `Flight` per partition.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Flight {
    pub hop: Hop,
    pub frame: FrameFacts,
    /// The message's data for the one partition that this animation shows, such as its records. Empty if the message
    /// has no partition data.
    pub payload: Payload,
    /// The fraction of its path that the message has travelled, from 0 to 1. Negative while it waits for an earlier
    /// animation: an acknowledgement, for example, waits for the replication to be shown.
    pub progress: f64,
    /// Whether this animation replays a message that has already been delivered. If so, the cluster view already shows
    /// the message's effect.
    pub is_past: bool,
}

impl Flight {
    pub(super) fn offsets(&self) -> std::ops::Range<i64> {
        self.payload.base_offset..self.payload.base_offset + i64::from(self.payload.count)
    }
}

/// Returns the messages to animate now in the diagram `subject`, each with its progress. `speed` is the normal playback
/// speed, in cluster time per wall-clock time.
///
/// A simulation slows down to show a message in flight. A real cluster (`is_live`) cannot, so its messages are animated
/// after they arrive.
pub(super) fn flights(
    subject: &Subject,
    view: &ClusterView,
    events: &[Event],
    speed: f64,
    is_live: bool,
) -> Vec<Flight> {
    let brokers: Vec<NodeId> = crate::state::model::brokers(view).map(|(node, _)| node.id).collect();
    let mut flights = Vec::new();
    let mut add = |frame: &FrameFacts, hop, progress, is_past| {
        let none = frame.payloads.is_empty().then(Payload::default);
        let payloads = frame.payloads.iter().filter(|payload| subject.shows(&payload.name)).cloned().chain(none);
        flights.extend(payloads.map(|payload| Flight { hop, frame: frame.clone(), payload, progress, is_past }));
    };
    for frame in view.in_flight.iter().filter(|_| !is_live) {
        if let Some((hop, _)) = subject.drawn(&frame.facts, &brokers).filter(|(hop, _)| subject.is_slowed(*hop)) {
            add(&frame.facts, hop, progress(view, frame, |elapsed| elapsed), false);
        }
    }
    let hop_us = subject.hop_ms() * 1000.0 * speed;
    let age = |event: &Event| (view.at.0 as f64 - event.at.0 as f64) / hop_us;
    for event in events.iter().rev().take_while(|event| age(event) < MAX_HOPS) {
        let EventKind::Sent(frame) = &event.kind else { continue };
        let Some((hop, stage)) = subject.drawn(frame, &brokers) else { continue };
        let progress = age(event) - stage as f64;
        if (is_live || !subject.is_slowed(hop)) && progress < 1.0 {
            add(frame, hop, progress, true);
        }
    }
    flights.truncate(MAX_FLIGHTS);
    flights
}

#[cfg(test)]
mod tests {
    use lab_common::id::TopicPartition;
    use lab_lessons::Scene;
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;
    use crate::state::backend::Sim;

    #[test]
    fn a_record_is_produced_then_replicated_then_acknowledged() {
        let mut sim = Sim::after("sandbox,quiet", &["produce orders ana warm-up"]);
        sim.act(&crate::state::words::parse("produce orders ana tea", &sim.view()).unwrap()).unwrap();
        let subject = Subject::new(Scene::Replication, TopicPartition::new("orders", 1));
        let mut seen: Vec<(Hop, Payload)> = Vec::new();
        for _ in 0..60 {
            sim.seek(sim.now().plus_ms(1));
            for flight in flights(&subject, &sim.view(), &[], 1.0, false) {
                if seen.iter().all(|(hop, _)| *hop != flight.hop) {
                    seen.push((flight.hop, flight.payload));
                }
            }
        }
        let hops: Vec<(Hop, i64)> = seen.iter().map(|(hop, payload)| (*hop, payload.base_offset)).collect();
        assert_eq!(hops, [(Hop::Produce, -1), (Hop::Replicate, 1), (Hop::Ack, 1)]);
        assert_eq!(seen[0].1.records[0].value.as_deref(), Some("tea"));
        let other = Subject::new(Scene::Replication, TopicPartition::new("orders", 0));
        assert_eq!(flights(&other, &sim.view(), &sim.events_since(0), 1.0, true), []);
        // On a live cluster, the later hops wait for the earlier ones.
        let live = flights(&subject, &sim.view(), &sim.events_since(0), 1.0, true);
        let waiting = live.iter().filter(|flight| flight.payload.base_offset == 1 && flight.progress < 0.0);
        assert_eq!(waiting.map(|flight| flight.hop).collect::<Vec<_>>(), [Hop::Ack, Hop::Replicate, Hop::Replicate]);
    }
}
