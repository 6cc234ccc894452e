//! `kafka-configs`: settings of topics, brokers and groups (`ConfigCommand`).

mod clients;

use std::fmt::Write;

use lab_common::{order::Order, printable::printable};
use lab_protocol::wire::{describe_configs::DescribeConfigsResourceResult as Config, error::ErrorCode};

use super::{
    Run, Spec,
    admin::{self, BROKER, TOPIC, Transport},
    cluster::{Cluster, Stop, failed},
    errors::exception,
    flags::Flags,
    streams::Out,
};

pub(super) const CONFIGS: Spec = Spec {
    name: "kafka-configs",
    about: "Describe or alter the configuration of topics, brokers, groups, users, clients and IP addresses",
    usage: "(--describe [--all] | --alter --add-config KEY=VALUE,... | --alter --delete-config KEY,...) ENTITY",
    flags: "describe alter topic= broker= broker-defaults group= entity-type* entity-name* entity-default add-config* \
            add-config-file= delete-config* all bootstrap-controller! broker-logger! client= client-defaults \
            client-metrics! ip= ip-defaults user= user-defaults",
    run: Run::Asks(run),
    format_error: |error, args| match error.code {
        ErrorCode::None => error.text.clone(),
        _ => format!(
            "Error while executing config command with args '{args}'\njava.util.concurrent.ExecutionException: {}",
            exception(error)
        ),
    },
};

/// A kind of entity that `kafka-configs` can configure. Holds its `--entity-type` value, its singular name and its
/// resource type code, such as `("topics", "topic", 2)`.
type EntityType = (&'static str, &'static str, i8);
const KINDS: [EntityType; 3] = [("topics", "topic", TOPIC), ("brokers", "broker", BROKER), ("groups", "group", 32)];
const UNSUPPORTED_KINDS: [&str; 2] = ["client-metrics", "broker-loggers"];

/// The names of the sources that a config value can come from (`ConfigEntry.ConfigSource`). The index is the
/// `config_source` field of a DescribeConfigs response.
const SOURCES: [&str; 10] = [
    "UNKNOWN",
    "DYNAMIC_TOPIC_CONFIG",
    "DYNAMIC_BROKER_CONFIG",
    "DYNAMIC_DEFAULT_BROKER_CONFIG",
    "STATIC_BROKER_CONFIG",
    "DEFAULT_CONFIG",
    "DYNAMIC_BROKER_LOGGER_CONFIG",
    "DYNAMIC_CLIENT_METRICS_CONFIG",
    "DYNAMIC_GROUP_CONFIG",
    "GROUP_DEFAULT_CONFIG",
];

struct Entity {
    kind: EntityType,
    /// The name of the topic, broker or group. `None` selects every entity of the type, and an empty name selects the
    /// cluster-wide broker defaults.
    name: Option<String>,
}

fn run(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let action = flags.one_action(&["describe", "alter"], ", ")?;
    flags.exclude("describe", &["add-config", "add-config-file", "delete-config"])?;
    flags.exclude("alter", &["all"])?;
    match (&clients::parts(flags)?[..], action) {
        ([], _) => {}
        (parts, "alter") => return clients::alter(parts, &changes(flags)?, cluster, out),
        (parts, _) => return clients::describe(parts, cluster, out),
    }
    let entity = entity(flags)?;
    let (kind, word, _) = entity.kind;
    match entity.name.as_deref() {
        Some("") if word != "broker" && flags.has("entity-default") => {
            return failed(format!("--entity-default must not be specified with --{action} of {kind}"));
        }
        Some("") if !flags.has("entity-default") && !flags.has("broker-defaults") => {
            return failed("The entity name must not be empty");
        }
        Some(name) if word == "broker" && !name.is_empty() && !name.parse::<i32>().is_ok_and(|id| id >= 0) => {
            return failed(format!("The entity name for brokers must be a valid integer broker id, but it is: {name}"));
        }
        _ => {}
    }
    match action {
        "alter" => alter(flags, &entity, cluster, out),
        _ => describe(flags, &entity, cluster, out),
    }
}

fn entity(flags: &Flags) -> Result<Entity, Stop> {
    let shorthands = ["topic", "broker", "group", "broker-defaults"];
    flags.at_most_one(&shorthands)?;
    flags.at_most_one(&["entity-name", "entity-default"])?;
    shorthands.iter().try_for_each(|flag| flags.exclude(flag, &["entity-type", "entity-name", "entity-default"]))?;
    for kind in KINDS {
        if let Some(name) = flags.value(kind.1) {
            return Ok(Entity { kind, name: Some(name.into()) });
        }
    }
    if flags.has("broker-defaults") {
        return Ok(Entity { kind: KINDS[1], name: Some(String::new()) });
    }
    let Some(kind) = flags.value("entity-type") else { return failed("At least one entity type must be specified") };
    if UNSUPPORTED_KINDS.contains(&kind) {
        return failed(format!(
            "The entity type {kind} is not supported by the lab's tool. Use topics, brokers, groups, users, clients or ips"
        ));
    }
    let Some(kind) = KINDS.into_iter().find(|known| known.0 == kind) else {
        return failed(format!(
            "Invalid entity type {kind}, the entity type must be one of broker-loggers, topics, clients, users, brokers, \
             ips, client-metrics, groups with a --bootstrap-server or --bootstrap-controller argument"
        ));
    };
    let name = flags.value("entity-name").map(str::to_owned);
    Ok(Entity { kind, name: name.or_else(|| flags.has("entity-default").then(String::new)) })
}

/// Returns the keys to set, with their values, and the keys to delete, with `None`.
fn changes(flags: &Flags) -> Result<Vec<(&str, Option<&str>)>, Stop> {
    flags.at_most_one(&["add-config", "add-config-file"])?;
    if !["add-config", "add-config-file", "delete-config"].iter().any(|flag| flags.has(flag)) {
        return failed(
            "At least one of --add-config, --add-config-file, or --delete-config must be specified with --alter",
        );
    }
    let mut added = flags.properties(&["add-config-file"]);
    for pair in flags.values("add-config").flat_map(pairs) {
        let Some((key, value)) = pair.split_once('=') else {
            return failed(
                "requirement failed: Invalid entity config: all configs to be added must be in the format \"key=val\".",
            );
        };
        let value = value.trim();
        added.retain(|(earlier, _)| *earlier != key.trim());
        added.push((key.trim(), value.strip_prefix('[').and_then(|list| list.strip_suffix(']')).unwrap_or(value)));
    }
    let added = added.into_iter().map(|(key, value)| (key.trim(), Some(value)));
    let deleted = flags.values("delete-config").flat_map(|keys| keys.split(',')).map(|key| (key.trim(), None));
    Ok(added.chain(deleted).collect())
}

fn alter(flags: &Flags, entity: &Entity, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let changes = changes(flags)?;
    let Some(name) = &entity.name else {
        return failed("An entity name must be specified with --alter of topics, brokers and groups");
    };
    let (_, word, resource_type) = entity.kind;
    if resource_type == BROKER && !name.is_empty() {
        cluster.metadata("listNodes", Some(&[]))?;
    }
    admin::alter_configs(cluster, resource_type, name, changes)?;
    match name.as_str() {
        "" => writeln!(out, "Completed updating default config for brokers in the cluster.")?,
        name => writeln!(out, "Completed updating config for {word} {}.", printable(name))?,
    }
    Ok(())
}

/// Splits the value of `--add-config` into its `KEY=VALUE` pairs. Commas within brackets, as in `key=[a,b]`, do not
/// split.
fn pairs(text: &str) -> impl Iterator<Item = &str> {
    let mut depth = 0;
    text.split(move |c| {
        match c {
            '[' => depth += 1,
            ']' => depth -= 1,
            _ => {}
        }
        c == ',' && depth == 0
    })
}

fn describe(flags: &Flags, entity: &Entity, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let (_, word, resource_type) = entity.kind;
    let metadata = cluster.metadata("listTopics", (resource_type != TOPIC).then_some(&[]))?;
    let topics = || metadata.topics.iter().filter_map(|topic| topic.name.clone());
    let names: Vec<String> = match &entity.name {
        Some(name) if word == "topic" && !topics().any(|topic| topic == *name) => {
            writeln!(out, "The {word} '{}' doesn't exist and doesn't have dynamic config.", printable(name))?;
            return Ok(());
        }
        Some(name) => vec![name.clone()],
        None if word == "topic" => topics().collect(),
        None if word == "group" => admin::list_groups(cluster)?.into_iter().map(|(group, _)| group.group_id).collect(),
        None => metadata.brokers.iter().map(|broker| broker.node_id.to_string()).chain([String::new()]).collect(),
    };
    let kind = entity.kind;
    if resource_type == BROKER {
        // Each broker describes itself. If one fails, the list of brokers is looked up again.
        return names.chunks(1).try_for_each(|name| describe_batch(kind, name, flags, cluster, out));
    }
    cluster
        .each_batch(&names, move |names, flags, cluster, out| describe_batch(kind, names, flags, cluster, out))
        .map(drop)
}

fn describe_batch(
    (_, word, resource_type): EntityType,
    names: &[String],
    flags: &Flags,
    cluster: &mut Cluster<'_, '_>,
    out: &mut Out,
) -> Result<(), Stop> {
    for (name, configs) in
        names.iter().zip(admin::describe_configs_of(cluster, resource_type, &admin::strs(names), true)?)
    {
        let mut configs = configs?;
        let which = if flags.has("all") { "All" } else { "Dynamic" };
        match name.as_str() {
            "" => writeln!(out, "Default configs for brokers in the cluster are:")?,
            name => writeln!(out, "{which} configs for {word} {} are:", printable(name))?,
        }
        let is_own = |config: &Config| match (word, name.as_str()) {
            ("topic", _) => config.config_source == 1,
            ("broker", "") => config.config_source == 3,
            ("broker", _) => config.config_source == 2,
            _ => config.config_source == 8,
        };
        configs.retain(|config| flags.has("all") || is_own(config));
        configs.order_by(|a, b| a.name.cmp(&b.name));
        for config in &configs {
            print(config, out)?;
        }
    }
    Ok(())
}

fn print(config: &Config, out: &mut Out) -> Result<(), Stop> {
    let value = |value: &Option<String>| value.clone().unwrap_or_else(|| "null".into());
    let synonym = |synonym: &lab_protocol::wire::describe_configs::DescribeConfigsSynonym| {
        let source = SOURCES.get(synonym.source as usize).unwrap_or(&SOURCES[0]);
        format!("{source}:{}={}", synonym.name, value(&synonym.value))
    };
    let synonyms: Vec<String> = config.synonyms.iter().map(synonym).collect();
    let (name, is_sensitive) = (&config.name, config.is_sensitive);
    let line =
        format!("  {name}={} sensitive={is_sensitive} synonyms={{{}}}", value(&config.value), synonyms.join(", "));
    writeln!(out, "{}", printable(&line))?;
    Ok(())
}
