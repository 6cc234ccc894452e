//! ListOffsets (key 2): finds the earliest or latest offset, or one by timestamp.

use lab_derive::Message;

/// The special timestamp that requests a partition's end offset.
pub const LATEST: i64 = -1;
/// The special timestamp that requests a partition's log start offset.
pub const EARLIEST: i64 = -2;
/// The special timestamp that requests the offset of the record with the largest timestamp (KIP-734).
pub const MAX_TIMESTAMP: i64 = -3;
/// The special timestamp that requests the first offset on the broker's disk (KIP-405).
pub const EARLIEST_LOCAL: i64 = -4;
/// The special timestamp that requests the last offset in remote storage (KIP-1005).
pub const LATEST_TIERED: i64 = -5;
/// The special timestamp that requests the first offset that has not been copied to remote storage (KIP-1023).
pub const EARLIEST_PENDING_UPLOAD: i64 = -6;

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 2, versions = "1-11", flexible = "6+")]
pub struct ListOffsetsRequest {
    #[wire(versions = "0+")]
    pub replica_id: i32,
    #[wire(versions = "2+")]
    pub isolation_level: i8,
    #[wire(versions = "0+")]
    pub topics: Vec<ListOffsetsTopic>,
    #[wire(versions = "10+", ignorable)]
    pub timeout_ms: i32,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct ListOffsetsTopic {
    #[wire(versions = "0+")]
    pub name: String,
    #[wire(versions = "0+")]
    pub partitions: Vec<ListOffsetsPartition>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct ListOffsetsPartition {
    #[wire(versions = "0+")]
    pub partition_index: i32,
    #[wire(versions = "4+", default = "-1", ignorable)]
    pub current_leader_epoch: i32,
    #[wire(versions = "0+")]
    pub timestamp: i64,
}

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 2, versions = "1-11", flexible = "6+")]
pub struct ListOffsetsResponse {
    #[wire(versions = "2+", ignorable)]
    pub throttle_time_ms: i32,
    #[wire(versions = "0+")]
    pub topics: Vec<ListOffsetsTopicResponse>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct ListOffsetsTopicResponse {
    #[wire(versions = "0+")]
    pub name: String,
    #[wire(versions = "0+")]
    pub partitions: Vec<ListOffsetsPartitionResponse>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct ListOffsetsPartitionResponse {
    #[wire(versions = "0+")]
    pub partition_index: i32,
    #[wire(versions = "0+")]
    pub error_code: i16,
    #[wire(versions = "1+", default = "-1")]
    pub timestamp: i64,
    #[wire(versions = "1+", default = "-1")]
    pub offset: i64,
    #[wire(versions = "4+", default = "-1")]
    pub leader_epoch: i32,
}
