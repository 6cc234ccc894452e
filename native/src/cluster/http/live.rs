//! `/api/live`: a WebSocket that sends views and events and receives actions. It can kill processes, so it requires the
//! run's token.

use std::{sync::Arc, time::Duration};

use axum::{
    extract::{
        Query, State,
        ws::{Message, Utf8Bytes, WebSocket, WebSocketUpgrade},
    },
    http::{HeaderMap, StatusCode},
    response::{IntoResponse, Response},
};
use lab_runtime::{
    live::{Changes, ClientMessage, LiveRequest, ServerMessage},
    trace::Event,
    view::{Action, TerminalCommand},
};
use lab_sim::sim::Scenario;
use serde::Deserialize;
use tokio::{
    select,
    sync::{Semaphore, broadcast::error::RecvError, mpsc},
    time::timeout,
};

use super::{Server, same_origin};
use crate::{
    base::failure::{Failure, Outcome},
    client::terminal::Terminal,
    cluster::{
        attach::read_only,
        supervisor::{Handle, lesson_cluster::LessonCluster, practice::free_ports},
    },
};

/// The time limit for sending a WebSocket message. A browser that accepts no data for this long is disconnected.
const SEND_TIMEOUT: Duration = Duration::from_secs(10);
/// The capacity of the queue of responses that are waiting to be sent to one browser over its WebSocket.
const ACTIONS: usize = 32;
/// The most lessons that run at the same time, each on a cluster of its own.
const MAX_LESSONS: usize = 4;
/// The time after which a lesson's cluster is removed although its page is still open. Its traffic would fill the disk.
const LESSON_TIMEOUT: Duration = Duration::from_secs(2 * 3600);

#[derive(Deserialize)]
pub(super) struct Key {
    #[serde(default)]
    pub(super) token: String,
    /// The lesson whose own cluster the socket is for.
    lesson: Option<String>,
}

pub(super) async fn upgrade(
    State(server): State<Server>,
    Query(key): Query<Key>,
    headers: HeaderMap,
    socket: WebSocketUpgrade,
) -> Response {
    let Some(cluster) = server.cluster else {
        return (StatusCode::NOT_FOUND, "this page has no cluster: start one with `kafka-lab up`\n").into_response();
    };
    if !same_origin(&headers) || !server.access.accepts(&key.token) {
        return (StatusCode::FORBIDDEN, "missing or outdated session token: reload the page\n").into_response();
    }
    socket.max_message_size(1 << 20).on_upgrade(async move |mut socket| {
        let Some(lesson) = key.lesson else { return run_socket(&mut socket, cluster).await };
        if let Err(failure) = run_lesson(&mut socket, &lesson, server.access.is_required()).await {
            send(&mut socket, &ServerMessage::Failed { why: failure.one_line() }).await;
        }
    })
}

/// Runs the lesson `name` on a cluster that lasts as long as the `socket`.
async fn run_lesson(socket: &mut WebSocket, name: &str, secure: bool) -> Outcome {
    static RUNNING: Semaphore = Semaphore::const_new(MAX_LESSONS);

    let lesson = lab_lessons::course::lesson(name).map_err(Failure::new)?;
    if !lesson.native {
        return Err(Failure::new("this lesson needs features that only the simulator has"));
    }
    let busy = |_| Failure::new(format!("{MAX_LESSONS} lessons are already running")).next("Close one of their pages.");
    let _running = RUNNING.try_acquire().map_err(busy)?;

    let scenario = Scenario::parse(&lesson.scenario).map_err(Failure::new)?;
    let port = free_ports(scenario.brokers.len() as u16, scenario.controllers.len() as u16, 1)?;
    let cluster = LessonCluster::start(scenario, port, secure).await?;
    timeout(LESSON_TIMEOUT, run_socket(socket, cluster.handle.clone())).await.map_err(|_| {
        Failure::new("a lesson's cluster is removed after two hours").next("Reload the page to start again.")
    })
}

async fn run_socket(socket: &mut WebSocket, cluster: Handle) {
    let mut views = cluster.view.clone();
    // The last view may be as old as the last watcher.
    views.mark_unchanged();
    let _watching = cluster.watch();
    let mut events = cluster.events.subscribe();
    let (done, mut responses) = mpsc::channel::<ServerMessage>(ACTIONS);
    let mut bootstrap = cluster.current_bootstrap.clone();
    let hello = ServerMessage::Hello {
        cluster_id: cluster.cluster_id.clone(),
        bootstrap: bootstrap.borrow_and_update().clone(),
        cannot: cluster.cannot.to_vec(),
    };
    if !send(socket, &hello).await {
        return;
    }
    let mut sent = Changes::default();
    let mut terminal = Terminal::default();
    let (tell, mut typed) = mpsc::unbounded_channel();
    loop {
        let message = select! {
            changed = views.changed() => {
                if changed.is_err() {
                    return;
                }
                let view = views.borrow_and_update().clone();
                // Events go before the view that has their effects, or the page would show a record before it travels.
                if !events.is_empty()
                    && let Some(message) = events_message(events.recv().await)
                    && !send(socket, &message).await
                {
                    return;
                }
                match sent.of(&view) {
                    Some(update) => ServerMessage::Update(Box::new(update)),
                    None => continue,
                }
            }
            news = events.recv() => match events_message(news) {
                Some(message) => message,
                None => return,
            },
            Ok(()) = bootstrap.changed() => ServerMessage::Bootstrap { bootstrap: bootstrap.borrow().clone() },
            Some(response) = responses.recv() => response,
            Some(message) = typed.recv() => match message {
                // Each message has the command's whole output, and a running command is followed by another message.
                ServerMessage::Typed(TerminalCommand { runs: true, .. }) if !typed.is_empty() => continue,
                message => message,
            },
            incoming = socket.recv() => match incoming {
                Some(Ok(Message::Text(text))) => match handle_message(&text, &cluster, &mut terminal, &tell, &done) {
                    Some(response) => response,
                    None => continue,
                },
                Some(Ok(Message::Close(_)) | Err(_)) | None => return,
                Some(Ok(_)) => continue,
            },
        };
        if !send(socket, &message).await {
            return;
        }
    }
}

/// Returns `None` once the cluster has stopped.
fn events_message(news: Result<Arc<Vec<Event>>, RecvError>) -> Option<ServerMessage> {
    match news {
        Ok(events) => Some(ServerMessage::Events { events: (*events).clone(), dropped: 0 }),
        Err(RecvError::Lagged(dropped)) => Some(ServerMessage::Events { events: Vec::new(), dropped }),
        Err(RecvError::Closed) => None,
    }
}

/// Handles `text`, a JSON request from the web page. Returns the response, or `None` if the response will be sent later
/// through the channel `done`.
///
/// If the request is a command typed into the page's terminal, the command's output is sent separately through the
/// channel `tell`.
fn handle_message(
    text: &str,
    cluster: &Handle,
    terminal: &mut Terminal,
    tell: &mpsc::UnboundedSender<ServerMessage>,
    done: &mpsc::Sender<ServerMessage>,
) -> Option<ServerMessage> {
    match serde_json::from_str::<ClientMessage>(text) {
        Ok(ClientMessage { id, ask: LiveRequest::Act(Action::Type { line }) }) => {
            type_line(id, line, cluster, terminal, tell)
        }
        Ok(ask) => {
            spawn_request(cluster.clone(), ask, done.clone());
            None
        }
        Err(error) => {
            let id = serde_json::from_str::<serde_json::Value>(text).ok().and_then(|v| v["id"].as_u64());
            let error = Some(format!("invalid request: {error}"));
            Some(ServerMessage::Done { id: id.unwrap_or_default(), error })
        }
    }
}

/// Passes a line to the page's console, and returns the response to the request `id`. On a read-only cluster, any
/// request of a tool may be rejected, so the response to a command is sent through `tell` when the command ends.
fn type_line(
    id: u64,
    line: String,
    cluster: &Handle,
    terminal: &mut Terminal,
    tell: &mpsc::UnboundedSender<ServerMessage>,
) -> Option<ServerMessage> {
    let responds_at_end = read_only::reason(cluster).is_some();
    let output = tell.clone();
    let on_output = move |typed| drop(output.send(ServerMessage::Typed(typed)));
    let end = tell.clone();
    let on_end = move |error| {
        if responds_at_end {
            let _ = end.send(ServerMessage::Done { id, error });
        }
    };
    match cluster.target().and_then(|target| terminal.submit(target, line, on_output, on_end)) {
        Ok(true) if responds_at_end => None,
        result => Some(ServerMessage::Done { id, error: result.err() }),
    }
}

fn spawn_request(cluster: Handle, ClientMessage { id, ask }: ClientMessage, done: mpsc::Sender<ServerMessage>) {
    tokio::spawn(async move {
        let message = match ask {
            LiveRequest::Act(action) => {
                // The page shows the cause and the next step on one line.
                let error = cluster.act(action).await.err().map(|why| why.replacen("\n  ", ". ", 1));
                ServerMessage::Done { id, error }
            }
            LiveRequest::Frame { frame } => match cluster.frame(frame).await {
                Some(kept) => ServerMessage::Frame { id, frame, hex: kept.hex, len: kept.len },
                None => {
                    ServerMessage::Done { id, error: Some("the bytes of this message are no longer available".into()) }
                }
            },
        };
        let _ = done.send(message).await;
    });
}

async fn send(socket: &mut WebSocket, message: &ServerMessage) -> bool {
    let text = serde_json::to_string(message).expect("plain data");
    matches!(timeout(SEND_TIMEOUT, socket.send(Message::Text(Utf8Bytes::from(text)))).await, Ok(Ok(())))
}
