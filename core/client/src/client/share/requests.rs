//! The share session with each leader, and the ShareFetch and ShareAcknowledge requests in it
//! (`ShareConsumeRequestManager`, `ShareSessionHandler`). A session has at most one request in flight.

use lab_common::{
    id::Uuid,
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::wire::{
    error::ErrorCode,
    share_acknowledge::{AcknowledgePartition, AcknowledgeTopic, ShareAcknowledgeRequest},
    share_fetch::{
        FINAL_EPOCH, FetchPartition, FetchTopic, ForgottenTopic, INITIAL_EPOCH, RECORD_LIMIT, ShareFetchRequest,
    },
};
use lab_runtime::machine::Ctx;

use super::{Acknowledgements, PartitionId, ShareConsumer, Tag};
use crate::client::links::Peer;

#[derive(Clone, Debug, Default)]
pub(super) struct Session {
    /// The share session epoch of the next request. It is `INITIAL_EPOCH` while there is no session.
    epoch: i32,
    /// The partitions that the broker has in the session.
    partitions: SortedSet<PartitionId>,
    pub(super) in_flight: Option<InFlight>,
    pub(super) pending: Acknowledgements,
    /// Whether `pending` must be sent without waiting for a fetch.
    pub(super) is_due: bool,
    pub(super) failures: u32,
    pub(super) not_before_ms: u64,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct InFlight {
    is_fetch: bool,
}

impl Session {
    /// Ends the session, so that the next fetch opens a new one.
    pub(super) fn reset(&mut self) {
        self.epoch = INITIAL_EPOCH;
        self.partitions.clear();
    }

    pub(super) fn is_closed(&self) -> bool {
        self.epoch == INITIAL_EPOCH && self.in_flight.is_none()
    }

    /// Starts a request. Returns its share session epoch and the acknowledgements that it must carry.
    fn begin_request(&mut self, is_fetch: bool) -> (i32, Acknowledgements) {
        let epoch = self.epoch;
        self.epoch = epoch.checked_add(1).unwrap_or(1);
        self.in_flight = Some(InFlight { is_fetch });
        self.is_due = false;
        (epoch, std::mem::take(&mut self.pending))
    }
}

impl ShareConsumer {
    pub(super) fn send_requests(&mut self, ctx: &mut Ctx<'_>) {
        let mut requested = self.partitions_by_leader();
        requested.keys().for_each(|&leader| _ = self.sessions.entry(leader).or_default());
        // The leaders take turns to be first, which matters if only one of them is fetched from.
        let mut leaders: Vec<Peer> = self.sessions.keys().copied().collect();
        leaders.sort_by_key(|&leader| leader <= self.last_fetched);
        for leader in leaders {
            self.send_request(ctx, leader, requested.remove(&leader).unwrap_or_default());
        }
    }

    fn partitions_by_leader(&mut self) -> SortedMap<Peer, SortedSet<PartitionId>> {
        let mut leaders: SortedMap<Peer, SortedSet<PartitionId>> = SortedMap::new();
        for partition in &self.assigned {
            let topic_id = self.metadata.topic(&partition.topic).map(|topic| topic.id);
            match topic_id.zip(self.metadata.leader(&partition.topic, partition.partition)) {
                Some((id, leader)) => leaders.entry(leader.id).or_default().extend([(id, partition.partition)]),
                None => self.metadata.expire(),
            }
        }
        leaders
    }

    /// Whether a ShareFetch request may be sent now. With `record_limit`, only one leader is asked at a time, so that
    /// the consumer holds at most `max.poll.records` (KIP-1206).
    fn may_fetch(&self) -> bool {
        let is_fetching = |session: &Session| session.in_flight.is_some_and(|request| request.is_fetch);
        self.needs_records() && !(self.config.share.record_limit && self.sessions.values().any(is_fetching))
    }

    /// Sends the request that is due in the session with `leader`, which leads the assigned partitions `requested`.
    fn send_request(&mut self, ctx: &mut Ctx<'_>, leader: Peer, requested: SortedSet<PartitionId>) {
        let is_unused = || !self.polled.iter().chain(&self.buffered).any(|record| record.leader == leader);
        let closes = self.is_stopping() || (requested.is_empty() && is_unused());
        let may_fetch = self.may_fetch();
        let Some(session) = self.sessions.get_mut(&leader).filter(|it| it.in_flight.is_none()) else { return };
        if session.is_closed() {
            // The request that opens a session cannot carry acknowledgements.
            std::mem::take(&mut session.pending).count(&mut self.counts, |_| ErrorCode::ShareSessionNotFound);
        }
        // A fetch would add an acknowledged partition to the session, and a fetch that renews acquires nothing.
        let can_carry = !session.pending.has_renewal() && session.pending.partitions().all(|p| requested.contains(&p));
        let fetches = may_fetch && !closes && session.not_before_ms <= ctx.ms();
        if fetches && can_carry {
            self.send_fetch(ctx, leader, requested);
        } else if !session.is_closed() && (closes || (!session.pending.is_empty() && (session.is_due || may_fetch))) {
            self.send_acknowledge(ctx, leader, closes);
        }
    }

    /// Sends ShareFetch. It lists only the partitions that enter or leave the session or have acknowledgements.
    fn send_fetch(&mut self, ctx: &mut Ctx<'_>, leader: Peer, requested: SortedSet<PartitionId>) {
        if !self.links.ready(ctx, leader) {
            return;
        }
        let Some(version) = self.links.negotiate::<ShareFetchRequest>(leader, i16::MAX) else { return };
        let session = self.sessions.entry(leader).or_default();
        let (share_session_epoch, sent) = session.begin_request(true);
        let listed: SortedSet<_> =
            requested.difference(&session.partitions).copied().chain(sent.partitions()).collect();
        let topics = by_topic(listed, |id| FetchPartition {
            partition_index: id.1,
            acknowledgement_batches: sent.batches(id),
            ..Default::default()
        });
        let forgotten = by_topic(session.partitions.difference(&requested).copied(), |(_, index)| index);
        let max_records = self.config.max_poll_records.min(i32::MAX as usize) as i32;
        let request = ShareFetchRequest {
            group_id: self.config.group_id.clone(),
            member_id: Some(self.membership.member_id().to_owned()),
            share_session_epoch,
            max_wait_ms: self.config.fetch_max_wait_ms as i32,
            min_bytes: self.config.fetch_min_bytes,
            max_bytes: self.config.fetch_max_bytes,
            max_records,
            batch_size: max_records,
            share_acquire_mode: if self.config.share.record_limit { RECORD_LIMIT } else { 0 },
            is_renew_ack: false,
            topics: topics.into_iter().map(|(topic_id, partitions)| FetchTopic { topic_id, partitions }).collect(),
            forgotten_topics_data: forgotten
                .into_iter()
                .map(|(topic_id, partitions)| ForgottenTopic { topic_id, partitions })
                .collect(),
        };
        (session.partitions, self.last_fetched) = (requested, leader);
        self.links.send(ctx, leader, version, &request, Tag::Fetch(sent));
    }

    /// Sends ShareAcknowledge. If it `closes` the session, the broker releases the records that remain acquired.
    fn send_acknowledge(&mut self, ctx: &mut Ctx<'_>, leader: Peer, closes: bool) {
        let session = self.sessions.entry(leader).or_default();
        let Some(version) = self.links.negotiate::<ShareAcknowledgeRequest>(leader, i16::MAX) else {
            return session.reset();
        };
        let (epoch, sent) = session.begin_request(false);
        if closes {
            session.reset();
        }
        let topics = by_topic(sent.partitions(), |id| AcknowledgePartition {
            partition_index: id.1,
            acknowledgement_batches: sent.batches(id),
        });
        let request = ShareAcknowledgeRequest {
            group_id: self.config.group_id.clone(),
            member_id: Some(self.membership.member_id().to_owned()),
            share_session_epoch: if closes { FINAL_EPOCH } else { epoch },
            is_renew_ack: sent.has_renewal(),
            topics: topics
                .into_iter()
                .map(|(topic_id, partitions)| AcknowledgeTopic { topic_id, partitions })
                .collect(),
        };
        self.links.send(ctx, leader, version, &request, Tag::Acknowledge(sent));
    }
}

fn by_topic<T>(
    partitions: impl IntoIterator<Item = PartitionId>,
    entry: impl Fn(PartitionId) -> T,
) -> SortedMap<Uuid, Vec<T>> {
    let mut topics: SortedMap<Uuid, Vec<T>> = SortedMap::new();
    partitions.into_iter().for_each(|id| topics.entry(id.0).or_default().push(entry(id)));
    topics
}
