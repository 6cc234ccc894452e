//! What becomes of the transaction or the record locks of a client that goes silent.

use lab_common::time::Time;
use lab_diagnosis::{Subject, narrative::HarmKind};
use lab_runtime::{
    trace::{EventKind, GroupEvent, ShareOutcome},
    view::ClusterView,
};
use lab_sim::sim::Scenario;

use super::{
    endings::{assert_ending, latest},
    history::{self, reported},
    run::{Run, text},
};

fn open(scenario: &str) -> Run {
    Run::new(scenario, 0x7F3A, Scenario::parse(scenario).unwrap().opens_at)
}

fn wait_for(run: &mut Run, matches: fn(&EventKind) -> bool) {
    let seen = run.trace.len();
    while !run.trace[seen..].iter().any(|it| matches(&it.kind)) {
        assert!(run.world.now() < Time::from_ms(60_000), "the event never occurred");
        run.wait(10);
    }
}

/// Runs until the first batch of the first transaction has been acknowledged.
fn in_first_transaction() -> Run {
    let mut run = Run::new("transactions,P1.transaction.timeout.ms=4000", 0x7F3A, Time::ZERO);
    wait_for(&mut run, |it| matches!(it, EventKind::BatchAcked { .. }));
    run.wait(100);
    run.opened = run.world.now();
    run
}

#[track_caller]
fn assert_subject_is_held_back(run: &Run, view: &ClusterView) {
    let Some(Subject::Partition(partition)) = latest(run).subject else { panic!("no partition is the subject") };
    let mut logs = view.nodes.iter().filter_map(|it| view.replica(it.id, &partition));
    assert!(logs.any(|it| it.is_leader && it.last_stable_offset < it.high_watermark), "{partition}");
}

#[test]
fn a_batch_that_is_in_flight_at_the_kill_is_aborted_too() {
    let mut run = in_first_transaction();
    while !run.world.view().producers().flat_map(|it| &it.batches).any(|it| it.in_flight) {
        run.wait(1);
    }
    run.script("kill:P1 1s").unwrap();
    let before = run.world.view();

    run.wait(14_000);
    let view = run.world.view();
    let aborted = history::aborted(&run, &before, &view);
    assert!(view.producers().all(|it| it.acked < aborted), "every aborted record was acknowledged");
    assert_eq!(reported(&run, &view, HarmKind::Aborted), aborted);
}

#[test]
fn a_first_transaction_times_out_after_a_kill_or_a_cut() {
    for fault in ["cut:P1:1 cut:P1:2 cut:P1:3 1s", "kill:P1 1s"] {
        let mut run = in_first_transaction();
        run.script(fault).unwrap();
        let before = run.world.view();

        run.wait(14_000);
        let view = run.world.view();
        let lines = text(&[latest(&run)]);
        assert!(lines.contains("exceeded transaction.timeout.ms") && lines.contains(" aborted: "), "{lines}");
        assert_eq!(reported(&run, &view, HarmKind::Aborted), history::aborted(&run, &before, &view));
        assert_subject_is_held_back(&run, &before);
    }
}

#[test]
fn the_subject_is_a_partition_of_the_open_transaction() {
    let mut run = in_first_transaction();
    for _ in 0..3 {
        wait_for(&mut run, |it| matches!(it, EventKind::TransactionEnded { .. }));
        wait_for(&mut run, |it| matches!(it, EventKind::BatchAcked { .. }));
        run.script("pause:P1 1s").unwrap();
        assert_subject_is_held_back(&run, &run.world.view());
        run.script("resume:P1 1s").unwrap();
    }
}

#[test]
fn a_producers_own_abort_is_not_blamed_on_a_cut() {
    let mut run = open("transactions,P1.aborts=1");
    run.script("cut:P1:101").unwrap();
    wait_for(&mut run, |it| matches!(it, EventKind::TransactionEnded { committed: false, .. }));
    assert_eq!(reported(&run, &run.world.view(), HarmKind::Aborted), 0);
}

#[test]
fn a_kill_tells_whether_a_transaction_was_open() {
    let mut run = open("transactions");
    run.script("kill:P1 1s").unwrap();
    assert_ending(&run, &["* read_committed consumers*"]);

    let mut run = in_first_transaction();
    wait_for(&mut run, |it| matches!(it, EventKind::TransactionEnded { .. }));
    run.script("kill:P1 1s").unwrap();
    assert_ending(&run, &["You killed P1.", "P1 had no open transaction, *"]);
}

#[test]
fn a_share_consumers_records_go_to_other_members() {
    for (script, release) in
        [("kill:A 4s", "share session of A closed"), ("cut:A:1 cut:A:2 cut:A:3 1s kill:A 18s", "expired")]
    {
        let mut run = open("share-groups,opens=10000");
        wait_for(
            &mut run,
            |it| matches!(it, EventKind::Group(GroupEvent::Acquired { records, .. }) if records.client == "A"),
        );
        run.script(script).unwrap();

        let unlocked = run.trace.iter().map(|it| match &it.kind {
            EventKind::Group(GroupEvent::Settled {
                records,
                outcome: ShareOutcome::SessionClosed | ShareOutcome::LockExpired,
                archived: false,
            }) => records.last - records.first + 1,
            _ => 0,
        });
        assert_ending(&run, &[&format!("{} record* that A had locked * delivered to *", unlocked.sum::<i64>())]);
        assert!(text(&[latest(&run)]).contains(release), "{:#?}", latest(&run));
    }
}

#[test]
fn an_idle_share_consumer_holds_no_locks() {
    let mut run = open("share-groups,opens=10000,A.processing=0");
    wait_for(
        &mut run,
        |it| matches!(it, EventKind::Group(GroupEvent::Settled { records, .. }) if records.client == "A"),
    );
    run.script("kill:A 1s").unwrap();
    assert_ending(&run, &["A held no record locks, *"]);
}
