//! The values of `consume --from`, which include those of `-o` in kcat and rpk.

use lab_browse::time;
use lab_runtime::command::OffsetReset;

use crate::{
    base::failure::{Failure, Outcome},
    cli::print,
    client::records::user_clock,
};

/// The Unix milliseconds from 1973 to 2286. Any other time is probably in another unit.
const USUAL_TIMES: std::ops::Range<i64> = 100_000_000_000..10_000_000_000_000;

/// The part of each partition that is read. The default is all of it.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Span {
    pub(super) start: Option<Start>,
    pub(super) end: Option<End>,
    /// Whether the user expects to resume from committed offsets.
    pub(super) is_stored: bool,
    /// Whether the start is written as in kcat, where it also overrides committed offsets.
    pub(super) is_from_kcat: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Start {
    At(OffsetReset),
    /// This number of offsets before the end.
    BeforeEnd(i64),
}

/// The first position that is not read.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum End {
    Offset(i64),
    Time(i64),
    Present,
}

impl Span {
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        if text == "stored" {
            return Ok(Self { is_stored: true, ..Self::default() });
        }
        if let Some(count) = text.strip_prefix('-').and_then(number).filter(|count| *count > 0) {
            return Ok(Self { start: Some(Start::BeforeEnd(count)), ..Self::default() });
        }
        if text.starts_with("e@") {
            return Ok(Self { end: Some(End::Time(time(&text[1..])?)), ..Self::default() });
        }

        let range = text.strip_prefix('@').map_or_else(|| offset_range(text), time_range);
        let start = match offset(text) {
            Ok(start) => start,
            Err(why) => {
                // A mistyped time of day, such as 10:60, is no range.
                let is_like_time =
                    text.split_once(':').is_some_and(|(hour, minute)| matches!(hour.len(), 1 | 2) && minute.len() == 2);
                return range.filter(|_| !is_like_time).ok_or(format!("{why}; or a range such as 5-20 or @-2h:-1h"));
            }
        };

        if range.is_some() && !text.starts_with('@') {
            print::note(&format!("{text} is read as a time of day; for offsets, write {}", text.replace(':', "-")));
        } else if let OffsetReset::Offset(offset) = start
            && text.starts_with('+')
        {
            print::note(&format!("{text} is read as offset {offset}, wherever the partition starts"));
        }

        let is_from_kcat = matches!(text, "beginning" | "end") || text.starts_with("s@");
        Ok(Self { start: Some(Start::At(start)), is_from_kcat, ..Self::default() })
    }

    /// Combines a start and an end, which kcat takes in two options.
    pub(super) fn of(parts: impl IntoIterator<Item = Self>) -> Outcome<Self> {
        let mut all = Self::default();
        for part in parts {
            if part.start.is_some_and(|start| *all.start.get_or_insert(start) != start) {
                return Err(Failure::usage("the options name two starts"));
            }
            if part.end.is_some_and(|end| *all.end.get_or_insert(end) != end) {
                return Err(Failure::usage("the options name two ends"));
            }
            all.is_stored |= part.is_stored;
            all.is_from_kcat |= part.is_from_kcat;
        }
        Ok(all)
    }

    /// Returns the start for a consumer, which cannot count back from the end.
    pub(super) fn reset(self) -> OffsetReset {
        if let Some(Start::At(reset)) = self.start { reset } else { OffsetReset::Earliest }
    }

    /// Whether a consumer cannot read this span.
    pub(super) fn needs_scan(self) -> bool {
        self.end.is_some() || matches!(self.start, Some(Start::BeforeEnd(_)))
    }
}

/// Parses one position, which is the same for all partitions.
pub(in crate::cli) fn offset(text: &str) -> Result<OffsetReset, String> {
    match (text, text.parse::<i64>()) {
        ("earliest" | "beginning" | "start" | "oldest", _) => Ok(OffsetReset::Earliest),
        ("latest" | "end" | "newest", _) => Ok(OffsetReset::Latest),
        (_, Ok(offset @ 0..)) => Ok(OffsetReset::Offset(offset)),
        _ if text.starts_with('@') => time(text).map(OffsetReset::Timestamp),
        _ if text.starts_with("s@") => time(&text[1..]).map(OffsetReset::Timestamp),
        _ => time(text)
            .map(OffsetReset::Timestamp)
            .map_err(|_| format!("expected earliest, latest, an offset, @ and Unix milliseconds, {}", time::FORMS)),
    }
}

/// Parses a time. A bare number is rejected, because elsewhere it is an offset.
pub(super) fn time(text: &str) -> Result<i64, String> {
    let bare = text.strip_prefix('@').unwrap_or(text);
    let Some(ms) = user_clock().parse(bare).filter(|_| text.trim().parse::<i64>().is_err()) else {
        return Err(
            time::seconds_error(bare).unwrap_or_else(|| format!("expected @ and Unix milliseconds, {}", time::FORMS))
        );
    };

    if bare != text && ms > 0 && !USUAL_TIMES.contains(&ms) {
        let side = if ms < USUAL_TIMES.start { "before 1974" } else { "after 2285" };
        print::note(&format!("{text} is read as Unix milliseconds, which is {side}"));
    }
    Ok(ms)
}

/// Parses rpk's `5:20` or `5-20`. A side of a colon may be empty, and the second may be `end`.
fn offset_range(text: &str) -> Option<Span> {
    let (first, last) = text.split_once(':').or_else(|| text.split_once('-').filter(|(first, _)| !first.is_empty()))?;
    let first = if first.is_empty() { 0 } else { number(first)? };
    let end = match last {
        "" if text.ends_with(':') && text != ":" => None,
        "end" => Some(End::Present),
        _ => Some(End::Offset(number(last).filter(|last| *last > first)?)),
    };
    Some(Span { start: Some(Start::At(OffsetReset::Offset(first))), end, ..Span::default() })
}

/// Parses rpk's `TIME:TIME`. A time may have colons of its own, so exactly one colon must give a valid range.
fn time_range(text: &str) -> Option<Span> {
    let clock = user_clock();
    let split_at = |at: usize| {
        let first = &text[..at];
        let last = &text[at + 1..];
        let start = if first.is_empty() { None } else { Some(clock.parse(first)?) };
        let is_absolute = start.is_some() && !time::is_age(first);
        let end = match (last, lab_common::text::duration_ms(last)) {
            ("", _) => start.map(|_| None)?,
            ("end", _) => Some(End::Present),
            // After a fixed time, rpk counts a duration from that time, so a negative one gives no range.
            (_, Ok(ms)) if is_absolute => Some(End::Time(start?.saturating_add_unsigned(ms))),
            _ if is_absolute && time::is_age(last) => return None,
            _ => Some(End::Time(clock.parse(last).filter(|end| Some(*end) > start)?)),
        };
        Some(Span { start: start.map(|ms| Start::At(OffsetReset::Timestamp(ms))), end, ..Span::default() })
    };

    let mut ranges = text.match_indices(':').filter_map(|(at, _)| split_at(at));
    let first = ranges.next();
    if ranges.next().is_some() { None } else { first }
}

/// Parses digits. A leading zero suggests a part of a date or time.
fn number(text: &str) -> Option<i64> {
    text.parse().ok().filter(|number: &i64| *number >= 0 && number.to_string() == text)
}
