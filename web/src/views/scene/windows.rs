//! The windows scene: an application's input in order of arrival, and the same records on an axis of event time.
//!
//! Its height depends on the number of windows, so CSS lays it out (`static/css/windows.css`).

use lab_common::text::exact_duration;
use lab_drawing::geometry::rect;
use lab_picture::key::split_window;
use lab_runtime::view::{ApplicationView, StoreView, TopologyView, WindowedRecord};
use yew::prelude::*;

use super::{canvas::Canvas, context::SceneContext, controls, track::Track, widgets};
use crate::{
    base::icon::Glyph,
    state::model::{application, count},
    views::widgets::record::{Chip, FAILED, Shape},
};

const MAX_WINDOWS: i64 = 3;

/// The windows on screen. Times are in milliseconds of event time.
struct Timeline<'a> {
    name: &'a str,
    store: &'a StoreView,
    size: i64,
    grace: i64,
    first: i64,
    windows: i64,
}

pub(super) fn draw(cx: &SceneContext<'_>, canvas: &mut Canvas) -> f64 {
    let windowed = || application::topologies(cx.view).filter(|(_, it)| it.window_ms.is_some());
    let is_meant = |name: &String| cx.highlights.iter().any(|part| part.name.as_ref() == Some(name));
    let named = windowed().find(|(it, _)| is_meant(&it.consumer.name));
    let newest = || windowed().filter(|(it, _)| application::has_run(it)).last();
    let Some((application, topology)) = named.or_else(newest).or_else(|| windowed().next()) else {
        return super::empty(cx, canvas, "This scene needs an application with a windowed aggregation.");
    };
    let empty = StoreView::default();
    let store = topology.stores.iter().find(|it| it.task == cx.subject.partition.partition).unwrap_or(&empty);
    let timeline = Timeline::new(&application.consumer.name, topology, store);
    canvas.event = store.windowed.last().filter(|record| record.is_late).map(|record| {
        let closed = exact_duration(timeline.start_of(record.timestamp) + timeline.size + timeline.grace);
        format!(
            "Offset {} was dropped: its window closed at {closed}, and stream time is {}.",
            record.offset,
            exact_duration(record.stream_time)
        )
    });
    widgets::intake(cx, canvas, &cx.subject.partition, application.consumer.id, cx.width * 0.6);
    canvas.countdowns(cx.pick(88.0, 72.0), cx.pick(cx.width * 0.55, cx.width));
    if cx.is_row {
        timeline.add_landmarks(cx, canvas);
    }
    canvas.custom(html! {
        <div key="windows" class="sc-windows">
            { input(cx, store) }
            { timeline.draw(cx, application) }
            { timeline.results(cx) }
            { dropped(cx, &timeline) }
        </div>
    });
    cx.height
}

fn chip(cx: &SceneContext<'_>, record: &WindowedRecord, prefix: &str) -> Chip {
    let chip = cx.styled(Chip::new(Some(&record.key), Some(&format!("{prefix}{}", exact_duration(record.timestamp)))));
    Chip { tag: record.is_late.then_some(FAILED), ..chip }
}

/// Renders the input partition, with the stream time after each record that the application has processed.
fn input(cx: &SceneContext<'_>, store: &StoreView) -> Html {
    let (name, slots) = (&cx.subject.partition, cx.pick(8, 5));
    let (start, end) = cx.extent(name, 0);
    let column = |offset: i64| {
        let seen = store.windowed.iter().rfind(|record| record.offset == offset);
        let chip = seen.map(|record| chip(cx, record, cx.pick("at ", ""))).or_else(|| cx.chip_at(name, offset))?;
        let stream_time = seen.map_or_else(|| "–".to_owned(), |record| exact_duration(record.stream_time));
        Some(
            html! { <li key={offset}>{ chip.inline(cx.pick(Shape::Tile, Shape::Badge)) }<span>{ offset }</span><b>{ stream_time }</b></li> },
        )
    };
    let part = format!("topic:{}", name.topic);
    html! {
        <section class={classes!("sc-card", "sc-arrivals", cx.lit(&part))} data-part={part.clone()} role="group" aria-label={format!("Records of {name}")}>
            <div>
                <div>{ widgets::title("log", name.to_string(), Html::default()) }<small>{ cx.pick("In order of arrival", "By arrival") }</small></div>
                <small>{ "Offset" }</small><small>{ cx.pick("Stream time after it", "Stream time") }</small>
            </div>
            <ol style={format!("--slots:{slots}")}>{ for (start.max(end - slots)..end).filter_map(column) }</ol>
        </section>
    }
}

fn dropped(cx: &SceneContext<'_>, timeline: &Timeline<'_>) -> Html {
    let (late, part) =
        (timeline.store.windowed.iter().filter(|it| it.is_late).count(), format!("dropped:{}", timeline.name));
    html! {
        <section class={classes!("sc-card", "sc-dropped", (late > 0).then_some("is-paused"), cx.lit(&part))} data-part={part.clone()} role="group" aria-label="Dropped records">
            { widgets::title("alert", "Dropped", Html::default()) }
            <b>{ count(late, "late record") }</b>
            if !cx.is_narrow() { <small>{ format!("of the last {}", timeline.store.windowed.len()) }</small> }
        </section>
    }
}

impl<'a> Timeline<'a> {
    fn new(name: &'a str, topology: &TopologyView, store: &'a StoreView) -> Self {
        let size = topology.window_ms.unwrap_or(1).max(1);
        let newest = store.stream_time.unwrap_or_default().div_euclid(size);
        let oldest = store.windowed.iter().map(|it| it.timestamp.div_euclid(size)).min().unwrap_or(newest);
        let first = oldest.max(newest.saturating_sub(MAX_WINDOWS - 1));
        let windows = (newest - first + 1).max(2);
        Self { name, store, size, grace: topology.grace_ms, first: first.saturating_mul(size), windows }
    }

    fn start_of(&self, time: i64) -> i64 {
        time - time.rem_euclid(self.size)
    }

    fn starts(&self) -> impl Iterator<Item = i64> {
        (0..self.windows).map(|index| self.first.saturating_add(index * self.size))
    }

    fn length(&self) -> i64 {
        self.windows * self.size + self.grace.clamp(self.size / 2, self.size)
    }

    /// Notes where the style sheet puts the scene's parts in a step.
    fn add_landmarks(&self, cx: &SceneContext<'_>, canvas: &mut Canvas) {
        let (side, top, below) = cx.pick((32.0, 164.0, 88.0), (24.0, 135.0, 68.0));
        let area = rect(side, top, cx.width - 2.0 * side, cx.height - top - below);
        let track = Track { area, lanes: self.windows as usize, margin: cx.pick(6.0, 3.0) };
        let share = |time: i64| (time.saturating_sub(self.first) as f64 / self.length() as f64).clamp(0.0, 1.0);
        track.add_card(cx, canvas, &format!("application:{}", self.name));

        let has_dropped = !cx.is_narrow() && self.store.windowed.iter().any(|record| record.is_late);
        let store = rect(0.0, area.bottom() + cx.pick(34.0, 31.0), cx.width, cx.pick(54.0, 37.0));
        let results =
            rect(0.0, store.y, cx.width - if has_dropped { 196.0 } else { 0.0 }, store.h).inset(cx.pick(6.0, 0.0), 0.0);
        if has_dropped {
            canvas.landmark(&format!("dropped:{}", self.name), rect(cx.width - 188.0, store.y, 188.0, store.h));
        }
        for (lane, start) in self.starts().enumerate() {
            let result = results.column(lane, track.lanes, cx.pick(8.0, 4.0));
            canvas.solid_landmark(&format!("result:{start}"), result);
            track.add_words(cx, canvas, lane, share(start));
            if self.grace > 0 {
                let corner = (track.x(share(start + self.size)), track.lane(lane).y);
                canvas.landmark("", rect(corner.0, corner.1, cx.pick(110.0, 44.0), cx.pick(42.0, 20.0)));
            }
            for record in self.store.windowed.iter().filter(|it| self.start_of(it.timestamp) == start) {
                canvas.landmark(&format!("record:{}", record.offset), track.record(cx, lane, share(record.timestamp)));
            }
        }
        if let Some(x) = self.store.stream_time.map(|time| track.x(share(time))) {
            let pill = cx.pick(rect(x - 14.0, 130.0, 162.0, 28.0), rect(x - 68.0, 109.0, 152.0, 24.0));
            canvas.landmark(&format!("stream-time:{}", self.name), pill);
        }
    }

    /// Returns the CSS that places the span of `length` from `time` on the axis.
    fn place(&self, time: i64, length: i64) -> String {
        let percent = |ms: i64| (100.0 * ms as f64 / self.length() as f64).clamp(0.0, 100.0);
        let left = percent(time.saturating_sub(self.first));
        format!("left:{left:.2}%;--width:{:.2}%", percent(length).min(100.0 - left))
    }

    /// `KStreamWindowAggregate` closes a window when stream time reaches its end plus the grace period.
    fn is_closed(&self, start: i64) -> bool {
        self.store.stream_time.is_some_and(|time| start.saturating_add(self.size + self.grace) <= time)
    }

    fn range(&self, start: i64) -> String {
        format!(
            "{} to {}",
            exact_duration(start).trim_end_matches(" s"),
            exact_duration(start.saturating_add(self.size))
        )
    }

    fn draw(&self, cx: &SceneContext<'_>, application: &ApplicationView) -> Html {
        let (view, part) = (&application.consumer, format!("application:{}", self.name));
        let class =
            if application::has_run(application) { widgets::process_class(view.process) } else { Some("is-absent") };
        let grace =
            if self.grace == 0 { "no grace".to_owned() } else { format!("{} of grace", exact_duration(self.grace)) };
        let setting = html! { <small>{ format!("{}{grace}", cx.pick(format!("Windows of {}, ", exact_duration(self.size)), String::new())) }</small> };
        let ticks = (0..=self.length() / (self.size / 2).max(1))
            .map(|index| self.first.saturating_add(index * (self.size / 2).max(1)));
        let stream_part = format!("stream-time:{}", self.name);
        html! {
            <section class={classes!("sc-card", "sc-timeline", class, cx.lit(&part))} data-part={part.clone()} data-node={view.id.to_string()} role="group" aria-label={format!("Application {}", self.name)}>
                { widgets::title("app", format!("Application {}", self.name), setting) }
                <div class="sc-track">
                    if let Some(time) = self.store.stream_time {
                        <div class="sc-now" style={self.place(time, 0)}>
                            <span class={classes!("sc-pill", cx.lit(&stream_part))} data-part={stream_part.clone()}><Glyph name="clock" />{ format!("Stream time {}", exact_duration(time)) }</span>
                        </div>
                    }
                    { for self.starts().map(|start| self.window(cx, start)) }
                    <div class="sc-ticks" aria-hidden="true">{ for ticks.map(|time| html! { <span style={self.place(time, 0)}>{ exact_duration(time) }</span> }) }</div>
                </div>
                <small>{ "Event time" }</small>
                { controls::process(cx, view.id, &format!("application {}", self.name), view.process) }
            </section>
        }
    }

    fn window(&self, cx: &SceneContext<'_>, start: i64) -> Html {
        let (is_closed, end) = (self.is_closed(start), start.saturating_add(self.size));
        let (part, grace_part) = (format!("window:{}", self.name), format!("grace:{}", self.name));
        let record = |record: &WindowedRecord| {
            html! {
                <div key={record.offset} class={classes!("sc-event", record.is_late.then_some("is-late"))} style={self.place(record.timestamp, 0)}
                    data-part={format!("record:{}", record.offset)}>
                    { chip(cx, record, "").inline(cx.pick(Shape::Badge, Shape::Letter)) }
                    if record.is_late { <span class="hide">{ "dropped as late" }</span> }
                </div>
            }
        };
        let closes = format!(
            "{} at {}",
            if is_closed { "Closed" } else { "Closes" },
            exact_duration(end.saturating_add(self.grace))
        );
        html! {
            <div key={start} class={classes!("sc-lane", is_closed.then_some("is-closed"))}>
                <div class={classes!("sc-window", cx.lit(&part))} data-part={part.clone()} style={self.place(start, self.size)}>
                    if is_closed { <Glyph name="lock" /> }<b>{ self.range(start) }</b>
                    <span class={cx.is_narrow().then_some("hide")}>{ if is_closed { "· closed" } else { "· open" } }</span>
                </div>
                if self.grace > 0 {
                    <div class={classes!("sc-grace", cx.lit(&grace_part))} data-part={grace_part.clone()} style={self.place(end, self.grace)}>
                        <b>{ cx.pick(format!("Grace {}", exact_duration(self.grace)), "Grace".into()) }</b>if !cx.is_narrow() { <small>{ closes }</small> }
                    </div>
                }
                <div>{ for self.store.windowed.iter().filter(|it| self.start_of(it.timestamp) == start).map(record) }</div>
            </div>
        }
    }

    /// Renders the state store: each window's result for each key.
    fn results(&self, cx: &SceneContext<'_>) -> Html {
        let window = |start: i64| {
            let entries = self.store.entries.iter().filter(|(key, _)| split_window(key).1 == Some(start));
            let entry = |(key, value): &(String, String)| {
                cx.styled(Chip::new(Some(split_window(key).0), Some(value)))
                    .inline(cx.pick(Shape::Row, Shape::ShortRow))
            };
            let state = if self.is_closed(start) {
                html! { <small class="sc-good">{ "Final" }</small> }
            } else {
                html! { <small>{ "May change" }</small> }
            };
            html! { <li key={start} data-part={format!("result:{start}")}><div><b>{ self.range(start) }</b>{ state }</div>{ for entries.take(4).map(entry) }</li> }
        };
        let part = format!("store:{}", self.name);
        html! {
            <section class={classes!("sc-set", "sc-results", cx.lit(&part))} data-part={part.clone()} role="group" aria-label={format!("State store of {}", self.name)}>
                <div class="sc-heading"><Glyph name="copy" /><b>{ "State store" }</b></div>
                <ul>{ for self.starts().map(window) }</ul>
            </section>
        }
    }
}
