//! Chooses a new broker for each replica of a broker that is being drained.

use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::{SortedMap, SortedSet},
};
use lab_runtime::view::PartitionView;
use serde::Serialize;

use crate::base::failure::{Failure, Outcome};

#[derive(Debug, Default)]
pub(super) struct Brokers {
    /// The rack of each broker that is running and unfenced.
    pub(super) live: SortedMap<NodeId, Option<String>>,
    pub(super) cordoned: SortedSet<NodeId>,
}

/// One entry of a reassignment file.
#[derive(Debug, Serialize)]
pub(super) struct Move {
    #[serde(flatten)]
    pub(super) partition: TopicPartition,
    replicas: Vec<NodeId>,
}

impl Move {
    pub(super) fn broker_ids(&self) -> Vec<i32> {
        self.replicas.iter().map(|id| id.0).collect()
    }
}

/// Returns the moves that take every replica off broker `id`, except those that are already leaving it. Fails if any of
/// them could not complete.
///
/// A partition keeps its replication factor and its other replicas. The new replica goes to a rack that the others do
/// not use if there is one, and then to the broker with the fewest replicas.
pub(super) fn drain(id: NodeId, partitions: &[PartitionView], brokers: &Brokers) -> Outcome<Vec<Move>> {
    let mut load: SortedMap<NodeId, usize> = SortedMap::new();
    partitions.iter().flat_map(|p| &p.replicas).for_each(|replica| *load.entry(*replica).or_default() += 1);
    let is_open = |broker: &&NodeId| **broker != id && !brokers.cordoned.contains(*broker);
    let open: Vec<NodeId> = brokers.live.keys().filter(is_open).copied().collect();
    let mut moves = Vec::new();
    for p in partitions.iter().filter(|p| p.replicas.contains(&id) && !p.removing.contains(&id)) {
        let fail = |why: String| Failure::new(format!("cannot move {} off broker {id}: {why}", p.name));
        if !p.adding.is_empty() || !p.removing.is_empty() {
            return Err(fail("another reassignment of it is in progress".into()));
        }
        if !brokers.live.keys().any(|live| p.isr.contains(live)) {
            return Err(fail("it has no running in-sync replica to copy the records from".into()));
        }
        // The move does not wait for a replica that stays, so that one may be offline, in an unknown rack.
        let racks = || p.replicas.iter().filter(|replica| **replica != id).filter_map(|r| brokers.live.get(r));
        let in_same_rack = |broker: &NodeId| racks().filter(|rack| **rack == brokers.live[broker]).count();
        let candidates = open.iter().filter(|broker| !p.replicas.contains(broker));
        let Some(&target) = candidates.min_by_key(|broker| (in_same_rack(broker), load.get(*broker).copied())) else {
            return Err(fail(format!(
                "its replication factor is {}, and no other running, uncordoned broker can take a replica \
                 (`kafka-lab add-broker` adds one)",
                p.replicas.len()
            )));
        };
        *load.entry(target).or_default() += 1;
        let replicas = p.replicas.iter().map(|&replica| if replica == id { target } else { replica }).collect();
        moves.push(Move { partition: p.name.clone(), replicas });
    }
    if open.is_empty() {
        return Err(Failure::new(format!("cannot drain broker {id}: no other broker could take new partitions")));
    }
    Ok(moves)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn partition(replicas: &[i32]) -> PartitionView {
        let replicas: Vec<_> = replicas.iter().copied().map(NodeId).collect();
        PartitionView { name: TopicPartition::new("orders", 0), isr: replicas.clone(), replicas, ..Default::default() }
    }

    /// Returns brokers 1, 2, 3, ... in the racks that the letters of `racks` name.
    fn brokers(racks: &str) -> Brokers {
        let live = (1..).zip(racks.chars()).map(|(id, rack)| (NodeId(id), Some(rack.into()))).collect();
        Brokers { live, ..Brokers::default() }
    }

    fn targets(partitions: &[PartitionView], brokers: &Brokers) -> Vec<Vec<i32>> {
        drain(NodeId(1), partitions, brokers).unwrap().iter().map(Move::broker_ids).collect()
    }

    #[test]
    fn drained_replicas_spread_over_racks_and_then_over_brokers() {
        let partitions = [partition(&[1, 2]), partition(&[2, 1]), partition(&[2, 3])];
        assert_eq!(targets(&partitions, &brokers("aaaa")), [[4, 2], [2, 3]]);
        assert_eq!(targets(&partitions, &brokers("abab")), [[3, 2], [2, 3]]);
        let cordoned = Brokers { cordoned: [NodeId(3)].into(), ..brokers("abab") };
        assert_eq!(targets(&partitions, &cordoned), [[4, 2], [2, 4]]);
        let leaving = PartitionView { removing: vec![NodeId(1)], ..partition(&[3, 2, 1]) };
        assert!(targets(&[leaving], &brokers("aaa")).is_empty());
    }

    #[test]
    fn an_offline_replica_that_stays_does_not_prevent_a_drain() {
        assert_eq!(targets(&[partition(&[1, 4])], &brokers("aaa")), [[2, 4]]);
    }

    #[test]
    fn a_drain_that_cannot_complete_is_rejected() {
        for (partition, why) in [
            (partition(&[1, 2, 3]), "replication factor is 3"),
            (PartitionView { isr: Vec::new(), ..partition(&[1]) }, "no running in-sync replica"),
            (PartitionView { adding: vec![NodeId(2)], ..partition(&[1, 2]) }, "in progress"),
        ] {
            let failure = drain(NodeId(1), &[partition], &brokers("aaa")).unwrap_err();
            assert!(failure.cause().contains(why), "{failure}");
        }
        assert!(drain(NodeId(1), &[], &brokers("a")).is_err());
    }
}
