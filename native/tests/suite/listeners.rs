//! The nodes of `examples/compose.yaml`, each in its own network namespace (KIP-103).
//!
//! The nodes share an internal network, 10.77.0.0/24, which the client cannot reach. Each also has a link to the client,
//! 10.78.N.0/24, which the other nodes cannot reach. So any address of the wrong listener fails.

use std::{
    io::{BufRead, BufReader},
    process::{Child, Command, Stdio},
};

use crate::{
    lab::{lab, stderr, until},
    skip,
};

/// A child process that is killed when this value is dropped.
struct Process(Child);

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// A simulated host: a Linux network namespace, kept alive by the wrapped process.
struct Host(Process);

impl Host {
    /// Creates a network namespace by running the `unshare` command, and brings up its loopback interface. Returns
    /// `None` if this user may not create namespaces.
    fn new(mut unshare: Command) -> Option<Self> {
        unshare.args(["sh", "-c", "ip link set lo up && echo ready && exec cat"]);
        let mut holder = Process(unshare.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().ok()?);
        BufReader::new(holder.0.stdout.take()?).lines().next()?.ok()?;
        Some(Self(holder))
    }

    fn pid(&self) -> String {
        self.0.0.id().to_string()
    }

    fn command(&self) -> Command {
        let mut command = Command::new("nsenter");
        command.args(["--target", &self.pid(), "--user", "--net", "--preserve-credentials", "--"]);
        command.env("LAB", lab(&[]).get_program()).stdin(Stdio::null());
        command
    }

    fn child(&self) -> Self {
        let mut unshare = self.command();
        unshare.args(["unshare", "--net"]);
        Self::new(unshare).unwrap()
    }

    fn try_run(&self, script: &str) -> Result<String, String> {
        let output = self.command().args(["sh", "-ec", script]).output().unwrap();
        if output.status.success() { Ok(String::from_utf8(output.stdout).unwrap()) } else { Err(stderr(&output)) }
    }

    fn run(&self, script: &str) -> String {
        self.try_run(script).unwrap_or_else(|error| panic!("{script}: {error}"))
    }
}

/// Returns the environment variables of the service `kafka-ID` in `examples/compose.yaml`. Docker's host names and
/// published ports are replaced with this test's addresses.
fn environment(id: usize) -> Vec<(String, String)> {
    let parts: Vec<&str> = include_str!("../../../examples/compose.yaml").split("\n  kafka-").collect();
    let lines = parts[0].lines().chain(parts[id].lines()).filter_map(|line| line.trim().split_once(": "));
    let translate = |value: &str| {
        value.replace("kafka-", "10.77.0.").replace(&format!("localhost:{}", 9091 + id), &format!("10.78.{id}.2:9092"))
    };
    let variables = lines.filter(|(name, _)| name.starts_with("KAFKA_") || *name == "CLUSTER_ID");
    variables.map(|(name, value)| (name.to_owned(), translate(value))).collect()
}

#[test]
fn clients_and_brokers_each_use_their_own_listener() {
    if let Some(tool) = ["unshare", "ip"].into_iter().find(|tool| Command::new(tool).arg("-V").output().is_err()) {
        return skip::missing_tool(tool);
    }
    let mut unshare = Command::new("unshare");
    unshare.args(["--user", "--map-root-user", "--net"]);
    let Some(client) = Host::new(unshare) else {
        return skip::unavailable("permission to create user and network namespaces");
    };
    let (dir, switch) = (tempfile::tempdir().unwrap(), client.child());
    switch.run("ip link add br0 up type bridge; ip addr add 10.77.0.9/24 dev br0");
    let mut nodes = Vec::new();
    for id in 1..=3 {
        let host = client.child();
        let link = |name: &str| format!("ip link add v{id} up type veth peer name {name} netns {}", host.pid());
        switch.run(&format!("{}; ip link set v{id} master br0", link("int")));
        client.run(&format!("{}; ip addr add 10.78.{id}.1/24 dev v{id}", link("ext")));
        host.run(&format!("ip addr add 10.77.0.{id}/24 dev int; ip addr add 10.78.{id}.2/24 dev ext"));
        host.run("ip link set int up; ip link set ext up");
        let mut node = host.command();
        node.arg(lab(&[]).get_program()).arg("node").envs(environment(id)).env("KAFKA_LAB_LOG", "error");
        nodes.push((Process(node.env("KAFKA_LOG_DIRS", dir.path().join(id.to_string())).spawn().unwrap()), host));
    }

    let external = "export KAFKA_LAB_BOOTSTRAP=10.78.1.2:9092";
    let create = "$LAB topics create orders --partitions 3 --replication-factor 3 --config min.insync.replicas=3";
    until("three brokers", || client.try_run(&format!("{external}; {create}")).ok());
    // With `acks=all`, this succeeds only if both followers replicate.
    client.run(&format!("{external}; seq 30 | $LAB produce orders"));
    let read = client.run(&format!("{external}; $LAB consume orders --group billing --exit"));
    assert_eq!(read.lines().count(), 30);
    let read = switch.run("$LAB consume orders --group audit --exit --bootstrap 10.77.0.2:19092");
    assert_eq!(read.lines().count(), 30);

    assert!(client.try_run("$LAB topics list --bootstrap 10.77.0.1:19092").is_err());
    assert!(nodes[0].1.try_run("$LAB topics list --bootstrap 10.78.2.2:9092").is_err());
}
