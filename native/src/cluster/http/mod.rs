//! The web server for a cluster, or for the page alone: `/`, `/healthz`, `/metrics`, `/api/session`, `/api/live`, the
//! browser's `/api/browse/`, and the routes that inject faults.

mod access;
mod address;
mod faults;
mod live;
mod page;

pub(crate) use access::Access;
pub(crate) use address::listen;
pub use page::Files;

use axum::{
    Json, Router,
    extract::{Query, Request, State},
    http::{HeaderMap, HeaderValue, StatusCode, Uri, header},
    middleware::{self, Next},
    response::{IntoResponse, Response},
    routing::get,
};
use lab_runtime::live::SessionInfo;

use crate::{
    base::{
        failure::{Outcome, While},
        http_login::{self, credentials},
        listen::Sockets,
        origin::{host, same_origin},
    },
    cluster::{
        browse::{self, Browser},
        supervisor::{Handle, credentials::Service},
    },
    server::node::{health, metrics},
};

/// The state shared by all of the web server's HTTP routes.
#[derive(Clone)]
pub(crate) struct Server {
    /// The cluster that the page shows, if any.
    cluster: Option<Handle>,
    files: Files,
    access: Access,
}

/// Serves the web page (`files`), `/healthz` and `/metrics` until the process ends. If `cluster` is given, the visitors
/// that `access` admits can also view and control it through the API.
pub(crate) async fn serve_on(sockets: Sockets, cluster: Option<Handle>, files: Files, access: Access) -> Outcome {
    serve_browser(sockets, cluster.map(Browser::new), files, access).await
}

/// Like [`serve_on`], for the cluster of `browser`.
pub(crate) async fn serve_browser(sockets: Sockets, browser: Option<Browser>, files: Files, access: Access) -> Outcome {
    let server = Server { cluster: browser.as_ref().map(|browser| browser.handle().clone()), files, access };
    let browse = browser.map_or_else(Router::new, |browser| {
        let calls = browse::router(&browser).route_layer(middleware::from_fn_with_state(server.clone(), check_token));
        calls.merge(browse::downloads(&browser))
    });
    let app = Router::new()
        .merge(browse.with_state(()))
        .route("/api/session", get(session))
        .route("/api/live", get(live::upgrade))
        .merge(faults::routes(&server))
        .fallback(get(page))
        .layer(middleware::from_fn_with_state(server.clone(), check_host))
        // These routes skip the Host check, because probes and Prometheus use names such as host.docker.internal. They
        // are read-only.
        .route("/healthz", get(cluster_health))
        .route("/metrics", get(cluster_metrics))
        .with_state(server);
    let listener = sockets.incoming().doing(|| "cannot serve the page".into())?;
    axum::serve(listener, app).await.doing(|| "the web server failed".into())
}

/// Serves the page of a temporary cluster in the background, on the sockets from [`listen`]. Returns the lines that
/// announce it.
pub(crate) fn spawn_page(sockets: Sockets, cluster: Handle, files: Files, access: Access) -> String {
    let announcement = access.announcement_of("topics");
    tokio::spawn(serve_on(sockets, Some(cluster), files, access));
    announcement
}

/// Serves only the routes that inject faults into `cluster`, on a free loopback port. Returns their URL and token.
pub(crate) fn serve_faults(cluster: Handle) -> Outcome<(String, String)> {
    let sockets = listen(Some("127.0.0.1:0"))?;
    let address = sockets.address;
    let server = Server { cluster: Some(cluster), files: |_| None, access: Access::new(address, true) };
    let token = server.access.token().to_owned();
    let app = faults::routes(&server).layer(middleware::from_fn_with_state(server.clone(), check_host));
    let app = app.with_state(server);
    let listener = sockets.incoming().doing(|| "cannot serve the fault API".into())?;
    tokio::spawn(axum::serve(listener, app).into_future());
    Ok((format!("http://{address}"), token))
}

async fn page(State(server): State<Server>, uri: Uri, headers: HeaderMap) -> Response {
    let mut response = page::respond(server.files, uri.path(), &headers);
    if server.cluster.is_some() {
        // A page can read this header of its own document, and so links to the cluster without a further request.
        response.headers_mut().insert("server-timing", HeaderValue::from_static("cluster"));
    }
    response
}

/// Handles `/api/session`: returns the secret token that the page needs to open the cluster's WebSocket, or an empty
/// token if [`Access`] does not admit the visitor. Other sites cannot read the token, because the response has no CORS
/// header and the `Host` check rejects their domain names.
async fn session(State(server): State<Server>, Query(key): Query<live::Key>, headers: HeaderMap) -> Response {
    if !same_origin(&headers) {
        return (StatusCode::FORBIDDEN, "another site's page may not use this cluster\n").into_response();
    }
    let live = server.cluster.is_some();
    let token = server.access.grant(&key.token).filter(|_| live).unwrap_or_default().to_owned();
    ([(header::CACHE_CONTROL, "no-store")], Json(SessionInfo { live, token })).into_response()
}

/// HTTP middleware that rejects a request unless its `Host` header is an IP address, `localhost` or an allowed name.
/// This prevents DNS rebinding attacks.
async fn check_host(State(server): State<Server>, request: Request, next: Next) -> Response {
    let host = host(request.headers());
    if server.access.accepts_host(host) {
        return next.run(request).await;
    }
    let text = format!(
        "this server is not {host}: open it by its IP address or as localhost, or allow the name with --http-host\n"
    );
    (StatusCode::MISDIRECTED_REQUEST, text).into_response()
}

/// HTTP middleware that rejects a request unless it has the run's token, and comes from no other site's page.
async fn check_token(State(server): State<Server>, request: Request, next: Next) -> Response {
    let headers = request.headers();
    if !same_origin(headers) {
        error(StatusCode::FORBIDDEN, "another site's page may not use this cluster")
    } else if !has_token(&server, headers) {
        error(StatusCode::UNAUTHORIZED, "send the run's token in the header `Authorization: Bearer TOKEN`")
    } else {
        next.run(request).await
    }
}

fn has_token(server: &Server, headers: &HeaderMap) -> bool {
    credentials(headers, "Bearer").is_some_and(|token| server.access.accepts(token))
}

fn error(status: StatusCode, cause: &str) -> Response {
    (status, Json(serde_json::json!({ "error": cause }))).into_response()
}

async fn cluster_metrics(State(server): State<Server>, headers: HeaderMap) -> Response {
    let Some(cluster) = &server.cluster else { return metrics::response(&[]) };
    let login = cluster.security.login(Service::Metrics);
    if !login.is_ok_and(|login| login.is_none_or(|it| it.accepts(&headers))) && !has_token(&server, &headers) {
        return http_login::metrics_denied();
    }
    metrics::response(&cluster.metrics().await)
}

async fn cluster_health(State(server): State<Server>) -> health::Health {
    match server.cluster {
        Some(cluster) => health::of_cluster(&cluster.metrics().await),
        None => health::of_cluster(&[]),
    }
}
