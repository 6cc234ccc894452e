//! The player's moves: which are possible at a stop, and the simulator's actions for each.

use lab_common::id::NodeId;
use lab_runtime::view::Action;
use serde::Deserialize;

use crate::{
    level::Setup,
    state::{Cargo, Condition, Message, SHOP, State, WORKERS, worker_index},
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Kind {
    Drop,
    Cut,
    Crash,
    Freeze,
    Destroy,
    Unplug,
}

impl Kind {
    /// Returns the label of its button, and the label on a phone.
    pub(crate) fn labels(self) -> [&'static str; 2] {
        match self {
            Self::Drop => ["Drop"; 2],
            Self::Cut => ["Cut link", "Cut"],
            Self::Crash => ["Crash"; 2],
            Self::Freeze => ["Freeze"; 2],
            Self::Destroy => ["Destroy disk", "Destroy"],
            Self::Unplug => ["Unplug"; 2],
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Move {
    Drop(Message),
    Cut {
        leader: NodeId,
        follower: NodeId,
    },
    Crash(NodeId),
    Freeze(NodeId),
    Destroy(NodeId),
    /// Cuts the power of the rack that has this broker. A shared rack is known by its first broker.
    Unplug(NodeId),
}

impl Move {
    /// Returns every move that has a target in `state`, whichever moves the player has left.
    pub(crate) fn possible(setup: Setup, state: &State) -> Vec<Self> {
        let mut moves = Vec::new();
        if setup.has_billing() {
            let active = state.billing.active;
            if state.shop == Condition::Running {
                moves.push(Self::Crash(SHOP));
            }
            if state.billing.workers[active].condition == Condition::Running {
                moves.extend([Self::Crash(WORKERS[active]), Self::Freeze(WORKERS[active])]);
            }
            return moves;
        }

        let running = state.ids(|broker| broker.runs());
        moves.extend(state.wire.iter().copied().map(Self::Drop));
        if let Some(leader) = state.leader.filter(|leader| running.contains(leader)) {
            let followers = running.iter().copied().filter(|id| *id != leader && !state.is_cut(leader, *id));
            moves.extend(followers.map(|follower| Self::Cut { leader, follower }));
        }
        moves.extend(running.iter().flat_map(|id| [Self::Crash(*id), Self::Destroy(*id)]));
        let racks = if setup.has_separate_racks() { running.len() } else { 1 };
        moves.extend(running.iter().take(racks).copied().map(Self::Unplug));
        moves
    }

    pub(crate) fn kind(self) -> Kind {
        match self {
            Self::Drop(_) => Kind::Drop,
            Self::Cut { .. } => Kind::Cut,
            Self::Crash(_) => Kind::Crash,
            Self::Freeze(_) => Kind::Freeze,
            Self::Destroy(_) => Kind::Destroy,
            Self::Unplug(_) => Kind::Unplug,
        }
    }

    pub(crate) fn actions(self, setup: Setup, state: &State) -> Vec<Action> {
        match self {
            // TCP cannot lose one frame of a connection that stays open.
            Self::Drop(message) => vec![Action::Reset { a: message.from, b: message.to }],
            Self::Cut { leader, follower } => vec![Action::Cut { a: leader, b: follower, one_way: false }],
            Self::Crash(node) => vec![Action::Kill { node }],
            Self::Freeze(node) => vec![Action::Pause { node }],
            Self::Destroy(node) => vec![Action::DiskFail { node }],
            Self::Unplug(node) if setup.has_separate_racks() => vec![Action::PowerLoss { node }],
            Self::Unplug(_) => state.ids(|it| it.runs()).into_iter().map(|node| Action::PowerLoss { node }).collect(),
        }
    }

    /// Returns the accessible name of its button.
    pub(crate) fn name(self, setup: Setup) -> String {
        match self {
            Self::Drop(message) => format!("Drop {}", message_name(message)),
            Self::Cut { follower, .. } => format!("Cut link to broker {follower}"),
            Self::Crash(node) => format!("Crash {}", node_name(node)),
            Self::Freeze(node) => format!("Freeze {}", node_name(node)),
            Self::Destroy(node) => format!("Destroy disk of broker {node}"),
            Self::Unplug(node) => format!("Unplug {}", rack_name(setup, node)),
        }
    }
}

pub(crate) fn node_name(node: NodeId) -> String {
    match worker_index(node) {
        Some(index) => format!("worker {}", index + 1),
        None if node == SHOP => "the shop".into(),
        None => format!("broker {node}"),
    }
}

pub(crate) fn rack_name(setup: Setup, broker: NodeId) -> String {
    if setup.has_separate_racks() { format!("rack {}", char::from(b'@' + broker.0 as u8)) } else { "the rack".into() }
}

pub(crate) fn message_name(message: Message) -> String {
    match message.cargo {
        Cargo::Order => "the order".into(),
        Cargo::Ok | Cargo::Error => "the reply".into(),
        Cargo::Copy => format!("the copy for broker {}", message.to),
        Cargo::Charge => "the charge".into(),
        Cargo::Commit => "the commit".into(),
    }
}
