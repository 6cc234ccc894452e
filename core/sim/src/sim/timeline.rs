//! Time travel: keyframes of the world and replay between them. Acting in the past forks, and both branches stay.

use std::rc::Rc;

use bytes::Bytes;

use super::{
    Scenario, Session, World,
    what_if::{overruled, with_setting},
    world::Memory,
};
use lab_common::id::EventId;
use lab_runtime::{
    seam::Time,
    trace::{Event, FrameFacts},
    view::Action,
};

/// Between keyframes, as long as memory allows.
const KEYFRAME_MS: u64 = 5000;
/// Keyframes of one branch. Beyond that they are thinned, most of all far from the cursor: replay takes longer there.
const MAX_KEYFRAMES: usize = 24;
/// Of what happened longer ago than anybody remembers, so much before an instant is played again on going back there.
const AGAIN_MS: u64 = 30_000;

/// One line of history. Branch 0 is the first; another began where somebody acted in the past, or with another setting.
#[derive(Clone, Debug, PartialEq)]
pub struct Branch {
    /// The branch it left, and when.
    pub parent: Option<(usize, Time)>,
    /// Events until it left it.
    pub seen: u64,
    pub actions: Vec<(Time, Action)>,
    /// How far it has been played.
    pub head: Time,
    /// It is the whole run of its parent once more, in a cluster where this is other: a setting, as scenarios write them, or
    /// what [`Scenario::unlike`] says.
    pub setting: Option<String>,
}

/// A world that can be rewound.
#[derive(Clone)]
pub struct Timeline {
    world: World,
    branches: Vec<Branch>,
    /// For each branch its keyframes, in order of time. The first is the beginning.
    /// They remember nothing, or each would hold what no other does.
    keyframes: Vec<Vec<Rc<World>>>,
    /// For each branch what was remembered where it had been played furthest.
    memories: Vec<Memory>,
    current: usize,
}

impl Timeline {
    /// Opens a session and plays it to its cursor; a session without cursor, to where its scenario has something to show.
    pub fn new(session: &Session) -> Result<Self, String> {
        let (mut timeline, cursor) = Self::at_start(session)?;
        timeline.seek(cursor);
        Ok(timeline)
    }

    /// Opens a session without playing it, and returns the time to which [`Self::new`] would play.
    pub fn at_start(session: &Session) -> Result<(Self, Time), String> {
        let scenario = Scenario::parse(&session.scenario)?;
        let cursor = if session.cursor == Time::ZERO { scenario.opens_at } else { session.cursor };
        Ok((Self::of(World::new(scenario, session.seed), session.actions.clone()), cursor))
    }

    /// A timeline that begins with `world` and knows what will be done in it.
    pub(super) fn of(world: World, actions: Vec<(Time, Action)>) -> Self {
        let head = actions.last().map_or(world.now(), |(at, _)| *at);
        let (keyframes, memory) = (vec![vec![Rc::new(world.clone())]], world.memory());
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

    /// How far the current branch has been played: the right end of the slider.
    pub fn head(&self) -> Time {
        self.branches[self.current].head
    }

    /// Moves the cursor anywhere, also beyond the head. Exact: the same time always shows the same state.
    pub fn seek(&mut self, to: Time) {
        if to < self.now() {
            self.leave();
            self.restore(to);
        }
        self.run(to, &mut usize::MAX.clone(), None);
    }

    /// Whoever comes back to the current branch remembers what happened on it.
    fn leave(&mut self) {
        let known = &mut self.memories[self.current];
        if known.events.len() < self.world.events.len() {
            *known = self.world.memory();
        }
    }

    /// The current branch at a keyframe before `at`.
    fn restore(&mut self, at: Time) {
        let (frames, memory) = (&self.keyframes[self.current], &self.memories[self.current]);
        let before = |at: Time| frames.partition_point(|w| w.now() <= at).saturating_sub(1);
        let nearest = before(at);
        let is_remembered = memory.events.first() < frames[nearest].events.len();
        let start = if is_remembered { nearest } else { before(Time(at.0.saturating_sub(AGAIN_MS * 1000))) };
        self.world = (*frames[start]).clone();
        self.world.recall(memory);
    }

    /// Plays on towards `to` but handles at most `max_steps` steps, for a frame's budget. True when `to` was reached
    /// or the world has halted.
    pub fn play(&mut self, to: Time, max_steps: usize) -> bool {
        let mut budget = max_steps;
        self.run(to, &mut budget, None);
        self.world.halted().is_some() || self.now() >= to && self.world.next_at().is_none_or(|at| at > to)
    }

    /// Does `action` at the cursor. In the past of the branch this forks: a new branch becomes current.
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

    /// Begins a branch at the cursor, whatever comes next; the branch it leaves keeps its future.
    pub fn fork(&mut self) {
        self.leave();
        self.branch_off(self.world.actions().len(), self.world.events.len() as u64);
    }

    /// The same seed with another setting, as scenarios write it (`min.insync.replicas=1`, `P1.acks=0`): a new current branch
    /// in which the same is done at the same instants, as far as it can be done there.
    ///
    /// # Errors
    /// When there is no such setting, or it changes nothing.
    pub fn vary(&mut self, setting: &str) -> Result<(), String> {
        let now = self.vary_from_start(setting)?;
        self.seek(now);
        Ok(())
    }

    /// The same, with the cursor at the beginning: whoever shows a long run plays it on to the instant returned, a stretch at a time.
    ///
    /// # Errors
    /// As [`Self::vary`].
    pub fn vary_from_start(&mut self, setting: &str) -> Result<Time, String> {
        let scenario = with_setting(self.world.scenario(), setting)?;
        let actions = overruled(self.world.actions(), setting);
        Ok(self.once_more(scenario, actions, setting.trim().into()))
    }

    /// The same seed and the same acts in another cluster, given as the text of its scenario; otherwise as [`Self::vary_from_start`].
    ///
    /// # Errors
    /// When nobody can read the text, or it is the same cluster.
    pub fn rebuild_from_start(&mut self, text: &str) -> Result<Time, String> {
        let scenario = Scenario::parse(text)?;
        let other = scenario.unlike(self.world.scenario());
        if other.is_empty() {
            return Err("This cluster is already running: change a setting first".into());
        }
        let actions = self.world.actions().to_vec();
        Ok(self.once_more(scenario, actions, other))
    }

    fn once_more(&mut self, scenario: Scenario, actions: Vec<(Time, Action)>, setting: String) -> Time {
        let (now, seed) = (self.now(), self.world.seed());
        self.leave();
        self.world = World::new(scenario, seed);
        let parent = Some((self.current, Time::ZERO));
        self.branches.push(Branch { parent, seen: 0, actions, head: Time::ZERO, setting: Some(setting) });
        self.keyframes.push(vec![Rc::new(self.world.clone())]);
        self.memories.push(self.world.memory());
        self.current = self.branches.len() - 1;
        now
    }

    /// The run that the current branch is a variation of.
    pub fn original(&self) -> Option<usize> {
        let mut branch = &self.branches[self.current];
        while branch.setting.is_none() {
            branch = &self.branches[branch.parent?.0];
        }
        branch.parent.map(|(original, _)| original)
    }

    /// A new current branch that shares the first `done` actions with the one it leaves.
    fn branch_off(&mut self, done: usize, seen: u64) {
        let (now, current) = (self.now(), self.current);
        let actions = self.branches[current].actions[..done].to_vec();
        self.branches.push(Branch { parent: Some((current, now)), seen, actions, head: now, setting: None });
        let before = self.keyframes[current].iter().filter(|w| w.now() <= now && w.actions().len() <= done);
        let before = before.cloned().collect();
        self.keyframes.push(before);
        self.memories.push(self.world.memory());
        self.current = self.branches.len() - 1;
    }

    /// Moves to the next event for which `wanted` holds (see [`super::visible`], [`super::interesting`]), playing on
    /// for at most `limit_ms` of simulated time. `None`: there was none, and the cursor is where it was, unless the
    /// world halted on the way.
    pub fn next_event(&mut self, wanted: fn(&Event) -> bool, limit_ms: u64) -> Option<Event> {
        let (before, head) = (self.world.clone(), self.head());
        let found = self.run(self.now().plus_ms(limit_ms), &mut usize::MAX.clone(), Some(wanted));
        if found.is_none() && self.world.halted().is_none() {
            self.world = before;
            self.branches[self.current].head = head;
        }
        found
    }

    /// Moves back to the newest event before the cursor for which `wanted` holds.
    pub fn previous_event(&mut self, wanted: fn(&Event) -> bool) -> Option<Event> {
        let now = self.now();
        let find = |world: &World| world.events().iter().rev().find(|e| e.at < now && wanted(e)).cloned();
        // A world remembers only its newest events; older ones happen again.
        let found = find(&self.world).or_else(|| self.again(now).find_map(|w| find(&w)))?;
        self.seek(found.at);
        Some(found)
    }

    /// Facts and bytes of a frame, rebuilt by replay when they have been forgotten.
    pub fn frame(&self, event: EventId) -> Option<(FrameFacts, Bytes)> {
        if let Some(found) = self.world.frame(event) {
            return Some(found);
        }
        self.memories[self.current]
            .frame(event)
            .or_else(|| self.again(self.head()).find_map(|world| world.frame(event)))
    }

    /// The stretches between keyframes played again, the last one up to `to` first: each world remembers what happened in its
    /// stretch.
    fn again(&self, to: Time) -> impl Iterator<Item = World> {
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

    /// Makes another branch current, the cursor at `at` (at most its head).
    pub fn switch(&mut self, branch: usize, at: Time) -> Result<(), String> {
        let head = self.branches.get(branch).ok_or_else(|| format!("there is no branch {branch}"))?.head;
        self.leave();
        self.current = branch;
        self.restore(at.min(head));
        self.seek(at.min(head));
        Ok(())
    }

    /// The world of a branch at an instant, played on by itself where that is beyond its head. Nothing moves here.
    pub fn world_of(&self, branch: usize, at: Time) -> Result<World, String> {
        let mut other = self.clone();
        other.switch(branch, at)?;
        other.seek(at);
        Ok(other.world)
    }

    /// When two branches parted: until then their history is one. A branch never parts from itself.
    pub fn parted(&self, a: usize, b: usize) -> Time {
        // From a branch back to the first: each that it descends from, and until when that one's history is its own.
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

    /// The current branch as a session, the cursor where it is.
    pub fn session(&self) -> Session {
        let actions = self.branches[self.current].actions.clone();
        Session { scenario: self.world.scenario().name.clone(), seed: self.world.seed(), actions, cursor: self.now() }
    }

    /// Moves forward to `to`, doing the branch's actions on the way and taking keyframes. Stops early when the budget of
    /// steps is used up, or at the first instant after the present with an event that is `wanted`.
    fn run(&mut self, to: Time, budget: &mut usize, wanted: Option<fn(&Event) -> bool>) -> Option<Event> {
        while self.world.halted().is_none() {
            self.keep_keyframe();
            let seen = self.world.events().len();
            let action = self.branches[self.current].actions.get(self.world.actions().len()).cloned();
            if let Some((at, action)) = &action
                && *at <= self.now()
            {
                if self.world.act(action).is_err() && self.world.halted().is_none() {
                    // A hand-made link may ask for what cannot be done. It is not done, and not asked for again.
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
                // All of that instant belongs to it, actions too, as if one had sought there.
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

    /// Keeps the world as it is, if it stands at the time for a keyframe and there is none yet.
    fn keep_keyframe(&mut self) {
        let now = self.now();
        let frames = &mut self.keyframes[self.current];
        let due = now.0.is_multiple_of(Time::from_ms(KEYFRAME_MS).0) && self.world.next_at().is_none_or(|at| at > now);
        if !due || frames.iter().any(|w| w.now() == now) {
            return;
        }
        let at = frames.partition_point(|w| w.now() < now);
        self.world.make_room();
        frames.insert(at, Rc::new(self.world.without_memory()));
        if frames.len() > MAX_KEYFRAMES {
            // Gaps grow with the root of their distance from the cursor.
            let ms = |i: usize| frames[i].now().as_ms();
            let missed = |&i: &usize| (ms(i + 1) - ms(i - 1)).saturating_pow(2) / (ms(i).abs_diff(now.as_ms()) + 1);
            let least = (1..frames.len() - 1).min_by_key(missed).expect("there are many");
            frames.remove(least);
        }
    }
}

#[cfg(test)]
mod tests;
