//! The indexes and the blocks of remote segments that are in memory or being read (`RemoteIndexCache`).
//!
//! A read never waits. It uses what is here and lists what is missing, and its caller repeats it when that has arrived.
//! A read that outlasts its request therefore still serves the next one.
//!
//! A consumer that continues where it stopped gets the following blocks read ahead, and those behind it are released.

use std::ops::Range;

use bytes::Bytes;
use lab_common::{
    id::{Token, Uuid},
    sorted::{SortedMap, SortedSet},
};
use lab_runtime::{
    machine::{Ctx, Time},
    remote::{RemoteRequest, RemoteResult},
};
use lab_storage::log::remote_index::checksum;

use super::{Operation, RemoteSegment, segment::Object};
use crate::replica::PartitionKey;

/// The unit in which records are read from the store.
pub(super) const BLOCK_BYTES: u64 = 1 << 20;
/// The limit on the cached bytes, beyond which the least recently used entries are evicted.
const CACHE_BYTES: usize = 256 << 20;
/// The memory that an entry takes apart from its bytes.
const ENTRY_BYTES: usize = 256;
pub(super) const INDEX_MAX_BYTES: u32 = 64 << 20;
/// How long an unused block stays, which is enough for a consumer's next fetch.
const BLOCK_TTL_MS: u64 = 1000;
/// How long a block that was read ahead stays after its consumer's last fetch.
const AHEAD_TTL_MS: u64 = 10_000;
/// The number of blocks that are read ahead for one consumer. It also limits the reads in progress that may start more.
pub(super) const AHEAD_BLOCKS: usize = 8;
/// The limit on the blocks that are read ahead for all consumers together.
pub(super) const AHEAD_BLOCKS_TOTAL: usize = 32;
/// The number of consumed blocks that stay, for a consumer that repeats its fetch or closely follows another.
pub(super) const CONSUMED_BLOCKS: usize = 8;
const INDEX_TTL_MS: u64 = 60_000;
/// The number of a segment's first block. Its other objects have the numbers before it.
const FIRST_BLOCK: u32 = Object::Log as u32;

type EntryId = (Uuid, u32);

#[derive(Clone, Debug, Default)]
pub(crate) struct ObjectCache {
    entries: SortedMap<EntryId, Entry>,
    /// The entries that became `Usage::Consumed`. Some may have been used again or evicted since.
    consumed: SortedSet<EntryId>,
    /// The entries that arrived as `Usage::Ahead`, likewise.
    ahead: SortedSet<EntryId>,
    bytes: usize,
    /// The reads in progress, oldest first.
    loading: Vec<(Token, Time, Missing)>,
    /// The reads that failed during the current input. The requests that wait for them fail, and later ones try again.
    failed: Vec<(Token, EntryId)>,
    /// The reads that have ended, until the fetches that wait for them are checked.
    pub ended: Vec<Token>,
    next_sweep: Time,
    /// Whether the last read failed or took longer than `slow_ms`, or one is taking that long now.
    pub is_degraded: bool,
    pub slow_ms: u64,
    pub max_loading: usize,
}

#[derive(Clone, Debug)]
struct Entry {
    bytes: Bytes,
    used: Time,
    usage: Usage,
    /// When the entry was requested and when it arrived, until a response has reported that delay.
    waited: Option<(Time, Time)>,
}

/// The relation of an entry to the consumers of its segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Usage {
    /// No response has used it yet, but a request asked for it.
    Requested,
    /// It was read before any request asked for it.
    Ahead,
    /// A response has used it, and the next one may need it again.
    Current,
    Consumed,
}

/// An entry to read from the store, and the checks that it must pass.
#[derive(Clone, Debug)]
pub(crate) struct Missing {
    id: EntryId,
    pub partition: PartitionKey,
    key: String,
    position: u64,
    len: u32,
    checksum: Option<u32>,
    /// Whether no request waits for it.
    pub is_ahead: bool,
}

/// The entries that one attempt to read has used or missed.
#[derive(Debug, Default)]
pub(crate) struct Access {
    used: Vec<EntryId>,
    missing: Vec<Missing>,
    /// The blocks that the read which continues this one will not need.
    consumed: Vec<EntryId>,
    /// The entries that the following reads will need, in order.
    ahead: Vec<Missing>,
}

/// The reason why an attempt to read has no result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Stop {
    /// The objects or the metadata have not arrived yet.
    Pending,
    /// The store failed, which has been reported.
    Failed,
    Corrupt(String),
    /// The remote segment that had the offset has been deleted.
    OutOfRange,
}

impl Missing {
    fn index(segment: &RemoteSegment, object: Object) -> Self {
        Self {
            id: (segment.id, object as u32),
            partition: segment.partition,
            key: segment.key(object.extension()),
            position: 0,
            len: INDEX_MAX_BYTES,
            checksum: segment.checksums.map(|all| all[object as usize]),
            is_ahead: false,
        }
    }

    fn block(segment: &RemoteSegment, block: u64) -> Self {
        let position = block * BLOCK_BYTES;
        assert!(position < segment.size.into(), "the block is within its segment");
        Self {
            id: block_id(segment, block),
            partition: segment.partition,
            key: segment.key(Object::Log.extension()),
            position,
            len: BLOCK_BYTES.min(u64::from(segment.size) - position) as u32,
            checksum: None,
            is_ahead: false,
        }
    }

    /// Returns the operation that needs the object. Only a follower reads the state at the end of a segment.
    pub(crate) fn operation(&self) -> Operation {
        let is_state = [Object::ProducerSnapshot as u32, Object::LeaderEpochs as u32].contains(&self.id.1);
        if is_state { Operation::Rebuild } else { Operation::Read }
    }

    fn check(&self, result: RemoteResult) -> Result<Bytes, String> {
        let bytes = result.map_err(|error| format!("{}: {error}", self.key))?;
        if self.id.1 >= FIRST_BLOCK && bytes.len() != self.len as usize {
            return Err(format!("{} is shorter than the segment that was copied", self.key));
        }
        match self.checksum {
            Some(expected) if expected != checksum(&bytes) => Err(format!("{} fails its checksum", self.key)),
            _ => Ok(bytes),
        }
    }
}

impl Access {
    /// Notes that the read has consumed the `positions` of `segment`, and that the next one starts at their end. `next`
    /// is the remote segment that follows.
    pub(super) fn passed(&mut self, segment: &RemoteSegment, positions: Range<u64>, next: Option<&RemoteSegment>) {
        let blocks = |segment: &RemoteSegment| u64::from(segment.size).div_ceil(BLOCK_BYTES);
        // The cache holds a segment of one block whole, and only briefly.
        if blocks(segment) <= 1 {
            return;
        }
        let current = if positions.end < segment.size.into() { positions.end / BLOCK_BYTES } else { blocks(segment) };
        self.consumed = (positions.start / BLOCK_BYTES..current).map(|block| block_id(segment, block)).collect();
        let rest = (current..blocks(segment)).map(|block| Missing::block(segment, block));
        let following = next.into_iter().flat_map(|next| {
            let index = Missing::index(next, Object::OffsetIndex);
            std::iter::once(index).chain((0..blocks(next)).map(|block| Missing::block(next, block)))
        });
        let unused = rest.chain(following).filter(|it| !self.used.contains(&it.id));
        self.ahead = unused.take(AHEAD_BLOCKS).map(|it| Missing { is_ahead: true, ..it }).collect();
    }
}

fn block_id(segment: &RemoteSegment, block: u64) -> EntryId {
    (segment.id, FIRST_BLOCK + block as u32)
}

impl ObjectCache {
    /// Returns a whole object other than the log.
    pub(super) fn index(&self, segment: &RemoteSegment, object: Object, access: &mut Access) -> Result<Bytes, Stop> {
        self.get((segment.id, object as u32), access, || Missing::index(segment, object))
    }

    /// Returns `len` bytes of the segment's log from `position`, or fewer if it ends first.
    pub(super) fn bytes(
        &self,
        segment: &RemoteSegment,
        position: u64,
        len: usize,
        access: &mut Access,
    ) -> Result<Bytes, Stop> {
        let size = u64::from(segment.size);
        let end = size.min(position.saturating_add(len as u64));
        let blocks = (position / BLOCK_BYTES..end.div_ceil(BLOCK_BYTES)).filter(|_| position < end);
        // Every block is looked up before one can fail, so that the missing ones are requested together.
        let parts: Vec<Result<Bytes, Stop>> = blocks
            .map(|block| {
                let from = block * BLOCK_BYTES;
                let bytes = self.get(block_id(segment, block), access, || Missing::block(segment, block))?;
                Ok(bytes.slice(position.saturating_sub(from) as usize..bytes.len().min((end - from) as usize)))
            })
            .collect();
        if parts.contains(&Err(Stop::Failed)) {
            return Err(Stop::Failed);
        }
        let mut parts = parts.into_iter().collect::<Result<Vec<Bytes>, Stop>>()?;
        Ok(if parts.len() == 1 { parts.remove(0) } else { parts.concat().into() })
    }

    fn get(&self, id: EntryId, access: &mut Access, missing: impl FnOnce() -> Missing) -> Result<Bytes, Stop> {
        if let Some(entry) = self.entries.get(&id) {
            if access.used.last() != Some(&id) {
                access.used.push(id);
            }
            return Ok(entry.bytes.clone());
        }
        if self.failed.iter().any(|(_, failed)| *failed == id) {
            return Err(Stop::Failed);
        }
        access.missing.push(missing());
        Err(Stop::Pending)
    }

    /// Requests the entries that an attempt has missed, as far as `remote.log.reader.max.pending.tasks` allows. Returns
    /// the tokens of the reads that it waits for.
    pub(crate) fn load(&mut self, ctx: &mut Ctx, access: &Access) -> Vec<Token> {
        let now = ctx.now.mono;
        for id in &access.used {
            let Some(entry) = self.entries.get_mut(id) else { continue };
            entry.used = now;
            if entry.usage != Usage::Requested {
                entry.usage = Usage::Current;
            }
        }
        self.is_degraded |= self.loading.first().is_some_and(|(_, since, _)| now.ms_since(*since) >= self.slow_ms);
        let mut tokens = Vec::new();
        for missing in &access.missing {
            if let Some((token, _, loading)) = self.loading.iter_mut().find(|(.., other)| other.id == missing.id) {
                loading.is_ahead = false;
                tokens.push(*token);
            } else if self.can_load() {
                tokens.push(self.request(ctx, missing));
            }
        }
        tokens
    }

    /// Notes that a response has returned the records of an attempt. Releases the blocks that it has consumed, and
    /// reads ahead if it continued an earlier response.
    pub(crate) fn served(&mut self, ctx: &mut Ctx, access: &Access) {
        // Older releases did neither, and their recordings list each read.
        if ctx.disk.replays_old_recording() {
            return;
        }
        let mut is_sequential = false;
        for id in access.used.iter().filter(|id| id.1 >= FIRST_BLOCK) {
            let Some(entry) = self.entries.get_mut(id) else { continue };
            is_sequential |= entry.usage != Usage::Requested;
            entry.usage = if access.consumed.contains(id) { Usage::Consumed } else { Usage::Current };
        }

        self.consumed.extend(&access.consumed);
        self.consumed.retain(|id| self.entries.get(id).is_some_and(|entry| entry.usage == Usage::Consumed));
        let mut consumed: Vec<(Time, EntryId)> = self.consumed.iter().map(|id| (self.entries[id].used, *id)).collect();
        consumed.sort_unstable();
        consumed.into_iter().rev().skip(CONSUMED_BLOCKS).for_each(|(_, id)| self.remove(id));
        if is_sequential {
            self.read_ahead(ctx, &access.ahead);
        }
    }

    fn read_ahead(&mut self, ctx: &mut Ctx, wanted: &[Missing]) {
        self.ahead.retain(|id| self.entries.get(id).is_some_and(|entry| entry.usage == Usage::Ahead));
        let mut ahead = self.ahead.len() + self.loading.iter().filter(|(.., missing)| missing.is_ahead).count();
        // The reads that requests wait for must not queue behind these, nor be evicted by them.
        let max_loading = AHEAD_BLOCKS.min(self.max_loading / 2);
        let has_space = self.bytes + AHEAD_BLOCKS_TOTAL * BLOCK_BYTES as usize <= CACHE_BYTES;
        for missing in wanted {
            if let Some(entry) = self.entries.get_mut(&missing.id) {
                entry.used = ctx.now.mono;
            } else if has_space
                && ahead < AHEAD_BLOCKS_TOTAL
                && self.loading.len() < max_loading
                && !self.loading.iter().any(|(.., other)| other.id == missing.id)
            {
                self.request(ctx, missing);
                ahead += 1;
            }
        }
    }

    fn request(&mut self, ctx: &mut Ctx, missing: &Missing) -> Token {
        let Missing { position, len, .. } = *missing;
        let token = ctx.out.remote(RemoteRequest::Get { key: missing.key.clone(), position, len });
        self.loading.push((token, ctx.now.mono, missing.clone()));
        token
    }

    #[cfg(test)]
    pub(super) fn size(&self) -> usize {
        self.bytes
    }

    pub(crate) fn owns(&self, token: Token) -> bool {
        self.loading.iter().any(|(other, ..)| *other == token)
    }

    /// Whether `remote.log.reader.max.pending.tasks` allows another read.
    pub(crate) fn can_load(&self) -> bool {
        self.loading.len() < self.max_loading
    }

    /// Returns the partition that `token` reads, if it is a read in progress.
    pub(crate) fn partition_of(&self, token: Token) -> Option<PartitionKey> {
        self.loading.iter().find(|(other, ..)| *other == token).map(|(.., missing)| missing.partition)
    }

    pub(crate) fn loading_for(&self, key: PartitionKey) -> usize {
        self.loading.iter().filter(|(.., missing)| missing.partition == key).count()
    }

    /// Stores the result of a read. Returns its entry, and the reason if the read failed.
    pub(crate) fn complete(
        &mut self,
        now: Time,
        token: Token,
        result: RemoteResult,
    ) -> Option<(Missing, Option<String>)> {
        let at = self.loading.iter().position(|(other, ..)| *other == token)?;
        let (_, since, missing) = self.loading.remove(at);
        self.ended.push(token);
        self.is_degraded = result.is_err() || now.ms_since(since) >= self.slow_ms;
        let bytes = match missing.check(result) {
            Ok(bytes) => bytes,
            Err(why) => {
                self.failed.push((token, missing.id));
                return Some((missing, Some(why)));
            }
        };
        self.bytes += bytes.len() + ENTRY_BYTES;
        while self.bytes > CACHE_BYTES
            && let Some((&oldest, _)) = self.entries.iter().min_by_key(|(_, entry)| entry.used)
        {
            self.remove(oldest);
        }
        if missing.is_ahead {
            self.ahead.insert(missing.id);
        }
        let usage = if missing.is_ahead { Usage::Ahead } else { Usage::Requested };
        let waited = (!missing.is_ahead).then_some((since, now));
        let replaced = self.entries.insert(missing.id, Entry { bytes, used: now, usage, waited });
        assert!(replaced.is_none(), "an entry is read only while it is missing");
        Some((missing, None))
    }

    /// Whether an attempt that waits for `tokens` should be repeated, because all have arrived or one has failed.
    pub(crate) fn is_settled(&self, tokens: &[Token]) -> bool {
        self.failed.iter().any(|(token, _)| tokens.contains(token)) || !tokens.iter().any(|token| self.owns(*token))
    }

    /// Returns the time that the store took to supply the entries of a successful attempt.
    pub(crate) fn take_delay_ms(&mut self, access: &Access) -> u64 {
        let mut waits = Vec::new();
        for id in &access.used {
            let Some(entry) = self.entries.get_mut(id) else { continue };
            if let Some(wait) = entry.waited.take() {
                waits.push(wait);
            }
        }
        waits.into_iter().reduce(|a, b| (a.0.min(b.0), a.1.max(b.1))).map_or(0, |(since, until)| until.ms_since(since))
    }

    /// Evicts the entries of an attempt that found corrupt data, so that the next one reads them from the store.
    pub(crate) fn evict(&mut self, access: &Access) {
        access.used.iter().for_each(|id| self.remove(*id));
    }

    /// Allows the failed reads to be tried again, and evicts unused entries. Call it after each input.
    pub(crate) fn sweep(&mut self, now: Time) {
        self.failed.clear();
        if now < self.next_sweep {
            return;
        }
        self.next_sweep = now.plus_ms(BLOCK_TTL_MS);
        // An attempt that waits for one entry needs the others of that segment again.
        let is_awaited = |segment: Uuid| self.loading.iter().any(|(.., it)| it.id.0 == segment && !it.is_ahead);
        self.entries.retain(|&(segment, number), entry| {
            let idle_ms = now.ms_since(entry.used);
            match entry.usage {
                Usage::Ahead => idle_ms < AHEAD_TTL_MS,
                Usage::Consumed => idle_ms < BLOCK_TTL_MS,
                Usage::Requested | Usage::Current => {
                    idle_ms < if number < FIRST_BLOCK { INDEX_TTL_MS } else { BLOCK_TTL_MS } || is_awaited(segment)
                }
            }
        });
        self.bytes = self.entries.values().map(|entry| entry.bytes.len() + ENTRY_BYTES).sum();
    }

    pub(crate) fn deadline(&self) -> Time {
        if self.entries.is_empty() { Time::MAX } else { self.next_sweep }
    }

    fn remove(&mut self, id: EntryId) {
        if let Some(entry) = self.entries.remove(&id) {
            self.bytes -= entry.bytes.len() + ENTRY_BYTES;
        }
    }
}
