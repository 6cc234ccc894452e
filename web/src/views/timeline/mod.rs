//! The timeline: playback controls, the slider and the event lanes.

mod bar;
mod branches;
mod jumps;
mod lanes;

use std::rc::Rc;

use bar::{Bar, slider_text};
use branches::Branches;
use lab_common::id::TopicPartition;
use lab_controller::panels::{
    lanes::Isr,
    scale::{self, Scale, width},
};
use lab_runtime::machine::Time;
use lanes::Marks;
use web_sys::HtmlElement;
use yew::prelude::*;

use crate::{
    base::{
        handlers::{field_value, handler},
        hooks::use_size,
        pace,
    },
    state::{
        context::{SnapshotProps, use_lab},
        lab::{Lab, PlaybackCommand, Snapshot},
        model,
        words::client_names,
    },
};

/// The x position in pixels at which the timeline's time axis and event rows begin.
pub(crate) const LEFT: f64 = 104.0;
const RIGHT: f64 = 16.0;

#[derive(Properties, PartialEq)]
pub(crate) struct TimelineProps {
    pub snapshot: Rc<Snapshot>,
    pub partition: TopicPartition,
    /// Whether the timeline has the Play button and the slider. False beside a playback bar, which has them.
    #[prop_or(true)]
    pub has_playback: bool,
}

#[component]
pub(crate) fn Timeline(props: &TimelineProps) -> Html {
    let lab = use_lab();
    let snapshot = &props.snapshot;
    let area = use_node_ref();
    // A hidden timeline has no width.
    let width = use_size(&area).0.max(LEFT + RIGHT + 1.0);
    let scale = {
        let lab = lab.clone();
        let head = snapshot.branches.iter().map(|branch| branch.head).max().unwrap_or(snapshot.head).max(snapshot.head);
        let end = Scale::end(snapshot.now, head);
        use_memo((snapshot.history_version, end, width as i64, snapshot.from), move |(_, end, width, from)| {
            lab.history(|history| Scale::new(history.all(), *from, *end, LEFT, *width as f64 - RIGHT))
        })
    };
    let headline = model::headline(&snapshot.view, &props.partition);
    let isr = headline.as_ref().map(|h| Isr::of(&h.partition)).unwrap_or_default();
    let leader = headline.map_or((-1, -1), |h| (h.partition.leader, h.partition.leader_epoch));
    let group = model::group::first(&snapshot.view);
    let clients = client_names(&snapshot.view);
    html! {
        <section class="timeline" role="region" aria-label={if props.has_playback { "Timeline" } else { "Event lanes" }} ref={area}>
            // Placed on top, so that the other controls stay under the pointer when a branch is added.
            <Branches branches={snapshot.branches.clone()} scale={scale.clone()} {width} />
            if props.has_playback { <Bar snapshot={snapshot.clone()} /> } else { <jumps::Jumps snapshot={snapshot.clone()} /> }
            <div class="lanes">
                if props.has_playback { <Slider snapshot={snapshot.clone()} /> }
                <svg width={width.to_string()} height="100" aria-hidden="true">
                    <Marks history_version={snapshot.history_version} scale={scale.clone()} partition={props.partition.clone()} {isr} {leader} {group} {clients} {width} acts_from={snapshot.acts_from} baseline={snapshot.baseline.clone()} />
                    <Playhead now={snapshot.now} head={snapshot.head} scale={scale.clone()} />
                </svg>
                if snapshot.no_rewind.is_none() { <Scrub scale={scale.clone()} /> }
            </div>
        </section>
    }
}

/// The slider with which keyboard and screen reader users move the playback position. It ignores mouse and touch input,
/// because its linear scale does not match the drawn timeline, which handles that input instead.
#[component]
pub(crate) fn Slider(props: &SnapshotProps) -> Html {
    let lab = use_lab();
    let s = &props.snapshot;
    let oninput = Callback::from(move |event: InputEvent| {
        if let Ok(ms) = field_value(&event).parse::<f64>() {
            lab.send(PlaybackCommand::Seek(Time::from_ms(ms.max(0.0) as u64)));
        }
    });
    let (now, head) = (s.now.as_ms().to_string(), s.head.as_ms().max(s.now.as_ms()).to_string());
    html! {
        <input type="range" aria-label="Time" min={s.from.as_ms().to_string()} max={head} step="1" value={now} {oninput}
            aria-valuetext={slider_text(s)} style="pointer-events:none" disabled={s.no_rewind.is_some()} />
    }
}

#[derive(Properties, PartialEq)]
struct PlayheadProps {
    now: Time,
    head: Time,
    scale: Rc<Scale>,
}

#[component]
fn Playhead(props: &PlayheadProps) -> Html {
    let (x, end) = (props.scale.x(props.now), props.scale.x(props.head));
    let right = props.scale.right();
    let label = pace::seconds(props.now);
    let label_x = x.min(right - 30.0).max(LEFT + 30.0);
    // Hide an axis label completely if the playhead label would cover only part of it.
    let touched = |(x, text): &&(f64, String)| x + 3.0 < label_x + 31.0 && x + 3.0 + width(text) > label_x - 31.0;
    let fits_label = |(from, to): &&(Time, Time)| props.scale.x(*to) - props.scale.x(*from) > 54.0;
    let folds = props.scale.folds.iter().filter(fits_label).map(|fold| {
        let text = Scale::folded(*fold);
        ((props.scale.x(fold.0) + props.scale.x(fold.1) - width(&text)) / 2.0 - 3.0, text)
    });
    let words: Vec<(f64, String)> = props.scale.ticks.iter().cloned().chain(folds).collect();
    let covers = words.iter().filter(touched).map(|(x, text)| {
        html! { <rect x={(x + 2.0).to_string()} y="84" width={(width(text) + 2.0).to_string()} height="13" fill="var(--panel)" /> }
    });
    html! {
        <>
            // Dim the recorded future to the right of the playhead. Nothing has been simulated beyond the dashed line
            // at the head.
            <rect x={x.to_string()} y="0" width={(right - x).max(0.0).to_string()} height="80" fill="var(--panel)" opacity=".5" />
            <path class="thin2" stroke-dasharray="2 3" d={format!("M{end} 0V80")} />
            // The line starts below the action labels.
            <path class="now-line" d={format!("M{x} 16V82")} />
            { for covers }
            <rect class="now-label" x={(label_x - 29.0).to_string()} y="82" width="58" height="16" rx="3" />
            <text class="now-text" x={label_x.to_string()} y="94">{ label }</text>
        </>
    }
}

#[derive(Properties, PartialEq)]
struct ScrubProps {
    scale: Rc<Scale>,
}

/// A transparent overlay on the timeline. Clicking or dragging in it moves playback to the time under the pointer.
#[component]
fn Scrub(props: &ScrubProps) -> Html {
    let lab = use_lab();
    let area = use_node_ref();
    let go = {
        let (area, scale) = (area.clone(), Rc::clone(&props.scale));
        move |event: &PointerEvent| {
            if let Some(element) = area.cast::<HtmlElement>() {
                let x = f64::from(event.client_x()) - element.get_bounding_client_rect().left();
                lab.send(PlaybackCommand::Seek(scale.time(x)));
            }
        }
    };
    let onpointerdown = {
        let (go, area) = (go.clone(), area.clone());
        Callback::from(move |event: PointerEvent| {
            if let Some(element) = area.cast::<HtmlElement>() {
                let _ = element.set_pointer_capture(event.pointer_id());
            }
            go(&event);
        })
    };
    let onpointermove = Callback::from(move |event: PointerEvent| {
        if event.buttons() & 1 == 1 {
            go(&event);
        }
    });
    html! { <div ref={area} {onpointerdown} {onpointermove} style="position:absolute;inset:0;cursor:ew-resize;touch-action:none" /> }
}

/// Returns the handler of a menu of speeds.
pub(crate) fn on_speed(lab: &Lab) -> Callback<Event> {
    handler(lab, |lab, event: Event| {
        if let Ok(speed) = field_value(&event).parse() {
            lab.send(PlaybackCommand::SetSpeed(speed));
        }
    })
}
