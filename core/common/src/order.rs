//! Sorting for short lists and rare requests. The standard sorts are compiled again for each call, which adds about 3 kB
//! to the page's module, while these share one. They allocate, so frequent code keeps the standard ones.

use std::cmp::Ordering;

pub trait Order<T> {
    /// Sorts like [`slice::sort_by`].
    fn order_by(&mut self, compare: impl Fn(&T, &T) -> Ordering);

    /// Sorts like [`slice::sort_by_key`].
    fn order_by_key<K: Ord>(&mut self, key: impl Fn(&T) -> K) {
        self.order_by(|a, b| key(a).cmp(&key(b)));
    }
}

impl<T> Order<T> for [T] {
    fn order_by(&mut self, compare: impl Fn(&T, &T) -> Ordering) {
        let mut ranks = ranks(self.len(), &|a, b| compare(&self[a], &self[b]));
        for index in 0..self.len() {
            while ranks[index] != index {
                let rank = ranks[index];
                self.swap(index, rank);
                ranks.swap(index, rank);
            }
        }
    }
}

/// Returns the place of each of `count` items in their stable order.
fn ranks(count: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    let mut sorted: Vec<usize> = (0..count).collect();
    sorted.sort_by(|a, b| compare(*a, *b));

    let mut ranks = vec![0; count];
    sorted.into_iter().enumerate().for_each(|(rank, index)| ranks[index] = rank);
    ranks
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_order_is_that_of_the_standard_stable_sort() {
        let mut rng = fastrand::Rng::with_seed(1);
        for count in 0..60 {
            let mut items: Vec<(u8, usize)> = (0..count).map(|index| (rng.u8(..9), index)).collect();
            let mut expected = items.clone();
            expected.sort_by_key(|(key, _)| *key);
            items.order_by_key(|(key, _)| *key);
            assert_eq!(items, expected);
        }
    }
}
