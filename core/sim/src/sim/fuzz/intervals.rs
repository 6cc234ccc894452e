//! Intervals and time-outs from wide ranges, to find code that depends on the ratio of two unrelated timers.
//!
//! The ranges end where a cluster cannot work, or cannot converge in time. A time-out exceeds a round trip and a sync
//! of the slowest generated cluster, and nothing that convergence waits for takes longer than a minute.

use std::ops::RangeInclusive;

use super::any::Generator;
use crate::sim::Scenario;

const MINUTE: u64 = 60_000;
const HOUR: u64 = 60 * MINUTE;

/// The settings that are independent of each other.
const RANGES: [(&str, RangeInclusive<u64>); 30] = [
    // Background tasks.
    ("log.retention.check.interval.ms", 50..=5 * MINUTE),
    ("log.flush.scheduler.interval.ms", 100..=10 * MINUTE),
    ("log.cleaner.backoff.ms", 200..=MINUTE),
    ("log.segment.delete.delay.ms", 1..=MINUTE),
    ("replica.high.watermark.checkpoint.interval.ms", 100..=10 * MINUTE),
    ("leader.imbalance.check.interval.seconds", 1..=300),
    ("metadata.log.max.snapshot.interval.ms", 1000..=HOUR),
    // This check deletes an empty group between the two JoinGroup requests of its first member (KIP-394), so it must
    // not run during every round trip.
    ("offsets.retention.check.interval.ms", 1000..=10 * MINUTE),
    ("transaction.abort.timed.out.transaction.cleanup.interval.ms", 100..=30_000),
    ("transaction.remove.expired.transaction.cleanup.interval.ms", 100..=HOUR),
    ("remote.log.manager.task.interval.ms", 100..=30_000),
    // Kafka's guarantees end when this state expires, so it outlasts the longest run.
    ("producer.id.expiration.ms", 3 * HOUR..=24 * HOUR),
    ("transactional.id.expiration.ms", 3 * HOUR..=7 * 24 * HOUR),
    // Time-outs and back-offs of the nodes.
    ("controller.quorum.election.timeout.ms", 700..=4000),
    ("controller.quorum.election.backoff.max.ms", 100..=4000),
    ("controller.quorum.fetch.timeout.ms", 1500..=8000),
    ("controller.quorum.request.timeout.ms", 1500..=10_000),
    ("controller.quorum.retry.backoff.ms", 10..=500),
    ("controller.socket.timeout.ms", 1500..=MINUTE),
    ("initial.broker.registration.timeout.ms", 15_000..=5 * MINUTE),
    ("connections.max.idle.ms", 15_000..=HOUR),
    ("socket.connection.setup.timeout.ms", 500..=30_000),
    ("log.dir.failure.timeout.ms", 100..=MINUTE),
    ("replica.fetch.backoff.ms", 100..=10_000),
    ("offsets.commit.timeout.ms", 1500..=30_000),
    ("group.initial.rebalance.delay.ms", 1..=10_000),
    ("remote.fetch.max.wait.ms", 300..=5000),
    ("remote.list.offsets.request.timeout.ms", 1000..=MINUTE),
    // Clients.
    ("metadata.max.age.ms", 1000..=MINUTE),
    ("auto.commit.interval.ms", 500..=30_000),
];

/// Returns the scenario `text` with other intervals and time-outs. A third of the seeds keep theirs, and in the others
/// each setting changes with a probability of one half.
pub(super) fn vary(seed: u64, text: String) -> String {
    let mut draw = Generator { rng: fastrand::Rng::with_seed(seed ^ 0x71_3E), text };
    if draw.rng.u8(..3) == 0 {
        return draw.text;
    }
    for (key, range) in RANGES {
        if draw.rng.bool() {
            draw.within(key, range);
        }
    }
    draw.related_timeouts();
    draw.text
}

impl Generator {
    /// Varies the settings whose ranges depend on each other.
    fn related_timeouts(&mut self) {
        let scenario = Scenario::parse(&self.text).expect("a generated scenario is valid");
        if self.rng.bool() {
            let session_ms = self.within("broker.session.timeout.ms", 2000..=30_000);
            self.within("broker.heartbeat.interval.ms", 300..=session_ms / 3);
        }
        // `KafkaConfig.validateValues`: a fetch waits no longer than the lag limit and the socket's time-out.
        let mut wait_ms = scenario.node_config.replica_fetch_wait_max_ms;
        if self.rng.bool() {
            let lag_ms = self.within("replica.lag.time.max.ms", 1500..=MINUTE);
            wait_ms = self.within("replica.fetch.wait.max.ms", 200..=(lag_ms / 2).min(5000));
            self.within("replica.socket.timeout.ms", wait_ms + 1000..=MINUTE);
        }
        // A member's session is at least `group.min.session.timeout.ms`.
        if self.rng.bool() {
            let session_ms = self.within("session.timeout.ms", 6000..=MINUTE);
            self.within("heartbeat.interval.ms", 500..=session_ms / 3);
        }
        // A follower whose idle fetch times out never learns the high watermark (`BrokerBlockingSender`).
        for broker in &scenario.brokers {
            if self.rng.bool() {
                self.within(&format!("{broker}.request.timeout.ms"), wait_ms.max(500) + 1000..=MINUTE);
            }
        }
        // `KafkaProducer.configureDeliveryTimeout`.
        for producer in scenario.producers() {
            if self.rng.bool() {
                let name = &producer.name;
                let request_ms = self.within(&format!("{name}.request.timeout.ms"), 500..=30_000);
                self.within(&format!("{name}.delivery.timeout.ms"), producer.linger_ms + request_ms..=2 * MINUTE);
            }
        }
    }

    /// Sets `key` to a random value in `range`, and returns the value.
    fn within(&mut self, key: &str, range: RangeInclusive<u64>) -> u64 {
        let value = log_uniform(&mut self.rng, &range);
        self.replace(key, &[&value.to_string()]);
        value
    }
}

/// Returns a value in `range`, with the same probability for each power of two. It uses no floating-point function,
/// whose result could differ between platforms.
fn log_uniform(rng: &mut fastrand::Rng, range: &RangeInclusive<u64>) -> u64 {
    assert!(!range.is_empty(), "the range {range:?} is empty");
    loop {
        let power = rng.u32(range.start().ilog2()..=range.end().ilog2());
        let value = rng.u64(1 << power..2 << power);
        if range.contains(&value) {
            return value;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::fuzz::{STORAGE_FAMILIES, scenario};

    #[test]
    fn each_order_of_magnitude_is_equally_likely() {
        let mut rng = fastrand::Rng::with_seed(1);
        let mut counts = [0; 3];
        for _ in 0..3000 {
            counts[log_uniform(&mut rng, &(100..=99_999)).ilog10() as usize - 2] += 1;
        }
        assert!(counts.iter().all(|count| (900..1100).contains(count)), "{counts:?}");
    }

    #[test]
    fn every_seed_has_valid_and_related_timeouts() {
        for seed in 0..300 {
            let config = scenario(seed, STORAGE_FAMILIES[seed as usize % 3]).unwrap().node_config;
            assert!(config.broker_heartbeat_interval_ms < config.broker_session_timeout_ms, "seed {seed}");
            assert!(config.replica_fetch_wait_max_ms <= config.replica_lag_time_max_ms, "seed {seed}");
        }
    }
}
