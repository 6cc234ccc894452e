//! The last card of a lesson: the takeaway, the what-if comparison, and further reading.

use std::rc::Rc;

use lab_lessons::format::model::Lesson;
use yew::prelude::*;

use super::{
    directed,
    earlier::what_if::WhatIfTable,
    evidence,
    exercise::{self, ExerciseNote},
    navigation::step_name,
    prose::Prose,
};
use crate::{
    base::{dom::reveal_if_open, handlers::handler, icon::Glyph, route::BREAK},
    pages::{breaking, campaign},
    state::{
        challenge,
        context::{sends, use_lab},
        driver,
        lab::{DirectedView, Lab, LessonCommand, OpenLessonView},
    },
    views::{
        quiz::{Layout, QuestionForm, Questions},
        widgets::{
            markdown::{formatted, paragraph},
            text::filled,
        },
    },
};

#[derive(Properties, PartialEq)]
pub(super) struct SummaryProps {
    pub course: Rc<OpenLessonView>,
    pub watching: Option<usize>,
}

#[component]
pub(super) fn Summary(props: &SummaryProps) -> Html {
    let (lab, course) = (use_lab(), &props.course);
    let Some(lesson) = lab.lesson() else { return Html::default() };
    if !course.passed {
        return html! { <><h2>{ "Not finished yet" }</h2><p>{ "This run has missed a goal. Go back and replay a step, or restart the lesson." }</p></> };
    }
    let (words, mut prose) = (&lesson.words, Prose::new(course, &course.variables, None));
    let key = lesson.steps.last().map(|step| step.key()).unwrap_or_default();
    let heading =
        if course.is_incident { "Incident solved".into() } else { course.variables.fill(words.heading(&key)) };
    let ending = if lesson.has_scenes() { "takeaway" } else { "done" };
    let takeaway = words.paragraphs(ending).iter().map(|text| paragraph(&course.variables.fill_known_sentences(text)));
    let (has_exercise, can_go_live) = (
        exercise::of(&lesson.name).is_some(),
        lesson.native && !lab.is_live() && crate::state::browse::api::has_cluster(),
    );
    let quiz_me = handler(&lab, |lab, _| driver::quiz_me_afterwards(lab));
    let notes = html! {
        <>
            if words.has("simplified") {
                <details ontoggle={reveal_if_open}><summary>{ formatted(words.heading("simplified")) }</summary>{ prose.paragraphs(words.paragraphs("simplified")) }</details>
            }
            if has_exercise || can_go_live || words.has("for-real") {
                <details ontoggle={reveal_if_open}><summary>{ exercise::TITLE }</summary>
                    if has_exercise { <ExerciseNote /> } else { { prose.paragraphs(words.paragraphs("for-real")) } }
                    if can_go_live { <p><a href={format!("#live&lesson={}", lesson.name)}>{ "Take this lesson on real brokers" }</a></p> }
                </details>
            }
        </>
    };
    html! {
        <div class="ls-summary">
            <h2 aria-live="polite"><Glyph name="done" />{ formatted(&heading) }</h2>
            if !course.is_incident { { prose.paragraphs(words.paragraphs(&key)) } }
            else if let Some((moves, fewest)) = course.acts { <p>{ score(moves, fewest) }</p> }
            <section class="ls-takeaway" aria-labelledby="takeaway">
                <h3 class="ui-label" id="takeaway"><Glyph name="talk" />{ formatted(&course.variables.fill(words.heading(ending))) }</h3>
                { for takeaway }
            </section>
            if let Some(view) = &course.directed { { results(&lab, &lesson, course, view) } }
            if course.is_incident { <p class="ls-results"><button class="ui-button" onclick={quiz_me}>{ "Quiz me" }</button></p> }
            { for challenge::after_lesson(&lesson.name).map(|listing| html! {
                <a class="ui-quiet ls-challenge" href={listing.address()}><Glyph name="app" />{ format!("Challenge: {}", listing.title) }</a>
            }) }
            { campaign::link_from(&lesson.name) }
            if breaking::LESSONS.contains(&lesson.name.as_str()) {
                <a class="ui-quiet ls-challenge" href={BREAK}><Glyph name="bolt" />{ format!("{}: try it on your own configuration", breaking::TITLE) }</a>
            }
            if lesson.what_if.is_some() { <WhatIfTable variables={course.variables.clone()} watching={props.watching} /> }
            if !course.questions.is_empty() {
                <details ontoggle={reveal_if_open}><summary>{ "Check your understanding" }</summary>
                    <Questions questions={course.questions.clone()} active={course.active.as_ref().map(|active| active.name.clone())} />
                    if let Some(active) = &course.active { <QuestionForm active={active.clone()} layout={Layout::Pane} />{ evidence::list(active, &mut prose) } }
                </details>
            }
            { notes }
            if !lesson.sources.is_empty() {
                <details ontoggle={reveal_if_open}><summary>{ "Sources" }</summary><ul>{ for lesson.sources.iter().map(|source| html! { <li>{ filled(source) }</li> }) }</ul></details>
            }
        </div>
    }
}

/// Renders the learner's own successful try with its way into the Sandbox, and the steps with a wrong answer.
fn results(lab: &Lab, lesson: &Lesson, course: &OpenLessonView, view: &DirectedView) -> Html {
    let missed = |&step: &usize| {
        html! { <button class="ui-quiet" onclick={sends(lab, LessonCommand::GoToStep(step))}>{ step_name(lesson, step) }</button> }
    };
    html! {
        <>
            if let Some(it) = &view.success {
                <p class="ls-results">
                    { formatted(&format!("**Your try {} met the target.** {}.", it.number, directed::settings(lesson, it))) }
                    <a class="ui-quiet" href={format!("#s={}", it.link)}>{ "Open this cluster in the Sandbox" }</a>
                </p>
            }
            if !course.missed.is_empty() { <p class="ls-results"><b>{ "Answers to review" }</b>{ for course.missed.iter().map(missed) }</p> }
        </>
    }
}

fn score(moves: usize, fewest: usize) -> String {
    let solved = format!("Solved in {}", crate::state::model::count(moves, "move"));
    if moves <= fewest { format!("{solved}, the minimum.") } else { format!("{solved}. It can be done in {fewest}.") }
}
