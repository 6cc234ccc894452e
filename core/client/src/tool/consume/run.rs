//! The loop behind the console consumers and `kafka-lab consume`.
//!
//! The consumer commits offsets only while it is polled or closed. Neither happens while a record is on its way to
//! standard output, so a committed offset never passes a record that was not written.

use std::sync::Arc;

use lab_common::printable::printable;
use lab_runtime::{
    command::Command,
    machine::{Ctx, Input, Output, Time},
};

use super::source::{Polled, Source};
use crate::tool::{INTERRUPT, Out};

/// The time within which a reader must take one poll's records for the next poll to be larger.
const QUICK_READ_MS: u64 = 250;
/// The default of `max.poll.records`.
const MAX_POLL_RECORDS: usize = 500;

/// The parts in which the consuming commands differ: the format of a record, and the messages.
pub trait ConsumeCommand: Send + Sync {
    /// Called for each response from a broker, before any record in it is passed on.
    fn response_arrived(&self) {}
    /// Whether to print a record. One that is left out is committed like the others, but does not count.
    fn accepts(&self, _polled: &Polled) -> bool {
        true
    }
    /// Returns the output for a record, with its line break.
    fn line(&self, polled: &Polled) -> Result<Vec<u8>, String>;
    fn report(&self, event: ConsumeEvent, out: &mut Out);
}

pub enum ConsumeEvent {
    /// The consumer has an error that retrying cannot fix.
    Failed(String),
    /// The consumer cannot decode a batch, and so cannot get past it.
    Unreadable(String),
    /// The command exits before the consumer has closed.
    Abandoned,
    /// The command exits, and has written this many records.
    Finished(u64),
}

#[derive(Clone, Default)]
pub struct ConsumeOptions {
    pub topic: String,
    pub max_records: Option<u64>,
    /// The time without a record after which the command exits.
    pub timeout_ms: Option<u64>,
    /// Whether to exit when every partition has been read to its end.
    pub exits_at_end: bool,
    /// The lowest offset to print. A consumer resets to the start of a partition that ends before the requested offset.
    pub min_offset: i64,
    /// Whether to continue after a record that cannot be formatted.
    pub skips_errors: bool,
    /// The maximum time to wait for the group coordinator on close.
    pub close_timeout_ms: u64,
    /// Whether a poll returns only as many records as the reader of standard output takes quickly. The offsets then
    /// keep up with a slow reader, and waiting for it does not exceed `max.poll.interval.ms`.
    pub follows_reader: bool,
}

#[derive(Clone)]
pub(in crate::tool) struct ConsumeLoop {
    pub consumer: Source,
    /// The number of records that have been written.
    pub read: u64,
    options: ConsumeOptions,
    command: Arc<dyn ConsumeCommand>,
    last_ms: u64,
    /// The most records in the next poll, if the loop [follows the reader](ConsumeOptions::follows_reader).
    poll_size: usize,
    /// The time of the last poll that returned records, until they are written.
    polled_ms: Option<u64>,
    /// Whether a write to standard output is complete only once the caller confirms it, unlike in the page's console.
    is_piped: bool,
    /// The records that are on their way to standard output, each with its length there, or `None` if it was skipped.
    unwritten: Vec<(Polled, Option<usize>)>,
    /// Whether polling has stopped. The consumer is closed once the pending write completes.
    stopping: bool,
    close_by_ms: Option<u64>,
}

impl ConsumeLoop {
    pub(crate) fn new(
        consumer: Source,
        options: ConsumeOptions,
        command: Arc<dyn ConsumeCommand>,
        is_piped: bool,
        now_ms: u64,
    ) -> Self {
        Self {
            consumer,
            read: 0,
            stopping: options.max_records == Some(0),
            options,
            command,
            last_ms: now_ms,
            poll_size: 1,
            polled_ms: None,
            is_piped,
            unwritten: Vec::new(),
            close_by_ms: None,
        }
    }

    /// Handles a network event, timer or interrupt, then polls the consumer and prints the records to `out`. Returns
    /// `true` once the tool has finished and requested its exit.
    pub(crate) fn handle(&mut self, ctx: &mut Ctx<'_>, input: Input, out: &mut Out) -> bool {
        if matches!(input, Input::Frame { .. }) {
            self.command.response_arrived();
        }
        match input {
            Input::Shutdown => self.stopping = true,
            Input::Command(Command::Type(line)) if line == INTERRUPT => self.stopping = true,
            input => self.consumer.handle(ctx, input),
        }
        while !self.stopping && self.unwritten.is_empty() {
            if self.options.follows_reader {
                self.consumer.limit_polls(self.poll_size);
            }
            let records = self.consumer.poll(ctx);
            let is_empty = records.is_empty();
            self.polled_ms = (!is_empty).then(|| ctx.ms());
            self.print(ctx, records, out);
            self.check(out);
            if is_empty {
                self.stopping |= self.options.exits_at_end && self.consumer.at_end();
                break;
            }
        }
        if self.idle_until_ms().is_some_and(|at_ms| ctx.ms() >= at_ms) {
            self.stopping = true;
            if let Some(cause) = self.consumer.retry_cause().filter(|_| self.read == 0) {
                out.error(&format!("ERROR No record was read within --timeout-ms: {}", printable(&cause)));
            }
        }
        if self.stopping && self.unwritten.is_empty() && self.close_by_ms.is_none() {
            self.close_by_ms = Some(ctx.ms() + self.options.close_timeout_ms);
            self.consumer.handle(ctx, Input::Shutdown);
        }
        let Some(close_by_ms) = self.close_by_ms else { return false };
        if !self.consumer.is_closed() {
            if ctx.ms() < close_by_ms {
                return false;
            }
            self.abandon(out);
            ctx.out.push(Output::Exit);
        }
        self.command.report(ConsumeEvent::Finished(self.read), out);
        true
    }

    pub(crate) fn abandon(&self, out: &mut Out) {
        self.command.report(ConsumeEvent::Abandoned, out);
    }

    /// Ends the pending write, of which the last `missing` bytes did not reach standard output. The records that were
    /// written whole count as processed. If there are others, the consumer returns to them and stops.
    pub(crate) fn written(&mut self, ctx: &mut Ctx<'_>, mut missing: usize) {
        if let Some(polled_ms) = self.polled_ms.take() {
            let is_quick = ctx.ms() - polled_ms <= QUICK_READ_MS;
            self.poll_size = if is_quick { self.poll_size * 2 } else { self.poll_size / 4 }.clamp(1, MAX_POLL_RECORDS);
        }
        while missing > 0
            && let Some((polled, len)) = self.unwritten.pop()
        {
            missing = missing.saturating_sub(len.unwrap_or_default());
            self.consumer.put_back(ctx, &[polled]);
            self.stopping = true;
        }
        for (polled, len) in self.unwritten.drain(..) {
            self.consumer.processed(&polled.record, len.is_none());
            (self.read, self.last_ms) = (self.read + 1, ctx.ms());
        }
    }

    /// Stops without a further offset commit, because the reader of standard output may have left records unread.
    pub(crate) fn reader_left(&mut self) {
        self.unwritten.clear();
        self.consumer.stop_committing();
        self.stopping = true;
    }

    pub(crate) fn deadline_ms(&self) -> Option<u64> {
        let consumer = self.consumer.deadline().map(Time::as_ms);
        consumer.into_iter().chain(self.idle_until_ms()).chain(self.close_by_ms).min()
    }

    /// Returns the time at which the timeout expires. Time spent waiting for a slow reader of standard output does not
    /// count.
    fn idle_until_ms(&self) -> Option<u64> {
        let timeout_ms = self.options.timeout_ms.filter(|_| !self.stopping && self.unwritten.is_empty())?;
        Some(self.last_ms + timeout_ms.min(u64::from(u32::MAX) * 1000))
    }

    fn print(&mut self, ctx: &mut Ctx<'_>, mut records: Vec<Polled>, out: &mut Out) {
        records.retain(|polled| polled.record.offset >= self.options.min_offset && self.command.accepts(polled));
        let mut records = records.into_iter();
        while !self.stopping
            && let Some(polled @ Polled { record, .. }) = records.as_slice().first()
        {
            let line = self.command.line(polled);
            match &line {
                Ok(line) => out.raw(line),
                Err(why) => {
                    let what = format!("ERROR Cannot format {} at offset {}: {why}", record.partition, record.offset);
                    if !self.options.skips_errors {
                        out.error(&what);
                        self.stopping = true;
                        break;
                    }
                    out.warn(&format!("{what}. Skipping it."));
                }
            }
            self.unwritten.extend(records.next().map(|polled| (polled, line.ok().map(|line| line.len()))));
            self.stopping = self.options.max_records == Some(self.read + self.unwritten.len() as u64);
        }
        self.consumer.put_back(ctx, records.as_slice());
        if !self.is_piped || !out.has_stdout() {
            self.written(ctx, 0);
        }
    }

    /// Reports the error and stops if the consumer has one that retrying cannot fix.
    fn check(&mut self, out: &mut Out) {
        let topic = &self.options.topic;
        let event = if let Some(why) = self.consumer.fatal_error().map(str::to_owned) {
            // The consumer closes itself, without waiting for the pending write.
            self.consumer.stop_committing();
            ConsumeEvent::Failed(why)
        } else if self.stopping {
            return;
        } else if let Some(why) = self.consumer.unreadable() {
            ConsumeEvent::Unreadable(why)
        } else if let Some(error) = self.consumer.topic_error(topic).filter(|error| !error.is_retriable()) {
            ConsumeEvent::Failed(format!("topic '{topic}': {} ({})", error.name(), error.message()))
        } else {
            return;
        };
        self.command.report(event, out);
        self.stopping = true;
    }
}
