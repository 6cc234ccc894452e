//! Replicas whose log cannot be used although its disk works, because a file is damaged or two logs disagree.
//!
//! Kafka takes the whole directory offline, or does not start. This broker reports only that replica as offline
//! (KIP-858), and deletes none of its files.
//!
//! The result of each missing or damaged file at startup:
//!
//! - The whole log directory, or a partition's: The replica starts empty, and copies the leader's log.
//! - A segment: The damaged batches are set aside, and the missing offsets are fetched from another replica.
//! - `partition.metadata`: The replica is offline, and the broker's log gives the remedy. If another broker leads, or
//!   the checkpoints show no flushed records, it is set aside instead.
//! - An index, a producer snapshot or `leader-epoch-checkpoint`: It is rebuilt from the segments. A tiered replica
//!   without its leader epochs is offline.
//! - A checkpoint file of the directory: The logs are validated. Without `log-start-offset-checkpoint`, records that
//!   DeleteRecords has deleted are readable again if their segment still exists.

use lab_common::id::TopicPartition;
use lab_runtime::{machine::Ctx, trace::DirectoryChange};
use lab_storage::{disk::DiskError, log::checkpoint::read_partition_metadata};

use super::{PartitionKey, log_dir::event, manager::ReplicaManager};
use crate::metadata::registration::PartitionRegistration;

impl ReplicaManager {
    /// Reports replica `key` in directory `at` as offline. `why` names the files and the remedy.
    pub(super) fn mark_damaged(
        &mut self,
        ctx: &mut Ctx,
        at: usize,
        (key, name): (PartitionKey, &TopicPartition),
        why: String,
    ) {
        if self.damaged.insert(key) {
            self.unreported.insert(key);
            ctx.out.note(|| event(at, Some(name), DirectoryChange::ReplicaDamaged { why }));
        }
    }

    /// Sets the logs of a damaged replica aside if it can copy its leader's instead. Returns whether it did.
    pub(super) fn replace_damaged(
        &mut self,
        ctx: &mut Ctx,
        (key, name): (PartitionKey, &TopicPartition),
        registration: &PartitionRegistration,
    ) -> bool {
        // The controller counts on the members of the ISR and the ELR to have every committed record (KIP-966).
        // With safeguards, a member of the ELR that has lost its topic ID starts over, and compares its log if it is elected.
        let may_compare = ctx.disk.repairs_logs()
            && self.dirs.iter().all(|dir| read_partition_metadata(ctx.disk, &dir.file(name)).is_none());
        let is_needed =
            registration.isr.contains(&self.local) || (registration.elr.contains(&self.local) && !may_compare);
        if is_needed || registration.leader().is_none_or(|leader| leader == self.local) {
            return false;
        }
        for at in self.online_dirs() {
            self.dirs[at].release(ctx.disk, key, name);
            match self.dirs[at].make_room(ctx, name, key.topic_id, "the log could not be opened") {
                Ok(true) => {
                    self.dirs[at].displaced.insert(name.clone());
                    ctx.out.note(|| event(at, Some(name), DirectoryChange::DamagedSetAside));
                }
                Ok(false) => {}
                Err(DiskError::Damaged(_)) => return false,
                Err(error) => {
                    self.fail_directory(ctx, at, &error);
                    return false;
                }
            }
        }
        self.damaged.remove(&key)
    }
}
