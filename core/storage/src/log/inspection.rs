//! Opens a partition's log on a disk with safeguards, and finds out what it has lost.
//!
//! Kafka serves a damaged batch after a clean shutdown, and truncates the log there after a crash. Here it becomes a
//! hole, and costs no other batch. An interrupted write is no damage, and recovery ends the log there, as in Kafka.

use std::ops::Range;

use super::{
    config::LogConfig,
    epoch_cache::EpochCache,
    excision::Excision,
    files,
    partition_log::Log,
    recovery::{OpenFrom, Recovery},
};
use crate::{
    disk::{Disk, DiskError, DiskResult},
    disposal::remove_file,
};

/// What the checkpoints expect of a log, and what opening it has found.
#[derive(Clone, Debug, Default)]
pub struct Inspection {
    /// The highest offset that a checkpoint shows the log to have reached.
    known_end: Option<i64>,
    /// The log's size at the last shutdown, if that was clean.
    size: Option<u64>,
    /// Whether damage fails the attempt to open the log, instead of truncating it.
    pub(super) stops_at_damage: bool,
    /// Whether the disk is too full to take the damage out. A batch that recovery does not read then stays, as in Kafka.
    lacks_space: bool,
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
    pub fn new(known_end: Option<i64>, size: Option<u64>) -> Self {
        Self { known_end, size, ..Self::default() }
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
                let stray = self.excise(disk, dir, &why)?;
                let (log, mut recovery) = match self.attempt(disk, dir, config, from, &mut second_budget) {
                    Err(DiskError::Damaged(why)) if self.lacks_space => {
                        return Err(DiskError::Damaged(lack_of_space(&why)));
                    }
                    opened => opened?,
                };

                if stray.is_some() {
                    recovery.set_aside = stray;
                    recovery.reason = Some(why);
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
        let found = log.find_damage(disk, budget, self.known_end).inspect_err(|_| log.close_files(disk))?;

        match found.map(|(_, why)| why).or_else(|| self.check_last_batch(disk, &log, &from)) {
            Some(why) if self.stops_at_damage && !self.lacks_space => {
                log.close_files(disk);
                Err(DiskError::Damaged(why))
            }
            _ => Ok((log, recovery)),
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

    /// Takes the damaged batches out of the closed log. Returns where they were set aside.
    fn excise(&mut self, disk: &mut dyn Disk, dir: &str, why: &str) -> DiskResult<Option<String>> {
        let mut epochs = self.listed_epochs.clone().expect("the first attempt has read them");
        let mut excision = Excision::plan(disk, dir, &epochs, self.known_end)?;
        self.damaged.clone_from(&excision.damaged);

        let entries = epochs.entries().to_vec();
        let restored = if entries.is_empty() { remove_file(disk, epochs.path()) } else { epochs.store(disk, entries) };
        match restored.and_then(|()| excision.perform(disk)) {
            Ok(()) => {
                self.stops_at_damage = false;
                self.size = self.size.map(|size| size.saturating_sub(excision.cut_bytes));
                self.losses
                    .extend(self.damaged.iter().map(|it| format!("the batch at offset {} is damaged", it.start)));
            }
            Err(DiskError::Full) => {
                self.lacks_space = true;
                self.losses.push(lack_of_space(why));
            }
            Err(error) => return Err(error),
        }
        Ok(excision.removal.stray)
    }

    /// Declares those gaps of `log` to be holes that compaction does not explain.
    pub(super) fn find_holes(&mut self, disk: &mut dyn Disk, log: &mut Log) -> DiskResult<()> {
        let has_shrunk = self.size.is_some_and(|size| size > log.size());
        // After a crash, the log's size is unknown.
        let was_filled = |gap: &Range<i64>| self.size.is_none() && self.known_offsets.iter().any(|it| gap.contains(it));
        let gaps = log.gaps().filter(|gap| has_shrunk || was_filled(gap)).collect();
        self.losses.extend(log.add_holes(disk, gaps)?.iter().map(Self::describe_hole));

        // The first local segments of a tiered log leave no gap, and may not have been copied yet.
        let remote = log.log_start_offset..log.local_log_start_offset();
        if has_shrunk && !remote.is_empty() {
            log.holes.insert(0, remote);
            self.losses.push("its local segments have shrunk".into());
        }
        Ok(())
    }

    pub fn describe_hole(hole: &Range<i64>) -> String {
        format!("no segment has the offsets {} to {}", hole.start, hole.end - 1)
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
