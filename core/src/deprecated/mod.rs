//! Items of release 0.1.0 that have since been replaced, as thin wrappers. `released` puts them in their former modules.
#![allow(deprecated, reason = "these names refer to each other")]

pub(crate) mod batch;
pub(crate) mod configs;
pub(crate) mod group;
pub mod validate;

#[cfg(test)]
mod tests;

use crate::{
    authorize::{Operation, Resource, is_allowed},
    id::NodeId,
};

#[deprecated(since = "0.2.0", note = "use `command::Command`")]
pub type Command = crate::command::Command;
#[deprecated(since = "0.2.0", note = "use `command::ConsumerCommand`")]
pub type ConsumerCommand = crate::command::ConsumerCommand;
#[deprecated(since = "0.2.0", note = "use `command::OffsetReset`")]
pub type OffsetReset = crate::command::OffsetReset;

#[deprecated(since = "0.2.0", note = "use `net::assumed_version::<BrokerRegistrationRequest>()`")]
pub const REGISTRATION_VERSION: i16 = 4;
#[deprecated(since = "0.2.0", note = "use `net::assumed_version::<BrokerHeartbeatRequest>()`")]
pub const HEARTBEAT_VERSION: i16 = 1;

/// The names and descriptions of the six scenarios of 0.1.0.
#[deprecated(since = "0.2.0", note = "use `sim::scenarios()`, which lists all of them")]
pub const SCENARIOS: [(&str, &str); 6] = [
    ("sandbox", "three controllers, three brokers, topic orders, two producers with slow traffic, one consumer"),
    ("three-brokers", "the same cluster under 1,000 records/s of 100 bytes over 3 partitions, RF 3, one consumer"),
    ("one-broker", "one controller, one broker, topic orders with one partition, one producer, one consumer"),
    ("groups", "three brokers, topic orders with 6 partitions, group billing with two members and two more to add"),
    (
        "fan-out",
        "topic orders with 4 partitions, group billing with one member and four more to add, group audit to add",
    ),
    ("nine-brokers", "three controllers, nine brokers, topic orders with 24 partitions, RF 3"),
];

/// Whether `principal` may perform `operation` on `resource`, on a node that has no ACLs.
#[deprecated(since = "0.2.0", note = "use `authorize::may`")]
pub fn authorize(principal: &str, operation: Operation, resource: Resource<'_>) -> bool {
    is_allowed(None, principal, operation, resource)
}

/// Guesses a node's name from the lab's default numbering.
#[deprecated(since = "0.2.0", note = "use `trace::Names::name`, which does not guess")]
pub fn node_name(id: NodeId) -> String {
    match id.0 {
        1101..=1126 => format!("consumer {}", (b'A' + (id.0 - 1101) as u8) as char),
        1001..=1100 => format!("P{}", id.0 - 1000),
        101..=199 => format!("controller {id}"),
        NodeId::FIRST_CLIENT.. => "a client".into(),
        _ => format!("broker {id}"),
    }
}
