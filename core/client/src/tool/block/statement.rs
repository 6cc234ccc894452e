//! Splits one statement into words, pipes and redirections, as Bash and the Windows command prompt write them.

use std::collections::BTreeMap;

use super::MAX_BYTES;

const DOUBLE_QUOTES: [char; 4] = ['"', '“', '”', '„'];
const SINGLE_QUOTES: [char; 3] = ['\'', '‘', '’'];
/// The characters that continue a line in Bash, the command prompt and PowerShell.
const CONTINUATIONS: [char; 3] = ['\\', '^', '`'];
const MAX_PLACEHOLDER_BYTES: usize = 80;

#[derive(Clone, Debug, Default)]
pub(super) struct Word {
    pub text: String,
    pub is_quoted: bool,
    /// The first part that has no value here, and stands in `text` as written: a variable, `$(...)` or `<placeholder>`.
    pub gap: Option<String>,
}

/// One program of a pipeline.
#[derive(Default)]
pub(super) struct Stage {
    pub words: Vec<Word>,
    pub source: Option<Source>,
    /// The file that takes its output, and whether that is appended.
    pub target: Option<(Word, bool)>,
}

pub(super) enum Source {
    File(Word),
    Text(String),
    /// The following lines, up to this word.
    HereDocument(Word),
}

/// When the next statement of the same line runs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Then {
    Always,
    IfSucceeded,
    IfFailed,
}

pub(super) struct Statement {
    pub stages: Vec<Stage>,
    pub then: Then,
    /// Its length in bytes, with the operator that ends it.
    pub length: usize,
}

/// The text ends within a statement.
pub(super) struct Unfinished;

/// Reads the first statement of `text`.
pub(super) fn read(text: &str, variables: &BTreeMap<String, String>) -> Result<Statement, Unfinished> {
    let mut reader = Reader { rest: text, variables, expanded_bytes: 0 };
    let mut stages = Vec::new();
    let mut stage = Stage::default();

    let then = loop {
        reader.skip_space()?;
        if reader.eat(&["2>&1", "1>&2"]) {
            continue;
        } else if reader.eat(&["2>>", "2>"]) {
            reader.operand()?;
        } else if reader.eat(&[">>"]) {
            stage.target = Some((reader.operand()?, true));
        } else if reader.eat(&["&>", ">"]) {
            stage.target = Some((reader.operand()?, false)).filter(|(path, _)| path.text != "/dev/null");
        } else if reader.eat(&["&&"]) {
            break Then::IfSucceeded;
        } else if reader.eat(&["||"]) {
            break Then::IfFailed;
        } else if reader.rest.is_empty() || reader.eat(&[";", "&"]) {
            break Then::Always;
        } else if reader.eat(&["|"]) {
            stages.push(std::mem::take(&mut stage));
        } else if reader.eat(&["<<<"]) {
            stage.source = Some(Source::Text(reader.operand()?.text));
        } else if reader.eat(&["<<-", "<<"]) {
            stage.source = Some(Source::HereDocument(reader.operand()?));
        } else if reader.placeholder().is_none() && reader.eat(&["<"]) {
            stage.source = Some(Source::File(reader.operand()?));
        } else {
            stage.words.push(reader.word()?);
        }
    };

    reader.skip_space()?;
    if reader.rest.is_empty() && (then != Then::Always || stage.words.is_empty() && !stages.is_empty()) {
        return Err(Unfinished);
    }
    stages.push(stage);
    Ok(Statement { stages, then, length: text.len() - reader.rest.len() })
}

/// Replaces the variables in a here-document that have a value.
pub(super) fn expand(text: &str, variables: &BTreeMap<String, String>) -> String {
    let mut reader = Reader { rest: text, variables, expanded_bytes: 0 };
    let mut word = Word::default();
    while let Some(letter) = reader.rest.chars().next() {
        if !reader.variable(&mut word) {
            word.text.push(letter);
            reader.take(letter.len_utf8());
        }
    }
    word.text
}

struct Reader<'a> {
    rest: &'a str,
    variables: &'a BTreeMap<String, String>,
    /// What variables have added so far. Past the limit they count as having no value.
    expanded_bytes: usize,
}

impl<'a> Reader<'a> {
    fn take(&mut self, length: usize) -> &'a str {
        let (taken, rest) = self.rest.split_at(length);
        self.rest = rest;
        taken
    }

    fn eat(&mut self, alternatives: &[&str]) -> bool {
        alternatives.iter().find(|it| self.rest.starts_with(**it)).map(|it| self.take(it.len())).is_some()
    }

    /// Skips spaces, comments and continuations.
    fn skip_space(&mut self) -> Result<(), Unfinished> {
        loop {
            self.rest = self.rest.trim_start();
            if self.rest.starts_with('#') {
                self.take(self.rest.find('\n').unwrap_or(self.rest.len()));
            // The backslashes stay when the lines of a command are joined.
            } else if !self.continuation()? && !self.eat(&["\\ "]) {
                return Ok(());
            }
        }
    }

    /// Skips the end of a continued line, and returns whether there was one.
    fn continuation(&mut self) -> Result<bool, Unfinished> {
        let Some(after) = self.rest.strip_prefix(CONTINUATIONS) else { return Ok(false) };
        let (tail, next) = after.split_once('\n').map_or((after, None), |(tail, next)| (tail, Some(next)));
        let is_comment = tail.starts_with(' ') && tail.trim_start().starts_with('#');
        if !is_comment && !tail.trim().is_empty() {
            return Ok(false);
        }

        self.rest = next.ok_or(Unfinished)?;
        Ok(true)
    }

    /// Reads the word after a redirection.
    fn operand(&mut self) -> Result<Word, Unfinished> {
        self.skip_space()?;
        if self.rest.is_empty() { Err(Unfinished) } else { self.word() }
    }

    fn word(&mut self) -> Result<Word, Unfinished> {
        let mut word = Word::default();
        // A word processor turns two hyphens into a dash.
        if self.eat(&["–", "—", "-–"]) {
            word.text.push_str("--");
        }

        while let Some(letter) = self.rest.chars().next() {
            if let Some(length) = self.placeholder() {
                word.push_gap(self.take(length));
            } else if letter.is_whitespace() || "|&;<>".contains(letter) {
                break;
            } else if DOUBLE_QUOTES.contains(&letter) || SINGLE_QUOTES.contains(&letter) {
                self.quoted(letter, &mut word)?;
            } else if !self.continuation()? && !self.variable(&mut word) {
                self.letter(letter, " \"'$\\|&;<>(){}*", &mut word);
            }
        }
        Ok(word)
    }

    /// Reads `letter`, or the one that it escapes. Any other backslash stays, because it may be part of a Windows path.
    fn letter(&mut self, letter: char, escapable: &str, word: &mut Word) {
        self.take(letter.len_utf8());
        match self.rest.chars().next().filter(|next| letter == '\\' && escapable.contains(*next)) {
            Some(escaped) => word.text.push_str(self.take(escaped.len_utf8())),
            None => word.text.push(letter),
        }
    }

    /// Reads from the quote `opening` to its end. Typographic quotes count as plain ones, except within plain ones.
    fn quoted(&mut self, opening: char, word: &mut Word) -> Result<(), Unfinished> {
        let is_double = DOUBLE_QUOTES.contains(&opening);
        let family: &[char] = if is_double { &DOUBLE_QUOTES } else { &SINGLE_QUOTES };
        word.is_quoted = true;
        self.take(opening.len_utf8());

        loop {
            let letter = self.rest.chars().next().ok_or(Unfinished)?;
            if letter == opening || !opening.is_ascii() && family.contains(&letter) {
                self.take(letter.len_utf8());
                return Ok(());
            } else if !opening.is_ascii() && DOUBLE_QUOTES.contains(&letter) {
                self.take(letter.len_utf8());
                word.text.push('"');
            } else if !is_double || !self.eat(&["\\\n"]) && !self.variable(word) {
                self.letter(letter, if is_double { "\"$\\`" } else { "" }, word);
            }
        }
    }

    /// Returns the length of the `<placeholder>` that comes next, if one does.
    fn placeholder(&self) -> Option<usize> {
        let inner = self.rest.strip_prefix('<').filter(|it| it.starts_with(char::is_alphabetic))?;
        let length = inner.bytes().take(MAX_PLACEHOLDER_BYTES).position(|byte| b"<>\n".contains(&byte))?;
        (inner[length..].starts_with('>') && !inner[..length].ends_with(' ')).then_some(length + 2)
    }

    /// Reads a variable or a command substitution, and returns whether one came next.
    fn variable(&mut self, word: &mut Word) -> bool {
        let is_other = |letter: char| !letter.is_ascii_alphanumeric() && letter != '_';
        let enclosed = |start: &str, end: char| {
            let (inner, _) = self.rest.strip_prefix(start)?.split_once(end)?;
            Some((inner, start.len() + inner.len() + 1))
        };
        let windows =
            enclosed("%", '%').filter(|(name, _)| name.starts_with(char::is_uppercase) && !name.contains(is_other));
        let plain = self.rest.strip_prefix('$').and_then(|it| it.split(is_other).next());
        let plain =
            plain.filter(|name| name.starts_with(|it: char| !it.is_ascii_digit())).map(|name| (name, name.len() + 1));

        if let Some((_, length)) = enclosed("$(", ')').or(enclosed("`", '`')) {
            word.push_gap(self.take(length));
            return true;
        }
        let Some((inner, length)) = enclosed("${", '}').or(windows).or(plain) else { return false };

        let (name, default) = inner.split_once(":-").map_or((inner, None), |(name, default)| (name, Some(default)));
        let written = self.take(length);
        match self.variables.get(name).map(String::as_str).or(default).filter(|_| self.expanded_bytes <= MAX_BYTES) {
            Some(value) => {
                self.expanded_bytes += value.len();
                word.text.push_str(value);
            }
            None => word.push_gap(written),
        }
        true
    }
}

impl Word {
    fn push_gap(&mut self, written: &str) {
        self.text.push_str(written);
        self.gap.get_or_insert_with(|| written.into());
    }

    /// Returns the text, unless a part of it is missing.
    pub(super) fn whole(&self) -> Result<&str, String> {
        match &self.gap {
            None => Ok(&self.text),
            Some(gap) => Err(format!("Replace {gap} with a value: this console has none for it.")),
        }
    }
}
