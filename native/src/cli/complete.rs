//! `completions SHELL`.

use clap::CommandFactory;
use clap_complete::Shell;

use crate::base::failure::Outcome;

pub(super) fn run(shell: Shell) -> Outcome {
    // `generate` panics on a write error, so it writes to memory.
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut super::Cli::command(), "kafka-lab", &mut script);
    print!("{}", String::from_utf8_lossy(&script));
    Ok(())
}
