//! The playback controls with their shortcuts, and the playback status.

use lab_common::text::tenths;
use yew::prelude::*;

use crate::{
    base::{
        icon::{Hotkey, Icon},
        pace,
    },
    state::{
        backend::EventStep,
        context::{SnapshotProps, sends, use_lab},
        lab::{PlaybackCommand, Snapshot},
    },
    views::motion::pace_label,
};

/// Returns the text that screen readers announce for the timeline's slider. It gives the playback position as a time
/// and as an event number, as in "12.431 seconds, event 214 of 226".
pub(crate) fn slider_text(s: &Snapshot) -> String {
    let ms = s.now.as_ms();
    format!("{}.{:03} seconds, event {} of {}", ms / 1000, ms % 1000, s.position.0, s.position.1)
}

#[component]
pub(crate) fn Bar(props: &SnapshotProps) -> Html {
    let lab = use_lab();
    let s = &props.snapshot;
    let live = s.no_rewind.is_some();
    let onchange = super::on_speed(&lab);
    let fork = sends(&lab, PlaybackCommand::Fork);
    let behind = s.head.ms_since(s.now);
    html! {
        <div class="bar">
            <TransportButtons playing={s.playing} {live} />
            <span class="clock">{ pace::seconds(s.now) }</span>
            <span class="dim">{ format!("event {} of {}", s.position.0, s.position.1) }</span>
            if !live {
                <select class="speed" aria-label="Speed" {onchange}>
                    { for pace::SPEEDS.iter().map(|speed| html! {
                        <option value={speed.to_string()} selected={(speed - s.speed).abs() < 1e-9}>{ format!("×{speed}") }</option>
                    }) }
                </select>
                { pace_label(s) }
            }
            <span class="end">
                if let Some(why) = &s.no_rewind { <span class="small dim">{ why }</span> }
                if behind > 0 && !live { <span class="small dim">{ format!("{} behind the head", tenths(behind)) }</span> }
                if !live { <button class="btn" onclick={fork}><Icon name="fork" />{ "Fork here" }</button> }
            </span>
        </div>
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct TransportProps {
    pub playing: bool,
    /// Whether the page shows a real cluster instead of a simulated one. If so, the playback buttons are disabled.
    pub live: bool,
}

#[component]
pub(crate) fn TransportButtons(props: &TransportProps) -> Html {
    let lab = use_lab();
    let step = |label: &'static str, icon: &'static str, step: EventStep, key: &'static str| {
        let onclick = sends(&lab, PlaybackCommand::Step(step));
        html! { <button class="btn quiet icon" aria-label={label} title={format!("{label} ({key})")} {onclick} disabled={props.live}><Icon name={icon} /></button> }
    };
    let toggle = sends(&lab, PlaybackCommand::Toggle);
    let (label, icon) = if props.playing { ("Pause", "pause") } else { ("Play", "play") };
    html! {
        <>
            { step("Previous interesting event", "previous-big", EventStep::PreviousInteresting, "Shift ←") }
            { step("Previous event", "previous", EventStep::Previous, "←") }
            <button class="btn main" onclick={toggle} disabled={props.live}>
                <Icon name={icon} />
                { label }
                <Hotkey name="Space" />
            </button>
            { step("Next event", "next", EventStep::Next, "→") }
            { step("Next interesting event", "next-big", EventStep::NextInteresting, "Shift →") }
        </>
    }
}
