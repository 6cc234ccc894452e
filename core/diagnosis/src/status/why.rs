//! The answer to "Why?" beside the status line.

use lab_runtime::{
    trace::{Event, EventKind},
    view::ClusterView,
};

use super::{
    Diagnosis, Health, Problem,
    evidence::{last_transition, stops},
};
use crate::{cluster::is_cut, narrative::LossCause};

const ACKS_ALL: &str = "With acks=all and min.insync.replicas=2, a leader acknowledges no record that it alone has.";

impl Diagnosis {
    /// Explains the status: the fault behind it, the rule of Kafka, and the harm to the application. `events` are
    /// those up to `view`, oldest first.
    pub fn why(&self, view: &ClusterView, events: &[Event]) -> String {
        let fault = fault(&self.health, view, events).map(|it| format!("{}.", it.text(view).trim_end_matches('.')));
        let mut sentences = Vec::from_iter(fault);
        sentences.push(self.health.problem.rule().into());

        // The totals include the harm of earlier faults, which the rule does not explain.
        if !self.harms.is_empty() {
            sentences.push("So far:".into());
        }
        sentences.extend(self.harms.iter().map(|harm| harm.text(view)));
        if self.harms.iter().any(|harm| harm.causes.contains(&LossCause::AcksOne)) {
            sentences.push(ACKS_ALL.into());
        }
        sentences.join(" ")
    }
}

/// Returns the injected fault that still affects the culprit.
fn fault<'a>(health: &Health, view: &ClusterView, events: &'a [Event]) -> Option<&'a Event> {
    let culprit = health.culprit?;
    let explains = |event: &&Event| match event.kind {
        EventKind::LinkCut { a, b, .. } => {
            let is_named =
                health.problem != Problem::NetworkFault || health.peer.is_some_and(|it| [a, b].contains(&it));
            is_named && [a, b].contains(&culprit) && is_cut(view, a, b)
        }
        EventKind::DiskFull { full: true } => event.node == culprit && health.problem == Problem::FullDisk,
        EventKind::Directory(_) => {
            event.node == culprit && event.kind.is_action() && health.problem == Problem::FailedDirectory
        }
        _ => false,
    };
    last_transition(events, culprit).filter(|it| stops(&it.kind)).or_else(|| events.iter().rfind(explains))
}
