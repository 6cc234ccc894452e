//! StreamsGroupHeartbeat (key 88): joins, stays in or leaves a streams group, and receives the tasks (KIP-1071).

use lab_derive::Message;

/// The code of a [`Status`] (`StreamsGroupHeartbeatResponse.Status`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(i8)]
pub enum StatusCode {
    StaleTopology = 0,
    MissingSourceTopics = 1,
    IncorrectlyPartitionedTopics = 2,
    MissingInternalTopics = 3,
    ShutdownApplication = 4,
    AssignmentDelayed = 5,
    MissingClientTags = 6,
}

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 88, versions = "0-1", flexible = "0+")]
pub struct StreamsGroupHeartbeatRequest {
    #[wire(versions = "0+")]
    pub group_id: String,
    #[wire(versions = "0+")]
    pub member_id: String,
    #[wire(versions = "0+")]
    pub member_epoch: i32,
    #[wire(versions = "0+")]
    pub endpoint_information_epoch: i32,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub instance_id: Option<String>,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub rack_id: Option<String>,
    #[wire(versions = "0+", default = "-1")]
    pub rebalance_timeout_ms: i32,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub topology: Option<Topology>,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub active_tasks: Option<Vec<TaskIds>>,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub standby_tasks: Option<Vec<TaskIds>>,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub warmup_tasks: Option<Vec<TaskIds>>,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub process_id: Option<String>,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub user_endpoint: Option<Endpoint>,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub client_tags: Option<Vec<KeyValue>>,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub task_offsets: Option<Vec<TaskOffset>>,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub task_end_offsets: Option<Vec<TaskOffset>>,
    #[wire(versions = "0+", default = "false")]
    pub shutdown_application: bool,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct Topology {
    #[wire(versions = "0+")]
    pub epoch: i32,
    #[wire(versions = "0+")]
    pub subtopologies: Vec<Subtopology>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct TaskIds {
    #[wire(versions = "0+")]
    pub subtopology_id: String,
    #[wire(versions = "0+")]
    pub partitions: Vec<i32>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct Endpoint {
    #[wire(versions = "0+")]
    pub host: String,
    #[wire(versions = "0+")]
    pub port: u16,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct KeyValue {
    #[wire(versions = "0+")]
    pub key: String,
    #[wire(versions = "0+")]
    pub value: String,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct TaskOffset {
    #[wire(versions = "0+")]
    pub subtopology_id: String,
    #[wire(versions = "0+")]
    pub partition: i32,
    #[wire(versions = "0+")]
    pub offset: i64,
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
    pub topic_configs: Vec<KeyValue>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct CopartitionGroup {
    #[wire(versions = "0+")]
    pub source_topics: Vec<i16>,
    #[wire(versions = "0+")]
    pub source_topic_regex: Vec<i16>,
    #[wire(versions = "0+")]
    pub repartition_source_topics: Vec<i16>,
}

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 88, versions = "0-1", flexible = "0+")]
pub struct StreamsGroupHeartbeatResponse {
    #[wire(versions = "0+")]
    pub throttle_time_ms: i32,
    #[wire(versions = "0+")]
    pub error_code: i16,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub error_message: Option<String>,
    #[wire(versions = "0+")]
    pub member_id: String,
    #[wire(versions = "0+")]
    pub member_epoch: i32,
    #[wire(versions = "0+")]
    pub heartbeat_interval_ms: i32,
    #[wire(versions = "0")]
    pub acceptable_recovery_lag_legacy: i32,
    #[wire(versions = "0+")]
    pub task_offset_interval_ms: i32,
    #[wire(versions = "1+", default = "-1", ignorable)]
    pub acceptable_recovery_lag: i64,
    #[wire(versions = "0+", nullable = "0+")]
    pub status: Option<Vec<Status>>,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub active_tasks: Option<Vec<TaskIds>>,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub standby_tasks: Option<Vec<TaskIds>>,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub warmup_tasks: Option<Vec<TaskIds>>,
    #[wire(versions = "1+", default = "false")]
    pub topology_description_required: bool,
    #[wire(versions = "0+")]
    pub endpoint_information_epoch: i32,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub partitions_by_user_endpoint: Option<Vec<EndpointToPartitions>>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct Status {
    #[wire(versions = "0+")]
    pub status_code: i8,
    #[wire(versions = "0+")]
    pub status_detail: String,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct EndpointToPartitions {
    #[wire(versions = "0+")]
    pub user_endpoint: Endpoint,
    #[wire(versions = "0+")]
    pub active_partitions: Vec<TopicPartition>,
    #[wire(versions = "0+")]
    pub standby_partitions: Vec<TopicPartition>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct TopicPartition {
    #[wire(versions = "0+")]
    pub topic: String,
    #[wire(versions = "0+")]
    pub partitions: Vec<i32>,
}
