//! Fetching: one request in flight per leader, covering all its assigned partitions (`Fetcher`).

use bytes::Bytes;
use lab_common::{
    bug,
    id::{Endpoint, TopicPartition, Uuid},
    sorted::SortedMap,
};
use lab_protocol::wire::{
    batch::{self, AbortedFilter, Batch, BatchError},
    error::ErrorCode,
    fetch::{FetchPartition, FetchRequest, FetchTopic, PartitionData},
    frame,
};
use lab_runtime::{machine::Ctx, trace::EventKind};

use super::{Consumer, FetchedRecord, Tag, position::Position, read_replica::ReadReplica};
use crate::client::{last_error::LastError, links::Peer, producer::is_stale_metadata};

impl Consumer {
    pub(super) fn fetch(&mut self, ctx: &mut Ctx<'_>) {
        let waiting: usize = self.positions.values().map(|p| p.records.len()).sum();
        if waiting >= self.config.max_buffered_records {
            return;
        }
        if self.config.client_rack.is_some() {
            self.expire_read_replicas(ctx.ms());
        }
        for (leader, partitions) in
            self.by_leader(ctx.ms(), |p| p.fetch_offset.is_some() && !p.paused && p.unreadable.is_none())
        {
            if self.fetching.contains(&leader) || !self.links.ready(ctx, leader) {
                continue;
            }
            let by_id = partitions.iter().all(|p| self.metadata.topic(&p.topic).is_some_and(|t| !t.id.is_zero()));
            let Some(version) = self.links.negotiate::<FetchRequest>(leader, if by_id { i16::MAX } else { 12 }) else {
                continue;
            };
            let mut request = FetchRequest {
                max_wait_ms: self.config.fetch_max_wait_ms as i32,
                min_bytes: self.config.fetch_min_bytes,
                max_bytes: self.config.fetch_max_bytes,
                isolation_level: self.config.read_committed.into(),
                rack_id: self.config.client_rack.clone().unwrap_or_default(),
                ..FetchRequest::default()
            };
            let mut selected = Vec::new();
            for partition in &partitions {
                let position = self.positions.get_mut(partition).expect("listed from it");
                (position.busy, position.requested_offset) = (true, position.fetch_offset);
                if position.replica == ReadReplica::LeaderOnly {
                    request.rack_id.clear();
                }
                let known = self.metadata.leader(&partition.topic, partition.partition);
                let requested = FetchPartition {
                    partition: partition.partition,
                    current_leader_epoch: known.map_or(-1, |l| l.epoch),
                    fetch_offset: position.fetch_offset.expect("only partitions with a position are fetched"),
                    last_fetched_epoch: position.last_epoch,
                    log_start_offset: -1,
                    partition_max_bytes: self.config.max_partition_fetch_bytes,
                    ..FetchPartition::default()
                };
                selected.push((partition.clone(), requested.fetch_offset));
                match request.topics.last_mut().filter(|t| t.topic == partition.topic) {
                    Some(topic) => topic.partitions.push(requested),
                    None => {
                        let topic_id = self.metadata.topic(&partition.topic).map_or_else(Default::default, |t| t.id);
                        let topic = partition.topic.clone();
                        request.topics.push(FetchTopic { topic, topic_id, partitions: vec![requested] });
                    }
                }
            }
            self.fetching.insert(leader);
            self.links.send(ctx, leader, version, &request, Tag::Fetch(selected));
        }
    }

    pub(super) fn handle_fetch_response(
        &mut self,
        ctx: &mut Ctx<'_>,
        from: Peer,
        partitions: &[(TopicPartition, i64)],
        version: i16,
        frame: &Bytes,
    ) {
        let response = match frame::parse_response::<FetchRequest>(version, frame) {
            Ok((_, response)) if response.error_code == 0 => response,
            Ok((_, response)) => {
                let error = ErrorCode::from_code(response.error_code);
                partitions.iter().for_each(|(p, _)| self.retry_later(ctx, p, error));
                return;
            }
            Err(_) => {
                partitions.iter().for_each(|(p, _)| self.retry_later(ctx, p, ErrorCode::CorruptMessage));
                return;
            }
        };
        for endpoint in &response.node_endpoints {
            let address = Endpoint { host: endpoint.host.clone(), port: endpoint.port as u16 };
            self.links.add_broker(endpoint.node_id, address);
        }
        // From version 13, a response has a topic's ID instead of its name (KIP-516).
        let mut results = SortedMap::new();
        for topic in &response.responses {
            results.extend(
                topic.partitions.iter().map(|p| ((topic.topic.as_str(), topic.topic_id, p.partition_index), p)),
            );
        }
        for (partition, fetch_offset) in partitions {
            // Ignore a stale response: the partition was revoked and reassigned, and may have been fetched from another
            // leader since (`FetchCollector.handleInitializeSuccess`).
            if self.positions.get(partition).is_none_or(|position| position.requested_offset != Some(*fetch_offset)) {
                continue;
            }
            let by_name = (partition.topic.as_str(), Uuid::ZERO, partition.partition);
            let by_id = self.metadata.id_of(&partition.topic).map(|id| ("", id, partition.partition));
            match results.get(&by_name).or_else(|| results.get(&by_id?)) {
                Some(result) => self.handle_partition_data(ctx, from, partition, result),
                // A throttled response is empty. The connection waits for the throttle time (KIP-219).
                None if response.throttle_time_ms > 0 => {
                    let position = self.positions.get_mut(partition).expect("checked above");
                    (position.busy, position.requested_offset) = (false, None);
                }
                None => self.retry_later(ctx, partition, ErrorCode::UnknownServerError),
            }
        }
    }

    fn handle_partition_data(
        &mut self,
        ctx: &mut Ctx<'_>,
        from: Peer,
        partition: &TopicPartition,
        response: &PartitionData,
    ) {
        let error = ErrorCode::from_code(response.error_code);
        self.metadata.note_access(&partition.topic, error);
        let Some(position) = self.positions.get_mut(partition) else { return };
        if position.requested_offset.take() != position.fetch_offset {
            // A seek happened while the fetch was in flight.
            position.busy = false;
            return;
        }
        let is_follower = position.replica.follower() == Some(from);
        if error == ErrorCode::None && !is_follower {
            position.replica = ReadReplica::Leader;
        }
        match error {
            // The follower may only be behind, so the position stays (`FetchCollector.handleInitializeErrors`).
            _ if is_follower && (error == ErrorCode::OffsetOutOfRange || response.diverging_epoch.epoch >= 0) => {
                (position.busy, position.replica) = (false, ReadReplica::LeaderOnly);
            }
            ErrorCode::None if response.preferred_read_replica >= 0 && self.config.client_rack.is_some() => {
                (position.busy, position.high_watermark) = (false, response.high_watermark);
                if !self.prefer_replica(partition, response.preferred_read_replica, ctx.ms()) {
                    self.metadata.expire();
                    self.retry_later(ctx, partition, ErrorCode::ReplicaNotAvailable);
                }
            }
            ErrorCode::None if response.diverging_epoch.epoch >= 0 => {
                // The log was truncated (KIP-320), so rewind to the point of divergence.
                let end = response.diverging_epoch.end_offset;
                position.fetch_offset = position.fetch_offset.map(|o| o.min(end));
                position.records.retain(|record| record.offset < end);
                position.last_epoch = response.diverging_epoch.epoch;
                position.busy = false;
                self.last_error = Some(LastError::new(format!("the log of {partition} was truncated to {end}")));
            }
            ErrorCode::None => {
                (position.busy, position.failures) = (false, 0);
                // A follower learns the high watermark later than the leader that named it.
                let known = if is_follower { position.high_watermark } else { i64::MIN };
                position.high_watermark = response.high_watermark.max(known);
                position.readable_end =
                    if self.config.read_committed { response.last_stable_offset } else { position.high_watermark };
                self.buffer_records(ctx.ms(), partition, response);
            }
            ErrorCode::OffsetOutOfRange => {
                position.out_of_range(self.config.auto_offset_reset, ctx.now.wall_ms);
                self.retry_later(ctx, partition, error);
            }
            _ => {
                let (leader, epoch) = (response.current_leader.leader_id, response.current_leader.leader_epoch);
                let moved = self.metadata.hint(ctx, &partition.topic, partition.partition, leader, epoch);
                if moved {
                    self.positions.get_mut(partition).expect("looked up above").busy = false;
                    return;
                }
                if is_stale_metadata(error) {
                    self.metadata.expire();
                }
                self.retry_later(ctx, partition, error);
            }
        }
    }

    /// Buffers the records that a fetch response holds for `partition`, skipping those of aborted transactions. Stops
    /// at a corrupt record; earlier records are still returned to the application (`CompletedFetch`).
    fn buffer_records(&mut self, now_ms: u64, partition: &TopicPartition, response: &PartitionData) {
        let position = self.positions.get_mut(partition).expect("the caller checked the assignment");
        let mut aborted = AbortedFilter::new(response);
        for batch in batch::batches(&response.records.bytes()) {
            let taken = match batch {
                // The last batch of a response may be partial. The next fetch starts with it.
                Err(BatchError::Incomplete { .. }) => break,
                Err(error) => Err(error),
                Ok(batch) if aborted.is_aborted(&batch.header) => {
                    position.fetch_offset = position.fetch_offset.max(Some(batch.header.next_offset()));
                    position.last_epoch = batch.header.partition_leader_epoch;
                    Ok(())
                }
                Ok(batch) => take_batch(partition, position, &batch),
            };
            if taken.is_err() {
                position.unreadable = taken.err();
                break;
            }
        }
        if position.records.is_empty() && self.sensors.is_polling {
            self.sensors.record_lag(now_ms, position);
        }
        if !position.records.is_empty() && !self.ready.contains(partition) {
            self.ready.push_back(partition.clone());
        }
    }

    /// Returns an error message if the next record to consume from some partition is corrupt, and otherwise `None`. The
    /// error appears only once the application has received all earlier records of that partition. Java's consumer then
    /// throws on every `poll()` until the application seeks past the record.
    pub fn unreadable(&self) -> Option<String> {
        self.positions.iter().find_map(|(partition, position)| {
            let why = position.unreadable.as_ref().filter(|_| position.records.is_empty())?;
            let offset = position.fetch_offset?;
            Some(format!("cannot read {partition} at offset {offset}: {why}"))
        })
    }

    /// Whether the timestamp of `record` was set by the broker (`ConsumerRecord.timestampType`). The record must come
    /// from the latest poll.
    pub(crate) fn is_log_append_time(&self, record: &FetchedRecord) -> bool {
        self.positions.get(&record.partition).is_some_and(|position| position.is_log_append_time(record.offset))
    }

    /// Drains up to `max.poll.records` buffered records, one partition at a time (`FetchCollector`).
    pub(super) fn collect_records(&mut self, ctx: &mut Ctx<'_>) -> Vec<FetchedRecord> {
        let mut records = Vec::new();
        for _ in 0..self.ready.len() {
            let Some(partition) = self.ready.pop_front() else { break };
            let Some(position) = self.positions.get_mut(&partition) else { continue };
            let room = self.config.max_poll_records - records.len();
            let is_revoking = self.membership.as_ref().is_some_and(|m| m.is_revoking(&partition));
            let count = if position.paused || is_revoking { 0 } else { room.min(position.records.len()) };
            if count > 0 {
                position.given_epoch = position.records[count - 1].leader_epoch;
                records.extend(position.records.drain(..count));
                self.sensors.record_lag(ctx.ms(), position);
                // Trace each contiguous run, since compacted and aborted records leave gaps.
                for run in records[records.len() - count..].chunk_by(|a, b| a.offset + 1 == b.offset) {
                    let (from, to) = (run[0].offset, run[run.len() - 1].offset);
                    ctx.out.trace(|| EventKind::RecordsRead { partition: partition.clone(), from, to });
                }
            }
            if !position.records.is_empty() {
                self.ready.push_back(partition);
            }
        }
        self.read += records.len() as u64;
        records
    }
}

/// Adds the records of `batch` to `position.records`, skipping those before the fetch offset, and moves the fetch
/// offset past the batch. If a record is corrupt, leaves the fetch offset at that record and returns the error.
fn take_batch(partition: &TopicPartition, position: &mut Position, batch: &Batch) -> Result<(), BatchError> {
    let header = &batch.header;
    let mut next = position.fetch_offset.expect("it was fetched");
    if header.next_offset() <= next {
        return Ok(());
    }
    next = next.max(header.base_offset);
    position.fetch_offset = Some(next);
    batch.check_crc()?;
    let records = if header.is_control() { None } else { Some(batch.records()) };
    if records.is_some() {
        position.set_timestamp_type(next, header.is_log_append_time());
    }
    for record in records.into_iter().flatten() {
        let record = record?;
        let is_before_position = record.offset < next;
        bug!(BatchFromItsStart => is_before_position = false);
        if is_before_position {
            continue;
        }
        next = record.offset + 1;
        position.fetch_offset = Some(next);
        position.records.push_back(FetchedRecord {
            partition: partition.clone(),
            offset: record.offset,
            leader_epoch: header.partition_leader_epoch,
            timestamp: record.timestamp,
            key: record.key,
            value: record.value,
            headers: record.headers.into_iter().map(|h| (h.key, h.value)).collect(),
            is_transactional: header.is_transactional(),
        });
    }
    position.fetch_offset = Some(header.next_offset());
    position.last_epoch = header.partition_leader_epoch;
    Ok(())
}
