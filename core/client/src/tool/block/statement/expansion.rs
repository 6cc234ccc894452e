//! What begins with `$` in a word or a here-document: variables, `$'...'` and command substitutions.

use super::{Dialect, Reader, Unfinished};
use crate::tool::block::{
    MAX_BYTES, Shell,
    programs::names_tool,
    text::{Escapes, unescaped},
    word::{Scope, Word},
};

/// Returns the text of a here-document whose delimiter has no quotes.
pub(in crate::tool::block) fn expand(text: &str, shell: &Shell) -> Word {
    let mut reader = Reader::new(text, shell, Dialect::Bash);
    let mut word = Word::default();
    while let Some(letter) = reader.rest.chars().next() {
        reader.expanded_letter(letter, "$\\`", &mut word);
    }
    word
}

fn is_in_name(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || letter == '_'
}

impl Reader<'_> {
    /// Reads what begins with `letter` in double quotes or a here-document, where a backslash escapes only `escapable`.
    pub(super) fn expanded_letter(&mut self, letter: char, escapable: &str, word: &mut Word) {
        if self.eat(&["\\\n"]) || self.escape(word, |next| escapable.contains(next)) {
            return;
        }
        match self.variable(word) {
            Some(value) => word.push_quoted(&value),
            None => word.push_quoted(self.take(letter.len_utf8())),
        }
    }

    /// Reads the rest of `$'...'`.
    pub(super) fn escaped_text(&mut self, word: &mut Word) -> Result<(), Unfinished> {
        let mut length = 0;
        loop {
            match self.rest.as_bytes().get(length).ok_or(Unfinished)? {
                b'\'' => break,
                b'\\' => length += 2,
                _ => length += 1,
            }
        }
        let written = &self.take(length + 1)[..length];
        word.is_quoted = true;
        match unescaped(written, Escapes::WithQuotes) {
            Ok(text) => word.push_quoted(&text),
            Err(why) => self.reject(why),
        }
        Ok(())
    }

    /// Reads a variable or a command substitution, if one comes next, and returns its value. If the console has none, adds
    /// a gap to `word` and returns an empty text.
    pub(super) fn variable(&mut self, word: &mut Word) -> Option<String> {
        let (length, value) = match self.rest.chars().next()? {
            '$' => self.dollar()?,
            '%' => self.percent()?,
            '`' => (self.substitution("`", '`'), None),
            _ => return None,
        };
        let written = self.take(length);
        let value = value.filter(|_| self.expanded_bytes <= MAX_BYTES).unwrap_or_else(|| {
            word.push_gap(written);
            String::new()
        });
        self.expanded_bytes += value.len();
        Some(value)
    }

    /// Returns the length and the value of what begins with `$`, or `None` if that is an ordinary character here.
    fn dollar(&mut self) -> Option<(usize, Option<String>)> {
        let after = &self.rest[1..];
        Some(match after.chars().next()? {
            '(' => (self.substitution("$(", ')'), None),
            '{' => match after[1..].split_once('}') {
                Some((inner, _)) => (inner.len() + 3, self.braced(inner)),
                None => (2, None),
            },
            // The arguments and the state of a shell, and arithmetic.
            '0'..='9' | '?' | '$' | '!' | '#' | '@' | '*' | '-' | '[' => (2, None),
            '\\' if after.starts_with("\\\n") => (1, None),
            first if is_in_name(first) => {
                let (name, rest) = after.split_at(after.find(|it| !is_in_name(it)).unwrap_or(after.len()));
                // Bash joins continued lines first, so the name would go on.
                let goes_on = rest.starts_with("\\\n") && rest.trim_start_matches("\\\n").starts_with(is_in_name);
                (name.len() + 1, self.value(name).filter(|_| !goes_on).flatten())
            }
            _ => return None,
        })
    }

    /// Returns the value of `${NAME}` or `${NAME:-DEFAULT}`, given the text between the braces.
    fn braced(&self, inner: &str) -> Option<String> {
        let Some((name, default)) = inner.split_once(":-") else { return self.value(inner)? };
        if !name.chars().all(is_in_name) || name.is_empty() || default.contains(['$', '`', '\\', '"', '\'', '~', '{']) {
            return None;
        }
        let value = self.value(name).unwrap_or(Some(String::new()))?;
        Some(if value.is_empty() { default.into() } else { value })
    }

    /// Returns the length and the value of `%NAME%`, or `None` if `%` is an ordinary character here.
    fn percent(&self) -> Option<(usize, Option<String>)> {
        let name = self.rest[1..].split(|it| !is_in_name(it)).next()?;
        let is_set = self.shell.variables.get(name).is_some_and(|variable| variable.scope == Scope::Windows);
        let is_variable = is_set || self.dialect == Dialect::Windows && name.starts_with(char::is_uppercase);
        (is_variable && self.rest[1 + name.len()..].starts_with('%'))
            .then(|| (name.len() + 2, self.value(name).flatten()))
    }

    /// Returns the length of the command substitution from `start` to `end`.
    fn substitution(&mut self, start: &str, end: char) -> usize {
        let Some((inner, _)) = self.rest[start.len()..].split_once(end) else { return start.len() };
        if names_tool(inner) {
            self.reject("This console cannot use a tool's output: run the tool on a line of its own, without $(...).");
        }
        start.len() + inner.len() + 1
    }

    /// Returns `None` if the variable is not set, and `Some(None)` if its value is unknown.
    fn value(&self, name: &str) -> Option<Option<String>> {
        let assigned = self.assigned.get(name).filter(|_| self.is_assigning);
        Some(assigned.or(self.shell.variables.get(name))?.value.clone())
    }
}
