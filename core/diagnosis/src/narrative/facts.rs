//! The facts of one narrative, before they are put into words.

use lab_common::{
    id::{NodeId, TopicPartition},
    time::Time,
};
use lab_runtime::{
    trace::{Event, EventKind, GroupEvent, QuorumRole},
    view::Action,
};

use super::{application::Symptom, lineage::Truncation, rebalance::Move};
use crate::cause::faults;

/// The actions of one moment, if any are known, and their effects.
#[derive(Default)]
pub(super) struct NarrativeFacts {
    pub number: u64,
    pub began: Time,
    pub actions: Vec<Event>,
    /// The user's action, if it was noted. It may have no event.
    pub note: Option<Action>,
    /// Whether the user acted, and not a scenario's script or something outside the lab.
    pub is_by_user: bool,
    /// The partitions that the nodes of `actions` led at the time, each with its leader.
    pub led: Vec<(TopicPartition, NodeId)>,
    /// The partitions in whose ISR those nodes were followers, each with the follower.
    pub followed: Vec<(TopicPartition, NodeId)>,
    pub active_controller: Option<NodeId>,
    /// An end of the link that was cut or slowed last, on which healing all links is shown.
    pub reconnected: Option<NodeId>,
    /// The topic to which the action adds partitions.
    pub grown: Option<String>,
    /// A group that reads that topic.
    pub group: Option<String>,
    /// The faults among `actions` that no later action has ended.
    pub unrepaired: Vec<Event>,
    /// The time at which the last of its faults ended.
    pub repaired: Option<Time>,
    /// Whether it ends the fault of an earlier narrative.
    pub is_repair: bool,
    pub facts: Vec<Fact>,
    pub symptoms: Vec<(Time, Symptom)>,
}

impl NarrativeFacts {
    /// Returns the nodes that were acted on, including both ends of each link.
    pub(super) fn nodes(&self) -> Vec<NodeId> {
        let mut nodes = Vec::from_iter(self.reconnected.filter(|_| self.has_action(&EventKind::LinksHealed)));
        for action in &self.actions {
            match action.kind {
                EventKind::LinkCut { a, b, .. }
                | EventKind::LinkSlowed { a, b, .. }
                | EventKind::LinkHealed { a, b } => {
                    nodes.extend([a, b]);
                }
                EventKind::AdminAsked { .. } | EventKind::Typed { .. } | EventKind::LinksHealed => {}
                _ => nodes.push(action.node),
            }
        }
        if let Some(Action::TellConsumer { consumer, .. }) = self.note {
            nodes.push(consumer);
        }
        nodes
    }

    pub(crate) fn has_action(&self, kind: &EventKind) -> bool {
        self.actions.iter().any(|it| it.kind == *kind)
    }

    pub(super) fn cuts(&self, one: NodeId, other: NodeId) -> bool {
        self.actions
            .iter()
            .any(|it| matches!(it.kind, EventKind::LinkCut { a, b, .. } if [(a, b), (b, a)].contains(&(one, other))))
    }

    /// Whether the actions stop `node`, or cut several of its links.
    pub(crate) fn silences(&self, node: NodeId) -> bool {
        let cuts = |it: &&Event| matches!(it.kind, EventKind::LinkCut { a, b, .. } if a == node || b == node);
        self.actions.iter().any(|it| it.node == node && faults::is_outage(&it.kind))
            || self.actions.iter().filter(cuts).count() > 1
    }

    pub(crate) fn repeats(&self, earlier: &Self) -> bool {
        self.note == earlier.note
            && self.actions.iter().map(|it| &it.kind).eq(earlier.actions.iter().map(|it| &it.kind))
    }
}

/// The narrative to which an event belongs.
#[derive(Clone, Copy)]
pub(super) struct Origin {
    pub narrative: u64,
    /// The time of the action at the root of the event's causal chain, if there is one.
    pub acted: Option<Time>,
}

#[derive(Clone)]
pub(super) struct Fact {
    pub effect: Effect,
    pub event: Event,
    pub acted: Option<Time>,
    pub detail: Detail,
}

impl Fact {
    pub(crate) fn sets_min_isr(&self) -> bool {
        matches!(&self.event.kind, EventKind::ConfigChanged { key, .. } if key == "min.insync.replicas")
    }
}

/// The kind of a fact. Facts of one kind share a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Effect {
    Offline,
    Elected,
    StaleAcknowledged,
    QuorumElected,
    Settled,
    Truncated,
    Reassigned,
    Fenced,
    MemberLeft,
    CommittedLost,
    Rejected,
    StaleAppended,
    EpochSkipped,
    Resigned,
    TimedOut,
    Candidacy,
    Reassigning,
    IsrExpanded,
    IsrShrunk,
    Unfenced,
    ShuttingDown,
    Revoked,
    MemberJoined,
    Rebalancing,
    CoordinatorMoved,
    /// An effect that the event's own text describes.
    Other,
}

/// The context of a fact that its event does not contain.
#[derive(Clone)]
pub(super) enum Detail {
    None,
    /// The `client.id` of a group member.
    Client(String),
    /// The ID of the group whose coordinator moved.
    Group(String),
    Moves(Vec<Move>),
    /// A rebalance round of clients that do not report whether another will follow.
    Round(i32),
    Ballot {
        epoch: i32,
        candidates: Vec<NodeId>,
    },
    Truncation(Truncation),
}

impl Effect {
    /// The kinds that compete for steps, the most important first. A narrative with too many leaves out the last.
    pub(crate) const BY_IMPORTANCE: [Self; 25] = [
        Self::Offline,
        Self::Elected,
        Self::StaleAcknowledged,
        Self::QuorumElected,
        Self::Settled,
        Self::Truncated,
        Self::Reassigned,
        Self::Fenced,
        Self::MemberLeft,
        Self::CommittedLost,
        Self::Rejected,
        Self::StaleAppended,
        Self::EpochSkipped,
        Self::TimedOut,
        Self::Resigned,
        Self::Candidacy,
        Self::Reassigning,
        Self::IsrExpanded,
        Self::IsrShrunk,
        Self::Unfenced,
        Self::ShuttingDown,
        Self::Revoked,
        Self::MemberJoined,
        Self::Rebalancing,
        Self::Other,
    ];

    pub(super) fn of(event: &EventKind) -> Option<Self> {
        Some(match event {
            EventKind::PartitionChanged { leader: ..0, previous_leader: 0.., .. } => Self::Offline,
            EventKind::PartitionChanged { leader, previous_leader, .. } if leader != previous_leader => Self::Elected,
            EventKind::PartitionChanged { isr, previous_isr, .. } if isr.len() > previous_isr.len() => {
                Self::IsrExpanded
            }
            EventKind::PartitionChanged { isr, previous_isr, .. } if isr.len() < previous_isr.len() => Self::IsrShrunk,
            EventKind::AssignmentChanged { adding, removing, .. } if adding.is_empty() && removing.is_empty() => {
                Self::Reassigned
            }
            EventKind::AssignmentChanged { .. } => Self::Reassigning,
            EventKind::Truncated { from, to, .. } if from > to => Self::Truncated,
            EventKind::RecordsLost { .. } => Self::CommittedLost,
            EventKind::AppendRefused { .. } => Self::Rejected,
            // In a controlled shutdown, the broker asks to be fenced (KIP-631).
            EventKind::BrokerFenced { silent_ms: 0, session_ms: 1.., .. } => return None,
            EventKind::BrokerFenced { .. } => Self::Fenced,
            EventKind::BrokerUnfenced { .. } => Self::Unfenced,
            EventKind::BrokerShuttingDown { .. } => Self::ShuttingDown,
            EventKind::RaftRole { role: QuorumRole::Resigned, .. } => Self::Resigned,
            EventKind::RaftRole { role: QuorumRole::Prospective, .. } => Self::TimedOut,
            EventKind::RaftRole { role: QuorumRole::Candidate, .. } => Self::Candidacy,
            EventKind::QuorumLeaderElected { .. } => Self::QuorumElected,
            EventKind::MemberJoined { .. } | EventKind::StaticMemberReturned { .. } => Self::MemberJoined,
            EventKind::MemberLeft { .. } => Self::MemberLeft,
            EventKind::RebalanceStarted { .. } | EventKind::Group(GroupEvent::EpochBumped { .. }) => Self::Rebalancing,
            EventKind::TopicCreated { topic, .. } | EventKind::ConfigChanged { topic: Some(topic), .. }
                if topic.starts_with("__") =>
            {
                return None;
            }
            EventKind::TopicCreated { .. }
            | EventKind::TopicDeleted { .. }
            | EventKind::ConfigChanged { .. }
            | EventKind::OutOfSpace { .. }
            | EventKind::Directory(_) => Self::Other,
            _ => return None,
        })
    }

    /// Whether it happens again and again while its fault lasts.
    pub(crate) fn recurs(self) -> bool {
        matches!(self, Self::StaleAcknowledged | Self::StaleAppended | Self::TimedOut)
    }

    /// Returns the kinds that make a step of this kind redundant.
    pub(crate) fn implied_by(self) -> &'static [Self] {
        match self {
            Self::IsrShrunk => &[Self::Elected, Self::Offline, Self::Reassigned],
            Self::IsrExpanded => &[Self::Reassigned],
            Self::StaleAppended => &[Self::StaleAcknowledged],
            Self::Rebalancing => &[Self::MemberLeft, Self::MemberJoined],
            _ => &[],
        }
    }
}
