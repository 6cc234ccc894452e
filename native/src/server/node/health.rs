//! `/healthz` of one node and of a whole cluster: 200 with `ok`, or 503 with the cause.
//!
//! A failing remote tier changes only the body. All brokers share the store, so a probe that restarted them or took
//! them out of service for it would stop the clients that need no remote record.

use axum::http::StatusCode;
use lab_runtime::view::NodeState;

use super::metrics::NodeMetrics;

pub(crate) type Health = (StatusCode, String);

/// Returns the response of a node's own `/healthz`. `node` is `None` if the node did not report.
pub(super) fn of_node(node: Option<&NodeMetrics>) -> Health {
    let Some(node) = node else { return health("not ready: the node is stopping\n".into(), String::new()) };
    health(problem(node).unwrap_or_default(), degradation(node).unwrap_or_default())
}

/// Returns the response of a cluster's `/healthz`, with a line for each running node that has a problem. Nodes that
/// are down, stopping or paused do not count, because users cause those states on purpose.
pub(crate) fn of_cluster(nodes: &[NodeMetrics]) -> Health {
    let running = nodes.iter().filter(|node| node.up && node.state != NodeState::Stopping);
    let lines = |describe: fn(&NodeMetrics) -> Option<String>| {
        running.clone().filter_map(|node| Some(format!("node {} is {}", node.node, describe(node)?))).collect()
    };
    health(lines(problem), lines(degradation))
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

/// Describes the partitions of `node` for which remote storage is failing. The cause is left to the log, because it
/// names the store and this route needs no token.
fn degradation(node: &NodeMetrics) -> Option<String> {
    let replicas = &node.report.as_ref()?.broker.as_ref()?.replicas;
    let mut failing = replicas.iter().filter(|replica| replica.tiered.as_ref().is_some_and(|it| it.error.is_some()));
    let first = &failing.next()?.name;
    let others = match failing.count() {
        0 => String::new(),
        count => format!(" and {count} more"),
    };
    Some(format!("degraded: remote storage fails for {first}{others}; see the node's log\n"))
}

fn health(problems: String, degradations: String) -> Health {
    match (problems.is_empty(), degradations.is_empty()) {
        (true, true) => (StatusCode::OK, "ok\n".into()),
        (true, false) => (StatusCode::OK, degradations),
        (false, _) => (StatusCode::SERVICE_UNAVAILABLE, problems + &degradations),
    }
}
