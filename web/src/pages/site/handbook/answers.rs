//! The list of interview questions, and the sheet of one model answer.

use lab_lessons::{
    course,
    interview::{answers::Answer, coverage::InterviewQuestion},
};
use yew::prelude::*;

use super::{
    answer_address, module_address,
    sheet::{Sheet, citations, steps, unavailable},
};
use crate::{state::library::use_answers, views::widgets::text::filled};

#[derive(Properties, PartialEq)]
pub(super) struct AnswerListProps {
    pub is_unknown: bool,
}

#[component]
pub(super) fn AnswerList(props: &AnswerListProps) -> Html {
    let answers = use_answers();
    let link =
        |answer: &Answer| html! { <li><a href={answer_address(&answer.id)}>{ filled(&answer.question) }</a></li> };
    let section = |module: course::Module| {
        let questions = answers.unwrap_or_default().iter().filter(|answer| answer.module == module.name);
        html! { <section class="hb-section"><h2>{ &module.name }</h2><ul class="hb-questions">{ for questions.map(link) }</ul></section> }
    };
    let content = match answers {
        Some([_, ..]) => course::modules().into_iter().map(section).collect(),
        _ => unavailable("the model answers", answers.is_none()),
    };
    html! {
        <Sheet title="Model answers" is_unknown={props.is_unknown}>
            <p class="hb-lead">{ "Common interview questions. Answer one aloud, then open it to compare." }</p>
            { content }
        </Sheet>
    }
}

#[derive(Properties, PartialEq)]
pub(super) struct AnswerPageProps {
    pub question: InterviewQuestion,
}

#[component]
pub(super) fn AnswerPage(props: &AnswerPageProps) -> Html {
    let answers = use_answers();
    let answer = answers.unwrap_or_default().iter().find(|answer| answer.id == props.question.id);
    html! {
        <div class="hb-answer">
            <Sheet title={props.question.text} context="Model answer">
                { answer.map_or_else(|| unavailable("the model answer", answers.is_none()), details) }
            </Sheet>
        </div>
    }
}

fn details(answer: &Answer) -> Html {
    let pair = |title: &str, first: Html, second: &str| {
        html! {
            <section class="hb-section"><h2>{ title }</h2><dl class="hb-answers"><div><dt>{ first }</dt><dd>{ filled(second) }</dd></div></dl></section>
        }
    };
    html! {
        <>
            <p class="hb-lead">{ filled(&answer.model) }</p>
            <section class="hb-section">
                <h2>{ "Key points" }</h2>
                <ul class="hb-points">{ for answer.points.iter().map(|point| html! { <li>{ filled(&point.text) }</li> }) }</ul>
            </section>
            { pair("Likely follow-up", filled(&answer.follow_up.question), &answer.follow_up.answer) }
            { pair("Common wrong answer", html! { <q>{ filled(&answer.mistake.claim) }</q> }, &answer.mistake.correction) }
            { steps(std::slice::from_ref(&answer.link)) }
            { citations(&answer.citations) }
            <p class="hb-see"><span>{ "Revise the module:" }</span><a href={module_address(&answer.module)}>{ &answer.module }</a></p>
        </>
    }
}
