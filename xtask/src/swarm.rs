//! `cargo xtask swarm`: the fuzz by the ten thousand. Its program is built twice: the first counts where a few seeds spend their
//! time, and the second is optimized for that. All checkers run; `debug_assert!` does not.

use std::path::Path;

use anyhow::{Context, Result, bail};
use xshell::{Shell, cmd};

use crate::tools::print_status;

const PROGRAM: &str = "target/swarm/examples/swarm";

pub fn swarm(args: &[String]) -> Result<()> {
    let (mut scenario, mut start, mut seeds) = ("all", 0_u64, 100_000_u64);
    let mut args = args.iter();
    while let Some(arg) = args.next() {
        let mut number = || args.next().and_then(|n| n.parse().ok()).with_context(|| format!("{arg} needs a number"));
        match arg.as_str() {
            "--seeds" => seeds = number()?,
            "--start" => start = number()?,
            "--scenario" => scenario = args.next().context("--scenario needs a name")?,
            other => bail!("swarm does not know {other}; it takes --scenario NAME, --seeds N and --start N"),
        }
    }
    let sh = Shell::new()?;
    sh.change_dir(crate::root());
    // One of older code does for all functions that have not changed since.
    let profile = crate::root().join("target/swarm/counted.profdata");
    if !profile.exists() {
        count(&sh, &profile)?;
    }
    print_status("building the fuzz for speed");
    build(&sh, &format!("-Cprofile-use={}\x1f-Cllvm-args=-no-pgo-warn-mismatch", profile.display()))?;
    let (start, seeds) = (start.to_string(), seeds.to_string());
    let again = format!("`kafka-lab fuzz --scenario {scenario} --seeds 1 --start SEED` makes a seed small");
    cmd!(sh, "{PROGRAM} {scenario} {start} {seeds}").quiet().run().context(again)
}

fn count(sh: &Shell, profile: &Path) -> Result<()> {
    print_status("building the fuzz to count where its time goes");
    cmd!(sh, "rustup --quiet component add llvm-tools").quiet().run()?;
    let counts = sh.create_temp_dir()?;
    let counts = counts.path();
    build(sh, "-Cprofile-generate")?;
    let run = cmd!(sh, "{PROGRAM} all 0 90").env("LLVM_PROFILE_FILE", counts.join("swarm.profraw"));
    run.quiet().ignore_status().ignore_stdout().run()?;
    let libraries = cmd!(sh, "rustc --print target-libdir").quiet().read()?;
    Ok(cmd!(sh, "{libraries}/../bin/llvm-profdata merge -o {profile} {counts}").quiet().run()?)
}

fn build(sh: &Shell, flag: &str) -> Result<()> {
    let build = cmd!(sh, "cargo build --quiet --profile swarm --package lab-core --example swarm");
    // Build scripts and macros count too, and would leave their files among the sources.
    let build = build.env("LLVM_PROFILE_FILE", crate::root().join("target/swarm/build.profraw"));
    Ok(build.env("CARGO_ENCODED_RUSTFLAGS", flag).quiet().run()?)
}
