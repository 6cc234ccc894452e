//! A platform-independent hash, seed derivation, and Java's string hash, which Kafka uses for placement and ordering.

/// A non-cryptographic hasher that gives the same result on every platform. It fingerprints simulation runs, so that
/// two runs can be compared.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Fold(u64);

impl Fold {
    pub fn word(&mut self, word: u64) {
        self.0 = (self.0.rotate_left(5) ^ word).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    }

    pub fn bytes(&mut self, bytes: &[u8]) {
        let (chunks, rest) = bytes.as_chunks();
        for &chunk in chunks {
            self.word(u64::from_le_bytes(chunk));
        }
        let mut last = [0; 8];
        last[..rest.len()].copy_from_slice(rest);
        self.word(u64::from_le_bytes(last));
        self.word(bytes.len() as u64);
    }

    pub fn finish(self) -> u64 {
        mix(self.0)
    }
}

/// Derives a new random seed from `seed`, deterministically. The argument `what` is a number that identifies the new
/// seed's purpose. Different values of `what` give independent seeds.
pub fn child_seed(seed: u64, what: u64) -> u64 {
    mix(seed ^ mix(what))
}

/// The SplitMix64 finalizer (Steele, Lea, Flood 2014): every input bit affects every output bit.
fn mix(word: u64) -> u64 {
    let mut z = word.wrapping_add(0x9e37_79b9_7f4a_7c15);
    z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}

/// Java's `String.hashCode`: computed over UTF-16 code units with wrapping arithmetic.
pub fn java_hash(text: &str) -> i32 {
    text.encode_utf16().fold(0_i32, |hash, unit| hash.wrapping_mul(31).wrapping_add(i32::from(unit)))
}

/// Returns the bucket (0 to 15) in which a small Java `HashMap`, of up to 12 entries, puts the key `text`. Kafka breaks
/// some ties by such a map's iteration order, which is bucket order.
pub fn hash_map_slot(text: &str) -> i32 {
    let hash = java_hash(text);
    (hash ^ ((hash as u32) >> 16) as i32) & 15
}

/// Kafka's murmur2 (`Utils.murmur2`). It maps keys to partitions, so it must never change.
pub fn murmur2(data: &[u8]) -> i32 {
    const M: u32 = 0x5bd1_e995;
    const SEED: u32 = 0x9747_b28c;
    let mut hash = SEED ^ data.len() as u32;
    let (words, rest) = data.as_chunks();
    for &word in words {
        let mut k = u32::from_le_bytes(word).wrapping_mul(M);
        k ^= k >> 24;
        hash = hash.wrapping_mul(M) ^ k.wrapping_mul(M);
    }
    if !rest.is_empty() {
        let mut last = [0; 4];
        last[..rest.len()].copy_from_slice(rest);
        hash = (hash ^ u32::from_le_bytes(last)).wrapping_mul(M);
    }
    hash ^= hash >> 13;
    hash = hash.wrapping_mul(M);
    (hash ^ (hash >> 15)) as i32
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn order_and_length_matter() {
        let fold = |parts: &[&[u8]]| {
            let mut fold = Fold::default();
            parts.iter().for_each(|p| fold.bytes(p));
            fold.finish()
        };
        assert_ne!(fold(&[b"ab", b"c"]), fold(&[b"a", b"bc"]));
        assert_ne!(fold(&[b"ab"]), fold(&[b"ab\0"]));
        assert_ne!(fold(&[b"a", b"b"]), fold(&[b"b", b"a"]));
        assert_eq!(fold(&[b"the same anywhere"]), 11_965_070_538_642_820_102);
    }
}
