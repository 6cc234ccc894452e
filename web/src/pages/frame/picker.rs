//! The controls with which a learner chooses what to view during an incident: the scene, and its partition.

use std::rc::Rc;

use lab_common::id::TopicPartition;
use lab_lessons::format::scene::Scene;
use lab_runtime::view::ClusterView;
use yew::prelude::*;

use crate::{
    state::{
        context::{chooses, use_choose},
        ui::UiAction,
    },
    views::cluster::PartitionChoice,
};

#[derive(Properties, PartialEq)]
pub(super) struct PickerProps {
    pub view: Rc<ClusterView>,
    /// The scene on screen, or `None` for the whole cluster.
    pub scene: Option<Scene>,
    pub partition: TopicPartition,
}

#[component]
pub(super) fn Picker(props: &PickerProps) -> Html {
    let choose = use_choose();
    let view = &props.view;
    let tab = |scene: Option<Scene>| {
        let onclick = chooses(&choose, UiAction::Scene(scene));
        html! { <button aria-pressed={(scene == props.scene).to_string()} {onclick}>{ scene.map_or("cluster", Scene::name) }</button> }
    };
    let first = if view.security.is_some() { Scene::Gate } else { Scene::Flow };
    let applies = |scene: &Scene| match scene {
        Scene::Group => view.consumers().any(|consumer| consumer.group_id.is_some()),
        _ => true,
    };
    let scenes = [first, Scene::Replication, Scene::Group, Scene::Quorum, Scene::Log, Scene::Pipeline];
    html! {
        <div class="ls-picker">
            <div role="group" aria-label="Scene">{ tab(None) }{ for scenes.into_iter().filter(applies).map(Some).map(tab) }</div>
            if props.scene.is_some_and(|scene| scene != Scene::Quorum) { <PartitionChoice view={view.clone()} partition={props.partition.clone()} /> }
        </div>
    }
}
