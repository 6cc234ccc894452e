//! Time travel through keyframes of the world and replay between them. An action in the past forks the timeline, and
//! both branches are kept.

use std::rc::Rc;

use bytes::Bytes;
use lab_common::id::EventId;
use lab_runtime::{
    seam::Time,
    trace::{Event, FrameFacts},
    view::Action,
};

use super::{
    Scenario, Session, World,
    what_if::{override_in_actions, with_setting},
    world::RetainedHistory,
};

/// The interval between keyframes, before thinning.
const KEYFRAME_MS: u64 = 5000;
/// The maximum number of keyframes per branch. Extra keyframes are dropped mostly far from the cursor, so seeking there
/// replays more.
const MAX_KEYFRAMES: usize = 24;
/// The minimum simulated time to replay when a seek has to rebuild evicted events.
const REPLAY_MS: u64 = 30_000;

/// One line of history. Branch 0 is the original; others start from an action in the past or a changed setting.
#[derive(Clone, Debug, PartialEq)]
pub struct Branch {
    /// The parent branch and the time of the fork.
    pub parent: Option<(usize, Time)>,
    /// The number of events before the fork.
    pub seen: u64,
    pub actions: Vec<(Time, Action)>,
    /// The furthest time to which the branch has run.
    pub head: Time,
    /// The change that this branch makes to its parent's cluster, if it is a rerun: a setting in scenario syntax, or
    /// the summary from [`Scenario::unlike`].
    pub setting: Option<String>,
}

/// A world that can be rewound.
#[derive(Clone)]
pub struct Timeline {
    world: World,
    branches: Vec<Branch>,
    /// Each branch's keyframes in time order, starting with the initial world. Keyframes omit the event history,
    /// because they could not share its memory.
    keyframes: Vec<Vec<Rc<World>>>,
    /// Each branch's event history as of its furthest point.
    memories: Vec<RetainedHistory>,
    current: usize,
}

impl Timeline {
    /// Opens a session and runs it to its cursor or, if it has none, to the scenario's opening time.
    pub fn new(session: &Session) -> Result<Self, String> {
        let (mut timeline, cursor) = Self::at_start(session)?;
        timeline.seek(cursor);
        Ok(timeline)
    }

    /// Opens a session without running it. Returns the timeline at its start, and the time to which [`Self::new`] would
    /// run it.
    pub fn at_start(session: &Session) -> Result<(Self, Time), String> {
        let scenario = Scenario::parse(&session.scenario)?;
        let cursor = if session.cursor == Time::ZERO { scenario.opens_at } else { session.cursor };
        Ok((Self::of(World::new(scenario, session.seed), session.actions.clone()), cursor))
    }

    /// Creates a timeline that starts at `world`, with `actions` scheduled.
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

    /// The world at the cursor.
    pub fn world(&self) -> &World {
        &self.world
    }

    /// The cursor.
    pub fn now(&self) -> Time {
        self.world.now()
    }

    /// The furthest time to which the current branch has run: the right end of the slider.
    pub fn head(&self) -> Time {
        self.branches[self.current].head
    }

    /// Moves the cursor to any time, even beyond the head. The same time always gives the same state.
    pub fn seek(&mut self, to: Time) {
        if to < self.now() {
            self.save_history();
            self.restore(to);
        }
        self.run(to, &mut usize::MAX.clone(), None);
    }

    /// Saves the current branch's event history before the cursor leaves it.
    fn save_history(&mut self) {
        let known = &mut self.memories[self.current];
        if known.events.len() < self.world.events.len() {
            *known = self.world.retained_history();
        }
    }

    /// Restores the current branch from a keyframe at or before `at`.
    fn restore(&mut self, at: Time) {
        let (frames, memory) = (&self.keyframes[self.current], &self.memories[self.current]);
        let before = |at: Time| frames.partition_point(|w| w.now() <= at).saturating_sub(1);
        let nearest = before(at);
        let is_remembered = memory.events.first() < frames[nearest].events.len();
        let start = if is_remembered { nearest } else { before(Time(at.0.saturating_sub(REPLAY_MS * 1000))) };
        self.world = (*frames[start]).clone();
        self.world.restore_history(memory);
    }

    /// Runs towards `to` for at most `max_steps` steps, to fit a frame's budget. Returns true if `to` was reached or
    /// the world has halted.
    pub fn play(&mut self, to: Time, max_steps: usize) -> bool {
        let mut budget = max_steps;
        self.run(to, &mut budget, None);
        self.world.halted().is_some() || self.now() >= to && self.world.next_at().is_none_or(|at| at > to)
    }

    /// Applies `action` at the cursor. If the cursor is in the branch's past, this forks a new current branch.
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

    /// Forks a new branch at the cursor. The parent branch keeps its future.
    pub fn fork(&mut self) {
        self.save_history();
        self.branch_off(self.world.actions().len(), self.world.events.len() as u64);
    }

    /// Reruns the same seed with a changed setting, in scenario syntax (`min.insync.replicas=1`, `P1.acks=0`). The new
    /// current branch repeats the same actions at the same times, where they still apply.
    ///
    /// # Errors
    /// Fails if the setting is unknown or changes nothing.
    pub fn vary(&mut self, setting: &str) -> Result<(), String> {
        let now = self.vary_from_start(setting)?;
        self.seek(now);
        Ok(())
    }

    /// Like [`Self::vary`], but leaves the cursor at the start so that the caller can replay a long run incrementally.
    /// Returns the time to run to.
    ///
    /// # Errors
    /// Fails if the setting is unknown or changes nothing.
    pub fn vary_from_start(&mut self, setting: &str) -> Result<Time, String> {
        let scenario = with_setting(self.world.scenario(), setting)?;
        let actions = override_in_actions(self.world.actions(), setting);
        Ok(self.rerun(scenario, actions, setting.trim().into()))
    }

    /// Starts a new branch that reruns the same seed and actions in the scenario given by `text`. Leaves the cursor at
    /// the start, and returns the time to run to.
    ///
    /// # Errors
    /// Fails if the text does not parse or describes the same cluster.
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
        self.current = self.branches.len() - 1;
        now
    }

    /// Returns the branch that the current one reruns with changed settings, or `None` if neither the current branch
    /// nor an ancestor is a rerun.
    pub fn original(&self) -> Option<usize> {
        let mut branch = &self.branches[self.current];
        while branch.setting.is_none() {
            branch = &self.branches[branch.parent?.0];
        }
        branch.parent.map(|(original, _)| original)
    }

    /// Creates a new current branch that shares the first `done` actions with its parent.
    fn branch_off(&mut self, done: usize, seen: u64) {
        let (now, current) = (self.now(), self.current);
        let actions = self.branches[current].actions[..done].to_vec();
        self.branches.push(Branch { parent: Some((current, now)), seen, actions, head: now, setting: None });
        let before = self.keyframes[current].iter().filter(|w| w.now() <= now && w.actions().len() <= done);
        let before = before.cloned().collect();
        self.keyframes.push(before);
        self.memories.push(self.world.retained_history());
        self.current = self.branches.len() - 1;
    }

    /// Moves the cursor to the next event that satisfies `wanted` (see [`super::visible`], [`super::interesting`]) and
    /// returns that event. Returns `None` if there is none within `limit_ms` of simulated time; the cursor then stays
    /// where it was, unless the world halted.
    pub fn next_event(&mut self, wanted: fn(&Event) -> bool, limit_ms: u64) -> Option<Event> {
        let (before, head) = (self.world.clone(), self.head());
        let found = self.run(self.now().plus_ms(limit_ms), &mut usize::MAX.clone(), Some(wanted));
        if found.is_none() && self.world.halted().is_none() {
            self.world = before;
            self.branches[self.current].head = head;
        }
        found
    }

    /// Moves the cursor back to the latest earlier event that satisfies `wanted`, and returns that event.
    pub fn previous_event(&mut self, wanted: fn(&Event) -> bool) -> Option<Event> {
        let now = self.now();
        let find = |world: &World| world.events().iter().rev().find(|e| e.at < now && wanted(e)).cloned();
        // A world retains only its newest events, so older ones are found by replay.
        let found = find(&self.world).or_else(|| self.replay_intervals(now).find_map(|w| find(&w)))?;
        self.seek(found.at);
        Some(found)
    }

    /// Returns the facts and bytes of a frame, replaying to rebuild them if they were evicted.
    pub fn frame(&self, event: EventId) -> Option<(FrameFacts, Bytes)> {
        if let Some(found) = self.world.frame(event) {
            return Some(found);
        }
        self.memories[self.current]
            .frame(event)
            .or_else(|| self.replay_intervals(self.head()).find_map(|world| world.frame(event)))
    }

    /// Replays the intervals between keyframes up to `to`, newest first. Each returned world holds the events of its
    /// interval.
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

    /// Switches to another branch, with the cursor at `at`, capped at the branch's head.
    pub fn switch(&mut self, branch: usize, at: Time) -> Result<(), String> {
        let head = self.branches.get(branch).ok_or_else(|| format!("there is no branch {branch}"))?.head;
        self.save_history();
        self.current = branch;
        self.restore(at.min(head));
        self.seek(at.min(head));
        Ok(())
    }

    /// Returns a branch's world at `at`, run forward without further actions if that is beyond its head. The timeline
    /// is unchanged.
    pub fn world_of(&self, branch: usize, at: Time) -> Result<World, String> {
        let mut other = self.clone();
        other.switch(branch, at)?;
        other.seek(at);
        Ok(other.world)
    }

    /// Returns the time at which two branches diverged, or `Time::MAX` for the same branch.
    pub fn parted(&self, a: usize, b: usize) -> Time {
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

    /// Returns the current branch and cursor as a session.
    pub fn session(&self) -> Session {
        let actions = self.branches[self.current].actions.clone();
        Session { scenario: self.world.scenario().name.clone(), seed: self.world.seed(), actions, cursor: self.now() }
    }

    /// Runs forward to `to`, applying the branch's actions and taking keyframes. Stops early if `budget` runs out or a
    /// `wanted` event occurs. Returns that event, after finishing its instant.
    fn run(&mut self, to: Time, budget: &mut usize, wanted: Option<fn(&Event) -> bool>) -> Option<Event> {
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
            let found = wanted.and_then(|w| self.world.events().since(seen).find(|e| w(e)).cloned());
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

    /// Takes a keyframe if one is due at the current time and does not exist yet.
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
