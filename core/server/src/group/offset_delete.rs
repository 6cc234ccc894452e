//! OffsetDelete: deletes the offsets of topics that the group does not subscribe to (KIP-496;
//! `OffsetMetadataManager.deleteOffsets`).

use lab_common::id::TopicPartition;
use lab_protocol::wire::{
    error::ErrorCode,
    group_records::OffsetCommitKey,
    offset_delete::{OffsetDeleteRequest, OffsetDeleteResponse},
};
use lab_runtime::reply::Reply;

use super::{Continuation, Env, classic::State, record::GroupRecord, shard::Shard};

impl Shard {
    /// Handles OffsetDelete: deletes the group's committed offsets for the requested partitions, except in topics that
    /// the group still subscribes to.
    ///
    /// The caller passes a `response` with one entry per requested partition, in request order. A partition whose entry
    /// already has an error is skipped.
    pub(super) fn offset_delete(
        &mut self,
        env: &mut Env,
        reply: Reply,
        request: &OffsetDeleteRequest,
        mut response: OffsetDeleteResponse,
    ) {
        let modern = self.modern.get(&request.group_id).filter(|group| !group.is_share());
        let modern_topics = modern.map(|group| group.subscribed_topics()).unwrap_or_default();
        let group = match self.groups.get(&request.group_id) {
            None if modern.is_some() => Ok(None),
            None => Err(ErrorCode::GroupIdNotFound),
            Some(group) => match group.state {
                State::Dead => Err(ErrorCode::GroupIdNotFound),
                State::Empty => Ok(Some(group)),
                // The subscriptions of members that use another protocol type are unknown.
                _ if !group.uses_consumer_protocol() => Err(ErrorCode::NonEmptyGroup),
                _ => Ok(Some(group)),
            },
        };
        let group = match group {
            Ok(group) => group,
            Err(error) => {
                let error_code = error.code();
                return env.respond(reply, OffsetDeleteResponse { error_code, ..Default::default() });
            }
        };
        let mut records = Vec::new();
        let known = self.offsets.partitions_of(&request.group_id);
        for (topic, result) in request.topics.iter().zip(&mut response.topics) {
            let subscribed =
                group.map_or(modern_topics.contains(topic.name.as_str()), |group| group.is_subscribed_to(&topic.name));
            for part in result.partitions.iter_mut().filter(|p| p.error_code == 0) {
                let partition = TopicPartition::new(topic.name.as_str(), part.partition_index);
                if subscribed {
                    part.error_code = ErrorCode::GroupSubscribedToTopic.code();
                } else if known.contains(&partition) {
                    records.push(tombstone(&request.group_id, &partition));
                }
            }
        }
        env.append(records, Continuation::Answer(reply, response.into()));
    }
}

pub(super) fn tombstone(group: &str, partition: &TopicPartition) -> GroupRecord {
    let TopicPartition { topic, partition } = partition.clone();
    GroupRecord::Offset(OffsetCommitKey { group: group.to_owned(), topic, partition }, None)
}
