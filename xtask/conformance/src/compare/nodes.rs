//! Starts one node of each implementation from a `server.properties`, for the comparisons that need their own listeners
//! or directories.

use std::{
    path::Path,
    process::{Child, Command, Stdio},
};

use anyhow::{Result, ensure};
use xtask::{
    cluster::wait_port,
    peer::{Peer, free_port},
};

use super::{CONFIG, side::Addresses};

pub(super) type Properties = Vec<(&'static str, String)>;

/// One node of Apache Kafka and one of Kafka Lab. Both are killed on drop.
pub(super) struct Nodes {
    pub kafka: Addresses,
    pub lab: Addresses,
    _node: LabNode,
    _peer: Peer,
}

struct LabNode(Child);

impl Drop for LabNode {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

impl Nodes {
    /// Starts both nodes. `properties` returns a node's own settings, given its addresses and whether it is Kafka.
    pub(super) fn start(
        libs: &Path,
        binary: &Path,
        properties: &dyn Fn(&Addresses, bool) -> Properties,
    ) -> Result<Self> {
        let (kafka, lab) = (free_addresses()?, free_addresses()?);
        let theirs = [common(&kafka), properties(&kafka, true)].concat();
        let peer = Peer::up_with(libs, 1, &theirs.iter().map(|(key, value)| (*key, &**value)).collect::<Vec<_>>())?;
        let file = peer.dir.path().join("lab.properties");
        let mut ours = vec![("log.dirs", peer.dir.path().join("lab").display().to_string())];
        ours.extend([common(&lab), properties(&lab, false)].concat());
        std::fs::write(&file, ours.iter().fold(String::new(), |text, (key, value)| format!("{text}{key}={value}\n")))?;
        let format = ["format", "--cluster-id", "Y29tcGFyZS1hY2xzLTAwMQ", "--config"];
        let formatted = Command::new(binary).args(format).arg(&file).output()?;
        ensure!(formatted.status.success(), "kafka-lab format: {}", String::from_utf8_lossy(&formatted.stderr));
        let mut node = Command::new(binary);
        node.args(["node", "--config"]).arg(&file).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        let node = LabNode(node.spawn()?);
        [&lab.plaintext, &kafka.plaintext].into_iter().try_for_each(|address| wait_port(address))?;
        Ok(Self { kafka, lab, _node: node, _peer: peer })
    }
}

fn free_addresses() -> Result<Addresses> {
    let address = || free_port().map(|port| format!("127.0.0.1:{port}"));
    Ok(Addresses { plaintext: address()?, sasl: address()?, controller: address()? })
}

/// Returns the settings of every node. A later setting of the same key replaces one of these.
fn common(Addresses { plaintext, controller, .. }: &Addresses) -> Properties {
    let fixed = [
        ("process.roles", "broker,controller"),
        ("node.id", "1"),
        ("controller.listener.names", "CONTROLLER"),
        ("offsets.topic.replication.factor", "1"),
    ];
    let mut all: Properties = CONFIG.into_iter().chain(fixed).map(|(key, value)| (key, value.to_owned())).collect();
    all.extend([
        ("listeners", format!("PLAINTEXT://{plaintext},CONTROLLER://{controller}")),
        ("advertised.listeners", format!("PLAINTEXT://{plaintext}")),
        ("controller.quorum.voters", format!("1@{controller}")),
    ]);
    all
}
