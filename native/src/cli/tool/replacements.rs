//! What to use in place of the scripts in Kafka's `bin` directory that `kafka-lab tool` does not implement.

/// The names of scripts, separated by spaces, and their replacement. Tutorials still use some that Kafka has removed.
const REPLACEMENTS: &[(&str, &str)] = &[
    ("kafka-server-start", "Use `kafka-lab node --config FILE` for one node, or `kafka-lab up` for a whole cluster."),
    (
        "kafka-server-stop",
        "Press Ctrl-C in the node's terminal, or send it SIGTERM. In a local cluster, use `kafka-lab stop ID`.",
    ),
    ("kafka-producer-perf-test", "Use `kafka-lab perf produce TOPIC --records N --size BYTES`."),
    ("kafka-consumer-perf-test", "Use `kafka-lab perf consume TOPIC --records N`."),
    ("kafka-e2e-latency", "Use `kafka-lab perf e2e TOPIC --records N`."),
    ("kafka-dump-log", "Use `kafka-lab log dump FILE`."),
    ("kafka-metadata-shell", "Use `kafka-lab log dump FILE --metadata` to print the records of a metadata segment."),
    ("kafka-verifiable-producer", "Use `kafka-lab produce TOPIC --json`, which prints the result of every batch."),
    ("kafka-verifiable-consumer", "Use `kafka-lab consume TOPIC --group GROUP --json`."),
    ("kafka-verifiable-share-consumer", "Use `kafka-lab tool kafka-console-share-consumer --topic TOPIC`."),
    (
        "kafka-replica-verification",
        "Use `kafka-lab tool kafka-topics --describe --under-replicated-partitions` to find lagging replicas.",
    ),
    (
        "kafka-streams-application-reset",
        "Use `kafka-lab groups reset-offsets GROUP --to earliest` with the application's ID, and \
         `kafka-lab topics delete TOPIC` for each of its internal topics.",
    ),
    ("kafka-jmx", "The lab has no JMX. Use `kafka-lab up --metrics-port PORT`, and read /metrics there."),
    ("trogdor", "Use `kafka-lab perf` for load, and `kafka-lab fault` or `kafka-lab chaos` for faults."),
    (
        "kafka-run-class",
        "The lab runs no Java classes. Use `kafka-lab log dump FILE` for DumpLogSegments, and \
         `kafka-lab tool kafka-get-offsets` for GetOffsetShell.",
    ),
    (
        "connect-standalone connect-distributed connect-mirror-maker connect-plugin-path connect-internal-topics \
         kafka-share-consumer-perf-test kafka-client-metrics",
        "Run Apache Kafka's own script, which needs Java. `kafka-lab status` shows the bootstrap servers.",
    ),
    ("kafka-delegation-tokens", "The lab has no delegation tokens. `kafka-lab up --secure` creates SCRAM users."),
    ("kafka-mirror-maker", "Kafka has removed it. Run Apache Kafka's connect-mirror-maker.sh, which needs Java."),
    (
        "kafka-preferred-replica-election",
        "Use `kafka-lab tool kafka-leader-election --election-type preferred --all-topic-partitions`.",
    ),
    (
        "zookeeper-server-start zookeeper-server-stop zookeeper-shell zookeeper-security-migration",
        "Skip this step: like Kafka 4, the lab has no ZooKeeper. `kafka-lab up` starts controllers and brokers.",
    ),
];

/// Returns the advice for `script`, which may have a directory and `.sh`.
pub(super) fn find(script: &str) -> Option<&'static str> {
    let name = script.rsplit('/').next()?.trim_end_matches(".sh");
    REPLACEMENTS.iter().find(|(names, _)| names.split(' ').any(|known| known == name)).map(|(_, advice)| *advice)
}
