//! Confluent's wire format, and the variable-length integers that it shares with Avro and Protobuf.

use std::fmt;

use prost_reflect::prost::encoding::{decode_varint, encode_varint};

const ID_MAGIC_BYTE: u8 = 0;
const GUID_MAGIC_BYTE: u8 = 1;

/// The name by which a record refers to its schema.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SchemaId {
    /// The ID in one registry.
    Number(i32),
    /// The GUID, which is derived from the schema's content.
    Guid([u8; 16]),
}

/// A key or value, split into the name of its schema and its payload.
#[derive(Clone, Copy, Debug)]
pub struct Envelope<'a> {
    /// The schema with which the payload was written.
    pub id: SchemaId,
    /// The rest of the header that named the schema, which holds Protobuf's message indexes.
    pub(crate) indexes: Option<&'a [u8]>,
    pub(crate) payload: &'a [u8],
}

impl<'a> Envelope<'a> {
    /// Reads a key or value that starts with a schema ID or a GUID.
    pub fn prefixed(bytes: &'a [u8]) -> Option<Self> {
        split_id(bytes).map(|(id, payload)| Self { id, indexes: None, payload })
    }

    /// Reads a key or value whose schema is named by `header`: the value of `__key_schema_id` or `__value_schema_id`.
    /// The payload then has no prefix (`HeaderSchemaIdSerializer`).
    pub fn with_header(header: &'a [u8], payload: &'a [u8]) -> Option<Self> {
        split_id(header).map(|(id, indexes)| Self { id, indexes: Some(indexes), payload })
    }
}

impl fmt::Display for SchemaId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Number(id) => id.fmt(f),
            Self::Guid(bytes) => {
                let hex = format!("{:032x}", u128::from_be_bytes(*bytes));
                f.write_str(&[&hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..]].join("-"))
            }
        }
    }
}

/// Returns the schema ID of a key or value that starts with the magic byte 0 and a positive ID.
pub fn schema_id(record: &[u8]) -> Option<i32> {
    if let (SchemaId::Number(id), _) = split_id(record)? { Some(id) } else { None }
}

/// Splits off a magic byte with its ID or GUID (`SchemaId.fromBytes`).
fn split_id(bytes: &[u8]) -> Option<(SchemaId, &[u8])> {
    match bytes.split_first()? {
        (&ID_MAGIC_BYTE, rest) => {
            let (id, rest) = rest.split_first_chunk()?;
            Some(i32::from_be_bytes(*id)).filter(|&id| id > 0).map(|id| (SchemaId::Number(id), rest))
        }
        (&GUID_MAGIC_BYTE, rest) => rest.split_first_chunk().map(|(guid, rest)| (SchemaId::Guid(*guid), rest)),
        _ => None,
    }
}

pub(crate) fn prefix(id: i32) -> Vec<u8> {
    [ID_MAGIC_BYTE].into_iter().chain(id.to_be_bytes()).collect()
}

/// Reads the path to a Protobuf message: its position in the file, then in each enclosing message.
pub(crate) fn read_message_indexes(payload: &mut &[u8]) -> Option<Vec<usize>> {
    let mut next = || usize::try_from(read_zigzag(payload)?).ok();
    match next()? {
        0 => Some(vec![0]),
        count => (0..count).map(|_| next()).collect(),
    }
}

pub(crate) fn write_message_indexes(indexes: &[usize], out: &mut Vec<u8>) {
    // The first message of a file is the usual case, and is written as an empty list.
    let indexes = if indexes == [0] { &[] } else { indexes };
    for &number in [indexes.len()].iter().chain(indexes) {
        write_zigzag(number as i64, out);
    }
}

pub(crate) fn read_zigzag(bytes: &mut &[u8]) -> Option<i64> {
    decode_varint(bytes).ok().map(|raw| (raw >> 1) as i64 ^ -((raw & 1) as i64))
}

pub(crate) fn write_zigzag(number: i64, out: &mut Vec<u8>) {
    encode_varint(((number << 1) ^ (number >> 63)) as u64, out);
}
