//! Time travel through keyframes of the world and replay between them. An action in the past forks the timeline, and
//! both branches are kept.

mod stored;

use std::rc::Rc;

use bytes::Bytes;
use lab_common::id::EventId;
use lab_runtime::{
    machine::Time,
    trace::{Event, FrameFacts},
    view::Action,
};

pub use self::stored::StoredBranches;
use super::{Scenario, Session, World, what_if::with_setting, world::RetainedHistory};

/// The simulated time between keyframes, the snapshots of the simulation from which a rewind replays. Keyframes can end
/// up further apart, because the timeline drops some once it holds too many.
const KEYFRAME_MS: u64 = 5000;
/// The maximum number of simulation snapshots (keyframes) kept per timeline branch. Beyond it, snapshots far from the
/// playback position are dropped first, which makes seeking there slower.
const MAX_KEYFRAMES: usize = 24;
/// The minimum simulated time, in milliseconds, that a rewind replays before its target. This applies only if the
/// events just before the target were evicted from memory, and must be recorded again for display.
const REPLAY_MS: u64 = 30_000;

/// One alternative history of a simulation run. Branch 0 is the original; another is created when the user rewinds and
/// acts, or reruns with a changed setting.
#[derive(Clone, Debug, PartialEq)]
pub struct Branch {
    /// The index of the branch that this one forked from, and the simulated time of the fork. `None` for the original
    /// branch.
    pub parent: Option<(usize, Time)>,
    /// The number of simulation events that had occurred when this branch forked from its parent.
    pub seen: u64,
    pub actions: Vec<(Time, Action)>,
    /// The latest time to which this branch of the timeline has been simulated.
    pub head: Time,
    /// The change, if this branch reruns its parent from the start with a different configuration. The text is
    /// one setting, such as `P1.acks=0`, or a summary from [`Scenario::unlike`].
    pub setting: Option<String>,
}

/// A simulation that can be rewound and replayed. Applying an action after a rewind starts a new branch of history, and
/// the old one is kept.
#[derive(Clone)]
pub struct Timeline {
    world: World,
    branches: Vec<Branch>,
    /// Each branch's snapshots of the simulation, oldest first. A rewind restores one and replays from there.
    ///
    /// The first snapshot is the initial state. Later ones omit the event history, which `memories` stores once per
    /// branch.
    keyframes: Vec<Vec<Rc<World>>>,
    /// The past events and network frames of each timeline branch, by branch index. Snapshots of the simulation do not
    /// include these, so a rewind copies them from here into the snapshot that it restores.
    memories: Vec<RetainedHistory>,
    current: usize,
}

/// Creates a timeline that begins with `world`, and so cannot be rewound further. `actions` are those that `world` has
/// had, followed by those that are to come.
pub fn beginning_with(world: World, actions: Vec<(Time, Action)>) -> Timeline {
    assert!(actions.starts_with(world.actions()), "the actions continue those of the world");
    let now = world.now();
    let mut timeline = Timeline::of(world, actions);
    timeline.branches[0].head = timeline.head().max(now);
    timeline
}

impl Timeline {
    /// Creates a timeline from `session`, and runs the simulation up to the saved playback position. A position of zero
    /// means the scenario's `opens_at` time, when the cluster is up. Fails if the scenario does not parse.
    pub fn new(session: &Session) -> Result<Self, String> {
        let (mut timeline, cursor) = Self::at_start(session)?;
        timeline.seek(cursor);
        Ok(timeline)
    }

    /// Creates a timeline from `session`, and returns it with the time to which the caller should run it. That time is
    /// the saved playback position or, if it is zero, the scenario's `opens_at`. Fails if the scenario does not parse.
    pub fn at_start(session: &Session) -> Result<(Self, Time), String> {
        let scenario = Scenario::parse(&session.scenario)?;
        let cursor = if session.cursor == Time::ZERO { scenario.opens_at } else { session.cursor };
        Ok((Self::of(World::new(scenario, session.seed), session.actions.clone()), cursor))
    }

    /// Creates a timeline whose initial state is the simulation `world`. Each of `actions` is applied when playback
    /// reaches its simulated time.
    pub(super) fn of(world: World, actions: Vec<(Time, Action)>) -> Self {
        let head = actions.last().map_or(world.now(), |(at, _)| *at);
        let (keyframes, memory) = (vec![vec![Rc::new(world.clone())]], world.retained_history());
        Self {
            world,
            branches: vec![Branch { parent: None, seen: 0, actions, head, setting: None }],
            keyframes,
            memories: vec![memory],
            current: 0,
        }
    }

    /// Returns the simulation's state at the current playback position.
    pub fn world(&self) -> &World {
        &self.world
    }

    /// Returns the current playback position, in simulated time.
    pub fn now(&self) -> Time {
        self.world.now()
    }

    /// Returns the furthest simulated time to which the current branch has run. The web page uses it as the right end
    /// of the time slider.
    pub fn head(&self) -> Time {
        self.branches[self.current].head
    }

    /// Moves the playback position to the simulated time `to`, rewinding or running the simulation as needed. `to` may
    /// be later than the simulation has run so far. The same time always gives the same state.
    pub fn seek(&mut self, to: Time) {
        if to < self.now() {
            self.save_history();
            self.restore(to);
        }
        self.run(to, &mut usize::MAX.clone(), None);
    }

    /// Saves the events and network frames that the simulation currently holds, as the history of the current branch.
    /// Does nothing if the saved history is already at least as recent. Call it before rewinding or switching branches,
    /// because both replace the simulation's state.
    fn save_history(&mut self) {
        let known = &mut self.memories[self.current];
        if known.events.len() < self.world.events.len() {
            *known = self.world.retained_history();
        }
    }

    /// Restores the simulation's latest snapshot at or before time `at`. The caller must then run it forward to `at`.
    ///
    /// If the events before that snapshot were evicted from memory, an earlier snapshot is used, so that running
    /// forward records them again.
    fn restore(&mut self, at: Time) {
        let (frames, memory) = (&self.keyframes[self.current], &self.memories[self.current]);
        let before = |at: Time| frames.partition_point(|w| w.now() <= at).saturating_sub(1);
        let nearest = before(at);
        let is_remembered = (memory.events.first() + 1..=memory.events.len()).contains(&frames[nearest].events.len());
        let start = if is_remembered { nearest } else { before(Time(at.0.saturating_sub(REPLAY_MS * 1000))) };
        self.world = (*frames[start]).clone();
        self.world.restore_history(memory);
    }

    /// Runs the simulation towards time `to`, but for at most `max_steps` steps, so that the work fits in one animation
    /// frame. Returns `true` if `to` was reached or the simulation has halted.
    pub fn play(&mut self, to: Time, max_steps: usize) -> bool {
        let mut budget = max_steps;
        self.run(to, &mut budget, None);
        self.world.halted().is_some() || self.now() >= to && self.world.next_at().is_none_or(|at| at > to)
    }

    /// Applies `action` at the current playback position. If the user has rewound, this starts a new branch of history
    /// and switches to it, so the old future is kept. Fails if the action is rejected.
    pub fn act(&mut self, action: &Action) -> Result<(), String> {
        let (done, seen) = (self.world.actions().len(), self.world.events.len() as u64);
        self.world.act(action)?;
        let now = self.now();
        let branch = &mut self.branches[self.current];
        if now >= branch.head && branch.actions.len() == done {
            branch.actions.push((now, action.clone()));
            return Ok(());
        }
        self.branch_off(done, seen);
        self.branches[self.current].actions.push((now, action.clone()));
        Ok(())
    }

    /// Makes `branch` the current one. Only it, the previous one and the run that it is compared with keep their
    /// snapshots and events. Any other branch is replayed from the last snapshot that it shares with `branch`.
    fn enter(&mut self, branch: usize) {
        let previous = std::mem::replace(&mut self.current, branch);
        let kept = [Some(branch), Some(previous), self.original()];
        let shared = self.keyframes[branch].clone();
        for index in (0..self.branches.len()).filter(|index| !kept.contains(&Some(*index))) {
            let frames = &mut self.keyframes[index];
            let first = frames[0].clone();
            frames.retain(|frame| Rc::ptr_eq(frame, &first) || shared.iter().any(|it| Rc::ptr_eq(it, frame)));
            self.memories[index] = first.retained_history();
        }
    }

    /// Starts a new branch of history at the current playback position, and switches to it. The parent branch keeps its
    /// later actions and events.
    pub fn fork(&mut self) {
        self.save_history();
        self.branch_off(self.world.actions().len(), self.world.events.len() as u64);
    }

    /// Like [`Self::vary_from_start`], and advances to the previous playback time.
    #[cfg(test)]
    pub(crate) fn vary(&mut self, setting: &str) -> Result<(), String> {
        let now = self.vary_from_start(setting)?;
        self.seek(now);
        Ok(())
    }

    /// Reruns the simulation with the same seed and one changed `setting`, such as `min.insync.replicas=1` or
    /// `P1.acks=0`. The rerun is a new branch of the timeline, and becomes the current one. It repeats the user's
    /// actions at the same times, where they still apply.
    ///
    /// The branch is left at its start. Returns the previous playback time, so that the caller can advance to it in steps.
    ///
    /// # Errors
    ///
    /// Fails if the setting is unknown or changes nothing.
    pub fn vary_from_start(&mut self, setting: &str) -> Result<Time, String> {
        let (scenario, actions) = with_setting(self.world.scenario(), self.world.actions(), setting)?;
        Ok(self.rerun(scenario, actions, setting.trim().into()))
    }

    /// Creates a timeline branch that keeps the current seed and actions, but uses the scenario in `text`. The branch
    /// is not run yet: the caller should play it up to the returned time, which is the previous playback position.
    ///
    /// # Errors
    /// Fails if the text does not parse, or describes the same cluster as the current scenario.
    pub fn rebuild_from_start(&mut self, text: &str) -> Result<Time, String> {
        let scenario = Scenario::parse(text)?;
        let other = scenario.unlike(self.world.scenario());
        if other.is_empty() {
            return Err("This cluster is already running: change a setting first".into());
        }
        let actions = self.world.actions().to_vec();
        Ok(self.rerun(scenario, actions, other))
    }

    fn rerun(&mut self, scenario: Scenario, actions: Vec<(Time, Action)>, setting: String) -> Time {
        let (now, seed) = (self.now(), self.world.seed());
        self.save_history();
        self.world = World::new(scenario, seed);
        let parent = Some((self.current, Time::ZERO));
        self.branches.push(Branch { parent, seen: 0, actions, head: Time::ZERO, setting: Some(setting) });
        self.keyframes.push(vec![Rc::new(self.world.clone())]);
        self.memories.push(self.world.retained_history());
        self.enter(self.branches.len() - 1);
        now
    }

    /// Returns the index of the branch that the current one reruns with changed settings, or `None` if it is not a
    /// rerun. A fork of a rerun counts as that rerun.
    pub fn original(&self) -> Option<usize> {
        let mut branch = &self.branches[self.current];
        while branch.setting.is_none() {
            branch = &self.branches[branch.parent?.0];
        }
        branch.parent.map(|(original, _)| original)
    }

    /// Forks the current branch at the playback position, and switches to the new branch. Before the fork lie `seen`
    /// events and `done` actions. The new branch inherits those actions.
    fn branch_off(&mut self, done: usize, seen: u64) {
        let (now, current) = (self.now(), self.current);
        let actions = self.branches[current].actions[..done].to_vec();
        self.branches.push(Branch { parent: Some((current, now)), seen, actions, head: now, setting: None });
        let before = self.keyframes[current].iter().filter(|w| w.now() <= now && w.actions().len() <= done);
        let before = before.cloned().collect();
        self.keyframes.push(before);
        self.memories.push(self.world.retained_history());
        self.enter(self.branches.len() - 1);
    }

    /// Runs the simulation to the next event that satisfies `matches`, such as [`super::visible`] or
    /// [`super::interesting`], and returns it. Returns `None` if there is none within `limit_ms` of simulated time. In
    /// that case playback stays where it was, unless the simulation halted.
    pub fn next_event(&mut self, matches: fn(&Event) -> bool, limit_ms: u64) -> Option<Event> {
        let (before, head) = (self.world.clone(), self.head());
        let found = self.run(self.now().plus_ms(limit_ms), &mut usize::MAX.clone(), Some(matches));
        if found.is_none() && self.world.halted().is_none() {
            self.world = before;
            self.branches[self.current].head = head;
        }
        found
    }

    /// Rewinds to the most recent event before the playback position that satisfies `matches`, and returns that event.
    /// Returns `None`, without moving, if there is none.
    pub fn previous_event(&mut self, matches: fn(&Event) -> bool) -> Option<Event> {
        let now = self.now();
        let find = |world: &World| world.events().iter().rev().find(|e| e.at < now && matches(e)).cloned();
        // A world retains only its newest events, so older ones are found by replay.
        let found = find(&self.world).or_else(|| self.replay_intervals(now).find_map(|w| find(&w)))?;
        self.seek(found.at);
        Some(found)
    }

    /// Returns the summary and raw bytes of the request or response whose `Sent` event has the id `event`. Replays the
    /// current branch to rebuild them if they were evicted, and returns `None` if there is no such frame.
    pub fn frame(&self, event: EventId) -> Option<(FrameFacts, Bytes)> {
        if let Some(found) = self.world.frame(event) {
            return Some(found);
        }
        self.memories[self.current]
            .frame(event)
            .or_else(|| self.replay_intervals(self.head()).find_map(|world| world.frame(event)))
    }

    /// Replays the run up to time `to`, to recover events that were evicted from the history. Lazily replays one
    /// interval between snapshots at a time, newest first. Each item is the simulation at an interval's end, holding
    /// that interval's events.
    fn replay_intervals(&self, to: Time) -> impl Iterator<Item = World> {
        let frames = &self.keyframes[self.current][..];
        (0..frames.partition_point(|w| w.now() < to)).rev().map(move |i| {
            let end = frames.get(i + 1).map_or(to, |next| next.now().min(to));
            let mut replay = Self { world: (*frames[i]).clone(), ..self.clone() };
            replay.run(end, &mut usize::MAX.clone(), None);
            replay.world
        })
    }

    pub fn branches(&self) -> &[Branch] {
        &self.branches
    }

    pub fn current_branch(&self) -> usize {
        self.current
    }

    /// Switches to `branch` and moves the playback position to `at`, but no further than that branch has run. Fails if
    /// there is no such branch.
    pub fn switch(&mut self, branch: usize, at: Time) -> Result<(), String> {
        let head = self.branches.get(branch).ok_or_else(|| format!("there is no branch {branch}"))?.head;
        self.save_history();
        self.enter(branch);
        self.restore(at.min(head));
        self.seek(at.min(head));
        Ok(())
    }

    /// Returns a copy of the simulation at time `at` in the branch with index `branch`, leaving the timeline unchanged.
    /// If the branch has not run that far, the copy runs on with no further actions.
    pub(crate) fn world_of(&self, branch: usize, at: Time) -> Result<World, String> {
        let mut other = self.clone();
        other.switch(branch, at)?;
        other.seek(at);
        Ok(other.world)
    }

    /// Returns the simulated time at which the branches with the indexes `a` and `b` diverged, or `Time::MAX` if they
    /// are the same branch.
    pub(crate) fn parted(&self, a: usize, b: usize) -> Time {
        // Lists a branch and its ancestors, each with the time until which the branch shares its history.
        let line = |mut branch: usize| {
            let mut line = vec![(branch, Time::MAX)];
            let mut until = Time::MAX;
            while let Some((parent, left)) = self.branches[branch].parent {
                (branch, until) = (parent, until.min(left));
                line.push((branch, until));
            }
            line
        };
        let (a, b) = (line(a), line(b));
        let common = |(branch, until): &(usize, Time)| {
            b.iter().find(|(other, _)| other == branch).map(|(_, other)| *until.min(other))
        };
        a.iter().find_map(common).unwrap_or(Time::ZERO)
    }

    /// Returns a replayable session with the scenario, the seed, all actions of the current branch and the playback
    /// position.
    pub fn session(&self) -> Session {
        let actions = self.branches[self.current].actions.clone();
        Session { scenario: self.world.scenario().name.clone(), seed: self.world.seed(), actions, cursor: self.now() }
    }

    /// Runs the simulation to time `to`, replaying the current branch's actions and saving snapshots for rewinding.
    /// Stops early if the simulator's steps use up `budget`.
    ///
    /// If an event satisfies `matches`, finishes everything due at that simulated time, stops, and returns the event.
    /// Otherwise returns `None`.
    fn run(&mut self, to: Time, budget: &mut usize, matches: Option<fn(&Event) -> bool>) -> Option<Event> {
        while self.world.halted().is_none() {
            self.keep_keyframe();
            let seen = self.world.events().len();
            let action = self.branches[self.current].actions.get(self.world.actions().len()).cloned();
            if let Some((at, action)) = &action
                && *at <= self.now()
            {
                if self.world.act(action).is_err() && self.world.halted().is_none() {
                    // A hand-written link may contain an impossible action. Drop it, so that it is not retried.
                    let next = self.world.actions().len();
                    self.branches[self.current].actions.remove(next);
                }
            } else if self.now() >= to && self.world.next_at().is_none_or(|at| at > to) {
                break;
            } else {
                let bound = to.min(action.map_or(Time::MAX, |(at, _)| at)).min(self.next_keyframe_at()).max(self.now());
                match self.world.next_at().filter(|at| *at <= bound) {
                    Some(_) if *budget == 0 => break,
                    Some(_) => *budget = budget.saturating_sub(self.world.weighed_step()),
                    None => self.world.run_until(bound),
                }
            }
            let found = matches.and_then(|w| self.world.events().since(seen).find(|e| w(e)).cloned());
            if found.is_some() {
                // Finish the whole instant, including its actions, as a seek to it would.
                self.run(self.now(), &mut usize::MAX.clone(), None);
                self.world.run_until(self.now());
                return found;
            }
        }
        let now = self.now();
        let head = &mut self.branches[self.current].head;
        *head = (*head).max(now);
        None
    }

    fn next_keyframe_at(&self) -> Time {
        Time::from_ms((self.now().as_ms() / KEYFRAME_MS + 1) * KEYFRAME_MS)
    }

    /// Saves a snapshot of the simulation for later rewinds, if one is due at the current time and does not exist yet.
    /// Drops another snapshot if the branch then has too many.
    fn keep_keyframe(&mut self) {
        let now = self.now();
        let frames = &mut self.keyframes[self.current];
        let due = now.0.is_multiple_of(Time::from_ms(KEYFRAME_MS).0) && self.world.next_at().is_none_or(|at| at > now);
        if !due || frames.iter().any(|w| w.now() == now) {
            return;
        }
        let at = frames.partition_point(|w| w.now() < now);
        self.world.trim_history();
        frames.insert(at, Rc::new(self.world.without_history()));
        if frames.len() > MAX_KEYFRAMES {
            // Gaps grow with the square root of their distance from the cursor.
            let ms = |i: usize| frames[i].now().as_ms();
            let missed = |&i: &usize| (ms(i + 1) - ms(i - 1)).saturating_pow(2) / (ms(i).abs_diff(now.as_ms()) + 1);
            let least = (1..frames.len() - 1).min_by_key(missed).expect("there are more than two keyframes");
            frames.remove(least);
        }
    }
}

#[cfg(test)]
mod tests;
