//! Runs of the simulation fuzzer, on all cores and with all assertions. The test stage is a gate, so its seeds are
//! fixed. `cargo xtask swarm` is the search for new bugs.

use std::{path::Path, sync::Mutex};

use anyhow::{Context, Result, bail, ensure};
use serde_json::Value;
use xshell::{Shell, cmd};

use crate::{
    lab::{self, Build},
    results::{self, Origin},
    tools,
};

/// The families of scenarios, each with its number of seeds in `cargo xtask test --full`.
const FAMILIES: [(&str, u64); 13] = [
    ("all", 100),
    ("any", 400),
    ("built", 1000),
    ("pipelines,T3.aborts=25", 40),
    ("any-consumer-groups", 100),
    ("any-share-groups", 100),
    ("any-streams-groups", 48),
    ("any-operations", 100),
    ("any-quorum", 50),
    ("any-storage", 100),
    ("any-disks", 48),
    ("any-tiered", 48),
    ("any-security", 100),
];

/// Without `--full`, `cargo xtask test` divides the number of seeds by this value.
const DIVISOR: u64 = 16;

/// The first seed with which `any` and its families delay their checkpoints (`disk-workers=on`).
const DISK_WORKERS_SEED: u64 = 1_000_000;

/// The seeds from which `swarm --fresh` chooses its first. They are above those of the test stage.
const FRESH_SEEDS: std::ops::Range<u64> = 2_000_000..1_000_000_000;

/// The file that lists every seed that is known to have failed.
const FAILED_SEEDS: &str = "xtask/failed-seeds.txt";

/// The number of seeds in a campaign, unless `--seeds` or `--fresh` is given.
const CAMPAIGN_SEEDS: u64 = 100_000;
/// The introduction of the recorded results.
const EXEMPTIONS: &str = "An exemption is a check that a seed waives, as when Kafka too makes no guarantee after its \
    faults.\nOne seed can have several. [The list](../../core/sim/src/sim/check/exemption.rs) gives the \
    cause of each.";

pub(crate) fn swarm(args: &[String]) -> Result<()> {
    let mut scenario = None;
    let mut start = None;
    let mut seeds = None;
    let mut is_recording = false;
    let mut is_fresh = false;
    let mut words = args.iter();
    while let Some(arg) = words.next() {
        let mut number = || words.next().and_then(|n| n.parse().ok()).with_context(|| format!("{arg} needs a number"));
        match arg.as_str() {
            "--seeds" => seeds = Some(number()?),
            "--start" => start = Some(number()?),
            "--scenario" => scenario = Some(words.next().context("--scenario needs a name")?.as_str()),
            "--record" => is_recording = true,
            "--fresh" => is_fresh = true,
            other => bail!(
                "unknown argument {other}; swarm takes --fresh, --scenario NAME, --seeds N, --start N and --record"
            ),
        }
    }
    ensure!(!is_recording || scenario.is_none(), "--record replaces the results of every family, so omit --scenario");
    ensure!(!is_fresh || start.is_none(), "--fresh chooses the first seed, so omit --start");
    ensure!(!is_fresh || !is_recording, "a recorded run must be repeatable, so give --start instead of --fresh");
    if is_fresh {
        return search(scenario, seeds);
    }

    let start = start.unwrap_or(0);
    let seeds = seeds.unwrap_or(CAMPAIGN_SEEDS);
    let origin = is_recording.then(Origin::now).transpose()?;
    let sh = tools::shell()?;
    let binary = lab::build_binary(&sh, Build::Checked)?;
    let Some(origin) = origin else {
        return fuzz(&sh, &binary, scenario.unwrap_or("all"), (start, seeds));
    };
    let rows = FAMILIES.iter().map(|(family, _)| row(&sh, &binary, family, (start, seeds)));
    let rows = rows.collect::<Result<Vec<_>>>()?;
    let header = ["Scenario", "Seeds", "Faults", "Simulated hours", "Violations", "Exemptions"];
    let has_passed = rows.iter().all(|row| row[4] == "0");
    let body = format!("{EXEMPTIONS}\n\n{}", results::table(&header, rows));
    origin.record("fuzzer", "Fuzzer results", &format!("swarm {}", args.join(" ")), &body)?;
    ensure!(has_passed, "a seed violated an invariant; its scenario, number and link are printed above");
    Ok(())
}

/// Runs random seeds of `scenario`, or else of every family. By default, there are as many as in a full test run.
fn search(scenario: Option<&str>, seeds: Option<u64>) -> Result<()> {
    let sh = tools::shell()?;
    let binary = lab::build_binary(&sh, Build::Checked)?;
    let usual = |scenario| FAMILIES.into_iter().find(|(family, _)| *family == scenario).unwrap_or((scenario, 100));
    let families = scenario.map_or(FAMILIES.to_vec(), |scenario| vec![usual(scenario)]);

    let start = fastrand::u64(FRESH_SEEDS);
    let mut errors = Vec::new();
    for (family, usual_seeds) in families {
        if let Err(error) = fuzz(&sh, &binary, family, (start, seeds.unwrap_or(usual_seeds))) {
            errors.push(error.to_string());
        }
    }
    ensure!(errors.is_empty(), "add each seed that failed to {FAILED_SEEDS}, with its fix:\n  {}", errors.join("\n  "));
    Ok(())
}

/// The `fuzz` stage of `cargo xtask test`.
pub(crate) fn stage(sh: &Shell, is_full: bool) -> Result<()> {
    let binary = Build::Checked.binary();
    for (family, seeds) in FAMILIES {
        for range in ranges(if is_full { seeds } else { seeds.div_ceil(DIVISOR) }) {
            fuzz(sh, &binary, family, range)?;
        }
    }

    // The fuzzer gives each seed one core, so several of these run at a time.
    let listed = sh.read_file(FAILED_SEEDS)?;
    let waiting = Mutex::new(failed_seeds(&listed)?.into_iter());
    let next = || waiting.lock().expect("no thread panics").next();
    let work = || {
        let sh = tools::shell()?;
        std::iter::from_fn(next).try_for_each(|(scenario, seed)| fuzz(&sh, &binary, scenario, (seed, 1)))
    };
    let cores = std::thread::available_parallelism()?.get();
    std::thread::scope(|scope| {
        let threads = Vec::from_iter((0..cores).map(|_| scope.spawn(work)));
        threads.into_iter().try_for_each(|thread| thread.join().expect("no thread panics"))
    })
}

/// Divides a family's `seeds` into two ranges, as (first seed, count): a fifth without disk workers, and the rest with.
fn ranges(seeds: u64) -> [(u64, u64); 2] {
    let without_workers = seeds.div_ceil(5);
    [(0, without_workers), (DISK_WORKERS_SEED, seeds - without_workers)]
}

/// Parses the content of [`FAILED_SEEDS`] into scenarios and seeds.
fn failed_seeds(listed: &str) -> Result<Vec<(&str, u64)>> {
    let mut seeds = Vec::new();
    for (index, line) in listed.lines().enumerate() {
        let words = Vec::from_iter(line.split('#').next().unwrap_or_default().split_whitespace());
        let seed = match words[..] {
            [] => continue,
            [scenario, seed] => seed.parse().ok().map(|seed| (scenario, seed)),
            _ => None,
        };
        seeds.push(seed.with_context(|| format!("{FAILED_SEEDS}:{}: expected `SCENARIO SEED`: {line}", index + 1))?);
    }
    Ok(seeds)
}

fn fuzz(sh: &Shell, binary: &Path, scenario: &str, (start, seeds): (u64, u64)) -> Result<()> {
    let args = ["--scenario", scenario, "--start", &start.to_string(), "--seeds", &seeds.to_string()];
    cmd!(sh, "nice -n 19 {binary} fuzz {args...}")
        .envs([tools::QUICK_ALLOCATOR])
        .run()
        .with_context(|| format!("repeat with `cargo xtask swarm {}`", args.join(" ")))
}

/// Runs the seeds of one `family`, and returns its row of the results.
fn row(sh: &Shell, binary: &Path, family: &str, (start, seeds): (u64, u64)) -> Result<Vec<String>> {
    let args = ["--scenario", family, "--start", &start.to_string(), "--seeds", &seeds.to_string()];
    let output = cmd!(sh, "{binary} fuzz {args...} --json").ignore_status().output()?;
    let printed = String::from_utf8_lossy(&output.stdout);
    print!("{printed}");
    let totals: Value = serde_json::from_str(printed.lines().last().unwrap_or_default())?;
    let exemptions = totals["exemptions"].as_object().into_iter().flatten();
    Ok(vec![
        format!("`{family}`"),
        totals["seeds"].to_string(),
        totals["faults"].to_string(),
        format!("{:.1}", totals["sim_ms"].as_f64().context("no simulated time")? / 3.6e6),
        totals["broken"].to_string(),
        exemptions.filter_map(|(_, seeds)| seeds.as_u64()).sum::<u64>().to_string(),
    ])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_search_never_repeats_the_seeds_of_the_gate() {
        for (_, seeds) in FAMILIES {
            let [early, late] = ranges(seeds);
            assert_eq!(early.1 + late.1, seeds);
            assert!(early.0 + early.1 <= late.0 && late.0 + late.1 <= FRESH_SEEDS.start);
        }
    }

    #[test]
    fn a_listed_seed_is_never_passed_over() {
        let seeds = failed_seeds("# A comment\r\n\r\nany 7  # a panic\r\nany,safeguards=off\t8").unwrap();
        assert_eq!(seeds, [("any", 7), ("any,safeguards=off", 8)]);
        for line in ["any", "any seven", "any 7 8", "7 any"] {
            let error = failed_seeds(&format!("any 1\n{line}")).unwrap_err().to_string();
            assert!(error.contains("failed-seeds.txt:2"), "{error}");
        }
    }
}
