//! Tests of a running cluster's `/api/live` as a page uses it: the messages sent, their volume, and the requests that
//! are rejected.

use std::{
    cell::Cell,
    io::{BufRead, BufReader},
    time::{Duration, Instant},
};

use lab_protocol::wire::{
    annotate::{FrameKind, annotate},
    api::ApiKey,
};
use lab_runtime::{
    live::ServerMessage,
    trace::EventKind,
    view::{ConnectedClient, GroupState},
};

use crate::{
    lab::{self, Cluster, lab},
    page::Page,
};

/// A child process that is killed when the test ends, even on a panic.
struct Running(std::process::Child);

impl Running {
    fn start(args: &[&str]) -> Self {
        Self(lab(args).stdout(std::process::Stdio::piped()).spawn().expect("the binary runs"))
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[test]
fn a_page_sees_processes_frames_bytes_and_clients() {
    let cluster = Cluster::up(&["--brokers", "3", "--controllers", "1"]);
    cluster.client(&["topics", "create", "orders", "--partitions", "3", "--replication-factor", "3"]);
    let records: Vec<String> = (0..50).map(|n| format!("record-{n}")).collect();
    cluster.produce("orders", &records);
    let mut page = Page::open(cluster.http_port());

    // The first update is the full view: every node, every replica, and the records.
    page.until("the whole view", |page| {
        let view = page.view();
        let tail = |b: &lab_runtime::view::BrokerView| b.replicas.iter().map(|r| r.tail.len()).sum::<usize>() == 50;
        (view.nodes.len() == 4 && view.nodes.iter().filter_map(|n| n.broker.as_ref()).filter(|b| tail(b)).count() == 3)
            .then_some(())
    });
    assert_eq!(page.view().headline().len(), 3);

    // Later updates are deltas. In an idle cluster only heartbeats and the quorum's own records change.
    let (began, before) = (Instant::now(), page.bytes);
    while began.elapsed() < Duration::from_secs(3) {
        page.receive();
    }
    let rate = (page.bytes - before) as f64 / began.elapsed().as_secs_f64();
    println!("an idle cluster is watched with {:.1} KB/s", rate / 1000.0);

    // A long-running consumer appears with its client id, API versions and positions, as the brokers see them.
    let _consumer = Running::start(&["consume", "orders", "--bootstrap", &cluster.bootstrap()]);
    let client = page.until("the consumer with its positions", |page| {
        // An empty partition is fetched slightly later than the others.
        let read = |client: &ConnectedClient| {
            client.positions.len() == 3 && client.positions.iter().map(|p| p.position).sum::<i64>() == 50
        };
        page.view()
            .connected_clients()
            .into_iter()
            .find(|client| client.client_id == "kafka-lab-consume" && read(client))
    });
    assert!(client.versions.iter().any(|(api, version)| api == "Fetch" && *version >= 12), "{client:?}");

    assert_request_and_response_are_visible(&cluster, &mut page);
    assert_invalid_requests_are_rejected(&mut page);
    page.send(r#"{"id":6,"action":"pause","node":2}"#);
    assert_eq!(page.until("the pause", |page| page.response(6)), None);
    page.until("broker 2 to be paused", |page| {
        let node = page.view().nodes.iter().find(|node| node.id.0 == 2)?;
        (node.process == lab_runtime::view::ProcessState::Paused).then_some(())
    });
}

/// Asserts that the cluster reports a Produce request and its response to the web page. A node reports only a sample of
/// its network messages, so the test produces a record every second until a Produce request is reported.
fn assert_request_and_response_are_visible(cluster: &Cluster, page: &mut Page) {
    let produce = ApiKey::Produce.code();
    let produced_at: Cell<Option<Instant>> = Cell::new(None);
    let (request, facts) = page.until("a Produce request", |page| {
        if produced_at.get().is_none_or(|at| at.elapsed() >= Duration::from_secs(1)) {
            cluster.produce("orders", &["record-0".to_owned()]);
            produced_at.set(Some(Instant::now()));
        }
        let sent = page.sent.iter().find(|(_, _, f)| f.api_key == produce && !f.response && f.records == 1);
        sent.map(|(id, _, facts)| (*id, facts.clone()))
    });
    assert!(facts.label.contains("orders-"), "{}", facts.label);
    assert_eq!(facts.from, ConnectedClient::id_of("kafka-lab-produce", "127.0.0.1:1"));
    let response = page.until("its answer", |page| {
        page.sent.iter().find(|(_, cause, f)| *cause == Some(request) && f.response).map(|(_, _, facts)| facts.clone())
    });
    assert_eq!((response.to, response.correlation_id), (facts.from, facts.correlation_id));
    page.send(&format!(r#"{{"id":1,"frame":{}}}"#, request.0));
    let bytes = page.until("its bytes", |page| {
        page.responses.iter().find_map(|response| match response {
            ServerMessage::Frame { id: 1, hex, len, .. } => Some((hex::decode(hex).unwrap(), *len)),
            _ => None,
        })
    });
    assert_eq!((bytes.0.len(), bytes.1), (facts.bytes as usize, facts.bytes));
    let notes = annotate(&bytes.0.into(), FrameKind::Request);
    assert!(notes.iter().any(|note| note.value.contains("record-0")), "{notes:?}");
}

/// Asserts that the server rejects invalid requests from the web page and gives a reason. One of them asks for the raw
/// bytes of a Kafka message that the server no longer retains.
fn assert_invalid_requests_are_rejected(page: &mut Page) {
    page.send(r#"{"id":2,"action":"kill","node":9}"#);
    page.send(r#"{"id":3,"action":"power_loss","node":1}"#);
    page.send(r#"{"id":4,"frame":12345}"#);
    page.send(r#"{"id":5,"action":"dance"}"#);
    for (id, words) in
        [(2, "there is no node 9"), (3, "cut the power"), (4, "no longer available"), (5, "invalid request")]
    {
        let error = page.until("a refusal", |page| page.response(id)).expect("it is refused");
        assert!(error.contains(words), "{error}");
    }
}

/// `attach` uses only the client protocol, and still shows each replica's log, consumer groups, and a broker failure.
#[test]
fn the_first_view_has_no_report_from_before_the_page_opened() {
    let cluster = Cluster::up(&["--brokers", "1", "--controllers", "1"]);
    cluster.client(&["topics", "create", "orders", "--partitions", "1", "--replication-factor", "1"]);
    cluster.produce("orders", &["tea".to_owned()]);

    // An old report would make a healthy broker's session seem about to end. Only a watched node reports its records.
    let mut page = Page::open(cluster.http_port());
    let broker = page.until("a view", |page| page.view().nodes.iter().find(|node| node.id.0 == 1).cloned());
    let records: usize = broker.broker.iter().flat_map(|it| &it.replicas).map(|replica| replica.tail.len()).sum();
    assert!(broker.is_stale || records == 1, "{broker:?}");
}

#[test]
fn attach_shows_a_cluster_by_asking() {
    let mut cluster = Cluster::up(&["--brokers", "3", "--controllers", "1"]);
    cluster.client(&["topics", "create", "orders", "--partitions", "1", "--replication-factor", "3"]);
    cluster.produce("orders", &["one".into(), "two".into()]);
    let http = cluster.port + 3;
    let (address, brokers) = (format!("127.0.0.1:{http}"), cluster.bootstrap());
    let mut attached = Running::start(&["attach", "--bootstrap", &brokers, "--http", &address, "--allow-writes"]);
    let mut says = BufReader::new(attached.0.stdout.take().expect("it is piped")).lines();
    assert!(says.any(|line| line.is_ok_and(|line| line.starts_with("ready "))), "it ended before it was ready");
    let mut page = Page::open(http);

    // Each replica reports its own log end offset, high watermark and records.
    let replicas = |page: &Page, end: i64| {
        let brokers = page.view().nodes.iter().filter_map(|node| node.broker.as_ref());
        let all = brokers.flat_map(|broker| &broker.replicas);
        let whole = all.filter(|r| r.name.topic == "orders" && (r.log_end_offset, r.high_watermark) == (end, end));
        whole.filter(|r| r.tail.iter().map(|record| record.offset).eq(0..end)).count()
    };
    page.until("three whole replicas", |page| (replicas(page, 2) == 3).then_some(()));
    assert_eq!(page.view().active_controller().map(|node| node.id.0), Some(101));
    let leader = page.view().headline().iter().find(|h| h.partition.name.topic == "orders").map(|h| h.partition.leader);
    let leader = leader.expect("orders-0 has a leader");

    // An attached page can produce, but cannot stop processes that it does not own.
    page.send(r#"{"id":1,"action":"produce","topic":"orders","value":"three"}"#);
    page.send(&format!(r#"{{"id":2,"action":"kill","node":{leader}}}"#));
    assert_eq!(page.until("the record", |page| page.response(1)), None);
    let error = page.until("a refusal", |page| page.response(2)).expect("it is refused");
    assert!(error.contains("does not manage"), "{error}");
    page.until("the third record everywhere", |page| (replicas(page, 3) == 3).then_some(()));

    // A group with its member and committed offset.
    let group = ["consume", "orders", "--group", "billing", "--from", "earliest", "--bootstrap"];
    // The consumer commits no offset for records that are still unread in its output pipe.
    let consumer = Running(
        lab(&[&group[..], &[&cluster.bootstrap()]].concat()).stdout(std::process::Stdio::null()).spawn().unwrap(),
    );
    page.until("the group", |page| {
        let group = page.view().groups().into_iter().find(|group| group.id == "billing")?;
        let reads = group.members.first()?.partitions.first()?.clone();
        (group.state == GroupState::Stable && reads.committed == 3 && group.lag == 0).then_some(())
    });
    drop(consumer);

    // A broker failure and the resulting leader election.
    cluster.control(&["kill", &leader.to_string()]);
    page.until("the election", |page| {
        let elected = |kind: &EventKind| match kind {
            EventKind::PartitionChanged { partition, leader: new, previous_leader, .. } => {
                partition.topic == "orders" && *previous_leader == leader && *new > 0 && *new != leader
            }
            _ => false,
        };
        page.happened.iter().any(elected).then_some(())
    });
    let fenced = |kind: &EventKind| matches!(kind, EventKind::BrokerFenced { broker, .. } if broker.0 == leader);
    page.until("its fencing", |page| page.happened.iter().any(fenced).then_some(()));
    page.until("the dead broker", |page| {
        let node = page.view().nodes.iter().find(|node| node.id.0 == leader)?;
        (node.process == lab_runtime::view::ProcessState::Down).then_some(())
    });

    // With no reachable broker, `attach` keeps running and shows every node as down.
    lab::signal(cluster.supervisor_pid(), "TERM");
    cluster.wait();
    page.until("nobody", |page| {
        let down = |node: &lab_runtime::view::NodeView| node.process == lab_runtime::view::ProcessState::Down;
        page.view().nodes.iter().all(down).then_some(())
    });
    lab::signal(attached.0.id(), "TERM");
    assert!(attached.0.wait().expect("waited once").success());
}

#[test]
fn a_lesson_has_a_cluster_of_its_own_which_ends_with_its_page() {
    let cluster = Cluster::up(&["--brokers", "1", "--controllers", "1"]);
    cluster.produce("orders", &["tea".into(), "oats".into()]);
    for group in ["billing", "audit"] {
        cluster.client(&["consume", "orders", "--group", group, "--count", "1"]);
    }
    let state = || {
        let offsets = cluster.client(&["groups", "export-offsets", "billing", "audit"]);
        (cluster.client(&["topics", "list"]), cluster.consume("orders"), offsets, cluster.pids())
    };
    let before = state();

    let mut page = Page::of_lesson(cluster.http_port(), "where-a-group-begins");
    page.until("the lesson's group", |page| page.view().groups().iter().any(|it| it.id == "billing").then_some(()));
    let addresses = Vec::from_iter(page.view().nodes.iter().map(|node| node.address.clone()));
    page.send(r#"{"id":1,"action":"pause","node":1}"#);
    assert_eq!(page.until("the pause", |page| page.response(1)), None);
    assert_eq!(state(), before);

    drop(page);
    let is_gone = |address: &String| std::net::TcpStream::connect(address).is_err();
    lab::until("the end of the lesson's nodes", || addresses.iter().all(is_gone).then_some(()));
    assert_eq!(state(), before);

    let mut page = Page::of_lesson(cluster.http_port(), "incident-disk");
    page.receive();
    assert!(matches!(&page.responses[..], [ServerMessage::Failed { why }] if why.contains("simulator")));
}
