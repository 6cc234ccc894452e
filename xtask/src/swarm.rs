//! Runs of the simulation fuzzer, on all cores and with all assertions: the test stage, and the long campaign
//! `cargo xtask swarm`.

use std::{
    hash::{DefaultHasher, Hash, Hasher},
    path::Path,
};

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

pub fn swarm(args: &[String]) -> Result<()> {
    let (mut scenario, mut start, mut seeds, mut is_recording) = (None, 0_u64, 100_000_u64, false);
    let mut words = args.iter();
    while let Some(arg) = words.next() {
        let mut number = || words.next().and_then(|n| n.parse().ok()).with_context(|| format!("{arg} needs a number"));
        match arg.as_str() {
            "--seeds" => seeds = number()?,
            "--start" => start = number()?,
            "--scenario" => scenario = Some(words.next().context("--scenario needs a name")?.as_str()),
            "--record" => is_recording = true,
            other => bail!("unknown argument {other}; swarm takes --scenario NAME, --seeds N, --start N and --record"),
        }
    }
    ensure!(!is_recording || scenario.is_none(), "--record replaces the results of every family, so omit --scenario");

    let origin = is_recording.then(Origin::now).transpose()?;
    let sh = tools::shell()?;
    let binary = lab::build_binary(&sh, Build::Checked)?;
    let Some(origin) = origin else {
        return fuzz(&sh, &binary, scenario.unwrap_or("all"), (start, seeds));
    };
    let rows = FAMILIES.iter().map(|(family, _)| row(&sh, &binary, family, (start, seeds)));
    let rows = rows.collect::<Result<Vec<_>>>()?;
    let header = ["Scenario", "Seeds", "Faults", "Simulated hours", "Violations", "Seeds with an exemption"];
    let has_passed = rows.iter().all(|row| row[4] == "0");
    origin.record("fuzzer", "Fuzzer results", &format!("swarm {}", args.join(" ")), &results::table(&header, rows))?;
    ensure!(has_passed, "a seed violated an invariant; its scenario, number and link are printed above");
    Ok(())
}

/// The `fuzz` stage of `cargo xtask test`.
pub(crate) fn stage(sh: &Shell, is_full: bool, is_recorded: bool) -> Result<()> {
    let revision = if is_recorded {
        // A release's run must repeat a seed that failed, also at the commit that fixes it.
        env!("CARGO_PKG_VERSION").to_owned()
    } else {
        // A source tree without git has no commit, and always tries the same seeds.
        cmd!(sh, "git rev-parse HEAD").quiet().ignore_stderr().read().unwrap_or_default()
    };

    for (family, seeds) in FAMILIES {
        for range in ranges(family, if is_full { seeds } else { seeds.div_ceil(DIVISOR) }, &revision) {
            fuzz(sh, &Build::Checked.binary(), family, range)?;
        }
    }
    Ok(())
}

/// Divides `seeds` into two ranges, as (first seed, count). A fifth start at 0, so that their results can be compared
/// between commits. The others depend on the `revision`, so that each commit or release tries new ones.
fn ranges(family: &str, seeds: u64, revision: &str) -> [(u64, u64); 2] {
    let fixed = seeds.div_ceil(5);
    let mut hasher = DefaultHasher::new();
    (family, revision).hash(&mut hasher);
    [(0, fixed), (fixed + hasher.finish() % 1_000_000_000, seeds - fixed)]
}

fn fuzz(sh: &Shell, binary: &Path, scenario: &str, (start, seeds): (u64, u64)) -> Result<()> {
    let args = ["--scenario", scenario, "--start", &start.to_string(), "--seeds", &seeds.to_string()];
    cmd!(sh, "nice -n 19 {binary} fuzz {args...}")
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
        exemptions.map(|(name, seeds)| format!("{name}: {seeds}")).collect::<Vec<_>>().join(", "),
    ])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn most_seeds_change_with_the_commit() {
        let ([fixed, first], [same, second]) = (ranges("any", 50, "a"), ranges("any", 50, "b"));
        assert_eq!((fixed, same, first.1, second.1), ((0, 10), (0, 10), 40, 40));
        assert!(first.0.abs_diff(second.0) > 40);
        assert_eq!(ranges("any", 50, "a")[1], first);
    }
}
