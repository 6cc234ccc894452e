//! Samples frames for the page: reports some as events, and retains the bytes of the newest. A rate limit bounds the
//! cost on a busy node; frames over the limit are only counted.
//!
//! Sampling is decided per request. The response to a sampled request is sampled too, and its event names the request
//! as its cause.

use std::collections::{HashMap, VecDeque};

use bytes::Bytes;
use lab_common::id::{ConnId, EventId, NodeId};
use lab_protocol::wire::{annotate::FrameKind, api::ApiKey, frame};
use lab_runtime::{
    machine::Time,
    trace::{Event, EventKind},
    view::ConnectedClient,
};
use lab_sim::sim::facts::{self, ConnFacts, Sent, TopicNames};
use tokio::sync::mpsc;

use super::{channel::CapturedFrame, redact::redact};
use crate::base::driver::TappedFrame;

/// The maximum number of requests per second that a broker or controller samples for display on the web page. It is
/// also the burst size.
const RATE: u64 = 20;
/// The number of rate limiter tokens that background traffic, such as heartbeats and empty fetches, may not use.
/// Sampling a request for the web page costs one token, so this reserve leaves room for other requests.
const FOREGROUND_RESERVE: u64 = 10;
/// The maximum number of bytes of one sampled request or response that are kept for display on the web page.
const MAX_FRAME_BYTES: usize = 64 << 10;
const MAX_TOTAL_BYTES: usize = 4 << 20;
/// The maximum number of connections for which the request sampler keeps state. At this limit, the state of all
/// connections is discarded.
const MAX_CONNS: usize = 1000;

/// Samples the requests and responses of one broker or controller, so that the web page can show them and their bytes.
pub(super) struct Watch {
    node: NodeId,
    /// Whether to sample frames on the connections that clients open to this node. True for a broker, and false for a
    /// controller. Frames between two nodes are always sampled by the node that opened the connection.
    serves_clients: bool,
    incarnation: u64,
    counted: u64,
    conns: HashMap<ConnId, Followed>,
    pub(super) names: TopicNames,
    kept: VecDeque<(EventId, Bytes, u32)>,
    kept_bytes: usize,
    /// The tokens left in the rate limiter for capturing requests for the web page, in thousandths of a token.
    /// Capturing one request costs one token.
    allowance: u64,
    allowed_at: Time,
    tell: mpsc::Sender<Vec<Event>>,
}

#[derive(Default)]
struct Followed {
    facts: ConnFacts,
    client: Option<NodeId>,
    /// Whether the last sampled frame on this connection was background traffic, such as a heartbeat or an empty fetch
    /// response. If so, the next request is assumed to be background traffic too, and gets a lower sampling priority.
    quiet: bool,
    /// The requests on this connection that were sampled for display on the web page and have no response yet.
    open: VecDeque<OpenRequest>,
    /// Whether the client sent SaslHandshake v0. Its SASL tokens then have no header by which to recognize them, so
    /// the connection is not sampled.
    has_raw_tokens: bool,
}

#[derive(Clone, Copy)]
struct OpenRequest {
    correlation_id: i32,
    /// The ID of the event that reported the request.
    event: EventId,
    response: FrameKind,
}

impl Watch {
    pub(super) fn new(
        node: NodeId,
        salt: u8,
        incarnation: u64,
        names: TopicNames,
        tell: mpsc::Sender<Vec<Event>>,
    ) -> Self {
        Self {
            node,
            serves_clients: salt == 0,
            // The state machines' own event IDs use the salts 0 and 1.
            incarnation: (2 + u64::from(salt)) << 36 | (incarnation & 0xff) << 28,
            counted: 0,
            conns: HashMap::new(),
            names,
            kept: VecDeque::new(),
            kept_bytes: 0,
            allowance: 1000 * RATE,
            allowed_at: Time::ZERO,
            tell,
        }
    }

    /// Returns the captured bytes of the sampled frame whose event ID is `id`, or `None` if they have been evicted.
    pub(super) fn frame(&self, id: EventId) -> Option<CapturedFrame> {
        let (_, bytes, len) = self.kept.iter().find(|(known, ..)| *known == id)?;
        Some(CapturedFrame { hex: hex::encode(bytes), len: *len })
    }

    pub(super) fn observe(&mut self, passing: &TappedFrame<'_>) {
        let outbound = passing.conn.is_outbound();
        // Between two nodes, the requesting side reports both directions.
        if !outbound && (passing.peer.is_some() || !self.serves_clients) {
            return;
        }
        let response = passing.sent != outbound;
        let correlation_at = if response { 0 } else { 4 };
        let Some(correlation_id) = passing.head.get(correlation_at..).and_then(<[u8]>::first_chunk::<4>) else {
            return;
        };
        let correlation_id = i32::from_be_bytes(*correlation_id);
        if !self.conns.contains_key(&passing.conn) && self.conns.len() >= MAX_CONNS {
            self.conns.clear();
        }
        if !response && api_of(passing.head) == Some((ApiKey::SaslHandshake, 0)) {
            self.conns.entry(passing.conn).or_default().has_raw_tokens = true;
        }
        if self.conns.get(&passing.conn).is_some_and(|followed| followed.has_raw_tokens) {
            return;
        }
        let request = if response {
            let Some(followed) = self.conns.get_mut(&passing.conn) else { return };
            let Some(index) = followed.open.iter().position(|open| open.correlation_id == correlation_id) else {
                return;
            };
            let request = followed.open[index];
            followed.open.drain(..=index);
            Some(request)
        } else {
            let quiet = self.conns.get(&passing.conn).is_some_and(|followed| followed.quiet);
            if !self.allows(passing.at, quiet) {
                return;
            }
            None
        };
        self.report_frame(passing, correlation_id, request);
    }

    /// Applies the rate limit for reporting requests to the web page: takes a token from the bucket, or returns `false`
    /// if it cannot. Set `quiet` for background traffic such as heartbeats, which may not use the last
    /// `FOREGROUND_RESERVE` tokens.
    fn allows(&mut self, now: Time, quiet: bool) -> bool {
        let earned = now.0.saturating_sub(self.allowed_at.0).saturating_mul(RATE) / 1000;
        self.allowance = self.allowance.saturating_add(earned).min(1000 * RATE);
        self.allowed_at = now;
        let needed = if quiet { 1000 * (FOREGROUND_RESERVE + 1) } else { 1000 };
        if self.allowance < needed {
            return false;
        }
        self.allowance -= 1000;
        true
    }

    /// Reports a request, or the response to `request`. Secrets are masked first, so neither the event nor the retained
    /// bytes can contain one.
    fn report_frame(&mut self, passing: &TappedFrame<'_>, correlation_id: i32, request: Option<OpenRequest>) {
        let (response, cause) = (request.is_some(), request.map(|request| request.event));
        let kind = request.map_or(FrameKind::Request, |request| request.response);
        let bytes = redact((passing.bytes)(MAX_FRAME_BYTES), kind);
        let followed = self.conns.entry(passing.conn).or_default();
        let peer = passing.peer.or_else(|| client(followed, passing, response, &bytes));
        let Some(peer) = peer else { return };
        let (from, to) = if passing.sent { (self.node, peer) } else { (peer, self.node) };
        // The arrival time at the other end is unknown. Between processes on one host, it is effectively immediate.
        let sent = Sent { from, to, response, arrives_at: passing.at };
        let Ok(Some(mut facts)) = facts::describe(&mut followed.facts, &mut self.names, &sent, &bytes, true) else {
            return;
        };
        facts.bytes = passing.len as u32;
        followed.quiet = facts.background;
        self.counted += 1;
        let id = EventId::new(self.node, self.incarnation ^ (self.counted & ((1 << 28) - 1)));
        if let Some((api_key, api_version)) = api_of(&bytes).filter(|_| !response) {
            let response = FrameKind::Response { api_key, api_version };
            followed.open.push_back(OpenRequest { correlation_id, event: id, response });
            // A Produce request with acks=0 never gets a response.
            if followed.open.len() > 64 {
                followed.open.pop_front();
            }
        }
        self.keep(id, bytes, passing.len as u32);
        let event = Event { id, at: passing.at, node: from, cause, kind: EventKind::Sent(Box::new(facts)) };
        let _ = self.tell.try_send(vec![event]);
    }

    fn keep(&mut self, id: EventId, bytes: Bytes, len: u32) {
        self.kept_bytes += bytes.len();
        // Copy, because a slice would keep the whole receive buffer alive.
        self.kept.push_back((id, Bytes::copy_from_slice(&bytes), len));
        while self.kept_bytes > MAX_TOTAL_BYTES {
            let Some((_, oldest, _)) = self.kept.pop_front() else { break };
            self.kept_bytes -= oldest.len();
        }
    }
}

/// Returns the API and version of the request that starts with `head`.
fn api_of(head: &[u8]) -> Option<(ApiKey, i16)> {
    let [a, b, c, d] = *head.first_chunk()?;
    Some((ApiKey::from_code(i16::from_be_bytes([a, b]))?, i16::from_be_bytes([c, d])))
}

/// Returns the web page's ID for the client on this connection, if known. A request determines the ID, from its remote
/// address and `client.id`. A response reuses the ID, which is saved in `followed`.
fn client(followed: &mut Followed, passing: &TappedFrame<'_>, response: bool, bytes: &Bytes) -> Option<NodeId> {
    if !response {
        let (head, _) = frame::parse_request(bytes).ok()?;
        followed.client = Some(ConnectedClient::id_of(head.client_id.as_deref().unwrap_or_default(), passing.remote));
    }
    followed.client
}
