//! Lets a request or a loading coordinator read a log without making the broker wait for the disk.
//!
//! An [`Attempt`] reads only from the page cache, and notes what it has missed. The request then waits for an
//! `Output::Load` of those bytes, and searches again from the start, so the log may change in between. Kafka blocks one
//! of its request handler threads instead.

use std::cell::RefCell;

use bytes::Bytes;
use lab_common::{
    id::{ConnId, Token},
    sorted::SortedMap,
};
use lab_runtime::machine::{Outbox, Output};
use lab_storage::disk::{Disk, DiskError, DiskResult, FileId, FileSlice};

use super::PartitionKey;

/// The time by which the deadline of a fetch moves whenever it passes during a load.
pub(crate) const EXTENSION_MS: u64 = 1000;
/// The number of loads after which a request reads in place. Otherwise, it would never end if its pages were always
/// evicted before its next attempt.
const ROUNDS_MAX: u32 = 24;
/// The least length of a request's first load. It doubles with each round, so that a long scan needs few of them.
const READ_AHEAD_MIN: u32 = 4 << 10;
const READ_AHEAD_MAX: u32 = 64 << 20;
/// The most misses in the first load of a fetch, whose response has space for 50 full partitions by default. It also
/// doubles with each round.
const FIRST_MISSES_MAX: usize = 64;

/// The loads of the readers that have missed the page cache.
#[derive(Clone, Debug, Default)]
pub(crate) struct Loads {
    by_reader: SortedMap<Reader, Progress>,
    by_token: SortedMap<Token, Reader>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Reader {
    /// The request of a connection, which has one at a time.
    Request(ConnId),
    /// The coordinator that is loading this partition.
    Coordinator(PartitionKey),
}

impl From<ConnId> for Reader {
    fn from(conn: ConnId) -> Self {
        Self::Request(conn)
    }
}

#[derive(Clone, Debug, Default)]
struct Progress {
    rounds: u32,
    /// The file of each slice that is being loaded.
    loading: Vec<FileId>,
    failures: Vec<(FileId, DiskError)>,
}

/// One run of a request's searches.
#[derive(Debug, Default)]
pub(crate) struct Attempt {
    rounds: u32,
    failures: Vec<(FileId, DiskError)>,
    misses: RefCell<Vec<FileSlice>>,
}

impl Loads {
    pub(crate) fn begin(&self, reader: impl Into<Reader>) -> Attempt {
        let Some(progress) = self.by_reader.get(&reader.into()) else { return Attempt::default() };
        Attempt { rounds: progress.rounds, failures: progress.failures.clone(), ..Attempt::default() }
    }

    /// Loads what `attempt` has missed, unless `reader` already waits for a load.
    pub(crate) fn end(&mut self, out: &mut Outbox, reader: impl Into<Reader>, attempt: Attempt) {
        let reader = reader.into();
        let slices = attempt.misses.into_inner();
        if slices.is_empty() {
            return self.reset(reader);
        }
        if self.is_waiting(reader) {
            return;
        }

        let loading = slices.iter().map(|slice| slice.file).collect();
        self.by_reader.insert(reader, Progress { rounds: attempt.rounds + 1, loading, failures: attempt.failures });
        let token = out.new_token();
        self.by_token.insert(token, reader);
        out.push(Output::Load { token, slices });
    }

    /// Makes the next attempt of `reader` a first one. A load in progress continues.
    pub(crate) fn reset(&mut self, reader: impl Into<Reader>) {
        let reader = reader.into();
        if let Some(Progress { loading, .. }) = self.by_reader.remove(&reader)
            && !loading.is_empty()
        {
            self.by_reader.insert(reader, Progress { loading, ..Progress::default() });
        }
    }

    pub(crate) fn is_waiting(&self, reader: impl Into<Reader>) -> bool {
        self.by_reader.get(&reader.into()).is_some_and(|progress| !progress.loading.is_empty())
    }

    /// Handles an `Input::Loaded`. Returns the reader that can continue, unless its connection has closed.
    pub(crate) fn complete(&mut self, token: Token, results: Vec<DiskResult<()>>) -> Option<Reader> {
        let reader = self.by_token.remove(&token)?;
        let progress = self.by_reader.get_mut(&reader)?;
        for (file, result) in progress.loading.drain(..).zip(results) {
            if let Err(error) = result {
                progress.failures.push((file, error));
            }
        }
        Some(reader)
    }

    pub(super) fn cancel(&mut self, conn: ConnId) {
        self.by_reader.remove(&conn.into());
    }
}

impl Attempt {
    /// Returns an attempt that waits for the disk, for a search that belongs to no connection.
    pub(super) fn in_place() -> Self {
        Self { rounds: ROUNDS_MAX, ..Self::default() }
    }

    /// Whether the remaining partitions should wait for the next attempt, which knows how much space is left for them.
    pub(super) fn has_missed_enough(&self) -> bool {
        self.misses.borrow().len() >= FIRST_MISSES_MAX << self.rounds.min(ROUNDS_MAX)
    }

    /// Runs `search` on the cached part of `disk`. Returns `None` if it has needed more.
    pub(crate) fn search<T>(&self, disk: &dyn Disk, search: impl FnOnce(&dyn Disk) -> T) -> Option<T> {
        let misses = self.misses.borrow().len();
        let found = search(&CachedDisk { disk, attempt: self });
        (self.misses.borrow().len() == misses).then_some(found)
    }
}

/// The disk as a search sees it. A search has only a shared reference, so it cannot call the methods that write.
struct CachedDisk<'a> {
    disk: &'a dyn Disk,
    attempt: &'a Attempt,
}

impl Disk for CachedDisk<'_> {
    fn read_at(&self, file: FileId, position: u64, len: usize) -> DiskResult<Bytes> {
        let Attempt { rounds, failures, misses } = self.attempt;
        let read = self.disk.read_cached(file, position, len);
        if !matches!(read, Err(DiskError::NotCached)) {
            return read;
        }
        if let Some((_, error)) = failures.iter().find(|(failed, _)| *failed == file) {
            return Err(error.clone());
        }
        if *rounds >= ROUNDS_MAX {
            return self.disk.read_at(file, position, len);
        }

        let read_ahead = READ_AHEAD_MIN.saturating_mul(1 << rounds).min(READ_AHEAD_MAX);
        let len = u32::try_from(len).unwrap_or(u32::MAX).max(read_ahead);
        misses.borrow_mut().push(FileSlice { file, generation: self.generation(file), position, len });
        read
    }

    fn len(&self, file: FileId) -> DiskResult<u64> {
        self.disk.len(file)
    }
    fn generation(&self, file: FileId) -> u32 {
        self.disk.generation(file)
    }
    fn reads_index_pages(&self) -> bool {
        self.disk.reads_index_pages()
    }
    fn read(&self, path: &str) -> DiskResult<Bytes> {
        self.disk.read(path)
    }
    fn list(&self, dir: &str) -> DiskResult<Vec<String>> {
        self.disk.list(dir)
    }

    fn open(&mut self, _: &str) -> DiskResult<FileId> {
        unreachable!()
    }
    fn close(&mut self, _: FileId) {
        unreachable!()
    }
    fn append(&mut self, _: FileId, _: &[&[u8]]) -> DiskResult<u64> {
        unreachable!()
    }
    fn truncate(&mut self, _: FileId, _: u64) -> DiskResult<()> {
        unreachable!()
    }
    fn replace(&mut self, _: &str, _: &[u8], _: bool) -> DiskResult<()> {
        unreachable!()
    }
    fn rename(&mut self, _: &str, _: &str) -> DiskResult<()> {
        unreachable!()
    }
    fn remove(&mut self, _: &str) -> DiskResult<()> {
        unreachable!()
    }
}
