//! Typed events for code that reads a cluster's history. Expressions read the same history by name, as facts.

use std::sync::Arc;

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::{
    machine::Time,
    trace::{Event, EventKind, GroupEvent, PipelineEvent},
};

use super::{Evidence, events};

/// A trace event, with what the cluster's view showed when it was observed. A later view may no longer have the client
/// or the records.
#[derive(Debug)]
pub struct ObservedEvent {
    /// The event's sequence number, counted from the start of the cluster's run.
    pub number: u64,
    pub at: Time,
    pub node: NodeId,
    pub kind: EventKind,
    /// The short name of `node`, such as `P1`.
    pub node_name: String,
    /// The group of `node`, if that is a consumer.
    pub group: Option<String>,
    /// The name of the member, in an event about a share group's records.
    pub member: Option<String>,
    /// The records that were read, processed, failed, dropped, acquired or settled.
    pub records: Vec<ObservedRecord>,
    is_on_server: bool,
    /// The time that `node` spends on each record, if it is a consumer.
    processing_ms: Option<u64>,
}

#[derive(Debug)]
pub struct ObservedRecord {
    pub offset: i64,
    /// `None` if the record has no key, or was too old for the view.
    pub key: Option<String>,
}

impl ObservedEvent {
    /// Returns the events from which the facts of `evidence` were derived, except for frames. It begins at the sequence
    /// number `first`.
    pub fn since(evidence: &Evidence, first: u64) -> impl DoubleEndedIterator<Item = &Self> + Clone {
        let events = &evidence.events;
        events[events.partition_point(|event| event.number < first)..].iter().map(Arc::as_ref)
    }

    /// `known` is the history before `event`.
    pub(super) fn new(event: &Event, known: &Evidence) -> Self {
        let consumer = known.consumer(event.node);
        let member = match &event.kind {
            EventKind::Group(GroupEvent::Acquired { records, .. } | GroupEvent::Settled { records, .. }) => {
                Some(known.member_name(&records.member))
            }
            _ => None,
        };

        Self {
            number: known.seen(),
            at: event.at,
            node: event.node,
            kind: event.kind.clone(),
            node_name: events::client(event, known),
            group: consumer.and_then(|it| it.group_id.clone()),
            member,
            records: records(&event.kind, known),
            is_on_server: events::is_server(event, known),
            processing_ms: consumer.map(|it| it.processing_ms),
        }
    }

    pub fn is_about(&self, partition: &TopicPartition) -> bool {
        let own = match &self.kind {
            EventKind::Pipeline(PipelineEvent::Failed { partition, .. } | PipelineEvent::Dropped { partition, .. }) => {
                Some(partition)
            }
            other => other.partition(),
        };
        own == Some(partition)
    }

    pub fn record(&self, offset: i64) -> Option<&ObservedRecord> {
        self.records.iter().find(|record| record.offset == offset)
    }

    /// Whether this is a read by a consumer whose processing takes no time, and so has no event of its own.
    pub fn is_instant_read(&self) -> bool {
        matches!(self.kind, EventKind::RecordsRead { .. }) && self.processing_ms == Some(0)
    }

    /// Whether the broker or controller `node` is killed, loses power or is asked to stop.
    pub fn stops_server(&self, node: NodeId) -> bool {
        self.is_stop() && self.is_on_server && self.node == node
    }

    /// Whether the client `name` is killed, loses power or is asked to stop.
    pub fn stops_client(&self, name: &str) -> bool {
        self.is_stop() && !self.is_on_server && self.node_name == name
    }

    fn is_stop(&self) -> bool {
        matches!(self.kind, EventKind::Killed | EventKind::PowerLost | EventKind::StopAsked)
    }
}

fn records(kind: &EventKind, known: &Evidence) -> Vec<ObservedRecord> {
    let between = |partition, first, last| {
        let record = |offset| ObservedRecord { offset, key: known.key_at(partition, offset).map(String::from) };
        events::read(first, last).map(record).collect()
    };

    match kind {
        EventKind::RecordsRead { partition, from, to } => between(partition, *from, *to),
        EventKind::RecordProcessed { partition, offset } => between(partition, *offset, *offset),
        EventKind::Pipeline(PipelineEvent::Failed { offset, key, .. } | PipelineEvent::Dropped { offset, key, .. }) => {
            vec![ObservedRecord { offset: *offset, key: Some(key.clone()) }]
        }
        EventKind::Group(GroupEvent::Acquired { records, .. } | GroupEvent::Settled { records, .. }) => {
            between(&records.partition, records.first, records.last)
        }
        _ => Vec::new(),
    }
}
