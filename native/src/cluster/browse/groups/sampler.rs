//! Samples all groups on a thread of its own, for as long as a page shows an interest in them.

use std::{
    sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError},
    thread,
    time::{Duration, Instant},
};

use lab_browse::groups::History;
use lab_common::sorted::{SortedMap, SortedSet};

use super::{
    nearby::evidence,
    observe::{Round, observe},
};
use crate::{
    base::clock::Clock,
    cluster::browse::{Browser, session::lock},
};

const INTERVAL: Duration = Duration::from_secs(1);
/// The least ratio of the pause after a round to the round's duration, which limits the load on a large cluster.
const PAUSE_RATIO: u32 = 2;
const MAX_PAUSE: Duration = Duration::from_secs(5);
/// The time after the last call at which the sampler stops and drops its history.
const IDLE_LIMIT: Duration = Duration::from_secs(600);
/// The time for which a group counts as open in a page after it was described.
const OPEN_FOR: Duration = Duration::from_secs(60);
/// The longest wait of a call for a new round.
const WAIT_LIMIT: Duration = Duration::from_secs(5);
/// The age from which the latest round is reported as out of date.
const STALE_AFTER: Duration = Duration::from_secs(15);

/// The most partitions whose records one round examines.
const READS_PER_ROUND: usize = 4;
/// The pause before the records of one partition are examined again.
const READ_PAUSE: Duration = Duration::from_secs(5);
/// The lag up to which the records of a group are examined although it is not open, because they may be only markers.
const SMALL_LAG: i64 = 100;

pub(super) struct Sampler {
    browser: Browser,
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
pub(super) struct State {
    pub(super) groups: SortedMap<String, History>,
    problems: Vec<String>,
    /// The groups that pages have described, each with the time of the last call.
    opened: SortedMap<String, Instant>,
    /// The time of the last call, while the thread is running.
    called_at: Option<Instant>,
    /// The numbers of the last round that began, that ended, and that a call is waiting for.
    begun: u64,
    ended: u64,
    awaited: u64,
    ended_at: Option<Instant>,
}

impl State {
    pub(super) fn problems(&self) -> Vec<String> {
        self.delay().into_iter().chain(self.problems.iter().cloned()).collect()
    }

    /// Returns a message if the cluster is taking too long to respond to the current round.
    pub(super) fn delay(&self) -> Option<String> {
        match self.ended_at.map(|at| at.elapsed()) {
            None => Some("A broker has not yet responded to the requests about groups.".into()),
            Some(age) if age >= STALE_AFTER => {
                Some(format!("A broker is slow to respond. The last sample is {} s old.", age.as_secs()))
            }
            Some(_) => None,
        }
    }

    fn record(&mut self, round: Round, at_ms: i64) {
        let Round { mut groups, brokers, problems } = round;
        self.groups.retain(|name, history| {
            let coordinator = history.latest().coordinator;
            let problem = match groups.get(name) {
                Some(group) if group.problem.is_none() || history.latest().partitions.is_empty() => return true,
                Some(_) => groups.remove(name).and_then(|group| group.problem),
                None if !problems.is_empty() => problems.first().cloned(),
                None if !brokers.contains(&coordinator) => {
                    Some(format!("The coordinator, broker {coordinator}, is unavailable."))
                }
                None => None,
            };
            problem.map(|problem| history.interrupt(problem, at_ms)).is_some()
        });
        for (name, group) in groups {
            self.groups.entry(name).or_default().observe(group, at_ms);
        }
        self.problems = problems;
    }
}

/// A partition whose records should be examined for a group.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Read {
    group: String,
    topic: String,
    partition: i32,
    from: i64,
}

impl Sampler {
    pub(super) fn new(browser: Browser) -> Self {
        Self { browser, state: Mutex::default(), changed: Condvar::new() }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        lock(&self.state)
    }

    /// Returns the samples so far, and keeps the sampler running. Waits for a new round at the first call, and when a
    /// page opens `group`.
    pub(super) fn latest(self: &Arc<Self>, group: Option<&str>) -> MutexGuard<'_, State> {
        let mut state = self.keep_running();
        let is_newly_open = group.is_some_and(|group| state.opened.insert(group.into(), Instant::now()).is_none());
        if is_newly_open || state.ended_at.is_none() { self.await_round(state) } else { state }
    }

    /// Restarts the diagnosis of a group whose offsets were reset, and waits until its description shows them.
    pub(super) fn note_reset(self: &Arc<Self>, group: &str) {
        let mut state = self.keep_running();
        if let Some(history) = state.groups.get_mut(group) {
            history.restart_window(now_ms());
        }
        drop(self.await_round(state));
    }

    pub(super) fn note_deletion(self: &Arc<Self>, group: &str) {
        self.await_round(self.keep_running()).groups.remove(group);
    }

    fn keep_running(self: &Arc<Self>) -> MutexGuard<'_, State> {
        let mut state = self.lock();
        if state.called_at.replace(Instant::now()).is_none() {
            let sampler = Arc::clone(self);
            thread::spawn(move || sampler.run());
        }
        state
    }

    fn await_round<'a>(&self, mut state: MutexGuard<'a, State>) -> MutexGuard<'a, State> {
        let round = state.begun + 1;
        state.awaited = round;
        self.changed.notify_all();
        let waited = self.changed.wait_timeout_while(state, WAIT_LIMIT, |state| state.ended < round);
        waited.unwrap_or_else(PoisonError::into_inner).0
    }

    fn run(&self) {
        let (mut at_ms, mut read_at) = (0, SortedMap::new());
        loop {
            let began = Instant::now();
            at_ms = now_ms().max(at_ms + 1);
            self.sample(at_ms);
            self.examine(&mut read_at);
            let pause = INTERVAL.saturating_sub(began.elapsed()).max(began.elapsed() * PAUSE_RATIO).min(MAX_PAUSE);
            let waited = self.changed.wait_timeout_while(self.lock(), pause, |state| state.awaited <= state.begun);
            let mut state = waited.unwrap_or_else(PoisonError::into_inner).0;
            if state.called_at.is_none_or(|at| at.elapsed() >= IDLE_LIMIT) {
                *state = State::default();
                return;
            }
        }
    }

    fn sample(&self, at_ms: i64) {
        let opened: SortedSet<String> = {
            let mut state = self.lock();
            state.begun += 1;
            state.opened.retain(|_, at| at.elapsed() < OPEN_FOR);
            state.opened.keys().cloned().collect()
        };
        let round = self.browser.run(false, |session| observe(&mut session.cluster, &opened));
        let round =
            round.unwrap_or_else(|failure| Round { problems: vec![failure.cause().into()], ..Round::default() });
        let mut state = self.lock();
        state.record(round, at_ms);
        (state.ended, state.ended_at) = (state.begun, Some(Instant::now()));
        self.changed.notify_all();
    }

    /// Reads the records at which groups have stopped. `read_at` has the times of recent reads.
    fn examine(&self, read_at: &mut SortedMap<Read, Instant>) {
        let mut reads = Vec::new();
        let state = self.lock();
        for (group, history) in &state.groups {
            let is_open = state.opened.contains_key(group);
            for (it, from) in
                history.missing_evidence().filter(|(it, _)| is_open || it.lag.is_some_and(|lag| lag <= SMALL_LAG))
            {
                let read = Read { group: group.clone(), topic: it.topic.clone(), partition: it.partition, from };
                reads.push((read_at.get(&read).copied(), !is_open, read));
            }
        }
        drop(state);
        // Reads that keep failing must not hold up the others.
        reads.sort();
        *read_at = reads.iter().filter_map(|(at, _, read)| Some((read.clone(), (*at)?))).collect();
        let due = reads.into_iter().filter(|(at, ..)| at.is_none_or(|at| at.elapsed() >= READ_PAUSE));
        for (.., read) in due.take(READS_PER_ROUND) {
            let Read { group, topic, partition, from } = &read;
            let evidence = self.browser.run(false, |session| evidence(session, topic, *partition, *from));
            if let (Ok(evidence), Some(history)) = (evidence, self.lock().groups.get_mut(group)) {
                history.add_evidence(topic, *partition, evidence);
            }
            read_at.insert(read, Instant::now());
        }
    }
}

fn now_ms() -> i64 {
    Clock::start().now().wall_ms
}
