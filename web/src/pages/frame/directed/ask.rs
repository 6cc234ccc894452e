//! What the learner does in a directed step: predict, start the step and read the verdict, or try to meet a target.

use std::rc::Rc;

use lab_lessons::{
    format::markdown,
    step::{self, Captions, Knob, StepSpec},
};
use yew::prelude::*;

use super::super::{
    action::{MAIN_BUTTON, is_focus_lost},
    question,
};
use crate::{
    base::{
        dom::{exists, focus, reveal},
        handlers::sets,
        icon::Glyph,
    },
    state::{
        context::{sends, use_lab},
        lab::{
            ActiveQuestion, DirectedView, Lab, LessonCommand, PlaybackCommand, QuestionCommand, SandboxCommand,
            StepPhase,
        },
        settings::less_motion,
    },
    views::{
        quiz::{self, Layout, QuestionForm},
        widgets::markdown::formatted,
    },
};

/// The number of missed tries after which a hint is offered.
const MISSES: usize = 2;
/// The buttons with which the learner chooses a moment while a try runs.
const TIMED: &str = ".dr-press:not(.is-reserved, [aria-pressed])";
const INVALID_KNOB: &str = ".dr-knob [aria-invalid]";
/// The controls of a free step. A stepper's field would open a phone's keyboard, so its buttons stand for it.
const SETTING: &str = ".dr-knob :is(:checked, [type=range], [type=text], button:not([aria-disabled])), \
    .dr-press[aria-pressed=false]";

#[derive(Properties, PartialEq)]
pub(in super::super) struct AskProps {
    pub step: usize,
    pub view: Rc<DirectedView>,
}

/// What the main button does.
#[derive(Clone, PartialEq)]
enum Primary {
    /// Leads to the question, because no option is selected.
    Choose,
    LockIn,
    Run(String),
    /// Leads to the controls, because the try on screen has missed its target.
    Change,
    /// Plays a try in which the learner chooses a moment.
    Begin,
    Skip,
    Wait,
    /// Leads to the explanation, which the buttons cover.
    ReadWhy(Callback<()>),
    Next,
    Restore,
    Repair,
}

impl Primary {
    fn of(view: &DirectedView, spec: &StepSpec, captions: &Captions<'_>) -> Self {
        let line = |label| view.variables.fill(captions.line(label).unwrap_or_default());
        let is_met = view.tries.iter().map(|it| &it.outcome).chain(&view.outcome).any(|it| it.is_target_met);
        let next_try = || format!("Run try {}", view.tries.last().map_or(1, |last| last.number + 1));
        match view.phase {
            _ if view.is_altered => Self::Restore,
            _ if !view.faults.is_empty() => Self::Repair,
            _ if view.is_borrowed => Self::Next,
            StepPhase::Ready if spec.play.is_some() => Self::Run(next_try()),
            StepPhase::Ready if view.prediction.as_ref().is_some_and(|it| !it.is_answered()) => Self::Choose,
            StepPhase::Ready if view.is_predicting() => Self::LockIn,
            StepPhase::Ready => Self::Run(line("button")),
            StepPhase::Started if view.span.is_none() => Self::Wait,
            StepPhase::Started => Self::Skip,
            StepPhase::Done if needs_only_moment(spec, view) && !is_met => Self::Begin,
            StepPhase::Done if spec.play.is_some() && !is_met => Self::Change,
            StepPhase::Done => Self::Next,
        }
    }

    fn content(&self, is_question_in_view: bool) -> Html {
        match self {
            Self::Choose if !is_question_in_view => html! { <>{ "Make a prediction" }<Glyph name="down" /></> },
            Self::Choose | Self::LockIn => html! { { "Lock in" } },
            Self::Change => html! { <><Glyph name="sliders" />{ "Change a setting" }</> },
            Self::Repair => html! { { "Repair the cluster" } },
            Self::Begin => html! { <><Glyph name="play" />{ "Choose another moment" }</> },
            Self::Run(label) => html! { <><Glyph name="play" /><span>{ formatted(label) }</span></> },
            Self::Skip => html! { <><Glyph name="next" />{ "Skip to the result" }</> },
            Self::Wait => html! { { "Waiting for the cluster" } },
            Self::ReadWhy(_) => html! { <>{ "Read why" }<Glyph name="down" /></> },
            Self::Next => html! { <>{ "Next" }<Glyph name="arrow" /></> },
            Self::Restore => html! { <><Glyph name="replay" />{ "Restore the step" }</> },
        }
    }

    fn press(&self, lab: &Lab, step: usize, view: &DirectedView) {
        match self {
            Self::Choose => question::show(),
            Self::LockIn => lab.send(QuestionCommand::LockIn),
            Self::Run(_) | Self::Change | Self::Begin if exists(INVALID_KNOB) => focus(INVALID_KNOB),
            Self::Run(_) => lab.send(LessonCommand::PerformStep),
            Self::Change => {
                reveal(".dr-knobs:has(.dr-knob)");
                focus(SETTING);
            }
            Self::Begin => lab.send(LessonCommand::BeginTimedTry),
            Self::Repair => view.faults.iter().for_each(|(_, repair)| lab.send(SandboxCommand::Act(repair.clone()))),
            Self::Skip => view.span.iter().for_each(|(_, end)| lab.send(PlaybackCommand::SeekInStep(*end))),
            Self::Wait => {}
            Self::ReadWhy(show) => show.emit(()),
            Self::Next => lab.send(LessonCommand::GoToStep(step + 1)),
            Self::Restore => lab.send(LessonCommand::RestoreStep),
        }
    }
}

#[component]
pub(in super::super) fn Ask(props: &AskProps) -> Html {
    let lab = use_lab();
    let view = &props.view;
    let step = props.step;
    let hinted = use_state_eq(|| None::<(usize, usize)>);
    let is_question_in_view = question::use_is_in_view();
    let unread = question::use_unread_explanation(step);
    use_focus(step, view);
    question::use_scroll_past_header(step, is_question_in_view);
    let Some(lesson) = lab.lesson() else { return Html::default() };
    let Some(spec) = lesson.steps.get(step).and_then(step::of) else { return Html::default() };
    let captions = Captions::of(&lesson, step);
    let primary = Primary::of(view, spec, &captions);
    let quiet = |glyph: &'static str, label: &'static str, onclick: Callback<MouseEvent>| {
        html! { <button class="ui-quiet" aria-label={label} title={label} {onclick}><Glyph name={glyph} /></button> }
    };
    let is_unmet = spec.play.is_some() && view.tries.iter().all(|it| !it.outcome.is_target_met) && !view.is_borrowed;
    // The hint gives way to the reply to the next try.
    let place = (step, view.tries.last().map_or(0, |last| last.number));
    let is_hinted = is_unmet && *hinted == Some(place);
    let help = if is_unmet && view.tries.len() >= MISSES && !is_hinted {
        quiet("bulb", "Hint", sets(&hinted, Some(place)))
    } else if spec.play.is_some() && primary != Primary::Next {
        quiet("right", "Skip this step", sends(&lab, LessonCommand::GoToStep(step + 1)))
    } else if primary == Primary::Next && view.span.is_some_and(|(start, end)| start < end) {
        quiet("replay", "Show me", sends(&lab, LessonCommand::PerformStep))
    } else {
        Html::default()
    };
    let instruction = || view.variables.fill(captions.line("instruction").unwrap_or_default());
    let (content, status) = if view.is_altered {
        (Html::default(), html! { { "You have changed the cluster, so the step's text may no longer apply." } })
    } else if primary == Primary::Repair {
        let faults = Vec::from_iter(view.faults.iter().map(|(fault, _)| fault.as_str())).join(" ");
        (Html::default(), format!("{faults} This lesson needs a cluster without other faults.").into())
    } else if spec.play.is_some() && view.is_borrowed {
        (Html::default(), html! { { "This step repeats a run, so it needs the simulator." } })
    } else if spec.play.is_some() {
        target(&lab, &captions, spec, view, is_hinted)
    } else if let Some(active) = &view.prediction {
        prediction(active, &captions, view)
    } else if matches!(primary, Primary::Run(_)) && view.control.is_none() {
        (Html::default(), formatted(&instruction()))
    } else {
        (Html::default(), Html::default())
    };
    let primary = match (primary, unread) {
        (Primary::Next, Some(show)) => Primary::ReadWhy(show),
        (primary, _) => primary,
    };
    let look = match primary {
        Primary::Skip => Some("is-plain"),
        Primary::Change => Some("is-pointing"),
        _ => None,
    };
    let class = classes!("ui-button", "is-primary", look);
    let asks = primary == Primary::Choose;
    let disabled = (primary == Primary::Wait || asks && is_question_in_view).then_some("true");
    // The picture has a button with the same text, so this one's name also has the instruction.
    let name = match &primary {
        Primary::Run(label) if view.control.is_some() && spec.play.is_none() => {
            Some(markdown::plain(&format!("{label}: {}", instruction())))
        }
        _ => None,
    };
    let pressed = primary.clone();
    let shown = view.clone();
    let onclick = quiz::on_press(&lab, move |lab| pressed.press(lab, step, &shown));
    html! {
        <>
            <div class="dr-task">{ content }<p class="dr-status" role="status">{ status }</p></div>
            <div class="ls-action dr-ask">
                <button {class} {onclick} aria-label={name} aria-disabled={disabled} data-asks={asks.then_some("")}>{ primary.content(is_question_in_view) }</button>
                <span class="ls-back">if step > 0 { { quiet("left", "Back", sends(&lab, LessonCommand::GoToStep(step - 1))) } }</span>
                <span class="ls-help">{ help }</span>
            </div>
        </>
    }
}

/// A hook that moves the focus on when the step's control appears or disappears under it.
#[hook]
fn use_focus(step: usize, view: &DirectedView) {
    let is_first = use_mut_ref(|| true);
    use_effect_with(
        (step, view.phase, view.prediction.is_some() && !view.is_predicting(), view.control.is_some()),
        move |(_, phase, is_locked, has_control)| {
            let is_new = is_first.replace(false);
            let is_lost = is_focus_lost(is_new) || exists(".dr-press:focus");
            match phase {
                StepPhase::Ready if !is_new && *is_locked && *has_control => focus(".dr-press"),
                // There is no time to look for the buttons with Tab.
                StepPhase::Started if exists(&format!("{MAIN_BUTTON}:focus-visible")) && exists(TIMED) => focus(TIMED),
                _ if is_lost => focus(MAIN_BUTTON),
                _ => {}
            }
        },
    );
}

/// Whether the learner can meet the target by acting at another moment of a run. Without motion, nothing runs.
fn needs_only_moment(spec: &StepSpec, view: &DirectedView) -> bool {
    let mut knobs = spec.knobs().iter().zip(&view.knobs);
    let has_wrong_setting =
        knobs.any(|(knob, value)| knob.on.is_none() && *value == knob.start && *value != knob.solution);
    has_moment(spec) && !has_wrong_setting && !less_motion()
}

fn has_moment(spec: &StepSpec) -> bool {
    spec.knobs().iter().any(Knob::is_moment)
}

/// Renders a prediction and its verdict.
fn prediction(active: &ActiveQuestion, captions: &Captions<'_>, view: &DirectedView) -> (Html, Html) {
    let reply = active.choice().and_then(|choice| captions.named("option", &choice.name, &view.variables)?.pop());
    (
        html! { <QuestionForm active={active.clone()} layout={Layout::Step} /> },
        html! { if reply.is_some() && view.outcome.is_some() { <span>{ quiz::step_status(active) }</span> } },
    )
}

fn solve_button(lab: &Lab, label: &'static str, command: LessonCommand) -> Html {
    html! { <button class="dr-solve" onclick={sends(lab, command)}>{ label }</button> }
}

/// Renders a free step's target, and the reply to the try on screen or else the hint.
fn target(lab: &Lab, captions: &Captions<'_>, spec: &StepSpec, view: &DirectedView, is_hinted: bool) -> (Html, Html) {
    let line = |label| formatted(&view.variables.fill(captions.line(label).unwrap_or_default()));
    let is_met = view.outcome.as_ref().is_some_and(|outcome| outcome.is_target_met);
    let content = html! { <p class={classes!("dr-target", is_met.then_some("is-met"))}><Glyph name={if is_met { "done" } else { "todo" }} /><span>{ line("target") }</span></p> };
    let solution: Vec<_> = spec.knobs().iter().map(|knob| knob.solution.clone()).collect();
    let status = match &view.outcome {
        _ if is_hinted => {
            let solve = LessonCommand::SetKnobs { values: solution, is_final: true };
            html! { <>{ line("hint") }{ " " }{ solve_button(lab, "Set it for me", solve) }</> }
        }
        Some(outcome) => {
            let reply = outcome.holding.first().map(|name| captions.first("reply", name)).unwrap_or_default();
            let (class, word) = if is_met { ("is-good", "Target met.") } else { ("is-bad", "Not yet.") };
            html! { <><b {class}>{ word }</b>{ " " }{ formatted(&outcome.variables.fill_known_sentences(reply)) }if !is_met { { " " }{ solve_button(lab, "Watch this try", LessonCommand::PerformStep) } }</> }
        }
        None if has_moment(spec) && !less_motion() => {
            "Press a button in the picture during the try, or else the slider sets the moment.".into()
        }
        None => Html::default(),
    };
    (content, status)
}
