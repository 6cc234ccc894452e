//! `/healthz` of one node and of a whole cluster: 200 with `ok`, or 503 with the cause.

use axum::http::StatusCode;
use lab_core::view::NodeState;

use super::metrics::NodeMetrics;

pub(crate) type Health = (StatusCode, String);

/// Returns the response of a node's own `/healthz`. `node` is `None` if the node did not report.
pub(super) fn of_node(node: Option<&NodeMetrics>) -> Health {
    health(node.map_or_else(|| Some("not ready: the node is stopping\n".into()), problem).unwrap_or_default())
}

/// Returns the response of a cluster's `/healthz`, with a line for each running node that has a problem. Nodes that
/// are down, stopping or paused do not count, because users cause those states on purpose.
pub(crate) fn of_cluster(nodes: &[NodeMetrics]) -> Health {
    let running = nodes.iter().filter(|node| node.up && node.state != NodeState::Stopping);
    health(running.filter_map(|node| Some(format!("node {} is {}", node.node, problem(node)?))).collect())
}

fn problem(node: &NodeMetrics) -> Option<String> {
    let storage_error = node.report.as_ref().and_then(|report| {
        let of_broker = report.broker.as_ref().and_then(|broker| broker.storage_error.as_deref());
        of_broker.or_else(|| report.controller.as_ref()?.storage_error.as_deref())
    });
    match (storage_error, node.state, node.stale) {
        (Some(error), ..) => Some(format!("unhealthy: {error}\n")),
        (None, NodeState::Alive | NodeState::Unknown, Some(cause)) => Some(format!("stale: {cause}\n")),
        (None, NodeState::Alive, None) => None,
        (None, state, _) => Some(format!("not ready: {}\n", state.name())),
    }
}

fn health(problems: String) -> Health {
    if problems.is_empty() { (StatusCode::OK, "ok\n".into()) } else { (StatusCode::SERVICE_UNAVAILABLE, problems) }
}
