//! Selects events by their JSON kind and by conditions on their fields.

use std::fmt::Write as _;

use lab_common::text::thousandths;
use lab_runtime::trace::Event;
use serde_json::Value;

use super::duration_ms;
use crate::sim::World;

/// Runs the script command `events`, which prints selected simulation events to `out`. The first of `words` is a
/// comma-separated list of the event kinds to print. Any further words are `FIELD=VALUE` conditions that an event must
/// meet. Events before the index `seen` are skipped.
pub(super) fn events(world: &World, seen: usize, words: &[String], out: &mut String) -> Result<(), String> {
    let (kinds, conditions) = words.split_first().ok_or("events needs a list of event kinds")?;
    let kinds: Vec<&str> = kinds.split(',').collect();
    for event in world.events_since(seen) {
        let json = event_json(event);
        if kinds.iter().any(|kind| is_of_kind(&json, kind)) && matches(&json, conditions)? {
            print_event(world, event, out);
        }
    }
    Ok(())
}

pub(super) fn until(world: &mut World, words: &[String], out: &mut String) -> Result<(), String> {
    let requested_kind = words.first().ok_or("until needs an event kind")?;
    let mut limit_ms = 60_000;
    let mut conditions = Vec::new();
    for word in &words[1..] {
        match word.strip_prefix("limit=") {
            Some(limit) => limit_ms = duration_ms(limit)?,
            None => conditions.push(word.clone()),
        }
    }
    matches(&Value::Null, &conditions)?;
    let limit = world.now().plus_ms(limit_ms);
    let found = world.run_until_event(
        |event| {
            let json = event_json(event);
            is_of_kind(&json, requested_kind) && matches(&json, &conditions) == Ok(true)
        },
        limit,
    );
    match found {
        Some(event) => print_event(world, &event, out),
        None => writeln!(out, "no {requested_kind} within {} s", limit_ms / 1000).expect("text grows"),
    }
    Ok(())
}

fn event_json(event: &Event) -> Value {
    serde_json::to_value(event).unwrap_or(Value::Null)
}

/// Whether the event has this kind. An event of the kind `group` also matches its `change`, such as `acquired`.
fn is_of_kind(json: &Value, kind: &str) -> bool {
    json["kind"] == kind
        || (["group", "security", "transaction"].iter().any(|of| json["kind"] == *of) && json["change"] == kind)
}

fn matches(json: &Value, conditions: &[String]) -> Result<bool, String> {
    for condition in conditions {
        let (field, requested) =
            condition.split_once('=').ok_or_else(|| format!("{condition:?} is not a condition; write FIELD=VALUE"))?;
        let found = match &json[field] {
            Value::String(text) => text.clone(),
            Value::Object(o) if field == "partition" => {
                format!("{}-{}", o["topic"].as_str().unwrap_or_default(), o["partition"])
            }
            other => other.to_string(),
        };
        if found != requested {
            return Ok(false);
        }
    }
    Ok(true)
}

fn print_event(world: &World, event: &Event, out: &mut String) {
    writeln!(out, "{:>10}  {:<4} {}", thousandths(event.at.as_ms()), event.node, event.text(world))
        .expect("text grows");
}
