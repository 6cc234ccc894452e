//! Computes every change to a partition's leader, ISR and ELR (Kafka: `PartitionChangeBuilder`,
//! `ReplicationControlManager.generateLeaderAndIsrUpdates`; KIP-966).

use lab_common::{
    bug,
    id::{NodeId, Uuid},
    order::Order,
};
use lab_protocol::wire::metadata_records::PartitionChangeRecord;
use lab_runtime::trace::{Elected, ElectionBasis, ElectionTrigger};

use super::{
    api::State,
    index,
    partitions::default_dir,
    reassignment::Reassignment,
    write::{Batch, ChangeReason},
};
use crate::metadata::{
    image::{MetadataImage, TopicImage},
    registration::{
        LOST_DIRECTORY, NO_LEADER, NO_LEADER_CHANGE, PartitionRegistration, RECOVERED, RECOVERING, numbers,
    },
};

/// The type of leader election (Kafka: `PartitionChangeBuilder.Election`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Election {
    /// Elect the preferred replica (the first in the assignment) if it is live and has every committed record.
    /// Otherwise act like `Online`, which keeps the current leader if possible.
    Preferred,
    /// Keep the current leader if it can still lead, or else elect the first live replica that has every committed
    /// record.
    Online,
    /// Elect a replica that has every committed record if one is live, as `Online` does. Otherwise elect the first live
    /// replica, which may lose records.
    Unclean,
}

/// A builder for a change to one partition's leader, ISR and replicas (Kafka: `PartitionChangeBuilder`). It starts from
/// the current state; the caller sets the targets that should differ and calls `build`.
pub(super) struct PartitionChange<'a> {
    pub partition: &'a PartitionRegistration,
    pub topic_id: Uuid,
    pub partition_id: i32,
    pub image: &'a MetadataImage,
    /// A predicate that tells whether a broker is available to become the partition's leader. Normally a broker is
    /// available if it is unfenced and not shutting down.
    pub acceptable: &'a dyn Fn(NodeId) -> bool,
    /// The topic's effective `min.insync.replicas`, capped at its replication factor.
    pub min_isr: usize,
    pub elr_enabled: bool,
    pub election: Election,
    pub target_isr: Vec<NodeId>,
    /// The desired replica assignment: the full replica list, and the replicas that a reassignment is adding and
    /// removing.
    pub target: Reassignment,
    pub target_recovery: i8,
    /// The broker to exclude from the partition's eligible leader replicas (ELR), because it restarted after an unclean
    /// shutdown and may have lost its last writes. `None` if the change has another cause.
    pub unclean_shutdown: Option<NodeId>,
    /// A replica whose log directory changes, with the ID of the new one.
    pub target_directory: Option<(NodeId, Uuid)>,
}

/// The outcome of a partition leader election: the leader stays, no replica can lead, or a replica of the named kind is
/// elected. `Eligible` is an eligible leader replica (ELR), and `LastKnown` is the last known leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ElectionResult {
    Stays,
    Preferred,
    InSync,
    Eligible,
    LastKnown,
    Unclean,
    NoCandidate,
}

impl ElectionResult {
    fn claim(self) -> Option<ElectionBasis> {
        match self {
            Self::Stays | Self::NoCandidate => None,
            Self::Preferred | Self::InSync => Some(ElectionBasis::Isr),
            Self::Eligible => Some(ElectionBasis::Elr),
            Self::LastKnown => Some(ElectionBasis::LastKnown),
            Self::Unclean => Some(ElectionBasis::Unclean),
        }
    }
}

/// An explanation, for the event log, of why an election chose its leader.
pub(super) struct ElectionReason {
    text: String,
    claim: Option<ElectionBasis>,
}

impl ElectionReason {
    pub(super) fn because(self, occasion: ElectionTrigger, what: &str) -> ChangeReason {
        ChangeReason { elected: self.elected(occasion), text: format!("{what}; {}", self.text) }
    }

    pub(super) fn elected(&self, occasion: ElectionTrigger) -> Option<Elected> {
        self.claim.map(|claim| Elected { claim, occasion })
    }
}

impl<'a> PartitionChange<'a> {
    pub(super) fn new(
        partition: &'a PartitionRegistration,
        topic: &TopicImage,
        partition_id: i32,
        acceptable: &'a dyn Fn(NodeId) -> bool,
        state: &State<'a>,
    ) -> Self {
        let unclean = state.image.unclean_leader_election_enable(&topic.name, state.config);
        Self {
            partition,
            topic_id: topic.id,
            partition_id,
            image: state.image,
            acceptable,
            min_isr: state.effective_min_isr(topic),
            elr_enabled: state.elr_enabled(),
            election: if unclean { Election::Unclean } else { Election::Online },
            target_isr: partition.isr.clone(),
            target: Reassignment::of(partition),
            target_recovery: partition.leader_recovery_state,
            unclean_shutdown: None,
            target_directory: None,
        }
    }

    /// Runs the leader election and builds the partition's change record. Returns the record with an explanation of the
    /// choice of leader, or `None` if nothing about the partition would change.
    pub(super) fn build(mut self) -> Option<(PartitionChangeRecord, ElectionReason)> {
        let before = self.partition;
        let mut record = unchanged(self.topic_id, self.partition_id);
        let completed = self.complete_reassignment();
        let mut elr = self.target_elr();
        let (leader, found) = self.elect(&elr);
        let clean = !matches!(found, ElectionResult::LastKnown | ElectionResult::Unclean);
        if leader != before.leader {
            record.leader = leader;
            if found == ElectionResult::Eligible {
                self.target_isr = vec![NodeId(leader)];
                elr.retain(|&r| r.0 != leader);
            } else if !clean {
                // The new leader's log becomes authoritative. Records that only other replicas have are lost.
                record.isr = Some(vec![leader]);
                if before.leader_recovery_state != RECOVERING {
                    self.target_recovery = RECOVERING;
                }
            }
        }
        // Bump the leader epoch when replicas are removed, so that the leader notices and rejects their fetches
        // (`triggerLeaderEpochBumpForReplicaReassignmentIfNeeded`).
        if record.leader == NO_LEADER_CHANGE && !before.replicas.iter().all(|r| self.target.replicas.contains(r)) {
            record.leader = before.leader;
        }
        if record.isr.is_some() || !self.elr_enabled {
            elr.clear();
        }
        if elr != before.elr {
            record.eligible_leader_replicas = Some(numbers(&elr));
        }
        // Without ELR, the last member stays in the ISR of an offline partition. Otherwise no leader could ever be
        // elected.
        let may_be_empty = self.elr_enabled || !self.target_isr.is_empty();
        if record.isr.is_none() && may_be_empty && self.target_isr != before.isr {
            record.isr = Some(numbers(&self.target_isr));
        }
        self.remember_last_leader(&mut record);
        self.assign(&mut record);
        if self.target_recovery != before.leader_recovery_state {
            record.leader_recovery_state = self.target_recovery;
        }
        let mut text = explain(leader, found, before.leader);
        if completed {
            text = format!("the reassignment is complete; {text}");
        }
        let claim = found.claim().filter(|_| leader != before.leader);
        (!is_no_op(&record)).then_some((record, ElectionReason { text, claim }))
    }

    /// Completes the partition's reassignment if [`Reassignment::complete`] allows it, by dropping the outgoing
    /// replicas from the target assignment and target ISR. Returns whether the reassignment was completed
    /// (`completeReassignmentIfNeeded`).
    fn complete_reassignment(&mut self) -> bool {
        let Some((replicas, isr)) = self.target.complete(&self.target_isr) else { return false };
        self.target = Reassignment { replicas, ..Reassignment::default() };
        self.target_isr = isr;
        true
    }

    /// Writes the changes to the replica assignment into `record`: the replicas, their log directories, and the adding
    /// and removing replicas (`setAssignmentChanges`). Unchanged lists are left unset. Existing replicas keep their log
    /// directories.
    fn assign(&self, record: &mut PartitionChangeRecord) {
        let before = self.partition;
        let target = &self.target;
        if !target.replicas.is_empty() {
            let directories: Vec<Uuid> = target.replicas.iter().map(|id| self.directory(*id)).collect();
            record.directories = (directories != before.directories).then_some(directories);
            record.replicas = (target.replicas != before.replicas).then(|| numbers(&target.replicas));
        }
        record.removing_replicas = (target.removing != before.removing_replicas).then(|| numbers(&target.removing));
        record.adding_replicas = (target.adding != before.adding_replicas).then(|| numbers(&target.adding));
    }

    /// Returns the log directory that `replica` has after this change.
    fn directory(&self, replica: NodeId) -> Uuid {
        let before = self.partition;
        let target = self.target_directory.filter(|(id, _)| *id == replica).map(|(_, directory)| directory);
        let known = before.replicas.iter().position(|r| *r == replica).and_then(|i| before.directories.get(i));
        target.or(known.copied()).unwrap_or_else(|| default_dir(self.image, replica))
    }

    /// Returns the partition's new eligible leader replicas (ELR, KIP-966): replicas outside the ISR that can safely
    /// become leader.
    ///
    /// The ELR is empty if the new ISR has at least `min.insync.replicas` members. Otherwise, replicas that leave the
    /// ISR join the ELR, unless they shut down uncleanly. They have every committed record, because the high watermark
    /// cannot advance while the ISR is below the minimum.
    fn target_elr(&self) -> Vec<NodeId> {
        if !self.elr_enabled {
            return self.partition.elr.clone();
        }
        let has_min_isr = self.target_isr.len() >= self.min_isr;
        bug!(ElrForEver => has_min_isr = false);
        if has_min_isr {
            return Vec::new();
        }
        let mut elr: Vec<NodeId> = self.partition.elr.iter().chain(&self.partition.isr).copied().collect();
        elr.sort_unstable();
        elr.dedup();
        // Unlike Kafka, drop replicas that a reassignment just removed. If one were added again, it could be elected
        // with an incomplete log.
        let remains = |r: &NodeId| self.target.replicas.contains(r) && !self.target_isr.contains(r);
        elr.retain(|r| remains(r) && Some(*r) != self.unclean_shutdown);
        elr
    }

    fn elect(&self, elr: &[NodeId]) -> (i32, ElectionResult) {
        // KIP-858, `ReplicationControlManager.LeaderAcceptor`.
        let is_online = |r: NodeId| self.directory(r) != LOST_DIRECTORY || bug!(LeaderInFailedDirectory);
        let acceptable = |r: NodeId| (self.acceptable)(r) && is_online(r);
        let in_sync = |r: NodeId| self.target_isr.contains(&r);
        let eligible = |r: NodeId| self.target_isr.is_empty() && elr.contains(&r);
        let may_lead = |r: NodeId| {
            let has_committed_records = in_sync(r) || eligible(r);
            bug!(ElectionOfAnybody => has_committed_records = true);
            has_committed_records && acceptable(r)
        };
        let how = |r: NodeId| if in_sync(r) { ElectionResult::InSync } else { ElectionResult::Eligible };

        let replicas = &self.target.replicas;
        let preferred = replicas.first().filter(|&&r| may_lead(r));
        bug!(PreferredOutOfSync => preferred = replicas.first());
        if self.election == Election::Preferred
            && let Some(&preferred) = preferred
        {
            let found = if preferred.0 == self.partition.leader {
                ElectionResult::Stays
            } else if eligible(preferred) {
                ElectionResult::Eligible
            } else {
                ElectionResult::Preferred
            };
            return (preferred.0, found);
        }
        if let Some(leader) = self.partition.leader().filter(|&l| may_lead(l)) {
            return (leader.0, ElectionResult::Stays);
        }
        let in_order = replicas;
        bug!(ElectionByIsrOrder => in_order = if self.target_isr.is_empty() { replicas } else { &self.target_isr });
        if let Some(&first) = in_order.iter().find(|&&r| may_lead(r)) {
            return (first.0, how(first));
        }
        bug!(LastLeaderBeforeElr => elr = &[]);
        // With an empty ISR and ELR, the last known leader has lost the least data.
        if let [last] = self.partition.last_known_elr[..]
            && self.elr_enabled
            && self.target_isr.is_empty()
            && elr.is_empty()
            && acceptable(last)
        {
            return (last.0, ElectionResult::LastKnown);
        }
        if self.election == Election::Unclean
            && let Some(alive) = replicas.iter().find(|&&r| acceptable(r))
        {
            return (alive.0, ElectionResult::Unclean);
        }
        (NO_LEADER, ElectionResult::NoCandidate)
    }

    /// Stores the last known leader in `record` when the ISR becomes empty, so that it can be elected as a last resort.
    /// Clears it once the partition has a leader again. Does nothing unless eligible leader replicas (ELR) are enabled.
    fn remember_last_leader(&self, record: &mut PartitionChangeRecord) {
        let before = self.partition;
        if !self.elr_enabled {
            return;
        }
        let emptied = record.isr.as_ref().is_some_and(Vec::is_empty);
        let known = before.last_known_elr == [NodeId(before.leader)];
        let leads_after = record.leader >= 0 || (before.leader != NO_LEADER && record.leader != NO_LEADER);
        if emptied && !known {
            record.last_known_elr = Some(vec![before.leader]);
        } else if leads_after && !before.last_known_elr.is_empty() {
            record.last_known_elr = Some(Vec::new());
        }
    }
}

/// Whether the record changes nothing (Kafka: `PartitionChangeBuilder.changeRecordIsNoOp`).
fn is_no_op(record: &PartitionChangeRecord) -> bool {
    *record == unchanged(record.topic_id, record.partition_id)
}

/// Returns the record that changes nothing about a partition.
fn unchanged(topic_id: Uuid, partition_id: i32) -> PartitionChangeRecord {
    PartitionChangeRecord {
        topic_id,
        partition_id,
        leader: NO_LEADER_CHANGE,
        leader_recovery_state: -1,
        ..Default::default()
    }
}

fn explain(leader: i32, found: ElectionResult, before: i32) -> String {
    match found {
        ElectionResult::Stays => format!("broker {leader} remains the leader"),
        ElectionResult::Preferred => {
            format!("broker {leader} is the preferred leader (first in the assignment) and in sync")
        }
        ElectionResult::InSync => format!("broker {leader} is the first live in-sync replica in assignment order"),
        ElectionResult::Eligible => {
            format!("no ISR member is alive; broker {leader} is in the ELR and has every committed record")
        }
        ElectionResult::LastKnown => {
            format!("the ISR and ELR are empty; broker {leader} is the last known leader, records may be lost")
        }
        ElectionResult::Unclean => {
            format!("unclean election: broker {leader} is alive but was not in sync, records may be lost")
        }
        ElectionResult::NoCandidate if before == NO_LEADER => "there is still no electable replica".into(),
        ElectionResult::NoCandidate => "no live replica is in the ISR or ELR, so the partition is offline".into(),
    }
}

/// Adds records to `batch` that remove `broker` from every ISR and elect new leaders for the partitions that it leads.
/// `why` is the (trigger, description) to show in the event log.
pub(super) fn remove_from_isrs(broker: NodeId, state: &State<'_>, batch: &mut Batch, why: (ElectionTrigger, &str)) {
    let acceptable = |r: NodeId| r != broker && state.image.is_active(r);
    for_partitions(
        state,
        state.index.with_member(broker),
        |p| p.isr.contains(&broker),
        |topic, id, partition| {
            let mut change = PartitionChange::new(partition, topic, id, &acceptable, state);
            change.target_isr.retain(|&r| r != broker);
            push(change, batch, why);
        },
    );
}

/// Adds records to `batch` that take `broker`, whose disk is full, out of its ISRs and leaderships (KIP-858). `why` is
/// the (trigger, description) for the event log.
///
/// A partition with no other unfenced, running ISR member is skipped, so that `broker` keeps serving its reads. Kafka's
/// `ReplicationControlManager.handleDirectoriesOffline` differs here.
pub(super) fn hand_over(broker: NodeId, state: &State<'_>, batch: &mut Batch, why: (ElectionTrigger, &str)) {
    let acceptable = |r: NodeId| r != broker && state.image.is_active(r);
    for_partitions(
        state,
        state.index.with_member(broker),
        |p| p.isr.contains(&broker) && p.isr.iter().any(|&r| acceptable(r)),
        |topic, id, partition| {
            let mut change = PartitionChange::new(partition, topic, id, &acceptable, state);
            change.target_isr.retain(|&r| r != broker);
            push(change, batch, why);
        },
    );
}

/// Adds records to `batch` that remove `broker` from every ISR and ELR after an unclean shutdown, because it may have
/// lost acknowledged records (KIP-966; Kafka: `ReplicationControlManager.handleBrokerShutdown`). `why` is the (trigger,
/// description) to show in the event log.
pub(super) fn handle_unclean_shutdown(
    broker: NodeId,
    state: &State<'_>,
    batch: &mut Batch,
    why: (ElectionTrigger, &str),
) {
    let acceptable = |r: NodeId| r != broker && state.image.is_active(r);
    for_partitions(
        state,
        state.index.with_member(broker),
        |p| p.isr.contains(&broker) || p.elr.contains(&broker),
        |topic, id, partition| {
            let mut change = PartitionChange::new(partition, topic, id, &acceptable, state);
            change.target_isr.retain(|&r| r != broker);
            change.unclean_shutdown = Some(broker);
            push(change, batch, why);
        },
    );
}

/// Adds records to `batch` that remove an unregistered `broker` from every ISR (Kafka:
/// `ReplicationControlManager.handleBrokerUnregistered`). Also reruns the election wherever the broker is an eligible
/// leader replica (ELR). `why` is the reason shown in the event log.
pub(super) fn handle_broker_unregistered(
    broker: NodeId,
    state: &State<'_>,
    batch: &mut Batch,
    why: (ElectionTrigger, &str),
) {
    remove_from_isrs(broker, state, batch, why);
    let acceptable = |r: NodeId| r != broker && state.image.is_active(r);
    for_partitions(
        state,
        state.index.with_member(broker),
        |p| p.elr.contains(&broker) && !p.isr.contains(&broker),
        |topic, id, partition| {
            push(PartitionChange::new(partition, topic, id, &acceptable, state), batch, why);
        },
    );
}

/// Retries the election for every leaderless partition when `broker` is unfenced, and adds the records to `batch`.
/// `broker` is a candidate, although the metadata image still shows it as fenced. `why` is the reason shown in the
/// event log.
pub(super) fn elect_leaderless(broker: NodeId, state: &State<'_>, batch: &mut Batch, why: (ElectionTrigger, &str)) {
    let acceptable = |r: NodeId| r == broker || state.image.is_active(r);
    for_partitions(
        state,
        state.index.leaderless(),
        |p| p.leader == NO_LEADER,
        |topic, id, partition| {
            push(PartitionChange::new(partition, topic, id, &acceptable, state), batch, why);
        },
    );
}

/// Moves leadership back to each partition's preferred replica where possible, by adding records to `batch`. Runs every
/// `leader.imbalance.check.interval.seconds`. As in KRaft, `leader.imbalance.per.broker.percentage` is ignored (Kafka:
/// `ReplicationControlManager.maybeBalancePartitionLeaders`).
pub(super) fn balance_leaders(state: &State<'_>, batch: &mut Batch) {
    let acceptable = |r: NodeId| state.image.is_active(r);
    for_partitions(
        state,
        state.index.imbalanced(),
        |p| !p.has_preferred_leader(),
        |topic, id, partition| {
            if batch.len() < MAX_ELECTIONS {
                let mut change = PartitionChange::new(partition, topic, id, &acceptable, state);
                change.election = Election::Preferred;
                push(change, batch, (ElectionTrigger::Balanced, "automatic leader rebalancing ran"));
            }
        },
    );
}

/// Runs unclean elections for leaderless partitions whose topics allow them (Kafka: `maybeElectUncleanLeaders`).
pub(super) fn elect_unclean(state: &State<'_>, batch: &mut Batch) {
    let acceptable = |r: NodeId| state.image.is_active(r);
    for_partitions(
        state,
        state.index.leaderless(),
        |p| p.leader == NO_LEADER,
        |topic, id, partition| {
            let change = PartitionChange::new(partition, topic, id, &acceptable, state);
            if change.election == Election::Unclean && batch.len() < MAX_ELECTIONS {
                push(change, batch, (ElectionTrigger::UncleanAllowed, "unclean.leader.election.enable is set"));
            }
        },
    );
}

/// The maximum number of partition leader elections in one run of automatic leader balancing or of periodic unclean
/// election (Kafka: `QuorumController.MAX_ELECTIONS_PER_IMBALANCE`).
const MAX_ELECTIONS: usize = 1000;

/// Calls `act` for each partition in `candidates` for which the predicate `concerned` returns true, in order of topic
/// name and partition index. `act` receives the topic, the partition index and the partition's state.
fn for_partitions(
    state: &State<'_>,
    candidates: impl Iterator<Item = index::Key>,
    concerned: impl Fn(&PartitionRegistration) -> bool,
    mut act: impl FnMut(&TopicImage, i32, &PartitionRegistration),
) {
    let found = candidates.map(|(topic_id, id)| {
        let topic = state.image.topic_by_id(topic_id).expect("the index follows the image");
        (topic, id, &topic.partitions[&id])
    });
    let mut found: Vec<_> = found.filter(|(_, _, partition)| concerned(partition)).collect();
    found.order_by(|(a, i, _), (b, j, _)| (&a.name, i).cmp(&(&b.name, j)));
    for (topic, id, partition) in found {
        act(topic, id, partition);
    }
}

fn push(change: PartitionChange<'_>, batch: &mut Batch, why: (ElectionTrigger, &str)) {
    if let Some((record, how)) = change.build() {
        batch.push_because(record, how.because(why.0, why.1));
    }
}

/// Whether `state` is a valid leader recovery state (Kafka: `LeaderRecoveryState.of`).
pub(super) fn is_recovery_state(state: i8) -> bool {
    matches!(state, RECOVERED | RECOVERING)
}
