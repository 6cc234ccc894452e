//! Shows that plain `cargo test` detects a bug in each area of the engine.

use anyhow::{Context, Result, ensure};

use super::{Bug, has_failing_test};

/// For each area, a bug that its test in `native/tests/essentials/areas.rs` detects.
const DETECTED: [&str; 17] = [
    "CommitWithoutMajority",
    "RemovedVoterCounts",
    "FencedInIsr",
    "AcksAllAtOnce",
    "ProducersUnknownToFollowers",
    "RemoteReadIgnoresEpoch",
    "OnlineAfterFailedSync",
    "DirectoryFailureSpreads",
    "NewestValueGoes",
    "AssignmentNotLogged",
    "AssignedBeforeRevoked",
    "StandbyReadsAborted",
    "ShareLockLimitIgnored",
    "OpenTransactionRead",
    "ExpiredSessionServed",
    "RetryBehindNewer",
    "DelayedRetrySkipped",
];

/// Injects one of `all` bugs into each area, and fails unless the area's test then fails.
pub(super) fn check(all: &[Bug]) -> Result<()> {
    for bugs in all.chunk_by(|a, b| a.of == b.of) {
        let area = &bugs[0].of;
        let bug = bugs.iter().find(|bug| DETECTED.contains(&bug.name.as_str()));
        let bug = bug.with_context(|| format!("add a bug of {area} to DETECTED in {}", file!()))?;

        let test = format!("areas::{}", area.replace(' ', "_"));
        let is_detected = has_failing_test(&bug.name, &["--test=essentials", "--", "--exact"], &test)?;
        ensure!(is_detected, "`cargo test {test}` passes with the bug {}", bug.name);
        println!("{}: `cargo test {test}` fails", bug.name);
    }
    Ok(())
}
