//! Simulated connections and links. This is TCP as Kafka sees it: whole frames that arrive in order, possibly late, or
//! not at all after a reset. A live connection never drops, duplicates or reorders frames. `world/connections.rs` holds
//! back frames on a cut link.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use lab_common::id::{ConnId, EventId};
use lab_runtime::seam::{Listener, Time};

use super::facts::ConnFacts;

/// Index of a node in the world's list.
pub(super) type NodeIndex = usize;
/// A connection's identifier in the world; never reused.
pub(super) type ConnKey = u64;

/// The time a sender waits for an acknowledgement before it aborts the connection.
pub(super) const TCP_TIMEOUT_MS: u64 = 60_000;
/// The retransmission delays for a lost SYN. The connection attempt fails after the last one; they add up to Kafka's
/// connection setup timeout of 10 s.
pub(super) const SYN_RETRY_MS: [u64; 4] = [1000, 2000, 4000, 3000];

#[derive(Clone, Debug)]
pub(super) struct Conn {
    /// End 0 opened the connection; end 1 accepted it.
    pub(super) ends: [End; 2],
    pub(super) listener: Listener,
    /// `flows[i]` carries the data sent by end `i`.
    pub(super) flows: [Flow; 2],
    pub(super) syn_tries: usize,
    pub(super) facts: ConnFacts,
}

#[derive(Clone, Debug)]
pub(super) struct End {
    pub(super) node: NodeIndex,
    pub(super) id: ConnId,
    pub(super) open: bool,
    pub(super) muted: bool,
}

/// One direction of a connection: a queue in arrival order, with at most one arrival scheduled at a time.
#[derive(Clone, Debug, Default)]
pub(super) struct Flow {
    pub(super) queue: VecDeque<InFlight>,
    pub(super) last_arrival: Time,
    /// Whether an arrival is scheduled in the world's event queue.
    pub(super) scheduled: bool,
    /// The time since which a cut link has been holding queued items.
    pub(super) held_since: Option<Time>,
}

#[derive(Clone, Debug)]
pub(super) struct InFlight {
    pub(super) sent_at: Time,
    pub(super) arrives_at: Time,
    pub(super) item: Item,
}

#[derive(Clone, Debug)]
pub(super) enum Item {
    Opened,
    /// A frame, with the id of the `Sent` event that recorded it.
    Frame {
        bytes: Bytes,
        sent: EventId,
    },
    Closed {
        cause: Option<EventId>,
    },
}

/// A directed link from one node to another.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Link {
    pub(super) cut: bool,
    pub(super) extra_us: u64,
}

#[derive(Clone, Debug)]
pub(super) struct Network {
    pub(super) conns: BTreeMap<ConnKey, Conn>,
    next_conn: ConnKey,
    /// Only the links that differ from the healthy default.
    links: BTreeMap<(NodeIndex, NodeIndex), Link>,
}

impl Network {
    pub(super) fn new() -> Self {
        Self { conns: BTreeMap::new(), next_conn: 1, links: BTreeMap::new() }
    }

    pub(super) fn link(&self, from: NodeIndex, to: NodeIndex) -> Link {
        self.links.get(&(from, to)).copied().unwrap_or_default()
    }

    pub(super) fn link_mut(&mut self, from: NodeIndex, to: NodeIndex) -> &mut Link {
        self.links.entry((from, to)).or_default()
    }

    pub(super) fn heal(&mut self) {
        self.links.clear();
    }

    /// Creates a pending connection and returns its key. `id` is the initiator's id for the connection. The acceptor's
    /// end is not open yet.
    pub(super) fn connect(&mut self, from: NodeIndex, id: ConnId, to: NodeIndex, listener: Listener) -> ConnKey {
        let key = self.next_conn;
        self.next_conn += 1;
        let end = |node, id, open| End { node, id, open, muted: false };
        let ends = [end(from, id, true), end(to, ConnId(key), false)];
        let flows = [Flow::default(), Flow::default()];
        self.conns.insert(key, Conn { ends, listener, flows, syn_tries: 0, facts: ConnFacts::default() });
        key
    }

    /// Returns the keys of the connections with an end at `node`.
    pub(super) fn of_node(&self, node: NodeIndex) -> Vec<ConnKey> {
        self.conns.iter().filter(|(_, c)| c.ends.iter().any(|e| e.node == node)).map(|(&k, _)| k).collect()
    }
}

impl Conn {
    /// Returns the sender and receiver of flow `side`.
    pub(super) fn path(&self, side: usize) -> (NodeIndex, NodeIndex) {
        (self.ends[side].node, self.ends[1 - side].node)
    }
}
