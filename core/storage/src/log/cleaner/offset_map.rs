//! Where the newest record of each key lies (`SkimpyOffsetMap`). It knows hashes, not keys, and so takes 24 bytes for each,
//! whatever the keys are; and when its memory is full, the rest of the log waits for the next cleaning.

use lab_common::bug;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

/// Of a hash and an offset: by this `log.cleaner.dedupe.buffer.size` is counted in keys.
const BYTES_PER_KEY: u64 = 24;

/// Kafka takes MD5. Two keys with one hash would cost the older one its value: nobody may be able to find such a pair.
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
    offsets: BTreeMap<KeyHash, i64>,
    /// So many keys have room.
    keys_max: usize,
    /// Records behind it were not looked at.
    latest_offset: i64,
}

impl OffsetMap {
    /// `load_factor`: how full it may be (`log.cleaner.io.buffer.load.factor`).
    pub fn new(buffer_bytes: u64, load_factor: f64) -> Self {
        let keys_max = (buffer_bytes.min(i32::MAX as u64) / BYTES_PER_KEY) as f64 * load_factor;
        // Kafka does not start with a map that holds no key.
        Self { offsets: BTreeMap::new(), keys_max: (keys_max as usize).max(1), latest_offset: -1 }
    }

    /// `false`: there is no room, not even for a key that is known.
    pub(super) fn put(&mut self, key: KeyHash, offset: i64) -> bool {
        let has_room = self.offsets.len() < self.keys_max;
        if has_room {
            self.offsets.insert(key, offset);
            self.latest_offset = offset;
        }
        has_room
    }

    pub(super) fn looked_to(&mut self, offset: i64) {
        self.latest_offset = self.latest_offset.max(offset);
    }

    pub fn latest_offset(&self) -> i64 {
        self.latest_offset
    }

    /// Whether no newer record of the key was found (`Cleaner.shouldRetainRecord`).
    pub fn is_newest(&self, key: &[u8], offset: i64) -> bool {
        let newest = self.offsets.get(&KeyHash::of(key));
        newest.is_none_or(|&newest| offset >= newest + i64::from(bug!(NewestValueGoes)))
    }
}
