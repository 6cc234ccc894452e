//! Total retention, and the remote segments that a leader may delete (`RemoteLogManager.RLMExpirationTask`).

use lab_common::bug;
use lab_runtime::view::RemoteSegmentState;

use super::{RemoteSegment, Tier};

impl<'a> Tier<'a> {
    /// Returns the first offset that still exists in either tier. A new leader's log start offset can be lower, if its
    /// predecessor deleted segments just before it failed (`RemoteLogManager.findLogStartOffset`).
    pub fn first_offset(self) -> i64 {
        let (start, local_start) = (self.log.log_start_offset(), self.log.local_log_start_offset());
        // A crash can undo a move of the log start offset, but not the removal of the epochs before it.
        let start = self.log.epochs().entries().first().map_or(start, |(_, known_from)| start.max(*known_from));
        if start >= local_start || self.find(start).is_some() {
            return start;
        }
        let later = self.segments.iter().map(|segment| segment.start_offset).filter(|offset| *offset > start);
        later
            .take_while(|offset| *offset < local_start)
            .find(|offset| self.find(*offset).is_some())
            .unwrap_or(local_start)
    }

    /// Returns the log start offset that `retention.ms` and `retention.bytes` allow. The size of the log counts each
    /// record once, whether it is local, remote or both.
    pub fn retained_from(self, high_watermark: i64, now_ms: i64) -> i64 {
        let limits = (self.log.config().retention_ms, self.log.config().retention_bytes);
        bug!(RemoteRetentionUsesLocal => limits = self.log.config().local_retention());
        let (retention_ms, retention_bytes) = limits;
        let mut start = self.log.log_start_offset();
        let only_local = self.log.segment_summaries().filter(|it| it.base_offset > self.log.highest_remote_offset());
        let remote = self.chain(start).map(|(segment, _)| u64::from(segment.size));
        let mut size = remote.sum::<u64>() + only_local.map(|it| it.bytes).sum::<u64>();
        for (segment, end) in self.chain(start) {
            size -= u64::from(segment.size);
            let is_expired = retention_ms >= 0 && now_ms.saturating_sub(segment.max_timestamp) > retention_ms;
            let is_excess = u64::try_from(retention_bytes).is_ok_and(|limit| size >= limit);
            if !(is_expired || is_excess) || end > high_watermark {
                break;
            }
            start = end;
        }
        start
    }

    /// Returns the first segment that the log no longer needs, and the reason. `may_delete` excludes segments.
    ///
    /// A finished segment of a diverged leader epoch stays until the log start offset passes it, as in Kafka, because
    /// another unclean election may bring its epoch back.
    pub fn garbage(self, may_delete: &dyn Fn(&RemoteSegment) -> bool) -> Option<(&'a RemoteSegment, &'static str)> {
        let first_epoch = self.log.epochs().entries().first().map_or(-1, |(epoch, _)| *epoch);
        let reason = |segment: &RemoteSegment| match segment.state {
            RemoteSegmentState::DeleteStarted => Some("an earlier copy or deletion did not finish"),
            _ if segment.end_offset < self.log.log_start_offset() => Some("the log now starts after them"),
            _ if segment.last_epoch() < first_epoch => Some("the log no longer has their leader epoch"),
            RemoteSegmentState::CopyStarted if self.is_superseded(segment) && !bug!(UnfinishedCopyKept) => {
                Some("their copy was interrupted")
            }
            _ => None,
        };
        self.segments.iter().filter(|segment| may_delete(segment)).find_map(|segment| Some((segment, reason(segment)?)))
    }

    /// Whether other segments have all of the log's records that an unfinished one has. Until then it must stay: a
    /// former leader may still finish it, and replicas would then delete their local segments.
    fn is_superseded(self, segment: &RemoteSegment) -> bool {
        let (from, to) = (segment.start_offset.max(self.log.log_start_offset()), segment.agreed_end(self.log));
        to <= from || self.chain(from).any(|(_, end)| end >= to)
    }
}
