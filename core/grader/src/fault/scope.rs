//! The topic and partition that a rule names, and their entries in requests and responses.

use std::mem;

use bytes::Bytes;
use lab_common::id::Uuid;
use lab_protocol::wire::{
    add_partitions_to_txn::*,
    api::ApiKey,
    create_topics::CreateTopicsRequest,
    fetch::{FetchPartition, FetchRequest, FetchTopic, FetchableTopicResponse, PartitionData},
    frame::{RequestHead, decode_body},
    list_offsets::*,
    metadata::*,
    offset_commit::*,
    offset_fetch::*,
    produce::{PartitionProduceData, PartitionProduceResponse, ProduceRequest, TopicProduceData, TopicProduceResponse},
    share_fetch,
    txn_offset_commit::*,
};

/// A topic as a message names it: by name, or by ID in newer versions (KIP-516).
pub(super) type TopicRef = (String, Uuid);

/// The APIs that a rule can match by topic. All but CreateTopics can also be matched by partition.
pub(super) const WITH_TOPICS: &[ApiKey] = &[
    ApiKey::Produce,
    ApiKey::Fetch,
    ApiKey::ListOffsets,
    ApiKey::Metadata,
    ApiKey::OffsetCommit,
    ApiKey::OffsetFetch,
    ApiKey::CreateTopics,
    ApiKey::AddPartitionsToTxn,
    ApiKey::TxnOffsetCommit,
];

/// The part of a request that a rule applies to. The default is all of it.
#[derive(Clone, Debug, Default)]
pub(super) struct Scope {
    pub topic: Option<TopicRef>,
    pub partition: Option<i32>,
}

impl Scope {
    pub(crate) fn has_topic(&self, (name, id): &TopicRef) -> bool {
        self.topic.as_ref().is_none_or(|own| own.0 == *name || (own.1 == *id && *id != Uuid::ZERO))
    }

    fn has_partition(&self, index: i32) -> bool {
        self.partition.is_none_or(|own| own == index)
    }

    /// Whether a request names a partition in the scope. Metadata and CreateTopics name only topics.
    pub(crate) fn is_named_in(&self, head: &RequestHead, body: &Bytes) -> bool {
        self.search(head, body) == Some(true)
    }

    fn search(&self, head: &RequestHead, body: &Bytes) -> Option<bool> {
        let version = head.api_version;
        Some(match head.api_key {
            ApiKey::Produce => self.is_in(decode_body::<ProduceRequest>(version, body).ok()?.topic_data),
            ApiKey::Fetch => self.is_in(decode_body::<FetchRequest>(version, body).ok()?.topics),
            ApiKey::ListOffsets => self.is_in(decode_body::<ListOffsetsRequest>(version, body).ok()?.topics),
            ApiKey::OffsetCommit => self.is_in(decode_body::<OffsetCommitRequest>(version, body).ok()?.topics),
            ApiKey::TxnOffsetCommit => self.is_in(decode_body::<TxnOffsetCommitRequest>(version, body).ok()?.topics),
            ApiKey::OffsetFetch => {
                let request = decode_body::<OffsetFetchRequest>(version, body).ok()?;
                let batched = request.groups.into_iter().flat_map(|group| group.topics.unwrap_or_default());
                self.is_in(batched.collect()) || self.is_in(request.topics.unwrap_or_default())
            }
            ApiKey::AddPartitionsToTxn => {
                let request = decode_body::<AddPartitionsToTxnRequest>(version, body).ok()?;
                let batched = request.transactions.into_iter().flat_map(|transaction| transaction.topics);
                self.is_in(batched.chain(request.v3_and_below_topics).collect())
            }
            ApiKey::Metadata => {
                let topics = decode_body::<MetadataRequest>(version, body).ok()?.topics?;
                topics.into_iter().any(|it| self.has_topic(&(it.name.unwrap_or_default(), it.topic_id)))
            }
            ApiKey::CreateTopics => {
                let topics = decode_body::<CreateTopicsRequest>(version, body).ok()?.topics;
                topics.into_iter().any(|it| self.has_topic(&(it.name, Uuid::ZERO)))
            }
            _ => false,
        })
    }

    fn is_in<T: Topic>(&self, mut topics: Vec<T>) -> bool {
        !self.select(&mut topics).is_empty()
    }

    /// Returns the partitions of `topics` that are in the scope.
    pub(super) fn select<'a, T: Topic>(&self, topics: &'a mut [T]) -> Vec<&'a mut T::Partition> {
        let topics = topics.iter_mut().filter(|topic| self.has_topic(&topic.key()));
        topics.flat_map(|topic| topic.partitions()).filter(|it| self.has_partition(T::index(it))).collect()
    }

    /// Moves the partitions that are in the scope out of `topics`. Neither list keeps a topic without partitions.
    pub(super) fn take<T: Topic>(&self, topics: &mut Vec<T>) -> Vec<T> {
        let mut taken = Vec::new();
        for mut topic in mem::take(topics) {
            let has_topic = self.has_topic(&topic.key());
            let partitions = mem::take(topic.partitions());
            let (inside, outside): (Vec<_>, Vec<_>) =
                partitions.into_iter().partition(|it| has_topic && self.has_partition(T::index(it)));
            for (list, partitions) in [(&mut taken, inside), (&mut *topics, outside)] {
                if !partitions.is_empty() {
                    let mut part = topic.clone();
                    *part.partitions() = partitions;
                    list.push(part);
                }
            }
        }
        taken
    }
}

/// Adds the partitions of `added` to `topics`, which then lists each topic once.
pub(super) fn merge<T: Topic>(topics: &mut Vec<T>, added: Vec<T>) {
    for mut topic in added {
        let key = topic.key();
        match topics.iter_mut().find(|it| it.key() == key) {
            Some(listed) => listed.partitions().append(topic.partitions()),
            None => topics.push(topic),
        }
    }
}

/// A topic's entry in a request or response, with the entries of its partitions.
pub(super) trait Topic: Clone {
    type Partition;

    fn key(&self) -> TopicRef;
    fn partitions(&mut self) -> &mut Vec<Self::Partition>;
    fn index(partition: &Self::Partition) -> i32;
}

/// Implements [`Topic`] from a type's name and ID, its list of partitions, and the field with a partition's index.
macro_rules! topics {
    ($($topic:ty: |$it:ident| $key:expr, $partitions:ident: [$partition:ty] $(.$index:ident)?;)*) => {$(
        impl Topic for $topic {
            type Partition = $partition;

            fn key(&self) -> TopicRef {
                let $it = self;
                $key
            }

            fn partitions(&mut self) -> &mut Vec<$partition> {
                &mut self.$partitions
            }

            fn index(partition: &$partition) -> i32 {
                partition$(.$index)?.to_owned()
            }
        }
    )*};
}

topics! {
    TopicProduceData: |it| (it.name.clone(), it.topic_id), partition_data: [PartitionProduceData].index;
    TopicProduceResponse: |it| (it.name.clone(), it.topic_id), partition_responses: [PartitionProduceResponse].index;
    FetchTopic: |it| (it.topic.clone(), it.topic_id), partitions: [FetchPartition].partition;
    FetchableTopicResponse: |it| (it.topic.clone(), it.topic_id), partitions: [PartitionData].partition_index;
    ListOffsetsTopic: |it| (it.name.clone(), Uuid::ZERO), partitions: [ListOffsetsPartition].partition_index;
    ListOffsetsTopicResponse: |it| (it.name.clone(), Uuid::ZERO),
        partitions: [ListOffsetsPartitionResponse].partition_index;
    MetadataResponseTopic: |it| (it.name.clone().unwrap_or_default(), it.topic_id),
        partitions: [MetadataResponsePartition].partition_index;
    OffsetCommitRequestTopic: |it| (it.name.clone(), it.topic_id),
        partitions: [OffsetCommitRequestPartition].partition_index;
    OffsetCommitResponseTopic: |it| (it.name.clone(), it.topic_id),
        partitions: [OffsetCommitResponsePartition].partition_index;
    TxnOffsetCommitRequestTopic: |it| (it.name.clone(), it.topic_id),
        partitions: [TxnOffsetCommitRequestPartition].partition_index;
    TxnOffsetCommitResponseTopic: |it| (it.name.clone(), it.topic_id),
        partitions: [TxnOffsetCommitResponsePartition].partition_index;
    OffsetFetchRequestTopic: |it| (it.name.clone(), Uuid::ZERO), partition_indexes: [i32];
    OffsetFetchRequestTopics: |it| (it.name.clone(), it.topic_id), partition_indexes: [i32];
    OffsetFetchResponseTopic: |it| (it.name.clone(), Uuid::ZERO),
        partitions: [OffsetFetchResponsePartition].partition_index;
    OffsetFetchResponseTopics: |it| (it.name.clone(), it.topic_id),
        partitions: [OffsetFetchResponsePartitions].partition_index;
    AddPartitionsToTxnTopic: |it| (it.name.clone(), Uuid::ZERO), partitions: [i32];
    AddPartitionsToTxnTopicResult: |it| (it.name.clone(), Uuid::ZERO),
        results_by_partition: [AddPartitionsToTxnPartitionResult].partition_index;
    share_fetch::ShareFetchableTopicResponse: |it| (String::new(), it.topic_id),
        partitions: [share_fetch::PartitionData].partition_index;
}
