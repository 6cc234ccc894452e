//! Runs a design without blocking the page, and shows how far the run has come.

use std::rc::Rc;

use gloo::timers::callback::Interval;
use lab_lessons::interview::design::{Exercise, Phase, Report, Trial};
use yew::prelude::*;

use super::failure;
use crate::views::widgets::text::filled;

/// The wall-clock time, in milliseconds, for which the page simulates the learner's system design without a break. The
/// simulation then yields, so that the browser can handle input and redraw.
const BUDGET_MS: f64 = 25.0;

#[derive(Properties, PartialEq)]
pub(super) struct RunProps {
    pub exercise: Rc<Exercise>,
    /// The design to simulate: for each of the exercise's design decisions, the index of the option that the learner
    /// selected.
    pub design: Vec<usize>,
    pub on_end: Callback<Result<Report, String>>,
}

/// Simulates the learner's design and renders a progress bar. Passes the result to `on_end`. Unmounting the component
/// cancels the simulation.
#[component]
pub(super) fn Run(RunProps { exercise, design, on_end }: &RunProps) -> Html {
    let elapsed_ms = use_state_eq(|| 0);
    let (show, on_end) = (elapsed_ms.setter(), on_end.clone());
    use_effect_with((exercise.clone(), design.clone()), move |(exercise, design)| {
        let mut trial = Some(Trial::new(exercise, design, exercise.seed));
        let timer = Interval::new(0, move || {
            let Some(current) = trial.take() else { return };
            match current.and_then(|mut current| Ok((advance(&mut current)?, current))) {
                Ok((None, current)) => {
                    show.set(current.elapsed_ms());
                    trial = Some(Ok(current));
                }
                Ok((Some(report), _)) => on_end.emit(Ok(report)),
                Err(why) => on_end.emit(Err(why)),
            }
        });
        move || drop(timer)
    });
    let total_ms: u64 = exercise.phases.iter().map(Phase::duration_ms).sum();
    let current = described_phases(exercise).take_while(|(start_ms, _)| start_ms <= &*elapsed_ms).last();
    html! {
        <div class="sd-progress">
            <progress max={total_ms.to_string()} value={elapsed_ms.to_string()} aria-label="Simulated time" />
            <p class="iv-note">{ format!("{} of {} s. ", *elapsed_ms / 1000, total_ms / 1000) }{ filled(current.map_or("", |(_, text)| text)) }</p>
        </div>
    }
}

/// Continues `trial`, which simulates the learner's cluster design, until it finishes or `BUDGET_MS` of wall-clock time
/// has passed. Returns the report if the simulation has finished, and `None` if it needs more time.
fn advance(trial: &mut Trial) -> Result<Option<Report>, String> {
    let deadline = js_sys::Date::now() + BUDGET_MS;
    loop {
        if let Some(mut report) = trial.advance()? {
            // The Sandbox opens the run where it went wrong.
            if let Some(index) = failure::first(&report) {
                report.session.cursor = trial.decided_at(index);
            }
            return Ok(Some(report));
        }
        if js_sys::Date::now() >= deadline {
            return Ok(None);
        }
    }
}

/// Returns the phases of the exercise's simulation as (start time in simulated milliseconds, description). Phases
/// without a description are omitted.
pub(super) fn described_phases(exercise: &Exercise) -> impl Iterator<Item = (u64, &str)> {
    let mut end_ms = 0;
    exercise.phases.iter().filter_map(move |phase| {
        let start_ms = end_ms;
        end_ms += phase.duration_ms();
        Some((start_ms, phase.text.as_deref()?))
    })
}
