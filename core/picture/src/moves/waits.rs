//! The waits for a time-out: short ones are watched, and long ones can be skipped.

use lab_runtime::view::{ClusterView, DeadlineKind, ProcessState};

use super::Move;
use crate::diagnosis::Diagnosis;

/// A narrative without a new step for this long withholds no move. It exceeds the default `session.timeout.ms`.
const PATIENCE_MS: u64 = 50_000;

/// Whether the latest narrative is about to continue by itself.
pub(super) fn is_pending(view: &ClusterView, diagnosis: &Diagnosis) -> bool {
    let unfinished = diagnosis.narratives.last().filter(|it| !it.is_over);
    unfinished.and_then(|it| it.steps.last()).is_some_and(|step| view.at.ms_since(step.at) < PATIENCE_MS)
}

/// Returns the move that skips just past a failed client's time-out, if the film does not hurry it.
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
        Some(Move::skip("Skip ahead", hint, (deadline.at.ms_since(view.at) + 1).next_multiple_of(1000)))
    })
}
