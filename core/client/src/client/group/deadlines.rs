//! The timers of a group member, for display.

use lab_common::{id::TopicPartition, sorted::SortedMap};
use lab_runtime::view::{Deadline, DeadlineKind, TimerView};

use super::{Leaving, Membership, Poll, Stage};
use crate::client::OffsetAndEpoch;

impl Membership {
    /// Returns the member's timers. `positions` holds the offsets that an auto-commit would commit.
    pub(in crate::client) fn deadline_views(
        &self,
        poll: Poll,
        positions: &SortedMap<TopicPartition, OffsetAndEpoch>,
    ) -> Vec<Deadline> {
        let mut deadlines = Vec::new();
        if self.fatal || self.leaving != Leaving::No {
            return deadlines;
        }

        // Only a member that is outside `poll()` can exceed the interval (`Heartbeat.pollTimeoutExpired`).
        if let (Poll::Outside { since_ms }, Stage::Syncing | Stage::Stable) = (poll, &self.stage) {
            let timer = TimerView::from_ms(since_ms, since_ms + self.config.max_poll_interval_ms);
            deadlines.push(Deadline::new(DeadlineKind::PollInterval, self.config.id, timer));
        }

        // The timer always runs, but matters only with new offsets (`ConsumerCoordinator.nextAutoCommitTimer`).
        if self.can_auto_commit()
            && positions.iter().any(|(name, reached)| self.committed(name) != Some(reached.offset))
        {
            let since_ms = self.next_commit_ms.saturating_sub(self.config.auto_commit_interval_ms);
            let timer = TimerView::from_ms(since_ms, self.next_commit_ms);
            deadlines.push(Deadline::new(DeadlineKind::AutoCommit, self.config.id, timer));
        }
        deadlines
    }
}
