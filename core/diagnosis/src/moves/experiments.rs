//! The faults and changes to try on a cluster that has no fault.

use lab_common::{id::NodeId, order::Order, sorted::SortedSet, time::Time};
use lab_runtime::{
    trace::{Event, EventKind, Names},
    view::{Action, ConsumerView, DirectoryFault, ProcessState, RemoteStorageFault},
};

use super::{Moment, Move, Situation, access, follow_ups, pace};
use crate::{
    Subject,
    cluster::{brokers, voters},
    status::directories,
};

pub(super) struct Experiment {
    pub opening: Move,
    /// The time at which it was last tried.
    tried: Option<Time>,
}

/// Returns the untried experiments, led by what is special about the subject and the cluster. The others follow, with
/// the most recent last.
pub(super) fn all(situation: &Situation<'_>) -> Vec<Move> {
    let members = || situation.consumers(ProcessState::Alive).filter(|it| it.group_id.is_some());
    let featured = members().find(|it| match situation.subject {
        Subject::Group(id) => it.group_id.as_ref() == Some(id),
        _ => it.share.is_some(),
    });
    let is_quorum = *situation.subject == Subject::Quorum;

    let candidates = [
        kill_controller(situation).filter(|_| is_quorum),
        // The members of a share group do not own partitions, so its rebalance shows little (KIP-932).
        featured.filter(|it| it.share.is_some()).map(|it| kill_consumer(situation, it)),
        featured.and_then(|it| add_consumer(situation, it)),
        featured.and_then(|_| next_after_failover(situation)),
        featured.map(|it| kill_consumer(situation, it)),
        featured.map(|it| slow_consumer(situation, it)),
        kill_transactional(situation),
        access::raise_quota(situation).map(|opening| Experiment { opening, tried: None }),
        lose_rack(situation),
        fail_directory(situation),
        cut_remote_storage(situation),
        kill_leader(situation),
        members().next().filter(|_| featured.is_none()).and_then(|it| add_consumer(situation, it)),
        kill_controller(situation),
        lower_acks(situation),
        situation
            .consumers(ProcessState::Alive)
            .next()
            .filter(|_| featured.is_none())
            .map(|it| slow_consumer(situation, it)),
    ];

    let mut experiments: Vec<Experiment> = candidates.into_iter().flatten().collect();
    experiments.order_by_key(|it| it.tried);

    let mut moves = Vec::new();
    for Experiment { opening, .. } in experiments {
        if !moves.contains(&opening) {
            moves.push(opening);
        }
    }
    moves
}

/// Continues a tour that began with a failover, even though a rebalance has made a group the subject.
fn next_after_failover(situation: &Situation<'_>) -> Option<Experiment> {
    situation.last_kill(&|id| situation.is_broker(id))?;
    [kill_controller(situation), lower_acks(situation)].into_iter().flatten().find(|it| it.tried.is_none())
}

/// The controller elects a new leader from the ISR (`PartitionChangeBuilder`).
pub(super) fn kill_leader(situation: &Situation<'_>) -> Option<Experiment> {
    let partition = situation.partitions.first()?;
    let node = NodeId(partition.leader);

    let label = if brokers(situation.view).count() == 1 { "Kill the broker" } else { "Kill the leader" };
    let outcome = if partition.isr.len() > 1 {
        "The controller will elect an in-sync replica"
    } else {
        "No other replica can replace it"
    };
    let hint = format!("Broker {node} leads {}. {outcome}.", partition.name);
    Some(Experiment {
        opening: Move::new(label, &hint, vec![Action::Kill { node }]),
        tried: situation.last_kill(&|id| situation.is_broker(id)),
    })
}

/// An election needs a majority of the voters (KIP-595).
pub(super) fn kill_controller(situation: &Situation<'_>) -> Option<Experiment> {
    let node = situation.view.active_controller().filter(|it| it.process == ProcessState::Alive)?.id;
    let voters = voters(situation.view);

    let hint = if voters.len() > 2 {
        "The other controllers vote for a new active controller."
    } else {
        "Brokers keep serving clients, but metadata cannot change."
    };
    Some(Experiment {
        opening: Move::new("Kill the controller", hint, vec![Action::Kill { node }]),
        tried: situation.last_kill(&|id| voters.contains(&id)),
    })
}

fn lower_acks(situation: &Situation<'_>) -> Option<Experiment> {
    // Transactions require acks=all (KIP-98).
    let mut producers = situation.producers().filter(|it| it.acks == "all" && it.transactional_id.is_none());
    let producer = producers.find(|it| situation.written_by(it.id).is_some())?;

    let hint = format!("{} waits only for the leader, so a failover can lose its records.", producer.name);
    Some(Experiment {
        opening: follow_ups::set_acks(producer.id, "1", &hint),
        tried: situation.acks_change(producer.id).map(|(at, _)| at),
    })
}

fn add_consumer(situation: &Situation<'_>, like: &ConsumerView) -> Option<Experiment> {
    let is_first = |start: &Event| situation.last(&|it| it.node == start.node && it.at < start.at).is_none();
    let tried =
        situation.last(&|it| it.kind == EventKind::Started && is_peer(situation, like, it.node) && is_first(it));
    Some(Experiment { opening: pace::add_consumer(situation, like)?, tried })
}

pub(super) fn kill_consumer(situation: &Situation<'_>, consumer: &ConsumerView) -> Experiment {
    let label = format!("Kill consumer {}", consumer.name);
    let kill = vec![Action::Kill { node: consumer.id }];
    let opening = match consumer.share {
        // KIP-932
        Some(_) => {
            Move::new(&label, "It is killed while it holds a record lock. Another member gets the record.", Vec::new())
                .then(Moment::RecordLock(consumer.id), kill)
        }
        // `GroupMetadataManager`
        None => Move::new(&label, "Its partitions wait until its member session times out.", kill),
    };
    Experiment { opening, tried: situation.last_kill(&|id| is_peer(situation, consumer, id)) }
}

pub(super) fn slow_consumer(situation: &Situation<'_>, consumer: &ConsumerView) -> Experiment {
    let action = pace::slowing(situation.view, situation.events, consumer.id);
    let opening = Move::new(
        &format!("Slow consumer {}", consumer.name),
        "Records arrive faster than it can process them.",
        vec![action],
    );

    Experiment { opening, tried: situation.narratives.last_change_of_speed(situation.view.at) }
}

/// An open transaction holds back the last stable offset (KIP-98).
pub(super) fn kill_transactional(situation: &Situation<'_>) -> Option<Experiment> {
    let node = situation.transactional_writer()?;

    let hint = "It is killed in a transaction, which then blocks read_committed consumers.";
    let opening = Move::new(&format!("Kill {}", situation.view.name(node)), hint, Vec::new())
        .then(Moment::OpenTransaction(node), vec![Action::Kill { node }]);
    Some(Experiment { opening, tried: situation.last_kill(&|id| id == node) })
}

/// Replicas are spread over racks (KIP-36). The second rack is chosen, because the first may hold the quorum's majority.
pub(super) fn lose_rack(situation: &Situation<'_>) -> Option<Experiment> {
    let racks: SortedSet<&String> = brokers(situation.view).filter_map(|(node, _)| node.rack.as_ref()).collect();
    let rack = racks.into_iter().nth(1)?;

    let opening = switch_off(rack, "Every broker and controller in the rack loses power.");
    Some(Experiment { opening, tried: situation.last(&|it| it.kind == EventKind::PowerLost) })
}

pub(super) fn switch_off(rack: &str, hint: &str) -> Move {
    Move::new(&format!("Switch off rack {rack}"), hint, vec![Action::LoseRack { rack: rack.into() }])
}

/// A broker survives the failure of any directory but that of its metadata log (KIP-858).
pub(super) fn fail_directory(situation: &Situation<'_>) -> Option<Experiment> {
    let node = NodeId(situation.partitions.first()?.leader);
    let broker = situation.view.node(node)?.broker.as_ref()?;
    let (directory, disk) =
        directories::numbered(broker).find(|(_, it)| !it.holds_metadata && !it.is_offline && it.logs > 0)?;

    let hint = format!("Only the replicas in {} of broker {node} go offline.", disk.path);
    let opening =
        Move::new("Fail a disk", &hint, vec![Action::Directory { node, directory, fault: DirectoryFault::Fail }]);
    Some(Experiment { opening, tried: situation.last(&|it| matches!(it.kind, EventKind::Directory(_))) })
}

/// A local segment is deleted only after its upload (KIP-405).
pub(super) fn cut_remote_storage(situation: &Situation<'_>) -> Option<Experiment> {
    situation.view.remote_storage.as_ref()?;

    let action = Action::RemoteStorage { fault: RemoteStorageFault::Cut };
    let opening =
        Move::new("Cut remote storage", "Uploads stop, so segments stay on the brokers' disks.", vec![action]);
    Some(Experiment { opening, tried: situation.last(&|it| matches!(it.kind, EventKind::RemoteStorageFault { .. })) })
}

/// Whether the client `id` is in the group of `member`.
fn is_peer(situation: &Situation<'_>, member: &ConsumerView, id: NodeId) -> bool {
    situation.view.consumers().any(|it| it.id == id && it.group_id == member.group_id)
}
