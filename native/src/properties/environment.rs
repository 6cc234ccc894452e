//! Settings from `KAFKA_*` variables, by the rules of the `apache/kafka` image (`KafkaDockerWrapper` and its `configure` script).

use std::ffi::OsString;

use crate::failure::{Failure, Outcome};

type Pairs = Vec<(String, String)>;

const ADVERTISED: &str = "advertised.listeners";

/// The `KAFKA_*` environment variables that are not broker settings, separated by spaces and without the prefix. The
/// `apache/kafka` Docker image uses them for other purposes, such as JVM options and logging.
const NOT_SETTINGS: &str = "VERSION HEAP_OPTS LOG4J_OPTS OPTS JMX_OPTS JVM_PERFORMANCE_OPTS GC_LOG_OPTS JMX_HOSTNAME \
                            LOG4J_ROOT_LOGLEVEL LOG4J_LOGGERS TOOLS_LOG4J_LOGLEVEL";

/// The default settings for a local cluster of one node that is both broker and controller. They apply when no
/// `server.properties` is given and `KAFKA_PROCESS_ROLES` is not set.
const SINGLE_NODE: &str = "process.roles=broker,controller
node.id=1
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=localhost:9093
log.dir=/tmp/kraft-combined-logs
offsets.topic.replication.factor=1
share.coordinator.state.topic.replication.factor=1
share.coordinator.state.topic.min.isr=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
";

const SINGLE_ADVERTISED: &str = "PLAINTEXT://localhost:9092";
const SINGLE_CONTROLLER: &str = "CONTROLLER://localhost:9093";

/// Converts the `KAFKA_*` environment variables into settings, sorted by key.
pub(crate) fn settings(variables: impl Iterator<Item = (OsString, OsString)>) -> Outcome<Pairs> {
    let mut pairs = Vec::new();
    for (name, value) in variables {
        let Some(key) = name.to_str().and_then(key_of) else { continue };
        let value = value.into_string().map_err(|_| Failure::new(format!("{} is not valid UTF-8", name.display())))?;
        pairs.push((key, value));
    }
    pairs.sort();
    Ok(pairs)
}

/// Converts a variable name into a config key, or returns `None` if the variable is not a setting. One underscore
/// stands for a dot, two for an underscore, and three for a hyphen.
fn key_of(variable: &str) -> Option<String> {
    let name = variable.strip_prefix("KAFKA_")?;
    let is_the_labs = name == "LAB" || name.starts_with("LAB_");
    if is_the_labs || NOT_SETTINGS.split(' ').any(|excluded| excluded == name) {
        return None;
    }
    Some(name.to_lowercase().replace('_', ".").replace("...", "-").replace("..", "_"))
}

/// Combines the settings of a properties `file` with `variables`, the settings from the environment, which take
/// precedence. If there is no file and no variable sets `process.roles`, the defaults for a single-node cluster take
/// the file's place.
///
/// If a variable sets `advertised.listeners` and nothing sets `listeners`, then `listeners` is set to the advertised
/// ports on all interfaces.
pub(crate) fn merge(file: Option<Pairs>, variables: &[(String, String)]) -> Pairs {
    let variable = |key: &str| variables.iter().find(|(known, _)| known == key).map(|(_, value)| value);
    let mut pairs = match file {
        Some(pairs) => pairs,
        None if variable("process.roles").is_none() => {
            let mut defaults = single_node(variable(super::LISTENERS).is_some(), variable(ADVERTISED));
            // The default address may belong to another cluster than the given voters.
            let has_voters = variable("controller.quorum.voters").is_some_and(|voters| !voters.is_empty());
            defaults.retain(|(key, _)| !has_voters || key != super::BOOTSTRAP_SERVERS);
            defaults
        }
        None => Vec::new(),
    };
    pairs.retain(|(key, _)| variable(key).is_none());
    pairs.extend_from_slice(variables);
    let has_listeners = pairs.iter().any(|(key, _)| key == super::LISTENERS);
    if let Some(advertised) = variable(ADVERTISED).filter(|_| !has_listeners) {
        pairs.push((super::LISTENERS.into(), on_all_interfaces(advertised)));
    }
    pairs
}

/// Returns [`SINGLE_NODE`], plus default listeners unless `has_listeners` is set.
///
/// By default, the controller binds `localhost:9093`, and the broker binds its advertised ports on all interfaces.
/// `advertised` is the user's `advertised.listeners`, and defaults to `PLAINTEXT://localhost:9092`.
fn single_node(has_listeners: bool, advertised: Option<&String>) -> Pairs {
    let mut pairs = super::parse(SINGLE_NODE);
    if !has_listeners {
        let advertised = advertised.map_or(SINGLE_ADVERTISED, String::as_str);
        pairs.push((ADVERTISED.into(), advertised.into()));
        pairs.push((super::LISTENERS.into(), format!("{},{SINGLE_CONTROLLER}", on_all_interfaces(advertised))));
    }
    pairs
}

/// Returns the comma-separated list `listeners` with the host of each `NAME://HOST:PORT` replaced by `0.0.0.0`, so that
/// it binds all interfaces.
fn on_all_interfaces(listeners: &str) -> String {
    let replace = |listener: &str| match (listener.split_once("://"), listener.rsplit_once(':')) {
        (Some((name, _)), Some((_, port))) => format!("{name}://0.0.0.0:{port}"),
        _ => listener.into(),
    };
    listeners.split(',').map(replace).collect::<Vec<_>>().join(",")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::properties::{parse, read};

    #[test]
    fn variable_names_become_keys() {
        assert_eq!(key_of("KAFKA_NUM_PARTITIONS").unwrap(), "num.partitions");
        assert_eq!(key_of("KAFKA_ABC__DEF___GHI_JK").unwrap(), "abc_def-ghi.jk");
        for other in ["KAFKA_HEAP_OPTS", "KAFKA_LOG4J_LOGGERS", "KAFKA_LAB_LOG", "KAFKA_LAB", "kafka_node_id", "PATH"] {
            assert_eq!(key_of(other), None, "{other}");
        }
    }

    #[test]
    fn variables_override_the_file_and_the_single_node() {
        let variables = parse("num.partitions=6");
        let file = [single_node(false, None), parse("num.partitions=3\nnode.id=7")].concat();
        let node = read(&merge(Some(file), &variables)).unwrap().node;
        assert_eq!((node.num_partitions, node.node_id.0), (6, 7));
        let node = read(&merge(None, &variables)).unwrap().node;
        assert_eq!((node.num_partitions, node.node_id.0, node.voters.len()), (6, 1, 1));
    }

    #[test]
    fn the_single_node_follows_related_variables() {
        let config = |variables: &str| read(&merge(None, &parse(variables))).unwrap();
        assert_eq!(config("log.dir=/data").data_dir.to_str(), Some("/data"));
        assert_eq!(config("advertised.listeners=PLAINTEXT://h:29092").broker_listeners[0].port, 29092);
        assert_eq!(config("listeners=PLAINTEXT://h:7,CONTROLLER://:9093").node.advertised.to_string(), "h:7");
    }

    #[test]
    fn listeners_default_to_the_advertised_ports() {
        let variables = parse("process.roles=broker\nadvertised.listeners=A://kafka:1,B://[::1]:2");
        assert_eq!(merge(None, &variables).pop().unwrap().1, "A://0.0.0.0:1,B://0.0.0.0:2");
    }
}
