//! One row for each task, with the keys that it gets from each side and the outcome of each left record.

use lab_common::id::TopicPartition;
use lab_runtime::view::{JoinInput, JoinKind};
use yew::prelude::*;

use super::Join;
use crate::{
    base::icon::Glyph,
    state::model::count,
    views::{
        scene::{canvas::Canvas, context::Cx},
        widgets::log::record::{Chip, Look, Shape},
    },
};

const MAX_TASKS: usize = 6;
const MAX_KEYS: usize = 6;

pub(super) fn draw(cx: &Cx<'_>, canvas: &mut Canvas, join: &Join<'_>) -> Html {
    let (view, tasks) = (join.view, join.tasks(cx));
    let heading = |part: &'static str, name: &str, detail: String| {
        html! { <th scope="col" class={classes!(cx.lit(part))} data-part={part} data-topic={name.to_string()}><b>{ name }</b><small>{ detail }</small></th> }
    };
    let partitions = |topic: &str| count(cx.partitions_of(topic).len(), "partition");
    let role = match view.kind {
        _ if join.topology.outputs.contains(&view.right) => "Repartitioned",
        JoinKind::Table => "Table",
        JoinKind::GlobalTable => "Global table",
        JoinKind::Windowed => "Stream",
    };
    let left_role = if join.topology.outputs.iter().any(|it| it == join.left()) { "Repartitioned" } else { "Stream" };
    let describe = |role: &str, topic: &str| cx.pick(format!("{role}, {}", partitions(topic)), partitions(topic));
    let lefts = || view.inputs.iter().filter(|it| it.is_left && !it.is_restored);
    let missed = lefts().filter(|it| !is_joined(join, it)).count();
    canvas.event = lefts().next_back().and_then(|record| {
        let other = other_task(cx, join, record)?;
        Some(format!(
            "The key {} is in task {} on the left, but in task {other} on the right.",
            record.key, record.task
        ))
    });
    let table = html! {
        <table class="jn-tasks">
            <thead><tr>
                <td></td>
                { heading("left", join.left(), describe(left_role, join.left())) }
                { heading("right", &view.right, describe(role, &view.right)) }
                { heading("output", join.output(), format!("{} joined, {missed} unmatched", lefts().count() - missed)) }
            </tr></thead>
            <tbody>{ for (0..tasks.min(MAX_TASKS) as i32).map(|task| row(cx, join, task)) }</tbody>
        </table>
    };
    let more =
        html! { if tasks > MAX_TASKS { <small>{ format!("and {}", count(tasks - MAX_TASKS, "more task")) }</small> } };
    let rule = if view.kind == JoinKind::GlobalTable {
        "Every task sees the whole table"
    } else {
        "Task N reads partition N of each side"
    };
    join.card(cx, cx.pick(rule, "").into(), html! { <>{ table }{ more }</> })
}

/// Returns the newest value of each key in a partition, in order of first appearance.
fn keys<'a>(cx: &Cx<'a>, name: &TopicPartition) -> Vec<(&'a str, &'a str)> {
    let mut keys: Vec<(&str, &str)> = Vec::new();
    for record in cx.log(name).into_iter().flat_map(|log| &log.tail).filter(|it| Chip::of(it).look != Look::Control) {
        let Some(key) = record.key.as_deref() else { continue };
        match keys.iter_mut().find(|(known, _)| *known == key) {
            Some(known) => known.1 = &record.value,
            None => keys.push((key, &record.value)),
        }
    }
    keys
}

fn is_joined(join: &Join<'_>, record: &JoinInput) -> bool {
    join.view.results.iter().any(|it| it.left_id == record.id && it.right.is_some())
}

/// Returns the task that has the key of the unmatched left `record` on the right side, if it is another.
fn other_task(cx: &Cx<'_>, join: &Join<'_>, record: &JoinInput) -> Option<i32> {
    if is_joined(join, record) || join.view.kind == JoinKind::GlobalTable {
        return None;
    }
    let mut partitions = cx.partitions_of(&join.view.right).into_iter();
    let holder = partitions.find(|name| keys(cx, name).iter().any(|(key, _)| *key == record.key))?;
    Some(holder.partition).filter(|task| *task != record.task)
}

fn row(cx: &Cx<'_>, join: &Join<'_>, task: i32) -> Html {
    let chip = |(key, value): (&str, &str)| {
        cx.styled(Chip::new(Some(key), Some(value))).inline(cx.pick(Shape::Row, Shape::Letter))
    };
    let side = |topic: &str| {
        let name = TopicPartition::new(topic, task);
        let keys = keys(cx, &name);
        html! {
            if cx.partition(&name).is_none() { <small>{ cx.pick(format!("No partition {task}"), "None".into()) }</small> }
            else { { for keys.iter().copied().skip(keys.len().saturating_sub(MAX_KEYS)).map(chip) } }
        }
    };
    let global = join.view.global_table.iter().take(MAX_KEYS).map(|(key, value)| chip((key, value)));
    let right = if join.view.kind == JoinKind::GlobalTable { global.collect() } else { side(&join.view.right) };
    let mut lefts: Vec<&JoinInput> =
        join.view.inputs.iter().filter(|it| it.is_left && !it.is_restored && it.task == task).collect();
    lefts.drain(..lefts.len().saturating_sub(cx.pick(4, 3)));
    let part = format!("task:{task}");
    html! {
        <tr key={task} class={classes!(cx.lit(&part))} data-part={part.clone()}>
            <th scope="row">{ format!("Task {task}") }</th>
            <td data-part={format!("left:{task}")}><div>{ side(join.left()) }</div></td>
            <td data-part={format!("right:{task}")}><div>{ right }</div></td>
            <td><ul class="sc-list">{ for lefts.into_iter().map(|record| outcome(cx, join, record)) }</ul></td>
        </tr>
    }
}

fn outcome(cx: &Cx<'_>, join: &Join<'_>, record: &JoinInput) -> Html {
    let (class, glyph, text) = match other_task(cx, join, record) {
        _ if is_joined(join, record) => ("sc-good", "check", "joined".to_owned()),
        Some(other) => ("sc-warning", "x", cx.pick(format!("missed: match in task {other}"), "missed".into())),
        None if record.is_pending => ("sc-active", "clock", "waits".into()),
        None => ("sc-warning", "x", cx.pick("has no match", "no match").into()),
    };
    html! { <li key={record.id.clone()} {class}><Glyph name={glyph} />{ format!("{} {text}", record.key) }</li> }
}
