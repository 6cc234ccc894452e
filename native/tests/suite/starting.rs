//! Starting nodes the way Kafka's are started, and the options of `up`.

use std::{
    net::{TcpListener, TcpStream},
    path::Path,
    process::{Child, Command, Stdio},
};

use kafka_lab::client::admin::Client;

use crate::{
    lab::{free_ports, lab, signal, stderr, until},
    skip,
};

const CLUSTER_ID: &str = "-kFGS0EtTEFCLURFTU8tMQ";

/// A child process that is stopped with SIGTERM, and waited for, when this value is dropped.
struct Running(Child);

impl Running {
    /// Starts `command`, and waits until the broker at `address` responds. Returns the process and the broker addresses
    /// from its Metadata response.
    fn start(command: &mut Command, address: &str) -> (Self, Vec<String>) {
        let running = Self(command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap());
        (running, advertised(address))
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        signal(self.0.id(), "TERM");
        let _ = self.0.wait();
    }
}

fn advertised(address: &str) -> Vec<String> {
    let metadata = || Client::connect(address).ok()?.metadata(None).ok().filter(|found| !found.brokers.is_empty());
    until("a broker", metadata).brokers.iter().map(|broker| format!("{}:{}", broker.host, broker.port)).collect()
}

/// Returns `address` if the system has it. Otherwise reports a skip and returns 127.0.0.1, which is the only IPv4
/// loopback address of macOS.
fn loopback_alias(address: &str) -> &str {
    if TcpListener::bind((address, 0)).is_ok() {
        return address;
    }

    skip::unavailable("further loopback addresses for some of its checks");
    "127.0.0.1"
}

/// Runs the command, asserts its exit status, and returns its stdout and stderr.
fn exits(command: &mut Command, status: i32) -> String {
    let output = command.output().unwrap();
    assert_eq!(output.status.code(), Some(status), "{command:?}: {}", stderr(&output));
    String::from_utf8_lossy(&output.stdout).into_owned() + &stderr(&output)
}

/// Writes a `server.properties` into `dir` and returns its path. It has the settings of Kafka 4.3's
/// `config/server.properties`, except for the ports and the data directory.
fn quick_start(dir: &Path, port: u16) -> String {
    let (file, controller) = (dir.join("server.properties"), port + 1);
    let settings = format!(
        "process.roles=broker,controller node.id=1 controller.quorum.bootstrap.servers=localhost:{controller} \
         listeners=PLAINTEXT://:{port},CONTROLLER://:{controller} inter.broker.listener.name=PLAINTEXT \
         advertised.listeners=PLAINTEXT://localhost:{port},CONTROLLER://localhost:{controller} \
         controller.listener.names=CONTROLLER listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,\
         SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL num.network.threads=3 num.io.threads=8 \
         socket.send.buffer.bytes=102400 socket.receive.buffer.bytes=102400 socket.request.max.bytes=104857600 \
         num.partitions=1 num.recovery.threads.per.data.dir=2 offsets.topic.replication.factor=1 \
         share.coordinator.state.topic.replication.factor=1 share.coordinator.state.topic.min.isr=1 \
         transaction.state.log.replication.factor=1 transaction.state.log.min.isr=1 log.retention.hours=168 \
         log.segment.bytes=1073741824 log.retention.check.interval.ms=300000"
    );
    std::fs::write(&file, format!("{}\nlog.dirs={}\n", settings.replace(' ', "\n"), dir.join("data").display()))
        .unwrap();
    file.display().to_string()
}

#[test]
fn the_quick_start_of_kafka_works() {
    let (dir, port) = (tempfile::tempdir().unwrap(), free_ports());
    let file = quick_start(dir.path(), port);
    let format = |more: &[&str]| lab(&[&["format", "--standalone", "-c", &file], more].concat());
    exits(&mut format(&["-t", CLUSTER_ID]), 0);
    exits(&mut format(&["-t", CLUSTER_ID]), 1);
    assert!(exits(&mut format(&["-t", CLUSTER_ID, "--ignore-formatted"]), 0).contains("already formatted"));
    assert!(exits(&mut format(&["-t", "AkFGS0EtTEFCLURFTU8tMQ", "-g"]), 1).contains("Invalid cluster.id"));
    let (_node, brokers) = Running::start(&mut lab(&["node", "--config", &file]), &format!("127.0.0.1:{port}"));
    assert_eq!(brokers, [format!("localhost:{port}")]);
}

#[test]
fn tuning_keys_share_one_note_and_other_ignored_keys_are_warnings() {
    let dir = tempfile::tempdir().unwrap();
    let file = quick_start(dir.path(), free_ports());
    // The directory is not formatted, so the node exits once it has read its settings.
    let log = || exits(lab(&["node", "--config", &file]).env("KAFKA_LAB_LOG", "info"), 1);
    let usual = log();
    let notes = Vec::from_iter(usual.lines().filter(|line| line.contains("no effect")));
    assert!(matches!(notes[..], [note] if note.contains("INFO")), "{usual}");
    assert!(["num.io.threads", "socket.send.buffer.bytes"].iter().all(|key| notes[0].contains(key)), "{usual}");

    let more = "log.cleaner.io.max.bytes.per.second=1000000\nqueued.max.request.bytes=200000000\n";
    std::fs::write(&file, std::fs::read_to_string(&file).unwrap() + more).unwrap();
    let unusual = log();
    let warnings = unusual.lines().filter(|line| line.contains("WARN") && line.contains("no effect"));
    assert_eq!(warnings.count(), 2, "{unusual}");
}

#[test]
fn a_broker_that_cannot_register_exits_and_logs_the_cause() {
    let (dir, port) = (tempfile::tempdir().unwrap(), free_ports());
    let file = dir.path().join("server.properties").display().to_string();
    let settings = format!(
        "process.roles=broker\nnode.id=1\nlisteners=PLAINTEXT://127.0.0.1:{port}\nlog.dirs={}\n\
         controller.quorum.voters=101@127.0.0.1:{}\ninitial.broker.registration.timeout.ms=300\n",
        dir.path().join("data").display(),
        port + 1,
    );
    std::fs::write(&file, settings).unwrap();
    exits(&mut lab(&["format", "-c", &file, "-t", CLUSTER_ID]), 0);
    let log = exits(&mut lab(&["node", "--config", &file]), 1);
    assert!(log.contains("could not register within initial.broker.registration.timeout.ms=300"), "{log}");
}

#[test]
fn several_voters_need_one_cluster_id() {
    let dir = tempfile::tempdir().unwrap();
    let file = quick_start(dir.path(), 9092);
    let format = |more: &[&str]| {
        let mut command = lab(&[&["format", "-c", &file], more].concat());
        command.env("KAFKA_CONTROLLER_QUORUM_VOTERS", "1@a:9093,2@b:9093,3@c:9093");
        command
    };
    for voters in ["1@a:9093,2@b:9093,3@c:9093", "1@a:9093"] {
        let error = exits(format(&["--standalone"]).env("KAFKA_CONTROLLER_QUORUM_VOTERS", voters), 1);
        assert!(error.contains("controller.quorum.voters and --standalone") && !dir.path().join("data").exists());
    }
    assert!(exits(&mut format(&[]), 0).contains("need the same cluster id"));
}

#[test]
fn variables_configure_a_node_that_formats_itself() {
    let (dir, port) = (tempfile::tempdir().unwrap(), free_ports());
    let (data, second, controller, metrics) = (dir.path().join("data"), port + 1, port + 2, (port + 3).to_string());
    let metrics_host = loopback_alias("127.0.0.2");
    let node = |cluster_id: &str| {
        let mut command = lab(&["node", "--metrics-port", &metrics, "--metrics-host", metrics_host]);
        command.env("KAFKA_LOG_DIRS", &data).env("CLUSTER_ID", cluster_id).envs([
            ("KAFKA_HEAP_OPTS", "-Xmx1g".to_owned()),
            (
                "KAFKA_LISTENERS",
                format!("A://127.0.0.1:{port},B://127.0.0.1:{second},CONTROLLER://127.0.0.1:{controller}"),
            ),
            ("KAFKA_ADVERTISED_LISTENERS", format!("A://127.0.0.1:{port},B://localhost:{second}")),
            ("KAFKA_LISTENER_SECURITY_PROTOCOL_MAP", "A:PLAINTEXT,B:PLAINTEXT,CONTROLLER:PLAINTEXT".into()),
            ("KAFKA_INTER_BROKER_LISTENER_NAME", "B".into()),
            ("KAFKA_CONTROLLER_QUORUM_VOTERS", format!("1@127.0.0.1:{controller}")),
        ]);
        command
    };
    assert!(exits(node("one").env("KAFKA_NUM_PARTITIONS", "many"), 1).contains("Set KAFKA_NUM_PARTITIONS"));
    let taken = TcpListener::bind(("127.0.0.1", second)).unwrap();
    assert!(exits(&mut node("one"), 1).contains("is in use") && !data.exists());
    drop(taken);

    for _ in 0..2 {
        let (_node, brokers) = Running::start(&mut node("one"), &format!("127.0.0.1:{port}"));
        assert_eq!(brokers, [format!("127.0.0.1:{port}")]);
        assert_eq!(advertised(&format!("127.0.0.1:{second}")), [format!("localhost:{second}")]);
        assert!(TcpStream::connect((metrics_host, port + 3)).is_ok());
    }
    assert!(exits(&mut node("other"), 1).contains("other"));
    std::fs::remove_file(data.join("meta.properties")).unwrap();
    assert!(exits(&mut node("one"), 1).contains("it is not empty"));
}

#[test]
fn up_restarts_a_directory_in_its_stored_shape() {
    let (dir, port) = (tempfile::tempdir().unwrap(), free_ports());
    let host = loopback_alias("127.0.0.2");
    let address = format!("{host}:{port}");
    let cluster = dir.path().join("cluster");
    let up = |args: &str| {
        let mut command = lab(&["up", "--no-page", "--dir"]);
        command.arg(&cluster).args(args.split_whitespace());
        command
    };
    let shape = format!("--brokers 1 --combined --host {host} --port {port}");
    let taken = TcpListener::bind(&address).unwrap();
    assert!(exits(&mut up(&shape), 1).contains("is in use") && !cluster.exists());
    drop(taken);

    for args in [shape.as_str(), ""] {
        let (_cluster, brokers) = Running::start(&mut up(args), &address);
        assert_eq!(brokers, [address.as_str()]);
    }

    let bind = loopback_alias("127.0.0.3");
    let moved = Running::start(&mut up(&format!("--host localhost --bind {bind}")), &format!("{bind}:{port}")).1;
    assert_eq!(moved, [format!("localhost:{port}")]);
    assert!(exits(&mut up("--brokers 2"), 1).contains("different topology"));
    assert!(exits(&mut up("--host 127.0.0.1:9092"), 2).contains("without a port"));
    let _taken = TcpListener::bind(&address).unwrap();
    assert!(exits(&mut up(&format!("{shape} --fresh --yes")), 1).contains("is in use"));
    assert!(cluster.join("node-1/data/meta.properties").exists());
}
