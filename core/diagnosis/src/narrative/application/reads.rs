//! Counts the records that are read twice. A partition's next owner starts at the committed offset
//! (`ConsumerCoordinator.initWithCommittedOffsetsIfNeeded`).

use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::{SortedMap, SortedSet},
};
use lab_runtime::trace::{Event, EventKind, GroupEvent};

use super::{
    MAX_ENTRIES, NarrativeFacts, Narratives, Symptom,
    progress::{Progress, Span},
};
use crate::{
    cause::{faults, groups::group_of},
    narrative::{Harm, HarmKind},
};

#[derive(Default)]
pub(in crate::narrative) struct Reads {
    /// The group and the assignment of each consumer that has reported one.
    members: SortedMap<NodeId, (String, Vec<TopicPartition>)>,
    share_groups: SortedSet<String>,
    progress: SortedMap<(TopicPartition, Reader), Progress>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Reader {
    Group(String),
    Consumer(NodeId),
}

impl Reads {
    /// Whether `consumer` is a member that has committed every record that it read.
    pub(crate) fn has_committed_all(&self, consumer: NodeId) -> bool {
        matches!(self.reader(consumer), Some(Reader::Group(_)))
            && !self.progress.values().any(|it| it.has_uncommitted(consumer))
    }

    /// Notes a seek, after which records are read again on purpose.
    pub(crate) fn seek(&mut self, consumer: NodeId, partition: &TopicPartition) {
        if let Some(progress) = self.progress_of(consumer, partition) {
            progress.discard_from(0);
            progress.position = None;
        }
    }

    pub(super) fn group(&self, consumer: NodeId) -> Option<&str> {
        self.members.get(&consumer).map(|(group, _)| group.as_str())
    }

    pub(super) fn is_share_consumer(&self, node: NodeId) -> bool {
        self.reader(node).is_none()
    }

    pub(super) fn is_consumer(&self, node: NodeId) -> bool {
        self.members.contains_key(&node) || self.progress.keys().any(|(_, reader)| *reader == Reader::Consumer(node))
    }

    /// Returns the consumers whose next offset in `partition` is below `offset`.
    pub(super) fn behind(&self, partition: &TopicPartition, offset: i64) -> Vec<NodeId> {
        let positions = self.progress.iter().filter(|((it, _), _)| it == partition).filter_map(|(_, it)| it.position);
        positions.filter(|(_, next)| *next < offset).map(|(consumer, _)| consumer).collect()
    }

    /// Returns nothing for a member of a share group, in which redelivery is routine (KIP-932).
    fn reader(&self, consumer: NodeId) -> Option<Reader> {
        match self.members.get(&consumer) {
            Some((group, _)) => (!self.share_groups.contains(group)).then(|| Reader::Group(group.clone())),
            None => Some(Reader::Consumer(consumer)),
        }
    }

    fn progress_of(&mut self, consumer: NodeId, partition: &TopicPartition) -> Option<&mut Progress> {
        let key = (partition.clone(), self.reader(consumer)?);
        if self.progress.len() >= MAX_ENTRIES {
            return self.progress.get_mut(&key);
        }
        Some(self.progress.entry(key).or_default())
    }

    fn release(&mut self, consumer: NodeId, is_released: &dyn Fn(&TopicPartition) -> bool) {
        for ((partition, _), progress) in self.progress.iter_mut() {
            progress.position.take_if(|(owner, _)| *owner == consumer && is_released(partition));
        }
        if let Some((_, assigned)) = self.members.get_mut(&consumer) {
            assigned.retain(|it| !is_released(it));
        }
    }

    fn observe(&mut self, event: &Event) -> Option<()> {
        match &event.kind {
            EventKind::PartitionsAssigned { group, partitions, .. } if self.members.len() < MAX_ENTRIES => {
                self.members.insert(event.node, (group.clone(), partitions.clone()));
                self.progress.retain(|(_, reader), _| *reader != Reader::Consumer(event.node));
            }
            EventKind::PartitionsRevoked { partitions, .. } => self.release(event.node, &|it| partitions.contains(it)),
            EventKind::Group(it @ (GroupEvent::Acquired { .. } | GroupEvent::ShareLoaded { .. }))
                if self.share_groups.len() < MAX_ENTRIES =>
            {
                self.share_groups.insert(it.group().into());
            }
            EventKind::OffsetCommitted { group, member, partition, offset, .. } => {
                let progress = self.progress.get_mut(&(partition.clone(), Reader::Group(group.clone())))?;
                progress.committed = *offset;
                // An administrator's reset asks for the records to be read again (KIP-122).
                if member.is_empty() {
                    progress.discard_from(*offset);
                }
            }
            EventKind::OffsetReset { partition, .. } => self.progress_of(event.node, partition)?.position = None,
            // A new leader gives the offsets from its log end on to other records (KIP-101).
            EventKind::BecameLeader { partition, start_offset, .. } => {
                for (_, progress) in self.progress.iter_mut().filter(|((it, _), _)| it == partition) {
                    progress.discard_from(*start_offset);
                }
            }
            EventKind::TopicDeleted { topic } => self.progress.retain(|(partition, _), _| partition.topic != *topic),
            kind if faults::ends_process(kind) => self.release(event.node, &|_| true),
            _ => {}
        }
        Some(())
    }
}

impl Narratives {
    pub(super) fn observe_reads(&mut self, event: &Event) {
        match &event.kind {
            EventKind::Killed | EventKind::PowerLost | EventKind::Paused => _ = self.silence_member(event),
            EventKind::RecordsRead { partition, from, to } if from <= to => {
                self.read(partition, Span { start: *from, end: to + 1, consumer: event.node, at: event.at });
            }
            _ => {}
        }
        self.application.reads.observe(event);
    }

    fn silence_member(&mut self, event: &Event) -> Option<()> {
        let reads = &self.application.reads;
        reads.reader(event.node)?;
        let (_, partitions) = reads.members.get(&event.node).filter(|(_, it)| !it.is_empty())?;

        let narrative = self.narratives.iter_mut().rfind(|it| it.silences(event.node))?;
        narrative.add_symptom(event.at, Symptom::Unread { consumer: event.node, partitions: partitions.clone() });
        Some(())
    }

    fn read(&mut self, partition: &TopicPartition, new: Span) -> Option<()> {
        // A member reads outside its assignment only to fill a state store, which processes no record again.
        if self.application.reads.members.get(&new.consumer).is_some_and(|(_, it)| !it.contains(partition)) {
            return None;
        }

        let progress = self.application.reads.progress_of(new.consumer, partition)?;
        let committed = progress.committed;

        for old in progress.read(new) {
            let narrative = self.cause_of_repeat(old, new).unwrap_or_else(|| self.begin(new.at).number);
            let harm = Harm {
                kind: HarmKind::ReadTwice,
                records: old.end.abs_diff(old.start),
                is_upper_bound: false,
                at: new.at,
                client: (committed <= old.start).then_some(old.consumer),
                partition: Some(partition.clone()),
                causes: Default::default(),
            };
            self.harms.add(narrative, harm);
        }
        Some(())
    }

    /// Returns the number of the narrative that interrupted the first reader, or else of the latest one about the second.
    fn cause_of_repeat(&self, old: Span, new: Span) -> Option<u64> {
        let group = self.application.reads.members.get(&new.consumer).map(|(group, _)| group.as_str());
        let interrupts = |narrative: &&NarrativeFacts| {
            group.is_some() && narrative.began >= old.at && narrative.silences(old.consumer)
        };
        let reassigns = |narrative: &NarrativeFacts| {
            group.is_some()
                && narrative.facts.iter().any(|it| it.event.at >= old.at && group_of(&it.event.kind) == group)
        };
        let concerns = |narrative: &&NarrativeFacts| {
            reassigns(narrative) || (narrative.began >= old.at && narrative.nodes().contains(&new.consumer))
        };

        // A member keeps its partitions if its fault ends within its session (KIP-62), so a later fault is more likely.
        let has_lasted = |narrative: &&NarrativeFacts| narrative.repaired.is_none() || reassigns(narrative);
        let interruptions = || self.narratives.iter().filter(interrupts);
        let interruption = interruptions().find(has_lasted).or_else(|| interruptions().next_back());
        interruption.or_else(|| self.narratives.iter().rfind(concerns)).map(|it| it.number)
    }
}
