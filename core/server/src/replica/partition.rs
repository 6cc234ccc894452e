//! A local replica of a partition: its log, its latest registration from the controller, and its high watermark.

use std::{collections::VecDeque, ops::RangeInclusive};

use lab_common::{
    bug,
    id::{NodeId, TopicPartition, Uuid},
};
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::{
    machine::{Ctx, Time},
    trace::{DirectoryChange, EventKind, TieredChange},
    view::{FollowerView, RecordView, ReplicaView, TieredView},
};
use lab_storage::{
    disk::DiskError,
    disposal::Evidence,
    log::{Log, RemoteState},
};

use super::{
    PartitionKey,
    comparison::{Comparison, Doubt},
    leader::{ActiveEpoch, FollowerFetch, Leadership, PendingIsr},
    settings::Settings,
};
use crate::{metadata::registration::PartitionRegistration, remote::Operation, set_aside::Note};

/// The largest compacted log, in bytes, that is read in full to find its last records for display. For a larger log,
/// only the end is read.
const TAIL_BYTES: u64 = 64 << 10;

#[derive(Clone, Debug)]
pub struct Partition {
    pub key: PartitionKey,
    pub name: TopicPartition,
    pub log: Log,
    /// The latest partition state received from the controller.
    pub registration: PartitionRegistration,
    pub role: Role,
    pub settings: Settings,
    /// The disk error that took this replica offline, if any. An offline replica serves no requests
    /// (`LogDirFailureChannel`).
    pub offline: Option<String>,
    /// The partition's directory, relative to the node's data directory.
    pub dir: String,
    high_watermark: i64,
    /// Whether a truncation has removed committed records since the checkpoints were written.
    pub(super) has_lost_committed: bool,
    /// The directory in which the last truncation set records aside, and its note, until that is reported.
    pub(super) set_aside: Option<Box<(String, Note)>>,
    /// The value of `Disk::repairs_logs`.
    pub(super) is_repairable: bool,
    pub(super) doubt: Option<Doubt>,
    /// Set while this replica is the elected leader, and has not compared its log with all the others.
    pub(super) comparison: Option<Box<Comparison>>,
    /// Whether the log had holes at startup for which no leader has been asked yet.
    pub(super) awaits_refill: bool,
    /// The leader epochs that may have begun with an unclean election.
    pub(super) unclean_epochs: Vec<RangeInclusive<i32>>,
    /// The leader's high watermark, as reported in the last Fetch response that this follower received. It is used to
    /// compute the follower's lag. The value is -1 on a leader, and until the current leader's first response.
    pub(super) leader_high_watermark: i64,
    /// When the log was last flushed, or else when this broker began to host it.
    pub(super) last_flush: Time,
    cut: VecDeque<RecordView>,
    /// The counters and the remote segments of a tiered partition, for display.
    pub(super) tiered: Option<Box<TieredView>>,
    pub(super) remote_problems: super::tiered::Problems,
    /// When the last copy to remote storage started.
    pub(super) last_copy: Time,
}

#[derive(Clone, Debug)]
pub enum Role {
    Leader(Leadership),
    /// The replica is not the leader. It fetches from the leader named in the partition's `registration`, if the
    /// partition has one. An elected leader also has this role while it compares its log with the others.
    Follower,
}

/// The change in a replica's role or ISR that results from applying the controller's new state of the partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Transition {
    /// Nothing changed, because the replica already has this partition state or a newer one.
    None,
    /// The ISR or the assignment changed, with the same leader and leader epoch.
    IsrChanged,
    BecameLeader,
    BecameFollower,
}

impl Partition {
    /// Creates this broker's replica of a partition from its `log`. The replica starts as a follower with no leader,
    /// until `apply` is called. `high_watermark` comes from the checkpoint file and may be stale, so it is clamped
    /// between the log's start and end offsets.
    pub(crate) fn new(
        key: PartitionKey,
        name: TopicPartition,
        dir: String,
        log: Log,
        high_watermark: i64,
        settings: Settings,
    ) -> Self {
        bug!(RestartCommitsAll => high_watermark = i64::MAX);
        let high_watermark = high_watermark.clamp(log.local_log_start_offset(), log.log_end_offset());
        // With epoch -1, any registration from the controller is newer.
        let registration = PartitionRegistration {
            replicas: Vec::new(),
            directories: Vec::new(),
            isr: Vec::new(),
            elr: Vec::new(),
            last_known_elr: Vec::new(),
            removing_replicas: Vec::new(),
            adding_replicas: Vec::new(),
            leader: -1,
            leader_recovery_state: 0,
            leader_epoch: -1,
            partition_epoch: -1,
        };
        Self {
            key,
            name,
            log,
            registration,
            role: Role::Follower,
            settings,
            offline: None,
            dir,
            high_watermark,
            has_lost_committed: false,
            set_aside: None,
            is_repairable: false,
            doubt: None,
            comparison: None,
            awaits_refill: false,
            unclean_epochs: Vec::new(),
            leader_high_watermark: -1,
            last_flush: Time::ZERO,
            cut: VecDeque::new(),
            tiered: None,
            remote_problems: Default::default(),
            last_copy: Time::ZERO,
        }
    }

    pub fn high_watermark(&self) -> i64 {
        self.high_watermark
    }

    /// The number of committed records that this follower lacks (`ReplicaFetcherThread`, `FetcherLagMetrics`).
    pub(super) fn lag(&self) -> i64 {
        self.leader_high_watermark.saturating_sub(self.log.log_end_offset()).max(0)
    }

    /// The offset below which all transactions are complete. `read_committed` consumers read up to it.
    pub fn last_stable_offset(&self) -> i64 {
        self.log.last_stable_offset(self.high_watermark)
    }

    pub fn leader_epoch(&self) -> i32 {
        self.registration.leader_epoch
    }

    pub fn leadership(&self) -> Option<&Leadership> {
        match &self.role {
            Role::Leader(leadership) => Some(leadership),
            Role::Follower => None,
        }
    }

    pub(crate) fn leadership_mut(&mut self) -> Option<&mut Leadership> {
        match &mut self.role {
            Role::Leader(leadership) => Some(leadership),
            Role::Follower => None,
        }
    }

    pub(crate) fn effective_min_isr(&self) -> usize {
        self.settings.effective_min_isr(self.registration.replicas.len())
    }

    /// Compares the leader epoch in a request with this replica's (`Partition.checkCurrentLeaderEpoch`). Fails with
    /// FENCED_LEADER_EPOCH if the request's epoch is older, and with UNKNOWN_LEADER_EPOCH if it is newer. The value -1,
    /// sent by clients that do not track epochs, is always accepted.
    pub(crate) fn check_epoch(&self, current_leader_epoch: i32) -> Result<(), ErrorCode> {
        match current_leader_epoch {
            -1 => Ok(()),
            e if e < self.leader_epoch() => Err(ErrorCode::FencedLeaderEpoch),
            e if e > self.leader_epoch() => Err(ErrorCode::UnknownLeaderEpoch),
            _ => Ok(()),
        }
    }

    /// Returns this replica's leader state, for a request that only the leader may serve
    /// (`Partition.localLogWithEpochOrThrow`). Fails if the replica is offline, if the request's `current_leader_epoch`
    /// does not match, or if the replica is not the leader. The checks run in that order, as in Kafka.
    pub(crate) fn check_leader(&self, current_leader_epoch: i32) -> Result<&Leadership, ErrorCode> {
        self.check_local(current_leader_epoch)?;
        self.leadership().ok_or(ErrorCode::NotLeaderOrFollower)
    }

    /// Checks that this replica is online and that the request's `current_leader_epoch` is valid (see `check_epoch`).
    /// The replica need not be the leader, so this suits requests that followers also serve.
    pub(crate) fn check_local(&self, current_leader_epoch: i32) -> Result<(), ErrorCode> {
        if self.offline.is_some() {
            return Err(ErrorCode::KafkaStorageError);
        }
        self.check_epoch(current_leader_epoch)
    }

    /// Applies the partition's new state from the controller, and returns what changed: this replica's role, only the
    /// ISR, or nothing. `local` is this broker's id (`Partition.makeLeader`, `makeFollower`).
    pub(crate) fn apply(
        &mut self,
        ctx: &mut Ctx,
        local: NodeId,
        new: &PartitionRegistration,
    ) -> Result<Transition, DiskError> {
        let old = &self.registration;
        let same_epoch = new.leader_epoch == old.leader_epoch;
        // An AlterPartition response may already have delivered this state, and a newer request may be in flight.
        if new.partition_epoch <= old.partition_epoch && same_epoch {
            return Ok(Transition::None);
        }
        let leads = new.leader == local.0;
        let was_stale = ![&old.isr, &old.elr, &old.last_known_elr].iter().any(|ids| ids.contains(&local));
        self.registration = new.clone();
        if !leads && new.leader().is_some() && new.isr.contains(&local) {
            self.end_doubt(ctx);
        }
        if same_epoch && leads == (self.leadership().is_some() || self.comparison.is_some()) {
            if let Role::Leader(leadership) = &mut self.role {
                leadership.confirm(local, &new.replicas, new.isr.clone());
            }
            return Ok(Transition::IsrChanged);
        }
        self.leader_high_watermark = -1;
        // Once this leader has written at the lost offsets, no replica can restore them.
        let comparison = self.comparison.take();
        if comparison.is_some() && self.leadership().is_some() && !self.log.has_lost_end() {
            self.end_doubt(ctx);
        }
        if !leads {
            self.role = Role::Follower;
            if bug!(TruncateToHighWatermark) {
                self.log.truncate_to(ctx.disk, self.high_watermark)?;
            }
            let partition = &self.name;
            let leader = new.leader;
            let leader_epoch = new.leader_epoch;
            ctx.out.note(|| EventKind::BecameFollower { partition: partition.clone(), leader, leader_epoch });
            return Ok(Transition::BecameFollower);
        }

        let is_comparing = self.begin_comparison(ctx, was_stale);
        if !is_comparing {
            self.lead(ctx, local)?;
        }
        Ok(Transition::BecameLeader)
    }

    /// Begins to serve as the leader of the current leader epoch.
    pub(super) fn lead(&mut self, ctx: &mut Ctx, local: NodeId) -> Result<(), DiskError> {
        let new = &self.registration;
        self.leader_high_watermark = -1;
        let start_offset = self.log.log_end_offset();
        // Record the epoch even if nothing is ever appended in it (KAFKA-7415): followers may query its start offset.
        self.log.assign_epoch(ctx.disk, new.leader_epoch, start_offset)?;
        let before = match std::mem::replace(&mut self.role, Role::Follower) {
            Role::Leader(leadership) => Some(leadership),
            Role::Follower => None,
        };
        let now = ctx.now.mono;
        self.role = Role::Leader(Leadership::begin(before, local, &new.replicas, new.isr.clone(), start_offset, now));
        let partition = &self.name;
        let leader_epoch = new.leader_epoch;
        ctx.out.note(|| EventKind::BecameLeader { partition: partition.clone(), leader_epoch, start_offset });
        Ok(())
    }

    /// Advances a leader's high watermark to the offset that its in-sync replicas have reached. Returns whether it
    /// moved.
    pub(crate) fn advance_as_leader(&mut self, ctx: &mut Ctx, lag_max_ms: u64, active: ActiveEpoch) -> bool {
        let leader_end = self.log.log_end_offset();
        let min_isr = self.effective_min_isr();
        let Role::Leader(leadership) = &self.role else { return false };
        if bug!(UploadBlocksProduce) && self.is_failing(Operation::Copy) {
            return false;
        }
        match leadership.replicated_to(leader_end, min_isr, ctx.now.mono, lag_max_ms, active) {
            Some(offset) => self.raise_high_watermark(ctx, offset.min(self.acknowledgeable_offset()), true),
            None => false,
        }
    }

    /// Advances a follower's high watermark to the leader's, capped at the local log end offset. Returns whether it
    /// moved (`ReplicaFetcherThread.processPartitionData`).
    pub(crate) fn advance_as_follower(&mut self, ctx: &mut Ctx, leader_high_watermark: i64) -> bool {
        bug!(HighWatermarkOfFollower => leader_high_watermark = i64::MAX);
        self.raise_high_watermark(ctx, leader_high_watermark.min(self.log.log_end_offset()), false)
    }

    fn raise_high_watermark(&mut self, ctx: &mut Ctx, to: i64, as_leader: bool) -> bool {
        let from = self.high_watermark;
        let to = to.min(self.log.log_end_offset());
        let advances = to > from;
        bug!(HighWatermarkFalls => advances = to != from);
        if !advances {
            return false;
        }
        self.high_watermark = to;
        self.log.replicated_to(to);
        let partition = &self.name;
        ctx.out.trace(|| EventKind::HighWatermark { partition: partition.clone(), from, to, as_leader });
        true
    }

    /// Records a follower's progress from its fetch request. Returns whether that follower's log end offset changed, or
    /// `None` if this replica is not the leader or the sender is not one of its current followers.
    pub(crate) fn note_follower_fetch(&mut self, ctx: &mut Ctx, fetch: FollowerFetch) -> Option<bool> {
        let leader_end = self.log.log_end_offset();
        let leadership = self.leadership_mut()?;
        let was = leadership.follower(fetch.follower)?.log_end_offset;
        let moved = leadership.update_fetch_state(fetch, leader_end, ctx.now.mono)?;
        if fetch.fetch_offset >= leader_end && was.is_none_or(|was| was < leader_end) {
            let partition = &self.name;
            let FollowerFetch { follower, fetch_offset: end_offset, .. } = fetch;
            ctx.out.trace(|| EventKind::FollowerCaughtUp { partition: partition.clone(), follower, end_offset });
        }
        Some(moved)
    }

    /// Truncates the log to offset `to`, and lowers the high watermark if it is above that. The last removed records
    /// are kept for display. `why` produces the reason for the logged event.
    pub(crate) fn truncate(&mut self, ctx: &mut Ctx, to: i64, why: impl FnOnce() -> String) -> Result<(), DiskError> {
        // A follower's high watermark trails the leader's, so it alone does not show that records are uncommitted. A
        // leader that was elected cleanly has all committed records.
        let is_uncommitted =
            to >= self.high_watermark && self.were_clean(self.log.epochs().epoch_at(to).unwrap_or(-1), i32::MAX);
        bug!(CommittedRecordsDeleted => is_uncommitted = true);
        self.truncate_with(ctx, to, is_uncommitted.then_some(Evidence::Diverged), why)
    }

    /// Whether the leaders `after` one leader epoch and `up_to` another had every committed record when they were elected.
    pub(super) fn were_clean(&self, after: i32, up_to: i32) -> bool {
        self.unclean_epochs.iter().all(|epochs| *epochs.end() <= after || *epochs.start() > up_to)
    }

    /// Like [`Self::truncate`]. Without `evidence`, the records are set aside.
    pub(super) fn truncate_with(
        &mut self,
        ctx: &mut Ctx,
        to: i64,
        evidence: Option<Evidence>,
        why: impl FnOnce() -> String,
    ) -> Result<(), DiskError> {
        let from = self.log.log_end_offset();
        if to >= from {
            // There are no records to remove, but the log may have an entry for an epoch that this replica led and
            // never wrote in. If that entry stayed, the follower would repeat the same request forever.
            return self.log.truncate_to(ctx.disk, to);
        }
        let lost = self.records(ctx.disk, to, from, RecordView::CUT);
        let is_remote = (self.log.log_start_offset()..self.log.local_log_start_offset()).contains(&to);
        let stray = self.log.truncate_with(ctx.disk, to, evidence)?;
        let why = why();
        let cause = || format!("it truncated the offsets {to} to {}, which may be committed, because {why}", from - 1);
        let note =
            || Note { above_high_watermark: to >= self.high_watermark, ..Note::new(Some(self.key.topic_id), cause()) };
        self.set_aside = stray.map(|stray| Box::new((stray, note())));
        if is_remote && evidence.is_none() && ctx.disk.has_safeguards() {
            let change = DirectoryChange::RecordsSetAside { path: "remote storage".into(), why: cause() };
            ctx.out.note(|| super::log_dir::event(0, Some(&self.name), change));
        }

        let to = if is_remote { self.log.log_end_offset() } else { to };
        self.has_lost_committed |= to < self.high_watermark;
        // The log ends before `to` if that is inside a batch, or in a gap that compaction left (`UnifiedLog.truncateTo`).
        self.high_watermark = self.high_watermark.min(to).min(self.log.log_end_offset());
        self.cut.extend(lost);
        while self.cut.len() > RecordView::CUT {
            self.cut.pop_front();
        }
        let partition = &self.name;
        ctx.out.note(|| EventKind::Truncated { partition: partition.clone(), from, to, why });
        Ok(())
    }

    /// Empties the log and restarts it at `offset`. A follower does this when its leader has already deleted the next
    /// records that the follower needs. The closure `why` returns the reason to show in the logged event.
    pub(crate) fn truncate_fully_and_start_at(
        &mut self,
        ctx: &mut Ctx,
        offset: i64,
        why: impl FnOnce() -> String,
    ) -> Result<(), DiskError> {
        let end_offset = self.log.log_end_offset();
        self.log.truncate_fully_and_start_at(ctx.disk, offset)?;
        self.has_lost_committed |= offset < self.high_watermark;
        self.high_watermark = offset;
        let partition = &self.name;
        ctx.out.note(|| EventKind::LogRestarted {
            partition: partition.clone(),
            end_offset,
            start_offset: offset,
            why: why(),
        });
        Ok(())
    }

    /// Empties the log, and continues it from the end of a remote segment, whose `state` is given.
    pub(super) fn restart_from_remote(
        &mut self,
        ctx: &mut Ctx,
        state: RemoteState,
        log_start: i64,
    ) -> Result<(), DiskError> {
        self.log.restart_from_remote(ctx.disk, state, log_start)?;
        let log_start_offset = self.log.log_start_offset();
        let local_log_start_offset = self.log.log_end_offset();
        self.has_lost_committed |= local_log_start_offset < self.high_watermark;
        self.high_watermark = local_log_start_offset;
        ctx.out.note(|| TieredChange::Rebuilt { log_start_offset, local_log_start_offset }.of(&self.name));
        self.remote_succeeded(Operation::Rebuild);
        Ok(())
    }

    /// Raises the high watermark to at least the log start offset. Called after records were deleted from the start of
    /// the log.
    pub(crate) fn log_start_moved(&mut self) {
        self.high_watermark = self.high_watermark.max(self.log.log_start_offset());
    }

    /// Lowers the high watermark to at most the log end offset.
    pub(super) fn log_end_moved(&mut self) {
        self.high_watermark = self.high_watermark.min(self.log.log_end_offset());
    }

    /// Asserts the invariants that must hold after every change. The simulator's checkers would detect a violation
    /// later, but these assertions identify the step that caused it.
    pub(super) fn assert_invariants(&self) {
        if self.offline.is_some() {
            return;
        }
        let name = &self.name;
        let start = self.log.log_start_offset();
        let end = self.log.log_end_offset();
        let high_watermark = self.high_watermark;
        assert!((start..=end).contains(&high_watermark), "{name}: {high_watermark} is not within {start}..={end}");
        assert!(self.log.recovery_point() <= end, "{name}: the recovery point is beyond the log end offset");
        if let Some(leadership) = self.leadership() {
            assert_eq!(
                self.log.last_epoch(),
                Some(self.leader_epoch()),
                "{name}: the log's last epoch is not the leader epoch"
            );
            assert!(
                leadership.epoch_start_offset <= end,
                "{name}: the epoch start offset is beyond the log end offset"
            );
        }
    }

    pub(crate) fn view(&self, disk: &dyn lab_storage::disk::Disk, now: Time) -> ReplicaView {
        ReplicaView {
            tail: self.tail(disk),
            segments: self.log.segment_base_offsets().collect(),
            cut: self.cut.iter().cloned().collect(),
            ..self.brief_view(now)
        }
    }

    /// Traces that retention has moved the log start offset, if it is now above `from`.
    pub(super) fn trace_retention(&self, ctx: &mut Ctx, from: i64) {
        let to = self.log.log_start_offset();
        if to > from {
            // A timer caused this, not any earlier event of this input.
            ctx.out.trace_aside(None, || EventKind::RetentionApplied { partition: self.name.clone(), from, to });
        }
    }

    /// Returns a snapshot of the replica's offsets, ISR and follower progress for display. It omits the records, so it
    /// does not read the disk.
    pub(crate) fn brief_view(&self, now: Time) -> ReplicaView {
        let end = self.log.log_end_offset();
        let leadership = self.leadership();
        let followers = leadership.into_iter().flat_map(Leadership::followers).map(|(id, f)| FollowerView {
            id,
            end_offset: f.log_end_offset.unwrap_or(-1),
            in_sync: self.registration.isr.contains(&id),
            lag_ms: f.lag_ms(end, now),
        });
        ReplicaView {
            name: self.name.clone(),
            is_leader: leadership.is_some(),
            leader: self.registration.leader,
            leader_epoch: self.registration.leader_epoch,
            isr: leadership.map_or_else(Vec::new, |l| l.isr.clone()),
            pending_isr: leadership.and_then(|l| l.pending.as_ref()).map(|p: &PendingIsr| p.isr.clone()),
            replication_factor: lab_runtime::view::replication_factor(
                &self.registration.replicas,
                &self.registration.adding_replicas,
            ),
            log_start_offset: self.log.log_start_offset(),
            high_watermark: self.high_watermark,
            last_stable_offset: self.last_stable_offset(),
            log_end_offset: end,
            flushed_offset: Some(self.log.recovery_point()),
            lag: self.lag(),
            size_bytes: self.log.size(),
            cleaned_to: self.log.cleaned_to(),
            compacts: self.log.config().compacted,
            retention_ms: u64::try_from(self.log.config().retention_ms).ok(),
            retention_bytes: u64::try_from(self.log.config().retention_bytes).ok(),
            epochs: self.log.epochs().entries().to_vec(),
            followers: followers.collect(),
            tiered: self.tiered_view(),
            ..ReplicaView::default()
        }
    }

    fn tail(&self, disk: &dyn lab_storage::disk::Disk) -> Vec<RecordView> {
        let end = self.log.log_end_offset();
        if self.log.cleaned_to().is_none() || self.log.size() > TAIL_BYTES {
            return self.records(disk, end.saturating_sub(RecordView::KEPT as i64), end, RecordView::KEPT);
        }
        let batches = self.log.read_batches(disk, self.log.log_start_offset(), TAIL_BYTES as usize);
        let mut records: Vec<RecordView> = batches.iter().flatten().flat_map(RecordView::of).collect();
        records.split_off(records.len().saturating_sub(RecordView::KEPT))
    }

    /// Returns up to `limit` of the newest records in `from..to`, for display. Unreadable records are omitted.
    fn records(&self, disk: &dyn lab_storage::disk::Disk, from: i64, to: i64, limit: usize) -> Vec<RecordView> {
        let from = from.max(to.saturating_sub(limit as i64)).max(self.log.log_start_offset());
        if from >= to {
            return Vec::new();
        }
        let batches = self.log.read_batches(disk, from, 1 << 20).unwrap_or_default();
        let records = batches.iter().flat_map(RecordView::of);
        let mut records: Vec<RecordView> = records.filter(|record| (from..to).contains(&record.offset)).collect();
        RecordView::resolve_transactions(&mut records);
        records
    }

    pub(crate) fn topic_id(&self) -> Uuid {
        self.key.topic_id
    }
}
