//! The formats of exported records: JSON lines, which `produce` reads back, and CSV.

use std::borrow::Cow;

use bytes::Bytes;
use lab_browse::{
    formats::DataFormat,
    json,
    records::{ExportFormat, State},
};
use lab_client::client::Record as NewRecord;
use lab_common::printable::printable;
use lab_runtime::live::to_hex;
use serde::{
    Serialize,
    de::{DeserializeOwned, IgnoredAny},
};
use serde_json::{Value, json};

use super::{Codec, Decoded, Encoder, Part, Record, bytes_of_hex, text_of};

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
            object[format!("{name}_hex")] = to_hex(bytes).into();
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
    if let Some(problem) = record.problem {
        object["value_error"] = problem.into();
    }
    object
}

fn headers(record: &Record<'_>) -> Vec<Value> {
    let header = |(name, value): (&[u8], Option<&[u8]>)| {
        let (name, text) = (String::from_utf8_lossy(name), value.map(String::from_utf8_lossy));
        match value.filter(|value| str::from_utf8(value).is_err()) {
            Some(bytes) => json!([name, text, to_hex(bytes)]),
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
        (Some(bytes), ..) => format!("0x{},hex", to_hex(bytes)),
    };
    let Record { partition, offset, timestamp, state, .. } = record;
    let (key, value, headers) = (cells(&record.key), cells(&record.value), csv_text(&to_json(&headers(record))));
    format!("{partition},{offset},{timestamp},{},{key},{value},{headers}\r\n", state.name())
}

/// Quotes a cell (RFC 4180). Text that a spreadsheet would run as a formula gets a leading apostrophe, and so does text
/// that starts with one, which keeps the change reversible.
fn csv_text(text: &str) -> String {
    let is_formula = text.trim_start().starts_with(['=', '+', '-', '@', '＝', '＋', '－', '＠']);
    let guard = if is_formula || text.starts_with(['\'', '\t', '\r', '\n']) { "'" } else { "" };
    format!("\"{guard}{}\"", text.replace('"', "\"\""))
}

/// The fields of a JSON line that `produce` accepts, but does not use.
const UNUSED: [&str; 5] = ["topic", "offset", "leader_epoch", "key_error", "value_error"];

/// The formats whose decoded text may be sent as it is. For `registry`, that turns a record into plain JSON.
const STORED_AS_TEXT: [&str; 4] = ["text", "json", "uuid", "registry"];

/// Parses a JSON line to a record without a topic. Returns `None` for a marker, and for a record whose transaction is
/// not known to be committed. A key or value that has an encoder is encoded from its text, which can add `notes`.
/// With `prefers_hex`, a text is ignored if its hexadecimal field is present.
pub(crate) fn parse(
    line: &[u8],
    encoders: &[Option<Encoder>; 2],
    prefers_hex: bool,
    notes: &mut Vec<String>,
) -> Result<Option<NewRecord>, String> {
    serde_json::from_slice::<IgnoredAny>(line).map_err(|error| format!("invalid JSON: {error}"))?;
    let (mut record, mut is_data) = (NewRecord::default(), true);
    let mut parts = [Given::default(), Given::default()];
    for (name, value) in json::members(line) {
        let name = json::text(name);
        let name = String::from_utf8_lossy(&name);
        let part = &mut parts[usize::from(name.starts_with("value"))];
        match &*name {
            // Any other JSON value stands for its own text.
            "key" | "value" if value != b"null" && !value.starts_with(b"\"") => part.text = Some(Some(value.to_vec())),
            "key" | "value" => part.text = Some(field::<Option<String>>(&name, value)?.map(Vec::from)),
            "key_hex" | "value_hex" => part.exact = Some(hex(&name, &field::<String>(&name, value)?)?),
            "key_format" | "value_format" => part.format = Some(field::<String>(&name, value)?),
            "key_schema_id" | "value_schema_id" => part.format = Some(DataFormat::Registry.name().into()),
            "partition" => {
                record.partition = field::<Option<u32>>(&name, value)?.map(|it| it.min(i32::MAX as u32) as i32)
            }
            "timestamp" => record.timestamp = field::<Option<i64>>(&name, value)?.filter(|time| *time >= 0),
            "headers" => record.headers = parse_headers(value, notes)?,
            "state" => is_data = matches!(field(&name, value)?, State::Plain | State::Committed),
            name if UNUSED.contains(&name) => {}
            name => return Err(format!("unknown field {name:?}: a record's content goes in \"key\" and \"value\"")),
        }
    }
    let [key, value] = parts;
    if value.text.is_none() && value.exact.is_none() {
        return Err("expected a JSON object with a \"value\", which is null for a tombstone".into());
    }
    if !is_data {
        return Ok(None);
    }
    let key = key.bytes("key", encoders[0].as_ref(), prefers_hex, notes)?;
    let value = value.bytes("value", encoders[1].as_ref(), prefers_hex, notes)?;
    Ok(Some(NewRecord { key, value, ..record }))
}

/// The fields of a JSON line that describe its key or its value.
#[derive(Default)]
struct Given {
    /// The field itself, which may be null.
    text: Option<Option<Vec<u8>>>,
    exact: Option<Bytes>,
    /// The format in which the text was decoded.
    format: Option<String>,
}

impl Given {
    fn bytes(
        self,
        name: &str,
        encoder: Option<&Encoder>,
        prefers_hex: bool,
        notes: &mut Vec<String>,
    ) -> Result<Option<Bytes>, String> {
        let format = self.format.as_deref();
        match (self.text, self.exact, encoder) {
            (None, exact, _) => Ok(exact),
            (_, Some(exact), _) if prefers_hex => Ok(Some(exact)),
            (Some(Some(text)), _, Some(encoder)) => {
                encoder.encode(&text, notes).map(Some).map_err(|why| format!("the {name} {why}"))
            }
            (Some(text), Some(exact), _) => {
                check_agreement(name, text.as_deref(), &exact, format, notes).map(|()| Some(exact))
            }
            // A decoded number or record would be sent as its text.
            (Some(Some(_)), None, None) if let Some(format) = format.filter(|it| !STORED_AS_TEXT.contains(it)) => {
                Err(format!("{name:?} was decoded as {format}; pass --{name}-format to encode it"))
            }
            (Some(text), None, _) => Ok(text.map(Bytes::from)),
        }
    }
}

/// Checks that the `exact` bytes, which are sent, still have the `text` that was exported with them in `format`.
/// Otherwise one of the two was edited, and the edit may be lost.
fn check_agreement(
    name: &str,
    text: Option<&[u8]>,
    exact: &[u8],
    format: Option<&str>,
    notes: &mut Vec<String>,
) -> Result<(), String> {
    let codec = format.and_then(DataFormat::named).and_then(|format| Codec::new(&format).ok()).filter(Codec::is_fixed);
    let agrees = match (text, format, codec) {
        (None, ..) => false,
        (Some(text), None, _) => String::from_utf8_lossy(exact).as_bytes() == text,
        (Some(text), _, Some(codec)) => codec.decode(exact).is_ok_and(|decoded| decoded.as_bytes() == text),
        (Some(_), Some(_), None) => {
            notes.push(format!(
                "the bytes in \"{name}_hex\" are sent, so an edit of the decoded \"{name}\" has no effect; --{name}-format \
                 encodes the text instead"
            ));
            true
        }
    };
    if agrees {
        return Ok(());
    }
    let other =
        if text.and(format).is_some() { format!("pass --{name}-format") } else { format!("delete \"{name}_hex\"") };
    Err(format!(
        "{name:?} and \"{name}_hex\" differ; {other} to send {name:?}, or pass --ignore text to send the bytes"
    ))
}

fn field<T: DeserializeOwned>(name: &str, json: &[u8]) -> Result<T, String> {
    serde_json::from_slice(json).map_err(|error| format!("invalid {name:?}: {error}"))
}

fn hex(name: &str, text: &str) -> Result<Bytes, String> {
    bytes_of_hex(text).map_err(|why| format!("{name:?} {why}"))
}

fn parse_headers(json: &[u8], notes: &mut Vec<String>) -> Result<Vec<(String, Option<Bytes>)>, String> {
    let expected = || "invalid \"headers\": expected a list such as [[\"source\", \"web\"]]".to_owned();
    let header = |parts: Vec<Option<String>>| match &parts[..] {
        [Some(name), text] => Ok((name.clone(), text.clone().map(Bytes::from))),
        [Some(name), text, Some(digits)] => {
            let bytes = hex(name, digits)?;
            if text.as_ref().is_some_and(|text| *text != String::from_utf8_lossy(&bytes)) {
                notes.push("a header's text differs from its hexadecimal digits, which are sent instead".into());
            }
            Ok((name.clone(), Some(bytes)))
        }
        _ => Err(expected()),
    };
    let headers: Option<Vec<_>> = serde_json::from_slice(json).map_err(|_| expected())?;
    headers.into_iter().flatten().map(header).collect()
}
