//! The offsets of one partition that one group, or one consumer without a group, has read.
//!
//! The history checker keeps an entry for each record. Ranges give the same count of duplicates in little space.

use lab_common::{id::NodeId, time::Time};

const MAX_SPANS: usize = 1024;

#[derive(Default)]
pub(super) struct Progress {
    /// Disjoint, and in ascending order.
    spans: Vec<Span>,
    /// The consumer that is reading, and its next offset.
    pub position: Option<(NodeId, i64)>,
    pub committed: i64,
}

/// The offsets `start..end`, with the consumer that read them last.
#[derive(Clone, Copy)]
pub(super) struct Span {
    pub start: i64,
    pub end: i64,
    pub consumer: NodeId,
    pub at: Time,
}

impl Progress {
    /// Adds a read, and returns the earlier reads of the same offsets.
    pub(super) fn read(&mut self, new: Span) -> Vec<Span> {
        // A consumer that keeps its partition goes back only on purpose (`KafkaConsumer.seek`).
        if self.position.is_some_and(|(consumer, next)| consumer == new.consumer && new.start < next) {
            self.discard_from(new.start);
        }
        self.position = Some((new.consumer, new.end));
        if let Some(last) = self.spans.last_mut().filter(|it| it.consumer == new.consumer && it.end == new.start) {
            *last = Span { start: last.start, ..new };
            return Vec::new();
        }

        let first = self.spans.partition_point(|it| it.end <= new.start);
        let end = self.spans.partition_point(|it| it.start < new.end);
        let old = &self.spans[first..end];
        let repeated =
            old.iter().map(|it| Span { start: it.start.max(new.start), end: it.end.min(new.end), ..*it }).collect();
        let before = old.first().filter(|it| it.start < new.start).map(|it| Span { end: new.start, ..*it });
        let after = old.last().filter(|it| it.end > new.end).map(|it| Span { start: new.end, ..*it });

        self.spans.splice(first..end, [before, Some(new), after].into_iter().flatten());
        self.spans.drain(..self.spans.len().saturating_sub(MAX_SPANS));
        repeated
    }

    /// Treats the offsets from `offset` on as unread.
    pub(crate) fn discard_from(&mut self, offset: i64) {
        self.spans.retain(|it| it.start < offset);
        if let Some(last) = self.spans.last_mut() {
            last.end = last.end.min(offset);
        }
    }

    pub(crate) fn has_uncommitted(&self, consumer: NodeId) -> bool {
        self.spans.iter().any(|it| it.consumer == consumer && it.end > self.committed)
    }
}
