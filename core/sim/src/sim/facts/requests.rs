//! Summaries of requests.

use bytes::Bytes;
use lab_common::id::TopicPartition;
use lab_protocol::wire::{
    alter_partition::AlterPartitionRequest,
    api::{ApiKey, Request},
    begin_quorum_epoch::BeginQuorumEpochRequest,
    broker_heartbeat::BrokerHeartbeatRequest,
    broker_registration::BrokerRegistrationRequest,
    create_topics::CreateTopicsRequest,
    end_quorum_epoch::EndQuorumEpochRequest,
    fetch::FetchRequest,
    frame::{self, decode_body},
    init_producer_id::InitProducerIdRequest,
    list_offsets::ListOffsetsRequest,
    metadata::MetadataRequest,
    produce::ProduceRequest,
    vote::VoteRequest,
};
use lab_runtime::{
    trace::FrameDetail,
    view::{Payload, RecordPreview},
};

use super::{ConnFacts, Summary, TopicNames, background_summary, batches, count, summary, topic_name};

pub(super) fn request(
    conn: &ConnFacts,
    names: &TopicNames,
    key: ApiKey,
    version: i16,
    frame: &Bytes,
) -> Option<Summary> {
    let body = Body { version, bytes: frame::parse_request(frame).ok()?.1 };
    Some(match key {
        ApiKey::Produce => produce(names, &body.read()?),
        ApiKey::Fetch => fetch(conn, names, &body.read()?),
        ApiKey::ListOffsets => list_offsets(&body.read()?),
        ApiKey::Metadata => {
            let request: MetadataRequest = body.read()?;
            let topics: Vec<_> = request.topics.iter().flatten().filter_map(|t| t.name.clone()).collect();
            summary(if topics.is_empty() { "Metadata".into() } else { format!("Metadata for {}", topics.join(", ")) })
        }
        ApiKey::InitProducerId => {
            let request: InitProducerIdRequest = body.read()?;
            summary(match request.producer_id {
                -1 => "InitProducerId".into(),
                id => format!("InitProducerId, current ID {id} epoch {}", request.producer_epoch),
            })
        }
        ApiKey::CreateTopics => {
            let request: CreateTopicsRequest = body.read()?;
            let topics: Vec<_> = request.topics.iter().map(|t| t.name.as_str()).collect();
            summary(format!("CreateTopics {}", topics.join(", ")))
        }
        ApiKey::Vote => {
            let request: VoteRequest = body.read()?;
            let vote = request.topics.first()?.partitions.first()?;
            let kind = if vote.pre_vote { "Pre-vote" } else { "Vote" };
            let end = format!("log ends at {} of epoch {}", vote.last_offset, vote.last_offset_epoch);
            let label = format!("{kind} for {} in epoch {}? {end}", vote.replica_id, vote.replica_epoch);
            Summary { detail: vote.pre_vote.then_some(FrameDetail::PreVote), ..summary(label) }
        }
        ApiKey::BeginQuorumEpoch => {
            let request: BeginQuorumEpochRequest = body.read()?;
            let epoch = request.topics.first()?.partitions.first()?;
            summary(format!("BeginQuorumEpoch {}: leader {}", epoch.leader_epoch, epoch.leader_id))
        }
        ApiKey::EndQuorumEpoch => {
            let request: EndQuorumEpochRequest = body.read()?;
            let epoch = request.topics.first()?.partitions.first()?;
            summary(format!("EndQuorumEpoch {}: {} resigns", epoch.leader_epoch, epoch.leader_id))
        }
        ApiKey::BrokerRegistration => {
            let request: BrokerRegistrationRequest = body.read()?;
            summary(format!("BrokerRegistration for broker {}", request.broker_id))
        }
        ApiKey::BrokerHeartbeat => broker_heartbeat(&body.read()?),
        ApiKey::AlterPartition => alter_partition(names, &body.read()?),
        ApiKey::ApiVersions => background_summary("ApiVersions".into()),
        ApiKey::ConsumerGroupHeartbeat
        | ApiKey::ShareGroupHeartbeat
        | ApiKey::StreamsGroupHeartbeat
        | ApiKey::ShareFetch
        | ApiKey::ShareAcknowledge => super::groups::request(names, key, &body)?,
        ApiKey::SaslHandshake | ApiKey::CreateAcls => super::security::request(key, &body)?,
        _ => return None,
    })
}

fn broker_heartbeat(request: &BrokerHeartbeatRequest) -> Summary {
    let label = format!("BrokerHeartbeat from broker {}", request.broker_id);
    match (request.want_shut_down, request.want_fence) {
        (true, _) => summary(format!("{label}: requests controlled shutdown")),
        (_, true) => background_summary(format!("{label}, fenced")),
        _ => background_summary(label),
    }
}

pub(super) struct Body {
    version: i16,
    bytes: Bytes,
}

impl Body {
    pub(super) fn read<R: Request>(&self) -> Option<R> {
        decode_body(self.version, &self.bytes).ok()
    }
}

fn produce(names: &TopicNames, request: &ProduceRequest) -> Summary {
    let mut parts = Vec::new();
    let (mut records, mut payloads) = (0, Vec::new());
    for topic in &request.topic_data {
        let name = topic_name(names, &topic.name, topic.topic_id);
        for partition in &topic.partition_data {
            let counted = count(&partition.records);
            records += counted.records;
            payloads.push(Payload {
                acknowledge_types: Vec::new(),
                name: TopicPartition::new(&name, partition.index),
                base_offset: -1,
                count: counted.records,
                error: 0,
                records: batches(&partition.records).next().as_ref().map(RecordPreview::of).unwrap_or_default(),
            });
            let first = counted.first_sequence.filter(|s| *s >= 0);
            let sequence = first.map(|s| format!(", sequence {s}")).unwrap_or_default();
            parts.push(format!(
                "{name}-{}: {}{sequence}",
                partition.index,
                lab_common::text::count(counted.records, "record")
            ));
        }
    }
    let acks = if request.acks == -1 { "all".into() } else { request.acks.to_string() };
    Summary { records, payloads, ..summary(format!("Produce {} (acks={acks})", parts.join("; "))) }
}

fn fetch(conn: &ConnFacts, names: &TopicNames, request: &FetchRequest) -> Summary {
    let mut parts = Vec::new();
    let mut offsets = Vec::new();
    for topic in &request.topics {
        let name = topic_name(names, &topic.topic, topic.topic_id);
        for partition in &topic.partitions {
            parts.push(format!("{name}-{} from {}", partition.partition, partition.fetch_offset));
            offsets.push((TopicPartition::new(&name, partition.partition), partition.fetch_offset));
        }
    }
    let label =
        if parts.is_empty() { "Fetch, session unchanged".into() } else { format!("Fetch {}", parts.join(", ")) };
    let background = conn.idle || parts.is_empty();
    Summary { background, detail: (!background).then_some(FrameDetail::Fetch { offsets }), ..summary(label) }
}

fn list_offsets(request: &ListOffsetsRequest) -> Summary {
    let mut parts = Vec::new();
    for topic in &request.topics {
        for partition in &topic.partitions {
            let what = match partition.timestamp {
                -1 => "end".into(),
                -2 => "beginning".into(),
                at => format!("offset at {at}"),
            };
            parts.push(format!("{what} of {}-{}", topic.name, partition.partition_index));
        }
    }
    summary(format!("ListOffsets: {}", parts.join(", ")))
}

fn alter_partition(names: &TopicNames, request: &AlterPartitionRequest) -> Summary {
    let mut parts = Vec::new();
    for topic in &request.topics {
        let name = topic_name(names, "", topic.topic_id);
        for p in &topic.partitions {
            let isr: Vec<_> = p.new_isr_with_epochs.iter().map(|b| b.broker_id).chain(p.new_isr.clone()).collect();
            parts.push(format!("{name}-{} ISR {isr:?}", p.partition_index));
        }
    }
    summary(format!("AlterPartition {}", parts.join(", ")))
}
