//! The bar above the Sandbox's picture: the cluster's health, and the actions that concern the whole page.

use std::rc::Rc;

use lab_lessons::format::scene::Scene;
use yew::prelude::*;

use super::SandboxProps;
use crate::{
    base::{icon::Glyph, pace},
    state::{
        browse::api::has_cluster,
        context::{use_choose, use_click, use_lab},
        lab::{PlaybackCommand, QuizCommand, Snapshot},
        ui::{Dialog, Ui, UiAction},
    },
    views::{
        cluster::{Controls, PartitionChoice, ProduceForm, SceneChoice},
        widgets::{
            health::HealthLine,
            menu::{Menu, MenuItem},
        },
    },
};

#[derive(Properties, PartialEq)]
pub(super) struct BarProps {
    pub snapshot: Rc<Snapshot>,
    pub ui: Rc<Ui>,
    pub controls: Controls,
    pub children: Html,
}

#[component]
pub(super) fn Bar(BarProps { snapshot, ui, controls, children }: &BarProps) -> Html {
    let lab = use_lab();
    let shared_at = lab.workspace().shared_at;
    let verdict = lab.workspace().round.as_ref().map(|round| round.back.clone());
    let live = snapshot.live.as_ref().map(|live| match live.connected {
        false => "live, not connected",
        true if snapshot.no_faults.is_some() => "attached",
        true => "live",
    });
    // The map has its own form, and a button for each partition.
    let is_map = matches!(ui.scene, None | Some(Scene::Flow | Scene::Replication | Scene::Group | Scene::Log))
        || ui.follows_vote;

    html! {
        <div class="sb-bar">
            // A replay has its own narrative, which a healthy cluster at its end would seem to contradict.
            if snapshot.narrative.is_some() {
                <div class="ui-health"><Glyph name="info" /><p>{ "A replay of Break my settings" }</p></div>
            } else {
                <HealthLine snapshot={snapshot.clone()} focus={ui.partition.clone()} has_why=true />
            }
            if let Some(at) = shared_at { <span class="badge lead sb-shared" role="note" aria-label="Shared moment">{ format!("Shared moment at {}", pace::seconds(at)) }</span> }
            if let Some(live) = live {
                <span class="badge lead">{ live }</span>
                <a class="ui-button" href="#topics" aria-label="Browse topics">{ "Topics" }</a>
            }
            if let Some(href) = verdict { <a class="ui-button" {href} aria-label="Back to the verdict"><Glyph name="left" />{ "Verdict" }</a> }
            if !is_map && snapshot.quiz.is_none() {
                <div class="sb-subject">
                    <PartitionChoice view={snapshot.view.clone()} partition={ui.partition.clone()} />
                    <ProduceForm partition={ui.partition.clone()} controls={controls.clone()} />
                </div>
            }
            if snapshot.quiz.is_none() { <button class="ui-button" id="quiz-me" onclick={move |_| lab.send(QuizCommand::PoseQuestion)}>{ "Quiz me" }</button> }
            { children.clone() }
            <MoreActions seed={snapshot.seed} has_background={snapshot.background} />
        </div>
    }
}

#[component]
pub(super) fn MainActions(SandboxProps { snapshot, ui }: &SandboxProps) -> Html {
    let build = use_click(|| UiAction::Dialog(Some(Dialog::Build)));
    let share = use_click(|| UiAction::Dialog(Some(Dialog::Share)));
    html! {
        <div class="sb-actions">
            <SceneChoice view={snapshot.view.clone()} scene={ui.scene} />
            <button class="ui-button" onclick={build}>{ "Build" }</button>
            <button class="ui-button" onclick={share}>{ "Share" }</button>
        </div>
    }
}

#[derive(Properties, PartialEq)]
struct MoreActionsProps {
    seed: Option<u64>,
    has_background: bool,
}

#[component]
fn MoreActions(props: &MoreActionsProps) -> Html {
    let lab = use_lab();
    let choose = use_choose();
    let has_run = lab.workspace().address.is_some();
    let offers_live = !lab.is_live() && !has_cluster();

    let open = |dialog: Dialog| {
        let choose = choose.clone();
        Callback::from(move |_| choose.dispatch(UiAction::Dialog(Some(dialog))))
    };
    let is_shown = props.has_background;
    let hint = format!("{} heartbeats and empty fetches", if is_shown { "Hide" } else { "Show" });

    html! {
        <Menu label="More actions" class="ui-button">
            if has_run { <MenuItem label="Reset" hint="Discard this run and start again" onclick={open(Dialog::Reset)} /> }
            <MenuItem label="Background traffic" {hint} onclick={move |_| lab.send(PlaybackCommand::ShowBackground(!is_shown))} />
            <MenuItem label="Settings" onclick={open(Dialog::Settings)} />
            <MenuItem label="Help and shortcuts" onclick={open(Dialog::Help)} />
            if offers_live { <a href="#live">{ "Live cluster" }</a> }
            if let Some(seed) = props.seed { <hr /><p><small>{ format!("Seed {seed:X}") }</small></p> }
        </Menu>
    }
}
