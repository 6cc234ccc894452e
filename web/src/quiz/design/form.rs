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
    /// The learner's work on each exercise, by name. It is kept while they look at a run in the Sandbox.
    static ATTEMPTS: RefCell<BTreeMap<&'static str, Attempt>> = RefCell::default();
}

/// The report of a simulated design, or the reason why it could not run.
type RunResult = Result<Rc<Report>, String>;

/// The learner's work on one exercise.
#[derive(Clone, Default, PartialEq)]
struct Attempt {
    /// Maps the index of each choice that the learner has made to the index of the selected option.
    selected: BTreeMap<usize, usize>,
    /// The design that ran last, and its result.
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

/// Renders the choice with the given `index` as a group of radio buttons.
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
