//! Fetch: serves consumers and follower replicas.
//!
//! Reading the log, and delaying the response until there is enough data, are in `replica/fetch.rs`.

use bytes::Bytes;
use lab_common::{bug, id::NodeId};
use lab_protocol::{
    authorize::Resource,
    wire::{
        error::ErrorCode,
        fetch::{FetchPartition, FetchRequest, FetchResponse, FetchTopic, FetchableTopicResponse, PartitionData},
        records::Records,
    },
};
use lab_runtime::{machine::Ctx, reply::Reply};

use super::{Broker, api::Api};
use crate::replica::{
    fetch::{FetchPlan, PlannedPartition, Replica},
    refill::REFILL_EPOCH,
    selector::ClientLocation,
    session::{self, AuthorizedFor, Requester},
};

const BY_ID_SINCE: i16 = 13;
/// The first Fetch version in which a follower sends its broker ID and broker epoch in the request's `ReplicaState`
/// field (KIP-903).
const REPLICA_STATE_SINCE: i16 = 15;

impl Api for FetchRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let version = reply.version;
        let replica = follower(&self, version);
        // Any client can claim to be a follower, but only an authorized one is exempt from quotas.
        if let Some(replica) = replica.filter(|_| broker.access(&reply).quietly().may(Resource::Cluster)) {
            broker.conns.identify(ctx, reply.conn, replica.id);
            broker.conns.exempt(reply.conn);
            if replica.epoch == REFILL_EPOCH && ctx.disk.repairs_logs() {
                let response = broker.replicas.serve_refill(ctx.disk, &broker.image, &self);
                return broker.conns.respond::<Self>(ctx, &reply, &response);
            }
        }
        let session_id = self.session_id;
        if !session::has_shard(session_id) {
            return broker.fetch_failed(ctx, &reply, ErrorCode::UnknownServerError, session_id, self.topics);
        }
        let size = |bytes: i32| usize::try_from(bytes).unwrap_or(0);
        let of_quota = if replica.is_some() { i32::MAX } else { broker.replicas.fetch_quota.max_in_window(&reply) };
        let max_bytes = self.max_bytes.min(broker.config.fetch_max_bytes).min(of_quota);
        let min_bytes = size(self.min_bytes).min(size(max_bytes));
        let read_committed = self.isolation_level == 1;
        let max_wait_ms = u64::try_from(self.max_wait_ms).unwrap_or(0);
        let now = ctx.now.mono;
        let client = broker.locate_consumer(&self, &reply);
        let unknown_isolation = !(0..=1).contains(&self.isolation_level);
        let requested = if unknown_isolation { self.topics.clone() } else { Vec::new() };
        if let Some(acls_version) = broker.authorizer.acls_version() {
            broker.replicas.reauthorize_session(session_id, AuthorizedFor { conn: reply.conn, acls_version });
        }
        let mut context = broker.replicas.new_fetch_context(self, Requester { replica, version }, &broker.image, now);
        if let Ok((_, partitions)) = &mut context {
            broker.deny_topics(&reply, replica.is_some(), partitions);
        }
        match context {
            // `IsolationLevel.forId` throws on an unknown level, but Kafka calls it only if there is a partition to
            // read.
            Ok((session, partitions))
                if unknown_isolation
                    && partitions
                        .iter()
                        .chain(broker.replicas.sessions().partitions(session.id).filter(|_| session.incremental))
                        .any(|p| p.key.is_ok()) =>
            {
                if !session.incremental {
                    broker.replicas.close_session(session.id);
                }
                broker.fetch_failed(ctx, &reply, ErrorCode::UnknownServerError, session_id, requested);
            }
            Ok((session, mut partitions)) => {
                // A full response keeps this order, even if it is delayed.
                partitions.iter_mut().filter(|_| !session.incremental).for_each(|planned| planned.order = 0);
                if let Some(client) = broker.conns.client_mut(reply.conn).filter(|_| replica.is_none()) {
                    client.record_fetch(session.id, &partitions);
                }
                let plan = FetchPlan {
                    replica,
                    min_bytes,
                    max_bytes,
                    read_committed,
                    by_id: version >= BY_ID_SINCE,
                    version,
                    partitions,
                    session,
                    behind: Vec::new(),
                    client,
                    remote_reads: None,
                };
                broker.replicas.fetch(ctx, &broker.image, plan, reply, max_wait_ms);
            }
            Err(error) => broker.fetch_failed(ctx, &reply, error, 0, Vec::new()),
        }
    }
}

/// Returns the follower that a Fetch request claims to come from, or `None` for a consumer.
fn follower(request: &FetchRequest, version: i16) -> Option<Replica> {
    let state = &request.replica_state;
    let replica = match version {
        REPLICA_STATE_SINCE.. => Replica { id: NodeId(state.replica_id), epoch: state.replica_epoch },
        _ => Replica { id: NodeId(request.replica_id), epoch: -1 },
    };
    (replica.id.0 >= 0).then_some(replica)
}

impl Broker {
    /// Returns the location of the consumer that sent `request`, if this broker may direct it to a follower (KIP-392).
    fn locate_consumer(&self, request: &FetchRequest, reply: &Reply) -> Option<Box<ClientLocation>> {
        let is_selected = !self.config.replica_selector_class.is_empty() && !request.rack_id.is_empty();
        (is_selected && follower(request, reply.version).is_none())
            .then(|| Box::new(ClientLocation { rack: request.rack_id.clone(), listener: reply.listener_name().into() }))
    }

    /// Sets TOPIC_AUTHORIZATION_FAILED on each of a Fetch request's `partitions` that the sender may not read. A
    /// follower (`by_follower`) needs ClusterAction on the cluster, and a consumer needs Read on each topic
    /// (`KafkaApis.handleFetchRequest`).
    fn deny_topics(&self, reply: &Reply, by_follower: bool, partitions: &mut [PlannedPartition]) {
        let may_follow = by_follower && self.may(reply, Resource::Cluster);
        let mut is_any_denied = false;
        for planned in partitions.iter_mut().filter(|_| !may_follow) {
            let may_read = |topic: &str| topic.is_empty() || self.may(reply, Resource::Topic(topic));
            if (by_follower || !may_read(&planned.topic)) && !bug!(DeniedFetchServed) {
                planned.key = Err(ErrorCode::TopicAuthorizationFailed);
                is_any_denied = true;
            }
        }
        // Kafka lists denied partitions last, together with the unknown ones.
        if is_any_denied {
            let rank = |planned: &PlannedPartition| match planned.key {
                Err(ErrorCode::UnknownTopicId) => 1,
                _ => 2 * u8::from(planned.is_erroneous()),
            };
            partitions.sort_by_key(|planned| (rank(planned), planned.order));
        }
    }

    /// Sends a Fetch response that fails the whole request with `error` (`FetchRequest.getErrorResponse`). Before
    /// version 13, it also repeats the error for each partition of the requested topics, given in `requested`.
    fn fetch_failed(
        &mut self,
        ctx: &mut Ctx,
        reply: &Reply,
        error: ErrorCode,
        session_id: i32,
        requested: Vec<FetchTopic>,
    ) {
        let partition = |requested: FetchPartition| PartitionData {
            partition_index: requested.partition,
            error_code: error.code(),
            high_watermark: -1,
            records: Records::Bytes(Bytes::new()),
            ..Default::default()
        };
        let topic = |requested: FetchTopic| FetchableTopicResponse {
            topic: requested.topic,
            partitions: requested.partitions.into_iter().map(partition).collect(),
            ..Default::default()
        };
        let responses = requested.into_iter().filter(|_| reply.version < BY_ID_SINCE).map(topic).collect();
        let response = FetchResponse { error_code: error.code(), session_id, responses, ..Default::default() };
        self.conns.respond::<FetchRequest>(ctx, reply, &response);
    }
}
