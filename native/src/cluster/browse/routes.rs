//! Turns blocking handlers into routes. A read-only server rejects a call that declares a write before running it, and
//! its connections reject the writes of any other call.

use std::sync::Arc;

use axum::{
    Json, Router,
    body::Bytes,
    extract::{DefaultBodyLimit, rejection::BytesRejection},
    http::{StatusCode, header},
    response::{IntoResponse, Response},
    routing::post,
};
use lab_browse::{ApiError, Call};
use lab_protocol::wire::error::ErrorCode;
use tokio::{sync::Semaphore, task::spawn_blocking};

use super::{Browser, Session};
use crate::{
    base::failure::{Failure, Outcome},
    cluster::attach::read_only,
};

const MAX_BODY_BYTES: usize = 40 << 20;
/// The number of calls that run at once, which bounds the server's threads and memory. Further calls wait.
const WORKERS: usize = 12;

pub(super) struct Routes {
    router: Router,
    browser: Browser,
    workers: Arc<Semaphore>,
}

impl Routes {
    pub(super) fn new(browser: Browser) -> Self {
        Self { router: Router::new(), browser, workers: Arc::new(Semaphore::new(WORKERS)) }
    }

    /// Adds the route of the call `C`. `handler` runs on a worker thread.
    pub(super) fn call<C: Call>(
        mut self,
        handler: impl Fn(&mut Session, C) -> Outcome<C::Response> + Send + Sync + 'static,
    ) -> Self {
        let handler: Handler = Arc::new(move |session, body| {
            let request =
                serde_json::from_slice(body).map_err(|it| Failure::usage(format!("invalid request: {it}")))?;
            Ok(serde_json::to_vec(&handler(session, request)?).expect("plain data"))
        });
        let (browser, workers) = (self.browser.clone(), self.workers.clone());
        self.router = self.router.route(C::PATH, post(move |body| serve(browser, workers, handler, C::WRITES, body)));
        self
    }

    pub(super) fn finish(self) -> Router {
        self.router.layer(DefaultBodyLimit::max(MAX_BODY_BYTES))
    }
}

/// A handler from the JSON of a request to that of its response.
type Handler = Arc<dyn Fn(&mut Session, &[u8]) -> Outcome<Vec<u8>> + Send + Sync>;

async fn serve(
    browser: Browser,
    workers: Arc<Semaphore>,
    handler: Handler,
    writes: bool,
    body: Result<Bytes, BytesRejection>,
) -> Response {
    if let Some(why) = read_only::reason(browser.handle()).filter(|_| writes) {
        return error(StatusCode::FORBIDDEN, why);
    }
    let Ok(body) = body else {
        return error(
            StatusCode::PAYLOAD_TOO_LARGE,
            format!("a request may have at most {} MiB", MAX_BODY_BYTES >> 20),
        );
    };
    let permit = workers.acquire_owned().await;
    let result = spawn_blocking(move || {
        let _permit = permit;
        browser.run(writes, |session| handler(session, &body))
    });
    match result.await.unwrap_or_else(|_| Err(Failure::new("the server is stopping"))) {
        Ok(json) => {
            ([(header::CONTENT_TYPE, "application/json"), (header::CACHE_CONTROL, "no-store")], json).into_response()
        }
        Err(failure) => {
            let status = match failure.kafka_error {
                Some(ErrorCode::UnknownTopicOrPartition) => StatusCode::NOT_FOUND,
                None if !failure.is_usage() => StatusCode::BAD_GATEWAY,
                _ => StatusCode::BAD_REQUEST,
            };
            let error = failure.one_line();
            let kafka_error = failure.kafka_error.map(|code| code.name().into());
            (status, Json(ApiError { error, kafka_error })).into_response()
        }
    }
}

pub(super) fn error(status: StatusCode, why: impl Into<String>) -> Response {
    (status, Json(ApiError { error: why.into(), kafka_error: None })).into_response()
}
