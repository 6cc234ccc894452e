//! The selectors of the picture's subject: the whole cluster or one scene, and the open partition.

use std::rc::Rc;

use lab_common::{id::TopicPartition, text::capitalize};
use lab_lessons::format::scene::Scene;
use lab_runtime::view::ClusterView;
use web_sys::HtmlSelectElement;
use yew::prelude::*;

use crate::{
    base::handlers::{field_index, field_value},
    state::{
        context::use_choose,
        model::{self, directories},
        ui::UiAction,
    },
};

/// Returns the scenes that have something to show in this cluster.
fn choices(view: &ClusterView) -> impl Iterator<Item = Scene> {
    let topologies = || view.applications().filter_map(|it| it.topology.as_ref());
    Scene::ALL.into_iter().filter(move |scene| match scene {
        Scene::Gate => view.security.is_some(),
        Scene::Windows => topologies().any(|it| it.window_ms.is_some()),
        Scene::Join => topologies().any(|it| it.join.is_some()),
        Scene::Services => topologies().any(|it| it.service.is_some()),
        Scene::Mirror => view.mirror.is_some(),
        Scene::Sizing => !view.network.is_empty(),
        Scene::Tiered => view.remote_storage.is_some(),
        Scene::Directories => directories::exist(view),
        _ => true,
    })
}

/// Returns the scene after `scene`, including the selections on the map. The whole cluster follows the last one.
pub(crate) fn next_scene(view: &ClusterView, scene: Option<Scene>) -> Option<Scene> {
    let mut later = choices(view).skip_while(|it| scene.is_some_and(|scene| scene != *it));
    later.nth(usize::from(scene.is_some()))
}

#[derive(Properties, PartialEq)]
pub(crate) struct SceneChoiceProps {
    pub view: Rc<ClusterView>,
    pub scene: Option<Scene>,
}

#[component]
pub(crate) fn SceneChoice(props: &SceneChoiceProps) -> Html {
    let choose = use_choose();
    let select = use_node_ref();
    // The `selected` attribute only sets the initial option.
    use_effect_with((select.clone(), props.scene), |(select, scene)| {
        select.cast::<HtmlSelectElement>().iter().for_each(|select| select.set_value(scene.map_or("", Scene::name)));
    });
    let onchange = move |event: Event| {
        choose.dispatch(UiAction::Scene(Scene::named(&field_value(&event))));
    };
    let option = |scene: Scene| {
        let name = if scene == Scene::Flow { "records" } else { scene.name() };
        html! { <option value={scene.name()}>{ capitalize(name) }</option> }
    };
    html! {
        <select class="field" aria-label="Scene" title="What the picture shows (V)" ref={select} {onchange}>
            <option value="">{ "Whole cluster" }</option>
            { for choices(&props.view).map(option) }
        </select>
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct PartitionChoiceProps {
    pub view: Rc<ClusterView>,
    pub partition: TopicPartition,
}

#[component]
pub(crate) fn PartitionChoice(props: &PartitionChoiceProps) -> Html {
    let choose = use_choose();
    let is_listed = |name: &TopicPartition| !model::is_internal_topic(&name.topic) || *name == props.partition;
    let partitions: Vec<TopicPartition> =
        model::headlines(&props.view).into_iter().map(|it| it.partition.name).filter(is_listed).collect();
    let option = |it: &TopicPartition| html! { <option key={it.to_string()} selected={*it == props.partition}>{ it.to_string() }</option> };
    let options: Html = partitions.iter().map(option).collect();
    let onchange = move |event: Event| {
        partitions.get(field_index(&event)).into_iter().for_each(|name| choose.dispatch(UiAction::Large(name.clone())));
    };
    html! { <select class="field" aria-label="Partition" {onchange}>{ options }</select> }
}
