//! The later moves of the experiments that take several.

use lab_common::{id::NodeId, sorted::SortedSet};
use lab_runtime::{
    trace::EventKind,
    view::{Action, ProcessState, ProducerView},
};

use super::{Move, Situation};
use crate::cluster::brokers;

/// Takes an ISR below `min.insync.replicas` (`Partition.appendRecordsToLeader`), unless that has been tried.
pub(super) fn second_kill(situation: &Situation<'_>) -> Option<Move> {
    let view = situation.view;
    let (down, _) = brokers(view).find(|(node, _)| node.process == ProcessState::Down)?;
    situation.last_kill(&|id| id == down.id).filter(|_| !has_killed_two(situation))?;

    let mut weakened =
        situation.partitions.iter().filter(|it| it.replicas.contains(&down.id) && !it.isr.contains(&down.id));
    let partition = weakened.find(|it| it.isr.len() > 1 && it.isr.len() as i32 == it.min_insync_replicas)?;
    // A node with both roles could take the quorum's majority with it, and then no ISR would shrink.
    let members = partition.isr.iter().filter_map(|id| view.node(*id));
    let node =
        members.filter(|it| it.process == ProcessState::Alive && it.controller.is_none()).map(|it| it.id).min()?;

    let hint = "Below min.insync.replicas, the leader rejects writes with acks=all.";
    Some(Move::new(&format!("Kill broker {node} too"), hint, vec![Action::Kill { node }]))
}

/// Isolates a leader that acknowledges records alone, which it later truncates (KIP-101). Once the user has restored
/// `acks=all`, the same fault shows the difference.
pub(super) fn isolation(situation: &Situation<'_>) -> Option<Move> {
    let last_cut = situation.last(&|it| matches!(it.kind, EventKind::LinkCut { .. }));
    let is_untried = |producer: &&ProducerView| match last_cut {
        None => producer.acks == "1",
        Some(cut) => producer.acks != "0" && situation.acks_change(producer.id).is_some_and(|(at, _)| at > cut),
    };
    let mut producers = situation.producers().filter(is_untried);
    let (producer, partition) = producers.find_map(|it| Some((it, situation.written_by(it.id)?)))?;
    let leader = NodeId(partition.leader);

    let peers = situation.view.nodes.iter().filter(|it| it.id != leader);
    let cuts = peers.map(|it| Action::Cut { a: leader, b: it.id, one_way: false });
    let (label, hint) = if producer.acks == "1" {
        ("Isolate the leader", format!("Broker {leader} keeps acknowledging records that no follower can fetch."))
    } else {
        ("Isolate the leader again", format!("With acks=all, broker {leader} cannot acknowledge records alone."))
    };
    Some(Move::new(label, &hint, cuts.collect()))
}

/// Restores the `acks` that the user has lowered.
pub(super) fn acks_all(situation: &Situation<'_>) -> Option<Move> {
    let producer = situation.producers().find(|it| matches!(situation.acks_change(it.id), Some((_, "0" | "1"))))?;
    Some(set_acks(producer.id, "all", &format!("{} waits for every in-sync replica again.", producer.name)))
}

/// Changes `acks` and restarts the producer, because a `KafkaProducer` reads its settings only when it is created.
pub(super) fn set_acks(producer: NodeId, acks: &str, hint: &str) -> Move {
    let configure = Action::Configure { node: producer, key: "acks".into(), value: acks.into() };
    Move::new(&format!("Set acks={acks}"), hint, vec![configure, Action::RestartProducer { producer }])
}

/// Whether two killed brokers have ever been down at the same time.
fn has_killed_two(situation: &Situation<'_>) -> bool {
    let mut down = SortedSet::new();
    for action in situation.actions.iter().filter(|it| situation.is_broker(it.node)) {
        if action.kind == EventKind::Killed {
            down.insert(action.node);
        } else if action.kind == EventKind::Started {
            down.remove(&action.node);
        }
        if down.len() > 1 {
            return true;
        }
    }
    false
}
