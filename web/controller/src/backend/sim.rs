//! The cluster simulated in this page.

use bytes::Bytes;
use lab_client::tool::is_inspection;
use lab_common::{id::EventId, text::tenths};
use lab_lessons::{
    format::{
        fill::Variables,
        model::{Lesson, Template},
    },
    questions::quiz::{self, Question, QuestionError},
};
use lab_runtime::{
    machine::Time,
    trace::Event,
    view::{Action, ClusterView, TerminalCommand},
};
use lab_sim::{
    goal::Evidence,
    sim::{self, Session, World, timeline::Timeline},
};

use super::{Branch, EventStep, secrets::without_secrets};
use crate::lenient::{parse, to_json};

/// The maximum simulated time, in milliseconds, to search for the next event when the user steps forward.
const LOOK_AHEAD_MS: u64 = 30_000;
/// The maximum number of simulator steps that one call to `run_until` executes. The remaining steps run in the next
/// animation frame, so that a busy simulation cannot freeze the page.
const MAX_STEPS_PER_CALL: usize = 20_000;
/// The maximum number of simulator steps (a few seconds of work) to replay before showing a simulation, such as one
/// from a share link. Any remaining steps are replayed after the page becomes interactive.
const OPENING_STEPS: usize = 200_000;
/// The step limit for replays that must complete before the page can continue, such as restoring a saved lesson. A
/// replay that needs more simulator steps fails.
const MAX_REPLAY_STEPS: usize = 2_000_000;
/// The number of simulator steps to replay between two observations. They cause far fewer events than the history keeps.
const OBSERVED_STEPS: usize = 2000;
/// The maximum length, in characters, of the action text (such as `kill 1`) in a branch's name. A branch is an
/// alternative history of the simulation, named after its first action.
const MAX_ACTION_CHARS: usize = 60;

pub struct Sim {
    timeline: Timeline,
    original: Option<Original>,

    /// The saved playback position, if opening the simulation hit the step limit before reaching it. The page must then
    /// play on to this time.
    unreached: Option<Time>,
}

/// A separate copy of the original run, which is played alongside a rerun with changed settings so that the two can be
/// compared.
struct Original {
    /// Identifies the simulation run that was copied: the index of its branch, and its number of user actions. If
    /// either changes, the copy is rebuilt.
    run: (usize, usize),
    timeline: Timeline,
    /// How many of the original run's events `play_original` has already returned. The next call returns only later
    /// ones.
    reported: usize,
}

impl Sim {
    /// Creates a simulation of the scenario `sandbox`, for a page that has no cluster of its own.
    pub fn sandbox(seed: u64) -> Result<Self, String> {
        Self::scenario("sandbox", seed)
    }

    /// Creates a simulation of the cluster that `text` describes, positioned at its start. `text` is a preset
    /// scenario's name or a full scenario definition, escaped as in a URL.
    pub(crate) fn scenario(text: &str, seed: u64) -> Result<Self, String> {
        let text = sim::unescape(text).map_err(|why| format!("its scenario {why}"))?;
        Self::open(&Session::new(&text, seed), OPENING_STEPS)
    }

    /// Opens a lesson's cluster at the lesson's start time.
    pub(crate) fn lesson(lesson: &Lesson, seed: u64) -> Result<Self, String> {
        Self::session(&Session { cursor: lesson.begins_at, ..Session::new(&lesson.scenario, seed) })
    }

    /// Restores a lesson's saved simulation from `link`, which is encoded like a share link. Returns the simulation at
    /// its saved position, and the cluster's state when the lesson began.
    ///
    /// Returns `None` if the link is invalid or the lesson has changed since the save.
    pub(crate) fn resume(lesson: &Lesson, link: &str) -> Option<(Self, ClusterView)> {
        let session = Session::from_link(link).ok()?;
        if !lesson.can_resume(&session.scenario, session.seed) || session.cursor < lesson.begins_at {
            return None;
        }
        // Actions taken before time advanced share the lesson's start time, but are not part of its initial state.
        let earlier = session.actions.iter().filter(|(at, _)| *at < lesson.begins_at).cloned().collect();
        let begin = Session { actions: earlier, cursor: lesson.begins_at, ..session.clone() };
        Some((Self::session(&session).ok()?, Self::session(&begin).ok()?.view()))
    }

    /// Simulates `lesson` up to the start of `step`. Also returns the cluster's state at the start of the lesson.
    pub fn before_step(lesson: &Lesson, step: &str) -> Result<(Self, ClusterView), String> {
        Ok((Self::session(&lesson.session_before(step)?)?, Self::lesson(lesson, lesson.seed)?.view()))
    }

    /// Creates a simulation by replaying `session` (a scenario, seed and actions) up to its saved playback position.
    /// Fails if that takes too many simulator steps.
    pub fn session(session: &Session) -> Result<Self, String> {
        let sim = Self::open(session, MAX_REPLAY_STEPS)?;
        match sim.unreached {
            None => Ok(sim),
            Some(_) => Err(format!("replaying it takes more than {MAX_REPLAY_STEPS} steps")),
        }
    }

    /// Creates a simulation by replaying `session` up to its saved playback position. If that takes more than
    /// `max_steps` steps, stops early and stores the position in `unreached`, so that the caller can finish the replay.
    fn open(session: &Session, max_steps: usize) -> Result<Self, String> {
        let (mut timeline, cursor) = Timeline::at_start(session)?;
        let unreached = (!timeline.play(cursor, max_steps)).then_some(cursor);
        Ok(Self { timeline, original: None, unreached })
    }

    /// Creates a simulation that begins with `world`, and in which the actions of `later` are still to come.
    pub(crate) fn beginning_with(world: &World, later: &World) -> Self {
        let timeline = sim::timeline::beginning_with(world.clone(), later.actions().to_vec());
        Self { timeline, original: None, unreached: None }
    }

    /// Returns a copy with the same branches.
    pub(crate) fn copy(&self) -> Self {
        Self { timeline: self.timeline.clone(), original: None, unreached: None }
    }

    /// Returns the saved playback position if opening the session ran out of steps before getting there. The caller
    /// should then play on to that time.
    pub(crate) fn unreached(&self) -> Option<Time> {
        self.unreached
    }

    /// Restores the future of a simulation that was saved after a rewind. Simulates up to `head`, the furthest time
    /// that the run had reached, and then returns to the current position.
    ///
    /// Runs at most `OPENING_STEPS` steps, and does nothing while the saved position is still being replayed.
    pub fn restore_head(&mut self, head: Time) {
        let now = self.now();
        if head > now && self.unreached.is_none() {
            self.timeline.play(head, OPENING_STEPS);
            self.timeline.seek(now);
        }
    }

    /// Generates a quiz question from `template`, and computes its answer on a copy of the simulation. `facts` holds
    /// the lesson's variables, `before` is the cluster history observed so far, and `seed` determines the question's
    /// random choices.
    pub(crate) fn ask(
        &self,
        lesson: &Lesson,
        template: &Template,
        facts: &Variables,
        before: &Evidence,
        seed: u64,
    ) -> Result<Question, QuestionError> {
        quiz::ask(lesson, template, facts, before, self.timeline.world(), seed)
    }

    pub(crate) fn world(&self) -> &World {
        self.timeline.world()
    }

    /// Opens the simulation that a share link encodes. If the link ends in `&if=SETTING`, shows a rerun with that
    /// setting changed, and keeps the original run for comparison.
    pub fn from_link(link: &str) -> Result<Self, String> {
        let (link, setting) = link.split_once("&if=").map_or((link, None), |(link, setting)| (link, Some(setting)));
        let session = Session::from_link(link).map_err(|error| error.to_string())?;
        let Some(setting) = setting else { return Self::open(&session, OPENING_STEPS) };
        let mut sim = Self::session(&session)?;
        let cursor = sim.timeline.vary_from_start(&sim::unescape(setting)?)?;
        sim.unreached = (!sim.timeline.play(cursor, OPENING_STEPS)).then_some(cursor);
        Ok(sim)
    }

    /// Returns the current branch as a link, for this tab alone.
    pub(crate) fn link(&self) -> String {
        self.timeline.session().to_link()
    }

    /// Like [`Self::link`], for progress, which the learner may save as a file.
    pub(super) fn stored_link(&self) -> String {
        without_secrets(self.timeline.session(), true).to_link()
    }

    /// Returns all branches as text for [`Self::restore_branches`], unless there is only one.
    pub(crate) fn stored_branches(&self) -> Option<String> {
        (self.timeline.branches().len() > 1).then(|| to_json(&self.timeline.stored_branches()))
    }

    /// Puts the other branches of a resumed run around its current one.
    pub fn restore_branches(&mut self, text: &str) {
        if let Some(stored) = parse(text) {
            self.timeline.restore_branches(&stored);
        }
    }

    /// Returns the simulation's scenario, seed and actions, encoded for a share link. Fails if the link could not be
    /// opened again, for example because it exceeds a limit.
    pub(crate) fn shareable_link(&self) -> Result<String, String> {
        let link = without_secrets(self.timeline.session(), false).to_link();
        Session::from_link(&link).map_err(|error| format!("This session cannot be shared: {error}."))?;
        Ok(link)
    }

    pub(crate) fn seed(&self) -> u64 {
        self.timeline.world().seed()
    }

    pub fn view(&self) -> ClusterView {
        self.timeline.world().view()
    }

    /// Replays a copy of the current branch, and returns its view at each of these past seconds.
    pub(crate) fn past_views(&self, seconds: std::ops::Range<u64>) -> impl Iterator<Item = ClusterView> {
        let mut timeline = self.timeline.clone();
        seconds.map(move |second| {
            timeline.seek(Time::from_ms(second * 1000));
            timeline.world().view()
        })
    }

    pub(crate) fn now(&self) -> Time {
        self.timeline.now()
    }

    pub(crate) fn opens_at(&self) -> Time {
        self.timeline.world().scenario().opens_at
    }

    pub(crate) fn head(&self) -> Time {
        self.timeline.head()
    }

    pub(crate) fn event_count(&self) -> usize {
        self.timeline.world().events().len()
    }

    pub(crate) fn events_since(&self, index: usize) -> Vec<Event> {
        self.timeline.world().events_since(index).cloned().collect()
    }

    /// Passes to `evidence` the events that left the history before it saw them, by replaying a copy of the run. This
    /// happens when a long run is resumed or changes its branch.
    pub(crate) fn observe_evicted(&self, evidence: &mut Evidence) {
        let first_kept = self.world().events().first() as u64;
        if evidence.seen() >= first_kept {
            return;
        }
        let (mut replay, mut is_done) = (self.timeline.clone(), false);
        replay.seek(evidence.view().at.min(self.now()));
        while evidence.seen() < first_kept && !is_done {
            is_done = replay.play(self.now(), OBSERVED_STEPS);
            evidence.observe(&replay.world().view(), replay.world().events_since(evidence.seen() as usize));
        }
    }

    pub(crate) fn event(&self, id: EventId) -> Option<Event> {
        self.timeline.world().event(id).cloned()
    }

    pub(crate) fn frame(&self, id: EventId) -> Option<Bytes> {
        self.timeline.frame(id).map(|(_, bytes)| bytes)
    }

    pub(crate) fn act(&mut self, action: &Action) -> Result<(), String> {
        self.timeline.act(action)
    }

    pub(crate) fn typed(&self) -> Option<TerminalCommand> {
        self.timeline.world().typed()
    }

    pub(crate) fn run_until(&mut self, to: Time) {
        self.timeline.play(to, MAX_STEPS_PER_CALL);
    }

    pub(crate) fn seek(&mut self, to: Time) {
        self.timeline.seek(to);
    }

    pub(crate) fn step(&mut self, step: EventStep, background: bool) -> Option<Event> {
        let matches: fn(&Event) -> bool = if background { |_| true } else { sim::visible };
        match step {
            EventStep::Next => self.timeline.next_event(matches, LOOK_AHEAD_MS),
            EventStep::Previous => self.timeline.previous_event(matches),
            EventStep::NextInteresting => self.timeline.next_event(sim::interesting, LOOK_AHEAD_MS),
            EventStep::PreviousInteresting => self.timeline.previous_event(sim::interesting),
        }
    }

    pub(crate) fn branches(&self, label: &dyn Fn(&Action) -> Option<String>) -> Vec<Branch> {
        let current = self.timeline.current_branch();
        let name = |i: usize, b: &sim::timeline::Branch| match b.parent {
            None => "first run".to_string(),
            Some(_) if b.setting.is_some() => format!("with {}", self.settings(i).join(", ")),
            Some((_, at)) => {
                // The parent's actions precede the fork, so name the branch after the first action from the fork on.
                let own = b.actions.iter().find(|(done, action)| *done >= at && !is_recorded(action));
                let place = format!("branch {i}, from {}", tenths(at.as_ms()));
                let Some(mut own) = own.map_or(Some("no actions yet".into()), |(_, action)| label(action)) else {
                    return place;
                };
                if let Some((end, _)) = own.char_indices().nth(MAX_ACTION_CHARS) {
                    own.replace_range(end.., "…");
                }
                format!("{place}: {own}")
            }
        };
        let branch = |(i, b): (usize, &sim::timeline::Branch)| Branch {
            name: name(i, b),
            current: i == current,
            parent: b.parent,
            // A changed setting starts a separate run, which is reported from the start of the lesson.
            seen: if b.setting.is_some() { u64::MAX } else { b.seen },
            head: b.head,
        };
        self.timeline.branches().iter().enumerate().map(branch).collect()
    }

    /// Returns the settings, such as `acks=0`, in which a rerun differs from the simulation's first run, oldest change
    /// first. `branch` is the rerun's index in the timeline.
    fn settings(&self, branch: usize) -> Vec<&str> {
        let branch = &self.timeline.branches()[branch];
        let mut settings = branch.parent.map_or_else(Vec::new, |(parent, _)| self.settings(parent));
        settings.extend(branch.setting.as_deref());
        settings
    }

    pub(crate) fn compare(&self, left: usize, right: usize) -> Result<sim::compare::Comparison, String> {
        sim::compare::compare(&self.timeline, left, right)
    }

    pub(crate) fn vary(&mut self, setting: &str) -> Result<Time, String> {
        self.timeline.vary_from_start(setting)
    }

    pub(crate) fn rebuild(&mut self, text: &str) -> Result<Time, String> {
        self.timeline.rebuild_from_start(text)
    }

    pub(crate) fn can_vary(&self, setting: &str) -> Result<String, String> {
        let session = self.timeline.session();
        sim::WhatIf::new(&session, setting)?;
        Ok(without_secrets(session, false).to_link())
    }

    pub(crate) fn action_count(&self) -> usize {
        let looks =
            |action: &Action| is_recorded(action) || matches!(action, Action::Type { line } if is_inspection(line));
        self.timeline.world().actions().iter().filter(|(_, action)| !looks(action)).count()
    }

    pub(crate) fn original(&self) -> Option<(usize, usize)> {
        self.timeline.original().map(|branch| (branch, self.timeline.branches()[branch].actions.len()))
    }

    pub(crate) fn play_original(&mut self, until: Time) -> Option<(ClusterView, Vec<Event>)> {
        let run = self.original()?;
        if self.original.as_ref().is_none_or(|original| original.run != run) {
            let mut timeline = self.timeline.clone();
            timeline.switch(run.0, until).ok()?;
            self.original = Some(Original { run, timeline, reported: 0 });
        }
        let Original { timeline, reported, .. } = self.original.as_mut()?;
        timeline.seek(until);
        let events = timeline.world().events_since(*reported).filter(|event| !event.kind.is_background()).cloned();
        let events = events.collect();
        *reported = timeline.world().events().len();
        Some((timeline.world().view(), events))
    }

    pub(crate) fn fork(&mut self) -> Result<(), String> {
        self.timeline.fork();
        Ok(())
    }

    pub(crate) fn switch(&mut self, branch: usize) -> Result<(), String> {
        let at = self.timeline.branches().get(branch).map_or(Time::ZERO, |b| b.head);
        self.timeline.switch(branch, at)
    }
}

/// Whether `action` is a request of a challenge's program, rather than something that the user did.
fn is_recorded(action: &Action) -> bool {
    matches!(action, Action::Wire { .. })
}

impl Sim {
    /// Returns a simulation of `scenario` in which the console commands in `lines` have been run, each followed by one
    /// second of simulated time. For tests; panics on any error.
    pub fn after(scenario: &str, lines: &[&str]) -> Self {
        let mut sim = Self::scenario(scenario, 1).expect("a scenario");
        for line in lines {
            crate::words::parse(line, &sim.view()).and_then(|action| sim.act(&action)).expect(line);
            sim.seek(sim.now().plus_ms(1000));
        }
        sim
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn goals_see_events_that_the_history_has_evicted() {
        let mut sim = Sim::after("three-brokers", &[]);
        let (mut resumed, mut watching) = (Evidence::begin(&sim.view()), Evidence::begin(&sim.view()));
        sim.act(&Action::Kill { node: lab_common::id::NodeId(1) }).unwrap();
        let killed = sim.event_count();
        while sim.world().events().first() <= killed {
            sim.seek(sim.now().plus_ms(1000));
            watching.observe(&sim.view(), &sim.events_since(watching.seen() as usize));
        }
        sim.observe_evicted(&mut resumed);
        resumed.observe(&sim.view(), &sim.events_since(resumed.seen() as usize));
        assert_eq!((resumed.seen(), resumed.facts().len()), (watching.seen(), watching.facts().len()));
    }
}
