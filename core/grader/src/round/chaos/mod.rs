//! `chaos`: seeded faults for an application without a contract. It reports only what the frames prove.

mod traffic;

use std::collections::BTreeMap;

use bytes::Bytes;
use lab_common::random;
use lab_protocol::wire::{api::ApiKey, batch::Record, error::ErrorCode};
use lab_runtime::view::Action;

pub(super) use self::traffic::Traffic;
use super::{
    call::{Call, Request},
    scripts::{
        STALL_MS,
        producers::{crash_leader, lose_response},
    },
    state::{Arrival, Role, State, count, excerpt, seconds},
    tasks::Lab,
};
use crate::{
    Challenge, Exit, Round,
    challenge::{Duplicates, InputSpec, OutputSpec},
    report::{Lane, Place},
};

const DEFAULT_PARTITIONS: i32 = 3;
const FEED_INTERVAL_MS: u64 = 250;
/// The number of inputs without output at which the feed slows down to its second interval.
const MAX_BACKLOG: usize = 30;
const TRICKLE_INTERVAL_MS: u64 = 3000;
/// How long a program that is making progress may take to catch up after the faults.
const CATCH_UP_MS: u64 = 120_000;
const DELAY_MS: u64 = 2000;
/// The most input records that are matched with output.
const MAX_INPUTS: usize = 20_000;

#[derive(Clone, Debug, Default)]
pub struct Chaos {
    pub duration_ms: u64,
    /// The topics to create, each with its number of partitions.
    pub topics: Vec<(String, Option<i32>)>,
    pub input: Option<String>,
    pub outputs: Vec<String>,
    pub identity: Identity,
    /// The value of the input records, in which `{id}` stands for the record's key.
    pub value: String,
    /// Whether the program writes its input itself.
    pub observes: bool,
    pub allows_duplicates: bool,
}

/// The part of an output record that identifies its input.
#[derive(Clone, Debug, Default)]
pub enum Identity {
    #[default]
    Key,
    Header(String),
}

impl Identity {
    pub(super) fn of(&self, record: &Record) -> Option<Bytes> {
        match self {
            Self::Key => record.key.clone(),
            Self::Header(name) => record.headers.iter().rfind(|header| header.key == *name)?.value.clone(),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fault {
    LostResponse,
    LeaderCrash,
    Error,
    Delay,
    /// Kills the program just before its output, or just before its offset commit.
    CrashBeforeOutput,
    CrashBeforeCommit,
}

impl Fault {
    fn is_triggered_by(self, state: &State, request: &Request, outputs: &[String]) -> bool {
        let is_produce = request.acks().is_some();
        let is_commit = matches!(request.call, Call::Commit { .. });
        match self {
            Self::LostResponse | Self::LeaderCrash => is_produce,
            Self::Error | Self::Delay => is_produce || is_commit,
            Self::CrashBeforeOutput => outputs.iter().any(|topic| request.writes_to(topic)),
            // Without new output, a crash would repeat nothing.
            Self::CrashBeforeCommit => {
                is_commit && state.succeeded_at(ApiKey::Produce) > state.succeeded_at(request.head.api_key)
            }
        }
    }
}

impl Chaos {
    pub(super) fn as_challenge(&self) -> (Challenge, Round) {
        let duplicates = if self.allows_duplicates { Duplicates::Allowed } else { Duplicates::Never };
        let challenge = Challenge {
            brokers: Some(3),
            input: InputSpec { topic: self.input.clone().unwrap_or_default(), ..InputSpec::default() },
            output: OutputSpec { duplicates, ..OutputSpec::default() },
            ..Challenge::default()
        };
        (challenge, Round { name: "chaos".into(), title: "Survives seeded faults".into(), ..Round::default() })
    }

    fn feeds(&self) -> bool {
        self.input.is_some() && !self.observes
    }

    /// Returns each kind of fault once. Those that find the most come first, because a program may exit soon.
    fn faults(&self, rng: &mut fastrand::Rng) -> Vec<Fault> {
        let crashes = [Fault::CrashBeforeOutput, Fault::CrashBeforeCommit].into_iter().filter(|_| self.feeds());
        let mut groups =
            [vec![Fault::LostResponse, Fault::LeaderCrash], crashes.collect(), vec![Fault::Error, Fault::Delay]];
        for group in &mut groups {
            random::shuffle(rng, group);
        }
        groups.concat()
    }
}

pub(super) async fn run(lab: Lab, chaos: Chaos) -> Result<(), String> {
    lab.state().traffic = Some(Traffic::new(chaos.identity.clone()));
    lab.state().programs.may_finish = true;
    lab.prepare().await?;
    let named = chaos.input.iter().chain(&chaos.outputs).map(|topic| (topic.clone(), None));
    for (topic, partitions) in chaos.topics.iter().cloned().chain(named) {
        lab.create_topic(&topic, partitions.unwrap_or(DEFAULT_PARTITIONS), &BTreeMap::new()).await?;
    }
    if chaos.feeds() {
        feed(&lab, &chaos).await?;
    }
    lab.start(1, Bytes::new());
    lab.wait(|state| (state.programs.runs[0].has_connected || state.has_ended()).then_some(())).await;
    lab.state().traffic().is_feeding = chaos.feeds();
    lab.spawn(follow(lab.clone(), chaos.clone()));
    let fired = inject(&lab, &chaos).await?;
    lab.state().traffic().is_feeding = false;
    settle(&lab).await?;
    let mut state = lab.state();
    state.unfired = (fired == 0).then(|| "the program neither produced nor committed an offset".into());
    state.judge_traffic(&chaos);
    Ok(())
}

async fn feed(lab: &Lab, chaos: &Chaos) -> Result<(), String> {
    let mut records = Vec::new();
    for _ in 0..3 {
        let mut state = lab.state();
        let id = format!("chaos-{}", state.records.len() + 1);
        let value = chaos.value.replace("{id}", &id);
        let record = state.add_input(id.clone(), id.into(), Some(value.into()));
        records.push(record);
    }
    lab.write(&records).await
}

/// Feeds the input while faults are injected, and keeps reading the topics that the program uses.
async fn follow(lab: Lab, chaos: Chaos) {
    let mut fed_at = 0;
    loop {
        lab.sleep(FEED_INTERVAL_MS).await;
        let feeds = lab.state().needs_input(fed_at);
        let fed = if feeds { feed(&lab, &chaos).await } else { Ok(()) };
        let was_read = read(&lab, &chaos).await;
        let result = fed.and(was_read);
        let now = lab.now();
        if feeds {
            fed_at = now;
        }
        lab.state().traffic().read = Some(result.clone().map(|()| now));
        if result.is_err() {
            return;
        }
    }
}

async fn read(lab: &Lab, chaos: &Chaos) -> Result<(), String> {
    let mut topics: Vec<String> =
        lab.state().traffic.iter().flat_map(Traffic::topics).chain(chaos.outputs.clone()).collect();
    topics.retain(|topic| Some(topic) != chaos.input.as_ref());
    let written = lab.read(&topics).await?;
    // The input is read last, so that it has the source of every output.
    for (at, record) in lab.read(chaos.input.as_slice()).await? {
        let mut state = lab.state();
        let id = chaos.identity.of(&record).filter(|_| chaos.observes && state.records.len() < MAX_INPUTS);
        if let Some(id) = id {
            let index =
                state.add_input(format!("{:?} (offset {} of {})", excerpt(&id), at.offset, at.name()), id, None);
            state.place(index, at);
        }
    }
    for (at, record) in written.into_iter().filter(|(at, _)| chaos.outputs.contains(&at.topic)) {
        lab.state().match_output(at, chaos.identity.of(&record));
    }
    Ok(())
}

/// Injects faults, each when a request triggers it, and returns their number. The time that the program takes to start
/// does not count towards the duration.
async fn inject(lab: &Lab, chaos: &Chaos) -> Result<usize, String> {
    let mut end = lab.now() + chaos.duration_ms;
    let mut pending = Vec::new();
    let mut fired = 0;
    let mut recoveries = Vec::new();
    while lab.now() < end && !lab.state().has_ended() {
        let outputs = chaos.outputs.clone();
        let armed = pending.clone();
        let find = move |state: &State, request: &Request| {
            armed.iter().position(|it: &Fault| it.is_triggered_by(state, request, &outputs))
        };
        let selects = find.clone();
        lab.state().hold(move |state, request| selects(state, request).is_some());
        let limit = if pending.is_empty() { 0 } else { (end - lab.now()).min(8000) };
        let found = lab.wait_for(limit, |state| state.held().map(Some).or(state.has_ended().then_some(None))).await;
        let Some((index, request)) = found.flatten().and_then(|it| Some((find(&lab.state(), &it)?, it))) else {
            lab.state().release();
            // The program does not send what the remaining faults need.
            pending = chaos.faults(&mut lab.state().rng);
            continue;
        };
        let fault = pending.remove(index);
        let began = lab.now();
        if fired == 0 {
            end = began + chaos.duration_ms;
        }
        let label = perform(lab, fault, &request, &chaos.outputs).await?;
        lab.state().release();
        let Some(label) = label else { continue };
        let over = lab.now();
        let pause_ms = lab.state().rng.u64(300..1200);
        let has_recovered = |state: &mut State| state.succeeded_at(request.head.api_key) >= over.max(began + 1);
        let is_restarting = matches!(fault, Fault::CrashBeforeOutput | Fault::CrashBeforeCommit);
        let limit = if is_restarting { STALL_MS } else { end.saturating_sub(over).clamp(1, 10_000) };
        lab.until(limit, |state| state.has_ended() || has_recovered(state)).await;
        if has_recovered(&mut lab.state()) {
            recoveries.push((lab.now() - began, label));
        }
        if is_restarting {
            end += (lab.now() - over).min(chaos.duration_ms / 4);
        }
        fired += 1;
        lab.until(pause_ms, |state| state.has_ended()).await;
    }
    let mut state = lab.state();
    state.release();
    let exits = state
        .programs
        .runs
        .iter()
        .filter(|run| !run.is_killed && run.exit.is_some_and(|it| it != Exit::Status(0)))
        .count();
    if exits > 0 {
        state.notes.push(format!("The program failed {}, and was restarted.", count(exits, "time")));
    }
    state.notes.push(format!("{} fired.", count(fired, "fault")));
    if let Some((ms, label)) = recoveries.iter().max() {
        let seen = count(recoveries.len(), "fault");
        state.notes.push(format!(
            "The program was seen to recover from {seen}, at the latest {} after {label}.",
            seconds(*ms)
        ));
    }
    Ok(fired)
}

/// Injects `fault` into a held request, and returns its name for a sentence, or `None` if it had no effect.
async fn perform(
    lab: &Lab,
    fault: Fault,
    request: &Request,
    outputs: &[String],
) -> Result<Option<&'static str>, String> {
    let log = |label: &str, what: String| {
        let mut state = lab.state();
        let text = format!("A request ({}) {what}.", request.api());
        let records = state.records_in(request.writes());
        state.fault(Lane::Kafka, label, text, records)
    };
    Ok(Some(match fault {
        Fault::LostResponse => return Ok(lose_response(lab, request).await.then_some("a lost response")),
        Fault::LeaderCrash => {
            if let Some(node) = crash_leader(lab, request).await? {
                lab.act(Action::Start { node }).await?;
                lab.retry("wait for the replicas", async || is_in_sync(lab).await).await?;
            }
            "a leader crash"
        }
        Fault::Error => {
            let error =
                if request.acks().is_some() { ErrorCode::NotLeaderOrFollower } else { ErrorCode::NotCoordinator };
            log("Retriable error", format!("was failed with {}", error.name()));
            lab.state().reject(request.conn, error);
            "a retriable error"
        }
        Fault::Delay => {
            log("Delay", format!("was delayed by {}", seconds(DELAY_MS)));
            lab.sleep(DELAY_MS).await;
            "a delay"
        }
        Fault::CrashBeforeOutput | Fault::CrashBeforeCommit => {
            let event = log("Request dropped", "was held, and never arrived".into());
            if fault == Fault::CrashBeforeOutput {
                // A commit that does not wait for the output has time to pass it.
                let outputs = outputs.to_vec();
                lab.state().release();
                lab.state().hold(move |_, request| outputs.iter().any(|topic| request.writes_to(topic)));
                lab.sleep(DELAY_MS).await;
            }
            lab.kill(request.run, event).await;
            lab.restart(request.run);
            "a crash of the program"
        }
    }))
}

async fn is_in_sync(lab: &Lab) -> Result<(), String> {
    let partitions = lab.metadata().await?.topics.into_iter().flat_map(|topic| topic.partitions);
    let behind = partitions.filter(|it| it.isr_nodes.len() < it.replica_nodes.len()).count();
    if behind == 0 { Ok(()) } else { Err(format!("{} under-replicated", count(behind, "partition"))) }
}

/// Lets the program catch up without faults, stops it, and reads the topics to their ends.
async fn settle(lab: &Lab) -> Result<(), String> {
    let read_all = async || {
        let began = lab.now() + 2 * FEED_INTERVAL_MS;
        lab.wait(|state| state.traffic().read.clone().filter(|read| !read.as_ref().is_ok_and(|at| *at <= began))).await
    };
    read_all().await?;
    lab.state().progress_at = lab.now();
    lab.state().exclude_before_start();
    let (ends, inputs) = lab.get(|it| (it.log_ends(), it.records.len()));
    // A commit past an input proves nothing yet, because the record may be in a retry topic or a repartition topic.
    let is_decided = |state: &mut State| {
        let is_starting = state.programs.runs.last().is_some_and(|run| !run.has_connected);
        let is_complete = state.missing().all(|record| record >= inputs);
        state.has_stalled = !is_complete && !is_starting && state.is_past(state.progress_at + STALL_MS);
        is_complete || state.has_stalled || state.has_ended()
    };
    lab.until(CATCH_UP_MS, is_decided).await;
    let has_finished = lab.state().has_ended();
    let is_caught_up = |state: &mut State| {
        let fetched_at = state.traffic.as_ref().map_or(0, |traffic| traffic.fetched_at);
        state.has_ended()
            || state.lagging(&ends).is_none()
            || state.is_past(fetched_at.max(state.progress_at) + STALL_MS)
    };
    if lab.until(3 * STALL_MS, is_caught_up).await {
        lab.state().judge_lag(&ends);
    }
    lab.state().judge_transactions();
    let (run, has_ended) = lab.get(|it| (it.programs.runs.len() - 1, it.has_ended()));
    if !has_ended {
        // Output that is still on its way must not count as missing.
        lab.terminate(run).await;
    }
    lab.kill(run, None).await;
    read_all().await?;
    lab.state().exclude_unfinished(inputs, has_finished);
    let topics = lab.retry("list the topics", async || lab.metadata().await).await?.topics;
    let exists = |name: &String| topics.iter().any(|topic| topic.name.as_ref() == Some(name));
    let mut state = lab.state();
    let logs_before = state.logs.len();
    state.logs.retain(|(topic, _), _| exists(topic));
    if state.logs.len() < logs_before {
        state.notes.push("Not judged: the records of topics that the program deleted.".into());
    }
    Ok(())
}

impl State {
    fn traffic(&mut self) -> &mut Traffic {
        self.traffic.as_mut().expect("chaos keeps the traffic")
    }

    fn succeeded_at(&self, api: ApiKey) -> u64 {
        self.observed.succeeded_at.get(&api).copied().unwrap_or_default()
    }

    /// Whether to feed the program now. One that is behind gets only a trickle.
    fn needs_input(&mut self, fed_at: u64) -> bool {
        let backlog = self.records.iter().rev().take(2 * MAX_BACKLOG).filter(|record| record.arrivals == 0).count();
        let has_capacity = backlog < MAX_BACKLOG || self.now > fed_at + TRICKLE_INTERVAL_MS;
        self.traffic().is_feeding && has_capacity && !self.has_ended() && self.records.len() < MAX_INPUTS
    }

    /// Stops expecting the inputs that precede the program's first fetch, as with `auto.offset.reset=latest`.
    fn exclude_before_start(&mut self) {
        let start =
            |at: &Place| self.programs.runs.iter().find_map(|run| Some(run.positions.get(&at.partition())?.lowest));
        let is_before =
            |record: &usize| self.records[*record].places.iter().any(|at| start(at).is_some_and(|it| it > at.offset));
        let early: Vec<usize> = self.missing().filter(is_before).collect();
        early.iter().for_each(|record| self.records[*record].role = Role::Unjudged);
        if !early.is_empty() {
            self.notes.push(format!(
                "Not judged: {} before the offset at which the program began.",
                count(early.len(), "input record")
            ));
        }
    }

    /// Stops expecting the inputs that the program may still have been working on. `inputs` is the number that it had
    /// when the faults stopped, and `has_finished` says that it exited by itself.
    fn exclude_unfinished(&mut self, inputs: usize, has_finished: bool) {
        let is_judged =
            |record: usize| (self.has_stalled && record < inputs) || (has_finished && self.is_skipped(record));
        let unfinished: Vec<usize> = self.missing().filter(|record| !is_judged(*record)).collect();
        unfinished.iter().for_each(|record| self.records[*record].role = Role::Unjudged);
        if !unfinished.is_empty() {
            self.notes.push(format!(
                "Not judged: {} that the program had not finished.",
                count(unfinished.len(), "input record")
            ));
        }
    }

    /// Whether the program has finished, or does not work.
    fn has_ended(&self) -> bool {
        self.programs.is_broken || self.programs.runs.last().is_some_and(|run| run.exit == Some(Exit::Status(0)))
    }

    fn add_input(&mut self, name: String, id: Bytes, value: Option<Bytes>) -> usize {
        let index = self.add_record(name, id.clone(), value, Role::Valid);
        if let Some(traffic) = &mut self.traffic {
            traffic.inputs.entry(id).or_default().push(index);
        }
        index
    }

    /// Matches an output with the oldest input of its identity that has none yet, or else with the latest.
    fn match_output(&mut self, at: Place, id: Option<Bytes>) {
        let Some(traffic) = &mut self.traffic else { return };
        let Some(inputs) = id.and_then(|id| traffic.inputs.get(&id)) else {
            traffic.unmatched += 1;
            return;
        };
        let first_missing = inputs.partition_point(|it| self.records[*it].arrivals > 0);
        let record = inputs[first_missing.min(inputs.len() - 1)];
        if self.records.len() < MAX_INPUTS || self.records[record].arrivals == 0 {
            self.arrive(Arrival {
                record,
                event: self.append_of(&at),
                at: Some(at),
                wrong_key: None,
                wrong_value: None,
            });
        }
    }
}
