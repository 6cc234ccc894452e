//! Sends ready batches to the partition leaders, with at most five requests in flight per connection.

use lab_common::{id::TopicPartition, sorted::SortedMap};
use lab_protocol::wire::{
    produce::{PartitionProduceData, ProduceRequest, TopicProduceData},
    records::Records,
};
use lab_runtime::{machine::Ctx, trace::EventKind};

use super::{Producer, Tag};
use crate::client::{Acks, accumulator::Queue, links::Peer};

impl Producer {
    /// Sends each leader a request with the first ready batch of each of its partitions. Repeats until no batch is
    /// ready or the in-flight limit is reached.
    pub(super) fn drain(&mut self, ctx: &mut Ctx<'_>) {
        if self.idempotent() && self.identity.is_none() {
            return;
        }
        loop {
            let leaders = self.due(ctx.ms());
            let mut sent = false;
            for (leader, partitions) in leaders {
                if !self.links.ready(ctx, leader)
                    || self.links.in_flight(leader) >= self.config.max_in_flight_requests_per_connection
                {
                    continue;
                }
                sent |= self.produce(ctx, leader, partitions);
            }
            if !sent {
                return;
            }
        }
    }

    /// Returns the (topic, partition) pairs that have a batch ready to send, grouped by leader. Requests a metadata
    /// refresh if such a partition has no leader.
    fn due(&mut self, now_ms: u64) -> SortedMap<Peer, Vec<(String, usize)>> {
        let mut leaders: SortedMap<Peer, Vec<(String, usize)>> = SortedMap::new();
        let full = self.is_memory_low();
        // A limit of one in-flight request applies per partition, even across a leader change
        // (`RecordAccumulator.mutePartition`).
        let one_by_one = self.config.max_in_flight_requests_per_connection == 1;
        for (name, topic) in &self.topics {
            for (partition, queue) in topic.partitions.iter().enumerate() {
                let is_muted = (one_by_one && !queue.in_flight.is_empty()) || self.awaits_first_batch(queue);
                if is_muted || !queue.in_order() || self.due_at(queue, full) > now_ms {
                    continue;
                }
                match self.metadata.leader(name, partition as i32) {
                    Some(leader) => leaders.entry(leader.id).or_default().push((name.clone(), partition)),
                    None => self.metadata.expire(),
                }
            }
        }
        leaders
    }

    pub(super) fn is_memory_low(&self) -> bool {
        self.buffered_bytes * 2 > self.config.buffer_memory || self.pool.waiting_threads() > 0
    }

    /// Returns the time at which the first pending batch of `queue` may be sent, or `u64::MAX` if there is none.
    /// `pressed` means that buffer memory is low, so the batch does not wait for `linger.ms`.
    pub(super) fn due_at(&self, queue: &Queue, pressed: bool) -> u64 {
        let Some(first) = queue.pending.front() else { return u64::MAX };
        if first.is_sealed() {
            return first.not_before_ms;
        }
        let full = queue.pending.len() > 1 || first.size() >= self.config.batch_size;
        if full || pressed || self.flush || self.closing || self.is_ending() {
            0
        } else {
            first.created_ms + self.config.linger_ms
        }
    }

    fn produce(&mut self, ctx: &mut Ctx<'_>, leader: Peer, partitions: Vec<(String, usize)>) -> bool {
        let by_id = partitions.iter().all(|(t, _)| self.metadata.topic(t).is_some_and(|t| !t.id.is_zero()));
        let Some(version) = self.links.negotiate::<ProduceRequest>(leader, if by_id { i16::MAX } else { 12 }) else {
            return false;
        };
        let mut request = ProduceRequest {
            transactional_id: self.config.transactional_id.clone(),
            acks: self.config.acks.code(),
            timeout_ms: self.config.request_timeout_ms as i32,
            ..ProduceRequest::default()
        };
        let mut batches = Vec::new();
        let mut size = 0;
        let idempotent = self.idempotent();
        for (name, partition) in partitions {
            let queue = &mut self.topics.get_mut(&name).expect("it is due").partitions[partition];
            let Some(next) = queue.pending.front() else { continue };
            if size > 0 && size + next.size() > self.config.max_request_size {
                continue;
            }
            let mut batch = queue.pending.pop_front().expect("checked above");
            let numbered = queue.assign_sequence(&batch, idempotent);
            self.sensors.queue_time.record(ctx.ms(), ctx.ms().saturating_sub(batch.created_ms));
            batch.attempts += 1;
            batch.leader = leader;
            batch.set_codec(self.config.compression_type);
            let bytes = batch.seal(numbered, self.config.transactional_id.is_some());
            size += bytes.len();
            let (base_sequence, records, attempt) = (batch.sequence(), batch.records(), batch.attempts);
            batch.cause = Some(ctx.out.trace_because(batch.cause, || EventKind::BatchSent {
                partition: TopicPartition::new(&name, partition as i32),
                base_sequence,
                records,
                attempt,
            }));
            let data = PartitionProduceData { index: partition as i32, records: Records::Bytes(bytes) };
            match request.topic_data.iter_mut().find(|t| t.name == name) {
                Some(topic) => topic.partition_data.push(data),
                None => {
                    let topic_id = self.metadata.topic(&name).map_or_else(Default::default, |t| t.id);
                    request.topic_data.push(TopicProduceData {
                        name: name.clone(),
                        topic_id,
                        partition_data: vec![data],
                    });
                }
            }
            batches.push((name, partition as i32, batch.serial));
            queue.in_flight.push_back(batch);
        }
        if batches.is_empty() {
            return false;
        }
        self.begin_transaction(ctx.ms());
        if self.config.acks == Acks::None {
            self.links.send_without_response(ctx, leader, version, &request);
            self.written(ctx, leader, batches);
        } else {
            let tag = Tag::Produce(batches, ctx.ms());
            self.links.send(ctx, leader, version, &request, tag);
        }
        true
    }
}
