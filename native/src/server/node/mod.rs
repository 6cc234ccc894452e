//! `kafka-lab node`: a process that is one broker, one controller, or both.

pub mod channel;
pub(crate) mod config;
pub(crate) mod embedded;
pub(crate) mod endpoint;
pub(crate) mod faults;
mod format;
pub(crate) mod health;
mod jobs;
mod journal;
mod listen;
mod lock;
mod log_dir;
mod machine;
pub(crate) mod metrics;
mod preflight;
mod quorum_check;
mod recorder;
mod redact;
mod requests;
mod security;
mod stored_metadata;
mod watch;

use std::{
    fs,
    path::{Path, PathBuf},
    process,
    time::Duration,
};

use lab_common::id::EventId;
use lab_runtime::machine::Listener;
use lab_server::{broker::Broker, controller::Controller};
use lab_sim::program::Program;
use tokio::{
    net::UnixStream,
    runtime::Builder,
    select,
    signal::unix::{SignalKind, signal},
    sync::{mpsc, oneshot},
    task::spawn_blocking,
    time::{Instant, sleep_until, timeout},
};
use tracing::{error, info, warn};

pub use self::config::read_config;
use self::{
    channel::{CapturedFrame, LineWriter, Lines, NodeMessage, Order, Report, RequestMetrics},
    machine::{Detail, MachineRequest, Plan, Running, Viewed},
    metrics::NodeMetrics,
};
pub(crate) use self::{
    format::{format_new_dirs, format_with, format_with_voters},
    listen::{Ports, check_ports},
    lock::DirLock,
    preflight::{meta_properties, quoted_path},
    quorum_check::{check_quorum, check_quorum_for},
    security::{check_recordable, check_tls, restrict_to_owner},
    stored_metadata::{StoredVoters, registration},
};
use crate::base::{
    clock::Clock,
    driver::Limits,
    failure::{Failure, Outcome, While},
    properties::ServerConfig,
    random::{random_u64, random_uuid},
};

/// The time limit for a broker's controlled shutdown, after which the broker stops anyway. It is short enough for the
/// whole node process to exit within 10 s.
const BROKER_STOP_TIMEOUT: Duration = Duration::from_millis(6000);
const CONTROLLER_STOP_TIMEOUT: Duration = Duration::from_millis(1500);
/// The interval at which a node sends status reports to its supervisor until the node is ready.
const REPORT_STARTING: Duration = Duration::from_millis(50);
const REPORT_WATCHED: Duration = Duration::from_millis(200);
/// The interval of a watched node grows by this for each replica, up to that of an idle one.
const REPORT_PER_REPLICA: Duration = Duration::from_micros(400);
const REPORT_IDLE: Duration = Duration::from_millis(2000);

/// The settings of a node's process that do not come from `server.properties`, such as its metrics port and whether it
/// records its inputs.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// Whether the node was started by a supervisor, the parent process that manages a local cluster. If so, the node's
    /// standard input is a socket to that process.
    pub supervised: bool,
    /// The reading of the host's monotonic clock, in microseconds, that counts as time zero. All nodes of a cluster
    /// share it, so that their times are comparable. With `None`, time zero is this node's start.
    pub origin_us: Option<u64>,
    /// The cluster ID that the node's data directory must have been formatted with. With `None`, the directory's own
    /// cluster ID is used.
    pub cluster_id: Option<String>,
    /// The file in which to record the node's inputs, for `kafka-lab replay`.
    pub record: Option<PathBuf>,
    /// The port for this node's `/metrics` and `/healthz`.
    pub metrics_port: Option<u16>,
    /// The host address on which the node serves `/metrics` and `/healthz`. The default is 127.0.0.1.
    pub metrics_host: Option<String>,
}

/// Runs a node until it is asked to stop. `config_file` is the path that `config` was read from, for use
/// in error messages.
pub(crate) fn run_configured(mut config: ServerConfig, config_file: &Path, options: &Options) -> Outcome {
    log_panics();
    if let Some(cluster_id) = &options.cluster_id {
        config.node.cluster_id.clone_from(cluster_id);
    }
    for warning in &config.warnings {
        warn!("{warning}");
    }
    if let Some(note) = config.tuning_note() {
        info!("{note}");
    }
    // A directory that fails the checks must stay unchanged, so create a missing lock file only after they pass.
    let lock = DirLock::take_existing(&config.data_dir)?;
    preflight::check(&config, config_file)?;
    let mut locks = vec![lock.map_or_else(|| DirLock::take(&config.data_dir), Ok)?];
    for dir in &config.all_dirs()[1..] {
        locks.extend(DirLock::take_unless_failed(dir)?);
    }
    let supervisor = if options.supervised { Some(supervisor_socket()?) } else { None };
    raise_file_limit();
    let runtime = Builder::new_current_thread().enable_all().build().doing(|| "cannot start an event loop".into())?;
    let result = runtime.block_on(async {
        let mut stop = StopSignals::new()?;
        select! {
            config = spawn_blocking(|| security::with_oauth(config)) => {
                run_async(config.expect("a panic ends the process")?, options, supervisor, &locks, stop).await
            }
            _ = stop.recv() => Ok(()),
        }
    });
    // Blocking work of the runtime must not keep a stopped node alive.
    runtime.shutdown_background();
    result
}

async fn run_async(
    mut config: ServerConfig,
    options: &Options,
    supervisor: Option<UnixStreamStd>,
    locks: &[DirLock],
    mut stop: StopSignals,
) -> Outcome {
    let clock = options.origin_us.map_or_else(Clock::start, Clock::with_origin);
    let (tell_events, mut events) = mpsc::channel(256);
    // Bind all ports before any state machine starts, so that a port conflict cannot leave a half-started node.
    let metrics = options.metrics_port.map(|port| -> Outcome<_> {
        Ok((endpoint::bind_metrics(options.metrics_host.as_deref(), port)?, endpoint::metrics_login(&config)?))
    });
    let (metrics, ports) = (metrics.transpose()?, Ports::reserve_as(&mut config, options.supervised)?);
    let mut machines = start(&config, ports, options, clock, &tell_events, locks, |broker| broker)?;
    for machine in &mut machines {
        let started = machine.started.take().expect("taken once").await;
        let started = started.map_err(|_| Failure::new(format!("the {} exited during startup", machine.name)))?;
        started.map_err(|error| Failure::new(format!("{}: {error}", config.data_dir.display())))?;
    }
    log_addresses(&config);

    let (mut orders, writer) = match supervisor {
        Some(stream) => {
            let stream = UnixStream::from_std(stream).doing(|| "cannot talk to the supervisor".into())?;
            let (orders, writer) = channel::split(stream);
            (Some(orders), Some(writer))
        }
        None => (None, None),
    };
    // Requests from the metrics server. This task holds a sender, so the channel never closes.
    let (ask_report, mut report_requests) = mpsc::channel::<oneshot::Sender<NodeMetrics>>(4);
    if let Some((sockets, login)) = metrics {
        info!("metrics of node {} are at http://{}/metrics", config.node.node_id, sockets.address);
        tokio::spawn(endpoint::serve_node(sockets, login, ask_report.clone()));
    }
    let mut node = Supervised::new(machines, writer);
    let mut disk_failure =
        std::pin::pin!(log_dir::failure(config.data_dir.clone(), options.supervised.then_some(config.node.node_id)));
    loop {
        select! {
            failure = &mut disk_failure => return Err(failure),
            why = stop.recv() => {
                info!("{why}: stopping");
                break;
            }
            order = next_order(&mut orders) => match order {
                Some(order) => node.handle_order(order).await,
                None => {
                    warn!("the supervisor is gone: stopping");
                    break;
                }
            },
            () = sleep_until(node.next_report), if node.writer.is_some() => node.report().await,
            Some(reply) = report_requests.recv() => {
                let report = report(&node.machines, Detail::Brief).await;
                let _ = reply.send(NodeMetrics::of_own_report(config.node.node_id, report));
            }
            Some(events) = events.recv() => node.send(&NodeMessage::Events { events }).await,
            name = ended(&mut node.machines) => {
                return Err(Failure::new(format!("the {name} exited unexpectedly")).next("See the log above for the cause."));
            }
        }
    }
    stop_all(&mut node.machines).await;
    info!("node {} has stopped", config.node.node_id);
    Ok(())
}

fn log_addresses(config: &ServerConfig) {
    let addresses: Vec<String> =
        config.broker_listeners.iter().chain(&config.controller_listeners).map(ToString::to_string).collect();
    info!("node {} is up, its addresses are {}", config.node.node_id, addresses.join(" and "));
}

/// A node's running broker and controller, with its connection to the supervisor and its reporting schedule. The
/// supervisor is the parent process that manages the cluster.
struct Supervised {
    machines: Vec<Running>,
    /// The channel for sending messages to the supervisor. `None` if the node has no supervisor, or after a write to it
    /// has failed or timed out.
    writer: Option<LineWriter>,
    next_report: Instant,
    /// Whether a browser has the cluster's page open. If so, the node reports more often and in full detail.
    watched: bool,
    /// Whether the next report must list partitions, replicas and consumer groups, because the supervisor has requested
    /// them.
    is_requested: bool,
    ready: bool,
    began: Instant,
}

impl Supervised {
    fn new(machines: Vec<Running>, writer: Option<LineWriter>) -> Self {
        let now = Instant::now();
        Self { machines, writer, next_report: now, watched: false, is_requested: false, ready: false, began: now }
    }

    async fn handle_order(&mut self, order: Order) {
        match order {
            Order::Report => (self.is_requested, self.next_report) = (true, Instant::now()),
            Order::Frame { frame } => {
                let kept = kept_frame(&self.machines, frame).await;
                self.send(&NodeMessage::Frame { frame, kept }).await;
            }
            Order::Links { table } => {
                self.machines.iter().for_each(|machine| drop(machine.asks.send(MachineRequest::Links(table.clone()))));
            }
            Order::Faults { faults } => {
                let broker = self.machines.iter().find(|machine| machine.name == "broker");
                broker.inspect(|broker| drop(broker.asks.send(MachineRequest::Faults(faults))));
            }
            Order::Watch { on } => {
                self.watched = on;
                self.next_report = Instant::now();
                self.machines.iter().for_each(|machine| drop(machine.asks.send(MachineRequest::Tracing(on))));
            }
        }
    }

    async fn report(&mut self) {
        // Full reports must not pile up behind a supervisor that is still reading the last one.
        let detail = if self.watched && self.writer.as_ref().is_some_and(|line| line.backlog() == 0) {
            Detail::Full
        } else if std::mem::take(&mut self.is_requested) {
            Detail::Brief
        } else {
            Detail::Bare
        };
        let report = report(&self.machines, detail).await;
        self.ready = self.ready || is_ready(&report) || self.began.elapsed() > Duration::from_secs(60);
        let replicas = report.broker.as_ref().map_or(0, |broker| broker.replicas.len() as u32);
        let pause = match (self.ready, self.watched) {
            (false, _) => REPORT_STARTING,
            (true, true) => (REPORT_PER_REPLICA * replicas).clamp(REPORT_WATCHED, REPORT_IDLE),
            (true, false) => REPORT_IDLE,
        };
        self.next_report = Instant::now() + pause;
        self.send(&NodeMessage::Report(Box::new(report))).await;
    }

    async fn send(&mut self, news: &NodeMessage) {
        /// The unsent bytes at which a node gives up on a hung supervisor.
        const MAX_BACKLOG: usize = 256 << 20;
        let Some(line) = &mut self.writer else { return };
        // A slow supervisor must not stall its nodes. A dead one is detected when its order stream ends.
        let patience = Duration::from_millis(if line.backlog() == 0 { 1000 } else { 1 });
        if timeout(patience, line.send(news)).await.is_ok_and(|sent| sent.is_err()) || line.backlog() > MAX_BACKLOG {
            self.writer = None;
        }
    }
}

type UnixStreamStd = std::os::unix::net::UnixStream;

/// Starts the node's broker, its controller or both, each on its own thread, and returns their handles. They listen on
/// `ports` and send their trace events to `events`.
///
/// With `--record`, this first reads every file in the data directory, including the lock file. Closing that file
/// releases the process's POSIX lock on it, so `locks` are acquired again before the threads start.
fn start(
    config: &ServerConfig,
    ports: Ports,
    options: &Options,
    clock: Clock,
    events: &mpsc::Sender<Vec<lab_runtime::trace::Event>>,
    locks: &[DirLock],
    adapt_broker: fn(Broker) -> Broker,
) -> Outcome<Vec<Running>> {
    let mut node = config.node.clone();
    node.incarnation_id = random_uuid();
    node.seed = random_u64();
    security::prepare(config, options, &mut node)?;
    // Use the cluster ID that the directory was formatted with, unless one is configured.
    if let Some(meta) = meta_properties(&config.data_dir)
        && node.cluster_id.is_empty()
    {
        node.cluster_id = meta.cluster_id;
    }
    let mut controller_node = node.clone();
    if let Some(endpoint) = &config.controller_endpoint {
        controller_node.advertised = endpoint.clone();
    }
    let combined = config.broker && config.controller;
    let plan = |program: Program, salt: u8, ports| -> Outcome<Plan> {
        let kind = if salt == Broker::SALT { Listener::Broker } else { Listener::Controller };
        let tls = security::load_tls(config, kind)?;
        let disk = format::open_disk(config)?;
        let record = options.record.as_ref().map(|path| {
            // A combined node writes one recording per state machine.
            let mut path = path.clone().into_os_string();
            path.push(if combined && salt == Controller::SALT { "-controller" } else { "" });
            recorder::begin(path.as_ref(), program.clone(), salt, &disk)
        });
        Ok(Plan {
            name: program.name(),
            id: node.node_id,
            disk,
            clock,
            limits: limits(config),
            ports: listen::acceptors(config, kind, ports, &tls),
            tls,
            recorder: record.transpose()?,
            remote: security::open_remote_store(config, kind)?,
            incarnation: u64::from(process::id()),
            events: events.clone(),
        })
    };
    let controller_program = || Program::Controller(Box::new(controller_node.clone()));
    let controller_plan = config.controller.then(|| plan(controller_program(), Controller::SALT, ports.controller));
    let broker_program = || Program::Broker(Box::new(node.clone()));
    let broker_plan = config.broker.then(|| plan(broker_program(), Broker::SALT, ports.broker));
    let (controller_plan, broker_plan) = (controller_plan.transpose()?, broker_plan.transpose()?);
    // Starting a recording reads every file, and closing the lock file releases its POSIX lock. Take the lock again.
    locks.iter().try_for_each(DirLock::renew)?;
    let mut machines = Vec::new();
    // The broker comes first so that it stops first, while there is still a quorum to hand over to.
    if let Some(plan) = broker_plan {
        machines.push(machine::spawn(plan, move |ctx| Broker::start(node, ctx).map(adapt_broker)));
    }
    if let Some(plan) = controller_plan {
        machines.push(machine::spawn(plan, move |ctx| Controller::start(controller_node, ctx)));
    }
    Ok(machines)
}

fn limits(config: &ServerConfig) -> Limits {
    Limits {
        frame_max: config.node.socket_request_max_bytes as usize,
        idle: Duration::from_millis(config.node.connections_max_idle_ms),
        ..Limits::default()
    }
}

/// Returns the bytes of a request or response that was captured for display on the web page. The parameter `frame` is
/// the ID of the event that reported it. Returns `None` if neither the node's broker nor its controller still has the
/// bytes.
async fn kept_frame(machines: &[Running], frame: EventId) -> Option<CapturedFrame> {
    for machine in machines {
        let (reply, response) = oneshot::channel();
        if machine.asks.send(MachineRequest::Frame(frame, reply)).is_ok()
            && let Ok(Some(kept)) = response.await
        {
            return Some(kept);
        }
    }
    None
}

/// Returns the node's status report, which combines the reports of its broker and controller. `detail` selects whether
/// partitions, records and clients are included.
async fn report(machines: &[Running], detail: Detail) -> Report {
    let mut whole =
        Report { whole: detail != Detail::Bare, rss_bytes: resident_bytes(), cpu_ms: cpu_ms(), ..Report::default() };
    whole.disk_bytes = disk_bytes();
    for machine in machines {
        let (reply, response) = oneshot::channel();
        if machine.asks.send(MachineRequest::Report(reply, detail)).is_err() {
            continue;
        }
        if let Ok(part) = response.await {
            whole.controller = part.controller.or(whole.controller);
            whole.broker = part.broker.or(whole.broker);
            whole.has_lost_controller |= part.has_lost_controller;
            whole.counters = whole.counters.plus(part.counters);
            RequestMetrics::merge(&mut whole.requests, part.requests);
            whole.isr_shrinks += part.isr_shrinks;
            whole.isr_expands += part.isr_expands;
            whole.elections += part.elections;
        }
    }
    whole
}

/// Whether the node is ready: its broker is unfenced and has metadata, and its controller knows the quorum leader.
pub(crate) fn is_ready(report: &Report) -> bool {
    report.broker.as_ref().is_none_or(|broker| !broker.fenced && broker.metadata_offset > 0)
        && report.controller.as_ref().is_none_or(|controller| controller.leader.is_some())
}

async fn next_order(orders: &mut Option<Lines>) -> Option<Order> {
    match orders {
        None => std::future::pending().await,
        Some(lines) => loop {
            match lines.next().await? {
                Ok(order) => return Some(order),
                Err(error) => warn!("cannot parse a message from the supervisor: {error}"),
            }
        },
    }
}

/// Waits until the node's broker or controller has exited, and returns which one: `broker` or `controller`.
async fn ended(machines: &mut [Running]) -> &'static str {
    match machines {
        [one] => {
            let _ = (&mut one.done).await;
            one.name
        }
        [one, two] => select! {
            _ = &mut one.done => one.name,
            _ = &mut two.done => two.name,
        },
        _ => std::future::pending().await,
    }
}

/// Shuts down the node's broker and then its controller, waiting a limited time for each to finish.
async fn stop_all(machines: &mut [Running]) {
    for machine in machines {
        let _ = machine.asks.send(MachineRequest::Stop);
        let limit = if machine.name == "broker" { BROKER_STOP_TIMEOUT } else { CONTROLLER_STOP_TIMEOUT };
        if timeout(limit, &mut machine.done).await.is_err() {
            let line = format!(
                "the {} could not hand over leadership in {} ms and stops anyway",
                machine.name,
                limit.as_millis()
            );
            // The active controller finds no successor whenever the whole quorum stops.
            if machine.name == "broker" { warn!("{line}") } else { info!("{line}") }
        }
    }
}

/// Listens for SIGTERM and SIGINT.
struct StopSignals {
    term: tokio::signal::unix::Signal,
    int: tokio::signal::unix::Signal,
}

impl StopSignals {
    fn new() -> Outcome<Self> {
        let on = |kind| signal(kind).doing(|| "cannot listen for signals".into());
        Ok(Self { term: on(SignalKind::terminate())?, int: on(SignalKind::interrupt())? })
    }

    async fn recv(&mut self) -> &'static str {
        select! {
            _ = self.term.recv() => "SIGTERM",
            _ = self.int.recv() => "SIGINT",
        }
    }
}

/// Returns the socket that the supervisor passed as standard input.
fn supervisor_socket() -> Outcome<UnixStreamStd> {
    let socket = rustix::io::dup(rustix::stdio::stdin()).doing(|| "standard input is not a socket".into())?;
    // If the supervisor dies, a paused node must resume in order to notice.
    #[cfg(target_os = "linux")]
    let _ = rustix::process::set_parent_process_death_signal(Some(rustix::process::Signal::CONT));
    let stream = UnixStreamStd::from(socket);
    stream.set_nonblocking(true).doing(|| "standard input is not a socket".into())?;
    Ok(stream)
}

/// Raises this process's limit on open files as far as the system allows, because every connection and segment needs a
/// file descriptor.
pub(crate) fn raise_file_limit() {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
    let limit = getrlimit(Resource::Nofile);
    // macOS reports no maximum, and rejects more than `OPEN_MAX`.
    let current = limit.maximum.or(limit.current.map(|current| current.max(10_240)));
    let _ = setrlimit(Resource::Nofile, Rlimit { current, maximum: limit.maximum });
}

/// Installs a panic hook that logs the panic, so that it reaches node.log, and exits immediately instead of running
/// half broken.
fn log_panics() {
    std::panic::set_hook(Box::new(|panic| {
        error!("BUG: {panic}");
        process::exit(70);
    }));
}

#[cfg(not(target_os = "linux"))]
fn resident_bytes() -> u64 {
    memory_stats::memory_stats().map_or(0, |usage| usage.physical_mem as u64)
}

#[cfg(target_os = "linux")]
fn resident_bytes() -> u64 {
    let statm = fs::read_to_string("/proc/self/statm").unwrap_or_default();
    let pages = statm.split_whitespace().nth(1).and_then(|pages| pages.parse::<u64>().ok()).unwrap_or_default();
    pages * rustix::param::page_size() as u64
}

/// Returns the bytes read from and written to storage, on Linux (Kafka: `LinuxIoMetricsCollector`).
fn disk_bytes() -> Option<(u64, u64)> {
    let io = fs::read_to_string("/proc/self/io").ok()?;
    let field = |name: &str| io.lines().find_map(|line| line.strip_prefix(name)?.trim().parse().ok());
    field("read_bytes:").zip(field("write_bytes:"))
}

fn cpu_ms() -> u64 {
    let time = rustix::time::clock_gettime(rustix::time::ClockId::ProcessCPUTime);
    time.tv_sec as u64 * 1000 + time.tv_nsec as u64 / 1_000_000
}
