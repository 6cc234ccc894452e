//! Consumers without a group: each one's position and lag in every partition that it reads.

use lab_common::id::NodeId;
use lab_runtime::view::{Action, ConsumerView, PositionView, ProcessState};
use yew::prelude::*;

use super::{ProcessButtons, geometry::CLIENTS_HEIGHT, slow_button};
use crate::{base::icon::Icon, state::context::use_lab};

#[derive(Properties, PartialEq)]
pub struct ConsumersProps {
    pub consumers: Vec<ConsumerView>,
    /// The bootstrap server addresses to which the user can connect Kafka clients. `None` if the cluster is simulated.
    pub bootstrap: Option<String>,
    pub width: f64,
}

pub fn lag(position: &PositionView) -> i64 {
    (position.high_watermark - position.position).max(0)
}

#[component]
pub fn Consumers(props: &ConsumersProps) -> Html {
    let style = format!("min-height:{CLIENTS_HEIGHT}px");
    let total: i64 = props.consumers.iter().flat_map(|c| &c.positions).map(lag).sum();
    let read: u64 = props.consumers.iter().map(|c| c.read).sum();
    let careful: Vec<&str> = props.consumers.iter().filter(|c| c.reads_committed).map(|c| c.name.as_str()).collect();
    html! {
        <section class="card clients" role="group" aria-label="Consumers" data-lag={total.to_string()} {style}>
            <header><h2>{ "Consumers" }</h2>
                if !props.consumers.is_empty() && careful.is_empty() { <span class="badge" data-word="consumer group" title="Without a group, a consumer assigns its own partitions and commits no offsets">{ "without a group" }</span> }
                if !careful.is_empty() { <span class="badge line" data-word="transaction">{ format!("{}: read_committed", careful.join(", ")) }</span> }
                <span class="end micro" style="padding-right:6px;gap:10px">
                    if let Some(first) = props.consumers.first() { <Another like={first.id} /> }
                    <span>{ format!("{read} read") }</span><b style="color:var(--ink)" data-word="lag">{ format!("lag {total}") }</b></span></header>
            if let (true, Some(bootstrap)) = (props.consumers.is_empty(), &props.bootstrap) {
                <p class="mid" style="padding:10px 12px">{ "Any Kafka client may read and write here. Bootstrap servers:" }</p>
                <p class="mono" style="padding:0 12px">{ bootstrap }</p>
            } else {
            <table style={format!("margin:2px 12px 0;width:{}px", props.width - 26.0)}>
                <thead><tr style="height:18px"><td></td><th class="n">{ "read" }</th><td></td><th class="n" data-word="position">{ "position" }</th><th class="n" data-word="high watermark">{ "last HW" }</th><th style="padding-left:14px">{ "unread" }</th><th class="n" data-word="lag">{ "lag" }</th></tr></thead>
                <tbody>{ for props.consumers.iter().map(rows) }</tbody>
            </table>
            }
        </section>
    }
}

#[derive(Properties, PartialEq)]
struct AnotherProps {
    like: NodeId,
}

/// The "Add a consumer" button. The new consumer reads the same partitions as the existing consumer whose id is
/// `props.like`. The button is hidden in lessons, because a lesson has a fixed set of consumers. It is also hidden on a
/// real cluster, where users start their own consumers.
#[component]
fn Another(props: &AnotherProps) -> Html {
    let lab = use_lab();
    if lab.is_live() || lab.lesson().is_some() {
        return Html::default();
    }
    let like = props.like;
    let onclick = Callback::from(move |_: MouseEvent| lab.act_or_notify(&Action::AnotherConsumer { like }));
    html! {
        <button class="act" {onclick} aria-label="Add a consumer" title="Start another consumer of the same partitions"><Icon name="plus" class="s" /></button>
    }
}

fn rows(consumer: &ConsumerView) -> Html {
    let row = |(i, p): (usize, &PositionView)| {
        html! {
            <tr key={p.name.to_string()}>
                <td style="width:52px">if i == 0 { <span class="who"><Icon name="consumer" />{ &consumer.name }{ slow_button(consumer) }
                    if consumer.process == ProcessState::Down { <ProcessButtons node={consumer.id} kind="consumer" process={consumer.process} /> }</span> }</td>
                <td class="n">if i == 0 { { consumer.read } }</td>
                <td style="padding-left:10px;white-space:nowrap">{ p.name.to_string() }</td>
                <td class="n" data-word="position">{ p.position }</td>
                <td class="n" data-word="high watermark">{ if p.high_watermark < 0 { "–".to_owned() } else { p.high_watermark.to_string() } }</td>
                <td style="padding-left:14px">{ gauge(&consumer.name, p) }</td>
                <td class="n" data-word="lag"><b>{ if p.high_watermark < 0 { "–".to_owned() } else { lag(p).to_string() } }</b></td>
            </tr>
        }
    };
    consumer.positions.iter().enumerate().take(4).map(row).collect()
}

/// Renders a small gauge of a consumer's lag in one partition. A pin marks the consumer's position, a flag marks the
/// high watermark, and the gap between them is shaded.
fn gauge(name: &str, p: &PositionView) -> Html {
    let lag = lag(p);
    let shown = lag.min(6);
    let (flag, pin) = (108.0, 108.0 - shown as f64 * 16.0);
    let ticks: String = (0..7).map(|i| format!("M{} 8v4.5", 12 + i * 16)).collect();
    html! {
        <svg width="124" height="20" aria-label={format!("{name} lags {lag}")}>
            <path class="thin2" d="M4 12.5H108" fill="none" /><path class="thin2" d={ticks} />
            if lag > 0 { <rect class="lag" x={pin.to_string()} y="6" width={(flag - pin).to_string()} height="6.5" /> }
            <path d={format!("M{pin} 12.5l-3.5-6.4a3.5 3.5 0 1 1 7 0z")} fill="var(--panel)" stroke="var(--ink)" stroke-width="1.25" />
            <path class="pole" d={format!("M{flag} 6v14")} /><path class="hw" d={format!("M{flag} 13.5l-6 2.8l6 2.8z")} />
        </svg>
    }
}
