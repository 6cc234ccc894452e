//! The actions behind the Sandbox's controls: healing one link, and restarting a producer with another `acks`. The
//! modules test the facts from which the page draws.

mod coordinators;
mod deadlines;
mod events;

use lab_common::id::NodeId;
use lab_runtime::view::{Action, ProcessState, ProducerView};
use lab_sim::sim::{Scenario, World};

const P1: NodeId = NodeId(1001);

fn opened(scenario: &str) -> World {
    let mut world = World::new(Scenario::parse(scenario).unwrap(), 1);
    world.run_for(16_000);
    world
}

/// Opens a cluster of three brokers with the topic `orders`, the producer P1 and the scenario's other `lines`.
fn opened_with(lines: &str) -> World {
    opened(&format!(
        "controllers=3, brokers=3, offsets.topic.num.partitions=1, transaction.state.log.num.partitions=1
        share.coordinator.state.topic.num.partitions=1, topic orders partitions=1 rf=3, producer P1
        {lines}"
    ))
}

fn produce(world: &mut World, value: &str) {
    let (topic, key) = ("orders".into(), Some("ana".into()));
    world.act(&Action::Produce { producer: Some(P1), topic, partition: None, key, value: value.into() }).unwrap();
}

/// Cuts the links between `a` and every other node and client.
fn isolate(world: &mut World, a: NodeId) {
    let view = world.view();
    let all = view.nodes.iter().map(|node| node.id).chain(view.clients.iter().map(|client| client.who().id));
    for b in all.filter(|b| *b != a) {
        world.act(&Action::Cut { a, b, one_way: false }).unwrap();
    }
}

fn set_acks(world: &mut World, acks: &str) {
    world.act(&Action::Configure { node: P1, key: "acks".into(), value: acks.into() }).unwrap();
    world.act(&Action::RestartProducer { producer: P1 }).unwrap();
}

fn producer(world: &World) -> ProducerView {
    world.view().producers().next().unwrap().clone()
}

#[test]
fn healing_one_link_leaves_the_others_cut() {
    let mut world = opened("shop");
    for b in [2, 3] {
        world.act(&Action::Cut { a: NodeId(1), b: NodeId(b), one_way: false }).unwrap();
    }

    world.act(&Action::HealLink { a: NodeId(2), b: NodeId(1) }).unwrap();

    let cut: Vec<_> = world.view().links.iter().map(|link| (link.a.0, link.b.0)).collect();
    assert_eq!(cut, [(1, 3)]);
}

#[test]
fn a_restarted_producer_continues_its_traffic_and_its_load() {
    for scenario in ["shop", "three-brokers"] {
        let mut world = opened(scenario);
        for acks in ["0", "1", "all"] {
            set_acks(&mut world, acks);
            world.run_for(4000);

            let producer = producer(&world);
            assert_eq!((producer.acks.as_str(), producer.process), (acks, ProcessState::Alive));
            assert!(producer.acked > 0, "{scenario} with acks={acks}");
        }
    }
}

#[test]
fn a_restart_reports_the_records_that_it_cannot_deliver() {
    let mut world = opened("shop");
    for node in [1, 2, 3] {
        world.act(&Action::Kill { node: NodeId(node) }).unwrap();
    }
    world.run_for(5000);

    set_acks(&mut world, "1");
    assert!(producer(&world).failed > 0);

    world.run_for(3100);
    assert_eq!(producer(&world).acks, "1");
    assert!(producer(&world).waiting > 0, "the records sent during the restart reach the new producer");
}
