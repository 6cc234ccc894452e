//! Views of a cluster's clients. The lab's own clients, simulated or real, report their state; external clients are
//! known only through the brokers.

use lab_common::{
    id::{NodeId, NodeKind, TopicPartition},
    time::Time,
};
use serde::{Deserialize, Serialize};
use strum::IntoStaticStr;

use super::{
    AccessView, CallbackView, Deadline, PendingBatch, PositionView, ProcessState, ProducerFailure, TopologyView,
};
use crate::metrics::{ConsumerMetrics, ProducerMetrics};

/// The displayed state of one producer, consumer or read-process-write application.
///
/// A new variant must also be handled in [`Self::who`], which returns the fields common to all clients, and in
/// [`by_kind`], which serializes clients to JSON.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum ClientView {
    Producer(ProducerView),
    Consumer(ConsumerView),
    Application(Box<ApplicationView>),
}

/// The fields common to all kinds of clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClientIdentity<'a> {
    pub kind: NodeKind,
    pub id: NodeId,
    pub name: &'a str,
    pub foreign: bool,
    pub process: ProcessState,
}

impl ClientView {
    pub fn who(&self) -> ClientIdentity<'_> {
        let (kind, id, name, foreign, process) = match self {
            Self::Producer(p) => (NodeKind::Producer, p.id, &p.name, p.foreign, p.process),
            Self::Consumer(c) => (NodeKind::Consumer, c.id, &c.name, c.foreign, c.process),
            Self::Application(a) => {
                let c = &a.consumer;
                (NodeKind::Application, c.id, &c.name, c.foreign, c.process)
            }
        };
        ClientIdentity { kind, id, name, foreign, process }
    }

    /// Returns the view with its process state set to `state`.
    #[must_use]
    pub fn in_state(mut self, state: ProcessState) -> Self {
        match &mut self {
            Self::Producer(p) => p.process = state,
            Self::Consumer(c) => c.process = state,
            Self::Application(a) => (a.consumer.process, a.producer.process) = (state, state),
        }
        self
    }
}

/// A `#[serde(with)]` module that serializes and deserializes a list of `ClientView`s as three lists, one per kind:
/// `producers`, `consumers` and `applications`.
pub(super) mod by_kind {
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    use super::{ApplicationView, ClientView, ConsumerView, ProducerView};

    #[derive(Serialize, Deserialize)]
    struct ByKind<P, C, A> {
        producers: Vec<P>,
        consumers: Vec<C>,
        applications: Vec<A>,
    }

    pub(crate) fn serialize<S: Serializer>(clients: &[ClientView], serializer: S) -> Result<S::Ok, S::Error> {
        let mut lists = ByKind::<&ProducerView, &ConsumerView, &ApplicationView> {
            producers: Vec::new(),
            consumers: Vec::new(),
            applications: Vec::new(),
        };
        for client in clients {
            match client {
                ClientView::Producer(producer) => lists.producers.push(producer),
                ClientView::Consumer(consumer) => lists.consumers.push(consumer),
                ClientView::Application(application) => lists.applications.push(application),
            }
        }
        lists.serialize(serializer)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<ClientView>, D::Error> {
        let lists = ByKind::<ProducerView, ConsumerView, Box<ApplicationView>>::deserialize(deserializer)?;
        let producers = lists.producers.into_iter().map(ClientView::Producer);
        let consumers = lists.consumers.into_iter().map(ClientView::Consumer);
        Ok(producers.chain(consumers).chain(lists.applications.into_iter().map(ClientView::Application)).collect())
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ProducerView {
    pub id: NodeId,
    /// The display name, such as "P1".
    pub name: String,
    /// Whether the producer is an external client, one that Kafka Lab does not run. The state of an external client is
    /// limited to what the brokers observe.
    pub foreign: bool,
    pub process: ProcessState,
    pub acks: String,
    pub producer_id: i64,
    pub producer_epoch: i16,
    pub acked: u64,
    /// The number of records that are buffered or in flight.
    pub waiting: u64,
    /// The batches that are buffered or in flight. If there are more than `PendingBatch::LISTED`, only the oldest are
    /// included.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub batches: Vec<PendingBatch>,
    pub retries: u64,
    pub failed: u64,
    pub last_error: Option<String>,
    /// For each partition, the offset of the producer's last record that the leader acknowledged.
    pub acked_offsets: Vec<(TopicPartition, i64)>,
    /// The brokers that lead partitions of the producer's topics, according to its own metadata. Empty before the first
    /// Metadata response.
    #[serde(default)]
    pub leaders: Vec<NodeId>,
    /// The transactional ID, or `None` if the producer is not transactional.
    pub transactional_id: Option<String>,
    pub transaction: TransactionPhase,
    #[serde(default, skip_serializing_if = "AccessView::is_default")]
    pub access: AccessView,
    /// The error after which a batch is being retried, or else the latest exception that the application received.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failure: Option<Box<ProducerFailure>>,
    /// The newest records of a simulated application, other than those of its load, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub callbacks: Vec<CallbackView>,
    /// The milliseconds by which the producer's wall clock is ahead, if it is wrong.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub clock_ms: Option<i64>,
    /// Whether the producer hashes keys with CRC32, as librdkafka does, instead of murmur2.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub uses_crc32: bool,
    /// Set while a simulated producer is running.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metrics: Option<Box<ProducerMetrics>>,
    /// The timers of the producer's batches and requests, including overdue ones.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub deadlines: Vec<Deadline>,
}

/// The phase of a producer's current transaction.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum TransactionPhase {
    /// No transaction is open: the producer has sent nothing since its last commit or abort.
    #[default]
    None,
    Open,
    Committing,
    Aborting,
    /// The producer is fenced, because another producer has taken over its transactional ID.
    Fenced,
    /// Part of the transaction failed, and the application has not aborted it yet.
    Abortable,
    /// The producer is unusable after a fatal error other than fencing.
    Fatal,
}

impl TransactionPhase {
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// The phase of an application's read-process-write loop.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ApplicationPhase {
    #[default]
    Polling,
    Processing,
    /// The application is adding the consumed offsets to its transaction (`sendOffsetsToTransaction`).
    SendingOffsets,
    CommittingTransaction,
    AbortingTransaction,
    /// The application is waiting for its output records to be acknowledged. Only a non-transactional application has
    /// this phase.
    Flushing,
    /// The application is committing the consumed offsets with `commitSync`. Only a non-transactional application has
    /// this phase.
    CommittingOffsets,
    Closing,
    /// The application is restoring its state from a changelog topic.
    Restoring,
    /// The application is waiting before it retries a record that failed.
    BackingOff,
}

/// The displayed state of a read-process-write application, which consumes records, processes them and produces the
/// results.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ApplicationView {
    /// The application's consumer. The consumer's ID, name and process state are also used as those of the application.
    pub consumer: ConsumerView,
    pub producer: ProducerView,
    /// The first topic that the application writes to, or an empty string if the application has no output topic.
    pub into: String,
    /// Whether processing is exactly-once rather than at-least-once.
    pub exactly_once: bool,
    #[serde(default)]
    pub phase: ApplicationPhase,
    /// The number of simulated payments since the application started. The application makes one payment per processed
    /// record, as an example of a side effect outside Kafka.
    pub effects: u64,
    /// The number of simulated payments that were repeated because a record was reprocessed. They are side effects
    /// outside Kafka, so no transaction can undo them.
    pub effects_again: u64,
    /// The number of transactions committed since the application started.
    pub committed: u64,
    pub aborted: u64,
    /// The processing steps that a scenario defined for the application, and their progress. `None` for the built-in
    /// example application, which only turns order records into payment records.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub topology: Option<Box<TopologyView>>,
    /// The instance's tasks. `None` unless `group.protocol` is `streams`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub streams: Option<super::StreamsView>,
}

/// A consumer's state. In a simulation, a stopped consumer is shown with its last known state.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ConsumerView {
    pub id: NodeId,
    /// The display name, such as "A".
    pub name: String,
    /// Whether the consumer is an external client, one that Kafka Lab does not run. The state of an external client is
    /// limited to what the brokers observe.
    pub foreign: bool,
    pub process: ProcessState,
    pub read: u64,
    pub positions: Vec<PositionView>,
    /// The brokers that lead the consumer's partitions, according to its own metadata. Empty before the first Metadata
    /// response.
    #[serde(default)]
    pub leaders: Vec<NodeId>,
    /// The value of `client.rack`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rack: Option<String>,
    /// The partitions that the consumer fetches from a follower, each with that follower's broker ID (KIP-392).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub read_replicas: Vec<(TopicPartition, NodeId)>,
    /// Whether `isolation.level` is `read_committed`.
    #[serde(default)]
    pub reads_committed: bool,
    pub last_error: Option<String>,
    /// The consumer's group, if any.
    pub group_id: Option<String>,
    pub member_id: Option<String>,
    /// The group generation, or -1 if the consumer is not in one. With the consumer protocol and in a share group, this
    /// is the member epoch.
    pub generation: i32,
    /// The (partition, offset) of the record being processed. Set only if the simulated application has a processing
    /// delay.
    pub working_on: Option<(TopicPartition, i64)>,
    /// The number of polled records not yet processed, including the current one.
    pub unprocessed: u64,
    /// The time in milliseconds that the simulated consumer takes to process each record. If the time is 0, the
    /// consumer emits no `RecordProcessed` trace events.
    pub processing_ms: u64,
    /// The worker pool, if the consumer processes several records concurrently.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pool: Option<PoolView>,
    /// Whether `group.protocol` is `consumer` (KIP-848).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub consumer_protocol: bool,
    /// Set if this is a share consumer (KIP-932). It has no offsets, so `positions` only names its partitions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub share: Option<ShareConsumerView>,
    #[serde(default, skip_serializing_if = "AccessView::is_default")]
    pub access: AccessView,
    /// Set while a simulated consumer is running, unless it is a share consumer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metrics: Option<Box<ConsumerMetrics>>,
    /// The timers of the consumer and of its application, including overdue ones.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub deadlines: Vec<Deadline>,
}

/// The records that a share consumer holds, and the results of its acknowledgements. An acknowledgement is counted when
/// the broker has responded to it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ShareConsumerView {
    /// The acquired records that the application has not acknowledged yet, in the order of processing.
    pub held: Vec<HeldRecord>,
    pub accepted: u64,
    pub released: u64,
    pub rejected: u64,
    pub renewed: u64,
    /// The number of polled records whose delivery count was above 1.
    pub redelivered: u64,
    /// The number of records whose acknowledgement failed, for example because their lock had expired.
    pub acknowledge_errors: u64,
    pub last_acknowledge_error: Option<String>,
}

/// A record that a share consumer has acquired.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HeldRecord {
    pub partition: TopicPartition,
    pub offset: i64,
    pub delivery_count: i16,
}

/// The state of the workers that process a simulated consumer's polled records in parallel, for display.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PoolView {
    pub workers: usize,
    /// The (partition, offset) of each record that is polled but not fully processed. Records that a worker is
    /// processing come first, followed by those waiting for a free worker.
    pub unfinished: Vec<(TopicPartition, i64)>,
}

/// A client of the cluster: all connections with one `client.id` from one host.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ConnectedClient {
    /// An ID derived from the client ID and host, identical on every broker. See [`Self::id_of`].
    pub id: NodeId,
    pub client_id: String,
    pub host: String,
    pub software: String,
    /// The brokers that the client is connected to.
    pub brokers: Vec<NodeId>,
    pub versions: Vec<(String, i16)>,
    pub requests: u64,
    pub last_request: String,
    pub last_at: Time,
    pub positions: Vec<PositionView>,
}

impl ConnectedClient {
    /// Derives a client's ID from its `client.id` and the host in `address`.
    pub fn id_of(client_id: &str, address: &str) -> NodeId {
        // FNV-1a gives the same hash in every process.
        let bytes = client_id.bytes().chain([0]).chain(host_of(address).bytes());
        let hash = bytes.fold(0x811c_9dc5_u32, |hash, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193));
        NodeId(NodeId::FIRST_CLIENT + (hash % 1_000_000_000) as i32)
    }
}

pub(super) fn host_of(address: &str) -> &str {
    address.rsplit_once(':').map_or(address, |(host, _)| host)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::ClusterView;

    #[test]
    fn json_has_a_list_for_each_kind() {
        let producer = ProducerView { id: NodeId(7), name: "P1".into(), ..ProducerView::default() };
        let consumer = ConsumerView { id: NodeId(8), name: "A".into(), ..ConsumerView::default() };
        let clients = vec![ClientView::Producer(producer), ClientView::Consumer(consumer)];
        let view = ClusterView { clients, ..ClusterView::default() };
        let json = serde_json::to_value(&view).unwrap();
        assert_eq!((&json["producers"][0]["name"], &json["consumers"][0]["id"]), (&"P1".into(), &8.into()));
        assert!(json.get("clients").is_none());
        assert_eq!(serde_json::from_value::<ClusterView>(json).unwrap(), view);
    }
}
