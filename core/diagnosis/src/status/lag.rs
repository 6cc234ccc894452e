//! Consumers and groups that do not keep up with their partitions.

use lab_common::id::TopicPartition;
use lab_runtime::{
    metrics::LagStatus,
    trace::{Event, EventKind},
    view::{ClusterView, ConsumerView, Headline, PositionView, ProcessState},
};

use super::{Evidence, Health, Level, Problem, evidence::recent, groups};
use crate::cluster::leader_log;

/// The period over which the arrival of records is measured.
pub(crate) const RATE_WINDOW_MS: u64 = 10_000;
/// The least backlog of a consumer that is falling behind, in records and in processing time.
const BEHIND_RECORDS: u64 = 5;
const BEHIND_MS: u64 = 3000;
/// The time that a new owner needs for its first offset commit: a little over the default `auto.commit.interval.ms`.
const FIRST_COMMIT_MS: u64 = 7000;
/// How long a record may be on its way to a consumer that keeps up.
const DELIVERY_MS: u64 = 1000;
const UNREAD: &str = "records wait, and no member reads them";

pub(super) fn problem(view: &ClusterView, headlines: &[Headline], evidence: Evidence<'_>) -> Option<Health> {
    let consumers = || view.consumers().filter(|it| it.process == ProcessState::Alive && !it.foreign);
    // A member that spends a whole window on one record has stalled its group.
    let advances = |it: &&ConsumerView| it.group_id.is_none() || it.processing_ms < LagStatus::WINDOW_SECONDS * 1000;
    consumers()
        .find_map(|it| overtaken(view, it))
        .or_else(|| consumers().filter(advances).find(|it| falls_behind(view, evidence.events, it)).map(slow))
        .or_else(|| lagging_group(view, headlines, evidence))
}

/// Reports a consumer below the log start offset. It skips the deleted records that it has not prefetched (`UnifiedLog.read`).
fn overtaken(view: &ClusterView, consumer: &ConsumerView) -> Option<Health> {
    let (at, log) = positions(consumer)
        .find_map(|at| Some((at, leader_log(view, &at.name).filter(|log| at.position < log.log_start_offset)?)))?;

    let symptom = format!("Retention has overtaken consumer {}", consumer.name);
    let cause = format!("its position is {}, but {} starts at offset {}", at.position, at.name, log.log_start_offset);
    let health = Health::new(Problem::Overtaken, Level::Degraded, symptom, cause).caused_by(consumer.id);
    Some(Health { partition: Some(at.name.clone()), group: consumer.group_id.clone(), ..health })
}

/// Whether a consumer has a backlog, and records arrive faster than it processes them.
pub(crate) fn falls_behind(view: &ClusterView, events: &[Event], consumer: &ConsumerView) -> bool {
    let unpolled = |at: &PositionView| {
        let log = leader_log(view, &at.name)?;
        let end = if consumer.reads_committed { log.last_stable_offset } else { log.high_watermark };
        u64::try_from(end - at.position).ok()
    };
    let backlog = consumer.unprocessed + positions(consumer).filter_map(unpolled).sum::<u64>();

    let work_ms = |records: u64| records.saturating_mul(consumer.processing_ms) / workers(consumer);
    consumer.share.is_none()
        && backlog >= BEHIND_RECORDS
        && work_ms(backlog) >= BEHIND_MS
        && work_ms(arrivals(view, events, consumer)) > RATE_WINDOW_MS
}

/// Returns the number of records that were appended to a consumer's partitions within [`RATE_WINDOW_MS`].
pub(crate) fn arrivals(view: &ClusterView, events: &[Event], consumer: &ConsumerView) -> u64 {
    appended(recent(view, events, RATE_WINDOW_MS), &|name| consumer.positions.iter().any(|at| at.name == *name)) as u64
}

/// Returns the number of records that a consumer processes concurrently.
pub(crate) fn workers(consumer: &ConsumerView) -> u64 {
    consumer.pool.as_ref().map_or(1, |pool| pool.workers.max(1) as u64)
}

fn appended(events: &[Event], is_counted: &dyn Fn(&TopicPartition) -> bool) -> i64 {
    let records = |event: &Event| match &event.kind {
        EventKind::Appended { partition, base_offset, last_offset, as_leader: true, .. } if is_counted(partition) => {
            last_offset - base_offset + 1
        }
        _ => 0,
    };
    events.iter().map(records).sum()
}

/// Returns a consumer's known positions. A share consumer has none (KIP-932).
fn positions(consumer: &ConsumerView) -> impl Iterator<Item = &PositionView> {
    consumer.positions.iter().filter(|at| consumer.share.is_none() && at.position >= 0)
}

fn slow(consumer: &ConsumerView) -> Health {
    let who =
        consumer.group_id.as_ref().map_or_else(|| format!("Consumer {}", consumer.name), |id| format!("Group {id}"));
    let health = Health::new(
        Problem::SlowConsumer,
        Level::Degraded,
        format!("{who} is falling behind"),
        "its lag keeps growing",
    );
    Health { group: consumer.group_id.clone(), ..health.caused_by(consumer.id) }
}

fn lagging_group(view: &ClusterView, headlines: &[Headline], evidence: Evidence<'_>) -> Option<Health> {
    // The lag status follows a recovery only with the next offset commit.
    let lag = evidence.lag.iter().filter(|(group, status)| match status {
        LagStatus::Ok => false,
        LagStatus::Warning => true,
        LagStatus::Stalled | LagStatus::Stopped => !is_newly_assigned(view, evidence.events, group),
    });
    let lag = lag.filter(|(group, _)| !has_caught_up(view, evidence.events, group));

    // A stalled group is more surprising than one without members.
    let worst = lag.max_by_key(|(_, status)| (*status == LagStatus::Stalled, *status));
    if worst.is_none_or(|(_, status)| *status != LagStatus::Stalled)
        && let Some(health) = without_consumer(view, headlines)
    {
        return Some(health);
    }

    let (group, status) = worst?;
    let (level, state, cause) = match status {
        LagStatus::Ok => return None,
        LagStatus::Warning => (Level::Degraded, "is falling behind", "its lag keeps growing"),
        LagStatus::Stalled => (Level::Outage, "is stalled", "records wait, and a committed offset does not advance"),
        LagStatus::Stopped => (Level::Degraded, "has stopped", UNREAD),
    };
    let health = Health::new(Problem::Lag, level, format!("Group {group} {state}"), cause);
    Some(Health { group: Some(group.clone()), ..health })
}

/// Reports records that wait for no consumer. The view alone shows that, before the lag has a trend.
fn without_consumer(view: &ClusterView, headlines: &[Headline]) -> Option<Health> {
    view.groups().into_iter().find_map(|group| {
        let partition = groups::unread(view, headlines, &group)?;
        let state = if group.members.is_empty() { "has stopped".into() } else { format!("is not reading {partition}") };
        let health = Health::new(Problem::Lag, Level::Degraded, format!("Group {} {state}", group.id), UNREAD);
        Some(Health { group: Some(group.id), ..health })
    })
}

fn is_newly_assigned(view: &ClusterView, events: &[Event], id: &str) -> bool {
    recent(view, events, FIRST_COMMIT_MS).iter().any(|event| match &event.kind {
        EventKind::GroupStable { group, .. } | EventKind::PartitionsAssigned { group, .. } => group == id,
        _ => false,
    })
}

/// Whether a group's running consumers have processed everything but the records that have just arrived.
fn has_caught_up(view: &ClusterView, events: &[Event], group: &str) -> bool {
    let readers = view.consumers().filter(|it| it.group_id.as_deref() == Some(group));
    let mut readers = readers.filter(|it| it.process == ProcessState::Alive && !it.positions.is_empty()).peekable();

    let is_at_end = |at: &PositionView| {
        let arriving = appended(recent(view, events, DELIVERY_MS), &|name| *name == at.name);
        leader_log(view, &at.name).is_none_or(|log| log.high_watermark <= at.position + arriving)
    };
    readers.peek().is_some() && readers.all(|it| it.working_on.is_none() && it.positions.iter().all(is_at_end))
}
