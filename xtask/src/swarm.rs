//! `cargo xtask swarm`: a long campaign of the simulation fuzzer, on all cores and with all assertions.

use anyhow::{Context, Result, bail};
use xshell::cmd;

use crate::{
    lab::{self, Build},
    tools,
};

pub fn swarm(args: &[String]) -> Result<()> {
    let (mut scenario, mut start, mut seeds) = ("all", 0_u64, 100_000_u64);
    let mut args = args.iter();
    while let Some(arg) = args.next() {
        let mut number = || args.next().and_then(|n| n.parse().ok()).with_context(|| format!("{arg} needs a number"));
        match arg.as_str() {
            "--seeds" => seeds = number()?,
            "--start" => start = number()?,
            "--scenario" => scenario = args.next().context("--scenario needs a name")?,
            other => bail!("unknown argument {other}; swarm takes --scenario NAME, --seeds N and --start N"),
        }
    }
    let sh = tools::shell()?;
    let binary = lab::build_binary(&sh, Build::Checked)?;
    let (start, seeds) = (start.to_string(), seeds.to_string());
    Ok(cmd!(sh, "{binary} fuzz --scenario {scenario} --start {start} --seeds {seeds}").run()?)
}
