//! AssignReplicasToDirs (key 73, KIP-858): a broker reports the log directory of each replica to the controller.

use lab_common::id::Uuid;
use lab_derive::Message;

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 73, versions = "0", flexible = "0+")]
pub struct AssignReplicasToDirsRequest {
    #[wire(versions = "0+")]
    pub broker_id: i32,
    #[wire(versions = "0+", default = "-1")]
    pub broker_epoch: i64,
    #[wire(versions = "0+")]
    pub directories: Vec<DirectoryData>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct DirectoryData {
    #[wire(versions = "0+")]
    pub id: Uuid,
    #[wire(versions = "0+")]
    pub topics: Vec<TopicData>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct TopicData {
    #[wire(versions = "0+")]
    pub topic_id: Uuid,
    #[wire(versions = "0+")]
    pub partitions: Vec<PartitionData>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct PartitionData {
    #[wire(versions = "0+")]
    pub partition_index: i32,
}

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 73, versions = "0", flexible = "0+")]
pub struct AssignReplicasToDirsResponse {
    #[wire(versions = "0+")]
    pub throttle_time_ms: i32,
    #[wire(versions = "0+")]
    pub error_code: i16,
    #[wire(versions = "0+")]
    pub directories: Vec<ResponseDirectoryData>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct ResponseDirectoryData {
    #[wire(versions = "0+")]
    pub id: Uuid,
    #[wire(versions = "0+")]
    pub topics: Vec<ResponseTopicData>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct ResponseTopicData {
    #[wire(versions = "0+")]
    pub topic_id: Uuid,
    #[wire(versions = "0+")]
    pub partitions: Vec<ResponsePartitionData>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct ResponsePartitionData {
    #[wire(versions = "0+")]
    pub partition_index: i32,
    #[wire(versions = "0+")]
    pub error_code: i16,
}
