//! Compaction: of each key the newest value stays, and what is older goes. Offsets and order stay as they were
//! (`LogCleaner`, `Cleaner`).
//!
//! One cleaning goes through the dirty part of a log to learn where the newest record of each key lies, and then copies all
//! segments up to there, several small ones into one, without what is older. It takes as many steps as there are megabytes,
//! between which everybody else gets a turn: a [`Step`] says what has to be done before the next.

// What the log is asked first.
mod cleanable;

// What a cleaning knows and does.
mod offset_map;
mod transactions;
pub mod work;

// What becomes of the segments.
mod copy;
pub(super) mod swap;

#[cfg(test)]
mod drawn;
#[cfg(test)]
pub(super) mod tests;

use std::{collections::VecDeque, sync::Arc};

pub use self::{
    cleanable::Cleanable,
    offset_map::{KeyHash, OffsetMap},
};
use self::{
    copy::Copying,
    swap::Source,
    transactions::CleanedTransactions,
    work::{Filter, Filtered, Keys, Work, Worked},
};
use super::{
    partition_log::Log,
    scan::{LONG, Scan},
};
use crate::disk::{Disk, DiskError, DiskResult, SyncTarget};
use lab_common::bug;
use lab_protocol::wire::batch::Batch;

/// Bytes that are worked on in one step, or one batch.
const STEP_BYTES: usize = 1 << 20;

/// What a cleaning needs before it can go on.
#[derive(Clone, Debug, PartialEq)]
pub enum Step {
    /// Its result is for [`Cleaning::worked`].
    Work(Work),
    /// All of it has to be durable before the old segments may go: then [`Cleaning::synced`].
    Sync(Vec<SyncTarget>),
    Done,
    /// The log is no longer the one that was looked at: what was done so far is undone.
    GivenUp,
}

/// What a cleaning came to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Cleaned {
    /// The part that was dirty.
    pub from: i64,
    pub to: i64,
    pub records_before: u64,
    pub records_after: u64,
    pub bytes_before: u64,
    pub bytes_after: u64,
}

/// A cleaning that is under way.
#[derive(Clone, Debug)]
pub struct Cleaning {
    cleanable: Cleanable,
    now_ms: i64,
    map: Arc<OffsetMap>,
    transactions: CleanedTransactions,
    /// Segments whose keys were not looked at yet.
    unread: VecDeque<Source>,
    /// In the first of them: where the next batch begins.
    position: u64,
    /// Segments that are to become one each time. `None`: the keys are not all known yet.
    groups: Option<VecDeque<Vec<Source>>>,
    copying: Option<Copying>,
    truncations: u32,
    cleaned: Cleaned,
}

impl Cleaning {
    /// Begins to clean what [`Log::cleanable`] found.
    pub fn new(log: &Log, cleanable: Cleanable, map: OffsetMap, now_ms: i64) -> Self {
        let Cleanable { first_dirty_offset: from, first_uncleanable_offset: to, .. } = cleanable;
        Self {
            cleanable,
            now_ms,
            map: Arc::new(map),
            transactions: CleanedTransactions::new(log.aborted_between(from, to)),
            unread: log.sources(from, to).into(),
            position: 0,
            groups: None,
            copying: None,
            truncations: log.truncations,
            cleaned: Cleaned { from, to, ..Cleaned::default() },
        }
    }

    /// What it came to, once it is done.
    pub fn outcome(&self) -> Cleaned {
        self.cleaned
    }

    /// Goes on. An error leaves files behind that the next start removes, or finishes with.
    pub fn step(&mut self, log: &mut Log, disk: &mut dyn Disk) -> DiskResult<Step> {
        if !self.is_of(log) {
            self.give_up(log, disk)?;
            return Ok(Step::GivenUp);
        }
        while self.groups.is_none() {
            let Some(source) = self.unread.front() else {
                self.plan_copies(log);
                break;
            };
            if let Some(work) = read_keys(source, &mut self.position, &mut self.transactions, disk, self.cleaned.from)?
            {
                return Ok(Step::Work(work));
            }
            // A segment was read to its end, where its last records may have been compacted away.
            let end = self.unread.get(1).map_or(self.cleanable.first_uncleanable_offset, |next| next.base_offset);
            Arc::make_mut(&mut self.map).looked_to(end - 1);
            self.unread.pop_front();
            self.position = 0;
        }
        loop {
            if let Some(copying) = &mut self.copying {
                let (map, now_ms) = (Arc::clone(&self.map), self.now_ms);
                let round = (self.cleanable.first_uncleanable_offset, now_ms);
                let Some(batches) = copying.next(disk, &mut self.transactions, round)? else {
                    return Ok(Step::Sync(copying.finish(disk)?));
                };
                let delete_retention_ms = i64::try_from(log.config.delete_retention_ms).unwrap_or(i64::MAX);
                return Ok(Step::Work(Work::FilterRecords(Filter { batches, map, now_ms, delete_retention_ms })));
            }
            let Some(group) = self.groups.as_mut().and_then(VecDeque::pop_front) else { break };
            self.cleaned.bytes_before += group.iter().map(|source| source.size).sum::<u64>();
            self.copying = Some(Copying::begin(log, disk, group)?);
        }
        // What the map had no room for is dirty still.
        self.cleaned.to = self.map.latest_offset() + 1;
        log.cleaned_to = Some(self.cleaned.to);
        Ok(Step::Done)
    }

    /// The last stretch is done.
    pub fn worked(&mut self, log: &Log, disk: &mut dyn Disk, worked: &Worked) -> DiskResult<()> {
        match worked {
            Worked::Found(found) => {
                self.found(found);
                Ok(())
            }
            Worked::Filtered(filtered) => self.filtered(log, disk, filtered),
        }
    }

    /// The keys of the last stretch. The map may be full before all are in it.
    fn found(&mut self, found: &[Keys]) {
        let map = Arc::make_mut(&mut self.map);
        for batch in found {
            if !batch.keys.iter().all(|&(key, offset)| map.put(key, offset)) {
                self.unread.clear();
                self.position = 0;
                return;
            }
            map.looked_to(batch.last_offset);
        }
    }

    /// What is left of the last stretch.
    fn filtered(&mut self, log: &Log, disk: &mut dyn Disk, filtered: &Filtered) -> DiskResult<()> {
        self.cleaned.records_before += filtered.records_read;
        self.cleaned.records_after += filtered.records_kept;
        self.cleaned.bytes_after += filtered.bytes.len() as u64;
        let Some(copying) = &mut self.copying else { return Ok(()) };
        copying.append(disk, &filtered.bytes, log.config.index_interval_bytes)
    }

    /// The cleaned segment is durable and takes the place of the old ones.
    pub fn synced(&mut self, log: &mut Log, disk: &mut dyn Disk, now_ms: i64) -> DiskResult<()> {
        match self.copying.take() {
            Some(copying) if self.is_of(log) && copying.is_of(log) => copying.swap(log, disk, now_ms),
            copying => {
                self.copying = copying;
                Ok(())
            }
        }
    }

    /// Removes what was written and is in nobody's place yet.
    pub fn give_up(&mut self, log: &Log, disk: &mut dyn Disk) -> DiskResult<()> {
        self.copying.take().map_or(Ok(()), |copying| copying.discard(log, disk))
    }

    /// Nothing was cut off, and no segment that is still to be cleaned is gone.
    fn is_of(&self, log: &Log) -> bool {
        let to_come = self.groups.iter().flatten().flatten().chain(&self.unread);
        self.truncations == log.truncations
            && to_come.into_iter().all(|source| source.is_in(log))
            && self.copying.as_ref().is_none_or(|copying| copying.is_of(log))
    }

    fn plan_copies(&mut self, log: &Log) {
        let to = self.map.latest_offset() + 1;
        let end = self.cleanable.first_uncleanable_offset;
        // The last segment is copied whole, also where the map was full within it, and with it its index of what was aborted.
        self.transactions =
            CleanedTransactions::new(log.aborted_between(0, if bug!(AbortedBeyondMap) { to } else { end }));
        self.groups = Some(log.groups(to, end));
    }
}

/// The next stretch of a segment for the map of keys. `None`: there is no more.
fn read_keys(
    source: &Source,
    position: &mut u64,
    transactions: &mut CleanedTransactions,
    disk: &dyn Disk,
    from: i64,
) -> DiskResult<Option<Work>> {
    let batches = read(source, position, disk)?;
    let judge = |batch: Batch| {
        let (header, last_offset) = (batch.header, batch.header.last_offset());
        if header.is_control() {
            transactions.ended(&header, &batch.records_bytes());
            return (last_offset, None);
        }
        let counts = (!transactions.is_aborted(&header) || bug!(AbortedValueCounts)) && last_offset >= from;
        (last_offset, Some(batch).filter(|_| counts))
    };
    let batches: Vec<_> = batches.into_iter().map(judge).collect();
    Ok((!batches.is_empty()).then_some(Work::FindKeys { batches, from }))
}

/// The next batches of a segment, a megabyte or one.
fn read(source: &Source, position: &mut u64, disk: &dyn Disk) -> DiskResult<Vec<Batch>> {
    let (mut batches, mut bytes) = (Vec::new(), 0);
    let mut scan = Scan::new(source.file, *position, source.size, LONG);
    while bytes < STEP_BYTES {
        let Some((_, batch)) = scan.batch(disk).map_err(|error| error.broken("a segment that is cleaned"))? else {
            break;
        };
        bytes += batch.bytes.len();
        batches.push(batch);
    }
    *position = scan.position();
    Ok(batches)
}

/// What a job could not read is damage of the disk.
pub fn unreadable(error: &str) -> DiskError {
    DiskError::Broken(format!("a segment that is cleaned: {error}"))
}
