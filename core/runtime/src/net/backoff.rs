//! Exponential backoff for retries.

/// Returns the delay before a retry: `initial_ms` after the first failure, doubling with each further failure up to
/// `max_ms`. Then applies ±20% jitter, so the delay may exceed `max_ms`, unlike in Kafka's `ExponentialBackoff`. If
/// `max_ms` is at most `initial_ms`, returns exactly `initial_ms`.
pub fn backoff_ms(initial_ms: u64, max_ms: u64, failures: u32, rng: &mut fastrand::Rng) -> u64 {
    if max_ms <= initial_ms {
        return initial_ms;
    }
    let raised = initial_ms.saturating_mul(1 << failures.saturating_sub(1).min(20)).min(max_ms);
    raised * rng.u64(80..=120) / 100
}
