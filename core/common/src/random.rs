//! Random choices that are the same on 32-bit and 64-bit targets. `fastrand` generates a `usize` from the platform's
//! word size, so one seed would give different clusters on wasm32 and native.

/// Returns a random index below `len`, which must not be 0.
pub fn index(rng: &mut fastrand::Rng, len: usize) -> usize {
    rng.u64(..len as u64) as usize
}

/// Shuffles a list uniformly (Fisher-Yates).
pub fn shuffle<T>(rng: &mut fastrand::Rng, list: &mut [T]) {
    for i in 1..list.len() {
        list.swap(i, index(rng, i + 1));
    }
}
