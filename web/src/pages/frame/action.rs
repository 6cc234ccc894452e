//! The action bar at the bottom of the lesson pane: the instruction, the primary button, and the Back and Hint buttons.

use std::rc::Rc;

use lab_lessons::{LIST, Lesson, StepKind};
use web_sys::HtmlElement;
use yew::prelude::*;

use crate::{
    base::icon::Glyph,
    state::{
        context::use_lab,
        lab::{CourseView, Lab, StepPhase},
        memory::SavedPosition,
    },
    views::widgets::text::filled,
};

const RUN: &str = "Run the cluster";

#[derive(Properties, PartialEq)]
pub(super) struct ActionProps {
    pub course: Rc<CourseView>,
    pub playing: bool,
    pub is_summary: bool,
}

/// The action that the main button below a lesson's text performs when pressed.
#[derive(Clone, PartialEq)]
enum Primary {
    /// Runs the current lesson step and starts playback. The string is the button's label.
    Run(String),
    Pause,
    LockIn,
    Next,
    BackToMyRun,
    /// The button opens another page of the site. Holds the button's label and the URL fragment to open.
    Go(String, String),
    Restart,
    /// The primary button is disabled, and shows this label. Used while the lesson waits for the learner's action or
    /// answer, or for a live cluster to reach the expected state.
    Wait(&'static str),
}

impl Primary {
    fn of(props: &ActionProps, lesson: &Lesson, is_live: bool) -> Self {
        let course = &props.course;
        let (Some(step), scene) = (lesson.steps.get(course.step), &course.scene) else { return Self::Next };
        let label =
            || lesson.words.label(&format!("step.{}", step.name), "button").map(|label| course.variables.fill(label));
        let open = course
            .active
            .as_ref()
            .filter(|active| !active.locked)
            .and_then(|active| Some((active, active.question.as_ref().ok()?)));
        match (&step.kind, scene.phase) {
            _ if course.showing => Self::BackToMyRun,
            _ if let Some((active, question)) = open => {
                if active.draft.reply(question.kind).is_some() {
                    Self::LockIn
                } else if props.is_summary {
                    Self::after(course)
                } else {
                    Self::Wait("Lock in")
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
    /// the button restarts the lesson. Otherwise it opens the next lesson or, after the last lesson, the job interview
    /// practice.
    fn after(course: &CourseView) -> Self {
        match LIST.iter().find(|entry| entry.number > course.number) {
            _ if !course.passed => Self::Restart,
            Some(next) => Self::Go(format!("Next: {}", next.title), format!("lesson={}", next.name)),
            None => Self::Go("Practise for an interview".into(), "interview".into()),
        }
    }

    fn content(&self) -> Html {
        match self {
            Self::Run(label) => html! { <><Glyph name="play" />{ label }</> },
            Self::Pause => html! { <><Glyph name="pause" />{ "Pause the step" }</> },
            Self::LockIn => html! { { "Lock in" } },
            Self::Next => html! { <>{ "Next" }<Glyph name="arrow" /></> },
            Self::BackToMyRun => html! { { "Back to my run" } },
            Self::Go(label, _) => html! { <>{ label }<Glyph name="arrow" /></> },
            Self::Restart => html! { <><Glyph name="replay" />{ "Restart the lesson" }</> },
            Self::Wait(label) => html! { { *label } },
        }
    }

    fn press(&self, lab: &Lab, step: usize) {
        match self {
            Self::Run(_) => lab.run_step(),
            Self::Pause => lab.play(false),
            Self::LockIn => lab.lock_in(),
            Self::Next => lab.go_to_step(step + 1),
            Self::BackToMyRun => lab.back_to_my_run(),
            Self::Go(_, address) => drop(gloo::utils::window().location().set_hash(address)),
            Self::Restart => restart(lab),
            Self::Wait(_) => {}
        }
    }
}

/// Restarts the current lesson by deleting the learner's saved position in it and reloading the page.
fn restart(lab: &Lab) {
    lab.lesson().iter().for_each(|lesson| SavedPosition::remove(&lesson.name));
    let _ = gloo::utils::window().location().reload();
}

#[component]
pub(super) fn ActionBar(props: &ActionProps) -> Html {
    let (lab, course, button) = (use_lab(), &props.course, use_node_ref());
    let hinted = use_state_eq(|| None::<usize>);
    let phase = course.scene.phase;
    use_focus_when_lost(&button, (course.step, phase));
    let Some(lesson) = lab.lesson() else { return Html::default() };
    let key = lesson.steps.get(course.step).map(|step| format!("step.{}", step.name)).unwrap_or_default();
    let text = |label| {
        lesson
            .words
            .label(&key, label)
            .map(|text| course.variables.fill_known_sentences(text))
            .filter(|text| !text.is_empty())
    };
    let hint = text("hint").filter(|_| phase != StepPhase::Done);
    let is_hinted = hint.is_some() && *hinted == Some(course.step);
    let (line, glyph, class) = match phase {
        StepPhase::Done => (text("result"), "done", "is-result"),
        _ if is_hinted => (hint.clone(), "bulb", ""),
        _ => (text("instruction"), "arrow", ""),
    };
    let primary = Primary::of(props, &lesson, lab.is_live());
    let (step, can_replay) = (course.step, course.scene.can_replay);
    let quiet = |glyph: &'static str, label: &'static str, press: Box<dyn Fn(&Lab)>| {
        let lab = lab.clone();
        html! { <button class="ui-quiet" aria-label={label} onclick={move |_| press(&lab)}><Glyph name={glyph} /><span>{ label }</span></button> }
    };
    let help = match () {
        () if props.is_summary && course.passed => quiet("replay", "Restart", Box::new(restart)),
        () if can_replay => quiet("replay", "Replay step", Box::new(Lab::replay_step)),
        () if is_hinted => quiet("bolt", "Do it for me", Box::new(Lab::solve_step)),
        () if hint.is_some() => quiet("bulb", "Hint", Box::new(move |_| hinted.set(Some(step)))),
        () => Html::default(),
    };
    let onclick = Callback::from({
        let (lab, primary) = (lab.clone(), primary.clone());
        move |_: MouseEvent| primary.press(&lab, step)
    });
    html! {
        <div class="ls-action">
            <p class={classes!("ls-instruction", class)} role="status">if let Some(line) = line { <Glyph name={glyph} /><span>{ filled(&line) }</span> }</p>
            <button class="ui-button is-primary" ref={button} {onclick} aria-disabled={matches!(primary, Primary::Wait(_)).then_some("true")}>{ primary.content() }</button>
            <span class="ls-back">if step > 0 { { quiet("left", "Back", Box::new(move |lab| lab.go_to_step(step - 1))) } }</span>
            <span class="ls-help">{ help }</span>
        </div>
    }
}

/// A hook that focuses `button` if no element has the keyboard focus, for example because the focused element
/// disappeared. It checks whenever the lesson step or its phase (`place`) changes.
#[hook]
fn use_focus_when_lost(button: &NodeRef, place: (usize, StepPhase)) {
    let (button, is_first) = (button.clone(), use_mut_ref(|| true));
    use_effect_with(place, move |_| {
        let document = gloo::utils::document();
        let is_lost = document.active_element().is_none_or(|active| active.tag_name() == "BODY");
        if let Some(button) = button.cast::<HtmlElement>().filter(|_| !is_first.replace(false) && is_lost) {
            let _ = button.focus();
        }
    });
}
