//! Key facts about the selection, in two columns above the tabs.

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::view::ClusterView;
use yew::prelude::*;

use super::record;
use crate::state::{
    model,
    ui::{Selection, Ui},
};

pub(super) fn list(view: &ClusterView, ui: &Ui) -> Html {
    let facts = match &ui.selection {
        Selection::Node(id) => of_node(view, *id),
        Selection::Partition(partition) => of_partition(view, partition),
        Selection::Event(_) => of_partition(view, &ui.partition),
        Selection::Record(id) => record::facts(view, id),
    };
    html! { <dl class="facts">{ for facts.into_iter().map(|(name, value)| html! { <div key={name}><dt>{ name }</dt><dd>{ value }</dd></div> }) }</dl> }
}

type Rows = Vec<(&'static str, Html)>;

fn of_partition(view: &ClusterView, partition: &TopicPartition) -> Rows {
    let Some(h) = model::headline(view, partition) else {
        return vec![("partition", html! { format!("{partition} does not exist yet") })];
    };
    let p = &h.partition;
    let leader = if p.leader < 0 { "none".to_string() } else { p.leader.to_string() };
    let under = (p.isr.len() as i32) < p.min_insync_replicas;
    let isr = html! {
        <>{ format!("{{{}}} ", model::list(&p.isr, ", ")) }
            if p.min_insync_replicas > 0 { <span class={if under { "warn" } else { "dim" }} style="font-weight:400">{ format!("{} min {}", if under { "<" } else { "≥" }, p.min_insync_replicas) }</span> }</>
    };
    vec![
        ("leader", html! { leader }),
        ("replicas", html! { format!("[{}]", model::list(&p.replicas, ", ")) }),
        ("leader epoch", html! { p.leader_epoch }),
        ("ISR", isr),
        ("partition epoch", html! { model::number_or_unknown(p.partition_epoch) }),
        (
            "HW, LEO",
            html! { if h.log_end_offset < 0 { { "–" } } else { { format!("{}, {}", h.high_watermark, h.log_end_offset) } } },
        ),
    ]
}

fn of_node(view: &ClusterView, id: NodeId) -> Rows {
    let Some(node) = view.node(id) else { return vec![("node", html! { "not in this cluster" })] };
    let mut rows: Rows = vec![("process", html! { view.state_of(node).name() }), ("address", html! { &node.address })];
    rows.extend(node.pid.map(|pid| ("pid", html! { pid })));
    if let Some(broker) = &node.broker {
        rows.push(("broker epoch", html! { model::number_or_unknown(broker.broker_epoch) }));
        rows.push(("metadata", html! { broker.metadata_offset }));
        let fenced = if model::fenced(view, id) { "yes" } else { "no" };
        let note = if view.running_controller().is_some() { "" } else { " (unconfirmed: no active controller)" };
        rows.push(("fenced", html! { format!("{fenced}{note}") }));
        if let Some((left, silent, _)) = model::countdown(view, id) {
            rows.push(("heartbeat", html! { format!("{silent} ms ago") }));
            rows.push(("session ends", html! { format!("in {left} ms") }));
        }
    }
    if let Some(c) = &node.controller {
        rows.push(("role", html! { c.role.name() }));
        rows.push(("quorum epoch", html! { c.epoch }));
        rows.push(("leader", html! { c.leader.map_or_else(|| "unknown".into(), |l| l.to_string()) }));
        rows.push(("voted for", html! { c.voted_for.map_or_else(|| "none".into(), |l| l.to_string()) }));
        rows.push(("HW, LEO", html! { format!("{}, {}", c.high_watermark, c.log_end_offset) }));
    }
    rows
}
