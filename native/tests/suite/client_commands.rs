//! The client commands as Unix programs: input, output, signals, exit statuses, and older brokers.

use std::{
    fs::File,
    io::{BufRead, BufReader, Read, Write},
    process::{Child, Command, Output, Stdio},
};

use serde_json::{Value, json};

use crate::{
    lab::{Cluster, lab, run, signal, stderr, until},
    proxy, skip,
};

fn cluster() -> Cluster {
    Cluster::up(&["--brokers", "1", "--controllers", "1", "--config", "group.initial.rebalance.delay.ms=0"])
}

/// A test helper that runs `kafka-lab` client commands, such as `produce`, against the bootstrap address that it holds.
struct Cli(String);

impl Cli {
    fn of(cluster: &Cluster) -> Self {
        Self(format!("127.0.0.1:{}", cluster.port))
    }

    /// Builds a `kafka-lab` command for this bootstrap address, with its standard streams piped. `line` holds the
    /// arguments, separated by spaces.
    fn command(&self, line: &str) -> Command {
        let mut command = lab(&line.split(' ').collect::<Vec<_>>());
        command.args(["--bootstrap", &self.0]).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        command
    }

    fn start(&self, line: &str) -> Process {
        Process(self.command(line).spawn().unwrap())
    }

    fn feed(&self, line: &str, input: &[u8]) -> Output {
        let mut child = self.command(line).spawn().unwrap();
        // The command stops reading at a bad line.
        let _ = child.stdin.take().unwrap().write_all(input);
        child.wait_with_output().unwrap()
    }

    #[track_caller]
    fn ok(&self, line: &str, input: &[u8]) -> Vec<u8> {
        let output = self.feed(line, input);
        assert!(output.status.success(), "{line}: {}", stderr(&output));
        output.stdout
    }

    #[track_caller]
    fn text(&self, line: &str) -> String {
        String::from_utf8(self.ok(line, b"")).unwrap()
    }

    #[track_caller]
    fn json(&self, line: &str) -> Value {
        serde_json::from_str(&self.text(&format!("{line} --json"))).unwrap()
    }

    #[track_caller]
    fn fails(&self, line: &str, input: &[u8], expected: &[&str]) {
        let output = self.feed(line, input);
        let message = stderr(&output);
        assert_eq!(output.status.code(), Some(1), "{message}");
        assert!(expected.iter().all(|words| message.contains(words)), "{expected:?} in {message}");
        assert!(!message.contains("BUG") && !message.contains('\x1b'), "{message}");
    }

    fn committed(&self, group: &str) -> i64 {
        self.json(&format!("groups describe {group}"))["partitions"][0]["committed"].as_i64().unwrap_or(0)
    }
}

/// A running child process that is killed when this value is dropped, so that it does not outlive the test.
struct Process(Child);

impl Process {
    fn exit_code(&mut self) -> Option<i32> {
        until("the command to end", || self.0.try_wait().unwrap()).code()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn numbered(lines: std::ops::Range<usize>) -> Vec<u8> {
    lines.flat_map(|n| format!("{n:099}\n").into_bytes()).collect()
}

#[test]
fn produce_sends_while_it_waits_and_flushes_on_a_signal() {
    let cluster = cluster();
    let cli = Cli::of(&cluster);
    cli.text("topics create t --partitions 1");
    for (name, status, before) in [("INT", 130, ""), ("TERM", 143, "first\nsecond\n")] {
        let mut producer = cli.start("produce t");
        let mut input = producer.0.stdin.take().unwrap();
        input.write_all(b"first\n").unwrap();
        until("the first line", || (cli.text("consume t --exit") == format!("{before}first\n")).then_some(()));
        cluster.control(&["pause", "1"]);
        input.write_all(b"second\nincomple").unwrap();
        signal(producer.0.id(), name);
        // The producer has stopped reading when it reports the incomplete line.
        let mut messages = BufReader::new(producer.0.stderr.take().unwrap()).lines().map(Result::unwrap);
        assert!(messages.any(|line| line == "line 3 is incomplete and was not sent"));
        cluster.control(&["resume", "1"]);
        assert_eq!(producer.exit_code(), Some(status));
        assert_eq!(messages.last().unwrap(), "2 record(s) stored");
        assert_eq!(cli.text("consume t --exit"), format!("{before}first\nsecond\n"));
    }
}

#[test]
fn produce_takes_bytes_and_names_a_bad_line() {
    let cluster = cluster();
    let cli = Cli::of(&cluster);
    for topic in ["bytes", "keys", "bad", "unacked"] {
        cli.text(&format!("topics create {topic} --partitions 1"));
    }
    cli.ok("produce bytes", b"\xef\xbb\xbfcaf\xe9\r\n\x1b\0\r\rlast");
    cli.ok("produce bytes", b"\xff\xfea\0");
    assert_eq!(cli.ok("consume bytes --exit", b""), b"caf\xe9\n\x1b\0\n\nlast\n\xff\xfea\0\n");

    cli.ok("produce keys --key-separator ::", b"\xff::a::b\r\n\r\n \n");
    let record = cli.json("consume keys --exit");
    assert_eq!((&record["key_hex"], &record["value"], record.get("value_hex")), (&json!("ff"), &json!("a::b"), None));

    let keyed = "produce bad --key-separator :";
    cli.fails(keyed, b"a:1\nb:2\n\nc:x\n", &["line 3: no key separator", "2 record(s) stored"]);
    cli.fails(keyed, b"c:3\n\x1b[2J\nd:x\n", &["line 2: no key separator", "1 record(s) stored"]);
    let too_long = [b"d:4\ne:", &vec![b'x'; 2 << 20][..], b"\nf:x\n"].concat();
    cli.fails(keyed, &too_long, &["line 2", "max.request.size", "1 record(s) stored"]);
    let endless = cli.command(keyed).stdin(File::open("/dev/zero").unwrap()).output().unwrap();
    assert!(stderr(&endless).contains("line 1: the record is larger"), "{}", stderr(&endless));
    assert_eq!(cli.text("consume bad --exit"), "1\n2\n3\n4\n");

    cli.ok("produce unacked --acks 0", &numbered(0..10_000));
    assert!(cli.ok("consume unacked --count 10000", b"") == numbered(0..10_000));
}

#[test]
fn consume_prints_nothing_before_the_requested_offset() {
    let cluster = cluster();
    let cli = Cli::of(&cluster);
    cli.ok("produce t", b"a\nb\nc\n");
    assert_eq!(cli.text("consume t --from 2 --exit"), "c\n");
    assert_eq!(cli.text("consume t --from 999 --exit"), "");
}

#[test]
fn failures_name_their_cause() {
    let cluster = cluster();
    let cli = Cli::of(&cluster);
    cli.text("topics create t --partitions 1");
    cli.ok("produce t", b"a\n");
    let full = Cli(proxy::start(cluster.port, proxy::full_disk));
    let expected =
        ["retrying: KAFKA", "1 unconfirmed", "line 1", "partition t-0", "last error was: KAFKA_STORAGE_ERROR"];
    full.fails("produce t --timeout 4s", b"a\n", &expected);
    let ancient = Cli(proxy::start(cluster.port, proxy::without_init_producer_id));
    ancient.fails("produce t", b"a\n", &["no usable version of InitProducerId"]);
    cli.fails("produce a/b", b"a\n", &["INVALID_TOPIC_EXCEPTION"]);
    let down = Cli(format!("127.0.0.1:{}", cluster.port + 1));
    down.fails("produce t --timeout 2s", b"a\n", &["topic t:", &format!("cannot connect to {}", down.0)]);

    let long = "x".repeat(40_000);
    for command in ["topics create", "topics delete", "produce", "consume", "consume t --group", "groups describe"] {
        cli.fails(&format!("{command} {long}"), b"a\n", &["cannot encode", "40000 bytes"]);
    }

    let Ok(full) = File::options().write(true).open("/dev/full") else {
        return skip::unavailable("/dev/full for its last checks");
    };
    for command in ["topics list", "consume t --exit --group full"] {
        let output = cli.command(command).stdout(full.try_clone().unwrap()).output().unwrap();
        assert_eq!(output.status.code(), Some(1));
        assert!(stderr(&output).contains("cannot write to standard output: No space"), "{}", stderr(&output));
    }
    assert_eq!(cli.committed("full"), 0);
    let output = lab(&["completions", "bash"]).stdout(full).output().unwrap();
    assert!(stderr(&output).starts_with("kafka-lab: cannot write to standard output"), "{}", stderr(&output));
}

#[test]
fn consume_commits_only_what_it_wrote() {
    let cluster = cluster();
    let cli = Cli::of(&cluster);
    cli.text("topics create t --partitions 1");
    cli.ok("produce t", &numbered(0..3000));
    assert_eq!(cli.ok("consume t --group g --count 3", b""), numbered(0..3));
    assert_eq!(cli.committed("g"), 3);

    // The reader stalls, so the signal arrives while the pipe is full or about to be.
    let mut consumer = cli.start("consume t --group g");
    let (mut output, mut written) = (consumer.0.stdout.take().unwrap(), vec![0; 100]);
    output.read_exact(&mut written).unwrap();
    signal(consumer.0.id(), "INT");
    assert_eq!(consumer.exit_code(), Some(130));
    output.read_to_end(&mut written).unwrap();
    let next = cli.committed("g") as usize;
    // What is still in the pipe may never be read, so it is not committed.
    assert!(
        numbered(3..next).len() <= 100 && written.starts_with(&numbered(3..next)),
        "{} bytes, offset {next}",
        written.len()
    );
    assert!(cli.ok("consume t --group g --exit", b"") == numbered(next..3000));

    // The reader closes the pipe, once while the consumer is writing and once while it is idle.
    for (command, taken) in [("consume t --group head", 150), ("consume t --from 2999", 100)] {
        let mut consumer = cli.start(command);
        consumer.0.stdout.take().unwrap().read_exact(&mut vec![0; taken]).unwrap();
        assert_eq!(consumer.exit_code(), Some(0));
    }
    let group = cli.feed("groups describe head --json", b"");
    let group: Value = serde_json::from_slice(&group.stdout).unwrap_or_default();
    assert_eq!(group["members"].as_array().map_or(0, Vec::len), 0, "the consumer has left its group");
    assert!(group["partitions"][0]["committed"].as_i64().unwrap_or(0) <= 1);
}

#[test]
fn names_are_escaped_and_a_directory_selects_its_cluster() {
    let cluster = cluster();
    let cli = Cli::of(&cluster);
    cluster.control(&["topics", "create", "t", "--partitions", "1"]);
    cluster.control(&["produce", "t", "--value", "a"]);
    let (name, escaped) = ("a\x1b[2J\nb\u{9b}", r"a\u{1b}[2J\nb\u{9b}");
    assert_eq!(cluster.control(&["consume", "t", "--exit", "--group", name]), "a\n");
    assert_eq!(cli.json("groups list")[0]["group"], name);
    assert!(cli.text("groups list --json").contains(r#""a\u001b[2J\nb\u009b""#));
    assert!(cli.text("groups list").lines().nth(1).unwrap().starts_with(&format!("{escaped}  Empty")));
    assert!(cli.text(&format!("groups describe {name}")).starts_with(&format!("group {escaped}: Empty")));
    assert_eq!(cli.text(&format!("groups delete {name}")), format!("deleted group {escaped}\n"));
    cli.fails(&format!("groups describe {name}"), b"", &[escaped, "GROUP_ID_NOT_FOUND"]);
    cli.fails(&format!("topics create {name}"), b"", &[escaped, "INVALID_TOPIC_EXCEPTION"]);

    assert!(run(&["topics", "describe", "t", "--bootstrap-server", &cli.0]).status.success());
    assert_eq!(cluster.try_control(&["topics", "list", "--bootstrap", &cli.0]).status.code(), Some(2));
    // A copy of cluster.json names the ports of the original.
    let copy = tempfile::tempdir().unwrap();
    std::fs::copy(cluster.dir.path().join("cluster.json"), copy.path().join("cluster.json")).unwrap();
    let output = run(&["topics", "delete", "t", "--dir", copy.path().to_str().unwrap()]);
    assert_eq!(output.status.code(), Some(1));
    assert!(stderr(&output).contains("no cluster is running in"), "{}", stderr(&output));
    assert_eq!(cli.text("consume t --exit"), "a\n");
}

/// Tests that the client commands work with older Apache Kafka releases. By default, a proxy makes a Kafka Lab broker
/// imitate those releases. `cargo xtask releases` tests real releases instead, by setting `KAFKA_ZOOKEEPER` or
/// `KAFKA_KRAFT` to the address of an empty single-node cluster.
#[test]
fn commands_work_with_other_releases() {
    if let Ok(address) = std::env::var("KAFKA_ZOOKEEPER") {
        run_every_command(&Cli(address), None);
    } else if let Ok(address) = std::env::var("KAFKA_KRAFT") {
        run_every_command(&Cli(address), Some(1));
    } else {
        let cluster = cluster();
        run_every_command(&Cli(proxy::start(cluster.port, proxy::kafka_2_8)), None);
        run_every_command(&Cli(proxy::start(cluster.port, proxy::kafka_3_9)), Some(101));
    }
}

fn run_every_command(cli: &Cli, quorum_leader: Option<i32>) {
    cli.text("topics create t --partitions 1");
    cli.ok("produce t", b"a\nb\nc\n");
    assert_eq!(cli.json("topics describe t")[0]["isr"], json!([1]));
    cli.text("configs set --topic t retention.ms=123456789");
    until("the new value", || cli.text("configs describe --topic t").contains("123456789").then_some(()));
    cli.text("configs unset --topic t retention.ms");

    assert_eq!(cli.text("consume t --group g --count 2"), "a\nb\n");
    assert_eq!(cli.json("groups describe g")["partitions"][0]["lag"], 1);
    assert_eq!(cli.json("groups describe g --trend 1")["status"], "stopped");
    assert_eq!(
        cli.json("groups list"),
        json!([{ "group": "g", "state": "Empty", "type": "classic", "coordinator": 1 }])
    );
    cli.text("groups reset-offsets g --to 1");
    assert_eq!(cli.text("consume t --group g --exit"), "b\nc\n");
    cli.fails("groups describe missing", b"", &["GROUP_ID_NOT_FOUND"]);

    for (command, records) in [("e2e", 3), ("produce", 4), ("consume", 10)] {
        assert_eq!(cli.json(&format!("perf {command} t --records {records}"))["records"], records);
    }
    match quorum_leader {
        Some(leader) => assert_eq!(cli.json("quorum describe")["leader"], leader),
        None => cli.fails("quorum describe", b"", &["ZooKeeper"]),
    }

    let (_attached, handle) = kafka_lab::cluster::attach::Attached::new(&cli.0).unwrap();
    let view = handle.view.borrow().clone();
    assert_eq!(view.active_controller().unwrap().id.0, quorum_leader.unwrap_or(1));
    assert_eq!(view.groups()[0].committed[0].1, 3);
    let replicas = &view.nodes[0].broker.as_ref().unwrap().replicas;
    assert_eq!(replicas.iter().find(|replica| replica.name.topic == "t").unwrap().high_watermark, 10);

    cli.text("groups delete g");
    cli.text("topics delete t");
    until("the topic to go", || cli.text("topics list").lines().all(|name| name != "t").then_some(()));
}

#[test]
fn group_commands_follow_a_failover() {
    let settings = "--controllers 1 --config broker.session.timeout.ms=4000 --config broker.heartbeat.interval.ms=500 \
                    --config offsets.topic.num.partitions=1";
    let cluster = Cluster::up(&settings.split(' ').collect::<Vec<_>>());
    let cli = Cli(cluster.bootstrap());
    cli.text("topics create t --partitions 1 --replication-factor 3");
    cli.ok("produce t", b"a\nb\n");
    for group in ["read", "reset", "deleted"] {
        cli.text(&format!("groups reset-offsets {group} --topic t --to 1"));
    }
    let coordinator = cli.json("groups describe read")["coordinator"].as_u64().unwrap();
    // This command is running when its coordinator, which is also its only bootstrap server, is killed.
    let only = Cli(format!("127.0.0.1:{}", u64::from(cluster.port) + coordinator - 1));
    let mut running = only.start("groups describe read --trend 6");
    cli.json("groups describe read --trend 1");
    cluster.control(&["kill", &coordinator.to_string()]);
    let lines =
        ["groups list", "groups describe read", "groups reset-offsets reset --to latest", "groups delete deleted"];
    for (line, mut command) in lines.map(|line| (line, cli.start(line))) {
        assert_eq!(command.exit_code(), Some(0), "{line}");
    }
    assert_eq!(running.exit_code(), Some(0));
    assert_eq!((cli.committed("read"), cli.committed("reset")), (1, 2));
    cli.fails("groups describe deleted", b"", &["GROUP_ID_NOT_FOUND"]);
}

#[test]
fn perf_accounts_for_every_record_and_names_the_cause() {
    let cluster = cluster();
    let cli = Cli::of(&cluster);
    cli.text("topics create t --partitions 1");
    cli.text("topics create table --partitions 1 --config cleanup.policy=compact");
    let counts =
        |summary: &Value| ["stored", "failed", "unconfirmed", "unsent"].map(|it| summary[it].as_u64().unwrap());
    assert_eq!(counts(&cli.json("perf produce t --records 10")), [10, 0, 0, 0]);
    assert_eq!(counts(&cli.json("perf produce t --records 10 --acks 0")), [0, 0, 10, 0]);

    // A compacted topic rejects records without keys. These fill several batches.
    let output = cli.feed("perf produce table --records 1000 --json", b"");
    let summary: Value = serde_json::from_slice(&output.stdout).unwrap();
    let [stored, failed, unconfirmed, unsent] = counts(&summary);
    assert_eq!((output.status.code(), stored, unconfirmed, failed + unsent), (Some(1), 0, 0, 1000));
    assert_eq!((&summary["records"], &summary["latency_ms"]), (&json!(0), &Value::Null));
    assert!(stderr(&output).contains(&format!("{failed} record(s) were not stored: ")), "{}", stderr(&output));

    let full = Cli(proxy::start(cluster.port, proxy::full_disk));
    full.fails("perf produce t --records 5 --timeout 1s", b"", &["(0 failed, 5 unconfirmed)"]);
    let mut producer = full.start("perf produce t --records 5 --json");
    let mut messages = BufReader::new(producer.0.stderr.take().unwrap()).lines().map(Result::unwrap);
    assert!(messages.any(|line| line.contains("last error: KAFKA_STORAGE_ERROR")));
    signal(producer.0.id(), "TERM");
    assert_eq!(producer.exit_code(), Some(143));
    assert_eq!(counts(&serde_json::from_reader(producer.0.stdout.take().unwrap()).unwrap()), [0, 0, 5, 0]);

    let output = cli.feed("perf e2e table --json", b"");
    assert_eq!(output.status.code(), Some(1));
    assert_eq!(serde_json::from_slice::<Value>(&output.stdout).unwrap()["records"], 0);
}

#[test]
fn perf_stores_pre_encoded_batches_on_every_leader() {
    let cluster = Cluster::up(&["--brokers", "2", "--controllers", "1"]);
    let cli = Cli::of(&cluster);
    cli.text("topics create t --partitions 3 --replication-factor 2");
    // Each leader gets more requests than can be in flight, and the last batch is not full.
    let summary = cli.json("perf produce t --pre-encoded --records 1003 --size 20 --batch-size 500");
    assert_eq!(["records", "stored", "bytes"].map(|it| summary[it].as_u64().unwrap()), [1003, 1003, 20_060]);
    let mut records = 0;
    for partition in 0..3 {
        let values = cli.text(&format!("consume t --exit --partition {partition}"));
        assert!(values.lines().count() > 300, "partition {partition}: {values}");
        assert!(values.lines().all(|value| value.len() == 20 && value.bytes().all(|it| it.is_ascii_lowercase())));
        records += values.lines().count();
    }
    assert_eq!(records, 1003);
}

#[test]
fn perf_counts_no_pre_encoded_batch_that_was_rejected() {
    let cluster = cluster();
    let cli = Cli::of(&cluster);
    // A compacted topic rejects records without keys.
    cli.text("topics create table --partitions 1 --config cleanup.policy=compact");
    let output = cli.feed("perf produce table --pre-encoded --records 10000 --json", b"");
    let summary: Value = serde_json::from_slice(&output.stdout).unwrap();
    let [records, stored, failed, unsent] =
        ["records", "stored", "failed", "unsent"].map(|it| summary[it].as_u64().unwrap());
    assert_eq!((output.status.code(), records, stored, failed + unsent), (Some(1), 0, 0, 10_000));
    assert!(unsent > 0 && stderr(&output).contains("INVALID_RECORD"), "{}", stderr(&output));

    for option in ["--rate 10", "--keys 2", "--linger 1", "--acks 0", "--batch-size 2000000"] {
        let output = cli.feed(&format!("perf produce table --pre-encoded {option}"), b"");
        assert_eq!(output.status.code(), Some(2), "{option}");
        assert!(stderr(&output).contains("cannot be used with"), "{}", stderr(&output));
    }
}

#[test]
fn exported_offsets_are_restored_from_the_file() {
    let cluster = cluster();
    let cli = Cli::of(&cluster);
    cli.text("topics create t --partitions 1");
    cli.ok("produce t", b"a\nb\nc\n");
    let reset = |options: &str, input: &str| {
        let file = cluster.dir.path().join("offsets.csv");
        std::fs::write(&file, input).unwrap();
        let line = format!("tool kafka-consumer-groups --bootstrap-server {} --reset-offsets {options}", cli.0);
        let output = lab(&line.split(' ').collect::<Vec<_>>()).current_dir(cluster.dir.path()).output().unwrap();
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    };
    assert_eq!(reset("--group g --topic t --to-offset 1 --execute --export", ""), "t,0,1\n\n");
    let saved = reset("--all-groups --all-topics --to-current --dry-run --export", "");
    assert_eq!(saved, "g,t,0,1\n\n");
    for (file, offset) in [("t,0,99\r\n", 3), (&saved, 1)] {
        reset("--group g --from-file offsets.csv --execute", file);
        assert_eq!(cli.committed("g"), offset);
    }
    for (options, file, error) in [
        ("", "t,0,2\nt,1,0", "The partition t-1 does not exist"),
        ("", "other,t,0,2", "No reset plan for group g"),
        ("", "t,0,2\nt", "line 2 is not"),
        (" --topic t", "u,0,2", "--topic does not select"),
        (" --to-latest", "t,0,2", "can't be used with"),
    ] {
        let output = reset(&format!("--group g --from-file offsets.csv --execute{options}"), file);
        assert!(output.contains(error), "{output}");
    }
    assert_eq!(cli.committed("g"), 1);
}

#[test]
fn an_empty_bootstrap_host_is_this_machine() {
    let cluster = Cluster::up(&["--brokers=1", "--combined"]);
    let port = cluster.port;
    std::fs::write(cluster.dir.path().join("client"), format!("bootstrap.servers=:{port}")).unwrap();

    for line in [
        "topics create orders --bootstrap :PORT",
        "produce orders --value orders --bootstrap PLAINTEXT://:PORT",
        "consume orders --exit --bootstrap :PORT,:PORT",
        "topics list --command-config client",
        "tool kafka-topics --list --bootstrap-server :PORT",
        "tool --dir . kafka-topics --list --bootstrap-server :PORT",
        "tool kafka-topics --list --command-config client",
    ] {
        let mut command = lab(&line.replace("PORT", &port.to_string()).split(' ').collect::<Vec<_>>());
        let output = command.current_dir(cluster.dir.path()).output().unwrap();
        assert!(output.status.success(), "{line}: {}", stderr(&output));
    }
}
