//! Snapshots of a broker's state, for display.

use lab_runtime::{
    machine::Now,
    view::{BrokerView, DirectoryView, GroupView, ReplicaView, StoredBatch, TransactionRecordView, TransactionView},
};
use lab_storage::disk::Disk;

use super::{Broker, metadata::is_internal};
use crate::{
    coordinator::CoordinatorRecord,
    replica::partition::Partition,
    transaction::{TRANSACTION_STATE_TOPIC, TransactionState, record::TransactionRecord},
};

impl Broker {
    /// Returns a snapshot of the broker's full state, for display. The snapshot shows only what this broker knows: a
    /// broker that has lost a partition's leadership without learning of it still appears as the leader.
    pub fn view(&self, disk: &dyn Disk, now: Now) -> BrokerView {
        BrokerView {
            groups: self.group_views(),
            share_partitions: self.shares.views(&self.image),
            transactions: self.transaction_views(now),
            deadlines: self.replicas.deadline_views(),
            replicas: self.replica_views(&|p| replica_view(p, disk, now)),
            directories: self.directory_views(),
            unserved: self.replicas.unserved_views(),
            clients: self.client_views(),
            parked: self.delayed_requests(),
            delayed_produces: self.replicas.purgatory().produces().count(),
            stats: Some(Box::new(self.replicas.stats())),
            ..self.bare_view()
        }
    }

    /// Returns a cheaper version of `view` that needs no disk reads. It omits the replicas' records, the client
    /// connections and the delayed requests.
    pub fn brief_view(&self, now: Now) -> BrokerView {
        BrokerView {
            groups: self.group_views(),
            share_partitions: self.shares.views(&self.image),
            transactions: self.transaction_views(now),
            deadlines: self.replicas.deadline_views(),
            replicas: self.replica_views(&|p| p.brief_view(now.mono)),
            directories: self.directory_views(),
            unserved: self.replicas.unserved_views(),
            stats: Some(Box::new(self.replicas.stats())),
            ..self.bare_view()
        }
    }

    /// Returns a minimal view of the broker, in constant time. The view holds only the broker's state and epoch,
    /// whether it is fenced, the last replayed metadata offset, the controller that it knows of, and any storage error.
    pub fn bare_view(&self) -> BrokerView {
        BrokerView {
            state: self.state(),
            broker_epoch: self.lifecycle.broker_epoch,
            fenced: self.lifecycle.fenced,
            metadata_offset: self.image.offset(),
            controller: self.raft.leader().map(|(id, _)| id),
            storage_error: self.replicas.storage_error(),
            ..BrokerView::default()
        }
    }

    /// Returns a snapshot of each group that this broker coordinates, of any type.
    pub fn group_views(&self) -> Vec<GroupView> {
        let mut groups = self.groups.views(self.config.node_id);
        groups.extend(self.groups.modern_views(&self.image, self.config.node_id));
        groups
    }

    /// Returns the view of each replica in an online log directory.
    fn replica_views(&self, view: &dyn Fn(&Partition) -> ReplicaView) -> Vec<ReplicaView> {
        let located = |partition: &Partition| {
            let at = self.replicas.dirs.iter().position(|dir| dir.is_online() && dir.holds(partition))?;
            let directory = self.replicas.has_several_dirs().then_some(at + 1);
            Some(ReplicaView { directory, future: self.replicas.future_of(partition), ..view(partition) })
        };
        self.replicas.partitions().filter_map(located).collect()
    }

    fn directory_views(&self) -> Vec<DirectoryView> {
        let replicas = &self.replicas;
        if !replicas.has_several_dirs() {
            return Vec::new();
        }
        let mut views = Vec::new();
        for (at, dir) in replicas.dirs.iter().enumerate() {
            let held = || replicas.partitions().filter(|partition| dir.holds(partition));
            let futures =
                replicas.partitions().filter_map(|p| replicas.future_of(p)).filter(|it| it.directory == at + 1);
            let mut view = DirectoryView {
                path: dir.path.clone(),
                is_offline: !dir.is_online(),
                is_cordoned: replicas.is_cordoned(&self.image, at),
                holds_metadata: dir.mount.is_empty(),
                ..DirectoryView::default()
            };
            if dir.is_online() {
                view.logs = dir.logs;
                view.size_bytes = held().map(|p| p.log.size()).chain(futures.map(|it| it.size_bytes)).sum();
            } else {
                view.offline = held().map(|partition| partition.name.clone()).collect();
            }
            views.push(view);
        }
        // The broker cannot know which offline directory holds a log that it has not found.
        if let Some(first) = views.iter_mut().find(|view| view.is_offline) {
            first.offline.extend(replicas.missing.values().cloned());
        }
        views
    }

    fn transaction_views(&self, now: Now) -> Vec<TransactionView> {
        let mut views = self.transactions.coordinator.views();
        for view in &mut views {
            view.abort_timer = self.transactions.coordinator.abort_timer(view, now);
        }
        for view in views.iter_mut().filter(|view| view.is_ending) {
            view.held = view.partitions.iter().filter(|it| self.transactions.markers.holds(it)).cloned().collect();
        }
        views
    }

    fn delayed_requests(&self) -> Vec<String> {
        let who = |client: &Option<String>| client.clone().unwrap_or_else(|| "a client".into());
        let produces = self.replicas.purgatory().produces().map(|p| {
            let until: Vec<String> = p.waiting.iter().map(|w| format!("{} HW {}", w.name, w.required_offset)).collect();
            format!("Produce from {}, until {}", who(&p.reply.client_id), until.join(", "))
        });
        let fetches = self.replicas.purgatory().fetches().map(|f| {
            let who = match f.plan.replica {
                Some(replica) => format!("replica {}", replica.id),
                None => who(&f.reply.client_id),
            };
            let enough = match f.plan.min_bytes {
                1 => "is a byte".to_owned(),
                bytes => format!("are {bytes} bytes"),
            };
            format!("Fetch from {who}, until there {enough}")
        });
        let deletions = self.replicas.purgatory().deletions().map(|p| {
            let starts: Vec<String> = p.waiting.iter().map(|w| w.required_offset.to_string()).collect();
            format!("DeleteRecords from {}, until all begin at {}", who(&p.reply.client_id), starts.join(", "))
        });
        produces.chain(fetches).chain(deletions).collect()
    }
}

fn replica_view(partition: &Partition, disk: &dyn Disk, now: Now) -> ReplicaView {
    let mut view = partition.view(disk, now.mono);
    if view.tail.is_empty() {
        return view;
    }
    if view.name.topic == TRANSACTION_STATE_TOPIC {
        view.transaction_log = transaction_log(partition, disk);
    } else if view.is_leader && !is_internal(&view.name.topic) {
        let batches = partition.log.read_batches(disk, view.log_end_offset - 1, 1).unwrap_or_default();
        view.newest_batch = batches.first().map(StoredBatch::of);
    }
    view
}

/// Decodes the newest records of a partition of `__transaction_state`, omitting unreadable ones.
fn transaction_log(partition: &Partition, disk: &dyn Disk) -> Vec<TransactionRecordView> {
    let from = partition.log.log_end_offset() - TransactionRecordView::KEPT as i64;
    let batches = partition.log.read_batches(disk, from, 1 << 20).unwrap_or_default();
    let records = batches.iter().flat_map(|batch| batch.records().flatten()).filter(|record| record.offset >= from);
    let views = records.filter_map(|record| {
        let decoded = TransactionRecord::decode(record.key.as_ref()?, record.value.as_ref()).ok()?;
        let transaction = decoded.transaction.as_ref();
        Some(TransactionRecordView {
            offset: record.offset,
            state: transaction.map_or(TransactionState::Dead, |it| it.state).to_string(),
            producer_epoch: transaction.map_or(-1, |it| it.producer.epoch),
            partitions: transaction.iter().flat_map(|it| it.partitions.iter().cloned()).collect(),
            transactional_id: decoded.transactional_id,
        })
    });
    views.collect()
}
