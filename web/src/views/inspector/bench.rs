//! Controls that change the inspected item: a topic's configuration, through an admin request, and a node's network
//! links. Lessons have their own buttons instead.

use lab_common::id::NodeId;
use lab_protocol::config::{
    fields::TOPIC_ACTED_ON,
    table::{self, Scope},
};
use lab_runtime::{
    command::AdminCommand,
    trace::Names as _,
    view::{Action, ClusterView, LinkView},
};
use web_sys::{HtmlInputElement, HtmlSelectElement};
use yew::prelude::*;

use super::storage;
use crate::{
    base::handlers::{field_value, handler, on_submit},
    state::{
        context::{sends, use_lab},
        lab::{Lab, SandboxCommand},
        model,
        ui::Selection,
    },
};

pub(super) fn controls(lab: &Lab, view: &ClusterView, selection: &Selection) -> Html {
    match selection {
        Selection::Partition(partition) => {
            html! { <>{ storage::partition_buttons(lab, view, partition) }<Topic topic={partition.topic.to_string()} /></> }
        }
        Selection::Node(node) if view.node(*node).is_some() => {
            html! { <>{ storage::disk_buttons(lab, view, *node) }{ links(lab, view, *node) }</> }
        }
        _ => Html::default(),
    }
}

#[derive(Properties, PartialEq)]
struct TopicProps {
    topic: String,
}

#[component]
fn Topic(props: &TopicProps) -> Html {
    let lab = use_lab();
    let key = use_node_ref();
    let value = use_node_ref();
    let chosen = use_state_eq(|| "min.insync.replicas".to_owned());
    let known = table::key(Scope::Topic, &chosen);
    let onchange = handler(&chosen, |chosen, event: Event| chosen.set(field_value(&event)));
    let onsubmit = on_submit(&(key.clone(), value.clone(), props.topic.clone()), move |(key, value, topic)| {
        let (Some(key), Some(value)) = (key.cast::<HtmlSelectElement>(), value.cast::<HtmlInputElement>()) else {
            return;
        };
        // Validate locally, with Kafka's error message, before sending the request.
        if let Some(Err(why)) = table::key(Scope::Topic, &key.value()).map(|known| known.parse(&value.value())) {
            return lab.notify_error(why);
        }
        let command = AdminCommand::Config { topic: topic.clone(), key: key.value(), value: value.value() };
        lab.send(SandboxCommand::Act(Action::Admin { command }));
    });
    html! {
        <section class="block">
            <h3>{ format!("Change topic {}", props.topic) }</h3>
            <form class="bench" {onsubmit}>
                <select class="field" ref={key} {onchange} aria-label={format!("Setting of {}", props.topic)}>
                    { for TOPIC_ACTED_ON.iter().map(|name| html! { <option key={*name} value={*name} selected={*chosen == *name}>{ *name }</option> }) }
                </select>
                <input class="field" ref={value} aria-label={format!("Value of {}", *chosen)} placeholder="value" title={known.and_then(|key| key.default).map(|default| format!("Kafka's default: {default}"))} />
                <button class="btn">{ "Set" }</button>
            </form>
            <p class="small dim">{ known.map(|key| key.documentation) }</p>
        </section>
    }
}

fn links(lab: &Lab, view: &ClusterView, node: NodeId) -> Html {
    let button = |other: NodeId| {
        let (a, b) = (node, other);
        let is_cut = |link: &LinkView| link.cut && [(a, b), (b, a)].contains(&(link.a, link.b));
        let cut = view.links.iter().any(is_cut);
        let onclick = sends(lab, SandboxCommand::Act(Action::Cut { a, b, one_way: false }));
        html! { <button key={other.0} class="btn low" disabled={cut} {onclick}>{ format!("{} {}", if cut { "cut from" } else { "Cut from" }, view.name(other)) }</button> }
    };
    let others = model::controllers(view).chain(model::brokers(view).map(|(node, _)| node));
    let others = others.map(|node| node.id).filter(|id| *id != node);
    let heal = sends(lab, SandboxCommand::Act(Action::Heal));
    html! {
        <section class="block">
            <h3>{ "Network links" }</h3>
            <p class="bench">{ for others.map(button) }<button class="btn low" disabled={view.links.is_empty()} onclick={heal}>{ "Heal all" }</button></p>
        </section>
    }
}
