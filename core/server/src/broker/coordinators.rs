//! Connects the coordinators to the broker. The broker reads and writes their logs, and notifies them of the partitions
//! it leads (`CoordinatorLoaderImpl`, `CoordinatorPartitionWriter`, `BrokerMetadataPublisher.updateCoordinator`).

use lab_common::sorted::SortedSet;
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::machine::Ctx;
use lab_storage::log::Origin;

use super::Broker;
use crate::{
    coordinator::{Append, CoordinatorRuntime, CoordinatorShard, Effect, WriteKind},
    metadata::image::MetadataImage,
    replica::{PartitionKey, loads::Reader, produce::PlannedBatch},
};

/// The maximum number of bytes that a loading coordinator replays from one partition's log in one step. The limit lets
/// the broker keep serving requests between steps.
const REPLAY_BYTES: usize = 1 << 20;

/// The broker's common interface to the group, transaction and share coordinators. It lets them use the same code that loads and
/// appends to their logs.
pub(super) trait Coordinator: CoordinatorShard {
    /// Returns the coordinator's runtime and the broker's metadata image.
    fn runtime(broker: &mut Broker) -> (&mut CoordinatorRuntime<Self>, &MetadataImage);

    /// Performs an action that the coordinator requested, such as sending a response. It is never called for log
    /// appends, which `Broker::drive_coordinator` performs itself.
    fn perform(broker: &mut Broker, ctx: &mut Ctx, effect: Self::Effect);
}

impl Broker {
    /// Tells coordinator `S` which partitions of its internal topic this broker now leads. The coordinator starts
    /// loading the new ones and unloads those that were lost.
    pub(super) fn update_coordinator<S: Coordinator>(&mut self, ctx: &mut Ctx) {
        let topic_id = self.image.topic_id(S::TOPIC);
        let led: Vec<(i32, i32, i64)> = topic_id
            .into_iter()
            .flat_map(|id| self.replicas.of_topic(id))
            .filter(|p| p.leadership().is_some() && p.offline.is_none())
            .map(|p| (p.key.partition, p.leader_epoch(), p.log.log_start_offset()))
            .collect();
        let mine: SortedSet<i32> = led.iter().map(|&(partition, ..)| partition).collect();
        let (runtime, image) = S::runtime(self);
        let lost: Vec<i32> = runtime.contexts().map(|(partition, _)| partition).filter(|p| !mine.contains(p)).collect();
        for partition in lost {
            runtime.resigned(ctx, image, partition);
        }
        for (partition, leader_epoch, start_offset) in led {
            runtime.elected(ctx.now.mono, partition, leader_epoch, start_offset);
        }
    }

    /// Runs coordinator `S` until it has no more work. First continues any partition loads. Then repeatedly gives it
    /// the current high watermarks and performs the actions that it requests, such as log appends.
    pub(super) fn drive_coordinator<S: Coordinator>(&mut self, ctx: &mut Ctx) {
        self.replay_coordinator::<S>(ctx);
        loop {
            for partition in S::runtime(self).0.waiting() {
                if let Some(high_watermark) = self.high_watermark::<S>(partition) {
                    let (runtime, image) = S::runtime(self);
                    runtime.update_high_watermark(ctx, image, partition, high_watermark);
                }
            }
            let effects = S::runtime(self).0.take_effects();
            if effects.is_empty() {
                break;
            }
            for effect in effects {
                match effect {
                    Effect::Append(append) => self.append_for_coordinator(ctx, append),
                    Effect::Own(effect) => S::perform(self, ctx, effect),
                }
            }
        }
    }

    fn append_for_coordinator<S: Coordinator>(&mut self, ctx: &mut Ctx, append: Append<S>) {
        ctx.out.because(append.cause);
        let end = match (append.batch(ctx.now.wall_ms), self.key_of::<S>(append.partition)) {
            (None, _) => Ok(None),
            (Some(_), None) => Err(ErrorCode::UnknownTopicOrPartition),
            (Some(batch), Some(key)) => {
                let bytes = batch.build();
                let batch = match append.within {
                    WriteKind::Nothing => PlannedBatch { bytes, checked: None, guard: None },
                    WriteKind::Transaction { guard, .. } => {
                        PlannedBatch { guard, ..PlannedBatch::of_own(&bytes, Origin::Coordinator) }
                    }
                    WriteKind::End { transaction_version, .. } => {
                        PlannedBatch::of_own(&bytes, Origin::Marker { transaction_version })
                    }
                };
                self.replicas.append_own(ctx, &self.image, key, batch).map(Some)
            }
        };
        let (runtime, image) = S::runtime(self);
        runtime.appended(ctx, image, append, end);
    }

    /// Continues loading coordinator `S`. For each partition of its internal topic that is still loading, reads the
    /// next batches from the log and replays them.
    fn replay_coordinator<S: Coordinator>(&mut self, ctx: &mut Ctx) {
        for (partition, next_offset) in S::runtime(self).0.loading() {
            let Some(key) = self.key_of::<S>(partition) else { continue };
            let reader = Reader::Coordinator(key);
            if self.replicas.loads.is_waiting(reader) {
                S::runtime(self).0.wait_for_disk(partition);
                continue;
            }

            let Ok(leader) = self.replicas.leading(&self.image, key) else { continue };
            let end_offset = leader.log.log_end_offset();
            let high_watermark = leader.high_watermark();
            let attempt = self.replicas.loads.begin(reader);
            // Unreadable batches are lost to the coordinator. The replica manager detects the disk error separately.
            let batches = attempt.search(ctx.disk, |disk| match next_offset < end_offset {
                true => leader.log.read_batches(disk, next_offset, REPLAY_BYTES).unwrap_or_default(),
                false => Vec::new(),
            });
            self.replicas.loads.end(ctx.out, reader, attempt);
            let Some(batches) = batches else {
                S::runtime(self).0.wait_for_disk(partition);
                continue;
            };

            let end = batches.last().is_none_or(|b| b.header.next_offset() >= end_offset);
            let (runtime, image) = S::runtime(self);
            runtime.replay(ctx, image, partition, &batches, end);
            runtime.update_high_watermark(ctx, image, partition, high_watermark);
        }
    }

    /// Returns the (topic ID, partition) key of a partition of coordinator `S`'s internal topic, or `None` if that
    /// topic does not exist.
    fn key_of<S: Coordinator>(&self, partition: i32) -> Option<PartitionKey> {
        self.image.topic_id(S::TOPIC).map(|topic_id| PartitionKey { topic_id, partition })
    }

    fn high_watermark<S: Coordinator>(&self, partition: i32) -> Option<i64> {
        let leader = self.replicas.leading(&self.image, self.key_of::<S>(partition)?).ok()?;
        Some(leader.high_watermark())
    }
}
