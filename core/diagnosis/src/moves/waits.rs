//! The waits for a time-out: short ones are watched, and long ones can be skipped.

use lab_runtime::{
    trace::EventKind,
    view::{ClusterView, Deadline, DeadlineKind, ProcessState},
};

use super::{Move, Situation};
use crate::status::{Diagnosis, Problem, evidence::recent};

/// A narrative without a new step for this long withholds no move. It exceeds the default `session.timeout.ms`.
const PATIENCE_MS: u64 = 50_000;
/// The time within which a request that is not held up gets its response, or is retried.
const RESPONSE_MS: u64 = 1000;
/// How long a rejected write counts as seen: the default `request.timeout.ms`.
const REJECTED_MS: u64 = 30_000;

/// Whether the latest narrative is about to continue by itself.
pub(super) fn is_pending(view: &ClusterView, diagnosis: &Diagnosis) -> bool {
    let unfinished = diagnosis.narratives.last().filter(|it| !it.is_over);
    unfinished.and_then(|it| it.steps.last()).is_some_and(|step| view.at.ms_since(step.at) < PATIENCE_MS)
}

/// Returns the move that skips just past a failed client's time-out, if the scheduler does not hurry it.
pub(super) fn long(view: &ClusterView) -> Option<Move> {
    let clients = view.clients.iter().map(|it| it.who());
    let failed = clients.filter(|it| matches!(it.process, ProcessState::Down | ProcessState::Paused));

    view.deadlines().iter().filter(|it| failed.clone().any(|client| client.id == it.subject)).find_map(|deadline| {
        let hint = match deadline.kind {
            // `TransactionCoordinator.abortTimedOutTransactions`
            DeadlineKind::Transaction => "The coordinator aborts the transaction after transaction.timeout.ms.",
            // KIP-932
            DeadlineKind::AcquisitionLock => "When the lock expires, another member can acquire the records.",
            _ => return None,
        };
        Some(skip_past(view, deadline, hint))
    })
}

/// Returns the move that skips to the first rejected write. Below `min.insync.replicas` the high watermark stands still
/// (KIP-966), so a write that the leader has already appended holds up its connection until the request times out.
pub(super) fn until_rejected(situation: &Situation<'_>) -> Option<Move> {
    let view = situation.view;
    let mut events = recent(view, situation.events, REJECTED_MS).iter().rev();
    if situation.diagnosis.health.problem != Problem::UnderMinIsr
        || events.any(|it| matches!(it.kind, EventKind::AppendRefused { .. }))
    {
        return None;
    }

    // Only the writes that the latest action held up count, so that skipping cannot repeat for ever.
    let kill = situation.actions.last().filter(|it| matches!(it.kind, EventKind::Killed | EventKind::PowerLost))?;
    let is_held = |it: &Deadline| view.at.ms_since(it.since) > RESPONSE_MS && it.since.ms_since(kill.at) < REJECTED_MS;
    let request = view.deadlines().into_iter().find(|it| it.kind == DeadlineKind::Request && is_held(it))?;
    Some(skip_past(view, &request, "After request.timeout.ms, the producer retries and gets NOT_ENOUGH_REPLICAS."))
}

fn skip_past(view: &ClusterView, deadline: &Deadline, hint: &str) -> Move {
    Move::skip("Skip ahead", hint, (deadline.at.ms_since(view.at) + RESPONSE_MS).next_multiple_of(1000))
}
