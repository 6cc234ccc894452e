//! Decodes the keys and values of Kafka's internal topics as JSON.
//!
//! A key starts with its 16-bit record type, and a value with its 16-bit version (`CoordinatorRecordSerde`). The
//! layouts are the schemas with which the coordinators write these records.

mod json;

#[cfg(test)]
mod tests;

use bytes::Bytes;
use lab_protocol::wire::{
    consumer_group_records, group_records,
    primitive::{DecodeError, Reader},
    schema::Schema,
    share_group_records, share_state_records, streams_group_records, transaction_records,
};
use lab_server::{group::OFFSETS_TOPIC, share::SHARE_STATE_TOPIC, transaction::TRANSACTION_STATE_TOPIC};

/// An internal topic whose records the lab can decode.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Internal {
    ConsumerOffsets,
    TransactionState,
    ShareGroupState,
}

/// The layouts of one type of record.
struct RecordType {
    /// Kafka's name for the type, such as `OffsetCommit`.
    name: &'static str,
    key: &'static Schema,
    value: &'static Schema,
}

impl Internal {
    /// Returns the internal topic with this name, or `None` for any other topic.
    pub(crate) fn of(topic: &str) -> Option<Self> {
        match topic {
            OFFSETS_TOPIC => Some(Self::ConsumerOffsets),
            TRANSACTION_STATE_TOPIC => Some(Self::TransactionState),
            SHARE_STATE_TOPIC => Some(Self::ShareGroupState),
            _ => None,
        }
    }

    /// Returns a key as compact JSON that starts with its record's `type`, or a clause that says why it cannot be
    /// decoded.
    pub(super) fn key(self, key: &[u8]) -> Result<String, String> {
        let record = self.record_type(key)?;
        let key = Bytes::copy_from_slice(key);
        let mut reader = Reader::new(&key);
        // A key has no version: a new layout gets a new record type.
        let fields = reader.i16().and_then(|_| json::fields(record.key, 0, &mut reader));
        let mut fields = fields.map_err(|error| malformed(record.key, error))?;
        fields.insert(0, ("type", json::quoted(record.name)));
        Ok(json::object(&fields))
    }

    /// Returns a value as compact JSON that ends with its `version`, or a clause that says why it cannot be decoded.
    /// The record's `key` determines the layout.
    pub(super) fn value(self, key: Option<&[u8]>, value: &[u8]) -> Result<String, String> {
        let record = self.record_type(key.ok_or("the record has no key to name its type")?)?;
        let value = Bytes::copy_from_slice(value);
        let mut reader = Reader::new(&value);
        let version = reader.i16().map_err(|_| "the value is too short to hold a version")?;
        if !record.value.versions.contains(version) {
            let newest = record.value.versions.to;
            return Err(format!(
                "version {version} of {} is unknown (the newest known is {newest})",
                record.value.name
            ));
        }
        let mut fields = json::fields(record.value, version, &mut reader).map_err(|e| malformed(record.value, e))?;
        // `ConsumerGroupRegularExpressionValue` has a field of this name, which a second one would hide.
        let is_taken = fields.iter().any(|(name, _)| *name == "version");
        fields.push((if is_taken { "record_version" } else { "version" }, version.to_string()));
        Ok(json::object(&fields))
    }

    /// Looks up the record type with which `key` starts.
    fn record_type(self, key: &[u8]) -> Result<RecordType, String> {
        let prefix = key.first_chunk().ok_or("the key is too short to hold a record type")?;
        let code = match (self, i16::from_be_bytes(*prefix)) {
            // The oldest offset commits have a type of their own, with the same layout (`LegacyOffsetCommitKey`).
            (Self::ConsumerOffsets, 0) => 1,
            (_, code) => code,
        };
        let mut pairs = self.schemas().iter().flat_map(|schemas| schemas.as_chunks::<2>().0);
        let Some(&[key, value]) = pairs.find(|pair| pair[0].api_key == Some(code)) else {
            return Err(format!("record type {code} is unknown"));
        };
        Ok(RecordType { name: key.name.trim_end_matches("Key"), key, value })
    }

    /// Returns the lists of this topic's schemas. In each list, a key's schema is followed by that of its value.
    fn schemas(self) -> &'static [&'static [&'static Schema]] {
        match self {
            Self::ConsumerOffsets => &[
                group_records::SCHEMAS,
                consumer_group_records::SCHEMAS,
                share_group_records::SCHEMAS,
                streams_group_records::SCHEMAS,
            ],
            Self::TransactionState => &[transaction_records::SCHEMAS],
            Self::ShareGroupState => &[share_state_records::SCHEMAS],
        }
    }
}

fn malformed(schema: &Schema, error: DecodeError) -> String {
    format!("the {} is malformed: {error}", schema.name)
}
