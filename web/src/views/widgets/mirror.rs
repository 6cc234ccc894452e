//! A text version of the cluster for screen readers: each partition as a group with a description and data attributes,
//! plus brokers and consumer groups when the diagram is hidden.

use std::rc::Rc;

use lab_common::id::NodeId;
use lab_runtime::view::{ClusterView, Headline, NodeView};
use yew::prelude::*;

use crate::{
    state::{
        context::{SnapshotProps, chooses, use_choose},
        lab::Snapshot,
        model::{self, tiered},
        ui::{Selection, UiAction},
    },
    views::widgets::group::{description, labelled, member_description, use_groups},
};

/// Describes the two tiers of each tiered partition, as its leader sees them.
fn remote_tiers(view: &ClusterView) -> Html {
    let leaders = model::brokers(view).flat_map(|(_, broker)| &broker.replicas).filter(|replica| replica.is_leader);
    let tiers = leaders.filter_map(|log| {
        let text = format!("{}, {}", tiered::description(log)?, tiered::local_description(log));
        Some(html! { <section role="group" aria-label={format!("Tiers of {}", log.name)}><p>{ text }</p></section> })
    });
    tiers.collect()
}

/// Describes each partition. With `can_inspect`, each has a button that selects it.
pub(crate) fn partitions(headlines: &[Headline], can_inspect: bool) -> Html {
    let partition =
        |it: &Headline| html! { <Partition key={it.partition.name.to_string()} headline={it.clone()} {can_inspect} /> };
    headlines.iter().map(partition).collect()
}

/// Returns a broker's accessible name and description, such as `Broker 1` and `alive, leads orders-0`.
pub(crate) fn broker(view: &ClusterView, node: &NodeView, headlines: &[Headline]) -> (String, String) {
    (format!("Broker {}", node.id), model::broker_description(view, node, headlines))
}

/// Describes the brokers other than those that are `drawn`.
pub(crate) fn brokers(view: &ClusterView, headlines: &[Headline], drawn: &[NodeId]) -> Html {
    let hidden = model::brokers(view).filter(|(node, _)| !drawn.contains(&node.id)).map(|(node, _)| {
        let (name, text) = broker(view, node, headlines);
        html! { <section key={node.id.0} role="group" aria-label={name} aria-description={text.clone()}><p>{ text }</p></section> }
    });
    hidden.collect()
}

#[derive(Properties, PartialEq)]
pub(crate) struct WholeProps {
    pub snapshot: Rc<Snapshot>,
    /// The brokers that the picture describes itself.
    #[prop_or_default]
    pub drawn: Vec<NodeId>,
    #[prop_or(true)]
    pub has_groups: bool,
}

/// Describes the partitions for screen readers, and the brokers and groups that the picture does not.
#[component]
pub(crate) fn WholeMirror(props: &WholeProps) -> Html {
    let view = &props.snapshot.view;
    let headlines = model::headlines(view);
    let groups = html! { if props.has_groups { <Groups snapshot={props.snapshot.clone()} /> } };
    html! { <div class="hide">{ brokers(view, &headlines, &props.drawn) }{ groups }{ partitions(&headlines, true) }{ remote_tiers(view) }</div> }
}

#[component]
fn Groups(props: &SnapshotProps) -> Html {
    let groups = use_groups(&props.snapshot);
    let groups = groups.iter().map(|group| {
        labelled(group, html! {
            <section key={group.id.clone()}>
                <p>{ description(group) }</p>
                <ul aria-label={format!("Members of {}", group.id)}>
                    { for group.members.iter().map(|member| html! {
                        <li key={member.name.clone()} aria-label={format!("Consumer {}", member.name)}>{ format!("{}: {}", member.name, member_description(member)) }</li>
                    }) }
                </ul>
            </section>
        })
    });
    groups.collect()
}

#[derive(Properties, PartialEq)]
struct PartitionProps {
    headline: Headline,
    can_inspect: bool,
}

#[component]
fn Partition(props: &PartitionProps) -> Html {
    let choose = use_choose();
    let h = &props.headline;
    let name = h.partition.name.clone();
    let onclick = chooses(&choose, UiAction::Select(Selection::Partition(name.clone())));
    let words = model::partition_description(h);
    html! {
        <section role="group" aria-label={format!("Partition {name}")} aria-description={words.clone()}
            data-leader={h.partition.leader.to_string()} data-leader-epoch={h.partition.leader_epoch.to_string()}
            data-isr={model::list(&h.partition.isr, ",")} data-hw={h.high_watermark.to_string()} data-leo={h.log_end_offset.to_string()}>
            <p>{ words }</p>
            if props.can_inspect { <button tabindex="-1" {onclick}>{ format!("Inspect {name}") }</button> }
        </section>
    }
}
