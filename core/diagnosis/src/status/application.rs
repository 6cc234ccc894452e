//! The problems of applications that are built from processors, and of the systems outside Kafka that they use.

use lab_common::text::count;
use lab_runtime::{
    trace::Names,
    view::{
        ApplicationPhase, ApplicationView, ClusterView, ExternalKind, ExternalView, ProcessState, RecordInProgress,
        SourceKind, TopologyView, Wiring,
    },
};

use super::{Health, Level, Problem};

/// Returns each simulated application that is defined as a chain of processing steps, together with that chain (its
/// topology).
pub fn topologies(view: &ClusterView) -> impl Iterator<Item = (&ApplicationView, &TopologyView)> {
    view.applications().filter_map(|application| Some((application, application.topology.as_deref()?)))
}

/// Whether the application is running or has run before, as opposed to waiting for its first start.
pub fn has_run(application: &ApplicationView) -> bool {
    let consumer = &application.consumer;
    consumer.process != ProcessState::Down
        || consumer.read > 0
        || application.service().is_some_and(|service| service.is_deployed)
        || !consumer.positions.is_empty()
        || application.producer.producer_id >= 0
        || application.phase == ApplicationPhase::Closing
        || application.topology.as_ref().is_some_and(|topology| topology.record.is_some())
}

/// Returns the application's state as a lowercase word, such as `running` or `blocked`, and whether that state
/// indicates a problem.
pub fn state(application: &ApplicationView) -> (&'static str, bool) {
    match application.consumer.process {
        ProcessState::Alive if blocking_record(application).is_some() => ("blocked", true),
        ProcessState::Alive if application.phase == ApplicationPhase::Restoring => ("restoring", false),
        process => process_state(process),
    }
}

/// Returns the state as a lowercase word, such as `running`, and a flag that is true if the process is paused or down.
fn process_state(process: ProcessState) -> (&'static str, bool) {
    match process {
        ProcessState::Alive => ("running", false),
        process => (process.name(), process != ProcessState::Stopping),
    }
}

/// Returns the most serious problem of any simulated application, or of an external system such as a database that the
/// applications use. Returns `None` if there is no problem.
///
/// The result's `symptom` must not give away its `cause`, because a troubleshooting lesson shows the learner only the
/// symptom.
pub(super) fn problem(view: &ClusterView) -> Option<Health> {
    let external = unavailable_external(view);
    if external.as_ref().is_some_and(|health| health.level == Level::Outage) {
        return external;
    }
    let special = service_problem(view).or_else(|| failed_task(view));
    special
        .or_else(|| blocked(view))
        .or_else(|| failed(view))
        .or_else(|| restoring(view))
        .or(external)
        .or_else(|| stopped(view))
}

fn running(view: &ClusterView) -> impl Iterator<Item = (&ApplicationView, &TopologyView)> {
    topologies(view).filter(|(application, _)| application.consumer.process == ProcessState::Alive)
}

/// Returns the failed record that is blocking the application's later input while it is retried, if any. Retries
/// through a retry topic or a queue block nothing, so they do not count.
pub fn blocking_record(application: &ApplicationView) -> Option<&RecordInProgress> {
    let topology = application.topology.as_deref()?;
    let consumer = &application.consumer;
    let record = topology.record.as_ref()?;
    let is_retry_topic = topology.retry_topics.iter().any(|(topic, _)| *topic == *record.partition.topic);
    let is_rewound = || consumer.positions.iter().any(|it| it.name == record.partition && it.position <= record.offset);
    let is_retried = match record.exception {
        Some(_) => is_rewound(),
        None => {
            record.attempt > 1 && application.phase == ApplicationPhase::Processing && consumer.working_on.is_some()
        }
    };
    (is_retried && !is_retry_topic && topology.source != SourceKind::Queue).then_some(record)
}

/// Returns the error that made the application stop while processing a record, as happens with the setting
/// `on-error=stop`. Returns `None` for an application that is running or that shut down cleanly.
pub fn fatal_error(application: &ApplicationView) -> Option<&str> {
    let is_interrupted = application.phase == ApplicationPhase::Closing && application.consumer.working_on.is_some();
    // A join can fail before its first record.
    let of_join = application.topology.as_ref().filter(|it| it.join.is_some()).and_then(|it| it.error.as_deref());
    let of_join = of_join.and_then(|error| error.split(':').next());
    of_join.or(application.consumer.last_error.as_deref().filter(|_| is_interrupted))
}

/// Reports blocked sources, or else a service that is down or paused.
fn service_problem(view: &ClusterView) -> Option<Health> {
    let blocked: Vec<_> = running(view).filter_map(|(it, _)| it.service()).filter(|it| it.blocked > 0).collect();
    if let Some(first) = blocked.first() {
        let symptom =
            format!("{} {} blocked", count(blocked.len(), "source"), if blocked.len() == 1 { "is" } else { "are" });
        let callee = first.blocked_by.as_ref().map_or("the broker".into(), |name| format!("application {name}"));
        return Some(Health::new(
            Problem::Application,
            Level::Outage,
            symptom,
            format!("events are waiting for {callee}"),
        ));
    }
    let services = view.applications().filter_map(|it| Some((&it.consumer, it.service()?)));
    let (client, service) = services.filter(|(_, it)| it.is_deployed).find(|(it, _)| process_state(it.process).1)?;
    let cause = match service.wiring {
        _ if service.is_source => "it sends no events",
        Wiring::Direct => "the next call to it will block",
        Wiring::Topic => "its events wait in the topic",
    };
    Some(
        Health::new(
            Problem::Application,
            Level::Degraded,
            format!("Application {} is {}", client.name, client.process.name()),
            cause,
        )
        .caused_by(client.id),
    )
}

fn failed_task(view: &ClusterView) -> Option<Health> {
    topologies(view).find_map(|(_, topology)| {
        let connector = topology.connector.as_ref()?;
        let exception = topology.error.as_ref()?.split(':').next()?;
        let symptom = format!("A task of connector {} has failed", connector.name);
        Some(Health::new(
            Problem::Application,
            Level::Outage,
            symptom,
            format!("it threw {exception}, and stays stopped until it is restarted"),
        ))
    })
}

/// Whether an application with this `topology` cannot process records without `external`.
pub fn needs(topology: &TopologyView, external: &ExternalView) -> bool {
    match external.kind {
        ExternalKind::Database => topology.source == SourceKind::Table || !topology.tables.is_empty(),
        ExternalKind::QueueBroker => topology.source == SourceKind::Queue || !topology.queues.is_empty(),
        // Applications cache the schemas that they have used, so they may not need the registry.
        ExternalKind::SchemaRegistry => false,
    }
}

fn unavailable_external(view: &ClusterView) -> Option<Health> {
    let problem = |external: &ExternalView| {
        let cause = format!("{} is {}", view.name(external.id), external.process.name());
        match running(view).find(|(_, topology)| needs(topology, external)) {
            Some((it, _)) => Health::new(
                Problem::Application,
                Level::Outage,
                format!("{} cannot process records", subject(it)),
                cause,
            ),
            None => Health::new(Problem::Application, Level::Degraded, "A dependency is unavailable", cause),
        }
    };
    let unavailable = view.externals.iter().filter(|it| process_state(it.process).1);
    unavailable.map(|it| problem(it).caused_by(it.id)).min_by_key(|health| health.level != Level::Outage)
}

fn blocked(view: &ClusterView) -> Option<Health> {
    running(view).find_map(|(application, topology)| {
        let record = blocking_record(application)?;
        let who = view.name(application.consumer.id);
        let symptom = format!("{} is not advancing", subject(application));
        if topology.source != SourceKind::Topics {
            return Some(Health::new(
                Problem::Application,
                Level::Outage,
                symptom,
                format!("{who} is retrying a record that failed"),
            ));
        }
        let cause = format!("the partition is blocked while {who} retries offset {}", record.offset);
        let health =
            Health::new(Problem::Application, Level::Outage, format!("{symptom} on {}", record.partition), cause);
        Some(Health { partition: Some(record.partition.clone()), ..health })
    })
}

/// Finds the first application that an error has stopped, and reports it as an outage. An application is skipped if
/// another instance in its consumer group is still running. Returns `None` if there is nothing to report.
fn failed(view: &ClusterView) -> Option<Health> {
    topologies(view).find_map(|(application, _)| {
        let consumer = &application.consumer;
        let error = fatal_error(application)?;
        let is_replaced = running(view).any(|(other, _)| {
            other.consumer.id != consumer.id
                && consumer.group_id.is_some()
                && other.consumer.group_id == consumer.group_id
        });
        let cause = format!("{} has failed ({error})", view.name(consumer.id));
        (!is_replaced).then(|| {
            Health::new(
                Problem::Application,
                Level::Outage,
                format!("{} is not advancing", subject(application)),
                cause,
            )
            .caused_by(consumer.id)
        })
    })
}

fn restoring(view: &ClusterView) -> Option<Health> {
    let (application, topology) = running(view).find(|(it, _)| it.phase == ApplicationPhase::Restoring)?;
    let what = if topology.source == SourceKind::Table { "position" } else { "state store" };
    let cause = format!("it is restoring its {what} from {}", topology.changelog.as_ref()?);
    Some(Health::new(
        Problem::Application,
        Level::Outage,
        format!("Application {} is not processing yet", application.consumer.name),
        cause,
    ))
}

/// Reports an application that has been started and is now down or paused.
fn stopped(view: &ClusterView) -> Option<Health> {
    let mut consumers = topologies(view).filter(|(it, _)| has_run(it)).map(|(it, _)| &it.consumer);
    let consumer = consumers.find(|it| process_state(it.process).1)?;
    let cause = format!("{} is {}", view.name(consumer.id), consumer.process.name());
    Some(Health::new(Problem::Application, Level::Degraded, "Pipeline degraded", cause).caused_by(consumer.id))
}

/// Returns the name that begins a health message about `application`. This is its consumer group, as in `Group
/// billing`, if the group has a different name. Otherwise it is the application, as in `Application T1`.
fn subject(application: &ApplicationView) -> String {
    match &application.consumer.group_id {
        Some(group) if *group != application.consumer.name => format!("Group {group}"),
        _ => format!("Application {}", application.consumer.name),
    }
}
