//! The clients of a lesson on a real cluster: its scenario's producers, consumers and applications, running core's code
//! over real sockets on a dedicated thread. They report to the supervisor as nodes do, because goals refer to
//! acknowledgements and deliveries.

use std::{thread, time::Duration};

use bytes::Bytes;
use lab_client::client::Record;
use lab_common::{id::NodeId, sorted::SortedMap};
use lab_runtime::{
    machine::Time,
    trace::{Event, EventKind},
    view::{Action, ClientView},
};
use lab_sim::sim::{Scenario, Traffic};
use tokio::{
    select,
    sync::{mpsc, oneshot},
    time::{Instant, MissedTickBehavior, interval},
};

use super::member::Member;
use crate::{
    base::{
        clock::Clock,
        failure::{Failure, Outcome},
        random::random_u64,
    },
    client::{
        admin::Target,
        clients::{RunningProducer, block_on},
    },
};

/// The interval at which a lesson's clients produce any background records that are due, and report their events.
const TICK: Duration = Duration::from_millis(50);

/// The new events and current state of a lesson's producers and consumers on a real cluster. It is sent periodically to
/// the supervisor, which manages the cluster's processes.
#[derive(Debug, Default)]
pub(crate) struct ClientsReport {
    pub events: Vec<Event>,
    /// The clients' lifecycle events (started, killed, asked to stop, stopped), each with its time and the client's ID.
    pub happened: Vec<(Time, NodeId, EventKind)>,
    pub clients: Vec<ClientView>,
}

/// A request to a lesson's clients, such as producing a record or killing a consumer, with the channel on which its
/// result is returned.
pub(crate) type Order = (Action, oneshot::Sender<Result<(), String>>);

/// Starts the scenario's producers and consumers on a new thread, connected to the cluster at `bootstrap`. The thread
/// regularly passes the clients' new events and current state to the `tell` callback.
///
/// Returns a channel for sending actions to the clients, such as producing a record. Dropping the channel stops the
/// clients.
pub(crate) fn start(
    scenario: Scenario,
    bootstrap: impl Into<Target>,
    clock: Clock,
    tell: impl Fn(ClientsReport) + Send + 'static,
) -> mpsc::UnboundedSender<Order> {
    let bootstrap = bootstrap.into();
    let (orders, inbox) = mpsc::unbounded_channel();
    let body = move || {
        let ended = block_on(async {
            let mut class = LessonClients::open(scenario, bootstrap, clock)?;
            class.run(inbox, tell).await;
            Ok(())
        });
        if let Err(failure) = ended {
            tracing::warn!("the clients of the lesson ended: {failure}");
        }
    };
    thread::Builder::new().name("lesson".into()).spawn(body).expect("a thread can be spawned");
    orders
}

struct LessonClients {
    scenario: Scenario,
    bootstrap: Target,
    producers: SortedMap<NodeId, RunningProducer>,
    /// The scenario's consumers and applications (clients that consume and then process records), by client ID.
    /// Includes those that are not running.
    consumers: SortedMap<NodeId, Member>,
    /// The state of each source of background traffic in the scenario, as (time at which its next record is due, number
    /// of records sent).
    traffic: Vec<(Instant, usize)>,
    random: fastrand::Rng,
}

impl LessonClients {
    fn open(scenario: Scenario, bootstrap: Target, clock: Clock) -> Outcome<Self> {
        let mut producers = SortedMap::new();
        for config in scenario.producers() {
            producers.insert(config.id, RunningProducer::traced(&bootstrap, config.clone(), clock)?);
        }
        let mut consumers = SortedMap::new();
        for config in scenario.clients.iter().filter(|client| client.kind().reads()) {
            let mut member = Member::new(config.clone(), clock);
            if !scenario.spare.contains(&config.id()) {
                member.begin(&bootstrap).map_err(Failure::new)?;
            }
            consumers.insert(config.id(), member);
        }
        let traffic = scenario.traffic.iter().map(|_| (Instant::now(), 0)).collect();
        let random = fastrand::Rng::with_seed(random_u64());
        Ok(Self { scenario, bootstrap, producers, consumers, traffic, random })
    }

    async fn run(&mut self, mut inbox: mpsc::UnboundedReceiver<Order>, tell: impl Fn(ClientsReport)) {
        let mut tick = interval(TICK);
        tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            select! {
                order = inbox.recv() => match order {
                    Some((action, reply)) => {
                        let _ = reply.send(self.act(action).await);
                    }
                    None => break,
                },
                _ = tick.tick() => self.make_traffic().await,
            }
            tell(self.take_report());
        }
    }

    async fn act(&mut self, action: Action) -> Result<(), String> {
        let bootstrap = &self.bootstrap;
        let consumers = &mut self.consumers;
        match action {
            Action::Produce { producer, topic, partition, key, value } => {
                let producer = producer.or(self.producers.keys().next().copied());
                let producer = producer.and_then(|id| self.producers.get(&id)).ok_or("there is no such producer")?;
                let record = Record {
                    topic,
                    partition,
                    key: key.map(Bytes::from),
                    value: Some(value.into()),
                    ..Record::default()
                };
                producer.send(record).await.map(|_| ()).map_err(|failure| failure.to_string())
            }
            Action::AddConsumer { consumer: None } => {
                let spare = consumers.values_mut().find(|member| !member.runs());
                spare.ok_or("every consumer of this lesson is already running")?.start(bootstrap)
            }
            Action::AddConsumer { consumer: Some(node) } | Action::Start { node } => {
                member(consumers, node)?.start(bootstrap)
            }
            Action::RemoveConsumer { consumer: node } | Action::Stop { node } => member(consumers, node)?.stop(),
            Action::Kill { node } => member(consumers, node)?.kill(),
            Action::TellConsumer { consumer, command } => member(consumers, consumer)?.send_command(command),
            Action::Pause { .. } | Action::Resume { .. } => {
                Err("a lesson's clients share one process, so a single client cannot be paused: kill it instead".into())
            }
            _ => Err("a lesson's clients cannot perform this action".into()),
        }
    }

    /// Produces the scenario's background load. Each traffic source whose next record is due sends one record. A source
    /// with several producers uses them in round-robin order.
    async fn make_traffic(&mut self) {
        for (i, traffic) in self.scenario.traffic.iter().enumerate() {
            let (due, count) = &mut self.traffic[i];
            if *due > Instant::now() || traffic.producers.is_empty() {
                continue;
            }
            *due = Instant::now() + Duration::from_millis(traffic.every_ms);
            *count += 1;
            if let Some(producer) = self.producers.get(&traffic.producers[*count % traffic.producers.len()]) {
                // The producer's view reports send errors.
                let _ = producer.send(record(traffic, *count, &mut self.random)).await;
            }
        }
    }

    fn take_report(&mut self) -> ClientsReport {
        let mut report = ClientsReport::default();
        for producer in self.producers.values() {
            producer.deliveries();
            report.events.extend(producer.take_events());
            report.clients.push(ClientView::Producer(producer.view()));
        }
        for member in self.consumers.values_mut() {
            member.poll(&mut report);
        }
        report.events.sort_by_key(|event| event.at);
        report
    }
}

fn member(members: &mut SortedMap<NodeId, Member>, id: NodeId) -> Result<&mut Member, String> {
    members.get_mut(&id).ok_or_else(|| format!("{id} is not a consumer"))
}

fn record(traffic: &Traffic, count: usize, random: &mut fastrand::Rng) -> Record {
    let key = (!traffic.keys.is_empty()).then(|| traffic.keys[random.usize(..traffic.keys.len())].clone());
    Record {
        topic: traffic.topic.clone(),
        key: key.map(Bytes::from),
        value: Some(traffic.value(count).unwrap_or_else(|| format!("order {}", count + 1)).into()),
        ..Record::default()
    }
}
