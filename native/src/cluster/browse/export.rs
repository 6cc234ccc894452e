//! Streams records as a download.
//!
//! A browser's download cannot carry the token in a header, and a URL ends up in its history. So a call checks the
//! request and returns a URL with a ticket, which works once.

use std::{
    io,
    sync::{Arc, Mutex},
    time::{Duration, Instant},
};

use axum::{
    Router,
    body::Body,
    extract::Path,
    http::{StatusCode, header},
    response::{IntoResponse, Response},
    routing::get,
};
use futures_util::stream::poll_fn;
use lab_browse::records::{Download, Export};
use tokio::{
    sync::{Semaphore, mpsc},
    task::spawn_blocking,
};
use tracing::warn;

use super::{Browser, Routes, Session, routes::error, session::lock};
use crate::{
    base::{
        failure::{Failure, Outcome},
        random::random_secret,
    },
    client::{
        admin::Connections,
        records::{Query, Scan, lines, only_latest, stream},
    },
};

const PATH: &str = "/api/browse/download/";
const VALID_FOR: Duration = Duration::from_secs(60);
const MAX_TICKETS: usize = 32;
/// The number of exports that run at once.
const MAX_EXPORTS: usize = 4;
const CHUNK_BYTES: usize = 64 << 10;

pub(super) struct Tickets {
    issued: Mutex<Vec<Ticket>>,
    running: Arc<Semaphore>,
}

impl Default for Tickets {
    fn default() -> Self {
        Self { issued: Mutex::default(), running: Arc::new(Semaphore::new(MAX_EXPORTS)) }
    }
}

struct Ticket {
    secret: String,
    at: Instant,
    request: Export,
    query: Query,
}

pub(super) fn routes(routes: Routes) -> Routes {
    routes.call(prepare)
}

pub(super) fn download_route(browser: Browser) -> Router {
    Router::new().route(&format!("{PATH}{{ticket}}"), get(async move |Path(secret)| download(browser.clone(), secret)))
}

fn prepare(session: &mut Session, request: Export) -> Outcome<Download> {
    let query = Query::new(&request.topic, request.partition, &request.seek, &request.filter)?;
    // The page can show an error now, whereas a failed download shows no reason.
    let decoder = session.decoder(&request.topic, request.schemas, &request.formats)?;
    if let Some((_, failure)) = Scan::start(&mut session.cluster, &query, &decoder, 1, Duration::ZERO)?.problems.pop() {
        return Err(failure);
    }
    if session.browser.tickets().running.available_permits() == 0 {
        return Err(Failure::usage(too_many()));
    }
    let (secret, command) = (random_secret().expose().to_owned(), request.command(&session.connection()));
    let (url, mut issued) = (format!("{PATH}{secret}"), lock(&session.browser.tickets().issued));
    issued.insert(0, Ticket { secret, at: Instant::now(), request, query });
    issued.truncate(MAX_TICKETS);
    Ok(Download { url, command })
}

fn too_many() -> String {
    format!("{MAX_EXPORTS} exports are running: wait for one to finish, or cancel it")
}

fn download(browser: Browser, secret: String) -> Response {
    let is_valid = |ticket: &mut Ticket| ticket.secret == secret && ticket.at.elapsed() < VALID_FOR;
    let Some(ticket) = lock(&browser.tickets().issued).extract_if(.., is_valid).next() else {
        return error(StatusCode::NOT_FOUND, "this download has been used or has expired: export again");
    };
    let Ok(permit) = browser.tickets().running.clone().try_acquire_owned() else {
        return error(StatusCode::TOO_MANY_REQUESTS, too_many());
    };
    // The broker has confirmed the topic, so its name is safe in a header.
    let attachment = format!("attachment; filename=\"{}\"", ticket.request.file_name());
    let (chunks, mut body) = mpsc::channel(2);
    spawn_blocking(move || {
        let _permit = permit;
        if let Err(failure) = write(&browser, ticket, &chunks) {
            warn!("an export failed: {}", failure.escaped());
            // This breaks the connection, so that the browser does not take the file for complete.
            let _ = chunks.blocking_send(Err(io::Error::other("the export failed")));
        }
    });
    let headers = [
        (header::CONTENT_TYPE, "application/octet-stream"),
        (header::CONTENT_DISPOSITION, &attachment),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::CACHE_CONTROL, "no-store"),
    ];
    (headers, Body::from_stream(poll_fn(move |context| body.poll_recv(context)))).into_response()
}

/// Sends the file to `chunks` no faster than the client reads it, and stops when the client has gone.
fn write(browser: &Browser, ticket: Ticket, chunks: &mpsc::Sender<io::Result<Vec<u8>>>) -> Outcome {
    let Ticket { request, query, .. } = ticket;
    let decoder = browser.session()?.decoder(&request.topic, request.schemas, &request.formats)?;
    let mut chunk = lines::heading(request.format).to_vec();
    let send = |chunk: &mut Vec<u8>| chunk.is_empty() || chunks.blocking_send(Ok(std::mem::take(chunk))).is_ok();
    // Unlike a page, an export waits for a failover.
    let mut cluster = Connections::new(browser.target()?);
    let query = match request.latest_per_key {
        true => only_latest(&mut cluster, query, &mut |_, _| !chunks.is_closed())?,
        false => Some(query),
    };
    let Some(query) = query else { return Ok(()) };
    stream(&mut cluster, query, &decoder, request.limit, false, &mut |record| {
        let Some(record) = record else { return send(&mut chunk) && !chunks.is_closed() };
        chunk.append(&mut lines::line(request.format, &request.topic, record));
        chunk.len() < CHUNK_BYTES || send(&mut chunk)
    })?;
    send(&mut chunk);
    Ok(())
}
