//! A sorted map whose clones share unchanged chunks. Checkers store data for every batch, and each keyframe and fork of
//! a world clones it.

use std::sync::Arc;

/// The maximum number of entries in one chunk of a `SharedMap`. Clones of the map share chunks, so this is also the
/// most entries that one write has to copy.
const CHUNK: usize = 64;

/// A copy-on-write sorted map, optimized for mostly increasing keys.
#[derive(Clone, Debug)]
pub struct SharedMap<K, V> {
    /// The entries in key order, split into non-empty chunks that clones of the map share until one of them writes.
    chunks: Vec<Arc<Vec<(K, V)>>>,
}

impl<K, V> Default for SharedMap<K, V> {
    fn default() -> Self {
        Self { chunks: Vec::new() }
    }
}

impl<K: Ord + Copy, V: Clone> SharedMap<K, V> {
    pub fn get(&self, key: K) -> Option<&V> {
        let (chunk, at) = self.place(key);
        self.chunks.get(chunk)?.get(at).filter(|entry| entry.0 == key).map(|entry| &entry.1)
    }

    /// Inserts an entry and returns the previous value.
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        let (chunk, at) = self.place(key);
        if self.chunks.is_empty() || at == CHUNK {
            self.chunks.push(Arc::new(vec![(key, value)]));
            return None;
        }
        let entries = Arc::make_mut(&mut self.chunks[chunk]);
        if let Some(entry) = entries.get_mut(at).filter(|entry| entry.0 == key) {
            return Some(std::mem::replace(&mut entry.1, value));
        }
        entries.insert(at, (key, value));
        if entries.len() == CHUNK {
            entries.shrink_to_fit();
        } else if entries.len() > CHUNK {
            let half = entries.split_off(CHUNK / 2);
            self.chunks.insert(chunk + 1, Arc::new(half));
        }
        None
    }

    /// Returns the existing value for `key`, or inserts and returns `value`.
    pub fn get_or_insert(&mut self, key: K, value: V) -> V {
        self.get(key).cloned().unwrap_or_else(|| {
            self.insert(key, value.clone());
            value
        })
    }

    /// Returns the entry with the greatest key that is strictly less than `key`, if there is one.
    pub fn before(&self, key: K) -> Option<&(K, V)> {
        match self.place(key) {
            (chunk, 0) => self.chunks[chunk.checked_sub(1)?].last(),
            (chunk, at) => Some(&self.chunks[chunk][at - 1]),
        }
    }

    /// Iterates in key order over the entries whose key is at least `key`.
    pub fn since(&self, key: K) -> impl Iterator<Item = &(K, V)> {
        let (chunk, at) = self.place(key);
        self.chunks[chunk..].iter().flat_map(|entries| entries.iter()).skip(at)
    }

    pub fn retain(&mut self, keep: impl Fn(K, &V) -> bool) {
        for entries in &mut self.chunks {
            if !entries.iter().all(|(key, value)| keep(*key, value)) {
                Arc::make_mut(entries).retain(|(key, value)| keep(*key, value));
            }
        }
        self.chunks.retain(|entries| !entries.is_empty());
    }

    /// Removes the entries with the smallest keys so that roughly `entries` remain. The count is approximate, because
    /// whole chunks are removed at a time.
    pub fn keep_last(&mut self, entries: usize) {
        self.chunks.drain(..self.chunks.len().saturating_sub(entries / CHUNK + 1));
    }

    pub fn len(&self) -> usize {
        self.chunks.iter().map(|entries| entries.len()).sum()
    }

    pub fn is_empty(&self) -> bool {
        self.chunks.is_empty()
    }

    /// Returns the position of the first entry whose key is at least `key`, as (chunk index, index within the chunk).
    /// If there is none, returns the position just past the last entry.
    fn place(&self, key: K) -> (usize, usize) {
        let Some((last, others)) = self.chunks.split_last() else { return (0, 0) };
        if let Some(from_end) = last.iter().rev().take(2).position(|entry| entry.0 < key) {
            return (others.len(), last.len() - from_end);
        }
        let is_before = |entries: &Arc<Vec<(K, V)>>| entries[entries.len() - 1].0 < key;
        let chunk = if last[0].0 <= key { others.len() } else { others.partition_point(is_before) };
        (chunk, self.chunks[chunk].partition_point(|entry| entry.0 < key))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn it_is_a_sorted_map_and_its_clones_stay_as_they_were() {
        let mut rng = fastrand::Rng::with_seed(1);
        let (mut map, mut model, mut clones) = (SharedMap::default(), BTreeMap::new(), Vec::new());
        for i in 0..5000 {
            let key = if rng.bool() { i } else { rng.i64(0..=i) };
            assert_eq!(map.get(key), model.get(&key));
            assert_eq!(map.before(key).map(|entry| &entry.1), model.range(..key).next_back().map(|entry| entry.1));
            assert_eq!(map.since(key).next().map(|entry| &entry.1), model.range(key..).next().map(|entry| entry.1));
            assert_eq!(map.insert(key, i), model.insert(key, i));
            if i % 500 == 0 {
                clones.push((map.clone(), model.clone()));
                map.retain(|other, _| other < key);
                model.split_off(&key);
            }
        }
        for (map, model) in clones {
            assert!(map.since(0).copied().eq(model));
        }
    }
}
