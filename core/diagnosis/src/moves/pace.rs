//! The moves that make a consumer fall behind, and catch up again.

use lab_common::id::NodeId;
use lab_runtime::{
    command::ConsumerCommand,
    trace::Event,
    view::{Action, ClusterView, ConsumerView, ProcessState},
};

use super::{Move, Situation};
use crate::{cluster::leader_log, narrative::HarmKind, status::lag};

/// The processing times of a slowed consumer. Coarse steps keep the choice steady while the measured rate varies.
const SLOW_MS: [u64; 3] = [2000, 5000, 10_000];
/// The number of records that should arrive while a slowed consumer processes one.
const OVERLOAD: u64 = 4;
/// The longest `retention.ms` that a few skips can outlast.
const SHORT_RETENTION_MS: u64 = 60_000;
/// The size up to which a group is offered another member.
const MAX_MEMBERS: usize = 6;
/// The simulator names consumers from A to Z.
const MAX_CONSUMERS: usize = 26;

/// Returns the action that slows `consumer` so much that its lag grows within seconds, at the current arrival rate.
pub fn slowing(view: &ClusterView, events: &[Event], consumer: NodeId) -> Action {
    let found = view.consumers().find(|it| it.id == consumer);
    let arrivals = found.map_or(0, |it| lag::arrivals(view, events, it));

    let [.., slowest] = SLOW_MS;
    let ms = SLOW_MS.into_iter().find(|ms| ms * arrivals >= OVERLOAD * lag::RATE_WINDOW_MS).unwrap_or(slowest);
    processing(consumer, found.map_or(ms, |it| it.processing_ms.max(ms * lag::workers(it))))
}

/// Returns the moves for the first consumer that is too slow.
pub(super) fn remedies(situation: &Situation<'_>) -> Vec<Move> {
    let Some(consumer) = situation.consumers(ProcessState::Alive).find(|it| is_slow(situation, it)) else {
        return Vec::new();
    };

    let label = format!("Speed up consumer {}", consumer.name);
    let mut moves = Vec::from_iter(until_overtaken(situation, consumer));
    moves.push(Move::new(&label, "It processes its backlog without delay.", vec![processing(consumer.id, 0)]));
    moves.extend(add_consumer(situation, consumer));
    moves
}

/// Starts a spare member of the group of `like`, or else a copy of `like`.
pub(super) fn add_consumer(situation: &Situation<'_>, like: &ConsumerView) -> Option<Move> {
    let group = like.group_id.as_ref()?;
    let members = |state| situation.consumers(state).filter(|it| it.group_id == like.group_id);
    let has_capacity =
        members(ProcessState::Alive).count() < MAX_MEMBERS && situation.view.clients.len() < MAX_CONSUMERS;

    let spare = members(ProcessState::Down).next().map(|it| Action::AddConsumer { consumer: Some(it.id) });
    let action = spare.or(has_capacity.then_some(Action::AnotherConsumer { like: like.id }))?;
    Some(Move::new("Add a consumer", &format!("Group {group} rebalances to include the new member."), vec![action]))
}

fn is_slow(situation: &Situation<'_>, consumer: &ConsumerView) -> bool {
    // An offset reset removes the backlog, but not its cause.
    let has_skipped = situation.harm(HarmKind::Skipped).is_some_and(|it| it.client == Some(consumer.id));
    consumer.processing_ms >= SLOW_MS[0]
        || (has_skipped && consumer.processing_ms > 0)
        || lag::falls_behind(situation.view, situation.events, consumer)
}

/// Retention takes no account of consumers (`UnifiedLog.deleteOldSegments`).
fn until_overtaken(situation: &Situation<'_>, consumer: &ConsumerView) -> Option<Move> {
    let view = situation.view;
    let mut retentions = consumer.positions.iter().filter_map(|at| leader_log(view, &at.name)?.retention_ms);
    let is_at_risk =
        retentions.any(|ms| ms <= SHORT_RETENTION_MS) && lag::falls_behind(view, situation.events, consumer);

    // A consumer skips only after it has processed what it had prefetched (`FetchBuffer`).
    let has_skipped = situation.harm(HarmKind::Skipped).is_some();

    let hint = format!("Retention deletes old records, even if {} has not read them.", consumer.name);
    (is_at_risk && !has_skipped).then(|| Move::skip("Skip ahead 30 s", &hint, 30_000))
}

fn processing(consumer: NodeId, ms: u64) -> Action {
    Action::TellConsumer { consumer, command: ConsumerCommand::Processing { ms } }
}
