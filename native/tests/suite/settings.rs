//! Dynamic settings that need real sockets and files. `core/tests/engine/dynamic_config.rs` has the others.

use std::{
    io::{ErrorKind, Read, Write},
    net::TcpStream,
    time::Duration,
};

use kafka_lab::client::admin::Client;
use lab_runtime::command::admin::configure_topic;

use crate::lab::{Cluster, DEADLINE, run, stderr, until};

/// An encoded ApiVersions request of version 0, with its length prefix. The tests send it to see whether a connection
/// is served.
const API_VERSIONS: [u8; 14] = [0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 0xff, 0xff];

#[derive(Debug, PartialEq)]
enum Outcome {
    Served,
    Waiting,
    Closed,
}

fn connect(address: &str) -> TcpStream {
    let mut stream = TcpStream::connect(address).unwrap();
    // Fails if the broker has closed the connection already, which `outcome` reports.
    let _ = stream.write_all(&API_VERSIONS);
    stream
}

fn outcome(stream: &mut TcpStream, patience: Duration) -> Outcome {
    stream.set_read_timeout(Some(patience)).unwrap();
    match stream.read(&mut [0; 4096]) {
        Ok(1..) => Outcome::Served,
        Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut) => Outcome::Waiting,
        Ok(0) | Err(_) => Outcome::Closed,
    }
}

fn set(admin: &mut Client, key: &str, value: &str) {
    let mut request = configure_topic("1".into(), [(key.to_owned(), value.to_owned())]);
    request.resources[0].resource_type = 4;
    let response = admin.call(&request).unwrap();
    assert_eq!(response.responses[0].error_code, 0, "{response:?}");
}

#[test]
fn a_running_broker_takes_new_connection_limits_and_preallocates() {
    let cluster = Cluster::up(&["--brokers", "1", "--controllers", "1"]);
    let address = format!("127.0.0.1:{}", cluster.port);
    let mut admin = Client::connect(&address).unwrap();

    set(&mut admin, "max.connections.per.ip", "1");
    until("a closed connection", || (outcome(&mut connect(&address), DEADLINE) == Outcome::Closed).then_some(()));
    set(&mut admin, "max.connections.per.ip", "100");
    until("a served connection", || (outcome(&mut connect(&address), DEADLINE) == Outcome::Served).then_some(()));

    let limit = "listener.name.plaintext.max.connections";
    set(&mut admin, limit, "1");
    let mut waiting = until("a waiting connection", || {
        let mut stream = connect(&address);
        (outcome(&mut stream, Duration::from_secs(1)) == Outcome::Waiting).then_some(stream)
    });
    set(&mut admin, "log.segment.bytes", "2000000");
    set(&mut admin, "log.preallocate", "true");
    assert_eq!(outcome(&mut waiting, Duration::from_millis(1)), Outcome::Waiting);
    set(&mut admin, limit, "100");
    assert_eq!(outcome(&mut waiting, DEADLINE), Outcome::Served);

    let produced = run(&["produce", "t", "--value", "v", "--bootstrap", &address]);
    assert!(produced.status.success(), "{}", stderr(&produced));
    let segment = cluster.dir.path().join("node-1/data/t-0/00000000000000000000.log");
    assert_eq!(std::fs::metadata(segment).unwrap().len(), 2_000_000);
}

#[test]
fn an_address_over_its_connection_quota_is_closed_unread() {
    let cluster = Cluster::up(&["--brokers", "1", "--controllers", "1"]);
    let address = format!("127.0.0.1:{}", cluster.port);
    let configs = |flags: &str| {
        let line = format!("tool kafka-configs --bootstrap-server {address} --ip 127.0.0.1 {flags}");
        let output = run(&line.split(' ').collect::<Vec<_>>());
        assert!(output.status.success(), "{}", stderr(&output));
        String::from_utf8(output.stdout).unwrap()
    };
    let served = || {
        let mut streams: Vec<_> = (0..60).map(|_| connect(&address)).collect();
        streams.iter_mut().map(|stream| outcome(stream, DEADLINE)).filter(|it| *it == Outcome::Served).count()
    };
    assert_eq!(served(), 60);
    let mut admin = Client::connect(&address).unwrap();
    configs("--alter --add-config connection_creation_rate=3");
    until("the quota", || {
        configs("--describe").contains("ip '127.0.0.1' are connection_creation_rate=3.0").then_some(())
    });
    let count = served();
    assert!((1..=36).contains(&count), "{count} connections were served");
    // Open connections are not affected.
    set(&mut admin, "log.preallocate", "true");
}
