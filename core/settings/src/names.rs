//! The names of settings in Kafka's clients and brokers.

use lab_common::spelling;
use strum::VariantArray;

use crate::{Key, Part};

/// The setting that a known configuration name refers to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Meaning {
    Key(Key),
    /// A broker's default for a topic's key, in a unit that is this many times the key's.
    TopicDefault(Key, i64),
    /// A key that could change a finding.
    NotSimulated,
    /// A key that only shows which part is configured.
    Marker,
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

const NOT_SIMULATED: &[(Part, &str)] = &[
    (Part::Producer, "max.block.ms buffer.memory transaction.timeout.ms partitioner.class partitioner.ignore.keys"),
    (Part::Producer, "queue.buffering.max.messages queue.buffering.max.kbytes enable.gapless.guarantee"),
    (Part::Consumer, "enable.auto.offset.store auto.commit.enable group.protocol group.instance.id"),
    (Part::Topic, "cleanup.policy retention.bytes flush.messages flush.ms message.format.version"),
    (Part::Broker, "log.cleanup.policy log.retention.bytes log.flush.interval.messages log.flush.interval.ms"),
    (Part::Broker, "offsets.retention.minutes controlled.shutdown.enable broker.session.timeout.ms"),
    (Part::Broker, "transaction.state.log.replication.factor transaction.state.log.min.isr"),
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
    for (table, meaning) in [(NOT_SIMULATED, Meaning::NotSimulated), (MARKERS, Meaning::Marker)] {
        for &(part, texts) in table {
            texts.split(' ').for_each(|text| add(text, part, meaning));
        }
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
}
