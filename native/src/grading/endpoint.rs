//! The HTTP server behind `KAFKA_LAB_EFFECT_URL`. Each run of the program has its own, so a POST names its sender.

use std::{
    net::{Shutdown, TcpStream},
    os::fd::AsFd,
    sync::Arc,
};

use axum::{
    Router,
    body::Bytes,
    extract::{ConnectInfo, connect_info::Connected},
    http::{HeaderMap, StatusCode},
    routing::post,
    serve::IncomingStream,
};
use lab_grader::NO_RESPONSE;
use tokio::{sync::oneshot, task::JoinSet};

use super::{Inbox, Message, relay::bind};
use crate::base::{failure::Outcome, listen::Incoming};

/// A second handle to a request's connection, with which a handler can close it instead of responding.
#[derive(Clone)]
struct Connection(Option<Arc<TcpStream>>);

impl Connected<IncomingStream<'_, Incoming>> for Connection {
    fn connect_info(stream: IncomingStream<'_, Incoming>) -> Self {
        let _ = stream.io().set_nodelay(true);
        Self(stream.io().as_fd().try_clone_to_owned().ok().map(|socket| Arc::new(socket.into())))
    }
}

/// Starts the endpoint for `run`, and returns its URL.
pub(super) async fn serve(run: usize, inbox: Inbox, tasks: &mut JoinSet<()>) -> Outcome<String> {
    let receive = async move |ConnectInfo(connection): ConnectInfo<Connection>, headers: HeaderMap, body: Bytes| {
        let idempotency_key = headers.get("idempotency-key").map(|key| String::from_utf8_lossy(key.as_bytes()).into());
        let (reply, status) = oneshot::channel();
        let _ = inbox.send(Message::Post { run, body, idempotency_key, reply }).await;
        let status = status.await.ok();
        if let Some(socket) = connection.0.filter(|_| status == Some(NO_RESPONSE)) {
            let _ = socket.shutdown(Shutdown::Both);
        }
        status.and_then(|status| StatusCode::from_u16(status).ok()).unwrap_or(StatusCode::SERVICE_UNAVAILABLE)
    };
    Ok(format!("{}/effects", listen(Router::new().fallback_service(post(receive)), tasks).await?))
}

/// Serves `routes` on a free port, and returns their URL.
pub(super) async fn listen(routes: Router, tasks: &mut JoinSet<()>) -> Outcome<String> {
    let (listener, address) = bind().await?;
    let routes = routes.into_make_service_with_connect_info::<Connection>();
    tasks.spawn(async move { _ = axum::serve(listener, routes).await });
    Ok(format!("http://{address}"))
}
