//! The bar under a directed picture: play, a slider over the step's run with its callouts' numbers, and Inspect.

use std::rc::Rc;

use lab_runtime::seam::Time;
use web_sys::HtmlInputElement;
use yew::prelude::*;

use super::super::playback::{Playback, speed_menu};
use crate::{
    base::{icon::Glyph, pace},
    state::{
        context::{use_click, use_lab},
        lab::{DirectedView, Snapshot, StepPhase},
        ui::UiAction,
    },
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
    let percent = |at: Time| 100.0 * (at.0 - start.0) as f64 / (end.0 - start.0).max(1) as f64;
    let notes =
        view.picture.rows.iter().flat_map(|row| &row.notes).filter(|note| note.is_due || view.phase == StepPhase::Done);
    let mut marks: Vec<(usize, f64)> =
        notes.filter_map(|note| Some((note.number?, percent(note.at.clamp(start, end))))).collect();
    marks.sort_unstable_by_key(|(number, _)| *number);
    let places = spread(&marks, WIDE_GAP).into_iter().zip(spread(&marks, NARROW_GAP));
    let moments = marks.iter().zip(places).map(|((number, _), (wide, narrow))| {
        let style = format!("--wide:{wide:.1}%;--narrow:{narrow:.1}%");
        html! { <b class="dr-moment" {style} aria-hidden="true">{ number }</b> }
    });
    let oninput = Callback::from({
        let lab = lab.clone();
        move |event: InputEvent| {
            let share = event.target_unchecked_into::<HtmlInputElement>().value_as_number() / 100.0;
            lab.seek_in_step(Time(start.0 + ((end.0 - start.0) as f64 * share) as u64));
        }
    });
    // Rounded as the picture's time axis is, so that both end at the same figure.
    let elapsed = format!("{:.1} s", now.ms_since(start) as f64 / 1000.0);
    let (label, glyph) = if snapshot.playing { ("Pause", "pause") } else { ("Play", "play") };
    let is_still = view.phase == StepPhase::Ready || start == end;
    let toggle = Callback::from({
        let lab = lab.clone();
        move |_: MouseEvent| lab.toggle()
    });
    html! {
        <section class="ls-playback" aria-label="Timeline">
            <button class="ui-icon ls-play" aria-label={label} title={label} disabled={is_still} onclick={toggle}><Glyph name={glyph} /></button>
            <div class="ls-slider" style={format!("--at:{:.1}%", percent(now))}>
                { for moments }
                <input type="range" aria-label="Time" aria-valuetext={pace::seconds(now)} min="0" max="100" value={format!("{:.0}", percent(now))} disabled={is_still} {oninput} />
            </div>
            <span class="ls-clock" title="Simulated time since the step began. It slows down where much happens.">{ elapsed }</span>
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
