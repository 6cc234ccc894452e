//! `attach`: shows any Kafka cluster, including Apache Kafka, on the page. It polls the public client APIs once a
//! second while a viewer is connected, and modifies the cluster only at a viewer's request.
//!
//! # What is unavailable
//!
//! - Messages between brokers, causes of events, broker epochs: A client cannot observe them. Events are inferred from
//!   the difference between two polls.
//! - The delivery state of a share group's records: No client API reports it. Unless a partition's lag is 0, the page
//!   counts every record from its stored start offset on, including completed ones. `kafka-share-groups --describe` has
//!   the exact lag.
//! - The partitions that a member is revoking: ConsumerGroupDescribe does not report them.
//! - Faults, rewinding, lessons and generated load: `attach` does not control the processes or the clock.
//! - Reassignments, without the `DESCRIBE` permission on the cluster: ListPartitionReassignments is denied, so a
//!   replica that is being added makes its partition look under-replicated.
//! - The quorum, without the `DESCRIBE` permission on the cluster: DescribeQuorum is denied. `attach` logs a warning,
//!   and the page shows controller 0 as a placeholder.
//! - The quorum of a ZooKeeper cluster: It has none. The page shows the controller on its broker.
//! - Metrics and health of the cluster: `/metrics` has no samples, and `/healthz` reports only on `attach` itself.

mod broker;
mod events;
mod groups;
mod observer;
pub(crate) mod read_only;

use std::{sync::Arc, time::Duration};

use lab_grader::fault::PAGE_CLIENT_ID;
use lab_runtime::{
    live::UnsupportedFeature,
    view::{Action, ClusterView},
};
use tokio::{
    sync::{broadcast, mpsc, watch},
    time::{MissedTickBehavior, interval},
};
use tracing::warn;

use crate::{
    base::{
        clock::Clock,
        failure::{Failure, Outcome, While},
    },
    client::{admin::Target, clients},
    cluster::supervisor::{Handle, Message, SecuritySource},
};
use events::EventInferrer;
use observer::Observer;

/// The interval between polls of the cluster.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The poller behind `kafka-lab attach`. It polls an externally managed Kafka cluster, and publishes the cluster's
/// state and events to the connected browsers.
pub struct Attached {
    bootstrap: Target,
    observer: Observer,
    inbox: mpsc::UnboundedReceiver<Message>,
    view: watch::Sender<Arc<ClusterView>>,
    events: broadcast::Sender<Arc<Vec<lab_runtime::trace::Event>>>,
}

impl Attached {
    /// Connects to the cluster at `bootstrap`. Returns the poller, and a handle through which browser connections read
    /// its state and send actions. Polls once, so that an unreachable cluster fails immediately.
    pub fn new(bootstrap: impl Into<Target>) -> Outcome<(Self, Handle)> {
        Self::open(bootstrap.into(), true)
    }

    /// Like [`Self::new`]. Without `allows_writes`, nothing that the page sends can change the cluster.
    pub(crate) fn open(mut bootstrap: Target, allows_writes: bool) -> Outcome<(Self, Handle)> {
        // Every client of the page gets its settings from this target.
        bootstrap.security.is_read_only = !allows_writes;
        let bootstrap = bootstrap.for_own_client(PAGE_CLIENT_ID);
        let mut observer = Observer::new(&bootstrap, Clock::start());
        let first = observer.poll()?;
        let (messages, inbox) = mpsc::unbounded_channel();
        let (view, seen) = watch::channel(Arc::new(first));
        let (events, _) = broadcast::channel(64);
        let handle = Handle {
            messages,
            view: seen,
            events: events.clone(),
            cluster_id: observer.cluster_id().to_owned(),
            bootstrap: bootstrap.bootstrap.clone(),
            current_bootstrap: watch::channel(bootstrap.bootstrap.clone()).1,
            cannot: unsupported_features().into_iter().chain((!allows_writes).then(read_only::feature)).collect(),
            ready: watch::channel(true).1,
            schema_registry: Arc::default(),
            security: SecuritySource::Fixed(bootstrap.security.clone()),
        };
        Ok((Self { bootstrap, observer, inbox, view, events }, handle))
    }

    /// Polls the cluster while browsers are connected, and performs the actions that the browsers request. Returns once
    /// every `Handle` to this poller has been dropped.
    pub(crate) async fn run(self) -> Outcome {
        let Self { bootstrap, observer, mut inbox, view, events } = self;
        let (watchers, watched) = watch::channel(0);
        let looking = tokio::spawn(poll_cluster(observer, watched, view, events));
        while let Some(message) = inbox.recv().await {
            match message {
                Message::Watchers(more) => watchers.send_modify(|watchers| *watchers += more),
                Message::Act(action, reply) => {
                    let bootstrap = bootstrap.clone();
                    tokio::task::spawn_blocking(move || {
                        let _ = reply.send(perform(&bootstrap, action).map_err(|it| it.to_string()));
                    });
                }
                // Frames of an external cluster are not captured.
                Message::Frame(_, reply) => drop(reply.send(None)),
                _ => {}
            }
        }
        drop(watchers);
        looking.await.doing(|| "the task that polls the cluster failed".into())
    }
}

/// Polls the cluster in a loop. Each poll's state is sent to the `view` channel, and the changes since the previous
/// poll to the `events` channel. Polling pauses while the number of connected browsers, read from `watched`, is zero.
async fn poll_cluster(
    mut observer: Observer,
    mut watched: watch::Receiver<i32>,
    view: watch::Sender<Arc<ClusterView>>,
    events: broadcast::Sender<Arc<Vec<lab_runtime::trace::Event>>>,
) {
    let mut every = interval(POLL_INTERVAL);
    every.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut news = EventInferrer::default();
    let mut error = String::new();
    while watched.wait_for(|watchers| *watchers > 0).await.is_ok() {
        every.tick().await;
        // Polling blocks, and must not stall the HTTP server.
        let task = tokio::task::spawn_blocking(move || {
            let seen = observer.poll();
            (observer, seen)
        });
        let Ok((back, seen)) = task.await else { return };
        observer = back;
        match seen {
            Ok(seen) => {
                error.clear();
                let new_events = news.of(&view.borrow(), &seen);
                view.send_replace(Arc::new(seen));
                if !new_events.is_empty() {
                    let _ = events.send(Arc::new(new_events));
                }
            }
            Err(failure) if failure.cause() != error => {
                failure.cause().clone_into(&mut error);
                warn!("{}", failure.escaped());
                view.send_modify(|view| Arc::make_mut(view).at = observer.now());
                view.send_modify(|view| observer::mark_all_down(Arc::make_mut(view)));
            }
            Err(_) => {}
        }
    }
}

/// Performs an action that was requested on the web page. Only ordinary client operations are allowed, because this
/// program does not manage the cluster's processes.
fn perform(bootstrap: &Target, action: Action) -> Outcome {
    match action {
        Action::CreateTopic { .. } | Action::Admin { .. } | Action::Produce { .. } => {
            clients::perform(bootstrap, action)
        }
        _ => Err(Failure::new(FAULTS)),
    }
}

const FAULTS: &str = "kafka-lab attach does not manage this cluster's processes; stop, kill or start them \
    on the hosts where they run";

/// Returns the web page features that are unavailable under `kafka-lab attach`, such as rewinding and fault injection.
/// Each entry includes a reason to show to the user.
fn unsupported_features() -> Vec<UnsupportedFeature> {
    let cannot = |what: &str, why: &str| UnsupportedFeature { what: what.into(), why: why.into() };
    vec![
        cannot("rewind", "a real cluster runs in real time and cannot be rewound"),
        cannot("fork", "a real cluster cannot be copied while it runs"),
        cannot("faults", FAULTS),
        cannot("load", "load comes from a Kafka client, such as kafka-producer-perf-test"),
        cannot(
            "flight",
            "messages between an external cluster's nodes are not visible; the diagram shows polled state",
        ),
    ]
}
