//! `kafka_lab::testing`, as an application's tests would use it. Any Kafka client works in place of the lab's own.

#[path = "support/skip.rs"]
mod skip;

use std::{
    io::{Read, Write},
    net::TcpStream,
    time::Duration,
};

use kafka_lab::{
    client::{admin, clients},
    testing::{Action, NodeId, TestCluster},
};
use lab_protocol::wire::list_offsets::{ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic};

fn produce(cluster: &TestCluster, value: &str) {
    let record =
        Action::Produce { producer: None, topic: "orders".into(), partition: None, key: None, value: value.into() };
    clients::perform(cluster.bootstrap_servers(), record).unwrap();
}

/// Returns the leader's broker ID and the latest offset of partition `orders-0`.
fn leader_and_end(cluster: &TestCluster) -> (i32, i64) {
    let metadata =
        admin::Client::connect(cluster.bootstrap_servers()).unwrap().metadata(Some(&["orders".into()])).unwrap();
    let leader = metadata.topics[0].partitions[0].leader_id;
    let broker = metadata.brokers.iter().find(|broker| broker.node_id == leader).unwrap();
    let latest = ListOffsetsPartition { timestamp: -1, ..Default::default() };
    let topics = vec![ListOffsetsTopic { name: "orders".into(), partitions: vec![latest] }];
    let request = ListOffsetsRequest { replica_id: -1, topics, ..Default::default() };
    let response = admin::Client::connect_to_broker(broker).unwrap().call(&request).unwrap();
    (leader, response.topics[0].partitions[0].offset)
}

#[test]
fn records_survive_the_crash_of_their_leader() {
    let mut cluster = TestCluster::builder()
        .brokers(3)
        .topic("orders", 1)
        // A shorter session makes failover quicker.
        .config("broker.session.timeout.ms", "3000")
        .config("broker.heartbeat.interval.ms", "500")
        .start()
        .unwrap();
    produce(&cluster, "coffee");
    let (leader, _) = leader_and_end(&cluster);

    cluster.kill_broker(leader).unwrap();
    produce(&cluster, "tea");
    let (new_leader, end) = leader_and_end(&cluster);
    assert_ne!(new_leader, leader);
    assert_eq!(end, 2);

    cluster.restart_broker(leader).unwrap();
    assert!(cluster.bootstrap_servers().split(',').all(|address| TcpStream::connect(address).is_ok()));
    assert!(cluster.kill_broker(4).unwrap_err().cause().contains("no broker 4"));
}

#[test]
fn a_paused_broker_responds_only_after_it_resumes() {
    let (cluster, node) = (TestCluster::start().unwrap(), NodeId(1));
    cluster.act(Action::Pause { node }).unwrap();
    assert!(cluster.wait_until_alive(1).unwrap_err().cause().contains("paused"));
    // ApiVersions v0, with correlation ID 7 and no client ID.
    let mut stream = TcpStream::connect(cluster.bootstrap_servers()).unwrap();
    stream.write_all(&[0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 7, 0xff, 0xff]).unwrap();
    let mut head = [0; 8];
    stream.set_read_timeout(Some(Duration::from_millis(300))).unwrap();
    assert!(stream.read_exact(&mut head).is_err());

    cluster.act(Action::Resume { node }).unwrap();
    cluster.wait_until_alive(1).unwrap();
    stream.set_read_timeout(None).unwrap();
    stream.read_exact(&mut head).unwrap();
    assert_eq!(head[7], 7);

    assert!(cluster.act(Action::PowerLoss { node }).unwrap_err().cause().contains("cannot do this"));
    // Dropping the cluster also ends a paused node.
    cluster.act(Action::Pause { node }).unwrap();
}

#[tokio::test]
async fn it_works_in_an_async_test_and_stops_on_drop() {
    let cluster = TestCluster::start().unwrap();
    let address = cluster.bootstrap_servers().to_owned();
    assert!(TcpStream::connect(&address).is_ok());
    drop(cluster);
    assert!(TcpStream::connect(&address).is_err());
}

#[test]
fn it_installs_no_signal_handlers() {
    let _cluster = TestCluster::start().unwrap();
    let Ok(status) = std::fs::read_to_string("/proc/self/status") else { return skip::unavailable("/proc") };
    let caught = status.lines().find_map(|line| line.strip_prefix("SigCgt:")).unwrap().trim();
    let caught = u64::from_str_radix(caught, 16).unwrap();
    // SIGHUP, SIGINT, SIGTERM and SIGCHLD.
    assert_eq!([1, 2, 15, 17].map(|signal| (caught >> (signal - 1)) & 1), [0; 4]);
}
