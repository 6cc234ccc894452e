//! [`SortedMap`].

use std::{
    borrow::Borrow,
    cmp::Ordering,
    fmt,
    hash::{Hash, Hasher},
    marker::PhantomData,
    ops::{Bound, Index, RangeBounds},
};

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use super::{
    entry::{Entry, OccupiedEntry, VacantEntry},
    iter::{IntoIter, IntoKeys, Iter, IterMut, Keys, Values, ValuesMut},
};
use crate::work;

/// The most entries in a chunk. An insertion moves entries within one chunk, and a split moves the list of chunks.
pub(super) const CHUNK: usize = 128;

/// A map that is ordered by key. Its methods do what those of `BTreeMap` do.
pub struct SortedMap<K, V> {
    /// No chunk is empty, and the keys ascend within each chunk and from one chunk to the next.
    chunks: Vec<Vec<(K, V)>>,
    len: usize,
}

/// The place of an entry, or of a gap before one. The gap after all entries is at the end of the last chunk.
#[derive(Clone, Copy, Default, PartialEq, PartialOrd)]
pub(super) struct Position {
    chunk: usize,
    index: usize,
}

/// The entries between two gaps.
#[derive(Clone, Copy)]
struct Span {
    start: Position,
    end: Position,
}

impl Span {
    /// Returns the indexes that the span covers in the chunk with number `chunk`, which has `len` entries.
    fn within(self, chunk: usize, len: usize) -> std::ops::Range<usize> {
        let start = if chunk == self.start.chunk { self.start.index } else { 0 };
        let end = if chunk == self.end.chunk { self.end.index } else { len };
        start..end
    }

    /// Returns the numbers of the chunks that the span touches.
    fn chunks(self) -> std::ops::Range<usize> {
        if self.start < self.end { self.start.chunk..self.end.chunk + 1 } else { 0..0 }
    }
}

impl<K, V> SortedMap<K, V> {
    pub const fn new() -> Self {
        Self { chunks: Vec::new(), len: 0 }
    }

    pub fn len(&self) -> usize {
        self.len
    }

    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    pub fn clear(&mut self) {
        *self = Self::new();
    }

    pub fn iter(&self) -> Iter<'_, K, V> {
        Iter::new(self.chunks.iter(), self.len)
    }

    pub fn iter_mut(&mut self) -> IterMut<'_, K, V> {
        IterMut::new(self.chunks.iter_mut(), self.len)
    }

    pub fn keys(&self) -> Keys<'_, K, V> {
        Keys::new(self.chunks.iter(), self.len)
    }

    pub fn values(&self) -> Values<'_, K, V> {
        Values::new(self.chunks.iter(), self.len)
    }

    pub fn values_mut(&mut self) -> ValuesMut<'_, K, V> {
        ValuesMut::new(self.chunks.iter_mut(), self.len)
    }

    pub fn into_keys(self) -> IntoKeys<K, V> {
        IntoKeys::new(self.chunks.into_iter(), self.len)
    }

    pub fn into_values(self) -> impl DoubleEndedIterator<Item = V> + ExactSizeIterator {
        self.into_iter().map(|(_, value)| value)
    }

    pub fn first_key_value(&self) -> Option<(&K, &V)> {
        let (key, value) = self.chunks.first()?.first()?;
        Some((key, value))
    }

    pub fn last_key_value(&self) -> Option<(&K, &V)> {
        let (key, value) = self.chunks.last()?.last()?;
        Some((key, value))
    }

    pub fn first_entry(&mut self) -> Option<OccupiedEntry<'_, K, V>> {
        (!self.is_empty()).then_some(OccupiedEntry { map: self, at: Position::default() })
    }

    pub(crate) fn last_entry(&mut self) -> Option<OccupiedEntry<'_, K, V>> {
        let Position { chunk, index } = self.end();
        Some(OccupiedEntry { at: Position { chunk, index: index.checked_sub(1)? }, map: self })
    }

    pub fn pop_first(&mut self) -> Option<(K, V)> {
        Some(self.first_entry()?.remove_entry())
    }

    pub(crate) fn pop_last(&mut self) -> Option<(K, V)> {
        Some(self.last_entry()?.remove_entry())
    }

    pub fn retain(&mut self, mut keep: impl FnMut(&K, &mut V) -> bool) {
        self.take_where(&mut |key, value| !keep(key, value), &mut |_| ());
    }

    /// Removes and returns the entries that `is_taken` selects, in the order of their keys.
    pub fn take_if(&mut self, mut is_taken: impl FnMut(&K, &mut V) -> bool) -> Vec<(K, V)> {
        let mut taken = Vec::new();
        self.take_where(&mut is_taken, &mut |entry| taken.push(entry));
        taken
    }

    /// The closures are trait objects, so that all calls on one type of map share this code.
    fn take_where(&mut self, is_taken: &mut dyn FnMut(&K, &mut V) -> bool, take: &mut dyn FnMut((K, V))) {
        work::count(self.len);
        for chunk in &mut self.chunks {
            for entry in chunk.extract_if(.., |(key, value)| is_taken(key, value)) {
                self.len -= 1;
                take(entry);
            }
            release_space(chunk);
        }
        self.chunks.retain(|chunk| !chunk.is_empty());
    }

    fn end(&self) -> Position {
        Position { chunk: self.chunks.len().saturating_sub(1), index: self.chunks.last().map_or(0, Vec::len) }
    }

    pub(super) fn at(&self, at: Position) -> &(K, V) {
        &self.chunks[at.chunk][at.index]
    }

    pub(super) fn value_at(&mut self, at: Position) -> &mut V {
        &mut self.chunks[at.chunk][at.index].1
    }

    /// Puts `entry` into the gap `at`, and returns its position.
    pub(super) fn insert_at(&mut self, mut at: Position, entry: (K, V)) -> Position {
        match self.chunks.get_mut(at.chunk) {
            None => self.chunks.insert(0, Vec::new()),
            Some(full) if full.len() == CHUNK => {
                // Ascending keys are the common case, and they leave full chunks behind.
                let kept = if at.index == CHUNK { CHUNK } else { CHUNK / 2 };
                let upper = full.split_off(kept);
                self.chunks.insert(at.chunk + 1, upper);
                if at.index >= kept {
                    at = Position { chunk: at.chunk + 1, index: at.index - kept };
                }
            }
            Some(_) => {}
        }
        self.chunks[at.chunk].insert(at.index, entry);
        self.len += 1;
        at
    }

    pub(super) fn remove_at(&mut self, at: Position) -> (K, V) {
        let chunk = &mut self.chunks[at.chunk];
        let entry = chunk.remove(at.index);
        if chunk.is_empty() {
            self.chunks.remove(at.chunk);
        } else {
            release_space(chunk);
        }
        self.len -= 1;
        entry
    }
}

/// Chunks are never merged, so one that has lost most of its entries must give its memory back.
fn release_space<T>(chunk: &mut Vec<T>) {
    if chunk.capacity() > 4 * (chunk.len() + 1) {
        chunk.shrink_to(2 * chunk.len());
    }
}

impl<K: Ord, V> SortedMap<K, V> {
    /// Returns the position of `key`, or as an error the gap where it belongs.
    fn search<Q: Ord + ?Sized>(&self, key: &Q) -> Result<Position, Position>
    where
        K: Borrow<Q>,
    {
        work::count(1);
        // A key above all others belongs in the last chunk, so that one is not compared.
        let Some((_, earlier)) = self.chunks.split_last() else { return Err(Position::default()) };
        let chunk = earlier.partition_point(|chunk| chunk[chunk.len() - 1].0.borrow() < key);
        match self.chunks[chunk].binary_search_by(|(other, _)| other.borrow().cmp(key)) {
            Ok(index) => Ok(Position { chunk, index }),
            Err(index) => Err(Position { chunk, index }),
        }
    }

    pub fn contains_key<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.search(key).is_ok()
    }

    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        Some(self.get_key_value(key)?.1)
    }

    pub fn get_key_value<Q: Ord + ?Sized>(&self, key: &Q) -> Option<(&K, &V)>
    where
        K: Borrow<Q>,
    {
        let (key, value) = self.at(self.search(key).ok()?);
        Some((key, value))
    }

    pub fn get_mut<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        Some(self.value_at(self.search(key).ok()?))
    }

    pub fn entry(&mut self, key: K) -> Entry<'_, K, V> {
        match self.search(&key) {
            Ok(at) => Entry::Occupied(OccupiedEntry { map: self, at }),
            Err(at) => Entry::Vacant(VacantEntry { map: self, at, key }),
        }
    }

    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        match self.search(&key) {
            Ok(at) => Some(std::mem::replace(self.value_at(at), value)),
            Err(at) => {
                self.insert_at(at, (key, value));
                None
            }
        }
    }

    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        Some(self.remove_entry(key)?.1)
    }

    pub fn remove_entry<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<(K, V)>
    where
        K: Borrow<Q>,
    {
        Some(self.remove_at(self.search(key).ok()?))
    }

    pub fn append(&mut self, other: &mut Self) {
        self.extend(std::mem::take(other));
    }

    /// Removes and returns the entries from `key` on.
    pub fn split_off<Q: Ord + ?Sized>(&mut self, key: &Q) -> Self
    where
        K: Borrow<Q>,
    {
        let (Ok(at) | Err(at)) = self.search(key);
        if at == self.end() {
            return Self::new();
        }
        let mut chunks = self.chunks.split_off(at.chunk);
        if at.index > 0 {
            let upper = chunks[0].split_off(at.index);
            self.chunks.push(std::mem::replace(&mut chunks[0], upper));
        }
        let len = chunks.iter().map(Vec::len).sum();
        self.len -= len;
        Self { chunks, len }
    }

    /// Returns the entries whose keys are in `range`. Unlike in a `BTreeMap`, a range that ends before its start is empty.
    pub fn range<Q: Ord + ?Sized, R: RangeBounds<Q>>(&self, range: R) -> Range<'_, K, V>
    where
        K: Borrow<Q>,
    {
        let span = self.span(range.start_bound(), range.end_bound());
        Range { map: self, span }
    }

    pub fn range_mut<Q: Ord + ?Sized, R: RangeBounds<Q>>(
        &mut self,
        range: R,
    ) -> impl DoubleEndedIterator<Item = (&K, &mut V)> + use<'_, K, V, Q, R>
    where
        K: Borrow<Q>,
    {
        let span = self.span(range.start_bound(), range.end_bound());
        let chunks = self.chunks[span.chunks()].iter_mut().zip(span.chunks());
        let entries = chunks.flat_map(move |(chunk, number)| {
            let indexes = span.within(number, chunk.len());
            &mut chunk[indexes]
        });
        entries.map(|(key, value)| {
            work::count(1);
            (&*key, value)
        })
    }

    fn span<Q: Ord + ?Sized>(&self, start: Bound<&Q>, end: Bound<&Q>) -> Span
    where
        K: Borrow<Q>,
    {
        let before = |key| self.search(key).unwrap_or_else(|gap| gap);
        let after = |key| self.search(key).map_or_else(|gap| gap, |at| self.following(at));
        let start = match start {
            Bound::Included(key) => before(key),
            Bound::Excluded(key) => after(key),
            Bound::Unbounded => Position::default(),
        };
        let end = match end {
            Bound::Included(key) => after(key),
            Bound::Excluded(key) => before(key),
            Bound::Unbounded => self.end(),
        };
        Span { start, end }
    }
}

impl<K, V> SortedMap<K, V> {
    /// Returns the gap after the entry `at`.
    fn following(&self, at: Position) -> Position {
        if at.index + 1 == self.chunks[at.chunk].len() && at.chunk + 1 < self.chunks.len() {
            Position { chunk: at.chunk + 1, index: 0 }
        } else {
            Position { index: at.index + 1, ..at }
        }
    }

    /// Returns the position of the entry before the gap `at`, which is not the first gap.
    fn preceding(&self, at: Position) -> Position {
        match at.index.checked_sub(1) {
            Some(index) => Position { index, ..at },
            None => Position { chunk: at.chunk - 1, index: self.chunks[at.chunk - 1].len() - 1 },
        }
    }
}

/// The iterator that [`SortedMap::range`] returns.
pub struct Range<'a, K, V> {
    map: &'a SortedMap<K, V>,
    span: Span,
}

impl<K, V> Clone for Range<'_, K, V> {
    fn clone(&self) -> Self {
        Self { map: self.map, span: self.span }
    }
}

impl<'a, K, V> Iterator for Range<'a, K, V> {
    type Item = (&'a K, &'a V);

    fn next(&mut self) -> Option<Self::Item> {
        if self.span.start >= self.span.end {
            return None;
        }
        work::count(1);
        let (key, value) = self.map.at(self.span.start);
        self.span.start = self.map.following(self.span.start);
        Some((key, value))
    }

    fn last(mut self) -> Option<Self::Item> {
        self.next_back()
    }
}

impl<K, V> DoubleEndedIterator for Range<'_, K, V> {
    fn next_back(&mut self) -> Option<Self::Item> {
        if self.span.start >= self.span.end {
            return None;
        }
        work::count(1);
        self.span.end = self.map.preceding(self.span.end);
        let (key, value) = self.map.at(self.span.end);
        Some((key, value))
    }
}

impl<K: Clone, V: Clone> Clone for SortedMap<K, V> {
    fn clone(&self) -> Self {
        work::count(self.len);
        Self { chunks: self.chunks.clone(), len: self.len }
    }
}

impl<K, V> Default for SortedMap<K, V> {
    fn default() -> Self {
        Self::new()
    }
}

impl<K: Ord + Borrow<Q>, V, Q: Ord + ?Sized> Index<&Q> for SortedMap<K, V> {
    type Output = V;

    #[track_caller]
    fn index(&self, key: &Q) -> &V {
        self.get(key).expect("no entry found for key")
    }
}

impl<K: Ord, V> Extend<(K, V)> for SortedMap<K, V> {
    fn extend<I: IntoIterator<Item = (K, V)>>(&mut self, entries: I) {
        for (key, value) in entries {
            self.insert(key, value);
        }
    }
}

impl<'a, K: Ord + Copy, V: Copy> Extend<(&'a K, &'a V)> for SortedMap<K, V> {
    fn extend<I: IntoIterator<Item = (&'a K, &'a V)>>(&mut self, entries: I) {
        self.extend(entries.into_iter().map(|(key, value)| (*key, *value)));
    }
}

impl<K: Ord, V> FromIterator<(K, V)> for SortedMap<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        let mut map = Self::new();
        map.extend(entries);
        map
    }
}

impl<K: Ord, V, const N: usize> From<[(K, V); N]> for SortedMap<K, V> {
    fn from(entries: [(K, V); N]) -> Self {
        Self::from_iter(entries)
    }
}

impl<K, V> IntoIterator for SortedMap<K, V> {
    type Item = (K, V);
    type IntoIter = IntoIter<K, V>;

    fn into_iter(self) -> Self::IntoIter {
        IntoIter::new(self.chunks.into_iter(), self.len)
    }
}

impl<'a, K, V> IntoIterator for &'a SortedMap<K, V> {
    type Item = (&'a K, &'a V);
    type IntoIter = Iter<'a, K, V>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

impl<'a, K, V> IntoIterator for &'a mut SortedMap<K, V> {
    type Item = (&'a K, &'a mut V);
    type IntoIter = IterMut<'a, K, V>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter_mut()
    }
}

// Equal maps can be cut into different chunks, so the following traits cannot be derived.

impl<K: PartialEq, V: PartialEq> PartialEq for SortedMap<K, V> {
    fn eq(&self, other: &Self) -> bool {
        self.len == other.len && self.iter().eq(other)
    }
}

impl<K: Eq, V: Eq> Eq for SortedMap<K, V> {}

impl<K: PartialOrd, V: PartialOrd> PartialOrd for SortedMap<K, V> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        self.iter().partial_cmp(other)
    }
}

impl<K: Ord, V: Ord> Ord for SortedMap<K, V> {
    fn cmp(&self, other: &Self) -> Ordering {
        self.iter().cmp(other)
    }
}

impl<K: Hash, V: Hash> Hash for SortedMap<K, V> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.len.hash(state);
        for entry in self {
            entry.hash(state);
        }
    }
}

impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for SortedMap<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self).finish()
    }
}

impl<K: Serialize, V: Serialize> Serialize for SortedMap<K, V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self)
    }
}

impl<'de, K: Deserialize<'de> + Ord, V: Deserialize<'de>> Deserialize<'de> for SortedMap<K, V> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(MapVisitor(PhantomData))
    }
}

struct MapVisitor<K, V>(PhantomData<(K, V)>);

impl<'de, K: Deserialize<'de> + Ord, V: Deserialize<'de>> de::Visitor<'de> for MapVisitor<K, V> {
    type Value = SortedMap<K, V>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a map")
    }

    fn visit_map<A: de::MapAccess<'de>>(self, mut entries: A) -> Result<Self::Value, A::Error> {
        let mut map = SortedMap::new();
        while let Some((key, value)) = entries.next_entry()? {
            map.insert(key, value);
        }
        Ok(map)
    }
}
