//! The moves that a preset can name. Each finds its target in the cluster's state.

use lab_runtime::{
    command::{ConsumerCommand, OffsetReset},
    trace::Names,
    view::{Action, ConsumerView, ProcessState},
};

use super::{Moment, Move, Situation, access, experiments, pace};
use crate::cluster::{controllers, runs};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FirstMove {
    KillLeader,
    KillFollowers,
    KillController,
    LoseRack,
    LoseMajorityRack,
    LoseMinorityRack,
    FailDirectory,
    CutRemoteStorage,

    AddConsumer,
    AddSpareConsumers,
    KillMember,
    RestartMember,
    SlowMember,
    /// The remedies for a consumer that falls behind, after a skip to its consequences.
    TreatSlowConsumer,
    Replay,

    KillTransactional,
    CrashTransactional,
    KillStateful,

    RemoveAcl,
    Flood,
    RaiseQuota,
}

impl FirstMove {
    /// Returns the buttons of this move, or none if the cluster has no target for it.
    pub(super) fn offer(self, situation: &Situation<'_>) -> Vec<Move> {
        let member = situation.consumers(ProcessState::Alive).find(|it| it.group_id.is_some());
        Vec::from_iter(match self {
            Self::KillLeader => experiments::kill_leader(situation).map(|it| it.opening),
            Self::KillFollowers => kill_followers(situation),
            Self::KillController => experiments::kill_controller(situation).map(|it| it.opening),
            Self::LoseRack => experiments::lose_rack(situation).map(|it| it.opening),
            Self::LoseMajorityRack => lose_rack_by_voters(situation, true),
            Self::LoseMinorityRack => lose_rack_by_voters(situation, false),
            Self::FailDirectory => experiments::fail_directory(situation).map(|it| it.opening),
            Self::CutRemoteStorage => experiments::cut_remote_storage(situation).map(|it| it.opening),

            Self::AddConsumer => member.and_then(|it| pace::add_consumer(situation, it)),
            Self::AddSpareConsumers => add_spare_consumers(situation),
            Self::KillMember => member.map(|it| experiments::kill_consumer(situation, it).opening),
            Self::RestartMember => member.map(restart),
            Self::SlowMember => member.map(|it| experiments::slow_consumer(situation, it).opening),
            Self::TreatSlowConsumer => return pace::remedies(situation),
            Self::Replay => replay(situation),

            Self::KillTransactional => experiments::kill_transactional(situation).map(|it| it.opening),
            Self::CrashTransactional => crash_transactional(situation),
            Self::KillStateful => kill_stateful(situation),

            Self::RemoveAcl => access::remove_acl(situation),
            Self::Flood => access::flood(situation),
            Self::RaiseQuota => access::raise_quota(situation),
        })
    }
}

/// A write with `acks=all` waits only for the current ISR (`Partition.checkEnoughReplicasReachOffset`).
fn kill_followers(situation: &Situation<'_>) -> Option<Move> {
    let partition = situation.partitions.first()?;
    let followers = partition.isr.iter().filter(|id| id.0 != partition.leader);

    let hint = format!("The ISR of {} shrinks to its leader, broker {}.", partition.name, partition.leader);
    Some(Move::new("Kill the followers", &hint, followers.map(|id| Action::Kill { node: *id }).collect()))
}

/// The quorum needs a majority of its voters (KIP-595).
fn lose_rack_by_voters(situation: &Situation<'_>, has_majority: bool) -> Option<Move> {
    let voters = || controllers(situation.view).filter(|it| runs(it));
    let total = voters().count();
    let inside = |rack: &String| voters().filter(|it| it.rack.as_ref() == Some(rack)).count();
    let rack = voters().filter_map(|it| it.rack.as_ref()).find(|it| (2 * inside(it) > total) == has_majority)?;

    Some(experiments::switch_off(rack, &format!("It holds {} of the {total} controllers.", inside(rack))))
}

fn add_spare_consumers(situation: &Situation<'_>) -> Option<Move> {
    let spare = situation.consumers(ProcessState::Down).map(|it| Action::AddConsumer { consumer: Some(it.id) });
    let actions = Vec::from_iter(spare);

    let label = format!("Add {} consumers", actions.len());
    (actions.len() > 1).then(|| Move::new(&label, "Each member gets fewer partitions.", actions))
}

/// A static member does not leave its group when it closes (KIP-345).
fn restart(member: &ConsumerView) -> Move {
    let node = member.id;
    let hint = "It closes, and returns with the same group.instance.id.";
    Move::new(&format!("Restart consumer {}", member.name), hint, vec![Action::Stop { node }])
        .then(Moment::Exit(node), vec![Action::Start { node }])
}

fn replay(situation: &Situation<'_>) -> Option<Move> {
    let consumer = situation.consumers(ProcessState::Alive).next()?;
    let partition = consumer.positions.first()?.name.clone();

    let hint = format!("Consumer {} reads {partition} again, from its beginning.", consumer.name);
    let command = ConsumerCommand::Seek { partition, to: OffsetReset::Earliest };
    Some(Move::new("Replay the log", &hint, vec![Action::TellConsumer { consumer: consumer.id, command }]))
}

/// A producer's new incarnation makes the coordinator abort the open transaction (KIP-98).
fn crash_transactional(situation: &Situation<'_>) -> Option<Move> {
    let node = situation.transactional_writer()?;
    let label = format!("Crash {}", situation.view.known(node)?.1);
    let hint = "It is killed in a transaction, and restarts immediately.";
    let actions = vec![Action::Kill { node }, Action::Start { node }];
    Some(Move::new(&label, hint, Vec::new()).then(Moment::OpenTransaction(node), actions))
}

/// A task's next owner restores its state store from the changelog (`StoreChangelogReader`).
fn kill_stateful(situation: &Situation<'_>) -> Option<Move> {
    let mut running = situation.view.applications().filter(|it| it.consumer.process == ProcessState::Alive);
    let owner = &running.find(|it| it.topology.as_ref().is_some_and(|it| !it.stores.is_empty()))?.consumer;

    let hint = "Its state store is lost, and another instance takes over its task.";
    Some(Move::new(&format!("Kill {}", owner.name), hint, vec![Action::Kill { node: owner.id }]))
}
