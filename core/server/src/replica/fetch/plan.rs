//! A Fetch request after its topics and its fetch session have been looked up.

use std::sync::Arc;

use lab_common::id::{NodeId, Token, Uuid};
use lab_protocol::wire::error::ErrorCode;

use crate::replica::{PartitionKey, selector::ClientLocation, session::SessionContext};

/// A Fetch request that is ready to execute: its topics have been looked up, and its partitions merged with those of
/// its fetch session.
#[derive(Clone, Debug)]
pub struct FetchPlan {
    /// The id and broker epoch of the follower that sent the request, or `None` if a consumer sent it.
    pub replica: Option<Replica>,
    pub min_bytes: usize,
    /// The maximum size of the records in the whole response, in bytes. A negative value makes reading records fail
    /// with UNKNOWN_SERVER_ERROR, as in Kafka.
    pub max_bytes: i32,
    /// Whether the consumer uses `isolation.level=read_committed`.
    pub read_committed: bool,
    /// Whether topics are identified by id rather than by name (Fetch v13 and later).
    pub by_id: bool,
    pub version: i16,
    pub partitions: Vec<PlannedPartition>,
    pub session: SessionContext,
    /// The partitions that already had records to return when the fetch was delayed, as sorted indexes into
    /// `partitions`.
    pub behind: Vec<usize>,
    /// Set if a consumer with a rack sent the request, and this broker has a `replica.selector.class`.
    pub client: Option<Box<ClientLocation>>,
    /// Set once the fetch has reached into remote storage: the reads of the object store that it waits for.
    pub remote_reads: Option<Vec<Token>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Replica {
    pub id: NodeId,
    /// The follower's broker epoch, or -1 if not sent.
    pub epoch: i64,
}

#[derive(Clone, Debug, PartialEq)]
pub struct PlannedPartition {
    /// The topic name. If the request identifies the topic by id, the name is looked up in the metadata, and is empty
    /// until the topic is known.
    pub topic: Arc<str>,
    /// The topic id, or zero if the topic is fetched by name.
    pub topic_id: Uuid,
    /// The partition's key (topic id and index), or the error to return for it, for example because it does not exist
    /// or the client may not read it.
    pub key: Result<PartitionKey, ErrorCode>,
    pub index: i32,
    pub current_leader_epoch: i32,
    pub fetch_offset: i64,
    /// The leader epoch of the last record that the consumer or follower already has, or -1 if the request did not give
    /// one. It is used to detect a diverging log.
    pub last_fetched_epoch: i32,
    pub log_start_offset: i64,
    /// The maximum size of the records to return for this partition, in bytes. A negative value makes reading records
    /// fail with UNKNOWN_SERVER_ERROR, as in Kafka.
    pub max_bytes: i32,
    /// The sort key that orders this partition within the responses of its fetch session. In a full fetch, it is
    /// the position in the request until the partitions have been authorized.
    pub order: u64,
}

impl PlannedPartition {
    /// Whether the partition was rejected up front, because its topic or partition is unknown or the client is not
    /// authorized to read it (`KafkaApis.handleFetchRequest`).
    pub(crate) fn is_erroneous(&self) -> bool {
        use ErrorCode::{TopicAuthorizationFailed, UnknownTopicId, UnknownTopicOrPartition};
        matches!(self.key, Err(UnknownTopicId | UnknownTopicOrPartition | TopicAuthorizationFailed))
    }
}

impl FetchPlan {
    /// Returns the key of each requested partition that exists, with its index in `partitions`. A delayed fetch watches
    /// these for changes.
    pub(crate) fn keys(&self) -> impl Iterator<Item = (PartitionKey, usize)> {
        self.partitions.iter().enumerate().filter_map(|(at, p)| Some((p.key.ok()?, at)))
    }
}
