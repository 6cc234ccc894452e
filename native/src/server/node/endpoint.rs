//! A node's own HTTP server, with `/metrics` and `/healthz`.

use axum::{Router, extract::State, routing::get};
use lab_common::id::Endpoint;
use tokio::sync::{mpsc, oneshot};

use super::{
    health,
    metrics::{self, NodeMetrics},
};
use crate::base::{
    failure::{Outcome, While},
    listen::Sockets,
};

/// Binds `port` for a node's `/metrics` and `/healthz` on `host`, or else on the loopback addresses.
pub(crate) fn bind_metrics(host: Option<&str>, port: u16) -> Outcome<Sockets> {
    let host = host.unwrap_or("127.0.0.1").trim_matches(['[', ']']).into();
    super::listen::bind_with(&Endpoint { host, port }, Sockets::bind)
}

/// Serves `/metrics` and `/healthz` for one node on `sockets`. For each HTTP request, the server sends a one-shot
/// reply channel through `reports`. The node must respond on that channel with its current metrics.
pub(super) async fn serve_node(sockets: Sockets, reports: mpsc::Sender<oneshot::Sender<NodeMetrics>>) -> Outcome {
    async fn request_metrics(reports: &mpsc::Sender<oneshot::Sender<NodeMetrics>>) -> Option<NodeMetrics> {
        let (reply, response) = oneshot::channel();
        reports.send(reply).await.ok()?;
        response.await.ok()
    }
    type Reports = State<mpsc::Sender<oneshot::Sender<NodeMetrics>>>;
    let metrics_of = |State(reports): Reports| async move {
        let metrics: Vec<NodeMetrics> = request_metrics(&reports).await.into_iter().collect();
        metrics::response(&metrics)
    };
    let health = |State(reports): Reports| async move { health::of_node(request_metrics(&reports).await.as_ref()) };
    let app = Router::new().route("/metrics", get(metrics_of)).route("/healthz", get(health)).with_state(reports);
    let listener = sockets.incoming().doing(|| "cannot serve the metrics".into())?;
    axum::serve(listener, app).await.doing(|| "the metrics server failed".into())
}
