//! A marked question of an interview, a review or a test, on the question screen.

use std::rc::Rc;

use yew::prelude::*;

use super::{bar::Bar, ways_on};
use crate::{
    base::hooks::use_heading,
    state::{
        context::{PageProps, sends, use_click, use_lab},
        lab::{InterviewScreen, QuestionCommand, Snapshot},
        ui::{Ui, UiAction},
    },
    views::{
        cluster::ClusterPicture,
        inspector::Inspector,
        quiz::{QuestionPanel, QuestionScreen, Stage, button},
    },
};

#[component]
pub(super) fn ComputedQuestion(PageProps { snapshot, ui }: &PageProps) -> Html {
    let lab = use_lab();
    let heading = use_heading();
    let close = use_click(|| UiAction::Inspect(false));
    let Some(interview) = &snapshot.interview else { return Html::default() };
    let InterviewScreen::Asking { topic, says, active, scene } = &interview.place else { return Html::default() };

    let question = active.question.as_ref().ok();
    let stage = match scene {
        Some(_) => Stage::Picture,
        None if question.is_some_and(|it| !it.reveal.actions.is_empty() && it.output.is_none()) => Stage::Reserved,
        None => Stage::Absent,
    };
    let whole = html! {
        if let Some((scene, partition)) = scene {
            <div class="iv-cluster" id="cluster" tabindex="-1">
                <ClusterPicture snapshot={snapshot.clone()} ui={ui.clone()} scene={*scene} partition={partition.as_ref().unwrap_or(&ui.partition).clone()} has_status=false />
                { inspector(snapshot, ui, close) }
            </div>
        }
    };
    let onreplay = (active.is_judged() && active.has_outcome()).then(|| sends(&lab, QuestionCommand::ShowOutcome));

    let kind =
        if scene.is_some() || question.is_some_and(|it| it.source.is_none()) { "Scenario" } else { "Knowledge check" };
    // In a follow-up stored by release 0.2.0, the text may be only a lead-in that ends with a colon. Omit it.
    let lead = says.clone().filter(|says| !says.ends_with(':'));
    let header = html! { <Bar interview={interview.clone()} /> };
    html! {
        <QuestionScreen snapshot={snapshot.clone()} {header} {stage} {whole} shows_whole={ui.shows_whole} {onreplay}>
            <h1 class="ui-label" ref={heading} tabindex="-1">{ format!("{kind} · {topic}") }</h1>
            <QuestionPanel active={(**active).clone()} {lead}>
                if active.is_watching() {
                    { button(&lab, "Skip to the result", true, |lab| lab.send(QuestionCommand::SkipOutcome)) }
                } else {
                    { ways_on(&lab, &interview.attempt) }
                }
            </QuestionPanel>
        </QuestionScreen>
    }
}

/// Renders the inspector over the cluster, if the learner has opened it.
pub(super) fn inspector(snapshot: &Rc<Snapshot>, ui: &Rc<Ui>, close: Callback<MouseEvent>) -> Html {
    html! {
        if ui.inspecting {
            <div class="iv-inspect">
                <button class="ui-button" onclick={close}>{ "Close the inspector" }</button>
                <Inspector snapshot={snapshot.clone()} ui={ui.clone()} />
            </div>
        }
    }
}
