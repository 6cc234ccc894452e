//! StreamsGroupDescribe (key 89): the topology, members and tasks of streams groups (KIP-1071).

use lab_derive::Message;

use super::streams_group_heartbeat::{Endpoint, KeyValue, TaskIds, TaskOffset, TopicInfo};

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 89, versions = "0-1", flexible = "0+")]
pub struct StreamsGroupDescribeRequest {
    #[wire(versions = "0+")]
    pub group_ids: Vec<String>,
    #[wire(versions = "0+")]
    pub include_authorized_operations: bool,
    #[wire(versions = "1+", default = "false")]
    pub include_topology_description: bool,
}

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 89, versions = "0-1", flexible = "0+")]
pub struct StreamsGroupDescribeResponse {
    #[wire(versions = "0+")]
    pub throttle_time_ms: i32,
    #[wire(versions = "0+")]
    pub groups: Vec<DescribedGroup>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct DescribedGroup {
    #[wire(versions = "0+")]
    pub error_code: i16,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub error_message: Option<String>,
    #[wire(versions = "0+")]
    pub group_id: String,
    #[wire(versions = "0+")]
    pub group_state: String,
    #[wire(versions = "0+")]
    pub group_epoch: i32,
    #[wire(versions = "0+")]
    pub assignment_epoch: i32,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub topology: Option<Topology>,
    #[wire(versions = "0+")]
    pub members: Vec<Member>,
    #[wire(versions = "0+", default = "-2147483648")]
    pub authorized_operations: i32,
    #[wire(versions = "1+", nullable = "1+", default = "null")]
    pub topology_description: Option<TopologyDescription>,
    #[wire(versions = "1+", default = "0")]
    pub topology_description_status: i8,
    #[wire(versions = "1+", nullable = "1+", default = "null", ignorable)]
    pub assignor_name: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct Topology {
    #[wire(versions = "0+")]
    pub epoch: i32,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub subtopologies: Option<Vec<Subtopology>>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct Member {
    #[wire(versions = "0+")]
    pub member_id: String,
    #[wire(versions = "0+")]
    pub member_epoch: i32,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub instance_id: Option<String>,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub rack_id: Option<String>,
    #[wire(versions = "0+")]
    pub client_id: String,
    #[wire(versions = "0+")]
    pub client_host: String,
    #[wire(versions = "0+")]
    pub topology_epoch: i32,
    #[wire(versions = "0+")]
    pub process_id: String,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub user_endpoint: Option<Endpoint>,
    #[wire(versions = "0+")]
    pub client_tags: Vec<KeyValue>,
    #[wire(versions = "0+")]
    pub task_offsets: Vec<TaskOffset>,
    #[wire(versions = "0+")]
    pub task_end_offsets: Vec<TaskOffset>,
    #[wire(versions = "0+")]
    pub assignment: Assignment,
    #[wire(versions = "0+")]
    pub target_assignment: Assignment,
    #[wire(versions = "0+")]
    pub is_classic: bool,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct TopologyDescription {
    #[wire(versions = "1+")]
    pub subtopologies: Vec<TopologyDescriptionSubtopology>,
    #[wire(versions = "1+")]
    pub global_stores: Vec<TopologyDescriptionGlobalStore>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct Subtopology {
    #[wire(versions = "0+")]
    pub subtopology_id: String,
    #[wire(versions = "0+")]
    pub source_topics: Vec<String>,
    #[wire(versions = "0+")]
    pub repartition_sink_topics: Vec<String>,
    #[wire(versions = "0+")]
    pub state_changelog_topics: Vec<TopicInfo>,
    #[wire(versions = "0+")]
    pub repartition_source_topics: Vec<TopicInfo>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct Assignment {
    #[wire(versions = "0+")]
    pub active_tasks: Vec<TaskIds>,
    #[wire(versions = "0+")]
    pub standby_tasks: Vec<TaskIds>,
    #[wire(versions = "0+")]
    pub warmup_tasks: Vec<TaskIds>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct TopologyDescriptionSubtopology {
    #[wire(versions = "1+")]
    pub subtopology_id: String,
    #[wire(versions = "1+")]
    pub nodes: Vec<TopologyDescriptionNode>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct TopologyDescriptionGlobalStore {
    #[wire(versions = "1+")]
    pub source: TopologyDescriptionNode,
    #[wire(versions = "1+")]
    pub processor: TopologyDescriptionNode,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct TopologyDescriptionNode {
    #[wire(versions = "1+")]
    pub name: String,
    #[wire(versions = "1+")]
    pub node_type: i8,
    #[wire(versions = "1+")]
    pub source_topics: Vec<String>,
    #[wire(versions = "1+", nullable = "1+", default = "null")]
    pub sink_topic: Option<String>,
    #[wire(versions = "1+")]
    pub stores: Vec<String>,
    #[wire(versions = "1+")]
    pub successors: Vec<String>,
}
