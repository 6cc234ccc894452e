//! The names of settings in Kafka's clients and brokers.

use lab_common::spelling;
use strum::VariantArray;

use crate::{Client, Key, Part, Value, Word, values};

/// The setting that a known configuration name refers to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Meaning {
    Key(Key),
    /// A broker's default for a topic's key, in a unit that is this many times the key's.
    TopicDefault(Key, i64),
    /// A key that bears on the records' safety, but is in no run.
    NotSimulated(Safe),
    /// A key that only shows which part is configured.
    Marker,
}

/// The values of a key that is not simulated with which the verdict holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Safe {
    Always,
    Only(&'static str),
    AtLeast(i64),
    AtMost(i64),
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Name {
    pub(crate) text: &'static str,
    pub(crate) part: Part,
    pub(crate) meaning: Meaning,
}

/// librdkafka's own names for simulated keys (its CONFIGURATION.md).
const ALIASES: &[(&str, Key)] = &[
    ("request.required.acks", Key::Acks),
    ("message.send.max.retries", Key::Retries),
    ("max.in.flight", Key::MaxInFlight),
    ("message.timeout.ms", Key::DeliveryTimeoutMs),
    ("queue.buffering.max.ms", Key::LingerMs),
];

const TOPIC_DEFAULTS: &[(&str, Key, i64)] = &[
    ("default.replication.factor", Key::ReplicationFactor, 1),
    ("min.insync.replicas", Key::MinInsyncReplicas, 1),
    ("unclean.leader.election.enable", Key::UncleanLeaderElection, 1),
    ("log.retention.ms", Key::RetentionMs, 1),
    ("log.retention.minutes", Key::RetentionMs, 60_000),
    ("log.retention.hours", Key::RetentionMs, 3_600_000),
];

const NOT_SIMULATED: &[(Part, Safe, &str)] = &[
    // These decide how much traffic a producer can hold, or how it spreads over partitions. The runs have little, and one.
    (Part::Producer, Safe::Always, "max.block.ms buffer.memory partitioner.class partitioner.ignore.keys"),
    (Part::Producer, Safe::Always, "queue.buffering.max.messages queue.buffering.max.kbytes"),
    (Part::Producer, Safe::Always, "transaction.timeout.ms enable.gapless.guarantee"),
    (Part::Producer, Safe::AtMost(60_000), "socket.timeout.ms"),
    (Part::Consumer, Safe::Always, "enable.auto.offset.store auto.commit.enable group.protocol group.instance.id"),
    (Part::Topic, Safe::Always, "cleanup.policy flush.messages flush.ms message.format.version"),
    (Part::Broker, Safe::Always, "log.cleanup.policy log.flush.interval.messages log.flush.interval.ms"),
    // How soon a limit on the size deletes unread records depends on the traffic.
    (Part::Topic, Safe::Only("-1"), "retention.bytes"),
    (Part::Broker, Safe::Only("-1"), "log.retention.bytes"),
    (Part::Broker, Safe::Only("true"), "controlled.shutdown.enable"),
    (Part::Broker, Safe::AtMost(18_000), "broker.session.timeout.ms"),
    (Part::Broker, Safe::AtLeast(3), "transaction.state.log.replication.factor"),
    (Part::Broker, Safe::AtLeast(2), "transaction.state.log.min.isr"),
];

const MARKERS: &[(Part, &str)] = &[
    (Part::Producer, "key.serializer value.serializer max.request.size batch.num.messages compression.codec"),
    (Part::Consumer, "group.id key.deserializer value.deserializer fetch.min.bytes fetch.max.wait.ms"),
    (Part::Consumer, "max.partition.fetch.bytes partition.assignment.strategy enable.partition.eof"),
    (Part::Broker, "broker.id node.id process.roles broker.rack log.dirs advertised.listeners zookeeper.connect"),
    (Part::Broker, "num.partitions controller.quorum.voters"),
];

/// Keys that only librdkafka has, besides its aliases.
const LIBRDKAFKA_ONLY: &str = "metadata.broker.list enable.auto.offset.store enable.partition.eof sasl.mechanisms \
    sasl.username sasl.password ssl.ca.location ssl.certificate.location compression.codec batch.num.messages \
    queue.buffering.max.messages queue.buffering.max.kbytes queued.min.messages queued.max.messages.kbytes \
    fetch.wait.max.ms socket.keepalive.enable api.version.request statistics.interval.ms enable.gapless.guarantee";

const JAVA_ONLY: &str = "key.serializer value.serializer key.deserializer value.deserializer sasl.jaas.config \
    ssl.truststore.location buffer.memory max.block.ms";

/// Returns every known name. A name that topics and brokers share comes first as the topic's.
pub(crate) fn all() -> Vec<Name> {
    let mut names = Vec::new();
    let mut add = |text, part, meaning| names.push(Name { text, part, meaning });

    for &key in Key::VARIANTS.iter().filter(|key| !matches!(key, Key::Brokers | Key::Racks)) {
        add(in_kafka(key), key.part(), Meaning::Key(key));
    }
    for &(text, key) in ALIASES {
        add(text, key.part(), Meaning::Key(key));
    }
    for &(text, key, unit) in TOPIC_DEFAULTS {
        add(text, Part::Broker, Meaning::TopicDefault(key, unit));
    }
    for &(part, safe, texts) in NOT_SIMULATED {
        texts.split(' ').for_each(|text| add(text, part, Meaning::NotSimulated(safe)));
    }
    for &(part, texts) in MARKERS {
        texts.split(' ').for_each(|text| add(text, part, Meaning::Marker));
    }
    names
}

/// Returns the name of the setting of Java's clients or of a topic that decides `key`.
pub(crate) fn in_kafka(key: Key) -> &'static str {
    match key {
        Key::Transactions => "transactional.id",
        Key::Commit => "enable.auto.commit",
        _ => key.name(),
    }
}

/// Returns the name of `key` in a broker's configuration.
pub(crate) fn in_broker(key: Key) -> &'static str {
    TOPIC_DEFAULTS.iter().find(|row| row.1 == key).map_or(key.name(), |row| row.0)
}

pub(crate) fn is_address(text: &str) -> bool {
    matches!(text, "bootstrap.servers" | "metadata.broker.list")
}

pub(crate) fn is_alias(text: &str) -> bool {
    ALIASES.iter().any(|row| row.0 == text)
}

pub(crate) fn is_librdkafka_only(text: &str) -> bool {
    is_alias(text) || LIBRDKAFKA_ONLY.split(' ').any(|name| name == text)
}

pub(crate) fn is_java_only(text: &str) -> bool {
    JAVA_ONLY.split(' ').any(|name| name == text)
}

/// Returns the letters and digits of `text` in lower case, which all spellings of a name have in common.
pub(crate) fn squash(text: &str) -> String {
    text.chars().filter(char::is_ascii_alphanumeric).map(|c| c.to_ascii_lowercase()).collect()
}

/// Returns the simulated name of one of `parts` that `text` probably misspells.
pub(crate) fn nearest(names: &[Name], parts: &[Part], text: &str) -> Option<&'static str> {
    let known = names.iter().filter(|name| name.is_simulated() && parts.contains(&name.part));
    // Most keys of an application's file are not Kafka's, so the limit is low.
    let max_edits = if squash(text).len() < 12 { 1 } else { 2 };
    spelling::nearest(text, known.map(|name| name.text), max_edits)
}

impl Name {
    pub(crate) fn is_simulated(&self) -> bool {
        matches!(self.meaning, Meaning::Key(_) | Meaning::TopicDefault(..))
    }

    /// Whether the value `text` could cause a finding, if some client or topic has it.
    pub(crate) fn may_harm(&self, text: &str) -> bool {
        let (key, scale) = match self.meaning {
            Meaning::Key(key) => (key, 1),
            Meaning::TopicDefault(key, scale) => (key, scale),
            Meaning::NotSimulated(safe) => return !safe.allows(text),
            Meaning::Marker => return false,
        };

        let is_safe = match (key, values::parse(key, text.trim(), Client::Librdkafka)) {
            (Key::Commit, value) => value == Some(Value::Word(Word::False)),
            (Key::RetentionMs, Some(Value::Number(-1))) => true,
            (Key::MaxPollRecords | Key::SessionTimeoutMs | Key::RetryBackoffMaxMs, Some(value)) => {
                value <= key.recommended()
            }
            (Key::Acks | Key::MinInsyncReplicas, value) => value == Some(key.recommended()),
            (_, Some(Value::Number(number))) => Value::Number(number.saturating_mul(scale)) >= key.recommended(),
            (_, value) => value == Some(key.recommended()),
        };
        values::decides_findings(key) && !is_safe
    }
}

impl Safe {
    pub(crate) fn allows(self, text: &str) -> bool {
        match self {
            Self::Always => true,
            Self::Only(value) => text.trim() == value,
            Self::AtLeast(least) => text.trim().parse().is_ok_and(|number: i64| number >= least),
            Self::AtMost(most) => text.trim().parse().is_ok_and(|number: i64| number <= most),
        }
    }
}
