//! OffsetFetch: returns a group's committed offsets (`OffsetMetadataManager.fetchOffsets`, `fetchAllOffsets`).

use lab_common::{
    bug,
    id::{TopicPartition, Uuid},
    sorted::SortedMap,
};
use lab_protocol::{
    authorize::Resource,
    wire::{
        error::ErrorCode,
        offset_fetch::{
            OffsetFetchRequestGroup, OffsetFetchRequestTopics, OffsetFetchResponseGroup, OffsetFetchResponsePartitions,
            OffsetFetchResponseTopics,
        },
    },
};

use super::shard::Shard;

impl Shard {
    /// Returns the group's committed offsets for `topics`, or for all topics if `topics` is `None`. The callback `may`
    /// checks whether the client may describe a topic.
    ///
    /// Setting `latest` has two effects. Offset commits that are not replicated yet are included, and a partition with
    /// an offset commit in an open transaction gets `UNSTABLE_OFFSET_COMMIT`.
    pub(super) fn offset_fetch(
        &self,
        group_id: &str,
        topics: Option<&[OffsetFetchRequestTopics]>,
        latest: bool,
        may: &dyn Fn(Resource<'_>) -> bool,
    ) -> OffsetFetchResponseGroup {
        let topics = match topics {
            Some(topics) => {
                let topic = |topic: &OffsetFetchRequestTopics| match Resource::Topic(&topic.name) {
                    resource if !topic.name.is_empty() && !may(resource) => topic_error(topic, resource.denied()),
                    _ => self.fetch_topic(group_id, topic, latest),
                };
                topics.iter().map(topic).collect()
            }
            None => {
                let mut all = self.fetch_all(group_id, latest);
                all.retain(|topic| may(Resource::Topic(&topic.name)));
                all
            }
        };
        OffsetFetchResponseGroup { group_id: group_id.to_owned(), topics, ..Default::default() }
    }

    fn fetch_topic(&self, group: &str, topic: &OffsetFetchRequestTopics, latest: bool) -> OffsetFetchResponseTopics {
        let partitions = topic.partition_indexes.iter().map(|&partition_index| {
            let partition = TopicPartition::new(topic.name.as_str(), partition_index);
            // A consumer that requires stable offsets must not start from one that an open transaction may change
            // (KIP-447).
            let is_unstable = latest && self.offsets.is_unstable(group, &partition);
            bug!(UnstableOffsetsTold => is_unstable = false);
            if is_unstable {
                return no_offset(partition_index, ErrorCode::UnstableOffsetCommit.code());
            }
            bug!(UnsafeOffsetsTold => latest = true);
            let found = self.offsets.get(group, &partition, latest);
            // Ignore an offset of an earlier topic with the same name.
            let another = |id: Uuid| !id.is_zero() && !topic.topic_id.is_zero() && id != topic.topic_id;
            match found.filter(|o| !another(o.topic_id)) {
                Some(o) => OffsetFetchResponsePartitions {
                    partition_index,
                    committed_offset: o.offset,
                    committed_leader_epoch: o.leader_epoch,
                    metadata: Some(o.metadata.clone()),
                    error_code: 0,
                },
                None => no_offset(partition_index, 0),
            }
        });
        let partitions = partitions.collect();
        OffsetFetchResponseTopics { name: topic.name.clone(), topic_id: topic.topic_id, partitions }
    }

    fn fetch_all(&self, group: &str, latest: bool) -> Vec<OffsetFetchResponseTopics> {
        let mut requested: SortedMap<&str, Vec<i32>> = SortedMap::new();
        self.offsets.of(group, latest).for_each(|(p, _)| requested.entry(&p.topic).or_default().push(p.partition));
        let topic = |(name, partition_indexes): (&str, _)| OffsetFetchRequestTopics {
            name: name.to_owned(),
            partition_indexes,
            ..Default::default()
        };
        requested.into_iter().map(|requested| self.fetch_topic(group, &topic(requested), latest)).collect()
    }
}

/// Builds the OffsetFetch result for a group whose lookup failed with `error`. The error is also set on each requested
/// partition, because version 1 of the response has no group-level error code.
pub(super) fn group_error(group: &OffsetFetchRequestGroup, error: ErrorCode) -> OffsetFetchResponseGroup {
    let topics = group.topics.iter().flatten().map(|topic| topic_error(topic, error)).collect();
    OffsetFetchResponseGroup { group_id: group.group_id.clone(), topics, error_code: error.code() }
}

fn topic_error(topic: &OffsetFetchRequestTopics, error: ErrorCode) -> OffsetFetchResponseTopics {
    OffsetFetchResponseTopics {
        name: topic.name.clone(),
        topic_id: topic.topic_id,
        partitions: topic.partition_indexes.iter().map(|&p| no_offset(p, error.code())).collect(),
    }
}

/// Builds an OffsetFetch response entry with the offset -1, for a partition that has no committed offset or whose
/// lookup failed with `error_code`.
pub(super) fn no_offset(partition_index: i32, error_code: i16) -> OffsetFetchResponsePartitions {
    OffsetFetchResponsePartitions {
        partition_index,
        committed_offset: -1,
        committed_leader_epoch: -1,
        metadata: Some(String::new()),
        error_code,
    }
}
