//! The lag status of a simulated group, as the page judges it.

use lab_runtime::metrics::{LagHistory, LagStatus};
use lab_sim::sim::{Scenario, World, read_action};

/// Returns the successive statuses of the group `billing`, when `actions` happen at 40 s.
fn statuses(scenario: &str, actions: &[&str]) -> Vec<Option<LagStatus>> {
    let (mut world, mut history) = (World::new(Scenario::parse(scenario).unwrap(), 1), LagHistory::default());
    world.run_for(15_000);
    let mut statuses = Vec::new();
    while world.now().as_ms() < 80_000 {
        if world.now().as_ms() == 40_000 {
            actions.iter().for_each(|action| world.act(&read_action(action).unwrap()).unwrap());
        }
        history.observe(&world.view());
        statuses.push(history.status("billing", world.now()));
        world.run_for(500);
    }
    statuses.dedup();
    statuses
}

#[test]
fn a_group_is_judged_by_what_its_consumers_do() {
    use LagStatus::*;
    assert_eq!(statuses("groups", &[]), [None, Some(Ok)]);
    assert_eq!(statuses("groups,traffic orders every=13 keys=99", &[]), [None, Some(Ok)], "the lag is never zero");
    assert_eq!(statuses("groups", &["consumer 1101 processing 100000"]).last(), Some(&Some(Stalled)));
    assert_eq!(statuses("groups", &["stop 1101", "stop 1102"]).last(), Some(&Some(Stopped)));
    // A slow consumer works through one partition's fetched records at a time, so another can stall meanwhile.
    let slow = statuses("busy-group,max.poll.records=5", &[]);
    assert!(slow.contains(&Some(Warning)) && !slow.contains(&Some(Ok)), "{slow:?}");
}
