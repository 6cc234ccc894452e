//! The menu items that cut and heal the network links of a node or client.

use lab_common::id::NodeId;
use lab_runtime::{
    trace::Names,
    view::{Action, ClusterView},
};
use yew::prelude::*;

use super::use_controls;
use crate::{
    base::handlers::handler,
    state::{context::use_lab, model},
    views::widgets::menu::MenuItem,
};

#[derive(Properties, PartialEq)]
pub(super) struct LinkItemsProps {
    pub node: NodeId,
    pub name: AttrValue,
}

#[component]
pub(super) fn LinkItems(LinkItemsProps { node, name }: &LinkItemsProps) -> Html {
    let lab = use_lab();
    let controls = use_controls();
    // Unlike `Lab::view`, a snapshot does not reveal the fault that the learner has to find.
    let snapshot = use_memo((), |()| lab.snapshot());
    let view = &snapshot.view;

    let a = *node;
    let peers = peers(view, a, lab.is_live());
    let is_cut = |b: &NodeId| view.links.iter().any(|link| link.cut && [(a, *b), (*b, a)].contains(&(link.a, link.b)));
    let cut = |b: &NodeId| Action::Cut { a, b: *b, one_way: false };
    let heal = |b: &NodeId| Action::HealLink { a, b: *b };
    let isolate: Vec<Action> = peers.iter().filter(|b| view.node(**b).is_some() && !is_cut(b)).map(cut).collect();
    let reconnect: Vec<Action> = peers.iter().filter(|b| is_cut(b)).map(heal).collect();

    let press = |actions: Vec<Action>| {
        let controls = controls.clone();
        handler(&lab, move |lab, _| actions.iter().for_each(|action| controls.act(lab, action)))
    };
    let link = |b: &NodeId| {
        let (word, action) = if is_cut(b) { ("Heal", heal(b)) } else { ("Cut", cut(b)) };
        html! { <MenuItem label={format!("{word} the link to {}", view.name(*b))} onclick={press(vec![action])} /> }
    };

    html! {
        <>
            if !isolate.is_empty() {
                <MenuItem label={format!("Isolate {name}")} hint="Cut it off from brokers and controllers" onclick={press(isolate)} />
            }
            if !reconnect.is_empty() {
                <MenuItem label={format!("Reconnect {name}")} hint="Heal all its links" onclick={press(reconnect)} />
            }
            <hr />
            { for peers.iter().map(link) }
        </>
    }
}

/// Returns the nodes and clients to which `id` has a link that can be cut. A client connects only to brokers.
fn peers(view: &ClusterView, id: NodeId, is_live: bool) -> Vec<NodeId> {
    let mut peers: Vec<NodeId> = model::brokers(view).map(|(node, _)| node.id).collect();
    let Some(node) = view.node(id) else { return if is_live { Vec::new() } else { peers } };

    peers.extend(view.nodes.iter().filter(|node| node.broker.is_none()).map(|node| node.id));
    if node.broker.is_some() && !is_live {
        peers.extend(view.clients.iter().map(|client| client.who()).filter(|it| !it.foreign).map(|it| it.id));
    }
    peers.retain(|peer| *peer != id);
    peers
}
