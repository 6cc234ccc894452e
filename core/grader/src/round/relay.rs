//! The relay between the program and the brokers. Like a broker, it takes one request of a connection at a time.

use std::{collections::VecDeque, rc::Rc};

use bytes::Bytes;
use lab_common::{id::NodeId, sorted::SortedMap};
use lab_protocol::wire::{error::ErrorCode, frame::parse_request};

use super::{
    call::{self, Call, Request},
    state::State,
};
use crate::{Output, fault::reject::reject};

/// The first ID of the grader's own connections.
const FIRST_OWN_CONN: u32 = 1 << 30;
/// The number of unanswered requests at which a program's connection is closed.
const MAX_QUEUED: usize = 100_000;

/// Selects the requests to hold.
type Hold = Rc<dyn Fn(&State, &Request) -> bool>;

#[derive(Default)]
pub(super) struct Relay {
    conns: SortedMap<u32, Conn>,
    hold: Option<Hold>,
    /// The grader's own open connections, each with the response that has not been taken yet.
    pub own: SortedMap<u32, Option<Bytes>>,
    /// The grader's connections that no request is using.
    pub idle: Vec<(NodeId, u32)>,
    own_conns: u32,
}

struct Conn {
    run: usize,
    broker: NodeId,
    queue: VecDeque<Request>,
    /// Whether the first request in the queue is held.
    is_held: bool,
    in_flight: Option<Request>,
    /// Whether a script decides what happens to the response of the request in flight.
    keeps_response: bool,
    /// That response, and whether the broker performed the request.
    kept: Option<(Bytes, bool)>,
    has_client: bool,
}

impl Relay {
    pub(crate) fn new_own_conn(&mut self) -> u32 {
        self.own_conns += 1;
        self.own.insert(FIRST_OWN_CONN + self.own_conns, None);
        FIRST_OWN_CONN + self.own_conns
    }

    pub(crate) fn assert_invariants(&self) {
        for conn in self.conns.values().filter(|conn| conn.is_held) {
            assert!(!conn.queue.is_empty(), "a held request is the first in its queue");
            assert!(conn.in_flight.is_none(), "a connection has one request at a time, held or in flight");
        }
        assert!(self.idle.iter().all(|(_, conn)| self.own.contains_key(conn)), "an idle connection is open");
    }
}

impl State {
    pub(super) fn accept(&mut self, conn: u32, run: usize, broker: NodeId) {
        if self.programs.runs[run].is_killed {
            return self.outputs.push(Output::Close { conn });
        }
        if !self.programs.runs[run].has_connected {
            self.programs.runs[run].has_connected = true;
            self.progress_at = self.now;
        }
        let queue = VecDeque::new();
        let in_flight = None;
        let kept = None;
        let new = Conn { run, broker, queue, is_held: false, in_flight, keeps_response: false, kept, has_client: true };
        self.relay.conns.insert(conn, new);
    }

    pub(crate) fn receive_request(&mut self, conn: u32, frame: Bytes) {
        let Some(known) = self.relay.conns.get_mut(&conn) else { return };
        let Some((head, body)) = parse_request(&frame).ok().filter(|_| known.queue.len() < MAX_QUEUED) else {
            return self.close(conn);
        };
        let call = call::decode(&head, &body, &self.observed.topics).unwrap_or(Call::Other);
        let request = Request { conn, run: known.run, head, frame, body, call };
        if let Some(traffic) = &mut self.traffic {
            traffic.sends.see(&request, self.now, self.events.len());
        }
        known.queue.push_back(request);
    }

    /// Notes that the program closed a connection. The broker still gets what the program sent before.
    pub(super) fn disconnect(&mut self, conn: u32) {
        self.relay.conns.entry(conn).and_modify(|conn| conn.has_client = false);
    }

    pub(crate) fn receive_response(&mut self, conn: u32, frame: Bytes) {
        if let Some(response) = self.relay.own.get_mut(&conn) {
            *response = Some(frame);
        } else if let Some(request) = self.relay.conns.get_mut(&conn).and_then(|conn| conn.in_flight.take()) {
            let is_performed = self.observe_response(&request, &frame);
            let known = self.relay.conns.get_mut(&conn).expect("found above");
            if known.keeps_response {
                known.in_flight = Some(request);
                known.kept = Some((frame, is_performed));
            } else {
                self.respond(&request, frame);
            }
        }
    }

    fn respond(&mut self, request: &Request, frame: Bytes) {
        let conn = request.conn;
        let api = request.head.api_key;
        let version = request.head.api_version;
        self.outputs.push(Output::Respond { conn, api, version, frame });
    }

    /// Closes both sides of a connection, and drops its queued requests.
    pub(super) fn close(&mut self, conn: u32) {
        self.relay.idle.retain(|(_, idle)| *idle != conn);
        let closed = self.relay.conns.remove(&conn);
        if closed.is_some() || self.relay.own.remove(&conn).is_some() {
            self.outputs.push(Output::Close { conn });
        }
        if let Some(Conn { in_flight: Some(request), kept, .. }) = closed {
            self.observe_loss(&request, kept.is_some());
        }
    }

    /// Drops the requests of `run` that no broker has received.
    pub(crate) fn drop_requests(&mut self, run: usize) {
        for conn in self.relay.conns.values_mut().filter(|conn| conn.run == run) {
            conn.queue.clear();
            conn.is_held = false;
            conn.has_client = false;
            // A kept response will never be delivered.
            if conn.kept.is_some() {
                conn.in_flight = None;
            }
            conn.keeps_response = false;
        }
    }

    /// Whether a broker has yet to respond to a Produce request or an offset commit of `run`.
    pub(crate) fn is_writing(&self, run: usize) -> bool {
        let is_write =
            |it: &Request| matches!(it.call, Call::Produce { .. } | Call::Commit { .. } | Call::EndTransaction { .. });
        let mut conns = self.relay.conns.values().filter(|conn| conn.run == run);
        conns.any(|conn| conn.in_flight.iter().chain(&conn.queue).any(is_write))
    }

    pub(crate) fn forward_requests(&mut self) -> bool {
        let mut has_moved = false;
        for id in self.relay.conns.keys().copied().collect::<Vec<_>>() {
            loop {
                let conn = &self.relay.conns[&id];
                let Some(next) = conn.queue.front().filter(|_| conn.in_flight.is_none() && !conn.is_held) else {
                    break;
                };
                has_moved = true;
                if self.relay.hold.as_ref().is_some_and(|hold| hold(self, next)) {
                    self.relay.conns.entry(id).and_modify(|conn| conn.is_held = true);
                } else {
                    self.forward(id, false);
                }
            }
            // A response to a program that has gone still shows what its last write did.
            let conn = &self.relay.conns[&id];
            let is_waiting = conn.in_flight.as_ref().is_some_and(|it| !matches!(it.call, Call::Fetch { .. }));
            if !conn.has_client && conn.queue.is_empty() && !is_waiting {
                self.close(id);
            }
        }
        has_moved
    }

    /// Forwards the next request of a connection, even if it is held. If `keeps_response`, the program gets no response
    /// until [`Self::deliver`].
    pub(super) fn forward(&mut self, id: u32, keeps_response: bool) {
        let Some(conn) = self.relay.conns.get_mut(&id) else { return };
        let Some(request) = conn.queue.pop_front() else { return };
        self.outputs.push(Output::Forward { conn: id, broker: conn.broker, frame: request.frame.clone() });
        conn.is_held = false;
        conn.keeps_response = keeps_response;
        conn.in_flight = Some(request.clone()).filter(|request| request.acks() != Some(0));
        self.observe_request(&request);
    }

    /// Replaces the frame of a held request.
    pub(super) fn rewrite(&mut self, conn: u32, frame: Bytes) {
        if let Some(request) = self.relay.conns.get_mut(&conn).and_then(|conn| conn.queue.front_mut()) {
            request.frame = frame;
        }
    }

    /// Responds to a held request with `error`, without forwarding it.
    pub(crate) fn reject(&mut self, id: u32, error: ErrorCode) {
        let Some(conn) = self.relay.conns.get_mut(&id) else { return };
        let Some(request) = conn.queue.pop_front() else { return };
        conn.is_held = false;
        match reject(&request.head, &request.body, error).filter(|_| request.acks() != Some(0)) {
            Some(frame) => {
                self.observe_response(&request, &frame);
                self.respond(&request, frame);
            }
            // As in Kafka, a producer with acks=0 learns of a failure only from the closed connection.
            None => self.close(id),
        }
    }

    /// Returns whether the broker performed the request whose response is kept, or `None` if it has not responded.
    pub(super) fn kept(&self, conn: u32) -> Option<bool> {
        self.relay
            .conns
            .get(&conn)
            .map_or(Some(false), |conn| conn.kept.as_ref().map(|(_, is_performed)| *is_performed))
    }

    /// Sends the program a kept response, now or when it comes.
    pub(super) fn deliver(&mut self, id: u32) {
        let Some(conn) = self.relay.conns.get_mut(&id) else { return };
        conn.keeps_response = false;
        if let Some((frame, _)) = conn.kept.take()
            && let Some(request) = conn.in_flight.take()
        {
            self.respond(&request, frame);
        }
    }

    /// Holds each further request that `selects` selects, and the requests behind it on its connection.
    pub(super) fn hold(&mut self, selects: impl Fn(&Self, &Request) -> bool + 'static) {
        self.relay.hold = Some(Rc::new(selects));
    }

    /// Stops holding requests.
    pub(super) fn release(&mut self) {
        self.relay.hold = None;
        self.relay.conns.values_mut().for_each(|conn| conn.is_held = false);
    }

    pub(super) fn held(&self) -> Option<Request> {
        self.relay.conns.values().find(|conn| conn.is_held).and_then(|conn| conn.queue.front().cloned())
    }

    /// Stops selecting requests, but keeps holding that of `conn`.
    pub(crate) fn release_others(&mut self, conn: u32) {
        self.relay.hold = None;
        self.relay.conns.iter_mut().for_each(|(id, it)| it.is_held &= *id == conn);
    }

    pub(crate) fn broker_of(&self, conn: u32) -> Option<NodeId> {
        self.relay.conns.get(&conn).map(|conn| conn.broker)
    }
}
