//! Metadata: lists the brokers, topics and partition leaders, and auto-creates missing topics (`KRaftMetadataCache`,
//! `AutoTopicCreationManager`).

use std::sync::Arc;

use lab_common::sorted::SortedSet;
use lab_protocol::{
    authorize::{Operation, Resource},
    wire::{
        create_topics::{CreatableTopic, CreateTopicsRequest},
        error::ErrorCode,
        frame::request_parts,
        metadata::{
            MetadataRequest, MetadataRequestTopic, MetadataResponse, MetadataResponseBroker, MetadataResponsePartition,
            MetadataResponseTopic,
        },
        records::Records,
    },
};
use lab_runtime::{machine::Ctx, net::assumed_version, reply::Reply};

use super::{Broker, api::Api, controller_requests::Purpose};
use crate::metadata::{
    image::{MetadataImage, TopicImage},
    registration::{NO_LEADER, PartitionRegistration, numbers},
    topic_name,
};

/// The first Metadata version in which a client may request topics by ID. In earlier versions, each requested topic
/// must have a name and a zero ID.
const BY_ID_SINCE: i16 = 12;
/// The first Metadata version that reports LISTENER_NOT_FOUND for a partition whose leader has no endpoint for the
/// listener that the client connected to. Earlier versions report LEADER_NOT_AVAILABLE
/// (`KafkaApis.handleTopicMetadataRequest`).
const LISTENER_NOT_FOUND_SINCE: i16 = 6;
/// The maximum number of topics with an auto-creation request in flight.
const AUTO_CREATED_MAX: usize = 1000;

impl Api for MetadataRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let version = reply.version;
        let image = &broker.image;
        let all = || {
            let shown =
                image.topics().filter(|topic| broker.access(&reply).quietly().may(Resource::Topic(&topic.name)));
            shown.map(|topic| describe(image, topic, &reply)).collect()
        };
        let creates = self.allow_auto_topic_creation && broker.config.auto_create_topics_enable;
        let mut missing = Vec::new();
        let mut topics = match self.topics.map(|topics| requested_topics(topics, version)) {
            Some(Err((error, topics))) => {
                return broker.conns.respond::<Self>(ctx, &reply, &error_response(error, topics));
            }
            None => all(),
            Some(Ok(none)) if none.is_empty() && version == 0 => all(),
            Some(Ok(requested)) => {
                requested.iter().map(|t| broker.topic_metadata(&reply, t, &mut missing)).collect::<Vec<_>>()
            }
        };
        if creates {
            // A client that may not create the topic gets an authorization error instead of UNKNOWN_TOPIC_OR_PARTITION.
            let absent = [ErrorCode::UnknownTopicOrPartition.code(), ErrorCode::InvalidTopicException.code()];
            for topic in topics.iter_mut().filter(|topic| absent.contains(&topic.error_code)) {
                if !topic.name.as_ref().is_some_and(|name| broker.may_create(&reply, name)) {
                    topic.error_code = ErrorCode::TopicAuthorizationFailed.code();
                }
            }
            missing.retain(|name| broker.may_create(&reply, name));
        }
        if self.include_topic_authorized_operations {
            // Operations are reported even for topics that do not exist, but not for unknown topic IDs or unauthorized
            // topics.
            let denied = ErrorCode::TopicAuthorizationFailed.code();
            for topic in topics.iter_mut().filter(|topic| topic.error_code != denied) {
                if let Some(name) = &topic.name {
                    topic.topic_authorized_operations = broker.authorized_operations(&reply, Resource::Topic(name));
                }
            }
        }
        let mut response = MetadataResponse {
            brokers: alive(image, reply.listener_name()).collect(),
            cluster_id: Some(broker.config.cluster_id.clone()),
            controller_id: broker.any_alive_broker(),
            topics,
            ..Default::default()
        };
        if self.include_cluster_authorized_operations {
            response.cluster_authorized_operations = broker.access(&reply).cluster_operations();
        }
        broker.conns.respond::<Self>(ctx, &reply, &response);
        if creates {
            broker.auto_create(ctx, &reply, missing);
        }
    }
}

impl Broker {
    fn topic_metadata(
        &self,
        reply: &Reply,
        requested: &MetadataRequestTopic,
        missing: &mut Vec<String>,
    ) -> MetadataResponseTopic {
        let rejected = |name: Option<String>, error: ErrorCode| MetadataResponseTopic {
            error_code: error.code(),
            topic_id: requested.topic_id,
            is_internal: name.as_deref().is_some_and(is_internal),
            name,
            ..Default::default()
        };
        let Some(name) = &requested.name else {
            return match self.image.topic_by_id(requested.topic_id) {
                Some(topic) if !self.may(reply, Resource::Topic(&topic.name)) => {
                    rejected(None, ErrorCode::TopicAuthorizationFailed)
                }
                Some(topic) => describe(&self.image, topic, reply),
                None => rejected(None, ErrorCode::UnknownTopicId),
            };
        };
        if !self.may(reply, Resource::Topic(name)) {
            let denied = rejected(Some(name.clone()), ErrorCode::TopicAuthorizationFailed);
            return MetadataResponseTopic { is_internal: false, ..denied };
        }
        if let Some(topic) = self.image.topic(name) {
            return describe(&self.image, topic, reply);
        }
        if topic_name::invalid(name).is_some() {
            return rejected(Some(name.clone()), ErrorCode::InvalidTopicException);
        }
        missing.push(name.clone());
        rejected(Some(name.clone()), ErrorCode::UnknownTopicOrPartition)
    }

    /// Whether the principal may auto-create the topic, which requires the same permission as CreateTopics.
    pub(super) fn may_create(&self, reply: &Reply, name: &str) -> bool {
        let access = self.access(reply);
        access.quietly().allows(Operation::Create, Resource::Cluster)
            || access.allows(Operation::Create, Resource::Topic(name))
    }

    /// Asks the controller to create the `missing` topics, with this broker's default partition count and replication
    /// factor. The Metadata response does not wait for the result: as in Kafka since KRaft, the client gets
    /// UNKNOWN_TOPIC_OR_PARTITION and retries.
    fn auto_create(&mut self, ctx: &mut Ctx, reply: &Reply, missing: Vec<String>) {
        let config = Arc::clone(&self.config);
        let topic = |name: String| CreatableTopic {
            name,
            num_partitions: config.num_partitions,
            replication_factor: config.default_replication_factor,
            ..Default::default()
        };
        // With an authorizer, the controller must see the client's principal (`AutoTopicCreationManager`).
        let client = self.authorizer.is_standard().then_some(reply);
        let purpose = if client.is_some() { Purpose::AutoCreateForClient } else { Purpose::AutoCreate };
        self.create_topics_for(ctx, client, missing.into_iter().map(topic).collect(), &purpose);
    }

    /// Sends the controller a CreateTopics request for the `requested` topics, which are internal or auto-created topics.
    /// Skips topics whose creation is already in flight, and any that would exceed `AUTO_CREATED_MAX`.
    pub(super) fn create_topics(&mut self, ctx: &mut Ctx, requested: Vec<CreatableTopic>) {
        self.create_topics_for(ctx, None, requested, &Purpose::AutoCreate);
    }

    /// Like [`Self::create_topics`], on behalf of `client` if one is given. `purpose` receives the topics' names.
    pub(super) fn create_topics_for(
        &mut self,
        ctx: &mut Ctx,
        client: Option<&Reply>,
        mut requested: Vec<CreatableTopic>,
        purpose: &dyn Fn(Vec<String>) -> Purpose,
    ) {
        requested.retain(|topic| !self.creating.contains(&topic.name));
        requested.truncate(AUTO_CREATED_MAX.saturating_sub(self.creating.len()));
        if requested.is_empty() {
            return;
        }
        let names: Vec<String> = requested.iter().map(|t| t.name.clone()).collect();
        let request = CreateTopicsRequest {
            topics: requested,
            timeout_ms: i32::try_from(self.config.request_timeout_ms).unwrap_or(i32::MAX),
            ..Default::default()
        };
        self.creating.extend(names.iter().cloned());
        let deadline = Some(ctx.now.mono.plus_ms(self.config.request_timeout_ms));
        match client {
            Some(reply) => {
                let client_id = reply.client_id.as_deref().unwrap_or_default();
                let parts = request_parts(assumed_version::<CreateTopicsRequest>(), 0, client_id, &request);
                let envelope = self.envelope(reply, Records::Parts(parts).bytes());
                self.channels.forwarding.send(ctx, &envelope, purpose(names), deadline);
            }
            None => self.channels.forwarding.send(ctx, &request, purpose(names), deadline),
        }
    }

    /// Returns the broker ID that responses report as the controller ID: this broker if it is unfenced, otherwise any
    /// unfenced broker, or -1. Any broker will do, because they all forward admin requests.
    pub(super) fn any_alive_broker(&self) -> i32 {
        let me = self.image.broker(self.config.node_id).filter(|b| !b.fenced);
        me.or_else(|| self.image.brokers().find(|b| !b.fenced)).map_or(-1, |b| b.id.0)
    }
}

pub(super) fn is_internal(topic: &str) -> bool {
    matches!(topic, "__consumer_offsets" | "__transaction_state" | "__share_group_state")
}

/// Validates the topics of a Metadata request, and returns them without duplicates. If any topic has an ID, those
/// without one are dropped (`KafkaApis.handleTopicMetadataRequest`). An error fails the whole request, and is returned
/// with the original topics so that the response can list them.
fn requested_topics(
    topics: Vec<MetadataRequestTopic>,
    version: i16,
) -> Result<Vec<MetadataRequestTopic>, (ErrorCode, Vec<MetadataRequestTopic>)> {
    if version < BY_ID_SINCE && topics.iter().any(|t| t.name.is_none() || !t.topic_id.is_zero()) {
        return Err((ErrorCode::InvalidRequest, topics));
    }
    let by_id = topics.iter().any(|t| !t.topic_id.is_zero());
    if !by_id && topics.iter().any(|t| t.name.is_none()) {
        // Kafka fails with an unexpected exception on a topic with neither name nor ID.
        return Err((ErrorCode::UnknownServerError, topics));
    }
    let topics = topics.into_iter().filter(|t| !by_id || !t.topic_id.is_zero());
    let mut seen = SortedSet::new();
    let by_one = topics.map(|t| MetadataRequestTopic { name: t.name.filter(|_| !by_id), ..t });
    Ok(by_one.filter(|t| seen.insert((t.name.clone(), t.topic_id))).collect())
}

/// Builds a response with `error` for each requested topic.
fn error_response(error: ErrorCode, topics: Vec<MetadataRequestTopic>) -> MetadataResponse {
    let topic = |requested: MetadataRequestTopic| MetadataResponseTopic {
        error_code: error.code(),
        name: Some(requested.name.unwrap_or_default()),
        topic_id: requested.topic_id,
        ..Default::default()
    };
    let topics = topics.into_iter().map(topic).collect();
    MetadataResponse { topics, error_code: error.code(), ..Default::default() }
}

fn alive(image: &MetadataImage, listener: &str) -> impl Iterator<Item = MetadataResponseBroker> {
    image.brokers().filter(|b| !b.fenced).filter_map(|b| {
        let endpoint = b.client_endpoint(listener)?;
        Some(MetadataResponseBroker {
            node_id: b.id.0,
            host: endpoint.host.clone(),
            port: i32::from(endpoint.port),
            rack: b.rack.clone(),
        })
    })
}

fn describe(image: &MetadataImage, topic: &TopicImage, reply: &Reply) -> MetadataResponseTopic {
    MetadataResponseTopic {
        name: Some(topic.name.clone()),
        topic_id: topic.id,
        is_internal: is_internal(&topic.name),
        partitions: topic.partitions.iter().map(|(&index, p)| describe_partition(image, index, p, reply)).collect(),
        ..Default::default()
    }
}

fn describe_partition(
    image: &MetadataImage,
    index: i32,
    p: &PartitionRegistration,
    reply: &Reply,
) -> MetadataResponsePartition {
    let version = reply.version;
    let unfenced = |id: i32| image.broker(lab_common::id::NodeId(id)).filter(|b| !b.fenced);
    let is_alive = |id: i32| unfenced(id).is_some_and(|b| b.client_endpoint(reply.listener_name()).is_some());
    let has_leader = is_alive(p.leader);
    let error = match unfenced(p.leader) {
        _ if has_leader => ErrorCode::None,
        Some(_) if version >= LISTENER_NOT_FOUND_SINCE => ErrorCode::ListenerNotFound,
        _ => ErrorCode::LeaderNotAvailable,
    };
    // Version 0 lists only live replicas.
    let list =
        |ids: &[lab_common::id::NodeId]| numbers(ids).into_iter().filter(|&id| version > 0 || is_alive(id)).collect();
    MetadataResponsePartition {
        error_code: error.code(),
        partition_index: index,
        leader_id: if has_leader { p.leader } else { NO_LEADER },
        leader_epoch: p.leader_epoch,
        replica_nodes: list(&p.replicas),
        isr_nodes: list(&p.isr),
        offline_replicas: numbers(&p.replicas)
            .into_iter()
            .filter(|&id| !is_alive(id) || p.is_lost(lab_common::id::NodeId(id)))
            .collect(),
    }
}
