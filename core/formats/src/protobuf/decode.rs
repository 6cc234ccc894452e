//! Protobuf's binary encoding to JSON. It follows ProtoJSON, but keeps field names and writes integers as numbers.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use prost_reflect::prost::Message;
use prost_reflect::prost_types::{Duration, Timestamp};
use prost_reflect::{DynamicMessage, Kind, MapKey, MessageDescriptor, ReflectMessage, Value};

use super::{Protobuf, TIMESTAMP_SECONDS, UNKNOWN_FIELDS, WellKnown};
use crate::Decoded;
use crate::error::{Error, Problem};
use crate::output::Output;
use crate::wire::read_message_indexes;

impl Protobuf {
    /// Decodes a payload that starts with its message indexes. One without valid indexes, as KafkaJS's serializer
    /// writes it, is tried as the file's first message.
    pub(crate) fn decode(&self, payload: &[u8]) -> Result<Decoded, Error> {
        let mut message = payload;
        match self.read_layout(&mut message) {
            Ok(layout) => decode_message(layout, message),
            Err(cause) => {
                let first = self.message_at(&[0]).filter(|_| !payload.is_empty());
                first.and_then(|first| decode_message(first, payload).ok()).ok_or(cause)
            }
        }
    }

    /// Decodes a message whose indexes are in a header.
    pub(crate) fn decode_at(&self, mut indexes: &[u8], message: &[u8]) -> Result<Decoded, Error> {
        decode_message(self.read_layout(&mut indexes)?, message)
    }

    /// Decodes a message that has no indexes.
    pub(crate) fn decode_named(&self, name: Option<&str>, message: &[u8]) -> Result<Decoded, Error> {
        decode_message(self.message_named(name)?, message)
    }

    fn read_layout(&self, bytes: &mut &[u8]) -> Result<MessageDescriptor, Error> {
        let path = read_message_indexes(bytes);
        let path = path.ok_or_else(|| Error::new("the schema ID is not followed by valid message indexes"))?;
        self.message_at(&path).ok_or_else(|| Error::new(format!("the schema has no message at the indexes {path:?}")))
    }
}

fn decode_message(layout: MessageDescriptor, bytes: &[u8]) -> Result<Decoded, Error> {
    let name = layout.full_name().to_owned();
    let invalid = |error| Error::new(format!("the value is not a valid {name}: {error}"));
    let mut out = Output::for_payload(bytes);
    write_message(&DynamicMessage::decode(layout, bytes).map_err(invalid)?, &mut out)?;
    Ok(Decoded { json: out.text, message: Some(name) })
}

fn write_message(message: &DynamicMessage, out: &mut Output) -> Result<(), Problem> {
    let layout = message.descriptor();
    match WellKnown::of(&layout) {
        Some(WellKnown::Transparent) if let Some(field) = layout.get_field(1) => {
            return write_value(&field.kind(), &message.get_field(&field), out);
        }
        Some(WellKnown::Value)
            if let Some((field, value)) = message.fields().find(|(it, _)| it.name() != "null_value") =>
        {
            return write_value(&field.kind(), value, out);
        }
        Some(WellKnown::Value) => {
            out.literal("null");
            return Ok(());
        }
        Some(known) if let Some(text) = time_text(known, message) => {
            out.string(&text);
            return Ok(());
        }
        _ => {}
    }
    out.open('{')?;
    for field in layout.descriptor_proto().field.iter().filter_map(|it| layout.get_field(it.number() as u32)) {
        if !field.supports_presence() || message.has_field(&field) {
            out.key(field.name())?;
            write_value(&field.kind(), &message.get_field(&field), out).map_err(|it| it.in_field(field.name()))?;
        }
    }
    if message.unknown_fields().next().is_some() || message.extensions().next().is_some() {
        out.key(UNKNOWN_FIELDS)?;
        out.string(&STANDARD.encode(unknown_bytes(message)));
    }
    out.close('}');
    Ok(())
}

fn unknown_bytes(message: &DynamicMessage) -> Vec<u8> {
    let mut extensions = DynamicMessage::new(message.descriptor());
    message.extensions().for_each(|(extension, value)| extensions.set_extension(&extension, value.clone()));
    let mut bytes = extensions.encode_to_vec();
    message.unknown_fields().for_each(|field| field.encode(&mut bytes));
    bytes
}

/// Formats a timestamp or a duration. One that is not valid is shown with its fields instead.
fn time_text(known: WellKnown, message: &DynamicMessage) -> Option<String> {
    let (seconds, nanos) = (message.get_field_by_number(1)?.as_i64()?, message.get_field_by_number(2)?.as_i32()?);
    if known == WellKnown::Timestamp {
        let is_valid = TIMESTAMP_SECONDS.contains(&seconds) && (0..1_000_000_000).contains(&nanos);
        return is_valid.then(|| Timestamp { seconds, nanos }.to_string());
    }
    let duration = Duration { seconds, nanos };
    (seconds != i64::MIN && duration.normalized() == duration).then(|| duration.to_string())
}

fn write_value(kind: &Kind, value: &Value, out: &mut Output) -> Result<(), Problem> {
    match value {
        Value::Message(message) => write_message(message, out)?,
        Value::List(items) => {
            out.open('[')?;
            for (index, item) in items.iter().enumerate() {
                out.item()?;
                write_value(kind, item, out).map_err(|problem| problem.in_item(index))?;
            }
            out.close(']');
        }
        Value::Map(entries) => write_map(kind, entries.iter().collect(), out)?,
        &Value::EnumNumber(number) => match kind.as_enum().and_then(|values| values.get_value(number)) {
            Some(value) if value.full_name() == "google.protobuf.NULL_VALUE" => out.literal("null"),
            Some(value) => out.string(value.name()),
            None => out.literal(number),
        },
        Value::Bool(value) => out.literal(value),
        Value::I32(value) => out.literal(value),
        Value::I64(value) => out.literal(value),
        Value::U32(value) => out.literal(value),
        Value::U64(value) => out.literal(value),
        Value::F32(value) => out.float(*value),
        Value::F64(value) => out.float(*value),
        Value::String(text) => out.string(text),
        Value::Bytes(bytes) => out.string(&STANDARD.encode(bytes)),
    }
    Ok(())
}

fn write_map(entry: &Kind, mut entries: Vec<(&MapKey, &Value)>, out: &mut Output) -> Result<(), Problem> {
    let kind = entry.as_message().expect("a map has entries").map_entry_value_field().kind();
    entries.sort_by_key(|(key, _)| *key);
    out.open('{')?;
    for (key, value) in entries {
        let key = match key {
            MapKey::String(key) => key.clone(),
            MapKey::Bool(key) => key.to_string(),
            MapKey::I32(key) => key.to_string(),
            MapKey::I64(key) => key.to_string(),
            MapKey::U32(key) => key.to_string(),
            MapKey::U64(key) => key.to_string(),
        };
        out.key(&key)?;
        write_value(&kind, value, out).map_err(|problem| problem.in_field(&key))?;
    }
    out.close('}');
    Ok(())
}
