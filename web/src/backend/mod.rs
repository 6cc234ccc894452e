//! Where views and events come from, and where actions go. The only folder that names the simulator or the socket.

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
    view::{Action, ClusterView, Typed},
};

pub use bench::{Run, bench};
pub use lab_core::sim::{
    Choice, Draft, Line, MEASURES, Measure, Session,
    compare::{Comparison, Side},
    settings, starts,
};
use lab_lessons::{
    Lesson, Template, Variables,
    quiz::{self, Question, Unasked},
    stand_in,
};

pub use live::{Live, LiveState};
pub use sim::Sim;
pub use worker::{Ended, Task, Working, work};

/// Tries a scenario out; its address without `#`, or the sentence that says what to change.
pub fn begin(text: &str, seed: u64) -> Result<String, String> {
    lab_core::sim::trial::begin(text, seed).map(|session| format!("s={}", session.to_link()))
}

/// A cluster that can be watched and acted upon.
pub enum Backend {
    /// Simulated in this page.
    Sim(Box<Sim>),
    /// Real processes behind a WebSocket.
    Live(Live),
}

/// What not every backend can do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ability {
    Rewind,
    Fork,
    Share,
    Bytes,
    /// Stopping, killing and cutting off its processes.
    Faults,
}

/// The simulated cluster that a question about real processes was asked of.
#[derive(Clone, Debug, PartialEq)]
pub struct Instead {
    /// Which it is, and what is not as on the real one.
    pub says: String,
    /// Address of the page on which the answer happens.
    pub link: String,
}

/// Which event a step goes to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    Next,
    Previous,
    NextInteresting,
    PreviousInteresting,
}

/// One line of history, to be named and switched to.
#[derive(Clone, Debug, PartialEq)]
pub struct Branch {
    pub name: String,
    pub current: bool,
    /// Number of the branch it left, and when.
    pub parent: Option<(usize, Time)>,
    /// Events until then.
    pub seen: u64,
    pub head: Time,
}

impl Backend {
    /// `None` if it can; else the reason, to be shown where the control would be.
    pub fn cannot(&self, ability: Ability) -> Option<String> {
        match self {
            Self::Sim(_) => None,
            Self::Live(live) => live.cannot(ability),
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

    /// Where history begins to be worth watching: the cluster is up.
    pub fn opens_at(&self) -> Time {
        match self {
            Self::Sim(sim) => sim.opens_at(),
            Self::Live(_) => Time::ZERO,
        }
    }

    /// How far history has been recorded.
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

    /// Events from number `index` on, oldest first, as far as they are still kept.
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

    /// The bytes of the frame that this `Sent` event sent.
    pub fn frame(&self, id: EventId) -> Option<Bytes> {
        match self {
            Self::Sim(sim) => sim.frame(id),
            Self::Live(live) => live.frame(id),
        }
    }

    /// A question computed in a copy of the world. A real cluster has no copy: another stands in for it, and is named.
    pub fn ask(
        &self,
        lesson: &Lesson,
        template: &Template,
        facts: &Variables,
        before: &Evidence,
        seed: u64,
    ) -> Result<(Question, Option<Instead>), Unasked> {
        match self {
            Self::Sim(sim) => Ok((sim.ask(lesson, template, facts, before, seed)?, None)),
            Self::Live(_) => {
                let found = stand_in(lesson, template, facts)?;
                let (facts, before) = (found.progress.variables(lesson), &found.progress.evidence);
                let question = Sim::session(&found.session)?.ask(lesson, template, &facts, before, seed)?;
                let link = format!("#s={}", found.answer(&question).to_link());
                Ok((question, Some(Instead { says: found.says(template), link })))
            }
        }
    }

    /// The simulated world, for who asks a copy of it. Real processes have none.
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

    /// What has to be so before this can be asked. What stands in for a real cluster is always ready for it.
    pub fn not_now(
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

    /// The simulator answers at once; a real cluster answers later, through its state.
    pub fn act(&mut self, action: &Action) -> Result<(), String> {
        match self {
            Self::Sim(sim) => sim.act(action),
            Self::Live(live) => live.act(action),
        }
    }

    /// The newest command of the terminal.
    pub fn typed(&self) -> Option<Typed> {
        match self {
            Self::Sim(sim) => sim.typed(),
            Self::Live(live) => live.typed(),
        }
    }

    /// Plays on to `to`. A real cluster plays by itself.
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

    /// The event it came to, if there was one.
    pub fn step(&mut self, step: Step, background: bool) -> Option<Event> {
        match self {
            Self::Sim(sim) => sim.step(step, background),
            Self::Live(_) => None,
        }
    }

    /// When the next frame that people see arrives, and when it left.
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

    /// The same seed with another setting, as scenarios write it: a new branch that is shown from now on. It stands at its beginning,
    /// and is to be played on to the instant returned.
    pub fn vary(&mut self, setting: &str) -> Result<Time, String> {
        match self {
            Self::Sim(sim) => sim.vary(setting),
            Self::Live(live) => Err(live.cannot(Ability::Fork).unwrap_or_default()),
        }
    }

    /// The same seed and the same acts in another cluster; otherwise as [`Self::vary`].
    pub fn rebuild(&mut self, text: &str) -> Result<Time, String> {
        match self {
            Self::Sim(sim) => sim.rebuild(text),
            Self::Live(live) => Err(live.cannot(Ability::Fork).unwrap_or_default()),
        }
    }

    /// The session of the present, as in a link, if it can be run with this setting.
    pub fn can_vary(&self, setting: &str) -> Result<String, String> {
        match self {
            Self::Sim(sim) => sim.can_vary(setting),
            Self::Live(live) => Err(live.cannot(Ability::Fork).unwrap_or_default()),
        }
    }

    /// How much was done until now in the history that is shown. Of a real cluster nobody knows.
    pub fn acts(&self) -> Option<usize> {
        match self {
            Self::Sim(sim) => Some(sim.acts()),
            Self::Live(_) => None,
        }
    }

    /// The branch that the shown one is a variation of, and how much was done there.
    pub fn original(&self) -> Option<(usize, usize)> {
        match self {
            Self::Sim(sim) => sim.original(),
            Self::Live(_) => None,
        }
    }

    /// Plays that one on to `until`: the cluster then, and what people see of it since the last call. The first call for
    /// a run tells all from its beginning.
    pub fn play_original(&mut self, until: Time) -> Option<(ClusterView, Vec<Event>)> {
        match self {
            Self::Sim(sim) => sim.play_original(until),
            Self::Live(_) => None,
        }
    }

    pub fn fork(&mut self) -> Result<(), String> {
        match self {
            Self::Sim(sim) => sim.fork(),
            Self::Live(live) => Err(live.cannot(Ability::Fork).unwrap_or_default()),
        }
    }

    pub fn switch(&mut self, branch: usize) -> Result<(), String> {
        match self {
            Self::Sim(sim) => sim.switch(branch),
            Self::Live(live) => Err(live.cannot(Ability::Fork).unwrap_or_default()),
        }
    }

    /// What differs between two branches.
    pub fn compare(&self, left: usize, right: usize) -> Result<Comparison, String> {
        match self {
            Self::Sim(sim) => sim.compare(left, right),
            Self::Live(live) => Err(live.cannot(Ability::Fork).unwrap_or_default()),
        }
    }

    /// The fragment of an address that shows this again.
    pub fn share(&self) -> Result<String, String> {
        match self {
            Self::Sim(sim) => Ok(format!("s={}", sim.shareable_link()?)),
            Self::Live(live) => Err(live.cannot(Ability::Share).unwrap_or_default()),
        }
    }

    /// A simulated world and all that was done to it, as text.
    pub fn session(&self) -> Option<String> {
        match self {
            Self::Sim(sim) => Some(sim.link()),
            Self::Live(_) => None,
        }
    }

    /// What a simulated world was made of, a line for each thing.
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
