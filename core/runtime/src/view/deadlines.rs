//! The timers that the cluster's processes hold, from which the page draws its countdowns.

use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::SortedMap,
    time::Time,
};
use serde::{Deserialize, Serialize};

use super::{ClusterView, ConnectedClient, GroupView, MemberView, NodeView, SharePartitionView};

/// A timer that a running process holds. `since` and `at` are constant until the timer is restarted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Deadline {
    pub kind: DeadlineKind,
    /// The process whose timer it is.
    pub holder: NodeId,
    /// The node or client for which the holder waits, or else the holder.
    pub subject: NodeId,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub partition: Option<TopicPartition>,
    /// The time at which the timer was last started.
    pub since: Time,
    /// The time at which the holder acts. For a timeout that is checked periodically, this is the time of the check.
    pub at: Time,
}

/// The purpose of a [`Deadline`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DeadlineKind {
    /// The active controller fences a broker (`BrokerHeartbeatManager`).
    BrokerSession,
    /// The group coordinator removes a member (`GroupMetadataManager`).
    MemberSession,
    /// A leader proposes to remove a lagging follower from the ISR (`Partition.maybeShrinkIsr`).
    ReplicaLag,
    /// A voter starts an election (`KafkaRaftClient`).
    Election,
    /// A consumer that is still processing leaves its group (`Heartbeat.pollTimeoutExpired`).
    PollInterval,
    /// The coordinator aborts an ongoing transaction (`TransactionCoordinator.abortTimedOutTransactions`).
    Transaction,
    /// A leader releases the records that a share consumer acquired first (`SharePartition`).
    AcquisitionLock,
    /// A producer fails its oldest batch (`ProducerBatch.hasReachedDeliveryTimeout`).
    Delivery,
    /// A producer's oldest Produce request times out (`NetworkClient.handleTimedOutRequests`).
    Request,
    /// A classic group's initial delay or join phase ends (`GroupMetadataManager.prepareRebalance`).
    Rebalance,
    /// An application retries a failed record, or processes a record of a retry topic.
    RetryBackoff,
    /// A producer's lingering batch becomes ready to send (`RecordAccumulator.ready`).
    Linger,
    /// A consumer commits new offsets, or does so in its next poll if it is processing then
    /// (`ConsumerCoordinator.maybeAutoCommitOffsetsAsync`).
    AutoCommit,
    /// A broker applies retention to its logs (`LogManager.cleanupLogs`).
    RetentionCheck,
}

/// The times at which a timer was started and at which it fires.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimerView {
    pub since: Time,
    pub at: Time,
}

impl TimerView {
    pub fn from_ms(since_ms: u64, at_ms: u64) -> Self {
        Self { since: Time::from_ms(since_ms), at: Time::ZERO.plus_ms(at_ms) }
    }

    /// Delays the timer to the first run of a periodic check that finds it expired. The check next runs at `next`.
    #[must_use]
    pub fn checked_at(self, next: Time, interval_ms: u64) -> Self {
        let interval_ms = interval_ms.max(1);
        let skipped = self.at.0.saturating_sub(next.0).div_ceil(interval_ms.saturating_mul(1000));
        Self { at: next.plus_ms(skipped.saturating_mul(interval_ms)), ..self }
    }
}

impl Deadline {
    /// Creates a deadline without a partition, whose subject is its holder.
    pub fn new(kind: DeadlineKind, holder: NodeId, TimerView { since, at }: TimerView) -> Self {
        Self { kind, holder, subject: holder, partition: None, since, at }
    }
}

impl ClusterView {
    /// Returns the future deadlines of the running processes, ordered by kind and time. It omits those of a former
    /// leader or coordinator, which have no effect on the cluster. An attached cluster has none.
    pub fn deadlines(&self) -> Vec<Deadline> {
        let groups: Vec<&GroupView> = self.coordinated_groups().collect();
        let mut deadlines = Vec::new();

        deadlines.extend(self.active_controller().into_iter().flat_map(broker_sessions));
        deadlines.extend(self.nodes.iter().filter_map(election));
        deadlines.extend(groups.iter().flat_map(|group| self.group_deadlines(group)));
        deadlines.extend(self.transaction_deadlines());
        for node in &self.nodes {
            let Some(broker) = &node.broker else { continue };
            let is_current = |deadline: &&Deadline| {
                let replica = deadline.partition.as_ref().and_then(|partition| broker.replica(partition));
                !replica.is_some_and(|it| self.is_deposed(node.id, &it.name, it.leader_epoch))
            };
            deadlines.extend(broker.deadlines.iter().filter(is_current).cloned());
            deadlines.extend(broker.share_partitions.iter().flat_map(|it| self.lock_deadlines(node.id, it, &groups)));
        }
        deadlines.retain(|it| self.node(it.holder).is_some_and(|node| node.process.runs() && !node.is_stale));

        deadlines.extend(self.writers().filter(|it| it.process.runs()).flat_map(|it| &it.deadlines).cloned());
        deadlines.extend(self.consumers().filter(|it| it.process.runs()).flat_map(|it| &it.deadlines).cloned());

        deadlines.retain(|it| it.at > self.at);
        deadlines.sort_by_key(|it| (it.kind, it.at));
        deadlines
    }

    fn group_deadlines(&self, group: &GroupView) -> impl Iterator<Item = Deadline> {
        let sessions = group.members.iter().filter_map(|member| {
            let timer = TimerView { since: member.session_since?, at: member.session_ends? };
            let subject = self.client_of_member(&member.id, Some(member));
            Some(Deadline { subject, ..Deadline::new(DeadlineKind::MemberSession, group.coordinator, timer) })
        });
        sessions.chain(group.join_timer.map(|timer| Deadline::new(DeadlineKind::Rebalance, group.coordinator, timer)))
    }

    fn transaction_deadlines(&self) -> impl Iterator<Item = Deadline> {
        self.transactions().filter_map(|(coordinator, transaction)| {
            let deadline = Deadline::new(DeadlineKind::Transaction, coordinator, transaction.abort_timer?);

            // A zombie and its successor share the transactional ID.
            let named = self.writers().filter(|it| it.transactional_id.as_ref() == Some(&transaction.transactional_id));
            let owner = named.max_by_key(|it| (it.producer_id == transaction.producer_id, it.producer_epoch));
            Some(Deadline { subject: owner.map_or(coordinator, |it| it.id), ..deadline })
        })
    }

    /// Returns each member's earliest acquisition lock in a share-partition of `leader`.
    fn lock_deadlines(&self, leader: NodeId, share: &SharePartitionView, groups: &[&GroupView]) -> Vec<Deadline> {
        let mut earliest: SortedMap<&str, TimerView> = SortedMap::new();
        for range in &share.ranges {
            let (Some((member, at)), Some(since)) = (&range.lock, range.locked_since) else { continue };
            if earliest.get(member.as_str()).is_none_or(|known| *at < known.at) {
                earliest.insert(member, TimerView { since, at: *at });
            }
        }
        if earliest.is_empty() || self.is_deposed(leader, &share.name, share.leader_epoch) {
            return Vec::new();
        }

        let members = groups.iter().filter(|group| group.id == share.group).flat_map(|group| &group.members);
        let deadline = |(id, timer)| Deadline {
            subject: self.client_of_member(id, members.clone().find(|member| member.id == id)),
            partition: Some(share.name.clone()),
            ..Deadline::new(DeadlineKind::AcquisitionLock, leader, timer)
        };
        earliest.into_iter().map(deadline).collect()
    }

    /// Returns the client that has the member ID `id`, or had it before a restart. `member` is the coordinator's entry.
    fn client_of_member(&self, id: &str, member: Option<&MemberView>) -> NodeId {
        let current = self.consumers().find(|it| it.member_id.as_deref() == Some(id));
        let restarted =
            || member.and_then(|member| self.consumers().find(|it| !it.foreign && it.name == member.client_id));
        let unknown = || ConnectedClient::id_of(id, member.map_or("", |member| &member.host));
        current.or_else(restarted).map_or_else(unknown, |consumer| consumer.id)
    }
}

fn broker_sessions(node: &NodeView) -> impl Iterator<Item = Deadline> {
    let brokers = node.controller.iter().flat_map(|it| &it.active).flat_map(|active| &active.brokers);
    brokers.filter(|broker| !broker.fenced).map(|broker| {
        let timer = TimerView { since: broker.last_heartbeat, at: broker.fences_at };
        Deadline { subject: broker.id, ..Deadline::new(DeadlineKind::BrokerSession, node.id, timer) }
    })
}

fn election(node: &NodeView) -> Option<Deadline> {
    let controller = node.controller.as_ref()?;
    let timer = TimerView { since: controller.election_since?, at: controller.election_at? };
    Some(Deadline::new(DeadlineKind::Election, node.id, timer))
}
