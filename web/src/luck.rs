//! All that the page leaves to chance. It comes from `Math.random` alone, which tests of the page replace by a seeded one.

/// One of `0..of`.
pub fn draw(of: usize) -> usize {
    (js_sys::Math::random() * of as f64) as usize
}

/// For what is another one each time: an incident, an interview.
pub fn seed() -> u64 {
    draw(u32::MAX as usize) as u64
}
