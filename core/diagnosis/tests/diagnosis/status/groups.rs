//! The status of groups, which must not depend on the views that were drawn earlier.

use lab_diagnosis::status::{Level, Problem, trend};
use lab_runtime::metrics::LagStatus;

use super::run::Run;

#[test]
fn records_that_wait_for_no_consumer_are_a_problem_of_the_view() {
    for (scenario, lines, symptom) in [
        ("shop,session.timeout.ms=6000", &["kill A", "kill B", "8s"][..], "Group billing has stopped"),
        ("shop", &["stop A", "stop B", "2s"], "Group billing has stopped"),
        ("exactly-once", &["8s", "kill T1", "11s"], "Group T1 has stopped"),
        ("share-groups", &["10s", "stop A", "stop B", "stop C", "2s"], "Group workers has stopped"),
        // The members learn of a new partition only with their next metadata refresh.
        ("groups,P1.metadata.max.age.ms=1000", &["admin grow orders 7", "8s"], "Group billing is not reading orders-6"),
    ] {
        let health = Run::after(&format!("{scenario},controllers=1"), lines).health_with(&[]);
        assert!(health.problem == Problem::Lag && health.symptom.ends_with(symptom), "{scenario}: {health:?}");
    }
}

#[test]
fn a_group_without_members_is_healthy_while_no_record_waits() {
    let run = Run::after("shop,controllers=1,quiet", &["produce orders ana 1", "stop A", "stop B"]);
    assert_eq!(run.health().level, Level::Healthy);
}

#[test]
fn a_rebalance_lasts_until_every_partition_has_a_consumer() {
    for scenario in ["shop", "groups", "shop,group.protocol=consumer"] {
        let mut run = Run::after(&format!("{scenario},controllers=1"), &["6s"]);
        let partitions = run.view.consumers().map(|it| it.positions.len()).sum::<usize>();
        run.act(&run.parse("another-consumer A"));

        let mut is_rebalancing = Vec::new();
        for _ in 0..12_000 {
            // Nothing changes for a consumer without an event.
            let seen = run.events.len();
            run.advance(1);
            if run.events.len() == seen {
                continue;
            }
            run.view = run.world.view();

            let problem = run.health_with(&[]).problem;
            let read = run.view.consumers().map(|it| it.positions.len()).sum::<usize>();
            assert!(
                problem == Problem::Rebalance || (problem == Problem::None && read == partitions),
                "{}",
                run.line()
            );
            is_rebalancing.push(problem == Problem::Rebalance);
            is_rebalancing.dedup();
            if is_rebalancing.len() == 3 {
                break;
            }
        }
        assert_eq!(is_rebalancing, [false, true, false], "{scenario}");
        assert!(
            run.view.consumers().filter(|it| !it.positions.is_empty()).count() == 3,
            "{scenario} is healthy too early"
        );
    }
}

#[test]
fn the_events_show_the_trend_that_sampling_every_second_finds() {
    for (line, expected) in [
        ("consumer A processing 0", LagStatus::Ok),
        ("consumer A pause orders-0", LagStatus::Stalled),
        ("consumer A processing 1200", LagStatus::Warning),
        ("stop A", LagStatus::Stopped),
    ] {
        let mut run = Run::after("shop,controllers=1,without=B,max.poll.records=2", &[line, "24s"]);
        for _ in 0..6 {
            run.wait(1000);
            let traced = trend::lag_status(&run.view, &run.events, &run.view.groups()[0]);
            assert_eq!([traced, run.evidence().lag.first().map(|it| it.1)], [Some(expected); 2], "{line}");
        }

        let recent = &run.events[run.events.partition_point(|it| run.view.at.ms_since(it.at) > 10_000)..];
        assert_eq!(trend::lag_status(&run.view, recent, &run.view.groups()[0]), None, "evicted events hide the trend");
    }
}
