//! The problems of producers and consumers.

use lab_diagnosis::status::{Level, Problem};
use lab_runtime::metrics::LagStatus;

use super::run::Run;

#[test]
fn no_client_problem_is_called_healthy() {
    const ONE: &str = "controllers=1,brokers=1,topic orders partitions=1 rf=1";
    const SECURED: &str = "listener CLEAR protocol=SASL_PLAINTEXT mechanisms=PLAIN,user ana,authorizer=on";
    const TRANSACTIONAL: &str = "transaction.state.log.replication.factor=1,transaction.state.log.min.isr=1,\
                                     producer P1 transactional.id=shop transaction=40000";
    let stalled = [("billing".to_owned(), LagStatus::Stalled), ("audit".to_owned(), LagStatus::Stopped)];
    const SEND: &str = "produce orders a 1";
    let hanging = "A transaction is hanging on orders-0";
    for (scenario, lines, wait_ms, lag, expected) in [
        ("producer P1", &[SEND][..], 6000, &[][..], "Healthy"),
        ("producer P1", &[], 0, &stalled, "Group billing is stalled"),
        ("producer P1 linger.ms=20000", &[SEND], 6000, &[], "Producer P1 is not sending"),
        ("producer P1", &["admin config orders max.message.bytes 10", SEND], 0, &[], "Producer P1 cannot write"),
        (&format!("{SECURED},producer P1 user=ana"), &[SEND], 6000, &[], "Client P1 is not authorized"),
        (TRANSACTIONAL, &[SEND], 6000, &[], "Healthy"),
        (TRANSACTIONAL, &[SEND, "pause P1"], 6000, &[], hanging),
        (TRANSACTIONAL, &[SEND], 20_000, &[], hanging),
    ] {
        let mut run = Run::after(&format!("{ONE},{scenario}"), lines);
        run.wait(wait_ms);
        assert_eq!(run.health_with(lag).symptom, expected, "{scenario}");
    }
}

#[test]
fn a_client_is_reported_only_if_it_was_interrupted() {
    for (line, symptom) in [
        ("kill P1", "Producer P1 is down"),
        ("pause P1", "Producer P1 is paused"),
        ("kill A", "Consumer A is down"),
        ("stop P1", "Healthy"),
        ("stop A", "Healthy"),
    ] {
        assert_eq!(Run::after("one-broker", &[line]).health().symptom, symptom, "{line}");
    }
}

#[test]
fn a_slow_consumer_falls_behind_until_retention_overtakes_it() {
    let mut run = Run::new("short-retention,controllers=1", 1);
    assert_eq!(run.line(), "Consumer B is falling behind: its lag keeps growing");

    let mut problems = Vec::new();
    for _ in 0..50 {
        run.wait(2000);
        problems.push(run.diagnosis().health.problem);
    }
    assert!(problems.contains(&Problem::Overtaken) && !problems.contains(&Problem::None), "{problems:?}");
}

#[test]
fn a_hanging_transaction_counts_down_to_its_abort() {
    let mut run = Run::after("transactions,P1.transaction=30000,P1.transaction.timeout.ms=15000", &["3s", "kill P1"]);
    let (_, left_ms) = run.health().countdown.expect("a countdown");

    run.wait(left_ms - 100);
    assert_eq!(run.health().problem, Problem::HangingTransaction);
    run.wait(600);
    assert_eq!(run.health().problem, Problem::ProducerDown);
}

#[test]
fn a_group_that_recovers_is_not_called_stalled() {
    let mut run = Run::after("shop", &["6s", "kill A", "40s"]);
    for _ in 0..150 {
        // The gap between the rebalance and the first fetch is brief.
        run.wait(if run.health().problem == Problem::StalledGroup { 500 } else { 40 });
        assert_ne!(run.health().problem, Problem::Lag, "{}", run.line());
    }
    assert_eq!(run.health().level, Level::Healthy);
}

#[test]
fn an_undisturbed_cluster_stays_healthy() {
    for scenario in ["shop", "transactions", "share-groups", "tiered"] {
        let mut run = Run::new(scenario, 0x7F3A);
        for _ in 0..50 {
            assert_eq!(run.line(), "Healthy: all replicas are in sync", "{scenario} at {:?}", run.view.at);
            run.wait(370);
        }
    }
}

#[test]
fn the_countdown_of_a_hanging_transaction_ignores_other_transactions() {
    let scenario = "transactions,P1.transaction=50000,P1.transaction.timeout.ms=55000";
    let mut run = Run::after(scenario, &["3s", "kill P1", "16s"]);
    let countdown = run.health().countdown.expect("a countdown");

    // A real cluster's view may lack the producer. An unrelated transaction times out first.
    run.view.clients.clear();
    for broker in run.view.nodes.iter_mut().flat_map(|node| &mut node.broker) {
        let Some(mut other) = broker.transactions.iter().find(|it| it.abort_timer.is_some()).cloned() else { continue };
        other.transactional_id = "other".into();
        other.producer_id += 100;
        other.partitions.clear();
        other.abort_timer.as_mut().unwrap().at = run.view.at.plus_ms(1);
        broker.transactions.push(other);
    }
    assert_eq!(run.health().countdown, Some(countdown));
}
