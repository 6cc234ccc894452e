//! Request faults: rules that fail or delay a client's requests, or drop their responses.

mod errors;
mod injector;
mod own_clients;
mod plan;
pub(crate) mod reject;
mod rule;
mod scope;

use serde::{Deserialize, Serialize};

pub use self::{
    injector::{Injector, SharedRule, Target},
    own_clients::{PAGE_CLIENT_ID, REGISTRY_CLIENT_ID},
    rule::FaultRule,
};

/// A request fault, as a test in Rust adds it. Names are Kafka's, such as `Produce` and `NOT_ENOUGH_REPLICAS`. Set
/// exactly one of `error`, `delay_ms` and `drop_response`.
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
    /// Responds with this error. The request takes effect only if a broker gives the error after performing it.
    #[serde(default, deserialize_with = "rule::name_or_number")]
    pub error: Option<String>,
    /// Performs the request after this delay.
    pub delay_ms: Option<u64>,
    /// Performs the request, and closes the connection instead of responding.
    #[serde(default)]
    pub drop_response: bool,
}

impl RequestFault {
    /// Returns the rule with Kafka's spelling of its names, or a message that says what is wrong with it.
    pub fn checked(self) -> Result<Self, String> {
        FaultRule::from(self).checked().map(FaultRule::into_basic)
    }
}

impl From<RequestFault> for FaultRule {
    fn from(RequestFault { api, client_id, topic, count, error, delay_ms, drop_response }: RequestFault) -> Self {
        Self { api, client_id, topic, count, error, delay_ms, drop_response, ..Self::default() }
    }
}

impl FaultRule {
    /// Returns the fields that a [`RequestFault`] has.
    pub fn into_basic(self) -> RequestFault {
        let Self { api, client_id, topic, count, error, delay_ms, drop_response, .. } = self;
        RequestFault { api, client_id, topic, count, error, delay_ms, drop_response }
    }
}
