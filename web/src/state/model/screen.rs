//! The console's scrollback.

use std::rc::Rc;

use lab_runtime::view::TerminalCommand;
use yew::Reducible;

const MAX_LINES: usize = 200;

#[derive(Clone, PartialEq)]
pub(crate) enum Line {
    Command(String),
    Output(String),
    Rejected(String),
    /// A console entry for a Kafka command-line tool: the command line, and the output printed so far. The output grows
    /// while the tool runs.
    Tool(Rc<TerminalCommand>),
}

/// The console's scrollback, which also serves as the command history.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct Screen {
    pub lines: Vec<Line>,
}

pub(crate) enum Change {
    Add(Vec<Line>),
    Typed(Rc<TerminalCommand>),
}

impl Reducible for Screen {
    type Action = Change;

    fn reduce(self: Rc<Self>, change: Change) -> Rc<Self> {
        let mut lines = self.lines.clone();
        match change {
            Change::Add(new) => lines.extend(new),
            Change::Typed(typed) => {
                let is_it = |line: &Line| matches!(line, Line::Tool(old) if old.runs && old.line == typed.line);
                match lines.iter().rposition(is_it) {
                    Some(at) => lines[at] = Line::Tool(typed),
                    // The tool was started before this terminal was opened.
                    None if typed.runs => lines.push(Line::Tool(typed)),
                    // The user rewound to a time when this was the latest command.
                    None => {}
                }
            }
        }
        let surplus = lines.len().saturating_sub(MAX_LINES);
        lines.drain(..surplus);
        Rc::new(Self { lines })
    }
}

impl Screen {
    /// Returns a command from the console's history, counting back from the latest, which is `ago` = 1. Returns `None`
    /// if `ago` is 0 or the history is shorter.
    pub(crate) fn command(&self, ago: usize) -> Option<&str> {
        let mut commands = self.lines.iter().rev().filter_map(|line| match line {
            Line::Command(text) if !text.is_empty() => Some(text.as_str()),
            Line::Tool(typed) => Some(typed.line.as_str()),
            _ => None,
        });
        ago.checked_sub(1).and_then(|before| commands.nth(before))
    }
}
