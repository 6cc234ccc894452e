//! Standard output and standard error of a tool, in the order in which they were written, and its exit status.

use std::{collections::VecDeque, fmt};

use lab_common::printable::printable;

/// The maximum width to which a table column is padded. The limit is needed because Rust's formatting panics at widths
/// above 65535, and an escaped name can be that long.
pub(super) const MAX_WIDTH: usize = 1000;

/// Standard output or standard error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stream {
    Stdout,
    Stderr,
}

/// A tool's buffered standard output and standard error, and whether it has failed. Text written through [`fmt::Write`]
/// goes to standard output.
#[derive(Clone, Debug, Default)]
pub struct Out {
    chunks: VecDeque<(Stream, Vec<u8>)>,
    /// Whether the tool has reported an error, which makes its exit status 1.
    pub(super) failed: bool,
}

impl Out {
    /// Writes bytes to standard output unchanged.
    pub fn raw(&mut self, bytes: &[u8]) {
        self.append(Stream::Stdout, bytes);
    }

    pub(super) fn push_str(&mut self, text: &str) {
        self.text(Stream::Stdout, text);
    }

    /// Writes a line to standard error.
    pub fn warn(&mut self, text: &str) {
        self.text(Stream::Stderr, text);
        self.append(Stream::Stderr, b"\n");
    }

    /// Writes a line to standard error and sets the exit status to 1. The tool keeps running.
    pub fn error(&mut self, text: &str) {
        self.warn(text);
        self.failed = true;
    }

    /// Appends the output of `run` without its first `skipped` bytes, and returns the length of the longer of the two.
    pub(super) fn append_rest(&mut self, run: Self, skipped: usize) -> usize {
        self.failed |= run.failed;
        let mut length = 0;
        for (stream, chunk) in run.chunks {
            self.append(stream, chunk.get(skipped.saturating_sub(length)..).unwrap_or_default());
            length += chunk.len();
        }
        length.max(skipped)
    }

    pub(super) fn take(&mut self) -> Option<(Stream, Vec<u8>)> {
        self.chunks.pop_front()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.chunks.is_empty()
    }

    /// Whether the buffer holds standard output that `take` has not returned yet.
    pub(super) fn has_stdout(&self) -> bool {
        self.chunks.iter().any(|(stream, _)| *stream == Stream::Stdout)
    }

    /// Discards the buffered standard output, because it can no longer be written. Returns its length.
    pub(super) fn close_stdout(&mut self) -> usize {
        let len =
            self.chunks.iter().filter(|(stream, _)| *stream == Stream::Stdout).map(|(_, chunk)| chunk.len()).sum();
        self.chunks.retain(|(stream, _)| *stream != Stream::Stdout);
        len
    }

    /// Writes `text` to `stream`, escaping all control characters except tabs and line feeds. Callers must pass
    /// untrusted names through [`printable`] first, or a name could add a column or row to a table.
    fn text(&mut self, stream: Stream, text: &str) {
        for piece in text.split_inclusive(['\n', '\t']) {
            let (content, layout) = piece.split_at(piece.trim_end_matches(['\n', '\t']).len());
            self.append(stream, printable(content).as_bytes());
            self.append(stream, layout.as_bytes());
        }
    }

    fn append(&mut self, stream: Stream, bytes: &[u8]) {
        match self.chunks.back_mut() {
            _ if bytes.is_empty() => {}
            Some((last, chunk)) if *last == stream => chunk.extend_from_slice(bytes),
            _ => self.chunks.push_back((stream, bytes.to_vec())),
        }
    }
}

impl fmt::Write for Out {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        self.push_str(text);
        Ok(())
    }
}
