//! Nodes with several log directories: moves, failures, and directories that are missing, added or reordered.

use std::{fs, io::Write, path::Path, process::Stdio};

use super::{
    Node, Process, consume,
    lab::{free_ports, lab, run, signal, stderr, until},
    produce, rejected, stdout, up, up_command,
};

const QUICK: &str = "broker.session.timeout.ms=1500\nbroker.heartbeat.interval.ms=200\n";

fn two_dirs(extra: &str) -> Node {
    Node::formatted(&format!("log.dirs=a,b\n{QUICK}{extra}"))
}

/// Runs one of Kafka's tools against the broker on `port`. Its arguments are separated by spaces.
#[track_caller]
fn tool(port: u16, line: &str) -> String {
    stdout(lab(&["tool"]).args(line.split(' ')).arg(format!("--bootstrap-server=127.0.0.1:{port}")).output().unwrap())
}

/// Returns the names in `dir` that end with `ending`.
fn entries(dir: &Path, ending: &str) -> Vec<String> {
    let names = fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
    names.filter(|name| name.ends_with(ending)).collect()
}

impl Node {
    fn dir(&self, name: &str) -> std::path::PathBuf {
        self.root.path().canonicalize().unwrap().join(name)
    }

    fn set(&self, line: &str) {
        let mut file = fs::File::options().append(true).open(self.dir("server.properties")).unwrap();
        writeln!(file, "\n{line}").unwrap();
    }

    /// Runs `kafka-reassign-partitions` with `flags`, on a plan that puts `t-0` in the directory `to`.
    fn reassign(&self, to: &str, flags: &str) -> String {
        let plan = serde_json::json!({ "partitions": [
            { "topic": "t", "partition": 0, "replicas": [1], "log_dirs": [self.dir(to)] }
        ] });
        fs::write(self.dir("plan.json"), plan.to_string()).unwrap();
        let file = self.dir("plan.json");
        tool(self.port, &format!("kafka-reassign-partitions {flags} --reassignment-json-file {}", file.display()))
    }

    fn await_move(&self, to: &str) {
        until("the move", || self.reassign(to, "--verify").contains("completed successfully").then_some(()));
    }
}

#[test]
fn a_move_survives_a_kill_and_loses_no_record() {
    let node = two_dirs("");
    let mut process = node.start();
    tool(node.port, "kafka-topics --create --topic t --config internal.segment.bytes=20000");
    let mut records: String = (0..2000).map(|n| format!("record {n:040}\n")).collect();
    let mut producer = lab(&["produce", "t", "--bootstrap", &format!("127.0.0.1:{}", node.port)]);
    let mut producer = producer.stdin(Stdio::piped()).spawn().unwrap();
    producer.stdin.take().unwrap().write_all(records.as_bytes()).unwrap();
    assert!(producer.wait().unwrap().success());

    node.reassign("b", "--execute --replica-alter-log-dirs-throttle 1000");
    let future = until("the future replica", || entries(&node.dir("b"), "-future").pop());
    until("a copied segment", || entries(&node.dir("b").join(&future), ".log").pop());
    produce(node.port, "t", "during");
    assert!(tool(node.port, "kafka-log-dirs --describe").contains(r#""isFuture":true"#));
    signal(process.child.id(), "KILL");
    process.child.wait().unwrap();

    let process = node.start();
    assert!(node.reassign("b", "--verify").contains("t-0-1 is still in progress"));
    produce(node.port, "t", "after");
    node.reassign("b", "--execute --replica-alter-log-dirs-throttle 100000000");
    node.await_move("b");
    produce(node.port, "t", "moved");
    records += "during\nafter\nmoved\n";
    assert!(consume(node.port, "t") == records);
    until("the source to be deleted", || (!node.dir("a/t-0").exists()).then_some(()));
    drop(process);

    let _process = node.start();
    assert!(consume(node.port, "t") == records && entries(&node.dir("b"), "-future").is_empty());
}

#[test]
fn a_start_checks_every_directory() {
    let node = two_dirs("");
    node.set("log.dirs=c,b");
    stdout(node.command("format").arg("--ignore-formatted").output().unwrap());
    node.set("log.dirs=a,b");
    let process = node.start();
    produce(node.port, "first", "one");
    produce(node.port, "t", "two");
    assert!(node.dir("a/first-0").exists() && node.dir("b/t-0").exists());
    drop(process);

    node.set("log.dirs=d,b");
    let format = node.command("format").arg("--ignore-formatted").output().unwrap();
    assert!(stderr(&format).contains("has partitions but no metadata log") && !node.dir("d").exists());

    node.set("log.dirs=b,a");
    node.rejects("holds the metadata log");
    node.set("log.dirs=c,b");
    node.rejects("has partitions but no metadata log");
    node.set("log.dirs=a,b,unmounted");
    node.rejects("unmounted is not formatted");
    super::copy("-r", &node.dir("b"), &node.dir("copy"));
    node.set("log.dirs=a,b,copy");
    node.rejects("has the same directory.id");
    let other = two_dirs("");
    node.set(&format!("log.dirs=a,b,{}", other.dir("b").display()));
    node.rejects("belongs to node 1 of cluster");

    // A directory is added, the order changes, and a replica is moved by hand.
    node.set("log.dirs=new,b,a\nmetadata.log.dir=a");
    assert!(stderr(&node.command("format").output().unwrap()).contains("already formatted"));
    assert!(stdout(node.command("format").arg("--ignore-formatted").output().unwrap()).contains("/new for node 1"));
    fs::rename(node.dir("b/t-0"), node.dir("new/t-0")).unwrap();
    let _process = node.start();
    assert_eq!((consume(node.port, "first").as_str(), consume(node.port, "t").as_str()), ("one\n", "two\n"));
    let lock = fs::File::open(node.dir("new/.lock")).unwrap();
    assert!(rustix::fs::flock(&lock, rustix::fs::FlockOperation::NonBlockingLockExclusive).is_err());
}

#[test]
fn a_broker_halts_when_its_last_log_directory_fails() {
    let node = two_dirs("metadata.log.dir=metadata");
    let mut command = node.command("node");
    command.args(["--record", "recording"]);
    let mut process = Process::started(command, " is up");
    ["first", "t"].into_iter().for_each(|topic| produce(node.port, topic, "one"));
    assert!(node.dir("metadata/__cluster_metadata-0").exists() && !node.dir("metadata/first-0").exists());
    node.reassign("a", "--execute");
    node.await_move("a");

    fs::remove_file(node.dir("b/meta.properties")).unwrap();
    process.wait_for("log directory 2");
    until("the failure", || {
        tool(node.port, "kafka-log-dirs --describe").contains("KafkaStorageException").then_some(())
    });
    assert_eq!(consume(node.port, "t"), "one\n");
    fs::remove_file(node.dir("a/meta.properties")).unwrap();
    let output = process.wait_for("never printed");
    assert!(output.contains("all its log directories have failed"), "{output}");
    assert!(!process.child.wait().unwrap().success());
    stdout(lab(&["replay"]).arg(node.dir("recording")).output().unwrap());
}

#[test]
fn a_disk_of_a_cluster_fails_and_is_repaired_or_replaced() {
    let (root, port) = (tempfile::tempdir().unwrap(), free_ports());
    let try_control = |line: &str| {
        run(&[&line.split(' ').collect::<Vec<_>>()[..], &["--dir", root.path().to_str().unwrap()]].concat())
    };
    let control = |line: &str| stdout(try_control(line));
    let cluster = up(root.path(), port, &["--disks", "2"]);
    ["first", "t"].into_iter().for_each(|topic| produce(port, topic, "one"));

    control("disk-fail 1 2");
    until("the failover", || tool(port, "kafka-topics --describe --topic t").contains("Leader: none").then_some(()));
    assert!(control("status").contains("data-2 of broker 1, with 1 replicas"));
    produce(port, "first", "two");
    assert!(stderr(&try_control("disk-repair 1 2")).contains("is still running"));
    assert!(stderr(&try_control("disk-fail 1 3")).contains("has no disk 3"));
    control("stop 1");
    control("disk-repair 1 2");
    control("start 1 --wait");
    assert_eq!((consume(port, "first").as_str(), consume(port, "t").as_str()), ("one\ntwo\n", "one\n"));

    control("disk-fail 1 2");
    control("stop 1");
    assert!(!try_control("disk-replace 1 2").status.success(), "the only replica of t-0 would be lost");
    control("disk-replace 1 2 --force");
    control("start 1 --wait");
    assert_eq!((consume(port, "first").as_str(), consume(port, "t").as_str()), ("one\ntwo\n", ""));
    assert!(fs::read_to_string(root.path().join("node-1/node.log")).unwrap().contains("starts it empty"));
    drop(cluster);
    rejected(up_command(root.path(), port, &["--disks", "1"]), "has more than 1 log directories");
    fs::rename(root.path().join("node-1/data-2"), root.path().join("away")).unwrap();
    Process::started(up_command(root.path(), port, &[]), "data-2 has no meta.properties, so node 1 starts");
}

#[test]
fn a_returning_log_is_not_displaced_by_a_replica_that_started_empty() {
    let node = two_dirs("");
    let process = node.start();
    [("first", "one"), ("t", "old"), ("t", "older")].into_iter().for_each(|(to, value)| produce(node.port, to, value));
    drop(process);

    node.set("log.dirs=a");
    let mut process = node.start();
    produce(node.port, "t", "new");
    process.wait_for("has no log of t-0");
    drop(process);

    node.set("log.dirs=a,b");
    let mut process = node.start();
    process.wait_for(&format!("{} (log start offset 0, log end offset 2) has records", node.dir("b/t-0").display()));
    assert_eq!(consume(node.port, "first"), "one\n");
    drop(process);

    fs::rename(node.dir("a/t-0"), node.dir("unwanted")).unwrap();
    let _process = node.start();
    assert_eq!(consume(node.port, "t"), "old\nolder\n");
}

#[test]
fn a_damaged_file_affects_only_its_replica() {
    let node = two_dirs("log.index.interval.bytes=0");
    let process = node.start();
    ["t", "vanished", "unnamed", "intact"].into_iter().for_each(|topic| produce(node.port, topic, "one"));
    ["two", "six", "ten"].into_iter().for_each(|value| produce(node.port, "t", value));
    drop(process);

    let topic_id = node.dir("a/unnamed-0/partition.metadata");
    let saved = fs::read(&topic_id).unwrap();
    fs::write(&topic_id, [0; 43]).unwrap();
    fs::write(node.dir("b/recovery-point-offset-checkpoint"), [0; 20]).unwrap();
    fs::remove_dir_all(node.dir("b/vanished-0")).unwrap();
    let segment = node.dir("a/t-0/00000000000000000000.log");
    let mut batches = fs::read(&segment).unwrap();
    let second = batches.len() / 4..batches.len() / 2;
    batches[second].fill(0);
    fs::write(&segment, batches).unwrap();

    let mut process = node.start();
    process.wait_for(&format!("ignores {}", node.dir("b/recovery-point-offset-checkpoint").display()));
    process.wait_for(&format!("unnamed-0 offline: {} is missing or damaged", topic_id.display()));
    process.wait_for("has no log of vanished-0");
    assert_eq!(consume(node.port, "t"), "one\nsix\nten\n");

    // Only a start takes a damaged batch out.
    fs::write(&segment, vec![0; fs::read(&segment).unwrap().len()]).unwrap();
    node.reassign("b", "--execute");
    process.wait_for("cannot move t-0");
    assert!(tool(node.port, "kafka-topics --describe --topic unnamed").contains("Leader: none"));
    assert_eq!(consume(node.port, "intact"), "one\n");
    drop(process);

    fs::write(&topic_id, saved).unwrap();
    let _process = node.start();
    assert_eq!(consume(node.port, "unnamed"), "one\n");
}
