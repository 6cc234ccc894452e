//! Running `up` again: the leaders at its `ready` line, and a previous run that is still stopping.

use std::{
    fs::{self, File},
    process::Stdio,
};

use kafka_lab::client::admin::Client;

use crate::lab::{Cluster, alive, lab, signal, stderr, until};

/// Returns the number of partitions of `orders` that each broker leads, according to the broker on `port`.
fn leader_counts(port: u16) -> [usize; 3] {
    let metadata = Client::connect(format!("127.0.0.1:{port}")).unwrap().metadata(Some(&["orders".into()])).unwrap();
    [1, 2, 3].map(|id| metadata.topics[0].partitions.iter().filter(|it| it.leader_id == id).count())
}

fn with_orders() -> Cluster {
    let cluster = Cluster::up(&["--controllers", "1", "--config", "broker.heartbeat.interval.ms=200"]);
    cluster.client(&["topics", "create", "orders", "--partitions", "12", "--replication-factor", "3"]);
    cluster
}

#[test]
fn the_leaders_are_balanced_when_it_is_ready() {
    let mut cluster = with_orders();
    signal(cluster.supervisor_pid(), "INT");
    cluster.restart();

    assert_eq!([0, 1, 2].map(|index| leader_counts(cluster.port + index)), [[4; 3]; 3]);
    assert_eq!(cluster.partition("orders").unwrap().1, 3);
}

#[test]
fn an_offline_broker_and_its_partitions_are_not_waited_for() {
    let mut cluster = with_orders();
    cluster.client(&["topics", "create", "single", "--partitions", "3", "--replication-factor", "1"]);
    cluster.control(&["stop", "3"]);
    cluster.control(&["disk-fail", "3"]);
    signal(cluster.supervisor_pid(), "INT");
    cluster.wait();

    let log = cluster.dir.path().join("up.log");
    let mut up = lab(&["up", "--no-page", "--dir"]);
    let up = up.arg(cluster.dir.path()).stdout(File::create(&log).unwrap()).stderr(Stdio::piped()).spawn().unwrap();
    until("the ready line", || fs::read_to_string(&log).unwrap().contains("ready bootstrap=").then_some(()));
    let counts = leader_counts(cluster.port);
    signal(up.id(), "INT");
    let warnings = stderr(&up.wait_with_output().unwrap());

    assert!(counts[0] >= 4 && counts[1] >= 4 && counts[2] == 0, "{counts:?}");
    assert!(!warnings.contains("unbalanced"), "{warnings}");
}

#[test]
fn it_waits_for_the_previous_run_to_stop() {
    let short_session = ["--config=broker.session.timeout.ms=3000", "--config=broker.heartbeat.interval.ms=300"];
    let mut cluster = Cluster::up(&[&["--brokers", "1"], &short_session[..]].concat());
    cluster.client(&["topics", "create", "orders", "--replication-factor", "1"]);
    for name in ["KILL", "TERM"] {
        let logged = cluster.log(1).len();
        signal(cluster.supervisor_pid(), name);
        until("the broker to start stopping", || cluster.log(1)[logged..].contains(": stopping").then_some(()));
        until("the kill", || (name != "KILL" || !alive(cluster.supervisor_pid())).then_some(()));

        cluster.restart_immediately();
        assert!(cluster.client(&["topics", "list"]).contains("orders"));
    }
}
