//! Rounds in which a call of a consuming program fails, and the error reaches the program's own code.

use lab_protocol::wire::error::ErrorCode;

use super::crashes::NO_OUTPUT;
use crate::{
    NO_RESPONSE,
    report::Lane,
    round::{
        call::{Call, Request},
        endpoint::Post,
        state::{Role, State},
        tasks::Lab,
    },
};

/// The most requests that one outage fails. Spring Kafka's `DefaultErrorHandler` skips a record after ten attempts.
pub(super) const MAX_ATTEMPTS: usize = 12;

/// Responds to one record's POSTs with 503 for a while, and later closes the connection of another record's POST.
pub(super) async fn endpoint(lab: &Lab) -> Result<(), String> {
    let Some((_, post)) = lab.hold_a_post().await else { return Ok(()) };
    let hold_ms = lab.state().round.hold_ms;
    outage(lab, post, hold_ms).await;
    if !lab.drain().await {
        return Ok(());
    }
    // The first of these has others behind it in its partition.
    let records = lab.state().generate(12, Role::Valid);
    let writer = lab.clone();
    let victim = records[0];
    lab.spawn(async move {
        let failure = writer.write(&records).await.err();
        writer.state().doubt = failure.map(|why| format!("The round could not be completed: {why}."));
    });
    if let Some(post) = lab.hold_posts_of(victim).await {
        lab.state().fail_post(&post, NO_RESPONSE);
        lab.state().endpoint.hold = None;
    }
    Ok(())
}

/// Fails `first` and the held POSTs after it with 503, for at most `limit_ms`. A restart ends the outage, so that a
/// program which exits at an error does not count as a crash loop.
pub(in crate::round) async fn outage(lab: &Lab, first: Post, limit_ms: u64) {
    let end = lab.now() + limit_ms;
    lab.state().fail_post(&first, 503);
    for _ in 1..MAX_ATTEMPTS {
        let is_over = |state: &State| {
            state.has_exited(first.run) || first.records.iter().all(|record| state.is_committed(*record))
        };
        let find = |state: &mut State| state.held_post().map(Some).or(is_over(state).then_some(None));
        let retry = lab.wait_for(end.saturating_sub(lab.now()), find).await.flatten();
        let Some(retry) = retry.filter(|retry| retry.run == first.run) else { break };
        lab.state().fail_post(&retry, 503);
    }
    lab.state().endpoint.hold = None;
}

/// Rejects the first write to the dead-letter topic with an error that no client retries.
pub(super) async fn dead_letter(lab: &Lab) -> Result<(), String> {
    lab.state().hold(State::is_output);
    let Some(request) = lab.trigger(NO_OUTPUT, |state| state.held()).await else { return Ok(()) };
    lab.state().fail_send(&request);
    lab.state().release();
    lab.feed_more().await
}

/// Makes the first transaction fail, so that the program has to abort it.
pub(super) async fn transaction(lab: &Lab) -> Result<(), String> {
    lab.state().hold(|state, request| request.commits_in_transaction() || state.publishes(request));
    let Some(mut request) = lab.trigger(NO_OUTPUT, |state| state.held()).await else { return Ok(()) };
    if matches!(request.call, Call::EndTransaction { .. }) {
        // Its transactions have no offsets to reject, so the next one's output is rejected instead.
        lab.state().release();
        lab.state().hold(State::is_output);
        lab.feed_more().await?;
        let Some(write) = lab.trigger(NO_OUTPUT, |state| state.held()).await else { return Ok(()) };
        request = write;
    }
    if request.commits_in_transaction() {
        lab.state().fail_transaction(&request);
    } else {
        lab.state().fail_send(&request);
    }
    lab.state().release();
    // A program that does not rewind commits past the aborted records only when it has later ones.
    lab.sleep(500).await;
    lab.feed_more().await
}

impl Request {
    pub(in crate::round) fn commits_in_transaction(&self) -> bool {
        matches!(self.call, Call::Commit { transactional_id: Some(_), .. })
    }
}

impl State {
    fn is_output(&self, request: &Request) -> bool {
        self.challenge.output.topic.iter().any(|topic| request.writes_to(topic))
    }

    /// Returns the inputs that an offset commit would pass.
    pub(in crate::round) fn records_passed_by(&self, request: &Request) -> Vec<usize> {
        let Call::Commit { group, offsets, .. } = &request.call else { return Vec::new() };
        let mut records = Vec::new();
        for at in offsets {
            let committed = self.observed.committed.get(&(group.clone(), at.partition())).copied().unwrap_or_default();
            let passed = self.by_place.get(&at.partition()).map(|it| it.range(committed.min(at.offset)..at.offset));
            records.extend(passed.into_iter().flatten().map(|(_, record)| *record));
        }
        records
    }

    /// Rejects a held Produce request as a broker does when the client has lost its permission to write.
    pub(in crate::round) fn fail_send(&mut self, request: &Request) {
        let records = self.records_in(request.writes());
        let text = "For one request, the program was not allowed to write to the topic.".into();
        let fault = self.fault(Lane::Kafka, "Not authorized", text, records);
        self.note(fault, "No client retries this error by itself.");
        self.reject(request.conn, ErrorCode::TopicAuthorizationFailed);
    }

    /// Rejects a held TxnOffsetCommit request with an error after which the transaction can only be aborted.
    pub(in crate::round) fn fail_transaction(&mut self, request: &Request) {
        // The coordinator checks a generation only if the request has one (KIP-447).
        let (error, when) = match request.call {
            Call::Commit { has_generation: true, .. } => (ErrorCode::IllegalGeneration, "just after a rebalance"),
            _ => (ErrorCode::GroupAuthorizationFailed, "when a permission is missing"),
        };
        let text = format!("The offsets of a transaction were rejected with {}, as they are {when}.", error.name());
        // A client may send the offsets before the records, so they say what the transaction is about.
        let records = self.records_passed_by(request);
        if let Some(open) = request.transaction().and_then(|id| self.observed.transactions.get_mut(id)) {
            open.records.clone_from(&records);
        }
        self.fault(Lane::Kafka, "Transaction failed", text, records);
        self.reject(request.conn, error);
    }
}
