//! `cargo xtask input-fuzz KIND`: the input fuzzer. It runs millions of malformed inputs and does not need Apache Kafka.
//! See `core/tests/wire/input_fuzz`.

use anyhow::{Context, Result, bail, ensure};
use xshell::{Shell, cmd};

use crate::{cargo, tools::print_status};

const KINDS: [&str; 6] = ["requests", "responses", "batches", "snapshots", "files", "logins"];

/// Runs the input fuzzer, `cargo xtask input-fuzz`. `args` names the kinds of input to fuzz, such as `requests` or
/// `batches` (all by default), and may include `--inputs N` and `--seed N`.
pub(crate) fn input_fuzz(args: &[String]) -> Result<()> {
    let (mut kinds, mut inputs, mut seed) = (Vec::new(), 1_000_000_u64, 0_u64);
    let mut args = args.iter();
    while let Some(arg) = args.next() {
        let mut number = || args.next().and_then(|n| n.parse().ok()).with_context(|| format!("{arg} needs a number"));
        match arg.as_str() {
            "--inputs" => inputs = number()?,
            "--seed" => seed = number()?,
            kind if KINDS.contains(&kind) => kinds.push(kind),
            other => bail!("unknown argument {other}; input-fuzz takes {}, --inputs N and --seed N", KINDS.join(", ")),
        }
    }
    if kinds.is_empty() {
        kinds = KINDS.to_vec();
    }
    let sh = Shell::new()?;
    sh.change_dir(crate::root());
    print_status("building the input fuzzer, optimized and with all assertions");
    let (inputs, seed) = (inputs.to_string(), seed.to_string());
    // The code that generates the inputs is optimized too, because there are millions of them.
    let optimized = "--config=profile.checked.package.lab-core.opt-level=1";
    cargo::build_checked(&sh).args(["--quiet", "--example=input_fuzz", optimized]).run()?;
    let program = crate::target().join("checked/examples/input_fuzz");
    let mut failed = Vec::new();
    for kind in kinds {
        print_status(&format!("{kind}: {inputs} inputs"));
        if cmd!(sh, "{program} {kind} {inputs} {seed}").quiet().run().is_err() {
            failed.push(kind);
        }
    }
    ensure!(failed.is_empty(), "fuzzing failed for: {}", failed.join(", "));
    Ok(())
}
