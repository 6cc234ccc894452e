//! Lesson diagnostics: file, line, problem and fix hint.

use lab_sim::{goal::GoalError, sim::ScenarioError};
use thiserror::Error;

/// The fix hint for a mistake that has no more specific one.
pub(crate) const SEE_FORMAT: &str = "see docs/reference/lesson-format.md";

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Error)]
#[error("lessons/{file}:{line}: {problem}; {cure}")]
pub struct Diagnostic {
    /// The lesson and the file that has the problem, such as `kill-the-leader/lesson.toml`.
    pub file: String,
    /// The 1-based line number.
    pub line: usize,
    pub problem: String,
    pub cure: String,
}

/// The path and content of one lesson file. Used to convert a byte offset in the file to a diagnostic with a file name
/// and line number.
#[derive(Clone, Copy)]
pub(crate) struct Source<'a> {
    pub folder: &'a str,
    pub file: &'a str,
    pub text: &'a str,
}

impl Source<'_> {
    /// Creates a lesson diagnostic for the line that contains byte offset `at` of this file. `problem` says what is
    /// wrong, and `cure` how to fix it.
    pub(crate) fn diagnostic(&self, at: usize, problem: impl Into<String>, cure: impl Into<String>) -> Diagnostic {
        self.at_line(self.line(at), problem, cure)
    }

    /// Returns the 1-based number of the line that contains the byte offset `at` of this file.
    pub(crate) fn line(&self, at: usize) -> usize {
        1 + self.text.bytes().take(at).filter(|b| *b == b'\n').count()
    }

    pub(crate) fn at_line(&self, line: usize, problem: impl Into<String>, cure: impl Into<String>) -> Diagnostic {
        let file = format!("{}/{}", self.folder, self.file);
        Diagnostic { file, line, problem: problem.into(), cure: cure.into() }
    }

    /// Converts an error in a scenario into a diagnostic that points to the right line of this lesson file. The
    /// scenario is embedded in the file as a TOML string, and `at` is the byte offset of that string's opening quotes.
    pub(crate) fn scenario(&self, at: usize, mistake: &ScenarioError) -> Diagnostic {
        // TOML drops a newline that directly follows the opening triple quotes.
        let begins_below = self.text[at..].get(3..).is_some_and(|text| text.starts_with(['\n', '\r']));
        let (problem, cure) = mistake.why.split_once("; ").unwrap_or((&mistake.why, "see docs/reference/scenarios.md"));
        let first = self.diagnostic(at, problem, cure);
        Diagnostic { line: first.line + mistake.line - 1 + usize::from(begins_below), ..first }
    }

    /// Converts an error in a goal expression into a diagnostic that points to its line in this file. The expression is
    /// a TOML string, and `at` is the byte offset of its opening quote.
    pub(crate) fn goal(&self, at: usize, error: &GoalError) -> Diagnostic {
        self.diagnostic(at + error.at + 1, error.problem.clone(), error.cure.clone())
    }
}
