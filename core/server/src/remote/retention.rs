//! Total retention, and the remote segments that a leader may delete (`RemoteLogManager.RLMExpirationTask`).
//!
//! Unlike in Kafka, a mismatch between a log and the list of its remote segments deletes nothing. Either of them may be
//! on a disk that is missing for only one start.

use std::ops::Range;

use lab_common::bug;
use lab_runtime::view::RemoteSegmentState;

use super::{RemoteSegment, Tier};

impl<'a> Tier<'a> {
    /// Returns the first offset that has not been deleted from both tiers. A new leader's log start offset can be
    /// lower, if its predecessor deleted segments just before it failed (`RemoteLogManager.findLogStartOffset`).
    pub(crate) fn first_offset(self) -> i64 {
        let start = self.log.log_start_offset();
        // A crash can undo a move of the log start offset, but not the removal of the epochs before it.
        let start = self.log.epochs().entries().first().map_or(start, |(_, known_from)| start.max(*known_from));
        let deleted_to = self.deleted_to;
        bug!(UnlistedTakenForDeleted => deleted_to = i64::MAX);
        self.gap_from(start).filter(|gap| gap.start == start).map_or(start, |gap| gap.end.min(deleted_to).max(start))
    }

    /// Returns the first offsets of the log that have left the disk, but that the catalog neither lists nor knows to be
    /// deleted. They show that records of `__remote_log_metadata` are missing.
    pub(crate) fn unlisted(self) -> Option<Range<i64>> {
        self.gap_from(self.first_offset().max(self.deleted_to))
    }

    /// Returns the first offsets from `offset` on that are in neither tier.
    fn gap_from(self, offset: i64) -> Option<Range<i64>> {
        let local_start = self.log.local_log_start_offset();
        let start = self.chain(offset).last().map_or(offset, |(_, end)| end);
        if start >= local_start {
            return None;
        }
        let later = self.segments.iter().map(|segment| segment.start_offset).filter(|offset| *offset > start);
        let end = later.take_while(|offset| *offset < local_start).find(|offset| self.find(*offset).is_some());
        Some(start..end.unwrap_or(local_start))
    }

    /// Returns the finished segments that have none of the log's records, although the log start offset has not passed
    /// them. They are from before an unclean election, or from a log that is missing.
    pub(crate) fn unaccounted(self) -> impl Iterator<Item = &'a RemoteSegment> {
        let current = self.segments.iter().filter(move |it| it.end_offset >= self.log.log_start_offset());
        current.filter(move |it| it.is_readable() && it.agreed_end(self.log) == it.start_offset)
    }

    /// Returns the log start offset that `retention.ms` and `retention.bytes` allow. The size of the log counts each
    /// record once, whether it is local, remote or both.
    pub(crate) fn retained_from(self, high_watermark: i64, now_ms: i64) -> i64 {
        let limits = (self.log.config().retention_ms, self.log.config().retention_bytes);
        bug!(RemoteRetentionUsesLocal => limits = self.log.config().local_retention());
        let (retention_ms, retention_bytes) = limits;
        let mut start = self.log.log_start_offset();
        let only_local = self.log.segment_summaries().filter(|it| it.base_offset > self.log.highest_remote_offset());
        let listed_from = self.gap_from(start).filter(|gap| gap.start == start).map_or(start, |gap| gap.end);
        let remote = self.chain(listed_from).map(|(segment, _)| u64::from(segment.size));
        let mut size = remote.sum::<u64>() + only_local.map(|it| it.bytes).sum::<u64>();
        let exceeds_limit = |size: u64| u64::try_from(retention_bytes).is_ok_and(|limit| size >= limit);
        // The age of unlisted records is unknown, but the later ones alone may fill the size limit.
        if exceeds_limit(size) && listed_from <= high_watermark {
            start = listed_from;
        }
        for (segment, end) in self.chain(start) {
            size -= u64::from(segment.size);
            if !(segment.is_expired(retention_ms, now_ms) || exceeds_limit(size)) || end > high_watermark {
                break;
            }
            start = end;
        }
        assert!(start <= high_watermark.max(self.log.log_start_offset()), "retention deletes only committed records");
        start
    }

    /// Returns the first segment that the log no longer needs, and the reason. `may_delete` excludes segments.
    ///
    /// A finished segment of a diverged leader epoch stays until the log start offset passes it, as in Kafka, because
    /// another unclean election may bring its epoch back. One from before the log's first epoch also stays, until it
    /// expires, because the log that has its epoch may return.
    pub(crate) fn garbage(
        self,
        now_ms: i64,
        may_delete: &dyn Fn(&RemoteSegment) -> bool,
    ) -> Option<(&'a RemoteSegment, &'static str)> {
        let first_epoch = self.log.epochs().entries().first().map_or(-1, |(epoch, _)| *epoch);
        let is_earlier = |segment: &RemoteSegment| segment.last_epoch() < first_epoch;
        // They expire in order, so that a returning log finds no hole.
        let oldest = self.segments.iter().find(|segment| segment.is_readable() && is_earlier(segment));
        let expired = oldest.filter(|it| it.is_expired(self.log.config().retention_ms, now_ms)).map(|it| it.id);
        let reason = |segment: &RemoteSegment| match segment.state {
            RemoteSegmentState::DeleteStarted => Some("an earlier copy or deletion did not finish"),
            _ if segment.end_offset < self.log.log_start_offset() => Some("the log now starts after them"),
            _ if expired == Some(segment.id) => Some("they are older than retention.ms"),
            _ if is_earlier(segment) && bug!(RemoteDeletedWithoutEvidence) => Some("the log lacks their leader epoch"),
            RemoteSegmentState::CopyStarted if self.is_superseded(segment) && !bug!(UnfinishedCopyKept) => {
                Some("their copy was interrupted")
            }
            RemoteSegmentState::CopyStarted | RemoteSegmentState::CopyFinished => None,
        };
        self.segments.iter().filter(|segment| may_delete(segment)).find_map(|segment| Some((segment, reason(segment)?)))
    }

    /// Whether other segments have all of the log's records that an unfinished one has. Until then it must stay: a
    /// former leader may still finish it, and replicas would then delete their local segments.
    fn is_superseded(self, segment: &RemoteSegment) -> bool {
        let from = segment.start_offset.max(self.log.log_start_offset());
        let to = segment.agreed_end(self.log);
        to <= from || self.chain(from).any(|(_, end)| end >= to)
    }
}
