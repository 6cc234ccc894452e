//! Runs a design without blocking the page, and shows how far the run has come.

use std::rc::Rc;

use gloo::timers::callback::Interval;
use lab_lessons::design::{Exercise, Phase, Report, Trial};
use yew::prelude::*;

use crate::lesson::filled;

/// The real time for which the simulation runs before the page may handle input and draw.
const BUDGET_MS: f64 = 25.0;

#[derive(Properties, PartialEq)]
pub(super) struct RunProps {
    pub exercise: Rc<Exercise>,
    /// The index of the selected option of each choice.
    pub design: Vec<usize>,
    pub on_end: Callback<Result<Report, String>>,
}

/// A progress bar that runs the design while it is mounted.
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

/// Advances `trial` until it ends or has used up `BUDGET_MS`.
fn advance(trial: &mut Trial) -> Result<Option<Report>, String> {
    let deadline = js_sys::Date::now() + BUDGET_MS;
    loop {
        let report = trial.advance()?;
        if report.is_some() || js_sys::Date::now() >= deadline {
            return Ok(report);
        }
    }
}

/// Returns the start, in simulated milliseconds, and the description of each phase that has one.
pub(super) fn described_phases(exercise: &Exercise) -> impl Iterator<Item = (u64, &str)> {
    let mut end_ms = 0;
    exercise.phases.iter().filter_map(move |phase| {
        let start_ms = end_ms;
        end_ms += phase.duration_ms();
        Some((start_ms, phase.text.as_deref()?))
    })
}
