//! Share group invariants (KIP-932), judged by the requests and responses at each broker: one member holds a record at
//! a time, an acknowledged record is not delivered again, the delivery count limit holds, and no record is left out.
//!
//! A broker acquires records at some moment between a request and its response, so each check allows for that.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use lab_common::{
    id::{ConnId, NodeId, TopicPartition},
    time::Time,
};
use lab_protocol::wire::{
    alter_share_group_offsets::AlterShareGroupOffsetsRequest,
    api::ApiKey,
    batch::Record,
    delete_groups::DeleteGroupsRequest,
    delete_share_group_offsets::DeleteShareGroupOffsetsRequest,
    frame::{decode_body, parse_request, parse_response, peek_correlation_id},
    share_acknowledge::ShareAcknowledgeRequest,
    share_fetch::{AcknowledgementBatch, AcquiredRecords, FINAL_EPOCH, RELEASE, RENEW, ShareFetchRequest},
};
use lab_server::{broker::Broker, metadata::image::ConfigResource, replica::PartitionKey, share::SHARE_STATE_TOPIC};
use lab_storage::disk::MemDisk;

use super::{Exemption, Findings, losses::Losses};

#[derive(Clone, Debug, Default)]
pub(super) struct Shares {
    /// The pending requests, by broker, connection and correlation ID.
    requests: BTreeMap<(NodeId, ConnId, i32), Request>,
    /// The group and member of each connection on which a share request has arrived.
    members: BTreeMap<(NodeId, ConnId), (String, String)>,
    partitions: BTreeMap<(String, PartitionKey), History>,
    /// The groups whose state an administrator may have reset or deleted.
    reset: BTreeSet<String>,
}

/// A request that has not been answered yet.
#[derive(Clone, Debug)]
struct Request {
    api_key: ApiKey,
    version: i16,
    at: Time,
    /// The broker's leader epochs when the request arrived.
    leader_epochs: BTreeMap<PartitionKey, i32>,
    /// The records that the member held, and for which it ends the delivery for good.
    completes: Vec<(PartitionKey, i64)>,
}

#[derive(Clone, Debug, Default)]
struct History {
    delivered: BTreeSet<i64>,
    holds: BTreeMap<i64, Hold>,
    /// The leader epoch and arrival time of the request that successfully acknowledged each offset.
    completed: BTreeMap<i64, (i32, Time)>,
}

/// A member's lock on a record, which certainly lasts until `until`.
#[derive(Clone, Debug)]
struct Hold {
    broker: NodeId,
    leader_epoch: i32,
    member: String,
    until: Time,
}

impl Shares {
    pub(super) fn request(&mut self, (id, broker): (NodeId, &Broker), conn: ConnId, frame: &Bytes, now: Time) {
        const WATCHED: [ApiKey; 5] = [
            ApiKey::ShareFetch,
            ApiKey::ShareAcknowledge,
            ApiKey::AlterShareGroupOffsets,
            ApiKey::DeleteShareGroupOffsets,
            ApiKey::DeleteGroups,
        ];
        if !WATCHED.iter().any(|key| frame.starts_with(&key.code().to_be_bytes())) {
            return;
        }
        let Ok((head, body)) = parse_request(frame) else { return };
        let (api_key, version) = (head.api_key, head.api_version);
        self.reset.extend(reset_groups(api_key, version, &body));
        let Some((group, member, epoch, batches)) = acknowledgements(api_key, version, &body) else { return };
        let mut completes = Vec::new();
        for (key, batch) in batches {
            let Some(history) =
                self.partitions.get_mut(&(group.clone(), key)).filter(|_| batch.first_offset <= batch.last_offset)
            else {
                continue;
            };
            let kind = |offset: i64| {
                batch.acknowledge_types.get((offset - batch.first_offset) as usize).or(batch.acknowledge_types.first())
            };
            let ended = history.holds.extract_if(batch.first_offset..=batch.last_offset, |offset, hold| {
                hold.member == member && kind(*offset) != Some(&RENEW)
            });
            completes.extend(
                ended
                    .filter(|(offset, hold)| hold.until > now && kind(*offset) != Some(&RELEASE))
                    .map(|(offset, _)| (key, offset)),
            );
        }
        let leader_epochs =
            broker.replicas().partitions().map(|partition| (partition.key, partition.leader_epoch())).collect();
        self.members.insert((id, conn), (group, member));
        if epoch == FINAL_EPOCH {
            self.release(id, conn);
        }
        self.requests
            .insert((id, conn, head.correlation_id), Request { api_key, version, at: now, leader_epochs, completes });
    }

    pub(super) fn response(
        &mut self,
        (id, broker): (NodeId, &Broker),
        conn: ConnId,
        frame: &Bytes,
        (now, losses): (Time, &Losses),
        found: &mut Findings,
    ) {
        let request =
            peek_correlation_id(frame).and_then(|correlation_id| self.requests.remove(&(id, conn, correlation_id)));
        let (Some(request), Some((group, member))) = (request, self.members.get(&(id, conn))) else {
            return;
        };
        let (lock_ms, results) = results(&request, frame);
        let limit = broker
            .image()
            .config(&ConfigResource::group(group.as_str()), "share.delivery.count.limit")
            .and_then(|it| it.parse().ok());
        let limit = limit.unwrap_or(broker.config().group_share_delivery_count_limit);
        for (key, is_acknowledged, acquired) in results {
            let history = self.partitions.entry((group.clone(), key)).or_default();
            history.delivered.extend(acquired.iter().flat_map(|range| range.first_offset..=range.last_offset));
            // If the leader epoch changed meanwhile, it is not known in which one the broker acted.
            let replica =
                broker.replicas().get(key).filter(|it| request.leader_epochs.get(&key) == Some(&it.leader_epoch()));
            let Some((name, leader_epoch)) = replica.map(|it| (&it.name, it.leader_epoch())) else { continue };
            let completes = request.completes.iter().filter(|(of, _)| *of == key && is_acknowledged);
            history.completed.extend(completes.map(|(_, offset)| (*offset, (leader_epoch, request.at))));
            for AcquiredRecords { first_offset, last_offset, delivery_count } in acquired {
                let what = |offset| format!("broker {id} delivered {offset} of {name} to {member} of {group}");
                if delivery_count > limit {
                    found.add(
                        "a record is delivered at most as often as the limit allows",
                        format!("{}, attempt {delivery_count}", what(first_offset)),
                    );
                }
                // A deposed leader does not know of its successor's acknowledgements.
                let mut completed = history.completed.range(first_offset..=last_offset);
                if let Some((offset, _)) = completed.find(|(_, (epoch, at))| *epoch <= leader_epoch && *at < request.at)
                    && !self.reset.contains(group)
                    && !found.waive(Exemption::LostShareState, has_lost_state(losses, group, name))
                {
                    found.add("an acknowledged record is not delivered again", what(*offset));
                }
                let hold =
                    Hold { broker: id, leader_epoch, member: member.clone(), until: request.at.plus_ms(lock_ms) };
                for offset in (first_offset..=last_offset).filter(|_| hold.until > now) {
                    let other = history.holds.insert(offset, hold.clone());
                    if let Some(other) = other.filter(|other| other.leader_epoch == leader_epoch && other.until > now) {
                        found.add(
                            "one member holds a record at a time",
                            format!("{}, while {} holds it", what(offset), other.member),
                        );
                    }
                }
            }
        }
    }

    /// Checks that each group that starts from the earliest offset has received every record that precedes its last
    /// delivery. Transactional records are left out, because they may have been aborted. So are records that an earlier
    /// leader may have compacted away.
    pub(super) fn check_quiescent(&self, broker: &Broker, disk: &MemDisk, losses: &Losses, found: &mut Findings) {
        for ((group, key), History { delivered, .. }) in &self.partitions {
            let reset = broker.image().config(&ConfigResource::group(group.as_str()), "share.auto.offset.reset");
            let replica =
                broker.replicas().get(*key).filter(|it| it.leadership().is_some() && reset == Some("earliest"));
            let (Some(replica), Some(&last)) = (replica.filter(|_| !self.reset.contains(group)), delivered.last())
            else {
                continue;
            };
            let start = replica.log.log_start_offset();
            let batches = replica.log.read_batches(disk, start, usize::MAX).unwrap_or_default();
            let records = batches
                .iter()
                .filter(|batch| !batch.header.is_transactional())
                .flat_map(|batch| batch.records().flatten());
            let is_removable = |record: &Record| {
                let mut all = batches.iter().flat_map(|batch| batch.records().flatten());
                replica.settings.log.compacted
                    && (record.value.is_none() || all.any(|it| it.offset > record.offset && it.key == record.key))
            };
            let mut missing =
                records.filter(|it| (start..last).contains(&it.offset) && !delivered.contains(&it.offset));
            if let Some(offset) = missing.find(|it| !is_removable(it)).map(|it| it.offset)
                && !found.waive(Exemption::LostShareState, has_lost_state(losses, group, &replica.name))
            {
                found.add(
                    "a share group leaves nothing out",
                    format!("{group} never received {offset} of {}", replica.name),
                );
            }
        }
    }

    /// Ends the holds of the member that uses `conn`, whose share session may have ended.
    fn release(&mut self, id: NodeId, conn: ConnId) {
        let Some((_, member)) = self.members.get(&(id, conn)) else { return };
        self.partitions
            .values_mut()
            .for_each(|history| history.holds.retain(|_, hold| hold.broker != id || hold.member != *member));
    }

    pub(super) fn closed(&mut self, id: NodeId, conn: ConnId) {
        self.release(id, conn);
        self.members.remove(&(id, conn));
        self.requests.retain(|&(node, of, _), _| (node, of) != (id, conn));
    }

    pub(super) fn ended(&mut self, id: NodeId) {
        self.members.retain(|(node, _), _| *node != id);
        self.requests.retain(|(node, ..), _| *node != id);
        self.partitions.values_mut().for_each(|history| history.holds.retain(|_, hold| hold.broker != id));
    }
}

/// Whether an unclean election lost records of the partition, of the share state, or of the group, whose partitions
/// are then initialized again.
fn has_lost_state(losses: &Losses, group: &str, name: &TopicPartition) -> bool {
    losses.lost_from(name).next().is_some()
        || losses.affects_group_write(group, -1)
        || losses.end_at_loss(name, |lost| lost.topic == SHARE_STATE_TOPIC) > 0
}

fn reset_groups(api_key: ApiKey, version: i16, body: &Bytes) -> Vec<String> {
    let groups = match api_key {
        ApiKey::AlterShareGroupOffsets => {
            decode_body(version, body).map(|it: AlterShareGroupOffsetsRequest| vec![it.group_id])
        }
        ApiKey::DeleteShareGroupOffsets => {
            decode_body(version, body).map(|it: DeleteShareGroupOffsetsRequest| vec![it.group_id])
        }
        ApiKey::DeleteGroups => decode_body(version, body).map(|it: DeleteGroupsRequest| it.groups_names),
        _ => Ok(Vec::new()),
    };
    groups.unwrap_or_default()
}

type Batches = Vec<(PartitionKey, AcknowledgementBatch)>;

/// Returns the group, member, session epoch and acknowledgements of a ShareFetch or ShareAcknowledge request.
fn acknowledgements(api_key: ApiKey, version: i16, body: &Bytes) -> Option<(String, String, i32, Batches)> {
    macro_rules! read {
        ($request:ident) => {{
            let request: $request = decode_body(version, body).ok()?;
            let mut batches = Vec::new();
            for topic in request.topics {
                for part in topic.partitions {
                    let key = PartitionKey { topic_id: topic.topic_id, partition: part.partition_index };
                    batches.extend(part.acknowledgement_batches.into_iter().map(|batch| (key, batch)));
                }
            }
            Some((request.group_id?, request.member_id?, request.share_session_epoch, batches))
        }};
    }
    match api_key {
        ApiKey::ShareFetch => read!(ShareFetchRequest),
        ApiKey::ShareAcknowledge => read!(ShareAcknowledgeRequest),
        _ => None,
    }
}

/// Returns the response's lock duration, and for each partition whether its acknowledgements succeeded and what it
/// delivered.
fn results(request: &Request, frame: &Bytes) -> (u64, Vec<(PartitionKey, bool, Vec<AcquiredRecords>)>) {
    let mut results = Vec::new();
    if request.api_key == ApiKey::ShareAcknowledge {
        for topic in parse_response::<ShareAcknowledgeRequest>(request.version, frame)
            .into_iter()
            .flat_map(|(_, it)| it.responses)
        {
            let key = |partition| PartitionKey { topic_id: topic.topic_id, partition };
            results.extend(topic.partitions.iter().map(|it| (key(it.partition_index), it.error_code == 0, Vec::new())));
        }
        return (0, results);
    }
    let Ok((_, response)) = parse_response::<ShareFetchRequest>(request.version, frame) else { return (0, results) };
    for topic in response.responses {
        let key = |partition| PartitionKey { topic_id: topic.topic_id, partition };
        results.extend(
            topic
                .partitions
                .into_iter()
                .map(|it| (key(it.partition_index), it.acknowledge_error_code == 0, it.acquired_records)),
        );
    }
    (u64::try_from(response.acquisition_lock_timeout_ms).unwrap_or(0), results)
}
