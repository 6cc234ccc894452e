//! `fuzz`: simulates many seeds with random faults, under every invariant checker. A failing run is shrunk to a minimal
//! one. With `--reach`, prints a coverage table instead.

use std::{
    cell::Cell,
    num::NonZero,
    sync::{
        Mutex,
        atomic::{AtomicU64, AtomicUsize, Ordering},
    },
    time::{Duration, Instant},
};

use clap::Args;
use indicatif::{ProgressBar, ProgressStyle};
use lab_common::sorted::SortedMap;
use lab_sim::sim::{
    fuzz::{self, Shrink},
    reach::{Reach, Row},
};
use serde_json::json;

use super::print;
use crate::base::failure::{Failure, Outcome};

/// The time limit for reducing a failing simulation to a smaller one that violates the same invariant.
const SHRINK_TIMEOUT: Duration = Duration::from_secs(60);

/// With at least this many seeds, `fuzz --reach` fails if an expected event, error or branch of an invariant check
/// never occurred. With fewer seeds, it only reports what is missing.
const ENOUGH_SEEDS: u64 = 1000;

#[derive(Debug, Args)]
pub(super) struct FuzzArgs {
    /// Number of seeds to run
    #[arg(long, default_value_t = 100)]
    seeds: u64,
    /// First seed
    #[arg(long, default_value_t = 0)]
    start: u64,
    /// A scenario name, or one of: any (a random scenario per seed), any-consumer-groups, any-share-groups and
    /// any-streams-groups (the same
    /// with those group types), any-operations (the same with racks, throttles and cordons),
    /// any-storage (failed syncs and disks, added brokers, lost racks), any-security (SASL, ACLs and quotas),
    /// any-disks (several log directories that fail, and moves between them),
    /// any-quorum (a dynamic quorum whose voters change), any-tiered (tiered storage whose object store fails),
    /// built (clusters like those of the page's builder), all (a random scenario, sandbox and groups in turn).
    /// Options may follow, as in any,safeguards=off
    #[arg(long, default_value = fuzz::ALL, value_name = "NAME")]
    scenario: String,
    /// Print how often each event, error and invariant branch was covered. With 1,000 seeds or more, fail if one was
    /// never covered
    #[arg(long, visible_alias = "coverage")]
    reach: bool,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

pub(super) fn fuzz(args: &FuzzArgs) -> Outcome {
    fuzz::scenario(args.start, &args.scenario).map_err(Failure::usage)?;
    install_panic_hook(&args.scenario);
    if args.reach { reach(args) } else { check(args) }
}

/// Simulates the seeds that `args` selects, and prints any invariant violations and a summary. Also reduces the first
/// failing run to a smaller reproduction. Fails if a seed violates an invariant or panics.
fn check(args: &FuzzArgs) -> Outcome {
    let began = Instant::now();
    let (mut outcomes, panics) = each_seed(args, |seed, bar| {
        let outcome = fuzz::run(seed, &args.scenario).expect("the scenario name was validated");
        if !outcome.violations.is_empty() {
            bar.suspend(|| print_violations(&outcome, args.json));
        }
        outcome
    });
    let total = |get: fn(&fuzz::Outcome) -> u64| outcomes.iter().map(get).sum::<u64>();
    let (sim_ms, frames, faults) = (total(|o| o.sim_ms), total(|o| o.frames), total(|o| o.faults as u64));
    let acknowledged = total(|o| o.acknowledged as u64);
    let wall_ms = began.elapsed().as_millis() as u64;
    let mut exemptions = SortedMap::<&str, u64>::new();
    outcomes.iter().flat_map(|outcome| &outcome.exemptions).for_each(|name| *exemptions.entry(name).or_default() += 1);
    outcomes.retain(|outcome| !outcome.violations.is_empty());
    let broken = outcomes.len() + panics;
    if let Some(first) = outcomes.iter().min_by_key(|outcome| outcome.seed) {
        shrink(first, args.json);
    }
    if args.json {
        print::json(&json!({
            "scenario": args.scenario, "seeds": args.seeds, "start": args.start, "sim_ms": sim_ms, "frames": frames,
            "faults": faults, "acknowledged": acknowledged, "wall_ms": wall_ms, "broken": broken,
            "exemptions": exemptions,
        }));
    } else {
        for (name, seeds) in &exemptions {
            println!("exemption \"{name}\" applied in {seeds} of {} seeds", args.seeds);
        }
        let seconds = (sim_ms / 1000, wall_ms / 1000);
        println!(
            "{} seeds, {} simulated s in {} s: {faults} faults, {frames} frames, {acknowledged} batches acknowledged, \
             {broken} seed(s) violated an invariant",
            args.seeds, seconds.0, seconds.1
        );
    }
    if broken > 0 { Err(Failure::new(format!("{broken} seed(s) violated an invariant"))) } else { Ok(()) }
}

/// Calls `run` once for each seed that `args` selects, in parallel on all cores. Returns the results in arbitrary
/// order, and the number of seeds that panicked.
fn each_seed<T: Send>(args: &FuzzArgs, run: impl Fn(u64, &ProgressBar) -> T + Sync) -> (Vec<T>, usize) {
    let bar = if args.json { ProgressBar::hidden() } else { ProgressBar::new(args.seeds) };
    bar.set_style(ProgressStyle::with_template("{bar:40} {pos}/{len} seeds, {eta} left").expect("a fixed template"));
    let next = AtomicU64::new(args.start);
    let end = args.start.saturating_add(args.seeds);
    let (ended, panics) = (Mutex::new(Vec::new()), AtomicUsize::new(0));
    let threads = std::thread::available_parallelism().map_or(1, NonZero::get);
    std::thread::scope(|scope| {
        for _ in 0..threads {
            scope.spawn(|| {
                while let Some(seed) = Some(next.fetch_add(1, Ordering::Relaxed)).filter(|seed| *seed < end) {
                    SEED.set(seed);
                    // A panic in core counts as a violation. The panic hook has already reported it.
                    match std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| run(seed, &bar))) {
                        Ok(outcome) => ended.lock().expect("no thread panics while holding the lock").push(outcome),
                        Err(_) => _ = panics.fetch_add(1, Ordering::Relaxed),
                    }
                    bar.inc(1);
                }
            });
        }
    });
    bar.finish_and_clear();
    (ended.into_inner().expect("no thread panics while holding the lock"), panics.into_inner())
}

thread_local! {
    /// The seed that the current fuzzing thread is simulating, so that the panic hook can report it.
    static SEED: Cell<u64> = const { Cell::new(0) };
}

/// Installs a panic hook that prints the seed and the command to reproduce the panic.
fn install_panic_hook(scenario: &str) {
    let scenario = scenario.to_owned();
    std::panic::set_hook(Box::new(move |panic| {
        let seed = SEED.get();
        println!(
            "seed {seed} violated an invariant:\n  a state machine panicked: {panic}\n  `kafka-lab fuzz --scenario {scenario} --seeds 1 --start {seed}` reproduces it"
        );
        if cfg!(panic = "abort") {
            std::process::exit(1);
        }
    }));
}

fn print_violations(outcome: &fuzz::Outcome, as_json: bool) {
    let (seed, link, hash) = (outcome.seed, &outcome.link, format!("{:016x}", outcome.hash));
    if as_json {
        print::json(
            &json!({ "seed": seed, "violations": outcome.violations, "link": format!("/#s={link}"), "hash": hash }),
        );
        return;
    }
    println!("seed {seed} violated an invariant:");
    outcome.violations.iter().for_each(|violation| println!("  {violation}"));
    println!("  open /#s={link}");
}

/// Reduces the failing simulation `outcome` to a smaller one that violates the same invariant, searching for up to a
/// minute. Prints the smallest run found.
fn shrink(outcome: &fuzz::Outcome, as_json: bool) {
    let bar = if as_json { ProgressBar::hidden() } else { ProgressBar::new_spinner() };
    bar.set_message(format!("shrinking the failing run of seed {}", outcome.seed));
    let began = Instant::now();
    let Some(mut least) = Shrink::new(outcome) else { return };
    while began.elapsed() < SHRINK_TIMEOUT && least.step() {
        bar.tick();
    }
    bar.finish_and_clear();
    let (at_ms, link) = (least.at().as_ms(), format!("/#s={}", least.link()));
    let actions: Vec<(u64, String)> = least.actions().map(|(at, action)| (at.as_ms(), action)).collect();
    if as_json {
        print::json(&json!({
            "seed": outcome.seed, "shrunk": { "scenario": least.scenario(), "actions": actions, "at_ms": at_ms, "link": link },
        }));
        return;
    }
    println!("shrunk seed {} to a run that fails after {at_ms} ms, in scenario {}:", outcome.seed, least.scenario());
    actions.iter().for_each(|(at_ms, action)| println!("  {at_ms:>7} ms  {action}"));
    println!("  open it one second before the failure: {link}");
}

/// Runs `fuzz --reach`, which measures what the fuzzer covers. Simulates the selected seeds, and prints how often each
/// event, error and branch of an invariant check occurred.
///
/// Fails if a seed panics, or if an expected item never occurred although at least `ENOUGH_SEEDS` seeds ran.
fn reach(args: &FuzzArgs) -> Outcome {
    let (runs, panics) =
        each_seed(args, |seed, _| fuzz::reach(seed, &args.scenario).expect("the scenario name was validated"));
    if panics > 0 {
        return Err(Failure::new(format!("{panics} seed(s) panicked")));
    }
    let mut all = Reach::default();
    runs.iter().for_each(|run| all.add(run));
    let table = all.table();
    let missed = |row: &&Row| row.times == 0 && row.reason.is_none();
    for row in &table {
        if args.json {
            print::json(&json!({ "name": row.name, "times": row.times, "reason": row.reason, "known": row.known }));
            continue;
        }
        let note = match row {
            row if missed(&row) => "  NEVER",
            Row { times: 0, reason: Some(why), .. } => &format!("  {why}"),
            Row { known: false, .. } => "  (not in reach/expected.txt)",
            _ => "",
        };
        println!("{:>10}  {}{note}", row.times, row.name);
    }
    let missed: Vec<&str> = table.iter().filter(missed).map(|row| row.name.as_str()).collect();
    if missed.is_empty() || args.seeds < ENOUGH_SEEDS {
        return Ok(());
    }
    let what = format!("{} seeds left {} item(s) uncovered: {}", args.seeds, missed.len(), missed.join("; "));
    Err(Failure::new(format!(
        "{what}\nextend the fuzzer to cover them, or explain in reach/expected.txt why it cannot"
    )))
}
