//! A topic key that precedes every topic sets the brokers' default for it, as `retention.ms` sets `log.retention.ms`
//! (Kafka: `ServerTopicConfigSynonyms`).

use lab_protocol::config::{
    NodeConfig,
    fields::{default_of_field, field},
    table::{self, ConfigKey, Scope},
};

use super::{Choice, Scenario, text::statements};
use crate::sim::limits::{MAX_SCENARIO_BYTES, MAX_TOPIC_PARTITIONS};

/// Returns the broker config that holds the default of `key`, which is a topic config, `partitions` or `rf`.
pub(super) fn broker_key(key: &str) -> Option<&'static str> {
    match key {
        "partitions" => Some("num.partitions"),
        "rf" => Some("default.replication.factor"),
        _ => Some(table::key(Scope::Topic, key)?.synonyms.first()?.name),
    }
}

impl Scenario {
    /// Makes `value` the brokers' default for the topic key `key`. The error is a clause that says why it cannot be.
    pub(super) fn set_topic_default(&mut self, key: &str, value: &str) -> Result<(), String> {
        let name = broker_key(key)
            .ok_or("no topic is declared above it, and brokers have no default for it; move it below the topics")?;
        let known = table::key(Scope::Broker, name).expect("a synonym is a broker config");
        // The topic config may allow fewer values than the broker config.
        let value = table::key(Scope::Topic, key).unwrap_or(known).parse(value);
        let value =
            value.and_then(|value| known.parse(&value)).map_err(|why| format!("its value is invalid: {why}"))?;
        if self.has_own_on_each_broker(name) {
            return Err(format!("each broker has its own {name}; remove one or the other"));
        }

        match field(name) {
            Some(field) => field.set(&mut self.node_config, &value),
            None if value == default_of_field(name) => {}
            None => drop(self.node_config.properties.insert(name.into(), value)),
        }
        Ok(())
    }

    /// Returns the largest default number of partitions with which the topics of `text` stay within the total limit.
    /// A leading `partitions` had no effect in 0.7.0, so a stored scenario can ask for more, and must still open.
    pub(super) fn cap_on_default_partitions(text: &str) -> i32 {
        let fits = |cap: &i32| Self::read_with_cap(text, *cap, &mut |_, _| {}).is_ok();
        let has_default = || statements(text).iter().any(|it| it.text.starts_with("partitions="));
        if text.len() > MAX_SCENARIO_BYTES || !has_default() || fits(&i32::MAX) || !fits(&1) {
            return i32::MAX;
        }
        Vec::from_iter(1..=MAX_TOPIC_PARTITIONS as i32).partition_point(fits) as i32
    }

    /// Returns the value that the broker config `name` has on a broker without its own.
    pub(super) fn node_value(&self, name: &str) -> String {
        self.node_config.static_value(name).unwrap_or_else(|| default_of_field(name))
    }

    /// Returns the changed defaults that a scenario can set only by their topic keys, for its text.
    pub(super) fn topic_default_choices(&self) -> impl Iterator<Item = Choice> {
        let choice = |key: &'static ConfigKey| {
            let name = broker_key(key.name).filter(|name| *name == key.name || field(name).is_none())?;
            Some(Choice::new(key.name, self.node_value(name), default_of_field(name)))
        };
        table::keys(Scope::Topic).iter().filter_map(choice).filter(|choice| choice.said)
    }
}

/// Returns the changed defaults that `config` holds as properties, because it has no fields for them.
pub(super) fn in_properties(config: &NodeConfig) -> impl Iterator<Item = &'static str> {
    let names = table::keys(Scope::Topic).iter().filter_map(|key| broker_key(key.name));
    names.filter(|name| field(name).is_none() && config.properties.contains_key(*name))
}

/// Names the listener of a node that has such a default, because a node with properties does not derive it.
pub(in crate::sim) fn name_listener(config: &mut NodeConfig) {
    if in_properties(config).next().is_some() {
        config.properties.insert("advertised.listeners".into(), format!("PLAINTEXT://{}", config.advertised));
    }
}
