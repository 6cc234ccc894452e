//! The Sandbox and the live cluster: the picture with the commonest actions. Inspect adds a drawer with all the tools.

mod bar;
mod drawer;
mod presets;

use std::rc::Rc;

use gloo::timers::callback::Timeout;
use yew::prelude::*;

use self::{
    bar::{Bar, MainActions},
    drawer::Drawer,
    presets::Presets,
};
use crate::{
    base::{dom::focus, focus::was_left_behind, hooks::use_is_phone, route::Section},
    pages::{breaking::narrated, design::FailedRequirement, frame::playback::Playback, site::SiteHeader},
    state::{
        context::{use_choose, use_lab},
        driver,
        lab::Snapshot,
        ui::{Ui, UiAction},
    },
    views::{
        cluster::{ClusterPicture, Controls},
        quiz::ClusterQuiz,
    },
};

#[derive(Properties, PartialEq)]
pub(crate) struct SandboxProps {
    pub snapshot: Rc<Snapshot>,
    pub ui: Rc<Ui>,
}

#[component]
pub(crate) fn Sandbox(SandboxProps { snapshot, ui }: &SandboxProps) -> Html {
    use_saved_dock(ui);
    use_effect_with((), |()| {
        if was_left_behind() {
            focus("#cluster");
        }
    });
    let is_phone = use_is_phone();
    let lab = use_lab();
    let is_ready = !snapshot.playing && !snapshot.view.nodes.is_empty();
    use_effect_with(is_ready, move |is_ready| is_ready.then(|| driver::quiz_me_if_wanted(&lab)).unwrap_or_default());

    use_effect_with(snapshot.quiz.is_some(), |is_quiz| {
        let is_quiz = *is_quiz;
        move || is_quiz.then(|| Timeout::new(0, || focus("#quiz-me")).forget()).map_or((), drop)
    });

    // A question may be about any part of the map.
    let scene = if snapshot.quiz.is_none() { ui.scene } else { None };
    let controls = Controls::of_sandbox(snapshot, ui.inspecting);
    let (section, heading) = match &snapshot.live {
        Some(_) if snapshot.no_faults.is_some() => (Section::Live, "Attached cluster"),
        Some(_) => (Section::Live, "Live cluster"),
        None => (Section::Sandbox, "Sandbox"),
    };
    // A phone's bar has space only for the cluster's health.
    let has_presets = snapshot.live.is_none();
    let actions = html! { <MainActions snapshot={snapshot.clone()} ui={ui.clone()} /> };
    let title = is_phone.then(|| html! { <>if has_presets { <Presets is_folded=true /> }{ actions.clone() }</> });
    let class = classes!(
        "sb-page",
        ui.inspecting.then_some("has-drawer"),
        ui.dock.map(|_| "has-dock"),
        ui.wide.then_some("has-wire")
    );

    // The question screen has the main region and the heading.
    let tag = if snapshot.quiz.is_some() { "div" } else { "main" };
    let stage = html! {
        <>
            <@{tag} class="ls-stage ui-site" id="cluster" tabindex="-1" aria-label={snapshot.quiz.is_none().then_some("Cluster")}>
                if snapshot.quiz.is_none() { <h1 class="hide">{ heading }</h1> }
                <Bar snapshot={snapshot.clone()} ui={ui.clone()} controls={controls.clone()}>if !is_phone && snapshot.quiz.is_none() { { actions } }</Bar>
                <div class="sb-picture">
                    <FailedRequirement />
                    if let Some(narrative) = &snapshot.narrative { { narrated(narrative, snapshot.now) } }
                    <ClusterPicture snapshot={snapshot.clone()} ui={ui.clone()} {scene} partition={ui.partition.clone()} controls={controls.clone()} has_status=false can_produce=true />
                </div>
                <Playback snapshot={snapshot.clone()} focus={ui.partition.clone()} is_covered=false />
            </@>
            if ui.inspecting { <Drawer snapshot={snapshot.clone()} ui={ui.clone()} /> }
        </>
    };
    if let Some(quiz) = snapshot.quiz.clone() {
        let whole = html! { <div {class}>{ stage }</div> };
        return html! { <ClusterQuiz snapshot={snapshot.clone()} {quiz} {whole} shows_whole={ui.shows_whole} /> };
    }

    html! {
        <div {class}>
            { skip("Skip to the brokers", "[data-part^='broker:'] .ct-main") }
            if controls.can_edit { { skip("Skip to the next moves", ".mp-moves") } }
            if snapshot.live.is_none() { { skip("Skip to the playback", ".ls-play") } }
            <SiteHeader {section} {title} />
            if has_presets && !is_phone { <Presets is_folded=false /> }
            { stage }
        </div>
    }
}

/// Draws a button that appears only for the keyboard, and moves its focus to `selector` or else to the stage.
fn skip(label: &'static str, selector: &'static str) -> Html {
    html! { <button class="skip" onclick={move |_| ["#cluster", selector].into_iter().for_each(focus)}>{ label }</button> }
}

/// Remembers, for this cluster, which tool panel is open.
#[hook]
fn use_saved_dock(ui: &Ui) {
    let lab = use_lab();
    let choose = use_choose();
    let kept = use_memo((), |()| if ui.inspecting { lab.workspace().dock } else { None });
    use_effect_with(*kept, move |kept| kept.iter().for_each(|dock| choose.dispatch(UiAction::Dock(Some(*dock)))));
    use_effect_with(ui.dock, move |dock| lab.workspace().dock = *dock);
}
