//! Configuration: the table of Kafka's config keys, and a typed struct of the node settings that Kafka Lab implements,
//! with Kafka 4.4.0's defaults.

use std::collections::BTreeMap;

use lab_common::id::{Endpoint, NodeId, Uuid};
use serde::{Deserialize, Serialize};

use crate::{authorize::Acl, release::Release, security::Secret};

pub mod fields;
pub mod java_properties;
pub mod table;
pub mod value;

/// One entry of `controller.quorum.voters`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Voter {
    pub id: NodeId,
    pub endpoint: Endpoint,
}

/// The name of a broker's listener unless `listeners` overrides it.
pub const DEFAULT_LISTENER: &str = "PLAINTEXT";

/// The only `replica.selector.class` that Kafka includes (KIP-392).
pub const RACK_AWARE_REPLICA_SELECTOR: &str = "org.apache.kafka.common.replica.RackAwareReplicaSelector";

/// Checks a value of `replica.selector.class`.
///
/// # Errors
/// If it names another class than [`RACK_AWARE_REPLICA_SELECTOR`].
pub fn check_replica_selector(class: &str) -> Result<(), String> {
    match class {
        "" | RACK_AWARE_REPLICA_SELECTOR => Ok(()),
        _ => Err(format!(
            "replica.selector.class must be {RACK_AWARE_REPLICA_SELECTOR}, because Java plug-ins cannot be loaded"
        )),
    }
}

/// One entry of `advertised.listeners` (KIP-103).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AdvertisedListener {
    pub name: String,
    pub endpoint: Endpoint,
}

/// The configuration of a broker or controller. Most fields are named after a Kafka config key, with underscores in
/// place of dots. Times are in milliseconds and sizes in bytes, unless the name gives another unit.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct NodeConfig {
    pub cluster_id: String,
    pub node_id: NodeId,
    /// The ID of the node's log directory, from `meta.properties`. Together with the node ID, it identifies this node
    /// in the metadata quorum's Vote and Fetch requests (KIP-853).
    pub directory_id: Uuid,
    /// The incarnation ID (KIP-631), generated at each process start from the seed or the system's randomness.
    pub incarnation_id: Uuid,
    /// The absolute path of the directory at the root of the node's disk, which holds the metadata log. The node uses
    /// it only as a name, and opens its files with relative paths.
    pub log_dir: String,
    /// The absolute paths in `log.dirs`, or none if `log_dir` is the only one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub log_dirs: Vec<String>,
    /// Seed of all randomness inside the node.
    pub seed: u64,
    /// The key of the node's SCRAM nonces. A real node gets it from the system's randomness, independently of `seed`.
    #[serde(skip_serializing_if = "Secret::is_empty")]
    pub nonce_key: Secret,
    /// The content of each `file:` URL in `sasl.oauthbearer.jwks.endpoint.url`, as the driver read it at startup.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub jwks: BTreeMap<String, String>,
    /// The JWKS and the token that the driver keeps current for each listener, under the full keys of their URLs, such as
    /// `listener.name.client.oauthbearer.sasl.oauthbearer.jwks.endpoint.url`. They take precedence over `jwks`.
    #[serde(skip)]
    pub oauth: BTreeMap<String, Secret>,
    pub rack: Option<String>,
    /// The address at which other brokers reach this broker.
    pub advertised: Endpoint,
    /// The listeners that a broker advertises when it registers with the controller (`advertised.listeners`). If the
    /// list is empty, the broker registers one inter-broker listener, with the address in the `advertised` field.
    pub advertised_listeners: Vec<AdvertisedListener>,
    pub inter_broker_listener_name: String,
    pub voters: Vec<Voter>,
    /// The controllers from which a node learns the leader of a dynamic quorum (`controller.quorum.bootstrap.servers`).
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub quorum_bootstrap_servers: Vec<Endpoint>,
    /// Whether the node supports `kraft.version` 1 (KIP-853). Real nodes do. It changes what nodes send, so it is off
    /// in earlier recordings, and in a scenario that does not set `kraft.version`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub supports_dynamic_quorum: bool,
    /// Whether a controller registers itself in the metadata log (KIP-919). Real nodes do, and simulated ones do not.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub registers_controller: bool,
    /// The release of Kafka as which the node behaves. Only the replay of a recording changes it.
    #[serde(skip)]
    pub release: Release,
    /// The keys and values of the node's properties file, exactly as written. They are kept so that the node can report
    /// its static configuration.
    pub properties: BTreeMap<String, String>,
    /// A fixed list of ACLs against which this node authorizes requests. It is ignored if `authorizer.class.name` is
    /// set in `properties`. With neither, every request is allowed.
    pub acls: Option<Vec<Acl>>,

    pub controller_quorum_election_timeout_ms: u64,
    pub controller_quorum_fetch_timeout_ms: u64,
    pub controller_quorum_election_backoff_max_ms: u64,
    pub controller_quorum_request_timeout_ms: u64,
    pub controller_quorum_retry_backoff_ms: u64,
    pub metadata_max_idle_interval_ms: u64,
    pub metadata_log_max_record_bytes_between_snapshots: u64,
    pub metadata_log_max_snapshot_interval_ms: u64,

    pub broker_heartbeat_interval_ms: u64,
    pub broker_session_timeout_ms: u64,
    pub controlled_shutdown_enable: bool,

    pub num_partitions: i32,
    pub default_replication_factor: i16,
    pub min_insync_replicas: i32,
    pub auto_create_topics_enable: bool,
    pub delete_topic_enable: bool,
    pub unclean_leader_election_enable: bool,
    pub auto_leader_rebalance_enable: bool,
    pub leader_imbalance_check_interval_seconds: u64,
    pub message_max_bytes: u32,
    pub socket_request_max_bytes: u32,
    pub connections_max_idle_ms: u64,
    pub socket_connection_setup_timeout_ms: u64,
    pub request_timeout_ms: u64,
    pub controller_socket_timeout_ms: u64,
    pub log_segment_bytes: u32,
    pub log_roll_ms: u64,
    pub log_retention_ms: i64,
    pub log_retention_bytes: i64,
    pub log_retention_check_interval_ms: u64,
    pub log_index_interval_bytes: u32,
    pub log_index_size_max_bytes: u32,
    pub log_segment_delete_delay_ms: u64,
    pub log_cleaner_enable: bool,
    pub log_cleaner_backoff_ms: u64,
    pub log_cleaner_dedupe_buffer_size: u64,
    pub log_cleaner_io_buffer_load_factor: f64,
    pub log_cleaner_min_cleanable_ratio: f64,
    pub log_cleaner_min_compaction_lag_ms: u64,
    pub log_cleaner_max_compaction_lag_ms: u64,
    pub log_cleaner_delete_retention_ms: u64,
    pub producer_id_expiration_ms: u64,

    pub replica_lag_time_max_ms: u64,
    pub replica_fetch_wait_max_ms: u64,
    pub replica_fetch_min_bytes: i32,
    pub replica_fetch_max_bytes: i32,
    pub replica_fetch_response_max_bytes: i32,
    pub replica_fetch_backoff_ms: u64,
    pub replica_socket_timeout_ms: u64,
    pub replica_high_watermark_checkpoint_interval_ms: u64,
    /// [`RACK_AWARE_REPLICA_SELECTOR`], or empty if consumers always fetch from the leader.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub replica_selector_class: String,
    pub fetch_max_bytes: i32,
    pub offsets_topic_num_partitions: i32,
    pub offsets_topic_replication_factor: i16,
    pub offsets_topic_segment_bytes: u32,
    pub offsets_commit_timeout_ms: u64,
    pub offsets_retention_minutes: i64,
    pub offsets_retention_check_interval_ms: u64,
    pub offset_metadata_max_bytes: u64,
    pub transaction_state_log_num_partitions: i32,
    pub transaction_state_log_replication_factor: i16,
    pub transaction_state_log_segment_bytes: u32,
    pub transaction_state_log_min_isr: i32,
    pub transaction_max_timeout_ms: i32,
    pub transaction_partition_verification_enable: bool,
    pub transaction_abort_timed_out_transaction_cleanup_interval_ms: u64,
    pub transaction_remove_expired_transaction_cleanup_interval_ms: u64,
    pub transactional_id_expiration_ms: i64,
    pub group_initial_rebalance_delay_ms: u64,
    pub group_min_session_timeout_ms: i64,
    pub group_max_session_timeout_ms: i64,
    pub group_max_size: i32,
    pub group_consumer_assignors: String,
    pub group_consumer_heartbeat_interval_ms: u64,
    pub group_consumer_max_size: i32,
    pub group_consumer_migration_policy: String,
    pub group_consumer_session_timeout_ms: u64,
    pub group_coordinator_rebalance_protocols: String,
    pub group_share_delivery_count_limit: i16,
    pub group_share_heartbeat_interval_ms: u64,
    pub group_share_max_share_sessions: u32,
    pub group_share_max_size: i32,
    pub group_share_partition_max_record_locks: i64,
    pub group_share_record_lock_duration_ms: u64,
    pub group_share_session_timeout_ms: u64,
    pub share_coordinator_cold_partition_snapshot_interval_ms: i64,
    pub share_coordinator_snapshot_update_records_per_snapshot: u32,
    pub share_coordinator_state_topic_min_isr: i16,
    pub share_coordinator_state_topic_num_partitions: i32,
    pub share_coordinator_state_topic_prune_interval_ms: u64,
    pub share_coordinator_state_topic_replication_factor: i16,
    pub share_coordinator_state_topic_segment_bytes: u32,
    pub share_coordinator_write_timeout_ms: u64,
    pub errors_deadletterqueue_auto_create_topics_enable: bool,
    pub errors_deadletterqueue_topic_name_prefix: String,
}

impl Default for NodeConfig {
    #[expect(clippy::too_many_lines, reason = "one flat table")]
    fn default() -> Self {
        const HOUR_MS: u64 = 3_600_000;
        Self {
            cluster_id: String::new(),
            node_id: NodeId(-1),
            directory_id: Uuid::ZERO,
            incarnation_id: Uuid::ZERO,
            log_dir: "/tmp/kafka-logs".into(),
            log_dirs: Vec::new(),
            seed: 0,
            nonce_key: Secret::default(),
            jwks: BTreeMap::new(),
            oauth: BTreeMap::new(),
            rack: None,
            advertised: Endpoint { host: "localhost".into(), port: 9092 },
            advertised_listeners: Vec::new(),
            inter_broker_listener_name: DEFAULT_LISTENER.into(),
            voters: Vec::new(),
            quorum_bootstrap_servers: Vec::new(),
            supports_dynamic_quorum: false,
            registers_controller: false,
            release: Release::LATEST,
            properties: BTreeMap::new(),
            acls: None,
            controller_quorum_election_timeout_ms: 1000,
            controller_quorum_fetch_timeout_ms: 2000,
            controller_quorum_election_backoff_max_ms: 1000,
            controller_quorum_request_timeout_ms: 2000,
            controller_quorum_retry_backoff_ms: 20,
            metadata_max_idle_interval_ms: 500,
            metadata_log_max_record_bytes_between_snapshots: 20 << 20,
            metadata_log_max_snapshot_interval_ms: HOUR_MS,
            broker_heartbeat_interval_ms: 2000,
            broker_session_timeout_ms: 9000,
            controlled_shutdown_enable: true,
            num_partitions: 1,
            default_replication_factor: 1,
            min_insync_replicas: 1,
            auto_create_topics_enable: true,
            delete_topic_enable: true,
            unclean_leader_election_enable: false,
            auto_leader_rebalance_enable: true,
            leader_imbalance_check_interval_seconds: 300,
            message_max_bytes: 1_048_588,
            socket_request_max_bytes: 100 << 20,
            connections_max_idle_ms: 600_000,
            socket_connection_setup_timeout_ms: 10_000,
            request_timeout_ms: 30_000,
            controller_socket_timeout_ms: 30_000,
            log_segment_bytes: 1 << 30,
            log_roll_ms: 168 * HOUR_MS,
            log_retention_ms: 168 * HOUR_MS as i64,
            log_retention_bytes: -1,
            log_retention_check_interval_ms: 300_000,
            log_index_interval_bytes: 4096,
            log_index_size_max_bytes: 10 << 20,
            log_segment_delete_delay_ms: 60_000,
            log_cleaner_enable: true,
            log_cleaner_backoff_ms: 15_000,
            log_cleaner_dedupe_buffer_size: 128 << 20,
            log_cleaner_io_buffer_load_factor: 0.9,
            log_cleaner_min_cleanable_ratio: 0.5,
            log_cleaner_min_compaction_lag_ms: 0,
            log_cleaner_max_compaction_lag_ms: i64::MAX as u64,
            log_cleaner_delete_retention_ms: 24 * HOUR_MS,
            producer_id_expiration_ms: 24 * HOUR_MS,
            replica_lag_time_max_ms: 30_000,
            replica_fetch_wait_max_ms: 500,
            replica_fetch_min_bytes: 1,
            replica_fetch_max_bytes: 1 << 20,
            replica_fetch_response_max_bytes: 10 << 20,
            replica_fetch_backoff_ms: 1000,
            replica_socket_timeout_ms: 30_000,
            replica_high_watermark_checkpoint_interval_ms: 5000,
            replica_selector_class: String::new(),
            fetch_max_bytes: 55 << 20,
            offsets_topic_num_partitions: 50,
            offsets_topic_replication_factor: 3,
            offsets_topic_segment_bytes: 100 << 20,
            offsets_commit_timeout_ms: 5000,
            offsets_retention_minutes: 7 * 24 * 60,
            offsets_retention_check_interval_ms: 600_000,
            offset_metadata_max_bytes: 4096,
            transaction_state_log_num_partitions: 50,
            transaction_state_log_replication_factor: 3,
            transaction_state_log_segment_bytes: 100 << 20,
            transaction_state_log_min_isr: 2,
            transaction_max_timeout_ms: 900_000,
            transaction_partition_verification_enable: true,
            transaction_abort_timed_out_transaction_cleanup_interval_ms: 10_000,
            transaction_remove_expired_transaction_cleanup_interval_ms: HOUR_MS,
            transactional_id_expiration_ms: 7 * 24 * HOUR_MS as i64,
            group_initial_rebalance_delay_ms: 3000,
            group_min_session_timeout_ms: 6000,
            group_max_session_timeout_ms: 1_800_000,
            group_max_size: i32::MAX,
            group_consumer_assignors: "uniform,range".into(),
            group_consumer_heartbeat_interval_ms: 5000,
            group_consumer_max_size: i32::MAX,
            group_consumer_migration_policy: "bidirectional".into(),
            group_consumer_session_timeout_ms: 45_000,
            group_coordinator_rebalance_protocols: "classic,consumer,streams".into(),
            group_share_delivery_count_limit: 5,
            group_share_heartbeat_interval_ms: 5000,
            group_share_max_share_sessions: 2000,
            group_share_max_size: 200,
            group_share_partition_max_record_locks: 2000,
            group_share_record_lock_duration_ms: 30_000,
            group_share_session_timeout_ms: 45_000,
            share_coordinator_cold_partition_snapshot_interval_ms: 300_000,
            share_coordinator_snapshot_update_records_per_snapshot: 500,
            share_coordinator_state_topic_min_isr: 2,
            share_coordinator_state_topic_num_partitions: 50,
            share_coordinator_state_topic_prune_interval_ms: 300_000,
            share_coordinator_state_topic_replication_factor: 3,
            share_coordinator_state_topic_segment_bytes: 100 << 20,
            share_coordinator_write_timeout_ms: 5000,
            errors_deadletterqueue_auto_create_topics_enable: false,
            errors_deadletterqueue_topic_name_prefix: "dlq.".into(),
        }
    }
}
