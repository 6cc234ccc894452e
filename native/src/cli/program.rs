//! Connects a tool to the standard streams and signals of this process.
//!
//! Reads and writes block on other threads, so heartbeats continue while a pipe is full. At most one read and one write
//! are in progress, and the tool waits for them, which provides back-pressure.

mod first_response;

use std::{
    future::pending,
    io::{self, ErrorKind},
    pin::pin,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Duration,
};

use lab_client::{
    client::Record,
    tool::{Stream, Tool},
};
use lab_common::{id::NodeId, printable::printable};
use lab_runtime::machine::{Ctx, Input, Outbox};
use tokio::{
    select,
    sync::mpsc::Receiver,
    task::{JoinHandle, spawn_blocking},
    time::{Instant, interval},
};

use self::first_response::FirstResponse;
use crate::{
    base::{
        clock::Clock,
        failure::{Failure, Outcome},
    },
    cli::{signals::Signals, stdio},
    client::clients::{CLOSE_WITHIN, Running, drive},
};

/// The interval between periodic checks of a running Kafka tool. Each check looks at whether a shutdown deadline has
/// passed, and whether the tool has been retrying for a long time.
const TICK: Duration = Duration::from_millis(100);
/// The time limit for a write to standard output or error after a termination signal. If a write blocks for longer, all
/// further output to that stream is discarded.
const WRITE_WITHIN: Duration = Duration::from_secs(1);

/// The time for which a producer keeps reading after a termination signal, so that the lines in the pipe are sent.
pub(super) const DRAIN: Duration = Duration::from_millis(250);

/// The time limits of a command, and its handling of errors.
pub(super) struct Limits {
    /// The start of the warning about an error that is being retried, and the time without progress before it.
    pub warning: (&'static str, Duration),
    /// The time without progress after which a consumer fails instead of retrying.
    pub retries: Option<Duration>,
    /// The time that a producer has to flush its records after a termination signal.
    pub flush: Duration,
    /// Whether a consumer still commits the records that it has written after a failed write or TLS handshake.
    pub commits_after_error: bool,
    /// Whether output counts as written only once its reader has taken it from the pipe.
    pub waits_for_reader: bool,
}

impl Limits {
    pub(super) const KAFKA_TOOL: Self = Self {
        warning: ("WARN Retrying", Duration::from_secs(3)),
        retries: None,
        flush: Duration::from_secs(30),
        commits_after_error: false,
        waits_for_reader: false,
    };
    /// `produce` needs no limit for its flush, because `--timeout` ends it.
    pub(super) const LAB_COMMAND: Self = Self {
        warning: ("retrying", Duration::from_secs(2)),
        retries: None,
        flush: Duration::MAX,
        commits_after_error: true,
        waits_for_reader: false,
    };
}

/// The input of a producer, if another thread reads and parses standard input.
pub(super) struct ParsedInput {
    /// Each line is a record, or `None` if it is left out. The input ends when the channel closes.
    pub lines: Receiver<Vec<Option<Record>>>,
    /// Set at a termination signal. The thread then passes on what it has taken from a pipe, and closes the channel.
    pub is_interrupted: Arc<AtomicBool>,
}

pub(super) struct Exit {
    pub has_failed: bool,
    /// The exit status for the signal that stopped the command, if one did.
    pub signal: Option<u8>,
}

impl Exit {
    pub(super) fn outcome(self) -> Outcome {
        self.signal.or(self.has_failed.then_some(1)).map_or(Ok(()), |status| Err(Failure::exit(status)))
    }
}

/// Starts a tool on the event loop, which must be running.
pub(super) fn start(start: impl FnOnce(&mut Ctx<'_>) -> Tool) -> Running<Tool> {
    let id = NodeId(NodeId::FIRST_CLIENT);
    drive(id, Clock::start(), Outbox::new(id, 0, false), start)
}

struct Program {
    tool: Running<Tool>,
    reading: Option<JoinHandle<io::Result<Vec<u8>>>>,
    parsed: Option<ParsedInput>,
    writing: Option<JoinHandle<io::Result<()>>>,
    /// The target stream (standard output or error) and start time of the most recent write. The time is used to
    /// abandon a blocked write after a termination signal.
    last_write: (Stream, Instant),
    /// The output streams (standard output or error) that can no longer be written, for example after a broken pipe.
    /// Output to them is discarded.
    closed: Vec<Stream>,
    /// Warnings and errors waiting to be written to standard error. They come from this wrapper, not from the Kafka
    /// tool that it runs.
    notes: String,
    /// The exit status (128 plus the signal number) of the first termination signal received, and the time it arrived.
    signal: Option<(u8, Instant)>,
    failed: bool,
    limits: Limits,
    /// The number of bytes that the most recent write has yet to write.
    missing: Arc<AtomicUsize>,
    /// The time until which a producer still reads after a signal.
    drain_until: Option<Instant>,
    has_announced_flush: bool,
    has_second_signal: bool,
    /// The tool's progress, and the last time at which it advanced or the tool had no error.
    progress: (u64, Instant),
    /// The last cause of retries that was printed.
    reported_cause: Option<String>,
    first_response: FirstResponse,
}

/// Runs `tool` until it exits.
pub(super) async fn run(tool: Running<Tool>, limits: Limits, parsed: Option<ParsedInput>) -> Outcome<Exit> {
    // Only now, so that Ctrl-C still ends a start that blocks on a file such as /dev/stdin.
    let mut signals = Signals::install()?;
    let mut reader_left = pin!(stdio::closed());
    let mut ticks = interval(TICK);
    let mut program = Program {
        first_response: FirstResponse::watch(&tool),
        tool,
        reading: None,
        parsed,
        writing: None,
        last_write: (Stream::Stdout, Instant::now()),
        closed: Vec::new(),
        notes: String::new(),
        signal: None,
        failed: false,
        limits,
        missing: Arc::default(),
        drain_until: None,
        has_announced_flush: false,
        has_second_signal: false,
        progress: (0, Instant::now()),
        reported_cause: None,
    };
    while program.start_io() {
        let wants_input = program.tool.read(|tool, _, _| tool.wants_input());
        select! {
            biased;
            // This comes first, so that no offset commit covers the records that are left in the pipe.
            () = &mut reader_left, if !program.closed.contains(&Stream::Stdout) => program.reader_left(),
            status = signals.next() => program.interrupt(status),
            _ = ticks.tick() => program.check_time(),
            result = finished(&mut program.writing) => program.written(result),
            result = finished(&mut program.reading) => program.read(result),
            lines = next_lines(&mut program.parsed), if wants_input => program.tool.with(|tool, ctx| match lines {
                Some(lines) => tool.input_parsed(ctx, lines),
                None => tool.input(ctx, &[]),
            }),
            () = program.tool.wait_for_activity() => {}
        }
    }
    let has_failed = program.failed || program.tool.read(|tool, _, _| tool.status()) != 0;
    Ok(Exit { has_failed, signal: program.signal.map(|(status, _)| status) })
}

impl Program {
    /// Starts a write of the tool's pending output, and a read of standard input if the tool wants input. At most one
    /// write and one read run at a time. Returns `false` once the tool has exited and all its output is written.
    fn start_io(&mut self) -> bool {
        self.check_ending();
        while self.writing.is_none() {
            let note = (!self.notes.is_empty()).then(|| (Stream::Stderr, std::mem::take(&mut self.notes).into_bytes()));
            let Some((stream, bytes)) = note.or_else(|| self.tool.with(|tool, _| tool.take_output())) else { break };
            if !self.closed.contains(&stream) {
                self.last_write = (stream, Instant::now());
                self.missing = Arc::new(bytes.len().into());
                let missing = self.missing.clone();
                let write = match stream {
                    Stream::Stdout if self.limits.waits_for_reader => stdio::write_until_read,
                    Stream::Stdout | Stream::Stderr => stdio::write,
                };
                self.writing = Some(spawn_blocking(move || write(stream, &bytes, &missing)));
            }
        }
        let (runs, wants_input) = self.tool.read(|tool, _, _| (tool.runs(), tool.wants_input()));
        if wants_input && self.reading.is_none() && self.parsed.is_none() {
            self.reading = Some(spawn_blocking(stdio::read));
        }
        runs || self.writing.is_some()
    }

    /// Warns if the tool has ended without reaching a broker, because its own timeout does not name that cause. The exit
    /// status stays the tool's, which is Kafka's.
    fn check_ending(&mut self) {
        let has_ended = !self.tool.read(|tool, _, _| tool.runs()) && self.signal.is_none();
        if has_ended
            && !self.failed
            && self.reported_cause.is_none()
            && self.first_response.is_overdue()
            && let Some(cause) = self.first_response.missing(&self.tool)
        {
            self.notes += &format!("kafka-lab: {}\n", printable(self.reported_cause.insert(cause)));
        }
    }

    fn written(&mut self, result: io::Result<()>) {
        match (self.last_write.0, result) {
            (Stream::Stdout, Ok(())) => self.tool.with(|tool, ctx| tool.stdout_written(ctx, true)),
            (Stream::Stderr, Ok(())) => {}
            // A closed pipe means that a reader such as `head` has read enough.
            (Stream::Stdout, Err(error)) if error.kind() == ErrorKind::BrokenPipe => self.reader_left(),
            (stream, Err(error)) => {
                if stream == Stream::Stdout {
                    self.fail(&format!("cannot write to standard output: {error}"));
                }
                self.close(stream);
            }
        }
    }

    fn reader_left(&mut self) {
        self.closed.push(Stream::Stdout);
        self.tool.with(|tool, ctx| tool.stdout_written(ctx, false));
    }

    /// Stops writing to `stream`, on which the most recent write has failed or is blocked.
    fn close(&mut self, stream: Stream) {
        if stream == Stream::Stdout && !self.limits.commits_after_error {
            return self.reader_left();
        }
        self.closed.push(stream);
        if stream == Stream::Stdout {
            self.tool.with(|tool, ctx| tool.stdout_failed(ctx, self.missing.load(Ordering::Relaxed)));
        }
    }

    fn read(&mut self, result: io::Result<Vec<u8>>) {
        match result {
            // The same Ctrl-C may have killed the writer of the pipe, so the end of input does not complete a line.
            Ok(bytes) if bytes.is_empty() && self.signal.is_some() => self.tool.step(Input::Shutdown),
            Ok(bytes) => self.tool.with(|tool, ctx| tool.input(ctx, &bytes)),
            Err(error) => {
                self.fail(&format!("cannot read standard input: {error}"));
                self.tool.step(Input::Shutdown);
            }
        }
    }

    fn fail(&mut self, message: &str) {
        self.failed = true;
        self.notes += &format!("kafka-lab: {message}\n");
    }

    /// Handles a termination signal such as SIGINT. The first signal shuts the tool down cleanly, and a second one
    /// stops it immediately. `status` is the exit status to report for the signal: 128 plus its number.
    fn interrupt(&mut self, status: u8) {
        if self.signal.is_some() {
            self.has_second_signal = true;
            return self.tool.with(|tool, _| tool.abandon());
        }
        self.signal = Some((status, Instant::now()));
        if let Some(parsed) = &self.parsed {
            parsed.is_interrupted.store(true, Ordering::Relaxed);
        } else if self.is_producer() {
            self.drain_until = Some(Instant::now() + DRAIN);
        } else {
            self.tool.step(Input::Shutdown);
        }
    }

    fn is_producer(&self) -> bool {
        self.tool.read(|tool, _, _| tool.is_producer())
    }

    fn check_time(&mut self) {
        if let Some(why) = self.tool.tls_failure().filter(|_| !self.failed) {
            self.fail(&printable(&why));
            if self.limits.commits_after_error && !self.is_producer() {
                self.tool.step(Input::Shutdown);
            } else {
                self.tool.with(|tool, _| tool.abandon());
            }
        }
        if let Some((_, at)) = self.signal {
            let (stream, started) = self.last_write;
            // A producer's results exist nowhere else, so only a second signal discards them.
            let must_wait = stream == Stream::Stdout && self.is_producer() && !self.has_second_signal;
            if self.writing.is_some() && !must_wait && at.max(started).elapsed() >= WRITE_WITHIN {
                self.writing = None;
                self.close(stream);
            }
            if self.drain_until.take_if(|until| *until <= Instant::now()).is_some() {
                self.tool.step(Input::Shutdown);
            }
            let is_flushing = self.is_producer() && self.tool.read(|tool, _, _| tool.runs());
            if is_flushing && at.elapsed() >= DRAIN * 4 && !std::mem::replace(&mut self.has_announced_flush, true) {
                self.notes += "waiting for acknowledgements; press Ctrl-C again to quit\n";
            }
            if at.elapsed() >= if is_flushing { self.limits.flush } else { CLOSE_WITHIN } {
                self.tool.with(|tool, _| tool.abandon());
            }
        }
        self.check_retries();
    }

    fn check_retries(&mut self) {
        let (cause, progress) = self.tool.read(|tool, _, _| (tool.retry_cause(), tool.progress()));
        let cause = match (self.first_response.missing(&self.tool), cause) {
            (Some(missing), Some(cause)) => Some(format!("{cause}; {missing}")),
            (missing, cause) => missing.or(cause),
        };
        let is_writing = self.writing.is_some() && self.last_write.0 == Stream::Stdout;
        let Some(cause) = cause.filter(|_| progress == self.progress.0 && !is_writing) else {
            (self.progress, self.reported_cause) = ((progress, Instant::now()), None);
            return;
        };
        let (elapsed, (prefix, warn_after)) = (self.progress.1.elapsed(), self.limits.warning);
        if let Some(limit) = self.limits.retries.take_if(|limit| elapsed >= *limit) {
            self.fail(&format!("cannot consume after {} s of retries: {}", limit.as_secs(), printable(&cause)));
            self.tool.step(Input::Shutdown);
        } else if elapsed >= warn_after && self.reported_cause.as_ref() != Some(&cause) {
            self.notes += &format!("{prefix}: {}\n", printable(self.reported_cause.insert(cause)));
        }
    }
}

/// Waits for `task` to finish, sets it to `None` and returns its result. Never completes if `task` is already `None`,
/// so that `select!` ignores it.
async fn finished<T>(task: &mut Option<JoinHandle<io::Result<T>>>) -> io::Result<T> {
    let Some(handle) = task else { return pending().await };
    let result = handle.await;
    *task = None;
    result?
}

/// Waits for the next lines, or returns `None` at their end. Never completes without such an input.
async fn next_lines(input: &mut Option<ParsedInput>) -> Option<Vec<Option<Record>>> {
    let Some(input) = input else { return pending().await };
    input.lines.recv().await
}
