//! Tests the scope and the end of the share groups' exemptions.

use lab_common::id::{NodeId, TopicPartition};
use lab_protocol::wire::initialize_share_group_state::{
    InitializeShareGroupStateRequest, InitializeStateData, PartitionData,
};
use lab_runtime::{
    machine::Time,
    view::{DeliveryState, SharePartitionView, ShareRangeView},
};
use lab_server::replica::PartitionKey;

use super::wire::follows_overdue_lock;
use crate::sim::{
    World,
    check::tests::{act, frame, produce, start, violation},
};

const GOES_BACK: Option<&str> = Some("stored share state never goes back");

/// Returns a cluster in which two share groups have completed 5 records of each of two partitions.
fn cluster() -> World {
    let mut world = start(
        "brokers=1,controllers=1,offsets.topic.num.partitions=1,share.coordinator.state.topic.num.partitions=50,\
         topic orders partitions=2 rf=1,producer P1,\
         group workers share.auto.offset.reset=earliest,group audit share.auto.offset.reset=earliest,\
         consumer A type=share subscribe=orders group.id=workers,consumer B type=share subscribe=orders group.id=audit",
    );
    world.run_for(5000);
    produce(&mut world, 5);
    world
}

fn key(world: &World, partition: i32) -> PartitionKey {
    world.checks.as_ref().unwrap().committed.key_of(&TopicPartition::new("orders", partition)).unwrap()
}

/// Returns the violation that results if the stored start offset changes although no administrator asked for that.
fn overwrite(world: &World, group: &str, partition: i32, start_offset: i64) -> Option<String> {
    let partitions = vec![PartitionData { partition, state_epoch: 100, start_offset }];
    let topics = vec![InitializeStateData { topic_id: key(world, partition).topic_id, partitions }];
    let request = frame(0, &InitializeShareGroupStateRequest { group_id: group.into(), topics });
    violation(world, |world| _ = world.request(NodeId(1), request, 1000))
}

/// Checks that only the first 5 records of `orders-0` are exempt, and only in the group `workers`.
fn assert_scope(mut world: World) {
    assert_eq!(overwrite(&world, "workers", 0, 1), None);
    assert_eq!(overwrite(&world, "workers", 1, 1).as_deref(), GOES_BACK);
    assert_eq!(overwrite(&world, "audit", 0, 1).as_deref(), GOES_BACK);
    assert_eq!(overwrite(&world, "workers", 0, 6).as_deref(), Some("only a finished delivery is stored as complete"));
    produce(&mut world, 1);
    assert_eq!(overwrite(&world, "workers", 0, 1).as_deref(), GOES_BACK);
}

#[test]
fn a_successful_reset_exempts_the_records_that_its_partition_had() {
    let mut world = cluster();
    // The coordinator rejects this, because the group has a member.
    act(&mut world, &["kafka-share-groups --group workers --delete-offsets --topic orders"], 2000);
    assert_eq!(overwrite(&world, "workers", 0, 1).as_deref(), GOES_BACK);

    act(&mut world, &["stop 1101"], 3000);
    act(
        &mut world,
        &["kafka-share-groups --group workers --reset-offsets --to-earliest --topic orders:0 --execute"],
        2000,
    );
    act(&mut world, &["start 1101"], 10_000);
    assert!(world.exempted.contains("reset share offsets"));
    assert_scope(world);
}

#[test]
fn a_loss_of_stored_state_exempts_the_records_that_its_share_partitions_had() {
    let mut world = cluster();
    let key = key(&world, 0);
    let losses = &mut world.checks.as_mut().unwrap().losses;
    // Leader epoch 0 marks the current leader as the elected one, so that its writes do not extend the scope.
    losses.cut(&losses.share_state_partition("workers", key), PartitionKey { partition: 99, ..key }, 0, 0, 0);
    assert_scope(world);
}

#[test]
fn a_loss_of_the_group_exempts_only_a_repeated_initialization() {
    let mut world = cluster();
    assert_eq!(overwrite(&world, "workers", 0, -1).as_deref(), GOES_BACK);
    let key = key(&world, 0);
    let losses = &mut world.checks.as_mut().unwrap().losses;
    losses.cut(&losses.offsets_partition("workers"), PartitionKey { partition: 99, ..key }, 0, 0, 0);
    assert_eq!(overwrite(&world, "workers", 0, -1), None);
    assert_eq!(overwrite(&world, "workers", 0, 1).as_deref(), GOES_BACK);
}

#[test]
fn an_overdue_lock_exempts_only_the_unlocked_records_from_it_on_and_only_until_it_has_expired() {
    let range = |offset, until_ms: Option<u64>| ShareRangeView {
        locked_since: None,
        first: offset,
        last: offset,
        state: if until_ms.is_some() { DeliveryState::Acquired } else { DeliveryState::Available },
        delivery_count: 1,
        lock: until_ms.map(|ms| ("other".into(), Time::from_ms(ms))),
    };
    let ranges = vec![range(0, None), range(1, Some(1000)), range(2, None), range(3, Some(5000))];
    let mut state = SharePartitionView { ranges, ..SharePartitionView::default() };
    let exempt = |state: &SharePartitionView, ms| -> Vec<i64> {
        (0..4).filter(|offset| follows_overdue_lock(state, *offset, Time::from_ms(ms))).collect()
    };
    assert!(exempt(&state, 999).is_empty());
    assert_eq!(exempt(&state, 1000), [1, 2]);
    state.ranges[1] = range(1, None);
    assert!(exempt(&state, 1000).is_empty());
}
