//! The picture of a real cluster, whose nodes report less often than their logs change.

use lab_common::id::{NodeId, TopicPartition};
use lab_picture::motion::{Delay, LiveScheduler, Source};
use lab_runtime::view::{Action, ClusterView, ProcessState};
use lab_sim::sim::{Scenario, World};

#[test]
fn a_killed_leader_keeps_the_records_that_it_never_reported() {
    let scenario = "topic orders partitions=1 rf=3,producer P1,traffic orders every=50,opens=15000";
    let mut world = World::new(Scenario::parse(scenario).unwrap(), 1);
    world.run_for(15_000);
    let orders = TopicPartition::new("orders", 0);
    let leader =
        NodeId(world.view().headline().iter().find(|it| it.partition.name == orders).unwrap().partition.leader);

    let mut scheduler = LiveScheduler::new(Source::Real);
    let mut delay = Delay::default();
    let mut seen = world.events().len();
    let mut last_report = None;
    let mut ends = Vec::new();
    for round in 0..50 {
        let mut report = world.view();
        let node = report.nodes.iter_mut().find(|node| node.id == leader).unwrap();
        // The supervisor keeps the last report of a process that has died.
        if node.process == ProcessState::Down {
            node.broker.clone_from(&last_report);
        }
        last_report.clone_from(&node.broker);
        delay.add_report(ClusterView { in_flight: Vec::new(), ..report });

        world.run_for(240);
        if round == 10 {
            world.act(&Action::Kill { node: leader }).unwrap();
        }
        delay.add_events(world.events_since(seen).cloned().collect());
        seen = world.events().len();

        let screen = delay.advance(&mut scheduler, world.now());
        let view = delay.view(scheduler.clock().time(screen)).unwrap();
        ends.push(view.replica(leader, &orders).unwrap().log_end_offset);
    }

    assert!(ends.is_sorted(), "{ends:?}");
    assert!(ends[49] > last_report.unwrap().replica(&orders).unwrap().log_end_offset);
}

#[test]
fn a_page_that_has_skipped_frames_shows_no_old_report() {
    let mut world = World::new(Scenario::parse("topic orders partitions=1 rf=3").unwrap(), 1);
    let mut scheduler = LiveScheduler::new(Source::Real);
    let mut delay = Delay::default();
    world.run_for(15_000);
    delay.add_report(world.view());
    delay.advance(&mut scheduler, world.now());

    world.act(&Action::Kill { node: NodeId(1) }).unwrap();
    world.run_for(4000);
    delay.add_report(world.view());
    let screen = delay.advance(&mut scheduler, world.now());

    let view = delay.view(scheduler.clock().time(screen)).unwrap();
    assert_eq!(view.node(NodeId(1)).unwrap().process, ProcessState::Down);
    assert!(view.at.ms_since(view.node(NodeId(2)).unwrap().as_of) < 1000);
}
