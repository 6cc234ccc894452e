//! The states of brokers and partitions in `status`, `/healthz`, `/metrics` and the page.

use std::{
    io::{BufRead, BufReader},
    process::{Child, Stdio},
};

use lab_common::id::NodeId;
use lab_runtime::view::NodeState;

use super::{
    brokers::{QUICK_FENCING, create, node, run, tool},
    lab::{Cluster, free_ports, lab, signal, stderr, until},
    page::{Page, body, response},
};

struct KillOnDrop(Child);

impl Drop for KillOnDrop {
    fn drop(&mut self) {
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}

fn await_state(page: &mut Page, id: i32, state: NodeState) {
    page.until(state.name(), |page| (page.view().state_of(page.view().node(NodeId(id))?) == state).then_some(()));
}

fn await_line(port: u16, path: &str, start: &str) {
    until(start, || response(port, path).lines().any(|line| line.starts_with(start)).then_some(()));
}

#[test]
fn a_restarted_broker_is_not_alive_while_its_old_session_lasts() {
    let cluster = Cluster::up(&["--brokers=1", "--controllers=1", "--config=broker.session.timeout.ms=600000"]);
    run(&cluster, "kill 1");
    let output = cluster.try_control(&["start", "1", "--wait", "--timeout", "200ms"]);
    assert!(stderr(&output).contains("node 1 is still starting"), "{}", stderr(&output));
    assert_eq!(node(&cluster, 1).unwrap()["state"], "starting");
    await_line(cluster.http_port(), "/healthz", "HTTP/1.1 503");
    await_line(cluster.http_port(), "/healthz", "node 1 is not ready: starting");
    await_line(cluster.http_port(), "/metrics", "kafka_lab_node_alive{node=\"1\"} 0");
    await_state(&mut Page::open(cluster.http_port()), 1, NodeState::Starting);
}

#[test]
fn information_that_may_be_out_of_date_is_marked() {
    let own = free_ports();
    let cluster = Cluster::up(&[&QUICK_FENCING[..], &["--brokers=1", &format!("--metrics-port={own}")]].concat());
    let (http, mut page) = (cluster.http_port(), Page::open(cluster.http_port()));
    let await_note = |text| until(text, || cluster.status()["stale"].to_string().contains(text).then_some(()));
    await_note("[]");

    // The broker cannot learn that it has been fenced.
    run(&cluster, "cut 1 101");
    await_line(http, "/healthz", "node 1 is not ready: fenced");
    await_line(own, "/healthz", "stale: no controller accepts the broker's heartbeats");
    run(&cluster, "heal");
    await_line(own, "/healthz", "ok");

    // The supervisor does not know of this signal.
    let pid = node(&cluster, 1).unwrap()["pid"].as_u64().unwrap() as u32;
    signal(pid, "STOP");
    await_note("node 1 has not reported");
    assert_eq!(node(&cluster, 1).unwrap()["state"], "unknown");
    await_state(&mut page, 1, NodeState::Unknown);
    signal(pid, "CONT");
    await_state(&mut page, 1, NodeState::Alive);

    run(&cluster, "pause 101");
    await_note("no active controller");
    await_line(http, "/healthz", "node 1 is stale: no active controller");
    await_line(http, "/metrics", "kafka_lab_node_stale{node=\"1\"} 1");
    assert!(!body(http, "/metrics").contains("activecontrollercount{"), "a paused controller is not active");
    run(&cluster, "resume 101");
}

#[test]
fn a_replica_that_is_being_added_is_not_under_replicated() {
    let cluster = Cluster::up(&["--brokers=3", "--controllers=1"]);
    create(&cluster, "orders", "1:2");
    let configs = "cleanup.policy=compact,unclean.leader.election.enable=true";
    tool(&cluster, &format!("kafka-configs --alter --entity-type topics --entity-name orders --add-config {configs}"));
    run(&cluster, "cut 1 3");
    let plan = r#"{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[1,3]}]}"#;
    tool(&cluster, &format!("kafka-reassign-partitions --execute --reassignment-json-file {plan}"));

    let port = cluster.port + 3;
    let mut attach = lab(&["attach", "--bootstrap", &cluster.bootstrap(), "--http", &format!("127.0.0.1:{port}")]);
    let mut attach = KillOnDrop(attach.stdout(Stdio::piped()).spawn().unwrap());
    let mut printed = BufReader::new(attach.0.stdout.take().unwrap()).lines();
    assert!(printed.any(|line| line.unwrap().starts_with("ready ")));
    let mut pages = [cluster.http_port(), port].map(Page::open);
    pages[1].until("the topic's configs", |page| {
        let partition = page.view().headline().pop()?.partition;
        (partition.allows_unclean_election && page.view().replica(NodeId(1), &partition.name)?.compacts).then_some(())
    });
    let mut check = |expected: bool| {
        for page in &mut pages {
            page.until("the partition", |page| {
                let partition = page.view().headline().pop()?.partition;
                let leader = page.view().replica(NodeId(1), &partition.name)?;
                let found = [partition.is_under_replicated(), leader.is_under_replicated()];
                (partition.adding == [NodeId(3)] && found == [expected; 2]).then_some(())
            });
        }
        let count = u8::from(expected);
        assert_eq!(cluster.status()["under_replicated"], count);
        let metrics = body(cluster.http_port(), "/metrics");
        for series in [
            r#"kafka_server_replicamanager_underreplicatedpartitions{node="1"}"#,
            r#"kafka_topic_partition_under_replicated_partition{node="101",topic="orders",partition="0"}"#,
        ] {
            assert!(metrics.contains(&format!("{series} {count}\n")), "{series} in {metrics}");
        }
    };
    check(false);
    run(&cluster, "stop 2");
    check(true);
}
