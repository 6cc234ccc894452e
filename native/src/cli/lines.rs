//! Standard input as lines of bytes, without blocking the event loop and in bounded memory.

use std::{
    io::{self, Read},
    time::Duration,
};

use bytes::Bytes;
use lab_core::tool::{Line, LineSplitter};
use tokio::sync::mpsc;

const CHUNK_BYTES: usize = 64 << 10;

/// Starts a thread that reads standard input, and returns a channel of the chunks read. The thread reads at most two
/// chunks ahead of the receiver. The channel closes at the end of the input.
pub(super) fn read_stdin() -> mpsc::Receiver<io::Result<Bytes>> {
    let (sender, receiver) = mpsc::channel(1);
    std::thread::spawn(move || {
        let mut buffer = vec![0; CHUNK_BYTES];
        loop {
            let chunk = match io::stdin().read(&mut buffer) {
                Ok(0) => return,
                // Another process may have made a shared terminal or pipe non-blocking.
                Err(error) if matches!(error.kind(), io::ErrorKind::Interrupted | io::ErrorKind::WouldBlock) => {
                    std::thread::sleep(Duration::from_millis(5));
                    continue;
                }
                read => read.map(|len| Bytes::copy_from_slice(&buffer[..len])),
            };
            let has_failed = chunk.is_err();
            if sender.blocking_send(chunk).is_err() || has_failed {
                return;
            }
        }
    });
    receiver
}

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum LineError {
    #[error("the line is longer than {0} bytes (max.request.size)")]
    TooLong(usize),
    #[error("the input is UTF-16 text; convert it with `iconv -f UTF-16 -t UTF-8`")]
    Utf16,
}

/// Splits chunks of input into lines, as `kafka-console-producer` does. A line that is too long, or UTF-16 text, is an
/// error.
pub(super) struct InputLines {
    splitter: LineSplitter,
    max_bytes: usize,
}

impl InputLines {
    pub(super) fn new(max_bytes: usize) -> Self {
        Self { splitter: LineSplitter::new(max_bytes), max_bytes }
    }

    pub(super) fn push(&mut self, chunk: &[u8]) {
        self.splitter.push(chunk);
    }

    /// Removes and returns the next complete line, or `None` if more input is needed.
    pub(super) fn next(&mut self) -> Result<Option<Bytes>, LineError> {
        match self.splitter.next_line() {
            Some(Line::Text(line)) if self.splitter.number == 1 && is_utf16(&line) => Err(LineError::Utf16),
            Some(Line::Text(line)) => Ok(Some(line)),
            None if !self.splitter.is_too_long() => Ok(None),
            // The end of such a line may never arrive.
            Some(Line::TooLong) | None => Err(LineError::TooLong(self.max_bytes)),
        }
    }

    /// Marks the end of the input, and returns the last line if it had no line break.
    pub(super) fn finish(mut self) -> Result<Option<Bytes>, LineError> {
        self.splitter.finish();
        self.next()
    }
}

/// Whether the input looks like UTF-16: its first line starts with a byte order mark and an ASCII character. Splitting
/// such text at single bytes would garble every record.
fn is_utf16(first_line: &[u8]) -> bool {
    matches!(first_line, [0xff, 0xfe, b' '..=b'~', 0, ..] | [0xfe, 0xff, 0, b' '..=b'~', ..])
}

#[cfg(test)]
mod tests {
    use super::*;

    fn split(input: &[u8], chunk_bytes: usize) -> Result<Vec<Bytes>, LineError> {
        let (mut splitter, mut lines) = (InputLines::new(8), Vec::new());
        for chunk in input.chunks(chunk_bytes) {
            splitter.push(chunk);
            while let Some(line) = splitter.next()? {
                lines.push(line);
            }
        }
        lines.extend(splitter.finish()?);
        Ok(lines)
    }

    #[test]
    fn lines_do_not_depend_on_chunk_boundaries() {
        let input = b"\xef\xbb\xbfa\r\n\r\nb\rc\n\n\xef\xbb\xbf\xe4\r\r12345678";
        let expected: [&[u8]; 8] = [b"a", b"", b"b", b"c", b"", b"\xef\xbb\xbf\xe4", b"", b"12345678"];
        for chunk_bytes in 1..=input.len() {
            assert_eq!(split(input, chunk_bytes).unwrap(), expected);
            assert_eq!(split(b"a\n123456789\n", chunk_bytes), Err(LineError::TooLong(8)));
            assert_eq!(split(b"\xff\xfea\0\r\0\n\0", chunk_bytes), Err(LineError::Utf16));
            assert_eq!(split(b"\xff\xfe\0\x01\n", chunk_bytes).unwrap(), [&b"\xff\xfe\0\x01"[..]]);
            assert!(split(b"\xef\xbb\xbf", chunk_bytes).unwrap().is_empty());
        }
    }
}
