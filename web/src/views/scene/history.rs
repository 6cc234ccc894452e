//! The facts about applications that the pipeline scene collects from past events. They are kept between frames, so
//! that each event is read only once.

use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::SortedMap,
};
use lab_runtime::trace::{DropReason, Event, EventKind, PipelineEvent};

use crate::views::widgets::log::record::FAILED;

/// The label of a record that was dropped because its window had closed.
pub(super) const LATE: &str = "late";

#[derive(Default)]
pub(super) struct History {
    /// The number of events that `update` has processed, and a copy of the last one. The copy is used to detect that
    /// the simulation has been rewound or replaced.
    read: Option<(usize, Event)>,
    /// The labels to draw on records that an application failed to process or dropped, by partition and offset. A label
    /// is `failed`, `late` or `dropped`.
    tags: SortedMap<TopicPartition, SortedMap<i64, &'static str>>,
    /// The applications that dropped each late record, by partition and offset.
    late: SortedMap<TopicPartition, SortedMap<i64, Vec<NodeId>>>,
    /// The client that most recently processed, dropped or failed on a record. When no application is highlighted or
    /// busy, the diagram shows the details of this client's last record.
    pub last_active: Option<NodeId>,
    /// The frames in the network capture of a secured cluster.
    pub captured: super::gate::Captured,
}

impl History {
    /// Updates the record labels and the last active client from `events`, the whole event history so far. Only events
    /// added since the last call are processed. If the simulation was rewound or replaced, the state is rebuilt from
    /// the first event.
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
                DropReason::Late => (partition, offset, Some(LATE)),
                DropReason::Unmatched | DropReason::NoKey | DropReason::Duplicate => {
                    (partition, offset, Some("dropped"))
                }
                DropReason::Filtered => (partition, offset, None),
            },
            EventKind::RecordProcessed { partition, offset } => (partition, offset, None),
            _ => return,
        };
        self.last_active = Some(event.node);
        if tag == Some(LATE) {
            self.late.entry(partition.clone()).or_default().entry(*offset).or_default().push(event.node);
        }
        if let Some(tag) = tag {
            self.tags.entry(partition.clone()).or_default().insert(*offset, tag);
        }
    }

    /// Returns the label to draw on the record at `offset` in `partition`: `failed`, `late` or `dropped`. Returns
    /// `None` unless an application failed to process the record or dropped it. Records dropped by a filter have no
    /// label.
    pub(super) fn tag(&self, partition: &TopicPartition, offset: i64) -> Option<&'static str> {
        self.tags.get(partition)?.get(&offset).copied()
    }

    /// Returns the node ids of the applications that dropped a record because its window had closed.
    pub(super) fn late_for(&self, partition: &TopicPartition, offset: i64) -> &[NodeId] {
        self.late.get(partition).and_then(|records| records.get(&offset)).map_or(&[], Vec::as_slice)
    }
}
