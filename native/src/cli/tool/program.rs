//! Connects a tool to the standard streams and signals of this process.
//!
//! Reads and writes block on other threads, so heartbeats continue while a pipe is full. At most one read and one write
//! are in progress, and the tool waits for them, which provides back-pressure.

use std::{
    future::pending,
    io::{self, ErrorKind, Read},
    pin::pin,
    thread::sleep,
    time::Duration,
};

use lab_core::{
    client::AdminConfig,
    id::NodeId,
    printable::printable,
    seam::{Input, Outbox},
    tool::{Stream, Tool},
};
use rustix::io::Errno;
use tokio::{
    select,
    task::{JoinHandle, spawn_blocking},
    time::{Instant, interval, timeout},
};

use super::host::System;
use crate::{
    base::{clock::Clock, failure::Outcome, random::random_u64},
    cli::{Bootstrap, output, signals::Signals},
    client::{
        admin::Security,
        clients::{CLOSE_WITHIN, Running, drive},
    },
};

const READ_BYTES: usize = 64 << 10;
/// The delay before retrying a read or write on a standard stream that was interrupted or would have blocked.
const RETRY_AFTER: Duration = Duration::from_millis(1);
/// The interval between periodic checks of a running Kafka tool. Each check looks at whether a shutdown deadline has
/// passed, and whether the tool has been retrying for a long time.
const TICK: Duration = Duration::from_millis(100);
/// The time limit for a write to standard output or error after a termination signal. If a write blocks for longer, all
/// further output to that stream is discarded.
const WRITE_WITHIN: Duration = Duration::from_secs(1);
/// The time that a producer tool has to flush its records after a termination signal.
const FLUSH_WITHIN: Duration = Duration::from_secs(30);
/// The time for which a Kafka tool may keep retrying after an error before `kafka-lab` prints a warning about that
/// error.
const WARN_AFTER: Duration = Duration::from_secs(3);

struct Program {
    tool: Running<Tool>,
    reading: Option<JoinHandle<io::Result<Vec<u8>>>>,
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
    /// The time at which the tool began retrying after an error, and whether a warning about that error has been
    /// printed. `None` while the tool is not retrying.
    trouble: Option<(Instant, bool)>,
}

/// Runs one of Kafka's command-line tools until it exits, and returns its exit status. `words` is the tool's name
/// followed by its arguments, and `cluster` supplies the defaults for its addresses and security settings.
pub(super) async fn run(words: &[String], cluster: &Bootstrap) -> Outcome<u8> {
    // The credentials of the default cluster do not apply to a cluster that only the tool's own flags name.
    let is_elsewhere = cluster.dir.is_none() && words.iter().any(|word| word.starts_with("--bootstrap"));
    let security =
        if is_elsewhere && cluster.command_config.is_none() { Security::default() } else { cluster.security()? };
    let (id, seed) = (NodeId(NodeId::FIRST_CLIENT), random_u64());
    let client = AdminConfig { id, seed, security: security.client(), ..AdminConfig::default() };
    let host = System { cluster, tls: security.tls.into() };
    let outbox = Outbox::new(client.id, 0, false);
    let tool = drive(client.id, Clock::start(), outbox, |ctx| Tool::start_program(words, client, &host, ctx));
    let tool = tool.with_tls(host.tls.into_inner());
    // Only now, so that Ctrl-C still ends a start that blocks on a file such as /dev/stdin.
    let mut signals = Signals::install()?;
    let mut reader_left = pin!(output::closed());
    let mut ticks = interval(TICK);
    let mut program = Program {
        tool,
        reading: None,
        writing: None,
        last_write: (Stream::Stdout, Instant::now()),
        closed: Vec::new(),
        notes: String::new(),
        signal: None,
        failed: false,
        trouble: None,
    };
    while program.start_io() {
        select! {
            result = finished(&mut program.writing) => program.written(result),
            result = finished(&mut program.reading) => program.read(result),
            () = &mut reader_left, if !program.closed.contains(&Stream::Stdout) => {
                program.close(Stream::Stdout);
            }
            status = signals.next() => program.interrupt(status).await,
            () = program.tool.wait_for_activity() => {}
            _ = ticks.tick() => program.check_time(),
        }
    }
    let status = program.tool.read(|tool, _, _| tool.status()).max(program.failed.into());
    Ok(program.signal.map_or(status, |(status, _)| status))
}

impl Program {
    /// Starts a write of the tool's pending output, and a read of standard input if the tool wants input. At most one
    /// write and one read run at a time. Returns `false` once the tool has exited and all its output is written.
    fn start_io(&mut self) -> bool {
        while self.writing.is_none() {
            let note = (!self.notes.is_empty()).then(|| (Stream::Stderr, std::mem::take(&mut self.notes).into_bytes()));
            let Some((stream, bytes)) = note.or_else(|| self.tool.with(|tool, _| tool.take_output())) else { break };
            if !self.closed.contains(&stream) {
                self.last_write = (stream, Instant::now());
                self.writing = Some(spawn_blocking(move || write(stream, &bytes)));
            }
        }
        let (runs, wants_input) = self.tool.read(|tool, _, _| (tool.runs(), tool.wants_input()));
        if wants_input && self.reading.is_none() {
            self.reading = Some(spawn_blocking(read));
        }
        runs || self.writing.is_some()
    }

    fn written(&mut self, result: io::Result<()>) {
        match (self.last_write.0, result) {
            (Stream::Stdout, Ok(())) => self.tool.with(|tool, ctx| tool.stdout_written(ctx, true)),
            (Stream::Stderr, Ok(())) => {}
            (stream, Err(error)) => {
                // A closed pipe means that a reader such as `head` has read enough.
                if stream == Stream::Stdout && error.kind() != ErrorKind::BrokenPipe {
                    self.fail(&format!("cannot write to standard output: {error}"));
                }
                self.close(stream);
            }
        }
    }

    fn close(&mut self, stream: Stream) {
        self.closed.push(stream);
        if stream == Stream::Stdout {
            self.tool.with(|tool, ctx| tool.stdout_written(ctx, false));
        }
    }

    fn read(&mut self, result: io::Result<Vec<u8>>) {
        match result {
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
    async fn interrupt(&mut self, status: u8) {
        if self.signal.is_some() {
            return self.tool.with(|tool, _| tool.abandon());
        }
        self.signal = Some((status, Instant::now()));
        // Lines that arrived just before the signal may still be on the reading thread.
        if self.reading.is_some()
            && let Ok(Ok(bytes)) = timeout(TICK, finished(&mut self.reading)).await
            // The same Ctrl-C may have killed the writer of the pipe, so the end of input does not complete a line.
            && !bytes.is_empty()
        {
            self.read(Ok(bytes));
        }
        self.tool.step(Input::Shutdown);
    }

    fn check_time(&mut self) {
        if let Some(why) = self.tool.tls_failure().filter(|_| !self.failed) {
            self.fail(&printable(&why));
            self.tool.with(|tool, _| tool.abandon());
        }
        if let Some((_, at)) = self.signal {
            let (stream, started) = self.last_write;
            if self.writing.is_some() && at.max(started).elapsed() >= WRITE_WITHIN {
                self.writing = None;
                self.close(stream);
            }
            let is_producer = self.tool.read(|tool, _, _| tool.is_producer());
            if at.elapsed() >= if is_producer { FLUSH_WITHIN } else { CLOSE_WITHIN } {
                self.tool.with(|tool, _| tool.abandon());
            }
        }
        let Some(cause) = self.tool.read(|tool, _, _| tool.retry_cause()) else {
            self.trouble = None;
            return;
        };
        let (since, reported) = self.trouble.get_or_insert((Instant::now(), false));
        if since.elapsed() >= WARN_AFTER && !std::mem::replace(reported, true) {
            self.notes += &format!("WARN Retrying: {}\n", printable(&cause));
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

fn read() -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; READ_BYTES];
    loop {
        match io::stdin().read(&mut bytes) {
            // Another process may have made a shared terminal or pipe non-blocking.
            Err(error) if matches!(error.kind(), ErrorKind::Interrupted | ErrorKind::WouldBlock) => sleep(RETRY_AFTER),
            result => {
                bytes.truncate(result?);
                return Ok(bytes);
            }
        }
    }
}

fn write(stream: Stream, mut bytes: &[u8]) -> io::Result<()> {
    let fd = match stream {
        Stream::Stdout => rustix::stdio::stdout(),
        Stream::Stderr => rustix::stdio::stderr(),
    };
    while !bytes.is_empty() {
        match rustix::io::write(fd, bytes) {
            Ok(len) => bytes = &bytes[len..],
            Err(Errno::INTR | Errno::AGAIN) => sleep(RETRY_AFTER),
            Err(error) => return Err(error.into()),
        }
    }
    Ok(())
}
