//! The rows with time as their axis: a plot of one number, and bands of values such as a partition's owner.

use lab_lessons::directed::picture::{Band, Body, Period, Plot, Row, duration};
use yew::prelude::*;

use super::{Cx, geometry::text_width};
use crate::state::model::key::KeyStyle;

impl Cx<'_> {
    /// Returns the distances of the time axis's ends from the picture's left edge.
    pub(super) fn time_axis(&self) -> (f64, f64) {
        let (before, after) = match (&self.row.body, self.geometry.is_narrow) {
            (Body::Plot(_), true) => (34.0, 66.0),
            (Body::Plot(_), false) => (44.0, 110.0),
            (_, true) => (76.0, 0.0),
            (_, false) => (120.0, 0.0),
        };
        (self.geometry.padding + before, self.geometry.width - self.geometry.padding - after)
    }

    fn time_style(&self) -> String {
        let (from, to) = self.time_axis();
        format!("--from:{:.0}px;--length:{:.0}px", from - self.geometry.padding, to - from)
    }

    pub(super) fn plot(&self, plot: &Plot) -> Html {
        let of = |row: &'_ Row| if let Body::Plot(plot) = &row.body { Some(plot.clone()) } else { None };
        let previous = self
            .props
            .previous
            .as_ref()
            .and_then(|(name, picture)| Some((name, of(picture.rows.iter().find(|row| row.id == self.row.id)?)?)));
        let ending = of(self.ending);
        let all = [Some(plot), ending.as_ref(), previous.as_ref().map(|(_, plot)| plot)];
        let values = all.iter().flatten().flat_map(|plot| &plot.points).map(|(_, value)| *value);
        let top = round_up(values.chain(plot.below).max().unwrap_or_default());
        let length_ms = all.iter().flatten().map(|plot| plot.length_ms).max().unwrap_or_default().max(1);
        let height = |value: i64| 100.0 * value as f64 / top as f64;
        let line = |plot: &Plot, class: &'static str| {
            let point = |(ms, value): &(u64, i64)| {
                format!("{:.1},{:.1}", 100.0 * *ms as f64 / length_ms as f64, 100.0 - height(*value))
            };
            html! { <polyline {class} points={plot.points.iter().map(point).collect::<Vec<_>>().join(" ")} /> }
        };
        let last = |plot: &Plot| plot.points.last().map(|(_, value)| *value);
        let mut tags: Vec<(i64, Html)> =
            last(plot).map(|value| (value, html! { <b>{ format!("Now {value}") }</b> })).into_iter().collect();
        tags.extend(previous.iter().filter_map(|(name, plot)| {
            last(plot).map(|value| (value, html! { <span>{ format!("{name}: {value}") }</span> }))
        }));
        tags.sort_unstable_by_key(|(value, _)| -value);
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
                        { previous.as_ref().map(|(_, plot)| line(plot, "is-previous")) }{ line(plot, "") }
                    </svg>
                </div>
                <div class="dr-tags">{ for stack }<i style={format!("flex:{}", tags.last().map_or(0, |(value, _)| *value))} /></div>
                { times((plot.points.len() > 1 || previous.is_some()).then_some(length_ms), plot.below.map(|below| format!("Target: below {below}"))) }
            </div>
        }
    }

    pub(super) fn bands(&self, bands: &[Band]) -> Html {
        let (from, to) = self.time_axis();
        let period = |band: &Band, period: &Period| {
            let share = |ms: u64| ms as f64 / band.length_ms.max(1) as f64;
            let width = share(period.to_ms - period.from_ms) * (to - from);
            let timed = format!("{} {}", period.text, duration(period.to_ms - period.from_ms));
            let texts = [period.is_gap.then_some(timed), Some(period.text.clone())];
            let text = texts.into_iter().flatten().find(|text| text_width(text, 14.0) + 6.0 <= width);
            let class = if period.is_gap { "is-gap" } else { KeyStyle::of(Some(&period.text)).class };
            let style = format!("left:{:.2}%;width:{width:.1}px", 100.0 * share(period.from_ms));
            html! { <span {class} {style}>{ text }</span> }
        };
        let band = |band: &Band| html! { <div class="dr-track"><b>{ &band.name }</b><div class="dr-band">{ for band.periods.iter().map(|it| period(band, it)) }</div></div> };
        let started = bands.iter().find(|band| band.periods.iter().any(|period| period.to_ms > 0));
        html! {
            <div class="dr-chart" style={self.time_style()} aria-hidden="true">
                { for bands.iter().map(band) }
                { times(started.map(|band| band.length_ms), None) }
            </div>
        }
    }
}

/// Renders the time axis. It has no length before the step starts, because that would give a prediction away.
fn times(length_ms: Option<u64>, remark: Option<String>) -> Html {
    html! { <div class="dr-times"><span>{ "0 s" }</span><b>{ remark }</b><span>{ length_ms.map(duration) }</span></div> }
}

/// Returns the next number from `value` on that has one significant digit, and is at least 5.
fn round_up(value: i64) -> i64 {
    let value = value.max(5);
    let unit = 10_i64.pow(value.ilog10());
    (value + unit - 1) / unit * unit
}
