//! Settings from `KAFKA_*` variables and a mounted file, by the rules of the `apache/kafka` image (`KafkaDockerWrapper`
//! and its `configure` script).

use std::{
    ffi::OsString,
    io::ErrorKind,
    path::{Path, PathBuf},
};

use super::{bitnami, java, log_dirs, secret_files, security, volume};
use crate::base::{
    failure::{Failure, Outcome, While},
    java_options::JavaOptions,
};

type Pairs = Vec<(String, String)>;

const ADVERTISED: &str = "advertised.listeners";
const ROLES: &str = "process.roles";
const VOTERS: &str = "controller.quorum.voters";

/// Where the `apache/kafka` image and Bitnami's image expect a mounted file, relative to the root directory.
const MOUNTED: &str = "mnt/shared/config/server.properties";
const MOUNTED_FOR_BITNAMI: [&str; 2] =
    ["bitnami/kafka/config/server.properties", "opt/bitnami/kafka/config/server.properties"];

/// The `KAFKA_*` environment variables that are not broker settings, separated by spaces and without the prefix. The
/// `apache/kafka` Docker image uses them for other purposes, such as JVM options and logging, and `KAFKA_HOME` names
/// Apache Kafka's directory.
const NOT_SETTINGS: &str = "VERSION HEAP_OPTS LOG4J_OPTS OPTS JMX_OPTS JVM_PERFORMANCE_OPTS GC_LOG_OPTS JMX_HOSTNAME \
                            LOG4J_ROOT_LOGLEVEL LOG4J_LOGGERS TOOLS_LOG4J_LOGLEVEL HOME";

/// The default settings for a local cluster of one node that is both broker and controller. They apply when no
/// `server.properties` is given and `KAFKA_PROCESS_ROLES` is not set.
const SINGLE_NODE: &str = "process.roles=broker,controller
node.id=1
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=localhost:9093
";
const SINGLE_NODE_DIR: &str = "/tmp/kraft-combined-logs";

/// The settings with which the internal topics need only one broker.
const ONE_REPLICA: &str = "offsets.topic.replication.factor=1
share.coordinator.state.topic.replication.factor=1
share.coordinator.state.topic.min.isr=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
";

const SINGLE_ADVERTISED: &str = "PLAINTEXT://localhost:9092";
const SINGLE_CONTROLLER: &str = "CONTROLLER://localhost:9093";

/// The settings that a node reads from environment variables. The default value has none.
#[derive(Default)]
pub(crate) struct Environment {
    pub(crate) variables: Vec<Variable>,
    pub(crate) warnings: Vec<String>,
    pub(crate) java: JavaOptions,
    /// Whether the configuration is read only to format a directory, which needs no JAAS file.
    pub(crate) only_formats: bool,
    /// The root directory of the container, if the variables were read.
    pub(crate) root: Option<PathBuf>,
}

impl Environment {
    /// Reads this process's variables, and the files that they name in the container whose root directory is `root`.
    pub(crate) fn read(root: &Path) -> Outcome<Self> {
        let mut variables = settings(std::env::vars_os())?;
        let mut warnings = secret_files::apply(&mut variables, root)?;
        warnings.extend(variables.iter().flat_map(|one| one.warnings.clone()));
        Ok(Self { variables, warnings, java: JavaOptions::of_process(), only_formats: false, root: Some(root.into()) })
    }

    /// Returns the settings of a node that has no file.
    pub(crate) fn without_file(&self) -> Outcome<Pairs> {
        check_default_node(&self.variables)?;
        let mut pairs = merge(None, &self.variables);
        let has_roles = self.variables.iter().any(|one| one.key == ROLES);
        let default = if has_roles { log_dirs::DEFAULT } else { SINGLE_NODE_DIR };
        if let Some(root) = &self.root
            && let Some(dir) = volume::find(root, &self.variables, default)?
        {
            pairs.push(("log.dirs".into(), dir.display().to_string()));
        }
        Ok(pairs)
    }
}

/// An environment variable that is a setting. It may hold a secret, so the type has no `Debug`.
pub(crate) struct Variable {
    pub(crate) name: String,
    pub(crate) key: String,
    pub(super) value: String,
    pub(super) warnings: Vec<String>,
}

/// Converts the `KAFKA_*` environment variables into settings, sorted by key.
fn settings(environment: impl Iterator<Item = (OsString, OsString)>) -> Outcome<Vec<Variable>> {
    let mut variables = Vec::new();
    for (name, text) in environment {
        let Some((name, key)) = name.to_str().and_then(|name| Some((name, key_of(name)?))) else { continue };
        let text = text.into_string().map_err(|_| Failure::new(format!("{name} is not valid UTF-8")))?;
        // The image writes the variable into server.properties, where Java processes its backslashes.
        let value = java::value(&text).ok_or_else(|| {
            Failure::new(format!("{name}: \\u must be followed by four hex digits"))
                .next("Write a literal backslash as \\\\.")
        })?;
        // In that file, a further line would be a setting of its own.
        if let Some(other) = value.lines().skip(1).find_map(security::key_of_line) {
            return Err(Failure::new(format!("{name} has a line that sets {other}")).next("Use one variable per key."));
        }
        let warning = java::drops_backslash(&text)
            .then(|| format!("{name} loses a backslash, as in a properties file: write a literal one as \\\\"));
        variables.push(Variable { name: name.to_owned(), key, value, warnings: warning.into_iter().collect() });
    }
    variables.sort_by(|a, b| a.name.cmp(&b.name));
    bitnami::check(&variables)?;
    one_per_key(variables)
}

/// Sorts `variables` by key. Of `KAFKA_CFG_X` and `KAFKA_X`, keeps the one of the image that they were written for,
/// which is Bitnami's if `KAFKA_CFG_PROCESS_ROLES` is set.
fn one_per_key(mut variables: Vec<Variable>) -> Outcome<Vec<Variable>> {
    let is_bitnamis = |one: &Variable| one.name.starts_with(bitnami::PREFIX);
    let is_for_bitnami = variables.iter().any(|one| one.key == ROLES && is_bitnamis(one));
    variables.sort_by_key(|one| (one.key.clone(), is_bitnamis(one) != is_for_bitnami));

    let mut kept: Vec<Variable> = Vec::new();
    for other in variables {
        match kept.last_mut().filter(|first| first.key == other.key) {
            None => kept.push(other),
            Some(first) if first.value == other.value => {}
            Some(first) => {
                let conflict = format!("{} and {} give {} different values", first.name, other.name, first.key);
                // The wrong choice could leave the node open to any client.
                if security::concerns_access(&first.key) || is_bitnamis(first) == is_bitnamis(&other) {
                    return Err(Failure::new(conflict).next("Remove one of them."));
                }
                first.warnings.push(format!("{conflict}, so {} is ignored", other.name));
            }
        }
    }
    Ok(kept)
}

/// Returns the `server.properties` that is mounted into a container whose root directory is `root`, if there is one. An
/// empty or unreadable file is returned too, so that the default node does not start in its place.
pub(crate) fn mounted_file(root: &Path) -> Outcome<Option<PathBuf>> {
    let exists = |path: &Path| match path.symlink_metadata() {
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => Ok(false),
        found => found.map(|_| true).doing(|| format!("cannot look for a mounted {}", path.display())),
    };
    let path = root.join(MOUNTED);
    if exists(&path)? {
        return Ok(Some(path));
    }
    for other in MOUNTED_FOR_BITNAMI.map(|other| root.join(other)) {
        if exists(&other)? {
            return Err(Failure::new(format!("{} is mounted for Bitnami's image, and is not read", other.display()))
                .next(format!("Mount it at {}, or give it with --config.", path.display())));
        }
    }
    Ok(None)
}

/// Fails if a node without a file would become the default node, which is open to all, although a variable that is
/// not understood seems to configure its listeners or security.
fn check_default_node(variables: &[Variable]) -> Outcome {
    let is_default = variables.iter().all(|one| one.key != ROLES);
    match variables.iter().find(|one| is_default && security::is_unknown_security_key(&one.key)) {
        None => Ok(()),
        Some(Variable { name, key, .. }) => Err(Failure::new(format!(
            "{name} seems to configure listeners or security, but {key} is not a broker setting"
        ))
        .next("Correct or unset it. The default node, which has no security, does not start in its place.")),
    }
}

/// Returns the likely cause, if there is one among the `variables`, of an error in a node that has no file.
pub(crate) fn likely_mistake(variables: &[Variable]) -> Option<String> {
    let find = |key: &str| variables.iter().find(|one| one.key == key);
    if let (Some(zookeeper), None) = (find("zookeeper.connect"), find(ROLES)) {
        return Some(format!(
            "{} is set, but like Apache Kafka 4, the lab has no ZooKeeper mode. Set KAFKA_PROCESS_ROLES and the other \
             variables of KRaft mode.",
            zookeeper.name
        ));
    }
    let listeners = find(super::LISTENERS).or(find(ADVERTISED))?.value.to_lowercase();
    let names = listeners.split(',').filter_map(|listener| Some(listener.split_once("://")?.0.trim()));
    let mut misread =
        names.filter(|name| name.contains('_')).map(|name| format!("listener.name.{}.", name.replace('_', ".")));
    let Variable { name, key, .. } =
        misread.find_map(|prefix| variables.iter().find(|one| one.key.starts_with(&prefix)))?;
    Some(format!("{name} sets {key}. Write the underscore in a listener's name as two."))
}

/// Converts a variable name into a config key, or returns `None` if the variable is not a setting. One underscore
/// stands for a dot, two for an underscore, and three for a hyphen.
fn key_of(variable: &str) -> Option<String> {
    let name = variable.strip_prefix("KAFKA_")?;
    let is_the_labs = name == "LAB" || name.starts_with("LAB_");
    if is_the_labs || NOT_SETTINGS.split(' ').any(|excluded| excluded == name) {
        return None;
    }
    let convert = |name: &str| name.to_lowercase().replace('_', ".").replace("...", "-").replace("..", "_");
    Some(variable.strip_prefix(bitnami::PREFIX).map_or_else(|| convert(name), |name| bitnami::key(&convert(name))))
}

/// Combines the settings of a properties `file` with `variables`, the settings from the environment, which take
/// precedence. If there is no file and no variable sets `process.roles`, the defaults for a single-node cluster take
/// the file's place.
///
/// If a variable sets `advertised.listeners` and nothing sets `listeners`, then `listeners` is set to the advertised
/// ports on all interfaces.
pub(crate) fn merge(file: Option<Pairs>, variables: &[Variable]) -> Pairs {
    let find = |key: &str| variables.iter().find(|one| one.key == key);
    let variable = |key: &str| find(key).map(|one| &one.value);
    let mut pairs = match (file, find(ROLES)) {
        (Some(pairs), _) => pairs,
        (None, None) => {
            let mut defaults = single_node(variable(super::LISTENERS).is_some(), variable(ADVERTISED));
            // The default address may belong to another cluster than the given voters.
            let has_voters = variable(VOTERS).is_some_and(|voters| !voters.is_empty());
            defaults.retain(|(key, _)| !has_voters || key != super::BOOTSTRAP_SERVERS);
            defaults
        }
        // Compose files for a single Bitnami node leave the internal topics to that image's defaults.
        (None, Some(roles))
            if roles.name.starts_with(bitnami::PREFIX)
                && roles.value.contains("controller")
                && variable(VOTERS).is_some_and(|voters| !voters.contains(',')) =>
        {
            super::parse(ONE_REPLICA)
        }
        (None, Some(_)) => Vec::new(),
    };
    pairs.retain(|(key, _)| variable(key).is_none());
    pairs.extend(variables.iter().map(|one| (one.key.clone(), one.value.clone())));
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
    let mut pairs = [SINGLE_NODE, ONE_REPLICA].map(super::parse).concat();
    pairs.push(("log.dir".into(), SINGLE_NODE_DIR.into()));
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
    use crate::base::properties::{parse, read};

    fn try_variables<'a>(all: impl IntoIterator<Item = (&'a str, &'a str)>) -> Outcome<Vec<Variable>> {
        settings(all.into_iter().map(|(name, value)| (name.into(), value.into())))
    }

    /// Converts `NAME=VALUE` words, whose names lack `KAFKA_`.
    fn variables(text: &str) -> Vec<Variable> {
        let words: Vec<String> = text.split(' ').map(|word| format!("KAFKA_{word}")).collect();
        try_variables(words.iter().map(|word| word.split_once('=').unwrap())).unwrap()
    }

    #[test]
    fn values_have_the_escapes_of_a_properties_file() {
        for (text, expected, warns) in [
            ("a \\\n  b \\\r\n\tc;\n", "a b c;\n", false),
            (r#"u=\"pw\""#, r#"u="pw""#, false),
            (r"BEGIN\nAB\u0043", "BEGIN\nABC", false),
            ("BEGIN\n  ABC==\nEND", "BEGIN\n  ABC==\nEND", false),
            (r"^CN=(\\w+)$", r"^CN=(\w+)$", false),
            ("a\\\\\nb", "a\\\nb", false),
            (r"^CN=(\w+)$", "^CN=(w+)$", true),
            ("ä\\", "ä", true),
        ] {
            let read = try_variables([("KAFKA_A", text)]).unwrap().remove(0);
            assert_eq!((read.value.as_str(), !read.warnings.is_empty()), (expected, warns), "{text}");
        }
        for (text, cause) in [(r"C:\users", "four hex digits"), ("1\nssl.client.auth=required", "one variable per key")]
        {
            assert!(try_variables([("KAFKA_A", text)]).is_err_and(|error| error.to_string().contains(cause)), "{text}");
        }
    }

    #[test]
    fn a_single_bitnami_node_has_internal_topics_with_one_replica() {
        let factor = |text: &str| {
            let pairs = merge(None, &variables(&format!("CFG_PROCESS_ROLES=controller,broker {text}")));
            pairs.into_iter().find(|(key, _)| key == "offsets.topic.replication.factor").map(|(_, value)| value)
        };
        assert_eq!(factor("CFG_CONTROLLER_QUORUM_VOTERS=0@a:1").as_deref(), Some("1"));
        assert_eq!(factor("CFG_CONTROLLER_QUORUM_VOTERS=0@a:1,1@b:1"), None);
    }

    #[test]
    fn variable_names_become_keys() {
        assert_eq!(key_of("KAFKA_NUM_PARTITIONS").unwrap(), "num.partitions");
        assert_eq!(key_of("KAFKA_ABC__DEF___GHI_JK").unwrap(), "abc_def-ghi.jk");
        assert_eq!(
            key_of("KAFKA_CFG_LISTENER_NAME_SASL_SSL_SSL_PROTOCOL").unwrap(),
            "listener.name.sasl_ssl.ssl.protocol"
        );
        for other in [
            "KAFKA_HOME",
            "KAFKA_HEAP_OPTS",
            "KAFKA_LOG4J_LOGGERS",
            "KAFKA_LAB_LOG",
            "KAFKA_LAB",
            "kafka_node_id",
            "PATH",
        ] {
            assert_eq!(key_of(other), None, "{other}");
        }
    }

    #[test]
    fn variables_override_the_file_and_the_single_node() {
        let variables = variables("NUM_PARTITIONS=6");
        let file = [single_node(false, None), parse("num.partitions=3\nnode.id=7")].concat();
        let node = read(&merge(Some(file), &variables)).unwrap().node;
        assert_eq!((node.num_partitions, node.node_id.0), (6, 7));
        let node = read(&merge(None, &variables)).unwrap().node;
        assert_eq!((node.num_partitions, node.node_id.0, node.voters.len()), (6, 1, 1));
    }

    #[test]
    fn the_single_node_follows_related_variables() {
        let config = |text: &str| read(&merge(None, &variables(text))).unwrap();
        assert_eq!(config("LOG_DIR=/data").data_dir.to_str(), Some("/data"));
        assert_eq!(config("ADVERTISED_LISTENERS=PLAINTEXT://h:29092").broker_listeners[0].port, 29092);
        assert_eq!(config("LISTENERS=PLAINTEXT://h:7,CONTROLLER://:9093").node.advertised.to_string(), "h:7");
    }

    #[test]
    fn listeners_default_to_the_advertised_ports() {
        let variables = variables("PROCESS_ROLES=broker ADVERTISED_LISTENERS=A://kafka:1,B://[::1]:2");
        assert_eq!(merge(None, &variables).pop().unwrap().1, "A://0.0.0.0:1,B://0.0.0.0:2");
    }
}
