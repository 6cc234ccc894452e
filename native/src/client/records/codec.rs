//! Converts between the bytes of a key or value and text: in a chosen format, or as JSON through a registered schema.

use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use bytes::Bytes;
use lab_browse::{
    formats::DataFormat,
    records::{Format as Shape, Schemas},
};
use lab_client::client::Record as NewRecord;
use lab_formats::{Envelope, Format, Schema, SchemaId};

use super::{Codec, internal::Internal, record::Headers, subjects::Subjects};
use crate::{
    base::failure::{Failure, Outcome},
    registry::client::{Client, ClientError},
};

/// The number of unknown schema IDs that are looked up for one fetch. Binary data that starts with a zero byte, such
/// as a 64-bit key, would otherwise cost one request for each record.
const UNKNOWN_IDS: usize = 20;

/// One of the two parts of a record that can have a schema.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    Key,
    Value,
}

impl Role {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Key => "key",
            Self::Value => "value",
        }
    }

    /// Returns the header that can name this part's schema, in place of a prefix.
    pub(super) fn header(self) -> &'static str {
        match self {
            Self::Key => "__key_schema_id",
            Self::Value => "__value_schema_id",
        }
    }

    /// Removes that header from a record whose part has been given a prefix. A deserializer would otherwise take
    /// the new prefix for payload.
    pub(crate) fn remove_header(self, record: &mut NewRecord) {
        record.headers.retain(|(name, _)| name != self.header());
    }
}

/// Decodes the keys and values of one topic.
#[derive(Default)]
pub(crate) struct Decoder {
    registry: Option<Arc<Client>>,
    topic: String,
    schemas: Schemas,
    /// The formats of keys and of values.
    codecs: [Codec; 2],
    internal: Option<Internal>,
    lookups: Mutex<Lookups>,
    /// The decoder for a record that a filter cannot test with this one.
    wider: Option<Box<Self>>,
    /// The partition and offset of the first record whose fields a filter needed and could not see, and why.
    pub(super) untested: OnceLock<(i32, i64, String)>,
}

#[derive(Default)]
struct Lookups {
    /// The schemas that were found, with their IDs, newest first.
    known: Vec<(SchemaId, (i32, Schema))>,
    /// The IDs that failed since records last arrived, with the reasons.
    unknown: Vec<(SchemaId, ClientError)>,
}

/// The way in which a key or value is read.
pub(super) enum Reading {
    /// It names no schema, or there is no registry.
    Plain,
    /// It starts like a schema ID, but not that of a schema which the topic uses.
    Foreign,
    Decoded(Decoded),
}

/// The result of decoding bytes that are meant to have a format or a schema.
pub(crate) struct Decoded {
    /// The schema's ID and format, if the registry has it.
    pub(crate) schema: Option<(i32, Format)>,
    /// The Protobuf message type.
    pub(crate) message: Option<String>,
    /// The format that was used in place of a registered schema.
    pub(crate) format: Option<Chosen>,
    /// The text, which for a schema is JSON, or the reason why there is none.
    pub(crate) text: Result<String, String>,
    /// Whether the registry could not be used at all, so that a later attempt may decode the same bytes.
    pub(crate) is_outage: bool,
}

/// A format that needs no registry, without the texts of its files.
pub(crate) struct Chosen {
    /// The name in `--value-format`, or `internal`.
    pub(crate) name: String,
    pub(crate) label: String,
    pub(crate) shape: Shape,
}

impl Decoded {
    fn failed(why: String) -> Self {
        Self { schema: None, message: None, format: None, text: Err(why), is_outage: false }
    }

    fn chosen(format: Chosen, text: Result<String, String>) -> Self {
        let text = text.map_err(|why| format!("Not {}: {why}", format.label));
        Self { schema: None, message: None, format: Some(format), text, is_outage: false }
    }
}

impl Decoder {
    pub(crate) fn new(registry: Option<Arc<Client>>, topic: &str, schemas: Schemas) -> Self {
        Self { registry, topic: topic.into(), schemas, internal: Internal::of(topic), ..Self::default() }
    }

    /// Returns the decoder with these formats of keys and of values.
    pub(crate) fn with_codecs(self, codecs: [Codec; 2]) -> Outcome<Self> {
        if self.registry.is_none() && codecs.iter().any(|codec| codec.format == DataFormat::Registry) {
            return Err(Failure::usage("the format `registry` needs a Schema Registry, and none is selected")
                .next("Choose another format, or start with --schema-registry or --schema-registry-url."));
        }
        Ok(Self { codecs, ..self })
    }

    /// Lets a filter try every schema on a record that has none of its topic, as in a copy of another topic.
    pub(crate) fn filtering_with_any_schema(self) -> Self {
        let wider = Self { codecs: self.codecs.clone(), ..Self::new(self.registry.clone(), &self.topic, Schemas::Any) };
        Self { wider: Some(Box::new(wider)), ..self }
    }

    /// Returns a clause about the first record that a filter could not test. A search that met one is not complete.
    pub(crate) fn untested(&self) -> Option<String> {
        let (partition, offset, why) = self.untested.get()?;
        Some(format!("the filter cannot test {}-{partition} offset {offset}: {why}", self.topic))
    }

    pub(super) fn wider(&self) -> Option<&Self> {
        self.wider.as_deref()
    }

    pub(crate) fn is_internal(&self) -> bool {
        self.internal.is_some()
    }

    /// Call this after each fetch. Its records may use schemas that the registry lacked before.
    pub(crate) fn records_arrived(&self) {
        self.wider.iter().for_each(|wider| wider.records_arrived());
        if let Some(registry) = &self.registry {
            registry.records_arrived();
            self.lookups.lock().unwrap_or_else(PoisonError::into_inner).unknown.clear();
        }
    }

    /// Reads `bytes`, which are the key or the value of a record with this `key` and these `headers`.
    pub(super) fn read(&self, key: Option<&[u8]>, headers: &Headers<'_>, role: Role, bytes: &[u8]) -> Reading {
        let codec = &self.codecs[role as usize];
        let shape = match (&codec.format, self.internal) {
            (DataFormat::Auto, Some(internal)) => {
                let text = if role == Role::Key { internal.key(bytes) } else { internal.value(key, bytes) };
                let format = Chosen { name: "internal".into(), label: "Kafka's own format".into(), shape: Shape::Json };
                return Reading::Decoded(Decoded::chosen(format, text));
            }
            (DataFormat::Auto, None) => return self.read_registered(headers, role, bytes, self.schemas),
            (DataFormat::Registry, _) => {
                return match self.read_registered(headers, role, bytes, Schemas::Any) {
                    Reading::Plain => Reading::Decoded(Decoded::failed(
                        "No schema ID: it has neither the prefix nor the header".into(),
                    )),
                    reading => reading,
                };
            }
            (DataFormat::Json | DataFormat::File(_), _) => Shape::Json,
            (DataFormat::Hex, _) => Shape::Bytes,
            _ => Shape::Text,
        };
        let format = Chosen { name: codec.format.name().into(), label: codec.format.label().into(), shape };
        Reading::Decoded(Decoded::chosen(format, codec.decode(bytes)))
    }

    fn read_registered(&self, headers: &Headers<'_>, role: Role, bytes: &[u8], schemas: Schemas) -> Reading {
        let Some(registry) = &self.registry else { return Reading::Plain };
        // The last header wins over a prefix, unless its value is null (`DualSchemaIdDeserializer`).
        let header = headers.iter().filter(|(name, _)| *name == role.header().as_bytes()).last();
        let (envelope, found) = match (header.and_then(|(_, value)| value), Envelope::prefixed(bytes)) {
            (Some(header), _) => match Envelope::with_header(header, bytes) {
                // Unlike a prefix, this header cannot be a coincidence, so it shows that the topic uses the schema.
                Some(envelope) => (envelope, self.look_up(registry, envelope.id).map(Some)),
                None => {
                    let why = format!("the header {} holds no schema ID or GUID", role.header());
                    return Reading::Decoded(Decoded::failed(why));
                }
            },
            (None, Some(envelope)) => {
                let subjects = Subjects::new(registry, &self.topic, headers, role, schemas);
                (envelope, self.look_up_among(registry, &subjects, envelope.id))
            }
            (None, None) => return Reading::Plain,
        };
        match found {
            Ok(Some((id, schema))) => {
                let (message, text) = match schema.decode_envelope(&envelope) {
                    Ok(decoded) => (decoded.message, Ok(decoded.json)),
                    Err(error) => (None, Err(format!("schema {id} does not fit: {error}"))),
                };
                let schema = Some((id, schema.format()));
                Reading::Decoded(Decoded { schema, message, format: None, text, is_outage: false })
            }
            Ok(None) => Reading::Foreign,
            Err(error) => {
                let why = format!("cannot get schema {}: {error}", envelope.id);
                Reading::Decoded(Decoded { is_outage: error.is_general, ..Decoded::failed(why) })
            }
        }
    }

    /// Returns the schema that a prefix names, if one of `subjects` has it.
    fn look_up_among(
        &self,
        registry: &Client,
        subjects: &Subjects<'_>,
        name: SchemaId,
    ) -> Result<Option<(i32, Schema)>, ClientError> {
        let is_expected = subjects.expects_schema()?;
        if !is_expected && !subjects.includes_shared() {
            return Ok(None);
        }
        match self.look_up(registry, name) {
            Ok((id, schema)) => Ok(subjects.include(id)?.then_some((id, schema))),
            Err(error) if is_expected || error.is_general => Err(error),
            Err(_) => Ok(None),
        }
    }

    fn look_up(&self, registry: &Client, name: SchemaId) -> Result<(i32, Schema), ClientError> {
        let lookups = &mut *self.lookups.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((_, found)) = lookups.known.iter().find(|(known, _)| *known == name) {
            return Ok(found.clone());
        }
        if let Some((_, error)) = lookups.unknown.iter().find(|(known, _)| *known == name) {
            return Err(error.clone());
        }
        if lookups.unknown.len() >= UNKNOWN_IDS {
            let why = "it was not looked up, because the registry lacks the IDs of many records";
            return Err(ClientError::invalid(why.into()));
        }
        let id = match name {
            SchemaId::Number(id) => Ok(id),
            SchemaId::Guid(_) => registry.id_of_guid(&name.to_string()),
        };
        let found = id.and_then(|id| Ok((id, registry.schema(id)?)));
        match &found {
            Ok(found) => {
                lookups.known.truncate(99);
                lookups.known.insert(0, (name, found.clone()));
            }
            Err(error) => lookups.unknown.push((name, error.clone())),
        }
        found
    }
}

/// Converts the text of a key or value to its bytes.
#[derive(Clone, Debug)]
pub(crate) enum Encoder {
    /// JSON to Confluent's wire format.
    Registered {
        id: i32,
        schema: Schema,
        /// The Protobuf message type, or `None` for the schema's first.
        message: Option<String>,
    },
    Chosen(Codec),
}

impl Encoder {
    /// The ID of a schema that is tried out before it is registered.
    pub(crate) const UNREGISTERED: i32 = -1;

    /// Whether `bytes` are an encoding of `text`. They can hold more than it shows, such as unknown Protobuf fields.
    pub(super) fn is_encoding(&self, bytes: &[u8], text: &[u8]) -> bool {
        let decoded = match self {
            Self::Chosen(codec) => codec.decode(bytes).ok(),
            Self::Registered { id, schema, message } => {
                let envelope = Envelope::prefixed(bytes).filter(|it| it.id == SchemaId::Number(*id));
                let decoded = envelope.and_then(|it| schema.decode_envelope(&it).ok());
                decoded.filter(|it| message.is_none() || it.message == *message).map(|it| it.json)
            }
        };
        decoded.is_some_and(|decoded| decoded.as_bytes() == text)
    }

    /// Returns the bytes, or a predicate such as "does not match schema 7". Skipped checks are added to `notes`.
    pub(crate) fn encode(&self, text: &[u8], notes: &mut Vec<String>) -> Result<Bytes, String> {
        let (id, schema, message) = match self {
            Self::Registered { id, schema, message } => (*id, schema, message.as_deref()),
            Self::Chosen(codec) => {
                let mismatch = |why| format!("does not fit the format {}: {why}", codec.format.name());
                return codec.encode(text, notes).map_err(mismatch);
            }
        };
        let mismatch = |why: &str| match id {
            Self::UNREGISTERED => format!("does not match the schema file: {why}"),
            id => format!("does not match schema {id}: {why}"),
        };
        let json = str::from_utf8(text).map_err(|_| mismatch("it is not UTF-8 text"))?;
        let encoded = schema.encode_with_notes(id, json, message).map_err(|error| mismatch(&error.to_string()))?;
        notes.extend(encoded.notes);
        Ok(encoded.record.into())
    }
}

/// Returns `bytes` as text, unless they are invalid UTF-8 or have control characters that text does not have.
pub(crate) fn text_of(bytes: &[u8]) -> Option<&str> {
    let is_binary = |byte: &u8| *byte < b' ' && !matches!(byte, b'\t' | b'\n' | b'\r' | 0x1b);
    str::from_utf8(bytes).ok().filter(|_| !bytes.iter().any(is_binary))
}

/// Parses hexadecimal digits, between which there may be white space.
pub(crate) fn bytes_of_hex(text: &str) -> Result<Bytes, String> {
    let digits: String = text.split_whitespace().collect();
    hex::decode(&digits).map(Bytes::from).map_err(|_| "is not pairs of hexadecimal digits, such as 00 ff".into())
}
