//! Client metrics subscriptions (KIP-714; Kafka: `ClientMetricsConfigs`). They are stored and described, but no metrics
//! are collected from clients.

use std::collections::BTreeMap;

use lab_common::pattern::{Pattern, PatternError};
use lab_protocol::{
    config::{
        table::{self, Scope},
        value::{items, trim},
    },
    wire::error::ErrorCode,
};

use super::alter_configs::Rejection;

const PARAMETERS: [&str; 6] = [
    "client_instance_id",
    "client_id",
    "client_software_name",
    "client_software_version",
    "client_source_address",
    "client_source_port",
];

/// Validates a client metrics subscription. `name` is the subscription's name, and `all` holds every config that is set
/// on it (Kafka: `ClientMetricsConfigs.validate`).
pub(crate) fn check(name: &str, all: &BTreeMap<String, String>) -> Result<(), Rejection> {
    let request = |why: String| Err((ErrorCode::InvalidRequest, Some(why)));
    let invalid = |why: String| (ErrorCode::InvalidConfig, Some(why));
    if name.is_empty() {
        return request("Subscription name can't be empty".into());
    }
    if let Some(unknown) = all.keys().find(|key| table::key(Scope::ClientMetrics, key).is_none()) {
        return request(format!("Unknown client metrics configuration: {unknown}"));
    }
    // Parse all values by type first, then validate their contents.
    let mut parsed = Vec::new();
    for key in table::keys(Scope::ClientMetrics) {
        if let Some(value) = all.get(key.name) {
            parsed.push((key, key.parse(value).map_err(invalid)?));
        }
    }
    for (key, value) in parsed {
        match key.name {
            "interval.ms" if !value.parse::<i64>().is_ok_and(|ms| (100..=3_600_000).contains(&ms)) => {
                let name = key.name;
                let why = "interval must be between 100 and 3600000 (1 hour)";
                return request(format!("Invalid value {value} for {name}, {why}"));
            }
            "match" => {
                if let Some(pattern) = items(&value).into_iter().find(|pattern| !is_match(pattern)) {
                    return Err(invalid(format!("Illegal client matching pattern: {pattern}")));
                }
            }
            _ => {}
        }
    }
    Ok(())
}

/// Whether `pattern` is a valid entry of a subscription's `match` config: `NAME=REGEX`, where `NAME` is a client
/// attribute such as `client_id`.
fn is_match(pattern: &str) -> bool {
    // Like Java's `String.split`, ignore trailing empty items.
    let text = pattern.trim_end_matches('=');
    let Some((name, pattern)) = text.split_once('=') else { return false };
    !pattern.contains('=') && PARAMETERS.contains(&trim(name)) && is_regular_expression(trim(pattern))
}

/// Whether `text` is a syntactically valid regular expression. Java constructs that [`Pattern`] does not support count
/// as valid, because Kafka Lab never runs the pattern.
fn is_regular_expression(text: &str) -> bool {
    !matches!(Pattern::java(text), Err(PatternError::Syntax(_)))
}
