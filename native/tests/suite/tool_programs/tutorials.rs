//! The options and scripts that Kafka's quickstart and operations guide use.

use std::io::{BufRead, BufReader};

use lab_protocol::wire::batch::{Codec, batches};
use serde_json::{Value, json};

use super::{Tools, numbered};
use crate::lab::{Cluster, run, stderr};

impl Tools {
    #[track_caller]
    fn produce(&self, options: &str, lines: &str) {
        let output = self.feed(&format!("kafka-console-producer {options}"), lines.as_bytes());
        assert!(output.status.success(), "{options}: {}", stderr(&output));
    }

    /// Returns the codec of each batch in the first partition of `topic`.
    fn codecs(&self, topic: &str) -> Vec<Codec> {
        let segment = self.0.dir.path().join(format!("node-1/data/{topic}-0/{:020}.log", 0));
        batches(&std::fs::read(segment).unwrap().into()).map(|batch| batch.unwrap().header.codec().unwrap()).collect()
    }
}

#[test]
fn the_producer_compresses_and_takes_turns() {
    let tools = Tools::up();
    tools.topic("all", b"a\n");
    for codec in ["", " snappy", "=lz4"] {
        tools.produce(&format!("--topic all --compression-codec{codec}"), "a\n");
    }
    tools.produce("--topic all --command-property compression.type=zstd", "a\n");
    assert_eq!(tools.codecs("all"), Codec::ALL);
    assert_eq!(tools.text("kafka-console-consumer --topic all --from-beginning --max-messages 5"), "a\n".repeat(5));
    tools.fails("kafka-console-producer --topic all --compression-codec zip", "none, gzip, snappy, lz4 or zstd");

    // The broker rejects the batch, and its parts must stay compressed.
    tools.text("kafka-topics --create --topic small --config max.message.bytes=1000");
    tools.produce("--topic small --compression-codec", &numbered(500));
    let codecs = tools.codecs("small");
    assert!(codecs.len() > 1 && codecs.iter().all(|codec| *codec == Codec::Gzip), "{codecs:?}");
    assert_eq!(tools.text("kafka-console-consumer --topic small --from-beginning --max-messages 500"), numbered(500));

    tools.text("kafka-topics --create --topic turns --partitions 4");
    let class = "partitioner.class=org.apache.kafka.clients.producer.RoundRobinPartitioner";
    tools.produce(&format!("--topic turns --producer-property {class} --property parse.key=true"), &"k\tv\n".repeat(8));
    assert_eq!(tools.text("kafka-get-offsets --topic turns"), "turns:0:2\nturns:1:2\nturns:2:2\nturns:3:2\n");
}

#[test]
fn the_consumer_follows_the_topics_that_match_a_pattern() {
    let tools = Tools::up();
    for protocol in ["classic", "consumer"] {
        tools.topic(&format!("{protocol}-1"), b"first\n");
        tools.topic(&format!("not-{protocol}-1"), b"other\n");
        let mut consumer = tools.spawn(&format!(
            "kafka-console-consumer --include {protocol}-.|__.* --group {protocol} --from-beginning --max-messages 2 \
             --timeout-ms 60000 --command-property metadata.max.age.ms=100 --command-property group.protocol={protocol}"
        ));
        let mut lines = BufReader::new(consumer.stdout.take().unwrap()).lines().map(Result::unwrap);
        assert_eq!(lines.next().unwrap(), "first");

        tools.text(&format!("kafka-topics --delete --topic {protocol}-1"));
        tools.topic(&format!("{protocol}-2"), b"second\n");
        assert_eq!(lines.collect::<Vec<_>>(), ["second"], "{protocol}");
        assert!(consumer.wait().unwrap().success());
    }

    assert_eq!(tools.text("kafka-console-consumer --include none --from-beginning --timeout-ms 300"), "");
    tools.fails("kafka-console-consumer --include a --topic a", "Exactly one of");
    tools.fails("kafka-console-consumer --include a --partition 0", "The topic is required");
    tools.fails("kafka-console-consumer --include [", "invalid regex");
}

#[test]
fn the_offsets_formatter_prints_commits_and_their_tombstones() {
    let tools = Tools::up();
    tools.topic("t", b"a\nb\n");
    tools.text("kafka-consumer-groups --group g --topic t --reset-offsets --to-latest --execute");
    tools.text("kafka-consumer-groups --group g --delete");

    // The third record is the tombstone of the group itself.
    let read = "kafka-console-consumer --topic __consumer_offsets --from-beginning --max-messages 3 --formatter";
    let text = tools.text(&format!("{read} org.apache.kafka.tools.consumer.OffsetsMessageFormatter"));
    let lines: Vec<Value> = text.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let key = json!({"type": 1, "data": {"group": "g", "topic": "t", "partition": 0}});
    assert_eq!(lines[0]["key"], key);
    assert!(text.contains(r#""data":{"offset":2,"leaderEpoch":-1,"metadata":"","commitTimestamp":1"#), "{text}");
    assert_eq!(lines[1..], [json!({"key": key, "value": null})]);

    tools.fails(&format!("{read} org.apache.kafka.tools.consumer.GroupMetadataMessageFormatter"), "--decode --json");
    assert!(
        tools.0.client(&["consume", "__consumer_offsets", "--decode", "--json", "--exit"]).contains("GroupMetadata")
    );
}

#[test]
fn a_generated_plan_spreads_the_replicas_and_can_be_executed() {
    let cluster = Cluster::up(&["--brokers", "2", "--controllers", "1"]);
    cluster.control(&["add-broker", "--rack", "a"]);
    let address = format!("127.0.0.1:{}", cluster.port);
    let tools = Tools(cluster, address);
    tools.text("kafka-topics --create --topic t --replica-assignment 1:2,1:2");
    tools.write("topics.json", r#"{"topics": [{"topic": "t"}], "version": 1}"#);

    let generate = "kafka-reassign-partitions --generate --topics-to-move-json-file";
    let text = tools.text(&format!("{generate} topics.json --broker-list 3,2 --disable-rack-aware"));
    let lines: Vec<&str> = text.lines().collect();
    let ["Current partition replica assignment", current, "", "Proposed partition reassignment configuration", plan] =
        lines[..]
    else {
        panic!("{text}")
    };
    assert_eq!(current.matches(r#""replicas":[1,2]"#).count(), 2);
    assert!(plan.contains(r#"[2,3],"log_dirs":["any","any"]"#) && plan.contains("[3,2]"), "{plan}");

    for (arguments, error) in [
        ("topics.json --broker-list 2,3", "Add --disable-rack-aware"),
        ("topics.json --broker-list 1", "needs at least 2 brokers"),
        ("topics.json --broker-list 1,1", "duplicate entries: [1]"),
        ("topics.json --broker-list 1,2,7", "Unknown broker id 7"),
        ("topics.json --broker-list=", "expected broker ids"),
        (r#"{"topics":["t"]} --broker-list 1,2"#, "Invalid JSON"),
        (r#"{"topics":[{"topic":"u"}]} --broker-list 1,2"#, "Topic u not found"),
    ] {
        tools.fails(&format!("{generate} {arguments}"), error);
    }
    let executed = tools.text(&format!("kafka-reassign-partitions --execute --reassignment-json-file {plan}"));
    assert!(
        executed.contains(current) && executed.contains("started partition reassignments for t-0,t-1"),
        "{executed}"
    );
}

#[test]
fn kafkas_other_scripts_name_commands_that_exist() {
    let scripts = "connect-distributed connect-internal-topics connect-mirror-maker connect-plugin-path connect-standalone \
        kafka-client-metrics kafka-consumer-perf-test kafka-delegation-tokens kafka-dump-log kafka-e2e-latency kafka-jmx \
        kafka-metadata-shell kafka-preferred-replica-election kafka-producer-perf-test kafka-replica-verification \
        kafka-run-class kafka-server-start kafka-server-stop kafka-share-consumer-perf-test \
        kafka-streams-application-reset kafka-verifiable-consumer kafka-verifiable-producer \
        kafka-verifiable-share-consumer trogdor zookeeper-server-start";
    for script in scripts.split(' ') {
        let output = run(&["tool", &format!("bin/{script}.sh"), "--topic", "t"]);
        let text = stderr(&output);
        assert!(output.status.code() == Some(2) && text.lines().count() == 2 && text.contains("`kafka-lab "), "{text}");

        // The help is printed only if the words before it are valid.
        for command in text.split('`').filter_map(|part| part.strip_prefix("kafka-lab ")) {
            let words = command.split(' ').map(|word| if word.chars().all(char::is_uppercase) { "1" } else { word });
            let output = run(&words.chain(["--help"]).collect::<Vec<_>>());
            assert!(output.status.success(), "{command}: {}", stderr(&output));
        }
    }
}
