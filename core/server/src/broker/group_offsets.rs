//! OffsetCommit, OffsetFetch and OffsetDelete. The broker resolves topics by name or ID, and the group coordinator does
//! the rest (`KafkaApis.handleOffsetCommitRequest`, `handleOffsetFetchRequest`, `handleOffsetDeleteRequest`).

use lab_common::{id::Uuid, order::Order};
use lab_protocol::{
    authorize::Resource,
    wire::{
        error::ErrorCode,
        offset_commit::{
            OffsetCommitRequest, OffsetCommitRequestTopic, OffsetCommitResponse, OffsetCommitResponsePartition,
            OffsetCommitResponseTopic,
        },
        offset_delete::{
            OffsetDeleteRequest, OffsetDeleteResponse, OffsetDeleteResponsePartition, OffsetDeleteResponseTopic,
        },
        offset_fetch::{
            OffsetFetchRequest, OffsetFetchRequestGroup, OffsetFetchRequestTopics, OffsetFetchResponse,
            OffsetFetchResponseGroup, OffsetFetchResponsePartition, OffsetFetchResponseTopic,
        },
    },
};
use lab_runtime::{machine::Ctx, reply::Reply};

use super::{
    Broker,
    api::{Api, Guarded},
};

/// The first OffsetCommit and OffsetFetch version that identifies topics by ID (KIP-848).
const BY_ID_SINCE: i16 = 10;
/// The first OffsetFetch version with several groups in one request (KIP-709).
const BATCHED_SINCE: i16 = 8;
/// The first OffsetFetch version whose response has a top-level error code.
const TOP_LEVEL_ERROR_SINCE: i16 = 2;

impl Api for OffsetCommitRequest {
    fn handle(mut self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let by_id = reply.version >= BY_ID_SINCE;
        let mut response = OffsetCommitResponse::default();
        for topic in &mut self.topics {
            let known = broker.resolve(by_id, &mut topic.name, &mut topic.topic_id);
            let is_named = known.is_some() || !by_id;
            let denied = is_named && !broker.may(&reply, Resource::Topic(&topic.name));
            let known_partitions = known.and_then(|()| broker.image.topic_by_id(topic.topic_id)).map(|t| &t.partitions);
            let check = |partition: i32| match known_partitions {
                _ if denied => ErrorCode::TopicAuthorizationFailed,
                None if by_id => ErrorCode::UnknownTopicId,
                Some(partitions) if partitions.contains_key(&partition) => ErrorCode::None,
                _ => ErrorCode::UnknownTopicOrPartition,
            };
            let partitions = topic.partitions.iter().map(|p| OffsetCommitResponsePartition {
                partition_index: p.partition_index,
                error_code: check(p.partition_index).code(),
            });
            response.topics.push(OffsetCommitResponseTopic {
                name: topic.name.clone(),
                topic_id: topic.topic_id,
                partitions: partitions.collect(),
            });
        }
        if response.topics.iter().flat_map(|t| &t.partitions).all(|p| p.error_code != 0) {
            return broker.respond_offset_commit(ctx, &reply, response);
        }
        broker.groups.offset_commit(ctx, &broker.image, reply, &self, response);
    }
}

impl Guarded for OffsetCommitRequest {
    fn needs(&self, _version: i16) -> Option<Resource<'_>> {
        Some(Resource::Group(&self.group_id))
    }

    fn reject(&self, _version: i16, error: ErrorCode) -> OffsetCommitResponse {
        let partition = |partition_index| OffsetCommitResponsePartition { partition_index, error_code: error.code() };
        let topic = |topic: &OffsetCommitRequestTopic| OffsetCommitResponseTopic {
            name: topic.name.clone(),
            topic_id: topic.topic_id,
            partitions: topic.partitions.iter().map(|p| partition(p.partition_index)).collect(),
        };
        OffsetCommitResponse { topics: self.topics.iter().map(topic).collect(), ..Default::default() }
    }
}

impl Api for OffsetFetchRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let by_id = reply.version >= BY_ID_SINCE;
        let mut groups = self.groups;
        if reply.version < BATCHED_SINCE {
            let topic = |t: lab_protocol::wire::offset_fetch::OffsetFetchRequestTopic| OffsetFetchRequestTopics {
                name: t.name,
                partition_indexes: t.partition_indexes,
                ..Default::default()
            };
            let topics = self.topics.map(|topics| topics.into_iter().map(topic).collect());
            groups = vec![OffsetFetchRequestGroup { group_id: self.group_id, topics, ..Default::default() }];
        }
        for topic in groups.iter_mut().flat_map(|g| g.topics.iter_mut().flatten()) {
            broker.resolve(by_id, &mut topic.name, &mut topic.topic_id);
        }
        if groups.is_empty() {
            return broker.respond_offset_fetch(ctx, &reply, Vec::new());
        }
        let sender = reply.clone();
        let access = broker.authorizer.access(&broker.image, &sender);
        let may = |what: Resource<'_>| access.may(what);
        broker.groups.offset_fetch(ctx, &broker.image, reply, &groups, self.require_stable, &may);
    }
}

impl Api for OffsetDeleteRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let mut response = OffsetDeleteResponse::default();
        for topic in &self.topics {
            let known = broker.image.topic(&topic.name);
            let denied = !broker.may(&reply, Resource::Topic(&topic.name));
            let is_known = |p: i32| known.is_some_and(|t| t.partitions.contains_key(&p));
            let partitions = topic.partitions.iter().map(|p| OffsetDeleteResponsePartition {
                partition_index: p.partition_index,
                error_code: match is_known(p.partition_index) {
                    _ if denied => ErrorCode::TopicAuthorizationFailed.code(),
                    true => 0,
                    false => ErrorCode::UnknownTopicOrPartition.code(),
                },
            });
            let partitions = partitions.collect();
            response.topics.push(OffsetDeleteResponseTopic { name: topic.name.clone(), partitions });
        }
        broker.groups.offset_delete(ctx, &broker.image, reply, &self, response);
    }
}

impl Guarded for OffsetDeleteRequest {
    fn needs(&self, _version: i16) -> Option<Resource<'_>> {
        Some(Resource::Group(&self.group_id))
    }

    fn reject(&self, _version: i16, error: ErrorCode) -> OffsetDeleteResponse {
        OffsetDeleteResponse { error_code: error.code(), ..Default::default() }
    }
}

impl Broker {
    pub(super) fn respond_offset_commit(&mut self, ctx: &mut Ctx, reply: &Reply, mut response: OffsetCommitResponse) {
        let by_id = reply.version >= BY_ID_SINCE;
        let is_known = |topic: &OffsetCommitResponseTopic| match by_id {
            true => self.image.topic_by_id(topic.topic_id).is_some(),
            false => self.image.topic(&topic.name).is_some(),
        };
        let is_denied = |name: &str| !self.access(reply).quietly().may(Resource::Topic(name));
        let topics =
            response.topics.into_iter().filter(|t| !t.partitions.is_empty() || !is_known(t) || is_denied(&t.name));
        let topics = topics.map(|t| ((t.name, t.topic_id), t.partitions)).collect();
        let topics = rejected_first(topics, |p| p.error_code).into_iter();
        let topic = |((name, topic_id), partitions)| OffsetCommitResponseTopic { name, topic_id, partitions };
        response.topics = topics.map(topic).collect();
        self.conns.respond::<OffsetCommitRequest>(ctx, reply, &response);
    }

    /// Sends an OffsetFetch response with the results in `groups`. Request versions before 8 cover only one group, so
    /// for those versions the result is converted to the single-group format.
    pub(super) fn respond_offset_fetch(
        &mut self,
        ctx: &mut Ctx,
        reply: &Reply,
        mut groups: Vec<OffsetFetchResponseGroup>,
    ) {
        if reply.version >= TOP_LEVEL_ERROR_SINCE {
            groups.iter_mut().filter(|g| g.error_code != 0).for_each(|g| g.topics.clear());
        }
        if reply.version >= BY_ID_SINCE {
            for topic in groups.iter_mut().flat_map(|g| &mut g.topics) {
                if let Some(id) = self.image.topic_id(&topic.name) {
                    topic.topic_id = id;
                } else {
                    let unknown = ErrorCode::UnknownTopicId.code();
                    topic.partitions.iter_mut().for_each(|p| p.error_code = unknown);
                }
            }
            // Kafka lists unknown topics last.
            groups.iter_mut().for_each(|g| g.topics.order_by_key(|topic| self.image.topic_id(&topic.name).is_none()));
        }
        let response = if reply.version >= BATCHED_SINCE {
            OffsetFetchResponse { groups, ..Default::default() }
        } else {
            let group = groups.pop().unwrap_or_default();
            let of_all = if reply.version >= TOP_LEVEL_ERROR_SINCE { group.error_code } else { 0 };
            let topics = group.topics.into_iter().map(|topic| OffsetFetchResponseTopic {
                name: topic.name,
                partitions: topic
                    .partitions
                    .into_iter()
                    .map(|p| OffsetFetchResponsePartition {
                        partition_index: p.partition_index,
                        committed_offset: p.committed_offset,
                        committed_leader_epoch: p.committed_leader_epoch,
                        metadata: p.metadata,
                        error_code: p.error_code,
                    })
                    .collect(),
            });
            OffsetFetchResponse { topics: topics.collect(), error_code: of_all, ..Default::default() }
        };
        self.conns.respond::<OffsetFetchRequest>(ctx, reply, &response);
    }

    pub(super) fn respond_offset_delete(&mut self, ctx: &mut Ctx, reply: &Reply, mut response: OffsetDeleteResponse) {
        let is_known = |topic: &OffsetDeleteResponseTopic| self.image.topic(&topic.name).is_some();
        let is_denied = |name: &str| !self.access(reply).quietly().may(Resource::Topic(name));
        let topics =
            response.topics.into_iter().filter(|t| !t.partitions.is_empty() || !is_known(t) || is_denied(&t.name));
        let topics = topics.map(|t| (t.name, t.partitions)).collect();
        let topics = rejected_first(topics, |p| p.error_code).into_iter();
        response.topics = topics.map(|(name, partitions)| OffsetDeleteResponseTopic { name, partitions }).collect();
        self.conns.respond::<OffsetDeleteRequest>(ctx, reply, &response);
    }

    /// Completes a topic's name and ID from the metadata. If `by_id` is set, looks up `id` and overwrites `name`.
    /// Otherwise looks up `name` and overwrites `id`. Returns `None` if the topic is unknown.
    pub(super) fn resolve(&self, by_id: bool, name: &mut String, id: &mut Uuid) -> Option<()> {
        if by_id {
            name.clone_from(&self.image.topic_by_id(*id)?.name);
        } else {
            *id = self.image.topic_id(name)?;
        }
        Some(())
    }
}

/// Reorders the results of an OffsetCommit or OffsetDelete response as Kafka does
/// (`OffsetCommitResponse.Builder.merge`, `OffsetDeleteResponse.Builder.merge`).
///
/// Unauthorized or unknown partitions and empty topics come first, and repeated topics are merged. If there is nothing
/// to put first, `topics` is returned unchanged.
fn rejected_first<Topic, Part>(topics: Vec<(Topic, Vec<Part>)>, error_code: fn(&Part) -> i16) -> Vec<(Topic, Vec<Part>)>
where
    Topic: Clone + PartialEq,
{
    let before_it = [
        ErrorCode::TopicAuthorizationFailed.code(),
        ErrorCode::UnknownTopicOrPartition.code(),
        ErrorCode::UnknownTopicId.code(),
    ];
    let is_rejected = |part: &Part| before_it.contains(&error_code(part));
    if !topics.iter().any(|(_, parts)| parts.is_empty() || parts.iter().any(is_rejected)) {
        return topics;
    }
    let mut rejected = Vec::new();
    let mut others = Vec::new();
    for (topic, parts) in topics {
        if parts.is_empty() {
            rejected.push((topic.clone(), None));
        }
        for part in parts {
            let list = if is_rejected(&part) { &mut rejected } else { &mut others };
            list.push((topic.clone(), Some(part)));
        }
    }
    let mut merged: Vec<(Topic, Vec<Part>)> = Vec::new();
    for (topic, part) in rejected.into_iter().chain(others) {
        match merged.iter_mut().find(|(known, _)| *known == topic) {
            Some((_, parts)) => parts.extend(part),
            None => merged.push((topic, part.into_iter().collect())),
        }
    }
    merged
}
