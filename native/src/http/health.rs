//! `/healthz` of one node and of a whole cluster: 200 with `ok`, or 503 with the cause.

use axum::{extract::State, http::StatusCode};

use super::{Server, metrics::NodeMetrics};
use crate::node::{self, channel::Report};

type Health = (StatusCode, String);

/// Returns the HTTP status and body of `/healthz` for one node, given its status report. It is 200 if the node has no
/// storage error and is ready to serve, and otherwise 503.
pub(super) fn of_node(report: Option<&Report>) -> Health {
    match report.and_then(storage_error) {
        Some(error) => health(format!("unhealthy: {error}\n")),
        None if report.is_some_and(node::is_ready) => health(String::new()),
        None => health("not ready: the node is fenced, or knows no quorum leader\n".into()),
    }
}

pub(super) async fn handle(State(server): State<Server>) -> Health {
    match server.cluster {
        Some(cluster) => of_cluster(&cluster.metrics().await),
        None => of_cluster(&[]),
    }
}

/// Returns the HTTP status and body of `/healthz` for a cluster: 503 if a running node has a storage error, and
/// otherwise 200. Unavailable nodes do not count as unhealthy, because users kill, pause and isolate nodes on purpose.
fn of_cluster(nodes: &[NodeMetrics]) -> Health {
    let line = |node: &NodeMetrics| {
        let error = storage_error(node.report.as_ref()?)?;
        Some(format!("node {} is unhealthy: {error}\n", node.node))
    };
    health(nodes.iter().filter(|node| node.up).filter_map(line).collect())
}

fn storage_error(report: &Report) -> Option<&str> {
    let of_broker = report.broker.as_ref().and_then(|broker| broker.storage_error.as_deref());
    of_broker.or_else(|| report.controller.as_ref()?.storage_error.as_deref())
}

fn health(problems: String) -> Health {
    if problems.is_empty() { (StatusCode::OK, "ok\n".into()) } else { (StatusCode::SERVICE_UNAVAILABLE, problems) }
}
