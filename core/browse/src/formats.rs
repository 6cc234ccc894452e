//! The formats that a user can choose for a topic's keys and values.

use serde::{Deserialize, Serialize};

use crate::{Command, api::call};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Formats {
    pub key: DataFormat,
    pub value: DataFormat,
}

/// The serialization of a key or a value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DataFormat {
    /// Kafka's own format in an internal topic, a schema of the topic's subjects, or else the stored bytes.
    #[default]
    Auto,
    Text,
    Json,
    Hex,
    /// Confluent's wire format, with any schema of the registry.
    Registry,
    // The big-endian numbers of Java's `ShortSerializer` and its siblings.
    Short,
    Int,
    Long,
    Float,
    Double,
    /// The 36 characters that Java's `UUIDSerializer` writes.
    Uuid,
    /// A UUID as 16 bytes.
    BinaryUuid,
    /// Avro or Protobuf without a schema ID.
    File(SchemaFiles),
}

/// A schema in files on the user's machine.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct SchemaFiles {
    /// The schema's own file, and then those that it may import.
    pub files: Vec<SchemaFile>,
    /// The Protobuf message type, which is required if the file declares several.
    pub message: Option<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SchemaFile {
    pub name: String,
    pub text: String,
}

/// Parses a schema's files, and returns the names of its Protobuf messages. Other schemas have none.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CheckSchemaFiles {
    pub files: Vec<SchemaFile>,
}
call!(CheckSchemaFiles, "records/check-files", reads, Vec<String>);

impl DataFormat {
    /// The formats that need no file.
    pub const NAMED: [Self; 12] = [
        Self::Auto,
        Self::Text,
        Self::Json,
        Self::Hex,
        Self::Registry,
        Self::Short,
        Self::Int,
        Self::Long,
        Self::Float,
        Self::Double,
        Self::Uuid,
        Self::BinaryUuid,
    ];

    /// Returns the value of `--key-format` or `--value-format`.
    pub fn name(&self) -> &str {
        self.names().0
    }

    /// Returns the name that the page shows.
    pub fn label(&self) -> &str {
        self.names().1
    }

    fn names(&self) -> (&str, &str) {
        match self {
            Self::Auto => ("auto", "Automatic"),
            Self::Text => ("text", "Text"),
            Self::Json => ("json", "JSON"),
            Self::Hex => ("hex", "Hex"),
            Self::Registry => ("registry", "Schema Registry"),
            Self::Short => ("short", "Short"),
            Self::Int => ("int", "Integer"),
            Self::Long => ("long", "Long"),
            Self::Float => ("float", "Float"),
            Self::Double => ("double", "Double"),
            Self::Uuid => ("uuid", "UUID"),
            Self::BinaryUuid => ("binary-uuid", "Binary UUID"),
            Self::File(schema) => {
                let name = schema.files.first().map_or("", |file| &file.name);
                (name, name)
            }
        }
    }

    pub fn named(name: &str) -> Option<Self> {
        Self::NAMED.into_iter().find(|format| format.name().eq_ignore_ascii_case(name))
    }
}

impl Command {
    pub(crate) fn formats(self, formats: &Formats) -> Self {
        self.format("key", &formats.key).format("value", &formats.value)
    }

    /// Adds the options that choose `format` for `part`, which is `key` or `value`.
    pub(crate) fn format(self, part: &str, format: &DataFormat) -> Self {
        let option = format!("--{part}-format");
        match format {
            DataFormat::Auto => self,
            DataFormat::File(schema) => {
                self.option(&option, format.name()).options(&format!("--{part}-message"), &schema.message)
            }
            _ => self.option(&option, format.name()),
        }
    }
}
