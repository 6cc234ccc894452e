//! A cache of the positions of the active segment's latest batches, so that fetches near the log end need no index
//! lookup or scan.

use std::{collections::VecDeque, sync::Arc};

use super::offset_index::OffsetEntry;

/// The number of a segment's most recent batches whose file positions are cached. The cache takes 8 KiB of memory, and
/// covers at least the last 100 KiB of a log even if its batches are tiny.
const CAPACITY: usize = 1024;
/// The number of cached batch positions per chunk. Clones of the cache share full chunks, which keeps the simulator's
/// frequent snapshots cheap.
const CHUNK: usize = 32;

/// A cache of the file position and last offset of each of a segment's most recent batches. It lets fetches near the
/// log end skip the index lookup and scan.
#[derive(Clone, Debug, Default)]
pub(super) struct Tail {
    chunks: VecDeque<Arc<[OffsetEntry; CHUNK]>>,
    newest: Vec<OffsetEntry>,
}

impl Tail {
    pub(super) fn push(&mut self, entry: OffsetEntry) {
        self.newest.push(entry);
        if let Ok(full) = <[OffsetEntry; CHUNK]>::try_from(&self.newest[..]) {
            if self.chunks.len() == CAPACITY / CHUNK {
                self.chunks.pop_front();
            }
            self.chunks.push_back(Arc::new(full));
            self.newest.clear();
        }
    }

    pub(super) fn clear(&mut self) {
        *self = Self::default();
    }

    /// Returns the byte position of the batch that contains `offset`, or `None` if that batch is not cached. `offset`
    /// is relative to the segment's base offset.
    pub(super) fn position_of(&self, offset: u32) -> Option<u64> {
        let at = self.count(|entry| entry.last_offset < offset);
        let position = self.get(at)?.position;
        // The first entry is ambiguous: an evicted batch before it may contain `offset`.
        (at > 0 || position == 0).then_some(position.into())
    }

    /// Finds the last batch boundary at or before byte `limit`, which must be inside the segment. Returns (byte
    /// position of the boundary, last offset before the boundary). The offset is relative to the segment's base offset.
    ///
    /// Returns `None` unless the batches on both sides of the boundary are cached.
    pub(super) fn boundary_before(&self, limit: u64) -> Option<(u64, u32)> {
        let at = self.count(|entry| u64::from(entry.position) <= limit);
        // `at - 1` is the batch that begins at the boundary; the one before it ends there.
        let boundary = self.get(at.checked_sub(1)?)?;
        let before = self.get(at.checked_sub(2)?)?;
        Some((u64::from(boundary.position), before.last_offset))
    }

    /// Returns (end position in bytes, last offset) of the batch that begins at byte `start`, or `None` if no such
    /// batch is cached.
    ///
    /// The end position is `None` for the segment's last batch. The offset is relative to the segment's base offset.
    pub(super) fn end_of_batch(&self, start: u64) -> Option<(Option<u64>, u32)> {
        let at = self.count(|entry| u64::from(entry.position) < start);
        let batch = self.get(at).filter(|entry| u64::from(entry.position) == start)?;
        Some((self.get(at + 1).map(|next| u64::from(next.position)), batch.last_offset))
    }

    fn get(&self, at: usize) -> Option<&OffsetEntry> {
        match self.chunks.get(at / CHUNK) {
            Some(chunk) => Some(&chunk[at % CHUNK]),
            None => self.newest.get(at - self.chunks.len() * CHUNK),
        }
    }

    /// Binary-searches the cached batches, and returns how many of the oldest satisfy `is_before`. The predicate must
    /// be true for a prefix of them and false for the rest.
    fn count(&self, is_before: impl Fn(&OffsetEntry) -> bool) -> usize {
        // Fast path: almost all lookups are for the last batch or the log end.
        let whole = match self.newest.first() {
            Some(first) if is_before(first) => self.chunks.len(),
            _ => self.chunks.partition_point(|chunk| is_before(&chunk[CHUNK - 1])),
        };
        whole * CHUNK + self.chunks.get(whole).map_or(&self.newest[..], |chunk| &chunk[..]).partition_point(is_before)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_knows_the_newest_batches_and_shares_them_with_its_clones() {
        // Batches of 3 records and 100 bytes.
        let mut tail = Tail::default();
        for end in 1..(CAPACITY + 3 * CHUNK) as u32 {
            tail.push(OffsetEntry { last_offset: end * 3 - 1, position: (end - 1) * 100 });
            let known = end.saturating_sub(CAPACITY as u32 - 1);
            for batch in (known..end).step_by(7).chain([end - 1]) {
                let start = u64::from(batch) * 100;
                assert_eq!(tail.position_of(batch * 3 + 1), Some(start));
                assert_eq!(tail.end_of_batch(start), Some(((batch + 1 < end).then_some(start + 100), batch * 3 + 2)));
                assert_eq!(tail.end_of_batch(start + 1), None);
                assert_eq!(tail.boundary_before(start + 50), (batch > 0).then(|| (start, batch * 3 - 1)));
            }
            assert_eq!(tail.position_of(end * 3), None);
        }
        assert_eq!((tail.position_of(0), tail.end_of_batch(0), tail.boundary_before(150)), (None, None, None));
        assert!(Arc::ptr_eq(&tail.chunks[0], &tail.clone().chunks[0]));
    }
}
