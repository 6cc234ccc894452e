//! The records, messages and crowns that are on their way.

use lab_common::id::{NodeId, TopicPartition};
use lab_picture::{
    marks,
    motion::{Cargo, Flight, Frame, Way},
};
use lab_protocol::wire::api::ApiKey;
use lab_runtime::{
    trace::{Names, RecordPreview},
    view::{ClusterView, FrameView},
};
use yew::prelude::*;

use super::{
    MotionProps,
    places::{self, Places},
    routes::{Route, mix},
};
use crate::{
    base::icon::Glyph,
    state::{
        model::{self, key::KeyStyle},
        ui::{UiAction, UiDispatcher},
    },
    views::{directed::tone_class, widgets::flight},
};

/// The most things that are drawn at once. Only an unfolded large cluster has more wires.
const MAX_MOVING: usize = 120;
/// The distance from their wire at which messages between controllers keep, so that two can pass each other.
const PASSING_PX: f64 = 11.0;

pub(super) struct Moving {
    flight: Flight,
    route: Route,
    progress: f64,
}

/// Returns what is on the picture's wires. A settled picture that can be inspected has the frames that are in flight now.
pub(super) fn on_wires(places: &Places, frame: &Frame<'_>, props: &MotionProps) -> Vec<Moving> {
    let snapshot = &props.snapshot;
    let view = &snapshot.view;
    let is_settled = props.can_inspect && snapshot.motion.is_settled();
    let is_drawn = |it: &&FrameView| match it.facts.background {
        _ if snapshot.live.is_some() => false,
        true => snapshot.background,
        false => is_settled,
    };
    let exact = view.in_flight.iter().filter(is_drawn).take(flight::MAX_FLIGHTS);
    let exact: Vec<_> = exact.map(|it| (of_frame(view, it), flight::progress(view, it, |share| share))).collect();

    let moving = |(flight, progress): (&Flight, f64)| {
        let mut route = Route::of(places, &flight.way, flight.from, flight.to)?;
        if let Way::Write(partition) | Way::Replicate(partition) = &flight.way {
            route.0.extend(places.log(partition, flight.to).map(|log| log.slot));
        }
        Some(Moving { flight: flight.clone(), route, progress })
    };
    let all = exact.iter().map(|(flight, progress)| (flight, *progress)).chain(frame.flights());
    let has_heartbeats = props.wires.iter().any(|wire| wire.way == Way::ToController);
    all.filter(|(flight, _)| has_heartbeats || flight.cargo != Cargo::Heartbeat)
        .filter_map(moving)
        .take(MAX_MOVING)
        .collect()
}

fn of_frame(view: &ClusterView, frame: &FrameView) -> Flight {
    let facts = &frame.facts;
    let partition = facts.payloads.iter().map(|it| it.name.clone()).find(|it| !model::is_internal_topic(&it.topic));
    let is_controller = |id: NodeId| view.node(id).is_some_and(|node| node.broker.is_none());
    let way = match (partition, ApiKey::from_code(facts.api_key), facts.response) {
        (Some(partition), Some(ApiKey::Produce), false) => Way::Write(partition),
        (Some(partition), Some(ApiKey::Produce), true) => Way::Acknowledge(partition),
        (Some(partition), _, true) if view.node(facts.to).is_some() => Way::Replicate(partition),
        (Some(partition), _, true) => Way::Read(partition),
        _ if is_controller(facts.from) && is_controller(facts.to) => Way::Quorum,
        _ if is_controller(facts.from) => Way::FromController,
        _ if is_controller(facts.to) => Way::ToController,
        _ => Way::Direct,
    };
    let cargo = Cargo::of_frame(facts);
    Flight {
        event: frame.event,
        at: frame.sent_at,
        from: facts.from,
        to: facts.to,
        way,
        cargo,
        start: 0.0,
        end: 0.0,
        is_lost: false,
    }
}

impl Moving {
    /// Draws the wire of a message or of the learner's record: solid behind it, and dotted ahead.
    pub(super) fn trail(&self) -> Html {
        let is_routine = matches!(
            self.flight.cargo,
            Cargo::Records { .. } | Cargo::Acknowledgement | Cargo::OffsetCommit | Cargo::Heartbeat
        );
        let path = AttrValue::from(self.route.path());
        html! {
            <g class={classes!("mo-trail", is_routine.then_some("is-routine"))}>
                <path class="mo-ahead" d={path.clone()} />
                if !is_routine { <path d={path} stroke-dasharray={format!("{:.0} 9999", self.progress * self.route.length())} /> }
            </g>
        }
    }

    pub(super) fn draw(&self, view: &ClusterView, choose: Option<&UiDispatcher>) -> Html {
        let flight = &self.flight;
        let (class, content) = match &flight.cargo {
            Cargo::Records { count, offset, preview } => {
                let record = preview.clone().or_else(|| self.stored(view, (*offset)?)).unwrap_or_default();
                let key = KeyStyle::of(record.key.as_deref());
                let text = match offset {
                    _ if *count > 1 => format!("×{count}"),
                    Some(offset) => offset.to_string(),
                    None => record.key.as_deref().filter(|it| !it.is_empty()).map_or(key.letter, key_label),
                };
                let value = record.value.as_deref().filter(|_| *count == 1).map_or(text.clone(), marks::shortened);
                let class = classes!("is-record", key.class, (*count > 1).then_some("is-stack"));
                (class, html! { <><span>{ text }</span><b>{ value }</b></> })
            }
            Cargo::Own(record) => {
                let text =
                    Vec::from_iter([&record.key, &record.value].into_iter().flatten().map(|it| marks::shortened(it)));
                (classes!("is-record", "is-own", KeyStyle::of(record.key.as_deref()).class), text.join(": ").into())
            }
            Cargo::Acknowledgement => (classes!("is-acknowledgement"), html! { <Glyph name="check" /> }),
            Cargo::OffsetCommit => (classes!("is-message"), "Commit".into()),
            Cargo::Heartbeat => (classes!("is-heartbeat"), html! { <Glyph name="heart" /> }),
            Cargo::Message { text, tone } => (classes!("is-message", tone_class(*tone)), text.clone().into()),
        };

        let (x, mut y) = self.route.at(self.progress);
        if flight.way == Way::Quorum {
            y += if flight.from < flight.to { -PASSING_PX } else { PASSING_PX };
        }
        let event = flight.event;
        let onclick = choose.cloned().map(|choose| Callback::from(move |_| choose.dispatch(UiAction::Frame(event))));
        html! {
            <span class={classes!("mo-flight", class, flight.is_lost.then_some("is-lost"))} style={format!("--x:{x:.0}px;--y:{y:.0}px")}
                title={format!("From {} to {}", view.name(flight.from), view.name(flight.to))} {onclick}>{ content }</span>
        }
    }

    /// Returns the record at `offset` in the sender's log.
    fn stored(&self, view: &ClusterView, offset: i64) -> Option<RecordPreview> {
        let log = view.replica(self.flight.from, self.flight.way.partition()?)?;
        let record = log.tail.iter().rfind(|record| record.offset == offset)?;
        Some(RecordPreview { key: record.key.clone(), value: Some(record.value.clone()) })
    }
}

/// Returns the label of a record that has no offset yet. A bare number would look like one.
fn key_label(key: &str) -> String {
    let prefix = if key.bytes().all(|byte| byte.is_ascii_digit()) { "key " } else { "" };
    format!("{prefix}{}", marks::shortened(key))
}

/// Draws each crown that is between a partition's old leader and its new one.
pub(super) fn crowns(places: &Places, frame: &Frame<'_>) -> Html {
    let head = |partition: &TopicPartition, broker: i64| {
        let place = places.get(&places::replica(partition, NodeId(broker as i32)))?;
        Some((place.left + 16.0, place.top + 12.0))
    };
    let crowns = frame.crowns().filter_map(|(partition, it)| {
        let (x, y) = mix(head(partition, it.from)?, head(partition, it.to)?, it.progress);
        let lift = 72.0 * it.progress * (1.0 - it.progress);
        Some(html! { <span class="mo-flight is-crown" style={format!("--x:{x:.0}px;--y:{:.0}px", y - lift)}><Glyph name="crown" /></span> })
    });
    crowns.collect()
}
