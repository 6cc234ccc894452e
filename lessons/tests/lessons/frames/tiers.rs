//! A system in tiers: its flights join its parts, and its questions do not show their answers.

use std::rc::Rc;

use lab_lessons::{
    course::lesson,
    format::model::Lesson,
    step::{
        self, StepRun,
        picture::{Body, Picture, TileKind, Tone},
        places,
    },
};
use lab_picture::{
    activity::Content,
    frame::Flight,
    place::Spot,
    system::ROW,
    tiers::{COORDINATOR, REGISTRY, RecordSource, Tiers},
};
use lab_runtime::view::ClusterView;

use super::{
    rules::{Verdict, require},
    steps::play,
    text,
};

/// Checks that each end of `flight` is drawn and takes part in its frame, and that a log has the record that it gives.
pub(crate) fn check_flight(tiers: &Tiers, flight: &Flight, view: &ClusterView) -> Verdict {
    let transfer = &flight.transfer;
    for (place, process) in [(&flight.from, transfer.sender), (&flight.to, transfer.receiver)] {
        let Some(Spot::Item(name)) = place.spot_in(ROW) else { return Err("it leaves the system".into()) };
        let is_its = match tiers.actors().find(|actor| actor.name == *name) {
            Some(actor) => places::process(view, &actor.participant.part) == Some(process),
            None if name == REGISTRY => view.externals.iter().any(|it| it.id == process),
            None => (name == COORDINATOR || tiers.log(name).is_some()) && view.node(process).is_some(),
        };
        require(is_its, "it has another process at its end")?;

        if let (Some(log), Content::Tile(tile)) = (tiers.log(name), &transfer.content) {
            let is_stored = tiers.logs[log].tiles.iter().any(|it| it.offset == tile.offset && it.value == tile.value);
            require(is_stored == (*place == flight.from), "its log has it too early or too late")?;
        }
    }
    Ok(())
}

/// One step, as the learner sees it.
struct Step {
    lesson: Lesson,
    run: Rc<StepRun>,
}

impl Step {
    fn of(name: &str, step: &str) -> Self {
        let lesson = lesson(name).expect("a lesson");
        let step = lesson.steps.iter().position(|it| it.name == step).expect("a step");
        let mut runs = Vec::new();
        step::runs_up_to(&lesson, step, &mut runs).expect("its steps run");
        Self { lesson, run: runs.pop().expect("a run") }
    }

    fn opening(&self) -> Rc<Tiers> {
        tiers(&self.run.waiting_plan(&self.lesson).draw(&self.lesson, &self.run.premise.progress, false))
    }

    fn ending(&self) -> Rc<Tiers> {
        tiers(&self.run.plan.draw(&self.lesson, &self.run.ending.progress, true))
    }

    /// Returns the flights in their order. Those that travel together are sorted, and form one text.
    fn legs(&self) -> Vec<String> {
        let together = |flights: Vec<&Flight>| {
            let mut texts = Vec::from_iter(flights.into_iter().map(|it| text::flight(it).replace("system/", "")));
            texts.sort();
            texts.join(", ")
        };
        let frames = play(&self.lesson, &self.run).frames;
        let mut legs = Vec::from_iter(frames.iter().map(|(_, frame)| together(frame.travelling().collect())));
        legs.dedup();
        legs.retain(|leg| !leg.is_empty());
        legs
    }
}

fn tiers(picture: &Picture) -> Rc<Tiers> {
    let Body::Tiers(tiers) = &picture.rows[0].body else { panic!("no tiers in {picture}") };
    tiers.clone()
}

fn supplies(tiers: &Tiers) -> Vec<RecordSource> {
    tiers.readers.iter().map(|reader| reader.record_source).collect()
}

#[test]
fn a_caller_waits_for_each_response_and_is_stuck_at_a_crashed_service() {
    let legs = Step::of("what-is-kafka", "direct").legs();
    assert_eq!(legs[..5], ["soup: T1 -> T4", "OK: T4 -> T1", "soup: T1 -> T5", "OK: T5 -> T1", "soup: T1 -> T6"]);

    let ending = Step::of("what-is-kafka", "outage").ending();
    assert_eq!(ending.writer.participant.state, "3 orders stuck");
    assert_eq!(supplies(&ending), [0, 1, 2].map(|turn| RecordSource::Call { turn, is_failing: turn == 1 }));
    assert_eq!(Vec::from_iter(ending.readers.iter().map(|it| it.brief.as_str())), ["2 charged", "Crashed", "1 sent"]);
}

#[test]
fn an_order_is_acknowledged_and_then_read_by_all_consumers_together() {
    let step = Step::of("what-is-kafka", "kafka");
    assert_eq!(supplies(&step.opening()), [RecordSource::Position(0); 3]);

    let reads = "soup: events-0 -> T4, soup: events-0 -> T5, soup: events-0 -> T6";
    assert_eq!(step.legs()[..3], ["soup: T1 -> events-0", "Ack: events-0 -> T1", reads]);

    // The checkout's shelf is declared, so it could disagree with the run.
    let ending = Step::of("what-is-kafka", "decoupled").ending();
    let [placed, stored] = [&ending.writer.tray, &ending.logs[0].tiles]
        .map(|tiles| Vec::from_iter(tiles.iter().map(|tile| (tile.key.clone(), tile.value.clone()))));
    assert_eq!(placed, stored);
    assert!(!ending.has_keys);
}

#[test]
fn the_question_where_a_consumer_continues_hides_its_position() {
    assert_eq!(supplies(&Step::of("what-is-kafka", "decoupled").ending()), [5, 2, 5].map(RecordSource::Position));

    let step = Step::of("what-is-kafka", "stored");
    assert_eq!(
        supplies(&step.opening()),
        [RecordSource::None, RecordSource::Position(5), RecordSource::None, RecordSource::Position(5)]
    );
    assert_eq!(supplies(&step.ending()), [RecordSource::Position(5); 4]);
}

#[test]
fn a_key_has_no_partition_before_its_first_record() {
    let partitions = |tiers: Rc<Tiers>| Vec::from_iter(tiers.lanes.iter().map(|it| it.choice.map(|(_, at)| at)));
    let step = Step::of("keys", "with");
    assert_eq!(partitions(step.opening()), [None]);
    assert_eq!(step.ending().lanes[0].choice, Some((Some(1_401_504_040), 1)));

    let step = Step::of("keys", "others");
    assert_eq!(partitions(step.opening()), [Some(1), Some(0), Some(2), None]);
    assert_eq!(partitions(step.ending()), [1, 0, 2, 2].map(Some));
}

#[test]
fn a_record_carries_the_id_that_its_reader_looks_up() {
    let legs = [
        "amount:int: T1 -> registry",
        "ID 1: registry -> T1",
        "ID 1: T1 -> orders-0",
        "Ack: orders-0 -> T1",
        "ID 1: orders-0 -> T2",
        "ID 1?: T2 -> registry",
        "amount:int: registry -> T2",
    ];
    assert_eq!(Step::of("schema-registry", "bytes").legs(), legs);

    let billing = &Step::of("schema-registry", "break").ending().readers[0];
    assert_eq!(Vec::from_iter(billing.tray.iter().map(|tile| tile.kind)), [TileKind::Record, TileKind::Wrong]);
}

#[test]
fn one_boundary_holds_both_records_until_the_commit() {
    assert_eq!(Step::of("all-or-nothing", "half").opening().transaction, None);

    let step = Step::of("all-or-nothing", "whole");
    let [open, committed] = [step.opening(), step.ending()].map(|it| it.transaction.clone().expect("a transaction"));
    assert_eq!((open.tone, open.spans), (Tone::Plain, vec![(0, 0..=0), (1, 0..=0)]));
    assert_eq!((committed.tone, committed.spans), (Tone::Good, vec![(0, 0..=1), (1, 0..=1)]));
    assert_eq!(step.legs()[1], "Commit: coordinator -> orders-0, Commit: coordinator -> payments-0");
}
