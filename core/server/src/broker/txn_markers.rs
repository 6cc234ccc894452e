//! Sends transaction markers to partition leaders (`TransactionMarkerChannelManager`,
//! `TransactionMarkerRequestCompletionHandler`).

use std::collections::BTreeSet;

use lab_common::{
    bug,
    id::{ConnId, NodeId, TopicPartition},
    sorted::SortedMap,
};
use lab_protocol::{
    config::NodeConfig,
    wire::{
        error::ErrorCode,
        write_txn_markers::{
            WritableTxnMarker, WritableTxnMarkerTopic, WriteTxnMarkersRequest, WriteTxnMarkersResponse,
        },
    },
};
use lab_runtime::machine::{Ctx, Input, Time};

use super::{
    Broker,
    broker_channel::{BrokerChannel, BrokerResponse},
};
use crate::transaction::Markers;

/// The delay before the coordinator retries a transaction marker that it could not deliver to a partition leader.
const RETRY_MS: u64 = 50;
/// The version of the WriteTxnMarkers requests that this broker sends. It is the first version that carries the
/// transaction version (KIP-1228).
const REQUEST_VERSION: i16 = 2;

#[derive(Clone, Debug)]
pub(crate) struct MarkerChannel {
    channel: BrokerChannel<LeaderMarkers>,
    /// The transaction markers that are waiting to be routed to the leaders of their partitions.
    unaddressed: Vec<Markers>,
    /// Transaction markers that could not be delivered and are sent again at `retry_at`.
    later: Vec<Markers>,
    retry_at: Time,
    /// The topics and partitions whose markers an injected fault holds back. An empty list means all.
    held: Option<Vec<String>>,
}

/// A transaction's commit or abort markers for the partitions that one broker leads, with the epoch of the coordinator
/// that sends them.
#[derive(Clone, Debug)]
struct LeaderMarkers {
    markers: Markers,
    coordinator_epoch: i32,
}

impl MarkerChannel {
    pub(crate) fn new(config: &NodeConfig) -> Self {
        let channel = BrokerChannel::new(config, "txn-markers");
        Self { channel, unaddressed: Vec::new(), later: Vec::new(), retry_at: Time::ZERO, held: None }
    }

    pub(crate) fn send(&mut self, markers: Markers) {
        self.unaddressed.push(markers);
    }

    pub(crate) fn owns(&self, conn: ConnId) -> bool {
        self.channel.owns(conn)
    }

    pub(crate) fn handle_connection(&mut self, ctx: &mut Ctx, input: &Input) {
        self.channel.handle_connection(ctx, input);
    }

    pub(crate) fn deadline(&self) -> Option<Time> {
        let retry = (!self.later.is_empty()).then_some(self.retry_at);
        self.channel.deadline().into_iter().chain(retry).min()
    }

    pub(super) fn holds(&self, partition: &TopicPartition) -> bool {
        let is_named = |name: &String| *name == partition.topic || *name == partition.to_string();
        self.held.as_ref().is_some_and(|names| names.is_empty() || names.iter().any(is_named))
    }

    fn retry_later(&mut self, now: Time, markers: Markers) {
        if self.later.is_empty() {
            self.retry_at = now.plus_ms(RETRY_MS);
        }
        self.later.push(markers);
    }
}

impl Broker {
    /// Injects a fault that holds back the markers for the named topics and partitions, or for all if `names` is
    /// empty. `None` ends the fault. Fails if a name is unknown.
    pub fn hold_markers(&mut self, names: Option<&[String]>) -> Result<(), String> {
        let is_partition = |name: &str| {
            let (topic, index) = name.rsplit_once('-')?;
            self.image.topic(topic)?.partitions.get(&index.parse().ok()?)
        };
        let is_unknown = |name: &&String| self.image.topic(name).is_none() && is_partition(name).is_none();
        if let Some(name) = names.into_iter().flatten().find(is_unknown) {
            return Err(format!("there is no topic or partition {name}"));
        }
        self.transactions.markers.held = names.map(<[String]>::to_vec);
        Ok(())
    }

    /// Sends the pending commit and abort markers to the partition leaders, and handles the responses. Returns `true`
    /// if any marker was reported to the transaction coordinator as complete, in which case the caller should run the
    /// coordinator again.
    pub(super) fn drive_markers(&mut self, ctx: &mut Ctx) -> bool {
        let now = ctx.now.mono;
        if !self.transactions.markers.later.is_empty() && self.transactions.markers.retry_at <= now {
            let mut later = std::mem::take(&mut self.transactions.markers.later);
            self.transactions.markers.unaddressed.append(&mut later);
        }
        let mut learned = false;
        for markers in std::mem::take(&mut self.transactions.markers.unaddressed) {
            learned |= self.route_markers(ctx, markers);
        }
        self.transactions.markers.channel.drive(ctx, &self.image, REQUEST_VERSION, request);
        for response in self.transactions.markers.channel.take_responses() {
            learned |= self.handle_markers_response(ctx, response);
        }
        learned
    }

    /// Queues a transaction's commit or abort markers for sending to each partition's leader. A partition without a
    /// leader is retried later. A deleted partition needs no marker, so it is immediately reported to the coordinator
    /// as complete. Returns whether any partition was deleted.
    fn route_markers(&mut self, ctx: &mut Ctx, markers: Markers) -> bool {
        let Some(coordinator_epoch) = self.transactions.coordinator.epoch(&self.image, &markers.transactional_id)
        else {
            return false;
        };
        let mut by_leader: SortedMap<Option<NodeId>, BTreeSet<TopicPartition>> = SortedMap::new();
        let mut gone = BTreeSet::new();
        for partition in &markers.partitions {
            let known = self.image.topic(&partition.topic).and_then(|topic| topic.partitions.get(&partition.partition));
            match known {
                None => _ = gone.insert(partition.clone()),
                Some(_) if self.transactions.markers.holds(partition) => {
                    by_leader.entry(None).or_default().insert(partition.clone());
                }
                Some(known) => {
                    let leader = known.leader().filter(|&id| self.image.broker(id).is_some_and(|b| !b.fenced));
                    by_leader.entry(leader).or_default().insert(partition.clone());
                }
            }
        }
        for (leader, partitions) in by_leader {
            let markers = Markers { partitions, ..markers.clone() };
            match leader {
                Some(leader) => {
                    self.transactions.markers.channel.enqueue(leader, LeaderMarkers { markers, coordinator_epoch })
                }
                None => self.transactions.markers.retry_later(ctx.now.mono, markers),
            }
        }
        if !gone.is_empty() {
            self.transactions.coordinator.handle_markers_written(ctx, &self.image, &markers, &gone);
        }
        !gone.is_empty()
    }

    fn handle_markers_response(&mut self, ctx: &mut Ctx, response: BrokerResponse<LeaderMarkers>) -> bool {
        let errors = response.read::<WriteTxnMarkersRequest>().map(errors).unwrap_or_default();
        let mut learned = false;
        for LeaderMarkers { markers, .. } in response.items {
            let mut known = BTreeSet::new();
            let mut again = BTreeSet::new();
            let mut is_over = false;
            for partition in &markers.partitions {
                match errors.get(&(markers.producer.id, partition.clone())) {
                    Some(ErrorCode::None | ErrorCode::UnsupportedForMessageFormat | ErrorCode::UnsupportedVersion) => {
                        known.insert(partition.clone())
                    }
                    // A newer coordinator has taken over, or a newer transaction has started.
                    Some(ErrorCode::InvalidProducerEpoch | ErrorCode::TransactionCoordinatorFenced) => {
                        is_over = true;
                        false
                    }
                    _ if bug!(MarkerSentOnce) => known.insert(partition.clone()),
                    _ => again.insert(partition.clone()),
                };
            }
            if !known.is_empty() {
                self.transactions.coordinator.handle_markers_written(ctx, &self.image, &markers, &known);
                learned = true;
            }
            if !again.is_empty() && !is_over {
                self.transactions.markers.retry_later(ctx.now.mono, Markers { partitions: again, ..markers });
            }
        }
        learned
    }
}

fn request(all: &[LeaderMarkers]) -> WriteTxnMarkersRequest {
    let marker = |LeaderMarkers { markers, coordinator_epoch }: &LeaderMarkers| {
        let mut topics: SortedMap<&str, Vec<i32>> = SortedMap::new();
        for partition in &markers.partitions {
            topics.entry(&partition.topic).or_default().push(partition.partition);
        }
        let topic =
            |(name, partition_indexes): (&str, _)| WritableTxnMarkerTopic { name: name.to_owned(), partition_indexes };
        WritableTxnMarker {
            producer_id: markers.producer.id,
            producer_epoch: markers.producer.epoch,
            transaction_result: markers.committed,
            topics: topics.into_iter().map(topic).collect(),
            coordinator_epoch: *coordinator_epoch,
            transaction_version: markers.transaction_version as i8,
        }
    };
    WriteTxnMarkersRequest { markers: all.iter().map(marker).collect() }
}

/// Returns the error codes of a WriteTxnMarkers response, by (producer ID, partition).
fn errors(response: WriteTxnMarkersResponse) -> SortedMap<(i64, TopicPartition), ErrorCode> {
    let mut errors = SortedMap::new();
    for marker in response.markers {
        for topic in marker.topics {
            for part in topic.partitions {
                let partition = TopicPartition::new(topic.name.as_str(), part.partition_index);
                errors.insert((marker.producer_id, partition), ErrorCode::from_code(part.error_code));
            }
        }
    }
    errors
}
