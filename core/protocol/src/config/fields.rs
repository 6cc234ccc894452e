//! The config keys that Kafka Lab implements: node keys with the [`NodeConfig`] field that each sets, and topic keys.

use super::{
    NodeConfig,
    table::{self, Scope},
};

/// A config key, with accessors for the `NodeConfig` field that it sets.
pub struct Field {
    pub name: &'static str,
    get: fn(&NodeConfig) -> String,
    set: fn(&mut NodeConfig, &str),
}

impl Field {
    /// Returns this key's current value in `config`, as it would be written in a properties file.
    pub fn get(&self, config: &NodeConfig) -> String {
        (self.get)(config)
    }

    /// Parses an already validated `value` into this key's field of `config`. A negative number means "never", and is
    /// stored as `i64::MAX` in a `u64` field. A narrower field keeps its value if the number does not fit.
    pub fn set(&self, config: &mut NodeConfig, value: &str) {
        (self.set)(config, value);
    }
}

/// The topic config keys that have an effect in Kafka Lab, because partitions or the controller implement them.
pub const TOPIC_ACTED_ON: &[&str] = &[
    "cleanup.policy",
    "compression.gzip.level",
    "compression.lz4.level",
    "compression.type",
    "compression.zstd.level",
    "delete.retention.ms",
    "errors.deadletterqueue.group.enable",
    "file.delete.delay.ms",
    "flush.messages",
    "flush.ms",
    "follower.replication.throttled.replicas",
    "index.interval.bytes",
    "internal.segment.bytes",
    "leader.replication.throttled.replicas",
    "local.retention.bytes",
    "local.retention.ms",
    "max.compaction.lag.ms",
    "max.decompressed.message.bytes",
    "max.message.bytes",
    "message.timestamp.after.max.ms",
    "message.timestamp.before.max.ms",
    "message.timestamp.type",
    "min.cleanable.dirty.ratio",
    "min.compaction.lag.ms",
    "min.insync.replicas",
    "preallocate",
    "remote.copy.lag.bytes",
    "remote.copy.lag.ms",
    "remote.log.copy.disable",
    "remote.log.delete.on.disable",
    "remote.storage.enable",
    "retention.bytes",
    "retention.ms",
    "segment.bytes",
    "segment.index.bytes",
    "segment.jitter.ms",
    "segment.ms",
    "unclean.leader.election.enable",
];

/// The broker config keys that Kafka Lab implements for a node's ID, addresses, roles and directories. The node reads
/// these keys only at startup, so changing one at run time has no effect.
pub(crate) const NODE_ACTED_ON: &[&str] = &[
    "advertised.listeners",
    "authorizer.class.name",
    "broker.id",
    "config.providers",
    "controller.listener.names",
    "controller.quorum.auto.join.enable",
    "controller.quorum.bootstrap.servers",
    "controller.quorum.voters",
    "early.start.listeners",
    "group.streams.max.size",
    "inter.broker.listener.name",
    "listener.security.protocol.map",
    "listeners",
    "log.dir",
    "log.dirs",
    "metadata.log.dir",
    "node.id",
    "process.roles",
    "remote.log.manager.copier.thread.pool.size",
    "remote.log.manager.expiration.thread.pool.size",
    "remote.log.metadata.manager.class.name",
    "remote.log.reader.threads",
    "remote.log.storage.manager.class.name",
    "remote.log.storage.manager.impl.prefix",
    "security.inter.broker.protocol",
];

/// The broker config keys that limit connections. A server looks them up by name, because they have no `NodeConfig`
/// field.
pub(crate) const CONNECTION_LIMITS: &[&str] =
    &["max.connection.creation.rate", "max.connections", "max.connections.per.ip", "max.connections.per.ip.overrides"];

/// The SASL settings that a node reads at startup.
pub(crate) const SASL_ACTED_ON: &[&str] = &[
    "connection.failed.authentication.delay.ms",
    "connections.max.reauth.ms",
    "sasl.enabled.mechanisms",
    "sasl.jaas.config",
    "sasl.login.connect.timeout.ms",
    "sasl.login.read.timeout.ms",
    "sasl.login.refresh.buffer.seconds",
    "sasl.login.refresh.min.period.seconds",
    "sasl.login.refresh.window.factor",
    "sasl.login.refresh.window.jitter",
    "sasl.login.retry.backoff.max.ms",
    "sasl.login.retry.backoff.ms",
    "sasl.mechanism.controller.protocol",
    "sasl.mechanism.inter.broker.protocol",
    "sasl.oauthbearer.allow.unverified.audience",
    "sasl.oauthbearer.allow.unverified.issuer",
    "sasl.oauthbearer.client.credentials.client.id",
    "sasl.oauthbearer.client.credentials.client.secret",
    "sasl.oauthbearer.clock.skew.seconds",
    "sasl.oauthbearer.expected.audience",
    "sasl.oauthbearer.expected.issuer",
    "sasl.oauthbearer.jwks.endpoint.refresh.ms",
    "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms",
    "sasl.oauthbearer.jwks.endpoint.retry.backoff.ms",
    "sasl.oauthbearer.jwks.endpoint.url",
    "sasl.oauthbearer.jwt.retriever.class",
    "sasl.oauthbearer.jwt.validator.class",
    "sasl.oauthbearer.scope",
    "sasl.oauthbearer.sub.claim.name",
    "sasl.oauthbearer.token.endpoint.url",
    "sasl.server.callback.handler.class",
    "sasl.server.max.receive.size",
];

/// Whether `name` is a TLS setting that the native driver reads. The other `ssl.*` keys select parts of Java.
pub(crate) fn is_tls_key(name: &str) -> bool {
    let java = ["engine.factory.", "keymanager.", "protocol", "provider", "secure.random.", "trustmanager."];
    name.strip_prefix("ssl.").is_some_and(|rest| !java.iter().any(|prefix| rest.starts_with(prefix)))
}

/// Whether Kafka Lab reads the implemented key `name` with a listener prefix too.
pub fn is_acted_on_per_listener(name: &str) -> bool {
    LISTENER_ACTED_ON.contains(&name)
        || is_tls_key(name)
        || (SASL_ACTED_ON.contains(&name) && !name.starts_with("sasl.mechanism."))
}

/// The broker config keys for which Kafka Lab implements a per-listener override, written as `listener.name.NAME.KEY`.
pub(crate) const LISTENER_ACTED_ON: &[&str] = &["max.connection.creation.rate", "max.connections"];

pub fn field(name: &str) -> Option<&'static Field> {
    FIELDS.binary_search_by(|field| field.name.cmp(name)).ok().map(|at| &FIELDS[at])
}

/// Parses a validated config value as the integer type `T`. An out-of-range number, such as a negative time that means
/// "never", becomes `i64::MAX`. If `T` cannot hold that either, returns `otherwise`.
fn number<T: TryFrom<i64>>(value: &str, otherwise: T) -> T {
    let number = value.parse::<i64>().unwrap_or(i64::MAX);
    // A negative time means "never".
    let number = if T::try_from(number).is_err() { i64::MAX } else { number };
    T::try_from(number).unwrap_or(otherwise)
}

macro_rules! fields {
    ($($name:literal $field:ident $kind:ident;)*) => {
        &[$(fields!(@ $name $field $kind),)*]
    };
    (@ $name:literal $field:ident number) => {
        Field {
            name: $name,
            get: |config| config.$field.to_string(),
            set: |config, value| config.$field = number(value, config.$field),
        }
    };
    (@ $name:literal $field:ident flag) => {
        Field {
            name: $name,
            get: |config| config.$field.to_string(),
            set: |config, value| config.$field = value == "true",
        }
    };
    (@ $name:literal $field:ident fraction) => {
        Field {
            name: $name,
            get: |config| config.$field.to_string(),
            set: |config, value| config.$field = value.parse().unwrap_or(config.$field),
        }
    };
    (@ $name:literal $field:ident text) => {
        Field {
            name: $name,
            get: |config| config.$field.clone(),
            set: |config, value| value.clone_into(&mut config.$field),
        }
    };
    // A value that is kept in a map, so that the layout of `NodeConfig` in recordings does not change.
    (@ $name:literal $field:ident entry) => {
        Field {
            name: $name,
            get: |config| config.$field.get($name).cloned().unwrap_or_else(|| default_of_field($name)),
            set: |config, value| {
                if config.$field.contains_key($name) || value != default_of_field($name) {
                    config.$field.insert($name.into(), value.into());
                }
            },
        }
    };
    (@ $name:literal $field:ident optional) => {
        Field {
            name: $name,
            get: |config| config.$field.clone().unwrap_or_default(),
            set: |config, value| config.$field = Some(value.to_owned()),
        }
    };
}

/// The broker and controller config keys that are stored in a `NodeConfig` field, each with that field's accessors.
/// Sorted by key name, for binary search.
pub static FIELDS: &[Field] = fields! {
    "auto.create.topics.enable" auto_create_topics_enable flag;
    "auto.leader.rebalance.enable" auto_leader_rebalance_enable flag;
    "broker.heartbeat.interval.ms" broker_heartbeat_interval_ms number;
    "broker.rack" rack optional;
    "broker.session.timeout.ms" broker_session_timeout_ms number;
    "connections.max.idle.ms" connections_max_idle_ms number;
    "controlled.shutdown.enable" controlled_shutdown_enable flag;
    "controller.quorum.election.backoff.max.ms" controller_quorum_election_backoff_max_ms number;
    "controller.quorum.election.timeout.ms" controller_quorum_election_timeout_ms number;
    "controller.quorum.fetch.timeout.ms" controller_quorum_fetch_timeout_ms number;
    "controller.quorum.request.timeout.ms" controller_quorum_request_timeout_ms number;
    "controller.quorum.retry.backoff.ms" controller_quorum_retry_backoff_ms number;
    "controller.socket.timeout.ms" controller_socket_timeout_ms number;
    "default.replication.factor" default_replication_factor number;
    "delete.topic.enable" delete_topic_enable flag;
    "errors.deadletterqueue.auto.create.topics.enable" errors_deadletterqueue_auto_create_topics_enable flag;
    "errors.deadletterqueue.topic.name.prefix" errors_deadletterqueue_topic_name_prefix text;
    "fetch.max.bytes" fetch_max_bytes number;
    "follower.fetch.last.tiered.offset.enable" properties entry;
    "group.consumer.assignors" group_consumer_assignors text;
    "group.consumer.heartbeat.interval.ms" group_consumer_heartbeat_interval_ms number;
    "group.consumer.max.size" group_consumer_max_size number;
    "group.consumer.migration.policy" group_consumer_migration_policy text;
    "group.consumer.session.timeout.ms" group_consumer_session_timeout_ms number;
    "group.coordinator.rebalance.protocols" group_coordinator_rebalance_protocols text;
    "group.initial.rebalance.delay.ms" group_initial_rebalance_delay_ms number;
    "group.max.session.timeout.ms" group_max_session_timeout_ms number;
    "group.max.size" group_max_size number;
    "group.min.session.timeout.ms" group_min_session_timeout_ms number;
    "group.share.delivery.count.limit" group_share_delivery_count_limit number;
    "group.share.heartbeat.interval.ms" group_share_heartbeat_interval_ms number;
    "group.share.max.share.sessions" group_share_max_share_sessions number;
    "group.share.max.size" group_share_max_size number;
    "group.share.partition.max.record.locks" group_share_partition_max_record_locks number;
    "group.share.record.lock.duration.ms" group_share_record_lock_duration_ms number;
    "group.share.session.timeout.ms" group_share_session_timeout_ms number;
    "group.streams.heartbeat.interval.ms" properties entry;
    "group.streams.initial.rebalance.delay.ms" properties entry;
    "group.streams.num.standby.replicas" properties entry;
    "group.streams.session.timeout.ms" properties entry;
    "initial.broker.registration.timeout.ms" properties entry;
    "leader.imbalance.check.interval.seconds" leader_imbalance_check_interval_seconds number;
    "log.cleaner.backoff.ms" log_cleaner_backoff_ms number;
    "log.cleaner.dedupe.buffer.size" log_cleaner_dedupe_buffer_size number;
    "log.cleaner.delete.retention.ms" log_cleaner_delete_retention_ms number;
    "log.cleaner.enable" log_cleaner_enable flag;
    "log.cleaner.io.buffer.load.factor" log_cleaner_io_buffer_load_factor fraction;
    "log.cleaner.max.compaction.lag.ms" log_cleaner_max_compaction_lag_ms number;
    "log.cleaner.min.cleanable.ratio" log_cleaner_min_cleanable_ratio fraction;
    "log.cleaner.min.compaction.lag.ms" log_cleaner_min_compaction_lag_ms number;
    "log.dir.failure.timeout.ms" properties entry;
    "log.flush.interval.messages" properties entry;
    "log.flush.interval.ms" properties entry;
    "log.flush.scheduler.interval.ms" properties entry;
    "log.index.interval.bytes" log_index_interval_bytes number;
    "log.index.size.max.bytes" log_index_size_max_bytes number;
    "log.local.retention.bytes" properties entry;
    "log.local.retention.ms" properties entry;
    "log.retention.bytes" log_retention_bytes number;
    "log.retention.check.interval.ms" log_retention_check_interval_ms number;
    "log.retention.ms" log_retention_ms number;
    "log.roll.ms" log_roll_ms number;
    "log.segment.bytes" log_segment_bytes number;
    "log.segment.delete.delay.ms" log_segment_delete_delay_ms number;
    "message.max.bytes" message_max_bytes number;
    "metadata.log.max.record.bytes.between.snapshots" metadata_log_max_record_bytes_between_snapshots number;
    "metadata.log.max.snapshot.interval.ms" metadata_log_max_snapshot_interval_ms number;
    "metadata.max.idle.interval.ms" metadata_max_idle_interval_ms number;
    "min.insync.replicas" min_insync_replicas number;
    "num.partitions" num_partitions number;
    "offset.metadata.max.bytes" offset_metadata_max_bytes number;
    "offsets.commit.timeout.ms" offsets_commit_timeout_ms number;
    "offsets.retention.check.interval.ms" offsets_retention_check_interval_ms number;
    "offsets.retention.minutes" offsets_retention_minutes number;
    "offsets.topic.num.partitions" offsets_topic_num_partitions number;
    "offsets.topic.replication.factor" offsets_topic_replication_factor number;
    "offsets.topic.segment.bytes" offsets_topic_segment_bytes number;
    "producer.id.expiration.ms" producer_id_expiration_ms number;
    "remote.fetch.max.wait.ms" properties entry;
    "remote.list.offsets.request.timeout.ms" properties entry;
    "remote.log.manager.copier.thread.pool.size" properties entry;
    "remote.log.manager.copy.max.bytes.per.second" properties entry;
    "remote.log.manager.copy.quota.window.num" properties entry;
    "remote.log.manager.copy.quota.window.size.seconds" properties entry;
    "remote.log.manager.expiration.thread.pool.size" properties entry;
    "remote.log.manager.fetch.max.bytes.per.second" properties entry;
    "remote.log.manager.fetch.quota.window.num" properties entry;
    "remote.log.manager.fetch.quota.window.size.seconds" properties entry;
    "remote.log.manager.task.interval.ms" properties entry;
    "remote.log.reader.max.pending.tasks" properties entry;
    "remote.log.storage.system.enable" properties entry;
    "replica.fetch.backoff.ms" replica_fetch_backoff_ms number;
    "replica.fetch.max.bytes" replica_fetch_max_bytes number;
    "replica.fetch.min.bytes" replica_fetch_min_bytes number;
    "replica.fetch.response.max.bytes" replica_fetch_response_max_bytes number;
    "replica.fetch.wait.max.ms" replica_fetch_wait_max_ms number;
    "replica.high.watermark.checkpoint.interval.ms" replica_high_watermark_checkpoint_interval_ms number;
    "replica.lag.time.max.ms" replica_lag_time_max_ms number;
    "replica.selector.class" replica_selector_class text;
    "replica.socket.timeout.ms" replica_socket_timeout_ms number;
    "request.timeout.ms" request_timeout_ms number;
    "share.coordinator.cold.partition.snapshot.interval.ms" share_coordinator_cold_partition_snapshot_interval_ms number;
    "share.coordinator.snapshot.update.records.per.snapshot" share_coordinator_snapshot_update_records_per_snapshot number;
    "share.coordinator.state.topic.min.isr" share_coordinator_state_topic_min_isr number;
    "share.coordinator.state.topic.num.partitions" share_coordinator_state_topic_num_partitions number;
    "share.coordinator.state.topic.prune.interval.ms" share_coordinator_state_topic_prune_interval_ms number;
    "share.coordinator.state.topic.replication.factor" share_coordinator_state_topic_replication_factor number;
    "share.coordinator.state.topic.segment.bytes" share_coordinator_state_topic_segment_bytes number;
    "share.coordinator.write.timeout.ms" share_coordinator_write_timeout_ms number;
    "socket.connection.setup.timeout.ms" socket_connection_setup_timeout_ms number;
    "socket.request.max.bytes" socket_request_max_bytes number;
    "transaction.abort.timed.out.transaction.cleanup.interval.ms" transaction_abort_timed_out_transaction_cleanup_interval_ms number;
    "transaction.max.timeout.ms" transaction_max_timeout_ms number;
    "transaction.partition.verification.enable" transaction_partition_verification_enable flag;
    "transaction.remove.expired.transaction.cleanup.interval.ms" transaction_remove_expired_transaction_cleanup_interval_ms number;
    "transaction.state.log.min.isr" transaction_state_log_min_isr number;
    "transaction.state.log.num.partitions" transaction_state_log_num_partitions number;
    "transaction.state.log.replication.factor" transaction_state_log_replication_factor number;
    "transaction.state.log.segment.bytes" transaction_state_log_segment_bytes number;
    "transactional.id.expiration.ms" transactional_id_expiration_ms number;
    "unclean.leader.election.enable" unclean_leader_election_enable flag;
};

impl NodeConfig {
    /// Whether `remote.log.storage.system.enable` allows tiered topics (KIP-405).
    pub fn has_remote_storage(&self) -> bool {
        let value = self.properties.get("remote.log.storage.system.enable");
        value.is_some_and(|value| value.trim().eq_ignore_ascii_case("true"))
    }

    /// Returns the value of the config key `name` in the node's properties file, or `None` if it is not set. A
    /// simulated node has no such file, so a `NodeConfig` field that differs from Kafka's default also counts as set.
    pub fn static_value(&self, name: &str) -> Option<String> {
        if let Some(value) = self.properties.get(name) {
            return Some(value.clone());
        }
        if let Some(field) = field(name) {
            let key = table::key(Scope::Broker, name)?;
            let is_overridden = key.synonyms.iter().any(|synonym| self.properties.contains_key(synonym.name));
            let value = field.get(self);
            return (!is_overridden && value != default_of_field(name)).then_some(value);
        }
        let (host, port) = (&self.advertised.host, self.advertised.port);
        match name {
            "node.id" | "broker.id" => Some(self.node_id.to_string()),
            "controller.quorum.voters" => {
                let voters = self.voters.iter().map(|v| format!("{}@{}", v.id, v.endpoint));
                Some(voters.collect::<Vec<_>>().join(",")).filter(|voters| !voters.is_empty())
            }
            "advertised.listeners" if self.properties.keys().all(|key| field(key).is_some()) => {
                Some(format!("PLAINTEXT://{host}:{port}"))
            }
            _ => None,
        }
    }

    /// Returns the node's static configuration as (key, value) pairs, sorted by key. It includes every key for which
    /// `static_value` returns a value.
    pub fn static_values(&self) -> impl Iterator<Item = (String, String)> {
        let others = ["node.id", "broker.id", "controller.quorum.voters", "advertised.listeners"].into_iter();
        let names = FIELDS.iter().map(|field| field.name).chain(others).map(str::to_owned);
        let mut names: Vec<String> = names.chain(self.properties.keys().cloned()).collect();
        names.sort();
        names.dedup();
        names.into_iter().filter_map(|name| self.static_value(&name).map(|value| (name, value)))
    }
}

/// Returns Kafka's default for the broker config `name`. A config without one, such as `log.retention.ms`, uses the
/// default of the matching topic config, or else an empty string. Panics if `name` is not a broker config.
pub fn default_of_field(name: &str) -> String {
    let key = table::key(Scope::Broker, name).expect("every field is a Kafka config key");
    if let Some(default) = key.default {
        return default.to_owned();
    }
    let topic = table::keys(Scope::Topic).iter().find(|t| t.synonyms.first().is_some_and(|s| s.name == name));
    topic.and_then(|topic| topic.default).unwrap_or_default().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_are_keys_of_kafka_with_kafkas_defaults() {
        assert!(FIELDS.is_sorted_by_key(|field| field.name));
        let mut config = NodeConfig::default();
        for field in FIELDS {
            let default = default_of_field(field.name);
            assert_eq!(field.get(&config), default, "{}", field.name);
            field.set(&mut config, &default);
            assert!(table::key(Scope::Broker, field.name).expect(field.name).is_acted_on());
        }
        assert_eq!(NodeConfig { rack: None, ..config }, NodeConfig::default());
        let named = TOPIC_ACTED_ON.iter().all(|name| table::key(Scope::Topic, name).is_some());
        assert!(named && NODE_ACTED_ON.iter().all(|name| table::key(Scope::Broker, name).is_some()));
    }

    #[test]
    fn a_setting_from_a_file_is_reported_even_if_it_is_the_default() {
        let mut config = NodeConfig::default();
        assert_eq!(config.static_value("num.partitions"), None);
        config.num_partitions = 3;
        assert_eq!(config.static_value("num.partitions").as_deref(), Some("3"));
        config.properties.insert("num.partitions".into(), " 1 ".into());
        assert_eq!(config.static_value("num.partitions").as_deref(), Some(" 1 "));
        config.log_retention_ms = 7_200_000;
        config.properties.insert("log.retention.hours".into(), "2".into());
        assert_eq!(config.static_value("log.retention.ms"), None);
    }
}
