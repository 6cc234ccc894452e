//! The server-side state of one accepted connection (Kafka: `Session` and `RequestContext`).

use std::sync::Arc;

use crate::seam::Time;

/// State that lasts for the lifetime of a connection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Session {
    /// The name of the listener that accepted the connection (KIP-103). `None`: the node's default listener.
    pub listener: Option<Arc<str>>,
    /// The client's identity, such as `User:alice`.
    pub principal: String,
    /// The time until which a quota would throttle the client (KIP-219). Kafka Lab does not enforce quotas, so this
    /// time is always in the past.
    pub throttled_until: Time,
}

impl Session {
    pub fn new(listener: Option<Arc<str>>, principal: String) -> Self {
        Self { listener, principal, throttled_until: Time::ZERO }
    }
}
