//! StreamsGroupTopologyDescriptionUpdate (key 93): sends the processors of a topology to a plug-in of the broker.

use lab_derive::Message;

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 93, versions = "0", flexible = "0+")]
pub struct StreamsGroupTopologyDescriptionUpdateRequest {
    #[wire(versions = "0+")]
    pub group_id: String,
    #[wire(versions = "0+")]
    pub member_id: String,
    #[wire(versions = "0+")]
    pub topology_epoch: i32,
    #[wire(versions = "0+")]
    pub topology_description: TopologyDescription,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct TopologyDescription {
    #[wire(versions = "0+")]
    pub subtopologies: Vec<TopologyDescriptionSubtopology>,
    #[wire(versions = "0+")]
    pub global_stores: Vec<TopologyDescriptionGlobalStore>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct TopologyDescriptionSubtopology {
    #[wire(versions = "0+")]
    pub subtopology_id: String,
    #[wire(versions = "0+")]
    pub nodes: Vec<TopologyDescriptionNode>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct TopologyDescriptionGlobalStore {
    #[wire(versions = "0+")]
    pub source: TopologyDescriptionNode,
    #[wire(versions = "0+")]
    pub processor: TopologyDescriptionNode,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct TopologyDescriptionNode {
    #[wire(versions = "0+")]
    pub name: String,
    #[wire(versions = "0+")]
    pub node_type: i8,
    #[wire(versions = "0+")]
    pub source_topics: Vec<String>,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub sink_topic: Option<String>,
    #[wire(versions = "0+")]
    pub stores: Vec<String>,
    #[wire(versions = "0+")]
    pub successors: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 93, versions = "0", flexible = "0+")]
pub struct StreamsGroupTopologyDescriptionUpdateResponse {
    #[wire(versions = "0+")]
    pub throttle_time_ms: i32,
    #[wire(versions = "0+")]
    pub error_code: i16,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub error_message: Option<String>,
}
