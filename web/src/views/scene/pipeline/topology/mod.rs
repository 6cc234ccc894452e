//! The pipeline scene for applications that are built from processors. It has three rows: topics, the clients that read
//! and write them, and resources such as tables and state stores.
//!
//! `plan` lists the boxes and their links, `layout` and `routing` place them, and the other modules draw them.
//! `connect` replaces all that if the only applications are connectors.

mod client;
mod connect;
mod detail;
mod lag;
mod layout;
mod plan;
mod resource;
mod routing;
mod store;
mod topic;
mod wires;

use lab_runtime::{
    trace::{EventKind, PipelineEvent, Recovery},
    view::{ClusterView, SourceKind},
};

use self::{layout::Layout, plan::Plan, topic::Topic};
use crate::views::scene::{canvas::Canvas, context::Cx};

/// How long the status line above the diagram keeps describing an event of an application or an external system, in
/// simulated milliseconds.
const NOTE_MS: u64 = 4000;

/// Whether to draw the topology diagram of applications, topics, tables and queues. True if an application is built
/// from processors, or if there is an external system such as a database.
pub(in crate::views::scene) fn applies(view: &ClusterView) -> bool {
    !view.externals.is_empty() || view.applications().any(|it| it.topology.is_some())
}

pub(in crate::views::scene) fn draw(cx: &Cx<'_>, canvas: &mut Canvas) -> f64 {
    if connect::applies(cx) {
        return connect::draw(cx, canvas);
    }
    cx.history.borrow_mut().update(cx.events);
    let plan = Plan::of(cx);
    let layout = Layout::new(&plan, &detail::space(cx, &plan));
    let topics: Vec<Topic<'_>> =
        plan.topics.iter().zip(&layout.topics).map(|((name, _), card)| Topic::new(cx, &plan, name, *card)).collect();
    topics.iter().for_each(|topic| topic.draw(cx, canvas));
    for (client, card) in plan.clients.iter().zip(&layout.clients) {
        client::draw(cx, canvas, client, *card);
    }
    for (index, card) in layout.resources.iter().enumerate() {
        resource::draw(cx, canvas, &plan, index, *card);
    }
    if let Some((snippet, card)) = cx.code.zip(layout.code) {
        detail::code(cx, canvas, snippet, card);
    }
    if let Some(card) = layout.record {
        detail::record(cx, canvas, &plan, card);
    }
    wires::draw(cx, canvas, &plan, &layout, &topics);
    (canvas.event, canvas.width) = (recent_event(cx, &plan), Some(layout.width));
    layout.height
}

/// Returns a sentence for the status line about the newest notable event of an application or an external system.
/// Returns `None` if there was no such event in the last `NOTE_MS`, or if the sentence is too long for the diagram's
/// width.
fn recent_event(cx: &Cx<'_>, plan: &Plan<'_>) -> Option<String> {
    let mut recent = cx.events.iter().rev().take_while(|event| cx.view.at.ms_since(event.at) < NOTE_MS);
    let event = recent.find(|event| match &event.kind {
        EventKind::Pipeline(PipelineEvent::Restored { records: 0, .. } | PipelineEvent::Configured { .. }) => false,
        // The health status reports a blocked or failed application for as long as that is true.
        EventKind::Pipeline(PipelineEvent::Failed { then: Recovery::Retry | Recovery::Stop, .. }) => false,
        kind => matches!(kind, EventKind::Pipeline(_)) && kind.is_interesting(),
    })?;
    let source = plan.clients.iter().find(|it| it.consumer.id == event.node && it.topology.source == SourceKind::Table);
    let text = match (&event.kind, source) {
        (EventKind::Pipeline(PipelineEvent::Restored { partition, .. }), Some(it)) => {
            format!("Application {} resumed from the source position in {}.", it.consumer.name, partition.topic)
        }
        _ => format!("{}.", event.text(cx.view)),
    };
    // A phone has room for only three short lines.
    Some(text).filter(|text| text.len() as f64 <= cx.width / 4.0)
}
