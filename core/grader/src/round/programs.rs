//! The program's orchestrator: starts, signals and restarts its instances, and notices a program that does not work.

use bytes::Bytes;
use lab_common::{sorted::SortedMap, text::tenths};

use super::{
    call::Member,
    observe::Position,
    printed::Printed,
    state::{Partition, State},
    tasks::Lab,
    violation::ViolationKind,
};
use crate::{
    Exit, Output, Signal,
    report::{Event, EventKind, Lane},
};

/// How long a program may be idle before it connects, and how long it may take in all on a busy machine.
const CONNECT_IDLE_MS: u64 = 10_000;
const CONNECT_MAX_MS: u64 = 180_000;
/// The number of exits in a row without a newly processed record that make a crash loop.
const MAX_IDLE_EXITS: u32 = 5;
const MAX_OUTPUT_BYTES: usize = 64 << 20;
/// How long a program has to exit after SIGTERM.
pub(super) const GRACE_MS: u64 = 10_000;

#[derive(Default)]
pub(super) struct Programs {
    pub runs: Vec<Run>,
    pub idle_exits: u32,
    /// Whether the round must end with the violation that it has, for example because the program does not work.
    pub is_broken: bool,
    /// Whether a program that exits with status 0 has finished, and is not restarted.
    pub may_finish: bool,
    pub printed: Printed,
}

/// One process of the program.
#[derive(Default)]
pub(super) struct Run {
    pub instance: u32,
    pub exit: Option<Exit>,
    pub has_connected: bool,
    pub busy_at: u64,
    pub is_killed: bool,
    /// Whether the grader has sent it SIGTERM.
    pub is_stopping: bool,
    /// Whether it is started again if it exits by itself.
    pub restarts: bool,
    pub members: Vec<Member>,
    /// The current assignment of each of its group members, by member ID.
    pub partitions: SortedMap<String, Vec<Partition>>,
    pub positions: SortedMap<Partition, Position>,
    /// The events of its start, of its latest assignment, and of its latest signal or its exit.
    pub started: Option<usize>,
    pub assigned: Option<usize>,
    pub ended: Option<usize>,
    printed: usize,
}

impl Programs {
    /// Returns the latest run of each instance.
    pub(super) fn current(&self) -> Vec<usize> {
        (0..self.runs.len()).filter(|run| self.run_of(self.runs[*run].instance) == *run).collect()
    }

    /// Returns the latest run of `instance`.
    pub(crate) fn run_of(&self, instance: u32) -> usize {
        self.runs.iter().rposition(|run| run.instance == instance).expect("the instance was started")
    }
}

impl Exit {
    pub(super) fn describe(self) -> String {
        match self {
            Self::Status(status) => format!("exited with status {status}"),
            Self::Signal(number) => format!("was ended by signal {number}"),
            Self::Hung => "was stopped in an endless loop".into(),
        }
    }
}

impl State {
    pub(super) fn lane(&self, run: usize) -> Lane {
        Lane::Instance(self.programs.runs[run].instance)
    }

    /// Returns the subject of a sentence about `run`, such as "Instance 1".
    pub(crate) fn instance(&self, run: usize) -> String {
        format!("Instance {}", self.programs.runs[run].instance)
    }

    pub(super) fn has_exited(&self, run: usize) -> bool {
        self.programs.runs[run].exit.is_some()
    }

    pub(crate) fn receive_output(&mut self, run: usize, text: &[u8]) {
        self.programs.printed.push(self.now, run, text);
        self.programs.runs[run].printed += text.len();
        if self.programs.runs[run].printed > MAX_OUTPUT_BYTES {
            let summary = format!("The program printed more than {} MiB, and was stopped.", MAX_OUTPUT_BYTES >> 20);
            self.break_round(ViolationKind::Flooded, summary, run);
        }
    }

    pub(crate) fn receive_exit(&mut self, run: usize, exit: Exit) {
        self.programs.runs[run].exit = Some(exit);
        self.drop_posts(run);
        if !self.programs.runs[run].is_killed {
            let lane = self.lane(run);
            let text = format!("{} {}.", self.instance(run), exit.describe());
            let is_cause =
                |it: &Event| it.to == Some(lane) && matches!(it.kind, EventKind::Rejected | EventKind::Fetched);
            let cause = self.programs.runs[run].ended.or(self.latest(is_cause));
            self.programs.runs[run].ended =
                self.log(Event { cause, ..Event::new(EventKind::Exited, lane, "Exited", text) });
        }
        if exit == Exit::Hung {
            self.break_round(
                ViolationKind::Stalled,
                "The program was stopped, because it ran an endless loop.".into(),
                run,
            );
        }
    }

    /// Ends the round with a violation, because the program does not work.
    fn break_round(&mut self, kind: ViolationKind, summary: String, run: usize) {
        if !self.programs.is_broken {
            self.programs.is_broken = true;
            let violation = self.about_run(kind, summary, run);
            self.violations.push(violation);
        }
    }

    /// Sends `signal` to a run, because of the event `cause`.
    pub(super) fn signal(&mut self, run: usize, signal: Signal, cause: Option<usize>) -> Option<usize> {
        let (kind, label, what) = match signal {
            Signal::Kill => (EventKind::Killed, "Killed (SIGKILL)", "was killed"),
            Signal::Terminate => (EventKind::Terminated, "SIGTERM", "was asked to stop with SIGTERM"),
            Signal::Pause => (EventKind::Paused, "Paused (SIGSTOP)", "was paused, as in a long garbage collection"),
            Signal::Resume => (EventKind::Resumed, "Resumed", "was resumed"),
        };
        self.outputs.push(Output::Signal { run, signal });
        let text = format!("{} {what}.", self.instance(run));
        let event = self.log(Event { cause, ..Event::new(kind, self.lane(run), label, text) });
        let known = &mut self.programs.runs[run];
        known.restarts = false;
        known.ended = event;
        known.is_killed |= signal == Signal::Kill;
        known.is_stopping |= signal == Signal::Terminate;
        if signal == Signal::Kill {
            self.drop_requests(run);
            self.drop_posts(run);
        }
        event
    }

    /// Kills a run unless it has exited or was killed, and drops what it has sent.
    pub(super) fn kill(&mut self, run: usize, cause: Option<usize>) {
        if !self.has_exited(run) && !self.programs.runs[run].is_killed {
            self.signal(run, Signal::Kill, cause);
        }
        self.drop_requests(run);
    }
}

impl Lab {
    /// Starts `instance`, and returns its run. Unless it reads its input from `stdin`, it is restarted when it exits.
    pub(super) fn start(&self, instance: u32, stdin: Bytes) -> usize {
        let mut state = self.state();
        let run = state.programs.runs.len();
        let now = state.now;
        let restarts = !state.challenge.stdin;
        let cause = state.programs.runs.iter().rfind(|run| run.instance == instance).map(|run| run.ended);
        let text = format!("Instance {instance} was {}.", if cause.is_some() { "restarted" } else { "started" });
        let event = Event::new(EventKind::Started, Lane::Instance(instance), "Started", text);
        let started = state.log(Event { cause: cause.flatten(), ..event });
        state.programs.runs.push(Run { instance, busy_at: now, restarts, started, ..Run::default() });
        state.outputs.push(Output::Start { run, instance, stdin });
        state.progress_at = now;
        self.spawn(self.clone().supervise(run));
        run
    }

    async fn supervise(self, run: usize) {
        let began = self.now();
        let is_alive = self.wait(|state| {
            let Run { has_connected, exit, busy_at, .. } = state.programs.runs[run];
            let limit = (busy_at + CONNECT_IDLE_MS).min(began + CONNECT_MAX_MS);
            (has_connected || exit.is_some()).then_some(true).or_else(|| state.is_past(limit).then_some(false))
        });
        if !is_alive.await {
            let waited = tenths(self.now() - began);
            let summary = format!("The program did not connect to KAFKA_BOOTSTRAP_SERVERS within {waited}.");
            return self.state().break_round(ViolationKind::NoConnection, summary, run);
        }
        let exit = self.wait(|state| state.programs.runs[run].exit).await;
        // Its last connections may still be waiting to be accepted.
        self.sleep(100).await;
        if self.state().should_restart(run, exit) {
            self.expire(run).await;
            let instance = self.state().programs.runs[run].instance;
            if self.state().programs.runs[run].restarts {
                self.start(instance, Bytes::new());
            }
        }
    }

    /// Kills a run unless it has exited, and waits until Kafka no longer expects anything from it.
    pub(super) async fn kill(&self, run: usize, cause: Option<usize>) {
        self.state().programs.runs[run].restarts = false;
        self.state().kill(run, cause);
        self.until(GRACE_MS, |state| state.has_exited(run) && !state.is_writing(run)).await;
        self.expire(run).await;
    }

    /// Starts the instance of `run` again, unless that has happened because it exited by itself.
    pub(super) fn restart(&self, run: usize) {
        let instance = self.state().programs.runs[run].instance;
        if self.state().programs.run_of(instance) == run && !self.state().programs.is_broken {
            self.start(instance, Bytes::new());
        }
    }

    /// Sends every instance SIGTERM, and kills those that do not exit in time. Returns their runs.
    pub(super) async fn stop_all(&self) -> Vec<usize> {
        let runs = self.state().programs.current();
        for &run in &runs {
            let mut state = self.state();
            state.programs.runs[run].restarts = false;
            if !state.has_exited(run) {
                state.signal(run, Signal::Terminate, None);
            }
        }
        self.until(GRACE_MS, |state| state.programs.is_broken || runs.iter().all(|run| state.has_exited(*run))).await;
        // Their last requests may still be on their way.
        self.sleep(200).await;
        for &run in &runs {
            self.kill(run, None).await;
        }
        runs
    }

    /// Sends SIGTERM, and returns whether the run exited in time.
    pub(super) async fn terminate(&self, run: usize) -> bool {
        self.state().signal(run, Signal::Terminate, None);
        let has_exited = self.until(GRACE_MS, |state| state.has_exited(run)).await;
        // Its last requests may still be on their way.
        self.sleep(200).await;
        has_exited
    }
}

impl State {
    fn should_restart(&mut self, run: usize, exit: Exit) -> bool {
        let Run { restarts, is_killed, is_stopping, .. } = self.programs.runs[run];
        // A producer that exits with 0 claims to have stored its input, which the verdict refutes in more detail.
        let claims_success = self.challenge.stdin && exit == Exit::Status(0);
        if !(self.programs.runs.iter().any(|run| run.has_connected) || is_killed || is_stopping || claims_success) {
            self.break_round(
                ViolationKind::Crashed,
                format!("The program {} before it connected to Kafka.", exit.describe()),
                run,
            );
        }
        // A restart empties a cache of schemas, so it would hide the mistake. In an outage, exiting is a way to retry.
        let saw_outage = self.failed_lookups().any(|it| it == run);
        if let Some(record) = self.undecoded(run).filter(|_| restarts && !saw_outage) {
            let summary = format!("The program {}.", exit.describe());
            let ended = self.programs.runs[run].ended;
            let violation = self.about_schema(ViolationKind::Undecoded, &summary, &[record], run, &[ended]);
            self.programs.is_broken |= violation.is_some();
            self.violations.extend(violation);
        }
        if !restarts || self.programs.is_broken || (self.programs.may_finish && exit == Exit::Status(0)) {
            return false;
        }
        self.programs.idle_exits += 1;
        if self.programs.idle_exits >= MAX_IDLE_EXITS {
            let summary = format!("The program exited {MAX_IDLE_EXITS} times in a row without making progress.");
            self.break_round(ViolationKind::CrashLoop, summary, run);
        }
        !self.programs.is_broken
    }
}
