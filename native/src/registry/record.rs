//! The records of the topic `_schemas`: JSON keys and values in Confluent's format.

use std::sync::{Arc, LazyLock, OnceLock};

use lab_formats::{CompatibilityPolicy, Format};
use lab_schema::Level;
use regex_lite::Regex;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use sha2::{Digest, Sha256};

use super::{guid, references::Reference};

/// The start of the subject in a `NOOP` record that reserves an ID. Other registries ignore `NOOP` records.
const RESERVED_PREFIX: &str = "kafka-lab:deleted-id:";
/// The fields that make a schema a data contract.
pub(super) const CONTRACT_FIELDS: [&str; 2] = ["metadata", "ruleSet"];

/// A subject, or `None` for the whole registry.
pub(super) type Scope = Option<String>;
/// A hash that identifies the content of a schema, in the form of a UUID.
pub(super) type Fingerprint = Arc<str>;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Key {
    Schema { subject: String, version: i32 },
    Config(Scope),
    Mode(Scope),
    DeleteSubject(String),
    ClearSubject(Scope),
    Reserved(i32),
}

/// The meaning of one record. `None` stands for a tombstone.
#[derive(Clone, Debug)]
pub(super) enum Change {
    Schema {
        subject: String,
        version: i32,
        entry: Option<Entry>,
    },
    Config(Scope, Option<Config>),
    Mode(Scope, Option<Mode>),
    /// Soft-deletes a subject's versions up to the given one.
    DeleteSubject(String, Option<i32>),
    /// Removes the soft-deleted versions. Only other registries write it, before an import.
    ClearSubject(Scope),
    /// Keeps the ID of a permanently deleted schema from being used for any other.
    Reserve(i32, Fingerprint),
}

/// One version of a subject.
#[derive(Clone, Debug)]
pub(super) struct Entry {
    pub(super) id: i32,
    pub(super) definition: Arc<Definition>,
    pub(super) is_deleted: bool,
    /// The timestamp of the version's record, once that has been read from the topic.
    pub(super) timestamp_ms: Option<i64>,
}

/// A schema as it is stored.
#[derive(Debug)]
pub(super) struct Definition {
    pub(super) format: Format,
    pub(super) text: String,
    pub(super) references: Vec<Reference>,
    /// The further fields of the record: its `guid`, and those that another registry added.
    pub(super) other: Map<String, Value>,
    pub(super) fingerprint: Fingerprint,
    /// The GUID that Confluent's registry gives this content.
    pub(super) derived_guid: String,
    /// The fingerprints of the canonical and the normalized form, once the text has been parsed.
    pub(super) forms: OnceLock<[Fingerprint; 2]>,
}

impl Definition {
    pub(super) fn new(format: Format, text: String, references: Vec<Reference>, other: Map<String, Value>) -> Self {
        let fingerprint = fingerprint(format, &text, &references);
        let derived_guid = guid::derive(&text, &references, &other);
        Self { format, text, references, other, fingerprint, derived_guid, forms: OnceLock::new() }
    }

    /// Returns a copy whose record stores `guid`.
    pub(super) fn with_guid(&self, guid: &str) -> Self {
        let mut other = self.other.clone();
        other.insert("guid".into(), guid.into());
        Self::new(self.format, self.text.clone(), self.references.clone(), other)
    }

    /// Returns the GUID in the record. Release 0.4.0 and Confluent's registry store none.
    pub(super) fn stored_guid(&self) -> Option<&str> {
        self.other.get("guid").and_then(Value::as_str)
    }

    /// Returns the GUID to report. Without a stored one, it is the fingerprint, which release 0.4.0 has reported.
    pub(super) fn guid(&self) -> &str {
        self.stored_guid().unwrap_or(&self.fingerprint)
    }

    /// Returns each GUID by which a record may name this schema, because any registry may have reported it. They are in
    /// lower case.
    pub(super) fn known_guids(&self) -> [String; 3] {
        [self.guid(), &self.derived_guid, &self.fingerprint].map(str::to_ascii_lowercase)
    }

    pub(super) fn is_contract(&self) -> bool {
        CONTRACT_FIELDS.iter().any(|field| self.other.get(*field).is_some_and(has_content))
    }
}

pub(super) fn fingerprint(format: Format, text: &str, references: &[Reference]) -> Fingerprint {
    let references: Vec<_> = references.iter().map(|it| (&it.name, &it.subject, it.version)).collect();
    let hex =
        hex::encode(Sha256::new().chain_update(json!([format, references]).to_string()).chain_update(text).finalize());
    [&hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..32]].join("-").into()
}

/// Whether `value` holds anything but `null`, `false` and empty containers, which clients send for unused features.
pub(super) fn has_content(value: &Value) -> bool {
    match value {
        Value::Null | Value::Bool(false) => false,
        Value::String(text) => !text.is_empty(),
        Value::Array(items) => !items.is_empty(),
        Value::Object(fields) => fields.values().any(has_content),
        _ => true,
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Config {
    #[serde(rename = "compatibilityLevel", skip_serializing_if = "Option::is_none")]
    pub(super) level: Option<Level>,
    #[serde(rename = "compatibilityPolicy", skip_serializing_if = "Option::is_none")]
    pub(super) policy: Option<CompatibilityPolicy>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) normalize: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) alias: Option<String>,
    #[serde(rename = "validateNewSchemas", skip_serializing_if = "Option::is_none")]
    pub(super) validate_new_schemas: Option<bool>,
    /// The settings that have no effect here, such as those that another registry added to the record.
    #[serde(flatten)]
    pub(super) other: Map<String, Value>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub(super) enum Mode {
    #[default]
    ReadWrite,
    ReadOnly,
    /// As the global mode, this overrides the subjects' own modes.
    #[serde(rename = "READONLY_OVERRIDE")]
    ReadOnlyOverride,
    Import,
}

#[derive(Serialize, Deserialize)]
struct SchemaValue {
    #[serde(default)]
    subject: String,
    #[serde(default)]
    version: i32,
    id: i32,
    #[serde(rename = "schemaType", skip_serializing_if = "Option::is_none")]
    format: Option<Format>,
    #[serde(skip_serializing_if = "Option::is_none")]
    references: Option<Vec<Reference>>,
    schema: String,
    #[serde(default)]
    deleted: bool,
    #[serde(flatten)]
    other: Map<String, Value>,
}

impl Key {
    /// Returns the key's bytes. Compaction compares bytes, so the fields are in Confluent's order.
    pub(super) fn encode(&self) -> String {
        let plain =
            |keytype: &str, subject: Value| format!(r#"{{"keytype":"{keytype}","subject":{subject},"magic":0}}"#);
        match self {
            Self::Schema { subject, version } => {
                format!(r#"{{"keytype":"SCHEMA","subject":{},"version":{version},"magic":1}}"#, json!(subject))
            }
            Self::Config(scope) => plain("CONFIG", json!(scope)),
            Self::Mode(scope) => plain("MODE", json!(scope)),
            Self::DeleteSubject(subject) => plain("DELETE_SUBJECT", json!(subject)),
            Self::ClearSubject(scope) => plain("CLEAR_SUBJECT", json!(scope)),
            Self::Reserved(id) => plain("NOOP", json!(format!("{RESERVED_PREFIX}{id}"))),
        }
    }

    /// Returns `None` for a key whose records have no effect.
    fn decode(key: &Value) -> Result<Option<Self>, String> {
        let scope = key["subject"].as_str().map(String::from);
        let subject = || scope.clone().ok_or("its key has no subject");
        Ok(Some(match key["keytype"].as_str().ok_or("its key is not JSON with a keytype")? {
            "SCHEMA" => {
                let version = i32::deserialize(&key["version"]).ok().filter(|version| *version > 0);
                Self::Schema { subject: subject()?, version: version.ok_or("its key has no valid version")? }
            }
            "CONFIG" => Self::Config(scope),
            "MODE" => Self::Mode(scope),
            "DELETE_SUBJECT" => Self::DeleteSubject(subject()?),
            "CLEAR_SUBJECT" => Self::ClearSubject(scope),
            "NOOP" => {
                return Ok(scope.and_then(|it| it.strip_prefix(RESERVED_PREFIX)?.parse().ok()).map(Self::Reserved));
            }
            "CONTEXT" => return Ok(None),
            other => return Err(format!("its keytype {other} is unknown")),
        }))
    }
}

impl Change {
    pub(super) fn key(&self) -> Key {
        match self {
            Self::Schema { subject, version, .. } => Key::Schema { subject: subject.clone(), version: *version },
            Self::Config(scope, _) => Key::Config(scope.clone()),
            Self::Mode(scope, _) => Key::Mode(scope.clone()),
            Self::DeleteSubject(subject, _) => Key::DeleteSubject(subject.clone()),
            Self::ClearSubject(scope) => Key::ClearSubject(scope.clone()),
            Self::Reserve(id, _) => Key::Reserved(*id),
        }
    }

    /// Returns the record's value, or `None` for a tombstone.
    pub(super) fn value(&self) -> Option<String> {
        let value = match self {
            Self::Schema { subject, version, entry } => {
                let Entry { id, definition, is_deleted, .. } = entry.as_ref()?;
                let value = SchemaValue {
                    subject: subject.clone(),
                    version: *version,
                    id: *id,
                    format: Some(definition.format).filter(|format| *format != Format::Avro),
                    references: Some(definition.references.clone()).filter(|all| !all.is_empty()),
                    schema: definition.text.clone(),
                    deleted: *is_deleted,
                    other: definition.other.clone(),
                };
                return Some(serde_json::to_string(&value).expect("all keys are strings"));
            }
            Self::Config(_, config) => json!(config.as_ref()?),
            Self::Mode(_, mode) => json!({ "mode": (*mode)? }),
            Self::DeleteSubject(subject, version) => json!({ "subject": subject, "version": (*version)? }),
            Self::ClearSubject(scope) => json!({ "subject": scope }),
            Self::Reserve(id, fingerprint) => json!({ "id": id, "fingerprint": fingerprint }),
        };
        Some(value.to_string())
    }

    fn decode(key: Key, value: Option<&[u8]>, timestamp_ms: i64) -> Result<Option<Self>, String> {
        let invalid = |error: serde_json::Error| format!("its value is not valid: {error}");
        let value: Value = serde_json::from_slice(value.unwrap_or(b"null")).map_err(invalid)?;
        let is_tombstone = value.is_null();
        Ok(Some(match key {
            // Each context has its own IDs, which would collide with those of the default context.
            Key::Schema { subject, .. } if subject.starts_with(":.") && !is_tombstone => {
                return Err("it belongs to a context".into());
            }
            Key::Schema { subject, version } => {
                let entry = Option::<SchemaValue>::deserialize(value).map_err(invalid)?.map(|it| {
                    let (format, references) = (it.format.unwrap_or_default(), it.references.unwrap_or_default());
                    let definition = Arc::new(Definition::new(format, it.schema, references, it.other));
                    Entry { id: it.id, definition, is_deleted: it.deleted, timestamp_ms: Some(timestamp_ms) }
                });
                Self::Schema { subject, version, entry }
            }
            Key::Config(scope) => {
                let mut config = Option::<Config>::deserialize(value).map_err(invalid)?;
                config.iter_mut().for_each(|config| config.other.retain(|field, _| field != "subject"));
                Self::Config(scope, config)
            }
            Key::Mode(scope) if is_tombstone => Self::Mode(scope, None),
            Key::Mode(scope) => Self::Mode(scope, Some(Mode::deserialize(&value["mode"]).map_err(invalid)?)),
            Key::DeleteSubject(subject) if is_tombstone => Self::DeleteSubject(subject, None),
            Key::DeleteSubject(subject) => {
                Self::DeleteSubject(subject, Some(i32::deserialize(&value["version"]).map_err(invalid)?))
            }
            Key::ClearSubject(_) | Key::Reserved(_) if is_tombstone => return Ok(None),
            Key::ClearSubject(scope) => Self::ClearSubject(scope),
            Key::Reserved(id) => Self::Reserve(id, value["fingerprint"].as_str().unwrap_or_default().into()),
        }))
    }
}

/// The result of decoding a record.
#[derive(Debug)]
pub(super) enum Decoded {
    Change(Change),
    NoEffect,
    Unreadable(Unreadable),
}

/// The facts that can still be found in a record that the registry does not understand.
#[derive(Clone, Debug)]
pub(super) struct Unreadable {
    pub(super) cause: String,
    pub(super) key: Option<Key>,
    /// Every number in the value that could be a schema ID.
    pub(super) ids: Vec<i32>,
    /// Whether the record is a schema whose ID could be any number.
    pub(super) hides_id: bool,
}

pub(super) fn decode(raw_key: &[u8], value: Option<&[u8]>, timestamp_ms: i64) -> Decoded {
    // The number must be followed by something, or it may have been truncated.
    static ID: LazyLock<Regex> = LazyLock::new(|| Regex::new(r#""id"\s*:\s*"?(\d+)\D"#).expect("a valid pattern"));
    let key = Key::decode(&serde_json::from_slice(raw_key).unwrap_or_default());
    let change = key.clone().and_then(|key| key.map_or(Ok(None), |key| Change::decode(key, value, timestamp_ms)));
    match (change, value) {
        (Ok(Some(change)), _) => Decoded::Change(change),
        (Ok(None), _) | (Err(_), None) => Decoded::NoEffect,
        (Err(cause), Some(value)) => {
            let (key, text) = (key.ok().flatten(), String::from_utf8_lossy(value));
            let mut ids: Vec<i32> = ID.captures_iter(&text).filter_map(|found| found[1].parse().ok()).collect();
            if let Some(Key::Reserved(id)) = key {
                ids.push(id);
            }
            let is_schema = match &key {
                Some(key) => matches!(key, Key::Schema { .. }),
                None => String::from_utf8_lossy(raw_key).contains(r#""SCHEMA""#),
            };
            Decoded::Unreadable(Unreadable { cause, key, hides_id: is_schema && ids.is_empty(), ids })
        }
    }
}
