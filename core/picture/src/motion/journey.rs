//! The learner's own record, from its key to its committed offset. It travels as a tile of its own, in slow motion.

use bytes::Bytes;
use lab_common::{
    id::{EventId, NodeId, TopicPartition},
    sorted::SortedMap,
};
use lab_runtime::{
    machine::Time,
    trace::{Event, EventKind, FrameFacts, Payload, RecordPreview},
    view::Action,
};

use super::{LiveScheduler, Source, buffer::Buffer};
use crate::{
    activity::{Channel, Content, MarkChange, Transfer, evict, is_drawn},
    rows::Tone,
};

const MAX_JOURNEYS: usize = 200;
/// The cluster's time for which a finished journey stays in the picture.
const REMEMBERED_MS: u64 = 60_000;
/// The default of `delivery.timeout.ms`.
const DELIVERY_TIMEOUT_MS: u64 = 120_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stage {
    /// The producer has chosen its partition.
    Assigned,
    Sent,
    Appended {
        offset: i64,
        epoch: i32,
    },
    /// The high watermark has passed it.
    Replicated,
    Acknowledged,
    /// With `acks=0`, the producer has sent it, and expects no response.
    Unconfirmed,
    Read,
    /// A group has committed this offset, which is beyond the record.
    OffsetCommitted(i64),
    /// The producer reported an error for it, or stopped before its acknowledgement.
    Failed,
    /// A new leader does not have it.
    Lost,
}

impl Stage {
    /// Whether the producer will not send the record again.
    fn ends_delivery(self) -> bool {
        matches!(self, Self::Acknowledged | Self::Unconfirmed | Self::Failed)
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Journey {
    pub at: Time,
    pub record: RecordPreview,
    /// The partition, whose number is known from [`Stage::Assigned`] on.
    pub partition: TopicPartition,
    stages: Vec<(Stage, Time)>,
    producer: Option<NodeId>,
    /// The event with which the producer buffered it.
    buffered: Option<EventId>,
    /// The number of records before it in its batch.
    ahead: u32,
    /// The first sequence number and the size of its batch, once that has been sent.
    batch: Option<(i32, i32)>,
    /// Whether the producer's latest batch for the partition has the record.
    is_in_latest_batch: bool,
    /// The broker that is about to append it, and when it arrives there.
    destination: Option<(NodeId, Time)>,
    sent_to: Option<NodeId>,
    /// The leader that has it at `offset`. Beside a stale leader, another one has a different record there.
    holder: Option<NodeId>,
    offset: Option<i64>,
}

impl Journey {
    fn has(&self, stage: Stage) -> bool {
        self.stages.iter().any(|(it, ..)| *it == stage)
    }

    fn reach(&mut self, stage: Stage, at: Time) {
        if !self.has(stage) {
            self.stages.push((stage, at));
        }
    }

    fn has_left_producer(&self) -> bool {
        self.stages.iter().any(|(stage, ..)| stage.ends_delivery())
    }

    fn is_before(&self, end: i64) -> bool {
        self.offset.is_some_and(|offset| offset < end)
    }

    /// Follows the record through the buffer of the producer that reported `event`, which is about the records of `batch`.
    fn follow_producer(&mut self, event: &Event, batch: &[EventId]) -> Option<Stage> {
        let index = batch.iter().position(|it| Some(*it) == self.buffered);
        let is_ours = self.producer == Some(event.node) && event.kind.partition() == Some(&self.partition);
        match &event.kind {
            EventKind::RecordBuffered { partition, key, value } if self.producer.is_none() => {
                let is_equal = *value == self.record.value && preview(key.as_deref(), "").key == self.record.key;
                if is_equal && partition.topic == self.partition.topic {
                    self.producer = Some(event.node);
                    self.partition = partition.clone();
                    self.buffered = Some(event.id);
                    return Some(Stage::Assigned);
                }
            }
            EventKind::BatchSent { base_sequence, records, attempt, .. } if is_ours => {
                let sent = Some((*base_sequence, *records));
                self.is_in_latest_batch = index.is_some() || (*attempt > 1 && self.batch == sent);
                if let Some(index) = index {
                    self.ahead = index as u32;
                    self.batch = sent;
                }
            }
            _ if self.has_left_producer() => {}
            EventKind::BatchAcked { base_offset: ..0, .. } if index.is_some() => return Some(Stage::Unconfirmed),
            EventKind::BatchAcked { .. } if index.is_some() => return Some(Stage::Acknowledged),
            EventKind::BatchFailed { .. } if index.is_some() => return Some(Stage::Failed),
            EventKind::Killed | EventKind::Stopped if self.producer == Some(event.node) => return Some(Stage::Failed),
            _ => {}
        }
        None
    }

    /// Follows the record through the logs of its partition, which `event` is about.
    fn follow_log(&mut self, event: &Event) -> Option<Stage> {
        let is_holder = self.holder == Some(event.node);
        let has_arrived = self.destination.is_some_and(|(broker, at)| broker == event.node && at <= event.at);
        let is_replicated = self.has(Stage::Replicated);
        let is_consumed = self.stages.iter().any(|(stage, _)| matches!(stage, Stage::OffsetCommitted(_)));
        match event.kind {
            EventKind::Appended { base_offset, leader_epoch, as_leader: true, .. } if has_arrived => {
                let offset = base_offset + i64::from(self.ahead);
                self.destination = None;
                self.offset = Some(offset);
                self.holder = Some(event.node);
                return Some(Stage::Appended { offset, epoch: leader_epoch });
            }
            EventKind::AppendRefused { .. } | EventKind::DuplicateRecognized { .. } if has_arrived => {
                self.destination = None
            }
            EventKind::HighWatermark { to, as_leader: true, .. } if is_holder && self.is_before(to) => {
                return Some(Stage::Replicated);
            }
            EventKind::RecordsRead { from, to, .. }
                if is_replicated && self.is_before(to + 1) && !self.is_before(from) =>
            {
                return Some(Stage::Read);
            }
            EventKind::OffsetCommitted { offset, .. } if is_replicated && !is_consumed && self.is_before(offset) => {
                return Some(Stage::OffsetCommitted(offset));
            }
            // A new leader's epoch starts at the end of its log (KIP-101).
            EventKind::BecameLeader { start_offset, .. } if self.is_before(start_offset) => {
                self.holder = Some(event.node)
            }
            EventKind::BecameLeader { .. } => return self.lose(),
            EventKind::Truncated { to, .. } if is_holder && !self.is_before(to) => return self.lose(),
            _ => {}
        }
        None
    }

    /// Forgets the offset of a record that its log does not have. A producer that still waits for it sends it again.
    fn lose(&mut self) -> Option<Stage> {
        let was_stored = self.offset.take().is_some();
        (was_stored && self.has(Stage::Acknowledged) || self.has(Stage::Unconfirmed)).then_some(Stage::Lost)
    }

    /// Looks for the record in `transfer`, a part of `frame`. Returns whether that carries or acknowledges it.
    fn locate(&mut self, frame: &FrameFacts, transfer: &Transfer) -> bool {
        let Some(partition) = &transfer.partition else { return false };
        if transfer.channel == Channel::Write {
            // A retry that follows a rejection is routine, or each one would hold the clock.
            return frame
                .payloads
                .iter()
                .any(|payload| payload.name == *partition && self.locate_in_request(frame, payload))
                && self.sent_to.replace(frame.to) != Some(frame.to);
        }

        let is_there = *partition == self.partition && (self.holder == Some(frame.from) || self.has(Stage::Replicated));
        let Some(offset) = self.offset.filter(|_| is_there) else { return false };
        match transfer.channel {
            Channel::Acknowledge => transfer.offsets.contains(&(offset - i64::from(self.ahead))),
            Channel::Replicate => transfer.offsets.contains(&offset) && !self.has(Stage::Replicated),
            Channel::Read => transfer.offsets.contains(&offset) && !self.has(Stage::Read),
            _ => false,
        }
    }

    /// Notes the record's position in a Produce request, and returns whether it has one. Only the first records have previews.
    fn locate_in_request(&mut self, frame: &FrameFacts, payload: &Payload) -> bool {
        // With `acks=0`, the producer is done with the record before its request leaves.
        let is_over = self.has_left_producer() && (self.has(Stage::Sent) || self.has(Stage::Failed));
        let index = match self.producer {
            _ if payload.name.topic != self.partition.topic || is_over => None,
            Some(producer) if producer == frame.from && payload.name == self.partition && self.is_in_latest_batch => {
                Some(self.ahead)
                    .filter(|ahead| payload.records.get(*ahead as usize).is_none_or(|it| *it == self.record))
            }
            _ => payload.records.iter().position(|it| *it == self.record).map(|index| index as u32),
        };
        let Some(index) = index else { return false };

        self.ahead = index;
        self.partition = payload.name.clone();
        self.destination = Some((frame.to, frame.arrives_at));
        true
    }
}

fn preview(key: Option<&str>, value: &str) -> RecordPreview {
    let bytes = |text: &str| Bytes::copy_from_slice(text.as_bytes());
    RecordPreview::new(key.map(bytes).as_ref(), Some(&bytes(value)))
}

#[derive(Default)]
pub(super) struct Journeys {
    all: Vec<Journey>,
    buffers: SortedMap<(NodeId, TopicPartition), Buffer>,
}

impl Journeys {
    /// Whether `shift` passes the learner's latest record.
    pub(super) fn is_in(&self, shift: &MarkChange) -> bool {
        let journey = self.all.last().filter(|journey| journey.partition == shift.partition);
        journey.is_some_and(|journey| journey.is_before(shift.to) && !journey.is_before(shift.from))
    }

    /// Forgets the arrivals that were due after `time`, because a fault may keep them from happening.
    pub(crate) fn forget_after(&mut self, time: Time) {
        self.all.last_mut().into_iter().for_each(|journey| journey.stages.retain(|(_, at)| *at <= time));
    }
}

impl LiveScheduler {
    /// Adds an action of the user's, before its events. If it produces a record, the scheduler follows that from now on.
    pub fn note(&mut self, at: Time, action: &Action) {
        if self.source == Source::Real {
            self.catch_up(at);
        } else {
            self.now = self.now.max(at);
            self.acted_at = at;
            // Other actions interrupt the motion by their events, but some have none, and must not wait for a reader.
            if matches!(action, Action::Produce { .. }) || self.screen() < self.reading.until {
                self.interrupt();
            }
        }

        let Action::Produce { topic, key, value, .. } = action else { return };
        let record = preview(key.as_deref(), value);
        let partition = TopicPartition::new(topic, -1);
        evict(&mut self.journeys.all, MAX_JOURNEYS);
        self.journeys.all.push(Journey { at, record, partition, ..Journey::default() });
    }

    /// Returns the learner's latest record at `time`, and the stages that it has reached.
    pub fn journey(&self, time: Time) -> Option<(&Journey, Vec<Stage>)> {
        let journey = self.journeys.all.iter().rfind(|journey| journey.at <= time)?;
        let (stages, times): (Vec<Stage>, Vec<Time>) = journey.stages.iter().copied().filter(|it| it.1 <= time).unzip();

        let is_pending = !stages.iter().any(|stage| stage.ends_delivery());
        let shown_ms = REMEMBERED_MS + if is_pending { DELIVERY_TIMEOUT_MS } else { 0 };
        (time.ms_since(*times.last().unwrap_or(&journey.at)) < shown_ms).then_some((journey, stages))
    }

    pub(super) fn observe_journey(&mut self, event: &Event) {
        let batch = self.batch_of(event).unwrap_or_default();
        let Some(journey) = self.journeys.all.last_mut() else { return };

        let mut stage = journey.follow_producer(event, &batch);
        if stage.is_none() && event.kind.partition() == Some(&journey.partition) {
            stage = journey.follow_log(event);
        }
        stage.into_iter().for_each(|stage| journey.reach(stage, event.at));
    }

    /// Updates the buffer of the producer that reported `event`, and returns the records that the event is about.
    fn batch_of(&mut self, event: &Event) -> Option<Vec<EventId>> {
        let buffers = &mut self.journeys.buffers;
        if matches!(event.kind, EventKind::Started) {
            buffers.retain(|(producer, _), _| *producer != event.node);
        }
        let partition =
            event.kind.partition().filter(|it| is_drawn(it) && !self.activity.brokers.contains(&event.node))?;
        buffers.entry((event.node, partition.clone())).or_default().observe(event)
    }

    /// Returns whether `transfer` carries or acknowledges the learner's record, and if so reduces its content to that.
    pub(super) fn recognize_own(&mut self, event: &Event, transfer: &mut Transfer) -> bool {
        let (EventKind::Sent(frame), Some(journey)) = (&event.kind, self.journeys.all.last_mut()) else { return false };
        if !journey.locate(frame, transfer) {
            return false;
        }

        transfer.content = match (transfer.channel, journey.offset) {
            (Channel::Acknowledge, Some(offset)) => Content::message(format!("Stored at {offset}"), Tone::Good),
            _ => Content::Own(journey.record.clone()),
        };
        // A real cluster's clients report no events, so these stages are also taken from their frames.
        match transfer.channel {
            Channel::Write => [Stage::Assigned, Stage::Sent].into_iter().for_each(|it| journey.reach(it, event.at)),
            Channel::Acknowledge if !transfer.is_lost => journey.reach(Stage::Acknowledged, transfer.arrives_at),
            Channel::Read if !transfer.is_lost => journey.reach(Stage::Read, transfer.arrives_at),
            _ => {}
        }
        true
    }
}
