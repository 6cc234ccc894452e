//! The page of one exercise: its brief, the form for a design, and the result of the last run.

use std::{cell::RefCell, collections::BTreeMap, rc::Rc};

use lab_lessons::design::{Choice, Exercise, Listing, Report};
use yew::prelude::*;

use super::{
    report::{Results, model_answer},
    run::{Run, described_phases},
};
use crate::{lesson::filled, quiz::interview::use_heading};

thread_local! {
    /// The learner's selections and last result for each system-design exercise, by exercise name. They are kept
    /// outside the component, so that they survive when the learner opens a run in the Sandbox and returns.
    static ATTEMPTS: RefCell<BTreeMap<&'static str, Attempt>> = RefCell::default();
}

/// The result of simulating the learner's design: a report of which requirements held, or the reason why the simulation
/// could not run.
type RunResult = Result<Rc<Report>, String>;

/// The learner's work on one system-design exercise: the options selected so far, and the result of the last
/// simulation.
#[derive(Clone, Default, PartialEq)]
struct Attempt {
    /// The learner's selections. An exercise consists of design decisions, each with several options. This maps a
    /// decision's index to the index of its selected option, and omits decisions not made yet.
    selected: BTreeMap<usize, usize>,
    /// The design that was simulated last, as the index of the selected option for each design decision, and the result
    /// of that simulation.
    last_run: Option<(Vec<usize>, RunResult)>,
}

#[derive(Properties, PartialEq)]
pub(super) struct WorkbenchProps {
    pub listing: Listing,
    pub exercise: Rc<Exercise>,
}

#[component]
pub(super) fn Workbench(WorkbenchProps { listing, exercise }: &WorkbenchProps) -> Html {
    let (heading, name) = (use_heading(), listing.name);
    let attempt = use_state(|| ATTEMPTS.with_borrow(|attempts| attempts.get(name).cloned().unwrap_or_default()));
    use_effect_with((*attempt).clone(), move |attempt| {
        ATTEMPTS.with_borrow_mut(|attempts| attempts.insert(name, attempt.clone()));
    });
    let (is_running, run_count) = (use_state(|| false), use_state(|| 0));
    let design: Vec<usize> = attempt.selected.values().copied().collect();
    let onsubmit = {
        let is_running = is_running.setter();
        move |event: SubmitEvent| {
            event.prevent_default();
            is_running.set(true);
        }
    };
    let on_end = {
        let (attempt, design, is_running, run_count) =
            (attempt.clone(), design.clone(), is_running.setter(), run_count.clone());
        move |result: Result<Report, String>| {
            attempt.set(Attempt { last_run: Some((design.clone(), result.map(Rc::new))), ..(*attempt).clone() });
            run_count.set(*run_count + 1);
            is_running.set(false);
        }
    };
    let choices = exercise.choices.iter().enumerate().map(|(index, it)| choice(index, it, &attempt, *is_running));
    html! {
        <div class="sd-desk">
            <article class="ui-card iv-card sd-brief">
                <a class="ui-label" href="#design">{ "System design" }</a>
                <h1 ref={heading} tabindex="-1" class="is-long">{ listing.title }</h1>
                { brief(exercise) }
            </article>
            <form class="ui-card iv-card sd-form" aria-labelledby="sd-form" {onsubmit}>
                <h2 id="sd-form">{ "Your design" }</h2>
                <div>{ for choices }</div>
                <footer class="iv-footer">
                    if *is_running {
                        <Run exercise={exercise.clone()} design={design.clone()} {on_end} />
                    } else {
                        <div class="iv-note">{ format!("{} of {} choices made", design.len(), exercise.choices.len()) }</div>
                    }
                    <button class="ui-button is-primary" aria-disabled={is_running.to_string()}>{ "Run the design" }</button>
                </footer>
            </form>
            if let Some((ran, result)) = &attempt.last_run {
                <Results exercise={exercise.clone()} result={result.clone()} is_stale={*ran != design} run_count={*run_count} />
            }
            { model_answer(exercise) }
        </div>
    }
}

fn brief(exercise: &Exercise) -> Html {
    html! {
        <>
            { for exercise.brief.iter().map(|text| html! { <p>{ filled(text) }</p> }) }
            <h2>{ "Requirements" }</h2>
            <ol>{ for exercise.requirements.iter().map(|it| html! { <li>{ filled(&it.text) }</li> }) }</ol>
            <h2>{ "What happens during the run" }</h2>
            <ul>{ for described_phases(exercise).map(|(ms, text)| html! { <li><b>{ format!("{} s", ms / 1000) }</b><span>{ filled(text) }</span></li> }) }</ul>
            <p class="iv-note">{ filled(&exercise.simplified) }</p>
        </>
    }
}

/// Renders one design decision of the exercise, `choice`, as a group of radio buttons. `index` is its position in the
/// exercise. Selecting an option stores it in `attempt`.
fn choice(index: usize, choice: &Choice, attempt: &UseStateHandle<Attempt>, disabled: bool) -> Html {
    let options = choice.options.iter().enumerate().map(|(option, alternative)| {
        let (checked, attempt) = (attempt.selected.get(&index) == Some(&option), attempt.clone());
        let onchange = move |_: Event| {
            let mut changed = (*attempt).clone();
            changed.selected.insert(index, option);
            attempt.set(changed);
        };
        html! {
            <label>
                <input type="radio" name={format!("choice-{index}")} required=true {checked} {onchange} />
                <span>{ filled(&alternative.label) }</span>
            </label>
        }
    });
    html! { <fieldset {disabled}><legend>{ filled(&choice.title) }</legend><div class="iv-choices">{ for options }</div></fieldset> }
}
