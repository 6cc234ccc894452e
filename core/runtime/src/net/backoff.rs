//! How long to wait before something is tried again.

/// Doubles with each failure, from `initial_ms` to `max_ms`, with 20 % jitter either way; constant where it cannot grow
/// (Kafka: `ExponentialBackoff`, which also caps the value with its jitter at `max_ms`). `failures` begins at 1.
pub fn backoff_ms(initial_ms: u64, max_ms: u64, failures: u32, rng: &mut fastrand::Rng) -> u64 {
    if max_ms <= initial_ms {
        return initial_ms;
    }
    let raised = initial_ms.saturating_mul(1 << failures.saturating_sub(1).min(20)).min(max_ms);
    raised * rng.u64(80..=120) / 100
}
