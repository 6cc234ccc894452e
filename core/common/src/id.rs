//! Identifiers of nodes, connections, events and topics. Each is a newtype, so they cannot be mixed up.

use std::fmt;

use base64::{
    Engine,
    alphabet::URL_SAFE,
    display::Base64Display,
    engine::{GeneralPurpose, general_purpose::NO_PAD},
};
use serde::{Deserialize, Serialize};
use strum::IntoStaticStr;

/// The `node.id` of a broker or controller, or the id of a client. The value does not imply the role: see [`NodeKind`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct NodeId(pub i32);

impl NodeId {
    /// The lowest node ID that Kafka Lab generates to identify a client. It is far above typical `node.id` values, so
    /// that it does not collide with the ID of a broker or controller.
    pub const FIRST_CLIENT: i32 = 1_000_000;
}

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The role of a process: broker, controller or a type of client. It is never inferred from the node ID, because Kafka
/// allows a broker to have any ID.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, IntoStaticStr)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum NodeKind {
    #[default]
    Broker,
    Controller,
    /// Broker and controller in one process (`process.roles=broker,controller`).
    Combined,
    Producer,
    Consumer,
    /// A client that both consumes and produces.
    Application,
    Admin,
    /// A simulated system outside Kafka, such as a database.
    External,
}

impl NodeKind {
    /// Returns the lowercase name, such as "broker" or "producer".
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// Whether this is a client that consumes, and so can be a group member.
    pub const fn reads(self) -> bool {
        matches!(self, Self::Consumer | Self::Application)
    }

    /// Whether this is a cluster node rather than a client.
    pub const fn is_server(self) -> bool {
        matches!(self, Self::Broker | Self::Controller | Self::Combined)
    }
}

/// Identifies a network connection of one node or client. IDs are unique only within one run of that process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ConnId(pub u64);

impl ConnId {
    /// The bit that is set in the IDs of connections that a node or client opened, as opposed to those that it
    /// accepted.
    pub const OUTBOUND: u64 = 1 << 63;

    pub const fn is_outbound(self) -> bool {
        self.0 & Self::OUTBOUND != 0
    }
}

/// The kind of listener on which a node accepted a connection: the broker listener or the controller listener.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Listener {
    /// The broker listener. It serves clients and other brokers.
    Broker,
    /// The controller listener. It serves the other controllers in the metadata quorum, and brokers, which follow the
    /// metadata log as observers.
    Controller,
}

/// Identifies an asynchronous operation, such as an fsync or a background job. The completion carries the same token as
/// the request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Token(pub u64);

/// Identifies a trace event. The high bits hold the ID of the node that emitted it, and the low 40 bits hold a counter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct EventId(pub u64);

impl EventId {
    pub const fn new(node: NodeId, sequence: u64) -> Self {
        Self(((node.0 as u64) << 40) | (sequence & ((1 << 40) - 1)))
    }

    pub const fn node(self) -> NodeId {
        NodeId((self.0 >> 40) as i32)
    }
}

/// A network address, as host and port. In the simulator, the host identifies a simulated node.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Endpoint {
    pub host: String,
    pub port: u16,
}

impl fmt::Display for Endpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.host.contains(':') {
            write!(f, "[{}]:{}", self.host, self.port)
        } else {
            write!(f, "{}:{}", self.host, self.port)
        }
    }
}

/// One partition of a topic, printed `orders-0`.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct TopicPartition {
    pub topic: String,
    pub partition: i32,
}

impl TopicPartition {
    pub fn new(topic: impl Into<String>, partition: i32) -> Self {
        Self { topic: topic.into(), partition }
    }
}

impl fmt::Display for TopicPartition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.topic, self.partition)
    }
}

/// A Kafka UUID: 16 bytes, printed as unpadded URL-safe base64 like `org.apache.kafka.common.Uuid`.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Uuid(pub [u8; 16]);

impl Uuid {
    pub const ZERO: Self = Self([0; 16]);
    /// Topic id of `__cluster_metadata` (KIP-595).
    pub const METADATA_TOPIC: Self = Self([0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1]);

    pub fn is_zero(self) -> bool {
        self == Self::ZERO
    }

    /// Generates a random (version 4) UUID. As in Kafka, its text never starts with a dash, which tools would parse as
    /// a flag.
    pub fn random(rng: &mut fastrand::Rng) -> Self {
        loop {
            let mut bytes = [0; 16];
            rng.fill(&mut bytes);
            bytes[6] = (bytes[6] & 0x0f) | 0x40;
            bytes[8] = (bytes[8] & 0x3f) | 0x80;
            let id = Self(bytes);
            if !id.to_string().starts_with('-') {
                return id;
            }
        }
    }

    /// Parses the 22-character form that `Display` writes.
    pub fn parse(text: &str) -> Option<Self> {
        let mut bytes = [0; 16];
        (text.len() == 22 && BASE64.decode_slice(text, &mut bytes).is_ok()).then_some(Self(bytes))
    }
}

/// The URL-safe base64 codec for UUIDs. Like Java's decoder, it ignores the four unused bits of the last character,
/// which may be nonzero in a hand-written cluster ID.
const BASE64: GeneralPurpose = GeneralPurpose::new(&URL_SAFE, NO_PAD.with_decode_allow_trailing_bits(true));

impl fmt::Display for Uuid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Base64Display::new(&self.0, &BASE64).fmt(f)
    }
}

impl fmt::Debug for Uuid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl Serialize for Uuid {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Uuid {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        Self::parse(&text).ok_or_else(|| serde::de::Error::custom("a Kafka UUID is 22 characters of URL-safe base64"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn uuid_text_round_trips_and_matches_kafka() {
        // Read from Kafka 4.3.1: Uuid.METADATA_TOPIC_ID.toString().
        assert_eq!(Uuid::METADATA_TOPIC.to_string(), "AAAAAAAAAAAAAAAAAAAAAQ");
        let mut rng = fastrand::Rng::with_seed(7);
        for _ in 0..100 {
            let id = Uuid::random(&mut rng);
            assert_eq!(Uuid::parse(&id.to_string()), Some(id));
        }
    }

    #[test]
    fn uuid_text_may_have_trailing_bits_but_no_padding() {
        assert_eq!(Uuid::parse("AAAAAAAAAAAAAAAAAAAAAf"), Some(Uuid::METADATA_TOPIC));
        assert_eq!(Uuid::parse("______________________"), Some(Uuid([0xff; 16])));
        for end in ["", "A", "AAA", "AQ==", "==", "A=", "+A", "/A", "ä"] {
            assert_eq!(Uuid::parse(&format!("{}{end}", "A".repeat(20))), None, "{end}");
        }
    }
}
