//! The tabs above a challenge's task and verdict: one for the task, and one for each round with its result.

use std::rc::Rc;

use lab_grader::{Challenge, Round, report::RoundReport};
use yew::prelude::*;

use super::{run::Status, verdict};
use crate::{
    base::icon::Glyph,
    state::challenge::outcome::{Outcome, Selection},
    views::verdict::{kind_label, round_icon},
};

/// Renders the tabs. Without an `outcome`, the rounds only show the progress of a run.
pub(super) fn tabs(
    challenge: &Challenge,
    outcome: Option<&Rc<Outcome>>,
    status: &Status,
    redraw: &Callback<()>,
) -> Html {
    let is_task = outcome.is_none_or(|outcome| !outcome.is_shown.get());
    let show_task = {
        let outcome = outcome.cloned();
        redraw.reform(move |_| outcome.iter().for_each(|outcome| outcome.is_shown.set(false)))
    };
    let rounds: Html = match outcome {
        Some(outcome) => outcome
            .report
            .rounds
            .iter()
            .enumerate()
            .map(|(index, round)| graded(outcome, index, round, redraw))
            .collect(),
        None => challenge.rounds.iter().enumerate().map(|(index, round)| pending(status, index, round)).collect(),
    };
    html! {
        <nav class="ch-tabs" aria-label="Task and rounds">
            <button aria-current={is_task.then_some("true")} onclick={show_task}>{ "Task" }</button>
            { rounds }
        </nav>
    }
}

fn graded(outcome: &Rc<Outcome>, index: usize, round: &RoundReport, redraw: &Callback<()>) -> Html {
    let selection = outcome.selection.get();
    let is_current = outcome.is_shown.get() && selection.round == index;
    let next = Selection { round: index, violation: 0, event: None, ..selection };
    let onclick = verdict::select(outcome, redraw).reform(move |_| next);
    html! {
        <button aria-current={is_current.then_some("true")} title={round.title.clone()} {onclick}>
            { round_icon(round.verdict) }<span class="ch-round">{ kind_label(&round.name) }</span>
        </button>
    }
}

fn pending(status: &Status, index: usize, round: &Round) -> Html {
    let icon = match status {
        Status::Running(verdicts) if index < verdicts.len() => round_icon(verdicts[index]),
        Status::Running(verdicts) if index == verdicts.len() => html! { <Glyph name="half" class="co-half" /> },
        _ => html! { <Glyph name="todo" class="vd-open" /> },
    };
    html! { <div title={round.title.clone()}>{ icon }<span class="ch-round">{ kind_label(&round.name) }</span></div> }
}
