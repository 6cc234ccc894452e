//! Follows the ways in which a consumer resumes its work: with its old assignment, with a restored state store, or from
//! the beginning of a log.

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::{
    command::{ConsumerCommand, OffsetReset},
    trace::{Event, EventKind, PipelineEvent},
    view::Action,
};

use super::{NarrativeFacts, Narratives, Symptom};
use crate::cause::{groups::group_of, latest};

/// The time within which a consumer reads a short log after a seek. It first waits for its current fetch to return.
pub(in crate::narrative) const REPLAY_MS: u64 = 1500;
/// The time within which a restoration belongs to the latest change of its group.
const RESTORATION_MS: u64 = 10_000;

#[derive(Clone, PartialEq)]
pub(in crate::narrative) enum Resumption {
    /// A static member returned to the generation that it had left.
    KeptAssignment {
        group: String,
    },
    Restored {
        changelog: TopicPartition,
        records: u64,
    },
    /// The consumer read these offsets after a seek to the beginning.
    Replayed {
        partition: TopicPartition,
        first: i64,
        last: i64,
    },
}

impl Narratives {
    pub(super) fn observe_resumption(&mut self, event: &Event) -> Option<()> {
        let consumer = event.node;
        let (narrative, how) = match &event.kind {
            // Every rebalance begins a new generation, and the return of a static member needs none (KIP-345).
            EventKind::PartitionsAssigned { group, member, generation, .. } => {
                let is_assignment = |it: &Event| matches!(it.kind, EventKind::PartitionsAssigned { .. });
                let previous = latest(&self.events, &|it| it.node == consumer && is_assignment(it))?;
                if !matches!(previous.kind, EventKind::PartitionsAssigned { generation: old, .. } if old == *generation)
                {
                    return None;
                }
                let narrative = self.narratives.iter_mut().rfind(|it| has_return_of(it, member))?;
                (narrative, Resumption::KeptAssignment { group: group.clone() })
            }
            EventKind::Pipeline(PipelineEvent::Restored { partition, records }) => {
                let group = self.application.reads.group(consumer)?;
                let changes_group =
                    |it: &Event| group_of(&it.kind) == Some(group) && event.at.ms_since(it.at) <= RESTORATION_MS;
                let narrative =
                    self.narratives.iter_mut().rfind(|it| it.facts.iter().any(|it| changes_group(&it.event)))?;
                (narrative, Resumption::Restored { changelog: partition.clone(), records: *records })
            }
            EventKind::RecordsRead { partition, from, to } => {
                let mut recent =
                    self.narratives.iter_mut().rev().take_while(|it| event.at.ms_since(it.began) < REPLAY_MS);
                let narrative = recent.find(|it| rewinds(it, consumer, partition))?;
                (narrative, Resumption::Replayed { partition: partition.clone(), first: *from, last: *to })
            }
            _ => return None,
        };

        narrative.add_symptom(event.at, Symptom::Resumed { consumer, how });
        Some(())
    }
}

fn has_return_of(narrative: &NarrativeFacts, id: &str) -> bool {
    narrative
        .facts
        .iter()
        .any(|it| matches!(&it.event.kind, EventKind::StaticMemberReturned { member, .. } if member == id))
}

fn rewinds(narrative: &NarrativeFacts, id: NodeId, name: &TopicPartition) -> bool {
    let Some(Action::TellConsumer { consumer, command }) = &narrative.note else { return false };
    *consumer == id
        && matches!(command, ConsumerCommand::Seek { partition, to: OffsetReset::Earliest } if partition == name)
}
