//! One finding: its narrative, its repair, and the links that play both in the Sandbox.

use lab_break::{Finding, NarrativeLine, shown, text};
use lab_common::text::tenths;
use lab_settings::Reading;
use yew::prelude::*;

use super::{State, reading, replay};
use crate::{base::icon::Glyph, state::breaking::Search, views::widgets::command::Command};

pub(super) fn card(state: &State, read: &Reading, finding: &Finding) -> Html {
    let last = finding.narrative.len() - 1;
    let line = |(index, line): (usize, &NarrativeLine)| {
        let text = if index == last {
            html! { <b class="warn">{ &line.text }</b> }
        } else if line.is_action {
            html! { <b>{ &line.text }</b> }
        } else {
            html! { <span>{ &line.text }</span> }
        };
        html! { <li><time>{ tenths(line.at.as_ms()) }</time>{ text }</li> }
    };

    let replay = replay::of(finding);
    let causes = shown::causes(read, finding);
    let settings = &read.subjects[finding.subjects[0]].settings;
    html! {
        <section class="ui-card bk-case" aria-label="Finding">
            <div>
                <h2>{ "What happens" }</h2>
                if !causes.is_empty() && read.sources.len() > 1 {
                    <p class="mid">{ format!("In the {}.", shown::sources(read, &causes, &reading::places(state))) }</p>
                }
                { replay::records(&finding.harm) }
                <ol class="bk-narrative">{ for finding.narrative.iter().enumerate().map(line) }</ol>
                <p class="mid">{ shown::NAMES }</p>
                { replay::link("ui-button is-primary", &replay, html! { <><Glyph name="play" />{ "Play it in the Sandbox" }</> }) }
            </div>
            <div>
                <h2>{ "The smallest change" }</h2>
                if finding.repair.is_some() { { repair(state, read, finding) }{ replay::repaired_link("ui-button", &replay) } }
                else if state.search == Search::Running { <p class="mid">{ "The lab is looking for a change that removes this finding and adds no other." }</p> }
                else { <p class="mid">{ "The search ended before it had found one." }</p> }
            </div>
            <details class="bk-limits bk-chaos">
                <summary>{ "Try it on your program" }</summary>
                <p>{ shown::chaos_lead(finding.plan()) }</p>
                <Command text={shown::chaos(settings, Some(finding.plan()))} label="Copy the chaos command" />
            </details>
        </section>
    }
}

/// Renders the changes of `findings`, each as its old and its new text.
pub(super) fn differences(state: &State, read: &Reading, findings: &[Finding]) -> Html {
    let difference = |shown::Difference { old, new, origins }| {
        html! { <><small>{ origins.join(", ") }</small><del>{ format!("- {old}") }</del><ins>{ format!("+ {new}") }</ins></> }
    };
    html! { <div class="bk-diff">{ for shown::differences(read, findings, &reading::places(state)).into_iter().map(difference) }</div> }
}

fn repair(state: &State, read: &Reading, finding: &Finding) -> Html {
    let row = |(label, [yours, changed]): (&'static str, [String; 2])| {
        html! { <tr><th scope="row">{ label }</th><td>{ yours }</td><td>{ changed }</td></tr> }
    };

    html! {
        <>
            { differences(state, read, std::slice::from_ref(finding)) }
            <table>
                <thead><tr><th>{ "The same faults" }</th><th>{ "Yours" }</th><th>{ "Changed" }</th></tr></thead>
                <tbody>{ for text::comparison(finding).into_iter().map(row) }</tbody>
            </table>
            <p class="mid">{ for text::repair_notes(&state.report, finding).into_iter().map(|it| it + " ") }{ shown::times(read, finding) }</p>
        </>
    }
}
