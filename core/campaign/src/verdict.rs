//! Decides a level, by passing what the shop reported and what the readers got to the history checker.

use lab_history::{Checker, Kind, Operation, Position, RecordId, Sink};

use crate::{level::Goal, state::State};

const ORDER: RecordId = RecordId::unordered(0);

/// Whether the player has reached `goal` in `end`, the state after the repair and the final consumer's reading.
pub(crate) fn is_won(goal: Goal, end: &State) -> bool {
    let (arrivals, anomaly) = match goal {
        Goal::Lost => (end.reads, Kind::Lost),
        Goal::StoredTwice => (end.reads, Kind::Duplicated),
        Goal::NeverCharged => (end.billing.collected, Kind::Lost),
        Goal::ChargedTwice => (end.billing.collected, Kind::Duplicated),
    };

    let mut checker = Checker::default();
    checker.apply(Operation::Send { record: ORDER, transaction: None });
    // Kafka guarantees nothing for a record that it has not acknowledged.
    if !end.is_confirmed {
        checker.apply(Operation::Fail { record: ORDER });
    }
    for _ in 0..arrivals {
        checker.apply(Operation::Process { reader: 0, record: ORDER, at: Position::UNKNOWN });
    }
    checker.apply(Operation::Expect { sink: Sink::Processed(0), is_final: true });
    checker.count(anomaly) > 0
}

/// Returns the two conditions of `goal` as the player sees them, each with whether it holds so far.
pub(crate) fn conditions(goal: Goal, state: &State, has_ended: bool) -> [(&'static str, bool); 2] {
    let confirmed = ("The shop says OK", state.is_confirmed);
    let copies = state.broker(state.last_leader).copies();
    let collected = state.billing.collected;
    match goal {
        Goal::Lost => [confirmed, ("The order is gone", state.is_gone())],
        Goal::StoredTwice => [("Stored once", copies > 0), ("Stored again", copies > 1)],
        Goal::NeverCharged => [confirmed, ("The tea is never charged", has_ended && collected == 0)],
        Goal::ChargedTwice => [("Charged once", collected > 0), ("Charged again", collected > 1)],
    }
}
