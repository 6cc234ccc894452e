//! DescribeTransactions and ListTransactions (KIP-664, KIP-994; `handleDescribeTransactions`, `listTransactionStates`).

use lab_common::{
    id::TopicPartition,
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::wire::{
    describe_transactions::{TopicData, TransactionState as Described},
    error::ErrorCode,
    list_transactions::{ListTransactionsRequest, TransactionState as Listed},
};
use lab_runtime::view::TransactionView;

use super::{TRANSACTION_STATE_TOPIC, Transaction, TransactionCoordinator, TransactionState};
use crate::metadata::image::MetadataImage;

impl TransactionCoordinator {
    pub(crate) fn describe(&self, image: &MetadataImage, transactional_id: String) -> Described {
        let rejected = |transactional_id, error: ErrorCode| Described {
            error_code: error.code(),
            transactional_id,
            ..Default::default()
        };
        if transactional_id.is_empty() {
            return rejected(transactional_id, ErrorCode::InvalidRequest);
        }
        match self.runtime.active(self.runtime.partition_for(image, &transactional_id)) {
            Err(error) => rejected(transactional_id, error),
            Ok(shard) => match shard.entries.get(&transactional_id) {
                Some(entry) => describe_transaction(transactional_id, &entry.transaction),
                None => rejected(transactional_id, ErrorCode::TransactionalIdNotFound),
            },
        }
    }

    /// Returns the transactions that this broker coordinates, for display.
    pub(crate) fn views(&self) -> Vec<TransactionView> {
        let served = self.contexts().filter(|(_, context)| context.is_active());
        let view = |partition: i32, epoch: i32, (id, transaction): (&str, &Transaction)| TransactionView {
            transactional_id: id.to_owned(),
            state: transaction.state.to_string(),
            is_ending: matches!(transaction.state, TransactionState::PrepareCommit | TransactionState::PrepareAbort),
            producer_id: transaction.producer.id,
            producer_epoch: transaction.producer.epoch,
            partitions: transaction.partitions.iter().cloned().collect(),
            stored_in: Some(TopicPartition::new(TRANSACTION_STATE_TOPIC, partition)),
            held: Vec::new(),
            coordinator_epoch: Some(epoch),
            abort_timer: None,
        };
        served
            .flat_map(|(partition, context)| {
                context.shard.transactions().map(move |it| view(partition, context.leader_epoch, it))
            })
            .collect()
    }

    /// Returns the transactions that this broker coordinates and that pass the filters of a ListTransactions request. A
    /// transaction is listed only if the `matches` callback also returns true for its transactional ID. Fails if this
    /// broker is still loading one of its `__transaction_state` partitions.
    pub(crate) fn list(
        &self,
        request: &ListTransactionsRequest,
        now_ms: i64,
        matches: impl Fn(&str) -> bool,
    ) -> Result<Vec<Listed>, ErrorCode> {
        let states: SortedSet<TransactionState> =
            request.state_filters.iter().filter_map(|name| name.parse().ok()).collect();
        let is_selected = |id: &str, transaction: &Transaction| {
            let producers = &request.producer_id_filters;
            (producers.is_empty() || producers.contains(&transaction.producer.id))
                && (request.state_filters.is_empty() || states.contains(&transaction.state))
                && (request.duration_filter < 0 || now_ms - transaction.start_ms > request.duration_filter)
                && matches(id)
        };
        let mut listed = Vec::new();
        for (_, context) in self.runtime.contexts() {
            if !context.is_active() {
                return Err(ErrorCode::CoordinatorLoadInProgress);
            }
            let selected = context.shard.transactions().filter(|(id, transaction)| is_selected(id, transaction));
            listed.extend(selected.map(|(id, transaction)| Listed {
                transactional_id: id.to_owned(),
                producer_id: transaction.producer.id,
                transaction_state: transaction.state.to_string(),
            }));
        }
        Ok(listed)
    }
}

fn describe_transaction(transactional_id: String, transaction: &Transaction) -> Described {
    let mut topics: SortedMap<&str, Vec<i32>> = SortedMap::new();
    for partition in &transaction.partitions {
        topics.entry(&partition.topic).or_default().push(partition.partition);
    }
    let topic = |(topic, partitions): (&str, _)| TopicData { topic: topic.to_owned(), partitions };
    Described {
        error_code: 0,
        transactional_id,
        transaction_state: transaction.state.to_string(),
        transaction_timeout_ms: transaction.timeout_ms,
        transaction_start_time_ms: transaction.start_ms,
        producer_id: transaction.producer.id,
        producer_epoch: transaction.producer.epoch,
        topics: topics.into_iter().map(topic).collect(),
    }
}
