//! A node's own HTTP server, with `/metrics` and `/healthz`.

use axum::{Router, extract::State, http::HeaderMap, routing::get};
use lab_common::id::Endpoint;
use lab_protocol::security::listener;
use tokio::sync::{mpsc, oneshot};

use super::{
    health,
    metrics::{self, NodeMetrics},
};
use crate::base::{
    failure::{Failure, Outcome, While},
    http_login::{self, HttpLogin},
    listen::Sockets,
    properties::ServerConfig,
};

/// The environment variable with the `USER:PASSWORD` that `/metrics` requires.
pub(crate) const METRICS_LOGIN: &str = "KAFKA_LAB_METRICS_USER_INFO";

/// Returns the login for the metrics of the node with this `config`. They name its topics and groups, so a node that
/// restricts its clients must have one.
pub(crate) fn metrics_login(config: &ServerConfig) -> Outcome<Option<HttpLogin>> {
    let login = HttpLogin::of_variable(METRICS_LOGIN)?;
    let properties = &config.node.properties;
    let needs_login = |name: &String| {
        listener::protocol(properties, name).is_some_and(|protocol| protocol.uses_sasl())
            || listener::setting(properties, name, "ssl.client.auth") == Some("required")
    };
    let has_authorizer = properties.get("authorizer.class.name").is_some_and(|name| !name.trim().is_empty());
    if login.is_none() && (has_authorizer || config.broker_listener_names.iter().any(needs_login)) {
        return Err(Failure::usage("the metrics of a secured node name its topics and groups, so they need a login")
            .next(format!("Set {METRICS_LOGIN} to the USER:PASSWORD that Prometheus will send.")));
    }
    Ok(login)
}

/// Binds `port` for a node's `/metrics` and `/healthz` on `host`, or else on the loopback addresses.
pub(crate) fn bind_metrics(host: Option<&str>, port: u16) -> Outcome<Sockets> {
    let host = host.unwrap_or("127.0.0.1").trim_matches(['[', ']']).into();
    super::listen::bind_with(&Endpoint { host, port }, Sockets::bind)
}

/// Serves `/metrics` and `/healthz` for one node on `sockets`. For each HTTP request, the server sends a one-shot
/// reply channel through `reports`. The node must respond on that channel with its current metrics.
pub(super) async fn serve_node(
    sockets: Sockets,
    login: Option<HttpLogin>,
    reports: mpsc::Sender<oneshot::Sender<NodeMetrics>>,
) -> Outcome {
    async fn request_metrics(reports: &mpsc::Sender<oneshot::Sender<NodeMetrics>>) -> Option<NodeMetrics> {
        let (reply, response) = oneshot::channel();
        reports.send(reply).await.ok()?;
        response.await.ok()
    }
    type Reports = State<mpsc::Sender<oneshot::Sender<NodeMetrics>>>;
    let metrics_of = |State(reports): Reports, headers: HeaderMap| async move {
        if login.is_some_and(|login| !login.accepts(&headers)) {
            return http_login::metrics_denied();
        }
        let metrics: Vec<NodeMetrics> = request_metrics(&reports).await.into_iter().collect();
        metrics::response(&metrics)
    };
    let health = |State(reports): Reports| async move { health::of_node(request_metrics(&reports).await.as_ref()) };
    let app = Router::new().route("/metrics", get(metrics_of)).route("/healthz", get(health)).with_state(reports);
    let listener = sockets.incoming().doing(|| "cannot serve the metrics".into())?;
    axum::serve(listener, app).await.doing(|| "the metrics server failed".into())
}
