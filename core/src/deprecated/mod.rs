//! Public names of release 0.1.0 that have since moved or been replaced, as aliases and thin wrappers. Their former modules
//! re-export them, so this module is exempt from the order of layers. Nothing else in the lab uses it.
#![allow(deprecated, reason = "these names refer to each other")]

pub(crate) mod batch;
pub(crate) mod configs;
pub(crate) mod group;
pub mod validate;

#[cfg(test)]
mod tests;

use std::ops::Deref;

use crate::{
    authorize::{Operation, Resource, is_allowed},
    client::{ClientConfig, Delivery, FetchedRecord},
    id::{NodeId, TopicPartition},
    program::Process,
    sim::Scenario,
    view::{ClientView, ClusterView, ConnectedClient, PartitionView, PositionView, ReplicaView},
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

/// The decision of a node without ACLs.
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

impl Scenario {
    #[deprecated(since = "0.2.0", note = "add `,quiet` to the scenario's text")]
    #[must_use]
    pub fn quiet(mut self) -> Self {
        self.traffic.clear();
        self.loads.clear();
        self.name.push_str(",quiet");
        self
    }

    #[deprecated(since = "0.2.0", note = "add `,linger=MS` to the scenario's text")]
    #[must_use]
    pub fn with_linger(mut self, linger_ms: u64) -> Self {
        for client in &mut self.clients {
            if let ClientConfig::Producer(producer) = client {
                producer.linger_ms = linger_ms;
            }
        }
        self.name = format!("{},linger={linger_ms}", self.name);
        self
    }
}

impl Process {
    #[deprecated(since = "0.2.0", note = "use `take_results`")]
    pub fn take_deliveries(&mut self) -> Vec<Delivery> {
        if let Self::Producer(producer) = self { producer.take_deliveries() } else { Vec::new() }
    }

    #[deprecated(since = "0.2.0", note = "use `take_results`")]
    pub fn take_records(&mut self) -> Vec<FetchedRecord> {
        if let Self::Consumer(consumer) = self { consumer.take_records() } else { Vec::new() }
    }
}

impl ClusterView {
    #[deprecated(since = "0.2.0", note = "use `connected_clients`")]
    pub fn clients(&self) -> Vec<ConnectedClient> {
        self.connected_clients()
    }
}

impl ClientView {
    #[deprecated(since = "0.2.0", note = "use `NodeId::FIRST_CLIENT`")]
    pub const FIRST_ID: i32 = NodeId::FIRST_CLIENT;

    #[deprecated(since = "0.2.0", note = "use `ConnectedClient::id_of`")]
    pub fn id_of(client_id: &str, address: &str) -> NodeId {
        ConnectedClient::id_of(client_id, address)
    }
}

/// These views had the fields `topic` and `partition`, which are now inside `name`. They can still be read directly.
macro_rules! deref_to_name {
    ($($view:ty),*) => {$(
        impl Deref for $view {
            type Target = TopicPartition;

            fn deref(&self) -> &TopicPartition {
                &self.name
            }
        }
    )*};
}
deref_to_name!(PartitionView, PositionView, ReplicaView);
