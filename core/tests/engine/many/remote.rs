//! The work of reads from remote storage.

use std::cell::Cell;

use lab_protocol::wire::{
    fetch::{FetchPartition, FetchRequest, FetchTopic},
    list_offsets::{ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic},
};

use super::cluster::{Cluster, LONG_MS, MANY};

/// The partitions from `MANY` on are for the measured operations.
const PARTITIONS: i32 = MANY + 6;

/// Starts a cluster in which the first record of each partition of `archive` is only in remote storage.
fn start() -> Cluster {
    let mut cluster = Cluster::start(&format!(
        "brokers=1, remote-storage=5, log.retention.check.interval.ms=5000, remote.fetch.max.wait.ms={LONG_MS}, \
         topic archive partitions={PARTITIONS} rf=1 min.insync.replicas=1 remote.storage.enable=true retention.ms=-1 \
         local.retention.ms=1 internal.segment.bytes=100"
    ));
    for partition in 0..PARTITIONS {
        cluster.produce("archive", partition);
        cluster.produce("archive", partition);
    }
    cluster.world.run_for(40_000);
    cluster
}

fn fetch(partition: i32) -> FetchRequest {
    let partitions = vec![FetchPartition { partition, partition_max_bytes: 1000, ..Default::default() }];
    let topics = vec![FetchTopic { topic: "archive".into(), partitions, ..Default::default() }];
    FetchRequest { max_wait_ms: LONG_MS, min_bytes: 1, topics, ..Default::default() }
}

fn lookup(partition_index: i32) -> ListOffsetsRequest {
    let partitions = vec![ListOffsetsPartition { partition_index, current_leader_epoch: -1, timestamp: 0 }];
    let topics = vec![ListOffsetsTopic { name: "archive".into(), partitions }];
    ListOffsetsRequest { replica_id: -1, topics, ..Default::default() }
}

fn read(cluster: &mut Cluster, partition: i32) {
    let response = cluster.request(12, &fetch(partition));
    assert!(!response.responses[0].partitions[0].records.is_empty(), "{response:?}");
}

/// Checks that a read from the store does not pay for the requests that `park` leaves waiting for other reads.
#[track_caller]
fn assert_reads_are_isolated(park: impl Fn(&mut Cluster, i32)) {
    let uncached = Cell::new(MANY);
    start().assert_constant(
        |cluster, number| {
            cluster.act("remote-storage slow 20000");
            park(cluster, number);
        },
        |cluster| {
            cluster.act("remote-storage heal");
            read(cluster, uncached.replace(uncached.get() + 1));
        },
    );
}

#[test]
fn requests_that_wait_for_the_store_cost_other_clients_nothing() {
    let mut cluster = start();
    cluster.act("remote-storage slow 20000");
    cluster.assert_isolated(|cluster, number| {
        cluster.park(12, &fetch(number));
        cluster.park(7, &lookup(number));
    });
}

#[test]
fn a_read_visits_no_fetch_that_waits_for_another() {
    assert_reads_are_isolated(|cluster, number| cluster.park(12, &fetch(number)));
}

#[test]
fn a_read_visits_no_lookup_in_another_partition() {
    assert_reads_are_isolated(|cluster, number| cluster.park(7, &lookup(number / 2)));
}

#[test]
fn a_fetch_visits_no_other_cached_object() {
    start().assert_constant(read, |cluster| read(cluster, MANY));
}
