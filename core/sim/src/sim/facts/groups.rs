//! Summaries of the messages of consumer groups (KIP-848), share groups (KIP-932) and streams groups (KIP-1071).
//!
//! A heartbeat is background traffic unless it joins, leaves or carries an assignment. A ShareFetch is background
//! traffic unless it carries acknowledgements or records.

use bytes::Bytes;
use lab_common::{
    id::{TopicPartition, Uuid},
    sorted::SortedSet,
};
use lab_protocol::wire::{
    api::ApiKey,
    consumer_group_heartbeat::{ConsumerGroupHeartbeatRequest, TopicPartitions},
    share_acknowledge::ShareAcknowledgeRequest,
    share_fetch::{self, AcknowledgementBatch, ShareFetchRequest, ShareFetchResponse},
    share_group_heartbeat::ShareGroupHeartbeatRequest,
    streams_group_heartbeat::{StreamsGroupHeartbeatRequest, TaskIds},
};
use lab_runtime::view::{Payload, TaskId, Tasks};

use super::{Summary, TopicNames, background_summary, error, requests::Body, responses::parse, summary, topic_name};

pub(super) fn request(names: &TopicNames, key: ApiKey, body: &Body) -> Option<Summary> {
    Some(match key {
        ApiKey::ConsumerGroupHeartbeat => {
            let request: ConsumerGroupHeartbeatRequest = body.read()?;
            let owned = request.topic_partitions.map(|topics| partitions(names, &topics));
            heartbeat(key, &request.group_id, request.member_epoch, owned)
        }
        ApiKey::ShareGroupHeartbeat => {
            let request: ShareGroupHeartbeatRequest = body.read()?;
            heartbeat(key, &request.group_id, request.member_epoch, None)
        }
        ApiKey::StreamsGroupHeartbeat => {
            let request: StreamsGroupHeartbeatRequest = body.read()?;
            let owned = tasks([request.active_tasks, request.standby_tasks, request.warmup_tasks]);
            heartbeat(key, &request.group_id, request.member_epoch, owned)
        }
        ApiKey::ShareFetch => {
            let request: ShareFetchRequest = body.read()?;
            let all = request.topics.iter().flat_map(|topic| {
                let name = |index| partition(names, topic.topic_id, index);
                topic.partitions.iter().map(move |p| (name(p.partition_index), &p.acknowledgement_batches[..]))
            });
            acknowledgements(key, request.share_session_epoch, all.collect())
        }
        ApiKey::ShareAcknowledge => {
            let request: ShareAcknowledgeRequest = body.read()?;
            let all = request.topics.iter().flat_map(|topic| {
                let name = |index| partition(names, topic.topic_id, index);
                topic.partitions.iter().map(move |p| (name(p.partition_index), &p.acknowledgement_batches[..]))
            });
            acknowledgements(key, request.share_session_epoch, all.collect())
        }
        _ => return None,
    })
}

pub(super) fn response(names: &TopicNames, key: ApiKey, version: i16, frame: &Bytes) -> Option<Summary> {
    let (code, epoch, assignment) = match key {
        ApiKey::ConsumerGroupHeartbeat => {
            let response = parse::<ConsumerGroupHeartbeatRequest>(version, frame)?;
            (
                response.error_code,
                response.member_epoch,
                response.assignment.map(|it| partitions(names, &it.topic_partitions)),
            )
        }
        ApiKey::ShareGroupHeartbeat => {
            let response = parse::<ShareGroupHeartbeatRequest>(version, frame)?;
            (
                response.error_code,
                response.member_epoch,
                response.assignment.map(|it| partitions(names, &it.topic_partitions)),
            )
        }
        ApiKey::StreamsGroupHeartbeat => {
            let it = parse::<StreamsGroupHeartbeatRequest>(version, frame)?;
            (it.error_code, it.member_epoch, tasks([it.active_tasks, it.standby_tasks, it.warmup_tasks]))
        }
        ApiKey::ShareFetch => return Some(acquired(names, &parse::<ShareFetchRequest>(version, frame)?)),
        ApiKey::ShareAcknowledge => {
            let response = parse::<ShareAcknowledgeRequest>(version, frame)?;
            let codes = response.responses.iter().flat_map(|topic| &topic.partitions).map(|p| p.error_code);
            let code = codes.chain([response.error_code]).find(|code| *code != 0);
            return Some(summary(format!("answers ShareAcknowledge: {}", error(code.unwrap_or(0)))));
        }
        _ => return None,
    };
    let name = key.name();
    Some(match (code, assignment) {
        (0, None) => background_summary(format!("answers {name}: member epoch {epoch}")),
        (0, Some(assigned)) => summary(format!("answers {name}: member epoch {epoch}, assignment of {assigned}")),
        (code, _) => super::membership_error(key, code),
    })
}

/// Names the active, standby and warm-up tasks in a heartbeat. Returns `None` if they are unchanged.
fn tasks(lists: [Option<Vec<TaskIds>>; 3]) -> Option<String> {
    let [active, standby, warmup] = lists.map(|list| {
        let mut tasks = Vec::new();
        for TaskIds { subtopology_id, partitions } in list? {
            tasks.extend(
                partitions.into_iter().map(|partition| TaskId { subtopology: subtopology_id.clone(), partition }),
            );
        }
        Some(tasks)
    });
    Some(Tasks { active: active?, standby: standby?, warmup: warmup? }.to_string())
}

/// Summarizes a heartbeat request. `owned` lists the member's partitions, which it reports only when they change.
fn heartbeat(key: ApiKey, group: &str, epoch: i32, owned: Option<String>) -> Summary {
    let name = key.name();
    match (epoch, owned) {
        (0, _) => summary(format!("{name}: joins group {group}")),
        (..0, _) => summary(format!("{name}: leaves group {group}")),
        (_, Some(owned)) => summary(format!("{name}: owns {owned} in member epoch {epoch}")),
        (_, None) => background_summary(format!("{name} in member epoch {epoch}")),
    }
}

/// Summarizes a ShareFetch or ShareAcknowledge request, with one payload for each partition that it acknowledges.
fn acknowledgements(key: ApiKey, session_epoch: i32, all: Vec<(TopicPartition, &[AcknowledgementBatch])>) -> Summary {
    let (mut parts, mut payloads) = (Vec::new(), Vec::new());
    for (name, batches) in all {
        let Some(first) = batches.first() else { continue };
        for batch in batches {
            let used = Payload::acknowledgement_names(&batch.acknowledge_types);
            let used: String = used.map(|word| format!(" ({word})")).collect();
            parts.push(format!("{name} {}{used}", range(batch.first_offset, batch.last_offset)));
        }
        let count = batches.iter().map(|it| length(it.first_offset, it.last_offset)).fold(0, u32::saturating_add);
        let types: SortedSet<i8> = batches.iter().flat_map(|it| it.acknowledge_types.iter().copied()).collect();
        let (base_offset, acknowledge_types) = (first.first_offset, Vec::from_iter(types));
        payloads.push(Payload { name, base_offset, count, acknowledge_types, ..Payload::default() });
    }
    if session_epoch == share_fetch::FINAL_EPOCH {
        parts.push("closes the share session".into());
    }
    match parts.is_empty() {
        true => background_summary(key.name().into()),
        false => Summary { payloads, ..summary(format!("{}: {}", key.name(), parts.join("; "))) },
    }
}

/// Summarizes a ShareFetch response. Its batches can hold more records than the member acquired, so only the acquired
/// ones count.
fn acquired(names: &TopicNames, response: &ShareFetchResponse) -> Summary {
    let (mut parts, mut payloads) = (Vec::new(), Vec::new());
    parts.extend((response.error_code != 0).then(|| error(response.error_code)));
    for topic in &response.responses {
        for p in &topic.partitions {
            let name = partition(names, topic.topic_id, p.partition_index);
            let codes = [p.error_code, p.acknowledge_error_code].into_iter().filter(|code| *code != 0);
            parts.extend(codes.map(|code| format!("{name} {}", error(code))));
            for records in &p.acquired_records {
                let (first, last) = (records.first_offset, records.last_offset);
                parts.push(format!("{name} {}, delivery {}", range(first, last), records.delivery_count));
                let count = length(first, last);
                payloads.push(Payload { name: name.clone(), base_offset: first, count, ..Payload::default() });
            }
        }
    }
    if parts.is_empty() {
        return background_summary("answers ShareFetch: no records".into());
    }
    let records = payloads.iter().map(|payload| payload.count).fold(0, u32::saturating_add);
    Summary { records, payloads, ..summary(format!("answers ShareFetch: {}", parts.join("; "))) }
}

fn partition(names: &TopicNames, topic: Uuid, index: i32) -> TopicPartition {
    TopicPartition::new(topic_name(names, "", topic), index)
}

fn partitions(names: &TopicNames, topics: &[TopicPartitions]) -> String {
    let all = topics.iter().flat_map(|topic| topic.partitions.iter().map(|index| (topic.topic_id, *index)));
    let all: Vec<String> = all.map(|(topic, index)| partition(names, topic, index).to_string()).collect();
    if all.is_empty() { "no partitions".into() } else { all.join(", ") }
}

fn range(first: i64, last: i64) -> String {
    if first == last { format!("record {first}") } else { format!("records {first}-{last}") }
}

fn length(first: i64, last: i64) -> u32 {
    u32::try_from(last.saturating_sub(first).saturating_add(1)).unwrap_or_default()
}
