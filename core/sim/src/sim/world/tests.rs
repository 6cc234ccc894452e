//! Tests of network and process faults, using toy state machines that ping each other.

use lab_common::id::NodeKind;
use lab_runtime::{command::AdminCommand, view::ProcessState};

use super::*;
use crate::{
    goal::{Evidence, Expr, Scope},
    program::{Process, test_machine::Toy},
};

/// Creates a simulation with two nodes that run the `Toy` test state machine, and so ping each other. When both are due
/// at the same time, node 1 runs first, because it was scheduled first.
fn toys(seed: u64) -> World {
    let scenario = Scenario::cluster("toys", 0, 2);
    World::with_nodes(scenario, seed, vec![(NodeId(1), Role::Toy), (NodeId(2), Role::Toy)])
}

fn toy(world: &World, id: i32) -> &Toy {
    match &world.nodes[world.index(NodeId(id)).unwrap()].process {
        Some(Process::Toy(toy)) => toy,
        _ => panic!("node {id} runs no toy"),
    }
}

fn do_all(world: &mut World, actions: &[(u64, Action)]) {
    for (ms, action) in actions {
        world.run_until(Time::from_ms(*ms));
        world.act(action).unwrap();
    }
}

#[test]
fn the_same_seed_gives_the_same_hash_and_another_does_not() {
    let run = |seed, tracing| {
        let mut world = toys(seed);
        world.set_tracing(tracing);
        world.run_for(30_000);
        world.hash()
    };
    assert_eq!(run(1, true), run(1, true));
    assert_eq!(run(1, true), run(1, false), "tracing changes nothing");
    assert_ne!(run(1, true), run(2, true));
}

#[test]
fn a_fork_goes_its_own_way_and_leaves_the_first_alone() {
    let mut world = toys(1);
    world.run_for(5000);
    let mut fork = world.clone();
    fork.act(&Action::Kill { node: NodeId(2) }).unwrap();
    fork.run_for(5000);
    world.run_for(5000);
    let mut straight = toys(1);
    straight.run_for(10_000);
    assert_eq!(world.hash(), straight.hash());
    assert_ne!(fork.hash(), straight.hash());
}

#[test]
fn pings_are_answered_after_two_latencies() {
    let mut world = toys(1);
    world.run_for(2500);
    assert_eq!(toy(&world, 1).responses, [1]);
    let sent: Vec<_> = world.events().iter().filter(|e| matches!(e.kind, EventKind::Sent(_))).collect();
    assert_eq!(sent[0].at, Time::from_ms(2000));
    let took = sent[2].at.0 - sent[0].at.0;
    assert!((4000..4500).contains(&took), "{took} us, one latency of 4 ms and a jitter below 0.5 ms");
    assert_eq!(sent[2].cause, (sent[2].node == NodeId(2)).then_some(sent[0].id).or(Some(sent[1].id)));
}

#[test]
fn a_cut_holds_frames_back_in_order_and_heals() {
    let mut world = toys(1);
    let (a, b) = (NodeId(1), NodeId(2));
    do_all(&mut world, &[(2500, Action::Cut { a, b, one_way: true })]);
    world.run_until(Time::from_ms(6500));
    assert_eq!(toy(&world, 1).responses, [1], "requests of 1 are held");
    assert_eq!(toy(&world, 2).responses, [1], "so are its answers");
    world.act(&Action::Heal).unwrap();
    world.run_for(100);
    assert_eq!(toy(&world, 1).responses, [1, 2, 3, 4, 5]);
    assert_eq!(toy(&world, 2).responses, [1, 2, 3, 4, 5]);
    assert_eq!((toy(&world, 1).closed, toy(&world, 2).closed), (0, 0));
    assert_eq!(world.violations(), &[] as &[String]);
}

#[test]
fn a_long_cut_breaks_connections_and_connects_time_out_until_it_heals() {
    let mut world = toys(1);
    let (a, b) = (NodeId(1), NodeId(2));
    do_all(&mut world, &[(2500, Action::Cut { a, b, one_way: false })]);
    world.run_for(120_000);
    assert!(toy(&world, 1).closed >= 2, "its connection broke, and connecting again failed");
    do_all(&mut world, &[(122_500, Action::Heal)]);
    let before = toy(&world, 1).responses.len();
    world.run_for(20_000);
    assert!(toy(&world, 1).responses.len() > before + 5);
}

#[test]
fn a_killed_node_resets_its_connections_and_refuses_new_ones() {
    let mut world = toys(1);
    do_all(&mut world, &[(2500, Action::Kill { node: NodeId(2) })]);
    world.run_for(10);
    assert_eq!(toy(&world, 1).closed, 2, "the one it opened and the one it accepted");
    world.run_for(5000);
    assert!(toy(&world, 1).closed > 4, "refused about once a second");
    assert!(world.act(&Action::Kill { node: NodeId(2) }).unwrap_err().contains("already down"));
    world.act(&Action::Start { node: NodeId(2) }).unwrap();
    world.run_for(5000);
    assert!(toy(&world, 1).responses.len() > 2);
    assert!(
        world.net.conns.len() <= 2,
        "dead connections are forgotten: {:?}",
        world.net.conns.keys().collect::<Vec<_>>()
    );
}

#[test]
fn a_paused_node_is_silent_and_then_hears_everything() {
    let mut world = toys(1);
    do_all(&mut world, &[(2500, Action::Pause { node: NodeId(2) })]);
    world.run_until(Time::from_ms(5500));
    assert_eq!(toy(&world, 1).responses, [1]);
    assert_eq!(toy(&world, 2).sent, 1);
    world.act(&Action::Resume { node: NodeId(2) }).unwrap();
    world.run_for(100);
    assert_eq!(toy(&world, 1).responses, [1, 2, 3, 4]);
    assert_eq!(toy(&world, 2).sent, 4, "its timers are late, not lost");
}

#[test]
fn a_stop_waits_for_the_machine_and_a_reset_breaks_both_ends() {
    let mut world = toys(1);
    do_all(&mut world, &[(2500, Action::Reset { a: NodeId(1), b: NodeId(2) })]);
    assert_eq!((toy(&world, 1).closed, toy(&world, 2).closed), (2, 2));
    world.act(&Action::Stop { node: NodeId(1) }).unwrap();
    assert_eq!(world.view().nodes[0].process, ProcessState::Down);
    let kinds: Vec<_> = world.events().iter().map(|e| &e.kind).filter(|k| !matches!(k, EventKind::Sent(_))).collect();
    assert!(matches!(kinds[..], [EventKind::LinkReset { .. }, EventKind::StopAsked, EventKind::Stopped]), "{kinds:?}");
}

#[test]
fn a_slow_link_delays_frames() {
    let mut world = toys(1);
    do_all(&mut world, &[(2500, Action::Slow { a: NodeId(1), b: NodeId(2), ms: 700 })]);
    world.run_until(Time::from_ms(4300));
    assert_eq!(toy(&world, 1).responses, [1]);
    world.run_until(Time::from_ms(4500));
    assert_eq!(toy(&world, 1).responses, [1, 2]);
    assert_eq!(world.view().in_flight.len(), 2, "each toy's third ping or its answer");
}

#[test]
fn a_setting_that_no_topic_has_is_rejected_at_once() {
    let mut world = World::new(Scenario::parse("one-broker").unwrap(), 1);
    let mut set = |key: &str, value: &str| {
        let (topic, key, value) = ("orders".into(), key.into(), value.into());
        world.act(&Action::Admin { command: AdminCommand::Config { topic, key, value } })
    };
    assert!(set("retention.m", "5").unwrap_err().contains("no setting"));
    assert!(set("retention.ms", "long").is_err());
    assert_eq!(world.actions(), []);
}

/// Checks that brokers are treated as brokers even if their IDs look like a controller's (150) or a producer's (1001).
/// Kafka allows any `node.id`, so a node's role must not be inferred from its ID.
#[test]
fn a_broker_is_a_broker_whatever_its_number() {
    let brokers = vec![NodeId(150), NodeId(1001)];
    let mut world = World::new(Scenario { brokers, ..Scenario::cluster("", 1, 2) }, 1);
    world.run_for(8000);
    let mut evidence = Evidence::begin(&world.view());
    let killed = world.events().len();
    world.act(&Action::Kill { node: NodeId(1001) }).unwrap();
    world.run_for(12_000);
    let view = world.view();
    evidence.observe(&view, world.events_since(killed));
    assert_eq!(view.nodes.iter().map(|node| node.kind).collect::<Vec<_>>(), {
        use NodeKind::{Broker, Controller};
        [Controller, Broker, Broker]
    });
    let reported: Vec<String> = world.events_since(killed).map(|event| event.text(&view)).collect();
    assert!(reported[0].starts_with("Broker 1001 was killed"), "{}", reported[0]);
    assert!(
        reported.iter().any(|text| text.starts_with("Broker 150 sends a request to controller 101")),
        "{reported:?}"
    );
    for goal in ["ever(BrokerStop{node: 1001})", "ever(Fenced{broker: 1001})", "never(Fetch{by: 150})"] {
        let goal = Expr::parse(goal, &[]).unwrap();
        assert!(goal.eval(&Scope::new(&evidence)).unwrap().is_true(), "{goal:?}");
    }
}

#[test]
fn long_logs_take_their_room_from_old_events() {
    use lab_storage::disk::Disk;

    let kept_with = |bytes: usize| {
        let mut world = World::new(Scenario::cluster("empty", 1, 1), 1);
        world.nodes[0].disk.replace("long", &vec![0; bytes], false).unwrap();
        world.trim_history();
        (0..90_000).for_each(|_| _ = world.record_event(0, None, || EventKind::Started));
        world.events.iter().count() / 10_000
    };
    assert_eq!([0, 3 << 20, 30 << 20].map(kept_with), [7, 4, 2]);
}

#[test]
fn equal_batches_that_a_producer_sends_on_purpose_are_not_duplicates() {
    let text = "topic a, producer P1, traffic a, accident \"producer 1001 send a value=x count=2 size=10000\" at=6000";
    let mut world = World::new(Scenario::parse(text).unwrap(), 1);
    world.run_for(8000);
    assert!(world.view().producers().all(|producer| producer.waiting <= 1 && producer.acked >= 5));
    assert_eq!(world.violations(), [] as [String; 0]);
}

#[test]
fn mirror_maker_copies_every_listed_topic_and_exits_on_an_oversized_record() {
    let text = "topic a max.message.bytes=3000000, topic b, producer P1 max.request.size=3000000, traffic a, mirror a, \
                mirror b, accident \"producer 1001 send a size=2000000\" at=9500";
    let mut world = World::new(Scenario::parse(text).unwrap(), 1);
    world.run_for(12_000);
    let mirror = world.view().mirror.unwrap();
    assert_eq!((mirror.process, mirror.partitions.len()), (ProcessState::Down, 2));
    assert!(!mirror.partitions[0].copies.is_empty());
    assert!(crate::sim::fuzz::run(1, text).is_err_and(|why| why.contains("mirrored")));
}
