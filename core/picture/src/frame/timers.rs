//! The time-outs of a picture. Each is a deadline that a process holds in the view, so none is known from hindsight.

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::view::{ClusterView, Deadline, DeadlineKind, ProcessState};

use crate::place::Place;

/// A follower may be this far behind while it is only waiting for its next fetch.
const USUAL_LAG_MS: u64 = 1500;
/// One and a half times the longest default interval between a member's heartbeats (`group.consumer.heartbeat.interval.ms`).
const USUAL_SILENCE_MS: u64 = 7500;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timer {
    pub left_ms: u64,
    pub length_ms: u64,
    /// Whether a message that should have restarted the timer is overdue, or cannot come.
    pub is_overdue: bool,
}

impl Timer {
    pub fn of(view: &ClusterView, deadline: &Deadline) -> Self {
        let length_ms = deadline.at.ms_since(deadline.since);
        let silent_ms = view.at.ms_since(deadline.since);
        let is_overdue = match deadline.kind {
            DeadlineKind::BrokerSession | DeadlineKind::MemberSession if is_unreachable(view, deadline) => true,
            DeadlineKind::BrokerSession => silent_ms > heartbeat_interval_ms(view) * 3 / 2,
            DeadlineKind::MemberSession => silent_ms > USUAL_SILENCE_MS.min(length_ms * 3 / 4),
            DeadlineKind::ReplicaLag => silent_ms > USUAL_LAG_MS,
            DeadlineKind::Election => is_unreachable(view, deadline) || silent_ms > length_ms / 2,
            _ => false,
        };
        Self { left_ms: deadline.at.ms_since(view.at), length_ms, is_overdue }
    }

    /// Returns the share of the time that is left.
    pub fn share(self) -> f64 {
        (self.left_ms as f64 / self.length_ms.max(1) as f64).min(1.0)
    }
}

fn heartbeat_interval_ms(view: &ClusterView) -> u64 {
    let preset = view.presets.iter().find(|preset| preset.key == "broker.heartbeat.interval.ms");
    preset.and_then(|preset| preset.value.parse().ok()).unwrap_or(2000)
}

/// Whether the holder of `deadline` cannot hear from the process that would restart it.
fn is_unreachable(view: &ClusterView, deadline: &Deadline) -> bool {
    let awaited = match deadline.kind {
        DeadlineKind::Election => view.node(deadline.holder).and_then(|node| node.controller.as_ref()?.leader),
        _ => Some(deadline.subject),
    };
    let Some(awaited) = awaited else { return true };

    let client = || view.clients.iter().map(|client| client.who()).find(|it| it.id == awaited).map(|it| it.process);
    let process = view.node(awaited).map(|node| node.process).or_else(client);
    let ends = [(awaited, deadline.holder), (deadline.holder, awaited)];
    matches!(process, Some(ProcessState::Down | ProcessState::Paused))
        || view.links.iter().any(|link| link.cut && ends.contains(&(link.a, link.b)))
}

/// The timers of one view.
pub struct Timers<'a> {
    view: &'a ClusterView,
    deadlines: Vec<Deadline>,
}

impl<'a> Timers<'a> {
    pub fn of(view: &'a ClusterView) -> Self {
        Self { view, deadlines: view.deadlines() }
    }

    /// Returns the timer of this `kind` that waits for `subject`.
    pub fn get(&self, kind: DeadlineKind, subject: NodeId) -> Option<Timer> {
        self.find(|deadline| deadline.kind == kind && deadline.subject == subject)
    }

    /// Returns the time until `leader` removes a `follower` that has fallen behind from the ISR.
    pub fn replica_lag(&self, partition: &TopicPartition, leader: NodeId, follower: NodeId) -> Option<Timer> {
        let expected = (DeadlineKind::ReplicaLag, Some(partition), leader, follower);
        self.find(|it| (it.kind, it.partition.as_ref(), it.holder, it.subject) == expected).filter(|it| it.is_overdue)
    }

    fn find(&self, matches: impl Fn(&Deadline) -> bool) -> Option<Timer> {
        self.deadlines.iter().find(|deadline| matches(deadline)).map(|deadline| Timer::of(self.view, deadline))
    }
}

/// A ring with a sentence, on the part that is waited for.
#[derive(Clone, Debug, PartialEq)]
pub struct Countdown {
    pub deadline: Deadline,
    pub timer: Timer,
    pub place: Place,
    /// The picture's name for the client that the deadline concerns, if it concerns one.
    pub client: Option<String>,
}

impl Countdown {
    /// Returns the words for what happens at the deadline.
    pub fn outcome(&self) -> String {
        let subject = self.deadline.subject;
        let client = self.client.as_deref().unwrap_or("A client");
        match self.deadline.kind {
            DeadlineKind::BrokerSession => format!("Broker {subject}'s session expires"),
            DeadlineKind::MemberSession => format!("{client}'s session expires"),
            DeadlineKind::ReplicaLag => format!("Broker {subject} leaves the ISR"),
            DeadlineKind::Election => format!("Controller {subject} asks for votes"),
            DeadlineKind::PollInterval => format!("{client}'s poll interval ends"),
            DeadlineKind::Transaction => format!("{client}'s transaction times out"),
            DeadlineKind::AcquisitionLock => format!("{client}'s lock expires"),
            DeadlineKind::Delivery => format!("{client}'s delivery times out"),
            DeadlineKind::Request => format!("{client}'s request times out"),
            DeadlineKind::Rebalance => "The group's join phase ends".into(),
            DeadlineKind::RetryBackoff => format!("{client} retries"),
            DeadlineKind::Linger => format!("{client} sends the batch"),
            DeadlineKind::AutoCommit => format!("{client} auto-commits"),
            DeadlineKind::RetentionCheck => "Retention is checked".into(),
        }
    }

    pub fn text(&self) -> String {
        match self.timer.left_ms {
            ms @ ..=900 => format!("{} in 0.{} s", self.outcome(), ms.div_ceil(100)),
            ms => format!("{} in {} s", self.outcome(), ms.div_ceil(1000)),
        }
    }
}
