//! Reads the input of `produce --input json` on a thread of its own, and passes on only what has been checked.
//!
//! An import should stop before its first record rather than halfway. A file is therefore checked to its end first, and
//! so is a pipe that ends soon. A pipe that stays open is a stream, whose lines are checked as they arrive.

use std::{
    io,
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicBool, Ordering},
        mpsc::{self, Receiver, RecvTimeoutError},
    },
    thread,
    time::{Duration, Instant},
};

use bytes::Bytes;
use indicatif::{ProgressBar, ProgressStyle};
use lab_browse::records::State;
use lab_client::{
    client::Record,
    tool::{Line, LineSplitter},
};
use rustix::fs::{FileType, SeekFrom};
use tokio::sync::mpsc::{Sender, channel};

use super::{MAX_JSON_LINE_BYTES, input::Parser};
use crate::{
    base::failure::{Failure, Outcome, While},
    cli::{
        program::{DRAIN, ParsedInput},
        stdio,
    },
    client::records::{import::Imported, resend::Safeguards},
};

/// The most bytes and lines that are in memory, and checked together.
const PORTION: (usize, usize) = (64 << 20, 500_000);
/// The time after its first line, and the silence, after which a pipe counts as a stream.
const PIPE_WAITS: (Duration, Duration) = (Duration::from_secs(5), Duration::from_secs(1));
/// The interval at which a wait for input looks for a signal.
const TICK: Duration = Duration::from_millis(50);
/// The number of lines that the producer gets at a time.
const HANDOVER: usize = 1000;

/// The lines that were not passed to the producer.
#[derive(Default)]
pub(super) struct Report {
    /// Their numbers, in ascending order.
    pub(super) skipped: Vec<u64>,
    /// The number of markers, and of records whose transaction is not committed.
    pub(super) uncommitted: usize,
    /// The number of records that the topic already has, or whose key has a newer value.
    pub(super) superseded: usize,
    /// The reason why the input was not read to its end.
    pub(super) failure: Option<Failure>,
}

/// Starts the thread. `report` is complete once the lines have ended.
pub(super) fn start(parser: Parser, safeguards: Safeguards, report: Arc<Mutex<Report>>) -> ParsedInput {
    let (sender, lines) = channel(1);
    let is_interrupted = Arc::new(AtomicBool::new(false));
    let mut import = Import { parser, safeguards, sender, report, is_interrupted: is_interrupted.clone(), passed: 0 };
    thread::spawn(move || {
        let failure = import.run().err().map(|failure| match import.passed {
            0 => failure.with_effect("Nothing was sent."),
            passed => failure.with_effect(&format!("The lines after line {passed} were not sent.")),
        });
        import.report.lock().unwrap_or_else(PoisonError::into_inner).failure = failure;
    });
    ParsedInput { lines, is_interrupted }
}

struct Import {
    parser: Parser,
    safeguards: Safeguards,
    sender: Sender<Vec<Option<Record>>>,
    report: Arc<Mutex<Report>>,
    is_interrupted: Arc<AtomicBool>,
    /// The number of the last line that the producer has got.
    passed: u64,
}

impl Import {
    fn run(&mut self) -> Outcome {
        let stdin = rustix::stdio::stdin();
        let is_file = rustix::fs::fstat(stdin).is_ok_and(|it| FileType::from_raw_mode(it.st_mode).is_file());
        let start = rustix::fs::tell(stdin).ok().filter(|_| is_file);

        let style = ProgressStyle::with_template("{spinner} {pos} lines checked").expect("a fixed template");
        let bar = if is_file { ProgressBar::no_length().with_style(style) } else { ProgressBar::hidden() };
        let mut input = Input::open(is_file, self.is_interrupted.clone());
        let mut portion = self.next_portion(&mut input, &bar)?;
        if let Some(start) = start.filter(|_| !input.has_ended) {
            while !input.has_ended {
                portion.clear();
                portion = self.next_portion(&mut input, &bar)?;
            }
            portion.clear();
            rustix::fs::seek(stdin, SeekFrom::Start(start)).doing(|| "cannot read standard input again".into())?;
            input = Input::open(is_file, self.is_interrupted.clone());
        }
        bar.finish_and_clear();

        while self.pass_on(portion, is_file) && !input.has_ended {
            portion = self.next_portion(&mut input, &ProgressBar::hidden())?;
        }
        Ok(())
    }

    fn next_portion(&mut self, input: &mut Input, bar: &ProgressBar) -> Outcome<Vec<Imported>> {
        let mut portion = Vec::new();
        for (number, line) in input.next_portion()? {
            let imported = self.parser.imported(&line, number);
            portion.push(imported.map_err(|why| Failure::new(format!("line {number}: {why}")))?);
            bar.set_position(number);
        }
        self.safeguards.check(&mut portion, input.is_stream && !input.is_file)?;
        Ok(portion)
    }

    /// Returns whether the producer takes further lines.
    fn pass_on(&mut self, portion: Vec<Imported>, is_file: bool) -> bool {
        let mut portion = portion.into_iter().peekable();
        while portion.peek().is_some() {
            // The lines that were taken from a pipe exist nowhere else.
            if is_file && self.is_interrupted.load(Ordering::Relaxed) {
                return false;
            }

            let mut lines = Vec::new();
            let mut report = self.report.lock().unwrap_or_else(PoisonError::into_inner);
            for Imported { number, record, state, is_sent, .. } in portion.by_ref().take(HANDOVER) {
                for blank in self.passed + 1..number {
                    report.skipped.push(blank);
                    lines.push(None);
                }
                if !is_sent {
                    report.skipped.push(number);
                    match state {
                        State::Plain | State::Committed => report.superseded += 1,
                        _ => report.uncommitted += 1,
                    }
                }
                lines.push(is_sent.then_some(record));
                self.passed = number;
            }
            drop(report);
            if self.sender.blocking_send(lines).is_err() {
                return false;
            }
        }
        true
    }
}

/// The lines of standard input.
struct Input {
    chunks: Receiver<io::Result<Vec<u8>>>,
    lines: LineSplitter,
    is_file: bool,
    /// Whether a portion has been returned before the end, so that waiting for the end is of no use.
    is_stream: bool,
    has_ended: bool,
    is_interrupted: Arc<AtomicBool>,
    /// The time until which a pipe is still read after a signal.
    drain_until: Option<Instant>,
}

impl Input {
    fn open(is_file: bool, is_interrupted: Arc<AtomicBool>) -> Self {
        // A read cannot time out, so it has a thread too.
        let (sender, chunks) = mpsc::sync_channel(1);
        thread::spawn(move || {
            loop {
                let chunk = stdio::read();
                let is_last = !chunk.as_ref().is_ok_and(|bytes| !bytes.is_empty());
                if sender.send(chunk).is_err() || is_last {
                    return;
                }
            }
        });
        let lines = LineSplitter::new(MAX_JSON_LINE_BYTES);
        Self { chunks, lines, is_file, is_stream: false, has_ended: false, is_interrupted, drain_until: None }
    }

    /// Returns the next lines that are not blank, with their numbers.
    fn next_portion(&mut self) -> Outcome<Vec<(u64, Bytes)>> {
        let (max_bytes, max_lines) = PORTION;
        let (max_wait, max_silence) = if self.is_stream { (TICK, Duration::ZERO) } else { PIPE_WAITS };
        let mut portion = Vec::new();
        let mut bytes = 0;
        let mut began = Instant::now();
        let mut last_read = began;

        while !self.has_ended && bytes < max_bytes && portion.len() < max_lines {
            let may_end = !self.is_file && !portion.is_empty();
            if portion.is_empty() {
                began = Instant::now();
            }
            if self.read(if may_end { max_silence.min(TICK) } else { TICK })? {
                last_read = Instant::now();
            } else if may_end && last_read.elapsed() >= max_silence {
                break;
            }

            while let Some(line) = self.lines.next_line() {
                let Line::Text(line) = line else { return Err(too_long(self.lines.number)) };
                if !line.trim_ascii().is_empty() {
                    bytes += line.len();
                    portion.push((self.lines.number, line));
                }
            }
            // The end of such a line may never arrive.
            if self.lines.is_too_long() {
                return Err(too_long(self.lines.number + 1));
            }
            if may_end && began.elapsed() >= max_wait {
                break;
            }
        }
        self.is_stream |= !self.has_ended;
        Ok(portion)
    }

    /// Returns whether more input arrived within `timeout`.
    fn read(&mut self, timeout: Duration) -> Outcome<bool> {
        let is_interrupted = self.is_interrupted.load(Ordering::Relaxed);
        let drain = if self.is_file { Duration::ZERO } else { DRAIN };
        if is_interrupted && *self.drain_until.get_or_insert_with(|| Instant::now() + drain) <= Instant::now() {
            self.has_ended = true;
            return Ok(false);
        }

        let chunk = match self.chunks.recv_timeout(timeout) {
            Ok(chunk) => chunk.doing(|| "cannot read standard input".into())?,
            Err(RecvTimeoutError::Timeout) => return Ok(false),
            Err(RecvTimeoutError::Disconnected) => Vec::new(),
        };
        self.has_ended = chunk.is_empty();
        self.lines.push(&chunk);
        // The same Ctrl-C may have killed the writer of the pipe, so the end of input does not complete a line.
        if self.has_ended && !self.is_interrupted.load(Ordering::Relaxed) {
            self.lines.finish();
        }
        Ok(true)
    }
}

fn too_long(number: u64) -> Failure {
    Failure::new(format!("line {number}: it is longer than {} MiB", MAX_JSON_LINE_BYTES >> 20))
}
