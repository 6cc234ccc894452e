//! The work of the broker's components, as the state of each one grows.

use lab_common::{id::NodeId, work};
use lab_protocol::wire::{
    add_partitions_to_txn::{AddPartitionsToTxnRequest, AddPartitionsToTxnTopic},
    alter_client_quotas::{AlterClientQuotasRequest, EntityData, EntryData, OpData},
    create_topics::CreatableTopicConfig,
    delete_records::{DeleteRecordsPartition, DeleteRecordsRequest, DeleteRecordsTopic},
    end_txn::EndTxnRequest,
    fetch::{FetchPartition, FetchRequest, FetchTopic},
    find_coordinator::{FindCoordinatorRequest, TRANSACTION},
    init_producer_id::InitProducerIdRequest,
};
use lab_runtime::view::Action;

use crate::cluster::{BROKER, Cluster, LONG_MS, MANY, create_topic_request, produce_request};

/// Returns a fetch that opens a session.
fn fetch(topic: &str, max_wait_ms: i32) -> FetchRequest {
    let partitions = vec![FetchPartition { partition_max_bytes: 1000, ..Default::default() }];
    let topics = vec![FetchTopic { topic: topic.into(), partitions, ..Default::default() }];
    FetchRequest { max_wait_ms, min_bytes: 1, session_epoch: 0, topics, ..Default::default() }
}

#[test]
fn replicas_and_fetchers_cost_other_clients_nothing() {
    Cluster::start("brokers=2").assert_isolated(|cluster, number| {
        cluster.create_topic(&format!("led-{number}"), 1, &[1, 2]);
        cluster.create_topic(&format!("followed-{number}"), 1, &[2, 1]);
    });
}

#[test]
fn tiered_replicas_cost_other_clients_nothing() {
    Cluster::start("brokers=1, remote-storage=50").assert_isolated(|cluster, number| {
        let mut request = create_topic_request(&format!("tiered-{number}"), 1, &[1]);
        request.topics[0].configs =
            vec![CreatableTopicConfig { name: "remote.storage.enable".into(), value: Some("true".into()) }];
        assert_eq!(cluster.request(7, &request).topics[0].error_code, 0);
    });
}

#[test]
fn delayed_requests_cost_other_clients_nothing() {
    let mut cluster = Cluster::start("brokers=2");
    cluster.create_topic("empty", 1, &[1]);
    cluster.create_topic("stuck", MANY, &[1, 2]);
    for partition in 0..MANY {
        cluster.produce("stuck", partition);
    }
    cluster.world.run_for(2000);
    cluster.world.act(&Action::Pause { node: NodeId(2) }).unwrap();

    cluster.assert_isolated(|cluster, number| {
        cluster.park(12, &fetch("empty", LONG_MS));
        cluster.park(9, &produce_request("stuck", number, -1));
        let partitions = vec![DeleteRecordsPartition { partition_index: number, offset: 1 }];
        let topics = vec![DeleteRecordsTopic { name: "stuck".into(), partitions }];
        cluster.park(2, &DeleteRecordsRequest { topics, timeout_ms: LONG_MS });
    });
}

#[test]
fn requests_that_wait_for_the_controller_cost_other_clients_nothing() {
    let mut cluster = Cluster::start("brokers=1");
    cluster.world.act(&Action::Pause { node: NodeId(101) }).unwrap();
    cluster.assert_isolated(|cluster, number| {
        cluster.park(7, &create_topic_request(&format!("topic-{number}"), 1, &[1]));
        cluster.park(4, &InitProducerIdRequest { transactional_id: None, ..Default::default() });
    });
}

#[test]
fn undelivered_markers_cost_other_clients_nothing() {
    let mut cluster = Cluster::start("brokers=1");
    cluster.create_topic("payments", 1, &[1]);
    cluster.request(3, &FindCoordinatorRequest { key: "any".into(), key_type: TRANSACTION, ..Default::default() });
    cluster.request(4, &InitProducerIdRequest { transactional_id: None, ..Default::default() });
    cluster.world.run_for(1000);
    cluster.world.act(&Action::HoldMarkers { node: BROKER, names: Some(Vec::new()) }).unwrap();

    cluster.assert_isolated(|cluster, number| {
        let id = format!("payer-{number}");
        let init = InitProducerIdRequest {
            transactional_id: Some(id.clone()),
            transaction_timeout_ms: LONG_MS,
            ..Default::default()
        };
        let producer_id = cluster.request(4, &init).producer_id;
        let add = AddPartitionsToTxnRequest {
            v3_and_below_transactional_id: id.clone(),
            v3_and_below_producer_id: producer_id,
            v3_and_below_topics: vec![AddPartitionsToTxnTopic { name: "payments".into(), partitions: vec![0] }],
            ..Default::default()
        };
        cluster.request(3, &add);
        let end = EndTxnRequest { transactional_id: id, producer_id, ..Default::default() };
        assert_eq!(cluster.request(3, &end).error_code, 0);
    });
}

#[test]
fn quotas_and_their_meters_cost_other_clients_nothing() {
    Cluster::start("brokers=1").assert_isolated(|cluster, _| {
        let conn = cluster.connect();
        let entry = |entity_name| EntryData {
            entity: vec![EntityData { entity_type: "client-id".into(), entity_name }],
            ops: vec![OpData { key: "producer_byte_rate".into(), value: 1e6, remove: false }],
        };
        let entries = vec![entry(None), entry(Some(format!("client-{}", conn.0)))];
        let response = cluster.request(1, &AlterClientQuotasRequest { entries, validate_only: false });
        assert!(response.entries.iter().all(|entry| entry.error_code == 0));
        cluster.send(conn, 9, &produce_request("other", 0, 1), 100).unwrap();
    });
}

#[test]
fn a_full_session_cache_evicts_the_least_recently_used_without_a_scan() {
    let mut cluster = Cluster::start("brokers=1");
    let open = |cluster: &mut Cluster| cluster.request(12, &fetch("other", 0)).session_id;
    let resume = |cluster: &mut Cluster, session_id, session_epoch| {
        cluster.request(12, &FetchRequest { session_id, session_epoch, ..fetch("other", 0) }).error_code == 0
    };
    let mut ids = Vec::new();
    let few = work::measure(|| ids.push(open(&mut cluster)));
    while ids.len() < 1000 {
        cluster.world.run_for(1);
        ids.push(open(&mut cluster));
    }
    let rejecting = work::measure(|| assert_eq!(open(&mut cluster), 0));

    assert!(resume(&mut cluster, ids[0], 1));
    cluster.world.run_for(121_000);
    let evicting = work::measure(|| assert_ne!(open(&mut cluster), 0));
    assert!(rejecting.max(evicting) < 2 * few, "{few} units at first, then {rejecting} and {evicting}");
    assert!(resume(&mut cluster, ids[0], 2));
    assert!(!resume(&mut cluster, ids[1], 1));
}

#[test]
fn idle_connections_expire_with_linear_work() {
    let [few, many] = [100, 1000].map(|count| {
        let mut cluster = Cluster::start("brokers=1, connections.max.idle.ms=2000");
        for _ in 0..count {
            cluster.connect();
            cluster.world.run_for(1);
        }
        work::measure(|| cluster.world.run_for(2000))
    });
    assert!(2 * few < many && many <= 12 * few, "{few} units for 100 connections, {many} for 1,000");
}
