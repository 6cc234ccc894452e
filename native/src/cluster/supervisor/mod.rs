//! Supervises a cluster of node processes: starts and monitors them, applies users' actions, and shuts them down in
//! order.
//!
//! One task owns all state and processes [`Message`]s; all other code uses a [`Handle`]. The "paused" and "down" states
//! come from the supervisor, never from a node's last report.

mod actions;
pub(crate) mod brokers;
mod certificates;
mod configs;
mod confine;
pub(crate) mod control;
pub(crate) mod credentials;
pub(crate) mod disks;
pub(crate) mod faults;
mod files;
pub(crate) mod fresh;
mod handle;
pub mod layout;
pub(crate) mod leaders;
pub(crate) mod lesson_cluster;
pub(crate) mod practice;
pub(crate) mod prepare;
mod presets;
mod process;
mod replacement;
mod reports;
pub(crate) mod scratch;
pub(crate) mod set_aside;
mod shutdown;
mod socket_path;
pub(crate) mod status;
pub(crate) mod stopping;
pub(crate) mod temporary;
pub(crate) mod tiered;
pub(crate) mod voters;

use std::{sync::Arc, time::Duration};

use lab_common::{
    id::{EventId, NodeId},
    sorted::SortedMap,
};
use lab_runtime::{
    trace::{Event, EventKind},
    view::{ClientView, ClusterView, LinkView},
};
use tokio::{
    select,
    sync::{broadcast, mpsc, oneshot, watch},
    time::{Instant, MissedTickBehavior, interval},
};
use tracing::{info, warn};

pub use self::handle::{Handle, Watching};
pub(crate) use self::handle::{Message, SecuritySource};
use self::{
    layout::Layout,
    prepare::Missing,
    process::NodeProcess,
    reports::{PendingQuery, Reply},
};
use crate::{
    base::{
        clock::Clock,
        driver::LinkTable,
        failure::{Failure, Outcome},
    },
    client::workload::clients,
    server::node::{
        Ports,
        channel::{CapturedFrame, NodeMessage, Order},
        faults::CountedFault,
    },
};

/// The interval at which the cluster's state and new events are sent to connected browsers.
const PUBLISH: Duration = Duration::from_millis(150);
/// The time to wait for a node to send a requested frame.
const FRAME_TIMEOUT: Duration = Duration::from_millis(700);
/// The time that the supervisor waits for a node to exit or start after a user's request, before it reports a timeout
/// to that user.
const ACTION_TIMEOUT: Duration = Duration::from_secs(12);

/// Starts, monitors and stops the node processes of a local cluster, and applies users' actions to them. Other code
/// reaches it through a `Handle`.
pub(crate) struct Supervisor {
    layout: Layout,
    clock: Clock,
    nodes: SortedMap<NodeId, NodeProcess>,
    links: Vec<LinkView>,
    /// The injected fault of the object store, or `None` if the cluster has no tiered storage.
    remote_storage: Option<lab_runtime::view::RemoteStorageFault>,
    faults: Vec<CountedFault>,
    /// The ID of the newest request fault. The ID of a deleted one is not used again until all are cleared.
    last_fault_id: usize,
    messages: mpsc::UnboundedSender<Message>,
    inbox: mpsc::UnboundedReceiver<Message>,
    publish_view: watch::Sender<Arc<ClusterView>>,
    /// Announces the brokers' addresses whenever a broker is added or removed.
    bootstrap: watch::Sender<String>,
    events: broadcast::Sender<Arc<Vec<Event>>>,
    event_count: u64,
    /// The events that have not been sent to connected browsers yet. They are sent together once per `PUBLISH`
    /// interval.
    untold: Vec<Event>,
    watchers: i32,
    waiting: Vec<PendingAction>,
    queries: Vec<PendingQuery>,
    frames: Vec<PendingFrame>,
    /// The channel that announces when the cluster is ready, which means that every broker has been registered and
    /// unfenced.
    ready: watch::Sender<bool>,
    failed: Option<Failure>,
    /// The URL of the live page. It may hold the token, so it is not stored in `cluster.json`.
    page: Option<String>,
    recording: bool,
    metrics_port: Option<u16>,
    metrics_host: Option<String>,
    /// The channel for sending actions to the current lesson's producers and consumers, or `None` if no lesson is
    /// running.
    class: Option<mpsc::UnboundedSender<clients::Order>>,
    clients: Vec<ClientView>,
}

/// A user's request to kill, stop or start a node, kept until the node has exited or started. The field `for_end` is
/// true for a kill or stop, and false for a start. The field `until` is the time at which the request times out.
struct PendingAction {
    node: NodeId,
    for_end: bool,
    until: Instant,
    reply: oneshot::Sender<Result<(), String>>,
}

struct PendingFrame {
    frame: EventId,
    until: Instant,
    reply: oneshot::Sender<Option<CapturedFrame>>,
}

impl Supervisor {
    pub(crate) fn new(layout: Layout) -> (Self, Handle) {
        let remote_storage = tiered::is_enabled(&layout.file).then(Default::default);
        let (messages, inbox) = mpsc::unbounded_channel();
        let (publish_view, view) = watch::channel(Arc::default());
        let (events, _) = broadcast::channel(64);
        let (ready, reported_ready) = watch::channel(false);
        let (bootstrap, current_bootstrap) = watch::channel(layout.file.bootstrap.clone());
        let handle = Handle {
            current_bootstrap,
            messages: messages.clone(),
            view,
            events: events.clone(),
            cluster_id: layout.file.cluster_id.clone(),
            bootstrap: layout.file.bootstrap.clone(),
            cannot: handle::unsupported_features().into(),
            ready: reported_ready,
            security: SecuritySource::of(&layout),
            schema_registry: Arc::default(),
        };
        let nodes = layout.file.nodes.iter().map(|entry| (entry.id, NodeProcess::new(entry.clone()))).collect();
        let supervisor = Self {
            layout,
            clock: Clock::start(),
            nodes,
            links: Vec::new(),
            remote_storage,
            faults: Vec::new(),
            last_fault_id: 0,
            messages,
            inbox,
            publish_view,
            bootstrap,
            events,
            event_count: 0,
            untold: Vec::new(),
            watchers: 0,
            waiting: Vec::new(),
            queries: Vec::new(),
            frames: Vec::new(),
            ready,
            failed: None,
            page: None,
            recording: false,
            metrics_port: None,
            metrics_host: None,
            class: None,
            clients: Vec::new(),
        };
        (supervisor, handle)
    }

    /// Starts all nodes and supervises them until the future `stop` completes, then shuts them down. Calls `on_ready`
    /// once, when every broker is registered and unfenced. Fails if a node does not start.
    pub(crate) async fn run(mut self, stop: impl Future<Output = ()>, on_ready: impl FnOnce()) -> Outcome {
        self.failed = self.start_all().err();
        self.supervise(stop, on_ready).await
    }

    /// Hands over the reserved `ports` of node `id`, which is part of a test cluster.
    pub(crate) fn set_ports(&mut self, id: NodeId, ports: Ports) {
        self.nodes.get_mut(&id).expect("known").ports = Some(ports);
    }

    pub(crate) fn start_all(&mut self) -> Outcome {
        self.layout.file.supervisor_pid = Some(std::process::id());
        let links = self.link_table();
        let ids: Vec<NodeId> = self.nodes.keys().copied().collect();
        // Start the controllers first, so that the brokers find a quorum.
        let (controllers, brokers): (Vec<_>, Vec<_>) = ids.into_iter().partition(|id| !self.nodes[id].is_broker());
        for id in controllers.into_iter().chain(brokers) {
            if disks::has_failed(&self.nodes[&id].entry) {
                warn!("{}", disks::cannot_start(id));
            } else {
                self.launch(id, links.clone())?;
            }
        }
        self.save();
        Ok(())
    }

    /// Like [`Self::run`], after the nodes have been started.
    pub(crate) async fn supervise(mut self, stop: impl Future<Output = ()>, on_ready: impl FnOnce()) -> Outcome {
        let mut on_ready = Some(on_ready);
        let mut tick = interval(PUBLISH);
        tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
        tokio::pin!(stop);
        while self.failed.is_none() {
            select! {
                message = self.inbox.recv() => self.handle_message(message.expect("this task holds a sender")),
                _ = tick.tick() => self.tick(),
                () = &mut stop => break,
            }
            if !*self.ready.borrow() && self.all_ready() {
                self.ready.send_replace(true);
                if let Some(tell) = on_ready.take() {
                    tell();
                }
            }
        }
        self.stop_all().await;
        self.clear_faults();
        self.layout.file.supervisor_pid = None;
        (self.layout.file.http, self.layout.file.schema_registry) = (None, None);
        self.save();
        self.failed.map_or(Ok(()), Err)
    }

    /// Sets the URL of the cluster's web page, which is stored in `cluster.json` and shown by `kafka-lab status`.
    pub(crate) fn set_http(&mut self, address: String) {
        self.layout.file.http = Some(address);
    }

    /// Sets the URL of the live page that `kafka-lab status` shows.
    pub(crate) fn set_page(&mut self, url: String) {
        self.page = Some(url);
    }

    /// Sets whether nodes started from now on record their inputs, for `kafka-lab replay`.
    pub(crate) fn set_recording(&mut self, recording: bool) {
        self.recording = recording;
    }

    /// Sets the metrics port of node 1, or disables per-node metrics with `None`. Every other node uses `port + ID -
    /// 1`. Applies only to nodes that are started after this call.
    pub(crate) fn set_metrics_port(&mut self, port: Option<u16>) {
        self.metrics_port = port;
    }

    /// Sets the host address on which each node serves its metrics. With `None`, the nodes use 127.0.0.1.
    pub(crate) fn set_metrics_host(&mut self, host: Option<String>) {
        self.metrics_host = host;
    }

    fn handle_message(&mut self, message: Message) {
        match message {
            Message::News(id, start, news) => self.handle_node_message(id, start, news),
            Message::Ended(id, start, how) => self.handle_exit(id, start, &how),
            Message::Act(action, reply) => self.act(action, reply),
            Message::Status(reply) => self.request_reports(Reply::Status(reply)),
            Message::Metrics(reply) => self.request_reports(Reply::Metrics(reply)),
            Message::Assignment(reply) => self.request_reports(Reply::Assignment(reply)),
            Message::Brokers(change, reply) => {
                let _ = reply.send(self.change_brokers(change).map_err(|failure| failure.to_string()));
            }
            Message::Faults(change, reply) => _ = reply.send(self.change_faults(change)),
            Message::Frame(frame, reply) => {
                // The requesting node reports both directions, so the event ID names the node that has the bytes.
                if let Some(node) = self.nodes.get(&frame.node()).filter(|node| node.runs()) {
                    node.order(Order::Frame { frame });
                    self.frames.push(PendingFrame { frame, until: Instant::now() + FRAME_TIMEOUT, reply });
                }
            }
            Message::Lesson(lesson) => {
                let (scenario, target) = *lesson;
                let messages = self.messages.clone();
                let tell = move |report| drop(messages.send(Message::Reported(report)));
                self.class = Some(clients::start(scenario, target, self.clock, tell));
            }
            Message::Reported(report) => {
                self.clients = report.clients;
                let before = self.event_count;
                let happened = (1..).zip(report.happened).map(|(i, (at, node, kind))| {
                    let id = EventId::new(NodeId(0), before + i);
                    Event { id, at, node, cause: None, kind }
                });
                let mut events = report.events;
                events.extend(happened);
                events.sort_by_key(|event| event.at);
                self.queue_events(events);
            }
            Message::SchemaRegistry(url, saved) => {
                self.layout.file.schema_registry = Some(url);
                self.save();
                let _ = saved.send(());
            }
            Message::Watchers(change) => {
                let before = self.watchers > 0;
                self.watchers += change;
                let after = self.watchers > 0;
                if before != after {
                    self.nodes.values().for_each(|node| node.order(Order::Watch { on: after }));
                }
                if after && !before {
                    self.request_reports(Reply::FirstView);
                }
            }
        }
    }

    fn handle_node_message(&mut self, id: NodeId, start: u64, message: NodeMessage) {
        let now = self.clock.time();
        let Some(node) = self.nodes.get_mut(&id).filter(|node| node.start == start) else { return };
        match message {
            NodeMessage::Report(report) => {
                let (whole, before) = (report.whole, node.report.take());
                let first = before.is_none();
                let mut report = *report;
                report.complete_from(before.unwrap_or_default());
                node.report = Some(report);
                node.report_at = now;
                if first {
                    self.complete_waiting(id, false, Ok(()));
                }
                if whole {
                    self.mark_reported(id);
                }
            }
            NodeMessage::Events { events } => self.queue_events(events),
            NodeMessage::Frame { frame, kept } => {
                for pending in self.frames.extract_if(.., |pending| pending.frame == frame) {
                    let _ = pending.reply.send(kept.clone());
                }
            }
        }
    }

    fn handle_exit(&mut self, id: NodeId, start: u64, how: &str) {
        let Some(node) = self.nodes.get_mut(&id).filter(|node| node.start == start) else { return };
        let expected = node.end_expected;
        let end = node.log_tail();
        node.ended();
        info!("node {id} exited: {how}");
        if !expected {
            warn!("node {id} exited unexpectedly ({how}). {end}");
            if !*self.ready.borrow() && self.failed.is_none() {
                self.failed = Some(
                    Failure::new(format!("node {id} did not start. {end}"))
                        .next("Correct the cause and run the command again; the data is kept."),
                );
            }
        }
        self.record_event(id, EventKind::Stopped);
        self.complete_waiting(id, true, Ok(()));
        self.complete_waiting(id, false, Err(format!("node {id} exited during startup. {end}")));
        self.mark_reported(id);
        self.save();
    }

    fn start(&mut self, id: NodeId) -> Outcome {
        self.layout.prepare(&[&self.nodes[&id].entry], Missing::Unexpected)?;
        self.launch(id, self.link_table())?;
        self.save();
        Ok(())
    }

    fn launch(&mut self, id: NodeId, table: LinkTable) -> Outcome {
        let origin = self.clock.origin_us();
        let metrics_port = self.metrics_port.map(|port| metrics_port(port, id)).transpose()?;
        let login = SecuritySource::of(&self.layout).login(credentials::Service::Metrics)?;
        let node = self.nodes.get_mut(&id).expect("known");
        let metrics = metrics_port.map(|port| process::Metrics { host: self.metrics_host.as_deref(), port, login });
        if self.layout.is_temporary {
            node.embed(self.clock, &self.messages)?;
        } else {
            node.spawn(&self.layout.file.cluster_id, origin, &self.messages, self.recording, metrics)?;
        }
        if self.watchers > 0 {
            node.order(Order::Watch { on: true });
        }
        node.order(Order::Links { table });
        node.order(Order::Faults { faults: self.faults.clone() });
        self.record_event(id, EventKind::Started);
        Ok(())
    }

    fn tick(&mut self) {
        let now = Instant::now();
        for late in self.waiting.extract_if(.., |waiting| waiting.until < now) {
            let what = if late.for_end { "has not exited yet" } else { "has not come up yet" };
            let _ = late.reply.send(Err(format!("node {} {what}; `kafka-lab status` shows its state", late.node)));
        }
        self.complete_queries();
        // Dropping an expired request tells its caller that the frame is unavailable.
        self.frames.retain(|pending| pending.until > now);
        if !self.untold.is_empty() {
            // The last subscriber may just have disconnected.
            let _ = self.events.send(Arc::new(std::mem::take(&mut self.untold)));
        }
        if self.watchers > 0 && !self.awaits_first_view() {
            self.publish();
        }
    }

    /// Queues an event that the supervisor itself caused or observed, such as `node` being killed or a link being cut,
    /// for sending to connected browsers.
    fn record_event(&mut self, node: NodeId, kind: EventKind) {
        let id = EventId::new(NodeId(0), self.event_count + 1);
        self.queue_events(vec![Event { id, at: self.clock.time(), node, cause: None, kind }]);
    }

    fn queue_events(&mut self, events: Vec<Event>) {
        self.event_count += events.len() as u64;
        if self.watchers > 0 {
            self.untold.extend(events);
        }
    }

    fn save(&mut self) {
        for entry in &mut self.layout.file.nodes {
            entry.pid = self.nodes[&entry.id].pid;
        }
        if let Err(failure) = self.layout.save() {
            warn!("{failure}");
        }
    }
}

/// Returns the metrics port of `node`. Node 1 gets `first`, and later nodes count up from it, as listener ports do.
/// Fails if the port would exceed 65535.
pub(crate) fn metrics_port(first: u16, node: NodeId) -> Outcome<u16> {
    let port = i32::from(first) + node.0 - 1;
    u16::try_from(port).map_err(|_| {
        Failure::usage(format!("--metrics-port {first} leaves no port for node {node}: {port} is above 65535"))
    })
}
