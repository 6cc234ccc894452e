//! Kafka's messages as described by the JSON schemas in its jars. Generation, encoding and decoding based on them share
//! no code with the codec of `core`, so they check it independently.

use std::{collections::BTreeMap, sync::Arc};

use anyhow::{Context, Result, bail};
use serde_json::Value as Json;

/// The schema of a Kafka request or response message.
#[derive(Debug)]
pub(super) struct Message {
    /// The API's name, such as `Fetch`: the message's name without its `Request` or `Response` suffix.
    pub name: String,
    pub flexible: Versions,
    pub fields: Arc<Vec<Field>>,
}

#[derive(Debug)]
pub(super) struct Field {
    pub name: String,
    pub kind: Kind,
    pub versions: Versions,
    pub nullable: Versions,
    pub tagged: Versions,
    pub tag: u32,
    /// The versions in which this field uses the flexible (compact) encoding. `None` means the same versions as its
    /// message.
    pub flexible: Option<Versions>,
    pub default: Option<String>,
    /// The field's `entityType` in Kafka's message schema, which says what the field identifies, such as `topicName`,
    /// `groupId` or `brokerId`.
    pub entity: String,
}

#[derive(Clone, Debug)]
pub(super) enum Kind {
    Bool,
    /// A signed integer of this many bytes.
    Int(usize),
    Uint16,
    Uint32,
    Float64,
    Text,
    Bytes,
    Records,
    Uuid,
    Array(Box<Self>),
    Struct(Arc<Vec<Field>>),
}

/// A version range: `3+`, `0-4`, `7`, or `none` for the empty range.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Versions {
    pub from: i16,
    pub to: i16,
}

impl Versions {
    pub(super) const NONE: Self = Self { from: 1, to: 0 };

    pub(super) fn contains(self, version: i16) -> bool {
        (self.from..=self.to).contains(&version)
    }

    fn parse(text: &Json) -> Result<Self> {
        let Some(text) = text.as_str().filter(|text| *text != "none") else { return Ok(Self::NONE) };
        let number = |text: &str| text.parse::<i16>().with_context(|| format!("versions {text}"));
        Ok(match (text.strip_suffix('+'), text.split_once('-')) {
            (Some(from), _) => Self { from: number(from)?, to: i16::MAX },
            (None, Some((from, to))) => Self { from: number(from)?, to: number(to)? },
            (None, None) => Self { from: number(text)?, to: number(text)? },
        })
    }
}

/// The request and response schemas of one API.
#[derive(Debug)]
pub(super) struct Api {
    pub key: i16,
    pub request: Message,
    pub response: Message,
}

impl Api {
    pub(super) fn name(&self) -> &str {
        &self.request.name
    }
}

/// Pairs each request schema with its response schema, and returns the APIs by API key. `schemas` maps message names to
/// the JSON schemas read from Kafka's jars.
pub(super) fn apis(schemas: &BTreeMap<String, Json>) -> Result<BTreeMap<i16, Api>> {
    let mut apis = BTreeMap::new();
    for (name, schema) in schemas {
        let (Some(key), Some(bare)) = (schema["apiKey"].as_i64(), name.strip_suffix("Request")) else { continue };
        // APIs removed in Kafka 4 have only their names left.
        if schema["fields"].as_array().is_none_or(Vec::is_empty) && schema["validVersions"] == "none" {
            continue;
        }
        let response = schemas.get(&format!("{bare}Response")).with_context(|| format!("{bare} has no response"))?;
        let key = i16::try_from(key)?;
        let of = |schema| message(bare, schema).with_context(|| name.clone());
        apis.insert(key, Api { key, request: of(schema)?, response: of(response)? });
    }
    Ok(apis)
}

fn message(name: &str, schema: &Json) -> Result<Message> {
    Ok(Message {
        name: name.to_owned(),
        flexible: Versions::parse(&schema["flexibleVersions"])?,
        fields: fields(schema, schema)?,
    })
}

fn fields(of: &Json, message: &Json) -> Result<Arc<Vec<Field>>> {
    let list = of["fields"].as_array().map_or(&[][..], Vec::as_slice);
    Ok(Arc::new(list.iter().map(|json| field(json, message)).collect::<Result<_>>()?))
}

fn field(json: &Json, message: &Json) -> Result<Field> {
    let text = |name: &str| json[name].as_str().unwrap_or_default().to_owned();
    let default = match &json["default"] {
        Json::Null => None,
        Json::String(text) => Some(text.clone()),
        other => Some(other.to_string()),
    };
    Ok(Field {
        name: text("name"),
        kind: kind(&text("type"), json, message)?,
        versions: Versions::parse(&json["versions"])?,
        nullable: Versions::parse(&json["nullableVersions"])?,
        tagged: Versions::parse(&json["taggedVersions"])?,
        tag: json["tag"].as_u64().unwrap_or_default() as u32,
        flexible: json["flexibleVersions"].as_str().map(|_| Versions::parse(&json["flexibleVersions"])).transpose()?,
        default,
        entity: text("entityType"),
    })
}

fn kind(name: &str, field: &Json, message: &Json) -> Result<Kind> {
    Ok(match name {
        "bool" => Kind::Bool,
        "int8" => Kind::Int(1),
        "int16" => Kind::Int(2),
        "int32" => Kind::Int(4),
        "int64" => Kind::Int(8),
        "uint16" => Kind::Uint16,
        "uint32" => Kind::Uint32,
        "float64" => Kind::Float64,
        "string" => Kind::Text,
        "bytes" => Kind::Bytes,
        "records" => Kind::Records,
        "uuid" => Kind::Uuid,
        _ if name.starts_with("[]") => Kind::Array(Box::new(kind(&name[2..], field, message)?)),
        _ if !field["fields"].is_null() => Kind::Struct(fields(field, message)?),
        // A struct used twice is described once, under the message's commonStructs.
        _ => match message["commonStructs"].as_array().and_then(|all| all.iter().find(|one| one["name"] == name)) {
            Some(common) => Kind::Struct(fields(common, message)?),
            None => bail!("unknown type {name}"),
        },
    })
}
