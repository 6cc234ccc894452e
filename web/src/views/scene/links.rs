//! The labels of cut and slow network links, and of a broker's other faults.

use lab_common::id::NodeId;
use lab_runtime::{
    trace::Names,
    view::{LinkView, NodeView},
};
use yew::prelude::*;

use super::{canvas::Canvas, context::Cx};
use crate::{base::icon::Glyph, state::model, views::widgets::geometry::Rect};

/// Draws a label at `place` that lists the cut or slow network links of `node`. Only links to peers for which
/// `is_shown` returns `true` are listed.
pub(super) fn label(cx: &Cx<'_>, canvas: &mut Canvas, node: NodeId, place: Rect, is_shown: impl Fn(NodeId) -> bool) {
    label_with(cx, canvas, node, place, is_shown, Vec::new());
}

/// Draws a [`label`] that also reports the broker's storage error and wrong advertised address.
pub(super) fn broker_label(
    cx: &Cx<'_>,
    canvas: &mut Canvas,
    node: &NodeView,
    place: Rect,
    is_shown: impl Fn(NodeId) -> bool,
) {
    let storage =
        node.broker.as_ref().and_then(|it| it.storage_error.as_ref()).map(|it| format!("Storage error: {it}"));
    let address = node.wrong_address.as_ref().map(|address| format!("Advertises {address}"));
    label_with(cx, canvas, node.id, place, is_shown, storage.into_iter().chain(address).collect());
}

fn label_with(
    cx: &Cx<'_>,
    canvas: &mut Canvas,
    node: NodeId,
    place: Rect,
    is_shown: impl Fn(NodeId) -> bool,
    mut texts: Vec<String>,
) {
    let mut faults: Vec<(String, Vec<NodeId>)> = Vec::new();
    for link in cx.view.links.iter().filter(|link| (link.cut || link.extra_ms > 0) && [link.a, link.b].contains(&node))
    {
        let (peer, fault) = (if link.a == node { link.b } else { link.a }, fault(link, node));
        match faults.iter_mut().find(|(known, _)| *known == fault) {
            _ if !is_shown(peer) => {}
            Some((_, peers)) => peers.push(peer),
            None => faults.push((fault, vec![peer])),
        }
    }
    texts.extend(faults.iter().map(|(fault, peers)| format!("{fault} {}", names(cx, peers))));
    if !texts.is_empty() {
        let content = html! { <span><Glyph name="alert" />{ texts.join(". ") }</span> };
        canvas.mark(cx, &format!("link:{node} {}", place.y as i32), place, "sc-link", content);
    }
}

fn fault(link: &LinkView, node: NodeId) -> String {
    match (link.cut, link.one_way) {
        (true, false) => "Cut off from".to_owned(),
        (true, true) if link.a == node => "Cannot send to".to_owned(),
        (true, true) => "Receives nothing from".to_owned(),
        (false, _) => format!("{} ms delay to", link.extra_ms),
    }
}

fn names(cx: &Cx<'_>, peers: &[NodeId]) -> String {
    let controllers: Vec<NodeId> = model::controllers(cx.view).map(|node| node.id).collect();
    let has_all = controllers.len() > 1 && controllers.iter().all(|id| peers.contains(id));
    let others = peers.iter().filter(|id| !has_all || !controllers.contains(id)).map(|id| cx.view.name(*id));
    has_all.then(|| "the controllers".to_owned()).into_iter().chain(others).collect::<Vec<_>>().join(", ")
}
