//! The controls with which a learner chooses what to view during an incident: the scene, the partition or topic, and
//! the consumer group.

use lab_lessons::Scene;
use lab_runtime::view::ClusterView;
use web_sys::HtmlSelectElement;
use yew::prelude::*;

use crate::state::{
    context::use_choose,
    model::{self, subject::Subject},
    ui::UiAction,
};

#[derive(Properties, PartialEq)]
pub(super) struct PickerProps {
    pub view: std::rc::Rc<ClusterView>,
    pub subject: Subject,
    pub group: Option<String>,
    pub ongroup: Callback<Option<String>>,
}

#[component]
pub(super) fn Picker(props: &PickerProps) -> Html {
    let (PickerProps { view, subject, .. }, choose) = (props, use_choose());
    let tab = |scene: Scene| {
        let choose = choose.clone();
        let onclick = move |_| choose.dispatch(UiAction::Scene(Some(scene)));
        html! { <button aria-pressed={(scene == subject.scene).to_string()} {onclick}>{ scene.name() }</button> }
    };
    // Use the same order as the scene, which shows the progress of the first group.
    let mut groups: Vec<String> = Vec::new();
    for id in view.consumers().filter_map(|consumer| consumer.group_id.as_ref()) {
        groups.extend((!groups.contains(id)).then(|| id.clone()));
    }
    // A phone has room for six tabs.
    let first = if view.security.is_some() { Scene::Gate } else { Scene::Flow };
    let scenes = [first, Scene::Replication, Scene::Group, Scene::Quorum, Scene::Log, Scene::Pipeline];
    let scenes = scenes.into_iter().filter(|scene| *scene != Scene::Group || !groups.is_empty());
    let partitions = model::headlines(view).into_iter().map(|headline| headline.partition);
    let mut partitions: Vec<_> = partitions.filter(|it| !model::is_internal(it)).map(|it| it.name).collect();
    let is_topic = matches!(subject.scene, Scene::Flow | Scene::Group | Scene::Gate);
    partitions.retain(|name| !is_topic || name.partition == 0);
    let names = partitions.iter().map(|name| if is_topic { name.topic.clone() } else { name.to_string() }).collect();
    let shown = if is_topic { subject.partition.topic.clone() } else { subject.partition.to_string() };
    let onpartition = Callback::from({
        let choose = choose.clone();
        move |index: usize| {
            partitions.get(index).into_iter().for_each(|name| choose.dispatch(UiAction::Large(name.clone())))
        }
    });
    let ongroup = props.ongroup.reform({
        let groups = groups.clone();
        move |index: usize| groups.get(index).cloned()
    });
    html! {
        <div class="ls-picker">
            <div role="group" aria-label="Scene">{ for scenes.map(tab) }</div>
            if !matches!(subject.scene, Scene::Quorum | Scene::Pipeline) { { select(if is_topic { "Topic" } else { "Partition" }, names, Some(&shown), onpartition) } }
            if subject.scene == Scene::Group { { select("Group", groups.clone(), props.group.as_ref().or(groups.first()), ongroup) } }
        </div>
    }
}

/// Renders a drop-down list of `names` with `chosen` selected, or nothing if there are fewer than two names. `onchoose`
/// receives the index of the user's choice.
fn select(label: &'static str, names: Vec<String>, chosen: Option<&String>, onchoose: Callback<usize>) -> Html {
    let onchange =
        onchoose.reform(|event: Event| event.target_unchecked_into::<HtmlSelectElement>().selected_index() as usize);
    let option =
        |name: &String| html! { <option key={name.as_str()} selected={Some(name) == chosen}>{ name }</option> };
    html! { if names.len() > 1 { <select aria-label={label} {onchange}>{ for names.iter().map(option) }</select> } }
}
