//! "Break something for me": a fault that nobody is told of until somebody has named it.

use lab_core::{
    id::{NodeId, NodeKind},
    seam::Time,
    trace::Event,
    view::{Action, ClusterView, ProcessState},
};

use super::{Lab, State};
use crate::luck::draw;

/// A slow network adds this to each way.
const SLOW_MS: u64 = 700;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    StandsStill,
    NoControllers,
    NoBrokers,
    SlowNetwork,
}

impl Fault {
    pub const ALL: [Self; 4] = [Self::StandsStill, Self::NoControllers, Self::NoBrokers, Self::SlowNetwork];

    pub fn name(self) -> &'static str {
        match self {
            Self::StandsStill => "is unresponsive: its process is paused",
            Self::NoControllers => "cannot reach the controllers",
            Self::NoBrokers => "cannot reach the other brokers",
            Self::SlowNetwork => "has a slow network",
        }
    }

    fn actions(self, broker: NodeId, view: &ClusterView) -> Vec<Action> {
        let others = |controllers: bool| {
            let others = view.nodes.iter().filter(move |node| (node.kind == NodeKind::Controller) == controllers);
            others.map(|node| node.id).filter(move |id| *id != broker)
        };
        let cut = |b: NodeId| Action::Cut { a: broker, b, one_way: false };
        match self {
            Self::StandsStill => vec![Action::Pause { node: broker }],
            Self::NoControllers => others(true).map(cut).collect(),
            Self::NoBrokers => others(false).map(cut).collect(),
            Self::SlowNetwork => {
                others(true).chain(others(false)).map(|b| Action::Slow { a: broker, b, ms: SLOW_MS }).collect()
            }
        }
    }
}

/// What is broken, since when, and what somebody said it was.
#[derive(Clone, Debug, PartialEq)]
pub struct Mystery {
    pub broker: NodeId,
    pub fault: Fault,
    pub at: Time,
    pub named: Option<(NodeId, Fault)>,
    /// The first answer, if it was wrong: there is a second try.
    pub missed: Option<(NodeId, Fault)>,
}

impl Mystery {
    pub fn is_right(&self) -> bool {
        self.named == Some((self.broker, self.fault))
    }

    /// The deed itself is not told. What follows from it is.
    pub(super) fn hides(&self, event: &Event) -> bool {
        self.named.is_none() && event.at == self.at && event.kind.is_action()
    }

    /// Nobody looks into a process or a cable from outside.
    pub(super) fn mask(&self, view: &mut ClusterView) {
        if self.named.is_some() {
            return;
        }
        view.links.retain(|link| link.a != self.broker && link.b != self.broker);
        let hung = view.nodes.iter_mut().find(|node| node.id == self.broker);
        if let Some(node) = hung.filter(|node| node.process == ProcessState::Paused) {
            node.process = ProcessState::Alive;
        }
    }
}

impl State {
    fn mend(&mut self) {
        if let Some(mystery) = self.mystery.take() {
            // It may have been mended already.
            let _ = self.backend.act(&Action::Resume { node: mystery.broker });
            let _ = self.backend.act(&Action::Heal);
            self.story.clear();
        }
    }
}

impl Lab {
    /// Breaks something of a broker that runs, and lets time go on.
    pub fn break_something(&self) {
        let trouble = self.change(|state| {
            state.mend();
            let view = state.backend.view();
            let running = view.nodes.iter().filter(|node| node.kind != NodeKind::Controller);
            let running: Vec<_> =
                running.filter(|node| node.process == ProcessState::Alive).map(|node| node.id).collect();
            let Some(broker) = running.get(draw(running.len())).copied() else {
                return Some("No broker is running. Start one before injecting a fault.");
            };
            let fault = Fault::ALL[draw(Fault::ALL.len())];
            state.mystery = Some(Mystery { broker, fault, at: state.backend.now(), named: None, missed: None });
            for action in fault.actions(broker, &view) {
                if state.backend.act(&action).is_err() {
                    state.mystery = None;
                    return Some("This cluster does not allow fault injection from the page.");
                }
            }
            state.story.clear();
            state.jumps += 1;
            state.playing = true;
            state.busy_at = state.backend.now();
            None
        });
        if let Some(why) = trouble {
            self.say(why);
        }
    }

    /// Says what is broken. From now on all is shown.
    pub fn name_fault(&self, broker: NodeId, fault: Fault) {
        self.change(|state| {
            if let Some(mystery) = &mut state.mystery {
                let named = (broker, fault);
                if mystery.missed.is_none() && named != (mystery.broker, mystery.fault) {
                    mystery.missed = Some(named);
                    return;
                }
                mystery.named = Some(named);
            }
            state.story.clear();
            state.playing = false;
        });
    }
}
