//! Reads the parts of ShareFetch and ShareAcknowledge messages that the invariants depend on.

use bytes::Bytes;
use lab_protocol::wire::{
    api::ApiKey,
    frame::{decode_body, parse_response},
    share_acknowledge::ShareAcknowledgeRequest,
    share_fetch::{AcknowledgementBatch, PartitionData, ShareFetchRequest},
};
use lab_server::replica::PartitionKey;

pub(super) type Batches = Vec<(PartitionKey, AcknowledgementBatch)>;

/// Returns the group, member, session epoch and acknowledgements of a ShareFetch or ShareAcknowledge request.
pub(super) fn acknowledgements(api_key: ApiKey, version: i16, body: &Bytes) -> Option<(String, String, i32, Batches)> {
    macro_rules! read {
        ($request:ident) => {{
            let request: $request = decode_body(version, body).ok()?;
            let mut batches = Vec::new();
            for topic in request.topics {
                for part in topic.partitions {
                    let key = PartitionKey { topic_id: topic.topic_id, partition: part.partition_index };
                    batches.extend(part.acknowledgement_batches.into_iter().map(|batch| (key, batch)));
                }
            }
            Some((request.group_id?, request.member_id?, request.share_session_epoch, batches))
        }};
    }
    match api_key {
        ApiKey::ShareFetch => read!(ShareFetchRequest),
        ApiKey::ShareAcknowledge => read!(ShareAcknowledgeRequest),
        _ => None,
    }
}

/// Returns the response's lock duration, and its result for each partition in the form that ShareFetch uses.
pub(super) fn results(api_key: ApiKey, version: i16, frame: &Bytes) -> (u64, Vec<(PartitionKey, PartitionData)>) {
    let mut results = Vec::new();
    if api_key == ApiKey::ShareAcknowledge {
        for topic in
            parse_response::<ShareAcknowledgeRequest>(version, frame).into_iter().flat_map(|(_, it)| it.responses)
        {
            results.extend(topic.partitions.iter().map(|it| {
                let key = PartitionKey { topic_id: topic.topic_id, partition: it.partition_index };
                (key, PartitionData { acknowledge_error_code: it.error_code, ..Default::default() })
            }));
        }
        return (0, results);
    }
    let Ok((_, response)) = parse_response::<ShareFetchRequest>(version, frame) else { return (0, results) };
    for topic in response.responses {
        let key = |partition| PartitionKey { topic_id: topic.topic_id, partition };
        results.extend(topic.partitions.into_iter().map(|it| (key(it.partition_index), it)));
    }
    (u64::try_from(response.acquisition_lock_timeout_ms).unwrap_or(0), results)
}
