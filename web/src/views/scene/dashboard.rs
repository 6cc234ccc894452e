//! The dashboard scene: charts of the metrics that `/metrics` exports, sampled once per second. It shows nothing else
//! about the cluster, so a lesson can ask for a diagnosis.

use std::rc::Rc;

use lab_core::id::NodeId;
use yew::prelude::*;

use super::{canvas::Canvas, context::Cx};
use crate::{
    state::{
        lab::DASHBOARD_SECONDS,
        model::{self, sample::Sample},
        settings::Theme,
    },
    views::charts::{
        legend,
        plot::{self, ChartFormat},
        series::{Chart, Ink, Line},
    },
};

/// The colours of a chart with one line for each broker or group. Further brokers and groups are not drawn.
const INKS: [Ink; 4] = [Ink::Leader, Ink::Warn, Ink::Ok, Ink::Plain];

pub(super) fn draw(cx: &Cx<'_>, canvas: &mut Canvas) -> f64 {
    let samples = cx.lab.dashboard_samples(cx.view);
    let brokers = cx.view.nodes.iter().filter(|node| node.broker.is_some()).map(|node| node.id).collect::<Vec<_>>();
    let mut groups = model::group::groups(cx.view, &[]);
    groups.retain(|group| samples.iter().any(|sample| sample.lags.contains_key(&group.id)));
    cx.lab.judge_lag(&mut groups, cx.view.at);
    let groups = groups.into_iter().map(|group| (group.id, group.status.map(|it| it.name()))).collect::<Vec<_>>();
    // These are the gaps, paddings and headings of `.sc-dashboard` in `static/css/dashboard.css`.
    let (gap, padding, heading) = cx.pick((12.0, 28.0, 70.0), (4.0, 12.0, 66.0));
    let width = (cx.width - gap) / 2.0 - padding;
    let height = ((cx.height - 2.0 * gap) / 3.0 - heading).clamp(64.0, 180.0);
    let lit = PARTS.map(|part| cx.is_lit(&format!("chart:{part}")));
    canvas.custom(html! {
        <Panels key="dashboard" {samples} {brokers} {groups} size={(width as u32, height as u32)} {lit} theme={cx.theme} />
    });
    cx.height
}

/// The names by which lessons refer to the charts, as in `chart:lag`.
const PARTS: [&str; 6] = ["partitions", "leaders", "controllers", "fenced", "traffic", "lag"];

/// The charts are a component, so that they are redrawn only for a new sample rather than in every frame.
#[derive(Properties, PartialEq)]
struct PanelsProps {
    samples: Vec<Rc<Sample>>,
    brokers: Vec<NodeId>,
    /// Each group's ID and lag status.
    groups: Vec<(String, Option<&'static str>)>,
    size: (u32, u32),
    lit: [bool; 6],
    theme: Option<Theme>,
}

#[component]
fn Panels(props: &PanelsProps) -> Html {
    let panel = |(chart, (part, is_lit)): (Chart, (&str, bool))| {
        let svg = plot::draw(&chart, ChartFormat::in_scene(props.size.0, props.size.1));
        html! {
            <section class={classes!("sc-card", is_lit.then_some("is-lit"))} data-part={format!("chart:{part}")} tabindex="0" role="group" aria-label={chart.title.clone()}>
                <b>{ &chart.title }</b>{ legend(&chart) }
                <div role="img" aria-label={chart.description()}>{ Html::from_html_unchecked(svg) }</div>
            </section>
        }
    };
    html! { <div class="sc-dashboard">{ for charts(props).into_iter().zip(PARTS.into_iter().zip(props.lit)).map(panel) }</div> }
}

/// Returns the charts in the order of [`PARTS`].
fn charts(PanelsProps { samples, brokers, groups, .. }: &PanelsProps) -> [Chart; 6] {
    let point = |sample: &Sample, value: Option<i64>| (sample.seconds, value.map_or(f64::NAN, |value| value as f64));
    let line = |name: &str, ink, read: &dyn Fn(&Sample) -> Option<i64>| Line {
        name: name.into(),
        ink,
        points: samples.iter().map(|sample| point(sample, read(sample))).collect(),
        filled: false,
    };
    let now = samples.last().map_or(0.0, |sample| sample.seconds);
    let seconds = ((now - DASHBOARD_SECONDS as f64).max(0.0).floor(), now.max(1.0));
    let chart =
        |title: &str, lines, least_top| Chart { title: title.into(), lines, before: Vec::new(), seconds, least_top };
    let partitions = vec![
        line("under-replicated", Ink::Leader, &|it| it.under_replicated),
        line("below min ISR", Ink::Plain, &|it| it.under_min_isr),
        line("offline", Ink::Warn, &|it| it.offline),
    ];
    let leaders =
        brokers.iter().zip(INKS).map(|(id, ink)| line(&format!("broker {id}"), ink, &|it| it.leaders.get(id).copied()));
    let lags = groups.iter().zip(INKS).map(|((id, status), ink)| {
        let name = status.map_or_else(|| id.clone(), |status| format!("{id} ({status})"));
        line(&name, ink, &|it| it.lags.get(id).copied())
    });
    // Two samples can be a few milliseconds apart, so a rate spans three.
    let points = samples.windows(3).map(|it| point(&it[2], it[2].rate(&it[0]))).collect();
    [
        chart("Partitions", partitions, 2.0),
        chart("Leaders per broker", leaders.collect(), 2.0),
        chart("Active controllers", vec![line("active", Ink::Ok, &|it| it.active_controllers)], 2.0),
        chart("Fenced brokers", vec![line("fenced", Ink::Warn, &|it| it.fenced)], 2.0),
        chart("Incoming records", vec![Line { name: "per second".into(), ink: Ink::Ok, points, filled: true }], 10.0),
        chart("Consumer lag", lags.collect(), 20.0),
    ]
}
