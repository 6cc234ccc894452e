//! The consumer, with manually assigned partitions or as a group member (`KafkaConsumer`, `Fetcher`, `OffsetFetcher`).
//!
//! It finds each partition's leader, looks up the starting offset (ListOffsets), then keeps one fetch in flight per
//! leader. Fetches carry the current leader epoch, so that a stale leader rejects them (KIP-320). It does not use fetch
//! sessions (KIP-227): every fetch lists its partitions.

mod application;
mod assignment;
mod command;
mod fetch;
mod list_offsets;
mod metrics;
pub(super) mod pool;
mod position;
mod read_replica;

use std::collections::VecDeque;

use bytes::Bytes;
use lab_common::{
    id::TopicPartition,
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::{
    command::Command,
    machine::{Ctx, Input, Machine, Output, Time},
    net::{NetworkEvent, backoff_ms},
    view::{ConsumerView, PositionView, ProcessState, Tasks},
};

pub use self::application::{OffsetCommits, PollingConfig};
use self::{application::Application, metrics::Sensors, position::Position, read_replica::ReadReplica};
use super::security::AccessError;
use super::{
    ConsumerConfig, GroupProtocol,
    group::{Membership, StreamsMember},
    links::{Links, Peer},
    metadata::Metadata,
};
use crate::client::last_error::LastError;

/// A consumed record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FetchedRecord {
    pub partition: TopicPartition,
    pub offset: i64,
    pub leader_epoch: i32,
    /// The record's timestamp, in Unix milliseconds.
    pub timestamp: i64,
    pub key: Option<Bytes>,
    pub value: Option<Bytes>,
    pub headers: Vec<(String, Option<Bytes>)>,
    /// Whether the record was written in a transaction, whatever its outcome.
    pub is_transactional: bool,
}

#[derive(Clone, Debug)]
enum Tag {
    Metadata,
    /// A ListOffsets request, with the timestamp requested for each partition. The consumer ignores a partition's
    /// result if a seek has since changed that timestamp.
    ListOffsets(Vec<(TopicPartition, i64)>),
    /// A Fetch request, with the offset requested for each partition.
    Fetch(Vec<(TopicPartition, i64)>),
}

#[derive(Clone, Debug)]
pub struct Consumer {
    config: ConsumerConfig,
    links: Links<Tag>,
    metadata: Metadata,
    /// The consumer's state as a group member, or `None` if it has no `group.id`.
    membership: Option<Membership>,
    positions: SortedMap<TopicPartition, Position>,
    /// Leaders with a fetch in flight.
    fetching: SortedSet<Peer>,
    /// Partitions with buffered records, in order of arrival.
    ready: VecDeque<TopicPartition>,
    application: Option<Application>,
    /// Whether a call to `Consumer::poll` is in progress. Ignored if the consumer runs its own simulated `poll()` loop.
    polling: bool,
    polled_ms: u64,
    /// The records that the built-in, simulated `poll()` loop has consumed since the last call to `take_records`.
    given: Vec<FetchedRecord>,
    rng: fastrand::Rng,
    wake_ms: Option<u64>,
    read: u64,
    closing: bool,
    last_error: Option<LastError>,
    access: AccessError,
    /// The message of the fatal error that stopped the consumer, if any.
    failed: Option<String>,
    sensors: Sensors,
}

impl Consumer {
    pub fn start(config: ConsumerConfig, ctx: &mut Ctx<'_>) -> Self {
        Self::start_with(config, None, ctx)
    }

    /// Starts an application's consumer, which has a topology if it joins a streams group.
    pub(super) fn start_with(config: ConsumerConfig, streams: Option<StreamsMember>, ctx: &mut Ctx<'_>) -> Self {
        let mut rng = fastrand::Rng::with_seed(config.seed);
        let mut metadata = Metadata::new(config.metadata());
        let lacks_topology =
            config.group_protocol == GroupProtocol::Streams && config.group_id.is_some() && streams.is_none();
        let failed =
            config.check().err().or_else(|| lacks_topology.then(|| "group.protocol=streams needs a topology".into()));
        config.topics.iter().for_each(|topic| metadata.add_topic(topic));
        config.partitions.iter().for_each(|p| metadata.add_topic(&p.topic));
        let mut consumer = Self {
            links: Links::new(&config.bootstrap, config.network(), &config.security, rng.fork()),
            membership: config
                .group_id
                .as_deref()
                .map(|group_id| Membership::start(group_id, &config, rng.fork(), ctx.ms()).with_streams(streams)),
            metadata,
            application: config.application.clone().map(Application::new),
            sensors: Sensors::new(config.metrics_sample_window_ms),
            config,
            positions: SortedMap::new(),
            fetching: SortedSet::new(),
            ready: VecDeque::new(),
            polling: false,
            polled_ms: ctx.ms(),
            given: Vec::new(),
            rng,
            wake_ms: None,
            read: 0,
            closing: failed.is_some(),
            last_error: None,
            access: AccessError::default(),
            failed,
        };
        consumer.drive(ctx);
        if consumer.closing {
            consumer.wake_ms = Some(ctx.ms() + 1);
        }
        consumer
    }

    /// Whether `isolation.level` is `read_committed`.
    pub fn reads_committed(&self) -> bool {
        self.config.read_committed
    }

    /// Whether `group.protocol` is `consumer`, or `streams`, which builds on it. The generation of such a consumer is
    /// its member epoch, which may differ from those of the other members (KIP-848).
    pub fn uses_consumer_protocol(&self) -> bool {
        self.config.group_protocol != GroupProtocol::Classic
    }

    /// Returns the consumer's part in its streams group, and the tasks that it runs.
    pub(super) fn streams(&self) -> Option<(&StreamsMember, &Tasks)> {
        self.membership.as_ref()?.streams()
    }

    /// Returns up to `max.poll.records` fetched records, in offset order within each partition. A group member must
    /// call this at least once every `max.poll.interval.ms`, unless `ConsumerConfig::application` enables the built-in
    /// poll loop.
    pub fn poll(&mut self, ctx: &mut Ctx<'_>) -> Vec<FetchedRecord> {
        self.polled_ms = ctx.ms();
        self.polling = true;
        self.sensors.record_poll(ctx.ms());
        self.drive(ctx);
        (self.polling, self.sensors.is_polling) = (false, false);
        self.collect_records(ctx)
    }

    /// Whether the application has consumed every assigned partition up to the last known high watermark.
    pub fn at_end(&self) -> bool {
        self.has_reached(|position| position.high_watermark)
    }

    /// Like [`Self::at_end`], but a `read_committed` consumer ends at the last stable offsets, as with `endOffsets`.
    pub(crate) fn at_readable_end(&self) -> bool {
        if self.config.read_committed { self.has_reached(|position| position.readable_end) } else { self.at_end() }
    }

    fn has_reached(&self, end: fn(&Position) -> i64) -> bool {
        let at_end = |p: &Position| end(p) >= 0 && p.position().is_some_and(|o| o >= end(p));
        let known = self.config.topics.iter().all(|topic| self.metadata.topic(topic).is_some());
        known && !self.positions.is_empty() && self.positions.values().all(at_end)
    }

    /// The topic's metadata error, or `None` if there is none or its metadata has not arrived.
    pub(crate) fn topic_error(&self, topic: &str) -> Option<ErrorCode> {
        Some(self.metadata.topic_error(topic)).filter(|&code| code != 0).map(ErrorCode::from_code)
    }

    /// The error that stopped the consumer permanently: the exception that `poll()` throws in Java.
    pub fn fatal_error(&self) -> Option<&str> {
        self.failed.as_deref()
    }

    /// Describes the error that is making the consumer retry, such as a partition without a leader. Unlike
    /// `ConsumerView::last_error`, this is `None` again once the consumer has recovered.
    pub fn retry_cause(&self) -> Option<String> {
        let group = self.membership.as_ref().and_then(Membership::retry_cause).map(str::to_owned);
        let partition = self.positions.iter().find_map(|(name, position)| {
            if let Some(error) = self.topic_error(&name.topic) {
                Some(format!("{name}: {}", error.name()))
            } else if self.metadata.leader(&name.topic, name.partition).is_none() {
                Some(format!("{name} has no leader"))
            } else {
                self.last_error.as_deref().filter(|_| position.failures > 0).map(|error| format!("{name}: {error}"))
            }
        });
        let Some(cause) = group.or(partition) else {
            // With an assignment, an unreachable broker matters only if it leads one of the partitions.
            return self.links.connect_error().filter(|_| self.positions.is_empty());
        };
        Some(self.links.connect_error().map_or_else(|| cause.clone(), |error| format!("{cause}; {error}")))
    }

    /// Stops automatic offset commits, including the commit on close. Call this if polled records could not be
    /// processed, so that their offsets are not committed.
    pub(crate) fn disable_auto_commit(&mut self) {
        self.membership.iter_mut().for_each(Membership::disable_auto_commit);
    }

    pub(crate) fn set_max_poll_records(&mut self, records: usize) {
        self.config.max_poll_records = records;
    }

    pub fn view(&self) -> ConsumerView {
        let committed = |p: &TopicPartition| self.membership.as_ref().and_then(|m| m.committed(p)).unwrap_or(-1);
        let position = |(partition, position): (&TopicPartition, &Position)| PositionView {
            committed: committed(partition),
            name: partition.clone(),
            position: position.position().unwrap_or(-1),
            high_watermark: position.high_watermark,
        };
        let work = self.application.as_ref().map_or((None, 0), Application::work);
        let unreadable = self.unreadable();
        let retried = self.membership.as_ref().and_then(Membership::last_error).or(self.last_error.as_ref());
        let deadlines = self.membership.as_ref().map(|it| it.deadline_views(self.poll_state(), &self.positions()));
        ConsumerView {
            id: self.config.id,
            name: self.config.name.clone(),
            foreign: false,
            process: ProcessState::Alive,
            read: self.read,
            positions: self.positions.iter().map(position).collect(),
            leaders: self.metadata.leaders(self.positions.keys().map(|p| (p.topic.as_str(), p.partition))),
            reads_committed: self.reads_committed(),
            rack: self.config.client_rack.clone(),
            read_replicas: self.read_replicas(),
            group_id: self.config.group_id.clone(),
            member_id: self.membership.as_ref().map(|m| m.member_id().to_owned()),
            generation: self.membership.as_ref().map_or(-1, Membership::generation),
            working_on: work.0.cloned(),
            unprocessed: work.1,
            pool: self.application.as_ref().and_then(Application::pool_view),
            consumer_protocol: self.uses_consumer_protocol(),
            share: None,
            metrics: None,
            deadlines: deadlines.unwrap_or_default(),
            access: self.access.view(self.links.access_view(&self.config.security)),
            processing_ms: self.application.as_ref().map_or(0, Application::processing_ms),
            last_error: self.failed.clone().or(unreadable).or_else(|| self.access.or(retried)),
        }
    }

    fn drive(&mut self, ctx: &mut Ctx<'_>) {
        self.links.expire(ctx);
        self.link_events(ctx);
        self.metadata.refresh(ctx, &mut self.links, Tag::Metadata);
        loop {
            self.work(ctx);
            self.update_assignment(ctx);
            if !self.deliver_to_application(ctx) {
                break;
            }
        }
        self.check_fatal_errors(ctx);
        self.send_list_offsets(ctx);
        self.fetch(ctx);
        self.wake_ms = self.next_wake(ctx.ms());
    }

    fn link_events(&mut self, ctx: &mut Ctx<'_>) {
        for event in self.links.take_events(ctx) {
            match event {
                NetworkEvent::Answer { tag: Tag::Metadata, version, frame, .. } => {
                    self.metadata.handle_response(ctx, &mut self.links, version, &frame, &mut self.rng);
                }
                NetworkEvent::Disconnected { node, .. } => {
                    self.drop_read_replica(node.0);
                    self.metadata.expire();
                }
                NetworkEvent::Lost { tag: Tag::Metadata, .. } => self.metadata.handle_failure(ctx, &mut self.rng),
                NetworkEvent::Answer { tag: Tag::ListOffsets(partitions), version, frame, .. } => {
                    self.handle_list_offsets_response(ctx, &partitions, version, &frame);
                }
                NetworkEvent::Answer { node, tag: Tag::Fetch(partitions), version, frame } => {
                    self.fetching.remove(&node.0);
                    self.handle_fetch_response(ctx, node.0, &partitions, version, &frame);
                }
                NetworkEvent::Lost { node, tag: Tag::ListOffsets(partitions) | Tag::Fetch(partitions) } => {
                    self.fetching.remove(&node.0);
                    self.metadata.expire();
                    partitions.iter().for_each(|(p, _)| self.retry_later(ctx, p, ErrorCode::NetworkException));
                }
            }
        }
    }

    /// Groups by leader, or by preferred read replica, the assigned partitions for which `matches` returns `true`. Omits
    /// partitions that have a request in flight, are backing off or have no known leader. An unknown leader also
    /// triggers a metadata refresh.
    fn by_leader(&mut self, now_ms: u64, matches: fn(&Position) -> bool) -> SortedMap<Peer, Vec<TopicPartition>> {
        let mut leaders: SortedMap<Peer, Vec<TopicPartition>> = SortedMap::new();
        for (partition, position) in &self.positions {
            if position.busy || position.not_before_ms > now_ms || !matches(position) {
                continue;
            }
            match self.metadata.leader(&partition.topic, partition.partition) {
                Some(leader) => {
                    let follower = position.replica.follower().filter(|_| position.fetch_offset.is_some());
                    leaders.entry(follower.unwrap_or(leader.id)).or_default().push(partition.clone());
                }
                None => self.metadata.expire(),
            }
        }
        leaders
    }

    fn retry_later(&mut self, ctx: &mut Ctx<'_>, partition: &TopicPartition, error: ErrorCode) {
        let Some(position) = self.positions.get_mut(partition) else { return };
        (position.busy, position.requested_offset) = (false, None);
        position.failures += 1;
        if position.replica.follower().is_some() {
            position.replica = ReadReplica::Leader;
        }
        let (base, max) = (self.config.retry_backoff_ms, self.config.retry_backoff_max_ms);
        position.not_before_ms = ctx.ms() + backoff_ms(base, max, position.failures, &mut self.rng);
        self.last_error = Some(LastError::of(error));
    }

    fn next_wake(&self, now_ms: u64) -> Option<u64> {
        let links = self.links.deadline_ms(now_ms);
        let metadata = self.metadata.deadline_ms().map(|at| at.max(now_ms + 50));
        let positions = self.positions.values().filter(|p| !p.busy).map(|p| p.not_before_ms);
        let poll = self.poll_state();
        let membership = self.membership.as_ref().and_then(|m| m.deadline_ms(now_ms, poll));
        let application = self.application.as_ref().and_then(Application::deadline_ms);
        let all = links.into_iter().chain(metadata).chain(membership).chain(application).chain(positions);
        all.filter(|&at| at > now_ms).min()
    }
}

impl Machine for Consumer {
    fn handle(&mut self, ctx: &mut Ctx<'_>, input: Input) {
        match input {
            // The application finishes its records; then a group member commits its offsets and leaves.
            Input::Shutdown => self.closing = true,
            Input::Command(Command::Consumer(command)) => self.command(ctx, command),
            input => {
                self.links.handle(ctx, &input);
                if let Some(membership) = &mut self.membership {
                    membership.handle(ctx, &input);
                }
            }
        }
        self.link_events(ctx);
        self.drive(ctx);
        if self.is_closed() {
            ctx.out.push(Output::Exit);
        }
    }

    fn deadline(&self) -> Option<Time> {
        self.wake_ms.map(Time::from_ms)
    }
}
