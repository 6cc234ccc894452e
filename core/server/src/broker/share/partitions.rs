//! Loads, stores and drops the share-partitions that this broker leads (`SharePartitionManager`).

use lab_common::sorted::SortedSet;
use lab_protocol::wire::{error::ErrorCode, share_state_records::ShareSnapshotValue};
use lab_runtime::{machine::Ctx, trace::GroupEvent};

use super::{Purpose, Shares, slots::Slot};
use crate::{
    broker::Broker,
    replica::PartitionKey,
    share::{
        ShareError, ShareKey,
        partition::SharePartition,
        settings::{OffsetReset, ShareSettings},
        state::{StateOperation, StateResult},
    },
};

impl Shares {
    pub(super) fn loaded(&self, group: &str, key: PartitionKey) -> Option<&SharePartition> {
        self.partitions.get(group, key)?.loaded.as_ref()
    }

    pub(super) fn loaded_mut(&mut self, group: &str, key: PartitionKey) -> Option<&mut SharePartition> {
        self.partitions.get_mut(group, key)?.loaded.as_mut()
    }

    /// Drops a share-partition, and fails the requests that are waiting for it.
    fn fail(&mut self, group: &str, key: PartitionKey, error: &ShareError) {
        let slot = self.partitions.remove(group, key);
        for conn in slot.and_then(|slot| slot.loaded).into_iter().flat_map(SharePartition::into_waiters) {
            self.acknowledged(conn, key, Err(error.clone()));
        }
        self.pending.fail_fetches(group, key, error);
    }
}

impl Broker {
    /// Adds a share-partition, and starts to read its state.
    pub(super) fn load_share_partition(&mut self, ctx: &Ctx, group: &str, key: PartitionKey, leader_epoch: i32) {
        let read = vec![(key, StateOperation::Read { leader_epoch })];
        let job = self.shares.persister.submit(ctx, Purpose::Leader, group.to_owned(), read);
        self.shares.partitions.insert(group, key, leader_epoch, job);
        self.replicas.watch(key);
    }

    /// Handles the result of a share-partition's read or write.
    pub(super) fn share_state_returned(
        &mut self,
        ctx: &mut Ctx,
        group: &str,
        key: PartitionKey,
        job: u64,
        result: StateResult,
    ) {
        let slot = self.shares.partitions.get_mut(group, key);
        let Some(slot) = slot.filter(|slot| slot.job == job) else { return };
        let result = result.map_err(for_client);
        let leader_epoch = slot.leader_epoch;
        let Some(partition) = &mut slot.loaded else {
            match result.and_then(|stored| self.restore(ctx, group, key, leader_epoch, stored)) {
                Ok(loaded) => {
                    self.shares.partitions.get_mut(group, key).expect("it was just found").loaded = Some(loaded);
                }
                Err(error) => self.shares.fail(group, key, &error),
            }
            return;
        };
        for conn in partition.finish_write(ctx, result.is_ok()) {
            self.shares.acknowledged(conn, key, result.as_ref().map(|_| ()).map_err(Clone::clone));
        }
        // The state has a newer owner, or was reset or deleted. The next fetch reads it again.
        if let Some(error) = result.err().filter(|error| error.code != ErrorCode::CoordinatorNotAvailable) {
            self.shares.fail(group, key, &error);
        }
    }

    /// Builds a share-partition from its stored state, choosing the start offset if there is none.
    fn restore(
        &mut self,
        ctx: &mut Ctx,
        group: &str,
        key: PartitionKey,
        leader_epoch: i32,
        mut stored: ShareSnapshotValue,
    ) -> Result<SharePartition, ShareError> {
        let partition = self.replicas.find(&self.image, key)?;
        let epoch_start_offset = partition.check_leader(leader_epoch)?.epoch_start_offset;
        if stored.start_offset < 0 {
            // A new leader's high watermark can be behind what its predecessor had exposed (KIP-207).
            let latest = Some(partition.high_watermark())
                .filter(|latest| *latest >= epoch_start_offset)
                .ok_or(ErrorCode::OffsetNotAvailable);
            stored.start_offset = match ShareSettings::of(&self.image, &self.config, group).reset {
                OffsetReset::Latest => latest?,
                OffsetReset::Earliest => partition.log.log_start_offset(),
                OffsetReset::ByDuration { ms } => {
                    // While remote storage is searched, the client retries.
                    let found =
                        self.replicas.offset_for_timestamp(ctx, key, ctx.now.wall_ms.saturating_sub(ms).max(0))?;
                    found.ok_or(ErrorCode::OffsetNotAvailable)?.map_or(latest, |found| Ok(found.offset))?
                }
            };
        }
        let partition = self.replicas.find(&self.image, key)?;
        let loaded = SharePartition::new(group, partition.name.clone(), leader_epoch, &stored);
        let start_offset = loaded.start_offset();
        ctx.out.trace(|| {
            GroupEvent::ShareLoaded { group: group.to_owned(), partition: partition.name.clone(), start_offset }.into()
        });
        Ok(loaded)
    }

    /// Drops the share-partitions whose leader epoch has ended, because another leader may have changed their state.
    pub(super) fn drop_deposed_share_partitions(&mut self) {
        for ShareKey { group, partition } in self.shares.partitions.take_unchecked(&mut self.replicas) {
            let slot = self.shares.partitions.get(&group, partition).expect("it was just listed");
            let replica = self.replicas.find(&self.image, partition);
            if replica.and_then(|it| it.check_leader(slot.leader_epoch)).is_err() {
                self.shares.fail(&group, partition, &ErrorCode::NotLeaderOrFollower.into());
            }
        }
    }

    pub(super) fn expire_share_locks(&mut self, ctx: &mut Ctx) {
        let now = ctx.now.mono;
        self.shares.partitions.activate_due(now);
        if !self.shares.partitions.has_active() {
            return;
        }
        let active: Vec<ShareKey> = self.shares.partitions.active().cloned().collect();
        for ShareKey { group, partition } in active {
            let Some(share) = self.shares.loaded_mut(&group, partition) else { continue };
            if share.next_expiry().is_some_and(|at| at <= now) {
                ctx.out.because(None);
                share.expire_locks(ctx, &ShareSettings::of(&self.image, &self.config, &group));
            }
        }
    }

    /// Releases the records of closed sessions, starts the writes that are due, and drops what no session uses.
    pub(super) fn drive_share_partitions(&mut self, ctx: &mut Ctx) {
        if self.shares.closed.is_empty() && !self.shares.partitions.has_active() {
            return;
        }
        let mut groups = SortedSet::new();
        for (group, member) in std::mem::take(&mut self.shares.closed) {
            self.release_share_member(ctx, &group, &member);
            groups.insert(group);
        }

        let Shares { partitions, sessions, persister, .. } = &mut self.shares;
        partitions.visit_active(|share, slot| {
            if let Some(write) = slot.loaded.as_mut().and_then(SharePartition::start_write) {
                slot.job = persister.submit(ctx, Purpose::Leader, share.group.clone(), vec![(share.partition, write)]);
            }
        });

        // An empty group's offsets can be reset, so its state must be read again when a member returns.
        let is_writing =
            |slot: &Slot| slot.dead_letters.is_some() || slot.loaded.as_ref().is_some_and(SharePartition::is_writing);
        groups.extend(partitions.active().map(|share| share.group.clone()));
        for group in groups {
            if !sessions.has_group(&group) && !partitions.of_group(&group).any(|(_, slot)| is_writing(slot)) {
                partitions.remove_group(&group);
            }
        }
    }

    fn release_share_member(&mut self, ctx: &mut Ctx, group: &str, member: &str) {
        let settings = ShareSettings::of(&self.image, &self.config, group);
        let slots = self.shares.partitions.of_group(group);
        let in_use = slots.filter(|(_, slot)| slot.loaded.as_ref().is_some_and(SharePartition::has_records_in_flight));
        let keys: Vec<PartitionKey> = in_use.map(|(key, _)| *key).collect();
        for key in keys {
            self.shares.loaded_mut(group, key).expect("it was just listed").release_member(ctx, member, &settings);
        }
    }
}

/// Converts an error from the share coordinator into one that a share consumer expects
/// (`SharePartition.fetchPersisterError`).
fn for_client(error: ShareError) -> ShareError {
    let code = match error.code {
        ErrorCode::NotCoordinator | ErrorCode::CoordinatorNotAvailable | ErrorCode::CoordinatorLoadInProgress => {
            ErrorCode::CoordinatorNotAvailable
        }
        ErrorCode::FencedLeaderEpoch | ErrorCode::FencedStateEpoch => ErrorCode::NotLeaderOrFollower,
        ErrorCode::GroupIdNotFound | ErrorCode::UnknownTopicOrPartition => error.code,
        // Kafka does not reveal the message of an unexpected error (`ApiError.fromThrowable`).
        _ => return ErrorCode::UnknownServerError.into(),
    };
    ShareError { code, ..error }
}
