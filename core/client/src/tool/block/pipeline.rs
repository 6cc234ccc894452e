//! Turns one pipeline into a step, and changes the console's files and variables as it says.

use std::mem;

use super::{
    Block, Step, invocation,
    programs::{self, Program},
    statement::{Dialect, Source, Stage, Target},
    text,
    transcript::Transcript,
    word::{Scope, Variable, Word},
};

/// The most levels of `bash -c`.
const MAX_DEPTH: usize = 2;

const PRODUCER: &str = "kafka-console-producer";

impl Block<'_> {
    /// Returns what a pipeline comes to, or `None` if it was a script whose commands have been added.
    pub(super) fn pipeline(&mut self, stages: &[Stage]) -> Result<Option<Step>, String> {
        check_files(stages)?;
        let mut piped = None;
        let mut step = None;
        for (index, stage) in stages.iter().enumerate() {
            let later = &stages[index + 1..];
            let is_shown = later.is_empty() && !matches!(stage.target, Some(Target::File { .. }));
            let program = programs::identify(&stage.words);

            match program {
                Program::Explained(Step::Stop(why)) => return Err(why),
                Program::Explained(step) => return self.skip(step, &stages[index..], piped.is_some()).map(Some),
                Program::Assignments(words, scope) if stages.len() == 1 && is_shown => {
                    return self.shell.assign(words, scope).map(Some);
                }
                Program::Options(words) => return self.set_options(words).map(Some),
                Program::Assignments(..) => return Err("Set a variable on a line of its own, without | or >.".into()),
                Program::Tool(..) | Program::Script(_) if !is_shown => {
                    return Err("This console cannot pipe or save a tool's output: leave out the part from | or >, and narrow it with options such as --topic.".into());
                }
                Program::Tool(name, arguments) => {
                    self.notes.extend(step);
                    let reads = matches!(name, PRODUCER | "kafka-acls")
                        || arguments.iter().any(|word| word.text.ends_with("/dev/stdin"));
                    let input = self.input(stage, piped, reads)?.or_else(|| self.typed_records(name));
                    let line = invocation::line(self.shell, name, arguments, input, &mut self.notes)?;
                    return Ok(Some(Step::Tool(line)));
                }
                Program::Script(script) => return self.script(script, stage, piped),
                Program::Text("cat", [path]) if is_shown && self.shell.file(&path.text).is_err() => {
                    // A transcript shows a file by printing it.
                    let shown =
                        self.lines.output().ok_or_else(|| self.shell.file(&path.text).err().unwrap_or_default())?;
                    return Ok(Some(Step::Skip(self.shell.write(&path.text, &shown, false)?)));
                }
                Program::Text("echo", words) if is_shown && words.iter().any(|word| word.whole().is_err()) => {
                    return Ok(Some(Step::Skip(programs::NOT_NEEDED.into())));
                }
                Program::Text(name, arguments) => piped = Some(self.text(name, arguments, stage, piped, &mut step)?),
            }
        }
        Ok(step.or(piped.map(|text| text.trim_end().into())).map(Step::Skip))
    }

    /// Applies the options of `set`, of which only `-e` changes what runs here.
    fn set_options(&mut self, words: &[Word]) -> Result<Step, String> {
        for word in words.iter().filter(|word| word.text != "pipefail") {
            match word.text.split_at_checked(1) {
                Some((sign @ ("-" | "+"), letters)) if letters.chars().all(|it| "euxvo".contains(it)) => {
                    self.exits_on_error = if letters.contains('e') { sign == "-" } else { self.exits_on_error };
                }
                _ => return Err("This console knows only set -e, -u, -x and -o pipefail. Leave out the others.".into()),
            }
        }
        Ok(Step::Skip(
            if self.exits_on_error { "A tool's failure ends this block." } else { programs::NOT_NEEDED }.into(),
        ))
    }

    fn typed_records(&mut self, tool: &str) -> Option<String> {
        if self.ends_line { self.lines.typed_records(tool) } else { None }
    }

    /// Returns the standard input of `stage`. If it has none of its own and `reads`, it uses up that of the script.
    fn input(&mut self, stage: &Stage, piped: Option<String>, reads: bool) -> Result<Option<String>, String> {
        Ok(match &stage.source {
            Some(Source::File(path)) => Some(self.shell.file(path.path()?)?.into()),
            Some(Source::Text(text)) => Some(text.whole()?.into()),
            _ => piped.or_else(|| self.script_input.as_mut().filter(|_| reads).map(mem::take)),
        })
    }

    /// Runs the program `name`, which prints text, and returns what it passes on. `wrote` gets a sentence on its file.
    fn text(
        &mut self,
        name: &str,
        arguments: &[Word],
        stage: &Stage,
        piped: Option<String>,
        wrote: &mut Option<String>,
    ) -> Result<String, String> {
        // The command prompt prints the quotes, and PowerShell does not.
        if self.dialect == Dialect::Windows && name == "echo" && arguments.iter().any(|word| word.is_quoted) {
            return Err("Windows shells differ on the quotes after echo. Write the text in a here-document.".into());
        }
        let reads = name == "tee" || name == "cat" && arguments.iter().all(|word| word.text == "-");
        let input = self.input(stage, piped, reads)?;
        let text = text::print(self.shell, name, arguments, input)?;
        if name == "tee" {
            let (path, appends) = text::tee_target(arguments)?;
            *wrote = Some(self.shell.write(path, &text, appends)?);
        }
        match &stage.target {
            None => return Ok(text),
            Some(Target::File { path, appends }) => *wrote = Some(self.shell.write(path.path()?, &text, *appends)?),
            Some(Target::Nowhere) => {}
        }
        Ok(String::new())
    }

    /// Returns the `step` that skips `stages`, unless a tool or a file depends on their first program.
    fn skip(&mut self, step: Step, stages: &[Stage], is_piped: bool) -> Result<Step, String> {
        let first = &stages[0];
        let has = |names: &[&str]| first.words.iter().any(|word| names.contains(&word.text.as_str()));
        let is_used = |stage: &Stage| {
            matches!(programs::identify(&stage.words), Program::Tool(..) | Program::Script(_) | Program::Text("tee", _))
        };
        let has_command =
            is_piped || first.source.is_some() || first.words.iter().any(|it| programs::names_tool(&it.text));

        if stages[1..].iter().any(is_used) {
            return Err(
                "This console passes on only the text of echo, printf, seq and cat. Use one of them before |.".into()
            );
        } else if has(&["ssh", "su"]) && has_command {
            return Err("This console logs in nowhere. Enter the Kafka tool's own command.".into());
        } else if has(&["cp", "mv", "ln"]) && first.words.iter().any(|word| self.shell.file(&word.text).is_ok()) {
            return Err(
                "This console cannot copy or move its files. Write the text again, with cat > NAME <<EOF.".into()
            );
        } else if self.depth > 0 && has(&["exit"]) {
            return Err("This console cannot leave a script early. Leave out exit.".into());
        }
        // A later command must not read what the file held before.
        for stage in stages {
            if let Some(Target::File { path, .. }) = &stage.target {
                self.shell.files.remove(programs::file_name(&path.text));
            }
        }
        Ok(step)
    }

    /// Adds the commands of another shell, which has the `script` of `-c` or else reads its input.
    fn script(&mut self, script: Option<&Word>, stage: &Stage, piped: Option<String>) -> Result<Option<Step>, String> {
        if self.depth == MAX_DEPTH {
            return Err("Leave out bash -c, and enter its commands.".into());
        }
        let waits_for_records =
            script.is_some_and(|script| script.text.contains(PRODUCER) && !script.text.contains(['|', '<']));
        let is_inherited = stage.source.is_none() && piped.is_none();
        let input = self.input(stage, piped, true)?;
        let (text, input) = match (script, input) {
            (None, None) => return Ok(Some(Step::Skip(programs::NO_LOGIN.into()))),
            // A tool in this script would read the script's own lines.
            (None, Some(text)) => (text, Some(String::new())),
            (Some(script), None) if waits_for_records => (script_text(script)?, self.typed_records(PRODUCER)),
            (Some(script), input) => (script_text(script)?, input),
        };

        // A container, or a program such as `sudo`, does not pass the exported variables on.
        let is_local =
            stage.words.iter().find(|word| programs::assignment(&word.text).is_none()).is_some_and(programs::is_shell);
        let mut variables = self.shell.variables.clone();
        variables.retain(|_, variable| is_local && variable.scope == Scope::Exported);
        for word in stage.words.iter().take_while(|word| !programs::is_shell(word)) {
            if let Some((name, value)) = programs::assignment(&word.text) {
                let value = word.gap.is_none().then(|| value.into());
                variables.insert(name.into(), Variable { value, scope: Scope::Exported });
            }
        }

        let outer = mem::replace(&mut self.shell.variables, variables);
        let mut block = Block::new(self.shell, Transcript::of_script(&text), Dialect::Bash);
        block.depth = self.depth + 1;
        block.script_input = input;
        let mut options = stage.words.iter().skip_while(|word| !programs::is_shell(word)).map(|word| &word.text);
        block.exits_on_error = options.any(|it| it.starts_with('-') && !it.starts_with("--") && it.contains('e'));
        block.read_lines();
        let Block { commands, script_input, .. } = block;
        self.commands.extend(commands);
        self.shell.variables = outer;
        if is_inherited && self.script_input.is_some() {
            self.script_input = script_input;
        }
        Ok(None)
    }
}

/// Fails if a pipeline writes a file that it also reads or writes elsewhere, because its programs run at the same time.
fn check_files(stages: &[Stage]) -> Result<(), String> {
    let mut read = Vec::new();
    let mut written = Vec::new();
    for stage in stages {
        match programs::identify(&stage.words) {
            Program::Text("cat", paths) => read.extend(paths),
            Program::Text("tee", words) => written.extend(words.last()),
            _ => {}
        }
        if let Some(Source::File(path)) = &stage.source {
            read.push(path);
        }
        if let Some(Target::File { path, .. }) = &stage.target {
            written.push(path);
        }
    }
    while let Some(path) = written.pop() {
        let name = programs::file_name(&path.text);
        if read.iter().chain(&written).any(|other| programs::file_name(&other.text) == name) {
            return Err(format!("This command uses {name:.80} while it writes it. Write to another file."));
        }
    }
    Ok(())
}

/// Returns the text of `script`. A gap may stay if the script will certainly see it as a gap too.
fn script_text(script: &Word) -> Result<String, String> {
    let text = &script.text;
    let assigns = text.split([' ', '\t', '\n', ';', '&']).any(|word| programs::assignment(word).is_some());
    let keeps_gaps = script.gap.is_some() && !assigns && !text.contains(['\'', '\\', '<']);
    Ok(if keeps_gaps { text } else { script.whole()? }.into())
}
