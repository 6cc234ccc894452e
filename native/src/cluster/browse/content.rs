//! Shows a record within fixed sizes, whatever it holds.

use lab_browse::{
    json,
    records::{self, Content, Format, PREVIEW_BYTES, SchemaRef},
};
use lab_runtime::live::to_hex;
use serde::de::IgnoredAny;

use super::subjects::schema_ref;
use crate::client::records::{Decoded, Decoder, Entry, Part, text_of};

/// The number of top-level fields of a JSON object that are listed, and the size of each name and value.
const FIELDS: (usize, usize) = (12, 80);

/// The amount of a record to show.
#[derive(Clone, Copy)]
pub(super) struct Detail {
    /// The size of the key and of the value.
    bytes: usize,
    /// The number of headers, and the size of each name and value.
    headers: (usize, usize),
    has_hex: bool,
}

impl Detail {
    pub(super) const ROW: Self = Self { bytes: PREVIEW_BYTES, headers: (8, 100), has_hex: false };

    pub(super) fn whole(bytes: usize) -> Self {
        Self { bytes, headers: (500, 4 << 10), has_hex: true }
    }
}

/// Shows `entry`. `expected` holds the latest schemas of the topic's keys and values.
pub(super) fn show(
    entry: &Entry,
    decoder: &Decoder,
    expected: &[Option<SchemaRef>; 2],
    detail: Detail,
) -> records::Record {
    let record = entry.record(decoder);
    let (max_headers, header_bytes) = detail.headers;
    let header = |(name, value): (&[u8], Option<&[u8]>)| {
        let value = value.map(|value| plain(value, Detail { bytes: header_bytes, ..detail }));
        (shorten(name, header_bytes), value.map(|value| Content { fields: Vec::new(), ..value }))
    };
    let corrupt = |why: &str| Content { format: Format::Bytes, problem: Some(why.into()), ..Content::default() };
    records::Record {
        partition: entry.partition,
        offset: entry.offset,
        timestamp: entry.timestamp,
        is_log_append_time: entry.batch.is_log_append_time(),
        state: entry.state,
        key: content(&record.key, expected[0].as_ref(), detail),
        value: record.problem.map(corrupt).or_else(|| content(&record.value, expected[1].as_ref(), detail)),
        headers: record.headers().take(max_headers).map(header).collect(),
        header_count: record.headers().count(),
        producer_id: entry.batch.has_producer_id().then_some(entry.batch.producer_id),
        compression: entry.batch.codec().map_or("unknown", |codec| codec.name()).into(),
    }
}

fn content(part: &Part<'_>, expected: Option<&SchemaRef>, detail: Detail) -> Option<Content> {
    let bytes = part.bytes?;
    let Some(Decoded { schema, message, json, .. }) = part.decoded() else {
        let content = plain(bytes, detail);
        let kind = match content.format {
            Format::Text => "plain text",
            Format::Json => "plain JSON",
            Format::Bytes => "bytes",
        };
        let problem = expected
            .filter(|_| !part.is_foreign())
            .map(|schema| format!("Not {}: {kind}, with no schema ID", schema.format));
        return Some(Content { problem, ..content });
    };
    let schema = schema.map(|(id, format)| {
        let subject = expected.filter(|schema| schema.id == id).and_then(|schema| schema.subject.clone());
        SchemaRef { message: message.clone(), ..schema_ref(id, format, subject) }
    });
    Some(match json {
        Ok(json) => Content { schema, ..text(bytes, json, Format::Json, detail) },
        Err(why) => Content { schema, problem: Some(shorten(why.as_bytes(), 500)), ..plain(bytes, detail) },
    })
}

/// Shows bytes that no schema decodes.
fn plain(bytes: &[u8], detail: Detail) -> Content {
    let Some(stored) = text_of(bytes) else {
        // A row has the same width for digits as for text.
        let shown = &bytes[..bytes.len().min(if detail.has_hex { detail.bytes } else { detail.bytes / 2 })];
        let is_truncated = shown.len() < bytes.len();
        return Content { text: to_hex(shown), is_truncated, ..text(bytes, "", Format::Bytes, detail) };
    };
    let is_json = stored.trim_start().starts_with(['{', '[']) && serde_json::from_str::<IgnoredAny>(stored).is_ok();
    text(bytes, stored, if is_json { Format::Json } else { Format::Text }, detail)
}

fn text(bytes: &[u8], text: &str, format: Format, detail: Detail) -> Content {
    let (max_fields, field_bytes) = FIELDS;
    let field = |(name, value)| (shorten(&json::text(name), field_bytes), shorten(&json::text(value), field_bytes));
    let fields = json::members(text.as_bytes()).take(if format == Format::Json { max_fields } else { 0 });
    Content {
        size: bytes.len(),
        format,
        text: text[..text.floor_char_boundary(detail.bytes)].into(),
        is_truncated: text.len() > detail.bytes,
        hex: if detail.has_hex { to_hex(&bytes[..bytes.len().min(detail.bytes)]) } else { String::new() },
        fields: fields.map(field).collect(),
        schema: None,
        problem: None,
    }
}

fn shorten(bytes: &[u8], max_bytes: usize) -> String {
    // A character has at most four bytes, so the last one that is shown is complete.
    let text = String::from_utf8_lossy(&bytes[..bytes.len().min(max_bytes + 4)]);
    if text.len() <= max_bytes { text.into() } else { format!("{}…", &text[..text.floor_char_boundary(max_bytes)]) }
}
