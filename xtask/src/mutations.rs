//! `cargo xtask mutations`: mutation testing. Injects one bug at a time (`core/common/src/mutations.rs`) and prints which check
//! detects it, to show that the checkers work. A run of all bugs records its result in `docs/results`.
//!
//! # Add an invariant and its mutation
//!
//! 1. Write the checker in a new file in `core/sim/src/sim/check`, and state the invariant in its opening comment. Give
//!    it a field in `Checks`, and call it from that directory's `mod.rs`. Do not reuse the engine's logic, or both can
//!    be wrong in the same way. For lost, duplicated or reordered records, feed the history checker in `core/history`.
//! 2. Where Kafka makes no guarantee, waive the check only for the affected partition and time span. Count each such
//!    case with a variant of `Exemption`, whose comment gives its cause, scope, end, class and test.
//! 3. Add a bug that violates the invariant to `bugs!` in `core/common/src/mutations.rs`, with a doc comment that
//!    starts with `Injected bug:`. Inject it with `bug!` on a line of its own, so that the code without that line is
//!    the correct rule.
//! 4. Run `cargo xtask mutations NAME`. If no seed detects the bug, extend the fuzzer's clusters in
//!    `core/sim/src/sim/fuzz/any.rs`. Failing that, write a scripted test and list it, with the reason, in `BY_TEST` in
//!    this file.
//! 5. Run `cargo xtask mutations` to record its seed.

mod essentials;

use std::{
    fmt,
    path::{Path, PathBuf},
    sync::Mutex,
    time::Instant,
};

use anyhow::{Context, Result, bail, ensure};
use xshell::{Shell, cmd};

use crate::{
    cargo,
    lab::{self, Build},
    results::Origin,
};

/// Has a line `BUG SEED` for each bug that the fuzzer detected in the last complete run. That seed is tried first.
const SEEDS_FILE: &str = "xtask/mutation-seeds.txt";

/// The number of fuzzer seeds to try for each injected bug. A bug that is still undetected after that is considered out
/// of the fuzzer's reach.
const SEEDS: u64 = 300;

/// The text that `kafka-lab mutations` prints in place of an invariant when a seed does not end.
const HANG: &str = "hang";

/// Number of bugs tested in parallel.
const WORKERS: usize = 2;

/// The injectable bugs that the fuzzer does not detect yet, as (bug, name of the test that detects it, reason the
/// fuzzer misses it). `sim/NAME.txt` names a scripted test.
const BY_TEST: &[(&str, &str, &str)] = &[
    (
        "VoteForLongerLog",
        "raft::tests::script::scripts",
        "a leader has to append much while it is isolated, and its successor to die before the log is truncated",
    ),
    (
        "StandbyReadsAborted",
        "sim/streams-applications.txt",
        "an instance has to crash in a transaction whose changelog records its standby task has read",
    ),
    (
        "StandbyPromotedAsIs",
        "sim/streams-applications.txt",
        "a standby task has to be behind its changelog at the moment of its promotion",
    ),
    (
        "TruncateByLeaderAlone",
        "sim/interleaved-epochs.txt",
        "two unclean elections have to follow each other, with unreplicated records written in between",
    ),
    (
        "FlushOutlivesTruncation",
        "log::tests::text_files",
        "a log has to be truncated within one fsync, and power to be lost soon after",
    ),
    ("MoveIgnoresTruncation", "log::tests::text_files", "a replica has to truncate records that its move has copied"),
    (
        "HeartbeatInVain",
        "group::tests::groups_do_as_it_is_written",
        "a member has to keep processing for longer than its session while others wait for it",
    ),
    ("OffsetsOfLivingExpire", "group::tests::groups_do_as_it_is_written", "offsets are kept for days"),
    (
        "RetryBehindNewer",
        "sim/one-in-flight.txt",
        "a producer without sequences guarantees ordering only with one request in flight",
    ),
    (
        "RenumberedInFlight",
        "sim/interleaved-epochs.txt",
        "a leader that was elected uncleanly has to reject several new batches at once",
    ),
    ("CommitOfOldEpochs", "raft::tests::script::scripts", "three leaders have to follow each other within seconds"),
    ("NoCheckQuorum", "raft::tests::script::scripts", "no invariant covers an unreachable leader"),
    ("PreVoteDespiteLeader", "raft::tests::script::scripts", "nothing breaks: there is only an unnecessary election"),
    (
        "OldPartitionEpoch",
        "controller::tests::script::text_files",
        "leader and broker epochs already reject nearly all late requests",
    ),
    (
        "FencedJoinsIsr",
        "controller::tests::script::text_files",
        "leaders check first, and would have to learn of a fencing late",
    ),
    (
        "RebornJoinsIsr",
        "controller::tests::script::text_files",
        "leaders check first, and would have to learn of a registration late",
    ),
    ("DeadBrokerForgotten", "controller::tests::script::text_files", "no invariant covers dead brokers"),
    (
        "JoinAtHighWatermark",
        "replica::leader::tests::expands_only_beyond_the_start_of_the_epoch",
        "three leaders have to follow each other within seconds",
    ),
    (
        "LaggardStays",
        "replica::leader::tests::shrinks_after_the_limit_and_not_before",
        "no invariant covers lagging followers",
    ),
    (
        "OldGenerationCommits",
        "group::tests::groups_do_as_it_is_written",
        "an offset commit of an older generation has to arrive late, which happens in one run in ten",
    ),
    (
        "OldGenerationShares",
        "group::tests::groups_do_as_it_is_written",
        "a group leader's assignment of an older generation has to arrive late, within a rebalance",
    ),
    (
        "UnsafeOffsetsTold",
        "group::tests::groups_do_as_it_is_written",
        "no invariant covers the offsets returned to members",
    ),
    ("LastLeaderBeforeElr", "sim/last-resort.txt", "all replicas have to die, and one of them uncleanly"),
    ("RetentionOfUncommitted", "log::tests::text_files", "retention has to run while followers are down"),
    (
        "UnstableOffsetsTold",
        "group::tests::groups_do_as_it_is_written",
        "a rebalance has to end between a transaction's offsets and its marker",
    ),
    (
        "CompactedSegmentsStay",
        "a_crash_at_any_step_costs_nothing",
        "a simulated process dies between two inputs, and segments are swapped within one",
    ),
    (
        "AbortedBehindGap",
        "cleaning_changes_nothing_of_what_counts",
        "a consumer has to be positioned in that gap before the next segment is cleaned",
    ),
    (
        "CommitTakenBack",
        "sim/commit-that-takes-long.txt",
        "the response to a commit has to take longer than its producer waits",
    ),
    (
        "FencedCoordinatorAwaited",
        "sim/fenced-coordinator.txt",
        "a coordinator has to be fenced between two attempts to connect",
    ),
    (
        "StaleEpochCommits",
        "a_broker_answers_as_kafka_did",
        "a commit has to be delayed until its member has lost the partition and moved on",
    ),
    (
        "MoveWithoutRevocation",
        "partitions_go_where_the_java_client_sends_them",
        "no invariant covers two owners in successive generations",
    ),
    ("CommitOfUnread", "sim/group-seek.txt", "no invariant covers records that were never delivered"),
    (
        "ShareFailedWriteApplied",
        "sim/share-invariants.txt",
        "a state write has to fail for longer than the leader retries",
    ),
    ("ShareLockLimitIgnored", "sim/share-invariants.txt", "two members have to fall more than 100 records behind"),
    (
        "RecoveryPointOutlivesTruncation",
        "sim/failed-sync.txt",
        "a sync has to fail soon after a truncation below the checkpoint",
    ),
    ("SessionOutlivesToken", "an_expired_token_ends_its_session_and_cannot_renew_it", "scenarios have no OAUTHBEARER"),
    (
        "RevokedFetchServed",
        "a_revoked_permission_applies_to_the_idle_partitions_of_a_fetch_session",
        "the fuzzer misses it for an unknown reason",
    ),
    (
        "SplitBatchRenumbered",
        "sim/split-batch.txt",
        "the size limit has to be lowered while an appended batch waits for its retry",
    ),
    (
        "FailedDirectoryUnreported",
        "sim/log-dirs-invariants.txt",
        "a leader's directory has to stay failed while its broker runs",
    ),
    ("OfflineReplicaRecreated", "sim/log-dirs-invariants.txt", "a broker has to restart while a directory is offline"),
    (
        "DirectoryFailureNeverTimesOut",
        "sim/log-dirs-invariants.txt",
        "a directory has to fail while the controller is unreachable",
    ),
    (
        "CommittedRecordsDeleted",
        "sim/safeguards.txt",
        "the fuzzer's clients have stopped when it looks for records on the disks",
    ),
    ("ShortLogTrusted", "sim/safeguards.txt", "the one damaged file has to be the last segment of the next leader"),
    ("AbsentTopicDeleted", "sim/safeguards.txt", "the one damaged file has to be the metadata log of the only voter"),
    ("OneMarkerSuffices", "sim/log-dirs-invariants.txt", "one directory has to lose its clean-shutdown marker"),
    (
        "LeaderInFailedDirectory",
        "sim/log-dirs-invariants.txt",
        "no invariant covers the election of an offline replica",
    ),
    (
        "RemoteReadIgnoresEpoch",
        "sim/tiered-invariants.txt",
        "a leader has to copy records that an unclean election then discards",
    ),
    (
        "UnlistedTakenForDeleted",
        "sim/tiered-missing-disk.txt",
        "the remote log metadata has to be lost while a tiered replica survives",
    ),
    ("StoreIdentityIgnored", "sim/tiered-store-identity.txt", "a broker that restarts without its store has to lead"),
    (
        "RemoteFetchBlocksLocal",
        "sim/tiered-invariants.txt",
        "one fetch has to cover a remote and a local partition while the store fails",
    ),
    (
        "ShareArchivingNotResumed",
        "sim/share-dead-letters.txt",
        "a leader has to fail while a record waits for its dead letter",
    ),
    (
        "ShareLostDeadLetterNotRetried",
        "sim/share-dead-letters.txt",
        "a broker has to fail just before a dead letter is sent to it",
    ),
    ("AckBeforeFlush", "sim/flush.txt", "no invariant covers what `flush.messages` guarantees"),
    ("FetchBeforeFlush", "sim/flush.txt", "no invariant covers what `flush.messages` guarantees"),
];

/// The bugs that the `mutations` stage injects without `--full`. Each is in another component, and is detected within
/// seconds. The last one is detected by a test instead of the fuzzer.
const STAGE: [&str; 8] = [
    "CommitWithoutMajority",
    "FencedInIsr",
    "RetryAckedEarly",
    "AbortedValueCounts",
    "AssignedBeforeRevoked",
    "OpenTransactionRead",
    "UnfinishedCopyKept",
    "RetryBehindNewer",
];

/// A bug that mutation testing can inject, as listed by `kafka-lab mutations`: its name, component and description.
struct Bug {
    name: String,
    /// The part of Kafka Lab into which the bug is injected.
    of: String,
    what: String,
}

/// The result of testing one injected bug: the fuzzer seed or test that detected it, or `None` if it went undetected.
type Caught = Option<Detector>;

enum Detector {
    /// The fuzzer detected the bug. `seed` names the first failing run as "SEED in SCENARIO", and `what` describes the
    /// violated invariant or assertion.
    Fuzz {
        seed: String,
        what: String,
    },
    Test {
        name: &'static str,
        why: &'static str,
    },
}

impl fmt::Display for Detector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Fuzz { seed, what } => write!(f, "seed {seed}: {what}"),
            Self::Test { name, why } => write!(f, "the test `{name}`: {why}"),
        }
    }
}

/// Runs mutation testing: injects each bug in `names` in turn, and fails if one goes undetected. If `names` is empty,
/// it tests all bugs and records its result in `docs/results`.
pub(crate) fn mutations(names: &[String]) -> Result<()> {
    let program = build()?;
    let all = bugs(&program)?;
    let chosen = select(&all, names)?;
    let origin = if names.is_empty() { Origin::if_committed() } else { None };
    let hunts = detect_all(&program, &chosen, SEEDS)?;
    if let Some(origin) = origin {
        record(&origin, "mutations", &chosen, &hunts)?;
    }
    ensure_all_detected(&chosen, &hunts)
}

/// Runs the `mutations` stage of `cargo xtask test`: the bugs in [`STAGE`], or all if `is_full`, and one in each area
/// against plain `cargo test`. Returns the number of bugs that the first part left out. With an `origin`, records that
/// part.
pub(crate) fn stage(is_full: bool, origin: Option<&Origin>) -> Result<usize> {
    let program = build()?;
    let all = bugs(&program)?;
    let names = if is_full { Vec::new() } else { STAGE.map(String::from).to_vec() };
    let chosen = select(&all, &names).context("update STAGE in xtask/src/mutations.rs")?;
    let hunts = detect_all(&program, &chosen, SEEDS)?;
    if let Some(origin) = origin {
        record(origin, "test mutations --full --record", &chosen, &hunts)?;
    }
    ensure_all_detected(&chosen, &hunts).context("repeat with `cargo xtask mutations BUG`")?;
    essentials::check(&all)?;
    Ok(all.len() - chosen.len())
}

/// Returns the bugs with these `names`, or `all` if there are no names.
fn select<'a>(all: &'a [Bug], names: &[String]) -> Result<Vec<&'a Bug>> {
    if let Some(unknown) = names.iter().find(|name| all.iter().all(|bug| bug.name != **name)) {
        let known: Vec<&str> = all.iter().map(|bug| bug.name.as_str()).collect();
        bail!("unknown bug {unknown}; choose from {}", known.join(", "));
    }
    Ok(all.iter().filter(|bug| names.is_empty() || names.contains(&bug.name)).collect())
}

fn shell() -> Result<Shell> {
    let sh = Shell::new()?;
    sh.change_dir(crate::root());
    Ok(sh)
}

/// Builds the binary with the injectable bugs.
fn build() -> Result<PathBuf> {
    let sh = shell()?;
    lab::build_binary(&sh, Build::Checked)
}

fn bugs(program: &Path) -> Result<Vec<Bug>> {
    let sh = shell()?;
    let listed = cmd!(sh, "{program} mutations").quiet().read()?;
    let bug = |line: &str| {
        let mut cells = line.split('\t').map(str::to_owned);
        Some(Bug { name: cells.next()?, of: cells.next()?, what: cells.next()? })
    };
    listed.lines().map(|line| bug(line).with_context(|| format!("cannot parse the bug list entry: {line}"))).collect()
}

/// Injects each of `bugs` and tries to detect it with up to `seeds` fuzzer seeds, several bugs at a time. Prints each
/// result as it completes, and returns the results in the order of `bugs`.
fn detect_all(program: &Path, bugs: &[&Bug], seeds: u64) -> Result<Vec<Caught>> {
    let waiting = Mutex::new(bugs.iter().enumerate());
    let ended = Mutex::new(Vec::new());
    std::thread::scope(|scope| {
        for _ in 0..WORKERS {
            scope.spawn(|| {
                while let Some((at, bug)) = { waiting.lock().expect("no worker panics").next() } {
                    let begun = Instant::now();
                    let caught = detect(program, &bug.name, seeds);
                    if let Ok(caught) = &caught {
                        let by = caught.as_ref().map_or_else(|| "not detected".to_owned(), Detector::to_string);
                        println!("{:<28} {:>5.0} s  {by}", bug.name, begun.elapsed().as_secs_f64());
                    }
                    ended.lock().expect("no worker panics").push((at, caught));
                }
            });
        }
    });
    let mut ended = ended.into_inner().expect("no worker panicked");
    ended.sort_by_key(|(at, _)| *at);
    ended.into_iter().map(|(_, caught)| caught).collect()
}

/// Returns the seed or test that detects `bug` in the binary `program`, if any.
///
/// A bug listed in `BY_TEST` gets its test. Any other gets the seed that detected it in the last complete run, and then
/// up to `seeds` seeds.
fn detect(program: &Path, bug: &str, seeds: u64) -> Result<Caught> {
    if let Some(&(_, name, why)) = BY_TEST.iter().find(|(by_test, ..)| *by_test == bug) {
        return Ok(has_failing_test(bug, &["--lib", "--test=engine"], name)?.then_some(Detector::Test { name, why }));
    }
    for (mut first, last) in recorded_seed(bug)?.map(|seed| (seed, seed)).into_iter().chain([(1, seeds)]) {
        while let Some((seed, scenario, what)) = first_violation(program, bug, first, last)? {
            // A hang says nothing about the checks, and neither does a seed that also fails without the bug.
            if what != HANG && passes(program, &scenario, seed)? {
                return Ok(Some(Detector::Fuzz { seed: format!("{seed} in {}", family(&scenario)), what }));
            }
            first = seed + 1;
        }
    }
    Ok(None)
}

/// Returns the seed that [`SEEDS_FILE`] lists for `bug`.
fn recorded_seed(bug: &str) -> Result<Option<u64>> {
    let seeds = std::fs::read_to_string(crate::root().join(SEEDS_FILE))?;
    Ok(seeds.lines().find_map(|line| line.strip_prefix(bug)?.strip_prefix(' ')?.parse().ok()))
}

/// Writes the results and the detecting seeds of `cargo xtask COMMAND`, which has injected all `bugs`.
fn record(origin: &Origin, command: &str, bugs: &[&Bug], hunts: &[Caught]) -> Result<()> {
    origin.record_check("Mutations", command, &report(bugs, hunts))?;

    let mut lines = String::new();
    for (bug, caught) in bugs.iter().zip(hunts) {
        if let Some(Detector::Fuzz { seed, .. }) = caught {
            lines += &format!("{} {}\n", bug.name, seed.split(' ').next().unwrap_or(seed));
        }
    }
    Ok(std::fs::write(crate::root().join(SEEDS_FILE), lines)?)
}

/// Runs the tests whose names contain `filter` with the injectable `bug` enabled, and returns whether any of them
/// fails. `targets` are Cargo's arguments that select the executables. Returns an error if no test matches.
fn has_failing_test(bug: &str, targets: &[&str], filter: &str) -> Result<bool> {
    let sh = shell()?;
    let script = filter.strip_prefix("sim/").and_then(|file| file.strip_suffix(".txt"));
    let filter = if script.is_some() { "scripts_print_their_expected_output" } else { filter };
    sh.set_var("ONLY", script.unwrap_or_default());
    let test = cargo::test_checked(&sh).args(targets).arg(filter);
    let output = test.env("LAB_BUG", bug).ignore_status().output()?;
    let printed = String::from_utf8_lossy(&output.stdout);
    let results: Vec<&str> =
        printed.lines().filter(|line| line.starts_with("test ") && line.contains(filter)).collect();
    ensure!(
        !results.is_empty(),
        "no test named {filter} ran for {bug}; if it was renamed, update xtask/src/mutations\n{}",
        String::from_utf8_lossy(&output.stderr)
    );
    Ok(results.iter().any(|line| line.ends_with("FAILED")))
}

/// Runs the fuzzer on the seeds `first..=last` with `bug` injected. Returns the first seed that fails, its scenario and
/// the violated invariant, or `None` if all pass.
fn first_violation(program: &Path, bug: &str, first: u64, last: u64) -> Result<Option<(u64, String, String)>> {
    let (sh, seeds, first) = (shell()?, (last + 1 - first).to_string(), first.to_string());
    let printed = cmd!(sh, "{program} mutations --seeds {seeds} --start {first}").env("LAB_BUG", bug);
    let printed = printed.quiet().ignore_stderr().read()?;
    let cells: Vec<&str> = printed.split('\t').collect();
    let [seed, scenario, what, ..] = cells[..] else { return Ok(None) };
    Ok(Some((seed.parse()?, scenario.into(), what.into())))
}

/// Whether `seed` of `scenario` passes without a bug.
fn passes(program: &Path, scenario: &str, seed: u64) -> Result<bool> {
    let (sh, seed) = (shell()?, seed.to_string());
    let fuzz = cmd!(sh, "{program} fuzz --scenario {scenario} --start {seed} --seeds 1").env_remove("LAB_BUG");
    Ok(fuzz.quiet().ignore_status().output()?.status.success())
}

/// Returns the name of a `scenario`, without its options.
fn family(scenario: &str) -> &str {
    scenario.split(',').next().unwrap_or(scenario)
}

/// Returns the totals of a complete run, and the bugs that it missed. `hunts` holds the results, in the order of `bugs`.
fn report(bugs: &[&Bug], hunts: &[Caught]) -> String {
    let detected = hunts.iter().flatten().count();
    let by_fuzzer = hunts.iter().flatten().filter(|by| matches!(by, Detector::Fuzz { .. })).count();
    let missed = bugs.iter().zip(hunts).filter(|(_, caught)| caught.is_none());
    let missed = missed.map(|(bug, _)| format!(" Not detected: `{}` ({}). {}", bug.name, bug.of, bug.what));
    format!(
        "{detected} of {} mutations were detected: {by_fuzzer} by the fuzzer and {} by tests.{}",
        bugs.len(),
        detected - by_fuzzer,
        missed.collect::<String>()
    )
}

fn ensure_all_detected(bugs: &[&Bug], hunts: &[Caught]) -> Result<()> {
    let free: Vec<&str> = bugs.iter().zip(hunts).filter(|(_, by)| by.is_none()).map(|(b, _)| b.name.as_str()).collect();
    ensure!(free.is_empty(), "{} of {} bugs were not detected: {}", free.len(), bugs.len(), free.join(", "));
    println!("all {} bugs were detected", bugs.len());
    Ok(())
}
