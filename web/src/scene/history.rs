//! The facts about applications that the pipeline scene collects from past events. They are kept between frames, so
//! that each event is read only once.

use std::collections::BTreeMap;

use lab_core::{
    id::{NodeId, TopicPartition},
    trace::{DropReason, Event, EventKind, PipelineEvent},
};

use super::record::FAILED;

#[derive(Default)]
pub(super) struct History {
    /// The number of events that have been read, and the last of them.
    read: Option<(usize, Event)>,
    /// The label, such as `late`, of each record that failed or was dropped, by partition and offset.
    tags: BTreeMap<TopicPartition, BTreeMap<i64, &'static str>>,
    /// The client that most recently processed a record or failed to.
    pub last_active: Option<NodeId>,
}

impl History {
    /// Reads the events that are new since the last call. Starts again if the run was rewound or replaced.
    pub(super) fn update(&mut self, events: &[Event]) {
        let read = self.read.as_ref().filter(|(count, last)| {
            events.get(count - 1).is_some_and(|it| (it.id, it.at, it.node) == (last.id, last.at, last.node))
        });
        let first = read.map_or(0, |(count, _)| *count);
        if first == 0 {
            *self = Self::default();
        }
        events[first..].iter().for_each(|event| self.add(event));
        self.read = events.last().map(|last| (events.len(), last.clone()));
    }

    fn add(&mut self, event: &Event) {
        let (partition, offset, tag) = match &event.kind {
            EventKind::Pipeline(PipelineEvent::Failed { partition, offset, .. }) => (partition, offset, Some(FAILED)),
            EventKind::Pipeline(PipelineEvent::Dropped { partition, offset, why, .. }) => match why {
                DropReason::Late => (partition, offset, Some("late")),
                DropReason::Unmatched | DropReason::NoKey | DropReason::Duplicate => {
                    (partition, offset, Some("dropped"))
                }
                DropReason::Filtered => (partition, offset, None),
            },
            EventKind::RecordProcessed { partition, offset } => (partition, offset, None),
            _ => return,
        };
        self.last_active = Some(event.node);
        if let Some(tag) = tag {
            self.tags.entry(partition.clone()).or_default().insert(*offset, tag);
        }
    }

    /// Returns the label of a record that an application failed to process or dropped.
    pub(super) fn tag(&self, partition: &TopicPartition, offset: i64) -> Option<&'static str> {
        self.tags.get(partition)?.get(&offset).copied()
    }
}
