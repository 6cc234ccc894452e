//! The running totals behind an [`Outcome`](super::Outcome). The world passes every event here as it happens, because
//! the event history evicts old ones.
//!
//! - Longest time without a leader: The longest time for one partition from its leader's crash, stop or pause, or from
//!   the controller's removal of that leader, until a leader serves again. A leader that is only cut off still counts
//!   as serving.
//! - Longest time in which no record was acknowledged: The longest gap between two acknowledgements to any producers,
//!   or since the last one.
//! - Acknowledged records lost: Records that were acknowledged to a producer, but that the current leader does not have
//!   at that offset and leader epoch. Removal by retention, compaction or topic deletion is not a loss.
//! - Records failed: Records for which a producer reported an error. They may still be stored.
//! - Retries: The number of times that a producer queued a batch to send it again.
//! - Records acknowledged: Records that a producer reported as sent. With `acks=0`, that needs no response.
//! - Records read: Records that `poll()` returned to consumers. A redelivered record counts again.
//!
//! The last four are the clients' own counters, which start again from 0 when a client restarts.
//!
//! The number of lost records is unknown while a partition with acknowledged records has no running leader, because the
//! next election decides what survives. It is also unknown with `acks=0`, where an acknowledgement has no offset.
//! Losses that are already certain appear as "unknown (at least 4)". Try 50 seeds leaves such runs out of its plot and
//! median, and says how many there were.

use std::collections::VecDeque;

use lab_common::id::{NodeId, TopicPartition, Uuid};
use lab_history::{Checker, Log, Operation, PartitionId, Position, RecordId, Records};
use lab_runtime::{
    machine::Time,
    trace::{Event, EventKind},
    view::MirrorView,
};
use lab_server::{
    broker::Broker,
    replica::{PartitionKey, partition::Partition},
};

use super::{History, node::Node, scenario::is_backup_broker};
use crate::program::Process;

/// The most Produce responses that are remembered until they arrive. Those that are lost stay until they are evicted.
const MAX_RESPONSES: usize = 10_000;

#[derive(Clone)]
pub(super) struct Tally {
    /// The acknowledged records. Each is identified by its leader epoch and offset (KIP-101).
    pub history: Checker,
    pub acknowledged: u64,
    /// The number of acknowledged records without a known offset, which also numbers them.
    unplaced: u64,
    /// The successful Produce responses in flight, oldest first, as (broker, partition, position of the batch). A
    /// response has no leader epoch, and its broker may have truncated the batch by the time that it arrives.
    responses: VecDeque<(NodeId, TopicPartition, Position)>,
    /// The highest metadata offset seen on a broker. A broker that is behind it may not know the current leaders.
    metadata_offset: i64,
    pub last_acknowledged: Option<Time>,
    pub longest_unacknowledged_ms: u64,
    /// All events that can give a partition a leader or take it away, except those of internal topics.
    pub leadership: History<Event>,
}

impl Tally {
    pub(super) fn new() -> Self {
        Self {
            history: Checker::default(),
            acknowledged: 0,
            unplaced: 0,
            responses: VecDeque::new(),
            metadata_offset: -1,
            last_acknowledged: None,
            longest_unacknowledged_ms: 0,
            leadership: History::new(usize::MAX),
        }
    }

    pub(super) fn observe(&mut self, event: &Event, nodes: &[Node]) {
        match &event.kind {
            // The totals are those of the primary cluster.
            _ if event.node == MirrorView::ID || is_backup_broker(event.node) => {}
            EventKind::ProduceAnswered { partition, base_offset, error: 0 } => {
                let Some((broker, replica)) = replica(nodes, event.node, partition) else { return };
                self.metadata_offset = self.metadata_offset.max(broker.image().offset());
                let leader_epoch = replica.log.epochs().epoch_at(*base_offset).unwrap_or(-1);
                let at = Position { partition: partition_id(replica.key), offset: *base_offset, leader_epoch };
                if self.responses.len() == MAX_RESPONSES {
                    self.responses.pop_front();
                }
                self.responses.push_back((event.node, partition.clone(), at));
            }
            EventKind::BatchAcked { partition, leader, base_offset, records } => {
                let since_ms = self.last_acknowledged.replace(event.at).map_or(0, |last| event.at.ms_since(last));
                self.longest_unacknowledged_ms = self.longest_unacknowledged_ms.max(since_ms);
                let index = self.responses.iter().rposition(|(broker, name, at)| {
                    at.offset == *base_offset && broker.0 == *leader && name == partition
                });
                let at = index.and_then(|index| self.responses.remove(index)).map(|(.., at)| at);
                self.acknowledge(at.unwrap_or(Position::UNKNOWN), *records as u32, nodes);
            }
            EventKind::BecameLeader { partition, .. } | EventKind::PartitionChanged { partition, .. }
                if partition.topic.starts_with("__") => {}
            EventKind::BecameLeader { partition, .. } => {
                self.leadership.push(event.clone());
                if let Some((_, replica)) = replica(nodes, event.node, partition) {
                    self.observe_log(partition_id(replica.key), nodes);
                }
            }
            EventKind::PartitionChanged { leader, previous_leader, .. } if leader == previous_leader => {}
            EventKind::PartitionChanged { .. }
            | EventKind::TopicCreated { .. }
            | EventKind::TopicDeleted { .. }
            | EventKind::Killed
            | EventKind::PowerLost
            | EventKind::Stopped
            | EventKind::Paused
            | EventKind::Resumed => self.leadership.push(event.clone()),
            _ => {}
        }
    }

    fn acknowledge(&mut self, at: Position, count: u32, nodes: &[Node]) {
        self.acknowledged += u64::from(count);
        let sequence = u64::try_from(at.offset).unwrap_or_else(|_| {
            self.unplaced += u64::from(count);
            self.unplaced - u64::from(count)
        });
        let first = RecordId { source: at.leader_epoch as u64, sequence };
        // A reused offset means a loss. Look at the log before retention deletes the evidence.
        if !self.history.apply(Operation::Acknowledge(Records { first, count, at })).is_empty() {
            self.observe_log(at.partition, nodes);
        }
    }

    /// Shows the history checker the log of the partition's current leader, if that broker is running.
    pub(crate) fn observe_log(&mut self, partition: PartitionId, nodes: &[Node]) {
        let key = PartitionKey { topic_id: Uuid(partition.topic_id), partition: partition.index };
        let newest = nodes.iter().filter_map(broker).map(Broker::image).max_by_key(|image| image.offset());
        let image = newest.filter(|image| image.offset() >= self.metadata_offset && !key.topic_id.is_zero());
        self.metadata_offset = image.map_or(self.metadata_offset, |image| image.offset());
        let operation = match image.map(|image| image.partition_by_id(key.topic_id, key.partition)) {
            None => None,
            // The topic was deleted.
            Some(None) => Some(Operation::Discard { partition, from: 0 }),
            Some(Some(registration)) => {
                let leader = nodes.iter().find(|node| node.id.0 == registration.leader).and_then(broker);
                let replica = leader.and_then(|leader| leader.replicas().get(key));
                let leads = |it: &&Partition| it.leadership().is_some() && it.offline.is_none();
                replica.filter(leads).map(|replica| Operation::ObserveLog(log(replica)))
            }
        };
        self.history.apply(operation.unwrap_or(Operation::Unavailable { partition }));
    }
}

pub(super) fn partition_id(key: PartitionKey) -> PartitionId {
    PartitionId { topic_id: key.topic_id.0, index: key.partition }
}

fn log(replica: &Partition) -> Log<'_> {
    Log {
        partition: partition_id(replica.key),
        start: replica.log.log_start_offset(),
        end: replica.log.log_end_offset(),
        epochs: replica.log.epochs().entries(),
        records: None,
        is_compacted: replica.settings.log.compacted,
    }
}

fn broker(node: &Node) -> Option<&Broker> {
    match &node.process {
        Some(Process::Broker(broker)) if !is_backup_broker(node.id) => Some(broker),
        _ => None,
    }
}

fn replica<'a>(nodes: &'a [Node], id: NodeId, name: &TopicPartition) -> Option<(&'a Broker, &'a Partition)> {
    let broker = nodes.iter().find(|node| node.id == id).and_then(broker)?;
    let key = PartitionKey { topic_id: broker.image().topic_id(&name.topic)?, partition: name.partition };
    Some((broker, broker.replicas().get(key)?))
}
