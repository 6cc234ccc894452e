//! Harm in the status line, and the answer to "Why?".

use lab_diagnosis::status::Problem;
use lab_runtime::trace::EventKind;
use lab_sim::sim::Outcome;

use super::run::Run;

#[test]
fn a_loss_is_a_problem_until_soon_after_its_repair() {
    let isolate = ["cut 1 2", "cut 1 3", "cut 1 101", "cut 1 102", "cut 1 103"];
    let mut run = Run::after("sandbox,P1.acks=1", &isolate);
    run.script(&["20s", "heal", "12s"]);
    let lost = format!("{} acknowledged records", Outcome::of(&run.world).lost);

    assert_eq!(run.line(), format!("The cluster lost {lost}: its replicas are in sync again"));
    let why = run.diagnosis().why(&run.view, &run.events);
    assert!(why.contains(&lost) && why.contains("With acks=all and min.insync.replicas=2"), "{why}");
    assert_eq!(run.health().cause, "all replicas are in sync", "a lesson does not reveal the loss");

    run.wait(15_000);
    assert_eq!(run.line(), format!("Healthy: all replicas are in sync. {lost} were lost earlier"));
}

#[test]
fn why_finds_a_fault_that_the_status_does_not_name() {
    let run = Run::after("sandbox", &["kill 101", "kill 102"]);
    let kill = run.events.iter().find(|it| it.kind == EventKind::Killed).unwrap();

    let why = run.diagnosis().why(&run.view, &run.events);
    assert!(why.starts_with(&kill.text(&run.view)) && why.contains(Problem::LostMajority.rule()), "{why}");
}

#[test]
fn skipped_offsets_are_an_upper_bound_if_some_hold_no_record() {
    const CLUSTER: &str = "controllers=1\nbrokers=1\nlog.retention.check.interval.ms=1000\nlog.cleaner.backoff.ms=500\n\
                           transaction.state.log.replication.factor=1\ntransaction.state.log.min.isr=1\n\
                           transaction.state.log.num.partitions=1\nconsumer B subscribe=orders\n\
                           topic orders partitions=1 rf=1 retention.ms=4000 segment.ms=1000";
    for variant in
        ["\nproducer P1 transactional.id=shop transaction=500", "cleanup.policy=\"compact,delete\"\nproducer P1"]
    {
        let scenario = format!("{CLUSTER} {variant}\ntraffic orders every=300 keys=30");
        let run = Run::after(&scenario, &["3s", "pause B", "40s", "resume B", "2s"]);
        assert!(run.line().starts_with("Up to "), "{variant}: {}", run.line());

        let mut steps = run.diagnosis().narratives.into_iter().flat_map(|it| it.steps);
        assert!(steps.any(|it| it.text.starts_with("B skipped up to ")), "{variant}");
    }
}
