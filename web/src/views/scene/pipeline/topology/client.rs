//! The box of an application, with its attempts, processors and counters, and the box of a plain consumer.

use std::ops::Range;

use lab_common::id::TopicPartition;
use lab_runtime::view::{ApplicationPhase, ProcessState, RecordInProgress, SourceKind, TransactionPhase};
use yew::prelude::*;

use super::plan::Client;
use crate::{
    base::icon::Glyph,
    state::model::{application, health::count},
    views::{
        scene::{
            canvas::{Canvas, Card},
            context::Cx,
            controls, widgets,
        },
        widgets::{
            geometry::Rect,
            log::record::{Chip, Shape},
        },
    },
};

/// The box of an application or consumer uses short labels if it is narrower than this many pixels. With retry topics,
/// the box has one column per attempt, and each column's width is compared instead.
const SLIM_BELOW: f64 = 170.0;
/// The minimum width, in pixels, of an application's box at which its name and state are shown on one line instead of
/// two.
const ONE_LINE_FROM: f64 = 330.0;
/// The width, in pixels, below which a box shortens a long processor to its name, and shows its lag instead of its state.
const ABBREVIATE_BELOW: f64 = 130.0;
/// The width, in pixels, below which a box also tightens its spacing.
const TIGHT_BELOW: f64 = 100.0;
/// The height of one line of processors, in pixels.
const LINE: f64 = 22.0;

/// Whether all of a client's processors fit side by side in a box of this width.
fn fits_one_line(client: &Client<'_>, width: f64) -> bool {
    client.labels.iter().map(|step| step.len() as f64 * 6.8 + 30.0).sum::<f64>() <= width - 24.0
}

/// Returns the number of lines that one processor takes in a box of this width: two if its text has to wrap.
fn step_lines(step: &str, width: f64) -> usize {
    let padding = if width < SLIM_BELOW { 22.0 } else { 46.0 };
    if width >= ABBREVIATE_BELOW && step.len() as f64 * 6.3 > width - padding { 2 } else { 1 }
}

/// Returns a processor's text, or only its first word if a box of this width can neither fit nor wrap the text.
fn shortened(step: &str, width: f64) -> &str {
    let is_too_long = width < ABBREVIATE_BELOW && step.len() as f64 * 6.3 > width - 30.0;
    step.split_once(' ').filter(|_| is_too_long).map_or(step, |(verb, _)| verb)
}

/// Returns the height, in pixels, that the box of an application or a consumer needs when it is `width` pixels wide and
/// lists at most `max_lines` lines of processing steps. `is_narrow` selects the layout for narrow screens.
pub(super) fn height(client: &Client<'_>, width: f64, is_narrow: bool, max_lines: usize) -> f64 {
    let steps = client.labels.iter();
    let lines =
        if fits_one_line(client, width) { steps.len().min(1) } else { steps.map(|it| step_lines(it, width)).sum() };
    let footer = if width < ONE_LINE_FROM { 42.0 } else { 30.0 };
    let counters = if client.stages() > 1 { 56.0 } else { 30.0 };
    counters + lines.min(max_lines) as f64 * LINE + footer + if is_narrow { 12.0 } else { 22.0 }
}

/// Returns the application's status as (label, CSS class that colours the label). Example labels are "Polling" and
/// "Backing off".
fn state(client: &Client<'_>) -> (&'static str, &'static str) {
    let (consumer, topology) = (client.consumer, &*client.topology);
    let is_fenced = client.application.is_some_and(|it| it.producer.transaction == TransactionPhase::Fenced);
    match (consumer.process, client.phase()) {
        (ProcessState::Paused, _) => ("Paused", "sc-warning"),
        (_, None) if has_run(client) => ("Down", "sc-warning"),
        (_, None) => ("Not started", ""),
        _ if is_fenced => ("Fenced", "sc-warning"),
        (_, Some(ApplicationPhase::Restoring)) => ("Restoring", "sc-active"),
        (_, Some(ApplicationPhase::BackingOff)) => ("Backing off", "sc-warning"),
        (_, Some(ApplicationPhase::Processing)) => ("Processing", "sc-active"),
        (_, Some(ApplicationPhase::Flushing)) => ("Sending", "sc-active"),
        (_, Some(ApplicationPhase::AbortingTransaction)) => ("Aborting", "sc-warning"),
        (_, Some(ApplicationPhase::Closing)) => ("Closing", ""),
        (_, Some(ApplicationPhase::Polling)) => match topology.source {
            SourceKind::Topics if consumer.positions.is_empty() => ("Unassigned", ""),
            SourceKind::Table if topology.position.is_none() => ("No task", ""),
            SourceKind::Topics | SourceKind::Table => ("Polling", ""),
            SourceKind::Queue | SourceKind::Requests => ("Waiting", ""),
        },
        (_, Some(_)) => ("Committing", "sc-active"),
    }
}

pub(super) fn has_run(client: &Client<'_>) -> bool {
    client.application.map_or_else(|| widgets::has_run(client.consumer), application::has_run)
}

/// Returns the record that the application is processing or is waiting to retry, or `None` if there is no such record.
pub(super) fn current<'a>(client: &'a Client<'_>) -> Option<&'a RecordInProgress> {
    let is_busy = matches!(client.phase()?, ApplicationPhase::Processing | ApplicationPhase::BackingOff);
    client.topology.record.as_ref().filter(|record| is_busy && record.step.is_some())
}

pub(super) fn draw<'a>(cx: &Cx<'a>, canvas: &mut Canvas, client: &Client<'a>, card: Rect) {
    if client.application.is_none() {
        return consumer(cx, canvas, client, card);
    }
    let (view, (state, tone)) = (client.consumer, state(client));
    let is_slim = card.w / (client.stages() as f64) < SLIM_BELOW;
    let group = view.group_id.clone().or_else(|| cx.lab.declared_group(&view.name)).filter(|it| *it != view.name);
    let group = client.title.clone().or(group);
    let position = client.topology.position.filter(|_| client.phase().is_some() && !is_slim);
    let status = match (client.lag, position) {
        (Some(lag), _) if card.w < ABBREVIATE_BELOW && client.phase().is_some() => format!("Lag {lag}"),
        (Some(lag), _) => format!("{state}, lag {lag}"),
        (None, Some(position)) => format!("{state}, at change {position}"),
        (None, None) => state.to_owned(),
    };
    let content = html! {
        <>
            if client.stages() > 1 {
                <div class="sc-attempts">{ for (0..client.stages()).map(|stage| attempt(cx, client, stage, is_slim)) }</div>
                { processors(cx, client, card) }
            } else {
                <div class={classes!("sc-attempt", current(client).map(activity))}>{ processors(cx, client, card) }{ counters(cx, client, 0, is_slim) }</div>
            }
            <div class={classes!("sc-footer", (card.w >= ONE_LINE_FROM).then_some("is-line"))}>
                <span><Glyph name="app" />if let Some(group) = group { <b title={group.clone()}>{ group }</b> }<span>{ &view.name }</span></span>
                <small class={tone}>{ status }</small>
            </div>
            { controls::process(cx, view.id, &format!("application {}", view.name), view.process) }
        </>
    };
    let process = if has_run(client) { widgets::process_class(view.process) } else { Some("is-absent") };
    let class = classes!("sc-card", "sc-service", is_slim.then_some("is-slim"), tiny(card), process);
    let card = Card::new(format!("application:{}", view.name), card, class);
    canvas.card(cx, card.named(format!("Application {}", view.name), state).of_node(view.id), content);
}

/// Returns the CSS class that highlights the part of an application's box where `record` is being processed:
/// `is-failed` if processing threw an exception, and `is-running` otherwise.
fn activity(record: &RecordInProgress) -> &'static str {
    if record.exception.is_some() { "is-failed" } else { "is-running" }
}

/// Returns which column of the application's box shows records from `topic`: N for the Nth retry topic, and 0 for any
/// other topic.
fn stage_of(client: &Client<'_>, topic: &str) -> usize {
    client.topology.retry_topics.iter().position(|(name, _)| name == topic).map_or(0, |index| index + 1)
}

fn attempt(cx: &Cx<'_>, client: &Client<'_>, stage: usize, is_slim: bool) -> Html {
    let retry = stage.checked_sub(1).map(|index| &client.topology.retry_topics[index]);
    let delay = match retry {
        None => "no delay".to_owned(),
        Some((_, ms)) if ms % 1000 == 0 => format!("after {} s", ms / 1000),
        Some((_, ms)) => format!("after {ms} ms"),
    };
    // An application can make several attempts in each topic. A forwarded record says how many it has had.
    let earlier = retry.and_then(|(topic, _)| {
        let records = cx.log(&TopicPartition::new(topic.as_str(), 0))?.tail.iter().rev();
        records.flat_map(|record| &record.headers).find(|(name, _)| name == "attempts")?.1.parse::<usize>().ok()
    });
    let record = current(client).filter(|record| stage_of(client, &record.partition.topic) == stage);
    html! {
        <div class={classes!("sc-attempt", record.map(activity))}>
            <div class="sc-caption"><b>{ format!("Attempt {}", earlier.unwrap_or(stage).saturating_add(1)) }</b>if !is_slim { <small>{ delay }</small> }</div>
            { counters(cx, client, stage, is_slim) }
        </div>
    }
}

/// Renders an application's counts of successful and failed processing attempts for one source of records. `stage`
/// selects the source: 0 for the application's input, and N for its Nth retry topic.
///
/// Also shows the record being processed, if it came from that source. `is_slim` hides the words beside the counts.
fn counters(cx: &Cx<'_>, client: &Client<'_>, stage: usize, is_slim: bool) -> Html {
    let own = client.topology.attempts.iter().filter(|it| stage_of(client, &it.topic) == stage);
    let (succeeded, failed) =
        own.fold((0, 0), |(succeeded, failed), it| (succeeded + it.succeeded, failed + it.failed));
    let record = current(client).filter(|record| stage_of(client, &record.partition.topic) == stage);
    let chip = record.map(|record| cx.styled(Chip::new(record.key.as_deref(), Some(&record.value))));
    let is_full = cx.is_narrow() && chip.is_some() && succeeded > 0 && failed > 0;
    let word = (is_slim || is_full).then_some("hide");
    html! {
        <div class="sc-counters">
            if succeeded > 0 || failed == 0 { <span class={(succeeded > 0).then_some("sc-good")}><Glyph name="check" />{ succeeded }<span class={word}>{ " done" }</span></span> }
            if failed > 0 { <span class="sc-warning"><Glyph name="alert" />{ failed }<span class={word}>{ " failed" }</span></span> }
            { for chip.map(|chip| chip.inline(Shape::Letter)) }
        </div>
    }
}

/// Renders the list of an application's processing steps, in order, for the box `card`. If the steps do not all fit,
/// the running step is among those shown. If none fits, the list is present only for screen readers.
fn processors(cx: &Cx<'_>, client: &Client<'_>, card: Rect) -> Html {
    let (steps, record) = (&client.labels, current(client));
    let (running, is_line) = (record.and_then(|record| record.step), fits_one_line(client, card.w));
    let room = ((card.h - height(client, card.w, cx.is_narrow(), 0)) / LINE) as usize;
    let lines = |step: &String| if is_line { 0 } else { step_lines(step, card.w).min(room) };
    let fits = |range: Range<usize>| steps[range].iter().map(lines).sum::<usize>() <= room;
    let needed = (running.unwrap_or(0) + 1).min(steps.len());
    let first = (0..needed).find(|first| fits(*first..needed)).unwrap_or(0);
    let end = (needed..=steps.len()).rfind(|end| fits(first..*end)).unwrap_or(needed);
    let item = |(index, step): (usize, &String)| {
        let activity = record.filter(|_| running == Some(index)).map(activity);
        let class = classes!(activity, (lines(step) > 1).then_some("is-wrapped"));
        html! {
            <li key={index} {class} title={step.clone()} aria-current={activity.map(|_| "step")}>
                <span>{ shortened(step, card.w) }</span>if index + 1 == end && end < steps.len() { <small>{ format!("+{}", steps.len() - end) }</small> }
            </li>
        }
    };
    let class = classes!("sc-processors", is_line.then_some("is-line"), (room == 0).then_some("hide"));
    html! { <ol {class} aria-label="Processors">{ for steps.iter().enumerate().take(end).skip(first).map(item) }</ol> }
}

/// Returns the CSS class that tightens the spacing in a very narrow box.
fn tiny(card: Rect) -> Option<&'static str> {
    (card.w < TIGHT_BELOW).then_some("is-tiny")
}

fn consumer<'a>(cx: &Cx<'a>, canvas: &mut Canvas, client: &Client<'a>, card: Rect) {
    let view = client.consumer;
    let columns = ((card.w - 16.0) / 110.0).max(1.0) as usize;
    let records = cx.received(view, |_| true, columns * ((card.h - 58.0) / 25.0).max(1.0) as usize);
    let (name, read) = (format!("Consumer {}", view.name), format!("{} read", count(view.read as usize, "record")));
    let content = html! {
        <>
            <div class="sc-rows" style={format!("--columns:{columns}")}>{ widgets::received(cx, &records, Shape::ShortRow, false) }</div>
            <div class="sc-footer">
                <span><Glyph name="consumer" /><b>{ if card.w < TIGHT_BELOW { &view.name } else { &name } }</b></span>
                <small>{ widgets::consumer_state(view).map_or_else(|| format!("{} read", view.read), str::to_owned) }</small>
            </div>
            if !view.foreign { { controls::process(cx, view.id, &format!("consumer {}", view.name), view.process) } }
        </>
    };
    let class = classes!(
        "sc-card",
        "sc-service",
        (card.w < SLIM_BELOW).then_some("is-slim"),
        tiny(card),
        widgets::consumer_class(view)
    );
    canvas.card(
        cx,
        Card::new(format!("consumer:{}", view.name), card, class).named(name, read).of_node(view.id),
        content,
    );
}
