//! Deleted offsets stay deleted: after DeleteGroups or OffsetDelete succeeds, no coordinator has an offset that was written
//! before the request, even if a transaction commits it later. Every offset also belongs to a group.

use bytes::Bytes;
use lab_common::{
    id::{ConnId, NodeId, TopicPartition},
    sorted::SortedMap,
};
use lab_protocol::wire::{
    api::ApiKey,
    delete_groups::DeleteGroupsRequest,
    frame::{decode_body, parse_request, parse_response, peek_correlation_id},
    offset_delete::OffsetDeleteRequest,
};
use lab_server::{
    broker::Broker,
    group::{OFFSETS_TOPIC, Shard},
};

use super::{Exemption, Findings, losses::Losses, rewinds::Rewinds};

#[derive(Clone, Debug, Default)]
pub(super) struct Deletions {
    /// The DeleteGroups and OffsetDelete requests that have no response yet, by broker and connection. They are kept so
    /// that the checker can tell what a successful response deleted.
    requests: SortedMap<(NodeId, ConnId), Request>,
    /// The successful deletions of committed offsets, by (group, partition); a partition of `None` means the whole
    /// group. The value is the end of the group's `__consumer_offsets` log when the request arrived. Commits before
    /// that position must not reappear.
    done: SortedMap<(String, Option<TopicPartition>), Position>,
    /// The groups that the pending requests name. A deletion can take effect although its response is lost or reports a
    /// timeout, so the checker looks for the effect at the coordinator.
    targets: Vec<Target>,
}

/// A group's state when a request to delete it or its offsets arrived.
#[derive(Clone, Debug)]
struct Target {
    broker: NodeId,
    conn: ConnId,
    group: String,
    leader_epoch: i32,
    generation: Option<i32>,
    /// Each partition with an offset, and the offset below which the group may have processed its records.
    offsets: Vec<(TopicPartition, i64)>,
}

#[derive(Clone, Debug)]
struct Request {
    api_key: ApiKey,
    version: i16,
    correlation_id: i32,
    groups: SortedMap<String, Position>,
}

/// The state of a group's `__consumer_offsets` partition when a DeleteGroups or OffsetDelete request arrives. Commits
/// below `log_end_offset` came before the request, so they must never reappear once it has deleted them.
#[derive(Clone, Copy, Debug)]
pub(super) struct Position {
    leader_epoch: i32,
    pub(super) log_end_offset: i64,
    had_open_transaction: bool,
}

impl Deletions {
    pub(super) fn request(&mut self, id: NodeId, broker: &Broker, conn: ConnId, frame: &Bytes, losses: &Losses) {
        let is_deletion = |key: ApiKey| frame.starts_with(&key.code().to_be_bytes());
        if !is_deletion(ApiKey::DeleteGroups) && !is_deletion(ApiKey::OffsetDelete) {
            return;
        }
        let Ok((head, body)) = parse_request(frame) else { return };
        let (api_key, version, correlation_id) = (head.api_key, head.api_version, head.correlation_id);
        let groups = match api_key {
            ApiKey::DeleteGroups => decode_body(version, &body).map(|it: DeleteGroupsRequest| it.groups_names),
            _ => decode_body(version, &body).map(|it: OffsetDeleteRequest| vec![it.group_id]),
        };
        let groups = groups.into_iter().flatten().filter_map(|group| position(broker, &group).map(|at| (group, at)));
        let groups: SortedMap<String, Position> = groups.collect();
        for (group, &Position { leader_epoch, .. }) in &groups {
            let Some(shard) = shard(broker, group, leader_epoch, losses) else { continue };
            let topics = broker.image().topics();
            let partitions =
                topics.flat_map(|it| it.partitions.keys().map(|&index| TopicPartition::new(&it.name, index)));
            let processed = |partition: &TopicPartition| match shard.offsets().is_unstable(group, partition) {
                true => Some(losses.high_watermark(partition)),
                false => shard.offsets().get(group, partition, true).map(|it| it.offset),
            };
            let offsets =
                partitions.filter_map(|partition| processed(&partition).map(|end| (partition, end))).collect();
            let (group, generation) = (group.clone(), generation(shard, group));
            self.targets.push(Target { broker: id, conn, group, leader_epoch, generation, offsets });
        }
        self.requests.insert((id, conn), Request { api_key, version, correlation_id, groups });
    }

    /// Reports to `rewinds` what the pending requests have deleted on broker `id`.
    pub(super) fn observe(&mut self, id: NodeId, broker: &Broker, losses: &Losses, rewinds: &mut Rewinds) {
        for target in self.targets.iter().filter(|target| target.broker == id) {
            let group = &target.group;
            let Some(shard) = shard(broker, group, target.leader_epoch, losses) else { continue };
            if let Some(reached) = target.generation.filter(|_| generation(shard, group) < target.generation) {
                rewinds.group_deleted(group, reached);
            }
            let offsets = shard.offsets();
            for (partition, end) in &target.offsets {
                if offsets.get(group, partition, true).is_none() && !offsets.is_unstable(group, partition) {
                    rewinds.rewind((group.clone(), partition.clone()), Exemption::DeletedOffsets, *end);
                }
            }
        }
        self.targets.retain(|target| target.broker != id || self.requests.contains_key(&(id, target.conn)));
    }

    pub(super) fn closed(&mut self, id: NodeId, conn: ConnId) {
        self.requests.remove(&(id, conn));
    }

    pub(super) fn response(&mut self, id: NodeId, conn: ConnId, frame: &Bytes, found: &mut Findings) {
        if self.requests.get(&(id, conn)).is_none_or(|it| Some(it.correlation_id) != peek_correlation_id(frame)) {
            return;
        }
        let Some(request) = self.requests.remove(&(id, conn)) else { return };
        for (group, partition) in request.deleted(frame) {
            let Some(&position) = request.groups.get(&group) else { continue };
            if position.had_open_transaction {
                found.cover("a deletion of offsets in an open transaction");
            }
            self.done.insert((group, partition), position);
        }
    }

    /// Discards the pending deletion requests of broker `id`, whose process has exited.
    pub(super) fn ended(&mut self, id: NodeId) {
        self.requests.retain(|(node, _), _| *node != id);
        self.targets.retain(|target| target.broker != id);
    }

    pub(super) fn check(&self, id: NodeId, broker: &Broker, losses: &Losses, found: &mut Findings) {
        for (_, context) in broker.groups().contexts().filter(|(_, context)| context.is_active()) {
            let offsets = context.shard.offsets();
            for group in offsets.groups().filter(|group| !context.shard.has_group(group)) {
                found.add("every offset belongs to a group", format!("broker {id} has offsets of {group}"));
            }
            // A deposed coordinator may have missed the deletion, and an unclean election may have lost it.
            let known = self.done.iter().filter(|(_, at)| at.leader_epoch <= context.leader_epoch);
            for ((group, deleted), position) in known {
                for (partition, offset) in offsets.of(group, true) {
                    let is_back =
                        offset.at < position.log_end_offset && deleted.as_ref().is_none_or(|it| it == partition);
                    let is_lost = || losses.affects_group_write(group, position.leader_epoch);
                    if is_back && !found.waive(Exemption::LostGroupState, is_lost()) {
                        let detail = format!("broker {id} has offset {} of {group} in {partition}", offset.offset);
                        found.add("deleted offsets stay deleted", detail);
                    }
                }
            }
        }
    }
}

impl Request {
    /// Parses the response `frame` and returns each successful deletion as (group, partition). The partition is `None`
    /// if the whole group was deleted.
    fn deleted(&self, frame: &Bytes) -> Vec<(String, Option<TopicPartition>)> {
        if self.api_key == ApiKey::DeleteGroups {
            let Ok((_, response)) = parse_response::<DeleteGroupsRequest>(self.version, frame) else {
                return Vec::new();
            };
            return response
                .results
                .into_iter()
                .filter(|it| it.error_code == 0)
                .map(|it| (it.group_id, None))
                .collect();
        }
        let response = parse_response::<OffsetDeleteRequest>(self.version, frame).ok().map(|(_, response)| response);
        let (Some(response), Some(group)) = (response.filter(|it| it.error_code == 0), self.groups.keys().next())
        else {
            return Vec::new();
        };
        let partitions = response.topics.iter().flat_map(|topic| {
            let deleted = topic.partitions.iter().filter(|it| it.error_code == 0);
            deleted.map(|it| TopicPartition::new(topic.name.as_str(), it.partition_index))
        });
        partitions.map(|partition| (group.clone(), Some(partition))).collect()
    }
}

/// Returns the coordinator state that holds `group`, if this broker is its coordinator in `leader_epoch`.
fn shard<'a>(broker: &'a Broker, group: &str, leader_epoch: i32, losses: &Losses) -> Option<&'a Shard> {
    let partition = losses.offsets_partition(group).partition;
    let (_, context) = broker.groups().contexts().find(|(index, _)| *index == partition)?;
    (context.is_active() && context.leader_epoch == leader_epoch).then_some(&context.shard)
}

fn generation(shard: &Shard, group: &str) -> Option<i32> {
    shard.epochs().find(|(id, _)| *id == group).map(|(_, generation)| generation)
}

/// Returns the leader epoch and log end offset of the group's `__consumer_offsets` partition, and whether the group has
/// offsets in an open transaction. Returns `None` if this broker does not coordinate the group.
pub(super) fn position(broker: &Broker, group: &str) -> Option<Position> {
    let (index, context) = broker.groups().contexts().find(|(_, it)| it.is_active() && it.shard.has_group(group))?;
    let name = TopicPartition::new(OFFSETS_TOPIC, index);
    let replica = broker.replicas().partitions().find(|partition| partition.name == name)?;
    Some(Position {
        leader_epoch: context.leader_epoch,
        log_end_offset: replica.log.log_end_offset(),
        had_open_transaction: context.shard.offsets().has_unstable(group),
    })
}
