//! The Schema Registry behind `SCHEMA_REGISTRY_URL`. Each run of the program reaches it on a port of its own, so a request
//! names its sender.

use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering::Relaxed},
};

use axum::{
    Router,
    extract::{Request, State},
    http::{StatusCode, header::CONTENT_TYPE},
    middleware::{Next, from_fn_with_state},
    response::{IntoResponse, Response},
};
use lab_formats::Format;
use lab_grader::Input;
use percent_encoding::percent_decode_str;
use tokio::task::JoinSet;

use super::{Inbox, Message, endpoint::listen};
use crate::{
    base::failure::Outcome,
    registry::{self, client::Client},
    testing::TestCluster,
};

/// The registry's IDs continue after this one, so that a program has to read all four bytes of an ID.
const FIRST_ID: i32 = 0x0101_0100;

pub(super) struct Registry {
    api: Router,
    /// The grader's own client.
    client: Arc<Client>,
    /// Whether the schema with [`FIRST_ID`] has been imported.
    has_ids: Arc<AtomicBool>,
    /// Whether the program's requests get status 503.
    is_down: Arc<AtomicBool>,
}

impl Registry {
    pub(super) async fn start(cluster: &TestCluster, tasks: &mut JoinSet<()>) -> Outcome<Self> {
        let handle = cluster.handle().clone();
        let api = registry::router(move || handle.target(), Vec::new(), None)?;
        let client = Arc::new(Client::new(&listen(api.clone(), tasks).await?, None)?);
        Ok(Self { client, api, has_ids: Arc::default(), is_down: Arc::default() })
    }

    /// Begins or ends an outage, which does not affect the grader's own client.
    pub(super) fn set_down(&self, is_down: bool) {
        self.is_down.store(is_down, Relaxed);
    }

    pub(super) fn register(&self, subject: String, schema: String, inbox: Inbox, tasks: &mut JoinSet<()>) {
        let client = self.client.clone();
        let has_ids = self.has_ids.clone();
        tasks.spawn_blocking(move || {
            let register = || {
                if !has_ids.load(Relaxed) {
                    client.import("legacy-value", r#""string""#, FIRST_ID)?;
                    has_ids.store(true, Relaxed);
                }
                client.register(&subject, Format::Avro, &schema)
            };
            let id = register().map_err(|error| error.to_string());
            let _ = inbox.blocking_send(Message::Input(Input::Registered(id)));
        });
    }

    /// Serves the registry for `run`, and returns its URL.
    pub(super) async fn serve(&self, run: usize, inbox: Inbox, tasks: &mut JoinSet<()>) -> Outcome<String> {
        let api = self.api.clone().layer(from_fn_with_state(self.is_down.clone(), reject_if_down));
        listen(api.layer(from_fn_with_state((run, inbox), observe)), tasks).await
    }
}

async fn reject_if_down(State(is_down): State<Arc<AtomicBool>>, request: Request, next: Next) -> Response {
    if !is_down.load(Relaxed) {
        return next.run(request).await;
    }
    let body = r#"{"error_code":503,"message":"Service Unavailable"}"#;
    (StatusCode::SERVICE_UNAVAILABLE, [(CONTENT_TYPE, "application/json")], body).into_response()
}

async fn observe(State((run, inbox)): State<(usize, Inbox)>, request: Request, next: Next) -> Response {
    let path = percent_decode_str(request.uri().path()).decode_utf8_lossy().into_owned();
    let method = request.method().to_string();
    let response = next.run(request).await;
    let _ = inbox.send(Message::Input(Input::Lookup { run, method, path, status: response.status().as_u16() })).await;
    response
}
