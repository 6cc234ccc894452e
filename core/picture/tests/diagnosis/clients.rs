//! The problems of producers and consumers.

use lab_runtime::metrics::LagStatus;

use crate::run::Run;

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
