//! The source of views and events, and the target of actions. This is the only module that refers to the simulator or
//! the WebSocket.

mod bench;
mod live;
mod sim;
mod worker;

use bytes::Bytes;
use lab_core::{
    goal::Evidence,
    id::{EventId, NodeId},
    seam::Time,
    sim::{World, write},
    trace::{Event, FrameFacts},
    view::{Action, ClusterView, TerminalCommand},
};

pub use bench::{Run, bench};
pub use lab_core::sim::{
    Choice, Draft, Line, MEASURES, Measure, Session,
    compare::{Comparison, Side},
    settings, starts,
};
use lab_lessons::{
    Lesson, Template, Variables,
    quiz::{self, Question, QuestionError},
    stand_in,
};

pub use live::{Live, LiveState};
pub use sim::Sim;
pub use worker::{RunningWorker, SeedResult, Task, work};

/// Validates a scenario with a trial run. Returns its URL fragment without `#`, or a message that says what to change.
pub fn begin(text: &str, seed: u64) -> Result<String, String> {
    lab_core::sim::trial::begin(text, seed).map(|session| format!("s={}", session.to_link()))
}

/// A cluster that the page can observe and control.
pub enum Backend {
    /// Simulated in this page.
    Sim(Box<Sim>),
    /// Real processes behind a WebSocket.
    Live(Live),
}

/// A capability that only some backends have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ability {
    Rewind,
    Fork,
    Share,
    Bytes,
    /// Stopping, killing and disconnecting processes.
    Faults,
}

/// Describes the simulated cluster that stood in for a live one to compute a quiz question.
#[derive(Clone, Debug, PartialEq)]
pub struct StandInNote {
    /// Text that describes the stand-in and how it differs from the live cluster.
    pub says: String,
    /// A link to the simulation that shows the answer.
    pub link: String,
}

/// The event that a step moves to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    Next,
    Previous,
    NextInteresting,
    PreviousInteresting,
}

/// One branch of the timeline, as listed in the branch selector.
#[derive(Clone, Debug, PartialEq)]
pub struct Branch {
    pub name: String,
    pub current: bool,
    /// The index of the parent branch and the time of the fork.
    pub parent: Option<(usize, Time)>,
    /// The number of events before the fork.
    pub seen: u64,
    pub head: Time,
}

impl Backend {
    /// Returns why `ability` is unavailable, for display in place of its control, or `None` if it is available.
    pub fn unavailable_reason(&self, ability: Ability) -> Option<String> {
        match self {
            Self::Sim(_) => None,
            Self::Live(live) => live.unavailable_reason(ability),
        }
    }

    pub fn view(&self) -> ClusterView {
        match self {
            Self::Sim(sim) => sim.view(),
            Self::Live(live) => live.view(),
        }
    }

    /// The instant that [`Self::view`] shows.
    pub fn now(&self) -> Time {
        match self {
            Self::Sim(sim) => sim.now(),
            Self::Live(live) => live.now(),
        }
    }

    /// The time at which the cluster has started up, where the timeline begins.
    pub fn opens_at(&self) -> Time {
        match self {
            Self::Sim(sim) => sim.opens_at(),
            Self::Live(_) => Time::ZERO,
        }
    }

    /// The end of the recorded history.
    pub fn head(&self) -> Time {
        match self {
            Self::Sim(sim) => sim.head(),
            Self::Live(live) => live.now(),
        }
    }

    /// Number of events up to [`Self::now`].
    pub fn event_count(&self) -> usize {
        match self {
            Self::Sim(sim) => sim.event_count(),
            Self::Live(live) => live.event_count(),
        }
    }

    /// Returns the retained events from position `index` on, oldest first.
    pub fn events_since(&self, index: usize) -> Vec<Event> {
        match self {
            Self::Sim(sim) => sim.events_since(index),
            Self::Live(live) => live.events_since(index),
        }
    }

    pub fn event(&self, id: EventId) -> Option<Event> {
        match self {
            Self::Sim(sim) => sim.event(id),
            Self::Live(live) => live.event(id),
        }
    }

    /// Returns the bytes of the frame of this `Sent` event.
    pub fn frame(&self, id: EventId) -> Option<Bytes> {
        match self {
            Self::Sim(sim) => sim.frame(id),
            Self::Live(live) => live.frame(id),
        }
    }

    /// Computes a quiz question on a copy of the world. A live cluster cannot be copied, so a simulated cluster stands
    /// in for it, and the returned `StandInNote` describes that simulation.
    pub fn compute_question(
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
    pub fn world(&self) -> Option<&World> {
        match self {
            Self::Sim(sim) => Some(sim.world()),
            Self::Live(_) => None,
        }
    }

    /// A message for the user if the simulation exceeded a limit and stopped.
    pub fn halted(&self) -> Option<String> {
        let halt = self.world()?.halted()?;
        Some(format!("The simulation stopped at {}: {}.", crate::pace::seconds(halt.at), halt.why))
    }

    /// Returns the unmet precondition of a quiz question, if any. A live cluster's stand-in always meets it.
    pub fn unmet_precondition(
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

    /// Performs an action. The simulator returns the result immediately; a live cluster reports it asynchronously.
    pub fn act(&mut self, action: &Action) -> Result<(), String> {
        match self {
            Self::Sim(sim) => sim.act(action),
            Self::Live(live) => live.act(action),
        }
    }

    /// The terminal's latest command and its output.
    pub fn typed(&self) -> Option<TerminalCommand> {
        match self {
            Self::Sim(sim) => sim.typed(),
            Self::Live(live) => live.typed(),
        }
    }

    /// Advances the simulation towards `to`. Has no effect on a live cluster, which runs in real time.
    pub fn run_until(&mut self, to: Time) {
        if let Self::Sim(sim) = self {
            sim.run_until(to);
        }
    }

    pub fn seek(&mut self, to: Time) {
        if let Self::Sim(sim) = self {
            sim.seek(to);
        }
    }

    /// Steps to the next or previous event and returns it, if there is one.
    pub fn step(&mut self, step: Step, background: bool) -> Option<Event> {
        match self {
            Self::Sim(sim) => sim.step(step, background),
            Self::Live(_) => None,
        }
    }

    /// Returns the send and arrival times of the visible frame that arrives next.
    pub fn flight(&mut self, is_shown: &dyn Fn(&FrameFacts) -> bool) -> Option<(Time, Time)> {
        match self {
            Self::Sim(sim) => sim.flight(is_shown),
            Self::Live(_) => None,
        }
    }

    /// The brokers of a simulated cluster, without the cost of a whole view.
    pub(crate) fn brokers(&self) -> Vec<NodeId> {
        self.world().map(|world| world.scenario().brokers.clone()).unwrap_or_default()
    }

    pub fn branches(&self) -> Vec<Branch> {
        match self {
            Self::Sim(sim) => sim.branches(),
            Self::Live(_) => Vec::new(),
        }
    }

    /// Starts a new current branch that reruns the same seed with `setting`, given in scenario syntax. The branch is
    /// positioned at its start. Returns the time to which the caller should play it.
    pub fn vary(&mut self, setting: &str) -> Result<Time, String> {
        match self {
            Self::Sim(sim) => sim.vary(setting),
            Self::Live(live) => Err(live.unavailable_reason(Ability::Fork).unwrap_or_default()),
        }
    }

    /// Replays the same seed and actions on another scenario. Otherwise like [`Self::vary`].
    pub fn rebuild(&mut self, text: &str) -> Result<Time, String> {
        match self {
            Self::Sim(sim) => sim.rebuild(text),
            Self::Live(live) => Err(live.unavailable_reason(Ability::Fork).unwrap_or_default()),
        }
    }

    /// Checks that the current session can be rerun with `setting`. Returns the session in link form, or the reason
    /// that it cannot be rerun.
    pub fn can_vary(&self, setting: &str) -> Result<String, String> {
        match self {
            Self::Sim(sim) => sim.can_vary(setting),
            Self::Live(live) => Err(live.unavailable_reason(Ability::Fork).unwrap_or_default()),
        }
    }

    /// The number of actions so far on the current branch. `None` for a live cluster.
    pub fn action_count(&self) -> Option<usize> {
        match self {
            Self::Sim(sim) => Some(sim.action_count()),
            Self::Live(_) => None,
        }
    }

    /// If the current branch is a variation, returns the index of its baseline branch and the baseline's number of
    /// actions.
    pub fn original(&self) -> Option<(usize, usize)> {
        match self {
            Self::Sim(sim) => sim.original(),
            Self::Live(_) => None,
        }
    }

    /// Advances the baseline run to `until`. Returns its view at that time and its non-background events since the last
    /// call. The first call for a run returns all such events from the start.
    pub fn play_original(&mut self, until: Time) -> Option<(ClusterView, Vec<Event>)> {
        match self {
            Self::Sim(sim) => sim.play_original(until),
            Self::Live(_) => None,
        }
    }

    pub fn fork(&mut self) -> Result<(), String> {
        match self {
            Self::Sim(sim) => sim.fork(),
            Self::Live(live) => Err(live.unavailable_reason(Ability::Fork).unwrap_or_default()),
        }
    }

    pub fn switch(&mut self, branch: usize) -> Result<(), String> {
        match self {
            Self::Sim(sim) => sim.switch(branch),
            Self::Live(live) => Err(live.unavailable_reason(Ability::Fork).unwrap_or_default()),
        }
    }

    /// Returns the differences between two branches.
    pub fn compare(&self, left: usize, right: usize) -> Result<Comparison, String> {
        match self {
            Self::Sim(sim) => sim.compare(left, right),
            Self::Live(live) => Err(live.unavailable_reason(Ability::Fork).unwrap_or_default()),
        }
    }

    /// Returns the URL fragment that reopens the current state.
    pub fn share(&self) -> Result<String, String> {
        match self {
            Self::Sim(sim) => Ok(format!("s={}", sim.shareable_link()?)),
            Self::Live(live) => Err(live.unavailable_reason(Ability::Share).unwrap_or_default()),
        }
    }

    /// Returns the simulated session, including all its actions, in link form.
    pub fn session(&self) -> Option<String> {
        match self {
            Self::Sim(sim) => Some(sim.link()),
            Self::Live(_) => None,
        }
    }

    /// Returns the simulated world's scenario text, one line per item.
    pub fn scenario(&self) -> Option<String> {
        self.world().map(|world| write(&world.scenario().lines()))
    }

    /// Seed of a simulated world.
    pub fn seed(&self) -> Option<u64> {
        match self {
            Self::Sim(sim) => Some(sim.seed()),
            Self::Live(_) => None,
        }
    }

    pub fn live(&self) -> Option<LiveState> {
        match self {
            Self::Sim(_) => None,
            Self::Live(live) => Some(live.state()),
        }
    }
}
