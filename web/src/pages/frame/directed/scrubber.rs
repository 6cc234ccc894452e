//! The bar under a directed picture: play, a slider over the step's run with its callouts' numbers, and Inspect.

use std::rc::Rc;

use lab_common::text::{tenths, thousandths};
use yew::prelude::*;

use super::super::playback::{Playback, play_button, speed_menu};
use crate::{
    base::{
        handlers::{field_number, handler},
        icon::Glyph,
        pace,
    },
    state::{
        context::{sends, use_click, use_lab},
        lab::{DirectedView, PlaybackCommand, Snapshot, StepPhase},
        ui::UiAction,
    },
    views::motion::pace_label,
};

/// The least distance between two numbers on the slider, in percent of its length, on a desktop and on a phone.
const WIDE_GAP: f64 = 5.0;
const NARROW_GAP: f64 = 13.0;

#[derive(Properties, PartialEq)]
pub(super) struct ScrubberProps {
    pub snapshot: Rc<Snapshot>,
    pub view: Rc<DirectedView>,
    pub is_covered: bool,
}

#[component]
pub(super) fn Scrubber(props: &ScrubberProps) -> Html {
    let lab = use_lab();
    let inspect = use_click(|| UiAction::Inspect(true));
    let ScrubberProps { snapshot, view, is_covered } = props;
    let Some((start, end)) = view.span.filter(|_| !view.is_altered && !is_covered) else {
        return html! { <Playback snapshot={snapshot.clone()} is_covered={*is_covered} /> };
    };
    let now = snapshot.now.clamp(start, end);
    let percent = 100.0 * view.position.share;
    let is_reached = |share: &&f64| view.phase == StepPhase::Done || **share <= view.position.share;
    let marks: Vec<(usize, f64)> =
        (1..).zip(view.position.callouts.iter().filter(is_reached).map(|it| 100.0 * it)).collect();
    let places = spread(&marks, WIDE_GAP).into_iter().zip(spread(&marks, NARROW_GAP));
    let moments = marks.iter().zip(places).map(|((number, _), (wide, narrow))| {
        let style = format!("--wide:{wide:.1}%;--narrow:{narrow:.1}%");
        html! { <b class="dr-moment" {style} aria-hidden="true">{ number }</b> }
    });
    let oninput =
        handler(&lab, |lab, event: InputEvent| lab.send(PlaybackCommand::ScrubStep(field_number(&event) / 100.0)));
    let onkeydown = handler(&lab, |lab, event: KeyboardEvent| {
        if let key @ ("ArrowLeft" | "ArrowRight") = event.key().as_str() {
            event.prevent_default();
            lab.send(PlaybackCommand::StepThroughChanges { is_later: key == "ArrowRight" });
        }
    });

    // In slow motion, only the milliseconds change. Otherwise it is rounded as the picture's time axis is.
    let is_slow = snapshot.pace.as_ref().is_some_and(|pace| pace.is_slow) || end.ms_since(start) < 1000;
    let elapsed = if is_slow && now > start { thousandths(now.ms_since(start)) } else { tenths(now.ms_since(start)) };
    let is_waiting = view.phase == StepPhase::Ready;
    let is_still = is_waiting || start == end;
    html! {
        <section class={classes!("ls-playback", is_waiting.then_some("is-waiting"))} aria-label="Timeline">
            { play_button(snapshot, is_still, sends(&lab, PlaybackCommand::Toggle)) }
            <div class="ls-slider" style={format!("--at:{percent:.1}%")}>
                { for moments }
                <input type="range" aria-label="Time" aria-valuetext={pace::seconds(now)} min="0" max="100" step="any" value={format!("{percent:.1}")} disabled={is_still} {oninput} {onkeydown} />
            </div>
            <span class="dr-pace">{ pace_label(snapshot) }</span>
            <span class="ls-clock" title="Simulated time since the step began">{ elapsed }</span>
            { speed_menu(&lab, snapshot) }
            <button class="ui-button" id="inspect" onclick={inspect}><Glyph name="inspect" />{ "Inspect" }</button>
        </section>
    }
}

/// Returns the places of the numbered `marks` on the slider, moved so that they are at least `gap` apart.
fn spread(marks: &[(usize, f64)], gap: f64) -> Vec<f64> {
    let mut places: Vec<f64> = Vec::new();
    for (index, (_, wanted)) in marks.iter().enumerate() {
        let least = places.last().map_or(0.0, |previous| previous + gap);
        let most = 100.0 - gap * (marks.len() - 1 - index) as f64;
        places.push(wanted.max(least).min(most));
    }
    places
}
