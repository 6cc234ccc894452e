//! Pieces that several scenes use: titles, logs and a consumer's list.

use lab_drawing::geometry::{Axis, Path, Rect};
use std::ops::Range;

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::{
    trace::{Event, EventKind},
    view::{ConsumerView, ProcessState, ProducerView, RecordView, ReplicaView},
};
use yew::prelude::*;

use super::{
    canvas::{Canvas, Line},
    context::SceneContext,
};
use crate::{
    base::icon::Glyph,
    state::model::RecordId,
    views::widgets::record::{Chip, Placed, Shape, TileStyle},
};

/// How long the diagram keeps showing records after a replica has truncated them from its log, in simulated
/// milliseconds.
const TRUNCATED_MS: u64 = 3000;

pub(super) fn title(glyph: &'static str, text: impl Into<AttrValue>, aside: Html) -> Html {
    html! { <div class="sc-title"><Glyph name={glyph} /><b>{ text.into() }</b>{ aside }</div> }
}

/// Returns the CSS class for the box of a node that is down or paused, or `None` if it is running.
pub(super) fn process_class(process: ProcessState) -> Option<&'static str> {
    match process {
        ProcessState::Down => Some("is-down"),
        ProcessState::Paused => Some("is-paused"),
        ProcessState::Alive | ProcessState::Stopping => None,
    }
}

/// Renders the log of `replica` on broker `node`. Each record, including recently truncated ones, is a small box at the
/// position that `axis` gives for its offset. The `style` callback can restyle the box of each record that is still in
/// the log.
pub(super) fn log(
    cx: &SceneContext<'_>,
    node: NodeId,
    replica: &ReplicaView,
    axis: &Axis,
    style: impl Fn(&RecordView, Chip) -> Chip,
) -> Html {
    let is_shown = |record: &&RecordView| axis.offsets().contains(&record.offset);
    let key = |record: &RecordView| format!("{} {}", record.offset, record.epoch);
    let last = replica.tail.iter().rfind(is_shown).map(|record| record.offset);
    // Outside a lesson, the leader's records stand for their replicas, which keeps the Sandbox's controls few.
    let can_inspect = replica.is_leader || cx.lab.lesson().is_some();
    let tile = |record: &RecordView| {
        let id = RecordId { partition: replica.name.clone(), offset: record.offset, epoch: record.epoch };
        let mut chip = style(record, marked(cx, replica, record));
        chip.is_lit |= cx.picked == Some(&id);
        html! { <Placed key={key(record)} {chip} rect={axis.slot(record.offset)} id={can_inspect.then_some(id)} is_tab_stop={last == Some(record.offset)} /> }
    };
    let truncated = |record: &RecordView| {
        let chip = Chip { look: TileStyle::Truncated, ..Chip::of(record) };
        html! { <Placed key={key(record)} {chip} rect={axis.slot(record.offset)} /> }
    };
    let has_cut = !replica.cut.is_empty() && has_just_truncated(cx, node, &replica.name);
    html! {
        <>
            <div>if has_cut { { for replica.cut.iter().filter(is_shown).map(truncated) } }</div>
            <div data-roving="horizontal">{ for replica.tail.iter().filter(is_shown).map(tile) }</div>
        </>
    }
}

/// Renders the records at these `offsets` of a partition, side by side.
pub(super) fn records(cx: &SceneContext<'_>, name: &TopicPartition, offsets: Range<i64>, shape: Shape) -> Html {
    html! { <div class="sc-records">{ for offsets.filter_map(|offset| Some(cx.chip_at(name, offset)?.inline(shape))) }</div> }
}

/// In a step, draws the wire at `x` from a partition down to the time axis of the application `reader`. The style
/// sheet gives the partition's card its height (`windows.css`).
pub(super) fn intake(cx: &SceneContext<'_>, canvas: &mut Canvas, name: &TopicPartition, reader: NodeId, x: f64) {
    if cx.is_row {
        let wire = Path::through(&cx.pick([76.0, 100.0], [64.0, 80.0]).map(|y| (x, y)));
        let ends = [&*format!("partition:{name}"), &format!("reader:{reader}")];
        canvas.wire(&wire, Line::Idle);
        canvas.carry(ends, &wire.between(&[(x, cx.pick(66.0, 56.0))], Some((x, cx.pick(124.0, 100.0)))));
    }
}

/// Returns the tile that shows `record` in a diagram. The tile is labelled `duplicate` if the record appears to come
/// from a non-idempotent producer's retry. The evidence for that is an earlier record in `replica` with the same key,
/// value and timestamp. A record whose retry the leader recognized by its sequence number is labelled `retry ignored`.
fn marked(cx: &SceneContext<'_>, replica: &ReplicaView, record: &RecordView) -> Chip {
    let is_original = |other: &RecordView| {
        other.offset < record.offset
            && (other.timestamp_ms, &other.key, &other.value) == (record.timestamp_ms, &record.key, &record.value)
    };
    let may_repeat = record.producer_id < 0 && cx.view.writers().any(|producer| producer.retries > 0);
    let chip = cx.styled(Chip::of(record));
    let is_recognized = |event: &Event| {
        matches!(&event.kind, EventKind::DuplicateRecognized { partition, base_offset, .. }
            if *partition == replica.name && *base_offset == record.offset)
    };
    let has_retried = cx.view.writers().any(|it| it.producer_id == record.producer_id && it.retries > 0);
    if may_repeat && replica.tail.iter().any(is_original) {
        Chip { tag: Some("duplicate"), ..chip }
    } else if has_retried && cx.events.iter().rev().any(is_recognized) {
        Chip { tag: Some("retry ignored"), ..chip }
    } else {
        chip
    }
}

/// Whether `node` has truncated its log of partition `name` in the last `TRUNCATED_MS`.
fn has_just_truncated(cx: &SceneContext<'_>, node: NodeId, name: &TopicPartition) -> bool {
    let recent = cx.events.iter().rev().take_while(|event| cx.view.at.ms_since(event.at) < TRUNCATED_MS);
    let mut own = recent.filter(|event| event.node == node);
    own.any(|event| matches!(&event.kind, EventKind::Truncated { partition, .. } if partition == name))
}

/// Renders each offset of `axis` below its slot, stopping before the offset `end`.
pub(super) fn offset_labels(axis: &Axis, end: i64, width: f64) -> Html {
    let label = |offset: i64| {
        let slot = axis.slot(offset);
        let rect = Rect { y: slot.y + width + 2.0, w: width, h: 20.0, ..slot };
        // Long offsets do not fit under small slots; their last digits still tell them apart.
        let digits = offset.to_string();
        let fitting = ((width / 8.0) as usize).max(2);
        let text =
            if digits.len() > fitting { format!("…{}", &digits[digits.len() + 1 - fitting..]) } else { digits };
        html! { <span key={offset} class="sc-placed sc-offset" style={rect.style()}>{ text }</span> }
    };
    html! { <div aria-hidden="true">{ for axis.offsets().filter(|offset| *offset < end).map(label) }</div> }
}

/// Returns the title of the diagram's producer box: `Producer`, or `Producers` if there are several.
pub(super) fn producers_title(producers: &[&ProducerView]) -> &'static str {
    if producers.len() > 1 { "Producers" } else { "Producer" }
}

/// Renders a tile for each of the `records` that a consumer has received, given as (partition, offset), oldest first. A
/// repeated record is labelled "again".
pub(super) fn received(cx: &SceneContext<'_>, records: &[(&TopicPartition, i64)], shape: Shape) -> Html {
    let item = |(index, (partition, offset)): (usize, &(&TopicPartition, i64))| {
        let chip = cx.chip_at(partition, *offset)?;
        let is_repeat = records[..index].contains(&(partition, *offset));
        let chip = Chip { tag: if is_repeat { Some("again") } else { chip.tag }, ..chip };
        let key = format!("{partition} {offset} {}", if is_repeat { index } else { 0 });
        Some(html! { <li {key}>{ chip.inline(shape) }</li> })
    };
    html! { <ol class="sc-list">{ for records.iter().enumerate().filter_map(item) }</ol> }
}

/// Returns the label "Down", "Not started" or "Paused" for a consumer in that state, or `None` if it is running.
pub(super) fn consumer_state(consumer: &ConsumerView) -> Option<&'static str> {
    match consumer.process {
        ProcessState::Down if has_run(consumer) => Some("Down"),
        ProcessState::Down => Some("Not started"),
        ProcessState::Paused => Some("Paused"),
        ProcessState::Alive | ProcessState::Stopping => None,
    }
}

pub(super) fn has_run(consumer: &ConsumerView) -> bool {
    consumer.process != ProcessState::Down || consumer.read > 0 || !consumer.positions.is_empty()
}

/// Returns the CSS class for a consumer's box if it is down, paused or not yet started, or `None` if it is running.
pub(super) fn consumer_class(consumer: &ConsumerView) -> Option<&'static str> {
    if has_run(consumer) { process_class(consumer.process) } else { Some("is-absent") }
}

/// Returns the consumers that read `topic` or have no partitions yet. Consumers that belong to a
/// consume-transform-produce application are excluded.
pub(super) fn consumers_of<'a>(cx: &SceneContext<'a>, topic: &str) -> Vec<&'a ConsumerView> {
    let reads = |consumer: &&ConsumerView| {
        consumer.positions.is_empty() || consumer.positions.iter().any(|it| it.name.topic == topic)
    };
    let is_application = |consumer: &&ConsumerView| cx.view.applications().any(|it| it.consumer.id == consumer.id);
    cx.view.consumers().filter(reads).filter(|consumer| !is_application(consumer)).collect()
}

/// Returns the name that the lesson gives to an application, or else its own.
pub(super) fn title_of(cx: &SceneContext<'_>, name: &str) -> String {
    cx.lab.lesson().and_then(|lesson| lesson.labels.get(name).cloned()).unwrap_or_else(|| name.into())
}
