//! A turn is an attempt at one instant: at a stop, after a move, or during the repair. It keeps its cluster, so undoing a
//! move only returns to an earlier turn.

use std::{cell::OnceCell, rc::Rc};

use crate::{
    facts::Fact,
    level::Setup,
    moves::{Kind, Move},
    run::{Phase, Run},
    state::State,
};

pub(crate) struct Turn {
    pub run: Run,
    /// The state of the previous turn.
    pub before: State,
    pub facts: Vec<Fact>,
    /// The move that led to it, if time has not passed since.
    pub made: Option<Move>,
    /// The turn that follows without a move, once it has been simulated.
    next: OnceCell<Rc<Self>>,
}

/// The turns of an attempt, from its first stop.
pub(crate) type Line = [Rc<Turn>];

impl Turn {
    pub(crate) fn first(setup: Setup) -> Rc<Self> {
        let mut run = Run::new(setup);
        loop {
            let before = run.state.clone();
            let facts = run.advance();
            if !setup.level.begins_at_read || facts.contains(&Fact::Read) {
                return Rc::new(Self { run, before, facts, made: None, next: OnceCell::new() });
            }
        }
    }

    pub(crate) fn setup(&self) -> Setup {
        self.run.setup
    }

    pub(crate) fn state(&self) -> &State {
        &self.run.state
    }

    pub(crate) fn has(&self, fact: Fact) -> bool {
        self.facts.contains(&fact)
    }

    /// Returns the turn that follows if the player waits. The end has none.
    pub(crate) fn next(&self) -> Option<Rc<Self>> {
        let simulate = || {
            let mut run = self.run.clone();
            let facts = run.advance();
            Rc::new(Self { run, before: self.state().clone(), facts, made: None, next: OnceCell::new() })
        };
        (self.run.phase() != Phase::End).then(|| self.next.get_or_init(simulate).clone())
    }

    /// Returns whether this is the last stop before the repair, or `None` until [`Self::next`] has been called.
    pub(crate) fn is_last_stop(&self) -> Option<bool> {
        self.next.get().map(|next| next.run.phase() != Phase::Play)
    }

    /// Iterates over this turn and those that follow if the player waits.
    pub(crate) fn onwards(self: &Rc<Self>) -> impl Iterator<Item = Rc<Self>> + use<> {
        let mut first = Some(self.clone());
        let mut last: Option<Rc<Self>> = None;
        // Unlike `successors`, this simulates a turn only when it is asked for.
        std::iter::from_fn(move || {
            last = first.take().or_else(|| last.as_ref()?.next());
            last.clone()
        })
    }

    pub(crate) fn possible_moves(&self) -> Vec<Move> {
        if self.run.phase() == Phase::Play { Move::possible(self.setup(), self.state()) } else { Vec::new() }
    }

    pub(crate) fn after(&self, chosen: Move) -> Rc<Self> {
        let mut run = self.run.clone();
        let facts = run.make(chosen);
        Rc::new(Self { run, before: self.state().clone(), facts, made: Some(chosen), next: OnceCell::new() })
    }
}

pub(crate) fn current(line: &Line) -> &Rc<Turn> {
    line.last().expect("a line begins with a stop")
}

pub(crate) fn moves_of(line: &Line) -> impl Iterator<Item = Move> {
    line.iter().filter_map(|turn| turn.made)
}

/// Returns how many moves of this kind are left in the player's hand.
pub(crate) fn moves_left(line: &Line, kind: Kind) -> usize {
    let dealt = current(line).setup().level.hand.iter().filter(|it| **it == kind).count();
    dealt.saturating_sub(moves_of(line).filter(|made| made.kind() == kind).count())
}

/// Returns the moves that the player may make at the end of `line`.
pub(crate) fn offered_moves(line: &Line) -> Vec<Move> {
    current(line).possible_moves().into_iter().filter(|it| moves_left(line, it.kind()) > 0).collect()
}

/// Returns `line` with the turns up to its end.
pub(crate) fn finished(line: &Line) -> Vec<Rc<Turn>> {
    line.iter().cloned().chain(current(line).onwards().skip(1)).collect()
}

/// Makes the moves of `original` in another cluster, from its turn `first`, and returns that line up to its end.
///
/// A move is made at the next stop with the same event, or else at the last stop where it is possible. It is left out if
/// its target never appears, such as a reply that the defence holds back.
pub(crate) fn repeat(original: &Line, first: Rc<Turn>) -> Vec<Rc<Turn>> {
    let mut line = vec![first];
    let mut cue = None;
    for (previous, turn) in original.iter().zip(&original[1..]) {
        if previous.made.is_none() {
            cue = previous.facts.first().copied();
        }
        let Some(chosen) = turn.made else { continue };

        let mut passed = Vec::new();
        let mut found = None;
        for stop in current(&line).onwards().take_while(|stop| stop.run.phase() == Phase::Play) {
            let is_same_stop = passed.is_empty() && previous.made.is_some();
            let has_cue = stop.made.is_none() && cue.is_some_and(|cue| stop.has(cue));
            let is_possible = stop.possible_moves().contains(&chosen);
            passed.push(stop);
            if is_possible {
                found = Some(passed.len());
                if is_same_stop || has_cue {
                    break;
                }
            }
        }
        if let Some(count) = found {
            line.extend(passed.drain(1..count));
            line.push(current(&line).after(chosen));
        }
    }
    finished(&line)
}
