//! Single-choice and multiple-choice options.

use lab_lessons::questions::{quiz::AnswerOption, reply::Kind};
use yew::prelude::*;

use super::{AnswerProps, Layout};
use crate::{
    base::{handlers::handler, icon::Glyph},
    state::{
        context::{sends, use_lab},
        lab::{Phase, QuestionCommand},
    },
    views::widgets::markdown::formatted,
};

/// A step's options up to this length stand side by side.
const SHORT_LETTERS: usize = 9;
/// Options of up to this length together also leave space for the remarks on them.
const TERSE_LETTERS: usize = 8;

#[component]
pub(super) fn Choices(props: &AnswerProps) -> Html {
    let lab = use_lab();
    let AnswerProps { active, question, layout } = props;
    let several = question.kind.takes_several();
    let is_compact = layout.is_compact();
    let options = question.options.iter().enumerate().map(|(i, option)| {
        let chosen = active.draft.chosen.contains(&i);
        // The input is rendered from the state, so that the two always agree.
        let onchange = sends(&lab, QuestionCommand::Choose { option: i, is_multiple: several });
        // The right arrow leads on everywhere else, so on a chosen option it must not choose the next one.
        let onkeydown = handler(&lab, move |lab, event: KeyboardEvent| {
            if event.key() == "ArrowRight" && chosen && !several {
                event.prevent_default();
                lab.send(QuestionCommand::LockIn);
            }
        });
        let (class, compact_class, remark) = match (active.phase, option.right, chosen) {
            (Phase::Judged, true, _) => ("option happened", "is-right", "What happened"),
            (Phase::Judged, false, true) => ("option missed", "is-wrong", "You"),
            (Phase::Open, _, true) => ("option", "is-chosen", ""),
            (Phase::Open, _, false) => ("option", "", ""),
            (_, _, true) => ("option", "is-chosen", "Your prediction"),
            (_, _, false) => ("option", "is-other", ""),
        };
        html! {
            <label key={option.name.clone() + &option.text} class={if is_compact { compact_class } else { class }}>
                <input type={if several { "checkbox" } else { "radio" }} name="answer" checked={chosen} disabled={!active.is_open()} {onchange} {onkeydown} />
                if is_compact && active.is_judged() && option.right { <Glyph name="done" /> }
                <span class="what">{ formatted(&option.text) }</span>
                if is_compact && !remark.is_empty() { <small>{ remark }</small> }
                if !is_compact && active.is_judged() { { reason(option, verdict_label(question.kind, option.right, chosen, active.watch.is_some())) } }
            </label>
        }
    });
    let options: Html = options.collect();

    let lengths = || question.options.iter().map(|option| option.text.chars().count());
    let is_short = *layout == Layout::Step && lengths().all(|length| length <= SHORT_LETTERS);
    let is_terse = lengths().sum::<usize>() <= TERSE_LETTERS;
    html! {
        <>
            if question.kind == Kind::Many { <p class="small dim">{ "Select all that apply." }</p> }
            if is_compact {
                <div class={classes!("dr-options", is_short.then_some("is-short"), is_terse.then_some("is-terse"))}>{ options }</div>
            } else { { options } }
        </>
    }
}

/// Returns the label for an option once the answer is submitted, such as "Your answer". It is empty if the option is
/// neither `right` nor `chosen`. `is_shown` means that the correct answer came from a simulation.
fn verdict_label(kind: Kind, right: bool, chosen: bool, is_shown: bool) -> &'static str {
    match (right, chosen) {
        (true, false) if kind.takes_several() => "Correct, but you did not select it",
        (true, _) if kind.takes_several() => "Correct answer",
        (true, _) if is_shown => "This is what happened",
        (true, _) => "Correct answer",
        (false, true) if kind.takes_several() => "Incorrect",
        (false, true) => "Your answer",
        (false, false) => "",
    }
}

/// Renders the feedback below an answer option after submission: a short label, followed by the option's explanation.
/// `feedback` is the label's text, such as "Correct answer".
pub(super) fn reason(option: &AnswerOption, feedback: &str) -> Html {
    html! { <><span class="verdict">{ feedback.to_owned() }</span><span class="because">{ formatted(&option.why) }</span></> }
}
