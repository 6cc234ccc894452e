//! Turns a message into JSON by walking its schema.
//!
//! Fields have the names and the order that Kafka's JSON converters give them. A field that the bytes do not hold is
//! left out. Memory grows only with the bytes that have been read, never with a declared length.

use bytes::Bytes;
use lab_common::id::Uuid;
use lab_protocol::wire::{
    consumer_protocol::{ConsumerProtocolAssignment, ConsumerProtocolSubscription},
    primitive::{DecodeError, Format, Nullable, Reader, Value},
    schema::{Field, Kind, Schema},
};
use lab_server::transaction::state::TransactionState;

/// The fields of a struct, each with its name in snake case and its value as JSON.
pub(super) type Fields = Vec<(&'static str, String)>;

/// The codes of `MemberState` in consumer and share groups.
const MEMBER_STATES: &[(i8, &str)] = &[(0, "STABLE"), (1, "UNREVOKED_PARTITIONS"), (2, "UNRELEASED_PARTITIONS")];
/// The codes of `MemberState` in streams groups.
const STREAMS_MEMBER_STATES: &[(i8, &str)] = &[(1, "STABLE"), (2, "UNREVOKED_TASKS"), (3, "UNRELEASED_TASKS")];
/// The codes of `RecordState`.
const DELIVERY_STATES: &[(i8, &str)] =
    &[(0, "AVAILABLE"), (1, "ACQUIRED"), (2, "ACKNOWLEDGED"), (3, "ARCHIVING"), (4, "ARCHIVED")];

/// Reads all that is left in `reader` as this `version` of a message.
pub(super) fn fields(schema: &'static Schema, version: i16, reader: &mut Reader<'_>) -> Result<Fields, DecodeError> {
    let format = Format { version, flexible: schema.flexible.contains(version) };
    let fields = Walk { reader, format, is_consumer_protocol: false }.fields(schema)?;
    reader.finish()?;
    Ok(fields)
}

/// Joins fields into a JSON object, with their names in camel case.
pub(super) fn object(fields: &Fields) -> String {
    let members: Vec<_> = fields.iter().map(|(name, json)| format!("\"{}\":{json}", camel_case(name))).collect();
    format!("{{{}}}", members.join(","))
}

/// Returns `text` as a JSON string.
pub(super) fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

/// The state of decoding one message.
struct Walk<'a, 'b> {
    reader: &'a mut Reader<'b>,
    format: Format,
    /// Whether the message is a classic group of consumers. Other members, such as Connect workers, have their own
    /// layouts for subscriptions and assignments.
    is_consumer_protocol: bool,
}

impl Walk<'_, '_> {
    fn fields(&mut self, schema: &'static Schema) -> Result<Fields, DecodeError> {
        let version = self.format.version;
        let mut values = vec![None; schema.fields.len()];
        for (field, value) in schema.fields.iter().zip(&mut values) {
            if field.versions.contains(version) && !field.tagged.contains(version) {
                *value = Some(self.field(schema, field)?);
            }
        }
        let tags = if self.format.flexible { self.reader.uvarint()? } else { 0 };
        for _ in 0..tags {
            let (tag, outer) = self.reader.begin_tag()?;
            match schema.fields.iter().position(|field| field.tag == Some(tag) && field.tagged.contains(version)) {
                Some(index) => values[index] = Some(self.field(schema, &schema.fields[index])?),
                // A newer broker may add a tagged field without changing the version (KIP-915).
                None => self.reader.skip_tag(),
            }
            self.reader.end_tag(outer)?;
        }
        Ok(schema.fields.iter().zip(values).filter_map(|(field, value)| Some((field.name, value?))).collect())
    }

    /// Reads one field of the struct `owner`.
    fn field(&mut self, owner: &Schema, field: &Field) -> Result<String, DecodeError> {
        match (owner.name, field.name) {
            ("GroupMetadataValue", "protocol_type") => {
                let protocol_type: String = self.read()?;
                self.is_consumer_protocol = protocol_type == "consumer";
                Ok(quoted(&protocol_type))
            }
            ("MemberMetadata", "subscription") if self.is_consumer_protocol => {
                self.embedded(ConsumerProtocolSubscription::SCHEMA)
            }
            ("MemberMetadata", "assignment") if self.is_consumer_protocol => {
                self.embedded(ConsumerProtocolAssignment::SCHEMA)
            }
            // Only a consumer may join a consumer group through the classic protocol (KIP-848).
            ("ClassicProtocol", "metadata") => self.embedded(ConsumerProtocolSubscription::SCHEMA),
            ("TransactionLogValue", "transaction_status") => {
                let code = self.reader.i8()?;
                let state = TransactionState::from_code(code);
                Ok(state.map_or_else(|| code.to_string(), |state| quoted(&state.to_string())))
            }
            ("ConsumerGroupCurrentMemberAssignmentValue" | "ShareGroupCurrentMemberAssignmentValue", "state") => {
                self.named(MEMBER_STATES)
            }
            ("StreamsGroupCurrentMemberAssignmentValue", "state") => self.named(STREAMS_MEMBER_STATES),
            ("StateBatch", "delivery_state") => self.named(DELIVERY_STATES),
            _ => self.plain(field),
        }
    }

    /// Reads a field by its type alone.
    fn plain(&mut self, field: &Field) -> Result<String, DecodeError> {
        let is_nullable = field.nullable.contains(self.format.version);
        if is_nullable && matches!(field.kind, Kind::Struct(_)) {
            // The marker of a null struct is 0 in a tagged field, and negative elsewhere (`MessageDataGenerator`).
            let is_null = if field.tag.is_some() { self.reader.uvarint()? == 0 } else { self.reader.i8()? < 0 };
            if is_null {
                return Ok("null".into());
            }
        }
        self.value(field.kind, is_nullable)
    }

    fn value(&mut self, kind: &Kind, is_nullable: bool) -> Result<String, DecodeError> {
        let at = self.reader.position();
        let json = match kind {
            Kind::Bool => Some(self.read::<bool>()?.to_string()),
            Kind::Int8 => Some(self.read::<i8>()?.to_string()),
            Kind::Int16 => Some(self.read::<i16>()?.to_string()),
            Kind::Uint16 => Some(self.read::<u16>()?.to_string()),
            Kind::Int32 => Some(self.read::<i32>()?.to_string()),
            Kind::Uint32 => Some(self.read::<u32>()?.to_string()),
            Kind::Int64 => Some(self.read::<i64>()?.to_string()),
            Kind::Float64 => Some(serde_json::Value::from(self.read::<f64>()?).to_string()),
            Kind::Uuid => Some(quoted(&self.read::<Uuid>()?.to_string())),
            Kind::String => String::read_nullable(self.reader, self.format)?.map(|text| quoted(&text)),
            Kind::Bytes | Kind::Records => Bytes::read_nullable(self.reader, self.format)?.map(|bytes| hex(&bytes)),
            Kind::Array(element) => self.array(element)?,
            Kind::Struct(schema) => Some(object(&self.fields(schema)?)),
        };
        match json {
            Some(json) => Ok(json),
            None if is_nullable => Ok("null".into()),
            None => Err(DecodeError::Null { at }),
        }
    }

    /// Reads an array, or returns `None` if it is null.
    fn array(&mut self, element: &Kind) -> Result<Option<String>, DecodeError> {
        let at = self.reader.position();
        let Some(count) = self.reader.length(self.format)? else { return Ok(None) };
        let left = self.reader.remaining();
        if count > left {
            return Err(DecodeError::Count { at, count, left });
        }
        let mut json = String::from("[");
        for index in 0..count {
            if index > 0 {
                json.push(',');
            }
            json.push_str(&self.value(element, false)?);
        }
        json.push(']');
        Ok(Some(json))
    }

    /// Reads a one-byte code as its name, or as a number if it has none.
    fn named(&mut self, names: &[(i8, &str)]) -> Result<String, DecodeError> {
        let code = self.reader.i8()?;
        let found = names.iter().find(|(known, _)| *known == code);
        Ok(found.map_or_else(|| code.to_string(), |(_, name)| quoted(name)))
    }

    /// Reads bytes that should hold a version and then a message of the consumer protocol.
    fn embedded(&mut self, schema: &'static Schema) -> Result<String, DecodeError> {
        let bytes: Bytes = self.read()?;
        // The coordinator stores whatever the client sent, so the record is valid even if these bytes are not.
        Ok(versioned(schema, &bytes).unwrap_or_else(|| hex(&bytes)))
    }

    fn read<T: Value>(&mut self) -> Result<T, DecodeError> {
        T::read(self.reader, self.format)
    }
}

/// Returns a message that starts with its version as JSON, or `None` if the bytes are anything else.
fn versioned(schema: &'static Schema, bytes: &Bytes) -> Option<String> {
    let mut reader = Reader::new(bytes);
    let version = reader.i16().ok().filter(|version| schema.versions.contains(*version))?;
    let mut fields = fields(schema, version, &mut reader).ok()?;
    fields.push(("version", version.to_string()));
    Some(object(&fields))
}

fn hex(bytes: &[u8]) -> String {
    format!("\"{}\"", hex::encode(bytes))
}

fn camel_case(name: &str) -> String {
    let mut words = name.split('_');
    let mut camel = words.next().unwrap_or_default().to_owned();
    for word in words {
        let mut letters = word.chars();
        camel.extend(letters.next().map(|first| first.to_ascii_uppercase()));
        camel.extend(letters);
    }
    camel
}
