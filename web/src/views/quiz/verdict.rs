//! The verdict on an answer: above the explained options, or by itself in a compact layout.

use lab_lessons::Kind;
use yew::prelude::*;

use super::{AnswerProps, Layout};
use crate::{
    state::{context::use_lab, lab::ActiveQuestion},
    views::widgets::markdown::formatted,
};

/// Renders what a compact layout announces about the answer. The strip hides its form once that is locked, so its
/// status repeats the question and names the right option.
pub(crate) fn status(active: &ActiveQuestion, layout: Layout) -> Html {
    let Ok(question) = &active.question else { return Html::default() };
    let reply = |is_right: bool, why: &str| html! { <span><b class={if is_right { "is-good" } else { "is-bad" }}>{ word(is_right) }</b>{ " " }{ formatted(why) }</span> };
    if active.is_open() {
        let again = active.miss.as_ref().map(|miss| format!("{} Look again: you have one more try.", miss.why));
        return again.map(|again| reply(false, &again)).unwrap_or_default();
    }

    let Some(chosen) = active.choice() else { return Html::default() };
    let is_strip = layout == Layout::Strip;
    let is_right = active.is_right();
    let content = match question.options.iter().find(|option| option.right) {
        _ if !active.is_judged() => html! { if is_strip { <b>{ "Your answer: " }</b>{ formatted(&chosen.text) } } },
        // A real cluster's timing can give a result that the lesson did not foresee.
        None => "None of the options happened on this cluster.".into(),
        Some(right) if is_strip => html! {
            <>
                if !is_right { { reply(false, &chosen.why) } }
                <span><b class="is-good">{ if is_right { "Correct: " } else { "The answer: " } }{ formatted(right.text.trim_end_matches('.')) }{ ". " }</b>{ formatted(&right.why) }</span>
            </>
        },
        Some(_) => reply(is_right, &chosen.why),
    };
    html! { <>if is_strip { <span class="qz-stem">{ formatted(&question.stem) }</span> }{ content }</> }
}

fn word(is_right: bool) -> &'static str {
    if is_right { "Correct." } else { "Not quite." }
}

/// Renders whether a submitted quiz answer was correct, and where the correct answer comes from. Adds a button to watch
/// the outcome, if it can be simulated.
///
/// `next` marks where the keyboard focus goes: the button, or else the result text.
pub(super) fn heading(answer: &AnswerProps, next: NodeRef) -> Html {
    let AnswerProps { active, question, layout } = answer;
    let is_framed = layout.is_in_lesson();
    let nothing_done = active.instead.is_none() && question.reveal.actions.is_empty() && question.reveal.then_ms == 0;
    let says = match (active.is_right(), active.instead.is_some()) {
        // Each option has its reason.
        _ if question.source.is_some() => "",
        _ if nothing_done => "The cluster's current state shows the answer.",
        (true, _) if question.kind == Kind::Words => "You covered every point.",
        (false, _) if question.kind == Kind::Words => "Compare your points with those below.",
        (_, false) if is_framed && active.watch.is_none() => "Press Show me to watch this case.",
        (true, false) => "The simulation confirms your answer.",
        (false, false) => "The simulation had a different outcome.",
        (true, true) => "The simulated cluster did the same.",
        (false, true) => "The simulated cluster had a different outcome. Read why below, or watch it.",
    };
    let class = classes!("result", if active.is_right() { "right" } else { "wrong" });
    let word = word(active.is_right());
    let is_part = match active.draft.reply(question.kind) {
        Some(lab_lessons::Reply::Options(chosen)) if question.kind != Kind::Order && !active.is_right() => {
            !chosen.is_empty() && chosen.iter().all(|&i| question.options[i].right)
        }
        _ => false,
    };
    let partly = if is_part { "Your selections are correct, but you missed at least one. " } else { "" };
    // The explanations can push the right option out of view.
    let names_answer = !is_framed && !active.is_right() && matches!(question.kind, Kind::One | Kind::Stage);
    let right = question.options.iter().find(|option| names_answer && option.right);
    let right = right.map(|option| formatted(&format!(" **The answer:** {}", option.text)));
    // The verdict takes the focus if no button follows it.
    let (stop, focus) = if nothing_done { (Some("-1"), next.clone()) } else { (None, NodeRef::default()) };
    let feedback = html! { <p {class} role="status" tabindex={stop} ref={focus}><b>{ word }</b>{ " " }{ partly }{ says }{ right }</p> };
    match &active.instead {
        Some(instead) => {
            html! { <>{ feedback }<a class="btn main" href={instead.link.clone()} target="_blank" ref={next}>{ "Watch it in the simulator" }</a></> }
        }
        // A lesson has its button in the action bar.
        None if nothing_done || is_framed => feedback,
        None => html! { <>{ feedback }<ShowMe button={next} /></> },
    }
}

#[derive(Properties, PartialEq)]
struct ShowMeProps {
    button: NodeRef,
}

#[component]
fn ShowMe(props: &ShowMeProps) -> Html {
    let lab = use_lab();
    let onclick = Callback::from(move |_: MouseEvent| lab.show_me());
    html! { <button type="button" class="btn main" {onclick} ref={props.button.clone()}>{ "Show me" }</button> }
}
