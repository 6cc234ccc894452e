//! The faults of `chaos`: the triggers and the effect of each.

use std::rc::Rc;

use lab_common::{sorted::SortedSet, text::tenths};
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::view::Action;
use strum::{EnumString, IntoStaticStr, VariantArray};

use super::{Chaos, Sink, feed};
use crate::{
    Signal,
    report::Lane,
    round::{
        call::{Call, Request},
        endpoint::Post,
        scripts::{
            failures::outage,
            producers::{crash_leader, lose_response},
        },
        state::{State, count},
        tasks::Lab,
    },
};

const DELAY_MS: u64 = 2000;
/// How long an output is held before a kill. It outlasts `auto.commit.interval.ms`, whose default is 5 s.
pub(super) const HOLD_MS: u64 = 7000;
const OUTAGE_MS: u64 = 3000;
/// How long the other instances get to take over from a paused one, and how long it then gets to do harm.
const TAKEOVER_MS: u64 = 12_000;
const ZOMBIE_MS: u64 = 3000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, EnumString, IntoStaticStr, VariantArray)]
#[strum(serialize_all = "kebab-case")]
pub enum ChaosFault {
    LostResponse,
    LeaderCrash,
    RetriableError,
    Delay,
    FailedSend,
    FailedPost,
    FailedTransaction,
    CrashBeforeOutput,
    CrashBeforeCommit,
    CrashAfterCommit,
    Restart,
    Pause,
    NewPartitions,
}

/// The kind of request or POST that triggers a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Trigger {
    Produce,
    ProduceOrCommit,
    /// A Produce request to an output topic.
    Output,
    Post,
    /// A commit of a new offset.
    Commit,
    CommitInTransaction,
    /// The fault fires once the program is at work.
    Nothing,
}

/// The held request or POST that triggered a fault.
pub(super) enum Held {
    Request(Box<Request>),
    Post(Post),
    Nothing,
}

impl ChaosFault {
    pub const ALL: &[Self] = Self::VARIANTS;

    pub fn name(self) -> &'static str {
        self.into()
    }

    /// Returns the option without which this fault cannot fire, if `chaos` lacks it.
    pub fn lacks(self, chaos: &Chaos) -> Option<&'static str> {
        match self {
            Self::LostResponse | Self::LeaderCrash | Self::RetriableError | Self::Delay => None,
            _ if !chaos.feeds() => Some("--input without --observe"),
            Self::FailedSend if chaos.outputs.is_empty() => Some("--output"),
            Self::Pause if chaos.instances < 2 => Some("--instances 2 or more"),
            _ => None,
        }
    }

    /// Returns the triggers in order of preference. The first that the program sends is used.
    pub(super) fn triggers(self) -> &'static [Trigger] {
        match self {
            Self::LostResponse => &[Trigger::Produce],
            Self::LeaderCrash => &[Trigger::Produce, Trigger::Commit],
            Self::RetriableError | Self::Delay => &[Trigger::ProduceOrCommit],
            Self::FailedSend => &[Trigger::Output],
            Self::FailedPost => &[Trigger::Post],
            Self::FailedTransaction => &[Trigger::CommitInTransaction],
            Self::CrashBeforeOutput => &[Trigger::Post, Trigger::Output],
            Self::CrashBeforeCommit | Self::CrashAfterCommit => &[Trigger::Commit],
            Self::Restart => &[Trigger::Post, Trigger::Output, Trigger::Nothing],
            Self::Pause => &[Trigger::Post, Trigger::Output, Trigger::Commit],
            Self::NewPartitions => &[Trigger::Nothing],
        }
    }
}

impl Trigger {
    /// Returns a noun phrase that completes "the lab saw no".
    pub(super) fn describe(self) -> &'static str {
        match self {
            Self::Produce => "Produce request",
            Self::ProduceOrCommit => "Produce request or offset commit",
            Self::Output => "write to an --output topic",
            Self::Post => "POST of an input",
            Self::Commit => "offset commit past an input",
            Self::CommitInTransaction => "offset commit in a transaction",
            Self::Nothing => "running instance",
        }
    }

    pub(super) fn selects(self, state: &State, request: &Request, outputs: &[String]) -> bool {
        let is_produce = request.acks().is_some();
        match self {
            Self::Produce => is_produce,
            Self::ProduceOrCommit => is_produce || matches!(request.call, Call::Commit { .. }),
            Self::Output => {
                let mut writes = request.writes().iter().filter(|write| outputs.contains(&write.partition.0));
                writes.any(|write| {
                    !state.are_delivered(
                        &Sink::Topic(write.partition.0.clone()),
                        &state.records_in(std::slice::from_ref(write)),
                    )
                })
            }
            Self::Commit => !state.records_passed_by(request).is_empty(),
            Self::CommitInTransaction => request.commits_in_transaction(),
            Self::Post | Self::Nothing => false,
        }
    }
}

impl Held {
    /// Returns the inputs that the fault hits.
    pub(super) fn records(&self, state: &State) -> Vec<usize> {
        match self {
            Self::Request(request) if request.acks().is_some() => state.records_in(request.writes()),
            Self::Request(request) => state.records_passed_by(request),
            Self::Post(post) => post.records.clone(),
            Self::Nothing => Vec::new(),
        }
    }

    fn run(&self, state: &State) -> usize {
        match self {
            Self::Request(request) => request.run,
            Self::Post(post) => post.run,
            // A signal to an instance that has finished would test nothing.
            Self::Nothing => {
                let rank = |run: &usize| (state.has_exited(*run), state.programs.runs[*run].instance);
                state.programs.current().into_iter().min_by_key(rank).expect("an instance was started")
            }
        }
    }

    /// Logs the fault with a sentence about what is held, which ends with `what`.
    fn log(&self, state: &mut State, label: &str, what: &str) -> Option<usize> {
        let records = self.records(state);
        let about = if records.is_empty() { String::new() } else { format!(" for {}", state.names(&records)) };
        let (lane, subject) = match self {
            Self::Request(request) => (Lane::Kafka, format!("The {} request{about}", request.api())),
            Self::Post(_) => (Lane::Endpoint, format!("The POST{about}")),
            Self::Nothing => return None,
        };
        state.fault(lane, label, format!("{subject} {what}."), records)
    }

    /// Lets everything else go on, so that other threads of the program can overtake what is held.
    fn hold_alone(&self, state: &mut State) {
        match self {
            Self::Request(request) => state.release_others(request.conn),
            Self::Post(Post { id, .. }) => {
                let id = *id;
                state.endpoint.hold = Some(Rc::new(move |post| post.id == id));
            }
            Self::Nothing => {}
        }
    }
}

impl State {
    /// Whether each of `records`, of which there is at least one, is already in `sink`. After a restart, a program outputs
    /// such records again, and a fault that hit them could not cause a loss.
    fn are_delivered(&self, sink: &Sink, records: &[usize]) -> bool {
        !records.is_empty() && records.iter().all(|record| self.frames().sinks.has(sink, *record))
    }

    /// Holds each POST of an input that the endpoint does not have yet.
    pub(super) fn hold_new_posts(&mut self) {
        let delivered: SortedSet<usize> =
            (0..self.records.len()).filter(|it| self.are_delivered(&Sink::Endpoint, &[*it])).collect();
        self.endpoint.hold = Some(Rc::new(move |post| post.records.iter().any(|it| !delivered.contains(it))));
    }

    pub(super) fn release_all(&mut self) {
        self.release();
        self.endpoint.hold = None;
    }
}

/// Injects `fault` into what is held, and returns whether it had an effect.
pub(super) async fn perform(lab: &Lab, chaos: &Chaos, fault: ChaosFault, held: &Held) -> Result<bool, String> {
    let run = held.run(&lab.state());
    match (fault, held) {
        (ChaosFault::LostResponse, Held::Request(request)) => return Ok(lose_response(lab, request).await),
        (ChaosFault::LeaderCrash, Held::Request(request)) => {
            let Some(node) = crash_leader(lab, request).await? else { return Ok(false) };
            lab.act(Action::Start { node }).await?;
            lab.retry("wait for the replicas", async || is_in_sync(lab).await).await?;
        }
        (ChaosFault::RetriableError, Held::Request(request)) => {
            let error =
                if request.acks().is_some() { ErrorCode::NotLeaderOrFollower } else { ErrorCode::NotCoordinator };
            held.log(&mut lab.state(), "Retriable error", &format!("was failed with {}", error.name()));
            lab.state().reject(request.conn, error);
        }
        (ChaosFault::Delay, _) => {
            held.log(&mut lab.state(), "Delay", &format!("was delayed by {}", tenths(DELAY_MS)));
            lab.sleep(DELAY_MS).await;
        }
        (ChaosFault::FailedSend, Held::Request(request)) => lab.state().fail_send(request),
        (ChaosFault::FailedTransaction, Held::Request(request)) => lab.state().fail_transaction(request),
        (ChaosFault::FailedPost, Held::Post(post)) => {
            let victim = post.records[0];
            lab.state().endpoint.hold = Some(Rc::new(move |post| post.records.contains(&victim)));
            outage(lab, post.clone(), OUTAGE_MS).await;
        }
        (ChaosFault::CrashBeforeOutput, _) => {
            let event = held.log(&mut lab.state(), "Output held", "was held, and never arrived");
            held.hold_alone(&mut lab.state());
            // A commit that does not wait for the output has time to pass it.
            let records = held.records(&lab.state());
            lab.until(HOLD_MS, |state| state.has_exited(run) || records.iter().any(|it| state.is_committed(*it))).await;
            crash(lab, run, event).await;
        }
        (ChaosFault::CrashBeforeCommit, _) => {
            let event = held.log(&mut lab.state(), "Commit dropped", "was held, and never arrived");
            crash(lab, run, event).await;
        }
        (ChaosFault::CrashAfterCommit, Held::Request(request)) => {
            let event = held.log(&mut lab.state(), "Response lost", "arrived, but the program never got its response");
            lab.state().forward(request.conn, false);
            crash(lab, run, event).await;
        }
        (ChaosFault::Restart, _) => restart(lab, run, held).await,
        (ChaosFault::Pause, _) => pause(lab, run, held).await,
        (ChaosFault::NewPartitions, _) => add_partitions(lab, chaos).await?,
        _ => unreachable!("a fault gets only what its triggers select"),
    }
    Ok(true)
}

async fn crash(lab: &Lab, run: usize, fault: Option<usize>) {
    // The signal drops the run's requests, so those of other instances can go on while it dies.
    lab.state().kill(run, fault);
    lab.state().release_all();
    lab.kill(run, fault).await;
    lab.restart(run);
}

/// Sends SIGTERM while an output is slow, and starts the instance again, as a deployment does.
async fn restart(lab: &Lab, run: usize, held: &Held) {
    held.log(&mut lab.state(), "Slow output", "was still in progress at the signal");
    held.hold_alone(&mut lab.state());
    let slow = lab.clone();
    lab.spawn(async move {
        slow.until(DELAY_MS / 2, |state| state.has_exited(run)).await;
        slow.state().release_all();
    });
    lab.terminate(run).await;
    lab.kill(run, None).await;
    lab.restart(run);
}

/// Pauses an instance with work in progress until the others have taken that work over, and resumes it.
async fn pause(lab: &Lab, run: usize, held: &Held) {
    let records = held.records(&lab.state());
    let fault = held.log(&mut lab.state(), "Output delayed", "arrived only after the instance had been replaced");
    lab.state().release_all();
    lab.state().hold(move |_, request| request.run == run);
    lab.state().endpoint.hold = Some(Rc::new(move |post| post.run == run));
    let paused = lab.state().signal(run, Signal::Pause, fault);
    lab.expire_session(run).await;
    let is_taken_over = |state: &mut State| records.iter().all(|record| state.is_committed(*record));
    // Offsets that are pending in its transaction block the others until that transaction times out.
    if !lab.until(TAKEOVER_MS, is_taken_over).await {
        lab.expire_transactions(run).await;
        lab.until(TAKEOVER_MS, is_taken_over).await;
    }
    let resumed = lab.state().signal(run, Signal::Resume, paused);
    lab.state().note(resumed, "It still had records in memory, and did not know that it had been replaced.");
    lab.state().programs.runs[run].restarts = true;
    lab.state().release_all();
    lab.until(ZOMBIE_MS, |state| state.has_exited(run)).await;
}

/// Stops every instance, adds a partition and writes to it, and starts them again. A running consumer would learn of the
/// partition only after `metadata.max.age.ms`.
async fn add_partitions(lab: &Lab, chaos: &Chaos) -> Result<(), String> {
    let runs = lab.stop_all().await;
    let input = lab.state().challenge.input.topic.clone();
    // An application may write each output to the partition with its input's number.
    for output in &chaos.outputs {
        lab.add_partitions(output, 1).await?;
    }
    let before = lab.get(|it| it.logs.keys().filter(|(topic, _)| *topic == input).count()) as i32;
    lab.state().traffic().first_new_partition.get_or_insert(before);
    let added = lab.add_partitions(&input, 1).await? - 1;
    let mut records = Vec::new();
    while records.is_empty() {
        records = feed(lab, chaos).await?;
        records.retain(|record| lab.state().records[*record].places.iter().any(|at| at.partition == added));
    }
    let text = format!("While the program was down, {input} got the new partition {added}.");
    let fault = lab.state().fault(Lane::Kafka, "Partition added", text, records);
    lab.state().note(fault, "The group had no committed offset for it.");
    runs.into_iter().for_each(|run| lab.restart(run));
    Ok(())
}

async fn is_in_sync(lab: &Lab) -> Result<(), String> {
    let partitions = lab.metadata().await?.topics.into_iter().flat_map(|topic| topic.partitions);
    let behind = partitions.filter(|it| it.isr_nodes.len() < it.replica_nodes.len()).count();
    if behind == 0 { Ok(()) } else { Err(format!("{} under-replicated", count(behind, "partition"))) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        Exit,
        round::chaos::tests::{fed, started},
    };

    #[test]
    fn a_restart_hits_the_first_instance_that_is_still_running() {
        let lab = started(&fed(), 3, 0);
        assert_eq!(Held::Nothing.run(&lab.state()), 0);
        lab.state().receive_exit(0, Exit::Status(0));
        assert_eq!(Held::Nothing.run(&lab.state()), 1);
    }
}
