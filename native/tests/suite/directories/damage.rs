//! Clusters that start with missing or damaged files. Each test follows the remedies that the messages give.

use std::{
    fs,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    process::{Command, Output},
};

use lab_protocol::wire::batch::{BatchBuilder, ControlType};
use serde_json::Value;

use super::{
    METADATA_LOG, Process, contents, copy,
    lab::{free_ports, lab, stderr, until},
    rejected, stdout, write,
};

pub(super) const COMBINED: &str = "--brokers=1 --combined";
pub(super) const SEPARATE: &str = "--brokers=1 --controllers=1";
const VOTER: &str = "node-101/data/__cluster_metadata-0";
const OBSERVER: &str = "node-1/data/__cluster_metadata-observer-0";
const FIRST_SEGMENT: &str = "00000000000000000000.log";
const QUICK: [&str; 7] = [
    "broker.session.timeout.ms=3000",
    "broker.heartbeat.interval.ms=200",
    "controller.quorum.election.timeout.ms=300",
    "controller.quorum.fetch.timeout.ms=1000",
    "replica.fetch.backoff.ms=100",
    "log.retention.check.interval.ms=200",
    "offsets.topic.num.partitions=1",
];

/// The directory and the options of a cluster of `up`.
pub(super) struct Home {
    root: tempfile::TempDir,
    port: u16,
    options: &'static str,
}

impl Home {
    pub(super) fn new(options: &'static str) -> Self {
        Self { root: tempfile::tempdir().unwrap(), port: free_ports(), options }
    }

    /// Returns a stopped cluster whose topic `t` has the record `one` on each of the `replicas`.
    pub(super) fn with_record(options: &'static str, replicas: usize) -> Self {
        let home = Self::new(options);
        let _cluster = home.up();
        home.create("t", replicas);
        home.run("produce t --value one");
        home
    }

    /// Returns a path in the cluster's directory. The names that start with `../` are free for the test.
    pub(super) fn path(&self, name: &str) -> PathBuf {
        let root = self.root.path().canonicalize().unwrap();
        name.strip_prefix("../").map_or_else(|| root.join("lab").join(name), |name| root.join(name))
    }

    pub(super) fn up_command(&self) -> Command {
        let mut command = self.command(&format!("up --no-page --port={} {}", self.port, self.options));
        command.args(QUICK.map(|setting| format!("--config={setting}")));
        command
    }

    #[track_caller]
    pub(super) fn up(&self) -> Process {
        Process::started(self.up_command(), "ready bootstrap=")
    }

    /// Returns the command that runs one node without `up`, and so without a check of the other nodes' files.
    pub(super) fn node_command(&self, id: u32) -> Command {
        let mut command = lab(&["node", "--config"]);
        command.arg(self.path(&format!("node-{id}/server.properties")));
        command
    }

    pub(super) fn command(&self, line: &str) -> Command {
        let mut command = lab(&line.split_whitespace().collect::<Vec<_>>());
        command.env("KAFKA_LAB_DIR", self.path(""));
        command
    }

    #[track_caller]
    pub(super) fn run(&self, line: &str) -> String {
        stdout(self.command(line).output().unwrap())
    }

    /// Creates a topic with two records in each segment.
    pub(super) fn create(&self, topic: &str, replicas: usize) {
        self.run(&format!("topics create {topic} --replication-factor {replicas} --config internal.segment.bytes=160"));
    }

    pub(super) fn status(&self) -> Value {
        serde_json::from_str(&self.run("status --json")).unwrap()
    }

    pub(super) fn await_replication(&self) {
        until("full ISRs", || Some(self.status()).filter(|it| it["partitions"] != 0 && it["under_replicated"] == 0));
    }

    #[track_caller]
    pub(super) fn await_records(&self, topic: &str, records: &str) {
        until(records, || {
            let output = self.command(&format!("consume {topic} --exit")).output().unwrap();
            (output.stdout == records.as_bytes()).then_some(())
        });
    }

    pub(super) fn await_log(&self, id: u32, text: &str) -> String {
        until(text, || {
            fs::read_to_string(self.path(&format!("node-{id}/node.log"))).ok().filter(|it| it.contains(text))
        })
    }

    pub(super) fn rename(&self, from: &str, to: &str) {
        fs::rename(self.path(from), self.path(to)).unwrap();
    }

    /// Replaces `to` with a copy of `from`.
    pub(super) fn put(&self, from: &str, to: &str) {
        self.remove(to);
        fs::create_dir_all(self.path(to).parent().unwrap()).unwrap();
        copy("-Rp", &self.path(from), &self.path(to));
    }

    pub(super) fn remove(&self, name: &str) {
        stdout(Command::new("rm").arg("-rf").arg(self.path(name)).output().unwrap());
    }

    /// Changes one bit of the first occurrence of `text` in a file.
    pub(super) fn flip(&self, name: &str, text: &str) {
        let mut bytes = fs::read(self.path(name)).unwrap();
        let at = bytes.windows(text.len()).position(|it| it == text.as_bytes()).unwrap();
        bytes[at] ^= 1;
        fs::write(self.path(name), bytes).unwrap();
    }

    /// Asserts that `up` fails with `cause` and changes no file, and returns the commands that it prints.
    #[track_caller]
    pub(super) fn rejects(&self, cause: &str) -> String {
        let before = contents(&self.path(""));
        let output = rejected(self.up_command(), cause);
        assert!(contents(&self.path("")) == before, "a file has changed: {output}");
        output.lines().filter(|line| line.starts_with("    ")).collect::<Vec<_>>().join("\n")
    }
}

#[track_caller]
pub(super) fn shell(script: &str) {
    assert!(!script.is_empty());
    stdout(Command::new("sh").args(["-ec", script]).output().unwrap());
}

pub(super) fn export(dir: &Path) -> Output {
    lab(&["log", "export"]).arg(dir).output().unwrap()
}

#[test]
fn an_emptied_last_leader_and_controller_recover_from_the_intact_copies() {
    let home = Home::new("");
    let cluster = home.up();
    home.create("t", 3);
    home.run("produce t --value one");
    home.run("consume t --group billing --exit");
    // Broker 1 misses a record, so only broker 2 has all that broker 3 loses.
    home.run("stop 1");
    home.run("produce t --value two");
    home.run("stop 2");
    drop(cluster);

    home.remove("node-3/data");
    home.remove("node-102/data");
    let _cluster = home.up();
    home.await_replication();
    home.await_records("t", "one\ntwo\n");
    assert_eq!(home.run("consume t --group billing --exit"), "two\n");
    assert_eq!(home.status()["set_aside"], Value::Null);
}

#[test]
fn most_controllers_are_never_formatted() {
    let home = Home::with_record("--brokers=1", 1);
    home.rename("node-101/data", "../away");
    home.remove("node-103/data");
    home.rejects("no metadata log is intact");
    home.rename("../away", "node-101/data");
    drop(home.up());

    for id in 101..=103 {
        home.remove(&format!("node-{id}/data"));
    }
    shell(&home.rejects("Or copy the intact metadata log of node 1:"));
    let _cluster = home.up();
    home.await_records("t", "one\n");
}

#[test]
fn the_only_replica_returns_with_its_disk() {
    let home = Home::with_record(SEPARATE, 1);
    home.rename("node-1/data", "../away");
    assert!(home.up().wait_for("").contains("put the data back"));
    home.put("../away", "node-1/data");
    let _cluster = home.up();
    home.await_records("t", "one\n");
}

#[test]
fn damaged_metadata_is_copied_from_the_broker_or_its_replicas_are_set_aside() {
    let home = Home::with_record(COMBINED, 1);
    let voter = format!("node-1/data/{METADATA_LOG}");
    home.flip(&voter, "internal.segment");
    shell(&home.rejects("Or copy the intact metadata log of node 1:"));
    let cluster = home.up();
    home.await_records("t", "one\n");
    drop(cluster);

    home.put("node-1/data", "../intact");
    home.flip(&voter, "internal.segment");
    home.flip(&format!("{OBSERVER}/{FIRST_SEGMENT}"), "internal.segment");
    shell(&home.rejects("Or accept the loss."));
    let cluster = home.up();
    home.await_log(1, "keeps records of t-0 in");
    let status = home.status();
    let stray =
        status["set_aside"].as_array().unwrap().iter().find(|it| it["path"].as_str().unwrap().contains("/t-0."));
    let path = Path::new(stray.unwrap()["path"].as_str().unwrap());
    assert_eq!(stray.unwrap()["bytes"], contents(path).values().map(Vec::len).sum::<usize>());
    assert!(stdout(export(path)).contains(r#""value":"one""#));
    // Another topic of the same name makes way when the first returns.
    home.run("produce t --value other");
    drop(cluster);
    assert!(stderr(&home.command("status").output().unwrap()).contains(&format!("set aside: {}", path.display())));

    for log in ["__cluster_metadata-0", "__cluster_metadata-observer-0"] {
        home.put(&format!("../intact/{log}"), &format!("node-1/data/{log}"));
    }
    let _cluster = home.up();
    home.await_records("t", "one\n");
    assert!(!path.exists() && home.run("status").contains("/t-0."));
}

#[test]
fn a_broker_stops_instead_of_following_older_metadata() {
    let home = Home::new(SEPARATE);
    drop(home.up());
    home.put(VOTER, "../older");
    drop(home.up());
    let cluster = home.up();
    home.run("produce t --value one");
    drop(cluster);

    home.put(OBSERVER, "../newer");
    home.put("../older", VOTER);
    let controller = Process::started(home.node_command(101), " is up");
    drop(Process::started(home.node_command(1), "To accept the loss, move that directory away"));
    assert!(home.path("node-1/data/t-0").exists());

    home.rename(OBSERVER, "../away");
    drop(Process::started(home.node_command(1), "keeps records of t-0 in"));
    drop(controller);

    home.put("../newer", OBSERVER);
    home.put(OBSERVER, VOTER);
    let _cluster = home.up();
    home.await_records("t", "one\n");
}

#[test]
fn a_damaged_copy_of_the_metadata_is_fetched_again() {
    let home = Home::with_record("--brokers=1", 1);
    for dir in [VOTER, OBSERVER] {
        write(&home.path(dir).join("quorum-state"), "{");
        rejected(home.node_command(if dir == VOTER { 101 } else { 1 }), "move this node's metadata log directory away");
        home.remove(dir);
    }
    let _cluster = home.up();
    home.await_records("t", "one\n");
}

#[test]
fn a_replica_without_its_topic_id_is_repaired_or_moved_away() {
    let home = Home::with_record("--brokers=2 --controllers=1", 2);
    for is_repaired in [true, false] {
        let cluster = home.up();
        home.await_replication();
        home.run("stop 2");
        drop(cluster);
        home.remove("node-1/data/t-0/partition.metadata");
        home.remove("node-1/node.log");

        let _cluster = home.up();
        let log = home.await_log(1, "t-0 away if another replica is in sync");
        home.run("stop 1");
        if is_repaired {
            let id = log.split("topic_id: ").nth(1).unwrap().split('"').next().unwrap();
            write(&home.path("node-1/data/t-0/partition.metadata"), format!("version: 0\ntopic_id: {id}\n"));
        } else {
            home.rename("node-1/data/t-0", "../away");
        }
        home.run("start 1 --wait");
        home.await_replication();
        home.await_records("t", "one\n");
    }
}

#[test]
fn topics_that_differ_in_case_never_share_a_directory() {
    let home = Home::new(COMBINED);
    let cluster = home.up();
    home.create("orders", 1);
    home.create("Orders", 1);
    home.run("produce orders --value one");
    // A link gives the directory its second name, unless the file system does.
    let twin = home.path("node-1/data/Orders-0");
    if !twin.exists() {
        symlink("orders-0", twin).unwrap();
    }

    assert!(!home.command("produce Orders --value two --timeout 1s").output().unwrap().status.success());
    home.await_log(1, "the topics Orders and orders would share the directory orders-0. Delete the topic Orders");
    drop(cluster);

    // `up` rejects links.
    let _node = Process::started(home.node_command(1), "would share the directory orders-0");
    let server = format!("127.0.0.1:{}", home.port);
    home.await_records(&format!("orders --bootstrap {server}"), "one\n");
    home.run(&format!("tool kafka-topics --bootstrap-server {server} --delete --topic Orders"));
    until("the deletion", || {
        (!home.run(&format!("topics list --bootstrap {server}")).contains("Orders")).then_some(())
    });
    assert!(stdout(export(&home.path("node-1/data/orders-0"))).contains("one"));
}

#[test]
fn an_export_has_the_exact_bytes_and_outcomes_and_passes_damage() {
    let batch = |builder: BatchBuilder, offset, key: &[u8]| {
        let mut builder = builder.at(offset, 0);
        builder.push(7, Some(key), Some(b"\xff"), &[]);
        builder.build().to_vec()
    };
    let transactional = || BatchBuilder::new().transactional().producer(5, 0, 0);
    let segment = [
        batch(transactional(), 0, b"a"),
        batch(transactional().control(), 1, &ControlType::Abort.key()),
        batch(transactional(), 2, b"b"),
        batch(transactional().control(), 3, &ControlType::Commit.key()),
        batch(BatchBuilder::new(), 4, b"cut")[..65].to_vec(),
        batch(transactional(), 5, b"c"),
    ];
    let root = tempfile::tempdir().unwrap();
    let dir = root.path().join("a.b-3.01-stray");
    write(&dir.join(FIRST_SEGMENT), segment.concat());

    let output = export(&dir);
    assert!(!output.status.success() && stderr(&output).contains("skipped 65 damaged bytes"), "{}", stderr(&output));
    let text = String::from_utf8(output.stdout).unwrap();
    let records: Vec<Value> = text.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    assert_eq!(records.iter().map(|it| &it["state"]).collect::<Vec<_>>(), ["aborted", "committed", "open"]);
    assert!(records.iter().all(|it| it["topic"] == "a.b" && it["partition"] == 3 && it["value_hex"] == "ff"), "{text}");
    assert!(stderr(&export(root.path())).contains("is not a partition's directory"));
}
