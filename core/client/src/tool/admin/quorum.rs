//! Describes the metadata quorum.

use lab_protocol::wire::describe_quorum::{
    DescribeQuorumRequest, Node, PartitionData, ResponsePartitionData, TopicData,
};

use super::{AdminResult, Destination, Transport, check};

/// The state of the metadata quorum.
#[derive(Clone, Debug, PartialEq)]
pub struct Quorum {
    /// The DescribeQuorum result for the metadata partition: the quorum leader, and the replication progress of each
    /// voter and observer.
    pub partition: ResponsePartitionData,
    /// The node ID and listener endpoints of each voter.
    pub nodes: Vec<Node>,
}

/// Sends DescribeQuorum and returns the state of the metadata quorum. Returns `None` if the response lists no
/// partition.
pub fn describe_quorum<C: Transport>(cluster: &mut C) -> AdminResult<Option<Quorum>, C> {
    let context = || "cannot describe the quorum".into();
    let partitions = vec![PartitionData { partition_index: 0 }];
    let request =
        DescribeQuorumRequest { topics: vec![TopicData { topic_name: "__cluster_metadata".into(), partitions }] };
    let response = cluster.request("describeMetadataQuorum", Destination::Any, &request, |r| r.error_code)?;
    check(response.error_code, response.error_message, context)?;
    let Some(partition) = response.topics.into_iter().flat_map(|topic| topic.partitions).next() else {
        return Ok(None);
    };
    check(partition.error_code, partition.error_message.clone(), context)?;
    Ok(Some(Quorum { partition, nodes: response.nodes }))
}
