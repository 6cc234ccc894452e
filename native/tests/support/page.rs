//! Test support: a client of a cluster's web server, in the role of the live page.

use std::{
    io::{BufRead, BufReader, Read, Write},
    net::TcpStream,
    time::{Duration, Instant},
};

use lab_common::id::EventId;
use lab_runtime::{
    live::{Assembly, ServerMessage, SessionInfo},
    trace::{EventKind, FrameFacts},
    view::ClusterView,
};

use crate::lab;

/// A test client that plays the web page's role on the cluster's WebSocket, and stores what it receives.
pub(crate) struct Page {
    stream: BufReader<TcpStream>,
    view: Assembly,
    pub sent: Vec<(EventId, Option<EventId>, FrameFacts)>,
    /// The cluster events received so far, except for `Sent` events, which describe network frames and are stored in
    /// `sent`.
    pub happened: Vec<EventKind>,
    pub responses: Vec<ServerMessage>,
    pub bytes: usize,
}

fn get(port: u16, path: &str, headers: &str) -> BufReader<TcpStream> {
    let mut stream = TcpStream::connect(("127.0.0.1", port)).unwrap();
    stream.set_read_timeout(Some(Duration::from_secs(20))).unwrap();
    write!(stream, "GET {path} HTTP/1.1\r\nHost: 127.0.0.1:{port}\r\n{headers}\r\n").unwrap();
    BufReader::new(stream)
}

/// Returns the whole response to a GET request, whatever its status.
pub(crate) fn response(port: u16, path: &str) -> String {
    response_with(port, path, "")
}

/// Like [`response`], with further `headers`, each of which ends with CRLF.
pub(crate) fn response_with(port: u16, path: &str, headers: &str) -> String {
    let mut text = String::new();
    get(port, path, &format!("Connection: close\r\n{headers}")).read_to_string(&mut text).unwrap();
    text
}

pub(crate) fn body(port: u16, path: &str) -> String {
    let text = response(port, path);
    assert!(text.starts_with("HTTP/1.1 200"), "{text}");
    text.split_once("\r\n\r\n").unwrap().1.to_owned()
}

impl Page {
    pub(crate) fn open(port: u16) -> Self {
        let session: SessionInfo = serde_json::from_str(&body(port, "/api/session")).unwrap();
        Self::open_with(port, &session.token).expect("the server accepts its own token")
    }

    /// Opens the WebSocket of a new cluster for `lesson`.
    pub(crate) fn of_lesson(port: u16, lesson: &str) -> Self {
        let session: SessionInfo = serde_json::from_str(&body(port, "/api/session")).unwrap();
        Self::open_with(port, &format!("{}&lesson={lesson}", session.token)).expect("the server accepts its own token")
    }

    /// Opens the WebSocket with `token`. Returns `None` if the server rejects it.
    pub(crate) fn open_with(port: u16, token: &str) -> Option<Self> {
        let upgrade = "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n\
                       Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";
        let mut stream = get(port, &format!("/api/live?token={token}"), upgrade);
        let mut line = String::new();
        stream.read_line(&mut line).unwrap();
        if !line.starts_with("HTTP/1.1 101") {
            return None;
        }
        while line != "\r\n" {
            line.clear();
            stream.read_line(&mut line).unwrap();
            assert!(!line.is_empty(), "the server ended the connection");
        }
        Some(Self {
            stream,
            view: Assembly::default(),
            sent: Vec::new(),
            happened: Vec::new(),
            responses: Vec::new(),
            bytes: 0,
        })
    }

    /// Reads one WebSocket message from the server, and updates this client's stored state and events with it. The
    /// message must be an unmasked, unfragmented text frame (RFC 6455).
    pub(crate) fn receive(&mut self) {
        let mut head = [0; 2];
        self.stream.read_exact(&mut head).unwrap();
        assert_eq!(head[0], 0x81, "a text message");
        let len = match head[1] {
            126 => u64::from(u16::from_be_bytes(self.read())),
            127 => u64::from_be_bytes(self.read()),
            len => u64::from(len),
        };
        let mut text = vec![0; len as usize];
        self.stream.read_exact(&mut text).unwrap();
        self.bytes += text.len();
        match serde_json::from_slice(&text).unwrap() {
            ServerMessage::Update(update) => self.view.apply(*update).unwrap(),
            ServerMessage::Events { events, .. } => {
                for event in events {
                    match event.kind {
                        EventKind::Sent(facts) => self.sent.push((event.id, event.cause, *facts)),
                        kind => self.happened.push(kind),
                    }
                }
            }
            response => self.responses.push(response),
        }
    }

    fn read<const N: usize>(&mut self) -> [u8; N] {
        let mut bytes = [0; N];
        self.stream.read_exact(&mut bytes).unwrap();
        bytes
    }

    pub(crate) fn send(&mut self, text: &str) {
        assert!(text.len() < 126);
        // An all-zero mask is valid and leaves the payload unchanged.
        let frame = [&[0x81, 0x80 | text.len() as u8, 0, 0, 0, 0], text.as_bytes()].concat();
        self.stream.get_mut().write_all(&frame).unwrap();
    }

    #[track_caller]
    pub(crate) fn until<T>(&mut self, what: &str, ready: impl Fn(&Self) -> Option<T>) -> T {
        let began = Instant::now();
        loop {
            if let Some(value) = ready(self) {
                return value;
            }
            assert!(began.elapsed() < lab::DEADLINE, "waited in vain for {what}");
            self.receive();
        }
    }

    /// Returns the server's response to the request with this `id`: `None` if it has not arrived, `Some(None)` for
    /// success, or `Some(Some(message))` for an error.
    pub(crate) fn response(&self, id: u64) -> Option<Option<String>> {
        self.responses.iter().find_map(|response| match response {
            ServerMessage::Done { id: response_id, error } if *response_id == id => Some(error.clone()),
            _ => None,
        })
    }

    pub(crate) fn view(&self) -> &ClusterView {
        self.view.view()
    }
}
