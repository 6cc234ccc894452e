//! A share group's partitions on its card: the start offset, the state of each record from there on, and the lag.

use yew::prelude::*;

use crate::{base::icon::Glyph, state::model::share::SharePartition, views::widgets::group::count};

/// The height in pixels of one partition's line.
pub(super) const LINE: f64 = 24.0;
const MAX_CELLS: i64 = 7;

pub(super) fn line(partition: &SharePartition) -> Html {
    let start = partition.start_offset.unwrap_or(partition.high_watermark);
    let end = partition.high_watermark.min(start + MAX_CELLS);
    let cell = |offset: i64| match partition.at(offset) {
        None if !partition.is_from_leader => html! { <i key={offset} title={format!("Offset {offset}")}></i> },
        None => html! { <i key={offset} title={format!("Offset {offset}: available, not delivered yet")}></i> },
        Some(delivery) => html! {
            <i key={offset} class={delivery.state.name()} title={format!("Offset {offset}: {}", delivery.text())}>
                if let Some(name) = delivery.glyph() { <Glyph {name} /> }{ delivery.initial() }
                if delivery.count > 1 { <small>{ delivery.count }</small> }
            </i>
        },
    };
    html! {
        <div key={partition.name.to_string()} class="deliveries" role="img" aria-label={format!("{}: {}", partition.name, partition.description())}>
            <span class="of">{ partition.name.to_string() }</span>
            <span data-word="start offset">{ format!("start {}", count(partition.start_offset)) }</span>
            <span class="states">{ for (start..end).map(cell) }if partition.high_watermark > end { { format!("+{}", partition.high_watermark - end) } }</span>
            <b data-word="lag">{ format!("lag {}", count(partition.lag)) }</b>
        </div>
    }
}
