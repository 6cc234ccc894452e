//! Changes of a field that Confluent's `FieldSchemaDiff` accepts, although they can break a reader.

use prost_reflect::{Cardinality, EnumDescriptor, FieldDescriptor, Kind, Value};

use crate::limits::Budget;

/// Returns what can happen to the reader of a field whose change is compatible.
pub(super) fn consequence(read: &FieldDescriptor, written: &FieldDescriptor, budget: &mut Budget) -> Option<String> {
    let text = match (read.kind(), written.kind()) {
        (Kind::String, Kind::Bytes) => "the reader fails on bytes that are not UTF-8",
        _ if read.is_map() && written.is_list() => "the reader keeps one value for each key",
        (Kind::Message(_), _) if is_repeated(written) && !is_repeated(read) => "the reader merges the values into one",
        _ if is_repeated(written) && !is_repeated(read) => "the reader keeps only the last value",
        (Kind::Message(reader), Kind::Message(writer)) if reader.full_name() != writer.full_name() => {
            "the fields match, but may have another meaning in the other package"
        }
        (Kind::Enum(reader), Kind::Enum(writer)) => {
            budget.spend(writer.values().len()).ok()?;
            return misread_value(&reader, &writer);
        }
        (Kind::Enum(_), _) => "the reader does not know a number that is not in its enum",
        (reader, writer) => {
            let (reader, writer) = range(&reader).zip(range(&writer))?;
            if reader.0 <= writer.0 && writer.1 <= reader.1 {
                return None;
            }
            "a number outside the reader's range is read as another value"
        }
    };
    Some(text.to_owned())
}

/// Returns what happens to a field that is not set, if the two sides give it different values.
pub(super) fn changed_default(read: &FieldDescriptor, written: &FieldDescriptor) -> Option<String> {
    let may_be_unset = written.cardinality() == Cardinality::Optional && !is_repeated(read);
    (may_be_unset && default_bytes(read) != default_bytes(written))
        .then(|| "the reader has another default for a field that is not set".to_owned())
}

/// Describes the first of the writer's values that the reader lacks, or takes for another one.
fn misread_value(reader: &EnumDescriptor, writer: &EnumDescriptor) -> Option<String> {
    writer.values().find_map(|written| {
        let name = written.name();
        let Some(read) = reader.get_value(written.number()) else {
            return Some(format!("the reader does not know the value {name}"));
        };
        // A value that is only renamed keeps its meaning.
        let has_moved = reader.get_value_by_name(name).is_some_and(|it| it.number() != written.number());
        has_moved.then(|| format!("the value {name} is read as {}", read.name()))
    })
}

/// Returns a field's default in a form that is the same for all compatible types. A message has none.
fn default_bytes(field: &FieldDescriptor) -> Vec<u8> {
    let number: i128 = match Value::default_value_for_field(field) {
        Value::Bool(value) => value.into(),
        Value::I32(value) | Value::EnumNumber(value) => value.into(),
        Value::I64(value) => value.into(),
        Value::U32(value) => value.into(),
        Value::U64(value) => value.into(),
        Value::F32(value) => value.to_bits().into(),
        Value::F64(value) => value.to_bits().into(),
        Value::String(text) => return text.into_bytes(),
        Value::Bytes(bytes) => return bytes.to_vec(),
        Value::Message(_) | Value::List(_) | Value::Map(_) => return Vec::new(),
    };
    number.to_be_bytes().to_vec()
}

/// Unlike `is_list`, this includes maps.
fn is_repeated(field: &FieldDescriptor) -> bool {
    field.cardinality() == Cardinality::Repeated
}

/// Returns the lowest and the highest value of an integer type.
fn range(kind: &Kind) -> Option<(i128, i128)> {
    Some(match kind {
        Kind::Bool => (0, 1),
        Kind::Int32 | Kind::Sint32 | Kind::Sfixed32 | Kind::Enum(_) => (i32::MIN.into(), i32::MAX.into()),
        Kind::Int64 | Kind::Sint64 | Kind::Sfixed64 => (i64::MIN.into(), i64::MAX.into()),
        Kind::Uint32 | Kind::Fixed32 => (0, u32::MAX.into()),
        Kind::Uint64 | Kind::Fixed64 => (0, u64::MAX.into()),
        Kind::Float | Kind::Double | Kind::String | Kind::Bytes | Kind::Message(_) => return None,
    })
}
