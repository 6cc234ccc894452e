//! Tests that lessons can be passed on real processes, by their solution scripts and by their exercises.

use crate::{
    lab::{run, stderr},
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
