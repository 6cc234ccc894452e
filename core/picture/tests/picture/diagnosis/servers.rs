//! The problems of brokers and controllers.

use lab_picture::diagnosis::{Health, Level, Problem};

use super::run::Run;

fn after(scenario: &str, lines: &[&str], wait_ms: u64) -> Health {
    let mut run = Run::after(scenario, lines);
    // No partition has priority.
    run.focus.partition = -1;
    run.wait(wait_ms);
    run.health()
}

#[test]
fn each_fault_is_named_with_its_cause() {
    for (scenario, lines, wait_ms, level, text) in [
        ("sandbox", &[][..], 0, Level::Healthy, "Healthy: all replicas are in sync"),
        ("two-racks", &["lose-rack a"], 20_000, Level::Outage, "Writes stopped: no controller majority (1 of 3)"),
        ("two-racks", &["lose-rack b"], 20_000, Level::Outage, "more: 1 in sync, min.insync.replicas=2"),
        ("sandbox", &["kill 1"], 0, Level::Outage, "is unavailable: its leader, broker 1, is down"),
        ("sandbox", &["kill 1"], 12_000, Level::Degraded, "and 2 more are under-replicated: broker 1 is down"),
        ("sandbox", &["kill 101", "kill 102"], 5000, Level::Degraded, "no controller majority (1 of 3)"),
        ("sandbox", &["cut 1 2", "cut 1 101", "cut 1 102", "cut 1 103"], 0, Level::Outage, "1 reaches neither"),
        ("sandbox", &["cut 1 2"], 0, Level::Outage, "is unreachable but still in the ISR"),
        ("tiered", &["remote-storage cut"], 0, Level::Degraded, "Remote storage is unavailable: old offsets"),
        ("disks", &["disk-fail 1 2"], 12_000, Level::Degraded, "offline log directory: /disk2 has failed"),
        (
            "sandbox",
            &["add-broker", "5s", "pause 4", "admin reassign orders-0 1,2,4"],
            0,
            Level::Degraded,
            "Reassignment of orders-0 is stalled",
        ),
        ("groups", &["kill A"], 0, Level::Outage, "consumer A is down"),
        ("brokers=3, broker 3 cluster.id=other", &[], 5000, Level::Degraded, "Broker 3 is not serving"),
    ] {
        let health = after(scenario, lines, wait_ms);
        let line = format!("{}: {}", health.symptom, health.cause);
        assert!((health.problem == Problem::None) == (level == Level::Healthy), "{line}");
        assert!(health.level == level && line.contains(text), "{scenario} {lines:?}: {health:?}");
    }
}

#[test]
fn the_countdown_ends_at_the_election() {
    let mut run = Run::after("sandbox", &["kill 1"]);
    run.focus.partition = -1;
    let (_, left_ms) = run.health().countdown.expect("a countdown");

    let [before, elected, led] = [left_ms - 5, 10, 45].map(|ms| {
        run.wait(ms);
        run.health()
    });
    assert!(before.level == Level::Outage && before.countdown.is_some(), "{before:?}");
    assert!(elected.symptom.ends_with("changing leader") && elected.countdown.is_none(), "{elected:?}");
    assert_eq!(led.level, Level::Degraded);
}
