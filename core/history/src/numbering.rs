//! Translates between a caller's own identities, such as event IDs, and the numbers that the checker uses.

use std::collections::BTreeMap;

/// Numbers distinct values from 0, in the order of their first use.
#[derive(Clone, Debug)]
pub struct Numbering<T> {
    numbers: BTreeMap<T, u64>,
    values: Vec<T>,
}

impl<T> Default for Numbering<T> {
    fn default() -> Self {
        Self { numbers: BTreeMap::new(), values: Vec::new() }
    }
}

impl<T: Clone + Ord> Numbering<T> {
    pub fn number(&mut self, value: T) -> u64 {
        *self.numbers.entry(value).or_insert_with_key(|value| {
            self.values.push(value.clone());
            self.values.len() as u64 - 1
        })
    }

    pub fn value(&self, number: u64) -> Option<&T> {
        self.values.get(usize::try_from(number).ok()?)
    }
}
