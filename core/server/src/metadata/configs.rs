//! Resolves effective config values and their sources: a topic or group override, a dynamic broker config, the
//! cluster-wide default, the node's properties file, or Kafka's default (KIP-226; Kafka: `ConfigHelper`,
//! `DynamicBrokerConfig`, `LogConfig`).

use std::collections::BTreeMap;

pub use lab_protocol::config::table::Kind;
use lab_protocol::config::{
    NodeConfig, fields,
    table::{self, ConfigKey, Scope, Synonym},
    value,
};

use super::image::{ConfigResource, MetadataImage};

pub(crate) const MIN_INSYNC_REPLICAS: &str = "min.insync.replicas";
pub(crate) const UNCLEAN_LEADER_ELECTION_ENABLE: &str = "unclean.leader.election.enable";
pub use lab_protocol::features::METADATA_VERSION;
pub(crate) const ELR_VERSION: &str = "eligible.leader.replicas.version";
pub(crate) const GROUP_VERSION: &str = "group.version";
pub(crate) const SHARE_VERSION: &str = "share.version";
pub(crate) const STREAMS_VERSION: &str = "streams.version";
pub const KRAFT_VERSION: &str = "kraft.version";
pub(crate) const TRANSACTION_VERSION: &str = "transaction.version";

/// Returns Kafka's default for a broker or topic key. A broker key with no default of its own, such as
/// `log.retention.ms`, takes the default of the corresponding topic key.
pub fn default_value(key: &str) -> Option<String> {
    let of_broker = table::key(Scope::Broker, key).and_then(|key| key.default);
    let of_topic = || table::key(Scope::Topic, key).and_then(|key| key.default);
    let derived = || {
        let same = |topic: &&ConfigKey| topic.synonyms.first().is_some_and(|synonym| synonym.name == key);
        table::keys(Scope::Topic).iter().find(same).and_then(|topic| topic.default)
    };
    of_broker.or_else(of_topic).or_else(derived).map(str::to_owned)
}

/// The source of a config value, such as a topic override or Kafka's default. The discriminants are the `config_source`
/// codes of DescribeConfigs responses (KIP-226).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(i8)]
pub enum Source {
    Topic = 1,
    Broker = 2,
    DefaultBroker = 3,
    /// The value is set in the node's `server.properties` file.
    Static = 4,
    Default = 5,
    BrokerLogger = 6,
    ClientMetrics = 7,
    Group = 8,
}

/// A value that one source, such as a topic override or the properties file, gives to a config key. `name` is the key
/// or synonym under which it was set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Candidate {
    pub name: String,
    pub value: String,
    pub source: Source,
}

/// The effective value of a config key. `synonyms` lists the value from each source that sets one, highest precedence
/// first.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Value {
    pub value: Option<String>,
    pub synonyms: Vec<Candidate>,
}

impl Value {
    pub(crate) fn source(&self) -> Source {
        self.synonyms.first().map_or(Source::Default, |first| first.source)
    }
}

/// Returns the effective value of the config `key` for `topic` on the broker `node`: the topic's override, or else the
/// value inherited from the broker. Returns `None` if `key` is not a topic config or has no value.
pub(crate) fn topic_value(image: &MetadataImage, topic: &str, key: &str, node: &NodeConfig) -> Option<String> {
    let key = table::key(Scope::Topic, key)?;
    image
        .config(&ConfigResource::topic(topic), key.name)
        .map(|value| normalize(key, value))
        .or_else(|| inherited(image, key, node))
}

/// Returns the value of the config `key` that a topic or group inherits from the broker when it has no override of its
/// own. Returns `None` if the key is unset and has no default (Kafka: `extractLogConfigMap`,
/// `GroupCoordinatorConfig.extractGroupConfigMap`).
pub(crate) fn inherited(image: &MetadataImage, key: &ConfigKey, node: &NodeConfig) -> Option<String> {
    match inherited_raw(image, key, node) {
        (Some(value), Source::Default) => Some(value),
        (value, _) => value.map(|value| normalize(key, &value)),
    }
}

/// Returns the value that a topic or group inherits for `key`, and where that value comes from: a broker config or
/// Kafka's default. A duration is converted to the unit of `key`. Unlike the function `inherited`, this does not
/// normalize the value's text.
pub(crate) fn inherited_raw(image: &MetadataImage, key: &ConfigKey, node: &NodeConfig) -> (Option<String>, Source) {
    let broker = ConfigResource::broker(node.node_id);
    let cluster = ConfigResource::cluster();
    for (resource, source) in [(broker, Source::Broker), (cluster, Source::DefaultBroker)] {
        let set = image.all_configs(&resource);
        for synonym in key.synonyms.iter().filter(|_| !set.is_empty()) {
            if let Some(value) = set.get(synonym.name) {
                return (Some(converted(synonym, value)), source);
            }
        }
    }
    for synonym in &key.synonyms {
        if let Some(value) = node.static_value(synonym.name) {
            return (Some(converted(synonym, &value)), Source::Static);
        }
    }
    (key.default.map(str::to_owned), Source::Default)
}

/// Converts `text`, a value of the broker config `synonym`, to the unit of the config that inherits it, such as
/// `log.retention.hours` to `retention.ms`.
///
/// A negative value becomes -1 (unlimited) if it is a retention time or its unit changes (Kafka:
/// `logRetentionTimeMillis`).
fn converted(synonym: &Synonym, text: &str) -> String {
    let number = value::integer(value::trim(text));
    match number {
        Some(number)
            if number < -1 && synonym.name.starts_with("log.retention.") && synonym.name != "log.retention.bytes" =>
        {
            "-1".into()
        }
        Some(number) if synonym.times != 1 => {
            if number < 0 {
                "-1".into()
            } else {
                number.saturating_mul(synonym.times).to_string()
            }
        }
        _ => text.to_owned(),
    }
}

/// Returns `value` in the canonical text form for the type of the config `key`. An invalid value, which validation
/// should have rejected, is returned unchanged.
fn normalize(key: &ConfigKey, value: &str) -> String {
    key.parse(value).unwrap_or_else(|_| value.to_owned())
}

/// Returns the effective value of a topic's config `key` and the sources that set it, for DescribeConfigs (Kafka:
/// `ConfigHelper.createTopicConfigEntry`).
pub(crate) fn describe_topic(image: &MetadataImage, topic: &str, key: &ConfigKey, node: &NodeConfig) -> Value {
    let mut synonyms = key.synonyms.first().map_or_else(Vec::new, |s| Layers::of(image, node).candidates(s.name));
    let set = image.config(&ConfigResource::topic(topic), key.name);
    // Kafka reports the raw text of an internal key.
    let set = set.map(|value| if key.internal { value.to_owned() } else { normalize(key, value) });
    if let Some(value) = set.clone() {
        synonyms.insert(0, Candidate { name: key.name.into(), value, source: Source::Topic });
    }
    Value { value: set.or_else(|| inherited(image, key, node)), synonyms }
}

/// Returns the effective value of the config `key` for `group`, with the sources that set it, for DescribeConfigs
/// (Kafka: `ConfigHelper.createGroupConfigEntry`).
pub(crate) fn describe_group(image: &MetadataImage, group: &str, key: &ConfigKey, node: &NodeConfig) -> Value {
    let mut synonyms = match key.synonyms.first() {
        Some(synonym) => Layers::of(image, node).candidates(synonym.name),
        None => key.default.map_or_else(Vec::new, |value| vec![of_default(key.name, value)]),
    };
    let set = image.config(&ConfigResource::group(group), key.name).map(|value| normalize(key, value));
    if let Some(value) = set.clone() {
        synonyms.insert(0, Candidate { name: key.name.into(), value, source: Source::Group });
    }
    // `streams.assignor.name` has no default of its own.
    let value = set.or_else(|| inherited(image, key, node)).or_else(|| Some(synonyms.first()?.value.clone()));
    Value { value, synonyms }
}

/// Returns the effective value of the config `key` for the client metrics subscription `name`, for DescribeConfigs
/// (Kafka: `ConfigHelper.createClientMetricsConfigEntry`).
pub(crate) fn describe_client_metrics(image: &MetadataImage, name: &str, key: &ConfigKey) -> Value {
    let set = image.config(&ConfigResource::client_metrics(name), key.name).map(|value| normalize(key, value));
    let of = |value: &String| Candidate { name: key.name.into(), value: value.clone(), source: Source::ClientMetrics };
    Value { synonyms: set.iter().map(of).collect(), value: set.or_else(|| key.default.map(str::to_owned)) }
}

/// The sources of a broker's configuration, highest precedence first: its own dynamic configs, the cluster-wide dynamic
/// defaults, and its properties file.
#[derive(Clone, Copy, Debug)]
pub struct Layers<'a> {
    pub broker: &'a BTreeMap<String, String>,
    /// The dynamic configs that are set as defaults for all brokers in the cluster, by key.
    pub cluster: &'a BTreeMap<String, String>,
    pub node: &'a NodeConfig,
}

impl<'a> Layers<'a> {
    pub(crate) fn of(image: &'a MetadataImage, node: &'a NodeConfig) -> Self {
        let of = |resource: ConfigResource| image.all_configs(&resource);
        Self { broker: of(ConfigResource::broker(node.node_id)), cluster: of(ConfigResource::cluster()), node }
    }

    /// Returns the effective value of the broker config `name`, with the sources that set it. Also works for a name
    /// that Kafka does not define (Kafka: `ConfigHelper.createBrokerConfigEntry`).
    pub(crate) fn describe(&self, name: &str) -> Value {
        Value { value: self.value(name), synonyms: self.candidates(name) }
    }

    /// Returns the effective value of the broker config `name`, from the first source that sets it: the broker's
    /// dynamic configs, the cluster-wide defaults, the properties file, or Kafka's default. Returns `None` if no source
    /// has a value.
    pub(crate) fn value(&self, name: &str) -> Option<String> {
        let key = table::key(Scope::Broker, name);
        let default = || key.and_then(|key| key.default).map(str::to_owned);
        let read = |value: &str| match key {
            Some(key) if !key.internal => Some(self.clamped(key, normalize(key, value))),
            _ => Some(value.to_owned()),
        };
        for layer in [self.broker, self.cluster] {
            if let Some(value) = layer.get(name) {
                return read(value);
            }
            // A key in a finer unit overrides its coarser synonyms (Kafka: `DynamicBrokerConfig.overrideProps`).
            if overriding(name).any(|finer| layer.contains_key(finer)) {
                return default();
            }
        }
        self.node.static_value(name).map_or_else(default, |value| read(&value))
    }

    pub(crate) fn number(&self, name: &str) -> Option<i64> {
        self.value(name)?.parse().ok()
    }

    /// Returns the values set for the broker config `name` or its synonyms in every source, from dynamic configs down
    /// to the defaults. The value with the highest precedence comes first (Kafka: `ConfigHelper.configSynonyms`).
    fn candidates(&self, name: &str) -> Vec<Candidate> {
        let names = table::broker_synonyms(name);
        let mut all = Vec::new();
        let mut add = |source, get: &dyn Fn(&str) -> Option<String>| {
            all.extend(
                names.iter().filter_map(|&name| Some(Candidate { name: name.into(), value: get(name)?, source })),
            );
        };
        add(Source::Broker, &|name| self.broker.get(name).cloned());
        add(Source::DefaultBroker, &|name| self.cluster.get(name).cloned());
        add(Source::Static, &|name| self.node.static_value(name));
        add(Source::Default, &|name| table::key(Scope::Broker, name)?.default.map(str::to_owned));
        all.into_iter().skip_while(|candidate| candidate.name != name).collect()
    }

    /// Returns `value`, clamped to the configured minimum and maximum if `key` is a group assignment interval, such as
    /// `group.consumer.assignment.interval.ms`. Values of other keys are returned unchanged (Kafka:
    /// `GroupCoordinatorConfig.clampDynamicConfigs`).
    fn clamped(&self, key: &ConfigKey, value: String) -> String {
        let kind = key.name.strip_prefix("group.").and_then(|name| name.strip_suffix(".assignment.interval.ms"));
        let Some(kind) = kind.filter(|kind| !kind.contains('.')) else { return value };
        let bound = |which: &str| self.number(&format!("group.{kind}.{which}.assignment.interval.ms"));
        match (value.parse::<i64>(), bound("min"), bound("max")) {
            (Ok(number), Some(min), Some(max)) if min <= max => number.clamp(min, max).to_string(),
            _ => value,
        }
    }
}

/// Returns the millisecond variants of the broker config `name`, such as `log.retention.ms` for `log.retention.hours`.
/// Setting one dynamically overrides `name`.
fn overriding(name: &str) -> impl Iterator<Item = &'static str> {
    const FINER: [&str; 4] = ["log.flush.interval.ms", "log.retention.ms", "log.roll.jitter.ms", "log.roll.ms"];
    FINER.into_iter().filter(move |finer| *finer != name && table::broker_synonyms(finer).contains(&name))
}

fn of_default(name: &str, value: &str) -> Candidate {
    Candidate { name: name.into(), value: value.into(), source: Source::Default }
}

/// Whether the value of the config `name` is a secret, such as a password, that must not be displayed. `scope` tells
/// which kind of resource the config belongs to.
pub fn is_sensitive(scope: Scope, name: &str) -> bool {
    match scope {
        Scope::Broker | Scope::Quota => table::broker_kind(name).is_sensitive(),
        _ => table::key(scope, name).map_or(Kind::Unknown, |key| key.kind).is_sensitive(),
    }
}

/// Returns a message that explains why dynamically setting the config `name` has no effect in Kafka Lab, for example
/// because the config is not implemented. Returns `None` if the setting takes effect.
pub fn without_effect(scope: Scope, name: &str) -> Option<&'static str> {
    let key = match scope {
        Scope::Broker | Scope::Quota => table::broker_key(name).or_else(|| {
            let behind = table::listener_key(name)?;
            table::key(Scope::Broker, behind)
        }),
        _ => table::key(scope, name),
    };
    match key {
        None => Some("Kafka has no such key, so it has no effect"),
        Some(key) if !key.is_acted_on() => Some("the lab does not implement this key, so it has no effect"),
        Some(key) if key.name != name && !fields::is_acted_on_per_listener(key.name) => {
            Some("this key cannot be set for one listener, so it has no effect")
        }
        Some(key) if key.is_read_at_start_only() => {
            Some("the lab reads this key only from server.properties, so the change has no effect")
        }
        Some(_) => None,
    }
}
