//! Decides a prediction about a real cluster from what happens after the learner has performed its fault.

use lab_common::id::NodeId;
use lab_runtime::{
    machine::Time,
    trace::{Event, EventKind},
    view::{Action, ClusterView, PartitionView},
};
use lab_sim::goal::{Evidence, Value};

use super::{case::explain, subject::partitions};
use crate::{
    format::{
        fill::Variables,
        line,
        line::Line,
        model::{
            Lesson, Template,
            bank::{OUTCOME, Usage},
        },
    },
    questions::quiz::Question,
    run::fork::expand::expand,
};

/// The time within which the learner must perform the fault.
const TIMEOUT_MS: u64 = 600_000;
/// The time by which a real view can trail its events.
const VIEW_LAG_MS: u64 = 2000;
/// The further time that a slow cluster gets before an unexpected outcome counts.
const GRACE_MS: u64 = 10_000;

/// A prediction about a real cluster.
#[derive(Clone)]
pub struct Trial {
    question: Question,
    variables: Variables,
    action: Action,
    /// The time after the fault at which the outcome is read.
    wait_ms: u64,
    /// The partitions of the question's topic and the active controller, when the question was posed.
    premise: (Vec<PartitionView>, Option<NodeId>),
    /// When the question was posed or, once the trial runs, when the fault occurred.
    since: Time,
    /// The notable events since the question was posed.
    events: Vec<Event>,
    status: Status,
}

#[derive(Clone, Debug, PartialEq)]
#[expect(clippy::large_enum_variant, reason = "a trial has only one status")]
pub enum Status {
    /// The learner has not performed the fault yet.
    Awaiting,
    Running,
    /// Something else intervened, or the trial timed out. The sentence says which.
    Void(String),
    /// The same options in the same order, of which the one that really happened is right.
    Decided(Question),
}

impl Trial {
    /// Creates the trial of a script that kills or starts one node. Its `try` lines and its probes run only in a fork.
    pub(super) fn new(
        (template, usage): (&Template, &Usage),
        question: &Question,
        variables: &Variables,
        before: &Evidence,
    ) -> Option<Self> {
        if !usage.repairs.is_empty() || usage.unchanged.is_some() {
            return None;
        }

        let mut action = None;
        let mut wait_ms = VIEW_LAG_MS;
        for text in expand(&template.lines, variables, before).ok()? {
            match line::read(&text, &[]).ok()? {
                Line::Act(fault @ (Action::Kill { .. } | Action::Start { .. })) if action.is_none() => {
                    action = Some(fault);
                }
                Line::Act(Action::Type { .. }) if usage.live.is_some() => {}
                Line::Wait(ms) => wait_ms += ms,
                Line::Try(_) => {}
                _ => return None,
            }
        }

        Some(Self {
            question: question.clone(),
            variables: variables.clone(),
            action: action?,
            wait_ms,
            premise: premise(variables, before.view()),
            since: before.view().at,
            events: Vec::new(),
            status: Status::Awaiting,
        })
    }

    /// Returns the fault that the learner performs.
    pub fn action(&self) -> &Action {
        &self.action
    }

    /// Returns the notable events since the question was posed.
    pub fn events(&self) -> &[Event] {
        &self.events
    }

    /// Advances the trial with the `events` since the last call. A void or decided trial keeps its status.
    pub fn observe(&mut self, bank: &Lesson, view: &ClusterView, events: &[Event]) -> Status {
        if matches!(self.status, Status::Awaiting | Status::Running)
            && let Err(reason) = self.advance(bank, view, events)
        {
            self.status = Status::Void(bank.words.label("trial", reason).unwrap_or(reason).into());
        }
        self.status.clone()
    }

    /// Fails with the label of the sentence that says why the trial is void.
    fn advance(&mut self, bank: &Lesson, view: &ClusterView, events: &[Event]) -> Result<(), &'static str> {
        for event in events {
            if matches!(self.status, Status::Awaiting) && self.is_fault(event) {
                self.status = Status::Running;
                self.since = event.at;
            } else if self.intervenes(event, view) {
                return Err("intervened");
            }
            if event.kind.is_interesting() {
                self.events.push(event.clone());
            }
        }

        let now = premise(&self.variables, view);
        let elapsed_ms = view.at.as_ms().saturating_sub(self.since.as_ms());
        let is_reconfigured = now.0.len() > self.premise.0.len()
            || now
                .0
                .iter()
                .zip(&self.premise.0)
                .any(|(a, b)| a.replicas != b.replicas || a.min_insync_replicas != b.min_insync_replicas);
        match self.status {
            _ if is_reconfigured => Err("changed"),
            Status::Awaiting if now != self.premise => Err("changed"),
            Status::Awaiting if elapsed_ms > TIMEOUT_MS => Err("timeout"),
            Status::Running if elapsed_ms >= self.wait_ms => self.decide(bank, view, elapsed_ms),
            _ => Ok(()),
        }
    }

    fn is_fault(&self, event: &Event) -> bool {
        matches!((&self.action, &event.kind),
            (Action::Kill { node }, EventKind::Killed) | (Action::Start { node }, EventKind::Started) if *node == event.node)
    }

    fn intervenes(&self, event: &Event, view: &ClusterView) -> bool {
        match event.kind {
            EventKind::Killed
            | EventKind::PowerLost
            | EventKind::StopAsked
            | EventKind::Started
            | EventKind::Paused
            | EventKind::Resumed
            | EventKind::DiskFailed => view.node(event.node).is_some() && !self.is_fault(event),
            EventKind::LinkCut { .. } | EventKind::LinkSlowed { .. } => true,
            EventKind::BrokerFenced { broker, .. } => {
                !matches!(self.action, Action::Kill { node } | Action::Start { node } if node == broker)
            }
            _ => false,
        }
    }

    fn decide(&mut self, bank: &Lesson, view: &ClusterView, elapsed_ms: u64) -> Result<(), &'static str> {
        let mut after = Evidence::default();
        after.observe(view, &self.events);
        let observed = bank.kind(&self.question.name).map(|(_, usage)| usage.live.as_ref().unwrap_or(&usage.observed));
        let outcome = observed.and_then(|it| it.eval(&self.variables.scope(&after)).ok()).unwrap_or_default();

        let mut question = self.question.clone();
        if self.variables.0.get(OUTCOME) == Some(&outcome) {
            explain(bank, &mut question, &self.variables);
        } else if elapsed_ms < self.wait_ms + GRACE_MS {
            return Ok(());
        } else {
            // The written explanations assume the expected outcome.
            for option in &mut question.options {
                option.right = outcome == option.number.map_or_else(|| option.name.as_str().into(), Value::Int);
                let label = if option.right { "unexpected" } else { "not-observed" };
                option.why = bank.words.label("trial", label).unwrap_or_default().into();
            }
            question.is_clear().map_err(|_| "undecided")?;
        }

        self.status = Status::Decided(question);
        Ok(())
    }
}

fn premise(variables: &Variables, view: &ClusterView) -> (Vec<PartitionView>, Option<NodeId>) {
    let topic = variables.fill("{topic}");
    let of_topic = partitions(view).into_iter().filter(|it| it.name.topic == topic).cloned().collect();
    (of_topic, view.active_controller().map(|node| node.id))
}
