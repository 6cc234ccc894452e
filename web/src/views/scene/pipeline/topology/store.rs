//! The state stores of one application, with a column for each task.

use lab_core::view::{ApplicationPhase, StoreView};
use yew::prelude::*;

use super::{
    client,
    plan::Client,
    resource::{Panel, Room, chip},
};
use crate::{
    state::model::key::split_window,
    views::{scene::context::Cx, widgets::log::record::Shape},
};

/// The minimum width, in pixels, of a column of key-value entries in a state store's box.
const MIN_COLUMN: f64 = 76.0;
/// The width, in pixels, that a state store entry needs to show its key in full.
const FULL_COLUMN: f64 = 128.0;

pub(super) fn panel(cx: &Cx<'_>, client: &Client<'_>, room: Room) -> Panel {
    let name = &client.consumer.name;
    let stores = if client.phase().is_some() { &client.topology.stores[..] } else { &[] };
    let stream_time = stores.iter().filter_map(|store| store.stream_time).max();
    let entries: usize = stores.iter().map(|store| store.size).sum();
    let summary = match (client.phase(), stream_time) {
        (None, _) if client::has_run(client) => html! { <b class="sc-warning">{ "Lost" }</b> },
        (Some(ApplicationPhase::Restoring), _) => html! { <b class="sc-active">{ "Restoring…" }</b> },
        _ if stores.is_empty() => html! { { "No tasks" } },
        (_, Some(ms)) => {
            html! { <>{ if room.is_slim { "Time " } else { "Stream time " } }<b>{ format!("{} s", seconds(ms)) }</b></> }
        }
        (_, None) => html! { { format!("{entries} {}", if entries == 1 { "entry" } else { "entries" }) } },
    };
    let has_columns = stores.len() <= ((room.width / MIN_COLUMN) as usize).max(1);
    let tasks: Vec<String> = stores.iter().map(|store| store.task.to_string()).collect();
    let column = Room { width: room.width / stores.len().max(1) as f64, ..room };
    let render = |store| task(cx, store, client.topology.window_ms, column, stores.len() > 1);
    Panel {
        part: format!("store:{name}"),
        name: format!("State store of {name}"),
        glyph: "copy",
        title: if room.width < 190.0 { format!("{name} store") } else { format!("State store of {name}") },
        kind: match &tasks[..] {
            [] => "Local state".to_owned(),
            [task] => format!("Task {task}"),
            _ => format!("Tasks {}", tasks.join(", ")),
        },
        summary,
        body: html! { <div class="sc-tasks">if has_columns { { for stores.iter().map(render) } } else { { merged(cx, stores, room) } }</div> },
    }
}

/// Renders the entries of all `stores` in one list, each with its task, for a box that is too narrow for columns.
fn merged(cx: &Cx<'_>, stores: &[StoreView], room: Room) -> Html {
    let size: usize = stores.iter().map(|store| store.size).sum();
    let fitting = if size > room.rows { (room.rows - 1).max(1) } else { size };
    let entries = stores.iter().flat_map(|store| store.entries.iter().map(|entry| (store.task, entry)));
    let entry = |(task, (key, value)): (i32, &(String, String))| {
        html! { <li class="sc-noted">{ chip(cx, key, value).inline(Shape::Row) }<small>{ format!("task {task}") }</small></li> }
    };
    let rows: Vec<Html> = entries.take(fitting).map(entry).collect();
    let more = size.saturating_sub(rows.len());
    html! {
        <ol class="sc-list is-tight">{ for rows }if more > 0 { <li><small>{ format!("+{more} more") }</small></li> }</ol>
    }
}

fn task(cx: &Cx<'_>, store: &StoreView, window_ms: Option<i64>, room: Room, has_heading: bool) -> Html {
    let rows = room.rows.saturating_sub(usize::from(has_heading)).max(1);
    let width = if window_ms.is_some() { FULL_COLUMN + 20.0 } else { MIN_COLUMN };
    let columns = store.entries.len().div_ceil(rows).min((room.width / width) as usize).max(1);
    let fitting = if store.size > rows * columns { (rows * columns - 1).max(1) } else { store.size };
    let entry = |(key, value): &(String, String)| {
        let (name, start) = split_window(key);
        let window = start
            .zip(window_ms)
            .map(|(start, size)| format!("{}–{} s", seconds(start), seconds(start.saturating_add(size))));
        let tile = chip(cx, if window.is_some() { name } else { key }, value).inline(Shape::Row);
        html! { <li key={key.as_str()} class="sc-noted">{ tile }if let Some(window) = window { <small>{ window }</small> }</li> }
    };
    html! {
        <div key={store.task} class={classes!("sc-rows", (room.width / (columns as f64) < width.max(100.0)).then_some("is-tight"))} style={format!("--columns:{columns}")}>
            if has_heading { <small>{ format!("Task {}", store.task) }</small> }
            <ol class="sc-list">
                { for store.entries.iter().take(fitting).map(entry) }
                if store.size > fitting { <li><small>{ format!("+{} more", store.size - fitting.min(store.entries.len())) }</small></li> }
            </ol>
        </div>
    }
}

/// Formats the timestamp `ms`, given in milliseconds, as seconds without trailing zeros, such as `1.5`. A value large
/// enough to be a Unix time is reduced to the seconds since the start of its hour.
fn seconds(ms: i64) -> String {
    const HOUR_MS: i64 = 3_600_000;
    let ms = if ms > 1000 * HOUR_MS { ms % HOUR_MS } else { ms };
    let text = format!("{}{}.{:03}", if ms < 0 { "-" } else { "" }, (ms / 1000).abs(), (ms % 1000).abs());
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}
