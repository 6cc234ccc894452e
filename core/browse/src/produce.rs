//! The calls that check and produce a record.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{
    Command, Connection,
    api::call,
    command::{is_hidden, quote},
    formats::DataFormat,
};

/// The longest text that a command takes as an argument. Linux allows 128 KiB.
const MAX_ARGUMENT_BYTES: usize = 32 << 10;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Produce {
    pub topic: String,
    /// The partition, or `None` to choose it by the key's murmur2 hash, as Kafka's producer does.
    pub partition: Option<i32>,
    pub key: Payload,
    pub value: Payload,
    /// The headers. Their values cannot use a schema.
    pub headers: Vec<(String, Payload)>,
    pub acks: Acks,
}
call!(Produce, "records/produce", writes, Produced);

/// The source of the bytes of a key, value or header.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Payload {
    /// Null, which as a value is a tombstone.
    #[default]
    Null,
    Text(String),
    /// Hexadecimal digits. White space is ignored.
    Hex(String),
    /// JSON to encode with a registered schema, in Confluent's wire format.
    Schema {
        id: i32,
        json: String,
        /// The Protobuf message type, or `None` for the schema's first.
        message: Option<String>,
    },
    /// Text to encode in a format that needs no registry.
    Formatted {
        format: DataFormat,
        text: String,
    },
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Acks {
    #[default]
    #[serde(rename = "all")]
    All,
    #[serde(rename = "1")]
    Leader,
    #[serde(rename = "0")]
    None,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Produced {
    pub partition: i32,
    /// The record's offset, which is unknown with `acks=0`.
    pub offset: Option<i64>,
    pub command: String,
}

/// Encodes a record without producing it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PreviewProduce(pub Produce);
call!(PreviewProduce, "records/preview", reads, ProducePreview);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProducePreview {
    /// The partition that the record would go to, or `None` if the producer is free to choose.
    pub partition: Option<i32>,
    /// The key's size in bytes, or the reason why it cannot be encoded.
    pub key: Result<usize, String>,
    /// The value's size in bytes, or the reason why it cannot be encoded.
    pub value: Result<usize, String>,
    /// A sentence for each check of a schema that was skipped.
    pub notes: Vec<String>,
}

/// Searches the newest records for a key, for a moment. Clients partition keys in different ways (librdkafka by CRC32),
/// and a key's order and its tombstones work only within one partition.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FindKey {
    pub topic: String,
    pub key: Payload,
}
call!(FindKey, "records/find-key", reads, KeySearch);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeySearch {
    /// The partition and offset of the newest record with the key.
    pub found: Option<(i32, i64)>,
    /// Whether the topic has records that were not searched.
    pub is_partial: bool,
}

impl Payload {
    fn text(&self) -> Option<&str> {
        match self {
            Self::Text(text) | Self::Schema { json: text, .. } | Self::Formatted { text, .. } => Some(text),
            Self::Null | Self::Hex(_) => None,
        }
    }

    fn fits_argument(&self) -> bool {
        *self == Self::Null || self.text().is_some_and(fits_argument)
    }
}

fn fits_argument(text: &str) -> bool {
    text.len() <= MAX_ARGUMENT_BYTES && !text.chars().any(is_hidden)
}

impl Produce {
    /// Returns the command that produces the same record. A record that options cannot express is piped in as JSON.
    pub fn command(&self, connection: &Connection) -> String {
        let acks = match self.acks {
            Acks::All => None,
            Acks::Leader => Some(1),
            Acks::None => Some(0),
        };
        let mut command =
            Command::new("produce").operand(&self.topic).options("--partition", self.partition).options("--acks", acks);
        let mut registry = None;
        for (part, payload) in [("key", &self.key), ("value", &self.value)] {
            if let Payload::Schema { id, message, .. } = payload {
                command =
                    command.option(&format!("--{part}-schema-id"), id).options(&format!("--{part}-message"), message);
                registry = connection.schema_registry_url.as_ref();
            }
            if let Payload::Formatted { format, .. } = payload {
                command = command.format(part, format);
            }
        }
        command = command.options("--schema-registry-url", registry);
        let as_option = |(name, value): &(String, Payload)| {
            let is_simple = !name.is_empty() && !name.contains('=');
            Some(format!("{name}={}", value.text()?)).filter(|header| is_simple && fits_argument(header))
        };
        match self.headers.iter().map(as_option).collect::<Option<Vec<_>>>() {
            Some(headers) if self.key.fits_argument() && self.value.fits_argument() => command
                .options("--key", self.key.text())
                .options("--header", headers)
                .options("--value", self.value.text())
                .flag("--tombstone", self.value == Payload::Null)
                .line(connection),
            _ => {
                let line = command.option("--input", "json").line(connection);
                format!("printf '%s\\n' {} | {line}", quote(&self.to_json().to_string()))
            }
        }
    }

    fn to_json(&self) -> Value {
        let header = |(name, value): &(String, Payload)| match value {
            Payload::Hex(hex) => json!([name, null, hex]),
            value => json!([name, value.text()]),
        };
        let mut object = json!({ "headers": self.headers.iter().map(header).collect::<Vec<_>>() });
        for (part, payload) in [("key", &self.key), ("value", &self.value)] {
            match payload {
                Payload::Hex(hex) => object[format!("{part}_hex")] = json!(hex),
                payload => object[part] = json!(payload.text()),
            }
        }
        object
    }
}
