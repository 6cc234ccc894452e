//! Starts Kafka Lab clusters for the tasks, and finds free ports for them.

use std::{
    io::{BufRead, BufReader},
    net::TcpStream,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    time::Duration,
};

use anyhow::{Context, Result, bail, ensure};
use serde_json::Value;

use crate::{
    lab,
    peer::{self, Peer},
};

/// A Kafka Lab cluster, stopped with SIGTERM when dropped.
pub struct LabCluster {
    child: Child,
    dir: tempfile::TempDir,
    pub bootstrap: String,
    binary: PathBuf,
}

impl LabCluster {
    pub fn up(binary: &Path, nodes: usize) -> Result<Self> {
        Self::up_with(binary, nodes, &[])
    }

    /// Starts a Kafka Lab cluster of `nodes` nodes, each both broker and controller, from the `kafka-lab` executable
    /// `binary`. `config` holds extra `server.properties` settings for every node.
    pub fn up_with(binary: &Path, nodes: usize, config: &[(&str, &str)]) -> Result<Self> {
        Self::up_at(binary, nodes, free_range()?, &[], config)
    }

    /// Like [`Self::up_with`], with the first broker on `port` and further `options` for `kafka-lab up`.
    pub fn up_at(binary: &Path, nodes: usize, port: u16, options: &[&str], config: &[(&str, &str)]) -> Result<Self> {
        let dir = tempfile::tempdir()?;
        let mut command = Command::new(binary);
        command
            .args(["up", "--brokers", &nodes.to_string(), "--combined", "--port", &port.to_string(), "--dir"])
            .arg(dir.path())
            .args(options)
            .args(["--http", &format!("127.0.0.1:{}", peer::free_port()?)])
            .args(config.iter().flat_map(|(key, value)| ["--config".to_owned(), format!("{key}={value}")]));
        Self::start(binary, command, dir)
    }

    /// Starts `kafka-lab dev` on a free port. It is a single process and accepts no control commands.
    pub fn dev(binary: &Path, args: &[&str]) -> Result<Self> {
        let (dir, mut command) = (tempfile::tempdir()?, Command::new(binary));
        command.args(["dev", "--port", "0"]).args(args).env("TMPDIR", dir.path());
        Self::start(binary, command, dir)
    }

    pub fn process_id(&self) -> u32 {
        self.child.id()
    }

    fn start(binary: &Path, mut command: Command, dir: tempfile::TempDir) -> Result<Self> {
        let mut child = command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn()?;
        let lines = BufReader::new(child.stdout.take().context("stdout was piped")?).lines();
        let ready =
            lines.map_while(Result::ok).find_map(|line| line.strip_prefix("ready bootstrap=").map(str::to_owned));
        let bootstrap = ready.context("the cluster exited before it was ready")?;
        Ok(Self { child, dir, bootstrap, binary: binary.to_owned() })
    }

    /// Runs a control command, such as `kill 1`, against this cluster.
    pub fn run_command(&self, words: &[&str]) -> Result<()> {
        let out = Command::new(&self.binary).args(words).arg("--dir").arg(self.dir.path()).output()?;
        ensure!(out.status.success(), "{}: {}", words.join(" "), String::from_utf8_lossy(&out.stderr));
        Ok(())
    }

    pub fn pids(&self) -> Result<Vec<u32>> {
        let status = self.status()?;
        let nodes = status["nodes"].as_array().context("status lists nodes")?;
        Ok(nodes.iter().filter_map(|n| n["pid"].as_u64().map(|p| p as u32)).collect())
    }

    /// Returns the address that serves the page and `/metrics`.
    pub fn http_address(&self) -> Result<String> {
        let status = self.status()?;
        let url = status["http"].as_str().context("status has the HTTP address")?;
        Ok(url.trim_start_matches("http://").trim_end_matches('/').to_owned())
    }

    fn status(&self) -> Result<Value> {
        let out = Command::new(&self.binary).args(["status", "--json", "--dir"]).arg(self.dir.path()).output()?;
        Ok(serde_json::from_slice(&out.stdout)?)
    }
}

impl Drop for LabCluster {
    fn drop(&mut self) {
        let _ = Command::new("kill").arg(self.child.id().to_string()).status();
        let _ = self.child.wait();
    }
}

/// A running Kafka Lab or Apache Kafka cluster, with the operations that benchmarks need on either.
pub trait Cluster {
    fn bootstrap(&self) -> String;
    fn pids(&self) -> Result<Vec<u32>>;
    /// The directory that contains the nodes' data.
    fn dir(&self) -> &Path;
    /// Kills the first node and restarts it.
    fn kill_and_start(&mut self) -> Result<()>;
}

impl Cluster for LabCluster {
    fn bootstrap(&self) -> String {
        self.bootstrap.clone()
    }

    fn pids(&self) -> Result<Vec<u32>> {
        Self::pids(self)
    }

    fn dir(&self) -> &Path {
        self.dir.path()
    }

    fn kill_and_start(&mut self) -> Result<()> {
        self.run_command(&["kill", "1"])?;
        self.run_command(&["start", "1"])
    }
}

impl Cluster for Peer {
    fn bootstrap(&self) -> String {
        self.bootstrap.clone()
    }

    fn pids(&self) -> Result<Vec<u32>> {
        Ok(Self::pids(self))
    }

    fn dir(&self) -> &Path {
        self.dir.path()
    }

    fn kill_and_start(&mut self) -> Result<()> {
        self.kill_and_start(0)
    }
}

/// Finds free ports for a local cluster of up to three nodes, and returns the first one, `p`. The brokers can use `p`
/// to `p + 4`, and the controllers `p + 100` to `p + 102`.
pub fn free_range() -> Result<u16> {
    let free = |port: u16| std::net::TcpListener::bind(("127.0.0.1", port)).is_ok();
    for _ in 0..200 {
        let port = peer::free_port()?;
        if port < 65_000 && [0, 1, 2, 3, 4, 100, 101, 102].into_iter().all(|i| free(port + i)) {
            return Ok(port);
        }
    }
    bail!("no free range of ports found")
}

pub fn wait_port(bootstrap: &str) -> Result<()> {
    for address in bootstrap.split(',') {
        lab::poll(Duration::from_secs(90), || TcpStream::connect(address).ok())
            .with_context(|| format!("{address} is not listening"))?;
    }
    Ok(())
}

/// Creates a topic with the Kafka Lab CLI, which works against either kind of cluster.
pub fn create_topic(binary: &Path, bootstrap: &str, topic: &str, partitions: usize, replicas: usize) -> Result<()> {
    let (partitions, replicas) = (partitions.to_string(), replicas.to_string());
    let first = bootstrap.split(',').next().unwrap_or(bootstrap);
    let made = lab::poll(Duration::from_secs(60), || {
        let args = ["topics", "create", topic, "--partitions", &partitions, "--replication-factor", &replicas];
        let out = Command::new(binary).args(args).args(["--bootstrap", first]).output().ok()?;
        out.status.success().then_some(())
    });
    made.with_context(|| format!("topic {topic} could not be created within 60 s"))
}
