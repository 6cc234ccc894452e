//! A simulated application: a typical `poll()` loop with a configurable processing time and offset commit strategy. It
//! lets a consumer be slow, lose records or process them twice, as real applications do.
//!
//! As in Java, all group activity except heartbeats happens inside `poll()`.

use lab_common::id::TopicPartition;
use lab_runtime::{machine::Ctx, trace::EventKind, view::PoolView};
use serde::{Deserialize, Serialize};

use super::{Consumer, FetchedRecord, pool::Pool};
use crate::client::group::{Membership, Poll};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PollingConfig {
    /// The simulated time, in milliseconds, that the application spends on each record.
    pub processing_ms: u64,
    pub commits: OffsetCommits,
    /// The number of records processed concurrently. 0 is the same as 1.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub workers: usize,
    /// Records whose value equals this string take ten times as long to process.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub slow_value: Option<String>,
}

fn is_zero(number: &usize) -> bool {
    *number == 0
}

/// The application's strategy for manual offset commits. Needed if `enable.auto.commit` is off.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OffsetCommits {
    #[default]
    Never,
    /// `commitSync`, then process the records. A crash in between loses them.
    Before,
    /// Process the records, then `commitSync`. A crash in between causes reprocessing.
    After,
    /// Process the records, then `commitAsync`. The rebalance listener calls `commitSync` when partitions are revoked.
    Async,
    /// Commit only in the rebalance listener, when partitions are revoked.
    OnRevoke,
    /// After each record, commit the highest processed offset plus one with `commitAsync`. With several workers,
    /// earlier records may still be in progress, and a crash loses them.
    Highest,
    /// After each record, call `commitAsync` with the lowest unprocessed offset. A crash can cause reprocessing, but
    /// loses no records.
    Lowest,
    /// librdkafka's defaults: `poll` stores the offsets of the records that it returns (`enable.auto.offset.store`), and
    /// another thread commits them every `auto.commit.interval.ms`. A crash loses those that were still in progress.
    Background,
}

impl OffsetCommits {
    /// Parses a commit strategy from its name in a scenario, such as `after` or `on-revoke`. Returns `None` for an
    /// unknown name.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        Some(match text {
            "never" => Self::Never,
            "before" => Self::Before,
            "after" => Self::After,
            "async" => Self::Async,
            "on-revoke" => Self::OnRevoke,
            "highest" => Self::Highest,
            "lowest" => Self::Lowest,
            "background" => Self::Background,
            _ => return None,
        })
    }

    pub(in crate::client) const fn name(self) -> &'static str {
        match self {
            Self::Never => "never",
            Self::Before => "before",
            Self::After => "after",
            Self::Async => "async",
            Self::OnRevoke => "on-revoke",
            Self::Highest => "highest",
            Self::Lowest => "lowest",
            Self::Background => "background",
        }
    }

    pub(in crate::client) fn on_revoke(self) -> bool {
        matches!(self, Self::Async | Self::OnRevoke)
    }
}

#[derive(Clone, Debug)]
pub(super) struct Application {
    config: PollingConfig,
    pool: Pool,
    doing: State,
    polled_ms: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    /// Waiting for records.
    Polling,
    /// Waiting for `commitSync` to complete.
    Committing,
    /// The application is processing polled records, and will finish the next one at time `done_ms`.
    Working { done_ms: u64 },
}

impl Application {
    pub(super) fn new(config: PollingConfig) -> Self {
        Self { config, pool: Pool::default(), doing: State::Polling, polled_ms: 0 }
    }

    pub(super) fn set_processing_ms(&mut self, processing_ms: u64) {
        self.config.processing_ms = processing_ms;
    }

    pub(super) fn processing_ms(&self) -> u64 {
        self.config.processing_ms
    }

    pub(super) fn poll(&self) -> Poll {
        if self.doing == State::Polling { Poll::Inside } else { Poll::Outside { since_ms: self.polled_ms } }
    }

    /// Returns the partition and offset of the first polled record that is not processed yet, and the total number of
    /// such records.
    pub(super) fn work(&self) -> (Option<&(TopicPartition, i64)>, u64) {
        (self.pool.unfinished().next(), self.pool.unfinished().len() as u64)
    }

    /// Returns the number of workers and their unfinished records, for display. Returns `None` if the simulated
    /// application has only one worker.
    pub(super) fn pool_view(&self) -> Option<PoolView> {
        let workers = self.config.workers;
        (workers > 1).then(|| PoolView { workers, unfinished: self.pool.unfinished().cloned().collect() })
    }

    pub(super) fn deadline_ms(&self) -> Option<u64> {
        if let State::Working { done_ms } = self.doing { Some(done_ms) } else { None }
    }

    /// Gives the next polled records to idle workers, or goes back to polling if all records are finished.
    fn advance(&mut self, now_ms: u64) {
        let next = self.pool.start_records(&self.config, now_ms);
        self.doing = next.map_or(State::Polling, |done_ms| State::Working { done_ms });
    }
}

impl Consumer {
    /// Advances the simulated application: finishes the records whose processing time has elapsed, then commits offsets
    /// according to its commit strategy.
    pub(super) fn work(&mut self, ctx: &mut Ctx<'_>) {
        let waits = self.waits_for_commit();
        let Some(application) = &mut self.application else { return };
        if application.doing == State::Committing && !waits {
            application.advance(ctx.ms());
        }
        let (mut worked_off, mut has_finished_one) = (false, false);
        while let State::Working { done_ms } = application.doing
            && done_ms <= ctx.ms()
        {
            let (partition, offset) = application.pool.finish_record(done_ms);
            // Instant processing is not worth a trace event.
            if application.config.processing_ms > 0 {
                ctx.out.trace(|| EventKind::RecordProcessed { partition, offset });
            }
            application.advance(done_ms);
            (worked_off, has_finished_one) = (application.doing == State::Polling, true);
        }
        match application.config.commits {
            OffsetCommits::After if worked_off => {
                application.doing = State::Committing;
                self.commit_manually(ctx, true);
            }
            OffsetCommits::Async if worked_off => self.commit_manually(ctx, false),
            commits @ (OffsetCommits::Highest | OffsetCommits::Lowest) if has_finished_one => {
                let pool = &application.pool;
                let offsets = if commits == OffsetCommits::Highest {
                    pool.past_highest_finished()
                } else {
                    pool.lowest_unfinished()
                };
                if let Some(membership) = &mut self.membership {
                    membership.commit_manually(ctx, offsets, false);
                }
            }
            _ => {}
        }
    }

    /// Passes buffered records to the simulated application if it is waiting in `poll()`. Returns `true` if the
    /// application now has work to do: it received records, or its `commitSync` completed.
    pub(super) fn deliver_to_application(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let waits = self.waits_for_commit();
        match &self.application {
            Some(application) if application.doing == State::Committing => return !waits,
            Some(application) if application.doing == State::Polling && !self.closing => {}
            _ => return false,
        }
        self.sensors.record_poll(ctx.ms());
        if self.membership.as_ref().is_some_and(Membership::is_pending_revocation) {
            return false;
        }
        let records = self.collect_records(ctx);
        let Some(application) = self.application.as_mut().filter(|_| !records.is_empty()) else { return false };
        (application.polled_ms, self.sensors.is_polling) = (ctx.ms(), false);
        application.pool.submit(&records, application.config.slow_value.as_deref());
        if application.config.commits == OffsetCommits::Before {
            application.doing = State::Committing;
            self.commit_manually(ctx, true);
        } else {
            application.advance(ctx.ms());
        }
        self.given.extend(records);
        true
    }

    /// Takes the records returned to the simulated application since the last call.
    pub(crate) fn take_records(&mut self) -> Vec<FetchedRecord> {
        std::mem::take(&mut self.given)
    }

    pub(in crate::client) fn waits_for_commit(&self) -> bool {
        self.membership.as_ref().is_some_and(Membership::waits_for_commit)
    }

    /// Commits the current positions, like `commitSync` if `sync` is set and like `commitAsync` otherwise. Does nothing
    /// without a group.
    pub(in crate::client) fn commit_manually(&mut self, ctx: &Ctx<'_>, sync: bool) {
        let positions = self.positions();
        if let Some(membership) = &mut self.membership {
            membership.commit_manually(ctx, positions, sync);
        }
    }
}
