//! DeleteRecords: the leader advances its log start offset and responds once every live replica has done the same
//! (`ReplicaManager.deleteRecords`, `DelayedDeleteRecords`, KIP-107). The next retention check deletes the segments.

use lab_common::id::Uuid;
use lab_protocol::wire::{
    delete_records::{
        DeleteRecordsPartition, DeleteRecordsPartitionResult, DeleteRecordsResponse, DeleteRecordsTopicResult,
    },
    error::ErrorCode,
};
use lab_runtime::{machine::Ctx, reply::Reply};

use super::{
    PartitionKey,
    manager::{CompletedResponse, ReplicaManager},
    purgatory::{ParkedDeletion, WaitingDeletion},
};
use crate::metadata::image::MetadataImage;

/// The special offset in a DeleteRecords request that deletes all records below the partition's high watermark.
const HIGH_WATERMARK: i64 = -1;
const NO_LOW_WATERMARK: i64 = -1;

/// One topic of a DeleteRecords request, after lookup and authorization. `partitions` gives the offset below which to
/// delete in each partition. `topic_id` is the topic's id, or else the error to return for all its partitions.
#[derive(Clone, Debug)]
pub struct PlannedDeletion {
    pub name: String,
    pub topic_id: Result<Uuid, ErrorCode>,
    pub partitions: Vec<DeleteRecordsPartition>,
}

impl ReplicaManager {
    /// Handles a DeleteRecords request by advancing the log start offset of each partition in `topics`. The response is
    /// queued for `take_responses` once all live replicas have advanced theirs too, or after `timeout_ms`.
    pub(crate) fn delete_records(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        reply: Reply,
        timeout_ms: u64,
        topics: Vec<PlannedDeletion>,
    ) {
        let mut response = DeleteRecordsResponse::default();
        let mut waiting = Vec::new();
        for (topic_index, topic) in topics.into_iter().enumerate() {
            let mut partitions = Vec::with_capacity(topic.partitions.len());
            for (partition_index, requested) in topic.partitions.into_iter().enumerate() {
                let mut part =
                    DeleteRecordsPartitionResult { partition_index: requested.partition_index, ..Default::default() };
                let key =
                    topic.topic_id.map(|topic_id| PartitionKey { topic_id, partition: requested.partition_index });
                let moved = match key {
                    Ok(key) => self.move_log_start(ctx, image, key, requested.offset).map(|required| (key, required)),
                    Err(error) => Err(error),
                };
                match moved.and_then(|(key, required)| Ok((key, required, self.low_watermark(image, key)?))) {
                    Ok((key, required_offset, low)) => {
                        set_result(&mut part, Ok(low));
                        if low < required_offset {
                            waiting.push(WaitingDeletion { key, required_offset, topic_index, partition_index });
                        }
                    }
                    Err(error) => set_result(&mut part, Err(error)),
                }
                partitions.push(part);
            }
            response.topics.push(DeleteRecordsTopicResult { name: topic.name, partitions });
        }
        if waiting.is_empty() {
            self.responses.push(CompletedResponse::DeleteRecords(reply, response));
        } else {
            let deadline = ctx.now.mono.plus_ms(timeout_ms);
            self.purgatory.park_deletion(ParkedDeletion { reply, deadline, response, waiting });
        }
    }

    /// Advances the leader's log start offset to `offset`, or to the high watermark if `offset` is -1. Returns the log
    /// start offset that every live replica must reach before the DeleteRecords request completes
    /// (`Partition.deleteRecordsOnLeader`).
    pub(crate) fn move_log_start(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        key: PartitionKey,
        offset: i64,
    ) -> Result<i64, ErrorCode> {
        let partition = self.find(image, key)?;
        partition.check_leader(-1)?;
        // Deleting records is forbidden only for `cleanup.policy=compact` without `delete`. An empty policy allows it.
        if partition.settings.log.compacted && !partition.settings.deletes {
            return Err(ErrorCode::PolicyViolation);
        }
        let high_watermark = partition.high_watermark();
        let start = if offset == HIGH_WATERMARK { high_watermark } else { offset };
        if !(0..=high_watermark).contains(&start) {
            return Err(ErrorCode::OffsetOutOfRange);
        }
        let partition = self.partitions.get_mut(&key).expect("it was just found");
        match partition.log.increment_log_start_offset(ctx.disk, start) {
            Ok(_) => {
                partition.log_start_moved();
                // Followers with a delayed fetch learn the new start offset from its response.
                self.touch(ctx, key);
                Ok(start)
            }
            Err(error) => {
                self.handle_disk_error(ctx, key, &error);
                Err(ErrorCode::KafkaStorageError)
            }
        }
    }

    /// Returns the low watermark of partition `key`: the lowest log start offset among the leader and the followers on
    /// unfenced brokers. Fails if this broker does not lead the partition (`Partition.lowWatermarkIfLeader`).
    fn low_watermark(&self, image: &MetadataImage, key: PartitionKey) -> Result<i64, ErrorCode> {
        let partition = self.find(image, key)?;
        let leadership = partition.check_leader(-1)?;
        let is_alive = |id| image.broker(id).is_some_and(|broker| !broker.fenced);
        Ok(leadership.low_watermark(partition.log.log_start_offset(), is_alive))
    }

    /// Rechecks the delayed DeleteRecords requests that wait for partition `key`. The wait ends on an error, or when
    /// every live replica has deleted up to the requested offset. A request completes once all its partitions are done.
    pub(super) fn try_complete_deletions(&mut self, image: &MetadataImage, key: PartitionKey) {
        if !self.purgatory.has_deletions() {
            return;
        }
        let low = self.low_watermark(image, key);
        let ids = self.purgatory.waiting_for_deletion(key);
        let done = self.purgatory.decide_deletions(ids, |waiting, response| {
            let reached = low.is_err() || low.is_ok_and(|low| low >= waiting.required_offset);
            let decided = waiting.key == key && reached;
            if decided {
                set_result(part_of(response, waiting), low);
            }
            decided
        });
        self.responses
            .extend(done.into_iter().map(|parked| CompletedResponse::DeleteRecords(parked.reply, parked.response)));
    }

    /// Responds to a delayed DeleteRecords request that has timed out. Each partition for which some replica has not
    /// yet advanced its log start offset gets `REQUEST_TIMED_OUT`, although the leader has deleted the records.
    pub(super) fn deletion_timed_out(&mut self, mut parked: ParkedDeletion) {
        for waiting in &parked.waiting {
            part_of(&mut parked.response, waiting).error_code = ErrorCode::RequestTimedOut.code();
        }
        self.responses.push(CompletedResponse::DeleteRecords(parked.reply, parked.response));
    }
}

fn set_result(part: &mut DeleteRecordsPartitionResult, low_watermark: Result<i64, ErrorCode>) {
    part.low_watermark = low_watermark.unwrap_or(NO_LOW_WATERMARK);
    part.error_code = low_watermark.err().unwrap_or(ErrorCode::None).code();
}

fn part_of<'a>(
    response: &'a mut DeleteRecordsResponse,
    waiting: &WaitingDeletion,
) -> &'a mut DeleteRecordsPartitionResult {
    &mut response.topics[waiting.topic_index].partitions[waiting.partition_index]
}
