//! The records that views have shown in leaders' logs. A view has only each log's newest records, so they are collected
//! here.

use std::sync::Arc;

use lab_common::{id::TopicPartition, sorted::SortedMap};
use lab_history::shared_map::SharedMap;
use lab_runtime::{
    machine::Time,
    view::{ClusterView, InTransaction, RecordView, ReplicaView},
};

use super::paths;

#[derive(Clone, Debug, Default)]
pub(super) struct StoredRecords {
    /// The records of each partition, by offset.
    partitions: SortedMap<TopicPartition, SharedMap<i64, Stored>>,
}

/// A record's (producer ID, key, value).
type Content = (i64, Option<String>, String);

#[derive(Clone, Debug)]
struct Stored {
    seen: Time,
    leader_epoch: i32,
    /// `None` for a transaction marker or an aborted record.
    content: Option<Arc<Content>>,
}

impl StoredRecords {
    pub(super) fn observe(&mut self, view: &ClusterView) {
        for partition in view.headline().into_iter().map(|headline| headline.partition) {
            let Some(leader) = paths::leader(view, &partition) else { continue };
            let known = self.partitions.entry(partition.name).or_default();
            for record in &leader.tail {
                let is_known = known.get(record.offset).is_some_and(|old| old.leader_epoch == record.epoch);
                if !is_known || record.transaction == InTransaction::Aborted {
                    let stored = Stored { seen: view.at, leader_epoch: record.epoch, content: content(record) };
                    known.insert(record.offset, stored);
                }
            }
        }
    }

    /// Drops the records of an earlier topic with this name.
    pub(crate) fn topic_created(&mut self, topic: &str) {
        self.partitions.retain(|name, _| name.topic != topic);
    }

    /// Drops the records that were first seen after `view`, which may belong to another branch of the run.
    pub(super) fn rewind(&mut self, view: &ClusterView) {
        self.partitions.values_mut().for_each(|records| records.retain(|_, record| record.seen <= view.at));
        self.observe(view);
    }

    /// Returns the (offset, content) of each collected record that `leader` still has.
    pub(crate) fn held_by(&self, leader: &ReplicaView) -> impl Iterator<Item = (i64, &Content)> {
        let is_held = |(offset, record): &&(i64, Stored)| {
            let epoch = leader.epochs.iter().rfind(|(_, start)| start <= offset).map(|(epoch, _)| *epoch);
            let may_be_cleaned = leader.cleaned_to.is_some_and(|cleaned_to| *offset < cleaned_to);
            *offset < leader.log_end_offset
                && epoch.is_none_or(|epoch| epoch == record.leader_epoch)
                && (!may_be_cleaned || leader.tail.iter().any(|it| it.offset == *offset))
        };
        let records = self.partitions.get(&leader.name).into_iter().flat_map(|it| it.since(leader.log_start_offset));
        records.filter(is_held).filter_map(|(offset, record)| Some((*offset, record.content.as_deref()?)))
    }
}

fn content(record: &RecordView) -> Option<Arc<Content>> {
    matches!(record.transaction, InTransaction::None | InTransaction::Open | InTransaction::Committed)
        .then(|| Arc::new((record.producer_id, record.key.clone(), record.value.clone())))
}
