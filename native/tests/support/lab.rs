//! Test support: a cluster of the binary under test, with its own directory and ports, stopped on drop.

use std::{
    io::{BufRead, BufReader, Write},
    path::{Path, PathBuf},
    process::{Child, Command, Output, Stdio},
    time::{Duration, Instant},
};

use serde_json::Value;

#[path = "ports.rs"]
mod ports;
#[path = "processes.rs"]
pub(crate) mod processes;

pub(crate) use ports::free_ports;
pub(crate) use processes::{alive, signal};

/// A test cluster serves its web page on its first broker's port plus this number.
const HTTP_AFTER: u16 = 4;

pub(crate) const DEADLINE: Duration = Duration::from_secs(90);

/// Returns a command that runs the binary under test with `args`.
pub(crate) fn lab(args: &[&str]) -> Command {
    // `cargo xtask test` sets `KAFKA_LAB` to the optimized binary.
    let built = env!("CARGO_BIN_EXE_kafka-lab").into();
    let mut command = Command::new(std::env::var_os("KAFKA_LAB").unwrap_or(built));
    command.args(args).stdin(Stdio::null());
    command
}

/// Runs the `kafka-lab` binary under test with `args` until it exits, and returns its status and output.
pub(crate) fn run(args: &[&str]) -> Output {
    lab(args).output().expect("the binary runs")
}

pub(crate) fn stdout(output: &Output) -> String {
    String::from_utf8_lossy(&output.stdout).into_owned()
}

pub(crate) fn stderr(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}

/// Calls `ready` repeatedly until it returns `Some`, and returns that value. Panics after `DEADLINE`. `what` describes
/// the awaited condition in the panic message.
pub(crate) fn until<T>(what: &str, mut ready: impl FnMut() -> Option<T>) -> T {
    let began = Instant::now();
    loop {
        if let Some(value) = ready() {
            return value;
        }
        assert!(began.elapsed() < DEADLINE, "waited in vain for {what}");
        std::thread::park_timeout(Duration::from_millis(50));
    }
}

pub(crate) struct Cluster {
    pub dir: tempfile::TempDir,
    pub port: u16,
    /// The lines that `up` first printed before it was ready.
    pub printed: Vec<String>,
    args: Vec<String>,
    supervisor: Child,
}

impl Cluster {
    /// Starts a test cluster by running `kafka-lab up` with these arguments, and waits until it is ready.
    pub(crate) fn up(args: &[&str]) -> Self {
        Self::prepared(args, |_, _| {})
    }

    /// Like [`Self::up`], but first calls `prepare` with the cluster's directory and port.
    pub(crate) fn prepared(args: &[&str], prepare: impl FnOnce(&Path, u16)) -> Self {
        let dir = tempfile::tempdir().expect("a temporary folder");
        let port = free_ports();
        prepare(dir.path(), port);
        let args = args.iter().map(ToString::to_string).collect();
        let (supervisor, printed) = start(dir.path(), port, &args);
        Self { dir, port, printed, args, supervisor }
    }

    pub(crate) fn bootstrap(&self) -> String {
        format!("127.0.0.1:{0},127.0.0.1:{1},127.0.0.1:{2}", self.port, self.port + 1, self.port + 2)
    }

    /// The port that serves the cluster's page.
    pub(crate) fn http_port(&self) -> u16 {
        self.port + HTTP_AFTER
    }

    /// Starts the cluster again in the same directory, after waiting for its old processes to exit. The caller must
    /// already have stopped or killed them.
    pub(crate) fn restart(&mut self) {
        until("the old nodes to end", || self.pids().iter().all(|pid| !alive(*pid)).then_some(()));
        let _ = self.supervisor.wait();
        self.supervisor = start(self.dir.path(), self.port, &self.args).0;
    }

    /// Like [`Self::restart`], but does not wait for the old processes first.
    pub(crate) fn restart_immediately(&mut self) {
        let new = start(self.dir.path(), self.port, &self.args).0;
        let _ = std::mem::replace(&mut self.supervisor, new).wait();
    }

    /// Makes this the default cluster of the home directory `home`. Returns the environment that selects it.
    pub(crate) fn make_default_in(&self, home: &Path) -> [(&'static str, PathBuf); 2] {
        // macOS ignores `XDG_DATA_HOME`, and always uses this directory.
        let data = home.join("Library/Application Support");
        std::fs::create_dir_all(&data).unwrap();
        std::os::unix::fs::symlink(self.dir.path(), data.join("kafka-lab")).unwrap();

        [("HOME", home.to_owned()), ("XDG_DATA_HOME", data)]
    }

    pub(crate) fn supervisor_pid(&self) -> u32 {
        self.supervisor.id()
    }

    pub(crate) fn wait(&mut self) -> std::process::ExitStatus {
        self.supervisor.wait().expect("waited once")
    }

    /// Runs a `kafka-lab` control command, such as `kill 1`, against this cluster's directory. Asserts that it
    /// succeeds, and returns its standard output.
    pub(crate) fn control(&self, args: &[&str]) -> String {
        let output = self.try_control(args);
        assert!(output.status.success(), "{args:?}: {}", stderr(&output));
        String::from_utf8(output.stdout).expect("text")
    }

    pub(crate) fn try_control(&self, args: &[&str]) -> Output {
        let dir = self.dir.path().to_string_lossy().into_owned();
        run(&[args, &["--dir", &dir]].concat())
    }

    /// Runs a `kafka-lab` client command, such as `topics list`, against this cluster's brokers. Asserts that it
    /// succeeds, and returns its standard output.
    pub(crate) fn client(&self, args: &[&str]) -> String {
        let output = self.try_client(args);
        assert!(output.status.success(), "{args:?}: {}", stderr(&output));
        String::from_utf8(output.stdout).expect("text")
    }

    pub(crate) fn try_client(&self, args: &[&str]) -> Output {
        run(&[args, &["--bootstrap", &self.bootstrap()]].concat())
    }

    /// Writes each of `lines` as a record to `topic` with `kafka-lab produce`, and asserts that all of them were
    /// acknowledged.
    pub(crate) fn produce(&self, topic: &str, lines: &[String]) {
        let output = self.try_produce(topic, lines);
        assert!(output.status.success(), "produce: {}", stderr(&output));
    }

    /// Like [`Self::produce`], but returns the output instead of asserting success. Times out after five seconds. On
    /// failure, some of the lines may have been stored.
    pub(crate) fn try_produce(&self, topic: &str, lines: &[String]) -> Output {
        let mut child = lab(&["produce", topic, "--timeout", "5s", "--bootstrap", &self.bootstrap()])
            .stdin(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .expect("the binary runs");
        // The command exits early if a record cannot be stored.
        let _ = child.stdin.take().expect("piped").write_all((lines.join("\n") + "\n").as_bytes());
        child.wait_with_output().expect("it ends")
    }

    /// Returns all values in a topic, sorted.
    pub(crate) fn consume(&self, topic: &str) -> Vec<String> {
        let text = self.client(&["consume", topic, "--exit"]);
        let mut lines: Vec<String> = text.lines().map(ToOwned::to_owned).collect();
        lines.sort();
        lines
    }

    /// Consumes `topic` repeatedly until at least `records` records are visible, and returns their values, sorted.
    ///
    /// One attempt may not be enough after a leader change. The new leader's high watermark advances only with its
    /// followers' next fetch, which can be delayed by `replica.fetch.backoff.ms`.
    pub(crate) fn consume_all(&self, topic: &str, records: usize) -> Vec<String> {
        until("all records", || Some(self.consume(topic)).filter(|found| found.len() >= records))
    }

    pub(crate) fn status(&self) -> Value {
        serde_json::from_str(&self.control(&["status", "--json"])).expect("json")
    }

    /// Returns (leader's broker ID, ISR size) for partition 0 of `topic`, as reported by a broker. Returns `None` if
    /// the partition cannot be described.
    pub(crate) fn partition(&self, topic: &str) -> Option<(i64, usize)> {
        let output = self.try_client(&["topics", "describe", topic, "--json"]);
        let value: Value = serde_json::from_slice(&output.stdout).ok()?;
        let partition = value.as_array()?.iter().find(|p| p["partition"] == 0)?.clone();
        Some((partition["leader"].as_i64()?, partition["isr"].as_array()?.len()))
    }

    pub(crate) fn pids(&self) -> Vec<u32> {
        let text = std::fs::read_to_string(self.dir.path().join("cluster.json")).unwrap_or_default();
        let file: Value = serde_json::from_str(&text).unwrap_or_default();
        let nodes = file["nodes"].as_array().cloned().unwrap_or_default();
        nodes.iter().filter_map(|node| node["pid"].as_u64()).map(|pid| pid as u32).collect()
    }

    pub(crate) fn log(&self, node: u32) -> String {
        let path: PathBuf = self.dir.path().join(format!("node-{node}")).join("node.log");
        std::fs::read_to_string(path).unwrap_or_default()
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        let pids = self.pids();
        if matches!(self.supervisor.try_wait(), Ok(None)) {
            signal(self.supervisor.id(), "TERM");
            let _ = self.supervisor.wait();
        }

        // The ID of a node that has exited may belong to another process by now.
        let directory = self.dir.path().file_name().expect("a temporary directory has a name").to_string_lossy();
        for pid in pids {
            if alive(pid) && processes::with_argument(&directory).contains(&pid) {
                signal(pid, "KILL");
            }
        }
    }
}

fn start(dir: &Path, port: u16, args: &Vec<String>) -> (Child, Vec<String>) {
    let http = format!("127.0.0.1:{}", port + HTTP_AFTER);
    let mut child = lab(&["up", "--port", &port.to_string(), "--http", &http])
        .arg("--dir")
        .arg(dir)
        .args(args)
        .stdout(Stdio::piped())
        .stderr(Stdio::inherit())
        .spawn()
        .expect("the binary runs");
    let out = child.stdout.take().expect("piped");
    let (tell, receiver) = std::sync::mpsc::channel();
    // Keep reading after the ready line, so that the supervisor never writes to a closed pipe.
    std::thread::spawn(move || {
        let mut printed = Vec::new();
        for line in BufReader::new(out).lines().map_while(Result::ok) {
            if line.starts_with("ready bootstrap=") {
                let _ = tell.send(printed.clone());
            }
            printed.push(line);
        }
    });
    let Ok(printed) = receiver.recv_timeout(DEADLINE) else {
        signal(child.id(), "TERM");
        panic!("the cluster did not become ready");
    };
    (child, printed)
}
