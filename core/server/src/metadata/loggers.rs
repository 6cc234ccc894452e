//! A node's loggers (Kafka: `LoggingController`, `RuntimeLoggerManager`). The lab has only `root`. Its level is stored
//! until the node stops and can be described, but does not affect logging.

use lab_common::{id::NodeId, sorted::SortedMap};
use lab_protocol::{config::value, wire::error::ErrorCode};
use lab_runtime::trace::EventKind;

use super::alter_configs::{APPEND, DELETE, KeyChange, Rejection, SET, SUBTRACT};

pub(crate) const ROOT: &str = "root";
const WITHOUT_EFFECT: &str = "the lab's logging ignores this level, so it has no effect";
/// The valid log levels, in alphabetical order (Kafka: `LogLevelConfig`).
const LEVELS: [&str; 6] = ["DEBUG", "ERROR", "FATAL", "INFO", "TRACE", "WARN"];

#[derive(Clone, Debug, PartialEq)]
pub struct Loggers {
    levels: SortedMap<&'static str, String>,
    news: Vec<EventKind>,
}

impl Default for Loggers {
    fn default() -> Self {
        Self { levels: SortedMap::from([(ROOT, "INFO".to_owned())]), news: Vec::new() }
    }
}

impl Loggers {
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&'static str, &str)> {
        self.levels.iter().map(|(name, level)| (*name, level.as_str()))
    }

    /// Removes and returns the trace events for the log level changes made since the last call.
    pub(crate) fn take_events(&mut self) -> Vec<EventKind> {
        std::mem::take(&mut self.news)
    }

    /// Applies the log level `changes` of an IncrementalAlterConfigs request, either all or none. With `validate_only`,
    /// only checks them.
    ///
    /// # Errors
    /// The request's `resource` name is not this node's id (`node`), or a change is invalid.
    pub(crate) fn change(
        &mut self,
        node: NodeId,
        resource: &str,
        changes: &[KeyChange],
        validate_only: bool,
    ) -> Result<(), Rejection> {
        match value::int(resource) {
            None => return reject(format!("Node id must be an integer, but it is: {resource}")),
            Some(id) if id != node.0 => {
                return reject(format!("Unexpected node id. Expected {node}, but received {id}"));
            }
            Some(_) => {}
        }
        changes.iter().try_for_each(|change| self.check(change))?;
        if !validate_only {
            for change in changes.iter().filter(|change| change.operation == SET) {
                if let Some(level) = self.levels.get_mut(change.name.as_str()) {
                    level.clone_from(change.value.as_ref().expect("checked above"));
                    self.news.push(EventKind::ConfigChanged {
                        resource: format!("logger {} of node {node}", change.name),
                        topic: None,
                        of_brokers: false,
                        key: "level".into(),
                        value: change.value.clone(),
                        without_effect: Some(WITHOUT_EFFECT.into()),
                    });
                }
            }
        }
        Ok(())
    }

    fn check(&self, KeyChange { name, operation, value }: &KeyChange) -> Result<(), Rejection> {
        let not_allowed =
            |operation: &str| reject(format!("{operation} operation is not allowed for the BROKER_LOGGER resource"));
        match *operation {
            SET | DELETE => {}
            APPEND => return not_allowed("APPEND"),
            SUBTRACT => return not_allowed("SUBTRACT"),
            other => {
                return reject(format!("Unknown operation type {other} is not allowed for the BROKER_LOGGER resource"));
            }
        }
        if !self.levels.contains_key(name.as_str()) {
            return Err((ErrorCode::InvalidConfig, Some(format!("Logger {name} does not exist!"))));
        }
        if *operation == DELETE {
            return match name.as_str() {
                ROOT => reject("Removing the log level of the root logger is not allowed".into()),
                _ => Ok(()),
            };
        }
        let level = value.as_deref().unwrap_or_default();
        if LEVELS.contains(&level) {
            return Ok(());
        }
        let why = format!(
            "Cannot set the log level of {name} to {level} as it is not a supported log level. Valid log levels are {}",
            LEVELS.join(", ")
        );
        Err((ErrorCode::InvalidConfig, Some(why)))
    }
}

fn reject(why: String) -> Result<(), Rejection> {
    Err((ErrorCode::InvalidRequest, Some(why)))
}
