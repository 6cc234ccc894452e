//! The waits for a time-out after a fault. Each begins in real time, and is then hurried so that it takes seconds.
//!
//! A fault only suggests a time-out, which is enough to lay out a stretch that is skipped. During playback, the view's
//! deadlines decide whether that time-out is running.

use lab_common::id::NodeId;
use lab_runtime::{
    machine::Time,
    trace::{Event, EventKind},
    view::{ClusterView, DeadlineKind},
};

use super::{LiveScheduler, Source};
use crate::frame::Timer;

/// The cluster's time that passes at the usual speed after a fault or a decisive event, so that its callout can be read.
const READING_MS: u64 = 2500;
/// The rate at which the picture of a real cluster makes up for a hold.
const CATCH_UP_RATE: u32 = 3;

/// The time-outs, from the least hurried to the most.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Timeout {
    BrokerSession,
    /// `replica.lag.time.max.ms`, which the leader checks every half of that time (`ReplicaManager.maybeShrinkIsr`).
    ReplicaLag,
    MemberSession,
}

impl Timeout {
    fn kind(self) -> DeadlineKind {
        match self {
            Self::BrokerSession => DeadlineKind::BrokerSession,
            Self::ReplicaLag => DeadlineKind::ReplicaLag,
            Self::MemberSession => DeadlineKind::MemberSession,
        }
    }

    /// Returns the longest wait with Kafka's defaults, and the rate at which it is hurried.
    fn length_and_rate(self) -> (u64, u32) {
        match self {
            Self::BrokerSession => (10_200, 2),
            Self::ReplicaLag | Self::MemberSession => (45_000, 10),
        }
    }
}

struct Wait {
    timeout: Timeout,
    node: NodeId,
    /// The other end of the cut link, if that is the fault.
    peer: Option<NodeId>,
    until: Time,
    /// Whether the time-out is running. That of a follower, for example, runs only while the follower lacks a record.
    is_running: bool,
}

#[derive(Default)]
pub(super) struct Waits {
    pending: Vec<Wait>,
    /// The active controller, which is the latest to have unfenced a broker or won an election.
    controller: Option<NodeId>,
}

impl Waits {
    pub(super) fn is_pending(&self, now: Time) -> bool {
        self.pending.iter().any(|wait| wait.is_running && wait.until > now)
    }
}

impl LiveScheduler {
    pub(super) fn observe_waits(&mut self, event: &Event) {
        let node = event.node;
        let pending = &mut self.waits.pending;
        match &event.kind {
            EventKind::Killed | EventKind::PowerLost | EventKind::Paused if self.activity.brokers.contains(&node) => {
                self.begin_wait(Timeout::BrokerSession, node, None);
            }
            EventKind::Killed | EventKind::Paused if self.activity.members.contains(&node) => {
                self.begin_wait(Timeout::MemberSession, node, None);
            }
            EventKind::LinkCut { a, b, .. } => {
                for (node, peer) in [(*a, *b), (*b, *a)] {
                    if self.activity.brokers.contains(&node) && self.waits.controller == Some(peer) {
                        self.begin_wait(Timeout::BrokerSession, node, Some(peer));
                    } else if self.activity.brokers.contains(&node) && self.activity.brokers.contains(&peer) {
                        self.begin_wait(Timeout::ReplicaLag, node, Some(peer));
                    }
                }
            }
            EventKind::QuorumLeaderElected { .. } | EventKind::BrokerUnfenced { .. } => {
                self.waits.controller = Some(node)
            }
            EventKind::BrokerFenced { broker, .. } => {
                pending.retain(|it| it.node != *broker && it.peer != Some(*broker))
            }
            EventKind::IsrShrinkAsked { .. } => pending.retain(|it| it.timeout != Timeout::ReplicaLag),
            EventKind::MemberLeft { .. } | EventKind::StaticMemberReturned { .. } => {
                // Sessions expire in the order in which their members fell silent.
                if let Some(oldest) =
                    pending.iter_mut().find(|it| it.is_running && it.timeout == Timeout::MemberSession)
                {
                    oldest.is_running = false;
                }
            }
            EventKind::Resumed => pending.retain(|it| it.node != node),
            EventKind::LinksHealed => pending.retain(|it| it.peer.is_none()),
            EventKind::LinkHealed { a, b } => {
                pending.retain(|it| ![(*a, Some(*b)), (*b, Some(*a))].contains(&(it.node, it.peer)))
            }

            _ => return,
        }
        self.plan_waits();
    }

    /// Corrects the waits by the deadlines in `view`. A view from before the latest event changes nothing.
    pub fn observe_deadlines(&mut self, view: &ClusterView) {
        if view.at < self.now || self.waits.pending.is_empty() {
            return;
        }

        let mut overdue = view.deadlines();
        overdue.retain(|deadline| Timer::of(view, deadline).is_overdue);

        let mut has_changed = false;
        for wait in &mut self.waits.pending {
            let deadline = overdue.iter().find(|it| {
                it.kind == wait.timeout.kind() && it.subject == wait.node && wait.peer.is_none_or(|id| id == it.holder)
            });
            let until = deadline.map_or(wait.until, |deadline| deadline.at.max(wait.until));
            has_changed |= wait.is_running != deadline.is_some() || wait.until != until;
            wait.is_running = deadline.is_some();
            wait.until = until;
        }
        self.waits.pending.retain(|wait| wait.until > view.at);

        if has_changed {
            self.now = view.at;
            self.plan_waits();
        }
    }

    fn begin_wait(&mut self, timeout: Timeout, node: NodeId, peer: Option<NodeId>) {
        let until = self.now.plus_ms(timeout.length_and_rate().0);
        self.waits.pending.push(Wait { timeout, node, peer, until, is_running: true });
    }

    /// Hurries the clock through the pending waits. Where several overlap, the least hurried sets the rate.
    pub(super) fn plan_waits(&mut self) {
        self.waits.pending.retain(|wait| wait.until > self.now);
        let clock = &mut self.schedule.clock;
        clock.stop_hurrying(self.now);

        // The picture of a real cluster can hurry only until it has caught up.
        if self.source == Source::Real {
            let (time, screen) = clock.end();
            let behind_us = (screen * 1000.0 - time.0 as f64) as u64;
            let rate = u64::from(CATCH_UP_RATE);
            return clock.extend(Time(time.0 + behind_us * rate / (rate - 1)), CATCH_UP_RATE);
        }

        clock.extend(self.now.plus_ms(READING_MS), 1);
        let (time, screen) = clock.end();
        clock.extend(time.plus_ms((self.reading.until - screen) as u64), 1);

        for timeout in [Timeout::BrokerSession, Timeout::ReplicaLag, Timeout::MemberSession] {
            for wait in self.waits.pending.iter().filter(|wait| wait.is_running && wait.timeout == timeout) {
                clock.extend(wait.until, timeout.length_and_rate().1);
            }
        }
    }
}
