//! Request faults, through the Rust test cluster, the commands and the HTTP routes.

mod responses;

use std::{
    io::{Read, Write},
    net::TcpStream,
    time::{Duration, Instant},
};

use kafka_lab::{
    client::admin::Client,
    testing::{RequestFault, TestCluster},
};
use lab_protocol::wire::{
    batch::BatchBuilder,
    error::ErrorCode,
    fetch::{FetchPartition, FetchRequest, FetchResponse, FetchTopic},
    list_groups::ListGroupsRequest,
    produce::{PartitionProduceData, ProduceRequest, TopicProduceData},
};
use serde_json::{Value, json};

use crate::lab::{self, Cluster, stderr};

fn rule(fields: Value) -> RequestFault {
    serde_json::from_value(fields).unwrap()
}

/// Writes one record to each of `topics` in one request. Returns each topic's error and offset, by topic name.
fn produce(cluster: &TestCluster, topics: &[&str]) -> Option<Vec<(ErrorCode, i64)>> {
    let data = |name: &&str| {
        let mut batch = BatchBuilder::new();
        batch.push(0, None, Some(b"tea"), &[]);
        let partition_data = vec![PartitionProduceData { index: 0, records: batch.build().into() }];
        TopicProduceData { name: name.to_string(), partition_data, ..Default::default() }
    };
    let topic_data = topics.iter().map(data).collect();
    let request = ProduceRequest { acks: -1, timeout_ms: 5000, topic_data, ..Default::default() };
    let mut topics = Client::connect(cluster.bootstrap_servers()).unwrap().call_up_to(12, &request).ok()?.responses;
    topics.sort_by_key(|topic| topic.name.clone());
    let results = topics.iter().map(|topic| &topic.partition_responses[0]);
    Some(results.map(|it| (ErrorCode::from_code(it.error_code), it.base_offset)).collect())
}

#[test]
fn an_error_fails_only_its_topic_and_a_dropped_response_follows_the_append() {
    let cluster = TestCluster::builder().topic("audit", 1).topic("orders", 1).start().unwrap();
    let fault = json!({"api": "Produce", "topic": "orders", "count": 1, "error": "NOT_ENOUGH_REPLICAS"});
    cluster.add_fault(rule(fault)).unwrap();
    cluster.add_fault(rule(json!({"api": "Produce", "client_id": "another", "error": "CORRUPT_MESSAGE"}))).unwrap();
    assert_eq!(produce(&cluster, &["audit"]).unwrap(), [(ErrorCode::None, 0)]);
    let both = produce(&cluster, &["orders", "audit"]).unwrap();
    assert_eq!(both, [(ErrorCode::None, 1), (ErrorCode::NotEnoughReplicas, -1)]);

    cluster.add_fault(rule(json!({"api": "Produce", "count": 1, "drop_response": true}))).unwrap();
    assert_eq!(produce(&cluster, &["orders"]), None);
    assert_eq!(produce(&cluster, &["orders"]).unwrap(), [(ErrorCode::None, 1)]);
    assert_eq!(cluster.faults().unwrap().iter().map(|it| it.fired).collect::<Vec<_>>(), [1, 0, 1]);
}

#[test]
fn a_delay_lasts_until_it_is_cleared_and_survives_a_restart() {
    let builder = TestCluster::builder().topic("orders", 1).config("broker.heartbeat.interval.ms", "200");
    let mut cluster = builder.config("broker.session.timeout.ms", "2000").start().unwrap();
    cluster.add_fault(rule(json!({"api": "Produce", "count": 1, "delay_ms": 300}))).unwrap();
    cluster.add_fault(rule(json!({"api": "Produce", "delay_ms": 600_000}))).unwrap();
    let began = Instant::now();
    assert_eq!(produce(&cluster, &["orders"]).unwrap(), [(ErrorCode::None, 0)]);
    assert!(began.elapsed() >= Duration::from_millis(300));
    cluster.restart_broker(1).unwrap();
    std::thread::scope(|scope| {
        let delayed = scope.spawn(|| produce(&cluster, &["orders"]));
        lab::until("the second rule to fire", || (cluster.faults().unwrap()[1].fired == 1).then_some(()));
        assert!(!delayed.is_finished());
        cluster.clear_faults().unwrap();
        assert!(delayed.join().unwrap().is_some());
    });
}

#[test]
fn a_fetch_error_reaches_a_consumer_that_has_a_fetch_session() {
    let cluster = TestCluster::builder().topic("orders", 1).start().unwrap();
    let mut client = Client::connect(cluster.bootstrap_servers()).unwrap();
    let partitions = vec![FetchPartition { partition_max_bytes: 1000, ..Default::default() }];
    let topics = vec![FetchTopic { topic: "orders".into(), partitions, ..Default::default() }];
    let full = FetchRequest { session_epoch: 0, topics, ..Default::default() };
    let session_id = client.call_up_to(12, &full).unwrap().session_id;
    cluster
        .add_fault(rule(json!({"api": "Fetch", "topic": "orders", "count": 1, "error": "REPLICA_NOT_AVAILABLE"})))
        .unwrap();
    let incremental =
        client.call_up_to(12, &FetchRequest { session_id, session_epoch: 1, ..Default::default() }).unwrap();
    assert_eq!(incremental.error_code, ErrorCode::FetchSessionIdNotFound.code());
    let error = |response: FetchResponse| ErrorCode::from_code(response.responses[0].partitions[0].error_code);
    let errors = [(); 2].map(|()| error(client.call_up_to(12, &full).unwrap()));
    assert_eq!(errors, [ErrorCode::ReplicaNotAvailable, ErrorCode::None]);
}

fn http(port: u16, request: &str, headers: &str, body: &str) -> (u16, Value) {
    let mut stream = TcpStream::connect(("127.0.0.1", port)).unwrap();
    let head =
        format!("{request} HTTP/1.0\r\nHost: 127.0.0.1:{port}\r\n{headers}Content-Length: {}\r\n\r\n", body.len());
    stream.write_all((head + body).as_bytes()).unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).unwrap();
    (response[9..12].parse().unwrap(), serde_json::from_str(response.split_once("\r\n\r\n").unwrap().1).unwrap())
}

#[test]
fn a_count_is_shared_by_the_processes_of_up_and_the_routes_need_the_token() {
    let cluster = Cluster::up(&[]);
    let port = cluster.http_port();
    let token =
        format!("Authorization: Bearer {}\r\n", http(port, "GET /api/session", "", "").1["token"].as_str().unwrap());
    let fault = r#"{"api": "ListGroups", "count": 2, "error": "COORDINATOR_LOAD_IN_PROGRESS"}"#;
    assert_eq!(http(port, "POST /api/faults", "", fault).0, 401);
    assert_eq!(http(port, "POST /api/faults", "Authorization: Bearer wrong\r\n", fault).0, 401);
    assert_eq!(http(port, "POST /api/faults", &format!("{token}Origin: http://localhost:1\r\n"), fault).0, 403);
    let (status, misspelled) = http(port, "POST /api/faults", &token, r#"{"api": "Produce", "delay": 5}"#);
    assert!(status == 400 && misspelled["error"].as_str().unwrap().contains("`delay_ms`"), "{misspelled}");
    assert_eq!(http(port, "POST /api/faults", &token, fault).1[0]["fired"], 0);

    let list = |broker| Client::connect(broker).unwrap().call(&ListGroupsRequest::default());
    let errors: Vec<i16> = cluster.bootstrap().split(',').map(|broker| list(broker).unwrap().error_code).collect();
    assert_eq!(errors, [14, 14, 0]);
    assert!(cluster.control(&["fault", "list"]).contains("2 of 2"));
    let unknown = cluster.try_control(&["fault", "add", "--api", "Produce", "--error", "NOT_ENOUGH_REPLICA"]);
    assert!(unknown.status.code() == Some(2) && stderr(&unknown).contains("the nearest is NOT_ENOUGH_REPLICAS"));
    cluster.control(&["fault", "clear"]);
    assert_eq!(http(port, "GET /api/faults", &token, "").1, json!([]));
    let (status, nodes) = http(port, "POST /api/actions", &token, r#"{"action": "kill", "node": 3}"#);
    assert_eq!((status, &nodes["nodes"][2]["state"]), (200, &json!("down")));
}

#[test]
fn a_rule_skips_requests_fires_at_a_rate_and_is_deleted_alone() {
    let cluster = Cluster::up(&["--brokers", "2", "--controllers", "1"]);
    let run = |line: &str| cluster.try_control(&line.split_whitespace().collect::<Vec<_>>());
    let port = cluster.http_port();
    let token =
        format!("Authorization: Bearer {}\r\n", http(port, "GET /api/session", "", "").1["token"].as_str().unwrap());
    let bootstrap = cluster.bootstrap();
    let brokers: Vec<_> = bootstrap.split(',').collect();
    let list = |number: usize| {
        let mut client = Client::connect(brokers[number % 2]).unwrap();
        client.call(&ListGroupsRequest::default()).unwrap().error_code
    };
    let fault = r#"{"api": "ListGroups", "skip": 2, "rate": 0.4, "count": 3, "error": 14}"#;
    assert_eq!(http(port, "POST /api/faults", &token, fault).1[0]["error"], "COORDINATOR_LOAD_IN_PROGRESS");
    // The second rule gets the requests on which the first does not fire.
    let second = run("fault add --api ListGroups --skip 1 --rate 0.5 --error COORDINATOR_NOT_AVAILABLE");
    assert!(second.status.success() && second.stderr.is_empty(), "{}", stderr(&second));
    assert_eq!((0..11).map(list).collect::<Vec<_>>(), [0, 15, 14, 0, 14, 15, 0, 14, 15, 0, 15]);
    let table = cluster.control(&["fault", "list"]);
    assert!(table.contains("skip 2, rate 0.4") && table.contains("3 of 3"), "{table}");

    let impossible = run("fault add --api Produce --error NOT_COORDINATOR");
    let warning = "never responds to Produce with NOT_COORDINATOR";
    assert!(impossible.status.success() && stderr(&impossible).contains(warning), "{}", stderr(&impossible));
    assert!(http(port, "GET /api/faults", &token, "").1[2]["warning"].as_str().unwrap().contains(warning));

    let ids = |rules: Value| rules.as_array().unwrap().iter().map(|it| it["id"].as_u64().unwrap()).collect::<Vec<_>>();
    assert_eq!(ids(http(port, "DELETE /api/faults/3", &token, "").1), [1, 2]);
    assert_eq!(http(port, "DELETE /api/faults/3", &token, "").0, 404);
    assert_eq!(http(port, "DELETE /api/faults/all", &token, "").0, 400);
    assert_eq!(http(port, "DELETE /api/faults/2", "", "").0, 401);
    cluster.control(&["fault", "delete", "2"]);
    assert!(stderr(&run("fault delete 2")).contains("no request fault has the ID 2"));

    // A rule without the newer options has the JSON that scripts already read.
    let delay = http(port, "POST /api/faults", &token, r#"{"api": "ListGroups", "delay_ms": 600000}"#).1;
    let expected = json!({"id": 4, "api": "ListGroups", "client_id": null, "topic": null, "count": null, "error": null,
        "delay_ms": 600_000, "drop_response": false, "fired": 0});
    assert_eq!(delay[1], expected);
    std::thread::scope(|scope| {
        let delayed = scope.spawn(|| list(0));
        lab::until("the delay", || (http(port, "GET /api/faults", &token, "").1[1]["fired"] == 1).then_some(()));
        assert_eq!(ids(http(port, "DELETE /api/faults/4", &token, "").1), [1]);
        assert_eq!(delayed.join().unwrap(), 0);
    });
}

/// A request that each of the lab's own clients sends, as (API, client ID). `ID` stands for a broker's ID.
const OWN_CLIENTS: [(&str, &str); 6] = [
    ("Fetch", "broker-ID-fetcher"),
    ("Fetch", "broker-ID-remote-log-metadata-consumer"),
    ("Produce", "broker-ID-remote-log-metadata-producer"),
    ("Produce", "broker-ID-share-dlq"),
    ("Fetch", "kafka-lab-schema-registry"),
    ("Produce", "kafka-lab-page"),
];

#[test]
fn the_labs_own_clients_match_only_a_rule_that_names_them() {
    let cluster = Cluster::up(&["--brokers", "2", "--controllers", "1", "--tiered", "--schema-registry", "0"]);
    let run = |line: &str| cluster.control(&line.split_whitespace().collect::<Vec<_>>());
    let tool = |line: &str| {
        let line = format!("tool {line} --bootstrap-server 127.0.0.1:{}", cluster.port);
        let output = lab::run(&line.split_whitespace().collect::<Vec<_>>());
        assert!(output.status.success(), "{line}: {}", stderr(&output));
    };
    run("topics create jobs --partitions 1 --replication-factor 2 --config segment.ms=1");
    run("topics create dlq.jobs --partitions 1 --config errors.deadletterqueue.group.enable=true");
    run("produce jobs --value first");
    run("produce jobs --value second");
    let port = cluster.http_port();
    let token =
        format!("Authorization: Bearer {}\r\n", http(port, "GET /api/session", "", "").1["token"].as_str().unwrap());
    let json = format!("{token}Content-Type: application/json\r\n");
    let add = |mut fault: Value| {
        fault["delay_ms"] = 1.into();
        assert_eq!(http(port, "POST /api/faults", &token, &fault.to_string()).0, 200);
    };
    let fired = |matches: &dyn Fn(&Value) -> bool| -> u64 {
        let (_, rules) = http(port, "GET /api/faults", &token, "");
        rules.as_array().unwrap().iter().filter(|it| matches(it)).map(|it| it["fired"].as_u64().unwrap()).sum()
    };
    // These rules come first, so they would take the requests of the later ones.
    for api in ["Produce", "Fetch"] {
        add(json!({"api": api}));
    }
    for (api, client) in OWN_CLIENTS {
        for id in ["1", "2"] {
            add(json!({"api": api, "client_id": client.replace("ID", id)}));
        }
    }
    add(json!({"api": "Produce", "topic": "_schemas"}));

    tool("kafka-configs --alter --topic jobs --add-config remote.storage.enable=true");
    tool(
        "kafka-configs --alter --entity-type groups --entity-name workers \
         --add-config share.auto.offset.reset=earliest,errors.deadletterqueue.topic.name=dlq.jobs",
    );
    tool("kafka-console-share-consumer --topic jobs --group workers --reject --max-messages 1");
    let registry = cluster.status()["schema_registry"].as_str().unwrap().rsplit_once(':').unwrap().1.parse().unwrap();
    let schema = json!({"schema": "\"string\""}).to_string();
    assert_eq!(http(registry, "POST /subjects/a/versions", "Content-Type: application/json\r\n", &schema).0, 200);
    let record = json!({"topic": "jobs", "key": "null", "value": {"text": "third"}, "headers": [], "acks": "all"});
    assert_eq!(http(port, "POST /api/browse/records/produce", &json, &record.to_string()).0, 200);

    for (api, client) in OWN_CLIENTS {
        let is_named =
            |it: &Value| it["api"] == api && ["1", "2"].iter().any(|id| it["client_id"] == client.replace("ID", id));
        lab::until(&format!("a {api} request of {client}"), || (fired(&is_named) > 0).then_some(()));
    }
    assert!(fired(&|it| it["topic"] == "_schemas") > 0);
    let is_unnamed = |it: &Value| it["client_id"].is_null() && it["topic"].is_null();
    assert_eq!(fired(&is_unnamed), 0);
    run("produce jobs --value fourth");
    assert!(fired(&is_unnamed) > 0);
}
