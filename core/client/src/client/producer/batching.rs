//! Appends records to per-partition batches, and expires them after `delivery.timeout.ms`.

use lab_common::id::TopicPartition;
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::{
    seam::Ctx,
    trace::{EventKind, RecordPreview},
};

use super::{Producer, Record};
use crate::client::{
    accumulator::{Batch, Queue, record_size},
    metadata::Metadata,
    partitioner::partition_for_key,
};

impl Producer {
    /// Chooses the record's partition, out of the topic's `count` partitions, and appends the record to a batch.
    /// `handle` identifies the record in its delivery report, and the delivery timeout runs from `created_ms`.
    pub(super) fn place(&mut self, ctx: &mut Ctx<'_>, record: Record, handle: u64, count: usize, created_ms: u64) {
        let batch_size = self.config.batch_size;
        let topic = match self.topics.get_mut(&record.topic) {
            Some(topic) => topic,
            None => self.topics.entry(record.topic.clone()).or_default(),
        };
        if topic.partitions.len() < count {
            topic.partitions.resize(count, Queue::default());
        }
        let partition = match (record.partition, &record.key) {
            (Some(partition), _) if (0..count as i32).contains(&partition) => partition as usize,
            (Some(partition), _) => {
                let partition = TopicPartition::new(&record.topic, partition);
                self.buffered_bytes -= record_size(&record);
                self.fail_records(ctx, partition, vec![handle], None, ErrorCode::UnknownTopicOrPartition);
                return;
            }
            (None, Some(key)) => partition_for_key(key, count),
            (None, None) => {
                let metadata = &self.metadata;
                let has_leader = |p: usize| metadata.leader(&record.topic, p as i32).is_some();
                // A batch that was only partly full at the last append may have been sent since.
                if let Some(here) = topic.sticky.partition() {
                    topic.sticky.record_append(0, batch_size, topic.partitions[here].is_full(batch_size));
                }
                topic.sticky.choose(count, &mut self.rng, has_leader)
            }
        };
        let is_sticky = record.partition.is_none() && record.key.is_none();
        let timestamp = record.timestamp.unwrap_or(if self.config.omits_timestamps { -1 } else { ctx.now.wall_ms });
        let queue = &mut topic.partitions[partition];
        let grown = queue.push(&record, handle, created_ms, timestamp, batch_size, self.next_serial);
        self.next_serial += 1;
        if is_sticky {
            topic.sticky.record_append(grown, batch_size, queue.is_full(batch_size));
        }
        let event = ctx.out.trace(|| EventKind::RecordBuffered {
            partition: TopicPartition::new(&record.topic, partition as i32),
            key: record.key.as_ref().map(|key| String::from_utf8_lossy(key).into_owned()),
            value: RecordPreview::new(None, record.value.as_ref()).value,
        });
        queue.pending.back_mut().expect("just pushed").cause = Some(event);
    }

    pub(super) fn place_waiting(&mut self, ctx: &mut Ctx<'_>) {
        if self.is_ending() {
            return;
        }
        let ready = |m: &Metadata, name: &str| m.topic(name).map_or(0, |t| t.partitions.len());
        let names: Vec<String> =
            self.topics.iter().filter(|(_, t)| !t.waiting.is_empty()).map(|(n, _)| n.clone()).collect();
        for name in names {
            let count = ready(&self.metadata, &name);
            if count == 0 {
                continue;
            }
            let waiting = std::mem::take(&mut self.topics.get_mut(&name).expect("listed above").waiting);
            for (record, handle, created_ms) in waiting {
                self.place(ctx, record, handle, count, created_ms);
            }
        }
    }

    /// Fails the records and batches older than `delivery.timeout.ms`, including those in flight.
    pub(super) fn expire_batches(&mut self, ctx: &mut Ctx<'_>) {
        let Some(born_before) = ctx.ms().checked_sub(self.config.delivery_timeout_ms) else { return };
        let mut late = Vec::new();
        let mut homeless = Vec::new();
        for (name, topic) in &mut self.topics {
            let kept = topic.waiting.iter().position(|(_, _, created)| *created > born_before);
            let gone = topic.waiting.drain(..kept.unwrap_or(topic.waiting.len()));
            homeless.extend(gone.map(|(record, handle, _)| (record, handle)));
            for (partition, queue) in topic.partitions.iter_mut().enumerate() {
                while queue.in_flight.front().is_some_and(|b| b.created_ms <= born_before) {
                    late.push((name.clone(), partition as i32, queue.in_flight.pop_front().expect("checked above")));
                }
                while queue.pending.front().is_some_and(|b| b.created_ms <= born_before) {
                    late.push((name.clone(), partition as i32, queue.pending.pop_front().expect("checked above")));
                }
                // An expired batch may or may not have been appended, so the sequence may have a gap.
                let numbered =
                    |l: &(String, i32, Batch)| l.0 == *name && l.1 == partition as i32 && l.2.numbered.is_some();
                queue.unresolved |= late.iter().any(numbered);
            }
        }
        for (topic, partition, batch) in late {
            self.batch_failed(
                ctx,
                &topic,
                partition,
                batch,
                ErrorCode::RequestTimedOut,
                "delivery.timeout.ms has expired",
            );
        }
        for (record, handle) in homeless {
            self.buffered_bytes -= record_size(&record);
            let partition = TopicPartition::new(&record.topic, record.partition.unwrap_or(-1));
            let error = match self.metadata.topic_error(&record.topic) {
                0 => ErrorCode::RequestTimedOut,
                code => ErrorCode::from_code(code),
            };
            self.fail_records(ctx, partition, vec![handle], None, error);
        }
    }
}
