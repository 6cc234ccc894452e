//! An append-only list whose clones share their older chunks. It holds the events and frames of a world, which is
//! forked often.

use std::{collections::VecDeque, sync::Arc};

const CHUNK: usize = 1024;

/// An append-only list that evicts its oldest items and is cheap to clone. Each item keeps the index that it got when
/// pushed, counted from 0, even after older items are evicted.
#[derive(Clone, Debug)]
pub struct History<T> {
    /// The older items, in full chunks of [`CHUNK`] items each. Clones of the history share these chunks, which makes
    /// cloning cheap.
    chunks: VecDeque<Arc<Vec<T>>>,
    tail: Vec<T>,
    /// The index of the oldest item still in the history, which equals the number of items evicted so far.
    first: usize,
    keep: usize,
}

impl<T: Clone> History<T> {
    /// Creates an empty history that retains at least the newest `keep` items, and evicts older ones.
    pub fn new(keep: usize) -> Self {
        Self { chunks: VecDeque::new(), tail: Vec::new(), first: 0, keep }
    }

    pub fn push(&mut self, item: T) {
        self.tail.push(item);
        if self.tail.len() == CHUNK {
            self.chunks.push_back(Arc::new(std::mem::take(&mut self.tail)));
            while self.chunks.len() > self.keep.div_ceil(CHUNK) {
                self.chunks.pop_front();
                self.first += CHUNK;
            }
        }
    }

    /// Sets the minimum number of newest items to retain. Excess items are not evicted immediately, but when a later
    /// `push` fills a chunk of storage.
    pub fn keep(&mut self, keep: usize) {
        self.keep = keep;
    }

    /// Returns a copy of the history as it was when it had `len` items. Items that have since been evicted are missing
    /// from it.
    pub fn until(&self, len: usize) -> Self {
        let kept = len.min(self.len()).saturating_sub(self.first);
        let whole = kept / CHUNK;
        let chunks: VecDeque<_> = self.chunks.iter().take(whole).cloned().collect();
        let rest = self.chunks.get(whole).map_or(&self.tail, |chunk| &**chunk);
        let first = if kept == 0 { len } else { self.first };
        Self { chunks, tail: rest[..kept % CHUNK].to_vec(), first, keep: self.keep }
    }

    /// Returns a copy of this history with every item evicted. Its `len` is unchanged, so the next item pushed gets the
    /// same index as it would here.
    pub fn forgotten(&self) -> Self {
        Self { chunks: VecDeque::new(), tail: Vec::new(), first: self.len(), keep: self.keep }
    }

    /// Returns the number of items ever pushed, including evicted ones. This is the index that the next item gets.
    pub fn len(&self) -> usize {
        self.first + self.chunks.len() * CHUNK + self.tail.len()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the index of the oldest item still in the history, which equals the number of items evicted so far.
    pub fn first(&self) -> usize {
        self.first
    }

    pub fn get(&self, index: usize) -> Option<&T> {
        let index = index.checked_sub(self.first)?;
        match self.chunks.get(index / CHUNK) {
            Some(chunk) => chunk.get(index % CHUNK),
            None => self.tail.get(index - self.chunks.len() * CHUNK),
        }
    }

    /// Iterates over the retained items from `index` onwards, oldest first.
    pub fn since(&self, index: usize) -> impl DoubleEndedIterator<Item = &T> {
        (index.max(self.first)..self.len()).filter_map(|i| self.get(i))
    }

    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &T> {
        self.since(0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_it_was_is_a_part_of_what_it_is() {
        let mut history = History::new(3 * CHUNK);
        let mut before = Vec::new();
        for i in 0..6 * CHUNK + 9 {
            if i % 700 == 0 {
                before.push(history.clone());
            }
            history.push(i);
        }
        for old in &before {
            let until = history.until(old.len());
            assert_eq!(until.len(), old.len());
            let kept: Vec<_> = (history.first()..old.len()).collect();
            assert_eq!(until.iter().copied().collect::<Vec<_>>(), kept);
        }
        let mut forgotten = history.forgotten();
        forgotten.push(6 * CHUNK + 9);
        assert_eq!((forgotten.len(), forgotten.first()), (6 * CHUNK + 10, 6 * CHUNK + 9));
        assert_eq!(forgotten.get(6 * CHUNK + 9), Some(&(6 * CHUNK + 9)));
    }

    #[test]
    fn numbers_hold_while_old_items_are_forgotten() {
        let mut history = History::new(2 * CHUNK);
        for i in 0..5 * CHUNK + 7 {
            history.push(i);
        }
        assert_eq!(history.len(), 5 * CHUNK + 7);
        assert_eq!(history.first(), 3 * CHUNK);
        assert_eq!(history.get(3 * CHUNK - 1), None);
        assert_eq!(history.get(3 * CHUNK), Some(&(3 * CHUNK)));
        assert_eq!(history.since(5 * CHUNK + 5).copied().collect::<Vec<_>>(), [5 * CHUNK + 5, 5 * CHUNK + 6]);
        assert_eq!(history.iter().next_back(), Some(&(5 * CHUNK + 6)));
    }
}
