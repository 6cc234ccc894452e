//! Reads a record from a JSON line, as [`super::lines`], `kcat -J` or rpk writes it.

use std::sync::Arc;

use bytes::Bytes;
use lab_browse::{
    formats::DataFormat,
    json,
    records::{Schemas, State},
};
use lab_client::client::Record as NewRecord;
use serde::{
    Deserialize,
    de::{DeserializeOwned, IgnoredAny},
};

use super::{Codec, Decoded, Decoder, Encoder, Role, bytes_of_hex, codec::Reading, record::Headers};
use crate::registry::client::Client;

/// The fields of a JSON line that `produce` accepts, but does not use.
const UNUSED: [&str; 4] = ["offset", "leader_epoch", "cause", "original"];

/// The formats whose decoded text may be sent as it is.
const STORED_AS_TEXT: [&str; 3] = ["text", "json", "uuid"];

/// The most bytes in the fields of a line, without their escapes. The largest record that the producer can buffer has 32
/// MiB, and a binary byte takes three as a replacement character and two in hexadecimal.
const MAX_CONTENT_BYTES: usize = 161 << 20;
/// The most headers of a record. In memory, each takes many times the length of its text.
const MAX_HEADERS: usize = 500_000;

/// The record of a JSON line.
pub(crate) struct Imported {
    /// The number of the line, from 1.
    pub(crate) number: u64,
    pub(crate) record: NewRecord,
    pub(crate) state: State,
    /// The timestamp that the line has, even if the record gets a new one.
    pub(crate) created_ms: Option<i64>,
    /// Whether the line names the topic that it came from, unlike one that was written by hand.
    pub(crate) is_exported: bool,
    pub(crate) source: String,
    /// False once the line is known to be left out.
    pub(crate) is_sent: bool,
}

/// Parses the JSON line with this `number`. A key or value that has an encoder is encoded from its text, which can add
/// `notes`. With `prefers_hex`, a text is ignored if its hexadecimal field is present. `registry` is called only if the
/// line has a schema.
pub(crate) fn parse(
    line: &[u8],
    number: u64,
    encoders: &[Option<Encoder>; 2],
    registry: &dyn Fn() -> Option<Arc<Client>>,
    prefers_hex: bool,
    notes: &mut Vec<String>,
) -> Result<Imported, String> {
    // The fields are copied below. An escape is at most five bytes longer than its character.
    let excess = line.len().saturating_sub(MAX_CONTENT_BYTES);
    if excess > 0 && excess > 5 * line.iter().filter(|byte| **byte == b'\\').count() {
        return Err("the record is larger than buffer.memory".into());
    }

    serde_json::from_slice::<IgnoredAny>(line).map_err(|error| format!("invalid JSON: {error}"))?;
    let mut record = NewRecord::default();
    let mut state = State::Plain;
    let mut parts = [Given::default(), Given::default()];
    let is_kcat = is_from_kcat(line);
    for (name, value) in json::members(line) {
        let name = json::text(name);
        let name = String::from_utf8_lossy(&name);
        let name = match &*name {
            "payload" if is_kcat => "value",
            "ts" if is_kcat => "timestamp",
            "tstype" | "broker" if is_kcat => continue,
            // The null in place of the bytes would be sent as a tombstone, or as no key.
            "key_error" | "payload_error" if is_kcat => {
                return Err("kcat could not decode this record, and has left out its bytes".into());
            }
            name => name,
        };

        let part = &mut parts[usize::from(name.starts_with("value"))];
        match name {
            // Any other JSON value stands for its own text.
            "key" | "value" if value != b"null" && !value.starts_with(b"\"") => part.text = Some(Some(value.to_vec())),
            "key" | "value" => part.text = Some(field::<Option<String>>(name, value)?.map(Vec::from)),
            "key_hex" | "value_hex" => part.exact = Some(hex(name, &field::<String>(name, value)?)?),
            "key_format" | "value_format" => part.format = Some(field::<String>(name, value)?),
            "key_schema_id" | "value_schema_id" => part.format = Some(DataFormat::Registry.name().into()),
            "key_error" | "value_error" => part.has_error = value != b"null",
            "topic" => record.topic = field(name, value).unwrap_or_default(),
            "partition" => {
                record.partition = field::<Option<u32>>(name, value)?.map(|it| it.min(i32::MAX as u32) as i32)
            }
            "timestamp" => record.timestamp = field::<Option<i64>>(name, value)?.filter(|time| *time >= 0),
            "headers" if json::elements(value).count() > MAX_HEADERS => {
                return Err(format!("the record has more than {MAX_HEADERS} headers"));
            }
            "headers" => record.headers = parse_headers(value, is_kcat, prefers_hex)?,
            "state" => state = field(name, value)?,
            name if UNUSED.contains(&name) => {}
            name => return Err(format!("unknown field {name:?}: a record's content goes in \"key\" and \"value\"")),
        }
    }
    if parts[1].text.is_none() && parts[1].exact.is_none() {
        return Err("expected a JSON object with a \"value\", which is null for a tombstone".into());
    }

    let is_data = !state.is_marker() && !matches!(state, State::Aborted | State::Corrupt);
    if is_data {
        fill(&mut record, parts, encoders, registry, prefers_hex, notes)?;
    }
    let source = record.topic.clone();
    Ok(Imported {
        number,
        state,
        created_ms: record.timestamp,
        is_exported: !source.is_empty(),
        source,
        is_sent: true,
        record,
    })
}

/// Gives `record` the key and the value that `parts` describe.
fn fill(
    record: &mut NewRecord,
    mut parts: [Given; 2],
    encoders: &[Option<Encoder>; 2],
    registry: &dyn Fn() -> Option<Arc<Client>>,
    prefers_hex: bool,
    notes: &mut Vec<String>,
) -> Result<(), String> {
    if !prefers_hex && record.headers.iter().any(|(name, _)| name.contains(char::REPLACEMENT_CHARACTER)) {
        return Err(
            "a header's name was not UTF-8, so a producer cannot write it; correct the name, or pass --ignore \
                    text to send it with replacement characters"
                .into(),
        );
    }

    for (role, (part, encoder)) in [Role::Key, Role::Value].into_iter().zip(parts.iter_mut().zip(encoders)) {
        if prefers_hex {
            continue;
        }
        if matches!(encoder, Some(Encoder::Registered { .. })) {
            part.decode(role, record, registry(), notes)?;
            if !part.is_undecoded() {
                role.remove_header(record);
            }
        }
        if encoder.is_none() || part.is_undecoded() || part.text == Some(None) {
            part.check_unedited(role, record, registry)?;
        }
    }

    let [key, value] = parts;
    record.key = key.bytes("key", encoders[0].as_ref(), prefers_hex, notes)?;
    record.value = value.bytes("value", encoders[1].as_ref(), prefers_hex, notes)?;
    Ok(())
}

/// Whether `line` is from `kcat -J`. A `payload` alone may also be an application's own field.
fn is_from_kcat(line: &[u8]) -> bool {
    let has = |expected: &str| json::members(line).any(|(name, _)| *json::text(name) == *expected.as_bytes());
    !has("value") && has("payload") && has("offset")
}

/// The fields of a JSON line that describe its key or its value.
#[derive(Default)]
struct Given {
    /// The field itself, which may be null.
    text: Option<Option<Vec<u8>>>,
    exact: Option<Bytes>,
    /// The format in which the text was decoded.
    format: Option<String>,
    /// Whether the export failed to decode it.
    has_error: bool,
}

impl Given {
    /// Whether the text only stands for the stored bytes, so that encoding it would make another record.
    fn is_undecoded(&self) -> bool {
        let text = self.text.as_ref().and_then(Option::as_deref).unwrap_or_default();
        let is_placeholder = |exact: &Bytes| text.is_empty() || String::from_utf8_lossy(exact).as_bytes() == text;
        self.has_error || self.format.is_none() && self.exact.as_ref().is_some_and(is_placeholder)
    }

    /// Decodes bytes with a schema that were exported as they are stored, so that they can get another schema.
    fn decode(
        &mut self,
        role: Role,
        record: &NewRecord,
        registry: Option<Arc<Client>>,
        notes: &mut Vec<String>,
    ) -> Result<(), String> {
        let stored = match (&self.text, &self.exact) {
            (Some(Some(text)), _) if text.is_empty() || self.has_error || self.format.is_some() => return Ok(()),
            (Some(Some(_)), Some(exact)) if self.is_undecoded() => &exact[..],
            (Some(Some(text)), None) if serde_json::from_slice::<IgnoredAny>(text).is_err() => text,
            _ => return Ok(()),
        };

        let name = role.name();
        let decoder = Decoder::new(registry, &record.topic, Schemas::Shared);
        match decoder.read(None, &Headers::of(&record.headers), role, stored) {
            Reading::Plain => {}
            Reading::Decoded(Decoded { text: Ok(text), .. }) => {
                notes.push(format!("{name}s with a schema ID are decoded with this registry; if they come from another, export them with `consume --decode`"));
                self.exact = Some(Bytes::copy_from_slice(stored));
                self.text = Some(Some(text.into()));
                self.format = Some(DataFormat::Registry.name().into());
            }
            Reading::Foreign | Reading::Decoded(_) => {
                return Err(format!(
                    "the {name} has a schema that this registry does not have for its topic; export it with `consume --decode`"
                ));
            }
        }
        Ok(())
    }

    /// Checks that the exact bytes, which are sent, still have the text that was exported with them. Otherwise one of
    /// the two was edited, and the edit would be lost.
    fn check_unedited(
        &self,
        role: Role,
        record: &NewRecord,
        registry: &dyn Fn() -> Option<Arc<Client>>,
    ) -> Result<(), String> {
        let (Some(text), Some(exact)) = (&self.text, &self.exact) else { return Ok(()) };
        let name = role.name();
        let format = self.format.as_deref().filter(|_| text.is_some());
        let is_registered = format == Some(DataFormat::Registry.name());

        let exported = match format {
            None => Some(String::from_utf8_lossy(exact).into_owned()),
            Some(_) if is_registered => {
                let decoder = Decoder::new(registry(), &record.topic, Schemas::Any);
                match decoder.read(None, &Headers::of(&record.headers), role, exact) {
                    Reading::Decoded(decoded) => decoded.text.ok(),
                    Reading::Plain | Reading::Foreign => None,
                }
            }
            Some(format) => {
                let codec = DataFormat::named(format).and_then(|format| Codec::new(&format).ok());
                codec.filter(Codec::is_fixed).and_then(|codec| codec.decode(exact).ok())
            }
        };
        let problem = match exported {
            Some(exported) if text.as_deref() == Some(exported.as_bytes()) => return Ok(()),
            Some(_) => format!("{name:?} and \"{name}_hex\" differ"),
            None => format!("\"{name}_hex\" cannot be decoded here, so it is unknown whether {name:?} was edited"),
        };
        let remedy = match format {
            None => format!("delete \"{name}_hex\""),
            Some(_) if is_registered => format!("pass --{name}-schema-id or --{name}-subject"),
            Some(_) => format!("pass --{name}-format"),
        };
        Err(format!("{problem}; {remedy} to send {name:?}, or pass --ignore text to send the bytes"))
    }

    fn bytes(
        self,
        name: &str,
        encoder: Option<&Encoder>,
        prefers_hex: bool,
        notes: &mut Vec<String>,
    ) -> Result<Option<Bytes>, String> {
        if encoder.is_some() && self.is_undecoded() {
            notes.push(format!("a {name} that was not decoded keeps its bytes; to encode its text, delete \"{name}_hex\" and \"{name}_error\""));
        }
        let encoder = encoder.filter(|_| !self.is_undecoded());

        let format = self.format.as_deref();
        match (self.text, self.exact, encoder) {
            (None, exact, _) => Ok(exact),
            (_, Some(exact), _) if prefers_hex => Ok(Some(exact)),
            (Some(Some(text)), Some(exact), Some(encoder)) if encoder.is_encoding(&exact, &text) => Ok(Some(exact)),
            (Some(Some(text)), _, Some(encoder)) => {
                encoder.encode(&text, notes).map(Some).map_err(|why| format!("the {name} {why}"))
            }
            (Some(_), Some(exact), _) => Ok(Some(exact)),
            (Some(Some(_)), None, None) if format == Some(DataFormat::Registry.name()) => Err(format!(
                "{name:?} had a schema, whose deserializer cannot read plain JSON; pass --{name}-schema-id or \
                 --{name}-subject to encode it, or delete \"{name}_schema_id\""
            )),
            // A decoded number or record would be sent as its text.
            (Some(Some(_)), None, None) if let Some(format) = format.filter(|it| !STORED_AS_TEXT.contains(it)) => {
                Err(format!("{name:?} was decoded as {format}; pass --{name}-format to encode it"))
            }
            (Some(text), None, _) => Ok(text.map(Bytes::from)),
        }
    }
}

fn field<T: DeserializeOwned>(name: &str, json: &[u8]) -> Result<T, String> {
    serde_json::from_slice(json).map_err(|error| format!("invalid {name:?}: {error}"))
}

fn hex(name: &str, text: &str) -> Result<Bytes, String> {
    bytes_of_hex(text).map_err(|why| format!("{name:?} {why}"))
}

fn parse_headers(json: &[u8], is_kcat: bool, prefers_hex: bool) -> Result<Vec<(String, Option<Bytes>)>, String> {
    let expected = || "invalid \"headers\": expected a list such as [[\"source\", \"web\"]]".to_owned();
    let header = |parts: Vec<Option<String>>| match &parts[..] {
        [Some(name), text] => Ok((name.clone(), text.clone().map(Bytes::from))),
        [Some(name), text, Some(digits)] => {
            let bytes = hex(name, digits)?;
            if !prefers_hex && text.as_ref().is_some_and(|text| *text != String::from_utf8_lossy(&bytes)) {
                return Err(format!(
                    "the text and the hexadecimal digits of the header {name:?} differ; delete the digits to send the \
                     text, or pass --ignore text to send the bytes"
                ));
            }
            Ok((name.clone(), Some(bytes)))
        }
        _ => Err(expected()),
    };
    let first = json::elements(json).next().and_then(|element| element.first());
    let lists: Result<Vec<Vec<Option<String>>>, _> = match first {
        // kcat alternates names and values.
        Some(b'"') if is_kcat => {
            serde_json::from_slice(json).map(|all: Vec<_>| all.chunks(2).map(<[_]>::to_vec).collect())
        }
        Some(b'{') => serde_json::from_slice(json)
            .map(|all: Vec<RpkHeader>| all.into_iter().map(|it| vec![Some(it.key), it.value]).collect()),
        _ => serde_json::from_slice(json).map(Option::unwrap_or_default),
    };
    lists.map_err(|_| expected())?.into_iter().map(header).collect()
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RpkHeader {
    key: String,
    value: Option<String>,
}
