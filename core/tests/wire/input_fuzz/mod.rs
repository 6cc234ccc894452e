//! A sample of the millions of inputs that `cargo xtask input-fuzz` runs. Malformed requests, responses, batches, snapshots
//! and files must result in a response, a closed connection or an error, never in a panic or in memory use out of
//! proportion to their size.

mod kinds;

/// Fuzzes the target named `kind`, such as `requests`, with the seeds `0..blocks`. Each seed generates `kinds::BLOCK`
/// inputs.
fn sample(kind: &str, blocks: u64) {
    assert!(kinds::NAMES.contains(&kind));
    let run = kinds::by_name(kind).expect("a kind");
    (0..blocks).for_each(run);
}

#[test]
fn requests_are_answered_or_closed() {
    sample("requests", 150);
}

#[test]
fn responses_are_taken_or_rejected() {
    sample("responses", 150);
}

#[test]
fn batches_are_read_or_rejected() {
    sample("batches", 150);
}

#[test]
fn snapshots_are_loaded_or_rejected() {
    sample("snapshots", 150);
}

#[test]
fn files_are_recovered_or_rejected() {
    sample("files", 100);
}

#[test]
fn logins_succeed_only_with_the_password() {
    sample("logins", 30);
}
