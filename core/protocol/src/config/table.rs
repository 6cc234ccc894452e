//! The table of config keys that Apache Kafka 4.4.0 defines for topics, brokers, groups and client metrics. A Java
//! program generates `keys.txt` from Kafka's jars, and `docs.txt` describes each key (Kafka: `LogConfig`,
//! `AbstractKafkaConfig`, `GroupConfig`, `ClientMetricsConfigs`, `DynamicBrokerConfig`).

use std::sync::OnceLock;

use super::{fields, value::Limit};

/// The kind of resource that a config key applies to, such as a topic or a broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Scope {
    Topic,
    Broker,
    /// The replication quota keys of a broker. They can be set only at run time, not in `server.properties` (Kafka:
    /// `QuotaConfig.brokerQuotaConfigs`).
    Quota,
    Group,
    ClientMetrics,
}

/// The data type of a config value. Each discriminant is the type's code in a `DescribeConfigs` response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(i8)]
pub enum Kind {
    /// The type reported for a config key that Kafka does not define.
    Unknown = 0,
    Boolean = 1,
    String = 2,
    Int = 3,
    Short = 4,
    Long = 5,
    Double = 6,
    List = 7,
    Class = 8,
    Password = 9,
}

impl Kind {
    /// Returns Kafka's name for this config type, such as `INT` or `PASSWORD`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Unknown => "UNKNOWN",
            Self::Boolean => "BOOLEAN",
            Self::String => "STRING",
            Self::Int => "INT",
            Self::Short => "SHORT",
            Self::Long => "LONG",
            Self::Double => "DOUBLE",
            Self::List => "LIST",
            Self::Class => "CLASS",
            Self::Password => "PASSWORD",
        }
    }

    /// Whether config values of this type must be hidden from clients. True for passwords, and for unknown keys because
    /// they may hold a secret (Kafka: `KafkaConfig.maybeSensitive`).
    pub const fn is_sensitive(self) -> bool {
        matches!(self, Self::Unknown | Self::Password)
    }
}

/// Whether and how a broker config key can be changed at run time (Kafka: `DynamicBrokerConfig`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Update {
    /// The key cannot be changed at run time. The broker reads it from `server.properties` at startup.
    ReadOnly,
    /// The key can be changed at run time, for one broker or as a default for the whole cluster.
    ClusterWide,
    /// The key can be changed at run time, but only for one broker at a time.
    PerBroker,
    /// The key can be changed at run time for one listener of one broker, by using the prefix `listener.name.NAME.`.
    PerListener,
}

/// A broker config key that can supply the value of another key, as `log.retention.hours` does for `log.retention.ms`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Synonym {
    pub name: &'static str,
    /// The factor that converts this synonym's unit to the main config's unit, such as 3,600,000 from hours to
    /// milliseconds.
    pub times: i64,
}

#[derive(Clone, Debug)]
pub struct ConfigKey {
    pub scope: Scope,
    pub name: &'static str,
    pub kind: Kind,
    /// The default value. `None` if the default is null or the key is required.
    pub default: Option<&'static str>,
    /// Whether the key must be set because it has no default, not even null.
    pub required: bool,
    pub limit: Limit,
    pub update: Update,
    /// Whether Kafka hides the key from its documentation and listings.
    pub internal: bool,
    /// The broker keys from which this key can take its value, highest precedence first. For example, `retention.ms`
    /// can take it from `log.retention.ms`. A broker key with synonyms also lists itself.
    pub synonyms: Vec<Synonym>,
    /// Kafka Lab's one-sentence description of the key.
    pub documentation: &'static str,
}

impl ConfigKey {
    /// Whether this config key has an effect in Kafka Lab.
    pub fn is_acted_on(&self) -> bool {
        match self.scope {
            Scope::Topic => fields::TOPIC_ACTED_ON.contains(&self.name),
            Scope::Broker => {
                fields::field(self.name).is_some()
                    || fields::NODE_ACTED_ON.contains(&self.name)
                    || fields::CONNECTION_LIMITS.contains(&self.name)
                    || self.name.trim_start_matches("controller.").starts_with("quota.window.")
                    || self.name.starts_with("replication.quota.window.")
                    || self.name == "cordoned.log.dirs"
                    || fields::is_tls_key(self.name)
                    || fields::SASL_ACTED_ON.contains(&self.name)
                    || self.is_default_of(Scope::Topic)
                    || self.is_default_of(Scope::Group)
                    || self.bounded_group_key().is_some_and(Self::is_acted_on)
            }
            Scope::Group => !self.name.ends_with(".offload.enable") && self.name != "streams.num.warmup.replicas",
            Scope::Quota => {
                self.name.ends_with(".replication.throttled.rate") || self.name.starts_with("replica.alter.")
            }
            Scope::ClientMetrics => false,
        }
    }

    /// Whether this broker key supplies the default of an implemented key of `scope`.
    fn is_default_of(&self, scope: Scope) -> bool {
        keys(scope).iter().any(|key| key.synonyms.iter().any(|s| s.name == self.name) && key.is_acted_on())
    }

    /// Returns the group key that this broker key limits, if it is a `group.TYPE.min.*` or `group.TYPE.max.*` key
    /// (`GroupConfig.validate`).
    fn bounded_group_key(&self) -> Option<&'static Self> {
        let (kind, rest) = self.name.strip_prefix("group.")?.split_once('.')?;
        let what = rest.strip_prefix("min.").or_else(|| rest.strip_prefix("max."))?;
        ["", "num."].iter().find_map(|prefix| key(Scope::Group, &format!("{kind}.{prefix}{what}")))
    }

    /// Whether Kafka Lab reads this key only at startup, from the properties file, although Kafka can update it at run
    /// time.
    pub fn is_read_at_start_only(&self) -> bool {
        let is_fixed_tls_key = fields::is_tls_key(self.name) && self.update != Update::PerListener;
        self.scope == Scope::Broker
            && self.update != Update::ReadOnly
            && (fields::NODE_ACTED_ON.contains(&self.name)
                || fields::SASL_ACTED_ON.contains(&self.name)
                || is_fixed_tls_key)
    }

    /// Returns this config key's description, as shown to users and in `DescribeConfigs` responses. A note is appended
    /// if Kafka Lab ignores the key, or reads it only at startup.
    pub fn describe(&self) -> String {
        let effect = if !self.is_acted_on() {
            " The lab does not act on it yet: it has no effect."
        } else if self.is_read_at_start_only() {
            " The lab reads it only from server.properties: a change at run time has no effect."
        } else {
            ""
        };
        format!("{}{effect}", self.documentation)
    }
}

/// Returns the definitions of all config keys in `scope`, such as all topic keys, sorted by name.
pub fn keys(scope: Scope) -> &'static [ConfigKey] {
    &table()[scope as usize]
}

pub fn key(scope: Scope, name: &str) -> Option<&'static ConfigKey> {
    let keys = keys(scope);
    keys.binary_search_by(|key| key.name.cmp(name)).ok().map(|at| &keys[at])
}

/// Returns the definition of the broker config key `name`, or `None` if Kafka has no such key. The replication quota
/// keys count as broker keys here.
pub fn broker_key(name: &str) -> Option<&'static ConfigKey> {
    key(Scope::Broker, name).or_else(|| key(Scope::Quota, name))
}

/// Returns the plain config key inside a per-listener key: `listener.name.internal.max.connections` gives
/// `max.connections`. Returns `None` if `name` has no listener prefix (Kafka:
/// `DynamicBrokerConfig.LISTENER_CONFIG_REGEX`).
pub fn listener_key(name: &str) -> Option<&str> {
    let rest = name.strip_prefix("listener.name.")?;
    rest.split_once('.').map(|(_, key)| key)
}

/// Returns the names under which a broker config can be set, in order of precedence (Kafka:
/// `DynamicBrokerConfig.brokerConfigSynonyms`).
pub fn broker_synonyms(name: &str) -> Vec<&str> {
    if let Some(key) = key(Scope::Broker, name).filter(|key| !key.synonyms.is_empty()) {
        return key.synonyms.iter().map(|synonym| synonym.name).collect();
    }
    match listener_key(name) {
        // A SASL mechanism may appear between the listener name and the key.
        Some(behind) => vec![name, MECHANISM_KEYS.into_iter().find(|key| behind.ends_with(key)).unwrap_or(behind)],
        None => vec![name],
    }
}

/// The config keys that can be set per listener and SASL mechanism, as `listener.name.LISTENER.MECHANISM.KEY` (Kafka:
/// `DynamicBrokerConfig.LISTENER_MECHANISM_CONFIGS`).
const MECHANISM_KEYS: [&str; 5] = [
    "sasl.jaas.config",
    "sasl.login.callback.handler.class",
    "sasl.login.class",
    "sasl.server.callback.handler.class",
    "connections.max.reauth.ms",
];

/// Returns the data type of the broker config key `name`, or `Kind::Unknown` if Kafka has no such key (Kafka:
/// `KafkaConfig.configType`). `name` may have a listener prefix.
pub fn broker_kind(name: &str) -> Kind {
    let of = |name: &str| key(Scope::Broker, name).or_else(|| key(Scope::Quota, name)).map(|key| key.kind);
    of(name).or_else(|| broker_synonyms(name).into_iter().find_map(of)).unwrap_or(Kind::Unknown)
}

fn table() -> &'static [Vec<ConfigKey>; 5] {
    static TABLE: OnceLock<[Vec<ConfigKey>; 5]> = OnceLock::new();
    TABLE.get_or_init(|| read(include_str!("keys.txt"), include_str!("docs.txt")))
}

/// Parses the contents of `keys.txt` (definitions) and `docs.txt` (descriptions) into the table of config keys. Returns
/// one list per `Scope`, each sorted by name.
///
/// # Panics
/// Panics if either text is malformed.
fn read(keys: &'static str, docs: &'static str) -> [Vec<ConfigKey>; 5] {
    let rows = |text: &'static str| text.lines().filter(|line| !line.starts_with('#'));
    let mut sentences: Vec<(&str, &str)> = rows(docs).map(|row| row.split_once(" | ").expect("name | text")).collect();
    sentences.sort_unstable();
    let sentence =
        |name: &str| sentences.binary_search_by(|(known, _)| (*known).cmp(name)).ok().map(|at| sentences[at].1);
    let mut table: [Vec<ConfigKey>; 5] = Default::default();
    for row in rows(keys) {
        let mut fields = row.split('|').map(str::trim);
        let mut field = || fields.next().expect("seven fields");
        let scope = match field() {
            "topic" => Scope::Topic,
            "broker" => Scope::Broker,
            "quota" => Scope::Quota,
            "group" => Scope::Group,
            "client-metrics" => Scope::ClientMetrics,
            other => panic!("unknown scope {other} in keys.txt"),
        };
        let name = field();
        let kind = kind(field());
        let default = field();
        let required = default == "(required)";
        let default = Some(default).filter(|text| !["(null)", "(required)"].contains(text));
        let limit = Limit::parse(field());
        let update = field();
        let synonyms: Vec<Synonym> = field().split(", ").filter(|s| !s.is_empty()).map(synonym).collect();
        let documentation = sentence(name).or_else(|| sentence(synonyms.first()?.name));
        table[scope as usize].push(ConfigKey {
            scope,
            name,
            kind,
            default,
            required,
            limit,
            internal: update.starts_with("internal"),
            update: match update.trim_start_matches("internal").trim() {
                "read-only" => Update::ReadOnly,
                "per-broker" => Update::PerBroker,
                "per-listener" => Update::PerListener,
                _ => Update::ClusterWide,
            },
            synonyms,
            documentation: documentation.unwrap_or_default(),
        });
    }
    table.iter_mut().for_each(|keys| keys.sort_unstable_by_key(|key| key.name));
    table
}

fn kind(text: &str) -> Kind {
    use Kind::{Boolean, Class, Double, Int, List, Long, Password, Short, String};
    let all = [Boolean, String, Int, Short, Long, Double, List, Class, Password];
    all.into_iter().find(|kind| kind.name() == text).unwrap_or_else(|| panic!("unknown type {text} in keys.txt"))
}

fn synonym(text: &'static str) -> Synonym {
    match text.split_once('*') {
        Some((name, times)) => Synonym { name, times: times.parse().expect("a number") },
        None => Synonym { name: text, times: 1 },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ALL: [Scope; 5] = [Scope::Topic, Scope::Broker, Scope::Quota, Scope::Group, Scope::ClientMetrics];

    #[test]
    fn every_key_has_a_sentence_and_a_default_that_it_allows() {
        for key in ALL.into_iter().flat_map(keys) {
            assert!(!key.documentation.is_empty(), "{} has no sentence in docs.txt", key.name);
            if let Some(default) = key.default {
                assert_eq!(key.parse(default).as_deref(), Ok(default), "{}", key.name);
            }
        }
        assert_eq!(ALL.map(|scope| keys(scope).len()), [38, 379, 3, 27, 3]);
    }

    #[test]
    fn a_listener_may_stand_before_a_key() {
        assert_eq!(broker_kind("listener.name.a.ssl.key.password"), Kind::Password);
        assert_eq!(broker_kind("listener.name.a.plain.sasl.jaas.config"), Kind::Password);
        assert_eq!(broker_kind("listener.name.a"), Kind::Unknown);
        assert_eq!(broker_synonyms("log.retention.hours")[0], "log.retention.ms");
    }
}
