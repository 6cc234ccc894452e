//! Maps each key to the offset of its latest record (`SkimpyOffsetMap`). It stores hashes instead of keys, so every
//! entry counts as 24 bytes. Once the map is full, the rest of the log waits for the next cleaning pass.

use std::mem::take;

use lab_common::{bug, work};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

/// The size in bytes of one entry of the log cleaner's key-to-offset map: a key hash plus an offset. It converts
/// `log.cleaner.dedupe.buffer.size` into a number of keys.
const BYTES_PER_KEY: u64 = 24;
/// The smallest table that is worth growing from.
const SLOTS_MIN: usize = 16;
/// The number of offsets for which a map marks superseded records, in at most 8 MiB. Offsets can have gaps of any size.
const MARKED_OFFSETS_MAX: u64 = 1 << 26;
/// An unused slot. No record in a log has a negative offset.
const VACANT: (KeyHash, i64) = (KeyHash([0; 16]), -1);

/// A record key's SHA-256 hash, truncated to 16 bytes (Kafka uses MD5). The hash must be collision resistant. If two
/// keys had the same hash, compaction would treat them as one and delete the value of the one written earlier.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct KeyHash([u8; 16]);

impl KeyHash {
    pub(crate) fn of(key: &[u8]) -> Self {
        let hash = Sha256::digest(key);
        Self(hash[..16].try_into().expect("a hash has 32 bytes"))
    }
}

/// A hash table with linear probing, which grows with its keys.
///
/// Only `latest_offset` is serialized. The table is read only by jobs, whose results a recording already holds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OffsetMap {
    #[serde(skip)]
    slots: Vec<(KeyHash, i64)>,
    #[serde(skip)]
    keys: usize,
    /// The maximum number of keys that this map can hold. Once it is full, the rest of the log waits for a later
    /// compaction pass.
    #[serde(skip)]
    keys_max: usize,
    /// The offset of the first record that was added.
    #[serde(skip)]
    first_offset: Option<i64>,
    /// A bit for each offset from `first_offset`, which is set if a later record has the same key. It spares the copy a
    /// second hash and look-up of each key.
    #[serde(skip)]
    superseded: Vec<u64>,
    /// The highest log offset that this key-to-offset map covers, or -1 if it covers none yet. Records after it have
    /// not been scanned, so compaction keeps them.
    latest_offset: i64,
}

impl OffsetMap {
    /// Creates an empty key-to-offset map for log compaction. Its capacity is the number of entries that fit in
    /// `buffer_bytes`, multiplied by `load_factor` (`log.cleaner.io.buffer.load.factor`), and at least one.
    pub fn new(buffer_bytes: u64, load_factor: f64) -> Self {
        let keys_max = (buffer_bytes.min(i32::MAX as u64) / BYTES_PER_KEY) as f64 * load_factor;
        // Hold at least one key: Kafka does not start with a map that can hold none.
        let keys_max = (keys_max as usize).max(1);
        Self { slots: Vec::new(), keys: 0, keys_max, first_offset: None, superseded: Vec::new(), latest_offset: -1 }
    }

    /// Moves the keys to the returned map, and leaves this one empty.
    pub(super) fn take(&mut self) -> Self {
        Self {
            slots: take(&mut self.slots),
            keys: take(&mut self.keys),
            superseded: take(&mut self.superseded),
            ..*self
        }
    }

    /// Records the latest offset of `key` and returns `true`. If the map is full, changes nothing and returns `false`,
    /// even for a key that it already contains.
    pub(super) fn put(&mut self, key: KeyHash, offset: i64) -> bool {
        if self.keys >= self.keys_max {
            return false;
        }
        if self.keys >= self.slots.len() / 4 * 3 {
            self.grow();
        }

        let slot = self.slot_of(key);
        let (_, previous) = std::mem::replace(&mut self.slots[slot], (key, offset));
        if previous == VACANT.1 {
            self.keys += 1;
        } else if let Some((word, bit)) = self.mark_of(previous) {
            self.superseded.resize(self.superseded.len().max(word + 1), 0);
            self.superseded[word] |= bit;
        }

        self.first_offset.get_or_insert(offset);
        self.latest_offset = offset;
        true
    }

    /// Returns the index in `superseded` and the bit for `offset`, if it has one.
    fn mark_of(&self, offset: i64) -> Option<(usize, u64)> {
        let at = u64::try_from(offset.checked_sub(self.first_offset?)?).ok().filter(|at| *at < MARKED_OFFSETS_MAX)?;
        Some(((at / 64) as usize, 1 << (at % 64)))
    }

    /// Doubles the table, unless it has its final size. A tenth of the final table stays vacant, so with the default load
    /// factor it takes `log.cleaner.dedupe.buffer.size` bytes.
    fn grow(&mut self) {
        let mut len = self.keys_max.saturating_add(self.keys_max / 9 + 1);
        while len / 2 > self.slots.len().max(SLOTS_MIN) {
            len /= 2;
        }
        if len == self.slots.len() {
            return;
        }

        let old = std::mem::replace(&mut self.slots, vec![VACANT; len]);
        for entry in old.into_iter().filter(|entry| entry.1 != VACANT.1) {
            let slot = self.slot_of(entry.0);
            self.slots[slot] = entry;
        }
    }

    /// Returns the index of the slot that holds `key`, or else of the vacant one where it belongs.
    fn slot_of(&self, key: KeyHash) -> usize {
        // Scaling keeps the order of the hashes, unlike a remainder, so `grow` writes memory sequentially.
        let prefix = u128::from_le_bytes(key.0) as u32;
        let mut slot = ((u64::from(prefix) * self.slots.len() as u64) >> 32) as usize;
        loop {
            work::count(1);
            match self.slots.get(slot) {
                Some(&(other, offset)) if offset != VACANT.1 && other != key => slot = (slot + 1) % self.slots.len(),
                _ => return slot,
            }
        }
    }

    pub(super) fn update_latest_offset(&mut self, offset: i64) {
        self.latest_offset = self.latest_offset.max(offset);
    }

    pub(crate) fn latest_offset(&self) -> i64 {
        self.latest_offset
    }

    /// Whether the record at `offset` is the newest known one for `key`, so that compaction must keep it
    /// (`Cleaner.shouldRetainRecord`). Also true if the key is not in the map.
    pub(crate) fn is_newest(&self, key: &[u8], offset: i64) -> bool {
        let newest = self.slots.get(self.slot_of(KeyHash::of(key))).filter(|entry| entry.1 != VACANT.1);
        newest.is_none_or(|&(_, newest)| offset >= newest + i64::from(bug!(NewestValueGoes)))
    }

    /// The opposite of [`Self::is_newest`], for a record of the log that filled this map.
    pub(super) fn is_superseded(&self, key: &[u8], offset: i64) -> bool {
        match self.mark_of(offset) {
            Some((word, bit)) => self.superseded.get(word).is_some_and(|word| word & bit != 0) || bug!(NewestValueGoes),
            None => !self.is_newest(key, offset),
        }
    }
}

#[cfg(test)]
mod tests {
    use lab_common::sorted::SortedMap;

    use super::*;

    #[test]
    fn the_marks_agree_with_the_table_before_within_and_beyond_their_range() {
        let mut rng = fastrand::Rng::with_seed(1);
        let start = 1000;
        let limit = start + MARKED_OFFSETS_MAX as i64;
        let offsets = (start - 50..start + 200).chain(limit - 50..limit + 50);
        let records: Vec<_> = offsets.map(|offset| ([rng.u8(..150)], offset)).collect();

        let mut map = OffsetMap::new(1 << 20, 0.9);
        for (key, offset) in records.iter().filter(|(_, offset)| *offset >= start) {
            assert!(map.put(KeyHash::of(key), *offset));
        }

        for (key, offset) in &records {
            assert_eq!(map.is_superseded(key, *offset), !map.is_newest(key, *offset), "offset {offset}");
        }
        assert_eq!(work::measure(|| _ = map.is_superseded(&records[60].0, records[60].1)), 0);
    }

    #[test]
    fn the_table_agrees_with_a_sorted_map_and_fits_in_its_buffer() {
        let mut rng = fastrand::Rng::with_seed(1);
        for slots in [2, 3, 17, 40, 1000] {
            let mut map = OffsetMap::new(slots as u64 * BYTES_PER_KEY, 0.9);
            let mut model = SortedMap::new();
            for offset in 1..5 * slots as i64 {
                let key = rng.usize(..2 * slots).to_be_bytes();
                let is_stored = map.put(KeyHash::of(&key), offset);
                assert_eq!(is_stored, model.len() < map.keys_max);
                if is_stored {
                    model.insert(key, offset);
                }
            }

            assert!(map.slots.len() <= slots + 1);
            for key in (0..2 * slots).map(usize::to_be_bytes) {
                match model.get(&key) {
                    Some(&newest) => assert!(map.is_newest(&key, newest) && !map.is_newest(&key, newest - 1)),
                    None => assert!(map.is_newest(&key, 0)),
                }
            }
        }
    }
}
