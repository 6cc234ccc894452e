//! The result of running a design, requirement by requirement, and the exercise's model answer.

use std::rc::Rc;

use lab_lessons::interview::design::{Choice, Exercise, Report, Requirement, Verdict};
use web_sys::HtmlElement;
use yew::prelude::*;

use super::failure;
use crate::{base::icon::Glyph, views::widgets::text::filled};

#[derive(Properties, PartialEq)]
pub(super) struct ResultsProps {
    pub exercise: Rc<Exercise>,
    pub result: Result<Rc<Report>, String>,
    /// Whether the learner has changed their selected options since the simulation that produced this result.
    pub is_stale: bool,
    /// The number of times that the learner has simulated a design since the page opened. Whenever it increases, the
    /// result's heading gets the keyboard focus.
    pub run_count: usize,
    /// Called when the learner leaves the results to change their design.
    pub on_change: Callback<()>,
}

#[component]
pub(super) fn Results(ResultsProps { exercise, result, is_stale, run_count, on_change }: &ResultsProps) -> Html {
    let (section, heading) = (use_node_ref(), use_node_ref());
    use_effect_with((*run_count, section.clone(), heading.clone()), |(run_count, section, heading)| {
        if let (1.., Some(section), Some(heading)) =
            (run_count, section.cast::<HtmlElement>(), heading.cast::<HtmlElement>())
        {
            let _ = heading.focus();
            section.scroll_into_view();
        }
    });
    let title = result.as_ref().map_or("The design could not be run".into(), |report| {
        let held = report.verdicts.iter().filter(|verdict| verdict.has_held).count();
        format!("{held} of {} requirements held", report.verdicts.len())
    });
    html! {
        <section ref={section} class="ui-card iv-card sd-results" aria-label="Result">
            <header>
                <h2 ref={heading} tabindex="-1">{ title }</h2>
                if let Ok(report) = result { { sandbox_link(exercise, report) } }
            </header>
            if *is_stale { <p class="iv-change">{ "You have changed the design since this run. Run it again to update the result." }</p> }
            { match result {
                Ok(report) => html! { <ol>{ for exercise.requirements.iter().zip(&report.verdicts).map(row) }</ol> },
                Err(why) => html! { <p>{ format!("Details: {why}") }</p> },
            } }
            <footer class="iv-footer"><button class="ui-button" onclick={on_change.reform(drop)}>{ "Change the design" }</button></footer>
        </section>
    }
}

fn sandbox_link(exercise: &Rc<Exercise>, report: &Rc<Report>) -> Html {
    let address = format!("s={}", report.session.to_link());
    let href = format!("#{address}");
    let exercise = Rc::clone(exercise);
    let report = Rc::clone(report);
    let onclick = move |_| failure::remember(&address, &exercise, &report);
    html! { <a class="ui-button" {href} {onclick}><Glyph name="play" />{ "Open this run in the Sandbox" }</a> }
}

fn row((requirement, verdict): (&Requirement, &Verdict)) -> Html {
    let (class, glyph, word) =
        if verdict.has_held { ("is-held", "check", "Held") } else { ("is-failed", "x", "Failed") };
    html! {
        <li {class}>
            <span class="sd-verdict"><Glyph name={glyph} />{ word }</span>
            <h3>{ filled(&requirement.text) }</h3>
            <p class="sd-measured">{ filled(&requirement.measure) }{ ": " }<b>{ verdict.measured.as_deref().unwrap_or("never") }</b></p>
            <div class="sd-why">
                { for verdict.causes.iter().map(|text| html! { <p class="sd-cause">{ filled(text) }</p> }) }
                <p>{ filled(&requirement.why) }</p>
            </div>
        </li>
    }
}

/// Renders a system-design exercise's model answer in a collapsed section: the recommended option for each design
/// decision, and the explanation.
pub(super) fn model_answer(exercise: &Exercise) -> Html {
    let selected = |(choice, option): (&Choice, usize)| {
        html! { <div><dt>{ filled(&choice.title) }</dt><dd>{ filled(&choice.options[option].label) }</dd></div> }
    };
    html! {
        <details class="ui-card iv-card sd-answer">
            <summary>{ "Model answer" }</summary>
            <div>
                <dl>{ for exercise.choices.iter().zip(exercise.reference()).map(selected) }</dl>
                <div class="iv-model">{ for exercise.answer.iter().map(|text| html! { <p>{ filled(text) }</p> }) }</div>
            </div>
        </details>
    }
}
