//! `kafka-lab tool` as a Unix program: streams, signals, exit statuses, files, and the choice of cluster.

mod groups;
mod other_servers;
mod tutorials;

use std::{
    io::{BufRead, BufReader, Read, Write},
    process::{Child, Command, Output, Stdio},
};

use bytes::Bytes;
use lab_protocol::wire::{
    api::ApiKey,
    api_versions::ApiVersionsRequest,
    frame::{self, RequestHead},
    records::Records,
};

use crate::{
    lab::{self, Cluster, free_ports, lab, run, signal, stderr, until},
    proxy,
};

/// A test helper that runs Kafka's command-line tools against a one-broker cluster. It holds the cluster and the
/// broker's address.
struct Tools(Cluster, String);

impl Tools {
    fn up() -> Self {
        let settings = ["--config", "group.initial.rebalance.delay.ms=0", "--config", "offsets.topic.num.partitions=1"];
        let nodes = ["--brokers", "1", "--controllers", "1", "--config", "transaction.state.log.num.partitions=1"];
        let cluster = Cluster::up(&[&nodes[..], &settings[..]].concat());
        let address = format!("127.0.0.1:{}", cluster.port);
        Self(cluster, address)
    }

    fn address(&self) -> String {
        self.1.clone()
    }

    /// Builds a `kafka-lab tool` command against the test cluster. `line` holds the tool's name and arguments,
    /// separated by spaces. The command runs in the cluster's directory, so relative file names refer to that
    /// directory.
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

    /// Creates the topic `name` with one partition, and produces each line of `lines` to it as a record.
    fn topic(&self, name: &str, lines: &[u8]) {
        self.text(&format!("kafka-topics --create --topic {name} --partitions 1"));
        let output = self.feed(&format!("kafka-console-producer --topic {name}"), lines);
        assert!(output.status.success(), "{}", stderr(&output));
    }

    /// Returns the committed offset of `group`, which must consume a single partition. Returns 0 if the group has not
    /// committed an offset.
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

    // The reader closes the pipe as `| head -1` does, once while records arrive and once while the consumer is idle.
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
    let environment = other.0.make_default_in(home.path());
    other.topic("victim", b"");
    let (address, dir) = (named.address(), named.0.dir.path().display());
    named.write("client.properties", format!("bootstrap.servers={address}\n"));
    let delete = |selection: &str| {
        let line = format!("tool {selection} --delete --topic victim");
        lab(&line.split(' ').collect::<Vec<_>>()).envs(environment.clone()).output().unwrap()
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
        ("kafka-topics --list --command-config sasl.properties", "PLAIN needs sasl.jaas.config"),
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

#[test]
fn features_are_described_and_changed() {
    let tools = Tools::up();
    let wait_for = |feature: &str, level: &str| {
        until("the feature level", || {
            let table = tools.text("kafka-features describe --node-id 1");
            let row = table.lines().find(|row| row.starts_with(&format!("Feature: {feature:40}  Supported")))?;
            row.contains(&format!("FinalizedVersionLevel: {level:15}  Epoch: ")).then_some(())
        });
    };
    wait_for("metadata.version", "4.4-IV2");
    let change = |line: &str| tools.text(&format!("kafka-features {line}"));
    assert_eq!(change("disable --feature transaction.version --dry-run"), "transaction.version can be disabled.\n");
    // The controller would reject this downgrade if the dry run had disabled the feature.
    assert_eq!(change("downgrade --feature transaction.version=1"), "transaction.version was downgraded to 1.\n");
    wait_for("transaction.version", "1");
    assert_eq!(change("disable --feature transaction.version"), "transaction.version was disabled.\n");
    wait_for("transaction.version", "0");
    assert_eq!(change("upgrade --feature transaction.version=2"), "transaction.version was upgraded to 2.\n");
    wait_for("transaction.version", "2");
    for (line, message) in [
        ("upgrade --feature transaction.version=9", "Could not upgrade transaction.version to 9. The update failed"),
        ("upgrade --feature transaction.version", "equals sign not found"),
        ("upgrade --feature a=1 --feature a=2", "more than once"),
        ("upgrade --release-version 4.3", "Can't downgrade the version of this feature"),
        ("upgrade --release-version 9.9", "Unknown metadata.version '9.9'"),
        ("version-mapping", "Kafka's version-mapping command"),
        ("disable", "at least one feature"),
    ] {
        tools.fails(&format!("kafka-features {line}"), message);
    }
}

#[test]
fn brokers_are_listed_and_unregistered() {
    let cluster = Cluster::up(&["--brokers", "2", "--controllers", "1"]);
    let address = format!("127.0.0.1:{}", cluster.port);
    let tools = Tools(cluster, address);
    let meta = std::fs::read_to_string(tools.0.dir.path().join("node-1/data/meta.properties")).unwrap();
    let id = meta.lines().find_map(|line| line.strip_prefix("cluster.id=")).unwrap();
    assert_eq!(tools.text("kafka-cluster cluster-id"), format!("Cluster ID: {id}\n"));

    let wait_for = |flag: &str, expected: &[&str]| {
        until("the endpoints", || {
            let table = tools.text(&format!("kafka-cluster list-endpoints{flag}"));
            let rows = table.lines().map(|row| row.split_whitespace().collect::<Vec<_>>());
            let rows: Vec<String> = rows.map(|row| format!("{} {}", row[0], row[4])).collect();
            (rows == expected).then_some(())
        });
    };
    tools.0.control(&["stop", "2"]);
    wait_for(" --include-fenced-brokers", &["ID STATE", "1 unfenced", "2 fenced"]);
    wait_for("", &["ID STATE", "1 unfenced"]);
    assert_eq!(tools.text("kafka-cluster unregister -i 2"), "Broker 2 is no longer registered.\n");
    wait_for(" --include-fenced-brokers", &["ID STATE", "1 unfenced"]);
    tools.fails("kafka-cluster unregister --id 2", "BrokerIdNotRegisteredException: Broker ID 2 is not");
    tools.fails("kafka-cluster unregister", "[id]");
}

#[test]
fn storage_is_formatted_once_and_inspected() {
    let dir = tempfile::tempdir().unwrap();
    let config = "process.roles=broker,controller\nnode.id=1\ncontroller.quorum.voters=1@127.0.0.1:9093\n\
                  listeners=PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093\n\
                  controller.listener.names=CONTROLLER\nlog.dirs=data\n";
    std::fs::write(dir.path().join("server.properties"), config).unwrap();
    let storage = |line: &str, status: i32| {
        let output = lab(&["tool", "kafka-storage.sh"]).args(line.split(' ')).current_dir(dir.path()).output().unwrap();
        assert_eq!(output.status.code(), Some(status), "{line}: {}", stderr(&output));
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    };
    let [id, other] = [(); 2].map(|()| storage("random-uuid", 0).trim().to_owned());
    let format = |id: &str, more: &str, status| storage(&format!("format -c server.properties -t {id}{more}"), status);
    assert!(format(&id, " -r 4.2", 1).contains("the lab has levels 30 to 33 of metadata.version"));
    assert!(format(&id, " --feature group.version=2", 1).contains("the lab has levels 0 to 1 of group.version"));
    assert!(format(&id, " -f share.version=0 -f share.version=1", 1).contains("more than once"));
    assert!(format("short", "", 1).contains("22 characters"));
    assert!(storage("info -c server.properties", 1).contains("data does not exist"));

    let levels = " -r 4.3 --feature group.version=0 -f transaction.version=2";
    assert!(format(&id, levels, 0).contains("data with metadata.version 4.3-IV0.\n"));
    let info = storage("info --config server.properties", 0);
    assert!(info.contains(&format!("Found metadata: {{cluster.id={id}, directory.id=")), "{info}");
    assert!(format(&id, "", 1).contains("is already formatted"));
    assert!(format(&id, " --ignore-formatted", 0).contains("All of the log directories are already formatted."));
    assert!(format(&other, " -g", 1).contains(&format!("Expected {other}, but read {id}")));
    assert_eq!(storage("info -c server.properties", 0), info);
}

#[test]
fn the_producer_writes_transactions_and_the_consumer_isolates_them() {
    let tools = Tools::up();
    tools.topic("t", b"");
    let produce = "kafka-console-producer --topic t --command-property transactional.id=Mixed";
    for (more, input) in [("", "first\n"), (" --command-property aborts=1 --sync", "aborted\n"), ("", "last\n")] {
        let output = tools.feed(&format!("{produce}{more}"), input.as_bytes());
        assert!(output.status.success(), "{}", stderr(&output));
    }
    assert!(tools.text("kafka-transactions list").contains("Mixed"));
    let read = "kafka-console-consumer --topic t --partition 0 --offset 0 --max-messages 2 --isolation-level";
    assert_eq!(tools.text(&format!("{read} read_committed")), "first\nlast\n");
    assert_eq!(tools.text(&format!("{read} read_uncommitted")), "first\naborted\n");
    tools.fails(&format!("{produce} --request-required-acks 1"), "transactional.id requires");
}

#[test]
fn the_formatter_decodes_integers_and_labels_timestamps() {
    let tools = Tools::up();
    tools.topic("t", b"\xff\xfe\n\0\0\x01\0\n");
    tools.write("topic.properties", "message.timestamp.type = LogAppendTime\ncleanup.policy=delete\n");
    tools.text("kafka-configs --alter --topic t --add-config-file topic.properties");
    let is_set = || tools.text("kafka-configs --describe --topic t").contains("timestamp.type=LogAppendTime");
    until("the configuration", || is_set().then_some(()));
    let produce = "kafka-console-producer --topic t --command-property max.in.flight.requests.per.connection=10";
    assert!(tools.feed(produce, b"\0\0\0\x01\0\0\0\0\n").status.success());

    let read = "kafka-console-consumer --topic t --partition 0 --offset";
    let decode = "--max-messages 1 --value-deserializer org.apache.kafka.common.serialization.";
    for (offset, class, number) in [(0, "Short", "-2\n"), (1, "Integer", "256\n"), (2, "Long", "4294967296\n")] {
        assert_eq!(tools.text(&format!("{read} {offset} {decode}{class}Deserializer")), number);
    }
    tools.fails(&format!("{read} 0 {decode}LongDeserializer"), "expects 8 bytes, not 2");
    let labels = "--max-messages 3 --formatter-property print.timestamp=true --formatter-property print.value=false";
    let times = tools.text(&format!("{read} 0 {labels}"));
    let types: Vec<&str> = times.lines().filter_map(|line| line.split(':').next()).collect();
    assert_eq!(types, ["CreateTime", "CreateTime", "LogAppendTime"]);

    tools.topic("other", b"more\n");
    let both = "kafka-console-consumer --topic other --from-beginning --command-property subscribe=t --max-messages 4";
    assert_eq!(tools.bytes(&format!("{both} --partition 0")).iter().filter(|byte| **byte == b'\n').count(), 4);
    tools.fails(both, "subscribe requires --partition");
    tools.text("kafka-topics --delete --topic other --exclude-internal");
}

/// Rewrites an ApiVersions response so that the broker looks like Kafka 2.8 to the tools. It lowers the versions of
/// some APIs and removes others. Any other response is returned unchanged.
fn older_versions(request: &RequestHead, response: Bytes) -> Bytes {
    if request.api_key != ApiKey::ApiVersions {
        return response;
    }
    let (id, mut versions) = frame::parse_response::<ApiVersionsRequest>(request.api_version, &response).unwrap();
    versions.api_keys.retain_mut(|api| {
        api.max_version = match ApiKey::from_code(api.api_key) {
            Some(ApiKey::DescribeTopicPartitions | ApiKey::ListTransactions | ApiKey::UnregisterBroker) => {
                return false;
            }
            Some(ApiKey::ConsumerGroupDescribe | ApiKey::ShareGroupDescribe) => return false,
            Some(ApiKey::ListGroups) => 4,
            Some(ApiKey::UpdateFeatures | ApiKey::DescribeCluster) => 0,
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
    assert!(tools.text("kafka-groups --list").contains("Classic"));
    tools.fails("kafka-share-groups --describe --group g", "does not support ShareGroupDescribe");
    assert!(run(&["groups", "describe", "g", "--bootstrap", &tools.1]).status.success());
    assert!(tools.text("kafka-cluster list-endpoints").contains("unfenced"));
    tools.fails("kafka-cluster list-endpoints --include-fenced-brokers", "Cannot send DescribeCluster");
    tools.fails("kafka-cluster unregister --id 1", "does not support UnregisterBroker");
    tools.text("kafka-features upgrade --feature transaction.version=2");
    tools.fails("kafka-features upgrade --feature transaction.version=2 --dry-run", "Cannot send UpdateFeatures");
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
        assert_eq!(text.lines().filter(|line| line.starts_with("  kafka-")).count(), 21, "{text}");
    }
    let output = run(&["tool", "kafka-topics.sh", "--help"]);
    assert!(output.status.success() && String::from_utf8(output.stdout).unwrap().contains("--topic <value>"));
}

#[test]
fn help_describes_every_option() {
    let help = |tool| String::from_utf8(run(&[tool, "--help"]).stdout).unwrap();
    for (tool, _) in lab_client::tool::catalog().filter(|(tool, _)| *tool != "kafka-storage") {
        let text = help(tool);
        let options = text.lines().zip(text.lines().skip(1)).filter(|(line, _)| line.starts_with("--"));
        for (option, next) in options.filter(|(line, _)| *line != "------") {
            assert!(next.starts_with("    ") && next.ends_with('.'), "{tool} {option}: {next:?}");
        }
    }

    // The same option means different things in different tools.
    assert!(help("kafka-console-producer").contains("--timeout <value>\n    Sets linger.ms"));
    assert!(help("kafka-consumer-groups").contains("--timeout <value>\n    The time limit"));
}

#[test]
fn a_flag_in_place_of_a_subcommand_names_the_tool() {
    let error = |args: &[&str]| String::from_utf8(run(args).stderr).unwrap();
    for (args, tool) in [
        (["topics", "--list"], "kafka-topics"),
        (["group", "--describe"], "kafka-consumer-groups"),
        (["configs", "--alter"], "kafka-configs"),
        (["quorum", "--bootstrap-controller"], "kafka-metadata-quorum"),
    ] {
        assert!(error(&args).contains(&format!("use 'kafka-lab {tool}'")), "{}", error(&args));
        assert!(run(&[tool, "--help"]).status.success(), "{tool}");
    }

    let misspelt = error(&["topics", "create", "orders", "--partitons", "3"]);
    assert!(misspelt.contains("'--partitions'") && !misspelt.contains("kafka-topics"), "{misspelt}");
}
