//! The records of `__remote_log_metadata`, which list the segments in remote storage (KIP-405).

use bytes::Bytes;
use lab_common::id::Uuid;
use lab_derive::Message;

/// Describes a segment whose copy has started.
#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 0, versions = "0", flexible = "0+")]
pub struct RemoteLogSegmentMetadataRecord {
    #[wire(versions = "0+")]
    pub remote_log_segment_id: RemoteLogSegmentIdEntry,
    #[wire(versions = "0+")]
    pub start_offset: i64,
    #[wire(versions = "0+")]
    pub end_offset: i64,
    #[wire(versions = "0+")]
    pub broker_id: i32,
    #[wire(versions = "0+")]
    pub max_timestamp_ms: i64,
    #[wire(versions = "0+")]
    pub event_timestamp_ms: i64,
    #[wire(versions = "0+")]
    pub segment_leader_epochs: Vec<SegmentLeaderEpochEntry>,
    #[wire(versions = "0+")]
    pub segment_size_in_bytes: i32,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub custom_metadata: Option<Bytes>,
    #[wire(versions = "0+")]
    pub remote_log_segment_state: i8,
    #[wire(versions = "0+", tag = 0)]
    pub txn_index_empty: bool,
}

/// Advances the state of a segment.
#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 1, versions = "0", flexible = "0+")]
pub struct RemoteLogSegmentMetadataUpdateRecord {
    #[wire(versions = "0+")]
    pub remote_log_segment_id: RemoteLogSegmentIdEntry,
    #[wire(versions = "0+")]
    pub broker_id: i32,
    #[wire(versions = "0+")]
    pub event_timestamp_ms: i64,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub custom_metadata: Option<Bytes>,
    #[wire(versions = "0+")]
    pub remote_log_segment_state: i8,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct RemoteLogSegmentIdEntry {
    #[wire(versions = "0+")]
    pub topic_id_partition: TopicIdPartitionEntry,
    #[wire(versions = "0+")]
    pub id: Uuid,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct TopicIdPartitionEntry {
    #[wire(versions = "0+")]
    pub name: String,
    #[wire(versions = "0+")]
    pub id: Uuid,
    #[wire(versions = "0+")]
    pub partition: i32,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct SegmentLeaderEpochEntry {
    #[wire(versions = "0+")]
    pub leader_epoch: i32,
    #[wire(versions = "0+")]
    pub offset: i64,
}
