//! A rule: which requests it matches, on which of them it fires, and its effect.

use lab_common::{id::Listener, spelling};
use lab_protocol::wire::{api::ApiKey, error::ErrorCode};
use serde::{Deserialize, Deserializer, Serialize, de::Error};
use serde_json::Value;

use super::{errors, reject, scope::WITH_TOPICS};

const MAX_DELAY_MS: u64 = 600_000;
/// The longest client ID or topic name in a rule.
const MAX_NAME_BYTES: usize = 1000;
/// A rate is rounded to a multiple of this.
const MIN_RATE: f64 = 0.000_001;

/// A rule, as `kafka-lab fault add` and `POST /api/faults` take it. It extends [`super::RequestFault`], which describes
/// the other fields. Its own fields are left out of JSON unless they are set.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FaultRule {
    pub api: String,
    pub client_id: Option<String>,
    pub topic: Option<String>,
    /// Matches only requests that name this partition of the topic.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub partition: Option<i32>,
    /// The number of matching requests that pass before the rule first fires.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub skip: Option<u64>,
    /// The fraction of the later matching requests on which the rule fires, evenly spaced and beginning with the first.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rate: Option<f64>,
    pub count: Option<u64>,
    #[serde(default, deserialize_with = "name_or_number")]
    pub error: Option<String>,
    pub delay_ms: Option<u64>,
    #[serde(default)]
    pub drop_response: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Effect {
    Error(ErrorCode),
    Delay(u64),
    DropResponse,
}

impl FaultRule {
    /// Returns the rule with Kafka's spelling of its names, or a message that says what is wrong with it.
    pub fn checked(mut self) -> Result<Self, String> {
        let (api, effect) = self.resolve()?;
        self.api = api.name().into();
        if let Effect::Error(error) = effect {
            self.error = Some(error.name().into());
        }
        Ok(self)
    }

    pub(super) fn resolve(&self) -> Result<(ApiKey, Effect), String> {
        let mut names = [&self.client_id, &self.topic, &self.error].into_iter().flatten().chain([&self.api]);
        if names.any(|name| name.len() > MAX_NAME_BYTES) {
            return Err(format!("a name in a fault has at most {MAX_NAME_BYTES} bytes"));
        }
        let served = ApiKey::ALL.iter().copied().filter(|api| api.served(Listener::Broker).is_some());
        let api = find("API", &self.api, served.map(|api| (api.name(), api)))?;
        let effect = match (&self.error, self.delay_ms, self.drop_response) {
            (Some(name), None, false) => Effect::Error(error_code(name)?),
            (None, Some(ms @ 1..=MAX_DELAY_MS), false) => Effect::Delay(ms),
            (None, Some(ms), false) => return Err(format!("a delay is 1 to {MAX_DELAY_MS} ms, not {ms}")),
            (None, None, true) => Effect::DropResponse,
            _ => return Err("a fault needs exactly one of error, delay_ms and drop_response".into()),
        };
        let list = |apis: &[ApiKey]| apis.iter().map(|api| api.name()).collect::<Vec<_>>().join(", ");
        if matches!(effect, Effect::Error(_)) && !reject::APIS.contains(&api) {
            return Err(format!(
                "{} can only be delayed or dropped; errors work for {}",
                api.name(),
                list(reject::APIS)
            ));
        }
        if self.topic.is_some() && !WITH_TOPICS.contains(&api) {
            return Err(format!("{} cannot be matched by topic; that works for {}", api.name(), list(WITH_TOPICS)));
        }
        if self.count == Some(0) {
            return Err("the count of a fault is at least 1".into());
        }
        match self.partition {
            Some(_) if self.topic.is_none() => return Err("a fault with a partition also needs a topic".into()),
            Some(_) if api == ApiKey::CreateTopics => return Err("CreateTopics cannot be matched by partition".into()),
            Some(index @ ..0) => return Err(format!("a partition is 0 or more, not {index}")),
            _ => {}
        }
        if let Some(rate) = self.rate.filter(|rate| !(MIN_RATE..=1.0).contains(rate)) {
            return Err(format!("a rate is a fraction from {MIN_RATE} to 1, not {rate}"));
        }
        Ok((api, effect))
    }

    /// Returns a warning if the rule's error is one that a broker never gives for its API.
    pub fn warning(&self) -> Option<String> {
        let Ok((api, Effect::Error(error))) = self.resolve() else { return None };
        let given = errors::given_for(api);
        if given.contains(&error) {
            return None;
        }
        let given: Vec<_> = given.into_iter().map(ErrorCode::name).collect();
        Some(format!(
            "a Kafka broker never responds to {} with {}, so clients may not handle it. A broker's errors for this API \
             are {}",
            api.name(),
            error.name(),
            given.join(", ")
        ))
    }

    /// Returns how often the rule has fired once `matches` requests have matched it.
    pub fn fired(&self, matches: u64) -> u64 {
        // Whole numbers keep rounding errors from moving a firing.
        let steps = |rate: f64| (rate / MIN_RATE).round() as u128;
        let eligible = u128::from(matches.saturating_sub(self.skip.unwrap_or(0)));
        let due = eligible.saturating_mul(steps(self.rate.unwrap_or(1.0))).div_ceil(steps(1.0));
        u64::try_from(due).unwrap_or(u64::MAX).min(self.count.unwrap_or(u64::MAX))
    }
}

/// Reads an error's name, or its code as a number or a string.
pub(super) fn name_or_number<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
    match Value::deserialize(deserializer)? {
        Value::Null => Ok(None),
        Value::String(name) => Ok(Some(name)),
        Value::Number(code) => Ok(Some(code.to_string())),
        other => Err(D::Error::custom(format!("an error is a name or a number, not {other}"))),
    }
}

fn error_code(name: &str) -> Result<ErrorCode, String> {
    let errors = ErrorCode::ALL.iter().copied().filter(|error| !error.is_ok());
    let by_number = errors.clone().find(|error| name.parse() == Ok(error.code()));
    by_number.map_or_else(|| find("error", name, errors.map(|error| (error.name(), error))), Ok)
}

/// Looks `name` up, ignoring case and separators. The error suggests the nearest known name.
fn find<T>(what: &str, name: &str, known: impl Iterator<Item = (&'static str, T)>) -> Result<T, String> {
    let plain = |name: &str| name.replace(['_', '-'], "").to_ascii_lowercase();
    let mut names = Vec::new();
    for (known, value) in known {
        if plain(known) == plain(name) {
            return Ok(value);
        }
        names.push(known);
    }
    let nearest = spelling::nearest(name, names, usize::MAX).expect("there are known names");
    Err(format!("unknown {what} {name:?}; the nearest is {nearest}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rule_is_normalized_or_rejected_with_its_cause() {
        let check = |json: &str| serde_json::from_str::<FaultRule>(json).unwrap().checked();
        let rule = check(r#"{"api":"produce","error":"19"}"#).unwrap();
        assert_eq!((rule.api.as_str(), rule.error.as_deref()), ("Produce", Some("NOT_ENOUGH_REPLICAS")));
        for (json, cause) in [
            (r#"{"api":"Prodce","delay_ms":1}"#, "the nearest is Produce"),
            (r#"{"api":"Produce","error":"NONE"}"#, "unknown error"),
            (r#"{"api":"Produce"}"#, "exactly one"),
            (r#"{"api":"Produce","delay_ms":1,"drop_response":true}"#, "exactly one"),
            (r#"{"api":"Produce","delay_ms":600001}"#, "1 to 600000"),
            (r#"{"api":"Produce","delay_ms":1,"count":0}"#, "at least 1"),
            (r#"{"api":"Heartbeat","delay_ms":1,"topic":"a"}"#, "by topic"),
            (r#"{"api":"DescribeAcls","error":"NOT_COORDINATOR"}"#, "only be delayed"),
            (r#"{"api":"Produce","delay_ms":1,"partition":0}"#, "needs a topic"),
            (r#"{"api":"Produce","delay_ms":1,"topic":"a","partition":-1}"#, "0 or more, not -1"),
            (r#"{"api":"CreateTopics","delay_ms":1,"topic":"a","partition":0}"#, "by partition"),
            (r#"{"api":"Produce","delay_ms":1,"rate":0}"#, "0.000001 to 1, not 0"),
            (r#"{"api":"Produce","delay_ms":1,"rate":25}"#, "0.000001 to 1, not 25"),
        ] {
            assert!(check(json).unwrap_err().contains(cause), "{json}");
        }
    }
}
