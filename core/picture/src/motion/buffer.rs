//! A producer's unfinished records for one partition, as far as its events show them.

use std::collections::VecDeque;

use lab_common::id::EventId;
use lab_runtime::trace::{Event, EventKind};

use crate::activity::evict;

const MAX_UNSENT: usize = 1 << 16;
/// More than any producer has in flight. It matters only if a real cluster's events have a gap.
const MAX_SENT: usize = 1024;

/// Each record is known by its `RecordBuffered` event.
#[derive(Default)]
pub(super) struct Buffer {
    unsent: Vec<EventId>,
    /// The batches that have been sent. They finish in order (`Sender.getExpiredInflightBatches`).
    sent: VecDeque<Vec<EventId>>,
}

impl Buffer {
    /// Returns the records of the batch that `event` sends for the first time, or finishes.
    pub(super) fn observe(&mut self, event: &Event) -> Option<Vec<EventId>> {
        match event.kind {
            EventKind::RecordBuffered { .. } => {
                evict(&mut self.unsent, MAX_UNSENT);
                self.unsent.push(event.id);
                None
            }
            EventKind::BatchSent { attempt: 1, .. } => {
                let batch = self.take_unsent(event.cause?)?;
                if self.sent.len() == MAX_SENT {
                    self.sent.clear();
                }
                self.sent.push_back(batch.clone());
                Some(batch)
            }
            EventKind::BatchAcked { .. } => self.sent.pop_front(),
            EventKind::BatchFailed { .. } => self.take_unsent(event.cause?).or_else(|| self.sent.pop_front()),
            _ => None,
        }
    }

    /// Removes and returns the unsent records up to and including `last`.
    fn take_unsent(&mut self, last: EventId) -> Option<Vec<EventId>> {
        let index = self.unsent.iter().position(|it| *it == last)?;
        Some(self.unsent.drain(..=index).collect())
    }
}
