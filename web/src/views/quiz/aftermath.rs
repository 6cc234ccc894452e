//! What follows a locked answer in a panel: the progress of its outcome, and then the details of the verdict.

use lab_lessons::questions::{quiz::AnswerOption, reply::Kind};
use yew::prelude::*;

use super::{AnswerProps, Layout, cause::Cause, order::Order, source, verdict, watching};
use crate::{state::lab::ActiveQuestion, views::widgets::markdown::with_terms};

pub(super) fn aftermath(active: &ActiveQuestion) -> Html {
    let Ok(question) = &active.question else { return Html::default() };
    if !active.is_judged() {
        return watching::progress(active);
    }

    let answer = AnswerProps { active: active.clone(), question: question.clone(), layout: Layout::Panel };
    let explained = verdict::explained(active, question);
    let others = question.options.iter().enumerate().filter(|(index, _)| !explained.contains(index));
    let other = |(_, option): (usize, &AnswerOption)| {
        html! { <li><b>{ verdict::sentence(option) }</b>{ with_terms(&option.why, &mut Vec::new()) }</li> }
    };
    // A number's other options are misconceptions that the learner has not seen.
    let has_others = !active.is_hidden_fault()
        && !matches!(question.kind, Kind::Number | Kind::Order)
        && explained.len() < question.options.len();
    let summary = if question.kind.takes_several() { "Why, for each option" } else { "Why not the other options" };
    html! {
        <>
            if question.kind == Kind::Order { <Order ..answer /> }
            if has_others { <details class="qz-others"><summary>{ summary }</summary><ul>{ for others.map(other) }</ul></details> }
            if let Some(cause) = &active.cause {
                <details><summary>{ "Bonus: the event that decided it" }</summary><Cause key={active.name.clone()} question={cause.clone()} /></details>
            }
            { source(question) }
        </>
    }
}
