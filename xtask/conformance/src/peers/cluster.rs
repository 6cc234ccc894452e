//! The cluster under test, with three Kafka Lab or Apache Kafka nodes, and the tools that inspect its groups.

use std::{
    io::Write,
    path::Path,
    process::{Command, Stdio},
    time::Duration,
};

use anyhow::{Context, Result, ensure};
use xtask::{
    cluster::{LabCluster, wait_port},
    lab,
    peer::{self, Peer},
};

use super::member::Member;

pub(crate) struct Cluster {
    bootstrap: String,
    nodes: Nodes,
}

enum Nodes {
    Ours(LabCluster),
    Kafka(Peer),
}

impl Cluster {
    pub(crate) fn ours(binary: &Path) -> Result<Self> {
        Self::ours_with(binary, &[])
    }

    pub(crate) fn ours_with(binary: &Path, config: &[(&str, &str)]) -> Result<Self> {
        let nodes = LabCluster::up_with(binary, 3, config)?;
        Ok(Self { bootstrap: nodes.bootstrap.clone(), nodes: Nodes::Ours(nodes) })
    }

    pub(crate) fn kafka() -> Result<Option<Self>> {
        Self::kafka_with(&[])
    }

    pub(crate) fn kafka_with(config: &[(&str, &str)]) -> Result<Option<Self>> {
        let Some(libs) = peer::jars()? else { return Ok(None) };
        // Match `kafka-lab up`, so that the timings are comparable.
        let nodes = Peer::up_with(&libs, 3, &[&[("group.initial.rebalance.delay.ms", "100")], config].concat())?;
        wait_port(&nodes.bootstrap)?;
        Ok(Some(Self { bootstrap: nodes.bootstrap.clone(), nodes: Nodes::Kafka(nodes) }))
    }

    pub(crate) fn bootstrap(&self) -> &str {
        &self.bootstrap
    }

    /// Returns the first `HOST:PORT` of the cluster's bootstrap list.
    pub(crate) fn first(&self) -> &str {
        self.bootstrap.split(',').next().unwrap_or_default()
    }

    /// Kills node 1, 2 or 3, as `kill -9` does.
    pub(crate) fn kill(&mut self, node: usize) -> Result<()> {
        match &mut self.nodes {
            Nodes::Ours(nodes) => nodes.run_command(&["kill", &node.to_string()]),
            Nodes::Kafka(nodes) => nodes.kill(node - 1),
        }
    }

    pub(crate) fn start(&mut self, node: usize) -> Result<()> {
        match &mut self.nodes {
            Nodes::Ours(nodes) => nodes.run_command(&["start", &node.to_string()]),
            Nodes::Kafka(nodes) => nodes.start(node - 1),
        }
    }

    fn lab(&self, binary: &Path, args: &[&str]) -> Command {
        lab_at(self.first(), binary, args)
    }

    /// Creates `topic`, and waits until every broker knows it and every leader serves it.
    pub(crate) fn create_topic(&self, binary: &Path, topic: &str, partitions: usize) -> Result<()> {
        let count = partitions.to_string();
        let args = ["topics", "create", topic, "--partitions", &count, "--replication-factor", "3"];
        lab::poll(Duration::from_secs(60), || self.lab(binary, &args).output().ok().filter(|out| out.status.success()))
            .context("the topic could not be created within 60 s")?;
        // Brokers learn of the topic shortly after the controller creates it, and a library may query any of them.
        for broker in self.bootstrap.split(',') {
            let known = || topics(broker, binary).ok()?.iter().any(|found| found == topic).then_some(());
            lab::poll(Duration::from_secs(60), known)
                .with_context(|| format!("{broker} did not list the topic within 60 s"))?;
        }
        // A leader creates its replica later still, and until then drops records with `acks=0`.
        let served = || {
            let args = ["tool", "kafka-get-offsets", "--bootstrap-server", self.first(), "--topic", topic];
            let out = Command::new(binary).args(args).output().ok()?;
            (String::from_utf8_lossy(&out.stdout).lines().count() == partitions).then_some(())
        };
        lab::poll(Duration::from_secs(60), served).context("not every leader served the topic within 60 s")?;
        Ok(())
    }

    pub(crate) fn topics(&self, binary: &Path) -> Result<Vec<String>> {
        topics(self.first(), binary)
    }

    /// Produces the given number of `records` to `topic` with the `kafka-lab` CLI at `binary`. Each record has a
    /// different key, so that they spread over all partitions.
    pub(crate) fn produce(&self, binary: &Path, topic: &str, records: usize) -> Result<()> {
        let mut child = self.lab(binary, &["produce", topic, "--key-separator", ":"]).stdin(Stdio::piped()).spawn()?;
        let mut input = child.stdin.take().context("stdin is piped")?;
        for i in 0..records {
            writeln!(input, "key-{i}:value-{i}")?;
        }
        drop(input);
        ensure!(child.wait()?.success(), "kafka-lab produce failed");
        Ok(())
    }

    /// Returns the group's total lag over all partitions.
    pub(crate) fn lag(&self, binary: &Path, group: &str) -> Result<i64> {
        let out = self.lab(binary, &["groups", "describe", group, "--json"]).output()?;
        ensure!(out.status.success(), "{}", String::from_utf8_lossy(&out.stderr));
        let group: serde_json::Value = serde_json::from_slice(&out.stdout)?;
        let partitions = group["partitions"].as_array().context("groups describe --json has no partitions")?;
        let lag = |partition: &serde_json::Value| {
            partition["lag"].as_i64().with_context(|| format!("no lag of partition {}", partition["partition"]))
        };
        partitions.iter().map(lag).sum()
    }

    /// Tests Kafka's `kafka-consumer-groups` tool on `group`, and returns a message for each failed check.
    ///
    /// The tool must show no lag, and must reject an offset reset while the group is active. All `members` are then
    /// stopped and removed, after which the reset and the group's deletion must succeed.
    pub(crate) fn tools(&self, group: &str, topic: &str, members: &mut Vec<Member>) -> Result<Vec<String>> {
        let Some(libs) = peer::jars()? else { return Ok(Vec::new()) };
        let tool = |args: &[&str]| -> Result<String> {
            let class = "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand";
            let mut command = peer::java(&libs, class);
            let out = command.args(["--bootstrap-server", &self.bootstrap, "--group", group]).args(args).output()?;
            Ok(format!("{}{}", String::from_utf8_lossy(&out.stdout), String::from_utf8_lossy(&out.stderr)))
        };
        let mut wrong = Vec::new();
        let mut expect = |what: &str, output: &str, holds: bool| {
            if !holds {
                wrong.push(format!("{what}: {}", output.trim()));
            }
        };
        let described = tool(&["--describe"])?;
        let rows = described.lines().filter(|line| line.split_whitespace().nth(1) == Some(topic));
        let lags: Vec<&str> = rows.filter_map(|line| line.split_whitespace().nth(5)).collect();
        expect("kafka-consumer-groups --describe", &described, !lags.is_empty() && lags.iter().all(|lag| *lag == "0"));
        let reset = ["--reset-offsets", "--to-earliest", "--topic", topic, "--execute"];
        let rejected = tool(&reset)?;
        expect("a reset with active members", &rejected, rejected.contains("inactive"));
        for member in members.iter_mut() {
            member.leave()?;
        }
        members.clear();
        let done = tool(&reset)?;
        let zeros = done.lines().filter(|line| line.split_whitespace().last() == Some("0")).count();
        expect("a reset of an empty group", &done, zeros == super::group::PARTITIONS);
        let deleted = tool(&["--delete"])?;
        expect("deleting the group", &deleted, deleted.contains("successful"));
        Ok(wrong)
    }
}

fn lab_at(broker: &str, binary: &Path, args: &[&str]) -> Command {
    let mut command = Command::new(binary);
    command.args(args).args(["--bootstrap", broker]);
    command
}

/// Returns the names of all topics that the broker at the address `broker` knows, using the `kafka-lab` CLI at
/// `binary`. It lists all of them because a metadata request for a specific topic could auto-create that topic.
fn topics(broker: &str, binary: &Path) -> Result<Vec<String>> {
    let out = lab_at(broker, binary, &["topics", "list", "--json"]).output()?;
    ensure!(out.status.success(), "{}", String::from_utf8_lossy(&out.stderr));
    let topics: serde_json::Value = serde_json::from_slice(&out.stdout)?;
    let topics = topics.as_array().context("topics list --json is a list")?;
    Ok(topics.iter().filter_map(|topic| topic["name"].as_str().or(topic.as_str()).map(str::to_owned)).collect())
}
