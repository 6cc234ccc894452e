//! Settings from `KAFKA_*` variables, by the rules of the `apache/kafka` image (`KafkaDockerWrapper` and its `configure` script).

use std::ffi::OsString;

use crate::failure::{Failure, Outcome};

type Pairs = Vec<(String, String)>;

/// Variables that configure the JVM or logging in the image, after `KAFKA_`.
const NOT_SETTINGS: &str = "VERSION HEAP_OPTS LOG4J_OPTS OPTS JMX_OPTS JVM_PERFORMANCE_OPTS GC_LOG_OPTS JMX_HOSTNAME \
                            LOG4J_ROOT_LOGLEVEL LOG4J_LOGGERS TOOLS_LOG4J_LOGLEVEL";

/// A single node for local use. It applies when neither a file nor a variable gives the node a role.
const SINGLE_NODE: &str = "process.roles=broker,controller
node.id=1
controller.listener.names=CONTROLLER
listeners=PLAINTEXT://:9092,CONTROLLER://localhost:9093
advertised.listeners=PLAINTEXT://localhost:9092
controller.quorum.bootstrap.servers=localhost:9093
log.dirs=/tmp/kraft-combined-logs
offsets.topic.replication.factor=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
";

/// The settings among these variables, sorted by key.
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

/// One underscore stands for a dot, two for an underscore, and three for a hyphen.
fn key_of(variable: &str) -> Option<String> {
    let name = variable.strip_prefix("KAFKA_")?;
    let is_the_labs = name == "LAB" || name.starts_with("LAB_");
    if is_the_labs || NOT_SETTINGS.split(' ').any(|excluded| excluded == name) {
        return None;
    }
    Some(name.to_lowercase().replace('_', ".").replace("...", "-").replace("..", "_"))
}

/// The settings of a file, if there is one, overridden by those of the variables.
pub(crate) fn merge(file: Option<Pairs>, variables: &[(String, String)]) -> Pairs {
    let variable = |key: &str| variables.iter().find(|(known, _)| known == key).map(|(_, value)| value);
    let mut pairs = match file {
        Some(pairs) => pairs,
        None if variable("process.roles").is_none() => super::parse(SINGLE_NODE),
        None => Vec::new(),
    };
    pairs.retain(|(key, _)| variable(key).is_none());
    pairs.extend_from_slice(variables);
    let has_listeners = pairs.iter().any(|(key, _)| key == super::LISTENERS);
    if let Some(advertised) = variable("advertised.listeners").filter(|_| !has_listeners) {
        pairs.push((
            super::LISTENERS.into(),
            advertised.split(',').map(on_all_interfaces).collect::<Vec<_>>().join(","),
        ));
    }
    pairs
}

/// Replaces the host of `NAME://HOST:PORT` with `0.0.0.0`.
fn on_all_interfaces(listener: &str) -> String {
    match (listener.split_once("://"), listener.rsplit_once(':')) {
        (Some((name, _)), Some((_, port))) => format!("{name}://0.0.0.0:{port}"),
        _ => listener.into(),
    }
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
        let file = parse(&format!("{SINGLE_NODE}num.partitions=3\nnode.id=7"));
        let node = read(&merge(Some(file), &variables)).unwrap().node;
        assert_eq!((node.num_partitions, node.node_id.0), (6, 7));
        let node = read(&merge(None, &variables)).unwrap().node;
        assert_eq!((node.num_partitions, node.node_id.0, node.voters.len()), (6, 1, 1));
    }

    #[test]
    fn listeners_default_to_the_advertised_ports() {
        let variables = parse("process.roles=broker\nadvertised.listeners=A://kafka:1,B://[::1]:2");
        assert_eq!(merge(None, &variables).pop().unwrap().1, "A://0.0.0.0:1,B://0.0.0.0:2");
    }
}
