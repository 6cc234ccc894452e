//! Connects the transaction coordinator to the broker. Drives the coordinator, its marker channel and the verifier, and
//! handles the transactional requests (`KafkaApis`).

use std::{collections::BTreeSet, sync::Arc};

use lab_common::{
    id::{ConnId, TopicPartition},
    pattern::Pattern,
    sorted::SortedMap,
};
use lab_protocol::{
    authorize::Resource,
    config::NodeConfig,
    wire::{
        add_offsets_to_txn::{AddOffsetsToTxnRequest, AddOffsetsToTxnResponse},
        api::ApiKey,
        describe_transactions::{
            DescribeTransactionsRequest, DescribeTransactionsResponse, TransactionState as Described,
        },
        end_txn::{EndTxnRequest, EndTxnResponse},
        error::ErrorCode,
        list_transactions::{ListTransactionsRequest, ListTransactionsResponse},
    },
};
use lab_runtime::{
    machine::{Ctx, Input, Time},
    reply::Reply,
};

use super::{
    Broker,
    add_partitions_to_txn::PendingAddPartitions,
    api::{Api, Guarded},
    component::Component,
    coordinators::Coordinator,
    txn_markers::MarkerChannel,
    verification::Verifier,
    write_txn_markers::PendingMarkers,
};
use crate::{
    coordinator::CoordinatorRuntime,
    group::OFFSETS_TOPIC,
    metadata::image::MetadataImage,
    transaction::{
        EPOCH_BUMP, Effect, Producer, Requester, Shard, TransactionCoordinator, TransactionState, add_partitions::Add,
        end::End, init_producer_id::Init,
    },
};

/// The first version of EndTxn and AddOffsetsToTxn that supports `PRODUCER_FENCED`. Older clients get
/// `INVALID_PRODUCER_EPOCH`.
const FENCED_SINCE: i16 = 2;
const INIT_FENCED_SINCE: i16 = 4;
/// The first EndTxn version that bumps the producer epoch after each transaction (KIP-890).
const EPOCH_BUMP_SINCE: i16 = 5;

/// The broker's state for Kafka transactions. It covers two roles: the transaction coordinator, and the partition
/// leader that verifies transactional writes and appends markers.
#[derive(Clone, Debug)]
pub(super) struct Transactions {
    pub coordinator: TransactionCoordinator,
    /// The channel on which this broker's transaction coordinator sends commit and abort markers to partition leaders.
    pub markers: MarkerChannel,
    /// The channel on which this broker, as a partition leader, asks transaction coordinators whether a partition
    /// belongs to a producer's transaction.
    pub verifier: Verifier,
    /// The WriteTxnMarkers requests in progress on this broker, by the connection on which each arrived.
    pub marking: SortedMap<ConnId, PendingMarkers>,
    /// The AddPartitionsToTxn requests that are waiting for the transaction coordinator. The key is an ID generated
    /// from the counter `last_adding`.
    pub adding: SortedMap<u64, PendingAddPartitions>,
    pub last_adding: u64,
}

impl Transactions {
    pub(super) fn new(config: &Arc<NodeConfig>, now: Time) -> Self {
        Self {
            coordinator: TransactionCoordinator::new(Arc::clone(config), now),
            markers: MarkerChannel::new(config),
            verifier: Verifier::new(config),
            marking: SortedMap::new(),
            adding: SortedMap::new(),
            last_adding: 0,
        }
    }
}

pub(super) struct TransactionsComponent;

impl Component for TransactionsComponent {
    fn owns(&self, broker: &Broker, conn: ConnId) -> bool {
        broker.transactions.markers.owns(conn) || broker.transactions.verifier.owns(conn)
    }

    fn handle_connection(&self, broker: &mut Broker, ctx: &mut Ctx, _conn: ConnId, input: &Input) {
        broker.transactions.markers.handle_connection(ctx, input);
        broker.transactions.verifier.handle_connection(ctx, input);
    }

    fn cancel_requests(&self, broker: &mut Broker, conn: ConnId) {
        broker.transactions.marking.remove(&conn);
    }

    fn leadership_changed(&self, broker: &mut Broker, ctx: &mut Ctx) {
        broker.update_coordinator::<Shard>(ctx);
    }

    fn tick(&self, broker: &mut Broker, ctx: &mut Ctx) {
        let Broker { transactions, image, producer_ids, .. } = broker;
        transactions.coordinator.tick(ctx, image, &mut || producer_ids.take());
    }

    fn poll(&self, broker: &mut Broker, ctx: &mut Ctx) {
        // State changes made after the logs were flushed for shutdown would be lost.
        if broker.is_closing() {
            return;
        }
        let cause = ctx.out.cause();
        broker.drive_coordinator::<Shard>(ctx);
        while broker.drive_markers(ctx) {
            broker.drive_coordinator::<Shard>(ctx);
        }
        broker.drive_verifier(ctx);
        ctx.out.because(cause);
    }

    fn deadline(&self, broker: &Broker) -> Option<Time> {
        // Nothing is polled while the logs close, so an expired deadline would never clear.
        if broker.is_closing() {
            return None;
        }
        let Transactions { coordinator, markers, verifier, .. } = &broker.transactions;
        [coordinator.deadline(), markers.deadline(), verifier.deadline()].into_iter().flatten().min()
    }
}

impl Coordinator for Shard {
    fn runtime(broker: &mut Broker) -> (&mut CoordinatorRuntime<Self>, &MetadataImage) {
        (&mut broker.transactions.coordinator.runtime, &broker.image)
    }

    fn perform(broker: &mut Broker, ctx: &mut Ctx, effect: Effect) {
        match effect {
            Effect::Answer(Requester::Nobody, _) => {}
            Effect::Answer(Requester::Client(reply), result) => broker.respond_transaction(ctx, &reply, result),
            Effect::Answer(Requester::Gathered { gather, transaction }, result) => {
                broker.partitions_added(ctx, gather, transaction, result.map(|_| ()));
            }
            Effect::Mark(markers) => broker.transactions.markers.send(markers),
        }
    }
}

impl Broker {
    fn respond_transaction(&mut self, ctx: &mut Ctx, reply: &Reply, result: Result<Producer, ErrorCode>) {
        let known_since = if reply.api_key == ApiKey::InitProducerId { INIT_FENCED_SINCE } else { FENCED_SINCE };
        let result = result.map_err(|error| downgrade_fenced_error(error, reply.version < known_since));
        let Producer { id: producer_id, epoch: producer_epoch } = result.unwrap_or(Producer::NONE);
        let error_code = result.err().unwrap_or(ErrorCode::None).code();
        match reply.api_key {
            ApiKey::InitProducerId => self.respond_init_producer_id(ctx, reply, result),
            ApiKey::AddOffsetsToTxn => {
                let response = AddOffsetsToTxnResponse { error_code, ..Default::default() };
                self.conns.respond::<AddOffsetsToTxnRequest>(ctx, reply, &response);
            }
            _ => {
                let response = EndTxnResponse { error_code, producer_id, producer_epoch, ..Default::default() };
                self.conns.respond::<EndTxnRequest>(ctx, reply, &response);
            }
        }
    }

    pub(super) fn init_transactions(&mut self, ctx: &mut Ctx, reply: Reply, init: Init) {
        let Self { transactions, image, producer_ids, .. } = self;
        transactions.coordinator.init(ctx, image, Requester::Client(reply), init, &mut || producer_ids.take());
        self.drive_producer_ids(ctx);
    }
}

pub(super) fn downgrade_fenced_error(error: ErrorCode, is_old: bool) -> ErrorCode {
    if is_old && error == ErrorCode::ProducerFenced { ErrorCode::InvalidProducerEpoch } else { error }
}

impl Api for EndTxnRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let end = End {
            producer: Producer { id: self.producer_id, epoch: self.producer_epoch },
            committed: self.committed,
            transaction_version: if reply.version >= EPOCH_BUMP_SINCE { EPOCH_BUMP } else { 0 },
            transactional_id: self.transactional_id,
        };
        if end.transactional_id.is_empty() {
            return broker.respond_transaction(ctx, &reply, Err(ErrorCode::InvalidRequest));
        }
        let Broker { transactions, image, producer_ids, .. } = broker;
        transactions.coordinator.end(ctx, image, Requester::Client(reply), end, &mut || producer_ids.take());
        broker.drive_producer_ids(ctx);
    }
}

impl Guarded for EndTxnRequest {
    fn needs(&self, _version: i16) -> Option<Resource<'_>> {
        Some(Resource::TransactionalId(&self.transactional_id))
    }

    fn reject(&self, _version: i16, error: ErrorCode) -> EndTxnResponse {
        EndTxnResponse { error_code: error.code(), ..Default::default() }
    }
}

/// Handles AddOffsetsToTxn by adding the group's `__consumer_offsets` partition to the transaction, because the
/// transaction will write its offset commits as records in that partition.
impl Api for AddOffsetsToTxnRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let group = Resource::Group(&self.group_id);
        let rejected = if !broker.may(&reply, group) {
            Some(group.denied())
        } else if broker.image.topic(OFFSETS_TOPIC).is_none() {
            Some(ErrorCode::CoordinatorNotAvailable)
        } else if self.transactional_id.is_empty() {
            Some(ErrorCode::InvalidRequest)
        } else {
            None
        };
        if let Some(error) = rejected {
            return broker.respond_transaction(ctx, &reply, Err(error));
        }
        let partition = broker.groups.partition_for(&broker.image, &self.group_id);
        let add = Add {
            transactional_id: self.transactional_id,
            producer: Producer { id: self.producer_id, epoch: self.producer_epoch },
            partitions: BTreeSet::from([TopicPartition::new(OFFSETS_TOPIC, partition)]),
            transaction_version: 0,
        };
        broker.transactions.coordinator.add_partitions(ctx, &broker.image, Requester::Client(reply), add);
    }
}

impl Guarded for AddOffsetsToTxnRequest {
    fn needs(&self, _version: i16) -> Option<Resource<'_>> {
        Some(Resource::TransactionalId(&self.transactional_id))
    }

    fn reject(&self, _version: i16, error: ErrorCode) -> AddOffsetsToTxnResponse {
        AddOffsetsToTxnResponse { error_code: error.code(), ..Default::default() }
    }
}

impl Api for DescribeTransactionsRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let describe = |transactional_id: String| {
            if broker.may(&reply, Resource::TransactionalId(&transactional_id)) {
                let mut described = broker.transactions.coordinator.describe(&broker.image, transactional_id);
                // Omit topics that the principal may not describe.
                described.topics.retain(|topic| broker.may(&reply, Resource::Topic(&topic.topic)));
                return described;
            }
            let error_code = ErrorCode::TransactionalIdAuthorizationFailed.code();
            Described { error_code, transactional_id, ..Default::default() }
        };
        let transaction_states = self.transactional_ids.into_iter().map(describe).collect();
        let response = DescribeTransactionsResponse { transaction_states, ..Default::default() };
        broker.conns.respond::<Self>(ctx, &reply, &response);
    }
}

impl Api for ListTransactionsRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let pattern = self.transactional_id_pattern.as_deref().filter(|pattern| !pattern.is_empty());
        let may_know = |id: &str| broker.may(&reply, Resource::TransactionalId(id));
        // Filter by transactional ID pattern (KIP-1152; Kafka: `TransactionStateManager.listTransactionStates`).
        let pattern = pattern.map(Pattern::new).transpose().map_err(|_| ErrorCode::InvalidRegularExpression);
        let listed = pattern.and_then(|pattern| {
            let matches = |id: &str| pattern.as_ref().is_none_or(|pattern| pattern.matches(id)) && may_know(id);
            broker.transactions.coordinator.list(&self, ctx.now.wall_ms, matches)
        });
        let mut seen = SortedMap::new();
        let unknown =
            |state: &String| state.parse::<TransactionState>().is_err() && seen.insert(state.clone(), ()).is_none();
        let response = match listed {
            Err(error) => ListTransactionsResponse { error_code: error.code(), ..Default::default() },
            Ok(transaction_states) => ListTransactionsResponse {
                unknown_state_filters: self.state_filters.into_iter().filter(unknown).collect(),
                transaction_states,
                ..Default::default()
            },
        };
        broker.conns.respond::<Self>(ctx, &reply, &response);
    }
}
