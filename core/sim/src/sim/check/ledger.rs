//! The checkers' own replay of the metadata log. It shares none of the engine's logic, so that an invariant and its
//! implementation cannot share a bug.

use std::collections::BTreeMap;

use lab_common::{
    id::{NodeId, Uuid},
    sorted::SortedMap,
};
use lab_protocol::wire::{
    batch::Batch,
    metadata_records::{PartitionChangeRecord, PartitionRecord},
};
use lab_server::{controller::Controller, metadata::record::MetadataRecord, replica::PartitionKey};

use super::{Findings, reassignment::Completed};

/// The `PartitionChangeRecord` leader value that leaves the leader and its epoch unchanged.
const NO_LEADER_CHANGE: i32 = -2;
/// The `LeaderRecoveryState` value that marks a leader as elected uncleanly.
const RECOVERING: i8 = 1;
/// The resource type that marks a `ConfigRecord` as a topic config (`ConfigResource.Type`).
const TOPIC: i8 = 2;
const BROKER: i8 = 4;
/// `DirectoryId.LOST`.
const LOST: Uuid = Uuid(2u128.to_be_bytes());

/// A partition's replicas, ISR, ELR and leader in one partition epoch, as the checker derives them from the metadata
/// log.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct PartitionState {
    pub(super) replicas: Vec<i32>,
    pub(super) isr: Vec<i32>,
    /// The log directory of each replica.
    directories: Vec<Uuid>,
    /// The replicas that a reassignment is adding.
    adding: Vec<i32>,
    elr: Vec<i32>,
    last_known_elr: Vec<i32>,
    pub(super) leader: i32,
    pub(super) leader_epoch: i32,
    pub(super) partition_epoch: i32,
    recovery: i8,
}

/// A replica that a metadata record added to a partition's ISR. It is passed to the high watermark checker, which
/// verifies that the replica has all committed records.
#[derive(Clone, Copy, Debug)]
pub(super) struct Joined {
    pub(super) key: PartitionKey,
    pub(super) replica: NodeId,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Ledger {
    /// The offset of the next metadata log record to replay.
    offset: i64,
    /// The history of each partition: its replicas, ISR and leader in every partition epoch, keyed by that epoch.
    partitions: SortedMap<PartitionKey, SortedMap<i32, PartitionState>>,
    names: BTreeMap<Uuid, String>,
    /// The reassignments that have completed and have not been checked yet.
    pub(super) completed: Vec<Completed>,
    /// Maps each registered broker's id to (whether it is fenced, whether it is in controlled shutdown). Used to decide
    /// which brokers may be elected.
    brokers: SortedMap<i32, (bool, bool)>,
    /// The broker epoch and the online log directories of each registration.
    log_dirs: SortedMap<i32, (i64, Vec<Uuid>)>,
    /// The broker that the current metadata batch unfences, if any. The batch may elect this broker even if it is in
    /// controlled shutdown, as Kafka does after a delayed heartbeat (`brokerToAdd` of
    /// `ReplicationControlManager.generateLeaderAndIsrUpdates`).
    unfenced: Option<i32>,
    /// Maps each topic name to its changes of `min.insync.replicas`, as (metadata offset, new value or `None` if
    /// unset). The empty name holds the cluster default.
    min_isr: SortedMap<String, Vec<(i64, Option<usize>)>>,
}

impl Ledger {
    /// Replays a committed batch of the metadata log, checks the leader elections in the batch, and adds any violation
    /// to `found`. Returns the replicas that the batch adds to an ISR without changing the leader epoch.
    pub(super) fn read(&mut self, batch: &Batch, found: &mut Findings) -> Vec<Joined> {
        let mut changes = Vec::new();
        self.unfenced = None;
        for record in batch.records().map_while(Result::ok).filter(|_| !batch.header.is_control()) {
            if let Some(Ok(record)) = record.value.as_ref().map(MetadataRecord::decode) {
                self.replay_record(record, batch.header.base_offset, &mut changes);
            }
        }
        self.offset = batch.header.next_offset();
        let mut joined = Vec::new();
        for (key, before, after) in changes {
            self.check_election(key, &before, &after, found);
            // Without an ELR, the last member stays in the ISR.
            if after.is_offline(after.leader) || (after.isr.len() > 1 && after.isr.iter().any(|r| after.is_offline(*r)))
            {
                found.add("no offline replica leads or is in sync", format!("{}: {after:?}", self.name(key)));
            }
            // A cancellation removes only the replicas that were being added.
            let is_removed = |replica: &i32| !after.replicas.contains(replica) && !before.adding.contains(replica);
            if before.replicas.iter().any(is_removed) && after.recovery != RECOVERING {
                let (replicas, isr) = (after.replicas.clone(), after.isr.clone());
                // A reassignment may start and complete in one record.
                let is_added = |id: &i32| before.adding.contains(id) || !before.replicas.contains(id);
                let added = replicas.iter().copied().filter(is_added).collect();
                self.completed.push(Completed { key, name: self.name(key), replicas, isr, added });
            }
            let in_sync = |replica: &&i32| !before.isr.contains(replica);
            if after.leader_epoch == before.leader_epoch {
                let replicas = after.isr.iter().filter(in_sync);
                joined.extend(replicas.map(|&replica| Joined { key, replica: NodeId(replica) }));
            }
        }
        joined
    }

    fn replay_record(
        &mut self,
        record: MetadataRecord,
        offset: i64,
        changes: &mut Vec<(PartitionKey, PartitionState, PartitionState)>,
    ) {
        match record {
            MetadataRecord::RegisterBroker(r) => {
                self.brokers.insert(r.broker_id, (r.fenced, r.in_controlled_shutdown));
                self.log_dirs.insert(r.broker_id, (r.broker_epoch, r.log_dirs));
            }
            MetadataRecord::UnregisterBroker(r) => {
                self.brokers.remove(&r.broker_id);
            }
            MetadataRecord::BrokerRegistrationChange(r) => {
                let Some((fenced, leaving)) = self.brokers.get_mut(&r.broker_id) else { return };
                // 0 means unchanged, -1 unfenced.
                *fenced = if r.fenced == 0 { *fenced } else { r.fenced == 1 };
                *leaving |= r.in_controlled_shutdown == 1;
                self.unfenced = (r.fenced == -1).then_some(r.broker_id);
                if !r.log_dirs.is_empty() {
                    self.log_dirs.insert(r.broker_id, (r.broker_epoch, r.log_dirs));
                }
            }
            MetadataRecord::Topic(r) => {
                self.names.insert(r.topic_id, r.name);
            }
            MetadataRecord::RemoveTopic(r) => {
                // A topic's configs go with it (`ConfigurationControlManager.deleteTopicConfigs`).
                if let Some(name) = self.names.remove(&r.topic_id) {
                    self.min_isr.entry(name).or_default().push((offset, None));
                }
                self.partitions.retain(|key, _| key.topic_id != r.topic_id);
            }
            MetadataRecord::Partition(r) => {
                let key = PartitionKey { topic_id: r.topic_id, partition: r.partition_id };
                self.partitions.insert(key, SortedMap::from([(r.partition_epoch, initial_state(r))]));
            }
            MetadataRecord::PartitionChange(r) => {
                let key = PartitionKey { topic_id: r.topic_id, partition: r.partition_id };
                let Some(known) = self.partitions.get_mut(&key) else { return };
                let before = known.last_key_value().expect("a partition has at least one state").1.clone();
                let after = before.after(r);
                known.insert(after.partition_epoch, after.clone());
                changes.push((key, before, after));
            }
            MetadataRecord::ClearElr(r) => {
                let names = &self.names;
                let concerns =
                    |key: &PartitionKey| r.topic_name.is_empty() || names.get(&key.topic_id) == Some(&r.topic_name);
                for (_, known) in self.partitions.iter_mut().filter(|(key, _)| concerns(key)) {
                    let newest = known.last_key_value().expect("a partition has at least one state").1;
                    if !newest.elr.is_empty() || !newest.last_known_elr.is_empty() {
                        let mut next = PartitionState { partition_epoch: newest.partition_epoch + 1, ..newest.clone() };
                        (next.elr, next.last_known_elr) = Default::default();
                        known.insert(next.partition_epoch, next);
                    }
                }
            }
            // The controller ignores the value set for a single broker (`ConfigurationControlManager`).
            MetadataRecord::Config(r)
                if r.name == "min.insync.replicas"
                    && (r.resource_type == TOPIC || (r.resource_type == BROKER && r.resource_name.is_empty())) =>
            {
                let value = r.value.and_then(|value| value.parse().ok());
                self.min_isr.entry(r.resource_name).or_default().push((offset, value));
            }
            _ => {}
        }
    }

    /// Checks that a clean election picks the right leader: the first replica, in assignment order, that is live and in
    /// the ISR. If there is no such replica, the same rule applies to the eligible leader replicas
    /// (`PartitionChangeBuilder.electAnyLeader`; KIP-966).
    fn check_election(&self, key: PartitionKey, before: &PartitionState, after: &PartitionState, found: &mut Findings) {
        let is_unclean = after.recovery == RECOVERING && before.recovery != RECOVERING;
        if after.leader < 0 || after.leader == before.leader || is_unclean {
            return;
        }
        found.cover("a clean election");
        if after.replicas.first() != Some(&after.leader) {
            found.cover("a clean election of another than the preferred leader");
        }
        let from_isr = before.isr.contains(&after.leader) || after.isr != [after.leader];
        if !from_isr {
            found.cover("an election from the ELR");
        }
        let may = |r: &&i32| (after.isr.contains(r) || (!from_isr && after.elr.contains(r))) && self.is_active(**r);
        let first = after.replicas.iter().filter(|r| !after.is_offline(**r)).find(may);
        if first != Some(&after.leader) {
            let name = self.name(key);
            let detail = format!("{name}: {} was elected before {first:?}: {before:?}, then {after:?}", after.leader);
            found.add("a clean election takes the first live in-sync replica in assignment order", detail);
        }
    }

    /// Whether the registration of `broker` has `broker_epoch`, and lists the log directory `dir` as online.
    pub(super) fn has_directory(&self, broker: NodeId, broker_epoch: i64, dir: Uuid) -> bool {
        self.log_dirs.get(&broker.0).is_some_and(|(epoch, dirs)| *epoch == broker_epoch && dirs.contains(&dir))
    }

    fn is_active(&self, broker: i32) -> bool {
        self.brokers.get(&broker) == Some(&(false, false)) || self.unfenced == Some(broker)
    }

    fn name(&self, key: PartitionKey) -> String {
        format!("{}-{}", self.names.get(&key.topic_id).map_or("?", String::as_str), key.partition)
    }

    /// Returns the partition's replicas, ISR and leader as they were in `partition_epoch`, or `None` if that epoch has
    /// not been replayed.
    pub(super) fn at(&self, key: PartitionKey, partition_epoch: i32) -> Option<&PartitionState> {
        self.partitions.get(&key)?.get(&partition_epoch)
    }

    pub(super) fn leader_in(&self, key: PartitionKey, leader_epoch: i32) -> Option<NodeId> {
        let decided = self.partitions.get(&key)?.values().rfind(|decided| decided.leader_epoch == leader_epoch)?;
        Some(NodeId(decided.leader))
    }

    pub(super) fn newest(&self, key: PartitionKey) -> Option<&PartitionState> {
        self.partitions.get(&key)?.last_key_value().map(|(_, decided)| decided)
    }

    /// Returns the `min.insync.replicas` that applied to `topic` at the metadata log offset `offset`. This is the
    /// topic's own value, or else the cluster default, or else 1.
    pub(super) fn min_isr(&self, topic: &str, offset: i64) -> usize {
        let of = |name: &str| {
            let values = self.min_isr.get(name)?;
            values.iter().rev().find(|(from, _)| *from <= offset)?.1
        };
        of(topic).or_else(|| of("")).unwrap_or(1)
    }

    /// Checks that controller `id` has the same partition states as the checker's own replay of the metadata log, and
    /// adds any violation to `found`. Does nothing unless the controller and the replay have reached the same offset.
    pub(super) fn compare(&self, id: NodeId, controller: &Controller, found: &mut Findings) {
        let image = controller.image();
        if image.offset() + 1 != self.offset {
            return;
        }
        for topic in image.topics() {
            for (&partition, p) in &topic.partitions {
                let key = PartitionKey { topic_id: topic.id, partition };
                let numbers = |list: &[NodeId]| list.iter().map(|id| id.0).collect();
                let there = PartitionState {
                    replicas: numbers(&p.replicas),
                    isr: numbers(&p.isr),
                    directories: p.directories.clone(),
                    adding: numbers(&p.adding_replicas),
                    elr: numbers(&p.elr),
                    last_known_elr: numbers(&p.last_known_elr),
                    leader: p.leader,
                    leader_epoch: p.leader_epoch,
                    partition_epoch: p.partition_epoch,
                    recovery: p.leader_recovery_state,
                };
                if self.newest(key) != Some(&there) {
                    let detail =
                        format!("{} at {id}: {there:?}, but the log replays to {:?}", self.name(key), self.newest(key));
                    found.add("the controller knows what its log says", detail);
                }
            }
        }
    }
}

fn initial_state(r: PartitionRecord) -> PartitionState {
    PartitionState {
        replicas: r.replicas,
        isr: r.isr,
        directories: r.directories,
        adding: r.adding_replicas,
        elr: r.eligible_leader_replicas.unwrap_or_default(),
        last_known_elr: r.last_known_elr.unwrap_or_default(),
        leader: r.leader,
        leader_epoch: r.leader_epoch,
        partition_epoch: r.partition_epoch,
        recovery: r.leader_recovery_state,
    }
}

impl PartitionState {
    fn is_offline(&self, replica: i32) -> bool {
        self.replicas.iter().zip(&self.directories).any(|(id, dir)| *id == replica && *dir == LOST)
    }

    /// Returns the partition's state after applying the metadata record `r`. The partition epoch is always bumped, and
    /// the leader epoch only if the record sets the leader (`PartitionRegistration.merge`).
    fn after(&self, r: PartitionChangeRecord) -> Self {
        let leads_anew = r.leader != NO_LEADER_CHANGE;
        Self {
            replicas: r.replicas.unwrap_or_else(|| self.replicas.clone()),
            isr: r.isr.unwrap_or_else(|| self.isr.clone()),
            directories: r.directories.unwrap_or_else(|| self.directories.clone()),
            adding: r.adding_replicas.unwrap_or_else(|| self.adding.clone()),
            elr: r.eligible_leader_replicas.unwrap_or_else(|| self.elr.clone()),
            last_known_elr: r.last_known_elr.unwrap_or_else(|| self.last_known_elr.clone()),
            leader: if leads_anew { r.leader } else { self.leader },
            leader_epoch: self.leader_epoch + i32::from(leads_anew),
            partition_epoch: self.partition_epoch + 1,
            recovery: if r.leader_recovery_state < 0 { self.recovery } else { r.leader_recovery_state },
        }
    }
}
