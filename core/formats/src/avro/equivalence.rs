//! Whether two Avro schemas are the same once they are parsed (`AvroSchema.equivalent`, and Avro's `Schema.equals`).
//!
//! It does not matter where a type is defined, in which order properties and aliases are, or how a name or a
//! floating-point number is spelled. Documentation does matter, and `1` differs from `1.0`, as in Java.

use std::collections::BTreeSet;

use lab_schema::avro::{Field, Kind, Name, Schema, Type};
use serde_json::{Map, Value};

/// Avro's own attributes of a type. Java drops one from a type that has no use for it, such as `doc` from `string`.
const TYPE_ATTRIBUTES: [&str; 9] =
    ["name", "namespace", "doc", "aliases", "fields", "symbols", "size", "items", "values"];

pub(super) fn is_equivalent(first: &Schema, second: &Schema) -> bool {
    let mut pending = vec![(first.root(), second.root())];
    let mut seen = BTreeSet::new();
    while let Some(pair) = pending.pop() {
        let is_new = seen.insert(pair);
        if !is_new {
            continue;
        }
        let a = &first[pair.0];
        let b = &second[pair.1];
        if !is_same_type(a, b) {
            return false;
        }
        pending.extend(super::children(&a.kind).into_iter().zip(super::children(&b.kind)));
    }
    true
}

/// Compares everything but the types inside.
fn is_same_type(a: &Type, b: &Type) -> bool {
    if let (Some(first), Some(second)) = (a.kind.name(), b.kind.name())
        && !(is_same_name(first, second) && doc(&a.properties) == doc(&b.properties))
    {
        return false;
    }
    has_same_properties(&a.properties, &b.properties, &TYPE_ATTRIBUTES)
        && match (&a.kind, &b.kind) {
            (Kind::Union(a), Kind::Union(b)) => a.len() == b.len(),
            (Kind::Record { fields: a, .. }, Kind::Record { fields: b, .. }) => {
                a.len() == b.len() && a.iter().zip(b).all(|(a, b)| is_same_field(a, b))
            }
            (Kind::Enum { symbols: a, default: first, .. }, Kind::Enum { symbols: b, default: second, .. }) => {
                a == b && first == second
            }
            (Kind::Fixed { size: a, .. }, Kind::Fixed { size: b, .. }) => a == b,
            (a, b) => a.keyword() == b.keyword(),
        }
}

fn is_same_name(a: &Name, b: &Name) -> bool {
    a.full == b.full && BTreeSet::from_iter(&a.aliases) == BTreeSet::from_iter(&b.aliases)
}

fn is_same_field(a: &Field, b: &Field) -> bool {
    a.name == b.name
        && is_same_value(a.default.as_ref(), b.default.as_ref())
        && BTreeSet::from_iter(&a.aliases) == BTreeSet::from_iter(&b.aliases)
        && doc(&a.properties) == doc(&b.properties)
        && order(a).eq_ignore_ascii_case(order(b))
        && has_same_properties(&a.properties, &b.properties, &["doc", "order"])
}

fn has_same_properties(a: &Map<String, Value>, b: &Map<String, Value>, ignored: &[&str]) -> bool {
    a.keys().chain(b.keys()).all(|key| ignored.contains(&key.as_str()) || is_same_value(a.get(key), b.get(key)))
}

/// Compares the printed values, because `==` takes `-0.0` for `0.0`.
fn is_same_value(a: Option<&Value>, b: Option<&Value>) -> bool {
    a.map(Value::to_string) == b.map(Value::to_string)
}

fn doc(properties: &Map<String, Value>) -> Option<&str> {
    properties.get("doc")?.as_str()
}

fn order(field: &Field) -> &str {
    field.properties.get("order").and_then(Value::as_str).unwrap_or("ascending")
}
