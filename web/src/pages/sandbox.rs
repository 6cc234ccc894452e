//! The Sandbox as it opens: one scene, the status line and the commonest actions. Inspect opens all the tools.

use std::rc::Rc;

use lab_lessons::{SCENE_VERBS, Scene};
use lab_runtime::view::{Action, ClusterView};
use web_sys::HtmlSelectElement;
use yew::prelude::*;

use crate::{
    base::{icon::Glyph, pace, route::Section},
    pages::{frame::playback::Playback, site::SiteHeader},
    state::{
        context::{use_choose, use_click, use_lab},
        lab::{Snapshot, link::share},
        model::{self, subject::Subject},
        ui::{Dialog, Ui, UiAction},
    },
    views::{scene::SceneView, stage::SceneChoice},
};

#[derive(Properties, PartialEq)]
pub(crate) struct SandboxProps {
    pub snapshot: Rc<Snapshot>,
    pub ui: Rc<Ui>,
}

#[component]
pub(crate) fn Sandbox(SandboxProps { snapshot, ui }: &SandboxProps) -> Html {
    let (lab, choose, build) = (use_lab(), use_choose(), use_click(|| UiAction::Dialog(Some(Dialog::Build))));
    let (chosen, sent) = (use_state_eq(|| opening_scene(&snapshot.view)), use_mut_ref(|| 0));
    let onscene = Callback::from({
        let chosen = chosen.setter();
        move |scene: Option<Scene>| scene.into_iter().for_each(|scene| chosen.set(scene))
    });
    let partitions = model::headlines(&snapshot.view).into_iter().map(|headline| headline.partition);
    let partitions: Vec<_> = partitions.filter(|it| !model::is_internal(it)).map(|it| it.name).collect();
    let options: Html = partitions
        .iter()
        .map(|it| html! { <option key={it.to_string()} selected={*it == ui.partition}>{ it.to_string() }</option> })
        .collect();
    let onpartition = move |event: Event| {
        let index = event.target_unchecked_into::<HtmlSelectElement>().selected_index() as usize;
        partitions.get(index).into_iter().for_each(|name| choose.dispatch(UiAction::Large(name.clone())));
    };
    let produce = {
        let (lab, name) = (lab.clone(), ui.partition.clone());
        move |_| {
            *sent.borrow_mut() += 1;
            let (topic, partition, value) =
                (name.topic.clone(), Some(name.partition), format!("no. {}", sent.borrow()));
            lab.act_on_scene(&Action::Produce { producer: None, topic, partition, key: Some("you".into()), value });
        }
    };
    let shared_at = lab.workspace().shared_at;
    html! {
        <div class="ui-site sb-calm">
            <SiteHeader section={Section::Sandbox} />
            <main class="ls-stage" id="cluster" tabindex="-1" aria-label="Cluster">
                <div class="sb-bar">
                    <h1>{ "Sandbox" }</h1>
                    <SceneChoice view={snapshot.view.clone()} scene={Some(*chosen)} onchange={onscene} is_required=true />
                    <select class="field" aria-label="Partition" onchange={onpartition}>{ options }</select>
                    if let Some(at) = shared_at { <span class="badge lead" role="note" aria-label="Shared moment">{ format!("Shared moment at {}", pace::seconds(at)) }</span> }
                    <button class="ui-button" data-press="Produce" onclick={produce}><Glyph name="producer" />{ "Produce" }</button>
                    <button class="ui-button" onclick={build}><Glyph name="plus" />{ "Build" }</button>
                    <button class="ui-button" onclick={move |_| share(&lab)}><Glyph name="copy" />{ "Share" }</button>
                </div>
                <SceneView snapshot={snapshot.clone()} subject={Subject::new(*chosen, ui.partition.clone())} verbs={SCENE_VERBS.to_vec()} theme={ui.settings.theme} />
                <Playback snapshot={snapshot.clone()} is_covered=false />
            </main>
        </div>
    }
}

/// Returns the scene that shows what is special about a cluster.
fn opening_scene(view: &ClusterView) -> Scene {
    match () {
        () if view.security.is_some() => Scene::Gate,
        () if view.remote_storage.is_some() => Scene::Tiered,
        () if model::directories::exist(view) => Scene::Directories,
        () if view.applications().next().is_some() => Scene::Pipeline,
        () if view.consumers().filter(|consumer| consumer.group_id.is_some()).count() > 2 => Scene::Group,
        () => Scene::Replication,
    }
}
