//! The bar under a scene: play, step, scrub, speed, and the button that opens the tools.

use std::rc::Rc;

use lab_common::{id::TopicPartition, text::tenths};
use lab_drawing::style::tone_class;
use lab_picture::motion::MAX_DELAY_MS;
use lab_runtime::machine::Time;
use yew::prelude::*;

use crate::{
    base::{
        handlers::{field_number, handler},
        icon::Glyph,
        pace,
    },
    state::{
        backend::EventStep,
        context::{sends, use_click, use_lab},
        lab::{Lab, PlaybackCommand, Snapshot},
        ui::UiAction,
    },
    views::{motion::pace_label, timeline::on_speed},
};

/// The maximum number of recent user actions that get a tick mark on the time slider.
const MAX_MARKS: usize = 12;

#[derive(Properties, PartialEq)]
pub(crate) struct PlaybackProps {
    pub snapshot: Rc<Snapshot>,
    /// Whether the Inspect overlay covers the playback bar. A covered bar is empty but keeps its space, so that the
    /// diagram above it does not move.
    pub is_covered: bool,
    /// The partition that is open in the picture.
    #[prop_or_default]
    pub focus: TopicPartition,
}

#[component]
pub(crate) fn Playback(props: &PlaybackProps) -> Html {
    let (lab, snapshot, inspect) = (use_lab(), &props.snapshot, use_click(|| UiAction::Inspect(true)));
    if props.is_covered {
        return html! { <div class="ls-playback"></div> };
    }
    let button = |label: &'static str, glyph: &'static str, command: PlaybackCommand| {
        html! { <button class="ui-icon ls-step" aria-label={label} title={label} onclick={sends(&lab, command)}><Glyph name={glyph} /></button> }
    };
    html! {
        <section class="ls-playback" aria-label="Timeline">
            if snapshot.no_rewind.is_some() {
                <span class="ls-live">{ "Live cluster: these are real processes." }{ snapshot.is_animated.then(delay_notice) }</span>
                { pace_label(snapshot) }
            } else {
                { button("Previous event", "prev", PlaybackCommand::Step(EventStep::Previous)) }
                { play_button(snapshot, false, sends(&lab, PlaybackCommand::Toggle)) }
                { button("Next event", "next", PlaybackCommand::Step(EventStep::Next)) }
                { slider(&lab, snapshot, &props.focus) }
                { pace_label(snapshot) }
                <span class="ls-clock" title="Simulated time">{ clock(snapshot) }</span>
                { speed_menu(&lab, snapshot) }
            }
            if !snapshot.shows_only_metrics() {
                <button class="ui-button" id="inspect" onclick={inspect}><Glyph name="inspect" />{ "Inspect" }</button>
            }
        </section>
    }
}

pub(crate) fn play_button(snapshot: &Snapshot, disabled: bool, onclick: Callback<MouseEvent>) -> Html {
    let (label, glyph) = if snapshot.playing { ("Pause", "pause") } else { ("Play", "play") };
    html! { <button class="ui-icon ls-play" aria-label={label} title={label} {disabled} {onclick}><Glyph name={glyph} /></button> }
}

fn delay_notice() -> String {
    format!(" The page shows them up to {} s late.", MAX_DELAY_MS / 1000)
}

/// Returns the simulated time. In slow motion, only its milliseconds change.
fn clock(snapshot: &Snapshot) -> String {
    let is_slow = snapshot.pace.as_ref().is_some_and(|pace| pace.is_slow);
    if is_slow { pace::seconds(snapshot.now) } else { tenths(snapshot.now.as_ms()) }
}

pub(crate) fn speed_menu(lab: &Lab, snapshot: &Snapshot) -> Html {
    let option = |speed: f64| html! { <option value={speed.to_string()} selected={(speed - snapshot.speed).abs() < 1e-9}>{ format!("{speed}×") }</option> };
    html! { <select aria-label="Speed" onchange={on_speed(lab)}>{ for pace::SPEEDS.into_iter().map(option) }</select> }
}

/// Draws the slider. It measures screen time, so that an election has as much of it as a long wait.
fn slider(lab: &Lab, snapshot: &Snapshot, focus: &TopicPartition) -> Html {
    let playhead = &snapshot.playhead;
    let start = lab.lesson().map_or(snapshot.from, |lesson| lesson.begins_at).min(snapshot.now);
    let first = playhead.screen_of(start);
    let last = playhead.screen_of(snapshot.head).max(playhead.screen).max(first + 1.0);
    let percent = |screen: f64| format!("{:.1}%", 100.0 * (screen - first) / (last - first));
    let place = |at: Time| percent(playhead.screen_of(at));

    let marks: Html = lab.history(|history| {
        let recent = history.all().iter().rev().take_while(|event| event.at >= start.max(snapshot.acts_from));
        let actions = recent.filter(|event| event.kind.is_action()).take(MAX_MARKS);
        actions.map(|event| html! { <i style={format!("left:{}", place(event.at))}></i> }).collect()
    });
    let narration = lab.narration(snapshot, focus);
    let is_reported = snapshot.course.as_ref().is_none_or(|course| course.active.is_none());
    let numbers = narration.latest().iter().zip(1..).filter(|_| is_reported).filter_map(|(callout, number)| {
        let at = callout.at.filter(|at| *at >= start)?;
        // A number makes way to the left for those that follow it closely.
        let later = narration.latest()[number - 1..].iter().filter_map(|it| it.at);
        let bounds = Vec::from_iter(later.zip(0..).map(|(at, rank)| format!("{} - {}px", place(at), 20 * rank)));
        let style = format!("left:max({}px,min({}))", 8 * (number - 1), bounds.join(","));

        // The keyboard reaches the same sentences in the strip.
        let onclick = sends(lab, PlaybackCommand::Seek(at));
        Some(html! { <b class={classes!("mp-number", tone_class(callout.tone))} {style} {onclick} title={callout.text.clone()} data-number={number.to_string()} aria-hidden="true" /> })
    });

    let oninput = handler(lab, |lab, event: InputEvent| lab.send(PlaybackCommand::Scrub(field_number(&event))));
    html! {
        <div class="ls-slider" style={format!("--at:{}", percent(playhead.screen))}>
            { marks }<>{ for numbers }</>
            <input type="range" aria-label="Time" aria-valuetext={pace::seconds(snapshot.now)} step="any" {oninput}
                min={first.to_string()} max={last.to_string()} value={playhead.screen.to_string()} />
        </div>
    }
}
