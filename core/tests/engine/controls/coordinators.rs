//! A former coordinator's state is never reported as the cluster's.

use lab_common::id::NodeId;
use lab_runtime::view::Action;
use lab_sim::sim::{Scenario, World};

use super::{isolate, opened, opened_with};

/// Returns the sum of the group's committed offsets, or `None` while it has no coordinator.
fn committed(world: &World) -> Option<i64> {
    Some(world.view().groups().first()?.committed.iter().map(|(_, offset)| offset).sum())
}

/// Runs for `ms`, and asserts after every step that `progress` has not fallen below `highest`.
fn assert_never_falls(world: &mut World, ms: u64, mut highest: i64, progress: fn(&World) -> Option<i64>) {
    let end = world.now().plus_ms(ms);
    while world.now() < end && world.step() {
        let current = progress(world).unwrap_or(highest);
        assert!(current >= highest, "{highest} fell to {current} at {:?}", world.now());
        highest = current;
    }
}

fn shop_with_isolated_coordinator() -> (World, i64) {
    // Broker 1 comes first in the view, so it would win a tie with its successor.
    let open = |seed| {
        let mut world = World::new(Scenario::parse("shop").unwrap(), seed);
        world.run_for(16_000);
        world
    };
    let mut world = (1..20).map(open).find(|world| world.view().groups()[0].coordinator == NodeId(1)).unwrap();
    let before = committed(&world).unwrap();

    isolate(&mut world, NodeId(1));
    world.run_for(30_000);
    // The consumers find the new coordinator only after a request has timed out.
    while committed(&world).unwrap() == before {
        assert!(world.now().as_ms() < 120_000);
        world.run_for(1000);
    }

    let highest = committed(&world).unwrap();
    (world, highest)
}

#[test]
fn committed_offsets_do_not_fall_when_a_former_coordinator_returns() {
    let (mut world, highest) = shop_with_isolated_coordinator();

    world.act(&Action::Heal).unwrap();

    assert_never_falls(&mut world, 10_000, highest, committed);
    assert!(committed(&world) > Some(highest));
}

#[test]
fn committed_offsets_do_not_fall_while_the_new_coordinator_restarts() {
    let (mut world, highest) = shop_with_isolated_coordinator();
    let node = world.view().groups()[0].coordinator;

    world.act(&Action::Kill { node }).unwrap();
    assert_eq!(committed(&world), None);
    world.act(&Action::Start { node }).unwrap();

    assert_never_falls(&mut world, 15_000, highest, committed);
    assert!(committed(&world).is_some());
}

#[test]
fn a_former_transaction_coordinator_is_ignored() {
    let mut world = opened_with("transactional.id=shop, transaction=1000, traffic orders every=500");
    let coordinator = |world: &World| world.view().transactions().next().map(|(node, _)| node);
    let former = coordinator(&world).unwrap();

    isolate(&mut world, former);
    world.run_for(15_000);
    let node = coordinator(&world).unwrap();
    assert_ne!(node, former);

    world.act(&Action::Kill { node }).unwrap();
    assert_eq!(coordinator(&world), None);
}

#[test]
fn a_paused_former_controller_is_ignored() {
    let mut world = opened("shop");
    let active = |world: &World| world.view().active_controller().unwrap().id;
    let former = active(&world);

    world.act(&Action::Pause { node: former }).unwrap();
    world.run_for(10_000);
    world.act(&Action::Kill { node: active(&world) }).unwrap();

    assert_ne!(active(&world), former);
}
