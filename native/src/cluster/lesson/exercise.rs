//! Runs a lesson's exercise as a learner would: each command as it is shown, one after another in one shell.

use std::{
    env,
    fs::{self, File},
    io::{self, Write},
    os::unix::{fs::symlink, process::CommandExt},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    thread,
    time::{Duration, Instant},
};

use lab_lessons::format::exercise::{Exercise, FILE};
use rustix::process::{Pid, Signal, kill_process_group};

use super::check::ScratchDir;
use crate::base::failure::{Outcome, While};

/// The time limit for one shell command of an exercise. It exceeds the 90-second timeout of `kafka-lab practice
/// --until`, so that this command can report its own timeout.
const STEP_TIMEOUT: Duration = Duration::from_secs(120);
const POLL: Duration = Duration::from_millis(50);
/// The text that marks the end of a command's output. The shell prints it after each command, followed by that
/// command's exit status.
const MARKER: &str = "\n[exit status of the step: ";
/// The number of trailing output lines that are shown when a command fails.
const TAIL_LINES: usize = 15;

/// Runs the shell commands of a lesson's hands-on exercise in a temporary directory, and checks their output. Returns a
/// description of the first failure, or `None` if all pass. With `transcript`, prints every command and its output.
pub(crate) fn run(lesson: &str, exercise: &Exercise, transcript: bool) -> Outcome<Option<String>> {
    let home = ScratchDir::new(lesson)?;
    let mut shell = Shell::start(&home.0).doing(|| "cannot start sh".into())?;
    for step in &exercise.steps {
        let began = Instant::now();
        let (status, output) = shell.run(&step.run).doing(|| "cannot run a command in sh".into())?;
        if transcript {
            println!("$ {}  # {:.1} s\n{}", step.run, began.elapsed().as_secs_f64(), output.trim_end());
        }
        if let Err(problem) = status.and_then(|status| step.verify(status, &output)) {
            let lines: Vec<&str> = output.lines().collect();
            let tail = lines[lines.len().saturating_sub(TAIL_LINES)..].join("\n    ");
            let place = format!("lessons/{lesson}/{FILE}:{}", step.line);
            let fix = "correct the command or its observation";
            return Ok(Some(format!("{place}: {problem}; {fix}\n    $ {}\n    {tail}", step.run)));
        }
    }
    let left = files_left(&home.0).doing(|| format!("cannot read {}", home.0.display()))?;
    let fix = "write files only under $(kafka-lab practice path)";
    Ok((!left.is_empty()).then(|| format!("lessons/{lesson}/{FILE}:1: {} is left behind; {fix}", left.join(", "))))
}

/// Returns the files that an exercise has left in its `home` directory, which is also its temporary directory.
fn files_left(home: &Path) -> io::Result<Vec<String>> {
    let mut left = Vec::new();
    for entry in fs::read_dir(home)? {
        let entry = entry?;
        // On macOS, the data directory is below Library. pip asks rustc for its version, and rustup then adds a directory.
        let is_expected = ["bin", ".output", "Library", ".rustup"].iter().any(|name| entry.file_name() == *name);
        left.extend((!is_expected).then(|| entry.file_name().to_string_lossy().into_owned()));
    }
    Ok(left)
}

/// An `sh` process that runs an exercise's commands in a temporary home directory. Dropping it kills its background
/// jobs and removes the practice cluster that it started.
struct Shell {
    process: Child,
    home: PathBuf,
    /// The position in the shell's output file at which the next command's output starts, in bytes.
    read: usize,
}

impl Shell {
    fn start(home: &Path) -> io::Result<Self> {
        fs::create_dir(home.join("bin"))?;
        symlink(env::current_exe()?, home.join("bin/kafka-lab"))?;
        let output = File::options().create(true).append(true).open(home.join(".output"))?;
        let mut sh = command("sh", home)?;
        let process = sh.stdin(Stdio::piped()).stdout(output.try_clone()?).stderr(output).process_group(0).spawn()?;
        let mut shell = Self { process, home: home.to_owned(), read: 0 };
        // If the checker is interrupted, the shell's input ends and the shell cleans up by itself.
        shell.send("trap 'kafka-lab practice down; kill -s KILL 0' EXIT\n")?;
        Ok(shell)
    }

    fn send(&mut self, text: &str) -> io::Result<()> {
        self.process.stdin.as_mut().expect("it is piped").write_all(text.as_bytes())
    }

    /// Runs a command and returns its exit status and output. The status is an error message if the shell exited or the
    /// command timed out. The output includes anything that background jobs printed meanwhile.
    fn run(&mut self, command: &str) -> io::Result<(Result<i32, String>, String)> {
        self.send(&format!("{command}\nprintf '{MARKER}%s]' $?\n"))?;
        let began = Instant::now();
        loop {
            let has_exited = self.process.try_wait()?.is_some();
            let all = fs::read(self.home.join(".output"))?;
            let new = all.get(self.read..).unwrap_or_default();
            let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
            if let Some(at) = new.windows(MARKER.len()).position(|window| window == MARKER.as_bytes())
                && let Some((status, _)) = text(&new[at + MARKER.len()..]).split_once(']')
            {
                self.read += at + MARKER.len() + status.len() + 1;
                return Ok((Ok(status.parse().map_err(io::Error::other)?), text(&new[..at])));
            }
            if has_exited {
                return Ok((Err("the command ended the shell".into()), text(new)));
            }
            if began.elapsed() > STEP_TIMEOUT {
                return Ok((Err(format!("the command did not finish within {} s", STEP_TIMEOUT.as_secs())), text(new)));
            }
            thread::sleep(POLL);
        }
    }
}

impl Drop for Shell {
    fn drop(&mut self) {
        // If the shell has exited, it has already killed its process group, and the group ID may have been reused.
        if matches!(self.process.try_wait(), Ok(None)) {
            let _ = kill_process_group(Pid::from_child(&self.process), Signal::KILL);
            let _ = self.process.wait();
        }
        let _ = command("kafka-lab", &self.home).and_then(|mut lab| lab.args(["practice", "down"]).output());
    }
}

/// Builds a command that runs `program` for an exercise, with the current `kafka-lab` binary first on the `PATH`. The
/// program uses `home` as its working, home and temporary directory, so the exercise's clusters are stored there.
fn command(program: &str, home: &Path) -> io::Result<Command> {
    let path = env::var_os("PATH").unwrap_or_default();
    let path = env::join_paths([home.join("bin")].into_iter().chain(env::split_paths(&path)));
    let mut command = Command::new(program);
    command.current_dir(home).env("PATH", path.map_err(io::Error::other)?);
    command.env("HOME", home).env("XDG_DATA_HOME", home).env("TMPDIR", home);
    Ok(command)
}
