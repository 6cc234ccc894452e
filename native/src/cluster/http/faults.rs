//! The routes through which a test injects faults: `/api/faults`, `/api/actions` and `/api/status`.

use axum::{
    Json, Router,
    body::Bytes,
    extract::{DefaultBodyLimit, FromRequestParts, Path},
    http::{StatusCode, request::Parts},
    middleware,
    response::{IntoResponse, Response},
    routing::{delete, get, post},
};
use serde::{Serialize, de::DeserializeOwned};

use super::{Server, check_token, error};
use crate::cluster::supervisor::{Handle, faults::FaultChange};

const MAX_BODY_BYTES: usize = 64 << 10;

pub(super) fn routes(server: &Server) -> Router<Server> {
    let change =
        |change: FaultChange| async move |Cluster(cluster)| respond(cluster.change_faults(change.clone()).await);
    Router::new()
        .route("/api/faults", get(change(FaultChange::List)).post(add).delete(change(FaultChange::Clear)))
        .route("/api/faults/{id}", delete(delete_one))
        .route("/api/actions", post(act))
        .route("/api/status", get(async |Cluster(cluster)| respond(cluster.status().await.ok_or(STOPPING.into()))))
        .layer(DefaultBodyLimit::max(MAX_BODY_BYTES))
        .route_layer(middleware::from_fn_with_state(server.clone(), check_token))
}

const STOPPING: &str = "the cluster is being stopped";

/// The server's cluster.
struct Cluster(Handle);

impl FromRequestParts<Server> for Cluster {
    type Rejection = Response;

    async fn from_request_parts(_: &mut Parts, server: &Server) -> Result<Self, Response> {
        server.cluster.clone().map(Self).ok_or_else(|| error(StatusCode::NOT_FOUND, "this server has no cluster"))
    }
}

async fn add(Cluster(cluster): Cluster, body: Bytes) -> Response {
    respond(async { cluster.change_faults(FaultChange::Add(parse(&body)?)).await }.await)
}

async fn delete_one(Cluster(cluster): Cluster, Path(id): Path<String>) -> Response {
    let Ok(id) = id.parse() else {
        return error(StatusCode::BAD_REQUEST, &format!("the ID of a request fault is a number, not {id:?}"));
    };
    match cluster.change_faults(FaultChange::Delete(id)).await {
        Ok(faults) => Json(faults).into_response(),
        Err(cause) => error(StatusCode::NOT_FOUND, &cause),
    }
}

async fn act(Cluster(cluster): Cluster, body: Bytes) -> Response {
    respond(async { cluster.act_everywhere(parse(&body)?).await?.ok_or(STOPPING.into()) }.await)
}

fn parse<T: DeserializeOwned>(body: &[u8]) -> Result<T, String> {
    serde_json::from_slice(body).map_err(|error| format!("the body is not valid: {error}"))
}

fn respond(result: Result<impl Serialize, String>) -> Response {
    result.map_or_else(|cause| error(StatusCode::BAD_REQUEST, &cause), |value| Json(value).into_response())
}
