//! Runs `javac` on the harness and on the snippets, and reports errors by lesson, snippet and line.

use std::{collections::BTreeMap, env, ffi::OsString, fs, path::Path, process::Command};

use anyhow::{Context, Result, ensure};
use tempfile::TempDir;

use super::{Snippet, location};

/// The imports that precede every snippet. The single-class imports resolve classes that have the same name in several
/// packages.
pub(crate) const IMPORTS: &str = "\
import java.time.*;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.consumer.InvalidOffsetException;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.*;
import org.apache.kafka.common.errors.*;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.header.*;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;
import org.springframework.kafka.annotation.*;
import org.springframework.kafka.core.*;
import org.springframework.kafka.listener.*;
import org.springframework.kafka.support.*;
import org.springframework.util.backoff.FixedBackOff;
";

/// A temporary directory of Java sources and classes, and the class path that adds the jars to it.
pub(super) struct Java {
    directory: TempDir,
    pub class_path: OsString,
}

impl Java {
    /// Compiles `xtask/snippets/harness`, which must be free of warnings.
    pub(super) fn with_harness(jars: &Path) -> Result<Self> {
        let directory = tempfile::tempdir()?;
        let class_path = env::join_paths([directory.path(), &jars.join("*")])?;
        let java = Self { directory, class_path };
        let mut javac = java.javac();
        javac.args(crate::checkout::entries("xtask/snippets/harness")?);
        let status = javac.args(["-Xlint:all", "-Werror"]).status().context("cannot run javac")?;
        ensure!(status.success(), "xtask/snippets/harness does not compile");
        Ok(java)
    }

    /// Compiles `sources`, each a class name and its text. Returns the output of `javac` if that fails.
    pub(super) fn compile(&self, sources: impl Iterator<Item = (String, String)>) -> Result<Option<String>> {
        let mut javac = self.javac();
        // Otherwise the intended type errors would hide unreachable code and unhandled exceptions in all other snippets.
        javac.args(["-nowarn", "-Xmaxerrs", "1000", "-XDshould-stop.ifError=FLOW"]);
        for (class, text) in sources {
            let file = format!("{class}.java");
            fs::write(self.directory.path().join(&file), text)?;
            javac.arg(file);
        }
        let output = javac.output().context("cannot run javac")?;
        Ok((!output.status.success()).then(|| String::from_utf8_lossy(&output.stderr).into_owned()))
    }

    fn javac(&self) -> Command {
        let mut javac = Command::new("javac");
        javac.current_dir(self.directory.path()).arg("-cp").arg(&self.class_path);
        javac.args([
            "-J-Duser.language=en",
            "-J-XX:TieredStopAtLevel=1",
            "-encoding",
            "UTF-8",
            "-proc:none",
            "-d",
            ".",
        ]);
        javac
    }
}

/// An error of `javac` in one snippet.
struct CompileError {
    /// The index of the failing snippet in the list of all compiled snippets.
    snippet: usize,
    line: usize,
    /// The error message from `javac`, followed by its indented detail lines.
    text: String,
}

/// Compiles each snippet in a file of its own. Returns the errors, except those that `must_not_compile` expects, and
/// the expected errors that are missing.
pub(super) fn problems(
    java: &Java,
    snippets: &[Snippet],
    must_not_compile: &BTreeMap<String, String>,
) -> Result<Vec<String>> {
    let sources = snippets.iter().enumerate().map(|(i, snippet)| (format!("Snippet{i}"), source(i, snippet)));
    let printed = java.compile(sources)?.unwrap_or_default();
    let errors = parse_errors(&printed);
    ensure!(printed.is_empty() || !errors.is_empty(), "javac failed outside the snippets:\n{printed}");
    Ok(compare(snippets, &errors, must_not_compile))
}

/// Returns the Java source file for a snippet. The imports and the class header share the first line with the code, so
/// that `javac` reports the snippet's own line numbers.
fn source(index: usize, snippet @ Snippet { scope, code, .. }: &Snippet) -> String {
    let (open, close) = if snippet.declares_members() { ("", "") } else { ("void run() throws Exception {", "}") };
    format!(
        "{} abstract class Snippet{index} extends harness.{scope} {{ {open} {code}\n{close}}}\n",
        IMPORTS.replace('\n', " ")
    )
}

/// Parses the output of `javac` into one `CompileError` per error. Each error starts at a line such as
/// `Snippet3.java:2: error: cannot find symbol`, which names snippet 3 and its line 2.
fn parse_errors(printed: &str) -> Vec<CompileError> {
    let heading = |line: &str| {
        let (snippet, rest) = line.strip_prefix("Snippet")?.split_once(".java:")?;
        let (line, text) = rest.split_once(": error: ")?;
        Some(CompileError { snippet: snippet.parse().ok()?, line: line.parse().ok()?, text: text.to_owned() })
    };
    let mut errors = Vec::new();
    let mut lines = printed.lines();
    while let Some(line) = lines.next() {
        if let Some(error) = heading(line) {
            errors.push(error);
            // Skips the source line and its caret, because a snippet's first line also holds the imports.
            lines.nth(1);
        } else if let Some(error) = errors.last_mut().filter(|_| line.starts_with(' ')) {
            error.text = format!("{}\n{line}", error.text);
        }
    }
    errors
}

fn compare(snippets: &[Snippet], errors: &[CompileError], must_not_compile: &BTreeMap<String, String>) -> Vec<String> {
    let describe = |error: &CompileError| {
        let Snippet { name, code, .. } = &snippets[error.snippet];
        let line = code.lines().nth(error.line - 1).unwrap_or_default().trim();
        format!("{}, line {}: {}\n  in: {line}", location(name), error.line, error.text)
    };
    let is_faulty = |error: &CompileError| must_not_compile.contains_key(&snippets[error.snippet].name);
    let mut problems: Vec<String> = errors.iter().filter(|error| !is_faulty(error)).map(describe).collect();
    // A syntax error stops `javac` before it checks types, which hides the intended errors.
    if !problems.is_empty() {
        return problems;
    }
    for (name, expected) in must_not_compile {
        let own = errors.iter().filter(|error| snippets[error.snippet].name == *name);
        if !own.clone().any(|error| error.text.contains(expected)) {
            problems
                .push(format!("lessons/course/{name} must fail with \"{expected}\" (must-not-compile), but does not"));
            problems.extend(own.map(describe));
        }
    }
    problems
}

#[cfg(test)]
mod tests {
    use super::*;

    fn snippet(name: &str) -> Snippet {
        Snippet { name: name.to_owned(), scope: "Step", code: "log(1);\n  lag(2);".to_owned() }
    }

    #[test]
    fn an_error_names_the_lesson_snippet_and_line() {
        let printed =
            "Snippet0.java:2: error: cannot find symbol\n  lag(2);\n  ^\n  symbol: method lag(int)\n1 error\n";
        assert_eq!(
            compare(&[snippet("keys/lesson.toml: send")], &parse_errors(printed), &BTreeMap::new()),
            [
                "lessons/course/keys/lesson.toml: send, line 2: cannot find symbol\n  symbol: method lag(int)\n  in: lag(2);"
            ]
        );
    }

    #[test]
    fn faulty_snippets_must_fail_for_the_listed_reason() {
        let (snippets, marks) = ([snippet("a")], BTreeMap::from([("a".to_owned(), "class Backoff".to_owned())]));
        let error = |text: &str| [CompileError { snippet: 0, line: 1, text: text.to_owned() }];
        assert_eq!(compare(&snippets, &error("cannot find class Backoff"), &marks), [""; 0]);
        assert_eq!(compare(&snippets, &[], &marks).len(), 1);
        assert!(compare(&snippets, &error("';' expected"), &marks)[0].contains("must fail with"));
    }
}
