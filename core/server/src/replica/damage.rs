//! Replicas whose log cannot be used although its disk works, because a file is damaged or two logs disagree.
//!
//! Kafka takes the whole directory offline, or does not start. This broker reports only that replica as offline
//! (KIP-858), and deletes none of its files.

use lab_common::id::TopicPartition;
use lab_runtime::{seam::Ctx, trace::DirectoryChange};
use lab_storage::disk::DiskError;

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
        let is_needed = registration.isr.contains(&self.local) || registration.elr.contains(&self.local);
        if is_needed || registration.leader().is_none_or(|leader| leader == self.local) {
            return false;
        }
        for at in self.online_dirs() {
            self.dirs[at].release(ctx.disk, key, name);
            match self.dirs[at].make_room(ctx, name, key.topic_id) {
                Ok(true) => _ = ctx.out.note(|| event(at, Some(name), DirectoryChange::DamagedSetAside)),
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
