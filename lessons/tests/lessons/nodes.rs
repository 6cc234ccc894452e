//! The row of nodes: its votes, majorities, positions and wires follow the engine.

use lab_lessons::{
    directed::{self, picture::Body},
    lesson,
};
use lab_picture::{
    activity::Channel,
    nodes::{Contents, Nodes, Selection, WireState},
};
use lab_sim::sim::{Scenario, World};

/// Returns the nodes of a step at its premise and at its ending.
fn drawn(name: &str, step: &str) -> [Nodes; 2] {
    let lesson = lesson(name).expect("a lesson");
    let index = lesson.steps.iter().position(|it| it.name == step).expect("a step");
    let mut takes = Vec::new();
    directed::takes_up_to(&lesson, index, &mut takes).expect("the steps run");

    let take = takes.last().expect("a take");
    [(&take.premise, false), (&take.ending, true)].map(|(moment, has_started)| {
        match take.plan.draw(&lesson, &moment.progress, has_started).rows.remove(0).body {
            Body::Nodes(nodes) => nodes,
            other => panic!("the first row is {other:?}"),
        }
    })
}

fn wires(nodes: &Nodes, channel: Channel) -> Vec<WireState> {
    nodes.wires.iter().filter(|wire| wire.channel == channel).map(|wire| wire.state).collect()
}

#[test]
fn a_winner_has_a_majority_and_writes_need_none() {
    let [before, after] = drawn("kill-the-controller", "vote");
    assert_eq!(
        before.nodes.iter().filter(|it| matches!(it.contents, Contents::Controller { timer: Some(_), .. })).count(),
        2
    );
    assert!(after.nodes.iter().any(|node| node.to_string().ends_with("2 of 3 votes, 2 needed")), "{after:?}");

    let [_, alone] = drawn("kill-the-controller", "majority");
    assert_eq!(alone.majority.expect("a count").to_string(), "1 of 3 voters available, 2 needed");
    assert_eq!(wires(&alone, Channel::FromController), []);
    assert_eq!(wires(&alone, Channel::Write), [WireState::Working]);
}

#[test]
fn only_the_slow_broker_is_behind_in_the_metadata_log() {
    let [_, after] = drawn("metadata-is-a-log", "slow");
    let Contents::Controller { positions, .. } = &after.nodes[0].contents else { panic!("no controller") };
    let links = wires(&after, Channel::FromController);
    assert!(positions.len() == 3 && links.contains(&WireState::Slow));
    for ((broker, _), link) in positions.iter().zip(links) {
        assert_eq!(broker.state.ends_with("behind"), link == WireState::Slow, "{broker}");
    }
}

#[test]
fn a_fetch_wire_follows_the_consumer_and_does_not_answer_the_prediction() {
    let reads = |step| drawn("follower-fetching", step).map(|nodes| wires(&nodes, Channel::Read));
    assert_eq!(reads("cross"), [vec![], vec![WireState::CrossRack]]);
    assert_eq!(reads("rack"), [[WireState::CrossRack], [WireState::Working]]);
}

#[test]
fn an_unknown_item_is_named() {
    let view = World::new(Scenario::parse("sandbox").expect("a scenario"), 1).view();
    for (list, expected) in [("controllers,voters", "\"voters\" is not a topic"), ("A@x", "A@x names a rack")] {
        assert!(Selection::parse(list, &view).unwrap_err().starts_with(expected), "{list}");
    }
}
