//! Request faults: rules that fail or delay a client's requests, or drop their responses.

mod injector;
mod own_clients;
pub(crate) mod reject;

use lab_common::id::Listener;
use lab_protocol::wire::{api::ApiKey, error::ErrorCode};
use serde::{Deserialize, Serialize};

pub use self::{
    injector::{Injector, Target},
    own_clients::{PAGE_CLIENT_ID, REGISTRY_CLIENT_ID},
};

const MAX_DELAY_MS: u64 = 600_000;
/// The longest client ID or topic name in a rule.
const MAX_NAME_BYTES: usize = 1000;

/// A request fault, as `kafka-lab fault add` and `POST /api/faults` take it. Names are Kafka's, such as `Produce` and
/// `NOT_ENOUGH_REPLICAS`. Set exactly one of `error`, `delay_ms` and `drop_response`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RequestFault {
    pub api: String,
    /// Matches only requests with this `client.id`. Without it, the rule leaves out the lab's own clients.
    pub client_id: Option<String>,
    /// Matches only requests that name this topic.
    pub topic: Option<String>,
    /// How often the rule fires in the whole cluster. `None` is unlimited.
    pub count: Option<u64>,
    /// Responds with this error, without performing the request.
    pub error: Option<String>,
    /// Performs the request after this delay.
    pub delay_ms: Option<u64>,
    /// Performs the request, and closes the connection instead of responding.
    #[serde(default)]
    pub drop_response: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    Error(ErrorCode),
    Delay(u64),
    DropResponse,
}

impl RequestFault {
    /// Returns the rule with Kafka's spelling of its names, or a message that says what is wrong with it.
    pub fn checked(mut self) -> Result<Self, String> {
        let (api, effect) = self.resolve()?;
        self.api = api.name().into();
        if let Effect::Error(error) = effect {
            self.error = Some(error.name().into());
        }
        Ok(self)
    }

    pub(crate) fn resolve(&self) -> Result<(ApiKey, Effect), String> {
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
        if self.topic.is_some() && !reject::WITH_TOPICS.contains(&api) {
            return Err(format!(
                "{} cannot be matched by topic; that works for {}",
                api.name(),
                list(reject::WITH_TOPICS)
            ));
        }
        if self.count == Some(0) {
            return Err("the count of a fault is at least 1".into());
        }
        Ok((api, effect))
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
    let nearest =
        known.map(|(it, value)| (strsim::levenshtein(&plain(it), &plain(name)), it, value)).min_by_key(|it| it.0);
    match nearest.expect("there are known names") {
        (0, _, value) => Ok(value),
        (_, nearest, _) => Err(format!("unknown {what} {name:?}; the nearest is {nearest}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rule_is_normalized_or_rejected_with_its_cause() {
        let check = |json: &str| serde_json::from_str::<RequestFault>(json).unwrap().checked();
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
        ] {
            assert!(check(json).unwrap_err().contains(cause), "{json}");
        }
    }
}
