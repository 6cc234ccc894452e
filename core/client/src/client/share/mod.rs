//! The share consumer (KIP-932, `KafkaShareConsumer` with explicit acknowledgement).
//!
//! It has no positions. Each partition's leader chooses the records and locks them for this member, and the application
//! acknowledges them one by one. The consumer fetches only while it holds no records, because their locks are running.

mod acknowledgements;
mod application;
mod config;
mod requests;
mod responses;

use std::collections::{BTreeSet, VecDeque};

use lab_common::{
    id::{TopicPartition, Uuid},
    sorted::SortedMap,
};
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::{
    command::{Command, ConsumerCommand},
    machine::{Ctx, Input, Machine, Output, Time},
    net::NetworkEvent,
    trace::EventKind,
    view::{ConsumerView, HeldRecord, PositionView, ProcessState, ShareConsumerView},
};

pub(super) use self::config::SHARE_SETTINGS;
pub use self::{
    acknowledgements::AcknowledgeType,
    config::{RecordFilter, ShareConfig},
};
use self::{acknowledgements::Acknowledgements, application::Application, requests::Session};
use super::security::AccessError;
use super::{
    ConsumerConfig, FetchedRecord,
    group::{Change, Membership, Poll},
    links::{Links, Peer},
    metadata::Metadata,
};
use crate::client::last_error::LastError;

/// A partition as (topic ID, index).
type PartitionId = (Uuid, i32);

/// A record that a share consumer has acquired.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShareRecord {
    pub record: FetchedRecord,
    /// How often the share group has been given the record, including this time.
    pub delivery_count: i16,
    /// Whether the broker set the record's timestamp, rather than the producer.
    pub is_log_append_time: bool,
}

#[derive(Clone, Debug)]
struct Acquired {
    record: FetchedRecord,
    is_log_append_time: bool,
    delivery_count: i16,
    topic_id: Uuid,
    /// The broker that holds the lock. Only it can accept the acknowledgement.
    leader: Peer,
    /// The time at which the lock was acquired or last renewed.
    locked_ms: u64,
}

/// Identifies a request, with the acknowledgements that it carries.
#[derive(Clone, Debug)]
enum Tag {
    Metadata,
    Fetch(Acknowledgements),
    Acknowledge(Acknowledgements),
}

#[derive(Clone, Debug)]
pub struct ShareConsumer {
    config: ConsumerConfig,
    links: Links<Tag>,
    metadata: Metadata,
    membership: Membership,
    assigned: BTreeSet<TopicPartition>,
    sessions: SortedMap<Peer, Session>,
    /// The leader that got the last ShareFetch request.
    last_fetched: Peer,
    /// The acquired records that `poll` has not returned yet.
    buffered: VecDeque<Acquired>,
    /// The records of the last poll that are not acknowledged yet.
    polled: VecDeque<Acquired>,
    /// The duration of a record lock, as the brokers last reported it.
    lock_ms: u64,
    application: Option<Application>,
    /// Whether a call to [`Self::poll`] is in progress.
    polling: bool,
    /// Whether the last call to [`Self::poll`] returned no records.
    is_waiting: bool,
    polled_ms: u64,
    /// The records that the simulated application has polled since the last call to `take_records`.
    given: Vec<FetchedRecord>,
    rng: fastrand::Rng,
    wake_ms: Option<u64>,
    read: u64,
    /// The counters of the view. Its list of records stays empty.
    counts: ShareConsumerView,
    closing: bool,
    last_error: Option<LastError>,
    access: AccessError,
    failed: Option<String>,
}

impl ShareConsumer {
    pub fn start(mut config: ConsumerConfig, ctx: &mut Ctx<'_>) -> Self {
        config.share.enabled = true;
        let failed = config.check().err();
        config.enable_auto_commit = false;
        let mut rng = fastrand::Rng::with_seed(config.seed);
        let mut metadata = Metadata::new(config.metadata());
        config.topics.iter().for_each(|topic| metadata.add_topic(topic));
        let group_id = config.group_id.as_deref().unwrap_or_default();
        let mut consumer = Self {
            links: Links::new(&config.bootstrap, config.network(), &config.security, rng.fork()),
            metadata,
            membership: Membership::start(group_id, &config, rng.fork(), ctx.ms()),
            assigned: BTreeSet::new(),
            sessions: SortedMap::new(),
            last_fetched: -1,
            buffered: VecDeque::new(),
            polled: VecDeque::new(),
            lock_ms: 0,
            application: config.application.clone().map(Application::new),
            config,
            polling: false,
            is_waiting: false,
            polled_ms: ctx.ms(),
            given: Vec::new(),
            rng,
            wake_ms: None,
            read: 0,
            counts: ShareConsumerView::default(),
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

    /// Sends the pending acknowledgements, and returns up to `max.poll.records` acquired records. Returns none while
    /// records of the previous poll are unacknowledged. Call this at least once every `max.poll.interval.ms`.
    pub(crate) fn poll(&mut self, ctx: &mut Ctx<'_>) -> Vec<ShareRecord> {
        let records = self.collect_records(ctx);
        (self.polled_ms, self.polling, self.is_waiting) = (ctx.ms(), true, records.is_empty());
        self.commit(ctx);
        self.polling = false;
        records
    }

    /// Acknowledges a record of the last poll. The next `poll`, `commit` or shutdown sends the acknowledgement. A renewed
    /// record must still be accepted, released or rejected.
    ///
    /// # Errors
    /// The last poll did not return the record, or it is already acknowledged.
    pub(crate) fn acknowledge(
        &mut self,
        partition: &TopicPartition,
        offset: i64,
        how: AcknowledgeType,
    ) -> Result<(), String> {
        let index = self.polled.iter().position(|it| it.record.offset == offset && it.record.partition == *partition);
        let index =
            index.ok_or_else(|| format!("offset {offset} of {partition} is not awaiting an acknowledgement"))?;
        let Acquired { topic_id, leader, .. } = self.polled[index];
        let pending = &mut self.sessions.entry(leader).or_default().pending;
        pending.add((topic_id, partition.partition), offset, offset, how.code());
        if how != AcknowledgeType::Renew {
            self.polled.remove(index);
        }
        Ok(())
    }

    /// Sends the pending acknowledgements, without waiting for the responses (`commitAsync`).
    pub(crate) fn commit(&mut self, ctx: &mut Ctx<'_>) {
        self.flush();
        self.drive(ctx);
    }

    /// Whether the consumer has shut down, closed its share sessions and left its group.
    pub(crate) fn is_closed(&self) -> bool {
        self.has_finished() && self.membership.has_left()
    }

    /// The topic's metadata error, or `None` if there is none or its metadata has not arrived.
    pub(crate) fn topic_error(&self, topic: &str) -> Option<ErrorCode> {
        Some(self.metadata.topic_error(topic)).filter(|&code| code != 0).map(ErrorCode::from_code)
    }

    /// The error that stopped the consumer permanently: the exception that `poll()` throws in Java.
    pub(crate) fn fatal_error(&self) -> Option<&str> {
        self.failed.as_deref()
    }

    /// Describes the error that is making the consumer retry, or returns `None` once it has recovered.
    pub(crate) fn retry_cause(&self) -> Option<String> {
        let leaderless = self.assigned.iter().find(|p| self.metadata.leader(&p.topic, p.partition).is_none());
        let cause = self.membership.retry_cause().map(str::to_owned);
        let cause = cause.or_else(|| leaderless.map(|partition| format!("{partition} has no leader")));
        cause.or_else(|| self.last_error.as_deref().map(String::from)).or_else(|| self.links.connect_error())
    }

    /// Takes the records that the simulated application has polled since the last call.
    pub(crate) fn take_records(&mut self) -> Vec<FetchedRecord> {
        std::mem::take(&mut self.given)
    }

    pub(crate) fn view(&self) -> ConsumerView {
        let position = |name: &TopicPartition| PositionView {
            name: name.clone(),
            position: -1,
            committed: -1,
            high_watermark: -1,
        };
        let held = self.polled.iter().chain(&self.buffered).map(|it| HeldRecord {
            partition: it.record.partition.clone(),
            offset: it.record.offset,
            delivery_count: it.delivery_count,
        });
        let error = self.membership.last_error().or(self.last_error.as_ref());
        ConsumerView {
            id: self.config.id,
            name: self.config.name.clone(),
            process: ProcessState::Alive,
            read: self.read,
            positions: self.assigned.iter().map(position).collect(),
            leaders: self.metadata.leaders(self.assigned.iter().map(|p| (p.topic.as_str(), p.partition))),
            last_error: self.failed.clone().or_else(|| self.access.or(error)),
            access: self.access.view(self.links.access_view(&self.config.security)),
            group_id: self.config.group_id.clone(),
            member_id: Some(self.membership.member_id().to_owned()),
            generation: self.membership.generation(),
            share: Some(ShareConsumerView { held: held.collect(), ..self.counts.clone() }),
            deadlines: self.membership.deadline_views(self.poll_state(), &SortedMap::new()),
            ..self.application.as_ref().map(Application::view).unwrap_or_default()
        }
    }

    fn drive(&mut self, ctx: &mut Ctx<'_>) {
        self.links.expire(ctx);
        self.link_events(ctx);
        loop {
            self.work(ctx);
            self.update_assignment(ctx);
            if !self.deliver_to_application(ctx) {
                break;
            }
        }
        self.renew_locks(ctx.ms());
        let is_cut_off = self.access.update_consumer(ctx, &self.links, &self.metadata, Some(&self.membership));
        if self.failed.is_none() {
            // The simulated application catches these exceptions, and polls again.
            let denied = self.access.get().filter(|_| self.application.is_none());
            if denied.is_some() && is_cut_off {
                self.membership.abandon();
            }
            self.failed = denied.or(self.membership.fatal_error()).or(self.links.request_error()).map(str::to_owned);
            self.closing |= self.failed.is_some();
        }
        self.send_requests(ctx);
        if self.has_finished() {
            self.membership.leave();
            self.update_assignment(ctx);
        }
        self.metadata.refresh(ctx, &mut self.links, Tag::Metadata);
        self.wake_ms = self.next_wake(ctx.ms());
    }

    fn link_events(&mut self, ctx: &mut Ctx<'_>) {
        for event in self.links.take_events(ctx) {
            match event {
                NetworkEvent::Answer { tag: Tag::Metadata, version, frame, .. } => {
                    self.metadata.handle_response(ctx, &mut self.links, version, &frame, &mut self.rng);
                }
                NetworkEvent::Answer { node, tag: Tag::Fetch(sent), version, frame } => {
                    self.handle_fetch_response(ctx, node.0, sent, version, &frame);
                }
                NetworkEvent::Answer { node, tag: Tag::Acknowledge(sent), version, frame } => {
                    self.handle_acknowledge_response(ctx, node.0, sent, version, &frame);
                }
                NetworkEvent::Lost { tag: Tag::Metadata, .. } => self.metadata.handle_failure(ctx, &mut self.rng),
                NetworkEvent::Lost { node, tag: Tag::Fetch(sent) | Tag::Acknowledge(sent) } => {
                    self.fail_session(ctx, node.0, &sent, ErrorCode::NetworkException);
                }
                // A broker ends the share session of a closed connection, and releases its records.
                NetworkEvent::Disconnected { node, .. } => {
                    self.metadata.expire();
                    self.sessions.entry(node.0).and_modify(Session::reset);
                }
            }
        }
    }

    fn update_assignment(&mut self, ctx: &mut Ctx<'_>) {
        // A closing consumer must not join the group.
        if self.closing && self.membership.generation() < 0 {
            self.membership.leave();
        }
        let poll = self.poll_state();
        self.membership.drive(ctx, &mut self.metadata, &SortedMap::new(), poll);
        for change in self.membership.take_changes() {
            match change {
                Change::Assigned(partition, _) => self.assigned.extend([partition]),
                Change::Revoked(partitions) => self.assigned.retain(|p| !partitions.contains(p)),
            }
        }
    }

    fn poll_state(&self) -> Poll {
        let is_inside = self.application.as_ref().map_or(self.polling || self.closing, Application::is_idle);
        if is_inside { Poll::Inside } else { Poll::Outside { since_ms: self.polled_ms } }
    }

    /// Whether the application has finished its records after a shutdown request.
    fn is_stopping(&self) -> bool {
        self.closing && self.poll_state() == Poll::Inside
    }

    /// Whether only leaving the group remains of a shutdown.
    fn has_finished(&self) -> bool {
        self.is_stopping() && self.sessions.values().all(Session::is_closed)
    }

    /// Whether the application is waiting for records that the consumer does not have.
    fn needs_records(&self) -> bool {
        let is_waiting = self.is_waiting || self.application.is_some();
        is_waiting && !self.closing && self.polled.is_empty() && self.buffered.is_empty()
    }

    /// Makes all pending acknowledgements due.
    fn flush(&mut self) {
        self.sessions.values_mut().for_each(|session| session.is_due = !session.pending.is_empty());
    }

    /// Hands up to `max.poll.records` buffered records to the application, if it has acknowledged the previous ones.
    fn collect_records(&mut self, ctx: &mut Ctx<'_>) -> Vec<ShareRecord> {
        if !self.polled.is_empty() || self.closing {
            return Vec::new();
        }
        let count = self.buffered.len().min(self.config.max_poll_records);
        self.polled.extend(self.buffered.drain(..count));
        let returned = |it: &Acquired| ShareRecord {
            record: it.record.clone(),
            delivery_count: it.delivery_count,
            is_log_append_time: it.is_log_append_time,
        };
        let records: Vec<ShareRecord> = self.polled.iter().map(returned).collect();
        let follows = |a: &ShareRecord, b: &ShareRecord| {
            a.record.partition == b.record.partition && a.record.offset.checked_add(1) == Some(b.record.offset)
        };
        for run in records.chunk_by(follows) {
            let (first, to) = (&run[0].record, run[run.len() - 1].record.offset);
            ctx.out.trace(|| EventKind::RecordsRead { partition: first.partition.clone(), from: first.offset, to });
        }
        self.read += count as u64;
        self.counts.redelivered += records.iter().filter(|record| record.delivery_count > 1).count() as u64;
        records
    }

    fn next_wake(&self, now_ms: u64) -> Option<u64> {
        let timers = [
            self.links.deadline_ms(now_ms),
            self.metadata.deadline_ms().map(|at| at.max(now_ms + 50)),
            self.membership.deadline_ms(now_ms, self.poll_state()),
            self.application.as_ref().and_then(Application::deadline_ms),
            self.renewal_ms(),
        ];
        let retries = self.sessions.values().map(|session| session.not_before_ms);
        timers.into_iter().flatten().chain(retries).filter(|&at| at > now_ms).min()
    }
}

impl Machine for ShareConsumer {
    fn handle(&mut self, ctx: &mut Ctx<'_>, input: Input) {
        match input {
            Input::Shutdown => self.closing = true,
            Input::Command(Command::Consumer(ConsumerCommand::Processing { ms })) => {
                self.application.iter_mut().for_each(|application| application.set_processing_ms(ms));
            }
            Input::Command(Command::Consumer(_)) => {
                self.last_error = Some(LastError::new("a share consumer cannot seek, pause or resume a partition"));
            }
            input => {
                self.links.handle(ctx, &input);
                self.membership.handle(ctx, &input);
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
