//! `lesson check --native`: runs a lesson's solution scripts against a real cluster, and evaluates its goals on the
//! live view.
//!
//! Questions are skipped because they need a fork, and a real cluster cannot be forked. A script's `answer` lines are
//! accepted without being checked.

use std::{
    path::PathBuf,
    thread,
    time::{Duration, Instant},
};

use lab_lessons::{
    format::{
        line::{Line, read as read_line},
        model::{Lesson, Script},
    },
    run::progress::Progress,
};
use lab_runtime::{machine::Time, trace::Event};
use lab_sim::sim::Scenario;
use tokio::{
    runtime::Builder,
    sync::{broadcast::error::RecvError, mpsc},
    time::sleep,
};

use crate::{
    base::{
        failure::{Failure, Outcome, While},
        random::random_u64,
    },
    cluster::supervisor::{
        Handle,
        lesson_cluster::LessonCluster,
        practice::{PORT_RANGE, free_ports},
    },
};

/// The interval at which a lesson's goals are evaluated while a solution script runs on a real cluster.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The time in milliseconds for which cluster events are held before the lesson's goals see them, so that events from
/// several processes can be merged in time order.
const LATE_MS: u64 = 800;
/// The time limit for a lesson's real cluster, topics and clients to become ready before its solution script starts.
const READY_TIMEOUT: Duration = Duration::from_secs(60);
/// The time limit for each wait in a lesson's solution script. It applies to every `until` command, and to the final
/// wait for the lesson's goals.
const UNTIL: Duration = Duration::from_secs(60);

/// The result of running a lesson's solution scripts on real clusters: how many scripts and goals were checked, the
/// time taken, and any failures.
#[derive(Debug, serde::Serialize)]
pub struct Report {
    pub lesson: String,
    pub scripts: usize,
    pub goals: usize,
    pub seconds: u64,
    /// One message for each of the lesson's solution scripts that failed on a real cluster. Empty if all of them met
    /// the lesson's goals.
    pub troubles: Vec<String>,
}

/// Checks that the lesson's solution scripts meet its goals on a real cluster, and returns a report of any failures.
/// The scripts run concurrently, each on its own cluster. Scripts that are meant to fail are skipped.
pub(crate) fn check(lesson: &Lesson) -> Outcome<Report> {
    let began = Instant::now();
    let scripts: Vec<&Script> = lesson.scripts.iter().filter(|script| script.fails.is_none()).collect();
    let scenario = Scenario::parse(&lesson.scenario).map_err(Failure::new)?;
    let first = free_ports(scenario.brokers.len() as u16, scenario.controllers.len() as u16, scripts.len() as u16)?;
    // Scripts mostly wait for session timeouts and rebalances, so they run concurrently.
    let ends: Vec<Outcome<Result<(), String>>> = thread::scope(|scope| {
        let ports = (0..).map(|i| first + i * PORT_RANGE);
        let scenario = &scenario;
        let take = |(&script, port)| scope.spawn(move || run_on_cluster(lesson, scenario, script, port));
        let taken: Vec<_> = scripts.iter().zip(ports).map(take).collect();
        taken.into_iter().map(|taken| taken.join().expect("a lesson run must not panic")).collect()
    });
    let mut problems = Vec::new();
    for (script, end) in scripts.iter().zip(ends) {
        if let Err(why) = end? {
            problems.push(format!("script {:?}: {why}", script.name));
        }
    }
    let (scripts, goals) = (scripts.len(), lesson.goals.len());
    Ok(Report { lesson: lesson.name.clone(), scripts, goals, seconds: began.elapsed().as_secs(), troubles: problems })
}

/// A temporary directory that is deleted on drop.
pub(super) struct ScratchDir(pub(super) PathBuf);

impl ScratchDir {
    pub(super) fn new(name: &str) -> Outcome<Self> {
        let unique = format!("kafka-lab-lesson-{name}-{}-{:x}", std::process::id(), random_u64());
        let path = std::env::temp_dir().join(unique);
        std::fs::create_dir(&path).doing(|| format!("cannot create the directory {}", path.display()))?;
        Ok(Self(path))
    }
}

impl Drop for ScratchDir {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

/// Starts a real cluster for the lesson's `scenario` and runs one solution `script` on it. The nodes use ports from
/// `port` upwards.
///
/// Returns `Err` if the cluster itself failed, and `Ok(Err(reason))` if the script failed or left a goal unmet.
fn run_on_cluster(lesson: &Lesson, scenario: &Scenario, script: &Script, port: u16) -> Outcome<Result<(), String>> {
    let runtime = Builder::new_current_thread().enable_all().build().doing(|| "cannot start an event loop".into())?;
    runtime.block_on(async {
        let cluster = LessonCluster::start(scenario.clone(), port, false).await?;
        Ok(ScriptRunner::take(lesson, scenario, script, cluster.handle.clone()).await)
    })
}

/// Runs one of a lesson's solution scripts against a real cluster, and tracks progress towards the lesson's goals.
struct ScriptRunner<'a> {
    lesson: &'a Lesson,
    handle: Handle,
    progress: Progress,
    events: mpsc::UnboundedReceiver<Vec<Event>>,
    /// Events held back from the lesson's progress, because an earlier event from another process may still arrive.
    late: Vec<Event>,
}

impl<'a> ScriptRunner<'a> {
    async fn take(lesson: &'a Lesson, scenario: &Scenario, script: &Script, handle: Handle) -> Result<(), String> {
        let _watching = handle.watch();
        let events = collect(&handle);
        let began = Instant::now();
        let progress = loop {
            let view = handle.view.borrow().clone();
            let progress = Progress::begin(lesson, &view);
            let whole = scenario.topics.iter().all(|topic| {
                let of = view.headline().into_iter().filter(|h| h.partition.name.topic == topic.name);
                let whole = of.filter(|h| h.partition.isr.len() == topic.replication_factor as usize);
                whole.count() == topic.partitions as usize
            });
            // A producer without traffic has nothing to acknowledge.
            let has_traffic = |id| scenario.traffic.iter().any(|traffic| traffic.producers.contains(&id));
            let flows = view.producers().filter(|producer| has_traffic(producer.id)).all(|producer| producer.acked > 0);
            if progress.knows(lesson) && whole && flows {
                break progress;
            }
            if began.elapsed() > READY_TIMEOUT {
                return Err("the topics and clients of the lesson did not come up".into());
            }
            sleep(POLL_INTERVAL).await;
        };
        let mut pupil = Self { lesson, handle, progress, events, late: Vec::new() };
        // Ignore events from before the lesson started.
        let start = pupil.handle.view.borrow().at;
        pupil.late.retain(|event| event.at >= start);
        for text in &script.lines {
            pupil.perform(text).await.map_err(|why| format!("{text}: {why}"))?;
        }
        let reached = pupil.until(|pupil| pupil.unmet().is_empty()).await;
        if reached { Ok(()) } else { Err(format!("a right script leaves goals unmet: {}", pupil.unmet().join(", "))) }
    }

    fn unmet(&self) -> Vec<String> {
        let goals = self.progress.goals(self.lesson).into_iter();
        goals.filter(|goal| !goal.met).map(|goal| goal.name).collect()
    }

    async fn perform(&mut self, text: &str) -> Result<(), String> {
        self.observe();
        let variables = self.progress.variables(self.lesson);
        let names: Vec<&str> = variables.0.keys().map(String::as_str).collect();
        let filled = if text.starts_with("until ") { text.to_owned() } else { variables.fill(text) };
        match read_line(&filled, &names)? {
            Line::Act(action) => self.handle.act(action).await?,
            // A `try` action may fail.
            Line::Try(action) => drop(self.handle.act(action).await),
            Line::Wait(ms) => {
                let end = Instant::now() + Duration::from_millis(ms);
                while Instant::now() < end {
                    sleep(POLL_INTERVAL).await;
                    self.observe();
                }
            }
            Line::Until(condition) => {
                let holds =
                    |pupil: &Self| pupil.progress.variables(pupil.lesson).holds(&condition, &pupil.progress.evidence);
                if !self.until(holds).await {
                    return Err(format!("timed out after {} s", UNTIL.as_secs()));
                }
            }
            Line::Step(count) => self.progress.evidence.learner.stepped += count,
            Line::Alert(rule) => drop(self.progress.test_alert(self.lesson, &rule, self.lesson.seed)?),
            Line::Mark(name) => self.progress.evidence.mark(&name),
            Line::Answer { quiz, right } => self.progress.answered(&quiz, "", right),
        }
        Ok(())
    }

    async fn until(&mut self, ready: impl Fn(&Self) -> bool) -> bool {
        let began = Instant::now();
        loop {
            self.observe();
            if ready(self) {
                return true;
            }
            if began.elapsed() > UNTIL {
                return false;
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Updates the lesson's progress from the cluster's latest state and events. Events from the last `LATE_MS`
    /// milliseconds are held for a later call, so that events from different processes are applied in time order.
    fn observe(&mut self) {
        while let Ok(events) = self.events.try_recv() {
            self.late.extend(events);
        }
        self.late.sort_by_key(|event| event.at);
        let view = self.handle.view.borrow().clone();
        let known = Time(view.at.0.saturating_sub(LATE_MS * 1000));
        let count = self.late.partition_point(|event| event.at <= known);
        let events: Vec<Event> = self.late.drain(..count).collect();
        self.progress.observe(self.lesson, &view, &events);
    }
}

/// Returns an unbounded channel that receives all the cluster's events from now on. Subscribing to `handle.events`
/// directly is not enough, because that channel drops events that are not read quickly.
fn collect(handle: &Handle) -> mpsc::UnboundedReceiver<Vec<Event>> {
    let mut events = handle.events.subscribe();
    let (keep, kept) = mpsc::unbounded_channel();
    tokio::spawn(async move {
        loop {
            match events.recv().await {
                Ok(events) => {
                    if keep.send((*events).clone()).is_err() {
                        return;
                    }
                }
                Err(RecvError::Lagged(lost)) => tracing::warn!("{lost} batches of events were lost"),
                Err(RecvError::Closed) => return,
            }
        }
    });
    kept
}
