//! Tracks the events after which a group may read records again: a seek, an offset commit from a tool or a duplicated
//! request, the deletion of offsets, and the recreation of a topic. Each event exempts only the offsets and generations
//! that had been reached when it happened.

use std::collections::BTreeMap;

use bytes::Bytes;
use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::SortedMap,
};
use lab_protocol::wire::{
    frame::{decode_body, parse_request},
    offset_commit::OffsetCommitRequest,
};
use lab_server::{broker::Broker, group::offsets::OffsetAndMetadata};

use super::{Exemption, Findings, deletions::position, losses::Losses};

/// A group ID, and a partition that the group reads.
pub(super) type GroupPartition = (String, TopicPartition);

#[derive(Clone, Debug, Default)]
pub(in crate::sim) struct Rewinds {
    /// The OffsetCommit requests that a tool has sent or the simulator has duplicated, until they reach a broker.
    expected: Vec<Bytes>,
    /// Those requests once they have reached the coordinator, as (offset to commit, log end offset of the group's
    /// `__consumer_offsets` partition on arrival).
    overwrites: SortedMap<GroupPartition, Vec<(i64, i64)>>,
    /// For each cause, the offset below which the group may read records again or skip them.
    ends: SortedMap<GroupPartition, Vec<(Exemption, i64)>>,
    /// The highest generation at which each group was deleted. A new group of the same name starts again from 1.
    deleted_groups: BTreeMap<String, i32>,
    recreations: SortedMap<TopicPartition, Recreation>,
    /// The metadata offset that each running broker has applied.
    metadata_offsets: SortedMap<NodeId, i64>,
}

/// A partition's progress when the last broker learned that its topic was deleted and created again. Consumers
/// identify a partition by name, so they may carry a position or an assignment over from the deleted topic.
#[derive(Clone, Debug, Default)]
struct Recreation {
    /// A metadata offset at which the new topic exists, or `None` once every broker has reached it.
    awaited_offset: Option<i64>,
    high_watermark: i64,
    generations: SortedMap<String, i32>,
}

impl Rewinds {
    /// Notes that the OffsetCommit request `frame` does not reflect a consumer's current position.
    pub(super) fn expect_overwrite(&mut self, frame: &Bytes) {
        self.expected.push(frame.clone());
    }

    /// Records the offsets in `frame`, if it is an expected overwrite and `broker` coordinates its group.
    pub(super) fn request(&mut self, broker: &Broker, frame: &Bytes) {
        let Some(index) = self.expected.iter().position(|it| it == frame) else { return };
        self.expected.remove(index);
        let Ok((head, body)) = parse_request(frame) else { return };
        let Ok(request) = decode_body::<OffsetCommitRequest>(head.api_version, &body) else { return };
        let Some(position) = position(broker, &request.group_id) else { return };
        for topic in &request.topics {
            let name = broker.image().topic_by_id(topic.topic_id).map_or(&topic.name, |it| &it.name);
            for partition in &topic.partitions {
                let key = (request.group_id.clone(), TopicPartition::new(name, partition.partition_index));
                self.overwrites.entry(key).or_default().push((partition.committed_offset, position.log_end_offset));
            }
        }
    }

    /// Returns the offsets of the overwrites that arrived after `known` was written, and before `next` was. Once a later
    /// commit has been replicated and is the known one, an overwrite no longer applies.
    pub(super) fn overwrites(
        &self,
        key: &GroupPartition,
        known_at: i64,
        next: &OffsetAndMetadata,
    ) -> impl Iterator<Item = i64> {
        let all = self.overwrites.get(key).into_iter().flatten();
        all.filter(move |(_, arrived_at)| known_at < *arrived_at && *arrived_at <= next.at).map(|(offset, _)| *offset)
    }

    /// Allows the group to read the records below `end` again, or to skip them.
    pub(super) fn rewind(&mut self, key: GroupPartition, cause: Exemption, end: i64) {
        let ends = self.ends.entry(key).or_default();
        match ends.iter_mut().find(|(known, _)| *known == cause) {
            Some((_, known)) => *known = end.max(*known),
            None => ends.push((cause, end)),
        }
    }

    /// Returns each cause that affects the group's progress in a partition, with the offset at which its effect ends.
    fn causes(&self, key: &GroupPartition) -> impl Iterator<Item = (Exemption, i64)> {
        let recreation = self.recreated_below(&key.1).map(|end| (Exemption::RecreatedTopic, end));
        self.ends.get(key).into_iter().flatten().copied().chain(recreation)
    }

    /// Whether the group may process the record at `offset` again or skip it. If so, counts the exemption.
    pub(super) fn may_reprocess(&self, key: &GroupPartition, offset: i64, found: &mut Findings) -> bool {
        self.causes(key).any(|(cause, end)| found.waive(cause, offset < end))
    }

    /// Whether the group's committed offset may go back from `offset`. If so, counts the exemption. An overwrite allows
    /// that only once, which [`Self::overwrites`] decides.
    pub(super) fn may_go_back(&self, key: &GroupPartition, offset: i64, found: &mut Findings) -> bool {
        self.causes(key).any(|(cause, end)| found.waive(cause, cause != Exemption::OverwrittenOffset && offset <= end))
    }

    pub(super) fn group_deleted(&mut self, group: &str, generation: i32) {
        let known = self.deleted_groups.entry(group.to_owned()).or_default();
        *known = generation.max(*known);
    }

    /// Whether a deleted group of this name had reached `generation`.
    pub(super) fn reuses_generation(&self, group: &str, generation: i32) -> bool {
        self.deleted_groups.get(group).is_some_and(|&reached| generation <= reached)
    }

    /// Notes that `broker` hosts a new `partition` with the name of a deleted one.
    pub(super) fn topic_recreated(&mut self, partition: &TopicPartition, broker: &Broker) {
        self.recreations.entry(partition.clone()).or_default().awaited_offset = Some(broker.image().offset());
    }

    /// Returns the offset up to which a position in `partition` may belong to a deleted topic of the same name, if there
    /// was one.
    pub(in crate::sim) fn recreated_below(&self, partition: &TopicPartition) -> Option<i64> {
        self.recreations.get(partition).map(|it| it.high_watermark)
    }

    /// Whether an assignment of `partition` in this generation may refer to a deleted topic of the same name.
    pub(super) fn predates_topic(&self, partition: &TopicPartition, group: &str, generation: i32) -> bool {
        let reached = self.recreations.get(partition).and_then(|it| it.generations.get(group));
        reached.is_some_and(|&reached| generation <= reached)
    }

    /// Extends the scope of each recreation for as long as a broker may still serve the deleted topic.
    pub(super) fn broker(&mut self, id: NodeId, broker: &Broker, losses: &Losses) {
        self.metadata_offsets.insert(id, broker.image().offset());
        for (partition, recreation) in self.recreations.iter_mut().filter(|(_, it)| it.awaited_offset.is_some()) {
            recreation.high_watermark = losses.high_watermark(partition);
            recreation.generations.clone_from(losses.generations());
            recreation.awaited_offset.take_if(|awaited| self.metadata_offsets.values().all(|it| it >= awaited));
        }
    }

    pub(super) fn ended(&mut self, id: NodeId) {
        self.metadata_offsets.remove(&id);
    }
}
