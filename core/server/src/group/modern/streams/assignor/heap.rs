//! A binary heap of indexes by load.

/// Entries with equal loads leave in the same order as from Java's `PriorityQueue`. That order decides the assignor's
/// ties, and `BinaryHeap` has another.
#[derive(Default)]
pub(super) struct Heap(Vec<(f64, usize)>);

impl Heap {
    pub(super) fn of(entries: impl Iterator<Item = (f64, usize)>) -> Self {
        let mut heap = Self::default();
        entries.for_each(|(load, index)| heap.push(load, index));
        heap
    }

    pub(super) fn push(&mut self, load: f64, index: usize) {
        let mut at = self.0.len();
        self.0.push((load, index));
        while at > 0 && load < self.0[(at - 1) / 2].0 {
            self.0.swap(at, (at - 1) / 2);
            at = (at - 1) / 2;
        }
    }

    /// Removes an index with the least load.
    pub(super) fn pop(&mut self) -> Option<usize> {
        let entries = &mut self.0;
        let least = (!entries.is_empty()).then(|| entries.swap_remove(0).1);
        let mut at = 0;
        while let Some(left) = entries.get(2 * at + 1) {
            let child = 2 * at + 1 + usize::from(entries.get(2 * at + 2).is_some_and(|right| right.0 < left.0));
            if entries[at].0 <= entries[child].0 {
                break;
            }
            entries.swap(at, child);
            at = child;
        }
        least
    }
}
