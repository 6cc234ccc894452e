//! Messages in flight: real frames, animated between their send and arrival times.

use std::{cmp::Reverse, rc::Rc};

use lab_common::{id::EventId, sorted::SortedSet};
use lab_runtime::{
    trace::Names,
    view::{ClusterView, FrameView},
};
use yew::prelude::*;

use super::geometry::{BROKERS_TOP, Geometry};
use crate::{
    state::{context::use_choose, settings::less_motion, ui::UiAction},
    views::widgets::{
        chip::Chip,
        flight::{self, MAX_FLIGHTS},
        geometry::Wire,
    },
};

/// The distance from the centre of a message's marker to its text label. All lengths in this file are in pixels.
const BESIDE: f64 = 24.0;
const LETTER: f64 = 7.0;
/// The minimum (horizontal, vertical) distance in pixels between the centres of two markers of in-flight messages.
/// Markers that are closer in both directions count as overlapping.
const CHIP: (f64, f64) = (26.0, 14.0);

#[derive(Properties, PartialEq)]
pub struct FlightsProps {
    pub view: Rc<ClusterView>,
    pub geometry: Rc<Geometry>,
    pub background: bool,
    pub picked: Option<EventId>,
    /// Extra SVG content, such as the labels that show a link's added latency. It is drawn above the lines along which
    /// messages travel, but below the messages' markers.
    pub children: Html,
}

#[component]
pub fn Flights(props: &FlightsProps) -> Html {
    let choose = use_choose();
    let shown: Vec<(&FrameView, Wire)> = visible(&props.view, props.background)
        .filter_map(|frame| Some((frame, lane_of(&props.geometry, frame)?)))
        .collect();
    let (shown, surplus) = thinned(shown);
    let newest = shown.iter().map(|(frame, _)| (frame.sent_at, frame.event)).max();
    let flies = props.picked.filter(|picked| shown.iter().any(|(frame, _)| frame.event == *picked));
    let followed = flies.or(newest.map(|(_, event)| event));
    let hot = |frame: &FrameView| followed == Some(frame.event);
    let ways = shown.iter().map(|(frame, lane)| {
        let (passed, _) = lane.split(lane.length() * progress(frame, &props.view));
        html! { <path class={classes!("lane", "gone", hot(frame).then_some("hot"))} d={passed.pixel_path()} /> }
    });
    let places: Vec<(f64, f64)> = shown.iter().map(|(frame, lane)| lane.at(progress(frame, &props.view))).collect();
    let seen = uncovered(&places, shown.iter().position(|(frame, _)| hot(frame)));
    let pick = |frame: &FrameView| {
        let (choose, event) = (choose.clone(), frame.event);
        Callback::from(move |_| choose.dispatch(UiAction::Frame(event)))
    };
    let covered = (0..shown.len()).filter(|at| !seen.contains(at)).map(|at| {
        let (facts, (x, y)) = (&shown[at].0.facts, places[at]);
        html! { <Chip api_key={facts.api_key} response={facts.response} records={facts.records} {x} {y} onclick={pick(shown[at].0)} /> }
    });
    let chips = seen.iter().map(|&at| (shown[at].0, places[at])).map(|(frame, (x, y))| {
        let onclick = pick(frame);
        let facts = &frame.facts;
        // There is no space for a label between controllers, so only the caption shows it.
        let words = (hot(frame) && y > BROKERS_TOP).then(|| short(facts.short_label())).and_then(|words| {
            let y = props.geometry.label_y(y + 4.0);
            let right = free_side((x, y), &words, props.geometry.width, &places)?;
            let (x, anchor) = if right { (x + BESIDE, "t lane-say") } else { (x - BESIDE, "t lane-say to-end") };
            Some(html! { <text class={anchor} x={format!("{x:.1}")} y={format!("{y:.1}")}>{ words }</text> })
        });
        html! {
            <g>
                <title>{ format!("{} to {}: {}", props.view.name(facts.from), props.view.name(facts.to), facts.label) }</title>
                <Chip api_key={facts.api_key} response={facts.response} records={facts.records} hot={hot(frame)} {x} {y} {onclick} />
                { words }
            </g>
        }
    });
    // No element has a key, so a new message reuses the elements of one that has arrived, which avoids garbage
    // collection.
    html! {
        <>
            { for ways }
            { props.children.clone() }
            <g class="covered">{ for covered }</g>
            { for chips }
            if surplus > 0 { <text class="t d to-end" x={(props.geometry.width - 4.0).to_string()} y={(props.geometry.clients_top() - 8.0).to_string()}>{ format!("and {surplus} more messages") }</text> }
        </>
    }
}

/// Returns the in-flight messages to draw. Background traffic, such as heartbeats and empty fetches, is included only
/// if `background` is set.
pub fn visible(view: &ClusterView, background: bool) -> impl Iterator<Item = &FrameView> {
    view.in_flight.iter().filter(move |frame| background || !frame.facts.background)
}

/// Reduces the in-flight messages, each paired with its path, to at most `MAX_FLIGHTS`, preferring the newest. Returns
/// the remaining messages and the number omitted.
fn thinned(mut all: Vec<(&FrameView, Wire)>) -> (Vec<(&FrameView, Wire)>, usize) {
    if all.len() <= MAX_FLIGHTS {
        return (all, 0);
    }
    let before = all.len();
    all.sort_by_key(|(frame, _)| Reverse((frame.sent_at, frame.event)));
    let mut seen = SortedSet::new();
    all.retain(|(frame, _)| seen.insert((frame.facts.from, frame.facts.to, frame.facts.api_key, frame.facts.response)));
    all.truncate(MAX_FLIGHTS);
    let surplus = before - all.len();
    (all, surplus)
}

/// Picks message markers that do not overlap, and returns their indices. `places` holds each marker's centre. The
/// marker at index `first`, if given, is always picked.
fn uncovered(places: &[(f64, f64)], first: Option<usize>) -> Vec<usize> {
    let mut seen: Vec<usize> = first.into_iter().collect();
    for (at, (x, y)) in places.iter().enumerate() {
        let covers = |other: &usize| (places[*other].0 - x).abs() < CHIP.0 && (places[*other].1 - y).abs() < CHIP.1;
        if !seen.iter().any(covers) {
            seen.push(at);
        }
    }
    seen.sort_unstable();
    seen
}

/// Returns the path along which a message is animated in the diagram, or `None` if its connection is not drawn. A
/// response follows its request's path in reverse.
fn lane_of(geometry: &Geometry, frame: &FrameView) -> Option<Wire> {
    let facts = &frame.facts;
    if facts.response {
        geometry.lane(facts.to, facts.from).map(|lane| lane.reversed())
    } else {
        geometry.lane(facts.from, facts.to)
    }
}

/// Returns how far `frame` has travelled, eased in and out. With reduced motion, it is at its end from the start.
fn progress(frame: &FrameView, view: &ClusterView) -> f64 {
    flight::progress(view, frame, |t| if less_motion() { 1.0 } else { t * t * (3.0 - 2.0 * t) })
}

/// Chooses on which side of a message's marker at (`x`, `y`) to draw the label `words`. The label must fit within the
/// diagram's `width`, and must not cover a marker. `chips` holds the centres of the markers to avoid.
///
/// Returns `Some(true)` for the right side, `Some(false)` for the left, or `None` if neither side has space.
fn free_side((x, y): (f64, f64), words: &str, width: f64, chips: &[(f64, f64)]) -> Option<bool> {
    let long = words.chars().count() as f64 * LETTER;
    let is_free = |right: &bool| {
        let (from, to) = if *right { (x + BESIDE, x + BESIDE + long) } else { (x - BESIDE - long, x - BESIDE) };
        let crossed = chips
            .iter()
            .any(|(chip_x, chip_y)| (chip_y - y + 4.0).abs() < 16.0 && *chip_x > from - 18.0 && *chip_x < to + 18.0);
        from >= 0.0 && to <= width && !crossed
    };
    [true, false].into_iter().find(is_free)
}

fn short(label: &str) -> String {
    if label.chars().count() <= 44 { label.into() } else { label.chars().take(43).chain(['…']).collect() }
}

#[cfg(test)]
mod tests {
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::{free_side, uncovered};

    #[test]
    fn no_chip_covers_another_and_the_followed_one_is_seen() {
        let places = [(100.0, 50.0), (104.0, 50.0), (140.0, 50.0), (100.0, 70.0)];
        assert_eq!(uncovered(&places, None), [0, 2, 3]);
        assert_eq!(uncovered(&places, Some(1)), [1, 2, 3]);
    }

    #[test]
    fn words_of_a_message_stand_where_no_other_passes() {
        let side = |others: &[(f64, f64)]| free_side((300.0, 104.0), "OffsetFetch", 600.0, others);
        assert_eq!(side(&[(300.0, 100.0)]), Some(true));
        assert_eq!(side(&[(300.0, 100.0), (350.0, 96.0)]), Some(false));
        assert_eq!(side(&[(300.0, 100.0), (350.0, 96.0), (260.0, 110.0)]), None);
        assert_eq!(free_side((560.0, 104.0), "OffsetFetch", 600.0, &[]), Some(false));
    }
}
