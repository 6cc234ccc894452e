//! Invariant: exactly-once processing between topics (KIP-98, KIP-447). Each record that an application consumes in a
//! transaction has exactly one committed result, and the group's offsets agree with those results. Side effects outside
//! Kafka are not covered.

use lab_client::client::source_of;
use lab_common::{
    id::TopicPartition,
    sorted::{SortedMap, SortedSet},
};
use lab_history::{Checker, Kind, Operation, PartitionId, Position, RecordId, Sink};
use lab_protocol::wire::batch::{Batch, EndMarker};
use lab_server::broker::Broker;

use super::{Checks, Exemption, Findings, losses::Losses, rewinds::Rewinds};

/// An output record of a consume-transform-produce application. `group`, `input` and `offset` identify the input record
/// that it came from.
#[derive(Clone, Debug)]
pub(super) struct Output {
    group: String,
    input: TopicPartition,
    offset: i64,
    /// The offset of this output record in the partition that the application wrote it to.
    at: i64,
    producer_id: i64,
    producer_epoch: i16,
}

impl Output {
    fn source(&self) -> (&str, &TopicPartition, i64) {
        (&self.group, &self.input, self.offset)
    }
}

/// Tracks the output records that consume-transform-produce applications write to one partition. Each record is tracked
/// until its transaction ends.
#[derive(Clone, Debug, Default)]
pub(super) struct Outputs {
    /// The records that consume-transform-produce applications have written to this partition in transactions that are
    /// still open, by producer id.
    open: SortedMap<i64, Vec<Output>>,
    /// The output records of transactions that have ended, queued until `take_ended` is called. Each entry is (record,
    /// whether its transaction committed).
    ended: Vec<(Output, bool)>,
}

impl Outputs {
    /// Adds a newly committed `batch` of a log that starts at `log_start_offset`.
    pub(super) fn committed(&mut self, batch: &Batch, log_start_offset: i64) {
        let header = &batch.header;
        if header.is_control() {
            let Some(marker) = EndMarker::read(header, &batch.records_bytes()) else { return };
            let outputs = self.open.remove(&marker.producer_id).into_iter().flatten();
            self.ended.extend(outputs.map(|output| (output, marker.committed)));
        } else if header.is_transactional() {
            let outputs = batch.records().flatten().filter_map(|record| {
                let headers: Vec<_> = record.headers.into_iter().map(|header| (header.key, header.value)).collect();
                let (group, input, offset) = source_of(&headers)?;
                let (producer_id, producer_epoch) = (header.producer_id, header.producer_epoch);
                Some(Output { group, input, offset, at: record.offset, producer_id, producer_epoch })
            });
            let outputs: Vec<Output> = outputs.collect();
            if !outputs.is_empty() {
                // A broker that restarts forgets a producer whose records were deleted, and stores its retry again
                // (`ProducerStateManager.truncateAndReload`). With `read_committed`, only the second copy is ever read.
                let open = self.open.entry(header.producer_id).or_default();
                let is_retried = |old: &Output| outputs.iter().any(|new| new.source() == old.source());
                open.retain(|old| old.at >= log_start_offset || !is_retried(old));
                open.extend(outputs);
            }
        }
    }

    pub(super) fn take_ended(&mut self) -> Vec<(Output, bool)> {
        std::mem::take(&mut self.ended)
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct ExactlyOnce {
    /// The committed output records of each group and input partition, identified by their input offset.
    done: SortedMap<(String, TopicPartition), Checker>,
    /// The output partitions. Their indexes serve as topic IDs, which output records do not carry.
    outputs: Vec<TopicPartition>,
    /// The lowest offset that each group has processed in each input partition, counting aborted transactions too. From
    /// this offset on, every input record must have a committed output record.
    first: SortedMap<(String, TopicPartition), i64>,
    /// For each consumer group, the (output partition, producer id) pairs with which its applications have written.
    /// Used to decide whether an unclean election affects the group.
    writers: SortedMap<String, SortedSet<(TopicPartition, i64)>>,
    /// For each (group, input partition), the offset after the last record that is exempt from the exactly-once checks.
    /// A record is exempt if an unclean election may have lost the state of the transaction that processed it.
    in_lost_epochs: SortedMap<(String, TopicPartition), i64>,
}

impl ExactlyOnce {
    pub(super) fn ended(
        &mut self,
        partition: &TopicPartition,
        output: Output,
        counts: bool,
        losses: &Losses,
        rewinds: &Rewinds,
        found: &mut Findings,
    ) {
        let Output { group, input, offset, at, producer_id, producer_epoch } = output;
        self.writers.entry(group.clone()).or_default().insert((partition.clone(), producer_id));
        let of = (group, input);
        let first = self.first.entry(of.clone()).or_insert(offset);
        *first = offset.min(*first);
        if losses.affects_transaction((producer_id, producer_epoch)) {
            let end = self.in_lost_epochs.entry(of.clone()).or_default();
            *end = (offset + 1).max(*end);
        }
        if !counts {
            found.cover("an application whose transaction was aborted");
            return;
        }
        let before = self.store(&of, offset, partition, at);
        if let Some((where_, before)) = before
            && !rewinds.may_reprocess(&of, offset, found)
            && !found.waive(Exemption::Reprocessing, offset < self.exempt_end(&of.0, &of.1, losses))
        {
            let (group, input) = of;
            let detail =
                format!("{group} processed offset {offset} of {input} at {where_} {before} and {partition} {at}");
            found.add("each record has one result", detail);
        }
    }

    /// Adds the committed result of input `offset`, and returns the place of an earlier result if it is a duplicate.
    fn store(
        &mut self,
        of: &(String, TopicPartition),
        offset: i64,
        output: &TopicPartition,
        at: i64,
    ) -> Option<(TopicPartition, i64)> {
        let index = self.outputs.iter().position(|known| known == output).unwrap_or_else(|| {
            self.outputs.push(output.clone());
            self.outputs.len() - 1
        });
        let partition = PartitionId { topic_id: (index as u128).to_le_bytes(), index: output.partition };
        let (record, at) = (RecordId::unordered(offset as u64), Position { partition, offset: at, leader_epoch: -1 });
        let anomalies =
            self.done.entry(of.clone()).or_default().apply(Operation::Store { record, at, transaction: None });
        let (_, earlier) = anomalies.iter().find(|it| it.kind == Kind::Duplicated)?.other?;
        Some((self.outputs[u128::from_le_bytes(earlier.partition.topic_id) as usize].clone(), earlier.offset))
    }

    /// Returns the offset in `input` from which the exactly-once checks apply to `group`, normally 0. Earlier records
    /// are exempt because an unclean election may have lost their input, output, committed offsets or transaction
    /// state.
    fn exempt_end(&self, group: &str, input: &TopicPartition, losses: &Losses) -> i64 {
        let is_used = |lost: &TopicPartition| {
            let mut writers = self.writers.get(group).into_iter().flatten();
            lost == input
                || *lost == losses.offsets_partition(group)
                || writers.any(|(output, id)| {
                    output.topic == lost.topic || losses.transaction_partition(*id).as_ref() == Some(lost)
                })
        };
        let in_lost_epochs = self.in_lost_epochs.get(&(group.to_owned(), input.clone()));
        losses.end_at_loss(input, is_used).max(in_lost_epochs.copied().unwrap_or(0))
    }

    /// Checks that each exactly-once application has output for every input record below its committed offset, and for
    /// no others. Covers the groups that `broker` coordinates. Call only once the cluster is quiescent.
    pub(super) fn check_quiescent(&self, broker: &Broker, checks: &Checks, found: &mut Findings) {
        let Checks { committed, reads, losses, rewinds, .. } = checks;
        for (_, context) in broker.groups().contexts().filter(|(_, context)| context.is_active()) {
            for (key @ (group, input), first) in &self.first {
                let offsets = context.shard.offsets();
                let reached = offsets.of(group, true).find(|(partition, _)| *partition == input);
                let Some((_, reached)) = reached else { continue };
                let results = self.done.get(key);
                let id = |offset: i64| RecordId::unordered(offset as u64);
                let has_result = |offset| results.is_some_and(|results| results.has_reached(Sink::Log, id(offset)));
                let mut next = committed.next_to_read(input, reads.first_kept(input).max(*first), true);
                let exempt_end = self.exempt_end(group, input, losses);
                let is_exempt = |offset: i64, found: &mut Findings| {
                    rewinds.may_reprocess(key, offset, found)
                        || found.waive(Exemption::Reprocessing, offset < exempt_end)
                };
                while next < reached.offset && (has_result(next) || is_exempt(next, found)) {
                    next = committed.next_to_read(input, next + 1, true);
                }
                if next < reached.offset {
                    let detail =
                        format!("{group} has committed {} in {input}, but {next} has no result", reached.offset);
                    found.add("what an application has read has a result", detail);
                }
                let beyond =
                    results.into_iter().flat_map(|results| results.copies(Sink::Log, id(reached.offset.max(0))));
                let mut beyond = beyond.map(|(record, at)| (record.source as i64, at));
                if let Some((offset, _)) = beyond.find(|it| !is_exempt(it.0, found)) {
                    let detail =
                        format!("{group} has committed {} in {input}, but {offset} has a result", reached.offset);
                    found.add("what has a result was read by the application", detail);
                }
            }
        }
    }
}
