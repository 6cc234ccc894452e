//! The indexes and the blocks of remote segments that are in memory or being read (`RemoteIndexCache`).
//!
//! A read never waits. It uses what is here and lists what is missing, and its caller repeats it when that has arrived.
//! A read that outlasts its request therefore still serves the next one.

use std::collections::BTreeMap;

use bytes::Bytes;
use lab_common::id::{Token, Uuid};
use lab_runtime::{
    remote::{RemoteRequest, RemoteResult},
    seam::{Ctx, Time},
};
use lab_storage::log::remote_index::checksum;

use super::{RemoteSegment, segment::Object};
use crate::replica::PartitionKey;

/// The unit in which records are read from the store.
pub(super) const BLOCK_BYTES: u64 = 1 << 20;
/// The limit on the cached bytes, beyond which the least recently used entries are evicted.
const CACHE_BYTES: usize = 256 << 20;
/// The memory that an entry takes apart from its bytes.
const ENTRY_BYTES: usize = 256;
const INDEX_MAX_BYTES: u32 = 64 << 20;
/// How long an unused block stays, which is enough for a consumer's next fetch.
const BLOCK_TTL_MS: u64 = 1000;
const INDEX_TTL_MS: u64 = 60_000;
/// The number of a segment's first block. Its other objects have the numbers before it.
const FIRST_BLOCK: u32 = Object::Log as u32;

type EntryId = (Uuid, u32);

#[derive(Clone, Debug, Default)]
pub(crate) struct ObjectCache {
    entries: BTreeMap<EntryId, Entry>,
    bytes: usize,
    /// The reads in progress, oldest first.
    loading: Vec<(Token, Time, Missing)>,
    /// The reads that failed during the current input. The requests that wait for them fail, and later ones try again.
    failed: Vec<(Token, EntryId)>,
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
    /// When the entry was requested and when it arrived, until a response has reported that delay.
    waited: Option<(Time, Time)>,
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
}

/// The entries that one attempt to read has used or missed.
#[derive(Debug, Default)]
pub(crate) struct Access {
    used: Vec<EntryId>,
    missing: Vec<Missing>,
}

/// The reason why an attempt to read has no result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Stop {
    /// The objects or the metadata have not arrived yet.
    Pending,
    /// The store failed, which has been reported.
    Failed,
    Corrupt(String),
    /// No remote segment has the offset.
    OutOfRange,
}

impl Missing {
    /// Whether only a follower that starts from remote storage needs the object.
    pub fn is_for_follower(&self) -> bool {
        [Object::ProducerSnapshot as u32, Object::LeaderEpochs as u32].contains(&self.id.1)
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

impl ObjectCache {
    /// Returns a whole object other than the log.
    pub(super) fn index(&self, segment: &RemoteSegment, object: Object, access: &mut Access) -> Result<Bytes, Stop> {
        let checksum = segment.checksums.map(|all| all[object as usize]);
        self.get((segment.id, object as u32), access, |id| {
            let key = segment.key(object.extension());
            Missing { id, partition: segment.partition, key, position: 0, len: INDEX_MAX_BYTES, checksum }
        })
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
                let bytes = self.get((segment.id, FIRST_BLOCK + block as u32), access, |id| {
                    let (key, len) = (segment.key(Object::Log.extension()), BLOCK_BYTES.min(size - from) as u32);
                    Missing { id, partition: segment.partition, key, position: from, len, checksum: None }
                })?;
                Ok(bytes.slice(position.saturating_sub(from) as usize..bytes.len().min((end - from) as usize)))
            })
            .collect();
        if parts.contains(&Err(Stop::Failed)) {
            return Err(Stop::Failed);
        }
        let mut parts = parts.into_iter().collect::<Result<Vec<Bytes>, Stop>>()?;
        Ok(if parts.len() == 1 { parts.remove(0) } else { parts.concat().into() })
    }

    fn get(&self, id: EntryId, access: &mut Access, missing: impl FnOnce(EntryId) -> Missing) -> Result<Bytes, Stop> {
        if let Some(entry) = self.entries.get(&id) {
            if access.used.last() != Some(&id) {
                access.used.push(id);
            }
            return Ok(entry.bytes.clone());
        }
        if self.failed.iter().any(|(_, failed)| *failed == id) {
            return Err(Stop::Failed);
        }
        access.missing.push(missing(id));
        Err(Stop::Pending)
    }

    /// Requests the entries that an attempt has missed, as far as `remote.log.reader.max.pending.tasks` allows. Returns
    /// the tokens of the reads that it waits for.
    pub fn load(&mut self, ctx: &mut Ctx, access: &Access) -> Vec<Token> {
        let now = ctx.now.mono;
        for id in &access.used {
            self.entries.get_mut(id).into_iter().for_each(|entry| entry.used = now);
        }
        self.is_degraded |= self.loading.first().is_some_and(|(_, since, _)| now.ms_since(*since) >= self.slow_ms);
        let mut tokens = Vec::new();
        for missing in &access.missing {
            if let Some((token, ..)) = self.loading.iter().find(|(.., other)| other.id == missing.id) {
                tokens.push(*token);
            } else if self.loading.len() < self.max_loading {
                let Missing { position, len, .. } = *missing;
                let token = ctx.out.remote(RemoteRequest::Get { key: missing.key.clone(), position, len });
                self.loading.push((token, now, missing.clone()));
                tokens.push(token);
            }
        }
        tokens
    }

    pub fn owns(&self, token: Token) -> bool {
        self.loading.iter().any(|(other, ..)| *other == token)
    }

    pub fn loading_for(&self, key: PartitionKey) -> usize {
        self.loading.iter().filter(|(.., missing)| missing.partition == key).count()
    }

    /// Stores the result of a read. Returns its entry, and the reason if the read failed.
    pub fn complete(&mut self, now: Time, token: Token, result: RemoteResult) -> Option<(Missing, Option<String>)> {
        let (_, since, missing) = self.loading.remove(self.loading.iter().position(|(other, ..)| *other == token)?);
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
        self.entries.insert(missing.id, Entry { bytes, used: now, waited: Some((since, now)) });
        Some((missing, None))
    }

    /// Whether an attempt that waits for `tokens` should be repeated, because all have arrived or one has failed.
    pub fn is_settled(&self, tokens: &[Token]) -> bool {
        self.failed.iter().any(|(token, _)| tokens.contains(token)) || !tokens.iter().any(|token| self.owns(*token))
    }

    /// Returns the time that the store took to supply the entries of a successful attempt.
    pub fn take_delay_ms(&mut self, access: &Access) -> u64 {
        let waits = access.used.iter().filter_map(|id| self.entries.get_mut(id)?.waited.take());
        waits.reduce(|a, b| (a.0.min(b.0), a.1.max(b.1))).map_or(0, |(since, until)| until.ms_since(since))
    }

    /// Evicts the entries of an attempt that found corrupt data, so that the next one reads them from the store.
    pub fn evict(&mut self, access: &Access) {
        access.used.iter().for_each(|id| self.remove(*id));
    }

    /// Allows the failed reads to be tried again, and evicts unused entries. Call it after each input.
    pub fn sweep(&mut self, now: Time) {
        self.failed.clear();
        if now < self.next_sweep {
            return;
        }
        self.next_sweep = now.plus_ms(BLOCK_TTL_MS);
        // An attempt that waits for one entry needs the others of that segment again.
        let is_awaited = |segment: Uuid| self.loading.iter().any(|(.., missing)| missing.id.0 == segment);
        self.entries.retain(|&(segment, number), entry| {
            let ttl_ms = if number < FIRST_BLOCK { INDEX_TTL_MS } else { BLOCK_TTL_MS };
            now.ms_since(entry.used) < ttl_ms || is_awaited(segment)
        });
        self.bytes = self.entries.values().map(|entry| entry.bytes.len() + ENTRY_BYTES).sum();
    }

    pub fn deadline(&self) -> Time {
        if self.entries.is_empty() { Time::MAX } else { self.next_sweep }
    }

    fn remove(&mut self, id: EntryId) {
        self.bytes -= self.entries.remove(&id).map_or(0, |entry| entry.bytes.len() + ENTRY_BYTES);
    }
}
