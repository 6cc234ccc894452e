//! Reads the state of applications and of the systems outside Kafka for goal expressions.

use lab_runtime::view::{
    ApplicationView, AttemptCounts, ClusterView, ExternalKind, ExternalView, ProcessState, StoreView,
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

pub(super) fn entries(application: &ApplicationView) -> impl Iterator<Item = &(String, String)> {
    stores(application).flat_map(|store| &store.entries)
}

pub(super) fn attempts(application: &ApplicationView) -> impl Iterator<Item = &AttemptCounts> {
    application.topology.iter().flat_map(|topology| &topology.attempts)
}

pub(super) fn external(view: &ClusterView, kind: ExternalKind) -> Option<&ExternalView> {
    view.externals.iter().find(|external| external.kind == kind)
}
