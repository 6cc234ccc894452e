//! Tests of Java's consumers in share groups (KIP-932) and consumer groups (KIP-848). Skipped, with the reason, if a
//! JDK or Kafka's jars are missing.

use std::{
    collections::BTreeSet,
    fs,
    io::{BufRead, BufReader, Write},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    sync::mpsc::{Receiver, channel},
};

use crate::{
    kafka::Kafka,
    lab::{self, Cluster, DEADLINE, until},
    skip,
};

const RECORDS: usize = 290;

/// Kills the partition's leader, and later the share coordinator, while the consumer holds unprocessed records.
#[test]
fn a_share_consumer_loses_no_record_when_brokers_are_killed() {
    let Some(kafka) = find_kafka() else { return };
    let cluster = cluster_with_jobs(3);
    let mut consumer = Consumer::start(&kafka, "share", &cluster);
    for topic in ["jobs", "__share_group_state"] {
        while consumer.next_line() != "holding" {}
        let leader = until("a full ISR", || cluster.partition(topic).filter(|(_, isr)| *isr == 3)).0;
        cluster.control(&["kill", &leader.to_string()]);
        consumer.resume();
        until("a new leader", || cluster.partition(topic).filter(|(new, _)| ![leader, -1].contains(new)));
        cluster.control(&["start", &leader.to_string()]);
    }
    consumer.process_all();
    assert!(consumer.acknowledged.len() >= 100, "the check for redelivery needs confirmed acknowledgements");
}

/// Kills the partition's leader while rejected records wait for their dead letters, whose topic has no leader.
#[test]
fn rejected_records_reach_the_dead_letter_topic_although_the_leader_is_killed() {
    if skip::unless_full_run() {
        return;
    }
    let Some(kafka) = find_kafka() else { return };
    let cluster = cluster_with_jobs(3);
    let leader = until("a full ISR", || cluster.partition("jobs").filter(|(_, isr)| *isr == 3)).0;
    let (leader, other) = (leader.to_string(), (leader % 3 + 1).to_string());
    let tool = |line: &str| {
        let output =
            lab::lab(&["tool"]).args(line.split(' ')).args(["--bootstrap-server", &cluster.bootstrap()]).output();
        String::from_utf8(output.unwrap().stdout).unwrap()
    };
    tool(&format!(
        "kafka-topics --create --topic dlq.jobs --replica-assignment {other} --config errors.deadletterqueue.group.enable=true"
    ));
    tool(
        "kafka-configs --alter --entity-type groups --entity-name workers --add-config \
         errors.deadletterqueue.topic.name=dlq.jobs,errors.deadletterqueue.copy.record.enable=true",
    );
    // Another group creates the internal topics, which need all three brokers.
    tool(
        "kafka-configs --alter --entity-type groups --entity-name first --add-config share.auto.offset.reset=earliest",
    );
    assert_eq!(tool("kafka-console-share-consumer --topic jobs --group first --max-messages 1"), "0\n");
    cluster.control(&["stop", &other]);
    until("the dead-letter topic to go offline", || cluster.partition("dlq.jobs").filter(|(leader, _)| *leader == -1));
    let mut consumer = Consumer::start(&kafka, "reject", &cluster);
    while consumer.acknowledged.len() < RECORDS {
        consumer.next_line();
    }
    cluster.control(&["kill", &leader]);
    cluster.control(&["start", &other]);
    let values = cluster.consume_all("dlq.jobs", RECORDS).into_iter().map(|value| value.parse().unwrap());
    assert_eq!(values.collect::<BTreeSet<usize>>(), (0..RECORDS).collect());
}

#[test]
fn kafka_decodes_the_records_of_both_coordinators() {
    let Some(kafka) = find_kafka() else { return };
    let cluster = cluster_with_jobs(1);
    let mut member = Consumer::start(&kafka, "consumer", &cluster);
    Consumer::start(&kafka, "share", &cluster).process_all();
    assert!(until("the consumer to leave", || member.process.try_wait().unwrap()).success());

    let dumped = kafka.dump_log(&["--offsets-decoder"], &segments(cluster.dir.path(), "__consumer_offsets-0"));
    // An offset commit, and every record type that Kafka 4.3 writes for a consumer group or a share group.
    for record_type in [1, 3, 5, 6, 7, 8, 10, 11, 12, 13, 14, 15, 16] {
        let key = format!(r#"key: {{"type":"{record_type}""#);
        let decoded = |line: &str| line.contains(&key) && line.contains(r#"payload: {"version""#);
        assert!(dumped.lines().any(decoded), "{key}\n{dumped}");
    }
    for field in [
        r#""subscribedTopicRegex":"jo.*""#,
        r#""topics":["jobs"]"#,
        r#""topicName":"jobs","partitions":[0]"#,
        r#""classicMemberMetadata":null"#,
    ] {
        assert!(dumped.contains(field), "{field}\n{dumped}");
    }
    let state =
        kafka.dump_log(&["--share-group-state-decoder"], &segments(cluster.dir.path(), "__share_group_state-0"));
    for field in [r#"{"type":"0","data":{"groupId":"workers""#, r#"{"type":"1""#, r#""deliveryCount":1"#] {
        assert!(state.contains(field), "{field}\n{state}");
    }
    assert!(!dumped.contains("Error at offset") && !state.contains("Error at offset"), "{dumped}\n{state}");
}

fn find_kafka() -> Option<Kafka> {
    if Command::new("javac").arg("-version").output().is_err() {
        skip::missing_tool("javac");
        return None;
    }
    Kafka::find()
}

/// Starts a cluster whose topic `jobs` has one partition of records, which the share group `workers` reads from the start.
fn cluster_with_jobs(brokers: usize) -> Cluster {
    let brokers = brokers.to_string();
    let mut args = vec!["--brokers", &brokers, "--controllers", "1"];
    for setting in [
        "offsets.topic.num.partitions=1",
        "share.coordinator.state.topic.num.partitions=1",
        "group.share.record.lock.duration.ms=15000",
        "group.share.min.heartbeat.interval.ms=500",
        "group.share.heartbeat.interval.ms=500",
    ] {
        args.extend(["--config", setting]);
    }
    let cluster = Cluster::up(&args);
    cluster.client(&["topics", "create", "jobs", "--partitions", "1", "--replication-factor", &brokers]);
    let mut configs =
        lab::lab(&["tool", "kafka-configs", "--bootstrap-server", &format!("127.0.0.1:{}", cluster.port)]);
    configs.args(["--alter", "--entity-type", "groups", "--entity-name", "workers"]);
    let output = configs.args(["--add-config", "share.auto.offset.reset=earliest"]).output().unwrap();
    assert!(output.status.success(), "{}", lab::stderr(&output));
    cluster.produce("jobs", &(0..RECORDS).map(|n| n.to_string()).collect::<Vec<_>>());
    cluster
}

/// Returns the segment files of `partition` anywhere under `dir`.
fn segments(dir: &Path, partition: &str) -> Vec<PathBuf> {
    let paths = fs::read_dir(dir).into_iter().flatten().flatten().map(|entry| entry.path());
    let is_segment = |path: &Path| dir.ends_with(partition) && path.extension().is_some_and(|suffix| suffix == "log");
    paths.flat_map(|path| if is_segment(&path) { vec![path] } else { segments(&path, partition) }).collect()
}

/// A process of `clients/Groups.java`, which is killed when dropped.
struct Consumer {
    process: Child,
    lines: Receiver<String>,
    processed: BTreeSet<usize>,
    /// The records whose acknowledgement the broker has confirmed.
    acknowledged: BTreeSet<usize>,
}

impl Consumer {
    fn start(kafka: &Kafka, kind: &str, cluster: &Cluster) -> Self {
        let mut java = Command::new("java");
        java.args([
            "-XX:TieredStopAtLevel=1",
            "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
            "-cp",
            &kafka.class_path,
        ]);
        java.arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/clients/Groups.java"));
        let bootstrap =
            if cluster.pids().len() > 2 { cluster.bootstrap() } else { format!("127.0.0.1:{}", cluster.port) };
        let mut process = java.args([kind, &bootstrap]).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let (output, (sender, lines)) = (BufReader::new(process.stdout.take().unwrap()), channel());
        std::thread::spawn(move || output.lines().map_while(Result::ok).try_for_each(|line| sender.send(line)));
        Self { process, lines, processed: BTreeSet::new(), acknowledged: BTreeSet::new() }
    }

    /// Waits for the share consumer's next line, and checks that it does not report an acknowledged record again.
    fn next_line(&mut self) -> String {
        let line = self.lines.recv_timeout(DEADLINE).unwrap_or_else(|why| {
            let missing: Vec<usize> = (0..RECORDS).filter(|n| !self.processed.contains(n)).collect();
            panic!("{why}; these records were never processed: {missing:?}")
        });
        if let Some(value) = line.strip_prefix("processed ").map(|value| value.parse().unwrap()) {
            assert!(!self.acknowledged.contains(&value), "record {value} was delivered after its acknowledgement");
            self.processed.insert(value);
        }
        self.acknowledged.extend(line.strip_prefix("acknowledged ").map(|value| value.parse::<usize>().unwrap()));
        line
    }

    fn resume(&mut self) {
        writeln!(self.process.stdin.as_ref().unwrap()).unwrap();
    }

    fn process_all(&mut self) {
        while self.processed.len() < RECORDS {
            if self.next_line() == "holding" {
                self.resume();
            }
        }
    }
}

impl Drop for Consumer {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
