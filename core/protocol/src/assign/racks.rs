//! Rack-aware assignment (KIP-881): the matching of members to replicas, and the range assignor that uses it. Balance
//! takes precedence over locality.

use std::collections::{BTreeMap, BTreeSet};

use lab_common::{
    id::TopicPartition,
    sorted::{SortedMap, SortedSet},
};

use super::{Assignment, Member, ReplicaRacks, empty_assignment, in_order};

/// The racks of the members and of the partitions' replicas (`AbstractStickyAssignor.RackInfo`).
pub(super) struct Racks<'a> {
    /// The rack of each member that has one. Empty if racks cannot improve the assignment.
    members: SortedMap<&'a str, &'a str>,
    replicas: &'a ReplicaRacks,
}

impl<'a> Racks<'a> {
    pub(super) fn new(topics: &BTreeMap<String, i32>, replicas: &'a ReplicaRacks, members: &'a [Member]) -> Self {
        let all = topics.iter().flat_map(|(topic, &count)| partitions(topic, count));
        let is_used = is_useful(members.iter(), all, replicas);
        let racks = members.iter().filter(|_| is_used).filter_map(|m| Some((m.id.as_str(), m.rack.as_deref()?)));
        Self { members: racks.collect(), replicas }
    }

    pub(super) fn is_used(&self) -> bool {
        !self.members.is_empty()
    }

    /// Whether `member` is in a rack that has a replica of `partition`.
    pub(super) fn is_near(&self, member: &str, partition: &TopicPartition) -> bool {
        self.members.get(member).is_some_and(|rack| has_replica(self.replicas, partition, rack))
    }

    /// Whether `member` is in a rack that has no replica of `partition`. A member without a rack is neither near nor far.
    pub(super) fn is_far(&self, member: &str, partition: &TopicPartition) -> bool {
        self.members.contains_key(member) && !self.is_near(member, partition)
    }

    pub(super) fn count_near(&self, partition: &TopicPartition) -> usize {
        self.members.keys().filter(|member| self.is_near(member, partition)).count()
    }
}

fn has_replica(replicas: &ReplicaRacks, partition: &TopicPartition, rack: &str) -> bool {
    replicas.get(partition).is_some_and(|racks| racks.contains(rack))
}

fn partitions(topic: &str, count: i32) -> impl Iterator<Item = TopicPartition> {
    (0..count).map(move |index| TopicPartition::new(topic, index))
}

/// Whether some member shares a rack with a replica, and some partition is not in all racks
/// (`AbstractPartitionAssignor.useRackAwareAssignment`).
fn is_useful<'a>(
    members: impl Iterator<Item = &'a Member>,
    partitions: impl Iterator<Item = TopicPartition>,
    replicas: &ReplicaRacks,
) -> bool {
    let racks: SortedSet<&String> = members.filter_map(|member| member.rack.as_ref()).collect();
    if racks.is_empty() {
        return false;
    }
    let none = BTreeSet::new();
    let sets: Vec<&BTreeSet<String>> = partitions.map(|partition| replicas.get(&partition).unwrap_or(&none)).collect();
    sets.iter().copied().flatten().any(|rack| racks.contains(rack)) && sets.windows(2).any(|pair| pair[0] != pair[1])
}

/// The progress of assigning one topic (`RangeAssignor.TopicAssignmentState`).
struct TopicState<'a> {
    topic: &'a str,
    count: i32,
    /// The subscribers in assignment order, each with the partitions that it has so far.
    members: Vec<(&'a Member, Vec<i32>)>,
    unassigned: SortedSet<i32>,
    each: usize,
    /// The number of members that may still get one partition more than `each`.
    extra: usize,
}

impl<'a> TopicState<'a> {
    fn new(topic: &'a str, count: i32, sorted: &[&'a Member]) -> Option<Self> {
        let subscribed = sorted.iter().filter(|member| member.topics.iter().any(|name| name == topic));
        let members: Vec<_> = subscribed.map(|member| (*member, Vec::new())).collect();
        let total = usize::try_from(count).ok()?;
        let (each, extra) = (total.checked_div(members.len())?, total % members.len());
        Some(Self { topic, count, members, unassigned: (0..count).collect(), each, extra })
    }

    fn needs_racks(&self, replicas: &ReplicaRacks) -> bool {
        is_useful(self.members.iter().map(|(member, _)| *member), partitions(self.topic, self.count), replicas)
    }

    /// Whether the member at index `at` has no rack, or one with a replica of the partition.
    fn matches(&self, at: usize, index: i32, replicas: &ReplicaRacks) -> bool {
        let rack = self.members[at].0.rack.as_deref();
        rack.is_none_or(|rack| has_replica(replicas, &TopicPartition::new(self.topic, index), rack))
    }

    fn capacity(&self, at: usize) -> usize {
        (self.each + usize::from(self.extra > 0)).saturating_sub(self.members[at].1.len())
    }

    fn assign(&mut self, at: usize, index: i32) {
        self.unassigned.remove(&index);
        self.members[at].1.push(index);
        if self.members[at].1.len() > self.each {
            self.extra -= 1;
        }
    }

    /// Fills each member in turn with the lowest unassigned partitions: those that match its rack, or without
    /// `replicas`, any.
    fn fill(&mut self, replicas: Option<&ReplicaRacks>) {
        for at in 0..self.members.len() {
            let suitable = |index: &i32| replicas.is_none_or(|replicas| self.matches(at, *index, replicas));
            let taken: Vec<i32> = self.unassigned.iter().copied().filter(suitable).take(self.capacity(at)).collect();
            taken.into_iter().for_each(|index| self.assign(at, index));
        }
    }
}

/// The range assignor for members with racks (`RangeAssignor.assignPartitions`).
pub(super) fn assign_ranges(topics: &BTreeMap<String, i32>, replicas: &ReplicaRacks, members: &[Member]) -> Assignment {
    let sorted = in_order(members);
    // Topics with the same subscribers and partition count stay co-partitioned, so that they can be joined.
    let mut groups: SortedMap<(Vec<&str>, i32), Vec<TopicState<'_>>> = SortedMap::new();
    for state in topics.iter().filter_map(|(topic, &count)| TopicState::new(topic, count, &sorted)) {
        let ids = state.members.iter().map(|(member, _)| member.id.as_str()).collect();
        groups.entry((ids, state.count)).or_default().push(state);
    }
    let is_used = groups.values().flatten().any(|state| state.needs_racks(replicas));
    for states in groups.values_mut().filter(|_| is_used) {
        match &mut states[..] {
            [state] if state.needs_racks(replicas) => state.fill(Some(replicas)),
            [_] => {}
            states => assign_co_partitioned(states, replicas),
        }
    }
    let mut assignment = empty_assignment(members);
    for mut state in groups.into_values().flatten() {
        state.fill(None);
        for (member, indexes) in state.members {
            let given = indexes.into_iter().map(|index| TopicPartition::new(state.topic, index));
            assignment.entry(member.id.clone()).or_default().extend(given);
        }
    }
    assignment.values_mut().for_each(|partitions| partitions.sort());
    assignment
}

/// Gives each partition number, in all topics, to the first member that matches it in all of them
/// (`assignCoPartitionedWithRackMatching`).
fn assign_co_partitioned(states: &mut [TopicState<'_>], replicas: &ReplicaRacks) {
    let (members, count) = (states[0].members.len(), states[0].count);
    if states[0].members.iter().all(|(member, _)| member.rack.is_none()) {
        return;
    }
    for index in 0..count {
        let fits =
            |at: &usize| states.iter().all(|state| state.matches(*at, index, replicas) && state.capacity(*at) > 0);
        if let Some(at) = (0..members).find(fits) {
            states.iter_mut().for_each(|state| state.assign(at, index));
        }
    }
}
