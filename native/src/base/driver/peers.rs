//! Tracks the nodes that a server connects to, and logs when one becomes unreachable or recovers. Clients do not log
//! these changes, because they report errors to their user.

use std::{
    collections::HashMap,
    io,
    time::{Duration, Instant},
};

use lab_common::{id::NodeId, printable::printable};
use tracing::{debug, info};

use super::{
    conn::Conn,
    throttle::{self, Category},
};

/// How long after startup a node assumes that its peers may still be starting. During this time, it logs a refused
/// connection only if the peer has been unreachable for [`STARTUP_GRACE`].
const STARTUP: Duration = Duration::from_secs(10);
const STARTUP_GRACE: Duration = Duration::from_secs(2);
/// How long a node must have waited on an outbound connection before closing it counts as a timeout, which marks the
/// peer unreachable. An earlier close may only mean that the connection is no longer needed.
const TIMEOUT_MIN: Duration = Duration::from_secs(1);

#[derive(Debug)]
pub(super) struct Peers {
    /// Whether warnings about unreachable peers are logged. It is always false in a client. In a broker or controller
    /// it is true until shutdown begins.
    pub(super) logging: bool,
    started: Instant,
    /// The address and reachability of each controller or broker to which this node has opened a connection, by node
    /// ID.
    known: HashMap<NodeId, Peer>,
}

#[derive(Debug, Default)]
struct Peer {
    address: String,
    failing_since: Option<Instant>,
    /// Whether this peer has been logged as unreachable, and not yet as reachable again.
    warned: bool,
    recovered_at: Option<Instant>,
}

impl Peers {
    pub(super) fn new() -> Self {
        Self { logging: false, started: Instant::now(), known: HashMap::new() }
    }

    /// Records the remote address of `conn` as the address of its peer node. Does nothing for an inbound connection, or
    /// if the peer's node ID is unknown.
    pub(super) fn identified(&mut self, conn: &Conn) {
        if let Some(id) = conn.peer.get().filter(|_| !conn.accepted) {
            self.known.entry(id).or_default().address.clone_from(&conn.remote);
        }
    }

    pub(super) fn address(&self, id: NodeId) -> Option<String> {
        self.known.get(&id).map(|peer| peer.address.clone())
    }

    /// Marks the peer of `conn` as unreachable, because connecting to it failed with `error`. This may log a
    /// rate-limited warning.
    pub(super) fn connect_failed(&mut self, conn: &Conn, error: &io::Error) {
        self.failed(conn, &error.to_string(), error.kind() == io::ErrorKind::ConnectionRefused);
    }

    /// Called when the state machine closes the outbound connection `conn`. If the connection had been waiting at least
    /// a second, either to connect or for a response, the close counts as a timeout. The node at the other end is then
    /// marked as unreachable.
    pub(super) fn abandoned(&mut self, conn: &Conn) {
        let Some(waited) = conn.waiting_since.get().map(|since| since.elapsed()) else { return };
        if waited >= TIMEOUT_MIN {
            let why =
                if conn.stream.get().is_some() { "a request timed out" } else { "the connection attempt timed out" };
            self.failed(conn, why, false);
        }
    }

    /// Handles the loss of the outbound connection `conn`, caused by `why`. Marks the peer unreachable only if the
    /// connection was still awaiting its first response. Otherwise the next connection attempt decides.
    pub(super) fn lost(&mut self, conn: &Conn, why: &str) {
        if !conn.responded.get() && conn.waiting_since.get().is_some() {
            self.failed(conn, &format!("the connection ended before the first response: {why}"), true);
        }
    }

    /// Marks the node at the other end of the outbound connection `conn` as reachable, once its first response has
    /// arrived. If the node was logged as unreachable, logs that it has recovered.
    pub(super) fn responded(&mut self, conn: &Conn) {
        let Some((id, peer)) = self.peer(conn) else { return };
        peer.failing_since = None;
        // A flapping peer stays rate-limited.
        if peer.warned && peer.recovered_at.is_none_or(|at| at.elapsed() >= throttle::WINDOW) {
            (peer.warned, peer.recovered_at) = (false, Some(Instant::now()));
            throttle::resolved(Category::Peer, &unreachable(id, conn));
            info!("node {id} at {} is reachable again", printable(&conn.remote));
        }
    }

    fn failed(&mut self, conn: &Conn, why: &str, is_normal_at_startup: bool) {
        debug!("cannot reach {}: {why}", conn.remote);
        let (logging, is_starting) = (self.logging, self.started.elapsed() < STARTUP);
        // A bootstrap server of the quorum has no node ID.
        if logging && !is_starting && !conn.accepted && conn.peer.get().is_none() {
            let line = format!("cannot reach {}: {why}", conn.remote);
            throttle::warn(Category::Peer, &line, &line);
        }
        let Some((id, peer)) = self.peer(conn).filter(|_| logging) else { return };
        let failing_for = peer.failing_since.get_or_insert_with(Instant::now).elapsed();
        if !(is_normal_at_startup && is_starting && failing_for < STARTUP_GRACE) {
            let line = unreachable(id, conn) + why;
            throttle::warn(Category::Peer, &line, &line);
            peer.warned = true;
        }
    }

    fn peer(&mut self, conn: &Conn) -> Option<(NodeId, &mut Peer)> {
        let id = conn.peer.get().filter(|_| !conn.accepted)?;
        Some((id, self.known.get_mut(&id)?))
    }
}

/// Returns the text `cannot reach node ID at ADDRESS: `, which starts every warning about the unreachable node `id`.
fn unreachable(id: NodeId, conn: &Conn) -> String {
    format!("cannot reach node {id} at {}: ", conn.remote)
}
