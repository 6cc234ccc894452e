//! Maps each key to the offset of its latest record (`SkimpyOffsetMap`). It stores hashes instead of keys, so every
//! entry counts as 24 bytes. Once the map is full, the rest of the log waits for the next cleaning pass.

use lab_common::{bug, sorted::SortedMap};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

/// The size in bytes of one entry of the log cleaner's key-to-offset map: a key hash plus an offset. It converts
/// `log.cleaner.dedupe.buffer.size` into a number of keys.
const BYTES_PER_KEY: u64 = 24;

/// A record key's SHA-256 hash, truncated to 16 bytes (Kafka uses MD5). The hash must be collision resistant. If two
/// keys had the same hash, compaction would treat them as one and delete the value of the one written earlier.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct KeyHash([u8; 16]);

impl KeyHash {
    pub fn of(key: &[u8]) -> Self {
        let hash = Sha256::digest(key);
        Self(hash[..16].try_into().expect("a hash has 32 bytes"))
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OffsetMap {
    offsets: SortedMap<KeyHash, i64>,
    /// The maximum number of keys that this map can hold. Once it is full, the rest of the log waits for a later
    /// compaction pass.
    keys_max: usize,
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
        Self { offsets: SortedMap::new(), keys_max: (keys_max as usize).max(1), latest_offset: -1 }
    }

    /// Records the latest offset of `key` and returns `true`. If the map is full, changes nothing and returns `false`,
    /// even for a key that it already contains.
    pub(super) fn put(&mut self, key: KeyHash, offset: i64) -> bool {
        let has_room = self.offsets.len() < self.keys_max;
        if has_room {
            self.offsets.insert(key, offset);
            self.latest_offset = offset;
        }
        has_room
    }

    pub(super) fn update_latest_offset(&mut self, offset: i64) {
        self.latest_offset = self.latest_offset.max(offset);
    }

    pub fn latest_offset(&self) -> i64 {
        self.latest_offset
    }

    /// Whether the record at `offset` is the newest known one for `key`, so that compaction must keep it
    /// (`Cleaner.shouldRetainRecord`). Also true if the key is not in the map.
    pub fn is_newest(&self, key: &[u8], offset: i64) -> bool {
        let newest = self.offsets.get(&KeyHash::of(key));
        newest.is_none_or(|&newest| offset >= newest + i64::from(bug!(NewestValueGoes)))
    }
}
