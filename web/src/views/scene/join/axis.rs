//! A windowed join of one task: the two inputs, each left record's window on an axis of event time, and the results.

use lab_common::{id::TopicPartition, text::exact_duration};
use lab_drawing::geometry::{Path, Rect, rect};
use lab_runtime::view::{JoinInput, JoinResult};
use yew::prelude::*;

use super::Join;
use crate::{
    base::icon::Glyph,
    views::{
        scene::{
            canvas::{Canvas, Line},
            context::SceneContext,
            track::Track,
            widgets,
        },
        widgets::record::{Chip, Shape},
    },
};

const MAX_LANES: usize = 3;
/// The share of the axis below which two records would overlap.
const NEAR: f64 = 0.07;

/// The records on screen. Times are in milliseconds of event time.
struct Axis<'a> {
    join: &'a Join<'a>,
    inputs: Vec<&'a JoinInput>,
    /// The records that have a lane: left records, and right records whose key no left record has.
    lanes: Vec<&'a JoinInput>,
    stream_time: Option<i64>,
    start: i64,
    end: i64,
    tick: i64,
}

pub(super) fn draw(cx: &SceneContext<'_>, canvas: &mut Canvas, join: &Join<'_>) -> Html {
    let task = cx.highlight("task").and_then(|part| part.name.as_ref()?.parse().ok()).unwrap_or(0);
    let (axis, view) = (Axis::new(cx, join, task), join.view);
    wires(cx, canvas, join, task);
    if cx.is_row {
        axis.add_landmarks(cx, canvas, task);
    }
    let waiting = axis.lanes.iter().rfind(|it| it.is_pending);
    canvas.event = waiting
        .map(|it| format!("The record of {} waits for a match with a timestamp from {}.", it.key, axis.range(it)));
    let setting =
        format!("Each left record has a window from {0} before it to {0} after it", exact_duration(view.window_ms));
    let ticks = (0..=(axis.end - axis.start) / axis.tick).map(|index| axis.start + index * axis.tick);
    let track = html! {
        <div class="sc-track jn-track">
            if let Some(time) = axis.stream_time {
                <div class={classes!("sc-now", (axis.share(time) > 0.6).then_some("is-far"))} style={axis.place(time, time)}>
                    <span class={classes!("sc-pill", cx.lit("stream-time"))} data-part="stream-time"><Glyph name="clock" />{ format!("Stream time {}", exact_duration(time)) }</span>
                </div>
            }
            { for axis.lanes.iter().map(|record| axis.lane(cx, record)) }
            if axis.lanes.is_empty() { <div class="jn-lane"><small>{ "No record has arrived yet." }</small></div> }
            <div class="sc-ticks" aria-hidden="true">{ for ticks.map(|time| html! { <span style={axis.place(time, time)}>{ exact_duration(time) }</span> }) }</div>
        </div>
    };
    html! {
        <>
            { axis.side(cx, "left", &TopicPartition::new(join.left(), task)) }
            { axis.side(cx, "right", &TopicPartition::new(&view.right, task)) }
            { join.card(cx, cx.pick(setting, format!("±{}", exact_duration(view.window_ms))), track) }
            { axis.results(cx, task) }
        </>
    }
}

fn wires(cx: &SceneContext<'_>, canvas: &mut Canvas, join: &Join<'_>, task: i32) {
    let reader = join.application.consumer.id;
    for (topic, share) in [(join.left(), 0.28), (&join.view.right, 0.72)] {
        widgets::intake(cx, canvas, &TopicPartition::new(topic, task), reader, cx.width * share);
    }

    if cx.is_row {
        let above_end = |distance: f64| (cx.width / 2.0, cx.height - distance);
        let wire = Path::through(&cx.pick([80.0, 60.0], [54.0, 38.0]).map(above_end));
        canvas.wire(&wire, Line::Idle);
        let way = wire.between(&[above_end(120.0)], Some(above_end(24.0)));
        canvas.carry([&format!("reader:{reader}"), "output"], &way);
    }
}

/// Returns a record's value without the word that gives its event time, which its place on the axis shows.
fn word(record: &JoinInput) -> String {
    let is_time =
        |word: &&str| word.parse::<i64>().is_ok_and(|it| [it, it.saturating_mul(1000)].contains(&record.timestamp));
    let words: Vec<&str> = record.value.split_whitespace().filter(|word| !is_time(word)).collect();
    if words.is_empty() { exact_duration(record.timestamp) } else { words.join(" ") }
}

impl<'a> Axis<'a> {
    fn new(cx: &SceneContext<'_>, join: &'a Join<'a>, task: i32) -> Self {
        let (window, grace) = (join.view.window_ms, join.view.grace_ms);
        let inputs: Vec<&JoinInput> = join.view.inputs.iter().filter(|it| it.task == task).collect();
        let has_lane = |it: &&JoinInput| it.is_left || !inputs.iter().any(|left| left.is_left && left.key == it.key);
        let mut lanes: Vec<&JoinInput> = inputs.iter().copied().filter(has_lane).collect();
        lanes.drain(..lanes.len().saturating_sub(MAX_LANES));
        let stream_time = join.topology.stores.iter().find(|it| it.task == task).and_then(|it| it.stream_time);
        let first = lanes.iter().map(|it| it.timestamp - window).min().unwrap_or(0).max(0);
        let last = lanes.iter().map(|it| it.timestamp + window + grace).chain(stream_time).max().unwrap_or(0);
        let length = (last - first).max(4 * window);
        let mut steps = (0..18).flat_map(|power| [1, 2, 5].map(|digit| digit * 10_i64.pow(power)));
        let tick = steps.find(|step| length / step <= cx.pick(7, 4)).unwrap_or(length);
        let start = first - first % tick;
        Self { join, inputs, lanes, stream_time, start, end: first + length + length / 25, tick }
    }

    fn share(&self, time: i64) -> f64 {
        ((time - self.start) as f64 / (self.end - self.start) as f64).clamp(0.0, 1.0)
    }

    /// Notes where the style sheet puts the scene's parts in a step.
    fn add_landmarks(&self, cx: &SceneContext<'_>, canvas: &mut Canvas, task: i32) {
        let area = cx.pick(
            rect(32.0, 172.0, cx.width - 266.0, cx.height - 278.0),
            rect(24.0, 113.0, cx.width - 48.0, cx.height - 194.0),
        );
        let track = Track { area, lanes: self.lanes.len(), margin: cx.pick(6.0, 21.0) };
        track.add_card(cx, canvas, &format!("application:{}", self.join.application.consumer.name));
        if let Some(time) = self.stream_time {
            let x = track.x(self.share(time)) - if self.share(time) > 0.6 { 144.0 } else { 14.0 };
            canvas.landmark("stream-time", rect(x, cx.pick(136.0, 85.0), 160.0, cx.pick(28.0, 24.0)));
        }

        let window = self.join.view.window_ms;
        for (index, left) in self.lanes.iter().enumerate() {
            let lane = track.lane(index);
            track.add_words(cx, canvas, index, self.share(left.timestamp - window));
            let verdict = cx.pick(
                rect(lane.right() + 16.0, lane.mid_y() - 19.0, 206.0, 38.0),
                Rect { y: lane.bottom(), h: 20.0, ..lane },
            );
            canvas.landmark("", verdict);
            canvas.landmark(
                "",
                rect(track.x(self.share(left.timestamp + window)), lane.bottom() - 42.0, cx.pick(58.0, 0.0), 42.0),
            );
            for record in self.inputs.iter().filter(|it| it.id == left.id || !it.is_left && it.key == left.key) {
                canvas
                    .landmark(&format!("record:{}", record.id), track.record(cx, index, self.share(record.timestamp)));
            }
        }

        let output = rect(0.0, cx.height - cx.pick(60.0, 38.0), cx.width, cx.pick(60.0, 38.0));
        let list = Rect { x: cx.pick(180.0, 89.0), w: cx.width - cx.pick(193.0, 97.0), ..output };
        let results = self.shown_results(cx, task);
        canvas.landmark("output", output);
        canvas.landmark("", Rect { w: list.x - 4.0, ..output }.inset(2.0, 6.0));
        for (index, result) in results.iter().enumerate() {
            canvas.solid_landmark(&format!("result:{}", result.key), list.column(index, results.len().max(2), 6.0));
        }
    }

    /// Returns the CSS that places the span between two times on the axis.
    fn place(&self, from: i64, to: i64) -> String {
        let (left, right) = (100.0 * self.share(from.min(to)), 100.0 * self.share(from.max(to)));
        format!("left:{left:.2}%;--width:{:.2}%", right - left)
    }

    fn range(&self, record: &JoinInput) -> String {
        let window = self.join.view.window_ms;
        let (from, to) =
            (exact_duration((record.timestamp - window).max(0)), exact_duration(record.timestamp + window));
        format!("{} to {to}", from.strip_suffix(" s").filter(|_| to.ends_with(" s")).unwrap_or(&from))
    }

    fn closes_at(&self, record: &JoinInput) -> i64 {
        record.timestamp + self.join.view.window_ms + self.join.view.grace_ms
    }

    fn is_closed(&self, record: &JoinInput) -> bool {
        self.stream_time.is_some_and(|time| self.closes_at(record) < time)
    }

    fn results_of(&self, left: &'a JoinInput) -> impl Iterator<Item = &JoinResult> {
        self.join.view.results.iter().filter(|it| it.left_id == left.id)
    }

    /// Renders the newest records of one input partition.
    fn side(&self, cx: &SceneContext<'_>, part: &'static str, name: &TopicPartition) -> Html {
        let (start, end) = cx.extent(name, 0);
        let record = |offset: i64| {
            let id = format!("{name}@{offset}");
            let timed = |it: &&JoinInput| {
                let (word, time) = (word(it), exact_duration(it.timestamp));
                let text = if word == time || cx.is_narrow() {
                    time
                } else {
                    format!("{word} at\u{a0}{}", time.replace(' ', "\u{a0}"))
                };
                cx.styled(Chip::new(Some(&it.key), Some(&text)))
            };
            let chip = self.inputs.iter().find(|it| it.id == id).map(timed).or_else(|| cx.chip_at(name, offset))?;
            Some(html! { <li key={offset}>{ chip.inline(cx.pick(Shape::Tile, Shape::Badge)) }</li> })
        };
        html! {
            <section class={classes!("sc-card", "jn-side", cx.lit(part))} data-part={part} role="group" aria-label={format!("Records of {name}")}>
                <div>{ widgets::title("log", name.to_string(), Html::default()) }<small>{ if part == "left" { "Left side" } else { "Right side" } }</small></div>
                <ol class="sc-list">{ for (start.max(end - 3)..end).filter_map(record) }</ol>
            </section>
        }
    }

    /// Renders `record` on the axis, moved aside if it would cover `neighbour`.
    fn event(&self, cx: &SceneContext<'_>, record: &JoinInput, neighbour: Option<&JoinInput>) -> Html {
        let gap = neighbour.map_or(1.0, |it| self.share(record.timestamp) - self.share(it.timestamp));
        let is_first = gap < 0.0 || gap == 0.0 && record.is_left;
        let shift = (gap.abs() < NEAR).then_some(if is_first { "is-before" } else { "is-after" });
        let chip = cx.styled(Chip::new(Some(&record.key), Some(&word(record))));
        html! {
            <div key={record.id.clone()} class={classes!("sc-event", shift, (!record.is_left).then_some("is-right"))} style={self.place(record.timestamp, record.timestamp)}
                data-part={format!("record:{}", record.id)}>
                { chip.inline(cx.pick(Shape::Badge, Shape::Letter)) }
            </div>
        }
    }

    fn lane(&self, cx: &SceneContext<'_>, record: &'a JoinInput) -> Html {
        let (window, time, is_closed) = (self.join.view.window_ms, record.timestamp, self.is_closed(record));
        let is_partner =
            |it: &&JoinInput| record.is_left && !it.is_left && it.key == record.key && it.timestamp >= self.start;
        let partners: Vec<&JoinInput> = self.inputs.iter().copied().filter(is_partner).collect();
        let nearest = partners.iter().copied().min_by_key(|it| (it.timestamp - time).abs());
        let is_joined = |right: &&&JoinInput| self.results_of(record).any(|it| it.right_id.as_ref() == Some(&right.id));
        let link = |right: &&JoinInput| html! { <i class="jn-link" style={self.place(time, right.timestamp)}></i> };
        let (class, verdict, reason) = self.verdict(record, nearest);
        html! {
            <div key={record.id.clone()} class={classes!("sc-lane", "jn-lane", is_closed.then_some("is-closed"))}>
                if record.is_left {
                    <div class={classes!("sc-window", cx.lit("window"))} data-part="window" style={self.place(time - window, time + window)}>
                        if is_closed { <Glyph name="lock" /> }<b>{ self.range(record) }</b>
                        <span class={cx.is_narrow().then_some("hide")}>{ if is_closed { "· closed" } else { "· open" } }</span>
                    </div>
                    if self.join.view.grace_ms > 0 {
                        <div class={classes!("sc-grace", cx.lit("grace"))} data-part="grace" style={self.place(time + window, self.closes_at(record))}>
                            <small class={cx.is_narrow().then_some("hide")}>{ "Grace" }<br />{ exact_duration(self.join.view.grace_ms) }</small>
                        </div>
                    }
                }
                <div>{ for partners.iter().filter(is_joined).map(link) }</div>
                <div>{ self.event(cx, record, nearest) }{ for partners.iter().map(|right| self.event(cx, right, Some(record))) }</div>
                <p class="jn-verdict"><b {class}>{ verdict }</b><small>{ reason }</small></p>
            </div>
        }
    }

    /// Returns the CSS class, the outcome and its reason for a lane. `nearest` is the closest right record of its key.
    fn verdict(&self, record: &'a JoinInput, nearest: Option<&JoinInput>) -> (&'static str, &'static str, String) {
        let apart = nearest.map(|it| exact_duration((it.timestamp - record.timestamp).abs()));
        let is_within = nearest.is_some_and(|it| (it.timestamp - record.timestamp).abs() <= self.join.view.window_ms);
        let has = |is_match: bool| self.results_of(record).any(|it| it.right.is_some() == is_match);
        let reason = match &apart {
            Some(_) if is_within => "The other record had expired".into(),
            Some(apart) => format!("Same key, but {apart} apart"),
            None => "No right record has its key".into(),
        };
        if !record.is_left {
            ("", "Right side only", "No left record has its key".into())
        } else if has(true) && has(false) {
            ("sc-good", "Joined late", "After its result with null".into())
        } else if has(true) {
            ("sc-good", "Joined", apart.map_or_else(String::new, |it| format!("Same key, {it} apart")))
        } else if has(false) {
            ("sc-warning", "Emitted with null", reason)
        } else if record.is_pending && self.is_closed(record) {
            ("sc-active", "Closed", "A later record emits it".into())
        } else if record.is_restored && !record.is_pending {
            ("", "Restored", "From the changelog".into())
        } else if self.is_closed(record) {
            ("sc-warning", "No match", reason)
        } else {
            ("sc-active", "Waiting", format!("Until stream time passes {}", exact_duration(self.closes_at(record))))
        }
    }

    /// Returns the newest results that have reached the output topic.
    fn shown_results(&self, cx: &SceneContext<'_>, task: i32) -> Vec<&JoinResult> {
        let all = self.join.view.results.iter().filter(|it| it.task == task && !super::is_leaving(cx, &it.key));
        let mut results = Vec::from_iter(all);
        results.split_off(results.len().saturating_sub(3))
    }

    fn results(&self, cx: &SceneContext<'_>, task: i32) -> Html {
        let results = self.shown_results(cx, task);
        let text = |id: Option<&String>, value: &String| {
            self.inputs.iter().find(|it| Some(&it.id) == id).map_or_else(|| value.clone(), |it| word(it))
        };
        let item = |it: &&JoinResult| {
            let right = it.right.as_ref().map_or("null".into(), |value| text(it.right_id.as_ref(), value));
            let chip =
                cx.styled(Chip::new(Some(&it.key), Some(&format!("{} + {right}", text(Some(&it.left_id), &it.left)))));
            let when = if it.right.is_some() { "On the match" } else { "Without a match" };
            html! {
                <li key={format!("{} {:?}", it.left_id, it.right_id)} data-part={format!("result:{}", it.key)}>
                    { chip.inline(Shape::Tile) }
                    if !cx.is_narrow() { <small>{ when }<br />{ format!("at stream time {}", exact_duration(it.stream_time.unwrap_or(0))) }</small> }
                </li>
            }
        };
        let kind = if self.join.view.is_left { "Left join" } else { "Inner join" };
        html! {
            <section class={classes!("sc-card", "jn-side", "jn-output", cx.lit("output"))} data-part="output" role="group" aria-label="Results of the join">
                <div>{ widgets::title("log", self.join.output().to_owned(), Html::default()) }<small>{ kind }</small></div>
                <ol class="sc-list">{ for results.iter().map(item) }</ol>
            </section>
        }
    }
}
