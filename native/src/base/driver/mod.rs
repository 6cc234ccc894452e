//! Runs one [`Machine`] on one thread, providing its sockets, disk, timer and blocking jobs. The driver knows nothing
//! of Kafka's protocol except the 4-byte length prefix of each frame.
//!
//! All state lives on one thread and is shared by reference counting. A task that receives a frame calls the state
//! machine directly ([`Driver::step`]), and the outputs are performed before the call returns. An immediate response
//! therefore needs no task switch or queue. No borrow is held across an await.

mod conn;
mod files;
mod frame;
mod links;
mod peers;
mod queue;
mod reads;
mod remote;
mod socket;
#[cfg(test)]
mod tests;
pub(crate) mod throttle;
mod timers;
mod tls;
mod workers;

use std::{
    cell::{Cell, RefCell},
    collections::HashMap,
    rc::Rc,
    sync::Arc,
    time::Duration,
};

use bytes::Bytes;
use lab_common::id::{ConnId, EventId, NodeId, Token};
use lab_runtime::{
    job::{Job, JobResult},
    machine::{Ctx, Input, Listener, Machine, Now, Numbering, Outbox, Output, Part, Time},
    trace::{Event, EventKind},
};
use lab_storage::disk::{DiskError, DiskResult};
use tokio::{net::TcpSocket, sync::Notify, task::JoinSet};
use tracing::{error, info};

use crate::base::{clock::Clock, remote::RemoteStore, tls::Connector};
use conn::Conn;
pub(crate) use files::Files;
pub(crate) use files::NoFiles;
pub(crate) use links::{LinkFault, LinkTable, Links};
use peers::Peers;
pub(crate) use socket::Acceptor;
pub(crate) use socket::take;

/// The maximum number of trace events that the driver buffers until they are collected. Further events are dropped, and
/// the web page shows that events were lost.
const TRACED_MAX: usize = 10_000;
/// The maximum number of connections that the kernel queues on a listening socket before they are accepted.
const BACKLOG: u32 = 1024;
/// The time after which a connection is closed if its peer reads none of the pending output. The idle timeout applies
/// instead if it is shorter.
const STALLED: Duration = Duration::from_secs(120);

/// The size and time limits that apply to the TCP connections of one state machine.
#[derive(Clone, Debug)]
pub(crate) struct Limits {
    /// The maximum size of a received frame (`socket.request.max.bytes`).
    pub frame_max: usize,
    /// The time after which an idle connection is closed (`connections.max.idle.ms`).
    pub idle: Duration,
    /// How long a peer may go without reading before the driver closes its connection. Defaults to [`STALLED`]; tests
    /// shorten it.
    pub stalled: Duration,
}

impl Default for Limits {
    fn default() -> Self {
        Self { frame_max: 100 << 20, idle: Duration::from_secs(600), stalled: STALLED }
    }
}

/// Totals of one state machine's I/O since it started: frames, bytes, accepted connections, disk syncs and background
/// jobs. `connections` is the number currently open.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Counters {
    pub frames_in: u64,
    pub bytes_in: u64,
    pub frames_out: u64,
    pub bytes_out: u64,
    pub connections: u64,
    pub accepted: u64,
    pub syncs: u64,
    pub jobs: u64,
}

impl Counters {
    /// Returns the field-by-field sum of `self` and `other`. Used to total the I/O of a broker and a controller that
    /// run in one process.
    #[must_use]
    pub(crate) fn plus(self, other: Self) -> Self {
        Self {
            frames_in: self.frames_in + other.frames_in,
            bytes_in: self.bytes_in + other.bytes_in,
            frames_out: self.frames_out + other.frames_out,
            bytes_out: self.bytes_out + other.bytes_out,
            connections: self.connections + other.connections,
            accepted: self.accepted + other.accepted,
            syncs: self.syncs + other.syncs,
            jobs: self.jobs + other.jobs,
        }
    }
}

/// A trace event that the state machine emitted, with the time of the input that caused it.
pub(crate) struct Traced {
    pub id: EventId,
    pub at: Time,
    pub cause: Option<EventId>,
    /// Whether the event also belongs in the node's log. This is set for rare events, such as an election, a recovery
    /// or a disk error.
    pub note: bool,
    pub kind: EventKind,
}

/// A Kafka request or response that was sent or received, as passed to the callback that observes network traffic
/// (`Tap`).
pub(crate) struct TappedFrame<'a> {
    pub conn: ConnId,
    /// The ID of the node at the other end of the frame's connection, or `None` if it is unknown.
    pub peer: Option<NodeId>,
    /// The network address of the other end of the frame's connection.
    pub remote: &'a str,
    /// Whether the state machine sent the frame, as opposed to receiving it.
    pub sent: bool,
    pub at: Time,
    pub len: usize,
    /// The first in-memory buffer of the frame, without the length prefix. A sent frame may continue in further buffers
    /// or file ranges.
    pub head: &'a [u8],
    /// A function that returns the first `n` bytes of the frame, or the whole frame if it is shorter. It may read
    /// files, so request only as many bytes as will be shown.
    pub bytes: &'a dyn Fn(usize) -> Bytes,
}

/// A callback that observes network traffic: while installed, it is called for every frame that is sent or received.
pub(crate) type Tap = Box<dyn FnMut(TappedFrame<'_>)>;

/// The function that executes a state machine's background jobs on a blocking thread. The driver does not inspect the
/// jobs.
pub(crate) type RunJob = fn(Job) -> JobResult;

/// Selects the TLS configuration for an outbound connection, or `None` for plaintext.
type ChooseTls<M> = Box<dyn Fn(&M, ConnId) -> Option<Connector>>;

/// Decides whether an outgoing frame may be sent. The error is the reason why not.
type Guard = Box<dyn Fn(&Bytes) -> Result<(), String>>;

struct State<M, D> {
    machine: M,
    disk: D,
    outbox: Outbox,
    conns: HashMap<ConnId, Rc<Conn>>,
    links: Links,
    peers: Peers,
    accepted: u64,
    /// The server sockets that are bound but not listening yet, each with the Kafka listener that it serves. They start
    /// listening when the state machine emits [`Output::Listen`].
    ports: Vec<(TcpSocket, Acceptor)>,
    listening: bool,
    choose_tls: ChooseTls<M>,
    /// Why TLS failed on an outbound connection, if retrying cannot help.
    tls_failure: Option<String>,
    guard: Option<Guard>,
    /// Why the guard rejected a frame. No frame is sent after that.
    rejection: Option<String>,
    /// The connections that have new output queued while the current input is being handled. They are flushed to their
    /// sockets once all of the state machine's outputs have been performed.
    dirty: Vec<Rc<Conn>>,
    traced: Vec<Traced>,
    tap: Option<Tap>,
    counters: Counters,
    last: Now,
}

struct Shared<M, D> {
    state: RefCell<State<M, D>>,
    clock: Clock,
    limits: Limits,
    run_job: RefCell<Arc<dyn Fn(Job) -> JobResult + Send + Sync>>,
    pools: workers::Pools,
    remote: RefCell<Option<Rc<RemoteStore>>>,
    me: NodeId,
    timer: Notify,
    /// The time at which the timer task will next wake the state machine, or `None` if no wake-up is scheduled.
    armed: Cell<Option<Time>>,
    exited: Cell<bool>,
    exit: Notify,
    panicked: Cell<bool>,
    /// Signalled when the state machine emits a trace event, to wake the task that collects those events.
    traced: Notify,
    /// Signalled each time the state machine has handled an input, to wake a caller of `wait_for_activity`.
    stirred: Notify,
    /// The tokio tasks that this driver has spawned, such as its timer and connection tasks. They are aborted when the
    /// driver is killed.
    tasks: RefCell<JoinSet<()>>,
}

/// Runs the state machine `M` with real sockets, timers and the disk `D`. A clone is another handle to the same driver.
pub(crate) struct Driver<M, D>(Rc<Shared<M, D>>);

impl<M, D> Clone for Driver<M, D> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<M: Machine + 'static, D: Files + 'static> Driver<M, D> {
    /// Creates the state machine for node `me` by calling `start`, performs its initial outputs, and returns its
    /// driver. Must be called inside a tokio `LocalSet`.
    pub(crate) fn start<E>(
        me: NodeId,
        mut disk: D,
        mut outbox: Outbox,
        clock: Clock,
        limits: Limits,
        run_job: RunJob,
        start: impl FnOnce(&mut Ctx<'_>) -> Result<M, E>,
    ) -> Result<Self, E> {
        let now = clock.now();
        let machine = start(&mut Ctx { now, disk: &mut disk, out: &mut outbox })?;
        let driver = Self(Rc::new(Shared {
            state: RefCell::new(State {
                machine,
                disk,
                outbox,
                conns: HashMap::new(),
                links: Links::default(),
                peers: Peers::new(),
                accepted: 0,
                ports: Vec::new(),
                listening: false,
                choose_tls: Box::new(|_, _| None),
                tls_failure: None,
                guard: None,
                rejection: None,
                dirty: Vec::new(),
                traced: Vec::new(),
                tap: None,
                counters: Counters::default(),
                last: now,
            }),
            clock,
            limits,
            run_job: RefCell::new(Arc::new(run_job)),
            pools: workers::Pools::new(),
            remote: RefCell::default(),
            me,
            timer: Notify::new(),
            armed: Cell::new(None),
            exited: Cell::new(false),
            exit: Notify::new(),
            panicked: Cell::new(false),
            traced: Notify::new(),
            stirred: Notify::new(),
            tasks: RefCell::default(),
        }));
        driver.spawn(driver.clone().run_timer());
        driver.spawn(driver.clone().sweep());
        driver.perform(&mut driver.0.state.borrow_mut(), now);
        Ok(driver)
    }

    /// Registers `port`, a bound socket, as a server socket. The driver starts accepting connections on it when the
    /// state machine asks to listen.
    pub(crate) fn serve(&self, port: TcpSocket, acceptor: Acceptor) {
        let mut state = self.0.state.borrow_mut();
        state.ports.push((port, acceptor));
        state.peers.logging = true;
        if state.listening {
            self.listen(&mut state);
        }
    }

    /// Sets how outbound connections are encrypted. Call it before the first await after `start`, when no connection
    /// has been opened yet.
    pub(crate) fn set_tls(&self, choose: impl Fn(&M, ConnId) -> Option<Connector> + 'static) {
        self.0.state.borrow_mut().choose_tls = Box::new(choose);
    }

    /// Passes each outgoing frame to `guard` first. Like [`Self::set_tls`], call it before the first await.
    pub(crate) fn set_guard(&self, guard: impl Fn(&Bytes) -> Result<(), String> + 'static) {
        self.0.state.borrow_mut().guard = Some(Box::new(guard));
    }

    /// Returns the reason why the guard rejected a frame, which a client must treat as fatal.
    pub(crate) fn rejection(&self) -> Option<String> {
        self.0.state.borrow().rejection.clone()
    }

    /// Replaces the function that runs background jobs.
    pub(crate) fn set_job_runner(&self, run: impl Fn(Job) -> JobResult + Send + Sync + 'static) {
        self.0.run_job.replace(Arc::new(run));
    }

    /// Returns the TLS failure that a client should treat as fatal, like Java's `SslAuthenticationException`.
    pub(crate) fn tls_failure(&self) -> Option<String> {
        self.0.state.borrow().tls_failure.clone()
    }

    fn listen(&self, state: &mut State<M, D>) {
        state.listening = true;
        let is_broker = state.ports.iter().any(|(_, acceptor)| acceptor.kind == Listener::Broker);
        for (port, kind) in state.ports.drain(..) {
            match port.listen(BACKLOG) {
                Ok(listener) => {
                    let is_controller = kind.kind == Listener::Controller;
                    if let (false, Ok(address)) = (is_controller, listener.local_addr()) {
                        info!("the broker accepts connections at {address}");
                    }
                    self.spawn(self.clone().accept(listener, kind));
                }
                // Another process took the port after it was bound. Two sockets can bind the same port while neither is
                // listening.
                Err(error) => {
                    error!("cannot listen: {error}");
                    self.exit();
                }
            }
        }
        // Testcontainers' modules wait for one of these two phrases of Apache Kafka's log.
        if is_broker && !self.has_exited() {
            info!("Transitioning from RECOVERY to RUNNING. Kafka Server started");
        }
    }

    fn exit(&self) {
        self.0.exited.set(true);
        self.0.exit.notify_waiters();
        self.0.exit.notify_one();
    }

    /// Passes one input to the state machine and performs the resulting outputs, such as sends and disk syncs. Must not
    /// be called while another input is being handled.
    pub(crate) fn step(&self, input: Input) {
        let mut state = self.0.state.borrow_mut();
        let mut now = self.0.clock.now();
        now.mono = now.mono.max(state.last.mono);
        state.last = now;
        // When a whole cluster stops, peers disappear in any order.
        state.peers.logging &= !matches!(input, Input::Shutdown);
        let State { machine, disk, outbox, tap, conns, .. } = &mut *state;
        if let (Some(tap), Input::Frame { conn, bytes, .. }) = (tap, &input)
            && let Some(conn) = conns.get(conn)
        {
            let first = |most: usize| bytes.slice(..bytes.len().min(most));
            tap(conn.passing(false, now.mono, bytes.len(), bytes, &first));
        }
        outbox.begin(None);
        let bug = OnPanic(&self.0.exit, &self.0.panicked);
        machine.handle(&mut Ctx { now, disk, out: outbox }, input);
        self.perform(&mut state, now);
        std::mem::forget(bug);
        self.0.stirred.notify_one();
    }

    /// Spawns a task that is aborted when the driver is killed.
    fn spawn(&self, task: impl Future<Output = ()> + 'static) {
        let mut tasks = self.0.tasks.borrow_mut();
        // Reap finished tasks.
        while tasks.try_join_next().is_some() {}
        tasks.spawn_local(task);
    }

    /// Stops the driver immediately, as SIGKILL would: its sockets are closed, and its state machine gets no further
    /// input.
    pub(crate) fn kill(&self) {
        self.0.tasks.borrow_mut().abort_all();
        self.0.state.borrow_mut().conns.clear();
    }

    /// Returns the counters from which the state machine assigns IDs to events, connections and asynchronous
    /// operations. After a restart, continue from these counters so that no ID is reused.
    pub(crate) fn numbering(&self) -> Numbering {
        self.0.state.borrow().outbox.numbering()
    }

    /// Calls the `read` closure with the state machine, its disk and the current time, and returns the closure's
    /// result.
    pub(crate) fn read<R>(&self, read: impl FnOnce(&M, &D, Now) -> R) -> R {
        let state = self.0.state.borrow();
        read(&state.machine, &state.disk, self.0.clock.now())
    }

    /// Calls `change` with mutable access to the state machine and returns its result. Any outputs that it causes, such
    /// as sends, are performed before this returns. Use it to call the state machine's methods directly, for example to
    /// send or poll records.
    pub(crate) fn with<R>(&self, change: impl FnOnce(&mut M, &mut Ctx<'_>) -> R) -> R {
        let mut state = self.0.state.borrow_mut();
        let now = self.0.clock.now();
        let State { machine, disk, outbox, .. } = &mut *state;
        outbox.begin(None);
        let result = change(machine, &mut Ctx { now, disk, out: outbox });
        self.perform(&mut state, now);
        result
    }

    /// Enables or disables tracing. Disabling it saves the cost of building events that are never read.
    pub(crate) fn set_tracing(&self, on: bool) {
        self.0.state.borrow_mut().outbox.set_tracing(on);
    }

    /// Installs a callback that observes every frame sent or received, or removes it if `tap` is `None`.
    pub(crate) fn set_tap(&self, tap: Option<Tap>) {
        self.0.state.borrow_mut().tap = tap;
    }

    /// Waits until the state machine has traced at least one event, then removes and returns all buffered events.
    pub(crate) async fn traced(&self) -> Vec<Traced> {
        loop {
            let events = std::mem::take(&mut self.0.state.borrow_mut().traced);
            if !events.is_empty() {
                return events;
            }
            self.0.traced.notified().await;
        }
    }

    /// Removes and returns the buffered trace events, each labelled with this node's ID. Does not wait.
    pub(crate) fn take_events(&self) -> Vec<Event> {
        let node = self.0.me;
        let traced = std::mem::take(&mut self.0.state.borrow_mut().traced).into_iter();
        traced.map(|t| Event { id: t.id, at: t.at, node, cause: t.cause, kind: t.kind }).collect()
    }

    /// Returns the address at which the state machine last connected to node `id`.
    pub(crate) fn address_of(&self, id: NodeId) -> Option<String> {
        self.0.state.borrow().peers.address(id)
    }

    pub(crate) fn counters(&self) -> Counters {
        let state = self.0.state.borrow();
        Counters { connections: state.conns.len() as u64, ..state.counters }
    }

    /// Replaces the injected network faults (cut or delayed links) with those in `table`, for current and future
    /// connections.
    pub(crate) fn set_links(&self, table: &LinkTable) {
        let mut state = self.0.state.borrow_mut();
        state.links = Links::new(self.0.me, table);
        self.0.remote.borrow().iter().for_each(|store| store.set_fault(table.remote_storage));
        for conn in state.conns.values() {
            conn.link.set(state.links.state(conn.peer.get()));
            conn.changed.notify_one();
        }
    }

    /// Waits until the state machine has handled an input since the previous call. The caller can then check for new
    /// results.
    pub(crate) async fn wait_for_activity(&self) {
        self.0.stirred.notified().await;
    }

    /// Waits until the state machine emits [`Output::Exit`].
    ///
    /// # Panics
    /// Panics if the state machine panicked, so that a bug in one task ends the whole driver.
    pub(crate) async fn exited(&self) {
        while !self.0.exited.get() {
            assert!(!self.0.panicked.get(), "the state machine panicked");
            self.0.exit.notified().await;
        }
    }

    /// Whether the state machine has exited.
    pub(crate) fn has_exited(&self) -> bool {
        self.0.exited.get()
    }

    fn sync(&self, token: Token, work: Box<dyn FnOnce() -> DiskResult<()> + Send>) {
        let driver = self.clone();
        self.spawn(async move {
            let worker = driver.0.pools.syncs.reserve().await;
            let result = worker.run(work).await.unwrap_or_else(|e| Err(DiskError::Broken(e.to_string())));
            driver.step(Input::Synced { token, result });
        });
    }

    fn work(&self, token: Token, job: Job) {
        let (driver, run) = (self.clone(), Arc::clone(&self.0.run_job.borrow()));
        self.spawn(async move {
            let worker = driver.0.pools.jobs.reserve().await;
            // A panic in a job is a bug in core, and ends the process like a panic in the state machine.
            let result = worker.run(move || run(job)).await.expect("a job must not panic");
            driver.step(Input::JobDone { token, result });
        });
    }

    /// Performs the state machine's outputs in order, then flushes each connection that got output.
    fn perform(&self, state: &mut State<M, D>, now: Now) {
        let State { outbox, conns, links, peers, disk, dirty, traced, tap, counters, guard, rejection, .. } =
            &mut *state;
        let mut listens = false;
        for output in outbox.drain() {
            match output {
                Output::Send { conn, parts, cause: _ } => {
                    let Some(conn) = conns.get(&conn).filter(|conn| !conn.closing.get()) else { continue };
                    let len = parts.iter().map(Part::len).sum();
                    if let (Some(guard), None) = (&guard, &rejection) {
                        *rejection = guard(&files::gather(disk, &parts, len)).err();
                    }
                    if rejection.is_some() {
                        continue;
                    }
                    if !conn.has_output() {
                        dirty.push(conn.clone());
                    }
                    if let (Some(tap), Some(Part::Bytes(head))) = (tap.as_mut(), parts.first()) {
                        tap(conn.passing(true, now.mono, len, head, &|most| files::gather(disk, &parts, most)));
                    }
                    counters.frames_out += 1;
                    counters.bytes_out += len as u64 + 4;
                    conn.push_frame(disk, len, parts);
                }
                Output::Mute { conn } => with(conns, conn, |conn| conn.muted.set(true)),
                Output::Unmute { conn } => with(conns, conn, |conn| {
                    conn.muted.set(false);
                    conn.changed.notify_one();
                }),
                Output::Open { conn: id, to } => {
                    let conn = Rc::new(Conn::new(id, false, to.to_string()));
                    conn.identify(links.peer_at(&to), links);
                    conns.insert(id, conn.clone());
                    self.spawn(self.clone().open(conn, to));
                }
                Output::Close { conn } => with(conns, conn, |conn| {
                    peers.abandoned(conn);
                    conn.closing.set(true);
                    conn.changed.notify_one();
                }),
                Output::Authenticated { conn } => with(conns, conn, |conn| conn.authenticated.set(true)),
                Output::Identified { conn, peer } => with(conns, conn, |conn| {
                    conn.identify(Some(peer), links);
                    peers.identified(conn);
                }),
                Output::Sync { token, target } => {
                    counters.syncs += 1;
                    self.sync(token, disk.durability(&target));
                }
                Output::Job { token, job } => {
                    counters.jobs += 1;
                    self.work(token, job);
                }
                Output::Trace { id, cause, note, kind } => {
                    if traced.len() < TRACED_MAX {
                        traced.push(Traced { id, at: now.mono, cause, note, kind: *kind });
                    }
                    self.0.traced.notify_one();
                }
                Output::Remote { token, request } => self.start_remote(token, request, disk),
                Output::Load { token, slices } => self.spawn(self.clone().load(token, slices)),
                Output::Listen => listens = true,
                Output::Exit => self.exit(),
            }
        }
        for conn in dirty.drain(..) {
            conn.flush_now(disk);
        }
        if listens {
            self.listen(state);
        }
        self.arm(state.machine.deadline());
    }
}

/// Looks up the connection with ID `conn` in `conns`, and calls `change` on it. Does nothing if the connection is
/// already closed.
fn with(conns: &HashMap<ConnId, Rc<Conn>>, conn: ConnId, change: impl FnOnce(&Conn)) {
    if let Some(conn) = conns.get(&conn) {
        change(conn);
    }
}

/// A drop guard that stops the driver if the state machine panics while handling an input. Without it, tokio would keep
/// running the driver's other tasks.
///
/// Dropping the guard always stops the driver, so pass it to `mem::forget` once the input has been handled normally.
struct OnPanic<'a>(&'a Notify, &'a Cell<bool>);

impl Drop for OnPanic<'_> {
    fn drop(&mut self) {
        self.1.set(true);
        self.0.notify_one();
    }
}
