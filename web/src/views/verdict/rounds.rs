//! The list of a report's rounds, each with its verdict.

use lab_grader::report::{RoundReport, Verdict, Violation};
use yew::prelude::*;

use super::{VerdictProps, clipped, kind_label};
use crate::{base::icon::Glyph, state::challenge::outcome::Selection};

const MAX_VIOLATIONS: usize = 20;

pub(crate) fn round_icon(verdict: Verdict) -> Html {
    let (glyph, class, name) = match verdict {
        Verdict::Passed => ("done", "vd-passed", "Passed: "),
        Verdict::Failed => ("fail", "vd-failed", "Failed: "),
        Verdict::Inconclusive => ("info", "vd-open", "Inconclusive: "),
    };
    html! { <><Glyph name={glyph} class={class} /><span class="hide">{ name }</span></> }
}

#[component]
pub(crate) fn Rounds(props: &VerdictProps) -> Html {
    let selection = props.selection;
    let row = |(index, round): (usize, &RoundReport)| {
        let onclick =
            props.on_select.reform(move |_| Selection { round: index, violation: 0, event: None, ..selection });
        html! {
            <li class={(round.verdict == Verdict::Failed).then_some("is-failed")}>
                <button class="vd-row" aria-current={(index == selection.round).then_some("true")} {onclick}>
                    { round_icon(round.verdict) }
                    <span class="vd-title">{ clipped(if round.title.is_empty() { &round.name } else { &round.title }) }</span>
                    <small>{ clipped(&round.summary) }</small>
                    <Glyph name="right" class="vd-more" />
                </button>
            </li>
        }
    };
    html! { <ul class="vd-rounds" aria-label="Rounds">{ for props.outcome.report.rounds.iter().enumerate().map(row) }</ul> }
}

/// Renders the choice between the violations of the selected round, if it has several.
pub(super) fn violations(props: &VerdictProps) -> Html {
    let selection = props.selection;
    let violations = &props.outcome.round().violations;
    let choice = |(index, violation): (usize, &Violation)| {
        let is_pressed = index == selection.violation;
        let record = violation.record.as_deref().map(|name| format!(": {}", clipped(name)));
        let onclick = props.on_select.reform(move |_| Selection { violation: index, event: None, ..selection });
        html! { <button aria-pressed={is_pressed.to_string()} {onclick}>{ kind_label(&violation.kind) }{ record }</button> }
    };
    html! {
        if violations.len() > 1 {
            <div class="vd-kinds" role="group" aria-label="Violations">{ for violations.iter().take(MAX_VIOLATIONS).enumerate().map(choice) }</div>
        }
    }
}
