//! External requests, which let tests send raw frames to a server without a simulated client.

use bytes::Bytes;
use lab_common::id::{ConnId, EventId, NodeId};
use lab_runtime::machine::Input;
use lab_storage::disk::MemDisk;

use super::{World, queue::ScheduledTask};
use crate::sim::network::NodeIndex;

/// The outcome of a request sent directly to a server with `World::request`, without a simulated client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ExternalResponse {
    Frame(Bytes),
    /// The server closed the connection without sending a response.
    Closed,
    /// The request was not sent, because the server is down or not yet listening.
    Refused,
    /// The server sent no response within the caller's time limit.
    Nothing,
}

/// A request sent directly to a server with `World::request`: its connection, and its response once there is one.
#[derive(Clone, Debug)]
pub(super) struct ExternalRequest {
    pub(super) conn: ConnId,
    pub(super) response: ExternalResponse,
}

/// How long the connection of a fire-and-forget request (`World::post`) stays open, in simulated time.
const EXTERNAL_TIMEOUT_MS: u64 = 30_000;

/// The start of the range of connection ids used when a test sends requests directly to a server, without a simulated
/// client. It is far above the ids of simulated connections, so the two ranges cannot collide.
const FIRST_CONN: u64 = 1 << 40;

impl World {
    /// Sends one request frame to a server over a dedicated zero-latency connection, and runs the world until the
    /// server responds or `limit_ms` elapses.
    ///
    /// # Panics
    /// Panics if `server` is not a server of this world.
    #[doc(hidden)]
    pub fn request(&mut self, server: NodeId, frame: Bytes, limit_ms: u64) -> ExternalResponse {
        self.request_as(self.node_principal(), server, frame, limit_ms)
    }

    /// Like [`Self::request`], but authenticated as `principal`.
    ///
    /// # Panics
    /// Panics if `server` is not a server of this world.
    #[doc(hidden)]
    pub fn request_as(&mut self, principal: &str, server: NodeId, frame: Bytes, limit_ms: u64) -> ExternalResponse {
        let Some(conn) = self.connect_as(principal, server) else { return ExternalResponse::Refused };
        let response = self.request_on(server, conn, frame, limit_ms);
        if response != ExternalResponse::Closed {
            self.disconnect(server, conn);
        }
        response
    }

    /// Opens a connection for several requests, as a share session needs. Returns `None` if `server` is not listening.
    ///
    /// # Panics
    /// Panics if `server` is not a server of this world.
    #[doc(hidden)]
    pub fn connect_as(&mut self, principal: &str, server: NodeId) -> Option<ConnId> {
        let ix = self.index(server).expect("a server of this world");
        self.connect(ix, |world, conn| world.accepted_internally(ix, conn, "outside:1".into(), principal))
    }

    /// Like [`Self::connect_as`], but to a `listener` for clients, on which the connection may have to log in.
    ///
    /// # Panics
    /// Panics if `broker` is not a server of this world, or if the scenario has no such listener.
    #[doc(hidden)]
    pub fn connect_to_listener(&mut self, listener: &str, broker: NodeId) -> Option<ConnId> {
        let ix = self.index(broker).expect("a server of this world");
        let mut listeners = self.scenario.security.listeners.iter();
        let port = listeners.find(|it| it.name == listener).expect("a listener of this scenario").port;
        self.connect(ix, |world, conn| world.accepted(ix, port, conn, "outside:1".into()))
    }

    /// Opens a connection to server `ix`, which learns of it from the input that `accepted` returns.
    fn connect(&mut self, ix: NodeIndex, accepted: impl FnOnce(&Self, ConnId) -> Input) -> Option<ConnId> {
        if !self.nodes[ix].listening {
            return None;
        }
        self.external_requests += 1;
        let conn = ConnId(FIRST_CONN + self.external_requests);
        // The server may close the connection as soon as it opens.
        self.outside = Some(ExternalRequest { conn, response: ExternalResponse::Nothing });
        self.dispatch(ix, accepted(self, conn), None);
        Some(conn)
    }

    /// Like [`Self::request`], but on a connection from [`Self::connect_as`], which stays open.
    ///
    /// # Panics
    /// Panics if `server` is not a server of this world.
    #[doc(hidden)]
    pub fn request_on(&mut self, server: NodeId, conn: ConnId, frame: Bytes, limit_ms: u64) -> ExternalResponse {
        let ix = self.index(server).expect("a server of this world");
        if self.outside.as_ref().is_none_or(|outside| outside.conn != conn) {
            self.outside = Some(ExternalRequest { conn, response: ExternalResponse::Nothing });
        }
        self.dispatch(ix, Input::Frame { conn, bytes: frame, cause: None }, None);
        let limit = self.now.plus_ms(limit_ms);
        while self.outside.as_ref().is_some_and(|o| o.response == ExternalResponse::Nothing)
            && self.next_at().is_some_and(|at| at <= limit)
        {
            self.step();
        }
        self.outside.take().map_or(ExternalResponse::Nothing, |outside| outside.response)
    }

    /// Closes a connection from [`Self::connect_as`].
    ///
    /// # Panics
    /// Panics if `server` is not a server of this world.
    #[doc(hidden)]
    pub fn disconnect(&mut self, server: NodeId, conn: ConnId) {
        let ix = self.index(server).expect("a server of this world");
        self.dispatch(ix, Input::Closed { conn }, None);
    }

    /// Sends a request `frame` directly to server `ix`, like [`Self::request`], but returns at once and discards the
    /// response. `cause` is the event that led to the request. The connection closes after a timeout.
    pub(in crate::sim) fn post(&mut self, ix: NodeIndex, frame: Bytes, cause: Option<EventId>) {
        self.post_all(ix, self.nodes[ix].endpoint.port, vec![frame], cause);
    }

    /// Like [`Self::post`], for several `frames` on one connection to the listener at `port`.
    pub(super) fn post_all(&mut self, ix: NodeIndex, port: u16, frames: Vec<Bytes>, cause: Option<EventId>) {
        self.external_requests += 1;
        let conn = ConnId(FIRST_CONN + self.external_requests);
        self.dispatch_or_queue(ix, self.accepted(ix, port, conn, "outside:1".into()));
        for bytes in frames {
            self.dispatch_or_queue(ix, Input::Frame { conn, bytes, cause });
        }
        let incarnation = self.nodes[ix].incarnation;
        self.enqueue(self.now.plus_ms(EXTERNAL_TIMEOUT_MS), ScheduledTask::HangUp { node: ix, incarnation, conn });
    }

    /// Returns the simulated disk of `node`, so that its files can be inspected. Returns `None` if there is no such
    /// node.
    #[doc(hidden)]
    pub fn disk(&self, node: NodeId) -> Option<&MemDisk> {
        self.index(node).map(|ix| &self.nodes[ix].disk)
    }

    /// Returns the simulated disk of `node`, so that a fault can be injected into it. Fails if there is no such node.
    pub(in crate::sim) fn disk_mut(&mut self, node: NodeId) -> Result<&mut MemDisk, String> {
        let ix = self.index(node).ok_or_else(|| format!("there is no node {node}"))?;
        Ok(&mut self.nodes[ix].disk)
    }

    /// Stores `response` as the outcome of the request that `World::request` is waiting for. Does nothing if that request
    /// was not sent on `conn`, or if the request already has an outcome.
    pub(super) fn complete_external_request(&mut self, conn: ConnId, response: ExternalResponse) {
        if self.outside.as_ref().is_some_and(|o| o.conn == conn && o.response == ExternalResponse::Nothing) {
            self.outside = Some(ExternalRequest { conn, response });
        }
    }
}
