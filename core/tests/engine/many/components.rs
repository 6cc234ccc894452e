//! The work of the broker's components, as the state of each one grows.

use lab_common::{id::NodeId, work};
use lab_protocol::wire::{
    add_partitions_to_txn::{AddPartitionsToTxnRequest, AddPartitionsToTxnTopic},
    alter_client_quotas::{AlterClientQuotasRequest, EntityData, EntryData, OpData},
    batch::BatchBuilder,
    create_topics::CreatableTopicConfig,
    delete_records::{DeleteRecordsPartition, DeleteRecordsRequest, DeleteRecordsTopic},
    end_txn::EndTxnRequest,
    fetch::{FetchPartition, FetchRequest, FetchTopic},
    find_coordinator::{FindCoordinatorRequest, TRANSACTION},
    incremental_alter_configs::{AlterConfigsResource, AlterableConfig, IncrementalAlterConfigsRequest},
    init_producer_id::InitProducerIdRequest,
};
use lab_runtime::view::Action;

use super::cluster::{BROKER, Cluster, FEW, LONG_MS, MANY, create_topic_request, produce_request};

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

/// Sets or removes the quota `key` of one entity, and waits until the broker has applied that.
fn set_quota(cluster: &mut Cluster, (entity_type, name): (&str, &str), key: &str, value: Option<f64>) {
    let entity = vec![EntityData { entity_type: entity_type.into(), entity_name: Some(name.into()) }];
    let ops = vec![OpData { key: key.into(), value: value.unwrap_or_default(), remove: value.is_none() }];
    let request = AlterClientQuotasRequest { entries: vec![EntryData { entity, ops }], validate_only: false };
    assert_eq!(cluster.request(1, &request).entries[0].error_code, 0);
    cluster.world.run_for(10);
}

#[test]
fn a_change_to_a_quota_visits_no_other() {
    let set_all = |cluster: &mut Cluster, number: i32, value| {
        let name = format!("10.0.0.{number}");
        set_quota(cluster, ("client-id", &name), "producer_byte_rate", value);
        set_quota(cluster, ("user", &name), "controller_mutation_rate", value);
        set_quota(cluster, ("ip", &name), "connection_creation_rate", value);
    };
    Cluster::start("brokers=1, metadata.max.idle.interval.ms=0").assert_constant(
        |cluster, number| set_all(cluster, number, Some(1e6)),
        |cluster| {
            set_all(cluster, MANY, Some(1e6));
            set_all(cluster, MANY, None);
        },
    );
}

#[test]
fn pending_verifications_cost_other_clients_nothing() {
    let mut cluster = Cluster::start("brokers=2");
    cluster.create_topic("payments", 1, &[1]);
    cluster.create_topic("__transaction_state", 1, &[2]);
    cluster.act("pause 2");

    cluster.assert_isolated(|cluster, number| {
        let mut batch = BatchBuilder::new().producer(number.into(), 0, 0).transactional();
        batch.push(0, None, Some(b"value"), &[]);
        let mut request = produce_request("payments", 0, -1);
        request.transactional_id = Some(format!("payer-{number}"));
        request.topic_data[0].partition_data[0].records = batch.build().into();
        cluster.park(9, &request);
    });
}

#[test]
fn replicas_under_repair_cost_other_clients_nothing() {
    let [few, many] = [FEW, MANY].map(|partitions| {
        let mut cluster = Cluster::start("brokers=2, safeguards=on");
        cluster.create_topic("doubted", partitions, &[1, 2]);
        for (action, ms) in [("stop 2", 3000), ("power-loss 1", 12_000), ("start 1", 2500)] {
            cluster.act(action);
            cluster.world.run_for(ms);
        }
        let is_served = |cluster: &mut Cluster| {
            cluster.request(9, &produce_request("doubted", 0, 1)).responses[0].partition_responses[0].error_code == 0
        };

        // The minimum leaves out the repair's own timer.
        let work = (0..5).map(|_| work::measure(|| cluster.serve_other_client())).min().unwrap();
        assert!(!is_served(&mut cluster), "the leader waits to compare its log with that of broker 2");
        cluster.world.run_for(4000);
        assert!(is_served(&mut cluster));
        work
    });
    assert!(many < few + (MANY - FEW) as u64 / 2, "{few} units with {FEW} replicas, {many} with {MANY}");
}

#[test]
fn throttled_replicas_cost_the_replication_of_others_nothing() {
    const SIDES: [&str; 2] = ["leader", "follower"];
    let mut cluster = Cluster::start("brokers=2");
    cluster.create_topic("replicated", 1, &[1, 2]);
    let rate = |side| AlterableConfig {
        name: format!("{side}.replication.throttled.rate"),
        config_operation: 0,
        value: Some("1".into()),
    };
    let brokers =
        AlterConfigsResource { resource_type: 4, resource_name: String::new(), configs: SIDES.map(rate).into() };
    let request = IncrementalAlterConfigsRequest { resources: vec![brokers], validate_only: false };
    assert_eq!(cluster.request(1, &request).responses[0].error_code, 0);

    let replicate = |cluster: &mut Cluster, topic: &str| {
        let response = cluster.request(9, &produce_request(topic, 0, -1));
        assert_eq!(response.responses[0].partition_responses[0].error_code, 0);
    };
    cluster.assert_constant(
        |cluster, number| {
            let mut request = create_topic_request(&format!("throttled-{number}"), 1, &[1, 2]);
            let all = |side| CreatableTopicConfig {
                name: format!("{side}.replication.throttled.replicas"),
                value: Some("*".into()),
            };
            request.topics[0].configs = SIDES.map(all).into();
            assert_eq!(cluster.request(7, &request).topics[0].error_code, 0);
            // One record in the first topic keeps both quotas exceeded.
            cluster.world.run_for(100);
            replicate(cluster, "throttled-0");
        },
        |cluster| replicate(cluster, "replicated"),
    );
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
