//! The bar that rewinds and plays a round. Its slider moves from event to event, so time is not to scale.

use gloo::timers::callback::Timeout;
use lab_common::text::thousandths;
use yew::prelude::*;

use super::{VerdictProps, clipped};
use crate::base::{handlers::field_number, icon::Glyph, location};

/// How long playback shows an ordinary event, and a step of the explanation.
const EVENT_MS: u32 = 150;
const STEP_MS: u32 = 1500;

#[component]
pub(super) fn Timeline(props: &VerdictProps) -> Html {
    let (explanation, position, seek) = (props.outcome.explanation(), props.position(), props.seek());
    let (events, is_playing) = (&explanation.round.events, use_state_eq(|| false));
    let end = events.len();
    {
        let delay_ms = if explanation.step_number(position).is_some() { STEP_MS } else { EVENT_MS };
        let (seek, set_playing) = (seek.clone(), is_playing.setter());
        use_effect_with((*is_playing, props.selection), move |(is_playing, _)| {
            if position == end {
                set_playing.set(false);
            }
            let timer =
                (*is_playing && position < end).then(|| Timeout::new(delay_ms, move || seek.emit(position + 1)));
            move || drop(timer)
        });
    }
    let move_to = {
        let (seek, set_playing) = (seek.clone(), is_playing.setter());
        Callback::from(move |(position, plays): (usize, bool)| {
            seek.emit(position);
            set_playing.set(plays);
        })
    };
    let button = |label: &'static str, glyph: &'static str, class: &'static str, to: (usize, bool)| {
        html! { <button class={classes!("ui-icon", class)} aria-label={label} title={label} onclick={move_to.reform(move |_| to)}><Glyph name={glyph} /></button> }
    };
    let play = match *is_playing {
        true => button("Pause", "pause", "ls-play", (position, false)),
        false => button("Play", "play", "ls-play", (position % end, true)),
    };
    let oninput = move_to.reform(|event: InputEvent| (field_number(&event) as usize, false));
    let percent = |position: usize| format!("{:.1}%", 100.0 * position as f64 / end as f64);
    let at = thousandths(events.get(position).map_or(explanation.round.duration_ms, |event| event.at_ms));
    let label = events.get(position).map_or_else(|| "end of the round".into(), |event| clipped(&event.label));
    html! {
        <div class="ls-playback vd-timeline" role="group" aria-label="Timeline">
            { button("Previous event", "prev", "", (position.saturating_sub(1), false)) }
            { play }
            { button("Next event", "next", "", (position + 1, false)) }
            <div class="ls-slider" style={format!("--at:{}", percent(position))}>
                <>{ for explanation.steps.iter().map(|step| html! { <i style={format!("left:{}", percent(step.event))} /> }) }</>
                <input type="range" aria-label="Time" aria-valuetext={format!("{at}, {label}")} {oninput}
                    min="0" max={end.to_string()} value={position.to_string()} />
            </div>
            <span class="vd-clock">{ at }</span>
            if props.outcome.session().is_some() {
                <button class="ui-button" title="Open this round's cluster in the Sandbox" onclick={inspect(&props.outcome.report.challenge)}>
                    <Glyph name="inspect" />{ "Inspect" }
                </button>
            }
        </div>
    }
}

fn inspect(challenge: &str) -> Callback<MouseEvent> {
    let address = format!("round={challenge}");
    Callback::from(move |_| location::go(&address))
}
