//! Finds the first write that succeeds after it has waited for a repair.

use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::SortedMap,
    time::Time,
};
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::trace::{Event, EventKind};

use super::{MAX_ENTRIES, Narratives, Symptom};

/// A write that was younger than this at the time of a repair was not waiting for it.
const STALLED_MS: u64 = 1000;
/// The time within which a repair takes effect. A producer may first wait out its `request.timeout.ms`.
const RECOVERY_MS: u64 = 45_000;

/// The time since which a producer has had no acknowledgement, or a leader has rejected writes.
pub(super) type Writes = SortedMap<(NodeId, TopicPartition), Time>;

impl Narratives {
    pub(super) fn observe_writes(&mut self, event: &Event) {
        let waiting = &mut self.application.writes;
        match &event.kind {
            EventKind::AppendRefused { error, .. } if *error != ErrorCode::NotEnoughReplicas.code() => {}
            EventKind::RecordBuffered { partition, .. } | EventKind::AppendRefused { partition, .. }
                if waiting.len() < MAX_ENTRIES =>
            {
                waiting.entry((event.node, partition.clone())).or_insert(event.at);
            }
            // A leader delays a response only once it has accepted a write with acks=all (`DelayedProduce`).
            EventKind::BatchAcked { partition, .. } | EventKind::ProduceParked { partition, .. } => {
                let since = waiting.remove(&(event.node, partition.clone()));
                if let Some(since) = since {
                    self.resume_writes(partition, since, event.at);
                }
            }
            EventKind::Started => waiting.retain(|(node, _), _| *node != event.node),
            _ => {}
        }
    }

    fn resume_writes(&mut self, partition: &TopicPartition, since: Time, at: Time) {
        let mut meanwhile = self.narratives.iter_mut().rev().take_while(|it| it.began >= since.plus_ms(STALLED_MS));
        if let Some(narrative) = meanwhile.find(|it| it.is_repair || it.facts.iter().any(|it| it.sets_min_isr()))
            && at.ms_since(narrative.began) <= RECOVERY_MS
            && !narrative.nodes().iter().any(|it| self.application.reads.is_consumer(*it))
            && !narrative.symptoms.iter().any(|(_, it)| matches!(it, Symptom::WritesResumed(_)))
        {
            narrative.add_symptom(at, Symptom::WritesResumed(partition.clone()));
        }
    }
}
