//! Encodes and decodes the records of `__consumer_offsets`: keys, values and tombstones
//! (`GroupCoordinatorRecordHelpers`, `GroupCoordinatorRecordSerde`).

use bytes::Bytes;
use lab_protocol::wire::{
    group_records::{GroupMetadataKey, GroupMetadataValue, OffsetCommitKey, OffsetCommitValue},
    message::Message,
    primitive::{DecodeError, Reader},
};

pub use super::modern::record::ModernRecord;
use crate::coordinator::{
    CoordinatorRecord,
    framing::{key, read_value, value},
};

const OFFSET_COMMIT: i16 = 1;
/// The key type that Kafka used for offset commits up to 0.8.2.
const LEGACY_OFFSET_COMMIT: i16 = 0;
const GROUP_METADATA: i16 = 2;

/// The schema version for the value of an offset commit record, as in Kafka 4.3.1. A commit with an expiration time
/// uses version 1 instead, because no other version has that field.
const OFFSET_VERSION: i16 = 4;
const EXPIRING_OFFSET_VERSION: i16 = 1;
pub(super) const GROUP_VERSION: i16 = 3;

#[derive(Clone, Debug, PartialEq)]
pub enum GroupRecord {
    Offset(OffsetCommitKey, Option<OffsetCommitValue>),
    Group(GroupMetadataKey, Option<GroupMetadataValue>),
    /// A record of a consumer, share or streams group.
    Modern(Box<ModernRecord>),
    /// A record whose key type, given by the number, Kafka Lab does not implement. The record stays in the log and is
    /// otherwise ignored.
    Unknown(i16),
}

impl CoordinatorRecord for GroupRecord {
    fn encode_key(&self) -> Bytes {
        match self {
            Self::Offset(message, _) => key(message),
            Self::Group(message, _) => key(message),
            Self::Modern(record) => record.encode_key(),
            Self::Unknown(kind) => kind.to_be_bytes().to_vec().into(),
        }
    }

    fn encode_value(&self) -> Option<Bytes> {
        match self {
            Self::Offset(_, message) => message.as_ref().map(|m| {
                let expires = m.expire_timestamp != -1;
                value(if expires { EXPIRING_OFFSET_VERSION } else { OFFSET_VERSION }, m)
            }),
            Self::Group(_, message) => message.as_ref().map(|m| value(GROUP_VERSION, m)),
            Self::Modern(record) => record.encode_value(),
            Self::Unknown(_) => None,
        }
    }

    fn decode(key: &Bytes, value: Option<&Bytes>) -> Result<Self, DecodeError> {
        let mut reader = Reader::new(key);
        Ok(match reader.i16()? {
            OFFSET_COMMIT | LEGACY_OFFSET_COMMIT => {
                Self::Offset(OffsetCommitKey::decode(0, &mut reader)?, read_value(value)?)
            }
            GROUP_METADATA => Self::Group(GroupMetadataKey::decode(0, &mut reader)?, read_value(value)?),
            other => ModernRecord::decode(other, &mut reader, value)?
                .map_or(Self::Unknown(other), |record| Self::Modern(Box::new(record))),
        })
    }
}
