//! Previews resets, applies them, and holds those that wait for their group to be empty.

use std::{
    sync::{Arc, Mutex, MutexGuard},
    thread,
    time::{Duration, Instant},
};

use lab_browse::{
    Done,
    groups::{Change, Method, MovingTarget, Plan, PreviewReset, ResetOffsets, ResetState, Target},
};
use lab_client::tool::admin::{OffsetsFile, ResetTarget, is_transient};
use lab_common::sorted::SortedMap;

use super::{sampler::Sampler, skip};
use crate::{
    base::failure::{Failure, Outcome},
    client::groups::reset::{self, Attempt, RETRY_PAUSE, Scope, WAIT_LIMIT},
    cluster::browse::{Session, session::lock},
};

/// The most resets that wait at one time. Each has a thread.
const MAX_WAITING: usize = 16;
/// The time for which the outcome of a reset is reported.
const OUTCOME_KEPT: Duration = Duration::from_secs(600);
/// The most partitions that the outcome of a reset lists.
const MAX_LISTED: usize = 5;

pub(super) fn preview(session: &mut Session, request: PreviewReset) -> Outcome<Plan> {
    let PreviewReset { group, topic, partition, to } = request;
    if topic.is_none() && partition.is_some() {
        return Err(Failure::usage("a partition needs a topic"));
    }
    let scope = Scope { topic: topic.as_deref(), partition };
    let target = match to {
        Target::Earliest => ResetTarget::Earliest,
        Target::Latest => ResetTarget::Latest,
        Target::Offset(offset) => ResetTarget::Offset(offset),
        // Negative timestamps have special meanings in ListOffsets.
        Target::Time(at_ms) => ResetTarget::Time(at_ms.max(0)),
        Target::Shift(by) => ResetTarget::Shift(by),
        Target::Skip(record) => return skip::plan(session, &group, scope, record, 0),
        Target::SkipWithOthers { record, others } => return skip::plan(session, &group, scope, Some(record), others),
        Target::File(text) => {
            let invalid = |why| Failure::usage(format!("cannot read offsets from the file: {why}"));
            let file = OffsetsFile::parse(&text, Some(&group)).map_err(invalid)?;
            return reset::plan_restore(&mut session.cluster, &group, &file);
        }
    };
    reset::plan(&mut session.cluster, &group, scope, target)
}

/// The latest reset of each group.
pub(super) struct Resets {
    sampler: Arc<Sampler>,
    jobs: Mutex<SortedMap<String, Arc<Job>>>,
}

struct Job {
    /// The state, and the time at which it began.
    state: Mutex<(ResetState, Instant)>,
    /// Whether the reset was cancelled. An attempt holds the lock, so that none commits after a cancellation.
    is_cancelled: Mutex<bool>,
}

impl Resets {
    pub(super) fn new(sampler: Arc<Sampler>) -> Self {
        Self { sampler, jobs: Mutex::default() }
    }

    pub(super) fn state(&self, group: &str) -> Option<ResetState> {
        self.current().get(group).map(|job| job.state())
    }

    pub(super) fn cancel(&self, group: &str) -> Option<ResetState> {
        let job = self.current().remove(group)?;
        *lock(&job.is_cancelled) = true;
        Some(job.state())
    }

    pub(super) fn reject_if_waiting(&self, group: &str) -> Outcome {
        match self.state(group) {
            Some(ResetState::Waiting(_)) => Err(already_waiting(group)),
            _ => Ok(()),
        }
    }

    pub(super) fn start(&self, session: &mut Session, request: ResetOffsets) -> Outcome<Done> {
        let command = request.command(&session.connection());
        let ResetOffsets { plan, method } = request;
        if plan.changes.is_empty() {
            return Err(Failure::usage("the plan has no offsets"));
        }
        if method == Method::WhenEmpty {
            let (mut own, sampler) = (session.browser.session()?, Arc::clone(&self.sampler));
            let job = self.add(&plan.group, ResetState::Waiting(describe(&plan)))?;
            thread::spawn(move || job.wait(&mut own, &sampler, &plan));
        } else {
            self.reject_if_waiting(&plan.group)?;
            let changes = reset::apply(&mut session.cluster, &plan, method)?;
            self.sampler.note_reset(&plan.group);
            // A reset that began to wait in the meantime keeps its place.
            let _ = self.add(&plan.group, ResetState::Applied(describe_applied(&changes)));
        }
        Ok(Done { command })
    }

    fn add(&self, group: &str, state: ResetState) -> Outcome<Arc<Job>> {
        let mut jobs = self.current();
        if jobs.get(group).is_some_and(|job| job.is_waiting()) {
            return Err(already_waiting(group));
        }
        let job = Arc::new(Job { state: Mutex::new((state, Instant::now())), is_cancelled: Mutex::default() });
        if job.is_waiting() && jobs.values().filter(|job| job.is_waiting()).count() >= MAX_WAITING {
            return Err(Failure::usage(format!("{MAX_WAITING} resets are already waiting. Cancel one first.")));
        }
        jobs.insert(group.into(), Arc::clone(&job));
        Ok(job)
    }

    fn current(&self) -> MutexGuard<'_, SortedMap<String, Arc<Job>>> {
        let mut jobs = lock(&self.jobs);
        jobs.retain(|_, job| job.is_waiting() || lock(&job.state).1.elapsed() < OUTCOME_KEPT);
        jobs
    }
}

fn already_waiting(group: &str) -> Failure {
    Failure::usage(format!("a reset of group {group} is waiting. Cancel it first."))
}

fn describe(plan: &Plan) -> String {
    let partitions = match &plan.changes[..] {
        [Change { topic, partition, .. }] => format!("{topic}-{partition}"),
        changes => format!("{} partitions", changes.len()),
    };
    match (&plan.moving, &plan.changes[..]) {
        (Some(MovingTarget { time: None, .. }), _) => format!("{partitions} to the latest offset"),
        (Some(_), _) => format!("{partitions} to the chosen time"),
        (None, [change]) => format!("{partitions} to offset {}", change.to),
        (None, _) => partitions,
    }
}

fn describe_applied(changes: &[Change]) -> String {
    let describe = |Change { topic, partition, from, to, .. }: &Change| match from {
        Some(from) => format!("{topic}-{partition} from offset {from} to offset {to}"),
        None => format!("{topic}-{partition} to offset {to}"),
    };
    let listed = changes.iter().take(MAX_LISTED).map(describe).collect::<Vec<_>>().join(", ");
    match changes.len().saturating_sub(MAX_LISTED) {
        0 => listed,
        more => format!("{listed} and {more} more"),
    }
}

impl Job {
    fn state(&self) -> ResetState {
        lock(&self.state).0.clone()
    }

    fn is_waiting(&self) -> bool {
        matches!(self.state(), ResetState::Waiting(_))
    }

    fn wait(&self, session: &mut Session, sampler: &Arc<Sampler>, plan: &Plan) {
        let began = Instant::now();
        loop {
            let is_cancelled = lock(&self.is_cancelled);
            if *is_cancelled {
                return;
            }
            let has_expired = began.elapsed() >= WAIT_LIMIT;
            let outcome = match reset::attempt(&mut session.cluster, plan, false) {
                Ok(Attempt::Applied(changes)) => {
                    sampler.note_reset(&plan.group);
                    Some(ResetState::Applied(describe_applied(&changes)))
                }
                Ok(Attempt::HasMembers(_)) => {
                    has_expired.then(|| ResetState::Failed(reset::never_empty(&plan.group).to_string()))
                }
                Err(failure) => (has_expired || is_final(&failure)).then(|| ResetState::Failed(failure.one_line())),
            };
            if let Some(outcome) = outcome {
                *lock(&self.state) = (outcome, Instant::now());
                return;
            }
            drop(is_cancelled);
            thread::sleep(RETRY_PAUSE);
        }
    }
}

/// Whether another attempt would fail in the same way, unlike one that failed because a broker was down.
fn is_final(failure: &Failure) -> bool {
    failure.is_usage() || failure.kafka_error.is_some_and(|error| !is_transient(error.code()))
}
