//! A word of a command, and the variables that it can use.

use std::collections::BTreeMap;

use super::programs::file_name;

/// The characters at which Bash splits words.
pub(super) const BLANKS: [char; 3] = [' ', '\t', '\n'];
const WILDCARDS: [char; 4] = ['*', '?', '[', ']'];

pub(super) type Variables = BTreeMap<String, Variable>;

#[derive(Clone, Debug)]
pub(super) struct Variable {
    /// `None` if a shell would have a value that the console cannot compute.
    pub value: Option<String>,
    pub scope: Scope,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Scope {
    Shell,
    /// The script of `bash -c` sees it too.
    Exported,
    /// Set by the command prompt's `set`, and read as `%NAME%`.
    Windows,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Word {
    pub text: String,
    pub is_quoted: bool,
    /// The first part that has no value here, and stands in `text` as written: a variable, `$(...)` or `<placeholder>`.
    pub gap: Option<String>,
    /// Whether Bash would replace the word with file names, or with the alternatives in its braces.
    needs_quotes: bool,
    /// `text` with a space for each byte that is quoted, or that has no special meaning for another reason.
    unquoted: String,
}

impl Word {
    pub(super) fn push_quoted(&mut self, text: &str) {
        self.text.push_str(text);
        self.unquoted.extend(text.bytes().map(|_| ' '));
    }

    pub(super) fn push_unquoted(&mut self, letter: char) {
        self.text.push(letter);
        self.unquoted.push(letter);
    }

    /// Adds a character from a variable outside quotes. Bash expands wildcards in it, but no braces.
    pub(super) fn push_expanded(&mut self, letter: char) {
        if WILDCARDS.contains(&letter) {
            self.push_unquoted(letter);
        } else {
            self.push_quoted(letter.encode_utf8(&mut [0; 4]));
        }
    }

    pub(super) fn push_gap(&mut self, written: &str) {
        self.push_quoted(written);
        self.gap.get_or_insert_with(|| written.into());
    }

    /// Returns this word and `others` as one, with spaces between them.
    pub(super) fn joined(&self, others: &[Self]) -> Self {
        let mut joined = self.clone();
        for other in others {
            joined.push_quoted(&format!(" {}", other.text));
            joined.gap = joined.gap.or(other.gap.clone());
        }
        joined
    }

    /// Returns a word with `text`, which is a part of this one.
    pub(super) fn part(&self, text: &str) -> Self {
        Self { text: text.into(), unquoted: " ".repeat(text.len()), ..self.clone() }
    }

    /// Whether nothing was written, not even an empty pair of quotes.
    pub(super) fn is_absent(&self) -> bool {
        self.text.is_empty() && !self.is_quoted
    }

    /// Notes whether Bash would expand braces or wildcards in the word. `files` are the console's files.
    pub(super) fn check_patterns(&mut self, files: &BTreeMap<String, String>) {
        let braces = self.unquoted.split_once('{').and_then(|(_, rest)| rest.rsplit_once('}'));
        let has_alternatives = braces.is_some_and(|(inner, _)| inner.contains(',') || inner.contains(".."));

        // Bash keeps a pattern that matches no file, as `orders.*` usually does. `*` and `.*` match in most directories.
        let has_class = self.unquoted.split_once('[').is_some_and(|(_, rest)| rest.contains(']'));
        let start = self.unquoted.find(WILDCARDS).filter(|_| has_class || self.unquoted.contains(['*', '?']));
        let may_match = start.map(|at| &self.text[..at]).is_some_and(|prefix| {
            prefix.is_empty() || prefix.starts_with(['.', '/']) || files.keys().any(|name| name.starts_with(prefix))
        });
        self.needs_quotes = has_alternatives || may_match;
    }

    /// Returns the text, unless a shell would pass something else.
    pub(super) fn whole(&self) -> Result<&str, String> {
        match &self.gap {
            Some(gap) => Err(format!("Replace {gap:.80} with a value: this console has none for it.")),
            None if self.needs_quotes => {
                Err(format!("Put {:.80} in single quotes: a shell would expand its braces or wildcards.", self.text))
            }
            None => Ok(&self.text),
        }
    }

    /// Like [`Self::whole`] for the path of a file, whose directory does not matter here.
    pub(super) fn path(&self) -> Result<&str, String> {
        let is_named =
            self.text.contains(['/', '\\']) && !file_name(&self.text).contains(['$', '`', '%', '<', ')', '}']);
        if is_named && !self.needs_quotes && !self.text.trim_start().starts_with('{') {
            Ok(&self.text)
        } else {
            self.whole()
        }
    }
}
