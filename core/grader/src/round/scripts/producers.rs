//! Rounds in which the program writes its standard input to a topic.

use lab_common::{id::NodeId, sorted::SortedSet, text::tenths};
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::view::Action;

use super::STALL_MS;
use crate::{
    Exit,
    challenge::{Endpoint, Fault},
    report::{Event, EventKind, Lane, Place},
    round::{
        call::Request,
        state::{Role, State},
        tasks::Lab,
        violation::ViolationKind,
    },
};

const NO_PRODUCE: &str = "the program sent no Produce request";
/// How long followers may take to catch up with a new partition.
const REPLICATION_MS: u64 = 3000;

pub(super) async fn run(lab: &Lab, number: usize) -> Result<(), String> {
    let (fault, topic) = lab.get(|it| (it.round.fault, it.challenge.input.topic.clone()));
    lab.state().generate(number, Role::Valid);
    if fault == Some(Fault::TooLarge) {
        lab.state().enlarge_one();
    } else if fault.is_some() {
        lab.state().hold(move |_, request| request.writes_to(&topic));
    }
    let stdin = lab.state().as_lines();
    let run = lab.start(1, stdin);
    match fault {
        Some(Fault::SlowBroker) => slow_broker(lab, run).await,
        Some(Fault::LeaderCrash) => {
            if let Some(request) = first_produce(lab, run).await {
                crash_leader(lab, &request).await?;
            }
        }
        Some(Fault::LostResponse) => {
            while let Some(request) = first_produce(lab, run).await {
                let is_appended = lose_response(lab, &request).await;
                if is_appended {
                    break;
                }
            }
            lab.state().release();
        }
        Some(Fault::NotAuthorized) => lab.spawn(deny(lab.clone())),
        _ => {}
    }
    lab.state().progress_at = lab.now();
    let exit = lab.expect(|state| state.exit_of_producer(run)).await;
    // The broker may still be appending what was sent with acks=0, or without waiting for the response.
    lab.until(5000, |state| !state.is_writing(run)).await;
    lab.sleep(300).await;
    lab.read_output().await?;
    // Without acks=all, an acknowledged record becomes visible only when the followers have fetched it.
    let end = lab.now() + REPLICATION_MS;
    while lab.now() < end && lab.get(State::is_replicating) {
        lab.sleep(100).await;
        lab.read_output().await?;
    }
    lab.state().judge_exit(run, exit);
    Ok(())
}

async fn first_produce(lab: &Lab, run: usize) -> Option<Request> {
    let found = lab.trigger(NO_PRODUCE, |state| state.held().map(Some).or(state.has_exited(run).then_some(None))).await;
    // What a program sent just before it exited may be seen after its exit.
    let request = match found? {
        None => lab.wait_for(200, |state| state.held()).await,
        request => request,
    };
    lab.state().unfired = request.is_none().then(|| NO_PRODUCE.into());
    request
}

async fn slow_broker(lab: &Lab, run: usize) {
    let Some(request) = first_produce(lab, run).await else { return };
    let hold_ms = lab.state().round.hold_ms;
    let records = lab.state().records_in(request.writes());
    let text = format!("The broker did not read the Produce requests for {}.", tenths(hold_ms));
    let fault = lab.state().fault(Lane::Kafka, "Slow broker", text, records);
    if lab.until(hold_ms, |state| state.has_exited(run)).await {
        lab.state().note(fault, "The program exited meanwhile, so the requests were never stored.");
        lab.state().drop_requests(run);
        // Requests of the program that are read later must be dropped too.
        lab.state().programs.runs[run].is_killed = true;
        return lab.sleep(200).await;
    }
    lab.state().release();
}

/// Appends a held batch, and closes its connection before the response. Returns whether the broker appended it.
pub(in crate::round) async fn lose_response(lab: &Lab, request: &Request) -> bool {
    lab.state().forward(request.conn, true);
    let is_appended =
        request.acks() == Some(0) || lab.wait_for(5000, |state| state.kept(request.conn)).await == Some(true);
    let mut state = lab.state();
    if !is_appended {
        state.deliver(request.conn);
        return false;
    }
    state.close(request.conn);
    let records = state.records_in(request.writes());
    let text = "The connection closed after the append, before the response.".into();
    let fault = state.fault(Lane::Kafka, "Response lost", text, records);
    state.note(fault, "The producer cannot know whether the batch was stored.");
    true
}

/// Cuts the followers off from the broker that got a held Produce request, lets it append, and kills it. Returns that
/// broker once the others have taken over its partitions.
pub(in crate::round) async fn crash_leader(lab: &Lab, request: &Request) -> Result<Option<NodeId>, String> {
    let Some(leader) = lab.state().broker_of(request.conn) else { return Ok(None) };
    let followers = lab.state().cluster.broker_ids().filter(|id| *id != leader);
    for follower in followers {
        lab.act(Action::Cut { a: leader, b: follower, one_way: false }).await?;
    }
    let records = lab.state().records_in(request.writes());
    let text = format!("The followers of broker {leader} stopped receiving its records.");
    let cut = lab.state().fault(Lane::Kafka, "Followers held back", text, Vec::new());
    lab.state().forward(request.conn, true);
    // With acks=all there is no response, because the leader waits for its followers.
    lab.wait_for(if request.acks() == Some(1) { 5000 } else { 300 }, |state| state.kept(request.conn)).await;
    lab.state().deliver(request.conn);
    lab.state().release();
    lab.sleep(200).await;
    lab.act(Action::Kill { node: leader }).await?;
    {
        let mut state = lab.state();
        let has_followers = state.cluster.replication_factor > 1;
        let effect = if has_followers { "a follower became the leader" } else { "its partitions had no other replica" };
        let fault =
            state.fault(Lane::Kafka, "Leader killed", format!("Broker {leader} was killed, and {effect}."), records);
        if has_followers {
            state.note(fault, "The new leader has only the records that it had replicated.");
        }
        if let Some(fault) = fault {
            state.events[fault].cause = cut;
        }
    }
    let is_fenced = async || {
        let is_listed = lab.metadata().await?.brokers.iter().any(|broker| broker.node_id == leader.0);
        if is_listed { Err(format!("broker {leader} is not fenced")) } else { Ok(()) }
    };
    lab.retry("wait for the failover", is_fenced).await?;
    lab.act(Action::Heal).await.map(|()| Some(leader))
}

async fn deny(lab: Lab) {
    lab.state().unfired = Some(NO_PRODUCE.into());
    loop {
        let request = lab.wait(|state| state.held()).await;
        let mut state = lab.state();
        if state.unfired.take().is_some() {
            state.fault(
                Lane::Kafka,
                "Not authorized",
                "The program's permission to write to the topic was removed.".into(),
                Vec::new(),
            );
        }
        state.reject(request.conn, ErrorCode::TopicAuthorizationFailed);
    }
}

impl State {
    /// Whether an append may lie beyond what the grader has read. With `acks=0`, its offset is unknown.
    fn is_replicating(&self) -> bool {
        let is_unread = |event: &Event| {
            let end = |at: &Place| self.logs.get(&at.partition()).map_or(0, |log| log.end);
            event.at.as_ref().is_some_and(|at| at.offset < 0 || at.offset + event.records.len() as i64 > end(at))
        };
        self.cluster.brokers > 1 && self.events.iter().filter(|it| it.kind == EventKind::Produced).any(is_unread)
    }

    /// Makes one value too large for the topic, even if it is compressed.
    fn enlarge_one(&mut self) {
        let victim = self.pick_victim();
        let limit = self.challenge.input.configs.get("max.message.bytes").and_then(|it| it.parse::<usize>().ok());
        let size = 2 * limit.expect("a challenge with this fault limits the size of a batch");
        let value: bytes::Bytes = (0..size).map(|_| self.rng.alphanumeric() as u8).collect();
        self.by_value.insert(value.clone(), victim);
        self.records[victim].value = Some(value);
        let text = format!("The value of {} has {} kB.", self.records[victim].name, size / 1000);
        self.fault(Lane::Kafka, "Record too large", text, vec![victim]);
    }

    /// Returns how the producer ended. Until then, each append of a record that it has not sent before is progress.
    fn exit_of_producer(&mut self, run: usize) -> Option<Exit> {
        let mut seen = SortedSet::new();
        let mut last_new_at = 0;
        for event in self.events.iter().filter(|event| event.kind == EventKind::Produced) {
            for record in &event.records {
                let is_new = seen.insert(*record);
                if is_new {
                    last_new_at = event.at_ms;
                }
            }
        }
        self.progress_at = self.progress_at.max(last_new_at);
        self.programs.runs[run].exit
    }

    fn judge_exit(&mut self, run: usize, exit: Option<Exit>) {
        let may_fail = self.challenge.output.endpoint == Some(Endpoint::Failures);
        let is_complete = self.missing().next().is_none();
        let (kind, summary) = match exit {
            _ if self.programs.is_broken => return,
            None => (
                ViolationKind::Stalled,
                format!("The program neither exited nor stored a record for {}.", tenths(STALL_MS)),
            ),
            Some(exit) if exit != Exit::Status(0) && !may_fail && is_complete => {
                (ViolationKind::ExitStatus, format!("Every record is stored, but the program {}.", exit.describe()))
            }
            Some(exit) if exit != Exit::Status(0) && !may_fail && self.round.fault == Some(Fault::TooLarge) => {
                let missing: Vec<usize> = self.missing().collect();
                missing.iter().for_each(|record| self.records[*record].role = Role::Unjudged);
                let names = self.names(&missing);
                self.proof = Some(format!("Kafka did not store {names}, and the program {}.", exit.describe()));
                return;
            }
            Some(_) => return,
        };
        let violation = self.about_run(kind, summary, run);
        self.violations.push(violation);
    }
}
