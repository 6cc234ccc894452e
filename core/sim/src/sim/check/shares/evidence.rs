//! Facts about a share-partition that do not come from its leader: the committed log, the acknowledgements
//! that members sent, and the offsets that an exemption covers.

use std::ops::Range;

use lab_common::id::TopicPartition;

use super::{Exemption, Findings, History, LogContext, ShareKey, resets::Resets};

pub(super) struct Evidence<'a> {
    pub(super) key: &'a ShareKey,
    pub(super) history: &'a History,
    pub(super) logs: LogContext<'a>,
    pub(super) resets: &'a Resets,
}

impl Evidence<'_> {
    pub(super) fn describe(&self, offset: i64) -> String {
        format!("offset {offset} of {} in {}", self.history.name, self.key.0)
    }

    /// Returns the first offset at or after `from` that the group must receive.
    /// That excludes deleted records, compacted logs, transaction markers and, with `read_committed`, aborted records.
    pub(super) fn next_deliverable(&self, from: i64, read_committed: bool) -> i64 {
        let from = from.max(self.history.initial_offset).max(self.logs.retention.highest_start(self.key.1));
        self.logs.committed.next_to_read_in(self.key.1, from, read_committed)
    }

    /// Like [`Self::next_deliverable`], but also skips the records whose delivery has finished and that `is_done`
    /// accepts, up to `end`.
    pub(super) fn next_required(
        &self,
        from: i64,
        end: i64,
        read_committed: bool,
        is_done: impl Fn(i64) -> bool,
    ) -> i64 {
        let mut offset = self.next_deliverable(from, read_committed);
        while offset < end && self.history.finished.get(offset).is_some() && is_done(offset) {
            offset = self.next_deliverable(offset + 1, read_committed);
        }
        offset
    }

    /// Returns the first of `offsets` that violates an invariant and is not exempt. `next_wrong(from)` returns the
    /// first violating offset at or after `from`.
    pub(super) fn violation(
        &self,
        offsets: Range<i64>,
        found: &mut Findings,
        next_wrong: impl Fn(i64) -> i64,
    ) -> Option<i64> {
        // A stored start offset of -1 means that there is none.
        let mut offset = Some(next_wrong(offsets.start.max(0))).filter(|offset| *offset < offsets.end)?;
        for (exemption, end) in self.exempt_ends() {
            if found.waive(exemption, offset < end) {
                offset = Some(next_wrong(end)).filter(|offset| *offset < offsets.end)?;
            }
        }
        Some(offset)
    }

    /// Returns each exemption with the offset at which it ends: the partition's high watermark when an unclean election
    /// lost its records or its stored state, or when that state was reset.
    fn exempt_ends(&self) -> impl Iterator<Item = (Exemption, i64)> {
        let (losses, name) = (self.logs.losses, &self.history.name);
        let state = losses.share_state_partition(&self.key.0, self.key.1);
        let lost = losses.end_at_loss(name, |lost: &TopicPartition| lost == name || *lost == state);
        self.resets.ends(self.key).chain([(Exemption::LostShareState, lost)])
    }
}
