//! Cluster directories that are copied, moved or edited, and data directories that other programs use too.

mod damage;
mod log_dirs;
mod remedies;
mod removed;
mod repair;
mod search;

use std::{
    collections::BTreeMap,
    fs::{self, File},
    io::Write,
    net::{TcpListener, TcpStream},
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    process::{Child, Command, Output, Stdio},
};

use lab_protocol::wire::{
    batch::{BatchBuilder, ControlType, control_batch},
    control_records::KRaftVersionRecord,
    message::Message,
    metadata_records::{ConfigRecord, FeatureLevelRecord},
};
use lab_server::{metadata::record::MetadataRecord, raft::snapshot};
use rustix::fs::{FlockOperation, fcntl_lock, flock};

use crate::lab::{self, free_ports, lab, run, signal, stderr, until};

const METADATA_LOG: &str = "__cluster_metadata-0/00000000000000000000.log";

/// A running `kafka-lab up` or `kafka-lab node` process whose output goes to a temporary file. Dropping this value
/// stops the process.
struct Process {
    child: Child,
    output: tempfile::NamedTempFile,
}

impl Process {
    fn spawn(mut command: Command) -> Self {
        let output = tempfile::NamedTempFile::new().unwrap();
        let file = output.as_file();
        let child = command.stdout(file.try_clone().unwrap()).stderr(file.try_clone().unwrap()).spawn().unwrap();
        Self { child, output }
    }

    /// Waits until the output contains `text` or the process ends, and returns the output.
    fn wait_for(&mut self, text: &str) -> String {
        until(text, || {
            let ended = self.child.try_wait().unwrap().is_some();
            Some(fs::read_to_string(self.output.path()).unwrap()).filter(|output| ended || output.contains(text))
        })
    }

    #[track_caller]
    fn started(command: Command, text: &str) -> Self {
        let mut process = Self::spawn(command);
        let output = process.wait_for(text);
        assert!(output.contains(text), "{output}");
        process
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        if self.child.try_wait().unwrap().is_none() {
            signal(self.child.id(), "TERM");
            self.child.wait().unwrap();
        }
    }
}

/// Builds a `kafka-lab up` command for a cluster in `dir` with one node that is both broker and controller. Its broker
/// session timeout is short, so that a restart is quick.
fn up_command(dir: &Path, port: u16, args: &[&str]) -> Command {
    let mut command =
        lab(&["up", "--brokers", "1", "--combined", "--http", "127.0.0.1:0", "--port", &port.to_string()]);
    command.args(["--config", "broker.session.timeout.ms=3000", "--config", "broker.heartbeat.interval.ms=300"]);
    command.arg("--dir").arg(dir).args(args);
    command
}

#[track_caller]
fn up(dir: &Path, port: u16, args: &[&str]) -> Process {
    Process::started(up_command(dir, port, args), "ready bootstrap=")
}

/// Runs `command`, and asserts that it fails with `cause` in its output instead of starting a node. Returns the output.
#[track_caller]
fn rejected(command: Command, cause: &str) -> String {
    let mut process = Process::spawn(command);
    let output = until("the command to end or to start a node", || {
        let output = process.wait_for("");
        let started = output.contains("ready bootstrap=") || output.contains(" is up");
        (started || process.child.try_wait().unwrap().is_some()).then(|| process.wait_for(""))
    });
    assert!(output.contains(cause), "expected {cause:?} in: {output}");
    assert!(process.child.try_wait().unwrap().is_some_and(|status| !status.success()), "{output}");
    output
}

#[track_caller]
fn stdout(output: Output) -> String {
    assert!(output.status.success(), "{}", stderr(&output));
    String::from_utf8(output.stdout).unwrap()
}

fn produce(port: u16, topic: &str, value: &str) {
    let mut command = lab(&["produce", topic, "--bootstrap", &format!("127.0.0.1:{port}")]);
    let mut child = command.stdin(Stdio::piped()).spawn().unwrap();
    writeln!(child.stdin.take().unwrap(), "{value}").unwrap();
    assert!(child.wait().unwrap().success());
}

fn consume(port: u16, topic: &str) -> String {
    stdout(run(&["consume", topic, "--exit", "--bootstrap", &format!("127.0.0.1:{port}")]))
}

/// The content of every regular file below `dir`.
fn contents(dir: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut files = BTreeMap::new();
    for entry in fs::read_dir(dir).unwrap().map(Result::unwrap) {
        if entry.file_type().unwrap().is_dir() {
            files.extend(contents(&entry.path()));
        } else if entry.file_type().unwrap().is_file() {
            files.insert(entry.path(), fs::read(entry.path()).unwrap());
        }
    }
    files
}

fn copy(flags: &str, from: &Path, to: &Path) {
    stdout(Command::new("cp").arg(flags).args([from, to]).output().unwrap());
}

fn write(path: &Path, content: impl AsRef<[u8]>) {
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, content).unwrap();
}

fn edit(path: &Path, from: &str, to: &str) {
    let text = fs::read_to_string(path).unwrap();
    assert!(text.contains(from), "{text}");
    fs::write(path, text.replace(from, to)).unwrap();
}

#[test]
fn a_copy_or_a_moved_directory_leaves_the_original_alone() {
    let (root, port) = (tempfile::tempdir().unwrap(), free_ports());
    let [original, copied, moved] = ["a\\users", "b, c", "dä\\ta"].map(|name| root.path().join(name));
    let cluster = up(&original, port, &["--config", "broker.rack=r\\ä"]);
    produce(port, "t", "one");
    for (flags, name) in [("-r", "plain"), ("-rs", "symbolic"), ("-rl", "hard")] {
        let dir = root.path().join(name);
        copy(flags, &original, &dir);
        let output = lab(&["kill", "1", "--dir"]).arg(&dir).output().unwrap();
        assert!(stderr(&output).contains("no cluster is running"), "cp {flags}: {}", stderr(&output));
        fs::remove_dir_all(dir).unwrap();
    }
    drop(cluster);
    let config = original.join("node-1/server.properties");
    assert_eq!(kafka_lab::server::node::read_config(&config).unwrap().node.rack.as_deref(), Some("r\\ä"));

    // Release 0.2.0 stored absolute paths, and did not escape them in server.properties.
    let node_dir = original.join("node-1").display().to_string();
    edit(&original.join("cluster.json"), "\"node-1\"", &serde_json::to_string(&node_dir).unwrap());
    edit(&config, "log.dirs=data", &format!("log.dirs={node_dir}/data"));
    let before = contents(&original);
    copy("-r", &original, &copied);
    let data_dir = kafka_lab::server::node::read_config(&copied.join("node-1/server.properties")).unwrap().data_dir;
    assert_eq!(data_dir, copied.canonicalize().unwrap().join("node-1/data"));
    let cluster = up(&copied, port, &[]);
    produce(port, "t", "two");
    drop(cluster);
    fs::rename(&copied, &moved).unwrap();
    let cluster = up(&moved, port, &[]);
    assert_eq!(consume(port, "t"), "one\ntwo\n");
    drop(cluster);
    assert!(!copied.exists());

    copy("-r", &original, &copied);
    drop(up(&copied, port, &["--fresh", "--yes"]));
    assert!(!copied.join("node-1/data/t-0").exists());
    assert!(contents(&original) == before, "the original has changed");
}

#[test]
fn edited_files_and_links_do_not_lead_out_of_the_directory() {
    let (root, port) = (tempfile::tempdir().unwrap(), free_ports());
    let [dir, outside, disk, copied] = ["cluster", "outside", "disk", "copy"].map(|name| root.path().join(name));
    write(&outside.join("photo"), "x");
    let before = contents(&outside);
    rejected(up_command(&dir, port, &["--config", &format!("log.dirs={}", outside.display())]), "--dir");
    rejected(up_command(&dir, port, &["--config", "listeners=SSL://:1"]), "has no security protocol");
    assert!(!dir.exists());

    // A data directory on another disk belongs to the cluster directory that linked it.
    fs::create_dir_all(dir.join("node-1")).unwrap();
    fs::create_dir(&disk).unwrap();
    symlink(&disk, dir.join("node-1/data")).unwrap();
    drop(up(&dir, port, &[]));
    copy("-r", &dir, &copied);
    rejected(up_command(&copied, port, &[]), "is the data directory of");

    let config = dir.join("node-1/server.properties");
    let valid = fs::read(&config).unwrap();
    for args in [&["--config", "listeners=PLAINTEXT://:1"][..], &["--fresh", "--yes", "--config", "log.dirs=.."]] {
        rejected(up_command(&dir, port, args), "is not allowed");
        assert_eq!(fs::read(&config).unwrap(), valid);
    }
    edit(&config, "log.dirs=data", "log.dirs=../../outside");
    rejected(up_command(&dir, port, &[]), "Set log.dirs=data");
    fs::write(&config, valid).unwrap();
    for link in ["node-1/node.log", "node-1/data"].map(|name| dir.join(name)) {
        fs::remove_file(&link).unwrap();
        symlink(&outside, &link).unwrap();
        rejected(up_command(&dir, port, &[]), &format!("{} is a symbolic link", link.file_name().unwrap().display()));
    }
    edit(&dir.join("cluster.json"), "\"node-1\"", "\"../outside\"");
    drop(up(&dir, port, &["--fresh", "--yes"]));
    assert_eq!(contents(&outside), before);

    write(&dir.join("node-7/notes"), "not a node");
    fs::write(dir.join("cluster.json"), "").unwrap();
    rejected(up_command(&dir, port, &[]), "--fresh");
    drop(up(&dir, port, &["--fresh", "--yes"]));
    fs::remove_file(dir.join("cluster.json")).unwrap();
    rejected(up_command(&dir, port, &[]), "has no cluster.json");
    drop(up(&dir, port, &["--fresh", "--yes"]));
    assert!(dir.join("node-7/notes").exists());
}

#[test]
fn foreign_entries_in_a_data_directory_are_kept() {
    let (root, port) = (tempfile::tempdir().unwrap(), free_ports());
    let data = root.path().join("node-1/data");
    let cluster = up(root.path(), port, &[]);
    produce(port, "p", "one");
    drop(cluster);
    let foreign = ["p_backup-0", "a-0", "p-7", "other-0", "photos-to-delete"].map(|name| data.join(name));
    foreign.iter().for_each(|dir| copy("-r", &data.join("p-0"), dir));
    write(&data.join("other-0/partition.metadata"), "version: 0\ntopic_id: T8NU0swS8KGDkArwk9_g0Q");
    let deleted = data.join("gone-0.0123456789abcdef0123456789abcdef-delete");
    write(&deleted.join("file"), "x");
    write(&data.join("new-0/photo"), "kept");
    // Without this marker the broker recovers its logs, which rewrites their indexes.
    fs::remove_file(data.join(".kafka_cleanshutdown")).unwrap();
    let before = foreign.each_ref().map(|dir| contents(dir));

    let cluster = up(root.path(), port, &[]);
    produce(port, "p", "two");
    produce(port, "new", "first");
    assert_eq!((consume(port, "p").as_str(), consume(port, "new").as_str()), ("one\ntwo\n", "first\n"));
    drop(cluster);
    assert!(foreign.each_ref().map(|dir| contents(dir)) == before, "a foreign directory has changed");
    assert!(!deleted.exists());
    assert!(
        contents(&data)
            .iter()
            .any(|(path, bytes)| path.to_string_lossy().ends_with("-stray/photo") && bytes == b"kept")
    );
}

/// The temporary directory and port of a test node that is both broker and controller. Its data directory is already
/// formatted.
struct Node {
    root: tempfile::TempDir,
    port: u16,
}

impl Node {
    fn formatted(extra: &str) -> Self {
        Self::formatted_with(extra, &[])
    }

    fn formatted_with(extra: &str, flags: &[&str]) -> Self {
        let node = Self { root: tempfile::tempdir().unwrap(), port: free_ports() };
        let (port, controller) = (node.port, node.port + 100);
        let text = format!(
            "process.roles=broker,controller\nnode.id=1\ncontroller.quorum.voters=1@127.0.0.1:{controller}\n\
             listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller}\n\
             controller.listener.names=CONTROLLER\nlog.dirs=my\\ d\\u00e4ta\n{}",
            extra.replace("PORT", &controller.to_string())
        );
        fs::write(node.root.path().join("server.properties"), text).unwrap();
        stdout(node.command("format").args(flags).output().unwrap());
        node
    }

    fn command(&self, verb: &str) -> Command {
        let mut command = lab(&[verb, "--config", "server.properties"]);
        command.current_dir(self.root.path());
        command
    }

    fn start(&self) -> Process {
        let process = Process::started(self.command("node"), " is up");
        until("the broker to listen", || TcpStream::connect(("127.0.0.1", self.port)).ok());
        process
    }

    fn data(&self) -> PathBuf {
        self.root.path().join("my däta")
    }

    /// Tries to start the node, and asserts that it fails with `cause` in its output and leaves its directory
    /// unchanged. Returns the output.
    #[track_caller]
    fn rejects(&self, cause: &str) -> String {
        let before = contents(self.root.path());
        let output = rejected(self.command("node"), cause);
        assert!(contents(self.root.path()) == before, "the directory has changed: {output}");
        output
    }
}

#[test]
fn the_lock_excludes_kafka_and_earlier_releases() {
    let node = Node::formatted("");
    let open = || File::create(node.data().join(".lock")).unwrap();
    let locks: [fn(&File) -> bool; 2] = [
        |file| fcntl_lock(file, FlockOperation::NonBlockingLockExclusive).is_ok(),
        |file| flock(file, FlockOperation::NonBlockingLockExclusive).is_ok(),
    ];
    for lock in locks {
        let file = open();
        assert!(lock(&file));
        rejected(node.command("node"), "used by another process");
    }
    // Recording reads every file, and closing the lock file releases a POSIX lock.
    let mut command = node.command("node");
    command.args(["--record", "recording"]);
    let _running = Process::started(command, " is up");
    assert_eq!(locks.map(|lock| lock(&open())), [false, false]);
}

#[test]
fn an_empty_host_binds_every_address_and_port_0_is_advertised_as_bound() {
    let listeners =
        "listeners=PLAINTEXT://:0,CONTROLLER://127.0.0.1:PORT\nadvertised.listeners=PLAINTEXT://127.0.0.1:0";
    let node = Node::formatted(listeners);
    let output = Process::started(node.command("node"), " is up");
    let log = fs::read_to_string(output.output.path()).unwrap();
    let port: u16 = log.split("addresses are :").nth(1).unwrap().split(' ').next().unwrap().parse().unwrap();
    until("the broker to listen", || TcpStream::connect(("127.0.0.1", port)).ok());
    if TcpListener::bind("[::1]:0").is_ok() {
        TcpStream::connect(("::1", port)).unwrap();
    }
    produce(port, "t", "one");
}

fn feature(name: &str, feature_level: i16) -> bytes::Bytes {
    MetadataRecord::from(FeatureLevelRecord { name: name.into(), feature_level }).encode()
}

fn batch(offset: i64, value: &[u8]) -> bytes::Bytes {
    let mut batch = BatchBuilder::new().at(offset, 1);
    batch.push(0, None, Some(value), &[]);
    batch.build()
}

#[test]
fn unsupported_features_are_named_before_anything_is_written() {
    let node = Node::formatted("");
    let kafkas = [feature("metadata.version", 30), feature("group.version", 2), feature("future.version", 1)];
    let (bootstrap, log) = (node.data().join("bootstrap.checkpoint"), node.data().join(METADATA_LOG));
    write(&bootstrap, snapshot::encode(0, 0, &kafkas));
    let output = node.rejects("does not support: future.version=1, group.version=2.");
    let disable = format!("--bootstrap-server 127.0.0.1:{} disable --feature future.version\n", node.port);
    assert!(output.contains(&disable) && output.contains("downgrade --feature group.version=1"), "{output}");
    let format_again = output.lines().last().unwrap().replace("kafka-lab format", "\"$0\" format");

    // The log overrides the snapshot, and both override the bootstrap checkpoint.
    write(&log.with_file_name("00000000000000000005-0000000001.checkpoint"), snapshot::encode(1, 0, &kafkas));
    let records = [(4, "streams.version", 2), (5, "group.version", 0), (6, "metadata.version", 25)];
    write(&log, records.map(|(offset, name, level)| batch(offset, &feature(name, level))).concat());
    let output = node.rejects("does not support: future.version=1, metadata.version=25.");
    assert!(output.contains("upgrade --feature metadata.version=30") && !output.contains("rm -r"), "{output}");

    fs::remove_dir_all(log.parent().unwrap()).unwrap();
    let secured = Some("PLAINTEXT:SSL,CONTROLLER:PLAINTEXT".into());
    let name = "listener.security.protocol.map".into();
    let secured =
        MetadataRecord::from(ConfigRecord { resource_type: 4, resource_name: "1".into(), name, value: secured });
    let kraft_version = KRaftVersionRecord { version: 0, k_raft_version: 2 }.to_bytes(0).unwrap();
    for (second, cause) in [
        (batch(1, &secured.encode()), "--delete-config"),
        // The frame of a DelegationTokenRecord.
        (batch(1, &[1, 10, 0]), "Delegation tokens"),
        (control_batch(0, &[(ControlType::KRaftVersion, kraft_version)]), "kraft.version=2"),
    ] {
        write(&log, [batch(0, &kafkas[0]), second].concat());
        node.rejects(cause);
    }

    fs::remove_dir_all(log.parent().unwrap()).unwrap();
    let mut shell = Command::new("sh");
    stdout(shell.args(["-c", &format_again]).arg(lab(&[]).get_program()).current_dir(&node.root).output().unwrap());
    let running = node.start();
    produce(node.port, "t", "one");
    drop(running);

    fs::rename(log.parent().unwrap(), node.root.path().join("__cluster_metadata-0")).unwrap();
    node.rejects("has partitions but no metadata log");
    edit(&node.root.path().join("server.properties"), "node.id=1", "node.id=1\nmetadata.log.dir=.");
    node.rejects("is not formatted");
}

/// Runs one of Kafka's tools against the broker on `port`, and returns its standard output.
#[track_caller]
fn tool(port: u16, line: &str) -> String {
    let address = format!("127.0.0.1:{port}");
    stdout(lab(&["tool"]).args(line.split(' ')).args(["--bootstrap-server", &address]).output().unwrap())
}

/// Returns the finalized levels of `group.version`, `share.version` and `streams.version`, separated by spaces.
fn group_features(port: u16) -> String {
    let table = tool(port, "kafka-features describe");
    let level = |name| table.split(name).nth(1)?.split("FinalizedVersionLevel: ").nth(1)?.split(' ').next();
    ["group.version", "share.version", "streams.version"].map(|name| level(name).expect(&table)).join(" ")
}

#[test]
fn a_directory_keeps_its_formatted_feature_levels_until_they_are_upgraded() {
    let node =
        Node::formatted_with("offsets.topic.replication.factor=1", &["-f", "group.version=0", "-f", "share.version=0"]);
    let _running = node.start();
    produce(node.port, "t", "one");
    assert_eq!(group_features(node.port), "0 0 1");
    let consume =
        "kafka-console-consumer --topic t --from-beginning --max-messages 1 --command-property group.protocol=consumer";
    let mut too_early = lab(&["tool"]);
    too_early.args(consume.split(' ')).args(["--bootstrap-server", &format!("127.0.0.1:{}", node.port)]);
    rejected(too_early, "ERROR");
    tool(node.port, "kafka-features upgrade --feature group.version=1 --feature share.version=1");
    until("the new levels", || (group_features(node.port) == "1 1 1").then_some(()));
    assert_eq!(tool(node.port, consume), "one\n");
}

#[test]
fn kafkas_default_features_are_served() {
    let node = Node::formatted("");
    let kafkas = [("metadata.version", 30), ("group.version", 1), ("share.version", 1), ("streams.version", 1)];
    write(
        &node.data().join("bootstrap.checkpoint"),
        snapshot::encode(0, 0, &kafkas.map(|(name, level)| feature(name, level))),
    );
    let _running = node.start();
    produce(node.port, "t", "one");
    assert_eq!(group_features(node.port), "1 1 1");
}

#[test]
fn an_assignor_class_stops_the_start() {
    let node =
        Node::formatted("group.consumer.assignors=range, org.apache.kafka.coordinator.group.assignor.UniformAssignor");
    edit(&node.root.path().join("server.properties"), "=range", "=com.example.Assignor");
    node.rejects("cannot load the class com.example.Assignor");
}

#[test]
fn a_small_cluster_of_an_earlier_release_gets_share_groups() {
    let (root, port) = (tempfile::tempdir().unwrap(), free_ports());
    drop(up(root.path(), port, &[]));
    let [file, config] = ["cluster.json", "node-1/server.properties"].map(|name| root.path().join(name));
    let mut cluster: serde_json::Value = serde_json::from_slice(&fs::read(&file).unwrap()).unwrap();
    cluster["presets"].as_array_mut().unwrap().retain(|preset| !preset["key"].as_str().unwrap().starts_with("share."));
    write(&file, cluster.to_string());
    edit(&config, "share.coordinator.state.topic.replication.factor=1\n", "");
    edit(&config, "share.coordinator.state.topic.min.isr=1\n", "");

    let _cluster = up(root.path(), port, &[]);
    produce(port, "t", "one");
    tool(port, "kafka-configs --alter --group w --add-config share.auto.offset.reset=earliest");
    assert_eq!(
        tool(port, "kafka-console-share-consumer --topic t --group w --max-messages 1 --timeout-ms 40000"),
        "one\n"
    );
}
