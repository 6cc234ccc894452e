//! A sample of `kafka-lab fuzz` runs with all assertions on. Each must generate load, inject faults, and violate no
//! invariant.
//!
//! A seed's run changes with the generator, so a regression belongs in a scripted test (`core/testdata/sim`) instead.

use lab_sim::sim::fuzz;

#[test]
fn invariants_hold_in_the_sandbox() {
    assert_busy_and_correct(1, "sandbox");
}

#[test]
fn invariants_hold_with_consumer_groups() {
    for seed in 0..3 {
        assert_busy_and_correct(seed, "groups");
    }
}

#[test]
fn invariants_hold_during_operations() {
    assert_busy_and_correct(0, fuzz::ANY_OPERATIONS);
}

#[test]
fn invariants_hold_under_storage_faults() {
    assert_busy_and_correct(0, fuzz::ANY_STORAGE);
    assert_busy_and_correct(0, fuzz::ANY_DISKS);
}

#[test]
fn invariants_hold_with_tiered_storage() {
    assert_busy_and_correct(0, fuzz::ANY_TIERED);
}

#[test]
fn invariants_hold_in_a_secured_cluster() {
    assert_busy_and_correct(0, fuzz::ANY_SECURITY);
}

fn assert_busy_and_correct(seed: u64, scenario: &str) {
    let outcome = fuzz::run(seed, scenario).expect("the scenario exists");
    assert!(outcome.sim_ms >= 90_000, "the run was too short: {outcome:?}");
    assert!(outcome.faults >= 3, "too few faults were injected: {outcome:?}");
    assert!(outcome.acknowledged > 100, "too few batches were acknowledged: {outcome:?}");
    assert_eq!(outcome.violations, [""; 0], "seed {seed}: {}", outcome.link);
}

#[test]
fn three_seeds_in_four_run_as_real_nodes_do_unless_the_scenario_chooses() {
    let guarded = |text: &str| (0..8).filter(|seed| fuzz::scenario(*seed, text).unwrap().has_safeguards).count();
    for family in [fuzz::ALL, fuzz::ANY, fuzz::ANY_QUORUM, fuzz::ANY_SECURITY, fuzz::ANY_TIERED, fuzz::PIPELINES] {
        assert_eq!(guarded(family), 6, "{family}");
        assert_eq!(guarded(&format!("{family},safeguards=on")), 8, "{family}");
        assert_eq!(guarded(&format!("{family},safeguards=off")), 0, "{family}");
    }
    assert!(fuzz::run(0, fuzz::BUILT).unwrap().scenario.contains("safeguards=on"));
}
