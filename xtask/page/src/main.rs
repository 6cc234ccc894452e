//! The entry of `cargo xtask NAME`. It runs `lab`, `page` and `module` itself, and builds another crate for any other
//! task.

mod listen;

use std::{
    env,
    process::{Command, ExitCode},
};

use anyhow::{Context, Result, bail};
use xtask_page::{
    module::committed,
    page::{self, Profile},
    tools::{self, print_status},
};

/// The tasks of the crate `xtask/conformance`.
const COMPARISONS: [&str; 7] = ["compare", "exactly-once", "findings", "librdkafka", "monitoring", "peers", "releases"];

const LAB_HELP: &str = "\
cargo xtask lab serves the page. A reload shows your edits.

  --http HOST:PORT   listen on this address (default: 127.0.0.1:8080, or the next free port)
  --build            compile the development module even if another one matches the sources
  --check            check that the page is served, and exit";

fn main() -> ExitCode {
    let args: Vec<String> = env::args().skip(1).collect();
    let result = match args.split_first() {
        Some((task, rest)) if task == "lab" && !rest.iter().any(|arg| arg == "--check") => lab(rest),
        Some((task, rest)) if task == "page" => page::page(rest),
        Some((task, rest)) if task == "module" => committed::module(rest),
        _ => run_xtask(&args),
    };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("xtask: {error:#}");
            ExitCode::FAILURE
        }
    }
}

/// Builds the page, and serves it until the process ends.
fn lab(args: &[String]) -> Result<()> {
    let mut http = None;
    let mut profile = Profile::Dev;
    let mut args = args.iter();
    while let Some(arg) = args.next() {
        match arg.as_str() {
            "--build" => profile = Profile::DevCompiled,
            "--http" => http = Some(args.next().context("--http needs HOST:PORT")?.as_str()),
            joined if joined.starts_with("--http=") => http = joined.strip_prefix("--http="),
            "--help" | "-h" => {
                println!("{LAB_HELP}");
                return Ok(());
            }
            other => bail!("unknown option {other}; lab takes --build, --check and --http HOST:PORT"),
        }
    }
    // Before the build, so that a wrong address fails immediately.
    let sockets = listen::listen(http)?;
    page::build(&tools::shell()?, profile)?;
    print_status(&format!("the lab is at http://{}/ (press Ctrl-C to stop)", sockets[0].local_addr()?));

    std::thread::scope(|scope| {
        for socket in &sockets {
            scope.spawn(|| page::server::serve(socket, profile));
        }
    });
    Ok(())
}

/// Replaces this process with the task's crate, which then gets the signals and sets the exit status. Returns only on
/// failure.
fn run_xtask(args: &[String]) -> Result<()> {
    let (package, args) = match args.split_first() {
        Some((task, rest)) if task == "bench" => ("xtask-bench", rest),
        Some((task, rest)) if task == "site" => ("xtask-site", rest),
        Some((task, _)) if COMPARISONS.contains(&task.as_str()) => ("xtask-conformance", args),
        _ => ("xtask", args),
    };
    let mut cargo = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    cargo.args(["run", "--package", package, "--"]).args(args);
    replace_process(cargo)
}

#[cfg(unix)]
fn replace_process(mut cargo: Command) -> Result<()> {
    Err(std::os::unix::process::CommandExt::exec(&mut cargo)).context("cannot run cargo")
}

#[cfg(not(unix))]
fn replace_process(_: Command) -> Result<()> {
    bail!("on Windows, only `cargo xtask lab` and `cargo xtask page` are available; use WSL for the other tasks")
}
