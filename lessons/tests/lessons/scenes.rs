//! Tests of the scene-related lesson format, and of positions that learners saved before a lesson was rewritten.

use lab_lessons::{course::LessonFiles, format::model::Lesson};
use lab_sim::sim::Scenario;

/// Returns `kill-the-leader` as it was in release 0.4.0, when it had a scene.
fn folder() -> LessonFiles {
    LessonFiles {
        name: "kill-the-leader",
        lesson: include_str!("../kill-the-leader-0.4.0/lesson.toml"),
        words: include_str!("../kill-the-leader-0.4.0/en.md"),
        quiz: include_str!("../kill-the-leader-0.4.0/quiz.toml"),
    }
}

/// Replaces the text `from` with `to` in the `kill-the-leader` lesson, and returns the concatenated error messages from
/// loading the result. Panics if the edited lesson is valid.
fn errors(from: &str, to: &str) -> String {
    let mut folder = folder();
    let text = [&mut folder.lesson, &mut folder.words].into_iter().find(|text| text.contains(from)).expect(from);
    *text = text.replacen(from, to, 1).leak();
    Lesson::read(&folder).expect_err(to).iter().map(ToString::to_string).collect()
}

#[test]
fn mistakes_in_scene_steps_are_named() {
    let cases = [
        ("scene = \"replication\"", "scene = \"replicas\"", "write one of flow, replication"),
        ("scene = \"replication\"", "", "need a scene from the first step on"),
        ("highlight = [\"isr\"]", "highlight = [\"lag\"]", "the replication scene has no part \"lag\""),
        ("[ISR](isr)", "[ISR](sir)", "has no part \"sir\""),
        ("speed = 2", "speed = 0", "the speed is out of range"),
        ("do = [\"stop {now_leader}\"]", "do = [\"create-topic a 1 1\"]", "scenes have no button for \"create-topic\""),
        ("do = [\"stop {now_leader}\"]", "", "the expected action is missing"),
        ("- button:", "- buton:", "has no known label"),
        ("favours = \"shutdown\"", "favours = \"pause\"", "write one of crash, shutdown"),
        ("- crash: Crash\n", "", "what-if has no crash"),
        ("steps = [\"predict\"", "steps = [\"guess\"", "no step is named `guess`"),
    ];
    for (from, to, expected) in cases {
        let errors = errors(from, to);
        assert!(errors.contains(expected), "{to:?}: {errors}");
    }
}

#[test]
fn a_place_stored_by_0_2_0_continues_at_the_same_step() {
    // Under its own name, the lesson counts as merged, and resumes no earlier session.
    let lesson = Lesson::read(&LessonFiles { name: "incident-lag", ..folder() }).unwrap();
    let former_scenario = Scenario::read("sandbox").unwrap().name;
    assert!(lesson.can_resume(&former_scenario, lesson.seed) && lesson.can_resume(&lesson.scenario, lesson.seed));
    assert!(!lesson.can_resume(&former_scenario, 14) && !lesson.can_resume("one-broker", lesson.seed));

    let lesson = Lesson::read(&folder()).unwrap();
    let name = |index, name| lesson.steps[lesson.resumed_step(index, name)].name.as_str();
    assert_eq!([0, 1, 3, 99].map(|index| name(index, None)), ["predict", "kill", "stop", "why"]);
    assert_eq!(name(0, Some("return")), "return");
}
