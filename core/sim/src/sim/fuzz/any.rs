//! Generates the `any` scenario, which differs for each seed. It is generated as text, so that it is readable, fits in
//! a link, and can be shrunk by dropping options.
//!
//! Each setting may also keep Kafka's default, since some bugs need other settings to be absent.

/// Generates a random cluster with topics and clients from `seed`, as comma-separated text that `Scenario::parse`
/// accepts.
///
/// `finish` can change the result, for example to use another group protocol.
pub(super) fn generate(seed: u64, finish: fn(&mut Generator)) -> String {
    let mut draw = Generator { rng: fastrand::Rng::with_seed(seed ^ 0xA_11), text: "crowd,quiet".into() };
    draw.cluster();
    draw.topics();
    let transactions = draw.rng.u8(..100) < 40;
    draw.producers(transactions);
    draw.consumers(transactions);
    draw.compaction(transactions);
    if transactions {
        draw.transactions();
        draw.applications();
    }
    // A separate generator, so that the choices above stay the same for each seed.
    draw.rng = fastrand::Rng::with_seed(seed ^ 0x5E_6A);
    draw.segments_without_timestamps();
    draw.storage_pressure();
    draw.fit_application_batches();
    draw.oversized_batches();
    finish(&mut draw);
    draw.text
}

pub(super) struct Generator {
    pub rng: fastrand::Rng,
    pub text: String,
}

impl Generator {
    /// With a probability of `percent` percent, appends `key=value` to the scenario text, choosing the value at random
    /// from `values`. Otherwise the setting keeps its default.
    pub(super) fn option(&mut self, percent: u8, key: &str, values: &[&str]) {
        let value = values[lab_common::random::index(&mut self.rng, values.len())];
        if self.rng.u8(..100) < percent {
            self.text.push_str(&format!(",{key}={value}"));
        }
    }

    fn cluster(&mut self) {
        self.option(30, "brokers", &["1", "2", "4", "5"]);
        self.option(20, "controllers", &["1", "5"]);
        self.option(50, "latency", &["0", "1", "20", "80"]);
        self.option(30, "jitter", &["0", "5", "50"]);
        self.option(50, "fsync", &["0", "20", "150"]);
        // At two per second, `NoOp` records would make up a quarter of all frames.
        self.option(75, "metadata.max.idle.interval.ms", &["0", "5000"]);
        self.option(40, "replica.lag.time.max.ms", &["1500", "4000", "10000"]);
        self.option(20, "replica.fetch.max.bytes", &["1", "300", "5000"]);
        self.option(20, "replica.fetch.response.max.bytes", &["1", "2000"]);
        self.option(20, "replica.fetch.wait.max.ms", &["100", "1000", "1400"]);
        self.option(20, "replica.high.watermark.checkpoint.interval.ms", &["500", "60000"]);
        self.option(30, "broker.session.timeout.ms", &["3000", "6000", "18000"]);
        self.option(30, "metadata.log.max.record.bytes.between.snapshots", &["200", "1000", "5000"]);
        self.option(40, "leader.imbalance.check.interval.seconds", &["3", "10", "30"]);
        self.option(15, "controlled.shutdown.enable", &["false"]);
        self.option(40, "group.initial.rebalance.delay.ms", &["0", "500"]);
        self.option(30, "log.retention.check.interval.ms", &["2000", "10000"]);
        self.option(20, "offsets.topic.num.partitions", &["1", "2"]);
        self.option(20, "offsets.topic.replication.factor", &["1", "2"]);
    }

    fn topics(&mut self) {
        self.option(60, "partitions", &["1", "2", "4", "6"]);
        self.option(50, "rf", &["1", "2", "3", "4"]);
        self.option(60, "min", &["1", "1", "3"]);
        self.option(50, "internal.segment.bytes", &["300", "1000", "5000", "20000"]);
        self.option(40, "index.interval.bytes", &["0", "100", "500"]);
        self.option(20, "segment.ms", &["1000", "10000"]);
        self.option(15, "segment.index.bytes", &["24", "112"]);
        self.option(20, "retention.bytes", &["2000", "20000"]);
        self.option(20, "retention.ms", &["5000", "30000"]);
        self.option(30, "file.delete.delay.ms", &["0", "1000"]);
        self.option(10, "compression.type", &["gzip", "snappy", "lz4", "zstd", "uncompressed"]);
        self.option(10, "message.timestamp.type", &["LogAppendTime"]);
        self.option(10, "unclean.leader.election.enable", &["true"]);
    }

    fn compaction(&mut self, transactions: bool) {
        if self.rng.u8(..100) >= 35 {
            return;
        }
        self.option(100, "cleanup.policy", &["compact", "compact", "\"compact,delete\""]);
        // One segment per batch, with all of them recopied for each new one, would take minutes.
        let stays =
            |option: &&str| !option.starts_with("segment.index.bytes=") && !option.starts_with("file.delete.delay");
        self.text = self.text.split(',').filter(stays).collect::<Vec<_>>().join(",");
        self.text.push_str(",segment.index.bytes=1000,file.delete.delay.ms=1000");
        self.option(100, "log.cleaner.min.cleanable.ratio", &["0.03", "0.1", "0.3"]);
        self.option(100, "log.cleaner.backoff.ms", &["500", "1000", "5000"]);
        // This makes the coordinators' logs get compacted too.
        self.option(70, "log.roll.ms", &["2000", "10000"]);
        self.option(30, "min.compaction.lag.ms", &["1000", "10000"]);
        self.option(20, "log.cleaner.dedupe.buffer.size", &["120", "1000"]);
        self.option(70, "deletes", &["2", "7"]);
        // Markers also expire after this time, and a replica that is down for longer never learns a transaction's
        // outcome.
        self.option(if transactions { 0 } else { 60 }, "delete.retention.ms", &["1000", "10000"]);
    }

    /// Randomly adds settings that produce log segments without timestamps, so that retention must use the file's
    /// modification time. A segment has no timestamps if compaction emptied it or its records have none.
    fn segments_without_timestamps(&mut self) {
        if self.text.contains("cleanup.policy") && self.rng.u8(..100) < 20 {
            self.text = self.text.replace("cleanup.policy=compact", "cleanup.policy=\"compact,delete\"");
            self.replace("internal.segment.bytes", &["500", "1000"]);
        }
        if self.rng.u8(..100) < 12 {
            // Not idempotent, because a broker expires the state of a producer whose last timestamp is -1.
            self.text.push_str(",producer P5 timestamps=off enable.idempotence=false");
            self.replace("internal.segment.bytes", &["500", "1000"]);
            self.replace("retention.ms", &["5000", "10000"]);
            self.replace("log.retention.check.interval.ms", &["2000"]);
        }
    }

    /// Randomly adds scenario settings that stress log storage. A small `log.cleaner.dedupe.buffer.size` forces
    /// compaction to make several passes. A small `index.interval.bytes` gives recovery and truncation more index
    /// entries to rebuild. Short retention deletes records before a stopped follower has fetched them.
    fn storage_pressure(&mut self) {
        let is_compacted = self.text.contains("cleanup.policy");
        if is_compacted && self.rng.u8(..100) < 40 {
            self.replace("log.cleaner.dedupe.buffer.size", &["72", "120", "240"]);
            self.replace("internal.segment.bytes", &["1000", "3000"]);
        }
        if self.rng.u8(..100) < 40 {
            self.replace("index.interval.bytes", &["0", "100"]);
        }
        if !is_compacted && self.rng.u8(..100) < 30 {
            self.replace("internal.segment.bytes", &["500", "1000", "3000"]);
            self.replace("log.retention.check.interval.ms", &["500", "2000"]);
            match self.rng.bool() {
                true => self.replace("retention.ms", &["3000", "8000"]),
                false => self.replace("retention.bytes", &["1000", "4000"]),
            }
        }
    }

    /// Caps the applications' `batch.size` at their output topic's segment size, if the scenario sets one. A larger
    /// batch would fail with `RECORD_LIST_TOO_LARGE`, and the application would resend it forever, as on Apache Kafka.
    fn fit_application_batches(&mut self) {
        // A topic setting applies to the topics that precede it.
        let Some((_, later)) = self.text.split_once(",topic payments") else { return };
        let Some(bytes) = later.split(',').find_map(|it| it.strip_prefix("internal.segment.bytes=")) else { return };
        let names = later.split(',').filter_map(|it| it.strip_prefix("application ")?.split(' ').next());
        let limits: String = names.map(|name| format!(",{name}.batch.size={bytes}")).collect();
        self.text.push_str(&limits);
    }

    /// Sets `key` in the scenario text to a random one of `values`, removing any earlier setting of that key.
    pub(super) fn replace(&mut self, key: &str, values: &[&str]) {
        let others = self.text.split(',').filter(|option| option.split_once('=').is_none_or(|(name, _)| name != key));
        self.text = others.collect::<Vec<_>>().join(",");
        self.option(100, key, values);
    }

    fn producers(&mut self, transactions: bool) {
        for name in ["P1", "P2", "P3", "P4"] {
            let is_first = name == "P1";
            if !is_first && self.rng.u8(..100) < 60 {
                self.text.push_str(&format!(",without={name}"));
                continue;
            }
            if transactions && self.rng.u8(..100) < 65 {
                // Sometimes two producers share a transactional id, and one fences the other.
                self.option(100, &format!("{name}.transactional.id"), &[name, name, "P1"]);
                self.option(100, &format!("{name}.transaction"), &["100", "1000", "3000", "8000"]);
                self.option(70, &format!("{name}.aborts"), &["2", "3", "5"]);
                self.option(60, &format!("{name}.transaction.timeout.ms"), &["5000", "15000"]);
            } else if !is_first {
                // The first producer always keeps its delivery guarantees.
                self.option(40, &format!("{name}.acks"), &["0", "1"]);
                self.option(30, &format!("{name}.enable.idempotence"), &["false"]);
            }
            self.option(30, &format!("{name}.linger.ms"), &["0", "1", "200"]);
            self.option(30, &format!("{name}.batch.size"), &["1", "500", "2000"]);
            self.option(20, &format!("{name}.max.in.flight.requests.per.connection"), &["1", "2"]);
            self.option(30, &format!("{name}.request.timeout.ms"), &["500", "2000", "10000"]);
            self.option(20, &format!("{name}.delivery.timeout.ms"), &["5000", "20000"]);
        }
    }

    fn consumers(&mut self, transactions: bool) {
        // With the default, clients would not discover new partitions before the run ends.
        self.option(100, "metadata.max.age.ms", &["5000", "30000"]);
        for name in ["A", "B", "C", "D", "E", "F"] {
            // At least one consumer is needed, standalone or in a group.
            let percent = match name {
                "A" => 40,
                "B" => 0,
                _ => 60,
            };
            if self.rng.u8(..100) < percent {
                self.text.push_str(&format!(",without={name}"));
                continue;
            }
            self.option(if transactions { 70 } else { 0 }, &format!("{name}.isolation.level"), &["read_committed"]);
            self.option(25, &format!("{name}.processing"), &["1", "20", "200"]);
            if name != "A" {
                self.option(25, &format!("{name}.group.instance.id"), &[name]);
            }
        }
        self.option(60, "partition.assignment.strategy", &["range", "roundrobin", "sticky", "cooperative-sticky"]);
        self.option(50, "commit", &["before", "after", "async", "on-revoke"]);
        self.option(40, "session.timeout.ms", &["6000", "10000", "20000"]);
        self.option(20, "heartbeat.interval.ms", &["500", "1500"]);
        self.option(40, "max.poll.interval.ms", &["4000", "10000", "30000"]);
        self.option(40, "max.poll.records", &["1", "10", "50"]);
        self.option(30, "auto.commit.interval.ms", &["1000", "2000"]);
        self.option(20, "fetch.max.bytes", &["1", "1000"]);
        self.option(20, "max.partition.fetch.bytes", &["1", "1000"]);
    }

    fn transactions(&mut self) {
        self.option(100, "transaction.state.log.num.partitions", &["1", "2", "4"]);
        self.option(50, "transaction.abort.timed.out.transaction.cleanup.interval.ms", &["1000", "3000"]);
    }

    /// Adds up to two transactional consume-transform-produce applications to the scenario. They share a consumer
    /// group, read the `orders` topic and write to `payments`.
    fn applications(&mut self) {
        let names = &["T1", "T2"][..usize::from(self.rng.u8(..4).saturating_sub(1))];
        if names.is_empty() {
            return;
        }
        self.text.push_str(",topic payments partitions=2");
        for name in names {
            self.text.push_str(&format!(",application {name} subscribe=orders into=payments group.id=paying"));
            self.option(40, &format!("{name}.aborts"), &["2", "5"]);
            self.option(60, &format!("{name}.processing"), &["1", "20", "200"]);
            // With one record per transaction, it would not finish before the deadline.
            self.option(60, &format!("{name}.max.poll.records"), &["5", "10", "50"]);
            self.option(30, &format!("{name}.transaction.timeout.ms"), &["3000", "10000"]);
            self.option(60, &format!("{name}.session.timeout.ms"), &["6000", "10000"]);
            self.option(100, &format!("{name}.metadata.max.age.ms"), &["5000", "30000"]);
        }
        self.option(10, "exactly-once", &["off"]);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::Scenario;

    #[test]
    fn every_seed_draws_a_scenario() {
        for seed in 0..1000 {
            let families: [fn(&mut Generator); 6] = [
                |_| {},
                Generator::consumer_groups,
                Generator::share_groups,
                Generator::storage,
                Generator::security,
                Generator::tiered,
            ];
            let text = generate(seed, families[seed as usize % families.len()]);
            let scenario = Scenario::parse(&text).unwrap_or_else(|why| panic!("{text}: {why}"));
            assert_eq!(scenario.name, text);
            assert_eq!(scenario.consumers().filter(|c| c.name == "B").count(), 1);
        }
    }

    #[test]
    fn an_applications_batches_fit_in_the_segments_of_its_output_topic() {
        let mut checked = 0;
        for seed in 0..1000 {
            let scenario = Scenario::parse(&generate(seed, |_| {})).unwrap();
            for application in scenario.applications() {
                let output = scenario.topics.iter().find(|topic| topic.name == application.into).unwrap();
                for (_, bytes) in output.configs.iter().filter(|(key, _)| key == "internal.segment.bytes") {
                    let batch_size: u64 = application.get("batch.size").parse().unwrap();
                    assert!(batch_size <= bytes.parse().unwrap(), "seed {seed}");
                    checked += 1;
                }
            }
        }
        assert!(checked > 0);
    }
}
