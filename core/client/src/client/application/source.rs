//! The sources other than topics: a table's changes, a queue, and direct requests.
//!
//! A table source works like a source task of Kafka Connect (`WorkerSourceTask`). It writes its position to a topic
//! only every `offset.flush.interval.ms`, so a task that takes over after a crash repeats the changes since then.
//!
//! After a crash, a queue's unacknowledged messages are requeued. Requests are kept only in memory, so a crash or a
//! stop loses those that wait, and a failed send is not repeated.

use bytes::Bytes;
use lab_common::id::TopicPartition;
use lab_runtime::{
    machine::Ctx,
    trace::{PipelineEvent, RecordPreview},
    view::{ExternalKind, Row},
};

use super::{Application, recovery::ATTEMPTS, run::ID, topology_config::Source, work::State};
use crate::{
    client::FetchedRecord,
    external::protocol::{Request, Response},
};

/// The time between reads of a table that has no new changes, and between attempts to subscribe to a queue.
const POLL_INTERVAL_MS: u64 = 250;
/// The maximum number of requests that can wait in an application's input queue. These requests come directly from a
/// user or a scenario, not from a topic. When the queue is full, new ones are dropped.
const MAX_REQUESTS: usize = 1000;

/// Converts a table row, queue message or direct request to a consumer record, so that the processors can handle it.
/// The record has the topic `name`, partition 0 and the given `offset`.
fn record(ctx: &Ctx<'_>, name: &str, offset: i64, row: Row) -> FetchedRecord {
    FetchedRecord {
        partition: TopicPartition::new(name, 0),
        offset,
        leader_epoch: -1,
        timestamp: ctx.now.wall_ms,
        key: Some(Bytes::from(row.key)).filter(|key| !key.is_empty()),
        value: Some(row.value.into()),
        headers: vec![(ID.into(), Some(row.id.into()))],
        is_transactional: false,
    }
}

/// Converts a row of the source `table` to a consumer record, and traces it.
fn read_row(ctx: &mut Ctx<'_>, table: &str, offset: i64, row: Row) -> FetchedRecord {
    let read = record(ctx, table, offset, row);
    ctx.out.trace_aside(ctx.out.cause(), || {
        let record = RecordPreview::new(read.key.as_ref(), read.value.as_ref());
        PipelineEvent::RowRead { table: table.into(), record }.into()
    });
    read
}

impl Application {
    pub(super) fn source_table(&self) -> Option<&str> {
        if let Source::Table(table) = &self.topology.config.source { Some(table) } else { None }
    }

    /// For an application that reads a database table, returns the read position: the index of the next entry to read
    /// from the table's change log. Only one instance of the application reads the table. Other instances, and
    /// applications with other sources, get `None`.
    pub(super) fn table_position(&self) -> Option<i64> {
        let (table, (_, entries)) = self.source_table().zip(self.stores().next())?;
        Some(entries.get(table).and_then(|position| position.parse().ok()).unwrap_or(0))
    }

    /// Queues a key and value sent directly to the application, to be processed like an input record. Drops them if the
    /// queue is full or the application's source is not `Requests`.
    pub(super) fn accept_request(&mut self, ctx: &mut Ctx<'_>, key: Option<String>, value: String) {
        // The time keeps ids distinct across restarts.
        let id = format!("{}-{}-{}", self.restore_config.name, ctx.ms(), self.received);
        if self.enqueue(ctx, Row { id, key: key.unwrap_or_default(), value }) {
            self.service.count_accepted(ctx);
        }
    }

    /// Adds a request or a call to the input queue, and returns whether it was accepted.
    pub(super) fn enqueue(&mut self, ctx: &Ctx<'_>, row: Row) -> bool {
        let is_accepted = self.topology.config.source == Source::Requests && self.requests.len() < MAX_REQUESTS;
        if is_accepted {
            self.requests.push_back(record(ctx, "requests", self.received, row));
            self.received += 1;
        }
        is_accepted
    }

    /// Returns the next message from `queue`, a message queue outside Kafka, converted to a consumer record. Returns
    /// `None` if no message is waiting. First subscribes to the queue if the application is not subscribed yet.
    pub(super) fn poll_queue(&mut self, ctx: &mut Ctx<'_>, queue: &str) -> Option<FetchedRecord> {
        if !self.link(ExternalKind::QueueBroker).is_subscribed && ctx.ms() >= self.read_at_ms {
            self.read_at_ms = ctx.ms() + POLL_INTERVAL_MS;
            let (consumer, prefetch) = (self.restore_config.name.clone(), self.topology.config.prefetch as usize);
            let link = self.link(ExternalKind::QueueBroker);
            link.send(ctx, Request::Consume { queue: queue.into(), consumer, prefetch });
            link.is_subscribed = true;
        }
        let (number, row, deliveries) = self.link(ExternalKind::QueueBroker).deliveries.pop_front()?;
        let mut record = record(ctx, queue, number, row);
        record.headers.push((ATTEMPTS.into(), Some(deliveries.saturating_sub(1).to_string().into())));
        Some(record)
    }

    /// Asks the database for the next changes to the source `table`, and returns whether a request was sent. If the
    /// flush interval has elapsed, first saves the read position to the changelog topic.
    pub(super) fn poll_table(&mut self, ctx: &mut Ctx<'_>, table: &str) -> bool {
        if let Some((index, row)) = self.next_snapshot_row() {
            self.accept(vec![read_row(ctx, table, index, row)]);
            return self.begin(ctx);
        }
        if ctx.ms() < self.read_at_ms {
            return false;
        }
        self.read_at_ms = ctx.ms() + POLL_INTERVAL_MS;
        let Some(from) = self.table_position() else { return false };
        if ctx.ms() >= self.flush_at_ms {
            self.flush_position(ctx);
        }
        let table = table.into();
        let request =
            if self.needs_snapshot() { Request::Snapshot { table } } else { Request::Changes { table, from } };
        self.link(ExternalKind::Database).call(ctx, request);
        self.doing = State::Reading;
        true
    }

    /// For an application whose input is a database table, starts processing the changed rows that `poll_table`
    /// requested. Returns `false`, and does nothing, if the database has not responded yet.
    pub(super) fn take_changes(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let Some(response) = self.link(ExternalKind::Database).response.take() else { return false };
        self.doing = State::Polling;
        if let Response::Snapshot { rows, position } = response {
            self.begin_snapshot(ctx, rows, position);
        } else if let (Response::Changes(rows), Some(table), Some(from)) =
            (response, self.source_table(), self.table_position())
        {
            let records = rows.into_iter().zip(from..).map(|(row, offset)| read_row(ctx, table, offset, row)).collect();
            self.accept(records);
            self.begin(ctx);
        }
        true
    }

    /// Saves how far the application has read its source database table, by sending that position to the changelog
    /// topic. Sends nothing if the position is unchanged. Also schedules the next flush.
    pub(super) fn flush_position(&mut self, ctx: &mut Ctx<'_>) {
        let config = &self.topology.config;
        self.flush_at_ms = ctx.ms() + config.offset_flush_interval_ms;
        if let (Source::Table(table), Some(changelog), Some(position)) =
            (&config.source, &config.changelog, self.table_position())
            && std::mem::take(&mut self.has_moved)
        {
            let change = self.stores[&0].change(changelog, 0, table, Some(&position.to_string()));
            // After a failure, the next flush or the next task makes up for it.
            let _ = self.producer.send(ctx, change);
        }
    }

    /// Settles the last poll of a database table or a message queue. `is_done` means that its records were processed
    /// and their output was acknowledged.
    ///
    /// If so, the table's read position advances, or the queue's message is acknowledged. The message is requeued
    /// instead if it is not done or the error handler asked for that.
    pub(super) fn settle(&mut self, ctx: &mut Ctx<'_>, is_done: bool) {
        self.failures.clear();
        let requeue = std::mem::take(&mut self.requeues) || !is_done;
        match (self.topology.config.source.clone(), self.given_to) {
            (Source::Table(_), last) if is_done && self.needs_snapshot() => {
                self.advance_snapshot(ctx, last as usize + 1)
            }
            (Source::Requests, offset) => self.service.respond(ctx, offset),
            (Source::Table(table), last) if is_done => {
                if let Some(store) = self.stores.get_mut(&0) {
                    store.put(table, Some((last + 1).to_string()));
                    self.has_moved = true;
                }
            }
            (Source::Queue(queue), number) => {
                self.link(ExternalKind::QueueBroker).send(ctx, Request::Settle { queue, number, requeue });
            }
            _ => {}
        }
    }
}
