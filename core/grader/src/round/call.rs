//! A request of the program, decoded as far as triggers and verdicts need it.

use std::collections::BTreeMap;

use bytes::Bytes;
use lab_common::id::Uuid;
use lab_protocol::wire::{
    add_offsets_to_txn::AddOffsetsToTxnRequest,
    add_partitions_to_txn::AddPartitionsToTxnRequest,
    api::ApiKey,
    batch::{Record, batches},
    consumer_group_heartbeat::ConsumerGroupHeartbeatRequest,
    end_txn::EndTxnRequest,
    fetch::FetchRequest,
    frame::{RequestHead, decode_body},
    init_producer_id::InitProducerIdRequest,
    join_group::JoinGroupRequest,
    leave_group::LeaveGroupRequest,
    offset_commit::OffsetCommitRequest,
    produce::ProduceRequest,
    sync_group::SyncGroupRequest,
    txn_offset_commit::TxnOffsetCommitRequest,
};

use super::state::Partition;
use crate::report::Place;

/// The most bytes that are decompressed from one batch.
pub(super) const MAX_BATCH_BYTES: usize = 64 << 20;

/// Topic names by ID, from the Metadata responses that the grader has seen.
#[derive(Default)]
pub(super) struct TopicNames(pub BTreeMap<Uuid, String>);

impl TopicNames {
    pub(super) fn of(&self, name: &str, id: Uuid) -> String {
        self.0.get(&id).filter(|_| name.is_empty()).map_or(name, String::as_str).into()
    }
}

#[derive(Clone, Debug)]
pub(super) struct Request {
    pub conn: u32,
    pub run: usize,
    pub head: RequestHead,
    pub frame: Bytes,
    pub body: Bytes,
    pub call: Call,
}

#[derive(Clone, Debug)]
pub(super) enum Call {
    Produce {
        acks: i16,
        transactional_id: Option<String>,
        writes: Vec<Write>,
    },
    Fetch {
        positions: Vec<Place>,
        is_read_committed: bool,
    },
    /// OffsetCommit, or TxnOffsetCommit if it has a transactional ID.
    Commit {
        group: String,
        offsets: Vec<Place>,
        transactional_id: Option<String>,
        has_generation: bool,
    },
    InitTransactions {
        transactional_id: String,
    },
    /// AddPartitionsToTxn or AddOffsetsToTxn.
    AddToTransaction {
        transactional_id: String,
    },
    EndTransaction {
        transactional_id: String,
        commit: bool,
    },
    /// JoinGroup, or a ConsumerGroupHeartbeat that does not leave.
    Join(Member),
    Sync {
        group: String,
        member: String,
    },
    Leave {
        group: String,
        members: Vec<String>,
        reason: Option<String>,
    },
    Other,
}

/// The records of one partition in a Produce request.
#[derive(Clone, Debug)]
pub(super) struct Write {
    pub partition: Partition,
    /// The producer ID, epoch and base sequence by which a retry is recognized, if the producer is idempotent.
    pub sequence: Option<(i64, i16, i32)>,
    pub records: Vec<Record>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Member {
    pub group: String,
    pub id: String,
    /// `group.instance.id`.
    pub instance_id: Option<String>,
    pub is_classic: bool,
    /// The rebalance timeout, which most clients take from `max.poll.interval.ms`.
    pub max_poll_ms: i32,
}

impl Request {
    pub(crate) fn writes(&self) -> &[Write] {
        if let Call::Produce { writes, .. } = &self.call { writes } else { &[] }
    }

    pub(crate) fn writes_to(&self, topic: &str) -> bool {
        self.writes().iter().any(|write| write.partition.0 == topic)
    }

    pub(super) fn acks(&self) -> Option<i16> {
        if let Call::Produce { acks, .. } = self.call { Some(acks) } else { None }
    }

    /// Returns the transactional ID, if the request belongs to a transaction.
    pub(crate) fn transaction(&self) -> Option<&String> {
        match &self.call {
            Call::Produce { transactional_id, .. } | Call::Commit { transactional_id, .. } => transactional_id.as_ref(),
            Call::AddToTransaction { transactional_id } | Call::EndTransaction { transactional_id, .. } => {
                Some(transactional_id)
            }
            _ => None,
        }
    }

    pub(crate) fn api(&self) -> &'static str {
        self.head.api_key.name()
    }
}

/// Decodes a request. The result is `None` if it is of no interest, or malformed, which is for the broker to reject.
pub(super) fn decode(head: &RequestHead, body: &Bytes, names: &TopicNames) -> Option<Call> {
    let version = head.api_version;
    Some(match head.api_key {
        ApiKey::Produce => produce(decode_body(version, body).ok()?, names),
        ApiKey::Fetch => fetch(&decode_body(version, body).ok()?, names),
        ApiKey::OffsetCommit => commit(decode_body(version, body).ok()?, names),
        ApiKey::TxnOffsetCommit => transactional_commit(decode_body(version, body).ok()?, names),
        ApiKey::InitProducerId => Call::InitTransactions {
            transactional_id: decode_body::<InitProducerIdRequest>(version, body).ok()?.transactional_id?,
        },
        ApiKey::AddPartitionsToTxn => Call::AddToTransaction {
            transactional_id: decode_body::<AddPartitionsToTxnRequest>(version, body)
                .ok()?
                .v3_and_below_transactional_id,
        },
        ApiKey::AddOffsetsToTxn => Call::AddToTransaction {
            transactional_id: decode_body::<AddOffsetsToTxnRequest>(version, body).ok()?.transactional_id,
        },
        ApiKey::EndTxn => {
            let request: EndTxnRequest = decode_body(version, body).ok()?;
            Call::EndTransaction { transactional_id: request.transactional_id, commit: request.committed }
        }
        ApiKey::JoinGroup => {
            let request: JoinGroupRequest = decode_body(version, body).ok()?;
            Call::Join(Member {
                group: request.group_id,
                id: request.member_id,
                instance_id: request.group_instance_id,
                is_classic: true,
                max_poll_ms: request.rebalance_timeout_ms,
            })
        }
        ApiKey::SyncGroup => {
            let SyncGroupRequest { group_id, member_id, .. } = decode_body(version, body).ok()?;
            Call::Sync { group: group_id, member: member_id }
        }
        ApiKey::LeaveGroup => {
            let request: LeaveGroupRequest = decode_body(version, body).ok()?;
            let reason = request.members.iter().find_map(|member| member.reason.clone());
            let members = request.members.into_iter().map(|member| member.member_id).chain([request.member_id]);
            Call::Leave { group: request.group_id, members: members.collect(), reason }
        }
        ApiKey::ConsumerGroupHeartbeat => {
            let request: ConsumerGroupHeartbeatRequest = decode_body(version, body).ok()?;
            let max_poll_ms = request.rebalance_timeout_ms;
            let ConsumerGroupHeartbeatRequest { group_id: group, member_id: id, member_epoch, instance_id, .. } =
                request;
            match member_epoch {
                -1 => Call::Leave { group, members: vec![id], reason: None },
                _ => Call::Join(Member { group, id, instance_id, is_classic: false, max_poll_ms }),
            }
        }
        _ => return None,
    })
}

fn produce(request: ProduceRequest, names: &TopicNames) -> Call {
    let mut writes = Vec::new();
    for topic in request.topic_data {
        for data in topic.partition_data {
            let batches: Vec<_> = batches(&data.records.bytes()).flatten().collect();
            let header = batches.first().map(|batch| batch.header).filter(|header| header.has_producer_id());
            writes.push(Write {
                partition: (names.of(&topic.name, topic.topic_id), data.index),
                sequence: header.map(|it| (it.producer_id, it.producer_epoch, it.base_sequence)),
                records: batches
                    .iter()
                    .flat_map(|it| it.records_within(MAX_BATCH_BYTES).map_while(Result::ok))
                    .collect(),
            });
        }
    }
    Call::Produce { acks: request.acks, transactional_id: request.transactional_id, writes }
}

fn fetch(request: &FetchRequest, names: &TopicNames) -> Call {
    let positions = request.topics.iter().flat_map(|topic| {
        let place = |partition, offset| Place { topic: names.of(&topic.topic, topic.topic_id), partition, offset };
        topic.partitions.iter().map(move |it| place(it.partition, it.fetch_offset))
    });
    Call::Fetch { positions: positions.collect(), is_read_committed: request.isolation_level == 1 }
}

fn commit(request: OffsetCommitRequest, names: &TopicNames) -> Call {
    let offsets = request.topics.iter().flat_map(|topic| {
        let place = |partition, offset| Place { topic: names.of(&topic.name, topic.topic_id), partition, offset };
        topic.partitions.iter().map(move |it| place(it.partition_index, it.committed_offset))
    });
    let offsets = offsets.collect();
    let has_generation = request.generation_id_or_member_epoch >= 0;
    Call::Commit { group: request.group_id, offsets, transactional_id: None, has_generation }
}

fn transactional_commit(request: TxnOffsetCommitRequest, names: &TopicNames) -> Call {
    let offsets = request.topics.iter().flat_map(|topic| {
        let place = |partition, offset| Place { topic: names.of(&topic.name, topic.topic_id), partition, offset };
        topic.partitions.iter().map(move |it| place(it.partition_index, it.committed_offset))
    });
    let offsets = offsets.collect();
    let has_generation = request.generation_id >= 0;
    Call::Commit { group: request.group_id, offsets, transactional_id: Some(request.transactional_id), has_generation }
}
