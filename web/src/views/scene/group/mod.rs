//! The group scene: a topic's partitions wired to the members of a group. The phases of the latest rebalance are shown
//! above them. `epochs` adds what consumer groups (KIP-848) have, and `share` draws the partitions of a share group.

mod column;
mod dead_letters;
mod epochs;
mod heartbeat;
mod members;
mod phases;
mod share;

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::{
    trace::{Event, EventKind},
    view::{GroupType, GroupView, PoolView, ProcessState, ReplicaView},
};
use lab_sim::goal::ProcessingAnomaly;
use yew::prelude::*;

pub(crate) use self::phases::pauses;
use self::{
    column::GroupBox,
    members::Member,
    phases::{Phases, Step},
};
use super::{
    canvas::{Canvas, Card, Line, cargo},
    context::Cx,
    widgets,
};
use crate::{
    base::{icon::Glyph, pace},
    state::model::{health::runs, subject::Hop},
    views::widgets::{
        geometry::{Axis, Rect, Wire, rect},
        log::record::{Chip, Look},
    },
};

const MAX_PARTITIONS: usize = 12;
/// The height from which a partition's card has room for its counts and, on a phone, for the names of its markers.
const TALL: f64 = 100.0;

/// A consumer group's progress in reading one partition, as shown in the consumer group diagram.
struct Progress<'a> {
    log: &'a ReplicaView,
    group: String,
    committed: Option<i64>,
    /// The offset of the record that the partition's assigned consumer is processing, if any.
    working_on: Option<i64>,
    /// The state of the worker pool in which the partition's consumer processes polled records in parallel. `None` if
    /// that consumer has no pool, or if no running consumer owns the partition.
    pool: Option<PoolView>,
    /// The next offset that the partition's assigned consumer will read, or -1 if that consumer has no position yet.
    /// `None` if no running consumer owns the partition.
    position: Option<i64>,
    /// The time, in milliseconds, for which the partition has had no running consumer. `None` if a consumer is reading
    /// it, or if the time is unknown.
    paused_ms: Option<u64>,
    /// The offset at which the group began. It has skipped the records before it.
    began_at: i64,
}

impl Progress<'_> {
    /// Returns the next offset that the group will read: the consumer's position, or else the committed offset, or else
    /// the log start offset.
    fn next(&self) -> i64 {
        self.position.filter(|position| *position >= 0).or(self.committed).unwrap_or(self.log.log_start_offset)
    }

    fn unread(&self) -> i64 {
        (self.log.high_watermark - self.next()).max(0)
    }

    /// Counts the records that were not processed exactly once, also those that have scrolled out of view.
    fn losses(&self, cx: &Cx<'_>) -> Html {
        let own = cx.anomalies.iter().filter(|it| it.partition == self.log.name && it.group == self.group);
        let (twice, all) = (own.clone().filter(|it| it.is_done_again).count() as i64, own.count() as i64);
        let skipped = self.began_at.min(self.next()) - self.log.log_start_offset;
        let counts = [(skipped, "skipped"), (all - twice, "lost"), (twice, "read twice")];
        let texts = counts.iter().filter(|(count, _)| *count > 0).map(|(count, word)| format!("{count} {word}"));
        html! { <span class="sc-losses">{ for texts.map(|text| html! { <small class="sc-warning">{ text }</small> }) }</span> }
    }

    /// Styles `chip`, the tile of the record at `offset`, to show the consumer group's progress, and returns it. A
    /// record is highlighted while it is being processed and grey afterwards. Records that were skipped or processed
    /// twice get a label.
    fn chip(&self, cx: &Cx<'_>, offset: i64, chip: Chip) -> Chip {
        let is_its =
            |it: &&ProcessingAnomaly| it.offset == offset && it.partition == self.log.name && it.group == self.group;
        let tag = cx.anomalies.iter().find(is_its).map(|it| if it.is_done_again { "twice" } else { "lost" });
        let task =
            |pool: &PoolView| pool.unfinished.iter().position(|(name, it)| *name == self.log.name && *it == offset);
        match offset {
            _ if offset >= self.next() => Chip { tag, ..chip }.hollow(offset >= self.log.high_watermark),
            _ if offset < self.began_at => Chip { is_faded: true, ..chip },
            _ if let Some(pool) = &self.pool => match task(pool) {
                Some(index) if index < pool.workers => Chip { is_lit: true, tag, ..chip },
                None if tag.is_none() => Chip { look: Look::Read, ..chip },
                _ => Chip { is_faded: true, tag, ..chip },
            },
            _ if self.working_on == Some(offset) => Chip { is_lit: true, tag, ..chip },
            _ if tag.is_some() || self.working_on.is_some_and(|first| first < offset) => {
                Chip { is_faded: true, tag, ..chip }
            }
            _ => Chip { look: Look::Read, tag, ..chip },
        }
    }
}

pub(super) fn draw(cx: &Cx<'_>, canvas: &mut Canvas) -> f64 {
    let (summaries, views) = (column::groups(cx), cx.view.groups());
    if summaries.is_empty() {
        return super::empty(cx, canvas, "This scene needs a consumer group, and none is running.");
    }
    let mut partitions = cx.partitions_of(&cx.subject.partition.topic);
    partitions.truncate(MAX_PARTITIONS);
    let mut boxes: Vec<GroupBox<'_>> = summaries.iter().map(|summary| GroupBox::new(cx, summary, &views)).collect();
    let is_share = boxes[column::focus(cx, &boxes)].summary.group_type == GroupType::Share;
    let dead_letters = dead_letters::topic(cx, &boxes[column::focus(cx, &boxes)].summary.id);
    let below = if dead_letters.is_some() { cx.pick(144.0, 104.0) } else { 0.0 };
    let (top, legend, gap) = if is_share {
        cx.pick((44.0, 0.0, 6.0), (52.0, 0.0, 4.0))
    } else {
        cx.pick((62.0, 30.0, 6.0), (32.0, 0.0, 4.0))
    };
    let (number, space) = (partitions.len(), cx.height - top - legend);
    let (least, usual, most) =
        if is_share { (share::ROW + 8.0, 180.0, 180.0) } else { (cx.pick(60.0, 54.0), 110.0, 150.0) };
    // The members of a share group need height however few partitions they share.
    let members = if is_share { boxes.iter().map(|group| group.members.len()).sum() } else { 0 };
    let preferred = space
        .clamp(number as f64 * least + below, number as f64 * usual + below)
        .max(space.min(members as f64 * 190.0));
    let has_labels = cx.width >= 900.0 && summaries.iter().any(|group| !group.group_type.is_classic());
    let (group_width, wire_width) =
        cx.pick((if has_labels { 296.0 } else { 236.0 }, (cx.width * 0.17).clamp(70.0, 170.0)), (92.0, 40.0));
    let area = column::arrange(cx, &mut boxes, rect(cx.width - group_width, top, group_width, preferred.max(300.0)));
    let height = (area.h - below).min(number as f64 * most);
    let rows = rect(0.0, top + (area.h - below - height) / 2.0, cx.width - group_width - wire_width, height);
    let focus = &boxes[column::focus(cx, &boxes)];
    let mut unowned = 0;
    for (index, name) in partitions.iter().enumerate() {
        let Some(progress) = progress(cx, (&focus.summary.id, focus.view), &focus.members, name) else { continue };
        let card = rows.row(index, number, gap);
        unowned += usize::from(progress.position.is_none());
        match is_share {
            true => share::partition(cx, canvas, focus, name, card),
            false => partition(cx, canvas, &progress, card),
        }
        for group in &boxes {
            match group.summary.group_type {
                GroupType::Share => share::wires(cx, canvas, group, name, card),
                _ => wire(cx, canvas, group, name, card, std::ptr::eq(group, focus)),
            }
        }
    }
    boxes.iter().for_each(|group| members::draw(cx, canvas, group, boxes.len() > 1));
    column::coordinator(cx, canvas, focus, area);
    draw_header(cx, canvas, focus, unowned, rect(0.0, 0.0, cx.width, top - cx.pick(12.0, 6.0)));
    if let Some(topic) = &dead_letters {
        dead_letters::draw(cx, canvas, topic, Rect { y: rows.bottom(), h: below, ..rows });
    } else if legend > 0.0 {
        draw_legend(cx, canvas, focus, boxes.len() > 1, area.bottom() + 8.0);
    }
    area.bottom() + legend
}

/// Draws a share group's record states, or another group's phases. `unowned` partitions have no reader.
fn draw_header(cx: &Cx<'_>, canvas: &mut Canvas, focus: &GroupBox<'_>, unowned: usize, line: Rect) {
    if focus.summary.group_type == GroupType::Share {
        share::legend(cx, canvas, line, dead_letters::topic(cx, &focus.summary.id).is_some());
    } else if let Some(group) = focus.view.filter(|group| !group.members.is_empty()) {
        phase_line(cx, canvas, group, unowned, line);
    }
}

fn draw_legend(cx: &Cx<'_>, canvas: &mut Canvas, focus: &GroupBox<'_>, has_others: bool, y: f64) {
    let content = html! {
        <>
            if has_others { <b>{ format!("Progress of {}:", focus.summary.id) }</b> }
            <i class="is-read"></i>{ "Read" }<i class="key-0"></i>{ "Unread (lag)" }<Glyph name="mark" />{ "Committed offset" }
            if focus.summary.group_type == GroupType::Consumer { <i class="is-target"></i>{ "Target assignment" } }
        </>
    };
    canvas.card(cx, Card::new("legend", rect(2.0, y, cx.width, 22.0), "sc-legend"), content);
}

fn progress<'a>(
    cx: &Cx<'a>,
    (id, group): (&str, Option<&GroupView>),
    members: &[Member<'_>],
    name: &TopicPartition,
) -> Option<Progress<'a>> {
    let committed = group.and_then(|group| group.committed.iter().find(|(partition, _)| partition == name));
    let owner = members::owner(members, name).map(|member| member.consumer);
    let reader = owner.filter(|owner| matches!(owner.process, ProcessState::Alive | ProcessState::Stopping));
    let position =
        reader.map(|reader| reader.positions.iter().find(|it| it.name == *name).map_or(-1, |it| it.position));
    let is_owner = |node: NodeId| owner.is_some_and(|owner| owner.id == node);
    let paused_ms = position.is_none().then(|| {
        cx.last(|event| match &event.kind {
            EventKind::PartitionsRevoked { group, partitions, .. } => {
                (group == id && partitions.contains(name)).then_some(())
            }
            EventKind::Killed | EventKind::Paused => is_owner(event.node).then_some(()),
            _ => None,
        })
    });
    Some(Progress {
        log: cx.log(name)?,
        group: id.to_owned(),
        working_on: reader
            .and_then(|it| it.working_on.as_ref())
            .filter(|(it, _)| it == name)
            .map(|(_, offset)| *offset),
        pool: reader.and_then(|it| it.pool.clone()),
        committed: committed.map(|(_, offset)| *offset),
        began_at: first_read(cx, id, name).unwrap_or(0),
        position,
        paused_ms: paused_ms.flatten().map(|((), ms)| ms),
    })
}

/// Returns the first offset that `group` has read from the partition, or `i64::MAX` if it has read none. Returns `None`
/// if the events do not go back to the topic's creation.
fn first_read(cx: &Cx<'_>, group: &str, name: &TopicPartition) -> Option<i64> {
    let is_creation =
        |event: &Event| matches!(&event.kind, EventKind::TopicCreated { topic, .. } if *topic == name.topic);
    let mut readers = Vec::new();
    for event in &cx.events[cx.events.iter().position(is_creation)?..] {
        match &event.kind {
            EventKind::PartitionsAssigned { group: of, .. } if of == group => readers.push(event.node),
            EventKind::RecordsRead { partition, from, .. } if partition == name && readers.contains(&event.node) => {
                return Some(*from);
            }
            _ => {}
        }
    }
    // Only Kafka Lab's own consumers report what they read.
    (!readers.is_empty()).then_some(i64::MAX)
}

fn partition(cx: &Cx<'_>, canvas: &mut Canvas, progress: &Progress<'_>, card: Rect) {
    let (log, next, unread) = (progress.log, progress.next(), progress.unread());
    let left = cx.pick(if card.w > 480.0 { 138.0 } else { 116.0 }, 8.0);
    let side = match card.h {
        125.0.. => cx.pick(54.0, 30.0),
        80.0.. => cx.pick(29.0, 24.0),
        _ => cx.pick(24.0, 20.0),
    };
    let y = cx.pick((card.h - side) / 2.0, card.h - side - if card.h >= TALL { 24.0 } else { 5.0 });
    let cells = rect(left, y, card.w - left - cx.pick(104.0, 40.0), side);
    let mut axis = Axis::across(cells, side, 3.0, (log.log_start_offset, log.high_watermark));
    // Keep the group's position in view, however large the lag.
    axis.first =
        axis.first.min(next - 2).max(log.log_start_offset).max(log.tail.first().map_or(0, |record| record.offset));
    let beyond = log.high_watermark - axis.offsets().end + (axis.first - next).max(0);
    let records = widgets::log(cx, NodeId(-1), log, &axis, |record, chip| progress.chip(cx, record.offset, chip));
    let state = match (progress.position, progress.paused_ms) {
        (Some(_), _) if !cx.view.node(NodeId(log.leader)).is_some_and(runs) => {
            html! { <small class="sc-status sc-warning"><Glyph name="x" />{ "No leader" }</small> }
        }
        (Some(_), _) => html! { <small class="sc-status"><Glyph name="play" />{ "Reading" }</small> },
        (None, ms) => {
            html! { <small class="sc-status sc-warning"><Glyph name="pause" />{ ms.map_or_else(|| "No owner".to_owned(), |ms| format!("Paused {}", pace::tenths(ms))) }</small> }
        }
    };
    let content = html! {
        <>
            <div class="sc-share-name"><b>{ log.name.to_string() }</b>{ state }if card.h >= TALL { { progress.losses(cx) } }</div>
            { records }
            if beyond > 0 { <small class="sc-placed sc-offset" style={rect(axis.slot(i64::MAX / 2).right() + 2.0, y, 34.0, side).style()}>{ format!("+{beyond}") }</small> }
            { markers(cx, progress, &axis, card) }
            <div class={classes!("sc-lag", cx.lit("lag"), (card.h >= TALL).then_some("is-tall"))} data-part="lag"><b>{ unread }</b><small>{ "unread" }</small></div>
        </>
    };
    let committed = progress.committed.map_or_else(|| "none".to_owned(), |offset| offset.to_string());
    let description = format!("committed offset {committed}, reading continues at {next}, {unread} unread");
    let class = classes!("sc-card", "sc-share", progress.position.is_none().then_some("is-paused"));
    canvas.card(
        cx,
        Card::new(format!("partition:{}", log.name), card, class)
            .named(format!("Progress in {}", log.name), description),
        content,
    );
}

/// Renders the markers on a partition's drawn log: the group's committed offset above the records, and the consumer's
/// position below them. `card` is the partition's box.
fn markers(cx: &Cx<'_>, progress: &Progress<'_>, axis: &Axis, card: Rect) -> Html {
    let (cells, has_text) = (axis.origin, card.h >= cx.pick(66.0, TALL));
    // Large records have tags above them.
    let above = if cells.h > cx.pick(40.0, 25.0) { 13.0 } else { 1.0 };
    let x = |offset: i64| cells.x + (offset - axis.first).clamp(0, axis.slots) as f64 * axis.step.0 + cells.w / 2.0;
    let committed = progress.committed.map(|offset| {
        let height = if has_text { 18.0 } else { 9.0 };
        let style = rect(x(offset) - height / 2.0, cells.y - height - above, if has_text { 150.0 } else { height }, height).style();
        let class = classes!("sc-placed", "sc-bookmark", cx.lit("committed-offset"), (has_text && x(offset) > card.w - cx.pick(190.0, 115.0)).then_some("is-flipped"));
        html! { <small {class} {style} data-part="committed-offset"><Glyph name="mark" />if has_text { <span>{ "committed " }<b>{ offset }</b>if offset < axis.first { { ", earlier" } }</span> }</small> }
    });
    let (right, left) = (x(progress.next()) + 16.0, (x(progress.next()) - 106.0).max(4.0));
    let below = rect(left, cells.bottom() + 2.0, right - left, 19.0);
    html! {
        <div aria-hidden="true">
            { committed }
            if has_text && progress.position.is_some() {
                <small class={classes!("sc-placed", "sc-position", cx.lit("position"))} style={below.style()} data-part="position">if below.x > cells.x - 60.0 && below.w > 95.0 { { "position" } }<b>{ progress.next() }</b></small>
            } else if has_text {
                <small class={classes!("sc-placed", cx.lit("position"))} style={Rect { x: cells.x, w: cx.pick(260.0, 220.0), ..below }.style()} data-part="position">{ format!("Reading resumes at offset {}", progress.next()) }</small>
            }
        </div>
    }
}

/// Draws the line from the box (`card`) of partition `name` to its owner in `group`, and animates fetched records along
/// it.
///
/// `is_focus` says whether the diagram shows this group's offsets. Only then does a partition without a running owner
/// get a line, which is drawn broken.
fn wire(cx: &Cx<'_>, canvas: &mut Canvas, group: &GroupBox<'_>, name: &TopicPartition, card: Rect, is_focus: bool) {
    let (members, area) = (&group.members, group.area);
    let from = (card.right(), card.center().1);
    let owner = members::owner(members, name);
    let (socket, destination) = (owner.and_then(|it| it.socket(cx, name)), epochs::destination(cx, group, name));
    let edge = (area.x, from.1.min(area.bottom() - 20.0).max(area.y + 20.0));
    let wire = Wire::across(from, socket.or(destination).unwrap_or(edge));
    if let (Some(_), Some(destination)) = (socket, destination) {
        canvas.wire(&Wire::across(from, destination), Line::Planned);
    }
    if !owner.is_some_and(Member::is_running) {
        if is_focus {
            canvas.broken(cx, &name.to_string(), &wire, "pause", "");
        }
        return;
    }
    canvas.wire(&wire, if is_focus { Line::Flowing } else { Line::Idle });
    let is_to_owner =
        |to: NodeId| owner.is_some_and(|member| member.consumer.id == to) || cx.view.consumers().all(|it| it.id != to);
    // Records keep clear of the cards at both ends.
    let route = wire.split(wire.length() - 14.0).0.split(cx.pick(30.0, 10.0)).1;
    let size = cx.pick((29.0, 29.0), (22.0, 22.0));
    for flight in cx.flying(Hop::Consume).filter(|flight| flight.payload.name == *name && is_to_owner(flight.frame.to))
    {
        let (chips, count) = (cx.cargo(flight), flight.payload.count);
        canvas.fly_bare(cx, flight, &route, cargo(&chips[..1], count, size));
    }
}

/// Draws the phases of the latest rebalance. `unowned` is the number of partitions that no member is reading.
fn phase_line(cx: &Cx<'_>, canvas: &mut Canvas, group: &GroupView, unowned: usize, area: Rect) {
    let (steps, current, first_open) = if group.group_type.is_classic() {
        let Phases { all, current, first_open } = Phases::of(group, cx.events, unowned);
        (all.map(|(name, detail)| Step::new(name, detail)), current, first_open)
    } else {
        let (steps, current) = epochs::steps(group);
        (steps, current, current)
    };
    let phase = |(index, Step { name, short, detail, part }): (usize, &Step)| {
        let (glyph, class) = match index {
            _ if index < first_open => ("done", "is-done"),
            _ if index <= current => ("dot", "is-current"),
            _ => ("todo", ""),
        };
        html! {
            <li {class} aria-current={(index == current).then_some("step")}>
                <Glyph name={glyph} /><div class={classes!(part.and_then(|part| cx.lit(part)))} data-part={*part}><b>{ cx.pick(name, short) }</b>if !cx.is_narrow() { <small>{ detail }</small> }</div>
            </li>
        }
    };
    let content =
        html! { <ol aria-label="Phases of the latest rebalance">{ for steps.iter().enumerate().map(phase) }</ol> };
    canvas.card(cx, Card::new("phases", area, "sc-phases"), content);
}
