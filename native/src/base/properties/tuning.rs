//! The keys that only size the thread pools, buffers and queues of Kafka's broker.
//!
//! Kafka's own `server.properties` has five of them. Ignoring them changes no result and lifts no limit, so they are not
//! warnings. A limit that is ignored, such as `queued.max.request.bytes`, remains a warning.

use super::ServerConfig;

const KEYS: [&str; 23] = [
    "background.threads",
    "delete.records.purgatory.purge.interval.requests",
    "fetch.purgatory.purge.interval.requests",
    "group.coordinator.background.threads",
    "group.coordinator.threads",
    "log.cleaner.io.buffer.size",
    "log.cleaner.threads",
    "num.io.threads",
    "num.network.threads",
    "num.recovery.threads.per.data.dir",
    "num.replica.alter.log.dirs.threads",
    "num.replica.fetchers",
    "offsets.load.buffer.size",
    "producer.purgatory.purge.interval.requests",
    "queued.max.requests",
    "replica.socket.receive.buffer.bytes",
    "share.coordinator.load.buffer.size",
    "share.coordinator.threads",
    "share.fetch.purgatory.purge.interval.requests",
    "socket.listen.backlog.size",
    "socket.receive.buffer.bytes",
    "socket.send.buffer.bytes",
    "transaction.state.log.load.buffer.size",
];

pub(super) fn is_tuning_key(key: &str) -> bool {
    KEYS.contains(&key)
}

impl ServerConfig {
    /// Returns one line that names the tuning keys in this configuration, if it has any.
    pub(crate) fn tuning_note(&self) -> Option<String> {
        let keys = Vec::from_iter(KEYS.into_iter().filter(|key| self.node.properties.contains_key(*key)));
        let note = "these settings tune Apache Kafka's threads and buffers, and have no effect on the lab";
        (!keys.is_empty()).then(|| format!("{note}: {}", keys.join(", ")))
    }
}
