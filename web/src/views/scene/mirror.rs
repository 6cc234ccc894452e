//! A text version of the cluster for screen readers and scripts: every partition, and the nodes that a scene does not
//! draw.

use lab_core::{id::NodeId, view::NodeView};
use yew::prelude::*;

use super::context::Cx;
use crate::state::model;

/// Returns the (name, description) that screen readers announce for a broker, such as `Broker 1` and `alive, leads
/// orders-0`.
pub(super) fn broker(cx: &Cx<'_>, node: &NodeView) -> (String, String) {
    (format!("Broker {}", node.id), model::broker_description(cx.view, node, &cx.headlines))
}

pub(super) fn mirror(cx: &Cx<'_>, drawn: &[NodeId]) -> Html {
    let brokers = model::brokers(cx.view).filter(|(node, _)| !drawn.contains(&node.id)).map(|(node, _)| {
        let (name, words) = broker(cx, node);
        html! { <section key={name.clone()} role="group" aria-label={name} aria-description={words.clone()}>{ words }</section> }
    });
    let partitions = cx.headlines.iter().map(|h| {
        let (name, words) = (format!("Partition {}", h.partition.name), model::partition_description(h));
        html! {
            <section key={name.clone()} role="group" aria-label={name} aria-description={words.clone()}
                data-leader={h.partition.leader.to_string()} data-leader-epoch={h.partition.leader_epoch.to_string()}
                data-isr={model::list(&h.partition.isr, ",")} data-hw={h.high_watermark.to_string()} data-leo={h.log_end_offset.to_string()}>{ words }</section>
        }
    });
    html! { <div class="hide">{ for brokers.chain(partitions) }</div> }
}
