//! Exponential backoff for retries.

/// Returns the delay before a retry. It starts at `initial_ms` when `failures` is 1, doubles with each failure up to
/// `max_ms`, and has ±20% jitter. If `max_ms` does not exceed `initial_ms`, the delay is always `initial_ms`. Unlike
/// this function, Kafka's `ExponentialBackoff` also caps the jittered value at `max_ms`.
pub fn backoff_ms(initial_ms: u64, max_ms: u64, failures: u32, rng: &mut fastrand::Rng) -> u64 {
    if max_ms <= initial_ms {
        return initial_ms;
    }
    let raised = initial_ms.saturating_mul(1 << failures.saturating_sub(1).min(20)).min(max_ms);
    raised * rng.u64(80..=120) / 100
}
