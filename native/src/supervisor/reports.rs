//! The nodes' reports: requests for fresh ones, and the view, status and metrics that are built from them.

use std::sync::Arc;

use lab_core::{
    id::NodeId,
    view::{ActiveView, ClusterView, NodeView, ProcessState},
};
use tokio::{sync::oneshot, time::Instant};

use super::{
    REPORT_TIMEOUT, Supervisor, disks, layout,
    process::NodeProcess,
    status::{self, Status},
};
use crate::{http::metrics::NodeMetrics, node::channel::Order};

/// A request for the cluster's status or metrics that is waiting for fresh reports from the nodes listed in `missing`.
pub(super) struct PendingQuery {
    missing: Vec<NodeId>,
    until: Instant,
    reply: Reply,
}

pub(super) enum Reply {
    Status(oneshot::Sender<Status>),
    Figures(oneshot::Sender<Vec<NodeMetrics>>),
    Assignment(oneshot::Sender<Option<ActiveView>>),
}

impl Supervisor {
    /// Asks every node that is running and not paused for a fresh report, to serve a status or metrics request. Does
    /// not wait. The response is sent through `reply` once all those nodes have reported or `REPORT_TIMEOUT` expires.
    pub(super) fn request_reports(&mut self, reply: Reply) {
        let alive = self.nodes.values().filter(|n| n.runs() && n.state != ProcessState::Paused);
        let missing: Vec<NodeId> = alive.map(NodeProcess::id).collect();
        missing.iter().for_each(|id| self.nodes[id].order(Order::Report));
        self.asked.push(PendingQuery { missing, until: Instant::now() + REPORT_TIMEOUT, reply });
        self.complete_queries();
    }

    /// Stops waiting for node `id` in all pending status and metrics requests, because the node has sent a full report
    /// or exited. Then responds to each request that has no other node to wait for.
    pub(super) fn mark_reported(&mut self, id: NodeId) {
        self.asked.iter_mut().for_each(|asked| asked.missing.retain(|missing| *missing != id));
        self.complete_queries();
    }

    pub(super) fn complete_queries(&mut self) {
        let now = Instant::now();
        let due: Vec<PendingQuery> =
            self.asked.extract_if(.., |asked| asked.missing.is_empty() || asked.until < now).collect();
        for asked in due {
            // The caller may be gone.
            match asked.reply {
                Reply::Status(reply) => drop(reply.send(self.status())),
                Reply::Figures(reply) => drop(reply.send(self.metrics())),
                Reply::Assignment(reply) => {
                    let current = self.active_controller().filter(|(id, _)| !asked.missing.contains(id));
                    let _ = reply.send(current.map(|(_, active)| active));
                }
            }
        }
    }

    fn status(&self) -> Status {
        let mut status = status::of(&self.view());
        status.cluster_id = self.layout.file.cluster_id.clone();
        status.bootstrap = self.layout.file.bootstrap.clone();
        status.http = self.layout.file.http.clone();
        status.page = self.page.clone();
        for node in &mut status.nodes {
            let process = &self.nodes[&node.id];
            node.roles = layout::process_roles::text(process.entry.kind).into();
            node.rss_bytes = process.report.as_ref().filter(|_| process.runs()).map_or(0, |report| report.rss_bytes);
        }
        status
    }

    /// Builds a snapshot of the whole cluster's state from each node's latest report and process state.
    pub(super) fn view(&self) -> ClusterView {
        let nodes = self.nodes.values().map(|node| NodeView {
            id: node.id(),
            kind: node.entry.kind,
            process: node.state,
            as_of: node.report_at,
            address: node.entry.address.clone(),
            pid: node.pid,
            rack: node.rack.clone(),
            wrong_address: None,
            controller: node.report.as_ref().and_then(|report| report.controller.clone()),
            broker: node.report.as_ref().and_then(|report| report.broker.clone()),
        });
        ClusterView {
            at: self.clock.time(),
            events: self.event_count,
            nodes: nodes.collect(),
            clients: self.clients.clone(),
            links: self.links.clone(),
            presets: self.layout.file.presets.iter().cloned().map(Into::into).collect(),
            ..ClusterView::default()
        }
    }

    pub(super) fn publish(&self) {
        self.publish_view.send_replace(Arc::new(self.view()));
    }

    fn metrics(&self) -> Vec<NodeMetrics> {
        let figures = self.nodes.values().map(|node| NodeMetrics {
            node: node.id(),
            up: matches!(node.state, ProcessState::Alive | ProcessState::Stopping),
            report: node.report.clone().filter(|_| node.runs()),
        });
        figures.collect()
    }

    /// Whether every broker is unfenced, and is registered at the active controller with its current broker epoch.
    /// Brokers with a failed disk do not count. False if there is no active controller.
    pub(super) fn all_ready(&self) -> bool {
        let view = self.view();
        let Some(active) = view.active_controller().and_then(|node| node.controller.as_ref()?.active.as_ref()) else {
            return false;
        };
        self.nodes.values().filter(|node| node.is_broker() && !disks::has_failed(&node.entry)).all(|node| {
            let Some(broker) = node.report.as_ref().and_then(|report| report.broker.as_ref()) else { return false };
            let registered = active.brokers.iter().find(|registration| registration.id == node.id());
            !broker.fenced && registered.is_some_and(|r| !r.fenced && r.broker_epoch == broker.broker_epoch)
        })
    }
}
