//! The wires between the boxes, their labels, and the records and messages that travel along them.

use lab_common::id::NodeId;
use lab_runtime::{
    trace::FrameDetail,
    view::{ApplicationPhase, ProcessState},
};
use yew::prelude::*;

use super::{
    client,
    layout::Layout,
    plan::{Client, Link, Plan, Resource, Role},
    routing::Channel,
    topic::{Topic, is_marker},
};
use crate::{
    state::model::subject::Hop,
    views::{
        scene::{
            canvas::{Canvas, Line, cargo, message},
            context::Cx,
            flight::Flight,
        },
        widgets::{
            geometry::{Rect, Wire},
            log::record::{Chip, FAILED, Look, Shape},
        },
    },
};

/// The maximum number of characters in the label of a message to or from an external system.
const MAX_LABEL: usize = 28;

/// A connection from a client to a topic or a resource, together with the line that is drawn for it. The line starts at
/// the client.
struct Wired<'a> {
    link: &'a Link,
    client: &'a Client<'a>,
    wire: Wire,
}

impl Wired<'_> {
    fn is_restoring(&self) -> bool {
        matches!(self.link.role, Role::Changelog | Role::Offsets)
            && self.client.phase() == Some(ApplicationPhase::Restoring)
    }

    fn draw(&self, canvas: &mut Canvas, is_target_down: bool) {
        let line = match self.link.role {
            _ if !client::has_run(self.client) => return,
            _ if is_target_down || self.client.consumer.process == ProcessState::Down => Line::Broken,
            _ if self.is_restoring() => Line::Flowing,
            Role::Failure => Line::Failure,
            _ => Line::Idle,
        };
        if self.link.role.is_input() || self.is_restoring() {
            canvas.wire(&self.wire.reversed(), line);
        } else {
            canvas.wire(&self.wire, line);
        }
    }
}

pub(super) fn draw(cx: &Cx<'_>, canvas: &mut Canvas, plan: &Plan<'_>, layout: &Layout, topics: &[Topic<'_>]) {
    let row = layout.clients.first().copied().unwrap_or_default();
    let upper = wired(plan, &plan.upper, &layout.upper, (row.y - 1.0, layout.upper.top + 1.0));
    let lower = wired(plan, &plan.lower, &layout.lower, (row.bottom() + 1.0, layout.lower.bottom - 1.0));
    upper.iter().for_each(|it| it.draw(canvas, false));
    for it in &lower {
        let kind = plan.resources[it.link.target].system();
        it.draw(canvas, cx.view.externals.iter().any(|it| Some(it.kind) == kind && it.process == ProcessState::Down));
    }
    labels(cx, canvas, "upper", &layout.upper, &upper);
    labels(cx, canvas, "lower", &layout.lower, &lower);
    for flight in cx.flights.iter().filter(|flight| flight.progress >= 0.0) {
        match flight.hop {
            Hop::External => call(cx, canvas, flight, plan, &lower),
            Hop::Commit => {
                if let Some(it) = upper.iter().find(|it| it.client.consumer.id == flight.frame.from) {
                    canvas.fly(cx, flight, &it.wire, message("mark", "commit", ""));
                }
            }
            _ => records(cx, canvas, flight, topics, &upper),
        }
    }
}

/// Routes a line through `channel` for each of `links`, and returns the lines with their links and clients. `ends` is
/// the y coordinate of each end: (at the clients, at the topics or resources).
fn wired<'a>(plan: &'a Plan<'a>, links: &'a [Link], channel: &Channel, ends: (f64, f64)) -> Vec<Wired<'a>> {
    let wired = |(index, link): (usize, &'a Link)| Wired {
        link,
        client: &plan.clients[link.client],
        wire: channel.wire(index, ends.0, ends.1),
    };
    links.iter().enumerate().map(wired).collect()
}

/// Draws the labels, such as "poll", of the connecting lines in `channel`. Lines with the same target and role share a
/// label, which appears once one of their clients has run. `name` keeps the labels' element keys apart from those of
/// other channels.
fn labels(cx: &Cx<'_>, canvas: &mut Canvas, name: &str, channel: &Channel, wires: &[Wired<'_>]) {
    for (index, bundle) in channel.bundles.iter().enumerate() {
        let mut own = wires.iter().filter(|it| (it.link.target, it.link.role) == (bundle.target, bundle.role));
        let (text, class) = match bundle.role {
            Role::State => continue,
            _ if !own.clone().any(|it| client::has_run(it.client)) => continue,
            _ if own.any(Wired::is_restoring) => ("restore", "sc-wire-label sc-active"),
            Role::Failure => (bundle.text, "sc-wire-label sc-warning"),
            Role::Success => (bundle.text, "sc-wire-label sc-good"),
            _ => (bundle.text, "sc-wire-label"),
        };
        canvas.mark(cx, &format!("wire:{name} {index}"), channel.label(bundle), class, html! { { text } });
    }
}

/// Draws the records of `flight`, a Produce request or a Fetch response, as they travel between a client and their
/// position in a topic.
fn records(cx: &Cx<'_>, canvas: &mut Canvas, flight: &Flight, topics: &[Topic<'_>], wires: &[Wired<'_>]) {
    let (payload, is_write) = (&flight.payload, flight.hop == Hop::Produce);
    let Some(target) = topics.iter().position(|topic| topic.name == payload.name.topic) else { return };
    let offset = if is_write { cx.destination(flight) } else { payload.base_offset };
    let Some(slot) = topics[target].slot(&payload.name, offset) else { return };
    let node = if is_write { flight.frame.from } else { flight.frame.to };
    let own = wires.iter().filter(|it| it.client.consumer.id == node && it.link.target == target);
    let wired = own.min_by_key(|it| it.link.role.is_input() == is_write);
    // The topics do not show transaction markers, so a Fetch response does not either.
    let tail = cx.log(&payload.name).filter(|_| !is_write).map_or(&[][..], |log| &log.tail);
    let markers = tail.iter().filter(|it| flight.offsets().contains(&it.offset) && is_marker(it)).count();
    let (mut chips, count) = (cx.cargo(flight), payload.count.saturating_sub(markers as u32));
    chips.retain(|chip| markers == 0 || chip.look != Look::Control);
    if chips.is_empty() {
        return;
    }
    if is_write {
        canvas.target(cx, slot);
        if wired.is_some_and(|it| it.link.role == Role::Failure) {
            chips.iter_mut().for_each(|chip| chip.tag = Some(FAILED));
        }
    }
    let content = cargo(&chips, count, (slot.w, slot.h));
    match wired {
        Some(it) if is_write => canvas.fly_via(cx, flight, &it.wire, &[], Some(slot.center()), content),
        Some(it) => canvas.fly_via(cx, flight, &it.wire.reversed(), &[slot.center()], None, content),
        // Producers are not drawn, so their records drop into the topic from above.
        None if is_write => canvas.fly_bare(cx, flight, &from_above(slot), content),
        None => {}
    }
}

fn from_above(slot: Rect) -> Wire {
    Wire::through(&[(slot.center().0, slot.h / 2.0), slot.center()])
}

/// Draws a message travelling between an application and an external system, such as a database.
///
/// The message does not name a table or queue. It therefore follows the lines to those that the application's current
/// step names, or else the first line to that system.
fn call(cx: &Cx<'_>, canvas: &mut Canvas, flight: &Flight, plan: &Plan<'_>, wires: &[Wired<'_>]) {
    let frame = &flight.frame;
    let (node, system): (NodeId, NodeId) = if frame.response { (frame.to, frame.from) } else { (frame.from, frame.to) };
    let resource = |it: &Wired<'_>| &plan.resources[it.link.target];
    let own = wires
        .iter()
        .filter(|it| it.client.consumer.id == node && resource(it).system().is_some_and(|kind| kind.id() == system));
    let is_called = |it: &&Wired<'_>| {
        let targets = client::current(it.client).and_then(|record| it.client.topology.step_targets.get(record.step?));
        let (Resource::Table(name) | Resource::Queue(name)) = resource(it) else { return false };
        !it.link.role.is_input() && targets.is_some_and(|targets| targets.contains(name))
    };
    let called: Vec<&Wired<'_>> = own.clone().filter(is_called).collect();
    for it in called.iter().copied().chain(own.take(usize::from(called.is_empty()))) {
        let record = client::current(it.client).filter(|_| !frame.response && !called.is_empty());
        let content = match (record, &frame.detail) {
            (Some(record), Some(FrameDetail::Call { operation })) => {
                let chip = Chip::new(record.key.as_deref(), Some(&record.value)).inline(Shape::Letter);
                html! { <div class="sc-batch">{ chip }<small>{ operation }</small></div> }
            }
            (_, Some(FrameDetail::Exception)) => message("alert", "error", "is-error"),
            (_, Some(FrameDetail::DuplicateKey)) => message("alert", "duplicate key", "is-error"),
            _ => message("arrow", frame.label.chars().take(MAX_LABEL).collect::<String>(), ""),
        };
        canvas.fly(cx, flight, &if frame.response { it.wire.reversed() } else { it.wire.clone() }, content);
    }
}
