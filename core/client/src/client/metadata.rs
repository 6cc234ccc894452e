//! The client's metadata cache: topics, topic IDs and partition leaders (`Metadata`, `ConsumerMetadata`).

use std::collections::BTreeSet;

use bytes::Bytes;
use lab_common::{
    id::{Endpoint, NodeId, TopicPartition, Uuid},
    pattern::Pattern,
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::wire::{
    error::ErrorCode,
    frame,
    metadata::{MetadataRequest, MetadataRequestTopic, MetadataResponse, MetadataResponseTopic},
};
use lab_runtime::{machine::Ctx, net::backoff_ms, trace::EventKind};

use super::links::{Links, Peer};

#[derive(Clone, Copy, Debug)]
pub(super) struct MetadataSettings {
    pub(super) max_age_ms: u64,
    pub(super) retry_backoff_ms: u64,
    pub(super) retry_backoff_max_ms: u64,
    /// The time from which a request creates the topics that are missing, if any does.
    pub(super) auto_creation_from_ms: Option<u64>,
}

#[derive(Clone, Debug)]
pub(super) struct Metadata {
    settings: MetadataSettings,
    topics: SortedMap<String, Topic>,
    /// The IDs of assigned topics whose names are unknown. While there are any, requests ask for all topics.
    unnamed: SortedSet<Uuid>,
    /// The pattern of a subscription that the client resolves itself. With one, requests ask for all topics.
    pattern: Option<Pattern>,
    /// The sorted topics that matched `pattern` in the last response.
    matching: Option<Vec<String>>,
    /// Whether the cached metadata is known to be out of date, so that a Metadata request must be sent.
    stale: bool,
    is_in_flight: bool,
    updated_ms: Option<u64>,
    failures: u32,
    not_before_ms: u64,
}

/// The cached metadata of a topic that the client uses. `partitions` is empty until the metadata arrives.
#[derive(Clone, Debug, Default)]
pub(super) struct Topic {
    pub(super) id: Uuid,
    pub(super) partitions: Vec<Leader>,
    /// The racks of each partition's replicas. Empty if no broker has a rack.
    pub(super) racks: SortedMap<i32, BTreeSet<String>>,
    /// The topic's error code from the last Metadata response.
    pub(super) error: i16,
    /// Whether the latest attempt to write or read the topic was denied.
    is_denied: bool,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Leader {
    /// The leader's broker ID, or -1 if there is no leader.
    pub(super) id: Peer,
    pub(super) epoch: i32,
}

impl Metadata {
    pub(super) fn new(settings: MetadataSettings) -> Self {
        let (topics, unnamed) = (SortedMap::new(), SortedSet::new());
        Self {
            settings,
            topics,
            unnamed,
            pattern: None,
            matching: None,
            stale: true,
            is_in_flight: false,
            updated_ms: None,
            failures: 0,
            not_before_ms: 0,
        }
    }

    /// Adds a topic to those whose metadata is fetched.
    pub(super) fn add_topic(&mut self, topic: &str) {
        if !self.topics.contains_key(topic) {
            self.topics.insert(topic.into(), Topic::default());
            self.stale = true;
            self.not_before_ms = 0;
        }
    }

    /// Sets the IDs of the topics whose names the client needs, because its group assigned them (KIP-848).
    pub(super) fn look_up(&mut self, ids: SortedSet<Uuid>) {
        self.stale |= !ids.is_empty();
        self.unnamed = ids;
    }

    /// Also fetches the metadata of every topic that matches `pattern`.
    pub(super) fn set_pattern(&mut self, pattern: Pattern) {
        self.pattern = Some(pattern);
        self.stale = true;
    }

    /// Returns the topics that match the pattern, once they are known.
    pub(super) fn matching(&self) -> Option<&[String]> {
        self.matching.as_deref()
    }

    /// Whether there is a pattern whose topics are not known yet.
    pub(super) fn awaits_matching(&self) -> bool {
        self.pattern.is_some() && self.matching.is_none()
    }

    fn needs_all_topics(&self) -> bool {
        self.pattern.is_some() || !self.unnamed.is_empty()
    }

    fn is_unused(&self) -> bool {
        self.topics.is_empty() && !self.needs_all_topics()
    }

    pub(super) fn topic(&self, name: &str) -> Option<&Topic> {
        self.topics.get(name).filter(|t| !t.partitions.is_empty())
    }

    /// Returns the topic's error code, or 0 if there is none or no response has arrived.
    pub(super) fn topic_error(&self, name: &str) -> i16 {
        self.topics.get(name).map_or(0, |t| t.error)
    }

    /// Records the `error` with which a broker responded to a write or read of `topic`.
    pub(super) fn note_access(&mut self, topic: &str, error: ErrorCode) {
        if let (Some(topic), ErrorCode::None | ErrorCode::TopicAuthorizationFailed) =
            (self.topics.get_mut(topic), error)
        {
            topic.is_denied = error != ErrorCode::None;
        }
    }

    /// Returns Java's exception for the topics that the client may not describe, write or read, if there are any.
    pub(super) fn denial(&self) -> Option<String> {
        let error = ErrorCode::TopicAuthorizationFailed;
        let denied = self.topics.iter().filter(|(_, topic)| topic.is_denied || topic.error == error.code());
        let names: Vec<&str> = denied.map(|(name, _)| name.as_str()).collect();
        (!names.is_empty()).then(|| super::security::exception(error, &names.join(", ")))
    }

    pub(super) fn name_of(&self, id: Uuid) -> Option<&str> {
        self.topics.iter().find(|(_, t)| t.id == id).map(|(name, _)| name.as_str())
    }

    pub(super) fn id_of(&self, name: &str) -> Option<Uuid> {
        self.topics.get(name).map(|t| t.id)
    }

    pub(super) fn leader(&self, topic: &str, partition: i32) -> Option<Leader> {
        self.topics.get(topic)?.partitions.get(usize::try_from(partition).ok()?).copied().filter(|l| l.id >= 0)
    }

    /// Returns the known leaders of these partitions, without duplicates.
    pub(super) fn leaders<'a>(&self, partitions: impl Iterator<Item = (&'a str, i32)>) -> Vec<NodeId> {
        let mut leaders = Vec::new();
        for leader in partitions.filter_map(|(topic, partition)| self.leader(topic, partition)) {
            if !leaders.contains(&NodeId(leader.id)) {
                leaders.push(NodeId(leader.id));
            }
        }
        leaders
    }

    /// Marks the metadata as stale, so that it is refreshed soon.
    pub(super) fn expire(&mut self) {
        self.stale = true;
    }

    /// Sends a Metadata request to any ready broker if the cache is stale or older than `metadata.max.age.ms`. `tag`
    /// comes back with the response, so that the caller can recognize it.
    pub(super) fn refresh<T: Clone>(&mut self, ctx: &mut Ctx<'_>, links: &mut Links<T>, tag: T) {
        let now = ctx.ms();
        let old = self.updated_ms.is_some_and(|at| now >= at + self.settings.max_age_ms);
        if self.is_in_flight || now < self.not_before_ms || self.is_unused() || !(self.stale || old) {
            return;
        }
        let Some(peer) = links.any_ready(ctx) else { return };
        let Some(version) = links.negotiate::<MetadataRequest>(peer, i16::MAX) else { return };
        let topic = |name: &String| MetadataRequestTopic { name: Some(name.clone()), topic_id: Uuid::ZERO };
        let request = MetadataRequest {
            topics: (!self.needs_all_topics()).then(|| self.topics.keys().map(topic).collect()),
            allow_auto_topic_creation: self.settings.auto_creation_from_ms.is_some_and(|from| now >= from),
            ..MetadataRequest::default()
        };
        (self.is_in_flight, self.stale) = (true, false);
        links.send(ctx, peer, version, &request, tag);
    }

    /// Schedules a retry after a failed Metadata request.
    pub(super) fn handle_failure(&mut self, ctx: &Ctx<'_>, rng: &mut fastrand::Rng) {
        (self.is_in_flight, self.stale) = (false, true);
        self.back_off(ctx.ms(), rng);
    }

    fn back_off(&mut self, now_ms: u64, rng: &mut fastrand::Rng) {
        self.failures += 1;
        let (base, max) = (self.settings.retry_backoff_ms, self.settings.retry_backoff_max_ms);
        self.not_before_ms = now_ms + backoff_ms(base, max, self.failures, rng);
    }

    /// Applies a Metadata response. Leaders with an older epoch than the cached one are ignored, because the responding
    /// broker is behind.
    pub(super) fn handle_response<T: Clone>(
        &mut self,
        ctx: &mut Ctx<'_>,
        links: &mut Links<T>,
        version: i16,
        frame: &Bytes,
        rng: &mut fastrand::Rng,
    ) {
        let Ok((_, response)) = frame::parse_response::<MetadataRequest>(version, frame) else {
            return self.handle_failure(ctx, rng);
        };
        self.is_in_flight = false;
        self.updated_ms = Some(ctx.ms());
        let endpoint = |host: &str, port: i32| Endpoint { host: host.into(), port: port as u16 };
        let brokers = response.brokers.iter().map(|b| (b.node_id, endpoint(&b.host, b.port))).collect();
        links.set_brokers(ctx, brokers);
        links.set_cluster_id(response.cluster_id.as_ref());
        self.match_topics(&response);
        // A lagging broker may omit the address of a leader that a newer response named.
        let unknown = |l: &Leader| l.id >= 0 && !links.knows(l.id);
        let incomplete =
            self.take_topics(ctx, &response) || self.topics.values().flat_map(|t| &t.partitions).any(unknown);
        if incomplete {
            // A missing topic or leader may appear later, so retry with exponential backoff.
            self.stale = true;
            self.back_off(ctx.ms(), rng);
        } else {
            self.failures = 0;
            // Rate-limit refreshes even after a success.
            self.not_before_ms = ctx.ms() + self.settings.retry_backoff_ms;
        }
    }

    fn match_topics(&mut self, response: &MetadataResponse) {
        let Some(pattern) = &self.pattern else { return };

        // `exclude.internal.topics` is true by default (`ConsumerMetadata.retainTopic`).
        let names = response.topics.iter().filter(|topic| !topic.is_internal).filter_map(|topic| topic.name.clone());
        let mut matching: Vec<String> = names.filter(|name| pattern.matches(name)).collect();
        matching.sort();

        for name in &matching {
            self.topics.entry(name.clone()).or_default();
        }
        self.matching = Some(matching);
    }

    fn take_topics(&mut self, ctx: &mut Ctx<'_>, response: &MetadataResponse) -> bool {
        let mut incomplete = false;
        for found in &response.topics {
            let name = found.name.clone().unwrap_or_default();
            if self.unnamed.remove(&found.topic_id) {
                self.topics.entry(name.clone()).or_default();
            }
            let Some(topic) = self.topics.get_mut(&name) else { continue };
            topic.error = found.error_code;
            if found.error_code != ErrorCode::None as i16 {
                incomplete = true;
                continue;
            }
            if topic.id != found.topic_id {
                // The topic was recreated, so discard the cached state.
                *topic = Topic { id: found.topic_id, ..Topic::default() };
            }
            topic.racks = replica_racks(found, response);
            let count = found.partitions.iter().map(|p| p.partition_index + 1).max().unwrap_or(0).max(0) as usize;
            if count <= found.partitions.len() {
                topic.partitions.resize(count.max(topic.partitions.len()), Leader { id: -1, epoch: -1 });
            }
            for p in &found.partitions {
                incomplete |= p.leader_id < 0;
                let Some(known) = topic.partitions.get_mut(p.partition_index as usize) else { continue };
                let epoch = p.leader_epoch;
                if epoch < known.epoch && epoch >= 0 {
                    incomplete |= known.id < 0;
                    continue;
                }
                if (known.id, known.epoch) != (p.leader_id, epoch) {
                    let partition = p.partition_index;
                    ctx.out.trace(|| EventKind::LeaderLearned {
                        partition: TopicPartition::new(name.clone(), partition),
                        leader: p.leader_id,
                        leader_epoch: epoch,
                    });
                }
                *known = Leader { id: p.leader_id, epoch };
            }
        }
        incomplete || !self.unnamed.is_empty()
    }

    /// Records a partition's leader epoch that came from another source than a Metadata response, such as a committed
    /// offset (`Metadata.updateLastSeenEpochIfNewer`). If the cached leader has an older epoch, clears that leader and
    /// schedules a metadata refresh.
    pub(super) fn update_last_seen_epoch(&mut self, partition: &TopicPartition, leader_epoch: i32) {
        let Some(topic) = self.topics.get_mut(&partition.topic) else { return };
        if let Some(known) = topic.partitions.get_mut(partition.partition as usize)
            && known.epoch < leader_epoch
        {
            *known = Leader { id: -1, epoch: leader_epoch };
            self.stale = true;
        }
    }

    /// Caches a partition's new leader and leader epoch, as reported in a Produce or Fetch error response (KIP-951).
    /// Returns `false` and changes nothing if the partition is unknown, `leader` is negative or `epoch` is not newer.
    pub(super) fn hint(&mut self, ctx: &mut Ctx<'_>, topic: &str, partition: i32, leader: Peer, epoch: i32) -> bool {
        let Some(known) = self.topics.get_mut(topic).and_then(|t| t.partitions.get_mut(partition as usize)) else {
            return false;
        };
        if leader < 0 || epoch <= known.epoch {
            return false;
        }
        *known = Leader { id: leader, epoch };
        ctx.out.trace(|| EventKind::LeaderLearned {
            partition: TopicPartition::new(topic, partition),
            leader,
            leader_epoch: epoch,
        });
        true
    }

    pub(super) fn deadline_ms(&self) -> Option<u64> {
        if self.is_in_flight || self.is_unused() {
            return None;
        }
        let aged = self.updated_ms.map(|at| at + self.settings.max_age_ms);
        if self.stale { Some(self.not_before_ms) } else { aged.map(|at| at.max(self.not_before_ms)) }
    }
}

/// Returns the racks of the replicas of each partition of `topic`. A fenced broker is not listed, and so has no rack.
fn replica_racks(topic: &MetadataResponseTopic, response: &MetadataResponse) -> SortedMap<i32, BTreeSet<String>> {
    let racks: SortedMap<i32, &String> =
        response.brokers.iter().filter_map(|broker| Some((broker.node_id, broker.rack.as_ref()?))).collect();
    let of = |replicas: &[i32]| replicas.iter().filter_map(|id| racks.get(id).copied().cloned()).collect();
    let partitions = topic.partitions.iter().filter(|_| !racks.is_empty());
    partitions.map(|p| (p.partition_index, of(&p.replica_nodes))).collect()
}
