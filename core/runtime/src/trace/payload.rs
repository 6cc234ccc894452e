//! Summaries of the records in a frame, for display.

use bytes::Bytes;
use lab_common::id::TopicPartition;
use lab_protocol::wire::{
    batch::Batch,
    share_fetch::{ACCEPT, GAP, REJECT, RELEASE, RENEW},
};
use serde::{Deserialize, Serialize};

/// The first bytes of a record's key and value, as text for display.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordPreview {
    pub key: Option<String>,
    /// The first bytes of the record's value as text, or `None` for a tombstone.
    pub value: Option<String>,
}

impl RecordPreview {
    /// The maximum number of records that are previewed from each batch.
    pub const PER_BATCH: usize = 6;
    /// The maximum number of bytes of a key or a value that a preview keeps.
    const MAX_BYTES: usize = 32;

    pub fn new(key: Option<&Bytes>, value: Option<&Bytes>) -> Self {
        let text = |bytes: &Bytes| String::from_utf8_lossy(&bytes[..bytes.len().min(Self::MAX_BYTES)]).into_owned();
        Self { key: key.map(text), value: value.map(text) }
    }

    /// Returns previews of the first `PER_BATCH` records of `batch`. Returns an empty list for a control batch, and for
    /// a compressed batch, which would have to be decompressed whole.
    pub fn of(batch: &Batch) -> Vec<Self> {
        if batch.header.is_compressed() || batch.header.is_control() {
            return Vec::new();
        }
        let records = batch.records().map_while(Result::ok).take(Self::PER_BATCH);
        records.map(|record| Self::new(record.key.as_ref(), record.value.as_ref())).collect()
    }
}

/// A summary of one partition's data in a Produce request, a Produce response or a Fetch response.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Payload {
    #[serde(flatten)]
    pub name: TopicPartition,
    /// The offset of the first record, or -1 in a Produce request, where the leader has yet to assign it.
    pub base_offset: i64,
    /// The number of records that the message carries for this partition. It is 0 in a Produce response, which carries
    /// no records.
    pub count: u32,
    /// The partition's Kafka error code (0 for success). It is meaningful only in a Produce response.
    pub error: i16,
    /// Previews of the first records, set only for a Produce request. A Fetch response needs none, because its records
    /// can be looked up in the leader's log.
    pub records: Vec<RecordPreview>,
    /// The distinct acknowledgement types with which a share consumer's request acknowledges the records (KIP-932).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub acknowledge_types: Vec<i8>,
}

impl Payload {
    /// Returns the names of the acknowledgement types among `codes`.
    pub fn acknowledgement_names(codes: &[i8]) -> impl Iterator<Item = &'static str> {
        let types = [(ACCEPT, "accept"), (RELEASE, "release"), (REJECT, "reject"), (RENEW, "renew"), (GAP, "gap")];
        types.into_iter().filter(|(code, _)| codes.contains(code)).map(|(_, name)| name)
    }
}
