//! The sample of the engine's and the lessons' tests that plain `cargo test` runs, beside the real clusters of
//! `test_cluster.rs`. It has fixed seeds, and is small enough to run without optimization.

#[path = "../../../core/tests/engine/answers/mod.rs"]
mod answers;
mod areas;

use lab_lessons::{
    authoring::check::{Effort, check},
    course::FOLDERS,
};
use lab_sim::sim::fuzz;

#[test]
fn invariants_hold_under_random_faults() {
    let outcome = fuzz::run(1, "sandbox").expect("the scenario exists");

    assert!(outcome.faults > 0 && outcome.acknowledged > 0, "{outcome:?}");
    assert_eq!(outcome.violations, [""; 0], "{}", outcome.link);
}

#[test]
fn the_lesson_on_records_agrees_with_the_engine() {
    check_lesson("first-record");
}

#[test]
fn the_lesson_on_failover_agrees_with_the_engine() {
    check_lesson("kill-the-leader");
}

#[test]
fn the_lesson_on_commits_agrees_with_the_engine() {
    check_lesson("commit-after");
}

/// Solves the lesson `name` in the simulator, and checks its questions.
fn check_lesson(name: &str) {
    let files = FOLDERS.iter().find(|files| files.name == name).expect("the lesson exists");
    let report = check(files, Effort { seeds: 1, moments: 0 });

    assert_eq!(report.troubles, [""; 0]);
    assert!(report.goals > 0 && report.asked > 0, "{report:?}");
}
