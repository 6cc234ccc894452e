//! The quorum in one row, and the brokers with their buttons, large enough for a thumb.

use std::{collections::BTreeSet, rc::Rc};

use lab_core::view::{ClusterView, NodeView};
use yew::prelude::*;

use crate::{
    model,
    stage::{
        Acts, RackPower,
        controllers::{HexMark, description, epoch, hex, words},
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
        <section class="quorum" role="group" aria-label="Controllers" aria-description={words(view)}>
            { for model::controllers(view).map(|node| html! { <HexMark key={node.id.0} hex={hex(view, node)} picked=false width=38.0 /> }) }
            <span class="push" data-word="quorum epoch">{ "quorum epoch " }<b>{ epoch(view) }</b></span>
            if let Some(offset) = metadata { <span>{ "meta " }<b>{ offset }</b></span> }
        </section>
    }
}

/// Every process with its buttons: brokers first, then controllers.
#[component]
pub fn Nodes(props: &NodesProps) -> Html {
    let view = &props.view;
    let headlines = model::headlines(view);
    let racks: BTreeSet<&String> = view.nodes.iter().filter_map(|node| node.rack.as_ref()).collect();
    html! {
        <div class="nodes">
            { for model::brokers(view).map(|(node, _)| {
                let condition = model::condition(view, node);
                let fenced = if model::fenced(view, node.id) { ", fenced" } else { "" };
                html! {
                    <section key={node.id.0} class={classes!("node", condition.word())} role="group" aria-label={format!("Broker {}", node.id)}
                        aria-description={model::broker_words(view, node, &headlines)} data-node={node.id.to_string()} data-state={condition.word()}>
                        <p class="small"><b>{ format!("B{}", node.id) }</b>{ format!(" {}{fenced}{}", condition.word(), in_rack(node)) }</p>
                        <span class="acts"><Acts node={node.id} kind="broker" process={node.process} /></span>
                    </section>
                }
            }) }
            { for model::controllers(view).map(|node| {
                let hex = hex(view, node);
                html! {
                    <section key={format!("c{}", node.id)} class="node" role="group" aria-label={format!("Controller {}", node.id)}
                        aria-description={description(&hex)} data-node={node.id.to_string()} data-state={hex.role}>
                        <p class="small"><b>{ format!("C{}", node.id) }</b>{ format!(" {}{}", hex.role, in_rack(node)) }</p>
                        <span class="acts"><Acts node={node.id} kind="controller" process={node.process} /></span>
                    </section>
                }
            }) }
            { for racks.into_iter().map(|rack| html! {
                <section key={format!("rack {rack}")} class="node" role="group" aria-label={format!("Rack {rack}")}>
                    <p class="small"><b>{ format!("Rack {rack}") }</b></p>
                    <RackPower view={view.clone()} rack={rack.clone()} text="Power fails" />
                </section>
            }) }
        </div>
    }
}

fn in_rack(node: &NodeView) -> String {
    node.rack.as_ref().map(|rack| format!(", rack {rack}")).unwrap_or_default()
}
