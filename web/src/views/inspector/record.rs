//! Inspection of one record: its contents, the replicas that have it, and its recorded lifecycle.

use lab_common::id::NodeId;
use lab_runtime::view::ClusterView;
use yew::prelude::*;

use super::why::Clause;
use crate::state::{
    lab::{Lab, Snapshot},
    model::{self, RecordId, record},
};

pub(super) fn journey(lab: &Lab, snapshot: &Snapshot, id: &RecordId) -> Html {
    let stages = lab.history(|history| model::lifecycle(id, history.all(), |event| lab.event(event)));
    html! {
        <>
            { holders(snapshot, id) }
            <section class="why">
                <h2>{ "Lifecycle" }</h2>
                if stages.is_empty() {
                    <p class="mid" style="margin-top:6px">{ unknown(snapshot) }</p>
                } else {
                    <ol class="chain" aria-label="Lifecycle, oldest first">
                        { for stages.iter().enumerate().map(|(i, stage)| {
                            let text = stage.event.text(snapshot.view.as_ref());
                            html! { <Clause key={stage.event.id.0} event={stage.event.clone()} {text} first={i == 0} what={stage.what} is_ahead={stage.event.at > snapshot.now} /> }
                        }) }
                    </ol>
                }
            </section>
        </>
    }
}

/// Returns the message that explains why the inspector cannot show the selected record's lifecycle events.
fn unknown(snapshot: &Snapshot) -> &'static str {
    match (&snapshot.live, &snapshot.no_faults) {
        (None, _) => "The record was written before the oldest retained event.",
        (Some(_), None) => "The record was written before this page connected.",
        (Some(_), Some(_)) => {
            "Unknown. An attached cluster reports what its logs contain, but not how a record got there."
        }
    }
}

/// Renders a table that shows, for each replica of the partition, whether it has the record `id` and whether its high
/// watermark is past that record.
fn holders(snapshot: &Snapshot, id: &RecordId) -> Html {
    let view = &snapshot.view;
    let headline = model::headline(view, &id.partition);
    let Some(headline) = headline else { return Html::default() };
    let held = id.held(view);
    let row = |broker: &NodeId| {
        let replica = held.iter().find(|(holder, ..)| holder == broker).map(|(_, _, replica)| replica);
        let committed = match replica {
            Some(replica) if replica.high_watermark > id.offset => "yes",
            Some(_) => "not yet",
            None => "–",
        };
        html! {
            <tr key={broker.0}><td><b>{ broker.0 }</b>{ if headline.partition.leader == broker.0 { " leader" } else { "" } }</td>
                <td class="n">{ if replica.is_some() { "yes" } else { "no" } }</td><td class="n">{ committed }</td></tr>
        }
    };
    html! {
        <section class="block">
            <h3>{ "Replicas" }</h3>
            <table><thead><tr><th>{ "broker" }</th><th class="n">{ "has record" }</th><th class="n">{ "sees it as committed" }</th></tr></thead>
                <tbody>{ for headline.partition.replicas.iter().map(row) }</tbody></table>
        </section>
    }
}

/// Returns a record's offset, key, value and other details as (name, value) rows. If `view` does not include the
/// record's content, returns only its offset and a row that says why the content is missing.
pub(crate) fn facts(view: &ClusterView, id: &RecordId) -> Vec<(&'static str, Html)> {
    let mut rows = vec![("offset", html! { id.offset })];
    let Some(found) = id.find(view) else {
        let is_held = !id.held(view).is_empty();
        let why = if is_held { "older than the records shown" } else { "not in any log at this time" };
        rows.push(("record", html! { why }));
        return rows;
    };
    rows.extend([
        ("key", html! { found.key.as_deref().unwrap_or("none") }),
        ("leader epoch", html! { found.epoch }),
        ("time", html! { record::clock(found.timestamp_ms) }),
        ("value", html! { if found.tombstone { { "null (a tombstone)" } } else { { &found.value } } }),
        ("headers", headers(found)),
        ("written by", html! { record::producer(view, found) }),
    ]);
    rows
}

fn headers(record: &lab_runtime::view::RecordView) -> Html {
    let header = |(name, value): &(String, String)| html! { <div class="mono">{ format!("{name}={value}") }</div> };
    html! { if record.headers.is_empty() { { "none" } } else { { for record.headers.iter().map(header) } } }
}
