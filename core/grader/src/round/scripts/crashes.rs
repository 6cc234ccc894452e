//! Rounds that kill or pause a consuming program at the moment that a wrong design cannot survive.

use bytes::Bytes;

use super::STALL_MS;
use crate::{
    Signal,
    report::{EventKind, Lane},
    round::{
        call::{Call, Request},
        state::State,
        tasks::Lab,
    },
};

pub(super) const NO_OUTPUT: &str = "the program published no output";
/// How long a program may be idle without committing before it gets more input. Clients commit every 5 s by default.
const COMMIT_MS: u64 = 7000;
/// How long the grader then waits, which is the default `commit.interval.ms` of Kafka Streams.
const STREAMS_COMMIT_MS: u64 = 30_000;

/// Holds one POST until an automatic offset commit has had time to pass it, and kills the program.
pub(super) async fn in_effect(lab: &Lab) -> Result<(), String> {
    let Some((victim, post)) = lab.hold_a_post().await else { return Ok(()) };
    let text = format!("The POST of {} was held, and never recorded.", lab.state().records[victim].name);
    let fault = lab.state().fault(Lane::Endpoint, "POST held", text, vec![victim]);
    hold_then_kill(lab, post.run, &[victim], fault).await
}

/// Records one POST, and kills the program before it gets the response.
pub(super) async fn after_effect(lab: &Lab) -> Result<(), String> {
    let Some((victim, post)) = lab.hold_a_post().await else { return Ok(()) };
    lab.state().perform_without_response(&post);
    let text = format!("The POST of {} was processed, but its response never arrived.", lab.state().names(&[victim]));
    let fault = lab.state().fault(Lane::Endpoint, "Response held", text, vec![victim]);
    lab.state().note(fault, "Nothing that the program does after the response can record that effect.");
    crash(lab, post.run, fault).await
}

/// Waits for the round's `hold_ms`, or until a commit has passed `records`. Then kills and restarts the program.
async fn hold_then_kill(lab: &Lab, run: usize, records: &[usize], fault: Option<usize>) -> Result<(), String> {
    let hold_ms = lab.state().round.hold_ms;
    lab.until(hold_ms, |state| state.has_exited(run) || records.iter().any(|it| state.is_committed(*it))).await;
    crash(lab, run, fault).await
}

async fn crash(lab: &Lab, run: usize, fault: Option<usize>) -> Result<(), String> {
    lab.kill(run, fault).await;
    lab.state().endpoint.hold = None;
    lab.state().release();
    lab.feed_more().await?;
    lab.restart(run);
    Ok(())
}

/// Drops the first offset commit that follows a POST, and kills the program.
pub(super) async fn before_commit(lab: &Lab) -> Result<(), String> {
    lab.state().hold(|state, request| !state.arrivals.is_empty() && matches!(request.call, Call::Commit { .. }));
    let is_idle = |state: &mut State| state.missing().next().is_none() && state.is_past(state.progress_at + COMMIT_MS);
    if lab.expect(|state| state.held().map(|_| false).or_else(|| is_idle(state).then_some(true))).await == Some(true) {
        // The program may commit only after a number of records.
        lab.feed(200).await?;
        lab.until(STREAMS_COMMIT_MS - STALL_MS, |state| state.held().is_some()).await;
        lab.state().progress_at = lab.now();
    }
    let Some(request) = lab.trigger("the program committed no offset within 35 s", |state| state.held()).await else {
        return Ok(());
    };
    let fault = {
        let mut state = lab.state();
        let text = format!("{} sent an offset commit, which never arrived.", state.instance(request.run));
        let lane = state.lane(request.run);
        let records = state.arrivals.iter().map(|it| it.record).collect();
        state.fault(lane, "Commit dropped", text, records)
    };
    crash(lab, request.run, fault).await
}

impl State {
    /// Whether `request` makes output visible: it commits a transaction, or writes outside one.
    pub(super) fn publishes(&self, request: &Request) -> bool {
        match &request.call {
            Call::EndTransaction { transactional_id, commit: true } => {
                self.observed.transactions.get(transactional_id).is_some_and(|it| it.has_output)
            }
            _ => request.transaction().is_none() && self.challenge.output.topic.iter().any(|it| request.writes_to(it)),
        }
    }

    fn published_by(&self, request: &Request) -> Vec<usize> {
        let open = request.transaction().and_then(|id| self.observed.transactions.get(id));
        open.map_or_else(|| self.records_in(request.writes()), |open| open.records.clone())
    }
}

/// Holds and drops the request that would publish the first output, and kills the program.
pub(super) async fn before_publish(lab: &Lab) -> Result<(), String> {
    lab.state().hold(State::publishes);
    let Some(request) = lab.trigger(NO_OUTPUT, |state| state.held()).await else { return Ok(()) };
    let records = lab.state().published_by(&request);
    let fault = {
        let mut state = lab.state();
        let instance = state.instance(request.run);
        let what = state.names(&records);
        let lane = state.lane(request.run);
        let text =
            format!("{instance} sent the {} request for {what}, which was held and never arrived.", request.api());
        state.fault(lane, &format!("{} held", request.api()), text, records.clone())
    };
    hold_then_kill(lab, request.run, &records, fault).await
}

/// Lets the first output become visible, and kills the program before it can send anything else.
pub(super) async fn after_publish(lab: &Lab) -> Result<(), String> {
    loop {
        lab.state().hold(State::publishes);
        let Some(request) = lab.trigger(NO_OUTPUT, |state| state.held()).await else { return Ok(()) };
        let run = request.run;
        let records = lab.state().published_by(&request);
        lab.state().hold(move |_, request| request.run == run);
        lab.state().forward(request.conn, true);
        if request.acks() == Some(0) || lab.wait_for(5000, |state| state.kept(request.conn)).await == Some(true) {
            let text =
                format!("The output for {} became visible, and no later request arrived.", lab.state().names(&records));
            let fault = lab.state().fault(Lane::Kafka, "Output visible", text, records);
            return crash(lab, run, fault).await;
        }
        lab.state().deliver(request.conn);
        lab.state().release();
    }
}

/// Pauses instance 1 with records in its memory, lets instance 2 process them, and resumes instance 1.
pub(super) async fn zombie(lab: &Lab) -> Result<(), String> {
    let writes = |state: &State, request: &Request| request.transaction().is_some() || state.publishes(request);
    lab.state().hold(move |state, request| !state.observed.deliveries.is_empty() && writes(state, request));
    let Some(request) = lab.trigger(NO_OUTPUT, |state| state.held()).await else { return Ok(()) };
    let zombie = request.run;
    lab.state().hold(move |_, request| request.run == zombie);
    let paused = lab.state().signal(zombie, Signal::Pause, None);
    lab.expire_session(zombie).await;
    let replacement = lab.start(2, Bytes::new());
    lab.expect(|state| state.programs.runs[replacement].has_connected.then_some(())).await;
    // Offsets that are pending in the zombie's transaction block its replacement until that transaction times out.
    if !lab.until(5000, |state| state.missing().next().is_none()).await {
        lab.expire_transactions(zombie).await;
    }
    if !lab.drain().await {
        return Ok(());
    }
    // A design without transactions may commit its offsets only now.
    lab.sleep(300).await;
    let resumed = lab.state().signal(zombie, Signal::Resume, paused).unwrap_or_default();
    lab.state().note(Some(resumed), "It still had records in memory, and did not know that it had been replaced.");
    lab.state().release();
    let has_acted = |state: &mut State| {
        let mut since = state.events[resumed..].iter().filter(|event| event.lane == Lane::Instance(1));
        state.has_exited(zombie) || since.any(|event| matches!(event.kind, EventKind::Transaction | EventKind::Aborted))
    };
    if lab.until(5000, has_acted).await {
        lab.until(1500, |state| state.has_exited(zombie)).await;
    }
    lab.kill(zombie, None).await;
    lab.feed_more().await
}
