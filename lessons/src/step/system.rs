//! The part of a run that the row `system` needs beside the cluster's view.

use lab_picture::system::is_relevant;
use lab_runtime::trace::{Event, EventKind};
use lab_sim::goal::ObservedEvent;

use super::run::Moment;

/// It is empty on a live cluster, which runs no applications.
#[derive(Clone, Debug, Default)]
pub(super) struct ApplicationEvents {
    /// The relevant events, each with its number in the run.
    pub events: Vec<(u64, Event)>,
    /// Each producer's name, with a topic that it sends to.
    pub writes: Vec<(String, String)>,
}

impl ApplicationEvents {
    pub(super) fn until(ending: &Moment) -> Self {
        let numbered = (0..).zip(ending.world.events_since(0));
        let events =
            numbered.filter(|(_, it)| is_relevant(&it.kind)).map(|(number, it)| (number, it.clone())).collect();

        let mut writes = Vec::new();
        for event in ObservedEvent::since(&ending.progress.evidence, 0) {
            let EventKind::BatchSent { partition, .. } = &event.kind else { continue };
            let write = (event.node_name.clone(), partition.topic.clone());
            if !writes.contains(&write) {
                writes.push(write);
            }
        }
        Self { events, writes }
    }
}
