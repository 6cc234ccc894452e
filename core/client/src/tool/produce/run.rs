//! The loop behind `kafka-console-producer` and `kafka-lab produce`. It reads no faster than the cluster acknowledges,
//! and however the input ends, it flushes the records that it has read.

use std::collections::VecDeque;

use bytes::Bytes;
use lab_runtime::{
    command::Command,
    machine::{Ctx, Input, Machine, Output},
};

use crate::{
    client::{Delivery, Producer, ProducerConfig, Record, SendError},
    tool::{END_OF_INPUT, INTERRUPT, Line, LineSplitter, Out},
};

/// The parts in which the producing commands differ: the format of a line, and the messages. Lines count from 1.
pub trait ProduceCommand: Send + Sync {
    fn parse(&mut self, line: Bytes, number: u64, out: &mut Out) -> Parsed;
    /// Notes the handle by which deliveries refer to `record`.
    fn buffered(&mut self, _handle: u64, _record: Record) {}
    /// Reports a line that the producer cannot accept. Returns whether to keep reading.
    fn rejected(&mut self, number: u64, why: &str, out: &mut Out) -> bool;
    /// Reports a line whose end had not arrived at an interrupt.
    fn incomplete(&mut self, number: u64, out: &mut Out);
    /// Reports the result of a batch. Returns whether to keep reading.
    fn delivered(&mut self, delivery: Delivery, producer: &Producer, out: &mut Out) -> bool;
    fn end(&mut self, ending: Ending, producer: &Producer, out: &mut Out);
    /// Clones the command, for a fork of the simulation.
    fn boxed(&self) -> Box<dyn ProduceCommand>;
}

impl Clone for Box<dyn ProduceCommand> {
    fn clone(&self) -> Self {
        self.boxed()
    }
}

/// The meaning of a line of input.
pub enum Parsed {
    Record(Record),
    Skip,
    /// The line is invalid, and ends the input.
    Stop,
}

/// The reason why a producing command exits.
pub enum Ending {
    /// Every record has a result.
    Flushed,
    /// The producer has an error that retrying cannot fix.
    Failed(String),
    /// The command does not wait for the remaining results.
    Abandoned,
}

#[derive(Clone)]
pub(in crate::tool) struct ProduceLoop {
    pub producer: Producer,
    /// Reading pauses at this many unacknowledged records, so that none queues until `delivery.timeout.ms` expires.
    pub max_unacknowledged: u64,
    /// The number of batches that have a result.
    pub results: u64,
    command: Box<dyn ProduceCommand>,
    lines: LineSplitter,
    /// The lines that the caller has parsed itself. Each is a record, or `None` if it is left out.
    parsed: VecDeque<Option<Record>>,
    /// The number of the last line that was reported as too long.
    long_line: u64,
    /// Whether the producer aborts transactions on purpose (the property `aborts`), so that an abort is no error.
    expects_aborts: bool,
    /// Whether input comes from a process's standard input rather than the page's console.
    is_piped: bool,
    /// A record that the producer could not accept yet. No more input is read until it is accepted.
    held: Option<Record>,
    phase: Phase,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Phase {
    Reading,
    /// Standard input has ended or the tool was interrupted. The lines already read are still being passed to the
    /// producer.
    Draining,
    /// The producer accepts no more lines, and the tool exits once its remaining records have a result.
    Closing,
}

impl ProduceLoop {
    pub(crate) fn start(
        config: ProducerConfig,
        command: Box<dyn ProduceCommand>,
        is_piped: bool,
        ctx: &mut Ctx<'_>,
    ) -> Self {
        let (lines, expects_aborts) = (LineSplitter::new(config.max_request_size), config.aborts > 0);
        let mut producer = Producer::start(config, ctx);
        producer.send_first_batch_alone();
        if is_piped {
            producer.confirm_writes();
        }
        let (max_unacknowledged, held, phase) = (50_000, None, Phase::Reading);
        Self {
            producer,
            max_unacknowledged,
            results: 0,
            command,
            lines,
            parsed: VecDeque::new(),
            long_line: 0,
            expects_aborts,
            is_piped,
            held,
            phase,
        }
    }

    /// Makes `record` the whole input.
    pub(crate) fn send_only(&mut self, record: Record) {
        (self.held, self.phase) = (Some(record), Phase::Draining);
    }

    pub(crate) fn wants_input(&self) -> bool {
        self.phase == Phase::Reading && self.held.is_none()
    }

    /// Buffers bytes of standard input for the next [`Self::handle`]. An empty slice signals the end of input.
    pub(crate) fn input(&mut self, bytes: &[u8]) {
        if self.phase == Phase::Reading {
            self.lines.push(bytes);
            if bytes.is_empty() {
                self.lines.finish();
                self.phase = Phase::Draining;
            }
        }
    }

    /// Buffers lines that need no parsing, in place of standard input.
    pub(crate) fn input_parsed(&mut self, lines: Vec<Option<Record>>) {
        if self.phase == Phase::Reading {
            self.parsed.extend(lines);
        }
    }

    /// Handles a network event, timer, typed line or interrupt, then passes the buffered input lines to the producer.
    /// Returns `true` once the tool has finished and requested its exit.
    pub(crate) fn handle(&mut self, ctx: &mut Ctx<'_>, input: Input, out: &mut Out) -> bool {
        match input {
            // A second interrupt does not wait for acknowledgements.
            Input::Command(Command::Type(line)) if line == INTERRUPT && self.phase != Phase::Reading => {
                self.end(Ending::Abandoned, out);
                ctx.out.push(Output::Exit);
                return true;
            }
            Input::Command(Command::Type(line)) if line == INTERRUPT || line == END_OF_INPUT => self.input(&[]),
            Input::Command(Command::Type(line)) => self.input(format!("{line}\n").as_bytes()),
            Input::Command(_) => {}
            Input::Shutdown => self.phase = self.phase.max(Phase::Draining),
            input => self.producer.handle(ctx, input),
        }
        self.report(ctx, out);
        if (self.send_lines(ctx, out) || self.held.is_some()) && self.is_piped {
            // Send full batches now. If the buffer is full, flush the other batches too.
            self.producer.handle(ctx, if self.held.is_some() { Input::Command(Command::Flush) } else { Input::Wake });
        }
        if self.phase == Phase::Draining && self.held.is_none() {
            if self.lines.has_partial_line() && !self.lines.is_too_long() {
                self.command.incomplete(self.lines.number + 1, out);
            }
            self.close(ctx);
        }
        self.report(ctx, out);
        let is_busy = self.producer.waiting() > 0 || !self.producer.has_ended();
        if let Some(why) = self.producer.fatal_error().filter(|_| is_busy || self.producer.access_error().is_some()) {
            self.end(Ending::Failed(why), out);
            ctx.out.push(Output::Exit);
        } else if self.phase == Phase::Closing && !is_busy {
            self.end(Ending::Flushed, out);
        } else {
            return false;
        }
        true
    }

    pub(crate) fn end(&mut self, ending: Ending, out: &mut Out) {
        self.command.end(ending, &self.producer, out);
    }

    fn close(&mut self, ctx: &mut Ctx<'_>) {
        if self.phase != Phase::Closing {
            (self.phase, self.held) = (Phase::Closing, None);
            self.producer.handle(ctx, Input::Shutdown);
        }
    }

    /// Passes lines to the producer until its buffer is full. Returns whether the producer accepted any record.
    fn send_lines(&mut self, ctx: &mut Ctx<'_>, out: &mut Out) -> bool {
        let before = self.producer.records();
        while let Some(record) = self.held.take().or_else(|| self.next_record(ctx, out)) {
            let (waiting, number) = (self.producer.waiting(), self.lines.number);
            let is_full = waiting >= self.max_unacknowledged;
            match if is_full { Err(SendError::BufferFull) } else { self.producer.send(ctx, record.clone()) } {
                Ok(handle) => self.command.buffered(handle, record),
                Err(SendError::BufferFull) if waiting > 0 => {
                    self.held = Some(record);
                    break;
                }
                Err(SendError::BufferFull) => self.reject(ctx, number, "the record is larger than buffer.memory", out),
                Err(error) => self.reject(ctx, number, &error.to_string(), out),
            }
        }
        self.producer.records() > before
    }

    /// Returns the record of the next valid line, or `None` if more input is needed or the input has ended.
    fn next_record(&mut self, ctx: &mut Ctx<'_>, out: &mut Out) -> Option<Record> {
        while self.phase != Phase::Closing {
            let number = self.lines.number + 1;
            if let Some(parsed) = self.parsed.pop_front() {
                self.lines.number = number;
                match parsed {
                    Some(record) => return Some(record),
                    None => continue,
                }
            }
            match self.lines.next_line() {
                Some(Line::Text(line)) => match self.command.parse(line, number, out) {
                    Parsed::Record(record) => return Some(record),
                    Parsed::Skip => {}
                    Parsed::Stop => self.close(ctx),
                },
                None if !self.lines.is_too_long() || self.long_line == number => break,
                Some(Line::TooLong) if self.long_line == number => {}
                // The end of such a line may never arrive, so it is reported as soon as it exceeds the limit.
                Some(Line::TooLong) | None => {
                    self.long_line = number;
                    self.reject(ctx, number, &SendError::RecordTooLarge.to_string(), out);
                }
            }
        }
        None
    }

    fn reject(&mut self, ctx: &mut Ctx<'_>, number: u64, why: &str, out: &mut Out) {
        if !self.command.rejected(number, why, out) {
            self.close(ctx);
        }
    }

    fn report(&mut self, ctx: &mut Ctx<'_>, out: &mut Out) {
        if self.producer.take_outcome() == Some(false) && !self.expects_aborts {
            out.error("ERROR A transaction was aborted: read_committed consumers skip its records.");
        }
        for delivery in self.producer.take_deliveries() {
            self.results += 1;
            if !self.command.delivered(delivery, &self.producer, out) {
                self.close(ctx);
            }
        }
    }
}
