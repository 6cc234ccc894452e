//! The page's only source of randomness. It uses `Math.random`, which the browser tests replace with a seeded
//! generator.

/// Returns a random index in `0..of`.
pub(crate) fn random_index(of: usize) -> usize {
    (js_sys::Math::random() * of as f64) as usize
}

/// Returns a random seed for a troubleshooting lesson or a practice interview, so that each attempt differs.
pub(crate) fn seed() -> u64 {
    random_index(u32::MAX as usize) as u64
}
