//! The text pane of a scene lesson: the learner's position, the step's text or the summary, and the action bar.

use std::rc::Rc;

use lab_lessons::format::{
    model::{Lesson, StepKind},
    scene::{Part, SceneStep},
};
use web_sys::Element;
use yew::prelude::*;

use super::{
    action::ActionBar, alert::AlertForm, directed, evidence, incident, navigation, prose::Prose, snippet::snippet,
    summary::Summary,
};
use crate::{
    base::{dom::reveal_if_open, icon::Glyph},
    pages::site::path_place,
    state::{
        context::{chooses, sends, use_choose, use_lab},
        lab::{Lab, LessonCommand, OpenLessonView, StepPhase},
        saved,
        ui::{Dialog, UiAction, UiDispatcher},
    },
    views::{
        quiz::{Layout, QuestionForm},
        widgets::markdown::formatted,
    },
};

#[derive(Properties, PartialEq)]
pub(super) struct PaneProps {
    pub course: Rc<OpenLessonView>,
    pub playing: bool,
    /// Which simulation run the diagram shows. A lesson's summary compares two prepared runs, and this is the index (0
    /// or 1) of the one that the learner is watching. `None` means the learner's own run.
    pub watching: Option<usize>,
    pub pointed: Option<Part>,
    /// The panel that is beside the scene on a wide screen. On a phone, it follows the step's text.
    pub side: Html,
}

#[component]
pub(super) fn Pane(props: &PaneProps) -> Html {
    let (lab, course, body) = (use_lab(), &props.course, use_node_ref());
    let path = use_memo(course.name.clone(), |name| {
        saved::load().learning_path().and_then(|path| Some((format!("#course={}", path.name), path_place(path, name)?)))
    });
    let (back, section) = (*path).clone().unwrap_or_else(|| ("#course".into(), course.module.clone()));
    let can_test_out = use_memo((course.name.clone(), course.step), |_| {
        lab.lesson().is_some_and(|lesson| saved::load().can_test_out(&lesson))
    });
    let choose = use_choose();
    let is_locked = course.active.as_ref().is_some_and(|active| !active.is_open() && course.step + 1 < course.steps);
    navigation::use_history(course);
    use_effect_with((course.step, is_locked, body.clone()), |(.., body)| {
        body.cast::<Element>().iter().for_each(|body| body.set_scroll_top(0));
        // On a phone the whole page scrolls.
        gloo::utils::document_element().set_scroll_top(0);
    });
    let Some(lesson) = lab.lesson() else { return Html::default() };
    let is_summary = course.step + 1 == course.steps && (!course.is_incident || course.passed);
    let own = directed::own(&lesson, course);
    let is_new =
        course.step == 0 && course.directed.as_ref().map_or(course.scene.phase, |it| it.phase) == StepPhase::Ready;
    let has_task = course.is_incident && !is_summary;
    let has_tools = !is_summary && !course.showing;
    html! {
        <aside class="ls-pane" aria-label="Lesson">
            <div class="ls-place">
                <nav aria-label="Lessons"><a class="ui-quiet" href={back}><Glyph name="left" />{ section }</a><span>{ place(course) }</span></nav>
                <h1>{ &course.title }</h1>
                <navigation::Steps step={course.step} {is_summary} />
                if has_tools { { tools(&lab, is_new, &choose) } }
            </div>
            <div class="ls-prose" ref={body} tabindex="0" role="group" aria-label="Step">
                if is_summary {
                    <Summary course={course.clone()} watching={props.watching} />
                } else if own.is_some() {
                    <directed::StepText key={course.step} course={course.clone()} playing={props.playing} pointed={props.pointed.clone()} />
                } else {
                    { step(&lesson, course, props.pointed.as_ref()) }
                    { props.side.clone() }
                }
                if !has_task { { goals(&lesson, course, course.scene.is_free && !is_summary || is_summary && !course.passed) } }
                if has_tools { { more(&lab, course, is_new && *can_test_out) } }
            </div>
            if has_task { { incident::task(&lab, &lesson, course) } }
            if let Some(view) = course.directed.clone().filter(|_| own.is_some()) {
                <directed::Ask step={course.step} {view} />
            } else {
                <ActionBar course={course.clone()} playing={props.playing} {is_summary} />
            }
        </aside>
    }
}

/// Returns the label for the learner's position in the lesson, such as "Step 2 of 6". In a troubleshooting lesson, it
/// is just "Incident".
pub(super) fn place(course: &OpenLessonView) -> String {
    if course.is_incident { "Incident".to_owned() } else { format!("Step {} of {}", course.step + 1, course.steps) }
}

fn step(lesson: &Lesson, course: &OpenLessonView, pointed: Option<&Part>) -> Html {
    let Some(step) = lesson.steps.get(course.step) else { return Html::default() };
    let (key, words, mut prose) = (step.key(), &lesson.words, Prose::new(course, &course.variables, pointed));
    let is_done = course.scene.phase == StepPhase::Done;
    let aside = words.label(&key, "aside").map(|aside| aside.split_once(" | ").unwrap_or(("Note", aside)));
    if let Some(active) = course.active.as_ref().filter(|active| active.watch.is_some()) {
        let heading = if active.is_watching() { "Watch what happens" } else { "The result" };
        return html! { <><h2 aria-live="polite">{ heading }</h2><QuestionForm active={active.clone()} layout={Layout::Pane} />{ evidence::list(active, &mut prose) }</> };
    }
    let text = prose.paragraphs(words.paragraphs(&key));
    html! {
        <>
            <h2 aria-live="polite">{ formatted(&course.variables.fill(words.heading(&key))) }</h2>
            { text }
            { step.scene.as_ref().and_then(|scene| scene.code.as_ref()).map(snippet) }
            if step.scene.as_ref().is_some_and(SceneStep::has_alert) { <AlertForm test={course.alert.clone()} /> }
            if let Some(active) = &course.active { <QuestionForm active={active.clone()} layout={Layout::Pane} /> }
            else if is_done { { stored_answer(lesson, course, &step.kind) } }
            if let Some((label, text)) = aside { <div class="ls-aside"><h3 class="ui-label"><Glyph name="bulb" />{ label }</h3><p>{ prose.render(text) }</p></div> }
        </>
    }
}

/// Renders a prediction that was answered earlier. It is not asked again, because the cluster has changed since.
fn stored_answer(lesson: &Lesson, course: &OpenLessonView, kind: &StepKind) -> Html {
    let StepKind::Predict(quiz) = kind else { return Html::default() };
    let Some((given, is_right)) = course.answer.as_ref().filter(|(given, _)| !given.is_empty()) else {
        return html! { <p>{ "You have answered this question." }</p> };
    };
    let key = format!("quiz.{quiz}");
    let stem = lesson.words.heading(&key);
    let verdict = if *is_right { "Your answer was correct: " } else { "Your answer was not correct: " };
    html! {
        <>
            if course.variables.knows(stem) { <p>{ formatted(&course.variables.fill(stem)) }</p> }
            <p class="ls-answer"><b>{ verdict }</b>{ formatted(given) }</p>
        </>
    }
}

/// Renders the buttons that restart and share the lesson.
fn tools(lab: &Lab, is_new: bool, choose: &UiDispatcher) -> Html {
    let button = |label: &'static str, glyph: &'static str, dialog: Dialog| {
        let onclick = chooses(choose, UiAction::Dialog(Some(dialog)));
        html! { <button class="ui-icon" aria-label={label} title={label} {onclick}><Glyph name={glyph} /></button> }
    };
    html! {
        <span class="ls-tools">
            if !is_new { { button("Restart", "prev", Dialog::RestartLesson) } }
            if !lab.is_live() { { button("Share", "link", Dialog::Share) } }
        </span>
    }
}

/// Renders the ways out of a step: testing out of a lesson that has just begun, or replaying the step.
fn more(lab: &Lab, course: &OpenLessonView, can_test_out: bool) -> Html {
    html! {
        if course.scene.can_replay {
            <p class="ls-more"><button class="ui-quiet" onclick={sends(lab, LessonCommand::ReplayStep)}>{ "Replay step" }</button></p>
        } else if can_test_out {
            <p class="ls-more"><a class="ui-quiet" href={format!("#question={}", course.name)}>{ "Know this already? Test out" }</a></p>
        }
    }
}

/// Renders the checklist of the lesson's goals and whether each is met. If `is_shown` is false, the list is present
/// only for screen readers.
pub(super) fn goals(lesson: &Lesson, course: &OpenLessonView, is_shown: bool) -> Html {
    let goal = |goal: &lab_lessons::run::progress::GoalState| {
        let key = format!("goal.{}", goal.name);
        let label = formatted(&course.variables.fill(lesson.words.heading(&key)));
        // Only goals of lessons without scenes have hints.
        let hints = lesson.words.items(&key).iter().filter(|_| is_shown && !goal.met);
        let hints = hints.map(
            |hint| html! { <details ontoggle={reveal_if_open}><summary>{ "Hint" }</summary>{ formatted(&course.variables.fill_known_sentences(hint)) }</details> },
        );
        let (glyph, state) = if goal.met { ("done", ", met") } else { ("todo", ", not met") };
        let is_missed = goal.broken && !goal.met;
        html! {
            <li key={goal.name.clone()} data-met={goal.met.to_string()} class={is_missed.then_some("is-missed")}>
                <Glyph name={if is_missed { "alert" } else { glyph }} />
                <span>{ label }if is_missed { <b>{ " Missed in this run." }</b> } else { <span class="hide">{ state }</span> }{ for hints }</span>
            </li>
        }
    };
    html! { <ul class={if is_shown { "ls-goals" } else { "hide" }} aria-label="Goals">{ for course.goals.iter().map(goal) }</ul> }
}
