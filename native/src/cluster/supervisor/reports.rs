//! The nodes' reports: requests for fresh ones, and the view, status and metrics that are built from them.

use std::{sync::Arc, time::Duration};

use lab_common::id::NodeId;
use lab_runtime::view::{ActiveView, BrokerState, ClusterView, NodeState, NodeView, ProcessState, RemoteStorageView};
use tokio::{sync::oneshot, time::Instant};

use super::{
    Supervisor,
    brokers::no_active_controller,
    disks, layout,
    process::NodeProcess,
    status::{self, Status},
};
use crate::server::node::{channel::Order, metrics::NodeMetrics};

/// The time to wait for a requested report. After that, the node's previous report is used and marked as stale.
const REPORT_TIMEOUT: Duration = Duration::from_secs(2);
/// The age at which a running node's report is stale. An idle node reports every 2 s.
const STALE_AFTER_MS: u64 = 5000;

/// A request for the cluster's status or metrics that is waiting for fresh reports from the nodes listed in `missing`.
pub(super) struct PendingQuery {
    missing: Vec<NodeId>,
    until: Instant,
    reply: Reply,
}

pub(super) enum Reply {
    Status(oneshot::Sender<Status>),
    Metrics(oneshot::Sender<Vec<NodeMetrics>>),
    Assignment(oneshot::Sender<Option<ActiveView>>),
    /// Replaces a broker's disk, if the reports show that to be safe.
    ReplaceDisk(NodeId, usize, oneshot::Sender<Result<(), String>>),
    /// Publishes the view for a first watcher. Unwatched nodes report so seldom that their sessions would seem overdue.
    FirstView,
}

impl Supervisor {
    /// Asks every node that is running and not paused for a fresh report, to serve a status or metrics request. Does
    /// not wait. The response is sent through `reply` once all those nodes have reported or `REPORT_TIMEOUT` expires.
    pub(super) fn request_reports(&mut self, reply: Reply) {
        let alive = self.nodes.values().filter(|n| n.runs() && n.state != ProcessState::Paused);
        let missing: Vec<NodeId> = alive.map(NodeProcess::id).collect();
        missing.iter().for_each(|id| self.nodes[id].order(Order::Report));
        self.queries.push(PendingQuery { missing, until: Instant::now() + REPORT_TIMEOUT, reply });
        self.complete_queries();
    }

    /// Stops waiting for node `id` in all pending status and metrics requests, because the node has sent a full report
    /// or exited. Then responds to each request that has no other node to wait for.
    pub(super) fn mark_reported(&mut self, id: NodeId) {
        self.queries.iter_mut().for_each(|query| query.missing.retain(|missing| *missing != id));
        self.complete_queries();
    }

    pub(super) fn awaits_first_view(&self) -> bool {
        self.queries.iter().any(|query| matches!(query.reply, Reply::FirstView))
    }

    pub(super) fn complete_queries(&mut self) {
        let now = Instant::now();
        let due: Vec<PendingQuery> =
            self.queries.extract_if(.., |query| query.missing.is_empty() || query.until < now).collect();
        for query in due {
            let mut view = self.view();
            view.nodes.iter_mut().for_each(|node| node.is_stale |= query.missing.contains(&node.id));
            let current = view.running_controller().filter(|node| !node.is_stale);
            let assignment = current.and_then(|node| node.controller.as_ref()?.active.as_ref());
            // The caller may be gone.
            match query.reply {
                Reply::Status(reply) => drop(reply.send(self.status(&view))),
                Reply::Metrics(reply) => drop(reply.send(self.metrics(&view))),
                Reply::Assignment(reply) => drop(reply.send(assignment.cloned())),
                Reply::FirstView => self.publish(),
                Reply::ReplaceDisk(id, number, reply) => {
                    let result =
                        assignment.ok_or_else(no_active_controller).and_then(|_| self.replace_disk(id, number, false));
                    self.publish();
                    let _ = reply.send(result.map_err(|failure| failure.to_string()));
                }
            }
        }
    }

    fn status(&self, view: &ClusterView) -> Status {
        let mut status = status::of(view);
        status.cluster_id = self.layout.file.cluster_id.clone();
        status.bootstrap = self.layout.file.bootstrap.clone();
        status.http = self.layout.file.http.clone();
        status.page = self.page.clone();
        status.schema_registry = self.layout.file.schema_registry.clone();
        for node in &mut status.nodes {
            let process = &self.nodes[&node.id];
            node.roles = layout::process_roles::text(process.entry.kind).into();
            node.rss_bytes =
                process.report.as_ref().filter(|_| process.pid.is_some()).map_or(0, |report| report.rss_bytes);
        }
        status
    }

    /// Builds a snapshot of the whole cluster's state from each node's latest report and process state.
    pub(super) fn view(&self) -> ClusterView {
        let at = self.clock.time();
        let nodes = self.nodes.values().map(|node| NodeView {
            id: node.id(),
            kind: node.entry.kind,
            process: node.state,
            as_of: node.report_at,
            is_stale: node.state == ProcessState::Alive
                && node.report.is_some()
                && at.ms_since(node.report_at) > STALE_AFTER_MS,
            address: node.entry.address.clone(),
            pid: node.pid,
            rack: node.rack.clone(),
            wrong_address: None,
            cluster_id: None,
            controller: node.report.as_ref().and_then(|report| report.controller.clone()),
            broker: node.report.as_ref().and_then(|report| report.broker.clone()),
        });
        ClusterView {
            at,
            events: self.event_count,
            nodes: nodes.collect(),
            clients: self.clients.clone(),
            links: self.links.clone(),
            remote_storage: self
                .remote_storage
                .map(|fault| Box::new(RemoteStorageView { fault, ..Default::default() })),
            presets: self.layout.file.presets.iter().cloned().map(Into::into).collect(),
            ..ClusterView::default()
        }
    }

    pub(super) fn publish(&self) {
        self.publish_view.send_replace(Arc::new(self.view()));
    }

    fn metrics(&self, view: &ClusterView) -> Vec<NodeMetrics> {
        let is_confirmed = view.running_controller().is_some_and(|node| !node.is_stale);
        let of_node = |node: &NodeView| {
            let up = matches!(node.process, ProcessState::Alive | ProcessState::Stopping);
            // A paused node would not respond to a scrape, and its last report may name it as a leader.
            let mut report = self.nodes[&node.id].report.clone().filter(|_| up);
            // A node sends no reports while it shuts down.
            if let Some(broker) = report.as_mut().and_then(|report| report.broker.as_mut())
                && node.process == ProcessState::Stopping
            {
                broker.state = BrokerState::PendingControlledShutdown;
            }
            let stale = if node.is_stale {
                Some("the node has stopped reporting")
            } else {
                (up && !is_confirmed).then_some("no active controller confirms its state")
            };
            NodeMetrics { node: node.id, up, report, state: view.state_of(node), stale }
        };
        view.nodes.iter().map(of_node).collect()
    }

    /// Whether there is an active controller, and every broker is alive. Brokers with a failed disk do not count.
    pub(super) fn all_ready(&self) -> bool {
        let view = self.view();
        let is_expected = |node: &NodeProcess| node.is_broker() && !disks::has_failed(&node.entry);
        let mut brokers = view.nodes.iter().filter(|node| is_expected(&self.nodes[&node.id]));
        view.running_controller().is_some() && brokers.all(|node| view.state_of(node) == NodeState::Alive)
    }
}
