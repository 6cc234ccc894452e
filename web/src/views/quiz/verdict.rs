//! The verdict on an answer: by itself in a panel or a directed step, or above the explained options of a lesson.

use lab_lessons::questions::{
    quiz::{AnswerOption, Question},
    reply::{Kind, Reply},
};
use yew::prelude::*;

use super::AnswerProps;
use crate::{
    state::lab::ActiveQuestion,
    views::widgets::markdown::{formatted, with_terms},
};

/// A real cluster's timing can give a result that the lesson did not foresee.
const UNFORESEEN: &str = "None of the options happened on this cluster.";

/// Renders what a directed step announces about its prediction.
pub(crate) fn step_status(active: &ActiveQuestion) -> Html {
    match (&active.question, active.choice().filter(|_| active.is_judged())) {
        (Ok(question), Some(_)) if !has_key(question) => UNFORESEEN.into(),
        (_, Some(chosen)) => reply(active.is_right(), &chosen.why),
        (_, None) => Html::default(),
    }
}

/// Renders a panel's question. The sentence that asks is its heading, and the others are its context.
pub(super) fn stem(question: &Question) -> Html {
    let (context, asking) = question.split_stem();
    let known = &mut Vec::new();
    html! {
        <>
            if !context.is_empty() { <span class="qz-context">{ with_terms(&context, known) }</span>{ " " } }
            <b class="qz-asking">{ with_terms(asking, known) }</b>
        </>
    }
}

/// Renders what a panel announces about the answer: each mistake with its reason, and the key.
pub(super) fn panel_status(active: &ActiveQuestion, question: &Question) -> Html {
    if active.is_open() {
        let again = active.miss.as_ref().map(|miss| format!("{} Look again: you have one more try.", miss.why));
        return again.map(|again| reply(false, &again)).unwrap_or_default();
    }
    if !active.is_judged() {
        return html! { <><b>{ "Your answer: " }</b>{ formatted(&active.draft.text(question).unwrap_or_default()) }</> };
    }
    if !has_key(question) {
        return UNFORESEEN.into();
    }

    let is_right = active.is_right();
    let options = Vec::from_iter(explained(active, question).into_iter().map(|index| &question.options[index]));
    let labelled = |label: &str, option: &AnswerOption| {
        html! { <span><b class={if option.right { "is-good" } else { "is-bad" }}>{ label }{ sentence(option) }</b>{ with_terms(&option.why, &mut Vec::new()) }</span> }
    };
    match question.kind {
        Kind::Order => reply(is_right, "The events happened in this order."),
        Kind::Many | Kind::Words if is_right => {
            let keys = question.options.iter().filter(|option| option.right);
            html! { <>{ reply(true, "") }{ for keys.map(|key| labelled("", key)) }</> }
        }
        Kind::Many | Kind::Words => {
            let mistake =
                |option: &AnswerOption| labelled(if option.right { "You missed: " } else { "Incorrect: " }, option);
            html! { <>{ reply(false, "") }{ for options.into_iter().map(mistake) }</> }
        }
        Kind::One | Kind::Stage | Kind::Number => {
            let mistake = options.iter().find(|option| !option.right);
            let given = mistake.map(|option| option.text.clone()).or_else(|| active.draft.text(question));
            let given = format!("Not quite. You said: {}. ", given.unwrap_or_default().trim_end_matches('.'));
            let key = options.iter().find(|option| option.right);
            html! {
                <>
                    if !is_right { <span><b class="is-bad">{ formatted(&given) }</b>{ with_terms(mistake.map_or("", |option| &option.why), &mut Vec::new()) }</span> }
                    if let Some(key) = key { { labelled(if is_right { "Correct: " } else { "The answer: " }, key) } }
                </>
            }
        }
    }
}

/// Returns the indexes of the options whose reasons a panel's verdict gives.
pub(super) fn explained(active: &ActiveQuestion, question: &Question) -> Vec<usize> {
    let reply = active.draft.reply(question.kind);
    let is_explained = |(index, option): &(usize, &AnswerOption)| match &reply {
        Some(Reply::Number(typed)) => option.right || option.number == Some(*typed),
        Some(Reply::Options(chosen)) if question.kind.takes_several() => option.right != chosen.contains(index),
        Some(Reply::Options(chosen)) => option.right || chosen.contains(index),
        None => false,
    };
    question.options.iter().enumerate().filter(is_explained).map(|(index, _)| index).collect()
}

/// Renders an option's text as a sentence that its reason can follow.
pub(super) fn sentence(option: &AnswerOption) -> Html {
    html! { <>{ formatted(option.text.trim_end_matches('.')) }{ ". " }</> }
}

fn has_key(question: &Question) -> bool {
    question.options.iter().any(|option| option.right)
}

fn reply(is_right: bool, why: &str) -> Html {
    html! { <span><b class={if is_right { "is-good" } else { "is-bad" }}>{ word(is_right) }</b>{ " " }{ formatted(why) }</span> }
}

fn word(is_right: bool) -> &'static str {
    if is_right { "Correct." } else { "Not quite." }
}

/// Renders whether the answer to a lesson's question was correct, and where the correct answer comes from.
pub(super) fn heading(AnswerProps { active, question, .. }: &AnswerProps) -> Html {
    let nothing_done = active.instead.is_none() && question.reveal.actions.is_empty() && question.reveal.then_ms == 0;
    let says = match (active.is_right(), active.instead.is_some()) {
        // Each option has its reason.
        _ if question.source.is_some() => "",
        _ if nothing_done => "The cluster's current state shows the answer.",
        (true, _) if question.kind == Kind::Words => "You covered every point.",
        (false, _) if question.kind == Kind::Words => "Compare your points with those below.",
        (_, false) if active.watch.is_none() => "Press Show me to watch this case.",
        (true, false) => "The simulation confirms your answer.",
        (false, false) => "The simulation shows the correct answer.",
        (true, true) => "The simulated cluster did the same.",
        (false, true) => "The simulated cluster had a different outcome. Read why below, or watch it.",
    };
    let is_part = match active.draft.reply(question.kind) {
        Some(Reply::Options(chosen)) if question.kind != Kind::Order && !active.is_right() => {
            !chosen.is_empty() && chosen.iter().all(|&i| question.options[i].right)
        }
        _ => false,
    };
    let partly = if is_part { "Your selections are correct, but you missed at least one. " } else { "" };

    let class = classes!("result", if active.is_right() { "right" } else { "wrong" });
    html! {
        <>
            <p {class} role="status" tabindex={nothing_done.then_some("-1")}><b>{ word(active.is_right()) }</b>{ " " }{ partly }{ says }</p>
            if let Some(instead) = &active.instead {
                <a class="btn main" href={instead.link.clone()} target="_blank">{ "Watch it in the simulator" }</a>
            }
        </>
    }
}
