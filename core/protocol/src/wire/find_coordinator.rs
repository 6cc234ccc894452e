//! FindCoordinator (key 10): finds the broker that coordinates a group or transactional ID.

use lab_derive::Message;

/// The `key_type` with which a FindCoordinator request looks up a group coordinator
/// (`FindCoordinatorRequest.CoordinatorType`).
pub const GROUP: i8 = 0;
pub const TRANSACTION: i8 = 1;
pub const SHARE: i8 = 2;

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 10, versions = "0-6", flexible = "3+")]
pub struct FindCoordinatorRequest {
    #[wire(versions = "0-3")]
    pub key: String,
    #[wire(versions = "1+", default = "0")]
    pub key_type: i8,
    #[wire(versions = "4+")]
    pub coordinator_keys: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 10, versions = "0-6", flexible = "3+")]
pub struct FindCoordinatorResponse {
    #[wire(versions = "1+", ignorable)]
    pub throttle_time_ms: i32,
    #[wire(versions = "0-3")]
    pub error_code: i16,
    #[wire(versions = "1-3", nullable = "1-3", ignorable)]
    pub error_message: Option<String>,
    #[wire(versions = "0-3")]
    pub node_id: i32,
    #[wire(versions = "0-3")]
    pub host: String,
    #[wire(versions = "0-3")]
    pub port: i32,
    #[wire(versions = "4+")]
    pub coordinators: Vec<Coordinator>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct Coordinator {
    #[wire(versions = "4+")]
    pub key: String,
    #[wire(versions = "4+")]
    pub node_id: i32,
    #[wire(versions = "4+")]
    pub host: String,
    #[wire(versions = "4+")]
    pub port: i32,
    #[wire(versions = "4+")]
    pub error_code: i16,
    #[wire(versions = "4+", nullable = "4+", ignorable)]
    pub error_message: Option<String>,
}

impl FindCoordinatorRequest {
    /// Builds a FindCoordinator request for one `key`, a group ID or transactional ID as indicated by `key_type`. From
    /// `version` 4 on, the key goes into the `coordinator_keys` list instead of the `key` field (KIP-699).
    pub fn for_key(version: i16, key_type: i8, key: &str) -> Self {
        if version >= 4 {
            Self { key_type, coordinator_keys: vec![key.to_owned()], ..Self::default() }
        } else {
            Self { key_type, key: key.to_owned(), ..Self::default() }
        }
    }
}

impl FindCoordinatorResponse {
    /// Returns the coordinator's node ID and address, or the error code, from the response to a single-key lookup.
    /// Works for every response version, including the batched layout of version 4 and later.
    pub fn into_coordinator(self) -> Coordinator {
        let Self { error_code, error_message, node_id, host, port, coordinators, .. } = self;
        let unbatched = Coordinator { key: String::new(), node_id, host, port, error_code, error_message };
        coordinators.into_iter().next().unwrap_or(unbatched)
    }
}
