//! The frames that a scene draws on its wires, and the progress of each.
//!
//! In the simulator, time is slowed while such a frame is on the network, so its position follows from the clock. A
//! live cluster cannot be slowed, and a consumer group has too much traffic for it. In those cases each frame is shown
//! for one hop's duration after it was sent, and the hops of one record follow each other.

use lab_core::{
    id::{NodeId, TopicPartition},
    trace::{Event, EventKind, FrameFacts},
    view::{ClusterView, ExternalKind, Payload},
    wire::api::ApiKey,
};
use lab_lessons::Scene;

use super::Subject;
use crate::model::health::is_cut;

const METADATA_TOPIC: &str = "__cluster_metadata";
/// The maximum number of in-flight messages animated at once. More would be unreadable.
const MAX_FLIGHTS: usize = 24;
/// The fraction of its path that an animated message travels before it stops, if the network link is cut.
const BEFORE_CUT: f64 = 0.35;
/// How long a sent message stays eligible for animation, in multiples of one animation's duration. This leaves time for
/// three in a row, such as produce, replicate and acknowledge.
const MAX_HOPS: f64 = 3.0;

/// The kind of a protocol message that a lesson diagram animates, such as a Produce request or a Fetch response to a
/// follower.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Hop {
    Produce,
    Ack,
    Replicate,
    Consume,
    Metadata,
    Election,
    Membership,
    /// A ShareFetch or ShareAcknowledge request that acknowledges records.
    Acknowledge,
    Commit,
    /// A message between a simulated application and a system outside Kafka, such as a database.
    External,
}

impl Hop {
    fn of(frame: &FrameFacts, brokers: &[NodeId]) -> Option<Self> {
        if ExternalKind::ALL.iter().any(|kind| [frame.from, frame.to].contains(&kind.id())) {
            // A plain confirmation is left out, because the new row or message already shows it.
            return (!frame.background && frame.label != "OK").then_some(Self::External);
        }
        Some(match (ApiKey::from_code(frame.api_key)?, frame.response) {
            (ApiKey::Produce, false) => Self::Produce,
            (ApiKey::Produce, true) => Self::Ack,
            (ApiKey::Fetch, true) if frame.payloads.first()?.name.topic == METADATA_TOPIC => Self::Metadata,
            (ApiKey::Fetch, true) if brokers.contains(&frame.to) => Self::Replicate,
            (ApiKey::Fetch, true) => Self::Consume,
            (ApiKey::Vote, _) | (ApiKey::BeginQuorumEpoch | ApiKey::EndQuorumEpoch, false) => Self::Election,
            (ApiKey::JoinGroup | ApiKey::LeaveGroup, false) | (ApiKey::SyncGroup, _) => Self::Membership,
            (ApiKey::ConsumerGroupHeartbeat | ApiKey::ShareGroupHeartbeat, _) if !frame.background => Self::Membership,
            (ApiKey::ShareFetch, true) if !frame.payloads.is_empty() => Self::Consume,
            (ApiKey::ShareFetch | ApiKey::ShareAcknowledge, false) if !frame.payloads.is_empty() => Self::Acknowledge,
            (ApiKey::TxnOffsetCommit | ApiKey::EndTxn | ApiKey::OffsetCommit, false) => Self::Commit,
            _ => return None,
        })
    }
}

impl Subject {
    /// Returns the kinds of message that this diagram animates, grouped into stages. The stages play in order, such as
    /// produce, then replicate, then acknowledge. The kinds within one stage (an inner slice) play at the same time.
    fn hops(&self) -> &'static [&'static [Hop]] {
        match self.scene {
            Scene::Replication if self.is_overview => &[&[Hop::Produce], &[Hop::Replicate], &[Hop::Consume]],
            Scene::Replication if self.shows_reads => &[&[Hop::Produce], &[Hop::Replicate], &[Hop::Ack, Hop::Consume]],
            Scene::Replication => &[&[Hop::Produce], &[Hop::Replicate], &[Hop::Ack]],
            Scene::Flow => &[&[Hop::Produce], &[Hop::Ack, Hop::Consume]],
            Scene::Group => &[&[Hop::Consume, Hop::Membership, Hop::Acknowledge]],
            Scene::Quorum => &[&[Hop::Metadata, Hop::Election]],
            Scene::Log => &[&[Hop::Produce], &[Hop::Consume]],
            Scene::Pipeline => &[&[Hop::Produce, Hop::Commit, Hop::External], &[Hop::Consume]],
            Scene::Dashboard => &[],
        }
    }

    fn shows(&self, partition: &TopicPartition) -> bool {
        match self.scene {
            Scene::Replication | Scene::Log => *partition == self.partition,
            Scene::Flow | Scene::Group => partition.topic == self.partition.topic,
            Scene::Quorum => partition.topic == METADATA_TOPIC,
            Scene::Pipeline => !partition.topic.starts_with("__"),
            Scene::Dashboard => false,
        }
    }

    /// Returns the kind of message in `frame` and its place in the animation order, `hops`, or `None` if this diagram
    /// does not animate it. `brokers` is needed to tell follower fetches from consumer fetches.
    fn drawn(&self, frame: &FrameFacts, brokers: &[NodeId]) -> Option<(Hop, usize)> {
        let hop = Hop::of(frame, brokers)?;
        let stage = self.hops().iter().position(|hops| hops.contains(&hop))?;
        let is_shown = frame.payloads.is_empty() || frame.payloads.iter().any(|payload| self.shows(&payload.name));
        is_shown.then_some((hop, stage))
    }

    fn is_slowed(&self, hop: Hop) -> bool {
        !self.is_secured && !matches!((self.scene, hop), (Scene::Group, Hop::Consume | Hop::Acknowledge))
    }

    /// Whether playback of the simulation must slow down while the message `frame` is in flight, so that this diagram
    /// can animate the message. `brokers` holds the broker ids, which distinguish follower fetches from consumer
    /// fetches.
    pub(crate) fn slows_for(&self, frame: &FrameFacts, brokers: &[NodeId]) -> bool {
        self.drawn(frame, brokers).is_some_and(|(hop, _)| self.is_slowed(hop))
    }

    /// Returns the wall-clock milliseconds that a message takes to cross this diagram at normal playback speed.
    pub(crate) fn hop_ms(&self) -> f64 {
        match self.scene {
            // Two hops in one: through the partitioner, and on to the log.
            Scene::Flow if !self.is_secured => 1000.0,
            Scene::Log => 450.0,
            _ => 600.0,
        }
    }
}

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
    let brokers: Vec<NodeId> = crate::model::brokers(view).map(|(node, _)| node.id).collect();
    let mut flights = Vec::new();
    let mut add = |frame: &FrameFacts, hop, progress, is_past| {
        let none = frame.payloads.is_empty().then(Payload::default);
        let payloads = frame.payloads.iter().filter(|payload| subject.shows(&payload.name)).cloned().chain(none);
        flights.extend(payloads.map(|payload| Flight { hop, frame: frame.clone(), payload, progress, is_past }));
    };
    for frame in view.in_flight.iter().filter(|_| !is_live) {
        if let Some((hop, _)) = subject.drawn(&frame.facts, &brokers).filter(|(hop, _)| subject.is_slowed(*hop)) {
            let (sent, arrives) = (frame.sent_at.0 as f64, frame.facts.arrives_at.0 as f64);
            let limit = if is_cut(view, frame.facts.from, frame.facts.to) { BEFORE_CUT } else { 1.0 };
            add(&frame.facts, hop, ((view.at.0 as f64 - sent) / (arrives - sent).max(1.0)).clamp(0.0, limit), false);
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
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;
    use crate::backend::Sim;

    #[test]
    fn a_record_is_produced_then_replicated_then_acknowledged() {
        let mut sim = Sim::after("sandbox,quiet", &["produce orders ana warm-up"]);
        sim.act(&crate::words::parse("produce orders ana tea", &sim.view()).unwrap()).unwrap();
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
