//! Runs Java programs: those in Kafka's jars, and the small ones in `xtask/exactly-once`, which are compiled first.

use std::{
    fs::{self, OpenOptions},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
};

use anyhow::{Context, Result, ensure};
use xtask::{peer, tools::which};

#[derive(Clone)]
pub(super) struct Java {
    class_path: String,
    /// The directory that holds the logs and compiled classes of the Java programs that the exactly-once tests run.
    pub folder: PathBuf,
}

impl Java {
    pub(super) fn prepare() -> Result<Self> {
        let libs = peer::jars()?.context("this needs Java and Kafka's jars")?;
        ensure!(which("javac").is_some(), "not found: javac; install a JDK 25 or newer");
        let folder = xtask::target().join("exactly-once");
        let classes = folder.join("classes");
        fs::create_dir_all(&classes)?;
        let jars = libs.join("*").display().to_string();
        let sources = xtask::root().join("xtask/exactly-once");
        let compiled = Command::new("javac")
            .args(["-cp", &jars, "-d"])
            .arg(&classes)
            .args(["Read.java", "Streams.java"].map(|file| sources.join(file)))
            .status()?;
        ensure!(compiled.success(), "javac: {compiled}");
        Ok(Self { class_path: format!("{jars}:{}", classes.display()), folder })
    }

    /// Returns a launcher for the jars in `libs` instead of the broker's.
    pub(super) fn with_jars(&self, libs: &Path) -> Self {
        Self { class_path: libs.join("*").display().to_string(), folder: self.folder.clone() }
    }

    pub(super) fn command(&self, class: &str, args: &[&str]) -> Command {
        let mut command = Command::new("java");
        command.args(["-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", &self.class_path]);
        command.args(["-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-Dorg.slf4j.simpleLogger.showDateTime=true"]);
        command.arg(class).args(args);
        command
    }

    /// Starts the Java main class `class` with `args`. Its output, including that of later restarts, goes to
    /// `{name}.log` in the log directory.
    pub(super) fn start(&self, name: &str, class: &str, args: &[&str]) -> Result<Instance> {
        let log = self.folder.join(format!("{name}.log"));
        let _ = fs::remove_file(&log);
        let output = OpenOptions::new().create(true).append(true).open(log)?;
        let mut command = self.command(class, args);
        command.stdin(Stdio::null()).stdout(output.try_clone()?).stderr(output);
        let child = command.spawn()?;
        Ok(Instance { command, child, given_up: 0 })
    }
}

/// A running Java application of an exactly-once test, which can be killed and restarted. It is killed with SIGKILL
/// when dropped.
pub(super) struct Instance {
    command: Command,
    child: Child,
    /// The number of times that the application exited with an error on its own and was restarted.
    pub given_up: usize,
}

impl Instance {
    pub(super) fn kill_and_start(&mut self) -> Result<()> {
        self.end();
        self.child = self.command.spawn()?;
        Ok(())
    }

    /// Returns whether the program has exited successfully. If it exited with an error, this restarts it, as a
    /// supervisor would.
    pub(super) fn is_done(&mut self) -> Result<bool> {
        match self.child.try_wait()? {
            Some(ended) if ended.success() => return Ok(true),
            Some(_) => {
                self.child = self.command.spawn()?;
                self.given_up += 1;
            }
            None => {}
        }
        Ok(false)
    }

    fn end(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Drop for Instance {
    fn drop(&mut self) {
        self.end();
    }
}
