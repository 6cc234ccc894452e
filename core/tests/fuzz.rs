//! What `kafka-lab fuzz` does by the hundred, once with every assertion of a test: its worlds are busy, unkind, and keep their
//! promises.

use lab_core::sim;

#[test]
fn a_world_is_busy_and_keeps_its_promises() {
    let outcome = sim::fuzz::run(1, "sandbox").expect("the scenario has a name");
    assert!(outcome.sim_ms >= 90_000, "{outcome:?}");
    assert!(outcome.faults >= 3, "{outcome:?}");
    assert!(outcome.acknowledged > 100, "it hardly produced anything: {outcome:?}");
    assert!(outcome.violations.is_empty(), "{:?}", outcome.violations);
}

/// A leader that had slept acted on an ISR that was out of date, and took for safe what one replica had.
#[test]
fn a_leader_that_slept_keeps_its_high_watermark() {
    keeps_its_promises(880_009, "sandbox");
}

/// A producer waited for ever for a coordinator that was fenced between two of its attempts to connect.
#[test]
fn a_producer_looks_for_another_coordinator() {
    keeps_its_promises(16, "exactly-once");
}

/// A consumer lost a partition, got it back, and took the late answer of its old leader for that of the new one.
#[test]
fn a_late_answer_moves_no_consumer() {
    keeps_its_promises(23_718, "any");
}

/// As on 4.3.1, a leader that was restarted serves a transaction whose marker lies above its high watermark.
#[test]
fn a_marker_from_before_a_restart_counts() {
    keeps_its_promises(22_479, "any");
}

/// What the old leader commits after an unclean election is no part of the history that compaction has to keep.
#[test]
fn a_deposed_leader_makes_no_history() {
    keeps_its_promises(30_468, "any");
}

/// A replica that has cut its log remembers as little of its producers as one that was started again.
#[test]
fn a_leader_that_cut_its_log_knows_one_batch() {
    keeps_its_promises(47_964, "any");
}

/// A broker that was closing its logs asked to be woken for a verification that it would never try again.
#[test]
fn a_closing_broker_does_not_spin() {
    keeps_its_promises(53_583, "any");
}

/// As on 4.3.1, a static member that ended between two cooperative rounds leaves a partition unread until the next rebalance.
#[test]
fn a_partition_waits_for_the_next_rebalance() {
    keeps_its_promises(62_439, "all");
}

fn keeps_its_promises(seed: u64, scenario: &str) {
    let outcome = sim::fuzz::run(seed, scenario).expect("the scenario has a name");
    assert!(outcome.violations.is_empty(), "{:?}", outcome.violations);
}
