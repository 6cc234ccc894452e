//! Standard input as lines of bytes, without blocking the event loop and in bounded memory.

use std::{
    io::{self, Read},
    time::Duration,
};

use bytes::{Buf, Bytes};
use tokio::sync::mpsc;

const CHUNK_BYTES: usize = 64 << 10;
const UTF8_BOM: &[u8] = b"\xef\xbb\xbf";

/// Reads standard input on a thread, which stays at most two chunks ahead. The channel closes at the end of the input.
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

/// Splits chunks at LF, CRLF and CR, like the `BufferedReader` of Kafka's console producer, and drops a leading UTF-8 byte
/// order mark.
pub(super) struct LineSplitter {
    max_bytes: usize,
    /// The start of a line whose end has not arrived.
    partial: Vec<u8>,
    /// The last line ended with CR, so an LF that follows belongs to it.
    after_cr: bool,
    is_first: bool,
}

impl LineSplitter {
    pub(super) fn new(max_bytes: usize) -> Self {
        Self { max_bytes, partial: Vec::new(), after_cr: false, is_first: true }
    }

    /// Takes the next complete line off `chunk`. `None` means that the chunk is used up.
    pub(super) fn next(&mut self, chunk: &mut Bytes) -> Result<Option<Bytes>, LineError> {
        if !chunk.is_empty() && std::mem::take(&mut self.after_cr) && chunk[0] == b'\n' {
            chunk.advance(1);
        }
        let end = chunk.iter().position(|byte| matches!(byte, b'\n' | b'\r'));
        let text = chunk.split_to(end.unwrap_or(chunk.len()));
        if self.partial.len() + text.len() > self.max_bytes {
            return Err(LineError::TooLong(self.max_bytes));
        }
        self.partial.extend_from_slice(&text);
        if end.is_none() {
            return Ok(None);
        }
        self.after_cr = chunk.get_u8() == b'\r';
        self.take_line().map(Some)
    }

    /// The last line, if the input ended without a line break.
    pub(super) fn finish(mut self) -> Result<Option<Bytes>, LineError> {
        Ok(Some(self.take_line()?).filter(|line| !line.is_empty()))
    }

    fn take_line(&mut self) -> Result<Bytes, LineError> {
        let line = Bytes::from(std::mem::take(&mut self.partial));
        if !std::mem::take(&mut self.is_first) {
            return Ok(line);
        }
        match line[..] {
            // A byte order mark and an ASCII character. Splitting such text at single bytes would garble every record.
            [0xff, 0xfe, b' '..=b'~', 0, ..] | [0xfe, 0xff, 0, b' '..=b'~', ..] => Err(LineError::Utf16),
            _ if line.starts_with(UTF8_BOM) => Ok(line.slice(UTF8_BOM.len()..)),
            _ => Ok(line),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn split(input: &[u8], chunk_bytes: usize) -> Result<Vec<Bytes>, LineError> {
        let (mut splitter, mut lines) = (LineSplitter::new(8), Vec::new());
        for chunk in input.chunks(chunk_bytes) {
            let mut chunk = Bytes::copy_from_slice(chunk);
            while let Some(line) = splitter.next(&mut chunk)? {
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
            assert!(split(UTF8_BOM, chunk_bytes).unwrap().is_empty());
        }
    }
}
