//! The source of views and events, and the target of actions. This is the only module that refers to the simulator or
//! to a live cluster's messages.

mod backlog;
mod bench;
mod live;
mod secrets;
mod sim;

pub use bench::{Run, bench};
use bytes::Bytes;
use lab_common::id::EventId;
use lab_lessons::{
    format::{
        fill::Variables,
        model::{Lesson, Template},
    },
    questions::{
        quiz::{self, Question, QuestionError},
        stand_in::stand_in,
    },
};
use lab_runtime::{
    machine::Time,
    trace::Event,
    view::{Action, ClusterView, TerminalCommand},
};
pub(crate) use lab_sim::sim::compare::Comparison;
pub use lab_sim::sim::{Choice, Draft, Line, MEASURES, Measure, Scenario, Session, compare::Side, settings};
use lab_sim::{
    goal::Evidence,
    sim::{Outcome, World, write},
};
pub(crate) use live::LiveState;
pub use live::{Live, Socket};
pub use sim::Sim;

/// Validates the scenario `text` by simulating it briefly with `seed`. Returns the URL fragment (without `#`) that
/// opens the scenario. If the scenario is invalid, the error tells the user what to change.
pub fn begin(text: &str, seed: u64) -> Result<String, String> {
    lab_sim::sim::trial::begin(text, seed).map(|session| format!("s={}", session.to_link()))
}

/// A seed and the outcomes of its two simulations: first unchanged, then with the setting under comparison.
pub type SeedResult = (u64, [Outcome; 2]);

/// A cluster that the page can observe and control.
pub enum Backend {
    /// A cluster that is simulated in the browser.
    Sim(Box<Sim>),
    /// A real cluster, reached through a WebSocket to the server that served the page.
    Live(Live),
}

/// A feature of the page, such as rewinding, that a simulated cluster always supports but a real cluster may not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ability {
    Rewind,
    Fork,
    Share,
    Bytes,
    /// The ability to inject faults: to stop, kill and disconnect the cluster's processes.
    Faults,
}

/// A note that tells a learner who uses a real cluster that a quiz answer was computed in the simulator instead.
#[derive(Clone, Debug, PartialEq)]
pub struct StandInNote {
    /// The note's text. It describes the simulated cluster on which the quiz answer was computed, and how that cluster
    /// differs from the learner's real one.
    pub says: String,
    /// A URL fragment that opens the simulation on which the quiz answer was computed.
    pub link: String,
}

/// A request to move the simulation to its next or previous event. The `Interesting` variants stop only at significant
/// events, such as a fault, an election or an ISR change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EventStep {
    Next,
    Previous,
    NextInteresting,
    PreviousInteresting,
}

/// One alternative history of the simulation, as listed on the page. Besides the first run, a branch is created when
/// the user rewinds and acts differently, or reruns the simulation with a changed setting.
#[derive(Clone, Debug, PartialEq)]
pub struct Branch {
    pub name: String,
    pub current: bool,
    /// The index of the simulation branch that this branch split from, and the simulated time of the split. `None` for
    /// the first run.
    pub parent: Option<(usize, Time)>,
    /// The number of events before this branch split from its parent. A rerun with a changed setting starts over
    /// instead of splitting, and has `u64::MAX`.
    pub seen: u64,
    pub head: Time,
}

/// Returns a short label for an action, such as `kill 1`.
pub fn action_label(view: &ClusterView, action: &Action) -> String {
    match action {
        Action::Produce { key: Some(key), .. } => format!("produce key {key}"),
        Action::Produce { .. } => "produce".into(),
        Action::Type { line } if line == lab_client::tool::INTERRUPT => "Ctrl+C".into(),
        Action::Type { line } if line == lab_client::tool::END_OF_INPUT => "Ctrl+D".into(),
        Action::Type { line } => line.split_whitespace().collect::<Vec<_>>().join(" "),
        other => super::words::with_names(view, &lab_sim::sim::print_action(other)),
    }
}

/// Returns the text, with its comments, of the built-in scenario that [`Backend::scenario`] writes as `written`.
pub fn built_in_text(written: &str) -> Option<&'static str> {
    let mut texts = Scenario::built_in().iter().map(|(_, text)| *text);
    texts.find(|text| Scenario::parse(text).is_ok_and(|scenario| write(&scenario.lines()) == written))
}

pub(crate) fn check_setting(text: &str) -> Result<(), String> {
    let says = "Enter a setting and its value, as in min.insync.replicas=1.";
    if text.contains('=') { Ok(()) } else { Err(says.into()) }
}

impl Backend {
    /// Returns why `ability` is unavailable, for display in place of its control, or `None` if it is available.
    pub fn unavailable_reason(&self, ability: Ability) -> Option<String> {
        match self {
            Self::Sim(_) => None,
            Self::Live(live) => live.unavailable_reason(ability),
        }
    }

    pub(crate) fn view(&self) -> ClusterView {
        match self {
            Self::Sim(sim) => sim.view(),
            Self::Live(live) => live.view(),
        }
    }

    /// Returns the time of the cluster state that [`Self::view`] shows: the playback position of a simulation, or the
    /// present for a real cluster.
    pub(crate) fn now(&self) -> Time {
        match self {
            Self::Sim(sim) => sim.now(),
            Self::Live(live) => live.now(),
        }
    }

    /// Returns the time at which the page's timeline begins: the end of a simulated cluster's startup, or zero for a
    /// real cluster.
    pub(crate) fn opens_at(&self) -> Time {
        match self {
            Self::Sim(sim) => sim.opens_at(),
            Self::Live(_) => Time::ZERO,
        }
    }

    /// Returns the latest time that the cluster has run to. After the user rewinds a simulation, this is later than the
    /// displayed time.
    pub(crate) fn head(&self) -> Time {
        match self {
            Self::Sim(sim) => sim.head(),
            Self::Live(live) => live.now(),
        }
    }

    /// Returns the number of events that the cluster has emitted up to the displayed time, [`Self::now`].
    pub(crate) fn event_count(&self) -> usize {
        match self {
            Self::Sim(sim) => sim.event_count(),
            Self::Live(live) => live.event_count(),
        }
    }

    /// Returns the cluster's events from number `index` onwards, oldest first. Events are numbered from 0 as they are
    /// emitted. Those that have since been discarded are omitted.
    pub fn events_since(&self, index: usize) -> Vec<Event> {
        match self {
            Self::Sim(sim) => sim.events_since(index),
            Self::Live(live) => live.events_since(index),
        }
    }

    pub(crate) fn event(&self, id: EventId) -> Option<Event> {
        match self {
            Self::Sim(sim) => sim.event(id),
            Self::Live(live) => live.event(id),
        }
    }

    /// Returns the raw bytes of the request or response whose `Sent` event has this `id`, if they are available.
    pub(crate) fn frame(&self, id: EventId) -> Option<Bytes> {
        match self {
            Self::Sim(sim) => sim.frame(id),
            Self::Live(live) => live.frame(id),
        }
    }

    /// Generates a quiz question from `template` and `seed`, and computes its answer on a copy of the simulation.
    /// `facts` holds the lesson's variables, and `before` the cluster's history so far.
    ///
    /// A real cluster cannot be copied, so a similar simulated one is used, and a note that says so is returned too.
    pub(crate) fn compute_question(
        &self,
        lesson: &Lesson,
        template: &Template,
        facts: &Variables,
        before: &Evidence,
        seed: u64,
    ) -> Result<(Question, Option<StandInNote>), QuestionError> {
        match self {
            Self::Sim(sim) => Ok((sim.ask(lesson, template, facts, before, seed)?, None)),
            Self::Live(_) => {
                let found = stand_in(lesson, template, facts)?;
                let (facts, before) = (found.progress.variables(lesson), &found.progress.evidence);
                let question = Sim::session(&found.session)?.ask(lesson, template, &facts, before, seed)?;
                let link = format!("#s={}", found.answer(&question).to_link());
                Ok((question, Some(StandInNote { says: found.explanation(template), link })))
            }
        }
    }

    /// Returns the simulated world, or `None` for a live cluster.
    pub(crate) fn world(&self) -> Option<&World> {
        match self {
            Self::Sim(sim) => Some(sim.world()),
            Self::Live(_) => None,
        }
    }

    /// A message for the user if the simulation exceeded a limit and stopped.
    pub(crate) fn halted(&self) -> Option<String> {
        let halt = self.world()?.halted()?;
        Some(format!("The simulation stopped at {}: {}.", crate::pace::seconds(halt.at), halt.why))
    }

    /// Returns a message that explains why the quiz question `template` cannot be asked now, or `None` if its
    /// precondition is met. `facts` holds the lesson's variables, and `before` is the cluster history observed so far.
    ///
    /// Always returns `None` for a real cluster, because its questions are computed on a separate simulation.
    pub(crate) fn unmet_precondition(
        &self,
        lesson: &Lesson,
        template: &Template,
        facts: &Variables,
        before: &Evidence,
    ) -> Option<String> {
        match self {
            Self::Sim(_) => quiz::not_now(lesson, template, facts, before),
            Self::Live(_) => None,
        }
    }

    /// Performs a user's action, such as killing a broker. The simulator returns an error immediately if it rejects the
    /// action. For a real cluster, `Ok` means only that the action was sent, and a rejection is reported later.
    pub(crate) fn act(&mut self, action: &Action) -> Result<(), String> {
        match self {
            Self::Sim(sim) => sim.act(action),
            Self::Live(live) => live.act(action),
        }
    }

    /// Returns the latest Kafka tool command typed into the page's terminal, with its output so far, or `None` if there
    /// is none.
    pub(crate) fn typed(&self) -> Option<TerminalCommand> {
        match self {
            Self::Sim(sim) => sim.typed(),
            Self::Live(live) => live.typed(),
        }
    }

    /// Advances the simulation towards the time `to`. The work per call is limited, so it may stop earlier. Has no
    /// effect on a real cluster, which runs in real time.
    pub(crate) fn run_until(&mut self, to: Time) {
        if let Self::Sim(sim) = self {
            sim.run_until(to);
        }
    }

    pub(crate) fn seek(&mut self, to: Time) {
        if let Self::Sim(sim) = self {
            sim.seek(to);
        }
    }

    /// Moves the simulation to the next or previous event, as `step` selects, and returns that event. `EventStep::Next` and
    /// `EventStep::Previous` skip routine events such as heartbeats unless `background` is set. Returns `None` if there is
    /// no such event, or on a real cluster.
    pub(crate) fn step(&mut self, step: EventStep, background: bool) -> Option<Event> {
        match self {
            Self::Sim(sim) => sim.step(step, background),
            Self::Live(_) => None,
        }
    }

    pub(crate) fn branches(&self) -> Vec<Branch> {
        self.named_branches(&|_| None)
    }

    /// Returns the name of the run on screen. That of a rerun lists the settings that differ from the first run.
    pub fn shown_run(&self) -> String {
        self.branches().into_iter().find(|branch| branch.current).map(|branch| branch.name).unwrap_or_default()
    }

    /// Returns the branches, each named after its first action if `label` gives that a text.
    pub(crate) fn named_branches(&self, label: &dyn Fn(&Action) -> Option<String>) -> Vec<Branch> {
        match self {
            Self::Sim(sim) => sim.branches(label),
            Self::Live(_) => Vec::new(),
        }
    }

    /// Starts a rerun of the simulation with the same seed and one changed `setting`, such as `rf=2`. The original run
    /// is kept for comparison. Returns the time to which the caller should play the rerun, or fails on a real cluster.
    pub(crate) fn vary(&mut self, setting: &str) -> Result<Time, String> {
        match self {
            Self::Sim(sim) => sim.vary(setting),
            Self::Live(live) => Err(live.unavailable_reason(Ability::Fork).unwrap_or_default()),
        }
    }

    /// Switches to a rerun with the same seed and user actions, but with the scenario `text`. Keeps the original run
    /// for comparison. Returns the time up to which to play the rerun, or fails on a real cluster.
    pub(crate) fn rebuild(&mut self, text: &str) -> Result<Time, String> {
        match self {
            Self::Sim(sim) => sim.rebuild(text),
            Self::Live(live) => Err(live.unavailable_reason(Ability::Fork).unwrap_or_default()),
        }
    }

    /// Checks that the simulation can be rerun with one changed `setting`, such as `rf=2` (replication factor 2).
    /// Returns the current, unchanged run encoded as in a share link, or the reason why it cannot be rerun.
    pub fn can_vary(&self, setting: &str) -> Result<String, String> {
        check_setting(setting)?;
        match self {
            Self::Sim(sim) => sim.can_vary(setting),
            Self::Live(live) => Err(live.unavailable_reason(Ability::Fork).unwrap_or_default()),
        }
    }

    /// Returns the number of actions performed in the simulation up to the playback position, excluding read-only
    /// terminal commands. Returns `None` for a real cluster.
    pub(crate) fn action_count(&self) -> Option<usize> {
        match self {
            Self::Sim(sim) => Some(sim.action_count()),
            Self::Live(_) => None,
        }
    }

    /// If the page shows a rerun with changed settings, or a branch of one, returns the original run's (branch index in
    /// the timeline, number of user actions).
    pub(crate) fn original(&self) -> Option<(usize, usize)> {
        match self {
            Self::Sim(sim) => sim.original(),
            Self::Live(_) => None,
        }
    }

    /// Advances the original run to `until`, to compare it with a rerun that has changed settings. Returns its cluster
    /// state and its new events, without routine ones such as heartbeats. Returns `None` if no rerun is being shown.
    pub(crate) fn play_original(&mut self, until: Time) -> Option<(ClusterView, Vec<Event>)> {
        match self {
            Self::Sim(sim) => sim.play_original(until),
            Self::Live(_) => None,
        }
    }

    pub(crate) fn fork(&mut self) -> Result<(), String> {
        match self {
            Self::Sim(sim) => sim.fork(),
            Self::Live(live) => Err(live.unavailable_reason(Ability::Fork).unwrap_or_default()),
        }
    }

    pub(crate) fn switch(&mut self, branch: usize) -> Result<(), String> {
        match self {
            Self::Sim(sim) => sim.switch(branch),
            Self::Live(live) => Err(live.unavailable_reason(Ability::Fork).unwrap_or_default()),
        }
    }

    /// Returns the differences between two alternative histories of the simulation. `left` and `right` are indices into
    /// the list that `branches` returns. Fails on a real cluster.
    pub fn compare(&self, left: usize, right: usize) -> Result<Comparison, String> {
        match self {
            Self::Sim(sim) => sim.compare(left, right),
            Self::Live(live) => Err(live.unavailable_reason(Ability::Fork).unwrap_or_default()),
        }
    }

    /// Returns the URL fragment of a share link, which reopens the simulation in its current state. Fails on a real
    /// cluster, or if the simulation exceeds the limits for a link.
    pub fn share(&self) -> Result<String, String> {
        match self {
            Self::Sim(sim) => Ok(format!("s={}", sim.shareable_link()?)),
            Self::Live(live) => Err(live.unavailable_reason(Ability::Share).unwrap_or_default()),
        }
    }

    /// Returns the text that a share link uses to reproduce this simulation. It encodes the scenario, the seed and the
    /// actions, without the passwords that the user has entered. Returns `None` for a real cluster.
    pub(crate) fn session(&self) -> Option<String> {
        match self {
            Self::Sim(sim) => Some(sim.stored_link()),
            Self::Live(_) => None,
        }
    }

    /// Returns the simulation's scenario as text, with one line for each topic, client or other item. Returns `None`
    /// for a real cluster.
    pub fn scenario(&self) -> Option<String> {
        self.world().map(|world| write(&world.scenario().lines()))
    }

    /// Returns the simulation's random seed, or `None` for a real cluster.
    pub(crate) fn seed(&self) -> Option<u64> {
        match self {
            Self::Sim(sim) => Some(sim.seed()),
            Self::Live(_) => None,
        }
    }

    pub(crate) fn live(&self) -> Option<LiveState> {
        match self {
            Self::Sim(_) => None,
            Self::Live(live) => Some(live.state()),
        }
    }

    /// Whether the view is current. That of a disconnected cluster stays as it was, although its clock advances.
    pub(crate) fn is_observable(&self) -> bool {
        self.live().is_none_or(|live| live.connected)
    }
}

#[cfg(test)]
mod tests {
    use lab_client::tool::{END_OF_INPUT, INTERRUPT};

    use super::*;

    #[test]
    fn a_typed_line_is_labelled_as_it_was_typed() {
        let label = |line: &str| action_label(&ClusterView::default(), &Action::Type { line: line.into() });
        assert_eq!(
            [END_OF_INPUT, INTERRUPT, "kafka-topics --list"].map(label),
            ["Ctrl+D", "Ctrl+C", "kafka-topics --list"]
        );
    }
}
