//! Tests the bank of questions about any cluster. It is read from disk, so a built test sees changes to it.
//!
//! `--nocapture` prints each question and the statistics.

mod clusters;
mod keys;

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
    time::Instant,
};

use lab_lessons::{
    course::LessonFiles,
    format::{
        line::{Line, read as read_line},
        model::{AnsweredBy, Lesson},
        words::Inline,
    },
    questions::{
        cluster_quiz::{self, Cluster, History, NAME, PosedQuestion, Preferences, SkipReason, Status, Trial},
        quiz::{AnswerOption, Question},
    },
};
use lab_runtime::view::Action;
use lab_sim::{
    goal::Expr,
    sim::{Scenario, World},
};

fn path(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(name)
}

fn bank() -> Lesson {
    cluster_quiz::read_bank(&path("cluster-quiz")).unwrap_or_else(|errors| panic!("{errors}"))
}

/// Returns a bank that has only the question `kind`.
fn only(bank: &Lesson, kind: &str) -> Lesson {
    let mut bank = bank.clone();
    bank.quizzes.retain(|template| template.name == kind);
    bank
}

fn world(scenario: &str, seed: u64, script: &str) -> World {
    let mut world = World::new(Scenario::parse(scenario).unwrap(), seed);
    world.set_checking(false);
    world.run_until(world.scenario().opens_at);
    run(&mut world, script);
    world
}

fn run(world: &mut World, script: &str) {
    for line in script.split_terminator(';') {
        match read_line(line, &[]).unwrap() {
            Line::Wait(ms) => world.run_for(ms),
            Line::Act(action) => world.act(&action).unwrap(),
            Line::Try(action) => drop(world.act(&action)),
            other => panic!("{other:?}"),
        }
    }
}

fn pose(bank: &Lesson, cluster: Cluster<'_>, seed: u64) -> Result<PosedQuestion, String> {
    let mut history = History::default();
    let posed =
        cluster_quiz::next_question(bank, cluster, &Preferences { seed, ..Preferences::default() }, &mut history);
    posed.ok_or_else(|| format!("{:?}", history.skip_reasons))
}

/// Checks the form of `question`, and returns its right option.
fn check(question: &Question) -> &AnswerOption {
    let right: Vec<_> = question.options.iter().filter(|option| option.right).collect();
    assert!(right.len() == 1 && (2..=4).contains(&question.options.len()), "{question:?}");
    assert!(question.stem.replace('`', "").len() <= 220, "{}", question.stem);

    for option in &question.options {
        assert!(option.text.len() <= 32 && !option.why.contains('…'), "{option:?}");
        assert_eq!(option.why.split(". ").count(), if option.right { 2 } else { 1 }, "{option:?}");
    }

    let texts: Vec<_> = question.options.iter().map(|option| &option.text).collect();
    println!("{}: {} {texts:?} => {} | {}", question.name, question.stem, right[0].text, right[0].why);
    right[0]
}

/// Poses up to `count` general questions in a row.
fn quiz(bank: &Lesson, cluster: Cluster<'_>, seed: u64, count: u64) -> Vec<Question> {
    let mut history = History::default();
    let next = |index| {
        let preferences = Preferences { seed: seed * count + index, ..Preferences::default() };
        let start = Instant::now();
        let posed = cluster_quiz::next_question(bank, cluster, &preferences, &mut history);
        println!("{} ms, {:?}", start.elapsed().as_millis(), history.skip_reasons);

        let question = posed?.question;
        check(&question);
        Some(question)
    };
    (0..count).map_while(next).collect()
}

#[test]
fn the_bank_is_loaded_like_a_lesson_outside_the_course() {
    let bank = lab_lessons::course::lesson(NAME).unwrap();
    assert!(lab_lessons::course::is_loaded(NAME) && lab_lessons::course::entry(NAME).is_none());
    assert!(lab_lessons::course::lessons().iter().all(|lesson| lesson.name != NAME));
    assert!(bank.quiz("next-leader").is_some());
}

#[test]
fn the_lesson_belongs_to_the_outcome() {
    let bank = only(&bank(), "why-lag");
    for (script, lesson) in [("kill A", "leave-or-crash"), ("stop 1; wait 3s; stop 2; wait 3s", "followers-pull")] {
        let world = world("shop", 1, &format!("wait 250ms; {script}; wait 1s"));
        assert_eq!(pose(&bank, Cluster::Simulated(&world), 1).unwrap().lesson, lesson);
    }
}

#[test]
fn a_kind_needs_an_action_and_an_observation() {
    let files = LessonFiles::open(&path("cluster-quiz"), lab_catalog::files::read_text).unwrap();
    for key in ["do = ", "cluster.observed = "] {
        let quiz = files.quiz.replacen(key, "# ", 1).leak();
        let errors = Lesson::read(&LessonFiles { name: NAME, quiz, ..files }).unwrap_err();
        assert!(errors.iter().any(|error| error.problem == "no fork can check this question"), "{errors:?}");
    }
}

#[test]
fn predictions_agree_with_their_cases_on_apache_kafka() {
    let scripts = [
        "",
        "admin reassign orders-0 3,2,1; wait 2s",
        "admin reassign orders-0 3,2,1; wait 2s; kill 3",
        "kill 3; wait 12s",
        "kill 3; wait 12s; start 3; wait 6s",
        "kill 1; wait 12s; kill 2; wait 12s; kill 3; wait 12s",
    ];
    let mut worlds = Vec::new();
    for (scenario, seed) in [("shop", 1), ("shop,rf=2", 1), ("shop,partitions=6", 2), ("shop,opens=21000", 3)] {
        worlds.extend(scripts.map(|script| world(scenario, seed, script)));
    }

    let bank = bank();
    let mut unmatched = Vec::new();
    let only_pinned = Expr::parse("if(pinned, outcome, none)", &["pinned", "outcome"]).unwrap();
    for template in &bank.quizzes {
        let AnsweredBy::Kafka(case) = &template.answered_by else { continue };
        let mut bank = only(&bank, &template.name);
        bank.quizzes[0]
            .lets
            .extend([("pinned".into(), case.is_where.clone()), ("outcome".into(), only_pinned.clone())]);

        let Some(posed) = worlds.iter().find_map(|world| pose(&bank, Cluster::Simulated(world), 1).ok()) else {
            unmatched.push(&template.name);
            continue;
        };
        let right = check(&posed.question);
        assert!(case.right.contains(&right.name) && case.text.as_ref().is_none_or(|text| *text == right.text));
    }
    assert!(unmatched.is_empty(), "{unmatched:?}");
}

#[test]
fn what_has_just_happened_is_preferred() {
    let bank = bank();
    for (script, kind) in [("kill 1; wait 1s", "next-leader"), ("kill 1101; wait 1s", "why-lag")] {
        let world = world("shop", 1, script);
        let is_early = |seed: &u64| quiz(&bank, Cluster::Simulated(&world), *seed, 2).iter().any(|it| it.name == kind);
        assert!((0..10).filter(is_early).count() >= 5, "{kind}");
    }
}

#[test]
fn the_sandbox_has_a_varied_quiz_whether_healthy_or_broken() {
    let bank = bank();
    for (script, minimum) in [
        ("", 12),
        ("kill 1; wait 2s", 7),
        ("kill 1; wait 12s", 12),
        ("kill 1; wait 12s; kill 2; wait 12s", 12),
        ("kill 101; kill 102; wait 9s", 4),
    ] {
        let questions = quiz(&bank, Cluster::Simulated(&world("shop", 1, script)), 1, 12);
        let kinds: BTreeSet<_> = questions.iter().map(|question| &question.name).collect();
        assert!(kinds.len() >= minimum, "{script}: {kinds:?}");
    }
}

#[test]
fn large_and_busy_clusters_have_questions_and_an_empty_one_has_none() {
    let bank = bank();
    let scenarios = ["nine-brokers", "three-brokers", "shop,partitions=200", "brokers=1,opens=0"];
    let counts = scenarios.map(|it| quiz(&bank, Cluster::Simulated(&world(it, 1, "wait 10ms")), 1, 2).len());
    assert_eq!(counts, [2, 2, 2, 0]);
}

#[test]
fn a_fork_rejects_a_wrong_rule() {
    let mut bank = only(&bank(), "last-readable");
    let world = world("shop", 1, "wait 250ms");
    assert!(pose(&bank, Cluster::Simulated(&world), 1).is_ok());

    bank.quizzes[0].lets.push(("outcome".into(), Expr::parse("hw", &["hw"]).unwrap()));
    assert!(pose(&bank, Cluster::Simulated(&world), 1).is_err());
    for cluster in [Cluster::Simulated(&world), Cluster::Attached(&world.view())] {
        let findings = cluster_quiz::audit(&bank, cluster, &world, &Preferences::default(), &|_| true).unwrap();
        assert!(matches!(findings[0].result, Err(SkipReason::Contradicted { .. })));
    }
}

#[test]
fn a_verdict_ends_on_the_write_or_the_state_that_it_is_about() {
    let bank = bank();
    let world = world("shop", 1, "wait 250ms");
    let reveal = |kind| pose(&only(&bank, kind), Cluster::Simulated(&world), 1).unwrap().question.reveal;

    let actions = reveal("write-after-crash").actions;
    assert!(matches!(actions[..], [.., (_, Action::Kill { .. }), (_, Action::Type { .. })]), "{actions:?}");
    assert_eq!(reveal("last-readable").then_ms, 0, "the resumed producers would move the high watermark");
}

#[test]
fn a_probe_replaces_the_tool_that_runs_in_the_console() {
    let world = world("shop", 1, "type kafka-console-consumer --topic orders; wait 5250ms");
    pose(&only(&bank(), "next-offset"), Cluster::Simulated(&world), 1).unwrap();
}

#[test]
fn a_group_id_stays_text() {
    let mut view = world("shop", 1, "").view();
    for group in view.nodes.iter_mut().filter_map(|node| node.broker.as_mut()).flat_map(|it| &mut it.groups) {
        group.id = "**a** `{hw}\" [b](c)…".into();
    }

    let stem = pose(&only(&bank(), "lag-after-commit"), Cluster::Attached(&view), 1).unwrap().question.stem;
    assert!(
        lab_lessons::format::words::inline(&stem).contains(&Inline::Code("**a** '{hw}\" [b](c)...".into())),
        "{stem}"
    );
}

/// Feeds `trial` from a copy of `world` that runs `script` after the trial's action.
fn finish(bank: &Lesson, mut trial: Trial, world: &World, script: &str) -> Status {
    let mut world = world.clone();
    let mut seen = world.events().len();
    assert_eq!(trial.observe(bank, &world.view(), &[]), Status::Awaiting);
    world.act(trial.action()).unwrap();
    run(&mut world, script);

    for _ in 0..20 {
        let trailing = world.view();
        world.run_for(2000);
        let events: Vec<_> = world.events_since(seen).cloned().collect();
        seen += events.len();
        match trial.observe(bank, &trailing, &events) {
            Status::Running => {}
            status => return status,
        }
    }
    Status::Running
}

#[test]
fn a_trial_is_decided_unless_another_fault_intervenes() {
    let bank = bank();
    let world = world("shop", 1, "kill 1; wait 12s");
    let view = world.view();
    let mut trials = 0;
    for template in &bank.quizzes {
        let bank = only(&bank, &template.name);
        if let Ok(posed) = pose(&bank, Cluster::Attached(&view), 1) {
            check(&posed.question);
            assert!(posed.trial.is_none() && posed.question.reveal.actions.is_empty());
        }

        let Ok(PosedQuestion { question, trial: Some(trial), .. }) = pose(&bank, Cluster::Real(&view), 1) else {
            continue;
        };
        assert_eq!(finish(&bank, trial.clone(), &world, ""), Status::Decided(question));
        assert!(matches!(finish(&bank, trial, &world, "wait 1s; try kill 2; try kill 3"), Status::Void(_)));
        trials += 1;
    }
    assert_eq!(trials, 5);
}

#[test]
fn a_trial_follows_the_cluster_rather_than_the_rule() {
    let bank = only(&bank(), "controller-crash");
    let mut world = world("shop", 1, "");
    let trial = pose(&bank, Cluster::Real(&world.view()), 1).unwrap().trial.unwrap();

    // The trial never sees these events.
    run(&mut world, "cut 101 102; cut 101 103; cut 102 103; wait 1ms");
    let Status::Decided(question) = finish(&bank, trial, &world, "") else { panic!("not decided") };
    assert_eq!(check(&question).name, "vacant");
}
