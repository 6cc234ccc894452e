//! The definitions that Kafka's clients and servers share: the wire protocol and record batches, the authorization that each
//! API requires, configuration keys, feature levels and partition assignors.
#![forbid(unsafe_code)]

pub mod acl;
pub mod assign;
pub mod authorize;
pub mod config;
pub mod features;
pub mod release;
pub mod security;
pub mod wire;
