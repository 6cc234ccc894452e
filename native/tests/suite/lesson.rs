//! Tests which files `lesson check` reads, and that lessons can be passed on real processes, by their solution scripts
//! and by their exercises.

use std::{fs, path::Path, process::Output};

use tempfile::TempDir;

use crate::{
    lab::{lab, run, stderr, stdout},
    skip,
};

#[test]
fn kill_the_leader_is_passed_on_a_real_cluster() {
    let output = run(&["lesson", "check", "kill-the-leader", "--native"]);
    let printed = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{printed}{}", stderr(&output));
    assert!(printed.contains("ok on a real cluster: 4 goals, 1 right scripts"), "{printed}");
    assert!(printed.contains("ok as an exercise"), "{printed}");
}

/// In the lesson `groups-share-partitions`, consumers join a group and share its partitions.
#[test]
fn groups_share_partitions_is_passed_on_a_real_cluster() {
    if skip::unless_full_run() {
        return;
    }
    let output = run(&["lesson", "check", "groups-share-partitions", "--native"]);
    let printed = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{printed}{}", stderr(&output));
    assert!(printed.contains("ok on a real cluster: 4 goals, 1 right scripts"), "{printed}");
    assert!(printed.contains("ok as an exercise"), "{printed}");
}

#[test]
fn a_lesson_for_the_simulator_says_so() {
    let output = run(&["lesson", "check", "incident-disk", "--native"]);
    assert_eq!(output.status.code(), Some(1));
    assert!(stderr(&output).contains("only in the simulator"), "{}", stderr(&output));
}

/// Runs a short `lesson check NAME` in the working directory `directory`.
fn check_from(directory: &Path, name: &str) -> Output {
    lab(&["lesson", "check", name, "--seeds", "1", "--moments", "0"]).current_dir(directory).output().unwrap()
}

#[test]
fn a_name_selects_the_edited_files_or_else_the_built_in_lesson() {
    let checkout = TempDir::new().unwrap();
    let output = check_from(checkout.path(), "keys");
    assert!(output.status.success() && stdout(&output).starts_with("keys "), "{output:?}");
    assert!(stderr(&output).contains("the built-in lesson keys"), "{output:?}");

    let lesson = checkout.path().join("lessons/course/keys");
    fs::create_dir_all(&lesson).unwrap();
    fs::write(lesson.join("lesson.toml"), "garbage").unwrap();

    for (directory, name) in [
        (".", "keys"),
        (".", "lessons/keys"),
        (".", "lessons/course/keys"),
        ("lessons", "keys"),
        ("lessons/course", "keys"),
        ("lessons/course/keys", "keys"),
    ] {
        let output = check_from(&checkout.path().join(directory), name);
        assert_eq!(output.status.code(), Some(1), "{name} in {directory}");
        assert!(stdout(&output).contains("lessons/course/keys/lesson.toml:1: "), "{name} in {directory}: {output:?}");
    }
}

#[test]
fn only_a_built_in_lesson_must_name_its_right_options() {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("../lessons/course/keys");
    for (path, is_built_in) in [("lessons/course/keys", true), ("lessons/keys", false)] {
        let checkout = TempDir::new().unwrap();
        let lesson = checkout.path().join(path);
        fs::create_dir_all(&lesson).unwrap();
        for file in ["en.md", "quiz.toml", "exercise.toml"] {
            fs::copy(source.join(file), lesson.join(file)).unwrap();
        }
        let text = fs::read_to_string(source.join("lesson.toml")).unwrap();
        fs::write(lesson.join("lesson.toml"), text.replace("]\nright = ", "]\n# right = ")).unwrap();

        let output = check_from(checkout.path(), path);
        assert_eq!(output.status.success(), !is_built_in, "{output:?}");
        assert_eq!(stdout(&output).contains("does not name its right option"), is_built_in, "{output:?}");
    }
}
