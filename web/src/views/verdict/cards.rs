//! The cards of a round: the selected event with its causes, the steps, the notes and the program's output.

use lab_common::text::thousandths;
use lab_grader::report::{Report, RoundReport, Step};
use yew::prelude::*;

use super::clipped;
use crate::{state::challenge::explanation::Explanation, views::widgets::command::Command};

const MAX_NOTES: usize = 30;
const MAX_OUTPUT_BYTES: usize = 64 << 10;
const MAX_COMMAND_BYTES: usize = 4000;

/// Renders the selected event, and on request the chain of its causes.
pub(super) fn moment(
    explanation: &Explanation,
    position: usize,
    is_why_open: bool,
    toggle_why: Callback<MouseEvent>,
    seek: &Callback<usize>,
) -> Html {
    let events = &explanation.round.events;
    let Some(event) = events.get(position) else {
        return html! { <p class="dim">{ "This is the end of the round. Select an event, or rewind with the Time slider." }</p> };
    };
    let cause = |index: usize| {
        html! {
            <li><button onclick={seek.reform(move |_| index)}>
                <small>{ thousandths(events[index].at_ms) }</small><span>{ clipped(&events[index].text) }</span>
            </button></li>
        }
    };
    let causes = explanation.causes(position);
    html! {
        <>
            <p><b>{ thousandths(event.at_ms) }</b>{ " · " }{ clipped(&event.text) }</p>
            <button class="vd-why" aria-expanded={is_why_open.to_string()} onclick={toggle_why}>{ "Why?" }</button>
            if is_why_open && causes.is_empty() {
                <p class="vd-causes">{ "No earlier event of this round caused it." }</p>
            } else if is_why_open {
                <ol class="vd-causes" aria-label="Causes, latest first">{ for causes.into_iter().map(cause) }</ol>
            }
        </>
    }
}

pub(super) fn steps(explanation: &Explanation, position: usize, why: &Callback<usize>) -> Html {
    if explanation.steps.is_empty() {
        return Html::default();
    }
    let has_own_steps = explanation.violation.is_some_and(|violation| !violation.steps.is_empty());
    let step = |(number, step): (usize, &Step)| {
        let event = step.event;
        html! {
            <li aria-current={(event == position).then_some("step")}>
                <b class="vd-number">{ number }</b>
                <p><b>{ clipped(&step.text) }</b><small>{ clipped(&step.note) }</small></p>
                <button class="vd-why" aria-label={format!("Why? Step {number}")} onclick={why.reform(move |_| event)}>{ "Why?" }</button>
            </li>
        }
    };
    html! {
        <section class="vd-card vd-steps">
            <h3>{ if has_own_steps { "How it happened" } else { "The injected faults" } }</h3>
            <ol>{ for (1..).zip(&explanation.steps).map(step) }</ol>
        </section>
    }
}

pub(super) fn notes(round: &RoundReport) -> Html {
    html! {
        if !round.notes.is_empty() {
            <section class="vd-card vd-notes">
                <h3>{ "Notes" }</h3>
                <ul>{ for round.notes.iter().take(MAX_NOTES).map(|note| html! { <li>{ clipped(note) }</li> }) }</ul>
            </section>
        }
    }
}

/// Renders the end of what a program printed.
pub(crate) fn output(text: &str) -> Html {
    let text = &text[text.ceil_char_boundary(text.len().saturating_sub(MAX_OUTPUT_BYTES))..];
    html! {
        <section class="vd-card vd-output">
            <h3>{ "Program output" }</h3>
            if text.trim().is_empty() {
                <p class="dim">{ "The program printed nothing." }</p>
            } else {
                <div tabindex="0" role="group" aria-label="Program output"><pre>{ text }</pre></div>
            }
        </section>
    }
}

/// Renders the command that repeats a round of a report file.
pub(super) fn repeat(report: &Report, round: &RoundReport) -> Html {
    let Report { challenge, seed, command, options, .. } = report;
    if command.is_empty() || command.len() + options.len() > MAX_COMMAND_BYTES {
        return Html::default();
    }
    let text = match challenge == "chaos" {
        true => format!("kafka-lab chaos {options} -- {command}"),
        false => format!("kafka-lab challenge run {challenge} --seed {seed} --round {} -- {command}", round.name),
    };
    // The text that is copied must be the text that is shown.
    let text = text.replace(char::is_control, " ");
    html! {
        <section class="vd-card">
            <h3>{ "Repeat this round" }</h3>
            <Command {text} label="Copy the command that repeats this round" />
        </section>
    }
}
