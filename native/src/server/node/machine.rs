//! Runs one state machine of a node on its own thread, with its driver, its ports and a channel to the rest of the
//! process.

use std::{cell::RefCell, rc::Rc, sync::Arc, thread};

use lab_common::id::{ConnId, EventId, NodeId, NodeKind};
use lab_grader::fault::Injector;
use lab_runtime::{
    machine::{Ctx, Input, Machine, Now, Outbox},
    trace::Event,
};
use lab_server::{broker::Broker, controller::Controller, metadata::image::MetadataImage, node::StartError};
use lab_sim::sim::facts::TopicNames;
use lab_storage::disk::Disk;
use tokio::{
    net::TcpSocket,
    runtime::Builder,
    select,
    sync::{mpsc, oneshot},
    task::LocalSet,
};

use super::{
    channel::{CapturedFrame, Report},
    faults::{self, CountedFault},
    jobs::run_job,
    journal::Journal,
    recorder::{Recorded, Recording},
    requests::Requests,
    security,
    watch::Watch,
};
use crate::base::{
    clock::Clock,
    disk::FileDisk,
    driver::{Acceptor, Counters, Driver, Limits, LinkTable, Tap, Traced},
    remote::RemoteStore,
    tls::NodeTls,
};

/// A request from a node's main task to the thread that runs its broker or controller.
#[derive(Debug)]
pub(super) enum MachineRequest {
    Report(oneshot::Sender<Report>, Detail),
    Frame(EventId, oneshot::Sender<Option<CapturedFrame>>),
    Links(LinkTable),
    Faults(Vec<CountedFault>),
    Tracing(bool),
    /// Blocks the thread, as SIGSTOP would, until the channel's sender is dropped.
    Freeze(std::sync::mpsc::Receiver<()>),
    /// Starts a controlled shutdown of the broker or controller. The `done` channel of its `Running` handle is
    /// signalled when it has exited.
    Stop,
}

/// The amount of detail that a node includes in its status report.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Detail {
    /// The least detailed report of a node's state. It omits the lists of partitions, replicas and consumer groups.
    Bare,
    /// A report that lists partitions, replicas and consumer groups, but not records or connected clients.
    Brief,
    /// A complete report, including records and connected clients, for display on the web page.
    Full,
}

/// A broker or controller state machine that can add its state to the node's status report.
pub(super) trait Viewed: Machine + 'static {
    /// A number that is mixed into the IDs that this state machine generates, such as trace event IDs. It differs
    /// between the broker and the controller, so that their IDs do not clash when both run in one process.
    const SALT: u8;
    const KIND: NodeKind;

    fn describe(&self, disk: &dyn Disk, now: Now, detail: Detail, report: &mut Report);

    fn metadata(&self) -> &MetadataImage;

    /// Whether the outbound connection `conn` leads to a controller. A controller connects to nothing else.
    fn is_to_controller(&self, _conn: ConnId) -> bool {
        true
    }

    /// Returns a map from topic ID to topic name, used to describe requests and responses that carry only IDs.
    fn topic_names(&self) -> TopicNames {
        TopicNames::new()
    }
}

impl Viewed for Broker {
    const SALT: u8 = 0;
    const KIND: NodeKind = NodeKind::Broker;

    fn metadata(&self) -> &MetadataImage {
        self.image()
    }

    fn describe(&self, disk: &dyn Disk, now: Now, detail: Detail, report: &mut Report) {
        report.has_lost_controller = self.has_lost_controller(now.mono);
        report.broker = Some(match detail {
            Detail::Bare => self.bare_view(),
            Detail::Brief => self.brief_view(now),
            Detail::Full => self.view(disk, now),
        });
    }

    fn is_to_controller(&self, conn: ConnId) -> bool {
        self.connects_to_controller(conn)
    }

    fn topic_names(&self) -> TopicNames {
        self.image().topics().map(|topic| (topic.id, topic.name.clone())).collect()
    }
}

impl Viewed for Controller {
    const SALT: u8 = 1;
    const KIND: NodeKind = NodeKind::Controller;

    fn metadata(&self) -> &MetadataImage {
        self.image()
    }

    fn describe(&self, disk: &dyn Disk, now: Now, detail: Detail, report: &mut Report) {
        report.controller = Some(match detail {
            Detail::Bare => self.bare_view(now),
            Detail::Brief => self.brief_view(now),
            Detail::Full => self.view(disk, now),
        });
    }
}

/// The resources needed to start a broker or controller on its own thread, such as its disk, clock and ports.
pub(super) struct Plan {
    pub(super) name: &'static str,
    pub(super) id: NodeId,
    pub(super) disk: FileDisk,
    pub(super) clock: Clock,
    pub(super) limits: Limits,
    pub(super) ports: Vec<(TcpSocket, Acceptor)>,
    pub(super) tls: Arc<NodeTls>,
    pub(super) recorder: Option<Recording>,
    pub(super) remote: Option<RemoteStore>,
    /// A number that identifies this run of the node. It is mixed into event IDs, so that they differ after a restart.
    pub(super) incarnation: u64,
    pub(super) events: mpsc::Sender<Vec<Event>>,
}

/// A handle to the thread that runs a node's broker or controller, for sending it requests and learning when it has
/// started or exited.
pub(super) struct Running {
    pub(super) name: &'static str,
    pub(super) asks: mpsc::UnboundedSender<MachineRequest>,
    /// The channel on which the thread reports whether its broker or controller started successfully. `None` once a
    /// caller has taken it to wait for the result.
    pub(super) started: Option<oneshot::Receiver<Result<(), StartError>>>,
    /// Signalled when the state machine has exited, on its own or on request.
    pub(super) done: oneshot::Receiver<()>,
}

/// Spawns a thread that runs a broker or controller, and returns a handle to it. The `start` closure creates the state
/// machine, and `plan` supplies its disk, clock and ports.
pub(super) fn spawn<M: Viewed>(
    plan: Plan,
    start: impl FnOnce(&mut Ctx<'_>) -> Result<M, StartError> + Send + 'static,
) -> Running {
    let (asks, inbox) = mpsc::unbounded_channel();
    let (tell_started, started) = oneshot::channel();
    let (tell_done, done) = oneshot::channel();
    let name = plan.name;
    let body = move || {
        let runtime = Builder::new_current_thread().enable_all().build();
        let runtime = runtime.expect("an event loop can be created");
        LocalSet::new().block_on(&runtime, run(plan, start, inbox, tell_started));
        let _ = tell_done.send(());
        // Pending disk operations must not delay the process's exit.
        runtime.shutdown_background();
    };
    thread::Builder::new().name(name.into()).spawn(body).expect("a thread can be spawned");
    Running { name, asks, started: Some(started), done }
}

async fn run<M: Viewed>(
    plan: Plan,
    start: impl FnOnce(&mut Ctx<'_>) -> Result<M, StartError>,
    mut inbox: mpsc::UnboundedReceiver<MachineRequest>,
    tell_started: oneshot::Sender<Result<(), StartError>>,
) {
    let mut outbox = Outbox::new(plan.id, M::SALT, false);
    outbox.set_noting(true);
    let mut journal = Journal::default();
    let mut watch: Option<Rc<RefCell<Watch>>> = None;
    let start = |ctx: &mut Ctx<'_>| Recorded::start(plan.recorder, ctx, start).map(Injector::new);
    let disk = plan.disk.with_workers();
    let driver = match Driver::start(plan.id, disk, outbox, plan.clock, plan.limits, run_job, start) {
        Ok(driver) => driver,
        Err(error) => return drop(tell_started.send(Err(error))),
    };
    security::enable_tls(&driver, plan.id, plan.tls);
    driver.set_remote_store(plan.remote);
    plan.ports.into_iter().for_each(|(port, acceptor)| driver.serve(port, acceptor));
    let requests = Requests::shared();
    driver.set_tap(Some(tap(&requests, None)));
    let _ = tell_started.send(Ok(()));
    loop {
        select! {
            // The last events are logged before the exit, because they give its cause.
            biased;
            ask = inbox.recv() => match ask {
                Some(MachineRequest::Report(reply, detail)) => {
                    let mut report = metrics_report(driver.counters(), &requests.borrow(), &journal);
                    driver.read(|it, disk, now| it.machine.machine.describe(disk, now, detail, &mut report));
                    let _ = reply.send(report);
                    if let Some(watch) = &watch {
                        watch.borrow_mut().names.extend(driver.read(|it, _, _| it.machine.machine.topic_names()));
                    }
                }
                Some(MachineRequest::Frame(id, reply)) => {
                    let _ = reply.send(watch.as_ref().and_then(|watch| watch.borrow().frame(id)));
                }
                Some(MachineRequest::Links(table)) => driver.set_links(&table),
                Some(MachineRequest::Faults(rules)) => driver.with(|injector, _| faults::set(injector, rules)),
                Some(MachineRequest::Tracing(on)) => {
                    driver.set_tracing(on);
                    watch = on.then(|| {
                        let names = driver.read(|it, _, _| it.machine.machine.topic_names());
                        let watch = Watch::new(plan.id, M::SALT, plan.incarnation, names, plan.events.clone());
                        Rc::new(RefCell::new(watch))
                    });
                    driver.set_tap(Some(tap(&requests, watch.as_ref())));
                }
                Some(MachineRequest::Freeze(until)) => _ = until.recv(),
                Some(MachineRequest::Stop) => driver.step(Input::Shutdown),
                None => return,
            },
            traced = driver.traced() => {
                let noted = traced.iter().filter(|traced| traced.note);
                noted.for_each(|traced| journal.write((plan.id, M::KIND), &traced.kind, |id| driver.address_of(id)));
                if watch.is_none() {
                    continue;
                }
                let events = traced.into_iter().map(|traced| event(plan.id, plan.incarnation, traced)).collect();
                // Drop the events if the supervisor cannot keep up. The page shows the loss.
                let _ = plan.events.try_send(events);
            }
            () = driver.exited() => return,
        }
    }
}

fn metrics_report(counters: Counters, requests: &Requests, journal: &Journal) -> Report {
    Report {
        counters,
        requests: requests.metrics(),
        isr_shrinks: journal.isr_shrinks,
        isr_expands: journal.isr_expands,
        elections: journal.elections,
        ..Report::default()
    }
}

/// Builds the callback that the driver calls for every frame sent or received. The callback updates the request metrics
/// in `requests`. It also passes the frame to `watch`, if given, which samples frames for the web page.
fn tap(requests: &Rc<RefCell<Requests>>, watch: Option<&Rc<RefCell<Watch>>>) -> Tap {
    let (requests, watch) = (Rc::clone(requests), watch.cloned());
    Box::new(move |passing| {
        requests.borrow_mut().observe(&passing);
        if let Some(watch) = &watch {
            watch.borrow_mut().observe(&passing);
        }
    })
}

/// Converts a trace event of `node` into the event that the web page shows. `incarnation` is a number that changes each
/// time the node restarts. It is mixed into the event's ID, because a restarted node would otherwise reuse earlier IDs.
fn event(node: NodeId, incarnation: u64, traced: Traced) -> Event {
    let unique = |id: EventId| EventId(id.0 ^ ((incarnation & 0xff) << 28));
    let cause = traced.cause.map(unique);
    Event { id: unique(traced.id), at: traced.at, node, cause, kind: traced.kind }
}
