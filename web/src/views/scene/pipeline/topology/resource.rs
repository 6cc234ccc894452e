//! The boxes of the systems outside Kafka: database tables, queues and the schema registry.

use lab_runtime::view::{ExternalView, MessageView, ProcessState, QueueView, Row, SchemaView, TableView};
use yew::prelude::*;

use super::{
    detail,
    layout::BUTTONS,
    plan::{Plan, Resource},
    store,
};
use crate::{
    state::model::health::count,
    views::{
        scene::{
            canvas::{Canvas, Card},
            context::Cx,
            controls, widgets,
        },
        widgets::{
            geometry::Rect,
            log::record::{Chip, Shape},
        },
    },
};

/// The width, in pixels, below which the box of a table, queue, state store or schema registry uses short labels.
const SLIM_BELOW: f64 = 170.0;

/// The contents of the box that shows a database table, a queue, a state store or the schema registry.
pub(super) struct Panel {
    /// The identifier by which lessons refer to this box in order to highlight it, such as `table:invoices`.
    pub part: String,
    /// The box's name for screen readers, such as "Table invoices".
    pub name: String,
    pub glyph: &'static str,
    pub title: String,
    /// The subtitle that describes the resource, such as "Model of a RabbitMQ queue".
    pub kind: String,
    pub summary: Html,
    pub body: Html,
}

/// The space available inside a box for listing its contents, such as a database table's rows or a queue's messages.
#[derive(Clone, Copy)]
pub(super) struct Room {
    pub rows: usize,
    pub width: f64,
    pub is_slim: bool,
}

impl Room {
    pub(super) fn shape(self) -> Shape {
        if self.width >= 128.0 { Shape::Row } else { Shape::ShortRow }
    }
}

/// Draws `plan.resources[index]`, such as a database table or a queue, in the box `card`. Buttons that act on a whole
/// external system, such as Kill for the database, appear only on that system's first resource.
pub(super) fn draw(cx: &Cx<'_>, canvas: &mut Canvas, plan: &Plan<'_>, index: usize, card: Rect) {
    let (resource, is_slim) = (&plan.resources[index], card.w < SLIM_BELOW);
    let (header, row) = cx.pick((104.0, 32.0), (if detail::is_crowded(cx) { 61.0 + BUTTONS } else { 61.0 }, 22.0));
    let room = Room { rows: ((card.h - header) / row).max(1.0) as usize, width: card.w - cx.pick(24.0, 8.0), is_slim };
    let system = cx.view.externals.iter().find(|it| Some(it.kind) == resource.system());
    let panel = match resource {
        Resource::Store(client) => Some(store::panel(cx, &plan.clients[*client], room)),
        Resource::Table(name) => {
            system.and_then(|it| it.tables.iter().find(|it| it.name == *name)).map(|it| table(cx, it, room))
        }
        Resource::Queue(name) => {
            system.and_then(|it| it.queues.iter().find(|it| it.name == *name)).map(|it| queue(cx, it, room))
        }
        Resource::Registry => system.map(|it| registry(it, room)),
    };
    let Some(Panel { part, name, glyph, title, kind, summary, body }) = panel else { return };
    let state = system.and_then(|system| match system.process {
        ProcessState::Down => Some("Down"),
        ProcessState::Paused => Some("Paused"),
        ProcessState::Alive | ProcessState::Stopping => None,
    });
    let owner = system.filter(|_| plan.resources[..index].iter().all(|other| other.system() != resource.system()));
    let content = html! {
        <>
            { widgets::title(glyph, title, Html::default()) }
            if let Some(state) = state { <small class="sc-warning">{ state }</small> } else { <small title={kind.clone()}>{ kind }</small> }
            <small>{ summary }</small>
            { body }
            if let Some(system) = owner { { controls::process(cx, system.id, system.kind.name(), system.process) } }
        </>
    };
    let class = classes!(
        "sc-card",
        "sc-resource",
        matches!(resource, Resource::Table(_)).then_some("is-table"),
        is_slim.then_some("is-slim"),
        system.and_then(|system| widgets::process_class(system.process)),
        system.and_then(|_| cx.lit("external")),
    );
    let card = Card::new(part, card, class).named(name, state.unwrap_or_default());
    canvas.card(cx, Card { node: system.map(|system| system.id), ..card }, content);
}

/// Returns a record-style tile (a small box with key and value) for a table row, a queue message or a state store
/// entry. An empty `key` means that there is no key.
pub(super) fn chip(cx: &Cx<'_>, key: &str, value: &str) -> Chip {
    cx.styled(Chip::new(Some(key).filter(|key| !key.is_empty()), Some(value)))
}

fn table(cx: &Cx<'_>, table: &TableView, room: Room) -> Panel {
    let row = |(index, row): (usize, &Row)| {
        let is_repeat = table.duplicates > 0 && table.tail[..index].iter().any(|earlier| earlier.id == row.id);
        let chip = Chip { tag: is_repeat.then_some("twice"), ..chip(cx, &row.key, &row.value) };
        html! { <li key={table.rows.saturating_sub(table.tail.len()) + index}>{ chip.inline(room.shape()) }</li> }
    };
    let rows = table.tail.iter().enumerate().skip(table.tail.len().saturating_sub(room.rows));
    let duplicates = (table.duplicates > 0).then(|| count(table.duplicates, "duplicate"));
    let error = duplicates.or((table.rejected > 0).then(|| format!("{} rejected", table.rejected)));
    let kind = match (table.unique.as_str(), room.is_slim) {
        ("off", true) => "Table (model)".to_owned(),
        ("off", false) => "Database table (model)".to_owned(),
        (column, true) => format!("Unique {column}"),
        (column, false) => format!("Table (model), unique {column}"),
    };
    let summary = html! {
        <>
            if !room.is_slim || error.is_none() { { count(table.rows, "row") } }
            if let Some(error) = error { if !room.is_slim { { ", " } }<b class="sc-warning">{ error }</b> }
        </>
    };
    Panel {
        part: format!("table:{}", table.name),
        name: format!("Table {}", table.name),
        glyph: "external",
        title: table.name.clone(),
        kind,
        summary,
        body: html! { <ol class="sc-list">{ for rows.map(row) }</ol> },
    }
}

fn queue(cx: &Cx<'_>, queue: &QueueView, room: Room) -> Panel {
    let message = |message: &MessageView| {
        let is_redelivered = message.deliveries > u32::from(message.holder.is_some());
        let chip = Chip { tag: is_redelivered.then_some("again"), ..chip(cx, &message.key, &message.value) };
        let state = match &message.holder {
            Some(holder) if room.width < 220.0 => holder.clone(),
            Some(holder) => format!("unacked, {holder}"),
            None => "ready".to_owned(),
        };
        let class = message.holder.is_some().then_some("sc-active");
        html! { <li key={message.number} class="sc-noted">{ chip.inline(Shape::ShortRow) }<small {class}>{ state }</small></li> }
    };
    let acked = if room.width >= 200.0 { format!(", {} acked", queue.acked) } else { String::new() };
    Panel {
        part: format!("queue:{}", queue.name),
        name: format!("Queue {}", queue.name),
        glyph: "menu",
        title: queue.name.clone(),
        kind: if room.width < 200.0 { "Queue (model)" } else { "Model of a RabbitMQ queue" }.to_owned(),
        summary: html! { { format!("{} ready, {} unacked{acked}", queue.ready, queue.unacked) } },
        body: html! { <ol class="sc-list">{ for queue.messages.iter().take(room.rows).map(message) }</ol> },
    }
}

fn registry(registry: &ExternalView, room: Room) -> Panel {
    let schemas = &registry.schemas;
    let has_one_subject = schemas.iter().all(|schema| schema.subject == schemas[0].subject);
    let version = |schema: &SchemaView| {
        let subject = if has_one_subject { "" } else { &schema.subject };
        html! {
            <li key={format!("{} {}", schema.subject, schema.version)} class="sc-schema" title={schema.fields.clone()}>
                <b>{ format!("{subject} v{}, id {}", schema.version, schema.id) }</b>{ " " }{ &schema.fields }
            </li>
        }
    };
    // A version takes up to three lines of text.
    let shown = schemas.iter().skip(schemas.len().saturating_sub((room.rows * 2 / 3).max(2)));
    let subject = schemas.first().filter(|_| has_one_subject && !room.is_slim);
    Panel {
        part: "registry".to_owned(),
        name: "Schema registry".to_owned(),
        glyph: "book",
        title: if room.width < 170.0 { "Registry" } else { "Schema registry" }.to_owned(),
        kind: subject.map_or_else(|| "Model".to_owned(), |schema| format!("Model, subject {}", schema.subject)),
        summary: html! { <>if room.width >= 190.0 { { "Compatibility: " } }<b>{ registry.compatibility.to_uppercase() }</b></> },
        body: html! { <ol class="sc-list">{ for shown.map(version) }</ol> },
    }
}
