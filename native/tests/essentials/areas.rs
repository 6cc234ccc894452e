//! One scripted simulation of `core/testdata/sim` for each area of the engine, as `kafka-lab mutations` names them. Each
//! checks all invariants, and its expected output.
//!
//! The stage `mutations` injects a bug into each area, and requires that the area's test fails.

use lab_sim::sim::script;

macro_rules! scripts {
    ($($area:ident: $file:literal,)+) => {$(
        #[test]
        fn $area() {
            let run = |text: &str| script::run(text).map_err(|why| why.to_string());
            lab_testkit::files::compare_one(concat!("sim/", $file), run);
        }
    )+};
}

scripts! {
    raft: "quorum.txt",
    dynamic_quorum: "dynamic-quorum.txt",
    controller: "election.txt",
    replication: "isr.txt",
    log: "idempotence.txt",
    tiered_storage: "tiered-invariants.txt",
    failed_syncs: "failed-sync.txt",
    log_directories: "log-dirs-invariants.txt",
    compaction: "deposed-leader-compaction.txt",
    groups: "group-coordinator.txt",
    consumer_groups: "consumer-protocol-join.txt",
    streams_groups: "streams-applications.txt",
    share_groups: "share-invariants.txt",
    transactions: "exactly-once.txt",
    security: "security-open-sessions.txt",
    clients: "one-in-flight.txt",
    applications: "goals-pipelines.txt",
}
