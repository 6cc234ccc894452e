//! Invariant checkers, one per file, that observe the nodes from outside. Each keeps its own history, so the evidence
//! survives when a node loses its state.
//!
//! `kafka-lab mutations` lists the bugs that can be injected to verify that the checkers detect them.
//! `xtask/src/mutations.rs` has the steps for adding an invariant.

// The quorum and the controller.
mod durability;
mod leadership;
mod ledger;
mod metadata;
mod quorum;
mod voter_sets;

// Partitions.
mod acked;
mod committed;
mod compaction;
mod directories;
mod exactly_once;
mod failed_syncs;
mod high_watermark;
mod log_matching;
mod losses;
mod lost_copies;
mod once;
mod pipelines;
mod producer_state;
mod producers;
mod reads;
mod reassignment;
mod recovery;
mod remote_tier;
mod retention;
mod storage;
mod tiered;
mod transactions;
mod verifications;

// Groups.
mod consumer_groups;
mod deletions;
mod expired_groups;
mod groups;
mod sessions;
mod shares;
mod streams_groups;

// Server responses.
mod authorization;
mod connection_rate;
mod responses;
mod security;

// The cases in which a check is waived.
mod exemption;
mod operator;
mod rewinds;

#[cfg(test)]
mod tests;

use bytes::Bytes;
use lab_client::client::{Consumer, Delivery, FetchedRecord, Producer};
use lab_common::{
    hash::Fold,
    id::{ConnId, NodeId, TopicPartition},
    sorted::SortedMap,
};
use lab_history::shared_map;
use lab_runtime::machine::{Now, Time};
use lab_server::{
    broker::Broker,
    controller::Controller,
    group::OFFSETS_TOPIC,
    raft::Raft,
    replica::{PartitionKey, partition::Partition},
    share::SHARE_STATE_TOPIC,
};
use lab_storage::disk::{Disk, MemDisk};

pub(in crate::sim) use self::exemption::Exemption;
use self::{committed::CheckContext, responses::Server, shares::LogContext};
use crate::program::Process;

/// All of the simulator's invariant checkers, with the history that each has observed. Cloning a simulation clones this
/// history too.
#[derive(Clone, Debug, Default)]
pub(crate) struct Checks {
    quorum: quorum::Quorum,
    durability: durability::Durability,
    voter_sets: voter_sets::VoterSets,
    metadata: metadata::MetadataCheck,
    ledger: ledger::Ledger,
    leadership: leadership::LeadershipCheck,
    high_watermark: high_watermark::HighWatermark,
    committed: committed::Committed,
    compaction: compaction::Compaction,
    retention: retention::Retention,
    storage: storage::Storage,
    pub(in crate::sim) recovery: recovery::Recovery,
    verifications: verifications::Verifications,
    directories: directories::Directories,
    remote: remote_tier::RemoteTier,
    tiered: tiered::Tiered,
    lost_copies: lost_copies::LostCopies,
    acked: acked::Acked,
    reads: reads::Reads,
    pub(in crate::sim) losses: losses::Losses,
    groups: groups::Groups,
    consumer_groups: consumer_groups::ConsumerGroups,
    /// `None` until the cluster has a share group, so that a page without one need not load this code.
    shares: Option<shares::Shares>,
    deletions: deletions::Deletions,
    expired_groups: expired_groups::ExpiredGroups,
    pub(in crate::sim) rewinds: rewinds::Rewinds,
    pub(in crate::sim) producers: producers::Producers,
    restarts: once::Restarts,
    exactly_once: exactly_once::ExactlyOnce,
    sessions: sessions::Sessions,
    responses: responses::Responses,
    pub(in crate::sim) failed_syncs: failed_syncs::FailedSyncs,
    pub(in crate::sim) security: security::Security,
    pub(in crate::sim) connection_rate: connection_rate::ConnectionRate,
    /// Maps each controller to a hash of its quorum and metadata state at its last check. A controller is checked again
    /// only when that hash changes.
    looked: SortedMap<NodeId, u64>,
    looked_at_partitions: SortedMap<NodeId, Vec<PartitionFingerprint>>,
    looked_at_quorum: SortedMap<NodeId, u64>,
}

/// A violation of an invariant: the invariant's name, and a description of the state that violates it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Broken {
    pub promise: &'static str,
    pub detail: String,
}

/// A range of committed records that a partition lost in an unclean election. Kafka permits such a loss, so it is not
/// an invariant violation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lost {
    pub partition: TopicPartition,
    pub from: i64,
    pub to: i64,
    pub leader: i32,
    pub leader_epoch: i32,
}

/// The results of the invariant checks: violations, record losses that Kafka permits, and coverage statistics.
#[derive(Debug, Default)]
pub struct Findings {
    pub broken: Vec<Broken>,
    pub lost: Vec<Lost>,
    /// The names of the situations worth testing that occurred, such as "a replica joins the ISR". They show which
    /// invariants the run actually exercised.
    pub came_by: Vec<&'static str>,
    /// The names of the exemptions that applied. An exemption is a known situation in which an invariant is not
    /// required to hold.
    pub exempted: Vec<&'static str>,
}

impl Findings {
    /// Records that the situation named `what` occurred, such as "a replica joins the ISR". This shows which invariants
    /// the run actually exercised.
    fn cover(&mut self, what: &'static str) {
        self.came_by.push(what);
    }

    fn add(&mut self, invariant: &'static str, detail: String) {
        self.broken.push(Broken { promise: invariant, detail });
    }

    /// If `applies` is true, records that `exemption` was used to skip an invariant check. Returns `applies` unchanged,
    /// so that the call can be part of a condition.
    pub(in crate::sim) fn waive(&mut self, exemption: Exemption, applies: bool) -> bool {
        self.exempted.extend(applies.then(|| exemption.name()));
        applies
    }
}

/// The part of a replica's state that the invariants depend on. The checkers examine the replica again only when this
/// fingerprint changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct PartitionFingerprint {
    key: PartitionKey,
    leader_epoch: i32,
    leads: bool,
    high_watermark: i64,
    log_start_offset: i64,
    log_end_offset: i64,
    cleaned_to: Option<i64>,
    first_segment: Option<i64>,
    truncations: u32,
    /// The partition's retention settings, as (`retention.ms`, `retention.bytes`).
    retention: (i64, i64),
}

impl PartitionFingerprint {
    fn of(partition: &Partition) -> Self {
        Self {
            key: partition.key,
            leader_epoch: partition.leader_epoch(),
            leads: partition.leadership().is_some(),
            high_watermark: partition.high_watermark(),
            log_start_offset: partition.log.log_start_offset(),
            log_end_offset: partition.log.log_end_offset(),
            cleaned_to: partition.log.cleaned_to(),
            first_segment: partition.log.segment_base_offsets().next(),
            truncations: partition.log.truncations(),
            retention: (partition.settings.log.retention_ms, partition.settings.log.retention_bytes),
        }
    }
}

impl Checks {
    /// Checks the quorum and metadata invariants on controller `id` after it has handled an input, and adds any
    /// violations to `found`.
    pub(crate) fn controller(&mut self, id: NodeId, controller: &Controller, disk: &MemDisk, found: &mut Findings) {
        let raft = controller.raft();
        let mut looks = Fold::default();
        looks.word(raft.epoch() as u64 * 2 + u64::from(raft.is_leader()));
        looks.word(raft.durable_vote().map_or(0, |(epoch, _)| epoch as u64 + 1));
        looks.word(raft.high_watermark().unwrap_or(-1) as u64);
        looks.word(raft.log_end_offset() as u64);
        looks.word(controller.image().offset() as u64);
        if self.looked.insert(id, looks.finish()) == Some(looks.finish()) {
            return;
        }
        self.quorum.check(id, controller, found);
        self.metadata(id, raft, disk, found);
        self.metadata.image(id, controller.image(), found);
        self.ledger.compare(id, controller, found);
        self.leadership.controller(id, controller, found);
        self.losses.controller(controller, found);
    }

    fn metadata(&mut self, id: NodeId, raft: &Raft, disk: &MemDisk, found: &mut Findings) {
        for batch in self.metadata.log(id, raft, disk, found) {
            for joined in self.ledger.read(&batch, found) {
                self.high_watermark.joined(joined, self.committed.end(joined.key), found);
            }
            for completed in std::mem::take(&mut self.ledger.completed) {
                self.check_reassignment(&completed, found);
            }
        }
    }

    /// Returns the metadata log's high watermark, if `controller` leads the quorum and that offset has not been checked
    /// yet. Pass it to `quorum_disks`, which checks that a majority of voters have the log on disk up to there.
    pub(crate) fn quorum_committed(&mut self, controller: &Controller) -> Option<i64> {
        let raft = controller.raft();
        raft.high_watermark().filter(|_| raft.is_leader()).filter(|&offset| self.durability.is_new(offset))
    }

    /// Checks that a majority of `voters` have synced the metadata log to disk up to the committed `offset`. Adds any
    /// violation to `found`.
    pub(crate) fn quorum_disks<'a>(
        &mut self,
        offset: i64,
        voters: impl Iterator<Item = (NodeId, &'a MemDisk)>,
        found: &mut Findings,
    ) {
        self.durability.check(offset, voters, found);
    }

    /// Checks the metadata, partition and group invariants on broker `id` after it has handled an input, and adds any
    /// violations to `found`.
    pub(crate) fn broker(&mut self, id: NodeId, broker: &Broker, disk: &MemDisk, now: Now, found: &mut Findings) {
        self.sessions.check(id, broker, now.mono, found);
        let raft = broker.raft();
        let mut looks = Fold::default();
        looks.word(raft.high_watermark().unwrap_or(-1) as u64);
        looks.word(raft.log_end_offset() as u64);
        if self.looked_at_quorum.insert(id, looks.finish()) != Some(looks.finish()) {
            self.metadata(id, raft, disk, found);
            self.metadata.image(id, broker.image(), found);
        }
        let changed = self.changed(id, broker);
        if self.shares.is_none() && broker.image().topic(SHARE_STATE_TOPIC).is_some() {
            self.shares = Some(Default::default());
        }
        if let Some(shares) = &mut self.shares {
            shares.read_state(&changed, disk, &self.losses, &mut self.retention, found);
        }
        self.recovery.check(id, &changed, found);
        self.tiered_replicas((id, disk), &changed, now, found);
        self.storage.check((id, disk), &changed, now, &self.retention, found);
        if !broker.config().log_dirs.is_empty() {
            self.directories.check((id, broker, disk), now.mono, &self.ledger, found);
        }
        self.retention.cleaner(id, broker, now);
        self.retention.check(id, &changed, now, &self.committed, found);
        if !changed.is_empty() {
            self.replicas((id, broker, disk), &changed, now, found);
        }
        self.deletions.observe(id, broker, &self.losses, &mut self.rewinds);
        self.expired_groups.observe(id, broker, &mut self.rewinds);
        self.rewinds.broker(id, broker, &self.losses);
        if changed.iter().any(|partition| partition.name.topic == OFFSETS_TOPIC) {
            self.groups.broker(id, broker, &self.losses, &mut self.rewinds, found);
            self.consumer_groups.broker(id, broker, found);
            self.deletions.check(id, broker, &self.losses, found);
        }
        if let Some(shares) = &mut self.shares {
            let logs = LogContext { losses: &self.losses, committed: &self.committed, retention: &self.retention };
            shares.check((id, broker, disk), logs, now.mono, found);
        }
    }

    /// Checks the partition invariants on the `changed` replicas of broker `id`.
    fn replicas(
        &mut self,
        (id, broker, disk): (NodeId, &Broker, &MemDisk),
        changed: &[&Partition],
        now: Now,
        found: &mut Findings,
    ) {
        for partition in self.committed.register_partitions(changed) {
            self.acked.lose(&partition, 0);
            self.reads.topic_recreated(&partition, now.wall_ms);
            self.rewinds.topic_recreated(&partition, broker);
        }
        self.losses.broker(broker, changed);
        self.losses.unreadable(id, changed.iter().copied().filter(|partition| partition.offline.is_some()));
        self.accept_unclean_losses(id, changed, disk, found);
        self.leadership.broker(id, changed, found);
        for partition in changed {
            self.reads.deleted(&partition.name, partition.log.log_start_offset());
        }
        let (losses, producers) = (&self.losses, &self.producers);
        let known =
            CheckContext { losses, producers, restarts: &self.restarts, ledger: &self.ledger, remote: &self.remote };
        self.committed.check(id, changed, disk, known, found);
        for (partition, output, counts) in self.committed.take_outputs() {
            self.exactly_once.ended(&partition, output, counts, &self.losses, &self.rewinds, found);
        }
        self.compaction.check(id, changed, disk, now, &self.committed, found);
        self.high_watermark.check(id, broker, changed, &self.losses, &self.ledger, found);
        self.acked.check(id, changed, (disk, &self.remote), &self.ledger, found);
    }

    /// Returns the replicas on broker `id` whose role, leader epoch, offsets or retention settings have changed since
    /// the last call. Also makes the checkers drop the replicas that the broker no longer hosts.
    fn changed<'a>(&mut self, id: NodeId, broker: &'a Broker) -> Vec<&'a Partition> {
        let before = self.looked_at_partitions.entry(id).or_default();
        let (mut changed, mut count) = (Vec::new(), 0);
        // Both sequences are sorted by key.
        for (at, partition) in broker.replicas().partitions().enumerate() {
            let looks = PartitionFingerprint::of(partition);
            count += 1;
            if before.get(at) == Some(&looks) {
                continue;
            }
            let passed = before[at..].iter().take_while(|old| old.key <= looks.key).count();
            if before[at..at + passed].iter().any(|old| old.key != looks.key) {
                self.high_watermark.assigned(id, broker);
                self.storage.retain_assigned(id, broker);
            }
            if before.splice(at..at + passed, [looks]).next_back() != Some(looks) {
                changed.push(partition);
            }
        }
        if before.len() > count {
            before.truncate(count);
            self.high_watermark.assigned(id, broker);
            self.storage.retain_assigned(id, broker);
        }
        changed
    }

    /// Accepts the data loss if a replica in `changed`, on broker `id`, has just won an unclean election. The checkers
    /// then treat its log as the partition's committed history. Committed records that it lacks go into `found` as
    /// permitted losses, not violations.
    fn accept_unclean_losses(&mut self, id: NodeId, changed: &[&Partition], disk: &MemDisk, found: &mut Findings) {
        for p in changed.iter().filter(|p| p.leadership().is_some()) {
            let leader_epoch = p.leader_epoch();
            let has_restored = disk.has_safeguards() && self.losses.has_restored(p);
            if !self.losses.is_first_after_unclean(p.key, leader_epoch) && !has_restored {
                continue;
            }
            self.losses.accept(p);
            let committed_end = self.committed.end(p.key);
            let lost = self.committed.lose(id, p, disk, &self.remote, &self.losses, found);
            let from = lost.map_or(p.log.log_end_offset(), |(from, _)| from);
            self.losses.cut(&p.name, p.key, leader_epoch, from, p.log.log_end_offset());
            self.lost_copies.elected(p.key, &self.remote);
            self.losses.inherit(p.key, leader_epoch, committed_end..from);
            if p.name.topic == remote_tier::METADATA_TOPIC {
                self.remote.lose_metadata(p.key, from, found);
                self.remote.read_metadata(p, disk, &self.losses, found);
            }
            self.acked.lose(&p.name, from);
            self.compaction.lose(p.key, leader_epoch, from, found);
            self.reads.lose(&p.name, from);
            self.shares.iter_mut().for_each(|shares| shares.lose(p, disk));
            if let Some((from, to)) = lost {
                found.lost.push(Lost { partition: p.name.clone(), from, to, leader: id.0, leader_epoch });
            }
        }
    }

    /// Tells the checkers that the process of node `id` has exited, so that they discard what they tracked about its
    /// in-memory state.
    pub(crate) fn ended(&mut self, id: NodeId, now: Now) {
        self.restarts.insert(id, now.wall_ms);
        self.looked.remove(&id);
        self.looked_at_quorum.remove(&id);
        self.looked_at_partitions.remove(&id);
        self.metadata.ended(id);
        self.high_watermark.ended(id);
        self.committed.ended(id);
        self.compaction.ended(id);
        self.storage.ended(id);
        self.directories.ended(id);
        self.verifications.ended(id);
        self.tiered.closed(id, None);
        self.acked.ended(id);
        self.producers.ended(id);
        self.groups.ended(id);
        self.consumer_groups.ended(id);
        self.shares.iter_mut().for_each(|shares| shares.ended(id));
        self.deletions.ended(id);
        self.rewinds.ended(id);
        self.sessions.ended(id);
        self.responses.ended(id);
        self.failed_syncs.ended(id);
        self.security.ended(id);
        self.connection_rate.ended(id);
        self.reads.ended(id);
    }

    /// Checks producer `id` after it has handled an input, and adds any violations to `found`. `delivered` holds the
    /// delivery reports that the input produced.
    pub(crate) fn producer(
        &mut self,
        id: NodeId,
        producer: &Producer,
        delivered: &[Delivery],
        now: Now,
        found: &mut Findings,
    ) {
        self.producers.observe(id, producer);
        delivered.iter().for_each(|delivery| self.check_delivery(id, producer, delivery, now, found));
        if let Some((transactional_id, producer_id)) = producer.transactional_identity() {
            self.losses.identify(transactional_id, producer_id);
        }
        if let Some(verdict) = producer.last_verdict() {
            self.committed.verdicts.compare(&id, verdict, &self.losses, found);
        }
    }

    /// Checks a producer's delivery report. Only acknowledgements with acks=all are compared with the committed log.
    fn check_delivery(&mut self, id: NodeId, producer: &Producer, delivery: &Delivery, now: Now, found: &mut Findings) {
        if delivery.result.is_err() {
            self.producers.batch_failed(id, delivery, producer.records(), now.wall_ms);
            if delivery.base_sequence >= 0 && self.producers.is_transactional(delivery.producer_id) {
                // A transaction that lacks a batch must abort.
                let aborted = ((delivery.producer_id, delivery.producer_epoch), false);
                self.committed.verdicts.compare(&"a failed batch", aborted, &self.losses, found);
            }
        }
        self.delivered(id, delivery, producer.acks_all(), found);
    }

    /// Checks that a batch acknowledged to producer `id` is in the committed log, and remembers it so that later
    /// leaders can be checked too. Violations go into `found`.
    ///
    /// Does nothing unless `acks_all` is set and `delivery` reports success with a known offset.
    pub(crate) fn delivered(&mut self, id: NodeId, delivery: &Delivery, acks_all: bool, found: &mut Findings) {
        // -1 marks a duplicate whose original offset the broker no longer knows.
        let delivered = delivery.result.ok().filter(|offset| *offset >= 0 && acks_all);
        let Some(base_offset) = delivered else { return };
        if self.committed.acknowledged(delivery, base_offset, found) {
            let at = self.committed.position(&delivery.partition, base_offset);
            self.acked.delivered(id, delivery, at, &self.producers, &self.losses, found);
        }
    }

    /// Whether consumer `id` has restarted and rejoined its group, and the group has not rebalanced since it rejoined.
    pub(crate) fn has_just_returned(&self, id: NodeId) -> bool {
        self.groups.has_just_returned(id)
    }

    /// Checks consumer `id` after it has handled an input, and adds any violations to `found`. A partition must have at
    /// most one owner per group generation, and only the newest generation may commit offsets.
    pub(crate) fn consumer(&mut self, id: NodeId, consumer: &Consumer, found: &mut Findings) {
        if self.consumer_groups.covers(consumer) {
            self.consumer_groups.consumer(id, consumer, &self.losses, &self.rewinds, found);
        } else {
            self.groups.consumer(id, consumer, &self.losses, &self.rewinds, found);
        }
        if let Some((.., owned)) = consumer.ownership() {
            self.reads.owns(id, &owned);
        }
    }

    /// Checks a `record` that consumer `id` has read, for example that the consumer skipped no records before it, and
    /// adds any violations to `found`.
    pub(crate) fn read(&mut self, id: NodeId, consumer: &Consumer, record: &FetchedRecord, found: &mut Findings) {
        // The fetch response was in flight when the record was lost.
        let key = self.committed.key_of(&record.partition);
        let is_lost = key.is_some_and(|key| self.losses.covers(key, record.leader_epoch, record.offset));
        if found.waive(Exemption::LostRecords, is_lost) {
            return self.reads.sought(&record.partition);
        }
        if found.waive(Exemption::RecreatedTopic, self.reads.is_from_deleted_topic(id, record)) {
            return;
        }
        let generation = consumer.ownership().map_or(-1, |(_, generation, ..)| generation);
        let (committed, read_committed) = (&self.committed, consumer.reads_committed());
        let next_to_read = |from| committed.next_to_read(&record.partition, from, read_committed);
        self.reads.check_no_gap(id, generation, record, next_to_read, found);
        if read_committed {
            self.committed.read(record, found);
        }
        self.reads.read(record, found);
    }

    /// Tells the checkers that server `id` received the request `frame` on connection `conn`, so that they can later
    /// check its response.
    pub(crate) fn on_request(&mut self, id: NodeId, process: &Process, conn: ConnId, frame: &Bytes, now: Time) {
        self.responses.on_request((id, process), conn, frame, now, &mut self.sessions);
        if let Process::Controller(controller) = process {
            self.losses.request(controller, frame);
        } else if let Process::Broker(broker) = process {
            self.retention.request(broker, frame);
            self.tiered.request((id, broker), conn, frame);
            self.verifications.request((id, broker), conn, frame, &self.losses);
            self.rewinds.request(broker, frame);
            self.consumer_groups.streams.request(id, broker, conn, frame);
            self.deletions.request(id, broker, conn, frame, &self.losses);
            self.shares.iter_mut().for_each(|shares| shares.request((id, broker), conn, frame, (now, &self.losses)));
        }
    }

    /// Checks that a response is consistent with its request and with the server's state, and adds any violations to
    /// `found`. `frame` is the response that server `id` sends on connection `conn`.
    pub(crate) fn on_response(
        &mut self,
        (id, process, disk): (NodeId, &Process, &MemDisk),
        conn: ConnId,
        frame: &Bytes,
        found: &mut Findings,
    ) {
        let server = Server { id, process, disk };
        self.responses.on_response(&server, conn, frame, (&mut self.quorum, &mut self.sessions), found);
        self.deletions.response(id, conn, frame, found);
        self.tiered.response((id, process), conn, frame, &self.remote, found);
        if let Process::Broker(broker) = process {
            self.consumer_groups.streams.response((id, broker), conn, frame, found);
            self.verifications.response((id, broker, disk), conn, frame, found);
        }
        self.shares.iter_mut().for_each(|shares| shares.response(id, conn, frame, &self.losses));
    }

    /// Tells the checkers that connection `conn` of server `id` has closed, so that they no longer expect responses to
    /// its pending requests.
    pub(crate) fn closed(&mut self, id: NodeId, conn: ConnId) {
        self.security.closed(id, conn);
        self.responses.closed(id, conn);
        self.tiered.closed(id, Some(conn));
        self.verifications.closed(id, conn);
        self.deletions.closed(id, conn);
        self.shares.iter_mut().for_each(|shares| shares.closed(id, conn));
    }

    /// Checks that each partition that broker `id` leads still contains every batch acknowledged with acks=all. Adds
    /// any violation to `found`.
    pub(crate) fn check_acknowledged(&mut self, id: NodeId, broker: &Broker, disk: &MemDisk, found: &mut Findings) {
        self.acked.check_leader_logs(id, broker, (disk, &self.remote), &self.ledger, found);
    }

    /// Runs the final checks on broker `id`: its logs, retention, storage, group state and exactly-once results. Adds
    /// any violations to `found`. Call only once producers have stopped and all replicas have caught up.
    pub(crate) fn converged(&mut self, id: NodeId, broker: &Broker, disk: &MemDisk, found: &mut Findings) {
        self.committed.check_quiescent(id, broker, disk, &self.remote, found);
        self.retention.check_quiescent(id, broker, disk, found);
        directories::check_quiescent(id, broker, disk, found);
        for partition in broker.replicas().partitions().filter(|partition| partition.offline.is_none()) {
            storage::audit(id, partition, disk, found);
        }
        self.groups.check_quiescent(id, broker, disk, found);
        let logs = LogContext { losses: &self.losses, committed: &self.committed, retention: &self.retention };
        self.shares.iter().for_each(|shares| shares.check_quiescent(broker, disk, logs, found));
        self.exactly_once.check_quiescent(broker, self, found);
    }

    /// Returns the number of batches acknowledged with acks=all in this simulation run. Batches whose loss was
    /// permitted, as in an unclean election, are not counted.
    pub(crate) fn acknowledged(&self) -> usize {
        self.acked.len()
    }
}
