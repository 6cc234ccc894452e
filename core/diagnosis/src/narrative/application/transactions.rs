//! Follows the transaction that a producer leaves open when it goes silent (KIP-98).

use lab_common::{
    id::{EventId, NodeId, TopicPartition},
    sorted::{SortedMap, SortedSet},
    time::Time,
};
use lab_protocol::wire::api::ApiKey;
use lab_runtime::trace::{Event, EventKind, TransactionEvent};

use super::{IN_FLIGHT_MS, MAX_ENTRIES, NarrativeFacts, Narratives, Symptom, TransactionEnd};
use crate::narrative::{Harm, HarmKind, push_bounded};

const MAX_REQUESTS: usize = 64;

#[derive(Default)]
pub(in crate::narrative) struct Transactions {
    /// The current transaction of each producer whose transactional ID is known.
    current: SortedMap<NodeId, Transaction>,
    /// The latest InitProducerId and EndTxn requests. Only a simulation reports them.
    requests: Vec<(EventId, ApiKey)>,
    /// The transactional IDs whose InitProducerId response is due, each with its coordinator and the time.
    initialized: Vec<(NodeId, Time, String)>,
    /// The latest time at which an InitProducerId request made a coordinator write to its log.
    claimed: Option<Time>,
}

#[derive(Default)]
struct Transaction {
    id: String,
    opened: Option<Time>,
    /// The partition and size of each batch that is sent and not yet appended.
    sent: Vec<(TopicPartition, i64)>,
    /// A batch can be appended without an acknowledgement. A real cluster can report the append before the send.
    appended: u64,
    acknowledged: u64,
    partitions: SortedSet<TopicPartition>,
    /// The narrative whose fault silenced the producer.
    abandoned_in: Option<u64>,
    has_restarted: bool,
    /// Whether the coordinator has received the producer's EndTxn request.
    is_ending: bool,
}

impl Transactions {
    /// Takes every event, including frames and those of `__transaction_state`.
    pub(crate) fn observe_request(&mut self, event: &Event) -> Option<()> {
        match &event.kind {
            EventKind::Sent(frame) => match (ApiKey::from_code(frame.api_key)?, frame.response) {
                (api @ (ApiKey::InitProducerId | ApiKey::EndTxn), false) => {
                    push_bounded(&mut self.requests, (event.id, api), MAX_REQUESTS);
                }
                // The response follows as soon as the state is replicated (`TransactionCoordinator.handleInitProducerId`).
                (ApiKey::InitProducerId, true) => {
                    let index =
                        self.initialized.iter().position(|(node, at, _)| *node == frame.from && *at == event.at)?;
                    let (.., id) = self.initialized.remove(index);
                    self.identify(frame.to, &id);
                }
                _ => {}
            },
            EventKind::Appended { as_leader: true, .. } => {
                match self.requests.iter().rfind(|(id, _)| Some(*id) == event.cause)? {
                    (request, ApiKey::EndTxn) => self.current.get_mut(&request.node())?.is_ending = true,
                    _ => self.claimed = Some(event.at),
                }
            }
            EventKind::Transaction(TransactionEvent::Logged { transactional_id, state, .. }) if state == "Empty" => {
                push_bounded(&mut self.initialized, (event.node, event.at, transactional_id.clone()), MAX_REQUESTS);
            }
            EventKind::TransactionEnded { transactional_id, .. } => self.identify(event.node, transactional_id),
            _ => {}
        }
        Some(())
    }

    fn identify(&mut self, producer: NodeId, id: &str) {
        self.current.retain(|node, it| *node == producer || it.id != id);
        if self.current.len() < MAX_ENTRIES {
            self.current.entry(producer).or_default().id = id.into();
        }
    }
}

impl Transaction {
    fn abandon(&self, producer: NodeId, narrative: &mut NarrativeFacts, at: Time) {
        narrative.symptoms.retain(|(_, it)| *it != Symptom::NoTransaction(producer));
        narrative.add_symptom(at, Symptom::TransactionAbandoned { producer, transactional_id: self.id.clone() });
        self.add_partitions(narrative, at);
    }

    fn add_partitions(&self, narrative: &mut NarrativeFacts, at: Time) {
        for partition in self.partitions.iter() {
            narrative.add_symptom(at, Symptom::TransactionWrote(partition.clone()));
        }
    }
}

impl Narratives {
    pub(super) fn observe_transaction(&mut self, event: &Event) -> Option<()> {
        let transactions = &mut self.application.transactions.current;
        match &event.kind {
            EventKind::BatchSent { partition, records, attempt: 1, .. } => {
                push_bounded(
                    &mut transactions.get_mut(&event.node)?.sent,
                    (partition.clone(), i64::from(*records)),
                    MAX_ENTRIES,
                );
            }
            EventKind::Appended { partition, base_offset, last_offset, as_leader: true, .. } => {
                let records = last_offset - base_offset + 1;
                let (transaction, index) =
                    transactions.iter_mut().filter(|(_, it)| it.opened.is_some()).find_map(|(_, it)| {
                        let index = it.sent.iter().position(|(name, size)| name == partition && *size == records)?;
                        Some((it, index))
                    })?;

                transaction.sent.remove(index);
                transaction.appended += records.unsigned_abs();
                transaction.partitions.insert(partition.clone());
            }
            EventKind::BatchAcked { partition, records, .. } => {
                let transaction = transactions.get_mut(&event.node).filter(|it| it.opened.is_some())?;
                transaction.acknowledged += u64::from(records.unsigned_abs());
                transaction.partitions.insert(partition.clone());
            }
            EventKind::Started | EventKind::Resumed => {
                let transaction = transactions.get_mut(&event.node)?;
                match transaction.opened {
                    Some(_) => transaction.has_restarted |= event.kind == EventKind::Started,
                    None => transaction.abandoned_in = None,
                }
            }
            EventKind::Killed | EventKind::PowerLost | EventKind::Paused => {
                let transaction = transactions.get_mut(&event.node)?;
                let narrative = self.narratives.iter_mut().rfind(|it| it.silences(event.node))?;

                transaction.abandoned_in = Some(narrative.number);
                match transaction.opened {
                    Some(_) => transaction.abandon(event.node, narrative, event.at),
                    None => narrative.add_symptom(event.at, Symptom::NoTransaction(event.node)),
                }
            }
            EventKind::Transaction(TransactionEvent::Logged { transactional_id, state, .. }) => {
                let (&producer, transaction) = transactions.iter_mut().find(|(_, it)| it.id == *transactional_id)?;
                if state == "Ongoing" {
                    transaction.opened.get_or_insert(event.at);
                    transaction.is_ending = false;

                    // A Produce request that was in flight at the fault can still open a transaction (KIP-890).
                    let number = transaction.abandoned_in?;
                    transaction.abandon(
                        producer,
                        self.narratives.iter_mut().rfind(|it| it.number == number)?,
                        event.at,
                    );
                } else if transaction.opened.is_some() {
                    let next = Transaction { id: transactional_id.clone(), ..Transaction::default() };
                    let ended = std::mem::replace(transaction, next);
                    self.end_transaction(producer, &ended, state == "PrepareAbort", event.at);
                }
            }
            _ => {}
        }
        Some(())
    }

    /// The coordinator aborts on its own in `TransactionCoordinator.handleInitProducerId` and `abortTimedOutTransactions`.
    fn end_transaction(&mut self, producer: NodeId, ended: &Transaction, is_abort: bool, at: Time) -> Option<()> {
        let number = ended.abandoned_in.or_else(|| self.cut_since(producer, ended.opened?))?;
        let narrative = self.narratives.iter_mut().rfind(|it| it.number == number)?;
        let is_silent =
            ended.abandoned_in.is_some() && narrative.repaired.is_none() && at.ms_since(narrative.began) > IN_FLIGHT_MS;

        let Transactions { requests, claimed, .. } = &self.application.transactions;
        let end = if !is_abort || ended.is_ending {
            TransactionEnd::Producer
        } else if ended.has_restarted {
            TransactionEnd::Restart
        } else if claimed.is_some_and(|it| at.ms_since(it) <= IN_FLIGHT_MS) {
            TransactionEnd::Successor
        } else if is_silent || !requests.is_empty() {
            TransactionEnd::Timeout
        } else {
            TransactionEnd::Producer
        };

        // A cut link explains only a time-out.
        if ended.abandoned_in.is_none() && end != TransactionEnd::Timeout {
            return None;
        }

        narrative.add_symptom(at, Symptom::TransactionEnded { producer, end });
        if end != TransactionEnd::Producer {
            ended.add_partitions(narrative, at);
            let harm = Harm {
                kind: HarmKind::Aborted,
                records: ended.appended.max(ended.acknowledged),
                is_upper_bound: false,
                at,
                client: Some(producer),
                partition: ended.partitions.iter().next().cloned(),
                causes: Default::default(),
            };
            self.harms.add(number, harm);
        }
        Some(())
    }

    /// Returns the number of the latest narrative that cut a link of `producer`, unless it was healed before `since`.
    fn cut_since(&self, producer: NodeId, since: Time) -> Option<u64> {
        let cuts = |it: &Event| matches!(it.kind, EventKind::LinkCut { a, b, .. } if a == producer || b == producer);
        let mut standing = self.narratives.iter().filter(|it| it.repaired.is_none_or(|at| at > since));
        standing.rfind(|it| it.actions.iter().any(cuts)).map(|it| it.number)
    }
}
