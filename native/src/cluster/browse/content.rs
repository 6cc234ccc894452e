//! Shows a record within fixed sizes, whatever it holds.

use lab_browse::{
    dead_letter::DeadLetter,
    json,
    records::{self, Content, Format, PREVIEW_BYTES, SchemaRef},
};
use serde::de::IgnoredAny;

use super::subjects::schema_ref;
use crate::client::records::{Decoded, Decoder, Entry, Part, Record, text_of};

/// The number of top-level fields of a JSON object that are listed, and the size of each name and value.
const FIELDS: (usize, usize) = (12, 80);
/// The size of a stack trace, whose end has the cause. Brokers accept no larger record by default.
const MAX_TRACE_BYTES: usize = 1 << 20;

/// The amount of a record to show.
#[derive(Clone, Copy)]
pub(super) struct Detail {
    /// The size of the key and of the value.
    bytes: usize,
    /// The number of headers, and the size that each name and value may have in any case.
    headers: (usize, usize),
    /// The size that the longer values of headers share, such as a stack trace.
    long_header_bytes: usize,
    has_hex: bool,
}

impl Detail {
    pub(super) const ROW: Self = Self { bytes: PREVIEW_BYTES, headers: (8, 100), long_header_bytes: 0, has_hex: false };

    pub(super) fn whole(bytes: usize) -> Self {
        Self { bytes, headers: (500, 4 << 10), long_header_bytes: bytes, has_hex: true }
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
    let dead_letter = record.dead_letter().map(|letter| DeadLetter {
        consumer: letter.consumer.map(|name| shorten(name.as_bytes(), PREVIEW_BYTES)),
        cause: shorten(letter.cause.as_bytes(), detail.bytes),
        stack_trace: if detail.has_hex {
            shorten(letter.stack_trace.as_bytes(), MAX_TRACE_BYTES)
        } else {
            String::new()
        },
        ..letter
    });
    let corrupt = |why: &str| Content { format: Format::Bytes, problem: Some(why.into()), ..Content::default() };
    records::Record {
        partition: entry.partition,
        offset: entry.offset,
        timestamp: entry.timestamp,
        is_log_append_time: entry.batch.is_log_append_time(),
        state: entry.state,
        key: content(&record.key, expected[0].as_ref(), detail),
        value: record.problem.map(corrupt).or_else(|| content(&record.value, expected[1].as_ref(), detail)),
        headers: headers(&record, detail),
        header_count: record.headers().count(),
        producer_id: entry.batch.has_producer_id().then_some(entry.batch.producer_id),
        compression: entry.batch.codec().map_or("unknown", |codec| codec.name()).into(),
        dead_letter,
    }
}

fn headers(record: &Record<'_>, detail: Detail) -> Vec<(String, Option<Content>)> {
    let (max_headers, min_bytes) = detail.headers;
    let mut shared_bytes = detail.long_header_bytes;
    let mut headers = Vec::new();
    for (name, value) in record.headers().take(max_headers) {
        let size = value.map_or(0, <[u8]>::len);
        let bytes = size.min(shared_bytes.max(min_bytes));
        if size > min_bytes {
            shared_bytes = shared_bytes.saturating_sub(bytes);
        }
        let detail = Detail { bytes: bytes.max(min_bytes), ..detail };
        headers.push((
            shorten(name, min_bytes),
            value.map(|value| Content { fields: Vec::new(), ..plain(value, detail) }),
        ));
    }
    headers
}

fn content(part: &Part<'_>, expected: Option<&SchemaRef>, detail: Detail) -> Option<Content> {
    let bytes = part.bytes?;
    let Some(Decoded { schema, message, format, text: decoded, .. }) = part.decoded() else {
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
    Some(match (decoded, format) {
        (Ok(_), Some(chosen)) if chosen.shape == Format::Bytes => binary(bytes, detail),
        (Ok(decoded), Some(chosen)) => {
            let decoded_as = (decoded.as_bytes() != bytes).then(|| chosen.label.clone());
            Content { decoded_as, ..text(bytes, decoded, chosen.shape, detail) }
        }
        (Ok(json), None) => Content { schema, ..text(bytes, json, Format::Json, detail) },
        (Err(why), _) => Content { schema, problem: Some(shorten(why.as_bytes(), 500)), ..plain(bytes, detail) },
    })
}

/// Shows bytes that no schema decodes.
fn plain(bytes: &[u8], detail: Detail) -> Content {
    let Some(stored) = text_of(bytes) else { return binary(bytes, detail) };
    let is_json = stored.trim_start().starts_with(['{', '[']) && serde_json::from_str::<IgnoredAny>(stored).is_ok();
    text(bytes, stored, if is_json { Format::Json } else { Format::Text }, detail)
}

fn binary(bytes: &[u8], detail: Detail) -> Content {
    // A row has the same width for digits as for text.
    let shown = &bytes[..bytes.len().min(if detail.has_hex { detail.bytes } else { detail.bytes / 2 })];
    Content {
        text: hex::encode(shown),
        is_truncated: shown.len() < bytes.len(),
        ..text(bytes, "", Format::Bytes, detail)
    }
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
        hex: if detail.has_hex { hex::encode(&bytes[..bytes.len().min(detail.bytes)]) } else { String::new() },
        fields: fields.map(field).collect(),
        schema: None,
        decoded_as: None,
        problem: None,
    }
}

fn shorten(bytes: &[u8], max_bytes: usize) -> String {
    // A character has at most four bytes, so the last one that is shown is complete.
    let text = String::from_utf8_lossy(&bytes[..bytes.len().min(max_bytes + 4)]);
    if text.len() <= max_bytes { text.into() } else { format!("{}…", &text[..text.floor_char_boundary(max_bytes)]) }
}
