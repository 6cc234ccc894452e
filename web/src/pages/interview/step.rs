//! The cluster beside an open question's follow-up, which performs the lesson step that the model answer links to.

use lab_common::text::tenths;
use lab_lessons::interview::{Turn, answers};
use yew::prelude::*;

use super::computed::inspector;
use crate::{
    base::icon::Glyph,
    pages::frame::directed::StepPicture,
    state::{
        context::{PageProps, use_click, use_lab},
        lab::{InterviewCommand, PlaybackCommand, StepScene},
        library::use_answers,
        ui::UiAction,
    },
    views::{cluster::ClusterPicture, widgets::markdown::formatted},
};

#[component]
pub(super) fn RunningStep(PageProps { snapshot, ui }: &PageProps) -> Html {
    let (lab, close, _) = (use_lab(), use_click(|| UiAction::Inspect(false)), use_answers());
    let Some(interview) = &snapshot.interview else { return Html::default() };
    let (Some(Turn::Open { open }), Some(step)) = (interview.attempt.turn(), &interview.step) else {
        return Html::default();
    };
    let StepScene { scene, partition, highlights, directed } = step.clone();
    let partition = partition.unwrap_or_else(|| ui.partition.clone());
    let (label, glyph) = if snapshot.playing { ("Pause the cluster", "pause") } else { ("Play the cluster", "play") };
    let toggle = lab.clone();
    html! {
        <section class="iv-cluster" id="cluster" tabindex="-1" aria-label="Cluster">
            if let Some(model) = answers::get(open) {
                <p class="ui-health"><Glyph name="info" /><span><b>{ "For the previous question: " }</b>{ formatted(&model.link.caption) }</span></p>
            }
            if let Some(view) = directed {
                <StepPicture snapshot={snapshot.clone()} {view} about={partition} {highlights} />
            } else {
                <ClusterPicture snapshot={snapshot.clone()} ui={ui.clone()} scene={Some(scene)} {partition} {highlights} has_status=false />
            }
            <div class="iv-playback">
                <button class="ui-icon" aria-label={label} title={label} onclick={move |_| toggle.send(PlaybackCommand::Toggle)}><Glyph name={glyph} /></button>
                <span>{ tenths(snapshot.now.as_ms()) }</span>
                <button class="ui-button" onclick={move |_| lab.send(InterviewCommand::RepeatStep)}><Glyph name="replay" />{ "Run it again" }</button>
            </div>
            { inspector(snapshot, ui, close) }
        </section>
    }
}
