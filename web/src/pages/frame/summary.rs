//! The last card of a lesson: the takeaway, the what-if comparison, and further reading.

use std::rc::Rc;

use yew::prelude::*;

use super::{
    exercise::{self, ExerciseNote},
    prose::Prose,
    what_if::WhatIfTable,
};
use crate::{
    base::icon::Glyph,
    state::{context::use_lab, lab::CourseView},
    views::quiz::{QuestionForm, Questions},
};

#[derive(Properties, PartialEq)]
pub(super) struct SummaryProps {
    pub course: Rc<CourseView>,
    pub watching: Option<usize>,
}

#[component]
pub(super) fn Summary(props: &SummaryProps) -> Html {
    let (lab, course) = (use_lab(), &props.course);
    let Some(lesson) = lab.lesson() else { return Html::default() };
    if !course.passed {
        return html! { <><h2>{ "Not finished yet" }</h2><p>{ "This run has missed a goal. Go back and replay a step, or restart the lesson." }</p></> };
    }
    let (words, mut prose) = (&lesson.words, Prose::new(&course.variables, None));
    let key = lesson.steps.last().map(|step| format!("step.{}", step.name)).unwrap_or_default();
    let ending = if lesson.has_scenes() { "takeaway" } else { "done" };
    let takeaway = words
        .paragraphs(ending)
        .iter()
        .map(|text| crate::views::widgets::text::filled(&course.variables.fill_known_sentences(text)));
    let (has_exercise, can_go_live) = (exercise::of(&lesson.name).is_some(), lesson.native && !lab.is_live());
    let notes = html! {
        <>
            if words.has("simplified") {
                <details><summary>{ words.heading("simplified") }</summary>{ prose.paragraphs(words.paragraphs("simplified")) }</details>
            }
            if has_exercise || can_go_live || words.has("for-real") {
                <details><summary>{ exercise::TITLE }</summary>
                    if has_exercise { <ExerciseNote /> } else { { prose.paragraphs(words.paragraphs("for-real")) } }
                    if can_go_live { <p><a href={format!("#live&lesson={}", lesson.name)}>{ "Take this lesson on the running cluster" }</a></p> }
                </details>
            }
        </>
    };
    html! {
        <div class="ls-summary">
            <h2 aria-live="polite"><Glyph name="done" />{ if course.is_incident { "Incident solved" } else { words.heading(&key) } }</h2>
            if !course.is_incident { { prose.paragraphs(words.paragraphs(&key)) } }
            else if let Some((moves, _)) = course.acts { <p>{ credit(&lesson, moves) }</p> }
            <section class="ls-takeaway" aria-labelledby="takeaway">
                <h3 class="ui-label" id="takeaway"><Glyph name="talk" />{ course.variables.fill(words.heading(ending)) }</h3>
                { for takeaway.map(|text| html! { <p>{ text }</p> }) }
            </section>
            if lesson.what_if.is_some() { <WhatIfTable variables={course.variables.clone()} watching={props.watching} /> }
            if !course.questions.is_empty() {
                <details><summary>{ "Check your understanding" }</summary>
                    <Questions questions={course.questions.clone()} active={course.active.as_ref().map(|active| active.name.clone())} />
                    if let Some(active) = &course.active { <QuestionForm active={active.clone()} is_framed=true /> }
                </details>
            }
            { notes }
            <details><summary>{ "Sources" }</summary><ul>{ for lesson.sources.iter().map(|source| html! { <li>{ source }</li> }) }</ul></details>
        </div>
    }
}

/// Returns the message for a troubleshooting lesson that was solved in `moves` actions. It says whether that was few
/// enough for the learner to skip the rest of the course module.
fn credit(lesson: &lab_lessons::Lesson, moves: usize) -> String {
    let (solved, most) =
        (format!("Solved in {}", crate::state::model::health::count(moves, "move")), lesson.max_actions());
    match moves {
        _ if moves > most => format!("{solved}. Solve it in {most} or fewer to test out of {}.", lesson.module),
        _ if moves <= lesson.par() => format!("{solved}, the minimum. You have tested out of {}.", lesson.module),
        _ => format!("{solved}. You have tested out of {}.", lesson.module),
    }
}
