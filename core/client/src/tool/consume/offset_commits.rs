//! Formats the offset commits in `__consumer_offsets` as JSON (`OffsetsMessageFormatter`).

use bytes::Bytes;
use lab_protocol::wire::{
    group_records::{OffsetCommitKey, OffsetCommitValue},
    message::Message,
    primitive::{DecodeError, Reader},
};

use crate::{client::FetchedRecord, tool::json::quoted};

/// Returns the line for an offset commit or its tombstone, and nothing for any other record.
pub(super) fn line(record: &FetchedRecord) -> Result<String, DecodeError> {
    let Some(key) = &record.key else { return Ok(String::new()) };
    let mut reader = Reader::new(key);
    // Type 0 is `LegacyOffsetCommitKey`, which has the same layout.
    let record_type @ (0 | 1) = reader.i16()? else { return Ok(String::new()) };

    let OffsetCommitKey { group, topic, partition } = OffsetCommitKey::decode(0, &mut reader)?;
    let key = format!(r#"{{"group":{},"topic":{},"partition":{partition}}}"#, quoted(&group), quoted(&topic));
    let value = record.value.as_ref().map_or_else(|| Ok("null".into()), value)?;
    Ok(format!(r#"{{"key":{{"type":{record_type},"data":{key}}},"value":{value}}}"#) + "\n")
}

/// Returns the fields that the value's version has, in the order of its schema.
fn value(bytes: &Bytes) -> Result<String, DecodeError> {
    let mut reader = Reader::new(bytes);
    let version = reader.i16()?;
    let commit = OffsetCommitValue::decode(version, &mut reader)?;

    let fields = [
        Some(format!(r#""offset":{}"#, commit.offset)),
        (version >= 3).then(|| format!(r#""leaderEpoch":{}"#, commit.leader_epoch)),
        Some(format!(r#""metadata":{}"#, quoted(&commit.metadata))),
        Some(format!(r#""commitTimestamp":{}"#, commit.commit_timestamp)),
        (version == 1).then(|| format!(r#""expireTimestamp":{}"#, commit.expire_timestamp)),
        (!commit.topic_id.is_zero()).then(|| format!(r#""topicId":"{}""#, commit.topic_id)),
    ];
    let fields: Vec<String> = fields.into_iter().flatten().collect();
    Ok(format!(r#"{{"version":{version},"data":{{{}}}}}"#, fields.join(",")))
}
