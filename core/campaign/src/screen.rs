//! Everything that the page shows of a game, as plain data. Texts are Markdown.

use lab_common::text::count;
use lab_picture::board::Board;

use crate::{
    board::board,
    game::{Command, Game, Mode},
    level::Goal,
    moves::Kind,
    narration,
    rescue::{self, Rescue},
    run::Phase,
    turn::{Turn, current, moves_left, moves_of, offered_moves},
    verdict,
};

/// The time for which a turn of a repair or a replay is shown, and the further time for each of its words.
const READING_MS: u32 = 900;
const WORD_MS: u32 = 240;

const FINISH: &str = "Finish lets time run on to the result, and the owner repairs any damage.";

#[derive(Clone, Debug, PartialEq)]
pub struct Screen {
    /// The goal, in three parts. The second is stressed.
    pub goal: [&'static str; 3],
    /// The goal's conditions, each with whether it holds.
    pub conditions: [(&'static str, bool); 2],
    pub hand: Vec<Stock>,
    pub board: Board,
    pub panel: Panel,
    /// The delay after which the page sends [`Command::Tick`].
    pub tick_ms: Option<u32>,
}

/// The moves of one kind in the player's hand.
#[derive(Clone, Debug, PartialEq)]
pub struct Stock {
    pub label: &'static str,
    pub dealt: usize,
    pub left: usize,
}

/// The text and the controls below the board.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Panel {
    pub mood: Mood,
    /// The turns of the attempt so far.
    pub trail: Vec<Crumb>,
    pub heading: String,
    pub badge: String,
    /// The simulated time since the previous turn, if that is long.
    pub later: String,
    pub text: String,
    pub aside: String,
    /// The main button. After the defence there is none, and the page leads to the next level.
    pub primary: Option<Control>,
    pub others: Vec<Control>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Mood {
    #[default]
    Playing,
    Repairing,
    Won,
    Failed,
    Replaying,
    Defended,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Crumb {
    pub label: String,
    pub is_move: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Control {
    pub label: &'static str,
    pub command: Command,
    pub is_enabled: bool,
}

fn control(label: &'static str, command: Command) -> Control {
    Control { label, command, is_enabled: true }
}

impl Game {
    pub fn screen(&self) -> Screen {
        let turn = current(&self.line);
        let panel = match self.mode {
            Mode::Playing => self.playing(),
            Mode::Watching { .. } => self.watching(),
            Mode::Ended if turn.setup().is_defended => self.defended(),
            Mode::Ended => self.winning_moves().map_or_else(|| self.failed(), |moves| self.won(moves)),
        };

        let offered = if self.mode == Mode::Playing { offered_moves(&self.line) } else { Vec::new() };
        let stock = |dealt: &[Kind]| Stock {
            label: dealt[0].labels()[0],
            dealt: dealt.len(),
            left: moves_left(&self.line, dealt[0]),
        };
        let reading_ms = READING_MS + WORD_MS * panel.text.split(' ').count() as u32;
        Screen {
            goal: match self.level.goal {
                Goal::Lost => ["Make the shop say OK, and ", "lose the order", "."],
                Goal::StoredTwice => ["Make Kafka ", "store the order twice", "."],
                Goal::NeverCharged => ["Make the shop say OK, but ", "never charge", "."],
                Goal::ChargedTwice => ["Make the bank ", "charge twice", " for one tea."],
            },
            conditions: verdict::conditions(self.level.goal, turn.state(), turn.run.phase() == Phase::End),
            hand: self.level.hand.chunk_by(|a, b| a == b).map(stock).collect(),
            board: board(&self.line, &offered),
            tick_ms: (self.mode == Mode::Watching { is_automatic: true }).then_some(reading_ms),
            panel,
        }
    }

    /// Returns a panel that tells the current turn.
    fn telling(&self, mood: Mood) -> Panel {
        let turn = current(&self.line);
        let intro = if turn.setup().is_defended { self.level.defence.intro.as_ref() } else { Some(&self.level.intro) };
        let text = intro.filter(|_| self.line.len() == 1).cloned();

        let passed_ms = turn.run.now().as_ms() - self.line[self.previous].run.now().as_ms();
        let seconds = (passed_ms + 500) / 1000;
        Panel {
            mood,
            later: if passed_ms > 900 {
                format!("{} later.", count(seconds as usize, "second"))
            } else {
                String::new()
            },
            text: text.unwrap_or_else(|| narration::sentences(turn).join(" ")),
            ..Panel::default()
        }
    }

    fn playing(&self) -> Panel {
        let is_first = self.line.len() == 1;
        let is_last = self.looks_won() || current(&self.line).is_last_stop() == Some(true);
        let can_move = !self.looks_won() && !offered_moves(&self.line).is_empty();
        let aside = match self.hint() {
            Some(hint) => hint,
            None if is_first && self.level.number == 1 => self.level.tip.clone(),
            None if is_first => format!("{} You can win with {}.", self.level.tip, count(self.level.par, "move")),
            None if is_last && can_move => format!("Last chance for a move. {FINISH}"),
            None if is_last => FINISH.into(),
            None => String::new(),
        };

        let crumb = |turn: &Turn| Crumb { label: narration::label(turn), is_move: turn.made.is_some() };
        Panel {
            trail: self.line.iter().map(|turn| crumb(turn)).collect(),
            aside: aside.trim().into(),
            primary: Some(control(if is_last { "Finish" } else { "Next" }, Command::Next)),
            others: vec![
                Control { is_enabled: !is_first, ..control("Undo", Command::Undo) },
                Control { is_enabled: !is_first, ..control("Restart", Command::Rewind(0)) },
                self.hint_control(),
            ],
            ..self.telling(Mood::Playing)
        }
    }

    fn watching(&self) -> Panel {
        let is_paused = self.mode == Mode::Watching { is_automatic: false };
        let (mood, heading) = match current(&self.line).setup().is_defended {
            true => (Mood::Replaying, format!("Replay of your moves. Defence: {}", self.level.defence.name)),
            false if is_paused => (Mood::Repairing, "After your moves".into()),
            false => (Mood::Repairing, "Time runs on".into()),
        };
        Panel {
            heading,
            badge: if is_paused { "Paused".into() } else { String::new() },
            primary: Some(control("Next", Command::Next)),
            others: vec![control("Skip", Command::Skip)],
            ..self.telling(mood)
        }
    }

    fn won(&self, moves: usize) -> Panel {
        let result = match self.level.goal {
            Goal::Lost => "the order is lost",
            Goal::StoredTwice => "one order, stored twice",
            Goal::NeverCharged => "the tea is free",
            Goal::ChargedTwice => "one tea, charged twice",
        };
        let rating = match self.level.par {
            par if par == moves => "the fewest possible".into(),
            par => format!("but it can be done in {par}"),
        };
        Panel {
            mood: Mood::Won,
            heading: format!("You win: {result}"),
            badge: format!("{}, {rating}", count(moves, "move")),
            text: self.level.moral.clone(),
            aside: format!("The shop's owner adds a defence: {}.", self.level.defence.offer),
            primary: Some(control("Test the defence", Command::Defend)),
            others: vec![control("Play again", Command::Rewind(0))],
            ..Panel::default()
        }
    }

    fn failed(&self) -> Panel {
        let rescue = Rescue::of(&self.line);
        let has_moved = moves_of(&self.line).next().is_some();
        Panel {
            mood: Mood::Failed,
            heading: format!("Not yet: {}", rescue.title()),
            text: rescue.text() + rescue::side_effect(current(&self.line)),
            aside: self.hint().unwrap_or_default(),
            primary: Some(control("Try again", Command::Rewind(0))),
            others: vec![control(if has_moved { "Undo move" } else { "Undo" }, Command::Undo), self.hint_control()],
            ..Panel::default()
        }
    }

    fn defended(&self) -> Panel {
        let defence = &self.level.defence;
        let side_effect = rescue::side_effect(current(&self.line));
        Panel {
            mood: Mood::Defended,
            heading: format!("{} stopped you", defence.name),
            text: format!("{} {}{side_effect}", defence.effect, Rescue::of(&self.line).text()),
            others: vec![control("Watch again", Command::Defend)],
            ..Panel::default()
        }
    }

    fn hint(&self) -> Option<String> {
        let title = if self.hints == 1 { "Hint" } else { "Answer" };
        Some(format!("**{title}:** {}", self.level.hints[self.hints.checked_sub(1)?]))
    }

    fn hint_control(&self) -> Control {
        control(["Hint", "Answer", "Hide"][self.hints], Command::Hint)
    }
}
