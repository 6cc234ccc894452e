//! OffsetFetch (key 9): returns a group's committed offsets, for several groups at once from version 8 (KIP-709).

use lab_common::id::Uuid;
use lab_derive::Message;

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 9, versions = "1-10", flexible = "6+")]
pub struct OffsetFetchRequest {
    #[wire(versions = "0-7")]
    pub group_id: String,
    #[wire(versions = "0-7", nullable = "2-7")]
    pub topics: Option<Vec<OffsetFetchRequestTopic>>,
    #[wire(versions = "8+")]
    pub groups: Vec<OffsetFetchRequestGroup>,
    #[wire(versions = "7+", default = "false")]
    pub require_stable: bool,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct OffsetFetchRequestTopic {
    #[wire(versions = "0-7")]
    pub name: String,
    #[wire(versions = "0-7")]
    pub partition_indexes: Vec<i32>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct OffsetFetchRequestGroup {
    #[wire(versions = "8+")]
    pub group_id: String,
    #[wire(versions = "9+", nullable = "9+", default = "null", ignorable)]
    pub member_id: Option<String>,
    #[wire(versions = "9+", default = "-1", ignorable)]
    pub member_epoch: i32,
    #[wire(versions = "8+", nullable = "8+")]
    pub topics: Option<Vec<OffsetFetchRequestTopics>>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct OffsetFetchRequestTopics {
    #[wire(versions = "8-9", ignorable)]
    pub name: String,
    #[wire(versions = "10+", ignorable)]
    pub topic_id: Uuid,
    #[wire(versions = "8+")]
    pub partition_indexes: Vec<i32>,
}

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 9, versions = "1-10", flexible = "6+")]
pub struct OffsetFetchResponse {
    #[wire(versions = "3+", ignorable)]
    pub throttle_time_ms: i32,
    #[wire(versions = "0-7")]
    pub topics: Vec<OffsetFetchResponseTopic>,
    #[wire(versions = "2-7", default = "0", ignorable)]
    pub error_code: i16,
    #[wire(versions = "8+")]
    pub groups: Vec<OffsetFetchResponseGroup>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct OffsetFetchResponseTopic {
    #[wire(versions = "0-7")]
    pub name: String,
    #[wire(versions = "0-7")]
    pub partitions: Vec<OffsetFetchResponsePartition>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct OffsetFetchResponsePartition {
    #[wire(versions = "0-7")]
    pub partition_index: i32,
    #[wire(versions = "0-7")]
    pub committed_offset: i64,
    #[wire(versions = "5-7", default = "-1", ignorable)]
    pub committed_leader_epoch: i32,
    #[wire(versions = "0-7", nullable = "0-7")]
    pub metadata: Option<String>,
    #[wire(versions = "0-7")]
    pub error_code: i16,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct OffsetFetchResponseGroup {
    #[wire(versions = "8+")]
    pub group_id: String,
    #[wire(versions = "8+")]
    pub topics: Vec<OffsetFetchResponseTopics>,
    #[wire(versions = "8+", default = "0")]
    pub error_code: i16,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct OffsetFetchResponseTopics {
    #[wire(versions = "8-9", ignorable)]
    pub name: String,
    #[wire(versions = "10+", ignorable)]
    pub topic_id: Uuid,
    #[wire(versions = "8+")]
    pub partitions: Vec<OffsetFetchResponsePartitions>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct OffsetFetchResponsePartitions {
    #[wire(versions = "8+")]
    pub partition_index: i32,
    #[wire(versions = "8+")]
    pub committed_offset: i64,
    #[wire(versions = "8+", default = "-1", ignorable)]
    pub committed_leader_epoch: i32,
    #[wire(versions = "8+", nullable = "8+")]
    pub metadata: Option<String>,
    #[wire(versions = "8+")]
    pub error_code: i16,
}

impl OffsetFetchRequest {
    /// The first version of OffsetFetch in which one request can query several groups (KIP-709).
    pub const BATCHED_SINCE: i16 = 8;

    /// Builds a request for all committed offsets of one group, using the fields that `version` supports.
    pub fn for_group(version: i16, group_id: &str) -> Self {
        let group_id = group_id.to_owned();
        if version >= Self::BATCHED_SINCE {
            let group = OffsetFetchRequestGroup { group_id, topics: None, ..Default::default() };
            Self { groups: vec![group], ..Self::default() }
        } else {
            Self { group_id, topics: None, ..Self::default() }
        }
    }
}

impl OffsetFetchResponse {
    /// Returns the committed offsets from the response to a single-group request of any version. Before version 8 the
    /// response does not name the group, so `group_id` is empty.
    pub fn into_group(self) -> OffsetFetchResponseGroup {
        let partition = |p: OffsetFetchResponsePartition| OffsetFetchResponsePartitions {
            partition_index: p.partition_index,
            committed_offset: p.committed_offset,
            committed_leader_epoch: p.committed_leader_epoch,
            metadata: p.metadata,
            error_code: p.error_code,
        };
        let topic = |t: OffsetFetchResponseTopic| OffsetFetchResponseTopics {
            name: t.name,
            topic_id: Uuid::ZERO,
            partitions: t.partitions.into_iter().map(partition).collect(),
        };
        self.groups.into_iter().next().unwrap_or_else(|| OffsetFetchResponseGroup {
            group_id: String::new(),
            topics: self.topics.into_iter().map(topic).collect(),
            error_code: self.error_code,
        })
    }
}
