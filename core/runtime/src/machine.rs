//! The I/O interface: the only types that cross between the state machines and the outside world.
//!
//! A state machine never reads a clock, socket, file or random source directly. The driver (native or simulated) passes
//! it the time, frames and a [`Disk`], and executes the outputs in the [`Outbox`] in order, without interpreting them.
//! `(config, seed, disk image, [(Now, Input)])` therefore determines every output, and a recording replays anywhere.

use bytes::Bytes;
use lab_common::id::{ConnId, Endpoint, EventId, NodeId, Token};
pub use lab_common::{
    id::Listener,
    time::{Now, Time},
};
use lab_protocol::release::Release;
pub use lab_storage::disk::Part;
use lab_storage::disk::{Disk, DiskError, FileSlice, SyncTarget};
use serde::{Deserialize, Serialize};

use crate::{
    command::Command,
    job::{Job, JobResult},
    remote::{RemoteRequest, RemoteResult},
    trace::EventKind,
};

/// An event that the I/O driver delivers to a node's state machine. Inputs own their data, so a recorded list of them
/// can replay the node's run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Input {
    /// The time returned by `Machine::deadline` has been reached. A wake-up that arrives early has no effect.
    Wake,
    /// A connection was established. For an inbound connection, `listener` is the kind of listener that accepted it.
    /// For an outbound one, requested with [`Output::Open`], it is `None`.
    Opened { conn: ConnId, listener: Option<Listener>, peer: String, principal: String },
    /// One whole Kafka frame arrived, without its length prefix. In the simulator, `cause` is the trace event that sent
    /// it.
    Frame { conn: ConnId, bytes: Bytes, cause: Option<EventId> },
    /// The connection's send buffer, which had filled up, has drained.
    Writable { conn: ConnId },
    /// The connection closed, or could not be opened. No more frames arrive on it.
    Closed { conn: ConnId },
    /// A disk sync requested with [`Output::Sync`] has finished. `token` is the ID that the request carried.
    Synced { token: Token, result: Result<(), DiskError> },
    /// The completion of an [`Output::Job`].
    JobDone { token: Token, result: JobResult },
    /// A request to shut down cleanly (SIGTERM). The state machine emits [`Output::Exit`] when it is done.
    Shutdown,
    /// A command from the user or a script. Only clients receive this input, never brokers or controllers.
    Command(Command),
    /// A node accepted a connection on the named `listener` (KIP-103). In contrast, `Opened` names no listener, so its
    /// connections are treated as arriving on a broker's `PLAINTEXT`, or on a controller's first listener.
    Accepted { conn: ConnId, listener: String, peer: String, principal: String },
    /// The completion of an [`Output::Remote`].
    RemoteDone { token: Token, result: RemoteResult },
    /// The completion of an [`Output::Load`], with a result for each slice.
    Loaded { token: Token, results: Vec<Result<(), DiskError>> },
}

/// An effect requested by a state machine. The driver executes outputs in order.
#[derive(Clone, Debug, PartialEq)]
pub enum Output {
    /// Start accepting connections. Until then, connection attempts are refused.
    Listen,
    /// Open a connection to `to`. `conn` is a new id from [`Outbox::new_conn`]. The driver responds with
    /// `Input::Opened`, or with `Input::Closed` on failure.
    Open {
        conn: ConnId,
        to: Endpoint,
    },
    Close {
        conn: ConnId,
    },
    /// Send one frame: the driver writes the length prefix and then `parts` in order. `cause` is the trace event that
    /// led to sending it.
    Send {
        conn: ConnId,
        parts: Vec<Part>,
        cause: Option<EventId>,
    },
    /// Stop reading from this connection until `Unmute`. As in Kafka, a server mutes a connection while one of its
    /// requests is in progress or delayed.
    Mute {
        conn: ConnId,
    },
    Unmute {
        conn: ConnId,
    },
    /// Flush `target` to disk (fsync). The driver responds with exactly one `Input::Synced` that carries the same
    /// `token`.
    Sync {
        token: Token,
        target: SyncTarget,
    },
    /// Run a long, pure computation in the background. The driver responds with exactly one `Input::JobDone` that
    /// carries the same `token`.
    Job {
        token: Token,
        job: Job,
    },
    /// Reports which node is at the other end of `conn`, as learned from its fetches or registration. The driver needs
    /// this to inject network faults between two nodes.
    Identified {
        conn: ConnId,
        peer: NodeId,
    },
    /// A clean shutdown is complete; the driver may end the process.
    Exit,
    /// An event for the trace, which records what the node did and why. If `note` is true, the event is a rare one that
    /// is also written to the node's text log.
    Trace {
        id: EventId,
        cause: Option<EventId>,
        note: bool,
        kind: Box<EventKind>,
    },
    /// The peer of `conn` has logged in with SASL. Until then, the driver limits the connection's frames to
    /// `sasl.server.max.receive.size`.
    Authenticated {
        conn: ConnId,
    },
    /// Perform an operation on the remote tier's object store. The driver responds with exactly one `Input::RemoteDone`
    /// that carries the same `token`, even if the store never responds.
    Remote {
        token: Token,
        request: RemoteRequest,
    },
    /// Read `slices` into the page cache, after [`Disk::read_cached`] has missed them. A slice may extend beyond its
    /// file. The driver responds with exactly one `Input::Loaded` that carries the same `token`.
    Load {
        token: Token,
        slices: Vec<FileSlice>,
    },
}

/// A node's logic, as a deterministic state machine that turns inputs into outputs. It must handle any input without
/// panicking: malformed bytes close the connection or produce an error code.
pub trait Machine {
    fn handle(&mut self, ctx: &mut Ctx<'_>, input: Input);

    /// The time at which to deliver [`Input::Wake`] if no other input arrives first. `None` if no timer is set.
    fn deadline(&self) -> Option<Time>;
}

/// The context passed to a state machine while it handles one input.
pub struct Ctx<'a> {
    pub now: Now,
    pub disk: &'a mut dyn Disk,
    pub out: &'a mut Outbox,
}

impl Ctx<'_> {
    /// The monotonic clock in milliseconds, which timers use.
    pub fn ms(&self) -> u64 {
        self.now.mono.as_ms()
    }
}

/// A node's id counters for events, connections and asynchronous operations, saved from its [`Outbox`]. Pass them to
/// `Outbox::resume` so that no id is reused.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Numbering {
    event: u64,
    conn: u64,
    token: u64,
}

/// The queue of a state machine's outputs. The driver owns one per state machine and reuses it between inputs.
#[derive(Clone, Debug)]
pub struct Outbox {
    outputs: Vec<Output>,
    tracing: bool,
    noting: bool,
    node: NodeId,
    next_event: u64,
    next_conn: u64,
    next_token: u64,
    cause: Option<EventId>,
    release: Release,
}

impl Outbox {
    /// Creates an empty output queue for a state machine on `node`. Trace events are queued only if `tracing` is set.
    ///
    /// Pass a `salt` of 0 for a broker and 1 for a controller, so that their event and connection ids differ when both
    /// run in one node.
    pub fn new(node: NodeId, salt: u8, tracing: bool) -> Self {
        let base = u64::from(salt) << 36;
        Self {
            outputs: Vec::new(),
            tracing,
            noting: false,
            node,
            next_event: base,
            next_conn: base,
            next_token: 0,
            cause: None,
            release: Release::LATEST,
        }
    }

    /// Creates an empty output queue for `node`, with tracing off. Its ids for events, connections and asynchronous
    /// operations continue from an earlier queue's counters.
    pub fn resume(node: NodeId, Numbering { event, conn, token }: Numbering) -> Self {
        Self { next_event: event, next_conn: conn, next_token: token, ..Self::new(node, 0, false) }
    }

    /// Makes the state machine behave as it did when Kafka Lab followed `release`, to replay a recording.
    #[must_use]
    pub fn with_release(self, release: Release) -> Self {
        Self { release, ..self }
    }

    /// Returns the release of Kafka as which the state machine must behave.
    pub fn release(&self) -> Release {
        self.release
    }

    pub fn numbering(&self) -> Numbering {
        Numbering { event: self.next_event, conn: self.next_conn, token: self.next_token }
    }

    /// Sets the trace event that caused the next input. Every event and frame that results from that input is linked to
    /// `cause`. The driver calls this before each input.
    pub fn begin(&mut self, cause: Option<EventId>) {
        self.cause = cause;
    }

    pub fn push(&mut self, output: Output) {
        self.outputs.push(output);
    }

    /// Returns the state machine's queued outputs, such as frames to send, that the I/O driver has not taken yet.
    pub fn written(&self) -> &[Output] {
        &self.outputs
    }

    /// Removes and returns the outputs, in order.
    pub fn drain(&mut self) -> std::vec::Drain<'_, Output> {
        self.outputs.drain(..)
    }

    pub fn is_empty(&self) -> bool {
        self.outputs.is_empty()
    }

    /// Returns a new id for an outbound connection. Its top bit is set, so it cannot collide with the ids that the
    /// driver allocates for inbound connections.
    pub fn new_conn(&mut self) -> ConnId {
        self.next_conn += 1;
        ConnId(ConnId::OUTBOUND | self.next_conn)
    }

    pub fn new_token(&mut self) -> Token {
        self.next_token += 1;
        Token(self.next_token)
    }

    /// Queues an `Output::Open` that asks the driver to connect to the address `to`, and returns the new connection's
    /// id.
    pub fn open(&mut self, to: Endpoint) -> ConnId {
        let conn = self.new_conn();
        self.push(Output::Open { conn, to });
        conn
    }

    pub fn send(&mut self, conn: ConnId, parts: Vec<Part>) {
        let cause = self.cause;
        self.push(Output::Send { conn, parts, cause });
    }

    pub fn sync(&mut self, target: SyncTarget) -> Token {
        let token = self.new_token();
        self.push(Output::Sync { token, target });
        token
    }

    pub fn job(&mut self, job: Job) -> Token {
        let token = self.new_token();
        self.push(Output::Job { token, job });
        token
    }

    pub fn remote(&mut self, request: RemoteRequest) -> Token {
        let token = self.new_token();
        self.push(Output::Remote { token, request });
        token
    }

    /// Records a trace event and returns its id. `kind` builds the event, and is called only if tracing is on.
    ///
    /// The event's cause is the previous event. For the first event of an input, it is that input's cause.
    pub fn trace(&mut self, kind: impl FnOnce() -> EventKind) -> EventId {
        let cause = self.cause;
        self.trace_because(cause, kind)
    }

    /// Records a trace event with an explicit cause, such as one saved when a timer was set or a request was delayed.
    pub fn trace_because(&mut self, cause: Option<EventId>, kind: impl FnOnce() -> EventKind) -> EventId {
        self.record(cause, false, kind)
    }

    /// Records a trace event that does not become the cause of the next event or frame.
    pub fn trace_aside(&mut self, cause: Option<EventId>, kind: impl FnOnce() -> EventKind) {
        let current = self.cause;
        self.record(cause, false, kind);
        self.cause = current;
    }

    /// Records a rare event that belongs in the node's log even with tracing off, such as an election, a recovery or a
    /// disk error.
    pub fn note(&mut self, kind: impl FnOnce() -> EventKind) -> EventId {
        self.record(self.cause, true, kind)
    }

    pub fn note_because(&mut self, cause: Option<EventId>, kind: impl FnOnce() -> EventKind) -> EventId {
        self.record(cause, true, kind)
    }

    fn record(&mut self, cause: Option<EventId>, note: bool, kind: impl FnOnce() -> EventKind) -> EventId {
        self.next_event += 1;
        let id = EventId::new(self.node, self.next_event);
        if self.tracing || (note && self.noting) {
            self.outputs.push(Output::Trace { id, cause, note, kind: Box::new(kind()) });
        }
        self.cause = Some(id);
        id
    }

    /// Returns the trace event that will be recorded as the cause of the next event or frame.
    pub fn cause(&self) -> Option<EventId> {
        self.cause
    }

    /// Sets the trace event that is recorded as the cause of the next event or frame. Use it when resuming work that an
    /// earlier event started.
    pub fn because(&mut self, cause: Option<EventId>) {
        self.cause = cause;
    }

    pub fn set_tracing(&mut self, tracing: bool) {
        self.tracing = tracing;
    }

    /// Sets whether `note` still records rare events, such as elections and disk errors, while tracing is off.
    pub fn set_noting(&mut self, noting: bool) {
        self.noting = noting;
    }
}
