//! The chart data: values over simulated time, computed from the events of the current branch.

use lab_common::id::TopicPartition;
use lab_runtime::{
    machine::Time,
    trace::{Event, EventKind},
    view::ClusterView,
};

use super::lag;
use crate::model;

/// The maximum number of points in one line of a chart. More would be too close together to see.
const MAX_POINTS: usize = 600;
/// The number of rows in the table that presents a chart's values as text.
const TABLE_ROWS: usize = 12;

/// A number on the map that has a chart.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Measure {
    /// The lag of this group, or of the consumers without one.
    Lag(Option<String>),
    WriteRate,
}

/// The colour of a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LineColour {
    Plain,
    Leader,
    Ok,
    Warn,
}

impl LineColour {
    pub fn class(self) -> &'static str {
        match self {
            Self::Plain => "ink-plain",
            Self::Leader => "ink-leader",
            Self::Ok => "ink-ok",
            Self::Warn => "ink-warn",
        }
    }

    /// Returns the name of the CSS custom property that defines this colour, such as `--leader`.
    pub fn token(self) -> &'static str {
        match self {
            Self::Plain => "--ink-2",
            Self::Leader => "--leader",
            Self::Ok => "--ok",
            Self::Warn => "--warn",
        }
    }
}

/// One time series. Each point is a time in seconds and a value that holds until the next point. The value NaN
/// means that there is no data.
#[derive(Clone, Debug, PartialEq)]
pub struct Line {
    pub name: String,
    pub colour: LineColour,
    pub points: Vec<(f64, f64)>,
    /// Whether the area under the line is filled.
    pub filled: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Chart {
    pub title: String,
    /// The number on the map that opens it.
    pub measure: Option<Measure>,
    pub lines: Vec<Line>,
    /// This chart's lines as they were in the original simulation run, before the user reran it with a changed setting.
    /// They are drawn dashed for comparison. Empty if the page is not showing a rerun.
    pub before: Vec<Line>,
    pub seconds: (f64, f64),
    /// The minimum for the top of the chart's value axis. It keeps small values from filling the chart's height.
    pub least_top: f64,
}

/// The time range of a chart, from `from` to `now`, with the data needed to draw it. `view` is a snapshot of the
/// cluster, which may have been taken after `now`.
pub struct ChartWindow<'a> {
    pub from: Time,
    pub now: Time,
    pub view: &'a ClusterView,
    /// The known events after the chart's time range. If no earlier event gives the ISR size, the chart uses the old
    /// ISR from the first partition change among these.
    pub after: &'a [Event],
    /// The events between `now` and the time of `view`.
    pub until_view: &'a [Event],
}

impl ChartWindow<'_> {
    fn line(&self, name: &'static str, colour: LineColour, points: Vec<(f64, f64)>, filled: bool) -> Line {
        Line { name: name.into(), colour, points: clip(points, self.seconds()), filled }
    }

    fn chart(&self, title: String, lines: Vec<Line>, least_top: f64) -> Chart {
        Chart { title, measure: None, lines, before: Vec::new(), seconds: self.seconds(), least_top }
    }

    fn seconds(&self) -> (f64, f64) {
        (secs(self.from), secs(self.now).max(secs(self.from) + 0.1))
    }
}

/// Returns a single chart of the partition leader's log end offset and high watermark. `past` is the time range to
/// show, and `events` must not extend beyond it.
pub fn log(events: &[Event], partition: &TopicPartition, past: &ChartWindow<'_>) -> Vec<Chart> {
    let Readings { end, high, .. } = Readings::of(events, partition);
    let lines = vec![
        past.line("log end offset", LineColour::Plain, end, false),
        past.line("high watermark", LineColour::Leader, high, true),
    ];
    vec![past.chart(format!("Leader's log of {partition}"), lines, 5.0)]
}

/// Returns all charts for `partition`: its leader's log, consumer lag, acknowledged writes per second, and its ISR
/// size. `past` is the time range to show, and `events` must not extend beyond it.
pub fn charts(events: &[Event], partition: &TopicPartition, past: &ChartWindow<'_>) -> Vec<Chart> {
    let mut charts = log(events, partition, past);
    for lag::Lag { group, title, points } in lag::series(events, past) {
        let chart = past.chart(title, vec![past.line("records", LineColour::Warn, points, true)], 5.0);
        charts.push(Chart { measure: Some(Measure::Lag(group)), ..chart });
    }
    let throughput = past.line("records/s", LineColour::Ok, acked(events, past.now), true);
    let chart = past.chart("Acknowledged writes, all topics".into(), vec![throughput], 4.0);
    charts.push(Chart { measure: Some(Measure::WriteRate), ..chart });
    charts.push(isr(events, partition, past));
    charts
}

fn isr(events: &[Event], partition: &TopicPartition, past: &ChartWindow<'_>) -> Chart {
    let mut isr = Readings::of(events, partition).isr;
    let headline = model::headline(past.view, partition);
    if let (true, Some(h)) = (isr.is_empty(), &headline) {
        let before = past.after.iter().find_map(|event| match &event.kind {
            EventKind::PartitionChanged { partition: p, previous_isr, .. } if p == partition => {
                Some(previous_isr.len())
            }
            _ => None,
        });
        isr.push((0.0, before.unwrap_or(h.partition.isr.len()) as f64));
    }
    let min = headline.as_ref().map_or(1, |h| h.partition.min_insync_replicas);
    let is_under_min = isr.last().is_some_and(|(_, size)| *size < f64::from(min));
    let lines = vec![
        past.line("ISR", if is_under_min { LineColour::Warn } else { LineColour::Ok }, isr, true),
        past.line("min.insync.replicas", LineColour::Plain, vec![(0.0, f64::from(min))], false),
    ];
    past.chart(format!("In-sync replicas of {partition}"), lines, 3.0)
}

/// A partition's log end offset (`end`), high watermark (`high`) and ISR size (`isr`) over time. Each point is
/// (seconds, value from then on).
#[derive(Default)]
struct Readings {
    end: Vec<(f64, f64)>,
    high: Vec<(f64, f64)>,
    isr: Vec<(f64, f64)>,
}

impl Readings {
    fn of(events: &[Event], partition: &TopicPartition) -> Self {
        let Self { mut end, mut high, mut isr } = Self::default();
        for event in events.iter().filter(|event| event.kind.partition() == Some(partition)) {
            let at = secs(event.at);
            match &event.kind {
                EventKind::Appended { last_offset, as_leader: true, .. } => end.push((at, (last_offset + 1) as f64)),
                EventKind::BecameLeader { start_offset, .. } => {
                    let start = *start_offset as f64;
                    end.push((at, start));
                    // Records were lost, and the high watermark cannot exceed the log end offset.
                    if high.last().is_some_and(|(_, high)| *high > start) {
                        high.push((at, start));
                    }
                }
                EventKind::HighWatermark { to, as_leader: true, .. } => high.push((at, *to as f64)),
                EventKind::PartitionChanged { isr: now, previous_isr, .. } => {
                    if isr.is_empty() {
                        isr.push((0.0, previous_isr.len() as f64));
                    }
                    isr.push((at, now.len() as f64));
                }
                _ => {}
            }
        }
        Self { end, high, isr }
    }
}

/// Returns (second, records acknowledged in that second) for the time up to `now`. Omits the unfinished last second,
/// which would look like a drop.
fn acked(events: &[Event], now: Time) -> Vec<(f64, f64)> {
    let mut points: Vec<(f64, f64)> = Vec::new();
    let mut add = |second: u64, records: f64| match points.last_mut() {
        Some((at, sum)) if *at as u64 == second => *sum += records,
        _ => {
            // Record a gap without acknowledgements as zero.
            if let Some((last, _)) = points.last().copied()
                && (last as u64) + 1 < second
            {
                points.push((last + 1.0, 0.0));
            }
            points.push((second as f64, records));
        }
    };
    for event in events.iter().take_while(|event| event.at.as_ms() / 1000 < now.as_ms() / 1000) {
        if let EventKind::BatchAcked { records, .. } = event.kind {
            add(event.at.as_ms() / 1000, f64::from(records));
        }
    }
    // Also record a trailing gap as zero, once it has lasted a whole second.
    let silent = points.last().map(|(last, _)| last + 1.0).filter(|since| since + 1.0 <= secs(now));
    points.extend(silent.map(|since| (since, 0.0)));
    points
}

pub(crate) fn secs(at: Time) -> f64 {
    at.0 as f64 / 1e6
}

/// Returns the (seconds, value) points that lie between the times `from` and `to`, downsampled to at most about
/// `MAX_POINTS`. If the series began earlier, the first point is its value at `from`.
fn clip(points: Vec<(f64, f64)>, (from, to): (f64, f64)) -> Vec<(f64, f64)> {
    let before = points.iter().rev().find(|(at, _)| *at <= from).map(|(_, value)| (from, *value));
    let sliver = (to - from) / MAX_POINTS as f64;
    let mut kept: Vec<(f64, f64)> = before.into_iter().collect();
    for (at, value) in points.into_iter().filter(|(at, _)| *at > from && *at <= to) {
        match kept.last_mut() {
            Some(last) if at - last.0 < sliver && last.0 > from => last.1 = value,
            _ => kept.push((at, value)),
        }
    }
    kept
}

fn value_text(value: Option<f64>) -> String {
    value.filter(|value| !value.is_nan()).map_or_else(|| "–".into(), |value| format!("{value:.0}"))
}

impl Line {
    fn at(&self, second: f64) -> Option<f64> {
        self.points.iter().rev().find(|(at, _)| *at <= second).map(|(_, value)| *value)
    }

    /// Returns the line's latest value as text, rounded to a whole number, or a dash if the line has no points.
    pub fn now(&self) -> String {
        value_text(self.points.last().map(|(_, value)| *value))
    }
}

impl Chart {
    /// Adds the baseline run's lines to this chart for comparison. The baseline is the same simulation before a setting
    /// was changed. The lines come from the chart in `before` that has the same title.
    pub fn with_baseline(mut self, before: &[Self]) -> Self {
        let same = before.iter().find(|chart| chart.title == self.title);
        self.before = same.map_or_else(Vec::new, |chart| chart.lines.clone());
        self
    }

    /// Returns the latest value that `line` has in the baseline run (the same seed before a setting was changed), as
    /// text. Returns `None` if that run has no line with the same name.
    pub fn baseline_value(&self, line: &Line) -> Option<String> {
        self.before.iter().find(|before| before.name == line.name).map(Line::now)
    }

    /// Returns a text alternative to the chart, for screen readers. It gives the title, the time range, and each line's
    /// first, latest and highest value.
    pub fn description(&self) -> String {
        let line = |line: &Line| {
            let known = || line.points.iter().filter(|(_, value)| !value.is_nan());
            let Some((first, last)) = known().next().zip(line.points.last()) else {
                return format!("{}: nothing yet", line.name);
            };
            let top = known().max_by(|a, b| a.1.total_cmp(&b.1)).unwrap_or(last);
            let (name, highest) = (&line.name, format!("highest {:.0} at {:.1} s", top.1, top.0));
            let was = self.baseline_value(line).map(|was| format!(", {was} in the previous run")).unwrap_or_default();
            let now = if last.1.is_nan() { "no data".into() } else { line.now() };
            format!("{name}: {:.0} at {:.1} s, {now} now{was}, {highest}", first.1, first.0)
        };
        let lines: Vec<String> = self.lines.iter().map(line).collect();
        let (from, to) = self.seconds;
        format!("{} from {from:.1} s to {to:.1} s. {}.", self.title, lines.join("; "))
    }

    /// Samples the chart at evenly spaced times for its data table, oldest first. Each row is (time in seconds, one
    /// value per line), formatted as text.
    pub fn rows(&self) -> Vec<(String, Vec<String>)> {
        let (from, to) = self.seconds;
        let instant = |i: usize| from + (to - from) * i as f64 / (TABLE_ROWS - 1) as f64;
        let value = |line: &Line, at| value_text(line.at(at));
        let row = |at: f64| (format!("{at:.1}"), self.lines.iter().map(|line| value(line, at)).collect());
        (0..TABLE_ROWS).map(|i| row(instant(i))).collect()
    }

    /// The upper bound of the value axis.
    pub fn top(&self) -> f64 {
        let values = self.lines.iter().chain(&self.before).flat_map(|line| &line.points).map(|(_, value)| *value);
        values.fold(self.least_top, f64::max) * 1.1
    }
}

#[cfg(test)]
mod tests {
    use lab_common::id::{EventId, NodeId};

    use super::*;

    #[test]
    fn values_over_time_are_those_of_the_events() {
        let p = TopicPartition::new("orders", 0);
        let event = |ms: u64, kind: EventKind| Event {
            id: EventId::new(NodeId(1), ms),
            at: Time::from_ms(ms),
            node: NodeId(1),
            cause: None,
            kind,
        };
        let partition = || p.clone();
        let append = |base_offset, last_offset| EventKind::Appended {
            partition: partition(),
            base_offset,
            last_offset,
            leader_epoch: 0,
            as_leader: true,
        };
        let events = [
            event(500, append(0, 4)),
            event(1500, append(5, 9)),
            event(1600, EventKind::HighWatermark { partition: partition(), from: 0, to: 10, as_leader: true }),
            event(1700, EventKind::BatchAcked { partition: partition(), leader: 1, base_offset: 5, records: 5 }),
            event(4200, EventKind::BatchAcked { partition: partition(), leader: 1, base_offset: 10, records: 2 }),
        ];
        let view = ClusterView::default();
        let past = ChartWindow {
            from: Time::from_ms(1000),
            now: Time::from_ms(5000),
            view: &view,
            after: &[],
            until_view: &[],
        };
        let charts = charts(&events, &p, &past);
        let points = |chart: usize, line: usize| charts[chart].lines[line].points.clone();
        assert_eq!(points(0, 0), [(1.0, 5.0), (1.5, 10.0)], "what held before the axis begins is known");
        assert_eq!(points(0, 1), [(1.6, 10.0)]);
        assert_eq!(points(1, 0), [(1.0, 5.0), (2.0, 0.0), (4.0, 2.0)]);
        assert_eq!(acked(&events, Time::from_ms(4500)), [(1.0, 5.0), (2.0, 0.0)], "the last second is unfinished");
        assert_eq!(acked(&events, Time::from_ms(6000)).last(), Some(&(5.0, 0.0)), "nothing is acknowledged any more");
        let text = charts[0].description();
        assert!(text.starts_with("Leader's log of orders-0 ") && text.contains("5 at 1.0 s, 10 now"), "{text}");
        assert_eq!(charts[0].rows().last(), Some(&("5.0".into(), vec!["10".into(), "10".into()])));
    }
}
