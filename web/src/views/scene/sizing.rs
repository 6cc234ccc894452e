//! The sizing scene: each broker's network and disk use by zone, or the capacity calculator if a step highlights it.
//!
//! CSS lays it out (`static/css/sizing.css`).

mod calculator;

use lab_common::sorted::SortedMap;
use lab_runtime::view::{ConsumerView, NetworkUse, NodeView, ProcessState};
use yew::prelude::*;

use self::calculator::Calculator;
use super::{canvas::Canvas, context::SceneContext, controls, widgets};
use crate::{
    base::icon::Glyph,
    state::model::{self, count},
};

/// The share of a limit above which too little capacity is left for a broker to catch up.
const TIGHT: f64 = 0.8;

pub(super) fn draw(cx: &SceneContext<'_>, canvas: &mut Canvas) -> f64 {
    if cx.highlight("calculator").is_some() {
        canvas.custom(html! { <Calculator key="calculator" is_estimate_lit={cx.is_lit("estimate")} /> });
        return cx.height;
    }
    if cx.view.network.is_empty() {
        return super::empty(cx, canvas, "This scene needs a scenario that limits the brokers' bandwidth.");
    }
    let mut zones: SortedMap<&str, Vec<&NodeView>> = SortedMap::new();
    for (node, _) in model::brokers(cx.view) {
        zones.entry(node.rack.as_deref().unwrap_or_default()).or_default().push(node);
        canvas.nodes.push(node.id);
    }
    canvas.custom(html! {
        <div key="sizing" class="sc-sizing">
            <div class="sz-zones">{ for zones.iter().map(|(name, brokers)| zone(cx, name, brokers)) }</div>
            { totals(cx) }
            { backlogs(cx) }
        </div>
    });
    cx.height
}

fn bytes(bytes: u64) -> String {
    if bytes < 1_000_000 { format!("{} kB", (bytes + 500) / 1000) } else { format!("{:.1} MB", bytes as f64 / 1e6) }
}

/// Renders a bar that is filled to `share` of its limit.
fn bar(share: f64) -> Html {
    let level = (share >= 0.98).then_some("is-full").or((share > TIGHT).then_some("is-tight"));
    html! { <span class={classes!("sz-bar", level)} style={format!("--share:{:.0}%", 100.0 * share.min(1.0))} aria-hidden="true"></span> }
}

fn zone(cx: &SceneContext<'_>, name: &str, brokers: &[&NodeView]) -> Html {
    let (part, title) =
        (format!("zone:{name}"), if name.is_empty() { "No zone".into() } else { format!("Zone {name}") });
    html! {
        <section key={name.to_owned()} class={classes!("sc-set", cx.lit(&part))} data-part={part.clone()} role="group" aria-label={title.clone()}>
            <div class="sc-heading"><Glyph name="hex" /><b>{ title }</b></div>
            { for brokers.iter().map(|node| broker(cx, node)) }
        </section>
    }
}

fn broker(cx: &SceneContext<'_>, node: &NodeView) -> Html {
    let [part, network, disk] = ["broker", "network", "disk"].map(|kind| format!("{kind}:{}", node.id));
    let NetworkUse { sent, received, bandwidth, .. } =
        cx.view.network.iter().find(|it| it.node == node.id).copied().unwrap_or_default();
    let (share, state) = (sent as f64 / bandwidth.max(1) as f64, cx.view.state_of(node).name());
    html! {
        <div key={node.id.0} class={classes!("sc-card", widgets::process_class(node.process), cx.lit(&part))} data-part={part.clone()}
            data-node={node.id.to_string()} role="group" aria-label={format!("Broker {}", node.id)} aria-description={state}>
            { widgets::title("broker", format!("Broker {}", node.id), Html::default()) }
            if node.process == ProcessState::Down { <p class="sz-meter sc-warning">{ "Down" }</p> } else {
                <div class={classes!("sz-meter", cx.lit(&network))} data-part={network.clone()}>
                    <b class={classes!("sz-share", (share > TIGHT).then_some("sc-warning"))}>{ format!("{:.0}%", 100.0 * share) }</b>
                    <small>{ format!("of {}/s", bytes(bandwidth)) }</small>
                    { bar(share) }
                    <p><span>{ "Out" }</span><b>{ format!("{}/s", bytes(sent)) }</b></p>
                    <p><span>{ "In" }</span><b>{ format!("{}/s", bytes(received)) }</b></p>
                </div>
            }
            <p class={cx.lit(&disk)} data-part={disk.clone()}><span>{ "Disk" }</span><b>{ bytes(node.broker.as_ref().map_or(0, |it| it.disk_bytes())) }</b></p>
            { controls::broker(cx, node) }
        </div>
    }
}

fn totals(cx: &SceneContext<'_>) -> Html {
    let total = |of: fn(&NetworkUse) -> u64| format!("{}/s", bytes(cx.view.network.iter().map(of).sum()));
    html! {
        <section class={classes!("sc-card", cx.lit("total"))} data-part="total" role="group" aria-label="Whole cluster">
            { widgets::title("pulse", "Whole cluster", Html::default()) }
            <p><span>{ "Inbound" }</span><b>{ total(|it| it.received) }</b></p>
            <p><span>{ "Outbound" }</span><b>{ total(|it| it.sent) }</b></p>
            <p><span>{ "Stored" }</span><b>{ bytes(model::brokers(cx.view).map(|(_, it)| it.disk_bytes()).sum()) }</b></p>
        </section>
    }
}

/// Renders the number of unacknowledged records, and of committed records that each group has not received yet.
fn backlogs(cx: &SceneContext<'_>) -> Html {
    let behind = |consumer: &ConsumerView| -> i64 {
        let positions = consumer.positions.iter().filter(|it| it.position >= 0);
        positions.filter_map(|it| Some((cx.log(&it.name)?.high_watermark - it.position).max(0))).sum()
    };
    let mut groups: SortedMap<&str, i64> = SortedMap::new();
    for consumer in cx.view.consumers().filter(|consumer| widgets::has_run(consumer)) {
        *groups.entry(consumer.group_id.as_deref().unwrap_or(&consumer.name)).or_default() += behind(consumer);
    }
    let row = |(name, behind): (&str, i64)| html! { <p><span>{ name.to_owned() }</span><b>{ count(behind as usize, "record") }</b></p> };
    html! {
        <section class={classes!("sc-card", cx.lit("lag"))} data-part="lag" role="group" aria-label="Backlog">
            { widgets::title("consumer", "Backlog", Html::default()) }
            { row(("Producers", cx.view.producers().map(|it| it.waiting as i64).sum())) }
            { for groups.into_iter().map(row) }
        </section>
    }
}
