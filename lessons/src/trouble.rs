//! What is wrong with a lesson: file, line, problem, cure.

use lab_core::{goal::GoalError, sim::Mistake};
use thiserror::Error;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Error)]
#[error("lessons/{file}:{line}: {problem}; {cure}")]
pub struct Trouble {
    /// `kill-the-leader/lesson.toml`
    pub file: String,
    /// From 1.
    pub line: usize,
    pub problem: String,
    pub cure: String,
}

/// A file of a lesson, to say where in it something is wrong.
#[derive(Clone, Copy)]
pub(crate) struct Source<'a> {
    pub folder: &'a str,
    pub file: &'a str,
    pub text: &'a str,
}

impl Source<'_> {
    /// At a byte of the file.
    pub fn trouble(&self, at: usize, problem: impl Into<String>, cure: impl Into<String>) -> Trouble {
        self.at_line(self.line(at), problem, cure)
    }

    /// The line of a byte of the file.
    pub fn line(&self, at: usize) -> usize {
        1 + self.text.bytes().take(at).filter(|b| *b == b'\n').count()
    }

    pub fn at_line(&self, line: usize, problem: impl Into<String>, cure: impl Into<String>) -> Trouble {
        let file = format!("{}/{}", self.folder, self.file);
        Trouble { file, line, problem: problem.into(), cure: cure.into() }
    }

    /// On a line of a scenario that begins, with its quotes, at a byte of the file.
    pub fn scenario(&self, at: usize, mistake: &Mistake) -> Trouble {
        // TOML takes away an end of line behind three quotes.
        let begins_below = self.text[at..].get(3..).is_some_and(|text| text.starts_with(['\n', '\r']));
        let (problem, cure) = mistake.why.split_once("; ").unwrap_or((&mistake.why, "see core/src/sim/scenario.rs"));
        let first = self.trouble(at, problem, cure);
        Trouble { line: first.line + mistake.line - 1 + usize::from(begins_below), ..first }
    }

    /// Inside a quoted expression that begins at a byte of the file.
    pub fn goal(&self, at: usize, error: &GoalError) -> Trouble {
        self.trouble(at + error.at + 1, error.problem.clone(), error.cure.clone())
    }
}
