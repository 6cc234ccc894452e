//! Begins a narrative when retention overtakes a consumer, and counts the records that the consumer skips.

use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::SortedMap,
    time::Time,
};
use lab_runtime::trace::{Event, EventKind, TransactionEvent};

use super::{MAX_ENTRIES, Narratives, Symptom};
use crate::narrative::{Harm, HarmKind};

/// A consumer that is overtaken again within this time keeps its narrative.
const RECURRENCE_MS: u64 = 60_000;

pub(super) type Retention = SortedMap<TopicPartition, RetainedLog>;

#[derive(Default)]
pub(super) struct RetainedLog {
    start_offset: i64,
    has_markers: bool,
    is_cleaned: bool,
    /// The consumers that were overtaken, each with the number of its narrative and the latest time.
    overtaken: SortedMap<NodeId, (u64, Time)>,
}

impl Narratives {
    pub(super) fn observe_retention(&mut self, event: &Event) -> Option<()> {
        let logs = &mut self.application.retention;
        match &event.kind {
            EventKind::Transaction(TransactionEvent::MarkerWritten { partition, .. }) if logs.len() < MAX_ENTRIES => {
                logs.entry(partition.clone()).or_default().has_markers = true;
            }
            EventKind::LogCleaned { partition, removed: 1.., .. } if logs.len() < MAX_ENTRIES => {
                logs.entry(partition.clone()).or_default().is_cleaned = true;
            }
            // Retention does not wait for consumers (`UnifiedLog.deleteOldSegments`).
            EventKind::RetentionApplied { partition, to, .. } if logs.len() < MAX_ENTRIES => {
                let log = logs.entry(partition.clone()).or_default();
                log.start_offset = log.start_offset.max(*to);

                // A consumer passes markers and aborted records without an event, so its position is then unknown.
                if !log.has_markers && self.ledger.led_by(event.node).any(|it| it == partition) {
                    for consumer in self.application.reads.behind(partition, *to) {
                        self.overtake(consumer, partition, event.at);
                    }
                }
            }
            // Only the reset shows how far the consumer had fetched (`FetchCollector.handleInitializeErrors`).
            EventKind::OffsetReset { partition, from: Some(from), to } if from < to => {
                let log = logs.get(partition).filter(|it| *from < it.start_offset)?;
                let harm = Harm {
                    kind: HarmKind::Skipped,
                    records: to.abs_diff(*from),
                    // A marker takes an offset (KIP-98), and compaction leaves gaps (`LogCleaner`).
                    is_upper_bound: log.has_markers || log.is_cleaned,
                    at: event.at,
                    client: Some(event.node),
                    partition: Some(partition.clone()),
                    causes: Default::default(),
                };

                let narrative = self.overtake(event.node, partition, event.at)?;
                self.harms.add(narrative, harm);
            }
            EventKind::TopicDeleted { topic } => logs.retain(|partition, _| partition.topic != *topic),
            _ => {}
        }
        Some(())
    }

    /// Returns the number of the narrative in which `consumer` is overtaken, and begins it if necessary.
    fn overtake(&mut self, consumer: NodeId, partition: &TopicPartition, at: Time) -> Option<u64> {
        let known = self.application.retention.get_mut(partition)?.overtaken.get_mut(&consumer);
        if let Some((number, last)) = known.filter(|(_, last)| at.ms_since(*last) <= RECURRENCE_MS) {
            *last = at;
            return Some(*number);
        }

        let narrative = self.begin(at);
        narrative.add_symptom(at, Symptom::Overtaken { consumer, partition: partition.clone() });
        let number = narrative.number;
        self.application.retention.get_mut(partition)?.overtaken.insert(consumer, (number, at));
        Some(number)
    }
}
