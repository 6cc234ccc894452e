//! Queries one broker for the state of its replicas: log end offset, high watermark and newest records.
//!
//! ListOffsets with replica ID -2 returns any replica's log end offset (`ListOffsetsRequest.DEBUGGING_REPLICA_ID`). A
//! consumer may also fetch from a follower (KIP-392), and the response carries that replica's high watermark and log
//! start offset.

use std::collections::BTreeMap;

use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::SortedMap,
};
use lab_protocol::wire::{
    batch,
    error::ErrorCode,
    fetch::{FetchPartition, FetchRequest, FetchTopic, PartitionData},
    list_offsets::{LATEST, ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic},
};
use lab_runtime::view::{PartitionView, RecordView, ReplicaView, replication_factor};

use crate::{base::failure::Outcome, client::admin::Client};

const DEBUGGING_REPLICA: i32 = -2;
/// The newest Fetch version that identifies topics by name rather than by topic ID. `kafka-lab attach` fetches with at
/// most this version.
const FETCH_BY_NAME: i16 = 12;
/// The `session_epoch` value that makes a Fetch request a full fetch without creating a fetch session (KIP-227).
const NO_SESSION: i32 = -1;
/// The maximum number of a replica's newest records that are kept for display on the web page.
const TAIL: i64 = 64;
const TAIL_BYTES: i32 = 64 << 10;
/// The maximum number of replicas per broker for which the web page shows recent records. Further replicas show only
/// their offsets.
const TAILS: usize = 60;

/// Queries `broker` over the connection `client`, and returns the offsets and newest records of each of its replicas.
///
/// `hosted` lists the partitions with a replica on this broker. `before` is the result of the previous call; records
/// that it already contains are not fetched again.
pub(super) fn replicas(
    client: &mut Client,
    broker: NodeId,
    hosted: &[&PartitionView],
    before: &[ReplicaView],
) -> Outcome<Vec<ReplicaView>> {
    if hosted.is_empty() {
        return Ok(Vec::new());
    }
    let ends = log_ends(client, hosted)?;
    let before: SortedMap<_, _> = before.iter().map(|replica| (&replica.name, replica)).collect();
    let mut views: Vec<ReplicaView> = Vec::new();
    for (number, partition) in hosted.iter().enumerate() {
        let old = before.get(&partition.name).copied();
        let end = ends.get(&partition.name).copied().unwrap_or(-1);
        let mut view = old.cloned().unwrap_or_default();
        view.name.clone_from(&partition.name);
        view.is_leader = partition.leader == broker.0;
        view.leader = partition.leader;
        view.leader_epoch = partition.leader_epoch;
        view.isr = if view.is_leader { partition.isr.clone() } else { Vec::new() };
        view.replication_factor = replication_factor(&partition.replicas, &partition.adding);
        view.log_end_offset = end;
        if number >= TAILS {
            view.tail.clear();
        }
        views.push(view);
    }
    read(client, &mut views)?;
    Ok(views)
}

/// Queries the broker behind `client` for the log end offset of its replica of each partition in `hosted`. Partitions
/// for which the broker returns an error are omitted.
fn log_ends(client: &mut Client, hosted: &[&PartitionView]) -> Outcome<BTreeMap<TopicPartition, i64>> {
    let mut topics: SortedMap<&str, Vec<ListOffsetsPartition>> = SortedMap::new();
    for partition in hosted {
        topics.entry(&partition.name.topic).or_default().push(ListOffsetsPartition {
            partition_index: partition.name.partition,
            timestamp: LATEST,
            ..Default::default()
        });
    }
    let topics = topics.into_iter().map(|(name, partitions)| ListOffsetsTopic { name: name.into(), partitions });
    let request = ListOffsetsRequest { replica_id: DEBUGGING_REPLICA, topics: topics.collect(), ..Default::default() };
    let mut ends = BTreeMap::new();
    for topic in client.call(&request)?.topics {
        for partition in topic.partitions.iter().filter(|partition| partition.error_code == 0) {
            ends.insert(TopicPartition::new(topic.name.clone(), partition.partition_index), partition.offset);
        }
    }
    Ok(ends)
}

/// Sends one Fetch request to update the high watermark, last stable offset, log start offset and newest records of
/// each replica in `views`. Skips replicas whose log end offset is unknown.
fn read(client: &mut Client, views: &mut [ReplicaView]) -> Outcome {
    let mut topics: SortedMap<String, Vec<FetchPartition>> = SortedMap::new();
    for (number, view) in views.iter_mut().enumerate().filter(|(_, view)| view.log_end_offset >= 0) {
        let end = view.log_end_offset;
        let known = view.tail.last().map_or(-1, |record| record.offset + 1);
        if known > end {
            // The log was truncated or replaced, so the cached records are stale.
            view.tail.clear();
        }
        let known = view.tail.last().map_or(view.log_start_offset, |record| record.offset + 1);
        let from = if number < TAILS { known.max(end - TAIL).max(0) } else { end };
        topics.entry(view.name.topic.clone()).or_default().push(FetchPartition {
            partition: view.name.partition,
            fetch_offset: from,
            partition_max_bytes: TAIL_BYTES,
            ..Default::default()
        });
    }
    let topics = topics.into_iter().map(|(topic, partitions)| FetchTopic { topic, partitions, ..Default::default() });
    let request = FetchRequest {
        replica_id: -1,
        max_wait_ms: 0,
        min_bytes: 0,
        max_bytes: TAIL_BYTES * TAILS as i32,
        session_epoch: NO_SESSION,
        topics: topics.collect(),
        ..Default::default()
    };
    let mut views: SortedMap<_, _> = views.iter_mut().map(|view| (view.name.clone(), view)).collect();
    for topic in client.call_up_to(FETCH_BY_NAME, &request)?.responses {
        for data in topic.partitions {
            let name = TopicPartition::new(&topic.topic, data.partition_index);
            let Some(view) = views.get_mut(&name) else { continue };
            match ErrorCode::from_code(data.error_code) {
                ErrorCode::None => {
                    view.high_watermark = data.high_watermark;
                    view.last_stable_offset = data.last_stable_offset;
                    view.log_start_offset = data.log_start_offset;
                    append_records(view, &data);
                }
                // The log start offset has advanced. The next poll's response will report it.
                ErrorCode::OffsetOutOfRange => {
                    view.tail.clear();
                    view.log_start_offset = view.log_end_offset;
                }
                _ => {}
            }
        }
    }
    Ok(())
}

/// Appends the fetched records to `view.tail`, keeping only the newest `TAIL`, and rebuilds `view.epochs` from them.
/// The oldest epoch gets start offset -1 if it may have begun before those records.
fn append_records(view: &mut ReplicaView, data: &PartitionData) {
    let next = view.tail.last().map_or(0, |record| record.offset + 1);
    for batch in batch::batches(&data.records.bytes()).flatten() {
        // One batch may hold a million records.
        let first = next.max(batch.header.next_offset() - TAIL);
        view.tail.extend(RecordView::of(&batch).filter(|record| record.offset >= first));
    }
    RecordView::resolve_transactions(&mut view.tail);
    let surplus = view.tail.len().saturating_sub(TAIL as usize);
    view.tail.drain(..surplus);
    view.epochs.clear();
    for record in &view.tail {
        if view.epochs.last().is_none_or(|(epoch, _)| *epoch != record.epoch) {
            // The oldest cached record is not necessarily the first of its epoch.
            let is_first = !view.epochs.is_empty() || record.offset <= view.log_start_offset;
            view.epochs.push((record.epoch, if is_first { record.offset } else { -1 }));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_oldest_record_that_is_seen_is_not_called_the_start_of_its_epoch() {
        let record = |(offset, epoch)| RecordView { offset, epoch, ..RecordView::default() };
        for (log_start_offset, start) in [(0, -1), (40, 40)] {
            let tail = [(40, 2), (41, 3)].map(record).into();
            let mut view = ReplicaView { log_start_offset, tail, ..ReplicaView::default() };
            append_records(&mut view, &PartitionData::default());
            assert_eq!(view.epochs, [(2, start), (3, 41)]);
        }
    }
}
