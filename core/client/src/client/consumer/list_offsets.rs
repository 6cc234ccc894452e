//! Looks up a partition's starting offset from its leader with ListOffsets (`OffsetFetcher`).

use bytes::Bytes;
use lab_common::{id::TopicPartition, sorted::SortedMap};
use lab_protocol::wire::{
    error::ErrorCode,
    frame,
    list_offsets::{ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic},
};
use lab_runtime::{machine::Ctx, trace::EventKind};

use super::{Consumer, Tag};
use crate::client::producer::is_stale_metadata;

impl Consumer {
    pub(super) fn send_list_offsets(&mut self, ctx: &mut Ctx<'_>) {
        for (leader, partitions) in self.by_leader(ctx.ms(), |p| p.fetch_offset.is_none() && !p.is_lost()) {
            if !self.links.ready(ctx, leader) {
                continue;
            }
            let Some(version) = self.links.negotiate::<ListOffsetsRequest>(leader, 10) else { continue };
            let mut request = ListOffsetsRequest {
                replica_id: -1,
                isolation_level: self.config.read_committed.into(),
                timeout_ms: self.config.request_timeout_ms as i32,
                ..ListOffsetsRequest::default()
            };
            let mut selected = Vec::new();
            for partition in &partitions {
                let position = self.positions.get_mut(partition).expect("listed from it");
                position.busy = true;
                let known = self.metadata.leader(&partition.topic, partition.partition);
                let requested = ListOffsetsPartition {
                    partition_index: partition.partition,
                    current_leader_epoch: known.map_or(-1, |l| l.epoch),
                    timestamp: position.reset_to.expect("the partition has a reset target"),
                };
                selected.push((partition.clone(), requested.timestamp));
                match request.topics.last_mut().filter(|t| t.name == partition.topic) {
                    Some(topic) => topic.partitions.push(requested),
                    None => {
                        let name = partition.topic.clone();
                        request.topics.push(ListOffsetsTopic { name, partitions: vec![requested] });
                    }
                }
            }
            self.links.send(ctx, leader, version, &request, Tag::ListOffsets(selected));
        }
    }

    pub(super) fn handle_list_offsets_response(
        &mut self,
        ctx: &mut Ctx<'_>,
        partitions: &[(TopicPartition, i64)],
        version: i16,
        frame: &Bytes,
    ) {
        let response = frame::parse_response::<ListOffsetsRequest>(version, frame).map(|(_, response)| response);
        let mut results = SortedMap::new();
        for topic in response.iter().flat_map(|response| &response.topics) {
            results.extend(topic.partitions.iter().map(|p| ((topic.name.as_str(), p.partition_index), p)));
        }
        for (partition, timestamp) in partitions {
            match results.get(&(partition.topic.as_str(), partition.partition)) {
                // The partition was revoked while the request was in flight.
                _ if !self.positions.contains_key(partition) => {}
                // A seek happened while the request was in flight.
                _ if self.positions[partition].fetch_offset.is_some()
                    || self.positions[partition].reset_to != Some(*timestamp) =>
                {
                    self.positions.get_mut(partition).expect("it is there").busy = false;
                }
                Some(p) if p.error_code == 0 && p.offset >= 0 => {
                    let position = self.positions.get_mut(partition).expect("it is there");
                    position.fetch_offset = Some(p.offset);
                    (position.busy, position.failures) = (false, 0);
                    if let from @ Some(_) = position.reset_from.take() {
                        let reset = || EventKind::OffsetReset { partition: partition.clone(), from, to: p.offset };
                        ctx.out.trace_aside(ctx.out.cause(), reset);
                    }
                    self.metadata.update_last_seen_epoch(partition, p.leader_epoch);
                }
                Some(p) if p.error_code == 0 => {
                    let position = self.positions.get_mut(partition).expect("the partition is assigned");
                    position.busy = false;
                    position.begin_at_end();
                }
                Some(p) => {
                    let error = ErrorCode::from_code(p.error_code);
                    if is_stale_metadata(error) {
                        self.metadata.expire();
                    }
                    self.retry_later(ctx, partition, error);
                }
                None => self.retry_later(ctx, partition, ErrorCode::UnknownServerError),
            }
        }
    }
}
