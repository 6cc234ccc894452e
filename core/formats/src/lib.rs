//! Avro, Protobuf and JSON Schema for the Schema Registry and its serializers.
//!
//! A [`Schema`] of any format gives its canonical text, checks compatibility, and converts records to and from JSON.
//! JSON is passed as text, which keeps the order of fields and every digit of a number.
//!
//! `docs/reference/schemas.md` describes the JSON of records, and the canonical text of each format.

#![forbid(unsafe_code)]

mod avro;
mod bare;
mod decimal;
mod error;
mod json;
mod json_schema;
mod limits;
mod output;
mod protobuf;
mod source;
mod wire;

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

pub use error::Error;
pub(crate) use lab_schema::Violation;
pub use limits::{MAX_REFERENCES, MAX_SCHEMA_BYTES};
use serde::{Deserialize, Serialize};
pub use source::{defined_avro_types, format_of_json, needed_avro_types, needed_json_refs};
pub use wire::{Envelope, SchemaId, schema_id};

use crate::avro::Avro;
use crate::json::Json;
use crate::json_schema::JsonSchema;
use crate::protobuf::Protobuf;

/// A schema language: the registry's `schemaType`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Format {
    /// Apache Avro.
    #[default]
    Avro,
    /// Protocol Buffers.
    Protobuf,
    /// JSON Schema.
    Json,
}

/// The registry's `compatibilityPolicy`, which affects only JSON Schema.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum CompatibilityPolicy {
    /// The content model decides whether a property may be added or removed.
    #[default]
    Strict,
    /// An open content model may also gain optional properties or stop being open, and a closed one may lose some.
    Lenient,
}

/// A schema that another one imports.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reference {
    /// The name in the importing schema: an Avro type, a Protobuf import or the target of a `$ref`.
    pub name: String,
    /// The text of the imported schema.
    pub text: String,
}

/// A decoded key or value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Decoded {
    /// The value, as compact JSON.
    pub json: String,
    /// The full name of the message, if the format is Protobuf.
    pub message: Option<String>,
}

/// An encoded key or value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Encoded {
    /// The bytes in Confluent's wire format.
    pub record: Vec<u8>,
    /// A sentence for each check that was skipped, which the user should see.
    pub notes: Vec<String>,
}

/// A parsed schema with its references resolved. Clones share their memory.
#[derive(Clone)]
pub struct Schema(Arc<Parsed>);

enum Parsed {
    Avro(Avro),
    Protobuf(Protobuf),
    Json(JsonSchema),
}

impl Format {
    /// Every format.
    pub const ALL: [Self; 3] = [Self::Avro, Self::Protobuf, Self::Json];

    /// Returns the name in the REST API.
    pub fn name(self) -> &'static str {
        match self {
            Self::Avro => "AVRO",
            Self::Protobuf => "PROTOBUF",
            Self::Json => "JSON",
        }
    }
}

impl fmt::Display for Format {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

impl FromStr for Format {
    type Err = Error;

    fn from_str(name: &str) -> Result<Self, Error> {
        let found = Self::ALL.into_iter().find(|format| format.name().eq_ignore_ascii_case(name));
        found.ok_or_else(|| Error::new(format!("unknown schema type {name:?}; use AVRO, PROTOBUF or JSON")))
    }
}

/// Returns the imports of `.proto` source that are not built in, in their order. Each needs a reference with that name,
/// unless only options use it.
pub fn protobuf_imports(text: &str) -> Result<Vec<String>, Error> {
    let text = without_bom(text);
    limits::check_sizes(text, &[])?;
    protobuf::imports(text)
}

impl Schema {
    /// Parses a schema. Protobuf may be `.proto` source or a `FileDescriptorProto` in base64.
    ///
    /// `references` holds direct and indirect references, each after those that it needs. A repeated name is ignored.
    pub fn parse(format: Format, text: &str, references: &[Reference]) -> Result<Self, Error> {
        let mut names = BTreeSet::new();
        let references = references.iter().filter(|reference| names.insert(&reference.name));
        let references: Vec<_> = references.map(|it| (it.name.as_str(), without_bom(&it.text))).collect();
        let text = without_bom(text);
        limits::check_sizes(text, &references)?;
        let schema = Self(Arc::new(match format {
            Format::Avro => Parsed::Avro(Avro::parse(text, &references)?),
            Format::Protobuf => Parsed::Protobuf(Protobuf::parse(text, &references)?),
            Format::Json => Parsed::Json(JsonSchema::parse(text, &references)?),
        }));
        // The registry stores the canonical text, which can be longer, and must be able to parse it again.
        limits::check_sizes(schema.text(), &references)?;
        Ok(schema)
    }

    /// Checks that Avro's field defaults match their types. [`Self::parse`] does not, so that stored schemas load.
    pub fn check_defaults(&self) -> Result<(), Error> {
        match &*self.0 {
            Parsed::Avro(avro) => avro.check_defaults(),
            Parsed::Protobuf(_) | Parsed::Json(_) => Ok(()),
        }
    }

    /// Checks what Confluent's registry requires of a new schema unless `validateNewSchemas` is false: Avro's names and
    /// namespaces follow the specification, and its defaults match their types, also in the referenced types it uses.
    pub fn check_new(&self) -> Result<(), Error> {
        match &*self.0 {
            Parsed::Avro(avro) => avro.check_new(),
            Parsed::Protobuf(_) | Parsed::Json(_) => Ok(()),
        }
    }

    /// Tests whether two schemas are the same once they are parsed and their references are resolved.
    ///
    /// To find a stored schema, Confluent also requires that the request has the same references or none
    /// (`ParsedSchema.canLookup`), which the caller checks.
    pub fn is_equivalent(&self, other: &Self) -> bool {
        match (&*self.0, &*other.0) {
            (Parsed::Avro(first), Parsed::Avro(second)) => first.is_equivalent(second),
            (Parsed::Protobuf(first), Parsed::Protobuf(second)) => first.is_equivalent(second),
            (Parsed::Json(first), Parsed::Json(second)) => first.is_equivalent(second),
            _ => false,
        }
    }

    /// Returns the schema's language.
    pub fn format(&self) -> Format {
        match &*self.0 {
            Parsed::Avro(_) => Format::Avro,
            Parsed::Protobuf(_) => Format::Protobuf,
            Parsed::Json(_) => Format::Json,
        }
    }

    /// Returns the canonical text, which identifies the schema together with its format and references.
    pub fn text(&self) -> &str {
        match &*self.0 {
            Parsed::Avro(avro) => &avro.text,
            Parsed::Protobuf(protobuf) => &protobuf.text,
            Parsed::Json(json) => &json.text,
        }
    }

    /// Returns the text for `normalize=true`, in which order and spelling without a meaning are uniform too.
    pub fn normalized(&self) -> String {
        let normalized = match &*self.0 {
            Parsed::Avro(avro) => avro.normalized(),
            Parsed::Protobuf(protobuf) => protobuf.normalized(),
            Parsed::Json(json) => json.normalized(),
        };
        // Qualified names can take a schema past a limit, and then it is stored as it is.
        normalized.ok().filter(|text| text.len() <= MAX_SCHEMA_BYTES).unwrap_or_else(|| self.text().to_owned())
    }

    /// Whether a request for this Protobuf schema with `normalize=true` finds `stored`, whichever release normalized
    /// that. For the other formats, this is [`Self::is_equivalent`].
    pub fn is_equivalent_normalized(&self, stored: &Self) -> bool {
        match (&*self.0, &*stored.0) {
            (Parsed::Protobuf(own), Parsed::Protobuf(stored)) => own.is_equivalent_normalized(stored),
            _ => self.is_equivalent(stored),
        }
    }

    /// Returns sentences on the imports and options of a Protobuf schema that were accepted without a check.
    pub fn unchecked_declarations(&self) -> Vec<String> {
        match &*self.0 {
            Parsed::Protobuf(protobuf) => protobuf.unchecked(),
            Parsed::Avro(_) | Parsed::Json(_) => Vec::new(),
        }
    }

    /// Whether a Protobuf message has other indexes in the normalized text, so that the same record means another
    /// message there.
    pub fn normalizing_changes_indexes(&self) -> bool {
        matches!(&*self.0, Parsed::Protobuf(protobuf) if protobuf.normalizing_changes_indexes())
    }

    /// Like [`Self::serialized`], but each Protobuf message has the same indexes as in the canonical text.
    pub fn serialized_by_index(&self) -> String {
        match &*self.0 {
            Parsed::Protobuf(protobuf) => protobuf.serialized_by_index(),
            Parsed::Avro(_) | Parsed::Json(_) => self.text().to_owned(),
        }
    }

    /// Returns Protobuf's `FileDescriptorProto` in base64, in the order of `protoc`, or else the canonical text.
    pub fn serialized(&self) -> String {
        match &*self.0 {
            Parsed::Protobuf(protobuf) => protobuf.serialized(),
            Parsed::Avro(_) | Parsed::Json(_) => self.text().to_owned(),
        }
    }

    /// Returns the canonical text with indentation.
    pub fn pretty(&self) -> String {
        let json = (self.format() != Format::Protobuf).then(|| self.text()).map(Json::parse);
        json.and_then(Result::ok).map_or_else(|| self.text().to_owned(), |json| format!("{json:#}"))
    }

    /// Lists the reasons why this schema cannot read data written with `writer`. None means compatible.
    pub fn violations_reading(&self, writer: &Self) -> Vec<Violation> {
        self.violations_reading_with(writer, CompatibilityPolicy::Strict)
    }

    /// Like [`Self::violations_reading`], under the given policy.
    pub fn violations_reading_with(&self, writer: &Self, policy: CompatibilityPolicy) -> Vec<Violation> {
        match (&*self.0, &*writer.0) {
            (Parsed::Avro(reader), Parsed::Avro(writer)) => lab_schema::avro::violations(&reader.types, &writer.types),
            (Parsed::Protobuf(reader), Parsed::Protobuf(writer)) => reader.violations_reading(writer),
            (Parsed::Json(reader), Parsed::Json(writer)) => reader.violations_reading(writer, policy),
            _ => vec![Violation {
                field: String::new(),
                rule: "SCHEMA_TYPE_CHANGED",
                problem: format!("is written as {} and read as {}", writer.format(), self.format()),
            }],
        }
    }

    /// Describes how this schema can fail to read data written with `writer`, although the change is accepted.
    pub fn risks(&self, writer: &Self) -> Vec<String> {
        self.risks_with(writer, CompatibilityPolicy::Strict)
    }

    /// Like [`Self::risks`], under the given policy.
    pub fn risks_with(&self, writer: &Self, policy: CompatibilityPolicy) -> Vec<String> {
        match (&*self.0, &*writer.0) {
            (Parsed::Json(reader), Parsed::Json(writer)) => reader.risks(writer, policy),
            (Parsed::Protobuf(reader), Parsed::Protobuf(writer)) => reader.risks(writer),
            _ => Vec::new(),
        }
    }

    /// Decodes a whole key or value in Confluent's wire format. The caller selects this schema by [`schema_id`].
    pub fn decode(&self, record: &[u8]) -> Result<Decoded, Error> {
        let missing = || Error::new("the value does not start with the magic byte 0 and a schema ID");
        self.decode_envelope(&Envelope::prefixed(record).ok_or_else(missing)?)
    }

    /// Decodes the payload of `envelope`. The caller selects this schema by [`Envelope::id`].
    pub fn decode_envelope(&self, envelope: &Envelope<'_>) -> Result<Decoded, Error> {
        let payload = envelope.payload;
        match &*self.0 {
            Parsed::Avro(avro) => Ok(Decoded { json: avro.decode(payload)?, message: None }),
            Parsed::Protobuf(protobuf) if let Some(indexes) = envelope.indexes => protobuf.decode_at(indexes, payload),
            Parsed::Protobuf(protobuf) => protobuf.decode(payload),
            Parsed::Json(_) => Ok(Decoded { json: json_schema::decode(payload)?, message: None }),
        }
    }

    /// Encodes JSON as a whole key or value in Confluent's wire format.
    ///
    /// `message` is the full or simple name of a Protobuf message, and defaults to the first one.
    pub fn encode(&self, id: i32, json: &str, message: Option<&str>) -> Result<Vec<u8>, Error> {
        self.encode_with_notes(id, json, message).map(|encoded| encoded.record)
    }

    /// Like [`Self::encode`], and also reports the checks that were skipped.
    pub fn encode_with_notes(&self, id: i32, json: &str, message: Option<&str>) -> Result<Encoded, Error> {
        let value = Json::parse(without_bom(json)).map_err(|error| Error::new(format!("the value {error}")))?;
        let mut budget = limits::Budget::for_record(json.len());
        let mut record = wire::prefix(id);
        let mut notes = Vec::new();
        match &*self.0 {
            Parsed::Avro(avro) => avro.encode(&value, &mut budget, &mut record)?,
            Parsed::Protobuf(protobuf) => protobuf.encode(&value, message, &mut record)?,
            Parsed::Json(schema) => notes = schema.encode(&value, &mut budget, &mut record)?,
        }
        Ok(Encoded { record, notes })
    }
}

impl fmt::Debug for Schema {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Schema").field(&self.format()).field(&self.text()).finish()
    }
}

/// Removes the byte order mark that some Windows editors write.
fn without_bom(text: &str) -> &str {
    text.strip_prefix('\u{feff}').unwrap_or(text)
}
