//! Splits one statement into words, pipes and redirections, as Bash and the Windows command prompt write them.

mod expansion;

use std::mem;

pub(super) use self::expansion::expand;
use super::{
    Shell,
    programs::{self, assignment},
    word::{BLANKS, Scope, Variable, Variables, Word},
};

const DOUBLE_QUOTES: [char; 4] = ['"', '“', '”', '„'];
const SINGLE_QUOTES: [char; 3] = ['\'', '‘', '’'];
/// The characters that continue a line in Bash, the command prompt and PowerShell.
const CONTINUATIONS: [char; 3] = ['\\', '^', '`'];
const MAX_PLACEHOLDER_BYTES: usize = 80;

const REDIRECTION: &str = "This console takes one < or << and one > or >> for each command, each followed by a name.";

/// The shell for which a block is written.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Dialect {
    Bash,
    /// The command prompt or PowerShell, in which a backslash separates directories.
    Windows,
}

/// One program of a pipeline.
#[derive(Default)]
pub(super) struct Stage {
    pub words: Vec<Word>,
    pub source: Option<Source>,
    pub target: Option<Target>,
}

pub(super) enum Source {
    File(Word),
    Text(Word),
    /// The following lines, up to the word `end`.
    HereDocument {
        end: Word,
        strips_tabs: bool,
    },
}

pub(super) enum Target {
    File {
        path: Word,
        appends: bool,
    },
    /// `/dev/null` or standard error, which no later command reads.
    Nowhere,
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
    pub has_here_document: bool,
    /// The reason why the console cannot run it as a shell would.
    pub rejection: Option<&'static str>,
}

/// The text ends within a statement.
pub(super) struct Unfinished;

/// Reads the first statement of `text`, in which each line continues the previous one.
pub(super) fn read(text: &str, shell: &Shell, dialect: Dialect) -> Result<Statement, Unfinished> {
    let mut reader = Reader::new(text, shell, dialect);
    let mut stages = Vec::new();
    let mut stage = Stage::default();
    let mut is_empty = true;

    let then = loop {
        reader.skip_space()?;
        if reader.redirection(&mut stage)? {
            continue;
        } else if reader.eat(&["&&"]) {
            break Then::IfSucceeded;
        } else if reader.eat(&["||"]) {
            break Then::IfFailed;
        } else if reader.rest.is_empty() || reader.eat(&[";", "&"]) {
            break Then::Always;
        } else if reader.eat(&["|"]) {
            stages.push(mem::take(&mut stage));
            reader.is_text = false;
            is_empty = true;
        } else {
            reader.arguments(&mut stage.words)?;
            is_empty = false;
        }
    };

    // A here-document starts on the next line, even if the statement goes on after it.
    let is_cut_short = reader.rest.is_empty() && is_empty && !stages.is_empty();
    reader.skip_space()?;
    if is_cut_short || reader.rest.is_empty() && then != Then::Always {
        if !reader.has_here_document {
            return Err(Unfinished);
        }
        reader.reject("Write the whole command on the line that has <<, before the text of the here-document.");
    }
    if is_empty {
        reader.reject("A command is missing beside |, ;, & or >. Add it, or remove the operator.");
    }
    stages.push(stage);
    let Reader { rest, has_here_document, rejection, .. } = reader;
    Ok(Statement { stages, then, length: text.len() - rest.len(), has_here_document, rejection })
}

struct Reader<'a> {
    rest: &'a str,
    shell: &'a Shell,
    dialect: Dialect,
    /// The assignments at the start of the statement, which only the following assignments see.
    assigned: Variables,
    is_assigning: bool,
    /// Whether the words are those of `echo` or `printf`. They may become records, so no typing mistake is repaired.
    is_text: bool,
    has_here_document: bool,
    rejection: Option<&'static str>,
    /// What variables have added so far. Past the limit they count as having no value.
    expanded_bytes: usize,
}

impl<'a> Reader<'a> {
    fn new(text: &'a str, shell: &'a Shell, dialect: Dialect) -> Self {
        Self {
            rest: text,
            shell,
            dialect,
            assigned: Variables::new(),
            is_assigning: false,
            is_text: false,
            has_here_document: false,
            rejection: None,
            expanded_bytes: 0,
        }
    }

    fn take(&mut self, length: usize) -> &'a str {
        let (taken, rest) = self.rest.split_at(length);
        self.rest = rest;
        taken
    }

    fn eat(&mut self, alternatives: &[&str]) -> bool {
        alternatives.iter().find(|it| self.rest.starts_with(**it)).map(|it| self.take(it.len())).is_some()
    }

    fn reject(&mut self, why: &'static str) {
        self.rejection.get_or_insert(why);
    }

    /// Skips spaces, comments and continuations.
    fn skip_space(&mut self) -> Result<(), Unfinished> {
        loop {
            self.rest = self.rest.trim_start_matches(BLANKS);
            if self.rest.starts_with('#') {
                self.take(self.rest.find('\n').unwrap_or(self.rest.len()));
            } else if !self.continuation(true)? && !self.joined_line() {
                return Ok(());
            }
        }
    }

    /// Skips the backslash that stays before an option or a tool when a page joins the lines of a command.
    fn joined_line(&mut self) -> bool {
        let next = self.rest.strip_prefix("\\ ").and_then(|rest| rest.split_whitespace().next());
        let is_joined = next.is_some_and(|next| next.starts_with('-') || programs::names_kafka_program(next));
        is_joined && !self.is_text && self.eat(&["\\"])
    }

    /// Skips the end of a continued line, and returns whether there was one.
    fn continuation(&mut self, follows_space: bool) -> Result<bool, Unfinished> {
        let Some(after) = self.rest.strip_prefix(CONTINUATIONS) else { return Ok(false) };
        let (tail, next) = after.split_once('\n').map_or((after, None), |(tail, next)| (tail, Some(next)));
        let is_backslash = self.rest.starts_with('\\');
        let is_comment = follows_space && tail.starts_with(' ') && tail.trim_start().starts_with('#');
        let is_exact = is_backslash && tail.is_empty();
        let continues = match self.dialect {
            Dialect::Bash => is_exact || !self.is_text && (is_backslash || follows_space),
            // A backslash at the end of a word belongs to a directory.
            Dialect::Windows => !is_backslash || follows_space,
        };
        if !continues || !is_comment && !tail.trim().is_empty() {
            return Ok(false);
        }

        self.rest = next.ok_or(Unfinished)?;
        if self.dialect == Dialect::Bash && !is_exact && !self.rest.starts_with([' ', '\t', '-']) {
            self.reject("To continue a command, end its line with a backslash and nothing after it.");
        }
        Ok(true)
    }

    /// Reads a redirection into `stage`, and returns whether one came next.
    fn redirection(&mut self, stage: &mut Stage) -> Result<bool, Unfinished> {
        let mut source = None;
        let mut target = None;
        let file = |path: Word, appends| match path.text.as_str() {
            "/dev/null" | "/dev/stderr" => Some(Target::Nowhere),
            "/dev/stdout" => None,
            _ => Some(Target::File { path, appends }),
        };
        if self.eat(&["2>&1"]) {
            return Ok(true);
        } else if self.eat(&["1>&2", ">&2"]) {
            target = Some(Target::Nowhere);
        } else if self.eat(&["2>>", "2>"]) {
            let path = self.operand()?;
            if self.shell.file(&path.text).is_ok() {
                self.reject(REDIRECTION);
            }
        } else if self.eat(&["&>>", "1>>", ">>"]) {
            target = file(self.operand()?, true);
        } else if self.eat(&["&>", "1>", ">"]) {
            target = file(self.operand()?, false);
        } else if self.eat(&["<<<"]) {
            let mut text = self.operand()?;
            text.push_quoted("\n");
            source = Some(Source::Text(text));
        } else if self.eat(&["<<"]) {
            let strips_tabs = self.eat(&["-"]);
            source = Some(Source::HereDocument { end: self.operand()?, strips_tabs });
            self.has_here_document = true;
        } else if self.placeholder().is_none() && self.eat(&["<"]) {
            source = Some(Source::File(self.operand()?));
        } else {
            return Ok(false);
        }

        if source.is_some() && stage.source.is_some() || target.is_some() && stage.target.is_some() {
            self.reject(REDIRECTION);
        }
        stage.source = source.or(stage.source.take());
        stage.target = target.or(stage.target.take());
        Ok(true)
    }

    /// Reads the word after a redirection.
    fn operand(&mut self) -> Result<Word, Unfinished> {
        let was_text = mem::replace(&mut self.is_text, true);
        self.skip_space()?;
        let word = self.word(None)?;
        self.is_text = was_text;
        if word.is_absent() {
            self.reject(REDIRECTION);
        }
        Ok(word)
    }

    /// Reads one word as it is written, and adds the words that it expands to.
    fn arguments(&mut self, words: &mut Vec<Word>) -> Result<(), Unfinished> {
        // Bash reads these digits as the number of a stream.
        if self.rest.trim_start_matches(|it: char| it.is_ascii_digit()).starts_with(['<', '>'])
            && !self.rest.starts_with('<')
        {
            self.reject("Put a space between a number and < or >: a shell would take it for a stream.");
        }
        let is_assignment = assignment(self.rest).is_some();
        self.is_assigning = is_assignment && words.iter().all(|word| assignment(&word.text).is_some());
        let is_exported = is_assignment && words.first().is_some_and(|word| word.text == "export");

        // The value of an assignment is not split.
        let start = words.len();
        let last = self.word((!self.is_assigning && !is_exported).then_some(&mut *words))?;
        if mem::take(&mut self.is_assigning) {
            let (name, value) = assignment(&last.text).unwrap_or_default();
            let value = last.gap.is_none().then(|| value.into());
            self.assigned.insert(name.into(), Variable { value, scope: Scope::Shell });
            words.push(last);
            return Ok(());
        }

        words.extend(Some(last).filter(|word| !word.is_absent()));
        for word in &mut words[start..] {
            if self.dialect == Dialect::Bash {
                word.check_patterns(&self.shell.files);
            }
            self.is_text |= matches!(programs::file_name(&word.text), "echo" | "printf");
        }
        Ok(())
    }

    /// Reads a word. With `split`, the spaces in a variable outside quotes divide it, and `split` gets all parts but the
    /// last.
    fn word(&mut self, mut split: Option<&mut Vec<Word>>) -> Result<Word, Unfinished> {
        let mut word = Word::default();
        let mut is_split = false;
        // A word processor turns two hyphens into a dash.
        if !self.is_text && self.eat(&["–", "—", "-–"]) {
            word.push_quoted("--");
        }

        while let Some(letter) = self.rest.chars().next() {
            if let Some(length) = self.placeholder() {
                word.push_gap(self.take(length));
            } else if BLANKS.contains(&letter) || "|&;<>".contains(letter) {
                break;
            } else if DOUBLE_QUOTES.contains(&letter) || SINGLE_QUOTES.contains(&letter) {
                self.quoted(letter, &mut word)?;
            } else if self.eat(&["$'"]) {
                self.escaped_text(&mut word)?;
            } else if self.rest.starts_with("$\"") {
                word.push_gap(self.take(1));
            } else if self.continuation(false)? {
                continue;
            } else if let Some(value) = self.variable(&mut word) {
                for letter in value.chars() {
                    match &mut split {
                        Some(words) if BLANKS.contains(&letter) => {
                            is_split = true;
                            words.extend(Some(mem::take(&mut word)).filter(|word| !word.is_absent()));
                        }
                        _ => word.push_expanded(letter),
                    }
                }
            } else {
                if letter == '$' && is_split {
                    self.reject("Put the variable in double quotes: Bash does not split it before a lone $.");
                }
                self.unquoted(letter, &mut word);
            }
        }
        Ok(word)
    }

    /// Reads `letter` outside quotes, or the one that it escapes.
    fn unquoted(&mut self, letter: char, word: &mut Word) {
        let is_home = word.is_absent() || word.text.ends_with(['=', ':']);
        match (self.dialect, letter) {
            (Dialect::Bash, '~') if is_home => return word.push_gap(self.take(1)),
            (Dialect::Bash, '(' | ')') => self.reject("Put parentheses in quotes: this console has no subshells."),
            (Dialect::Windows, '^') => self.reject("Put ^ in double quotes: the command prompt would remove it."),
            _ => {}
        }
        let dialect = self.dialect;
        if !self.escape(word, |next| dialect == Dialect::Bash || next == '"') {
            self.take(letter.len_utf8());
            word.push_unquoted(letter);
        }
    }

    /// Reads a backslash and the character after it, if that `is_escapable`. Returns whether it did.
    fn escape(&mut self, word: &mut Word, is_escapable: impl Fn(char) -> bool) -> bool {
        let next = self.rest.strip_prefix('\\').and_then(|rest| rest.chars().next());
        let Some(next) = next.filter(|next| is_escapable(*next)) else { return false };
        word.is_quoted = true;
        word.push_quoted(&self.take(1 + next.len_utf8())[1..]);
        true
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
                word.push_quoted("\"");
            } else if is_double {
                self.expanded_letter(letter, "\"$\\`", word);
            } else {
                word.push_quoted(self.take(letter.len_utf8()));
            }
        }
    }

    /// Returns the length of the `<placeholder>` that comes next, if one does.
    fn placeholder(&self) -> Option<usize> {
        let inner = self.rest.strip_prefix('<').filter(|it| it.starts_with(char::is_alphabetic))?;
        let length = inner.bytes().take(MAX_PLACEHOLDER_BYTES).position(|byte| b"<>\n".contains(&byte))?;
        (inner[length..].starts_with('>') && !inner[..length].ends_with(' ')).then_some(length + 2)
    }
}
