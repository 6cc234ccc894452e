//! Follows the transaction that a producer leaves open when it goes silent (KIP-98).

use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::SortedMap,
    time::Time,
};
use lab_runtime::trace::{Event, EventKind, TransactionEvent};

use super::{MAX_ENTRIES, Narratives, Symptom, TransactionEnd};
use crate::narrative::{Harm, HarmKind};

/// The time within which an EndTxn request that was sent before a fault takes effect.
const IN_FLIGHT_MS: u64 = 500;

/// The current transaction of each producer. A producer reveals its transactional ID when it ends its first one.
pub(super) type Transactions = SortedMap<NodeId, Transaction>;

#[derive(Default)]
pub(super) struct Transaction {
    id: String,
    is_open: bool,
    acknowledged: u64,
    partition: Option<TopicPartition>,
    /// The plot whose fault silenced the producer.
    abandoned_in: Option<u64>,
    has_restarted: bool,
}

impl Narratives {
    pub(super) fn observe_transaction(&mut self, event: &Event) -> Option<()> {
        let transactions = &mut self.application.transactions;
        match &event.kind {
            EventKind::TransactionEnded { transactional_id, .. } if transactions.len() < MAX_ENTRIES => {
                transactions.retain(|node, it| *node == event.node || it.id != *transactional_id);
                transactions.entry(event.node).or_default().id.clone_from(transactional_id);
            }
            EventKind::BatchAcked { partition, records, .. } => {
                let transaction = transactions.get_mut(&event.node).filter(|it| it.is_open)?;
                transaction.acknowledged += u64::from(records.unsigned_abs());
                transaction.partition = Some(partition.clone());
            }
            EventKind::Started => {
                let transaction = transactions.get_mut(&event.node)?;
                transaction.has_restarted = transaction.is_open;
            }
            EventKind::Killed | EventKind::PowerLost | EventKind::Paused => {
                let transaction = transactions.get_mut(&event.node).filter(|it| it.is_open)?;
                let plot = self.plots.iter_mut().rfind(|it| it.silences(event.node))?;
                let transactional_id = transaction.id.clone();
                plot.add_symptom(event.at, Symptom::TransactionAbandoned { producer: event.node, transactional_id });
                transaction.abandoned_in = Some(plot.number);
            }
            EventKind::Transaction(TransactionEvent::Logged { transactional_id, state, .. }) => {
                let (&producer, transaction) = transactions.iter_mut().find(|(_, it)| it.id == *transactional_id)?;
                if state == "Ongoing" {
                    transaction.is_open = true;
                } else {
                    let next = Transaction { id: transactional_id.clone(), ..Transaction::default() };
                    let ended = std::mem::replace(transaction, next);
                    self.end_transaction(producer, ended, state == "PrepareAbort", event.at);
                }
            }
            _ => {}
        }
        Some(())
    }

    /// The coordinator aborts on its own in `TransactionCoordinator.handleInitProducerId` and `abortTimedOutTransactions`.
    fn end_transaction(&mut self, producer: NodeId, ended: Transaction, is_abort: bool, at: Time) -> Option<()> {
        let number = ended.abandoned_in?;
        let plot = self.plots.iter_mut().rfind(|it| it.number == number)?;
        let end = if is_abort && ended.has_restarted {
            TransactionEnd::ByRestart
        } else if is_abort && plot.repaired.is_none() && at.ms_since(plot.began) > IN_FLIGHT_MS {
            TransactionEnd::ByTimeout
        } else {
            TransactionEnd::ByProducer
        };
        plot.add_symptom(at, Symptom::TransactionEnded { producer, end });

        if end != TransactionEnd::ByProducer {
            let Transaction { acknowledged: records, partition, .. } = ended;
            self.harms.add(
                number,
                Harm { kind: HarmKind::Aborted, records, is_upper_bound: false, at, client: Some(producer), partition },
            );
        }
        Some(())
    }
}
