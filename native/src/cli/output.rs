//! Standard output for commands that run a client: a slow reader must not block heartbeats or signal handling, and the
//! command must know which lines were written.

use std::{
    io,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use rustix::{fs::FileType, io::Errno};
use tokio::{
    io::Interest,
    net::unix::pipe,
    task::{JoinHandle, spawn_blocking},
};

use crate::base::failure::{Outcome, While};

/// The largest write that a pipe accepts atomically, that is, whole or not at all (`PIPE_BUF` on Linux).
const ATOMIC_BYTES: usize = 4096;

/// A buffer of lines that are written to standard output together.
#[derive(Default)]
pub(super) struct Lines {
    bytes: Vec<u8>,
    /// For each line, the index in `bytes` just past its line feed.
    ends: Vec<usize>,
}

impl Lines {
    pub(super) fn push(&mut self, line: &[u8]) {
        self.bytes.extend_from_slice(line);
        self.bytes.push(b'\n');
        self.ends.push(self.bytes.len());
    }

    pub(super) fn is_empty(&self) -> bool {
        self.ends.is_empty()
    }

    /// Starts writing the lines to standard output on another thread, and returns a handle that reports the progress.
    pub(super) fn write(self) -> Writing {
        let written = Arc::new(AtomicUsize::new(0));
        Writing { written: written.clone(), task: spawn_blocking(move || self.write_all(&written)) }
    }

    /// Writes all lines to standard output, and counts the completed ones in `written`. Each write ends at a line
    /// boundary, so that exiting during a blocked write leaves no partial line in a pipe.
    fn write_all(&self, written: &AtomicUsize) -> io::Result<()> {
        let lines_before = |position: usize| self.ends.partition_point(|end| *end <= position);
        let mut position = 0;
        while position < self.bytes.len() {
            let lines = lines_before(position + ATOMIC_BYTES).max(lines_before(position) + 1);
            match rustix::io::write(rustix::stdio::stdout(), &self.bytes[position..self.ends[lines - 1]]) {
                Ok(len) => position += len,
                Err(Errno::INTR | Errno::AGAIN) => std::thread::sleep(Duration::from_millis(1)),
                Err(error) => return Err(error.into()),
            }
            written.store(lines_before(position), Ordering::Relaxed);
        }
        Ok(())
    }
}

/// A write of lines to standard output that is in progress on another thread. The handle gives access to the write's
/// progress and result.
pub(super) struct Writing {
    task: JoinHandle<io::Result<()>>,
    written: Arc<AtomicUsize>,
}

impl Writing {
    /// Waits until all lines are written or the write fails. This method is cancel safe. Do not call it again after it
    /// has returned a result.
    pub(super) async fn finished(&mut self) -> io::Result<()> {
        (&mut self.task).await?
    }

    /// The number of complete lines written to standard output so far.
    pub(super) fn written(&self) -> usize {
        self.written.load(Ordering::Relaxed)
    }
}

/// Waits until the process that reads this program's standard output closes the pipe, even if nothing is being written.
/// Never completes if standard output is not a pipe.
pub(super) async fn closed() {
    let stdout = rustix::stdio::stdout();
    let is_pipe = rustix::fs::fstat(stdout).is_ok_and(|stat| FileType::from_raw_mode(stat.st_mode) == FileType::Fifo);
    if is_pipe
        // The checked constructor would make the pipe non-blocking for every process that shares it.
        && let Ok(pipe) = stdout.try_clone_to_owned().and_then(pipe::Sender::from_owned_fd_unchecked)
        && pipe.ready(Interest::ERROR).await.is_ok()
    {
        return;
    }
    std::future::pending().await
}

/// Converts an error from writing to standard output into the command's result. A broken pipe counts as success,
/// because a reader such as `head` closes the pipe when it has read enough.
pub(super) fn outcome(error: io::Error) -> Outcome {
    match error.kind() {
        io::ErrorKind::BrokenPipe => Ok(()),
        _ => Err(error).doing(|| "cannot write to standard output".into()),
    }
}
