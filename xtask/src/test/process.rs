//! Runs a stage in processes of its own, so that its CPU time and its tests' times can be told from those of the stages
//! that run beside it.
//!
//! ```text
//! xtask test ──▶ xtask measure-stage DIR NAME ──▶ xtask run-stage DIR NAME ──▶ Cargo, nodes, browsers
//! ```
//!
//! The process in the middle only waits. The kernel then adds each descendant's CPU time to it, also that of orphans
//! such as a browser's renderers. Results pass through files in `DIR`.

use std::{
    env, fs,
    io::{self, BufRead, BufReader, Read, Write},
    path::{Path, PathBuf},
    process::{Command, Stdio},
    sync::{LazyLock, mpsc},
    time::Duration,
};

use anyhow::{Context, Result, bail, ensure};
use rustix::process::{Pid, WaitOptions};

use super::{
    Check,
    skips::{self, Skip},
    timing::TestTime,
};
use crate::{cpu, tools};

const SKIPS_FILE: &str = "skips";
const ERROR_FILE: &str = "error";
const CPU_FILE: &str = "cpu";

/// How long to wait for the end of a finished stage's output. A process that it left behind would keep the pipe open.
const OUTPUT_LIMIT: Duration = Duration::from_secs(2);

/// This program's path, which is read once, because the system reports another one after a rebuild.
static XTASK: LazyLock<PathBuf> = LazyLock::new(|| env::current_exe().unwrap_or_else(|_| "xtask".into()));

/// The result of a stage, with its times and skipped checks.
pub(super) struct Finished {
    /// The user and system time of all its processes. Only Linux reports it.
    pub cpu: Option<Duration>,
    pub tests: Vec<TestTime>,
    pub skips: Vec<Skip>,
    pub result: Result<()>,
}

/// Runs the stage `name` with these environment `variables`, and copies its output.
pub(super) fn run(name: &str, variables: &[(&str, String)]) -> Result<Finished> {
    let directory = tempfile::tempdir()?;
    let file = |name| directory.path().join(name);
    fs::write(file(SKIPS_FILE), "")?;
    let mut command = Command::new(&*XTASK);
    command.arg("measure-stage").arg(directory.path()).arg(name).envs(variables.iter().cloned());
    let mut child = command.env(skips::FILE_VARIABLE, file(SKIPS_FILE)).stdout(Stdio::piped()).spawn()?;

    let output = child.stdout.take().context("stdout was piped")?;
    let (sender, receiver) = mpsc::channel();
    std::thread::spawn(move || copy_output(output, &sender));
    let status = child.wait()?;
    let tests = Vec::from_iter(std::iter::from_fn(|| receiver.recv_timeout(OUTPUT_LIMIT).ok()));

    let cpu = fs::read_to_string(file(CPU_FILE)).ok().and_then(|seconds| seconds.parse().ok());
    let result = if status.success() {
        Ok(())
    } else {
        let error = fs::read_to_string(file(ERROR_FILE));
        Err(anyhow::Error::msg(error.unwrap_or_else(|_| "its process crashed or was killed".into())))
    };
    Ok(Finished { cpu: cpu.map(Duration::from_secs_f64), tests, skips: skips::read(&file(SKIPS_FILE))?, result })
}

/// Copies a stage's `output` to this process's, and sends the time of each test that it reports.
fn copy_output(output: impl Read, times: &mpsc::Sender<TestTime>) {
    for mut line in BufReader::new(output).split(b'\n').map_while(Result::ok) {
        if let Some(time) = TestTime::parse(&String::from_utf8_lossy(&line)) {
            let _ = times.send(time);
        }

        line.push(b'\n');
        let _ = io::stdout().write_all(&line);
    }
}

/// Runs `xtask measure-stage DIR NAME`.
pub(crate) fn measure_stage(args: &[String]) -> Result<()> {
    let [directory, _] = args else { bail!("only `cargo xtask test` runs this task") };
    let has_passed = wait_for_descendants(Command::new(&*XTASK).arg("run-stage").args(args))?;
    if let Ok(seconds) = cpu::children_cpu_seconds() {
        fs::write(Path::new(directory).join(CPU_FILE), seconds.to_string())?;
    }

    // The summary prints the stage's error.
    std::process::exit(i32::from(!has_passed))
}

/// Runs `command`, and returns whether it succeeded. Meanwhile, reaps the orphans among its descendants as `init` would.
fn wait_for_descendants(command: &mut Command) -> Result<bool> {
    #[cfg(target_os = "linux")]
    rustix::process::set_child_subreaper(Some(rustix::process::getpid()))?;
    let child = Pid::from_child(&command.spawn()?);

    loop {
        let (pid, status) = rustix::process::wait(WaitOptions::empty())?.context("the wait ended early")?;
        if pid == child {
            return Ok(status.exit_status() == Some(0));
        }
    }
}

/// Runs `check` as the stage of `xtask run-stage`, and writes its skips and its error to `directory`.
pub(super) fn run_here(directory: &Path, check: Check) -> Result<()> {
    ensure!(directory.join(SKIPS_FILE).is_file(), "only `cargo xtask test` runs this task");
    let result = check(&tools::shell()?).and_then(|skips| skips::append(&directory.join(SKIPS_FILE), &skips));
    if let Err(error) = &result {
        fs::write(directory.join(ERROR_FILE), format!("{error:#}"))?;
    }
    result
}
