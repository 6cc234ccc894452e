//! Counts how many members of a group name each topic, assignor or other value.

use lab_common::sorted::SortedMap;

/// A multiset. It holds only the values that occur.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Counts<T>(SortedMap<T, usize>);

/// Whether a value is added to an index or removed from it.
#[derive(Clone, Copy)]
pub(super) enum Update {
    Add,
    Remove,
}

impl Update {
    pub(super) fn apply(self, count: &mut usize) {
        match self {
            Self::Add => *count += 1,
            Self::Remove => *count -= 1,
        }
    }
}

impl<T: Clone + Ord> Counts<T> {
    pub(super) fn update(&mut self, value: &T, update: Update) {
        let count = self.0.entry(value.clone()).or_default();
        update.apply(count);
        if *count == 0 {
            self.0.remove(value);
        }
    }

    pub(super) fn of(&self, value: &T) -> usize {
        self.0.get(value).copied().unwrap_or(0)
    }

    /// Returns the greatest value.
    pub(super) fn last(&self) -> Option<&T> {
        self.0.last_key_value().map(|(value, _)| value)
    }

    /// Returns the distinct values in ascending order.
    pub(super) fn values(&self) -> impl ExactSizeIterator<Item = &T> {
        self.0.keys()
    }
}
