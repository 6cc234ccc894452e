//! Opens a partition's log on a disk with safeguards, and finds out what it has lost.
//!
//! Kafka serves a damaged batch after a clean shutdown, and truncates the log there after a crash. Here it becomes a
//! hole, and costs no other batch and no offset. An interrupted write is no damage, and recovery ends the log there,
//! as in Kafka.

use std::ops::Range;

use super::{
    config::LogConfig,
    epoch_cache::EpochCache,
    excision::Excision,
    files::{self, Listing},
    partition_log::Log,
    recovery::{OpenFrom, Recovery},
};
use crate::{
    disk::{Disk, DiskError, DiskResult},
    disposal::remove_file,
};

/// The checkpointed state of a log, and the damage found while opening it.
#[derive(Clone, Debug, Default)]
pub struct Inspection {
    /// The highest offset that a checkpoint shows the log to have reached.
    known_end: Option<i64>,
    /// The log's size at the last shutdown, if that was clean.
    size: Option<u64>,
    /// The offset before which the log is known to be compacted.
    cleaned_to: i64,
    /// Whether damage fails the attempt to open the log, instead of truncating it.
    pub(super) stops_at_damage: bool,
    /// Whether the disk is too full to take the damage out. A batch with a wrong checksum then stays, as it does in
    /// Kafka after a clean shutdown.
    pub(super) lacks_space: bool,
    /// The leader epochs in the file, before recovery has adjusted them to batches that may be damaged.
    pub(super) listed_epochs: Option<EpochCache>,
    /// See [`Recovery::known_offsets`]. The first attempt removes the files that show them.
    pub(super) known_offsets: Vec<i64>,
    /// The offsets of the damaged batches, whose bytes were set aside.
    pub damaged: Vec<Range<i64>>,
    /// A description of each sign that records are missing.
    pub losses: Vec<String>,
}

impl Inspection {
    /// Takes the checkpoints' highest offset, the log's size after a clean shutdown, and the cleaner's offset.
    pub fn new(known_end: Option<i64>, size: Option<u64>, cleaned_to: i64) -> Self {
        Self { known_end, size, cleaned_to, ..Self::default() }
    }

    /// Returns the last leader epoch that the log had before any damage, or -1.
    pub fn last_epoch(&self) -> i32 {
        self.listed_epochs.as_ref().and_then(EpochCache::last_epoch).unwrap_or(-1)
    }

    /// Like [`Log::open_from`]. It also verifies the log's first `budget` bytes, and reduces that accordingly.
    pub fn open(
        &mut self,
        disk: &mut dyn Disk,
        dir: &str,
        config: LogConfig,
        from: OpenFrom,
        budget: &mut u64,
    ) -> DiskResult<(Log, Recovery)> {
        let mut second_budget = *budget;
        self.stops_at_damage = disk.repairs_logs();
        let (log, recovery) = match self.attempt(disk, dir, config.clone(), from, budget) {
            Err(DiskError::Damaged(why)) if self.stops_at_damage && self.listed_epochs.is_some() => {
                let (stray, reason) = self.excise(disk, dir, why)?;
                let (log, mut recovery) = match self.attempt(disk, dir, config, from, &mut second_budget) {
                    Err(DiskError::Damaged(why)) if self.lacks_space => {
                        return Err(DiskError::Damaged(lack_of_space(&why)));
                    }
                    opened => opened?,
                };

                if stray.is_some() {
                    recovery.set_aside = stray;
                    recovery.reason = Some(reason);
                    recovery.is_corrupt = true;
                }
                (log, recovery)
            }
            opened => opened?,
        };

        let end = log.log_end_offset();
        if let Some(known) = self.known_end.filter(|known| *known > end) {
            self.losses.push(format!("it ends at offset {end}, but its checkpoints show {known}"));
        }
        if recovery.cut_bytes > 0 {
            self.damaged.push(end..end + 1);
        }
        Ok((log, recovery))
    }

    fn attempt(
        &mut self,
        disk: &mut dyn Disk,
        dir: &str,
        config: LogConfig,
        from: OpenFrom,
        budget: &mut u64,
    ) -> DiskResult<(Log, Recovery)> {
        let (mut log, recovery) = Log::open_inspected(disk, dir, config, from, Some(self))?;
        self.check_remote_epochs(&log, &from);
        let found = log.find_damage(disk, budget, self.known_end).inspect_err(|_| log.close_files(disk))?;

        match found.map(|(_, why)| why).or_else(|| self.check_last_batch(disk, &log, &from)) {
            Some(why) if self.stops_at_damage && !self.lacks_space => {
                log.close_files(disk);
                Err(DiskError::Damaged(why))
            }
            _ => Ok((log, recovery)),
        }
    }

    /// Notes if the leader epochs of a tiered log were wrong. Recovery corrects only those of the local segments.
    fn check_remote_epochs(&mut self, log: &Log, from: &OpenFrom) {
        let first = log.local_log_start_offset();
        // Only a flush makes the epochs as new as the batches.
        let is_flushed = first < log.log_end_offset() && (from.clean_shutdown || first < from.recovery_point);
        let listed = self.listed_epochs.as_ref().and_then(|epochs| epochs.epoch_at(first));
        if self.stops_at_damage && is_flushed && log.log_start_offset < first && listed != log.epochs.epoch_at(first) {
            self.losses.push(format!(
                "leader-epoch-checkpoint lacked the epoch of offset {first}, so earlier records in remote storage may be \
                 out of reach until that file is restored"
            ));
        }
    }

    /// Compares the offset and leader epoch of the last batch with the checkpoints. Its checksum covers neither, and no
    /// later batch can contradict them.
    fn check_last_batch(&self, disk: &dyn Disk, log: &Log, from: &OpenFrom) -> Option<String> {
        let has_later_epoch = self.last_epoch() >= 0 && log.last_epoch() > Some(self.last_epoch());
        let has_later_end =
            self.size == Some(log.size()) && self.known_end.is_some_and(|end| end < log.log_end_offset());
        let is_wrong = has_later_end
            || (has_later_epoch && (from.clean_shutdown || !disk.may_have_lost_writes(log.active().file)));
        is_wrong.then(|| "its last batch does not match its checkpoints".into())
    }

    /// Takes the damaged batches out of the closed log. Returns where they were set aside, and the reason.
    fn excise(&mut self, disk: &mut dyn Disk, dir: &str, why: String) -> DiskResult<(Option<String>, String)> {
        let mut epochs = self.listed_epochs.clone().expect("the first attempt has read them");
        let mut excision = Excision::plan(disk, dir, &epochs, self.known_end)?;
        self.damaged.clone_from(&excision.damaged);
        self.damaged.extend(excision.restored.iter().map(|offset| *offset..offset + 1));

        let entries = epochs.entries().to_vec();
        let restored = if entries.is_empty() { remove_file(disk, epochs.path()) } else { epochs.store(disk, entries) };
        match restored.and_then(|()| excision.perform(disk)) {
            Ok(()) => {
                self.stops_at_damage = false;
                self.size = self.size.map(|size| size.saturating_sub(excision.cut_bytes));
                self.losses.extend(excision.damaged.iter().map(describe_damage));
            }
            Err(DiskError::Full) => {
                self.lacks_space = true;
                self.losses.push(lack_of_space(&why));
            }
            Err(error) => return Err(error),
        }

        let reason = match (excision.damaged.first(), excision.restored.first()) {
            (Some(offsets), _) => describe_damage(offsets),
            (None, Some(offset)) => {
                format!("the transaction marker at offset {offset} is damaged, and is written again")
            }
            (None, None) => why,
        };
        Ok((excision.removal.stray, reason))
    }

    /// Returns the offset at which `log` ended at its clean shutdown, if it now ends earlier.
    ///
    /// A clean shutdown leaves its last producer snapshot there. The checkpoints alone would also be ahead of an older
    /// copy of the whole log, whose leader epochs are wrong for the missing offsets.
    pub(super) fn lost_end(&self, log: &Log, listing: &Listing, from: &OpenFrom) -> Option<i64> {
        let end = log.log_end_offset();
        let is_short = from.clean_shutdown && self.known_end > Some(end);
        listing.last_snapshot.filter(|offset| is_short && *offset > end)
    }

    /// Declares those gaps of `log` to be holes that compaction does not explain. Its records end at `lost_from`.
    pub(super) fn find_holes(&mut self, disk: &mut dyn Disk, log: &mut Log, lost_from: i64) -> DiskResult<()> {
        let has_shrunk = self.has_shrunk(log);
        let was_filled = |gap: &Range<i64>| self.known_offsets.iter().any(|it| gap.contains(it));
        // After a crash, the log's size is unknown, and a compaction may have been in progress.
        let is_lost = |gap: &Range<i64>| match self.size {
            _ if gap.end > lost_from => true,
            Some(_) if has_shrunk => was_filled(gap) || gap.end > self.cleaned_to,
            // An older copy of a compacted segment can have any size. With the same size, its index may be the older
            // file instead, but the cleaner never removes the last batch of its range (`Cleaner.cleanInto`).
            Some(size) => was_filled(gap) && (size < log.size() || gap.end == self.cleaned_to),
            None => was_filled(gap),
        };
        let mut gaps: Vec<_> = log.gaps().filter(is_lost).collect();
        // Filling the gaps that compaction has left can bring deleted keys back, so that is the last resort.
        if gaps.is_empty() && has_shrunk && self.known_end <= Some(log.log_end_offset()) {
            gaps.extend(log.gaps());
        }
        self.losses.extend(log.add_holes(disk, gaps)?.iter().map(Self::describe_hole));

        // The first local segments of a tiered log leave no gap, and may not have been copied yet.
        let remote = log.log_start_offset..log.local_log_start_offset();
        if has_shrunk && !remote.is_empty() {
            log.holes.insert(0, remote);
            self.losses.push("its local segments have shrunk".into());
        }
        Ok(())
    }

    pub(super) fn has_shrunk(&self, log: &Log) -> bool {
        self.size.is_some_and(|size| size > log.size())
    }

    /// Returns the end of the first gap of `log` that is a hole unless a compaction was in progress.
    pub fn suspect_gap_end(&self, log: &Log) -> Option<i64> {
        log.gaps().map(|gap| gap.end).find(|end| *end > self.cleaned_to)
    }

    /// Returns the text for [`Self::losses`].
    pub fn describe_hole(hole: &Range<i64>) -> String {
        format!("no segment has the offsets {} to {}", hole.start, hole.end - 1)
    }
}

fn describe_damage(offsets: &Range<i64>) -> String {
    match offsets.end - 1 {
        last if last == offsets.start => format!("the batch at offset {last} is damaged"),
        last => format!("the batches at the offsets {} to {last} are damaged", offsets.start),
    }
}

fn lack_of_space(damage: &str) -> String {
    format!("{damage}, and only a start with more free space can repair that")
}

/// Whether a power loss can have shortened the unflushed segments of the log in `dir`, whose last one is at `last_base`.
/// If that one was written after the latest power loss, an earlier start has already recovered from it.
pub(super) fn may_have_lost_power(disk: &mut dyn Disk, dir: &str, last_base: i64) -> DiskResult<bool> {
    let file = disk.open(&files::path(dir, last_base, files::LOG))?;
    let is_possible = disk.may_have_lost_writes(file);
    disk.close(file);
    Ok(is_possible)
}
