//! Searching a text for a parsed pattern, within a budget of steps.
//!
//! Each part of the pattern maps the positions at which it may start to those at which it may end. So the search never
//! backtracks, and a repetition is a loop that needs no copies of its contents.

use std::collections::{BTreeMap, BTreeSet};
use std::{mem, ptr};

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
    /// Where the repetitions without a maximum have ended so far. Without this, `\w+` in `(\w+:|.)*` would scan the
    /// rest of the text again in each round of the outer repetition.
    reached: Reached,
}

/// A set of positions for each repetition, as one word of bits for every 64 offsets.
#[derive(Default)]
struct Reached(BTreeMap<(*const Repetition, usize), u64>);

pub(super) fn is_match(pattern: &Hir, text: &str, budget: &mut Budget) -> Result<bool, Problem> {
    let mut search = Search { text, budget, look_arounds: BTreeMap::new(), reached: Reached::default() };
    Ok(!search.everywhere(pattern, Direction::Forward)?.is_empty())
}

impl Reached {
    /// Adds positions, and returns those that are new.
    fn add(&mut self, part: &Repetition, positions: Positions) -> Positions {
        let mut new = Vec::new();
        for at in positions {
            let word = self.0.entry((ptr::from_ref(part), at / 64)).or_default();
            let bit = 1 << (at % 64);
            if *word & bit == 0 {
                *word |= bit;
                new.push(at);
            }
        }
        new
    }
}

impl Search<'_> {
    /// Returns the positions at which `part` can end if it may start anywhere.
    fn everywhere(&mut self, part: &Hir, direction: Direction) -> Result<Positions, Problem> {
        self.budget.spend(self.text.len() / 4)?;
        let starts = (0..=self.text.len()).filter(|&at| self.text.is_char_boundary(at)).collect();
        self.advance(part, starts, direction)
    }

    /// Returns the positions at which `part` can end if it starts at one of `positions`. It may leave out those that an
    /// earlier call returned, because the search has continued from them already.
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
            let next = self.round(part, last.clone(), direction)?;
            if next == last {
                break;
            }
            last = next;
        }
        let mut reached_here = Reached::default();
        let mut ends = Vec::new();
        let mut count = part.min;
        loop {
            self.budget.spend(last.len())?;
            // Under a maximum, an earlier call may have reached a position with fewer rounds left.
            let reached = if part.max.is_some() { &mut reached_here } else { &mut self.reached };
            last = reached.add(part, last);
            ends.extend(&last);
            if last.is_empty() || part.max == Some(count) {
                break;
            }
            last = self.round(part, last, direction)?;
            count = count.saturating_add(1);
        }
        ends.sort_unstable();
        Ok(ends)
    }

    /// Matches the contents of a repetition once.
    fn round(&mut self, part: &Repetition, starts: Positions, direction: Direction) -> Result<Positions, Problem> {
        let is_counted = part.max.unwrap_or(part.min) > 1;
        if !is_counted {
            return self.advance(&part.sub, starts, direction);
        }
        // What may follow depends on the number of the round, so a position that another round reached still counts.
        let outer = mem::take(&mut self.reached);
        let ends = self.advance(&part.sub, starts, direction);
        self.reached = outer;
        ends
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
