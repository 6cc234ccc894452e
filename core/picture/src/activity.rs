//! The one fold over a cluster's typed events from which all motion comes: what was sent, over which links, and what changed.
//!
//! It knows nothing of screen time. The [live scheduler](crate::motion) and a step's scheduler decide what to show of it, and when.

mod frames;
mod history;
mod transfer;

use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::{SortedMap, SortedSet},
};
use lab_runtime::{
    machine::Time,
    trace::{Event, EventKind},
    view::{ClusterView, ConnectedClient, GroupType, MemberView, ProcessState},
};

pub use self::{
    history::{Ballot, History, Mark, MarkChange, NOBODY},
    transfer::{Channel, Content, Transfer},
};

const MAX_BALLOTS: usize = 2000;

/// The things that one event sets in motion.
pub struct Effects {
    pub transfers: Vec<Transfer>,
    pub shifts: Vec<MarkChange>,
}

#[derive(Default)]
pub struct Activity {
    now: Time,
    marks: SortedMap<TopicPartition, SortedMap<Mark, Vec<(Time, i64)>>>,
    ballots: Vec<Ballot>,
    /// The shifts of the event that is being observed.
    shifts: Vec<MarkChange>,

    // The roles in which processes have been seen. In a combined cluster, a voter is a broker too.
    pub(crate) brokers: SortedSet<NodeId>,
    pub(crate) producers: SortedSet<NodeId>,
    pub(crate) members: SortedSet<NodeId>,
    voters: SortedSet<NodeId>,

    stopped: SortedSet<NodeId>,
    /// The cut links, as (sender, receiver).
    cuts: SortedSet<(NodeId, NodeId)>,
    /// The latest leader epoch that a broker has begun in each partition.
    epochs: SortedMap<TopicPartition, Epoch>,
    /// The followers that have received records, and have not fetched again.
    unconfirmed: SortedSet<(NodeId, TopicPartition)>,
    /// The elections that their winners have yet to learn of.
    elections: Vec<Election>,
    metadata: MetadataOffsets,
}

#[derive(Clone, Copy)]
struct Epoch {
    number: i32,
    leader: NodeId,
    start_offset: i64,
}

struct Election {
    partition: TopicPartition,
    controller: NodeId,
    leader: NodeId,
}

#[derive(Default)]
struct MetadataOffsets {
    /// The offset after the latest record that is not a no-op (KIP-835).
    decided: i64,
    committed: i64,
}

impl Activity {
    /// Adds the cluster's next event, which may be a background event.
    pub fn observe(&mut self, event: &Event) -> Effects {
        self.now = self.now.max(event.at);
        let mut transfers = Vec::new();
        match &event.kind {
            EventKind::Sent(frame) => transfers = self.read_frame(event, frame),
            kind if let Some(partition) = kind.partition() => self.observe_partition(event, partition),
            _ => self.observe_cluster(event),
        }
        Effects { transfers, shifts: std::mem::take(&mut self.shifts) }
    }

    /// Adds the assignments in a real cluster's `view`, because its consumers report no events.
    pub(crate) fn observe_assignments(&mut self, view: &ClusterView) -> Vec<MarkChange> {
        self.now = self.now.max(view.at);
        for group in view.groups().iter().filter(|group| group.group_type != GroupType::Share) {
            for member in &group.members {
                let reader = member_node(view, member).0.into();
                member.partitions.iter().for_each(|it| self.set(&it.name, Mark::Reader(group.id.clone()), reader));
            }
        }
        std::mem::take(&mut self.shifts)
    }

    /// Replaces the stopped processes and the cut links with those in `view`.
    pub(crate) fn restore_faults(&mut self, view: &ClusterView) {
        let clients = view.clients.iter().map(|client| client.who()).map(|it| (it.id, it.process));
        let processes = view.nodes.iter().map(|node| (node.id, node.process)).chain(clients);
        let stopped = processes.filter(|(_, state)| matches!(state, ProcessState::Down | ProcessState::Paused));
        self.stopped = stopped.map(|(id, _)| id).collect();

        self.cuts.clear();
        for link in view.links.iter().filter(|link| link.cut) {
            self.cut(link.a, link.b, link.one_way);
        }
    }

    fn cut(&mut self, a: NodeId, b: NodeId, is_one_way: bool) {
        self.cuts.insert((a, b));
        self.cuts.extend((!is_one_way).then_some((b, a)));
    }

    pub fn is_running(&self, node: NodeId) -> bool {
        !self.stopped.contains(&node)
    }

    /// Whether a frame from `sender` can reach `receiver` now.
    pub fn is_open(&self, sender: NodeId, receiver: NodeId) -> bool {
        self.is_running(receiver) && !self.cuts.contains(&(sender, receiver))
    }

    fn observe_cluster(&mut self, event: &Event) {
        let node = event.node;
        match &event.kind {
            EventKind::Killed | EventKind::PowerLost | EventKind::Stopped | EventKind::Paused => {
                self.stopped.insert(node);
            }
            EventKind::Started | EventKind::Resumed | EventKind::StopAsked => _ = self.stopped.remove(&node),
            EventKind::LinkCut { a, b, one_way } => self.cut(*a, *b, *one_way),
            EventKind::LinkHealed { a, b } => self.cuts.retain(|cut| ![(*a, *b), (*b, *a)].contains(cut)),
            EventKind::LinksHealed => self.cuts.clear(),

            EventKind::VoteGranted { to, epoch, pre_vote } => self.count_vote(node, *to, *epoch, *pre_vote, None),
            EventKind::VoteRefused { to, epoch, pre_vote, reason } => {
                self.count_vote(node, *to, *epoch, *pre_vote, Some(reason.clone()));
            }
            EventKind::MetadataAppended { last_offset, .. } if !event.kind.is_background() => {
                self.metadata.decided = self.metadata.decided.max(last_offset + 1);
            }
            EventKind::MetadataHighWatermark { offset } => {
                self.metadata.committed = self.metadata.committed.max(*offset)
            }
            // A topic with the name of a deleted one begins at leader epoch 0 again.
            EventKind::TopicCreated { topic, .. } => self.epochs.retain(|partition, _| partition.topic != *topic),

            EventKind::PartitionsAssigned { group, partitions, .. } => {
                partitions.iter().for_each(|partition| self.set(partition, Mark::Reader(group.clone()), node.0.into()));
            }
            EventKind::PartitionsRevoked { group, partitions, .. } => {
                let reader = Mark::Reader(group.clone());
                for partition in partitions {
                    // An evicted member revokes partitions that another one is reading already.
                    if self.latest(partition, &reader) == Some(node.0.into()) {
                        self.set(partition, reader.clone(), NOBODY);
                    }
                }
            }
            _ => {}
        }
    }

    fn observe_partition(&mut self, event: &Event, partition: &TopicPartition) {
        let node = event.node;
        if matches!(event.kind, EventKind::Appended { .. } | EventKind::BecameFollower { .. }) {
            self.brokers.insert(node);
        }
        if !is_drawn(partition) {
            return;
        }

        let committed = self.latest(partition, &Mark::Committed).unwrap_or_default();
        let epoch = self.epochs.get(partition).copied();
        match event.kind {
            EventKind::Appended { base_offset: from, last_offset, .. } => {
                let to = last_offset + 1;
                self.shifts.push(MarkChange { partition: partition.clone(), mark: Mark::LogEnd(node), from, to });
                self.count_unread(node, partition, from - to);
            }
            EventKind::HighWatermark { to, as_leader: true, .. } => {
                // A stale leader can still commit records, but only those that its successor has too.
                let to = epoch.filter(|epoch| epoch.leader != node).map_or(to, |epoch| to.min(epoch.start_offset));
                self.set(partition, Mark::Committed, to.max(committed));
            }
            // A new leader's high watermark may lag (KIP-207), but only the end of its log decides what is lost.
            EventKind::BecameLeader { leader_epoch, start_offset, .. }
                if epoch.is_none_or(|it| it.number <= leader_epoch) =>
            {
                self.epochs.insert(partition.clone(), Epoch { number: leader_epoch, leader: node, start_offset });
                self.elections.retain(|election| election.partition != *partition || election.leader != node);
                self.set(partition, Mark::Committed, committed.min(start_offset));
                self.forget_unread(partition);
            }
            EventKind::PartitionChanged { leader, previous_leader, .. } if leader != previous_leader => {
                // The previous election may be older than the first event that was observed.
                self.set(partition, Mark::Leader, previous_leader.into());
                self.shifts.clear();
                self.set(partition, Mark::Leader, leader.into());

                self.elections.retain(|election| election.partition != *partition);
                if leader >= 0 && (previous_leader >= 0 || epoch.is_some()) {
                    self.elections.push(Election {
                        partition: partition.clone(),
                        controller: node,
                        leader: NodeId(leader),
                    });
                }
            }
            EventKind::LeaderLearned { leader: leader @ 0.., .. } => {
                self.set(partition, Mark::Target(node), leader.into())
            }
            // These do not say how many records they are about, and no count is better than a wrong one.
            EventKind::AppendRefused { .. }
            | EventKind::DuplicateRecognized { .. }
            | EventKind::BatchRetried { .. }
            | EventKind::BatchFailed { .. } => self.forget_unread(partition),
            _ => {}
        }
    }

    /// A broker reads a connection's next request only after it has responded to the previous one
    /// (`SocketServer.processCompletedReceives`), so records can wait there.
    fn count_unread(&mut self, broker: NodeId, partition: &TopicPartition, change: i64) {
        let before = self.latest(partition, &Mark::Unread(broker)).unwrap_or_default();
        self.set(partition, Mark::Unread(broker), before.saturating_add(change).max(0));
    }

    fn forget_unread(&mut self, partition: &TopicPartition) {
        for broker in self.brokers.clone() {
            self.set(partition, Mark::Unread(broker), 0);
        }
    }

    fn count_vote(
        &mut self,
        voter: NodeId,
        candidate: NodeId,
        epoch: i32,
        is_pre_vote: bool,
        rejection: Option<String>,
    ) {
        // A pre-vote carries the epoch before the one that it asks about (KIP-996).
        let epoch = epoch + i32::from(is_pre_vote);
        evict(&mut self.ballots, MAX_BALLOTS);
        self.ballots.push(Ballot { at: self.now, epoch, candidate, voter, is_pre_vote, rejection });
    }
}

/// Whether a partition's records and elections are animated. Those of internal topics would hold the clock for nothing visible.
pub fn is_drawn(partition: &TopicPartition) -> bool {
    !partition.topic.starts_with("__")
}

/// Returns the ID under which a group's member is drawn.
pub fn member_node(view: &ClusterView, member: &MemberView) -> NodeId {
    let consumer = view.consumers().find(|it| it.member_id.as_ref() == Some(&member.id));
    consumer.map_or_else(|| ConnectedClient::id_of(&member.id, &member.host), |it| it.id)
}

/// Drops the older half of `items` once there are `most`.
pub(crate) fn evict<T>(items: &mut Vec<T>, most: usize) {
    if items.len() >= most {
        items.drain(..most / 2);
    }
}
