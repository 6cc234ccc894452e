//! One level as the player plays it: the attempt, its repair, the verdict, and the replay against the defence.

use std::{collections::VecDeque, rc::Rc};

use crate::{
    facts::Fact,
    level::{Level, Setup},
    moves::Kind,
    run::Phase,
    turn::{Turn, current, finished, moves_of, offered_moves, repeat},
    verdict,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Command {
    /// Shows the next turn. In a repair or a replay, the player sets the pace from then on.
    Next,
    /// Shows the next turn of a repair or a replay, because the player has had the time to read.
    Tick,
    /// Goes to the end of a repair or a replay.
    Skip,
    /// Makes the move of the board's button with this index.
    Move(usize),
    Undo,
    /// Returns to the turn with this index. The first restarts the level.
    Rewind(usize),
    Hint,
    /// Replays the winning moves against the level's defence.
    Defend,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mode {
    Playing,
    /// The rest of the attempt or the replay is shown turn by turn.
    Watching {
        is_automatic: bool,
    },
    Ended,
}

pub struct Game {
    pub(crate) level: &'static Level,
    pub(crate) mode: Mode,
    /// The turns up to the one on screen, of the attempt or of its replay.
    pub(crate) line: Vec<Rc<Turn>>,
    /// The index in `line` of the turn that was on screen before.
    pub(crate) previous: usize,
    /// The number of hints that the player has asked for.
    pub(crate) hints: usize,
    /// The turns that are left to watch.
    ahead: VecDeque<Rc<Turn>>,
    /// The number of turns of the attempt before the player finished it.
    played: usize,
    /// The attempt that has won, until the player starts another.
    winning: Vec<Rc<Turn>>,
}

impl Game {
    pub fn new(level: &'static Level) -> Self {
        Self {
            level,
            mode: Mode::Playing,
            line: vec![Turn::first(Setup { level, is_defended: false })],
            previous: 0,
            hints: 0,
            ahead: VecDeque::new(),
            played: 0,
            winning: Vec::new(),
        }
    }

    /// Performs `command`. One that the screen does not offer has no effect.
    pub fn send(&mut self, command: Command) {
        match (command, self.mode) {
            (Command::Next, Mode::Playing) => self.wait(),
            (Command::Move(index), Mode::Playing) => self.make_move(index),
            (Command::Next, Mode::Watching { .. }) => self.watch(false),
            (Command::Tick, Mode::Watching { is_automatic: true }) => self.watch(true),
            (Command::Skip, Mode::Watching { .. }) => self.skip(),
            (Command::Undo, Mode::Playing) => self.rewind(self.line.len().saturating_sub(2)),
            (Command::Undo, Mode::Ended) if self.winning.is_empty() => self.undo_last_move(),
            (Command::Rewind(index), _) => self.rewind(index),
            (Command::Hint, _) => self.hints = (self.hints + 1) % (self.level.hints.len() + 1),
            (Command::Defend, Mode::Ended) if !self.winning.is_empty() => self.defend(),
            _ => {}
        }
    }

    /// Simulates what the screen does not need immediately, and returns whether the screen may have changed. A caller
    /// shows the screen first, so that a move is answered without delay.
    pub fn look_ahead(&mut self) -> bool {
        let turn = current(&self.line).clone();
        if self.mode != Mode::Playing {
            return false;
        }
        // A drop leaves nothing to repair.
        if turn.made.is_some() && self.looks_won() && moves_of(&self.line).all(|made| made.kind() == Kind::Drop) {
            self.finish();
            self.skip();
            return true;
        }
        // The next turn decides whether the main button says "Finish".
        turn.is_last_stop().is_none() && turn.next().is_some()
    }

    pub fn has_ended(&self) -> bool {
        self.mode == Mode::Ended
    }

    /// Returns the number of moves with which the player has won, if they have.
    pub fn winning_moves(&self) -> Option<usize> {
        (!self.winning.is_empty()).then(|| moves_of(&self.winning).count())
    }

    /// Returns the text after `#s=` that opens the winning attempt in the Sandbox.
    pub fn solution_link(&self) -> Option<String> {
        self.winning.last().map(|end| end.run.session().to_link())
    }

    /// Whether both conditions of the goal hold, so that further moves are pointless.
    pub(crate) fn looks_won(&self) -> bool {
        verdict::conditions(self.level.goal, current(&self.line).state(), false).iter().all(|(_, holds)| *holds)
    }

    fn wait(&mut self) {
        let next = current(&self.line).next().filter(|next| next.run.phase() == Phase::Play);
        match next {
            Some(next) if !self.looks_won() => self.show(next),
            _ => {
                self.finish();
                self.watch(true);
            }
        }
    }

    fn make_move(&mut self, index: usize) {
        let Some(chosen) = offered_moves(&self.line).get(index).copied() else { return };
        self.show(current(&self.line).after(chosen));
    }

    fn show(&mut self, turn: Rc<Turn>) {
        self.previous = self.line.len() - 1;
        self.line.push(turn);
    }

    fn finish(&mut self) {
        self.played = self.line.len();
        self.ahead = finished(&self.line).into_iter().skip(self.played).collect();
    }

    /// Shows the next turn that is worth reading.
    fn watch(&mut self, is_automatic: bool) {
        self.mode = Mode::Watching { is_automatic };
        self.previous = self.line.len() - 1;
        while let Some(turn) = self.ahead.pop_front() {
            let is_routine = turn.run.phase() != Phase::Play
                && turn.facts.iter().all(|fact| matches!(fact, Fact::Copied | Fact::JoinedIsr));
            self.line.push(turn);
            if !is_routine {
                break;
            }
        }
        if self.ahead.is_empty() {
            self.skip();
        }
    }

    fn skip(&mut self) {
        self.line.extend(self.ahead.drain(..));
        self.mode = Mode::Ended;
        let end = current(&self.line);
        if !end.setup().is_defended && verdict::is_won(self.level.goal, end.state()) {
            self.winning = self.line.clone();
        }
    }

    /// Returns to the stop at which the last move was made, or else to the last stop.
    fn undo_last_move(&mut self) {
        let last_move = self.line.iter().rposition(|turn| turn.made.is_some());
        self.rewind(last_move.unwrap_or(self.played) - 1);
    }

    fn rewind(&mut self, index: usize) {
        if !self.winning.is_empty() {
            self.line = std::mem::take(&mut self.winning);
        }
        let stops = self.line.iter().take_while(|turn| turn.run.phase() == Phase::Play).count();
        self.line.truncate(stops.min(index + 1));
        self.previous = self.line.len().saturating_sub(2);
        self.ahead.clear();
        self.mode = Mode::Playing;
    }

    fn defend(&mut self) {
        self.ahead = repeat(&self.winning, Turn::first(Setup { level: self.level, is_defended: true })).into();
        self.line = Vec::from_iter(self.ahead.pop_front());
        self.previous = 0;
        self.mode = Mode::Watching { is_automatic: true };
    }
}
