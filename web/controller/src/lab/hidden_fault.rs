//! "Break something for me": injects a fault that stays hidden until the user has named it.

use lab_common::{
    id::{NodeId, NodeKind},
    text::tenths,
};
use lab_lessons::questions::quiz::{AnswerOption, Question};
use lab_runtime::{
    machine::Time,
    trace::Event,
    view::{Action, ClusterView, NodeState, NodeView, ProcessState},
};

use crate::{backend::Backend, model, saved::HIDDEN_FAULT};

/// The latency added in each direction when the hidden fault of the "Find the fault" exercise is a slow network.
const SLOW_MS: u64 = 700;
/// The time within which a partition must get a record, for a fault of its replication to show.
const TRAFFIC_MS: u64 = 5000;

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

    /// Returns how to tell this fault from the others.
    fn signs(self) -> &'static str {
        match self {
            Self::StandsStill => {
                "A paused broker sends neither heartbeats nor fetches. The controller cannot tell that from a crash, \
                 and fences it when its session expires."
            }
            Self::NoControllers => {
                "Its replication works, but its heartbeats do not arrive. The controller therefore fences it when its \
                 session expires."
            }
            Self::NoBrokers => {
                "Its heartbeats arrive, so it is never fenced. Its replication stops, so ISRs shrink only after \
                 `replica.lag.time.max.ms`."
            }
            Self::SlowNetwork => {
                "Its heartbeats and fetches are late, but within their timeouts. It stays in the ISR, so every \
                 `acks=all` write to its partitions waits for it."
            }
        }
    }

    /// Whether this fault would show its signs on `broker`, which `has_traffic` if it replicates new records.
    fn shows(self, broker: &NodeView, has_traffic: bool, view: &ClusterView) -> bool {
        let voters = Vec::from_iter(model::controllers(view));
        let are_roles_apart = voters.iter().all(|node| node.kind == NodeKind::Controller);
        let running = voters.iter().filter(|node| node.id != broker.id && node.process == ProcessState::Alive).count();
        match self {
            // Fencing is a metadata record, which a majority of the voters must commit.
            Self::StandsStill => 2 * running > voters.len(),
            Self::NoControllers => are_roles_apart && 2 * running > voters.len(),
            // Of two brokers that cannot reach each other, either would be the answer.
            Self::NoBrokers
                if model::brokers(view).filter(|(node, _)| node.process == ProcessState::Alive).count() < 3 =>
            {
                false
            }
            // A follower at the leader's log end stays in the ISR without fetching (`ReplicaState.isCaughtUp`).
            Self::NoBrokers | Self::SlowNetwork => are_roles_apart && has_traffic,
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

/// A hidden fault, and the time of its injection.
pub(super) struct HiddenFault {
    broker: NodeId,
    fault: Fault,
    pub at: Time,
}

impl HiddenFault {
    /// Selects by `seed` one of the faults that would show on this cluster. The error says why there is none.
    pub(super) fn select(backend: &Backend, seed: u64) -> Result<Self, &'static str> {
        let Backend::Sim(sim) = backend else {
            return Err("A hidden fault needs a copy of the cluster, which only the Sandbox can make.");
        };
        let view = sim.view();
        if view.links.iter().any(|link| link.cut || link.extra_ms > 0) {
            return Err(
                "A hidden fault would look like the network fault that this cluster has. Heal its links first.",
            );
        }

        let mut later = Backend::Sim(Box::new(sim.copy()));
        later.run_until(view.at.plus_ms(TRAFFIC_MS));
        let later = later.view();
        let serves = |node: &&NodeView| view.state_of(node) == NodeState::Alive;
        let mut replicated = model::headlines(&view);
        replicated.retain(|it| {
            let serving = it.partition.isr.iter().filter_map(|id| view.node(*id)).filter(serves);
            !model::is_internal(&it.partition) && serving.count() > 1
        });
        if replicated.is_empty() {
            return Err(
                "A hidden fault needs a partition with two running in-sync replicas. Start or add a broker, and replicate a topic to it.",
            );
        }

        let mut candidates = Vec::new();
        for node in view.nodes.iter().filter(serves) {
            let hosted = Vec::from_iter(replicated.iter().filter(|it| it.partition.isr.contains(&node.id)));
            let has_traffic = hosted.iter().any(|it| {
                later.replica(node.id, &it.partition.name).is_some_and(|log| log.log_end_offset > it.log_end_offset)
            });
            let faults = Fault::ALL.into_iter().filter(|it| !hosted.is_empty() && it.shows(node, has_traffic, &view));
            candidates.extend(faults.map(|fault| Self { broker: node.id, fault, at: view.at }));
        }
        if candidates.is_empty() || view.active_controller().is_none() {
            return Err(
                "A hidden fault needs a controller quorum that outlasts it. Start the controllers that are down, or use a cluster with three.",
            );
        }
        Ok(candidates.swap_remove((seed % candidates.len() as u64) as usize))
    }

    pub(super) fn inject(&self, backend: &mut Backend) -> Result<(), String> {
        for action in self.fault.actions(self.broker, &backend.view()) {
            backend.act(&action)?;
        }
        Ok(())
    }

    /// Returns the question, whose options are [`Fault::ALL`] for one broker after another.
    pub(super) fn question(&self, view: &ClusterView) -> Question {
        let mut options = Vec::new();
        for broker in view.nodes.iter().filter(|node| node.kind != NodeKind::Controller).map(|node| node.id) {
            for fault in Fault::ALL {
                let name = format!("{broker} {}", fault.name());
                let right = broker == self.broker && fault == self.fault;
                let why = match right {
                    true => format!("{} The fault began at {}.", fault.signs(), tenths(self.at.as_ms())),
                    false => format!("Your answer was that broker {name}."),
                };
                let text = format!("Broker {name}");
                options.push(AnswerOption { name, text, right, why, number: Some(broker.0.into()) });
            }
        }
        let stem = "One broker has just been given a hidden fault. Watch the cluster: what is it?".into();
        Question { name: HIDDEN_FAULT.into(), stem, options, ..Question::default() }
    }

    /// Whether the page must hide `event` because it records the injection of the fault that the user has yet to
    /// identify. The fault's consequences stay visible.
    pub(super) fn hides(&self, event: &Event) -> bool {
        event.at == self.at && event.kind.is_action()
    }

    /// Edits `view` to hide the injected fault that the user must guess. The faulty broker appears alive if it is
    /// paused, and its network links appear healthy.
    pub(super) fn mask(&self, view: &mut ClusterView) {
        view.links.retain(|link| link.a != self.broker && link.b != self.broker);
        let hung = view.nodes.iter_mut().find(|node| node.id == self.broker);
        if let Some(node) = hung.filter(|node| node.process == ProcessState::Paused) {
            node.process = ProcessState::Alive;
        }
    }
}
