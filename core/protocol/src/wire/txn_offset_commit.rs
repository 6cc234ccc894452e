//! TxnOffsetCommit (key 28): commits offsets that take effect when their transaction commits (KIP-98, KIP-447,
//! KIP-1319).

use lab_common::id::Uuid;
use lab_derive::Message;

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 28, versions = "0-6", flexible = "3+")]
pub struct TxnOffsetCommitRequest {
    #[wire(versions = "0+")]
    pub transactional_id: String,
    #[wire(versions = "0+")]
    pub group_id: String,
    #[wire(versions = "0+")]
    pub producer_id: i64,
    #[wire(versions = "0+")]
    pub producer_epoch: i16,
    /// The generation of a classic group, or else the member epoch (`GenerationIdOrMemberEpoch`).
    #[wire(versions = "3+", default = "-1")]
    pub generation_id: i32,
    #[wire(versions = "3+", default = "")]
    pub member_id: String,
    #[wire(versions = "3+", nullable = "3+", default = "null")]
    pub group_instance_id: Option<String>,
    #[wire(versions = "0+")]
    pub topics: Vec<TxnOffsetCommitRequestTopic>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct TxnOffsetCommitRequestTopic {
    #[wire(versions = "0-5", ignorable)]
    pub name: String,
    #[wire(versions = "6+", ignorable)]
    pub topic_id: Uuid,
    #[wire(versions = "0+")]
    pub partitions: Vec<TxnOffsetCommitRequestPartition>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct TxnOffsetCommitRequestPartition {
    #[wire(versions = "0+")]
    pub partition_index: i32,
    #[wire(versions = "0+")]
    pub committed_offset: i64,
    #[wire(versions = "2+", default = "-1", ignorable)]
    pub committed_leader_epoch: i32,
    #[wire(versions = "0+", nullable = "0+")]
    pub committed_metadata: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 28, versions = "0-6", flexible = "3+")]
pub struct TxnOffsetCommitResponse {
    #[wire(versions = "0+")]
    pub throttle_time_ms: i32,
    #[wire(versions = "0+")]
    pub topics: Vec<TxnOffsetCommitResponseTopic>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct TxnOffsetCommitResponseTopic {
    #[wire(versions = "0-5", ignorable)]
    pub name: String,
    #[wire(versions = "6+", ignorable)]
    pub topic_id: Uuid,
    #[wire(versions = "0+")]
    pub partitions: Vec<TxnOffsetCommitResponsePartition>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct TxnOffsetCommitResponsePartition {
    #[wire(versions = "0+")]
    pub partition_index: i32,
    #[wire(versions = "0+")]
    pub error_code: i16,
}
