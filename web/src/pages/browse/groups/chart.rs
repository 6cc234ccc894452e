//! The chart of one partition's end offset and committed offset. The gap between them is the lag.

use lab_browse::{
    groups::{GetSamples, Kind, Partition, Sample},
    time::Clock,
};
use lab_common::text::duration_in_words;
use yew::prelude::*;

use super::is_problem;
use crate::{
    pages::browse::POLL_MS,
    state::browse::{
        format::{number, prefix},
        hooks::{use_cluster, use_poll},
    },
};

/// The shortest time axis, which the first samples fill from the right.
const MIN_SPAN_MS: i64 = 30_000;
/// The time over which the rate of the log is averaged.
const RATE_MS: i64 = 15_000;

#[derive(Properties, PartialEq)]
pub(super) struct ChartProps {
    pub group: String,
    pub kind: Kind,
    pub partition: Partition,
}

#[component]
pub(super) fn Chart(ChartProps { group, kind, partition }: &ChartProps) -> Html {
    let request = GetSamples { group: group.clone(), topic: partition.topic.clone(), partition: partition.partition };
    let polled = use_poll(Some(request), POLL_MS / 2);
    let clock = use_cluster().clock();
    let samples = polled.data.as_deref().map_or(&[][..], Vec::as_slice);
    html! {
        <figure class={classes!("ui-card", "gr-chart", is_problem(partition.status).then_some("is-problem"))}>
            <figcaption><b>{ partition.name() }</b>{ format!(" · offsets over time ({})", clock.zone()) }</figcaption>
            if let [first, .., last] = samples {
                { plot(samples, first, last, &clock) }
                { legend(samples, last, *kind, partition) }
            }
        </figure>
    }
}

fn plot(samples: &[Sample], first: &Sample, last: &Sample, clock: &Clock) -> Html {
    let span_ms = (last.at_ms - first.at_ms).max(MIN_SPAN_MS);
    let low = samples.iter().map(|it| it.offset.min(it.end)).min().unwrap_or(0);
    let high = samples.iter().map(|it| it.offset.max(it.end)).max().unwrap_or(0).max(low.saturating_add(1));
    let point = |sample: &Sample, offset: i64| {
        let x = 100.0 - 100.0 * (last.at_ms - sample.at_ms) as f64 / span_ms as f64;
        format!("{x:.2},{:.2} ", 100.0 - 100.0 * (offset - low) as f64 / (high - low) as f64)
    };
    let ends: String = samples.iter().map(|it| point(it, it.end)).collect();
    let offsets: String = samples.iter().rev().map(|it| point(it, it.offset)).collect();
    let label = format!(
        "Over {}, the end offset went from {} to {}, and the group's offset from {} to {}.",
        duration_in_words(last.at_ms - first.at_ms),
        number(first.end),
        number(last.end),
        number(first.offset),
        number(last.offset)
    );
    let time = |ago_ms: i64| prefix(&clock.time_of_day(last.at_ms - ago_ms), 8).to_owned();
    html! {
        <div class="gr-plot" role="img" aria-label={label}>
            <div class="gr-y"><span>{ number(high) }</span><span>{ number(low) }</span></div>
            <svg viewBox="0 0 100 100" preserveAspectRatio="none">
                <polygon points={format!("{ends}{offsets}")} /><polyline class="is-end" points={ends} /><polyline points={offsets} />
            </svg>
            <div class="gr-x"><span>{ time(span_ms) }</span><span>{ time(span_ms / 2) }</span><span>{ "Now" }</span></div>
        </div>
    }
}

fn legend(samples: &[Sample], last: &Sample, kind: Kind, partition: &Partition) -> Html {
    let earlier = samples.iter().rev().find(|it| last.at_ms - it.at_ms >= RATE_MS).unwrap_or(&samples[0]);
    let rate = (last.end - earlier.end) as f64 * 1000.0 / (last.at_ms - earlier.at_ms).max(1) as f64;
    let rate = if (0.05..10.0).contains(&rate) { format!("{rate:.1}") } else { number(rate.round() as i64) };
    let unchanged = match partition.unchanged_ms {
        ms @ 5000.. => format!("Unchanged for {}", duration_in_words(ms)),
        _ => String::new(),
    };
    let offset = if kind == Kind::Share { "Start" } else { "Committed" };
    html! {
        <div class="gr-legend">
            <p><b class="br-blue">{ format!("End {}", number(last.end)) }</b>{ format!(" {rate} offsets per second") }</p>
            <p><b class="gr-lag">{ format!("Lag {}", number(last.lag)) }</b></p>
            <p><b>{ format!("{offset} {} ", number(last.offset)) }</b>{ unchanged }</p>
        </div>
    }
}
