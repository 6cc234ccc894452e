//! Failures are reported: a full disk moves leadership and fails `/healthz`, and problems with peers and clients are logged
//! with address and cause.

use std::{
    fs::{self, OpenOptions},
    io::{Read, Write},
    net::{TcpListener, TcpStream},
    os::unix::fs::{FileExt, symlink},
    process::{Child, Command},
};

use serde_json::Value;

use crate::{
    lab::{Cluster, DEADLINE, free_ports, lab, run, signal, stderr, until},
    skip,
};

/// Sends an HTTP GET request for `path` to the local `port`, with `host` as the `Host` header. Returns the response's
/// status code and body.
fn get(port: u16, host: &str, path: &str) -> (u16, String) {
    let mut stream = until("the HTTP server", || TcpStream::connect(("127.0.0.1", port)).ok());
    write!(stream, "GET {path} HTTP/1.0\r\nHost: {host}\r\n\r\n").unwrap();
    let mut text = String::new();
    stream.read_to_string(&mut text).unwrap();
    let (head, body) = text.split_once("\r\n\r\n").unwrap();
    (head.split(' ').nth(1).unwrap().parse().unwrap(), body.into())
}

fn health(port: u16) -> (u16, String) {
    get(port, "localhost", "/healthz")
}

/// Waits until a node's log has a warning line that contains every string in `parts`. The `log` closure returns the
/// log's current text.
fn warning(log: impl Fn() -> String, parts: &[&str]) {
    let matches = |line: &str| line.contains("WARN") && parts.iter().all(|part| line.contains(part));
    until(&format!("a warning with {parts:?}"), || log().lines().any(matches).then_some(()));
}

/// The leader and the ISR of each partition of `orders`, as the broker at `port` reports them.
fn partitions(port: u16) -> Option<Vec<(i64, Vec<i64>)>> {
    let output = run(&["topics", "describe", "orders", "--json", "--bootstrap", &format!("127.0.0.1:{port}")]);
    let partitions: Vec<Value> = serde_json::from_slice(&output.stdout).ok()?;
    let isr = |partition: &Value| serde_json::from_value(partition["isr"].clone()).ok();
    partitions.iter().map(|partition| Some((partition["leader"].as_i64()?, isr(partition)?))).collect()
}

fn records(from: usize, to: usize) -> Vec<String> {
    (from..to).map(|n| format!("{n:05}-{}", "x".repeat(5000))).collect()
}

/// A 16 MiB tmpfs mount that a test can fill up. Mounting it requires root.
struct SmallDisk(tempfile::TempDir);

impl SmallDisk {
    fn mount() -> Option<Self> {
        let dir = tempfile::tempdir().unwrap();
        let mount = Command::new("mount").args(["-t", "tmpfs", "-o", "size=16m", "tmpfs"]).arg(dir.path()).output();
        mount.is_ok_and(|output| output.status.success()).then_some(Self(dir))
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        let _ = Command::new("umount").arg("-l").arg(self.0.path()).status();
    }
}

#[test]
fn a_full_disk_moves_leadership_and_fails_the_health_check() {
    let Some(disk) = SmallDisk::mount() else {
        return skip::unavailable("root privileges to mount a tmpfs");
    };
    let (data, ballast) = (disk.0.path().join("data"), disk.0.path().join("ballast"));
    let metrics = free_ports();
    let cluster = Cluster::prepared(&["--combined", "--metrics-port", &metrics.to_string()], |dir, _| {
        fs::create_dir_all(&data).unwrap();
        fs::create_dir_all(dir.join("node-1")).unwrap();
        symlink(&data, dir.join("node-1/data")).unwrap();
    });
    let pids = cluster.pids();
    cluster.client(&["topics", "create", "orders", "--partitions", "6", "--replication-factor", "3"]);
    cluster.produce("orders", &records(0, 60));
    assert!(partitions(cluster.port).unwrap().iter().any(|(leader, _)| *leader == 1));
    assert_eq!(health(metrics), (200, "ok\n".into()));

    assert!(fs::write(&ballast, vec![1; 16 << 20]).is_err());
    // Some of these may time out on a slow machine, but the first write that fails starts the handover.
    cluster.try_produce("orders", &records(1000, 1060));
    until("broker 1 to report that it is in no ISR", || {
        partitions(cluster.port)?.iter().all(|(leader, isr)| *leader > 1 && !isr.contains(&1)).then_some(())
    });
    cluster.produce("orders", &records(60, 120));
    assert_eq!(health(metrics), (503, "unhealthy: the disk is full\n".into()));
    let unhealthy = (503, "node 1 is unhealthy: the disk is full\n".into());
    until("the cluster to name node 1", || (health(cluster.http_port()) == unhealthy).then_some(()));
    assert!(cluster.control(&["status"]).contains("storage error on node 1: the disk is full"));
    warning(|| cluster.log(1), &["broker 1 cannot write: the disk is full"]);

    fs::remove_file(&ballast).unwrap();
    until("full ISRs", || partitions(cluster.port)?.iter().all(|(_, isr)| isr.len() == 3).then_some(()));
    until("health", || (health(metrics).0 == 200 && health(cluster.http_port()).0 == 200).then_some(()));
    assert_eq!(cluster.pids(), pids);
    until("every acknowledged record", || cluster.consume("orders").starts_with(&records(0, 120)).then_some(()));
}

#[test]
fn a_follower_reports_a_corrupt_batch_and_its_lag() {
    let cluster = Cluster::up(&["--brokers", "2", "--controllers", "1", "--config", "broker.session.timeout.ms=3000"]);
    cluster.client(&["topics", "create", "orders", "--partitions", "1", "--replication-factor", "2"]);
    until("a full ISR", || cluster.partition("orders").filter(|(_, isr)| *isr == 2));
    cluster.control(&["stop", "2"]);
    cluster.produce("orders", &records(0, 10));
    let segment = cluster.dir.path().join("node-1/data/orders-0/00000000000000000000.log");
    OpenOptions::new().write(true).open(segment).unwrap().write_all_at(b"!", 1000).unwrap();
    assert_eq!(health(cluster.http_port()), (200, "ok\n".into()), "a node that was stopped on purpose is no failure");
    cluster.control(&["start", "2"]);

    let leader = format!("127.0.0.1:{}", cluster.port);
    warning(|| cluster.log(2), &["cannot replicate orders-0 at offset 0 from broker 1", "corrupt batch", &leader]);
    let metrics = get(cluster.http_port(), "localhost", "/metrics").1;
    assert!(metrics.contains("kafka_server_replicafetchermanager_maxlag{node=\"2\"} 10\n"), "{metrics}");
}

/// Connects to the local `port`, sends `bytes`, and asserts that the server closes the connection without responding.
/// Returns the connection's client-side address, which the server's log should mention.
fn send(port: u16, bytes: &[u8]) -> String {
    let mut stream = TcpStream::connect(("127.0.0.1", port)).unwrap();
    stream.set_read_timeout(Some(DEADLINE)).unwrap();
    let address = stream.local_addr().unwrap().to_string();
    stream.write_all(bytes).unwrap();
    assert_eq!(stream.read(&mut [0]).unwrap_or(0), 0, "there is no response");
    address
}

/// Encodes a Kafka request, with its length prefix, that has only a header and no body.
fn request(api_key: i16, version: i16, client_id: &str) -> Vec<u8> {
    let id_length = (client_id.len() as i16).to_be_bytes();
    let frame =
        [&api_key.to_be_bytes()[..], &version.to_be_bytes(), &[0; 4], &id_length, client_id.as_bytes(), &[0]].concat();
    [&(frame.len() as i32).to_be_bytes()[..], &frame].concat()
}

#[test]
fn rejected_requests_are_logged_with_address_and_cause() {
    let cluster = Cluster::up(&["--brokers", "1", "--controllers", "1"]);
    assert!(cluster.log(1).contains("broker 1 follows controller 101"), "{}", cluster.log(1));
    let (broker, controller) = ((1, cluster.port), (101, cluster.port + 100));
    for ((node, port), bytes, cause) in [
        (
            broker,
            request(2, 0, "old\nclient"),
            r"ListOffsets version 0 is not supported, only versions 1 to 11 (client.id=old\nclient)",
        ),
        (broker, request(0, 2, ""), "Produce version 2 is not supported, only versions 3 to 13"),
        (broker, request(62, 0, ""), "BrokerRegistration is not supported on a broker listener"),
        (broker, request(999, 0, ""), "no API with key 999"),
        (broker, request(3, 4, ""), "Metadata version 4 cannot be read"),
        (broker, vec![0x16, 3, 1, 2, 0], "the peer speaks TLS"),
        (broker, vec![0x7f, 0, 0, 0], "exceeds socket.request.max.bytes"),
        (controller, request(3, 4, ""), "Metadata is not supported on a controller listener"),
        (controller, request(63, 99, ""), "BrokerHeartbeat version 99 is not supported"),
        (controller, b"GET / HTTP/1.1\r\n".to_vec(), "the peer speaks HTTP"),
    ] {
        let client = send(port, &bytes);
        warning(|| cluster.log(node), &[&format!("closing the connection from {client}: "), cause]);
    }

    for _ in 0..200 {
        send(cluster.port, &request(999, 0, ""));
    }
    send(cluster.port, &request(998, 0, ""));
    warning(|| cluster.log(1), &["no API with key 998"]);
    let lines =
        cluster.log(1).lines().filter(|line| line.contains("key 999") && !line.contains("more in the last")).count();
    assert!(lines <= 2, "{}", cluster.log(1));
}

#[test]
fn only_metrics_and_health_are_served_under_any_host_name() {
    let metrics = free_ports();
    let cluster = Cluster::up(&["--brokers", "1", "--combined", "--metrics-port", &metrics.to_string()]);
    let status = |port, path| get(port, "host.docker.internal", path).0;
    for port in [metrics, cluster.http_port()] {
        assert_eq!([status(port, "/metrics"), status(port, "/healthz")], [200, 200]);
    }
    for path in ["/", "/index.html", "/api/session", "/api/live"] {
        assert_eq!(status(cluster.http_port(), path), 421, "{path}");
    }
}

#[test]
fn a_normal_start_and_a_clean_stop_log_no_warning() {
    let mut cluster = Cluster::up(&["--brokers", "3", "--controllers", "1"]);
    cluster.client(&["topics", "create", "orders", "--partitions", "3", "--replication-factor", "3"]);
    cluster.produce("orders", &records(0, 10));
    signal(cluster.supervisor_pid(), "TERM");
    assert!(cluster.wait().success());
    for node in [1, 2, 3, 101] {
        let log = cluster.log(node);
        // An overloaded machine can make a peer late, which is then worth a warning.
        let mut warnings = log.lines().filter(|line| line.contains("WARN") && !line.contains("cannot reach"));
        assert_eq!(warnings.next(), None, "{log}");
    }
}

#[test]
fn a_rejected_registration_and_a_cut_link_are_logged() {
    let cluster = Cluster::up(&["--brokers", "1", "--controllers", "1", "--config", "broker.session.timeout.ms=6000"]);
    let controller = format!("node 101 is at 127.0.0.1:{}", cluster.port + 100);
    cluster.control(&["kill", "1"]);
    cluster.control(&["start", "1"]);
    warning(|| cluster.log(1), &["DUPLICATE_BROKER_REGISTRATION", &controller]);

    let controller = format!("node 101 at 127.0.0.1:{}", cluster.port + 100);
    cluster.control(&["cut", "1", "101"]);
    warning(|| cluster.log(1), &[&format!("cannot reach {controller}: the connection attempt timed out")]);
    cluster.control(&["heal"]);
    until("the recovery", || cluster.log(1).contains(&format!("{controller} is reachable again")).then_some(()));
}

struct Node(Child);

impl Drop for Node {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[test]
fn a_voter_logs_each_peer_that_it_cannot_reach() {
    let (dir, port) = (tempfile::tempdir().unwrap(), free_ports());
    let path = |name: &str| dir.path().join(name).to_string_lossy().into_owned();
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let (refusing, silent) = (format!("127.0.0.1:{}", port + 1), silent.local_addr().unwrap());
    // A DNS label has at most 63 characters, so the resolver fails without sending a query.
    let unresolvable = format!("{}.invalid:9093", "x".repeat(64));
    let config = format!(
        "process.roles=controller\nnode.id=1\nlisteners=CONTROLLER://127.0.0.1:{port}\ncontroller.listener.names=CONTROLLER\n\
         controller.quorum.voters=1@127.0.0.1:{port},2@{refusing},3@{silent},4@{unresolvable}\nlog.dirs={}\n",
        path("data")
    );
    fs::write(path("server.properties"), config).unwrap();
    let formatted = run(&["format", "--config", &path("server.properties"), "--cluster-id", "QUFBQUFBQUFBQUFBQUFBQQ"]);
    assert!(formatted.status.success(), "{}", stderr(&formatted));
    let mut node = lab(&["node", "--config", &path("server.properties")]);
    let _node = Node(node.stderr(fs::File::create(path("log")).unwrap()).spawn().unwrap());

    let log = || fs::read_to_string(path("log")).unwrap();
    warning(log, &[&format!("cannot reach node 2 at {refusing}: Connection refused")]);
    warning(log, &[&format!("cannot reach node 3 at {silent}: a request timed out")]);
    warning(log, &[&format!("cannot reach node 4 at {unresolvable}: failed to lookup address")]);
}
