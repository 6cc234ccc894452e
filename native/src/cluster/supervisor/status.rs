//! The output of `kafka-lab status`, assembled from the nodes' reports.

use std::time::{Duration, Instant};

use lab_common::id::NodeId;
use lab_runtime::view::{ClusterView, NodeState, ProcessState, UnservedView};
use serde::{Deserialize, Serialize};

use crate::base::failure::{Failure, Outcome};

const POLL_INTERVAL: Duration = Duration::from_millis(50);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Status {
    pub cluster_id: String,
    pub bootstrap: String,
    pub http: Option<String>,
    /// The URL of the live page, with the token if visitors need it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub page: Option<String>,
    pub quorum: QuorumStatus,
    /// The number of partitions whose ISR is smaller than their replication factor.
    pub under_replicated: usize,
    /// The number of partitions that have no leader.
    pub offline: usize,
    pub partitions: usize,
    pub nodes: Vec<NodeStatus>,
    /// One description for each network fault (a cut or slowed link between two nodes) that is currently injected.
    pub links: Vec<String>,
    /// The reasons why this status may be out of date or incomplete. Empty if it is current.
    #[serde(default)]
    pub stale: Vec<String>,
    /// The URL of the cluster's Schema Registry, if it runs one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub schema_registry: Option<String>,
    /// One description for each log directory that a running broker has taken offline.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub offline_dirs: Vec<String>,
    /// One description for each running node that cannot write, such as `node 1: the disk is full`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub storage_errors: Vec<String>,
    /// The number of records that the topics lack, because they are set aside or lost before later ones.
    #[serde(default)]
    pub unserved_records: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuorumStatus {
    pub leader: Option<NodeId>,
    pub epoch: i32,
    pub high_watermark: i64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeStatus {
    pub id: NodeId,
    /// `None` if the node is down, or is part of a test cluster and has no process of its own.
    pub pid: Option<u32>,
    pub roles: String,
    pub address: String,
    /// The node's state: the name of a [`NodeState`], such as `alive`.
    pub state: String,
    /// The number of partitions that the node leads, according to the active controller.
    pub leaders: usize,
    /// The number of replicas that the node hosts, according to the active controller.
    pub replicas: usize,
    pub rss_bytes: u64,
}

/// Builds the output of `kafka-lab status` from a snapshot of the cluster. The cluster ID, the bootstrap and page
/// addresses, and each node's roles and memory use are left for the caller to fill in.
pub(crate) fn of(view: &ClusterView) -> Status {
    let mut status = Status::default();
    let active = view.running_controller();
    if active.is_none() {
        status
            .stale
            .push("there is no active controller, so partitions are not counted and brokers may be fenced".into());
    }
    let controller = active.and_then(|node| node.controller.as_ref());
    if let (Some(node), Some(controller)) = (active, controller) {
        status.quorum =
            QuorumStatus { leader: Some(node.id), epoch: controller.epoch, high_watermark: controller.high_watermark };
    }
    let truth = controller.and_then(|controller| controller.active.as_ref());
    let partitions = truth.map(|truth| truth.partitions.as_slice()).unwrap_or_default();
    status.partitions = partitions.len();
    status.under_replicated = partitions.iter().filter(|p| p.is_under_replicated()).count();
    status.offline = partitions.iter().filter(|p| p.leader < 0).count();
    let brokers = view.nodes.iter().filter_map(|node| node.broker.as_ref());
    status.unserved_records = UnservedView::count(brokers.flat_map(|broker| &broker.unserved));
    for node in &view.nodes {
        if node.is_stale {
            status.stale.push(format!(
                "node {} has not reported for {} s",
                node.id,
                view.at.ms_since(node.as_of) / 1000
            ));
        }
        let dirs = node.broker.iter().filter(|_| node.pid.is_some()).flat_map(|broker| &broker.directories);
        status.offline_dirs.extend(
            dirs.filter(|dir| dir.is_offline)
                .map(|dir| format!("{} of broker {}, with {} replicas", dir.path, node.id, dir.offline.len())),
        );
        let of_broker = node.broker.as_ref().and_then(|broker| broker.storage_error.as_ref());
        let error = of_broker.or_else(|| node.controller.as_ref()?.storage_error.as_ref());
        if let Some(error) = error.filter(|_| node.process != ProcessState::Down) {
            status.storage_errors.push(format!("node {}: {error}", node.id));
        }
        status.nodes.push(NodeStatus {
            id: node.id,
            pid: node.pid,
            address: node.address.clone(),
            state: view.state_of(node).name().into(),
            leaders: partitions.iter().filter(|p| p.leader == node.id.0).count(),
            replicas: partitions.iter().filter(|p| p.replicas.contains(&node.id)).count(),
            ..NodeStatus::default()
        });
    }
    for link in &view.links {
        let arrow = if link.one_way { "->" } else { "<->" };
        let what = if link.cut { "cut".to_owned() } else { format!("{} ms slower", link.extra_ms) };
        status.links.push(format!("{} {arrow} {}: {what}", link.a, link.b));
    }
    let fault = view.remote_storage.as_ref().map(|store| store.fault).filter(|fault| *fault != Default::default());
    status.links.extend(fault.map(|fault| match fault.delay_ms() {
        0 => format!("brokers <-> remote storage: {}", fault.name()),
        ms => format!("brokers <-> remote storage: {ms} ms slower"),
    }));
    status
}

impl NodeStatus {
    pub(crate) fn is(&self, state: NodeState) -> bool {
        self.state == state.name()
    }
}

/// Polls `status` until node `id` is alive. Fails after `limit`, or as soon as the node is not running.
pub(crate) fn wait_until_alive(id: NodeId, limit: Duration, status: impl Fn() -> Outcome<Status>) -> Outcome {
    let began = Instant::now();
    loop {
        let status = status()?;
        let node = status.nodes.iter().find(|node| node.id == id);
        let node = node.ok_or_else(|| Failure::usage(format!("there is no node {id}")))?;
        if node.is(NodeState::Alive) {
            return Ok(());
        }
        if [NodeState::Down, NodeState::Stopping, NodeState::Paused].into_iter().any(|state| node.is(state)) {
            return Err(Failure::new(format!("node {id} is {}", node.state)).next("Start or resume it."));
        }
        if began.elapsed() >= limit {
            let notes: String = status.stale.iter().flat_map(|note| ["; ", note]).collect();
            return Err(Failure::new(format!("node {id} is still {} after {limit:?}{notes}", node.state)).next(
                "The node keeps running. To register, a broker needs an active controller, and its old broker \
                 session must have expired.",
            ));
        }
        std::thread::park_timeout(POLL_INTERVAL);
    }
}
