//! Tests that each exemption has a scope and an end: the checkers report the same fault outside it.
//!
//! A request that a test sends directly stands for a bug, because the checkers do not attribute it to a tool.

use bytes::Bytes;
use lab_client::client::Delivery;
use lab_common::id::{NodeId, TopicPartition};
use lab_protocol::wire::{
    api::Request,
    elect_leaders::{ElectLeadersRequest, TopicPartitions},
    frame::request_parts,
    offset_commit::{OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic},
    records::Records,
};
use lab_runtime::view::{Action, GroupView};
use lab_server::replica::PartitionKey;

use super::Findings;
use crate::{
    program::Process,
    sim::{Scenario, World, read_action},
};

const GO_BACK: &str = "committed offsets do not go back";
const ONE_RESULT: &str = "each record has one result";

/// Two groups that read two partitions, and commit every second.
const TWO_GROUPS: &str = "brokers=1,controllers=1,offsets.topic.num.partitions=1,group.initial.rebalance.delay.ms=0,\
    topic orders partitions=2 rf=1,producer P1,consumer A subscribe=orders group.id=billing,\
    consumer B subscribe=orders group.id=audit,auto.commit.interval.ms=1000,metadata.max.age.ms=1000";

pub(super) fn start(scenario: &str) -> World {
    let mut world = World::new(Scenario::parse(scenario).unwrap(), 1);
    world.run_for(10_000);
    world
}

/// Applies the actions, and lets the cluster run for `ms`.
pub(super) fn act(world: &mut World, lines: &[&str], ms: u64) {
    for line in lines {
        let action =
            if line.starts_with("kafka-") { Action::Type { line: (*line).into() } } else { read_action(line).unwrap() };
        world.act(&action).unwrap();
    }
    world.run_for(ms);
}

/// Produces `count` records to each partition of `orders`, and waits until the groups have committed them.
pub(super) fn produce(world: &mut World, count: usize) {
    for partition in world.view().headline().iter().map(|it| &it.partition.name).filter(|it| it.topic == "orders") {
        let command = Action::Produce {
            producer: None,
            topic: "orders".into(),
            partition: Some(partition.partition),
            key: None,
            value: "v".into(),
        };
        (0..count).for_each(|_| world.act(&command).unwrap());
    }
    world.run_for(4000);
}

pub(super) fn frame<R: Request>(version: i16, request: &R) -> Bytes {
    Records::Parts(request_parts(version, 0, "test", request)).bytes()
}

/// Returns the first violation that `fault` causes in a copy of `world`, by its invariant's name.
pub(super) fn violation(world: &World, fault: impl FnOnce(&mut World)) -> Option<String> {
    assert_eq!(world.violations(), [""; 0]);
    let mut world = world.clone();
    fault(&mut world);
    world.violations().first().map(|it| it.split(':').next().unwrap().to_owned())
}

fn group(world: &World, id: &str) -> GroupView {
    world.view().groups().into_iter().find(|group| group.id == id).unwrap()
}

/// Returns a request that commits `offset` in the name of the group's member, if it has one.
fn commit(world: &World, id: &str, partition_index: i32, committed_offset: i64) -> Bytes {
    let GroupView { members, generation, .. } = group(world, id);
    let partitions = vec![OffsetCommitRequestPartition { partition_index, committed_offset, ..Default::default() }];
    let request = OffsetCommitRequest {
        group_id: id.into(),
        generation_id_or_member_epoch: if members.is_empty() { -1 } else { generation },
        member_id: members.first().map(|member| member.id.clone()).unwrap_or_default(),
        topics: vec![OffsetCommitRequestTopic { name: "orders".into(), partitions, ..Default::default() }],
        ..Default::default()
    };
    frame(8, &request)
}

/// Whether the checkers report it if the committed offset of group `id` goes back to `offset`.
fn reports_rewind(world: &World, id: &str, partition: i32, offset: i64) -> bool {
    let found = violation(world, |world| _ = world.request(NodeId(1), commit(world, id, partition, offset), 1000));
    assert!(found.as_ref().is_none_or(|name| name == GO_BACK), "{found:?}");
    found.is_some()
}

#[test]
fn a_seek_exempts_its_group_and_partition_until_the_group_passes_the_end_at_the_seek() {
    let mut world = start(TWO_GROUPS);
    produce(&mut world, 5);
    act(&mut world, &["consumer 1101 pause orders-0", "consumer 1101 seek orders-0 2"], 3000);
    assert!(world.exempted.contains("seek"));
    assert!(reports_rewind(&world, "audit", 0, 1) && reports_rewind(&world, "billing", 1, 1));

    act(&mut world, &["consumer 1101 resume orders-0"], 0);
    produce(&mut world, 1);
    assert!(reports_rewind(&world, "billing", 0, 2));
}

#[test]
fn a_duplicated_commit_exempts_one_move_back_to_its_offset() {
    let mut world = start(TWO_GROUPS);
    produce(&mut world, 5);
    let old = commit(&world, "billing", 0, 3);
    world.checks.as_mut().unwrap().repeated(&old);
    assert!(reports_rewind(&world, "billing", 0, 2) && reports_rewind(&world, "billing", 1, 3));

    world.request(NodeId(1), old, 1000);
    assert!(world.exempted.contains("overwritten offset"));
    assert!(reports_rewind(&world, "billing", 0, 2));
    world.request(NodeId(1), commit(&world, "billing", 0, 5), 1000);
    assert!(reports_rewind(&world, "billing", 0, 3));
}

#[test]
fn a_recreated_topic_exempts_only_the_offsets_that_the_deleted_one_had() {
    let mut world = start(TWO_GROUPS);
    produce(&mut world, 5);
    act(&mut world, &["kafka-topics --delete --topic orders"], 3000);
    act(&mut world, &["kafka-topics --create --topic orders --partitions 2"], 10_000);
    produce(&mut world, 2);
    assert!(world.exempted.contains("recreated topic"));

    produce(&mut world, 6);
    assert!(reports_rewind(&world, "billing", 0, 1));
}

#[test]
fn a_deletion_exempts_only_what_it_deleted() {
    for deletion in ["--delete", "--delete-offsets --topic orders"] {
        let mut world = start("exactly-once,quiet,brokers=1,controllers=1,rf=1,min=1");
        produce(&mut world, 3);
        let (id, node) = (world.view().groups()[0].id.clone(), world.view().applications().next().unwrap().consumer.id);
        let delete = format!("kafka-consumer-groups --group {id} {deletion}");
        // Makes the application process the records from `offset` on again, and returns the violations.
        let reprocess = |world: &World, offset| {
            let mut world = world.clone();
            world.act(&Action::RemoveConsumer { consumer: node }).unwrap();
            world.run_for(2000);
            world.request(NodeId(1), commit(&world, &id, 0, offset), 1000);
            world.act(&Action::AddConsumer { consumer: Some(node) }).unwrap();
            world.run_for(8000);
            [GO_BACK, ONE_RESULT].map(|name| world.violations().iter().any(|it| it.starts_with(name)))
        };

        // The coordinator rejects this, because the group has a member.
        act(&mut world, &[&delete], 2000);
        assert_eq!(reprocess(&world, 2), [true; 2]);

        world.act(&Action::RemoveConsumer { consumer: node }).unwrap();
        world.run_for(2000);
        act(&mut world, &[&delete], 2000);
        world.act(&Action::AddConsumer { consumer: Some(node) }).unwrap();
        world.run_for(8000);
        produce(&mut world, 1);
        world.check_converged();
        assert_eq!(world.violations(), [""; 0]);
        assert!(world.exempted.contains("deleted offsets"));
        assert_eq!(reprocess(&world, 3), [true; 2]);

        let rewinds = &world.checks.as_ref().unwrap().rewinds;
        assert_eq!(rewinds.reuses_generation(&id, 2), deletion == "--delete");
        assert!(!rewinds.reuses_generation(&id, 3) && !rewinds.reuses_generation("other", 1));
    }
}

/// Returns a cluster in which broker 1 alone has the last 3 of the 5 records of each partition, and is down.
fn only_a_stale_replica_is_left() -> World {
    let mut world = start(
        "brokers=2,controllers=1,broker.session.timeout.ms=3000,topic orders partitions=2 rf=2 min.insync.replicas=1,\
         producer P1 enable.idempotence=false metadata.max.age.ms=1000",
    );
    produce(&mut world, 2);
    act(&mut world, &["kill 2"], 6000);
    produce(&mut world, 3);
    act(&mut world, &["kill 1", "start 2"], 10_000);
    world
}

#[test]
fn only_a_requested_unclean_election_of_that_partition_is_exempt() {
    let mut world = only_a_stale_replica_is_left();
    act(&mut world, &["kafka-leader-election --election-type preferred --all-topic-partitions"], 2000);
    act(&mut world, &["kafka-leader-election --election-type unclean --topic orders --partition 0"], 2000);
    assert!(world.exempted.contains("requested election"));

    // Elects broker 2 by a request that bypasses the checkers.
    let elect = |world: &mut World, partition| {
        let topic_partitions = Some(vec![TopicPartitions { topic: "orders".into(), partitions: vec![partition] }]);
        let request = frame(2, &ElectLeadersRequest { election_type: 1, topic_partitions, ..Default::default() });
        let checks = world.checks.take();
        world.request(NodeId(101), request, 1000);
        world.checks = checks;
        world.run_for(1000);
    };
    let reported = Some("an unclean election is the last resort");
    assert_eq!(violation(&world, |world| elect(world, 1)).as_deref(), reported);
    act(&mut world, &["kill 2", "start 1"], 10_000);
    assert_eq!(violation(&world, |world| elect(world, 0)).as_deref(), reported);
}

#[test]
fn an_unclean_election_exempts_only_the_batches_that_it_lost() {
    let mut world = only_a_stale_replica_is_left();
    act(&mut world, &["kafka-leader-election --election-type unclean --all-topic-partitions"], 2000);
    let acknowledge = |world: &mut World, offset| {
        let (partition, handles) = (TopicPartition::new("orders", 0), vec![0]);
        let delivery =
            Delivery { partition, handles, result: Ok(offset), producer_id: -1, producer_epoch: -1, base_sequence: -1 };
        let mut found = Findings::default();
        world.checks.as_mut().unwrap().delivered(NodeId(1001), &delivery, true, &mut found);
        (found.exempted, found.broken.first().map(|it| it.promise))
    };
    assert_eq!(acknowledge(&mut world, 2), (vec!["lost records"], None));
    assert_eq!(acknowledge(&mut world, 5), (vec![], Some("acknowledged implies committed")));

    let Some(Process::Broker(broker)) = &world.nodes[world.index(NodeId(2)).unwrap()].process else { panic!() };
    let replica = broker.replicas().partitions().next().unwrap();
    let (checks, key, epoch) = (world.checks.as_ref().unwrap(), replica.key, replica.leader_epoch());
    assert!(checks.losses.may_have_lost(key, epoch - 1, 2) && !checks.losses.may_have_lost(key, epoch, 2));
    assert!(checks.committed.has_diverged(key, 4) && !checks.committed.has_diverged(key, 5));
}

#[test]
fn delete_records_allows_only_the_deletion_of_records_that_existed() {
    let mut world = start(TWO_GROUPS);
    produce(&mut world, 5);
    let partition = TopicPartition::new("orders", 0);
    for before in [-1, 1000] {
        let command = lab_runtime::command::AdminCommand::DeleteRecords { partition: partition.clone(), before };
        world.act(&Action::Admin { command }).unwrap();
        world.run_for(1000);
    }
    let Some(Process::Broker(broker)) = &world.nodes[world.index(NodeId(1)).unwrap()].process else { panic!() };
    let replica = broker.replicas().partitions().find(|it| it.name == partition).unwrap();
    assert_eq!(world.checks.as_ref().unwrap().retention.allowed_start(replica), 5);
}

#[test]
fn only_a_replica_without_the_new_epoch_may_displace_the_records_that_an_unclean_leader_inherited() {
    // A follower copies two records that cannot be committed, because the other is down, and then wins an election.
    let mut world = start(
        "brokers=3,controllers=1,broker.session.timeout.ms=3000,topic orders partitions=1 rf=3 min.insync.replicas=1 \
         unclean.leader.election.enable=true,producer P1 enable.idempotence=false acks=1 linger.ms=0",
    );
    produce(&mut world, 2);
    let replicas = world.view().headline().remove(0).partition.replicas;
    act(&mut world, &[&format!("kill {}", replicas[2]), "produce:1001:orders:0::a", "produce:1001:orders:0::b"], 300);
    act(&mut world, &[&format!("kill {}", replicas[1])], 0);
    act(&mut world, &[&format!("pause {}", replicas[0])], 6000);
    act(&mut world, &[&format!("start {}", replicas[1])], 6000);

    let checks = world.checks.as_ref().unwrap();
    let key = checks.committed.key_of(&TopicPartition::new("orders", 0)).unwrap();
    let epoch = world.view().headline()[0].partition.leader_epoch;
    let exempt = |key, epoch| (0..6).filter(|at| checks.losses.may_displace(key, Some(epoch), *at)).collect::<Vec<_>>();
    assert_eq!(exempt(key, 0), [2, 3]);
    assert!(exempt(key, epoch).is_empty() && exempt(PartitionKey { partition: 1, ..key }, 0).is_empty());
}

#[test]
fn equal_batches_are_exempt_only_for_the_producer_that_was_told_to_send_them_until_they_are_reported() {
    let mut world = start("brokers=1,controllers=1,latency=50,topic orders partitions=1 rf=1,producer P1,producer P2");
    act(&mut world, &["load 1001 orders 50 10 0", "load 1002 orders 50 10 0"], 2000);
    let exempt = |world: &World| -> Vec<bool> {
        let producers = &world.checks.as_ref().unwrap().producers;
        world.view().producers().map(|it| producers.may_send_equal_batches(it.producer_id)).collect()
    };
    assert_eq!(exempt(&world), [false, false]);
    act(&mut world, &["load 1001 orders 0 10 0"], 1000);
    act(&mut world, &["producer 1001 send orders value=x count=3 size=10000"], 10);
    assert_eq!(exempt(&world), [true, false]);

    world.run_for(2000);
    assert!(world.exempted.contains("equal batches"));
    act(&mut world, &["load 1001 orders 50 10 0"], 1000);
    assert_eq!(exempt(&world), [false, false]);
    assert_eq!(world.violations(), [""; 0]);
}
