//! The sticky and cooperative-sticky assignors (`AbstractStickyAssignor`, KIP-54, KIP-429): members keep their
//! partitions as far as balance allows, and only the rest is reassigned.
//!
//! If all members subscribe to the same topics, each member is filled up to a quota. The `general` module handles
//! differing subscriptions.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use lab_common::{
    bug,
    hash::java_hash,
    id::TopicPartition,
    sorted::{SortedMap, SortedSet},
};

use super::{Assignment, Member, Racks, ReplicaRacks, empty_assignment, general::General};

/// The placeholder generation for a member whose subscription does not report one.
const NO_GENERATION: i32 = -1;

struct Computed {
    assignment: Assignment,
    /// The partitions that this assignment moves from one member to another, each with the ID of its new owner. The old
    /// owner may still be consuming them.
    moving: SortedMap<TopicPartition, String>,
}

/// Computes the cooperative-sticky assignment. A partition that changes owner is left unassigned: its old owner revokes
/// it first, and the next rebalance assigns it.
pub(super) fn assign_cooperatively(
    topics: &BTreeMap<String, i32>,
    racks: &ReplicaRacks,
    members: &[Member],
) -> Assignment {
    let Computed { mut assignment, moving } = compute(topics, racks, members, false);
    for (partition, to) in moving.into_iter().filter(|_| !bug!(MoveWithoutRevocation)) {
        if let Some(given) = assignment.get_mut(&to) {
            given.retain(|p| *p != partition);
        }
    }
    assignment
}

pub(super) fn assign(topics: &BTreeMap<String, i32>, racks: &ReplicaRacks, members: &[Member]) -> Assignment {
    compute(topics, racks, members, true).assignment
}

fn compute(topics: &BTreeMap<String, i32>, racks: &ReplicaRacks, members: &[Member], eager: bool) -> Computed {
    // Kafka counts only topics that have a subscriber.
    let matches = |topic: &String| members.iter().any(|m| m.topics.contains(topic));
    let topics: BTreeMap<String, i32> =
        topics.iter().filter(|(t, _)| matches(t)).map(|(t, &n)| (t.clone(), n)).collect();
    let claims = Claims::of(&topics, members, eager);
    let racks = Racks::new(&topics, racks, members);
    let sets: Vec<SortedSet<&String>> = members.iter().map(|m| m.topics.iter().collect()).collect();
    if sets.windows(2).all(|pair| pair[0] == pair[1]) {
        Constrained::new(&topics, members, &claims, &racks).build(&topics, &claims, &racks)
    } else {
        assign_general(&topics, members, &claims, &racks)
    }
}

/// The current owners of partitions, derived from the partitions that members report as owned in their subscriptions.
/// Conflicting reports are already resolved (`AbstractStickyAssignor.allSubscriptionsEqual`).
#[derive(Default)]
struct Claims {
    owned: BTreeMap<String, Vec<TopicPartition>>,
    /// The partitions that two members report as owned in the same generation. Neither member counts as the owner.
    disputed: BTreeSet<TopicPartition>,
}

impl Claims {
    /// Works out who owns each partition from what `members` claim to own. If two claim the same partition, the newer
    /// generation wins, and a tie leaves no owner.
    ///
    /// With `eager`, the last claim that has a generation wins instead, as in Java's `StickyAssignor`.
    fn of(topics: &BTreeMap<String, i32>, members: &[Member], eager: bool) -> Self {
        let mut claims = Self::default();
        let mut owners: SortedMap<TopicPartition, (String, i32)> = SortedMap::new();
        // The topic may have been recreated with fewer partitions.
        let exists = |p: &&TopicPartition| topics.get(&p.topic).is_some_and(|&count| (0..count).contains(&p.partition));
        for member in in_java_order(members) {
            let generation = member.generation.unwrap_or(NO_GENERATION);
            claims.owned.insert(member.id.clone(), Vec::new());
            for partition in member.owned.iter().filter(exists) {
                let claim = (member.id.clone(), generation);
                let known = owners.get(partition).cloned();
                match known.map(|(id, of)| (id, if eager { NO_GENERATION } else { of })) {
                    None => {}
                    Some((_, other)) if generation < other => continue,
                    Some((before, other)) => {
                        claims.take(&before, partition);
                        if generation == other {
                            claims.disputed.insert(partition.clone());
                            owners.insert(partition.clone(), claim);
                            continue;
                        }
                    }
                }
                owners.insert(partition.clone(), claim);
                claims.owned.get_mut(&member.id).expect("it was just inserted").push(partition.clone());
            }
        }
        claims
    }

    fn take(&mut self, member: &str, partition: &TopicPartition) {
        if let Some(owned) = self.owned.get_mut(member) {
            owned.retain(|p| p != partition);
        }
    }
}

/// The builder of a sticky assignment for members that all subscribe to the same topics
/// (`ConstrainedAssignmentBuilder`). It spreads the partitions evenly, so that the members' counts differ by at most
/// one.
struct Constrained {
    min_quota: usize,
    max_quota: usize,
    /// The number of members that get `min_quota + 1` partitions rather than `min_quota`. It equals the partition count
    /// modulo the member count.
    over_min_expected: usize,
    over_min: usize,
    assignment: Assignment,
    /// Maps each partition that was taken from a member over its quota to that member's ID. The ID is kept to tell
    /// later whether the partition really changed owner.
    revoked: SortedMap<TopicPartition, String>,
    under_min: Vec<String>,
    exactly_min: VecDeque<String>,
    moving: SortedMap<TopicPartition, String>,
}

impl Constrained {
    fn new(topics: &BTreeMap<String, i32>, members: &[Member], claims: &Claims, racks: &Racks<'_>) -> Self {
        let total = topics.values().map(|&n| usize::try_from(n).unwrap_or(0)).sum::<usize>();
        let consumers = members.len().max(1);
        let mut builder = Self {
            min_quota: total / consumers,
            max_quota: total.div_ceil(consumers),
            over_min_expected: total % consumers,
            over_min: 0,
            assignment: empty_assignment(members),
            revoked: SortedMap::new(),
            under_min: Vec::new(),
            exactly_min: VecDeque::new(),
            moving: SortedMap::new(),
        };
        for member in in_java_order(members) {
            builder.keep_owned(&member.id, claims, racks);
        }
        builder
    }

    fn keep_owned(&mut self, member: &str, claims: &Claims, racks: &Racks<'_>) {
        let (far, mut owned): (Vec<_>, Vec<_>) =
            claims.owned[member].iter().cloned().partition(|p| racks.is_far(member, p));
        self.revoked.extend(far.into_iter().map(|partition| (partition, member.to_owned())));
        owned.retain(|p| !claims.disputed.contains(p));
        owned.sort_by_key(|p| (p.partition, p.topic.clone()));
        let keep = if owned.len() < self.min_quota {
            self.under_min.push(member.to_owned());
            owned.len()
        } else if owned.len() >= self.max_quota && self.over_min < self.over_min_expected {
            self.over_min += 1;
            if self.over_min == self.over_min_expected {
                self.exactly_min.clear();
            }
            self.max_quota
        } else {
            if self.over_min < self.over_min_expected {
                self.exactly_min.push_back(member.to_owned());
            }
            self.min_quota
        };
        for partition in owned.split_off(keep) {
            self.revoked.insert(partition, member.to_owned());
        }
        self.assignment.insert(member.to_owned(), owned);
    }

    fn build(mut self, topics: &BTreeMap<String, i32>, claims: &Claims, racks: &Racks<'_>) -> Computed {
        let kept: BTreeSet<TopicPartition> = self.assignment.values().flatten().cloned().collect();
        let all = topics.iter().flat_map(|(t, &n)| (0..n).map(|p| TopicPartition::new(t.as_str(), p)));
        let mut left: Vec<TopicPartition> = all.filter(|p| !kept.contains(p)).collect();
        self.under_min.sort();
        self.exactly_min.make_contiguous().sort();
        if racks.is_used() {
            self.assign_within_racks(&mut left, claims, racks);
        }
        let mut at = 0;
        for partition in left {
            let from_under = !self.under_min.is_empty();
            let member = if from_under {
                if at >= self.under_min.len() {
                    at = 0;
                }
                self.under_min[at].clone()
            } else {
                self.exactly_min.pop_front().expect("as many places are left as partitions")
            };
            let count = self.give(partition, &member, claims);
            if !from_under {
                continue;
            }
            if count == self.min_quota {
                self.under_min.remove(at);
                self.exactly_min.push_back(member);
            } else {
                at += 1;
            }
        }
        Computed { assignment: self.assignment, moving: self.moving }
    }

    /// Assigns partitions round-robin to the members in their replicas' racks, and leaves the others in `left`. Those
    /// with the fewest such members go first (`assignRackAwareRoundRobin`).
    fn assign_within_racks(&mut self, left: &mut Vec<TopicPartition>, claims: &Claims, racks: &Racks<'_>) {
        left.sort_by_cached_key(|partition| racks.count_near(partition));
        let mut next = 0;
        left.retain(|partition| {
            let is_near = |member: &String| racks.is_near(member, partition);
            let unfilled = self.under_min.len();
            if let Some(at) = (0..unfilled).map(|i| (next + i) % unfilled).find(|&at| is_near(&self.under_min[at])) {
                let member = self.under_min[at].clone();
                next = at + 1;
                if self.give(partition.clone(), &member, claims) == self.min_quota {
                    self.under_min.remove(at);
                    next = at;
                    self.exactly_min.extend((self.over_min < self.over_min_expected).then_some(member));
                }
                next = next.checked_rem(self.under_min.len()).unwrap_or(0);
                return false;
            }
            let at = self.exactly_min.iter().position(is_near);
            let Some(member) = at.and_then(|at| self.exactly_min.remove(at)) else { return true };
            self.give(partition.clone(), &member, claims);
            self.over_min += 1;
            if self.over_min == self.over_min_expected {
                self.exactly_min.clear();
            }
            false
        });
    }

    /// Assigns `partition` to `member`, and returns the number of partitions that the member then has.
    fn give(&mut self, partition: TopicPartition, member: &str, claims: &Claims) -> usize {
        let taken = self.revoked.get(&partition).is_some_and(|from| from != member);
        if taken || claims.disputed.contains(&partition) {
            self.moving.insert(partition.clone(), member.to_owned());
        }
        let given = self.assignment.get_mut(member).expect("every member is in it");
        given.push(partition);
        given.len()
    }
}

fn assign_general(topics: &BTreeMap<String, i32>, members: &[Member], claims: &Claims, racks: &Racks<'_>) -> Computed {
    let assignment = General::assign(topics, &in_java_order(members), &claims.owned, racks);
    // `computePartitionsTransferringOwnership`: partitions added to one member and revoked from another.
    let revoked = members.iter().flat_map(|m| m.owned.iter().filter(|p| !assignment[&m.id].contains(p)));
    let revoked: SortedSet<&TopicPartition> = revoked.collect();
    let mut moving = SortedMap::new();
    for member in members {
        for partition in assignment[&member.id].iter().filter(|p| !member.owned.contains(p) && revoked.contains(p)) {
            moving.insert(partition.clone(), member.id.clone());
        }
    }
    Computed { assignment, moving }
}

/// Returns `members` in the order in which Java iterates over a `HashMap` keyed by member ID. That order decides which
/// members keep an extra partition, so it must match Kafka's.
fn in_java_order(members: &[Member]) -> Vec<&Member> {
    let mut buckets = 16_usize;
    while members.len() * 4 > buckets * 3 {
        buckets *= 2;
    }
    let bucket = |id: &str| {
        let hash = java_hash(id) as u32;
        (hash ^ (hash >> 16)) as usize & (buckets - 1)
    };
    let mut sorted: Vec<&Member> = members.iter().collect();
    sorted.sort_by_key(|m| bucket(&m.id));
    sorted
}
