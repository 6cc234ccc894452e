//! The State tab: the selection's replicas in order of preference, epochs, delayed requests and settings.

use lab_common::id::NodeId;
use lab_runtime::{
    trace::MetadataKind,
    view::{BrokerView, ClusterView, Headline, ProcessState, ReplicaView, TransactionView},
};
use yew::prelude::*;

use super::storage;
use crate::state::{
    model,
    ui::{Selection, Ui},
};

pub(super) fn sections(view: &ClusterView, ui: &Ui) -> Html {
    match &ui.selection {
        Selection::Node(id) => of_node(view, *id),
        Selection::Partition(_) | Selection::Event(_) | Selection::Record(_) => {
            let found = model::headline(view, &ui.partition);
            found.map_or_else(Html::default, |headline| of_partition(view, &headline))
        }
    }
}

fn of_partition(view: &ClusterView, h: &Headline) -> Html {
    let p = &h.partition;
    let name = &p.name;
    let held = |id: &NodeId| view.replica(*id, name);
    let leader = held(&NodeId(p.leader));
    let end = p.replicas.iter().filter_map(held).map(|r| r.log_end_offset).max().unwrap_or(0);
    let row = |id: &NodeId| {
        let process = view.node(*id).map_or(ProcessState::Down, |n| n.process);
        let Some(r) = held(id) else {
            let mut directories = view.node(*id).into_iter().flat_map(|it| &it.broker).flat_map(|it| &it.directories);
            let why = if directories.any(|it| it.offline.contains(name)) {
                "offline: its disk failed"
            } else {
                "nothing yet"
            };
            return html! { <tr key={id.0}><td>{ id.0 }</td><td colspan="5">{ why }</td></tr> };
        };
        let leads = p.leader == id.0;
        let state = match (process, p.isr.contains(id)) {
            (ProcessState::Down, true) => "down, still in ISR",
            (ProcessState::Down, false) if p.elr.contains(id) => "down, eligible",
            (ProcessState::Down, false) => "down, out of ISR",
            (ProcessState::Paused, _) => "paused",
            _ if p.adding.contains(id) => "being added",
            _ if p.removing.contains(id) => "being removed",
            (_, true) => "in sync",
            (_, false) if p.elr.contains(id) => "out of ISR, eligible",
            (_, false) => "out of ISR",
        };
        html! {
            <tr key={id.0}>
                <td><b>{ id.0 }</b>{ if leads { " leader" } else { "" } }</td>
                <td class="n">{ r.last_stable_offset }</td><td class="n">{ r.high_watermark }</td><td class="n">{ r.log_end_offset }</td>
                <td class="n">{ end - r.log_end_offset }</td><td class="n">{ state }</td>
            </tr>
        }
    };
    html! {
        <>
            <section class="block">
                <h3>{ "Replicas, in order of preference" }</h3>
                <table><thead><tr><th>{ "broker" }</th><th class="n" data-word="last stable offset">{ "LSO" }</th><th class="n">{ "HW" }</th><th class="n">{ "LEO" }</th><th class="n">{ "behind" }</th><th class="n">{ "state" }</th></tr></thead>
                    <tbody>{ for p.replicas.iter().map(row) }</tbody></table>
            </section>
            if let Some(r) = leader { { of_leader(r, h) } }
            { high_watermark_conditions(h, leader) }
            { presets(view) }
        </>
    }
}

fn of_leader(r: &ReplicaView, h: &Headline) -> Html {
    html! {
        <>
            if !r.followers.is_empty() {
                <section class="block">
                    <h3>{ format!("Follower state on broker {}", h.partition.leader) }</h3>
                    <table><thead><tr><th>{ "follower" }</th><th class="n">{ "fetch offset" }</th><th class="n">{ "caught up" }</th></tr></thead>
                        <tbody>{ for r.followers.iter().map(|f| html! {
                            <tr key={f.id.0}><td>{ f.id.0 }</td><td class="n">{ if f.end_offset < 0 { "no fetch yet".into() } else { f.end_offset.to_string() } }</td>
                                <td class="n">{ if f.end_offset < 0 { "–".into() } else if f.lag_ms == 0 { "now".into() } else { format!("{} ms ago", f.lag_ms) } }</td></tr>
                        }) }</tbody></table>
                </section>
            }
            <section class="block">
                <h3>{ format!("Leader epochs on broker {}", h.partition.leader) }</h3>
                <table><thead><tr><th>{ "epoch" }</th><th class="n">{ "starts at" }</th><th class="n">{ "ends at" }</th></tr></thead>
                    <tbody>{ for r.epochs.iter().enumerate().rev().take(6).map(|(i, (epoch, start))| html! {
                        <tr key={*epoch}><td><b>{ *epoch }</b></td><td class="n">{ if *start < 0 { "unknown".into() } else { start.to_string() } }</td>
                            <td class="n">{ r.epochs.get(i + 1).map_or_else(|| "open".into(), |next| next.1.to_string()) }</td></tr>
                    }) }</tbody></table>
            </section>
            if r.segments.len() > 1 || r.log_start_offset > 0 && !r.segments.is_empty() { { segments(r, h) } }
            { storage::remote_tier(r) }
            if let Some(pending) = &r.pending_isr {
                <section class="block"><h3>{ "Pending AlterPartition request" }</h3><p class="small mid">{ format!("ISR {{{}}}, no response yet", model::list(pending, ", ")) }</p></section>
            }
        </>
    }
}

/// Renders a table of the offset ranges of the six newest log segments of the leader replica `r`.
fn segments(r: &ReplicaView, h: &Headline) -> Html {
    let row = |(i, base): (usize, &i64)| {
        let last = r.segments.get(i + 1).map_or_else(|| "active".into(), |next| (next - 1).to_string());
        html! { <tr key={*base}><td>{ *base }</td><td class="n">{ last }</td></tr> }
    };
    html! {
        <section class="block">
            <h3 data-word="segment">{ format!("Segments on broker {}: {}", h.partition.leader, r.segments.len()) }</h3>
            <table><thead><tr><th>{ "from offset" }</th><th class="n">{ "to" }</th></tr></thead>
                <tbody>{ for r.segments.iter().enumerate().rev().take(6).map(row) }</tbody></table>
        </section>
    }
}

/// Renders the conditions under which the partition's high watermark will advance, such as which in-sync followers must
/// still fetch. Renders nothing if there is no leader or the high watermark is at the log end offset.
pub(crate) fn high_watermark_conditions(h: &Headline, leader: Option<&ReplicaView>) -> Html {
    let Some(r) = leader else { return Html::default() };
    if r.high_watermark >= r.log_end_offset || h.partition.leader < 0 {
        return Html::default();
    }
    let next = r.high_watermark + 1;
    let behind = r.followers.iter().filter(|f| f.end_offset < next && r.isr.contains(&f.id));
    let waiting: Vec<String> = behind
        .map(|f| match f.end_offset {
            ..0 => format!("broker {} fetches from {next} or beyond (it has not fetched yet)", f.id),
            end => format!("broker {} fetches from {next} or beyond (its log end offset is {end})", f.id),
        })
        .collect();
    let min = h.partition.min_insync_replicas;
    let smaller = r.isr.len() as i32 - waiting.len() as i32;
    let other = if waiting.is_empty() {
        format!("broker {} receives the next fetch from a follower", h.partition.leader)
    } else if smaller >= min {
        "or it leaves the ISR: after replica.lag.time.max.ms, or sooner if its broker session expires".to_string()
    } else {
        format!("shrinking the ISR would not help: {smaller} is below min {min}")
    };
    html! {
        <section class="block">
            <h3>{ format!("High watermark passes {} when", r.high_watermark) }</h3>
            <div class="until">
                { for waiting.iter().map(|text| html! {
                    <><svg width="14" height="14" viewBox="0 0 14 14" style="margin-top:2px" aria-hidden="true"><circle cx="7" cy="7" r="5.5" fill="none" stroke="var(--leader)" stroke-width="1.5" stroke-dasharray="3 2" /></svg><span>{ text }</span></>
                }) }
                <span aria-hidden="true">{ "·" }</span><span>{ other }</span>
            </div>
        </section>
    }
}

/// Renders the list of configs for which this Kafka Lab cluster overrides Apache Kafka's default, with both values.
/// Renders nothing if there are none.
fn presets(view: &ClusterView) -> Html {
    if view.presets.is_empty() {
        return Html::default();
    }
    html! {
        <section class="block">
            <h3>{ "Lab presets" }</h3>
            <dl class="pairs">{ for view.presets.iter().map(|p| html! {
                <div key={p.key.clone()}><dt>{ &p.key }</dt><dd>{ &p.value }<span class="dim" style="font-weight:400">{ format!(" (Kafka: {})", p.kafka_default) }</span></dd></div>
            }) }</dl>
        </section>
    }
}

/// Renders the transactions in the broker's partitions of `__transaction_state`.
fn transactions(broker: &BrokerView) -> Html {
    let row = |t: &TransactionView| {
        let partitions = t.partitions.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
        html! {
            <tr key={t.transactional_id.clone()}><td><b>{ &t.transactional_id }</b></td><td>{ &t.state }</td>
                <td class="n">{ t.producer_id }</td><td class="n">{ t.producer_epoch }</td><td>{ partitions }</td></tr>
        }
    };
    html! {
        <section class="block">
            <h3 data-word="transaction coordinator">{ "Transactional ids that it coordinates" }</h3>
            <table><thead><tr><th>{ "id" }</th><th>{ "state" }</th><th class="n">{ "producer" }</th><th class="n">{ "epoch" }</th><th>{ "partitions" }</th></tr></thead>
                <tbody>{ for broker.transactions.iter().map(row) }</tbody></table>
        </section>
    }
}

fn of_node(view: &ClusterView, id: NodeId) -> Html {
    let Some(node) = view.node(id) else { return Html::default() };
    html! {
        <>
            if let Some(broker) = &node.broker {
                <section class="block">
                    <h3>{ "Replicas, as this broker sees them" }</h3>
                    <table><thead><tr><th>{ "partition" }</th><th>{ "role" }</th><th class="n">{ "epoch" }</th><th class="n">{ "HW" }</th><th class="n">{ "LEO" }</th></tr></thead>
                        <tbody>{ for broker.replicas.iter().filter(|r| !lab_picture::unloaded::is_unloaded(r)).map(|r| html! {
                            <tr key={r.name.to_string()}><td>{ r.name.to_string() }</td>
                                <td>{ if r.is_leader { "leads".into() } else if r.leader < 0 { "no leader".into() } else { format!("follows {}", r.leader) } }</td>
                                <td class="n">{ r.leader_epoch }</td><td class="n">{ r.high_watermark }</td><td class="n">{ r.log_end_offset }</td></tr>
                        }) }</tbody></table>
                </section>
                { storage::log_directories(broker) }
                if !broker.transactions.is_empty() { { transactions(broker) } }
                <section class="block">
                    <h3>{ "Delayed requests (purgatory)" }</h3>
                    if broker.parked.is_empty() { <p class="small dim">{ "none" }</p> }
                    <ul class="small mid">{ for broker.parked.iter().enumerate().map(|(i, text)| html! { <li key={i}>{ text }</li> }) }</ul>
                </section>
            }
            if let Some(c) = &node.controller {
                <section class="block">
                    <h3>{ "Newest metadata records" }</h3>
                    <table><tbody>{ for c.tail.iter().rev().filter(|r| r.kind != MetadataKind::NoOp).take(12).map(|r| html! {
                        <tr key={r.offset}><td class="dim" style="width:48px">{ r.offset }</td><td>{ &r.text }</td></tr>
                    }) }</tbody></table>
                </section>
                if let Some(active) = &c.active {
                    <section class="block">
                        <h3>{ "Registered brokers" }</h3>
                        <table><thead><tr><th>{ "broker" }</th><th class="n">{ "epoch" }</th><th class="n">{ "heartbeat" }</th><th class="n">{ "state" }</th></tr></thead>
                            <tbody>{ for active.brokers.iter().map(|b| html! {
                                <tr key={b.id.0}><td>{ b.id.0 }</td><td class="n">{ b.broker_epoch }</td><td class="n">{ format!("{} ms", view.at.ms_since(b.last_heartbeat)) }</td>
                                    <td class="n">{ if b.fenced { "fenced" } else if b.in_controlled_shutdown { "stopping" } else { "live" } }</td></tr>
                            }) }</tbody></table>
                    </section>
                }
            }
        </>
    }
}
