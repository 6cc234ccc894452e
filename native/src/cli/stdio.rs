//! Blocking reads and writes of the standard streams, for threads beside the event loop.

use std::{
    io::{self, ErrorKind, Read},
    sync::atomic::{AtomicUsize, Ordering},
    thread::sleep,
    time::Duration,
};

use lab_client::tool::Stream;
use rustix::{
    event::{PollFd, PollFlags, Timespec, poll},
    fs::FileType,
    io::{Errno, ioctl_fionread},
};
use tokio::{io::Interest, net::unix::pipe};

const READ_BYTES: usize = 64 << 10;
/// The delay before retrying a read or write on a standard stream that was interrupted or would have blocked.
const RETRY_AFTER: Duration = Duration::from_millis(1);
/// The first and the longest pause between two checks of whether a pipe is empty.
const READER_PAUSES: (Duration, Duration) = (Duration::from_micros(20), Duration::from_millis(20));
/// The largest write that a pipe accepts atomically, that is, whole or not at all (`PIPE_BUF` on Linux).
const ATOMIC_BYTES: usize = 4096;

pub(super) fn read() -> io::Result<Vec<u8>> {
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

/// Writes `bytes`, and keeps the number that are left in `missing`. Each write ends at a line break if it can, so that
/// exiting during a blocked write leaves no partial line in a pipe.
pub(super) fn write(stream: Stream, mut bytes: &[u8], missing: &AtomicUsize) -> io::Result<()> {
    let fd = match stream {
        Stream::Stdout => rustix::stdio::stdout(),
        Stream::Stderr => rustix::stdio::stderr(),
    };
    while !bytes.is_empty() {
        let is_break = |byte: &u8| *byte == b'\n';
        let end = bytes.iter().take(ATOMIC_BYTES).rposition(is_break).or_else(|| bytes.iter().position(is_break));
        let lines = end.map_or(bytes, |end| &bytes[..=end]);
        match rustix::io::write(fd, lines) {
            Ok(len) => bytes = &bytes[len..],
            Err(Errno::INTR | Errno::AGAIN) => sleep(RETRY_AFTER),
            Err(error) => return Err(error.into()),
        }
        missing.store(bytes.len(), Ordering::Relaxed);
    }
    Ok(())
}

/// Like [`write`] to a pipe on standard output, but also waits until the reader has taken the bytes. What is left in
/// a pipe when its reader exits is lost.
pub(super) fn write_until_read(stream: Stream, bytes: &[u8], missing: &AtomicUsize) -> io::Result<()> {
    // Until the pipe has all of them, none is known to be read.
    write(stream, bytes, &AtomicUsize::new(0))?;

    let (mut pause, longest) = READER_PAUSES;
    loop {
        let unread = ioctl_fionread(rustix::stdio::stdout())? as usize;
        missing.store(unread, Ordering::Relaxed);
        if unread == 0 {
            return Ok(());
        }

        // A pipe keeps its bytes after its last reader has left, and reports that as an error.
        let mut pipe = [PollFd::from_borrowed_fd(rustix::stdio::stdout(), PollFlags::empty())];
        let has_left = poll(&mut pipe, Timespec::try_from(pause).ok().as_ref()).is_ok_and(|ready| ready > 0);
        if has_left && ioctl_fionread(rustix::stdio::stdout())? > 0 {
            return Err(ErrorKind::BrokenPipe.into());
        }
        pause = longest.min(pause * 2);
    }
}

pub(super) fn is_stdout_a_pipe() -> bool {
    rustix::fs::fstat(rustix::stdio::stdout()).is_ok_and(|stat| FileType::from_raw_mode(stat.st_mode) == FileType::Fifo)
}

/// Waits until the process that reads this program's standard output closes the pipe, even if nothing is being written.
/// Never completes if standard output is not a pipe.
pub(super) async fn closed() {
    let stdout = rustix::stdio::stdout();
    if is_stdout_a_pipe()
        // The checked constructor would make the pipe non-blocking for every process that shares it.
        && let Ok(pipe) = stdout.try_clone_to_owned().and_then(pipe::Sender::from_owned_fd_unchecked)
        && pipe.ready(Interest::ERROR).await.is_ok()
    {
        return;
    }
    std::future::pending().await
}
