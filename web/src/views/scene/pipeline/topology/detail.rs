//! The two boxes that show details: the lesson step's Java code, and one record with its headers.

use lab_common::id::TopicPartition;
use lab_lessons::Snippet;
use lab_runtime::view::RecordInProgress;
use yew::prelude::*;

use super::{
    client,
    layout::{Need, Space},
    plan::{Client, Plan},
};
use crate::views::{
    scene::{
        canvas::{Canvas, Card},
        context::Cx,
        pipeline::java,
        widgets,
    },
    widgets::geometry::Rect,
};

/// The names of record headers that the simulated applications add for their own bookkeeping. The box with a record's
/// details lists them after the other headers.
const MINOR_HEADERS: [&str; 2] = ["id", "retry-at"];
/// The height, in pixels, that a narrow scene aims for. Its area grows with the scene, and so cannot set the limit.
const PHONE_HEIGHT: f64 = 436.0;

/// Whether the scene is narrow and every process has buttons, as in an incident.
pub(super) fn is_crowded(cx: &Cx<'_>) -> bool {
    cx.is_narrow() && !cx.verbs.is_empty() && cx.targets.is_empty()
}

/// Returns the inputs to the diagram's layout: the available size, the size of the step's Java code, and whether a box
/// with record details is required. That box is required if the step highlights a record or its headers.
pub(super) fn space(cx: &Cx<'_>, plan: &Plan<'_>) -> Space {
    let size = |snippet: &Snippet| {
        let longest = snippet.text.lines().map(|line| line.chars().count()).max().unwrap_or(0);
        (longest as f64 * 7.9 + 56.0, snippet.text.lines().count() as f64 * 20.0 + 54.0)
    };
    let is_highlighted = cx.highlight("record").or(cx.highlight("headers")).is_some();
    Space {
        width: cx.width,
        height: cx.pick(cx.height, cx.height.min(PHONE_HEIGHT)) - 6.0,
        is_narrow: cx.is_narrow(),
        is_crowded: is_crowded(cx),
        code: cx
            .code
            .map(size)
            .filter(|(_, height)| *height <= cx.height - if plan.topics.is_empty() { 220.0 } else { 400.0 }),
        record: if is_highlighted { Need::Required } else { Need::Optional },
    }
}

pub(super) fn code(cx: &Cx<'_>, canvas: &mut Canvas, snippet: &Snippet, card: Rect) {
    let line = |(index, text): (usize, &str)| {
        let is_current = index == snippet.current;
        html! { <li class={is_current.then_some("is-current")} aria-current={is_current.then_some("step")}><i>{ index + 1 }</i><code>{ java(text) }</code></li> }
    };
    let content = html! { <>{ widgets::title("app", "Java", Html::default()) }<ol>{ for snippet.text.lines().enumerate().map(line) }</ol></> };
    canvas.card(cx, Card::new("code", card, "sc-card sc-code sc-snippet").named("Java code", ""), content);
}

/// Returns a failed record that the application `client` forwarded, recognized by having headers, or `None` if there is
/// none.
///
/// Searches the dead-letter topic, then the retry topics from last to first. Takes the newest such record of the first
/// partition that has one.
fn forwarded(cx: &Cx<'_>, client: &Client<'_>) -> Option<RecordInProgress> {
    let topology = &client.topology;
    let topics = topology.dead_letter.iter().chain(topology.retry_topics.iter().rev().map(|(name, _)| name));
    topics.flat_map(|topic| cx.partitions_of(topic)).find_map(|partition: TopicPartition| {
        let record = cx.log(&partition)?.tail.iter().rev().find(|record| !record.headers.is_empty())?;
        let (key, value, headers) =
            (record.key.clone(), cx.chip_at(&partition, record.offset)?.value, record.headers.clone());
        Some(RecordInProgress { partition, offset: record.offset, key, value, headers, ..RecordInProgress::default() })
    })
}

/// Chooses the record for the diagram's details box, and returns (box title, record). Returns `None` if no application
/// has processed a record yet.
///
/// If the lesson step highlights headers, a dead-letter or retry record is preferred, because it has error headers.
/// Otherwise it takes an application's latest record, preferring a highlighted application, then a busy one, then the
/// last one active.
fn choose(cx: &Cx<'_>, plan: &Plan<'_>) -> Option<(String, RecordInProgress)> {
    if let Some(record) = cx.highlight("headers").and_then(|_| plan.clients.iter().find_map(|it| forwarded(cx, it))) {
        return Some(("Forwarded record".to_owned(), record));
    }
    let last_active = cx.history.borrow().last_active;
    let rank = |it: &&Client<'_>| {
        let is_highlighted = cx
            .highlights
            .iter()
            .any(|part| part.kind == "application" && part.name.as_ref() == Some(&it.consumer.name));
        (is_highlighted, client::current(it).is_some(), last_active == Some(it.consumer.id))
    };
    let client = plan.clients.iter().filter(|it| it.topology.record.is_some()).max_by_key(rank)?;
    let title = if client::current(client).is_some() { "Record in" } else { "Last record of" };
    Some((format!("{title} {}", client.consumer.name), client.topology.record.clone()?))
}

pub(super) fn record(cx: &Cx<'_>, canvas: &mut Canvas, plan: &Plan<'_>, card: Rect) {
    let field = |name: &str, value: &str| {
        let class = name.eq_ignore_ascii_case("exception").then_some("sc-warning");
        html! { <div><dt>{ name.to_owned() }</dt><dd {class}>{ value.to_owned() }</dd></div> }
    };
    let content = match choose(cx, plan) {
        None => {
            html! { <>{ widgets::title("tag", "Record", Html::default()) }<small>{ "None processed yet" }</small></> }
        }
        Some((title, record)) => {
            let headers = |is_minor| {
                record.headers.iter().filter(move |(name, _)| MINOR_HEADERS.contains(&name.as_str()) == is_minor)
            };
            let value = if record.is_binary { "Bytes" } else { "Value" };
            html! {
                <>
                    { widgets::title("tag", title, Html::default()) }
                    <div class="sc-fields" tabindex="0" role="group" aria-label="Fields">
                        <dl>
                            { field("From", &format!("{}, offset {}", record.partition.topic, record.offset)) }
                            { field("Key", record.key.as_deref().unwrap_or("null")) }
                            { field(value, &record.value) }
                            if record.attempt > 1 { { field("Attempt", &record.attempt.to_string()) } }
                            if let Some(exception) = &record.exception { { field("Exception", exception) } }
                        </dl>
                        <div class={classes!("sc-headers", cx.lit("headers"))} data-part="headers">
                            <b>{ if record.headers.is_empty() { "No headers" } else { "Headers" } }</b>
                            <dl>{ for headers(false).chain(headers(true)).map(|(name, value)| field(name, value)) }</dl>
                        </div>
                    </div>
                </>
            }
        }
    };
    let class = classes!("sc-card", "sc-detail-card", (card.w >= 340.0).then_some("is-wide"));
    canvas.card(cx, Card::new("record", card, class).named("Record in progress", ""), content);
}
