//! A sample of `kafka-lab fuzz` runs with debug assertions on. Each must generate load, inject faults, and violate no
//! invariant.

use lab_core::sim;

#[test]
fn a_world_is_busy_and_keeps_its_promises() {
    let outcome = sim::fuzz::run(1, "sandbox").expect("the scenario has a name");
    assert!(outcome.sim_ms >= 90_000, "{outcome:?}");
    assert!(outcome.faults >= 3, "{outcome:?}");
    assert!(outcome.acknowledged > 100, "it hardly produced anything: {outcome:?}");
    assert!(outcome.violations.is_empty(), "{:?}", outcome.violations);
}

/// Regression: a leader that had been paused acted on a stale ISR, and treated records on a single replica as
/// committed.
#[test]
fn a_leader_that_slept_keeps_its_high_watermark() {
    assert_invariants_hold(880_009, "sandbox");
}

/// Regression: a producer waited forever for a coordinator that was fenced between two connection attempts.
#[test]
fn a_producer_looks_for_another_coordinator() {
    assert_invariants_hold(16, "exactly-once");
}

/// Regression: a consumer lost a partition, regained it, and mistook the old leader's late response for the new
/// leader's.
#[test]
fn a_late_answer_moves_no_consumer() {
    assert_invariants_hold(23_718, "any");
}

/// As in Kafka 4.3.1, a restarted leader serves a transaction whose marker is above its high watermark.
#[test]
fn a_marker_from_before_a_restart_counts() {
    assert_invariants_hold(22_479, "any");
}

/// Records that the old leader commits after an unclean election are not part of the history that compaction must
/// retain.
#[test]
fn a_deposed_leader_makes_no_history() {
    assert_invariants_hold(30_468, "any");
}

/// A replica that has truncated its log keeps as little producer state as one that has restarted.
#[test]
fn a_leader_that_cut_its_log_knows_one_batch() {
    assert_invariants_hold(47_964, "any");
}

/// Regression: a broker that was closing its logs kept requesting wake-ups for a verification that it would never
/// retry.
#[test]
fn a_closing_broker_does_not_spin() {
    assert_invariants_hold(53_583, "any");
}

/// As in Kafka 4.3.1, a static member that exits between two cooperative rounds leaves a partition unread until the
/// next rebalance.
#[test]
fn a_partition_waits_for_the_next_rebalance() {
    assert_invariants_hold(62_439, "all");
}

fn assert_invariants_hold(seed: u64, scenario: &str) {
    let outcome = sim::fuzz::run(seed, scenario).expect("the scenario has a name");
    assert!(outcome.violations.is_empty(), "{:?}", outcome.violations);
}
