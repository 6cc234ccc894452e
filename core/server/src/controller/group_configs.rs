//! Validates the configs of a consumer group, share group or streams group (Kafka: `GroupConfig.validate`).

use std::collections::BTreeMap;

use lab_common::sorted::SortedSet;
use lab_protocol::{
    config::{
        table::{self, Scope},
        value,
    },
    wire::error::ErrorCode,
};

use super::{
    api::{ApiError, State, error},
    configs::values_of,
};
use crate::{
    metadata::configs::{self, Layers},
    share::dead_letters,
};

/// The group configs that the brokers' `group.TYPE.min.*` and `group.TYPE.max.*` limit, in the order of Kafka's checks.
const BOUNDED: &str = "consumer.heartbeat.interval.ms consumer.session.timeout.ms consumer.assignment.interval.ms \
    share.heartbeat.interval.ms share.session.timeout.ms share.record.lock.duration.ms share.delivery.count.limit \
    share.partition.max.record.locks share.assignment.interval.ms streams.heartbeat.interval.ms \
    streams.session.timeout.ms streams.num.standby.replicas streams.assignment.interval.ms \
    streams.task.offset.interval.ms streams.num.warmup.replicas";

const TAGS: &str = "streams.rack.aware.assignment.tags";

/// Validates `all` configs that are set on a group. The values that it inherits from the brokers are not validated.
pub(super) fn check(all: &BTreeMap<String, String>, state: &State<'_>) -> Result<(), ApiError> {
    let reject = |message: String| error(ErrorCode::InvalidConfig, message);
    if let Some(unknown) = all.keys().find(|key| table::key(Scope::Group, key).is_none()) {
        return reject(format!("Unknown group config name: {unknown}"));
    }
    let tags = all.get(TAGS).map(|tags| value::items(tags)).unwrap_or_default();
    if tags.iter().collect::<SortedSet<_>>().len() < tags.len() {
        return reject(format!("{TAGS} must not contain duplicate tag keys."));
    }
    let values = values_of(Scope::Group, all, |key| configs::inherited(state.image, key, state.config))?;
    let own = |key: &str| values.get(key).filter(|_| all.contains_key(key));
    let number = |key: &str| values.get(key).and_then(|value| value.parse::<i64>().ok()).unwrap_or_default();
    let layers = Layers::of(state.image, state.config);
    for key in BOUNDED.split(' ').filter(|key| own(key).is_some()) {
        check_bounds(key, number(key), &layers).or_else(reject)?;
    }
    let assignors = layers.value("group.streams.assignors").unwrap_or_default();
    let assignors = value::items(&assignors);
    if let Some(name) = own("streams.assignor.name").filter(|name| !assignors.contains(&name.as_str())) {
        return reject(format!(
            "streams.assignor.name '{name}' is not a registered task assignor. Registered assignors are: [{}].",
            assignors.join(", ")
        ));
    }
    for kind in ["consumer", "share", "streams"] {
        let session = format!("{kind}.session.timeout.ms");
        let heartbeat = format!("{kind}.heartbeat.interval.ms");
        if own(&session).or(own(&heartbeat)).is_some() && number(&session) <= number(&heartbeat) {
            return reject(format!("{session} must be greater than {heartbeat}"));
        }
    }
    if own(dead_letters::TOPIC_NAME).is_some_and(|topic| topic.starts_with("__")) {
        return reject(format!("{}: DLQ topic name must not start with '__'", dead_letters::TOPIC_NAME));
    }
    Ok(())
}

fn check_bounds(key: &str, value: i64, layers: &Layers<'_>) -> Result<(), String> {
    let (kind, what) = key.split_once('.').expect("a bounded key starts with a group type");
    let bound = |side: &str| layers.number(&format!("group.{kind}.{side}.{}", what.trim_start_matches("num.")));
    match (bound("min"), bound("max")) {
        (Some(min), Some(max)) if !(min..=max).contains(&value) => {
            Err(format!("{key} must be in the range {min} to {max} inclusive."))
        }
        (Some(min), None) if value < min => Err(format!("{key} must be greater than or equal to {min}")),
        (None, Some(max)) if value > max => Err(format!("{key} must be less than or equal to {max}")),
        _ => Ok(()),
    }
}
