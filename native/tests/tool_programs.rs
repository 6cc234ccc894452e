//! `kafka-lab tool` as a Unix program: streams, signals, exit statuses, files, and the choice of cluster.

#[path = "cluster/lab.rs"]
#[allow(dead_code, reason = "the tests of a cluster use the rest")]
mod lab;
#[path = "client_commands/proxy.rs"]
#[allow(dead_code, reason = "the tests of the client commands use the rest")]
mod proxy;

use std::{
    io::{BufRead, BufReader, Read, Write},
    process::{Child, Command, Output, Stdio},
};

use bytes::Bytes;
use lab::{Cluster, free_ports, lab, run, signal, stderr, until};
use lab_core::wire::{
    api::ApiKey,
    api_versions::ApiVersionsRequest,
    frame::{self, RequestHead},
    records::Records,
};

/// A cluster of one broker, and the tools that address it.
struct Tools(Cluster, String);

impl Tools {
    fn up() -> Self {
        let settings = ["--config", "group.initial.rebalance.delay.ms=0", "--config", "offsets.topic.num.partitions=1"];
        let cluster = Cluster::up(&[&["--brokers", "1", "--controllers", "1"][..], &settings[..]].concat());
        let address = format!("127.0.0.1:{}", cluster.port);
        Self(cluster, address)
    }

    fn address(&self) -> String {
        self.1.clone()
    }

    /// `line` is split at spaces. Files are in the cluster's directory.
    fn command(&self, line: &str) -> Command {
        let mut command = lab(&["tool"]);
        command.args(line.split(' ')).args(["--bootstrap-server", &self.address()]).current_dir(self.0.dir.path());
        command
    }

    fn spawn(&self, line: &str) -> Child {
        self.command(line).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap()
    }

    fn feed(&self, line: &str, input: &[u8]) -> Output {
        let mut child = self.spawn(line);
        child.stdin.take().unwrap().write_all(input).unwrap();
        child.wait_with_output().unwrap()
    }

    #[track_caller]
    fn bytes(&self, line: &str) -> Vec<u8> {
        let output = self.command(line).output().unwrap();
        assert!(output.status.success(), "{line}: {}", stderr(&output));
        output.stdout
    }

    #[track_caller]
    fn text(&self, line: &str) -> String {
        String::from_utf8(self.bytes(line)).unwrap()
    }

    #[track_caller]
    fn fails(&self, line: &str, message: &str) {
        let output = self.command(line).output().unwrap();
        assert_eq!(output.status.code(), Some(1), "{line}");
        assert!(stderr(&output).contains(message), "{line}: {}", stderr(&output));
    }

    fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        std::fs::write(self.0.dir.path().join(name), content).unwrap();
    }

    /// Creates a topic of one partition with these lines.
    fn topic(&self, name: &str, lines: &[u8]) {
        self.text(&format!("kafka-topics --create --topic {name} --partitions 1"));
        let output = self.feed(&format!("kafka-console-producer --topic {name}"), lines);
        assert!(output.status.success(), "{}", stderr(&output));
    }

    /// The committed offset of a group that reads one partition; 0 if it has none.
    fn committed(&self, group: &str) -> usize {
        let output = self.command(&format!("kafka-consumer-groups --describe --group {group}")).output().unwrap();
        let table = String::from_utf8(output.stdout).unwrap();
        let row = table.lines().find(|row| row.starts_with(group));
        row.and_then(|row| row.split_whitespace().nth(3)?.parse().ok()).unwrap_or(0)
    }
}

fn numbered(count: usize) -> String {
    (0..count).map(|n| format!("record-{n:06}\n")).collect()
}

#[test]
fn the_consumer_writes_every_record_and_commits_no_other() {
    let tools = Tools::up();
    let all = numbered(20_000);
    tools.topic("big", all.as_bytes());
    let read =
        "kafka-console-consumer --topic big --from-beginning --command-property auto.commit.interval.ms=1 --group";

    let first = tools.command(&format!("{read} whole --max-messages 19990")).output().unwrap();
    assert_eq!(stderr(&first), "Processed a total of 19990 messages\n");
    assert_eq!(tools.committed("whole"), 19_990);
    assert!([first.stdout, tools.bytes(&format!("{read} whole --max-messages 10"))].concat() == all.as_bytes());

    // The reader stalls until the consumer has ended.
    let mut stalled = tools.spawn(&format!("{read} stalled"));
    let mut pipe = stalled.stdout.take().unwrap();
    let mut received = vec![0];
    pipe.read_exact(&mut received).unwrap();
    tools.committed("stalled");
    signal(stalled.id(), "TERM");
    assert_eq!(stalled.wait().unwrap().code(), Some(143));
    pipe.read_to_end(&mut received).unwrap();
    assert!(all.as_bytes().starts_with(&received) && received.len() < all.len());
    assert!(tools.committed("stalled") <= received.iter().filter(|byte| **byte == b'\n').count());

    // As with `| head -1`, while records come and while none does.
    for line in [format!("{read} head").as_str(), "kafka-console-consumer --topic big --partition 0 --offset 19999"] {
        let mut head = tools.spawn(line);
        BufReader::new(head.stdout.take().unwrap()).read_line(&mut String::new()).unwrap();
        assert_eq!(head.wait().unwrap().code(), Some(0), "{line}");
    }
    assert!(tools.committed("head") < 20_000);
}

#[test]
fn the_producer_stores_bytes_and_flushes_before_it_ends() {
    let tools = Tools::up();
    let read = |topic: &str, count: usize, more: &str| {
        tools.bytes(&format!(
            "kafka-console-consumer --topic {topic} --partition 0 --offset 0 --max-messages {count}{more}"
        ))
    };
    tools.topic("bytes", b"a\r\nK\xe4se\n\x03\n\x04\n\x1b[2Jlast");
    assert_eq!(read("bytes", 5, ""), b"a\nK\xe4se\n\x03\n\x04\n\x1b[2Jlast\n");

    tools.topic("parsed", b"");
    tools.write("reader.properties", "parse.key = True\r\nnull.marker:NULL\r\n");
    let parse =
        "kafka-console-producer --topic parsed --reader-config reader.properties --reader-property parse.headers=true";
    let output = tools.feed(parse, b"h:1,g:NULL\tk\tNULL\nNULL\tNULL\tv\nh:1\tno key\nh:1\tk\tunread\n");
    assert_eq!(output.status.code(), Some(1));
    assert!(stderr(&output).contains("No key separator found on line number 3"), "{}", stderr(&output));
    assert_eq!(tools.text("kafka-get-offsets --topic parsed"), "parsed:0:2\n");
    let format =
        " --formatter-property print.headers=TRUE --formatter-property print.key=true --property null.literal=-";
    assert_eq!(read("parsed", 2, format), b"h:1,g:-\tk\t-\nNO_HEADERS\t-\tv\n");

    // A small buffer makes the input wait, and an oversized line is named without stopping the others.
    tools.topic("tight", b"");
    let tight = "kafka-console-producer --topic tight --max-memory-bytes 4000 --command-property max.request.size=1000";
    let output = tools.feed(tight, format!("{}\n{}", "x".repeat(100_000), numbered(1000)).as_bytes());
    assert_eq!(output.status.code(), Some(1));
    assert!(stderr(&output).contains("Line 1 was not sent"), "{}", stderr(&output));
    assert!(read("tight", 1000, "") == numbered(1000).as_bytes());

    // The oversized line shows that the one before it was read. It lingers until the signal.
    tools.topic("typed", b"");
    let mut typed =
        tools.spawn("kafka-console-producer --topic typed --timeout 80000 --command-property max.request.size=200");
    let mut input = typed.stdin.take().unwrap();
    input.write_all(format!("kept\n{}\n", "x".repeat(300)).as_bytes()).unwrap();
    BufReader::new(typed.stderr.as_mut().unwrap()).read_line(&mut String::new()).unwrap();
    signal(typed.id(), "INT");
    assert_eq!(typed.wait().unwrap().code(), Some(130));
    assert_eq!(tools.text("kafka-get-offsets --topic typed"), "typed:0:1\n");
}

#[test]
fn a_tool_acts_only_on_the_cluster_that_is_named() {
    let (named, other) = (Tools::up(), Tools::up());
    let home = tempfile::tempdir().unwrap();
    // The other cluster is the default one.
    std::os::unix::fs::symlink(other.0.dir.path(), home.path().join("kafka-lab")).unwrap();
    other.topic("victim", b"");
    let (address, dir) = (named.address(), named.0.dir.path().display());
    named.write("client.properties", format!("bootstrap.servers={address}\n"));
    let delete = |selection: &str| {
        let line = format!("tool {selection} --delete --topic victim");
        lab(&line.split(' ').collect::<Vec<_>>()).env("XDG_DATA_HOME", home.path()).output().unwrap()
    };
    for selection in [
        format!("kafka-topics --bootstrap-server={address}"),
        format!("kafka-topics --bootstrap {address}"),
        format!("kafka-topics --command-config {dir}/client.properties"),
        format!("--dir {dir} kafka-topics"),
    ] {
        named.text("kafka-topics --create --topic victim");
        until("the topic", || named.text("kafka-topics --list").contains("victim").then_some(()));
        assert!(delete(&selection).status.success(), "{selection}");
        assert_eq!(other.text("kafka-topics --list"), "victim\n", "{selection}");
        until("the deletion", || (!named.text("kafka-topics --list").contains("victim")).then_some(()));
    }
    for selection in
        ["kafka-topics --bootstrap-server=", &format!("--dir {dir} kafka-topics --boot {}", other.address())]
    {
        assert_eq!(delete(selection).status.code(), Some(1), "{selection}");
    }
    assert_eq!(other.text("kafka-topics --list"), "victim\n");
}

#[test]
fn files_are_read_and_bad_input_fails_with_its_cause() {
    let tools = Tools::up();
    tools.topic("t", b"a\nb\nc\n");
    tools.write(
        "delete.json",
        "\u{feff}{\"partitions\": [\r\n{\"topic\": \"t\", \"partition\": 0, \"offset\": 1}]}\r\n",
    );
    assert!(tools.text("kafka-delete-records --offset-json-file delete.json").ends_with("t-0\tlow_watermark: 1\n"));
    tools.write("sasl.properties", "sasl.mechanism=PLAIN\nsecurity.protocol=SASL_SSL\n");
    let entry = r#"{"topic":"t","partition":0,"offset":2}"#;
    let (delete, reassign) = ("kafka-delete-records --offset-json-file", "kafka-reassign-partitions --execute --reass");
    let reset = "kafka-consumer-groups --reset-offsets --execute --group g --topic";
    for (line, message) in [
        (format!(r#"{delete} {{"partitions":[{entry},{entry}]}}"#), "duplicate topic partitions: t-0"),
        (format!(r#"{delete} {{"partitions":[{entry},]}}"#), "trailing comma at line 1 column 55"),
        (format!(r#"{delete} {{"partitions":[{{"partition":0,"offset":2}}]}}"#), "missing field `topic`"),
        (format!(r#"{reassign} {{"partitions":[{{"topic":"t","partition":0,"replicas":[1,"2"]}}]}}"#), "string \"2\""),
        (format!(r#"{reassign} {{"partitions":[{{"topic":"t","partition":4294967296,"replicas":[1]}}]}}"#), "32-bit"),
        (format!("{reset} t --to-datetime 2026-02-30T00:00:00.000"), "Unparseable date"),
        (format!("{reset} t:7 --to-earliest"), "t-7 does not exist"),
        (format!("{reset} t --to-earliest --to-latest"), "can't be used with"),
    ] {
        tools.fails(&line, message);
    }
    for (line, message) in [
        ("kafka-topics --create --topic t", "already exists"),
        ("kafka-topics --nonsense", "nonsense is not a recognized option"),
        ("kafka-topics --delete --topic t u", "Unexpected argument 'u'"),
        ("kafka-topics --delete --topic [", "invalid regex"),
        ("kafka-topics --list --command-config missing", "Cannot read missing"),
        ("kafka-topics --list --command-config sasl.properties", "security.protocol=SASL_SSL"),
        ("kafka-consumer-groups --delete --group g --dry-run", "can't be used with"),
        ("kafka-consumer-groups --describe --group missing", "missing not found"),
        ("kafka-configs --describe --broker 9", "Broker 9"),
        ("kafka-log-dirs --describe --broker-list x", "received: x"),
        ("kafka-console-producer --topic t --reader-property parse.keys=true", "'parse.keys' is not supported"),
        ("kafka-console-consumer --topic t --formatter-property print.key=yes", "expected true or false"),
        ("kafka-console-consumer --topic t --command-property processing=5", "'processing' is not supported"),
        ("kafka-console-consumer --topic t --group g --command-property auto.offset.reset=none", "no offset"),
    ] {
        tools.fails(line, message);
    }
    assert_eq!(tools.text("kafka-get-offsets --topic t --time earliest"), "t:0:1\n");

    // Both kinds of quotes reach the tool, and control characters do not reach the terminal.
    let group = "a'b\"\x1b[2J\nc";
    tools.text(&format!("kafka-consumer-groups --reset-offsets --execute --topic t --to-latest --group {group}"));
    let escaped = r#"a'b"\u{1b}[2J\nc"#;
    assert!(tools.text("kafka-consumer-groups --list").lines().any(|line| line == escaped));
    assert!(tools.text(&format!("kafka-consumer-groups --describe --group {group}")).contains(escaped));
}

/// Limits the APIs for which the tools need a fallback, or have none, to those of Kafka 2.8.
fn older_versions(request: &RequestHead, response: Bytes) -> Bytes {
    if request.api_key != ApiKey::ApiVersions {
        return response;
    }
    let (id, mut versions) = frame::parse_response::<ApiVersionsRequest>(request.api_version, &response).unwrap();
    versions.api_keys.retain_mut(|api| {
        api.max_version = match ApiKey::from_code(api.api_key) {
            Some(ApiKey::DescribeTopicPartitions | ApiKey::ListTransactions) => return false,
            Some(ApiKey::FindCoordinator) => 3,
            Some(ApiKey::DescribeGroups) => 5,
            Some(ApiKey::ListOffsets) => 6,
            Some(ApiKey::OffsetFetch) => 7,
            _ => api.max_version,
        };
        true
    });
    Records::Parts(frame::response_parts::<ApiVersionsRequest>(request.api_version, id, &versions)).bytes()
}

#[test]
fn older_brokers_get_requests_of_their_version() {
    let mut tools = Tools::up();
    tools.1 = proxy::start(tools.0.port, older_versions);
    tools.topic("t", b"a\nb\nc\n");
    assert!(tools.text("kafka-topics --describe --topic t").ends_with("Isr: 1\tElr: N/A\tLastKnownElr: N/A\n"));
    assert_eq!(tools.text("kafka-console-consumer --topic t --group g --from-beginning --max-messages 2"), "a\nb\n");
    tools.text("kafka-consumer-groups --reset-offsets --execute --group g --topic t --shift-by -1");
    assert_eq!(tools.committed("g"), 1);
    tools.fails("kafka-consumer-groups --describe --group missing", "does not exist");
    tools.fails("kafka-transactions list", "does not support ListTransactions");
    tools.fails("kafka-get-offsets --topic t --time max-timestamp", "does not support --time max-timestamp");
}

#[test]
fn an_unreachable_cluster_is_named() {
    let address = format!("127.0.0.1:{}", free_ports());
    for line in [
        "kafka-console-consumer --topic t --timeout-ms 2000",
        "kafka-console-consumer --topic t --partition 0 --timeout-ms 2000",
    ] {
        let output = lab(&["tool"]).args(line.split(' ')).args(["--bootstrap-server", &address]).output().unwrap();
        assert_eq!(output.status.code(), Some(1), "{line}");
        assert!(stderr(&output).contains(&format!("cannot connect to {address}")), "{line}: {}", stderr(&output));
    }
}

#[test]
fn help_lists_the_tools_and_their_options() {
    for (args, status) in [(&["tool"][..], 2), (&["tool", "nope"], 2), (&["tool", "--help"], 0)] {
        let output = run(args);
        assert_eq!(output.status.code(), Some(status), "{args:?}");
        let text = String::from_utf8(if status == 0 { output.stdout } else { output.stderr }).unwrap();
        assert_eq!(text.lines().filter(|line| line.starts_with("  kafka-")).count(), 13, "{text}");
    }
    let output = run(&["tool", "kafka-topics.sh", "--help"]);
    assert!(output.status.success() && String::from_utf8(output.stdout).unwrap().contains("--topic <value>"));
}
