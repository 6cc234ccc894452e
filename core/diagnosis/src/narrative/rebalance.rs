//! Follows a group's assignment, to tell when a rebalance is over and which partitions it moved.

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::trace::{Event, EventKind, GroupEvent};

use super::facts::{Detail, Origin};
use crate::cause::groups::client_of;

const MAX_MEMBERS: usize = 1000;

/// A partition's change of owner. Owners are named by their `client.id`.
#[derive(Clone)]
pub(super) struct Move {
    pub partition: TopicPartition,
    pub from: Option<String>,
    pub to: String,
}

#[derive(Default)]
pub(super) struct Group {
    pub id: String,
    /// The narratives that wait for the outcome of the current rebalance.
    pub waiting: Vec<Origin>,
    members: Vec<Member>,
    /// The assignment after the previous rebalance.
    owners: Vec<(TopicPartition, String)>,
    /// The generation whose assignment the members are taking, unless another round must follow.
    final_generation: Option<i32>,
    is_cooperative: bool,
}

#[derive(Default)]
struct Member {
    id: String,
    client: Option<String>,
    node: Option<NodeId>,
    generation: i32,
    partitions: Vec<TopicPartition>,
}

impl Group {
    pub(super) fn new(id: &str) -> Self {
        Self { id: id.into(), ..Self::default() }
    }

    pub(super) fn client(&self, member: &str) -> Option<String> {
        self.members.iter().find(|it| it.id == member)?.client.clone()
    }

    /// Applies an event of this group. Returns the outcome if it completes a rebalance.
    pub(super) fn observe(&mut self, event: &Event, earlier: &[Event]) -> Option<Detail> {
        match &event.kind {
            EventKind::MemberJoined { member, client, .. } => self.member(member).client = Some(client.clone()),
            EventKind::StaticMemberReturned { old_member, member, .. } => self.member(old_member).id = member.clone(),
            EventKind::MemberLeft { member, .. } => self.members.retain(|it| it.id != *member),
            EventKind::RebalanceStarted { .. } | EventKind::Group(GroupEvent::EpochBumped { .. }) => {
                self.final_generation = None;
            }
            EventKind::GenerationBegan { generation, protocol, members, .. } => {
                self.members.retain(|it| members.contains(&it.id));
                for id in members {
                    let member = self.member(id);
                    member.node = member.node.or_else(|| Some(client_of(earlier, id)?.0));
                }
                self.final_generation = Some(*generation);
                self.is_cooperative = !["range", "roundrobin", "sticky"].contains(&protocol.as_str());
            }
            // A client outside the lab does not report its assignment.
            EventKind::GroupStable { generation, .. } if self.members.iter().any(|it| it.node.is_none()) => {
                return Some(if self.is_cooperative { Detail::Round(*generation) } else { Detail::None });
            }
            EventKind::PartitionsRevoked { partitions, .. } => {
                let member = self.members.iter_mut().rfind(|it| it.node == Some(event.node))?;
                member.partitions.retain(|it| !partitions.contains(it));
            }
            EventKind::PartitionsAssigned { generation, member, partitions, .. }
                if self.final_generation == Some(*generation) =>
            {
                return self.assign(event.node, member, *generation, partitions);
            }
            EventKind::Group(GroupEvent::MemberReconciled { member, client, assigned, .. }) => {
                let member = self.member(member);
                member.client = Some(client.clone());
                member.node = None;
                member.partitions.clone_from(assigned);
            }
            EventKind::Group(GroupEvent::Stable { .. }) => return Some(self.settle()),
            _ => {}
        }
        None
    }

    fn assign(&mut self, node: NodeId, id: &str, generation: i32, partitions: &[TopicPartition]) -> Option<Detail> {
        let member = self.member(id);
        member.node = Some(node);
        member.generation = generation;
        let previous = std::mem::replace(&mut member.partitions, partitions.to_vec());

        // A member that must revoke a partition rejoins, and only the next round assigns it (KIP-429).
        if self.is_cooperative && previous.iter().any(|it| !partitions.contains(it)) {
            self.members.iter_mut().find(|it| it.id == id)?.generation = -1;
        }
        if self.members.iter().any(|it| it.generation != generation) {
            return None;
        }
        Some(self.settle())
    }

    fn settle(&mut self) -> Detail {
        let mut owners: Vec<(TopicPartition, String)> = Vec::new();
        for member in &self.members {
            let client = member.client.as_deref().unwrap_or("a member");
            for partition in &member.partitions {
                owners.insert(owners.partition_point(|(it, _)| it < partition), (partition.clone(), client.into()));
            }
        }
        let before = std::mem::replace(&mut self.owners, owners);

        // The members of a share group share partitions (KIP-932), and those of a streams group own tasks (KIP-1071).
        let is_shared = |owners: &[(TopicPartition, String)]| owners.windows(2).any(|it| it[0].0 == it[1].0);
        if self.owners.is_empty() || is_shared(&before) || is_shared(&self.owners) {
            return Detail::None;
        }

        let moved = |(partition, to): &(TopicPartition, String)| {
            let from = before.iter().find(|(it, _)| it == partition).map(|(_, from)| from);
            (from != Some(to)).then(|| Move { partition: partition.clone(), from: from.cloned(), to: to.clone() })
        };
        Detail::Moves(self.owners.iter().filter_map(moved).collect())
    }

    pub(super) fn reads(&self, topic: &str) -> bool {
        self.owners.iter().any(|(partition, _)| partition.topic == topic)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.members.is_empty()
    }

    fn member(&mut self, id: &str) -> &mut Member {
        let index = self.members.iter().position(|it| it.id == id).unwrap_or_else(|| {
            super::push_bounded(&mut self.members, Member { id: id.into(), ..Member::default() }, MAX_MEMBERS);
            self.members.len() - 1
        });
        &mut self.members[index]
    }
}
