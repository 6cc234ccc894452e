//! The script of a round: sets up its topics and input, injects its fault, and waits for the program to finish.

mod crashes;
pub(super) mod failures;
mod groups;
pub(super) mod producers;
mod schemas;
mod tables;

use std::rc::Rc;

use bytes::Bytes;
use lab_common::text::tenths;

use super::{
    endpoint::Post,
    input::{POISON_KINDS, Writing},
    state::{Role, State, count},
    tasks::Lab,
};
use crate::{
    challenge::{Endpoint, Fault},
    report::{Event, EventKind, Lane},
    round::violation::ViolationKind,
};

/// How long a program may make no progress before it counts as stalled.
pub(super) const STALL_MS: u64 = 20_000;
/// How long the grader waits for records that the program has already committed or read past.
pub(super) const SKIPPED_MS: u64 = 4000;
/// The longest time that a round waits for one thing.
const MAX_WAIT_MS: u64 = 120_000;

pub(super) async fn run(lab: Lab) -> Result<(), String> {
    let (challenge, round) = lab.get(|it| (it.challenge.clone(), it.round.clone()));
    let input = &challenge.input;
    lab.prepare().await?;
    lab.create_topic(&input.topic, input.partitions, &input.configs).await?;
    if let Some(topic) = challenge.output.topic.as_ref().filter(|topic| **topic != input.topic) {
        lab.create_topic(topic, input.partitions, &Default::default()).await?;
        lab.spawn(lab.clone().follow_output());
    }
    lab.state().endpoint.delay_ms = challenge.output.delay_ms;
    let number = round.records.unwrap_or(input.records);
    if challenge.stdin {
        return producers::run(&lab, number).await;
    }
    if challenge.output.endpoint == Some(Endpoint::Table) {
        return tables::run(&lab, number).await;
    }
    if challenge.has_registry() {
        schemas::run(&lab, number).await?;
        return lab.finish(|_| false).await;
    }
    if round.fault == Some(Fault::NewPartitions) {
        groups::new_partitions(&lab, number).await?;
    } else {
        write_input(&lab, number).await?;
    }
    if round.fault != Some(Fault::ScaleIn) {
        lab.start(1, Bytes::new());
    }
    match round.fault {
        Some(Fault::CrashInEffect) => crashes::in_effect(&lab).await?,
        Some(Fault::CrashAfterEffect) => crashes::after_effect(&lab).await?,
        Some(Fault::EndpointFails) => failures::endpoint(&lab).await?,
        Some(Fault::DeadLetterFails) => failures::dead_letter(&lab).await?,
        Some(Fault::TransactionFails) => failures::transaction(&lab).await?,
        Some(Fault::TerminateInEffect) => groups::terminate_in_effect(&lab).await?,
        Some(Fault::CrashBeforeCommit) => crashes::before_commit(&lab).await?,
        Some(Fault::CrashInDeadLetter | Fault::CrashInTransaction) => crashes::before_publish(&lab).await?,
        Some(Fault::CrashAfterPublish) => crashes::after_publish(&lab).await?,
        Some(Fault::Zombie) => crashes::zombie(&lab).await?,
        Some(Fault::Terminate) => groups::terminate(&lab).await?,
        Some(Fault::SlowEndpoint) => return groups::slow_endpoint(&lab).await,
        Some(Fault::SlowRecord) => groups::slow_record(&lab).await,
        Some(Fault::StuckInstance) => groups::stuck_instance(&lab).await?,
        Some(Fault::ScaleOut) => groups::scale_out(&lab).await?,
        Some(Fault::ScaleIn) => groups::scale_in(&lab).await?,
        _ => {}
    }
    lab.finish(|state| state.is_too_slow()).await
}

async fn write_input(lab: &Lab, number: usize) -> Result<(), String> {
    let (fault, aborted) = lab.get(|it| (it.round.fault, it.challenge.input.aborted));
    let partitions = lab.state().challenge.input.partitions as usize;
    // The special records stand in the middle of each partition, so a program that reaches the end has seen them.
    let first = (lab.state().rng.u64(number as u64 / 3..=number as u64 / 2) as usize).next_multiple_of(partitions);
    let mut records = lab.state().generate(first, Role::Valid);
    if aborted > 0 {
        lab.write(&std::mem::take(&mut records)).await?;
        let aborted = lab.state().generate(aborted, Role::Aborted);
        lab.write_as(&aborted, Writing::Aborted).await?;
    }
    let mut special = Vec::new();
    if fault.is_some_and(Fault::has_poison) {
        special = lab.state().generate(POISON_KINDS, Role::Invalid);
    } else if fault == Some(Fault::DuplicateInput) {
        special = records[first - partitions..].to_vec();
        // An upstream application that sends an order again does so later, so the copy has another timestamp.
        lab.write(&std::mem::take(&mut records)).await?;
        lab.sleep(10).await;
    }
    records.extend(&special);
    records.extend(lab.state().generate(number - first, Role::Valid));
    lab.write(&records).await?;
    let mut state = lab.state();
    let names = state.names(&special);
    if fault == Some(Fault::DuplicateInput) {
        let text = format!("An upstream producer wrote {names} twice, at different offsets.");
        state.fault(Lane::Kafka, "Repeated input", text, special);
    } else if !special.is_empty() {
        state.fault(Lane::Kafka, "Malformed input", format!("The values of {names} are not valid JSON."), special);
    }
    Ok(())
}

impl Lab {
    /// Waits until `check` returns a value. Returns `None` if the program is broken, or has stopped making progress.
    pub(super) async fn expect<T>(&self, mut check: impl FnMut(&mut State) -> Option<T>) -> Option<T> {
        let result =
            self.wait_for(MAX_WAIT_MS, |state| check(state).map(Some).or_else(|| state.is_over().then_some(None)));
        let result = result.await;
        self.state().has_stalled |= result.is_none();
        result.flatten()
    }

    /// Like [`Self::expect`], for the trigger of a fault. If it does not come, `reason` explains why the round proves
    /// nothing.
    pub(super) async fn trigger<T>(&self, reason: &str, check: impl FnMut(&mut State) -> Option<T>) -> Option<T> {
        let found = self.expect(check).await;
        if found.is_none() {
            let mut state = self.state();
            state.unfired = Some(reason.into());
            state.endpoint.hold = None;
            state.release();
        }
        found
    }

    /// Waits until every record has arrived, and returns whether they all did.
    pub(super) async fn drain(&self) -> bool {
        self.expect(|state| state.missing().next().is_none().then_some(())).await.is_some()
    }

    /// Waits until every record has arrived or `is_decided`, and a little longer for duplicates.
    async fn finish(&self, mut is_decided: impl FnMut(&mut State) -> bool) -> Result<(), String> {
        self.expect(|state| (state.missing().next().is_none() || is_decided(state)).then_some(())).await;
        self.until(400, |state| state.programs.is_broken).await;
        Ok(())
    }

    /// Holds the POSTs of a record in the middle of its partition, and returns that record and the first of them.
    async fn hold_a_post(&self) -> Option<(usize, Post)> {
        let victim = self.state().pick_victim();
        self.hold_posts_of(victim).await.map(|post| (victim, post))
    }

    async fn hold_posts_of(&self, record: usize) -> Option<Post> {
        self.state().endpoint.hold = Some(Rc::new(move |post| post.records.contains(&record)));
        self.trigger("the program never posted the record that the fault waits for", |state| state.held_post()).await
    }

    /// Writes a few more records, so that a program which ended or stalled in the fault does not pass.
    async fn feed_more(&self) -> Result<(), String> {
        let partitions = self.state().challenge.input.partitions as usize;
        self.feed(partitions.max(3) * 4).await.map(drop)
    }
}

impl State {
    /// Logs an injected fault.
    pub(super) fn fault(&mut self, lane: Lane, label: &str, text: String, records: Vec<usize>) -> Option<usize> {
        let is_cause = |event: &Event| records.first().is_some_and(|record| event.records.contains(record));
        let cause = self.latest(is_cause);
        self.log(Event { records, cause, ..Event::new(EventKind::Fault, lane, label, text) })
    }

    /// Whether waiting longer cannot change the verdict.
    fn is_over(&mut self) -> bool {
        if self.programs.is_broken || self.has_stalled {
            return true;
        }
        if self.programs.runs.iter().any(|run| !run.has_connected && run.exit.is_none()) {
            return false;
        }
        let is_posting = self.endpoint.pending.iter().any(|post| !self.is_held(post));
        let are_skipped = self.missing().next().is_some() && self.missing().all(|record| self.is_skipped(record));
        if are_skipped && !is_posting && self.is_past(self.progress_at + SKIPPED_MS) {
            return true;
        }
        self.has_stalled = self.is_past(self.progress_at + STALL_MS);
        self.has_stalled
    }

    pub(super) fn is_committed(&self, record: usize) -> bool {
        let Some(at) = self.records[record].places.last() else { return false };
        let partition = at.partition();
        self.observed.committed.iter().any(|((_, it), next)| *it == partition && *next > at.offset)
    }

    /// Whether the program will not process a record any more: it has committed past it, or its latest run began to read
    /// after it. A later jump proves nothing, because a consumer that was paused still has the record in memory.
    pub(super) fn is_skipped(&self, record: usize) -> bool {
        let Some(at) = self.records[record].places.last() else { return false };
        let position = self.programs.runs.iter().rev().find_map(|run| run.positions.get(&at.partition()));
        self.is_committed(record) || position.is_some_and(|position| position.lowest > at.offset)
    }

    /// Checks the round's time limit, if it has one. Only the time in POSTs counts, so a busy machine cannot exceed it.
    fn is_too_slow(&mut self) -> bool {
        let Some(limit) = self.round.within_ms.filter(|limit| self.endpoint.busy_ms > *limit) else { return false };
        let left = self.missing().count();
        let all = self.records.len();
        let time = tenths(limit);
        let posts = count(self.endpoint.most_pending, "POST");
        let summary = format!(
            "After {time}, {left} of {all} records were still waiting. The program made at most {posts} at a time."
        );
        let violation = self.about_run(ViolationKind::TooSlow, summary, self.programs.runs.len() - 1);
        self.violations.push(violation);
        self.programs.is_broken = true;
        true
    }

    /// Picks a record with others of its key behind it, in the middle of its partition.
    fn pick_victim(&mut self) -> usize {
        let number = self.records.len() as u64;
        self.rng.u64(number / 4..number / 2) as usize
    }
}
