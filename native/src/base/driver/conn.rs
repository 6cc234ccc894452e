//! One TCP connection: its state, read gating and turns at writing.

use std::{
    cell::{Cell, OnceCell, RefCell},
    io,
};

use bytes::Bytes;
use lab_common::id::{ConnId, NodeId};
use lab_runtime::machine::{Part, Time};
use lab_storage::disk::FileSlice;
use tokio::{
    net::TcpStream,
    sync::Notify,
    time::{Duration, Instant},
};

use super::{
    TappedFrame,
    files::Files,
    links::{LinkState, Links},
    queue::{Front, Queue},
    tls::Session,
};

/// The size in bytes of a connection's in-memory output queue above which the connection counts as congested. When a
/// congested queue becomes empty, the state machine receives a `Writable` input.
const CONGESTED: usize = 1 << 20;
/// A connection is closed when it has more than this many queued bytes in memory.
const QUEUE_MAX: usize = 256 << 20;
/// The maximum number of bytes written to one connection before other connections get a turn, so that one fast reader
/// cannot starve them.
const WRITE_TURN: usize = 4 << 20;

/// The state of a connection's output queue after an attempt to write it to the socket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Flushed {
    /// All queued output has been written to the socket.
    All,
    /// Output remains queued, so the caller must flush again later. This happens if the socket is full or not yet
    /// connected. It also happens after a large write, to give other connections a turn.
    Later,
    /// The next queued frame must not be sent before this time, because an injected network fault delays the link.
    Until(Instant),
    /// Nothing can be sent, because an injected network fault has cut the link.
    Cut,
    /// The next bytes are not in the page cache, so a worker must read them.
    Cold(FileSlice),
}

/// One TCP connection, shared by its task and the driver. Both run on one thread, and neither holds a borrow across an
/// await.
#[derive(Debug)]
pub(super) struct Conn {
    pub(super) id: ConnId,
    pub(super) accepted: bool,
    pub(super) remote: String,
    /// The socket, which is set once the connection is established.
    pub(super) stream: OnceCell<TcpStream>,
    /// The TLS session, which is set with the socket if the connection is encrypted.
    pub(super) tls: OnceCell<RefCell<Box<Session>>>,
    /// Whether the state machine has reported a successful SASL login on this connection.
    pub(super) authenticated: Cell<bool>,
    pub(super) queue: RefCell<Queue>,
    congested: Cell<bool>,
    pub(super) muted: Cell<bool>,
    /// Whether the state machine has asked to close this connection. Output that is already queued is still sent.
    pub(super) closing: Cell<bool>,
    pub(super) failed: RefCell<Option<String>>,
    pub(super) peer: Cell<Option<NodeId>>,
    pub(super) link: Cell<LinkState>,
    /// Wakes the connection's task when the connection's state changes.
    pub(super) changed: Notify,
    pub(super) last_active: Cell<Instant>,
    /// The time at which this outbound connection started waiting, either to be established or to receive a response.
    /// `None` if it is not waiting.
    pub(super) waiting_since: Cell<Option<Instant>>,
    /// For an outbound connection: whether any response has arrived.
    pub(super) responded: Cell<bool>,
}

impl Conn {
    pub(super) fn new(id: ConnId, accepted: bool, remote: String) -> Self {
        Self {
            id,
            accepted,
            remote,
            stream: OnceCell::new(),
            tls: OnceCell::new(),
            authenticated: Cell::new(false),
            queue: RefCell::default(),
            congested: Cell::new(false),
            muted: Cell::new(false),
            closing: Cell::new(false),
            failed: RefCell::default(),
            peer: Cell::new(None),
            link: Cell::default(),
            changed: Notify::new(),
            last_active: Cell::new(Instant::now()),
            waiting_since: Cell::new((!accepted).then(Instant::now)),
            responded: Cell::new(false),
        }
    }

    pub(super) fn establish(&self, stream: TcpStream, tls: Option<Box<Session>>) {
        self.stream.set(stream).expect("a connection is connected once");
        if let Some(session) = tls {
            self.tls.get_or_init(|| RefCell::new(session));
        }
        self.waiting_since.set(None);
    }

    /// Describes one frame on this connection for the callback that observes network traffic.
    ///
    /// `sent` is true for an outgoing frame. `len` is the frame's full length, `head` is its first buffer, and
    /// `bytes(n)` returns up to its first `n` bytes.
    pub(super) fn passing<'a>(
        &'a self,
        sent: bool,
        at: Time,
        len: usize,
        head: &'a [u8],
        bytes: &'a dyn Fn(usize) -> Bytes,
    ) -> TappedFrame<'a> {
        TappedFrame { conn: self.id, peer: self.peer.get(), remote: &self.remote, sent, at, len, head, bytes }
    }

    pub(super) fn push_frame(&self, files: &impl Files, len: usize, parts: Vec<Part>) {
        if !self.accepted && self.waiting_since.get().is_none() {
            self.waiting_since.set(Some(Instant::now()));
        }

        let mut queue = self.queue.borrow_mut();
        let delay = self.link.get().delay;
        if delay > Duration::ZERO {
            queue.push_delay(Instant::now() + delay);
        }
        queue.push_frame(files, len, parts);

        if queue.in_memory() > CONGESTED {
            self.congested.set(true);
        }
        if queue.in_memory() > QUEUE_MAX {
            self.fail("the peer is not reading");
        }
    }

    pub(super) fn has_output(&self) -> bool {
        !self.queue.borrow().is_empty() || self.tls.get().is_some_and(|tls| tls.borrow().has_output())
    }

    /// Whether the next frame may be read from this connection. Reading stops while the connection is muted, closing or
    /// cut by an injected fault.
    ///
    /// An inbound connection also stops reading requests while a response is unsent. So if a client does not read its
    /// responses, the server holds at most one for it.
    pub(super) fn may_read(&self) -> bool {
        !self.muted.get() && !self.closing.get() && !self.link.get().cut_in && (!self.accepted || !self.has_output())
    }

    /// Marks the connection as failed, so that its task closes it.
    pub(super) fn fail(&self, why: impl Into<String>) {
        self.failed.borrow_mut().get_or_insert_with(|| why.into());
        self.changed.notify_one();
    }

    /// Sets the ID of the node at the other end of this connection to `peer`, which is `None` if unknown. Also applies
    /// that node's injected network faults from `links` to the connection.
    pub(super) fn identify(&self, peer: Option<NodeId>, links: &Links) {
        self.peer.set(peer);
        self.link.set(links.state(peer));
        self.changed.notify_one();
    }

    /// Waits until the state machine requests a close or the connection fails.
    pub(super) async fn close_requested(&self) {
        while !self.closing.get() && self.failed.borrow().is_none() {
            self.changed.notified().await;
        }
    }

    /// Writes as much of the connection's queued output to the socket as possible without blocking. Wakes the
    /// connection's background task to send any remainder.
    pub(super) fn flush_now(&self, files: &impl Files) {
        match self.flush(files) {
            Ok(Flushed::All) => {}
            Ok(_) => self.changed.notify_one(),
            Err(error) => self.fail(error.to_string()),
        }
    }

    /// Whether the output queue has drained after being congested. Returns `true` only once per period of congestion,
    /// because it clears the congestion flag.
    pub(super) fn take_congestion_cleared(&self) -> bool {
        !self.has_output() && self.congested.replace(false)
    }

    /// Writes as much queued output to the socket as possible without blocking. The result says whether the queue is
    /// now empty, or why writing stopped.
    ///
    /// Fails on a socket error, or if a file that is being sent has been truncated or cannot be read.
    pub(super) fn flush(&self, files: &impl Files) -> io::Result<Flushed> {
        let Some(stream) = self.stream.get() else { return Ok(Flushed::Later) };
        let mut queue = self.queue.borrow_mut();
        let mut tls = self.tls.get().map(|tls| tls.borrow_mut());
        queue.check_lent(files)?;

        let mut written = 0;
        loop {
            if self.link.get().cut_out && (!queue.is_empty() || tls.as_ref().is_some_and(|tls| tls.has_output())) {
                return Ok(Flushed::Cut);
            }
            if let Some(tls) = &mut tls
                && !tls.send(stream)?
            {
                return Ok(Flushed::Later);
            }
            if written > WRITE_TURN && !queue.is_empty() {
                return Ok(Flushed::Later);
            }
            let result = match queue.front() {
                Front::Empty => return Ok(Flushed::All),
                Front::NotBefore(at) => return Ok(Flushed::Until(at)),
                Front::Cold(slice) => return Ok(Flushed::Cold(slice)),
                Front::Writable => queue.write(files, stream, tls.as_deref_mut().map(Box::as_mut)),
            };
            match result {
                Ok(n) => {
                    self.last_active.set(Instant::now());
                    written += n;
                }
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Ok(Flushed::Later),
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
    }
}
