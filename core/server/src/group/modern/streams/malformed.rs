//! The checks for malformed heartbeats, such as one that repeats a key.
//!
//! Kafka does not validate these parts. It fails with an unexpected exception when it first uses one, so each check
//! runs at that step, and returns UNKNOWN_SERVER_ERROR. Unlike Kafka's, the response gives the reason.

use lab_common::sorted::SortedSet;
use lab_protocol::wire::{
    error::ErrorCode,
    streams_group_heartbeat::{KeyValue, Subtopology, TaskIds, TopicInfo, Topology},
};

use crate::group::modern::GroupError;

/// Runs once the sender is known to be a member (`GroupMetadataManager.streamsGroupHeartbeat`).
pub(super) fn check_client_tags(tags: &[KeyValue]) -> Result<(), GroupError> {
    check_unique(tags.iter().map(|tag| &tag.key), "The member", "client tag")
}

/// Runs before a topology is stored or compared with the group's (`StreamsTopology.fromHeartbeatRequest`).
pub(super) fn check_topology(topology: &Topology) -> Result<(), GroupError> {
    check_subtopology_ids(&topology.subtopologies)?;
    if topology.epoch < 0 {
        return Err(failure(format!("The topology epoch {} is negative.", topology.epoch)));
    }
    Ok(())
}

/// Runs before the source topics are looked up (`InternalTopicManager.configureTopics`).
pub(super) fn check_subtopologies(subtopologies: &[Subtopology]) -> Result<(), GroupError> {
    // A topology that was read from the log has not passed `check_topology`.
    check_subtopology_ids(subtopologies)?;
    let fit = |indexes: &[i16], count: usize| indexes.iter().all(|&at| usize::try_from(at).is_ok_and(|at| at < count));
    for subtopology in subtopologies {
        let is_valid = subtopology.copartition_groups.iter().all(|group| {
            fit(&group.source_topics, subtopology.source_topics.len())
                && fit(&group.repartition_source_topics, subtopology.repartition_source_topics.len())
        });
        if !is_valid {
            let id = &subtopology.subtopology_id;
            return Err(failure(format!("A copartition group of subtopology {id} has an index that is out of range.")));
        }
    }
    Ok(())
}

/// Runs once the partition counts are derived (`InternalTopicManager.fromPersistedSubtopology`).
pub(super) fn check_internal_topics(subtopology: &Subtopology) -> Result<(), GroupError> {
    let owner = format!("Subtopology {}", subtopology.subtopology_id);
    let lists = [
        (&subtopology.repartition_source_topics, "repartition source topic"),
        (&subtopology.state_changelog_topics, "changelog topic"),
    ];
    for (topics, kind) in lists {
        check_unique(topics.iter().map(|topic| &topic.name), &owner, kind)?;
        for TopicInfo { name, partitions, topic_configs, .. } in topics {
            if *partitions < 0 {
                return Err(failure(format!("Internal topic {name} has the partition count {partitions}.")));
            }
            check_unique(topic_configs.iter().map(|config| &config.key), &format!("Internal topic {name}"), "config")?;
        }
    }
    Ok(())
}

/// Runs only for a member that has not reached its target assignment (`TasksTuple.fromHeartbeatRequest`).
pub(super) fn check_owned_tasks(list: &[TaskIds]) -> Result<(), GroupError> {
    check_unique(list.iter().map(|tasks| &tasks.subtopology_id), "A list of the member's tasks", "subtopology")
}

fn check_subtopology_ids(subtopologies: &[Subtopology]) -> Result<(), GroupError> {
    check_unique(subtopologies.iter().map(|it| &it.subtopology_id), "The topology", "subtopology")
}

fn check_unique<'a>(names: impl Iterator<Item = &'a String>, owner: &str, kind: &str) -> Result<(), GroupError> {
    let mut seen = SortedSet::new();
    for name in names {
        if !seen.insert(name) {
            return Err(failure(format!("{owner} has more than one {kind} {name}.")));
        }
    }
    Ok(())
}

fn failure(message: String) -> GroupError {
    GroupError::new(ErrorCode::UnknownServerError, message)
}
