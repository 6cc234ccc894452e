//! A tool as a program: the interface through which a process connects it to standard streams and signals.

use std::sync::Arc;

use lab_protocol::security::SecurityProtocol;
use lab_runtime::machine::{Ctx, Input, Machine};

use super::{
    ConsumeCommand, ConsumeOptions, Ending, ProduceCommand, Run, Spec, Stream, Tool, Work,
    consume::{CONSOLE_CONSUMER, ConsumeLoop, Source},
    produce::{CONSOLE_PRODUCER, ProduceLoop},
};
use crate::client::{Consumer, ConsumerConfig, ProducerConfig, Record};

impl Tool {
    /// Starts the console producer's loop for another `command`, as [`Self::start_program`] starts a tool. If `only`
    /// is given, that record replaces standard input.
    pub fn start_producing(
        config: ProducerConfig,
        command: Box<dyn ProduceCommand>,
        only: Option<Record>,
        ctx: &mut Ctx<'_>,
    ) -> Self {
        let (protocol, mut run) = (config.security.protocol, ProduceLoop::start(config, command, true, ctx));
        // The lab's command has a shorter delivery timeout than the console producer.
        run.max_unacknowledged = 20_000;
        only.into_iter().for_each(|record| run.send_only(record));
        Self::start_work(&CONSOLE_PRODUCER, protocol, Work::Produces(Box::new(run)), ctx)
    }

    /// Starts the console consumer's loop for another `command`, as [`Self::start_program`] starts a tool.
    pub fn start_consuming(
        config: ConsumerConfig,
        command: Arc<dyn ConsumeCommand>,
        options: ConsumeOptions,
        ctx: &mut Ctx<'_>,
    ) -> Self {
        let (protocol, source) = (config.security.protocol, Source::Offsets(Box::new(Consumer::start(config, ctx))));
        let run = ConsumeLoop::new(source, options, command, true, ctx.ms());
        Self::start_work(&CONSOLE_CONSUMER, protocol, Work::Consumes(Box::new(run)), ctx)
    }

    fn start_work(spec: &'static Spec, protocol: SecurityProtocol, work: Work, ctx: &mut Ctx<'_>) -> Self {
        let mut tool = Self { work, ..Self::new(spec, protocol) };
        tool.handle(ctx, Input::Wake);
        tool
    }

    /// Removes and returns the next chunk of output, with its destination: standard output or standard error. Returns
    /// `None` if there is none.
    pub fn take_output(&mut self) -> Option<(Stream, Vec<u8>)> {
        self.out.take()
    }

    /// Tells the tool whether the last chunk from [`Self::take_output`] reached standard output. A failure makes the
    /// tool treat standard output as closed, and may be reported even if no chunk is pending.
    pub fn stdout_written(&mut self, ctx: &mut Ctx<'_>, succeeded: bool) {
        if !succeeded {
            self.out.close_stdout();
        }
        if let Work::Consumes(consumer) = &mut self.work
            && !self.out.has_stdout()
        {
            if succeeded {
                consumer.written(ctx, 0)
            } else {
                consumer.reader_left()
            }
            self.handle(ctx, Input::Wake);
        }
    }

    /// Tells the tool that the last `missing` bytes of its last chunk, and all later output, cannot be written. Unlike
    /// after a closed pipe, the earlier output counts as delivered.
    pub fn stdout_failed(&mut self, ctx: &mut Ctx<'_>, missing: usize) {
        let missing = missing + self.out.close_stdout();
        if let Work::Consumes(consumer) = &mut self.work {
            consumer.written(ctx, missing);
            self.handle(ctx, Input::Shutdown);
        }
    }

    /// Returns a number that grows whenever the tool has produced or consumed records.
    pub fn progress(&self) -> u64 {
        match &self.work {
            Work::Produces(run) => run.results,
            Work::Consumes(run) => run.read,
            Work::Asks(_) | Work::Done => 0,
        }
    }

    /// Whether the tool can accept more standard input now.
    pub fn wants_input(&self) -> bool {
        (self.is_confirming() || matches!(&self.work, Work::Produces(producer) if producer.wants_input()))
            && self.out.is_empty()
    }

    /// Accepts bytes from standard input. An empty slice signals the end of input.
    pub fn input(&mut self, ctx: &mut Ctx<'_>, bytes: &[u8]) {
        if self.is_confirming() {
            self.read_answers(ctx, bytes);
        } else if let Work::Produces(producer) = &mut self.work {
            producer.input(bytes);
            self.handle(ctx, Input::Wake);
        }
    }

    /// Accepts lines that the caller has parsed and checked. Each is a record, or `None` if it is left out.
    pub fn input_parsed(&mut self, ctx: &mut Ctx<'_>, lines: Vec<Option<Record>>) {
        if let Work::Produces(producer) = &mut self.work {
            producer.input_parsed(lines);
            self.handle(ctx, Input::Wake);
        }
    }

    /// Returns the error that is currently making the tool retry, if any.
    pub fn retry_cause(&self) -> Option<String> {
        match &self.work {
            Work::Done => None,
            Work::Asks(cache) => cache.retry_cause(),
            // An idle producer remembers an error from which it has recovered.
            Work::Produces(run) if run.results > 0 && run.producer.waiting() == 0 => None,
            Work::Produces(run) => run.producer.retry_cause(),
            Work::Consumes(run) => run.consumer.retry_cause(),
        }
    }

    /// Whether the tool is the console producer, which must flush its records on shutdown.
    pub fn is_producer(&self) -> bool {
        matches!(self.spec.run, Run::Produces)
    }

    /// Stops the tool immediately, without waiting for pending requests. The console producer and consumer print a
    /// message about the records or offset commits that may be lost.
    pub fn abandon(&mut self) {
        match std::mem::replace(&mut self.work, Work::Done) {
            Work::Done | Work::Asks(_) => {}
            Work::Produces(mut run) => run.end(Ending::Abandoned, &mut self.out),
            Work::Consumes(consumer) => consumer.abandon(&mut self.out),
        }
    }
}
