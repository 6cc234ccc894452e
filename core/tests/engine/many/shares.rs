//! The work of share groups, and the changes that must wake a waiting ShareFetch.

use lab_common::id::Uuid;
use lab_protocol::wire::{
    find_coordinator::FindCoordinatorRequest,
    frame,
    incremental_alter_configs::{AlterConfigsResource, AlterableConfig, IncrementalAlterConfigsRequest},
    share_fetch::{FetchPartition, FetchTopic, ShareFetchRequest},
    share_group_heartbeat::ShareGroupHeartbeatRequest,
};

use super::cluster::{BROKER, Cluster, LONG_MS, MANY, encode};

/// The resource type of a group's configs.
const GROUP: i8 = 32;

/// Starts a cluster in which the group `workers` subscribes to the topic `jobs`. Also returns the topic's ID.
fn start(partitions: i32) -> (Cluster, Uuid) {
    let mut cluster = Cluster::start("brokers=1");
    let topic_id = cluster.create_topic("jobs", partitions, &[1]);
    cluster.request(3, &FindCoordinatorRequest { key: "workers".into(), ..Default::default() });
    cluster.world.run_for(1000);
    subscribe(&mut cluster, "workers");
    cluster.world.run_for(1000);
    (cluster, topic_id)
}

fn subscribe(cluster: &mut Cluster, group: &str) {
    let request = ShareGroupHeartbeatRequest {
        group_id: group.into(),
        member_id: "first".into(),
        subscribed_topic_names: Some(vec!["jobs".into()]),
        ..Default::default()
    };
    assert_eq!(cluster.request(1, &request).error_code, 0);
    cluster.world.run_for(10);
}

fn fetch(member: i32, topic_id: Uuid, partition_index: i32) -> ShareFetchRequest {
    let partitions = vec![FetchPartition { partition_index, ..Default::default() }];
    ShareFetchRequest {
        group_id: Some("workers".into()),
        member_id: Some(format!("member-{member}")),
        max_wait_ms: LONG_MS,
        min_bytes: 1,
        max_bytes: 1 << 20,
        max_records: 500,
        batch_size: 500,
        topics: vec![FetchTopic { topic_id, partitions }],
        ..Default::default()
    }
}

/// Sends a fetch whose response [`responses`] returns.
fn send_observed(cluster: &mut Cluster, connection: u32, request: &ShareFetchRequest) {
    cluster.world.send_on_wire(connection, BROKER, &encode(1, "worker", request)).unwrap();
    cluster.world.run_for(10);
}

/// Returns the connection and the number of acquired records of each new response.
fn responses(cluster: &mut Cluster) -> Vec<(u32, i64)> {
    let mut counts = Vec::new();
    for (connection, bytes) in cluster.world.take_wire_responses() {
        let (_, response) = frame::parse_response::<ShareFetchRequest>(1, &bytes.unwrap()).unwrap();
        let partitions = response.responses.iter().flat_map(|topic| &topic.partitions);
        let ranges = partitions.flat_map(|partition| &partition.acquired_records);
        counts.push((connection, ranges.map(|range| range.last_offset - range.first_offset + 1).sum()));
    }
    counts
}

fn limit_locks(cluster: &mut Cluster, limit: i32) {
    let config = AlterableConfig {
        name: "share.partition.max.record.locks".into(),
        config_operation: 0,
        value: Some(limit.to_string()),
    };
    let resource =
        AlterConfigsResource { resource_type: GROUP, resource_name: "workers".into(), configs: vec![config] };
    let response =
        cluster.request(1, &IncrementalAlterConfigsRequest { resources: vec![resource], validate_only: false });
    assert_eq!(response.responses[0].error_code, 0, "{response:?}");
    cluster.world.run_for(100);
}

#[test]
fn idle_groups_cost_other_clients_nothing() {
    let (mut cluster, topic_id) = start(1);
    cluster.assert_isolated(|cluster, number| {
        let group = format!("group-{number}");
        subscribe(cluster, &group);
        cluster.park(1, &ShareFetchRequest { group_id: Some(group), ..fetch(0, topic_id, 0) });
    });
}

#[test]
fn locks_cost_other_clients_nothing() {
    let (mut cluster, topic_id) = start(MANY);
    cluster.assert_isolated(|cluster, number| {
        send_observed(cluster, number as u32, &fetch(number, topic_id, number));
        cluster.produce("jobs", number);
        assert_eq!(responses(cluster), [(number as u32, 1)]);
    });
}

#[test]
fn fetches_below_their_minimum_cost_other_clients_nothing() {
    let (mut cluster, topic_id) = start(1);
    cluster.assert_isolated(|cluster, number| {
        cluster.park(1, &ShareFetchRequest { min_bytes: 1 << 20, ..fetch(number, topic_id, 0) });
        cluster.produce("jobs", 0);
    });
}

#[test]
fn a_record_wakes_one_of_the_waiting_members() {
    let (mut cluster, topic_id) = start(1);
    cluster.assert_constant(
        |cluster, number| cluster.park(1, &fetch(number, topic_id, 0)),
        |cluster| cluster.produce("jobs", 0),
    );
}

#[test]
fn a_member_passes_its_turn_until_its_minimum_is_reached() {
    let (mut cluster, topic_id) = start(1);
    send_observed(&mut cluster, 1, &ShareFetchRequest { min_bytes: 100, ..fetch(1, topic_id, 0) });
    send_observed(&mut cluster, 2, &fetch(2, topic_id, 0));
    for expected in [vec![(2, 1)], vec![], vec![(1, 2)]] {
        cluster.produce("jobs", 0);
        assert_eq!(responses(&mut cluster), expected);
    }
}

#[test]
fn a_higher_lock_limit_wakes_a_fetch() {
    let (mut cluster, topic_id) = start(1);
    limit_locks(&mut cluster, 100);
    send_observed(&mut cluster, 1, &fetch(1, topic_id, 0));
    for _ in 0..101 {
        cluster.produce("jobs", 0);
    }
    send_observed(&mut cluster, 2, &fetch(2, topic_id, 0));
    send_observed(&mut cluster, 3, &fetch(3, topic_id, 0));
    assert_eq!(responses(&mut cluster), [(1, 1), (2, 99)]);

    limit_locks(&mut cluster, 200);
    assert_eq!(responses(&mut cluster), [(3, 1)]);
}

#[test]
fn the_end_of_its_session_wakes_a_fetch() {
    let (mut cluster, topic_id) = start(1);
    cluster.park(1, &fetch(2, topic_id, 0));
    send_observed(&mut cluster, 1, &fetch(1, topic_id, 0));
    cluster.request(1, &ShareFetchRequest { share_session_epoch: -1, ..fetch(1, topic_id, 0) });
    assert_eq!(responses(&mut cluster), [(1, 0)]);
}
