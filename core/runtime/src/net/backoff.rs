//! Exponential backoff for retries.

/// Returns a delay that doubles with each failure from `initial_ms` to `max_ms`, with ±20% jitter. It is constant if
/// `max_ms` does not exceed `initial_ms`. `failures` starts at 1. Kafka's `ExponentialBackoff` also caps the jittered
/// value at `max_ms`.
pub fn backoff_ms(initial_ms: u64, max_ms: u64, failures: u32, rng: &mut fastrand::Rng) -> u64 {
    if max_ms <= initial_ms {
        return initial_ms;
    }
    let raised = initial_ms.saturating_mul(1 << failures.saturating_sub(1).min(20)).min(max_ms);
    raised * rng.u64(80..=120) / 100
}
