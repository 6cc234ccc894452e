//! "Break something for me": injects a fault that stays hidden until the user has named it.

use lab_core::{
    id::{NodeId, NodeKind},
    seam::Time,
    trace::Event,
    view::{Action, ClusterView, ProcessState},
};

use super::{Lab, State};
use crate::luck::random_index;

/// The latency that a slow network adds in each direction.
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

/// The hidden fault, the time of its injection, and the user's answers.
#[derive(Clone, Debug, PartialEq)]
pub struct Mystery {
    pub broker: NodeId,
    pub fault: Fault,
    pub at: Time,
    pub named: Option<(NodeId, Fault)>,
    /// The first answer, if it was wrong. The user gets a second try.
    pub missed: Option<(NodeId, Fault)>,
}

impl Mystery {
    pub fn is_right(&self) -> bool {
        self.named == Some((self.broker, self.fault))
    }

    /// Whether the event is the injection itself, which is hidden. Its consequences are not.
    pub(super) fn hides(&self, event: &Event) -> bool {
        self.named.is_none() && event.at == self.at && event.kind.is_action()
    }

    /// Hides the faulty links and the paused state, which an outside observer could not see.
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
    fn clear_hidden_fault(&mut self) {
        if let Some(mystery) = self.mystery.take() {
            // Errors are ignored because the user may already have removed the fault.
            let _ = self.backend.act(&Action::Resume { node: mystery.broker });
            let _ = self.backend.act(&Action::Heal);
            self.story.clear();
        }
    }
}

impl Lab {
    /// Injects a random fault into a running broker and resumes playback.
    pub fn break_something(&self) {
        let trouble = self.change(|state| {
            state.clear_hidden_fault();
            let view = state.backend.view();
            let running = view.nodes.iter().filter(|node| node.kind != NodeKind::Controller);
            let running: Vec<_> =
                running.filter(|node| node.process == ProcessState::Alive).map(|node| node.id).collect();
            let Some(broker) = running.get(random_index(running.len())).copied() else {
                return Some("No broker is running. Start one before injecting a fault.");
            };
            let fault = Fault::ALL[random_index(Fault::ALL.len())];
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
            self.notify_error(why);
        }
    }

    /// Submits the user's guess. A correct guess or a second one reveals the fault.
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
