//! Every kind of damage to every file and directory of a small stopped cluster (`lab_sim::sim::survival`).

use lab_common::id::NodeId;
use lab_runtime::view::Action;
use lab_sim::sim::{
    Scenario, World, read_action,
    survival::{self, Conditions},
};
use lab_storage::{disk::Disk, log::checkpoint::RECOVERY_POINT};

/// A group that commits offsets, logs of several segments with index entries, and a retention check in each start.
const CLUSTER: &str = "groups,quiet,safeguards=on,partitions=1,min=1,offsets.topic.num.partitions=1,metadata.max.idle.interval.ms=5000,\
    internal.segment.bytes=300,index.interval.bytes=100,log.retention.check.interval.ms=1000,file.delete.delay.ms=0";

/// The simulator runs the two halves of a combined node as two nodes.
const ONE_NODE: &str = "brokers=1,controllers=1,rf=1,offsets.topic.replication.factor=1";

const TWO_BROKERS: &str = "brokers=2,controllers=1,rf=2,offsets.topic.replication.factor=2";
const TIERED: &str = "remote-storage=1,remote.storage.enable=true,local.retention.bytes=1";

/// A trial with writes lasts long enough for the cleaner to compact `__consumer_offsets`.
const NO_CLEANER: &str = "log.cleaner.backoff.ms=3600000";

fn act_on(world: &mut World, line: &str, nodes: &[NodeId]) {
    for node in nodes {
        world.act(&read_action(&line.replace("ID", &node.to_string())).unwrap()).unwrap();
    }
    world.run_for(10_000);
}

fn produce(world: &mut World) {
    let load = |records_per_second| Action::Load {
        producer: None,
        topic: "orders".into(),
        records_per_second,
        size_bytes: 10,
        keys: 3,
    };
    world.run_for(15_000);
    world.act(&load(1)).unwrap();
    world.run_for(4500);
    world.act(&load(0)).unwrap();
    world.run_for(12_000);
}

/// `DAMAGE_SEED` selects other bits, second damages and orders of the brokers.
fn seed() -> u64 {
    std::env::var("DAMAGE_SEED").map_or(1, |seed| seed.parse().unwrap())
}

/// Returns a cluster with records from before and after a backup. The `stale` brokers have missed the later ones.
fn written(options: &str, stale: &[NodeId]) -> World {
    let mut world = World::new(Scenario::parse(&format!("{CLUSTER},{options}")).unwrap(), seed());
    let Scenario { brokers, controllers, .. } = world.scenario().clone();
    let all = [&controllers[..], &brokers].concat();
    produce(&mut world);
    act_on(&mut world, "stop ID", &brokers);
    act_on(&mut world, "stop ID", &controllers);
    act_on(&mut world, "change-path ID . backup", &all);
    act_on(&mut world, "start ID", &all);
    act_on(&mut world, "stop ID", stale);
    produce(&mut world);
    let headline = world.view().headline();
    assert!(headline.iter().filter(|it| it.high_watermark >= 6).count() >= 2, "{headline:?}");
    world
}

fn search(options: &str, is_crash: bool, least_trials: usize) {
    search_in(written(options, &[]), Conditions { is_crash, ..Conditions::default() }, least_trials);
}

/// Searches the brokers' segments and directories, after a clean stop and after a crash.
fn search_records(options: &str, stale: &[NodeId], conditions: Conditions) {
    let world = written(options, stale);
    for is_crash in [false, true] {
        search_in(world.clone(), Conditions { is_crash, only_records: true, ..conditions }, 30);
    }
}

/// Returns a cluster whose log has `count` transactions, of which every second is aborted. Some span two segments.
fn transacted(options: &str, count: usize) -> World {
    let producer = "P1.transactional.id=shop,P1.transaction=100,P1.aborts=2,internal.segment.bytes=250";
    let coordinator = "transaction.state.log.num.partitions=1,transaction.state.log.min.isr=1";
    let scenario = Scenario::parse(&format!("{CLUSTER},{options},{producer},{coordinator},{NO_CLEANER}")).unwrap();
    let mut world = World::new(scenario, seed());
    world.run_for(15_000);
    for number in 0..count {
        let value = number.to_string();
        world
            .act(&Action::Produce { producer: None, topic: "orders".into(), partition: None, key: None, value })
            .unwrap();
        world.run_for(3000);
    }

    let headline = world.view().headline();
    let orders = headline.iter().find(|it| it.partition.name.topic == "orders").unwrap();
    assert_eq!(orders.high_watermark, 2 * count as i64);
    world
}

fn search_in(world: World, conditions: Conditions, least_trials: usize) {
    let (trials, violations) = survival::search(world, conditions);
    assert!(
        violations.is_empty(),
        "{} of {trials} trials with {conditions:?}:\n{}",
        violations.len(),
        violations.join("\n")
    );
    assert!(trials >= least_trials, "only {trials} trials");
}

#[test]
fn one_node_after_a_clean_stop() {
    search(ONE_NODE, false, 120);
}

#[test]
fn one_node_after_a_crash() {
    search(ONE_NODE, true, 100);
}

#[test]
fn one_node_after_a_crash_during_its_periodic_checkpoint() {
    let mut world = written(&format!("{ONE_NODE},disk-workers=on"), &[]);
    let is_unfinished = |world: &World| {
        let disk = world.disk(NodeId(1)).unwrap();
        disk.read(RECOVERY_POINT).ok() != disk.synced(RECOVERY_POINT, 0).map(|(_, bytes)| bytes)
    };
    // The first checkpoint precedes the flush of the rolled segments, so only the second has new offsets.
    for _ in 0..120 {
        if is_unfinished(&world) {
            return search_in(world, Conditions { is_crash: true, ..Conditions::default() }, 100);
        }
        world.run_for(1000);
    }
    panic!("the broker has waited for its checkpoint's fsync");
}

#[test]
fn three_brokers_and_controllers_after_a_clean_stop() {
    search("brokers=3", false, 400);
}

#[test]
fn three_brokers_and_controllers_after_a_crash() {
    search("brokers=3", true, 300);
}

#[test]
fn two_log_directories_with_metadata_snapshots() {
    let snapshots = "metadata.log.max.record.bytes.between.snapshots=1000";
    search(&format!("{TWO_BROKERS},min=2,disks=2,{snapshots}"), false, 300);
}

#[test]
fn a_dynamic_quorum_that_needs_both_its_voters() {
    search(&format!("{ONE_NODE},controllers=2,kraft.version=1"), false, 150);
}

#[test]
fn a_tiered_topic() {
    search(&format!("{ONE_NODE},{TIERED}"), false, 120);
}

#[test]
fn a_replicated_tiered_topic() {
    search_records(&format!("{TWO_BROKERS},{TIERED}"), &[], Conditions::default());
}

#[test]
fn the_only_other_replica_is_stale() {
    search_records(TWO_BROKERS, &[NodeId(2)], Conditions::default());
}

#[test]
fn an_eligible_leader_stays_stopped() {
    search_records(&format!("{TWO_BROKERS},min=2"), &[], Conditions { has_late_broker: true, ..Conditions::default() });
}

#[test]
fn two_damaged_files_beside_a_stale_replica() {
    let conditions = Conditions { has_second_damage: true, ..Conditions::default() };
    search_records("brokers=3,controllers=1,min=2", &[NodeId(3)], conditions);
}

#[test]
fn two_damaged_files_of_a_compacted_topic_and_a_stopped_broker() {
    let conditions = Conditions { has_second_damage: true, has_late_broker: true, ..Conditions::default() };
    search_records(&format!("{TWO_BROKERS},cleanup.policy=compact,min.compaction.lag.ms=86400000"), &[], conditions);
}

const WRITES: Conditions = Conditions {
    is_crash: false,
    has_late_broker: false,
    has_second_damage: false,
    only_records: true,
    has_writes: true,
};

#[test]
fn writes_after_a_last_commit_or_abort_marker_on_one_node() {
    for count in [3, 4, 5] {
        let world = transacted(&format!("{ONE_NODE},transaction.state.log.replication.factor=1"), count);
        for is_crash in [false, true] {
            search_in(world.clone(), Conditions { is_crash, ..WRITES }, 15);
        }
    }
}

#[test]
fn transactions_before_a_late_broker_starts() {
    let world = transacted(&format!("{TWO_BROKERS},transaction.state.log.replication.factor=2"), 4);
    search_in(world, Conditions { has_late_broker: true, ..WRITES }, 30);
}

#[test]
fn writes_before_a_late_broker_starts() {
    search_records(&format!("{TWO_BROKERS},{NO_CLEANER}"), &[], Conditions { has_late_broker: true, ..WRITES });
}

#[test]
fn writes_to_a_tiered_topic_before_a_late_broker_starts() {
    search_in(
        written(&format!("{TWO_BROKERS},{TIERED},{NO_CLEANER}"), &[]),
        Conditions { has_late_broker: true, ..WRITES },
        30,
    );
}

/// `testdata/sim/safeguards.txt` follows the error's other remedies.
#[test]
fn the_only_voter_starts_without_committed_records_only_once_the_loss_is_accepted() {
    let mut world = World::new(Scenario::parse(&format!("{CLUSTER},{ONE_NODE}")).unwrap(), 1);
    world.run_for(15_000);
    let mut act = |line| world.act(&read_action(line).unwrap());
    act("kill 101").unwrap();
    act("change-path 101 __cluster_metadata-0/00000000000000000000.log empty").unwrap();
    assert!(act("start 101").unwrap_err().contains("remove its file committed-offset"));

    act("change-path 101 __cluster_metadata-0/committed-offset remove").unwrap();
    assert_eq!(act("start 101"), Ok(()));
}

/// A gap in such a log is not enough to show a loss.
#[test]
fn a_compacted_topic_after_a_crash() {
    search(&format!("{ONE_NODE},cleanup.policy=compact,min.compaction.lag.ms=86400000"), true, 100);
}
