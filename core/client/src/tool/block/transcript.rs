//! The lines of a pasted block: commands with or without prompts, what was typed into them, and what they printed.

use lab_common::text::count;

use super::{
    programs::{assignment, begins_with_variable, names_kafka_program},
    statement::Dialect,
};

/// Replaces the line ends and spaces that editors and web pages put into a block.
pub(super) fn normalized(text: &str) -> String {
    let text = text.replace("\r\n", "\n").replace('\r', "\n").replace(['\u{a0}', '\u{202f}'], " ");
    text.replace(['\u{feff}', '\u{200b}'], "")
}

/// Returns the shell for which `text` is written, as its prompts, paths and variables show.
pub(super) fn dialect(text: &str) -> Dialect {
    let is_windows = |line: &str| {
        let line = line.trim_start();
        let command = after_prompt(line).unwrap_or(line);
        line.strip_prefix("PS ").unwrap_or(line).get(1..3) == Some(":\\") && line.contains('>')
            || command.starts_with("cd ") && command.contains(":\\")
            || command.strip_prefix("set ").is_some_and(|rest| assignment(rest.trim_start_matches('"')).is_some())
            || !is_remark(command)
                && command.split_whitespace().any(|it| it.contains(".bat") && names_kafka_program(it))
    };
    if text.lines().any(is_windows) { Dialect::Windows } else { Dialect::Bash }
}

pub(super) struct Transcript<'a> {
    lines: Vec<&'a str>,
    /// Whether the lines are the script of another shell, which has no prompts, typed records or output.
    is_script: bool,
    next: usize,
    /// Whether the latest command had a prompt. The lines without one are then its output.
    has_prompt: bool,
    output_lines: usize,
    has_commented_command: bool,
    /// The comment just above the latest command.
    comment: Option<&'a str>,
}

impl<'a> Transcript<'a> {
    pub(super) fn new(text: &'a str) -> Self {
        Self {
            lines: text.lines().collect(),
            is_script: false,
            next: 0,
            has_prompt: false,
            output_lines: 0,
            has_commented_command: false,
            comment: None,
        }
    }

    pub(super) fn of_script(text: &'a str) -> Self {
        Self { is_script: true, ..Self::new(text) }
    }

    pub(super) fn position(&self) -> usize {
        self.next
    }

    /// Returns a command as it was written: its comment, `first`, and the lines that have been read since the position `start`.
    pub(super) fn written(&mut self, first: &str, start: usize) -> String {
        [self.comment.take().as_slice(), &[first], &self.lines[start..self.next]].concat().join("\n")
    }

    /// Returns the next line that begins a command, without its prompt.
    pub(crate) fn next_command(&mut self) -> Option<&'a str> {
        loop {
            // The spaces at the end of a line may be within quotes.
            let line = self.next_if(|_| true)?.trim_start();
            if self.is_script && !line.is_empty() && !line.starts_with('#') {
                return Some(line);
            }
            let line = without_markdown(line);
            let prompted = after_prompt(line);
            let command = prompted.unwrap_or(line).trim_start_matches('!');

            if is_remark(command) {
                self.comment = Some(command.trim_end()).filter(|it| it.starts_with("# "));
                self.has_commented_command |= names_kafka_program(command);
            } else if self.has_prompt && prompted.is_none() && !is_command(command) {
                self.output_lines += 1;
            } else {
                self.has_prompt = prompted.is_some();
                return Some(command);
            }
        }
    }

    pub(crate) fn next_continuation(&mut self) -> Option<&'a str> {
        let line = self.next_if(|_| true)?;
        // Bash prints this prompt before a continued line.
        Some(line.strip_prefix("> ").filter(|_| self.has_prompt).unwrap_or(line))
    }

    /// Returns the next line if it begins with an option.
    pub(crate) fn next_options(&mut self) -> Option<&'a str> {
        self.next_if(|line| {
            line.trim_start().strip_prefix("--").is_some_and(|rest| rest.starts_with(char::is_alphabetic))
        })
    }

    /// Returns the lines before the line `end`, or `None` if there is no such line. `strips_tabs` is for `<<-`.
    pub(crate) fn here_document(&mut self, end: &str, strips_tabs: bool) -> Option<String> {
        let stripped = |line: &'a str| if strips_tabs { line.trim_start_matches('\t') } else { line };
        let rest = &self.lines[self.next..];
        let is_exact =
            |line: &&'a str| stripped(line) == end || self.has_prompt && line.strip_prefix("> ") == Some(end);
        // Where Bash would find no end, a page has indented the block.
        let is_indented = |line: &&str| line.trim_start_matches("> ").trim() == end;
        let Some(length) = rest.iter().position(is_exact).or_else(|| rest.iter().position(is_indented)) else {
            self.next = self.lines.len();
            return None;
        };
        let prompt = if rest[length].starts_with("> ") { "> " } else { "" };

        self.next += length + 1;
        Some(
            rest[..length]
                .iter()
                .flat_map(|line| [stripped(line.strip_prefix(prompt).unwrap_or(line)), "\n"])
                .collect(),
        )
    }

    /// Returns the records that follow the command `tool`, if that is the console producer.
    pub(crate) fn typed_records(&mut self, tool: &str) -> Option<String> {
        if self.is_script {
            return None;
        }
        let is_record = |line: &str| {
            let is_typed = line.starts_with('>') || after_prompt(line).is_none() && !is_remark(line.trim());
            tool == "kafka-console-producer" && is_typed && !is_command(line.trim_start_matches('>'))
        };

        let mut records = String::new();
        loop {
            // A tutorial puts blank lines and an ellipsis between records. Without prompts, a command may follow those too.
            let is_gap = |line: &&&str| ["", "..."].contains(&line.trim());
            let after_gap = self.next + self.lines[self.next..].iter().take_while(is_gap).count();
            let is_no_command =
                |line: &str| line.strip_prefix('>').map_or(self.has_prompt, |record| !record.starts_with(' '));
            if self.lines.get(after_gap).is_some_and(|line| is_record(line) && is_no_command(line)) {
                self.next = after_gap;
            }

            let Some(line) = self.next_if(is_record) else { break };
            let record =
                line.strip_prefix('>').map_or(line, str::trim_start).trim_end_matches("^C").trim_end_matches("^D");
            if !record.is_empty() {
                records.extend([record, "\n"]);
            }
        }
        Some(records).filter(|it| !it.is_empty())
    }

    /// Returns what the latest command has printed in the transcript, if anything.
    pub(super) fn output(&mut self) -> Option<String> {
        let has_prompt = self.has_prompt;
        let mut output = String::new();
        while let Some(line) = self.next_if(|line| has_prompt && after_prompt(line).is_none() && !is_command(line)) {
            output.extend([line, "\n"]);
        }
        Some(output).filter(|it| !it.trim().is_empty())
    }

    /// Returns the sentence on the lines that were not taken as commands, if they might have been meant as such.
    pub(crate) fn remark(&self, is_empty: bool) -> Option<String> {
        match self.output_lines {
            0 if is_empty && self.has_commented_command => {
                Some("That is a comment. If # is a prompt, remove it.".into())
            }
            0 => None,
            lines => Some(format!("Left out {} without a prompt, as the tutorial's own output.", count(lines, "line"))),
        }
    }

    fn next_if(&mut self, is_wanted: impl Fn(&str) -> bool) -> Option<&'a str> {
        let line = *self.lines.get(self.next).filter(|line| is_wanted(line))?;
        self.next += 1;
        Some(line)
    }
}

/// Whether a line without a prompt is a command nevertheless. A record or a tool's output can mention a tool too.
fn is_command(line: &str) -> bool {
    let may_name_tool = names_kafka_program(line) || line.ends_with(['\\', '|']);
    super::programs::is_for_shell(line) && may_name_tool || begins_with_variable(line)
}

/// Removes a list's bullet and the backticks around a command, which notes in Markdown have.
fn without_markdown(line: &str) -> &str {
    let item = line.strip_prefix("- ").or(line.strip_prefix("* ")).unwrap_or(line);
    let code = item.strip_prefix('`').and_then(|it| it.trim_end().strip_suffix('`')).unwrap_or(item);
    if super::programs::is_for_shell(code) { code } else { line }
}

/// Whether a line is blank, a comment, a code fence, an ellipsis or an interrupt.
fn is_remark(line: &str) -> bool {
    line.is_empty() || ["#", "//", "::", "REM ", "```", "...", "^C", "^D"].iter().any(|start| line.starts_with(start))
}

/// Returns what follows the prompt of a shell, if `line` begins with one.
fn after_prompt(line: &str) -> Option<&str> {
    let line = line.trim_start();
    // Python's and Conda's environments put their name first.
    let line = line.strip_prefix('(').and_then(|rest| rest.split_once(") ")).map_or(line, |(_, rest)| rest);
    let windows = line.strip_prefix("PS ").unwrap_or(line);

    if windows.get(1..3) == Some(":\\") {
        let (directory, command) = windows.split_once('>')?;
        return (!directory.contains(".bat")).then_some(command.trim_start());
    }
    if let Some(command) = line.strip_prefix(['>', '❯', '➜']) {
        return Some(command.trim_start());
    }

    // `$`, `%`, `user@host:~/kafka$`, `[root@host kafka]#`, `user@host kafka %` or `bash-5.2$`.
    let is_end = |(at, _): &(usize, &str)| line[at + 1..].chars().next().is_none_or(char::is_whitespace);
    let (at, mark) = line.match_indices(['$', '#', '%']).find(is_end)?;
    let before = &line[..at];
    let first = before.split(' ').next().unwrap_or_default();
    let names_place = first.contains('@') || ["bash-", "sh-", "~"].iter().any(|start| first.starts_with(start));
    let is_prompt = if before.is_empty() { mark != "#" } else { names_place && !before.contains(" -") };
    is_prompt.then(|| line[at + 1..].trim_start())
}
