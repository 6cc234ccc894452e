//! Tests the scope and the end of the exemptions of tiered storage.

use lab_runtime::view::RemoteSegmentView;
use lab_server::remote::METADATA_TOPIC;

use super::*;
use crate::sim::{Scenario, read_action};

const CLUSTER: &str = "brokers=3,controllers=1,metadata.max.idle.interval.ms=0,offsets.topic.num.partitions=1,\
    broker.session.timeout.ms=3000,remote-storage=50,log.retention.check.interval.ms=500,\
    topic orders partitions=1 rf=2 min.insync.replicas=1 remote.storage.enable=true local.retention.ms=1 \
    segment.ms=1000 unclean.leader.election.enable=true,producer P1 metadata.max.age.ms=1000,quiet";

fn start(options: &str) -> Fuzz {
    let mut fuzz = Fuzz::of(World::new(Scenario::parse(&format!("{CLUSTER}{options}")).unwrap(), 1));
    fuzz.world.run_for(6000);
    fuzz
}

fn orders() -> TopicPartition {
    TopicPartition::new(TOPIC, 0)
}

impl Fuzz {
    /// Applies the actions, and lets the cluster run for `ms`.
    fn perform(&mut self, lines: &[&str], ms: u64) {
        lines.iter().for_each(|line| self.world.act(&read_action(line).unwrap()).unwrap());
        self.world.run_for(ms);
    }

    /// Produces `count` records, each of which begins a segment.
    fn produce_segments(&mut self, count: usize) {
        (0..count).for_each(|_| self.perform(&["produce:1001:orders:0::v"], 2000));
    }

    fn leader(&self) -> ReplicaView {
        leaders(&self.world.view()).next().unwrap().clone()
    }
}

#[test]
fn an_interrupted_copy_may_stay_only_until_the_new_leader_rolls_its_segment() {
    let mut fuzz = start(",orders.local.retention.ms=600000");
    let replicas = headline(&fuzz.world, &orders()).unwrap().partition.replicas;
    fuzz.produce_segments(2);
    // The follower misses the record that makes the leader roll.
    fuzz.perform(&[&format!("stop {}", replicas[1])], 3000);
    // The leader checks the store for 3 s, and then uploads for 3 s.
    fuzz.perform(&["remote-storage slow 3000", "produce:1001:orders:0::v"], 5000);
    fuzz.perform(&[&format!("kill {}", replicas[0]), "heal", &format!("start {}", replicas[1])], 15_000);
    let mut exemptions = Exemptions::of(&fuzz.world);
    assert_eq!(copy_problem(&fuzz.world.view(), &mut exemptions), None);
    assert_eq!(exemptions.found.exempted, ["interrupted copy"]);

    let leader = fuzz.leader();
    let segment = leader.tiered.as_ref().unwrap().segments[1];
    let deleting = RemoteSegmentView { state: RemoteSegmentState::DeleteStarted, ..segment };
    let beyond_the_log = RemoteSegmentView { start_offset: 2, end_offset: 2, ..segment };
    assert!(![deleting, beyond_the_log].iter().any(|it| exemptions.may_keep_unfinished(&leader, it)));

    fuzz.produce_segments(2);
    let mut exemptions = Exemptions::of(&fuzz.world);
    assert!(!exemptions.may_keep_unfinished(&fuzz.leader(), &segment));
    assert_eq!(copy_problem(&fuzz.world.view(), &mut exemptions), None);
    assert_eq!((exemptions.found.exempted, fuzz.world.violations()), (vec![], &[][..]));
}

/// Otherwise the replicas of `__remote_log_metadata` would never converge during an outage.
#[test]
fn retries_against_a_failing_store_write_no_metadata() {
    let mut fuzz = start("");
    let metadata_records = |fuzz: &Fuzz| -> i64 {
        let partitions = fuzz.world.view().headline();
        partitions.iter().filter(|it| it.partition.name.topic == METADATA_TOPIC).map(|it| it.log_end_offset).sum()
    };
    fuzz.produce_segments(2);
    fuzz.perform(&["remote-storage fail", "admin delete-records orders-0 1"], 0);
    fuzz.produce_segments(2);

    let before = metadata_records(&fuzz);
    fuzz.world.run_for(10_000);
    assert_eq!(metadata_records(&fuzz), before);

    assert_eq!(fuzz.survive_store_outage(|_| false), Ok(()));
    assert_eq!(fuzz.leader().tiered.unwrap().backlog_segments, 0);
}

#[test]
fn a_replica_that_diverged_in_the_remote_tier_starts_over() {
    let mut fuzz = start("");
    fuzz.produce_segments(3);
    fuzz.diverge(&orders()).unwrap();
    assert!(fuzz.world.exempted.contains("diverged remote tier"));
    assert_eq!(fuzz.world.violations(), [""; 0]);
}

#[test]
fn lost_metadata_exempts_only_the_segments_that_existed_and_only_until_their_records_are_deleted() {
    let mut fuzz = start(",offsets.topic.replication.factor=1,orders.unclean.leader.election.enable=false");
    let unlisted_below = |fuzz: &Fuzz, name| fuzz.world.checks.as_ref().unwrap().unlisted_below(&name);
    fuzz.produce_segments(4);
    assert_eq!(unlisted_below(&fuzz, orders()), 0);

    let metadata = TopicPartition::new(METADATA_TOPIC, 0);
    let node = headline(&fuzz.world, &metadata).unwrap().partition.leader;
    fuzz.perform(&[&format!("disk-fail {node}"), &format!("disk-replace {node}"), &format!("start {node}")], 10_000);
    assert!(fuzz.world.exempted.contains("lost remote metadata"));
    // A broker knows the segments until it restarts.
    for node in 1..=3 {
        fuzz.perform(&[&format!("stop {node}")], 3000);
        fuzz.perform(&[&format!("start {node}")], 5000);
    }
    fuzz.produce_segments(3);
    assert_eq!([unlisted_below(&fuzz, orders()), unlisted_below(&fuzz, metadata)], [4, 0]);

    assert_eq!(fuzz.heal_and_converge(|_| false), Ok(()));
    assert_eq!(fuzz.leader().log_start_offset, 4);
    assert_eq!(fuzz.world.violations(), [""; 0]);
}
