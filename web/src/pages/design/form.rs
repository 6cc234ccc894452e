//! The page of one exercise: its brief, the form for a design, and the result of the last run.

use std::{cell::RefCell, rc::Rc};

use lab_common::sorted::SortedMap;
use lab_lessons::interview::design::{Choice, Exercise, Listing, Report};
use yew::prelude::*;

use super::{
    report::{Results, model_answer},
    run::{Run, described_phases},
    selection::{self, Selection},
};
use crate::{
    base::{
        dom,
        handlers::{edit, on_submit},
        hooks::use_heading,
    },
    views::widgets::text::filled,
};

thread_local! {
    /// The learner's last result for each system-design exercise, by exercise name. It is kept outside the UI
    /// component, so that it survives a visit to another page.
    static LAST_RUNS: RefCell<SortedMap<&'static str, LastRun>> = RefCell::default();
}

/// The learner's last simulated design, and its result. The design is the index of the option chosen for each decision.
/// The result reports which requirements held, or says why the simulation could not run.
type LastRun = (Vec<usize>, Result<Rc<Report>, String>);

#[derive(Properties, PartialEq)]
pub(super) struct WorkbenchProps {
    pub listing: Listing,
    pub exercise: Rc<Exercise>,
}

#[component]
pub(super) fn Workbench(WorkbenchProps { listing, exercise }: &WorkbenchProps) -> Html {
    let (heading, form, name) = (use_heading(), use_node_ref(), listing.name);
    let selected = use_state(|| selection::load(name, exercise));
    use_effect_with((exercise.clone(), (*selected).clone()), move |(exercise, selected)| {
        selection::save(name, exercise, selected);
    });
    let design: Vec<usize> = selected.values().copied().collect();
    // A run is deterministic, so repeating it restores the result that a reload has dropped.
    let is_running =
        use_state(|| selection::was_run(name, &design) && LAST_RUNS.with_borrow(|runs| runs.get(name).is_none()));
    let run_count = use_state(|| 0);
    let onsubmit = on_submit(&is_running, |is_running| is_running.set(true));
    let on_end = {
        let (design, is_running, run_count) = (design.clone(), is_running.setter(), run_count.clone());
        move |result: Result<Report, String>| {
            LAST_RUNS.with_borrow_mut(|runs| runs.insert(name, (design.clone(), result.map(Rc::new))));
            selection::save_run(name, &design);
            run_count.set(*run_count + 1);
            is_running.set(false);
        }
    };
    let choices = exercise.choices.iter().enumerate().map(|(index, it)| choice(index, it, &selected, *is_running));
    html! {
        <div class="sd-desk">
            <article class="ui-card iv-card sd-brief">
                <a class="ui-label" href="#design">{ "System design" }</a>
                <h1 ref={heading} tabindex="-1" class="is-long">{ listing.title }</h1>
                { brief(exercise) }
            </article>
            <form ref={&form} class="ui-card iv-card sd-form" aria-labelledby="sd-form" tabindex="-1" {onsubmit}>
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
            if let Some((ran, result)) = LAST_RUNS.with_borrow(|runs| runs.get(name).cloned()) {
                <Results exercise={exercise.clone()} {result} is_stale={ran != design} run_count={*run_count} on_change={move |()| dom::jump_to(&form)} />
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
/// exercise. Selecting an option stores it in `selected`.
fn choice(index: usize, choice: &Choice, selected: &UseStateHandle<Selection>, disabled: bool) -> Html {
    let options = choice.options.iter().enumerate().map(|(option, alternative)| {
        let checked = selected.get(&index) == Some(&option);
        let onchange = edit(selected, move |selected, _| {
            selected.insert(index, option);
        });
        html! {
            <label>
                <input type="radio" name={format!("choice-{index}")} required=true {checked} {onchange} />
                <span>{ filled(&alternative.label) }</span>
            </label>
        }
    });
    html! { <fieldset {disabled}><legend>{ filled(&choice.title) }</legend><div class="iv-choices">{ for options }</div></fieldset> }
}
