//! The action bar at the bottom of the lesson pane: the instruction, the reply to a move, the offers, the primary
//! button, and the Back and Hint buttons.

use std::rc::Rc;

use lab_lessons::{
    format::model::{Lesson, StepKind},
    questions::reply::Kind,
};
use yew::prelude::*;

use super::{question, reply::reply};
use crate::{
    base::{
        dom::{self, focus},
        handlers::sets,
        icon::Glyph,
        location,
    },
    state::{
        context::{sends, use_lab},
        lab::{
            ActiveQuestion, Lab, LessonCommand, OpenLessonView, PlaybackCommand, QuestionCommand, StepPhase, Verdict,
        },
        path::{self, NextLink},
        saved,
    },
    views::{quiz::on_press, widgets::markdown::formatted},
};

pub(super) const MAIN_BUTTON: &str = ".ls-action > .is-primary";
const RUN: &str = "Run the cluster";

#[derive(Properties, PartialEq)]
pub(super) struct ActionProps {
    pub course: Rc<OpenLessonView>,
    pub playing: bool,
    pub is_summary: bool,
}

/// The action that the main button below a lesson's text performs when pressed.
#[derive(Clone, PartialEq)]
enum Primary {
    /// Runs the current lesson step and starts playback. The string is the button's label.
    Run(String),
    Pause,
    /// Leads to the question, which has no answer yet.
    Choose,
    LockIn,
    Next,
    BackToMyRun,
    /// Resumes the simulation of a question's outcome.
    Watch,
    Undo,
    Replay,
    /// Opens what follows the lesson.
    Go(NextLink),
    Restart,
    /// The primary button is disabled, and shows this label. Used while the lesson waits for the learner's action, or
    /// for a live cluster to reach the expected state.
    Wait(&'static str),
}

impl Primary {
    fn of(props: &ActionProps, lesson: &Lesson, is_live: bool) -> Self {
        let course = &props.course;
        let (Some(step), scene) = (lesson.steps.get(course.step), &course.scene) else { return Self::Next };
        let label = || lesson.words.label(&step.key(), "button").map(|label| course.variables.fill(label));
        let open = course.active.as_ref().filter(|active| active.is_open() && active.question.is_ok());
        let is_watching = course.active.as_ref().is_some_and(|active| active.is_watching());
        let setback = scene
            .reply
            .as_ref()
            .filter(|it| it.verdict == Verdict::Lost || it.verdict == Verdict::Wrong && it.can_undo);
        match (&step.kind, scene.phase) {
            _ if is_watching && props.playing => Self::Pause,
            _ if is_watching => Self::Watch,
            (StepKind::Predict(_), _) if course.showing => Self::Next,
            _ if course.showing => Self::BackToMyRun,
            _ if let Some(setback) = setback => {
                if setback.can_undo {
                    Self::Undo
                } else if scene.can_replay {
                    Self::Replay
                } else {
                    Self::Restart
                }
            }
            _ if let Some(active) = open => {
                if active.is_answered() {
                    Self::LockIn
                } else if props.is_summary {
                    Self::after(course)
                } else {
                    Self::Choose
                }
            }
            _ if props.is_summary => Self::after(course),
            (StepKind::Predict(_) | StepKind::Explain, _) | (_, StepPhase::Done) if !course.is_incident => Self::Next,
            _ if props.playing => Self::Pause,
            (StepKind::Observe, StepPhase::Ready)
                if !is_live || step.scene.as_ref().is_some_and(|it| !it.lines.is_empty()) =>
            {
                Self::Run(label().unwrap_or_else(|| RUN.into()))
            }
            (StepKind::Act, StepPhase::Ready) if !scene.is_free => Self::Wait("Your move"),
            _ if is_live => Self::Wait("Waiting for the cluster"),
            _ => Self::Run(if scene.is_free { RUN } else { "Continue" }.into()),
        }
    }

    /// Returns what the primary button does on the summary shown at the end of a lesson. If the learner did not pass,
    /// the button restarts the lesson. Otherwise it leads on along the learner's path.
    fn after(course: &OpenLessonView) -> Self {
        if course.passed { Self::Go(path::after_lesson(&saved::load(), &course.name)) } else { Self::Restart }
    }

    fn content(&self, is_question_in_view: bool) -> Html {
        match self {
            Self::Run(label) => html! { <><Glyph name="play" />{ label }</> },
            Self::Pause => html! { <><Glyph name="pause" />{ "Pause the step" }</> },
            Self::Choose if !is_question_in_view => html! { <>{ "Answer the question" }<Glyph name="down" /></> },
            Self::Choose | Self::LockIn => html! { { "Lock in" } },
            Self::Next => html! { <>{ "Next" }<Glyph name="arrow" /></> },
            Self::BackToMyRun => html! { { "Back to my run" } },
            Self::Watch => html! { <><Glyph name="play" />{ "Continue" }</> },
            Self::Undo => html! { <><Glyph name="replay" />{ "Undo this move" }</> },
            Self::Replay => html! { <><Glyph name="replay" />{ "Try the step again" }</> },
            Self::Go(next_link) => html! { <>{ next_link.button }<Glyph name="arrow" /></> },
            Self::Restart => html! { <><Glyph name="replay" />{ "Restart the lesson" }</> },
            Self::Wait(label) => html! { { *label } },
        }
    }

    /// Whether a key must lead to the question instead. An ordering has an answer before the learner has given one.
    fn asks(&self, course: &OpenLessonView) -> bool {
        let kind = course.active.as_ref().and_then(|active| active.question.as_ref().ok()).map(|it| it.kind);
        *self == Self::Choose || *self == Self::LockIn && kind == Some(Kind::Order)
    }

    fn press(&self, lab: &Lab, step: usize) {
        match self {
            Self::Run(_) => lab.send(LessonCommand::RunStep),
            Self::Pause => lab.send(PlaybackCommand::Pause),
            Self::Choose => question::show(),
            Self::LockIn => lab.send(QuestionCommand::LockIn),
            Self::Next => lab.send(LessonCommand::GoToStep(step + 1)),
            Self::BackToMyRun => lab.send(LessonCommand::BackToMyRun),
            Self::Go(next_link) => location::go(&next_link.address),
            Self::Restart => restart(lab),
            Self::Watch => lab.send(PlaybackCommand::Play),
            Self::Undo => lab.send(LessonCommand::UndoMove),
            Self::Replay => lab.send(LessonCommand::ReplayStep),
            // The choices may be out of view.
            Self::Wait(_) => focus("form.question :is(input, textarea), .ls-offers button, .cl-button, .sc-act"),
        }
    }
}

/// Scrolls to an incident's goals and offers, which on a phone are below the picture.
fn show_task() {
    focus(".ls-task");
    gloo::utils::document().active_element().iter().for_each(|task| task.scroll_into_view_with_bool(false));
}

/// Restarts the current lesson by deleting the learner's saved position in it and reloading the page.
pub(crate) fn restart(lab: &Lab) {
    lab.send(LessonCommand::RemovePosition);
    let _ = gloo::utils::window().location().reload();
}

#[component]
pub(super) fn ActionBar(props: &ActionProps) -> Html {
    let (lab, course, button) = (use_lab(), &props.course, use_node_ref());
    let hinted = use_state_eq(|| None::<usize>);
    let is_question_in_view = question::use_is_in_view();
    let phase = course.scene.phase;
    let verdict = course.scene.reply.as_ref().map(|reply| reply.verdict);
    use_focus_when_lost(&button, (course.step, phase, verdict, course.active.as_ref().map(ActiveQuestion::is_open)));
    let Some(lesson) = lab.lesson() else { return Html::default() };
    let key = lesson.steps.get(course.step).map(|step| step.key()).unwrap_or_default();
    let text = |label| {
        lesson
            .words
            .label(&key, label)
            .map(|text| course.variables.fill_known_sentences(text))
            .filter(|text| !text.is_empty())
    };
    let hint = if phase != StepPhase::Done { text("hint") } else { None };
    let is_hinted = hint.is_some() && *hinted == Some(course.step);
    let primary = Primary::of(props, &lesson, lab.is_live());
    let (line, glyph, class) = match phase {
        // A lesson's title would not fit the button.
        _ if let Primary::Go(next_link) = &primary => (Some(next_link.label.clone()), "book", "is-onward"),
        _ if verdict == Some(Verdict::Lost) && !is_hinted => (None, "", ""),
        // An offer can complete the step without being the answer that the step asks for.
        StepPhase::Done if course.scene.took_other_offer => (text("result"), "info", ""),
        StepPhase::Done => (text("result"), "done", "is-result"),
        _ if is_hinted => (hint.clone(), "bulb", ""),
        _ => (text("instruction"), "arrow", ""),
    };
    let is_disabled = matches!(primary, Primary::Wait(_)) || primary == Primary::Choose && is_question_in_view;
    let step = course.step;
    let quiet = |glyph: &'static str, label: &'static str, onclick: Callback<MouseEvent>| {
        html! { <button class="ui-quiet" aria-label={label} {onclick}><Glyph name={glyph} /><span>{ label }</span></button> }
    };
    let is_watching = course.active.as_ref().is_some_and(ActiveQuestion::is_watching);
    let has_task = course.is_incident && !props.is_summary;
    // The verdict refers to this button by its name.
    let has_outcome = !is_watching && course.active.as_ref().is_some_and(ActiveQuestion::has_outcome);
    let help = if has_task {
        quiet("todo", if course.scene.offers.is_empty() { "Goals" } else { "Actions" }, Callback::from(|_| show_task()))
    } else if is_watching {
        quiet("next", "Skip to the result", sends(&lab, QuestionCommand::SkipOutcome))
    } else if has_outcome {
        quiet("replay", "Show me", sends(&lab, QuestionCommand::ShowOutcome))
    } else if is_hinted {
        quiet("bolt", "Do it for me", sends(&lab, LessonCommand::SolveStep))
    } else if hint.is_some() {
        quiet("bulb", "Hint", sets(&hinted, Some(step)))
    } else {
        Html::default()
    };
    let pressed = primary.clone();
    let onclick = on_press(&lab, move |lab| pressed.press(lab, step));
    html! {
        <div class="ls-action">
            if !has_task {
                <p class={classes!("ls-instruction", class)} role="status">if let Some(line) = line { <Glyph name={glyph} /><span>{ formatted(&line) }</span> }</p>
                <div class="ls-moves">
                    { course.scene.reply.as_ref().filter(|_| !props.is_summary).map(|it| reply(&lab, it)) }
                    if !course.is_incident && verdict != Some(Verdict::Lost) { { offers(&lab, course) } }
                </div>
            }
            <button class="ui-button is-primary" ref={button} {onclick} aria-disabled={is_disabled.then_some("true")} data-asks={primary.asks(course).then_some("")}>{ primary.content(is_question_in_view) }</button>
            <span class="ls-back">if step > 0 { { quiet("left", "Back", sends(&lab, LessonCommand::GoToStep(step - 1))) } }</span>
            <span class={classes!("ls-help", has_outcome.then_some("is-named"))}>{ help }</span>
        </div>
    }
}

/// Renders the buttons for those moves that have no button in the scene.
pub(super) fn offers(lab: &Lab, course: &OpenLessonView) -> Html {
    let (offers, latest) = (&course.scene.offers, course.scene.reply.as_ref());
    let button = |(index, label): &(usize, String)| {
        let index = *index;
        let is_wrong = latest.is_some_and(|it| it.offer == Some(index) && it.verdict == Verdict::Wrong);
        html! { <button key={index} class={classes!("ui-button", is_wrong.then_some("is-wrong"))} onclick={sends(lab, LessonCommand::TakeOffer(index))}><span>{ formatted(label) }</span></button> }
    };
    html! { if !offers.is_empty() { <div class="ls-offers" role="group" aria-label="Actions">{ for offers.iter().map(button) }</div> } }
}

/// Whether the main button may take the focus. A bar that `is_new` takes it only from the bar that it replaces.
pub(super) fn is_focus_lost(is_new: bool) -> bool {
    if is_new { crate::base::focus::was_removed() } else { crate::base::focus::is_unclaimed() }
}

/// A hook that focuses `button` if no element has the keyboard focus, for example because the focused element
/// disappeared. It checks whenever the lesson step or its phase (`place`) changes.
#[hook]
fn use_focus_when_lost(button: &NodeRef, place: (usize, StepPhase, Option<Verdict>, Option<bool>)) {
    let (button, is_first) = (button.clone(), use_mut_ref(|| true));
    use_effect_with(place, move |_| {
        let is_lost = is_focus_lost(is_first.replace(false));
        if is_lost {
            dom::focus_node(&button);
        }
    });
}
