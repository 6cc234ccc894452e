//! Follows the failover of the home page's partition, from the leader's crash to the result.

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::{
    machine::Time,
    trace::{Event, EventKind},
    view::{ClusterView, PartitionView, ProcessState},
};

use crate::state::{history::EventHistory, model::runs};

/// The least simulated time between the election and the result, in which the waiting records are seen to arrive.
const MIN_RESULT_MS: u64 = 3000;
/// The most simulated time between them. With too few in-sync replicas, the producer's records never arrive.
const MAX_RESULT_MS: u64 = 5000;

pub(super) struct Failover {
    pub victim: NodeId,
    /// The end offset of the victim's log.
    pub end_offset: i64,
    killed_at: Time,
    /// When the page first saw the victim down, and the number of records that the producer held then.
    seen_at: Time,
    pending: i64,
    /// How long the controller had received no heartbeat when it fenced the victim.
    pub silent_ms: Option<u64>,
    pub election: Option<Election>,
    pub outcome: Option<Outcome>,
}

#[derive(Clone, Copy)]
pub(super) struct Election {
    pub leader: NodeId,
    leader_epoch: i32,
    at: Time,
}

#[derive(Clone, Copy)]
pub(super) struct Outcome {
    pub leader: NodeId,
    /// The time from the crash to the election.
    pub took_ms: u64,
    /// The number of records that were acknowledged before the election. The log starts at offset 0, so this is also
    /// the offset after the last of them.
    pub acknowledged: i64,
    /// The number of those records that the new leader does not have.
    pub lost: i64,
    /// The number of records that the producer held during the outage, and whether all are acknowledged now.
    pub waited: i64,
    pub has_caught_up: bool,
}

impl Failover {
    /// Returns the failover that begins now, if the partition's leader is down.
    pub(super) fn begin(view: &ClusterView, partition: &PartitionView, history: &EventHistory) -> Option<Self> {
        let victim = view.node(NodeId(partition.leader)).filter(|node| node.process == ProcessState::Down)?.id;
        Some(Self {
            victim,
            end_offset: view.replica(victim, &partition.name).map_or(0, |log| log.log_end_offset),
            killed_at: history.outage_cause(victim, view.at).map_or(view.at, |event| event.at),
            seen_at: view.at,
            pending: pending(view, &partition.name),
            silent_ms: None,
            election: None,
            outcome: None,
        })
    }

    /// Brings the failover up to date with the cluster. Once it has an outcome, it no longer changes.
    pub(super) fn follow(&mut self, view: &ClusterView, partition: &PartitionView, history: &EventHistory) {
        if self.outcome.is_some() {
            return;
        }
        let events = history.until(view.at);
        let (earlier, recent) = events.split_at(events.partition_point(|event| event.at <= self.seen_at));
        self.silent_ms = recent.iter().find_map(|event| match event.kind {
            EventKind::BrokerFenced { broker, silent_ms, .. } if broker == self.victim => Some(silent_ms),
            _ => None,
        });
        let election = recent.iter().rev().find_map(|event| election_in(event, &partition.name));
        // The controller may elect a broker that has crashed too, if that broker's session has not expired yet.
        self.election = election.filter(|it| it.leader.0 == partition.leader && view.node(it.leader).is_some_and(runs));
        self.outcome = self.conclude(view, &partition.name, earlier, recent);
    }

    /// Returns the outcome, once it is known. `earlier` holds the events up to `seen_at`, and `recent` the later ones.
    fn conclude(
        &self,
        view: &ClusterView,
        name: &TopicPartition,
        earlier: &[Event],
        recent: &[Event],
    ) -> Option<Outcome> {
        let election = self.election?;
        let log = view.replica(election.leader, name).filter(|log| log.is_leader)?;
        let is_resumption = |event: &Event| event.at > election.at && acknowledgement(event, name).is_some();
        let (outage, resumed) = recent.split_at(recent.iter().position(is_resumption).unwrap_or(recent.len()));
        let is_buffered =
            |event: &&Event| matches!(&event.kind, EventKind::RecordBuffered { partition, .. } if partition == name);
        let buffered = outage.iter().filter(is_buffered).count() as i64;
        let waited = self.pending + buffered - acknowledged_in(outage, name);
        let has_caught_up = acknowledged_in(resumed, name) >= waited;
        if view.at.ms_since(election.at) < if has_caught_up { MIN_RESULT_MS } else { MAX_RESULT_MS } {
            return None;
        }
        let last = earlier.iter().chain(outage).rev().find_map(|event| acknowledgement(event, name));
        let acknowledged = last.map_or(0, |(base_offset, records)| base_offset + records);
        // The new leader's own epoch starts where the records that it had replicated end.
        let own_epoch = log.epochs.iter().find(|(epoch, _)| *epoch >= election.leader_epoch);
        let replicated = own_epoch.map_or(log.log_end_offset, |(_, start_offset)| *start_offset);
        Some(Outcome {
            leader: election.leader,
            took_ms: election.at.ms_since(self.killed_at),
            acknowledged,
            lost: (acknowledged - replicated).max(0),
            waited,
            has_caught_up,
        })
    }
}

/// Returns the number of records for the partition that are buffered in a producer or in flight.
pub(super) fn pending(view: &ClusterView, name: &TopicPartition) -> i64 {
    let batches = view.producers().flat_map(|producer| &producer.batches);
    batches.filter(|batch| batch.name == *name).map(|batch| i64::from(batch.count)).sum()
}

fn election_in(event: &Event, name: &TopicPartition) -> Option<Election> {
    match &event.kind {
        EventKind::PartitionChanged { partition, leader, leader_epoch, elected: Some(_), .. } if partition == name => {
            Some(Election { leader: NodeId(*leader), leader_epoch: *leader_epoch, at: event.at })
        }
        _ => None,
    }
}

/// Returns the base offset and the number of records of the batch whose acknowledgement `event` reports.
fn acknowledgement(event: &Event, name: &TopicPartition) -> Option<(i64, i64)> {
    match &event.kind {
        EventKind::BatchAcked { partition, base_offset, records, .. } if partition == name => {
            Some((*base_offset, i64::from(*records)))
        }
        _ => None,
    }
}

fn acknowledged_in(events: &[Event], name: &TopicPartition) -> i64 {
    events.iter().filter_map(|event| acknowledgement(event, name)).map(|(_, records)| records).sum()
}
