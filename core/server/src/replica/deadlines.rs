//! The timers of a broker's replicas, for display.

use lab_runtime::{
    machine::Time,
    view::{Deadline, DeadlineKind, TimerView},
};

use super::{
    manager::ReplicaManager,
    walk::{PAUSE_MS, STEP},
};

impl ReplicaManager {
    pub(crate) fn deadline_views(&self) -> Vec<Deadline> {
        let mut deadlines = self.lag_deadlines();

        // A scan that is under way has not scheduled the next one yet (`LogManager.cleanupLogs`).
        if self.retention.after.is_none() {
            let at = self.retention.next;
            let since = Time(at.0.saturating_sub(self.config.log_retention_check_interval_ms.saturating_mul(1000)));
            deadlines.push(Deadline::new(DeadlineKind::RetentionCheck, self.local, TimerView { since, at }));
        }
        deadlines
    }

    /// Returns the check that will remove each in-sync follower that is behind (`Partition.getOutOfSyncReplicas`).
    fn lag_deadlines(&self) -> Vec<Deadline> {
        // The check visits the partitions in steps, with a pause after each full one.
        let pauses_ms = |partitions: usize| (partitions / STEP) as u64 * PAUSE_MS;
        let lag_max_ms = self.config.replica_lag_time_max_ms;
        let period_ms = (lag_max_ms / 2).max(1) + pauses_ms(self.partitions().count());
        let visited = self.partitions().take_while(|it| Some(it.key) <= self.isr_check.after).count();

        let mut deadlines = Vec::new();
        for (index, partition) in self.partitions().enumerate().filter(|(_, it)| it.offline.is_none()) {
            // A leader proposes one ISR change at a time.
            let Some(leadership) = partition.leadership().filter(|it| it.pending.is_none()) else { continue };
            let scan_ms = if index < visited { period_ms } else { 0 };
            let next_check = self.isr_check.next.plus_ms(scan_ms + pauses_ms(index) - pauses_ms(visited));

            for (id, follower) in leadership.followers().filter(|(id, _)| leadership.isr.contains(id)) {
                let is_behind = follower.log_end_offset != Some(partition.log.log_end_offset());
                let Some(since) = follower.last_caught_up.filter(|_| is_behind) else { continue };
                let timer = TimerView { since, at: since.plus_ms(lag_max_ms.saturating_add(1)) };
                deadlines.push(Deadline {
                    subject: id,
                    partition: Some(partition.name.clone()),
                    ..Deadline::new(DeadlineKind::ReplicaLag, self.local, timer.checked_at(next_check, period_ms))
                });
            }
        }
        deadlines
    }
}
