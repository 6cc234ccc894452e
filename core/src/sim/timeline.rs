//! Time travel: keyframes of the world and replay between them. Acting in the past forks, and both branches stay.

use std::rc::Rc;

use bytes::Bytes;

use super::{
    Scenario, Session, World,
    what_if::{overruled, with_setting},
    world::Memory,
};
use crate::{
    id::EventId,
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
        let scenario = Scenario::parse(&session.scenario)?;
        let cursor = if session.cursor == Time::ZERO { scenario.opens_at } else { session.cursor };
        let mut timeline = Self::of(World::new(scenario, session.seed), session.actions.clone());
        timeline.seek(cursor);
        Ok(timeline)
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

    /// Plays on towards `to` but handles at most `max_steps` steps, for a frame's budget. True when `to` was reached.
    pub fn play(&mut self, to: Time, max_steps: usize) -> bool {
        let mut budget = max_steps;
        self.run(to, &mut budget, None);
        self.now() >= to && self.world.next_at().is_none_or(|at| at > to)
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
            return Err("This is the cluster that is shown: change something first".into());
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
    /// for at most `limit_ms` of simulated time. `None`: there was none, and the cursor is where it was.
    pub fn next_event(&mut self, wanted: fn(&Event) -> bool, limit_ms: u64) -> Option<Event> {
        let (before, head) = (self.world.clone(), self.head());
        let found = self.run(self.now().plus_ms(limit_ms), &mut usize::MAX.clone(), Some(wanted));
        if found.is_none() {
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
        loop {
            self.keep_keyframe();
            let seen = self.world.events().len();
            let action = self.branches[self.current].actions.get(self.world.actions().len()).cloned();
            if let Some((at, action)) = &action
                && *at <= self.now()
            {
                if self.world.act(action).is_err() {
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
                    Some(_) => {
                        *budget -= 1;
                        self.world.step();
                    }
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
mod tests {
    use super::{super::process::Role, *};
    use crate::{id::NodeId, trace::EventKind};

    fn timeline() -> Timeline {
        let roles = vec![(NodeId(1), Role::Toy), (NodeId(2), Role::Toy)];
        Timeline::of(World::with_nodes(Scenario::cluster("toys", 0, 2), 7, roles), Vec::new())
    }

    fn ms(ms: u64) -> Time {
        Time::from_ms(ms)
    }

    const KILL: Action = Action::Kill { node: NodeId(2) };
    const START: Action = Action::Start { node: NodeId(2) };

    #[test]
    fn seeking_back_and_forth_shows_the_same_state() {
        let mut t = timeline();
        t.seek(ms(12_345));
        t.act(&KILL).unwrap();
        t.seek(ms(20_000));
        t.act(&START).unwrap();
        let times = [0, 1, 4999, 5000, 5001, 12_344, 12_345, 12_346, 15_000, 20_000, 20_001, 31_000];
        let hashes = times.map(|at| {
            t.seek(ms(at));
            assert_eq!(t.now(), ms(at));
            t.world().hash()
        });
        let mut rng = fastrand::Rng::with_seed(5);
        for _ in 0..200 {
            let i = rng.usize(0..times.len());
            t.seek(ms(times[i]));
            assert_eq!(t.world().hash(), hashes[i], "at {} ms", times[i]);
        }
        assert_eq!(t.head(), ms(31_000));
        assert_eq!(t.branches().len(), 1);
    }

    #[test]
    fn a_budget_stops_play_between_steps_without_changing_anything() {
        let (mut a, mut b) = (timeline(), timeline());
        a.seek(ms(9000));
        let mut rounds = 0;
        while !b.play(ms(9000), 3) {
            rounds += 1;
        }
        assert!(rounds > 5);
        assert_eq!(a.world().hash(), b.world().hash());
    }

    #[test]
    fn acting_in_the_past_forks_and_both_branches_stay() {
        let mut t = timeline();
        t.seek(ms(10_000));
        t.act(&KILL).unwrap();
        t.seek(ms(30_000));
        let first = t.world().hash();
        t.seek(ms(8000));
        t.act(&Action::Pause { node: NodeId(1) }).unwrap();
        assert_eq!(t.current_branch(), 1);
        assert_eq!(t.branches()[1].parent, Some((0, ms(8000))));
        t.seek(ms(30_000));
        let second = t.world().hash();
        assert_ne!(first, second);
        t.switch(0, ms(30_000)).unwrap();
        assert_eq!(t.world().hash(), first);
        t.switch(1, ms(60_000)).unwrap();
        assert_eq!((t.now(), t.world().hash()), (ms(30_000), second));
        assert!(t.switch(9, ms(0)).is_err());
    }

    #[test]
    fn a_fork_goes_the_same_way_until_somebody_acts() {
        let mut t = timeline();
        t.seek(ms(10_000));
        let there = t.world().hash();
        t.seek(ms(4000));
        t.fork();
        assert_eq!((t.current_branch(), t.head()), (1, ms(4000)));
        t.seek(ms(10_000));
        assert_eq!(t.world().hash(), there);
        t.act(&KILL).unwrap();
        t.switch(0, ms(10_000)).unwrap();
        assert_eq!((t.head(), t.world().hash()), (ms(10_000), there));
    }

    #[test]
    fn branches_know_when_they_parted() {
        let mut t = timeline();
        t.seek(ms(10_000));
        t.seek(ms(8000));
        t.fork(); // 1, from 0 at 8 s
        t.seek(ms(9000));
        t.fork(); // 2, from 1 at 9 s
        t.seek(ms(3000));
        t.fork(); // 3, from 2 at 3 s, which was still branch 0
        let parted = |a, b| t.parted(a, b).as_ms();
        assert_eq!((parted(0, 1), parted(1, 0), parted(1, 2), parted(0, 2)), (8000, 8000, 9000, 8000));
        assert_eq!((parted(0, 3), parted(2, 3), parted(1, 3)), (3000, 3000, 3000));
        assert_eq!(t.parted(2, 2), Time::MAX);
        let there = t.world_of(0, ms(10_000)).unwrap().hash();
        assert_eq!((t.now(), t.current_branch()), (ms(3000), 3), "asking for another world moves nothing");
        t.switch(0, ms(10_000)).unwrap();
        assert_eq!(t.world().hash(), there);
    }

    #[test]
    fn next_and_previous_find_the_same_events() {
        let mut t = timeline();
        t.seek(ms(6000));
        t.act(&KILL).unwrap();
        t.seek(ms(12_000));
        t.act(&START).unwrap();
        t.seek(ms(0));
        let mut forward = Vec::new();
        while let Some(event) = t.next_event(super::super::interesting, 30_000) {
            assert_eq!(t.now(), event.at);
            forward.push(event.kind);
        }
        assert_eq!(forward, [EventKind::Killed, EventKind::Started]);
        assert_eq!(t.now(), ms(12_000), "where there is nothing to find the cursor stays");
        t.seek(ms(20_000));
        let mut backward = Vec::new();
        while let Some(event) = t.previous_event(super::super::interesting) {
            backward.push(event.kind);
        }
        assert_eq!(backward, [EventKind::Started, EventKind::Killed]);
    }

    #[test]
    fn after_an_hour_a_short_way_back_is_a_short_replay() {
        let mut t = timeline();
        for now in (3_600_000..3_900_000).step_by(5000) {
            t.seek(ms(now));
            let kept: Vec<u64> = t.keyframes[0].iter().map(|world| world.now().as_ms()).collect();
            assert!(kept.iter().any(|at| (now - 50_000..=now - 10_000).contains(at)), "{kept:?}");
            assert!(kept.windows(2).all(|two| two[1] - two[0] < 600_000), "{kept:?}");
        }
    }

    #[test]
    fn a_forgotten_frame_is_rebuilt() {
        let mut t = timeline();
        t.seek(ms(2500));
        let sent = t.world().events().iter().next().unwrap().id;
        let frame = t.frame(sent).unwrap();
        t.seek(ms(3_600_000));
        assert!(t.keyframes[0].len() <= MAX_KEYFRAMES);
        t.seek(ms(1000));
        assert_eq!(t.world().frame(sent), None);
        assert_eq!(t.frame(sent), Some(frame));
    }

    #[test]
    fn going_back_remembers_what_happened_until_then() {
        let mut t = timeline();
        let told = |t: &Timeline| t.world().events().iter().map(|event| (event.id, event.at)).collect::<Vec<_>>();
        t.seek(ms(7_300));
        let before = told(&t);
        t.seek(ms(61_000));
        t.seek(ms(7_300));
        assert_eq!(told(&t), before);
        // On another branch the same happened until they parted, and the first keeps what came later.
        t.act(&KILL).unwrap();
        assert_eq!(told(&t)[..before.len()], before);
        t.seek(ms(30_000));
        t.switch(0, ms(61_000)).unwrap();
        assert_eq!(told(&t)[..before.len()], before);
        // Longer ago than anybody remembers some of it is played again.
        t.seek(ms(18_000_000));
        assert!(t.world().events().first() > 0);
        t.seek(ms(3_000_000));
        let since = told(&t)[0].1;
        assert!((2_400_000..2_970_000).contains(&since.as_ms()), "{since:?}");
        assert!(t.keyframes[0].iter().skip(1).all(|world| world.events().iter().next().is_none()));
    }

    #[test]
    fn an_action_that_cannot_be_done_is_dropped() {
        let roles = vec![(NodeId(1), Role::Toy), (NodeId(2), Role::Toy)];
        let world = World::with_nodes(Scenario::cluster("toys", 0, 2), 7, roles);
        let mut t = Timeline::of(world, vec![(ms(1000), START), (ms(2000), KILL)]);
        t.seek(ms(3000));
        assert_eq!(t.session().actions, [(ms(2000), KILL)]);
        assert_eq!(t.world().actions(), [(ms(2000), KILL)]);
    }

    #[test]
    fn the_same_seed_with_another_setting_does_the_same_otherwise() {
        let mut t = Timeline::new(&Session::new("sandbox", 7)).unwrap();
        t.act(&Action::Kill { node: NodeId(1) }).unwrap();
        t.seek(t.now().plus_ms(4000));
        let (before, at) = (t.world().hash(), t.now());
        for (setting, why) in [
            ("min.insync.replicas=2", "changes nothing"),
            ("min.insync.replica=1", "did you mean"),
            ("broker.session.timeout.ms=x", "broker.session.timeout.ms"),
        ] {
            let error = t.vary(setting).expect_err(setting);
            assert!(error.contains(why), "{error}");
            assert_eq!((t.world().hash(), t.branches().len()), (before, 1));
        }
        t.vary("broker.session.timeout.ms=3000").unwrap();
        assert_eq!((t.now(), t.current_branch(), t.original()), (at, 1, Some(0)));
        let fenced = |t: &Timeline| t.world().events_since(0).any(|e| matches!(e.kind, EventKind::BrokerFenced { .. }));
        assert!(fenced(&t), "a shorter session has ended");
        // Its link opens it again, and a fork of it still knows what it is a variation of.
        assert_eq!(Timeline::new(&t.session()).unwrap().world().hash(), t.world().hash());
        t.fork();
        assert_eq!(t.original(), Some(0));
        t.switch(0, at).unwrap();
        assert_eq!((t.world().hash(), t.original()), (before, None));
        assert!(!fenced(&t));
    }

    #[test]
    fn the_same_is_done_in_another_cluster() {
        let text = |racks: [&str; 3]| {
            let racks = racks.iter().zip(1..).map(|(rack, id)| format!("broker {id} broker.rack={rack}\n"));
            format!("brokers=3\n{}topic orders partitions=1 rf=2\nproducer P1", racks.collect::<String>())
        };
        let mut t = Timeline::new(&Session::new(&text(["a", "a", "b"]), 7)).unwrap();
        t.seek(ms(12_000));
        t.act(&Action::Kill { node: NodeId(1) }).unwrap();
        t.seek(ms(14_000));
        assert!(t.rebuild_from_start(&text(["a", "a", "b"])).is_err());
        assert_eq!(t.rebuild_from_start(&text(["a", "b", "c"])), Ok(ms(14_000)));
        t.seek(ms(14_000));
        let branch = &t.branches()[1];
        assert_eq!(branch.setting.as_deref(), Some("broker.rack=b of broker 2, broker.rack=c of broker 3"));
        assert_eq!((branch.actions.len(), t.original(), t.current_branch()), (1, Some(0), 1));
        assert_eq!(Timeline::new(&t.session()).unwrap().world().hash(), t.world().hash());
    }
}
