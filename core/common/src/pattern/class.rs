//! Sets of characters, which the translation writes as explicit ranges.

use std::fmt::Write;

const MAX: u32 = char::MAX as u32;

/// A set of code points, as inclusive ranges that may overlap.
#[derive(Clone, Debug, Default)]
pub(super) struct Class(pub(super) Vec<(u32, u32)>);

impl Class {
    /// Builds a set from a string of pairs, such as `09af` for the lowercase hexadecimal digits.
    pub(super) fn of(pairs: &str) -> Self {
        let ends: Vec<u32> = pairs.chars().map(u32::from).collect();
        Self(ends.as_chunks().0.iter().map(|&[first, last]| (first, last)).collect())
    }

    /// Returns the POSIX class that RE2/J writes as `[:name:]`.
    pub(super) fn posix(name: &str) -> Option<Self> {
        Some(Self::of(match name {
            "alnum" => "09AZaz",
            "alpha" => "AZaz",
            "ascii" => "\0\x7f",
            "blank" => "\t\t  ",
            "cntrl" => "\0\x1f\x7f\x7f",
            "digit" => "09",
            "graph" => "!~",
            "lower" => "az",
            "print" => " ~",
            "punct" => "!/:@[`{~",
            "space" => "\t\r  ",
            "upper" => "AZ",
            "word" => "09AZaz__",
            "xdigit" => "09AFaf",
            _ => return None,
        }))
    }

    /// Adds the other case of each ASCII letter.
    pub(super) fn folded(mut self) -> Self {
        for (low, high) in self.0.clone() {
            for first in [u32::from('A'), u32::from('a')] {
                let (low, high) = (low.max(first), high.min(first + 25));
                self.0.extend((low <= high).then_some((low ^ 0x20, high ^ 0x20)));
            }
        }
        self
    }

    pub(super) fn negated(mut self) -> Self {
        self.0.sort_unstable();
        let (mut gaps, mut next) = (Vec::new(), 0);
        for (low, high) in self.0.into_iter().chain([(MAX + 1, MAX + 1)]) {
            if next < low {
                gaps.push((next, low - 1));
            }
            next = next.max(high + 1);
        }
        Self(gaps)
    }

    pub(super) fn intersection(self, other: Self) -> Self {
        Self([self.negated().0, other.negated().0].concat()).negated()
    }

    pub(super) fn write(self, out: &mut String) {
        // Surrogates are not characters, and regex-lite rejects them.
        let Self(ranges) = self.intersection(Self::of("\0\u{d7ff}\u{e000}\u{10ffff}"));
        out.push_str(if ranges.is_empty() { r"[^\x00-\x{10ffff}" } else { "[" });
        for (low, high) in ranges {
            write!(out, r"\x{{{low:x}}}-\x{{{high:x}}}").expect("writing to a String cannot fail");
        }
        out.push(']');
    }
}
