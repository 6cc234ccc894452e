//! Counts harms with the history checker, record by record, from the trace and the logs alone.

use std::collections::BTreeMap;

use lab_common::{hash::java_hash, id::TopicPartition};
use lab_diagnosis::narrative::HarmKind;
use lab_history::{Checker, Kind, Operation, Position, RecordId, Sink};
use lab_runtime::{
    trace::EventKind,
    view::{ClusterView, ConsumerView, InTransaction, RecordView},
};

use super::run::Run;

/// Returns the total that the narratives report at the time of `view`.
pub(super) fn reported(run: &Run, view: &ClusterView, kind: HarmKind) -> u64 {
    run.narratives.harms(view, run.opened).iter().find(|it| it.kind == kind).map_or(0, |it| it.records)
}

pub(super) fn duplicated(run: &Run, view: &ClusterView) -> u64 {
    deliveries(run, view).count(Kind::Duplicated)
}

/// Counts the records of a single partition that `consumer` has passed without receiving them.
pub(super) fn skipped(run: &Run, view: &ClusterView, consumer: &ConsumerView) -> u64 {
    let mut checker = deliveries(run, view);
    let sink = Sink::Delivered(consumer.id.0 as u32);
    let (last, _) = checker.copies(sink, RecordId::default()).last().unwrap();

    for sequence in 0..consumer.positions[0].position as u64 {
        checker.apply(Operation::Send { record: RecordId { sequence, ..last }, transaction: None });
    }
    checker.apply(Operation::Expect { sink, is_final: true });
    checker.count(Kind::Lost)
}

/// Counts the reads of records whose transaction is open in the logs of `before`, and aborted in those of `view`.
pub(super) fn aborted(run: &Run, before: &ClusterView, view: &ClusterView) -> u64 {
    let mut checker = deliveries(run, view);
    for (record, _) in stored(before).filter(|(_, it)| it.transaction == InTransaction::Open) {
        let (_, now) = stored(view).find(|(it, _)| *it == record).unwrap();
        checker.apply(Operation::Send { record, transaction: Some(0) });
        checker
            .apply(Operation::EndTransaction { transaction: 0, committed: now.transaction != InTransaction::Aborted });
    }
    checker.count(Kind::AbortedRead)
}

/// Feeds a checker every delivery. No scenario here has more than one group, which is reader 0.
fn deliveries(run: &Run, view: &ClusterView) -> Checker {
    let mut checker = Checker::default();
    let mut epochs = BTreeMap::new();
    for event in run.trace.iter().take_while(|it| it.at <= view.at) {
        match &event.kind {
            EventKind::Appended { partition, base_offset, last_offset, leader_epoch, as_leader: true } => {
                for offset in *base_offset..=*last_offset {
                    let epoch = epochs.entry((partition, offset)).or_insert(0);
                    *epoch = *leader_epoch.max(epoch);
                }
            }
            EventKind::RecordsRead { partition, from, to } => {
                let is_member = view.consumers().any(|it| it.id == event.node && it.group_id.is_some());
                let reader = if is_member { 0 } else { event.node.0 as u32 };
                for offset in *from..=*to {
                    let record = identity(partition, epochs[&(partition, offset)], offset);
                    checker.apply(Operation::Deliver { reader, record, at: Position::UNKNOWN });
                }
            }
            _ => {}
        }
    }
    checker
}

fn stored(view: &ClusterView) -> impl Iterator<Item = (RecordId, &RecordView)> {
    let replicas = view.nodes.iter().filter_map(|it| it.broker.as_ref()).flat_map(|it| &it.replicas);
    let leaders = replicas.filter(|it| it.is_leader && it.name.topic == "orders");
    leaders.flat_map(|log| log.tail.iter().map(|it| (identity(&log.name, it.epoch, it.offset), it)))
}

fn identity(partition: &TopicPartition, epoch: i32, offset: i64) -> RecordId {
    RecordId { source: (java_hash(&partition.to_string()) as u64) << 32 | epoch as u64, sequence: offset as u64 }
}
