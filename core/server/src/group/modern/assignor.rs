//! The assignors that run on the coordinator: `uniform` and `range` for consumer groups (KIP-848), and `simple` for
//! share groups (KIP-932).

use lab_common::{
    id::Uuid,
    order::Order,
    sorted::{SortedMap, SortedSet},
};

use super::{Partitions, keys, of_topic};
use crate::replica::PartitionKey;

pub(super) const UNIFORM: &str = "uniform";
pub(super) const RANGE: &str = "range";
pub(super) const SIMPLE: &str = "simple";

/// How often `uniform` passes over the topics to balance members with different subscriptions.
const BALANCING_ROUNDS: usize = 16;

/// An assignor's input for one member.
pub(super) struct Subscriber<'a> {
    pub instance_id: Option<&'a str>,
    pub topics: SortedSet<Uuid>,
    /// The member's previous target, which sticky assignors keep where they can.
    pub previous: &'a Partitions,
}

/// The assignable partitions of each subscribed topic, in ascending order.
pub(super) type Topics = SortedMap<Uuid, Vec<i32>>;

/// Returns the target of each of `members`, in the same order.
pub(super) fn assign(assignor: &str, members: &[Subscriber], topics: &Topics) -> Vec<Partitions> {
    let mut targets = vec![Partitions::new(); members.len()];
    if members.is_empty() {
        return targets;
    }
    let is_homogeneous = members.iter().all(|member| member.topics == members[0].topics);
    let all = || -> Partitions { topics.iter().flat_map(|(id, partitions)| keys(*id, partitions)).collect() };
    match assignor {
        RANGE => range(members, topics, &mut targets),
        SIMPLE if is_homogeneous => share(members, &(0..members.len()).collect::<Vec<_>>(), &all(), &mut targets),
        SIMPLE => {
            for ((id, partitions), subscribers) in topics.iter().zip(subscribers(members, topics)) {
                share(members, &subscribers, &keys(*id, partitions).collect(), &mut targets);
            }
        }
        _ if is_homogeneous => uniform(members, all(), &mut targets),
        _ => uniform_by_topic(members, topics, &mut targets),
    }
    targets
}

/// Returns, for each of `topics`, the positions of the members that subscribe to it.
fn subscribers(members: &[Subscriber], topics: &Topics) -> Vec<Vec<usize>> {
    let ids: Vec<Uuid> = topics.keys().copied().collect();
    let mut subscribers = vec![Vec::new(); ids.len()];
    for (at, member) in members.iter().enumerate() {
        for topic in member.topics.iter().filter_map(|id| ids.binary_search(id).ok()) {
            subscribers[topic].push(at);
        }
    }
    subscribers
}

/// Gives each subscriber consecutive partitions of each topic, so that topics with equal partition counts are
/// co-partitioned (`RangeAssignor`). Static members come first, ordered by instance ID, so that a restart moves nothing.
fn range(members: &[Subscriber], topics: &Topics, targets: &mut [Partitions]) {
    for ((id, partitions), mut subscribers) in topics.iter().zip(subscribers(members, topics)) {
        subscribers.order_by_key(|&at| (members[at].instance_id.is_none(), members[at].instance_id));
        let mut left = keys(*id, partitions);
        for (rank, &at) in subscribers.iter().enumerate() {
            let extra = usize::from(rank < partitions.len() % subscribers.len());
            targets[at].extend(left.by_ref().take(partitions.len() / subscribers.len() + extra));
        }
    }
}

/// Spreads the partitions evenly over members with the same subscription, moving as few as possible
/// (`UniformHomogeneousAssignmentBuilder`).
fn uniform(members: &[Subscriber], mut free: Partitions, targets: &mut [Partitions]) {
    let minimum = free.len() / members.len();
    let mut extras = free.len() % members.len();
    let mut quotas = Vec::with_capacity(members.len());
    for (at, member) in members.iter().enumerate() {
        let kept = member.previous.iter().filter(|key| free.contains(key)).take(minimum + usize::from(extras > 0));
        targets[at] = kept.copied().collect();
        targets[at].iter().for_each(|key| _ = free.remove(key));
        // An extra partition goes to a member that already has one, unless too few members are left.
        let has_extra = extras > 0 && (targets[at].len() > minimum || members.len() - at <= extras);
        extras -= usize::from(has_extra);
        quotas.push(minimum + usize::from(has_extra));
    }
    let mut free = free.into_iter();
    for (target, quota) in targets.iter_mut().zip(quotas) {
        let missing = quota - target.len();
        target.extend(free.by_ref().take(missing));
    }
    assert!(free.next().is_none(), "the quotas add up to the number of partitions");
}

/// Balances members with different subscriptions (`UniformHeterogeneousAssignmentBuilder`): keeps the previous
/// targets, gives each free partition to its least loaded subscriber, and then moves partitions while that helps.
fn uniform_by_topic(members: &[Subscriber], topics: &Topics, targets: &mut [Partitions]) {
    let mut free: Partitions = topics.iter().flat_map(|(id, partitions)| keys(*id, partitions)).collect();
    for (member, target) in members.iter().zip(&mut *targets) {
        target.extend(member.previous.iter().filter(|key| member.topics.contains(&key.topic_id) && free.remove(key)));
    }
    // Topics with few subscribers leave the least choice, so they go first.
    let mut topics: Vec<(Uuid, Vec<usize>)> = topics.keys().copied().zip(subscribers(members, topics)).collect();
    topics.order_by_key(|(_, subscribers)| subscribers.len());
    for (id, subscribers) in &topics {
        let mut loads = loads(subscribers, targets);
        for key in free.range(of_topic(*id)) {
            let Some((load, at)) = loads.pop_first() else { break };
            targets[at].insert(*key);
            loads.insert((load + 1, at));
        }
    }

    for _ in 0..BALANCING_ROUNDS {
        let mut has_moved = false;
        for (id, subscribers) in &topics {
            has_moved |= balance(*id, subscribers, targets);
        }
        if !has_moved {
            break;
        }
    }
}

/// Returns the number of partitions and the position of each of the members `among`, from the least loaded one.
fn loads(among: &[usize], targets: &[Partitions]) -> SortedSet<(usize, usize)> {
    among.iter().map(|&at| (targets[at].len(), at)).collect()
}

/// Moves partitions of `topic` from the most loaded of its `subscribers` to the least loaded. Returns whether any moved.
fn balance(topic: Uuid, subscribers: &[usize], targets: &mut [Partitions]) -> bool {
    let mut loads = loads(subscribers, targets);
    let mut has_moved = false;
    while let (Some(&(least, to)), Some(&(most, from))) = (loads.first(), loads.last())
        && most > least + 1
    {
        loads.pop_last();
        // A member with nothing to give drops out. No remaining member has more, so it would not receive anything.
        let Some(&key) = targets[from].range(of_topic(topic)).next_back() else { continue };
        targets[from].remove(&key);
        targets[to].insert(key);
        loads.pop_first();
        loads.extend([(least + 1, to), (most - 1, from)]);
        has_moved = true;
    }
    has_moved
}

/// Assigns `partitions` to the members at the positions `among` (`SimpleAssignor`). Every member gets a partition, so
/// partitions are shared as soon as there are more members than partitions.
fn share(members: &[Subscriber], among: &[usize], partitions: &Partitions, targets: &mut [Partitions]) {
    let (Some(&first), Some(&last)) = (partitions.first(), partitions.last()) else { return };
    if among.is_empty() {
        return;
    }
    let sharing = among.len().div_ceil(partitions.len());
    let mut places: SortedMap<PartitionKey, usize> = partitions.iter().map(|&key| (key, sharing)).collect();
    let up_to = |rank: usize| (sharing * partitions.len() * rank).div_ceil(among.len());
    let mut missing: Vec<usize> = (0..among.len()).map(|rank| up_to(rank + 1) - up_to(rank)).collect();
    for (&at, missing) in among.iter().zip(&mut missing) {
        for key in members[at].previous.range(first..=last) {
            if let Some(places) = places.get_mut(key).filter(|places| **places > 0 && *missing > 0) {
                *places -= 1;
                *missing -= 1;
                targets[at].insert(*key);
            }
        }
    }

    // The members that lack partitions, with the first on top.
    let mut lacking: Vec<(usize, usize)> = among.iter().copied().zip(missing).rev().filter(|it| it.1 > 0).collect();
    let mut visited = Vec::new();
    for (key, mut places) in places {
        while places > 0
            && let Some((at, missing)) = lacking.pop()
        {
            let added = usize::from(targets[at].insert(key));
            places -= added;
            visited.push((at, missing - added));
        }
        lacking.extend(visited.drain(..).rev().filter(|it| it.1 > 0));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const A: Uuid = Uuid([1; 16]);
    const B: Uuid = Uuid([2; 16]);

    /// Runs an assignor for members given as (topics, previous target), on topics with `counts` partitions.
    fn run(assignor: &str, members: &[(&[Uuid], Partitions)], counts: [i32; 2]) -> Vec<Partitions> {
        let members: Vec<_> = members
            .iter()
            .map(|(topics, previous)| Subscriber {
                instance_id: None,
                topics: topics.iter().copied().collect(),
                previous,
            })
            .collect();
        let topics = [A, B].into_iter().zip(counts).filter(|(id, _)| members.iter().any(|m| m.topics.contains(id)));
        assign(assignor, &members, &topics.map(|(id, count)| (id, (0..count).collect())).collect())
    }

    #[test]
    fn range_co_partitions_topics() {
        let member = (&[A, B][..], Partitions::new());
        let targets = run(RANGE, &[member.clone(), member], [3, 3]);
        assert_eq!(targets[0], keys(A, &[0, 1]).chain(keys(B, &[0, 1])).collect());
        assert_eq!(targets[1], keys(A, &[2]).chain(keys(B, &[2])).collect());
    }

    #[test]
    fn uniform_moves_only_what_a_new_member_needs() {
        let (mut members, mut before): (Vec<(&[Uuid], Partitions)>, Vec<Partitions>) = (Vec::new(), Vec::new());
        for size in 1..=15 {
            members.push((&[A, B], Partitions::new()));
            let targets = run(UNIFORM, &members, [7, 5]);
            assert!(targets.iter().all(|target| (12 / size..=12_usize.div_ceil(size)).contains(&target.len())));
            assert_eq!(targets.iter().flatten().collect::<SortedSet<_>>().len(), 12);
            assert!(before.iter().zip(&targets).all(|(old, new)| new.is_subset(old)), "{size} members");
            members.iter_mut().zip(&targets).for_each(|(member, target)| member.1.clone_from(target));
            before = targets;
        }
    }

    #[test]
    fn uniform_balances_different_subscriptions() {
        let everything: Partitions = keys(A, &[0, 1, 2, 3]).chain(keys(B, &[0, 1])).collect();
        let targets = run(
            UNIFORM,
            &[(&[A, B], everything.clone()), (&[A], Partitions::new()), (&[B], Partitions::new())],
            [4, 2],
        );
        assert_eq!(targets.iter().map(SortedSet::len).sum::<usize>(), 6);
        assert_eq!(targets.iter().flatten().copied().collect::<Partitions>(), everything);
        for (target, topic) in [(&targets[1], A), (&targets[2], B)] {
            assert!(target.iter().all(|key| key.topic_id == topic));
            assert!(target.len().abs_diff(targets[0].len()) <= 1, "{targets:?}");
        }
    }

    #[test]
    fn simple_leaves_no_member_and_no_partition_out() {
        for partitions in 1..8 {
            let mut members: Vec<(&[Uuid], Partitions)> = Vec::new();
            for _ in 0..20 {
                members.push((&[A], Partitions::new()));
                let targets = run(SIMPLE, &members, [partitions, 0]);
                assert!(targets.iter().all(|target| !target.is_empty()));
                assert_eq!(targets.iter().flatten().collect::<SortedSet<_>>().len(), partitions as usize);
                members.iter_mut().zip(targets).for_each(|(member, target)| member.1 = target);
            }
        }
    }
}
