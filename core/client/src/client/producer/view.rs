//! The producer as the page shows it: its counters and the batches in its buffer.

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::{
    machine::Time,
    view::{
        Deadline, DeadlineKind, FailureChannel, PendingBatch, ProcessState, ProducerView, RecordPreview, TimerView,
    },
};

use super::{Producer, Tag};
use crate::client::{Partitioner, last_error::LastError};

impl Producer {
    pub fn view(&self) -> ProducerView {
        let (producer_id, producer_epoch) = self.identity.unwrap_or((-1, -1));
        let mut acked_offsets = Vec::new();
        for (name, topic) in &self.topics {
            for (partition, queue) in topic.partitions.iter().enumerate() {
                acked_offsets.extend(queue.acked_offset.map(|o| (TopicPartition::new(name, partition as i32), o)));
            }
        }
        let topics = self.topics.iter();
        let partitions =
            topics.flat_map(|(name, topic)| (0..topic.partitions.len() as i32).map(|p| (name.as_str(), p)));
        let batches = self.pending_batches();
        let is_retrying = batches.iter().any(|batch| batch.attempts > u32::from(batch.in_flight));
        let retried = self.retried_error.filter(|_| is_retrying);
        let retried = retried.map(|error| self.send_failure(error, FailureChannel::Retried));
        ProducerView {
            id: self.config.id,
            name: self.config.name.clone(),
            foreign: false,
            process: ProcessState::Alive,
            acks: self.config.acks.name().into(),
            producer_id,
            producer_epoch,
            acked: self.acked,
            waiting: self.waiting(),
            batches,
            retries: self.retries,
            failed: self.failed + self.pool.rejected,
            last_error: self.access.or(self
                .links
                .request_error()
                .map(LastError::new)
                .as_ref()
                .or(self.last_error.as_ref())),
            acked_offsets,
            leaders: self.metadata.leaders(partitions),
            transactional_id: self.config.transactional_id.clone(),
            transaction: self.transaction_phase(),
            access: self.access.view(self.links.access_view(&self.config.security)),
            failure: retried.or_else(|| self.failure.clone()).map(Box::new),
            callbacks: self.callbacks.views(),
            clock_ms: Some(self.clock_ms).filter(|ms| *ms != 0),
            uses_crc32: self.config.partitioner == Partitioner::ConsistentRandom,
            metrics: None,
            deadlines: self.linger_deadlines().chain(self.delivery_deadline()).chain(self.request_deadline()).collect(),
        }
    }

    /// Returns the end of `linger.ms` for each batch that waits for more records (`RecordAccumulator.ready`).
    fn linger_deadlines(&self) -> impl Iterator<Item = Deadline> {
        self.topics.iter().flat_map(move |(name, topic)| {
            topic.partitions.iter().zip(0..).filter_map(move |(queue, index)| {
                let batch = queue.pending.front().filter(|batch| !batch.is_sealed())?;
                let timer = TimerView::from_ms(batch.created_ms, self.due_at(queue, self.is_memory_low()));
                (timer.at > timer.since).then(|| Deadline {
                    partition: Some(TopicPartition::new(name, index)),
                    ..Deadline::new(DeadlineKind::Linger, self.config.id, timer)
                })
            })
        })
    }

    /// Returns the end of `delivery.timeout.ms` for the oldest batch, or for an older record that has no partition yet
    /// (`RecordAccumulator.expiredBatches`).
    fn delivery_deadline(&self) -> Option<Deadline> {
        let oldest = self.topics.iter().flat_map(|(name, topic)| {
            let placed = topic.partitions.iter().zip(0..).flat_map(move |(queue, index)| {
                let first = queue.in_flight.front().into_iter().chain(queue.pending.front());
                first.map(move |batch| (batch.created_ms, Some((name, index))))
            });
            placed.chain(topic.waiting.first().map(|(.., created_ms)| (*created_ms, None)))
        });
        let (created_ms, partition) = oldest.min()?;

        let timer = TimerView::from_ms(created_ms, created_ms + self.config.delivery_timeout_ms);
        let partition = partition.map(|(name, index)| TopicPartition::new(name, index));
        Some(Deadline { partition, ..Deadline::new(DeadlineKind::Delivery, self.config.id, timer) })
    }

    /// Returns the end of `request.timeout.ms` for the oldest Produce request (`InFlightRequests.hasExpiredRequest`).
    fn request_deadline(&self) -> Option<Deadline> {
        let requests = self.links.requests().filter_map(|(leader, tag)| match tag {
            Tag::Produce(batches, sent_ms) => Some((*sent_ms, leader, batches.first()?)),
            _ => None,
        });
        let (sent_ms, leader, (topic, index, _)) = requests.min()?;

        let timer = TimerView::from_ms(sent_ms, sent_ms + self.config.request_timeout_ms);
        Some(Deadline {
            subject: NodeId(leader),
            partition: Some(TopicPartition::new(topic, *index)),
            ..Deadline::new(DeadlineKind::Request, self.config.id, timer)
        })
    }

    /// Returns the oldest unacknowledged batches, for display, up to `PendingBatch::LISTED` entries. Records not yet in
    /// a batch follow, as one entry per topic with partition -1.
    fn pending_batches(&self) -> Vec<PendingBatch> {
        let mut batches = Vec::new();
        for (name, topic) in &self.topics {
            for (partition, queue) in topic.partitions.iter().enumerate() {
                let sent = queue.in_flight.iter().map(|batch| (batch, true));
                let all = sent.chain(queue.pending.iter().map(|batch| (batch, false))).take(PendingBatch::LISTED);
                batches.extend(all.map(|(batch, in_flight)| (name, partition, batch, in_flight)));
            }
        }
        batches.sort_by_key(|(_, _, batch, _)| batch.serial);
        let placed = batches.into_iter().map(|(name, partition, batch, in_flight)| PendingBatch {
            name: TopicPartition::new(name, partition as i32),
            count: batch.handles.len() as u32,
            in_flight,
            attempts: batch.attempts,
            created: Time::from_ms(batch.created_ms),
            records: batch.preview(),
        });
        let unplaced = self.topics.iter().filter_map(|(name, topic)| {
            let first = topic.waiting.iter().take(RecordPreview::PER_BATCH);
            Some(PendingBatch {
                name: TopicPartition::new(name, -1),
                count: topic.waiting.len() as u32,
                created: Time::from_ms(topic.waiting.first()?.2),
                records: first
                    .map(|(record, ..)| RecordPreview::new(record.key.as_ref(), record.value.as_ref()))
                    .collect(),
                ..PendingBatch::default()
            })
        });
        placed.chain(unplaced).take(PendingBatch::LISTED).collect()
    }

    /// Whether the producer is still adding consumer offsets to its open transaction, that is, the group coordinator
    /// has not accepted them yet.
    pub(in crate::client) fn is_sending_offsets(&self) -> bool {
        self.offsets.is_some()
    }
}
