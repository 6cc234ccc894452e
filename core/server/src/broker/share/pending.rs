//! The ShareFetch and ShareAcknowledge requests that wait for records or for a write, and their responses
//! (`DelayedShareFetch`, `KafkaApis.processShareFetchResponse`).

use std::sync::Arc;

use bytes::Bytes;
use lab_common::{
    id::{ConnId, NodeId},
    sorted::SortedMap,
    work,
};
use lab_protocol::wire::{
    api::ApiKey,
    error::ErrorCode,
    share_acknowledge::{self, ShareAcknowledgeRequest, ShareAcknowledgeResponse, ShareAcknowledgeTopicResponse},
    share_fetch::{
        FINAL_EPOCH, INITIAL_EPOCH, LeaderIdAndEpoch, NodeEndpoint, PartitionData, ShareFetchRequest,
        ShareFetchResponse, ShareFetchableTopicResponse,
    },
};
use lab_runtime::{machine::Ctx, reply::Reply};

use super::{Shares, fetch::FetchPlan, purgatory::Turn};
use crate::{
    broker::Broker,
    replica::{PartitionKey, leader_endpoints},
    share::{ShareError, messages::grouped, partition::Holder, sessions::SessionKey, settings::ShareSettings},
};

/// The most pending requests with which checked builds look for a missed wake-up in each poll.
const CHECKED_REQUESTS_MAX: usize = 8;

#[derive(Clone, Debug)]
pub(super) struct PendingShare {
    pub reply: Reply,
    pub session: SessionKey,
    pub holder: Arc<Holder>,
    pub epoch: i32,
    /// The result of each partition's acknowledgements, or `None` while they are being stored.
    pub acknowledgements: SortedMap<PartitionKey, Option<Result<(), ShareError>>>,
    /// The fetch, until it has acquired records or timed out.
    pub fetch: Option<FetchPlan>,
    pub fetched: SortedMap<PartitionKey, PartitionData>,
    /// An error for the whole request, which is reported when its fetch times out.
    pub error: Option<ErrorCode>,
}

impl PendingShare {
    pub(super) fn new(reply: Reply, session: SessionKey, epoch: i32) -> Self {
        let holder =
            Arc::new(Holder { member: session.1.clone(), client: reply.client_id.clone().unwrap_or_default() });
        Self {
            reply,
            session,
            holder,
            epoch,
            acknowledgements: SortedMap::new(),
            fetch: None,
            fetched: SortedMap::new(),
            error: None,
        }
    }

    /// Stops fetching from a partition, and reports `error` for it.
    pub(crate) fn fail_fetch(&mut self, key: PartitionKey, error: &ShareError) {
        let Some(plan) = self.fetch.as_mut().filter(|plan| plan.partitions.contains(&key)) else { return };
        plan.partitions.retain(|other| *other != key);
        self.fetched.insert(
            key,
            PartitionData { error_code: error.code.code(), error_message: error.message.clone(), ..no_records(key) },
        );
    }
}

pub(super) fn no_records(key: PartitionKey) -> PartitionData {
    PartitionData { partition_index: key.partition, records: Bytes::new().into(), ..Default::default() }
}

impl Shares {
    pub(super) fn acknowledged(&mut self, conn: ConnId, key: PartitionKey, result: Result<(), ShareError>) {
        if let Some(request) = self.pending.wake(conn) {
            request.acknowledgements.insert(key, Some(result));
        }
    }

    pub(super) fn end_session_if_final(&mut self, request: &PendingShare) {
        if request.epoch == FINAL_EPOCH {
            self.sessions.close(&request.session);
            self.session_ended(request.session.clone());
        }
    }

    pub(super) fn session_ended(&mut self, session: SessionKey) {
        self.pending.wake_group(&session.0, Some(&session.1));
        self.closed.push(session);
    }
}

impl Broker {
    /// Tries each request that a change may have affected once, and responds to those that are complete.
    pub(super) fn complete_share_requests(&mut self, ctx: &mut Ctx) {
        // Older releases retried every fetch in every poll, and their recordings count the reads for a minimum size.
        if !ctx.disk.reads_index_pages() {
            self.shares.pending.wake_all();
        }
        self.shares.pending.wake_expired(ctx.now.mono);
        for share in self.shares.partitions.take_changed(&mut self.replicas) {
            self.wake_next_fetch(&share.group, &[share.partition], None);
        }
        work::debug_check(|| self.assert_no_missed_wake_up());

        let mut previous = None;
        while let Some(turn) = self.shares.pending.next_woken(previous) {
            previous = Some(turn);
            let mut request = self.shares.pending.remove(turn.conn).expect("a woken request is pending");
            let partitions = request.fetch.as_ref().map(|plan| plan.partitions.clone()).unwrap_or_default();
            self.try_share_fetch(ctx, &mut request);
            self.wake_next_fetch(&request.session.0, &partitions, previous);

            if request.fetch.is_some() || request.acknowledgements.values().any(Option::is_none) {
                self.shares.pending.park(request);
                continue;
            }
            self.shares.end_session_if_final(&request);
            match request.reply.api_key {
                ApiKey::ShareFetch => self.respond_share_fetch(ctx, request),
                _ => self.respond_share_acknowledge(ctx, request),
            }
        }
    }

    /// Wakes the next fetch of each of a group's share-partitions that is not idle. Fetches are woken one at a time,
    /// because the first often leaves nothing for the others.
    fn wake_next_fetch(&mut self, group: &str, partitions: &[PartitionKey], after: Option<Turn>) {
        let mut settings = None;
        for &key in partitions {
            let Some(next) = self.shares.pending.next_waiting(group, key, after) else { continue };
            let settings = settings.get_or_insert_with(|| ShareSettings::of(&self.image, &self.config, group));
            if !self.is_share_idle(group, key, settings) {
                self.shares.pending.wake(next.conn);
            }
        }
    }

    /// Checks that no fetch could acquire records, if none has been woken.
    fn assert_no_missed_wake_up(&self) {
        let pending = &self.shares.pending;
        if pending.requests().len() > CHECKED_REQUESTS_MAX || pending.next_woken(None).is_some() {
            return;
        }
        for request in pending.requests().filter(|request| !self.replicas.loads.is_waiting(request.reply.conn)) {
            let Some(plan) = request.fetch.as_ref().filter(|plan| plan.takes_any_record()) else { continue };
            let group = &request.session.0;
            let settings = ShareSettings::of(&self.image, &self.config, group);
            for &key in &plan.partitions {
                assert!(self.is_share_idle(group, key, &settings), "{key:?} did not wake {:?}", request.session);
            }
        }
    }

    fn respond_share_fetch(&mut self, ctx: &mut Ctx, request: PendingShare) {
        let PendingShare { reply, session: key, epoch, acknowledgements, mut fetched, error, .. } = request;
        if let Some(error) = error {
            return self.conns.respond::<ShareFetchRequest>(
                ctx,
                &reply,
                &ShareFetchResponse { error_code: error.code(), ..Default::default() },
            );
        }
        let sizes = fetched.values().map(|data| data.records.len());
        let throttle_time_ms = self.replicas.charge_fetch(&reply, sizes, ctx.now.mono);
        // As in `ShareFetchContext.throttleResponse`, the records stay acquired until their locks expire.
        if throttle_time_ms > 0 {
            fetched.clear();
        }
        // After its first response, a session reports only records, errors, new partitions and the end of an error.
        if let Some(session) = self.shares.sessions.get_mut(&key).filter(|_| epoch != INITIAL_EPOCH) {
            fetched.retain(|key, data| {
                let is_news = session
                    .partitions
                    .get_mut(key)
                    .is_some_and(|is_news| std::mem::replace(is_news, data.error_code != 0));
                is_news || data.error_code != 0 || !data.records.is_empty()
            });
        }
        for (key, result) in acknowledgements {
            let data = fetched.entry(key).or_insert_with(|| no_records(key));
            if let Some(Err(error)) = result {
                data.acknowledge_error_code = error.code.code();
                data.acknowledge_error_message = error.message;
            }
        }
        let mut leaders = Vec::new();
        fetched
            .iter_mut()
            .for_each(|(key, data)| data.current_leader = self.leader_hint(*key, data.error_code, &mut leaders));
        let response = ShareFetchResponse {
            throttle_time_ms,
            acquisition_lock_timeout_ms: self.lock_timeout_ms(&key.0),
            responses: grouped(fetched)
                .into_iter()
                .map(|(topic_id, partitions)| ShareFetchableTopicResponse { topic_id, partitions })
                .collect(),
            node_endpoints: self.share_endpoints(leaders, &reply),
            ..Default::default()
        };
        self.conns.respond::<ShareFetchRequest>(ctx, &reply, &response);
    }

    fn respond_share_acknowledge(&mut self, ctx: &mut Ctx, request: PendingShare) {
        let mut leaders = Vec::new();
        let partitions = request.acknowledgements.into_iter().map(|(key, result)| {
            let (error_code, error_message) =
                result.and_then(Result::err).map_or((0, None), |error| (error.code.code(), error.message));
            let current_leader = self.leader_hint(key, error_code, &mut leaders);
            (
                key,
                share_acknowledge::PartitionData {
                    partition_index: key.partition,
                    error_code,
                    error_message,
                    current_leader,
                },
            )
        });
        let topics = grouped(partitions)
            .into_iter()
            .map(|(topic_id, partitions)| ShareAcknowledgeTopicResponse { topic_id, partitions });
        let response = ShareAcknowledgeResponse {
            acquisition_lock_timeout_ms: self.lock_timeout_ms(&request.session.0),
            responses: topics.collect(),
            node_endpoints: self.share_endpoints(leaders, &request.reply),
            ..Default::default()
        };
        self.conns.respond::<ShareAcknowledgeRequest>(ctx, &request.reply, &response);
    }

    fn lock_timeout_ms(&self, group: &str) -> i32 {
        i32::try_from(ShareSettings::of(&self.image, &self.config, group).lock_ms).unwrap_or(i32::MAX)
    }

    /// Returns the partition's leader if `error_code` says that it has moved (KIP-951), and adds it to `leaders`.
    fn leader_hint(&self, key: PartitionKey, error_code: i16, leaders: &mut Vec<NodeId>) -> LeaderIdAndEpoch {
        if ![ErrorCode::NotLeaderOrFollower.code(), ErrorCode::FencedLeaderEpoch.code()].contains(&error_code) {
            return LeaderIdAndEpoch::default();
        }
        let (leader_id, leader_epoch) = self.replicas.current_leader(&self.image, key).unwrap_or((-1, -1));
        leaders.push(NodeId(leader_id));
        LeaderIdAndEpoch { leader_id, leader_epoch }
    }

    fn share_endpoints(&self, leaders: Vec<NodeId>, reply: &Reply) -> Vec<NodeEndpoint> {
        let endpoints = leader_endpoints(&self.image, leaders, reply.listener_name());
        endpoints.map(|(node_id, host, port, rack)| NodeEndpoint { node_id, host, port, rack }).collect()
    }
}
