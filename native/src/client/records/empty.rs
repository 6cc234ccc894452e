//! Deletes all records of a topic.

use lab_browse::records::Cursor;
use lab_client::tool::admin::delete_records;
use lab_common::id::TopicPartition;
use lab_protocol::wire::error::ErrorCode;

use super::offsets;
use crate::{
    base::failure::{Failure, Outcome},
    client::admin::Connections,
};

/// The offset that stands for the high watermark in DeleteRecords (KIP-107).
const HIGH_WATERMARK: i64 = -1;

/// Deletes the records of one partition or of all, and returns their new start offsets.
pub(crate) fn empty(cluster: &mut Connections, name: &str, only: Option<i32>) -> Outcome<Cursor> {
    offsets::check_deletable(cluster, name)?;
    let mut topic = offsets::topic(cluster, name)?;
    only.map(|partition| offsets::check_partition(&topic, partition)).transpose()?;
    topic.partitions.retain(|it| only.is_none_or(|partition| partition == it.partition_index));
    if let Some(offline) = topic.partitions.iter().find(|it| it.leader_id < 0) {
        return Err(Failure::new(format!("{name}-{} has no leader, so nothing was deleted", offline.partition_index)));
    }
    let mut starts = Cursor::new();
    for partition in topic.partitions.iter().map(|it| it.partition_index) {
        match delete_records(cluster, &TopicPartition::new(name, partition), HIGH_WATERMARK) {
            Ok(start) => starts.push((partition, start)),
            Err(error) => return Err(explain(error.into(), &starts)),
        }
    }
    Ok(starts)
}

fn explain(failure: Failure, emptied: &Cursor) -> Failure {
    match (emptied.last(), failure.kafka_error) {
        (Some((last, _)), _) => {
            failure.next(format!("The partitions up to {last} are empty, and the later ones are not."))
        }
        // `Partition.deleteRecordsOnLeader`
        (None, Some(ErrorCode::PolicyViolation)) => failure.next(
            "Kafka deletes records only if cleanup.policy includes delete. Setting it to compact,delete also lets \
             retention.ms delete records, so set it back afterwards.",
        ),
        (None, _) => failure,
    }
}
