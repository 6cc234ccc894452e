//! Snapshots of a controller's state for display: its quorum role, the tail of its log, and its cluster state if it is
//! active.

use lab_common::id::{NodeId, TopicPartition, Uuid};
use lab_protocol::wire::{
    batch::{Batch, ControlType},
    metadata_records::PartitionChangeRecord,
};
use lab_runtime::{
    machine::Now,
    stats::ControllerStats,
    trace::MetadataKind,
    view::{ActiveView, ControllerView, MetadataRecordView, PartitionView, RegistrationView},
};
use lab_storage::disk::{Disk, DiskError};

use super::{Controller, active::Active};
use crate::metadata::{
    configs::is_sensitive,
    image::{MetadataImage, ResourceType},
    quotas::QuotaEntity,
    record::MetadataRecord,
    registration::NO_LEADER_CHANGE,
};

/// The number of most recent metadata log records that the controller's view shows.
const TAIL: i64 = 32;
/// The maximum number of bytes read from the metadata log to display its last `TAIL` records. If those records are
/// larger in total, the view shows fewer of them.
const TAIL_BYTES: usize = 64 << 10;

impl Controller {
    /// Returns a snapshot of the controller's full state at `now`, for display. `disk` must be this controller's disk,
    /// from which the newest metadata records are read.
    pub fn view(&self, disk: &dyn Disk, now: Now) -> ControllerView {
        let newest = self.active.as_ref().map_or(&self.committed, |active| &active.image);
        ControllerView { tail: self.tail(disk, newest), ..self.brief_view(now) }
    }

    /// Returns a cheaper version of `view` that needs no disk reads, because it omits the newest records of the
    /// metadata log.
    pub fn brief_view(&self, now: Now) -> ControllerView {
        let mut view = self.bare_view(now);
        if let (Some(view), Some(active)) = (&mut view.active, &self.active) {
            view.partitions = self.partition_views(&active.image);
        }
        view
    }

    /// Returns a minimal view of the controller: its quorum state and, if it is active, the registered brokers. It
    /// omits partitions and log records, so its cost does not grow with the number of partitions.
    pub fn bare_view(&self, now: Now) -> ControllerView {
        let raft = self.raft.view();
        ControllerView {
            role: raft.role,
            epoch: raft.epoch,
            leader: raft.leader,
            voted_for: raft.voted_for,
            votes: raft.votes,
            voters: raft.voters,
            is_observer: raft.is_observer,
            election_at: raft.election_at,
            election_since: self.raft.election_since(),
            log_end_offset: raft.log_end_offset,
            high_watermark: raft.high_watermark,
            storage_error: self.raft.is_disk_full().then(|| DiskError::Full.to_string()),
            tail: Vec::new(),
            active: self.active.as_ref().map(|active| self.active_view(active, now)),
            stats: Some(ControllerStats {
                unclean_elections: self.unclean_elections,
                raft_channel: self.raft.channel_stats(),
            }),
        }
    }

    fn tail(&self, disk: &dyn Disk, image: &MetadataImage) -> Vec<MetadataRecordView> {
        let from = self.raft.log_end_offset() - TAIL;
        let mut tail = Vec::new();
        for batch in self.raft.read_batches(disk, from.max(0), TAIL_BYTES) {
            record_views(&batch, image, &mut tail);
        }
        tail.retain(|record| record.offset >= from);
        tail
    }

    fn active_view(&self, active: &Active, now: Now) -> ActiveView {
        let session_ms = self.config.broker_session_timeout_ms;
        let brokers = active.image.brokers().map(|broker| {
            let session = active.sessions.get(broker.id).filter(|s| s.epoch == broker.epoch);
            let last_heartbeat = session.and_then(|s| s.last_contact);
            let session_ends = last_heartbeat.map_or(now.mono, |at| at.plus_ms(session_ms));
            RegistrationView {
                id: broker.id,
                broker_epoch: broker.epoch,
                fenced: broker.fenced,
                in_controlled_shutdown: broker.in_controlled_shutdown,
                last_heartbeat: last_heartbeat.unwrap_or_default(),
                session_ends,
                fences_at: active.first_session_check_after(session_ends, &self.config),
            }
        });
        ActiveView { brokers: brokers.collect(), partitions: Vec::new() }
    }

    fn partition_views(&self, image: &MetadataImage) -> Vec<PartitionView> {
        let partitions = image.topics().flat_map(|topic| {
            let min_insync_replicas = image.min_insync_replicas(&topic.name, &self.config);
            let allows_unclean_election = image.unclean_leader_election_enable(&topic.name, &self.config);
            topic.partitions.iter().map(move |(&partition, p)| PartitionView {
                name: TopicPartition::new(&topic.name, partition),
                replicas: p.replicas.clone(),
                isr: p.isr.clone(),
                elr: p.elr.clone(),
                adding: p.adding_replicas.clone(),
                removing: p.removing_replicas.clone(),
                leader: p.leader,
                leader_epoch: p.leader_epoch,
                partition_epoch: p.partition_epoch,
                min_insync_replicas: min_insync_replicas.min(p.replicas.len() as i32),
                last_known_leader: p.last_known_elr.first().copied(),
                allows_unclean_election,
            })
        });
        partitions.collect()
    }
}

fn record_views(batch: &Batch, image: &MetadataImage, views: &mut Vec<MetadataRecordView>) {
    let epoch = batch.header.partition_leader_epoch;
    for record in batch.records().filter_map(Result::ok) {
        let value = record.value.unwrap_or_default();
        let (mark, kind, name, detail) = if batch.header.is_control() {
            match record.key.as_deref().and_then(ControlType::from_key) {
                Some(ControlType::LeaderChange) => {
                    ("LC", MetadataKind::LeaderChange, "LeaderChange".into(), "a controller was elected".into())
                }
                Some(kind) => ("CT", MetadataKind::Other, format!("{kind:?}"), String::new()),
                None => ("CT", MetadataKind::Other, "an unknown control record".into(), String::new()),
            }
        } else {
            match MetadataRecord::decode(&value) {
                Ok(record) => (record.mark(), record.kind(), record.name().into(), describe_record(&record, image)),
                Err(error) => ("??", MetadataKind::Other, error.to_string(), String::new()),
            }
        };
        let text = if detail.is_empty() { name.clone() } else { format!("{name}: {detail}") };
        views.push(MetadataRecordView { offset: record.offset, epoch, mark: mark.into(), text, kind, name, detail });
    }
}

/// Describes the broker, topic or partition that a metadata record affects, and the values that it sets.
/// `image` is used to look up topic names.
fn describe_record(record: &MetadataRecord, image: &MetadataImage) -> String {
    let topic = |id: Uuid| image.topic_by_id(id).map_or_else(|| id.to_string(), |t| t.name.clone());
    match record {
        MetadataRecord::RegisterBroker(r) => format!("broker {} registers, epoch {}", r.broker_id, r.broker_epoch),
        MetadataRecord::UnregisterBroker(r) => format!("broker {}", r.broker_id),
        MetadataRecord::Topic(r) => r.name.clone(),
        MetadataRecord::RemoveTopic(r) => topic(r.topic_id),
        MetadataRecord::Partition(r) => {
            format!("{}-{} on {}, leader {}", topic(r.topic_id), r.partition_id, list(&r.replicas), leader(r.leader))
        }
        MetadataRecord::PartitionChange(r) => format!("{}-{}{}", topic(r.topic_id), r.partition_id, changes(r)),
        MetadataRecord::Config(r) => {
            let of = if r.resource_name.is_empty() { "all brokers" } else { &r.resource_name };
            let is_secret = ResourceType::from_code(r.resource_type).is_none_or(|it| is_sensitive(it.scope(), &r.name));
            let value = r.value.as_deref().map_or("(not set)", |value| if is_secret { "(hidden)" } else { value });
            format!("{of}: {} = {value}", r.name)
        }
        MetadataRecord::ClientQuota(r) => {
            let entity = QuotaEntity::from_record(r).map_or_else(|| "somebody".into(), |entity| entity.to_string());
            let value = if r.remove { "(not set)".into() } else { r.value.to_string() };
            format!("{entity}: {} = {value}", r.key)
        }
        MetadataRecord::UserScramCredential(r) => format!("user {}", r.name),
        MetadataRecord::RemoveUserScramCredential(r) => format!("user {}", r.name),
        MetadataRecord::AccessControlEntry(r) => crate::metadata::acls::from_record(r).to_string(),
        MetadataRecord::RemoveAccessControlEntry(r) => format!("ACL {}", r.id),
        MetadataRecord::FeatureLevel(r) => format!("{} {}", r.name, r.feature_level),
        MetadataRecord::ProducerIds(r) => format!("next {}", r.next_producer_id),
        MetadataRecord::BrokerRegistrationChange(r) => {
            let fencing = match r.fenced {
                1 => " is fenced",
                -1 => " is unfenced",
                _ if r.in_controlled_shutdown != 0 => " is shutting down",
                _ => "",
            };
            format!("broker {}{fencing}", r.broker_id)
        }
        MetadataRecord::FenceBroker(r) => format!("broker {} is fenced", r.id),
        MetadataRecord::UnfenceBroker(r) => format!("broker {} is unfenced", r.id),
        MetadataRecord::RegisterController(r) => format!("controller {}", r.controller_id),
        MetadataRecord::UnregisterController(r) => format!("controller {}", r.controller_id),
        MetadataRecord::ClearElr(r) if r.topic_name.is_empty() => "all topics".into(),
        MetadataRecord::ClearElr(r) => r.topic_name.clone(),
        MetadataRecord::BeginTransaction(r) => r.name.clone().unwrap_or_default(),
        MetadataRecord::AbortTransaction(r) => r.reason.clone().unwrap_or_default(),
        MetadataRecord::NoOp(_) | MetadataRecord::EndTransaction(_) => String::new(),
    }
}

fn changes(r: &PartitionChangeRecord) -> String {
    let mut text = String::new();
    if let Some(replicas) = &r.replicas {
        text += &format!(" on [{}]", list(replicas));
    }
    for (what, ids) in [("adding", &r.adding_replicas), ("removing", &r.removing_replicas)] {
        if let Some(ids) = ids {
            text += &format!(" {what} [{}]", list(ids));
        }
    }
    if r.leader != NO_LEADER_CHANGE {
        text += &format!(" leader {}", leader(r.leader));
    }
    if let Some(isr) = &r.isr {
        text += &format!(" in-sync [{}]", list(isr));
    }
    if let Some(elr) = r.eligible_leader_replicas.as_ref().filter(|elr| !elr.is_empty()) {
        text += &format!(" eligible [{}]", list(elr));
    }
    text
}

fn list(ids: &[i32]) -> String {
    ids.iter().map(i32::to_string).collect::<Vec<_>>().join(" ")
}

fn leader(id: i32) -> String {
    if id < 0 { "nobody".into() } else { NodeId(id).to_string() }
}

#[cfg(test)]
mod tests {
    use lab_protocol::wire::metadata_records::ConfigRecord;

    use super::*;

    #[test]
    fn the_displayed_log_hides_passwords() {
        let shown = |name: &str| {
            let value = Some("42".into());
            let record = ConfigRecord { resource_type: 4, resource_name: "1".into(), name: name.into(), value };
            describe_record(&MetadataRecord::Config(record), &MetadataImage::default())
        };
        assert!(shown("log.retention.ms").ends_with("= 42"));
        assert!(shown("ssl.key.password").ends_with("= (hidden)"));
    }
}
