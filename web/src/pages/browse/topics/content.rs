//! The views of a record's key or value: decoded, JSON, text, bytes and its schema.

use lab_browse::{
    json::pretty,
    records::{Content, Format, GetSchemaText, SchemaRef},
};
use yew::prelude::*;

use crate::{
    base::{handlers::edit, route::subject_address},
    pages::browse::widgets::{Tone, choice, code, flag, loading, problem, quiet_button},
    state::browse::{
        content::{dump, spaced},
        format::{excerpt, prefix, size},
        hooks::use_poll,
    },
    views::widgets::command::use_copy_button,
};

/// The number of bytes that the view of bytes shows.
const MAX_DUMPED_BYTES: usize = 64 << 10;
/// The length of Confluent's magic byte and schema ID.
const PREFIX_BYTES: usize = 5;

#[derive(Properties, PartialEq)]
pub(super) struct ContentProps {
    pub name: &'static str,
    pub content: Content,
    pub on_formats: Callback<MouseEvent>,
}

#[component]
pub(super) fn ContentView(ContentProps { name, content, on_formats }: &ContentProps) -> Html {
    let views: &[&str] = match (&content.schema, content.format) {
        (Some(_), Format::Json) => &["Decoded", "Bytes", "Schema"],
        (Some(_), _) => &["Bytes", "Text", "Schema"],
        (None, _) if content.decoded_as.is_some() => &["Decoded", "Bytes"],
        (None, Format::Json) => &["JSON", "Text", "Bytes"],
        (None, Format::Text) => &["Text", "Bytes"],
        (None, Format::Bytes) => &["Bytes", "Text"],
    };
    let chosen = use_state(|| 0_usize);
    let index = (*chosen).min(views.len() - 1);
    let bytes = hex::decode(prefix(&content.hex, 2 * MAX_DUMPED_BYTES)).unwrap_or_default();
    let body = match (views[index], &content.schema) {
        ("Schema", Some(schema)) => html! { <SchemaText id={schema.id} /> },
        ("Decoded", _) if content.format == Format::Text => code(&content.text, false),
        ("Decoded" | "JSON", _) => code(&pretty(&content.text), true),
        ("Text", _) if content.format == Format::Bytes => code(&String::from_utf8_lossy(&bytes), false),
        ("Text", _) => code(&content.text, false),
        _ => code(&dump(&bytes), false),
    };
    let has_bytes = views[index] == "Bytes" || views[index] == "Text" && content.format == Format::Bytes;
    let note = match () {
        () if has_bytes && bytes.len() < content.size => format!("The first {} of ", size(bytes.len() as i64)),
        () if content.is_truncated && views[index] != "Schema" => "The beginning of ".into(),
        () => String::new(),
    } + &size(content.size as i64);
    let encoding = match &content.decoded_as {
        Some(format) => format!(", decoded as {}", excerpt(format, 60)),
        None if content.format == Format::Bytes => ", not text".into(),
        None => String::new(),
    };
    let label =
        format!("Copy the {}{}", name.to_lowercase(), if content.format == Format::Bytes { " as hex" } else { "" });
    let (copy, copied) = use_copy_button(&content.text.clone().into(), &label.into(), "copy");
    html! {
        <>
            <div class="ui-label"><h3>{ *name }</h3>{ choice("br-tabs", name, views, index, &edit(&chosen, |it, to| *it = to)) }</div>
            if let Some(problem) = &content.problem { <p class="br-note br-cause">{ flag(Tone::Warn, "alert", &excerpt(problem, 1000)) }</p> }
            if let Some(schema) = &content.schema { { wire_format(schema, &bytes, content.size) } }
            { body }
            <div class="br-line br-size">
                <p class="br-note">{ note }{ encoding }</p>
                if content.format == Format::Bytes && content.schema.is_none() { { quiet_button("schema", "Choose a format", on_formats.clone()) } }
                if !content.is_truncated { { copy } }
            </div>
            { copied }
        </>
    }
}

pub(super) fn schema_name(schema: &SchemaRef) -> String {
    match &schema.subject {
        Some((subject, version)) => format!("{} v{version}", excerpt(subject, 60)),
        None => format!("schema {}", schema.id),
    }
}

/// Shows how the first bytes name the schema.
fn wire_format(schema: &SchemaRef, bytes: &[u8], length: usize) -> Html {
    let Some((head, rest)) = bytes.split_at_checked(PREFIX_BYTES) else { return Html::default() };
    let start = spaced(&rest[..rest.len().min(3)]) + if rest.len() > 3 { " …" } else { "" };
    html! {
        <div class="br-wire">
            <span><code>{ spaced(&head[..1]) }</code>{ "Magic" }</span>
            <div>
                <code>{ spaced(&head[1..]) }</code>{ format!("Schema {}", schema.id) }
                if let Some((subject, version)) = &schema.subject {
                    { ": " }<a href={subject_address(subject, Some(*version))}>{ schema_name(schema) }</a>
                }
            </div>
            <span><code>{ start }</code>{ format!("{}, {}", schema.format, size((length - PREFIX_BYTES) as i64)) }</span>
        </div>
    }
}

#[derive(Properties, PartialEq)]
struct SchemaProps {
    id: i32,
}

#[component]
fn SchemaText(props: &SchemaProps) -> Html {
    let polled = use_poll(Some(GetSchemaText { id: props.id }), 0);
    match (&polled.data, &polled.problem) {
        (Some(text), _) if text.starts_with(['{', '[']) => code(&pretty(text), true),
        (Some(text), _) => code(text, false),
        (None, None) => loading("the schema"),
        (None, failure) => problem(failure.as_ref()),
    }
}
