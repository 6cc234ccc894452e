//! Replays the metadata log on the broker and publishes the changes to its replicas (Kafka: `MetadataLoader`,
//! `BrokerMetadataPublisher`).

use bytes::Bytes;
use lab_common::{
    bug,
    id::{ConnId, NodeId, Uuid},
    sorted::SortedSet,
};
use lab_runtime::{
    machine::{Ctx, Input, Time},
    trace::EventKind,
};

use super::{Broker, COMPONENTS, component::Component};
use crate::{
    metadata::{
        image::{Change, MetadataImage, ResourceType},
        record::MetadataRecord,
    },
    quota::QuotaChanges,
    raft::RaftEvent,
    replica::PartitionKey,
};

/// The broker's progress in replaying the cluster metadata log into its metadata image.
#[derive(Clone, Debug)]
pub(super) struct MetadataLoader {
    /// The KRaft leader epoch of the last metadata batch that the broker replayed. It is recorded in the broker's
    /// metadata snapshots.
    epoch: i32,
    /// Whether replayed metadata is passed on to the replica manager and the coordinators. False at startup, until the
    /// broker has replayed its own registration.
    publishing: bool,
    bytes_since_snapshot: u64,
    /// Set if a metadata record could not be replayed, which indicates a bug or corruption.
    pub fault: Option<String>,
}

impl MetadataLoader {
    pub(super) fn new() -> Self {
        let publishing = false;
        bug!(OldOrdersFollowed => publishing = true);
        Self { epoch: 0, publishing, bytes_since_snapshot: 0, fault: None }
    }
}

pub(super) struct ObserverComponent;

impl Component for ObserverComponent {
    fn owns(&self, broker: &Broker, conn: ConnId) -> bool {
        broker.raft.owns(conn)
    }

    fn handle_connection(&self, broker: &mut Broker, ctx: &mut Ctx, _conn: ConnId, input: &Input) {
        broker.raft.handle_input(ctx, input);
    }

    fn deadline(&self, broker: &Broker) -> Option<Time> {
        broker.raft.deadline()
    }
}

/// The partitions, brokers and configs that were changed by a sequence of metadata records. The broker uses a delta to
/// update only the affected replicas and coordinators.
#[derive(Debug, Default)]
pub(super) struct Delta {
    partitions: SortedSet<PartitionKey>,
    brokers: SortedSet<NodeId>,
    /// Topics whose configuration changed.
    configured: SortedSet<String>,
    /// Whether a broker config changed, which may change the defaults that topics inherit.
    brokers_configured: bool,
    pub deleted: Vec<(String, Uuid)>,
}

impl Delta {
    fn is_empty(&self) -> bool {
        self.partitions.is_empty() && self.brokers.is_empty() && self.configured.is_empty() && !self.brokers_configured
    }

    fn add(&mut self, change: Change) {
        match change {
            Change::Nothing
            | Change::TopicCreated(_)
            | Change::Feature(_)
            | Change::Quota { .. }
            | Change::Acl { .. }
            | Change::ProducerIds => {}
            // The partition epochs were bumped, and leaders need them for AlterPartition.
            Change::ElrCleared(partitions) => {
                let key = |(topic_id, partition)| PartitionKey { topic_id, partition };
                self.partitions.extend(partitions.into_iter().map(key));
            }
            Change::Broker { id, .. } => {
                self.brokers.insert(id);
            }
            Change::BrokerRemoved(broker) => {
                self.brokers.insert(broker.id);
            }
            Change::TopicDeleted(topic) => {
                self.add_all(topic.id, topic.partitions.keys());
                self.deleted.push((topic.name.clone(), topic.id));
            }
            Change::Partition { topic_id, partition, .. } => {
                self.partitions.insert(PartitionKey { topic_id, partition });
            }
            Change::Config { resource, .. } => match resource.kind {
                ResourceType::Topic => {
                    self.configured.insert(resource.name);
                }
                ResourceType::Broker => self.brokers_configured = true,
                ResourceType::ClientMetrics | ResourceType::Group => {}
            },
        }
    }

    fn add_all<'a>(&mut self, topic_id: Uuid, partitions: impl Iterator<Item = &'a i32>) {
        self.partitions.extend(partitions.map(|&partition| PartitionKey { topic_id, partition }));
    }

    /// Returns a delta that marks every partition and broker of both `old` and `new`, and the broker configs, as
    /// changed. It is used when the individual changes are unknown, such as after loading a snapshot.
    fn between(old: &MetadataImage, new: &MetadataImage) -> Self {
        let mut delta = Self { brokers_configured: true, ..Self::default() };
        for image in [old, new] {
            image.topics().for_each(|t| delta.add_all(t.id, t.partitions.keys()));
            delta.brokers.extend(image.brokers().map(|b| b.id));
        }
        delta
    }
}

impl Broker {
    /// Replays newly committed metadata records and snapshots into the broker's metadata image. Once the broker has
    /// caught up after startup, also passes the changes on to the replicas and coordinators.
    pub(super) fn observe(&mut self, ctx: &mut Ctx) {
        // Publish records that were committed together in one step, as `MetadataLoader` does. Publishing them one by
        // one would let a leader act on a stale ISR.
        let mut delta = Delta::default();
        for event in self.raft.take_events() {
            match event {
                RaftEvent::Committed { base_offset, last_offset, epoch, records, .. } => {
                    self.loader.bytes_since_snapshot += records.iter().map(Bytes::len).sum::<usize>() as u64;
                    for (offset, value) in (base_offset..).zip(&records) {
                        if bug!(RecordLeftOut) && offset == base_offset {
                            continue;
                        }
                        self.replay(offset, value, &mut delta);
                    }
                    self.image.advance(last_offset);
                    self.loader.epoch = epoch;
                }
                RaftEvent::Snapshot { end_offset, epoch, records } => {
                    self.publish(ctx, &std::mem::take(&mut delta));
                    let old = std::mem::take(&mut self.image);
                    self.authorizer.acls_changed();
                    self.quota_changes = QuotaChanges::All;
                    self.shares.reconfigured(None);
                    let mut ignored = Delta::default();
                    records.iter().for_each(|value| self.replay(end_offset - 1, value, &mut ignored));
                    self.image.advance(end_offset - 1);
                    self.loader.epoch = epoch;
                    self.loader.bytes_since_snapshot = 0;
                    delta = Delta::between(&old, &self.image);
                }
                // An observer never leads, and reads the current leader from `raft.leader()` when needed.
                RaftEvent::LeaderChanged { .. } | RaftEvent::BecameLeader { .. } | RaftEvent::LostLeadership { .. } => {
                }
            }
        }
        self.apply_quotas();
        self.publish(ctx, &delta);
        self.maybe_snapshot(ctx);
    }

    pub(super) fn replay(&mut self, offset: i64, value: &Bytes, delta: &mut Delta) {
        let applied = MetadataRecord::decode(value)
            .map_err(|error| error.to_string())
            .and_then(|record| self.image.apply(&record, offset).map_err(|error| error.to_string()));
        match applied {
            Ok(Change::Acl { .. }) => self.authorizer.acls_changed(),
            Ok(Change::Quota { entity, .. }) => self.quota_changes.add(entity, &self.image),
            Ok(change) => {
                if let Change::TopicCreated(id) = change {
                    self.topic_loaded(id);
                }
                if let Change::Config { resource, .. } = &change
                    && resource.kind == ResourceType::Group
                {
                    self.shares.reconfigured(Some(&resource.name));
                }
                self.replicas.note_change(&change, &self.image);
                delta.add(change);
            }
            // As in Kafka, the broker skips the record and reports the fault.
            Err(why) => self.loader.fault = Some(format!("offset {offset}: {why}")),
        }
    }

    /// Starts passing metadata changes on to the replicas and coordinators, beginning with the whole current image.
    /// Later calls do nothing.
    ///
    /// Call this only once the broker has replayed its own registration (Kafka: `BrokerServer` installs its publishers
    /// after the initial catch-up). Earlier records describe the broker before its restart. Acting on them could make
    /// the broker lead partitions whose data it has since lost.
    pub(super) fn begin_publishing(&mut self, ctx: &mut Ctx) {
        if !self.loader.publishing {
            self.loader.publishing = true;
            self.replicas.review_logs(ctx, &self.image);
            let delta = Delta::between(&MetadataImage::default(), &self.image);
            self.publish(ctx, &delta);
        }
    }

    fn publish(&mut self, ctx: &mut Ctx, delta: &Delta) {
        if delta.is_empty() || !self.loader.publishing {
            return;
        }
        let offset = self.image.offset();
        let cause = Some(ctx.out.trace(|| EventKind::MetadataReplayed { offset }));
        for &id in &delta.brokers {
            self.replicas.broker_changed(ctx, id);
        }
        if delta.brokers_configured {
            self.apply_connection_limits(ctx);
            if self.cordon_to_report().is_some() {
                self.lifecycle.schedule_immediately(ctx.now.mono);
            }
            self.replicas.reconfigure(ctx, &self.image, None);
        } else {
            delta.configured.iter().for_each(|topic| self.replicas.reconfigure(ctx, &self.image, Some(topic)));
        }
        self.replicas.enqueue_changes(ctx, &self.image, delta.partitions.iter().copied());
        self.catch_up(ctx);
        for component in COMPONENTS {
            ctx.out.because(cause);
            component.metadata_changed(self, ctx, delta);
        }
        ctx.out.because(cause);
    }

    /// Applies some of the replica manager's queued partition changes, such as becoming a leader. Then tells the
    /// broker's subsystems, such as the group coordinator, that leadership may have changed. Call it again while
    /// changes remain queued.
    pub(super) fn catch_up(&mut self, ctx: &mut Ctx) {
        let cause = ctx.out.cause();
        self.replicas.catch_up(ctx, &self.image);
        ctx.out.because(cause);
        COMPONENTS.iter().for_each(|component| component.leadership_changed(self, ctx));
    }

    /// Snapshots the metadata once enough bytes have been replayed, to bound the size of the local metadata log
    /// (KIP-630).
    fn maybe_snapshot(&mut self, ctx: &mut Ctx) {
        if self.loader.bytes_since_snapshot < self.config.metadata_log_max_record_bytes_between_snapshots {
            return;
        }
        self.loader.bytes_since_snapshot = 0;
        let records: Vec<Bytes> = self.image.to_records().iter().map(MetadataRecord::encode).collect();
        self.raft.create_snapshot(ctx, self.image.offset() + 1, self.loader.epoch, &records);
    }
}
