//! The assignors that run on the coordinator: `uniform` and `range` for consumer groups (KIP-848), and `simple` for
//! share groups (KIP-932).

use lab_common::{
    id::Uuid,
    sorted::{SortedMap, SortedSet},
};

use super::{Partitions, keys};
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
            for (id, partitions) in topics {
                share(members, &subscribers(members, *id), &keys(*id, partitions).collect(), &mut targets);
            }
        }
        _ if is_homogeneous => uniform(members, all(), &mut targets),
        _ => uniform_by_topic(members, topics, &mut targets),
    }
    targets
}

fn subscribers(members: &[Subscriber], topic: Uuid) -> Vec<usize> {
    (0..members.len()).filter(|&at| members[at].topics.contains(&topic)).collect()
}

/// Gives each subscriber consecutive partitions of each topic, so that topics with equal partition counts are
/// co-partitioned (`RangeAssignor`). Static members come first, ordered by instance ID, so that a restart moves nothing.
fn range(members: &[Subscriber], topics: &Topics, targets: &mut [Partitions]) {
    for (id, partitions) in topics {
        let mut subscribers = subscribers(members, *id);
        subscribers.sort_by_key(|&at| (members[at].instance_id.is_none(), members[at].instance_id));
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
    let mut topics: Vec<(Uuid, Vec<usize>)> = topics.keys().map(|&id| (id, subscribers(members, id))).collect();
    topics.sort_by_key(|(_, subscribers)| subscribers.len());
    let of_topic = |topic_id| PartitionKey { topic_id, partition: 0 }..=PartitionKey { topic_id, partition: i32::MAX };
    let lightest = |targets: &[Partitions], among: &[usize]| among.iter().copied().min_by_key(|&at| targets[at].len());
    for (id, subscribers) in &topics {
        for key in free.range(of_topic(*id)) {
            lightest(targets, subscribers).into_iter().for_each(|at| _ = targets[at].insert(*key));
        }
    }
    for _ in 0..BALANCING_ROUNDS {
        let mut has_moved = false;
        for (id, subscribers) in &topics {
            while let Some(to) = lightest(targets, subscribers) {
                let held =
                    subscribers.iter().filter_map(|&at| Some((at, *targets[at].range(of_topic(*id)).next_back()?)));
                let heaviest = held.max_by_key(|&(at, _)| targets[at].len());
                let Some((from, key)) = heaviest.filter(|&(at, _)| targets[at].len() > targets[to].len() + 1) else {
                    break;
                };
                targets[from].remove(&key);
                targets[to].insert(key);
                has_moved = true;
            }
        }
        if !has_moved {
            break;
        }
    }
}

/// Assigns `partitions` to the members at the positions `among` (`SimpleAssignor`). Every member gets a partition, so
/// partitions are shared as soon as there are more members than partitions.
fn share(members: &[Subscriber], among: &[usize], partitions: &Partitions, targets: &mut [Partitions]) {
    if among.is_empty() || partitions.is_empty() {
        return;
    }
    let sharing = among.len().div_ceil(partitions.len());
    let mut places: SortedMap<PartitionKey, usize> = partitions.iter().map(|&key| (key, sharing)).collect();
    let up_to = |rank: usize| (sharing * partitions.len() * rank).div_ceil(among.len());
    let mut missing: Vec<usize> = (0..among.len()).map(|rank| up_to(rank + 1) - up_to(rank)).collect();
    for (&at, missing) in among.iter().zip(&mut missing) {
        for key in members[at].previous {
            if let Some(places) = places.get_mut(key).filter(|places| **places > 0 && *missing > 0) {
                *places -= 1;
                *missing -= 1;
                targets[at].insert(*key);
            }
        }
    }
    for (key, places) in places {
        let wanting = among.iter().zip(&mut missing).filter(|(at, missing)| **missing > 0 && targets[**at].insert(key));
        wanting.take(places).for_each(|(_, missing)| *missing -= 1);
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
