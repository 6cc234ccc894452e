//! Summaries of responses.

use bytes::Bytes;
use lab_common::id::{TopicPartition, Uuid};
use lab_protocol::wire::{
    alter_partition::{AlterPartitionRequest, AlterPartitionResponse},
    api::{ApiKey, Request},
    broker_heartbeat::BrokerHeartbeatRequest,
    broker_registration::BrokerRegistrationRequest,
    create_topics::CreateTopicsRequest,
    error::ErrorCode,
    fetch::{FetchRequest, FetchResponse, PartitionData},
    frame::parse_response,
    init_producer_id::InitProducerIdRequest,
    list_offsets::{ListOffsetsRequest, ListOffsetsResponse},
    metadata::{MetadataRequest, MetadataResponse},
    produce::{ProduceRequest, ProduceResponse},
    sync_group::SyncGroupRequest,
    vote::VoteRequest,
};
use lab_runtime::{trace::FrameDetail, view::Payload};

use super::{
    ConnFacts, Counted, Summary, TopicNames, background_summary, count, count_metadata, error, summary, topic_name,
};

pub(super) fn response(
    conn: &mut ConnFacts,
    names: &mut TopicNames,
    key: ApiKey,
    version: i16,
    frame: &Bytes,
) -> Option<Summary> {
    Some(match key {
        ApiKey::Produce => produce(names, &parse::<ProduceRequest>(version, frame)?),
        ApiKey::Fetch => fetch(conn, names, &parse::<FetchRequest>(version, frame)?),
        ApiKey::ListOffsets => list_offsets(&parse::<ListOffsetsRequest>(version, frame)?),
        ApiKey::Metadata => metadata(names, &parse::<MetadataRequest>(version, frame)?),
        ApiKey::InitProducerId => {
            let response = parse::<InitProducerIdRequest>(version, frame)?;
            summary(match response.error_code {
                0 => format!("answers InitProducerId: {} epoch {}", response.producer_id, response.producer_epoch),
                code => format!("answers InitProducerId: {}", error(code)),
            })
        }
        ApiKey::CreateTopics => {
            let response = parse::<CreateTopicsRequest>(version, frame)?;
            let topics = response.topics.iter().map(|t| format!("{} {}", t.name, error(t.error_code)));
            summary(format!("answers CreateTopics: {}", topics.collect::<Vec<_>>().join(", ")))
        }
        ApiKey::Vote => {
            let response = parse::<VoteRequest>(version, frame)?;
            let vote = response.topics.first()?.partitions.first()?;
            let verdict = if vote.vote_granted { "granted" } else { "rejected" };
            let detail = Some(FrameDetail::Vote { granted: vote.vote_granted });
            Summary { detail, ..summary(format!("answers Vote: {verdict} in epoch {}", vote.leader_epoch)) }
        }
        ApiKey::BrokerRegistration => {
            let response = parse::<BrokerRegistrationRequest>(version, frame)?;
            summary(match response.error_code {
                0 => format!("answers BrokerRegistration: broker epoch {}", response.broker_epoch),
                code => format!("answers BrokerRegistration: {}", error(code)),
            })
        }
        ApiKey::BrokerHeartbeat => {
            let response = parse::<BrokerHeartbeatRequest>(version, frame)?;
            match (response.error_code, response.should_shut_down) {
                (0, true) => summary("answers BrokerHeartbeat: shut down now".into()),
                (0, false) if response.is_fenced => background_summary("answers BrokerHeartbeat: fenced".into()),
                (0, false) => background_summary("answers BrokerHeartbeat".into()),
                (code, _) => summary(format!("answers BrokerHeartbeat: {}", error(code))),
            }
        }
        ApiKey::AlterPartition => alter_partition(names, &parse::<AlterPartitionRequest>(version, frame)?),
        ApiKey::SyncGroup => match parse::<SyncGroupRequest>(version, frame)?.error_code {
            0 => return None,
            code => super::membership_error(key, code),
        },
        ApiKey::ApiVersions => background_summary("answers ApiVersions".into()),
        ApiKey::ConsumerGroupHeartbeat
        | ApiKey::ShareGroupHeartbeat
        | ApiKey::StreamsGroupHeartbeat
        | ApiKey::ShareFetch
        | ApiKey::ShareAcknowledge => super::groups::response(names, key, version, frame)?,
        ApiKey::SaslHandshake
        | ApiKey::SaslAuthenticate
        | ApiKey::CreateAcls
        | ApiKey::DeleteAcls
        | ApiKey::DescribeAcls => super::security::response(key, version, frame)?,
        _ => return None,
    })
}

pub(super) fn parse<R: Request>(version: i16, frame: &Bytes) -> Option<R::Response> {
    parse_response::<R>(version, frame).ok().map(|(_, response)| response)
}

fn throttle(throttle_time_ms: i32) -> Option<String> {
    (throttle_time_ms > 0).then(|| format!("throttled for {throttle_time_ms} ms"))
}

fn produce(names: &TopicNames, response: &ProduceResponse) -> Summary {
    let (mut parts, mut payloads) = (Vec::new(), Vec::new());
    for topic in &response.responses {
        let name = topic_name(names, &topic.name, topic.topic_id);
        for p in &topic.partition_responses {
            let what = if p.error_code == 0 { format!("offset {}", p.base_offset) } else { error(p.error_code) };
            parts.push(format!("{name}-{} {what}", p.index));
            let name = TopicPartition::new(&name, p.index);
            payloads.push(Payload { name, base_offset: p.base_offset, error: p.error_code, ..Payload::default() });
        }
    }
    parts.extend(throttle(response.throttle_time_ms));
    Summary { payloads, ..summary(format!("answers Produce: {}", parts.join("; "))) }
}

fn fetch(conn: &mut ConnFacts, names: &mut TopicNames, response: &FetchResponse) -> Summary {
    let mut parts = Vec::new();
    let (mut records, mut payloads) = (0, Vec::new());
    let mut news = response.error_code != 0;
    if news {
        parts.push(error(response.error_code));
    }
    for topic in &response.responses {
        let quorum = topic.topic_id == Uuid::METADATA_TOPIC || topic.topic == "__cluster_metadata";
        for p in &topic.partitions {
            let counted = if quorum { count_metadata(names, &p.records) } else { count(&p.records) };
            records += counted.records;
            let progress = conn.progress.entry((topic.topic_id, p.partition_index)).or_default();
            // A high watermark is notable only when it advances over displayable records.
            let passes = progress.high_watermark < progress.shown_end && p.high_watermark > progress.high_watermark;
            progress.high_watermark = p.high_watermark;
            if counted.worth_showing {
                progress.shown_end = counted.end;
            }
            let name = TopicPartition::new(topic_name(names, &topic.topic, topic.topic_id), p.partition_index);
            let (part, mut is_news) = partition_part(&name.to_string(), p, &counted, passes);
            if counted.worth_showing {
                payloads.push(Payload {
                    name,
                    base_offset: counted.first,
                    count: counted.records,
                    ..Payload::default()
                });
            }
            // Polling for the quorum leader is background traffic until the leader is found.
            is_news &= !(quorum && p.error_code == ErrorCode::NotLeaderOrFollower as i16);
            news |= is_news;
            parts.extend(part);
        }
    }
    news |= response.throttle_time_ms > 0;
    parts.extend(throttle(response.throttle_time_ms));
    conn.idle = !news;
    let label = if parts.is_empty() {
        "answers Fetch: no new records".into()
    } else {
        format!("answers Fetch: {}", parts.join("; "))
    };
    Summary { records, payloads, background: !news, ..summary(label) }
}

fn partition_part(name: &str, p: &PartitionData, counted: &Counted, passes: bool) -> (Option<String>, bool) {
    let watermark = format!("high watermark {}", p.high_watermark);
    if p.error_code != 0 {
        (Some(format!("{name} {}", error(p.error_code))), true)
    } else if p.diverging_epoch.epoch >= 0 {
        let (epoch, end) = (p.diverging_epoch.epoch, p.diverging_epoch.end_offset);
        (Some(format!("{name} logs diverge, epoch {epoch} ends at {end}")), true)
    } else if p.snapshot_id.end_offset >= 0 {
        (Some(format!("{name} fetch the snapshot at {}", p.snapshot_id.end_offset)), true)
    } else if counted.records > 0 {
        let last = counted.end - 1;
        let range =
            if counted.first == last { format!("record {last}") } else { format!("records {}-{last}", counted.first) };
        (Some(format!("{name} {range}, {watermark}")), counted.worth_showing || passes)
    } else {
        (Some(format!("{name} {watermark}")), passes)
    }
}

fn list_offsets(response: &ListOffsetsResponse) -> Summary {
    let mut parts = Vec::new();
    for topic in &response.topics {
        for p in &topic.partitions {
            let what = if p.error_code == 0 { p.offset.to_string() } else { error(p.error_code) };
            parts.push(format!("{}-{} {what}", topic.name, p.partition_index));
        }
    }
    summary(format!("answers ListOffsets: {}", parts.join(", ")))
}

/// Returns the display summary of a Metadata response, which lists each partition's leader. Also adds the response's
/// topic ids and names to `names`.
fn metadata(names: &mut TopicNames, response: &MetadataResponse) -> Summary {
    let mut parts = Vec::new();
    for topic in &response.topics {
        let name = topic.name.clone().unwrap_or_default();
        if !topic.topic_id.is_zero() {
            names.insert(topic.topic_id, name.clone());
        }
        if topic.error_code != 0 {
            parts.push(format!("{name} {}", error(topic.error_code)));
        }
        parts.extend(topic.partitions.iter().map(|p| format!("{name}-{} leader {}", p.partition_index, p.leader_id)));
    }
    summary(format!("answers Metadata: {}", parts.join(", ")))
}

fn alter_partition(names: &TopicNames, response: &AlterPartitionResponse) -> Summary {
    let mut parts = Vec::new();
    for topic in &response.topics {
        let name = topic_name(names, "", topic.topic_id);
        for p in &topic.partitions {
            let what = match p.error_code {
                0 => format!("ISR {:?}, partition epoch {}", p.isr, p.partition_epoch),
                code => error(code),
            };
            parts.push(format!("{name}-{} {what}", p.partition_index));
        }
    }
    if response.error_code != 0 {
        parts.push(error(response.error_code));
    }
    summary(format!("answers AlterPartition: {}", parts.join(", ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rejected_sync_group_carries_its_error_code() {
        let detail = |error| {
            let frame = Bytes::from(vec![0, 0, 0, 1, 0, error, 0, 0, 0, 0]);
            response(&mut ConnFacts::default(), &mut TopicNames::new(), ApiKey::SyncGroup, 0, &frame)?.detail
        };
        assert_eq!([0, 27].map(detail), [None, Some(FrameDetail::MembershipError { error: 27 })]);
    }
}
