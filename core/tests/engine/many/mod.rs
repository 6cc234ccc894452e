//! Checks that a broker's work follows what has changed, and not the size of its state. The tests count replica
//! accesses (`lab_server::replica::partitions`) or units of work (`lab_common::work`) instead of measuring time.

mod cluster;
mod components;
mod remote;
mod shares;
mod tools;

use lab_runtime::machine::Time;
use lab_server::replica::partitions::access_count;
use lab_sim::sim::{Scenario, World};

const BROKERS: u64 = 3;
/// The number of partitions that a broker handles in one step of a background pass over all its partitions
/// (`replica/walk.rs`). A step accesses each of its partitions twice: once to list it, and once to process it.
const STEP: u64 = 500;

/// Simulates an idle cluster with this many `partitions` for a minute, and counts how often the brokers access a
/// replica. Returns (the total count, the largest count in a single simulation step).
fn idle_replica_accesses(partitions: i32) -> (u64, u64) {
    let mut scenario = Scenario::parse("sandbox,quiet,consumers=off").expect("it exists");
    scenario.topics[0].partitions = partitions;
    let mut world = World::new(scenario, 5);
    world.set_tracing(false);
    world.set_checking(false);
    // Wait until the changes from topic creation have been checkpointed.
    world.run_until(Time::from_ms(90_000));
    let (begun, mut most) = (access_count(), 0);
    while world.next_at().is_some_and(|at| at <= Time::from_ms(150_000)) {
        let before = access_count();
        world.step();
        most = most.max(access_count() - before);
    }
    (access_count() - begun, most)
}

#[test]
fn a_cluster_at_rest_hardly_looks_at_its_partitions() {
    let ((few, _), (many, most)) = (idle_replica_accesses(10), idle_replica_accesses(1000));
    // The check for lagging followers visits each replica every 15 s. No other task walks the partitions.
    let walks = 4 * 2 * BROKERS * 990;
    assert!(many <= few + walks, "{few} looks with 10 partitions, {many} with 1000");
    assert!(most <= 2 * STEP, "one input led to {most} looks");
}
