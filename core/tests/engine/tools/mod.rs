//! Checks that `lab_client::tool`, run in a simulated cluster, prints the same output as Kafka's command-line tools. The
//! expected output in `core/testdata/tools/*.txt` was recorded from Apache Kafka 4.4.0.
//!
//! To record it again, start an empty Kafka cluster with controller 101 and brokers 1, 2 and 3, then run
//! `KAFKA_LIBS=KAFKA_JAR_DIR KAFKA_PEER=127.0.0.1:9092 REWRITE=1 cargo test -p lab-core --test engine tools`. Without
//! `REWRITE`, this compares Kafka's output with the files.
//!
//! A line that starts with `kafka-` is a command, and `<<< 'TEXT'` is its standard input, with newlines escaped. Values
//! that vary between runs (IDs, addresses, times) are masked. Stack traces are reduced to the messages not already
//! printed. The lines `application T1 starts` and `application T1 stops` control an instance of [`STREAMS_GROUP`].

use std::{collections::VecDeque, env, process::Command};

use lab_client::tool::is_tool;
use lab_common::id::NodeId;
use lab_protocol::acl::STANDARD_AUTHORIZER;
use lab_runtime::view::Action;
use lab_sim::sim::{Scenario, World};

use lab_testkit::files;

/// The simulated time within which a tool command must finish, in milliseconds. It covers the longest timeout of any of
/// Kafka's tools.
const DONE_WITHIN_MS: u64 = 90_000;

/// The settings of an application in a streams group. Its counterpart for Apache Kafka is in `Tools.java`.
const STREAMS_GROUP: &str = "group.id=counts group.protocol=streams exactly-once=off runs=later auto.offset.reset=earliest \
    subscribe=\"lines,counts-words-repartition\" changelog=counts-words-changelog \
    steps=\"select-key {value} | route counts-words-repartition if topic=lines | count\"";

#[test]
fn tools_print_what_kafkas_print() {
    files::compare("tools", |text| {
        Ok(if env::var_os("KAFKA_PEER").is_some() { run_kafka_tools(text) } else { simulate(text) })
    });
}

#[test]
fn a_tool_falls_back_to_the_bootstrap_servers_when_its_only_broker_dies() {
    let mut world = World::new(Scenario::parse("controllers=1").unwrap(), 1);
    world.run_for(5000);
    for node in [NodeId(1), NodeId(2)] {
        world.act(&Action::Stop { node }).unwrap();
    }
    world.run_for(15_000);
    let typed_at = world.now();
    let plan = r#"{"partitions":[{"topic":"orders","partition":0,"replicas":[3]}]}"#;
    let line = format!("kafka-reassign-partitions --verify --preserve-throttles --reassignment-json-file '{plan}'");
    world.act(&Action::Type { line }).unwrap();
    let knows_broker = |world: &World| {
        let view = world.view();
        world.events_since(0).any(|it| it.at >= typed_at && it.text(&view).contains("responds to a client: Metadata"))
    };
    while !knows_broker(&world) {
        assert!(world.typed().unwrap().runs);
        world.run_for(1);
    }
    world.run_for(5);
    world.act(&Action::Kill { node: NodeId(3) }).unwrap();
    assert!(world.typed().unwrap().runs);
    world.act(&Action::Start { node: NodeId(1) }).unwrap();
    world.run_for(30_000);
    let output = world.typed().unwrap().said;
    assert!(output.starts_with("Status of partition reassignment"), "{output}");
}

fn simulate(text: &str) -> String {
    let mut parts = "controllers=1\ngroup.initial.rebalance.delay.ms=0".to_owned();
    if text.contains("\napplication ") {
        parts += &format!("\ntopic lines partitions=2\napplication T1 {STREAMS_GROUP}\napplication T2 {STREAMS_GROUP}");
    }
    let mut scenario = Scenario::parse(&parts).expect("three brokers");
    scenario.node_config.offsets_topic_num_partitions = 3;
    if text.contains(STANDARD_AUTHORIZER) {
        let settings = [("authorizer.class.name", STANDARD_AUTHORIZER), ("super.users", "User:ANONYMOUS")];
        scenario.node_config.properties.extend(settings.map(|(key, value)| (key.into(), value.into())));
    }
    let mut world = World::new(scenario, 1);
    world.run_for(5000);
    print(text, |line| {
        if let Some(words) = line.strip_prefix("application T") {
            let node = NodeId(1200 + words[..1].parse::<i32>().expect("T1 or T2"));
            let (action, wait_ms) = if words.ends_with("starts") {
                (Action::Start { node }, 20_000)
            } else {
                (Action::Stop { node }, 1000)
            };
            world.act(&action).unwrap();
            world.run_for(wait_ms);
            return String::new();
        }
        world.act(&Action::Type { line: line.into() }).expect("a tool");
        let late = world.now().plus_ms(DONE_WITHIN_MS);
        while world.typed().is_some_and(|typed| typed.runs) {
            assert!(world.now() < late, "{line} does not end");
            world.run_for(10);
        }
        let output = world.typed().expect("just typed").said;
        // Let the change propagate to all nodes.
        world.run_for(500);
        output
    })
}

/// Runs the commands of the test script `text` with Apache Kafka's own tools, all in one JVM. Returns the script with
/// each command's output inserted.
#[allow(clippy::disallowed_types, clippy::disallowed_methods)]
fn run_kafka_tools(text: &str) -> String {
    let (peer, libs) = (env::var("KAFKA_PEER").unwrap(), env::var("KAFKA_LIBS").expect("the folder of Kafka's jars"));
    let mut commands = String::new();
    print(text, |line| {
        commands += line;
        commands.push('\n');
        String::new()
    });
    let file = env::temp_dir().join("lab-tools.txt");
    std::fs::write(&file, commands).unwrap();
    let tools = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/engine/tools/Tools.java");
    let mut java = Command::new("java");
    java.args(["-Dorg.slf4j.simpleLogger.defaultLogLevel=off", "-cp", &format!("{libs}/*"), tools, &peer]).arg(&file);
    let output = String::from_utf8(java.output().expect("java runs").stdout).unwrap();
    let mut answers: VecDeque<&str> = output.split("\n====\n").collect();
    print(text, |_| answers.pop_front().expect("one answer for each command").to_owned())
}

/// Runs each tool command in the test script `text` through `run`. Returns the script with each command's normalized
/// output below it, replacing any previous output.
fn print(text: &str, mut run: impl FnMut(&str) -> String) -> String {
    let mut printed = String::new();
    let mut lines = text.lines().peekable();
    while let Some(line) = lines.next() {
        printed += line;
        printed.push('\n');
        if line.starts_with("application ") {
            run(line);
        }
        if !is_tool(line) {
            continue;
        }
        printed += "----\n";
        printed += &normalize(&run(line), line.contains("quorum") || line.contains("transactions"));
        printed += "====\n";
        if lines.next_if_eq(&"----").is_some() {
            while lines.next().is_some_and(|line| line != "====") {}
        }
    }
    printed
}

/// Returns `output`, a tool's output, in a form that can be compared between Kafka Lab and Apache Kafka. Masks values
/// that vary between runs, and removes Java-specific output and the help text's option list. If `counts` is true, also
/// masks numbers that increase over time, such as offsets.
fn normalize(output: &str, counts: bool) -> String {
    let mut kept: Vec<String> = Vec::new();
    for line in output.lines() {
        if line == "Option" || line.starts_with("Option ") && line.trim_end().ends_with("Description") {
            kept.push("(options)".into());
            break;
        }
        let sentence = line.split("Exception: ").last().unwrap_or(line);
        let is_explicit = || !line.is_empty() && kept.iter().any(|kept| kept.contains(sentence));
        let of_java = line.starts_with("Caused by: ") || line.contains("Exception: ") && is_explicit();
        if of_java || line.starts_with("The consumer rebalance protocol (KIP-848)") {
            continue;
        }
        // `kafka-acls` prints sets of ACLs. A common first word gets them sorted below.
        let line = without_paths(line).replace(" \t(principal", "\t(principal").replace("\t(principal", "- (principal");
        let line = line.replace(&format!("--bootstrap-server {} ", env::var("KAFKA_PEER").unwrap_or_default()), "");
        let line = line.replace("-StreamThread-1-consumer", "");
        let blanked: String = line
            .split_inclusive([' ', '\t'])
            .map(|word| match word.trim_end() {
                text if varies(text) || counts && grows(text) => word.replace(text, "_"),
                _ => word.to_owned(),
            })
            .collect();
        // Column widths depend on the masked values.
        let line =
            if blanked == line && !line.ends_with("ASSIGNMENTS") { line.trim_end().into() } else { squeeze(&blanked) };
        kept.push(line);
    }
    while kept.last().is_some_and(String::is_empty) {
        kept.pop();
    }
    // The iteration order of Java's sets is arbitrary.
    kept.chunk_by_mut(|a, b| a.split(' ').next() == b.split(' ').next()).for_each(<[String]>::sort);
    kept.iter().map(|line| format!("{line}\n")).collect()
}

/// Masks directory paths, which appear in JSON output.
fn without_paths(line: &str) -> String {
    let mut parts = line.split("\"/");
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |text, part| text + "\"_\"" + part.split_once('"').map_or("", |(_, rest)| rest))
}

/// Whether `word`, from a tool's output, is a value that varies between runs and must be masked: an address, a
/// generated ID or a timestamp.
fn varies(word: &str) -> bool {
    let word = word.trim_matches(['"', ',', '{', '}', '[', ']']);
    let is_id = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    let is_address =
        word.contains(':') && ["127.0.0.1", "broker-", "CONTROLLER://"].iter().any(|host| word.starts_with(host));
    // Any broker may be the group's coordinator.
    let is_broker =
        word.strip_prefix('(').and_then(|word| word.strip_suffix(')')).is_some_and(|id| id.parse::<i32>().is_ok());
    let is_time_ms = word.len() == 13 && word.parse::<u64>().is_ok();
    let is_uuid = word.len() == 22 && word.chars().all(is_id) && word != "LatestCoordinatorEpoch";
    let is_process = word.len() == 36 && word.chars().all(|c| c.is_ascii_hexdigit() || c == '-');
    is_process || is_address || is_broker || is_time_ms || is_uuid || word.starts_with("console-consumer-")
}

/// Whether `word`, from a tool's output, must be masked because it may grow over time, like an offset. This is true of
/// every non-negative integer except 101, the controller's node ID.
fn grows(word: &str) -> bool {
    word.trim_end_matches(',').parse::<u64>().is_ok_and(|number| number != 101)
}

fn squeeze(line: &str) -> String {
    line.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn only_a_line_that_is_known_to_inspect_is_an_inspection() {
    for (line, expected) in [
        ("kafka-topics --describe --topic t", true),
        ("kafka-cluster list-endpoints", true),
        ("kafka-features upgrade --feature share.version=2 --dry-run", true),
        ("kafka-consumer-groups --reset-offsets --group g --all-topics --to-latest", true),
        ("kafka-console-consumer --topic t", true),
        ("a record for a running producer", true),
        ("kafka-cluster unregister-controller --id 102", false),
        ("kafka-consumer-groups --reset-offsets --group g --all-topics --to-latest --execute", false),
        ("kafka-consumer-groups --delete --group list --dry-run", false),
        ("echo x | kafka-console-producer --topic t", false),
    ] {
        assert_eq!(lab_client::tool::is_inspection(line), expected, "{line}");
    }
}
