//! The quorum in one row, and the brokers with their buttons, large enough for a thumb.

use std::rc::Rc;

use lab_runtime::view::{ClusterView, Headline, NodeState, NodeView};
use yew::prelude::*;

use crate::{
    state::model::{self, rack::Rack},
    views::stage::{
        AddBroker, ProcessButtons, RackGroup,
        controllers::{HexMark, description, epoch, hex, quorum_description},
    },
};

#[derive(Properties, PartialEq)]
pub struct NodesProps {
    pub view: Rc<ClusterView>,
}

#[component]
pub fn Quorum(props: &NodesProps) -> Html {
    let view = &props.view;
    let metadata = view.active_controller().and_then(|n| n.controller.as_ref()).map(|c| c.high_watermark);
    html! {
        <section class="quorum" role="group" aria-label="Controllers" aria-description={quorum_description(view)}>
            { for model::controllers(view).map(|node| html! { <HexMark key={node.id.0} hex={hex(view, node)} picked=false width=38.0 /> }) }
            <span class="push" data-word="quorum epoch">{ "quorum epoch " }<b>{ epoch(view) }</b></span>
            if let Some(offset) = metadata { <span>{ "meta " }<b>{ offset }</b></span> }
        </section>
    }
}

/// Renders the phone layout's list of nodes with their control buttons, grouped by rack: brokers first, then
/// controllers.
#[component]
pub fn Nodes(props: &NodesProps) -> Html {
    let view = &props.view;
    let headlines = model::headlines(view);
    let rack = |rack: Rack| {
        let brokers = rack.brokers.iter().filter_map(|id| view.node(*id)).map(|node| broker(view, node, &headlines));
        let controllers = rack.controllers.iter().filter_map(|id| view.node(*id)).map(|node| controller(view, node));
        html! {
            <RackGroup key={rack.name.clone().unwrap_or_default()} rack={rack.clone()}>
                // A named rack already has the "Add broker" button in its header.
                <div class="nodes">{ for brokers }if rack.name.is_none() { <AddBroker /> }{ for controllers }</div>
            </RackGroup>
        }
    };
    model::rack::racks(view).into_iter().map(rack).collect()
}

fn broker(view: &ClusterView, node: &NodeView, headlines: &[Headline]) -> Html {
    let condition = view.state_of(node).name();
    let note = if model::fenced(view, node.id) && view.state_of(node) != NodeState::Fenced {
        ", fenced"
    } else if !headlines.is_empty() && !headlines.iter().any(|h| h.partition.replicas.contains(&node.id)) {
        ", empty"
    } else {
        ""
    };
    html! {
        <section key={node.id.0} class={classes!("node", condition)} role="group" aria-label={format!("Broker {}", node.id)}
            aria-description={model::broker_description(view, node, headlines)} data-node={node.id.to_string()} data-state={condition}>
            <p class="small"><b>{ format!("B{}", node.id) }</b>{ format!(" {condition}{note}") }</p>
            <span class="acts"><ProcessButtons node={node.id} kind="broker" process={node.process} /></span>
        </section>
    }
}

fn controller(view: &ClusterView, node: &NodeView) -> Html {
    let hex = hex(view, node);
    html! {
        <section key={format!("c{}", node.id)} class="node" role="group" aria-label={format!("Controller {}", node.id)}
            aria-description={description(&hex)} data-node={node.id.to_string()} data-state={hex.role}>
            <p class="small"><b>{ format!("C{}", node.id) }</b>{ format!(" {}", hex.role) }</p>
            <span class="acts"><ProcessButtons node={node.id} kind="controller" process={node.process} /></span>
        </section>
    }
}
