//! Renders a chart as SVG with plotters, in the colours of the page's stylesheet.

use plotters::prelude::*;
use yew::AttrValue;

use super::series::{Chart, Line};

/// A chart's size and whether it has axes.
#[derive(Clone, Copy)]
pub(crate) struct ChartFormat {
    width: u32,
    height: u32,
    axes: bool,
    /// Whether the axes have large labels in whole seconds, as a scene needs.
    is_scene: bool,
}

impl ChartFormat {
    pub(crate) const FULL: Self = Self { width: 320, height: 112, axes: true, is_scene: false };
    pub(crate) const SPARK: Self = Self { width: 306, height: 44, axes: false, is_scene: false };

    pub(crate) fn in_scene(width: u32, height: u32) -> Self {
        Self { width, height, axes: true, is_scene: true }
    }
}

/// Returns the chart as an `<svg>` element. If drawing fails, the result is empty and only the chart's text description
/// is shown.
pub(crate) fn draw(chart: &Chart, look: ChartFormat) -> AttrValue {
    let mut svg = String::new();
    if paint(chart, look, &mut svg).is_err() {
        svg.clear();
    }
    svg.into()
}

fn paint(chart: &Chart, look: ChartFormat, svg: &mut String) -> Result<(), Box<dyn std::error::Error>> {
    let (from, to) = chart.seconds;
    let area = SVGBackend::with_string(svg, (look.width, look.height)).into_drawing_area();
    let (below, beside) = if look.axes { (18, 28) } else { (0, 0) };
    let (font, decimals, padding) = if look.is_scene { (17, 0, 6) } else { (14, 1, 0) };
    let mut plot = ChartBuilder::on(&area)
        .margin(2)
        .margin_right(6 + padding)
        .margin_top(4 + padding / 2)
        .x_label_area_size(below + padding / 2)
        .y_label_area_size(beside + padding)
        .build_cartesian_2d(from..to, 0.0..chart.top())?;
    if look.axes {
        plot.configure_mesh()
            .disable_x_mesh()
            .bold_line_style(colour("--rule"))
            .light_line_style(TRANSPARENT)
            .axis_style(colour("--rule-2"))
            .label_style(("sans-serif", font).into_font().color(&colour("--ink-3")))
            .x_labels(5)
            .y_labels(3)
            .x_label_formatter(&|second| format!("{second:.decimals$}"))
            .y_label_formatter(&|value| axis_label(*value))
            .draw()?;
    }
    for line in &chart.before {
        let colour = colour(line.colour.token()).mix(0.5);
        plot.draw_series(DashedLineSeries::new(stairs(line, to), 3, 3, colour.stroke_width(1)))?;
    }
    for line in &chart.lines {
        let colour = colour(line.colour.token());
        for stretch in stairs(line, to).split(|(_, value)| value.is_nan()).filter(|it| !it.is_empty()) {
            if line.filled {
                plot.draw_series(AreaSeries::new(stretch.iter().copied(), 0.0, colour.mix(0.18)))?;
            }
            plot.draw_series(LineSeries::new(stretch.iter().copied(), colour.stroke_width(2)))?;
        }
    }
    area.present()?;
    drop(plot);
    Ok(())
}

/// Formats a value in the three or four characters that fit beside the axis.
fn axis_label(value: f64) -> String {
    let (divisor, suffix) = [(1e6, "M"), (1e3, "k")].into_iter().find(|(from, _)| value >= *from).unwrap_or((1.0, ""));
    let scaled = value / divisor;
    if suffix.is_empty() || scaled.fract() == 0.0 {
        format!("{scaled:.0}{suffix}")
    } else {
        format!("{scaled:.1}{suffix}")
    }
}

/// Returns the (seconds, value) vertices that draw `line` as a step chart, in which each value stays level until the
/// next point. The last value is extended to the time `to`, in seconds.
fn stairs(line: &Line, to: f64) -> Vec<(f64, f64)> {
    let mut corners: Vec<(f64, f64)> = Vec::with_capacity(line.points.len() * 2 + 1);
    for &(at, value) in &line.points {
        if let Some(&(_, before)) = corners.last() {
            corners.push((at, before));
        }
        corners.push((at, value));
    }
    if let Some(&(_, last)) = corners.last() {
        corners.push((to, last));
    }
    corners
}

/// Reads a CSS custom property of the form `#RRGGBB`. Falls back to grey outside a browser.
fn colour(token: &str) -> RGBColor {
    let value = || {
        let window = web_sys::window()?;
        let root = window.document()?.document_element()?;
        window.get_computed_style(&root).ok()??.get_property_value(token).ok()
    };
    let number = value().and_then(|text| u32::from_str_radix(text.trim().trim_start_matches('#'), 16).ok());
    let [_, red, green, blue] = number.unwrap_or(0x80_80_80).to_be_bytes();
    RGBColor(red, green, blue)
}
