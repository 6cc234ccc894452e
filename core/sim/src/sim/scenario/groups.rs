//! The `group` statement, which sets group configs: `group workers share.auto.offset.reset=earliest`.

use std::cmp::Ordering;

use lab_protocol::config::{
    NodeConfig,
    fields::field,
    table::{self, ConfigKey, Scope},
};

use super::{Choice, Scenario, parts::pair};
use crate::goal::closest;

/// The configs of a consumer group, share group or streams group, which are set before the scenario's topics are created.
#[derive(Clone, Debug, PartialEq)]
pub struct GroupSpec {
    pub name: String,
    pub configs: Vec<(String, String)>,
}

impl Scenario {
    pub(super) fn add_group(&mut self, name: &str, settings: &[&str]) -> Result<(), String> {
        let index = self.groups.iter().position(|group| group.name == name).unwrap_or_else(|| {
            self.groups.push(GroupSpec { name: name.into(), configs: Vec::new() });
            self.groups.len() - 1
        });
        for setting in settings {
            let (key, value) = pair(setting)?;
            let value = group_key(key)?.parse(value)?;
            let configs = &mut self.groups[index].configs;
            configs.retain(|(known, _)| known != key);
            configs.push((key.into(), value));
            configs.sort();
        }
        Ok(())
    }

    pub(super) fn check_group_configs(&self) -> Result<(), String> {
        let mut configs = self.groups.iter().flat_map(|group| &group.configs);
        configs.try_for_each(|(key, value)| self.check_group_config(key, value))
    }

    /// Checks a group config, including the bounds that the brokers set for it (`GroupConfig.validateValues`).
    pub(in crate::sim) fn check_group_config(&self, key: &str, value: &str) -> Result<(), String> {
        let known = group_key(key)?;
        let Ok(number) = known.parse(value)?.parse::<i64>() else { return Ok(()) };
        match Bound::of(known, &self.node_config).find(|bound| number.cmp(&bound.value) == bound.beyond) {
            Some(Bound { name, value: limit, beyond, .. }) => {
                let side = if beyond == Ordering::Less { "at least" } else { "at most" };
                Err(format!("{key}={value} is beyond the brokers' {name}; write {side} {limit}"))
            }
            None => Ok(()),
        }
    }

    pub(super) fn of_group(&self, group: &GroupSpec) -> Vec<Choice> {
        let choice = |key: &'static ConfigKey| {
            let of_brokers = key.synonyms.first().and_then(|synonym| field(synonym.name));
            let default =
                of_brokers.map_or_else(|| key.default.unwrap_or_default().into(), |it| it.get(&self.node_config));
            let explicit = group.configs.iter().find(|(known, _)| known == key.name);
            let value = explicit.map_or_else(|| default.clone(), |(_, value)| value.clone());
            Choice { key: key.name, value, default, said: explicit.is_some() }
        };
        group_keys().map(choice).collect()
    }
}

/// A node key that limits a group config, such as `group.share.min.session.timeout.ms`.
struct Bound {
    name: String,
    value: i64,
    /// How a value outside the bound compares with it.
    beyond: Ordering,
    is_default: bool,
}

impl Bound {
    /// Returns the bounds of the group config `key`. They are Kafka's defaults, widened to include the value that
    /// `config` has for all groups.
    fn of(key: &'static ConfigKey, config: &NodeConfig) -> impl Iterator<Item = Self> {
        let of_brokers = key.synonyms.first().and_then(|synonym| field(synonym.name)?.get(config).parse::<i64>().ok());
        [("min", Ordering::Less), ("max", Ordering::Greater)].into_iter().filter_map(move |(side, beyond)| {
            let (kind, rest) = key.name.split_once('.')?;
            let name = format!("group.{kind}.{side}.{}", rest.trim_start_matches("num."));
            let default: i64 = table::key(Scope::Broker, &name)?.default?.parse().ok()?;
            let wider = of_brokers.filter(|value| value.cmp(&default) == beyond);
            Some(Self { name, value: wider.unwrap_or(default), beyond, is_default: wider.is_none() })
        })
    }
}

/// Widens the bounds of group configs so that they include the node's own values, as Kafka requires of an operator.
/// Otherwise the controller would reject every group config.
pub(in crate::sim) fn widen_group_bounds(config: &mut NodeConfig) {
    let wider: Vec<Bound> = group_keys().flat_map(|key| Bound::of(key, config)).filter(|it| !it.is_default).collect();
    if !wider.is_empty() {
        // A node that has properties reports only the listeners that they name.
        let listeners = config.static_value("advertised.listeners").map(|value| ("advertised.listeners".into(), value));
        config.properties.extend(wider.into_iter().map(|bound| (bound.name, bound.value.to_string())).chain(listeners));
    }
}

/// The group configs that have an effect on the simulator's clients.
fn group_keys() -> impl Iterator<Item = &'static ConfigKey> {
    const OF_STREAMS: [&str; 5] = [
        "streams.assignment.interval.ms",
        "streams.heartbeat.interval.ms",
        "streams.initial.rebalance.delay.ms",
        "streams.num.standby.replicas",
        "streams.session.timeout.ms",
    ];
    table::keys(Scope::Group).iter().filter(|key| {
        !key.name.ends_with(".offload.enable") && (!key.name.starts_with("streams.") || OF_STREAMS.contains(&key.name))
    })
}

fn group_key(name: &str) -> Result<&'static ConfigKey, String> {
    group_keys().find(|key| key.name == name).ok_or_else(|| {
        let names = || group_keys().map(|key| key.name);
        let all = || format!("the settings are {}", names().collect::<Vec<_>>().join(", "));
        let advice = closest(name, names()).map_or_else(all, |known| format!("did you mean {known:?}?"));
        format!("a group has no setting {name:?}; {advice}")
    })
}
