//! Reads the state of applications and of the systems outside Kafka for goal expressions.

use lab_runtime::view::{
    ApplicationView, AttemptCounts, ClusterView, ExternalKind, ExternalView, JoinKind, JoinView, ProcessState,
    ServiceView, StoreView, TaskView,
};

use super::Value;

/// Converts `text`, such as a record's value, to a value of the expression language in which lessons write their goals.
/// Returns an integer if `text` parses as one, so that expressions can compare and add it. Otherwise returns a string.
pub(super) fn number_or_text(text: &str) -> Value {
    text.parse::<i64>().map_or_else(|_| text.into(), Value::Int)
}

/// Returns the application's state stores, or none if the application's process is down.
pub(super) fn stores(application: &ApplicationView) -> impl Iterator<Item = &StoreView> {
    application.topology.iter().filter(|_| application.consumer.process != ProcessState::Down).flat_map(|it| &it.stores)
}

/// Returns the application's standby tasks or its active ones, or none if its process is down.
pub(super) fn tasks(application: &ApplicationView, are_standby: bool) -> impl Iterator<Item = &TaskView> {
    let running = application.streams.iter().filter(|_| application.consumer.process != ProcessState::Down);
    running.flat_map(|it| &it.tasks).filter(move |task| task.is_standby == are_standby)
}

pub(super) fn entries(application: &ApplicationView) -> impl Iterator<Item = &(String, String)> {
    stores(application).flat_map(|store| &store.entries)
}

pub(super) fn attempts(application: &ApplicationView) -> impl Iterator<Item = &AttemptCounts> {
    application.topology.iter().flat_map(|topology| &topology.attempts)
}

pub(super) fn external(view: &ClusterView, kind: ExternalKind) -> Option<&ExternalView> {
    view.externals.iter().find(|external| external.kind == kind)
}

pub(super) fn join(application: &ApplicationView) -> Option<&JoinView> {
    application.topology.as_ref()?.join.as_ref()
}

/// Returns the task whose part of the joined table holds `key`.
pub(super) fn task_of(application: &ApplicationView, key: &str) -> Option<i32> {
    join(application).filter(|join| join.kind == JoinKind::Table)?;
    stores(application).find(|store| store.entries.iter().any(|(known, _)| known == key)).map(|store| store.task)
}

/// Returns the class of the exception that stopped the application.
pub(super) fn error(application: &ApplicationView) -> Option<&str> {
    application.topology.as_ref()?.error.as_ref()?.split(':').next()
}

pub(super) fn is_idle(task: &ApplicationView) -> bool {
    task.task_status() == Some("RUNNING") && task.connector().is_some_and(|it| it.is_idle)
}

/// Counts the tasks of `connector` for which `matches` holds.
pub(super) fn count_tasks(view: &ClusterView, connector: &str, matches: fn(&ApplicationView) -> bool) -> usize {
    view.applications().filter(|it| it.connector().is_some_and(|it| it.name == connector) && matches(it)).count()
}

/// Returns the application's state as a service, unless its process is down and so holds no events.
pub(super) fn running_service(application: &ApplicationView) -> Option<&ServiceView> {
    application.service().filter(|_| application.consumer.process != ProcessState::Down)
}
