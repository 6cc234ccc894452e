//! A lesson that is made from a Sandbox session plays exactly that session.

use lab_lessons::{
    authoring::from_session::{StarterFiles, starter},
    course::LessonFiles,
    format::model::Lesson,
    step::runs_up_to,
};
use lab_runtime::machine::Time;
use lab_sim::sim::{Session, read_action, timeline::Timeline};

/// Returns a session whose actions have times in microseconds.
fn session(scenario: &str, actions: &[(u64, &str)]) -> Session {
    let actions = actions.iter().map(|(at, line)| (Time(*at), read_action(line).unwrap())).collect();
    Session { actions, ..Session::new(scenario, u64::MAX) }
}

/// Makes the lesson, and checks that it ends in the state that the Sandbox has at that time.
fn replayed(session: &Session) -> StarterFiles {
    let made = starter(session).unwrap_or_else(|why| panic!("{why}\n{}", session.to_link()));
    let files =
        LessonFiles { name: "mine", lesson: made.lesson.clone().leak(), words: made.words.clone().leak(), quiz: "" };
    let lesson = Lesson::read(&files).unwrap();
    let mut runs = Vec::new();
    runs_up_to(&lesson, lesson.steps.len() - 1, &mut runs).unwrap();

    let world = &runs.last().unwrap().ending.world;
    let sandbox = Timeline::new(&Session { cursor: world.now(), ..session.clone() }).unwrap();
    assert_eq!(world.actions(), sandbox.world().actions(), "{}", made.lesson);
    assert_eq!(world.hash(), sandbox.world().hash(), "{}", made.lesson);
    made
}

#[test]
fn a_failover_is_drawn_and_told() {
    let actions = [
        (6_000_123, "kill 1"),
        (6_000_123, "produce orders key=ana value=\"green tea\""),
        (6_000_123, "kill 1"),
        (20_500_001, "start 1"),
    ];
    let StarterFiles { lesson, words, skipped } = replayed(&session("sandbox", &actions));

    assert!(lesson.contains("subject = [\"nodes:controllers,orders-"), "{lesson}");
    assert!(lesson.contains("on = \"nodes/1\", at = \"Killed{node: 1}\""), "{lesson}");
    assert!(lesson.contains("'produce orders key=ana value=\"green tea\"'"), "{lesson}");
    assert!(words.starts_with("# Kill broker 1") && words.contains("fenced"), "{words}");
    assert!(words.contains("## step.part-2: Start broker 1\n"), "{words}");
    assert_eq!(skipped, ["`kill 1` at 6000 ms: broker 1 is already down"]);
}

#[test]
fn a_session_without_actions_shows_its_cluster_and_the_faults_of_its_scenario() {
    assert!(replayed(&session("one-broker", &[])).words.contains("the brokers acknowledged"));

    let scenario = "# Mine, with 'quotes'\ncontrollers=1\ntopic a partitions=1 rf=3\naccident \"stop 2\" at=8000";
    let words = replayed(&session(scenario, &[])).words;
    assert!(words.to_lowercase().contains("broker 2"), "{words}");
}

#[test]
fn the_text_of_users_is_neither_markup_nor_a_value() {
    let scenario = "controllers=1,brokers=1,topic _a_ rf=1,producer P1,consumer A subscribe=_a_ group.id=*{g}*";
    let actions = [(9_000_000, "produce::_a_::=%60:%7Bx%7D%3B%20%0A%23%20[a](b)"), (12_000_000, "stop A")];
    let words = replayed(&session(scenario, &actions)).words;

    let prose = String::from_iter(words.split('`').step_by(2));
    assert!(!prose.contains(['_', '*', '[']) && !words.contains('{'), "{words}");
}

#[test]
fn a_session_with_many_actions_has_few_steps() {
    let actions = Vec::from_iter((0..30).map(|index| (5_000_000 + index * 2_000_007, "produce a tea")));
    let lesson = replayed(&session("controllers=1,brokers=1,topic a rf=1,producer P1", &actions)).lesson;
    assert_eq!(lesson.matches("kind = \"observe\"").count(), 20);
}
