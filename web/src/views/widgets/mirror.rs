//! A text version of the cluster for screen readers: each partition as a group with a description and data attributes,
//! plus brokers and consumer groups when the diagram is hidden.

use std::rc::Rc;

use lab_core::view::{ClusterView, Headline};
use yew::prelude::*;

use crate::{
    state::{
        context::use_choose,
        lab::Snapshot,
        model,
        ui::{Selection, UiAction},
    },
    views::widgets::group::{description, member_description, use_groups},
};

#[derive(Properties, PartialEq)]
pub struct MirrorProps {
    pub view: Rc<ClusterView>,
}

#[component]
pub fn Mirror(props: &MirrorProps) -> Html {
    html! {
        <div class="hide">
            { for model::headlines(&props.view).iter().map(|headline| html! {
                <Partition key={headline.partition.name.to_string()} headline={headline.clone()} />
            }) }
        </div>
    }
}

#[derive(Properties, PartialEq)]
pub struct WholeProps {
    pub snapshot: Rc<Snapshot>,
}

/// Describes the brokers, consumer groups and partitions for screen readers while the cluster diagram is hidden. A
/// visible diagram uses `Mirror`, which describes only the partitions.
#[component]
pub fn WholeMirror(props: &WholeProps) -> Html {
    let view = &props.snapshot.view;
    let headlines = model::headlines(view);
    let brokers = model::brokers(view).map(|(node, _)| {
        let words = model::broker_description(view, node, &headlines);
        html! { <section key={node.id.0} role="group" aria-label={format!("Broker {}", node.id)} aria-description={words.clone()}><p>{ words }</p></section> }
    });
    let groups = use_groups(&props.snapshot);
    let groups = groups.iter().map(|group| {
        let words = description(group);
        html! {
            <section key={group.id.clone()} role="group" aria-label={format!("Group {}", group.id)} aria-description={words.clone()}
                data-state={group.state.name()} data-generation={group.generation.to_string()} data-lag={group.lag.map(|lag| lag.to_string())}>
                <p>{ words }</p>
                <ul aria-label={format!("Members of {}", group.id)}>
                    { for group.members.iter().map(|member| html! {
                        <li key={member.name.clone()} aria-label={format!("Consumer {}", member.name)}>{ format!("{}: {}", member.name, member_description(member)) }</li>
                    }) }
                </ul>
            </section>
        }
    });
    html! {
        <>
            <div class="hide">{ for brokers }{ for groups }</div>
            <Mirror view={view.clone()} />
        </>
    }
}

#[derive(Properties, PartialEq)]
struct PartitionProps {
    headline: Headline,
}

#[component]
fn Partition(props: &PartitionProps) -> Html {
    let choose = use_choose();
    let h = &props.headline;
    let name = h.partition.name.clone();
    let onclick = {
        let name = name.clone();
        Callback::from(move |_| choose.dispatch(UiAction::Select(Selection::Partition(name.clone()))))
    };
    let words = model::partition_description(h);
    html! {
        <section role="group" aria-label={format!("Partition {name}")} aria-description={words.clone()}
            data-leader={h.partition.leader.to_string()} data-leader-epoch={h.partition.leader_epoch.to_string()}
            data-isr={model::list(&h.partition.isr, ",")} data-hw={h.high_watermark.to_string()} data-leo={h.log_end_offset.to_string()}>
            <p>{ words }</p>
            <button tabindex="-1" {onclick}>{ format!("Inspect {name}") }</button>
        </section>
    }
}
