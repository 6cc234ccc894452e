//! JSON to Protobuf's binary encoding. It accepts ProtoJSON and the output of the decoder.
//!
//! It writes bytes directly, because `DynamicMessage` orders maps at random and a key must always hash the same.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use prost_reflect::prost::Message;
use prost_reflect::prost::encoding::{WireType, encode_key, encode_varint};
use prost_reflect::prost_types::{Duration, Timestamp};
use prost_reflect::{Cardinality, DynamicMessage, EnumDescriptor, FieldDescriptor, Kind, MessageDescriptor};

use super::{Protobuf, TIMESTAMP_SECONDS, UNKNOWN_FIELDS, WellKnown};
use crate::error::{Error, Problem, excerpt, list};
use crate::json::{Json, Member};
use crate::wire::{write_message_indexes, write_zigzag};

impl Protobuf {
    pub(crate) fn encode(&self, value: &Json, name: Option<&str>, out: &mut Vec<u8>) -> Result<(), Error> {
        let layout = self.message_named(name)?;
        let indexes = self.indexes_of(&layout).ok_or_else(|| {
            Error::new(format!("{} belongs to a group, so it has no message indexes", layout.full_name()))
        })?;
        write_message_indexes(&indexes, out);
        Ok(write_message(&layout, value, out)?)
    }

    /// Writes a message without its indexes.
    pub(crate) fn encode_named(&self, value: &Json, name: Option<&str>, out: &mut Vec<u8>) -> Result<(), Error> {
        Ok(write_message(&self.message_named(name)?, value, out)?)
    }

    pub(crate) fn message_names(&self) -> Vec<String> {
        let mut messages = self.messages();
        messages.sort_by_key(|message| message.parent_message().is_some());
        messages.iter().map(|message| message.full_name().to_owned()).collect()
    }

    pub(crate) fn check_message(&self, name: Option<&str>) -> Result<(), Error> {
        if name.is_none() && self.message_at(&[1]).is_some() {
            let names = list(self.message_names().iter().map(String::as_str));
            return Err(Error::new(format!("the schema has several messages; choose one of {names}")));
        }
        self.message_named(name).map(drop)
    }

    pub(super) fn message_named(&self, name: Option<&str>) -> Result<MessageDescriptor, Error> {
        let first = self.message_at(&[0]).ok_or_else(|| Error::new("the schema declares no message"))?;
        let Some(name) = name.map(|name| name.trim_start_matches('.')) else { return Ok(first) };
        let (all, suffix) = (self.messages(), format!(".{name}"));
        let similar: Vec<_> = all.iter().filter(|message| message.full_name().ends_with(&suffix)).collect();
        let (name, exact) = (excerpt(name), all.iter().find(|message| message.full_name() == name));
        match (exact, &similar[..]) {
            (Some(message), _) | (None, &[message]) => Ok(message.clone()),
            (None, []) => {
                let names = list(all.iter().map(MessageDescriptor::full_name));
                Err(Error::new(format!("the schema has no message {name}; choose one of {names}")))
            }
            (None, _) => {
                let names = list(similar.iter().map(|message| message.full_name()));
                Err(Error::new(format!("the message name {name} is ambiguous; choose one of {names}")))
            }
        }
    }
}

fn write_message(layout: &MessageDescriptor, value: &Json, out: &mut Vec<u8>) -> Result<(), Problem> {
    let number = match (WellKnown::of(layout), value) {
        (Some(WellKnown::Transparent), _) | (Some(WellKnown::Value), Json::Null) => 1,
        (Some(WellKnown::Value), Json::Number(_)) => 2,
        (Some(WellKnown::Value), Json::String(_)) => 3,
        (Some(WellKnown::Value), Json::Bool(_)) => 4,
        (Some(WellKnown::Value), Json::Object(_)) => 5,
        (Some(WellKnown::Value), Json::Array(_)) => 6,
        (_, Json::Object(members)) => return write_fields(layout, members, out),
        (Some(known), _) => return write_time(known, value, out),
        (None, _) => return Err(Problem::expected("an object", value)),
    };
    write_field(&layout.get_field(number).expect("the well-known message has this field"), value, out)
}

fn write_time(known: WellKnown, value: &Json, out: &mut Vec<u8>) -> Result<(), Problem> {
    let text = value.as_str().unwrap_or_default();
    let (bytes, expected) = if known == WellKnown::Timestamp {
        let time = text.parse::<Timestamp>().ok().filter(|time| TIMESTAMP_SECONDS.contains(&time.seconds));
        (time.map(|time| time.encode_to_vec()), "a timestamp such as \"2025-01-31T12:00:00Z\"")
    } else {
        (text.parse::<Duration>().ok().map(|time| time.encode_to_vec()), "a duration such as \"1.5s\"")
    };
    out.extend(bytes.ok_or_else(|| Problem::expected(expected, value))?);
    Ok(())
}

fn write_fields(layout: &MessageDescriptor, members: &[Member], out: &mut Vec<u8>) -> Result<(), Problem> {
    let (mut given, mut oneofs, mut unknown) = (BTreeMap::new(), BTreeMap::new(), Vec::new());
    for (key, value) in members {
        let problem = |text: String| Problem::new(text).in_field(key);
        if key == UNKNOWN_FIELDS {
            unknown = bytes(value).map_err(|problem| problem.in_field(key))?;
            DynamicMessage::decode(layout.clone(), &unknown[..])
                .map_err(|it| problem(format!("is not valid: {it}")))?;
            continue;
        }
        let field = layout.get_field_by_name(key).or_else(|| layout.get_field_by_json_name(key)).ok_or_else(|| {
            let names = list(layout.descriptor_proto().field.iter().map(|field| field.name()));
            problem(format!("is not in the message {}, which has {names}", layout.full_name()))
        })?;
        if *value == Json::Null && !holds_null(&field) {
            continue;
        }
        let oneof = field.containing_oneof();
        if given.insert(field.number(), (field, value)).is_some() {
            return Err(problem("appears twice".to_owned()));
        }
        if let Some(oneof) = oneof
            && let Some(other) = oneofs.insert(oneof.name().to_owned(), key)
        {
            return Err(problem(format!("cannot be set with {other}, because both are in the oneof {}", oneof.name())));
        }
    }
    if let Some(field) =
        layout.fields().find(|it| it.cardinality() == Cardinality::Required && !given.contains_key(&it.number()))
    {
        return Err(Problem::new("is required, but missing").in_field(field.name()));
    }
    for (field, value) in given.into_values() {
        write_field(&field, value, out).map_err(|problem| problem.in_field(field.name()))?;
    }
    out.extend(unknown);
    Ok(())
}

/// Tests whether null is a value of the field. For every other field it means "not set".
fn holds_null(field: &FieldDescriptor) -> bool {
    match field.kind() {
        _ if field.is_list() => false,
        Kind::Message(message) => WellKnown::of(&message) == Some(WellKnown::Value),
        kind => kind.as_enum().is_some_and(is_null_value),
    }
}

fn is_null_value(values: &EnumDescriptor) -> bool {
    values.full_name() == "google.protobuf.NullValue"
}

fn write_field(field: &FieldDescriptor, value: &Json, out: &mut Vec<u8>) -> Result<(), Problem> {
    match (field.kind(), value) {
        (Kind::Message(entry), Json::Object(members)) if field.is_map() => members
            .iter()
            .try_for_each(|member| write_entry(field, &entry, member, out).map_err(|it| it.in_field(&member.0))),
        _ if field.is_map() => Err(Problem::expected("an object", value)),
        (kind, Json::Array(items)) if field.is_list() => {
            let mut numbers = Vec::new();
            for (index, item) in items.iter().enumerate() {
                let result = match field.is_packed() {
                    true => write_scalar(&kind, item, &mut numbers),
                    false => write_single(field, item, true, out),
                };
                result.map_err(|problem| problem.in_item(index))?;
            }
            if !numbers.is_empty() {
                write_delimited(field.number(), &numbers, out);
            }
            Ok(())
        }
        _ if field.is_list() => Err(Problem::expected("an array", value)),
        _ => write_single(field, value, field.supports_presence(), out),
    }
}

fn write_entry(
    field: &FieldDescriptor,
    entry: &MessageDescriptor,
    (key, value): &Member,
    out: &mut Vec<u8>,
) -> Result<(), Problem> {
    let (key_field, mut bytes) = (entry.map_entry_key_field(), Vec::new());
    let key = match (key_field.kind(), key.parse()) {
        (Kind::Bool, Ok(key)) => Json::Bool(key),
        _ => Json::String(key.clone()),
    };
    write_single(&key_field, &key, true, &mut bytes)?;
    write_single(&entry.map_entry_value_field(), value, true, &mut bytes)?;
    write_delimited(field.number(), &bytes, out);
    Ok(())
}

/// Writes one value with its tag. Without `keeps_zero`, a default is left out, as proto3 requires.
fn write_single(field: &FieldDescriptor, value: &Json, keeps_zero: bool, out: &mut Vec<u8>) -> Result<(), Problem> {
    let (kind, mut bytes) = (field.kind(), Vec::new());
    match &kind {
        Kind::Message(layout) if field.is_group() => {
            encode_key(field.number(), WireType::StartGroup, out);
            write_message(layout, value, out)?;
            encode_key(field.number(), WireType::EndGroup, out);
        }
        Kind::Message(layout) => {
            write_message(layout, value, &mut bytes)?;
            write_delimited(field.number(), &bytes, out);
        }
        _ => {
            write_scalar(&kind, value, &mut bytes)?;
            if keeps_zero || bytes.iter().any(|&byte| byte != 0) {
                encode_key(field.number(), kind.wire_type(), out);
                out.extend(bytes);
            }
        }
    }
    Ok(())
}

fn write_delimited(number: u32, bytes: &[u8], out: &mut Vec<u8>) {
    encode_key(number, WireType::LengthDelimited, out);
    write_sized(bytes, out);
}

fn write_sized(bytes: &[u8], out: &mut Vec<u8>) {
    encode_varint(bytes.len() as u64, out);
    out.extend(bytes);
}

fn write_scalar(kind: &Kind, value: &Json, out: &mut Vec<u8>) -> Result<(), Problem> {
    match (kind, value) {
        (Kind::Int32, _) => encode_varint(i64::from(integer::<i32>(kind, value)?) as u64, out),
        (Kind::Int64, _) => encode_varint(integer::<i64>(kind, value)? as u64, out),
        (Kind::Uint32, _) => encode_varint(integer::<u32>(kind, value)?.into(), out),
        (Kind::Uint64, _) => encode_varint(integer(kind, value)?, out),
        (Kind::Sint32, _) => write_zigzag(integer::<i32>(kind, value)?.into(), out),
        (Kind::Sint64, _) => write_zigzag(integer(kind, value)?, out),
        (Kind::Fixed32, _) => out.extend(integer::<u32>(kind, value)?.to_le_bytes()),
        (Kind::Fixed64, _) => out.extend(integer::<u64>(kind, value)?.to_le_bytes()),
        (Kind::Sfixed32, _) => out.extend(integer::<i32>(kind, value)?.to_le_bytes()),
        (Kind::Sfixed64, _) => out.extend(integer::<i64>(kind, value)?.to_le_bytes()),
        (Kind::Float, _) => out.extend(value.to_float::<f32>()?.to_le_bytes()),
        (Kind::Double, _) => out.extend(value.to_float::<f64>()?.to_le_bytes()),
        (Kind::Bool, &Json::Bool(value)) => out.push(u8::from(value)),
        (Kind::Bool, _) => return Err(Problem::expected("true or false", value)),
        (Kind::String, Json::String(text)) => write_sized(text.as_bytes(), out),
        (Kind::String, _) => return Err(Problem::expected("a string", value)),
        (Kind::Bytes, _) => write_sized(&bytes(value)?, out),
        (Kind::Enum(values), Json::Null) if is_null_value(values) => out.push(0),
        (Kind::Enum(values), _) => {
            let named = value.as_str().and_then(|name| values.get_value_by_name(name)).map(|it| it.number());
            let names = || format!("one of {}", list(values.enum_descriptor_proto().value.iter().map(|it| it.name())));
            let number = named.or_else(|| value.as_integer()).ok_or_else(|| Problem::expected(&names(), value))?;
            encode_varint(i64::from(number) as u64, out);
        }
        (Kind::Message(_), _) => unreachable!("a message is neither packed nor a scalar"),
    }
    Ok(())
}

/// Reads a number, or the string that ProtoJSON uses for 64-bit integers and map keys.
fn integer<T: TryFrom<i128>>(kind: &Kind, value: &Json) -> Result<T, Problem> {
    let number = value.as_integer().or_else(|| Json::Number(value.as_str()?).as_integer());
    number.ok_or_else(|| Problem::expected(&format!("an integer that fits {kind:?}"), value))
}

/// Reads base64 in either alphabet, with or without padding.
fn bytes(value: &Json) -> Result<Vec<u8>, Problem> {
    let standard = value.as_str().map(|text| text.trim_end_matches('=').replace('-', "+").replace('_', "/"));
    standard
        .and_then(|text| STANDARD_NO_PAD.decode(text).ok())
        .ok_or_else(|| Problem::expected("bytes in base64", value))
}
