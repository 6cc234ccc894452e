//! Shows a real cluster a little late, so that the scheduler can hold its clock as it holds a simulation's.
//!
//! Nodes report their state several times a second, but a record passes through all of them within a millisecond. The
//! view at an instant is therefore the latest report, brought forward by the events since.

use std::collections::VecDeque;

use lab_common::{
    id::{NodeId, TopicPartition},
    order::Order,
};
use lab_runtime::{
    machine::Time,
    trace::{Event, EventKind, QuorumRole},
    view::{ClusterView, InTransaction, RecordView, ReplicaView},
};

use super::LiveScheduler;
use crate::frame::HOP_MS;

/// The time in which the events of all nodes reach the page, so that they can be put in order.
const USUAL_DELAY_MS: u64 = 600;
/// The age at which a report gives way to the next one, even if that is still ahead of the picture.
const MAX_AGE_MS: u64 = 600;
/// The most by which the picture is behind a real cluster.
pub const MAX_DELAY_MS: u64 = 8000;
pub(super) const MAX_HELD_MS: f64 = (MAX_DELAY_MS - USUAL_DELAY_MS) as f64;

/// The reports and events of a real cluster that the picture has not passed yet.
#[derive(Default)]
pub struct Delay {
    reports: VecDeque<ClusterView>,
    /// The events that the scheduler has yet to observe.
    waiting: Vec<Event>,
    /// The observed events that the oldest report may lack.
    observed: VecDeque<Event>,
    /// The time of the latest report whose assignments the scheduler has observed.
    assigned_at: Time,
    /// The time of the latest action among the events that arrived since the scheduler was last advanced.
    acted_at: Option<Time>,
    screen: f64,
}

impl Delay {
    /// Adds the cluster's state as of `report.at`.
    pub fn add_report(&mut self, report: ClusterView) {
        self.reports.push_back(report);
    }

    pub fn latest_report(&self) -> Option<Time> {
        self.reports.back().map(|report| report.at)
    }

    pub fn add_events(&mut self, events: Vec<Event>) {
        let acted_at = events.iter().filter(|event| event.kind.is_action()).map(|event| event.at).max();
        self.acted_at = self.acted_at.max(acted_at);

        self.waiting.extend(events.into_iter().map(with_transit));
        // Within one instant, a node sends after it has done everything else.
        self.waiting.order_by_key(|event| (event.at, matches!(event.kind, EventKind::Sent(_))));
    }

    /// Plays `scheduler` up to the real cluster's time `now`, and returns the screen time.
    pub fn advance(&mut self, scheduler: &mut LiveScheduler, now: Time) -> f64 {
        self.screen = self.screen.max(now.as_ms().saturating_sub(USUAL_DELAY_MS) as f64);
        // Nothing travels before the first report, because there is no view to draw it on.
        scheduler.now = scheduler.now.max(self.reports.front().map_or(Time::ZERO, |report| report.at));

        // An action may also come from the command line or another tab.
        if let Some(acted_at) = self.acted_at.take() {
            scheduler.catch_up(acted_at);
        }

        // Any event may hold the clock, so each is observed only when it is due.
        let mut due = 0;
        while let Some(event) = self.waiting.get(due).filter(|event| event.at <= scheduler.clock().time(self.screen)) {
            scheduler.observe(event);
            due += 1;
        }
        self.observed.extend(self.waiting.drain(..due).filter(|event| !matches!(event.kind, EventKind::Sent(_))));
        let time = scheduler.clock().time(self.screen);
        scheduler.now = scheduler.now.max(time);
        scheduler.schedule.clock.forget_past();

        // A busy page adds few reports. Beside a later clock, an old one would hide a crash and make every session overdue.
        while self.reports.get(1).is_some_and(|next| next.at <= time || time.ms_since(self.reports[0].at) > MAX_AGE_MS)
        {
            self.reports.pop_front();
        }
        if let Some(report) = self.reports.front().filter(|report| self.assigned_at < report.at && report.at <= time) {
            self.assigned_at = report.at;
            // A node's part of a report is older than the report.
            self.observed.retain(|event| report.at.ms_since(event.at) < USUAL_DELAY_MS || is_unreported(event, report));
            scheduler.activity.observe_assignments(report).into_iter().for_each(|shift| scheduler.slide(shift, HOP_MS));
        }
        self.screen
    }

    /// Returns the cluster as it was at `time`, or as it was first reported.
    pub fn view(&self, time: Time) -> Option<ClusterView> {
        let mut view = self.reports.front()?.clone();
        view.at = view.at.max(time);
        for event in &self.observed {
            self.apply(&mut view, event);
        }
        Some(view)
    }

    /// Adds the effect of `event` to `view`, unless that has it already.
    fn apply(&self, view: &mut ClusterView, event: &Event) -> Option<()> {
        match &event.kind {
            EventKind::Appended { partition, base_offset, last_offset, leader_epoch, .. } => {
                let log = replica(view, event.node, partition)?;
                if log.log_end_offset == *base_offset && log.leader_epoch <= *leader_epoch {
                    // A broker that has died reports nothing more, but its followers have the same records (KIP-101).
                    let logs = self
                        .reports
                        .iter()
                        .flat_map(|it| it.nodes.iter().filter_map(|node| it.replica(node.id, partition)));
                    let has_batch = |tail: &&[RecordView]| {
                        tail.iter().any(|it| (it.offset, it.epoch) == (*last_offset, *leader_epoch))
                    };
                    let tail = logs.map(|log| &log.tail[..]).find(has_batch).unwrap_or_default();
                    log.tail
                        .extend(tail.iter().filter(|it| (*base_offset..=*last_offset).contains(&it.offset)).cloned());
                    log.log_end_offset = last_offset + 1;
                    RecordView::resolve_transactions(&mut log.tail);
                }
            }
            EventKind::HighWatermark { partition, to, .. } => {
                let log = replica(view, event.node, partition)?;
                let was_stable = log.last_stable_offset == log.high_watermark;
                log.high_watermark = log.high_watermark.max(*to).min(log.log_end_offset);
                if was_stable && log.tail.iter().all(|record| record.transaction != InTransaction::Open) {
                    log.last_stable_offset = log.high_watermark;
                }
            }
            EventKind::BecameLeader { partition, leader_epoch, .. } => {
                let log = replica(view, event.node, partition).filter(|log| log.leader_epoch < *leader_epoch)?;
                log.is_leader = true;
                log.leader = event.node.0;
                log.leader_epoch = *leader_epoch;
            }
            // Otherwise, its unfencing would seem to revive the session of its previous incarnation.
            EventKind::BrokerRegistered { broker, broker_epoch } => {
                let broker = view.nodes.iter_mut().find(|node| node.id == *broker)?.broker.as_mut()?;
                broker.broker_epoch = broker.broker_epoch.max(*broker_epoch);
            }
            // An action's first effects may hold the clock for seconds before the next report is due.
            // A process that has only just started is missing from that report, too.
            EventKind::Started => {
                let later = self.reports.iter().filter(|report| report.at > event.at);
                let mut own = later.filter_map(|report| report.node(event.node));
                let started = own.find(|node| node.broker.is_some() || node.controller.is_some())?;
                view.nodes.iter_mut().find(|node| node.id == event.node)?.clone_from(started);
            }
            kind if kind.is_action() => {
                let report = self.reports.iter().find(|report| report.at > event.at)?;
                view.links.clone_from(&report.links);
                view.nodes.iter_mut().find(|node| node.id == event.node)?.process = report.node(event.node)?.process;
            }
            _ => apply_to_controller(view, event)?,
        }
        Some(())
    }
}

/// Whether `event` has changed a log, and `report` lacks that. A killed broker's last events are never reported.
fn is_unreported(event: &Event, report: &ClusterView) -> bool {
    match &event.kind {
        EventKind::Appended { partition, last_offset, leader_epoch, .. } => report
            .replica(event.node, partition)
            .is_some_and(|log| log.log_end_offset <= *last_offset && log.leader_epoch <= *leader_epoch),
        EventKind::HighWatermark { partition, to, as_leader: true, .. } => {
            report.replica(event.node, partition).is_some_and(|log| log.is_leader && log.high_watermark < *to)
        }
        _ => false,
    }
}

fn apply_to_controller(view: &mut ClusterView, event: &Event) -> Option<()> {
    let controller = view.nodes.iter_mut().find(|node| node.id == event.node)?.controller.as_mut()?;
    match &event.kind {
        EventKind::RaftRole { role, epoch, leader } if controller.epoch <= *epoch => {
            // A vote holds for one epoch, and a candidate votes for itself (KIP-595).
            let earlier = controller.voted_for.filter(|_| controller.epoch == *epoch);
            controller.voted_for = if *role == QuorumRole::Candidate { Some(event.node) } else { earlier };
            controller.role = *role;
            controller.epoch = *epoch;
            controller.leader = *leader;
        }
        EventKind::VoteGranted { to, epoch, pre_vote: false } if controller.epoch <= *epoch => {
            controller.epoch = *epoch;
            controller.voted_for = Some(*to);
        }
        EventKind::BrokerFenced { broker, .. } | EventKind::BrokerUnfenced { broker } => {
            let registration = controller.active.as_mut()?.brokers.iter_mut().find(|it| it.id == *broker)?;
            registration.fenced = matches!(event.kind, EventKind::BrokerFenced { .. });
            // A heartbeat unfences a broker, so its session no longer counts from the one before the fencing.
            if !registration.fenced {
                registration.last_heartbeat = registration.last_heartbeat.max(event.at);
            }
        }
        EventKind::PartitionChanged { partition, leader, leader_epoch, partition_epoch, isr, .. } => {
            let mut partitions = controller.active.as_mut()?.partitions.iter_mut();
            let state = partitions.find(|it| it.name == *partition && it.partition_epoch < *partition_epoch)?;
            state.leader = *leader;
            state.leader_epoch = *leader_epoch;
            state.partition_epoch = *partition_epoch;
            state.isr.clone_from(isr);
        }
        _ => {}
    }
    Some(())
}

fn replica<'a>(view: &'a mut ClusterView, broker: NodeId, partition: &TopicPartition) -> Option<&'a mut ReplicaView> {
    let broker = view.nodes.iter_mut().find(|node| node.id == broker)?.broker.as_mut()?;
    broker.replicas.iter_mut().find(|replica| replica.name == *partition)
}

/// Gives a frame a microsecond on its wire. One end of a connection reports both directions, and knows only its own times.
fn with_transit(mut event: Event) -> Event {
    if let EventKind::Sent(frame) = &mut event.kind {
        if frame.to == event.id.node() {
            event.at = Time(event.at.0.saturating_sub(1));
        }
        frame.arrives_at = Time(event.at.0 + 1);
    }
    event
}
