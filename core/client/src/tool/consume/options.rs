//! The consumer's configuration, from flags and properties (`ConsoleConsumerOptions`).

use lab_common::id::TopicPartition;
use lab_runtime::command::OffsetReset;

use crate::{
    client::{AdminConfig, ConsumerConfig},
    tool::{
        cluster::{Stop, failed, misused},
        flags::Flags,
        properties::{self, Configurable},
        streams::Out,
    },
};

pub(super) fn config(flags: &Flags, client: &AdminConfig, out: &mut Out) -> Result<ConsumerConfig, Stop> {
    let topic = flags.value("topic");
    if topic.is_some() == flags.has("include") {
        return misused("Exactly one of the following arguments is required: [topic], [include]");
    }
    let mut config = ConsumerConfig {
        id: client.id,
        name: "console-consumer".into(),
        bootstrap: client.bootstrap.clone(),
        security: client.security.clone(),
        seed: client.seed,
        ..ConsumerConfig::default()
    };
    properties::configure(&mut config, flags, out)?;
    if let Some(level) = flags.value("isolation-level") {
        config.apply("isolation.level", level)?;
    }
    if flags.has("from-beginning") {
        if let Some(reset) = properties::get(flags, "auto.offset.reset").filter(|reset| *reset != "earliest") {
            return failed(format!("--from-beginning conflicts with auto.offset.reset={reset}: remove one of them"));
        }
        config.auto_offset_reset = OffsetReset::Earliest;
    }
    // With `--partition`, the lab's `subscribe` property adds every partition of further topics.
    if !config.topics.is_empty() && !flags.has("partition") {
        return failed("The property subscribe requires --partition");
    }
    let topics = Vec::from_iter(topic.map(String::from));
    match (flags.number::<i32>("partition")?, group(flags)?) {
        (Some(..0), _) => return misused("The partition must not be negative."),
        (Some(_), Some(_)) => return misused("Options group and partition cannot be specified together."),
        (Some(partition), None) => {
            let Some(topic) = topic else { return misused("The topic is required when partition is specified.") };
            config.partitions = vec![TopicPartition::new(topic, partition)];
        }
        (None, _) if flags.has("offset") => return misused("The partition is required when offset is specified."),
        (None, Some(group)) => (config.topics, config.group_id) = (topics, Some(group.into())),
        // A generated group is never used again, so its offsets are not worth committing.
        (None, None) => {
            config.topics = topics;
            config.group_id = Some(format!("console-consumer-{}", client.seed % 100_000));
            config.enable_auto_commit &= properties::get(flags, "enable.auto.commit").is_some();
        }
    }
    config.check().or_else(failed)?;
    Ok(config)
}

/// Returns the consumer group ID, or `None` if none was given. Fails if it is empty, or if `--group`, the property
/// flags and the config file specify different IDs.
pub(super) fn group(flags: &Flags) -> Result<Option<&str>, Stop> {
    let mut ids = properties::all(flags, "group.id");
    ids.extend(flags.value("group"));
    ids.dedup();
    match ids[..] {
        [] => Ok(None),
        [""] => misused("The group id must not be empty."),
        [id] => Ok(Some(id)),
        _ => misused(format!("The group ids given in different places do not match: '{}'", ids.join("', '"))),
    }
}

/// Parses `--offset` into a start position. Returns `None` if the flag is absent.
pub(super) fn offset(flags: &Flags) -> Result<Option<OffsetReset>, Stop> {
    let Some(text) = flags.value("offset") else { return Ok(None) };
    if flags.has("from-beginning") {
        return misused("Options from-beginning and offset cannot be specified together.");
    }
    match (text.to_ascii_lowercase().as_str(), text.parse::<i64>()) {
        ("earliest", _) => Ok(Some(OffsetReset::Earliest)),
        ("latest", _) => Ok(Some(OffsetReset::Latest)),
        (_, Ok(offset @ 0..)) => Ok(Some(OffsetReset::Offset(offset))),
        _ => misused(format!(
            "The provided offset value '{text}' is incorrect. Valid values are 'earliest', 'latest', or a non-negative long."
        )),
    }
}

/// Parses `--max-messages` or `--timeout-ms`. Returns `None` if the flag is absent or is -1, which means no limit.
pub(super) fn limit(flags: &Flags, name: &str) -> Result<Option<u64>, Stop> {
    if flags.value(name) == Some("-1") { Ok(None) } else { flags.number(name) }
}
