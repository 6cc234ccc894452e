//! The problems of applications.

use super::run::Run;

const BASE: &str =
    "controllers=1\nbrokers=1\noffsets.topic.num.partitions=1\ntopic orders\ntopic other\ntable rows\nproducer P1";

/// Simulates an application with the given `settings`, runs `commands`, and samples the cluster's health for five
/// seconds. Returns the samples as `symptom: cause` lines, without consecutive duplicates.
fn health_lines(settings: &str, commands: &[&str]) -> Vec<String> {
    let mut run = Run::after(&format!("{BASE}\napplication T1 exactly-once=off {settings}"), commands);
    let mut lines = Vec::new();
    for _ in 0..500 {
        run.wait(10);
        let health = run.health();
        lines.push(format!("{}: {}", health.symptom, health.cause));
    }
    lines.dedup();
    lines
}

#[test]
fn only_a_record_that_is_retried_in_place_blocks_its_partition() {
    let healthy = "Healthy: all replicas are in sync";
    let blocked =
        "Application T1 is not advancing on orders-0: the partition is blocked while application T1 retries offset 0";
    for (settings, line) in [
        ("", blocked),
        ("processing=50", blocked),
        ("dead-letter=other", healthy),
        ("retry-topics=other on-error=skip", healthy),
        ("on-error=stop", "Application T1 is not advancing: application T1 has failed (IllegalStateException)"),
    ] {
        assert_eq!(health_lines(&format!("steps=fail {settings}"), &["produce orders ana x"]), [line], "{settings}");
    }
}

#[test]
fn an_unavailable_database_is_an_outage_only_for_its_users() {
    let lines = health_lines("steps=\"insert rows\"", &["kill database", "produce orders ana 1"]);
    assert_eq!(lines, ["Application T1 cannot process records: the database is down"]);
    let lines = health_lines("steps=parse", &["pause database"]);
    assert_eq!(lines, ["A dependency is unavailable: the database is paused"]);
}

#[test]
fn a_stopped_application_is_reported_unless_it_has_never_run() {
    let lines = health_lines("steps=parse", &["stop T1"]);
    assert_eq!(lines.last().expect("a line"), "Pipeline degraded: application T1 is down");
    assert_eq!(health_lines("steps=parse runs=later", &[]), ["Healthy: all replicas are in sync"]);
}

#[test]
fn a_restoring_store_is_named() {
    let lines = health_lines("steps=count changelog=other", &["produce orders ana 1", "stop T1", "start T1"]);
    assert!(lines.iter().any(|line| line.ends_with("restoring its state store from other")), "{lines:?}");
}
