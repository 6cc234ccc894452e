//! The state stores of one application, with a column for each task.

use lab_runtime::view::{ApplicationPhase, StoreView};
use yew::prelude::*;

use super::{
    client,
    plan::Client,
    resource::{Panel, Room, chip},
};
use crate::{
    state::model::{application, key::split_window},
    views::{scene::context::Cx, widgets::log::record::Shape},
};

/// The minimum width, in pixels, of a column of key-value entries in a state store's box.
const MIN_COLUMN: f64 = 76.0;
/// The width, in pixels, that a state store entry needs to show its key in full.
const FULL_COLUMN: f64 = 128.0;

/// One task's store. Only a streams group (KIP-1071) has standby tasks, so only there is a task's `role` shown.
struct Column<'a> {
    id: String,
    /// The label, and the part by which a lesson highlights it.
    role: Option<(&'static str, &'static str)>,
    store: &'a StoreView,
}

fn columns<'a>(client: &'a Client<'_>, stores: &'a [StoreView]) -> Vec<Column<'a>> {
    let Some(streams) = client.application.and_then(|it| it.streams.as_ref()).filter(|_| client.phase().is_some())
    else {
        return stores.iter().map(|store| Column { id: store.task.to_string(), role: None, store }).collect();
    };
    let active = stores.iter().map(|store| {
        // After a repartition, the last subtopology has the store.
        let task = streams.tasks.iter().rfind(|it| !it.is_standby && it.id.ends_with(&format!("_{}", store.task)));
        Column {
            id: task.map_or_else(|| store.task.to_string(), |it| it.id.clone()),
            role: Some(("Active", "tasks")),
            store,
        }
    });
    let standby = streams.tasks.iter().filter_map(|task| {
        Some(Column { id: task.id.clone(), role: Some(("Standby", "standby")), store: task.replica.as_ref()? })
    });
    active.chain(standby).collect()
}

pub(super) fn panel(cx: &Cx<'_>, client: &Client<'_>, room: Room) -> Panel {
    let name = &client.consumer.name;
    let stores = if client.phase().is_some() { &client.topology.stores[..] } else { &[] };
    let stream_time = stores.iter().filter_map(|store| store.stream_time).max();
    let entries: usize = stores.iter().map(|store| store.size).sum();
    let summary = match (client.phase(), stream_time) {
        (None, _) if client::has_run(client) => html! { <b class="sc-warning">{ "Lost" }</b> },
        (Some(ApplicationPhase::Restoring), _) => html! { <b class="sc-active">{ "Restoring…" }</b> },
        _ if stores.is_empty() => {
            html! { { if application::standby_tasks(client.application) > 0 { "Only standby" } else { "No tasks" } } }
        }
        (_, Some(ms)) => {
            html! { <>{ if room.is_slim { "Time " } else { "Stream time " } }<b>{ format!("{} s", seconds(ms)) }</b></> }
        }
        (_, None) => html! { { format!("{entries} {}", if entries == 1 { "entry" } else { "entries" }) } },
    };
    let columns = columns(client, stores);
    let has_columns = columns.len() <= ((room.width / MIN_COLUMN) as usize).max(1);
    let tasks: Vec<&str> = columns.iter().map(|column| column.id.as_str()).collect();
    let each = Room { width: room.width / columns.len().max(1) as f64, ..room };
    let render =
        |it: &Column<'_>| task(cx, it, client.topology.window_ms, each, columns.len() > 1 || it.role.is_some());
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
        body: html! { <div class="sc-tasks">if has_columns { { for columns.iter().map(render) } } else { { merged(cx, &columns, room) } }</div> },
    }
}

/// Renders the entries of all `columns` in one list, each with its task, for a box that is too narrow for columns.
fn merged(cx: &Cx<'_>, columns: &[Column<'_>], room: Room) -> Html {
    let size: usize = columns.iter().map(|column| column.store.size).sum();
    let fitting = if size > room.rows { (room.rows - 1).max(1) } else { size };
    let entries = columns.iter().flat_map(|column| column.store.entries.iter().map(move |entry| (column, entry)));
    let entry = |(column, (key, value)): (&Column<'_>, &(String, String))| {
        let note = column.role.map_or_else(|| format!("task {}", column.id), |(role, _)| role.to_lowercase());
        html! { <li class={classes!("sc-noted", column.role.map(|(_, part)| format!("is-{part}")))}>{ chip(cx, key, value).inline(Shape::Row) }<small>{ note }</small></li> }
    };
    let rows: Vec<Html> = entries.take(fitting).map(entry).collect();
    let more = size.saturating_sub(rows.len());
    html! {
        <ol class="sc-list is-tight">{ for rows }if more > 0 { <li><small>{ format!("+{more} more") }</small></li> }</ol>
    }
}

fn task(cx: &Cx<'_>, column: &Column<'_>, window_ms: Option<i64>, room: Room, has_heading: bool) -> Html {
    let (store, (role, part)) = (column.store, column.role.unzip());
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
        <div key={column.id.clone()} data-part={part} class={classes!("sc-rows", part.map(|part| format!("is-{part}")), part.and_then(|part| cx.lit(part)), (room.width / (columns as f64) < width.max(100.0)).then_some("is-tight"))} style={format!("--columns:{columns}")}>
            if has_heading { <small>{ format!("{} {}", role.unwrap_or("Task"), column.id) }</small> }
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
