//! The tasks of a join between its two topics. A key is hashed to a partition, and task N reads partition N of each side.

use lab_client::client::Partitioner;
use lab_common::id::TopicPartition;
use lab_drawing::geometry::{Path, Rect, rect};
use lab_runtime::view::{JoinInput, JoinKind};
use yew::prelude::*;

use super::Join;
use crate::{
    base::icon::Glyph,
    state::model::{application::has_run, count},
    views::{
        scene::{
            canvas::{Canvas, Card, Line},
            context::SceneContext,
            controls,
        },
        widgets::record::{Chip, Shape, TileStyle},
    },
};

const MAX_TASKS: usize = 6;
const MAX_KEYS: usize = 4;

pub(super) fn draw(cx: &SceneContext<'_>, canvas: &mut Canvas, join: &Join<'_>) -> f64 {
    let client = &join.application.consumer;
    let lefts = || join.view.inputs.iter().filter(|it| it.is_left && !it.is_restored);
    canvas.event = lefts().next_back().and_then(|record| {
        let other = other_task(cx, join, record)?;
        Some(format!(
            "The key {} is in task {} on the left, but in task {other} on the right.",
            record.key, record.task
        ))
    });

    let tasks = join.tasks(cx).min(MAX_TASKS);
    let width = cx.width * cx.pick(0.32, 0.4);
    let rows = rect((cx.width - width) / 2.0, 78.0, width, (cx.height - 156.0).clamp(tasks as f64 * 54.0, 400.0));
    let cards: Vec<Rect> = (0..tasks).map(|task| rows.row(task, tasks, cx.pick(8.0, 4.0))).collect();
    let application = rect(rows.x - 4.0, cx.pick(36.0, 50.0), rows.w + 8.0, rows.h + cx.pick(46.0, 32.0));
    let title = join.title(cx);
    let aside = html! {
        <>
            if join.tasks(cx) > tasks { <small>{ count(join.tasks(cx) - tasks, "more task") }</small> }
            { controls::process(cx, client.id, &title, client.process) }
        </>
    };
    canvas.area([&format!("application:{}", client.name), &title], application, aside);

    side(cx, canvas, join, true, &cards);
    side(cx, canvas, join, false, &cards);
    for (index, card) in cards.iter().enumerate() {
        task(cx, canvas, join, index as i32, *card);
    }

    let output = Rect::around((cx.width / 2.0, application.bottom() + 50.0), (cx.width.min(520.0), 44.0));
    if let Some(error) = &join.topology.error {
        let area = rect(0.0, application.bottom() + 6.0, cx.width, cx.pick(66.0, 110.0));
        let card = Card::new("error", area, "sc-card sc-inner is-paused");
        canvas.card(card, html! { <small class="sc-warning">{ error }</small> });
        return area.bottom();
    }
    let joined: Vec<&JoinInput> = lefts().filter(|it| is_joined(join, it) && !super::is_leaving(cx, &it.key)).collect();
    let content = html! {
        <>
            <div class="sc-records">{ for joined.iter().rev().take(MAX_KEYS).rev().map(|it| letter(cx, &it.key)) }</div>
            <small>{ format!("{} of {} joined", joined.len(), lefts().count()) }</small>
        </>
    };
    canvas.part(["output", join.output()], ["log", "is-line"], output, content);
    canvas.link([&format!("reader:{}", client.id), "output"], &Path::across(application, output), Line::Idle);
    output.bottom()
}

/// Draws one topic's partitioner, and its partitions beside the cards of their `tasks`.
fn side(cx: &SceneContext<'_>, canvas: &mut Canvas, join: &Join<'_>, is_left: bool, tasks: &[Rect]) {
    let (part, topic) = if is_left { ("left", join.left()) } else { ("right", &*join.view.right) };
    let mirrored = |it: Rect| if is_left { it } else { Rect { x: cx.width - it.right(), ..it } };
    let (gutter, width) = cx.pick((40.0, cx.width * 0.25), (14.0, cx.width * 0.24));
    let partitions = cx.partitions_of(topic);
    let is_global = !is_left && join.view.kind == JoinKind::GlobalTable;

    let head = mirrored(rect(0.0, 0.0, cx.pick(width, cx.width * 0.47), cx.pick(62.0, 46.0)));
    let rule = if is_global {
        "Every task has all rows".into()
    } else {
        format!("{}(key) % {}", hash_name(cx, &partitions), partitions.len())
    };
    canvas.part([part, topic], ["split", "jn-hash"], head, html! { <code>{ rule }</code> });

    let reader = format!("reader:{}", join.application.consumer.id);
    for (index, task) in tasks.iter().enumerate().filter(|(index, _)| is_global || *index < partitions.len()) {
        let name = TopicPartition::new(topic, index as i32);
        let card = mirrored(Rect { x: gutter, w: width - gutter, ..*task });
        let rows = if is_global {
            join.view.global_table.iter().map(|(key, value)| (&**key, &**value)).collect()
        } else {
            keys(cx, &name)
        };
        let chip = |(key, value): &(&str, &str)| match cx.is_narrow() || rows.len() > 2 {
            true => letter(cx, key),
            false => cx.styled(Chip::new(Some(key), Some(value))).inline(Shape::ShortRow),
        };
        let title = if is_global { "Table".into() } else { format!("Partition {index}") };
        let content = html! { <div class="sc-records">{ for rows.iter().rev().take(MAX_KEYS).rev().map(chip) }</div> };
        canvas.part([&format!("{part}:{index}"), &title], ["log", "jn-cell"], card, content);

        let [bus, edge] = [gutter * 0.4, gutter].map(|x| if is_left { x } else { cx.width - x });
        let y = card.center().1;
        let log = format!("partition:{name}");
        canvas.link(["partitioner", &log], &Path::through(&[(bus, head.bottom()), (bus, y), (edge, y)]), Line::Idle);
        canvas.link([&log, &reader], &Path::across(card, *task), Line::Idle);
    }
}

/// Names the hash function that explains where a topic's keys are. A broker does not know its producers' partitioners.
fn hash_name(cx: &SceneContext<'_>, partitions: &[TopicPartition]) -> &'static str {
    let explains = |partitioner: Partitioner| {
        let is_placed = |name: &TopicPartition| {
            keys(cx, name).iter().all(|(key, _)| {
                partitioner.partition(key.as_bytes(), partitions.len()) == Some(name.partition as usize)
            })
        };
        partitions.iter().all(is_placed)
    };
    if explains(Partitioner::Murmur2Random) {
        "murmur2"
    } else if explains(Partitioner::ConsistentRandom) {
        "CRC32"
    } else {
        "custom"
    }
}

/// Draws a task with the keys that it has got. A key that lacks its partner has an empty slot on the other side.
fn task(cx: &SceneContext<'_>, canvas: &mut Canvas, join: &Join<'_>, task: i32, area: Rect) {
    let inputs = || join.view.inputs.iter().filter(|it| it.task == task && !it.is_restored);
    let mut pairs = Vec::new();
    for left in inputs().filter(|it| it.is_left) {
        let closes_at = left.timestamp + join.view.window_ms + join.view.grace_ms;
        let may_wait = join.view.kind == JoinKind::Windowed && inputs().all(|it| it.timestamp <= closes_at);
        let (class, glyph, outcome) = if is_joined(join, left) {
            ("is-joined", "check", "joined")
        } else if may_wait && other_task(cx, join, left).is_none() {
            ("is-waiting", "clock", "waits")
        } else {
            ("is-missed", "x", "has no match")
        };
        pairs.push(html! {
            <span class={classes!("jn-pair", class)} role="img" aria-label={format!("{} {outcome}", left.key)}>
                { letter(cx, &left.key) }<Glyph name={glyph} />if is_joined(join, left) { { letter(cx, &left.key) } }
            </span>
        });
    }

    let right = TopicPartition::new(&join.view.right, task);
    let has_read = join.application.consumer.positions.iter().any(|it| it.name == right && it.position > 0);
    let unpaired =
        keys(cx, &right).into_iter().filter(|(key, _)| has_read && !inputs().any(|it| it.is_left && it.key == *key));
    pairs.drain(..pairs.len().saturating_sub(3));
    let content = html! { <div class="sc-records">{ for pairs }<i />{ for unpaired.take(3).map(|(key, _)| letter(cx, key)) }</div> };
    let class = if has_run(join.application) { "jn-cell" } else { "jn-cell is-absent" };
    canvas.part([&format!("task:{task}"), &format!("Task {task}")], ["app", class], area, content);
}

fn letter(cx: &SceneContext<'_>, key: &str) -> Html {
    cx.styled(Chip::new(Some(key), None)).inline(Shape::Letter)
}

/// Returns the newest value of each key in a partition, in order of first appearance.
fn keys<'a>(cx: &SceneContext<'a>, name: &TopicPartition) -> Vec<(&'a str, &'a str)> {
    let mut keys: Vec<(&str, &str)> = Vec::new();
    for record in
        cx.log(name).into_iter().flat_map(|log| &log.tail).filter(|it| Chip::of(it).look != TileStyle::Control)
    {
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
fn other_task(cx: &SceneContext<'_>, join: &Join<'_>, record: &JoinInput) -> Option<i32> {
    if is_joined(join, record) || join.view.kind == JoinKind::GlobalTable {
        return None;
    }
    let mut partitions = cx.partitions_of(&join.view.right).into_iter();
    let holder = partitions.find(|name| keys(cx, name).iter().any(|(key, _)| *key == record.key))?;
    Some(holder.partition).filter(|task| *task != record.task)
}
