//! The order of cause and effect in some steps.

use lab_common::id::NodeId;
use lab_lessons::{
    course::lesson,
    step::{
        self, Knob, StepRun,
        picture::{Body, Picture},
    },
};
use lab_picture::{activity::Content, frame::Frame};

use super::{
    steps::{TICK_MS, play},
    text,
};

fn frames_of(name: &str, step: usize) -> Vec<(Picture, Frame)> {
    let lesson = lesson(name).expect("a lesson");
    let mut runs = Vec::new();
    step::runs_up_to(&lesson, step, &mut runs).expect("its steps run");
    play(&lesson, runs.last().expect("a run")).frames
}

/// Returns what travels or slides while the clock is held, in order.
fn sequence(frames: &[(Picture, Frame)]) -> Vec<String> {
    let slides = |body: &Body| matches!(body, Body::Log(log) if log.pins.iter().any(|pin| pin.slide != 0.0));
    let moving = frames
        .iter()
        .map(|(picture, frame)| (frame.travelling().next(), picture.rows.iter().any(|row| slides(&row.body))));
    let mut moving: Vec<_> = moving.collect();
    moving.dedup();
    moving.into_iter().filter_map(|(flight, slides)| flight.map(text::label).or(slides.then(|| "Pin".into()))).collect()
}

#[test]
fn a_record_is_copied_confirmed_and_committed_before_it_is_read() {
    assert_eq!(sequence(&frames_of("followers-pull", 2)), ["milk", "milk", "Fetch from 5", "Pin", "milk"]);
}

#[test]
fn a_request_arrives_before_its_record_is_stored() {
    assert_eq!(sequence(&frames_of("lost-answer", 0)), ["Hop", "paid", "Hop", "Hop", "paid", "Hop"]);
}

/// Returns each flight of a step with the parts of the scene at its ends.
fn legs(name: &str, step: usize) -> Vec<String> {
    let frames = frames_of(name, step);
    let flights = frames.iter().flat_map(|(_, frame)| frame.travelling());
    let mut legs = Vec::from_iter(flights.map(|flight| text::flight(flight).replace("scene/", "")));
    legs.dedup();
    legs
}

#[test]
fn a_record_is_readable_on_the_network_only_without_tls() {
    assert_eq!(legs("tls-and-sasl", 0), ["Password: client -> authentication", "visa-4242: client -> topic"]);
    assert_eq!(legs("tls-and-sasl", 2)[1..], ["Encrypted: client -> tls", "visa-5100: tls -> topic"]);
}

#[test]
fn a_denied_request_ends_at_its_check() {
    assert_eq!(legs("acls", 0), ["Metadata: client:1001 -> check:topic", "Denied: check:topic -> client:1001"]);
}

#[test]
fn only_an_encrypted_response_passes_through_the_jvm() {
    let legs = legs("why-kafka-is-fast", 3);
    let ends = Vec::from_iter(legs.iter().filter_map(|leg| leg.split(' ').next_back()));
    assert_eq!(ends, ["socket:plain", "reader:1101", "buffer", "tls", "socket:tls", "reader:1102"]);
}

#[test]
fn a_failover_waits_for_the_session_to_expire() {
    let frames = frames_of("kill-the-leader", 0);
    let crowned =
        frames.iter().position(|(_, frame)| frame.flights.iter().any(|(it, _)| it.transfer.content == Content::Crown));
    let before = &frames[..crowned.expect("the crown moves")];
    let left: Vec<u64> = before.iter().filter_map(|(_, frame)| Some(frame.countdowns.first()?.timer.left_ms)).collect();
    assert!(left.len() as f64 * TICK_MS >= 4000.0 && left[0] > 7000 && left.iter().rev().is_sorted(), "{left:?}");
    assert_eq!(sequence(&frames)[..2], ["Crown", "Broker 1 leads"]);

    let mut hearts =
        before.iter().flat_map(|(_, frame)| &frame.flights).filter(|(it, _)| it.transfer.content == Content::Heartbeat);
    assert!(
        hearts.clone().count() > 0 && hearts.all(|(it, _)| it.transfer.sender != NodeId(3)),
        "only the living send heartbeats"
    );
}

#[test]
fn a_learner_can_act_between_any_two_events() {
    for (name, step) in [("followers-pull", 5), ("lost-answer", 3)] {
        let lesson = lesson(name).expect("a lesson");
        let knobs = &step::of(&lesson.steps[step]).and_then(|it| it.play.as_ref()).expect("a free step").knobs;
        let run = |moment: Option<i64>| {
            let value = |it: &Knob| {
                if it.is_moment() { moment.map_or(it.start.clone(), Into::into) } else { it.solution.clone() }
            };
            StepRun::of_try(&lesson, step, &Vec::from_iter(knobs.iter().map(value))).expect(name)
        };

        let watched = run(None);
        let events = watched.plan.facts(&watched.ending.progress).iter();
        let events = events.filter(|it| ["BatchSent", "Appended", "ProduceResponse"].contains(&it.name));
        let mut verdicts = Vec::new();
        for ms in events.map(|it| it.at.ms_since(watched.starts_at()) as i64 + 1).filter(|ms| *ms < 4500) {
            let run = run(Some(ms));
            assert_eq!(run.plan.problems, Vec::<String>::new(), "{name} at {ms} ms");
            verdicts.push(run.outcome.is_target_met);
        }
        assert!(verdicts.contains(&true) && verdicts.contains(&false), "{name}: {verdicts:?}");
    }
}

#[test]
fn dropping_the_connection_loses_the_message_that_is_on_its_wire() {
    let lesson = lesson("lost-answer").expect("a lesson");
    let run =
        |ms: u64| StepRun::of_try(&lesson, 3, &["true".into(), "producer".into(), (ms as i64).into()]).expect("a try");
    let watched = run(4500);

    let mut replies = Vec::new();
    for (_, frame) in play(&lesson, &watched).frames {
        if frame.flights.iter().any(|(it, share)| it.transfer.content == Content::Hop && (0.2..0.8).contains(share)) {
            replies.push(run(frame.time.ms_since(watched.starts_at()) + 1).outcome.holding.remove(0));
        }
    }
    replies.dedup();
    assert_eq!(replies, ["early", "once"]);
}

#[test]
fn an_actor_that_only_the_outcome_involves_appears_after_the_prediction() {
    let lesson = lesson("acks").expect("a lesson");
    let mut runs = Vec::new();
    step::runs_up_to(&lesson, 1, &mut runs).expect("its steps run");
    let run = runs.last().expect("a run");

    let has_controller = [(&run.premise, false), (&run.ending, true)].map(|(moment, has_started)| {
        let picture = run.plan.draw(&lesson, &moment.progress, has_started);
        let surroundings = run.plan.surroundings(&lesson, &picture, moment.progress.evidence.view());
        surroundings.actors.iter().flatten().any(|actor| actor.participant.name == "Controller")
    });
    assert_eq!(has_controller, [false, true]);
}
