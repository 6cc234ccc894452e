//! The part of a ledger that fits into the metadata of one committed offset.
//!
//! This is the page of a partition whose offsets 3 to 5 and 9 have been sent:
//!
//! ```text
//! 1 q1Sh-9_ISia_zwGINzRvyQ 1798967650000 doubtful= sent=3+3,3+1 changed=
//! ```
//!
//! It has the format's version, the topic's ID, the time at which the ledger was begun, and three lists of offsets. A range
//! is `GAP+LENGTH`, where `GAP` is its distance from the end of the previous range.

use std::{fmt, ops::Range};

/// The most ranges on a page, which keeps it within the default `offset.metadata.max.bytes` of 4,096.
const MAX_RANGES: usize = 250;

/// How a record was sent.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Mark {
    Sent,
    /// With its own contents, although they differ from those of its original.
    Changed,
}

#[derive(Clone, Default, PartialEq, Eq)]
pub(super) struct Page {
    /// The ID of the topic that has the offsets.
    pub(super) topic_id: String,
    /// The Unix time at which the ledger was begun.
    pub(super) since_ms: i64,
    /// The offsets that may have been sent without a mark.
    pub(super) doubtful: Range<i64>,
    /// The offsets with each mark, as sorted ranges that do not touch.
    marked: [Vec<Range<i64>>; 2],
}

impl Page {
    pub(super) fn new(topic_id: &str, since_ms: i64) -> Self {
        Self { topic_id: topic_id.into(), since_ms, ..Self::default() }
    }

    /// Reads the text that [`fmt::Display`] writes.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let ["1", topic_id, since_ms, doubtful, sent, changed] = Vec::from_iter(text.split(' '))[..] else {
            return None;
        };
        Some(Self {
            doubtful: parse_ranges(doubtful.strip_prefix("doubtful=")?)?.pop().unwrap_or_default(),
            marked: [parse_ranges(sent.strip_prefix("sent=")?)?, parse_ranges(changed.strip_prefix("changed=")?)?],
            ..Self::new(topic_id, since_ms.parse().ok()?)
        })
    }

    pub(super) fn has(&self, mark: Mark, offset: i64) -> bool {
        let ranges = &self.marked[mark as usize];
        ranges.get(ranges.partition_point(|it| it.end <= offset)).is_some_and(|it| it.contains(&offset))
    }

    /// Marks an offset that does not have this mark yet. Returns `false` if the page has no space for it.
    pub(super) fn add(&mut self, mark: Mark, offset: i64) -> bool {
        let is_full = self.marked.iter().map(Vec::len).sum::<usize>() >= MAX_RANGES;
        let ranges = &mut self.marked[mark as usize];
        let next = ranges.partition_point(|it| it.end <= offset);
        let follows = next > 0 && ranges[next - 1].end == offset;
        let precedes = ranges.get(next).is_some_and(|it| it.start == offset + 1);

        match (follows, precedes) {
            (true, true) => ranges[next - 1].end = ranges.remove(next).end,
            (true, false) => ranges[next - 1].end += 1,
            (false, true) => ranges[next].start = offset,
            (false, false) if is_full => return false,
            (false, false) => ranges.insert(next, offset..offset + 1),
        }
        true
    }

    pub(super) fn doubt(&mut self, offset: i64) {
        let Range { start, end } = if self.doubtful.is_empty() { offset..offset } else { self.doubtful.clone() };
        self.doubtful = start.min(offset)..end.max(offset + 1);
    }

    /// Removes the offsets outside `log`. Those before it are gone, and those beyond a truncated end get new records.
    pub(super) fn keep(&mut self, log: &Range<i64>) {
        for range in self.marked.iter_mut().flatten().chain([&mut self.doubtful]) {
            *range = range.start.max(log.start)..range.end.min(log.end);
        }
        for ranges in &mut self.marked {
            ranges.retain(|range| !range.is_empty());
        }
    }

    /// Returns the offset after the last marked one.
    pub(super) fn end(&self) -> i64 {
        self.marked.iter().filter_map(|ranges| Some(ranges.last()?.end)).max().unwrap_or(0)
    }
}

impl fmt::Display for Page {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let doubtful = ranges_text(std::slice::from_ref(&self.doubtful));
        let [sent, changed] = self.marked.each_ref().map(|ranges| ranges_text(ranges));
        write!(out, "1 {} {} doubtful={doubtful} sent={sent} changed={changed}", self.topic_id, self.since_ms)
    }
}

/// Writes each range as its distance from the previous one and its length, which are shorter than offsets.
fn ranges_text(ranges: &[Range<i64>]) -> String {
    let mut texts = Vec::new();
    let mut end = 0;
    for range in ranges.iter().filter(|range| !range.is_empty()) {
        texts.push(format!("{}+{}", range.start - end, range.end - range.start));
        end = range.end;
    }
    texts.join(",")
}

fn parse_ranges(text: &str) -> Option<Vec<Range<i64>>> {
    let mut ranges = Vec::new();
    let mut end = 0_i64;
    for range in text.split_terminator(',') {
        let (gap, length) = range.split_once('+')?;
        let start = end.checked_add_unsigned(gap.parse().ok()?)?;
        end = start.checked_add_unsigned(length.parse().ok()?)?;
        ranges.push(start..end);
    }
    Some(ranges)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn neighbouring_offsets_merge_and_the_text_stays_readable() {
        let mut page = Page::new("id", 7);
        for offset in [5, 3, 10, 4, 9, 11] {
            assert!(page.add(Mark::Sent, offset));
        }
        page.add(Mark::Changed, 0);
        page.doubt(22);
        page.doubt(20);
        let text = "1 id 7 doubtful=20+3 sent=3+3,3+3 changed=0+1";
        assert!(page.to_string() == text && Page::parse(text) == Some(page.clone()), "{page}");

        page.keep(&(4..10));
        assert_eq!(Vec::from_iter((0..30).filter(|offset| page.has(Mark::Sent, *offset))), [4, 5, 9]);
        assert_eq!(page.to_string(), "1 id 7 doubtful= sent=4+2,3+1 changed=");
    }

    #[test]
    fn other_metadata_is_not_a_page() {
        for text in ["", "2 id 7 doubtful= sent= changed=", "1 id 7 doubtful= sent=9223372036854775807+1 changed="] {
            assert!(Page::parse(text).is_none(), "{text}");
        }
    }
}
