//! Adding, draining and removing the brokers of `up`, and failing and replacing their disks.

use std::fs;

use lab_runtime::{live::ServerMessage, trace::EventKind};
use serde_json::{Value, json};

use super::{
    lab::{Cluster, signal, stderr, until},
    page::Page,
};

/// The options of a cluster with one controller, which fences a silent broker after 3 s.
pub(crate) const QUICK_FENCING: [&str; 3] =
    ["--controllers=1", "--config=broker.session.timeout.ms=3000", "--config=broker.heartbeat.interval.ms=500"];

/// Asserts that `line` fails with `cause`, and changes neither the nodes nor their processes.
#[track_caller]
fn rejected(cluster: &Cluster, line: &str, cause: &str) {
    let file = || fs::read_to_string(cluster.dir.path().join("cluster.json")).unwrap();
    let before = file();
    let output = cluster.try_control(&line.split(' ').collect::<Vec<_>>());
    assert!(!output.status.success() && stderr(&output).contains(cause), "{line}: {}", stderr(&output));
    assert_eq!(file(), before, "{line}");
}

#[track_caller]
pub(crate) fn run(cluster: &Cluster, line: &str) -> String {
    cluster.control(&line.split(' ').collect::<Vec<_>>())
}

#[track_caller]
pub(crate) fn tool(cluster: &Cluster, line: &str) {
    let mut tool = super::lab::lab(&["tool", "--dir"]);
    let output = tool.arg(cluster.dir.path()).args(line.split(' ')).output().unwrap();
    assert!(output.status.success(), "{line}: {}", stderr(&output));
}

pub(crate) fn create(cluster: &Cluster, topic: &str, replicas: &str) {
    tool(cluster, &format!("kafka-topics --create --topic {topic} --replica-assignment {replicas}"));
    run(cluster, &format!("produce {topic} --value coffee"));
}

fn await_records(cluster: &Cluster, topic: &str, records: &str) {
    until("the records", || {
        (cluster.try_control(&["consume", topic, "--exit"]).stdout == records.as_bytes()).then_some(())
    });
}

fn restart(cluster: &mut Cluster) {
    signal(cluster.supervisor_pid(), "TERM");
    cluster.restart();
}

pub(crate) fn node(cluster: &Cluster, id: i32) -> Option<Value> {
    cluster.status()["nodes"].as_array()?.iter().find(|node| node["id"] == id).cloned()
}

#[test]
fn a_broker_is_added_from_the_page_and_takes_over_from_a_drained_one() {
    let mut cluster = Cluster::up(&["--brokers", "3", "--controllers", "1", "--config", "num.partitions=2"]);
    create(&cluster, "orders", "1:2:3");
    rejected(&cluster, "remove-broker 1", "still has replicas of orders-0");
    rejected(&cluster, "drain-broker 1", "replication factor is 3");
    assert!(!run(&cluster, "configs describe --broker 1").contains("cordoned"));
    rejected(&cluster, "drain-broker 101", "not a broker");
    rejected(&cluster, "remove-broker 101", "voter of the metadata quorum");
    rejected(&cluster, "remove-broker 7", "there is no node 7");
    rejected(&cluster, "add-broker --rack=", "not a valid rack name");

    let mut page = Page::open(cluster.http_port());
    page.send(r#"{"id":1,"action":"add_broker","rack":"b"}"#);
    assert_eq!(page.until("the response", |page| page.response(1)), None);
    let serves =
        |page: &Page| page.view().nodes.iter().any(|n| n.id.0 == 4 && n.broker.as_ref().is_some_and(|b| !b.fenced));
    page.until("broker 4", |page| serves(page).then_some(()));
    let added = format!(":{}", cluster.port + 3);
    let lists_it =
        |it: &ServerMessage| matches!(it, ServerMessage::Bootstrap { bootstrap } if bootstrap.ends_with(&added));
    page.until("the new bootstrap servers", |page| page.responses.iter().any(lists_it).then_some(()));
    assert!(page.view().nodes.iter().all(|node| node.rack.as_deref() == (node.id.0 == 4).then_some("b")));
    drop(page);
    let config = fs::read_to_string(cluster.dir.path().join("node-4/server.properties")).unwrap();
    assert!(config.contains("\nbroker.rack=b\n") && config.contains("\nnum.partitions=2\n"), "{config}");
    // The page has the port of broker 5.
    rejected(&cluster, "add-broker", "cannot add broker 5");
    assert!(!cluster.dir.path().join("node-5").exists());

    let plan: Value = serde_json::from_str(&run(&cluster, "drain-broker 1 --dry-run")).unwrap();
    assert_eq!(plan["partitions"], json!([{ "topic": "orders", "partition": 0, "replicas": [4, 2, 3] }]));
    assert_eq!(node(&cluster, 4).unwrap()["replicas"], 0);
    assert!(run(&cluster, "drain-broker 1").ends_with("broker 1 has no replicas\n"));
    run(&cluster, "remove-broker 1");
    let tool = format!(
        "tool kafka-cluster list-endpoints --include-fenced-brokers --bootstrap-server {}",
        cluster.bootstrap()
    );
    let endpoints = || String::from_utf8(super::lab::run(&tool.split(' ').collect::<Vec<_>>()).stdout).unwrap();
    let lists = |text: &str, port: u16| text.contains(&format!(" {port} "));
    until("broker 1 to be unregistered", || {
        Some(endpoints()).filter(|text| lists(text, cluster.port + 3) && !lists(text, cluster.port))
    });

    // The command that created the cluster still starts it.
    restart(&mut cluster);
    let bootstrap = [1, 2, 3].map(|i| format!("127.0.0.1:{}", cluster.port + i)).join(",");
    assert_eq!((node(&cluster, 1), &cluster.status()["bootstrap"]), (None, &json!(bootstrap)));
    await_records(&cluster, "orders", "coffee\n");
    let log = fs::read(cluster.dir.path().join("node-4/data/orders-0/00000000000000000000.log")).unwrap();
    assert!(String::from_utf8_lossy(&log).contains("coffee"));
}

#[test]
fn a_secured_combined_node_gets_a_broker_that_survives_a_restart() {
    let mut cluster = Cluster::up(&["--secure", "--combined", "--brokers", "1"]);
    rejected(&cluster, "disk-fail 1", "voter of the metadata quorum");
    assert!(run(&cluster, "add-broker").starts_with("added broker 2 at "));
    run(&cluster, "topics create orders --replication-factor 2 --config min.insync.replicas=2");
    run(&cluster, "produce orders --value coffee");
    // A new certificate must have a principal that the controller accepts.
    fs::remove_file(cluster.dir.path().join("node-2/keystore.pem")).unwrap();
    restart(&mut cluster);
    run(&cluster, "produce orders --value tea");
    await_records(&cluster, "orders", "coffee\ntea\n");

    run(&cluster, "topics delete orders");
    run(&cluster, "remove-broker 2");
    assert!(run(&cluster, "add-broker").starts_with("added broker 3 at "));
}

#[test]
fn a_replica_on_another_failed_disk_does_not_count_as_a_copy_of_the_records() {
    let cluster = Cluster::up(&[&QUICK_FENCING[..], &["--brokers=2"]].concat());
    create(&cluster, "orders", "1:2");
    run(&cluster, "disk-fail 1");
    run(&cluster, "disk-fail 2");
    rejected(&cluster, "disk-replace 1", "has all records of orders-0");
    run(&cluster, "disk-replace 1 --force");
    rejected(&cluster, "disk-replace 2", "has all records of orders-0");
}

#[test]
fn a_failed_disk_halts_its_broker_and_a_new_one_is_refilled() {
    let mut cluster = Cluster::up(&["--brokers", "3", "--controllers", "1"]);
    create(&cluster, "orders", "1:2");
    create(&cluster, "single", "1");
    rejected(&cluster, "disk-replace 1", "has not failed");
    let mut page = Page::open(cluster.http_port());
    page.until("a view", |page| page.view().nodes.first().map(drop));
    run(&cluster, "disk-fail 1");
    page.until("the event", |page| page.happened.contains(&EventKind::DiskFailed).then_some(()));
    drop(page);
    assert!(cluster.log(1).contains("halting, because the log directory"), "{}", cluster.log(1));
    rejected(&cluster, "disk-fail 1", "already failed");
    rejected(&cluster, "start 1", "its disk has failed");
    until("the failover", || (cluster.partition("orders")? == (2, 1)).then_some(()));
    run(&cluster, "produce orders --value tea");

    restart(&mut cluster);
    assert_eq!(node(&cluster, 1).unwrap()["state"], "down");
    rejected(&cluster, "drain-broker 1", "no running in-sync replica");
    rejected(&cluster, "disk-replace 1", "has all records of single-0\n");
    run(&cluster, "disk-replace 1 --force");
    run(&cluster, "start 1");
    until("broker 1 to rejoin the ISR", || (cluster.partition("orders")?.1 == 2).then_some(()));
    assert!(cluster.dir.path().join("node-1/data.failed-1/single-0").is_dir());

    // A directory that disappears is detected in the same way. Only the refilled disk is left with the records.
    fs::rename(cluster.dir.path().join("node-2/data"), cluster.dir.path().join("lost")).unwrap();
    until("broker 2 to halt", || (node(&cluster, 2)?["state"] == "down").then_some(()));
    await_records(&cluster, "orders", "coffee\ntea\n");
    run(&cluster, "disk-replace 2");
}

#[test]
fn partitions_without_records_do_not_prevent_a_replacement() {
    let cluster = Cluster::up(&[&QUICK_FENCING[..], &["--brokers=2"]].concat());
    create(&cluster, "orders", "1:2");
    run(&cluster, "topics create replicated --partitions 2 --replication-factor 2");
    run(&cluster, "topics create single --partitions 2 --replication-factor 1");
    run(&cluster, "disk-fail 2");
    run(&cluster, "disk-replace 2");
    assert_eq!(node(&cluster, 2).unwrap()["leaders"], 0, "the command waits until the broker is fenced");
}

#[test]
fn a_replacement_is_rejected_until_an_intact_replica_would_be_elected() {
    let cluster = Cluster::up(&[&QUICK_FENCING[..], &["--brokers=2", "--config=min.insync.replicas=2"]].concat());
    create(&cluster, "orders", "1:2");
    run(&cluster, "kill 2");
    until("broker 2 to leave the ISR", || (cluster.partition("orders")? == (1, 1)).then_some(()));
    run(&cluster, "disk-fail 1");
    until("broker 1 to be fenced", || (cluster.status()["offline"] == 1).then_some(()));
    // Broker 2 leaves the ELR when it restarts, and broker 1 is the last known leader.
    let cause = "broker 1 could be elected leader of orders-0";
    rejected(&cluster, "disk-replace 1", cause);
    run(&cluster, "start 2 --wait");
    rejected(&cluster, "disk-replace 1", cause);

    // The error's advice leads to a replacement that loses nothing.
    tool(&cluster, "kafka-leader-election --election-type unclean --topic orders --partition 0");
    run(&cluster, "disk-replace 1");
    run(&cluster, "start 1 --wait");
    until("broker 1 to rejoin the ISR", || (cluster.partition("orders")?.1 == 2).then_some(()));
    await_records(&cluster, "orders", "coffee\n");
}

#[test]
fn a_cleanly_stopped_member_of_the_elr_allows_a_replacement() {
    let cluster = Cluster::up(&[&QUICK_FENCING[..], &["--brokers=2", "--config=min.insync.replicas=2"]].concat());
    create(&cluster, "orders", "1:2");
    run(&cluster, "stop 2");
    run(&cluster, "disk-fail 1");
    until("broker 1 to be fenced", || (cluster.status()["offline"] == 1).then_some(()));
    run(&cluster, "disk-replace 1");
    run(&cluster, "start 1 --wait");
    run(&cluster, "start 2 --wait");
    await_records(&cluster, "orders", "coffee\n");
}
