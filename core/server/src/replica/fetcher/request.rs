//! Builds a fetcher's next request: a Fetch within a session (KIP-227), or ListOffsets for the leader's log start or
//! end.

use lab_common::{
    id::{NodeId, Uuid},
    sorted::{SortedMap, SortedSet},
    work,
};
use lab_protocol::wire::{
    fetch::{FetchPartition, FetchRequest, FetchTopic, ForgottenTopic, ReplicaState},
    list_offsets::{
        EARLIEST, EARLIEST_LOCAL, EARLIEST_PENDING_UPLOAD, LATEST, ListOffsetsPartition, ListOffsetsRequest,
        ListOffsetsTopic,
    },
};
use lab_runtime::{
    machine::{Ctx, Time},
    net::assumed_version,
};

use super::{Fetcher, FetcherRequest, Followed, OffsetResetStep, SentState};
use crate::replica::{PartitionKey, manager::ReplicaManager};

impl ReplicaManager {
    pub(super) fn send_next(&mut self, ctx: &mut Ctx, leader: NodeId) {
        let now = ctx.now.mono;
        let fetcher = self.fetchers.get_mut(&leader).expect("it is being driven");
        fetcher.end_delays(now);
        let lost = fetcher.lost.iter().map(|&key| (key, fetcher.followed[&key])).find(|(_, f)| f.delayed_until <= now);
        match lost {
            Some((key, Followed { lost: Some(step), .. })) => {
                let Some(partition) = self.partitions.get(&key) else { return };
                let timestamp = match step {
                    OffsetResetStep::AsksLatest => LATEST,
                    OffsetResetStep::AsksEarliest => EARLIEST,
                    OffsetResetStep::AsksEarliestLocal => EARLIEST_LOCAL,
                    OffsetResetStep::AsksPendingUpload => EARLIEST_PENDING_UPLOAD,
                    OffsetResetStep::AsksEpochEnds { offset } => {
                        return self.send_epoch_request(ctx, leader, key, offset);
                    }
                    // The wait for the store has timed out.
                    OffsetResetStep::ReadsState { .. } => return self.end_rebuild(ctx, leader, key, true),
                };
                let name = &partition.name;
                let leader_epoch = partition.leader_epoch();
                let requested = ListOffsetsPartition {
                    partition_index: name.partition,
                    current_leader_epoch: leader_epoch,
                    timestamp,
                };
                let topics = vec![ListOffsetsTopic { name: name.topic.clone(), partitions: vec![requested] }];
                let request = ListOffsetsRequest { replica_id: self.local.0, topics, ..Default::default() };
                let requested = FetcherRequest::Offset { key, leader_epoch, step };
                fetcher.network.send(ctx, leader, assumed_version::<ListOffsetsRequest>(), &request, requested);
            }
            _ => {
                let Some(request) = self.fetch_request(now, leader) else { return };
                let fetcher = self.fetchers.get_mut(&leader).expect("it is being driven");
                fetcher.network.send(ctx, leader, assumed_version::<FetchRequest>(), &request, FetcherRequest::Fetch);
            }
        }
    }

    /// Decides which partitions the follower's replication throttle keeps out of the next request to `leader`.
    fn throttle_fetch(&mut self, now: Time, leader: NodeId) {
        let is_exceeded = self.follower_quota.measure(now);
        let Some(fetcher) = self.fetchers.get(&leader) else { return };
        if is_exceeded && fetcher.is_throttling {
            return self.throttle_changed(leader);
        }

        let throttled = if is_exceeded { self.throttled_partitions(fetcher) } else { SortedSet::new() };
        let fetcher = self.fetchers.get_mut(&leader).expect("it was just found");
        fetcher.changed.extend(throttled.difference(&fetcher.throttled));
        fetcher.changed.extend(fetcher.throttled.difference(&throttled));
        fetcher.throttled = throttled;
        fetcher.is_throttling = is_exceeded;
    }

    /// Decides again for the partitions that have changed, while the quota stays exceeded.
    fn throttle_changed(&mut self, leader: NodeId) {
        let fetcher = &self.fetchers[&leader];
        let decide =
            |&key: &PartitionKey| (key, fetcher.followed.contains_key(&key) && self.may_follower_throttle(key));
        let decisions: Vec<(PartitionKey, bool)> = fetcher.changed.iter().map(decide).collect();

        let fetcher = self.fetchers.get_mut(&leader).expect("it was just found");
        for (key, is_throttled) in decisions {
            if is_throttled {
                fetcher.throttled.insert(key);
            } else {
                fetcher.throttled.remove(&key);
            }
        }
        work::debug_check(|| {
            let fetcher = &self.fetchers[&leader];
            assert_eq!(fetcher.throttled, self.throttled_partitions(fetcher), "the throttled partitions");
        });
    }

    /// Returns the partitions that `fetcher` leaves out while the quota is exceeded.
    fn throttled_partitions(&self, fetcher: &Fetcher) -> SortedSet<PartitionKey> {
        let mut throttled = SortedSet::new();
        for topic_id in self.follower_quota.topics() {
            let key = |partition| PartitionKey { topic_id, partition };
            let followed = fetcher.followed.range(key(i32::MIN)..=key(i32::MAX)).map(|(key, _)| *key);
            throttled.extend(followed.filter(|&key| self.may_follower_throttle(key)));
        }
        throttled
    }

    /// Builds the next Fetch request for the partitions followed from `leader`, or returns `None` if none can be
    /// fetched now. Within an established fetch session, the request lists only the partitions that changed.
    fn fetch_request(&mut self, now: Time, leader: NodeId) -> Option<FetchRequest> {
        self.throttle_fetch(now, leader);
        let config = &self.config;
        let fetcher = self.fetchers.get_mut(&leader)?;
        let session = &mut fetcher.session;
        let news: SortedSet<PartitionKey> = if session.epoch > 0 {
            std::mem::take(&mut fetcher.changed)
        } else {
            // A new session needs a full request.
            fetcher.changed.clear();
            session.sent_states.clear();
            fetcher.followed.keys().copied().collect()
        };
        let mut topics: SortedMap<Uuid, Vec<FetchPartition>> = SortedMap::new();
        let mut forgotten_topics: SortedMap<Uuid, Vec<i32>> = SortedMap::new();
        for key in news {
            let followed = fetcher.followed.get(&key).filter(|f| f.delayed_until <= now && f.lost.is_none());
            let followed = followed.filter(|_| !fetcher.throttled.contains(&key));
            let partition = followed.and_then(|_| self.partitions.get(&key)).filter(|p| p.offline.is_none());
            let Some(partition) = partition else {
                if session.sent_states.remove(&key).is_some() {
                    forgotten_topics.entry(key.topic_id).or_default().push(key.partition);
                }
                continue;
            };
            let reported = SentState::of(partition);
            let previous = session.sent_states.insert(key, reported);
            if previous == Some(reported) {
                continue;
            }
            topics.entry(key.topic_id).or_default().push(FetchPartition {
                partition: key.partition,
                current_leader_epoch: reported.leader_epoch,
                fetch_offset: reported.fetch_offset,
                last_fetched_epoch: reported.last_fetched_epoch,
                log_start_offset: reported.log_start_offset,
                partition_max_bytes: config.replica_fetch_max_bytes,
                replica_directory_id: config.directory_id,
                high_watermark: partition.high_watermark(),
            });
        }
        if session.sent_states.is_empty() {
            fetcher.skip_fetch(now.plus_ms(config.replica_fetch_backoff_ms.max(1)));
            return None;
        }
        Some(FetchRequest {
            replica_state: ReplicaState { replica_id: self.local.0, replica_epoch: self.broker_epoch },
            max_wait_ms: i32::try_from(config.replica_fetch_wait_max_ms).unwrap_or(i32::MAX),
            min_bytes: config.replica_fetch_min_bytes,
            max_bytes: config.replica_fetch_response_max_bytes,
            session_id: session.id,
            session_epoch: session.epoch,
            topics: topics
                .into_iter()
                .map(|(topic_id, partitions)| FetchTopic { topic_id, partitions, ..Default::default() })
                .collect(),
            forgotten_topics_data: forgotten_topics
                .into_iter()
                .map(|(topic_id, partitions)| ForgottenTopic { topic_id, partitions, ..Default::default() })
                .collect(),
            ..Default::default()
        })
    }
}
