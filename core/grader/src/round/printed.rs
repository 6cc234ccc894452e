//! The output of the program, with the time of each line, so that a verdict can show the lines around a violation.

use std::collections::VecDeque;

use lab_common::text::tenths;

use super::state::count;

/// The number of lines that are kept, and the length at which a line is cut.
const MAX_LINES: usize = 50_000;
const MAX_LINE_BYTES: usize = 2000;
const MAX_KEPT_BYTES: usize = 16 << 20;
/// Of a burst, only the last lines are kept, so that a program which floods its output cannot slow the grader down. One
/// line marks the gap.
const MAX_LINES_AT_ONCE: usize = 200;
/// The number of lines in a report.
const REPORTED_LINES: usize = 40;
/// The number of those that precede the moment in question.
const LINES_BEFORE: usize = 3;

#[derive(Default)]
pub(super) struct Printed {
    lines: VecDeque<Line>,
    kept_bytes: usize,
    has_dropped: bool,
}

struct Line {
    at_ms: u64,
    run: usize,
    bytes: Vec<u8>,
    is_complete: bool,
}

impl Printed {
    pub(super) fn push(&mut self, at_ms: u64, run: usize, text: &[u8]) {
        let mut pieces: Vec<&[u8]> =
            text.split_inclusive(|byte| *byte == b'\n').rev().take(MAX_LINES_AT_ONCE).collect();
        pieces.reverse();
        let mut gap = &text[..text.len() - pieces.iter().map(|piece| piece.len()).sum::<usize>()];
        if self.has_open_line(run)
            && let Some(rest) = gap.split_inclusive(|byte| *byte == b'\n').next()
        {
            self.append(at_ms, run, rest);
            gap = &gap[rest.len()..];
        }
        let left_out = gap.iter().filter(|byte| **byte == b'\n').count();
        if left_out > 0 {
            self.append(at_ms, run, format!("[{} left out]\n", count(left_out, "line")).as_bytes());
        }
        for piece in pieces {
            self.append(at_ms, run, piece);
        }
        while self.lines.len() > MAX_LINES || self.kept_bytes > MAX_KEPT_BYTES {
            self.kept_bytes -= self.lines.pop_front().map_or(0, |line| line.bytes.len());
            self.has_dropped = true;
        }
    }

    /// Whether the last line is one that `run` has not finished.
    fn has_open_line(&self, run: usize) -> bool {
        self.lines.back().is_some_and(|line| !line.is_complete && line.run == run)
    }

    /// Adds a line or a part of one.
    fn append(&mut self, at_ms: u64, run: usize, piece: &[u8]) {
        if !self.has_open_line(run) {
            self.lines.push_back(Line { at_ms, run, bytes: Vec::new(), is_complete: false });
        }
        let line = self.lines.back_mut().expect("added above");
        let content = piece.strip_suffix(b"\n");
        line.is_complete = content.is_some();
        let content = content.unwrap_or(piece);
        let kept = content.len().min(MAX_LINE_BYTES - line.bytes.len());
        line.bytes.extend_from_slice(&content[..kept]);
        self.kept_bytes += kept;
    }

    pub(crate) fn last_lines(&self) -> String {
        let first = self.lines.len().saturating_sub(REPORTED_LINES);
        let lines: Vec<_> = self.lines.range(first..).map(|line| String::from_utf8_lossy(&line.bytes)).collect();
        lines.join("\n").trim_end().into()
    }

    /// Returns the lines from just before `at_ms` on, each after its time. It is empty if they are no longer kept.
    pub(super) fn around(&self, at_ms: u64) -> String {
        let before = self.lines.partition_point(|line| line.at_ms < at_ms);
        if before == 0 && self.has_dropped {
            return String::new();
        }
        let lines = self.lines.range(before.saturating_sub(LINES_BEFORE)..).take(REPORTED_LINES);
        let show = |line: &Line| format!("{:>7}  {}", tenths(line.at_ms), String::from_utf8_lossy(&line.bytes));
        lines.map(show).collect::<Vec<_>>().join("\n")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_gap_in_a_burst_is_marked_with_its_number_of_lines() {
        let mut printed = Printed::default();
        let burst: String = (1..=MAX_LINES_AT_ONCE + 50).map(|number| format!("{number}\n")).collect();
        printed.push(0, 0, b"first ");
        printed.push(0, 0, burst.as_bytes());
        let shown = printed.around(0);
        let lines: Vec<&str> = shown.lines().take(3).map(str::trim_start).collect();
        assert_eq!(lines, ["0.0 s  first 1", "0.0 s  [49 lines left out]", "0.0 s  51"]);
    }
}
