//! Where the newest batches of the active segment lie, so that followers and tailing consumers are served without
//! reading anything.

use std::{collections::VecDeque, sync::Arc};

use super::offset_index::OffsetEntry;

/// Batches remembered: 8 KiB of memory, and at least the last 100 KiB of a log of tiny batches.
const CAPACITY: usize = 1024;
/// Each keyframe of a simulated world has a clone of each tail. They share all but so many entries.
const CHUNK: usize = 32;

/// One entry a batch, without holes up to the end of the segment.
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

    /// Start of the batch that holds `offset` (relative), if it is known here.
    pub(super) fn position_of(&self, offset: u32) -> Option<u64> {
        let at = self.count(|entry| entry.last_offset < offset);
        let position = self.get(at)?.position;
        // The first entry may hold `offset`, or a forgotten batch before it may.
        (at > 0 || position == 0).then_some(position.into())
    }

    /// The last batch boundary at or before `limit` (which lies before the end of the segment), with the last offset
    /// before it, if they are known here.
    pub(super) fn boundary_before(&self, limit: u64) -> Option<(u64, u32)> {
        let at = self.count(|entry| u64::from(entry.position) <= limit);
        // `at - 1` is the batch that begins at the boundary; the one before it ends there.
        let boundary = self.get(at.checked_sub(1)?)?;
        let before = self.get(at.checked_sub(2)?)?;
        Some((u64::from(boundary.position), before.last_offset))
    }

    /// End of the batch that begins at `start` (`None`: the end of the segment) and its last offset, if known here.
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

    /// How many entries come before the first of which `is_before` is false.
    fn count(&self, is_before: impl Fn(&OffsetEntry) -> bool) -> usize {
        // Nearly everybody asks for the last batch, or for what comes after it.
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
