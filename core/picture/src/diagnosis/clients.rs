//! The problems of clients that brokers in good health do not rule out.

use lab_common::text::count;
use lab_runtime::{
    metrics::LagStatus,
    trace::{Event, EventKind, Names},
    view::{ClusterView, Headline, InTransaction, ProcessState, ProducerView, RecordView, TransactionPhase},
};

use super::{Health, Level, security, why};
use crate::cluster::is_internal;

/// How long a batch may be unacknowledged, and how long ago one may have failed, for its producer to be reported.
const STUCK_BATCH_MS: u64 = 5000;
/// How long a transaction of a running producer may hold back `read_committed` consumers before it counts as hanging.
const HANGING_MS: u64 = 15_000;

/// The client state that the cluster view does not contain.
#[derive(Clone, Copy, Default)]
pub struct ClientHistory<'a> {
    /// The events up to the view, oldest first.
    pub events: &'a [Event],
    /// The lag status of each group that has one.
    pub lag: &'a [(String, LagStatus)],
}

impl<'a> ClientHistory<'a> {
    fn recent(self, view: &ClusterView, ms: u64) -> &'a [Event] {
        &self.events[self.events.partition_point(|event| view.at.ms_since(event.at) >= ms)..]
    }
}

/// Returns the most serious problem of a client.
pub(super) fn problem(view: &ClusterView, headlines: &[Headline], history: ClientHistory<'_>) -> Option<Health> {
    let recent = history.recent(view, STUCK_BATCH_MS);
    let mut producers = view.writers().filter(|producer| producer.process == ProcessState::Alive);
    rejected(view, recent)
        .or_else(|| producers.find_map(|producer| failing(producer, recent).or_else(|| blocked(view, producer))))
        .or_else(|| headlines.iter().find_map(|headline| hanging_transaction(view, headline, history)))
        .or_else(|| lagging(view, history.lag))
}

fn rejected(view: &ClusterView, recent: &[Event]) -> Option<Health> {
    view.clients.iter().find_map(|client| {
        let (access, name) = (security::access(client), &client.who().name);
        security::error(recent, client)?;
        let (state, cause) = match &access.error {
            None => ("cannot connect", "its TLS handshake fails"),
            Some(_) if access.is_denied => ("is not authorized", "it lacks a permission"),
            Some(_) => ("cannot log in", "the broker rejects its authentication"),
        };
        Some(Health::new(Level::Outage, format!("Client {name} {state}"), cause).because(why::CLIENT_REJECTED))
    })
}

fn failing(producer: &ProducerView, recent: &[Event]) -> Option<Health> {
    let outcome = |event: &Event| match event.kind {
        EventKind::BatchFailed { .. } => Some(true),
        EventKind::BatchAcked { .. } => Some(false),
        _ => None,
    };
    let has_failed = recent.iter().rev().filter(|event| event.node == producer.id).find_map(outcome) == Some(true);
    let (level, cause) = match () {
        () if producer.transaction == TransactionPhase::Fenced => (Level::Degraded, "it has been fenced"),
        () if producer.transaction == TransactionPhase::Fatal => {
            (Level::Outage, "it must be closed after a fatal error")
        }
        () if producer.transaction == TransactionPhase::Abortable => (Level::Degraded, "it must abort its transaction"),
        () if has_failed => (Level::Outage, "its latest send failed"),
        () => return None,
    };
    Some(Health::new(level, format!("Producer {} cannot write", producer.name), cause).because(why::PRODUCER_FAILING))
}

fn blocked(view: &ClusterView, producer: &ProducerView) -> Option<Health> {
    let oldest = producer.batches.iter().min_by_key(|batch| batch.created)?;
    let (level, state) = match () {
        () if view.at.ms_since(oldest.created) < STUCK_BATCH_MS => return None,
        () if producer.access.throttle_ms > 0 => (Level::Degraded, "is throttled"),
        // A long `linger.ms` also keeps a batch back.
        () if oldest.attempts == 0 && oldest.name.partition >= 0 => (Level::Degraded, "is not sending"),
        () => (Level::Outage, "cannot write"),
    };
    let waiting = count(producer.waiting as usize, "unacknowledged record");
    let symptom = format!("Producer {} {state}", producer.name);
    Some(Health::new(level, symptom, format!("it holds {waiting}")).because(why::PRODUCER_WAITING))
}

fn hanging_transaction(view: &ClusterView, headline: &Headline, history: ClientHistory<'_>) -> Option<Health> {
    let partition = Some(&headline.partition).filter(|partition| !is_internal(partition))?;
    let log = view.replica(lab_common::id::NodeId(partition.leader), &partition.name)?;
    if log.last_stable_offset >= log.high_watermark {
        return None;
    }
    let first = log.tail.iter().find(|it| it.offset == log.last_stable_offset && it.transaction == InTransaction::Open);
    let owner = first.and_then(|record| view.writers().find(|it| it.producer_id == record.producer_id));
    let age_ms = first.zip(log.tail.last()).map(|(first, last)| last.timestamp_ms - first.timestamp_ms);
    let recent = history.recent(view, HANGING_MS);
    let is_idle = recent.len() < history.events.len()
        && !recent
            .iter()
            .any(|it| matches!(&it.kind, EventKind::Appended { partition: to, .. } if *to == partition.name));
    let cause = match owner {
        Some(owner) if matches!(owner.process, ProcessState::Down | ProcessState::Paused) => {
            format!("{} is {}", view.name(owner.id), owner.process.name())
        }
        // A first record that has left the tail is older than everything in it.
        _ if is_idle || age_ms.map_or(log.tail.len() >= RecordView::KEPT, |ms| ms >= HANGING_MS as i64) => {
            format!("read_committed consumers wait at offset {}", log.last_stable_offset)
        }
        _ => return None,
    };
    let symptom = format!("A transaction is hanging on {}", partition.name);
    let health = Health::new(Level::Outage, symptom, cause).because(why::HANGING_TRANSACTION);
    Some(Health { partition: Some(partition.name.clone()), ..health })
}

/// Whether a group's running consumers have processed everything. Its lag status follows only with their next commit.
fn has_caught_up(view: &ClusterView, group: &str) -> bool {
    let readers = view.consumers().filter(|it| it.group_id.as_deref() == Some(group));
    let readers: Vec<_> = readers.filter(|it| it.process == ProcessState::Alive && !it.positions.is_empty()).collect();
    let is_at_end = |name, position| {
        view.nodes.iter().filter_map(|node| view.replica(node.id, name)).all(|log| log.high_watermark <= position)
    };
    !readers.is_empty()
        && readers
            .iter()
            .all(|it| it.working_on.is_none() && it.positions.iter().all(|at| is_at_end(&at.name, at.position)))
}

fn lagging(view: &ClusterView, lag: &[(String, LagStatus)]) -> Option<Health> {
    let lag = lag.iter().filter(|(group, _)| !has_caught_up(view, group));
    // A stalled group is more surprising than one without members.
    let (group, status) = lag.max_by_key(|(_, status)| (*status == LagStatus::Stalled, *status))?;
    let (level, state, cause) = match status {
        LagStatus::Ok => return None,
        LagStatus::Warning => (Level::Degraded, "is falling behind", "its lag keeps growing"),
        LagStatus::Stalled => (Level::Outage, "is stalled", "records wait, and a committed offset does not advance"),
        LagStatus::Stopped => (Level::Degraded, "has stopped", "records wait, and no member reads them"),
    };
    Some(Health::new(level, format!("Group {group} {state}"), cause).because(why::LAG))
}
