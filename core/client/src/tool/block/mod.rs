//! Reads a block of commands as tutorials write them, and turns each into a line for a tool or into one sentence.
//!
//! This is no shell. It knows prompts, continuations, quotes, plain variables, and text from `echo`, `printf`, `seq`, `cat`
//! or a here-document, which can be a tool's input or one of its JSON files. It runs nothing itself. Where Bash
//! would do something else, the block stops, and `core/tests/engine/pasted.rs` compares the two on generated blocks.

mod invocation;
mod pipeline;
mod programs;
mod statement;
#[cfg(test)]
mod tests;
mod text;
mod transcript;
mod word;

use std::collections::BTreeMap;

pub use self::programs::unknown;
use self::{
    statement::{Dialect, Source, Stage, Statement, Then, Unfinished},
    transcript::Transcript,
    word::{Scope, Variable, Variables, Word},
};

/// The longest block, and the most that its files or its variables hold together.
const MAX_BYTES: usize = 64 << 10;
const MAX_LINES: usize = 1000;

const UNFINISHED: &str =
    "This command is incomplete: it ends in a continuation, or a quote or here-document is not closed.";

pub const REST_NOT_RUN: &str = "The rest of the block was not run.";

/// The console state that persists between pasted blocks.
#[derive(Clone, Debug, Default)]
pub struct Shell {
    /// Whether the cluster is real. No address of another cluster then stands for it.
    pub is_real: bool,
    /// The `HOST:PORT` addresses of the cluster's own nodes.
    pub addresses: Vec<String>,
    variables: Variables,
    /// The contents of files, by their names without a directory.
    files: BTreeMap<String, String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Command {
    /// The command as it was written, with its comment and without its prompt. It is empty for a remark on the whole block.
    pub text: String,
    /// Descriptions of the changes that let the command run in the console.
    pub notes: Vec<String>,
    pub step: Step,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// The line that starts a Kafka tool, with its input.
    Tool(String),
    /// A line that is not a shell's, as it was written. It may be one of the lab's own commands.
    Other(String),
    /// Nothing has to run, as this text explains.
    Skip(String),
    /// The command cannot run, and ends the block. The text says what to do instead.
    Stop(String),
    /// The block ends with this text if the previous tool has failed, as after `&&`.
    StopOnFailure(String),
}

/// Whether more lines must follow `text`, as after a `\`.
pub fn is_unfinished(text: &str) -> bool {
    Shell::default()
        .read(text)
        .last()
        .is_some_and(|last| matches!(&last.step, Step::Stop(why) if why.starts_with(UNFINISHED)))
}

impl Shell {
    /// Returns the commands of `text`, up to the first that stops the block.
    pub fn read(&mut self, text: &str) -> Vec<Command> {
        if text.len() > MAX_BYTES || text.lines().count() > MAX_LINES {
            let why = format!("Paste at most {MAX_LINES} lines and {} KiB at a time.", MAX_BYTES >> 10);
            return vec![Command::new("", Step::Stop(why))];
        }

        let text = transcript::normalized(text);
        let mut block = Block::new(self, Transcript::new(&text), transcript::dialect(&text));
        block.read_lines();

        let remark = block.lines.remark(block.commands.is_empty()).filter(|_| !block.has_stopped());
        block.commands.extend(remark.map(|remark| Command::new("", Step::Skip(remark))));
        block.commands
    }

    fn file(&self, path: &str) -> Result<&str, String> {
        let name = programs::file_name(path);
        let missing = || format!("This console has no file {name}. Write it first, with cat > {name} <<EOF.");
        self.files.get(name).map(String::as_str).ok_or_else(missing)
    }

    /// Writes a file, and returns the sentence that says so.
    fn write(&mut self, path: &str, text: &str, appends: bool) -> Result<String, String> {
        let name = programs::file_name(path);
        let earlier = if appends { self.file(name).unwrap_or_default() } else { "" };
        let text = format!("{earlier}{text}");

        check_size(self.files.iter().map(|(name, text)| (name, text.len())), name, text.len())?;
        self.files.insert(name.into(), text);
        Ok(format!("Wrote {name}. A command here can use it as a JSON file or as input."))
    }

    fn assign(&mut self, words: &[Word], scope: Scope) -> Result<Step, String> {
        // The command prompt takes the rest of the line as the value.
        let joined = words.split_first().filter(|_| scope == Scope::Windows).map(|(first, rest)| first.joined(rest));
        let mut names = Vec::new();
        let mut unset = None;
        for word in joined.as_ref().map_or(words, std::slice::from_ref) {
            let Some((name, value)) = programs::assignment(&word.text) else {
                if programs::assignment(&format!("{}=", word.text)).is_none() {
                    return Err(format!("{:.80} is not the name of a variable. Put the value in quotes.", word.text));
                }
                self.variables.entry(word.text.clone()).and_modify(|variable| variable.scope = scope);
                continue;
            };
            match &word.gap {
                _ if name == "IFS" => return Err("This console splits words only at spaces. Leave out IFS.".into()),
                Some(gap) if gap.contains("kafka-storage") => unset = Some(programs::RUNNING.into()),
                Some(gap) => unset = Some(format!("{name} stays unset, because this console lacks {gap:.80}.")),
                None => names.push(name),
            }

            let value = word.gap.is_none().then(|| word.whole().map(|_| value.to_owned())).transpose()?;
            let size = |value: &Option<String>| value.as_ref().map_or(0, String::len);
            check_size(self.variables.iter().map(|(name, it)| (name, size(&it.value))), name, size(&value))?;
            let is_exported = self.variables.get(name).is_some_and(|variable| variable.scope == Scope::Exported);
            let scope = if is_exported && scope == Scope::Shell { Scope::Exported } else { scope };
            self.variables.insert(name.into(), Variable { value, scope });
        }
        let set = if names.is_empty() { programs::NOT_NEEDED.into() } else { format!("Set {}.", names.join(", ")) };
        Ok(Step::Skip(unset.unwrap_or(set)))
    }
}

/// Fails if `all`, given as names and sizes, would exceed the limit once `name` has `size` bytes.
fn check_size<'a>(all: impl Iterator<Item = (&'a String, usize)>, name: &str, size: usize) -> Result<(), String> {
    let others: usize = all.filter(|(other, _)| *other != name).map(|(name, size)| name.len() + size).sum();
    if others + name.len() + size > MAX_BYTES {
        return Err(format!(
            "This console keeps at most {} KiB of files or variables. Use a shorter text.",
            MAX_BYTES >> 10
        ));
    }
    Ok(())
}

impl Command {
    fn new(text: &str, step: Step) -> Self {
        Self { text: text.into(), notes: Vec::new(), step }
    }
}

/// A block, or the script of another shell in it, while it is being read.
struct Block<'a> {
    shell: &'a mut Shell,
    lines: Transcript<'a>,
    dialect: Dialect,
    /// The number of enclosing scripts.
    depth: usize,
    /// The part of a script's standard input that none of its commands has read.
    script_input: Option<String>,
    /// Whether the current statement is the last of its line, so that a producer's records may follow it.
    ends_line: bool,
    /// Whether `set -e` is in effect.
    exits_on_error: bool,
    commands: Vec<Command>,
    /// The notes on the command that is being read.
    notes: Vec<String>,
}

impl<'a> Block<'a> {
    fn new(shell: &'a mut Shell, lines: Transcript<'a>, dialect: Dialect) -> Self {
        Self {
            shell,
            lines,
            dialect,
            depth: 0,
            script_input: None,
            ends_line: false,
            exits_on_error: false,
            commands: Vec::new(),
            notes: Vec::new(),
        }
    }

    fn has_stopped(&self) -> bool {
        self.commands.last().is_some_and(|last| matches!(last.step, Step::Stop(_)))
    }

    fn read_lines(&mut self) {
        while let Some(line) = self.lines.next_command() {
            if let Some(Step::Stop(why)) = self.commands.last_mut().map(|last| &mut last.step) {
                if !why.ends_with(REST_NOT_RUN) {
                    *why = format!("{why} {REST_NOT_RUN}");
                }
                break;
            }

            if self.depth > 0 || programs::is_for_shell(line) {
                self.read_line(line.into());
            } else {
                let text = self.lines.written(line.trim(), self.lines.position());
                self.commands.push(Command::new(&text, Step::Other(line.trim().into())));
            }
        }
    }

    /// Reads the statements of `line`, and the lines that continue them.
    fn read_line(&mut self, mut line: String) {
        // What precedes `||` counts as having succeeded, so the statement after it does not run.
        let mut is_alternative = false;
        while !line.trim().is_empty() && !self.has_stopped() {
            let Ok(mut statement) = self.complete(&mut line) else {
                return self.commands.push(Command::new(&line, Step::Stop(UNFINISHED.into())));
            };
            let rest = line.split_off(statement.length);
            let start = self.lines.position();

            let count = self.commands.len();
            let step = self.run(&mut statement, is_alternative, &rest).unwrap_or_else(|why| Some(Step::Stop(why)));
            let text = self.lines.written(line.trim().trim_end_matches([';', '&', '|', ' ']), start);
            let notes = std::mem::take(&mut self.notes);
            self.commands.extend(step.map(|step| Command { text, notes, step }));
            let needs_success =
                statement.then == Then::IfSucceeded || statement.then == Then::Always && self.exits_on_error;
            if needs_success && self.commands[count..].last().is_some_and(|last| matches!(last.step, Step::Tool(_))) {
                self.commands
                    .push(Command::new("", Step::StopOnFailure("The tool failed, so the block ends here.".into())));
            }

            is_alternative = statement.then == Then::IfFailed;
            line = rest;
        }
    }

    /// Returns the step of `statement`, if it has one of its own. `rest` follows it on its line.
    fn run(&mut self, statement: &mut Statement, is_alternative: bool, rest: &str) -> Result<Option<Step>, String> {
        if let Some(why) = statement.rejection {
            return Err(why.into());
        }
        self.read_here_documents(&mut statement.stages)?;
        if is_alternative {
            return Ok(None);
        }

        let count = self.commands.len();
        self.ends_line = rest.is_empty();
        let step = self.pipeline(&statement.stages)?;
        let mut steps = self.commands[count..].iter().map(|command| &command.step).chain(&step);
        if steps.any(|step| matches!(step, Step::Tool(_))) {
            self.check_condition(statement.then, rest).inspect_err(|_| self.commands.truncate(count))?;
        }
        Ok(step)
    }

    /// Appends lines to `line` until its first statement is whole.
    fn complete(&mut self, line: &mut String) -> Result<Statement, Unfinished> {
        loop {
            let read = statement::read(line, self.shell, self.dialect);
            let next = match &read {
                Ok(statement) if statement.length < line.len() || statement.has_here_document => None,
                // A page that wraps a long command often leaves out the backslash.
                Ok(_) => self.lines.next_options(),
                Err(Unfinished) => self.lines.next_continuation(),
            };
            let Some(next) = next else { return read };
            line.push('\n');
            line.push_str(next);
        }
    }

    fn read_here_documents(&mut self, stages: &mut [Stage]) -> Result<(), String> {
        for source in stages.iter_mut().filter_map(|stage| stage.source.as_mut()) {
            let Source::HereDocument { end, strips_tabs } = source else { continue };
            let text = self.lines.here_document(&end.text, *strips_tabs).ok_or(UNFINISHED)?;
            let mut word = Word::default();
            if end.is_quoted {
                word.push_quoted(&text);
            } else if text.ends_with("\\\n") || *strips_tabs && text.contains("\\\n") {
                // Bash joins continued lines before it removes tabs or looks for the delimiter.
                return Err(format!("Remove the backslash at the end of a line, or write <<'{:.80}'.", end.text));
            } else {
                word = statement::expand(&text, self.shell);
            }
            *source = Source::Text(word);
        }
        Ok(())
    }

    /// Rejects what depends on a tool's exit status, unless [`Step::StopOnFailure`] expresses it. The console learns
    /// that status only in a simulation.
    fn check_condition(&self, then: Then, rest: &str) -> Result<(), String> {
        let is_conditional = match then {
            Then::Always => self.exits_on_error && self.shell.is_real,
            Then::IfSucceeded => self.shell.is_real,
            Then::IfFailed => rest.split([';', '&', '#']).next().map(str::trim) != Some("true"),
        };
        if is_conditional {
            return Err(
                "This console cannot run one command depending on another: put each on a line of its own, without set -e.".into()
            );
        }
        Ok(())
    }
}
