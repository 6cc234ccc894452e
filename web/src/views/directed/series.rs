//! The rows with time as their axis: a plot of one number, and tracks that are each a small line chart or a band of states.

use std::fmt::Write;

use lab_common::{order::Order, text::short_duration};
use lab_lessons::step::picture::{Band, Body, Note, Period, Plot, Row, StateColour};
use yew::prelude::*;

use super::{Cx, geometry::text_width};

impl Cx<'_> {
    /// Returns the distances of the time axis's ends from the picture's left edge.
    pub(super) fn time_axis(&self) -> (f64, f64) {
        // A plot and bands in one picture share their axis.
        let has = |is_it: fn(&Body) -> bool| self.props.picture.rows.iter().any(|row| is_it(&row.body));
        let (scale, tags, names) = if self.geometry.is_narrow { (34.0, 66.0, 76.0) } else { (44.0, 110.0, 120.0) };
        let before = if has(|body| matches!(body, Body::Bands(_))) { names } else { scale };
        let after = match () {
            () if has(|body| matches!(body, Body::Plot(_))) => tags,
            () if has(|body| matches!(body, Body::Bands(bands) if bands.iter().any(|it| it.scale.is_some()))) => 50.0,
            () => 0.0,
        };
        (self.geometry.padding + before, self.geometry.width - self.geometry.padding - after)
    }

    fn time_style(&self) -> String {
        let (from, to) = self.time_axis();
        format!("--from:{:.0}px;--length:{:.0}px", from - self.geometry.padding, to - from)
    }

    /// Returns the callouts on an event, each with its milliseconds since the premise.
    fn moments(&self) -> impl Iterator<Item = (&Note, u64)> {
        let notes = self.row.notes.iter().filter(|note| note.number.is_some());
        notes.filter_map(|note| Some((note, note.at.ms_since(self.props.span?.0))))
    }

    pub(super) fn plot(&self, plot: &Plot) -> Html {
        let of = |row: &'_ Row| if let Body::Plot(plot) = &row.body { Some(plot.clone()) } else { None };
        let previous = self.previous().and_then(|(name, row)| Some((name, of(row)?)));
        let ending = of(self.ending);
        // Before the step starts, a scale that fits its ending would give a prediction away.
        let has_started = plot.points.len() > 1;
        let all = [Some(plot), ending.as_ref().filter(|_| has_started), previous.as_ref().map(|(_, plot)| plot)];
        let values = all.iter().flatten().flat_map(|plot| &plot.points).map(|(_, value)| *value);
        let top = round_up(values.chain(plot.below).max().unwrap_or_default());
        let length_ms = all.iter().flatten().map(|plot| plot.length_ms).max().unwrap_or_default().max(1);
        let height = |value: i64| 100.0 * value as f64 / top as f64;
        let x = |ms: u64| 100.0 * ms as f64 / length_ms as f64;
        let points = |plot: &Plot| -> String {
            plot.points.iter().map(|(ms, value)| format!("{:.1},{:.1} ", x(*ms), 100.0 - height(*value))).collect()
        };
        let line = points(plot);
        let area = plot.points.last().map(|(ms, _)| format!("0,100 {line}{:.1},100", x(*ms)));
        let dot = |(ms, value): &(u64, i64)| html! { <b style={format!("left:{:.1}%;height:{:.1}%", x(*ms), height(*value))} /> };
        // The marks lie on the whole curve, so that a callout has its place before the curve gets there.
        let whole = ending.as_ref().filter(|_| has_started).unwrap_or(plot);
        let moments = self.moments().filter_map(|(note, at_ms)| {
            let (ms, value) = whole.points.iter().find(|(ms, _)| *ms >= at_ms).or(whole.points.last())?;
            let style = format!("left:{:.1}%;bottom:{:.1}%", x(*ms), height(*value));
            Some(html! { <em class="dr-subject" {style} data-subject={self.instant(note.at)} /> })
        });
        let last = |plot: &Plot| plot.points.last().map(|(_, value)| *value);
        let now = last(plot).map(|value| (value, html! { <b>{ format!("Now {value}") }</b> }));
        // The first value is labelled at its dot, and later ones at the end of the axis.
        let first = now.clone().filter(|_| !has_started);
        let mut tags: Vec<(i64, Html)> = now.into_iter().filter(|_| has_started).collect();
        tags.extend(previous.iter().filter_map(|(name, plot)| {
            last(plot).map(|value| (value, html! { <span>{ format!("{name}: {value}") }</span> }))
        }));
        tags.order_by_key(|(value, _)| -value);
        // Gaps in proportion to the values keep the tags near their lines, and apart from each other.
        let gaps = [top].into_iter().chain(tags.iter().map(|(value, _)| *value)).zip(&tags);
        let stack = gaps
            .map(|(above, (value, tag))| html! { <><i style={format!("flex:{}", above - value)} />{ tag.clone() }</> });
        html! {
            <div class="dr-chart" style={self.time_style()} aria-hidden="true">
                <div class="dr-scale"><span>{ top }</span><span>{ 0 }</span></div>
                <div class="dr-area">
                    if let Some(below) = plot.below { <i style={format!("height:{:.1}%", height(below))} /> }
                    <svg viewBox="0 0 100 100" preserveAspectRatio="none">
                        <polygon points={area} />
                        if let Some((_, plot)) = &previous { <polyline class="is-previous" points={points(plot)} /> }
                        <polyline points={line} />
                        <polyline class="is-reserved" points={points(whole)} />
                    </svg>
                    { plot.points.last().map(dot) }
                    <>{ for moments }</>
                    if let Some((value, tag)) = first { <span style={format!("--height:{:.1}%", height(value))}>{ tag }</span> }
                </div>
                <div class="dr-tags">{ for stack }<i style={format!("flex:{}", tags.last().map_or(0, |(value, _)| *value))} /></div>
                { times((has_started || previous.is_some()).then_some(length_ms), plot.below.map(|below| format!("Target: below {below}"))) }
            </div>
        }
    }

    pub(super) fn bands(&self, bands: &[Band]) -> Html {
        let (from, to) = self.time_axis();
        let all = if let Body::Bands(ending) = &self.ending.body { &ending[..] } else { bands };
        let started = bands.iter().find(|band| band.periods.iter().any(|period| period.to_ms > 0));
        let period = |band: &Band, period: &Period| {
            let share = |ms: u64| ms as f64 / band.length_ms.max(1) as f64;
            let width = share(period.to_ms - period.from_ms) * (to - from);
            let length = period.is_gap.then(|| short_duration(period.to_ms - period.from_ms));
            let timed = length.as_ref().map(|it| format!("{} {it}", period.text));
            // "Broker 3" can be shortened to its number.
            let number = |it: &Period| it.text.rsplit(' ').next()?.parse::<u32>().ok();
            // Among such numbers, a bare length would read as one of them.
            let length = length.filter(|_| band.periods.iter().all(|it| number(it).is_none()));
            let texts = [timed, Some(period.text.clone()), length, number(period).map(|it| it.to_string())];
            let text = texts.into_iter().flatten().find(|text| text_width(text, 14.0) + 6.0 <= width);
            let class = classes!(shade_class(period.shade()), period.is_gap.then_some("is-gap"));
            if started.is_none() {
                return html! { <span class={classes!(class, "is-present")}>{ &period.text }</span> };
            }
            let style = format!("left:{:.2}%;width:{width:.1}px", 100.0 * share(period.from_ms));
            html! { <span {class} {style}>{ text }</span> }
        };
        let band = |(band, ending): (&Band, &Band)| {
            let states = band.periods.iter().filter(|it| band.scale.is_none() || it.is_gap);
            // Before the step starts, a scale that fits its ending would give a prediction away.
            let line = band.scale.map(|top| line(band, if started.is_some() { ending } else { band }, top));
            html! {
                <div class={classes!("dr-track", line.is_some().then_some("is-line"))}>
                    <b>{ band.name.replace('`', "") }</b>
                    <div class="dr-band">{ for states.map(|it| period(band, it)) }{ line }</div>
                </div>
            }
        };
        let moment = |(note, at_ms): (&Note, u64)| {
            let share = at_ms as f64 / all.first().map_or(0, |band| band.length_ms).max(1) as f64;
            let style = format!("--share:{share:.3}");
            html! {
                <>
                    <em class="dr-subject" style={style.clone()} data-subject={self.instant(note.at)} />
                    <em class="dr-subject is-tick" {style} data-subject={self.tick(note.at)} />
                </>
            }
        };
        html! {
            <div class="dr-chart" style={self.time_style()} aria-hidden="true">
                { for bands.iter().zip(all).map(band) }
                { for self.moments().map(moment) }
                { times(started.map(|band| band.length_ms), None) }
            </div>
        }
    }
}

/// Draws the numbers of `band` as a line, on a scale that reaches `least_top` and holds every number of `whole`.
fn line(band: &Band, whole: &Band, least_top: i64) -> Html {
    let numbers = || whole.periods.iter().filter_map(Period::number);
    let top = numbers().fold(least_top.max(1), i64::max) as f64;
    let bottom = numbers().fold(0, i64::min) as f64;
    let x = |ms: u64| 100.0 * ms as f64 / band.length_ms.max(1) as f64;
    let y = |value: i64| 100.0 * (top - value as f64) / (top - bottom);

    // Missing data interrupts the line, because it is not zero.
    let mut stroke = String::new();
    let mut area = String::new();
    for run in band.periods.split(|period| period.is_gap).filter(|run| !run.is_empty()) {
        let mut points = String::new();
        for period in run {
            let height = y(period.number().unwrap_or_default());
            let _ = write!(points, "{:.1},{height:.1} {:.1},{height:.1} ", x(period.from_ms), x(period.to_ms));
        }
        let _ = write!(stroke, "M{points}");
        let _ = write!(area, "M{points}V{:.1}H{:.1}Z", y(0), x(run[0].from_ms));
    }

    let tag = |class: &'static str, ms: u64, value: i64| {
        html! { <b {class} style={format!("left:{:.1}%;top:{:.1}%", x(ms), y(value))}>{ value }</b> }
    };
    let now = band.periods.last().and_then(|last| Some((last.to_ms, last.number()?)));
    // An earlier peak is labelled too, once the line's end is clear of it.
    let peak = band.periods.iter().rev().max_by_key(|it| it.number()).and_then(|it| Some((it.from_ms, it.number()?)));
    let peak =
        peak.filter(|(ms, peak)| now.is_some_and(|(end, now)| y(now) - y(*peak) > 25.0 && x(end) - x(*ms) > 20.0));
    html! {
        <div class="dr-curve">
            <svg viewBox="0 0 100 100" preserveAspectRatio="none"><path d={area} /><path d={stroke} /></svg>
            { peak.map(|(ms, value)| tag("is-peak", ms, value)) }
            { now.map(|(ms, value)| tag("is-now", ms, value)) }
        </div>
    }
}

fn shade_class(shade: StateColour) -> Classes {
    match shade {
        StateColour::Healthy => "shade-healthy".into(),
        StateColour::Busy => "shade-busy".into(),
        StateColour::Waiting => "shade-waiting".into(),
        StateColour::Idle => "shade-idle".into(),
        StateColour::Fault => "shade-fault".into(),
        StateColour::Named(index) => format!("key-{index}").into(),
    }
}

/// Renders the time axis. It has no length before the step starts, because that would give a prediction away.
fn times(length_ms: Option<u64>, remark: Option<String>) -> Html {
    html! { <div class="dr-times"><span>{ "0 s" }</span><b>{ remark }</b><span>{ length_ms.map(short_duration) }</span></div> }
}

/// Returns the next number from `value` on that has one significant digit, and is at least 5.
fn round_up(value: i64) -> i64 {
    let value = value.max(5);
    let unit = 10_i64.pow(value.ilog10());
    (value + unit - 1) / unit * unit
}
