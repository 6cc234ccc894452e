//! Converts a scenario to lines, one per component, each with all of its settings. The form displays these lines, and
//! they serialize back to the scenario's text.

use std::{fmt::Write as _, sync::OnceLock};

use lab_client::client::{ClientConfig, client_settings};
use lab_common::id::{NodeId, NodeKind};
use lab_protocol::config::{
    NodeConfig,
    fields::{FIELDS, TOPIC_ACTED_ON, field},
    table::{self, ConfigKey, Kind, Scope},
    value::Limit,
};
use lab_runtime::view::Action;

use super::{Load, Scenario, ScheduledFault, TopicSpec, Traffic};
use crate::sim::print_action;

/// One component of a scenario, such as a topic or a client, with its settings. It corresponds to one statement of
/// scenario text, such as `topic orders partitions=3 rf=3`, and to one entry of the cluster builder's form.
#[derive(Clone, Debug, PartialEq)]
pub struct Line {
    /// The keyword that starts this line of the scenario and says what it defines: `topic`, `producer`, `consumer`,
    /// `application`, `group`, `broker`, `mirror`, `traffic`, `load`, `accident` (a scheduled fault), `listener`, `user`,
    /// `console`, `acl` or `quota`. Empty for the line with the cluster-wide settings.
    pub kind: &'static str,
    pub name: String,
    pub choices: Vec<Choice>,
}

/// One setting in the cluster builder's form, such as a topic's `partitions=3`.
#[derive(Clone, Debug, PartialEq)]
pub struct Choice {
    pub key: &'static str,
    pub value: String,
    /// The value that the setting has if the scenario text does not set it.
    pub default: String,
    /// Whether this setting appears explicitly in the scenario text. When the text is regenerated from the cluster
    /// builder's form, only explicit settings are written.
    pub said: bool,
}

impl Choice {
    /// Creates a setting that is written to the scenario text only if `value` differs from `default`.
    pub(super) fn new(key: &'static str, value: impl ToString, default: impl ToString) -> Self {
        let (value, default) = (value.to_string(), default.to_string());
        Self { key, said: value != default, value, default }
    }

    /// Creates a setting that is always written to the scenario text, such as a topic's `partitions`, because readers
    /// expect to see it.
    pub(super) fn always(key: &'static str, value: impl ToString) -> Self {
        Self { key, value: value.to_string(), default: String::new(), said: true }
    }

    /// Returns a one-sentence description of this setting for the cluster builder's form, or an empty string if it has
    /// none.
    pub fn words(&self) -> &'static str {
        lab_setting(self.qualified_key())
            .map_or_else(|| kafka_config_key(self.key).map_or("", |key| key.documentation), |(_, words)| words)
    }

    /// Returns the values that this setting accepts, if it is a boolean or an enumeration. Returns an empty list for a
    /// free-form setting, such as a number.
    pub fn values(&self) -> Vec<&'static str> {
        match (lab_setting(self.qualified_key()), kafka_config_key(self.key)) {
            (Some((values, _)), _) => values.split(',').filter(|value| !value.is_empty()).collect(),
            (None, Some(ConfigKey { kind: Kind::Boolean, .. })) => vec!["true", "false"],
            (None, Some(ConfigKey { limit: Limit::OneOf { words, .. }, .. })) => words.split(',').collect(),
            _ => Vec::new(),
        }
    }

    /// Returns the setting's name in `words.txt`. Topics and producers both have a `compression.type`, but only a
    /// producer's can be `none`.
    fn qualified_key(&self) -> &'static str {
        if self.key == "compression.type" && self.default == "none" { "producer.compression.type" } else { self.key }
    }
}

/// Returns the definition of the Kafka config named `key`, or `None` if it is unknown. A topic config takes precedence
/// over a broker config of the same name.
fn kafka_config_key(key: &str) -> Option<&'static ConfigKey> {
    table::key(Scope::Topic, key).or_else(|| table::key(Scope::Broker, key)).or_else(|| table::key(Scope::Group, key))
}

/// Returns `value` in the letter case that the scenario setting `key` expects, such as `true` for `True`. A value that
/// is not among the setting's allowed values in `words.txt` is returned unchanged.
pub(super) fn canonical<'a>(key: &str, value: &'a str) -> &'a str {
    let known =
        lab_setting(key).and_then(|(values, _)| values.split(',').find(|known| known.eq_ignore_ascii_case(value)));
    known.unwrap_or(value)
}

/// Returns the (comma-separated allowed values, description) of the scenario setting `key`, or `None` if it is not
/// listed in `words.txt`. That file covers the settings that are not in Kafka's config table.
fn lab_setting(key: &str) -> Option<(&'static str, &'static str)> {
    type Row = (&'static str, &'static str, &'static str);
    static ROWS: OnceLock<Vec<Row>> = OnceLock::new();
    let rows = ROWS.get_or_init(|| {
        let row = |line: &'static str| {
            let (name, rest) = line.split_once(" | ")?;
            let (values, words) = rest.split_once(" | ")?;
            Some((name, values.trim(), words))
        };
        include_str!("words.txt").lines().filter(|line| !line.starts_with('#')).filter_map(row).collect()
    });
    rows.iter().find(|(name, ..)| *name == key).map(|(_, values, words)| (*values, *words))
}

impl Line {
    /// Formats this scenario line as text, such as `topic orders partitions=3`, without a trailing newline. Includes
    /// only the settings that were set explicitly. A broker or cluster line with no such settings gives an empty
    /// string.
    pub fn text(&self) -> String {
        let explicit = self.choices.iter().filter(|choice| choice.said);
        let explicit: Vec<String> =
            explicit.map(|choice| format!("{}={}", choice.key, quoted(&choice.value))).collect();
        match self.kind {
            "" => explicit.join("\n"),
            "broker" if explicit.is_empty() => String::new(),
            kind => [&[kind.to_owned(), quoted(&self.name)], &explicit[..]].concat().join(" "),
        }
    }

    /// Returns the value of this scenario line's setting `key`, or an empty string if it has no such setting.
    pub fn get(&self, key: &str) -> &str {
        self.choices.iter().find(|choice| choice.key == key).map_or("", |choice| &choice.value)
    }
}

/// Formats a scenario's components (cluster settings, topics, clients and so on) as text that [`Scenario::read`]
/// accepts.
pub fn write(lines: &[Line]) -> String {
    let mut text = String::new();
    for line in lines.iter().map(Line::text).filter(|line| !line.is_empty()) {
        writeln!(text, "{line}").expect("writing to a String cannot fail");
    }
    text
}

/// Returns `value` in a form that is safe in scenario text, with its double quotes and newlines removed. Quotes the
/// result if it contains whitespace or a comma, or starts with the comment character `#`.
fn quoted(value: &str) -> String {
    let value = value.replace(['"', '\n'], "");
    if value.starts_with('#') || value.contains(|c: char| c == ',' || c.is_whitespace()) {
        format!("\"{value}\"")
    } else {
        value
    }
}

impl Scenario {
    /// Converts the scenario to a list of `Line`s, each describing one thing with all of its settings. The cluster-wide
    /// settings come first, then brokers, topics, clients, traffic and faults. A scenario's text must declare them in
    /// this order.
    #[doc(hidden)]
    pub fn lines(&self) -> Vec<Line> {
        let line = |kind, name: &str, choices| Line { kind, name: name.into(), choices };
        let mut lines = vec![line("", "", self.of_all())];
        lines.extend(self.brokers.iter().map(|id| line("broker", &id.to_string(), self.of_broker(*id))));
        lines.extend(self.security.lines());
        lines.extend(self.topics.iter().map(|topic| line("topic", &topic.name, self.of_topic(topic))));
        lines.extend(self.groups.iter().map(|group| line("group", &group.name, self.of_group(group))));
        lines.extend(self.external_lines());
        lines.extend(self.mirror_line());
        let clients = |kind| self.clients.iter().filter(move |client| client.kind() == kind);
        let kinds = [NodeKind::Producer, NodeKind::Consumer, NodeKind::Application];
        for client in kinds.into_iter().flat_map(clients) {
            lines.push(line(client.kind().name(), client.name(), self.of_client(client)));
        }
        lines.extend(self.traffic.iter().map(|traffic| line("traffic", &traffic.topic, self.of_traffic(traffic))));
        lines.extend(self.loads.iter().map(|load| line("load", &load.topic, self.of_load(load))));
        let at = |accident: &ScheduledFault| vec![Choice::new("at", accident.at.as_ms(), self.opens_at.as_ms())];
        lines.extend(self.accidents.iter().map(|accident| line("accident", &format_actions(accident), at(accident))));
        lines
    }

    fn of_all(&self) -> Vec<Choice> {
        let mut otherwise = Self::cluster("", self.controllers.len() as i32, self.brokers.len() as i32);
        if self.remote_storage_us.is_some() {
            otherwise.set_remote_storage(self.remote_storage_us).expect("this scenario accepted the option");
        }
        let ms = |us: u64| us as f64 / 1000.0;
        let mut choices = vec![
            Choice::always("controllers", self.controllers.len()),
            Choice::always("brokers", self.brokers.len()),
            Choice::new("latency", ms(self.latency_us), ms(otherwise.latency_us)),
            Choice::new("jitter", ms(self.jitter_us), ms(otherwise.jitter_us)),
            Choice::new("fsync", ms(self.fsync_us), ms(otherwise.fsync_us)),
            Choice::new("disks", self.disks, otherwise.disks),
            Choice::new("bandwidth", self.bandwidth, otherwise.bandwidth),
            Choice::new("remote-storage", self.remote_storage_us.map_or("off".into(), |us| ms(us).to_string()), "off"),
            Choice::new("opens", self.opens_at.as_ms(), otherwise.opens_at.as_ms()),
            Choice::new("compatibility", self.compatibility.name(), otherwise.compatibility.name()),
        ];
        // Settings that topics or clients also have are listed on their lines instead.
        let of_nodes = |choice: &Choice| {
            table::key(Scope::Topic, choice.key).is_none() && !client_settings().any(|known| known == choice.key)
        };
        choices.extend(of_node(&self.node_config, &otherwise.node_config).filter(of_nodes));
        choices.extend(self.topic_default_choices());
        choices.extend(self.kraft_version.map(|level| Choice::always("kraft.version", level)));
        choices.extend(self.has_safeguards.then(|| Choice::always("safeguards", "on")));
        choices.extend(self.has_disk_workers.then(|| Choice::always("disk-workers", "on")));
        choices.extend(self.security.choices());
        choices
    }

    fn of_broker(&self, id: NodeId) -> Vec<Choice> {
        let mut config = self.node_config.clone();
        self.apply_own_settings(id, &mut config);
        of_node(&config, &self.node_config).chain(self.identity_choices(id)).collect()
    }

    pub(super) fn of_topic(&self, topic: &TopicSpec) -> Vec<Choice> {
        let copies = Choice::always("rf", topic.replication_factor);
        let own = topic.configs.iter().filter_map(|(key, _)| table::key(Scope::Topic, key));
        let own = own.map(|key| key.name).filter(|name| !TOPIC_ACTED_ON.contains(name));
        let config = |key: &'static str| {
            let explicit = topic.configs.iter().find(|(known, _)| known == key);
            let default = self.default_of_topic(key);
            let value = explicit.map_or_else(|| default.clone(), |(_, value)| value.clone());
            // Keep a topic's explicit setting even if it equals the broker default.
            Choice { key, value, default, said: explicit.is_some() }
        };
        let configs = TOPIC_ACTED_ON.iter().copied().chain(own).map(config);
        [Choice::always("partitions", topic.partitions), copies].into_iter().chain(configs).collect()
    }

    /// Returns the value that the topic config `key` has in this scenario when a topic does not override it. This is
    /// the matching broker setting, or else Kafka's default; it is empty for an unknown key.
    fn default_of_topic(&self, key: &str) -> String {
        let Some(key) = table::key(Scope::Topic, key) else { return String::new() };
        let of_brokers = key.synonyms.first().and_then(|synonym| field(synonym.name));
        let property = || self.node_config.properties.get(key.synonyms.first()?.name).cloned();
        let value = of_brokers.map(|field| field.get(&self.node_config)).or_else(property);
        value.unwrap_or_else(|| key.default.unwrap_or_default().into())
    }

    fn of_client(&self, client: &ClientConfig) -> Vec<Choice> {
        let default = match client {
            ClientConfig::Producer(_) => ClientConfig::Producer(Box::new(self.producer(0, ""))),
            ClientConfig::Consumer(_) => ClientConfig::Consumer(Box::new(self.consumer(0, ""))),
            // An application's group id and transactional id default to its name.
            ClientConfig::Application(_) => ClientConfig::Application(Box::new(self.application(0, client.name()))),
        };
        let by_hand = client.get("commit") != "auto";
        // The application's behaviour comes last in the settings and determines `enable.auto.commit`.
        let choice = |key: &&'static str| match *key {
            "into" if !client.get("steps").is_empty() => Choice::new(key, client.get(key), default.get(key)),
            "subscribe" if !["", "topics"].contains(&&*client.get("source")) => {
                Choice::new(key, client.get(key), default.get(key))
            }
            "subscribe" if !client.get("pattern").is_empty() => Choice::new(key, "", ""),
            "subscribe" | "into" => Choice::always(key, client.get(key)),
            "enable.auto.commit" => Choice::new(key, client.get(key), !by_hand),
            key => Choice::new(key, client.get(key), default.get(key)),
        };
        let mut choices: Vec<Choice> = client.settings().iter().rev().map(choice).collect();
        choices.extend(self.security_of_client(client));
        if client.kind().reads() {
            let runs = if self.spare.contains(&client.id()) { "later" } else { "now" };
            choices.push(Choice::new("runs", runs, "now"));
        }
        choices
    }

    fn of_traffic(&self, traffic: &Traffic) -> Vec<Choice> {
        let counted = traffic.keys.iter().enumerate().all(|(i, key)| *key == format!("key-{i}"));
        let keys = if counted { traffic.keys.len().to_string() } else { traffic.keys.join(",") };
        let all: Vec<NodeId> =
            self.producers().map(|producer| producer.id).filter(|_| !traffic.producers.is_empty()).collect();
        vec![
            Choice::always("every", traffic.every_ms),
            Choice::new("keys", keys, 0),
            Choice::new("values", traffic.values.join(","), ""),
            Choice::new("records", traffic.records.join("; "), ""),
            Choice::new("by", self.names(&traffic.producers), self.names(&all)),
            Choice::new("from", traffic.from.as_ms(), super::parts::TRAFFIC_FROM.as_ms()),
        ]
    }

    fn of_load(&self, load: &Load) -> Vec<Choice> {
        let first = self.producers().next().map_or_else(String::new, |producer| producer.name.clone());
        vec![
            Choice::always("rate", load.records_per_second),
            Choice::new("size", load.size_bytes, 100),
            Choice::new("keys", load.keys, 0),
            Choice::new("by", self.names(&[load.producer]), first),
            Choice::new("from", load.from.as_ms(), super::parts::TRAFFIC_FROM.as_ms()),
        ]
    }

    fn names(&self, producers: &[NodeId]) -> String {
        let name = |id: &NodeId| Some(self.clients.iter().find(|client| client.id() == *id)?.name());
        producers.iter().filter_map(name).collect::<Vec<_>>().join(",")
    }
}

fn of_node<'a>(config: &'a NodeConfig, default: &'a NodeConfig) -> impl Iterator<Item = Choice> + 'a {
    FIELDS.iter().map(|field| Choice::new(field.name, field.get(config), field.get(default)))
}

/// Formats a scheduled fault as scenario text, such as `kill 1 | cut 1 2; cut 1 3`. `|` separates alternatives and `;`
/// separates actions, each in the form that [`crate::sim::read_action`] parses.
fn format_actions(accident: &ScheduledFault) -> String {
    let action = |action: &Action| {
        let text = print_action(action);
        // The space-separated form cannot express an empty argument.
        if text.contains("::") || text.ends_with(':') { text } else { text.replace(':', " ") }
    };
    let all = |actions: &Vec<Action>| actions.iter().map(action).collect::<Vec<_>>().join("; ");
    accident.one_of.iter().map(all).collect::<Vec<_>>().join(" | ")
}
