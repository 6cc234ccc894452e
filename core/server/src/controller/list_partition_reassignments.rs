//! ListPartitionReassignments (key 46): lists the ongoing reassignments of all or selected partitions (KIP-455; Kafka:
//! `ReplicationControlManager.listPartitionReassignments`).

use lab_common::sorted::SortedMap;
use lab_protocol::wire::{
    error::ErrorCode,
    list_partition_reassignments::{
        ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse, OngoingPartitionReassignment,
        OngoingTopicReassignment,
    },
};

use super::api::{Command, Decision, State, top_level_message};
use crate::metadata::{image::TopicImage, registration::numbers};

impl Command for ListPartitionReassignmentsRequest {
    fn decide(&self, _version: i16, state: &mut State<'_>) -> Decision<Self::Response> {
        let image = state.image;
        let topics: Vec<OngoingTopicReassignment> = match &self.topics {
            None => {
                let mut partitions: SortedMap<_, Vec<i32>> = SortedMap::new();
                image.reassigning().for_each(|(id, partition)| partitions.entry(id).or_default().push(partition));
                let known = partitions.iter().filter_map(|(&id, chosen)| Some((image.topic_by_id(id)?, chosen)));
                known.filter_map(|(topic, chosen)| ongoing(topic, chosen)).collect()
            }
            Some(requested) => {
                requested.iter().filter_map(|t| ongoing(image.topic(&t.name)?, &t.partition_indexes)).collect()
            }
        };
        ListPartitionReassignmentsResponse { error_message: None, topics, ..Default::default() }.into()
    }

    fn reject(&self, error: ErrorCode) -> ListPartitionReassignmentsResponse {
        // Kafka's error response repeats the requested partitions (`getErrorResponse`).
        let partition = |&partition_index: &i32| OngoingPartitionReassignment { partition_index, ..Default::default() };
        let topics = self.topics.iter().flatten().map(|topic| OngoingTopicReassignment {
            name: topic.name.clone(),
            partitions: topic.partition_indexes.iter().map(partition).collect(),
        });
        ListPartitionReassignmentsResponse {
            topics: topics.collect(),
            error_code: error.code(),
            error_message: top_level_message(error),
            ..Default::default()
        }
    }
}

/// Returns the ListPartitionReassignments entry for `topic`, which lists those of the `chosen` partition indexes that
/// are being reassigned. Returns `None` if none of them is.
fn ongoing(topic: &TopicImage, chosen: &[i32]) -> Option<OngoingTopicReassignment> {
    let reassigning = |&partition_index: &i32| {
        let partition = topic.partitions.get(&partition_index).filter(|p| p.is_reassigning())?;
        Some(OngoingPartitionReassignment {
            partition_index,
            replicas: numbers(&partition.replicas),
            adding_replicas: numbers(&partition.adding_replicas),
            removing_replicas: numbers(&partition.removing_replicas),
        })
    };
    let partitions: Vec<OngoingPartitionReassignment> = chosen.iter().filter_map(reassigning).collect();
    (!partitions.is_empty()).then(|| OngoingTopicReassignment { name: topic.name.clone(), partitions })
}
