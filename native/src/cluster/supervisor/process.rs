//! One node as an operating-system process, started with a socket as its standard input and monitored until it exits.
//! In a test cluster, an [`EmbeddedNode`] takes the place of the process.

use std::{fs::File, os::fd::OwnedFd, os::unix::net::UnixStream as StdUnixStream, path::PathBuf, process::Stdio};

use lab_common::id::{NodeId, NodeKind};
use lab_runtime::{machine::Time, view::ProcessState};
use rustix::process::{Pid, Signal, kill_process};
use tokio::{net::UnixStream, process::Command, sync::mpsc};

use super::{Message, configs, layout::NodeEntry};
use crate::{
    base::http_login::HttpLogin,
    base::{
        clock::Clock,
        failure::{Outcome, While},
        properties::ServerConfig,
    },
    server::node::endpoint::METRICS_LOGIN,
    server::node::{
        Ports,
        channel::{self, Order, Report},
        embedded::EmbeddedNode,
    },
};

/// Where and to whom a node serves its metrics.
pub(super) struct Metrics<'a> {
    pub host: Option<&'a str>,
    pub port: u16,
    pub login: Option<HttpLogin>,
}

/// The state of one broker or controller process, as tracked by the supervisor that starts and monitors it.
#[derive(Debug)]
pub(super) struct NodeProcess {
    pub(super) entry: NodeEntry,
    /// The `broker.rack` in the node's configuration when it was last started.
    pub(super) rack: Option<String>,
    pub(super) state: ProcessState,
    pub(super) pid: Option<u32>,
    /// The number of times that this node has been started. Each message from the node's process carries this number,
    /// so that messages from an earlier process can be ignored.
    pub(super) start: u64,
    pub(super) orders: Option<mpsc::UnboundedSender<Order>>,
    pub(super) report: Option<Report>,
    pub(super) report_at: Time,
    /// The byte position in `node.log` at which the current process's output begins. It is the length that the file had
    /// when the process was started.
    log_from: usize,
    /// Whether the node was asked to stop or was killed, as opposed to exiting on its own.
    pub(super) end_expected: bool,
    /// The signal queue of a running embedded node.
    signals: Option<mpsc::UnboundedSender<Signal>>,
    /// The sockets that keep an embedded node's ports bound while it is down, so that another test cannot take them.
    pub(super) ports: Option<Ports>,
}

impl NodeProcess {
    pub(super) fn new(entry: NodeEntry) -> Self {
        Self {
            entry,
            rack: None,
            state: ProcessState::Down,
            pid: None,
            start: 0,
            orders: None,
            report: None,
            report_at: Time::ZERO,
            log_from: 0,
            end_expected: false,
            signals: None,
            ports: None,
        }
    }

    pub(super) fn id(&self) -> NodeId {
        self.entry.id
    }

    pub(super) fn is_broker(&self) -> bool {
        self.entry.kind != NodeKind::Controller
    }

    pub(super) fn runs(&self) -> bool {
        self.orders.is_some()
    }

    fn log_path(&self) -> PathBuf {
        self.entry.dir.join("node.log")
    }

    fn command(&self, cluster_id: &str, origin_us: u64, record: bool, metrics: Option<Metrics<'_>>) -> Command {
        // Linux can still start this program after its file was replaced. Elsewhere, fall back to the one on the PATH.
        let fallback = if cfg!(target_os = "linux") { "/proc/self/exe" } else { "kafka-lab" };
        let program = std::env::current_exe().ok().filter(|path| path.exists());
        let mut command = Command::new(program.unwrap_or_else(|| fallback.into()));
        command
            .arg("node")
            .arg("--config")
            .arg(self.entry.dir.join("server.properties"))
            .args(["--supervised", "--origin-us"])
            .arg(origin_us.to_string())
            .args(["--cluster-id", cluster_id])
            // Ctrl-C in the terminal is for the supervisor, which stops the nodes in order.
            .process_group(0);
        if record {
            command.arg("--record").arg(self.entry.dir.join("recording"));
        }
        if let Some(Metrics { host, port, login }) = metrics {
            command.envs(login.as_ref().map(|login| (METRICS_LOGIN, login.user_info())));
            command.arg("--metrics-port").arg(port.to_string());
            command.args(host.map(|host| format!("--metrics-host={host}")));
        }
        command
    }

    /// Starts the node as a child process, and sends its reports and its exit to `tell`.
    ///
    /// `origin_us` is the time zero that all nodes share, on the monotonic clock. `record` saves the node's inputs for
    /// replay, and `metrics` is the address for serving metrics.
    pub(super) fn spawn(
        &mut self,
        cluster_id: &str,
        origin_us: u64,
        tell: &mpsc::UnboundedSender<Message>,
        record: bool,
        metrics: Option<Metrics<'_>>,
    ) -> Outcome {
        assert!(!self.runs(), "a node is started once");
        self.rack = self.config().ok().and_then(|config| config.node.rack);
        let what = || format!("cannot start node {}", self.entry.id);
        let log = File::options().create(true).append(true).open(self.log_path()).doing(what)?;
        let log_from = log.metadata().doing(what)?.len() as usize;
        let (ours, theirs) = StdUnixStream::pair().doing(what)?;
        ours.set_nonblocking(true).doing(what)?;
        let mut command = self.command(cluster_id, origin_us, record, metrics);
        command.stdin(Stdio::from(OwnedFd::from(theirs))).stdout(log.try_clone().doing(what)?).stderr(log);
        let mut child = command.spawn().doing(what)?;
        let channel = UnixStream::from_std(ours).doing(what)?;
        self.log_from = log_from;
        self.pid = child.id();
        let exit =
            async move { child.wait().await.map_or_else(|error| error.to_string(), |status| status.to_string()) };
        self.monitor(channel, exit, tell);
        Ok(())
    }

    /// Like [`Self::spawn`], but starts the node on threads of this process.
    pub(super) fn embed(&mut self, clock: Clock, tell: &mpsc::UnboundedSender<Message>) -> Outcome {
        let mut config = self.config()?;
        self.rack.clone_from(&config.node.rack);
        let (ours, theirs) = UnixStream::pair().doing(|| format!("cannot start node {}", self.entry.id))?;
        let ports = self.ports.take().map_or_else(|| Ports::reserve(&mut config), Ok)?;
        let node = EmbeddedNode::start(config, ports, clock)?;
        let (signals, queue) = mpsc::unbounded_channel();
        self.signals = Some(signals);
        let exit =
            async { node.run(theirs, queue).await.map_or_else(|why| why.cause().into(), |()| "as requested".into()) };
        self.monitor(ours, exit, tell);
        Ok(())
    }

    fn config(&self) -> Outcome<ServerConfig> {
        configs::read(&self.entry)
    }

    /// Marks the node as running, and sends the messages from its `channel` and the result of `exit` to `tell`.
    fn monitor(
        &mut self,
        channel: UnixStream,
        exit: impl Future<Output = String> + Send + 'static,
        tell: &mpsc::UnboundedSender<Message>,
    ) {
        self.start += 1;
        self.state = ProcessState::Alive;
        self.report = None;
        self.end_expected = false;
        let (orders, mut outbox) = mpsc::unbounded_channel::<Order>();
        self.orders = Some(orders);

        let (id, start) = (self.entry.id, self.start);
        let (mut lines, mut writer) = channel::split(channel);
        let tell_news = tell.clone();
        tokio::spawn(async move {
            while let Some(news) = lines.next_from_node().await {
                match news {
                    Ok(news) => drop(tell_news.send(Message::News(id, start, news))),
                    Err(error) => tracing::warn!("cannot parse a message from node {id}: {error}"),
                }
            }
        });
        tokio::spawn(async move {
            while let Some(order) = outbox.recv().await {
                if writer.send(&order).await.is_err() {
                    break;
                }
            }
        });
        let tell_end = tell.clone();
        tokio::spawn(async move { drop(tell_end.send(Message::Ended(id, start, exit.await))) });
    }

    pub(super) fn signal(&self, signal: Signal) -> bool {
        if let Some(signals) = &self.signals {
            return signals.send(signal).is_ok();
        }
        let pid = self.pid.and_then(|pid| Pid::from_raw(pid as i32));
        // The process is reaped by a task on this thread, which then clears `pid`, so the PID cannot have been reused.
        pid.is_some_and(|pid| kill_process(pid, signal).is_ok())
    }

    pub(super) fn kill(&mut self) {
        self.end_expected = true;
        self.signal(Signal::KILL);
    }

    /// Sends SIGTERM, then SIGCONT so that a paused node can handle it.
    pub(super) fn ask_to_stop(&mut self) {
        self.end_expected = true;
        self.state = ProcessState::Stopping;
        self.signal(Signal::TERM);
        self.signal(Signal::CONT);
    }

    pub(super) fn order(&self, order: Order) {
        if let Some(orders) = &self.orders {
            let _ = orders.send(order);
        }
    }

    /// Updates the supervisor's state for this node after its process has exited, marking the node as down.
    pub(super) fn ended(&mut self) {
        self.pid = None;
        self.orders = None;
        self.state = ProcessState::Down;
        if self.signals.take().is_some() {
            // If a port cannot be held, the next start tries again and reports the cause.
            self.ports = self.config().and_then(|mut config| Ports::reserve(&mut config)).ok();
        }
    }

    /// Returns the last lines logged since the node started, to show why it exited.
    pub(super) fn log_tail(&self) -> String {
        if self.signals.is_some() {
            return "The nodes of a test cluster log through their own process.".into();
        }
        if !self.log_path().exists() {
            return format!(
                "{} is missing. `kafka-lab start {}` starts the node again.",
                self.log_path().display(),
                self.id()
            );
        }

        let text = std::fs::read(self.log_path()).unwrap_or_default();
        let text = String::from_utf8_lossy(text.get(self.log_from..).unwrap_or_default());
        let lines: Vec<&str> = text.lines().collect();
        let tail = lines[lines.len().saturating_sub(5)..].join("\n  ");
        format!("The end of {}:\n  {tail}", self.log_path().display())
    }
}
