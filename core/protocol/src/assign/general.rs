//! Sticky assignment for members with different subscriptions (`AbstractStickyAssignor.GeneralAssignmentBuilder`): keep
//! the owned partitions, assign the rest to the least loaded members, then move partitions while that improves the
//! balance.

use std::collections::BTreeMap;

use lab_common::{
    hash::java_hash,
    id::TopicPartition,
    sorted::{SortedMap, SortedSet},
};

use super::{Assignment, Member, Racks};

pub(super) struct General<'a> {
    topics: &'a BTreeMap<String, i32>,
    /// For each topic, the IDs of the members that subscribe to it.
    takers: SortedMap<&'a str, Vec<&'a str>>,
    subscriptions: SortedMap<&'a str, Vec<&'a str>>,
    /// The assignment being built: each member's partitions, by member ID. During balancing it omits the members that
    /// can neither gain nor lose a partition.
    current: SortedMap<&'a str, Vec<TopicPartition>>,
    owner: SortedMap<TopicPartition, &'a str>,
    /// For each partition, the ID of a member that reports having owned it in an older generation. Balancing prefers to
    /// move the partition back to that member.
    previous: SortedMap<TopicPartition, &'a str>,
    moves: Moves<'a>,
}

impl<'a> General<'a> {
    /// Computes a sticky assignment for members whose subscriptions differ. `topics` holds each topic's partition
    /// count. `owned` holds each member's current partitions, with no partition listed twice. `members` must be in
    /// Java's `HashMap` order, so that ties are broken as in Kafka.
    pub(super) fn assign(
        topics: &'a BTreeMap<String, i32>,
        members: &[&'a Member],
        owned: &BTreeMap<String, Vec<TopicPartition>>,
        racks: &Racks<'_>,
    ) -> Assignment {
        let mut general = Self {
            topics,
            takers: topics.keys().map(|t| (t.as_str(), Vec::new())).collect(),
            subscriptions: SortedMap::new(),
            current: SortedMap::new(),
            owner: SortedMap::new(),
            previous: previous(members),
            moves: Moves::default(),
        };
        let mut revoked = false;
        for member in members {
            let requested: Vec<&str> =
                member.topics.iter().map(String::as_str).filter(|t| topics.contains_key(*t)).collect();
            for topic in &requested {
                general.takers.get_mut(topic).expect("it was filtered").push(&member.id);
            }
            let mut kept = owned.get(&member.id).cloned().unwrap_or_default();
            let before = kept.len();
            kept.retain(|p| requested.contains(&p.topic.as_str()) && !racks.is_far(&member.id, p));
            revoked |= kept.len() < before;
            general.owner.extend(kept.iter().map(|p| (p.clone(), member.id.as_str())));
            general.subscriptions.insert(&member.id, requested);
            general.current.insert(&member.id, kept);
        }
        general.balance(!revoked, racks);
        general.current.into_iter().map(|(id, partitions)| (id.to_owned(), partitions)).collect()
    }

    /// Returns all partitions in the order in which they are assigned: topics with the fewest subscribers come first.
    fn all_partitions(&self) -> Vec<TopicPartition> {
        let mut topics: Vec<(&str, usize)> = self.takers.iter().map(|(t, takers)| (*t, takers.len())).collect();
        topics.sort_by_key(|&(topic, takers)| (takers, topic));
        topics.iter().flat_map(|&(t, _)| (0..self.topics[t]).map(move |p| TopicPartition::new(t, p))).collect()
    }

    /// Returns the member IDs, ordered by the number of partitions assigned to them, fewest first.
    fn by_load(&self) -> Vec<&'a str> {
        let mut consumers: Vec<&str> = self.current.keys().copied().collect();
        consumers.sort_by_key(|c| (self.current[c].len(), *c));
        consumers
    }

    fn balance(&mut self, nothing_revoked: bool, racks: &Racks<'_>) {
        let mut all = self.all_partitions();
        let mut left: Vec<TopicPartition> = all.iter().filter(|p| !self.owner.contains_key(*p)).cloned().collect();
        let fresh = self.by_load().last().is_none_or(|c| self.current[c].is_empty());
        if racks.is_used() {
            self.assign_to_least_loaded(&left, &|member, partition| !racks.is_far(member, partition));
        }
        self.assign_to_least_loaded(&left, &|_, _| true);
        let movable = |p: &TopicPartition| self.takers[p.topic.as_str()].len() >= 2;
        all.retain(&movable);
        left.retain(&movable);
        let fixed: Vec<&str> =
            self.current.keys().copied().filter(|c| !self.can_participate_in_reassignment(c)).collect();
        let fixed: Vec<(&str, Vec<TopicPartition>)> =
            fixed.into_iter().filter_map(|c| self.current.remove_entry(c)).collect();
        let before = self.current.clone();
        if nothing_revoked {
            self.reassign_all(&left);
        }
        let moved = self.reassign_all(&all);
        if !fresh && moved && score(&self.current) >= score(&before) {
            self.current = before;
        }
        self.current.extend(fixed);
    }

    /// Gives each of `partitions` that has no owner to the least loaded subscriber that `suits` it, if there is one.
    fn assign_to_least_loaded(&mut self, partitions: &[TopicPartition], suits: &dyn Fn(&str, &TopicPartition) -> bool) {
        for partition in partitions {
            let may = |c: &&str| self.subscriptions[*c].contains(&partition.topic.as_str()) && suits(c, partition);
            if let Some(taker) = self.by_load().into_iter().find(may).filter(|_| !self.owner.contains_key(partition)) {
                self.current.get_mut(taker).expect("it is listed").push(partition.clone());
                self.owner.insert(partition.clone(), taker);
            }
        }
    }

    fn max_assignment_size(&self, consumer: &str) -> usize {
        self.subscriptions[consumer].iter().map(|t| usize::try_from(self.topics[*t]).unwrap_or(0)).sum()
    }

    fn can_participate_in_reassignment(&self, consumer: &str) -> bool {
        let has = &self.current[consumer];
        has.len() < self.max_assignment_size(consumer) || has.iter().any(|p| self.takers[p.topic.as_str()].len() >= 2)
    }

    fn is_balanced(&self) -> bool {
        let order = self.by_load();
        let (Some(first), Some(last)) = (order.first(), order.last()) else { return true };
        if self.current[first].len() + 1 >= self.current[last].len() {
            return true;
        }
        let mut owners: SortedMap<&TopicPartition, &str> = SortedMap::new();
        for (consumer, partitions) in &self.current {
            owners.extend(partitions.iter().map(|p| (p, *consumer)));
        }
        // Unbalanced if a consumer could take a partition from a member that has at least two more.
        order.iter().all(|consumer| {
            let has = &self.current[consumer];
            has.len() == self.max_assignment_size(consumer)
                || self.subscriptions[consumer].iter().all(|topic| {
                    (0..self.topics[*topic]).map(|p| TopicPartition::new(*topic, p)).all(|p| {
                        let other = owners.get(&p).filter(|_| !has.contains(&p));
                        other.is_none_or(|other| has.len() + 1 >= self.current[other].len())
                    })
                })
        })
    }

    fn reassign_all(&mut self, partitions: &[TopicPartition]) -> bool {
        let mut moved = false;
        loop {
            let mut moved_now = false;
            for partition in partitions {
                if self.is_balanced() {
                    break;
                }
                let Some(&owner) = self.owner.get(partition) else { continue };
                let has = |c: &str| self.current.get(c).map(Vec::len);
                let Some(count) = has(owner) else { continue };
                let fewer = |c: &str| has(c).is_some_and(|n| count > n + 1);
                let previous = self.previous.get(partition).copied().filter(|c| fewer(c));
                let to = previous.or_else(|| {
                    let anybody = self.takers[partition.topic.as_str()].iter().any(|c| fewer(c));
                    let may = |c: &&str| self.subscriptions[*c].contains(&partition.topic.as_str());
                    self.by_load().into_iter().find(may).filter(|_| anybody)
                });
                if let Some(to) = to {
                    self.reassign(partition, to);
                    moved_now = true;
                }
            }
            moved |= moved_now;
            if !moved_now {
                return moved;
            }
        }
    }

    /// Moves `partition` to the member `to`. If that would swap two partitions of one topic between two members, undoes
    /// the earlier move instead, so that fewer partitions change owner.
    fn reassign(&mut self, partition: &TopicPartition, to: &'a str) {
        let from = self.owner[partition];
        let partition = self.moves.actual_partition_to_move(partition, from, to);
        let from = self.owner[&partition];
        self.moves.add(&partition, from, to);
        if let Some(owned) = self.current.get_mut(from) {
            owned.retain(|p| *p != partition);
        }
        self.current.entry(to).or_default().push(partition.clone());
        self.owner.insert(partition, to);
    }
}

/// Returns the imbalance of an assignment: the sum, over all pairs of members, of the difference in their partition
/// counts. Lower is better.
fn score(current: &SortedMap<&str, Vec<TopicPartition>>) -> usize {
    let sizes: Vec<usize> = current.values().map(Vec::len).collect();
    let pairs = sizes.iter().enumerate().flat_map(|(i, a)| sizes[i + 1..].iter().map(move |b| a.abs_diff(*b)));
    pairs.sum()
}

/// Maps each partition to its former owner: a member that still claims it from an outdated generation (Kafka:
/// `prepopulateCurrentAssignments`). If there are several, the one with the highest generation wins.
fn previous<'a>(members: &[&'a Member]) -> SortedMap<TopicPartition, &'a str> {
    let newest = members.iter().filter_map(|m| m.generation).max().unwrap_or(-1);
    let mut previous: SortedMap<TopicPartition, (&str, i32)> = SortedMap::new();
    for member in members {
        let generation = member.generation.unwrap_or(-1);
        if generation >= newest {
            continue;
        }
        for partition in &member.owned {
            let known = previous.get(partition).map(|&(_, known)| known);
            if known.is_none_or(|known| generation > known) {
                previous.insert(partition.clone(), (&member.id, generation));
            }
        }
    }
    previous.into_iter().map(|(p, (id, _))| (p, id)).collect()
}

/// The original and the new owner of each partition moved during balancing (`PartitionMovements`). It is used to keep
/// two members from needlessly swapping partitions of the same topic.
#[derive(Default)]
struct Moves<'a> {
    of: SortedMap<TopicPartition, (&'a str, &'a str)>,
}

impl<'a> Moves<'a> {
    fn add(&mut self, partition: &TopicPartition, from: &'a str, to: &'a str) {
        match self.of.remove(partition) {
            // The partition returns to its original owner, which cancels the move.
            Some((first, _)) if first == to => {}
            Some((first, _)) => {
                self.of.insert(partition.clone(), (first, to));
            }
            None => {
                self.of.insert(partition.clone(), (from, to));
            }
        }
    }

    fn actual_partition_to_move(&self, partition: &TopicPartition, from: &'a str, to: &'a str) -> TopicPartition {
        let from = self.of.get(partition).map_or(from, |&(first, _)| first);
        let back = |(p, pair): &(&TopicPartition, &(&str, &str))| p.topic == partition.topic && **pair == (to, from);
        let candidates: SortedSet<(u32, &TopicPartition)> =
            self.of.iter().filter(back).map(|(p, _)| (bucket(p), p)).collect();
        candidates.first().map_or_else(|| partition.clone(), |(_, p)| (*p).clone())
    }
}

/// Returns the bucket (0 to 15) of `partition` in a default-sized Java `HashSet`. Kafka's sticky assignor takes the
/// first partition in such a set when it moves one back to its original owner. Sorting by bucket reproduces that
/// choice.
fn bucket(partition: &TopicPartition) -> u32 {
    let hash = 31_i32.wrapping_mul(31_i32.wrapping_add(partition.partition)).wrapping_add(java_hash(&partition.topic));
    let hash = hash as u32;
    (hash ^ (hash >> 16)) & 15
}
