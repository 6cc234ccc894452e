//! Searching a text for a parsed pattern, within a budget of steps.
//!
//! Each part of the pattern maps the positions at which it may start to those at which it may end. So the search never
//! backtracks, and a repetition is a loop that needs no copies of its contents.

use std::collections::{BTreeMap, BTreeSet};

use regex_syntax::hir::{Capture, Class, Hir, HirKind, Look, Repetition};

use super::translate::{LINE_TERMINATORS, LOOK_AROUNDS};
use crate::error::Problem;
use crate::limits::Budget;

/// Byte offsets between the characters of the text, in ascending order.
type Positions = Vec<usize>;

#[derive(Clone, Copy, PartialEq)]
enum Direction {
    Forward,
    Backward,
}

struct Search<'a> {
    text: &'a str,
    budget: &'a mut Budget,
    /// For each look-around, by the index of its capture, whether it holds at each offset.
    look_arounds: BTreeMap<u32, Vec<bool>>,
}

pub(super) fn is_match(pattern: &Hir, text: &str, budget: &mut Budget) -> Result<bool, Problem> {
    let mut search = Search { text, budget, look_arounds: BTreeMap::new() };
    Ok(!search.everywhere(pattern, Direction::Forward)?.is_empty())
}

impl Search<'_> {
    fn everywhere(&mut self, part: &Hir, direction: Direction) -> Result<Positions, Problem> {
        self.budget.spend(self.text.len() / 4)?;
        let starts = (0..=self.text.len()).filter(|&at| self.text.is_char_boundary(at)).collect();
        self.advance(part, starts, direction)
    }

    fn advance(&mut self, part: &Hir, mut positions: Positions, direction: Direction) -> Result<Positions, Problem> {
        if positions.is_empty() {
            return Ok(positions);
        }
        self.budget.spend(1 + positions.len() / 4)?;
        match part.kind() {
            HirKind::Empty => {}
            HirKind::Literal(literal) => {
                self.budget.spend(positions.len().saturating_mul(literal.0.len()) / 256)?;
                positions = positions.iter().filter_map(|&at| self.past_literal(&literal.0, at, direction)).collect();
            }
            HirKind::Class(class) => {
                positions = positions.iter().filter_map(|&at| self.past_class(class, at, direction)).collect();
            }
            HirKind::Look(look) => positions.retain(|&at| self.holds(*look, at)),
            HirKind::Capture(capture) => {
                let holds = self.look_around(capture)?;
                positions.retain(|&at| holds[at]);
            }
            HirKind::Repetition(repetition) => return self.repeat(repetition, positions, direction),
            HirKind::Concat(parts) => {
                for index in 0..parts.len() {
                    let index = if direction == Direction::Forward { index } else { parts.len() - 1 - index };
                    positions = self.advance(&parts[index], positions, direction)?;
                    if positions.is_empty() {
                        break;
                    }
                }
            }
            HirKind::Alternation(branches) => {
                let mut ends = BTreeSet::new();
                for branch in branches {
                    let reached = self.advance(branch, positions.clone(), direction)?;
                    self.budget.spend(reached.len())?;
                    ends.extend(reached);
                }
                positions = Vec::from_iter(ends);
            }
        }
        Ok(positions)
    }

    fn repeat(&mut self, part: &Repetition, mut last: Positions, direction: Direction) -> Result<Positions, Problem> {
        for _ in 0..part.min {
            let next = self.advance(&part.sub, last.clone(), direction)?;
            if next == last {
                break;
            }
            last = next;
        }
        self.budget.spend(last.len())?;
        let mut ends = BTreeSet::from_iter(last.iter().copied());
        let mut count = part.min;
        while !last.is_empty() && part.max.is_none_or(|max| count < max) {
            last = self.advance(&part.sub, last, direction)?;
            self.budget.spend(last.len())?;
            // A position that fewer rounds have reached leads to nothing new.
            last.retain(|at| !ends.contains(at));
            ends.extend(&last);
            count = count.saturating_add(1);
        }
        Ok(Vec::from_iter(ends))
    }

    /// Evaluates a look-around once for the whole text. A look-ahead holds where a backward search for it can end.
    fn look_around(&mut self, capture: &Capture) -> Result<&[bool], Problem> {
        if !self.look_arounds.contains_key(&capture.index) {
            let name = capture.name.as_deref().unwrap_or_default();
            let look = LOOK_AROUNDS.iter().find(|it| name.starts_with(it.name));
            let look = look.expect("the translation captures only look-arounds");
            let direction = if look.is_ahead { Direction::Backward } else { Direction::Forward };
            let found = self.everywhere(&capture.sub, direction)?;
            let mut holds = vec![look.is_negated; self.text.len() + 1];
            for at in found {
                holds[at] = !look.is_negated;
            }
            self.look_arounds.insert(capture.index, holds);
        }
        Ok(&self.look_arounds[&capture.index])
    }

    fn past_literal(&self, literal: &[u8], at: usize, direction: Direction) -> Option<usize> {
        let (before, after) = self.text.as_bytes().split_at(at);
        match direction {
            Direction::Forward => after.starts_with(literal).then(|| at + literal.len()),
            Direction::Backward => before.ends_with(literal).then(|| at - literal.len()),
        }
    }

    fn past_class(&self, class: &Class, at: usize, direction: Direction) -> Option<usize> {
        // The only class of bytes that the translation leads to is the empty one.
        let Class::Unicode(class) = class else { return None };
        let (before, after) = self.text.split_at_checked(at)?;
        let is_forward = direction == Direction::Forward;
        let c = if is_forward { after.chars().next() } else { before.chars().next_back() }?;
        let range = class.ranges().get(class.ranges().partition_point(|range| range.end() < c))?;
        (range.start() <= c).then(|| if is_forward { at + c.len_utf8() } else { at - c.len_utf8() })
    }

    fn holds(&self, look: Look, at: usize) -> bool {
        let (before, after) = self.text.as_bytes().split_at(at);
        let is_word = |byte: Option<&u8>| byte.is_some_and(|&byte| byte.is_ascii_alphanumeric() || byte == b'_');
        match look {
            Look::Start => before.is_empty(),
            Look::End => after.is_empty(),
            Look::StartLF => before.is_empty() || self.text[..at].ends_with(LINE_TERMINATORS),
            Look::EndLF => after.is_empty() || self.text[at..].starts_with(LINE_TERMINATORS),
            Look::WordAscii => is_word(before.last()) != is_word(after.first()),
            Look::WordAsciiNegate => is_word(before.last()) == is_word(after.first()),
            // The translation writes no other assertion.
            _ => false,
        }
    }
}
