//! The application's loop: poll, process each record, then commit the output and the consumed offsets.

use std::collections::VecDeque;

use bytes::Bytes;
use lab_common::{bug, id::TopicPartition};
use lab_runtime::{
    command::{Command, OffsetReset},
    seam::{Ctx, Input, Machine},
    trace::EventKind,
};

use super::Application;
use crate::client::{FetchedRecord, Record, SendError};

/// The name of the record header that identifies an output record's input record.
const SOURCE: &str = "source";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum State {
    /// Waiting for records.
    Polling,
    /// Processing the polled records one at a time. The current record finishes at `done_ms`.
    Working { done_ms: u64 },
    /// The transaction is being committed or aborted.
    Ending,
    /// At-least-once only: waiting for the output to be acknowledged.
    Flushing,
    /// At-least-once only: committing the consumed offsets.
    Committing,
    /// Leaving the group.
    Leaving,
}

impl Application {
    /// Runs the consume-transform-produce loop until it has to wait. Stops the application if its producer has been
    /// fenced.
    pub(super) fn drive(&mut self, ctx: &mut Ctx<'_>) {
        while self.failed.is_none() && self.step(ctx) {}
        if self.failed.is_none() && self.producer.is_fenced() {
            self.fail(ctx, "another producer has taken over its transactional.id".into());
        }
    }

    /// Advances the consume-transform-produce loop by one state. Returns `false` if it has to wait for a response or a
    /// timer.
    fn step(&mut self, ctx: &mut Ctx<'_>) -> bool {
        match self.doing {
            State::Polling => self.poll(ctx),
            _ if self.producer.is_fenced() => false,
            State::Working { .. } if self.producer.is_aborting() => {
                // In Java, the next call to the producer would throw.
                self.given.clear();
                self.doing = State::Ending;
                true
            }
            State::Working { done_ms } => done_ms <= ctx.ms() && self.work(ctx, done_ms),
            State::Ending => self.handle_transaction_outcome(ctx),
            State::Flushing => self.flushed(ctx),
            State::Committing => {
                let is_done = !self.consumer.waits_for_commit();
                if is_done {
                    self.doing = State::Polling;
                }
                is_done
            }
            State::Leaving => false,
        }
    }

    fn poll(&mut self, ctx: &mut Ctx<'_>) -> bool {
        if self.closing {
            self.leave(ctx);
            return false;
        }
        let records = self.consumer.poll(ctx);
        if let (true, Some(why)) = (records.is_empty(), self.consumer.unreadable()) {
            self.fail(ctx, why);
        }
        if records.is_empty() {
            return false;
        }
        self.read.extend(records.iter().cloned());
        self.given_from.clear();
        for record in &records {
            self.given_from.entry(record.partition.clone()).or_insert(record.offset);
        }
        self.given = VecDeque::from(records);
        self.failed_before = self.producer.failed_records();
        if self.exactly_once {
            self.producer.begin(ctx.ms());
        }
        self.doing = State::Working { done_ms: ctx.ms() + self.processing_ms };
        true
    }

    /// Sends the output record for the next polled record, whose processing ended at `done_ms`. Starts the commit
    /// instead if all polled records are processed. Returns `false` if the send failed or the producer's buffer is
    /// full.
    fn work(&mut self, ctx: &mut Ctx<'_>, done_ms: u64) -> bool {
        let Some(record) = self.given.front() else { return self.finish(ctx) };
        match self.producer.send(ctx, self.transformed(record)) {
            Ok(_) => {}
            // In Java, `send` would block.
            Err(SendError::BufferFull) => return false,
            Err(error) => {
                self.fail(ctx, error.to_string());
                return false;
            }
        }
        let FetchedRecord { partition, offset, .. } = self.given.pop_front().expect("checked above");
        self.effects += 1;
        let worked_to = self.worked_to.entry(partition.clone()).or_default();
        self.effects_again += u64::from(offset < *worked_to);
        *worked_to = (*worked_to).max(offset + 1);
        ctx.out.trace(|| EventKind::RecordProcessed { partition, offset });
        let next_ms = if self.given.is_empty() { done_ms } else { done_ms + self.processing_ms };
        self.doing = State::Working { done_ms: next_ms };
        true
    }

    fn transformed(&self, record: &FetchedRecord) -> Record {
        let order = record.value.as_deref().map(String::from_utf8_lossy).unwrap_or_default();
        let group = self.consumer.ownership().map_or("", |(group, ..)| group);
        let source = format!("{group}/{}@{}", record.partition, record.offset);
        Record {
            topic: self.into.clone(),
            key: record.key.clone(),
            value: Some(Bytes::from(format!("paid {order}"))),
            headers: vec![(SOURCE.into(), Some(source.into()))],
            ..Record::default()
        }
    }

    /// Starts committing the consumed offsets, after all polled records are processed. Exactly-once mode commits them
    /// in the transaction; at-least-once mode first flushes the producer. Always returns `true`, so that the processing
    /// loop continues.
    fn finish(&mut self, ctx: &mut Ctx<'_>) -> bool {
        if self.exactly_once {
            if let Some(offsets) = self.consumer.group_offsets() {
                self.read_to = offsets.offsets.clone();
                self.producer.send_offsets(offsets);
            }
            self.producer.end(true);
            self.producer.handle(ctx, Input::Wake);
            self.doing = State::Ending;
        } else {
            self.producer.handle(ctx, Input::Command(Command::Flush));
            self.doing = State::Flushing;
        }
        true
    }

    fn handle_transaction_outcome(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let Some(committed) = self.producer.take_outcome() else { return false };
        if committed {
            self.committed += 1;
            self.consumer.committed_in_transaction(std::mem::take(&mut self.read_to));
        } else {
            self.aborted += 1;
            if !bug!(AbortedNotDoneAgain) {
                self.rewind(ctx);
            }
        }
        self.doing = State::Polling;
        true
    }

    /// Seeks back to the first records of the last poll, so that they are processed again. Uses locally stored offsets,
    /// because a former group coordinator could return stale committed offsets.
    fn rewind(&mut self, ctx: &mut Ctx<'_>) {
        for (partition, offset) in std::mem::take(&mut self.given_from) {
            // The seek fails for a revoked partition, which another member will process.
            let _ = self.consumer.seek(ctx, &partition, OffsetReset::Offset(offset));
        }
    }

    fn flushed(&mut self, ctx: &mut Ctx<'_>) -> bool {
        if self.producer.waiting() > 0 {
            return false;
        }
        if self.producer.failed_records() > self.failed_before {
            self.rewind(ctx);
            self.doing = State::Polling;
        } else {
            self.consumer.commit_manually(ctx, true);
            self.consumer.handle(ctx, Input::Wake);
            self.doing = State::Committing;
        }
        true
    }

    /// Records a fatal error, leaves the group and stops. The application can then be restarted.
    fn fail(&mut self, ctx: &mut Ctx<'_>, why: String) {
        self.failed = Some(why);
        self.leave(ctx);
    }

    fn leave(&mut self, ctx: &mut Ctx<'_>) {
        self.doing = State::Leaving;
        self.consumer.handle(ctx, Input::Shutdown);
    }
}

/// Returns the (consumer group, partition, offset) of the input record from which the application produced a record
/// with these `headers`. Returns `None` if the `source` header is missing or malformed.
pub fn source_of(headers: &[(String, Option<Bytes>)]) -> Option<(String, TopicPartition, i64)> {
    let source = headers.iter().find(|(name, _)| name == SOURCE)?.1.as_ref()?;
    let (rest, offset) = std::str::from_utf8(source).ok()?.rsplit_once('@')?;
    let (group, partition) = rest.rsplit_once('/')?;
    let (topic, partition) = partition.rsplit_once('-')?;
    Some((group.into(), TopicPartition::new(topic, partition.parse().ok()?), offset.parse().ok()?))
}
