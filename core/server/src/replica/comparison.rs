//! A leader that may have lost records compares its log with the other replicas' before it serves.
//!
//! The controller elects exactly as in Kafka, which can choose a replica that has less than another: the last known leader
//! after a power loss, or any replica with damaged files (KIP-966). The others then truncate their logs. With safeguards,
//! that leader first waits for their Fetch requests, which show where each log ends, and fetches what continues its own.
//! It never truncates its log for that, so it never serves less than it would in Kafka.
//!
//! The wait is short, because a broker may stay down. The leader also fetches from a replica that returns later, unless
//! new records have taken the offsets by then.

use lab_common::{bug, id::NodeId, sorted::SortedMap};
use lab_runtime::{
    machine::{Ctx, Time},
    trace::DirectoryChange,
};

use super::{
    PartitionKey,
    fetch::PlannedPartition,
    manager::ReplicaManager,
    partition::{Partition, Role},
};
use crate::metadata::{image::MetadataImage, registration::LOST_DIRECTORY};

/// How long a leader waits for the other replicas, or for more records from one. Brokers that start together need up to
/// a second each to register and to retry a fetch.
const WAIT_MS: u64 = 4000;
/// The wait of a leader that has lost all its records, and so keeps no consumer waiting.
const EMPTY_WAIT_MS: u64 = 30_000;

/// Why a replica's log may lack records. It holds from the start until the replica has caught up or compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Doubt {
    /// The shutdown was unclean.
    Possible,
    /// The log's files or checkpoints show a loss.
    Known,
}

/// The leader epoch of a log's last record, and its log end offset. The greater of two is the more recent log (KIP-966).
type LogEnd = (i32, i64);

#[derive(Clone, Debug)]
pub(super) struct Comparison {
    /// The replicas that have fetched in this leader epoch, each with its end until that has been dealt with.
    heard: SortedMap<NodeId, Option<LogEnd>>,
    /// The replica whose further records are being fetched, and the first of their offsets.
    pub source: Option<(NodeId, i64)>,
    deadline: Time,
    /// Whether a late replica still counts. An unclean election of a stale replica has given up the records of the others.
    may_reopen: bool,
    /// The log's size and end offset at the last poll. A change is progress, and extends the deadline.
    progress: (u64, i64),
}

impl Partition {
    /// Returns the replica from which this one fetches at its log end offset.
    pub(super) fn source(&self) -> Option<NodeId> {
        match &self.comparison {
            Some(comparison) => comparison.source.map(|(id, _)| id),
            // A member of the ISR must have every committed record that its leader has.
            None => self.registration.leader().filter(|_| self.leadership().is_none() && !self.awaits_refill),
        }
    }

    /// Whether `replica_id` is this follower's leader, which may read its log in a comparison.
    pub(crate) fn serves_leader(&self, replica_id: i32) -> bool {
        self.is_repairable && self.registration.leader() == Some(NodeId(replica_id)) && self.leadership().is_none()
    }

    /// Whether replica `id` has records that this leader will fetch, and so must not truncate them.
    pub(super) fn will_fetch_from(&self, id: NodeId) -> bool {
        let end = self.comparison.as_ref().and_then(|it| *it.heard.get(&id)?);
        // The coordinators load a partition only when it begins to serve, so holes at its end are filled before that.
        let records_end = self.log.start_of_holes_before(self.log.log_end_offset());
        let may_fill = |(_, offset): LogEnd| records_end < offset.min(self.log.log_end_offset());
        end.is_some_and(|end| self.is_continued_by(end) || may_fill(end))
    }

    /// Whether a log with this `end` may continue this one. The fetch from it shows whether they have diverged.
    fn is_continued_by(&self, (epoch, offset): LogEnd) -> bool {
        let end = self.log.log_end_offset();
        let own_epoch = self.log.epochs().epoch_at(end - 1).unwrap_or(-1);
        let is_unwritten = self.leadership().is_none_or(|it| it.epoch_start_offset == end);
        is_unwritten && offset > end && (own_epoch..self.leader_epoch()).contains(&epoch)
    }

    /// Begins a comparison if this replica, which has just been elected, needs one. Returns whether it did.
    /// `was_stale` says that it was neither in the ISR or the ELR, nor the last known leader.
    pub(super) fn begin_comparison(&mut self, ctx: &mut Ctx, was_stale: bool) -> bool {
        let Some(doubt) = self.doubt else { return false };
        // It has caught up with the other members of its ISR, or they with it.
        if self.registration.isr.len() > 1
            || self.leadership().is_some()
            || self.registration.replicas.len() == 1
            || bug!(ShortLogTrusted)
        {
            self.end_doubt(ctx);
            return false;
        }

        let is_emptied = doubt == Doubt::Known && self.log.log_end_offset() == self.log.log_start_offset();
        let deadline = ctx.now.mono.plus_ms(if is_emptied { EMPTY_WAIT_MS } else { WAIT_MS });
        let may_reopen = doubt == Doubt::Known || !was_stale;
        self.log.set_lost_end(ctx.disk, doubt == Doubt::Known);
        self.comparison = Some(Box::new(Comparison {
            heard: SortedMap::new(),
            source: None,
            deadline,
            may_reopen,
            progress: (0, -1),
        }));
        true
    }

    /// Notes that this replica has all that the others can give it.
    pub(super) fn end_doubt(&mut self, ctx: &mut Ctx) {
        self.doubt = None;
        self.comparison = None;
        self.log.set_lost_end(ctx.disk, false);
    }

    /// Whether replica `id` has fetched during this leader's comparison.
    pub(super) fn has_heard(&self, id: NodeId) -> bool {
        self.comparison.as_ref().is_some_and(|it| it.heard.contains_key(&id))
    }

    fn unheard(&self) -> Vec<NodeId> {
        let registration = &self.registration;
        let others = registration.replicas.iter().copied().filter(|id| id.0 != registration.leader);
        others.filter(|id| !self.has_heard(*id) && registration.directory(*id) != LOST_DIRECTORY).collect()
    }
}

impl ReplicaManager {
    /// Whether a comparison or a refill is in progress.
    pub(crate) fn is_repairing(&self) -> bool {
        !self.comparing.is_empty() || !self.refills.is_empty()
    }

    /// Notes where the log of `follower` ends, if this broker compares the partition that it has fetched.
    pub(super) fn hear(&mut self, follower: NodeId, fetched: &PlannedPartition) {
        let Some(partition) = fetched.key.ok().and_then(|key| self.partitions.get_mut(&key)) else { return };
        let is_current = fetched.current_leader_epoch == partition.leader_epoch()
            && partition.registration.replicas.contains(&follower);
        if let Some(comparison) =
            partition.comparison.as_mut().filter(|it| is_current && !it.heard.contains_key(&follower))
        {
            comparison.heard.insert(follower, Some((fetched.last_fetched_epoch, fetched.fetch_offset)));
            let key = partition.key;
            self.comparing.insert(key);
            self.begin_refill(key);
        }
    }

    /// Advances every comparison. Returns whether a replica has begun or ceased to serve as the leader.
    pub(crate) fn advance_comparisons(&mut self, ctx: &mut Ctx, image: &MetadataImage) -> bool {
        let mut has_changed = false;
        for key in std::mem::take(&mut self.comparing) {
            let Some(partition) =
                self.partitions.get(&key).filter(|it| it.comparison.is_some() && it.offline.is_none())
            else {
                continue;
            };
            let was_serving = partition.leadership().is_some();
            if was_serving {
                self.reopen_comparison(ctx, key);
            } else {
                self.advance_comparison(ctx, image, key);
            }
            has_changed |= self.partitions[&key].leadership().is_some() != was_serving;
        }
        has_changed
    }

    fn advance_comparison(&mut self, ctx: &mut Ctx, image: &MetadataImage, key: PartitionKey) {
        let now = ctx.now.mono;
        let partition = self.partitions.get_mut(&key).expect("its caller found it");
        let end = partition.log.log_end_offset();
        let is_waiting = !partition.unheard().is_empty() || self.refills.contains_key(&key);
        let comparison = partition.comparison.as_mut().expect("its caller checked");
        if comparison.progress != (partition.log.size(), end) {
            comparison.progress = (partition.log.size(), end);
            comparison.deadline = comparison.deadline.max(now.plus_ms(WAIT_MS));
        }
        let is_overdue = now >= comparison.deadline;
        self.comparing.insert(key);

        if let Some((source, _)) = comparison.source {
            if is_overdue || comparison.heard[&source].is_none_or(|(_, target)| end >= target) {
                self.leave_source(ctx, key);
            }
            return;
        }

        // The most recent log goes first, so that the uncommitted end of an older one cannot take its place.
        let ends: Vec<_> = comparison.heard.iter().filter_map(|(id, end)| Some(((*end)?, *id))).collect();
        let best = ends.into_iter().filter(|(end, _)| partition.is_continued_by(*end)).max();
        let comparison = partition.comparison.as_mut().expect("it is still there");
        if best.is_some() {
            comparison.deadline = comparison.deadline.min(now.plus_ms(WAIT_MS));
        }
        match best {
            _ if is_waiting && !is_overdue => {}
            Some((_, source)) => {
                comparison.source = Some((source, end));
                comparison.deadline = now.plus_ms(WAIT_MS);
                match partition.log.forget_epochs_without_records(ctx.disk) {
                    Ok(()) => self.follow(key),
                    Err(error) => self.take_offline(ctx, key, &error),
                }
            }
            None => self.serve(ctx, image, key),
        }
    }

    /// Stops fetching from the source of partition `key`, which has nothing more, has diverged or does not respond.
    pub(super) fn leave_source(&mut self, ctx: &mut Ctx, key: PartitionKey) {
        self.unfollow(key);
        let partition = self.partitions.get_mut(&key).expect("its caller found it");
        let Some(comparison) = &mut partition.comparison else { return };
        let Some((source, first)) = comparison.source.take() else { return };
        comparison.heard.insert(source, None);
        comparison.deadline = ctx.now.mono;

        let restored = first.max(partition.log.log_start_offset())..partition.log.log_end_offset();
        self.note_restored(ctx, key, source, restored);
    }

    fn serve(&mut self, ctx: &mut Ctx, image: &MetadataImage, key: PartitionKey) {
        self.comparing.remove(&key);
        let partition = self.partitions.get_mut(&key).expect("its caller found it");
        let absent = partition.unheard();
        let stays_open = !absent.is_empty() && partition.comparison.as_ref().is_some_and(|it| it.may_reopen);
        let has_lost = partition.doubt == Some(Doubt::Known);
        if let Some(comparison) = &mut partition.comparison {
            // A replica that could not fill a hole must not be kept waiting.
            comparison.heard.values_mut().for_each(|end| *end = None);
        }
        if stays_open {
            partition.log.set_lost_end(ctx.disk, has_lost);
        } else {
            partition.end_doubt(ctx);
        }

        match partition.lead(ctx, self.local) {
            Ok(()) => self.advance_high_watermark(ctx, image, key),
            Err(error) => self.take_offline(ctx, key, &error),
        }
        if stays_open && has_lost {
            self.note_replica(ctx, key, DirectoryChange::NotCompared { absent });
        }
        self.touch(ctx, key);
    }

    /// Makes the serving leader of partition `key` wait again, if a late replica has records that it has lost.
    fn reopen_comparison(&mut self, ctx: &mut Ctx, key: PartitionKey) {
        let partition = self.partitions.get_mut(&key).expect("its caller found it");
        if !partition.registration.replicas.iter().any(|id| partition.will_fetch_from(*id)) {
            if partition.unheard().is_empty() {
                partition.end_doubt(ctx);
            }
            return;
        }

        self.comparing.insert(key);
        // The high watermark must keep waiting for a follower that the controller may have added to the ISR.
        if partition.leadership().is_some_and(|leadership| leadership.pending.is_none()) {
            partition.role = Role::Follower;
            if self.refills.contains_key(&key)
                && let Some(comparison) = &mut partition.comparison
            {
                comparison.deadline = ctx.now.mono.plus_ms(WAIT_MS);
            }
            self.touch(ctx, key);
        }
    }
}
