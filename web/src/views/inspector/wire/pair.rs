//! Pairs a request with its response by connection, API key and correlation id.

use lab_common::id::EventId;
use lab_runtime::{
    machine::Time,
    trace::{EventKind, FrameFacts},
};

use crate::state::{
    lab::{Lab, Snapshot},
    model::external_end,
};

/// One message of a request-response pair. `id` identifies its `Sent` event, and `facts` holds details such as its
/// sender, receiver and API key.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct PairMessage {
    pub id: EventId,
    pub sent_at: Time,
    pub facts: FrameFacts,
}

/// A request (`question`) and its response (`response`). Each field is `None` if its message has not been sent yet, or if
/// the page hides that message as routine traffic, such as a heartbeat.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Pair {
    pub request: Option<PairMessage>,
    pub response: Option<PairMessage>,
}

/// Returns the request-response pair that a message belongs to. `chosen` is the ID of the message's `Sent` event, and
/// `facts` describes the message. It is paired with the newest message in the opposite direction that has the same API
/// key and correlation id.
pub(crate) fn of(lab: &Lab, snapshot: &Snapshot, chosen: EventId, facts: &FrameFacts) -> Pair {
    let fits = |other: &FrameFacts| {
        // A message of a system outside Kafka has no correlation id.
        external_end(facts).is_none()
            && other.correlation_id == facts.correlation_id
            && other.response != facts.response
            && other.api_key == facts.api_key
            && (other.from, other.to) == (facts.to, facts.from)
    };
    let other = lab.history(|history| {
        history.until(snapshot.now).iter().rev().find_map(|event| match &event.kind {
            EventKind::Sent(facts) if fits(facts) => {
                Some(PairMessage { id: event.id, sent_at: event.at, facts: (**facts).clone() })
            }
            _ => None,
        })
    });
    let sent_at = lab.event(chosen).map_or(Time::ZERO, |event| event.at);
    let this = Some(PairMessage { id: chosen, sent_at, facts: facts.clone() });
    if facts.response { Pair { request: other, response: this } } else { Pair { request: this, response: other } }
}
