//! Parses Kafka's `server.properties` into a [`ServerConfig`], using the table of Kafka's config keys.

mod bitnami;
pub(crate) mod environment;
mod jaas_file;
mod listeners;
mod log_dirs;
pub(crate) mod providers;
mod sasl;
mod secret_files;
mod security;
#[cfg(test)]
mod tests;
mod tuning;
mod volume;

use std::{collections::BTreeMap, fmt, path::PathBuf};

use lab_common::{
    id::{Endpoint, NodeId},
    sorted::SortedSet,
    spelling,
};
use lab_protocol::config::{
    AdvertisedListener, NodeConfig, Voter, fields, java_properties as java,
    table::{self, Scope},
    value,
};
use lab_server::metadata::{configs::Layers, dynamic_config};
use thiserror::Error;

use self::environment::Environment;
pub(crate) use self::{
    jaas_file::JaasFile,
    java::{line, load, set},
    listeners::{LISTENERS, PROTOCOL_MAP},
    sasl::open_oauth,
    security::secured_only_by,
};
use super::remote;

/// The complete configuration for starting a node.
#[derive(Clone, Debug, PartialEq)]
pub struct ServerConfig {
    pub node: NodeConfig,
    pub broker: bool,
    pub controller: bool,
    /// The addresses that the broker binds.
    pub broker_listeners: Vec<Endpoint>,
    /// The names of the listeners in `broker_listeners`, in the same order.
    pub broker_listener_names: Vec<String>,
    /// The addresses that the controller binds, on which it accepts connections from the quorum's voters and observers.
    pub controller_listeners: Vec<Endpoint>,
    /// The names of the listeners in `controller_listeners`, in the same order.
    pub controller_listener_names: Vec<String>,
    /// The address at which other nodes reach this node's controller: its entry in the static voters, or else its
    /// advertised listener. `None` on a node without the controller role.
    pub controller_endpoint: Option<Endpoint>,
    /// The directory of the metadata log: `metadata.log.dir`, or else the first of `log.dirs`.
    pub data_dir: PathBuf,
    /// Warnings about settings that are unknown or have no effect, other than those that only tune Kafka's broker.
    pub warnings: Vec<String>,
}

/// An invalid configuration value.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub(crate) struct BadValue {
    /// Empty if the error concerns several settings, which `allowed` then names.
    pub key: String,
    pub value: String,
    /// The reason that the value is rejected, shown at the end of the error message. It usually describes the values
    /// that the key allows.
    pub allowed: String,
}

impl fmt::Display for BadValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { key, value, allowed } = self;
        if key.is_empty() { f.write_str(allowed) } else { write!(f, "{key}={value} is not allowed: {allowed}") }
    }
}

fn bad(key: &str, value: &str, allowed: impl Into<String>) -> BadValue {
    let value = if security::is_secret(key) { security::HIDDEN } else { value };
    BadValue { key: key.into(), value: value.into(), allowed: allowed.into() }
}

/// Parses a Java properties file into key-value pairs, with trimmed values. The last value of a repeated key wins. A
/// malformed `\u` escape is kept as written.
pub(crate) fn parse(text: &str) -> Vec<(String, String)> {
    let pairs = java::pairs(java::entries(text));
    pairs.into_iter().map(|(key, text)| (key, value::trim(&text).to_owned())).collect()
}

/// Returns a warning for each value in the properties file `text` that contains unescaped UTF-8, which Apache Kafka
/// would read as ISO-8859-1.
pub(crate) fn encoding_warnings(text: &str) -> impl Iterator<Item = String> {
    java::entries(text).into_iter().filter(|entry| entry.is_unescaped).map(|entry| {
        let advice = "write non-ASCII characters as \\uXXXX if both read this file";
        format!("{} is read as UTF-8, but Apache Kafka would read it as ISO-8859-1: {advice}", entry.key)
    })
}

/// Returns the directory of the metadata log from the settings in `pairs`. No other setting is validated, so this works
/// on an otherwise invalid configuration.
pub(crate) fn data_dir(pairs: &[(String, String)]) -> PathBuf {
    let reader = Reader { pairs, node: NodeConfig::default(), warnings: Vec::new() };
    log_dirs::written(|key| reader.get(key)).0
}

/// Builds and validates a node's configuration from the key-value `pairs` of its `server.properties`. As in Kafka, an
/// unknown key only causes a warning, and an invalid value is an error. Config providers are resolved first.
pub(crate) fn read(pairs: &[(String, String)]) -> Result<ServerConfig, BadValue> {
    read_in(pairs, &Environment::default())
}

/// Like [`read`], with the JAAS file and the warnings of `environment`. Its variables must be among the `pairs`.
pub(crate) fn read_in(pairs: &[(String, String)], environment: &Environment) -> Result<ServerConfig, BadValue> {
    let resolved = providers::resolve(pairs)?;
    let mut config = read_resolved(&resolved.pairs, environment).map_err(|error| resolved.hide_in(&error, pairs))?;
    config.warnings.iter_mut().for_each(|warning| *warning = resolved.hide(warning));
    config.warnings.extend_from_slice(&environment.warnings);
    Ok(config)
}

fn read_resolved(pairs: &[(String, String)], environment: &Environment) -> Result<ServerConfig, BadValue> {
    let mut reader = Reader { pairs, node: NodeConfig::default(), warnings: Vec::new() };
    reader.apply()?;
    security::check_spelling(pairs)?;
    let mut config = reader.finish()?;
    security::finish(&mut config, environment)?;
    if config.broker {
        let settings = remote::Settings::read(&config.node.properties).map_err(BadValue::of_settings)?;
        config.warnings.extend(settings.into_iter().flat_map(|settings| settings.warnings));
    }
    Ok(config)
}

/// Validates one `KEY=VALUE` from the command line. Returns a warning if the key is unknown or has no effect.
pub(crate) fn check(key: &str, value: &str) -> Result<Option<String>, BadValue> {
    if providers::is_involved(key, value) {
        return Ok(None);
    }
    let pairs = [(key.to_owned(), value.to_owned())];
    let mut reader = Reader { pairs: &pairs, node: NodeConfig::default(), warnings: Vec::new() };
    reader.apply()?;
    Ok(reader.warnings.pop().or_else(|| tuning::is_tuning_key(key).then(|| without_effect(key))))
}

/// The millisecond settings that have alternative keys in coarser units, such as `log.retention.hours` for
/// `log.retention.ms`. Each entry is (millisecond key, alternatives). The alternatives are (key, milliseconds per
/// unit), in order of precedence.
const COARSE: [(&str, &[(&str, i64)]); 2] = [
    ("log.retention.ms", &[("log.retention.minutes", 60_000), ("log.retention.hours", 3_600_000)]),
    ("log.roll.ms", &[("log.roll.hours", 3_600_000)]),
];

/// Returns the warning that `key` has no effect, for a key that is not a known broker setting. Suggests a known key
/// with a similar spelling, if there is one.
fn unknown(key: &str) -> String {
    if security::may_be_part_of_secret(key) {
        return "a line with an unknown key has no effect: does the line before it lack a backslash?".into();
    }
    let known = table::keys(Scope::Broker).iter().filter(|known| !known.internal).map(|known| known.name);
    match spelling::nearest(key, known, key.len() / 3) {
        Some(nearest) => format!("unknown key {key} has no effect: did you mean {nearest}?"),
        None => format!("unknown key {key} has no effect"),
    }
}

fn without_effect(key: &str) -> String {
    format!("{key} is a Kafka setting that the lab does not act on yet, so it has no effect")
}

/// Rejects an assignor other than Kafka's own two, by name or by class, because the lab cannot load a Java class.
fn check_assignors(key: &str, value: &str) -> Result<(), BadValue> {
    let is_built_in = |name: &&str| match name.strip_prefix("org.apache.kafka.coordinator.group.assignor.") {
        Some(class) => ["UniformAssignor", "RangeAssignor"].contains(&class),
        None => ["uniform", "range"].contains(name),
    };
    if key != "group.consumer.assignors" {
        return Ok(());
    }
    value::items(value).into_iter().find(|name| !is_built_in(name)).map_or(Ok(()), |name| {
        Err(bad(key, value, format!("the lab has the assignors uniform and range, and cannot load the class {name}")))
    })
}

struct Reader<'a> {
    pairs: &'a [(String, String)],
    node: NodeConfig,
    warnings: Vec<String>,
}

impl Reader<'_> {
    /// Returns the configured value of `key` without surrounding whitespace, or `None` if the key is not set (Kafka:
    /// `ConfigDef.parseType`). If the key is repeated, the last value wins.
    fn get(&self, key: &str) -> Option<&str> {
        self.pairs.iter().rev().find(|(known, _)| known == key).map(|(_, text)| value::trim(text))
    }

    /// Returns the items of the list setting `key`, without duplicates (Kafka: `ConfigDef.parseValue`).
    fn list(&self, key: &str) -> Vec<&str> {
        let mut items = value::items(self.get(key).unwrap_or_default());
        let mut seen = SortedSet::new();
        items.retain(|item| !item.is_empty() && seen.insert(*item));
        items
    }

    fn bad(&self, key: &str, allowed: impl Into<String>) -> BadValue {
        bad(key, self.get(key).unwrap_or("(not set)"), allowed)
    }

    /// Validates each setting and stores it in the node's configuration. Adds a warning for each key that is unknown or
    /// has no effect.
    fn apply(&mut self) -> Result<(), BadValue> {
        for (key, value) in self.pairs {
            let value = value::trim(value);
            security::check(key, value)?;
            if !security::may_be_part_of_secret(key) {
                self.node.properties.insert(key.clone(), value.to_owned());
            }
            let Some(known) = table::key(Scope::Broker, security::plain_key(key)) else {
                if remote::is_plugin_key(key, self.get("remote.log.storage.manager.impl.prefix")) {
                    continue;
                }
                self.warnings.extend((!security::AUTHORIZER_KEYS.contains(&key.as_str())).then(|| unknown(key)));
                continue;
            };
            if security::is_sasl_class(known.name) {
                continue;
            }
            let read = known.parse(value).map_err(|_| bad(key, value, known.allowed()))?;
            check_assignors(key, value)?;
            let is_ignored =
                !known.is_acted_on() || (known.name != key && !fields::is_acted_on_per_listener(known.name));
            if let Some(field) = fields::field(key) {
                field.set(&mut self.node, &read);
            } else if is_ignored && !tuning::is_tuning_key(key) {
                self.warnings.push(without_effect(key));
            }
        }
        // The coarser keys count only where the finer ones are not set (Kafka: `AbstractKafkaConfig.logRetentionTimeMillis`).
        for (fine, coarse) in COARSE {
            if self.get(fine).is_some() {
                continue;
            }
            let set = coarse.iter().find_map(|(key, unit_ms)| Some((value::integer(self.get(key)?)?, unit_ms)));
            if let Some((number, unit_ms)) = set {
                let ms = if number < 0 { -1 } else { number * unit_ms };
                fields::field(fine).expect("a key with a field").set(&mut self.node, &ms.to_string());
            }
        }
        Ok(())
    }

    /// Checks the constraints that Kafka places on combinations of settings, as opposed to single values.
    fn check_together(&self) -> Result<(), BadValue> {
        let nothing = BTreeMap::new();
        let layers = Layers { broker: &nothing, cluster: &nothing, node: &self.node };
        dynamic_config::check_together(&layers).map_err(|why| {
            let why = why.strip_prefix("requirement failed: ").unwrap_or(&why);
            // The message starts with the offending key.
            let key = why.split([' ', '=']).next().unwrap_or_default();
            self.bad(key, why)
        })
    }

    fn finish(mut self) -> Result<ServerConfig, BadValue> {
        let (broker, controller) = self.roles()?;
        self.node.node_id = self.node_id()?;
        self.check_together()?;
        self.node.voters = self.voters()?;
        let listeners = self.listeners(broker, controller)?;
        self.node.quorum_bootstrap_servers = self.bootstrap_servers()?;
        self.node.supports_dynamic_quorum = true;
        self.node.registers_controller = true;
        let is_dynamic = self.node.voters.is_empty();
        if is_dynamic {
            self.node.voters.extend(self.standalone_voter(&listeners));
        }
        for listeners::Listener { name, endpoint } in &listeners.advertised {
            let endpoint = reachable(endpoint);
            if *name == listeners.inter_broker_name {
                self.node.advertised = endpoint.clone();
            }
            self.node.advertised_listeners.push(AdvertisedListener { name: name.clone(), endpoint });
        }
        self.node.inter_broker_listener_name = listeners.inter_broker_name;
        let id = self.node.node_id;
        let voter = self.node.voters.iter().find(|voter| voter.id == id);
        if !is_dynamic && controller != voter.is_some() {
            let allowed = if controller {
                format!("a controller must be one of the voters, and node.id={id} is not")
            } else {
                format!("node.id={id} must not be a voter, because process.roles does not include controller")
            };
            return Err(self.bad("controller.quorum.voters", allowed));
        }
        let bound = listeners.controller.first().map(|listener| &listener.endpoint);
        let is_first = |one: &&listeners::Listener| listeners.controller.first().is_some_and(|it| it.name == one.name);
        let advertised = listeners.advertised_controller.iter().find(is_first).filter(|_| is_dynamic);
        let known = advertised.map(|one| reachable(&one.endpoint)).or(voter.map(|voter| voter.endpoint.clone()));
        let controller_endpoint = bound.map(|bound| known.unwrap_or_else(|| reachable(bound)));
        let (data_dir, dirs) = log_dirs::written(|key| self.get(key));
        let Self { mut node, warnings, .. } = self;
        log_dirs::set(&mut node, &data_dir, &dirs);
        Ok(ServerConfig {
            node,
            broker,
            controller,
            broker_listener_names: listeners.broker.iter().map(|listener| listener.name.clone()).collect(),
            broker_listeners: listeners.broker.into_iter().map(|listener| listener.endpoint).collect(),
            controller_listener_names: listeners.controller.iter().map(|listener| listener.name.clone()).collect(),
            controller_listeners: listeners.controller.into_iter().map(|listener| listener.endpoint).collect(),
            controller_endpoint,
            data_dir,
            warnings,
        })
    }

    /// Parses `process.roles`, and returns (whether the node is a broker, whether it is a controller).
    fn roles(&self) -> Result<(bool, bool), BadValue> {
        let roles = self.list("process.roles");
        if roles.is_empty() || roles.iter().any(|role| !["broker", "controller"].contains(role)) {
            let text = self.get("process.roles").unwrap_or_default();
            return Err(bad("process.roles", text, "broker, controller, or broker,controller"));
        }
        Ok((roles.contains(&"broker"), roles.contains(&"controller")))
    }

    fn node_id(&self) -> Result<NodeId, BadValue> {
        let text = self.get("node.id").or_else(|| self.get("broker.id")).unwrap_or_default();
        if let (Some(id), Some(other)) = (self.get("node.id"), self.get("broker.id"))
            && id.trim() != other.trim()
        {
            return Err(bad("broker.id", other, format!("the same as node.id={id}, or leave it out")));
        }
        let id = text.parse::<i32>().ok().filter(|id| *id >= 0);
        id.map(NodeId).ok_or_else(|| bad("node.id", text, "a whole number of at least 0"))
    }

    fn voters(&self) -> Result<Vec<Voter>, BadValue> {
        let text = self.get("controller.quorum.voters").unwrap_or_default();
        let mut voters: Vec<Voter> = Vec::new();
        for voter in self.list("controller.quorum.voters") {
            let parsed = voter.split_once('@').and_then(|(id, address)| {
                // Kafka ignores a scheme in front of the host (`Utils.getHost`).
                let address = address.split_once("://").map_or(address, |(_, address)| address);
                Some((id.parse::<i32>().ok()?, listeners::endpoint(address).ok()?))
            });
            let Some((id, endpoint)) = parsed.filter(|(id, _)| *id >= 0) else {
                return Err(bad("controller.quorum.voters", text, "a list of ID@HOST:PORT"));
            };
            if voters.iter().any(|known| known.id.0 == id) {
                return Err(bad(
                    "controller.quorum.voters",
                    text,
                    format!("voter ids must be unique, but {id} appears twice"),
                ));
            }
            voters.push(Voter { id: NodeId(id), endpoint });
        }
        if voters.is_empty() && self.get(BOOTSTRAP_SERVERS).is_none() {
            return Err(bad("controller.quorum.voters", "", LIST_THE_VOTERS));
        }
        Ok(voters)
    }

    fn bootstrap_servers(&self) -> Result<Vec<Endpoint>, BadValue> {
        let parse = |server: &str| listeners::endpoint(server).ok().map(or_localhost);
        let servers: Option<Vec<_>> = self.list(BOOTSTRAP_SERVERS).into_iter().map(parse).collect();
        let servers = servers.filter(|servers| !servers.is_empty() || !self.node.voters.is_empty());
        servers.ok_or_else(|| self.bad(BOOTSTRAP_SERVERS, "a list of HOST:PORT"))
    }

    /// Returns this node as the only static voter, if `controller.quorum.bootstrap.servers` lists only its own controller
    /// listener. That serves a directory that was formatted without initial voters; a voter set on disk overrides it.
    fn standalone_voter(&self, listeners: &listeners::Listeners) -> Option<Voter> {
        let own = || listeners.controller.iter().chain(&listeners.advertised_controller).map(|one| &one.endpoint);
        let is_own = |server: &Endpoint| {
            let is_loopback = ["localhost", "127.0.0.1", "::1"].contains(&server.host.as_str());
            own().any(|own| own.port == server.port && (is_loopback || reachable(own).host == server.host))
        };
        let only = match self.list(BOOTSTRAP_SERVERS)[..] {
            [only] if !listeners.controller.is_empty() => {
                listeners::endpoint(only).ok().map(or_localhost).filter(is_own)
            }
            _ => None,
        };
        only.map(|endpoint| Voter { id: self.node.node_id, endpoint })
    }
}

const BOOTSTRAP_SERVERS: &str = "controller.quorum.bootstrap.servers";
const LIST_THE_VOTERS: &str =
    "list the voters in controller.quorum.voters=ID@HOST:PORT,..., or set controller.quorum.bootstrap.servers";

/// Parses `HOST:PORT`, `[IPV6]:PORT` or `:PORT`.
pub(crate) fn address_of(text: &str) -> Option<Endpoint> {
    let (host, port) = text.trim().rsplit_once(':')?;
    let host = host.trim_start_matches('[').trim_end_matches(']');
    Some(Endpoint { host: host.to_owned(), port: port.parse().ok()? })
}

/// Returns the bootstrap address `endpoint` with `localhost` in place of an empty host, as Java resolves it.
pub(crate) fn or_localhost(endpoint: Endpoint) -> Endpoint {
    if endpoint.host.is_empty() { Endpoint { host: "localhost".into(), ..endpoint } } else { endpoint }
}

/// Returns `endpoint` in a form that other hosts can connect to: an empty host, meaning all interfaces, is replaced
/// with this machine's name.
pub(crate) fn reachable(endpoint: &Endpoint) -> Endpoint {
    let host = match endpoint.host.as_str() {
        "" => rustix::system::uname().nodename().to_string_lossy().into_owned(),
        host => host.to_owned(),
    };
    Endpoint { host, port: endpoint.port }
}
