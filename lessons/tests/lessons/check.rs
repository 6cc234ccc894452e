//! Tests that `kafka-lab lesson check` reports an invalid lesson with file, line and fix hint, and detects a
//! misbehaving simulator. The command itself validates the real lessons.

use lab_lessons::{
    authoring::check::{self, Effort},
    course::{FOLDERS, LessonFiles},
    format::model::Lesson,
};

const fn once(seeds: u64) -> Effort {
    Effort { seeds, moments: 0 }
}

fn folder(name: &str) -> LessonFiles {
    *FOLDERS.iter().find(|folder| folder.name == name).expect("it is there")
}

/// The files of the `kill-the-leader` lesson as they were in release 0.2.0. The tests edit this text, so they need a
/// copy that stays the same when the course changes.
const RELEASED: LessonFiles = LessonFiles {
    name: "kill-the-leader",
    lesson: include_str!("../kill-the-leader-0.2.0/lesson.toml"),
    words: include_str!("../kill-the-leader-0.2.0/en.md"),
    quiz: include_str!("../kill-the-leader-0.2.0/quiz.toml"),
};

/// Likewise, `first-record` as it was in release 0.4.0, when it had a scene and scripts.
const FIRST_RECORD: LessonFiles = LessonFiles {
    name: "first-record",
    lesson: include_str!("../first-record-0.4.0/lesson.toml"),
    words: include_str!("../first-record-0.4.0/en.md"),
    quiz: include_str!("../first-record-0.4.0/quiz.toml"),
};

/// Likewise, `acls` as it was in release 0.4.0, when it had offers.
const ACLS: LessonFiles = LessonFiles {
    name: "acls",
    lesson: include_str!("../acls-0.4.0/lesson.toml"),
    words: include_str!("../acls-0.4.0/en.md"),
    quiz: include_str!("../acls-0.4.0/quiz.toml"),
};

/// Returns the files of the test lesson, `kill-the-leader`, without the two quiz questions that take minutes of
/// simulated time.
fn kill_the_leader() -> LessonFiles {
    without_questions(&["returns", "skipped"])
}

/// Returns the files of the test lesson with only its first two quiz questions. This speeds up tests that run the whole
/// lesson several times.
fn with_two_questions() -> LessonFiles {
    without_questions(&["acked", "changes", "why-kept", "returns", "skipped"])
}

fn without_questions(names: &[&str]) -> LessonFiles {
    let folder = RELEASED;
    let is_dropped = |piece: &str| names.iter().any(|name| piece.contains(name));
    let questions = folder.quiz.split("[[quiz]]").filter(|quiz| !is_dropped(quiz.lines().nth(1).unwrap_or_default()));
    let sections = folder.words.split("\n## ").filter(|section| {
        !(section.starts_with("quiz.") && is_dropped(section.split([':', ' ']).next().unwrap_or_default()))
    });
    LessonFiles {
        quiz: leak(questions.collect::<Vec<_>>().join("[[quiz]]")),
        words: leak(sections.collect::<Vec<_>>().join("\n## ")),
        ..folder
    }
}

fn leak(text: String) -> &'static str {
    Box::leak(text.into_boxed_str())
}

/// Returns the files of the test lesson, with the first occurrence of the text `from` in `file` replaced by `to`. Tests
/// use it to introduce a mistake.
fn broken(file: &str, from: &str, to: &str) -> LessonFiles {
    broken_in(kill_the_leader(), file, from, to)
}

fn broken_in(mut folder: LessonFiles, file: &str, from: &str, to: &str) -> LessonFiles {
    let text = match file {
        "lesson.toml" => &mut folder.lesson,
        "en.md" => &mut folder.words,
        _ => &mut folder.quiz,
    };
    assert!(text.contains(from), "{file} does not hold {from:?}");
    *text = leak(text.replacen(from, to, 1));
    folder
}

fn line_of(text: &str, piece: &str) -> usize {
    1 + text[..text.find(piece).expect("it is there")].matches('\n').count()
}

#[test]
fn the_lessons_of_releases_still_load() {
    let tests = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/tests")).unwrap();
    let mut releases = Vec::new();
    for path in tests.map(|entry| entry.unwrap().path()) {
        let name = path.file_name().unwrap().to_str().unwrap();
        let Some(release) = name.strip_prefix("kill-the-leader-") else { continue };
        let files =
            LessonFiles { name: "kill-the-leader", ..LessonFiles::open(&path, lab_catalog::files::read_text).unwrap() };
        let lesson = Lesson::read(&files).unwrap_or_else(|problems| panic!("{release}: {problems:?}"));
        assert_eq!(lesson.has_scenes(), !matches!(release, "0.1.0" | "0.2.0"), "{release}");
        assert!(!lesson.goals.is_empty(), "{release}");
        let exercise = std::fs::read_to_string(path.join("exercise.toml")).ok();
        let checked = lab_lessons::format::exercise::check(&lesson, exercise.as_deref());
        assert_eq!(checked.map(|exercise| exercise.is_some()).ok(), Some(exercise.is_some()), "{release}");
        releases.push(release.to_owned());
    }
    assert!(releases.len() >= 7, "{releases:?}");
}

#[test]
fn only_an_incident_states_its_minutes() {
    let lesson = Lesson::read(&broken("lesson.toml", "minutes = 8", "")).expect("the minutes are optional");
    assert_eq!(Some(lesson.minutes), lab_lessons::course::entry("kill-the-leader").map(|entry| entry.minutes));
    let incident = broken_in(folder("incident-order"), "lesson.toml", "minutes = ", "# minutes = ");
    let problems = check::check(&incident, once(0)).troubles;
    assert!(problems.iter().any(|it| it.contains("the incident has no duration")), "{problems:?}");
}

#[test]
fn only_the_course_limits_the_length_of_a_button() {
    let files = broken_in(folder("first-record"), "en.md", "- button: Pause A", "- button: Pause the consumer A now");
    let lesson = Lesson::read(&files).expect("the lesson still loads");
    let problems = |rules| Vec::from_iter(check::check_steps(rules, &lesson).iter().map(ToString::to_string));
    assert!(problems(check::Rules::Course).concat().contains("has more than 22 characters"));
    assert_eq!(problems(check::Rules::Basic), Vec::<String>::new());
}

#[test]
fn each_kind_of_mistake_is_named_with_file_line_and_cure() {
    // Each case: file, original text, replacement, text that locates the line, expected message.
    let cases = [
        ("lesson.toml", "minutes = 8", "minuts = 8", "minuts", "unknown field `minuts`"),
        ("lesson.toml", "\"sandbox\"", "\"sandbx\"", "sandbx", "no scenario \"sandbx\""),
        (
            "lesson.toml",
            "\"sandbox\"",
            "\"\"\"\nsandbox\n# Slowly.\nP1.linger=200\n\"\"\"",
            "P1.linger=200",
            "a producer has no setting linger",
        ),
        (
            "lesson.toml",
            "leader = 't(\"orders\").p(0).leader'",
            "leader = 't(\"orders\").p(0).leadr'",
            "leadr'",
            "did you mean \"leader\"",
        ),
        ("lesson.toml", "done = 'ever(Killed{})'", "done = 'ever(Kiled{})'", "Kiled", "did you mean \"Killed\""),
        ("lesson.toml", "quiz = \"next-leader\"", "quiz = \"next\"", "quiz = \"next\"", "no question \"next\""),
        ("lesson.toml", "show = [\"inspector\"]", "show = [\"inspectr\"]", "inspectr", "no region \"inspectr\""),
        ("lesson.toml", "fails = \"stopped\"", "fails = \"stoped\"", "stoped", "no goal \"stoped\""),
        ("lesson.toml", "\"wait 15s\"]", "\"wait 15\"]", "wait 15\"]", "write 300ms, 5s or 1m"),
        (
            "lesson.toml",
            "\"kill {leader}\", \"wait 15s\"",
            "\"kill {leadr}\", \"wait 15s\"",
            "{leadr}",
            "\"leadr\" is not defined",
        ),
        ("lesson.toml", "kind = \"observe\"", "kind = \"look\"", "\"look\"", "predict, act, observe, explain, play"),
        ("en.md", "## step.wait:", "## step.weit:", "", "no section step.wait"),
        ("en.md", "session of {session_s} seconds", "session of 9 seconds", "session of 9", "spell it out as a word"),
        ("en.md", "in leader epoch {now_epoch}", "in leader epoch {epok}", "", "{epok} in step.predict is not defined"),
        (
            "en.md",
            "a new **leader epoch**",
            "a new leader epoch",
            "## step.predict",
            "epoch\" is used before it is introduced",
        ),
        ("en.md", "- lowest:", "- lowst:", "## quiz.next-leader", "option \"lowest\" has no text"),
        (
            "en.md",
            "3. Press Kill broker {leader}, then",
            "Press Kill broker {leader}, then",
            "## goal.elected",
            "write three",
        ),
        ("quiz.toml", "level = \"A\"", "level = \"X\"", "\"X\"", "write B, I or A"),
        ("quiz.toml", "follow = \"rf=2\"", "follow = \"rf2\"", "rf2", "has no option \"rf2\""),
        (
            "en.md",
            "## quiz.next-leader.follow:",
            "## quiz.next-leader.folow:",
            "",
            "no section quiz.next-leader.follow",
        ),
        ("en.md", "## quiz.gap.when:", "## quiz.gap.wen:", "", "no section quiz.gap.when"),
        ("quiz.toml", "kind = \"many\"", "kind = \"some\"", "kind = \"some\"", "write one of one, many, number"),
        ("quiz.toml", "kind = \"many\"", "kind = \"order\"", "name = \"leader-epoch\"", "give it only a time"),
        ("quiz.toml", "right = [\"kept\"]", "right = [\"keep\"]", "\"keep\"", "no option \"keep\""),
        (
            "quiz.toml",
            "do = [\"kill {dead}\", \"wait 13s\"]",
            "do = [\"kil {dead}\"]",
            "kil {dead}",
            "verb this lab does not know",
        ),
    ];
    for (file, from, to, at, sentence) in cases {
        let folder = broken(file, from, to);
        let report = check::check(&folder, once(0));
        let text = match file {
            "lesson.toml" => folder.lesson,
            "en.md" => folder.words,
            _ => folder.quiz,
        };
        let all = report.troubles.join("\n");
        assert!(all.contains(sentence), "{to:?}: {all}");
        if !at.is_empty() {
            let place = format!("lessons/kill-the-leader/{file}:{}: ", line_of(text, at));
            assert!(all.contains(&place), "{to:?}: no {place} in {all}");
        }
    }
}

#[test]
fn a_lesson_that_promises_what_does_not_happen_is_broken() {
    let cases = [
        // A right script that no longer meets the goals.
        (
            "lesson.toml",
            "\"wait 12s\", \"kill {leader}\", \"wait 13s\"]",
            "\"wait 12s\"]",
            "a right script leaves goals unmet",
        ),
        // A wrong script that meets them.
        (
            "lesson.toml",
            "do = [\"kill {leader}\", \"wait 15s\"]",
            "do = [\"kill {leader}\", \"wait 15s\", \"start {leader}\", \"wait 15s\", \"stop {now_leader}\", \"wait 3s\"]",
            "a wrong script meets every goal",
        ),
        // A wrong script that fails at a different goal.
        ("lesson.toml", "fails = \"stopped\"", "fails = \"compared\"", "the first unmet goal is stopped"),
        // A question with two right answers, and one whose answer is not Kafka's.
        (
            "quiz.toml",
            "holds = 'never(LeaderElected{topic: orders, partition: p})'",
            "holds = 'ever(LeaderElected{topic: orders, partition: p})'",
            "needs one right option",
        ),
        ("quiz.toml", "text = \"Broker 2\"", "text = \"Broker 3\"", "but Apache Kafka's pinned answer is"),
    ];
    for (file, from, to, sentence) in cases {
        let report = check::check(&broken_in(with_two_questions(), file, from, to), once(1));
        let all = report.troubles.join("\n");
        assert!(all.contains(sentence), "{to:?}: {all}");
    }
}

#[test]
fn a_wrong_engine_is_noticed() {
    // With a five-minute broker session timeout, the controller elects no new leader in time.
    let patient = check::check_in(&with_two_questions(), once(1), |scenario| {
        scenario.node_config.broker_session_timeout_ms = 300_000;
    });
    let all = patient.troubles.join("\n");
    assert!(all.contains("a right script leaves goals unmet") || all.contains("timed out after"), "{all}");
    // With one replica, the partition goes offline when its leader dies.
    let alone = check::check_in(&with_two_questions(), once(1), |scenario| scenario.topics[0].replication_factor = 1);
    assert!(alone.troubles.iter().any(|problem| problem.contains("script")), "{:?}", alone.troubles);
}

/// Tests that `lesson check` detects a quiz question that is valid at the start of the lesson but invalid later. The
/// edited question is valid while the log is empty, but not once the log has three records.
#[test]
fn a_question_that_is_false_at_some_moment_is_found() {
    let lesson = broken_in(FIRST_RECORD, "quiz.toml", "offset > 1000000", "offset >= 2");
    let at_the_beginning = check::check(&lesson, once(1));
    assert_eq!(at_the_beginning.troubles, Vec::<String>::new());
    let later = check::check(&lesson, Effort { seeds: 1, moments: 8 }).troubles.join("\n");
    assert!(later.contains("needs one right option") && later.contains("seed 1, script"), "{later}");
}

#[test]
fn an_answer_that_its_words_do_not_explain_is_found() {
    let expects = "expects = 't(\"orders\").p(0).leo'";
    let lesson = broken_in(FIRST_RECORD, "quiz.toml", expects, "expects = '77'");
    let all = check::check(&lesson, once(1)).troubles.join("\n");
    assert!(all.contains("but `expects` is 77"), "{all}");
}

/// Tests that an answer option is omitted if its `claims` condition is false. The test gives the correct option such a
/// condition, so `lesson check` must report that the question has no correct option.
#[test]
fn an_option_whose_claim_is_false_is_not_offered() {
    let option = "name = \"together\"\n";
    let lesson = broken_in(folder("keys"), "quiz.toml", option, &format!("{option}claims = 'count == 4'\n"));
    let all = check::check(&lesson, once(1)).troubles.join("\n");
    assert!(all.contains("needs one right option"), "{all}");
}

#[test]
fn a_sentence_that_nobody_ever_reads_is_found() {
    let lesson = broken_in(FIRST_RECORD, "lesson.toml", "read > 0", "read > 100");
    let all = check::check(&lesson, once(1)).troubles.join("\n");
    let expected = ["first-record/en.md:", "this sentence is never shown", "Consumer A"];
    assert!(all.lines().any(|line| expected.iter().all(|&part| line.contains(part))), "{all}");
}

/// Tests that `lesson check` reports a pointless follow-up in a quiz. A follow-up repeats a question with one cluster
/// setting changed, and it is pointless if the change has no effect on the question.
#[test]
fn a_follow_up_that_changes_nothing_is_found() {
    let from = "name = \"gap\"\nconcept = \"fencing\"\nlevel = \"I\"\n";
    let lesson = broken("quiz.toml", from, &format!("{from}follow = \"min=1\"\n"));
    let lesson = broken_in(
        lesson,
        "en.md",
        "## quiz.acked:",
        "## quiz.gap.follow: And with `min.insync.replicas=1`?\n\n## quiz.acked:",
    );
    let all = check::check(&lesson, once(1)).troubles.join("\n");
    assert!(all.contains("the follow-up has the same text"), "{all}");
}

#[test]
fn a_move_without_a_reply_and_false_evidence_are_found() {
    let problems = |folder: LessonFiles| check::check(&folder, Effort { seeds: 1, moments: 1 }).troubles.join("\n");
    let words = leak(ACLS.words.replacen("- reply: ", "- aside: ", 1).replacen("- unmet: ", "- aside: ", 1));
    let found = problems(LessonFiles { words, ..ACLS });
    assert!(found.contains("is wrong, but has no reply") && found.contains("cannot say what is unmet"), "{found}");
    let quiz = leak(ACLS.quiz.replacen("evidence = [\n    '", "evidence = [\n    'false && ", 1));
    let found = problems(LessonFiles { quiz, ..ACLS });
    assert!(found.contains("some evidence is false"), "{found}");
}
