//! The units that a coordinator assigns to members, and their conversion to and from lists of partitions.

use std::ops::RangeInclusive;

use lab_common::{
    id::{TopicPartition, Uuid},
    sorted::{SortedMap, SortedSet},
};
use lab_runtime::view::TaskId;

use crate::{metadata::image::MetadataImage, replica::PartitionKey};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Unit {
    Partition(PartitionKey),
    /// A task of a streams group. Several members can have it in different roles.
    Task(Role, TaskId),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Role {
    Active,
    Standby,
    /// Kafka 4.4.0 stores and reports this role, but never assigns it.
    Warmup,
}

impl Role {
    pub(super) const ALL: [Self; 3] = [Self::Active, Self::Standby, Self::Warmup];
}

pub(super) type Units = SortedSet<Unit>;

/// A member's units, each with the epoch in which it was assigned (KIP-1251).
pub(super) type Owned = SortedMap<Unit, i32>;

impl Unit {
    pub(super) fn partition(&self) -> Option<&PartitionKey> {
        if let Self::Partition(key) = self { Some(key) } else { None }
    }

    pub(super) fn task(&self) -> Option<(Role, &TaskId)> {
        if let Self::Task(role, task) = self { Some((*role, task)) } else { None }
    }

    /// Returns the same task in another role.
    pub(crate) fn in_role(&self, role: Role) -> Self {
        self.task().map_or_else(|| self.clone(), |(_, task)| Self::Task(role, task.clone()))
    }

    /// Whether this is a partition of one of `topics`.
    pub(super) fn is_in(&self, topics: &SortedSet<Uuid>) -> bool {
        self.partition().is_some_and(|key| topics.contains(&key.topic_id))
    }
}

pub(super) fn partitions<'a>(units: impl IntoIterator<Item = &'a Unit>) -> impl Iterator<Item = &'a PartitionKey> {
    units.into_iter().filter_map(Unit::partition)
}

pub(super) fn units(topic_id: Uuid, partitions: &[i32]) -> impl Iterator<Item = Unit> {
    keys(topic_id, partitions).map(Unit::Partition)
}

/// Groups partitions, which must be sorted, by topic.
pub(crate) fn by_topic<'a>(partitions: impl IntoIterator<Item = &'a PartitionKey>) -> Vec<(Uuid, Vec<i32>)> {
    let mut topics: Vec<(Uuid, Vec<i32>)> = Vec::new();
    for key in partitions {
        match topics.last_mut().filter(|(id, _)| *id == key.topic_id) {
            Some((_, partitions)) => partitions.push(key.partition),
            None => topics.push((key.topic_id, vec![key.partition])),
        }
    }
    topics
}

pub(super) fn keys(topic_id: Uuid, partitions: &[i32]) -> impl Iterator<Item = PartitionKey> {
    partitions.iter().map(move |&partition| PartitionKey { topic_id, partition })
}

/// Returns the range that holds all partitions of a topic.
pub(super) fn of_topic(topic_id: Uuid) -> RangeInclusive<PartitionKey> {
    PartitionKey { topic_id, partition: i32::MIN }..=PartitionKey { topic_id, partition: i32::MAX }
}

/// Returns the names of the partitions whose topics still exist, sorted.
pub(super) fn named<'a>(image: &MetadataImage, units: impl IntoIterator<Item = &'a Unit>) -> Vec<TopicPartition> {
    let name =
        |key: &PartitionKey| Some(TopicPartition::new(image.topic_by_id(key.topic_id)?.name.as_str(), key.partition));
    let mut names: Vec<TopicPartition> = partitions(units).filter_map(name).collect();
    names.sort();
    names
}
