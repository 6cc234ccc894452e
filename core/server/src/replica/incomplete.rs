//! Notices, on a disk with safeguards, that a replica has lost records while its broker was down.
//!
//! That changes no election. The replica fills its holes from the others (`refill.rs`), and fetches a lost end as any
//! follower does. If it is elected before that, it compares the logs first (`comparison.rs`).

use lab_common::id::TopicPartition;
use lab_runtime::{machine::Ctx, trace::DirectoryChange};
use lab_storage::log::Inspection;

use super::{PartitionKey, comparison::Doubt, log_dir::LogDir, manager::ReplicaManager};
use crate::metadata::registration::{LOST_DIRECTORY, PartitionRegistration};

/// The bytes of each log directory whose checksums are verified at startup. It bounds the delay of the start.
pub(super) const VERIFIED_BYTES: u64 = 256 << 20;

impl LogDir {
    /// Returns what the checkpoints expect of the log of partition `name`.
    pub(super) fn inspection(&self, name: &TopicPartition, clean_shutdown: bool) -> Inspection {
        let known_end = self.checkpointed.high_watermark.get(name).max(self.checkpointed.recovery_point.get(name));
        let size = self.checkpointed.size.get(name).filter(|_| clean_shutdown);
        let cleaned_to = self.checkpointed.cleaned.get(name).copied().unwrap_or(0);
        Inspection::new(known_end.copied(), size.and_then(|size| u64::try_from(*size).ok()), cleaned_to)
    }
}

impl ReplicaManager {
    /// Marks the directories that were shut down before the broker last served, such as one from a backup.
    pub(super) fn find_outdated_dirs(&mut self) {
        let latest = self.dirs.iter().filter_map(|dir| dir.clean_epoch).chain(self.replayed.served_epoch).max();
        for dir in &mut self.dirs {
            dir.is_outdated = dir.clean_epoch >= Some(0) && dir.clean_epoch < latest;
        }
    }

    /// Reports what the newly hosted replica `key` has lost. `is_lost` says that its whole log is gone.
    pub(super) fn report_loss(
        &mut self,
        ctx: &mut Ctx,
        key: PartitionKey,
        registration: &PartitionRegistration,
        is_lost: bool,
    ) {
        let at = self.dir_of(key);
        let dir = &mut self.dirs[at];
        let partition = self.partitions.get_mut(&key).expect("it was just hosted");
        let log = &mut partition.log;
        let mut losses = dir.losses.remove(&partition.name).unwrap_or_default();

        // Only the topic's configuration shows that compaction has not left a gap.
        if !log.config().compacted && log.cleaned_to().is_none() {
            let gaps = log.gaps().collect();
            match log.add_holes(ctx.disk, gaps) {
                Ok(holes) => losses.extend(holes.iter().map(Inspection::describe_hole)),
                Err(error) => return self.take_offline(ctx, key, &error),
            }
        }
        // A replica that was offline with its directory has missed nothing that the controller expects of it.
        if dir.is_outdated && registration.directory(self.local) != LOST_DIRECTORY {
            losses.push("the broker has run since this log directory was written".into());
        }

        partition.is_repairable = true;
        partition.awaits_refill = log.holes().next().is_some();
        if is_lost || !losses.is_empty() || log.has_lost_end() {
            partition.doubt = Some(Doubt::Known);
        } else if self.is_starting && !dir.deferred.clean_shutdown {
            partition.doubt = Some(Doubt::Possible);
        }
        partition.log_end_moved();
        self.has_doubts |= partition.doubt.is_some();

        if !losses.is_empty() {
            let change = DirectoryChange::Incomplete { path: dir.real_path(&partition.name), why: summary(&losses) };
            self.note_replica(ctx, key, change);
        }
    }

    /// Sets aside the records of follower `key` whose leader epoch the metadata does not know, because it is older than
    /// the log or the epoch is damaged. No leader could tell where such a log has diverged.
    pub(super) fn drop_unknown_epochs(&mut self, ctx: &mut Ctx, key: PartitionKey) {
        let Some(partition) = self.partitions.get_mut(&key).filter(|it| it.offline.is_none()) else { return };
        let is_unknown = |(epoch, _): &&(i32, i64)| *epoch > partition.leader_epoch();
        let Some(&(epoch, start)) = partition.log.epochs().entries().iter().find(is_unknown) else { return };
        if partition.registration.leader().is_none() || !ctx.disk.has_safeguards() {
            return;
        }

        match partition
            .truncate_with(ctx, start, None, || format!("the metadata does not know the leader epoch {epoch}"))
        {
            Ok(()) => self.truncated(ctx, key),
            Err(error) => self.take_offline(ctx, key, &error),
        }
    }
}

/// Joins the first few `losses`, and counts the rest.
fn summary(losses: &[String]) -> String {
    const SHOWN: usize = 3;
    match losses.split_at_checked(SHOWN) {
        Some((shown, rest @ [_, ..])) => format!("{}; and {} more", shown.join("; "), rest.len()),
        _ => losses.join("; "),
    }
}
