//! Splits standard input into lines of bytes. LF, CRLF and CR each end a line, as in Java's `BufferedReader`.

use bytes::{Buf, Bytes, BytesMut};

const BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";

/// One line of a command-line tool's standard input, without its line break.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Line {
    Text(Bytes),
    /// A line over the length limit. Its bytes were discarded, so that input without line breaks cannot exhaust memory.
    TooLong,
}

/// Splits chunks of input into lines, and drops a leading UTF-8 byte order mark.
#[derive(Clone, Debug, Default)]
pub struct LineSplitter {
    buffer: BytesMut,
    /// The number of bytes at the start of the buffer that are known to contain no line break.
    scanned: usize,
    limit: usize,
    is_too_long: bool,
    after_cr: bool,
    /// The 1-based number of the line returned last.
    pub number: u64,
}

impl LineSplitter {
    /// Creates a splitter for lines of at most `limit` bytes.
    pub fn new(limit: usize) -> Self {
        Self { limit, ..Self::default() }
    }

    /// Appends a chunk of input.
    pub fn push(&mut self, bytes: &[u8]) {
        // Doubling the buffer would take twice the limit, for a line that is about to be discarded.
        let len = self.buffer.len() + bytes.len();
        if len > self.buffer.capacity() && (self.limit / 2..=self.limit).contains(&self.scanned) {
            let mut buffer = Vec::from(std::mem::take(&mut self.buffer));
            buffer.reserve_exact(len.max(self.limit) - buffer.len());
            self.buffer = Bytes::from(buffer).into();
        }

        self.buffer.extend_from_slice(bytes);
    }

    /// Signals the end of input, so that a final line without a line break is returned too.
    pub fn finish(&mut self) {
        let is_open = self.buffer.last().map_or(self.is_too_long, |byte| !matches!(byte, b'\n' | b'\r'));
        if is_open && (self.number > 0 || self.buffer != BYTE_ORDER_MARK) {
            self.push(b"\n");
        }
    }

    /// Whether the input so far ends in a line that has no line break yet. Meaningful only after [`Self::next_line`]
    /// has returned `None`.
    pub(crate) fn has_partial_line(&self) -> bool {
        self.is_too_long || !self.buffer.is_empty() && self.buffer != BYTE_ORDER_MARK
    }

    /// Whether the current, unfinished line already exceeds the length limit. Meaningful only after [`Self::next_line`]
    /// has returned `None`.
    pub fn is_too_long(&self) -> bool {
        self.is_too_long
    }

    /// Removes and returns the next complete line of the buffered input. Returns `None` if no complete line is
    /// buffered.
    pub fn next_line(&mut self) -> Option<Line> {
        if !self.buffer.is_empty() && std::mem::take(&mut self.after_cr) && self.buffer[0] == b'\n' {
            self.buffer.advance(1);
        }
        let Some(at) = self.buffer[self.scanned..].iter().position(|byte| matches!(byte, b'\n' | b'\r')) else {
            if self.is_too_long || self.buffer.len() > self.limit {
                self.buffer = BytesMut::new();
                self.is_too_long = true;
            }
            self.scanned = self.buffer.len();
            return None;
        };
        let mut line = self.buffer.split_to(std::mem::take(&mut self.scanned) + at).freeze();
        self.after_cr = self.buffer.get_u8() == b'\r';
        self.number += 1;
        if self.number == 1 && line.starts_with(BYTE_ORDER_MARK) {
            line.advance(BYTE_ORDER_MARK.len());
        }
        let is_too_long = std::mem::take(&mut self.is_too_long) || line.len() > self.limit;
        Some(if is_too_long { Line::TooLong } else { Line::Text(line) })
    }
}

#[cfg(test)]
mod tests {
    use super::{Line, LineSplitter};

    #[test]
    fn a_line_never_takes_much_more_memory_than_the_limit() {
        for chunk in [64, 100] {
            let mut lines = LineSplitter::new(4096);
            for _ in 0..1000 {
                lines.push(&vec![b'x'; chunk]);
                assert!(lines.buffer.capacity() <= 4096 + 2 * chunk);
                assert_eq!(lines.next_line(), None);
            }
            lines.finish();
            assert_eq!(lines.next_line(), Some(Line::TooLong));
        }
    }

    #[test]
    fn lines_do_not_depend_on_how_the_input_is_chunked() {
        let input = b"\xef\xbb\xbfa\r\n\nb\xe4\rc\n0123456789abcdef\r\nlast";
        let text = |bytes: &'static [u8]| Line::Text(bytes.into());
        let expected = [text(b"a"), text(b""), text(b"b\xe4"), text(b"c"), Line::TooLong, text(b"last")];
        for size in 1..=input.len() {
            let (mut lines, mut found) = (LineSplitter::new(8), Vec::new());
            for chunk in input.chunks(size) {
                lines.push(chunk);
                found.extend(std::iter::from_fn(|| lines.next_line()));
            }
            assert!(lines.has_partial_line());
            lines.finish();
            found.extend(lines.next_line());
            assert_eq!(found, expected, "chunks of {size}");
        }
    }
}
