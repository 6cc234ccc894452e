//! "Quiz me" on the question screen: the question, the score, and the ways on.

use std::rc::Rc;

use lab_common::{
    id::{NodeId, NodeKind},
    text::tenths,
};
use lab_runtime::view::{Action, ClusterView};
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement};
use yew::prelude::*;

use super::{QuestionPanel, QuestionScreen, Stage, button};
use crate::{
    base::icon::Glyph,
    state::{
        backend::action_label,
        context::{sends, use_lab},
        lab::{
            ActiveQuestion, Lab, Phase, QuestionCommand, QuizCommand, QuizStage, QuizView, SandboxCommand, Snapshot,
        },
    },
    views::widgets::text::filled,
};

#[derive(Properties, PartialEq)]
pub(crate) struct ClusterQuizProps {
    pub snapshot: Rc<Snapshot>,
    pub quiz: Rc<QuizView>,
    /// The Sandbox's own stage.
    pub whole: Html,
    pub shows_whole: bool,
}

#[component]
pub(crate) fn ClusterQuiz(ClusterQuizProps { snapshot, quiz, whole, shows_whole }: &ClusterQuizProps) -> Html {
    let lab = use_lab();
    let panel = use_node_ref();
    let active = quiz.stage.question();
    let phase = active.map(|active| active.phase);
    let is_leaving = quiz.stage == QuizStage::Leaving;
    let place = (std::mem::discriminant(&quiz.stage), quiz.number, phase, active.map(|active| active.miss.is_some()));
    use_effect_with((place, panel.clone()), move |(.., panel)| {
        // Each stage replaces the controls. But a learner who has acted on the map stays there.
        let is_lost = crate::base::focus::is_unclaimed();
        let first = panel.cast::<Element>().and_then(|it| it.query_selector("input, select, .is-primary").ok()?);
        if let Some(first) = first
            && (is_lost || is_leaving || phase == Some(Phase::Open))
        {
            crate::base::focus::without_scrolling(first.unchecked_ref::<HtmlElement>());
        }
    });

    let view = &snapshot.view;
    let restart = quiz.broken.map(|node| {
        button(&lab, &restart_label(view, node), is_leaving, move |lab| {
            lab.send(SandboxCommand::Act(Action::Start { node }))
        })
    });
    let (status, controls) = match &quiz.stage {
        QuizStage::Preparing => {
            ("Looking at your cluster…".into(), html! { <progress aria-label="Preparing a question" /> })
        }
        QuizStage::Asking(active) => (Html::default(), controls(&lab, view, quiz, active)),
        QuizStage::Void(why) => (
            filled(why),
            html! { <>{ restart }{ button(&lab, "Next question", true, |lab| lab.send(QuizCommand::PoseQuestion)) }</> },
        ),
        QuizStage::Exhausted => (
            "There is nothing more to ask until this cluster changes. The lab can hide a fault in a copy of it.".into(),
            button(&lab, "Find a hidden fault", true, |lab| lab.send(QuizCommand::BreakSomething)),
        ),
        QuizStage::Leaving => {
            let node = quiz.broken.map(|node| node_label(view, node)).unwrap_or_default();
            let text = format!("You killed {node} of your real cluster for this quiz, and it is still down.");
            (text.into(), html! { <>{ button(&lab, "Leave it down", false, end) }{ restart }</> })
        }
    };

    let (right, answered) = quiz.score;
    let subject = if quiz.is_copy {
        "On a copy of your cluster".into()
    } else if quiz.is_untested {
        "The lab's prediction. Your cluster is unchanged".into()
    } else if quiz.is_held {
        "Your cluster as the question found it".into()
    } else if phase == Some(Phase::Open) && snapshot.live.is_none() {
        format!("Your cluster at {}", tenths(view.at.as_ms()))
    } else {
        "Your cluster".to_owned()
    };
    let way_back = if snapshot.live.is_some() { "Back to the cluster" } else { "Back to the Sandbox" };
    let leave = lab.clone();
    let header = html! {
        <>
            <div class="qz-place"><h1>{ "Quiz" }</h1><small>if answered > 0 { { format!("{right} of {answered} correct · ") } }{ subject }</small></div>
            <button class="ui-button qz-leave" aria-label={way_back} onclick={move |_| end(&leave)}><Glyph name="x" /><span>{ way_back }</span></button>
        </>
    };
    let stage = match (&quiz.stage, active) {
        (QuizStage::Preparing, _) => Stage::Reserved,
        (_, Some(active)) if active.picture.is_some() => Stage::Picture,
        _ => Stage::Whole,
    };
    let can_replay = quiz.is_copy && phase == Some(Phase::Judged);
    let onreplay = can_replay.then(|| sends(&lab, QuizCommand::WatchAgain));

    html! {
        <QuestionScreen snapshot={snapshot.clone()} {header} {stage} whole={whole.clone()} shows_whole={*shows_whole} {onreplay}>
            <section class="qz-panel" aria-label="Quiz" ref={panel}>
                <p role="status">{ status }</p>
                if let Some(active) = active {
                    <QuestionPanel key={quiz.number} active={active.clone()}>{ controls }</QuestionPanel>
                } else {
                    <div class="qz-controls">{ controls }</div>
                }
            </section>
        </QuestionScreen>
    }
}

fn end(lab: &Lab) {
    lab.send(QuizCommand::End);
}

/// Renders what the learner can do once the answer is locked in.
fn controls(lab: &Lab, view: &ClusterView, quiz: &QuizView, active: &ActiveQuestion) -> Html {
    match (active.phase, quiz.action.clone()) {
        (Phase::Open, _) if !quiz.is_review => {
            html! { <button type="button" class="ui-quiet" onclick={sends(lab, QuizCommand::PoseQuestion)}>{ "Another question" }</button> }
        }
        (Phase::Open, _) | (Phase::Locked, None) => Html::default(),
        (Phase::Locked, Some(action)) => {
            let label = match action {
                Action::Kill { node } => format!("Now kill {}", node_label(view, node)),
                Action::Start { node } => format!("Now start {}", node_label(view, node)),
                _ => format!("Now {}", action_label(view, &action)),
            };
            let perform = button(lab, &label, false, move |lab| lab.send(SandboxCommand::Act(action.clone())));
            html! { <><small>{ "This changes your real cluster." }</small>{ perform }{ button(lab, "Show the answer", true, |lab| lab.send(QuizCommand::ShowAnswer)) }</> }
        }
        (Phase::Playing, Some(_)) => {
            html! { <><small>{ "Waiting for the cluster's events" }</small><progress aria-label="Waiting for the cluster" /></> }
        }
        (Phase::Playing, None) => button(lab, "Skip to the result", true, |lab| lab.send(QuestionCommand::SkipOutcome)),
        (Phase::Judged, _) => {
            html! {
                <>
                    if let Some(lesson) = lab_lessons::course::entry(&quiz.lesson) { <a href={format!("#lesson={}", lesson.name)}>{ format!("Lesson: {}", lesson.title) }</a> }
                    if quiz.is_review { <a href="#interview">{ "Back to your review" }</a> }
                    if quiz.is_copy { { button(lab, "Continue from here", false, |lab| lab.send(QuizCommand::ContinueFromCopy)) } }
                    { button(lab, "Next question", quiz.broken.is_none(), |lab| lab.send(QuizCommand::PoseQuestion)) }
                    if let Some(node) = quiz.broken { { button(lab, &restart_label(view, node), true, |lab| lab.send(QuizCommand::PredictRestoration)) } }
                </>
            }
        }
    }
}

fn node_label(view: &ClusterView, id: NodeId) -> String {
    let is_controller = view.node(id).is_some_and(|node| node.kind == NodeKind::Controller);
    format!("{} {id}", if is_controller { "controller" } else { "broker" })
}

fn restart_label(view: &ClusterView, id: NodeId) -> String {
    format!("Start {} again", node_label(view, id))
}
