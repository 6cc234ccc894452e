//! The problems of brokers and controllers.

use lab_diagnosis::status::{Health, Level, Problem};
use lab_picture::motion::{Delay, LiveScheduler, Source};
use lab_runtime::trace::EventKind;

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
        ("sandbox", &["cut 102 103"], 0, Level::Degraded, "controller 102 cannot reach controller 103"),
        ("sandbox", &["cut 1 103", "cut 2 103", "cut 102 103"], 0, Level::Degraded, "and 2 other nodes"),
        (
            "sandbox",
            &["cut 1 2", "cut 1 3", "cut 1 101", "cut 1 102", "cut 1 103"],
            45_000,
            Level::Degraded,
            "1 is isolated",
        ),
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

#[test]
fn a_real_broker_that_was_unfenced_since_its_last_report_is_registered() {
    let mut run = Run::after("sandbox", &["kill 1", "11s"]);
    run.act(&run.parse("start 1"));
    let mut delay = Delay::default();
    delay.add_report(run.world.view());

    let reported = run.events.len();
    while !run.events[reported..].iter().any(|it| matches!(it.kind, EventKind::BrokerUnfenced { .. })) {
        run.advance(1);
    }
    delay.add_events(run.events[reported..].to_vec());
    delay.advance(&mut LiveScheduler::new(Source::Real), run.world.now().plus_ms(20_000));

    run.view = delay.view(run.world.now()).unwrap();
    assert_eq!(run.health().cause, "broker 1 is not in sync yet");
}
