//! How narratives end for the application, with each count compared to the history checker's.

use lab_common::id::TopicPartition;
use lab_diagnosis::{
    Subject,
    narrative::{HarmKind, Narrative},
};

use super::{
    cases::{assert_lines, narrate, narrate_live, of_servers, run},
    history::{self, reported},
    run::{Run, isolate, text},
};

pub(super) fn latest(run: &Run) -> Narrative {
    run.narratives(&run.world.view()).pop().unwrap()
}

#[track_caller]
pub(super) fn assert_ending(run: &Run, lines: &[&str]) {
    let steps = latest(run).steps;
    let last: Vec<&str> = steps[steps.len() - lines.len()..].iter().map(|it| it.text.as_str()).collect();
    assert_lines(&last.join("\n"), lines);
}

/// Runs until the latest narrative is over. It must keep its subject, only gain steps, and read the same after a rewind.
fn finish(run: &mut Run) -> Narrative {
    let mut seen = Vec::new();
    for sample in 0..40 {
        // Little happens during a long time-out.
        run.wait(if sample < 12 { 1000 } else { 3000 });
        let now = latest(run);
        if !now.is_over {
            seen.push((run.world.view(), now));
            continue;
        }

        for (view, earlier) in seen {
            assert!(now.steps.starts_with(&earlier.steps) && now.subject == earlier.subject, "{earlier:#?} {now:#?}");
            assert_eq!(run.narratives(&view).pop(), Some(earlier));
        }
        return now;
    }
    panic!("never over: {:#?}", latest(run));
}

#[test]
fn a_failover_explains_its_wait() {
    let narrative = finish(&mut run("shop", "kill:1"));
    assert_eq!(narrative.subject, Some(Subject::Partition(TopicPartition::new("orders", 0))));
    let lines = [
        "You killed broker 1, the leader of orders-0.",
        "  Writes wait until the controller notices that broker 1 is silent.",
        "  With acks=all, other partitions stall too: broker 1 is still in their ISR.",
        "  * fenced it.",
        "  The coordinator of group billing moved to broker *",
        "  Broker 2 took over orders-0 after * No acknowledged record was lost.",
    ];
    assert_lines(&text(&[narrative]), &lines);
}

#[test]
fn uncommitted_records_are_read_twice() {
    let mut killed = run("shop", "6s kill:A");
    assert_eq!(finish(&mut killed).subject, Some(Subject::Group("billing".into())));
    let records = history::duplicated(&killed, &killed.world.view());
    assert_ending(&killed, &[&format!("{records} records were read twice: A had not committed their offsets.")]);
    assert!(!narrate_live(&killed, of_servers).0.contains("twice"), "brokers cannot tell what a poll returned");

    assert_ending(&run("shop", "stop:A 9s"), &["No record was read twice."]);

    let alone = run("sandbox", "kill:A 1s start:A 3s");
    let records = history::duplicated(&alone, &alone.world.view());
    assert_ending(&alone, &[&format!("{records} records were read twice: without a group, *")]);
}

#[test]
fn a_pause_without_a_rebalance_is_not_blamed_for_the_repeats_after_a_crash() {
    // In some of these, the consumer does not commit between the pause and the crash.
    for start in 5..10 {
        let killed = run("shop", &format!("{start}s pause:A 1s resume:A 1s kill:A 55s"));
        let view = killed.world.view();

        let repeats = latest(&killed).harms.into_iter().filter(|it| it.kind == HarmKind::ReadTwice);
        assert_eq!(repeats.map(|it| it.records).sum::<u64>(), history::duplicated(&killed, &view), "after {start} s");
    }
}

#[test]
fn blocked_writes_stay_in_view_until_they_resume() {
    for (fault, ending, repair) in [
        ("kill:2 12s kill:3 70s", "Writes with acks=all cannot succeed: * min.insync.replicas=2.", "start:3 3s"),
        ("kill:1 kill:2 kill:3 15s", "Writes to * it is offline *", "start:1 start:2 start:3 15s"),
        ("kill:101 kill:102 5s kill:1 5s", "Writes to * need a majority to fence broker 1.", "start:101 15s"),
        ("cut:P1:1 10s", "The records of P1 for orders-0 wait*", "heal 2s"),
    ] {
        let mut run = run("shop", fault);
        let view = run.world.view();
        assert_ending(&run, &[ending]);
        assert!(latest(&run).is_over && reported(&run, &view, HarmKind::Blocked) > 0, "{fault}");

        run.script(repair).unwrap();
        assert_ending(&run, &["Writes resumed after *"]);
        assert!(run.narratives.harms(&run.world.view(), run.opened).iter().all(|it| it.kind != HarmKind::Blocked));
    }
}

#[test]
fn an_abandoned_transaction_is_aborted() {
    for (script, reason) in [("1s", "* exceeded transaction.timeout.ms, *"), ("start:P1 1s", "P1 restarted, so *")] {
        let mut run = run("transactions,P1.transaction.timeout.ms=5000", "2s kill:P1 1s");
        let before = run.world.view();
        assert_ending(&run, &["* read_committed consumers wait at the last stable offset."]);

        run.script(script).unwrap();
        finish(&mut run);
        let records = history::aborted(&run, &before, &run.world.view());
        assert_ending(&run, &[reason, &format!("{records} record* aborted: *")]);
    }
}

#[test]
fn retention_overtakes_a_slow_consumer() {
    let run = run("short-retention,controllers=1", "150s");
    let view = run.world.view();
    let skipped = history::skipped(&run, &view, view.consumers().find(|it| it.name == "B").unwrap());

    assert_ending(
        &run,
        &["Retention deleted *", "B is behind *", &format!("B skipped {skipped} records: retention *")],
    );
    assert_eq!(reported(&run, &view, HarmKind::Skipped), skipped);
}

#[test]
fn a_paused_leader_takes_writes_only_once_it_is_resumed() {
    let reported = narrate("shop", "pause:3 12s resume:3 5s");
    assert!(reported.find("You resumed broker 3").unwrap() < reported.find("Stale leader 3").unwrap(), "{reported}");
}

#[test]
fn routine_activity_and_a_seek_are_harmless() {
    for (scenario, script, narratives) in [
        ("transactions", "10s", 0),
        ("compaction", "20s", 0),
        ("share-groups", "20s", 0),
        ("sandbox", "consumer:A:seek:orders-0:beginning 3s", 1),
    ] {
        let run = run(scenario, script);
        let view = run.world.view();
        assert_eq!(run.narratives(&view).len(), narratives, "{scenario}");
        assert_eq!(run.narratives.harms(&view, run.opened), [], "{scenario}");
    }
}

#[test]
fn without_a_majority_an_isolated_broker_blocks_writes() {
    let mut run = run("sandbox", &format!("kill:101 kill:102 4s {} 2s", isolate(1)));
    assert_ending(&run, &["Writes to * are blocked: the controllers need a majority to change its ISR."]);

    // A broker that has already been replaced blocks nothing, even though it still acts as a leader.
    run.script("start:101 18s kill:101 4s").unwrap();
    assert_eq!(run.narratives.harms(&run.world.view(), run.opened), []);
}
