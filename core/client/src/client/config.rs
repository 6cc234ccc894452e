//! Client configuration, with Kafka's keys and defaults (`ProducerConfig` and `ConsumerConfig` of 4.4.0). Times are in
//! milliseconds and sizes in bytes.

use lab_common::id::{Endpoint, NodeId, TopicPartition};
use lab_protocol::{assign::Assignor, security::ClientSecurity, wire::batch::Codec};
use lab_runtime::{command::OffsetReset, net::NetworkSettings};
use serde::{Deserialize, Serialize};

use super::{Partitioner, PollingConfig, ShareConfig, metadata::MetadataSettings};

const BUFFER_MEMORY: usize = 32 << 20;
const MAX_BLOCK_MS: u64 = 60_000;

/// The `acks` setting: how many replicas must have a record before the leader responds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Acks {
    /// `acks=0`: the broker sends no response, so a record can be lost silently.
    None,
    /// The leader responds after its own append, without waiting for followers.
    Leader,
    /// The leader responds once all in-sync replicas have the record.
    #[default]
    All,
}

impl Acks {
    /// Returns the value of the `acks` field in a Produce request: 0, 1 or -1.
    pub const fn code(self) -> i16 {
        match self {
            Self::None => 0,
            Self::Leader => 1,
            Self::All => -1,
        }
    }

    /// Returns the value as written in the producer's `acks` setting: `0`, `1` or `all`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::None => "0",
            Self::Leader => "1",
            Self::All => "all",
        }
    }

    /// Parses a value of the `acks` setting: `0`, `1`, `all` or `-1`. Returns `None` for any other text.
    pub fn parse(text: &str) -> Option<Self> {
        match text {
            "0" => Some(Self::None),
            "1" => Some(Self::Leader),
            "all" | "-1" => Some(Self::All),
            _ => None,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ProducerConfig {
    /// Identifies the client in events and views. It is never sent to a broker.
    pub id: NodeId,
    /// The display name, also used as `client.id`.
    pub name: String,
    pub bootstrap: Vec<Endpoint>,
    #[serde(skip_serializing_if = "super::security::is_default")]
    pub security: ClientSecurity,
    /// The seed for the producer's random choices: those of its partitioner, and the jitter in its backoff delays.
    pub seed: u64,
    pub acks: Acks,
    pub enable_idempotence: bool,
    /// Makes the producer transactional. Requires `acks` and `enable_idempotence` at their defaults.
    pub transactional_id: Option<String>,
    pub transaction_timeout_ms: i32,
    /// How long a simulated transactional producer keeps each transaction open, measured from its first record.
    pub transaction_ms: u64,
    /// Makes a simulated producer abort one in every `aborts` transactions. 0 disables this.
    pub aborts: u64,
    /// Makes the producer's load generator turn every Nth record into a tombstone, where N is this value. Records
    /// without a key never become tombstones. 0 disables tombstones.
    pub deletes: u64,
    /// Whether records without a timestamp are sent with -1 instead of the current time, as some older clients do.
    #[serde(default)]
    pub omits_timestamps: bool,
    pub batch_size: usize,
    pub linger_ms: u64,
    pub buffer_memory: usize,
    pub max_request_size: usize,
    pub max_in_flight_requests_per_connection: usize,
    pub request_timeout_ms: u64,
    pub delivery_timeout_ms: u64,
    /// The maximum number of retries per batch.
    pub retries: u32,
    pub retry_backoff_ms: u64,
    pub retry_backoff_max_ms: u64,
    pub reconnect_backoff_ms: u64,
    pub reconnect_backoff_max_ms: u64,
    pub socket_connection_setup_timeout_ms: u64,
    pub metadata_max_age_ms: u64,
    /// Whether metadata requests auto-create missing topics. Kafka's producer always allows this.
    pub allow_auto_topic_creation: bool,
    /// The time before which they do not, because the simulator's admin client is still creating the scenario's topics.
    #[doc(hidden)]
    pub auto_creation_from_ms: u64,
    /// Whether a simulated application ends its transactions only on command, instead of after `transaction_ms`.
    pub manual_transactions: bool,
    /// The longest that a simulated application's `send()`, `commitTransaction()` or `abortTransaction()` blocks.
    pub max_block_ms: u64,
    pub metrics_sample_window_ms: u64,
    pub partitioner: Partitioner,
    /// The codec of the batches. `batch_size` counts their bytes before compression.
    #[serde(skip_serializing_if = "is_uncompressed")]
    pub compression_type: Codec,
}

fn is_uncompressed(codec: &Codec) -> bool {
    *codec == Codec::None
}

impl Default for ProducerConfig {
    fn default() -> Self {
        Self {
            id: NodeId(1001),
            name: "producer".into(),
            bootstrap: Vec::new(),
            security: ClientSecurity::default(),
            seed: 0,
            acks: Acks::All,
            enable_idempotence: true,
            transactional_id: None,
            transaction_timeout_ms: 60_000,
            transaction_ms: 1000,
            aborts: 0,
            deletes: 0,
            omits_timestamps: false,
            batch_size: 16_384,
            linger_ms: 5,
            buffer_memory: BUFFER_MEMORY,
            max_request_size: 1 << 20,
            max_in_flight_requests_per_connection: 5,
            request_timeout_ms: 30_000,
            delivery_timeout_ms: 120_000,
            retries: i32::MAX as u32,
            retry_backoff_ms: 100,
            retry_backoff_max_ms: 1000,
            reconnect_backoff_ms: 50,
            reconnect_backoff_max_ms: 1000,
            socket_connection_setup_timeout_ms: 10_000,
            metadata_max_age_ms: 300_000,
            allow_auto_topic_creation: true,
            auto_creation_from_ms: 0,
            manual_transactions: false,
            max_block_ms: MAX_BLOCK_MS,
            metrics_sample_window_ms: 30_000,
            partitioner: Partitioner::Murmur2Random,
            compression_type: Codec::None,
        }
    }
}

impl ProducerConfig {
    /// Whether a simulated application's `send()` blocks as Java's does. With both defaults it drops what does not
    /// fit, on which the replay of released scenarios depends.
    pub(super) fn blocks(&self) -> bool {
        (self.buffer_memory, self.max_block_ms) != (BUFFER_MEMORY, MAX_BLOCK_MS)
    }
}

/// The `group.protocol` setting: how the members of a consumer group get their partitions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum GroupProtocol {
    /// JoinGroup and SyncGroup: one member computes the assignment.
    #[default]
    Classic,
    /// ConsumerGroupHeartbeat: the coordinator computes the assignment (KIP-848).
    Consumer,
    /// StreamsGroupHeartbeat: the coordinator assigns the tasks of an application's topology (KIP-1071).
    Streams,
}

impl GroupProtocol {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Classic => "classic",
            Self::Consumer => "consumer",
            Self::Streams => "streams",
        }
    }

    /// Parses a consumer's `group.protocol`, in any letter case. Only an application may use `streams`.
    pub fn parse(text: &str) -> Option<Self> {
        [Self::Classic, Self::Consumer].into_iter().find(|protocol| protocol.name().eq_ignore_ascii_case(text))
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ConsumerConfig {
    pub id: NodeId,
    /// The display name, also used as `client.id`.
    pub name: String,
    pub bootstrap: Vec<Endpoint>,
    #[serde(skip_serializing_if = "super::security::is_default")]
    pub security: ClientSecurity,
    /// The seed of the random jitter that the consumer applies to its back-off times.
    pub seed: u64,
    /// The consumer group. Without one, the consumer reads all partitions of `topics`.
    pub group_id: Option<String>,
    /// The `group.instance.id`. Setting it makes the consumer a static member (KIP-345).
    pub group_instance_id: Option<String>,
    /// The `client.rack`, which lets the consumer fetch from a replica in that rack (KIP-392) and be assigned
    /// partitions that have one (KIP-881).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub client_rack: Option<String>,
    pub group_protocol: GroupProtocol,
    /// The assignor that the coordinator should use, with the consumer protocol.
    pub group_remote_assignor: Option<String>,
    /// A regular expression that replaces `topics`. The coordinator resolves it, so it needs the consumer protocol.
    pub pattern: Option<String>,
    pub share: ShareConfig,
    /// The supported assignors, in order of preference.
    pub partition_assignment_strategy: Vec<Assignor>,
    pub session_timeout_ms: u64,
    pub heartbeat_interval_ms: u64,
    pub max_poll_interval_ms: u64,
    pub max_poll_records: usize,
    pub enable_auto_commit: bool,
    pub auto_commit_interval_ms: u64,
    /// Whether the periodic auto-commit includes unchanged offsets, as Java's does. Recordings up to 0.5.0 lack this
    /// field, and replay only if it is off.
    #[doc(hidden)]
    #[serde(default)]
    pub auto_commits_unchanged: bool,
    /// The timeout of `commitSync`.
    pub default_api_timeout_ms: u64,
    /// The subscribed topics. The consumer reads all their partitions, or those that its group assigns to it.
    pub topics: Vec<String>,
    /// Individual partitions to read in addition to those of `topics`. Used only by a consumer without a group.
    pub partitions: Vec<TopicPartition>,
    pub auto_offset_reset: OffsetReset,
    /// `isolation.level=read_committed`: records of open or aborted transactions are not returned.
    pub read_committed: bool,
    pub fetch_min_bytes: i32,
    pub fetch_max_bytes: i32,
    pub fetch_max_wait_ms: u64,
    pub max_partition_fetch_bytes: i32,
    pub request_timeout_ms: u64,
    pub retry_backoff_ms: u64,
    pub retry_backoff_max_ms: u64,
    pub reconnect_backoff_ms: u64,
    pub reconnect_backoff_max_ms: u64,
    pub socket_connection_setup_timeout_ms: u64,
    pub metadata_max_age_ms: u64,
    pub allow_auto_topic_creation: bool,
    /// As [`ProducerConfig::auto_creation_from_ms`].
    #[doc(hidden)]
    pub auto_creation_from_ms: u64,
    /// The consumer sends no Fetch requests while at least this many fetched records are waiting for `poll()` to return
    /// them.
    pub max_buffered_records: usize,
    /// The settings of a simulated application that calls `poll()` on this consumer in a loop. If `None`, there is no
    /// such application, and the consumer's owner must call [`super::Consumer::poll`] itself.
    pub application: Option<PollingConfig>,
    pub metrics_sample_window_ms: u64,
}

impl Default for ConsumerConfig {
    fn default() -> Self {
        Self {
            id: NodeId(1101),
            name: "consumer".into(),
            bootstrap: Vec::new(),
            security: ClientSecurity::default(),
            seed: 0,
            group_id: None,
            group_instance_id: None,
            client_rack: None,
            group_protocol: GroupProtocol::Classic,
            group_remote_assignor: None,
            pattern: None,
            share: ShareConfig::default(),
            partition_assignment_strategy: vec![Assignor::Range, Assignor::CooperativeSticky],
            session_timeout_ms: 45_000,
            heartbeat_interval_ms: 3000,
            max_poll_interval_ms: 300_000,
            max_poll_records: 500,
            enable_auto_commit: true,
            auto_commit_interval_ms: 5000,
            auto_commits_unchanged: true,
            default_api_timeout_ms: 60_000,
            topics: Vec::new(),
            partitions: Vec::new(),
            auto_offset_reset: OffsetReset::Latest,
            read_committed: false,
            fetch_min_bytes: 1,
            fetch_max_bytes: 50 << 20,
            fetch_max_wait_ms: 500,
            max_partition_fetch_bytes: 1 << 20,
            request_timeout_ms: 30_000,
            retry_backoff_ms: 100,
            retry_backoff_max_ms: 1000,
            reconnect_backoff_ms: 50,
            reconnect_backoff_max_ms: 1000,
            socket_connection_setup_timeout_ms: 10_000,
            metadata_max_age_ms: 300_000,
            allow_auto_topic_creation: true,
            auto_creation_from_ms: 0,
            max_buffered_records: 100_000,
            application: None,
            metrics_sample_window_ms: 30_000,
        }
    }
}

impl ConsumerConfig {
    /// Checks that the group protocol supports the settings (`ConsumerConfig.checkUnsupportedConfigsPostProcess`,
    /// `ShareConsumerConfig`). A setting counts as set if it differs from its default.
    ///
    /// # Errors
    /// The message with which Java's consumer fails to start.
    pub fn check(&self) -> Result<(), String> {
        const OF_CLASSIC: [&str; 3] = ["partition.assignment.strategy", "heartbeat.interval.ms", "session.timeout.ms"];
        let (unsupported, when) = match self.group_protocol {
            _ if self.share.enabled => {
                let of_offsets = ["enable.auto.commit", "group.instance.id", "isolation.level"];
                let of_protocol = ["group.protocol", "group.remote.assignor"];
                ([&of_offsets[..], &OF_CLASSIC, &of_protocol].concat(), "using a share group.")
            }
            GroupProtocol::Classic => (vec!["group.remote.assignor", "share.acquire.mode"], "group.protocol=CLASSIC"),
            GroupProtocol::Consumer => ([&OF_CLASSIC[..], &["share.acquire.mode"]].concat(), "group.protocol=CONSUMER"),
            GroupProtocol::Streams => {
                ([&OF_CLASSIC[..], &["group.remote.assignor"]].concat(), "group.protocol=STREAMS")
            }
        };
        let default = Self::default();
        let set: Vec<&str> = unsupported.into_iter().filter(|name| self.get(name) != default.get(name)).collect();
        if !set.is_empty() {
            Err(format!("{} cannot be set when {when}", set.join(", ")))
        } else if self.share.enabled && self.group_id.is_none() {
            Err("a share consumer needs a group.id".into())
        } else if self.pattern.is_some() && (self.group_id.is_none() || self.group_protocol == GroupProtocol::Classic) {
            Err("a subscription by pattern needs a group.id and group.protocol=consumer".into())
        } else {
            Ok(())
        }
    }

    pub(super) fn metadata(&self) -> MetadataSettings {
        MetadataSettings {
            max_age_ms: self.metadata_max_age_ms,
            retry_backoff_ms: self.retry_backoff_ms,
            retry_backoff_max_ms: self.retry_backoff_max_ms,
            // A subscription by pattern asks for topics by their IDs, which creates none (`ConsumerMetadata`).
            auto_creation_from_ms: (self.allow_auto_topic_creation && self.pattern.is_none())
                .then_some(self.auto_creation_from_ms),
        }
    }
}

/// Implements the `network` method, which extracts `NetworkSettings`, for each of the given config types.
macro_rules! network_of {
    ($($config:ident),*) => {
        $(impl $config {
            /// The settings for this client's `NetworkClient`.
            pub(super) fn network(&self) -> NetworkSettings {
                NetworkSettings {
                    client_id: self.name.clone(),
                    reconnect_backoff_ms: self.reconnect_backoff_ms,
                    reconnect_backoff_max_ms: self.reconnect_backoff_max_ms,
                    socket_connection_setup_timeout_ms: self.socket_connection_setup_timeout_ms,
                    request_timeout_ms: self.request_timeout_ms,
                    discover_broker_versions: true,
                }
            }
        })*
    };
}

network_of!(ProducerConfig, ConsumerConfig);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct AdminConfig {
    pub id: NodeId,
    pub name: String,
    pub bootstrap: Vec<Endpoint>,
    #[serde(skip_serializing_if = "super::security::is_default")]
    pub security: ClientSecurity,
    pub seed: u64,
    pub request_timeout_ms: u64,
    pub retry_backoff_ms: u64,
}

impl Default for AdminConfig {
    fn default() -> Self {
        Self {
            id: NodeId(1000),
            name: "admin".into(),
            bootstrap: Vec::new(),
            security: ClientSecurity::default(),
            seed: 0,
            request_timeout_ms: 30_000,
            retry_backoff_ms: 100,
        }
    }
}

impl AdminConfig {
    /// The settings for this client's `NetworkClient`.
    pub(crate) fn network(&self) -> NetworkSettings {
        NetworkSettings {
            client_id: self.name.clone(),
            reconnect_backoff_ms: 50,
            reconnect_backoff_max_ms: 1000,
            socket_connection_setup_timeout_ms: 10_000,
            request_timeout_ms: self.request_timeout_ms,
            discover_broker_versions: true,
        }
    }
}
