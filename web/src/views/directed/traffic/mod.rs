//! The `link` row: wires as wide as their rates, which run between actors and through the limits on them.

mod layout;

use std::fmt::Write;

use lab_lessons::step::picture::{Rate, StreamEndpoint, Traffic};
use yew::prelude::*;

use self::layout::{End, Layout};
use super::{Cx, tone_class, who};
use crate::base::hooks::use_size;

/// The share of a gap for which a wire runs straight at each end.
const STRAIGHT: f64 = 0.32;
const ARROW_PX: f64 = 9.0;
/// The space that the walls of a limit take beside the rate that it permits.
const WALLS_PX: f64 = 10.0;
/// The most records that a pile draws.
const MAX_PILE: i64 = 1000;

impl Cx<'_> {
    pub(super) fn traffic(&self, traffic: &Traffic) -> Html {
        let marks =
            |StreamEndpoint { card, .. }: &StreamEndpoint| (self.lit(&card.participant.part), self.subject(&card.name));
        let emphasis = Vec::from_iter(traffic.endpoints.iter().map(marks));
        html! { <TrafficView traffic={traffic.clone()} is_narrow={self.geometry.is_narrow} {emphasis} /> }
    }
}

#[derive(Properties, PartialEq)]
struct Props {
    traffic: Traffic,
    is_narrow: bool,
    /// The class of each endpoint that the learner points at, and the name by which callouts find it.
    emphasis: Vec<(Option<&'static str>, String)>,
}

#[component]
fn TrafficView(props: &Props) -> Html {
    let area = use_node_ref();
    let (width, height) = use_size(&area);
    let traffic = &props.traffic;
    let (length, breadth) = if props.is_narrow { (height, width) } else { (width, height) };
    let layout = Layout { traffic, is_narrow: props.is_narrow, length, breadth };

    let mut wires = Vec::new();
    let mut marks = Vec::new();
    for (index, endpoint) in traffic.endpoints.iter().enumerate() {
        marks.push(layout.endpoint(index, props.emphasis[index].clone()));
        marks.push(layout.limit(endpoint.limit.as_ref(), index, End::Sender, layout.lane(index).0));
    }
    for (index, stream) in traffic.streams.iter().enumerate() {
        let end = layout.open_end(stream);
        let port = layout.port(index, end);
        wires.push(layout.wire(index));
        marks.push(layout.limit(stream.limit.as_ref(), end.of(stream), end, port));

        let permitted = stream.limit.as_ref().map_or(0.0, |limit| layout.thickness(limit.value) + WALLS_PX);
        let thickness = layout.thickness(stream.rate.value).max(permitted);
        marks.push(layout.mark("tf-rate", &stream.rate, end.of(stream), end, (port, thickness)));
    }
    html! {
        <div class="tf-area" style={format!("min-height:{:.0}px", layout.least_height())} ref={area} aria-hidden="true">
            <svg>{ for wires }</svg>
            { for marks }
        </div>
    }
}

impl Layout<'_> {
    fn endpoint(&self, index: usize, (emphasis, subject): (Option<&'static str>, String)) -> Html {
        let endpoint = &self.traffic.endpoints[index];
        let participant = &endpoint.card.participant;
        let (middle, lane) = self.lane(index);
        let size = (lane - 5.0).min(if self.is_narrow { 300.0 } else { 170.0 });
        let span = self.span(endpoint.stage);
        // A wide endpoint has its pile beside its name, and any other below it.
        let is_wide = size > 200.0;
        let (width, height) = self.point(span.1 - span.0, size);
        let aspect = if is_wide { width / 2.0 / height } else { width / (height - 40.0).max(20.0) };
        html! {
            <div class={classes!("tf-station", "dr-card", "dr-part", tone_class(participant.tone), is_wide.then_some("is-wide"), emphasis)}
                style={self.rectangle(span, (middle, size))} data-part={participant.part.clone()} data-subject={subject}>
                { who(participant) }
                if let Some(percent) = endpoint.card.gauge { <span class="dr-gauge"><i style={format!("width:{percent}%")} /></span> }
                { endpoint.pile.map(|(waiting, most)| pile(waiting, most, aspect)) }
            </div>
        }
    }

    fn wire(&self, index: usize) -> Html {
        let stream = &self.traffic.streams[index];
        let (start, tip) = self.gap(self.traffic.endpoints[stream.from].stage);
        let [from, to] = [End::Sender, End::Receiver].map(|end| self.port(index, end));
        let straight = (tip - start) * STRAIGHT;
        let middle = start.midpoint(tip);
        let neck = tip - ARROW_PX;
        let course =
            [(start, from), (start + straight, from), (middle, from), (middle, to), (tip - straight, to), (neck, to)];

        let mut path = String::new();
        let mut add = |command: char, along: f64, across: f64| {
            let (x, y) = self.point(along, across);
            let _ = write!(path, "{command}{x:.1},{y:.1}");
        };
        // The outline supplies the rest of the thickness.
        let half = self.thickness(stream.rate.value) / 2.0 - 1.0;
        for (command, (along, across)) in "MLC  L".chars().zip(course) {
            add(command, along, across - half);
        }
        let is_idle = stream.rate.value == 0;
        if !is_idle {
            add('L', neck, to - half - 3.0);
            add('L', tip - 1.0, to);
            add('L', neck, to + half + 3.0);
            for (command, (along, across)) in "LLC  L".chars().zip(course.into_iter().rev()) {
                add(command, along, across + half);
            }
        }
        html! { <path class={classes!("tf-wire", tone_class(stream.rate.tone), is_idle.then_some("is-idle"))} d={path} /> }
    }

    /// Draws a limit as a pipe, which the permitted rate would fill.
    fn limit(&self, limit: Option<&Rate>, endpoint: usize, end: End, middle: f64) -> Html {
        let Some(limit) = limit else { return Html::default() };
        self.mark("tf-limit", limit, endpoint, end, (middle, self.thickness(limit.value) + WALLS_PX))
    }

    /// Draws a labelled box over the straight part of the wires at one `end` of which `endpoint` stands.
    fn mark(&self, kind: &'static str, rate: &Rate, endpoint: usize, end: End, across: (f64, f64)) -> Html {
        let stage = self.traffic.endpoints[endpoint].stage;
        let (start, tip) = self.gap(if let End::Sender = end { stage } else { stage - 1 });
        let straight = ((tip - start) * STRAIGHT).max(2.0 * ARROW_PX);
        let (side, span) = match end {
            End::Sender => ("at-sender", (start, start + straight)),
            End::Receiver => ("at-receiver", (tip - straight - ARROW_PX / 2.0, tip - ARROW_PX)),
        };

        let lane = self.lane(endpoint).1;
        let is_crowded = self.is_narrow && lane < 150.0;
        let space = match () {
            () if is_crowded => lane,
            () if self.is_narrow => (lane - across.1) / 2.0,
            () => tip - start - ARROW_PX,
        };
        let class = classes!(kind, side, tone_class(rate.tone), is_crowded.then_some("is-crowded"));
        let style = format!("{};--space:{space:.0}px", self.rectangle(span, across));
        html! { <div {class} {style}><span>{ rate.text.replace('`', "") }</span></div> }
    }

    /// Returns where the wires after `stage` begin and end.
    fn gap(&self, stage: usize) -> (f64, f64) {
        (self.span(stage).1, self.span(stage + 1).0)
    }

    fn rectangle(&self, (start, end): (f64, f64), (middle, size): (f64, f64)) -> String {
        let (left, top) = self.point(start, middle - size / 2.0);
        let (width, height) = self.point(end - start, size);
        format!("left:{left:.1}px;top:{top:.1}px;width:{width:.1}px;height:{height:.1}px")
    }
}

/// Draws a square for each waiting record, in a grid for `most` that is `aspect` times as wide as it is high.
fn pile(waiting: i64, most: i64, aspect: f64) -> Html {
    let most = most.clamp(1, MAX_PILE);
    let lines = ((most as f64 / aspect).sqrt() as i64).clamp(1, most);
    let columns = (most + lines - 1) / lines;
    // Each dash of a line is one record.
    let mut path = String::new();
    for line in 0..lines {
        let _ = write!(path, "M0,{}.5h{}", lines - 1 - line, (waiting - line * columns).clamp(0, columns));
    }
    html! { <svg class="tf-pile" viewBox={format!("0 0 {columns} {lines}")} preserveAspectRatio="xMinYMax"><path d={path} /></svg> }
}
