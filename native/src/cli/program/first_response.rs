//! Notices that a tool's servers accept connections, but do not respond as Kafka brokers.
//!
//! The client only reconnects in that case, as Kafka's does, because a broker may be starting behind a proxy.

use std::{
    cell::RefCell,
    collections::BTreeMap,
    rc::Rc,
    time::{Duration, Instant},
};

use lab_client::tool::Tool;
use lab_common::id::ConnId;

use crate::{base::driver::TappedFrame, client::clients::Running};

/// The time within which a broker that is ready has responded to a first request.
const EXPECTED_WITHIN: Duration = Duration::from_secs(1);

/// Watches a tool's frames until the first Kafka response.
pub(super) struct FirstResponse(Rc<RefCell<Seen>>);

#[derive(Default)]
struct Seen {
    /// The first request on the latest connection to each address.
    requests: BTreeMap<String, Request>,
    first_sent_at: Option<Instant>,
    has_reconnected: bool,
    has_response: bool,
}

struct Request {
    conn: ConnId,
    correlation_id: Vec<u8>,
}

impl FirstResponse {
    /// Starts watching `tool`, which must not have connected yet.
    pub(super) fn watch(tool: &Running<Tool>) -> Self {
        let seen = Rc::<RefCell<Seen>>::default();
        let tapped = Rc::clone(&seen);
        tool.set_tap(Some(Box::new(move |frame| tapped.borrow_mut().observe(&frame))));
        Self(seen)
    }

    /// Whether the first response should have arrived. A tool with nothing to do may end before that.
    pub(super) fn is_overdue(&self) -> bool {
        let seen = self.0.borrow();
        seen.has_reconnected || seen.first_sent_at.is_some_and(|at| at.elapsed() >= EXPECTED_WITHIN)
    }

    /// Describes the servers that `tool` has sent requests to, if none has responded as a broker.
    pub(super) fn missing(&self, tool: &Running<Tool>) -> Option<String> {
        let seen = self.0.borrow();
        if seen.has_response || seen.requests.is_empty() {
            return None;
        }

        let addresses = Vec::from_iter(seen.requests.keys().map(String::as_str)).join(", ");
        // The driver counts bytes for all addresses together, and includes those of TLS itself.
        let is_plain = !tool.read(|tool, _, _| tool.security_protocol().uses_tls());
        Some(if seen.requests.len() == 1 && is_plain && tool.counters().bytes_in > 0 {
            format!("{addresses} is not a Kafka broker: it responds in another protocol. Check the address and port")
        } else {
            format!(
                "no Kafka response from {addresses}: the server is not a Kafka broker, is not ready, or needs another \
                 security.protocol"
            )
        })
    }
}

impl Seen {
    fn observe(&mut self, frame: &TappedFrame<'_>) {
        if self.has_response {
            return;
        }

        // A request header has the correlation ID after the API key and version, and a response header starts with it.
        let request = self.requests.get(frame.remote).filter(|request| request.conn == frame.conn);
        match request {
            Some(request) if !frame.sent => self.has_response = frame.head.starts_with(&request.correlation_id),
            None if frame.sent => {
                self.first_sent_at.get_or_insert_with(Instant::now);
                let correlation_id = (frame.bytes)(8).get(4..).unwrap_or_default().to_vec();
                let earlier = self.requests.insert(frame.remote.into(), Request { conn: frame.conn, correlation_id });
                self.has_reconnected |= earlier.is_some();
            }
            _ => {}
        }
    }
}
