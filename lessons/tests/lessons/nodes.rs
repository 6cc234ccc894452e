//! The row of nodes: its votes, majorities, positions and wires follow the engine.

use lab_common::id::NodeId;
use lab_lessons::{
    course::lesson,
    step::{self, picture::Body},
};
use lab_picture::{
    activity::Channel,
    nodes::{Contents, Nodes, Selection, WireState},
    rows::Tone,
};
use lab_sim::sim::{Scenario, World};

/// Returns the nodes of a step at its premise and at its ending.
fn drawn(name: &str, step: &str) -> [Nodes; 2] {
    let lesson = lesson(name).expect("a lesson");
    let index = lesson.steps.iter().position(|it| it.name == step).expect("a step");
    let mut runs = Vec::new();
    step::runs_up_to(&lesson, index, &mut runs).expect("the steps run");

    let run = runs.last().expect("a run");
    [(&run.premise, false), (&run.ending, true)].map(|(moment, has_started)| {
        match run.plan.draw(&lesson, &moment.progress, has_started).rows.remove(0).body {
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

/// Returns each wire as its two ends, its channel and its state.
fn connections(nodes: &Nodes) -> Vec<String> {
    let name = |index: usize| &nodes.nodes[index].card.name;
    nodes.wires.iter().map(|it| format!("{}-{} {:?} {:?}", name(it.from), name(it.to), it.channel, it.state)).collect()
}

/// Returns the leaders that the last producer knows, and the results of its records.
fn knowledge(nodes: &Nodes) -> (Vec<i32>, Vec<Tone>) {
    let Some(Contents::Discovery(known)) = nodes.nodes.last().map(|it| &it.contents) else { panic!("no producer") };
    assert_eq!(known.servers, [(NodeId(1), "broker-1:9092".to_owned())]);
    (
        known.leaders.iter().filter_map(|(_, leader)| Some(leader.as_ref()?.0)).collect(),
        known.records.iter().map(|(_, result)| *result).collect(),
    )
}

#[test]
fn a_producer_learns_every_leader_and_has_a_wire_to_one_only_after_sending() {
    let [new, informed] = drawn("bootstrap-servers", "metadata");
    assert_eq!(knowledge(&new), (vec![], vec![]));
    assert_eq!(knowledge(&informed), (vec![1, 2, 3], vec![Tone::Plain]));

    let [asking, stored] = drawn("bootstrap-servers", "direct");
    assert_eq!(connections(&asking), ["P1-1 Other Working"]);
    assert_eq!(connections(&stored), ["P1-1 Other Working", "P1-3 Write Working"]);
    assert_eq!(knowledge(&stored).1, [Tone::Good]);
}

#[test]
fn only_a_new_producer_needs_its_bootstrap_server() {
    let [asking, after] = drawn("bootstrap-servers", "refused");
    assert_eq!(connections(&asking), ["P1-1 Other Silent", "P1-3 Write Working", "P2-1 Other Silent"]);
    assert_eq!(connections(&after), ["P1-1 Other Silent", "P1-3 Write Working", "P2-1 Other Unreachable"]);
    assert_eq!(knowledge(&after), (vec![], vec![Tone::Bad]));
    assert_eq!(after.nodes[0].card.participant.state, "Down");
}

#[test]
fn an_unknown_item_is_named() {
    let view = World::new(Scenario::parse("sandbox").expect("a scenario"), 1).view();
    for (list, expected) in [
        ("controllers,voters", "\"voters\" is not a topic"),
        ("A@x", "A@x names a rack"),
        ("controllers,bootstrap.servers", "bootstrap.servers needs"),
    ] {
        assert!(Selection::parse(list, &view).unwrap_err().starts_with(expected), "{list}");
    }
}
