//! The wired picture: its flights keep to its wires, and it is derived from any scenario.

use std::{collections::BTreeMap, rc::Rc};

use lab_lessons::{
    course::lesson,
    step::{self, picture::Body},
};
use lab_picture::{
    activity::Content,
    frame::{Flight, Frame},
    system::{Contents, Source, System},
};
use lab_runtime::machine::Time;
use lab_sim::sim::{Scenario, World};

use super::{
    rules::{Verdict, require},
    steps::play,
    text,
};

/// Checks that `flight` has a wire, that each actor at its ends takes part in its frame, and that a data store has its record.
pub(crate) fn check_flight(system: &System, flight: &Flight) -> Verdict {
    let (index, is_reversed) = system.wire_of(flight).ok_or("it has no wire")?;
    let wire = &system.wires[index];
    let [from, to] = if is_reversed { [&wire.to, &wire.from] } else { [&wire.from, &wire.to] };

    let transfer = &flight.transfer;
    for (name, process) in [(from, transfer.sender), (to, transfer.receiver)] {
        let actor = system.actors.iter().find(|actor| actor.name == *name);
        let is_local = transfer.sender == transfer.receiver;
        require(is_local || actor == system.actor_of(process), "it has another process at its end")?;
    }

    let origin =
        system.data_stores.iter().find(|data_store| data_store.name == *from).map(|data_store| &data_store.contents);
    let is_there = match (origin, &transfer.content) {
        (Some(Contents::Records(records, _)), Content::Tile(tile)) => {
            records.iter().any(|it| it.tile.offset == tile.offset && it.tile.value == tile.value)
        }
        (Some(Contents::Rows(table)), Content::Tile(tile)) => table.rows.iter().any(|row| row.value == tile.value),
        _ => true,
    };
    require(is_there, "its data store does not have it")
}

fn frames_of(name: &str, step: &str) -> Vec<(Rc<System>, Frame)> {
    let lesson = lesson(name).expect("a lesson");
    let step = lesson.steps.iter().position(|it| it.name == step).expect("a step");
    let mut runs = Vec::new();
    step::runs_up_to(&lesson, step, &mut runs).expect("its steps run");

    let frames = play(&lesson, runs.last().expect("a run")).frames.into_iter();
    let frames = frames.map(|(picture, frame)| match &picture.rows[0].body {
        Body::System(system) => (system.clone(), frame),
        _ => panic!("{name} draws no system"),
    });
    frames.collect()
}

fn assert_says(system: &System, expected: &str) {
    let text = system.marks().join("\n");
    assert!(text.contains(expected), "{expected:?} is not in:\n{text}");
}

/// Returns the flights of a step in which one thing flies at a time.
fn legs(frames: &[(Rc<System>, Frame)]) -> Vec<String> {
    let mut flights = Vec::from_iter(frames.iter().map(|(_, frame)| frame.travelling().next()));
    flights.dedup();
    flights.into_iter().flatten().map(|flight| text::flight(flight).replace("system/", "")).collect()
}

#[test]
fn an_acquired_record_flies_to_its_worker_once() {
    let legs = legs(&frames_of("share-groups", "reject"));
    assert_eq!(legs.iter().filter(|leg| leg.starts_with("corrupt: jobs-0 -> ")).count(), 1, "{legs:?}");
}

#[test]
fn the_relay_carries_a_row_out_of_the_transaction() {
    let frames = frames_of("outbox", "relay");
    assert_eq!(legs(&frames), ["12.50: outbox -> T2", "12.50: T2 -> events-0", "12.50: events-0 -> T3"]);

    let atomic = frames[0].0.data_stores.iter().filter(|data_store| data_store.is_atomic);
    assert_eq!(Vec::from_iter(atomic.map(|data_store| &data_store.name)), ["orders", "outbox"]);
}

#[test]
fn clients_with_one_label_are_one_service_that_owns_its_table() {
    let (system, _) = frames_of("saga", "compensate").pop().expect("a frame");
    assert_eq!(
        Vec::from_iter(system.actors.iter().map(|it| &it.participant.name)),
        ["Order service", "Payment", "Inventory"]
    );
    assert_says(&system, "Payment. key bob, value rejected: → refunded. charges has ana paid tea, bob refunded");
}

#[test]
fn jobs_wait_behind_the_slow_one() {
    let (system, _) = frames_of("queue-or-log", "slow").pop().expect("a frame");
    assert_says(&system, "value video active, key bob, value mail waits, key dev, value mail waits");
}

#[test]
fn a_lost_instance_has_no_state_and_its_successor_counts_on() {
    let (system, _) = frames_of("streams-state", "restore").pop().expect("a frame");
    assert_says(&system, "Instance A (Crashed). State store is empty");
    assert_says(&system, "4 + 1 = 5");
}

#[test]
fn a_scenario_alone_gives_the_parts_in_the_order_of_the_flow() {
    let scenario = r#"controllers=1,brokers=1,offsets.topic.num.partitions=1
        topic changes partitions=1 rf=1
        topic bad partitions=1 rf=1
        topic positions partitions=1 rf=1
        table users
        table index
        application T1 subscribe=changes steps="upsert index" dead-letter=bad exactly-once=off
        application T2 group.id=source source=table:users steps="to changes" changelog=positions"#;
    let mut world = World::new(Scenario::parse(scenario).expect("a scenario"), 1);
    world.run_until(Time::ZERO.plus_ms(12_000));
    let view = &world.view();
    let system = System::of(&Source { view, events: &[], labels: &BTreeMap::new(), chosen: &[], planned_writes: &[] });

    let names = Vec::from_iter(system.participants().into_iter().map(|(name, _)| name));
    assert_eq!(names, ["T2", "T1", "index", "users", "changes-0", "positions-0", "bad-0"]);
    let wires = Vec::from_iter(system.wires.iter().map(|wire| format!("{} {}", wire.from, wire.to)));
    assert_eq!(wires, ["users T2", "T2 changes-0", "T2 positions-0", "changes-0 T1", "T1 bad-0"]);
}
