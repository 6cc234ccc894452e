//! A sequence diagram of a request and its response: two lifelines, both messages, and the wait between them.

use lab_runtime::{machine::Time, trace::Names, view::ClusterView};
use yew::prelude::*;

use super::pair::{Pair, PairMessage};
use crate::{base::pace, views::widgets::chip::Chip};

const WIDTH: f64 = 1080.0;
const LEFT: f64 = 150.0;
const RIGHT: f64 = 930.0;
const CLIENT_Y: f64 = 30.0;
const SERVER_Y: f64 = 72.0;

/// Renders a sequence diagram of a request and its response. The diagram is not to scale: each send and arrival is
/// drawn at a fixed position, and labelled with its time.
pub(super) fn diagram(pair: &Pair, view: &ClusterView, now: Time) -> Html {
    let Pair { request, response } = pair;
    let Some(any) = request.as_ref().or(response.as_ref()) else { return Html::default() };
    let (client, server) =
        if any.facts.response { (any.facts.to, any.facts.from) } else { (any.facts.from, any.facts.to) };
    let x = |step: f64| LEFT + (RIGHT - LEFT) * step / 3.0;
    let waited = request.as_ref().zip(response.as_ref()).map(|(q, a)| a.sent_at.ms_since(q.facts.arrives_at));
    let words = description(pair);
    html! {
        <svg class="sequence" viewBox={format!("0 0 {WIDTH} 92")} role="img" aria-label={words}>
            <text class="t b" x="16" y={(CLIENT_Y + 4.0).to_string()}>{ view.name(client) }</text>
            <text class="t b" x="16" y={(SERVER_Y + 4.0).to_string()}>{ view.name(server) }</text>
            <path class="thin2" d={format!("M{} {CLIENT_Y}H{}M{} {SERVER_Y}H{}", LEFT - 20.0, WIDTH - 16.0, LEFT - 20.0, WIDTH - 16.0)} />
            if let Some(q) = request { { flight(q, now, (x(0.0), CLIENT_Y), (x(1.0), SERVER_Y)) } }
            if let (Some(_), Some(ms)) = (request, waited) {
                <rect x={x(1.0).to_string()} y={(SERVER_Y - 8.0).to_string()} width={(x(2.0) - x(1.0)).to_string()} height="16" rx="3" fill="var(--panel)" stroke="var(--rule-2)" />
                <text class="t to-mid" x={((x(1.0) + x(2.0)) / 2.0).to_string()} y={(SERVER_Y + 4.0).to_string()}>
                    { if ms > 0 { format!("held for {ms} ms") } else { "immediate response".to_string() } }</text>
            }
            if let Some(a) = response { { flight(a, now, (x(2.0), SERVER_Y), (x(3.0), CLIENT_Y)) } }
            if request.is_some() && response.is_none() {
                <text class="t d" x={(x(1.0) + 14.0).to_string()} y={(SERVER_Y - 7.0).to_string()}>{ "no response yet" }</text>
            }
        </svg>
    }
}

/// Renders one message as a line between the SVG points `from` and `to`, labelled with its send and arrival times. The
/// part that it has not travelled by `now` is dashed.
fn flight(half: &PairMessage, now: Time, from: (f64, f64), to: (f64, f64)) -> Html {
    let arrives = half.facts.arrives_at;
    let whole = arrives.0.saturating_sub(half.sent_at.0).max(1) as f64;
    let share = (now.0.saturating_sub(half.sent_at.0) as f64 / whole).clamp(0.0, 1.0);
    let at = |share: f64| (from.0 + (to.0 - from.0) * share, from.1 + (to.1 - from.1) * share);
    let (x, y) = at(share);
    let (chip_x, chip_y) = at(if share >= 1.0 { 0.5 } else { share });
    let hot = half.facts.response;
    let up = to.1 < from.1;
    let label_y = |y: f64| if y == CLIENT_Y { y - 8.0 } else { y + 18.0 };
    html! {
        <>
            <path class="lane" stroke-dasharray="3 3" d={format!("M{} {}L{} {}", from.0, from.1, to.0, to.1)} />
            <path class={classes!("lane", "gone", hot.then_some("hot"))} d={format!("M{} {}L{x} {y}", from.0, from.1)} />
            <circle cx={from.0.to_string()} cy={from.1.to_string()} r="2.5" fill="var(--ink-2)" />
            <circle cx={to.0.to_string()} cy={to.1.to_string()} r="2.5" fill="var(--ink-2)" />
            <text class={classes!("t", up.then_some("to-end"))} x={(from.0).to_string()} y={label_y(from.1).to_string()}>{ format!("{} sent", pace::seconds(half.sent_at)) }</text>
            <text class={classes!("t", (!up).then_some("to-end"))} x={(to.0).to_string()} y={label_y(to.1).to_string()}>{ format!("{} arrives", pace::seconds(arrives)) }</text>
            <Chip api_key={half.facts.api_key} response={half.facts.response} records={half.facts.records} {hot} x={chip_x} y={chip_y} />
        </>
    }
}

fn description(pair: &Pair) -> String {
    let say = |half: &PairMessage, what: &str| {
        format!("{what} sent {}, arrives {}", pace::seconds(half.sent_at), pace::seconds(half.facts.arrives_at))
    };
    let request = pair.request.as_ref().map(|q| say(q, "request")).unwrap_or_else(|| "request not shown".into());
    let response = pair.response.as_ref().map(|a| say(a, "response")).unwrap_or_else(|| "no response yet".into());
    format!("{request}; {response}")
}
