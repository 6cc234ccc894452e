//! The formats of exported records: JSON lines, which `produce` reads back, and CSV.

use std::borrow::Cow;

use lab_browse::records::{ExportFormat, State};
use lab_common::printable::printable;
use serde::Serialize;
use serde_json::{Value, json};

use super::{Decoded, Part, Record, text_of};

/// Returns the text before the first record.
pub(crate) fn heading(format: ExportFormat) -> &'static [u8] {
    match format {
        ExportFormat::Csv => b"partition,offset,timestamp,state,key,key_format,value,value_format,headers\r\n",
        ExportFormat::Json | ExportFormat::Raw => b"",
    }
}

/// Returns a record of `topic` in `format`, with its line break.
pub(crate) fn line(format: ExportFormat, topic: &str, record: &Record<'_>) -> Vec<u8> {
    match format {
        ExportFormat::Json => (to_json(&to_object(topic, record)) + "\n").into(),
        ExportFormat::Csv => to_csv(record).into(),
        ExportFormat::Raw => record.value.bytes.unwrap_or_default().into(),
    }
}

/// Serializes `value` as JSON that is safe to print on a terminal. Control characters that JSON allows unescaped are
/// written as `\uXXXX`, which parses to the same value.
pub(crate) fn to_json(value: &impl Serialize) -> String {
    let json = serde_json::to_string(value).expect("plain data");
    let is_safe = |text: &str| matches!(printable(text), Cow::Borrowed(_));
    if is_safe(&json) {
        return json;
    }
    let mut escaped = String::with_capacity(json.len() + 8);
    for c in json.chars() {
        match is_safe(c.encode_utf8(&mut [0; 4])) {
            true => escaped.push(c),
            false => escaped += &format!("\\u{:04x}", c as u32),
        }
    }
    escaped
}

/// Bytes that the text of a key, value or header does not give back exactly are also written in hexadecimal.
fn to_object(topic: &str, record: &Record<'_>) -> Value {
    let mut object = json!({
        "topic": topic, "partition": record.partition, "offset": record.offset, "timestamp": record.timestamp,
        "leader_epoch": record.leader_epoch, "headers": headers(record),
    });
    for (name, part) in [("key", &record.key), ("value", &record.value)] {
        let text = part.shown().map(String::from_utf8_lossy);
        if let Some(bytes) = part.bytes.filter(|bytes| Some(*bytes) != text.as_deref().map(str::as_bytes)) {
            object[format!("{name}_hex")] = hex::encode(bytes).into();
        }
        match part.decoded() {
            Some(Decoded { text: Ok(_), format: Some(format), .. }) => {
                object[format!("{name}_format")] = json!(format.name)
            }
            Some(Decoded { text: Ok(_), schema, .. }) => {
                object[format!("{name}_schema_id")] = json!(schema.map(|(id, _)| id));
            }
            Some(Decoded { text: Err(why), .. }) => object[format!("{name}_error")] = json!(why),
            None => {}
        }
        object[name] = text.map(Cow::into_owned).into();
    }
    if record.state != State::Plain {
        object["state"] = record.state.name().into();
    }
    if let Some(letter) = record.dead_letter() {
        object["cause"] = letter.cause.into();
        object["original"] = json!({ "topic": letter.topic, "partition": letter.partition, "offset": letter.offset });
    }
    if let Some(problem) = record.problem {
        object["value_error"] = problem.into();
    }
    object
}

fn headers(record: &Record<'_>) -> Vec<Value> {
    let header = |(name, value): (&[u8], Option<&[u8]>)| {
        let (name, text) = (String::from_utf8_lossy(name), value.map(String::from_utf8_lossy));
        match value.filter(|value| str::from_utf8(value).is_err()) {
            Some(bytes) => json!([name, text, hex::encode(bytes)]),
            None => json!([name, text]),
        }
    };
    record.headers().map(header).collect()
}

fn to_csv(record: &Record<'_>) -> String {
    let cells = |part: &Part<'_>| match (part.bytes, part.decoded(), part.bytes.and_then(text_of)) {
        (None, ..) => ",null".to_owned(),
        (_, Some(Decoded { text: Ok(text), .. }), _) => csv_text(text) + ",decoded",
        (.., Some(text)) => csv_text(text) + ",text",
        (Some(bytes), ..) => format!("0x{},hex", hex::encode(bytes)),
    };
    let Record { partition, offset, timestamp, state, .. } = record;
    let (key, value, headers) = (cells(&record.key), cells(&record.value), csv_text(&to_json(&headers(record))));
    format!("{partition},{offset},{timestamp},{},{key},{value},{headers}\r\n", state.name())
}

/// Quotes a cell (RFC 4180). Text that a spreadsheet would run as a formula gets a leading apostrophe, and so does text
/// that starts with one, which keeps the change reversible.
fn csv_text(text: &str) -> String {
    let starts_with_digit = |digits: &str| digits.starts_with(|first: char| first.is_ascii_digit());
    let is_negative_number = text.strip_prefix('-').is_some_and(starts_with_digit) && text.parse::<f64>().is_ok();
    let is_formula = !is_negative_number && text.trim_start().starts_with(['=', '+', '-', '@', '＝', '＋', '－', '＠']);
    let guard = if is_formula || text.starts_with(['\'', '\t', '\r', '\n']) { "'" } else { "" };
    format!("\"{guard}{}\"", text.replace('"', "\"\""))
}
