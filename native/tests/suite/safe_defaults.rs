//! Commands that could lose or change data do the right thing by default, or stop before they change anything.

use std::process::Output;

use kafka_lab::testing::TestCluster;

use crate::lab::{lab, stderr, stdout};

/// Runs the command whose arguments are the words of `line`.
fn run(cluster: &TestCluster, line: &str) -> Output {
    lab(&Vec::from_iter(line.split(' '))).args(["--bootstrap", cluster.bootstrap_servers()]).output().unwrap()
}

#[track_caller]
fn printed(cluster: &TestCluster, line: &str) -> String {
    let output = run(cluster, line);
    assert!(output.status.success(), "{line}: {output:?}");
    stdout(&output)
}

#[track_caller]
fn assert_fails(cluster: &TestCluster, line: &str, cause: &str) {
    let output = run(cluster, line);
    assert!(!output.status.success() && stderr(&output).contains(cause), "{line}: {output:?}");
}

#[test]
fn only_ordinary_topics_are_deleted() {
    let cluster = TestCluster::builder().topic("orders", 1).topic("_schemas", 1).topic("_mine", 1).start().unwrap();
    printed(&cluster, "topics create __remote_log_metadata");
    printed(&cluster, "produce orders --value tea");
    printed(&cluster, "consume orders --group billing --exit");

    let before = printed(&cluster, "topics list");
    for internal in ["__consumer_offsets", "_schemas", "__remote_log_metadata"] {
        for command in ["delete", "delete orders", "delete --dry-run", "empty"] {
            assert_fails(&cluster, &format!("topics {command} {internal}"), "is an internal topic");
        }
    }
    assert_eq!(printed(&cluster, "topics list"), before);
    assert_eq!(printed(&cluster, "topics delete orders _mine"), "deleted topic orders\ndeleted topic _mine\n");
}
