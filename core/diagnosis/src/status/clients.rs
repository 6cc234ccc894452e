//! The problems of clients that brokers in good health do not rule out.

use lab_common::{
    id::{NodeId, TopicPartition},
    text::count,
    time::Time,
};
use lab_runtime::{
    trace::{Event, EventKind, Names},
    view::{
        ClientView, ClusterView, Headline, InTransaction, ProcessState, ProducerView, RecordView, TransactionPhase,
    },
};

use super::{
    Evidence, Health, Level, Problem,
    evidence::{last_transition, recent},
    lag, security,
};
use crate::cluster::{is_internal, runs};

/// How long a batch may be unacknowledged, and how long ago one may have failed, for its producer to be reported.
const STUCK_BATCH_MS: u64 = 5000;
/// How long a transaction of a running producer may hold back `read_committed` consumers before it counts as hanging.
const HANGING_MS: u64 = 15_000;

/// Returns the most serious problem of a client.
pub(super) fn problem(view: &ClusterView, headlines: &[Headline], evidence: Evidence<'_>) -> Option<Health> {
    let recent = recent(view, evidence.events, STUCK_BATCH_MS);
    let mut producers = view.writers().filter(|producer| producer.process == ProcessState::Alive);
    rejected(view, recent)
        .or_else(|| producers.find_map(|it| Some(failing(it, recent).or_else(|| blocked(view, it))?.caused_by(it.id))))
        .or_else(|| headlines.iter().find_map(|headline| hanging_transaction(view, headline, evidence.events)))
        .or_else(|| view.clients.iter().find_map(|client| interrupted(client, evidence.events)))
        .or_else(|| lag::problem(view, headlines, evidence))
}

/// Reports a killed or paused client whose work no group can reassign.
fn interrupted(client: &ClientView, events: &[Event]) -> Option<Health> {
    let who = Some(client.who()).filter(|who| !who.foreign)?;
    let (problem, noun, cause, has_run) = match client {
        ClientView::Producer(it) => (
            Problem::ProducerDown,
            "Producer",
            "it sends no records",
            it.producer_id >= 0 || it.acked + it.waiting > 0 || !it.leaders.is_empty(),
        ),
        ClientView::Consumer(it) if it.group_id.is_none() => {
            (Problem::ConsumerDown, "Consumer", "it has no group to take over its partitions", !it.positions.is_empty())
        }
        _ => return None,
    };

    // The view cannot distinguish a crash from a clean exit.
    let was_killed = || {
        last_transition(events, who.id).is_some_and(|it| matches!(it.kind, EventKind::Killed | EventKind::PowerLost))
    };
    let is_interrupted =
        who.process == ProcessState::Paused || (who.process == ProcessState::Down && has_run && was_killed());
    is_interrupted.then(|| {
        let symptom = format!("{noun} {} is {}", who.name, who.process.name());
        Health::new(problem, Level::Degraded, symptom, cause).caused_by(who.id)
    })
}

fn rejected(view: &ClusterView, recent: &[Event]) -> Option<Health> {
    view.clients.iter().find_map(|client| {
        let access = security::access(client);
        let name = client.who().name;
        security::error(recent, client)?;
        let (state, cause) = match &access.error {
            None => ("cannot connect", "its TLS handshake fails"),
            Some(_) if access.is_denied => ("is not authorized", "it lacks a permission"),
            Some(_) => ("cannot log in", "the broker rejects its authentication"),
        };
        Some(
            Health::new(Problem::ClientRejected, Level::Outage, format!("Client {name} {state}"), cause)
                .caused_by(client.who().id),
        )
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
    Some(Health::new(Problem::ProducerFailing, level, format!("Producer {} cannot write", producer.name), cause))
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
    let topic = &oldest.name.topic;
    let is_missing =
        view.running_controller().is_some() && view.headline().iter().all(|it| it.partition.name.topic != *topic);
    let cause = if is_missing { format!("the topic {topic} does not exist") } else { format!("it holds {waiting}") };
    Some(Health::new(Problem::ProducerWaiting, level, symptom, cause))
}

fn hanging_transaction(view: &ClusterView, headline: &Headline, events: &[Event]) -> Option<Health> {
    let partition = Some(&headline.partition).filter(|partition| !is_internal(partition))?;
    let log = view.replica(NodeId(partition.leader), &partition.name)?;
    if log.last_stable_offset >= log.high_watermark {
        return None;
    }
    let first = log.tail.iter().find(|it| it.offset == log.last_stable_offset && it.transaction == InTransaction::Open);
    let owner = first.and_then(|record| view.writers().find(|it| it.producer_id == record.producer_id));
    let age_ms = first.zip(log.tail.last()).map(|(first, last)| last.timestamp_ms - first.timestamp_ms);
    let recent = recent(view, events, HANGING_MS);
    let is_idle = recent.len() < events.len()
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

    let culprit = owner.map(|it| it.id);
    let abort = abort_time(view, &partition.name, first.map(|record| record.producer_id));
    let countdown = abort.map(|at| ("Abort", at.ms_since(view.at)));

    let symptom = format!("A transaction is hanging on {}", partition.name);
    let health = Health::new(Problem::HangingTransaction, Level::Outage, symptom, cause);
    Some(Health { countdown, culprit, ..health.about(partition) })
}

/// Returns when the coordinator will abort the transaction that blocks `partition`, if the view identifies it
/// (`TransactionCoordinator.abortTimedOutTransactions`).
fn abort_time(view: &ClusterView, partition: &TopicPartition, producer_id: Option<i64>) -> Option<Time> {
    let mut open = view
        .transactions()
        .filter(|(_, it)| it.partitions.contains(partition) && producer_id.is_none_or(|id| id == it.producer_id));
    let (coordinator, transaction) = open.next().filter(|_| open.next().is_none())?;

    let is_running = view.nodes.iter().any(|node| node.id == coordinator && runs(node));
    Some(transaction.abort_timer?.at).filter(|at| is_running && *at > view.at)
}
