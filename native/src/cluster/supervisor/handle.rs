//! The supervising task's interface: its messages, and the handle that sends them.

use std::{
    path::PathBuf,
    sync::{Arc, OnceLock},
    time::Duration,
};

use lab_common::id::{EventId, NodeId};
use lab_grader::fault::PAGE_CLIENT_ID;
use lab_runtime::{
    live::UnsupportedFeature,
    trace::Event,
    view::{Action, ActiveView, ClusterView},
};
use lab_sim::sim::Scenario;
use tokio::{
    sync::{broadcast, mpsc, oneshot, watch},
    time::Instant,
};

use super::{
    PUBLISH,
    brokers::BrokerChange,
    credentials::Service,
    faults::{FaultChange, ListedFault},
    layout::Layout,
    status::Status,
};
use crate::{
    base::{failure::Outcome, http_login::HttpLogin},
    client::{
        admin::{Security, Target},
        workload::{clients, topics},
    },
    server::node::{
        channel::{CapturedFrame, NodeMessage},
        metrics::NodeMetrics,
    },
};

/// The timeout for creating a lesson's topics.
const CREATE_TOPICS_TIMEOUT: Duration = Duration::from_secs(30);

/// A message to the task that manages a cluster's node processes: a report from a node, or a request from the CLI or
/// the web page.
#[derive(Debug)]
pub(crate) enum Message {
    News(NodeId, u64, NodeMessage),
    Ended(NodeId, u64, String),
    Act(Action, oneshot::Sender<Result<(), String>>),
    Status(oneshot::Sender<Status>),
    Metrics(oneshot::Sender<Vec<NodeMetrics>>),
    /// Requests the active controller's brokers and partitions. The reply is `None` unless it sends a new report.
    Assignment(oneshot::Sender<Option<ActiveView>>),
    Brokers(BrokerChange, oneshot::Sender<Result<NodeId, String>>),
    Faults(FaultChange, oneshot::Sender<Result<Vec<ListedFault>, String>>),
    /// Adjusts the count of connected browsers: 1 when one connects, and -1 when one disconnects.
    Watchers(i32),
    Frame(EventId, oneshot::Sender<Option<CapturedFrame>>),
    /// Starts the producers and consumers of a lesson's scenario.
    Lesson(Box<(Scenario, Target)>),
    /// A report from those clients.
    Reported(clients::ClientsReport),
    /// Stores the URL of the cluster's Schema Registry in `cluster.json`.
    SchemaRegistry(String, oneshot::Sender<()>),
}

/// A handle to a running cluster, through which callers read its state and events and send it actions.
#[derive(Clone, Debug)]
pub struct Handle {
    pub(crate) messages: mpsc::UnboundedSender<Message>,
    pub view: watch::Receiver<Arc<ClusterView>>,
    pub events: broadcast::Sender<Arc<Vec<Event>>>,
    pub cluster_id: String,
    /// The brokers' addresses when the cluster started.
    pub bootstrap: String,
    /// The brokers' addresses now, after any brokers were added or removed.
    pub(crate) current_bootstrap: watch::Receiver<String>,
    /// The simulator features that are unavailable on this cluster.
    pub cannot: Arc<[UnsupportedFeature]>,
    /// Whether every broker has been registered and unfenced.
    pub(crate) ready: watch::Receiver<bool>,
    pub(crate) security: SecuritySource,
    pub(crate) schema_registry: Arc<OnceLock<String>>,
}

/// The security settings of the clients that act for the page.
#[derive(Clone, Debug)]
pub(crate) enum SecuritySource {
    Fixed(Security),
    /// A client properties file. It is read for each new client, so that a new CA or password takes effect.
    File(PathBuf),
}

impl SecuritySource {
    pub(super) fn of(layout: &Layout) -> Self {
        layout.file.admin_config(&layout.dir).map_or_else(|| Self::Fixed(Security::default()), Self::File)
    }

    /// Returns the login that `service` requires, if the cluster is a secured one of the lab's own.
    pub(crate) fn login(&self, service: Service) -> Outcome<Option<HttpLogin>> {
        match self {
            Self::Fixed(_) => Ok(None),
            Self::File(path) => service.login(path).map(Some),
        }
    }

    /// Returns the cluster at `bootstrap` with these settings. The error is a message to show to the user.
    pub(crate) fn target(&self, bootstrap: &str) -> Result<Target, String> {
        let security = match self {
            Self::Fixed(security) => Ok(security.clone()),
            Self::File(path) => Security::from_file(path),
        };
        let security = security.map_err(|failure| failure.to_string())?;
        Ok(Target { bootstrap: bootstrap.into(), security }.for_own_client(PAGE_CLIENT_ID))
    }
}

impl Handle {
    /// Applies a user's `action`, such as killing a node, to the cluster, and waits for the result. The error is a
    /// message to show to the user.
    pub(crate) async fn act(&self, action: Action) -> Result<(), String> {
        let (reply, response) = oneshot::channel();
        let gone = || "the cluster is being stopped".to_owned();
        self.messages.send(Message::Act(action, reply)).map_err(|_| gone())?;
        response.await.unwrap_or_else(|_| Err(gone()))
    }

    /// Returns the cluster's current brokers, with the security settings of the clients that act for the page.
    pub(crate) fn target(&self) -> Result<Target, String> {
        self.security.target(&self.current_bootstrap.borrow())
    }

    /// Returns the URL of the cluster's own Schema Registry, once that has started.
    pub(crate) fn schema_registry(&self) -> Option<String> {
        self.schema_registry.get().cloned()
    }

    /// Announces the cluster's Schema Registry to the page and to other commands.
    pub(crate) async fn set_schema_registry(&self, url: &str) {
        let (saved, is_saved) = oneshot::channel();
        let _ = self.schema_registry.set(url.into());
        let _ = self.messages.send(Message::SchemaRegistry(url.into(), saved));
        let _ = is_saved.await;
    }

    pub(super) async fn change_brokers(&self, change: BrokerChange) -> Result<NodeId, String> {
        let (reply, response) = oneshot::channel();
        let _ = self.messages.send(Message::Brokers(change, reply));
        response.await.unwrap_or_else(|_| Err("the cluster is being stopped".into()))
    }

    /// Changes or lists the request faults. A change is in effect on every running broker when this returns.
    pub(crate) async fn change_faults(&self, change: FaultChange) -> Result<Vec<ListedFault>, String> {
        let (reply, response) = oneshot::channel();
        let _ = self.messages.send(Message::Faults(change, reply));
        let faults =
            response.await.unwrap_or_else(|_| Err("only a running cluster of up or dev has request faults".into()))?;
        // A node obeys its orders in turn, so its report shows that it has the change.
        self.status().await;
        Ok(faults)
    }

    /// Like [`Self::act`], but returns only when every running node has a changed link.
    pub(crate) async fn act_everywhere(&self, action: Action) -> Result<Option<Status>, String> {
        self.act(action).await?;
        Ok(self.status().await)
    }

    pub(super) async fn assignment(&self) -> Option<ActiveView> {
        let (reply, response) = oneshot::channel();
        self.messages.send(Message::Assignment(reply)).ok()?;
        response.await.ok().flatten()
    }

    /// Returns the bytes of a request or response that a node captured for the web page. The parameter `frame` is the
    /// ID of its `Sent` event. Returns `None` if the node no longer has the bytes.
    pub(crate) async fn frame(&self, frame: EventId) -> Option<CapturedFrame> {
        let (reply, response) = oneshot::channel();
        self.messages.send(Message::Frame(frame, reply)).ok()?;
        response.await.ok().flatten()
    }

    /// Creates the topics of a lesson's `scenario` on this new cluster, and starts its clients.
    pub(super) async fn lesson(&self, scenario: Scenario) -> Result<(), String> {
        let gone = || "the cluster is being stopped".to_owned();
        // Brokers that have just started respond slowly to topic requests, which may then time out.
        self.ready.clone().wait_for(|ready| *ready).await.map_err(|_| gone())?;
        let target = self.target()?;
        let lesson = Box::new((scenario.clone(), target.clone()));
        let began = Instant::now();
        let make = move || loop {
            match topics::create(&target, &scenario) {
                // Retry, because a starting cluster cannot create topics yet.
                Err(_) if began.elapsed() < CREATE_TOPICS_TIMEOUT => std::thread::park_timeout(PUBLISH),
                result => return result,
            }
        };
        let made = tokio::task::spawn_blocking(make).await;
        made.map_err(|error| error.to_string())?.map_err(|failure| failure.to_string())?;
        self.messages.send(Message::Lesson(lesson)).map_err(|_| gone())
    }

    pub(crate) async fn status(&self) -> Option<Status> {
        let (reply, response) = oneshot::channel();
        self.messages.send(Message::Status(reply)).ok()?;
        response.await.ok()
    }

    /// Returns the metrics of all nodes, for `/metrics`.
    pub(crate) async fn metrics(&self) -> Vec<NodeMetrics> {
        let (reply, response) = oneshot::channel();
        let _ = self.messages.send(Message::Metrics(reply));
        response.await.unwrap_or_default()
    }

    /// Registers the caller as a watcher of the cluster until the returned guard is dropped. The supervisor keeps its
    /// published cluster state up to date, and the nodes send events, only while there is at least one watcher.
    pub(crate) fn watch(&self) -> Watching {
        let _ = self.messages.send(Message::Watchers(1));
        Watching(self.messages.clone())
    }
}

/// While this guard exists, the cluster keeps publishing its state and events, for example to a connected browser.
#[derive(Debug)]
pub struct Watching(mpsc::UnboundedSender<Message>);

impl Drop for Watching {
    fn drop(&mut self) {
        let _ = self.0.send(Message::Watchers(-1));
    }
}

/// Returns the features of the web page that need the simulator and so do not work on a real local cluster. Each comes
/// with a reason to show to the user.
pub(super) fn unsupported_features() -> Vec<UnsupportedFeature> {
    let cannot = |what: &str, why: &str| UnsupportedFeature { what: what.into(), why: why.into() };
    vec![
        cannot("rewind", "a real cluster runs in real time and cannot be rewound"),
        cannot("fork", "a real cluster cannot be copied while it runs"),
        cannot("power_loss", "it would have to cut the power of this machine"),
        cannot("load", "load comes from a Kafka client, such as kafka-producer-perf-test"),
        cannot(
            "flight",
            "messages between processes take microseconds: each is shown for longer than it was in flight",
        ),
    ]
}
