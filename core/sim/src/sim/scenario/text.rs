//! Splits a scenario's text into statements and words.

use thiserror::Error;

use crate::sim::limits::excerpt;

/// An error in a scenario's text, with its line number.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("line {line}: {why}")]
pub struct ScenarioError {
    /// The number of the line of scenario text that contains the error, counted from 1.
    pub line: usize,
    pub why: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Statement {
    pub line: usize,
    pub text: String,
}

impl Statement {
    pub(super) fn error(&self, why: String) -> ScenarioError {
        ScenarioError { line: self.line, why: excerpt(&why, 1000) }
    }

    /// Returns the key by which a later statement overrides this one, such as `rf` for `rf=3`. Only the last statement
    /// with a given key is applied. Returns `None` if the statement cannot be overridden, as for `topic orders rf=3`.
    pub(crate) fn replaceable(&self) -> Option<&str> {
        match self.text.split_once('=') {
            Some(("without", _)) => Some(&self.text),
            Some((key, _)) => Some(key).filter(|key| !key.contains(char::is_whitespace)),
            None => Some(&self.text),
        }
    }
}

/// Splits a scenario's text into statements at line ends and commas, and drops comments and a byte order mark. Inside
/// double quotes, `,` and `#` are ordinary characters.
pub(super) fn statements(text: &str) -> Vec<Statement> {
    let lines = text.trim_start_matches('\u{feff}').lines().flat_map(|line| line.split('\r'));
    let mut found = Vec::new();
    for (index, line) in lines.enumerate() {
        for part in split_unquoted(line, |c| c == ',') {
            // A `#` inside a word, as in `keys=a#1`, belongs to the word.
            let words: Vec<&str> = split_unquoted(part, char::is_whitespace).collect();
            let comment = words.iter().position(|word| word.starts_with('#'));
            let words: Vec<&str> = words[..comment.unwrap_or(words.len())].to_vec();
            let joined = join_settings(&words);
            if !joined.is_empty() {
                // Saved sessions are matched by this text, so it keeps its spacing wherever possible.
                let text = if comment.is_none() && joined == words { part.trim().into() } else { joined.join(" ") };
                found.push(Statement { line: index + 1, text });
            }
            if comment.is_some() {
                break;
            }
        }
    }
    found
}

/// Returns a scenario's `text` as one line of comma-separated statements, without comments and without spaces around
/// `=`.
pub(in crate::sim) fn normalize(text: &str) -> String {
    statements(text).into_iter().map(|statement| statement.text).collect::<Vec<_>>().join(",")
}

/// Splits `text` at each character that satisfies `is_separator` and is outside double quotes. Returns the non-empty
/// parts, with their quotes.
fn split_unquoted(text: &str, is_separator: fn(char) -> bool) -> impl Iterator<Item = &str> {
    let mut quoted = false;
    let parts = text.split(move |c| {
        quoted ^= c == '"';
        !quoted && is_separator(c)
    });
    parts.filter(|part| !part.is_empty())
}

/// Rejoins settings that were written with spaces around `=`, so that the words `key`, `=` and `value` become
/// `key=value`. An empty value does not absorb the next setting: `group.id= acks=1` stays two words.
fn join_settings(words: &[&str]) -> Vec<String> {
    let mut joined: Vec<String> = Vec::new();
    for (i, word) in words.iter().enumerate() {
        let has_equals = word.split('"').next().is_some_and(|unquoted| unquoted.contains('='));
        let is_key = has_equals || words.get(i + 1).is_some_and(|next| next.starts_with('='));
        let lacks_value = |last: &str| last.split_once('=').is_some_and(|(_, value)| value.is_empty());
        match joined.last_mut() {
            Some(last) if word.starts_with('=') && !last.contains('=') || lacks_value(last) && !is_key => {
                last.push_str(word);
            }
            _ => joined.push((*word).into()),
        }
    }
    joined
}

/// Splits a statement at whitespace outside double quotes, and removes the quotes. Inside those of an `accident`, two
/// quotes stand for one, because its actions have quotes of their own.
pub(super) fn words(statement: &str) -> Vec<String> {
    let has_actions = statement.split_whitespace().next() == Some("accident");
    let mut words = vec![String::new()];
    let mut quoted = false;
    let mut letters = statement.chars().peekable();
    while let Some(c) = letters.next() {
        match c {
            '"' if has_actions && quoted && letters.peek() == Some(&'"') => {
                words.last_mut().expect("there is always one").push(c);
                letters.next();
            }
            '"' => quoted = !quoted,
            c if c.is_whitespace() && !quoted => words.push(String::new()),
            c => words.last_mut().expect("there is always one").push(c),
        }
    }
    words.retain(|word| !word.is_empty());
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_and_commas_divide() {
        let text = "# One, two.\nsandbox, quiet\n\ntopic a keys=\"x,y\" ,rf=1\n  # end";
        let found = statements(text);
        let found: Vec<(usize, &str)> = found.iter().map(|s| (s.line, s.text.as_str())).collect();
        assert_eq!(found, [(2, "sandbox"), (2, "quiet"), (4, "topic a keys=\"x,y\""), (4, "rf=1")]);
        assert_eq!(words("topic  a keys=\"x, y\""), ["topic", "a", "keys=x, y"]);
        assert_eq!((statements(""), words("\"\"")), (Vec::new(), Vec::new()));
    }
}
