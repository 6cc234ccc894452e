//! A cluster's listeners, ACLs and quotas, and how each client connects to it. No view holds a secret.

use lab_protocol::security::{ClientSecurity, SecurityProtocol};
use serde::{Deserialize, Serialize};

/// The security settings of a simulated cluster. Users, ACLs and quotas are those in the most recent metadata of a
/// running broker.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SecurityView {
    /// The listeners for clients.
    pub listeners: Vec<ListenerView>,
    pub authorizer: bool,
    pub super_users: Vec<String>,
    /// The users who have SCRAM credentials.
    pub scram_users: Vec<String>,
    pub acls: Vec<AclView>,
    pub quotas: Vec<QuotaView>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListenerView {
    pub name: String,
    pub port: u16,
    pub protocol: SecurityProtocol,
    /// The enabled SASL mechanisms, such as `SCRAM-SHA-256`.
    pub mechanisms: Vec<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AclView {
    pub principal: String,
    pub host: String,
    /// Such as `WRITE`.
    pub operation: String,
    pub allow: bool,
    /// Such as `TOPIC`.
    pub resource_type: String,
    pub name: String,
    pub prefixed: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct QuotaView {
    /// Such as `users/alice`, `clients/<default>` or `users/alice/clients/P1`.
    pub entity: String,
    /// Such as `producer_byte_rate`.
    pub key: String,
    pub value: f64,
}

/// How a client connects, and how much quotas delay it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct AccessView {
    /// The name of the listener, if the cluster has a [`SecurityView`] that lists it.
    pub listener: String,
    pub protocol: SecurityProtocol,
    /// Empty without SASL.
    pub mechanism: String,
    /// The principal as which the client tries to log in, such as `User:alice`. Empty without SASL.
    pub principal: String,
    /// The latest `throttle_time_ms`, or 0 if no throttle has applied for two seconds.
    pub throttle_ms: u64,
    /// The sum of all throttle times.
    pub throttled_ms: u64,
    /// The exception for the client's failed login or missing permission, while that lasts.
    pub error: Option<String>,
    /// Whether `error` is a missing permission.
    pub is_denied: bool,
}

impl AccessView {
    /// Returns the view of a client that has not been throttled.
    pub fn of(security: &ClientSecurity) -> Self {
        let login = security.login.as_ref().filter(|_| security.protocol.uses_sasl());
        let named = login.filter(|login| !login.username.is_empty());
        Self {
            protocol: security.protocol,
            mechanism: login.map(|login| login.mechanism.name().into()).unwrap_or_default(),
            principal: named.map(|login| format!("User:{}", login.username)).unwrap_or_default(),
            ..Self::default()
        }
    }

    pub(super) fn is_default(&self) -> bool {
        *self == Self::default()
    }
}
