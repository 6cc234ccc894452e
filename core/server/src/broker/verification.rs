//! Transaction verification (KIP-890; `AddPartitionsToTxnManager`, `ReplicaManager.handleProduceAppend`). Before
//! appending a transaction's first batch to a partition, the leader checks with the coordinator that the partition is
//! in the transaction. For clients that do not add partitions themselves, the leader adds it.

use lab_common::{
    bug,
    id::{ConnId, TopicPartition},
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::{
    config::NodeConfig,
    wire::{
        add_partitions_to_txn::{AddPartitionsToTxnRequest, AddPartitionsToTxnTopic, AddPartitionsToTxnTransaction},
        batch::BatchHeader,
        error::ErrorCode,
        txn_offset_commit::TxnOffsetCommitRequest,
    },
};
use lab_runtime::{
    machine::{Ctx, Input, Time},
    reply::Reply,
};
use lab_storage::log::rejection::Rejection;

use super::{
    Broker,
    broker_channel::{BrokerChannel, BrokerResponse},
};
use crate::{
    coordinator::placement,
    replica::produce::ProducePlan,
    transaction::{Producer, TRANSACTION_STATE_TOPIC},
};

const REQUEST_VERSION: i16 = 5;
/// The delay before the broker retries the transaction verification of a Produce request that failed with
/// CONCURRENT_TRANSACTIONS. That error means that the producer's previous transaction is still completing. The client
/// does not see these retries (`AddPartitionsToTxnConfig`).
const RETRY_MS: u64 = 20;
const RETRIES: u32 = 5;

/// The transaction features that a client supports, judging by its request version (`TransactionSupportedOperation`).
/// An old client is `Neither`: it does not understand `TRANSACTION_ABORTABLE`, and it adds partitions to its
/// transactions itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum SupportedOperation {
    Neither,
    /// The client understands the `TRANSACTION_ABORTABLE` error code, but still adds partitions to its transactions
    /// itself.
    AbortableErrors,
    /// The client understands the `TRANSACTION_ABORTABLE` error code. It sends no AddPartitionsToTxn requests, so the
    /// partition leader must add the partition to the transaction.
    ImplicitPartitions,
}

/// A write request that is suspended until the transaction coordinator confirms that its partitions are in the
/// transaction.
#[derive(Clone, Debug)]
pub(crate) enum PendingWrite {
    /// A Produce request, and the number of times that its verification has been retried.
    Produce(ProducePlan, u32),
    /// A TxnOffsetCommit request that is waiting for its transaction to be verified. The number is the verification
    /// guard, which must be passed to the log when the offsets are appended.
    OffsetCommit(Reply, Box<TxnOffsetCommitRequest>, u64),
}

#[derive(Clone, Debug)]
pub(crate) struct Verification {
    pub transactional_id: String,
    pub producer: Producer,
    pub supports: SupportedOperation,
    pub partitions: Vec<TopicPartition>,
    pub then: PendingWrite,
}

#[derive(Clone, Debug)]
pub(crate) struct Verifier {
    channel: BrokerChannel<Verification>,
    /// The retries. All have the same delay, so they are in the order of their times.
    later: Vec<(Time, ProducePlan, u32)>,
}

impl Verifier {
    pub(crate) fn new(config: &NodeConfig) -> Self {
        Self { channel: BrokerChannel::new(config, "txn-verification"), later: Vec::new() }
    }

    pub(crate) fn owns(&self, conn: ConnId) -> bool {
        self.channel.owns(conn)
    }

    pub(crate) fn handle_connection(&mut self, ctx: &mut Ctx, input: &Input) {
        self.channel.handle_connection(ctx, input);
    }

    pub(crate) fn deadline(&self) -> Option<Time> {
        let later = self.later.first().map(|&(at, ..)| at);
        self.channel.deadline().into_iter().chain(later).min()
    }
}

type Errors = SortedMap<TopicPartition, ErrorCode>;

impl Broker {
    /// Appends a Produce request's batches, verifying their transaction first if needed. On a transaction's first write
    /// to a partition, the coordinator must confirm that the partition is in the transaction. `retries` counts the
    /// earlier verification attempts.
    pub(super) fn verify_produce(&mut self, ctx: &mut Ctx, mut plan: ProducePlan, retries: u32) {
        let Some(transactional_id) = plan.transactional_id.clone() else { return self.append_records(ctx, plan) };
        let supports = match plan.version {
            ..=10 => SupportedOperation::Neither,
            11 => SupportedOperation::AbortableErrors,
            _ => SupportedOperation::ImplicitPartitions,
        };
        if !self.requires_verification(supports) {
            return self.append_records(ctx, plan);
        }
        let mut partitions = Vec::new();
        let mut producer = None;
        for planned in plan.topics.iter_mut().flat_map(|topic| &mut topic.partitions) {
            let (Ok(batch), Some(key)) = (&mut planned.batch, planned.key) else { continue };
            let Ok(header) = BatchHeader::decode(&batch.bytes) else { continue };
            if !header.is_transactional() || !header.has_producer_id() {
                continue;
            }
            if self.replicas.is_stale_producer_epoch(key, header.producer_id, header.producer_epoch) {
                planned.batch = Err(produce_error(ErrorCode::InvalidProducerEpoch, supports));
                continue;
            }
            let epoch_bump = supports == SupportedOperation::ImplicitPartitions;
            let first = (header.producer_id, header.producer_epoch, header.base_sequence);
            if let Some((guard, partition)) = self.replicas.verify_transaction(key, first, epoch_bump) {
                batch.guard = Some(guard);
                partitions.push(partition);
                producer = Some(Producer { id: header.producer_id, epoch: header.producer_epoch });
            }
        }
        let Some(producer) = producer else { return self.append_records(ctx, plan) };
        let then = PendingWrite::Produce(plan, retries);
        self.verify(ctx, Verification { transactional_id, producer, supports, partitions, then });
    }

    /// Whether a transaction's first write to a partition must be verified with the transaction coordinator. True if
    /// the broker config enables verification, or if the client relies on the broker to add partitions to its
    /// transaction.
    pub(super) fn requires_verification(&self, supports: SupportedOperation) -> bool {
        supports == SupportedOperation::ImplicitPartitions || self.image.verifies_transactions(&self.config)
    }

    pub(super) fn verify(&mut self, ctx: &mut Ctx, verification: Verification) {
        let topic = self.image.topic(TRANSACTION_STATE_TOPIC);
        let coordinator = topic.and_then(|topic| {
            let partition = placement::partition_for(&verification.transactional_id, topic.partitions.len() as i32);
            topic.partitions.get(&partition)?.leader()
        });
        match coordinator {
            Some(coordinator) => self.transactions.verifier.channel.enqueue(coordinator, verification),
            None => self.complete_verification(ctx, verification, |_| ErrorCode::CoordinatorNotAvailable),
        }
    }

    /// Sends the queued transaction verification requests to the coordinators, including retries that are due. Then
    /// resumes each Produce or TxnOffsetCommit request whose verification has succeeded or failed.
    pub(super) fn drive_verifier(&mut self, ctx: &mut Ctx) {
        let now = ctx.now.mono;
        let later = &mut self.transactions.verifier.later;
        let due_count = later.partition_point(|&(at, ..)| at <= now);
        if due_count > 0 {
            let due: Vec<_> = later.drain(..due_count).collect();
            for (_, plan, retries) in due {
                // Start over, because appends in the meantime may have invalidated the guards.
                ctx.out.because(plan.reply.cause);
                self.verify_produce(ctx, plan, retries);
            }
        }
        self.transactions.verifier.channel.drive(ctx, &self.image, REQUEST_VERSION, request);
        for response in self.transactions.verifier.channel.take_responses() {
            let errors = read(&response);
            let newest = newest(&response.items);
            for verification in response.items {
                let is_old = verification.producer.epoch < newest[&verification.transactional_id].epoch;
                let id = verification.transactional_id.clone();
                self.complete_verification(ctx, verification, |partition| match &errors {
                    Err(error) => *error,
                    Ok(_) if is_old => ErrorCode::ProducerFenced,
                    Ok(errors) => errors.get(&id).and_then(|of| of.get(partition)).copied().unwrap_or(ErrorCode::None),
                });
            }
        }
    }

    fn complete_verification(
        &mut self,
        ctx: &mut Ctx,
        verification: Verification,
        error: impl Fn(&TopicPartition) -> ErrorCode,
    ) {
        let errors = verification.partitions.iter().map(|partition| (partition.clone(), error(partition)));
        let errors: Errors = errors.filter(|(_, error)| *error != ErrorCode::None).collect();
        let supports = verification.supports;
        let is_ending = errors.values().any(|&error| error == ErrorCode::ConcurrentTransactions);
        let errors = errors.into_iter().map(|(partition, error)| {
            let error = match error {
                ErrorCode::ProducerFenced => ErrorCode::InvalidProducerEpoch,
                ErrorCode::TransactionAbortable if supports == SupportedOperation::Neither => {
                    ErrorCode::InvalidTxnState
                }
                error => error,
            };
            (partition, error)
        });
        let errors: Errors = errors.collect();
        match verification.then {
            PendingWrite::Produce(plan, retries)
                if is_ending && supports == SupportedOperation::ImplicitPartitions && retries < RETRIES =>
            {
                self.transactions.verifier.later.push((ctx.now.mono.plus_ms(RETRY_MS), plan, retries + 1));
            }
            PendingWrite::Produce(plan, _) => self.produce_verified(ctx, plan, &errors, supports),
            PendingWrite::OffsetCommit(reply, request, guard) => {
                let verified = errors.into_values().next().map_or(Ok(guard), Err);
                self.offset_commit_verified(ctx, reply, &request, verified);
            }
        }
    }

    fn produce_verified(
        &mut self,
        ctx: &mut Ctx,
        mut plan: ProducePlan,
        errors: &Errors,
        supports: SupportedOperation,
    ) {
        ctx.out.because(plan.reply.cause);
        if bug!(UnverifiedAppend) {
            return self.append_records(ctx, plan);
        }
        for planned in plan.topics.iter_mut().flat_map(|topic| &mut topic.partitions) {
            let name =
                planned.key.and_then(|key| self.image.topic_by_id(key.topic_id)).map(|topic| topic.name.as_str());
            let partition = TopicPartition::new(name.unwrap_or_default(), planned.index);
            if planned.batch.is_ok()
                && let Some(&error) = errors.get(&partition)
            {
                planned.batch = Err(produce_error(error, supports));
            }
        }
        self.append_records(ctx, plan);
    }
}

/// Converts an error from transaction verification to the error that the Produce response reports. Transient
/// coordinator errors become NOT_ENOUGH_REPLICAS, because older clients retry that error but not the original ones
/// (`ReplicaManager.handleProduceAppend`).
fn produce_error(error: ErrorCode, supports: SupportedOperation) -> Rejection {
    match error {
        ErrorCode::InvalidTxnState => Rejection::new(error, "Partition was not added to the transaction"),
        ErrorCode::ConcurrentTransactions if supports == SupportedOperation::ImplicitPartitions => {
            Rejection::new(error, error.message())
        }
        ErrorCode::ConcurrentTransactions
        | ErrorCode::NetworkException
        | ErrorCode::CoordinatorLoadInProgress
        | ErrorCode::CoordinatorNotAvailable
        | ErrorCode::NotCoordinator => {
            let why = format!(
                "Unable to verify the partition has been added to the transaction. Underlying error: {}",
                error.name()
            );
            Rejection::new(ErrorCode::NotEnoughReplicas, why)
        }
        error => Rejection::new(error, error.message()),
    }
}

/// Returns the producer with the highest epoch for each transactional ID in `items`. Only that producer needs
/// verification, because older epochs are fenced.
fn newest(items: &[Verification]) -> SortedMap<String, Producer> {
    let mut newest: SortedMap<String, Producer> = SortedMap::new();
    for Verification { transactional_id, producer, .. } in items {
        let known = newest.entry(transactional_id.clone()).or_insert(*producer);
        if known.epoch < producer.epoch {
            *known = *producer;
        }
    }
    newest
}

/// Builds the AddPartitionsToTxn request that asks a coordinator to verify or add the partitions in `items`. The
/// request has one entry per transactional ID. If that ID's items have different producer epochs, only those with the
/// newest are included.
fn request(items: &[Verification]) -> AddPartitionsToTxnRequest {
    let mut by_id: SortedMap<&str, Vec<&Verification>> = SortedMap::new();
    for item in items {
        by_id.entry(&item.transactional_id).or_default().push(item);
    }

    let transactions = newest(items).into_iter().map(|(transactional_id, producer)| {
        let of_it = by_id[transactional_id.as_str()].iter().filter(|item| item.producer == producer);
        let mut topics: SortedMap<&str, Vec<i32>> = SortedMap::new();
        let mut listed = SortedSet::new();
        let mut verify_only = true;
        for item in of_it {
            verify_only &= item.supports != SupportedOperation::ImplicitPartitions;
            for partition in &item.partitions {
                let is_new = listed.insert(partition);
                if is_new {
                    topics.entry(&partition.topic).or_default().push(partition.partition);
                }
            }
        }
        let topic = |(name, partitions): (&str, _)| AddPartitionsToTxnTopic { name: name.to_owned(), partitions };
        let topics = topics.into_iter().map(topic).collect();
        AddPartitionsToTxnTransaction {
            transactional_id: transactional_id.clone(),
            producer_id: producer.id,
            producer_epoch: producer.epoch,
            verify_only,
            topics,
        }
    });
    AddPartitionsToTxnRequest { transactions: transactions.collect(), ..Default::default() }
}

/// Decodes a coordinator's AddPartitionsToTxn response into each partition's error code, by transactional ID. Returns
/// `Err` if the whole request failed or no response arrived.
fn read(outcome: &BrokerResponse<Verification>) -> Result<SortedMap<String, Errors>, ErrorCode> {
    let response = outcome.read::<AddPartitionsToTxnRequest>().ok_or(ErrorCode::NetworkException)?;
    match ErrorCode::from_code(response.error_code) {
        ErrorCode::None => {}
        // Do not expose an inter-broker authorization failure to the client.
        ErrorCode::ClusterAuthorizationFailed => return Err(ErrorCode::InvalidTxnState),
        error => return Err(error),
    }
    let of_transaction = response.results_by_transaction.into_iter().map(|result| {
        let errors = result.topic_results.into_iter().flat_map(|topic| {
            topic.results_by_partition.into_iter().map(move |part| {
                let partition = TopicPartition::new(topic.name.as_str(), part.partition_index);
                (partition, ErrorCode::from_code(part.partition_error_code))
            })
        });
        (result.transactional_id, errors.collect())
    });
    Ok(of_transaction.collect())
}
