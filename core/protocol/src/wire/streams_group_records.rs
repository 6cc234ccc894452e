//! Records of `__consumer_offsets` that store streams groups (KIP-1071). See `group_records` for their framing.

use lab_derive::Message;

use super::{
    schema::Schema,
    streams_group_heartbeat::{CopartitionGroup, Endpoint, KeyValue, TaskIds},
};

/// The schemas of these records: for each record type, the key's and then the value's.
pub const SCHEMAS: &[&Schema] = &[
    StreamsGroupMetadataKey::SCHEMA,
    StreamsGroupMetadataValue::SCHEMA,
    StreamsGroupMemberMetadataKey::SCHEMA,
    StreamsGroupMemberMetadataValue::SCHEMA,
    StreamsGroupTargetAssignmentMetadataKey::SCHEMA,
    StreamsGroupTargetAssignmentMetadataValue::SCHEMA,
    StreamsGroupTargetAssignmentMemberKey::SCHEMA,
    StreamsGroupTargetAssignmentMemberValue::SCHEMA,
    StreamsGroupCurrentMemberAssignmentKey::SCHEMA,
    StreamsGroupCurrentMemberAssignmentValue::SCHEMA,
    StreamsGroupTopologyKey::SCHEMA,
    StreamsGroupTopologyValue::SCHEMA,
];

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 17, versions = "0", flexible = "none")]
pub struct StreamsGroupMetadataKey {
    #[wire(versions = "0")]
    pub group_id: String,
}

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 17, versions = "0", flexible = "0+")]
pub struct StreamsGroupMetadataValue {
    #[wire(versions = "0+")]
    pub epoch: i32,
    #[wire(versions = "0+")]
    pub metadata_hash: i64,
    #[wire(versions = "0+", default = "-1", tag = 0)]
    pub validated_topology_epoch: i32,
    #[wire(versions = "0+", nullable = "0+", tag = 1)]
    pub last_assignment_configs: Option<Vec<LastAssignmentConfig>>,
    #[wire(versions = "0+", default = "-1", tag = 2)]
    pub stored_description_topology_epoch: i32,
    #[wire(versions = "0+", default = "-1", tag = 3)]
    pub failed_description_topology_epoch: i32,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct LastAssignmentConfig {
    #[wire(versions = "0+")]
    pub key: String,
    #[wire(versions = "0+")]
    pub value: String,
}

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 19, versions = "0", flexible = "none")]
pub struct StreamsGroupMemberMetadataKey {
    #[wire(versions = "0")]
    pub group_id: String,
    #[wire(versions = "0")]
    pub member_id: String,
}

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 19, versions = "0", flexible = "0+")]
pub struct StreamsGroupMemberMetadataValue {
    #[wire(versions = "0+", nullable = "0+")]
    pub instance_id: Option<String>,
    #[wire(versions = "0+", nullable = "0+")]
    pub rack_id: Option<String>,
    #[wire(versions = "0+")]
    pub client_id: String,
    #[wire(versions = "0+")]
    pub client_host: String,
    #[wire(versions = "0+", default = "-1")]
    pub rebalance_timeout_ms: i32,
    #[wire(versions = "0+")]
    pub topology_epoch: i32,
    #[wire(versions = "0+")]
    pub process_id: String,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub user_endpoint: Option<Endpoint>,
    #[wire(versions = "0+")]
    pub client_tags: Vec<KeyValue>,
}

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 20, versions = "0", flexible = "none")]
pub struct StreamsGroupTargetAssignmentMetadataKey {
    #[wire(versions = "0")]
    pub group_id: String,
}

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 20, versions = "0", flexible = "0+")]
pub struct StreamsGroupTargetAssignmentMetadataValue {
    #[wire(versions = "0+")]
    pub assignment_epoch: i32,
    #[wire(versions = "0+", default = "0", tag = 0, ignorable)]
    pub assignment_timestamp: i64,
}

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 21, versions = "0", flexible = "none")]
pub struct StreamsGroupTargetAssignmentMemberKey {
    #[wire(versions = "0")]
    pub group_id: String,
    #[wire(versions = "0")]
    pub member_id: String,
}

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 21, versions = "0", flexible = "0+")]
pub struct StreamsGroupTargetAssignmentMemberValue {
    #[wire(versions = "0+")]
    pub active_tasks: Vec<TaskIds>,
    #[wire(versions = "0+")]
    pub standby_tasks: Vec<TaskIds>,
    #[wire(versions = "0+")]
    pub warmup_tasks: Vec<TaskIds>,
}

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 22, versions = "0", flexible = "none")]
pub struct StreamsGroupCurrentMemberAssignmentKey {
    #[wire(versions = "0")]
    pub group_id: String,
    #[wire(versions = "0")]
    pub member_id: String,
}

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 22, versions = "0", flexible = "0+")]
pub struct StreamsGroupCurrentMemberAssignmentValue {
    #[wire(versions = "0+")]
    pub member_epoch: i32,
    #[wire(versions = "0+")]
    pub previous_member_epoch: i32,
    #[wire(versions = "0+")]
    pub state: i8,
    #[wire(versions = "0+")]
    pub active_tasks: Vec<CurrentTaskIds>,
    #[wire(versions = "0+")]
    pub standby_tasks: Vec<CurrentTaskIds>,
    #[wire(versions = "0+")]
    pub warmup_tasks: Vec<CurrentTaskIds>,
    #[wire(versions = "0+")]
    pub active_tasks_pending_revocation: Vec<CurrentTaskIds>,
    #[wire(versions = "0+")]
    pub standby_tasks_pending_revocation: Vec<CurrentTaskIds>,
    #[wire(versions = "0+")]
    pub warmup_tasks_pending_revocation: Vec<CurrentTaskIds>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct CurrentTaskIds {
    #[wire(versions = "0+")]
    pub subtopology_id: String,
    #[wire(versions = "0+")]
    pub partitions: Vec<i32>,
    #[wire(versions = "0+", nullable = "0+", tag = 0)]
    pub assignment_epochs: Option<Vec<i32>>,
}

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 23, versions = "0", flexible = "none")]
pub struct StreamsGroupTopologyKey {
    #[wire(versions = "0")]
    pub group_id: String,
}

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 23, versions = "0", flexible = "0+")]
pub struct StreamsGroupTopologyValue {
    #[wire(versions = "0+")]
    pub epoch: i32,
    #[wire(versions = "0+")]
    pub subtopologies: Vec<Subtopology>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct Subtopology {
    #[wire(versions = "0+")]
    pub subtopology_id: String,
    #[wire(versions = "0+")]
    pub source_topics: Vec<String>,
    #[wire(versions = "0+")]
    pub source_topic_regex: Vec<String>,
    #[wire(versions = "0+")]
    pub state_changelog_topics: Vec<TopicInfo>,
    #[wire(versions = "0+")]
    pub repartition_sink_topics: Vec<String>,
    #[wire(versions = "0+")]
    pub repartition_source_topics: Vec<TopicInfo>,
    #[wire(versions = "0+")]
    pub copartition_groups: Vec<CopartitionGroup>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct TopicInfo {
    #[wire(versions = "0+")]
    pub name: String,
    #[wire(versions = "0+")]
    pub partitions: i32,
    #[wire(versions = "0+")]
    pub replication_factor: i16,
    #[wire(versions = "0+")]
    pub topic_configs: Vec<TopicConfig>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct TopicConfig {
    #[wire(versions = "0+")]
    pub key: String,
    #[wire(versions = "0+")]
    pub value: String,
}
